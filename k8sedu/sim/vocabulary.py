"""The vocabulary of a system: the words that can follow `at TIME` in a scenario.

A vocabulary turns the words of a line into a `Fault`, and back. `k8sedu/<system>/faults.py` defines
and registers it; `system raft` in a scenario loads that file. If a system defines its vocabulary in
a different file, its `__init__.py` registers the path. Most vocabularies are a list of kinds of
faults (`k8sedu.sim.kinds`). A system can also accept the whole line as free text:

    class Commands:
        def read(self, text: str, at_us: int) -> Fault:  # 'set image deployment/web web=web:2'
            return Fault("command", at_us, Frozen(text=text))

        def write(self, fault: Fault) -> str:
            return f"at {format_time(fault.at_us)} {fault.arguments.text}"

    register("kube", Commands())

`k8sedu.sim.grammar` has the functions for such a class: `words` and `unquote` split a line,
`parse_time` reads `80s`, `format_time` writes it. Raise `FaultError` for a line that is not valid;
the reader of the scenario adds the file and the line.

Systems without a vocabulary, and lines without a system, use the shared one:
`k8sedu/sim/shared_faults.py`.

Left out: vocabularies in several languages. A scenario is the same file everywhere.
"""

import importlib
import importlib.util
import re
from abc import ABC, abstractmethod
from pkgutil import resolve_name
from typing import Any, Protocol

_SYSTEM = re.compile(r"[a-z]\w*(\.[a-z]\w*)*")
_REGISTERED: dict[str, Vocabulary[Any] | str] = {}


class Vocabulary[FaultT](Protocol):
    """Reads and writes the lines of one system."""

    def read(self, text: str, /, at_us: int) -> FaultT:
        """Parse a line; `text` is the part after the time, without a comment.

        Raises:
            FaultError: the words are not valid.
        """

    def write(self, fault: FaultT, /) -> str:
        """Format the whole line, starting with `at`; `read` returns an equal fault."""


class Shorthands[FaultT](ABC):
    """A vocabulary in which one line can stand for several faults."""

    @abstractmethod
    def read_each(self, text: str, at_us: int) -> list[FaultT]:
        """Parse a line that may have several names, and return a fault for each."""

    def split_until(self, fault: FaultT) -> list[FaultT]:
        """Return a fault, followed by its opposite if the simulation does not end it by itself."""
        return [fault]


def register(system: str, vocabulary: Vocabulary[Any] | str) -> None:
    """Register the vocabulary for the scenarios of this system: the vocabulary itself, or its path,
    such as `k8sedu.kube.sim.lines:LINES`, from which it is loaded on first use.
    """
    _REGISTERED[system] = vocabulary


def vocabulary_of(system: str) -> Vocabulary[Any]:
    """Return the vocabulary of a system, which is loaded on first use. For a system without its own
    vocabulary, return the shared one.
    """
    # Each import may register the vocabulary, so the condition is checked again after it.
    if system not in _REGISTERED and _SYSTEM.fullmatch(system):
        _import_if_present(f"k8sedu.{system}")
    if system not in _REGISTERED and _SYSTEM.fullmatch(system):
        _import_if_present(f"k8sedu.{system}.faults")
    if system not in _REGISTERED and "" not in _REGISTERED:
        _import_if_present("k8sedu.sim.shared_faults")
    vocabulary = _REGISTERED.get(system) or _REGISTERED[""]
    return resolve_name(vocabulary) if isinstance(vocabulary, str) else vocabulary


def is_system(name: str) -> bool:
    """Return whether a system with this name exists.

    >>> is_system("kube"), is_system("kubernetes")
    (True, False)
    """
    if name in _REGISTERED:
        return True
    return (
        _SYSTEM.fullmatch(name) is not None
        and importlib.util.find_spec(f"k8sedu.{name.partition('.')[0]}") is not None
    )


def _import_if_present(module: str) -> None:
    """Import a module if it exists."""
    try:
        importlib.import_module(module)
    except ModuleNotFoundError as error:
        # If the module exists but one of its imports does not, that error must not be hidden.
        if not module.startswith(error.name or "?"):
            raise

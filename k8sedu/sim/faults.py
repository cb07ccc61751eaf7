"""External events and their times: crashes, partitions, lost messages and client requests.

A fault is a value with a time, so a list of faults is the whole plan of an experiment: it can be
written as text, shrunk by a search, copied out of a lab and graded. It does nothing by
itself; the system's simulation carries it out. Requests and commands to a node count as faults too,
since they also come from outside at a given time.

    faults = [crash("n1", at_ms=900), restart("n1", at_ms=2_000)]

This module has `crash`, `restart`, `pause`, `resume` and `request`, and the faults of Raft and
etcd, such as `partition`. Other systems define more kinds (`k8sedu.sim.kinds`).

A *script* is the same plan as a text, or as a list of lines and faults. `read_faults` reads the
scripts of all systems:

    at 900ms crash n1 n2 until 2s; pause n3
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, cast

from k8sedu.limits import LINES
from k8sedu.loading.contents import missing, special_names
from k8sedu.sim.grammar import FaultError as FaultError  # noqa: PLC0414 (exported from here)
from k8sedu.sim.grammar import format_ms, has_time, split_script, split_time
from k8sedu.sim.vocabulary import Shorthands, Vocabulary, vocabulary_of
from k8sedu.trace import Frozen

if TYPE_CHECKING:
    from k8sedu.sim.fault_signatures import *  # noqa: F403 (a stub, for editors)

_OWN_NAMES = ("Fault", "FaultError", "check_faults", "read_faults")
"""With the kinds of faults, which load on first use, these names make up `__all__`."""


class NoFaultsError(FaultError, TypeError):
    """The faults of a run are neither a fault nor a list."""


class Fault(NamedTuple):
    """One fault. Create it with the function named after its kind, which checks the arguments, or
    parse a line.

    >>> fault = Fault.parse("at 900 crash n1")
    >>> fault.kind, fault.at_us, fault.arguments
    ('crash', 900000, Frozen(node='n1'))
    >>> fault.format()
    'at 900 crash n1'
    """

    kind: str
    at_us: int
    arguments: Frozen

    @classmethod
    def parse(cls, line: str, system: str = "") -> Fault:
        """Parse a line with the vocabulary of a system.

        Raises:
            FaultError: the line is not valid for the system.
        """
        at_us, text = split_time(line)
        vocabulary: Vocabulary[Fault] = vocabulary_of(system)
        return vocabulary.read(text, at_us)

    def format(self, system: str = "") -> str:
        """Format this fault as a line; `parse` returns an equal fault."""
        return vocabulary_of(system).write(self)

    @property
    def end_us(self) -> int:
        """The time when the fault ends: its `until`, or its start time if the fault has no `until`.

        >>> Fault.parse("at 900 pause n1 until 1200").end_us
        1200000
        """
        return self.arguments.get("until_us") or self.at_us

    def names(self, system: str = "") -> tuple[str, ...]:
        """Return the nodes that this fault names."""
        return _kinds_of(system)[self.kind].names(self)


class FaultMaker(Protocol):
    """A kind of fault as its callers see it; `k8sedu.sim.kinds.Kind` has the rest."""

    @property
    def name(self) -> str:
        """The word with which a line names this kind."""

    def __call__(self, *first: Any, **others: Any) -> Fault:
        """Create a fault of this kind."""

    def names(self, fault: Fault) -> tuple[str, ...]:
        """Return the nodes that a fault of this kind names."""


type OneOrMoreFaults = Fault | str | Iterable[Fault | str]
"""A script: one fault, a text with line breaks or semicolons, or a list of faults and lines."""


def each_fault(faults: OneOrMoreFaults) -> Iterable[Fault | str]:
    """Return faults as a list, even if only one is given.

    >>> each_fault("at 900 crash n1")
    ['at 900 crash n1']

    Raises:
        NoFaultsError: this is neither a fault nor a list.
    """
    if isinstance(faults, str):
        return split_script(faults)
    # A fault is a tuple, so the check below would take it for a list of faults.
    if isinstance(faults, Fault):
        return [faults]
    if not isinstance(faults, Iterable):
        raise NoFaultsError(
            f"got {faults!r}, expected a fault such as 'at 900 crash n1', or a list of faults"
        )
    return faults


def script_lines(script: OneOrMoreFaults) -> list[Fault | str]:
    """Return the faults of a script, and those of its lines that are not empty.

    Raises:
        NoFaultsError: an item is neither a fault nor a line.
        LimitError: there are too many.
    """
    # Stop just past the limit: the faults may come from an endless generator.
    lines = tuple(islice(each_fault(script), LINES.most + 1))
    if len(lines) > LINES.most:
        raise LINES.error(f"got more than {LINES.most:,} faults")
    for line in lines:
        if not isinstance(line, Fault | str):
            raise NoFaultsError(f"got {line!r}, expected a line such as 'at 900 crash n1'")
    return [line for line in lines if isinstance(line, Fault) or line.strip()]


def read_faults(
    faults: OneOrMoreFaults, system: str = "", *, start_us: int = 0, gap_us: int = 0
) -> tuple[Fault, ...]:
    """Return the faults of a script, whose lines are parsed with the system's vocabulary.

    A line without a time runs `gap_us` after the previous line, or at `start_us` if it is the
    first.

    >>> [fault.format() for fault in read_faults("at 1s crash n1 until 2s; pause n2 n3")]
    ['at 1000 crash n1', 'at 2000 restart n1', 'at 1000 pause n2', 'at 1000 pause n3']

    Raises:
        FaultError: a line is not valid.
        LimitError: there are too many faults.
    """
    vocabulary = vocabulary_of(system)
    planned: list[Fault] = []
    next_us = start_us
    for line in script_lines(faults):
        line_faults = _read_line(line, vocabulary, next_us)
        next_us = line_faults[0].at_us + gap_us
        planned += line_faults
    return tuple(planned)


def _read_line(line: Fault | str, vocabulary: Vocabulary[Fault], default_us: int) -> list[Fault]:
    """Return the faults that one line stands for."""
    if isinstance(line, Fault):
        return vocabulary.split_until(line) if isinstance(vocabulary, Shorthands) else [line]
    at_us, text = split_time(line) if has_time(line) else (default_us, line.strip())
    if not isinstance(vocabulary, Shorthands):
        return [vocabulary.read(text, at_us)]
    faults = vocabulary.read_each(text, at_us)
    return [part for fault in faults for part in vocabulary.split_until(fault)]


def check_faults(
    faults: Iterable[Fault], *, nodes: Sequence[str], duration_us: int, system: str = ""
) -> None:
    """Check that these faults are possible in a run with these nodes and this length.

    >>> from k8sedu.sim.shared_faults import crash
    >>> check_faults([crash("n9", at_ms=900)], nodes=["n1", "n2"], duration_us=3_000_000)
    Traceback (most recent call last):
    k8sedu.sim.grammar.FaultError: 'at 900 crash n9' names node 'n9', expected one of n1, n2

    Raises:
        FaultError: a fault names an unknown node, or happens after the end of the run.
    """
    for fault in faults:
        if fault.at_us > duration_us:
            raise FaultError(
                f"{fault.format(system)!r} is after the end of the run"
                f" ({format_ms(duration_us)} ms)"
            )
        for name in fault.names(system):
            if name not in nodes:
                raise FaultError(
                    f"{fault.format(system)!r} names node {name!r},"
                    f" expected one of {', '.join(nodes)}"
                )


def kind_names() -> list[str]:
    """Return the names of the kinds that this module offers as functions: all of Raft's."""
    return [kind.name for kind in cast("Iterable[FaultMaker]", vocabulary_of("raft"))]


def _kinds_of(system: str) -> Mapping[str, FaultMaker]:
    return cast("Mapping[str, FaultMaker]", vocabulary_of(system))


def _public_names() -> list[str]:
    return sorted([*_OWN_NAMES, *kind_names()])


def __getattr__(name: str) -> FaultMaker:
    """Return a kind of fault by its name, such as `crash` or `partition`."""
    # `__all__` is computed on demand, so that importing this module does not load Raft.
    if name == "__all__":
        return _public_names()  # type: ignore[return-value]  # every other name is a fault
    if not name.startswith("_"):
        with suppress(FaultError):
            return _kinds_of("")[name]
    raise missing(__name__, name)


def __dir__() -> list[str]:
    """Return the names for the Tab key."""
    return [*special_names(__name__), *_public_names()]

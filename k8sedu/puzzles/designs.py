"""A design is a student's answer to a puzzle: the lines that count, and the manifests they apply.

As text, each manifest follows the script, below a comment with its name:

    scale deployment/web --replicas=4
    apply web-2.yaml

    # file: web-2.yaml
    apiVersion: apps/v1
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pkgutil import resolve_name
from typing import cast

from k8sedu.errors import K8sEduError
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.puzzles.measures import PuzzleError
from k8sedu.sim.faults import Fault, FaultMaker, read_faults
from k8sedu.sim.grammar import split_time, write_line
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.verbs import verbs_of

_FILE_HEADING = re.compile(r"^# file: *(\S+) *\n", re.MULTILINE)


@dataclass(frozen=True)
class Design:
    """The lines that a puzzle repeats in every trial. `str(design)` is text that `judge` reads.

    Attributes:
        lines: the lines in their order. They have times only if the puzzle `is_timed`.
        files: the name of each manifest that the lines apply → its text.
    """

    lines: tuple[str, ...] = ()
    files: Frozen = field(default_factory=Frozen)

    def __str__(self) -> str:
        script = "".join(f"{line}\n" for line in self.lines)
        return script + "".join(f"\n# file: {name}\n{text}" for name, text in self.files.items())


def split_answer(text: str) -> tuple[str, dict[str, str]]:
    r"""Return the script of an answer, and its manifests by name.

    >>> split_answer("apply a.yaml\n# file: a.yaml\nkind: Pod\n")
    ('apply a.yaml\n', {'a.yaml': 'kind: Pod\n'})
    """
    script, *parts = _FILE_HEADING.split(text.replace("\r\n", "\n"))
    return script, dict(zip(parts[::2], parts[1::2], strict=True))


def build_design(
    faults: Iterable[Fault], files: Mapping[str, str], system: str, *, is_timed: bool
) -> Design:
    """Return the design that consists of these lines, with those of the files that they name."""
    lines = []
    for fault in faults:
        _, text = split_time(fault.format(system))
        lines.append(write_line(fault.at_us, text) if is_timed else text)
    words = {word for line in lines for word in re.split(r"""[\s=,'"]+""", line)}
    named_files = {name: f"{text.rstrip()}\n" for name, text in files.items() if name in words}
    return Design(tuple(lines), Frozen(named_files))


def list_added_lines(start: Trace, run: Trace) -> tuple[Fault, ...]:
    """Return the lines that a run has, and the run that it continues has not."""
    if run.system != start.system:
        raise PuzzleError(f"got a run of {run.system}, expected one of {start.system}")
    return read_faults(subtract_lines(write_script(run), write_script(start)), run.system)


def write_script(run: Trace) -> list[str]:
    """Return the lines of a run's script, each with its time."""
    return [write_line(line.time_us, line.text) for line in run.script]


def subtract_lines(lines: Iterable[str], given: Iterable[str]) -> list[str]:
    """Return the lines without the given ones, each of which removes one copy.

    >>> subtract_lines(["put a", "put b", "put a"], ["put a", "put c"])
    ['put b', 'put a']
    """
    remaining = Counter(given)
    added = []
    for line in lines:
        remaining[line] -= 1
        if remaining[line] < 0:
            added.append(line)
    return added


def is_among(fault: Fault, beginnings: Iterable[str], system: str) -> bool:
    """Return whether a line has one of these kinds, or can begin with one of these phrases.

    >>> is_among(Fault.parse("at 0 kill web-1", "kube.proxy"), ["crash"], "kube.proxy")
    True
    >>> line = Fault.parse("at 0 kubectl -n shop set image deployment/web web=web:2", "kube")
    >>> [is_among(line, [name], "kube") for name in ("set", "set image", "set env", "command")]
    [True, True, False, True]
    """
    if spell := verbs_of(system).spell_line:
        words = resolve_name(spell)(fault).split()
    else:
        words = split_time(fault.format(system))[1].split()
    return any(
        beginning == fault.kind
        or words[: len(beginning.split())] == beginning.split()
        or _is_other_spelling(beginning, fault, system)
        for beginning in beginnings
    )


def _is_other_spelling(beginning: str, fault: Fault, system: str) -> bool:
    """Return whether a line stays the same if a beginning replaces its first words."""
    if not can_begin_kind(beginning, fault.kind, system):
        return False
    words = split_time(fault.format(system))[1].split()
    for count in range(1, len(beginning.split()) + 2):
        with suppress(K8sEduError):
            text = " ".join([beginning, *words[count:]])
            if vocabulary_of(system).read(text, fault.at_us) == fault:
                return True
    return False


def can_begin_kind(beginning: str, kind: str, system: str) -> bool:
    """Return whether a beginning names a kind of line, in any of its spellings.

    >>> [can_begin_kind(word, "partition", "raft") for word in ("partition", "isolate", "crash")]
    [True, True, False]
    """
    kinds = cast("Kinds", vocabulary_of(system))
    # A spelling such as `isolate NAME` is recognized only together with its argument.
    return kind in (
        beginning.split(maxsplit=1)[0],
        *map(kinds.name_line, (beginning, f"{beginning} NAME")),
    )


def check_beginning(beginning: object, system: str) -> None:
    """Raise a PuzzleError if no line can be among a beginning, because of a typo.

    >>> check_beginning("sacle", "kube.proxy")
    Traceback (most recent call last):
    k8sedu.puzzles.measures.PuzzleError: no line begins with 'sacle'; did you mean 'scale'?
    """
    if not isinstance(beginning, str) or not beginning.strip():
        raise PuzzleError(f"got {short(beginning)}, expected a list of words such as ['scale']")
    kinds = [kind.name for kind in cast("Iterable[FaultMaker]", vocabulary_of(system))]
    word = beginning.split()[0]
    # Other first words can be right, too, such as kubectl's verbs, so only a near miss is refused.
    suggestion = did_you_mean(word, kinds)
    if word not in kinds and suggestion and not verbs_of(system).spell_line:
        raise PuzzleError(f"no line begins with {word!r}{suggestion}")


def postpone(fault: Fault, delay_us: int) -> Fault:
    """Return a line that begins and ends later."""
    arguments = fault.arguments
    if until_us := arguments.get("until_us"):
        arguments = arguments.evolve(until_us=until_us + delay_us)
    return fault._replace(at_us=fault.at_us + delay_us, arguments=arguments)

"""What each line of a script did, as the simulation recorded it.

Views read this record, and never the text of a script. The record is not part of a run's digest.
A run that has none, such as a file of an earlier release, gets one when it is first read
(`k8sedu.sim.reconstruction`).

A line without an effect may still have a step, so that saved runs can be forked. Views skip such a
step (`Script.is_futile`).
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import Final, Literal, NamedTuple, overload

from k8sedu.trace.frozen import Frozen

type OutcomeName = Literal["done", "no effect", "refused", "waiting", "unknown"]
DONE: Final = "done"
NO_EFFECT: Final = "no effect"
REFUSED: Final = "refused"
WAITING: Final = "waiting"
UNKNOWN: Final = "unknown"
NOT_REACHED = "not_reached"
"""The reason of a line that never ran, because the run ended first."""


class Outcome(NamedTuple):
    """What became of a line, and why."""

    name: OutcomeName = DONE
    reason: str = ""
    """A code such as "already_down"; `k8sedu.sim.outcomes` turns it into words."""
    values: Frozen = Frozen()
    """The values that these words need."""


class LineRecord(NamedTuple):
    """One line of a script, and what it did.

    A line with several names, such as `crash n1 n2`, is stored as one line for each name.
    """

    time_us: int
    text: str
    """The line without its time, such as "crash leader"."""
    kind: str
    arguments: Frozen
    """The line's arguments, with real names in place of roles."""
    targets: tuple[str, ...]
    """The names of what the line acted on, or tried to."""
    position: int
    """How many steps the run had when the line ran."""
    outcomes: tuple[tuple[int, Outcome], ...]
    """Each outcome with the time from which it holds. A line that had to wait has several."""
    steps: tuple[int, ...] = ()
    """The indexes of the steps in which the line was carried out or refused, even if delayed."""
    end_steps: tuple[int, ...] = ()
    """The indexes of the steps in which its `until` ended its effect."""
    idle_steps: tuple[int, ...] = ()
    """The indexes of the steps that its `until` recorded although there was nothing left to end."""

    @property
    def outcome(self) -> OutcomeName:
        """The last outcome: "done", "no effect", "refused", "waiting" or "unknown"."""
        return self.outcomes[-1][1].name

    @property
    def reason(self) -> str:
        """The code of the reason for the last outcome, if there is one."""
        return self.outcomes[-1][1].reason

    @property
    def outcome_us(self) -> int:
        """The time at which the line got its last outcome."""
        return self.outcomes[-1][0]

    @property
    def beginning(self) -> str:
        """The text without the time at which the line ends."""
        return self.text.rpartition(" until ")[0] if self.arguments.get("until_us") else self.text

    @property
    def has_run(self) -> bool:
        """Whether the run lasted until this line."""
        return self.reason != NOT_REACHED

    @property
    def is_futile(self) -> bool:
        """Whether the line had no effect, or was refused."""
        return self.outcome in (NO_EFFECT, REFUSED)

    def rewind_to(self, time_us: int, *, step_count: int | None = None) -> LineRecord:
        """Return the record as it was at a time, and after a number of steps if that is given."""
        outcomes = tuple(entry for entry in self.outcomes if entry[0] <= time_us)
        line = self._replace(outcomes=outcomes or self.outcomes[:1])
        if step_count is None:
            return line
        return line._replace(
            steps=tuple(index for index in self.steps if index < step_count),
            end_steps=tuple(index for index in self.end_steps if index < step_count),
            idle_steps=tuple(index for index in self.idle_steps if index < step_count),
        )


class Script(Sequence[LineRecord]):
    """The records of a run's lines, in the order in which the lines ran.

    >>> from k8sedu import raft
    >>> run = raft.simulate("at 900ms crash n1; at 950ms resume n1", size=3, duration="1s")
    >>> [(line.text, line.outcome, line.reason) for line in run.script]
    [('crash n1', 'done', ''), ('resume n1', 'no effect', 'crashed')]
    """

    def __init__(self, lines: Iterable[LineRecord] | Callable[[], Iterable[LineRecord]]) -> None:
        """Take the records, or a function that reconstructs them when they are first read."""
        self.is_recorded = not callable(lines)
        self._source = lines if callable(lines) else tuple(lines)

    @cached_property
    def _lines(self) -> tuple[LineRecord, ...]:
        return tuple(self._source()) if callable(self._source) else self._source

    @cached_property
    def _lines_by_step(self) -> dict[int, LineRecord]:
        return {
            index: line
            for line in self._lines
            for index in (*line.steps, *line.end_steps, *line.idle_steps)
        }

    def find_line(self, step_index: int) -> LineRecord | None:
        """Return the line to which a step belongs, if any."""
        return self._lines_by_step.get(step_index)

    def is_futile(self, step_index: int) -> bool:
        """Return whether a step only notes a line, or the end of a line, that had no effect.

        The steps of a line that had to wait have really happened, even if they came to nothing.
        """
        line = self.find_line(step_index)
        if line is None:
            return False
        _, first_outcome = line.outcomes[0]
        is_futile_start = first_outcome.name == NO_EFFECT and step_index in line.steps
        return is_futile_start or step_index in line.idle_steps

    def rewind_to(self, time_us: int, *, step_count: int) -> Script:
        """Return the record as it was at a time, after a number of steps."""
        lines = []
        for line in self._lines:
            is_next = line.steps[:1] == (step_count,) and line.outcome_us == line.time_us
            if line.time_us <= time_us and line.position <= step_count and not is_next:
                lines.append(line.rewind_to(time_us, step_count=step_count))
        return Script(lines)

    @overload
    def __getitem__(self, index: int) -> LineRecord: ...

    @overload
    def __getitem__(self, index: slice) -> tuple[LineRecord, ...]: ...

    def __getitem__(self, index: int | slice) -> LineRecord | tuple[LineRecord, ...]:
        return self._lines[index]

    def __iter__(self) -> Iterator[LineRecord]:
        return iter(self._lines)

    def __len__(self) -> int:
        return len(self._lines)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Script) and self._lines == other._lines

    def __hash__(self) -> int:
        return hash(self._lines)

    def __repr__(self) -> str:
        rows = (f"at {line.time_us / 1000:.15g}ms {line.text}: {line.outcome}" for line in self)
        return f"Script({'; '.join(rows)})"


def encode_script(script: Script) -> list[dict[str, object]]:
    """Return the record as plain values for a file's header."""
    return [line._asdict() for line in script]


def decode_script(rows: Iterable[Frozen]) -> Script:
    """Return the record in a file's header. Fields that a later release has added are ignored."""
    lines = []
    for row in rows:
        line = LineRecord._make(row[name] for name in LineRecord._fields)
        outcomes = tuple((time_us, Outcome(*outcome)) for time_us, outcome in line.outcomes)
        lines.append(line._replace(outcomes=outcomes))
    return Script(lines)

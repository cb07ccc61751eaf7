"""A trial is a run that tests a design: the puzzle's start, the design, and then its own lines.

Only the period from the beginning of the trial's own lines is measured.

Each trial is a new run. A check on the lab's own run would depend on when the student acted, and on
what else they tried.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import KW_ONLY, dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.puzzles.measures import Cost, Goal, Period, PuzzleError, Reading
from k8sedu.trace import Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import read_time_us

if TYPE_CHECKING:
    from k8sedu.sim.faults import OneOrMoreFaults
    from k8sedu.trace.scalars import Duration

SECOND_US = 1_000_000


@dataclass(frozen=True)
class Trial:
    """Something that a design has to withstand, such as a rush or the failure of a node.

    Args:
        name: a few words, such as `Words("the rush", "高峰")`.
        script: the trial's lines. Their times count from its beginning. To name a Pod, pass a
            function that gets the run up to that moment, and returns the lines.
        duration: how long the trial lasts.
        goal: one goal or several, which replace the puzzle's goal in this trial.
        seed: by default, that of the puzzle's start.
    """

    name: str | Words
    script: "OneOrMoreFaults | Callable[[Trace], OneOrMoreFaults]" = ""
    duration: "Duration" = "30s"
    _: KW_ONLY
    goal: Goal | Sequence[Goal] = ()
    seed: int | None = None

    def __post_init__(self) -> None:
        object.__setattr__(self, "goal", list_goals("goal", self.goal))
        if self.duration_us < SECOND_US:
            raise PuzzleError(
                f"the trial {short(self.name)} lasts {self.duration_us / 1000:g} ms, expected at"
                " least a second, such as '30s'"
            )

    @property
    def duration_us(self) -> int:
        """How long the trial lasts."""
        return read_time_us("duration", self.duration)


class Failure(NamedTuple):
    """A goal that a trial has missed."""

    goal: Goal
    reading: Reading
    """The value of the whole trial."""
    time_us: int
    """When the value went beyond the limit; if it was never within it, the end of the trial."""
    so_far: Reading
    """The value up to that time."""

    @property
    def subject(self) -> str:
        """What was most to blame at that time."""
        return self.so_far.subject

    @property
    def is_final(self) -> bool:
        """Whether the rest of the trial adds nothing to the value."""
        return self.so_far.value == self.reading.value


@dataclass(frozen=True, repr=False)
class TrialResult:
    """How a design did in one trial."""

    trial: Trial
    period: Period
    """The part of the run that was measured. This run may lack frames; `run` has them."""
    readings: tuple[tuple[Goal, Reading], ...]
    """Each goal with its value: the trial's own or the puzzle's, followed by the puzzle's rules."""
    cost: float | None
    record_frames: Callable[[], Trace] = field(compare=False)

    @classmethod
    def measure(
        cls,
        trial: Trial,
        period: Period,
        goals: Sequence[Goal],
        cost: Cost | None,
        record_frames: Callable[[], Trace],
    ) -> TrialResult:
        """Read the goals and the cost from a trial's run."""
        readings = tuple((goal, goal.measure.read(period)) for goal in goals)
        cost_value = None if cost is None else cost.measure.read(period).value
        return cls(trial, period, readings, cost_value, record_frames)

    @property
    def is_passed(self) -> bool:
        """Whether every goal is met."""
        return all(goal.is_met(reading) for goal, reading in self.readings)

    @property
    def value(self) -> float | None:
        """The value of the first goal."""
        return self.readings[0][1].value

    @cached_property
    def run(self) -> Trace:
        """The trial's run, to play or to explain."""
        run = self.period.run
        return self.record_frames() if run[-1].frame is None else run

    @cached_property
    def failure(self) -> Failure | None:
        """The first goal that is missed, if any. One that is missed only when the trial ends gives
        way to a later one whose moment the picture can show.
        """
        missed = []
        for goal, reading in self.readings:
            if not goal.is_met(reading):
                time_us = _find_moment_us(goal, self.period)
                so_far = goal.measure.read(self.period._replace(end_us=time_us))
                missed.append(Failure(goal, reading, time_us, so_far))
                if time_us < self.period.end_us:
                    return missed[-1]
        return next(iter(missed), None)

    @cached_property
    def explanation(self) -> Any:
        """What `run.explain` says about the subject of the failure at its moment, or None."""
        if self.failure is not None and self.failure.subject:
            # The subject may be unknown to the explainer, and then the advice does without it.
            with suppress(K8sEduError):
                return self.run.explain(self.failure.subject, at=f"{self.failure.time_us}us")
        return None

    def __repr__(self) -> str:
        state = "passed" if self.is_passed else "failed"
        name = self.trial.name
        return f"TrialResult({name.en if isinstance(name, Words) else name}: {state}, {self.value})"


def list_goals(name: str, goals: object) -> tuple[Goal, ...]:
    """Return one goal or several as a tuple.

    Raises:
        PuzzleError: one of them is not a goal.
    """
    items = tuple(goals) if isinstance(goals, list | tuple) else (goals,)
    for item in items:
        if not isinstance(item, Goal):
            raise PuzzleError(
                f"{name} has a {type(item).__name__}, expected a measure with a limit, such as"
                " lost_customers().at_most(0)"
            )
    return items


def _find_moment_us(goal: Goal, period: Period) -> int:
    """Return a whole second of the period at which the value has just gone beyond its limit."""

    def is_within(time_us: int) -> bool:
        reading = goal.measure.read(period._replace(end_us=time_us))
        return reading.value is None or goal.is_met(reading)

    # A trial's first lines can run at its very beginning, so compare with the moment before.
    if is_within(period.end_us) or not is_within(period.start_us - 1):
        return period.end_us
    times_us = [*range(period.start_us + SECOND_US, period.end_us, SECOND_US), period.end_us]
    last_within = -1
    first_beyond = len(times_us) - 1
    while first_beyond - last_within > 1:
        middle = (last_within + first_beyond) // 2
        if is_within(times_us[middle]):
            last_within = middle
        else:
            first_beyond = middle
    return times_us[first_beyond]

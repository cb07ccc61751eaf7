"""A measure reads one number from a period of a run. With a limit it is a goal, and with a par it
is a cost.

>>> from k8sedu import raft
>>> elections = Measure("elections", lambda period: len(period.where("become_leader")))
>>> goal = elections.at_most(1)
>>> reading = elections.read(Period(raft.simulate(seed=7, duration="1s"), 0, 1_000_000))
>>> reading.value, goal.is_met(reading), goal.describe_limit().en
(1, True, 'at most 1')
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from numbers import Real
from operator import attrgetter
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError, RefusalError
from k8sedu.language import Words, as_bilingual, say
from k8sedu.trace import Step, Trace
from k8sedu.trace.frozen import short

NO_VALUE = "–"
TOO_HIGH = Words("too high to measure", "高得无法测量")
TOO_LOW = Words("too low to measure", "低得无法测量")
UNITS = {"ms": Words("ms", "毫秒"), "s": Words("s", "秒")}
_TIME = attrgetter("time_us")


class PuzzleError(K8sEduError, ValueError):
    """A puzzle is not valid, or cannot judge an answer."""


class ForbiddenLineError(PuzzleError, RefusalError):
    """A script has a line that the puzzle does not allow."""


class Period(NamedTuple):
    """The part of a run that a measure reads. It includes both of its ends."""

    run: Trace
    start_us: int
    end_us: int

    def where(self, kind: str, **detail: Any) -> tuple[Step, ...]:
        """Return the period's steps of one kind, as `Trace.where` does."""
        steps = self.run.where(kind, **detail)
        first = bisect_left(steps, self.start_us, key=_TIME)
        return steps[first : bisect_right(steps, self.end_us, key=_TIME)]

    @property
    def first_frame(self) -> Any:
        """The state just before the period."""
        return self.run[self._find_first_index()].expect_frame()

    @property
    def last_frame(self) -> Any:
        """The state at the end of the period."""
        return self.run[self._find_end_index() - 1].expect_frame()

    def list_frames(self) -> list[tuple[int, Any]]:
        """Return each state with the time from which it holds, beginning with `first_frame`."""
        steps = self.run[self._find_first_index() : self._find_end_index()]
        return [(max(step.time_us, self.start_us), step.expect_frame()) for step in steps]

    def _find_first_index(self) -> int:
        return max(bisect_left(self.run.steps, self.start_us, key=_TIME) - 1, 0)

    def _find_end_index(self) -> int:
        return max(bisect_right(self.run.steps, self.end_us, key=_TIME), 1)


class Reading(NamedTuple):
    """A measured value, with what the run knows about it."""

    value: float | None
    """None if there is nothing to measure. That meets no goal."""
    detail: str | Words = ""
    """A sentence about the value, such as "12 timed out.", for advice that has no other reason."""
    subject: str = ""
    """The Pod, Service or task that is concerned. The advice quotes `run.explain(subject)`."""


@dataclass(frozen=True)
class Measure:
    """A number that is read from a run.

    Args:
        name: what the number counts, such as `Words("lost customers", "流失的顾客")`.
        function: gets a `Period`, and returns a number or a `Reading`.
        unit: what follows the number, such as "%" or "ms".
        remark: what the panel adds to the name of a cost, such as "terminating ones excluded".
        needs_frames: False if the function reads only steps, which makes judging faster.
    """

    name: str | Words
    function: Callable[[Period], float | Reading | None]
    _: KW_ONLY
    unit: str | Words = ""
    remark: str | Words = ""
    needs_frames: bool = True

    def __post_init__(self) -> None:
        if not callable(self.function):
            raise PuzzleError(
                f"the measure {short(self.name)} got {short(self.function)}, expected a function"
                " of a period"
            )

    def at_most(self, limit: float) -> Goal:
        """Return the goal of staying at or below a limit."""
        return Goal(self, check_number("the limit", limit), is_upper=True)

    def at_least(self, limit: float) -> Goal:
        """Return the goal of reaching a limit."""
        return Goal(self, check_number("the limit", limit), is_upper=False)

    def par(self, par: float) -> Cost:
        """Return this measure as a cost. A good design costs at most `par`."""
        return Cost(self, check_number("the par", par))

    def read(self, period: Period) -> Reading:
        """Measure a period of a run."""
        result = self.function(period)
        reading = result if isinstance(result, Reading) else Reading(result)
        if reading.value is not None:
            check_number(f"the value of {as_bilingual(self.name).en!r}", reading.value)
        return reading

    def format(self, value: float | None, *, beside: float | None = None) -> Words:
        """Return a value with its unit. It is never rounded to the limit that it stands `beside`.

        >>> share = Measure("lost customers", len, unit="%")
        >>> share.format(4.26).en, share.format(1.004, beside=1).en, share.format(None).en
        ('4.3 %', '1.004 %', '–')
        """
        if value is None:
            return as_bilingual(NO_VALUE)
        if math.isinf(value):
            return TOO_HIGH if value > 0 else TOO_LOW
        digits = 0 if abs(value) >= 100 else 1
        while value != beside and round(value, digits) == beside:
            digits += 1
        number = f"{round(value, digits):.12g}"
        if value == beside:
            number = f"{value:g}"
        unit = UNITS.get(self.unit, self.unit) if isinstance(self.unit, str) else self.unit
        text = say("{number} {unit}", "{number} {unit}", number=number, unit=unit)
        return Words(text.en, text.zh.rstrip())


@dataclass(frozen=True)
class Goal:
    """A measure with a limit. Create it with `Measure.at_most` or `Measure.at_least`."""

    measure: Measure
    limit: float
    _: KW_ONLY
    is_upper: bool

    def is_met(self, reading: Reading) -> bool:
        """Return whether a value is within the limit."""
        if reading.value is None:
            return False
        return reading.value <= self.limit if self.is_upper else reading.value >= self.limit

    def format(self, value: float | None) -> Words:
        """Return a value with its unit."""
        return self.measure.format(value, beside=self.limit)

    def describe_limit(self) -> Words:
        """Return the limit in words, such as "at most 1 %"."""
        forms = ("at most {x}", "至多 {x}") if self.is_upper else ("at least {x}", "至少 {x}")
        return say(*forms, x=self.format(self.limit))


@dataclass(frozen=True)
class Cost:
    """A measure with a par. Create it with `Measure.par`."""

    measure: Measure
    par: float

    def format(self, value: float | None) -> Words:
        """Return a value with its unit."""
        return self.measure.format(value, beside=self.par)


def check_number(name: str, value: Any) -> float:
    """Return a value, or raise a PuzzleError if it is not a number."""
    if not isinstance(value, Real) or math.isnan(value):
        raise PuzzleError(f"{name} is {short(value)}, expected a number")
    number: float = value  # type: ignore[assignment]  # mypy does not know that floats are Real
    return number

"""Compare measured ratios with their goals and their regression bounds.

A goal is the speed that we want, and it never follows the code. A regression bound is the speed
that we must not fall behind. A missed goal is reported; only an exceeded bound fails a benchmark.

The median of several turns counts. If it exceeds a bound, the benchmark takes more turns, and the
median of all of them decides. No turn is dropped: a moment of noise is outvoted, a slowdown is not.
Noise can also last for minutes, so a benchmark that narrowly exceeds a bound runs once more, after
all the others. The second result decides, and both are printed.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from statistics import median
from typing import NamedTuple, Protocol

Measure = Callable[[], float | Sequence[float]]
"""One turn of a benchmark, which returns a ratio for each target."""

AFTER_A_MISS = 3
"""A benchmark that exceeds a bound ends with this many times its usual turns."""
NARROW_EXCESS = 1.2
"""Up to this multiple of its bound, a ratio may be due to a busy machine."""


class Target(NamedTuple):
    """The highest ratios that meet the goal and that stay within the regression bound."""

    goal: float | None
    bound: float


Targets = Mapping[str, Target | float]
"""What is measured → its target. A bare number is a regression bound without a goal."""


class Expect(Protocol):
    """The fixture `expect`, which fails a benchmark that exceeds a bound."""

    def __call__(self, measure: Measure, targets: Targets, *, turns: int = 1) -> None:
        """Judge the ratios, and add them to the table that `make bench` prints."""


class Result(NamedTuple):
    """What was measured for one target."""

    what: str
    target: Target
    turns: tuple[float, ...]

    @property
    def ratio(self) -> float:
        """The median of the turns."""
        return median(self.turns)

    @property
    def is_regression(self) -> bool:
        """Whether the ratio exceeds the bound."""
        return self.ratio > self.target.bound

    @property
    def misses_goal(self) -> bool:
        """Whether there is a goal, and the ratio exceeds it."""
        return self.target.goal is not None and self.ratio > self.target.goal

    def __str__(self) -> str:
        goal, bound = self.target
        verdict = "MISSED" if self.misses_goal else "met"
        beside_goal = f"{'-':>8}" if goal is None else f"{goal:8.3g} {verdict}"
        return (
            f"{self.ratio:8.3g} {beside_goal:15} {bound:8.3g} {self.ratio / bound:6.0%}"
            f" {len(self.turns):6}  {self.what}"
        )


HEADING = f"{'measured':>8} {'goal':>8} {'bound':>15} {'used':>6} {'turns':>6}  ratio"


def is_narrow_miss(results: Sequence[Result]) -> bool:
    """Return whether a bound is exceeded, but none by much."""
    highest_share = max(result.ratio / result.target.bound for result in results)
    return 1 < highest_share <= NARROW_EXCESS


def format_table(results: Sequence[Result]) -> Iterator[str]:
    """Yield a row for each result, and then count the missed goals apart from the regressions."""
    goals = sum(result.target.goal is not None for result in results)
    missed = sum(result.misses_goal for result in results)
    exceeded = sum(result.is_regression for result in results)
    yield HEADING
    yield from map(str, results)
    yield f"Goals missed: {missed} of {goals}."
    yield f"Regression bounds exceeded: {exceeded} of {len(results)}."


def judge(measure: Measure, targets: Targets, *, turns: int) -> list[Result]:
    """Measure, and return a result for each target."""
    rows = [_take_turn(measure) for _ in range(turns)]
    if any(result.is_regression for result in _results(rows, targets)):
        rows += [_take_turn(measure) for _ in range((AFTER_A_MISS - 1) * turns)]
    return _results(rows, targets)


def _take_turn(measure: Measure) -> Sequence[float]:
    ratios = measure()
    return ratios if isinstance(ratios, Sequence) else [ratios]


def _results(rows: list[Sequence[float]], targets: Targets) -> list[Result]:
    columns = zip(*rows, strict=True)
    return [
        Result(what, target if isinstance(target, Target) else Target(None, target), turns)
        for (what, target), turns in zip(targets.items(), columns, strict=True)
    ]

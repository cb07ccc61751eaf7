"""A user's function as the scorer of a run.

The function sees only a machine's free shares, so a cached score is as valid as that of Borg's own
scorers. Its first answer for each pair of arguments is kept. The scheduler, the pictures and the
forks of a run therefore get the same scores, even from a function that draws random numbers.
"""

from collections import namedtuple
from collections.abc import Callable, Sequence
from fractions import Fraction
from functools import cache, partial
from typing import Any

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import COLUMNS
from k8sedu.borg.scheduling.scoring import SCORERS, Scorer, one_by_one
from k8sedu.errors import warn_user
from k8sedu.sim.policies import Policy
from k8sedu.sim.settings import SettingWarning, expect
from k8sedu.trace.frozen import short
from k8sedu.trace.scalars import to_plain

type ScorerSetting = "str | Callable[[Any, Any], float] | OwnScorer"
"""A user gives a name or a function. `read_scorer` turns the function into an `OwnScorer`."""

MAX_SCORE = 1_000_000_000
"""Beside a larger score, a float has too few digits left for the other criteria."""


class OwnScorer:
    """A user's function, and the scores that it has given. A run stores only its name.

    >>> def emptiest(before, after):
    ...     return after.cpu
    >>> str(OwnScorer(emptiest))
    'emptiest()'
    """

    def __init__(self, function: Callable[[Any, Any], float]) -> None:
        self.policy = Policy(function, "scorer", ("before", "after"))
        self._scores: dict[tuple[Any, Any], float] = {}

    def __str__(self) -> str:
        # The parentheses keep a user's own `best_fit` apart from Borg's.
        return f"{self.policy.name}()"

    def adapt_to(self, cell: Cell) -> Scorer:
        """Return the function in the form that the scheduler of a cell calls."""
        resources = tuple(COLUMNS[row] for row in cell.scored)
        return one_by_one(partial(self._score_machine, _define_shares(resources)))

    def warn_if_unsteady(self) -> None:
        """Repeat the first call, and warn if the function gives another score now."""
        if not self._scores:
            return
        shares, first_score = next(iter(self._scores.items()))
        if self._call_function(*shares) != first_score:
            warn_user(
                f"The scorer {self.policy.name} returns different scores for the same arguments;"
                " the run keeps the first score for each, because Borg caches scores.",
                SettingWarning,
            )

    def _score_machine(self, kind: Any, before: Sequence[float], after: Sequence[float]) -> float:
        shares = kind(*before), kind(*after)
        if shares not in self._scores:
            self._scores[shares] = self._call_function(*shares)
        return self._scores[shares]

    def _call_function(self, before: Any, after: Any) -> float:
        result = self.policy.call(before, after)
        score = to_plain(result)
        if not isinstance(score, int | float | Fraction):
            raise self.policy.refuse_result(result, "a number")
        # The comparison also fails for NaN, which would win against every score.
        if not -MAX_SCORE <= score <= MAX_SCORE:
            raise self.policy.refuse_result(score, f"a number from -{MAX_SCORE:,} to {MAX_SCORE:,}")
        return float(score)


@cache
def _define_shares(resources: tuple[str, ...]) -> type:
    """Return a tuple with a field for each resource that counts in a score."""
    return namedtuple("FreeShares", resources)


def read_scorer(name: str, value: Any) -> str | OwnScorer:
    """The rule for a scorer: the name of one of Borg's, or a function."""
    for known_name, function in SCORERS.items():
        if value is function or to_plain(value) == known_name:
            return known_name
    if isinstance(value, OwnScorer):
        return value
    options = f"one of {', '.join(SCORERS)}, or a function with the arguments (before, after)"
    expect(callable(value), f"{name} is {short(to_plain(value))}", options)
    return OwnScorer(value)


def prepare_scorer(scorer: ScorerSetting, cell: Cell) -> Scorer:
    """Return the function that the scheduler of a cell calls."""
    checked = read_scorer("scorer", scorer)
    return SCORERS[checked] if isinstance(checked, str) else checked.adapt_to(cell)

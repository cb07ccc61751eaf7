"""Scoring: of all feasible machines, which is the best?

A score mainly depends on what the machine would look like *afterwards*. Borg had three scoring
policies, in this order:

- `epvm` spreads the load: every machine keeps some headroom, but eventually no machine has room for
  a large task;
- `best_fit` fills machines completely: large tasks find empty machines, but tasks that requested
  too little suffer;
- `hybrid` considers the *ratio* of the remaining resources: memory without cores is stranded,
  because no task can use it.

Each scorer takes the free shares of a machine before and after the placement, one per resource, and
returns a number; higher is better. The shares can be numbers (one machine) or columns (all
machines), with equal results to the last bit. Any function of this form can be a scorer, including
your own. `borg.simulate` calls your function for one machine at a time. For a `Scheduler`, wrap it
in `one_by_one` if it does not support columns.

Source: Verma et al., EuroSys 2015, section 3.2; E-PVM: Amir et al., "An opportunity cost approach
for job assignment in a scalable computing cluster", 2000. The paper describes the goal of the
hybrid but not its formula; the one below is ours.
"""

from collections.abc import Callable, Sequence
from functools import cache, reduce, wraps
from operator import add
from typing import Any

import numpy as np
from numpy.typing import NDArray

# A `Share` is a float or an NDArray[np.float64]. Both support the same arithmetic, but an exact
# type would need a protocol with ten methods.
type Share = Any
type Shares = Sequence[Share]
type Scorer = Callable[[Shares, Shares], Share]

EPVM_MACHINES = 10_000
"""The n of E-PVM: the number of machines in a median cell."""

STEPS = 65_536
"""Number of steps between 0 and 100 % utilization in the table of E-PVM costs."""

STRANDED = 2.0
"""The weight of a stranded share in the hybrid score, compared with a free share that tasks can
still use.
"""


def epvm(before: Shares, after: Shares) -> Share:
    """Score with E-PVM: a resource costs n to the power of its utilization. The best machine is the
    one with the smallest increase in total cost, in practice the emptiest.

    >>> epvm([1.0, 1.0], [0.75, 0.75]) > epvm([0.5, 0.5], [0.25, 0.25])
    True
    """
    increases = [
        _epvm_cost(end) - _epvm_cost(start) for start, end in zip(before, after, strict=True)
    ]
    return -reduce(add, increases)


def best_fit(_before: Shares, after: Shares) -> Share:
    """Score with best fit: the best machine is the one with the least left over. A full machine
    scores 1.

    >>> best_fit([0.5, 0.5], [0.25, 0.25]) > best_fit([1.0, 1.0], [0.75, 0.75])
    True
    """
    return 1.0 - mean(after)


def hybrid(before: Shares, after: Shares) -> Share:
    """Score with the hybrid: best fit, with a penalty for stranded resources.

    For example, a task needs many cores, and two machines have the same total left. The task goes
    to the machine with more free cores, so that the remaining resources are balanced.

    >>> hybrid([0.75, 0.25], [0.5, 0.25]) > hybrid([0.25, 0.75], [0.0, 0.75])
    True
    """
    left = mean(after)
    # Only the change counts, so a task that uses up stranded resources earns a bonus.
    newly_stranded = left - scarcest(after) - mean(before) + scarcest(before)
    return 1.0 - left - STRANDED * newly_stranded


SCORERS: dict[str, Scorer] = {"epvm": epvm, "best_fit": best_fit, "hybrid": hybrid}
"""Name → scorer, in the order in which Borg used them."""


def stranded_share(free: Shares) -> Share:
    """Return the free share that cannot be used because a different resource is scarcer: the mean,
    over all resources, of the excess over the scarcest one.

    >>> stranded_share([0.5, 0.0]), stranded_share([0.25, 0.25])
    (0.25, 0.0)
    """
    return mean(free) - scarcest(free)


def mean(shares: Shares) -> Share:
    """Return the mean of several shares for each machine."""
    # Not `sum`: it corrects rounding errors for floats but not for arrays, so one
    # machine and a column could get different scores.
    return reduce(add, shares) / len(shares)


def scarcest(shares: Shares) -> Share:
    """Return the smallest of several shares for each machine."""
    return min(shares) if type(shares[0]) is float else reduce(np.minimum, shares)


def one_by_one(scorer: Callable[[Sequence[float], Sequence[float]], float]) -> Scorer:
    """Wrap a scorer for single machines so that it accepts columns; it is called once per machine.

    >>> picky = one_by_one(lambda before, after: 1.0 if min(after) > 0.5 else 0.0)
    >>> picky([np.array([1.0, 1.0])], [np.array([0.9, 0.1])]).tolist()
    [1.0, 0.0]
    """

    @wraps(scorer)
    def score(before: Shares, after: Shares) -> Share:
        if not isinstance(after[0], np.ndarray):
            return float(scorer(before, after))
        rows = zip(_transpose(before), _transpose(after), strict=True)
        return np.array([float(scorer(start, end)) for start, end in rows])

    return score


def _transpose(columns: Shares) -> list[tuple[float, ...]]:
    return list(zip(*(column.tolist() for column in columns), strict=True))


def _epvm_cost(free: Share) -> Share:
    """Return the cost of a resource with this free share. The cost comes from a table, so that
    every computer gets the same result.
    """
    table = _cost_table(EPVM_MACHINES)
    if isinstance(free, np.ndarray):
        return table[((1.0 - free) * STEPS).astype(np.int64)]
    return float(table[int((1.0 - free) * STEPS)])


@cache
def _cost_table(machines: int) -> NDArray[np.float64]:
    """Return n^u for utilizations u from 0 to 1, rounded to thousandths, so that rounding errors of
    the power function do not matter.
    """
    thousandths = [round(machines ** (step / STEPS) * 1_000) for step in range(STEPS + 1)]
    return np.array(thousandths, dtype=np.float64) / 1_000

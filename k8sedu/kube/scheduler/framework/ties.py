"""The choice among several nodes with the highest score.

Up to 1.34 the choice is random. In 1.35 the nodes are in a heap, and without an extender the random
number for breaking ties is never set. So the order of the heap decides, which looks arbitrary but
is deterministic. Random choices use the generator of the run, so the same seed gives the same node.

Source: kubernetes 1.34 and 1.35, pkg/scheduler/schedule_one.go (selectHost; nodeScoreHeap), Go's
container/heap.
"""

from collections.abc import Callable, Sequence
from functools import lru_cache
from random import Random

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.scheduler.statuses import Ints

type TieBreak = Callable[[Sequence[str], Sequence[int]], int]
"""Called with the names and totals of all feasible nodes in the order of the search. Returns the
position of the chosen node.
"""


def first(names: Sequence[str], totals: Sequence[int]) -> int:  # noqa: ARG001 (all tie-breaks are called alike)
    """Return the node that was visited first.

    >>> first(["b", "a"], [7, 7])
    0
    """
    return list(totals).index(max(totals))


def smallest_name(names: Sequence[str], totals: Sequence[int]) -> int:
    """Return the node whose name comes first in lexicographic order: "n10" before "n2".

    >>> smallest_name(["n2", "n10"], [7, 7])
    1
    """
    highest = max(totals)
    return min((name, index) for index, name in enumerate(names) if totals[index] == highest)[1]


def make_random_tie_break(rng: Random) -> TieBreak:
    """Return a random node with the highest score.

    >>> make_random_tie_break(Random(1))(["a", "b", "c"], [7, 7, 1]) in (0, 1)
    True
    """

    def choose(names: Sequence[str], totals: Sequence[int]) -> int:  # noqa: ARG001 (all tie-breaks are called alike)
        highest = max(totals)
        best = [index for index, total in enumerate(totals) if total == highest]
        return best[0] if len(best) == 1 else best[rng.randrange(len(best))]

    return choose


def heap_order(names: Sequence[str], totals: Sequence[int]) -> int:  # noqa: ARG001 (all tie-breaks are called alike)
    """Return the node at the top of the heap, as in 1.35.

    Among equal totals, a parent stays above its children, and the left child rises before the right
    one. So the top is the first best node in depth-first order, and no heap has to be built.

    >>> heap_order(["a", "b", "c"], [1, 7, 7])
    1
    """
    return top_of_heap(np.asarray(totals))


def top_of_heap(totals: Ints) -> int:
    """Return the result of `heap_order` for an array. It needs no names, which take longer to look
    up than the choice takes.
    """
    positions = _depth_first_order(len(totals))
    return int(positions[totals[positions].argmax()])


@lru_cache(maxsize=16)
def _depth_first_order(size: int) -> NDArray[np.intp]:
    """Return the positions of a heap: each parent, then its left side, then its right side."""
    positions = []
    stack = [0]
    while stack:
        if (position := stack.pop()) < size:
            positions.append(position)
            stack += (2 * position + 2, 2 * position + 1)
    return np.array(positions, dtype=np.intp)

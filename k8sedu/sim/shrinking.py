"""Shorten a list until every remaining item is needed.

A random search finds a long list of events after which something goes wrong, of which perhaps three
matter. To find them, leave out items and try again: first large pieces, then smaller and smaller
ones, then single items, then pairs (a crash and its restart). The result is *minimal*: you cannot
remove any one or two items.

Source: Zeller and Hildebrandt 2002 (delta debugging); Hughes 2007 (shrinking in QuickCheck).
"""

from collections.abc import Callable
from itertools import combinations

type Attempt[Item] = Callable[[tuple[Item, ...]], "tuple[Item, ...] | None"]
"""A function that tries a shorter list. It returns the items that were used until something went
wrong, or None if nothing did.
"""

PAIRS_LENGTH_MAX = 40
"""Longer lists are not searched for pairs, because the attempts grow quadratically."""


def shrink_by_chunks[Item](best: tuple[Item, ...], attempt: Attempt[Item]) -> tuple[Item, ...]:
    """Leave out smaller and smaller pieces, down to single items, until every remaining item is
    needed.

    >>> shrink_by_chunks(tuple(range(8)), lambda items: items if {2, 5} <= set(items) else None)
    (2, 5)
    """
    size = max(len(best) // 2, 1)
    while True:
        length_before = len(best)
        start = 0
        while start < len(best):
            shorter = attempt(best[:start] + best[start + size :])
            if shorter is None:
                start += size
            else:
                # `start` stays, because the next piece has moved into the gap.
                best = shorter
        # One removal can make an earlier item unnecessary, so stop only after a pass without any.
        if size == 1 and len(best) == length_before:
            return best
        size = max(size // 2, 1)


def shrink_by_pairs[Item](best: tuple[Item, ...], attempt: Attempt[Item]) -> tuple[Item, ...]:
    """Leave out pairs of items that can only be removed together.

    >>> shrink_by_pairs((1, 2, -2), lambda items: items if sum(items) == 1 else None)
    (1,)
    """
    if len(best) > PAIRS_LENGTH_MAX:
        return best
    for first, second in combinations(range(len(best)), 2):
        shorter = attempt(best[:first] + best[first + 1 : second] + best[second + 1 :])
        if shorter is not None:
            return shrink_by_pairs(shrink_by_chunks(shorter, attempt), attempt)
    return best

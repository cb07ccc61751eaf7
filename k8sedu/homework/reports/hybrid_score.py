"""Borg's hybrid score, written step by step as a student would write it.

Two ways to write the same formula can round differently, and so choose different machines if two
machines are equally good.
"""

from __future__ import annotations

from collections.abc import Sequence


def hybrid_in_shares(
    free: Sequence[float], request: Sequence[float], capacity: Sequence[float]
) -> float:
    """Return the hybrid score, calculated step by step as in the lesson."""
    before = [have / whole for have, whole in zip(free, capacity, strict=True)]
    after = [
        (have - need) / whole for have, need, whole in zip(free, request, capacity, strict=True)
    ]
    left = sum(after) / 2
    was = sum(before) / 2
    return 1 - left - (left - min(after)) + (was - min(before))

"""Borg's hybrid score, written step by step as a student would write it.

Two ways to write the same formula can round differently, and so choose different machines if two
machines are equally good.
"""

from collections.abc import Sequence


def hybrid_in_shares(
    free: Sequence[float], request: Sequence[float], capacity: Sequence[float]
) -> float:
    """Return the hybrid score, calculated step by step as in the lesson."""
    before = [available / total for available, total in zip(free, capacity, strict=True)]
    after = [
        (available - requested) / total
        for available, requested, total in zip(free, request, capacity, strict=True)
    ]
    mean_after = sum(after) / 2
    mean_before = sum(before) / 2
    return 1 - mean_after - (mean_after - min(after)) + (mean_before - min(before))

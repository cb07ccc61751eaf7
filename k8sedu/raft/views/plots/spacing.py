"""Move the labels of lines apart."""

from collections.abc import Sequence


def spread(places: Sequence[float], gap: float) -> list[float]:
    """Move ascending numbers as little as possible, until neighbors are at least `gap` apart.
    O(n²).

    >>> spread([1.0, 5.0, 5.0, 5.0], 1.0)
    [1.0, 4.0, 5.0, 6.0]
    """
    clusters: list[list[float]] = []
    for position in places:
        clusters.append([position])
        while len(clusters) > 1 and _are_overlapping(clusters[-2], clusters[-1], gap):
            last = clusters.pop()
            clusters[-1] += last
    return [
        _find_lowest_position(cluster, gap) + rank * gap
        for cluster in clusters
        for rank in range(len(cluster))
    ]


def _are_overlapping(lower: Sequence[float], upper: Sequence[float], gap: float) -> bool:
    return _find_lowest_position(upper, gap) < _find_lowest_position(lower, gap) + len(lower) * gap


def _find_lowest_position(cluster: Sequence[float], gap: float) -> float:
    """Return the lowest position of a cluster that is spread around its center."""
    return sum(cluster) / len(cluster) - (len(cluster) - 1) / 2 * gap

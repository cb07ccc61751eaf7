"""The formulas that score nodes by their utilization.

Every formula takes two columns with one value per node: the allocatable amount, and the amount that
would be requested with the new Pod. All arithmetic uses integers and truncates towards zero, as in
the real scheduler.

Source: kubernetes 1.35,
plugins/noderesources/{least_allocated,most_allocated,requested_to_capacity_ratio,balanced_allocation,
resource_allocation}.go, plugins/helper/shape_score.go.
"""

from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.scheduler.statuses import MAX_SCORE, Ints, Truth

type Formula = Callable[[Ints, Ints], Ints]
"""(allocatable, requested) → score of one resource."""


class Share(NamedTuple):
    """The columns of one resource from which a formula computes its score."""

    allocatable: Ints
    requested: Ints
    """The amount requested by the Pods on the node and by the new Pod."""
    weight: int = 1
    of_pod: int = 0
    """The part of `requested` that the new Pod adds."""


def least_allocated(allocatable: Ints, requested: Ints) -> Ints:
    """Return the free share in percent. Emptier nodes win, so Pods spread.

    >>> least_allocated(np.array([4000, 4000]), np.array([1000, 5000])).tolist()
    [75, 0]
    """
    free = (allocatable - requested) * MAX_SCORE // allocatable
    return np.where(requested > allocatable, 0, free)


def most_allocated(allocatable: Ints, requested: Ints) -> Ints:
    """Return the requested share in percent. Fuller nodes win, so Pods are packed.

    >>> most_allocated(np.array([4000, 4000]), np.array([1000, 5000])).tolist()
    [25, 100]
    """
    # Even a feasible node can exceed 100 %, because scores use defaults for missing requests.
    capped: Ints = np.minimum(requested, allocatable)
    return capped * MAX_SCORE // allocatable


class Point(NamedTuple):
    """A point of a shape: the score (0 to 10) at a utilization in percent."""

    utilization: int
    score: int


def along_shape(shape: Sequence[Point]) -> Formula:
    """Return a formula that scores the utilization along a piecewise linear shape.

    >>> binpack = along_shape([Point(0, 0), Point(100, 10)])
    >>> binpack(np.array([4000]), np.array([1000])).tolist()
    [25]
    """
    line = piecewise_linear([Point(x, y * (MAX_SCORE // 10)) for x, y in shape])

    def formula(allocatable: Ints, requested: Ints) -> Ints:
        utilization = np.where(requested > allocatable, 100, requested * 100 // allocatable)
        return line(utilization)

    return formula


def piecewise_linear(points: Sequence[Point]) -> Callable[[Ints], Ints]:
    """Return the piecewise linear function through these points. Outside the points it is constant.
    The results are truncated towards zero.

    >>> piecewise_linear([Point(10, 1), Point(90, 9)])(np.array([0, 15, 20, 99])).tolist()
    [1, 1, 2, 9]
    """

    def line(x: Ints) -> Ints:
        scores = np.full(x.shape, points[-1].score, dtype=np.int64)
        for (x0, y0), (x1, y1) in reversed(list(pairwise(points))):
            rise = (y1 - y0) * (x - x0)
            # Go's division truncates toward zero. Python's `//` would differ on a falling line.
            scores = np.where(x <= x1, y0 + np.sign(rise) * (np.abs(rise) // (x1 - x0)), scores)
        return np.where(x <= points[0].utilization, points[0].score, scores)

    return line


def weighted_mean(shares: Sequence[Share], formula: Formula) -> Ints:
    """Return the weighted mean of the resources' scores. Resources that a node does not have are
    ignored for that node.
    """
    total, weights = _weighted_sums(
        shares, formula, is_counted=lambda allocatable, _: allocatable > 0
    )
    return np.where(weights > 0, total // np.maximum(weights, 1), 0)


def rounded_mean(shares: Sequence[Share], formula: Formula) -> Ints:
    """Return the rounded weighted mean for a shape. Resources with a score of 0 are ignored."""
    total, weights = _weighted_sums(
        shares, formula, is_counted=lambda allocatable, scores: (allocatable > 0) & (scores > 0)
    )
    mean = total / np.maximum(weights, 1)
    return np.where(weights > 0, np.floor(mean + 0.5), 0).astype(np.int64)


def _weighted_sums(
    shares: Sequence[Share], formula: Formula, is_counted: Callable[[Ints, Ints], Truth]
) -> tuple[Ints, Ints]:
    """Return the weighted sum of scores, and the sum of the weights that count, per node."""
    allocatable, requested = _stack_shares(shares)
    scores = formula(np.maximum(allocatable, 1), requested)
    weights = np.where(
        is_counted(allocatable, scores), np.array([[share.weight] for share in shares]), 0
    )
    return (scores * weights).sum(axis=0), weights.sum(axis=0)


def _stack_shares(shares: Sequence[Share]) -> tuple[Ints, Ints]:
    allocatable = np.array([share.allocatable for share in shares])
    requested = np.array([share.requested for share in shares])
    return allocatable, requested


def balance_score(shares: Sequence[Share]) -> Ints:
    """Return 100 minus the standard deviation of the utilization. A node whose memory is full
    wastes its free CPU.

    >>> balance_score(
    ...     [Share(np.array([4000]), np.array([3000])), Share(np.array([8]), np.array([2]))]
    ... ).tolist()
    [75]
    """
    allocatable, requested = _stack_shares(shares)
    fractions = np.minimum(requested / np.maximum(allocatable, 1), 1.0)
    return ((1.0 - _standard_deviation(fractions, allocatable > 0)) * MAX_SCORE).astype(np.int64)


def _standard_deviation(
    fractions: NDArray[np.float64], has_resource: NDArray[np.bool_]
) -> NDArray[np.float64]:
    """Return the standard deviation per node over the resources that it has. For two resources it
    is half of their difference.
    """
    if len(fractions) == 2:
        half_difference: NDArray[np.float64] = np.abs((fractions[0] - fractions[1]) / 2)
        return np.where(has_resource.all(axis=0), half_difference, 0.0)
    resource_count = has_resource.sum(axis=0)
    mean = _sum_in_order(np.where(has_resource, fractions, 0.0)) / np.maximum(resource_count, 1)
    squares = _sum_in_order(np.where(has_resource, (fractions - mean) * (fractions - mean), 0.0))
    deviation: NDArray[np.float64] = np.sqrt(squares / np.maximum(resource_count, 1))
    if (resource_count == 2).any():
        highest = np.where(has_resource, fractions, -np.inf).max(axis=0)
        lowest = np.where(has_resource, fractions, np.inf).min(axis=0)
        deviation = np.where(resource_count == 2, np.abs((highest - lowest) / 2), deviation)
    return np.where(resource_count > 1, deviation, 0.0)


def _sum_in_order(rows: NDArray[np.float64]) -> NDArray[np.float64]:
    """Return the sum of the rows, added in order: the order affects the last digit of a
    floating-point sum.
    """
    total = np.zeros(rows.shape[1])
    for row in rows:
        total += row
    return total

"""Normalize raw scores to 0…100 with integer arithmetic.

Source: kubernetes 1.35, pkg/scheduler/framework/plugins/helper/normalize_score.go.
"""

import numpy as np

from k8sedu.kube.scheduler.statuses import MAX_SCORE, Ints


def scale_scores(scores: Ints, *, reverse: bool = False) -> Ints:
    """Scale the scores so that the highest becomes 100. If `reverse` is set, the highest becomes 0.

    >>> (
    ...     scale_scores(np.array([1, 2, 3])).tolist(),
    ...     scale_scores(np.array([0, 1, 3]), reverse=True).tolist(),
    ... )
    ([33, 66, 100], [100, 67, 0])
    >>> scale_scores(np.array([0, 0]), reverse=True).tolist()
    [100, 100]
    """
    highest = int(scores.max(initial=0))
    if highest == 0:
        return np.full_like(scores, MAX_SCORE) if reverse else scores
    share = scores * MAX_SCORE // highest
    return MAX_SCORE - share if reverse else share


def stretch_scores(scores: Ints) -> Ints:
    """Stretch the scores so that the lowest becomes 0 and the highest 100. If all are equal, they
    become 0.

    >>> stretch_scores(np.array([-5, 0, 5])).tolist(), stretch_scores(np.array([7, 7])).tolist()
    ([0, 50, 100], [0, 0])
    """
    if not len(scores):
        return scores
    lowest = int(scores.min())
    highest = int(scores.max())
    if highest == lowest:
        return np.zeros_like(scores)
    share = (scores - lowest).astype(np.float64) / float(highest - lowest)
    return np.asarray(MAX_SCORE * share).astype(np.int64)

"""Tests for the three scoring policies, with values that can be computed by hand."""

import numpy as np
import pytest

from k8sedu.borg.scheduling.scoring import Scorer, best_fit, epvm, hybrid, one_by_one


@pytest.mark.parametrize(
    ("scorer", "score"),
    [
        (epvm, -((10_000 - 10) + (100 - 1))),
        (best_fit, 0.75),
        (hybrid, 0.75 - 2 * (0.25 - 0.125)),
        (one_by_one(best_fit), 0.75),
    ],
)
def test_a_policy_scores_machines_and_columns_alike(scorer: Scorer, score: float) -> None:
    """E-PVM charges 10,000 to the power of the utilization, best fit what is left, and the hybrid
    twice the growth of the stranded share.
    """
    before, after = [0.75, 1.0], [0.0, 0.5]
    assert scorer(before, after) == score
    columns = ([np.array([share, share]) for share in shares] for shares in (before, after))
    assert scorer(*columns).tolist() == [score, score]

"""Tests for the measurement of the scheduler: the counted operations, and the time derived from
them.
"""

import pytest

from k8sedu.kube.scheduler.sim.experiments import throughput
from k8sedu.kube.scheduler.sim.settings import RunError, Settings


def test_ten_times_the_nodes_are_far_less_than_ten_times_the_work() -> None:
    """In a large cluster, only a part of the nodes is filtered; with 100 percent, the work grows
    with the cluster.
    """
    small, large = throughput((100, 2_000), pods=10)
    assert (small.visited, large.visited, large.ratio) == (100, 680, 6.8)
    assert [found.ratio for found in throughput((100, 2_000), pods=10, percentage=100)] == [
        1.0,
        20.0,
    ]


def test_model_time_follows_from_the_count() -> None:
    """Model time is a fixed number of microseconds per Pod and node; real time comes only from the
    passed clock.
    """
    ticks = iter(range(100))
    (found,) = throughput(
        (100,), pods=5, settings=Settings(cycle_us=500, node_us=5), clock=lambda: float(next(ticks))
    )
    assert (found.pods_per_s, found.seconds) == (1_000, 1.0)
    assert throughput((100,), pods=5)[0].seconds is None


def test_nothing_cannot_be_measured() -> None:
    """An error is raised if there are no Pods or no nodes."""
    with pytest.raises(
        RunError, match=r"got 0 Pods and clusters of \[100\] nodes, expected at least 1 of each"
    ):
        throughput((100,), pods=0)

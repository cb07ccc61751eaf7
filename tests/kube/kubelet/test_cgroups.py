"""Tests for resource limits: which containers are throttled, and which are killed first."""

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.kubelet.cgroups import PERIOD_US, list_run_intervals, oom_score_adj, run_burst


def score(**resources: dict[str, str]) -> int:
    """Return the OOM score adjustment of a container on a node with 8 GB."""
    pod = Pod.of({"spec": {"containers": [{"name": "c", "resources": resources}]}})
    return oom_score_adj(pod, pod.spec.containers[0], 8_000_000_000)


def test_scores_are_upstreams() -> None:
    """Guaranteed Pods are killed last, BestEffort ones first, and the others according to their
    share of the node's memory.
    """
    whole = {"cpu": "1", "memory": "1G"}
    assert (score(requests=whole, limits=whole), score()) == (-997, 1000)
    assert [score(requests={"memory": asked}) for asked in ("4G", "8G", "1")] == [500, 3, 999]
    assert score(limits={"cpu": "10"}) == 999


@given(
    work_us=st.integers(1, 2_000_000),
    limit_milli=st.integers(10, 4_000),
    threads=st.integers(1, 16),
)
def test_a_quota_only_delays(work_us: int, limit_milli: int, threads: int) -> None:
    """With a CPU limit, work takes at least as long as without one, and at most one period longer
    than its share of the CPU requires.
    """
    burst = run_burst(work_us, limit_milli, threads=threads)
    assert burst.took_us >= work_us // threads
    assert (
        burst.took_us
        <= max(work_us * 1000 // min(limit_milli, 1000 * threads), work_us // threads) + PERIOD_US
    )
    assert burst.throttled < burst.periods
    assert (
        sum(
            stretch.end_us - stretch.start_us
            for stretch in list_run_intervals(work_us, limit_milli)
        )
        == work_us
    )

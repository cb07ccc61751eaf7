"""Requests and limits as the kernel applies them: CPU shares, CPU quotas, and the order in which it
kills processes.

A CPU request becomes a *weight*, which matters only while several containers compete for the CPU. A
CPU limit becomes a *quota*, a number of microseconds in each period of 100 ms. A container that has
used up its quota is paused until the next period, even on an idle node. This is called throttling,
and it affects short bursts most. Memory cannot be taken back, so a container that exceeds its
memory limit is killed. If the node itself runs out of memory, the kernel kills the process with the
highest score, which the kubelet adjusts by the Pod's QoS class.

Source: kubernetes 1.35, pkg/kubelet/cm/helpers_linux.go and pkg/kubelet/qos/policy.go; Linux,
Documentation/scheduler/sched-bwc.rst and mm/oom_kill.c (oom_badness). The Kubernetes documentation
gives 2 as the lowest score of a Burstable container, the source code 3.
Left out: swap, CPU sets, memory.high, bursts beyond the quota.
"""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import ZERO, is_sidecar, qos_class

PERIOD_US = 100_000
MIN_QUOTA_US = 1_000
MIN_CPU_SHARES = 2
NODE_CRITICAL = 2_000_001_000
GUARANTEED = -997
"""The score adjustment of the containers that are killed last; the kubelet itself has -999."""
BEST_EFFORT = 1000
"""The score adjustment of the containers that are killed first."""


def cpu_shares(request_milli: int) -> int:
    """Return the weight for a CPU request: 1024 for a whole core.

    >>> cpu_shares(0), cpu_shares(250), cpu_shares(2_000)
    (2, 256, 2048)
    """
    return max(request_milli * 1024 // 1000, MIN_CPU_SHARES)


def cpu_quota_us(limit_milli: int) -> int | None:
    """Return the CPU time that a limit allows in each period, or None without a limit.

    >>> cpu_quota_us(200), cpu_quota_us(2_500), cpu_quota_us(1), cpu_quota_us(0)
    (20000, 250000, 1000, None)
    """
    return max(limit_milli * PERIOD_US // 1000, MIN_QUOTA_US) if limit_milli else None


class Burst(NamedTuple):
    """The result of running some work under a CPU quota."""

    took_us: int
    periods: int
    """`nr_periods` in cpu.stat: the number of periods in which the work ran."""
    throttled: int
    """`nr_throttled`: the number of periods in which the work was throttled."""


def run_burst(work_us: int, limit_milli: int, *, threads: int = 1) -> Burst:
    """Return how long some work takes under a CPU limit on an idle node.

    In this example, answering a request takes 50 ms of CPU time. With a limit of 200m, the request
    takes four times as long. With a limit of one core, it is not throttled. But eight threads that
    work in parallel use up the quota of one core long before the end of the period.

    >>> run_burst(50_000, 200)
    Burst(took_us=210000, periods=3, throttled=2)
    >>> run_burst(50_000, 1_000).took_us, run_burst(200_000, 1_000, threads=8)
    (50000, Burst(took_us=112500, periods=2, throttled=1))
    """
    intervals = list_run_intervals(work_us, limit_milli, threads=threads)
    demand_us = threads * PERIOD_US
    is_throttled = (cpu_quota_us(limit_milli) or demand_us) < demand_us
    return Burst(intervals[-1].end_us, len(intervals), len(intervals) - 1 if is_throttled else 0)


class Stretch(NamedTuple):
    """An interval within one period during which the work runs."""

    start_us: int
    end_us: int


def list_run_intervals(work_us: int, limit_milli: int, *, threads: int = 1) -> list[Stretch]:
    """Return the intervals in which the work runs. Between these intervals, the work is throttled.

    >>> list_run_intervals(50_000, 200)
    [Stretch(start_us=0, end_us=20000), Stretch(start_us=100000, end_us=120000),
    Stretch(start_us=200000, end_us=210000)]
    """
    demand_us = threads * PERIOD_US  # the CPU time that the threads can use in one period
    quota_us = min(cpu_quota_us(limit_milli) or demand_us, demand_us)
    parts = [min(quota_us, work_us - done_us) for done_us in range(0, max(work_us, 1), quota_us)]
    durations_us = [-(-part // threads) for part in parts]  # rounds up
    return [
        Stretch(number * PERIOD_US, number * PERIOD_US + duration_us)
        for number, duration_us in enumerate(durations_us)
    ]


def oom_score_adj(pod: Pod, container: Container, capacity_bytes: int) -> int:
    """Return the adjustment of the OOM score for a container's processes. The higher the
    adjustment, the sooner the container is killed when the node runs out of memory.

    >>> pod = Pod.of(
    ...     {"spec": {"containers": [{"name": "c", "resources": {"requests": {"memory": "1Gi"}}}]}}
    ... )
    >>> oom_score_adj(pod, pod.spec.containers[0], 4 * 2**30)
    750
    """
    qos = qos_class(pod.spec)
    if qos == "Guaranteed" or (pod.spec.priority or 0) >= NODE_CRITICAL:
        return GUARANTEED
    if qos == "BestEffort":
        return BEST_EFFORT
    request_bytes = _memory_request_bytes(container)
    if is_sidecar(container) and container in pod.spec.init_containers:
        request_bytes = max(
            request_bytes, min(_memory_request_bytes(other) for other in pod.spec.containers)
        )
    adjustment = 1000 - 1000 * request_bytes // capacity_bytes
    # A Burstable container is killed before the Guaranteed ones, and after the BestEffort ones.
    return min(max(adjustment, 1000 + GUARANTEED), BEST_EFFORT - 1)


def _memory_request_bytes(container: Container) -> int:
    return container.resources.requests.get("memory", ZERO).value


class Process(NamedTuple):
    """The facts about a container from which the kernel computes its OOM score."""

    name: str
    memory_bytes: int
    score_adj: int


def oom_victim(processes: Iterable[Process], capacity_bytes: int) -> Process | None:
    """Return the container that the kernel kills when the node has no memory left, which is the one
    with the highest OOM score.

    >>> used = [
    ...     Process("database", 3_000_000_000, 500),
    ...     Process("batch", 400_000_000, 1000),
    ...     Process("kubelet", 100_000_000, -999),
    ... ]
    >>> oom_victim(used, 4_000_000_000).name
    'database'
    """
    return max(
        processes,
        key=lambda process: process.memory_bytes * 1000 + process.score_adj * capacity_bytes,
        default=None,
    )

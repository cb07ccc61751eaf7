"""What a puzzle can measure about Pods; see `k8sedu.puzzles`."""

from collections import Counter
from itertools import pairwise
from typing import Any

from k8sedu.language import Words
from k8sedu.puzzles.measures import Measure, Period, Reading

MINUTE_US = 60_000_000
ENDED = ("Terminating", "Completed", "Succeeded", "Failed", "terminating", "dead")
"""The phases, and in a Service's run the states, of the Pods that no measure counts."""
NOT_ENDED = Words("terminating ones excluded", "不含正在终止的")


def pods() -> Measure:
    """Return the most Pods that exist at once in a cluster, a Service or a scheduler's run, not
    counting those that are terminating or have finished.
    """
    return Measure(Words("Pods", "Pod 数"), _count_most_pods, remark=NOT_ENDED)


def pod_minutes() -> Measure:
    """Return the sum of the lifetimes of the Pods that `pods` counts, in minutes."""
    return Measure(Words("Pod-minutes", "Pod 分钟数"), _sum_pod_minutes)


def old_pods() -> Measure:
    """Return how many Pods from before a trial are left at its end. A finished rollout has none."""
    return Measure(Words("old Pods left", "剩余的旧 Pod"), _count_old_pods)


def restarts() -> Measure:
    """Return how often the kubelets of a cluster restart a container."""
    return Measure(Words("restarts", "重启次数"), _count_restarts)


def _list_pods(run_system: str, frame: Any) -> list[str]:
    if run_system == "kube.proxy":
        return [name for name, pod in frame.pods.items() if pod.state not in ENDED]
    all_pods = frame.more.pods if run_system == "kube.scheduler" else frame.pods
    return [name for name, pod in all_pods.items() if pod.phase not in ENDED]


def _count_most_pods(period: Period) -> int:
    return max(len(_list_pods(period.run.system, frame)) for _, frame in period.list_frames())


def _sum_pod_minutes(period: Period) -> float:
    frames = [*period.list_frames(), (period.end_us, None)]
    total_us = sum(
        len(_list_pods(period.run.system, frame)) * (until_us - since_us)
        for (since_us, frame), (until_us, _) in pairwise(frames)
    )
    return total_us / MINUTE_US


def _count_old_pods(period: Period) -> Reading:
    earlier = _list_pods(period.run.system, period.first_frame)
    left = [name for name in _list_pods(period.run.system, period.last_frame) if name in earlier]
    return Reading(len(left), subject=next(iter(left), ""))


def _count_restarts(period: Period) -> Reading:
    counts: Counter[str] = Counter()
    for (_, before), (_, after) in pairwise(period.list_frames()):
        for name, pod in after.pods.items():
            if name in before.pods and pod.restarts > before.pods[name].restarts:
                counts[name] += pod.restarts - before.pods[name].restarts
    return Reading(counts.total(), subject=max(counts, key=counts.__getitem__, default=""))

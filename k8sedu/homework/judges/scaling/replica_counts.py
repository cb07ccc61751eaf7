"""Compare a student's calculation of one autoscaler sync with the result from the model.

>>> scene = {
...     "requests": 200,
...     "target": 50,
...     "least": 2,
...     "most": 20,
...     "seen": [[4, 130], [4, 105], [3, 400]],
... }
>>> [count(scene, place) for place in range(3)]
[6, 4, 6]

Source: `k8sedu.kube.controllers.autoscaling.replicas` and `hpa_behavior`.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.homework.assignment.judging import Judge, all_of, choose_translation, describe_mismatch
from k8sedu.homework.judges.among import among
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.autoscaling import ScalingBehavior
from k8sedu.kube.controllers.autoscaling.behavior import (
    DesiredReplicas,
    Memory,
    apply_scaling_behavior,
)
from k8sedu.kube.controllers.autoscaling.replicas import Workload, propose_by_utilization
from k8sedu.kube.controllers.runtime.metrics import Sample
from k8sedu.language import plural


def count(scene: Mapping[str, Any], place: int) -> int:
    """Return the number of Pods after one sync. In a variant of the homework, the autoscaler adds
    at most `step` Pods at a time.
    """
    replicas, usage = scene["seen"][place]
    pods = tuple(
        _build_ready_pod(f"web-{number}", f"{scene['requests']}m") for number in range(replicas)
    )
    samples = {pod.name: Sample(usage, NOW_MS, 0) for pod in pods}
    proposal = propose_by_utilization(
        Workload(pods, replicas, replicas, NOW_MS), samples, scene["target"], resource="cpu"
    )
    desired = DesiredReplicas(
        now=replicas, wanted=proposal.replicas, least=scene["least"], most=scene["most"]
    )
    behavior = _limit_scale_up(scene["step"]) if "step" in scene else None
    return apply_scaling_behavior(desired, behavior, Memory(), now_ms=NOW_MS)[0].replicas


def _limit_scale_up(pods: int) -> ScalingBehavior:
    policy = {"type": "Pods", "value": pods, "periodSeconds": 15}
    down = {"type": "Percent", "value": 100, "periodSeconds": 15}
    return ScalingBehavior.of(
        {"scaleUp": {"policies": [policy]}, "scaleDown": {"policies": [down]}}
    )


NOW_MS = 1_800_000_000_000
"""The time of the sync, long after all Pods have started."""


def _build_ready_pod(name: str, cpu: str) -> Pod:
    spec = {"containers": [{"name": "web", "resources": {"requests": {"cpu": cpu}}}]}
    status = {
        "phase": "Running",
        "startTime": "2026-01-01T00:00:00Z",
        "conditions": [{"type": "Ready", "status": "True"}],
    }
    return Pod.of({"metadata": {"name": name}, "spec": spec, "status": status})


class Copied(Judge):
    """Rejects an answer that only copies the numbers from the question."""

    def __init__(self, given: list[int]) -> None:
        self.given = given

    def fault(self, value: Any) -> str:
        """Compare the answer with the numbers in the question."""
        return (
            choose_translation("repeats the current numbers of Pods", "只是重复了现有的 Pod 数")
            if value == self.given
            else ""
        )


class Counts(Judge):
    """Checks only the form of an answer."""

    def __init__(self, length: int) -> None:
        self.length = length

    def fault(self, value: Any) -> str:
        """Check that the answer is a list with the right number of integers."""
        if (
            type(value) is list
            and len(value) == self.length
            and all(type(item) is int for item in value)
        ):
            return ""
        return describe_mismatch(
            value,
            choose_translation(
                f"a list of {plural(self.length, 'whole number')}", f"{self.length} 个整数的列表"
            ),
        )


def are_counts(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the answer has one integer for each sync."""
    return Counts(len(scene["seen"]))


def asks_for(scene: Mapping[str, Any], place: int) -> Judge:
    """Return a judge that checks whether the answer for this sync is the number of Pods that the
    autoscaler calculates. An answer that copies the current numbers of Pods does not count.
    """
    return all_of(
        Copied([replicas for replicas, _ in scene["seen"]]), among(place, count(scene, place))
    )

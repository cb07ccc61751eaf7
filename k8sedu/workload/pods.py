"""The Pods of a run of kube-scheduler: their names and owners, and where they are after a step.

A Pod and its replacements run the same task, and can exist at the same time. So a step names a Pod
by its key, `namespace/name`. The parameter `pods` has what all Pods of a task share: the owner, the
labels and the scheduling rules.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.older_pods import name_pods


class PodState(NamedTuple):
    """A Pod after one step."""

    key: str
    name: str
    """With its namespace, unless that is the default one."""
    owner: str
    """The workload, such as a Deployment; empty for a bare Pod."""
    node: str
    phase: str
    terminating: bool
    nominated: str
    priority: int
    task: str
    job: str
    request: Mapping[str, int]
    labels: Mapping[str, str]
    rules: Mapping[str, Any]
    """The fields of its spec that restrict or rank nodes, as in a manifest."""


class RunPods:
    """Reads the Pods of a run, whichever release has recorded it."""

    def __init__(self, run: Trace) -> None:
        self.run = name_pods(run)
        """The run, in which each step about a task also names the Pod."""
        self._templates: Frozen = self.run.parameters.pods
        self._tasks: dict[str, str] = {pod.key: task for task, pod in self._templates.items()}
        self._deletions: dict[str, list[int]] = {}
        for step in self.run:
            if "task" in step.detail:
                self._tasks[step.detail.pod] = step.detail.task
            elif step.kind == "terminate":
                self._deletions.setdefault(step.detail.pod, []).append(step.index)

    def at(self, step: Step) -> dict[str, PodState]:
        """Return the Pods in a step's frame, which omits the finished ones, oldest first."""
        pods = step.expect_frame().more.pods
        return {key: self._read_pod(key, pod, step) for key, pod in pods.items()}

    def named_by(self, step: Step) -> tuple[str, ...]:
        """Return the keys of the Pods that a step is about."""
        detail = step.detail
        if step.kind == "submit":
            tasks = (f"{detail.job}/{number}" for number in range(detail.tasks))
            return tuple(self._templates[task].key for task in tasks)
        if "task" in detail and "pod" not in detail:
            detail = self.run[step.index].detail
        return (detail.pod,) if "pod" in detail else ()

    def task_of(self, key: str) -> str:
        """Return the task of a Pod."""
        # An older run has no step for a replacement that the scheduler has not decided on.
        return self._tasks.get(key) or self._tasks.get(key.rpartition("-")[0], "")

    def owner_of(self, key: str) -> str:
        """Return the workload that owns a Pod; "" for a bare Pod."""
        task = self.task_of(key)
        return self._templates[task].owner if task else ""

    def _read_pod(self, key: str, pod: Frozen, step: Step) -> PodState:
        template = self._templates[pod.task]
        job = pod.task.rpartition("/")[0]
        is_terminating = pod.phase == "Terminating"
        phase = self._find_last_phase(key, step) if is_terminating else pod.phase
        request = self.run.parameters.jobs[job].request
        return PodState(
            key=key,
            name=key.removeprefix("default/"),
            owner=template.owner,
            node=pod.node,
            phase=phase,
            terminating=is_terminating,
            nominated=pod.nominated,
            priority=pod.priority,
            task=pod.task,
            job=job,
            request=request,
            labels=template.labels,
            rules=template.rules,
        )

    def _find_last_phase(self, key: str, step: Step) -> str:
        """Return the phase before the deletion. A frame says "Terminating", as kubectl does."""
        deletions = [index for index in self._deletions.get(key, ()) if index <= step.index]
        earlier_pods = self.run[max(deletions, default=step.index) - 1].expect_frame().more.pods
        return (
            "Pending" if key in earlier_pods and earlier_pods[key].phase == "Pending" else "Running"
        )

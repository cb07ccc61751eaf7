"""The names of Pods, and the task that each of them runs.

A replacement runs the same task as the Pod that it replaces, which may still be terminating.
"""

from collections.abc import Iterable, Iterator

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.sim.inputs import Document, PlannedPod
from k8sedu.workload.pod_templates import key_of


class TaskPods:
    """Tasks and the Pods that run them, by `namespace/name`."""

    def __init__(self, parts: Iterable[PlannedPod] = ()) -> None:
        self._reserved = {key_of(part.document) for part in parts}
        """The keys of the run's first Pods, which no replacement may take."""
        self.parts: dict[str, PlannedPod] = {}
        """Task → how its Pods are created."""
        self.pod_of: dict[str, str] = {}
        """Task → the key of its newest Pod."""
        self._task_of: dict[str, str] = {}
        self._pod_counts: dict[str, int] = {}

    def next_pod(self, part: PlannedPod, *, keeps_name: bool = False) -> Document:
        """Return the manifest of the next Pod for a task. Without `keeps_name`, a replacement gets
        a new name, since the old Pod may still exist.
        """
        pod_number = self._pod_counts[part.task] = self._pod_counts.get(part.task, 0) + 1
        self.parts[part.task] = part
        meta = part.document["metadata"]
        key = key_of(part.document)
        if pod_number > 1 and not keeps_name:
            key = f"{key}-{pod_number}"
            if key in self._reserved:
                return self.next_pod(part)  # try the next number
        name = key.partition("/")[2]
        self.pod_of[part.task] = key
        self._task_of[key] = part.task
        spec = dict(part.document.get("spec", {}))
        if pod_number > 1:
            spec.pop("nodeName", None)  # the scheduler chooses a node for the replacement
        return {**part.document, "metadata": {**meta, "name": name}, "spec": spec}

    def has(self, key: str) -> bool:
        """Return whether a Pod of the run has had this key, or is planned to have it."""
        return key in self._reserved or key in self._task_of

    def reserve(self, key: str) -> None:
        """Keep replacements from taking the key of a Pod that a script has created."""
        self._reserved.add(key)

    def forget(self, task: str) -> None:
        """Forget a task whose first Pod the API server has rejected."""
        del self._task_of[self.pod_of.pop(task)]
        del self.parts[task]
        del self._pod_counts[task]

    def task_of(self, key: str) -> str:
        """Return the task of a Pod, even if the Pod was replaced; "" if it has none."""
        return self._task_of.get(key, "")

    def current_task(self, pod: Pod) -> str:
        """Return the task that this Pod runs; "" if the Pod was replaced."""
        task = self.task_of(pod.key)
        return task if task and self.pod_of.get(task) == pod.key else ""

    def find(self, name: str) -> str:
        """Return the key of a Pod, found by its key, its name, its task, or a job with one task; ""
        if there is none.
        """
        for key in (
            name,
            f"default/{name}",
            self.pod_of.get(name, ""),
            self.pod_of.get(f"{name}/0", ""),
        ):
            if key in self._task_of:
                return key
        return next((key for key in self._task_of if key.endswith(f"/{name}")), "")

    def __iter__(self) -> Iterator[tuple[str, str]]:
        """Yield (task, key of its Pod)."""
        return iter(self.pod_of.items())

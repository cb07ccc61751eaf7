"""Write the steps of a kube-scheduler run, which name Pods as well as tasks.

The frames that all cluster managers share have one entry for each task, which here stands for its
newest Pod. An older Pod holds its resources until it is gone, in an entry named `job/pod`.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.scheduler.sim.inputs import PlannedPod
from k8sedu.kube.scheduler.sim.settings import SCHEDULER
from k8sedu.kube.scheduler.sim.task_pods import TaskPods
from k8sedu.sim.recorder import Recorder
from k8sedu.workload.cluster import Cluster
from k8sedu.workload.sim import Scribe


class PodStepWriter(Scribe):
    """Keeps an entry for each Pod that holds resources."""

    def __init__(self, recorder: Recorder, cluster: Cluster, task_pods: TaskPods) -> None:
        super().__init__(recorder, cluster, actor=SCHEDULER)
        self._task_pods = task_pods
        self._replaced: dict[str, str] = {}
        """Entry of a Pod that was replaced while it was terminating → its key."""

    def entry_of(self, key: str) -> str:
        """Return the name of a Pod's entry."""
        task = self._task_pods.task_of(key)
        if self._task_pods.pod_of.get(task) == key:
            return task
        job_name = task.rpartition("/")[0]
        pod_name = key.partition("/")[2]
        return f"{job_name}/{pod_name}"

    def pod_of(self, entry: str) -> str:
        """Return the key of an entry's Pod."""
        return self._replaced.get(entry) or self._task_pods.pod_of[entry]

    def replace(self, key: str, part: PlannedPod) -> None:
        """Hand the entry of a task over to the replacement of this Pod."""
        if part.task not in self.cluster:
            return  # the task is pending already
        entry = self.entry_of(key)
        node = self.cluster.remove(part.task).machine
        self.cluster.place(entry, part.job, node)
        self._replaced[entry] = key
        self._tasks[entry] = self._tasks[part.task]
        self._refresh_machine(node)
        self.enqueue(part.task, part.job)

    def _record_step(self, time_us: int, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        if kind in {"preempt", "lost", "machine_down"}:
            # Unlike a task, a Pod that has left its node never returns to the queue.
            for entry in [entry for entry in self.queue if entry in self._replaced]:
                self.withdraw(entry)
        if "task" in detail:
            key = self.pod_of(detail["task"])
            detail = {**detail, "task": self._task_pods.task_of(key), "pod": key}
        super()._record_step(time_us, kind, actor, detail)

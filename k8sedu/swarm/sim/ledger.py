"""Record a run of swarm mode: map the tasks of services to the task names that all cluster managers
of this course use.

A common task name is `web/0`: a job and an index. Swarm mode creates a *new* task when one ends,
and during an update, a slot can have two tasks. So the first version of service `web` is the job
`web`, the second the job `web@2`, and a task of slot 1 is `web/0` or `web@2/0`. A second task with
the same name (if a node is drained while a new task starts) becomes `web/0b`.

Left out: tasks that were created and then removed before anything else happened; they have no
steps.
"""

from k8sedu.swarm.mode.service import Service
from k8sedu.swarm.mode.task import Task
from k8sedu.workload.jobs import Job
from k8sedu.workload.sim import Scribe, reasons_of

LETTERS = ("", "b", "c", "d", "e", "f", "g", "h")


class Ledger:
    """Records the events of swarm mode's tasks, under the task names that all cluster managers use.

    Args:
        scribe: records the state of the machines.
        jobs: name → job, including possible later versions.
        nodes: all nodes, for the task indices of global services.
    """

    def __init__(self, scribe: Scribe, jobs: dict[str, Job], nodes: list[str]) -> None:
        self.scribe = scribe
        self.jobs = jobs
        self.nodes = nodes
        self.names: dict[str, str] = {}
        """Task ID → the name under which the task is recorded, while the task is pending or
        running.
        """

    def job_of(self, service: str, version: int) -> Job:
        """Return the job for one version of a service."""
        return self.jobs[service if version == 1 else f"{service}@{version}"]

    def record_submission(self, now_us: int, service: Service, order: str) -> None:
        """Record a new service, or a new version of a service. Its tasks are recorded later, one by
        one.
        """
        job = self.job_of(service.name, service.version)
        detail = {"version": service.version, "image": service.spec.image, "order": order}
        self.scribe.submit(now_us, job._replace(tasks=0), **detail, replicas=service.replicas)

    def record_new_task(self, task: Task) -> None:
        """Record a new task."""
        job = self.job_of(task.service, task.version)
        index = task.slot - 1 if task.slot else self.nodes.index(task.node)
        used_names = [*self.names.values(), *self.scribe.queue]
        candidates = (f"{job.name}/{index}{letter}" for letter in LETTERS)
        name = next(
            name
            for name in candidates
            if name not in used_names and name not in self.scribe.cluster
        )
        self.names[task.task_id] = name
        self.scribe.enqueue(name, job)

    def record_assignment(self, now_us: int, task: Task, verdicts: dict[str, str]) -> bool:
        """Record the node of a task. Return False if the machine is down and the managers have not
        noticed yet.
        """
        name = self.names.get(task.task_id, "")
        if name not in self.scribe.queue or not self.scribe.cluster.is_up(task.node):
            return False
        self._record_verdicts(name, verdicts, chosen_node=task.node)
        detail = {"id": task.task_id, "message": task.message}
        self.scribe.place(
            now_us, name, self.job_of(task.service, task.version), task.node, **detail
        )
        return True

    def record_refusal(self, now_us: int, task: Task, verdicts: dict[str, str]) -> None:
        """Record that no node can take a task now."""
        name = self.names.get(task.task_id, "")
        if name in self.scribe.queue:
            self._record_verdicts(name, verdicts)
            self.scribe.refuse(now_us, name, reasons_of(verdicts.values()))

    def record_end(self, now_us: int, task: Task, state: str) -> None:
        """Record the end of a container: finished, shut down, or failed."""
        name = self.names.pop(task.task_id, "")
        if name in self.scribe.cluster:
            if state == "failed":
                self.scribe.fail(now_us, name)
                self.scribe.withdraw(name)  # if the task is replaced, a new task takes its slot
            else:
                self.scribe.finish(now_us, name)

    def record_cancellation(self, task: Task) -> None:
        """Record that a pending task was cancelled."""
        name = self.names.get(task.task_id, "")
        if name in self.scribe.queue:
            self.scribe.withdraw(name)
            del self.names[task.task_id]

    def machine_down(self, now_us: int, node: str) -> None:
        """Record the loss of a machine with its tasks."""
        placements = self.scribe.machine_down(now_us, node, requeue=False)
        lost_names = {placement.task: None for placement in placements}
        self.names = {
            task_id: name for task_id, name in self.names.items() if name not in lost_names
        }

    def _record_verdicts(
        self, name: str, verdicts: dict[str, str], *, chosen_node: str = ""
    ) -> None:
        other_nodes: dict[str, tuple[str, float | None]] = {
            node: (reason, None) for node, reason in verdicts.items() if node != chosen_node
        }
        self.scribe.consider(name, other_nodes, chosen=chosen_node)


def add_versioned_jobs(jobs: dict[str, Job], versions: dict[str, int]) -> dict[str, Job]:
    """Return the jobs for all possible versions: `web`, `web@2`, `web@3`.

    >>> from k8sedu.workload.resources import Resources
    >>> list(add_versioned_jobs({"web": Job("web", "ann", Resources())}, {"web": 2}))
    ['web', 'web@2', 'web@3']
    """
    all_jobs = dict(jobs)
    for name, update_count in versions.items():
        for version in range(2, update_count + 2):
            versioned_name = f"{name}@{version}"
            all_jobs[versioned_name] = jobs[name]._replace(name=versioned_name)
    return all_jobs

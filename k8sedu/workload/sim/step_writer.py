"""Record the decisions of a manager, in steps that are the same for all managers.

Mesos, Swarm and Borg differ in *how* they decide. The possible results are the same for all of
them: a task is placed, refused, preempted, finished or lost. So each driver calls a `Scribe`, which
updates the `Cluster` and writes the step. The film of a schedule and the comparison table read
only these steps. A manager's own steps (an offer, an election) are recorded in between.

The frame after each step is a `k8sedu.workload.frames.ScheduleFrame`.

Left out: old finished tasks; a frame drops a finished task at the next step.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from k8sedu.host.memory_guard import watch_memory
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen, freeze
from k8sedu.workload.cluster import Cluster, Placed
from k8sedu.workload.jobs import Job, Machine, Workload

KINDS = {
    "submit": "a job arrives: job, user, priority, tasks, request",
    "place": "a task is placed on a machine: task, machine, score",
    "refuse": "no machine can run a task now: task, reasons (reason -> number of machines)",
    "preempt": "a task is preempted for a more important one: task, machine, by",
    "finish": "a task finishes: task, machine",
    "delete": 'a task is deleted: task, machine ("" if it was pending)',
    "fail": "a task crashes, and is pending again: task, machine",
    "lost": "a task is lost with its machine: task, machine",
    "machine_down": "a machine fails (the actor)",
    "machine_up": "a machine is back up, without tasks (the actor)",
}
"""The kinds of steps in a schedule, each with the fields of its detail."""


class Scribe:
    """Applies the decisions of a manager to its cluster, and records them.

    Args:
        recorder: receives the steps.
        cluster: the cluster, which the methods below change.
        actor: the component that decides, such as "master", "swarm" or "borgmaster".
    """

    def __init__(self, recorder: Recorder, cluster: Cluster, *, actor: str) -> None:
        self.recorder = recorder
        self.cluster = cluster
        self.actor = actor
        self.queue: list[str] = []
        self.more: Frozen = Frozen()
        """The manager's own part of each frame."""
        self._verdicts: Frozen | None = None
        self._machines = {
            name: _build_machine_frame(cluster, machine)
            for name, machine in watch_memory(cluster.machines.items())
        }
        self._tasks: dict[str, Frozen] = {}
        self._ended_tasks: list[str] = []
        """The tasks that have ended, which the next frame omits."""

    def submit(self, time_us: int, job: Job, **more: Any) -> None:
        """Accept a job, whose tasks are all pending at first. If the job arrived while the manager
        was down, `arrived_us` is the time of its arrival.
        """
        fields = {
            "job": job.name,
            "user": job.user,
            "priority": job.priority,
            "request": job.request.named,
        }
        for task in watch_memory(job.task_names):
            self._tasks[task] = freeze({**fields, "state": "pending", "machine": ""})
            self.queue.append(task)
        detail = {**fields, "tasks": job.tasks, "request": Frozen(job.request.named), **more}
        self._record_step(time_us, "submit", job.user, detail)

    def enqueue(self, task: str, job: Job) -> None:
        """Add a pending task to an existing job, for orchestrators that create tasks one by one.
        The next step shows it.
        """
        fields = {
            "job": job.name,
            "user": job.user,
            "priority": job.priority,
            "request": job.request.named,
        }
        self._tasks[task] = freeze({**fields, "state": "pending", "machine": ""})
        self.queue.append(task)
        self._ended_tasks = [ended for ended in self._ended_tasks if ended != task]

    def withdraw(self, task: str) -> None:
        """Remove a pending task; the next step shows the change."""
        self.queue.remove(task)
        self._tasks.pop(task, None)

    def consider(
        self, task: str, verdicts: Mapping[str, tuple[str, float | None]], *, chosen: str = ""
    ) -> None:
        """Store the verdicts for this task, machine → (reason against it, or ""; score, or None);
        the next step shows them.
        """
        self._verdicts = freeze({"task": task, "chosen": chosen, "machines": dict(verdicts)})

    def place(self, time_us: int, task: str, job: Job, machine: str, **more: Any) -> Placed:
        """Place a task on a machine."""
        placed = self.cluster.place(task, job, machine)
        self.queue.remove(task)
        self._update_task(task, state="running", machine=machine)
        self._refresh_machine(machine)
        self._record_step(time_us, "place", self.actor, {"task": task, "machine": machine, **more})
        return placed

    def refuse(self, time_us: int, task: str, reasons: Mapping[str, int], **more: Any) -> None:
        """Record that no machine can run this task now."""
        self._record_step(
            time_us, "refuse", self.actor, {"task": task, "reasons": Frozen(reasons), **more}
        )

    def preempt(self, time_us: int, task: str, *, by: str) -> Placed:
        """Preempt a task for a higher-priority task; the preempted task becomes pending again."""
        placed = self._remove_from_machine(task, state="pending")
        self.queue.append(task)
        self._record_step(
            time_us, "preempt", self.actor, {"task": task, "machine": placed.machine, "by": by}
        )
        return placed

    def finish(self, time_us: int, task: str) -> Placed:
        """Finish a task."""
        return self._end_task(time_us, task, "finish")

    def delete(self, time_us: int, task: str) -> Placed:
        """Delete a running task without replacing it."""
        return self._end_task(time_us, task, "delete")

    def fail(self, time_us: int, task: str, **more: Any) -> Placed:
        """Record that a task crashed; the task becomes pending again."""
        return self._requeue_task(time_us, task, "fail", **more)

    def lose(self, time_us: int, task: str, **more: Any) -> Placed:
        """Record that a single task was lost although its machine is up, because the machine failed
        and restarted before the manager noticed. `since_us` is the time of the failure.
        """
        return self._requeue_task(time_us, task, "lost", **more)

    def machine_down(
        self, time_us: int, machine: str, *, requeue: bool = True, **more: Any
    ) -> tuple[Placed, ...]:
        """Take down a machine with all its tasks; with `requeue` the lost tasks are pending again,
        otherwise the user must submit them again.

        If the manager detects the failure later, `since_us` is the time of the failure.
        """
        lost = self.cluster.lose(machine)
        for placed in lost:
            self._update_task(placed.task, state="pending" if requeue else "finished", machine="")
        self.queue.extend(placed.task for placed in lost if requeue)
        self._refresh_machine(machine)
        self._record_step(time_us, "machine_down", machine, more)
        for placed in lost:
            self._record_step(
                time_us, "lost", machine, {"task": placed.task, "machine": machine, **more}
            )
        self._ended_tasks.extend(placed.task for placed in lost if not requeue)
        return lost

    def machine_up(self, time_us: int, machine: str) -> None:
        """Bring a machine back up, without tasks."""
        self.cluster.return_(machine)
        self._refresh_machine(machine)
        self._record_step(time_us, "machine_up", machine, {})

    def note(self, time_us: int, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        """Record one of the manager's own steps, with the same kind of frame."""
        self._record_step(time_us, kind, actor, detail)

    def frame(self) -> Frozen:
        """Build the frame of the current state."""
        return Frozen(
            machines=Frozen(self._machines),
            tasks=Frozen(self._tasks),
            queue=tuple(self.queue),
            verdicts=self._verdicts,
            more=self.more,
        )

    def _record_step(self, time_us: int, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        for task in self._ended_tasks:
            self._tasks.pop(task, None)
        self._ended_tasks.clear()
        self.recorder.record(
            time_us, kind, actor, detail, self.frame() if self.recorder.frames else None
        )
        self._verdicts = None

    def _end_task(self, time_us: int, task: str, kind: str) -> Placed:
        placed = self._remove_from_machine(task, state="finished")
        self._record_step(time_us, kind, placed.machine, {"task": task, "machine": placed.machine})
        self._ended_tasks.append(task)
        return placed

    def _requeue_task(self, time_us: int, task: str, kind: str, **more: Any) -> Placed:
        placed = self._remove_from_machine(task, state="pending")
        self.queue.append(task)
        self._record_step(
            time_us, kind, placed.machine, {"task": task, "machine": placed.machine, **more}
        )
        return placed

    def _remove_from_machine(self, task: str, *, state: str) -> Placed:
        placed = self.cluster.remove(task)
        self._update_task(task, state=state, machine="")
        self._refresh_machine(placed.machine)
        return placed

    def _update_task(self, task: str, *, state: str, machine: str) -> None:
        self._tasks[task] = self._tasks[task].evolve(state=state, machine=machine)

    def _refresh_machine(self, machine: str) -> None:
        if self.recorder.frames:
            self._machines[machine] = _build_machine_frame(
                self.cluster, self.cluster.machines[machine]
            )


def parameters_of(workload: Workload, **more: Any) -> Frozen:
    """Return the workload as parameters of a trace, so that the trace alone is enough to measure
    the run.
    """
    machines = {
        machine.name: freeze(
            {"capacity": machine.capacity.named, "attributes": dict(machine.attributes)}
        )
        for machine in watch_memory(workload.machines)
    }
    jobs = {job.name: freeze(_serialize_job(job)) for job in watch_memory(workload.jobs)}
    return Frozen({"machines": Frozen(machines), "jobs": Frozen(jobs), **freeze(more)})


def reasons_of(verdicts: Iterable[str]) -> Frozen:
    """Count the machines per reason, in order of first appearance.

    >>> reasons_of(["too little cpu", "", "too little cpu"])
    Frozen(too little cpu=2)
    """
    counts: dict[str, int] = {}
    for reason in verdicts:
        if reason:
            counts[reason] = counts.get(reason, 0) + 1
    return Frozen(counts)


def _build_machine_frame(cluster: Cluster, machine: Machine) -> Frozen:
    tasks = tuple(placed.task for placed in cluster.on(machine.name))
    return Frozen(
        capacity=Frozen(machine.capacity.named),
        used=Frozen(cluster.used(machine.name).named),
        tasks=tasks,
        up=cluster.is_up(machine.name),
        attributes=machine.attributes,
    )


def _serialize_job(job: Job) -> dict[str, Any]:
    return {
        "user": job.user,
        "priority": job.priority,
        "tasks": job.tasks,
        "request": job.request.named,
        "arrival_ms": job.arrival_ms,
        "duration_ms": job.duration_ms,
        **({"constraints": dict(job.constraints)} if job.constraints else {}),
        **({} if job.usage is None else {"usage": job.usage.named}),
    }

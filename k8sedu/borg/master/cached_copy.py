"""The scheduler's copy of the cell: updated before every pass, and slightly out of date during it.

The scheduler is a separate process, so a long pass never keeps the master from answering. It
repeats four steps: fetch the changes, update the copy, decide, send the decisions to the master. It
records each decision in the copy immediately; otherwise it would assign the same resources twice.
The master may reject a decision, so an update overwrites everything that has changed with the
master's state.

Two facts become constraints here. A machine that does not answer gets the attribute `unreachable`,
which every task avoids. And a task avoids a machine on which it has crashed.

`state.books` is the master's record of the machines, and of which task runs where.

Source: Verma et al., EuroSys 2015, sections 3.2 (the four steps), 3.4 (the copy) and 4 (crash
pairs).
Left out: several schedulers at once.
"""

from collections.abc import Iterable, Mapping

from k8sedu.borg.cluster_state.cell import PORTS, Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, Constraint, Requirement, Task, Vector
from k8sedu.borg.master.borgmaster import CellState
from k8sedu.borg.scheduling.queue import PendingQueue

UNREACHABLE = Constraint("unreachable", "yes", wanted=False)
CRASHED = "crashed"
"""The key of a machine's attribute whose value is the name of a task that has crashed there."""


class CachedCopy:
    """The scheduler's copy of the cell and of the pending queue, updated from the master's state.

    >>> from k8sedu.workload import Job, Machine, Resources
    >>> state = CellState([Machine("m1", Resources.of(cpu="4"))])
    >>> copy = CachedCopy(state, PendingQueue())
    >>> state.submit(Job("web", "ann", Resources.of(cpu="1"), tasks=2))
    >>> copy.refresh(state, ["web/0", "web/1"])
    >>> [task.name for task in copy.queue.order()]
    ['web/0', 'web/1']

    Args:
        state: the initial state.
        queue: an empty queue, which defines the order in which tasks are considered.
        reservations: the expected usage of running tasks.
        extras: job name → fields that only Borg jobs have (ports, packages, soft constraints).
        ports: number of ports on each machine.
    """

    def __init__(
        self,
        state: CellState,
        queue: PendingQueue,
        *,
        extras: Mapping[str, BorgJob] | None = None,
        ports: int = PORTS,
        reservations: Mapping[str, Vector] | None = None,
    ) -> None:
        self.cell = Cell(state.books.machines.values(), ports=ports)
        self.queue = queue
        self.extras = dict(extras or {})
        self.tasks: dict[str, Task] = {}
        self.reservations: dict[str, Vector] = dict(reservations or {})
        """Task → its expected usage, for running tasks that have an estimate."""
        self.unreachable: dict[str, None] = {}
        pending = list(state.pending)
        running = [placement.task for placement in state.books.placed()]
        self.refresh(state, [*running, *pending], list(self.cell.names))

    def refresh(self, state: CellState, tasks: Iterable[str], machines: Iterable[str] = ()) -> None:
        """Copy the state of these tasks and machines from the master. O(tasks and machines
        given).
        """
        task_names = list(dict.fromkeys(tasks))
        # Machines are updated before placements, because no task can join a machine that is down.
        for name in task_names:
            self._remove_if_outdated(state, name)
        for machine in machines:
            self._sync_machine(state, machine)
        for name in task_names:
            self._sync_placement(state, name)

    def reserve(self, reservations: Mapping[str, Vector]) -> None:
        """Adopt the master's estimates of the usage of running tasks."""
        self.reservations = dict(reservations)
        for name, reservation in reservations.items():
            task = self.tasks.get(name)
            if (
                task is not None
                and task in self.cell
                and self.cell.reservation(task) != reservation
            ):
                self.cell.reserve(task, reservation)

    def mark_unreachable(self, machine: str, *, on: bool) -> None:
        """Mark a machine as unreachable or reachable. No new task is placed on an unreachable
        machine.
        """
        if on == (machine in self.unreachable):
            return
        if on:
            self.unreachable[machine] = None
        else:
            del self.unreachable[machine]
        self._set_attribute(UNREACHABLE, machine, on=on)

    def task(self, state: CellState, name: str) -> Task:
        """Return the task with this name; create it on first use."""
        if name not in self.tasks:
            self.tasks[name] = self._create_task(state, name)
        return self.tasks[name]

    def _create_task(self, state: CellState, name: str) -> Task:
        """Create a task that avoids unreachable machines, and those on which it has crashed."""
        job_name, _, index = name.rpartition("/")
        job = self.extras.get(job_name) or BorgJob.of(state.jobs[job_name])
        requirement = Requirement.of(job, int(index))
        crash_machines = [machine for task, machine in state.crashed if task == name]
        crash_constraints = [Constraint(CRASHED, name, wanted=False)] if crash_machines else []
        for machine in crash_machines:
            self._set_attribute(crash_constraints[0], machine, on=True)
        return Task(
            job,
            int(index),
            requirement._replace(hard=(*requirement.hard, UNREACHABLE, *crash_constraints)),
        )

    def _set_attribute(self, constraint: Constraint, machine: str, *, on: bool) -> None:
        """Set or remove an attribute of a machine and invalidate its cached scores."""
        self.cell.mark(machine, constraint.key, constraint.value, on=on)

    def _remove_if_outdated(self, state: CellState, name: str) -> None:
        """Remove a task from its machine or from the queue in the copy if the master no longer has
        it there.
        """
        task = self.task(state, name)
        if self.cell.where(task) not in {None, state.books.where(name)}:
            self.cell.remove(task)
        is_queued = task in self.queue
        if is_queued and (name not in state.pending or self._has_new_crash(state, task)):
            self.queue.remove(task)
        if self._has_new_crash(state, task) and task not in self.cell:
            del self.tasks[name]  # the next use creates it again, and excludes that machine

    def _has_new_crash(self, state: CellState, task: Task) -> bool:
        """Return whether the task has crashed on a machine that its requirement does not exclude
        yet.
        """
        crash_machines = [machine for name, machine in state.crashed if name == task.name]
        if not crash_machines:
            return False
        if not any(constraint.key == CRASHED for constraint in task.requirement.hard):
            return True
        is_excluded = self.cell.attribute(CRASHED, task.name)
        return not all(is_excluded[self.cell.number(machine)] for machine in crash_machines)

    def _sync_machine(self, state: CellState, machine: str) -> None:
        is_up = bool(self.cell.up[self.cell.number(machine)])
        if is_up and not state.books.is_up(machine):
            self.cell.lose(machine)
        elif not is_up and state.books.is_up(machine):
            self.cell.return_(machine)

    def _sync_placement(self, state: CellState, name: str) -> None:
        """Put a task in the same place as in the master's state: on a machine or in the queue."""
        machine = state.books.where(name)
        if machine is None and name not in state.pending:
            # The task neither runs nor waits, so the copy can forget it.
            self.tasks.pop(name, None)
            return
        task = self.task(state, name)
        if machine is not None and task not in self.cell:
            self.cell.adopt(task, machine, self.reservations.get(name))
        elif machine is None and task not in self.queue and task not in self.cell:
            self.queue.add(task)

"""The state of a cluster: the machine of each task, and the free resources of each machine.

All managers in this course track the same state, so they share this state machine. It places and
removes tasks, and takes machines down and back up. It rejects invalid changes: a machine that is
down, a task that is already running, a request that does not fit. It makes no scheduling decisions.

Left out: the start of tasks. A placed task runs immediately.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.reasons import describe_shortage
from k8sedu.workload.resources import Resources


class ClusterError(K8sEduError, ValueError):
    """Raised for an invalid change: the machine does not exist or has no room, or the task is
    already running elsewhere.
    """


class Placed(NamedTuple):
    """A running task with its job and its machine."""

    task: str
    job: Job
    machine: str


class Cluster:
    """The machines of a cluster and the tasks on them.

    >>> web = Job("web", "ann", Resources.of(cpu="3"), tasks=2)
    >>> cluster = Cluster([Machine("m1", Resources.of(cpu="4"))])
    >>> cluster.place("web/0", web, "m1").machine
    'm1'
    >>> cluster.place("web/1", web, "m1")
    Traceback (most recent call last):
        ...
    k8sedu.workload.cluster.ClusterError: no room for web/1 on m1: too little cpu
    >>> cluster.remove("web/0").task, cluster.free("m1").cpu_millicores
    ('web/0', 4000)

    Args:
        machines: all machines; they are up at the start.
        overcommit: whether requests on a machine may exceed its capacity, as with Borg's resource
            reclamation.
    """

    def __init__(self, machines: Iterable[Machine], *, overcommit: bool = False) -> None:
        self.machines = {machine.name: machine for machine in machines}
        self.overcommit = overcommit
        self._used = dict.fromkeys(self.machines, Resources())
        self._tasks_by_machine: dict[str, dict[str, Placed]] = {name: {} for name in self.machines}
        self._machine_by_task: dict[str, str] = {}
        self._down: dict[str, None] = {}

    def __contains__(self, task: str) -> bool:
        """Return whether the task is running."""
        return task in self._machine_by_task

    def place(self, task: str, job: Job, machine: str) -> Placed:
        """Place a task on a machine. O(1).

        Raises:
            ClusterError: see the class.
        """
        if machine not in self.machines:
            raise ClusterError(
                f"there is no machine {machine!r}, expected one of"
                f" {', '.join(list(self.machines)[:5])} …"
            )
        if machine in self._down:
            raise ClusterError(f"{machine} is down, so {task} cannot be placed there")
        if task in self._machine_by_task:
            raise ClusterError(
                f"{task} is already running on {self._machine_by_task[task]}, so it cannot be placed on"
                f" {machine}"
            )
        lacking = job.request.lacking(self.free(machine))
        if lacking and not self.overcommit:
            raise ClusterError(f"no room for {task} on {machine}: {describe_shortage(lacking)}")
        placed = Placed(task, job, machine)
        self._machine_by_task[task] = machine
        self._tasks_by_machine[machine][task] = placed
        self._used[machine] = self._used[machine].plus(job.request)
        return placed

    def remove(self, task: str) -> Placed:
        """Remove a task from its machine. O(1).

        Raises:
            ClusterError: the task is not running.
        """
        if task not in self._machine_by_task:
            raise ClusterError(f"{task} is not running, so it cannot be removed")
        machine = self._machine_by_task.pop(task)
        placed = self._tasks_by_machine[machine].pop(task)
        self._used[machine] = self._used[machine].minus(placed.job.request)
        return placed

    def lose(self, machine: str) -> tuple[Placed, ...]:
        """Take a machine down, and return the lost tasks in the order in which they were placed."""
        lost = tuple(self._tasks_by_machine[machine].values())
        for placed in lost:
            self.remove(placed.task)
        self._down[machine] = None
        return lost

    def return_(self, machine: str) -> None:
        """Bring a machine back up, without tasks."""
        self._down.pop(machine, None)

    def is_up(self, machine: str) -> bool:
        """Return whether the machine is up."""
        return machine not in self._down

    def up(self) -> Iterator[Machine]:
        """Return the machines that are up, in the cluster's order."""
        return (machine for name, machine in self.machines.items() if name not in self._down)

    def used(self, machine: str) -> Resources:
        """Return the sum of the requests on a machine."""
        return self._used[machine]

    def free(self, machine: str) -> Resources:
        """Return the capacity that is not requested; it is negative on an overcommitted machine."""
        return self.machines[machine].capacity.minus(self._used[machine])

    def on(self, machine: str) -> tuple[Placed, ...]:
        """Return the tasks on a machine, in the order in which they were placed."""
        return tuple(self._tasks_by_machine[machine].values())

    def where(self, task: str) -> str | None:
        """Return the machine on which a task runs, or None."""
        return self._machine_by_task.get(task)

    def placed(self) -> Iterator[Placed]:
        """Return all running tasks, machine by machine."""
        return (placed for tasks in self._tasks_by_machine.values() for placed in tasks.values())

    def check(self) -> None:
        """Assert that the cluster's state is consistent; O(tasks)."""
        assert sorted(self._machine_by_task) == sorted(placed.task for placed in self.placed())
        for name, tasks in self._tasks_by_machine.items():
            for placed in tasks.values():
                assert placed.machine == name == self._machine_by_task[placed.task], placed
            requests = [placed.job.request for placed in tasks.values()]
            summed = Resources(*map(sum, zip(*requests, strict=True)))
            assert summed == self._used[name], name
            assert self.overcommit or summed.fits_in(self.machines[name].capacity), name
            assert not (tasks and name in self._down), name

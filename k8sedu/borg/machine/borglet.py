"""The borglet: the agent on every machine. It starts and stops tasks, and reports their states when
the master polls it.

A borglet never calls the master. The master *polls* it, so the master controls the traffic, and a
new master is not flooded with reports after a failure. Each answer contains the full state of the
machine, never only the changes, so a lost answer does no harm. A task that has ended stays in the
report until the master has recorded it (`forget`), so nothing is lost if the master fails in
between.

Without a master, a borglet keeps working: tasks survive the loss of all masters.

Source: Verma et al., EuroSys 2015, section 3.3.
Left out: log rotation, health checks, and how a container is built.
"""

from collections.abc import Iterable, Mapping
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError, choices
from k8sedu.workload.resources import Resources

type State = Literal["running", "finished", "failed", "killed"]


class BorgletError(K8sEduError, ValueError):
    """Raised for a command that the borglet cannot carry out."""


class Running(NamedTuple):
    """A borglet's report on one task: its state, its current usage, and the number of its start on
    this machine. Without this number, the master would miss that a task failed, restarted and
    failed again between two polls.
    """

    state: State = "running"
    used: Resources = Resources()
    start: int = 1


class Report(NamedTuple):
    """The full state of one machine: all tasks that it knows, in the order of their starts."""

    machine: str
    tasks: Mapping[str, Running]

    @property
    def items(self) -> int:
        """Number of lines in the report: one for the machine, one per task. This is the size of a
        message in this model.
        """
        return 1 + len(self.tasks)


class Borglet:
    """The agent on one machine.

    >>> borglet = Borglet("m1")
    >>> borglet.start("web/0")
    >>> borglet.end("web/0", "finished")
    >>> borglet.report().tasks["web/0"].state
    'finished'
    >>> borglet.forget(["web/0"])
    >>> borglet.report().items
    1
    """

    def __init__(self, machine: str) -> None:
        self.machine = machine
        self._tasks: dict[str, Running] = {}
        self._starts: dict[str, int] = {}

    def __contains__(self, task: str) -> bool:
        """Return whether the task is running here."""
        return task in self._tasks and self._tasks[task].state == "running"

    @property
    def running(self) -> tuple[str, ...]:
        """The running tasks, in the order of their starts."""
        return tuple(task for task, status in self._tasks.items() if status.state == "running")

    @property
    def killed_tasks(self) -> tuple[str, ...]:
        """The tasks that were killed here, until the master has recorded that."""
        return tuple(task for task, status in self._tasks.items() if status.state == "killed")

    def start(self, task: str, used: Resources = Resources()) -> None:  # noqa: B008  # a NamedTuple never changes
        """Start a task. Starting a running task does nothing, because the master may repeat an
        order.

        >>> borglet = Borglet("m1")
        >>> borglet.start("web/0"), borglet.start("web/0"), borglet.running
        (None, None, ('web/0',))
        """
        if task not in self:
            self._tasks.pop(task, None)
            self._starts[task] = number = self._starts.get(task, 0) + 1
            self._tasks[task] = Running("running", used, number)

    def stop(self, task: str) -> bool:
        """Stop and forget a task, as the master ordered; return False if it is not running here."""
        status = self._tasks.pop(task, None)
        return status is not None and status.state == "running"

    def end(self, task: str, state: State) -> None:
        """Record that a task has finished its work, has crashed, or was killed.

        Raises:
            BorgletError: the task is not running here.
        """
        if task not in self:
            raise BorgletError(
                f"{task} is not running on {self.machine}"
                f"{choices(self.running, nothing='no task runs there')}"
            )
        self._tasks[task] = Running(state, start=self._starts[task])

    def use(self, task: str, used: Resources) -> None:
        """Update the usage of a running task."""
        if task in self:
            self._tasks[task] = self._tasks[task]._replace(used=used)

    def forget(self, tasks: Iterable[str]) -> None:
        """Forget these tasks, because the master has recorded that they have ended."""
        for task in tasks:
            if task in self._tasks and task not in self:
                del self._tasks[task]

    def report(self) -> Report:
        """Return the answer to a poll: always the full state. O(tasks)."""
        return Report(self.machine, dict(self._tasks))

    def crash(self) -> tuple[str, ...]:
        """Lose all tasks, because the machine fails. This includes ended tasks that the master has
        not recorded yet.
        """
        lost_tasks = self.running
        self._tasks.clear()
        return lost_tasks

"""The pending queue: from high to low priority, and round robin between users within a priority.

Why round robin? Ann submits a job of ten thousand tasks, and a second later Bob submits a job of
one task with the same priority. In order of arrival, Bob would wait until the scheduler has
considered all of Ann's tasks. This is head-of-line blocking. With round robin between users, his
task is the second one in the scan. And why only *within* a priority? Because tasks of higher
priority always go first.

`FifoQueue` uses the order of arrival, to show the difference. With `blocking=True`, it also stops a
priority at the first task that fits nowhere.

Source: Verma et al., EuroSys 2015, section 3.2.
Left out: the back-off for tasks that have been pending for a long time.
"""

from collections import deque
from collections.abc import Iterable, Iterator

from k8sedu.borg.cluster_state.jobs import Task
from k8sedu.errors import K8sEduError

ONE_LINE = ""
"""The name of the only line in a `FifoQueue`, which all users share."""


class QueueError(K8sEduError, ValueError):
    """Raised if a task is added twice, or removed without being in the queue."""


class PendingQueue:
    """Tasks that wait for a machine. A scan costs O(1) per task.

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob, tasks_of
    >>> from k8sedu.workload.resources import Resources
    >>> small = Resources.of(cpu="1")
    >>> queue = PendingQueue()
    >>> queue.extend(tasks_of(BorgJob("big", "ann", small, tasks=3, priority=200)))
    >>> queue.extend(tasks_of(BorgJob("one", "bob", small, priority=200)))
    >>> queue.extend(tasks_of(BorgJob("top", "eve", small, priority=300)))
    >>> [task.name for task in queue.order()]
    ['top/0', 'big/0', 'one/0', 'big/1', 'big/2']
    """

    blocking = False

    def __init__(self, tasks: Iterable[Task] = ()) -> None:
        self._lines: dict[int, dict[str, deque[Task]]] = {}
        """priority → user → tasks, with the users in the order of their turns."""
        self._pending: dict[Task, None] = {}
        self._kept: dict[Task, None] = {}
        """Tasks that fit nowhere. They wait here until the scan ends, or it would never end."""
        self.extend(tasks)

    def __len__(self) -> int:
        """Return the number of pending tasks."""
        return len(self._pending)

    def __contains__(self, task: Task) -> bool:
        """Return whether a task is pending."""
        return task in self._pending

    def __iter__(self) -> Iterator[Task]:
        """Iterate over the pending tasks in order of arrival. `order` gives the order in which a
        scan considers them.
        """
        return iter(self._pending)

    def line_of(self, task: Task) -> str:
        """Return the name of the line that a task joins: its user."""
        return task.job.user

    def add(self, task: Task) -> None:
        """Put a task at the end of its user's line.

        Raises:
            QueueError: the task is already in the queue.
        """
        if task in self._pending:
            raise QueueError(f"{task.name} is already in the queue")
        self._pending[task] = None
        self._ensure_line(task.job.priority, self.line_of(task)).append(task)

    def extend(self, tasks: Iterable[Task]) -> None:
        """Add several tasks in this order."""
        for task in tasks:
            self.add(task)

    def remove(self, task: Task) -> None:
        """Remove a task that was killed. O(length of its line).

        Raises:
            QueueError: the task is not in the queue.
        """
        if task not in self._pending:
            raise QueueError(f"{task.name} is not in the queue")
        del self._pending[task]
        lines = self._lines[task.job.priority]
        user = self.line_of(task)
        lines[user].remove(task)
        if not lines[user]:
            del lines[user]

    def order(self) -> list[Task]:
        """Return the tasks in the order of the next scan, without changing the queue. O(tasks)."""
        tasks = []
        for priority in sorted(self._lines, reverse=True):
            lines = [list(line) for line in self._lines[priority].values()]
            for turn in range(max(map(len, lines), default=0)):
                tasks += [line[turn] for line in lines if turn < len(line)]
        return tasks

    def scan(self) -> Iterator[Task]:
        """Yield all pending tasks in one pass. Each yielded task leaves the queue unless you call
        `keep` before you request the next task.

        A task that is added during the scan, usually a victim of preemption, is still part of this
        scan if its turn has not passed. You can stop a scan at any time; the remaining tasks keep
        their places.
        """
        scanned: set[int] = set()
        try:
            # The priorities cannot be sorted in advance: a victim may bring a new one.
            while remaining := self._lines.keys() - scanned:
                priority = max(remaining)
                scanned.add(priority)
                yield from self._scan_round_robin(priority)
        finally:
            self._requeue_kept_tasks()

    def keep(self, task: Task) -> None:
        """Let a task that fits nowhere keep its place in the line."""
        self._kept[task] = None

    def _ensure_line(self, priority: int, user: str) -> deque[Task]:
        """Return a user's line; a new line gets the last turn within its priority."""
        return self._lines.setdefault(priority, {}).setdefault(user, deque())

    def _scan_round_robin(self, priority: int) -> Iterator[Task]:
        lines = self._lines[priority]
        while lines:
            user = next(iter(lines))
            task = lines[user].popleft()
            line = lines.pop(user)
            if line:
                lines[user] = line  # the user's next turn comes after all other users
            del self._pending[task]
            yield task
            # Head-of-line blocking: smaller tasks behind this one might fit, but must wait.
            if self.blocking and task in self._kept:
                break
        if not lines:
            del self._lines[priority]

    def _requeue_kept_tasks(self) -> None:
        """Put the kept tasks back at the front in their old order. The turns of the users do not
        change.
        """
        kept_by_line: dict[tuple[int, str], list[Task]] = {}
        for task in self._kept:
            self._pending[task] = None
            kept_by_line.setdefault((task.job.priority, self.line_of(task)), []).append(task)
        for (priority, user), tasks in kept_by_line.items():
            self._ensure_line(priority, user).extendleft(reversed(tasks))
        self._kept.clear()

    def check(self) -> None:
        """Assert that the lines and the set of pending tasks agree. O(tasks)."""
        queued = [
            task for lines in self._lines.values() for line in lines.values() for task in line
        ]
        assert len(queued) == len(self._pending), (queued, list(self._pending))
        assert all(task in self._pending for task in queued)
        assert all(
            task.job.priority == priority
            for priority, lines in self._lines.items()
            for line in lines.values()
            for task in line
        )
        assert all(line for lines in self._lines.values() for line in lines.values()), (
            "an empty line"
        )


class FifoQueue(PendingQueue):
    """A queue in order of arrival within a priority. It shows what happens without round robin.

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob, tasks_of
    >>> from k8sedu.workload.resources import Resources
    >>> big, one = (
    ...     BorgJob(name, user, Resources(), tasks=n)
    ...     for name, user, n in (("big", "ann", 3), ("one", "bob", 1))
    ... )
    >>> [task.name for task in FifoQueue([*tasks_of(big), *tasks_of(one)]).order()]
    ['big/0', 'big/1', 'big/2', 'one/0']

    Args:
        tasks: the initial tasks.
        blocking: whether a priority stops at the first task that fits nowhere.
    """

    def __init__(self, tasks: Iterable[Task] = (), *, blocking: bool = False) -> None:
        super().__init__(tasks)
        self.blocking = blocking

    def line_of(self, task: Task) -> str:  # noqa: ARG002 (one line for all: the task makes no difference)
        """Return the single line that all tasks share."""
        return ONE_LINE


def positions(queue: PendingQueue) -> dict[str, int]:
    """Return the position of each user's first task in the scan, which measures head-of-line
    blocking. O(tasks).

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob, tasks_of
    >>> from k8sedu.workload.resources import Resources
    >>> both = [BorgJob("big", "ann", Resources(), tasks=1_000), BorgJob("one", "bob", Resources())]
    >>> waiting = [task for job in both for task in tasks_of(job)]
    >>> positions(FifoQueue(waiting)), positions(PendingQueue(waiting))
    ({'ann': 0, 'bob': 1000}, {'ann': 0, 'bob': 1})
    """
    first: dict[str, int] = {}
    for position, task in enumerate(queue.order()):
        first.setdefault(task.job.user, position)
    return first

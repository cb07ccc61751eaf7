"""Allocs: resources reserved on a machine, and the tasks that run in them.

An alloc is placed like a task and keeps its resources, used or not, until it is removed. So a
helper, such as the log saver of a web server, always has a place next to it, and a restarted task
keeps its place. If an alloc moves, its tasks move with it. In Kubernetes, this idea became the Pod.

Source: Verma et al., EuroSys 2015, section 2.4.
Left out: allocs that grow and shrink while tasks run in them.
"""

from collections.abc import Mapping
from operator import ge, sub

from k8sedu.borg.cluster_state.jobs import Task


class Allocs:
    """The running allocs, with the tasks and the free resources in each.

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob
    >>> from k8sedu.workload.resources import Resources
    >>> pair = Task(BorgJob("pair", "ann", Resources.of(cpu="2"), is_alloc_set=True), 0)
    >>> web = Task(BorgJob("web", "ann", Resources.of(cpu="1"), alloc_set="pair"), 0)
    >>> allocs = Allocs()
    >>> allocs.open(pair)
    >>> allocs.put(web, pair)
    >>> allocs.left(pair)[0], allocs.tasks_in(pair), web in allocs
    (1000, (Task(web/0),), True)
    """

    def __init__(self) -> None:
        self._tasks_by_alloc: dict[Task, dict[Task, None]] = {}
        self._alloc_of: dict[Task, Task] = {}

    def __contains__(self, task: Task) -> bool:
        """Return whether a task runs in an alloc."""
        return task in self._alloc_of

    def open(self, alloc: Task) -> None:
        """Add a new, empty alloc."""
        self._tasks_by_alloc[alloc] = {}

    def tasks_in(self, alloc: Task) -> tuple[Task, ...]:
        """Return the tasks in an alloc; for a task that is not an alloc, the result is empty."""
        return tuple(self._tasks_by_alloc.get(alloc, ()))

    def left(self, alloc: Task) -> tuple[int, ...]:
        """Return the free resources of an alloc. O(tasks inside)."""
        free = alloc.limit
        for task in self._tasks_by_alloc[alloc]:
            free = tuple(map(sub, free, task.limit, strict=False))
        return free

    def has_room(self, task: Task, alloc: Task) -> bool:
        """Return whether a task fits into the free resources of an alloc."""
        return alloc in self._tasks_by_alloc and all(
            map(ge, self.left(alloc), task.limit, strict=False)
        )

    def choose(self, task: Task) -> Task | None:
        """Return the alloc for a task whose job runs in an alloc set, or None if no alloc has room.
        O(allocs).

        The alloc with the same index as the task comes first, so a server and its log saver run
        together.
        """
        candidates = [
            alloc for alloc in self._tasks_by_alloc if alloc.job.name == task.requirement.alloc_set
        ]
        candidates.sort(key=lambda alloc: (alloc.index != task.index, alloc.index))
        return next((alloc for alloc in candidates if self.has_room(task, alloc)), None)

    def put(self, task: Task, alloc: Task) -> None:
        """Record that a task starts in an alloc."""
        self._tasks_by_alloc[alloc][task] = None
        self._alloc_of[task] = alloc

    def leave(self, task: Task) -> None:
        """Remove a task or an alloc. Nothing happens if the task did not run in an alloc."""
        self._tasks_by_alloc.pop(task, None)
        if task in self._alloc_of:
            alloc = self._alloc_of.pop(task)
            del self._tasks_by_alloc[alloc][task]

    def check(self, where: Mapping[Task, int]) -> None:
        """Assert that the tasks in each alloc fit into its reservation and run on its machine.
        O(tasks).
        """
        for alloc, tasks in self._tasks_by_alloc.items():
            assert min(self.left(alloc)) >= 0, alloc
            assert all(
                where[task] == where[alloc] and self._alloc_of[task] is alloc for task in tasks
            ), alloc

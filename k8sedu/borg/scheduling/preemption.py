"""Preemption: the tasks that are evicted if the best machine has no room.

Tasks are evicted from the lowest to the highest priority until there is room. Within one priority,
the newest task goes first, because it loses the least work. Victims do not move to another machine
directly: they go back to the pending queue.

Source: Verma et al., EuroSys 2015, sections 2.5 (rules for preemption) and 3.2.
Left out: the SIGTERM before the SIGKILL, and victims that stop slowly.
"""

from k8sedu.borg.cluster_state.bands import is_prod, may_preempt
from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import Task, Vector


def victims(
    cell: Cell, task_priority: int, limit: Vector, machine: str | int
) -> tuple[Task, ...] | None:
    """Return the tasks to evict so that a task with this priority and limit fits: () if it fits
    without evictions, None if evictions are not enough. O(tasks on the machine).

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob
    >>> from k8sedu.workload.jobs import Machine
    >>> from k8sedu.workload.resources import Resources
    >>> cell = Cell([Machine("m1", Resources.of(cpu="4"))])
    >>> for priority, cpu in ((200, "2"), (100, "1"), (0, "1")):
    ...     cell.place(
    ...         Task(BorgJob(f"p{priority}", "ann", Resources.of(cpu=cpu), priority=priority), 0),
    ...         "m1",
    ...     )
    >>> victims(cell, 300, (1000, 0, 0, 0, 0), "m1"), victims(cell, 300, (3000, 0, 0, 0, 0), "m1")
    ((Task(p0/0),), None)
    """
    index = cell.number(machine)
    free = cell.free_capacity.free(index, cell.base(task_priority))
    # Free capacity can be negative, but that matters only for resources that the task requests.
    shortfall = {
        row: need - have
        for row, (need, have) in enumerate(zip(limit, free, strict=True))
        if need and need > have
    }
    if not shortfall:
        return ()
    to_evict: list[Task] = []
    for candidate in candidates(cell, task_priority, index):
        if not shortfall:
            break
        # A prod task is placed by the limits of the other tasks, and a non-prod task by their
        # reservations (section 5.5). An eviction frees the amount that was counted.
        freed = candidate.limit if is_prod(task_priority) else cell.reservation(candidate)
        shortfall = {row: lack - freed[row] for row, lack in shortfall.items() if lack > freed[row]}
        # The order alone decides (section 3.2), so a victim may free nothing that is missing. An
        # evicted alloc takes its tasks with it (section 2.4).
        to_evict += [*cell.allocs.tasks_in(candidate), candidate]
    return None if shortfall else tuple(to_evict)


def candidates(cell: Cell, priority: int, machine: str | int) -> list[Task]:
    """Return the tasks on a machine that this priority may evict, in the order of eviction."""
    # A lower priority is not always enough: production tasks never evict each other, which prevents
    # most preemption cascades (section 2.5). Evicting a task inside an alloc would free nothing,
    # because the alloc keeps its resources (section 2.4).
    evictable = [
        task
        for task in reversed(cell.on(machine))
        if may_preempt(priority, task.priority) and task not in cell.allocs
    ]
    # The sort is stable, so the newest task stays first within its priority.
    return sorted(evictable, key=lambda task: task.priority)

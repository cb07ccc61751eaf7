"""Compare the desired state with the actual state: which tasks to create, shut down, and update.

A *replicated* service has a number of slots, on any nodes; a *global* service has one task on every
suitable node. A slot is filled if it has a task that should run, or one that has ended and must not
be replaced. This module does not choose nodes; the scheduler does.

Source: moby/swarmkit, manager/orchestrator/replicated (services.go, slot.go) and global/global.go.
Left out: if both tasks of a slot are lost during an update, swarmkit creates two new ones and the
updater removes one; here, only one is created. The history of a slot keeps its last five tasks.
"""

from collections.abc import Callable

from k8sedu.swarm.mode.constraints import Constraint
from k8sedu.swarm.mode.restarts import Restarts
from k8sedu.swarm.mode.service import Service
from k8sedu.swarm.mode.store import Change, Node, Removed, Store
from k8sedu.swarm.mode.task import Task

HISTORY_MAX = 5
type Place = tuple[int, str]
"""(slot, "") for a task of a replicated service, and (0, node) for one of a global service."""


def reconcile(
    service: Service, store: Store, restarts: Restarts, new_id: Callable[[], str], *, now_ms: int
) -> list[Change]:
    """Return the changes that bring a service closer to its desired state, except for updates."""
    changes = _replace_lost(service, store, restarts, new_id, now_ms)
    draft = store.copy() if changes else store
    for change in changes:
        draft.put(change)
    if service.mode == "global":
        return [*changes, *_reconcile_global(service, draft, restarts, new_id, now_ms)]
    return [*changes, *_reconcile_replicated(service, draft, restarts, new_id, now_ms)]


def places(service: Service, store: Store) -> dict[Place, list[Task]]:
    """Map each slot or node to its tasks that should run, the oldest first."""
    tasks_by_place: dict[Place, list[Task]] = {}
    for task in store.tasks_of(service.name):
        if task.is_wanted:
            tasks_by_place.setdefault(task.place, []).append(task)
    return tasks_by_place


def find_outdated_places(service: Service, store: Store) -> list[Place]:
    """Return the slots or nodes that an update must change: those with a task of a different
    version, or with two tasks.
    """
    return [
        place
        for place, tasks in sorted(places(service, store).items())
        if len(tasks) > 1 or tasks[0].version != service.version
    ]


def is_suitable(node: Node, service: Service) -> bool:
    """Return whether a global service should have a task on this node."""
    fits = all(Constraint.parse(text).matches(node) for text in service.spec.constraints)
    return node.status != "down" and node.availability == "active" and fits


def _replace_lost(
    service: Service, store: Store, restarts: Restarts, new_id: Callable[[], str], now_ms: int
) -> list[Change]:
    """Replace tasks that should run but have ended, or whose node is down or drained, with one new
    task per slot or node.
    """
    changes: list[Change] = []
    lost_tasks = [
        task for task in store.tasks_of(service.name) if task.is_wanted and _is_lost(task, store)
    ]
    filled_places = {
        task.place
        for task in store.tasks_of(service.name)
        if task.is_wanted and task not in lost_tasks
    }
    for task in lost_tasks:
        # A global task whose node is lost is not replaced: other nodes have their own tasks.
        is_tied_to_node = service.mode == "global" and not task.is_over
        if is_tied_to_node or task.place in filled_places:
            changes.append(task._replace(desired="shutdown"))
            continue
        restart_changes = restarts.replace(task, service, store, new_id=new_id(), now_ms=now_ms)
        if len(restart_changes) > 1:  # the old task's shutdown, and a replacement
            filled_places.add(task.place)
        changes += restart_changes
    return changes


def _is_lost(task: Task, store: Store) -> bool:
    node = store.nodes.get(task.node)
    return task.is_over or (
        node is not None and (node.status == "down" or node.availability == "drain")
    )


def _reconcile_replicated(
    service: Service, store: Store, restarts: Restarts, new_id: Callable[[], str], now_ms: int
) -> list[Change]:
    tasks_by_place = places(service, store)
    finished_places = [
        place
        for place in _list_finished_places(service, store, restarts, now_ms)
        if place not in tasks_by_place
    ]
    # This is negative after scaling down. Then no task is created, and the surplus is shut down.
    missing_count = service.replicas - len(tasks_by_place) - len(finished_places)
    used_slots = {slot for slot, _ in (*tasks_by_place, *finished_places)}
    free_slots = (
        slot for slot in range(1, service.replicas + len(used_slots) + 1) if slot not in used_slots
    )
    new_tasks: list[Change] = [
        _create_task(service, new_id(), next(free_slots), "", now_ms) for _ in range(missing_count)
    ]
    return new_tasks + [
        task._replace(desired="shutdown")
        for place in _choose_surplus_slots(tasks_by_place, -missing_count)
        for task in tasks_by_place[place]
    ]


def _choose_surplus_slots(tasks_by_place: dict[Place, list[Task]], count: int) -> list[Place]:
    """Return the slots to remove: first those that are not running yet, then those on the nodes
    with the most tasks, then the highest numbers.
    """
    per_node: dict[str, int] = {}
    for tasks in tasks_by_place.values():
        per_node[tasks[-1].node] = per_node.get(tasks[-1].node, 0) + 1

    def removal_order(place: Place) -> tuple[bool, int, int]:
        slot, _ = place
        newest_task = tasks_by_place[place][-1]
        return newest_task.state == "running", -per_node[newest_task.node], -slot

    return sorted(tasks_by_place, key=removal_order)[: max(0, count)]


def _list_finished_places(
    service: Service, store: Store, restarts: Restarts, now_ms: int
) -> list[Place]:
    """Return the slots or nodes whose newest task has ended and must not be replaced."""
    newest = {task.place: task for task in store.tasks_of(service.name)}
    final_states = ("complete", "failed", "rejected")
    return [
        place
        for place, task in newest.items()
        if task.state in final_states and not restarts.should_restart(task, service, now_ms=now_ms)
    ]


def _reconcile_global(
    service: Service, store: Store, restarts: Restarts, new_id: Callable[[], str], now_ms: int
) -> list[Change]:
    tasks_by_place = places(service, store)
    finished_places = _list_finished_places(service, store, restarts, now_ms)
    suitable = [(0, node.name) for node in store.nodes.values() if is_suitable(node, service)]
    vacant = [
        place for place in suitable if place not in tasks_by_place and place not in finished_places
    ]
    new_tasks: list[Change] = [
        _create_task(service, new_id(), slot, node, now_ms) for slot, node in vacant
    ]
    misplaced_tasks = [
        task for place, tasks in tasks_by_place.items() for task in tasks if place not in suitable
    ]
    return new_tasks + [task._replace(desired="shutdown") for task in misplaced_tasks]


def _create_task(service: Service, task_id: str, slot: int, node: str, now_ms: int) -> Task:
    return Task(
        task_id,
        service=service.name,
        version=service.version,
        spec=service.spec,
        slot=slot,
        node=node,
        since_ms=now_ms,
    )


def reap(store: Store) -> list[Removed]:
    """Return the tasks to delete, so that each slot keeps the last five tasks that have ended."""
    history: dict[tuple[str, Place], list[Task]] = {}
    for task in store.tasks.values():
        if task.is_over and not task.is_wanted:
            history.setdefault((task.service, task.place), []).append(task)
    return [Removed(task.task_id) for tasks in history.values() for task in tasks[:-HISTORY_MAX]]

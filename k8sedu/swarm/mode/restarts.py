"""Decide whether to replace a task that has ended, and when the new task may start.

A task that has ended is never started again. A new task takes its slot, with the desired state
*ready*: during the restart delay, the new task is placed and its image is pulled; only then does
the task get the order to run. Because of the delay, a container that crashes immediately does not
crash a hundred times a second.

Source: moby/swarmkit, manager/orchestrator/restart/restart.go (Restart, ShouldRestart, DelayStart;
it waits up to one minute for the old task).
Left out: exponential backoff.
"""

from typing import NamedTuple

from k8sedu.swarm.mode.service import Service
from k8sedu.swarm.mode.store import Store
from k8sedu.swarm.mode.task import STATES, Task

OLD_TASK_TIMEOUT_MS = 60_000


class Waiting(NamedTuple):
    """A ready task that is waiting to run: until `due_ms`, and then until the old task `after` has
    ended, but at most until `at_last_ms`.
    """

    due_ms: int
    after: str = ""
    at_last_ms: int = 0


class Restarts:
    """The leader's pending restarts.

    Attributes:
        waiting: the id of a ready task → what it waits for.
        history: (service, version, slot or node) → the times at which tasks there were replaced.
    """

    def __init__(self) -> None:
        self.waiting: dict[str, Waiting] = {}
        self.history: dict[tuple[str, int, int, str], list[int]] = {}

    def replace(
        self, task: Task, service: Service, store: Store, *, new_id: str, now_ms: int
    ) -> list[Task]:
        """Shut down a task, and create a new one for its slot if the restart policy allows it."""
        changes = [task._replace(desired="shutdown")]
        if not self.should_restart(task, service, now_ms=now_ms):
            return changes
        node = store.nodes.get(task.node)
        is_drained = node is not None and node.availability == "drain"
        is_dead = task.is_over or node is None or node.status == "down"
        # Draining is no crash, so there is no crash loop to slow down.
        delay_ms = 0 if is_drained else service.restart.delay_ms
        replacement = Task(
            task_id=new_id,
            service=service.name,
            version=service.version,
            spec=service.spec,
            slot=task.slot,
            desired="ready",
            since_ms=now_ms,
        )
        if not task.slot:
            # Slot 0 means a global service, whose tasks stay on their nodes.
            replacement = replacement._replace(node=task.node)
        self.delay(
            replacement.task_id,
            now_ms=now_ms,
            delay_ms=delay_ms,
            after="" if is_dead else task.task_id,
        )
        self.history.setdefault((service.name, service.version, *task.place), []).append(now_ms)
        return [*changes, replacement]

    def should_restart(self, task: Task, service: Service, *, now_ms: int) -> bool:
        """Return whether the restart policy allows replacing a task that has ended.

        >>> from k8sedu.swarm.mode.service import Restart, Spec
        >>> once = Service("web", Spec("web:1"), restart=Restart(condition="on-failure"))
        >>> task = Task("t", "web", 1, once.spec, slot=1)
        >>> [
        ...     Restarts().should_restart(task._replace(state=state), once, now_ms=0)
        ...     for state in ("complete", "failed")
        ... ]
        [False, True]
        """
        policy = service.restart
        if policy.condition == "none" or (
            policy.condition == "on-failure" and task.state == "complete"
        ):
            return False
        # For both `max_attempts` and `window_ms`, 0 means no limit.
        if not policy.max_attempts:
            return True
        times = self.history.get((service.name, service.version, *task.place), [])
        recent = [
            time_ms
            for time_ms in times
            if not policy.window_ms or now_ms - time_ms <= policy.window_ms
        ]
        return len(recent) < policy.max_attempts

    def delay(self, task_id: str, *, now_ms: int, delay_ms: int = 0, after: str = "") -> None:
        """Let a task start after a delay, but not before the old task `after` has ended."""
        self.waiting[task_id] = Waiting(
            now_ms + delay_ms, after, now_ms + delay_ms + OLD_TASK_TIMEOUT_MS
        )

    def due(self, store: Store, *, now_ms: int) -> list[Task]:
        """Return the waiting tasks that may run now, with the desired state "running". They are
        removed from `waiting` after this change has been committed.
        """
        ready = []
        for task_id, waiting in list(self.waiting.items()):
            task = store.tasks.get(task_id)
            if task is None:
                continue  # the batch that creates this task is not committed yet
            if task.desired != "ready":
                del self.waiting[task_id]
            elif self._may_start(waiting, store, now_ms):
                ready.append(task._replace(desired="running"))
        return ready

    def _may_start(self, waiting: Waiting, store: Store, now_ms: int) -> bool:
        if now_ms < waiting.due_ms:
            return False
        old = store.tasks.get(waiting.after)
        is_inactive = old is None or old.is_over or STATES[old.state] < STATES["assigned"]
        is_node_down = (
            old is not None and old.node in store.nodes and store.nodes[old.node].status == "down"
        )
        return is_inactive or is_node_down or now_ms >= waiting.at_last_ms

    def next_ms(self, now_ms: int) -> int | None:
        """Return the time at which the next task becomes due."""
        times = [
            time_ms
            for waiting in self.waiting.values()
            for time_ms in (waiting.due_ms, waiting.at_last_ms)
            if time_ms > now_ms
        ]
        return min(times, default=None)

    def resume(self, store: Store, *, now_ms: int) -> None:
        """Take over the ready tasks from the previous leader. The restart delay of these tasks
        starts over.
        """
        for task in store.tasks.values():
            if task.desired == "ready" and not task.is_over:
                service = store.services[task.service]
                older = [
                    other
                    for other in store.tasks_of(task.service)
                    if other.place == task.place and other.task_id != task.task_id
                ]
                running_id = next(
                    (other.task_id for other in reversed(older) if not other.is_over), ""
                )
                self.delay(
                    task.task_id, now_ms=now_ms, delay_ms=service.restart.delay_ms, after=running_id
                )

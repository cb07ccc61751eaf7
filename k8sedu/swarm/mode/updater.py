"""A rolling update: it replaces and monitors the tasks of a service slot by slot. If too many tasks
fail, the update pauses or rolls back.

With *stop-first*, the old task is stopped, and the new one starts when it has ended. With
*start-first*, the new task starts while the old one is still running, and then the old one is
stopped. A new task that ends before it runs, or within the monitoring time after its start, counts
as a failure. If the share of failures among all slots exceeds the limit, the failure action
applies. **pause** leaves a mix of old and new tasks until a user continues. **rollback** restores
the previous version as the desired one and starts an update to it with the rollback settings.
**continue** ignores the failures. A rollback is never rolled back: if it fails, it pauses.

An updater exists only in the leader's memory. The service itself stores its version and update
status. So the next leader can find the slots of a different version and continue.

Source: moby/swarmkit, manager/orchestrator/update/updater.go (Run, worker, updateTask,
rollbackUpdate).
Left out: tasks that had already ended and must not be restarted when the update begins.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.swarm.mode.restarts import Restarts
from k8sedu.swarm.mode.service import Service, Update
from k8sedu.swarm.mode.store import Change, Store
from k8sedu.swarm.mode.task import STATES, Task

type Place = tuple[int, str]
"""(slot, "") for a task of a replicated service, and (0, node) for one of a global service."""

ROLLED_BACK = "update rolled back due to failure or early termination of task {task}"
PAUSED = "{update} paused due to failure or early termination of task {task}"
"""The messages of a service after too many failures, as `docker service inspect` shows them."""


class Worker(NamedTuple):
    """A slot that is being updated: its new task, and the end of the delay after the task has
    started.
    """

    place: Place
    task_id: str
    until_ms: int | None = None


class Updater:
    """The update of one service to its current version.

    Args:
        service: the service with its new specification.
        places: the slots (or nodes) whose tasks have a different version.
        restarts: starts the new tasks when the old ones have ended.
    """

    def __init__(self, service: Service, places: list[Place], restarts: Restarts) -> None:
        self.name = service.name
        self.version = service.version
        self.replicas = service.replicas
        self.is_rollback = service.is_rolling_back
        self.config: Update = service.rollback if self.is_rollback else service.update
        self.restarts = restarts
        self.queue = list(places)
        self.total = len(places)
        self.workers: list[Worker] = []
        self.started: dict[str, int | None] = {}
        """New task → the time at which it started, or None if it has not started yet."""
        self.failed: dict[str, None] = {}
        """The ids of the new tasks that have failed, as an ordered set."""
        self.monitor_until_ms: int | None = None
        self.is_done = False

    def step(self, store: Store, new_id: Callable[[], str], *, now_ms: int) -> list[Change]:
        """Run the next steps of the update and return the changed objects."""
        self._note_starts(store, now_ms)
        aborted_service = self._check_failures(store, now_ms)
        if aborted_service is not None:
            self.is_done = True
            return [aborted_service]
        changes = self._advance_workers(store, now_ms)
        changes += self._start_workers(store, new_id, now_ms)
        if not self.queue and not self.workers:
            changes += self._finish_update(store, now_ms)
        return changes

    def next_ms(self, now_ms: int) -> int | None:
        """Return the time of the next step that depends only on the clock."""
        times = [worker.until_ms for worker in self.workers if worker.until_ms is not None]
        if self.monitor_until_ms is not None:
            times.append(self.monitor_until_ms)
        return min((time_ms for time_ms in times if time_ms > now_ms), default=None)

    # -- monitoring --------------------------------------------------------------------------------

    def _note_starts(self, store: Store, now_ms: int) -> None:
        for task_id, since_ms in self.started.items():
            task = store.tasks.get(task_id)
            if since_ms is None and task is not None and STATES[task.state] >= STATES["running"]:
                self.started[task_id] = now_ms

    def _check_failures(self, store: Store, now_ms: int) -> Service | None:
        """Return the service with its update paused or rolled back if too many tasks have
        failed.
        """
        for task_id, since_ms in self.started.items():
            task = store.tasks.get(task_id)
            if (
                task is None
                or not task.is_over
                or task_id in self.failed
                or _was_asked_to_stop(task)
            ):
                continue
            if since_ms is None or now_ms - since_ms <= self.config.monitor_ms:
                self.failed[task_id] = None
                if (
                    self.config.failure_action != "continue"
                    and len(self.failed) > self.config.max_failure_ratio * self.total
                ):
                    return self._pause_or_roll_back(store.services[self.name], task_id)
        return None

    def _pause_or_roll_back(self, service: Service, task_id: str) -> Service:
        update = "rollback" if self.is_rollback else "update"
        if (
            self.config.failure_action == "rollback"
            and not self.is_rollback
            and service.previous is not None
        ):
            return service.rolled_back(ROLLED_BACK.format(task=task_id))
        status = "rollback_paused" if self.is_rollback else "paused"
        return service._replace(
            status=status,
            message=PAUSED.format(update=update, task=task_id),
        )

    # -- updating the slots ------------------------------------------------------------------------

    def _advance_workers(self, store: Store, now_ms: int) -> list[Change]:
        """Continue with the slots whose new task is running: with start-first, stop the old task;
        then wait for the delay.
        """
        changes: list[Change] = []
        busy_workers = []
        for worker in self.workers:
            task = store.tasks.get(worker.task_id)
            if (
                worker.until_ms is None
                and task is not None
                and STATES[task.state] >= STATES["running"]
            ):
                # If the new task has already ended, the old one must keep running.
                if task.state == "running":
                    changes += [
                        _shut_down(old)
                        for old in self._list_desired_tasks(store, worker.place)
                        if old.task_id != worker.task_id
                    ]
                worker = worker._replace(until_ms=now_ms + self.config.delay_ms)  # noqa: PLW2901  # the same worker, one step further
            if worker.until_ms is None or worker.until_ms > now_ms:
                busy_workers.append(worker)
        self.workers = busy_workers
        return changes

    def _start_workers(self, store: Store, new_id: Callable[[], str], now_ms: int) -> list[Change]:
        """Start updating the next slots, up to the parallelism."""
        changes: list[Change] = []
        service = store.services[self.name]
        # A parallelism of 0 means all slots at once.
        while self.queue and len(self.workers) < (self.config.parallelism or self.total):
            if not service.status:
                service = service._replace(status="updating", message="update in progress")
                changes.append(service)
            place = self.queue.pop(0)
            old_tasks = self._list_desired_tasks(store, place)
            updated_task = next((task for task in old_tasks if task.version == self.version), None)
            if updated_task is not None:  # the previous leader had already created it
                changes += [_shut_down(task) for task in old_tasks if task is not updated_task]
                continue
            changes += self._replace_tasks(service, place, old_tasks, new_id(), now_ms)
        return changes

    def _replace_tasks(
        self, service: Service, place: Place, old_tasks: list[Task], task_id: str, now_ms: int
    ) -> list[Change]:
        slot, node = place
        new_task = Task(
            task_id,
            service=service.name,
            version=service.version,
            spec=service.spec,
            slot=slot,
            node=node,
            desired="ready",
            since_ms=now_ms,
        )
        self.started[task_id] = None
        self.workers.append(Worker(place, task_id))
        if self.config.order == "start-first":
            self.restarts.delay(task_id, now_ms=now_ms)
            return [new_task]
        running_id = next((task.task_id for task in reversed(old_tasks) if not task.is_over), "")
        self.restarts.delay(task_id, now_ms=now_ms, after=running_id)
        return [new_task, *map(_shut_down, old_tasks)]

    def _finish_update(self, store: Store, now_ms: int) -> list[Change]:
        """Monitor the last tasks, then complete the update."""
        if self.monitor_until_ms is None:
            self.monitor_until_ms = now_ms + (self.config.monitor_ms if self.total else 0)
        if now_ms < self.monitor_until_ms:
            return []
        self.is_done = True
        service = store.services[self.name]
        if self.is_rollback:
            return [service._replace(status="rollback_completed", message="rollback completed")]
        return [service._replace(status="completed", message="update completed")]

    def _list_desired_tasks(self, store: Store, place: Place) -> list[Task]:
        return [
            task for task in store.tasks_of(self.name) if task.place == place and task.is_wanted
        ]


def _was_asked_to_stop(task: Task) -> bool:
    """Return whether the managers stopped a task, for example to drain its node. This does not
    count as a failure.
    """
    return task.state == "shutdown" and not task.is_wanted


def _shut_down(task: Task) -> Task:
    return task._replace(desired="shutdown")

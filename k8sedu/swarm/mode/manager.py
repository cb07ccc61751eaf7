"""The leader's control loops: process node messages, reconcile, update, allocate, schedule. Their
decisions form one batch for the log.

All important state is in the store, which all managers share. The rest (heartbeat deadlines,
pending restarts, updates, recent failures) is lost with the leader, and the next one continues from
the store. So the loss of a manager only costs time.

The scheduler does not run after every change. It waits until there has been no batch for 50 ms, but
at most one second.

Source: moby/swarmkit, manager/manager.go (becomeLeader), scheduler.go (commitDebounceGap,
maxLatency), dispatcher (heartbeats every 5 s; a node may miss three, or six after a change of
leader).
Left out: certificates and IP address allocation; each new task is allocated at once.
"""

from collections.abc import Iterable

from k8sedu.swarm.mode.orchestrator import find_outdated_places, reap, reconcile
from k8sedu.swarm.mode.restarts import Restarts
from k8sedu.swarm.mode.scheduler import Decision, Failures, Round, find_changed_tasks
from k8sedu.swarm.mode.service import Service
from k8sedu.swarm.mode.store import Change, Removed, Store
from k8sedu.swarm.mode.task import STATES, Task
from k8sedu.swarm.mode.updater import Updater

HEARTBEAT_MS = 5_000
MISSED_MAX = 3
UNKNOWN_FACTOR = 2
DEBOUNCE_MS = 50
LATENCY_MAX_MS = 1_000
PAUSED = ("paused", "rollback_paused")


class Manager:
    """The leading manager.

    Args:
        store: the leader's copy of the shared state, which only log entries change.
        now_ms: the time at which this manager became the leader.
    """

    def __init__(self, store: Store, *, now_ms: int) -> None:
        self.store = store
        self.restarts = Restarts()
        self.failures = Failures()
        self.updaters: dict[str, Updater] = {}
        self.reports: dict[str, tuple[str, str]] = {}
        self.alive: dict[str, None] = {}
        """Nodes that have sent a heartbeat, but are not marked as ready in the store yet."""
        grace_ms = HEARTBEAT_MS * MISSED_MAX * UNKNOWN_FACTOR
        self.deadline_ms = {
            name: now_ms + grace_ms for name, node in store.nodes.items() if node.status != "down"
        }
        self.decisions: list[Decision] = []
        """The scheduler's decisions in the last call of `work`, for pictures."""
        self.orders: list[Change] = [
            node._replace(status="unknown")
            for node in store.nodes.values()
            if node.status == "ready"
        ]
        self.schedule_ms: int | None = now_ms
        self._debouncing_since_ms = now_ms
        self._serial = max((int(task_id[1:]) for task_id in store.tasks), default=0)
        self.looks: dict[str, None] = dict.fromkeys(store.services)
        """Services affected by changes since the last call of `work`; only these are reconciled."""
        self.restarts.resume(store, now_ms=now_ms)

    # -- input -------------------------------------------------------------------------------------

    def order(self, changes: Iterable[Change]) -> None:
        """Accept a user's change: a service, or the availability of a node."""
        self.orders.extend(changes)

    def heartbeat(self, node: str, *, now_ms: int) -> None:
        """Record a heartbeat of a node."""
        self.deadline_ms[node] = now_ms + HEARTBEAT_MS * MISSED_MAX
        if node in self.store.nodes and self.store.nodes[node].status != "ready":
            self.alive[node] = None

    def report(self, task_id: str, state: str, message: str) -> None:
        """Record the state of a task from a node's report."""
        self.reports[task_id] = (state, message)

    def handle_commit(self, changes: Iterable[Change], *, now_ms: int) -> None:
        """Handle a committed batch. The scheduler runs after a short time without changes."""
        for change in changes:
            self._mark_affected_services(change)
        if self.schedule_ms is None:
            self._debouncing_since_ms = now_ms
            self.schedule_ms = now_ms + DEBOUNCE_MS
        elif now_ms - self._debouncing_since_ms > LATENCY_MAX_MS:
            self.schedule_ms = now_ms
        else:
            self.schedule_ms = now_ms + DEBOUNCE_MS

    # -- output ------------------------------------------------------------------------------------

    def work(self, *, now_ms: int) -> list[Change]:
        """Run all control loops once, and return the changed objects."""
        draft = self.store.copy()
        latest_changes = dict[tuple[type, str], Change]()

        def put(changes: Iterable[Change]) -> None:
            for change in changes:
                draft.put(change)
                latest_changes[type(change), change[0]] = (
                    change  # the first field is its name or id
                )
                self._mark_affected_services(change)

        put(self.orders)
        put(self._update_node_statuses(draft, now_ms))
        put(self._apply_reports(draft, now_ms))
        put(self.restarts.due(draft, now_ms=now_ms))
        changed_names = self.looks
        self.looks = {}
        affected_services = [
            service
            for service in draft.services.values()
            if service.name in changed_names or service.name in self.updaters
        ]
        for service in affected_services:
            put(reconcile(service, draft, self.restarts, self._new_id, now_ms=now_ms))
            put(self._run_updater(service, draft, now_ms))
        put(self._allocate_tasks(draft))
        put(self._run_scheduler(draft, now_ms))
        put(reap(draft))
        self.orders = []
        return list(latest_changes.values())

    def next_ms(self, now_ms: int) -> int | None:
        """Return the time at which the control loops must run again if no input arrives earlier."""
        times = [
            self.schedule_ms,
            self.restarts.next_ms(now_ms),
            *(updater.next_ms(now_ms) for updater in self.updaters.values()),
        ]
        times += list(self.deadline_ms.values())
        return min((max(time_ms, now_ms) for time_ms in times if time_ms is not None), default=None)

    # -- the loops ---------------------------------------------------------------------------------

    def _mark_affected_services(self, change: Change) -> None:
        """Mark the services that a change affects. A changed node affects all services."""
        if isinstance(change, Task):
            self.looks[change.service] = None
        elif isinstance(change, Service):
            self.looks[change.name] = None
        elif not isinstance(change, Removed):
            self.looks |= dict.fromkeys(self.store.services)

    def _update_node_statuses(self, draft: Store, now_ms: int) -> list[Change]:
        """Mark nodes that have sent a heartbeat as ready, and nodes that have not sent one for too
        long as down.
        """
        changes: list[Change] = [
            draft.nodes[name]._replace(status="ready") for name in self.alive if name in draft.nodes
        ]
        for name, time_ms in list(self.deadline_ms.items()):
            if time_ms <= now_ms:
                del self.deadline_ms[name]
                changes.append(draft.nodes[name]._replace(status="down"))
        self.alive.clear()
        return changes

    def _apply_reports(self, draft: Store, now_ms: int) -> list[Change]:
        """Apply the reported states. A state only goes forward, so outdated reports are ignored."""
        changes: list[Change] = []
        for task_id, (state, message) in self.reports.items():
            task = draft.tasks.get(task_id)
            if task is None or STATES[state] <= STATES[task.state]:
                continue
            if state in {"failed", "rejected"}:
                self.failures.add(task, now_ms=now_ms)
            changes.append(task._replace(state=state, message=message, since_ms=now_ms))
        self.reports.clear()
        return changes

    def _run_updater(self, service: Service, draft: Store, now_ms: int) -> list[Change]:
        """Start, continue or cancel the update of a service."""
        service = draft.services[service.name]
        updater = self.updaters.get(service.name)
        if updater is not None and (
            updater.is_done
            or (updater.version, updater.replicas) != (service.version, service.replicas)
        ):
            del self.updaters[service.name]
            updater = None
        if service.status in PAUSED:
            return []
        if updater is None:
            places = find_outdated_places(service, draft)
            is_in_progress = service.status in {"updating", "rollback_started"}
            if not places and not is_in_progress:
                return []
            updater = self.updaters[service.name] = Updater(service, places, self.restarts)
        return updater.step(draft, self._new_id, now_ms=now_ms)

    def _allocate_tasks(self, draft: Store) -> list[Change]:
        """Allocate the network resources of committed tasks, so that they can be scheduled."""
        new_tasks = [
            task
            for task in draft.tasks.values()
            if task.state == "new" and task.task_id in self.store.tasks
        ]
        return [
            task._replace(state="pending", message="pending task scheduling") for task in new_tasks
        ]

    def _run_scheduler(self, draft: Store, now_ms: int) -> list[Change]:
        self.decisions = []
        if self.schedule_ms is None or now_ms < self.schedule_ms:
            return []
        self.schedule_ms = None
        self.decisions = Round(draft, now_ms=now_ms, failures=self.failures).decide()
        return list(find_changed_tasks(self.decisions, draft))

    def _new_id(self) -> str:
        self._serial += 1
        return f"t{self._serial}"


def drop_no_op_changes(changes: Iterable[Change], store: Store) -> list[Change]:
    """Return only the changes that differ from the store, so that the log has no empty entries."""
    real_changes: list[Change] = []
    for change in changes:
        table = {Service: store.services, Task: store.tasks}.get(type(change), store.nodes)
        if isinstance(change, Removed) or table.get(change[0]) != change:  # type: ignore[attr-defined]  # three tables of three kinds of object
            real_changes.append(change)
    return real_changes

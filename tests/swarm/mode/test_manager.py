"""Test the leader's loops with random events: after each, all invariants hold, and finally the
desired state is reached.
"""

from hypothesis import Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from k8sedu.swarm.mode.manager import DEBOUNCE_MS, LATENCY_MAX_MS, Manager, drop_no_op_changes
from k8sedu.swarm.mode.pipeline import NodeInfo
from k8sedu.swarm.mode.service import ACTIONS, ORDERS, Service, Spec, Update
from k8sedu.swarm.mode.store import Node, Store, encode_batch
from k8sedu.swarm.mode.task import STATES, Task

NODES = ("n1", "n2", "n3")


def settle(store: Store, manager: Manager, now_ms: int) -> int:
    """Run the leader's loops until no immediate work is left, and return the number of batches."""
    for count in range(60):
        changes = drop_no_op_changes(manager.work(now_ms=now_ms), store)
        if not changes:
            return count
        store.apply(encode_batch(changes))
        manager.handle_commit(changes, now_ms=now_ms)
        manager.schedule_ms = now_ms  # the debounce has its own test
    raise AssertionError("the leader never comes to rest")


class Leader(RuleBasedStateMachine):
    """A leader, its store, three nodes that follow its orders, and random problems."""

    def __init__(self) -> None:
        super().__init__()
        self.store, self.now_ms = Store(), 0
        for name in NODES:
            self.store.put(Node(name, 4_000, 8_000))
        self.store.put(
            Service("web", Spec("web:1", cpu_millicores=700, max_replicas_per_node=3), replicas=4)
        )
        self.manager = Manager(self.store, now_ms=0)
        self.silent: set[str] = set()
        self.seen: dict[str, int] = {}

    @rule(ms=st.sampled_from([10, 700, 5_000, 16_000]))
    def time_passes(self, ms: int) -> None:
        """Running nodes send heartbeats; then the leader works."""
        self.now_ms += ms
        for name in NODES:
            if name not in self.silent:
                self.manager.heartbeat(name, now_ms=self.now_ms)
        settle(self.store, self.manager, self.now_ms)

    @rule(name=st.sampled_from(NODES))
    def a_node_falls_silent_or_speaks_again(self, name: str) -> None:
        """A node fails or returns without notifying the leader."""
        self.silent ^= {name}

    @rule(fails=st.booleans())
    def nodes_do_what_they_are_told(self, fails: bool) -> None:
        """Every task moves to its next state; one of the running tasks may fail."""
        for task in [
            task
            for task in self.store.tasks.values()
            if task.is_active and task.node not in self.silent
        ]:
            state = next_state(task)
            if fails and task.state == "running":
                state, fails = "failed", False
            self.manager.report(task.task_id, state, "")
        settle(self.store, self.manager, self.now_ms)

    @rule(order=st.sampled_from(ORDERS), action=st.sampled_from(ACTIONS), at_once=st.integers(0, 2))
    def somebody_updates(self, order: str, action: str, at_once: int) -> None:
        """Update the service to a new version."""
        service = self.store.services["web"]
        config = Update(parallelism=at_once, order=order, failure_action=action)
        self.manager.order(
            [
                service._replace(update=config).updated(
                    service.spec._replace(image=f"web:{service.newest + 1}")
                )
            ]
        )
        settle(self.store, self.manager, self.now_ms)

    @rule(replicas=st.integers(0, 6))
    def somebody_scales(self, replicas: int) -> None:
        """Increase or decrease the number of replicas."""
        self.manager.order([self.store.services["web"]._replace(replicas=replicas)])
        settle(self.store, self.manager, self.now_ms)

    @precondition(lambda self: self.now_ms > 0)
    @rule()
    def the_leader_dies(self) -> None:
        """Replace the leader by a new one that only has the store."""
        self.manager = Manager(self.store, now_ms=self.now_ms)
        settle(self.store, self.manager, self.now_ms)

    @invariant()
    def states_go_forwards(self) -> None:
        """A task's state never goes back, and a removed task never returns."""
        for task_id, task in self.store.tasks.items():
            assert STATES[task.state] >= self.seen.get(task_id, 0), task
            self.seen[task_id] = STATES[task.state]

    @invariant()
    def nodes_hold_what_they_can(self) -> None:
        """The reservations of a node's tasks fit, and it never exceeds the maximum number of
        replicas per node.
        """
        infos = {name: NodeInfo(node) for name, node in self.store.nodes.items()}
        for task in self.store.tasks.values():
            if task.is_active:
                infos[task.node].add(task)
        assert all(
            info.cpu_millicores >= 0 and info.by_service.get("web", 0) <= 3
            for info in infos.values()
        )

    @invariant()
    def a_slot_is_wanted_once_in_a_version(self) -> None:
        """If a slot has two desired tasks, they belong to different versions."""
        wanted = [(task.slot, task.version) for task in self.store.tasks.values() if task.is_wanted]
        assert len(wanted) == len(set(wanted))

    def teardown(self) -> None:
        """Let all nodes run and follow their orders; then the desired state is reached.

        There are two exceptions: the update was paused, or with start-first the old tasks fill the
        nodes. Then each new task reports that there is no suitable node, and a user must solve
        this.
        """
        self.silent.clear()
        for _ in range(45):
            self.time_passes(ms=5_000)
            self.nodes_do_what_they_are_told(fails=False)
        service = self.store.services["web"]
        stuck = [
            task.message
            for task in self.store.tasks.values()
            if task.state == "pending" and task.is_wanted
        ]
        if stuck:
            assert service.update.order == "start-first"
            assert all(message.startswith("no suitable node (") for message in stuck)
            return
        running = [
            task for task in self.store.tasks.values() if task.state == task.desired == "running"
        ]
        assert len({task.slot for task in running}) == service.replicas
        if service.status not in {"paused", "rollback_paused"}:
            assert len(running) == service.replicas
            assert {task.version for task in running} <= {service.version}


def next_state(task: Task) -> str:
    """Return the next state that a node reports."""
    if not task.is_wanted:
        return "shutdown"
    if task.state == "ready" and task.desired == "ready":
        return "ready"
    order = list(STATES)
    return task.state if task.state == "running" else order[order.index(task.state) + 1]


Leader.TestCase.settings = settings(
    max_examples=8,
    stateful_step_count=12,
    deadline=None,
    phases=[Phase.explicit, Phase.reuse, Phase.generate],
)
"""Shrinking is disabled because it takes minutes here; a failure prints its steps."""

TestLeader = Leader.TestCase


def test_the_scheduler_waits_until_it_is_quiet_but_not_for_ever() -> None:
    """The scheduler runs 50 ms after the last batch or, if batches keep arriving, after one
    second.
    """
    manager = Manager(Store(), now_ms=0)
    manager.work(now_ms=0)  # the first run, which is immediate
    due = []
    for now_ms in (1_000, 1_040, *range(1_080, 2_100, 40)):
        manager.handle_commit([], now_ms=now_ms)
        due.append(manager.schedule_ms)
    assert due[:2] == [1_000 + DEBOUNCE_MS, 1_040 + DEBOUNCE_MS]
    assert due[-1] is not None
    assert due[-1] <= 1_000 + LATENCY_MAX_MS + 80


def test_a_node_is_unknown_to_a_new_leader_and_down_after_six_heartbeats() -> None:
    """A known node is marked as down after fifteen seconds without a heartbeat; a new leader waits
    twice as long.
    """
    store = Store()
    store.put(Node("n1"))
    store.put(Node("n2"))
    manager = Manager(store, now_ms=0)
    settle(store, manager, 0)
    assert {node.status for node in store.nodes.values()} == {"unknown"}
    manager.heartbeat("n1", now_ms=1_000)
    settle(store, manager, 1_000)
    assert [node.status for node in store.nodes.values()] == ["ready", "unknown"]
    settle(store, manager, 15_999)
    assert store.nodes["n1"].status == "ready"
    settle(store, manager, 16_000)
    assert [node.status for node in store.nodes.values()] == ["down", "unknown"]
    settle(store, manager, 30_000)
    assert store.nodes["n2"].status == "down"

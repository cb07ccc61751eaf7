"""Swarm mode in simulated time: managers on Raft, the leader's control loops, nodes with
containers, and user commands.

Each batch of decisions becomes one log entry and takes effect when a majority has stored it. Only
then do the nodes get their assignments. So without a majority, there are no new decisions, but
existing containers keep running, because nodes need managers only for new assignments. When a
majority is back, the new leader has the full state in its copy of the log, waits for the nodes'
heartbeats, and continues.

Here, managers are separate machines without tasks (availability drain, as recommended for larger
clusters).

An *order* is a user's command, such as `docker service scale`. The *scribe* records the steps of
the trace, and the *ledger* translates Swarm's services and tasks into the scribe's jobs.

Source: moby/swarmkit, manager/manager.go, manager/state/raft (ticks of one second, elections after
10 to 20, PreVote and CheckQuorum).
Left out: promoting and demoting managers, certificates, and lost messages between managers and
nodes.
"""

from collections.abc import Iterable, Mapping
from typing import Any

import simpy

from k8sedu.errors import choices
from k8sedu.host.memory_guard import watch_memory
from k8sedu.limits import SERVERS
from k8sedu.loading.suggestions import expected
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.sim.replicas import Replicas
from k8sedu.sim.faults import Fault
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream
from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.mode.manager import Manager, drop_no_op_changes
from k8sedu.swarm.mode.service import Service
from k8sedu.swarm.mode.store import Change, Node, Store, batches, encode_batch, read
from k8sedu.swarm.mode.task import STATES, Task
from k8sedu.swarm.sim.agents import Agent
from k8sedu.swarm.sim.classic import check_faults
from k8sedu.swarm.sim.frames import Frames
from k8sedu.swarm.sim.ledger import Ledger, add_versioned_jobs
from k8sedu.swarm.sim.orders import Order
from k8sedu.trace import Trace
from k8sedu.workload.cluster import Cluster
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.resources import Resources
from k8sedu.workload.sim import Scribe

RAFT = Config(
    election_ticks_min=10,
    election_ticks_max=20,
    heartbeat_ticks=1,
    pre_vote=True,
    check_quorum=True,
)
SETTINGS: dict[str, Any] = {
    "managers": 3,
    "tick_ms": 1_000,
    "prepare_ms": 600,
    "start_ms": 200,
    "tells_states": False,
    "user": "ann",
}
"""The number of managers, the duration of a Raft tick, the times to pull an image and to start a
container, whether each change of a task's state is recorded as a step, and the owner of the
services.
"""
NO_LEADER = (
    "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few"
    " managers are online. Make sure more than half of the managers are online."
)
RETRY_US = 1_000_000
ASSIGNMENT_DELAY_US = (300, 1_000)


def settings(**more: Any) -> dict[str, Any]:
    """Return all settings of a run.

    Raises:
        SwarmError: a setting is unknown, or there is no manager.
    """
    for name in more:
        if name not in SETTINGS:
            hint = expected(name, SETTINGS, also=("seed", "duration_ms", "faults", "frames"))
            raise SwarmError(f"unknown setting {name!r}{hint}")
    all_settings = {**SETTINGS, **more}
    SERVERS.check("managers", all_settings["managers"])
    return all_settings


def jobs_of(orders: Iterable[Order], machines: tuple[Machine, ...]) -> dict[str, Job]:
    """Return the planned services as jobs, with all possible versions."""
    jobs = dict[str, Job]()
    versions = dict[str, int]()
    for order in orders:
        service = order.service
        if service is not None:
            request = Resources(service.spec.cpu_millicores, service.spec.memory_bytes)
            tasks = len(machines) if service.mode == "global" else max(service.replicas, 1)
            jobs[service.name] = Job(
                service.name, SETTINGS["user"], request, tasks, arrival_ms=order.at_ms
            )
        if order.kind == "update":
            versions[order.target] = versions.get(order.target, 0) + 1
    return add_versioned_jobs(
        jobs, {name: count for name, count in versions.items() if name in jobs}
    )


def run(world: World, orders: list[Order], faults: tuple[Fault, ...], *, duration_ms: int) -> Trace:
    """Run the simulation; for the arguments, see `k8sedu.swarm.simulate_services`.

    Raises:
        SwarmError: a fault or command names an unknown object, or the duration is 0.
    """
    check_faults(faults, known=[*world.replicas.members, *world.agents], duration_ms=duration_ms)
    _check_orders(orders, world)
    world.start()
    for order in orders:
        world.env.process(world.submit_order(order))
    for fault in faults:
        world.env.process(world.happen(fault))
    with world.scribe.recorder.running(duration_ms * 1_000, lambda: world.env.now):
        world.env.run(until=duration_ms * 1_000)
    world.note("end", "", {})
    return world.scribe.recorder.trace()


def _check_orders(orders: list[Order], world: World) -> None:
    service_names = [order.target for order in orders if order.kind == "create"]
    for order in orders:
        names = list(world.agents) if order.kind == "drain" else service_names
        kind = "node" if order.kind == "drain" else "service"
        if order.target not in names:
            hint = choices(names, nothing=f"there are no {kind}s")
            raise SwarmError(f"{order.text!r} names the unknown {kind} {order.target!r}{hint}")


class World:
    """All components of a run."""

    def __init__(
        self,
        machines: tuple[Machine, ...],
        jobs: dict[str, Job],
        recorder: Recorder,
        chosen: dict[str, Any],
    ) -> None:
        self.env = simpy.Environment(initial_time=0)
        self.chosen = chosen
        """The settings of the run."""
        names = [f"manager-{number}" for number in range(1, chosen["managers"] + 1)]
        self.replicas = Replicas(
            self.env,
            names,
            machine=Store,
            seed=recorder.seed,
            config=RAFT,
            tick_us=chosen["tick_ms"] * 1_000,
        )
        self.replicas.on_applied = self._handle_applied_entry
        self.replicas.on_event = self._handle_raft_event
        self.manager: Manager | None = None
        """The control loops of the leader. Without a leader, this is None and `leader` is empty."""
        self.leader = ""
        self.view = Store()
        """The state as the latest leader knows it."""
        self.agents = {
            machine.name: Agent(machine.name, self, stream(recorder.seed, "agent", machine.name))
            for machine in watch_memory(machines)
        }
        self.machines = {machine.name: machine for machine in machines}
        self.luck = stream(recorder.seed, "tell")
        """The random generator for the delays of assignments."""
        self.scribe = Scribe(recorder, Cluster(machines), actor="scheduler")
        self.ledger = Ledger(self.scribe, jobs, list(self.machines))
        self.frames = Frames(self)
        self.seen: dict[str, Task] = {}
        """Task id → the task as it was last committed."""
        self.seen_services: dict[str, Service] = {}
        self.verdicts: dict[str, dict[str, str]] = {}
        """Task id → node → why the scheduler rejected it. Kept until the decision is committed."""
        self.in_flight = 0
        """The number of batches that are proposed, but not applied yet."""
        self._kicks = 0

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        return int(self.env.now)

    @property
    def now_ms(self) -> int:
        """The simulated time in milliseconds."""
        return self.now_us // 1_000

    def start(self) -> None:
        """Start all components. The first manager becomes the leader through `docker swarm init`,
        and the nodes join.
        """
        self.replicas.start()
        first = self.replicas.members["manager-1"]
        self.env.process(self._init_swarm(first.name))
        for agent in self.agents.values():
            self.env.process(agent.call())
        self.note("start", "", {"managers": len(self.replicas.members), "nodes": len(self.agents)})

    def _init_swarm(self, name: str) -> Any:
        yield self.env.timeout(1_000)
        if self.replicas.members[name].is_up:
            self.replicas.campaign(name)
        yield self.env.timeout(50_000)
        self.replicas.propose(
            encode_batch([self._make_node(machine) for machine in self.machines.values()])
        )

    def _make_node(self, machine: Machine) -> Node:
        labels = tuple((str(key), str(value)) for key, value in machine.attributes.items())
        return Node(
            machine.name,
            machine.capacity.cpu_millicores,
            machine.capacity.memory_bytes,
            labels=labels,
        )

    # -- the leader --------------------------------------------------------------------------------

    def kick(self, delay_us: int = 0) -> None:
        """Make the leader process its input after a delay."""
        self._kicks += 1
        self.env.process(self._run_control_loops(delay_us, self.manager, self._kicks))

    def _run_control_loops(self, delay_us: int, manager: Manager | None, _kick: int) -> Any:
        """Propose the leader's changes, or if there are none, wait for its next deadline."""
        yield self.env.timeout(delay_us)
        # The leader may have changed meanwhile. If batches are in flight, the last one kicks again.
        if manager is None or manager is not self.manager or self.in_flight:
            return
        changes = drop_no_op_changes(manager.work(now_ms=self.now_ms), manager.store)
        self.verdicts |= {
            decision.task.task_id: decision.verdicts for decision in manager.decisions
        }
        if changes:
            lines = [encode_batch(batch) for batch in batches(changes)]
            self.in_flight = len(lines)
            for line in lines:
                self.replicas.propose(line)
            return
        due_ms = manager.next_ms(self.now_ms)
        if due_ms is not None:
            self.env.process(
                self._run_control_loops(max(1_000, due_ms * 1_000 - self.now_us), manager, 0)
            )

    def _handle_applied_entry(self, name: str, _index: int, data: str, _outcome: object) -> None:
        """Handle an entry that a server has applied. Entries take effect in the cluster when the
        leader applies them.
        """
        if name != self.leader and self.manager is not None:
            return
        # A newly elected leader applies entries before its control loops have started.
        if self.manager is None and name != self.replicas.leader:
            return
        changes = read(data)
        self._observe_changes(changes)
        if self.manager is not None:
            self.in_flight = max(0, self.in_flight - 1)
            self.manager.handle_commit(changes, now_ms=self.now_ms)
            if not self.in_flight:
                self.kick()

    def _handle_raft_event(self, name: str, kind: str, detail: Mapping[str, Any]) -> None:
        if kind == "become_leader":
            member = self.replicas.members[name]
            term = detail.get("term", member.node.term)
            self.env.process(self._start_leading(name, member.epoch, member.node.last_index, term))
        elif kind == "become_follower" and name == self.leader:
            self._lose_leader(name, "manager_resigned")

    def _start_leading(self, name: str, epoch: int, index: int, term: int) -> Any:
        """Start a new leader after it has applied all entries of its predecessors."""
        member = self.replicas.members[name]
        # The epoch changes if the server crashes in the meantime.
        while (
            member.epoch == epoch
            and member.node.role == "leader"
            and member.node.last_applied < index
        ):
            yield self.env.timeout(1_000)
        if member.epoch != epoch or member.node.role != "leader":
            return
        store = member.machine
        assert isinstance(store, Store)
        self.leader = name
        self.view = store
        self.in_flight = 0
        self.manager = Manager(store, now_ms=self.now_ms)
        self._observe_changes([*store.services.values(), *store.tasks.values()])
        self.note("become_leader", name, {"term": term, "tasks": len(store.tasks)})
        self.kick()

    def _lose_leader(self, name: str, kind: str) -> None:
        self.manager = None
        self.leader = ""
        self.in_flight = 0
        running = sum(1 for _ in self.scribe.cluster.placed())
        self.note(kind, name, {"running": running, "quorum": self.replicas.has_quorum})

    # -- committed changes -------------------------------------------------------------------------

    def _observe_changes(self, changes: Iterable[Change]) -> None:
        """Record the changes and send them to the nodes."""
        for change in changes:
            if isinstance(change, Task):
                self._observe_task(change)
            elif isinstance(change, Service):
                self._observe_service(change)
            elif isinstance(change, Node) and change.status != "ready":
                self.note("node_" + change.status, change.name, {})

    def _observe_task(self, task: Task) -> None:
        """Record how a committed task differs from its last state, and send it to its node."""
        old = self.seen.get(task.task_id)
        self.seen[task.task_id] = task
        if old == task:
            return
        if old is None and not task.is_over:
            self.ledger.record_new_task(task)
        if task.state == "assigned" and (old is None or old.state != "assigned"):
            self.ledger.record_assignment(self.now_us, task, self.verdicts.pop(task.task_id, {}))
        elif (
            task.state == "pending"
            and old is not None
            and old.message != task.message
            and task.task_id in self.verdicts
        ):
            # The scheduler has a new reason why no node is suitable.
            self.ledger.record_refusal(self.now_us, task, self.verdicts.pop(task.task_id))
        if not task.is_wanted and STATES[task.state] < STATES["assigned"]:
            self.ledger.record_cancellation(task)
        if self.chosen["tells_states"] and old is not None and task.state != "assigned":
            self._record_state_change(old, task)
        if task.node:
            self.env.process(self._send_assignment(task))

    def _record_state_change(self, old: Task, task: Task) -> None:
        detail = {
            "task": task.name,
            "id": task.task_id,
            "version": task.version,
            "state": task.state,
            "desired": task.desired,
        }
        if old.state != task.state:
            self.note("task_state", task.node, {**detail, "message": task.message})
        elif old.desired != task.desired:
            self.note("desired_state", task.node, detail)

    def _observe_service(self, service: Service) -> None:
        old = self.seen_services.get(service.name)
        self.seen_services[service.name] = service
        if old is None or (old.version < service.version and service.status != "rollback_started"):
            self.ledger.record_submission(
                self.now_us, service, "create" if old is None else "update"
            )
        if old is not None and old.status != service.status and service.status:
            detail = {
                "service": service.name,
                "status": service.status,
                "message": service.message,
                "version": service.version,
            }
            self.note("update_status", service.name, detail)
        if old is not None and old.replicas != service.replicas:
            self.note(
                "scale", service.name, {"service": service.name, "replicas": service.replicas}
            )

    def _send_assignment(self, task: Task) -> Any:
        """Send a task's desired state to its node."""
        yield self.env.timeout(self.luck.randint(*ASSIGNMENT_DELAY_US))
        self.agents[task.node].receive_assignment(self.seen[task.task_id])

    # -- reports of nodes --------------------------------------------------------------------------

    def running(self, task: Task) -> None:
        """Handle the start of a container."""
        self.note(
            "task_running",
            task.node,
            {"task": task.name, "id": task.task_id, "version": task.version},
        )

    def stopped(self, task: Task, state: str, message: str) -> None:
        """Handle the end of a container."""
        del message
        self.frames.mark(self)
        self.ledger.record_end(self.now_us, task, state)

    # -- commands and faults -----------------------------------------------------------------------

    def submit_order(self, order: Order) -> Any:
        """Send a user's command to the leader, and retry until it is committed."""
        yield self.env.timeout(order.at_ms * 1_000)
        was_refused = False
        while True:
            manager = self.manager
            # Wait for a leader, and for the command's target, whose creation may be uncommitted.
            if manager is None or (
                order.kind != "create"
                and order.target not in {**self.view.services, **self.view.nodes}
            ):
                if not was_refused and manager is None:
                    self.note(
                        "order_refused",
                        self.chosen["user"],
                        {"order": order.text, "message": NO_LEADER},
                    )
                was_refused = True
                yield self.env.timeout(RETRY_US)
                continue
            try:
                change = compute_order_change(order, manager.store)
            except SwarmError as error:
                self.note(
                    "order_refused",
                    self.chosen["user"],
                    {"order": order.text, "message": str(error)},
                )
                return
            manager.order([change])
            self.kick()
            yield self.env.timeout(RETRY_US)
            # Only a change of leader can lose the command.
            if self.manager is manager or _is_committed(order, change, self.view):
                return

    def happen(self, fault: Fault) -> Any:
        """Apply a planned fault."""
        yield self.env.timeout(fault.at_us)
        name = fault.arguments.node
        if name in self.replicas.members:
            self._apply_manager_fault(name, fault.kind)
            return
        agent = self.agents[name]
        if fault.kind == "crash" and agent.is_up:
            agent.crash()
            self.frames.mark(self)
            self.ledger.machine_down(self.now_us, name)
        elif fault.kind == "restart" and not agent.is_up:
            tasks = self.view.tasks.values()
            agent.restart([task for task in tasks if task.node == name and not task.is_over])
            self.frames.mark(self)
            self.scribe.machine_up(self.now_us, name)

    def _apply_manager_fault(self, name: str, kind: str) -> None:
        member = self.replicas.members[name]
        if kind == "crash" and member.is_up:
            was_leader = name == self.leader
            self.replicas.crash(name)
            if was_leader:
                # The frame of the next step must already show that there is no leader.
                self.manager = None
                self.leader = ""
                self.in_flight = 0
            self.note(
                "manager_down", name, {"leader": was_leader, "quorum": self.replicas.has_quorum}
            )
            if was_leader:
                self._lose_leader(name, "leader_lost")
        elif kind == "restart" and not member.is_up:
            self.replicas.restart(name)
            self.note("manager_up", name, {"quorum": self.replicas.has_quorum})

    # -- the trace ---------------------------------------------------------------------------------

    def note(self, kind: str, actor: str, detail: dict[str, Any]) -> None:
        """Record a step that is specific to swarm mode."""
        self.frames.mark(self)
        self.scribe.note(self.now_us, kind, actor, detail)


def compute_order_change(order: Order, store: Store) -> Change:
    """Return the service or node as it is after the command.

    Raises:
        SwarmError: there is no previous version for a rollback, or a different service uses the
            port; the message is Docker's.
    """
    if order.kind == "drain":
        return store.nodes[order.target]._replace(availability=order.availability)
    if order.kind == "create":
        assert order.service is not None
        _check_ports(order.service, store)
        return order.service
    service = store.services[order.target]
    if order.kind == "scale":
        assert order.replicas is not None
        return service._replace(replicas=order.replicas).checked()
    if order.kind == "rollback":
        return service.rolled_back("manually requested rollback")
    service = service._replace(update=service.update._replace(**dict(order.config)))
    return service.updated(service.spec._replace(**dict(order.spec))).checked()


def _check_ports(service: Service, store: Store) -> None:
    """Raise an error if a different service in the cluster already uses an ingress port."""
    for port in service.spec.ports:
        for other in store.services.values():
            # An ingress port is open on every node. Only two host ports can share a number.
            used_ports = [
                other_port.published
                for other_port in other.spec.ports
                if "ingress" in {other_port.mode, port.mode}
            ]
            if other.name != service.name and port.published in used_ports:
                raise SwarmError(
                    f"port '{port.published}' is already in use by service '{other.name}' as an"
                    f" {port.mode} port"
                )


def _is_committed(order: Order, change: Change, store: Store) -> bool:
    """Return whether a command was committed even though the leader that received it has failed."""
    if isinstance(change, Node):
        return store.nodes[order.target].availability == order.availability
    service = store.services.get(order.target)
    return (
        isinstance(change, Service)
        and service is not None
        and (service.newest, service.replicas) == (change.newest, change.replicas)
    )

"""Reads the moments of the picture of a Service from a run of `kube.proxy.simulate`.

In the model, a connection arrives at the instant at which it is opened. To make it visible, its dot
leaves a little earlier and arrives at that instant, so every count agrees with the run. A dot never
leaves before the node's last sync, because it must pass the rule that really chose its Pod.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.errors import choices
from k8sedu.kube.proxy.example_service import (
    ADDRESS,
    EXAMPLE,
    OUTSIDE,
    Topology,
    addresses_on,
    topology_of,
)
from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.frames import PodFrame, ServiceFrame, frame_of
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.service.labels import label_moments
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Count,
    Flight,
    Origin,
    OtherNode,
    PodFacts,
    Routing,
    Rules,
    ServiceFacts,
    State,
)
from k8sedu.sim.faults import read_faults
from k8sedu.trace import Frozen, Step, Trace

DOTS = 3
"""The usual number of dots that are on their way from one client."""
LONGEST_FLIGHT_US = 600_000
NEW_SOURCE = ("MASQUERADE", "SNAT", "connects")
"""Actions after which the Pod no longer sees the client's address."""
LOST = frozenset(("lost", "dropped", "rejected", "refused"))


def pictured(trace: Trace) -> tuple[Step, ...]:
    """Return the steps of a run of `kube.proxy.simulate`.

    Raises:
        WalkError: the trace is not a run of `kube.proxy.simulate`, or has no frames.
    """
    if trace.system != "kube.proxy" or not len(trace):
        raise WalkError(
            f"got a trace of {trace.system!r}, expected a trace from kube.proxy.simulate with"
            " frames"
        )
    if trace[0].frame is None:
        raise WalkError("the run has no frames; simulate the run again with frames=True.")
    return tuple(trace)


def lost(trace: Trace) -> list[Step]:
    """Return the lost requests."""
    return [step for step in trace if step.kind == "request" and step.detail.outcome in LOST]


class Moment(NamedTuple):
    """A step that changes the picture, and the picture after it."""

    step: Step
    routing: Routing


def moments(trace: Trace, node: str | None = None) -> list[Moment]:
    """Return the steps of a run that change its picture, seen from one node. By default, this is
    the node that lost the most connections.

    Raises:
        WalkError: the trace is not a run of `kube.proxy.simulate` with frames, or has no such node.
    """
    steps = pictured(trace)
    reader = _Reader(trace, _viewpoint(trace, node))
    found: list[Moment] = []
    for step in steps:
        routing = reader.read(step)
        if not step.time_us and step.kind in {"synced", "connection_opened"} and len(found) < 2:
            # The first syncs and connections set the stage, and are one step together.
            found = [Moment(step._replace(kind="begin"), routing._replace(acting=""))]
        elif step.kind == "end" or not found or _differ(routing, found[-1].routing):
            found.append(Moment(step, routing))
    _add_lines(found, trace)
    labels = label_moments([routing for _, routing in found])
    found = [Moment(step, routing._replace(labels=labels)) for step, routing in found]
    return list(_with_flights(found, trace.parameters))


def _add_lines(shown: list[Moment], trace: Trace) -> None:
    """Give the step of each line of the script the detail `script_line`. A line without a step of
    its own, such as `scale`, gets a moment before its effects.
    """
    place = 1
    for line in read_faults(trace.parameters.plan, SYSTEM):
        words = FAULTS[line.kind].words(line)
        place = bisect_left(shown, line.at_us, place, key=lambda moment: moment.step.time_us)
        own = line.at_us, line.kind, line.arguments.get("pod")
        later = [(step.time_us, step.kind, step.actor) for step, _ in shown[place:]]
        if own in later:
            place += later.index(own)
            step, routing = shown.pop(place)
        else:
            step, routing = shown[place - 1]
            step = step._replace(time_us=line.at_us, kind="line", actor="", detail=Frozen())
            routing = routing._replace(acting="", ended=None)
        step = step._replace(detail=Frozen(step.detail, script_line=words))
        shown.insert(place, Moment(step, routing))
        place += 1


def cut_moments(
    shown: Sequence[Moment], *, start_ms: float | None, end_ms: float | None
) -> list[Moment]:
    """Return the moments of a period, with a beginning and an end of its own."""
    last_us = shown[-1].step.time_us
    end_us = last_us if end_ms is None else min(round(1_000 * end_ms), last_us)
    start_us = min(round(1_000 * (start_ms or 0)), end_us)
    past = [shown[0], *(each for each in shown[1:] if each.step.time_us <= end_us)]
    first = bisect_left(past, start_us, 1, key=lambda moment: moment.step.time_us)

    def hold(moment: Moment, kind: str, time_us: int) -> Moment:
        step = moment.step._replace(time_us=time_us, kind=kind, detail=Frozen())
        return Moment(step, moment.routing._replace(acting="", ended=None))

    middle = (each for each in past[first:] if each.step.kind != "end")
    return [hold(past[first - 1], "begin", start_us), *middle, hold(past[-1], "end", end_us)]


def _viewpoint(trace: Trace, node: str | None) -> str:
    nodes = list(frame_of(trace[-1]).nodes)
    if node is None:
        given = trace.parameters
        if given.get("outside_per_s") and not given.get("external_policy"):
            return str(nodes[0])  # without a policy, all outside traffic enters here
        losses = Counter(step.detail.node for step in lost(trace))
        return str(max(nodes, key=lambda name: losses[name]))
    if node not in nodes:
        raise WalkError(f"node {node!r} is not in the run{choices(nodes, nothing='')}")
    return node


def _differ(one: Routing, other: Routing) -> bool:
    return one._replace(acting="", ended=None) != other._replace(acting="", ended=None)


def _read_service_facts(parameters: Frozen, topology: Topology) -> ServiceFacts:
    has_node_port = parameters.get("outside_per_s") or parameters.get("external_policy")
    node_port = topology.node_port if has_node_port else 0
    is_internal_local = parameters.internal_policy == "Local"
    is_external_local = parameters.get("external_policy") == "Local"
    return ServiceFacts(
        topology.name,
        topology.namespace,
        topology.selector,
        port=topology.port,
        target_port=str(topology.target_port),
        port_name=topology.port_name,
        protocol=parameters.protocol,
        node_port=node_port,
        publishes_unready=topology.publishes_unready,
        affinity_seconds=parameters.affinity_seconds,
        is_internal_local=is_internal_local,
        is_external_local=is_external_local,
    )


class _Reader:
    """Follows a run step by step, and adds what its frames lack: counts and replaced Pods."""

    def __init__(self, trace: Trace, node: str) -> None:
        given = trace.parameters
        self.node = node
        self.mode = given.mode
        self.scheduler = given.scheduler
        self.topology = topology_of(given)
        self.service = _read_service_facts(given, self.topology)
        self.silent: tuple[Origin, ...] = () if given.requests_per_s else ("client", "others")
        """The origins that open no connections in this run."""
        if not given.get("outside_per_s"):
            self.silent += ("outside",)
        self.first_ips = {pod.ip for pod in frame_of(trace[0]).pods.values()}
        self.pods: dict[str, PodFacts] = {}
        self.counts: Counter[Count] = Counter()
        self.sent: Counter[str] = Counter()
        self.lost: Counter[str] = Counter()
        self.balanced: dict[str, tuple[str, ...]] = {}
        """Node → the endpoints that were ready at its last sync."""
        self.synced: dict[str, Frozen] = {}
        """Node → the detail of its last sync."""
        self.state: Routing | None = None

    def read(self, step: Step) -> Routing:
        """Return the picture after the next step."""
        connection = None
        if step.kind == "request" and self.state is not None:
            connection = connection_in(step, self.node, self.topology)
            self._count(step, connection)
        else:
            self.state = self._state(step)
        others = tuple(
            node._replace(
                sent=None if "others" in self.silent else self.sent[node.name],
                lost=self.lost[node.name],
            )
            for node in self.state.others
        )
        return self.state._replace(
            counts=self.counts, others=others, ended=connection, acting=self._acting(step)
        )

    def _count(self, step: Step, connection: Connection) -> None:
        self.counts = self.counts.copy()  # earlier moments still refer to the old counter
        node = step.detail.node
        origin: Origin = "outside" if step.detail.client == "outside" else connection.origin
        self.counts[Count(origin, connection.endpoint, connection.outcome, node != self.node)] += 1
        if origin != "outside":
            self.sent[node] += 1
            if connection.outcome != "answered":
                self.lost[node] += 1

    def _acting(self, step: Step) -> str:
        """Return the part of the picture that a step highlights; empty if there is none."""
        if step.kind == "endpoints_changed":
            return "slice"
        if step.kind == "synced":
            return "rules" if step.actor == self.node else step.actor
        if step.kind == "request":
            return "" if step.detail.outcome == "answered" else str(step.detail.node)
        return f"{step.detail.ip}:{self.service.target_port}" if "ip" in step.detail else ""

    def _state(self, step: Step) -> Routing:
        frame = frame_of(step)
        # A Pod counts as dead unless this frame still has its address.
        self.pods = {key: pod._replace(state="dead") for key, pod in self.pods.items()}
        for name, pod in frame.pods.items():
            endpoint = f"{pod.ip}:{self.service.target_port}"
            self.pods[endpoint] = PodFacts(
                name, endpoint, pod.node, state=pod_state(pod), is_new=pod.ip not in self.first_ips
            )
        listed = {f"{row[0]}:{self.service.target_port}": _listed_state(row) for row in frame.slice}
        if step.kind == "synced":
            ready = (endpoint for endpoint, state in listed.items() if state == "ready")
            self.balanced[step.actor] = tuple(sorted(ready))
            self.synced[step.actor] = step.detail
        return self._build_routing(frame, listed)

    def _build_routing(self, frame: ServiceFrame, listed: dict[str, State]) -> Routing:
        rules = {name: self._rules(frame, name, listed) for name in frame.nodes}
        other_nodes = tuple(
            OtherNode(name, self._is_stale(node_rules), sent=0, lost=0)
            for name, node_rules in rules.items()
            if name != self.node
        )
        node_ip, _ = addresses_on(self.node, self.topology)
        client = f"client-{self.topology.number_of(self.node)}"
        # `frame.open` maps "CLIENT/NUMBER" to an endpoint, which is empty after a break.
        long_lived = {key: endpoint for key, endpoint in frame.open.items() if endpoint}
        kept_open = frame.open.get(f"{client}/0", "") if frame.open else None
        own_long_lived = sum(key.startswith(f"{client}/") for key in long_lived)
        return Routing(
            self.service,
            pods=tuple(self.pods.values()),
            listed=listed,
            rules=rules[self.node],
            node=self.node,
            node_ip=node_ip,
            client=client,
            others=other_nodes,
            kept_open=kept_open,
            long_lived=tuple(long_lived.values()),
            silent=self.silent,
            own_long_lived=own_long_lived,
        )

    def _is_stale(self, rules: Rules) -> bool:
        pods = (self.pods[endpoint] for endpoint in rules.endpoints)
        return rules.is_stale or any(pod.state == "dead" for pod in pods)

    def _rules(self, frame: ServiceFrame, node: str, listed: Mapping[str, State]) -> Rules:
        known = tuple(frame.nodes[node].known)
        is_local = self.service.is_internal_local
        wanted = self._usable(frame, node if is_local else None)
        inside = tuple(each for each in known if not is_local or self.pods[each].node == node)
        outside: tuple[str, ...] = ()
        is_stale = set(inside) != wanted
        if "outside" in self.synced.get(node, ()):
            # With an external policy, each sync records the endpoints of both addresses.
            inside = self.synced[node].inside
            outside = self.synced[node].outside
            usable = self._usable(frame, node if self.service.is_external_local else None)
            is_stale = set(inside) != wanted or set(outside) != usable
        elif self.service.node_port:
            # The frame lists the endpoints of both addresses together. A terminating Pod is among
            # them only as the last resort of the node's own clients.
            usable = self._usable(frame, None)
            outside = tuple(each for each in known if each in usable or each not in wanted)
            is_stale = set(known) != wanted | usable
        if self.mode == "userspace":
            # The frame lists what the kernel modes would use. Userspace uses all ready endpoints.
            ready = {endpoint for endpoint, state in listed.items() if state == "ready"}
            is_exact = not is_local and not any(listed.get(each) == "terminating" for each in known)
            inside = known if is_exact else self.balanced.get(node, ())
            outside = inside if self.service.node_port else ()
            is_stale = set(inside) != ready
        return Rules(self.mode, inside, outside, self.scheduler, is_stale)

    def _usable(self, frame: ServiceFrame, node: str | None) -> set[str]:
        """Return the endpoints that rules should have by now, on one node or on all nodes."""
        rows = {f"{row[0]}:{self.service.target_port}": row for row in frame.slice}
        near = {key: row for key, row in rows.items() if node in {None, self.pods[key].node}}
        ready = {key for key, (_, is_ready, _, _) in near.items() if is_ready}
        if ready:
            return ready
        return {
            key for key, (_, _, serving, terminating) in near.items() if serving and terminating
        }


def pod_state(pod: PodFrame) -> State:
    """Return the state in which pictures show a Pod."""
    if pod.state == "running":
        return "ready" if pod.is_ready else "not ready"
    return pod.state


def _listed_state(row: tuple[str, bool, bool, bool]) -> State:
    _, is_ready, _, is_terminating = row
    if is_terminating:
        return "terminating"
    return "ready" if is_ready else "not ready"


def connection_in(step: Step, node: str, topology: Topology = EXAMPLE) -> Connection:
    """Return the connection of a step of the kind `request`, seen from one node."""
    detail = step.detail
    node_ip, source = addresses_on(detail.node, topology)
    origin: Origin = "client" if detail.node == node else "others"
    destination = f"{ADDRESS}:{topology.port}"
    if detail.client == "outside":
        origin = "outside" if detail.node == node else "others"
        source = OUTSIDE
        destination = f"{node_ip}:{topology.node_port}"
    is_rewritten = any(verdict.startswith(NEW_SOURCE) for *_, verdict in detail.steps)
    endpoint = detail.endpoint if detail.outcome in {"answered", "lost"} else ""
    new_source = detail.node if is_rewritten else ""
    return Connection(
        number=step.index,
        origin=origin,
        source=source,
        destination=destination,
        endpoint=endpoint,
        outcome=detail.outcome,
        new_source=new_source,
    )


def _with_flights(found: Sequence[Moment], given: Frozen) -> Iterator[Moment]:
    """Add to each moment the dots that move before the next one."""
    flights: list[list[Flight]] = [[] for _ in found]
    synced = 0
    numbers: Counter[str] = Counter()
    for place, (step, routing) in enumerate(found):
        if place and routing.rules.endpoints != found[place - 1].routing.rules.endpoints:
            synced = place
        if step.kind != "request" or step.detail.node != routing.node:
            continue
        numbers[routing.node] += 1
        connection = connection_in(step, routing.node, topology_of(given))
        connection = connection._replace(number=numbers[routing.node])
        rate = given.outside_per_s if connection.origin == "outside" else given.requests_per_s
        lasts_us = min(DOTS * 1_000_000 // rate, LONGEST_FLIGHT_US)
        from_us = max(step.time_us - lasts_us, found[synced].step.time_us)
        # Add the flight to each earlier moment that it overlaps.
        earlier = place
        while earlier > synced and found[earlier].step.time_us >= from_us:
            earlier -= 1
            flights[earlier].append(Flight(connection, from_us, step.time_us))
    for (step, routing), own in zip(found, flights, strict=True):
        departed = tuple(each.connection.origin for each in own if each.from_us < step.time_us)
        yield Moment(step, routing._replace(flights=tuple(own), departed=departed))

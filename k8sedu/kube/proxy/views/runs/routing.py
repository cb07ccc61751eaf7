"""Reads the moments of the picture of a Service from a run of `kube.proxy.simulate`.

In the model, a connection arrives at the instant at which it is opened. To make it visible, its dot
leaves a little earlier and arrives at that instant, so every count agrees with the run. A dot never
leaves before the node's last sync, because it must pass the rule that really chose its Pod.

A node has `inside` rules for the ClusterIP, and `outside` rules for the NodePort. A row of a
frame's `slice` has an endpoint's IP address, and whether it is ready, serving and terminating.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from copy import copy
from typing import NamedTuple

from k8sedu.errors import choices
from k8sedu.kube.customers.records import read_reports
from k8sedu.kube.proxy.example_service import ADDRESS, OUTSIDE, addresses_on, number_node
from k8sedu.kube.proxy.frames import PodFrame, ServiceFrame, frame_of
from k8sedu.kube.proxy.run_objects import EXAMPLE, RunObjects, objects_of
from k8sedu.kube.proxy.setting_lines import find_setting
from k8sedu.kube.proxy.views.graph import service_facts
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.runs.lines import describe_line, find_own_step, list_lines
from k8sedu.kube.proxy.views.service.labels import label_moments
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Count,
    CustomerFacts,
    Flight,
    Origin,
    OtherNode,
    PodFacts,
    Routing,
    Rules,
    ServiceFacts,
    State,
    read_zones,
)
from k8sedu.trace import Frozen, Step, Trace

DOTS_IN_FLIGHT = 3
"""The usual number of dots that are on their way from one client."""
LONGEST_FLIGHT_US = 600_000
NEW_SOURCE = ("MASQUERADE", "SNAT", "connects")
"""Actions after which the Pod no longer sees the client's address."""
LOST = frozenset(("lost", "dropped", "rejected", "refused"))


def require_steps_with_frames(trace: Trace) -> tuple[Step, ...]:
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


def list_lost_requests(trace: Trace) -> list[Step]:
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
    steps = require_steps_with_frames(trace)
    reader = RunReader(trace, choose_node(trace, node))
    timeline: list[Moment] = []
    for step in steps:
        routing = reader.read(step)
        if not step.time_us and step.kind in {"synced", "connection_opened"} and len(timeline) < 2:
            # The first syncs and connections set the stage, and are one step together.
            timeline = [Moment(step._replace(kind="begin"), routing._replace(acting=""))]
        elif step.kind == "end" or not timeline or _looks_different(routing, timeline[-1].routing):
            timeline.append(Moment(step, routing))
    _insert_script_lines(timeline, trace)
    labels = label_moments([routing for _, routing in timeline])
    timeline = [Moment(step, routing._replace(labels=labels)) for step, routing in timeline]
    return list(_add_flights(timeline, trace))


def read_routing(
    trace: Trace, node: str, last: Step
) -> tuple[Routing, dict[int, Rules], dict[str, Rules]]:
    """Return the picture after one step, the rules that each sync so far has written, by the index
    of its step, and the current rules of each node. Unlike `moments`, this builds no picture of the
    earlier steps.
    """
    reader = RunReader(trace, node)
    rules_by_sync = {}
    for step in trace[: last.index + 1]:
        if step.kind == "request":
            reader.count_connection(step, connection_in(step, node, reader.objects))
        elif step.kind == "synced":
            reader.track_pods(step)
            rules_by_sync[step.index] = reader.read_rules(frame_of(step), step.actor)
        elif step.kind == "start":
            reader.track_pods(step)
    routing = reader.read(last)._replace(customers=None)  # their reports were skipped
    if last.kind == "request":
        routing = routing._replace(ended=connection_in(last, node, reader.objects))
    frame = frame_of(last)
    return routing, rules_by_sync, {name: reader.read_rules(frame, name) for name in frame.nodes}


def _insert_script_lines(timeline: list[Moment], trace: Trace) -> None:
    """Put each line's record into the detail `script_line` of its step. A line without a step of
    its own, such as `scale`, gets a moment before its effects. The timeline is changed in place.
    """
    for line in list_lines(trace):
        own_step = find_own_step(trace, line)
        if own_step is not None and own_step.time_us == line.time_us:
            index = _locate_step(timeline, own_step.index)
            step, routing = timeline[index]
            if step is own_step:
                step = step._replace(detail=step.detail.evolve(script_line=line))
                timeline[index] = Moment(step, routing)
                continue
        index = _locate_step(timeline, line.position)
        step, routing = timeline[index - 1]
        detail = Frozen(script_line=line, caption=describe_line(trace, line))
        step = step._replace(time_us=line.time_us, kind="line", actor="", detail=detail)
        if line.kind == "customers":
            routing = routing._replace(customers=routing.customers or _find_first_customers(trace))
        timeline.insert(index, Moment(step, routing._replace(acting="", ended=None)))


def _locate_step(timeline: Sequence[Moment], step_index: int) -> int:
    """Return the place of a step, which is never before the opening or after the end."""
    last = len(timeline) - 1
    return bisect_left(timeline, step_index, 1, last, key=lambda moment: moment.step.index)


def cut_moments(
    timeline: Sequence[Moment], *, start_ms: float | None, end_ms: float | None
) -> list[Moment]:
    """Return the moments of a period, with a beginning and an end of its own."""
    last_us = timeline[-1].step.time_us
    end_us = last_us if end_ms is None else min(round(1_000 * end_ms), last_us)
    start_us = min(round(1_000 * (start_ms or 0)), end_us)
    past = [timeline[0], *(moment for moment in timeline[1:] if moment.step.time_us <= end_us)]
    # The search starts at 1, so that there is always an earlier moment to serve as the beginning.
    first_index = bisect_left(past, start_us, 1, key=lambda moment: moment.step.time_us)

    def make_boundary(moment: Moment, kind: str, time_us: int) -> Moment:
        step = moment.step._replace(time_us=time_us, kind=kind, detail=Frozen())
        return Moment(step, moment.routing._replace(acting="", ended=None))

    middle = (moment for moment in past[first_index:] if moment.step.kind != "end")
    return [
        make_boundary(past[first_index - 1], "begin", start_us),
        *middle,
        make_boundary(past[-1], "end", end_us),
    ]


def choose_node(trace: Trace, node: str | None) -> str:
    """Return this node if the run has it, or by default the one with the most losses."""
    nodes = list(frame_of(trace[-1]).nodes)
    if node is None:
        parameters = trace.parameters
        if parameters.get("outside_per_s") and not parameters.get("external_policy"):
            return str(nodes[0])  # without a policy, all outside traffic enters here
        losses = Counter(step.detail.node for step in list_lost_requests(trace))
        return str(max(nodes, key=lambda name: losses[name]))
    if node not in nodes:
        raise WalkError(f"node {node!r} is not in the run{choices(nodes, nothing='')}")
    return node


def _looks_different(current: Routing, previous: Routing) -> bool:
    """Compare two pictures, ignoring what they highlight for only one step."""
    return current._replace(acting="", ended=None) != previous._replace(acting="", ended=None)


def _read_service_facts(parameters: Frozen, objects: RunObjects) -> ServiceFacts:
    has_node_port = parameters.get("outside_per_s") or parameters.get("external_policy")
    node_port = objects.node_port if has_node_port else 0
    is_internal_local = parameters.internal_policy == "Local"
    is_external_local = parameters.get("external_policy") == "Local"
    facts = service_facts(objects.service)
    if "release" not in parameters or parameters.get("is_corrected") is False:
        # Such a saved run comes from a model that ignored these parts of the Service.
        facts = facts._replace(preference="", more_ports=0)
    return facts._replace(
        cluster_ip=ADDRESS,
        protocol=parameters.protocol,
        node_port=node_port,
        affinity_seconds=parameters.affinity_seconds,
        is_internal_local=is_internal_local,
        is_external_local=is_external_local,
    )


def _list_silent_origins(trace: Trace) -> tuple[Origin, ...]:
    """Return the origins that open no connections in a run."""
    has_rate = trace.parameters.requests_per_s or any(line.kind == "rate" for line in trace.script)
    silent: tuple[Origin, ...] = () if has_rate else ("client", "others")
    return silent if trace.parameters.get("outside_per_s") else (*silent, "outside")


def _find_first_customers(trace: Trace) -> CustomerFacts | None:
    """Return the customers as they are at their first line, if a run has one."""
    times_us = (line.time_us for line in trace.script if line.kind == "customers")
    balancer = trace.parameters.get("balancer", "")
    return next((CustomerFacts(time_us, balancer=balancer) for time_us in times_us), None)


class RunReader:
    """Follows a run step by step, and adds what its frames lack: counts and replaced Pods."""

    def __init__(self, trace: Trace, node: str) -> None:
        parameters = trace.parameters
        self.node = node
        self._parameters = parameters
        self.mode = parameters.mode
        self.scheduler = parameters.scheduler
        self.objects = objects_of(parameters)
        self.service = _read_service_facts(parameters, self.objects)
        self.zones = read_zones(
            self.service, {host.name: host.labels for host in self.objects.nodes}
        )
        self.silent = _list_silent_origins(trace)
        self._first_customers = _find_first_customers(trace)
        self._reported_customers: CustomerFacts | None = None
        self.first_ips = {pod.ip for pod in frame_of(trace[0]).pods.values()}
        self.pods: dict[str, PodFacts] = {}
        """Endpoint → its Pod, for every Pod so far, including dead ones."""
        self.counts: Counter[Count] = Counter()
        self.sent: Counter[str] = Counter()
        self.lost: Counter[str] = Counter()
        self.ready_at_last_sync: dict[str, tuple[str, ...]] = {}
        """Node → the endpoints that were ready at its last sync."""
        self.synced: dict[str, Frozen] = {}
        """Node → the detail of its last sync."""
        self.state: Routing | None = None
        """The latest picture, without its counts. Requests do not change it."""

    def copy_for(self, trace: Trace) -> RunReader:
        """Return an independent reader at the same step of a run with the same past."""
        twin = copy(self)
        twin.silent = _list_silent_origins(trace)
        twin._first_customers = _find_first_customers(trace)
        twin.state = self.state._replace(silent=twin.silent) if self.state else None
        # A step replaces `pods` and `counts`, but changes these in place.
        twin.sent = self.sent.copy()
        twin.lost = self.lost.copy()
        twin.ready_at_last_sync = self.ready_at_last_sync.copy()
        twin.synced = self.synced.copy()
        return twin

    def read(self, step: Step) -> Routing:
        """Return the picture after the next step."""
        connection = None
        if step.kind == "request" and self.state is not None:
            connection = connection_in(step, self.node, self.objects)
            self.count_connection(step, connection)
        else:
            if step.kind == "synced" and step.actor == self.node:
                self._follow_settings(step.detail.get("settings", self._parameters))
            self.state = self._build_routing(frame_of(step), self.track_pods(step))
        for report in read_reports(step):
            assert self._first_customers is not None
            self._reported_customers = self._first_customers._replace(
                time_us=step.time_us, answered=report.total_answered, lost=report.total_lost
            )
        others = tuple(
            node._replace(
                sent=None if "others" in self.silent else self.sent[node.name],
                lost=self.lost[node.name],
            )
            for node in self.state.others
        )
        return self.state._replace(
            counts=self.counts,
            others=others,
            ended=connection,
            acting=self._find_acting_part(step),
            customers=self.find_customers(step.time_us),
        )

    def find_customers(self, time_us: int) -> CustomerFacts | None:
        """Return the customers at a time between the latest step and the next one."""
        first = self._first_customers
        if first is None or time_us < first.time_us:
            return None
        return self._reported_customers or first

    def _follow_settings(self, settings: Frozen) -> None:
        self.mode = settings.mode
        self.scheduler = settings.scheduler
        self.service = self.service._replace(affinity_seconds=settings.affinity_seconds)

    def count_connection(self, step: Step, connection: Connection) -> None:
        """Add a request to the counts."""
        self.counts = self.counts.copy()  # earlier moments still refer to the old counter
        node = step.detail.node
        origin: Origin = "outside" if step.detail.client == "outside" else connection.origin
        self.counts[Count(origin, connection.endpoint, connection.outcome, node != self.node)] += 1
        if origin != "outside":
            self.sent[node] += 1
            if connection.outcome != "answered":
                self.lost[node] += 1

    def _find_acting_part(self, step: Step) -> str:
        """Return the part of the picture that a step highlights; empty if there is none."""
        if step.kind == "endpoints_changed":
            return "slice"
        if step.kind == "synced":
            return "rules" if step.actor == self.node else step.actor
        if step.kind == "request":
            return "" if step.detail.outcome == "answered" else str(step.detail.node)
        return f"{step.detail.ip}:{self.service.target_port}" if "ip" in step.detail else ""

    def track_pods(self, step: Step) -> dict[str, State]:
        """Note the Pods and the sync of a step, and return the states in its EndpointSlice."""
        frame = frame_of(step)
        # A Pod counts as dead unless this frame still has its address.
        self.pods = {key: pod._replace(state="dead") for key, pod in self.pods.items()}
        for name, pod in frame.pods.items():
            endpoint = f"{pod.ip}:{self.service.target_port}"
            self.pods[endpoint] = PodFacts(
                name, endpoint, pod.node, state=pod_state(pod), is_new=pod.ip not in self.first_ips
            )
        slice_states = {
            f"{row[0]}:{self.service.target_port}": _listed_state(row) for row in frame.slice
        }
        if step.kind == "synced":
            ready = (endpoint for endpoint, state in slice_states.items() if state == "ready")
            self.ready_at_last_sync[step.actor] = tuple(sorted(ready))
            self.synced[step.actor] = step.detail
        return slice_states

    def _build_routing(self, frame: ServiceFrame, slice_states: dict[str, State]) -> Routing:
        rules = {name: self.read_rules(frame, name) for name in frame.nodes}
        other_nodes = tuple(
            OtherNode(name, self._is_stale(node_rules), sent=0, lost=0)
            for name, node_rules in rules.items()
            if name != self.node
        )
        node_ip, _ = addresses_on(self.node, self.objects.node_names)
        client = f"client-{number_node(self.node, self.objects.node_names)}"
        # `frame.open` maps "CLIENT/NUMBER" to an endpoint, which is empty after a break.
        long_lived = {key: endpoint for key, endpoint in frame.open.items() if endpoint}
        kept_open = frame.open.get(f"{client}/0", "") if frame.open else None
        own_long_lived = sum(key.startswith(f"{client}/") for key in long_lived)
        # The selector also matches a starting Pod, which has no address in the API to list yet.
        live_endpoints = {pod.endpoint for pod in self.pods.values() if pod.state != "dead"}
        selected_names = {self.pods[key].name for key in live_endpoints | slice_states.keys()}
        return Routing(
            self.service,
            pods=tuple(self.pods.values()),
            listed=slice_states,
            selected=len(selected_names),
            rules=rules[self.node],
            node=self.node,
            node_ip=node_ip,
            client=client,
            others=other_nodes,
            kept_open=kept_open,
            long_lived=tuple(long_lived.values()),
            silent=self.silent,
            own_long_lived=own_long_lived,
            zones=self.zones,
        )

    def _is_stale(self, rules: Rules) -> bool:
        pods = (self.pods[endpoint] for endpoint in rules.endpoints)
        return rules.is_stale or any(pod.state == "dead" for pod in pods)

    def read_rules(self, frame: ServiceFrame, node: str) -> Rules:
        """Return a node's rules. They are stale if they differ from the desired ones, which the
        current EndpointSlice would give.
        """
        service = self.service
        if self.mode == "userspace":  # it ignores policies, hints and terminating endpoints
            rows = (row for row in frame.slice if row[1])
            desired_inside = {f"{row[0]}:{service.target_port}" for row in rows}
            desired_outside = desired_inside
        else:
            desired_inside, desired_outside = (
                self._find_usable_endpoints(frame, node, is_local=is_local)
                for is_local in (service.is_internal_local, service.is_external_local)
            )
        proxy = frame.nodes[node]
        if hasattr(proxy, "routes"):
            # Without a local endpoint, IPVS uses all those that a Service with a NodePort has.
            if self.mode == "ipvs" and service.node_port:
                fallback = self._find_usable_endpoints(frame, node, is_local=False)
                desired_inside = desired_inside or fallback
                desired_outside = desired_outside or fallback
            inside = proxy.routes.inside
            outside = proxy.routes.outside
        else:
            inside, outside = self._estimate_routes(node, proxy.known)
        is_stale = set(inside) != desired_inside
        if service.node_port:
            is_stale = is_stale or set(outside) != desired_outside
        locality = self.synced.get(node, Frozen()).get("locality", "")
        return Rules(self.mode, inside, outside, self.scheduler, is_stale, locality)

    def _estimate_routes(
        self, node: str, known: tuple[str, ...]
    ) -> tuple[tuple[str, ...], tuple[str, ...]]:
        """Return the `inside` and `outside` endpoints in a run up to 0.8.0, whose frames have only
        those that the kernel modes would use for both.
        """
        sync = self.synced.get(node, Frozen())
        inside = known
        outside = known
        if self.mode == "userspace":
            inside = self.ready_at_last_sync.get(node, ())
            outside = inside
        elif "outside" in sync:
            inside = sync.inside
            outside = sync.outside
        elif self.service.is_internal_local:
            inside = tuple(endpoint for endpoint in known if self.pods[endpoint].node == node)
        return inside, outside if self.service.node_port else ()

    def _find_usable_endpoints(self, frame: ServiceFrame, node: str, *, is_local: bool) -> set[str]:
        """Return the endpoints that a node's rules should have by now."""
        if self.service.preference and not is_local:
            return set(frame.preferred_endpoints[node])
        rows = {f"{row[0]}:{self.service.target_port}": row for row in frame.slice}
        eligible = {
            key: row for key, row in rows.items() if not is_local or self.pods[key].node == node
        }
        ready = {key for key, (_, is_ready, _, _) in eligible.items() if is_ready}
        if ready:
            return ready
        # Without a ready endpoint, kube-proxy falls back to terminating ones that still serve.
        return {
            key for key, (_, _, serving, terminating) in eligible.items() if serving and terminating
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


def connection_in(step: Step, node: str, objects: RunObjects = EXAMPLE) -> Connection:
    """Return the connection of a step of the kind `request`, seen from one node."""
    detail = step.detail
    node_ip, source = addresses_on(detail.node, objects.node_names)
    origin: Origin = "client" if detail.node == node else "others"
    destination = f"{ADDRESS}:{objects.port}"
    if detail.client == "outside":
        origin = "outside" if detail.node == node else "others"
        source = OUTSIDE
        destination = f"{node_ip}:{objects.node_port}"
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


def _add_flights(timeline: Sequence[Moment], trace: Trace) -> Iterator[Moment]:
    """Add to each moment the dots that move before the next one."""
    flights: list[list[Flight]] = [[] for _ in timeline]
    objects = objects_of(trace.parameters)
    last_sync_index = 0
    connection_counts: Counter[str] = Counter()
    for index, (step, routing) in enumerate(timeline):
        if index and routing.rules.endpoints != timeline[index - 1].routing.rules.endpoints:
            last_sync_index = index
        if step.kind != "request" or step.detail.node != routing.node:
            continue
        connection_counts[routing.node] += 1
        connection = connection_in(step, routing.node, objects)
        connection = connection._replace(number=connection_counts[routing.node])
        rate = (
            trace.parameters.outside_per_s
            if connection.origin == "outside"
            else find_setting(trace, "requests_per_s", step.time_us)
        )
        # A dot travels for as long as its client takes to open DOTS_IN_FLIGHT connections.
        flight_us = min(int(DOTS_IN_FLIGHT * 1_000_000 // rate), LONGEST_FLIGHT_US)
        from_us = max(step.time_us - flight_us, timeline[last_sync_index].step.time_us)
        # Add the flight to each earlier moment that it overlaps.
        earlier = index
        while earlier > last_sync_index and timeline[earlier].step.time_us >= from_us:
            earlier -= 1
            flights[earlier].append(Flight(connection, from_us, step.time_us))
    for (step, routing), moment_flights in zip(timeline, flights, strict=True):
        departed = tuple(
            flight.connection.origin for flight in moment_flights if flight.from_us < step.time_us
        )
        yield Moment(step, routing._replace(flights=tuple(moment_flights), departed=departed))

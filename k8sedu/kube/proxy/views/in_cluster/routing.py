"""Reads one moment of the picture of a Service from the state of a whole cluster.

An `index` selects one of the Service's ports. An endpoint is *listed* if an EndpointSlice has it.
The *intended* Pods are those that the Service selects, or was probably meant to select.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.errors import choices
from k8sedu.kube.api.objects import EndpointSlice, Pod, Service
from k8sedu.kube.apiserver.object_history import SubjectError
from k8sedu.kube.apiserver.service_targets import find_intended_pods, selects
from k8sedu.kube.controllers.services.pod_endpoints import find_port, is_ready
from k8sedu.kube.proxy.backends import SERVICE_NAME, Backend, backends_of
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.routes import routes_of
from k8sedu.kube.proxy.service_states import ClusterState, NodeState
from k8sedu.kube.proxy.views.graph import service_facts
from k8sedu.kube.proxy.views.in_cluster.causes import (
    NO_MATCH,
    NODE_FAILURES,
    STARTING,
    WRONG_SELECTOR,
    Cause,
    diagnose_pod,
)
from k8sedu.kube.proxy.views.service.moment import (
    OtherNode,
    PodFacts,
    Routing,
    Rules,
    ServiceFacts,
    State,
    address_of,
    listed_state,
    read_zones,
)
from k8sedu.language import Words
from k8sedu.loading.suggestions import did_you_mean


class Diagnosis(NamedTuple):
    """A picture without traffic, and the main reason why the Service fails, if it does."""

    routing: Routing
    cause: Cause | None


def choose_node(state: ClusterState, node: str | None, losses: Mapping[str, int]) -> str:
    """Return the node whose rules are drawn: by default, the working one with the most losses."""
    if node is None and state.nodes:
        return max(
            state.nodes, key=lambda name: (not state.nodes[name].failure, losses.get(name, 0))
        )
    if node is None or node not in state.nodes:
        raise SubjectError(f"node {node!r} is not in the run{choices(state.nodes, nothing='')}")
    return node


def choose_port(state: ClusterState, service: Service, node: str, port: int | str | None) -> int:
    """Return the index of the port with this name or number; by default, the first that fails."""
    ports = service.spec.ports
    for index, candidate in enumerate(ports):
        if str(port) in {candidate.name, str(candidate.port)}:
            return index
        cause = diagnose(state, service, node, index).cause if port is None else None
        if cause and cause.title != STARTING:
            return index
    if port is not None:
        names = [candidate.name for candidate in ports if candidate.name]
        numbers = [str(candidate.port) for candidate in ports]
        hint = did_you_mean(port, names) or choices(numbers + names, nothing="it has no ports")
        raise SubjectError(f"Service {service.name} has no port {port!r}{hint}")
    return 0


def diagnose(state: ClusterState, service: Service, node: str, index: int) -> Diagnosis:
    """Return one port of a Service, seen from one node."""
    index = index if index < len(service.spec.ports) else 0
    facts = service_facts(service, index)._replace(is_missing=service.key not in state.services)
    if route := state.nodes[node].routes.get((facts.cluster_ip, facts.port, facts.protocol)):
        facts = facts._replace(affinity_seconds=route.port.affinity_seconds)
    rules = {
        name: _read_rules(state, facts, node_state) for name, node_state in state.nodes.items()
    }
    slice_states = _read_slices(state, facts, state.nodes[node])
    other_nodes = (
        OtherNode(
            name,
            rules[name].is_stale,
            sent=None,
            lost=0,
            problem=NODE_FAILURES.get(node_state.failure),
        )
        for name, node_state in state.nodes.items()
        if name != node
    )
    node_ip = state.nodes[node].settings.node_ip
    routing = Routing(
        service=facts,
        pods=(),
        listed=slice_states,
        rules=rules[node],
        node=node,
        node_ip=node_ip,
        counts=None,
        others=tuple(other_nodes),
        zones=read_zones(
            facts, {name: host.settings.node_labels for name, host in state.nodes.items()}
        ),
    )
    routing, cause = _add_pods(routing, state, service, index)
    # A problem of the whole Service takes precedence over that of a Pod.
    stopped_nodes = [
        name for name in rules if rules[name].is_stale and not state.nodes[name].has_proxy
    ]
    if facts.is_missing:
        evidence = Words(
            f"the API server has no Service {service.name}", f"API 服务器中没有 {service.name}"
        )
        cause = Cause(Words("The Service does not exist", "Service 不存在"), evidence)
    elif stopped_nodes:
        evidence = Words(
            f"the rules on {stopped_nodes[0]} are stale", f"{stopped_nodes[0]} 上的规则已过时"
        )
        cause = Cause(Words("kube-proxy has stopped", "kube-proxy 已停止"), evidence)
    elif facts.selector and not routing.pods:
        evidence = Words(
            f"no running Pod has {facts.selector}", f"没有带 {facts.selector} 的 Pod 在运行"
        )
        cause = Cause(NO_MATCH, evidence)
    return Diagnosis(routing, cause)


def _find_slices(state: ClusterState, facts: ServiceFacts) -> list[EndpointSlice]:
    service_key = facts.namespace, facts.name
    return [
        endpoint_slice
        for endpoint_slice in state.slices
        if (endpoint_slice.namespace, endpoint_slice.labels.get(SERVICE_NAME)) == service_key
    ]


def _find_backends(
    state: ClusterState, facts: ServiceFacts, node: NodeState
) -> tuple[Backend, ...]:
    name = ServicePortName(facts.namespace, facts.name, facts.port_name, facts.protocol)
    return backends_of(_find_slices(state, facts), node.settings).get(name, ())


def _read_slices(state: ClusterState, facts: ServiceFacts, node: NodeState) -> dict[str, State]:
    if facts.port:
        return {
            backend.text: listed_state(backend) for backend in _find_backends(state, facts, node)
        }
    # A Service without ports has no backends, but its slices still list addresses.
    return {
        endpoint.addresses[0]: "not ready" if endpoint.conditions.ready is False else "ready"
        for endpoint_slice in _find_slices(state, facts)
        for endpoint in endpoint_slice.endpoints
    }


def _read_rules(state: ClusterState, facts: ServiceFacts, node: NodeState) -> Rules:
    """Return a node's rules. They are stale if the EndpointSlices would now give other rules."""
    backends = _find_backends(state, facts, node)
    route = node.routes.get((facts.cluster_ip, facts.port, facts.protocol))
    if route is None:
        return Rules(is_stale=bool(facts.cluster_ip and backends))
    external = node.routes.get((node.settings.node_ip, facts.node_port, facts.protocol))
    _, desired_route = next(routes_of(route.port, backends, node.settings))
    return Rules(
        inside=tuple(backend.text for backend in route.inside),
        outside=tuple(backend.text for backend in external.outside) if external else (),
        is_stale=desired_route.inside != route.inside,
        locality=route.locality if route.port.hints or route.port.traffic_distribution else "",
    )


def _add_pods(routing: Routing, state: ClusterState, service: Service, index: int) -> Diagnosis:
    """Add a row for each intended Pod, and for each other endpoint that is listed or has a rule."""
    port = service.spec.ports[index] if service.spec.ports else None
    intended_pods = find_intended_pods(service, state.pods, state.services.values())
    by_ip = {pod.status.pod_ip: pod for pod in state.pods}
    endpoints = (*routing.listed, *routing.rules.endpoints)
    pod_by_endpoint = {endpoint: by_ip.get(address_of(endpoint)) for endpoint in endpoints}
    covered_ips = set(map(address_of, pod_by_endpoint))
    for intended_pod in intended_pods:
        ip = intended_pod.status.pod_ip
        if ip not in covered_ips:
            # Without an endpoint, a row is identified by the Pod's address, or else by its name.
            target = find_port(intended_pod, port) if port and ip else None
            row_key = f"{ip}:{target}" if target else (ip or intended_pod.name)
            pod_by_endpoint[row_key] = intended_pod
    rows = []
    causes = []
    for endpoint, pod in sorted(pod_by_endpoint.items()):
        if pod is None:
            # Without a selector, endpoints are written by hand, and need not be Pods.
            condition: State = (
                "dead" if service.spec.selector else routing.listed.get(endpoint, "dead")
            )
            rows.append(PodFacts(address_of(endpoint), endpoint, "", condition))
            continue
        is_listed = routing.listed.get(endpoint) == "ready"
        cause = diagnose_pod(pod, service, port, state, is_listed=is_listed)
        note = cause.note if cause else ""
        rows.append(PodFacts(pod.name, endpoint, pod.spec.node_name, _state_of(pod), problem=note))
        if cause:
            # After the selector, a Pod that gets connections and cannot answer matters most.
            rank = cause.title == WRONG_SELECTOR, is_listed, bool(note), cause.title != STARTING
            causes.append((rank, cause))
    selected_count = (
        sum(selects(service, pod) for pod in intended_pods) if service.spec.selector else None
    )
    selected_count = 0 if routing.service.is_missing else selected_count
    _, main_cause = max(causes, key=lambda ranked: ranked[0], default=(None, None))
    return Diagnosis(routing._replace(pods=tuple(rows), selected=selected_count), main_cause)


def _state_of(pod: Pod) -> State:
    if pod.metadata.deletion_timestamp:
        return "terminating"
    if is_ready(pod):
        return "ready"
    return "starting" if pod.status.phase == "Pending" else "not ready"

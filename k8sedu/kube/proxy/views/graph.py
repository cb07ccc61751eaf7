"""Two stills of a Service, both in the picture of Service routing: its objects as manifests
describe them, and the connections that reached its Pods through the ClusterIP and a NodePort.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.errors import choices
from k8sedu.kube.controllers.services.topology_hints import read_preference
from k8sedu.kube.proxy.backends import SERVICE_NAME, Backend, backends_of
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.service.moment import (
    PodFacts,
    Routing,
    Rules,
    ServiceFacts,
    State,
    connection_of,
    listed_state,
    pick_latest_connections,
    read_zones,
    rules_of,
    tally_connections,
)
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.language import Words, plural
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene


def balancing_scene(
    inside: Sequence[Walk],
    outside: Sequence[Walk],
    node: Any,
    *,
    names: Mapping[str, str] | None = None,
    form: Form = PAGE,
) -> Scene:
    """Draw how connections from a Pod and from outside the cluster reach the same Pods through the
    rules of one node.

    Args:
        inside: walks of connections to the cluster IP.
        outside: walks of connections to the node port.
        node: the node of the walks.
        names: address → name of its Pod.
        form: the paper; see `k8sedu.stage.scenes.forms`.

    Raises:
        WalkError: one of the two kinds has no walks, or they do not lead to a Service.
    """
    if not inside or not outside:
        raise WalkError(
            f"got {plural(len(inside), 'walk')} from inside and {len(outside)} from outside; at"
            " least one of each is needed"
        )
    port = _find_service_port(inside[0], node)
    backends = node.tracker.backends.get(port.name, ())
    connections = [connection_of(walk, number, "client") for number, walk in enumerate(inside, 1)]
    for number, walk in enumerate(outside, len(inside) + 1):
        connections.append(connection_of(walk, number, "outside"))
    pods = tuple(_describe_backends(backends, names or {}))
    slice_states = {backend.text: listed_state(backend) for backend in backends}
    rules = rules_of(node, inside[0].mode, port)
    routing = Routing(
        service=_port_facts(port, backends),
        pods=pods,
        listed=slice_states,
        rules=rules,
        node=node.settings.node_name,
        node_ip=node.settings.node_ip,
        counts=tally_connections(connections),
        compares_sources=True,
        resting=pick_latest_connections(connections),
    )
    return routing_scene(routing, form)


def _find_service_port(walk: Walk, node: Any) -> Any:
    destination = walk.packet.destination, walk.packet.destination_port, walk.packet.protocol
    for port in node.tracker.ports.values():
        if (
            port.text == walk.service_port
            or (port.cluster_ip, port.port, port.protocol) == destination
        ):
            return port
    raise WalkError(f"got a walk of {walk.packet}, expected a walk to a Service of this node")


def _port_facts(port: Any, backends: Sequence[Backend]) -> ServiceFacts:
    """Return what a node knows of a Service, which does not include the selector."""
    target_port = str(backends[0].port) if backends else "?"
    return ServiceFacts(
        port.name.name,
        port.name.namespace,
        selector=None,
        cluster_ip=port.cluster_ip,
        port=port.port,
        target_port=target_port,
        port_name=port.name.port,
        protocol=port.protocol,
        node_port=port.node_port,
        affinity_seconds=port.affinity_seconds,
        is_internal_local=port.is_internal_local,
        is_external_local=port.is_external_local,
    )


def _describe_backends(
    backends: Sequence[Backend], pod_names: Mapping[str, str]
) -> Iterator[PodFacts]:
    for backend in backends:
        name = pod_names.get(backend.ip, "Pod" if backend.node_name else backend.ip)
        yield PodFacts(name, backend.text, backend.node_name, listed_state(backend))


def service_scene(
    cluster: Any, service: str, *, namespace: str = "default", form: Form = PAGE
) -> Scene:
    """Draw one Service, its EndpointSlice, the rules on the first node, and the Pods that they lead
    to. Of several ports, the first one is drawn.

    Args:
        cluster: a `ProxyCluster`, for its Services, slices and Pods.
        service: the Service's name.
        namespace: the Service's namespace.
        form: the paper; see `k8sedu.stage.scenes.forms`.

    Raises:
        WalkError: there is no such Service.
    """
    service_object = cluster.services.get((namespace, service))
    if service_object is None:
        hint = choices((name for _, name in cluster.services), nothing="it has no Services")
        raise WalkError(f"Service {namespace}/{service} is not in the cluster{hint}")
    node = cluster.node(next(iter(cluster.machines)))
    facts = service_facts(service_object)
    name = ServicePortName(namespace, service, facts.port_name, facts.protocol)
    backends = backends_of(_find_slices(cluster, name), node.settings).get(name, ())
    rules = Rules()
    if port := node.tracker.ports.get(name):
        rules = rules_of(node, "iptables", port)
        facts = _port_facts(port, backends)._replace(
            selector=facts.selector,
            target_port=facts.target_port,
            more_ports=facts.more_ports,
            preference=facts.preference,
        )
    pod_names = {pod.status.pod_ip: pod.name for pod in cluster.pods.values()}
    pods = tuple(
        _describe_backends(backends, pod_names)
        if facts.port
        else _describe_portless_endpoints(cluster, name, pod_names)
    )
    slice_states = {pod.endpoint: pod.state for pod in pods}
    settings = node.settings
    routing = Routing(
        service=facts,
        pods=pods,
        listed=slice_states,
        rules=rules,
        node=settings.node_name,
        node_ip=settings.node_ip,
        counts=None,
        zones=read_zones(facts, {host.name: host.labels for host in cluster.machines.values()}),
    )
    if not rules.inside or not facts.selector or facts.is_external_local or routing.locality:
        return routing_scene(routing, form)
    return routing_scene(
        routing, form, caption=_write_selection_caption(len(rules.inside), len(slice_states))
    )


def _find_slices(cluster: Any, name: ServicePortName) -> list[Any]:
    """Return the EndpointSlices of a Service. A node does not know those of a headless one."""
    return [
        endpoint_slice
        for endpoint_slice in cluster.slices
        if (endpoint_slice.namespace, endpoint_slice.labels.get(SERVICE_NAME)) == name.service
    ]


def _describe_portless_endpoints(
    cluster: Any, name: ServicePortName, pod_names: Mapping[str, str]
) -> Iterator[PodFacts]:
    """Yield the endpoints of a headless Service without ports, which are only addresses."""
    for endpoint_slice in _find_slices(cluster, name):
        for endpoint in endpoint_slice.endpoints:
            ip = endpoint.addresses[0]
            conditions = endpoint.conditions
            state: State = "not ready" if conditions.ready is False else "ready"
            yield PodFacts(pod_names.get(ip, ip), ip, endpoint.node_name or "", state)


def service_facts(service: Any, index: int = 0) -> ServiceFacts:
    """Return the fields of a Service, with one of its ports."""
    spec = service.spec
    selector = ",".join(f"{key}={value}" for key, value in spec.selector.items())
    cluster_ip = "" if spec.cluster_ip == "None" else spec.cluster_ip
    facts = ServiceFacts(
        service.name,
        service.namespace,
        selector,
        cluster_ip,
        port=0,
        publishes_unready=bool(spec.publish_not_ready_addresses),
        preference=read_preference(service),
        alias=spec.external_name,
    )
    if not spec.ports:
        return facts
    port = spec.ports[index]
    target_port = str(port.target_port or port.port)
    return facts._replace(
        port=port.port,
        target_port=target_port,
        port_name=port.name,
        protocol=port.protocol,
        more_ports=len(spec.ports) - 1,
        node_port=port.node_port,
        is_internal_local=spec.internal_traffic_policy == "Local",
        is_external_local=spec.external_traffic_policy == "Local",
    )


def _write_selection_caption(routed_count: int, listed_count: int) -> Words:
    return Words(
        f"The controller lists each selected Pod, and rules lead to {routed_count} of"
        f" {plural(listed_count, 'endpoint')}.",
        f"控制器列出选中的每个 Pod，规则通向 {listed_count} 个端点中的 {routed_count} 个。",
    )

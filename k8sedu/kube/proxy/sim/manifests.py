"""Reads the Service of a run, its Pods and the nodes from manifests.

Left out: further ports, addresses (a run assigns its own), scheduling, probes and hooks, and Pods
that have ended or have no address yet, because no EndpointSlice lists them.
"""

from __future__ import annotations

from k8sedu.kube.api import selectors
from k8sedu.kube.api.matching.network_policy import NetworkPolicies
from k8sedu.kube.api.objects import Node, Pod, Service
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.reader import read_objects, warn
from k8sedu.kube.api.sources import Objects
from k8sedu.kube.controllers.services.pod_endpoints import ENDED, find_port, ips_of, is_ready
from k8sedu.kube.proxy.cluster import WORKLOADS, ProxyCluster
from k8sedu.kube.proxy.example_service import NODE_PORT, TARGET, Topology
from k8sedu.kube.proxy.listening import is_listening
from k8sedu.kube.proxy.ports import affinity_seconds_of
from k8sedu.kube.proxy.sim.settings import ProxyRunError, RunSettings


def read_manifests(
    sources: Objects, *, name: str | None, nodes: int | None
) -> tuple[Topology, RunSettings]:
    """Return the Service with this name, or the only one, and the settings that it implies.

    Raises:
        ManifestError, ProxyRunError: the manifests are not valid, or have no such Service.
    """
    objects = read_objects(sources, schedules=False)
    node_names = _list_node_names(objects, nodes)
    node_objects = [Node.of({"metadata": {"name": node}}) for node in node_names]
    other_objects = [manifest for manifest in objects if not isinstance(manifest, Node)]
    cluster = ProxyCluster([*node_objects, *other_objects])
    service = _choose_service(list(cluster.services.values()), name)
    selector = selectors.of_labels(service.spec.selector)
    pods = [
        pod
        for pod in cluster.pods.values()
        if pod.namespace == service.namespace
        and selector.matches(pod.labels)
        and ips_of(pod)
        and pod.status.phase not in ENDED
    ]
    settings = _settings_of(service)._replace(nodes=len(node_names))
    # A Service on its own gets the usual Pods, unlike one whose selector misses the given Pods.
    if any(isinstance(manifest, (Pod, *WORKLOADS)) for manifest in objects):
        settings = settings._replace(pods=len(pods))
    topology = _topology_of(service, pods, node_names)
    _report_assumptions(topology, pods, NetworkPolicies(objects))
    return topology, settings


def _report_assumptions(topology: Topology, pods: list[Pod], policies: NetworkPolicies) -> None:
    """Warn where a real connection would fail, although this run delivers it."""
    port = topology.target_port
    any_protocol = ""
    not_listening = [pod.name for pod in pods if is_listening(pod, port, any_protocol) is False]
    if not_listening:
        warn(
            f"this run assumes that {not_listening[0]} listens on {port}, which it does not declare"
        )
    if names := {policy.name for pod in pods for policy in policies.selecting(pod, "Ingress")}:
        warn(f"this run ignores the NetworkPolicy {min(names)}; `k8sedu kube route` applies it")


def _list_node_names(objects: list[ApiObject], count: int | None) -> tuple[str, ...]:
    """Return the nodes that the manifests name, and further ones up to `count`."""
    specs = [manifest.spec for manifest in objects if isinstance(manifest, Pod)]
    templates = [manifest.spec.template for manifest in objects if isinstance(manifest, WORKLOADS)]
    specs += [template.spec for template in templates if template is not None]
    manifest_names = [manifest.name for manifest in objects if isinstance(manifest, Node)]
    manifest_names = manifest_names or sorted({spec.node_name for spec in specs if spec.node_name})
    count = count or len(manifest_names) or RunSettings().nodes
    if count < len(manifest_names):
        raise ProxyRunError(
            f"nodes is {count}, expected at least the {len(manifest_names)} in objects"
        )
    default_names = (f"node-{number}" for number in range(1, count + 1))
    return tuple(dict.fromkeys([*manifest_names, *default_names]))[:count]


def _choose_service(services: list[Service], name: str | None) -> Service:
    usable = [
        service
        for service in services
        if service.spec.selector
        and service.spec.ports
        and service.spec.cluster_ip not in ("", "None")
    ]
    if not usable:
        raise ProxyRunError("objects has no Service with a selector, a port and a cluster IP")
    matches = [service for service in usable if name in (None, service.name, service.key)]
    if len(matches) != 1:
        keys = ", ".join(service.key for service in usable)
        raise ProxyRunError(f"service_name is {name!r}, expected one of the Services {keys}")
    return matches[0]


def _settings_of(service: Service) -> RunSettings:
    spec = service.spec
    return RunSettings(
        protocol=spec.ports[0].protocol,
        affinity_seconds=affinity_seconds_of(service),
        internal_policy="Local" if spec.internal_traffic_policy == "Local" else "Cluster",
        external_policy="" if spec.type == "ClusterIP" else spec.external_traffic_policy,
    )


def _topology_of(service: Service, pods: list[Pod], nodes: tuple[str, ...]) -> Topology:
    port = service.spec.ports[0]
    # The ready Pods decide: an unready one may belong to a broken version with other ports.
    serving = [pod for pod in pods if is_ready(pod)] or pods
    targets = {find_port(pod, port) for pod in serving}
    if None in targets or len(targets) > 1:
        raise ProxyRunError(
            f"targetPort is {port.target_port!r}, expected a port that is the same in all Pods"
        )
    selector = ",".join(f"{key}={value}" for key, value in service.spec.selector.items())
    # Without Pods, an empty one still resolves a numeric targetPort; a name gets the default.
    target_port = find_port(serving[0] if serving else Pod(), port) or TARGET
    pod_names = tuple(pod.name for pod in pods)
    pod_nodes = tuple(pod.spec.node_name for pod in pods)
    unready_pods = tuple(pod.name for pod in pods if not is_ready(pod))
    pod_prefix = _choose_pod_prefix(service, pods)
    has_load_balancer = service.spec.type == "LoadBalancer"
    return Topology(
        name=service.name,
        namespace=service.namespace,
        selector=selector,
        port=port.port,
        target_port=target_port,
        port_name=port.name,
        node_port=port.node_port or NODE_PORT,
        has_load_balancer=has_load_balancer,
        nodes=nodes,
        pods=pod_names,
        pod_nodes=pod_nodes,
        pod_prefix=pod_prefix,
        unready_pods=unready_pods,
        publishes_unready=bool(service.spec.publish_not_ready_addresses),
    )


def _choose_pod_prefix(service: Service, pods: list[Pod]) -> str:
    """Return the prefix for new Pods: `db` if the first is `db-0`, or else the Service's name."""
    if pods:
        stem, _, number = pods[0].name.rpartition("-")
        if stem and number.isdigit():
            return stem
    return service.name

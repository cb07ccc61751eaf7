"""Reads the Service of a run, its Pods and the nodes from manifests.

Left out: addresses (a run assigns its own), and Pods that have ended or have no address yet,
because no EndpointSlice lists them. The module `ignored` warns about everything else.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.kube.api.dumps import strip_server_fields
from k8sedu.kube.api.objects import Node, ObjectMeta, Pod, Service
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.reader import read_objects
from k8sedu.kube.api.sources import Objects
from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.controllers.services.pod_endpoints import find_port, is_ready, should_be_endpoint
from k8sedu.kube.proxy.cluster import WORKLOADS, ProxyCluster, fill_in_size
from k8sedu.kube.proxy.example_service import TARGET
from k8sedu.kube.proxy.ports import OTHER_PROXY_LABELS, affinity_seconds_of
from k8sedu.kube.proxy.run_objects import RunObjects
from k8sedu.kube.proxy.sim.ignored import InputCheck
from k8sedu.kube.proxy.sim.settings import ProxyRunError, RunSettings
from k8sedu.kube.validation.service_rules import validate_distribution
from k8sedu.sim.faults import Fault


def read_manifests(
    sources: Objects, explicit: Mapping[str, Any], script: Sequence[Fault], *, name: str | None
) -> tuple[RunObjects, RunSettings]:
    """Return the objects and the settings of a run of the Service with this name, or of the only
    one. The `explicit` settings override those that the manifests imply.

    Raises:
        ManifestError, ProxyRunError: the manifests are not valid, or have no such Service.
    """
    objects = read_objects(sources, schedules=False)
    user_nodes = {manifest.name: manifest for manifest in objects if isinstance(manifest, Node)}
    nodes = [
        _strip_node(user_nodes.get(node) or Node(metadata=ObjectMeta(name=node)))
        for node in _list_node_names(objects, explicit.get("nodes"))
    ]
    other_objects = [manifest for manifest in objects if not isinstance(manifest, Node)]
    cluster = ProxyCluster([*map(fill_in_size, nodes), *other_objects])
    service = _choose_service(list(cluster.services.values()), name)
    pods = [
        pod
        for pod in cluster.pods.values()
        if selects(service, pod) and should_be_endpoint(pod, with_terminating=True)
    ]
    settings = _settings_of(service)._replace(nodes=len(nodes))
    # A Service on its own gets the usual Pods, unlike one whose selector misses the given Pods.
    if any(isinstance(manifest, (Pod, *WORKLOADS)) for manifest in objects):
        settings = settings._replace(pods=len(pods))
    settings = settings._replace(**explicit)
    _check_service(service, settings)
    run_objects = RunObjects(
        service=_prepare_service(service, pods),
        nodes=tuple(nodes),
        pods=tuple(pod.name for pod in pods),
        pod_nodes=tuple(pod.spec.node_name for pod in pods),
        pod_prefix=_choose_pod_prefix(service, pods),
        unready_pods=tuple(pod.name for pod in pods if not is_ready(pod)),
    )
    InputCheck(objects, cluster, run_objects, settings, script).warn()
    return run_objects, settings


def _check_service(service: Service, settings: RunSettings) -> None:
    for problem in validate_distribution(service):
        raise ProxyRunError(f"the Service {service.name} is invalid: {problem.sentence}")
    if settings.outside_per_s and not settings.external_policy:
        raise ProxyRunError(
            f"the Service {service.name} has the type ClusterIP, expected NodePort or"
            " LoadBalancer for outside_per_s"
        )
    labels = sorted(service.labels.keys() & OTHER_PROXY_LABELS)
    if labels:
        raise ProxyRunError(
            f"kube-proxy ignores the Service {service.name}, because it has the label {labels[0]};"
            " remove the label, or use kube.simulate"
        )


def _strip_node(node: Node) -> Node:
    """Return a Node without what its cluster has assigned or reported, except for its size."""
    document = strip_server_fields({**node.document(), "kind": Node.KIND})
    status = document.pop("status", {})
    if size := status.get("allocatable") or status.get("capacity"):
        document["status"] = {"allocatable": size}
    return Node.of(document)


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
    usable = [service for service in services if not _describe_obstacle(service)]
    named = [service for service in services if name in (None, service.name, service.key)]
    matches = [service for service in named if service in usable]
    if named and not matches:
        raise ProxyRunError(
            f"the Service {named[0].name} {_describe_obstacle(named[0])}; use kube.simulate to run"
            " a whole cluster"
        )
    if not usable:
        raise ProxyRunError("objects has no Service with a selector, a port and a cluster IP")
    if len(matches) != 1:
        keys = ", ".join(service.key for service in usable)
        raise ProxyRunError(f"service_name is {name!r}, expected one of the Services {keys}")
    return matches[0]


def _describe_obstacle(service: Service) -> str:
    """Return why a run cannot use a Service, or "" if it can."""
    spec = service.spec
    if spec.cluster_ip == "None":
        return "is headless (clusterIP: None), so kube-proxy has no rules for it"
    if not spec.cluster_ip:
        return f"has the type {spec.type} and no cluster IP, so kube-proxy has no rules for it"
    if not spec.selector:
        return "has no selector"
    return "" if spec.ports else "has no port"


def _settings_of(service: Service) -> RunSettings:
    spec = service.spec
    return RunSettings(
        protocol=spec.ports[0].protocol,
        affinity_seconds=affinity_seconds_of(service),
        internal_policy="Local" if spec.internal_traffic_policy == "Local" else "Cluster",
        external_policy="" if spec.type == "ClusterIP" else spec.external_traffic_policy,
    )


def _prepare_service(service: Service, pods: list[Pod]) -> Service:
    """Return a Service without its addresses, and with numbers for its target ports, because the
    Pods of a run declare no ports.
    """
    first_port = service.spec.ports[0]
    # The ready Pods decide: an unready one may belong to a broken version with other ports.
    serving = [pod for pod in pods if is_ready(pod)] or pods
    targets = {find_port(pod, first_port) for pod in serving}
    if None in targets or len(targets) > 1:
        raise ProxyRunError(
            f"targetPort is {first_port.target_port!r}, expected a port that is the same in all"
            " Pods; kube.simulate can run this Service"
        )
    document = strip_server_fields({**service.document(), "kind": Service.KIND})
    for port, port_document in zip(service.spec.ports, document["spec"]["ports"], strict=True):
        # Without Pods, an empty one still resolves a numeric targetPort; a name gets the default.
        fallback = port.target_port if serving else TARGET
        port_document["targetPort"] = find_port(serving[0] if serving else Pod(), port) or fallback
    return Service.of(document)


def _choose_pod_prefix(service: Service, pods: list[Pod]) -> str:
    """Return the prefix for new Pods: `db` if the first is `db-0`, or else the Service's name."""
    if pods:
        stem, _, number = pods[0].name.rpartition("-")
        if stem and number.isdigit():
            return stem
    return service.name

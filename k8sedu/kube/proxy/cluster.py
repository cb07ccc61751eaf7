"""A cluster from manifests: Pods are placed on nodes, and missing addresses are assigned.

Manifests usually contain a Deployment and a Service, but routing a packet requires Pods with nodes
and addresses. So this module creates the Pods as the Deployment controller would, places them on
the nodes in turn, and assigns addresses as a network plugin would. Addresses, nodes and slices from
a dump of a real cluster are used unchanged.

A node appears in three forms: a `Node` is the API object, if there is one; a `Machine` has
the node's addresses; and a `ProxyNode` is its kube-proxy with the rules.

Source: pkg/controller (names), a CNI with one network per node, the kubelet's first status.
Left out: scheduling. Pods without a node are placed on the nodes in turn. For real scheduling
decisions, run the scheduler first.
"""

from collections.abc import Iterable, Iterator, Mapping
from ipaddress import IPv4Network, ip_address, ip_network
from itertools import cycle
from random import Random
from typing import NamedTuple

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.cluster import Node, NodeStatus
from k8sedu.kube.api.objects.meta import ApiObject, Condition, LabelSelector
from k8sedu.kube.api.objects.pod import Pod, PodIp, PodStatus, PodTemplateSpec
from k8sedu.kube.api.objects.service import Endpoints, EndpointSlice, Service
from k8sedu.kube.api.objects.workloads import (
    DaemonSet,
    Deployment,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from k8sedu.kube.api.reader import WITH_DISK
from k8sedu.kube.api.replicas import check_replicas
from k8sedu.kube.apiserver.services.addresses import ServiceAddresses
from k8sedu.kube.controllers.runtime.ownership import Dependents
from k8sedu.kube.controllers.services.endpointslice import Draft, draft_slices, labels_of, new_slice
from k8sedu.kube.controllers.services.endpointslice_mirroring import (
    draft_mirrored_slices,
    is_mirrored,
)
from k8sedu.kube.controllers.services.pod_endpoints import (
    ENDED,
    families_of,
    ips_of,
    sort_pods_by_name,
)
from k8sedu.kube.controllers.services.selected_pods import makes_endpoints
from k8sedu.kube.proxy.backends import SERVICE_NAME
from k8sedu.kube.proxy.node import ModeName, ProxyNode
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.releases import KUBERNETES

WORKLOADS = (Deployment, ReplicaSet, ReplicationController, StatefulSet, DaemonSet)
SERVICE_CIDR = "10.96.0.0/12"
type Name = tuple[str, str]
"""Namespace and name of an object."""


class ClusterError(K8sEduError, LookupError):
    """Raised if a Pod or node is not in the manifests."""


class Machine(NamedTuple):
    """A node, with its addresses and the network of its Pods."""

    name: str
    ip: str
    pod_cidr: str
    labels: Mapping[str, str]
    outside: tuple[str, ...] = ()
    """The external addresses of the node, which the cloud provider translates to the node's own
    address.
    """

    @property
    def gateway(self) -> str:
        """The node's own address in the network of its Pods."""
        return str(next(iter(ip_network(self.pod_cidr, strict=False).hosts())))


class ProxyCluster:
    r"""Nodes, Pods, Services and EndpointSlices, all with addresses.

    >>> from k8sedu.kube import manifest
    >>> text = '''kind: Deployment
    ... apiVersion: apps/v1
    ... metadata: {name: web}
    ... spec:
    ...   replicas: 2
    ...   selector: {matchLabels: {app: web}}
    ...   template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: nginx}]}}
    ... ---
    ... kind: Service
    ... apiVersion: v1
    ... metadata: {name: web}
    ... spec: {selector: {app: web}, ports: [{port: 80}]}
    ... '''
    >>> cluster = ProxyCluster(manifest.load(text))
    >>> [(pod.name, pod.spec.node_name, pod.status.pod_ip) for pod in cluster.pods.values()]
    [('web-1', 'node-1', '10.244.1.2'), ('web-2', 'node-2', '10.244.2.2')]
    >>> [endpoint.addresses[0] for piece in cluster.slices for endpoint in piece.endpoints]
    ['10.244.1.2', '10.244.2.2']
    """

    def __init__(
        self, objects: Iterable[ApiObject], *, seed: int = 0, release: str | None = None
    ) -> None:
        self.release = KUBERNETES if release is None else release
        items = [_fill_in_namespace(item) for item in objects]
        manifest_pods = [item for item in items if isinstance(item, Pod)]
        nodes = [item for item in items if isinstance(item, Node)]
        self.machines = {machine.name: machine for machine in _build_machines(nodes, manifest_pods)}
        dependents = Dependents(items)
        # Skip a workload that another one manages, or its Pods would be generated twice.
        workloads = [
            item
            for item in items
            if isinstance(item, WORKLOADS) and not dependents.is_managed(item)
        ]
        check_replicas(workloads)
        all_pods = [
            *manifest_pods,
            *(
                pod
                for workload in workloads
                for pod in _generate_pods(workload, manifest_pods, self.machines)
            ),
        ]
        self.pods: dict[Name, Pod] = {
            (pod.namespace, pod.name): pod for pod in _place_pods(all_pods, self.machines)
        }
        services = [with_defaults(item) for item in items if isinstance(item, Service)]
        self.service_cidr = _service_cidr(services)
        """The cluster IP range."""
        self.services = {
            (service.namespace, service.name): service
            for service in _assign_service_addresses(services, self.service_cidr, seed)
        }
        nodes = [fill_in_size(node) for node in nodes]
        self.nodes = {node.name: node for node in nodes}
        self.slices = (
            *(with_defaults(item) for item in items if isinstance(item, EndpointSlice)),
            *self._generate_slices(items),
        )

    def _generate_slices(self, objects: Iterable[ApiObject]) -> Iterator[EndpointSlice]:
        """Yield EndpointSlices for Services that have none in the manifests: from the selected
        Pods, or from their Endpoints.
        """
        services_with_slices = {
            (item.namespace, item.labels.get(SERVICE_NAME, ""))
            for item in objects
            if isinstance(item, EndpointSlice)
        }
        endpoints_by_service = {
            (item.namespace, item.name): item
            for item in objects
            if isinstance(item, Endpoints) and is_mirrored(item)
        }
        for name, service in self.services.items():
            pods = self._select_pods(service) if makes_endpoints(service) else []
            manual_endpoints = None if pods else endpoints_by_service.get(name)
            has_source = manual_endpoints is not None or makes_endpoints(service)
            if name in services_with_slices or not has_source:
                continue
            for family in families_of(service):
                drafts = (
                    draft_mirrored_slices(manual_endpoints, family)
                    if manual_endpoints is not None
                    else draft_slices(service, pods, family, self.nodes)
                )
                yield from (
                    _build_slice(service, draft, index)
                    for index, draft in enumerate(drafts.values())
                )

    def _select_pods(self, service: Service) -> list[Pod]:
        selector = selectors.of_labels(service.spec.selector)
        return sort_pods_by_name(
            pod
            for pod in self.pods.values()
            if pod.namespace == service.namespace and selector.matches(pod.labels)
        )

    # -- lookups -----------------------------------------------------------------------------

    def pod_at(self, ip: str) -> Pod | None:
        """Return the Pod with an address. Pods on the host network and finished Pods are
        ignored.
        """
        candidates = (
            pod for pod in self.pods.values() if ip in ips_of(pod) and not pod.spec.host_network
        )
        return next((pod for pod in candidates if pod.status.phase not in ENDED), None)

    def service_at(self, ip: str) -> Service | None:
        """Return the Service with an address: its cluster IP or an external one."""
        return next(
            (service for service in self.services.values() if ip in _ips_of_service(service)), None
        )

    def is_inside(self, ip: str) -> bool:
        """Return whether an address belongs to a node or to a network of Pods."""
        networks = [
            ip_network(machine.pod_cidr, strict=False) for machine in self.machines.values()
        ]
        return (
            self.pod_at(ip) is not None
            or self.machine_at(ip) is not None
            or any(ip_address(ip) in network for network in networks)
        )

    def is_for_services(self, ip: str) -> bool:
        """Return whether an address is in the cluster IP range."""
        return ip_address(ip) in ip_network(self.service_cidr)

    def machine_at(self, ip: str) -> Machine | None:
        """Return the node with an address."""
        return next(
            (machine for machine in self.machines.values() if ip in {machine.ip, *machine.outside}),
            None,
        )

    def pod(self, name: str, *, namespace: str = "default") -> Pod:
        """Return the Pod with this name.

        Raises:
            ClusterError: the Pod does not exist.
        """
        pod = self.pods.get((namespace, name))
        if pod is None:
            listing = choices(
                (pod.key for pod in self.pods.values()), nothing="they contain no Pods"
            )
            raise ClusterError(f"pod {namespace}/{name} is not in the manifests{listing}")
        return pod

    def machine(self, name: str) -> Machine:
        """Return the node with this name.

        Raises:
            ClusterError: the node does not exist.
        """
        if name not in self.machines:
            raise ClusterError(
                f"node {name} is not in the manifests, expected one of: {', '.join(self.machines)}"
            )
        return self.machines[name]

    def settings(self, name: str) -> ProxySettings:
        """Return the settings of kube-proxy on a node."""
        machine = self.machine(name)
        interfaces = {
            "lo": ("127.0.0.1/8",),
            "eth0": (f"{machine.ip}/24",),
            "cbr0": (f"{machine.gateway}/{machine.pod_cidr.partition('/')[2]}",),
        }
        return ProxySettings(
            node_name=name,
            node_ip=machine.ip,
            node_labels=dict(machine.labels),
            interfaces=interfaces,
            local_value=self.pod_network,
            release=self.release,
        )

    def node(self, name: str, modes: Iterable[ModeName] = ("iptables",)) -> ProxyNode:
        """Return a node with its synced kube-proxy.

        Raises:
            ClusterError: the node does not exist.
        """
        node = ProxyNode(self.settings(name), modes)
        node.put(*self.services.values(), *self.slices)
        node.sync()
        return node

    @property
    def pod_network(self) -> str:
        """The network of all Pods: the smallest one that contains the networks of all nodes, but at
        least a /16.
        """
        networks = [
            ip_network(machine.pod_cidr, strict=False) for machine in self.machines.values()
        ]
        supernet = networks[0]
        while supernet.prefixlen > 16 or not all(
            supernet.supernet_of(network)  # type: ignore[arg-type]  # all are IPv4
            for network in networks
        ):
            supernet = supernet.supernet()
        return str(supernet)


def _build_slice(service: Service, draft: Draft, index: int) -> EndpointSlice:
    endpoint_slice = new_slice(service, draft, labels_of(service))
    meta = endpoint_slice.metadata.without("generate_name").evolve(
        name=f"{service.name}-{draft.family.lower()}-{index}"
    )
    return endpoint_slice.evolve(metadata=meta)


# -- missing objects ------------------------------------------------------------------------


def _fill_in_namespace(api_object: ApiObject) -> ApiObject:
    if api_object.NAMESPACED and not api_object.namespace:
        return api_object.evolve(metadata=api_object.metadata.evolve(namespace="default"))
    return api_object


def fill_in_size(node: Node) -> Node:
    """Give a node the size that it has in `kube.simulate`, because hints depend on its CPUs."""
    default_size = NodeStatus.of({"allocatable": WITH_DISK}).allocatable
    size = node.status.allocatable or node.status.capacity or default_size
    return node.evolve(status=node.status.evolve(allocatable=size))


def _build_machines(nodes: list[Node], pods: list[Pod]) -> Iterator[Machine]:
    """Yield the nodes in the manifests. If the manifests contain no nodes, yield the nodes that
    their Pods are assigned to. If no Pod has a node, yield two default nodes.
    """
    if nodes:
        nodes_by_name: dict[str, Node | None] = {node.name: node for node in nodes}
    else:
        names = [pod.spec.node_name for pod in pods if pod.spec.node_name]
        nodes_by_name = dict.fromkeys(names or ["node-1", "node-2"])
    for number, (name, node) in enumerate(nodes_by_name.items(), 1):
        node_pods = [pod for pod in pods if pod.spec.node_name == name]
        internal_ip = next(_find_ipv4_addresses(node, "InternalIP"), "")
        host_ips = (pod.status.host_ip for pod in node_pods if pod.status.host_ip)
        fallback_ip = next(host_ips, f"192.168.10.{10 + number}")
        cidr = node.spec.pod_cidr if node is not None and ":" not in node.spec.pod_cidr else ""
        yield Machine(
            name,
            ip=internal_ip or fallback_ip,
            pod_cidr=cidr or _guess_pod_cidr(node_pods, number),
            labels=node.labels if node is not None else {},
            outside=tuple(_find_ipv4_addresses(node, "ExternalIP")),
        )


def _find_ipv4_addresses(node: Node | None, address_type: str) -> Iterator[str]:
    addresses = node.status.addresses if node is not None else ()
    for address in addresses:
        if address.type == address_type and ":" not in address.address:
            yield address.address


def _guess_pod_cidr(pods: list[Pod], node_number: int) -> str:
    """Return the network that a node's Pods probably use."""
    ips = [ip for pod in pods if not pod.spec.host_network for ip in ips_of(pod, "IPv4")]
    return str(IPv4Network(f"{ips[0]}/24", strict=False)) if ips else f"10.244.{node_number}.0/24"


def _generate_pods(
    workload: ApiObject, manifest_pods: list[Pod], machines: Mapping[str, Machine]
) -> Iterator[Pod]:
    """Yield the Pods that a workload would create, unless the manifests contain some of them."""
    spec = getattr(workload, "spec")  # noqa: B009 (each kind has its own)
    template: PodTemplateSpec = spec.template
    selector = spec.selector or template.metadata.labels
    matcher = (
        selectors.of(selector)
        if isinstance(selector, LabelSelector)
        else selectors.of_labels(selector)
    )
    if any(
        pod.namespace == workload.namespace and matcher.matches(pod.labels) and _is_live(pod)
        for pod in manifest_pods
    ):
        return
    first_number = 0 if isinstance(workload, StatefulSet) else 1
    if isinstance(workload, DaemonSet):
        node_names = list(machines)
    else:
        replicas = 1 if spec.replicas is None else spec.replicas
        node_names = [""] * replicas  # these Pods are placed later
    for number, node in enumerate(node_names, first_number):
        meta = template.metadata.evolve(
            name=f"{workload.name}-{number}", namespace=workload.namespace
        )
        pod = Pod(metadata=meta, spec=template.spec)
        overrides: dict[str, str] = {}
        if isinstance(workload, StatefulSet):
            overrides = {"hostname": meta.name, "subdomain": spec.service_name}
        if node:
            overrides["node_name"] = node
        yield pod.evolve(spec=pod.spec.evolve(**overrides))


def _is_live(pod: Pod) -> bool:
    """Return whether a Pod was exported from a running cluster. A hand-written Pod next to a
    workload does not belong to that workload.
    """
    if pod.status.phase in ENDED:
        return False
    return pod.status.phase != "" or pod.controller is not None


def _place_pods(pods: list[Pod], machines: Mapping[str, Machine]) -> Iterator[Pod]:
    """Yield all Pods after giving them a node and an address where these are missing. A Pod without
    a status becomes running and ready.
    """
    round_robin = cycle(machines)
    used_ips = {ip for pod in pods for ip in ips_of(pod)}
    free_ips = {name: _free_ips(machine, used_ips) for name, machine in machines.items()}
    for pod in pods:
        name = pod.spec.node_name or next(round_robin)
        if pod.spec.node_name and name not in machines:
            raise ClusterError(
                f"pod {pod.key} is on node {name}, which is not in the manifests, expected one of:"
                f" {', '.join(machines)}"
            )
        placed_pod = pod.evolve(spec=pod.spec.evolve(node_name=name))
        if not ips_of(pod) and pod.status.phase in {"", "Running"}:
            placed_pod = placed_pod.evolve(
                status=_make_running_status(placed_pod, machines[name], free_ips[name])
            )
        yield placed_pod


def _free_ips(machine: Machine, used_ips: set[str]) -> Iterator[str]:
    hosts = iter(ip_network(machine.pod_cidr, strict=False).hosts())
    next(hosts)  # the first address is the gateway
    return (ip for ip in map(str, hosts) if ip not in used_ips)


def _make_running_status(pod: Pod, machine: Machine, free_ips: Iterator[str]) -> PodStatus:
    ip = machine.ip if pod.spec.host_network else next(free_ips)
    ready = Condition(type="Ready", status="True")
    status = PodStatus(
        phase="Running", pod_ip=ip, pod_ips=(PodIp(ip=ip),), host_ip=machine.ip, conditions=(ready,)
    )
    return status.evolve(conditions=pod.status.conditions) if pod.status.conditions else status


def _service_cidr(services: list[Service]) -> str:
    """Return the default cluster IP range, or a range that contains the cluster IPs in the
    manifests.
    """
    ips = [
        service.spec.cluster_ip
        for service in services
        if service.spec.cluster_ip not in {"", "None"}
    ]
    outside = [ip for ip in ips if ":" not in ip and ip_address(ip) not in ip_network(SERVICE_CIDR)]
    return str(IPv4Network(f"{outside[0]}/16", strict=False)) if outside else SERVICE_CIDR


def _assign_service_addresses(services: list[Service], cidr: str, seed: int) -> Iterator[Service]:
    """Yield the Services with the addresses and ports that an API server would allocate."""
    addresses = ServiceAddresses((cidr, "fd00:10:96::/112"))
    rng = Random(seed)
    addresses.learn(services)
    for service in services:
        yield (
            service
            if service.spec.cluster_ip and service.spec.cluster_ips
            else _allocate_missing_addresses(service, addresses, rng)
        )


def _allocate_missing_addresses(
    service: Service, addresses: ServiceAddresses, rng: Random
) -> Service:
    """Return the Service after adding the addresses and ports that it lacks; the default family is
    IPv4.
    """
    if service.spec.cluster_ip not in {"", "None"}:
        return service.evolve(spec=service.spec.evolve(cluster_ips=(service.spec.cluster_ip,)))
    # An update from the Service to itself keeps what it has, and allocates the rest.
    return addresses.allocate_for_update(service, service, rng=rng)


def _ips_of_service(service: Service) -> Iterator[str]:
    status = service.status if isinstance(service.status, Mapping) else {}
    yield from (service.spec.cluster_ip, *service.spec.cluster_ips, *service.spec.external_ips)
    load_balancer = status.get("loadBalancer") or {}
    for ingress in load_balancer.get("ingress") or ():
        yield ingress.get("ip", "")

"""Services, Endpoints, EndpointSlices, Ingresses and NetworkPolicies.

Source: kubernetes, staging/src/k8s.io/api/core/v1/types.go (Service, Endpoints),
discovery/v1/types.go, networking/v1/types.go.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Value
from k8sedu.kube.api.objects.cluster import ObjectReference
from k8sedu.kube.api.objects.meta import ApiObject, IntOrString, LabelSelector


class ServicePort(Value):
    """A port of a Service, and the target port of its Pods."""

    name: str = ""
    protocol: Literal["", "TCP", "UDP", "SCTP"] = "TCP"
    app_protocol: str | None = None
    port: int = 0
    target_port: IntOrString | None = None
    node_port: int = 0


class ClientIpConfig(Value):
    """How long connections from one client IP address go to the same Pod."""

    timeout_seconds: int = 10_800


class SessionAffinityConfig(Value):
    """The settings of session affinity."""

    client_ip: ClientIpConfig | None = None


class ServiceSpec(Value):
    """The selected Pods, and the addresses and ports of the Service."""

    ports: tuple[ServicePort, ...] = ()
    selector: Mapping[str, str] = EMPTY
    cluster_ip: str = ""
    cluster_ips: tuple[str, ...] = ()
    type: Literal["", "ClusterIP", "ExternalName", "LoadBalancer", "NodePort"] = "ClusterIP"
    external_ips: tuple[str, ...] = ()
    session_affinity: Literal["", "None", "ClientIP"] = "None"
    session_affinity_config: SessionAffinityConfig | None = None
    load_balancer_ip: str = ""
    load_balancer_source_ranges: tuple[str, ...] = ()
    external_name: str = ""
    external_traffic_policy: Literal["", "Cluster", "Local"] = ""
    internal_traffic_policy: Literal["Cluster", "Local"] = "Cluster"
    health_check_node_port: int = 0
    publish_not_ready_addresses: bool = False
    ip_families: tuple[Literal["IPv4", "IPv6"], ...] = ()
    ip_family_policy: Literal["SingleStack", "PreferDualStack", "RequireDualStack"] | None = None
    allocate_load_balancer_node_ports: bool | None = None
    load_balancer_class: str | None = None
    traffic_distribution: str | None = None


class Service(ApiObject):
    """A stable address for the Pods that a selector matches."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Service"

    spec: ServiceSpec = ServiceSpec()
    status: Any = None


class Endpoints(ApiObject):
    """All addresses of a Service in one object. Deprecated since 1.33, because it grew too
    large.
    """

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Endpoints"

    subsets: tuple[Any, ...] = ()


class EndpointConditions(Value):
    """Whether the endpoint receives traffic, still serves requests, or is terminating."""

    ready: bool | None = None
    serving: bool | None = None
    terminating: bool | None = None


class Endpoint(Value):
    """One Pod behind a Service."""

    RECURS: ClassVar[bool] = True
    addresses: tuple[str, ...] = ()
    conditions: EndpointConditions = EndpointConditions()
    hostname: str | None = None
    target_ref: ObjectReference | None = None
    deprecated_topology: Mapping[str, str] = EMPTY
    node_name: str | None = None
    zone: str | None = None
    hints: Any = None


class EndpointPort(Value):
    """A port of all endpoints in a slice."""

    name: str | None = None
    protocol: Literal["", "TCP", "UDP", "SCTP"] = "TCP"
    port: int | None = None
    app_protocol: str | None = None


class EndpointSlice(ApiObject):
    """Some of the endpoints of a Service. Slices are small, so sending a changed one is cheap."""

    API_VERSION: ClassVar[str] = "discovery.k8s.io/v1"
    KIND: ClassVar[str] = "EndpointSlice"

    address_type: Literal["", "IPv4", "IPv6", "FQDN"] = ""
    endpoints: tuple[Endpoint, ...] = ()
    ports: tuple[EndpointPort, ...] = ()


class IngressSpec(Value):
    """Rules that map hosts and paths to Services."""

    ingress_class_name: str | None = None
    default_backend: Any = None
    tls: tuple[Any, ...] = ()
    rules: tuple[Any, ...] = ()


class Ingress(ApiObject):
    """Routes HTTP requests from outside to Services, by host and path."""

    API_VERSION: ClassVar[str] = "networking.k8s.io/v1"
    KIND: ClassVar[str] = "Ingress"

    spec: IngressSpec = IngressSpec()
    status: Any = None


class IngressClass(ApiObject):
    """The controller that implements an Ingress."""

    API_VERSION: ClassVar[str] = "networking.k8s.io/v1"
    KIND: ClassVar[str] = "IngressClass"


class NetworkPolicyPort(Value):
    """A port of the target Pod: a number, a name, or a range."""

    protocol: Literal["TCP", "UDP", "SCTP"] = "TCP"
    port: IntOrString | None = None
    end_port: int | None = None


class IpBlock(Value):
    """A range of IP addresses, and smaller ranges within it that are excluded."""

    cidr: str = ""
    except_: tuple[str, ...] = ()


class NetworkPolicyPeer(Value):
    """The other side of a connection: either Pods, selected by their own labels and the labels of
    their namespace, or a range of IP addresses.
    """

    pod_selector: LabelSelector | None = None
    namespace_selector: LabelSelector | None = None
    ip_block: IpBlock | None = None


class IngressRule(Value):
    """The allowed sources, and the ports that they may use. A missing field allows all."""

    ports: tuple[NetworkPolicyPort, ...] = ()
    from_: tuple[NetworkPolicyPeer, ...] = ()


class EgressRule(Value):
    """The allowed destinations, and their ports. A missing field allows all."""

    ports: tuple[NetworkPolicyPort, ...] = ()
    to: tuple[NetworkPolicyPeer, ...] = ()


class NetworkPolicySpec(Value):
    """The selected Pods, the directions, and the allowed connections."""

    pod_selector: LabelSelector = LabelSelector()
    ingress: tuple[IngressRule, ...] = ()
    egress: tuple[EgressRule, ...] = ()
    policy_types: tuple[Literal["Ingress", "Egress"], ...] = ()


class NetworkPolicy(ApiObject):
    """Restricts the connections of the selected Pods."""

    API_VERSION: ClassVar[str] = "networking.k8s.io/v1"
    KIND: ClassVar[str] = "NetworkPolicy"

    spec: NetworkPolicySpec = NetworkPolicySpec()
    status: Any = None

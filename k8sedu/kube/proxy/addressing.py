"""Parses the client and the target of a request as the user types them, and creates the packet.

`pod/client` and `http://web:80` are resolved as in a cluster: the Pod has an address, and `web` is
looked up in the DNS of the Pod's namespace. A failed lookup raises an error whose message is one
sentence.

Source: kubectl's resource names (`pod/name`); the specification of the cluster's DNS.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import ip_address
from random import Random
from typing import NamedTuple, cast

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.services.dns import ZONE, Dns, search, service_of
from k8sedu.kube.apiserver.services.pod_dns import (
    CLUSTER_DNS,
    PodDns,
    look_up_in_hosts_file,
    pod_dns,
)
from k8sedu.kube.apiserver.services.resolver import POD_NAME, records_of
from k8sedu.kube.controllers.services.pod_endpoints import ENDED, ips_of
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.external_names import (
    BUILT_IN_SERVICES,
    ExternalName,
    find_external_name,
    follow_aliases,
)
from k8sedu.kube.proxy.packet import Packet, Protocol
from k8sedu.text.spelling import nearest

SCHEMES: Mapping[str, tuple[str, int]] = {
    "http": ("TCP", 80),
    "https": ("TCP", 443),
    "tcp": ("TCP", 0),
    "udp": ("UDP", 0),
    "sctp": ("SCTP", 0),
    "dns": ("UDP", 53),
    "ws": ("TCP", 80),
    "wss": ("TCP", 443),
    "grpc": ("TCP", 0),
    "postgres": ("TCP", 5432),
    "postgresql": ("TCP", 5432),
    "mysql": ("TCP", 3306),
    "mongodb": ("TCP", 27_017),
    "redis": ("TCP", 6379),
    "amqp": ("TCP", 5672),
    "nats": ("TCP", 4222),
}
"""Scheme of a URL → protocol and default port; 0 if there is no default."""
MAX_LISTED_SERVICES = 8
"""Maximum number of Services that the error for an unknown name lists."""
LOOPBACK = "127.0.0.1"
WORLD = "203.0.113.9"
"""The address of a client outside the cluster; it is reserved for documentation."""


class AddressingError(K8sEduError, ValueError):
    """Raised if a client or target is not valid or does not exist."""


class NoSuchNameError(AddressingError):
    """Raised if the cluster's DNS does not know a name. The client gets this error, and no packet
    is sent.
    """


class ExternalNameError(AddressingError):
    """Raised if a name leads to a target outside the manifests; `found` has the target and the
    reason.
    """

    def __init__(self, found: ExternalName) -> None:
        super().__init__(found.reason.en)
        self.found = found


class _Client(NamedTuple):
    ip: str
    node: str
    """The node whose rules apply to the request."""
    namespace: str
    name: str
    """The name by which messages refer to the client."""


class Client(_Client):
    """The client of a request. `sender` is not a field of the tuple, so `_replace` drops it."""

    sender: str = ""
    """The source address of the request when it reaches another node, if the rules of that node
    apply. Because of masquerading, this is the address of the client's own node.
    """

    def at(self, node: str, *, sender: str) -> Client:
        """Return the same client for a request that reaches another node with the source address
        `sender`.
        """
        client = self._replace(node=node)
        client.sender = sender
        return client


class _Target(NamedTuple):
    ip: str
    port: int
    protocol: str
    name: str
    """The result of the lookup: the Service's DNS name, or the address."""


class Target(_Target):
    """The target of a request. `alias` and `others` are not fields of the tuple, so `_replace`
    drops them.
    """

    alias: str = ""
    """The Service of type ExternalName that the user typed, if it is an alias for the target."""
    others: tuple[tuple[str, int], ...] = ()
    """All addresses and ports behind the name, if each connection can go to a different one.
    """

    def at(self, ip: str, port: int) -> Target:
        """Return the same target with one of its addresses and ports."""
        target = self._replace(ip=ip, port=port)
        target.alias = self.alias
        target.others = self.others
        return target


def client_of(text: str, cluster: ProxyCluster, *, node: str = "") -> Client:
    """Parse the client of a request.

    Args:
        text: `pod/client`, `pod/shop/client`, `node/node-1`, `world`, or an address.
        cluster: the cluster from the manifests.
        node: the node to which a client outside the cluster sends; if empty, the first node.

    Raises:
        AddressingError, ClusterError: the client does not exist, or the text is not valid.
    """
    kind, _, name = text.partition("/")
    if kind in {"pod", "pods", "po"} and name:
        namespace, _, pod_name = name.rpartition("/")
        return _make_pod_client(cluster, pod_name, namespace or "default")
    if kind in {"node", "nodes", "no"} and name:
        machine = cluster.machine(name)
        return Client(machine.ip, machine.name, "default", f"node {name}")
    entry_node = cluster.machine(node).name if node else next(iter(cluster.machines))
    if text == "world":
        return Client(WORLD, entry_node, "default", "a client outside")
    ip = _parse_ip(text)
    if ip is None:
        raise AddressingError(
            f"{text!r} is not a client, expected pod/NAME, pod/NAMESPACE/NAME, node/NAME, world or"
            " an address"
        )
    pod = cluster.pod_at(ip)
    client_machine = cluster.machine_at(ip)
    if pod is not None:
        return Client(ip, pod.spec.node_name, pod.namespace, f"pod {pod.key}")
    if client_machine is not None:
        return Client(ip, client_machine.name, "default", f"node {client_machine.name}")
    return Client(ip, entry_node, "default", ip)


def _make_pod_client(cluster: ProxyCluster, name: str, namespace: str) -> Client:
    pod = cluster.pod(name, namespace=namespace)
    if not ips_of(pod) or pod.status.phase in ENDED:
        raise AddressingError(
            f"pod {pod.key} has no address (its phase is {pod.status.phase or 'not known'}): it"
            " cannot send or receive requests"
        )
    return Client(ips_of(pod)[0], pod.spec.node_name, pod.namespace, f"pod {pod.key}")


def target_of(
    text: str,
    cluster: ProxyCluster,
    *,
    namespace: str = "default",
    rng: Random | None = None,
    resolver: PodDns | None = None,
) -> Target:
    """Parse the target of a request.

    Args:
        text: `http://web:80`, `web.shop:http`, `udp://10.96.0.10:53`, `node-1:30080`,
            `pod/web-1:8080`, `svc/web`.
        cluster: the cluster from the manifests.
        namespace: the client's namespace, in which short names are looked up.
        rng: chooses one of several addresses; without it, the first address is used.
        resolver: the client's DNS settings; by default, the usual ones of its namespace.

    Raises:
        NoSuchNameError: the name does not exist.
        ExternalNameError: the name leads to a target outside the manifests.
        AddressingError: the port is unknown, or the text is not valid.
    """
    url = _convert_kubectl_notation(text, cluster, namespace)
    scheme, typed_host, port = _split_url(url)
    name = typed_host.lower()  # names are not case-sensitive
    if resolver is not None and url == text:  # `svc/web` is not a DNS name
        name = _apply_search_domains(name, resolver, cluster, namespace)
    resolved_name = follow_aliases(name, cluster.services, namespace=namespace)
    host, aliases = resolved_name
    service = service_of(host, cluster.services, namespace=namespace)
    ip = None if aliases else _address_of(host, cluster, namespace)
    if service is None and ip is None:
        default_protocol, default_port = SCHEMES.get(scheme, ("TCP", 0))
        number = int(port) if port.isdigit() else default_port
        external = find_external_name(resolved_name, number, cluster.services, namespace=namespace)
        if external is None:
            raise NoSuchNameError(_describe_unknown_name(typed_host, host, cluster, namespace))
        raise ExternalNameError(external._replace(port=number, protocol=default_protocol))
    number, protocol = _resolve_port(text, port, scheme, service)
    if service is None:
        return Target(str(ip), number, protocol, host)
    is_port_named = port != "" and not port.isdigit()
    name = f"{service.name}.{service.namespace}.svc.{ZONE}"
    cluster_ips = _prefer_ipv4([*service.spec.cluster_ips, service.spec.cluster_ip])
    target = Target(cluster_ips[0], number, protocol, name)
    target.alias = aliases[0] if aliases else ""
    is_headless = service.spec.cluster_ip == "None"
    if not is_headless:
        return target
    return _resolve_headless(service, target, cluster, rng, port if is_port_named else "")


def dns_settings_of(client: Client, cluster: ProxyCluster) -> PodDns | None:
    """Return the DNS settings of a client, or None if it is not a Pod or does not use the cluster's
    DNS at all. The request of such a Pod fails later, with a better explanation.
    """
    pod = cluster.pod_at(client.ip)
    if pod is None:
        return None
    settings = pod_dns(pod.spec, pod.namespace)
    return settings if settings.searches or CLUSTER_DNS in settings.nameservers else None


def through_hosts_file(text: str, client: Client, cluster: ProxyCluster) -> str:
    """Return a target with the address that the client's `/etc/hosts` has for its host, if any."""
    pod = cluster.pod_at(client.ip)
    # The host is group 1 in `http://web:80/path`, and group 2 in `web:80`.
    host = re.fullmatch(r"(?:\w+://([\w.-]+)(?:[:/].*)?|([\w.-]+)(?::.*)?)", text)
    if pod is None or host is None:
        return text
    group = 1 if host[1] else 2
    address = look_up_in_hosts_file(pod, host[group])
    return f"{text[: host.start(group)]}{address}{text[host.end(group) :]}" if address else text


def _apply_search_domains(
    name: str, resolver: PodDns, cluster: ProxyCluster, namespace: str
) -> str:
    """Return the full name that a resolver finds for a name. If the usual search domains of the
    namespace have the same result, return the name as it is.
    """
    default_names = tuple(f"{full_name}." for full_name in search(name, namespace=namespace))
    client_names = resolver.names(name)
    if client_names == default_names:
        return name
    dns = Dns([*cluster.services.values(), *cluster.slices])
    services = {
        f"{service}.{service_namespace}.svc.{ZONE}."
        for service_namespace, service in (*cluster.services, *BUILT_IN_SERVICES)
    }

    def find_existing(names: Iterable[str]) -> str:
        return next(
            (
                full_name
                for full_name in names
                if full_name in services or records_of(dns, full_name)
            ),
            "",
        )

    resolved_name = find_existing(client_names)
    if resolved_name == find_existing(default_names):
        return name
    # A trailing dot keeps the later lookup from trying the default search domains.
    return resolved_name or f"{name}."


def _address_of(host: str, cluster: ProxyCluster, namespace: str) -> str | None:
    """Return the address of a target that is not a Service: a literal address, a node, or a Pod
    with its own DNS name.
    """
    if host in cluster.machines:
        return cluster.machines[host].ip
    if host == "localhost":
        return LOOPBACK
    return _parse_ip(host) or _resolve_pod_name(host, cluster, namespace)


def _describe_unknown_name(
    typed_host: str, host: str, cluster: ProxyCluster, namespace: str
) -> str:
    """Return the error for an unknown name. Similar Services are listed first."""
    names = [f"{name}.{service_namespace}" for service_namespace, name in cluster.services]
    by_short_name = {
        name: f"{name}.{service_namespace}" for service_namespace, name in cluster.services
    }
    closest = by_short_name.get(nearest(host.partition(".")[0], by_short_name), "")
    suggestions = [closest, *(name for name in names if name != closest)] if closest else names
    overflow = (
        f" and {len(suggestions) - MAX_LISTED_SERVICES} more"
        if len(suggestions) > MAX_LISTED_SERVICES
        else ""
    )
    query = f"{typed_host!r} (looked up from namespace {namespace})"
    listing = choices(suggestions[:MAX_LISTED_SERVICES], nothing="the cluster has no Services")
    return f"no such name: the cluster's DNS has no record for {query}{listing}{overflow}"


def _convert_kubectl_notation(text: str, cluster: ProxyCluster, namespace: str) -> str:
    """Convert a target from kubectl's notation (`pod/shop/web-1:8080`, `svc/web`) to that of a URL;
    return any other target unchanged.
    """
    # [SCHEME://]KIND/[NAMESPACE/]NAME[:PORT]
    match = re.fullmatch(r"(\w+://)?(pods?|po|services?|svc)/(?:([\w.-]+)/)?([\w.-]+)(:\w+)?", text)
    if match is None:
        return text
    scheme, kind, typed_namespace, name, port = (group or "" for group in match.groups())
    if kind in {"service", "services", "svc"}:
        return f"{scheme}{name}.{typed_namespace or namespace}{port}"
    ip = _make_pod_client(cluster, name, typed_namespace or namespace).ip
    return f"{scheme}[{ip}]{port}" if ":" in ip else f"{scheme}{ip}{port}"


def _resolve_pod_name(host: str, cluster: ProxyCluster, namespace: str) -> str | None:
    """Return the address of a Pod with this DNS name: a name in a headless Service (`web-0.web`),
    or one that contains the address (`10-244-1-2.shop.pod`).
    """
    if "." not in host:
        return None
    address_match = POD_NAME.fullmatch(host)
    if address_match is not None:
        return _parse_ip(address_match[1].replace("-", "."))
    dns = Dns([*cluster.services.values(), *cluster.slices])
    addresses = dns.ask(host, namespace=namespace).addresses
    return addresses[0] if addresses else None


def _split_url(text: str) -> tuple[str, str, str]:
    """Return the scheme, host and port of `http://web:80/path`. An IPv6 address with a port is in
    brackets.
    """
    if "://" in text:
        scheme, _, location = text.partition("://")
        scheme = scheme.lower()
    else:
        scheme = ""
        location = text
    if scheme and scheme not in SCHEMES:
        raise AddressingError(
            f"{text!r} begins with {scheme}://, expected one of {', '.join(SCHEMES)}"
        )
    location = location.split("/", 1)[0]
    if location.startswith("["):
        host, _, port = location[1:].partition("]")
        return scheme, host, port.removeprefix(":")
    if location.count(":") != 1:  # a bare name or address; IPv6 has several colons
        return scheme, location, ""
    host, _, port = location.partition(":")
    return scheme, host, port


def _resolve_port(text: str, port: str, scheme: str, service: Service | None) -> tuple[int, str]:
    """Return the number and protocol of a port that is a number, a name, or omitted."""
    protocol, default_port = SCHEMES.get(scheme, ("", 0))
    if port.isdigit():
        if not 0 < int(port) < 65_536:
            raise AddressingError(f"{text!r} has port {port}, expected a port from 1 to 65535")
        return int(port), protocol or _protocol_of(service, int(port))
    ports = service.spec.ports if service is not None else ()
    if port:
        for service_port in ports:
            if service_port.name == port:
                return service_port.port, protocol or service_port.protocol
    elif default_port:
        return default_port, protocol
    elif len(ports) == 1:
        return ports[0].port, protocol or ports[0].protocol
    names = ", ".join(service_port.name or str(service_port.port) for service_port in ports)
    raise AddressingError(
        f"{text!r} has no known port; give a port number" + (f" or one of {names}" if names else "")
    )


def _protocol_of(service: Service | None, port: int) -> str:
    """Return the protocol for a target that does not specify one: the protocol of the Service's
    port, or TCP if the port supports both TCP and UDP.
    """
    ports = service.spec.ports if service is not None else ()
    protocols = [service_port.protocol for service_port in ports if service_port.port == port]
    return "TCP" if "TCP" in protocols or not protocols else protocols[0]


def _prefer_ipv4(ips: Sequence[str]) -> Sequence[str]:
    """Return only the IPv4 addresses if there are addresses of both families, because this model
    follows only IPv4. A real client gets the addresses of both families.
    """
    return [ip for ip in ips if ":" not in ip] or ips


def _resolve_headless(
    service: Service, target: Target, cluster: ProxyCluster, rng: Random | None, port_name: str
) -> Target:
    """Return the target for a headless Service. The name of such a Service resolves to the
    addresses of its Pods, so the port must be a port of the Pods, and no rule applies. The name of
    a port is looked up as an SRV record.
    """
    dns = Dns([service, *cluster.slices])
    endpoints = tuple(
        (ip, target.port)
        for ip in _prefer_ipv4(dns.ask(target.name, namespace=service.namespace).addresses)
    )
    if not endpoints:
        raise NoSuchNameError(
            f"no such name: {service.key} is headless and has no ready Pod, so the cluster's DNS"
            " has no address for it"
        )
    if port_name:
        srv_name = f"_{port_name}._{target.protocol.lower()}.{target.name}"
        records = dns.ask(srv_name, type="SRV").records
        # An SRV record consists of priority, weight, port and host.
        ports_and_hosts = (record.value.split()[2:] for record in records)
        srv_endpoints = tuple(
            (dns.ask(f"{host}.").addresses[0], int(port)) for port, host in ports_and_hosts
        )
        endpoints = srv_endpoints or endpoints
    ip, port = rng.choice(endpoints) if rng is not None else endpoints[0]
    pod_target = target.at(ip, port)
    pod_target.others = endpoints
    return pod_target


def _parse_ip(text: str) -> str | None:
    try:
        return str(ip_address(text.strip("[]")))
    except ValueError:
        return None


def packet_of(client: Client, target: Target, *, source_port: int = 40_001) -> Packet:
    """Return the first packet of a connection from the client to the target. If the target is a
    loopback address, so is the source.
    """
    source = target.ip if ip_address(target.ip).is_loopback else client.sender or client.ip
    return Packet(
        source,
        source_port,
        destination=target.ip,
        destination_port=target.port,
        protocol=cast(Protocol, target.protocol),
    )

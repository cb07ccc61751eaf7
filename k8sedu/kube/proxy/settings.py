"""The settings of a node's kube-proxy: its flags, and the properties of its machine.

Two settings have a large effect. The *local detector* determines whether a packet comes from a Pod
of this cluster. All other packets to a cluster IP are masqueraded, because their replies would
otherwise take a different path. `nodeport_addresses` selects the node's addresses on which node
ports are open.

`k8sedu.releases` has the default release. Where releases differ, the code checks
`settings.is_at_least(…)`.

Source: kubernetes 1.30, cmd/kube-proxy/app/server_linux.go; pkg/proxy/util/iptables/traffic.go,
nodeport_addresses.go.
Left out: flags that do not affect rules (metrics, health ports, conntrack limits).
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from ipaddress import (
    IPv4Address,
    IPv4Interface,
    IPv4Network,
    IPv6Address,
    IPv6Interface,
    IPv6Network,
    ip_address,
    ip_interface,
    ip_network,
)
from typing import Any, Literal, Self

from k8sedu.errors import K8sEduError
from k8sedu.loading.settings_classes import settings_class
from k8sedu.releases import KUBERNETES

type Address = IPv4Address | IPv6Address
type Network = IPv4Network | IPv6Network
type IpFamily = Literal["IPv4", "IPv6"]
type LocalMode = Literal["ClusterCIDR", "NodeCIDR", "BridgeInterface", "InterfaceNamePrefix"]

EVERYWHERE = {"IPv4": "0.0.0.0/0", "IPv6": "::/0"}
LOOPBACK = ip_network("127.0.0.0/8")


class ProxySettingsError(K8sEduError, ValueError):
    """Raised if a setting of kube-proxy is not valid."""


def family_of(text: str) -> IpFamily:
    """Return the IP family of an address or network.

    >>> family_of("10.96.0.10"), family_of("fd00::/56")
    ('IPv4', 'IPv6')
    """
    return "IPv6" if ":" in text else "IPv4"


@settings_class
@dataclass(frozen=True)
class ProxySettings:
    """The settings of one node's kube-proxy, for one IP family.

    Attributes:
        node_name: The node's name.
        node_ip: The node's IP address.
        node_labels: The node's labels, including its zone.
        ip_family: "IPv4" or "IPv6".
        interfaces: Name of a network interface of the node → the addresses of the interface, with
            prefix lengths.
        local_mode: How kube-proxy recognizes traffic from Pods: "ClusterCIDR", "NodeCIDR",
            "BridgeInterface" or "InterfaceNamePrefix".
        local_value: The network of the Pods, or the name or prefix of their interfaces; empty if
            local Pods cannot be detected.
        masquerade_all: Whether all traffic to a cluster IP is masqueraded.
        masquerade_bit: The bit of a packet's mark that requests masquerading.
        localhost_nodeports: Whether node ports are also open on 127.0.0.1.
        nodeport_addresses: Node ports are open on the node's addresses in these networks. If this
            is empty, node ports are open on all addresses.
        ipvs_scheduler: The scheduler of IPVS mode, such as "rr" for round robin.
        service_cidrs: The networks from which Services get their cluster IPs.
        has_random_fully: Whether this machine's iptables supports `--random-fully`.
        conntrack_tcp_be_liberal: Whether conntrack accepts TCP packets outside the window. If so,
            kube-proxy writes no rule that drops invalid packets.
        release: The release of Kubernetes that is simulated.

    >>> settings = ProxySettings(local_value="10.244.0.0/16")
    >>> settings.mark, settings.is_pod_traffic("10.244.1.7"), settings.is_pod_traffic("203.0.113.9")
    ('0x00004000', True, False)
    """

    node_name: str = "node-1"
    node_ip: str = "192.168.10.11"
    node_labels: Mapping[str, str] = field(default_factory=dict)
    ip_family: IpFamily = "IPv4"
    interfaces: Mapping[str, tuple[str, ...]] = field(
        default_factory=lambda: {
            "lo": ("127.0.0.1/8",),
            "eth0": ("192.168.10.11/24",),
            "cbr0": ("10.244.1.1/24",),
        }
    )
    local_mode: LocalMode = "ClusterCIDR"
    local_value: str = ""
    masquerade_all: bool = False
    masquerade_bit: int = 14
    localhost_nodeports: bool = True
    nodeport_addresses: tuple[str, ...] = ()
    ipvs_scheduler: str = "rr"
    service_cidrs: tuple[str, ...] = ()
    has_random_fully: bool = True
    conntrack_tcp_be_liberal: bool = False
    release: str = KUBERNETES

    def __post_init__(self) -> None:
        if not 0 <= self.masquerade_bit <= 31:
            raise ProxySettingsError(f"masquerade_bit is {self.masquerade_bit}, expected 0 to 31")
        if not all(part.isdigit() for part in self.release.split(".")):
            raise ProxySettingsError(
                f"release is {self.release!r}, expected a string such as {KUBERNETES!r}"
            )

    @classmethod
    def of(cls, config: Mapping[str, Any], *, release: str | None = None) -> Self:
        """Read the settings in the format of the recordings."""
        return cls(
            node_name=config["nodeName"],
            node_ip=config["nodeIP"],
            node_labels=dict(config["nodeLabels"]),
            ip_family=config["ipFamily"],
            interfaces={name: tuple(addresses) for name, addresses in config["interfaces"].items()},
            local_mode=config["detectLocalMode"],
            local_value=config["detectLocalValue"],
            masquerade_all=config["masqueradeAll"],
            masquerade_bit=config["masqueradeBit"],
            localhost_nodeports=config["localhostNodePorts"],
            nodeport_addresses=tuple(config["nodePortAddresses"]),
            ipvs_scheduler=config["ipvsScheduler"],
            service_cidrs=tuple(config["serviceCIDRs"]),
            has_random_fully=config["randomFully"],
            conntrack_tcp_be_liberal=config["conntrackTCPBeLiberal"],
            release=KUBERNETES if release is None else release,
        )

    def is_at_least(self, release: str) -> bool:
        """Return whether the simulated release is this one or a later one."""
        return is_release_at_least(self.release, release)

    @property
    def is_ipv6(self) -> bool:
        """Whether this is the proxy for IPv6."""
        return self.ip_family == "IPv6"

    @property
    def mark(self) -> str:
        """The mark for masquerading, as kube-proxy writes it."""
        return f"{self.mark_value:#010x}"

    @property
    def mark_value(self) -> int:
        """The mark for masquerading as a number."""
        return 1 << self.masquerade_bit

    # -- the machine -------------------------------------------------------------------------------

    @cached_property
    def addresses(self) -> Mapping[str, IPv4Interface | IPv6Interface]:
        """The node's own addresses of this family: text → address with its network."""
        interfaces = [
            ip_interface(text)
            for addresses in self.interfaces.values()
            for text in addresses
            if family_of(text) == self.ip_family
        ]
        return {str(interface.ip): interface for interface in interfaces}

    def is_local_address(self, address: str) -> bool:
        """Return whether an address belongs to the node, which includes all of 127.0.0.0/8."""
        return address in self.addresses or (not self.is_ipv6 and address.startswith("127."))

    def interface_with(self, address: str) -> str:
        """Return the interface that has this address of the node; empty if no interface has the
        address.
        """
        return next(
            (name for name, interface in self._networks if str(interface.ip) == address), ""
        )

    def interface_of(self, address: str) -> str:
        """Return the interface that leads to an address: the interface whose network has the
        longest matching prefix, or else the interface with the node's main address.
        """
        interface = self._interfaces_of.get(address)
        if interface is None:
            interface = "lo" if self.is_local_address(address) else self._interface_towards(address)
            self._interfaces_of[address] = interface
        return interface

    def _interface_towards(self, address: str) -> str:
        ip = ip_address(address)
        matches = [
            (interface.network.prefixlen, name)
            for name, interface in self._networks
            if ip in interface.network
        ]
        if not matches:
            return self._uplink
        _, most_specific = max(matches)
        return most_specific

    @cached_property
    def _interfaces_of(self) -> dict[str, str]:
        """A cache of earlier lookups."""
        return {}

    def is_on_node(self, address: str) -> bool:
        """Return whether an address is on this node: it belongs to the node itself, or to a Pod
        behind an interface that does not lead to other nodes.
        """
        return self.is_local_address(address) or self.interface_of(address) != self._uplink

    @cached_property
    def _networks(self) -> tuple[tuple[str, IPv4Interface | IPv6Interface], ...]:
        pairs = ((name, text) for name, addresses in self.interfaces.items() for text in addresses)
        return tuple(
            (name, ip_interface(text)) for name, text in pairs if family_of(text) == self.ip_family
        )

    @cached_property
    def _uplink(self) -> str:
        return next(
            (name for name, interface in self._networks if str(interface.ip) == self.node_ip),
            "eth0",
        )

    # -- local Pods ------------------------------------------------------------------------------

    @property
    def can_tell_local(self) -> bool:
        """Whether this node can detect packets from Pods of this cluster."""
        return self.local_value != ""

    def is_pod_traffic(self, source: str, in_interface: str = "") -> bool:
        """Return whether the local detector recognizes a packet as coming from a Pod."""
        if not self.can_tell_local:
            return False
        if self.local_mode in {"ClusterCIDR", "NodeCIDR"}:
            if family_of(self.local_value) != family_of(source):
                return False
            return ip_address(source) in ip_network(self.local_value, strict=False)
        if self.local_mode == "BridgeInterface":
            return in_interface == self.local_value
        return in_interface.startswith(self.local_value)

    # -- node ports --------------------------------------------------------------------------------

    @cached_property
    def nodeport_networks(self) -> tuple[Network, ...]:
        """The networks in which node ports are open."""
        cidrs = [cidr for cidr in self.nodeport_addresses if family_of(cidr) == self.ip_family]
        if not cidrs:
            cidrs = [EVERYWHERE[self.ip_family]]
        return tuple(ip_network(cidr, strict=False) for cidr in cidrs)

    @property
    def nodeports_everywhere(self) -> bool:
        """Whether node ports are open on every address."""
        return any(network.prefixlen == 0 for network in self.nodeport_networks)

    @property
    def nodeports_on_localhost(self) -> bool:
        """Whether node ports are also open on 127.0.0.1."""
        loopback = ip_address("127.0.0.1")
        return (
            not self.is_ipv6
            and self.localhost_nodeports
            and any(loopback in network for network in self.nodeport_networks)
        )

    @cached_property
    def nodeport_ips(self) -> tuple[str, ...]:
        """The node's addresses with open node ports, including loopback addresses, in the order of
        the networks.
        """
        return tuple(
            dict.fromkeys(
                ip
                for network in self.nodeport_networks
                for ip, interface in self.addresses.items()
                if interface.ip in network
            )
        )


@lru_cache(maxsize=64)
def is_release_at_least(release: str, oldest: str) -> bool:
    """Return whether a release is `oldest` or a later one."""
    return _parse_release(release) >= _parse_release(oldest)


def _parse_release(release: str) -> tuple[int, ...]:
    return tuple(int(part) for part in release.split("."))

"""ipsets: the lists that keep the number of iptables rules constant.

IPVS chooses servers, but masquerading, source ranges and node ports still need iptables. Instead of
one rule for every Service, there is one rule for a *set* of all Services. The cost of a lookup does
not depend on the size of the set.

Source: kubernetes 1.30, pkg/proxy/ipvs/ipset.go, ipset/ipset.go; the set types: ipset(8).
"""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.settings import ProxySettings

MAX_NAME = 31
"""Maximum length of a set's name; longer ones are truncated."""


class SetKind(NamedTuple):
    """One of kube-proxy's sets, with its type and comment."""

    name: str
    type: str
    comment: str


KINDS = (
    SetKind(
        "KUBE-LOOP-BACK",
        "hash:ip,port,ip",
        "Kubernetes endpoints dst ip:port, source ip for solving hairpin purpose",
    ),
    SetKind(
        "KUBE-CLUSTER-IP",
        "hash:ip,port",
        "Kubernetes service cluster ip + port for masquerade purpose",
    ),
    SetKind(
        "KUBE-EXTERNAL-IP",
        "hash:ip,port",
        "Kubernetes service external ip + port for masquerade and filter purpose",
    ),
    SetKind(
        "KUBE-EXTERNAL-IP-LOCAL",
        "hash:ip,port",
        "Kubernetes service external ip + port with externalTrafficPolicy=local",
    ),
    SetKind("KUBE-LOAD-BALANCER", "hash:ip,port", "Kubernetes service lb portal"),
    SetKind(
        "KUBE-LOAD-BALANCER-LOCAL",
        "hash:ip,port",
        "Kubernetes service load balancer ip + port with externalTrafficPolicy=local",
    ),
    SetKind(
        "KUBE-LOAD-BALANCER-FW",
        "hash:ip,port",
        "Kubernetes service load balancer ip + port for load balancer with sourceRange",
    ),
    SetKind(
        "KUBE-LOAD-BALANCER-SOURCE-IP",
        "hash:ip,port,ip",
        "Kubernetes service load balancer ip + port + source IP for packet filter purpose",
    ),
    SetKind(
        "KUBE-LOAD-BALANCER-SOURCE-CIDR",
        "hash:ip,port,net",
        "Kubernetes service load balancer ip + port + source cidr for packet filter purpose",
    ),
    SetKind(
        "KUBE-NODE-PORT-TCP", "bitmap:port", "Kubernetes nodeport TCP port for masquerade purpose"
    ),
    SetKind(
        "KUBE-NODE-PORT-LOCAL-TCP",
        "bitmap:port",
        "Kubernetes nodeport TCP port with externalTrafficPolicy=local",
    ),
    SetKind(
        "KUBE-NODE-PORT-UDP", "bitmap:port", "Kubernetes nodeport UDP port for masquerade purpose"
    ),
    SetKind(
        "KUBE-NODE-PORT-LOCAL-UDP",
        "bitmap:port",
        "Kubernetes nodeport UDP port with externalTrafficPolicy=local",
    ),
    SetKind(
        "KUBE-NODE-PORT-SCTP-HASH",
        "hash:ip,port",
        "Kubernetes nodeport SCTP port for masquerade purpose with type 'hash ip:port'",
    ),
    SetKind(
        "KUBE-NODE-PORT-LOCAL-SCTP-HASH",
        "hash:ip,port",
        "Kubernetes nodeport SCTP port with externalTrafficPolicy=local with type 'hash ip:port'",
    ),
    SetKind("KUBE-HEALTH-CHECK-NODE-PORT", "bitmap:port", "Kubernetes health check node port"),
    SetKind("KUBE-IPVS-IPS", "hash:ip", ""),
)


def set_name(name: str, settings: ProxySettings) -> str:
    """Return a set's name for the proxy's IP family.

    >>> set_name("KUBE-NODE-PORT-LOCAL-SCTP-HASH", ProxySettings(ip_family="IPv6"))
    'KUBE-6-NODE-PORT-LOCAL-SCTP-HAS'
    """
    return name.replace("KUBE-", "KUBE-6-", 1)[:MAX_NAME] if settings.is_ipv6 else name


class IpSet:
    """One set, with an entry for each Service port that needs it.

    >>> ipset = IpSet(KINDS[1], ProxySettings())
    >>> entry = "10.96.0.7,tcp:80"
    >>> ipset.add(entry), ipset.add(entry), ipset.discard(entry), len(ipset)
    (True, False, False, 1)
    >>> ipset.has(Packet("10.244.1.7", 40001, "10.96.0.7", 80), "dst,dst")
    True

    All operations cost O(1), except that a set of networks is checked once for each prefix length
    in it.
    """

    def __init__(self, kind: SetKind, settings: ProxySettings) -> None:
        self.kind = kind
        self.name = set_name(kind.name, settings)
        self.family = "inet6" if settings.is_ipv6 else "inet"
        self._reference_counts: dict[str, int] = {}
        self._prefix_length_counts: dict[int, int] = {}

    def __len__(self) -> int:
        return len(self._reference_counts)

    def __iter__(self) -> Iterator[str]:
        return iter(sorted(self._reference_counts))

    def __contains__(self, entry: str) -> bool:
        return entry in self._reference_counts

    def add(self, entry: str) -> bool:
        """Add one reference to an entry. Return whether the entry is new."""
        self._reference_counts[entry] = self._reference_counts.get(entry, 0) + 1
        if self._reference_counts[entry] > 1:
            return False
        if self.kind.type.endswith("net"):
            self._count_prefix_length(entry, 1)
        return True

    def discard(self, entry: str) -> bool:
        """Remove one reference to an entry. Return whether it was the last one."""
        self._reference_counts[entry] -= 1
        if self._reference_counts[entry]:
            return False
        del self._reference_counts[entry]
        if self.kind.type.endswith("net"):
            self._count_prefix_length(entry, -1)
        return True

    def _count_prefix_length(self, entry: str, change: int) -> None:
        length = ip_network(entry.rpartition(",")[2]).prefixlen
        self._prefix_length_counts[length] = self._prefix_length_counts.get(length, 0) + change

    def has(self, packet: Packet, directions: str) -> bool:
        """Return whether a packet matches; `directions` (such as `dst,dst,src`) selects source or
        destination for each part.
        """
        if self.kind.type == "bitmap:port":
            return str(packet.destination_port) in self._reference_counts
        sides = directions.split(",")
        ip = packet.destination if sides[0] == "dst" else packet.source
        if len(sides) == 1:
            return ip in self._reference_counts
        port = packet.destination_port if sides[1] == "dst" else packet.source_port
        entry = f"{ip},{packet.protocol.lower()}:{port}"
        if len(sides) == 2:
            return entry in self._reference_counts
        if self.kind.type.endswith("net"):
            return any(
                f"{entry},{_format_network(packet.source, length)}" in self._reference_counts
                for length, count in self._prefix_length_counts.items()
                if count
            )
        return f"{entry},{packet.source}" in self._reference_counts


def _format_network(address: str, length: int) -> str:
    return str(ip_network((ip_address(address), length), strict=False))

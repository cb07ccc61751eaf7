"""Packets, and the record of a packet's path through a node.

A mode returns a `Walk`: every step of the request and of the reply, and the outcome. It is pure
data, so you can draw it, compare it with a student's prediction, or compare four modes side by
side.

Source: the hooks of netfilter (PREROUTING, INPUT, FORWARD, OUTPUT, POSTROUTING) and their order:
linux, include/uapi/linux/netfilter.h.
"""

from functools import lru_cache
from ipaddress import ip_address, ip_network
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.loading.settings_classes import documents_fields

type Protocol = Literal["TCP", "UDP", "SCTP"]
type Hook = Literal["", "PREROUTING", "INPUT", "FORWARD", "OUTPUT", "POSTROUTING"]
"""A place in the kernel where rules apply; empty for steps of the kube-proxy process (userspace
mode).
"""
type Outcome = Literal["delivered", "rejected", "dropped", "unserved", "refused"]
"""`unserved`: the packet is not for a Service and continues to its destination. `refused`: no
program listens there.
"""


class PacketError(K8sEduError, ValueError):
    """Raised if a packet is not valid."""


@documents_fields
class Packet(NamedTuple):
    """The fields of a packet that rules can match.

    Attributes:
        source: The sender's IP address.
        source_port: The sender's port.
        destination: The receiver's IP address.
        destination_port: The receiver's port.
        protocol: The transport protocol, such as "TCP".
        in_interface: The incoming interface; empty for packets from the node itself.
        out_interface: The outgoing interface; empty until the packet is routed.
        mark: The kernel's mark, which never leaves the node.

    >>> packet = Packet("10.244.1.7", 40001, "10.96.0.7", 80)
    >>> str(packet), str(packet.answer())
    ('TCP 10.244.1.7:40001 → 10.96.0.7:80', 'TCP 10.96.0.7:80 → 10.244.1.7:40001')
    """

    source: str
    source_port: int
    destination: str
    destination_port: int
    protocol: Protocol = "TCP"
    in_interface: str = ""
    out_interface: str = ""
    mark: int = 0

    def __str__(self) -> str:
        return (
            f"{self.protocol} {socket_text(self.source, self.source_port)} →"
            f" {socket_text(self.destination, self.destination_port)}"
        )

    def answer(self) -> Packet:
        """Return the reply to this packet."""
        return Packet(
            source=self.destination,
            source_port=self.destination_port,
            destination=self.source,
            destination_port=self.source_port,
            protocol=self.protocol,
        )

    @property
    def flow(self) -> tuple[str, str, int, str, int]:
        """The fields by which conntrack distinguishes connections."""
        return self.protocol, self.source, self.source_port, self.destination, self.destination_port


def strip_kernel_fields(packet: Packet) -> Packet:
    """Return the packet as it is on the wire: only its addresses, ports and protocol."""
    return Packet(*packet[:5])


def socket_text(ip: str, port: int) -> str:
    """Return address and port as a string.

    >>> socket_text("10.0.0.1", 80), socket_text("fd00::1", 80)
    ('10.0.0.1:80', '[fd00::1]:80')
    """
    return f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"


def socket_of(text: str) -> tuple[str, int]:
    """Parse address and port.

    >>> socket_of("10.0.0.1:80"), socket_of("[fd00::1]:80")
    (('10.0.0.1', 80), ('fd00::1', 80))

    Raises:
        PacketError: the port or the address is missing.
    """
    ip, _, port = text.rpartition(":")
    try:
        return str(ip_address(ip.strip("[]"))), int(port)
    except ValueError:
        raise PacketError(
            f"{text!r} is not ADDRESS:PORT (for example 10.96.0.7:80 or [fd00::7]:80)"
        ) from None


class Verdict(str):
    """The effect of a step on a packet, as the tool prints it. Its action and target are
    attributes.

    >>> verdict = Verdict("DNAT", "10.244.1.7:80", link="to")
    >>> verdict, verdict.action, verdict.target
    ('DNAT to 10.244.1.7:80', 'DNAT', '10.244.1.7:80')
    """

    action: str
    """`jump`, `DNAT`, `DROP` and so on."""
    target: str
    """The chain, address or interface of the action."""

    def __new__(cls, action: str = "", target: str = "", *, link: str = "") -> Verdict:
        """Create a verdict; its text consists of the action, `link` and the target."""
        verdict = super().__new__(cls, " ".join(filter(None, (action, link, target))))
        verdict.action = action
        verdict.target = target
        return verdict


class Reason(str):
    """The reason why a rule matched, did not match, or chose an endpoint. It is an English string
    with the Chinese text as an attribute.
    """

    zh: str

    def __new__(cls, en: str = "", zh: str = "") -> Reason:
        """Create a reason. Without a Chinese text, both languages use the English one, such as the
        text of a rule.
        """
        reason = super().__new__(cls, en)
        reason.zh = zh or en
        return reason


NO_VERDICT = Verdict()
"""The empty verdict of a rule that does not match."""
NO_REASON = Reason()
"""The empty reason of a step that needs no explanation."""


class Step(NamedTuple):
    """One step on a packet's path: a checked rule, a lookup, a rewrite or a decision."""

    hook: Hook
    table: str
    """`nat`, `filter`, `ipvs`, `conntrack`, `routing`, the name of an nft table, or the name of a
    program.
    """
    chain: str
    """The chain, virtual server, map or set of this step."""
    number: int
    """Number of the rule in its chain, from 1; 0 if the rules have no order."""
    rule: str
    """The rule, as the tool of that mode prints it."""
    is_match: bool
    """Whether the rule matches. Steps without a match are recorded only with `with_misses`.
    """
    verdict: Verdict
    """The effect of the step: `jump KUBE-SVC-…`, `RETURN`, `DNAT to 10.244.1.7:80`, `MARK 0x4000`,
    `ACCEPT`, `REJECT`, `DROP`, or empty.
    """
    packet: Packet
    """The packet after the step."""
    why: Reason = NO_REASON
    """If the rule does not match: the condition that the packet does not meet. If it chooses at
    random: the random number and its range.
    """


class Walk(NamedTuple):
    """The path of a packet through a node, and of its reply."""

    mode: str
    packet: Packet
    """The packet as the client sent it."""
    outcome: Outcome
    steps: tuple[Step, ...]
    arrived: Packet | None = None
    """The packet as the endpoint receives it; None if it does not arrive."""
    back: tuple[Step, ...] = ()
    """The steps of the reply."""
    answer: Packet | None = None
    """The reply as the client receives it. It must come from the address that the client used."""
    service_port: str = ""
    """The target Service port: `default/web:http`."""
    endpoint: str = ""
    """The endpoint that responds: `10.244.1.7:80`."""
    is_known: bool = False
    """Whether conntrack knew the connection, so that no rule had to choose."""
    rules_asked: int = 0
    """Number of rules and lookups that were checked for the request."""
    reason: Words = Words("", "")
    """The reason for the outcome."""

    @property
    def is_masqueraded(self) -> bool:
        """Whether the endpoint sees a source other than the client."""
        return self.arrived is not None and self.arrived.source != self.packet.source

    @property
    def is_answered(self) -> bool:
        """Whether the client gets a reply from the address to which it sent the request."""
        return self.answer is not None and self.answer == self.packet.answer()

    @property
    def chains(self) -> tuple[str, ...]:
        """The chains on the path in order, without duplicates."""
        return tuple(dict.fromkeys(step.chain for step in self.steps if step.is_match))


@lru_cache(maxsize=1 << 16)
def is_inside(address: str, network: str) -> bool:
    """Return whether an IP address belongs to a network.

    >>> is_inside("10.244.1.7", "10.244.0.0/16"), is_inside("::1", "10.244.0.0/16")
    (True, False)
    """
    block = ip_network(network, strict=False)
    ip = ip_address(address)
    return ip.version == block.version and ip in block

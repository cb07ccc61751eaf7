"""The targets of rules: they end a packet's path through the chain, mark the packet, or only log
it.

Source: iptables-extensions(8), "TARGET EXTENSIONS"; linux, net/netfilter/xt_mark.c, xt_connmark.c.
Left out: targets without an effect on the path (LOG, TCPMSS, TTL, …); the packet continues with the
next rule.
"""

from k8sedu.kube.proxy.iptables.syntax import Option, Parts
from k8sedu.kube.proxy.packet import Packet

REWRITES = frozenset({"DNAT", "SNAT", "MASQUERADE", "REDIRECT", "NETMAP"})
"""Targets that change an address or a port."""
USERSPACE_TARGETS = frozenset({"QUEUE", "NFQUEUE", "TPROXY", "SYNPROXY"})
"""Targets that pass the packet to a program, which decides what happens to it."""
TERMINATING_TARGETS = (
    frozenset({"ACCEPT", "DROP", "REJECT", "RETURN", "TARPIT"}) | REWRITES | USERSPACE_TARGETS
)
"""Targets after which no further rule of the chain is checked."""
NO_EFFECT_TARGETS = frozenset(
    {
        "LOG",
        "NFLOG",
        "ULOG",
        "TCPMSS",
        "CONNSECMARK",
        "SECMARK",
        "TRACE",
        "CHECKSUM",
        "SET",
        "CLASSIFY",
        "TTL",
        "HL",
        "TOS",
        "DSCP",
        "AUDIT",
        "HMARK",
        "TEE",
        "IDLETIMER",
        "RATEEST",
        "LED",
        "TCPOPTSTRIP",
        "ECN",
        "CLUSTERIP",
        "ACCOUNT",
        "FLOWOFFLOAD",
        "NFACCT",
    }
)
"""Targets without an effect on the packet's path, so it does not matter whether such a rule
matches.
"""
NON_TERMINATING_TARGETS = frozenset({"MARK", "CONNMARK", "CT", "NOTRACK"}) | NO_EFFECT_TARGETS
"""Targets after which the next rule is checked."""


def is_untracked(parts: Parts) -> bool:
    """Return whether the rule disables conntrack for the packet, which then never reaches the nat
    table.

    >>> from k8sedu.kube.proxy.iptables.syntax import parse_rule
    >>> [
    ...     is_untracked(parse_rule(f"-A PREROUTING -p udp -j {target}"))
    ...     for target in ("NOTRACK", "CT --notrack", "CT --zone 1")
    ... ]
    [True, True, False]
    """
    return parts.target == "NOTRACK" or (
        parts.target == "CT" and any(option.name == "--notrack" for option in parts.options)
    )


def apply_mark(packet: Packet, parts: Parts) -> Packet:
    """Return the packet after `-j MARK`."""
    for option in parts.options:
        if option.name in MARK_OPTIONS:
            return packet._replace(mark=_new_mark(packet.mark, option))
    return packet


def apply_connmark(packet: Packet, mark: int, parts: Parts) -> tuple[Packet, int]:
    """Return the packet and its connection's mark after `-j CONNMARK`, which can also copy one mark
    to the other.
    """
    masks = {
        option.name: int(option.value, 0)
        for option in parts.options
        if option.name in {"--nfmask", "--ctmask", "--mask"}
    }
    default_mask = masks.get("--mask", 0xFFFFFFFF)
    packet_mask = masks.get("--nfmask", default_mask)
    connection_mask = masks.get("--ctmask", default_mask)
    for option in parts.options:
        if option.name == "--save-mark":
            return packet, (mark & ~connection_mask) ^ (packet.mark & packet_mask)
        if option.name == "--restore-mark":
            packet_mark = (packet.mark & ~packet_mask) ^ (mark & connection_mask)
            return packet._replace(mark=packet_mark), mark
        if option.name in MARK_OPTIONS:
            return packet, _new_mark(mark, option)
    return packet, mark


MARK_OPTIONS = {"--or-mark", "--and-mark", "--set-mark", "--xor-mark", "--set-xmark"}


def _new_mark(mark: int, option: Option) -> int:
    """Return the new value of a mark after the operation that the option specifies."""
    value, _, mask = option.value.partition("/")
    number = int(value, 0)
    if option.name == "--or-mark":
        return mark | number
    if option.name == "--and-mark":
        return mark & number
    if option.name == "--set-mark":
        return (mark & ~int(mask or "0xffffffff", 0)) | number
    if option.name == "--xor-mark" and not mask:
        return mark ^ number
    # --set-xmark is the general form, in which `iptables-save` prints all the others.
    return (mark & ~int(mask or "0xffffffff", 0)) ^ number

r"""The members of a node's ipsets, as `ipset save` or `ipset list` prints them.

>>> members = "add POOLS 10.42.0.0/16\nadd POOLS 10.42.9.0/24 nomatch\n"
>>> text = f"create POOLS hash:net family inet hashsize 1024\n{members}"
>>> pools = read_sets(text)["POOLS"]
>>> [
...     pools.has(Packet(ip, 40001, "10.43.0.1", 443), "src")
...     for ip in ("10.42.0.7", "10.42.9.7", "10.43.0.7")
... ]
[True, False, False]

Source: ipset(8).
Left out: sets of interfaces and of hardware addresses. Conditions on them stay unknown.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.packet import Packet

SETS = re.compile(
    r"^(?:create \S+ (?:hash|bitmap|list):|Name: \S+\s*\nType: (?:hash|bitmap|list):)", re.MULTILINE
)
"""The start of a set: `create POOLS hash:net`, or the lines `Name: POOLS` and `Type: hash:net`."""
PARTS = {"ip", "net", "port"}
"""The supported parts of a member. In a `hash:ip,port`, the member `10.0.0.1,tcp:80` has two."""
_LIST_OF_SETS = ("set",)
"""The parts of the type `list:set`, whose members are the names of other sets."""


class SavedSetError(K8sEduError, ValueError):
    """Raised if a line of an ipset dump is not valid."""


class SavedSet:
    """One ipset from a dump. A lookup of a single member costs O(1); networks and ranges are
    checked one after the other.
    """

    def __init__(self, kind: str, others: Mapping[str, SavedSet]) -> None:
        self.parts = tuple(kind.partition(":")[2].split(","))
        """The parts of a member: `ip`, `net` or `port`; a list holds a `set`."""
        self._sets_by_name = others
        self._exact: set[tuple[str, ...]] = set()
        self._ranges: list[tuple[tuple[str, ...], bool]] = []
        """Networks and ranges, each with whether it is a member (True) or an exception (False)."""

    def add(self, member: str, *, is_exception: bool = False) -> None:
        """Add a member, or a network that is an exception (`nomatch`)."""
        parts = tuple(member.split(","))
        # A dash in the name of a set does not make it a range.
        is_range = self.parts != _LIST_OF_SETS and any("/" in part or "-" in part for part in parts)
        if is_exception or is_range:
            self._ranges.append((parts, not is_exception))
        else:
            self._exact.add(parts)

    def has(self, packet: Packet, ways: str) -> bool:
        """Return whether a packet is in the set. For each part of a member, `ways` says whether to
        use the packet's source or destination: `src`, `dst,dst`. If two networks match, the smaller
        one applies, since it may be an exception to the larger one.
        """
        if self.parts == _LIST_OF_SETS:
            return any(
                self._sets_by_name[name].has(packet, ways)
                for (name,) in self._exact
                if name in self._sets_by_name
            )
        fields = tuple(
            self._packet_field(packet, kind, direction)
            for kind, direction in zip(self.parts, ways.split(","), strict=False)
        )
        if fields in self._exact:
            return True
        matches = [
            (_prefix_length(member), is_member)
            for member, is_member in self._ranges
            if all(map(_part_contains, self.parts, member, fields, strict=False))
        ]
        if not matches:
            return False
        _, is_member = max(matches)
        return is_member

    def _packet_field(self, packet: Packet, kind: str, direction: str) -> str:
        ip, port = (
            (packet.source, packet.source_port)
            if direction == "src"
            else (packet.destination, packet.destination_port)
        )
        if kind != "port":
            return ip
        # A port next to an address is written as `tcp:80`; a set of ports has plain numbers.
        return f"{packet.protocol.lower()}:{port}" if len(self.parts) > 1 else str(port)


def _prefix_length(member: tuple[str, ...]) -> int:
    return sum(int(part.rpartition("/")[2]) for part in member if "/" in part)


def _part_contains(kind: str, part: str, field: str) -> bool:
    """Return whether one part of a member of the set, such as a network or a range of ports,
    contains the same part of a packet's address.
    """
    if kind == "port":
        protocol, _, ports = part.rpartition(":")
        first, _, last = ports.partition("-")
        packet_protocol, _, port = field.rpartition(":")
        return packet_protocol == protocol and int(first) <= int(port) <= int(last or first)
    address = ip_address(field)
    first, dash, last = part.partition("-")
    if dash:
        return int(ip_address(first)) <= int(address) <= int(ip_address(last))
    return address in _parse_network(part)


@lru_cache(maxsize=4096)
def _parse_network(text: str) -> IPv4Network | IPv6Network:
    return ip_network(text, strict=False)


def is_sets(text: str) -> bool:
    """Return whether the input contains the members of ipsets."""
    return SETS.search(text[: 1 << 16]) is not None


def read_sets(text: str, source: str = "the text") -> dict[str, SavedSet]:
    """Read the sets of a node; unsupported types are left out.

    Raises:
        SavedSetError: a member belongs to an unknown set.
    """
    sets: dict[str, SavedSet] = {}
    name = ""
    is_in_members = False
    for number, line in enumerate(text.split("\n"), 1):
        verb, _, arguments = line.strip().partition(" ")
        words = arguments.split()
        # `ipset save` prints "create" and "add" lines; `ipset list` prints the other kinds.
        if verb == "create" and len(words) > 1:
            set_name, kind = words[:2]
            sets[set_name] = SavedSet(kind, sets)
        elif verb == "add" and len(words) > 1:
            set_name, member = words[:2]
            if set_name not in sets:
                raise SavedSetError(
                    f"{source}, line {number}: there is no ipset {set_name}; a line `create"
                    f" {set_name} …` must come first"
                )
            sets[set_name].add(member, is_exception="nomatch" in words)
        elif verb == "Name:":
            name = arguments
            is_in_members = False
        elif verb == "Type:":
            sets[name] = SavedSet(arguments, sets)
        elif verb == "Members:":
            is_in_members = True
        elif is_in_members and verb:
            # `ipset list` prints one member per line, so the first word is the member.
            sets[name].add(verb, is_exception="nomatch" in words)
    return {
        name: saved_set
        for name, saved_set in sets.items()
        if set(saved_set.parts) <= PARTS or saved_set.parts == _LIST_OF_SETS
    }

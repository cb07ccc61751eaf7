"""Conditions that depend on data outside a dump: the members of an ipset, a Pod's interface, or a
program's decision.

`iptables-save` prints only rules, but a rule may depend on other data from the node. So a walk
records each such condition and continues with an assumed answer. Further walks assume the opposite
(`possible_paths`). If all walks have the same outcome, the condition does not matter.

Source: iptables-extensions(8); ipset(8); projectcalico/felix (an interface per Pod, `cali…`, and a
chain that names each of them).
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import ip_address, ip_interface
from typing import NamedTuple, Protocol

from k8sedu.kube.proxy.packet import Packet
from k8sedu.language import Words

VETH = re.compile(r"(?:cali|veth|lxc|eni|azv|gke|tap)\w")
"""Prefixes of interfaces that each lead to one Pod."""
PODS = "pods"
"""The name that this model gives to the interface of a dump's node to its Pods, if the real name is
unknown.
"""
BRIDGES = ("cbr", "cni", "docker", "br-", "kube-bridge", "weave", "virbr", "lxdbr")
"""Prefixes of bridges that connect several Pods."""
ANOTHER = "another interface"
"""Stands for any interface that the rules do not name."""


class Members(Protocol):
    """The known members of an ipset."""

    def has(self, packet: Packet, ways: str) -> bool:
        """Return whether a packet's source or destination is in the set (`src`, `dst,dst`)."""


class UnknownCondition(NamedTuple):
    """A match condition that cannot be evaluated from the dump alone. It is stored as two
    statements, one of which is true.
    """

    yes: Words
    no: Words
    told_by: Words = Words("", "")
    """A hint on how the user can provide the answer."""


class Site(NamedTuple):
    """The known properties of a dump's node besides its rules."""

    sets: Mapping[str, Members] = {}
    interfaces: tuple[str, ...] = ()
    """The names of interfaces in the rules."""
    unnamed: frozenset[str] = frozenset()
    """Existing interfaces with unknown names; the settings use placeholders for them.
    """
    unsure: frozenset[str] = frozenset()
    """Addresses that may belong to the node."""
    via: Mapping[str, str] = {}
    """Address → the interface that leads to it, if the user has specified it."""
    networks: Mapping[str, tuple[str, ...]] = {}
    """Interface → its addresses with prefix lengths, as far as the rules contain them."""
    pod: str = ""
    """The client, if it is a Pod. This Pod must be on the node that the dump comes from, since that
    node's rules apply.
    """


class UnknownMatches:
    """The unknown conditions that come up in one walk, and their assumed values. The first
    conditions take the given values in order; all others are false.

    >>> unknown = UnknownMatches(Site(), assumed=[True])
    >>> [
    ...     unknown.has("POOLS", Packet(ip, 40001, "10.96.0.7", 80), "src")
    ...     for ip in ("10.0.0.1", "10.0.0.2", "10.0.0.1")
    ... ]
    [True, False, True]
    >>> [question.yes.en for question in unknown.answers]
    ['10.0.0.1 is in the ipset POOLS', '10.0.0.2 is in the ipset POOLS']
    """

    def __init__(self, site: Site, assumed: Sequence[bool] = ()) -> None:
        self.site = site
        self._assumed = assumed
        self.answers: dict[UnknownCondition, bool] = {}
        self._interfaces_by_address: dict[str, frozenset[str]] = {}
        """Address → the interfaces that may still lead to it, given the answers so far."""

    def ask(self, question: UnknownCondition) -> bool:
        """Return the assumed value of a condition, which stays the same throughout a walk."""
        if question not in self.answers:
            index = len(self.answers)
            self.answers[question] = self._assumed[index] if index < len(self._assumed) else False
        return self.answers[question]

    def has(self, name: str, packet: Packet, ways: str) -> bool:
        """Return whether a packet's source or destination is in the ipset with this name."""
        members = self.site.sets.get(name)
        if members is not None:
            return members.has(packet, ways)
        address_side, _, port_side = ways.partition(",")
        address = packet.source if address_side == "src" else packet.destination
        if port_side:
            port = packet.source_port if port_side == "src" else packet.destination_port
            address += f" port {port}"
        hint = Words(
            "`ipset save` prints its members; pass them as an additional file",
            "`ipset save` 会打印其成员，可作为另一个文件给出",
        )
        yes = Words(f"{address} is in the ipset {name}", f"{address} 在 ipset {name} 中")
        no = Words(f"{address} is not in the ipset {name}", f"{address} 不在 ipset {name} 中")
        return self.ask(UnknownCondition(yes, no, hint))

    def is_own(self, address: str) -> bool:
        """If it is unknown whether an address belongs to the node, return the assumed answer;
        otherwise return False.
        """
        if address not in self.site.unsure:
            return False
        hint = Words("specify the node's addresses with --address", "用 --address 说明节点的地址")
        yes = Words(f"{address} is an address of this node", f"{address} 是本节点的地址")
        no = Words(f"{address} is not an address of this node", f"{address} 不是本节点的地址")
        return self.ask(UnknownCondition(yes, no, hint))

    def is_behind(self, address: str, wanted: str) -> bool:
        """Return whether an address is reached through an interface with this name or prefix
        (`cali+`).
        """
        candidates = self._interfaces_by_address.get(address) or self._list_candidates(address)
        matching = frozenset(name for name in candidates if is_interface(name, wanted))
        # The answer is open only if some candidates match and others do not. Each answer narrows
        # the candidates, so that later answers cannot contradict it.
        if matching and matching != candidates:
            name = next(iter(matching)) if len(matching) == 1 else wanted
            is_match = self.ask(_make_route_condition(address, name))
            candidates = matching if is_match else candidates - matching
        self._interfaces_by_address[address] = candidates
        return bool(matching) and candidates <= matching

    def may_be_bridged(self, address: str) -> bool:
        """Return whether an address may be reached through a bridge."""
        return any(
            name == ANOTHER or name.startswith(BRIDGES)
            for name in self._interfaces_by_address.get(address) or self._list_candidates(address)
        )

    def _list_candidates(self, address: str) -> frozenset[str]:
        """Return the possible interfaces for an address: those in the rules, or one that the rules
        do not name.
        """
        specified_interface = self.site.via.get(address)
        if specified_interface is not None:
            return frozenset({specified_interface})
        # Collect the interfaces that are already known to lead to some address.
        used_names = set(self.site.via.values())
        for names in self._interfaces_by_address.values():
            if len(names) == 1:
                used_names.update(names)
        # A veth leads to a single Pod, so it cannot also lead to a second address.
        free = [
            name
            for name in _interface_names(self.site.interfaces)
            if name not in used_names or not VETH.match(name)
        ]
        possible = {name for name in free if self._may_reach(name, address)}
        if address == self.site.pod:
            # Network plugins connect a Pod either with its own interface or through a bridge.
            veths = {name for name in possible if VETH.match(name)}
            pod_interfaces = veths or {name for name in possible if name.startswith(BRIDGES)}
            if any(
                is_interface(name, pattern)
                for name in pod_interfaces
                for pattern in self.site.interfaces
                if pattern.endswith("+")
            ):
                # Beside a rule for all Pod interfaces, such as `cali+`, the other rules name each
                # single one. So the Pod cannot be behind an interface that no rule names.
                return frozenset(pod_interfaces)
            possible = pod_interfaces or possible
        return frozenset(possible | {ANOTHER})

    def _may_reach(self, name: str, address: str) -> bool:
        addresses = self.site.networks.get(name)
        return addresses is None or any(
            ip_address(address) in ip_interface(text).network for text in addresses
        )


def _make_route_condition(address: str, name: str) -> UnknownCondition:
    """Return the unknown condition that an address is reached through an interface."""
    yes = Words(
        f"{address} is reached through the interface {name}", f"{address} 经接口 {name} 到达"
    )
    no = Words(
        f"{address} is not reached through the interface {name}", f"{address} 不经接口 {name} 到达"
    )
    hint = Words(
        f"specify it with --route {address}=INTERFACE; on the node, `ip route get"
        f" {address}` prints it",
        f"用 --route {address}=接口 说明；在节点上 `ip route get {address}` 会打印它",
    )
    return UnknownCondition(yes, no, hint)


def _interface_names(patterns: Iterable[str]) -> list[str]:
    """Return the interface names in the rules. A prefix such as `eni+` counts as a name if no other
    name matches it. A trailing `+` is the wildcard of iptables.
    """
    names = [name for name in patterns if not name.endswith("+") and name != "lo"]
    return names + [
        candidate
        for candidate in patterns
        if candidate.endswith("+") and not any(name.startswith(candidate[:-1]) for name in names)
    ]


def is_interface(name: str, wanted: str) -> bool:
    """Return whether an interface matches the name or prefix in a rule.

    >>> is_interface("cali12", "cali+"), is_interface("cali12", "cali1")
    (True, False)
    """
    return name.startswith(wanted[:-1]) if wanted.endswith("+") else name == wanted

"""The conditions of a rule on a packet's header, and the state that all conditions can use.
`matches` has the conditions of modules.

Source: iptables(8), "PARAMETERS"; linux, net/ipv4/netfilter/ip_tables.c (ip_packet_match).
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from ipaddress import ip_address, ip_network
from random import Random
from typing import NamedTuple

from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.iptables.syntax import Module, Option
from k8sedu.kube.proxy.iptables.unknown_matches import (
    UnknownCondition,
    UnknownMatches,
    is_interface,
)
from k8sedu.kube.proxy.packet import NO_REASON, Packet, Reason, is_inside

type Matcher = Callable[[Module, Packet], bool]


@dataclass
class State:
    """Everything that conditions depend on besides the packet: its connection, the node, the time,
    and random numbers.
    """

    is_local: Callable[[str], bool]
    """Returns whether an address belongs to the node."""
    rng: Random
    now_ms: int = 0
    ct_states: frozenset[str] = frozenset({"NEW"})
    """NEW, ESTABLISHED, INVALID or UNTRACKED; also DNAT and SNAT after the packet's addresses have
    been changed.
    """
    recent: Recent = field(default_factory=Recent)
    matchers: Mapping[str, Matcher] = field(default_factory=dict)
    """Additional modules (`set`, `ipvs`, …): name → function that checks its conditions."""
    drawn: Reason = NO_REASON
    """The last random choice; the step of the current rule records it."""
    unknown: UnknownMatches | None = None
    """The unknown conditions of a dump; None if everything is known.
    """
    asked: Packet | None = None
    """The first packet of the connection, as it was sent."""
    connection_mark: int = 0
    interface_with: Callable[[str], str] = lambda _: ""
    """Returns the interface that has an address of the node."""

    def assume(self, question: UnknownCondition, *, default: bool = False) -> bool:
        """Return the assumed result of an unknown condition, or the default."""
        return default if self.unknown is None else self.unknown.ask(question)

    def is_behind(self, address: str, name: str, wanted: str) -> bool:
        """Return whether an address is reached through an interface with the wanted name. `name` is
        the interface's name in this model.
        """
        if self.unknown is None or name not in self.unknown.site.unnamed:
            return is_interface(name, wanted)
        return self.unknown.is_behind(address, wanted)


type Test = Callable[[Packet, State], bool]


class Condition(NamedTuple):
    """One condition and the function that checks it."""

    text: str
    test: Test


def apply_negation(option: Option, test: Test) -> Test:
    """Return the test, negated if the option has a `!`."""
    if not option.is_negated:
        return test
    return lambda packet, state: not test(packet, state)


def format_option(option: Option) -> str:
    """Return the option as text."""
    negation = ["!"] if option.is_negated else []
    return " ".join([*negation, option.name, *option.values])


# -- the header ------------------------------------------------------------------------------------


def header_condition(option: Option) -> Condition:
    """Return the condition for an option that concerns the packet's header."""
    return Condition(
        format_option(option), apply_negation(option, HEADER_TESTS[option.name](option.value))
    )


def _single_address(text: str) -> str | None:
    """Return the address if the text denotes a single one.

    Raises:
        ValueError: neither an address nor a network.
    """
    ip_network(text, strict=False)  # only to validate the text
    ip, _, length = text.partition("/")
    full_length = "128" if ":" in ip else "32"
    return str(ip_address(ip)) if length in {"", full_length} else None


def _destination_test(text: str) -> Test:
    ip = _single_address(text)
    if ip is not None:
        return lambda packet, _: packet.destination == ip
    return lambda packet, _: is_inside(packet.destination, text)


def _source_test(text: str) -> Test:
    ip = _single_address(text)
    if ip is not None:
        return lambda packet, _: packet.source == ip
    return lambda packet, _: is_inside(packet.source, text)


PROTOCOL_BY_NUMBER = {"6": "TCP", "17": "UDP", "132": "SCTP"}


def _protocol_test(text: str) -> Test:
    name = PROTOCOL_BY_NUMBER.get(text, text.upper())
    if name in {"ALL", "0"}:
        return lambda _packet, _state: True
    return lambda packet, _: packet.protocol == name


def _incoming_interface_test(text: str) -> Test:
    return lambda packet, state: state.is_behind(packet.source, packet.in_interface, text)


def _outgoing_interface_test(text: str) -> Test:
    return lambda packet, state: state.is_behind(packet.destination, packet.out_interface, text)


def never(_packet: Packet, _state: State) -> bool:
    """Return False. This is the test for properties that no packet in this model has, such as being
    a later fragment or having a TCP option.
    """
    return False


HEADER_TESTS: dict[str, Callable[[str], Test]] = {
    "-s": _source_test,
    "-d": _destination_test,
    "-p": _protocol_test,
    "-i": _incoming_interface_test,
    "-o": _outgoing_interface_test,
    "-f": lambda _: never,
}

"""The meaning of an nft rule: each of its statements is a condition or an action.

Rules are parsed from the text that was sent to the kernel, so a walk uses the same rules that you
see on a node. `FORMS`, at the end, has the pattern of each kind of statement. The pattern's groups
are the arguments of a `_compile_` function, which returns the function that runs the statement.

Source: nft(8), "STATEMENTS" and "EXPRESSIONS".
Left out: statements that kube-proxy does not write.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import lru_cache
from random import Random
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.nftables.table import NftTable
from k8sedu.kube.proxy.packet import (
    NO_REASON,
    NO_VERDICT,
    Packet,
    Reason,
    Verdict,
    is_inside,
    socket_text,
)

TIMEOUT_PATTERN = re.compile(r"timeout (\d+)s")


class NftRuleError(K8sEduError, ValueError):
    """Raised if a rule does not have a form that kube-proxy writes."""


@dataclass
class State:
    """Everything that rules depend on besides the packet: sets and maps, the node, the time, random
    numbers, and session affinity.
    """

    table: NftTable
    is_local: Callable[[str], bool]
    masquerade: Callable[[Packet], Packet]
    rng: Random
    affinity: dict[str, dict[str, int]] = field(default_factory=dict)
    """Set → client → end of its session affinity."""
    now_ms: int = 0
    is_new: bool = True
    """Whether the packet is the first of its connection."""


class Answer(NamedTuple):
    """The result of a statement: whether the rule continues, the packet after the statement, and a
    verdict.
    """

    packet: Packet
    is_match: bool = True
    verdict: str = ""
    """`jump X`, `goto X`, `return`, `drop`, `reject`, `accept`, or empty."""
    told: Verdict = NO_VERDICT
    """The effect of the statement, which is recorded in the step."""
    why: Reason = NO_REASON
    """The lookup or random number behind the result."""
    service: str = ""
    """The Service port in the comment of a map's element."""


type Run = Callable[[Packet, State], Answer]


class Statement(NamedTuple):
    """One statement of a rule."""

    text: str
    run: Run


@lru_cache(maxsize=1 << 14)
def statements(rule: str) -> tuple[Statement, ...]:
    """Parse the statements of a rule.

    >>> [part.text for part in statements("ip saddr 10.244.1.7 jump mark-for-masquerade")]
    ['ip saddr 10.244.1.7', 'jump mark-for-masquerade']

    Raises:
        NftRuleError: a statement is not supported.
    """
    text = rule.partition(' comment "')[0]
    position = 0
    parsed = []
    while position < len(text):
        match = STATEMENT_PATTERN.match(text, position)
        if match is None or match.lastgroup is None:
            raise NftRuleError(
                f"rule {rule[:80]!r}: {text[position : position + 40]!r} is not supported; the model"
                " handles only the statements that kube-proxy writes"
            )
        compile_statement, inner_groups = STATEMENT_COMPILERS[match.lastgroup]
        parsed.append(Statement(match.group(), compile_statement(*match.groups()[inner_groups])))
        position = match.end() + 1  # skip the space between statements
    return tuple(parsed)


# -- conditions ------------------------------------------------------------------------------------


def _make_condition(test: Callable[[Packet, State], bool], negation: str | None = None) -> Run:
    """Return a statement that only tests the packet. `negation` is the rule's "!= ", if any."""
    return lambda packet, state: Answer(packet, is_match=test(packet, state) != bool(negation))


def _select_address(packet: Packet, side: str) -> str:
    return packet.source if side == "saddr" else packet.destination


def _compile_set_match(side: str, negation: str | None, name: str) -> Run:
    def is_in_set(packet: Packet, state: State) -> bool:
        ip = _select_address(packet, side)
        # The name is either that of an affinity set, whose entries expire, or of an ordinary set.
        has_affinity = state.affinity.get(name, {}).get(ip, -1) > state.now_ms
        return has_affinity or state.table.holders[name].find((ip,)) is not None

    return _make_condition(is_in_set, negation)


@lru_cache(maxsize=1 << 10)
def _compile_network_match(side: str, negation: str | None, text: str) -> Run:
    """Compile a comparison with one network, or several: `{ 10.0.0.0/8, 192.168.0.1 }`."""
    networks = [network for network in text.strip("{} ").replace(",", " ").split() if network]
    return _make_condition(
        lambda packet, _: any(
            _is_in_network(_select_address(packet, side), network) for network in networks
        ),
        negation,
    )


def _compile_address_match(side: str, negation: str | None, text: str) -> Run:
    # Fast path for the most common form, a single address.
    if not negation and text[0] != "{" and "/" not in text:
        if side == "saddr":
            return lambda packet, _: Answer(packet, is_match=packet.source == text)
        return lambda packet, _: Answer(packet, is_match=packet.destination == text)
    return _compile_network_match(side, negation, text)


def _is_in_network(address: str, network: str) -> bool:
    return is_inside(address, network) if "/" in network else address == network


@lru_cache(maxsize=1 << 10)
def _compile_port_match(protocol: str, number: str) -> Run:
    name = protocol.upper()
    port = int(number)
    return _make_condition(
        lambda packet, _: packet.protocol == name and packet.destination_port == port
    )


@lru_cache(maxsize=8)
def _compile_protocol_match(protocol: str) -> Run:
    name = protocol.upper()
    return _make_condition(lambda packet, _: packet.protocol == name)


def _compile_local_match(side: str) -> Run:
    return _make_condition(lambda packet, state: state.is_local(_select_address(packet, side)))


def _compile_interface_match(negation: str | None, name: str) -> Run:
    pattern = name.strip('"')
    if pattern.endswith("*"):
        return _make_condition(
            lambda packet, _: packet.in_interface.startswith(pattern[:-1]), negation
        )
    return _make_condition(lambda packet, _: packet.in_interface == pattern, negation)


def _compile_ct_state_match(name: str) -> Run:
    return _make_condition(lambda _, state: state.is_new == (name == "new"))


def _compile_unmarked_match(mask: str) -> Run:
    return _make_condition(lambda packet, _: packet.mark & int(mask, 0) == 0)


# -- lookups and actions ---------------------------------------------------------------------------


def _compile_map_lookup(address: str | None, name: str) -> Run:
    """Return the function that looks up a packet's destination in a map. Without `address`, the key
    has only protocol and port. If the map does not contain the key, the rule does not match.
    """

    def run(packet: Packet, state: State) -> Answer:
        protocol_and_port = (packet.protocol.lower(), str(packet.destination_port))
        key = (packet.destination, *protocol_and_port) if address else protocol_and_port
        element = state.table.holders[name].find(key)
        text = " . ".join(key)
        if element is None:
            why = Reason(f"{text} is not in @{name}", f"{text} 不在 @{name} 中")
            return Answer(packet, is_match=False, why=why)
        service = f" ({element.comment})" if element.comment else ""
        effect = Verdict(*element.verdict.split())
        why = Reason(f"{text} is in @{name}{service}", f"{text} 在 @{name} 中{service}")
        return Answer(
            packet, verdict=element.verdict, told=effect, why=why, service=element.comment
        )

    return run


def _compile_random_choice(count: str, text: str) -> Run:
    """Compile a random choice among branches such as `0 : goto A , 1 : goto B`."""
    branches = text.split(" , ")
    modulus = int(count)

    def run(packet: Packet, state: State) -> Answer:
        number = state.rng.randrange(modulus)
        verdict = branches[number].partition(" : ")[2]
        why = Reason(
            f"drew {number} from 0 to {modulus - 1}", f"从 0 到 {modulus - 1} 中抽到 {number}"
        )
        return Answer(packet, verdict=verdict, told=Verdict(*verdict.split()), why=why)

    return run


def _compile_affinity_update(name: str) -> Run:
    def run(packet: Packet, state: State) -> Answer:
        match = TIMEOUT_PATTERN.search(state.table.holders[name].declaration)
        timeout_ms = 1_000 * int(match[1]) if match else 0
        state.affinity.setdefault(name, {})[packet.source] = state.now_ms + timeout_ms
        return Answer(packet, told=Verdict("remembers", f"{packet.source} in @{name}"))

    return run


def _compile_set_mark(operator: str, mask: str) -> Run:
    bits = int(mask, 0)

    def run(packet: Packet, _: State) -> Answer:
        mark = packet.mark | bits if operator == "or" else packet.mark ^ bits
        return Answer(packet._replace(mark=mark), told=Verdict("MARK", f"{mark:#x}"))

    return run


def _compile_dnat(target: str) -> Run:
    host, _, number = target.rpartition(":")
    ip = host.strip("[]")
    port = int(number)

    def run(packet: Packet, _: State) -> Answer:
        return Answer(
            packet._replace(destination=ip, destination_port=port),
            verdict="accept",
            told=Verdict("DNAT", socket_text(ip, port), link="to"),
        )

    return run


def _compile_masquerade() -> Run:
    def run(packet: Packet, state: State) -> Answer:
        rewritten = state.masquerade(packet)
        return Answer(
            rewritten,
            verdict="accept",
            told=Verdict(
                "MASQUERADE", socket_text(rewritten.source, rewritten.source_port), link="to"
            ),
        )

    return run


@lru_cache(maxsize=1 << 10)
def _compile_verdict(verdict: str) -> Run:
    action, *target = verdict.split()
    # Steps spell verdicts as in iptables: `jump X`, but `DROP`.
    outcome = Verdict(action if target else action.upper(), *target)
    return lambda packet, _: Answer(packet, verdict=verdict, told=outcome)


FORMS: tuple[tuple[str, Callable[..., Run]], ...] = (
    # ip daddr . meta l4proto . th dport vmap @service-ips
    (r"(ip6? daddr \. )?meta l4proto \. th dport vmap @(\S+)", _compile_map_lookup),
    # ip daddr @cluster-ips
    (r"ip6? ([sd]addr) (!= )?@(\S+)", _compile_set_match),
    # ip saddr != 10.244.0.0/16
    (r"ip6? ([sd]addr) (!= )?(\{[^}]*\}|\S+)", _compile_address_match),
    (r"((?:jump|goto) \S+|return|drop|reject|accept)", _compile_verdict),
    (r"meta l4proto (\w+)", _compile_protocol_match),
    (r"(tcp|udp|sctp) dport (\d+)", _compile_port_match),
    (r"dnat to (\S+)", _compile_dnat),
    (r"numgen random mod (\d+) vmap \{ (.*?) \}", _compile_random_choice),
    (r"fib ([sd]addr) type local", _compile_local_match),
    (r"iif (!= )?(\S+)", _compile_interface_match),
    (r"ct state (\w+)", _compile_ct_state_match),
    (r"mark and (\S+) == 0", _compile_unmarked_match),
    (r"mark set mark (or|xor) (\S+)", _compile_set_mark),
    (r"update @(\S+) \{ ip6? saddr \}", _compile_affinity_update),
    (r"masquerade fully-random", _compile_masquerade),
)
"""Pattern of a statement → function that creates it."""
STATEMENT_PATTERN = re.compile(
    "|".join(f"(?P<form{number}>{pattern})" for number, (pattern, _) in enumerate(FORMS))
)
"""All patterns in one. The name of the group that matches, such as `form2`, identifies the form."""


def _locate_inner_groups(group_name: str, pattern: str) -> slice:
    """Return where one pattern's own groups are in `groups()` of the combined pattern."""
    # Group numbers start at 1, so as an index, the named group's number selects the next group.
    start = STATEMENT_PATTERN.groupindex[group_name]
    return slice(start, start + re.compile(pattern).groups)


STATEMENT_COMPILERS = {
    f"form{number}": (make, _locate_inner_groups(f"form{number}", pattern))
    for number, (pattern, make) in enumerate(FORMS)
}
"""Pattern name → its function, and the regex groups to pass as arguments."""

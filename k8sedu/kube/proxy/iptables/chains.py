"""A packet's path through one chain. The kernel checks one rule after another, including those of
the chains that a rule jumps to, until a rule decides what happens to the packet.

This module does not know about Services. It works with any table of rules, simulated or from a
dump, and with the few rules of other kube-proxy modes.

Source: linux, net/ipv4/netfilter/ip_tables.c (ipt_do_table), net/netfilter/xt_nat.c,
nf_nat_masquerade.c, nf_nat_redirect.c.
"""

import re
from collections.abc import Callable
from functools import lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.rules import Rule
from k8sedu.kube.proxy.iptables.ruleset import Tables
from k8sedu.kube.proxy.iptables.targets import (
    NON_TERMINATING_TARGETS,
    USERSPACE_TARGETS,
    apply_connmark,
    apply_mark,
    is_untracked,
)
from k8sedu.kube.proxy.iptables.unknown_matches import UnknownCondition
from k8sedu.kube.proxy.netfilter_path import choose_free_source_port, node_address
from k8sedu.kube.proxy.packet import (
    NO_REASON,
    NO_VERDICT,
    Hook,
    Packet,
    Reason,
    Step,
    Verdict,
    socket_text,
)
from k8sedu.kube.proxy.rule_texts import POLICY_DROP
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.language import Words

MAX_DEPTH = 64
"""Maximum depth of nested chains. Rules that exceed this depth contain a loop, which the kernel
would not accept.
"""

DISPATCH = re.compile(r"cali-(from|to)-wl-dispatch")
"""The names of Calico's chains that have a rule for the interface of every Pod on the node, and a
last rule that drops all other packets. If a packet reaches that rule in a dump, the dump was
shortened and the rule of its interface is missing.
"""
UNTRACKED = Verdict("NOTRACK")
"""The verdict of a rule that disables conntrack for a packet, regardless of how the rule is
written.
"""


class ChainLoopError(K8sEduError, ValueError):
    """Raised if chains contain a loop."""


class ChainResult(NamedTuple):
    """The result of sending a packet through a chain."""

    packet: Packet
    verdict: str
    """ACCEPT, DROP, REJECT, or empty if the chain ended or returned. The result of a single rule
    can also be RETURN.
    """


@lru_cache(maxsize=1_024)
def _verdict_of(action: str, target: str = "") -> Verdict:
    """Return a verdict that does not depend on the packet, so that all packets share it."""
    return Verdict(action, target)


class ChainWalker:
    """Sends packets through chains and records every step.

    >>> from random import Random
    >>> from k8sedu.kube.proxy.iptables.ruleset import Ruleset
    >>> rules = [
    ...     "-A PREROUTING -d 10.96.0.7 -p tcp -m tcp --dport 80"
    ...     " -j DNAT --to-destination 10.244.1.3:8080"
    ... ]
    >>> settings = ProxySettings()
    >>> tables = Ruleset.of({"nat": {"PREROUTING": rules}})
    >>> walker = ChainWalker(tables, State(settings.is_local_address, Random(1)), settings)
    >>> result = walker.enter("nat", "PREROUTING", Packet("10.244.1.9", 40001, "10.96.0.7", 80))
    >>> str(result.packet), result.verdict, [step.verdict for step in walker.steps]
    ('TCP 10.244.1.9:40001 → 10.244.1.3:8080', 'ACCEPT', ['DNAT to 10.244.1.3:8080'])
    """

    def __init__(
        self,
        tables: Tables,
        state: State,
        settings: ProxySettings,
        *,
        with_misses: bool = False,
        is_free: Callable[[Packet], bool] = lambda _: True,
    ) -> None:
        self.tables = tables
        self.state = state
        self.settings = settings
        self.with_misses = with_misses
        self.is_free = is_free
        """Returns whether the replies to a masqueraded packet are distinct from those of other
        connections.
        """
        self.steps: list[Step] = []
        self.asked = 0
        """The number of rules that were checked so far."""

    def has_effect(self, table: str, hook: Hook) -> bool:
        """Return whether a built-in chain has a rule, or a policy that drops packets."""
        return bool(self.tables.rules(table, hook)) or self.tables.policy(table, hook) == "DROP"

    def enter(self, table: str, hook: Hook, packet: Packet) -> ChainResult:
        """Send a packet through one of a table's built-in chains. If the packet reaches
        the end of the chain, the chain's policy decides.
        """
        if self.tables.rules(table, hook) is None:
            return ChainResult(packet, "")
        result = self.chain(table, hook, packet, hook=hook)
        if not result.verdict and self.tables.policy(table, hook) == "DROP":
            step = Step(
                hook,
                table,
                chain=hook,
                number=0,
                rule=POLICY_DROP,
                is_match=True,
                verdict=NO_VERDICT,
                packet=result.packet,
            )
            self._record_step(step, Verdict("DROP"), result.packet)
            return ChainResult(result.packet, "DROP")
        return result

    def chain(
        self, table: str, chain: str, packet: Packet, *, hook: Hook, depth: int = 0
    ) -> ChainResult:
        """Send a packet through any chain.

        Raises:
            ChainLoopError: the chains contain a loop.
        """
        if depth > MAX_DEPTH:
            raise ChainLoopError(
                f"chain {chain} of table {table} jumps back to itself, which is an endless loop"
            )
        state = self.state
        for number, rule in enumerate(self.tables.rules(table, chain) or (), 1):
            self.asked += 1
            mismatch = rule.first_mismatch(packet, state)
            if mismatch is not None and not self.with_misses:
                continue
            step = Step(
                hook,
                table,
                chain,
                number,
                rule=rule.text,
                is_match=mismatch is None,
                verdict=NO_VERDICT,
                packet=packet,
            )
            if mismatch is not None:
                is_random = mismatch.text.startswith("--probability")
                why = state.drawn if is_random else Reason(f"not {mismatch.text}")
                self.steps.append(step._replace(why=why))
                continue
            result = self._apply_target(rule, step, depth)
            packet = result.packet
            # RETURN ends only this chain. Any other verdict also ends the chains that jumped here.
            if result.verdict == "RETURN":
                return ChainResult(packet, "")
            if result.verdict:
                return result
        return ChainResult(packet, "")

    # -- targets -----------------------------------------------------------------------------------

    def _apply_target(self, rule: Rule, step: Step, depth: int) -> ChainResult:
        """Apply the target of a matching rule."""
        target = rule.target
        packet = step.packet
        # In a dump (only dumps have unknown conditions), ignore Calico's final DROP: see DISPATCH.
        if (
            target == "DROP"
            and self.state.unknown is not None
            and DISPATCH.match(step.chain)
            and not rule.parts.head
        ):
            self._record_step(
                step, Verdict("skipped: the chain for this interface is not in the dump"), packet
            )
            return ChainResult(packet, "RETURN")
        if target in {"", "ACCEPT", "DROP", "REJECT", "RETURN"}:
            self._record_step(step, _verdict_of(target), packet)
            return ChainResult(packet, target)
        if target in NAT:
            after = NAT[target](self, rule, packet, step.hook)
            self._record_step(step, _nat_verdict(target, packet, after), after)
            # A NAT target is final, so a rule that marks the packet must come before it.
            return ChainResult(after, "ACCEPT")
        if target in NON_TERMINATING_TARGETS:
            return ChainResult(self._apply_non_terminating(rule, step), "")
        if target in USERSPACE_TARGETS:
            self._record_step(step, Verdict(target), packet)
            is_accepted = self.state.assume(_program_accepts(target), default=True)
            return ChainResult(packet, "ACCEPT" if is_accepted else "DROP")
        # Any other target is the name of a chain.
        action = "goto" if rule.parts.is_goto else "jump"
        self._record_step(step, _verdict_of(action, target), packet)
        result = self.chain(step.table, target, packet, hook=step.hook, depth=depth + 1)
        if rule.parts.is_goto and not result.verdict:
            # Unlike a jump, a goto does not come back to the next rule of this chain.
            return result._replace(verdict="RETURN")
        return result

    def _apply_non_terminating(self, rule: Rule, step: Step) -> Packet:
        """Apply a target that only marks the packet or its connection, or disables conntrack for
        it.
        """
        packet = step.packet
        verdict = Verdict(rule.target)
        if rule.target == "MARK":
            packet = apply_mark(packet, rule.parts)
            verdict = Verdict("MARK", f"{packet.mark:#x}")
        elif rule.target == "CONNMARK":
            packet, self.state.connection_mark = apply_connmark(
                packet, self.state.connection_mark, rule.parts
            )
        elif is_untracked(rule.parts):
            self.state.ct_states = frozenset({"UNTRACKED"})
            verdict = UNTRACKED
        self._record_step(step, verdict, packet)
        return packet

    def _record_step(self, step: Step, verdict: Verdict, packet: Packet) -> None:
        """Record a matching rule. This consumes the note about the rule's random draw, if any."""
        last_draw = self.state.drawn
        self.state.drawn = NO_REASON
        why = last_draw if "--probability" in step.rule else NO_REASON
        self.steps.append(step._replace(verdict=verdict, packet=packet, why=why))

    def _apply_dnat(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:  # noqa: ARG002 (all targets are called alike)
        ip, port = _parse_nat_address(
            _target_option(rule, "--to-destination"), packet.destination, packet.destination_port
        )
        self.state.ct_states |= {"DNAT"}
        return packet._replace(destination=ip, destination_port=port)

    def _apply_redirect(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:
        """Redirect a packet to the node itself, at the address of the incoming interface."""
        port = int(_target_option(rule, "--to-ports").partition("-")[0] or packet.destination_port)
        self.state.ct_states |= {"DNAT"}
        if hook == "OUTPUT":
            # A packet from the node itself has no incoming interface.
            address = "::1" if self.settings.is_ipv6 else "127.0.0.1"
        else:
            address = node_address(self.settings, packet.in_interface)
        return packet._replace(destination=address, destination_port=port)

    def _apply_netmap(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:
        """Map an address to a different network and keep its host part: the destination of incoming
        packets, the source of outgoing ones.
        """
        network = ip_network(_target_option(rule, "--to"), strict=False)
        if hook in {"PREROUTING", "OUTPUT"}:
            self.state.ct_states |= {"DNAT"}
            return packet._replace(destination=_map_address(packet.destination, network))
        self.state.ct_states |= {"SNAT"}
        return packet._replace(source=_map_address(packet.source, network))

    def _apply_snat(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:  # noqa: ARG002 (as above)
        ip, port = _parse_nat_address(
            _target_option(rule, "--to-source"), packet.source, packet.source_port
        )
        self.state.ct_states |= {"SNAT"}
        return choose_free_source_port(packet._replace(source=ip, source_port=port), self.is_free)

    def _apply_masquerade(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:  # noqa: ARG002 (as above)
        """Replace the source address with the node's. With `--random-fully`, also replace the
        source port with a random one.
        """
        self.state.ct_states |= {"SNAT"}
        outgoing = packet._replace(source=node_address(self.settings, packet.out_interface))
        if any(option.name == "--random-fully" for option in rule.parts.options):
            outgoing = outgoing._replace(source_port=self.state.rng.randrange(1024, 65_536))
        return choose_free_source_port(outgoing, self.is_free)


NAT: dict[str, Callable[[ChainWalker, Rule, Packet, Hook], Packet]] = {
    "DNAT": ChainWalker._apply_dnat,
    "SNAT": ChainWalker._apply_snat,
    "MASQUERADE": ChainWalker._apply_masquerade,
    "REDIRECT": ChainWalker._apply_redirect,
    "NETMAP": ChainWalker._apply_netmap,
}
"""Target that rewrites an address → the method that applies it."""


def _program_accepts(target: str) -> UnknownCondition:
    """Return the unknown condition: whether a program accepts a packet that is passed to it."""
    return UnknownCondition(
        Words(
            f"the program behind {target} lets the packet through",
            f"{target} 背后的程序放行该数据包",
        ),
        Words(f"the program behind {target} drops the packet", f"{target} 背后的程序丢弃该数据包"),
    )


def _target_option(rule: Rule, name: str) -> str:
    return next((option.value for option in rule.parts.options if option.name == name), "")


def _parse_nat_address(text: str, default_ip: str, default_port: int) -> tuple[str, int]:
    """Return address and port of `10.0.0.1:80`, `10.0.0.1`, `:80` or `[fd00::1]:80`; for a range,
    its first values.
    """
    if text.startswith("["):
        ip, _, port_text = text[1:].partition("]")
        port_text = port_text.removeprefix(":")
    elif text.count(":") > 1:
        # An IPv6 address has a port only if it is in brackets.
        ip = text
        port_text = ""
    else:
        ip, _, port_text = text.partition(":")
    first_ip = ip.partition("-")[0] or default_ip
    first_port = int(port_text.partition("-")[0]) if port_text else default_port
    return first_ip, first_port


def _map_address(address: str, network: IPv4Network | IPv6Network) -> str:
    host_bits = int(ip_address(address)) & int(network.hostmask)
    return str(ip_address(int(network.network_address) | host_bits))


def _nat_verdict(target: str, before: Packet, after: Packet) -> Verdict:
    if target in {"DNAT", "REDIRECT"} or before.destination != after.destination:
        destination = socket_text(after.destination, after.destination_port)
        return Verdict(target, destination, link="to")
    if after == before:
        return Verdict(target)
    return Verdict(target, socket_text(after.source, after.source_port), link="to")

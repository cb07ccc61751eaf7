"""A packet's path through one chain. The kernel checks one rule after another, including those of
the chains that a rule jumps to, until a rule decides what happens to the packet.

This module does not know about Services. It works with any table of rules, simulated or from a
dump, and with the few rules of other kube-proxy modes.

Source: linux, net/ipv4/netfilter/ip_tables.c (ipt_do_table), net/netfilter/xt_nat.c,
nf_nat_masquerade.c, nf_nat_redirect.c.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.rules import Rule
from k8sedu.kube.proxy.iptables.ruleset import Tables
from k8sedu.kube.proxy.iptables.targets import (
    HANDED_OVER,
    PASSES,
    connection_marked,
    is_untracked,
    marked,
)
from k8sedu.kube.proxy.iptables.unknown_matches import Question
from k8sedu.kube.proxy.netfilter_path import freed, node_address
from k8sedu.kube.proxy.packet import (
    NO_REASON,
    PASSED_BY,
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

DEEPEST = 64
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


class Ended(NamedTuple):
    """The result of sending a packet through a chain."""

    packet: Packet
    verdict: str
    """ACCEPT, DROP, REJECT, or empty if the chain ended or returned."""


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
    >>> ended = walker.enter("nat", "PREROUTING", Packet("10.244.1.9", 40001, "10.96.0.7", 80))
    >>> str(ended.packet), ended.verdict, [step.verdict for step in walker.steps]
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
        self.tables, self.state, self.settings, self.with_misses = (
            tables,
            state,
            settings,
            with_misses,
        )
        self.is_free = is_free
        """Returns whether the replies to a masqueraded packet are distinct from those of other
        connections.
        """
        self.steps: list[Step] = []
        self.asked = 0

    def enter(self, table: str, hook: Hook, packet: Packet) -> Ended:
        """Send a packet through one of a table's built-in chains. If the packet reaches
        the end of the chain, the chain's policy decides.
        """
        if self.tables.rules(table, hook) is None:
            return Ended(packet, "")
        ended = self.chain(table, hook, packet, hook=hook)
        if not ended.verdict and self.tables.policy(table, hook) == "DROP":
            self._tell(
                Step(
                    hook,
                    table,
                    hook,
                    0,
                    POLICY_DROP,
                    is_match=True,
                    verdict=PASSED_BY,
                    packet=ended.packet,
                ),
                Verdict("DROP"),
                ended.packet,
            )
            return Ended(ended.packet, "DROP")
        return ended

    def chain(self, table: str, chain: str, packet: Packet, *, hook: Hook, depth: int = 0) -> Ended:
        """Send a packet through any chain.

        Raises:
            ChainLoopError: the chains contain a loop.
        """
        if depth > DEEPEST:
            raise ChainLoopError(
                f"chain {chain} of table {table} jumps back to itself, which is an endless loop"
            )
        state = self.state
        for number, rule in enumerate(self.tables.rules(table, chain) or (), 1):
            self.asked += 1
            objection = rule.objection(packet, state)
            if objection is not None:
                if self.with_misses:
                    why = (
                        state.drawn
                        if objection.text.startswith("--probability")
                        else Reason(f"not {objection.text}")
                    )
                    self.steps.append(
                        Step(
                            hook,
                            table,
                            chain,
                            number,
                            rule.text,
                            is_match=False,
                            verdict=PASSED_BY,
                            packet=packet,
                            why=why,
                        )
                    )
                continue
            step = Step(
                hook,
                table,
                chain,
                number,
                rule.text,
                is_match=True,
                verdict=PASSED_BY,
                packet=packet,
            )
            ended = self._do(rule, step, depth)
            packet = ended.packet
            if ended.verdict == "RETURN":
                return Ended(packet, "")
            if ended.verdict:
                return ended
        return Ended(packet, "")

    # -- targets -----------------------------------------------------------------------------------

    def _do(self, rule: Rule, step: Step, depth: int) -> Ended:
        """Apply the target of a matching rule."""
        target, packet = rule.target, step.packet
        if (
            target == "DROP"
            and self.state.unknown is not None
            and DISPATCH.match(step.chain)
            and not rule.parts.head
        ):
            self._tell(
                step, Verdict("skipped: the chain for this interface is not in the dump"), packet
            )
            return Ended(packet, "RETURN")
        if target in {"", "ACCEPT", "DROP", "REJECT", "RETURN"}:
            self._tell(step, Verdict(target), packet)
            return Ended(packet, target)
        if target in NAT:
            after = NAT[target](self, rule, packet, step.hook)
            self._tell(step, _rewriting(target, packet, after), after)
            return Ended(after, "ACCEPT")
        if target in PASSES:
            return Ended(self._pass(rule, step), "")
        if target in HANDED_OVER:
            self._tell(step, Verdict(target), packet)
            return Ended(
                packet, "ACCEPT" if self.state.is_so(_let_through(target), default=True) else "DROP"
            )
        self._tell(step, Verdict("goto" if rule.parts.is_goto else "jump", target), packet)
        ended = self.chain(step.table, target, packet, hook=step.hook, depth=depth + 1)
        return (
            ended._replace(verdict="RETURN") if rule.parts.is_goto and not ended.verdict else ended
        )

    def _pass(self, rule: Rule, step: Step) -> Packet:
        """Apply a target that only marks the packet or its connection, or disables conntrack for
        it.
        """
        packet, verdict = step.packet, Verdict(rule.target)
        if rule.target == "MARK":
            packet = marked(packet, rule.parts)
            verdict = Verdict("MARK", f"{packet.mark:#x}")
        elif rule.target == "CONNMARK":
            packet, self.state.connection_mark = connection_marked(
                packet, self.state.connection_mark, rule.parts
            )
        elif is_untracked(rule.parts):
            self.state.ct_states, verdict = frozenset({"UNTRACKED"}), UNTRACKED
        self._tell(step, verdict, packet)
        return packet

    def _tell(self, step: Step, verdict: Verdict, packet: Packet) -> None:
        drawn, self.state.drawn = self.state.drawn, NO_REASON
        why = drawn if "--probability" in step.rule else NO_REASON
        self.steps.append(step._replace(verdict=verdict, packet=packet, why=why))

    def _dnat(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:  # noqa: ARG002 (all targets are called alike)
        ip, port = _where(
            _option(rule, "--to-destination"), packet.destination, packet.destination_port
        )
        self.state.ct_states |= {"DNAT"}
        return packet._replace(destination=ip, destination_port=port)

    def _redirect(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:
        """Redirect a packet to the node itself, at the address of the incoming interface."""
        port = int(_option(rule, "--to-ports").partition("-")[0] or packet.destination_port)
        self.state.ct_states |= {"DNAT"}
        own = (
            ("::1" if self.settings.is_ipv6 else "127.0.0.1")
            if hook == "OUTPUT"
            else node_address(self.settings, packet.in_interface)
        )
        return packet._replace(destination=own, destination_port=port)

    def _netmap(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:
        """Map an address to a different network and keep its host part: the destination of incoming
        packets, the source of outgoing ones.
        """
        network = ip_network(_option(rule, "--to"), strict=False)
        if hook in {"PREROUTING", "OUTPUT"}:
            self.state.ct_states |= {"DNAT"}
            return packet._replace(destination=_mapped(packet.destination, network))
        self.state.ct_states |= {"SNAT"}
        return packet._replace(source=_mapped(packet.source, network))

    def _snat(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:  # noqa: ARG002 (as above)
        ip, port = _where(_option(rule, "--to-source"), packet.source, packet.source_port)
        self.state.ct_states |= {"SNAT"}
        return freed(packet._replace(source=ip, source_port=port), self.is_free)

    def _masquerade(self, rule: Rule, packet: Packet, hook: Hook) -> Packet:  # noqa: ARG002 (as above)
        """Replace the source address with the node's. With `--random-fully`, also replace the
        source port with a random one.
        """
        self.state.ct_states |= {"SNAT"}
        changed = packet._replace(source=node_address(self.settings, packet.out_interface))
        if any(option.name == "--random-fully" for option in rule.parts.options):
            changed = changed._replace(source_port=self.state.rng.randrange(1024, 65_536))
        return freed(changed, self.is_free)


NAT: dict[str, Callable[[ChainWalker, Rule, Packet, Hook], Packet]] = {
    "DNAT": ChainWalker._dnat,
    "SNAT": ChainWalker._snat,
    "MASQUERADE": ChainWalker._masquerade,
    "REDIRECT": ChainWalker._redirect,
    "NETMAP": ChainWalker._netmap,
}


def _let_through(target: str) -> Question:
    """Return the unknown condition: whether a program accepts a packet that is passed to it."""
    return Question(
        Words(
            f"the program behind {target} lets the packet through",
            f"{target} 背后的程序放行该数据包",
        ),
        Words(f"the program behind {target} drops the packet", f"{target} 背后的程序丢弃该数据包"),
    )


def _option(rule: Rule, name: str) -> str:
    return next((option.value for option in rule.parts.options if option.name == name), "")


def _where(text: str, kept: str, port: int) -> tuple[str, int]:
    """Return address and port of `10.0.0.1:80`, `10.0.0.1`, `:80` or `[fd00::1]:80`; for a range,
    its first values.
    """
    if text.startswith("["):
        ip, _, given = text[1:].partition("]")
        given = given.removeprefix(":")
    elif text.count(":") > 1:
        ip, given = text, ""
    else:
        ip, _, given = text.partition(":")
    return ip.partition("-")[0] or kept, int(given.partition("-")[0]) if given else port


def _mapped(address: str, network: IPv4Network | IPv6Network) -> str:
    return str(
        ip_address(int(network.network_address) | int(ip_address(address)) & int(network.hostmask))
    )


def _rewriting(target: str, before: Packet, after: Packet) -> Verdict:
    if target in {"DNAT", "REDIRECT"} or before.destination != after.destination:
        to = socket_text(after.destination, after.destination_port)
        return Verdict(target, to, link="to")
    if after == before:
        return Verdict(target)
    return Verdict(target, socket_text(after.source, after.source_port), link="to")

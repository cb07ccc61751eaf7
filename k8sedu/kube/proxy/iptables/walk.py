"""A packet's path through a node, and the path of its reply.

The kernel has five hooks. An incoming packet passes PREROUTING, then INPUT if it is for the node,
or FORWARD and POSTROUTING if it is not. Packets from the node's own programs pass OUTPUT and
POSTROUTING. Destinations are rewritten at the first hook and sources at the last one, so all hooks
between them see the actual destination.

Only the first packet of a connection goes through the nat table. For the reply, conntrack reverses
the translation. So a reply must come back through the same node, which is why some packets are
masqueraded.

Source: linux, net/netfilter (hook priorities: raw, conntrack, mangle, nat, filter),
net/netfilter/nf_nat_core.c (nf_nat_inet_fn: a packet without a connection is accepted).
"""

import re
from functools import lru_cache
from random import Random
from typing import NamedTuple

from k8sedu.kube.proxy.conntrack import Connection, Conntrack
from k8sedu.kube.proxy.iptables.chains import ChainWalker
from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.iptables.ruleset import Tables
from k8sedu.kube.proxy.iptables.syntax import parse_rule
from k8sedu.kube.proxy.iptables.unknown_matches import UnknownMatches
from k8sedu.kube.proxy.netfilter_path import HookResult, NetfilterPath
from k8sedu.kube.proxy.packet import Hook, Packet, Step, Walk
from k8sedu.kube.proxy.reasons import explain_dropped_packet, explain_rejected_packet
from k8sedu.kube.proxy.rule_texts import NO_ENDPOINTS, NO_LOCAL_ENDPOINTS, has_comment
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.language import Words

ORDER: dict[Hook, tuple[str, ...]] = {
    "PREROUTING": ("raw", "conntrack", "mangle", "nat"),
    "INPUT": ("mangle", "filter", "security", "nat"),
    "FORWARD": ("mangle", "filter", "security"),
    "OUTPUT": ("raw", "conntrack", "mangle", "nat", "reroute", "filter", "security"),
    "POSTROUTING": ("mangle", "nat"),
}
"""Hook → its tables in order."""
SERVICE_PORT_NAME = re.compile(r"[^\s/]+/\S+")
"""The name of a Service port, with which a kube-proxy comment starts."""


class Kernel(NamedTuple):
    """A node's kernel: its rules and its connections."""

    tables: Tables
    settings: ProxySettings
    conntrack: Conntrack
    recent: Recent


def follow(
    kernel: Kernel,
    packet: Packet,
    *,
    rng: Random,
    now_ms: int = 0,
    with_misses: bool = False,
    unknown: UnknownMatches | None = None,
) -> Walk:
    """Send a packet through a kernel's tables, and its reply back.

    `unknown` has the assumed answers to unknown conditions, such as an ipset's members; by default,
    they do not match. `possible_paths` tries both answers.
    """
    return IptablesPath(
        kernel, rng=rng, now_ms=now_ms, with_misses=with_misses, unknown=unknown
    ).walk(packet)


class IptablesPath(NetfilterPath):
    """Follows one packet and its reply through the tables of iptables."""

    mode = "iptables"

    def __init__(
        self,
        kernel: Kernel,
        *,
        rng: Random,
        now_ms: int = 0,
        with_misses: bool = False,
        unknown: UnknownMatches | None = None,
    ) -> None:
        super().__init__(
            kernel.settings, kernel.conntrack, rng=rng, now_ms=now_ms, with_misses=with_misses
        )
        self._unknown = unknown
        self._state = State(
            self.is_local,
            rng,
            now_ms,
            recent=kernel.recent,
            unknown=unknown,
            interface_with=kernel.settings.interface_with,
        )
        self._walker = ChainWalker(
            kernel.tables, self._state, self.settings, with_misses=with_misses, is_free=self.is_free
        )

    def is_local(self, address: str) -> bool:
        """Return whether an address is known to belong to the node."""
        return super().is_local(address) or (
            self._unknown is not None and self._unknown.is_own(address)
        )

    def comes_back(self, packet: Packet, arrived: Packet) -> bool:
        """Return whether the reply passes through this node. A dump does not show which Pods are on
        this node. But the rules omit masquerading only if the reply passes through this node
        anyway.
        """
        if self._unknown is None:
            return super().comes_back(packet, arrived)
        return arrived.source != arrived.destination or self.is_local(arrived.source)

    @property
    def is_untracked(self) -> bool:
        """Whether a rule of the raw table has disabled conntrack for this packet."""
        return "UNTRACKED" in self._state.ct_states

    def go(self, packet: Packet, known: Connection | None) -> HookResult:
        """Follow the packet from its source to its destination. Rules can check whether the
        connection is known and whether it was rewritten.
        """
        if known is None or self.conntrack.find(packet, now_ms=self.now_ms) is None:
            self._state.ct_states = frozenset({"NEW"})
        else:
            nat_states = {"DNAT"} if known.asked.destination != known.sent.destination else set()
            self._state.ct_states = frozenset({"ESTABLISHED"} | nat_states)
        self._state.asked = packet if known is None else known.asked
        return super().go(packet, known)

    def remember(self, asked: Packet, arrived: Packet, service: str) -> Connection:
        """Add a new connection to conntrack, unless conntrack is disabled for this packet."""
        if self.is_untracked:
            return Connection(asked, arrived, self.now_ms, service)
        return super().remember(asked, arrived, service)

    def hook(self, hook: Hook, packet: Packet) -> HookResult:
        """Run all tables of a hook in order, and conntrack at its place between them. Only DROP and
        REJECT end the path.
        """
        for table in ORDER[hook]:
            if table == "conntrack":
                if self.is_untracked:
                    self.sent = None
                else:
                    packet = self.rewrite_known_destination(packet, hook)
            elif table == "reroute":
                # The node's own packets are routed before OUTPUT, so DNAT can outdate their route.
                packet = self.route_packet(packet)
            elif not self._walker.has_effect(table, hook):
                continue
            # Only the first packet of a tracked connection sees the nat table. That is why all
            # packets of a connection reach the same endpoint.
            elif table != "nat" or (self.sent is None and not self.is_untracked):
                result = self._run_table(table, hook, packet)
                packet = result.packet
                if result.verdict:
                    return result
        return HookResult(packet)

    def _run_table(self, table: str, hook: Hook, packet: Packet) -> HookResult:
        self._walker.steps = self.steps
        checked_before = self._walker.asked
        result = self._walker.enter(table, hook, packet)
        self.asked += self._walker.asked - checked_before
        # ACCEPT ends only this table; a later table can still drop the packet.
        verdict = result.verdict if result.verdict in {"DROP", "REJECT"} else ""
        return HookResult(result.packet, verdict)

    def service_named(self, steps: tuple[Step, ...]) -> str:
        """Return the Service port in the comment of the first matching rule."""
        for step in steps:
            if (
                step.is_match
                and "--comment" in step.rule
                and (name := _service_in_comment(step.rule))
            ):
                return name
        return ""

    def refused(self, packet: Packet, service: str, ended: HookResult) -> Words:
        """Return the reason why the path ended. If a rule for a Service without endpoints matched,
        the rule's comment contains the reason; otherwise, the last step does.
        """
        rejecting_step = next(
            (
                step
                for step in reversed(self.steps)
                if step.is_match and has_comment(step.rule, NO_ENDPOINTS, NO_LOCAL_ENDPOINTS)
            ),
            self.steps[-1],
        )
        explain = explain_dropped_packet if ended.verdict == "DROP" else explain_rejected_packet
        return explain(service or str(packet), rejecting_step)


@lru_cache(maxsize=4096)
def _service_in_comment(rule: str) -> str:
    match = SERVICE_PORT_NAME.match(parse_rule(rule).comment)
    return match.group().rstrip(":") if match is not None else ""

"""A packet's path through the nft table.

iptables compares a packet with the rules of one Service after another. Here, address, protocol
and port form the key of a map, and its value is the next chain. So one lookup is enough for ten
Services or thirty thousand.

Source: nft(8); linux, net/netfilter/nf_tables_core.c (nft_do_chain).
"""

import re
from random import Random

from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.netfilter_path import HookResult, NetfilterPath
from k8sedu.kube.proxy.nftables.base_table import BASE_CHAINS
from k8sedu.kube.proxy.nftables.rules import Answer, State, statements
from k8sedu.kube.proxy.nftables.table import NftTable
from k8sedu.kube.proxy.packet import (
    NO_VERDICT,
    Hook,
    Packet,
    Reason,
    Step,
)
from k8sedu.kube.proxy.reasons import NoEndpoints, WalkReason
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.language import Words

SERVICE_CHAIN_PATTERN = re.compile(r"(?:service|local|external|firewall)-[A-Z2-7]{8}-")
"""The start of a Service port's chain, such as `service-SUSTUHLJ-`; the hash is in base 32."""
# A base chain consists of its name, type, hook and priority.
_CHAINS_BY_PRIORITY = sorted(BASE_CHAINS, key=lambda chain: chain[3])
CHAINS_BY_HOOK = {
    hook: [
        (name, kind)
        for name, kind, chain_hook, _ in _CHAINS_BY_PRIORITY
        if chain_hook.upper() == hook
    ]
    for hook in ("PREROUTING", "INPUT", "FORWARD", "OUTPUT", "POSTROUTING")
}
"""Hook → its base chains by priority."""


class NftablesPath(NetfilterPath):
    """Follows one packet and its reply through an nft table."""

    mode = "nftables"

    def __init__(
        self,
        table: NftTable,
        affinity: dict[str, dict[str, int]],
        settings: ProxySettings,
        conntrack: Conntrack,
        *,
        rng: Random,
        now_ms: int = 0,
        with_misses: bool = False,
    ) -> None:
        super().__init__(settings, conntrack, rng=rng, now_ms=now_ms, with_misses=with_misses)
        self.table = table
        self._state = State(
            table,
            self.is_local,
            masquerade=lambda packet: self.masquerade_source(packet, is_random=True),
            rng=rng,
            affinity=affinity,
            now_ms=now_ms,
        )
        # Whichever of these two is set first identifies the packet's Service port.
        self._service_chain = ""
        self._refusing_service = ""

    def ask(self, hook: Hook, packet: Packet) -> HookResult:
        """Run all base chains of a hook by priority; chains of type nat apply only to new
        connections.
        """
        # `sent` is set only for a packet of a connection that conntrack knows.
        self._state.is_new = self.sent is None
        for name, kind in CHAINS_BY_HOOK[hook]:
            if kind == "nat" and self.sent is not None:
                continue
            result = self._run_chain(name, packet, hook)
            packet = result.packet
            if result.verdict in {"DROP", "REJECT"}:
                return result
        return HookResult(packet)

    def _run_chain(self, name: str, packet: Packet, hook: Hook) -> HookResult:
        """Run the rules of a chain. The result is empty if the calling chain continues."""
        if not self._service_chain and SERVICE_CHAIN_PATTERN.match(name):
            self._service_chain = name
        chain = self.table.chains.get(name)
        for number, rule in enumerate(chain.rules if chain is not None else (), 1):
            step = Step(
                hook,
                table=self.table.name,
                chain=name,
                number=number,
                rule=rule,
                is_match=False,
                verdict=NO_VERDICT,
                packet=packet,
            )
            result, should_continue = self._run_rule(step)
            packet = result.packet
            if not should_continue:
                return result
        return HookResult(packet)

    def _run_rule(self, step: Step) -> tuple[HookResult, bool]:
        """Run one rule. Return its result, and whether the next rule is checked."""
        self.asked += 1
        packet = step.packet
        answer = Answer(step.packet)
        effect = NO_VERDICT  # for the recorded step; `answer.verdict` decides where the packet goes
        reasons: list[Reason] = []
        for statement in statements(step.rule):
            answer = statement.run(packet, self._state)
            if not answer.is_match:
                if self.with_misses:
                    self.steps.append(
                        step._replace(why=answer.why or Reason(f"not {statement.text}"))
                    )
                return HookResult(packet), True
            packet = answer.packet
            effect = answer.told or effect
            if answer.why:
                reasons.append(answer.why)
        self._remember_refusing_service(answer)
        why = Reason("; ".join(reasons), "；".join(reason.zh for reason in reasons))
        self.steps.append(step._replace(is_match=True, verdict=effect, packet=packet, why=why))
        return self._apply_verdict(answer.verdict, packet, step.hook)

    def _remember_refusing_service(self, answer: Answer) -> None:
        """Remember the Service of an element that rejects packets, to explain the outcome."""
        is_refusal = answer.verdict in {"drop", "goto reject-chain"}
        if is_refusal and not self._service_chain and not self._refusing_service:
            self._refusing_service = answer.service

    def _apply_verdict(self, verdict: str, packet: Packet, hook: Hook) -> tuple[HookResult, bool]:
        """Return the result of a rule's verdict, and whether the next rule is checked."""
        if verdict in {"drop", "reject", "accept"}:
            return HookResult(packet, verdict.upper()), False
        if verdict == "return":
            return HookResult(packet), False
        if not verdict:
            return HookResult(packet), True
        action, target = verdict.split()
        result = self._run_chain(target, packet, hook)
        # Unlike `jump`, `goto` never returns to this chain.
        return result, action == "jump" and not result.verdict

    # -- reasons ------------------------------------------------------------------------------

    def service_named(self, steps: tuple[Step, ...]) -> str:  # noqa: ARG002 - the chains were noted on the way
        """Return the Service port in the name of the first Service chain that the packet
        entered.
        """
        if self._refusing_service:
            return self._refusing_service
        return service_of(self._service_chain) if self._service_chain else ""

    def refused(self, packet: Packet, service: str, ended: HookResult) -> Words:
        """Return why the packet was dropped or rejected."""
        return why_refused(self.steps[-1], service or str(packet), is_drop=ended.verdict == "DROP")


def service_of(chain: str) -> str:
    """Return the Service port of a chain.

    >>> service_of("service-SUSTUHLJ-default/web/tcp/http")
    'default/web:http'
    >>> service_of("local-ABCDEFGH-default/web/tcp/")
    'default/web'
    """
    without_endpoint = chain.partition("__")[0]
    after_hash = without_endpoint.split("-", 2)[2]
    namespace, name, _, port = after_hash.split("/")
    return f"{namespace}/{name}:{port}" if port else f"{namespace}/{name}"


def why_refused(step: Step, service: str, *, is_drop: bool) -> Words:
    """Return the reason for a packet that ended in a chain."""
    if step.chain == "cluster-ips-check":
        destination = f"{step.packet.destination}:{step.packet.destination_port}"
        if is_drop:
            return WalkReason.of("nftables_no_service", destination=destination)
        return WalkReason.of("nftables_wrong_port", destination=destination)
    if step.chain.startswith("firewall-"):
        return WalkReason.of(
            "nftables_outside_source_ranges", client=step.packet.source, service=service
        )
    if is_drop:
        return WalkReason.of("no_local_endpoints", service=service)
    return NoEndpoints.of("nftables_no_endpoints", service=service)

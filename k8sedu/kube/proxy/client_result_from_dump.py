"""What the client sees as the result of its request, determined from the rules of one node alone.

The rules show which endpoint gets a Service's packet. This endpoint is assumed to respond, because
kube-proxy writes rules only for ready endpoints. If no rule mentions an address, the result is
unknown. If the outcome depends on data that is not in the dump, each possible path is kept with its
conditions.

A result is a `Seen`: what the client sees, what became of the packet, and why.
"""

import re
from collections.abc import Callable, Hashable, Sequence
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from k8sedu.kube.proxy.client_result import Seen, refusal
from k8sedu.kube.proxy.client_result_reasons import (
    explain_garbled_rule,
    explain_no_rule_in_dump,
    explain_node_local_dns,
    explain_own_node_address,
    explain_unknown_outcome,
    explain_unknown_sender,
    explain_untracked_packet,
    no_route_to_service,
    no_such_service,
    wrong_port,
)
from k8sedu.kube.proxy.iptables.chains import UNTRACKED
from k8sedu.kube.proxy.iptables.dumped_node import (
    NODE_CACHE,
    is_inside,
    is_service_address,
    missing_filter_note,
    pod_networks,
    ports_of,
    why_no_services,
)
from k8sedu.kube.proxy.iptables.possible_paths import PossiblePath, PossiblePaths
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.unknown_matches import UnknownCondition
from k8sedu.kube.proxy.packet import Packet, Step, Walk, socket_text
from k8sedu.kube.proxy.reasons import explain_dropped_packet
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.language import Words

FIRST_SERVICE = re.compile(r"-A KUBE-SERVICES -d (\S+?)/.*default/kubernetes:https")
"""Captures 10.96.0.1 in `-A KUBE-SERVICES -d 10.96.0.1/32 … "default/kubernetes:https …"`."""
ENDPOINT = "--to-destination "
GARBLED = re.compile(r"-j DNAT --to-destination(?: {2,}| --| :0\b| 0\.0\.0\.0\b|\s*$)")
"""Incomplete DNAT rules, as printed by an `iptables-save` that is older than the iptables that
wrote them.
"""
MARK_DROP_RULE = re.compile(r"-j KUBE-MARK-DROP\b")


class Branch(NamedTuple):
    """One of several possible paths of a packet, which lead to different outcomes."""

    seen: Seen
    walk: Walk
    needs: tuple[tuple[UnknownCondition, bool], ...] = ()
    """The conditions of this path: each one with the value that leads here."""


class Outcome(NamedTuple):
    """The result of a request. If the result depends on unknown data, this also contains each
    possible path.
    """

    seen: Seen
    branches: tuple[Branch, ...]


class _Example(NamedTuple):
    """A path that represents all paths with the same kind of outcome."""

    path_index: int
    needs: tuple[tuple[UnknownCondition, bool], ...]
    """The assumptions that distinguish it from paths with other outcomes."""


def combine_path_outcomes(paths: PossiblePaths, observe: Callable[[Walk], Seen]) -> Outcome:
    """Combine all possible paths of a packet into one result."""
    walks = [path.walk for path in paths.tried]
    results = [observe(walk) for walk in walks]
    kinds = [
        (result.client, result.outcome, walk.endpoint)
        for result, walk in zip(results, walks, strict=True)
    ]
    examples = _pick_simplest_examples(paths.tried, kinds)
    branches = tuple(Branch(results[index], walks[index], needs) for index, needs in examples)
    if len(branches) > 1:
        # The reason names only one of the conditions that the outcome depends on.
        condition, _ = branches[0].needs[0]
        reason = explain_unknown_outcome(condition, is_all=paths.is_all)
        return Outcome(Seen("not known", "unknown", reason), branches)
    # All paths have the same outcome, but the endpoint may still see different senders.
    sender_examples = _pick_simplest_examples(paths.tried, [walk.is_masqueraded for walk in walks])
    result = branches[0].seen
    if len(sender_examples) > 1 and result.client == "answered":
        condition, _ = sender_examples[0].needs[0]
        result = result._replace(reason=explain_unknown_sender(walks[0], condition))
    return Outcome(result, branches)


def _pick_simplest_examples(
    paths: Sequence[PossiblePath], kinds: Sequence[Hashable]
) -> list[_Example]:
    """For each kind of outcome, return the path that depends on the fewest assumptions."""
    if len(set(kinds)) == 1:
        return [_Example(0, ())]
    answers_by_path = [dict(path.assumed) for path in paths]
    best: dict[Hashable, _Example] = {}
    for index, (answers, kind) in enumerate(zip(answers_by_path, kinds, strict=True)):
        # A condition is decisive if changing only its answer leads to another kind of outcome.
        differences = (
            _only_difference(answers, other_answers)
            for other_answers, other_kind in zip(answers_by_path, kinds, strict=True)
            if other_kind != kind
        )
        decisive = {question for question in differences if question is not None}
        needs = tuple(
            (question, answer) for question, answer in paths[index].assumed if question in decisive
        )
        if kind not in best or len(needs) < len(best[kind].needs):
            best[kind] = _Example(index, needs)
    return list(best.values())


def _only_difference(
    answers: dict[UnknownCondition, bool], other_answers: dict[UnknownCondition, bool]
) -> UnknownCondition | None:
    """Return the only condition on which two paths differ, or None if there is not exactly
    one.
    """
    differing = [
        question
        for question, answer in answers.items()
        if other_answers.get(question, answer) != answer
    ]
    return differing[0] if len(differing) == 1 else None


# -- one path --------------------------------------------------------------------------------------


def _find_applied_rule(walk: Walk, pattern: re.Pattern[str]) -> Step | None:
    """Return the first step whose rule matched the packet and contains the pattern."""
    return next((step for step in walk.steps if step.is_match and pattern.search(step.rule)), None)


class RulesView:
    """Determines what the client sees from the rules of one node.

    Args:
        ruleset: the rules.
        settings: the node.
        comes_in: whether the user specified the incoming interface, so that requests from any
            client reach the node.

    The first lookup of an address costs O(Services), later ones O(1).
    """

    def __init__(
        self, ruleset: Ruleset, settings: ProxySettings, *, comes_in: bool = False
    ) -> None:
        self.ruleset = ruleset
        self.settings = settings
        self.comes_in = comes_in
        self._is_unroutable_by_pair: dict[tuple[str, str], bool] = {}

    def see(self, walk: Walk) -> Seen:
        """Return what the client sees after a walk."""
        packet = walk.packet
        address_pair = packet.source, packet.destination
        if address_pair not in self._is_unroutable_by_pair:
            is_unroutable = not self.comes_in and self._is_unroutable(packet)
            self._is_unroutable_by_pair[address_pair] = is_unroutable
        if self._is_unroutable_by_pair[address_pair]:
            # A client on one of this node's networks may be another node, with rules of its own.
            is_neighbor = any(
                ip_address(packet.source) in address.network
                for address in self.settings.addresses.values()
            )
            reason = no_route_to_service(
                packet.destination, packet.source, is_neighbour=is_neighbor
            )
            if is_neighbor:
                return Seen("not known", "unknown", reason)
            return Seen("timed out", "lost", reason)
        if walk.arrived is None:
            return Seen(refusal(walk), walk.outcome, walk.reason)
        garbled_step = _find_applied_rule(walk, GARBLED)
        if garbled_step is not None:
            return Seen(
                "not known",
                "unknown",
                explain_garbled_rule(walk.service_port or "the address", garbled_step.chain),
            )
        if walk.outcome == "delivered":
            return Seen("answered" if walk.is_answered else "timed out", walk.outcome, walk.reason)
        return self._observe_untranslated(walk, packet)

    def _is_unroutable(self, packet: Packet) -> bool:
        """Return whether a client outside the Pod network sends to a cluster IP, to which it has no
        route.
        """
        if self.settings.is_local_address(packet.source):
            return False
        if not is_service_address(self.ruleset, packet.destination):
            return False
        return all(
            ip_address(packet.source) not in ip_network(cidr)
            for cidr in pod_networks(self.ruleset, packet.source)
        )

    def _observe_untranslated(self, walk: Walk, packet: Packet) -> Seen:
        """Return the result for an untranslated packet. Its address may belong to a Service, to an
        endpoint, or to nothing that the rules mention.
        """
        ports = ports_of(self.ruleset, packet.destination)
        destination = socket_text(packet.destination, packet.destination_port)
        requested_port = f"{packet.destination_port}/{packet.protocol}"
        marking_step = _find_applied_rule(walk, MARK_DROP_RULE)
        has_firewall = "KUBE-FIREWALL" in self.ruleset.tables.get("filter", {})
        if marking_step is not None and not has_firewall and not self.ruleset.is_cut_off:
            # The dump lacks the chain that drops marked packets.
            return Seen(
                "timed out",
                "dropped",
                explain_dropped_packet(walk.service_port or destination, marking_step),
            )
        if ports:
            for step in walk.steps:
                if step.verdict == UNTRACKED:
                    return Seen("timed out", "lost", explain_untracked_packet(step, destination))
            if requested_port not in ports:
                reason = wrong_port(
                    packet.destination,
                    requested_port,
                    ", ".join(ports),
                    Words("", ""),
                    is_virtual=True,
                )
                return Seen("timed out", "lost", reason)
        nat_chains = self.ruleset.tables.get("nat", {}).values()
        is_endpoint = any(
            f"{ENDPOINT}{destination}" in line for chain in nat_chains for line in chain
        )
        if is_endpoint:
            return Seen("answered" if walk.is_answered else "timed out", walk.outcome, walk.reason)
        return self._observe_unknown_address(walk, packet, destination)

    def _observe_unknown_address(self, walk: Walk, packet: Packet, destination: str) -> Seen:
        """Return the result for a destination that the rules do not account for."""
        # A caveat says why the dump may lack rules, in which case a missing rule proves nothing.
        caveat = None
        if is_inside(packet.destination) or self.ruleset.is_cut_off:
            caveat = why_no_services(self.ruleset)
        if self.settings.is_local_address(packet.destination):
            if self.settings.interface_with(packet.destination) == NODE_CACHE:
                return Seen("answered", walk.outcome, explain_node_local_dns(destination))
            if caveat is None:
                return Seen("not known", "unserved", explain_own_node_address(destination))
        if caveat is None and self._is_for_services(packet.destination):
            caveat = missing_filter_note(self.ruleset)
            if caveat is None:
                return Seen("timed out", "lost", no_such_service(packet.destination))
        return Seen(
            "not known",
            "unserved" if caveat is None else "unknown",
            explain_no_rule_in_dump(destination, caveat),
        )

    def _is_for_services(self, ip: str) -> bool:
        """Return whether an address is in the cluster IP range. The first address always belongs to
        default/kubernetes.
        """
        lines = self.ruleset.tables.get("nat", {}).get("KUBE-SERVICES", ())
        first_ip = next(
            (match[1] for match in map(FIRST_SERVICE.match, lines) if match is not None), ""
        )
        if not first_ip:
            return False
        # The rules do not contain the size of the range, so assume a common one.
        prefix_length = 108 if ":" in first_ip else 16
        return ip_address(ip) in ip_network(f"{first_ip}/{prefix_length}", strict=False)

"""The path of a packet and its reply through the netfilter hooks of the kernel, common to all proxy
modes.

An incoming packet passes PREROUTING, and then INPUT if it is for the node, or FORWARD and
POSTROUTING if it is not. A packet from the node's own programs passes OUTPUT and POSTROUTING. Each
mode has its own rules at these hooks. But conntrack works in the same way in every mode: it
rewrites the packets of known connections.

Source: linux, include/uapi/linux/netfilter.h (hooks), net/netfilter/nf_nat_core.c.
"""

from collections.abc import Callable
from functools import lru_cache
from ipaddress import ip_address
from random import Random
from typing import NamedTuple

from k8sedu.kube.proxy.conntrack import Connection, Conntrack
from k8sedu.kube.proxy.packet import (
    Hook,
    Outcome,
    Packet,
    Step,
    Verdict,
    Walk,
    socket_text,
    strip_kernel_fields,
)
from k8sedu.kube.proxy.reasons import (
    answer_lost,
    explain_bypassing_reply,
    explain_delivery,
    explain_unserved_packet,
)
from k8sedu.kube.proxy.rule_texts import KNOWN_CONNECTION
from k8sedu.kube.proxy.settings import ProxySettings, family_of
from k8sedu.language import Words

KNOWN = Verdict("known")
"""Conntrack knows the connection and does not rewrite the packet."""
_PORT_COUNT = 65_536
_FIRST_NAT_PORT = 1024
"""Masquerading chooses among the unprivileged source ports."""


class HookResult(NamedTuple):
    """The result of sending a packet through a hook."""

    packet: Packet
    verdict: str = ""
    """DROP or REJECT if the path ends here; empty if it continues."""


class NetfilterPath:
    """The path of a packet and its reply in one proxy mode.

    An instance follows one packet, and collects its `steps` on the way. With `with_misses`, rules
    that do not match are recorded, too. A packet is *served* if a rule changes its destination.
    """

    mode = ""

    def __init__(
        self,
        settings: ProxySettings,
        conntrack: Conntrack,
        *,
        rng: Random,
        now_ms: int = 0,
        with_misses: bool = False,
    ) -> None:
        self.settings = settings
        self.conntrack = conntrack
        self.rng = rng
        self.now_ms = now_ms
        self.with_misses = with_misses
        self.steps: list[Step] = []
        self.asked = 0
        """The number of rules and lookups that were checked so far."""
        self.sent: Packet | None = None
        """If the packet belongs to a known connection: the packet after all rewrites. None for a
        new connection.
        """

    # -- implemented by each mode ------------------------------------------------------------------

    def ask(self, hook: Hook, packet: Packet) -> HookResult:
        """Apply the mode's rules at a hook."""
        raise NotImplementedError

    def is_local(self, address: str) -> bool:
        """Return whether an address belongs to the node."""
        return self.settings.is_local_address(address)

    def service_named(self, steps: tuple[Step, ...]) -> str:
        """Return the Service port that the packet was sent to, if the steps show it."""
        raise NotImplementedError

    def refused(self, packet: Packet, service: str, ended: HookResult) -> Words:
        """Return why the packet did not arrive."""
        raise NotImplementedError

    # -- the whole path ----------------------------------------------------------------------------

    def walk(self, packet: Packet) -> Walk:
        """Follow the packet to its destination, and its reply back to the sender."""
        packet = normalize_packet(packet)
        connection = self.conntrack.find(packet, now_ms=self.now_ms)
        result = self.go(packet, connection)
        request_steps = tuple(self.steps)
        rules_checked = self.asked
        service = (
            connection.chosen_by if connection is not None else self.service_named(request_steps)
        )
        # The outcome is provisional; it is replaced below, or by `_follow_reply`.
        walk = Walk(
            self.mode,
            packet,
            "unserved",
            request_steps,
            service_port=service,
            is_known=connection is not None,
            rules_asked=rules_checked,
        )
        if result.verdict in {"DROP", "REJECT"}:
            outcome: Outcome = "dropped" if result.verdict == "DROP" else "rejected"
            return walk._replace(outcome=outcome, reason=self.refused(packet, service, result))
        arrived_packet = strip_kernel_fields(result.packet)
        if connection is None:
            connection = self.remember(strip_kernel_fields(packet), arrived_packet, service)
        return self._follow_reply(walk._replace(arrived=arrived_packet), arrived_packet, connection)

    def remember(self, asked: Packet, arrived: Packet, service: str) -> Connection:
        """Add a new connection to conntrack. `asked` is the packet as the client sent it."""
        return self.conntrack.add(asked, arrived, now_ms=self.now_ms, chosen_by=service)

    def _follow_reply(self, walk: Walk, arrived_packet: Packet, connection: Connection) -> Walk:
        """Complete the walk of a packet that has arrived: add its reply, outcome and reason."""
        request = walk.packet
        is_served = (
            request.destination != arrived_packet.destination
            or request.destination_port != arrived_packet.destination_port
        )
        endpoint = (
            socket_text(arrived_packet.destination, arrived_packet.destination_port)
            if is_served
            else ""
        )
        outcome: Outcome = "delivered" if is_served else "unserved"
        reply_steps: tuple[Step, ...] = ()
        reply = arrived_packet.answer()
        if self.comes_back(request, arrived_packet):
            self.steps = []
            result = self.go(arrived_packet.answer(), connection)
            reply_steps = tuple(self.steps)
            if result.verdict:
                return walk._replace(
                    outcome=outcome,
                    back=reply_steps,
                    endpoint=endpoint,
                    reason=answer_lost(reply_steps[-1]),
                )
            reply = strip_kernel_fields(result.packet)
        reason = (
            explain_delivery(walk.service_port or "the address", endpoint, request, arrived_packet)
            if is_served
            else explain_unserved_packet(request)
        )
        if reply != request.answer():
            # The translation was not reversed, so the client does not recognize the reply.
            reason = explain_bypassing_reply(request, reply)
        return walk._replace(
            outcome=outcome, back=reply_steps, answer=reply, endpoint=endpoint, reason=reason
        )

    def comes_back(self, packet: Packet, arrived: Packet) -> bool:
        """Return whether the reply passes through this node. Only this node's conntrack can reverse
        the translation.

        If a Pod replies to itself, the reply does not leave the Pod's network namespace.
        """
        if self.settings.is_local_address(arrived.source):
            return True
        if arrived.source == arrived.destination:
            return False
        return any(self.settings.is_on_node(ip) for ip in (packet.source, arrived.destination))

    # -- one direction -----------------------------------------------------------------------------

    def go(self, packet: Packet, known: Connection | None) -> HookResult:
        """Follow the packet from the sender to the receiver. `known` is its connection in
        conntrack, if any. This sets `sent` for the hooks on the way.
        """
        self.sent = (
            self.conntrack.translated(packet, now_ms=self.now_ms) if known is not None else None
        )
        if self.is_local(packet.source) and not packet.in_interface:
            result = self.hook("OUTPUT", self.route_packet(packet))
            result = self._run_postrouting(result)
        else:
            interface = packet.in_interface or self.settings.interface_of(packet.source)
            result = self.hook("PREROUTING", packet._replace(in_interface=interface))
            if result.verdict:
                return result
            if self.is_local(result.packet.destination):
                return self._rewrite_known_source(self.hook("INPUT", result.packet), "INPUT")
            result = self._run_postrouting(
                self.hook("FORWARD", self.route_packet(result.packet, tell="FORWARD"))
            )
        if not result.verdict and self.is_local(result.packet.destination):
            # A packet that the node sends to itself comes back in through the loopback interface.
            result = self.hook("INPUT", result.packet._replace(in_interface="lo", out_interface=""))
        return result

    def _run_postrouting(self, result: HookResult) -> HookResult:
        """Run the last hook, POSTROUTING, for a packet that leaves through an interface; this
        includes loopback.
        """
        if result.verdict:
            return result
        return self._rewrite_known_source(
            self.hook("POSTROUTING", self.route_packet(result.packet)), "POSTROUTING"
        )

    def hook(self, hook: Hook, packet: Packet) -> HookResult:
        """Run one hook: conntrack if it applies here, then the mode's rules."""
        if hook in {"PREROUTING", "OUTPUT"}:
            packet = self.rewrite_known_destination(packet, hook)
        return self.ask(hook, packet)

    def route_packet(self, packet: Packet, tell: Hook = "") -> Packet:
        """Return the packet with the interface through which it leaves the node.

        If `tell` names a hook, record the routing decision as a step at that hook.
        """
        outgoing = packet._replace(out_interface=self.settings.interface_of(packet.destination))
        if tell:
            rule = f"to {outgoing.destination}"
            verdict = Verdict("out", outgoing.out_interface, link="by")
            self.steps.append(
                Step(
                    hook=tell,
                    table="routing",
                    chain="",
                    number=0,
                    rule=rule,
                    is_match=True,
                    verdict=verdict,
                    packet=outgoing,
                )
            )
        return outgoing

    # -- conntrack -----------------------------------------------------------------------

    def rewrite_known_destination(self, packet: Packet, hook: Hook) -> Packet:
        """If the connection is known, rewrite the destination as was done for its first packet."""
        self.asked += 1
        if self.sent is None:
            return packet
        after = packet._replace(
            destination=self.sent.destination, destination_port=self.sent.destination_port
        )
        if after == packet:
            verdict = KNOWN
        else:
            verdict = Verdict(
                "rewritten to", socket_text(after.destination, after.destination_port)
            )
        self._record_conntrack_step(hook, after, verdict)
        return after

    def _rewrite_known_source(self, result: HookResult, hook: Hook) -> HookResult:
        """If the connection is known, rewrite the source as was done for its first packet."""
        if self.sent is None or result.verdict:
            return result
        after = result.packet._replace(source=self.sent.source, source_port=self.sent.source_port)
        if after != result.packet:
            self._record_conntrack_step(
                hook,
                after,
                Verdict("rewritten from", socket_text(after.source, after.source_port)),
            )
        return result._replace(packet=after)

    def _record_conntrack_step(self, hook: Hook, packet: Packet, verdict: Verdict) -> None:
        self.steps.append(
            Step(
                hook,
                table="conntrack",
                chain="",
                number=0,
                rule=KNOWN_CONNECTION,
                is_match=True,
                verdict=verdict,
                packet=packet,
            )
        )

    # -- masquerading ------------------------------------------------------------------------------

    def is_free(self, packet: Packet) -> bool:
        """Return whether the replies to this packet can be distinguished from those of every other
        connection.
        """
        return self.conntrack.find(packet.answer(), now_ms=self.now_ms) is None

    def masquerade_source(self, packet: Packet, *, is_random: bool) -> Packet:
        """Replace the source with the node's address, with a port that no other connection to this
        destination uses.
        """
        outgoing = packet._replace(source=node_address(self.settings, packet.out_interface))
        if is_random:
            outgoing = outgoing._replace(
                source_port=self.rng.randrange(_FIRST_NAT_PORT, _PORT_COUNT)
            )
        return choose_free_source_port(outgoing, self.is_free)


def normalize_packet(packet: Packet) -> Packet:
    """Return the packet with normalized addresses, so that rules can be compared with them."""
    source = _normalize_address(packet.source)
    destination = _normalize_address(packet.destination)
    is_normal = (source, destination) == (packet.source, packet.destination)
    return packet if is_normal else packet._replace(source=source, destination=destination)


def choose_free_source_port(packet: Packet, is_free: Callable[[Packet], bool]) -> Packet:
    """Return the packet with the next source port that makes its replies distinguishable."""
    range_size = _PORT_COUNT - _FIRST_NAT_PORT
    for _ in range(range_size):
        if is_free(packet):
            break
        next_offset = (packet.source_port + 1 - _FIRST_NAT_PORT) % range_size
        packet = packet._replace(source_port=_FIRST_NAT_PORT + next_offset)
    return packet


@lru_cache(maxsize=4096)
def _normalize_address(address: str) -> str:
    return str(ip_address(address))


def node_address(settings: ProxySettings, interface: str) -> str:
    """Return the node's address on an interface, or the node's main address if the interface has
    none.
    """
    ips = (text.partition("/")[0] for text in settings.interfaces.get(interface, ()))
    # Skip loopback and link-local addresses.
    usable = (
        ip
        for ip in ips
        if family_of(ip) == settings.ip_family
        and not ip.startswith(("127.", "fe80:"))
        and ip != "::1"
    )
    return next(usable, settings.node_ip)

"""A packet's path into kube-proxy, and the packet that kube-proxy sends instead.

There are two connections: one from the client to the program, and one from the program to an
endpoint. So the client does not notice a failed attempt: the program tries the next endpoint while
the client waits, up to four times. With UDP, there is no connection attempt that could fail.

Source: kubernetes 1.25, pkg/proxy/userspace/proxysocket.go.
"""

from collections.abc import Callable
from random import Random
from typing import NamedTuple, Protocol

from k8sedu.kube.proxy.conntrack import Conntrack, Flow
from k8sedu.kube.proxy.iptables.chains import ChainWalker
from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.ruleset import Tables
from k8sedu.kube.proxy.netfilter_path import HookResult, NetfilterPath, node_address
from k8sedu.kube.proxy.packet import (
    Hook,
    Packet,
    Step,
    Verdict,
    Walk,
    socket_of,
    socket_text,
)
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.reasons import WalkReason, explain_delivery, explain_unserved_packet
from k8sedu.kube.proxy.rule_texts import ANSWER, LISTENS, NEXT_ENDPOINT
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.proxy.userspace.balancer import DIAL_TIMEOUTS_MS, Balancer
from k8sedu.language import Words

UDP_IDLE_MS = 250
"""Idle timeout of a UDP session; the next packet gets a new endpoint.
"""


class Session(NamedTuple):
    """One connection that the program forwards."""

    sent: Packet
    """The packet that kube-proxy sends to the endpoint."""
    used_ms: int


class Program(Protocol):
    """The part of kube-proxy that a walk needs."""

    settings: ProxySettings
    balancers: dict[ServicePortName, Balancer]
    sessions: dict[Flow, Session]
    is_up: Callable[[str], bool]

    @property
    def tables(self) -> Tables:
        """The rules that redirect to the listening ports."""

    def listening(self, packet: Packet) -> ServicePortName | None:
        """Return the Service port whose listening port a packet has reached."""


class UserspacePath(NetfilterPath):
    """Follows one packet and its reply through kube-proxy, which forwards both."""

    mode = "userspace"

    def __init__(
        self,
        program: Program,
        conntrack: Conntrack,
        *,
        rng: Random,
        now_ms: int = 0,
        with_misses: bool = False,
    ) -> None:
        super().__init__(
            program.settings, conntrack, rng=rng, now_ms=now_ms, with_misses=with_misses
        )
        self.program = program
        self._walker = ChainWalker(
            program.tables,
            State(self.is_local, rng, now_ms),
            program.settings,
            with_misses=with_misses,
        )

    def ask(self, hook: Hook, packet: Packet) -> HookResult:
        """Run the nat rules. This mode has rules only at PREROUTING and OUTPUT."""
        if self.sent is not None or hook not in {"PREROUTING", "OUTPUT"}:
            return HookResult(packet)
        self._walker.steps = self.steps
        checks_before = self._walker.asked
        result = self._walker.enter("nat", hook, packet)
        self.asked += self._walker.asked - checks_before
        return HookResult(result.packet)

    def walk(self, packet: Packet) -> Walk:
        """Send the packet into the program and on to an endpoint, and the reply back."""
        connection = self.conntrack.find(packet, now_ms=self.now_ms)
        incoming = _keep_five_tuple(self.go(packet, connection).packet)
        name = self.program.listening(incoming) if self.is_local(incoming.destination) else None
        service_port = str(name) if name else ""
        if connection is None:
            self.conntrack.add(
                _keep_five_tuple(packet), incoming, now_ms=self.now_ms, chosen_by=service_port
            )
        has_session = self._find_session(packet) is not None
        walk = Walk(
            mode="userspace",
            packet=packet,
            outcome="unserved",
            steps=tuple(self.steps),
            arrived=incoming,
            service_port=service_port,
            is_known=has_session,
            rules_asked=self.asked,
            answer=packet.answer(),
            reason=explain_unserved_packet(packet),
        )
        return walk if name is None else self._forward_to_endpoint(walk, incoming, name)

    def _forward_to_endpoint(self, walk: Walk, incoming: Packet, name: ServicePortName) -> Walk:
        """Forward the packet to an endpoint, as the program does."""
        self._record_proxy_step(
            incoming,
            str(name),
            0,
            LISTENS.format(port=incoming.destination_port),
            Verdict("accepts"),
        )
        session = self._find_session(walk.packet)
        outgoing = (
            session.sent if session is not None else self._connect_to_endpoint(incoming, name)
        )
        is_broken = (
            session is not None
            and incoming.protocol == "TCP"
            and not self.program.is_up(_format_destination(session.sent))
        )
        if outgoing is None or is_broken:
            return self._close_connection(walk, name, outgoing)
        self.program.sessions[walk.packet.flow] = Session(outgoing, self.now_ms)
        endpoint = _format_destination(outgoing)
        request_steps = tuple(self.steps)
        self.steps = []
        return walk._replace(
            outcome="delivered",
            arrived=outgoing,
            endpoint=endpoint,
            steps=request_steps,
            back=self._relay_reply(walk.packet, outgoing, str(name)),
            reason=explain_delivery(str(name), endpoint, walk.packet, outgoing),
        )

    def _find_session(self, packet: Packet) -> Session | None:
        """Return the program's session for a connection."""
        session = self.program.sessions.get(packet.flow)
        has_expired = (
            session is not None
            and packet.protocol == "UDP"
            and self.now_ms - session.used_ms > UDP_IDLE_MS
        )
        return None if has_expired else session

    def _close_connection(
        self, walk: Walk, name: ServicePortName, lost_packet: Packet | None
    ) -> Walk:
        """Close the accepted connection, as the program does."""
        self.conntrack.close(walk.packet, now_ms=self.now_ms)
        self.program.sessions.pop(walk.packet.flow, None)
        reason = explain_hang_up(
            str(name),
            has_endpoints=bool(self.program.balancers[name].endpoints),
            lost_endpoint=_format_destination(lost_packet) if lost_packet is not None else "",
        )
        return walk._replace(
            outcome="refused", arrived=None, answer=None, steps=tuple(self.steps), reason=reason
        )

    def _connect_to_endpoint(self, incoming: Packet, name: ServicePortName) -> Packet | None:
        """Try one endpoint after another. Return the packet to the first that accepts, if any."""
        balancer = self.program.balancers[name]
        is_retry = False
        timeouts_ms = DIAL_TIMEOUTS_MS if incoming.protocol == "TCP" else DIAL_TIMEOUTS_MS[:1]
        for attempt, timeout_ms in enumerate(timeouts_ms, 1):
            endpoint = balancer.next_for(incoming.source, now_ms=self.now_ms, starts_anew=is_retry)
            if endpoint is None:
                return None
            ip, port = socket_of(endpoint)
            source = node_address(self.settings, self.settings.interface_of(ip))
            outgoing = Packet(
                source,
                source_port=self.rng.randrange(32_768, 61_000),
                destination=ip,
                destination_port=port,
                protocol=incoming.protocol,
            )
            rule = NEXT_ENDPOINT.format(number=attempt, endpoint=endpoint)
            if self.program.is_up(endpoint) or incoming.protocol == "UDP":
                success = Verdict("connects", endpoint, link="to")
                self._record_proxy_step(outgoing, str(name), attempt, rule, success)
                self._record_routing_step(outgoing)
                return outgoing
            failure = Verdict("gives up", f"{timeout_ms} ms", link="after")
            self._record_proxy_step(incoming, str(name), attempt, rule, failure)
            is_retry = True
        return None

    def _record_routing_step(self, packet: Packet) -> None:
        interface = self.settings.interface_of(packet.destination)
        self.steps.append(
            Step(
                hook="OUTPUT",
                table="routing",
                chain="",
                number=0,
                rule=f"to {packet.destination}",
                is_match=True,
                verdict=Verdict("out", interface, link="by"),
                packet=packet,
            )
        )

    def _record_proxy_step(
        self, packet: Packet, chain: str, number: int, rule: str, verdict: Verdict
    ) -> None:
        self.steps.append(
            Step(
                hook="",
                table="kube-proxy",
                chain=chain,
                number=number,
                rule=rule,
                is_match=True,
                verdict=verdict,
                packet=packet,
            )
        )

    def _relay_reply(self, packet: Packet, outgoing: Packet, name: str) -> tuple[Step, ...]:
        """Return the reply: the program copies it, and conntrack replaces its source with the
        address that the client used.
        """
        self._record_proxy_step(
            outgoing.answer(),
            name,
            0,
            ANSWER,
            Verdict("copies it", "the client", link="to"),
        )
        connection = self.conntrack.find(packet, now_ms=self.now_ms)
        if connection is not None:
            self.go(connection.sent.answer(), connection)
        return tuple(self.steps)

    def service_named(self, steps: tuple[Step, ...]) -> str:
        """Return the Service port of the first matching rule."""
        return next((step.chain for step in steps if step.table == "kube-proxy"), "")

    def refused(self, packet: Packet, service: str, ended: HookResult) -> Words:
        """Raise an AssertionError, since no rule of this mode rejects packets."""
        raise AssertionError(
            f"{packet} ended with {ended.verdict} for {service}, but no rule of userspace mode"
            " rejects packets"
        )


def _keep_five_tuple(packet: Packet) -> Packet:
    """Return a packet with only its addresses, ports and protocol."""
    return Packet(*packet[:5])


def _format_destination(packet: Packet) -> str:
    return socket_text(packet.destination, packet.destination_port)


def explain_hang_up(service: str, *, has_endpoints: bool, lost_endpoint: str = "") -> Words:
    """Return why the program closed an accepted connection."""
    if lost_endpoint:
        return WalkReason.of("userspace_broken_off", endpoint=lost_endpoint, service=service)
    if not has_endpoints:
        return WalkReason.of("userspace_no_endpoints", service=service)
    return WalkReason.of("userspace_unreachable", tries=len(DIAL_TIMEOUTS_MS), service=service)

"""A packet's path through a node in IPVS mode.

All addresses of Services are on kube-ipvs0, so the kernel treats a packet for a Service as one for
the node itself. The packet reaches INPUT, passes the few rules there, and then the director handles
it: it replaces the destination with a real server, and the packet leaves through OUTPUT and
POSTROUTING as if the node had sent it. The iptables rules only mark and filter packets; they never
choose a server.

Source: linux, net/netfilter/ipvs/ip_vs_core.c (ip_vs_ops: LOCAL_IN, LOCAL_OUT, FORWARD),
ip_vs_xmit.c.
"""

from collections.abc import Mapping
from random import Random

from k8sedu.kube.proxy.conntrack import Connection
from k8sedu.kube.proxy.iptables.chains import ChainWalker
from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.ruleset import Tables
from k8sedu.kube.proxy.iptables.syntax import Module
from k8sedu.kube.proxy.ipvs.director import Director, Scheduled
from k8sedu.kube.proxy.ipvs.ipsets import IpSet
from k8sedu.kube.proxy.netfilter_path import KNOWN, HookResult, NetfilterPath
from k8sedu.kube.proxy.packet import (
    Hook,
    Packet,
    Reason,
    Step,
    Verdict,
    Walk,
    socket_text,
)
from k8sedu.kube.proxy.reasons import NoEndpoints, WalkReason
from k8sedu.kube.proxy.rule_texts import KNOWN_CONNECTION
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.language import Words

BRIDGES = ("cbr0", "cni0", "docker0")


class IpvsPath(NetfilterPath):
    """Follows one packet and its reply through a node in IPVS mode."""

    mode = "ipvs"

    def __init__(
        self,
        director: Director,
        sets: Mapping[str, IpSet],
        tables: Tables,
        bound: Mapping[str, int],
        settings: ProxySettings,
        *,
        rng: Random,
        now_ms: int = 0,
        with_misses: bool = False,
    ) -> None:
        super().__init__(
            settings, director.connections, rng=rng, now_ms=now_ms, with_misses=with_misses
        )
        self.director = director
        self._sets = {ipset.name: ipset for ipset in sets.values()}
        self._bound_ips = bound
        matchers = {
            "set": self._matches_set,
            "physdev": self._matches_physdev,
            "ipvs": self._matches_virtual_server,
        }
        self._state = State(self.is_local, rng, now_ms, matchers=matchers)
        self._walker = ChainWalker(
            tables, self._state, settings, with_misses=with_misses, is_free=self.is_free
        )
        self._walker.steps = self.steps
        self._virtual_destination: tuple[str, int, str] | None = None
        """The original destination, after the director has handled the packet."""
        self._scheduled: Scheduled | None = None
        self._connection: Connection | None = None

    def is_local(self, address: str) -> bool:
        """Return whether an address is one of the node's own or on kube-ipvs0."""
        return address in self._bound_ips or self.settings.is_local_address(address)

    # -- rules -------------------------------------------------------------------------------------

    def _run_table(self, table: str, hook: Hook, packet: Packet) -> HookResult:
        self._walker.steps = self.steps
        self._state.ct_states = (
            frozenset({"NEW"}) if self.sent is None else frozenset({"ESTABLISHED"})
        )
        checks_before = self._walker.asked
        result = self._walker.enter(table, hook, packet)
        self.asked += self._walker.asked - checks_before
        return HookResult(
            result.packet, result.verdict if result.verdict in {"DROP", "REJECT"} else ""
        )

    def _run_nat_table(self, hook: Hook, packet: Packet) -> Packet:
        # Only a connection's first packet passes the nat table; `sent` is set for all later ones.
        return self._run_table("nat", hook, packet).packet if self.sent is None else packet

    def _matches_set(self, module: Module, packet: Packet) -> bool:
        option = module.options[0]
        name, directions = option.values
        return self._sets[name].has(packet, directions) != option.is_negated

    def _matches_physdev(self, module: Module, packet: Packet) -> bool:
        is_bridge = packet.in_interface in BRIDGES or (
            self.settings.local_mode == "BridgeInterface"
            and packet.in_interface == self.settings.local_value
        )
        return is_bridge != module.options[0].is_negated

    def _matches_virtual_server(self, module: Module, packet: Packet) -> bool:  # noqa: ARG002 - the packet has lost the address by now
        rule_destination = (
            module.value("--vaddr"),
            int(module.value("--vport")),
            module.value("--vproto").upper(),
        )
        return self._virtual_destination == rule_destination

    # -- the path ----------------------------------------------------------------------------------

    def walk(self, packet: Packet) -> Walk:
        """Send the packet, and its reply back."""
        connection = self.conntrack.find(packet, now_ms=self.now_ms)
        real = self.director.connections.server_of(connection) if connection is not None else None
        if connection is not None and real is not None and not real.is_available:
            self.conntrack.remove(connection)
            return _drop_for_removed_server(packet, connection, real.text)
        return super().walk(packet)

    def go(self, packet: Packet, known: Connection | None) -> HookResult:
        """Follow the packet from its source to its destination."""
        self.sent = (
            self.conntrack.translated(packet, now_ms=self.now_ms) if known is not None else None
        )
        self._connection = known
        if self.is_local(packet.source) and not packet.in_interface:
            return self._follow_output(packet)
        incoming = packet._replace(
            in_interface=packet.in_interface or self.settings.interface_of(packet.source)
        )
        after_nat = self._run_nat_table(
            "PREROUTING", self._restore_client_address(incoming, "PREROUTING")
        )
        if self.is_local(after_nat.destination):
            return self._follow_input(after_nat)
        result = self._run_table("filter", "FORWARD", self.route_packet(after_nat, tell="FORWARD"))
        if result.verdict:
            return result
        return HookResult(self._leave_node(self._restore_virtual_address(result.packet, "FORWARD")))

    def _follow_output(self, packet: Packet) -> HookResult:
        """Follow a packet from one of the node's own programs. The director handles it right after
        the rules that mark packets.
        """
        after_nat = self._run_nat_table(
            "OUTPUT", self._restore_client_address(self.route_packet(packet), "OUTPUT")
        )
        director_result = self._pass_to_director(after_nat, "OUTPUT")
        if director_result is not None:
            return director_result
        result = self._run_table("filter", "OUTPUT", after_nat)
        return result if result.verdict else HookResult(self._leave_node(result.packet))

    def _follow_input(self, packet: Packet) -> HookResult:
        """Follow a packet for the node through the filter rules and the director."""
        result = self._run_table("filter", "INPUT", packet)
        if result.verdict:
            return result
        if (
            self._connection is not None
            and packet.source == self._connection.sent.destination
            and not self._is_original_direction(packet)
        ):
            return HookResult(self._restore_virtual_address(result.packet, "INPUT"))
        return self._pass_to_director(result.packet, "INPUT") or HookResult(result.packet)

    def _pass_to_director(self, packet: Packet, hook: Hook) -> HookResult | None:
        """Pass a packet to the director; None if the packet is not for a virtual server."""
        self.asked += 1
        if self.sent is not None:
            ip = self.sent.destination
            port = self.sent.destination_port
            if ip == packet.destination and port == packet.destination_port:
                return None
            self._virtual_destination = (
                packet.destination,
                packet.destination_port,
                packet.protocol,
            )
            why = Reason("a known connection", "已知连接")
            return self._send_from_node(self._redirect_to_real_server(packet, ip, port, hook, why))
        self._scheduled = decision = self.director.schedule(packet, now_ms=self.now_ms)
        if decision is None:
            return None
        if decision.real is None:
            self._record_director_step(hook, packet, Verdict("REJECT"), decision.why)
            return HookResult(packet, "REJECT")
        self._virtual_destination = (packet.destination, packet.destination_port, packet.protocol)
        return self._send_from_node(
            self._redirect_to_real_server(
                packet, decision.real.ip, decision.real.port, hook, decision.why
            )
        )

    def _redirect_to_real_server(
        self, packet: Packet, ip: str, port: int, hook: Hook, why: Reason
    ) -> Packet:
        rewritten = packet._replace(destination=ip, destination_port=port)
        self._record_director_step(
            hook, rewritten, Verdict("DNAT", socket_text(ip, port), link="to"), why
        )
        return rewritten

    def _send_from_node(self, packet: Packet) -> HookResult:
        """Send the packet out as if the node had sent it."""
        result = self._run_table(
            "filter", "OUTPUT", self.route_packet(packet._replace(in_interface=""))
        )
        return result if result.verdict else HookResult(self._leave_node(result.packet))

    def _leave_node(self, packet: Packet) -> Packet:
        """Run the last hook. The rules masquerade new connections, and conntrack rewrites known
        ones.
        """
        packet = self.route_packet(packet)
        if self.sent is None:
            return self._run_nat_table("POSTROUTING", packet)
        return self._rewrite_known_source(HookResult(packet), "POSTROUTING").packet

    # -- conntrack and the director's table --------------------------------------------------------

    def _restore_client_address(self, packet: Packet, hook: Hook) -> Packet:
        """Restore the client's address in a reply to a masqueraded packet, as conntrack does. The
        director rewrites the other addresses of a known connection.
        """
        if self.sent is not None and self._is_original_direction(packet):
            self._record_conntrack_step(hook, packet, KNOWN)
            return packet
        return self.rewrite_known_destination(packet, hook)

    def _is_original_direction(self, packet: Packet) -> bool:
        """Return whether a packet belongs to a known connection and goes from the client to the
        server.
        """
        return self._connection is not None and packet.flow == self._connection.asked.flow

    def _restore_virtual_address(self, packet: Packet, hook: Hook) -> Packet:
        """Replace the source of a reply with the virtual server's address, as the director does."""
        if self.sent is None:
            return packet
        if self.sent.source == packet.source and self.sent.source_port == packet.source_port:
            return packet
        rewritten = packet._replace(source=self.sent.source, source_port=self.sent.source_port)
        self._record_director_step(
            hook,
            rewritten,
            Verdict("rewritten from", socket_text(rewritten.source, rewritten.source_port)),
            Reason("the answer of a known connection", "已知连接的响应"),
        )
        return rewritten

    def _record_director_step(
        self, hook: Hook, packet: Packet, verdict: Verdict, why: Reason
    ) -> None:
        rule = KNOWN_CONNECTION
        chain = ""
        if self._scheduled is not None and self.sent is None:
            server = self._scheduled.server
            chain = str(server.key)
            # The arguments with which `ipvsadm` would add this virtual server.
            protocol_flag = server.key.protocol[0].lower()
            address = socket_text(server.key.ip, server.key.port)
            rule = f"-A -{protocol_flag} {address} -s {server.scheduler}"
            if server.is_persistent:
                rule += f" -p {server.timeout_s}"
        self.steps.append(
            Step(
                hook,
                table="ipvs",
                chain=chain,
                number=0,
                rule=rule,
                is_match=True,
                verdict=verdict,
                packet=packet,
                why=why,
            )
        )

    def remember(self, asked: Packet, arrived: Packet, service: str) -> Connection:
        """Add a new connection, and include the connection in the load of its server."""
        connection = super().remember(asked, arrived, service)
        if self._scheduled is not None and self._scheduled.real is not None:
            self.director.connections.bind(
                connection, self._scheduled.real, self._scheduled.template
            )
        return connection

    # -- reasons ------------------------------------------------------------------------------

    def service_named(self, steps: tuple[Step, ...]) -> str:  # noqa: ARG002 - the virtual server knows it
        """Return the Service port of the virtual server."""
        return self._scheduled.server.service_port if self._scheduled is not None else ""

    def refused(self, packet: Packet, service: str, ended: HookResult) -> Words:  # noqa: ARG002 - the last step tells more
        """Return why the packet was dropped or rejected."""
        return why_refused(self.steps[-1], packet, service)


def _drop_for_removed_server(packet: Packet, connection: Connection, server: str) -> Walk:
    """Drop the first packet after the removal of a server, and delete the connection. The next
    packet starts a new one.
    """
    step = Step(
        hook="INPUT",
        table="ipvs",
        chain="",
        number=0,
        rule=KNOWN_CONNECTION,
        is_match=True,
        verdict=Verdict("DROP"),
        packet=packet,
        why=Reason(f"{server} is gone", f"{server} 已不存在"),
    )
    reason = WalkReason.of("ipvs_server_gone", server=server)
    return Walk(
        "ipvs",
        packet,
        "dropped",
        (step,),
        service_port=connection.chosen_by,
        is_known=True,
        rules_asked=1,
        reason=reason,
    )


def why_refused(step: Step, packet: Packet, service: str) -> Words:
    """Return the reason for a packet that ended at a rule or at the director."""
    destination = socket_text(packet.destination, packet.destination_port)
    if step.table == "ipvs":
        return NoEndpoints.of("ipvs_no_endpoints", service=service)
    if step.chain == "KUBE-IPVS-FILTER":
        return WalkReason.of("ipvs_wrong_port", destination=destination)
    if step.chain == "KUBE-SOURCE-RANGES-FIREWALL":
        return WalkReason.of(
            "ipvs_outside_source_ranges", client=packet.source, destination=destination
        )
    return WalkReason.of(
        "ipvs_rejected", chain=step.chain, table=step.table, destination=destination
    )

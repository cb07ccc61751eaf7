"""kube-proxy's IPVS mode: the kernel's own load balancer chooses the endpoint.

A sync compares the actual state with the desired state, and sends only the differences to the
kernel: virtual servers, real servers, entries of sets, addresses on kube-ipvs0. So the cost depends
on the change, not on the whole table.

Source: kubernetes 1.30, pkg/proxy/ipvs/proxier.go (syncProxyRules). The real kube-proxy checks
every Service in every sync, and sends the same differences; here, only changed Services are
checked. If two Services claim the same address, the real one chooses at random; here, the Service
whose name comes first gets it.
Left out: --ipvs-exclude-cidrs, --ipvs-strict-arp, the health check server.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from random import Random

from k8sedu.kube.proxy.changes import ChangeTracker, Update, stale_connections
from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.ipvs.director import Director
from k8sedu.kube.proxy.ipvs.graceful import TerminatingServers
from k8sedu.kube.proxy.ipvs.ipsets import KINDS, IpSet
from k8sedu.kube.proxy.ipvs.listing import ipset_save, ipvsadm
from k8sedu.kube.proxy.ipvs.plans import Plan, WantedServer, node_ips, plan_of
from k8sedu.kube.proxy.ipvs.rules import Tables, add_builtin_jumps, list_setup_commands, tables_of
from k8sedu.kube.proxy.ipvs.servers import ServerKey, ServerTable, VirtualServer
from k8sedu.kube.proxy.ipvs.walk import IpvsPath
from k8sedu.kube.proxy.packet import Packet, Walk, socket_text
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings


@dataclass(frozen=True)
class IpvsSync:
    """The changes that a sync has sent to the kernel."""

    is_full: bool
    operations: Mapping[str, int]
    """`virtual added`, `real added`, `real quiesced`, `entry added`, `address bound`, … → their
    number.
    """
    rules: int
    """Number of lines for iptables-restore."""
    stale: tuple[str, ...] = ()
    """UDP connections that were deleted from conntrack."""


class Ipvs:
    """One node in IPVS mode: its virtual servers, its sets and addresses, and the few iptables
    rules that are still needed.

    A sync costs O(changes), but the first sync costs O(all objects).
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.director = Director()
        self.conntrack: Conntrack = self.director.connections
        self.sets = {kind.name: IpSet(kind, settings) for kind in KINDS}
        self.tables: Tables = {}
        self._ruleset = Ruleset.of({})
        self.leaving = TerminatingServers()
        self._bound_ips: Counter[str] = Counter()
        self._closed_to_node: Counter[ServerKey] = Counter()
        self._plans: dict[ServicePortName, Plan] = {}
        self._claims: dict[ServerKey, dict[ServicePortName, WantedServer]] = {}
        self._operations: Counter[str] = Counter()

    def check(self) -> None:
        """Assert that all data is consistent; O(servers and connections)."""
        self.director.check()
        assert self.bound_addresses == tuple(self.sets["KUBE-IPVS-IPS"]), (
            "the set must contain exactly the addresses on kube-ipvs0"
        )
        assert all(real.weight == 0 and real.is_available for real in self.leaving), (
            "a terminating real server must have weight 0 and still exist"
        )
        assert {server.key for server in self.servers} == set(self._claims), (
            "every virtual server must belong to a Service port"
        )
        actual = {
            real.text
            for server in self.servers
            for real in server.reals
            if real not in set(self.leaving)
        }
        planned = {
            socket_text(*real)
            for plan in self._plans.values()
            for server in plan.servers
            for real in server.reals
        }
        assert actual <= planned, "a real server that is not terminating must be in a plan"

    @property
    def servers(self) -> ServerTable:
        """The virtual servers."""
        return self.director.servers

    def ipvsadm(self) -> str:
        """Return the output of `ipvsadm -Ln` on this node."""
        return ipvsadm(self.servers)

    def ipset_save(self) -> str:
        """Return the output of `ipset save` on this node."""
        return ipset_save(self.sets.values())

    @property
    def bound_addresses(self) -> tuple[str, ...]:
        """The addresses on kube-ipvs0."""
        return tuple(sorted(self._bound_ips))

    @property
    def ensured(self) -> tuple[str, ...]:
        """The chains and jumps that are created before the first sync."""
        return list_setup_commands()

    def sync(self, tracker: ChangeTracker, update: Update, *, now_ms: int = 0) -> IpvsSync:
        """Update the kernel to match the tracker's Services and endpoints."""
        self.settings = tracker.settings
        self._operations = Counter()
        self.conntrack.expire(now_ms=now_ms)
        self.leaving.check(self._operations, now_ms=now_ms)
        ips = node_ips(self.settings)
        names = dict.fromkeys((*self._plans, *tracker.ports)) if update.is_full else update.ports
        for name in names:
            port = tracker.ports.get(name)
            plan = (
                plan_of(port, tracker.backends.get(name, ()), self.settings, ips)
                if port is not None
                else Plan()
            )
            self._apply_plan(name, plan)
        self._write_rules()
        stale = stale_connections(update, tracker.ports, self.settings)
        self.conntrack.clean(stale)
        rule_count = sum(len(chain) for chains in self.tables.values() for chain in chains.values())
        return IpvsSync(update.is_full, dict(self._operations), rule_count, stale)

    def _write_rules(self) -> None:
        tables = tables_of(self.sets, self._closed_to_node, self.settings)
        if tables != self.tables:
            self._ruleset = Ruleset.of(add_builtin_jumps(tables))
            self.tables = tables

    def route(
        self, packet: Packet, *, rng: Random, now_ms: int = 0, with_misses: bool = False
    ) -> Walk:
        """Send a packet through the node in its current state; O(1) in the number of Services."""
        self.conntrack.expire(now_ms=now_ms)
        return IpvsPath(
            self.director,
            self.sets,
            self._ruleset,
            self._bound_ips,
            self.settings,
            rng=rng,
            now_ms=now_ms,
            with_misses=with_misses,
        ).walk(packet)

    def _apply_plan(self, name: ServicePortName, plan: Plan) -> None:
        """Update the kernel from a port's previous plan to the new one. References from the new
        plan are added before references from the old plan are removed, so shared objects stay.
        """
        old_plan = self._plans.pop(name, Plan())
        if plan.servers:
            self._plans[name] = plan
        for set_name, entry in plan.entries:
            is_added = self.sets[set_name].add(entry)
            self._operations["entry added"] += 1 if is_added else 0
        for set_name, entry in old_plan.entries:
            is_deleted = self.sets[set_name].discard(entry)
            self._operations["entry deleted"] += 1 if is_deleted else 0
        self._closed_to_node.update(plan.closed_to_node)
        self._closed_to_node.subtract(old_plan.closed_to_node)
        self._closed_to_node += Counter()  # drops the keys whose count has reached 0
        for server in plan.servers:
            self._claim_server(name, server)
        planned_keys = {server.key for server in plan.servers}
        for server in old_plan.servers:
            self._release_server(name, server, is_kept=server.key in planned_keys)

    def _claim_server(self, name: ServicePortName, claim: WantedServer) -> None:
        claims = self._claims.setdefault(claim.key, {})
        claims[name] = claim
        if claim.is_bound:
            self._bind_address(claim.key.ip)
        # If several Service ports claim this address, the first by name gets it.
        self._configure_server(*min(claims.items()))

    def _configure_server(self, name: ServicePortName, claim: WantedServer) -> None:
        server = self.servers.find(claim.key)
        if server is None:
            server = VirtualServer(claim.key, self.settings.ipvs_scheduler)
            self.servers.add(server)
            self._operations["virtual added"] += 1
        elif (server.flags, server.timeout_s) != (claim.flags, claim.timeout_s):
            self._operations["virtual changed"] += 1
        server.flags = claim.flags
        server.timeout_s = claim.timeout_s
        server.service_port = str(name)
        self.leaving.follow(server, claim.reals, self._operations)

    def _release_server(
        self, name: ServicePortName, server: WantedServer, *, is_kept: bool
    ) -> None:
        if server.is_bound:
            self._unbind_address(server.key.ip)
        if is_kept:
            return
        claims = self._claims[server.key]
        del claims[name]
        if claims:
            self._configure_server(*min(claims.items()))
            return
        del self._claims[server.key]
        existing = self.servers.find(server.key)
        if existing is not None:
            self.leaving.forget(existing)
            self.director.remove(existing)
            self._operations["virtual deleted"] += 1

    def _bind_address(self, ip: str) -> None:
        self._bound_ips[ip] += 1
        if self.sets["KUBE-IPVS-IPS"].add(ip):
            self._operations["address bound"] += 1

    def _unbind_address(self, ip: str) -> None:
        self._bound_ips[ip] -= 1
        if self.sets["KUBE-IPVS-IPS"].discard(ip):
            del self._bound_ips[ip]
            self._operations["address unbound"] += 1

"""kube-proxy in iptables mode: it writes complete tables, or only the changed chains.

A full sync writes everything. A partial sync writes the shared chains, which have few rules per
Service, and the chains that belong to changed Services; `iptables-restore --noflush` does not touch
other chains. On a node with 10,000 Services, this reduces the number of written rules from 80,000
to 10,000.

Source: kubernetes 1.30, pkg/proxy/iptables/proxier.go (syncProxyRules); KEP-3453.
Left out: failures of iptables-restore, canary chains, and metrics.
"""

from collections.abc import Iterable, Mapping
from random import Random
from typing import NamedTuple

from k8sedu.kube.proxy.changes import ChangeTracker, Update, stale_connections
from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.blocks import BlockMaker
from k8sedu.kube.proxy.iptables.jumps import jump_commands
from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.tables import ServiceTables
from k8sedu.kube.proxy.iptables.walk import Kernel, follow
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

LARGE_ENDPOINTS = 1000
"""With more endpoints than this, the rules of endpoints have no comments, and old chains are
deleted less often.
"""
SYNC_PERIOD_MS = 30_000


class Sync(NamedTuple):
    """The result of one sync."""

    is_full: bool
    restore: str
    """The input of `iptables-restore --noflush`."""
    ensured: tuple[str, ...]
    """The commands that ran before `iptables-restore`, one by one."""
    deleted: tuple[str, ...]
    """Chains that were removed."""
    stale: tuple[str, ...]
    """Connections that were deleted from conntrack."""

    @property
    def rules_written(self) -> int:
        """Number of rules in the text."""
        return self.restore.count("\n-A ")


class Iptables:
    """kube-proxy in iptables mode, with the tables of its kernel.

    >>> from k8sedu.kube.validation.defaults import with_defaults
    >>> from k8sedu.kube.api.objects.service import Service
    >>> web = with_defaults(
    ...     Service.of(
    ...         {
    ...             "metadata": {"name": "web"},
    ...             "spec": {"clusterIP": "10.96.0.7", "ports": [{"port": 80}]},
    ...         }
    ...     )
    ... )
    >>> tracker, proxier = ChangeTracker(ProxySettings()), Iptables(ProxySettings())
    >>> tracker.put(web)
    >>> sync = proxier.sync(tracker, tracker.take())
    >>> sync.is_full, sync.rules_written, proxier.rule_counts()
    (True, 10, {'filter': 5, 'nat': 5})
    >>> packet = Packet("10.244.1.9", 40001, "10.96.0.7", 80)
    >>> walk = proxier.route(packet, rng=Random(1))
    >>> walk.outcome, walk.reason.en
    ('rejected', "default/web has no endpoints in this node's rules: chain KUBE-SERVICES rejects the
    packet, and the client gets an error immediately")

    A full sync costs O(Services and endpoints), a partial one O(changes) plus a copy of a few lines
    per Service.
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.conntrack = Conntrack()
        self.recent = Recent()
        self.tables = ServiceTables(settings)
        self.is_large = False
        self._endpoint_counts: dict[ServicePortName, int] = {}
        self._total_endpoints = 0
        self._cleaned_ms: int | None = None
        self._known_walks: dict[tuple[Packet, Packet, Packet, str], Walk] = {}

    # -- syncing -----------------------------------------------------------------------------------

    def sync(self, tracker: ChangeTracker, update: Update, *, now_ms: int = 0) -> Sync:
        """Write the rules for the tracker's Services and endpoints into the tables."""
        self.settings = tracker.settings
        self.tables.settings = self.settings
        self._known_walks.clear()
        # A full sync also visits the stored ports, to remove those that no longer exist.
        names: Mapping[ServicePortName, object] = (
            {**self.tables.blocks, **tracker.ports} if update.is_full else update.ports
        )
        self._count_endpoints(tracker, names)
        self.is_large = self._total_endpoints > LARGE_ENDPOINTS
        maker = BlockMaker(self.settings, is_large=self.is_large)
        for name in names:
            port = tracker.ports.get(name)
            self.tables.store(
                name, None if port is None else maker.block(port, tracker.backends.get(name, ()))
            )
        deleted_chains = self._delete_unused_chains(now_ms)
        restore = self.tables.text(names, deleted_chains)
        # New rules affect only new connections. A UDP flow never closes, so it would keep going to
        # a removed endpoint.
        stale = stale_connections(update, tracker.ports, self.settings)
        self.conntrack.clean(stale)
        return Sync(
            is_full=update.is_full,
            restore=restore,
            ensured=jump_commands() if update.is_full else (),
            deleted=deleted_chains,
            stale=stale,
        )

    def _count_endpoints(self, tracker: ChangeTracker, names: Iterable[ServicePortName]) -> None:
        """Update the total number of endpoints after these Service ports have changed."""
        for name in names:
            count = len(tracker.backends.get(name, ())) if name in tracker.ports else 0
            self._total_endpoints += count - self._endpoint_counts.get(name, 0)
            self._endpoint_counts[name] = count

    def _delete_unused_chains(self, now_ms: int) -> tuple[str, ...]:
        is_due = self._cleaned_ms is None or now_ms - self._cleaned_ms > SYNC_PERIOD_MS
        # kube-proxy finds unused chains with `iptables-save`, which is slow on a large node.
        # Nothing jumps to these chains, so they can wait.
        if self.is_large and not is_due:
            return ()
        self._cleaned_ms = now_ms
        deleted_chains = self.tables.clean()
        self.recent.drop(deleted_chains)
        return deleted_chains

    # -- packets and rules -------------------------------------------------------------------------

    def route(
        self, packet: Packet, *, rng: Random, now_ms: int = 0, with_misses: bool = False
    ) -> Walk:
        """Send a packet through the current tables."""
        self.conntrack.expire(now_ms=now_ms)
        kernel = Kernel(self.tables, self.settings, self.conntrack, self.recent)
        connection = self.conntrack.find(packet, now_ms=now_ms)
        if connection is None or with_misses:
            return follow(kernel, packet, rng=rng, now_ms=now_ms, with_misses=with_misses)
        # Only the nat table depends on chance and time. A known connection skips it, so its packets
        # take the same path until the next sync.
        key = (packet, connection.asked, connection.sent, connection.chosen_by)
        if key in self._known_walks:
            self._refresh_connection(self._known_walks[key], now_ms)
        else:
            if len(self._known_walks) > len(self.conntrack):
                self._known_walks.clear()  # or the paths of closed connections would pile up
            self._known_walks[key] = follow(kernel, packet, rng=rng, now_ms=now_ms)
        return self._known_walks[key]

    def _refresh_connection(self, walk: Walk, now_ms: int) -> None:
        """Restart a connection's timeout, as the packet and the reply of a walk do."""
        self.conntrack.translated(walk.packet, now_ms=now_ms)
        if walk.back and walk.arrived is not None:
            self.conntrack.translated(walk.arrived.answer(), now_ms=now_ms)

    def ruleset(self) -> Ruleset:
        """Return all tables, including the jumps from the built-in chains; O(rules)."""
        return self.tables.ruleset()

    def rule_counts(self) -> dict[str, int]:
        """Return the number of rules in each table, without the jumps."""
        return self.tables.rule_counts()

"""The kube-proxy of every node, which takes time to write the rules of its mode.

A dead Pod stays in a node's rules for the sum of four delays: until the controller updates the
EndpointSlice, until the node is notified, until the node may sync again, and during the sync
itself. Until then, the node keeps sending connections to this Pod, and they are lost.

Source: `kube.proxy.sync_limits`.
"""

from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import Any, Protocol, cast

from k8sedu.kube.api.objects import EndpointSlice, Service
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.services.topology_hints import read_preference
from k8sedu.kube.proxy.backends import Backend, backends_of, choose, find_locality
from k8sedu.kube.proxy.changes import Update
from k8sedu.kube.proxy.node import ProxyNode
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName, service_ports
from k8sedu.kube.proxy.routes import routes_of
from k8sedu.kube.proxy.run_objects import RunObjects
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.proxy.sim.scaling import count_rules_and_writes
from k8sedu.kube.proxy.sim.settings import RunSettings
from k8sedu.kube.proxy.sync_limits import SyncLimit
from k8sedu.kube.proxy.sync_records import SyncRecord, Wait, WaitReason, record_routes
from k8sedu.kube.proxy.userspace.proxier import Userspace
from k8sedu.kube.sim.proxies import Proxies, Proxy, ProxyContext
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen


class SliceRecord(Protocol):
    """The part of a Service's recording that follows the controller's writes."""

    slices: dict[str, EndpointSlice]


class ModeContext(ProxyContext, Protocol):
    """The parts of a Service's cluster that its kube-proxies use."""

    given: RunSettings
    """The settings of the run."""
    objects: RunObjects
    service: Service
    """The Service of the `objects`, with the settings applied."""
    nodes: dict[str, ModeProxy]

    def is_up(self, endpoint: str) -> bool:
        """Return whether a Pod responds at an address and port."""


class ModeProxy(Proxy):
    """The kube-proxy of one node: its pending changes, and the rules in its kernel."""

    cluster: ModeContext

    def __init__(self, cluster: ModeContext, name: str, number: int) -> None:
        super().__init__(cluster, name, number)
        service = cluster.service
        port = service.spec.ports[0]
        self.port_name = ServicePortName(service.namespace, service.name, port.name, port.protocol)
        """The port that the clients use."""
        self.has_preference = bool(read_preference(service))
        labels = self.read_node().labels if self.has_preference else {}
        self._create_node(replace(self.tracker.settings, node_labels=labels))
        self.informers: list[Informer[Any]] = []
        self._first_rules: Frozen | None = None
        self.news: list[Change[Any]] = []
        """The changes that wait for the next sync."""
        self.is_syncing = False
        self.rules = 0
        self._next_sync: SyncRecord | None = None
        self.record = Frozen(routes=record_routes((), (), Frozen()), last_sync=None, next_sync=None)
        """The fields that frames have about the syncs; see `kube.proxy.sync_records`."""

    def _create_node(self, settings: ProxySettings) -> None:
        given = self.cluster.given
        self.mode = given.mode
        settings = replace(settings, ipvs_scheduler=given.scheduler)
        self.node = ProxyNode(settings, (self.mode,))  # type: ignore[arg-type]  # checked
        self.tracker = self.node.tracker
        kernel = self.node.mode(self.mode)
        if isinstance(kernel, Userspace):
            kernel.is_up = self.cluster.is_up

    def switch_mode(self) -> None:
        """Replace the rules by those of the run's current mode, for all that the node has heard."""
        self._create_node(self.tracker.settings)
        self.tracker.put(*(known for informer in self.informers for known in informer.cache))
        self.program()

    @property
    def is_stale(self) -> bool:
        """Whether the proxy has pending changes."""
        return bool(self.news) or self.is_syncing

    @property
    def _port(self) -> ServicePort:
        return self.tracker.ports[self.port_name]

    def _list_backends(self) -> tuple[Backend, ...]:
        backends = self.tracker.backends.get(self.port_name, ())
        if self.has_preference and self.mode == "userspace":  # this mode is older than hints
            return tuple(replace(backend, zone_hints=(), node_hints=()) for backend in backends)
        return backends

    def list_endpoints(self) -> tuple[str, ...]:
        """Return the endpoints in its current rules."""
        if not self.syncs:
            return ()
        choice = choose(self._list_backends(), self._port, self.tracker.settings)
        return tuple(backend.text for backend in choice.reachable)

    def list_preferred(self, slices: Iterable[EndpointSlice]) -> tuple[str, ...]:
        """Return the endpoints of these slices that the node would use with the policy Cluster."""
        settings = self.tracker.settings
        port = service_ports(self.cluster.service, settings)[self.port_name]
        backends = backends_of(slices, settings).get(self.port_name, ())
        return tuple(backend.text for backend in choose(backends, port, settings).cluster)

    def endpoints_by_side(self) -> dict[str, tuple[str, ...]]:
        """Return the endpoints for connections from `inside` and from `outside` the cluster."""
        routes = list(routes_of(self._port, self._list_backends(), self.tracker.settings))
        _, internal = routes[0]
        _, external = routes[-1]
        return {
            "inside": tuple(backend.text for backend in internal.inside),
            "outside": tuple(backend.text for backend in external.outside),
        }

    def has_ready_pod(self) -> bool:
        """Return whether the node knows of a ready Pod of its own, as its health check reports."""
        backends = (
            backend for port_backends in self.tracker.backends.values() for backend in port_backends
        )
        return any(backend.is_ready and backend.node_name == self.name for backend in backends)

    def take(self, change: Change[Any]) -> None:
        """Add a change for the next sync. A change that arrives during a sync waits for the next
        sync.
        """
        self.news.append(change)
        if self._next_sync is None and self.cluster.recording.has_begun:
            self._record_next_sync(SyncRecord(asked_us=self.cluster.now_us))
            if self.is_syncing:
                self._record_wait("running_sync")

    def _record_next_sync(self, sync: SyncRecord | None) -> None:
        self._next_sync = sync
        self.record = self.record.evolve(next_sync=None if sync is None else sync.to_frame())

    def _record_wait(self, reason: WaitReason) -> None:
        if self._next_sync is not None:
            wait = Wait(reason, self.cluster.now_us, self.cluster.given.min_sync_ms)
            self._record_next_sync(self._next_sync.add_wait(wait))

    def _record_start(self) -> None:
        sync = self._next_sync or SyncRecord(asked_us=self.cluster.now_us)
        started = sync._replace(started_us=self.cluster.now_us)
        self.record = self.record.evolve(last_sync=started.to_frame())
        self._record_next_sync(None)

    def _record_routes(self) -> None:
        kernel = self.node.mode(self.mode)
        if isinstance(kernel, Userspace):  # it keeps one list, whatever the policies say
            inside = kernel.balancers[self.port_name].endpoints
            outside = inside
        else:
            sides = self.endpoints_by_side()
            inside = sides["inside"]
            outside = sides["outside"]
        if self.mode == "ipvs":  # without a local endpoint, it uses other nodes despite Local
            choice = choose(self._list_backends(), self._port, self.tracker.settings)
            fallback = tuple(backend.text for backend in choice.cluster)
            inside = inside or fallback
            outside = outside or fallback
        given = self.cluster.given
        has_node_port = given.outside_per_s or given.external_policy
        routes = record_routes(inside, outside if has_node_port else (), self.record.routes)
        self.record = self.record.evolve(routes=routes)

    def plan(self) -> None:
        """Schedule a sync for the earliest allowed time. Before the run begins, syncs take no
        time.
        """
        if self.cluster.recording.has_begun and not self.is_planned:
            self.is_planned = True
            wait_us = self.limit.reserve_us(now_us=self.cluster.now_us)
            if wait_us:
                self._record_wait("min_sync_period")
            self.cluster.later(wait_us, partial(self._end_wait, self.limit))

    def _end_wait(self, limit: SyncLimit) -> None:
        if limit is self.limit:  # otherwise, a new period has canceled this wait
            self.sync()

    def set_sync_period(self, period_ms: int) -> None:
        """Change the minimum sync period. A sync that is waiting starts now."""
        self.limit = SyncLimit(1_000 * period_ms, self.tracker.settings.release)
        if self.is_planned and not self.is_syncing:
            self.is_planned = False
            self.plan()

    def sync(self) -> None:
        """Start writing the rules. This takes as long as on real nodes."""
        self._apply_pending_changes()
        self.is_syncing = True
        self._record_start()
        self.cluster.recording.note("sync_started", self.name)
        self.cluster.later(self.cluster.given.sync_us, self._finish_sync)

    def _finish_sync(self) -> None:
        self.is_syncing = False
        self.limit.finish_sync(now_us=self.cluster.now_us)
        self.program()
        self.is_planned = False
        if self.news:
            self.plan()

    def _apply_pending_changes(self) -> None:
        for change in self.news:
            super().take(change)
        self.news.clear()

    def program(self) -> None:
        """Activate the new rules in the kernel."""
        if not self.syncs:
            self._apply_pending_changes()
        record = self.node.sync(now_ms=self.cluster.now_ms)[self.mode]
        self.routes.sync(self.tracker, Update(is_full=True))
        self.syncs += 1
        self.rules, write_count = count_rules_and_writes(self.node, self.mode, record)
        self._record_routes()
        routes: dict[str, Any] = (
            self.endpoints_by_side() if self.cluster.given.external_policy else {}
        )
        if self.has_preference and self.mode == "userspace":
            routes["locality"] = "unsupported"
        elif self.has_preference:
            routes["locality"] = find_locality(
                self._list_backends(), self._port, self.tracker.settings
            )
        rules = Frozen(
            mode=self.mode,
            scheduler=self.tracker.settings.ipvs_scheduler,
            affinity_seconds=self._port.affinity_seconds,
        )
        self._first_rules = self._first_rules or rules
        if rules != self._first_rules:  # only the lines `mode` and `affinity` add this detail
            routes["settings"] = rules
        self.cluster.recording.note(
            "synced",
            self.name,
            node=self.name,
            rules=self.rules,
            written=write_count,
            took_ms=self.cluster.given.sync_us // 1_000,
            is_full=self.syncs == 1,
            known=self.list_endpoints(),
            **routes,
        )


class ModeProxies(Proxies):
    """All kube-proxies. Each node has its own watches, with its own delays."""

    cluster: ModeContext

    def start(self) -> None:
        """Start a kube-proxy on every node."""
        for name, kubelet in self.cluster.kubelets.on.items():
            proxy = ModeProxy(self.cluster, name, kubelet.number)
            self.on[name] = proxy
            self.cluster.nodes[name] = proxy
            for kind in (Service, EndpointSlice):
                self._start_watch(proxy, kind)

    def list_services(self) -> Iterable[Service]:
        """Return the only Service."""
        return (self.cluster.service,)

    def list_slices(self) -> Iterable[EndpointSlice]:
        """Return the EndpointSlices as the controller has written them."""
        return cast("SliceRecord", self.cluster.recording).slices.values()

    def _start_watch(self, proxy: ModeProxy, kind: type[Service | EndpointSlice]) -> None:
        server = cast(ApiServer, self.cluster.connect(self.name))
        name = f"{self.name}/{proxy.name}"
        informer = Informer(server, kind)
        informer.handlers.append(proxy.hear)
        proxy.informers.append(informer)

        def run_informer() -> None:
            informer.run(now_ms=self.cluster.now_ms)

        self.cluster.listen(name, run_informer, (kind,), stream(self.cluster.seed, name))
        run_informer()

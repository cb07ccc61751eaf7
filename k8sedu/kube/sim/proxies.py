"""The kube-proxies. One runs on every node, watches Services and their endpoints, and programs the
node's kernel.

A failed Pod stays in a node's rules until three things have happened: the controller has updated
the EndpointSlice, the node has been notified, and its kube-proxy may sync again. Until then, the
node keeps sending requests to this Pod, and they are lost.

Source: `kube.proxy.sync_limits`.
Left out: the rules themselves; `kube.proxy.routes` has what they decide.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import chain
from random import Random
from typing import Any, Literal, Protocol, cast

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import EndpointSlice, Node, Service
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.proxy.backends import ZONE
from k8sedu.kube.proxy.changes import ChangeTracker
from k8sedu.kube.proxy.routes import Destination, Routes
from k8sedu.kube.proxy.sync_limits import SyncLimit
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Journal
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.nodes import proxy_settings
from k8sedu.kube.sim.worker import RETRY_US
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.sharing import Shared

type Holdup = Literal["", "stopped", "cut off", "min_sync_period"]


class ProxyJournal(Journal, Protocol):
    """The steps of a run, including syncs of proxies."""

    has_begun: bool

    @property
    def last_index(self) -> int:
        """The index of the latest step."""
        ...

    def synced(self, proxy: Proxy) -> None:
        """Record that a kube-proxy has programmed its node."""


class ProxyContext(ComponentContext, Protocol):
    """The parts of the cluster that a kube-proxy uses, including its node."""

    @property
    def recording(self) -> ProxyJournal:
        """The steps of the run."""
        ...

    @property
    def kubelets(self) -> Kubelets:
        """The nodes."""
        ...


class Proxy:
    """The kube-proxy of one node."""

    def __init__(self, cluster: ProxyContext, name: str, number: int) -> None:
        self.cluster = cluster
        self.name = name
        self.works = True
        self.tracker = ChangeTracker(proxy_settings(name, number, cluster.settings.release))
        self.routes = Routes()
        self.because = UNKNOWN_CAUSE
        self.syncs = 0
        self.limit = SyncLimit(
            cluster.settings.proxy_sync_ms * 1_000, self.tracker.settings.release
        )
        self._watches_node = False
        self.is_planned = False
        self.unheard: dict[tuple[str, str], Change[Any]] = {}
        """Kind and key → the last change of an object that has not reached the node yet."""

    @property
    def holdup(self) -> Holdup:
        """What keeps the proxy from applying changes, if anything."""
        if not self.works:
            return "stopped"
        if self.unheard:
            return "cut off"
        return "min_sync_period" if self.is_planned else ""

    def hear(self, change: Change[Any]) -> None:
        """Handle a change of a Service or its endpoints, as soon as the node can be reached."""
        if self.works:
            self.unheard[change.object.KIND, change.object.key] = change
            self.catch_up()

    def catch_up(self) -> None:
        """Handle the changes that the node has not received yet, if it can be reached."""
        if not (self.unheard and self.works and self.cluster.kubelets.is_reachable(self.name)):
            return
        for change in self.unheard.values():
            self.because = self.cluster.recording.step_of(change.object)
            self.take(change)
        self.unheard.clear()
        self.plan()

    def take(self, change: Change[Any]) -> None:
        """Store a change for the next sync."""
        if change.new is not None:
            self.tracker.put(change.new)
        else:
            self.tracker.drop(change.object)

    def plan(self) -> None:
        """Schedule a sync for the earliest allowed time."""
        if not self.is_planned:
            self.is_planned = True
            self.cluster.later(self.limit.reserve_us(now_us=self.cluster.now_us), self.sync)

    def sync(self) -> None:
        """Program the node's kernel."""
        self.is_planned = False
        if self.works and self.cluster.kubelets.on[self.name].has_power:
            self.routes.sync(self.tracker, self.tracker.take())
            if self._needs_zone():
                self._learn_zone()
            self.syncs += 1
            self.cluster.recording.synced(self)

    def _needs_zone(self) -> bool:
        ports = self.tracker.ports.values()
        if any(port.hints for port in ports):
            return True
        if not self.tracker.settings.is_at_least("1.31"):
            return False
        # A hand-written EndpointSlice can have hints that its Service does not ask for.
        backends = chain.from_iterable(self.tracker.backends.values())
        return any(port.traffic_distribution for port in ports) or any(
            backend.zone_hints for backend in backends
        )

    def _learn_zone(self) -> None:
        """Apply the node's labels. Only hints need them, so the watch starts at the first hint."""
        with suppress(ApiError):
            self.tracker.put(self.read_node())
            self.routes.sync(self.tracker, self.tracker.take())
        if not self._watches_node:
            self._watches_node = True
            name = f"{Proxies.name}/{self.name}"
            self.cluster.listen(name, self._check_zone, (Node,), stream(self.cluster.seed, name))

    def _check_zone(self) -> None:
        """Schedule a sync if the node's zone label has changed."""
        if self.cluster.kubelets.is_reachable(self.name) and self._needs_zone():
            with suppress(ApiError):
                if self.read_node().labels.get(ZONE) != self.tracker.settings.node_labels.get(ZONE):
                    self.plan()

    def read_node(self) -> Node:
        """Return the proxy's own Node from the API server."""
        node: Node = self.cluster.connect(Proxies.name).get(Node, self.name)
        return node

    @property
    def targets(self) -> dict[Destination, tuple[str, ...]]:
        """Address, port and protocol → the endpoints for a Pod on this node."""
        return {
            destination: tuple(backend.text for backend in route.inside)
            for destination, route in self.routes.to.items()
        }

    @property
    def table(self) -> dict[tuple[str, int], tuple[str, ...]]:
        """The `targets` by address and port."""
        return {(ip, port): endpoints for (ip, port, _), endpoints in self.targets.items()}

    def endpoint(self, ip: str, port: int, rng: Random) -> str:
        """Return the endpoint for the first connection of a Pod on this node, or an empty string if
        the rules contain no endpoint.
        """
        endpoints = self.table.get((ip, port), ())
        return endpoints[rng.randrange(len(endpoints))] if endpoints else ""


class Proxies:
    """All kube-proxies. They share one informer for each kind."""

    name = "kube-proxy"

    def __init__(self, cluster: ProxyContext) -> None:
        self.cluster = cluster
        self.works = True
        self.on: dict[str, Proxy] = {}
        """Node → its kube-proxy."""
        self.rewrite: Callable[[Service], Service] | None = None
        """Changes each Service before the kube-proxies see it."""
        server: Any = cluster.connect(self.name)
        self.informers: tuple[Informer[Any], ...] = tuple(
            Informer(cast(ApiServer, server), kind) for kind in (Service, EndpointSlice)
        )
        """The informer of Services, and then the informer of EndpointSlices."""
        for informer in self.informers:
            informer.handlers.append(self._broadcast_change)
        self._frame = Shared(_frame_of)

    def start(self) -> None:
        """Start a kube-proxy on every node."""
        self.cluster.listen(
            self.name,
            self.sync_caches,
            (Service, EndpointSlice),
            stream(self.cluster.seed, self.name),
        )
        self.sync_caches()

    def join(self, node: str) -> None:
        """Start the kube-proxy of a new node with all existing Services."""
        for informer in self.informers:
            for api_object in informer.cache:
                self.proxy(node).hear(self._apply_rewrite(Change("added", api_object, None)))

    def switch(self, node: str, *, works: bool) -> None:
        """Start or stop the kube-proxy of one node."""
        node_proxy = self.proxy(node)
        is_restart = works and not node_proxy.works
        node_proxy.works = works
        if is_restart:
            # The process has missed changes, so it lists everything again, as the real one does.
            node_proxy.tracker = ChangeTracker(node_proxy.tracker.settings)
            node_proxy.unheard.clear()
            self.join(node)

    def catch_up(self, node: str) -> None:
        """Give the kube-proxy of a node that is back the changes that it has missed."""
        if node in self.on:
            self.on[node].catch_up()

    def stop(self) -> None:
        """Stop all kube-proxies. The module `faults` can also stop a single kube-proxy."""
        self.works = False

    def sync_caches(self) -> None:
        """Process all pending changes of Services and endpoints."""
        try:
            for informer in self.informers:
                informer.run(now_ms=self.cluster.now_ms)
        except ApiError:
            self.cluster.later(RETRY_US, self.sync_caches)

    def proxy(self, node: str) -> Proxy:
        """Return the kube-proxy of a node. It is created on first use, since most runs with a
        thousand nodes have no Service.
        """
        node_proxy = self.on.get(node)
        if node_proxy is None:
            node_proxy = self.on[node] = Proxy(
                self.cluster, node, self.cluster.kubelets.on[node].number
            )
        return node_proxy

    def list_services(self) -> Iterable[Service]:
        """Return the Services, without a request to the API server."""
        services, _ = self.informers
        return iter(services.cache)

    def list_slices(self) -> Iterable[EndpointSlice]:
        """Return the EndpointSlices, which a node may not have heard of yet."""
        _, slices = self.informers
        return iter(slices.cache)

    def _broadcast_change(self, change: Change[Any]) -> None:
        change = self._apply_rewrite(change)
        for name in self.cluster.kubelets.on:
            self.proxy(name).hear(change)

    def _apply_rewrite(self, change: Change[Any]) -> Change[Any]:
        if self.rewrite is None or not isinstance(change.new, Service):
            return change
        return change._replace(new=self.rewrite(change.new))

    def frame(self) -> Frozen:
        """Return the number of times that each kube-proxy has programmed its node."""
        states = tuple([(name, proxy.works, proxy.syncs) for name, proxy in self.on.items()])
        return self._frame.get("", states)


def _frame_of(proxies: tuple[tuple[str, bool, int], ...]) -> Frozen:
    return Frozen({name: Frozen(works=works, syncs=syncs) for name, works, syncs in proxies})

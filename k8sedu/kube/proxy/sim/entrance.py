"""How customers reach the Pods of a Service: through the first node, or through a user's balancer.

All customers have one address, as they do behind a proxy. They use the Service's node port if it
has one, and otherwise its cluster IP, like a proxy that runs on that node.

A walk through every rule would cost several times as much as the rest of a customer. So an entrance
asks only the part of its mode that chooses, and the tests compare the result with the whole walk.

Left out: the customers' entries in conntrack, which affect no choice.
"""

from abc import ABC, abstractmethod
from functools import partial
from typing import Any, Protocol, cast

from k8sedu.kube.api.objects import EndpointSlice
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.customers.records import RulesRow
from k8sedu.kube.customers.snapshots import Way
from k8sedu.kube.proxy.example_service import ADDRESS, CUSTOMERS_INSIDE, CUSTOMERS_OUTSIDE
from k8sedu.kube.proxy.ipvs.proxier import Ipvs
from k8sedu.kube.proxy.ipvs.servers import ServerKey, VirtualServer
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.sim.balancer import Chooser, ReadyPod
from k8sedu.kube.proxy.sim.proxies import ModeContext
from k8sedu.kube.proxy.sim.recording import Recording
from k8sedu.kube.proxy.sim.service import parse_pod_number
from k8sedu.kube.proxy.userspace.balancer import DIAL_TIMEOUTS_MS
from k8sedu.kube.proxy.userspace.proxier import Userspace
from k8sedu.kube.sim.customers import ACTOR, Link
from k8sedu.kube.sim.entrance_rules import read_rules
from k8sedu.kube.sim.kubelet import Kubelet
from k8sedu.kube.sim.proxies import Proxies
from k8sedu.sim.seeds import stream

SOURCE_PORTS = range(32_768, 61_000)
"""The ports that Linux gives to clients."""
NO_ENDPOINTS = Link(failure="no endpoints", is_refused=True)


class EntranceContext(ModeContext, Protocol):
    """The parts of a Service's cluster that lie between its customers and its Pods."""

    recording: Recording
    proxies: Proxies

    def count_in_flight(self, ip: str) -> int:
        """Return the length of the queue at a Pod's address."""


class ServiceEntrance(ABC):
    """What all paths to the Pods have in common."""

    def __init__(self, cluster: EntranceContext) -> None:
        self._cluster = cluster

    @abstractmethod
    def connect(self) -> Link:
        """Open a connection."""

    @abstractmethod
    def read_rules(self) -> RulesRow:
        """Return what the part that chooses knows about the Service."""

    @abstractmethod
    def read_way(self) -> Way:
        """Return where new connections can go."""

    def find_break(self, link: Link) -> str:  # noqa: ARG002 (no node fails in such a run)
        """Return why packets no longer get through on a connection, or "" if they do."""
        return ""

    def can_reuse(self, link: Link) -> bool:  # noqa: ARG002 (rules apply only to new connections)
        """Return whether the next request can take an open connection."""
        return True

    def close(self, link: Link) -> None:  # noqa: B027 (only IPVS counts connections)
        """Close a connection, or give up one that has failed."""

    def _find_kubelet(self, ip: str) -> Kubelet:
        kubelets = self._cluster.kubelets
        return kubelets.on[kubelets.node_of(ip)]

    def _dial(self, ip: str, state: Any = None) -> Link:
        """Connect to the address of a Pod, which may be gone by now."""
        kubelet = self._find_kubelet(ip)
        name = kubelet.pod_names[ip]
        uid = kubelet.addresses.owners.get(ip, "")
        queue = kubelet.queues.find_queue(uid) if uid in kubelet.workers.workers else None
        if queue is not None and queue.is_open:
            return Link(name, queue, state=state)
        pod = self._cluster.recording.pods[name]
        if pod.ip != ip or pod.state == "dead":
            return Link(name, failure="no pod", state=state)
        return Link(name, failure="port closed", is_refused=True, state=state)


class ModeEntrance(ServiceEntrance):
    """A path through what kube-proxy has set up on the first node."""

    def __init__(self, cluster: EntranceContext) -> None:
        super().__init__(cluster)
        self._proxy = next(iter(cluster.nodes.values()))
        self._port = self._proxy.tracker.ports[self._proxy.port_name]
        self._source = CUSTOMERS_INSIDE
        self._destination = ServerKey(ADDRESS, self._port.port)
        if self._port.node_port:
            self._source = CUSTOMERS_OUTSIDE
            self._destination = ServerKey(self._proxy.node.settings.node_ip, self._port.node_port)

    def read_rules(self) -> RulesRow:
        """Return what the first node knows about the Service."""
        cluster = self._cluster
        return read_rules(cluster.kubelets, cluster.proxies, cluster.service.key)

    def read_way(self) -> Way:
        """Return where the rules of the first node lead."""
        proxy = self._proxy
        routes = proxy.record.routes
        endpoints = routes.outside if self._port.node_port else routes.inside
        scheduler = proxy.node.settings.ipvs_scheduler or "rr"
        return Way(proxy.name, endpoints, self.read_rules().choice_rule, proxy.mode, scheduler)


class RuleEntrance(ModeEntrance):
    """iptables and nftables choose at random, unless the client has session affinity."""

    def __init__(self, cluster: EntranceContext) -> None:
        super().__init__(cluster)
        self._choices = stream(cluster.seed, ACTOR, "kernel")

    def connect(self) -> Link:
        """Open a connection."""
        routes = self._proxy.routes
        route = routes.to[self._destination]
        if not route.anywhere:
            return NO_ENDPOINTS
        if not route.outside:
            return Link(failure="no local endpoints")
        endpoint, _ = routes.pick_endpoint(
            route.port, route.outside, self._source, rng=self._choices, now_ms=self._cluster.now_ms
        )
        return self._dial(endpoint.ip)


class IpvsEntrance(ModeEntrance):
    """The node's own director chooses. A link's state is its real server and its template."""

    def __init__(self, cluster: EntranceContext) -> None:
        super().__init__(cluster)
        self._director = cast("Ipvs", self._proxy.node.mode("ipvs")).director
        self._tally = self._director.connections.tally
        self._count = 0

    def connect(self) -> Link:
        """Open a connection."""
        now_ms = self._cluster.now_ms
        self._director.connections.expire(now_ms=now_ms)
        server = self._director.servers.find(self._destination)
        assert server is not None, "the Service exists during the whole run"
        source_port = SOURCE_PORTS[self._count % len(SOURCE_PORTS)]
        self._count += 1
        packet = Packet(self._source, source_port, *self._destination)
        real, template = self._director.choose_server(server, packet, now_ms=now_ms)
        if real is None:
            return Link(failure=self._explain_rejection(server), is_refused=True)
        self._tally.open(real, template)
        link = self._dial(real.ip, (real, template))
        if link.failure != "no pod" and self._bypasses_node(real.ip):
            link = Link(link.pod, failure="reply bypasses")
        if link.queue is None:
            # Without a handshake, a connection never counts as active.
            self._tally.close(real, template, now_ms=now_ms, is_reset=True)
        return link

    def _explain_rejection(self, server: VirtualServer) -> str:
        if any(real.weight for real in server.reals):
            return "weight 0"  # a hash still points at a server that is being removed
        has_endpoints = self._proxy.routes.to[self._destination].anywhere
        return "no local endpoints" if has_endpoints else "no endpoints"

    def _bypasses_node(self, ip: str) -> bool:
        """Return whether a Pod's reply misses this node. Without a local endpoint, IPVS forwards
        Local traffic to other nodes, but still keeps the client's address.
        """
        keeps_source = self._port.is_external_local and self._port.node_port != 0
        return keeps_source and self._cluster.kubelets.node_of(ip) != self._proxy.name

    def can_reuse(self, link: Link) -> bool:
        """Return whether the connection's real server still exists."""
        if link.state is None:  # it was opened in another mode
            return True
        real, _ = link.state
        return bool(real.is_available)

    def close(self, link: Link) -> None:
        """Close a connection, which then counts as inactive."""
        if link.queue is not None and link.state is not None:
            self._tally.close(*link.state, now_ms=self._cluster.now_ms)


class UserspaceEntrance(ModeEntrance):
    """The process kube-proxy chooses. If a Pod does not respond in time, it tries the next one."""

    def __init__(self, cluster: EntranceContext) -> None:
        super().__init__(cluster)
        self._program = cast("Userspace", self._proxy.node.mode("userspace"))

    def connect(self) -> Link:
        """Open a connection."""
        return self._try_endpoint(failures=0)

    def read_rules(self) -> RulesRow:
        """Return what kube-proxy knows about the Service. It ignores policies and hints."""
        rules = super().read_rules()
        return rules if rules.choice_rule == "affinity" else rules._replace(choice_rule="")

    def _try_endpoint(self, failures: int) -> Link:
        now_ms = self._cluster.now_ms
        balancer = self._program.balancers[self._proxy.port_name]
        endpoint = balancer.next_for(self._source, now_ms=now_ms, starts_anew=failures > 0)
        if endpoint is None:
            return NO_ENDPOINTS
        link = self._dial(endpoint.rpartition(":")[0])
        if link.queue is not None:
            return link
        delay_us = 0 if link.is_refused else 1_000 * DIAL_TIMEOUTS_MS[failures]
        if failures + 1 < len(DIAL_TIMEOUTS_MS):
            connect = partial(self._try_endpoint, failures + 1)
        else:
            connect = partial(link._replace, is_refused=True)
        return link._replace(is_refused=False, redial=(delay_us, connect))


class BalancerEntrance(ServiceEntrance):
    """A client library watches the EndpointSlices itself, and chooses a Pod for each request.

    It hears of a change after the same delay as kube-proxy, but has no rules to write. It knows
    nothing of session affinity, traffic policies or topology hints.
    """

    name = "balancer"

    def __init__(self, cluster: EntranceContext, chooser: Chooser) -> None:
        super().__init__(cluster)
        self._chooser = chooser
        self._ips: dict[str, str] = {}
        """The name of each Pod that the library believes to be ready → its address."""
        self._informer = Informer(cast("ApiServer", cluster.connect(self.name)), EndpointSlice)
        delays = stream(cluster.seed, self.name, "watch")
        cluster.listen(self.name, self._read_slices, (EndpointSlice,), delays)
        self._read_slices()

    def _read_slices(self) -> None:
        self._informer.run(now_ms=self._cluster.now_ms)
        ips = (
            endpoint.addresses[0]
            for endpoint_slice in self._informer.cache
            for endpoint in endpoint_slice.endpoints
            if endpoint.conditions.ready is not False
        )
        ip_by_name = {self._find_kubelet(ip).pod_names[ip]: ip for ip in ips}
        names = sorted(ip_by_name, key=lambda name: (parse_pod_number(name), name))
        self._ips = {name: ip_by_name[name] for name in names}

    def connect(self) -> Link:
        """Send a request to the Pod that the user's function chooses."""
        if not self._ips:
            return NO_ENDPOINTS
        pods = [ReadyPod(name, self._cluster.count_in_flight(ip)) for name, ip in self._ips.items()]
        return self._dial(self._ips[self._chooser.choose_pod(pods)])

    def can_reuse(self, link: Link) -> bool:  # noqa: ARG002 (the answer is the same for all)
        """Return False: with a connection to every Pod, the library chooses again each time."""
        return False

    def read_rules(self) -> RulesRow:
        """Return what the library knows about the Service."""
        return RulesRow("", tuple(self._ips), "balancer")

    def read_way(self) -> Way:
        """Return the endpoints that the library believes to be ready."""
        port = self._cluster.objects.target_port
        return Way("", tuple(f"{ip}:{port}" for ip in self._ips.values()), "balancer")


ENTRANCES: dict[str, type[ModeEntrance]] = {
    "iptables": RuleEntrance,
    "nftables": RuleEntrance,
    "ipvs": IpvsEntrance,
    "userspace": UserspaceEntrance,
}
"""Mode → its entrance."""

"""The state of the laboratory: a Service, its Pods, one node with kube-proxy, a client Pod on
that node, and a client outside the cluster.

A killed Pod is dead immediately, but its endpoint stays in the node's rules until the node syncs.
Requests may be lost in the meantime, as in a real cluster. All other changes update the rules
immediately. A state is copied before each change, so that the reader can return to every earlier
one.
"""

import copy
from collections import Counter
from random import Random

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.api.objects import EndpointSlice, Pod, Service
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import PodIp, PodStatus
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.example_service import ADDRESS, NODE_PORT, OUTSIDE, PORT, TARGET
from k8sedu.kube.proxy.node import MODES, ModeName, ProxyNode, route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.sim.service import web_pod, web_service
from k8sedu.kube.proxy.userspace.proxier import Userspace
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Count,
    Origin,
    PodFacts,
    Routing,
    ServiceFacts,
    State,
    connection_of,
    listed_state,
    pick_latest_connections,
    rules_of,
    tally_connections,
)
from k8sedu.kube.sim.nodes import node_ip, pod_network, proxy_settings
from k8sedu.language import Words
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen, freeze

CLIENT = "10.244.1.200"
MAX_PODS = 5
NODES = 2
POLICIES = ("Cluster", "Local")
LONGEST_AFFINITY_S = 86_400
GAP_MS = 10
"""Time between two requests."""


class LabError(K8sEduError, ValueError):
    """Raised if an action is not possible."""


class LabState:
    """The small cluster that the reader can change.

    >>> state = LabState.of(pods=2)
    >>> state.kill("web-1")
    >>> sum(state.is_lost(walk) for walk in state.send(100)) > 0
    True
    >>> state.sync_node()
    >>> sum(state.is_lost(walk) for walk in state.send(100))
    0
    """

    def __init__(self, mode: ModeName, rng: Random) -> None:
        self.mode = mode
        self.rng = rng
        self.affinity_seconds = 0
        self.policy = "Cluster"
        self.external_policy = "Cluster"
        self.pods: dict[str, Pod] = {}
        self.killed: dict[str, None] = {}
        """Names of dead Pods that are still in the node's rules."""
        self.unready: dict[str, None] = {}
        """Names of Pods whose readiness probe fails."""
        self.served: Counter[str] = Counter()
        self.sent = self.lost = 0
        """Numbers of sent and lost requests since the last change. `served` counts the requests for
        each endpoint in the same period.
        """
        self.counts: Counter[Count] = Counter()
        self.opened: tuple[Connection, ...] = ()
        """The connections of the last call of `send`."""
        self.now_ms = 0
        self._newest_packets: dict[tuple[str, str, int], Packet] = {}
        self._connection_count = 0
        self._created_pod_count = 0
        self._slices: tuple[EndpointSlice, ...] = ()

    @classmethod
    def of(cls, *, pods: int = 3, mode: str = "iptables", seed: int = 0) -> LabState:
        """Create a state in which every Pod works.

        Raises:
            LabError: the mode does not exist, or there are too many Pods.
        """
        state = cls(_check_mode(mode), stream(seed, "requests"))
        state.node = state._start_proxy_node()
        state.scale(pods)
        return state

    node: ProxyNode

    def clone(self) -> LabState:
        """Return an independent copy."""
        # Connections and API objects never change, so the copy shares them.
        shared = (self.opened, self._slices, *self.pods.values())
        return copy.deepcopy(self, {id(immutable): immutable for immutable in shared})

    # -- changes -----------------------------------------------------------------------------------

    def kill(self, name: str) -> None:
        """Kill a Pod. The node's rules do not change yet.

        Raises:
            LabError: no Pod has this name.
        """
        self.killed[self._require_pod(name).name] = None
        self._reset_counts()

    def probe(self, name: str, *, passes: bool) -> None:
        """Let the readiness probe of a Pod pass or fail, and update the node.

        Raises:
            LabError: no running Pod has this name.
        """
        pod = self._require_pod(name)
        if name in self.killed:
            raise LabError(
                Words(
                    f"{name} is dead, so it has no probe; replace it with a new Pod first",
                    f"{name} 已终止，没有探针；请先用新的 Pod 替换它",
                ).in_()
            )
        ready = Condition(type="Ready", status="True" if passes else "False")
        self.pods[name] = pod.evolve(status=pod.status.evolve(conditions=(ready,)))
        self.unready.pop(name, None)
        if not passes:
            self.unready[name] = None
        self.sync_node()

    def start(self, name: str) -> None:
        """Replace a dead Pod with a new one that has a new address, and update the node.

        Raises:
            LabError: no Pod has this name.
        """
        self._require_pod(name)
        self._add_pod(name)
        self.sync_node()

    def scale(self, count: int) -> None:
        """Change the number of running Pods, remove the dead ones, and update the node.

        Raises:
            LabError: there would be too many Pods.
        """
        if not 0 <= count <= MAX_PODS:
            raise LabError(f"got {count} Pods, expected 0 to {MAX_PODS}")
        self.pods = {pod.name: pod for pod in self.living()}
        while len(self.pods) > count:
            self.pods.popitem()
        names = (f"web-{number}" for number in range(1, 2 * MAX_PODS + 2))
        while len(self.pods) < count:
            self._add_pod(next(name for name in names if name not in self.pods))
        self.sync_node()

    def sync_node(self) -> None:
        """Send the Service and its current endpoints to the node, and update the node's rules."""
        cluster = ProxyCluster([self._build_service(), *self.living()])
        self.node.drop(*self._slices)
        self.node.put(*cluster.services.values(), *cluster.slices)
        self._slices = cluster.slices
        self.node.sync(now_ms=self.now_ms)
        self._reset_counts()

    def switch_mode(self, mode: str) -> None:
        """Restart kube-proxy in a different mode, with the current endpoints.

        Raises:
            LabError: the mode does not exist.
        """
        self.mode = _check_mode(mode)
        self.node = self._start_proxy_node()
        self.sync_node()

    def set_affinity(self, seconds: int) -> None:
        """Set the timeout of ClientIP session affinity in seconds; 0 disables it."""
        if not 0 <= seconds <= LONGEST_AFFINITY_S:
            raise LabError(f"got an affinity of {seconds} s, expected 0 to {LONGEST_AFFINITY_S}")
        self.affinity_seconds = seconds
        self.sync_node()

    def route_by(self, policy: str, *, is_external: bool = False) -> None:
        """Set the internal or the external traffic policy: Cluster for all endpoints, Local for
        those on the node.

        Raises:
            LabError: the policy does not exist.
        """
        if policy not in POLICIES:
            raise LabError(f"got the policy {policy!r}, expected Cluster or Local")
        if is_external:
            self.external_policy = policy
        else:
            self.policy = policy
        self.sync_node()

    # -- requests ----------------------------------------------------------------------------------

    def send(self, count: int, *, with_misses: bool = False, outside_every: int = 0) -> list[Walk]:
        """Open `count` new connections, one after another. With `outside_every`, one in that many
        comes from outside the cluster.
        """
        walks = []
        connections = []
        dead = self.dead
        for number in range(count):
            # Connection 2 of each cycle is the one from outside.
            is_outside = outside_every > 0 and number % outside_every == 2 % outside_every
            walk = self._route_packet(self.packet(is_outside=is_outside), with_misses=with_misses)
            walks.append(walk)
            self.sent += 1
            self.served[walk.endpoint] += 1 if walk.endpoint else 0
            if not walk.is_answered or walk.endpoint in dead:
                self.lost += 1
            origin: Origin = "outside" if is_outside else "client"
            connections.append(
                connection_of(walk, self._connection_count, origin, is_lost=walk.endpoint in dead)
            )
        self.opened = tuple(connections)
        self.counts.update(tally_connections(connections))
        return walks

    def _route_packet(self, packet: Packet, *, with_misses: bool) -> Walk:
        walk = route(
            packet, self.node, self.mode, rng=self.rng, now_ms=self.now_ms, with_misses=with_misses
        )
        # The node forgets all but a client's newest connection to each Pod, or every copy of the
        # state would be larger than the last. IPVS only asks whether there is any.
        key = packet.source, walk.endpoint, self.affinity_seconds
        if key in self._newest_packets:
            self._forget_connection(self._newest_packets[key])
        self._newest_packets[key] = packet
        self._connection_count += 1
        self.now_ms += GAP_MS
        return walk

    def _forget_connection(self, packet: Packet) -> None:
        mode = self.node.mode(self.mode)
        if connection := mode.conntrack.find(packet, now_ms=self.now_ms):
            mode.conntrack.remove(connection)
        if isinstance(mode, Userspace):
            mode.sessions.pop(packet.flow, None)

    def packet(self, *, is_outside: bool = False) -> Packet:
        """Return the first packet of the next connection, to the ClusterIP or to the NodePort."""
        port = 20_000 + self._connection_count % 40_000
        if is_outside:
            return Packet(OUTSIDE, port, self.node.settings.node_ip, NODE_PORT)
        return Packet(CLIENT, port, ADDRESS, PORT)

    def is_lost(self, walk: Walk) -> bool:
        """Return whether the request gets no reply."""
        return not walk.is_answered or walk.endpoint in self.dead

    def living(self) -> list[Pod]:
        """Return the Pods that respond to requests."""
        return [pod for name, pod in self.pods.items() if name not in self.killed]

    def is_up(self, endpoint: str) -> bool:
        """Return whether a Pod responds at this endpoint."""
        return any(_endpoint_of(pod) == endpoint for pod in self.living())

    @property
    def known(self) -> tuple[str, ...]:
        """The endpoints in the node's rules."""
        backends = next(iter(self.node.tracker.backends.values()), ())
        is_local = self.policy == "Local"
        return tuple(
            backend.text
            for backend in backends
            if backend.is_ready and (backend.is_local or not is_local)
        )

    @property
    def dead(self) -> frozenset[str]:
        """The endpoints of dead Pods."""
        return frozenset(
            endpoint
            for endpoint in (*self.known, *self._list_endpoints())
            if not self.is_up(endpoint)
        )

    def frame(self) -> Frozen:
        """Return the state in the form of a trace's frame."""
        pods = {
            pod.name: {"ip": pod.status.pod_ip, "is_dead": pod.name in self.killed}
            for pod in self.pods.values()
        }
        counts = {"sent": self.sent, "lost": self.lost, "served": dict(self.served)}
        rules = {"mode": self.mode, "policy": self.policy, "known": self.known}
        settings = {"affinity_seconds": self.affinity_seconds, **rules}
        # These are listed only when they apply, so that earlier sessions keep their frames.
        if unready := tuple(name for name in self.unready if name in self.pods):
            settings["unready"] = unready
        if self.external_policy != "Cluster":
            settings["external_policy"] = self.external_policy
        frame: Frozen = freeze({"pods": pods, **settings, **counts})
        return frame

    def routing(self) -> Routing:
        """Return the state as its picture shows it."""
        (port,) = self.node.tracker.ports.values()
        service = ServiceFacts(
            node_port=NODE_PORT,
            affinity_seconds=self.affinity_seconds,
            is_internal_local=self.policy == "Local",
            is_external_local=self.external_policy == "Local",
        )
        pods = tuple(
            PodFacts(name, _endpoint_of(pod), pod.spec.node_name, self._state_of(name))
            for name, pod in self.pods.items()
        )
        backends = self.node.tracker.backends.get(port.name, ())
        listed = {backend.text: listed_state(backend) for backend in backends}
        settings = self.node.settings
        return Routing(
            service,
            pods,
            listed=listed,
            rules=rules_of(self.node, self.mode, port),
            node=settings.node_name,
            node_ip=settings.node_ip,
            counts=dict(self.counts),
            compares_sources=True,
            resting=pick_latest_connections(self.opened),
        )

    def _state_of(self, name: str) -> State:
        if name in self.killed:
            return "dead"
        return "not ready" if name in self.unready else "ready"

    # -- Pods and checks ---------------------------------------------------------------------------

    def _reset_counts(self) -> None:
        self.served.clear()
        self.counts.clear()
        self.opened = ()
        self.sent = self.lost = 0

    def _start_proxy_node(self) -> ProxyNode:
        node = ProxyNode(proxy_settings("node-1", 1), (self.mode,))
        self._slices = ()
        self._newest_packets = {}
        mode = node.mode(self.mode)
        if isinstance(mode, Userspace):
            mode.is_up = self.is_up
        return node

    def _build_service(self) -> Service:
        return web_service(
            affinity_seconds=self.affinity_seconds,
            internal_policy=self.policy,
            external_policy=self.external_policy,
        )

    def _add_pod(self, name: str) -> None:
        """Add a Pod with an unused address."""
        node = self._created_pod_count % NODES + 1
        ip = f"{pod_network(node)}.{10 + self._created_pod_count // NODES}"
        ready = Condition(type="Ready", status="True")
        status = PodStatus(
            phase="Running",
            pod_ip=ip,
            pod_ips=(PodIp(ip=ip),),
            host_ip=node_ip(node),
            conditions=(ready,),
        )
        self.pods[name] = web_pod(name, f"node-{node}").evolve(status=status)
        self.killed.pop(name, None)
        self.unready.pop(name, None)
        self._created_pod_count += 1

    def _require_pod(self, name: str) -> Pod:
        if name not in self.pods:
            raise LabError(f"there is no Pod {name!r}{choices(self.pods, nothing='no Pod exists')}")
        return self.pods[name]

    def _list_endpoints(self) -> list[str]:
        return [_endpoint_of(pod) for pod in self.pods.values()]


def _check_mode(mode: str) -> ModeName:
    if mode not in MODES:
        raise LabError(f"got the mode {mode!r}, expected one of: {', '.join(MODES)}")
    return mode


def _endpoint_of(pod: Pod) -> str:
    return f"{pod.status.pod_ip}:{TARGET}"

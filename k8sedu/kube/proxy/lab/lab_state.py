"""The state of the laboratory: a Service, its Pods, one node with kube-proxy, and a client that
sends requests.

A killed Pod is dead immediately, but its endpoint stays in the node's rules until the node syncs.
Requests may be lost in the meantime, as in a real cluster. All other changes update the rules
immediately. A state is copied before each change, so that the reader can return to every earlier
one.
"""

from __future__ import annotations

import copy
from collections import Counter
from random import Random
from typing import cast

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.api.objects import EndpointSlice, Pod, Service
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import PodIp, PodStatus
from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.node import MODES, ModeName, ProxyNode, route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.sim.service import ADDRESS, PORT, TARGET, web_pod, web_service
from k8sedu.kube.proxy.userspace.proxier import Userspace
from k8sedu.kube.proxy.views.course import rule_count
from k8sedu.kube.proxy.views.lab_scene import Held
from k8sedu.kube.sim.nodes import node_ip, pod_network, proxy_settings
from k8sedu.language import Words
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen, freeze

CLIENT = "10.244.1.200"
MOST = 5
NODES = 2
NOT_HEARD = Words("the node still lists a dead Pod", "节点规则里还有死去的 Pod")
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
    >>> state.tell()
    >>> sum(state.is_lost(walk) for walk in state.send(100))
    0
    """

    def __init__(self, mode: ModeName, rng: Random) -> None:
        self.mode, self.rng = mode, rng
        self.affinity_seconds, self.policy = 0, "Cluster"
        self.pods: dict[str, Pod] = {}
        self.killed: dict[str, None] = {}
        """Names of dead Pods that are still in the node's rules."""
        self.served: Counter[str] = Counter()
        self.sent = self.lost = 0
        """Numbers of sent and lost requests since the last change. `served` counts the requests for
        each endpoint in the same period.
        """
        self.now_ms = 0
        self._turn = 0
        self._made = 0
        self._slices: tuple[EndpointSlice, ...] = ()

    @classmethod
    def of(cls, *, pods: int = 3, mode: str = "iptables", seed: int = 0) -> LabState:
        """Create a state in which every Pod works.

        Raises:
            LabError: the mode does not exist, or there are too many Pods.
        """
        state = cls(_known(mode), stream(seed, "requests"))
        state.node = state._fresh()
        state.scale(pods)
        return state

    node: ProxyNode

    def copied(self) -> LabState:
        """Return an independent copy."""
        return copy.deepcopy(self)

    # -- changes -----------------------------------------------------------------------------------

    def kill(self, name: str) -> None:
        """Kill a Pod. The node's rules do not change yet.

        Raises:
            LabError: no Pod has this name.
        """
        self.killed[self._pod(name).name] = None
        self._counted_anew()

    def start(self, name: str) -> None:
        """Replace a dead Pod with a new one that has a new address, and update the node.

        Raises:
            LabError: no Pod has this name.
        """
        self._pod(name)
        self._place(name)
        self.tell()

    def scale(self, count: int) -> None:
        """Change the number of running Pods, remove the dead ones, and update the node.

        Raises:
            LabError: there would be too many Pods.
        """
        if not 0 <= count <= MOST:
            raise LabError(f"got {count} Pods, expected 0 to {MOST}")
        self.pods = {pod.name: pod for pod in self.living()}
        while len(self.pods) > count:
            self.pods.popitem()
        names = (f"web-{number}" for number in range(1, 2 * MOST + 2))
        while len(self.pods) < count:
            self._place(next(name for name in names if name not in self.pods))
        self.tell()

    def tell(self) -> None:
        """Send the Service and its current endpoints to the node, and update the node's rules."""
        cluster = ProxyCluster([self._service(), *self.living()])
        self.node.drop(*self._slices)
        self.node.put(*cluster.services.values(), *cluster.slices)
        self._slices = cluster.slices
        self.node.sync(now_ms=self.now_ms)
        self._counted_anew()

    def turn_to(self, mode: str) -> None:
        """Restart kube-proxy in a different mode, with the current endpoints.

        Raises:
            LabError: the mode does not exist.
        """
        self.mode = _known(mode)
        self.node = self._fresh()
        self.tell()

    def keep_clients(self, seconds: int) -> None:
        """Set the timeout of ClientIP session affinity in seconds; 0 disables it."""
        self.affinity_seconds = seconds
        self.tell()

    def route_by(self, policy: str) -> None:
        """Set the internal traffic policy: Cluster for all endpoints, Local for those on the
        node.
        """
        self.policy = policy
        self.tell()

    # -- requests ----------------------------------------------------------------------------------

    def send(self, count: int, *, with_misses: bool = False) -> list[Walk]:
        """Open `count` new connections from the client, one after another."""
        outcomes = []
        for _ in range(count):
            walk = route(
                self.packet(),
                self.node,
                self.mode,
                rng=self.rng,
                now_ms=self.now_ms,
                with_misses=with_misses,
            )
            outcomes.append(walk)
            self._turn += 1
            self.now_ms += GAP_MS
            self.sent += 1
            self.served[walk.endpoint] += bool(walk.endpoint)
            self.lost += self.is_lost(walk)
        return outcomes

    def packet(self) -> Packet:
        """Return the first packet of the next connection."""
        return Packet(CLIENT, 20_000 + self._turn % 40_000, ADDRESS, PORT)

    def is_lost(self, walk: Walk) -> bool:
        """Return whether the request gets no reply."""
        return not walk.is_answered or walk.endpoint in self.dead

    def living(self) -> list[Pod]:
        """Return the Pods that respond to requests."""
        return [pod for name, pod in self.pods.items() if name not in self.killed]

    def is_up(self, endpoint: str) -> bool:
        """Return whether a Pod responds at this endpoint."""
        return any(_text(pod) == endpoint for pod in self.living())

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
            endpoint for endpoint in (*self.known, *self._texts()) if not self.is_up(endpoint)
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
        frame: Frozen = freeze({"pods": pods, **settings, **counts})
        return frame

    def held(self) -> Held:
        """Return the data for the picture."""
        names = {pod.status.pod_ip: pod.name for pod in self.pods.values()}
        backends = tuple(_backend(pod) for pod in self.pods.values())
        stale = len(set(self.known) & self.dead)
        lines = (
            (Words("mode", "模式"), Words(self.mode, self.mode)),
            (Words("session affinity", "会话亲和性"), _affinity(self.affinity_seconds)),
            (Words("internal traffic policy", "内部流量策略"), Words(self.policy, self.policy)),
            (Words("rules", "规则"), NOT_HEARD if stale else Words("in sync", "已同步")),
        )
        return Held(
            self.node,
            self.packet(),
            "default/web:http",
            backends,
            self.known,
            names,
            self.dead,
            dict(self.served),
            self.sent,
            self.lost,
            rule_count(self.node, self.mode),
            lines,
        )

    # -- Pods and checks ---------------------------------------------------------------------------

    def _counted_anew(self) -> None:
        self.served.clear()
        self.sent = self.lost = 0

    def _fresh(self) -> ProxyNode:
        node = ProxyNode(proxy_settings("node-1", 1), (self.mode,))
        self._slices = ()
        mode = node.mode(self.mode)
        if isinstance(mode, Userspace):
            mode.is_up = self.is_up
        return node

    def _service(self) -> Service:
        return web_service(affinity_seconds=self.affinity_seconds, internal_policy=self.policy)

    def _place(self, name: str) -> None:
        """Add a Pod with an unused address."""
        node = self._made % NODES + 1
        ip, ready = (
            f"{pod_network(node)}.{10 + self._made // NODES}",
            Condition(type="Ready", status="True"),
        )
        status = PodStatus(
            phase="Running",
            pod_ip=ip,
            pod_ips=(PodIp(ip=ip),),
            host_ip=node_ip(node),
            conditions=(ready,),
        )
        self.pods[name] = web_pod(name, f"node-{node}").evolve(status=status)
        self.killed.pop(name, None)
        self._made += 1

    def _pod(self, name: str) -> Pod:
        if name not in self.pods:
            raise LabError(f"there is no Pod {name!r}{choices(self.pods, nothing='no Pod exists')}")
        return self.pods[name]

    def _texts(self) -> list[str]:
        return [_text(pod) for pod in self.pods.values()]


def _known(mode: str) -> ModeName:
    if mode not in MODES:
        raise LabError(f"got the mode {mode!r}, expected one of: {', '.join(MODES)}")
    return cast(ModeName, mode)


def _text(pod: Pod) -> str:
    return f"{pod.status.pod_ip}:{TARGET}"


def _backend(pod: Pod) -> Backend:
    node = pod.spec.node_name
    return Backend(
        pod.status.pod_ip,
        TARGET,
        is_local=node == "node-1",
        is_ready=True,
        is_serving=True,
        node_name=node,
    )


def _affinity(seconds: int) -> Words:
    return (
        Words(f"by client, {seconds} s", f"按客户端，{seconds} 秒")
        if seconds
        else Words("none", "无")
    )

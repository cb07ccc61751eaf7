"""The clients: on every node, one Pod keeps opening connections to the Service, and keeps some of
them open. A run may also have a client outside the cluster, which uses the NodePort.

Each packet follows the rules of its own node. The chosen Pod may no longer exist.
A client schedules calls instead of being a SimPy process, which a checkpoint could not restore.
"""

from functools import partial
from typing import Protocol

import simpy

from k8sedu.kube.proxy.example_service import ADDRESS, OUTSIDE
from k8sedu.kube.proxy.node import route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.sim.proxies import ModeContext, ModeProxy
from k8sedu.kube.proxy.sim.recording import Recording
from k8sedu.kube.sim.nodes import pod_network
from k8sedu.sim.seeds import stream

HOST = 200
"""The client's host number in its node's Pod network."""
SHORT_LIVED_PORTS = range(20_000, 40_000)


class RequestContext(ModeContext, Protocol):
    """The parts of a Service's cluster that its clients use."""

    env: simpy.Environment
    recording: Recording


class Client:
    """The client Pod on one node."""

    def __init__(self, cluster: RequestContext, node: str) -> None:
        self.cluster = cluster
        self.node = cluster.nodes[node]
        self.given = cluster.given
        """The settings of the run."""
        number = cluster.kubelets.on[node].number
        self.name = f"client-{number}"
        self.ip = f"{pod_network(number)}.{HOST}"
        self.times = stream(cluster.seed, self.name)
        """The random number generator for the times of this client's requests. These times are the
        same in every mode.
        """
        self.choices = stream(cluster.seed, node, "kernel")
        """The random number generator of the kernel on the client's node."""
        self._per_s = self.given.requests_per_s
        self._rate_changes = 0
        self._sent_count = 0

    def start(self) -> None:
        """Start sending requests."""
        self._plan_request()
        for number in range(self.given.keep_open):
            self._use_open_connection(number, port=50_000 + 100 * number, endpoint="")

    def set_rate(self, per_s: int) -> None:
        """Open this many connections per second from now on."""
        self._per_s = per_s
        self._rate_changes += 1
        self._plan_request()

    def _plan_request(self) -> None:
        """Schedule the next new connection, after a slightly random interval."""
        if self._per_s:
            mean_us = int(1_000_000 // self._per_s)
            pause_us = self.times.randint(mean_us // 2, mean_us + mean_us // 2)
            self.cluster.later(pause_us, partial(self._send_request, self._rate_changes))

    def _send_request(self, rate_changes: int) -> None:
        if rate_changes != self._rate_changes:
            return  # it was planned at an earlier rate
        packet = self._build_packet(SHORT_LIVED_PORTS[self._sent_count % len(SHORT_LIVED_PORTS)])
        self._sent_count += 1
        walk = self._route_packet(packet)
        outcome = self._classify_outcome(walk)
        self._close_connection(packet, is_reset=outcome != "answered")
        self.cluster.recording.request(self, walk, outcome)
        self._plan_request()

    def _use_open_connection(self, number: int, port: int, endpoint: str) -> None:
        """Send a packet over a long-lived connection, and schedule the next one. If the connection
        breaks, that packet opens a new one.
        """
        recording = self.cluster.recording
        packet = self._build_packet(port)
        walk = self._route_packet(packet)
        outcome = self._classify_outcome(walk)
        if outcome == "answered" and walk.endpoint != endpoint:
            endpoint = walk.endpoint
            recording.record_connection_opened(self, number, endpoint)
        elif outcome != "answered":
            if endpoint:
                recording.record_connection_broken(self, number, walk, endpoint)
            endpoint = ""
            if self.given.protocol == "TCP":
                self._close_connection(packet, is_reset=True)
                port += 1
        pause_us = int(1_000_000 // max(1, self.given.requests_per_s))
        self.cluster.later(pause_us, partial(self._use_open_connection, number, port, endpoint))

    def _build_packet(self, port: int) -> Packet:
        return Packet(self.ip, port, ADDRESS, self.cluster.objects.port, self.given.protocol)  # type: ignore[arg-type]  # checked

    def _route_packet(self, packet: Packet) -> Walk:
        return route(
            packet, self.node.node, self.node.mode, rng=self.choices, now_ms=self.cluster.now_ms
        )

    def _close_connection(self, packet: Packet, *, is_reset: bool) -> None:
        conntrack = self.node.node.mode(self.node.mode).conntrack
        conntrack.close(packet, now_ms=self.cluster.now_ms, is_reset=is_reset)

    def _classify_outcome(self, walk: Walk) -> str:
        """Return the outcome of a request as the client experiences it. If the rules sent the
        request to a dead Pod, it is lost.
        """
        if walk.outcome == "unserved":
            return "dropped"
        if walk.outcome != "delivered":
            return walk.outcome
        if not self.cluster.is_up(walk.endpoint):
            return "lost"
        # The client accepts only a reply that mirrors its request's addresses, ports and protocol.
        five_tuple = walk.packet[:5]
        return "answered" if walk.answer == Packet(*five_tuple).answer() else "lost"


class OutsideClient(Client):
    """A client outside the cluster, which opens connections to the NodePort."""

    def __init__(self, cluster: RequestContext, node: str) -> None:
        super().__init__(cluster, node)
        self.name = "outside"
        self.ip = OUTSIDE
        self.times = stream(cluster.seed, self.name)
        self.choices = stream(cluster.seed, node, "kernel", self.name)
        self._per_s = self.given.outside_per_s

    def start(self) -> None:
        """Start opening connections."""
        self._plan_request()

    def _build_packet(self, port: int) -> Packet:
        if self.given.external_policy:
            self.node = self._next_node()
        node_ip = self.node.node.settings.node_ip
        node_port = self.cluster.objects.node_port
        return super()._build_packet(port)._replace(destination=node_ip, destination_port=node_port)

    def _next_node(self) -> ModeProxy:
        """Return the nodes in turn. A load balancer skips those that fail its health check, which
        takes no time here.
        """
        nodes = list(self.cluster.nodes.values())
        if self.cluster.objects.has_load_balancer and self.given.external_policy == "Local":
            nodes = [node for node in nodes if node.has_ready_pod()] or nodes
        return nodes[self._sent_count % len(nodes)]

"""The routing mesh: every node answers on a service's port, even if it runs no task of the service.

A published port belongs to the *service*. Each node listens on it and forwards requests in two
steps. First, the packet goes to the service's virtual IP (VIP) in the network `ingress`, where the
kernel's load balancer (IPVS) chooses one of the running tasks, round robin for each new connection.
Then, if this task is on a different node, the packet is encapsulated (VXLAN) and sent there. So a
DNS name can point to any node or to all of them, and clients do not need to know where the tasks
are. The port table of `k8sedu.docker` still exists, but you no longer maintain it by hand.

Inside the cluster, services call each other by name. The name resolves to the VIP, and the same
load balancer handles the requests.

Source: Docker's documentation, "Use Swarm mode routing mesh"; libnetwork (the sandbox ingress_sbox,
IPVS round robin, VXLAN on UDP 4789, default networks 10.0.0.0/24 for ingress).
Left out: sticky sessions, and tasks that are not healthy yet.
"""

from collections.abc import Iterable
from ipaddress import IPv4Address
from typing import NamedTuple

from k8sedu.docker.walk import Hop, Packet
from k8sedu.language import Words
from k8sedu.swarm.errors import SwarmError

INGRESS = IPv4Address("10.0.0.0")
VXLAN_PORT = 4_789
FIRST_TASK = 100


class Backend(NamedTuple):
    """A running task of a service: its name, its node, and its IP address in the network
    `ingress`.
    """

    name: str
    node: str
    address: str


class Route(NamedTuple):
    """The path of one request: the hops, the node that received it, and the task that answers, or
    None if the request is refused.
    """

    hops: tuple[Hop, ...]
    entered: str
    backend: Backend | None


class Published(NamedTuple):
    """A service's published port: service name, VIP, published port, target port, and mode."""

    service: str
    vip: str
    port: int
    target: int
    mode: str
    backends: tuple[Backend, ...]


class Mesh:
    """The nodes with their IP addresses, and the published services.

    >>> mesh = Mesh(["n1", "n2", "n3"])
    >>> mesh.publish("web", port=8080, target=80, tasks={"web.1": "n1", "web.2": "n2"}).vip
    '10.0.0.2'
    >>> [mesh.request("n3", 8080).backend.name for _ in range(3)]
    ['web.1', 'web.2', 'web.1']
    >>> [hop.place for hop in mesh.request("n3", 8080).hops]
    ['n3', 'n3 ingress', 'n2', 'web.2']

    Args:
        nodes: names of nodes, which get IP addresses, or name → IP address.
        client: the IP address of the client.
    """

    def __init__(
        self, nodes: Iterable[str] | dict[str, str], *, client: str = "203.0.113.7"
    ) -> None:
        if not isinstance(nodes, dict):
            nodes = {name: f"192.168.99.{100 + n}" for n, name in enumerate(nodes)}
        self.nodes: dict[str, str] = dict(nodes)
        self.down: dict[str, None] = {}
        self.client = client
        self.services: dict[int, Published] = {}
        self.turns: dict[tuple[str, int], int] = {}
        """(node, port) → the number of requests so far, which determines the next backend. Each
        node has its own load balancer.
        """
        self._requests = 0

    def copy(self) -> Mesh:
        """Return a copy, which you can change without changing this mesh."""
        other = Mesh(self.nodes, client=self.client)
        other.down = dict(self.down)
        other.services = dict(self.services)
        other.turns = dict(self.turns)
        other._requests = self._requests
        return other

    def publish(
        self, service: str, *, port: int, target: int, tasks: dict[str, str], mode: str = "ingress"
    ) -> Published:
        """Publish a service's port. `tasks` maps each task to its node. Call it again to replace
        the tasks of a port.

        Raises:
            SwarmError: a different service uses the port, or a node does not exist.
        """
        old = self.services.get(port)
        if old is not None and old.service != service:
            raise SwarmError(
                f"port '{port}' is already in use by service '{old.service}' as an ingress port"
            )
        for node in tasks.values():
            self._check_node(node)
        vip = old.vip if old is not None else str(INGRESS + 2 + len(self.services))
        backends = tuple(
            Backend(name, node, self._assign_address(name, number))
            for number, (name, node) in enumerate(tasks.items())
        )
        self.services[port] = Published(service, vip, port, target, mode, backends)
        return self.services[port]

    def request(self, node: str, port: int) -> Route:
        """Send a request to a node's port and return its route.

        Raises:
            SwarmError: the node does not exist.
        """
        self._check_node(node)
        source = 50_000 + self._requests
        self._requests += 1
        packet = Packet(self.client, source, self.nodes[node], port)
        if node in self.down:
            return Route((Hop(node, "", packet, _explain_node_down(node)),), node, None)
        published = self.services.get(port)
        if published is None:
            return Route((Hop(node, "", packet, _explain_closed_port(port)),), node, None)
        return self._route_to_backend(node, packet, published)

    def fail(self, node: str) -> None:
        """Simulate the failure of a node. It no longer answers, and its tasks are removed from all
        services.
        """
        self._check_node(node)
        self.down[node] = None
        for port, published in self.services.items():
            self.services[port] = published._replace(
                backends=tuple(backend for backend in published.backends if backend.node != node)
            )

    # -- hops --------------------------------------------------------------------------------------

    def _route_to_backend(self, node: str, packet: Packet, published: Published) -> Route:
        backends = [
            candidate
            for candidate in published.backends
            if published.mode == "ingress" or candidate.node == node
        ]
        if not backends:
            return Route((Hop(node, "", packet, _explain_no_backend(published, node)),), node, None)
        turn = self.turns.get((node, published.port), 0)
        self.turns[node, published.port] = turn + 1
        backend = backends[turn % len(backends)]
        if published.mode == "host":
            return self._route_in_host_mode(node, packet, published, backend)
        to_vip = packet._replace(destination=published.vip)
        to_task = Packet(
            _ingress_of(node, self.nodes), packet.source_port, backend.address, published.target
        )
        dnat_rule = f"DNAT --dport {published.port} → {published.vip}:{published.port}"
        ipvs_rule = f"IPVS rr {turn % len(backends) + 1}/{len(backends)}"
        hops = [
            Hop(node, dnat_rule, to_vip, _explain_entry(node, published)),
            Hop(f"{node} ingress", ipvs_rule, to_task, _explain_balancing(backend, len(backends))),
        ]
        if backend.node != node:
            outer = Packet(
                source=self.nodes[node],
                source_port=VXLAN_PORT,
                destination=self.nodes[backend.node],
                destination_port=VXLAN_PORT,
                protocol="udp",
            )
            hops.append(Hop(backend.node, "VXLAN", outer, _explain_encapsulation(node, backend)))
        hops.append(Hop(backend.name, "", to_task, _explain_arrival(backend, published)))
        return Route(tuple(hops), node, backend)

    def _route_in_host_mode(
        self, node: str, packet: Packet, published: Published, backend: Backend
    ) -> Route:
        to_task = packet._replace(destination=backend.address, destination_port=published.target)
        explanation = Words(
            f"**Host mode:** the port belongs to {node} alone and maps to the task there.",
            f"**host 模式：** 端口属于 {node} 自己，直接映射到那里的任务。",
        )
        hops = (
            Hop(
                node,
                f"DNAT --dport {published.port} → {backend.address}:{published.target}",
                to_task,
                explanation,
            ),
            Hop(backend.name, "", to_task, _explain_arrival(backend, published)),
        )
        return Route(hops, node, backend)

    def _assign_address(self, name: str, number: int) -> str:
        addresses = {
            backend.name: backend.address
            for published in self.services.values()
            for backend in published.backends
        }
        if name in addresses:
            return addresses[name]
        return str(INGRESS + FIRST_TASK + len(addresses) + number)

    def _check_node(self, node: str) -> None:
        if node not in self.nodes:
            raise SwarmError(f"unknown node {node!r}, expected one of {', '.join(self.nodes)}")


def _ingress_of(node: str, nodes: dict[str, str]) -> str:
    """Return the IP address of a node's sandbox in the network `ingress`. The task sees this
    address, not the client's, as the source of the request.
    """
    return str(INGRESS + 200 + list(nodes).index(node))


def _explain_node_down(node: str) -> Words:
    return Words(
        f"**{node} is down:** no response. Any other node would have accepted the request.",
        f"**{node} 已失效：** 没有响应。换一个节点就能到达。",
    )


def _explain_closed_port(port: int) -> Words:
    return Words(
        f"**Refused:** no service has published port {port}.",
        f"**拒绝：** 没有服务发布过端口 {port}。",
    )


def _explain_no_backend(published: Published, node: str) -> Words:
    where = Words(f" on {node}", f"在 {node} 上") if published.mode == "host" else Words("", "")
    return Words(
        f"**Refused:** no task of {published.service} runs{where.en}.",
        f"**拒绝：** {published.service} {where.zh}没有正在运行的任务。",
    )


def _explain_entry(node: str, published: Published) -> Words:
    return Words(
        f"**{node} listens on {published.port}** like every node. The packet is sent to"
        f" {published.service}'s virtual address.",
        f"**{node} 与所有节点一样监听 {published.port}。** 数据包被引向 {published.service} 的虚拟地址。",
    )


def _explain_balancing(backend: Backend, count: int) -> Words:
    return Words(
        f"**The load balancer chooses {backend.name},** the next of {count} (round robin).",
        f"**负载均衡器选中 {backend.name}，** {count} 个任务轮流到它。",
    )


def _explain_encapsulation(node: str, backend: Backend) -> Words:
    return Words(
        f"**The task is on {backend.node}:** {node} encapsulates the packet (VXLAN, UDP 4789) and"
        " sends it there.",
        f"**任务在 {backend.node} 上：** {node} 将数据包封装（VXLAN，UDP 4789）后发送过去。",
    )


def _explain_arrival(backend: Backend, published: Published) -> Words:
    return Words(
        f"**{backend.name} answers on port {published.target}.** The client does not know where it"
        " runs.",
        f"**{backend.name} 在端口 {published.target} 上应答。** 客户端不会知道它在哪里运行。",
    )

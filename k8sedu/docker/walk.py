"""The path of a packet: from outside to a container, between containers, and to the outside.

Each hop shows the position of the packet, the rule that applied, and the addresses after it. So the
common explanation "the browser reaches the host, and the host the container" becomes four hops that
you can count. And you can test the claim "a container can only talk to its host": three of the
paths below never use the host's own address.

Source: the tables of `firewall`; Linux netfilter's order: PREROUTING, routing, FORWARD or INPUT,
POSTROUTING.
Left out: ARP, MTU, and loss.
"""

from ipaddress import IPv4Address
from typing import NamedTuple

from k8sedu.docker.firewall import dnat
from k8sedu.docker.host import BRIDGE, Container, Host
from k8sedu.docker.ports import EVERY_ADDRESS, Published
from k8sedu.language import Words
from k8sedu.loading.settings_classes import documents_fields


@documents_fields
class Packet(NamedTuple):
    """A packet with its source and destination: IP addresses and ports.

    Attributes:
        source: The sender's IP address.
        source_port: The sender's port.
        destination: The receiver's IP address.
        destination_port: The receiver's port.
        protocol: "tcp" or "udp".
    """

    source: str
    source_port: int
    destination: str
    destination_port: int
    protocol: str = "tcp"

    @property
    def text(self) -> str:
        """The source and destination as text: `10.0.0.7:51000 → 10.0.0.5:8080`."""
        return f"{self.source}:{self.source_port} → {self.destination}:{self.destination_port}"


class Hop(NamedTuple):
    """One hop: the place, the rule that applied ("" for none), the packet after the hop, and the
    reason in one sentence.
    """

    place: str
    rule: str
    packet: Packet
    says: Words


class Walk(NamedTuple):
    """The whole path of a packet. `verdict` is "delivered", "refused" (no program listens there) or
    "dropped" (no rule lets it through).
    """

    hops: tuple[Hop, ...]
    verdict: str
    container: str = ""

    @property
    def last(self) -> Packet:
        """The packet after the last hop."""
        return self.hops[-1].packet


def walk(host: Host, packet: Packet, *, origin: str = "outside") -> Walk:
    """Send a packet and return its path.

    >>> host = Host(address="10.0.0.5")
    >>> _ = host.run("tomcat", publish=["8080:8080"])
    >>> way = walk(host, Packet("10.0.0.7", 51_000, "10.0.0.5", 8080))
    >>> way.verdict, way.container, way.last.text
    ('delivered', 'tomcat', '10.0.0.7:51000 → 172.17.0.2:8080')

    Args:
        host: the host that the packet passes through.
        packet: the packet before the first hop.
        origin: "outside", "host", or the name of a container.
    """
    if origin == "outside":
        return _from_outside(host, packet)
    if origin == "host":
        return _from_host(host, packet)
    return _from_container(host, packet, host.containers[origin])


def answer(host: Host, way: Walk) -> Walk:
    """Return the path of the reply to a delivered packet. The kernel remembers the rewritten
    addresses and restores them.
    """
    original = way.hops[0].packet
    delivered = way.last
    reply = Packet(
        source=delivered.destination,
        source_port=delivered.destination_port,
        destination=delivered.source,
        destination_port=delivered.source_port,
        protocol=delivered.protocol,
    )
    hops = [
        Hop(
            f"container {way.container}" if way.container else "outside",
            "",
            reply,
            Words("the answer sets out", "回应出发"),
        )
    ]
    restored = Packet(
        source=original.destination,
        source_port=original.destination_port,
        destination=original.source,
        destination_port=original.source_port,
        protocol=original.protocol,
    )
    if any(hop.rule == "docker-proxy" for hop in way.hops):
        reason = Words(
            "docker-proxy passes the answer on into the first connection",
            "docker-proxy 把回应转交给第一条连接",
        )
        hops.append(Hop(f"{host.name} docker-proxy", "docker-proxy", restored, reason))
    elif restored != reply:
        reason = Words(
            "the kernel remembers the connection and writes the address back",
            "内核记得这条连接，把地址改回去",
        )
        hops.append(Hop(host.name, "conntrack", restored, reason))
    reason = Words(
        "the sender sees an answer from the address that it had asked",
        "发送者看到的回应来自它所询问的地址",
    )
    hops.append(Hop("sender", "", restored, reason))
    return Walk(tuple(hops), "delivered")


def _from_outside(host: Host, packet: Packet) -> Walk:
    hops = [
        Hop("outside", "", packet, Words("somebody outside asks the host", "外部有人访问宿主机"))
    ]
    if packet.destination != host.address:
        reason = Words("no route leads to this address from outside", "外部没有通往这个地址的路由")
        return Walk((*hops, Hop("network", "", packet, reason)), "dropped")
    hops.append(
        Hop(
            f"{host.name} eth0",
            "",
            packet,
            Words("the packet is at the host's network card", "数据包到达宿主机的网卡"),
        )
    )
    target = _find_published_port(host, packet)
    if target is None:
        reason = Words(
            "no row of the table: the host itself is meant, and nothing listens there",
            "表中没有这一行：目标是宿主机自己，而那里没有程序监听",
        )
        return Walk((*hops, Hop(f"{host.name} INPUT", "", packet, reason)), "refused")
    container, port = target
    return _apply_dnat(host, packet, container, port, hops)


def _from_host(host: Host, packet: Packet) -> Walk:
    """Follow a packet from a program on the host through the OUTPUT rules. For 127.0.0.1,
    docker-proxy accepts the connection and opens a second one.
    """
    hops = [
        Hop(
            f"{host.name} process",
            "",
            packet,
            Words("a program on the host asks", "宿主机上的程序发起访问"),
        )
    ]
    loopback = packet.destination.startswith("127.")
    if loopback or packet.destination in {host.address, host.bridge_address}:
        target = _find_published_port(host, packet)
        if target is None:
            reason = Words(
                "nothing listens on this port of the host", "宿主机的这个端口没有程序监听"
            )
            return Walk((*hops, Hop(f"{host.name} INPUT", "", packet, reason)), "refused")
        container, port = target
        if loopback:
            return _pass_through_proxy(host, packet, container, port, hops)
        return _apply_dnat(host, packet, container, port, hops)
    if IPv4Address(packet.destination) in host.subnet:
        return _to_bridge(host, packet, hops)
    reason = Words("the host's own packets leave as they are", "宿主机自己的数据包原样离开")
    return Walk((*hops, Hop("outside", "", packet, reason)), "delivered")


def _from_container(host: Host, packet: Packet, sender: Container) -> Walk:
    hops = [
        Hop(
            f"container {sender.name}",
            "",
            packet,
            Words(f"{sender.name} asks", f"{sender.name} 发起访问"),
        )
    ]
    if packet.destination.startswith("127."):
        reason = Words(
            "127.0.0.1 is the container itself, not the host",
            "127.0.0.1 指的是容器自己，而不是宿主机",
        )
        return _deliver_to_container(
            packet, sender, [*hops, Hop(f"container {sender.name}", "", packet, reason)]
        )
    if IPv4Address(packet.destination) in host.subnet and packet.destination != host.bridge_address:
        return _to_bridge(host, packet, hops)
    if packet.destination in {host.address, host.bridge_address}:
        target = _find_published_port(host, packet)
        if target is None:
            reason = Words("nothing listens there", "那里没有程序监听")
            return Walk((*hops, Hop(f"{host.name} INPUT", "", packet, reason)), "refused")
        reason = Words(
            "the packet comes from the bridge, so the DOCKER chain returns; docker-proxy on the"
            " host takes it",
            "数据包来自网桥，DOCKER 链直接返回；由宿主机上的 docker-proxy 接手",
        )
        hops.append(
            Hop(f"{host.name} {BRIDGE}", f"-A DOCKER -i {BRIDGE} -j RETURN", packet, reason)
        )
        return _pass_through_proxy(host, packet, *target, hops)
    return _masquerade_outbound(host, packet, hops)


def _masquerade_outbound(host: Host, packet: Packet, hops: list[Hop]) -> Walk:
    masqueraded = packet._replace(source=host.address)
    reason = Words(
        "the packet leaves under the host's own address: masquerade",
        "数据包以宿主机的地址离开：地址伪装（masquerade）",
    )
    hops.append(
        Hop(
            f"{host.name} POSTROUTING",
            f"-A POSTROUTING -s {host.subnet} ! -o {BRIDGE} -j MASQUERADE",
            masqueraded,
            reason,
        )
    )
    hops.append(
        Hop(
            "outside",
            "",
            masqueraded,
            Words("the other side sees only the host", "对方看到的只有宿主机"),
        )
    )
    return Walk(tuple(hops), "delivered")


def _apply_dnat(
    host: Host, packet: Packet, container: Container, port: Published, hops: list[Hop]
) -> Walk:
    rewritten = packet._replace(destination=container.address, destination_port=port.container_port)
    reason = Words(
        f"the table leads port {port.host_port} to {container.name}",
        f"端口表把 {port.host_port} 引到 {container.name}",
    )
    hops.append(Hop(f"{host.name} PREROUTING", dnat(port, container.address), rewritten, reason))
    return _to_bridge(host, rewritten, hops)


def _pass_through_proxy(
    host: Host, packet: Packet, container: Container, port: Published, hops: list[Hop]
) -> Walk:
    forwarded = Packet(
        source=host.bridge_address,
        source_port=packet.source_port,
        destination=container.address,
        destination_port=port.container_port,
        protocol=packet.protocol,
    )
    reason = Words(
        "docker-proxy listens on the host and opens a second connection",
        "docker-proxy 在宿主机上监听，并另开一条连接",
    )
    hops.append(Hop(f"{host.name} docker-proxy", "docker-proxy", forwarded, reason))
    return _to_bridge(host, forwarded, hops)


def _to_bridge(host: Host, packet: Packet, hops: list[Hop]) -> Walk:
    """Follow a packet to the bridge and to the container with its destination address."""
    container = host.at(packet.destination)
    reason = Words(
        "the bridge knows which container has this address", "网桥知道哪个容器拥有这个地址"
    )
    hops.append(Hop(f"{host.name} {BRIDGE}", "", packet, reason))
    if container is None:
        reason = Words("no container has this address", "没有容器拥有这个地址")
        return Walk((*hops, Hop(f"{host.name} {BRIDGE}", "", packet, reason)), "dropped")
    return _deliver_to_container(packet, container, hops)


def _deliver_to_container(packet: Packet, container: Container, hops: list[Hop]) -> Walk:
    """Return the whole path of a packet that has reached a container. The packet is delivered only
    if the container listens on the port.
    """
    if (packet.destination_port, packet.protocol) not in container.listens:
        port = packet.destination_port
        name = container.name
        reason = Words(
            f"nothing listens on port {port} in {name}", f"{name} 里没有程序监听端口 {port}"
        )
        return Walk(
            (*hops, Hop(f"container {container.name}", "", packet, reason)),
            "refused",
            container.name,
        )
    hops.append(
        Hop(
            f"container {container.name}",
            "",
            packet,
            Words(f"{container.name} answers", f"{container.name} 应答"),
        )
    )
    return Walk(tuple(hops), "delivered", container.name)


def _find_published_port(host: Host, packet: Packet) -> tuple[Container, Published] | None:
    """Return the table row that matches this packet."""
    for container, port in host.published():
        is_same_port = (port.host_port, port.protocol) == (packet.destination_port, packet.protocol)
        if is_same_port and port.address in {EVERY_ADDRESS, packet.destination}:
            return container, port
    return None

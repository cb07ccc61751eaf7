"""One Docker host: a bridge, its containers, and the table that maps host ports to container ports.

`run` changes the network as `docker run -d -p … --name …` does: the container gets the next free IP
address of the bridge, and each published port becomes a row in the table and three firewall rules.
It does not start a process or pull an image.

A stopped container loses its IP address and ports, and gets new ones when it starts again. So an
address is not a name: the container may return with a different address, and another container may
get the old one.

Source: Docker Engine, the bridge driver (libnetwork): default bridge 172.17.0.0/16, addresses in
order, the lowest free one first; its port allocator, which continues after the last port that it
chose; `iptables-save` of a host with published ports.
Left out: user-defined networks with their names, `--link`, `--net=host`; the container that Docker
creates but does not start if a port is taken; here, such a `run` creates nothing.
"""

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network
from typing import NamedTuple

from k8sedu.docker.ports import FIRST_FREE, LAST_FREE, Published, make_port_conflict_error
from k8sedu.errors import K8sEduError

BRIDGE = "docker0"


class DockerError(K8sEduError, ValueError):
    """Raised if a name is taken, a container does not exist, or there is no free IP address."""


class Container(NamedTuple):
    """A container: its name, its IP address on the bridge ("" while it is stopped), its published
    ports, and the ports on which it listens.

    `asked` contains the values of `-p`, which apply again at the next start; `restart_policy` is
    Docker's "no", "on-failure", "always" or "unless-stopped".
    """

    name: str
    image: str
    address: str
    published: tuple[Published, ...]
    listens: tuple[tuple[int, str], ...]
    asked: tuple[Published, ...] = ()
    restart_policy: str = "no"

    @property
    def ports_text(self) -> str:
        """The published ports as in `docker ps`: `0.0.0.0:8080->80/tcp`."""
        return ", ".join(
            f"{port.address}:{port.host_port}->{port.container_port}/{port.protocol}"
            for port in self.published
        )


class Row(NamedTuple):
    """A row of the port table: it maps a host port to a port of a container."""

    host: str
    address: str
    host_port: int
    protocol: str
    container: str
    container_address: str
    container_port: int


class Host:
    """A machine that runs Docker.

    >>> host = Host("server", address="10.0.0.5")
    >>> host.run("tomcat", publish=["8080:8080"]).address
    '172.17.0.2'
    >>> host.run("other", publish=["8080:80"])
    Traceback (most recent call last):
        ...
    k8sedu.docker.ports.PortError: Bind for 0.0.0.0:8080 failed: port is already allocated
    >>> [f"{row.host_port} -> {row.container}:{row.container_port}" for row in host.table()]
    ['8080 -> tomcat:8080']

    Args:
        name: name of the machine.
        address: its IP address for other machines.
        subnet: subnet of the bridge; the bridge itself has its first address.
    """

    def __init__(
        self, name: str = "host", *, address: str = "192.168.0.10", subnet: str = "172.17.0.0/16"
    ) -> None:
        self.name = name
        self.address = address
        self.subnet = IPv4Network(subnet)
        self.containers: dict[str, Container] = {}
        """Running containers, in the order in which they were started."""
        self.stopped: dict[str, Container] = {}
        self._bound_addresses: dict[tuple[str, int], tuple[str, ...]] = {}
        """Host port and protocol → the host's IP addresses on which the port is in use. This makes
        it fast to check whether a port is free.
        """
        self._last_chosen: dict[tuple[str, str], int] = {}

    @property
    def bridge_address(self) -> str:
        """The IP address of the bridge, which is the containers' gateway."""
        return str(self.subnet.network_address + 1)

    def run(
        self,
        name: str,
        image: str = "",
        *,
        publish: tuple[str, ...] | list[str] = (),
        listens: tuple[str, ...] = (),
        restart: str = "no",
    ) -> Container:
        """Start a container like `docker run -d -p … --name NAME IMAGE`.

        Args:
            name: the container's unique name.
            image: the container's image, which is only displayed.
            publish: the values of `-p`.
            listens: other ports (`"9000"`, `"53/udp"`) on which the container listens without
                publishing them; published ports always answer.
            restart: the restart policy; the host only stores it, and a simulation applies it.

        Raises:
            PortError: a port is taken or not valid. Then nothing changes.
            DockerError: the name is taken, or the bridge has no free IP address.
        """
        if name in self.containers or name in self.stopped:
            raise DockerError(
                f'The container name "/{name}" is already in use by a container of {self.name},'
                " expected another name"
            )
        requested = tuple(map(Published.parse, publish))
        listening = [
            (port.container_port, port.protocol)
            for port in (*requested, *map(Published.parse, listens))
        ]
        return self._attach_to_network(
            Container(
                name,
                image=image or name,
                address="",
                published=(),
                listens=tuple(dict.fromkeys(listening)),
                asked=requested,
                restart_policy=restart,
            )
        )

    def stop(self, name: str) -> Container:
        """Stop a container. This releases its IP address and ports, but not its name.

        Raises:
            DockerError: no running container has this name.
        """
        if name not in self.containers:
            raise self._make_lookup_error(name)
        container = self.containers.pop(name)
        self._release_ports(container)
        self.stopped[name] = container._replace(address="", published=())
        return container

    def start(self, name: str) -> Container:
        """Start a stopped container again, with the lowest free IP address and its published ports.

        >>> host = Host()
        >>> _, _ = host.run("a"), host.run("b")
        >>> _, _ = host.stop("a"), host.stop("b")
        >>> host.start("b").address, host.start("a").address
        ('172.17.0.2', '172.17.0.3')

        Raises:
            PortError: another container now uses one of its ports; the container stays stopped.
            DockerError: no stopped container has this name, or there is no free IP address.
        """
        if name not in self.stopped:
            raise self._make_lookup_error(name, running=name in self.containers)
        container = self._attach_to_network(self.stopped[name])
        del self.stopped[name]
        return container

    def remove(self, name: str) -> Container:
        """Stop and remove a container. This releases its name, IP address and ports.

        Raises:
            DockerError: the container does not exist.
        """
        container = self.containers.pop(name, None) or self.stopped.pop(name, None)
        if container is None:
            raise self._make_lookup_error(name)
        self._release_ports(container)
        return container

    def table(self) -> tuple[Row, ...]:
        """Return the port table: the published ports of all running containers."""
        return tuple(
            Row(
                host=self.name,
                address=port.address,
                host_port=port.host_port,
                protocol=port.protocol,
                container=container.name,
                container_address=container.address,
                container_port=port.container_port,
            )
            for container in self.containers.values()
            for port in container.published
        )

    def at(self, address: str) -> Container | None:
        """Return the container with this IP address on the bridge."""
        return next(
            (container for container in self.containers.values() if container.address == address),
            None,
        )

    def published(self) -> Iterator[tuple[Container, Published]]:
        """Yield every published port with its container, in order of creation."""
        return (
            (container, port)
            for container in self.containers.values()
            for port in container.published
        )

    def _attach_to_network(self, container: Container) -> Container:
        """Assign a container its IP address and ports. If one of them is not available, nothing
        changes.
        """
        reserved: list[Published] = []
        for port in container.asked:
            reserved.append(self._reserve_port(port, reserved))
        self.containers[container.name] = container._replace(
            address=self._find_free_address(), published=tuple(reserved)
        )
        for port in reserved:
            self._bound_addresses[_to_port_key(port)] = (
                *self._bound_addresses.get(_to_port_key(port), ()),
                port.address,
            )
        for requested, assigned in zip(container.asked, reserved, strict=True):
            if requested.host_port == 0:
                self._last_chosen[assigned.address, assigned.protocol] = assigned.host_port
        return self.containers[container.name]

    def _reserve_port(self, requested: Published, reserved: list[Published]) -> Published:
        if requested.host_port == 0:
            return self._choose_host_port(requested, reserved)
        if not self._is_free(requested, reserved):
            raise make_port_conflict_error(requested)
        return requested

    def _is_free(self, requested: Published, reserved: list[Published]) -> bool:
        holders = (
            requested._replace(address=address)
            for address in self._bound_addresses.get(_to_port_key(requested), ())
        )
        return not any(requested.conflicts_with(port) for port in (*holders, *reserved))

    def _release_ports(self, container: Container) -> None:
        for port in container.published:
            remaining = list(self._bound_addresses.pop(_to_port_key(port)))
            remaining.remove(port.address)
            if remaining:
                self._bound_addresses[_to_port_key(port)] = tuple(remaining)

    def _choose_host_port(self, requested: Published, reserved: list[Published]) -> Published:
        """Choose a host port: the next free one after the last port that was chosen for this
        address and protocol. After the last port of the range, the search continues with the first
        one.
        """
        last = self._last_chosen.get((requested.address, requested.protocol), LAST_FREE)
        for port in (*range(last + 1, LAST_FREE + 1), *range(FIRST_FREE, last + 1)):
            candidate = requested._replace(host_port=port)
            if self._is_free(candidate, reserved):
                return candidate
        raise DockerError(f"{self.name} has no host port left from {FIRST_FREE} to {LAST_FREE}")

    def _make_lookup_error(self, name: str, *, running: bool = False) -> DockerError:
        inventory = (
            f"{self.name} runs {', '.join(self.containers) or 'none'}; stopped are"
            f" {', '.join(self.stopped) or 'none'}"
        )
        return DockerError(
            f"container {name} is already running"
            if running
            else f"No such container: {name}; {inventory}"
        )

    def _find_free_address(self) -> str:
        used = {container.address for container in self.containers.values()}
        candidate = self.subnet.network_address + 2
        while str(candidate) in used:
            candidate += 1
        if candidate >= IPv4Address(self.subnet.broadcast_address):
            raise DockerError(f"the bridge of {self.name} has no address left in {self.subnet}")
        return str(candidate)

    def check(self) -> None:
        """Assert that all containers have different IP addresses, and that no host port is used
        twice. O(rows²).
        """
        addresses = [container.address for container in self.containers.values()]
        assert len(set(addresses)) == len(addresses), addresses
        assert self.bridge_address not in addresses
        assert not set(self.containers) & set(self.stopped)
        assert not any(
            container.address or container.published for container in self.stopped.values()
        )
        rows = [port for _, port in self.published()]
        for index, row in enumerate(rows):
            assert row.host_port, row
            assert not any(row.conflicts_with(other) for other in rows[index + 1 :]), row
        bound = sorted(
            (*key, address)
            for key, addresses in self._bound_addresses.items()
            for address in addresses
        )
        assert bound == sorted((*_to_port_key(row), row.address) for row in rows), bound


def _to_port_key(published: Published) -> tuple[str, int]:
    return published.protocol, published.host_port

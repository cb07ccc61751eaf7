"""`-p 8080:80`: what a published port means, and when two of them conflict.

Each container has its own 65,535 ports, so two containers can both listen on port 80. The host has
only one set of ports. A container that must be reachable from outside needs a port of the *host*,
and each host port can be used only once per protocol and IP address. Otherwise there is a conflict.

Source: `docker run --publish` of Docker's command line reference; the conflict message is the
Docker Engine's own.
Left out: ranges (`-p 8000-8010:80`), SCTP, and IPv6.
"""

import re
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.loading.settings_classes import documents_fields

EVERY_ADDRESS = "0.0.0.0"
FIRST_FREE = 32_768
LAST_FREE = 60_999
"""The range from which Docker chooses a host port if none is given: Linux's ephemeral ports."""

_PUBLISH_SYNTAX = re.compile(
    r"(?:(?P<address>\d+\.\d+\.\d+\.\d+):)?(?:(?P<host>\d*):)?(?P<container>\d+)(?:/(?P<protocol>\w+))?"
)


class PortError(K8sEduError, ValueError):
    """Raised for a port that is not valid or already taken."""

    port: int | None = None
    """The host port that is already taken, if this is the cause."""


@documents_fields
class Published(NamedTuple):
    """One published port: connections to `address:host_port` go to `container_port`. With host port
    0, Docker chooses one.

    Attributes:
        host_port: The port on the host; 0 lets Docker choose one.
        container_port: The port inside the container.
        protocol: "tcp" or "udp".
        address: The host address on which the port is open; by default, all addresses.

    >>> Published.parse("8080:80")
    Published(host_port=8080, container_port=80, protocol='tcp', address='0.0.0.0')
    >>> Published.parse("127.0.0.1:5353:53/udp").text
    '127.0.0.1:5353:53/udp'
    >>> Published.parse("80").host_port
    0
    """

    host_port: int
    container_port: int
    protocol: str = "tcp"
    address: str = EVERY_ADDRESS

    @classmethod
    def parse(cls, text: str) -> Published:
        """Parse the value of `-p`: `[address:][host port:]container port[/protocol]`.

        Raises:
            PortError: the form is not valid, a port is above 65535, or the protocol is not tcp or
                udp.
        """
        match = _PUBLISH_SYNTAX.fullmatch(text)
        if match is None:
            raise PortError(
                f"invalid port mapping -p {text!r}, expected a form such as '8080:80', '80' or"
                " '127.0.0.1:53:53/udp'"
            )
        host = int(match["host"] or 0)
        container = int(match["container"])
        protocol = match["protocol"] or "tcp"
        for port in (host, container):
            if port > 65_535 or port == container == 0:  # only the host port may be 0
                raise PortError(f"-p {text!r} has port {port}, expected 1 to 65535")
        if protocol not in {"tcp", "udp"}:
            raise PortError(f"-p {text!r} has protocol {protocol!r}, expected 'tcp' or 'udp'")
        return cls(host, container, protocol, match["address"] or EVERY_ADDRESS)

    @property
    def text(self) -> str:
        """The value of `-p`, as you would type it."""
        address = "" if self.address == EVERY_ADDRESS else f"{self.address}:"
        protocol = "" if self.protocol == "tcp" else f"/{self.protocol}"
        return f"{address}{self.host_port}:{self.container_port}{protocol}"

    def conflicts_with(self, other: Published) -> bool:
        """Return whether the two published ports conflict: they need the same host port, with the
        same protocol, on at least one common IP address.
        """
        has_wildcard = EVERY_ADDRESS in {self.address, other.address}
        same_address = self.address == other.address or has_wildcard
        return (
            self.protocol == other.protocol and self.host_port == other.host_port and same_address
        )


def make_port_conflict_error(published: Published) -> PortError:
    """Return the Docker Engine's error for a port that is already in use."""
    error = PortError(
        f"Bind for {published.address}:{published.host_port} failed: port is already allocated"
    )
    error.port = published.host_port
    return error

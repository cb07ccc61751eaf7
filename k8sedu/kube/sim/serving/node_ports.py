"""The node ports of a served cluster, on this machine: `curl localhost:30080` reaches the Service
with this node port.

The nodes exist in the simulation only, so their addresses cannot be reached from outside. Instead,
this machine listens on the same ports, as `kind` does with `extraPortMappings`.

A Pod may answer to any name, so programs such as curl can send any Host. Browsers cannot: as on
every port of k8sedu, a foreign web page is refused.
"""

import re
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress

from k8sedu.host.http_hosts import Hosts, foreign_host, foreign_origin
from k8sedu.host.http_server import BACKLOG, linger
from k8sedu.kube.sim.serving.forwarding import END, HEAD, PodConnection, read_request
from k8sedu.kube.sim.serving.served import ServedCluster

PORT_SYNC_INTERVAL_S = 0.5
"""The interval at which new node ports are opened and old ones closed."""
MAX_OPEN_PORTS = 50
"""The maximum number of node ports that are open on this machine."""
PIECE_BYTES = 65_536
CLIENT_TIMEOUT_S = 60
MAX_REQUEST_BYTES = 3 * 1024 * 1024
"""The maximum size of an HTTP request."""
_FIRST_LINE = re.compile(rb"[A-Z]+ /[^\n]*")


class NodePorts:
    """The open node ports on this machine.

    Args:
        served: the cluster.
        host: the address of this machine on which the ports are open.
        tell: called with a sentence when a port is opened or cannot be opened.
    """

    def __init__(self, served: ServedCluster, host: str, tell: Callable[[str], None]) -> None:
        self.served = served
        self.host = host
        self.tell = tell
        self._sockets: dict[int, socket.socket | None] = {}
        """Port → its socket, or None if the port cannot be opened."""
        threading.Thread(
            target=self._sync_ports_forever, name="k8sedu-kube-node-ports", daemon=True
        ).start()

    def _sync_ports_forever(self) -> None:
        while not self.served.is_over.wait(PORT_SYNC_INTERVAL_S):
            service_by_port = self.served.node_ports()
            for port in list(self._sockets.keys() - service_by_port.keys()):
                _close_socket(self._sockets.pop(port))
            new_ports = sorted(service_by_port.keys() - self._sockets.keys())
            free_slots = MAX_OPEN_PORTS - len(self._sockets)
            for port in new_ports[:free_slots]:
                self._sockets[port] = self._open_port(port, service_by_port[port])
        for server_socket in self._sockets.values():
            _close_socket(server_socket)

    def _open_port(self, port: int, service: str) -> socket.socket | None:
        try:
            server_socket = socket.create_server((self.host, port), backlog=BACKLOG)
        except OSError as error:
            self.tell(f"port {port} of service {service} cannot be opened here: {error}")
            return None
        hosts = Hosts(self.host, server_socket.getsockname()[0])
        threading.Thread(
            target=self._accept_connections, args=(server_socket, port, hosts), daemon=True
        ).start()
        self.tell(f"http://localhost:{port} reaches service {service}")
        return server_socket

    def _accept_connections(self, server_socket: socket.socket, port: int, hosts: Hosts) -> None:
        while True:
            try:
                connection, _ = server_socket.accept()
            except OSError:  # the port was closed
                return
            threading.Thread(
                target=self._serve_client, args=(connection, port, hosts), daemon=True
            ).start()

    def _serve_client(self, connection: socket.socket, port: int, hosts: Hosts) -> None:
        """Respond to one client. If the Service has no endpoint, reset the connection."""
        with connection, suppress(OSError):
            connection.settimeout(CLIENT_TIMEOUT_S)
            pod: PodConnection | None = self.served.connect_to_node(port)
            messages = _read_messages(connection)
            while pod is not None and not pod.is_over and (data := next(messages, b"")):
                if reason := _find_refusal_reason(data, hosts):
                    connection.sendall(_build_forbidden_response(reason))
                    linger(connection)
                    return
                response = self.served.send(pod, data)
                if response is None:
                    return
                connection.sendall(response)


def _read_messages(connection: socket.socket) -> Iterator[bytes]:
    """Yield what a client sends: each HTTP request whole, and other protocols as they arrive."""
    data = b""
    while len(data) <= MAX_REQUEST_BYTES and (piece := connection.recv(PIECE_BYTES)):
        data += piece
        is_http = _FIRST_LINE.fullmatch(data) or HEAD.match(data) or HEAD.match(data + END)
        if not is_http or read_request(data) is not None:
            yield data
            data = b""


def _find_refusal_reason(data: bytes, hosts: Hosts) -> str:
    """Return why a request comes from a foreign web page, or an empty string."""
    request = read_request(data)
    if request is None:
        return ""
    headers = request.headers
    # A page can change these headers, but it cannot make the browser leave out Accept-Language.
    is_browser = "accept-language" in headers or "Mozilla" in headers.get("user-agent", "")
    if (is_browser or "origin" in headers) and not hosts.knows(request.host):
        return foreign_host(request.host)
    if "origin" in headers and not hosts.is_own_origin(headers["origin"], request.host):
        return foreign_origin(headers["origin"])
    return ""


def _build_forbidden_response(reason: str) -> bytes:
    body = f"{reason}\n".encode()
    head = "HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain\r\nConnection: close\r\n"
    return f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body


def _close_socket(server_socket: socket.socket | None) -> None:
    if server_socket is not None:
        with suppress(OSError):
            server_socket.shutdown(socket.SHUT_RDWR)  # wakes the thread that waits for connections
        server_socket.close()

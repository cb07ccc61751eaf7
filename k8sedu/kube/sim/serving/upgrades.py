"""Connections that switch from HTTP to another protocol, for `kubectl exec` and
`kubectl port-forward`.

kubectl upgrades the same connection: to WebSocket since version 1.30, to SPDY in earlier versions,
and to SPDY inside a WebSocket for forwarded ports. This module implements both protocols, so
commands do not depend on either.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/remotecommand/constants.go,
client-go/tools/{remotecommand,portforward}; KEP-4006.
Left out: resizing terminals.
"""

import socket
import threading
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.kube.rest.spdy import Event, Opened, Received, Spdy
from k8sedu.kube.sim.serving.inbox import Inbox


class Conversation(Protocol):
    """A terminal, or the output of a running container. Each method returns whether the
    conversation is over.
    """

    def begin(self) -> bool:
        """Run the command."""
        ...

    def type(self, data: bytes) -> bool:
        """Process typed characters."""
        ...

    def end_of_input(self) -> bool:
        """Process the end of input."""
        ...


PIECE_BYTES = 65_536
CHANNELS = ("v5.channel.k8s.io", "v4.channel.k8s.io")
BINARY = "binary.k8s.io"
"""The protocol for a log."""
FORWARD = "SPDY/3.1+portforward.k8s.io"
KINDS = {"stdout": 1, "stderr": 2, "error": 3}
"""Type of a SPDY stream → the corresponding WebSocket channel."""
_STDIN_CHANNEL = b"\0"
_CLOSE_STDIN = b"\xff\0"
"""Channel 255 signals the end of the channel whose number follows."""
MISSING = 'kubectl exec needs the package "wsproto"; `k8sedu doctor` says how to install it'
type MakeTerminal = Callable[[Callable[[int, bytes], None], Callable[[float], bool]], Conversation]
"""Takes a function that sends data on a channel, and one that waits for some seconds and returns
whether the client has interrupted the command.
"""
type Forward = Callable[[int, bytes], tuple[bytes, str]]
"""Takes a port and a request, and returns the response and an error."""


class UpgradeError(K8sEduError, ValueError):
    """Raised if a connection cannot switch to the requested protocol."""


# -- WebSocket -------------------------------------------------------------------------------------


class WebSocket:
    """One WebSocket, whose upgrade request has already been read.

    `known` has the supported subprotocols, the preferred one first.

    Raises:
        UpgradeError: wsproto is not installed, or none of the requested protocols is supported.
    """

    def __init__(
        self,
        connection: socket.socket,
        path: str,
        headers: Mapping[str, str],
        known: tuple[str, ...],
    ) -> None:
        try:
            from wsproto import ConnectionType, WSConnection, events
        except ImportError:
            raise UpgradeError(MISSING) from None
        self.connection = connection
        self._events = events
        self._send_lock = threading.Lock()
        self._is_closed = False
        self._protocol = WSConnection(ConnectionType.SERVER)
        # wsproto must parse the handshake itself, so the request is rebuilt for it.
        lines = [f"{name}: {value}" for name, value in headers.items()]
        self._protocol.receive_data("\r\n".join([f"GET {path} HTTP/1.1", *lines, "", ""]).encode())
        handshake = next(iter(self._protocol.events()))
        self.chosen = next(
            (name for name in known if name in getattr(handshake, "subprotocols", ())), ""
        )
        if not self.chosen:
            raise UpgradeError(
                f"got the protocols {headers.get('Sec-Websocket-Protocol', 'none')}, expected one"
                f" of {', '.join(known)}"
            )
        self._send_frame(events.AcceptConnection(subprotocol=self.chosen))

    def _send_frame(self, event: Any) -> None:
        with self._send_lock:
            if not self._is_closed:
                self._is_closed = isinstance(event, self._events.CloseConnection)
                self.connection.sendall(self._protocol.send(event))
            elif isinstance(event, self._events.Message):
                raise BrokenPipeError("the WebSocket is closed")
            # Nothing may follow a close frame, not even the reply to a ping that has crossed it.

    def send(self, data: bytes) -> None:
        """Send a message."""
        self._send_frame(self._events.BytesMessage(data=data))

    def messages(self) -> Iterator[bytes]:
        """Yield incoming messages until the other side closes the connection."""
        message = b""
        while data := self.connection.recv(PIECE_BYTES):
            self._protocol.receive_data(data)
            for event in self._protocol.events():
                if isinstance(event, self._events.Message):
                    part = event.data
                    message += part.encode() if isinstance(part, str) else bytes(part)
                    if event.message_finished:
                        yield message
                        message = b""
                elif isinstance(event, self._events.Ping):
                    self._send_frame(event.response())
                elif isinstance(event, self._events.CloseConnection):
                    self._send_frame(event.response())
                    return

    def close(self) -> None:
        """Close the connection."""
        self._send_frame(self._events.CloseConnection(code=1000))


def exec_by_websocket(web: WebSocket, make: MakeTerminal) -> None:
    """Run a command. Each message begins with the number of its channel."""
    inbox = Inbox(web.messages(), typed=_extract_keystrokes)
    terminal = make(lambda channel, data: web.send(bytes([channel]) + data), inbox.wait)
    is_over = terminal.begin()
    if is_over:
        web.close()
        return
    for message in inbox:
        if message.startswith(_STDIN_CHANNEL):
            is_over = terminal.type(message[1:])
        elif message.startswith(_CLOSE_STDIN):
            is_over = terminal.end_of_input()
        if is_over:
            break
    web.close()


def send_by_websocket(web: WebSocket, data: bytes) -> None:
    """Send a complete response."""
    web.send(data)
    web.close()


def _extract_keystrokes(message: bytes) -> bytes:
    """Return the keystrokes in a message."""
    return message[1:] if message.startswith(_STDIN_CHANNEL) else b""


def forward_by_websocket(web: WebSocket, ports: list[int], answer: Forward) -> None:
    """Respond to requests on forwarded ports, as the Python client sends them. Each port has a
    channel for data and one for errors, and both begin with its number.
    """
    for number, port in enumerate(ports):
        for channel in (2 * number, 2 * number + 1):
            web.send(bytes([channel]) + port.to_bytes(2, "little"))
    for message in web.messages():
        if len(message) <= 1:  # the message has no payload
            continue
        number, is_error_channel = divmod(message[0], 2)
        if is_error_channel or number >= len(ports):
            continue
        response, problem = answer(ports[number], message[1:])
        if problem:
            web.send(bytes([2 * number + 1]) + problem.encode())
        if response:
            web.send(bytes([2 * number]) + response)
        if problem or b"\r\nConnection: close\r\n" in response:
            break
    web.close()


# -- SPDY ------------------------------------------------------------------------------------------


class Streams:
    """Streams of SPDY, over a connection or inside a WebSocket."""

    def __init__(self, send: Callable[[bytes], None], incoming: Iterator[bytes]) -> None:
        self.spdy = Spdy()
        self._incoming = incoming
        self._send_frame = send
        self._send_lock = threading.Lock()

    def send(self, data: bytes) -> None:
        """Send a frame."""
        with self._send_lock:
            self._send_frame(data)

    def events(self) -> Iterator[Event]:
        """Yield incoming events. New streams are accepted at once."""
        for data in self._incoming:
            for event in self.spdy.receive(data):
                if isinstance(event, Opened):
                    self.send(self.spdy.accept(event.stream))
                yield event
            if self.spdy.reply:
                self.send(self.spdy.reply)
                self.spdy.reply = b""


def receive_chunks(connection: socket.socket) -> Iterator[bytes]:
    """Yield incoming data of a connection as it arrives."""
    while data := connection.recv(PIECE_BYTES):
        yield data


def exec_by_spdy(streams: Streams, make: MakeTerminal, wanted: int) -> None:
    """Run a command after the client has opened all its streams. `wanted` is their number."""
    output_streams: dict[int, int] = {}
    """Channel → stream."""
    stdin_stream = 0
    terminal = None
    is_over = False

    def write(channel: int, data: bytes) -> None:
        if channel in output_streams:
            streams.send(streams.spdy.send(output_streams[channel], data))

    inbox = Inbox(
        streams.events(), lambda event: event.data if isinstance(event, Received) else b""
    )
    for event in inbox:
        if isinstance(event, Opened):
            kind = event.headers.get("streamtype", "")
            stdin_stream = event.stream if kind == "stdin" else stdin_stream
            if kind in KINDS:
                output_streams[KINDS[kind]] = event.stream
            wanted -= 1
            if not wanted:
                terminal = make(write, inbox.wait)
                is_over = terminal.begin()
        elif terminal is not None and event.stream == stdin_stream:
            is_over = terminal.type(event.data) or (event.is_last and terminal.end_of_input())
        if is_over:
            break
    for stream in output_streams.values():
        streams.send(streams.spdy.send(stream, b"", is_last=True))


def forward_by_spdy(streams: Streams, answer: Forward) -> None:
    """Respond to requests on forwarded ports. Each connection has a pair of streams, one of them
    for errors.
    """
    ports: dict[int, tuple[int, str]] = {}
    """Stream for data → its port, and the connection to which it belongs."""
    errors: dict[str, int] = {}
    for event in streams.events():
        if isinstance(event, Opened):
            connection = event.headers.get("requestid", "")
            if event.headers.get("streamtype") == "data":
                ports[event.stream] = int(event.headers.get("port", "0")), connection
            else:
                errors[connection] = event.stream
        elif event.stream in ports and (event.data or event.is_last):
            port, connection = ports[event.stream]
            response, problem = answer(port, event.data) if event.data else (b"", "")
            is_last = event.is_last or bool(problem) or b"\r\nConnection: close\r\n" in response
            if is_last and connection in errors:
                error = streams.spdy.send(errors.pop(connection), problem.encode(), is_last=True)
                streams.send(error)
            streams.send(streams.spdy.send(event.stream, response, is_last=is_last))
            if is_last:
                del ports[event.stream]

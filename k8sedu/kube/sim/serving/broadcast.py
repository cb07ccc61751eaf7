"""The thread that sends events to all watch clients.

A cluster can have hundreds of watches, and an event is the same for nearly all of them. If each had
its own sending thread, a write would wake hundreds of threads. So one thread sends the events of
all open streams. Each connection also has a thread, which is usually idle. It sends the initial
events, and the data that a slow client did not accept at once, so that other clients do not have to
wait.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/storage/cacher/cacher.go (dispatchEvents).
"""

import socket
import threading
import time
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, Protocol

from k8sedu.host.http_server import chunk
from k8sedu.kube.rest.messages import Stream
from k8sedu.kube.sim.live import LiveCluster

STREAM_CHECK_INTERVAL_S = 1.0
"""The interval at which all streams are checked even if nothing was written, because logs may grow
and clients may disconnect.
"""
LAG_S = 0.5
"""The longest time for which a read waits for the streams."""
FINAL_EVENT_TYPES = ("ERROR", "END")
"""The types of event that end a stream."""


class EventSource(Protocol):
    """The parts of the served cluster that the broadcaster uses."""

    live: LiveCluster
    changed: threading.Condition
    version: int


class Listener:
    """An open stream and its connection."""

    def __init__(
        self, stream: Stream, connection: socket.socket, translate: Callable[[bytes, str], bytes]
    ) -> None:
        self.stream = stream
        self.connection = connection
        self._translate = translate
        self.ends_s = time.monotonic() + stream.timeout_s if stream.timeout_s else float("inf")
        self.left = b""
        """Data that the client has not accepted yet."""
        self.is_gone = self.is_over = False
        self.called = threading.Event()
        """Set when the connection's own thread has something to do."""

    @property
    def is_done(self) -> bool:
        """Whether the stream has ended or timed out, or the client has disconnected."""
        return self.is_gone or self.is_over or self.ends_s <= time.monotonic()

    def text_of(self, events: list[Any], now_ms: int) -> bytes:
        """Return the events as bytes for the connection."""
        self.is_over = any(event.type in FINAL_EVENT_TYPES for event in events)
        lines = filter(None, (self.stream.write(event, now_ms) for event in events))
        return b"".join(chunk(self._translate(line, self.stream.content_type)) for line in lines)

    def send_now(self, events: list[Any], now_ms: int) -> None:
        """Send as much as the client accepts at once. An error ends only this stream."""
        try:
            self.left = self.text_of(events, now_ms)
            sent_bytes = self.connection.send(self.left)
            self.left = self.left[sent_bytes:]
        except BlockingIOError:
            return
        except Exception:  # any error: the other streams must continue
            self.left = b""
            self.is_gone = True

    def check_disconnected(self) -> None:
        """Check whether the client has disconnected."""
        try:
            self.is_gone = not self.connection.recv(1)
        except BlockingIOError:
            return
        except OSError:
            self.is_gone = True


class Broadcaster:
    """Sends the events of a cluster to all open streams.

    Each additional stream costs only the time to send the event.
    """

    def __init__(self, served: EventSource, is_over: threading.Event) -> None:
        self.served = served
        self.is_over = is_over
        self._idle: dict[Listener, None] = {}
        """Streams without unsent data."""
        self._streams_added = 0
        self._sent_version = 0
        """The version up to which the streams have their events."""
        self._progress = threading.Condition()
        threading.Thread(
            target=self._broadcast_forever, name="k8sedu-kube-watches", daemon=True
        ).start()

    def serve(self, listener: Listener) -> None:
        """Send a stream until it ends or the client disconnects. The thread of the connection waits
        here.

        Raises:
            OSError: the client has disconnected.
        """
        timeout_s = listener.connection.gettimeout()
        while not listener.is_done:
            with self.served.changed:
                events = listener.stream.events.receive()
                now_ms = self.served.live.cluster.now_ms
                if self.is_over.is_set():
                    return
                if not events:
                    self._add_idle_listener(listener)
            if events:
                listener.connection.sendall(listener.text_of(events, now_ms))
                continue
            listener.called.wait()
            listener.called.clear()
            listener.connection.settimeout(timeout_s)
            listener.connection.sendall(listener.left)
            listener.left = b""

    def wait_for_streams(self) -> None:
        """Wait until the streams have the events of all writes so far.

        Locks are not fair. On a busy machine, clients that poll could keep this thread waiting for
        seconds, and `kubectl get --watch` would fall far behind `kubectl get`.
        """
        version = self.served.version
        with self._progress:
            self._progress.wait_for(lambda: self._sent_version >= version or not self._idle, LAG_S)

    def _add_idle_listener(self, listener: Listener) -> None:
        """Let the shared thread send to a stream. Its socket must not block that thread."""
        listener.connection.settimeout(0)
        self._idle[listener] = None
        self._streams_added += 1
        self.served.changed.notify_all()

    def _broadcast_forever(self) -> None:
        seen_marker = (0, 0)
        last_check_s = time.monotonic()
        while not self.is_over.is_set():
            with self.served.changed:
                deadline_s = min((listener.ends_s for listener in self._idle), default=float("inf"))
                remaining_s = deadline_s - time.monotonic()
                self.served.changed.wait_for(
                    partial(self._has_changed_since, seen_marker),
                    timeout=max(0.0, min(STREAM_CHECK_INTERVAL_S, remaining_s)),
                )
                seen_marker = self._change_marker
                now_ms = self.served.live.cluster.now_ms
                received = [(listener, listener.stream.events.receive()) for listener in self._idle]
            is_check_due = time.monotonic() >= last_check_s + STREAM_CHECK_INTERVAL_S
            if is_check_due:
                last_check_s = time.monotonic()
            for listener, events in received:
                if events:
                    listener.send_now(events, now_ms)
                elif is_check_due:
                    listener.check_disconnected()
            with self._progress:
                self._sent_version, _ = seen_marker
                self._progress.notify_all()
            if due := [listener for listener, _ in received if listener.left or listener.is_done]:
                self._wake_connection_threads(due)
        self._wake_connection_threads(self._idle)

    @property
    def _change_marker(self) -> tuple[int, int]:
        """A value that changes with every write and every new stream."""
        return self.served.version, self._streams_added

    def _has_changed_since(self, marker: tuple[int, int]) -> bool:
        return self._change_marker != marker

    def _wake_connection_threads(self, listeners: Iterable[Listener]) -> None:
        """Hand streams over to the threads of their connections."""
        with self.served.changed:
            for listener in list(listeners):
                self._idle.pop(listener, None)
                listener.called.set()

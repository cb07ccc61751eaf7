"""List and watch one kind over HTTP. A separate thread waits for events, and reconnects after an
interruption.

An API server ends each watch after some minutes, and a connection can break. The next watch then
begins at the last version that the client has received, so it misses no change. After any other
failure, such as a version that is too old or too new, or a line that is not an event, the watch
ends with an error, and the informer lists all objects again. The pause after a failure doubles each
time, because a server that is in trouble recovers only if its clients slow down.

Source: kubernetes, staging/src/k8s.io/client-go/tools/cache/reflector.go.
"""

import math
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from queue import SimpleQueue
from random import Random
from typing import Any

from k8sedu.cli.kube.run.connection import Connection, error_of, path_of, retry_after_s
from k8sedu.kube.api.errors import ApiError, ExpiredError, TooManyRequestsError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.watching import WatchEvent
from k8sedu.kube.controllers.runtime.workqueue import Backoff
from k8sedu.kube.sim.connection import UnavailableError

WATCH_S = 240
"""Number of seconds for which the server keeps a watch open."""
WATCH_GRACE_S = 30
"""If the server has not ended the watch after this additional time, the client considers the
connection broken.
"""
PAUSE_S = 0.2
"""Pause between two watches, in case each watch is closed after its first event."""
MIN_HEALTHY_WATCH_S = 1.0
"""A watch that ends sooner, without an event, has failed. A watch that lasts longer works."""
INITIAL_BACKOFF_MS = 800
MAX_BACKOFF_MS = 30_000
"""The first and the longest pause after a failure."""
BACKOFF_RESET_S = 120
"""After this time without a failure, the next pause is the first one again."""
EVENTS = ("ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR")


class Source:
    """Lets an informer list and watch the objects of one kind, and keeps track of the failures.

    Args:
        connection: the API server.
        namespace: the namespace of the objects; "" for all.
        woken: called by the thread of the watch after each event.
    """

    def __init__(self, connection: Connection, namespace: str, woken: Callable[[], None]) -> None:
        self.connection = connection
        self.namespace = namespace
        self.woken = woken
        self.problem: ApiError | None = None
        """The last failure that is worth a message, until a watch works again."""
        self.has_watched = False
        """Whether the server has ever accepted a watch."""
        self._failure: ApiError | None = None
        self._due_s = -math.inf
        self._backoff = Backoff(base_ms=INITIAL_BACKOFF_MS, longest_ms=MAX_BACKOFF_MS)
        self._random = Random(time.time_ns())
        self._watch: RemoteWatch | None = None

    @property
    def pause_s(self) -> float:
        """The time until the next request may be sent."""
        return max(0.0, self._due_s - time.monotonic())

    def list(self, cls: type[ApiObject], **options: Any) -> Listing[ApiObject]:
        """Return a page of objects. During a pause, raise the last error without a request."""
        if self._failure is not None and self.pause_s:
            raise self._failure.with_traceback(None)
        try:
            return self.connection.list(cls, **{**options, "namespace": self.namespace})
        except ApiError as error:
            self.record_failure(error)
            raise

    def watch(self, cls: type[ApiObject], *, resource_version: str, **_: Any) -> RemoteWatch:
        """Return the changes after a version."""
        self.close()
        self._watch = RemoteWatch(self, cls, resource_version)
        return self._watch

    def record_failure(self, error: ApiError) -> None:
        """Count a failure, and begin the pause before the next request."""
        now_s = time.monotonic()
        if now_s - self._due_s > BACKOFF_RESET_S:
            self._backoff.forget(self)
        # The random part keeps the controllers of a class from all returning at the same moment.
        pause_s = self._backoff.record_failure(self) / 1000 * self._random.uniform(1, 1.25)
        self._failure = error
        self._due_s = now_s + max(pause_s, retry_after_s(error))
        if not isinstance(error, ExpiredError):  # an old version is routine
            self.problem = error

    def close(self) -> None:
        """End the watch."""
        if self._watch is not None:
            self._watch.close()


class RemoteWatch:
    """The changes to objects of one kind since a given version.

    Args:
        source: the server and the namespace; it also learns of failures.
        cls: the kind.
        version: the version after which the changes begin.
    """

    def __init__(self, source: Source, cls: type[ApiObject], version: str) -> None:
        self.source = source
        self.cls = cls
        self.version = version
        self._events: SimpleQueue[WatchEvent] = SimpleQueue()
        self._closed = threading.Event()
        self._response: Any = None
        self._opened_s = math.inf
        """The time at which the server accepted the current request; infinite if there is none."""
        name = f"k8sedu-watch-{cls.RESOURCE}"
        self._thread = threading.Thread(target=self._watch_until_closed, name=name, daemon=True)
        self._thread.start()

    def receive(self) -> list[WatchEvent]:
        """Return the new events without waiting for any."""
        if time.monotonic() - self._opened_s >= MIN_HEALTHY_WATCH_S:
            self.source.problem = None
        return [self._events.get() for _ in range(self._events.qsize())]

    def close(self) -> None:
        """End the watch."""
        self._closed.set()
        with suppress(AttributeError, RuntimeError, ValueError, OSError):  # the watch has ended
            self._response.shutdown()

    def _watch_until_closed(self) -> None:
        """Receive events until the watch is closed or a new list is needed."""
        while not self._closed.is_set():
            try:
                self._watch_once()
            except ApiError as error:
                self.source.record_failure(error)
                self._closed.wait(self.source.pause_s)
                if not isinstance(error, UnavailableError | TooManyRequestsError):
                    self._deliver_event(WatchEvent("ERROR", error.status()))
                    return
            else:
                self._closed.wait(PAUSE_S)

    def _deliver_event(self, event: WatchEvent) -> None:
        if not self._closed.is_set():
            self._events.put(event)
            self.source.woken()

    def _watch_once(self) -> None:
        """Send one request, and deliver the events in its response."""
        connection = self.source.connection
        self._response = connection.send_once(
            "GET",
            path_of(self.cls, self.source.namespace),
            wait_s=(5, WATCH_S + WATCH_GRACE_S),
            watch="true",
            allow_watch_bookmarks="true",
            resource_version=self.version,
            timeout_seconds=WATCH_S,
        )
        self.source.has_watched = True
        opened_s = self._opened_s = time.monotonic()
        is_empty = True
        try:
            for line in self._read_lines():
                self._deliver_event(self._parse_event(line))
                is_empty = False
        finally:
            self._opened_s = math.inf
            self._response.close()  # the unread rest must not reach the next request
            self._response.release_conn()
        if is_empty and time.monotonic() - opened_s < MIN_HEALTHY_WATCH_S:
            raise UnavailableError(f"{connection.address} ended a watch immediately")

    def _parse_event(self, line: bytes) -> WatchEvent:
        """Return the event in a line, and remember its version."""
        connection = self.source.connection
        event = connection.document_in(line)
        if event.get("type") not in EVENTS or not isinstance(event.get("object"), dict):
            raise connection.unreadable(line, "a watch event")
        if event["type"] == "ERROR":
            raise error_of(event["object"])
        api_object = connection.object_in(self.cls, event["object"])
        self.version = api_object.metadata.resource_version or self.version
        return WatchEvent(event["type"], api_object)

    def _read_lines(self) -> Iterator[bytes]:
        """Yield the lines of the response as they arrive, until it ends or the connection
        breaks.
        """
        partial_line = b""
        with suppress(*self.source.connection.broken):
            for chunk in self._response.stream(None, decode_content=True):
                *lines, partial_line = (partial_line + chunk).split(b"\n")
                yield from filter(bytes.strip, lines)
        # Half an event comes again in the next watch, but a proxy's page must be reported.
        if partial_line.strip() and not partial_line.lstrip().startswith(b"{"):
            yield partial_line

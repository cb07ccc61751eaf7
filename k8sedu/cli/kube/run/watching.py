"""A watch over HTTP. A separate thread waits for events, and reconnects after an interruption.

An API server ends each watch after some minutes, and a connection can break. The next watch then
begins at the last version that the client has received, so it misses no change. If that version is
too old, the server responds with `410 Gone`: the watch ends with an error, and the informer lists
all objects again.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from queue import SimpleQueue
from typing import Any

from k8sedu.cli.kube.run.connection import Connection, error_of, path_of, read
from k8sedu.kube.api.errors import ApiError, ExpiredError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.watching import WatchEvent
from k8sedu.kube.controllers.workqueue import Backoff

WATCH_S = 240
"""Number of seconds for which the server keeps a watch open."""
PATIENCE_S = 30
"""If the server has not ended the watch after this additional time, the client considers the
connection broken.
"""
PAUSE_S = 0.2
"""Pause between two watches, in case each watch is closed immediately."""


class RemoteWatch:
    """The changes to objects of one kind since a given version.

    Args:
        connection: the connection to the server.
        cls: the kind.
        version: the version after which the changes begin.
        woken: called by the thread after each event.
        told: called by the thread with an error message if the server does not respond, and with ""
            when it responds again.
    """

    def __init__(
        self,
        connection: Connection,
        cls: type[ApiObject],
        version: str,
        *,
        namespace: str = "",
        woken: Callable[[], None] = lambda: None,
        told: Callable[[str], None] = lambda _: None,
    ) -> None:
        self.connection, self.cls, self.version = connection, cls, version
        self.namespace, self.woken, self.told = namespace, woken, told
        self._events: SimpleQueue[WatchEvent] = SimpleQueue()
        self._over = threading.Event()
        self._response: Any = None
        name = f"k8sedu-watch-{cls.RESOURCE}"
        self._thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._thread.start()

    def receive(self) -> list[WatchEvent]:
        """Return the new events without waiting for any."""
        return [self._events.get() for _ in range(self._events.qsize())]

    def close(self) -> None:
        """End the watch."""
        self._over.set()
        with suppress(AttributeError, RuntimeError, ValueError, OSError):  # the watch has ended
            self._response.shutdown()

    def _run(self) -> None:
        """Receive events until the watch is closed or its version is too old."""
        backoff = Backoff(base_ms=200, longest_ms=10_000)
        while not self._over.is_set():
            try:
                for event in self._events_of_one_request():
                    backoff.forget(self.cls.RESOURCE)
                    self._tell(event)
                self._over.wait(PAUSE_S)
            except ExpiredError as error:
                self._tell(WatchEvent("ERROR", error.status()))
                return
            except ApiError as error:
                self.told(str(error))
                self._over.wait(backoff.failed(self.cls.RESOURCE) / 1000)

    def _tell(self, event: WatchEvent) -> None:
        if not self._over.is_set():
            self._events.put(event)
            self.woken()

    def _events_of_one_request(self) -> Iterator[WatchEvent]:
        self._response = self.connection.send(
            "GET",
            path_of(self.cls, self.namespace),
            wait_s=(5, WATCH_S + PATIENCE_S),
            watch="true",
            allow_watch_bookmarks="true",
            resource_version=self.version,
            timeout_seconds=WATCH_S,
        )
        self.told("")
        for line in self._lines():
            event = json.loads(line)
            if event["type"] == "ERROR":  # recover from any watch error by relisting
                raise ExpiredError(error_of(event["object"]).message)
            found = read(self.cls, event["object"])
            self.version = found.metadata.resource_version
            yield WatchEvent(event["type"], found)

    def _lines(self) -> Iterator[bytes]:
        """Yield the lines of the response as they arrive, until it ends or the connection
        breaks.
        """
        rest = b""
        try:
            for piece in self._response.stream(None, decode_content=True):
                *lines, rest = (rest + piece).split(b"\n")
                yield from filter(None, lines)
        except self.connection.broken:
            return
        finally:
            self._response.release_conn()

"""Watches: a client receives every change in order, starting from the version of its list.

etcd reports changes to keys. Which events a client receives depends on the client's selector. A Pod
that loses a label was *modified*, but for a client that watches that label it is *deleted*: it has
left the selection. So each change is evaluated twice, with the old and the new version of the
object.

A bookmark is not a change but a confirmation that the client has received everything up to this
version. Without bookmarks, a client that watches rarely changing objects would remember an old
version, and after a disconnect that version would be too old. Then it must list again. The same
happens to a watch that starts exactly at the compacted revision: etcd still reports the change, but
no longer the previous version of the object.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/storage/etcd3/watcher.go and event.go
(parseEvent), storage/cacher/cacher.go (one watch of etcd serves all clients), cache_watcher.go
(convertToWatchEvent).
"""

from collections import deque
from typing import Any, Literal, NamedTuple

from k8sedu.etcd.api import Event, WatchCreateRequest, prefix_end
from k8sedu.kube.api.errors import ApiError, ExpiredError, InternalError
from k8sedu.kube.api.kinds import registry_key
from k8sedu.kube.api.objects.meta import ApiObject, ObjectMeta
from k8sedu.kube.apiserver.selection import Selection
from k8sedu.kube.apiserver.storage import Storage, set_resource_version

WATCH_EXPIRED = "The resourceVersion for the provided watch is too old."
MISSING_PREV_KV = 'etcd event received with PrevKv=nil (key="{}", modRevision={}, type={})'
INITIAL_EVENTS_END = "k8s.io/initial-events-end"
"""The annotation of the bookmark after the last existing object."""


class WatchEvent(NamedTuple):
    """An event for a client. `object` is the current version of the object, its last version if it
    was deleted, or the Status of an error.
    """

    type: Literal["ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR"]
    object: Any


class Link:
    """An event in the linked list of changes; it points to the next event."""

    __slots__ = ("event", "next")

    def __init__(self, event: WatchEvent | None = None) -> None:
        self.event = event
        self.next: Link | None = None


class Watch:
    """A watch over its own connection.

    Events are queued until the client receives them; a slow client loses nothing and blocks no
    other client. After an ERROR no more events arrive.
    """

    def __init__(
        self,
        storage: Storage,
        cls: type[ApiObject],
        selection: Selection,
        *,
        stream: int,
        wants_bookmarks: bool,
    ) -> None:
        self.storage = storage
        self.cls = cls
        self.selection = selection
        self.stream = stream
        self.wants_bookmarks = wants_bookmarks
        self.is_open = True
        self._bookmark_due = False
        self._ready: deque[WatchEvent] = deque()
        self._feed: ChangeFeed | None = None
        self._cursor = Link()
        """The last event that this watch has read from the shared stream."""

    def follow(self, news: ChangeFeed) -> None:
        """Receive all later changes from the shared stream, not from a separate watch of etcd."""
        self._cursor = news.read()
        self._feed = news

    def begin(self, revision: int) -> None:
        """Start the watch after this revision."""
        prefix = registry_key(self.cls, self.selection.namespace, "")
        request = WatchCreateRequest(
            prefix, prefix_end(prefix), start_revision=revision + 1, prev_kv=True
        )
        self.storage.hub.create(request, stream=self.stream)

    def tell(self, event: WatchEvent) -> None:
        """Queue an event that does not come from etcd. The client receives it before all events
        that are fetched later.
        """
        self._ready.append(event)

    def fail(self, error: ApiError) -> None:
        """End the watch with an error. The client receives the error as an event, because the
        connection is already open.
        """
        self.tell(WatchEvent("ERROR", error.status()))
        self.close()

    def close(self) -> None:
        """End the watch, and drop its queued events."""
        self.is_open = False
        self.storage.hub.close(self.stream)

    def bookmark(self) -> None:
        """Schedule a bookmark, which is sent after all earlier events."""
        self._bookmark_due = self.wants_bookmarks

    def receive(self, most: int | None = None) -> list[WatchEvent]:
        """Return the new events; if `most` is given, return at most that many."""
        ready = self._ready
        if self.is_open and (most is None or len(ready) < most):
            self._fetch_events()
        if not ready:
            return []
        count = len(ready) if most is None else min(most, len(ready))
        return [ready.popleft() for _ in range(count)]

    def _fetch_events(self) -> None:
        """Fetch new events, followed by a bookmark if one is due."""
        if self._feed is None:
            self._drain_hub()
        elif self._feed.read() is not self._cursor:
            self._read_feed(self._feed)
        if self._bookmark_due and self.is_open:
            self._bookmark_due = False
            self.tell(bookmark(self.cls, self.storage.revision))

    def _read_feed(self, feed: ChangeFeed) -> None:
        last = feed.read()
        while self._cursor is not last:
            assert self._cursor.next is not None
            self._cursor = self._cursor.next
            event = self._cursor.event
            assert event is not None
            self.tell(event)
            if event.type == "ERROR":
                self.close()

    def _drain_hub(self) -> None:
        """Fetch events from etcd. If a response did not fit into the buffer, it arrives as soon as
        there is space again.
        """
        self.storage.tell()
        hub = self.storage.hub
        hub.sync()
        while responses := hub.receive(self.stream):
            for response in responses:
                if response.canceled:
                    self.fail(ExpiredError(WATCH_EXPIRED))
                    return
                for event in response.events:
                    if _lacks_previous_version(event):
                        kv = event.kv
                        message = MISSING_PREV_KV.format(
                            kv.key.decode(), kv.mod_revision, event.type
                        )
                        self.fail(InternalError.of(message))
                        return
                    self._ready.extend(self._convert_event(event))
            hub.sync()

    def _convert_event(self, event: Event) -> list[WatchEvent]:
        """Return the events that a change causes for this selection: an object is added, modified
        or deleted, or there is no event.
        """
        new = self.storage.decode(self.cls, event.kv) if event.type == "PUT" else None
        if new is not None and self.selection.is_everything:  # the previous version does not matter
            return [WatchEvent("MODIFIED" if event.prev_kv is not None else "ADDED", new)]
        old = self.storage.decode(self.cls, event.prev_kv) if event.prev_kv is not None else None
        is_selected = new is not None and self.selection.matches(new)
        was_selected = old is not None and self.selection.matches(old)
        if is_selected:
            return [WatchEvent("MODIFIED" if was_selected else "ADDED", new)]
        if was_selected:
            assert old is not None
            return [WatchEvent("DELETED", set_resource_version(old, event.kv.mod_revision))]
        return []


class ChangeFeed:
    """All changes to the objects of one kind, in all namespaces or in one. They are read from etcd
    and evaluated once for all watches.

    The changes form a linked list, in which each watch keeps its own position. Events that all
    watches have received are no longer referenced, so they are freed.
    """

    def __init__(
        self, storage: Storage, cls: type[ApiObject], namespace: str, *, stream: int
    ) -> None:
        self.watch = Watch(storage, cls, Selection(namespace), stream=stream, wants_bookmarks=False)
        self.watch.begin(storage.revision)
        self._last = Link()
        self._revision = -1
        """The revision of the store up to which events have been read."""

    def read(self) -> Link:
        """Read new events, and return the last one."""
        storage = self.watch.storage
        revision = storage.revision
        if revision != self._revision:
            self._revision = revision
            storage.tell()
            if storage.hub.is_idle(self.watch.stream):
                return self._last
            for event in self.watch.receive():
                link = Link(event)
                self._last.next = link
                self._last = link
        return self._last


class WatchCache:
    """The shared stream of changes for each watched kind and namespace."""

    def __init__(self, storage: Storage) -> None:
        self.storage = storage
        self._feeds: dict[tuple[type[ApiObject], str], ChangeFeed] = {}
        self._streams = 0

    def of(self, cls: type[ApiObject], namespace: str = "") -> ChangeFeed:
        """Return the changes to the objects of a kind from now on, in all namespaces or in one."""
        feed = self._feeds.get((cls, namespace))
        if feed is not None:
            feed.read()
        if feed is None or not feed.watch.is_open:
            self._streams -= 1  # negative, since clients use only positive numbers
            feed = self._feeds[cls, namespace] = ChangeFeed(
                self.storage, cls, namespace, stream=self._streams
            )
        return feed


def _lacks_previous_version(event: Event) -> bool:
    """Return whether an event does not contain the previous version of the object, although there
    was one.
    """
    is_create = event.type == "PUT" and event.kv.create_revision == event.kv.mod_revision
    return event.prev_kv is None and not is_create


def bookmark(cls: type[ApiObject], revision: int, *, ends_initial: bool = False) -> WatchEvent:
    """Return a bookmark: an object that only has a version, which confirms that everything up to
    this revision has been sent.
    """
    meta = ObjectMeta(resource_version=str(revision))
    if ends_initial:
        meta = meta.evolve(annotations={INITIAL_EVENTS_END: "true"})
    return WatchEvent("BOOKMARK", cls(metadata=meta))

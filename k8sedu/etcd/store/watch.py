"""Watches: clients receive every change in order, from any revision that is not compacted.

The second tree makes this possible: its records are in the order of revisions, so reading
"everything from revision 7 onward" is a walk to the right. A watcher that starts in the past is
unsynced until this walk has caught up, and then synced: from then on, it receives one response per
transaction. If its stream is full, it becomes a victim: its events are stored separately, so that
other watchers need not wait.

This gives three guarantees. A revision is never split: all events of a transaction are in one
response (or in marked fragments). No event is lost or duplicated. After a disconnection, a client
resumes from the last revision that it received plus one; if that is compacted, it receives an error
with the revision at which it can start.

Source: etcd 3.5, server/storage/mvcc/watchable_store.go, watcher_group.go;
server/etcdserver/api/v3rpc/watch.go.
Left out: goroutines and tickers. The driver calls `notify` after each write, and `sync` and
`tick_progress` periodically.
"""

from collections import defaultdict, deque
from collections.abc import Iterator

from k8sedu.etcd.api import Event, Header, KeyValue, WatchCreateRequest, WatchResponse
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.store.ranges import Bounds, bounds
from k8sedu.etcd.store.watchers import Watcher, Watchers

type Change = tuple[Revision, KeyValue]
type Events = list[Event]

STREAM_SIZE = 128
"""Maximum number of responses that wait for a slow reader."""
BATCH_REVISIONS = 1_000
"""Maximum number of revisions per batch when history is sent."""
FRAGMENT_BYTES = 1_572_864
"""Size above which a response is split, if the watch requested fragments."""
_EVENT_OVERHEAD_BYTES = 32
"""Estimated size of an event without its key and values."""
_NO_WATCH_ID = -1
"""The ID in a response that belongs to no single watch (etcd's InvalidWatchID)."""

EMPTY_RANGE = "mvcc: watcher range is empty"
DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream"
COMPACTED = "etcdserver: mvcc: required revision has been compacted"


class WatchHub:
    """All watches on one store, by stream (connection).

    >>> store = Store()
    >>> hub = WatchHub(store)
    >>> hub.create(WatchCreateRequest("a")).created
    True
    >>> _ = store.put("a", "1")
    >>> hub.notify(store.revision)
    >>> [(event.type, event.kv.value) for response in hub.receive() for event in response.events]
    [('PUT', b'1')]
    """

    def __init__(self, store: Store, *, stream_size: int = STREAM_SIZE) -> None:
        self.store = store
        self.stream_size = stream_size
        self.watchers: dict[tuple[int, int], Watcher] = {}
        """(Stream, watch ID) → the watch."""
        self.synced = Watchers()
        self.waiting: defaultdict[int, deque[WatchResponse]] = defaultdict(deque)
        """Stream → responses that were sent but not yet received."""
        self._behind: dict[tuple[int, int], Watcher] = {}  # unsynced watchers and victims

    # -- streams -----------------------------------------------------------------------------------

    def create(self, request: WatchCreateRequest, *, stream: int = 0) -> WatchResponse:
        """Create a watch; the response contains its ID, or the reason for the rejection."""
        now = self.store.revision
        # Other requests reject an empty key. For a watch, etcd uses the smallest key instead.
        key_range = bounds(request.key or b"\0", request.range_end)
        watch_id = request.watch_id or self._find_unused_id(stream)
        if reason := self._rejection_reason(request, key_range, (stream, watch_id)):
            # An error would end the stream with all its other watches. So a rejection is an
            # ordinary response, in which the watch is created and canceled at once.
            return WatchResponse(
                Header(now), _NO_WATCH_ID, created=True, canceled=True, cancel_reason=reason
            )
        # By default, a watch reports only future changes, not the current value. A compacted
        # start is accepted for now; the watcher finds out when it tries to catch up.
        start = request.start_revision or now + 1
        group = "synced" if start > now else "unsynced"
        watcher = Watcher(watch_id, stream, request, key_range, start_revision=start, group=group)
        self.watchers[stream, watch_id] = watcher
        self._move_to_group(watcher, group)
        return WatchResponse(Header(now), watch_id, created=True)

    def cancel(self, watch_id: int, *, stream: int = 0) -> WatchResponse | None:
        """End a watch; return None if the ID does not exist."""
        watcher = self.watchers.get((stream, watch_id))
        if watcher is None:
            return None
        self._remove_watcher(watcher)
        return WatchResponse(Header(self.store.revision), watch_id, canceled=True)

    def close(self, stream: int) -> None:
        """End all watches of a connection, and drop its waiting responses."""
        for watcher in [watcher for watcher in self.watchers.values() if watcher.stream == stream]:
            self._remove_watcher(watcher)
        self.waiting.pop(stream, None)

    def receive(self, stream: int = 0, *, most: int | None = None) -> list[WatchResponse]:
        """Return the responses that were sent on a stream."""
        queue = self.waiting.get(stream)
        if not queue:
            return []
        count = len(queue) if most is None else min(most, len(queue))
        responses = [queue.popleft() for _ in range(count)]
        return [
            fragment
            for response in responses
            for fragment in self._split_response(response, stream)
        ]

    def is_idle(self, stream: int) -> bool:
        """Return whether `receive` would return nothing on this stream, even after `sync`."""
        return not self._behind and not self.waiting.get(stream)

    def _rejection_reason(
        self, request: WatchCreateRequest, key_range: Bounds, name: tuple[int, int]
    ) -> str:
        """Return why a watch cannot be created; "" if it can."""
        first, end = key_range
        if end is not None and first >= end:
            return EMPTY_RANGE
        if name in self.watchers:
            return DUPLICATE_ID
        if request.start_revision < 0 and self.store.release.refuses_negative_start:
            return COMPACTED
        return ""

    def _find_unused_id(self, stream: int) -> int:
        watch_id = 0
        while (stream, watch_id) in self.watchers:
            watch_id += 1
        return watch_id

    def _move_to_group(self, watcher: Watcher, group: str) -> None:
        name = (watcher.stream, watcher.watch_id)
        watcher.group = group
        if group == "synced":
            self._behind.pop(name, None)
            self.synced.add(watcher)
        else:
            self.synced.discard(watcher)
            self._behind[name] = watcher

    def _remove_watcher(self, watcher: Watcher) -> None:
        name = (watcher.stream, watcher.watch_id)
        self.watchers.pop(name, None)
        self._behind.pop(name, None)
        self.synced.discard(watcher)

    # -- events ------------------------------------------------------------------------------------

    def notify(self, first: int) -> None:
        """Send the transactions from this main revision to now to the synced watchers."""
        if not self.synced:
            return
        for main in range(first, self.store.revision + 1):
            header = Header(main)
            for watcher, events in self._events_by_watcher(self.changes(main, main)).items():
                # A watch that starts in the future is synced, but must not get these events.
                if watcher.min_revision <= main:
                    self._send_events(
                        watcher, header, events, next_revision=main + 1, group="synced"
                    )

    def _events_by_watcher(self, changes: list[Change]) -> dict[Watcher, Events]:
        """Return the events of one transaction for each watcher; all watchers of a key share its
        event.
        """
        events: dict[Watcher, Events] = {}
        for revision, kv in changes:
            # The previous value costs a read, so each form of the event is built only once.
            forms: dict[bool, Event] = {}
            for watcher in self.synced.of(kv.key):
                with_previous = watcher.wants_previous
                if with_previous not in forms:
                    forms[with_previous] = self._make_event(
                        revision, kv, with_previous=with_previous
                    )
                events.setdefault(watcher, []).append(forms[with_previous])
        return events

    def changes(self, first: int, last: int | None = None) -> list[Change]:
        """Return the changes of the transactions from one main revision to another; those of the
        last transaction are cached.
        """
        if self.store.news:
            revision, _ = self.store.news[0]
            if revision.main == first:
                return self.store.news
        return [(revision, record.kv) for revision, record in self.store.changes(first, last)]

    def sync(self) -> None:
        """Send history to unsynced watchers, and missed events to victims."""
        for watcher in list(self._behind.values()):
            # A victim's response is older than the history that it still needs, so it goes first.
            if watcher.unsent_response is not None:
                if not self._has_room(watcher.stream):
                    continue
                self.waiting[watcher.stream].append(watcher.unsent_response)
                watcher.unsent_response = None
            self._catch_up(watcher)

    def _catch_up(self, watcher: Watcher) -> None:
        now = self.store.revision
        if watcher.min_revision < self.store.compact_revision:
            # Skipping the compacted events would leave a silent gap, so the watch ends. If the
            # stream is full, the watcher stays until a later `sync` can tell the client.
            if self._has_room(watcher.stream):
                response = WatchResponse(
                    Header(0),
                    watcher.watch_id,
                    canceled=True,
                    compact_revision=self.store.compact_revision,
                )
                self.waiting[watcher.stream].append(response)
                self._remove_watcher(watcher)
            return
        changes, next_revision = self._read_batch(watcher)
        group = "synced" if next_revision > now else "unsynced"
        events = [
            self._make_event(revision, kv, with_previous=watcher.wants_previous)
            for revision, kv in changes
        ]
        self._send_events(watcher, Header(now), events, next_revision=next_revision, group=group)

    def _read_batch(self, watcher: Watcher) -> tuple[list[Change], int]:
        """Return the next batch of history, and the first revision after it."""
        changes: list[Change] = []
        revision_count = 0
        last_main = 0
        for revision, record in self.store.changes(max(watcher.min_revision, 0)):
            if not watcher.covers(record.kv.key):
                continue
            # The limit counts revisions, not events, so a batch never splits a transaction.
            if revision.main != last_main:
                if revision_count == BATCH_REVISIONS:
                    return changes, revision.main
                revision_count += 1
                last_main = revision.main
            changes.append((revision, record.kv))
        # After `restored`, even a watcher that starts in the future is unsynced. It must keep
        # its start.
        return changes, max(self.store.revision + 1, watcher.min_revision)

    def _make_event(self, revision: Revision, kv: KeyValue, *, with_previous: bool) -> Event:
        prev_kv = self._read_previous(revision, kv) if with_previous else None
        return Event("PUT" if kv.version else "DELETE", kv, prev_kv)

    def _read_previous(self, revision: Revision, kv: KeyValue) -> KeyValue | None:
        """Return the key as it was before a change, unless that is compacted."""
        # The two revisions are equal only for the put that created the key, which has no previous
        # value. A tombstone's `create_revision` is 0.
        if kv.create_revision < kv.mod_revision and revision.main > self.store.compact_revision:
            return self.store.at(kv.key, revision.main - 1)
        return None

    def _send_events(
        self,
        watcher: Watcher,
        header: Header,
        events: Events,
        *,
        next_revision: int,
        group: str,
    ) -> None:
        """Send the events that pass the filters, or keep these events for later if the stream is
        full.
        """
        # The watcher advances even if the stream is full: it then holds on to the response, and
        # reading these events again would duplicate them.
        watcher.min_revision = next_revision
        if watcher.filters:
            events = [event for event in events if watcher.wants(event)]
        if events:
            response = WatchResponse(header, watcher.watch_id, events=tuple(events))
            watcher.needs_progress = False
            queue = self.waiting[watcher.stream]
            if len(queue) < self.stream_size:
                queue.append(response)
            else:
                # A write never waits for a slow reader.
                watcher.unsent_response = response
                group = "victim"
        if group != watcher.group:
            self._move_to_group(watcher, group)

    def _has_room(self, stream: int) -> bool:
        return len(self.waiting.get(stream, ())) < self.stream_size

    def _split_response(self, response: WatchResponse, stream: int) -> Iterator[WatchResponse]:
        """Split a large response between events, if its watch requested that."""
        watcher = self.watchers.get((stream, response.watch_id))
        if watcher is None or not watcher.request.fragment or not response.events:
            yield response
            return
        fragment: Events = []
        size = 0
        for event in response.events:
            event_size = _EVENT_OVERHEAD_BYTES + len(event.kv.key) + len(event.kv.value)
            if event.prev_kv:
                event_size += len(event.prev_kv.value)
            # An event is never split, so one that exceeds the limit gets a fragment of its own.
            if fragment and size + event_size > FRAGMENT_BYTES:
                yield response._replace(events=tuple(fragment), fragment=True)
                fragment = []
                size = 0
            fragment.append(event)
            size += event_size
        # The `fragment` flag means "more follows", so the last fragment does not have it.
        yield response._replace(events=tuple(fragment))

    # -- progress ----------------------------------------------------------------------------------

    def progress(self, stream: int = 0) -> None:
        """Answer a progress request for a whole stream, if all its watches are synced."""
        watchers = [watcher for watcher in self.watchers.values() if watcher.stream == stream]
        # The response promises that every event up to its revision has been sent. A client that
        # resumed from there would lose the events of a watcher that is still behind.
        if all(watcher.group == "synced" for watcher in watchers):
            self.waiting[stream].append(WatchResponse(Header(self.store.revision), _NO_WATCH_ID))

    def tick_progress(self) -> None:
        """Send the current revision to idle watchers that requested it, so that they can resume
        from that revision after a disconnection.
        """
        now = self.store.revision
        for watcher in self.watchers.values():
            if not watcher.request.progress_notify:
                continue
            # If the watch starts in the future, the current revision would make its client resume
            # too early.
            is_due = (
                watcher.needs_progress
                and watcher.group == "synced"
                and watcher.start_revision <= now + 1
            )
            if is_due and self._has_room(watcher.stream):
                self.waiting[watcher.stream].append(WatchResponse(Header(now), watcher.watch_id))
            watcher.needs_progress = True

    def restored(self) -> None:
        """Make all watchers unsynced after the store was replaced by a snapshot, which may have
        skipped revisions.
        """
        for watcher in self.watchers.values():
            if watcher.group == "synced":
                self._move_to_group(watcher, "unsynced")

    def check(self) -> None:
        """Assert that every watch is in exactly one group, and that synced ones have received every
        change; O(watches x changes).
        """
        for name, watcher in self.watchers.items():
            assert (watcher.group == "synced") == (name not in self._behind)
            missed = [
                revision
                for revision, record in self.store.changes(watcher.min_revision)
                if watcher.covers(record.kv.key)
            ]
            assert watcher.group != "synced" or not missed, (
                f"the synced watch {name} did not receive {missed[:3]}"
            )
            assert (watcher.group == "victim") == (watcher.unsent_response is not None)
        assert len(self.synced) + len(self._behind) == len(self.watchers)

"""Find the watchers of a key without checking every watcher.

Watchers of single keys are in a dictionary. Watchers of ranges are sorted by the start of their
range. Each one stores the furthest end of all ranges up to its own, so a search goes left only
while a range can still include the key. Kubernetes watches prefixes that do not overlap, so the
search takes only one step.

Source: etcd 3.5, server/storage/mvcc/watcher_group.go, which uses an interval tree for this.
"""

from bisect import bisect_right

from k8sedu.etcd.api import Event, FilterType, WatchCreateRequest, WatchResponse
from k8sedu.etcd.store.ranges import Bounds


class Watcher:
    """One watch: its range, and the next revision to send.

    `group` is `synced` (it has received everything so far), `unsynced` (history must still be sent)
    or `victim` (its stream was full when there were new events).
    """

    __slots__ = (
        "bounds",
        "filters",
        "group",
        "min_revision",
        "needs_progress",
        "request",
        "start_revision",
        "stream",
        "unsent_response",
        "wants_previous",
        "watch_id",
    )

    def __init__(
        self,
        watch_id: int,
        stream: int,
        request: WatchCreateRequest,
        bounds: Bounds,
        *,
        start_revision: int,
        group: str,
    ) -> None:
        self.watch_id = watch_id
        self.stream = stream
        self.request = request
        self.bounds = bounds
        self.start_revision = start_revision
        self.min_revision = start_revision
        """The first revision that the watcher has not seen yet."""
        self.filters: frozenset[FilterType] = frozenset(request.filters)
        self.wants_previous = request.prev_kv
        self.group = group
        self.unsent_response: WatchResponse | None = None
        """The response of a victim that did not fit into its stream."""
        self.needs_progress = True
        """Whether nothing has been sent since the last progress notification, so that a new one is
        useful.
        """

    def wants(self, event: Event) -> bool:
        """Return whether the event passes the filters of the watch."""
        # A filter names the events to leave out: NOPUT or NODELETE.
        return not self.filters or f"NO{event.type}" not in self.filters

    def covers(self, key: bytes) -> bool:
        """Return whether the range of the watch includes this key."""
        first, end = self.bounds
        return first <= key and (end is None or key < end)


class Watchers:
    """All synced watchers; finding the watchers of a key costs O(log n + found) if ranges do not
    overlap.
    """

    def __init__(self) -> None:
        self._by_key: dict[bytes, dict[tuple[int, int], Watcher]] = {}
        self._ranges: dict[tuple[int, int], Watcher] = {}
        self._sorted: list[Watcher] | None = None
        """The range watchers by their first key; None after a change, until the next search."""
        self._starts: list[bytes] = []
        self._reach: list[bytes | None] = []
        """For each sorted range, the furthest end of the ranges up to it; None for no end."""

    def __bool__(self) -> bool:
        return bool(self._by_key or self._ranges)

    def __len__(self) -> int:
        return len(self._ranges) + sum(map(len, self._by_key.values()))

    def add(self, watcher: Watcher) -> None:
        """Add a watcher."""
        first, end = watcher.bounds
        name = (watcher.stream, watcher.watch_id)
        if end == first + b"\0":
            self._by_key.setdefault(first, {})[name] = watcher
        else:
            self._ranges[name] = watcher
            self._sorted = None

    def discard(self, watcher: Watcher) -> None:
        """Remove a watcher."""
        first, end = watcher.bounds
        name = (watcher.stream, watcher.watch_id)
        if end == first + b"\0":
            key_watchers = self._by_key.get(first, {})
            key_watchers.pop(name, None)
            if not key_watchers:
                self._by_key.pop(first, None)
        elif self._ranges.pop(name, None) is not None:
            self._sorted = None

    def of(self, key: bytes) -> list[Watcher]:
        """Return the watchers of a key."""
        matches = list(self._by_key[key].values()) if key in self._by_key else []
        ranges = self._sorted if self._sorted is not None else self._sort_ranges()
        # Only ranges that start at the key or before it can include the key.
        for position in reversed(range(bisect_right(self._starts, key))):
            # A range that ends too early does not stop the search: a longer one may precede it.
            furthest = self._reach[position]
            if furthest is not None and furthest <= key:
                break
            if ranges[position].covers(key):
                matches.append(ranges[position])
        return matches

    def _sort_ranges(self) -> list[Watcher]:
        ordered = sorted(self._ranges.values(), key=_sort_key)
        self._starts = []
        self._reach = []
        furthest: bytes | None = b""
        for watcher in ordered:
            first, end = watcher.bounds
            self._starts.append(first)
            furthest = None if end is None or furthest is None else max(furthest, end)
            self._reach.append(furthest)
        self._sorted = ordered
        return ordered


def _sort_key(watcher: Watcher) -> tuple[bytes, int, int]:
    first, _ = watcher.bounds
    return first, watcher.stream, watcher.watch_id

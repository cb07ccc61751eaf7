"""Informers: local copies of the cluster's objects, kept up to date with list and watch.

A controller would overload the API server if it read every object again and again. So its informer
lists the objects once, watches for changes, and keeps the objects in a cache. The controller reads
the cache and writes to the server. The cache is always slightly behind. That does no harm: the next
event corrects it, or a write fails with a conflict and is retried.

When a watch fails because its resource version is too old, the informer lists all objects again and
compares the list with the cache: an object that is only in the cache has been deleted. Its last
state is unknown, so such a deletion is marked `is_stale`.

Source: kubernetes, staging/src/k8s.io/client-go/tools/cache (reflector.go, delta_fifo.go,
shared_informer.go, store.go).
Left out: threads. `step` does one piece of work and returns its name; the caller provides the
clock.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from typing import Any, Literal, NamedTuple, cast

from k8sedu.kube.api.kinds import resource
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.watching import Watch, WatchEvent

type IndexFunction = Callable[[Any], Iterable[str]]
type SortFunction = Callable[[Any], Hashable]
"""Returns the category in which an object is counted."""
PAGE = 500


class Change[ObjectT: ApiObject](NamedTuple):
    """A change to an object, as a handler receives it."""

    type: Literal["added", "updated", "deleted", "synced"]
    """`synced` is a periodic resync: the object has not changed."""
    new: ObjectT | None
    old: ObjectT | None
    is_stale: bool = False
    """Whether the deletion was detected by a new list, so that the last state of the object is
    unknown.
    """

    @property
    def object(self) -> ObjectT:
        """Return the new object, or the old one after a deletion."""
        item = self.new if self.new is not None else self.old
        assert item is not None
        return item


type Handler[ObjectT: ApiObject] = Callable[[Change[ObjectT]], None]


class Cache[ObjectT: ApiObject]:
    """Objects by `namespace/name`, and by any number of indexes.

    >>> from k8sedu.kube.api.objects import Pod
    >>> cache = Cache(Pod, {"node": lambda pod: [pod.spec.node_name]})
    >>> cache.put(Pod.of({"metadata": {"name": "a"}, "spec": {"nodeName": "n1"}}))
    >>> [pod.name for pod in cache.by("node", "n1")], cache.by("node", "n2")
    (['a'], [])

    With `sort`, each index also counts its objects by category.

    >>> cache = Cache(Pod, {"all": lambda _: [""]}, sort=lambda pod: pod.status.phase)
    >>> cache.put(Pod.of({"metadata": {"name": "a"}, "status": {"phase": "Running"}}))
    >>> cache.count("all", "")
    Counter({'Running': 1})
    """

    def __init__(
        self,
        cls: type[ObjectT],
        indexes: Mapping[str, IndexFunction] | None = None,
        *,
        sort: SortFunction = lambda _: None,
    ) -> None:
        self.cls = cls
        self.indexes = dict(indexes or {})
        self.sort = sort
        self._objects: dict[str, ObjectT] = {}
        self._index_tables: dict[str, dict[str, dict[str, Hashable]]] = {
            name: {} for name in self.indexes
        }
        """Index → value → key → the category of that object."""
        self._values: dict[str, list[tuple[str, ...]]] = {}
        """Key → the values under which each index finds that object."""

    def __len__(self) -> int:
        return len(self._objects)

    def __iter__(self) -> Iterator[ObjectT]:
        return iter(self._objects.values())

    def get(self, key: str) -> ObjectT | None:
        """Return the object with that key, or None."""
        return self._objects.get(key)

    def beyond(self, found: Mapping[str, Any]) -> list[str]:
        """Return the keys that are in the cache but not in the argument."""
        return [key for key in self._objects if key not in found]

    def by(self, index: str, value: str) -> list[ObjectT]:
        """Return the objects that an index finds for a value; O(number of results)."""
        return [self._objects[key] for key in self._index_tables[index].get(value, ())]

    def count(self, index: str, value: str) -> Counter[Any]:
        """Return how many objects of each category an index finds."""
        return Counter(self._index_tables[index].get(value, {}).values())

    def put(self, found: ObjectT) -> ObjectT | None:
        """Store an object, and return the older version that it replaces."""
        key = found.key
        old = self._objects.get(key)
        self._objects[key] = found
        if self.indexes:
            category = self.sort(found)
            previous = self._values.get(key) or [()] * len(self.indexes)
            values = self._values[key] = [
                tuple(index_function(found)) for index_function in self.indexes.values()
            ]
            for table, new_values, old_values in zip(
                self._index_tables.values(), values, previous, strict=True
            ):
                if new_values != old_values:
                    _remove_from_index(table, old_values, key)
                for value in new_values:
                    table.setdefault(value, {})[key] = category
        return old

    def drop(self, key: str) -> None:
        """Remove an object."""
        if self._objects.pop(key, None) is not None and self.indexes:
            for table, values in zip(
                self._index_tables.values(), self._values.pop(key), strict=True
            ):
                _remove_from_index(table, values, key)

    def check(self) -> None:
        """Assert that every index contains exactly the matching objects; O(objects)."""
        for name, index_function in self.indexes.items():
            expected: dict[str, dict[str, Hashable]] = {}
            for key, item in self._objects.items():
                for value in index_function(item):
                    expected.setdefault(value, {})[key] = self.sort(item)
            assert self._index_tables[name] == expected


def _remove_from_index(
    table: dict[str, dict[str, Hashable]], values: Iterable[str], key: str
) -> None:
    """Remove an object from an index, where it is listed under these values."""
    for value in values:
        keys = table.get(value, {})
        keys.pop(key, None)
        if not keys:
            table.pop(value, None)


class Informer[ObjectT: ApiObject]:
    """A cache that keeps itself up to date and calls its handlers.

    >>> from random import Random
    >>> from k8sedu.kube.api.objects import Namespace
    >>> server = ApiServer(Random(1))
    >>> informer = Informer(server, Namespace)
    >>> heard = []
    >>> informer.handlers.append(lambda change: heard.append((change.type, change.object.name)))
    >>> informer.step(now_ms=0), len(informer.cache)
    ('listed', 4)
    >>> _ = server.create(
    ...     {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, now_ms=0
    ... )
    >>> informer.step(now_ms=0), heard[-1]
    ('heard 1', ('added', 'shop'))
    """

    def __init__(
        self,
        server: ApiServer,
        kind: type[ObjectT],
        *,
        namespace: str = "",
        label_selector: str = "",
        field_selector: str = "",
        indexes: Mapping[str, IndexFunction] | None = None,
        sort: SortFunction = lambda _: None,
        resync_ms: int = 0,
    ) -> None:
        self.server = server
        self.cls = resource(kind)
        self.cache: Cache[ObjectT] = Cache(kind, indexes, sort=sort)
        self.handlers: list[Handler[ObjectT]] = []
        self.resync_ms = resync_ms
        """The time between two resyncs, which call the handlers for every object; 0 for never."""
        self.resource_version = ""
        """The latest resource version that the cache includes."""
        self.lists = 0
        """The number of times that the informer has listed all objects."""
        self._filters: dict[str, Any] = {
            "namespace": namespace,
            "label_selector": label_selector,
            "field_selector": field_selector,
        }
        self._watch: Watch | None = None
        self._synced_ms = 0

    @property
    def has_synced(self) -> bool:
        """Return whether the first list has arrived. Before that, a controller would mistake a
        missing object for a deleted one.
        """
        return self.lists > 0

    def step(self, *, now_ms: int) -> str:
        """Do one piece of work and return its name: `listed`, `heard n`, `expired`, `resynced`,
        or an empty string.
        """
        if self._watch is None:
            self._list_and_watch()
            self._synced_ms = now_ms
            return "listed"
        events = self._watch.receive()
        if events:
            return self._apply_events(events)
        if self.resync_ms and now_ms - self._synced_ms >= self.resync_ms:
            self._synced_ms = now_ms
            for item in list(self.cache):
                self._notify_handlers(Change("synced", item, item))
            return "resynced"
        return ""

    def run(self, *, now_ms: int) -> None:
        """Call `step` until there is nothing left to do."""
        while self.step(now_ms=now_ms):
            pass

    def break_off(self) -> None:
        """Close the watch; the next step resumes it from the last known version."""
        if self._watch is not None:
            self._watch.close()
            self._open_watch()

    def _open_watch(self) -> None:
        self._watch = self.server.watch(
            self.cls, resource_version=self.resource_version, allow_bookmarks=True, **self._filters
        )

    def _list_and_watch(self) -> None:
        """List the objects in pages, compare them with the cache, and start a watch."""
        pages: list[Any] = [self.server.list(self.cls, limit=PAGE, **self._filters)]
        while pages[-1].continue_:
            pages.append(
                self.server.list(
                    self.cls, limit=PAGE, continue_=pages[-1].continue_, **self._filters
                )
            )
        items = {item.key: cast(ObjectT, item) for page in pages for item in page.items}
        self.resource_version = pages[0].resource_version
        self.lists += 1
        self._open_watch()
        for key in self.cache.beyond(items):
            old = self.cache.get(key)
            self.cache.drop(key)
            self._notify_handlers(Change("deleted", None, old, is_stale=True))
        for api_object in items.values():
            self._store_object(api_object)

    def _store_object(self, new: ObjectT) -> None:
        """Store a new or changed object."""
        old = self.cache.put(new)
        if old is None or old.metadata.resource_version != new.metadata.resource_version:
            self._notify_handlers(Change("updated" if old is not None else "added", new, old))

    def _apply_events(self, events: list[WatchEvent]) -> str:
        for event in events:
            if event.type == "ERROR":
                self._watch = None
                return "expired"
            item = event.object
            self.resource_version = item.metadata.resource_version
            if event.type == "DELETED":
                self.cache.drop(item.key)
                self._notify_handlers(Change("deleted", None, item))
            elif event.type != "BOOKMARK":
                self._store_object(item)
        return f"heard {len(events)}"

    def _notify_handlers(self, change: Change[ObjectT]) -> None:
        for handler in self.handlers:
            handler(change)

"""Stores objects in etcd: each object has one key, its value is JSON, and the key's revision is the
object's version.

The API server has no state of its own. Even `resourceVersion` is not stored: it is the etcd
revision of the key's last write, and it is added when the object is read. So versions of different
objects can be compared, since they come from one counter. And "write only if it has not changed" is
one etcd transaction: *if the key still has that revision, put*.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/storage/etcd3/store.go.
Left out: the protobuf encoding of values (the real server also stores custom resources as JSON),
and encryption.
"""

import json
from bisect import bisect_left
from collections import OrderedDict
from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import contextmanager
from functools import lru_cache
from json import encoder
from json.encoder import encode_basestring
from typing import Any, cast

from k8sedu.etcd.api import (
    Compare,
    DeleteRangeRequest,
    KeyValue,
    PutRequest,
    TxnRequest,
    prefix_end,
)
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.store.watch import WatchHub
from k8sedu.kube.api.fields import Value, shallow
from k8sedu.kube.api.kinds import registry_key
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.releases import ETCD

MAX_PAST_VERSIONS = 4096
"""Number of older object versions that are cached until all watches have received them; the real
server has a watch cache for this.
"""
SNAPSHOTS = 4
"""Number of lists that are cached while clients read them in pages."""


def _build_json_writer() -> Callable[[Any], str]:
    """Return the function that writes values as JSON.

    `JSONEncoder.encode` creates a new encoder in C for each call, which takes as long as a small
    object. So this function creates one encoder and keeps it, if this Python has the C encoder.
    """
    make_encoder: Any = getattr(encoder, "c_make_encoder", None)
    if make_encoder is None:
        return json.JSONEncoder(
            separators=(",", ":"), ensure_ascii=False, check_circular=False, default=shallow
        ).encode
    # the arguments: markers, default, encoder, indent, two separators, sort_keys, skipkeys,
    # allow_nan
    settings = (None, shallow, encode_basestring, None, ":", ",", False, False, True)
    write = make_encoder(*settings)
    return lambda value: "".join(write(value, 0))


_to_json = _build_json_writer()
ETCD_RELEASE = ETCD
"""The API server gets a current etcd even under older defaults. Before 3.5.16, a watch that starts
at the compacted revision would miss a deletion at that revision.
"""


class Storage:
    """Reads and writes the objects in an etcd store.

    >>> from k8sedu.kube.api.objects import ConfigMap
    >>> storage = Storage()
    >>> made = storage.create(
    ...     ConfigMap.of({"metadata": {"name": "a", "namespace": "default"}, "data": {"x": "1"}})
    ... )
    >>> made.metadata.resource_version, storage.store.get("/registry/configmaps/default/a").value
    ('2', b'{"metadata":{"name":"a","namespace":"default"},"data":{"x":"1"}}')
    >>> storage.replace(made, made.evolve(data={"x": "2"})).metadata.resource_version
    '3'
    >>> storage.replace(made, made.evolve(data={"x": "3"})) is None
    True

    Decoded objects are cached by key and revision, so a list only decodes what has changed; O(log
    keys) for each request. If nothing in a list has changed, the same tuple is returned; O(1).
    """

    def __init__(self, store: Store | None = None) -> None:
        self.store = store if store is not None else Store(release=ETCD_RELEASE)
        self.hub = WatchHub(self.store)
        self._notified_revision = self.store.revision
        self._decoded: dict[bytes, tuple[int, ApiObject]] = {}
        """Key → the latest revision that was decoded, and its object."""
        self._past = OrderedDict[tuple[bytes, int], ApiObject]()
        """The previous version of each object in the last `MAX_PAST_VERSIONS` changes, by key and
        revision. Watches need these versions.
        """
        self._lists: dict[bytes, tuple[ApiObject, ...]] = {}
        self._lists_revision = self.store.revision
        """The revision up to which `_lists` matches the store."""
        self._snapshots: dict[tuple[bytes, int], tuple[list[bytes], tuple[KeyValue, ...]]] = {}
        self._is_trial = False

    @contextmanager
    def trial(self) -> Iterator[None]:
        """Return a context in which writes return their usual results, but do not change
        anything.
        """
        self._is_trial = True
        try:
            yield
        finally:
            self._is_trial = False

    @property
    def revision(self) -> int:
        """The current revision of the store."""
        return self.store.revision

    def get[ObjectT: ApiObject](
        self, cls: type[ObjectT], namespace: str, name: str
    ) -> ObjectT | None:
        """Return the current version of an object, or None."""
        kv = self.store.get(registry_key(cls, namespace, name))
        return self.decode(cls, kv) if kv is not None else None

    def first_version(self, found: ApiObject) -> int:
        """Return the revision at which an object was created, or 0 if it does not exist."""
        kv = self.store.get(_build_key(found))
        return kv.create_revision if kv is not None else 0

    def deletion(self, found: ApiObject) -> int:
        """Return the revision at which an object was deleted, if that happened after this version
        of it; otherwise 0.
        """
        first_revision = int(found.metadata.resource_version) + 1
        key = _build_key(found)
        if first_revision <= self.store.compact_revision:
            return 0
        changes = (kv for _, kv in self.hub.changes(first_revision))
        return next((kv.mod_revision for kv in changes if kv.key == key and not kv.version), 0)

    def all[ObjectT: ApiObject](
        self, cls: type[ObjectT], namespace: str = ""
    ) -> tuple[ObjectT, ...]:
        """Return all current objects of a kind, sorted by name. If a namespace is given, return
        only the objects in it.
        """
        kind: Any = cls
        prefix = _build_prefix(kind, namespace)
        if self.store.revision > self._lists_revision:
            self._forget_changed_lists()
        cached: Any = self._lists.get(prefix)
        if cached is None:
            cached = self._lists[prefix] = tuple(
                [self.decode(cls, kv) for kv in self.store.find(prefix, prefix_end(prefix))]
            )
        objects: tuple[ObjectT, ...] = cached
        return objects

    def _forget_changed_lists(self) -> None:
        """Remove the cached lists whose keys have changed, even if a different program wrote the
        keys.
        """
        first_revision = self._lists_revision + 1
        self._lists_revision = self.store.revision
        if (
            first_revision <= self.store.compact_revision
        ):  # the record of a deletion may have been compacted
            self._lists.clear()
            return
        for folder in sorted(
            {kv.key.rpartition(b"/")[0] for _, kv in self.hub.changes(first_revision)}
        ):
            # the folder is the namespace's; its parent is the kind's
            self._lists.pop(folder + b"/", None)
            self._lists.pop(folder.rpartition(b"/")[0] + b"/", None)

    def create[ObjectT: ApiObject](self, found: ObjectT) -> ObjectT | None:
        """Store a new object. Return None if the key already exists."""
        key = _build_key(found)
        return self._put_if(found, Compare(key, "VERSION", "EQUAL", version=0), key)

    def replace[ObjectT: ApiObject](self, old: ObjectT, new: ObjectT) -> ObjectT | None:
        """Replace the version that was read. Return None if it is no longer the current one."""
        key = _build_key(old)
        return self._put_if(new, _compare_revision(old, key), key)

    def delete(self, old: ApiObject) -> int | None:
        """Delete the version that was read, and return the revision. Return None if it is no longer
        the current one.
        """
        if self._is_trial:
            return self.revision
        key = _build_key(old)
        request = TxnRequest((_compare_revision(old, key),), (DeleteRangeRequest(key),))
        response = self.store.txn(request)
        if not response.succeeded:
            return None
        self._remember_past(self._decoded.pop(key, None), key)
        self.tell()
        return response.header.revision

    def _put_if[ObjectT: ApiObject](
        self, api_object: ObjectT, compare: Compare, key: bytes
    ) -> ObjectT | None:
        if self._is_trial:
            return api_object
        response = self.store.txn(
            TxnRequest((compare,), (PutRequest(key, self.encode(api_object)),))
        )
        if not response.succeeded:
            return None
        written = set_resource_version(api_object, response.header.revision)
        self._remember_past(self._decoded.get(key), key)
        self._decoded[key] = (response.header.revision, written)
        self.tell()
        return written

    def _remember_past(self, cached: tuple[int, ApiObject] | None, key: bytes) -> None:
        if cached is not None:
            revision, api_object = cached
            self._past[key, revision] = api_object
            if len(self._past) > MAX_PAST_VERSIONS:
                self._past.popitem(last=False)

    def restore(self, left: Mapping[bytes, bytes]) -> None:
        """Write earlier values back to their keys."""
        for key, value in left.items():
            self.store.txn(TxnRequest((), (PutRequest(key, value),)))
        self.tell()

    def page(
        self, prefix: str, *, start: str = "", limit: int = 0, revision: int = 0
    ) -> tuple[tuple[KeyValue, ...], int]:
        """Return the keys with a prefix, starting at `start`, as of a revision, and the total
        number of keys from there on.

        etcd counts to the end of the range for every page. So its response is cached while a client
        reads the pages, as in the real server since 1.34 (KEP-4988): a list of n keys in pages
        costs O(n), not O(n²).

        Raises:
            CompactedError: that revision has been compacted.
        """
        end = prefix_end(prefix)
        if not limit:
            response = self.store.range(prefix + start, end, revision=revision)
            return response.kvs, response.count
        # raise an error if that revision has been compacted
        self.store.range(prefix, revision=revision)
        read_revision = revision or self.store.revision
        key = (prefix.encode(), read_revision)
        # Reinserting a snapshot moves it to the end, so the least recently used one is evicted.
        snapshot = self._snapshots.pop(key, None)
        if snapshot is None:
            snapshot = _index_snapshot(self.store.range(prefix, end, revision=read_revision).kvs)
        keys, kvs = self._snapshots[key] = snapshot
        while len(self._snapshots) > SNAPSHOTS:
            del self._snapshots[next(iter(self._snapshots))]
        offset = bisect_left(keys, (prefix + start).encode())
        return kvs[offset : offset + limit], len(kvs) - offset

    def decode[ObjectT: ApiObject](self, cls: type[ObjectT], kv: KeyValue) -> ObjectT:
        """Return the object that is stored under a key."""
        cached_revision, cached_object = self._decoded.get(kv.key, (-1, None))
        if cached_revision == kv.mod_revision:
            return cast(ObjectT, cached_object)
        past = self._past.get((kv.key, kv.mod_revision))
        if past is not None:
            return cast(ObjectT, past)
        api_object = self.read(cls, kv)
        if cached_revision < kv.mod_revision:
            self._decoded[kv.key] = (kv.mod_revision, api_object)
        return api_object

    def encode(self, found: ApiObject) -> bytes:
        """Return the value that is stored for an object."""
        return encode(found)

    def read[ObjectT: ApiObject](self, cls: type[ObjectT], kv: KeyValue) -> ObjectT:
        """Parse a stored value."""
        document: dict[str, Any] = json.loads(kv.value)
        return set_resource_version(
            cls.of({"apiVersion": cls.API_VERSION, "kind": cls.KIND, **document}), kv.mod_revision
        )

    def tell(self) -> None:
        """Notify the watches of all writes, including writes by other programs."""
        if self.store.revision > self._notified_revision:
            self.hub.notify(self._notified_revision + 1)
            self._notified_revision = self.store.revision

    def check(self) -> None:
        """Assert that the cache matches the store; O(objects)."""
        self.store.check()
        self.hub.check()
        for key, (revision, api_object) in self._decoded.items():
            kv = self.store.get(key)
            assert kv is None or kv.mod_revision > revision or kv.value == encode(api_object), (
                f"{key!r} differs between cache and store"
            )
            assert api_object.metadata.resource_version == str(revision)
        if self._lists_revision != self.store.revision:
            return  # the next read drops the outdated lists
        for prefix, cached_list in self._lists.items():
            kvs = self.store.find(prefix, prefix_end(prefix))
            stored_versions = [str(kv.mod_revision) for kv in kvs]
            cached_versions = [api_object.metadata.resource_version for api_object in cached_list]
            assert stored_versions == cached_versions, f"{prefix!r} has changed"


def encode(found: ApiObject) -> bytes:
    """Encode an object as the value of its key. The version and the kind are left out, because the
    key's revision and path contain them.
    """
    parts = shallow(found)
    parts.pop("apiVersion", None)
    parts.pop("kind", None)
    if "metadata" in parts:
        parts["metadata"] = shallow(found.metadata)
        parts["metadata"].pop("resourceVersion", None)
    if "spec" not in parts:
        return _to_json(parts).encode()
    texts = []
    for name, part in parts.items():
        text = _encode_part(part) if isinstance(part, Value) else _to_json(part)
        texts.append(f"{encode_basestring(name)}:{text}")
    return f"{{{','.join(texts)}}}".encode()


@memoized
def _encode_part(part: Value) -> str:
    """Return the JSON of a spec or a status; most writes change only one of them."""
    return _to_json(part)


@lru_cache(maxsize=4096)
def _build_prefix(cls: Hashable, namespace: str) -> bytes:
    return registry_key(cast("type[ApiObject]", cls), namespace, "").encode()


def _index_snapshot(kvs: tuple[KeyValue, ...]) -> tuple[list[bytes], tuple[KeyValue, ...]]:
    return [kv.key for kv in kvs], kvs


def set_resource_version[ObjectT: ApiObject](api_object: ObjectT, revision: int) -> ObjectT:
    """Return the object with a revision as its version."""
    return api_object.replace(
        "metadata", api_object.metadata.replace("resource_version", str(revision))
    )


def _compare_revision(old: ApiObject, key: bytes) -> Compare:
    """Return the condition that the key still has the version that was read."""
    return Compare(
        key,
        target="MOD",
        result="EQUAL",
        version=0,
        create_revision=0,
        mod_revision=int(old.metadata.resource_version),
    )


def _build_key(api_object: ApiObject) -> bytes:
    return registry_key(type(api_object), api_object.namespace, api_object.name).encode()

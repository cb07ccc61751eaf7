"""The garbage collector: it deletes objects whose owners have all been deleted.

The ReplicaSet controller does not delete the Pods of a deleted ReplicaSet, and the Deployment
controller does not delete the ReplicaSets of a deleted Deployment. Instead, each object refers to
its owners by UID. The garbage collector watches all kinds, maintains a graph of owners and
dependents, and deletes dependents whose owners no longer exist. References use UIDs because a new
ReplicaSet with the same name is a different object.

There are three deletion policies. *Background*: the owner is deleted immediately, and its
dependents afterwards. *Foreground*: the owner is marked as being deleted, and a finalizer keeps it
until the dependents that block it are gone. *Orphan*: the dependents lose their owner reference and
are kept. A namespace does not own its objects: `controllers.namespace` deletes them.

Source: kubernetes, pkg/controller/garbagecollector/garbagecollector.go (attemptToDeleteItem,
processDeletingDependentsItem, attemptToOrphanWorker), graph_builder.go.
Left out: kinds that are added while the collector runs; a served cluster restarts it.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Any

from k8sedu.kube.api.errors import ConflictError, NotFoundError
from k8sedu.kube.api.kinds import KINDS, group
from k8sedu.kube.api.objects.cluster import Event
from k8sedu.kube.api.objects.meta import ApiObject, OwnerReference
from k8sedu.kube.apiserver.deletion import FOREGROUND, ORPHAN
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop

KEPT_KINDS = [cls for cls in KINDS.values() if cls is not Event]
"""All kinds except events, which expire by themselves and have no owners."""


class GarbageCollector:
    """The graph of owners and dependents, and the queue of objects to check.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> owner = server.create(
    ...     {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "owner"}}, now_ms=0
    ... )
    >>> reference = {
    ...     "apiVersion": "v1",
    ...     "kind": "ConfigMap",
    ...     "name": "owner",
    ...     "uid": owner.metadata.uid,
    ... }
    >>> meta = {"name": "owned", "ownerReferences": [reference]}
    >>> _ = server.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta}, now_ms=0)
    >>> collector = GarbageCollector(server)
    >>> (
    ...     collector.run(now_ms=0),
    ...     server.delete("configmaps", "owner", now_ms=1) and collector.run(now_ms=1),
    ... )
    ([], ['delete configmaps default/owned (Background)'])

    An event costs O(owners of the object), and a deletion costs O(its dependents).

    Args:
        server: the API server.
        more_kinds: returns the kinds to watch in addition to the modeled ones, such as custom
            resources.
        kinds: the modeled kinds to watch. A cluster with few kinds of objects starts faster with
            fewer.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        more_kinds: Callable[[], Iterable[type[ApiObject]]] = tuple,
        kinds: Iterable[type[ApiObject]] = KEPT_KINDS,
    ) -> None:
        self.server = server
        self.classes: dict[tuple[str, str], type[ApiObject]] = {}
        self.known: dict[str, ApiObject] = {}
        """UID → the last known version of the object."""
        self.dependents: dict[str, dict[str, None]] = {}
        """UID of an owner → UIDs of the objects that refer to it, even if the owner does not exist.
        """
        self.loop = Loop(self.sync, *map(self.informer, [*kinds, *more_kinds()]))
        self.queue = self.loop.queue

    def informer(self, cls: type[ApiObject]) -> Informer[Any]:
        """Return an informer that adds the objects of a kind to the graph."""
        self.classes[group(cls), cls.KIND] = cls
        informer = Informer(self.server, cls)
        informer.handlers.append(self._on_change)
        return informer

    # -- event handlers ----------------------------------------------------------------------------

    def _on_change(self, change: Change[Any]) -> None:
        if change.old is not None and (
            change.new is None or change.new.metadata.uid != change.old.metadata.uid
        ):
            self._remove_from_graph(change.old)
        if change.new is not None:
            self._update_graph(change.new, change.old)

    def _update_graph(self, new: ApiObject, old: ApiObject | None) -> None:
        uid = new.metadata.uid
        self.known[uid] = new
        old_owners = (
            {owner.uid for owner in old.metadata.owner_references} if old is not None else set()
        )
        new_owners = {owner.uid for owner in new.metadata.owner_references}
        for owner in sorted(old_owners - new_owners):
            self._remove_edge(owner, uid)
        for owner in sorted(new_owners):
            self.dependents.setdefault(owner, {})[uid] = None
        # nothing else affects garbage collection
        if old is None or old_owners != new_owners or _deletion_state(new) != _deletion_state(old):
            self.queue.add(uid)
        for owner in sorted(new_owners | old_owners):
            if owner in self.known and self.known[owner].metadata.deletion_timestamp:
                self.queue.add(owner)

    def _remove_from_graph(self, old: ApiObject) -> None:
        uid = old.metadata.uid
        self.known.pop(uid, None)
        for owner in old.metadata.owner_references:
            self._remove_edge(owner.uid, uid)
            self.queue.add(owner.uid)
        for dependent in self.dependents.get(uid, {}):
            self.queue.add(dependent)

    def _remove_edge(self, owner: str, dependent: str) -> None:
        dependents = self.dependents.get(owner, {})
        dependents.pop(dependent, None)
        if not dependents:
            self.dependents.pop(owner, None)

    # -- reconciliation ----------------------------------------------------------------------------

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    def sync(self, uid: str, now_ms: int) -> Iterator[str]:
        """Check one object, and delete it if its owners are gone. If it no longer exists, do
        nothing.
        """
        try:
            yield from self._process_object(uid, now_ms)
        except NotFoundError:
            return

    def _process_object(self, uid: str, now_ms: int) -> Iterator[str]:
        api_object = self.known.get(uid)
        if api_object is None:
            return
        meta = api_object.metadata
        if meta.deletion_timestamp:
            if ORPHAN in meta.finalizers:
                yield from self._orphan_dependents(api_object)
            elif FOREGROUND in meta.finalizers:
                yield from self._wait_for_dependents(api_object, now_ms)
            return
        if meta.owner_references:
            yield from self._attempt_to_delete(api_object, now_ms)

    def _attempt_to_delete(self, api_object: ApiObject, now_ms: int) -> Iterator[str]:
        """Keep an object that has owners, remove its references to deleted owners, or delete it."""
        references = api_object.metadata.owner_references
        live_owners = [owner for owner in references if self._is_owner_alive(api_object, owner)]
        waiting_owners = [
            owner for owner in references if self._is_owner_waiting(api_object, owner)
        ]
        if live_owners:
            deleted_owners = [owner for owner in references if owner not in live_owners]
            if deleted_owners:
                yield self._remove_owner_references(
                    api_object, [owner.uid for owner in deleted_owners]
                )
        elif waiting_owners and (children := self._list_dependents(api_object)):
            if any(map(_waits_for_dependents, children)):  # probably a cycle of owners
                yield self._unblock_owners(api_object)
            yield self._delete_object(api_object, "Foreground", now_ms)
        else:
            yield self._delete_object(api_object, "Background", now_ms)

    def _find_owner(self, api_object: ApiObject, reference: OwnerReference) -> ApiObject | None:
        """Return the owner if it exists. An owner in another namespace does not count."""
        owner = self.known.get(reference.uid) or self._fetch_owner(api_object, reference)
        if owner is None or (owner.NAMESPACED and owner.namespace != api_object.namespace):
            return None
        is_same_kind = reference.kind == owner.KIND and _api_group(owner.API_VERSION) == _api_group(
            reference.api_version
        )
        return owner if is_same_kind and owner.name == reference.name else None

    def _fetch_owner(self, api_object: ApiObject, reference: OwnerReference) -> ApiObject | None:
        """Read an owner that is not in the graph. Each kind has its own watch, so the collector may
        see a dependent before its owner.
        """
        cls = self.classes.get((_api_group(reference.api_version), reference.kind))
        if cls is None:
            return None
        try:
            owner: ApiObject = self.server.get(cls, reference.name, namespace=api_object.namespace)
        except NotFoundError:
            return None
        return owner if owner.metadata.uid == reference.uid else None

    def _is_owner_waiting(self, api_object: ApiObject, reference: OwnerReference) -> bool:
        owner = self._find_owner(api_object, reference)
        return owner is not None and _waits_for_dependents(owner)

    def _is_owner_alive(self, api_object: ApiObject, reference: OwnerReference) -> bool:
        """Return whether the owner exists and is not waiting for its dependents' deletion."""
        exists = self._find_owner(api_object, reference) is not None
        return exists and not self._is_owner_waiting(api_object, reference)

    def _list_dependents(self, api_object: ApiObject) -> list[ApiObject]:
        return [
            self.known[uid]
            for uid in self.dependents.get(api_object.metadata.uid, {})
            if uid in self.known
        ]

    def _wait_for_dependents(self, api_object: ApiObject, now_ms: int) -> Iterator[str]:
        """Remove the finalizer of an owner with foreground deletion once no dependent blocks it."""
        children = self._list_dependents(api_object)
        blocking = [
            child
            for child in children
            if any(_blocks_deletion(owner, api_object) for owner in child.metadata.owner_references)
        ]
        if not blocking:
            yield self._drop_finalizer(api_object, FOREGROUND)
        for child in blocking:
            if not child.metadata.deletion_timestamp:
                yield from self._attempt_to_delete(child, now_ms)

    def _orphan_dependents(self, api_object: ApiObject) -> Iterator[str]:
        for child in self._list_dependents(api_object):
            yield self._remove_owner_references(child, [api_object.metadata.uid])
        yield self._drop_finalizer(api_object, ORPHAN)

    # -- writing -----------------------------------------------------------------------------------

    def _delete_object(self, api_object: ApiObject, policy: Any, now_ms: int) -> str:
        if ORPHAN in api_object.metadata.finalizers:
            policy = "Orphan"
        elif FOREGROUND in api_object.metadata.finalizers:
            policy = "Foreground"
        uid = api_object.metadata.uid
        deleted = self.server.delete(
            type(api_object),
            api_object.name,
            namespace=api_object.namespace,
            propagation=policy,
            uid=uid,
            now_ms=now_ms,
        )
        # The watch will confirm the deletion, but until then the object must not be deleted again.
        self.known[uid] = deleted
        return f"delete {api_object.RESOURCE} {api_object.key} ({policy})"

    def _remove_owner_references(self, api_object: ApiObject, uids: list[str]) -> str:
        fresh = self._fetch_latest(api_object)
        owners = tuple(owner for owner in fresh.metadata.owner_references if owner.uid not in uids)
        self.server.update(fresh.evolve(metadata=fresh.metadata.evolve(owner_references=owners)))
        return f"cut {api_object.RESOURCE} {api_object.key}"

    def _unblock_owners(self, api_object: ApiObject) -> str:
        """Allow the owners of an object to be deleted before the object itself."""
        fresh = self._fetch_latest(api_object)
        owners = tuple(
            owner.evolve(block_owner_deletion=False) for owner in fresh.metadata.owner_references
        )
        metadata = fresh.metadata.evolve(owner_references=owners)
        self.known[fresh.metadata.uid] = self.server.update(fresh.evolve(metadata=metadata))
        return f"unblock the owners of {api_object.RESOURCE} {api_object.key}"

    def _drop_finalizer(self, api_object: ApiObject, finalizer: str) -> str:
        fresh = self._fetch_latest(api_object)
        finalizers = tuple(other for other in fresh.metadata.finalizers if other != finalizer)
        self.server.update(fresh.evolve(metadata=fresh.metadata.evolve(finalizers=finalizers)))
        return f"release {api_object.RESOURCE} {api_object.key} ({finalizer})"

    def _fetch_latest(self, api_object: ApiObject) -> ApiObject:
        """Read the current version of an object from the API server. Raise an error if a different
        object now has this name.
        """
        fresh = self.server.get(type(api_object), api_object.name, namespace=api_object.namespace)
        if fresh.metadata.uid != api_object.metadata.uid:
            raise ConflictError.of(
                type(api_object), api_object.name, "it is a different object with the same name"
            )
        return fresh

    def check(self) -> None:
        """Assert that the graph matches the known objects; O(objects)."""
        expected: dict[str, set[str]] = {}
        for uid, node in self.known.items():
            for owner in node.metadata.owner_references:
                expected.setdefault(owner.uid, set()).add(uid)
        assert {uid: set(dependents) for uid, dependents in self.dependents.items()} == expected
        self.queue.check()


def _api_group(api_version: str) -> str:
    return api_version.rpartition("/")[0]


def _waits_for_dependents(api_object: ApiObject) -> bool:
    """Return whether an object is deleted in the foreground, after its dependents."""
    meta = api_object.metadata
    return bool(meta.deletion_timestamp) and FOREGROUND in meta.finalizers


def _deletion_state(api_object: ApiObject) -> tuple[object, ...]:
    """Return whether an object is being deleted, and its finalizers."""
    return api_object.metadata.deletion_timestamp, api_object.metadata.finalizers


def _blocks_deletion(owner: OwnerReference, api_object: ApiObject) -> bool:
    return owner.uid == api_object.metadata.uid and bool(owner.block_owner_deletion)

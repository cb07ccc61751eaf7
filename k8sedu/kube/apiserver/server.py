"""The API server: the only access to etcd. It validates, completes and stores objects, and notifies
watching clients.

The server does not start Pods or decide where they run. It stores objects, and notifies clients of
changes. Controllers, the scheduler and the kubelets do everything else: they read and write objects
here. They rely on three rules:

- *Versions.* Each object has the etcd revision of its last change. If a client writes back an
  object that has changed in the meantime, it gets a conflict, and must read the object and decide
  again.
- *Lists and watches.* A list is a snapshot of one revision, and a watch continues from there, so a
  client receives every change exactly once.
- *Spec and status.* Different clients write the desired state and the actual state, through
  different endpoints.

A method whose result depends on the time has the argument `now_ms`. Names and UIDs come from the
server's random stream. So the same calls create the same objects on every machine.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/registry/generic/registry/store.go; API
concepts.
Left out: authentication, authorization, webhooks, and server-side apply, which `handler` adds.
"""

from collections.abc import Mapping
from random import Random
from typing import Any, Literal, cast, overload

from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.api.errors import (
    AlreadyExistsError,
    BadRequestError,
    ConflictError,
    NotFoundError,
    ServerTimeoutError,
)
from k8sedu.kube.api.kinds import KINDS, Kinds, registry_key
from k8sedu.kube.api.names import generate_random_name
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver import admission, deletion
from k8sedu.kube.apiserver.bodies import check_same_object, patch_object, raise_if_invalid, taken
from k8sedu.kube.apiserver.capacity import CapacityCheck
from k8sedu.kube.apiserver.deletion import (
    Deletion,
    Propagation,
    check_preconditions,
    is_ready_for_removal,
    mark_for_deletion,
)
from k8sedu.kube.apiserver.eviction import evict
from k8sedu.kube.apiserver.listing import Listing, Token, list_page, revision_of
from k8sedu.kube.apiserver.selection import select
from k8sedu.kube.apiserver.services.addresses import ServiceAddresses, preserve_allocations
from k8sedu.kube.apiserver.storage import Storage, set_resource_version
from k8sedu.kube.apiserver.strategy import (
    bind_to_node,
    prepare_for_create,
    prepare_for_status_update,
    prepare_for_update,
    set_initial_status,
)
from k8sedu.kube.apiserver.subresources import Subresource, apply_allowed_changes
from k8sedu.kube.apiserver.watching import Watch, WatchCache, WatchEvent, bookmark
from k8sedu.kube.validation.custom_resources import (
    DEFINITION,
    mark_established,
    refresh_definition_status,
)
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of, problems_of_status, problems_of_update

NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system")
CLASSES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
"""The PriorityClasses that exist in every cluster → their values."""
GENERATED_TRIES = 8
type PatchType = Literal["strategic", "merge", "json"]


class ApiServer:
    """An API server that stores its objects in etcd.

    >>> server = ApiServer(Random(7))
    >>> spec = {"containers": [{"name": "c", "image": "nginx"}]}
    >>> pod = server.create(
    ...     {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}, now_ms=0
    ... )
    >>> watch = server.watch("pods", resource_version=pod.metadata.resource_version)
    >>> newer = server.patch("pods", "web", {"metadata": {"labels": {"app": "web"}}})
    >>> [(event.type, dict(event.object.labels)) for event in watch.receive()]
    [('MODIFIED', {'app': 'web'})]
    >>> server.update(pod.evolve(metadata=pod.metadata.evolve(labels={"app": "db"})))
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.errors.ConflictError: Operation cannot be fulfilled on pods "web": the object
    has been modified; please apply …

    A request on one object costs O(log objects), a list O(objects in the result); a watch costs
    only the changes.
    """

    def __init__(
        self,
        rng: Random,
        *,
        store: Store | Storage | None = None,
        now_ms: int = 0,
        addresses: ServiceAddresses | None = None,
        kinds: Kinds | None = None,
    ) -> None:
        self.rng = rng
        self.kinds = kinds or Kinds()
        self.storage = store if isinstance(store, Storage) else Storage(store)
        self.addresses = addresses or ServiceAddresses()
        """The cluster IPs and node ports, and which Services use them."""
        self.policy: admission.AdmissionPolicy | None = None
        """The policies and webhooks that review every write, if there are any."""
        self.capacity: CapacityCheck | None = None
        self.watches: dict[int, Watch] = {}
        self._streams = 0
        self.news = WatchCache(self.storage)
        if self.storage.get(Namespace, "", "default") is None:
            self._create_initial_objects(now_ms)
        self.addresses.learn(self.list(Service).items)

    def _create_initial_objects(self, now_ms: int) -> None:
        for name in NAMESPACES:
            self.create(
                {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}, now_ms=now_ms
            )
        for name, value in CLASSES.items():
            priority_class = {
                "apiVersion": "scheduling.k8s.io/v1",
                "kind": "PriorityClass",
                "metadata": {"name": name},
                "value": value,
            }
            self.create(priority_class, now_ms=now_ms)

    @property
    def resource_version(self) -> str:
        """The current version of all objects: the revision of the store."""
        return str(self.storage.revision)

    # -- reading -----------------------------------------------------------------------------------

    @overload
    def get[ObjectT: ApiObject](
        self,
        kind: type[ObjectT],
        name: str,
        *,
        namespace: str = "default",
        resource_version: str = "",
    ) -> ObjectT: ...
    @overload
    def get(
        self, kind: str, name: str, *, namespace: str = "default", resource_version: str = ""
    ) -> Any: ...
    def get(
        self, kind: Any, name: str, *, namespace: str = "default", resource_version: str = ""
    ) -> Any:
        """Return an object. `resource_version` is the oldest acceptable version of the store.

        Raises:
            NotFoundError: the object does not exist.
            ServerTimeoutError: the store has not reached that version yet.
        """
        cls = self.kinds.resource(kind)
        revision_of(resource_version, self.storage.revision)
        stored = self.storage.get(cls, namespace, name)
        if stored is None:
            raise NotFoundError.of(cls, name)
        return stored

    @overload
    def list[ObjectT: ApiObject](
        self, kind: type[ObjectT], *, namespace: str = "", **options: Any
    ) -> Listing[ObjectT]: ...
    @overload
    def list(self, kind: str, *, namespace: str = "", **options: Any) -> Listing[Any]: ...
    def list(  # type: ignore[misc]  # the overloads omit the options
        self,
        kind: Any,
        *,
        namespace: str = "",
        label_selector: str = "",
        field_selector: str = "",
        limit: int = 0,
        continue_: str = "",
        resource_version: str = "",
        resource_version_match: Literal["", "Exact", "NotOlderThan"] = "",
    ) -> Listing[Any]:
        """Return all selected objects, as of one revision.

        Args:
            kind: class or name.
            namespace: only objects of this namespace; all if it is empty.
            label_selector: only objects with these labels.
            field_selector: only objects with these fields.
            limit: the maximum number of objects; the result has a token for the rest.
            continue_: the token from an earlier result.
            resource_version: the oldest acceptable version, or with
                `resource_version_match="Exact"` the exact one.
            resource_version_match: `Exact` or `NotOlderThan`.

        Raises:
            BadRequestError: a selector, version or token is not valid.
            ExpiredError: that version has been compacted.
        """
        cls = self.kinds.resource(kind)
        selection = select(
            cls, namespace=namespace, label_selector=label_selector, field_selector=field_selector
        )
        if continue_ and resource_version not in {"", "0"}:
            raise BadRequestError("specifying resource version is not allowed when using continue")
        revision = revision_of(resource_version, self.storage.revision)
        is_paged_snapshot = limit and resource_version_match != "NotOlderThan"
        exact_revision = revision if resource_version_match == "Exact" or is_paged_snapshot else 0
        token = Token.decoded(continue_) if continue_ else None
        return list_page(
            self.storage, cls, selection, limit=limit, token=token, revision=exact_revision
        )

    def watch(
        self,
        kind: type[ApiObject] | str,
        *,
        namespace: str = "",
        label_selector: str = "",
        field_selector: str = "",
        resource_version: str = "",
        allow_bookmarks: bool = False,
        send_initial_events: bool = False,
    ) -> Watch:
        """Return a watch for every change after `resource_version`. Without one, the existing
        objects come first, as if they had just been added.

        If the version has been compacted, or is in the future, the watch delivers an ERROR event,
        because the connection is already open.

        Raises:
            BadRequestError: a selector is not valid.
        """
        cls = self.kinds.resource(kind)
        selection = select(
            cls, namespace=namespace, label_selector=label_selector, field_selector=field_selector
        )
        self._streams += 1
        watch = Watch(
            self.storage, cls, selection, stream=self._streams, wants_bookmarks=allow_bookmarks
        )
        self.watches = {stream: other for stream, other in self.watches.items() if other.is_open}
        self.watches[self._streams] = watch
        from_now = resource_version in {"", "0"} or send_initial_events
        try:
            revision = revision_of(resource_version, self.storage.revision)
        except ServerTimeoutError as error:
            watch.fail(error)
            return watch
        if from_now:
            self._send_initial_events(watch, with_bookmark=send_initial_events and allow_bookmarks)
        if selection.is_everything and (from_now or revision == self.storage.revision):
            watch.follow(self.news.of(cls, selection.namespace))
        else:
            watch.begin(self.storage.revision if from_now else revision)
        return watch

    def _send_initial_events(self, watch: Watch, *, with_bookmark: bool) -> None:
        for api_object in list_page(self.storage, watch.cls, watch.selection).items:
            watch.tell(WatchEvent("ADDED", api_object))
        if with_bookmark:
            watch.tell(bookmark(watch.cls, self.storage.revision, ends_initial=True))

    def send_bookmarks(self) -> None:
        """Schedule a bookmark for every watch that requested them; the real server does this about
        once a minute.
        """
        for watch in self.watches.values():
            watch.bookmark()

    def compact(self, resource_version: str = "") -> None:
        """Compact the history before a version (by default the current one); the real server does
        this every five minutes.
        """
        self.storage.tell()
        self.storage.store.compact(int(resource_version or self.storage.revision))

    # -- writing -----------------------------------------------------------------------------------

    @overload
    def create[ObjectT: ApiObject](
        self, found: ObjectT, *, namespace: str = "", now_ms: int
    ) -> ObjectT: ...
    @overload
    def create(self, found: Mapping[str, Any], *, namespace: str = "", now_ms: int) -> Any: ...
    def create(self, found: Any, *, namespace: str = "", now_ms: int) -> Any:
        """Validate, complete and store a new object.

        Raises:
            AlreadyExistsError: the name is already used.
            InvalidError: validation fails.
            NotFoundError: the object's namespace does not exist.
            ForbiddenError: admission control rejects the object.
            BadRequestError: the object cannot be parsed.
        """
        new = taken(found, namespace, kinds=self.kinds)
        cls = type(new)
        meta = new.metadata
        if meta.resource_version:
            raise BadRequestError("resourceVersion should not be set on objects to be created")
        if meta.generate_name and not meta.name:
            new = new.evolve(metadata=meta.evolve(name=self._generate_unused_name(new)))
        completed = prepare_for_create(with_defaults(new), rng=self.rng, now_ms=now_ms)
        completed = set_initial_status(admission.run_mutating_plugins(self.storage, completed))
        completed = self._run_mutating_webhooks("CREATE", completed, None)
        raise_if_invalid(completed, problems_of(completed))
        if self.policy is not None:
            self.policy(self, "CREATE", completed, None)
        quotas = admission.run_validating_plugins(self.storage, completed)
        if existing := self.storage.get(cls, completed.namespace, completed.name):
            raise AlreadyExistsError.of(
                cls, completed.name, is_leaving=bool(existing.metadata.deletion_timestamp)
            )
        if self.capacity is not None:
            self.capacity.admit(completed, None)
        if isinstance(completed, Service):
            completed = self.addresses.allocate_for_create(completed, rng=self.rng)
        for quota in quotas:
            self.storage.replace(quota, quota)
        if cls.BUILT_IN == DEFINITION:
            completed = cls.of(mark_established(completed.document(), now_ms=now_ms))
        stored = self.storage.create(completed)
        if stored is None:
            raise AlreadyExistsError.of(cls, completed.name)
        self._define_kinds(cls)
        return stored

    def _define_kinds(self, cls: type[ApiObject]) -> None:
        """If a CustomResourceDefinition was written, update the custom kinds that the server
        serves.
        """
        if cls.BUILT_IN == DEFINITION:
            self.kinds.define(self.storage.all(cls))

    def _run_mutating_webhooks[ObjectT: ApiObject](
        self, operation: str, new: ObjectT, old: ApiObject | None, subresource: str = ""
    ) -> ObjectT:
        """Return the new object with the changes that webhooks have made."""
        if self.policy is None:
            return new
        mutated = admission.adapt_to_subresources(self.policy).mutated(
            self, operation, new, old, subresource
        )
        return new if mutated is new else with_defaults(cast(ObjectT, mutated))

    def _generate_unused_name(self, new: ApiObject) -> str:
        """Return an unused name that begins with the object's `generateName`."""
        for _ in range(GENERATED_TRIES):
            name = generate_random_name(new.metadata.generate_name, self.rng)
            if self.storage.get(type(new), new.namespace, name) is None:
                break
        return name

    @overload
    def update[ObjectT: ApiObject](
        self, found: ObjectT, *, namespace: str = "", subresource: Subresource = ""
    ) -> ObjectT: ...
    @overload
    def update(
        self, found: Mapping[str, Any], *, namespace: str = "", subresource: Subresource = ""
    ) -> Any: ...
    def update(self, found: Any, *, namespace: str = "", subresource: Subresource = "") -> Any:
        """Store a changed object, except for its status. A Pod's subresource allows changes of
        fields that are otherwise immutable.

        If the object has a `resourceVersion`, the update succeeds only if that is still the current
        version. Without a `resourceVersion`, the update replaces any version.

        Raises:
            ConflictError: the object has changed since the client read it.
            NotFoundError: the object does not exist.
            InvalidError: validation fails, or an immutable field has changed.
            BadRequestError: the object cannot be parsed.
        """
        new = taken(found, namespace, self._find_stored(found), kinds=self.kinds)
        return self._store_change(new, status=False, subresource=subresource)

    def update_status[ObjectT: ApiObject](self, found: ObjectT) -> ObjectT:
        """Store only the new status of an object.

        Raises:
            ConflictError: the object has changed since the client read it.
            NotFoundError: the object does not exist, or its kind has no status subresource.
        """
        new = taken(found, "", self._find_stored(found), kinds=self.kinds)
        return cast(ObjectT, self._store_change(new, status=True))

    def patch(
        self,
        kind: type[ApiObject] | str,
        name: str,
        patch: Any,
        *,
        namespace: str = "default",
        type: PatchType = "strategic",  # noqa: A002 (kubectl's word)
        subresource: Subresource = "",
    ) -> Any:
        """Change part of an object with one of three patch types.

        Raises:
            ConflictError: the patch names a version that is no longer the current one.
            NotFoundError, InvalidError, BadRequestError: as for an update.
        """
        cls = self.kinds.resource(kind)
        old = self.get(cls, name, namespace=namespace)
        new = patch_object(cls, old, patch, type)
        return self._store_change(new, status=subresource == "status", subresource=subresource)

    def _find_stored(self, body: Any) -> ApiObject | None:
        """Return the stored version of an object that a client sends back, or None."""
        if not isinstance(body, ApiObject):
            return None
        return self.storage.get(type(body), body.namespace, body.name)

    def _store_change(
        self, new: ApiObject, *, status: bool, subresource: Subresource = ""
    ) -> ApiObject:
        """Check a change, and replace the stored object if the change is allowed."""
        cls = type(new)
        meta = new.metadata
        if status and "status" not in cls.SUBRESOURCES:
            raise NotFoundError("the server could not find the requested resource")
        old = self.get(cls, meta.name, namespace=meta.namespace)
        check_same_object(cls, {"uid": meta.uid, "resourceVersion": meta.resource_version}, old)
        new = prepare_for_status_update(new, old) if status else prepare_for_update(new, old)
        if isinstance(new, Service) and isinstance(old, Service) and not status:
            new = preserve_allocations(new, old)
        if new == old:
            return old
        if status:
            raise_if_invalid(new, problems_of_status(new, old))
        else:
            new = self._run_mutating_webhooks("UPDATE", new, old, subresource)
            allowed = apply_allowed_changes(new, old, subresource)
            raise_if_invalid(new, problems_of_update(new, allowed))
        if self.policy is not None:
            target = "status" if status else subresource
            admission.adapt_to_subresources(self.policy)(self, "UPDATE", new, old, target)
        if not status:
            admission.admit_update(self.storage, new, old)
            if self.capacity is not None:
                self.capacity.admit(new, old)
        return self._commit_change(new, old, status=status)

    def _commit_change(self, new: ApiObject, old: ApiObject, *, status: bool) -> ApiObject:
        """Write an admitted change, or remove the object if nothing delays its deletion now."""
        cls = type(new)
        if is_ready_for_removal(new):
            return self._remove_object(old, new)
        if isinstance(new, Service) and isinstance(old, Service):
            new = self.addresses.allocate_for_update(new, old, rng=self.rng)
        if cls.BUILT_IN == DEFINITION and not status:
            new = cls.of(refresh_definition_status(new.document()))
        stored = self.storage.replace(old, new)
        if stored is None:
            raise ConflictError.of(cls, old.name)
        self._define_kinds(cls)
        return stored

    # -- deleting ----------------------------------------------------------------------------------

    def delete(
        self,
        kind: type[ApiObject] | str,
        name: str,
        *,
        namespace: str = "default",
        propagation: Propagation | None = None,
        grace_period_s: int | None = None,
        uid: str = "",
        resource_version: str = "",
        now_ms: int,
    ) -> Any:
        """Delete an object, or mark it for deletion if a finalizer or a grace period delays it.
        Return its last state.

        Args:
            kind: class or name.
            name: the object's name.
            namespace: the object's namespace.
            propagation: what happens to the objects that it owns. By default, the policy of an
                earlier delete still applies; if there was none, they are deleted in the background,
                but the Pods of a Job or a ReplicationController stay.
            grace_period_s: seconds for a Pod's containers to terminate; by default the value in its
                spec, otherwise 30.
            uid: delete the object only if it has this UID, and not a later one with the same name.
            resource_version: delete the object only if this is still its version.
            now_ms: the time.

        Raises:
            NotFoundError: the object does not exist.
            ConflictError: the object's UID or version differs.
        """
        cls = self.kinds.resource(kind)
        old = self.get(cls, name, namespace=namespace)
        check_preconditions(old, uid=uid, resource_version=resource_version)
        if self.policy is not None:
            self.policy(self, "DELETE", None, old)
        protected = deletion.add_cleanup_finalizer(self, old)
        new = mark_for_deletion(protected, Deletion(propagation, grace_period_s), now_ms=now_ms)
        if new is None:
            return self._remove_object(old, old)
        stored = self.storage.replace(old, new) if new is not old else old
        return (
            self._remove_object(stored, stored)
            if stored is not None and is_ready_for_removal(stored)
            else stored
        )

    def delete_collection(
        self,
        kind: type[ApiObject] | str,
        *,
        namespace: str = "default",
        now_ms: int,
        **options: Any,
    ) -> int:
        """Delete all selected objects, and return their number."""
        items = self.list(self.kinds.resource(kind), namespace=namespace, **options).items
        for item in items:
            self.delete(type(item), item.name, namespace=item.namespace, now_ms=now_ms)
        return len(items)

    def finalize_namespace(self, name: str) -> None:
        """Remove the finalizer of a terminating namespace that is empty.

        Raises:
            ConflictError: the namespace is not being deleted.
        """
        old = self.get(Namespace, name, namespace="")
        if not old.metadata.deletion_timestamp:
            raise ConflictError.of(Namespace, name, "it is not being deleted")
        new = old.evolve(spec=old.spec.without("finalizers"))
        if is_ready_for_removal(new):
            self._remove_object(old, new)
        else:
            self.storage.replace(old, new)

    def _remove_object[ObjectT: ApiObject](self, old: ObjectT, final_state: ObjectT) -> ObjectT:
        revision = self.storage.delete(old)
        if revision is None:
            raise ConflictError.of(type(old), old.name)
        if isinstance(old, Service):
            self.addresses.take_back(old)
        self._define_kinds(type(old))
        deletion.finish_cleanup(self, type(old))
        return set_resource_version(final_state, revision)

    # -- binding -----------------------------------------------------------------------------------

    def bind(
        self, name: str, node: str, *, namespace: str = "default", uid: str = "", now_ms: int
    ) -> Pod:
        """Assign a Pod to a node. Only this request can assign a Pod, and only once for each Pod.

        Raises:
            ConflictError: the Pod already has a node, is being deleted, or has a different UID.
            NotFoundError: the Pod does not exist.
        """
        old = self.get(Pod, name, namespace=namespace)
        check_same_object(Pod, {"uid": uid}, old)
        stored = self.storage.replace(old, bind_to_node(old, node, now_ms=now_ms))
        assert stored is not None, "no other write can happen between the read and the write"
        return stored

    def evict(self, name: str, *, namespace: str = "default", now_ms: int, **options: Any) -> Pod:
        """Delete a Pod if its disruption budget allows it; see `eviction.evict`."""
        return evict(self, name, namespace=namespace, now_ms=now_ms, **options)

    def check(self) -> None:
        """Assert that the cache matches the store, and that every stored object is valid;
        O(objects).
        """
        self.storage.check()
        for cls in KINDS.values():
            kvs, _ = self.storage.page(registry_key(cls, "", ""))
            for kv in kvs:
                stored = self.storage.decode(cls, kv)
                expected_key = registry_key(cls, stored.namespace, stored.name).encode()
                assert expected_key == kv.key, f"{kv.key!r} holds {stored.key}"
                assert problems_of(stored) == [], f"{stored.key} is stored and invalid"
                assert not is_ready_for_removal(stored), f"{stored.key} should be gone"

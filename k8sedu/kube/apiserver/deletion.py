"""Deletion: a request that finalizers and grace periods can delay.

Without them, a delete removes the object's key from etcd at once. A *finalizer* is the name of a
controller that must clean up first: the object gets a deletion timestamp and stays until its list
of finalizers is empty. A *grace period* gives a Pod's containers time to terminate: the Pod stays
until its node reports that they have terminated, or until it is deleted with a grace period of 0.
Even then the Pod is marked before it is removed, so a watch receives two changes.

The propagation policy applies to the objects that the deleted object owns. They are deleted after
it (background) or before it (foreground), or they stay without an owner (orphan). The server only
records the policy as a finalizer; the garbage collector does the work.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/registry/generic/registry/store.go (Delete),
rest/delete.go, pod strategy (CheckGracefulDelete); garbage collection: KEP-0009
"foregroundDeletion", "orphan".
"""

from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

from k8sedu.kube.api.errors import ConflictError, ForbiddenError, InvalidError, unsupported
from k8sedu.kube.api.kinds import group, qualified
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject, ObjectMeta
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.apiserver.bodies import check_same_object
from k8sedu.kube.validation.custom_resources import CLEANUP, DEFINITION
from k8sedu.kube.validation.validation import SYSTEM_PRIORITIES

type Propagation = Literal["Background", "Foreground", "Orphan"]
FOREGROUND = "foregroundDeletion"
ORPHAN = "orphan"
GARBAGE_FINALIZERS = frozenset((FOREGROUND, ORPHAN))
"""The finalizers that the garbage collector removes."""
POLICY_FINALIZERS: dict[str, tuple[str, ...]] = {
    "Background": (),
    "Foreground": (FOREGROUND,),
    "Orphan": (ORPHAN,),
}
POLICIES = ("Foreground", "Background", "Orphan")
OLDER_POLICIES: Mapping[str, Propagation] = {"true": "Orphan", "false": "Background"}
"""The value of the older option `orphanDependents` → the propagation policy that it means."""
ORPHANING = frozenset(("Job", "ReplicationController"))
"""The kinds that are older than the garbage collector. By default, their Pods stay."""
IMMORTAL = frozenset(("default", "kube-system", "kube-public"))
"""Namespaces that cannot be deleted."""


class Deletion(NamedTuple):
    """The options of a delete request."""

    propagation: Propagation | None = None
    grace_period_s: int | None = None
    """Seconds for the containers to terminate; None for the value in the Pod's spec."""


def check_preconditions(found: ApiObject, *, uid: str, resource_version: str) -> None:
    """Check that a delete request refers to the stored object. An empty UID or version matches
    every object.

    >>> check_preconditions(
    ...     Pod(metadata=ObjectMeta(name="web", uid="u2")), uid="u1", resource_version=""
    ... )
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.errors.ConflictError: Operation cannot be fulfilled on Pod "web": the UID in the
    precondition (u1) does not match the UID in record (u2). The object might have been deleted and
    then recreated

    Raises:
        ConflictError: its UID or version differs.
    """
    cls = type(found)
    meta = found.metadata
    if isinstance(found, Namespace):  # checked later than for other kinds, as in an update
        check_same_object(cls, {"uid": uid, "resourceVersion": resource_version}, found)
        return
    for name, expected, stored, likely_cause in (
        ("UID", uid, meta.uid, "deleted and then recreated"),
        ("ResourceVersion", resource_version, meta.resource_version, "modified"),
    ):
        if expected and expected != stored:
            kind = f"{cls.KIND}.{group(cls)}" if group(cls) else cls.KIND
            details = {"name": found.name, "group": group(cls), "kind": cls.KIND}
            details = {key: value for key, value in details.items() if value}
            raise ConflictError(
                f'Operation cannot be fulfilled on {kind} "{found.name}": the {name} in the'
                f" precondition ({expected}) does not match the {name} in record ({stored}). The"
                f" object might have been {likely_cause}",
                details=details,
            )


def mark_for_deletion[ObjectT: ApiObject](
    api_object: ObjectT, deletion: Deletion, *, now_ms: int
) -> ObjectT | None:
    """Return the object marked for deletion, or None if it can be removed at once.

    Raises:
        ForbiddenError: every cluster needs this namespace or priority class.
    """
    if isinstance(api_object, Namespace) and api_object.name in IMMORTAL:
        raise ForbiddenError.of(Namespace, api_object.name, "this namespace may not be deleted")
    if api_object.BUILT_IN == "PriorityClass" and api_object.name in SYSTEM_PRIORITIES:
        reason = "this is a system priority class and cannot be deleted"
        raise ForbiddenError.of(type(api_object), api_object.name, reason)
    propagation = deletion.propagation or _default_propagation(api_object)
    finalizers = policy_finalizers(api_object.metadata, propagation)
    grace_period_s = choose_grace_period_s(api_object, deletion.grace_period_s)
    if (
        not finalizers
        and not grace_period_s
        and not _has_namespace_finalizer(api_object)
        and not isinstance(api_object, Pod)
    ):
        return None
    meta = api_object.metadata
    # An empty list of finalizers is left out, even if the manifest has spelled it out.
    if finalizers != meta.finalizers or (not finalizers and meta.gives("finalizers")):
        meta = meta.evolve(finalizers=finalizers) if finalizers else meta.without("finalizers")
    if not _shortens_grace_period(meta, grace_period_s):
        # The object is already marked, and its deadline stays.
        has_changed = finalizers != api_object.metadata.finalizers
        return api_object.evolve(metadata=meta) if has_changed else api_object
    grace_start_ms = now_ms
    if meta.deletion_timestamp:
        # The timestamp is the end of the old grace period. The new one counts from the same start.
        grace_start_ms = to_ms(meta.deletion_timestamp) - 1000 * (
            meta.deletion_grace_period_seconds or 0
        )
    deadline = to_text(grace_start_ms + 1000 * grace_period_s)
    changes: dict[str, Any] = {"deletion_timestamp": deadline}
    if meta.generation and not meta.deletion_timestamp:
        changes["generation"] = meta.generation + 1
    if not isinstance(api_object, Namespace):
        changes["deletion_grace_period_seconds"] = grace_period_s
    return _set_terminating_phase(api_object.replace("metadata", meta.evolve(**changes)))


def requested_propagation(options: Mapping[str, Any]) -> Propagation | None:
    """Return the policy in the options of a delete; None for the default of the kind.

    Raises:
        InvalidError: there is no such policy.
    """
    orphans = str(options.get("orphanDependents", "")).lower()
    policy: Propagation | None = options.get("propagationPolicy") or OLDER_POLICIES.get(orphans)
    if policy is not None and policy not in POLICIES:
        problem = unsupported("propagationPolicy", policy, (*POLICIES, "nil"))
        raise InvalidError.of_kind("DeleteOptions", "meta.k8s.io", "", [problem])
    return policy


def _default_propagation(api_object: ApiObject) -> Propagation | None:
    """Return the policy for a delete that names none; None if the object's finalizers decide."""
    existing_policies = GARBAGE_FINALIZERS.intersection(api_object.metadata.finalizers)
    return "Orphan" if api_object.BUILT_IN in ORPHANING and not existing_policies else None


def policy_finalizers(meta: ObjectMeta, propagation: Propagation | None) -> tuple[str, ...]:
    """Return the finalizers of an object after a delete with this policy. Without a policy, the
    finalizers of earlier deletes stay.
    """
    if propagation is None:
        return meta.finalizers
    others = tuple(
        finalizer for finalizer in meta.finalizers if finalizer not in GARBAGE_FINALIZERS
    )
    return others + POLICY_FINALIZERS[propagation]


def choose_grace_period_s(api_object: ApiObject, requested_s: int | None) -> int:
    """Return the grace period of a delete in seconds: the requested one, or the one in the Pod's
    spec. The grace period is 0 if the Pod has no node or has terminated.

    >>> (
    ...     choose_grace_period_s(Pod.of({"spec": {"nodeName": "n1"}}), None),
    ...     choose_grace_period_s(Pod(), 30),
    ... )
    (30, 0)
    >>> choose_grace_period_s(
    ...     Pod.of({"spec": {"nodeName": "n1", "terminationGracePeriodSeconds": 0}}), None
    ... )
    0
    """
    if (
        not isinstance(api_object, Pod)
        or not api_object.spec.node_name
        or api_object.status.phase in {"Failed", "Succeeded"}
    ):
        return 0
    period_s = (
        api_object.spec.termination_grace_period_seconds if requested_s is None else requested_s
    )
    # Kubernetes turns a negative period into the shortest one that does not force the deletion.
    return 1 if period_s < 0 else period_s


def is_ready_for_removal(api_object: ApiObject) -> bool:
    """Return whether the object is marked for deletion, and nothing delays the deletion now."""
    meta = api_object.metadata
    return (
        bool(meta.deletion_timestamp)
        and not meta.finalizers
        and not meta.deletion_grace_period_seconds
        and not _has_namespace_finalizer(api_object)
    )


def _has_namespace_finalizer(api_object: ApiObject) -> bool:
    """Return whether a namespace still has its finalizer `kubernetes`. The namespace controller
    removes it when the namespace is empty.
    """
    return isinstance(api_object, Namespace) and bool(api_object.spec.finalizers)


def _shortens_grace_period(meta: ObjectMeta, grace_period_s: int) -> bool:
    """Return whether a delete sets a new deadline. The first one always does; a later one can only
    shorten the grace period.
    """
    return not meta.deletion_timestamp or grace_period_s < (meta.deletion_grace_period_seconds or 0)


def _set_terminating_phase[ObjectT: ApiObject](api_object: ObjectT) -> ObjectT:
    if isinstance(api_object, Namespace):
        return api_object.evolve(status=api_object.status.evolve(phase="Terminating"))
    return api_object


def delete_objects_of(
    server: Any, definition: ApiObject, *, uid: str = "", resource_version: str = "", now_ms: int
) -> None:
    """Delete all custom resources of a definition that is about to be deleted. For any other
    object, do nothing.

    Raises:
        ConflictError: the definition will not be deleted, because its UID or version differs.
    """
    if definition.BUILT_IN == DEFINITION:
        check_preconditions(definition, uid=uid, resource_version=resource_version)
        for cls in server.kinds.defined_by(definition.metadata.uid):
            server.delete_collection(cls, namespace="", now_ms=now_ms)


def add_cleanup_finalizer[ObjectT: ApiObject](server: Any, api_object: ObjectT) -> ObjectT:
    """Add a finalizer to a CustomResourceDefinition if some of its objects are terminating."""
    meta = api_object.metadata
    if (
        api_object.BUILT_IN != DEFINITION
        or CLEANUP in meta.finalizers
        or not _has_terminating_objects(server, api_object)
    ):
        return api_object
    return api_object.evolve(metadata=meta.evolve(finalizers=(*meta.finalizers, CLEANUP)))


def finish_cleanup(server: Any, cls: type[ApiObject]) -> None:
    """Release the deleted definition of a kind once its last object is gone."""
    definition = _find_terminating_definition(server, cls)
    if definition is not None and not _has_terminating_objects(server, definition):
        other_finalizers = tuple(name for name in definition.metadata.finalizers if name != CLEANUP)
        server.update(
            definition.evolve(metadata=definition.metadata.evolve(finalizers=other_finalizers))
        )


def check_defined(server: Any, new: ApiObject) -> None:
    """Check that the kind of a new object is not about to disappear.

    Raises:
        ForbiddenError: its definition is being deleted.
    """
    if _find_terminating_definition(server, type(new)) is not None:
        reason = "create not allowed while custom resource definition is terminating"
        raise ForbiddenError.of(type(new), new.name, reason)


def _has_terminating_objects(server: Any, definition: ApiObject) -> bool:
    kinds = server.kinds.defined_by(definition.metadata.uid)
    return any(
        custom_resource.metadata.deletion_timestamp
        for cls in kinds
        for custom_resource in server.storage.all(cls)
    )


def _find_terminating_definition(server: Any, cls: type[ApiObject]) -> ApiObject | None:
    kind = server.kinds.of("apiextensions.k8s.io/v1", DEFINITION) if cls.IS_CUSTOM else None
    definition: ApiObject | None = server.storage.get(kind, "", qualified(cls)) if kind else None
    return definition if definition is not None and definition.metadata.deletion_timestamp else None

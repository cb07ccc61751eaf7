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

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal, NamedTuple, TypeAlias, TypeVar

from k8sedu.kube.api.errors import ConflictError, ForbiddenError, InvalidError, unsupported
from k8sedu.kube.api.kinds import group, qualified
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject, ObjectMeta
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.apiserver.bodies import same_object
from k8sedu.kube.validation.custom_resources import CLEANUP, DEFINITION
from k8sedu.kube.validation.validation import SYSTEM_PRIORITIES

ObjectT = TypeVar("ObjectT", bound=ApiObject)
Propagation: TypeAlias = Literal["Background", "Foreground", "Orphan"]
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
        same_object(cls, {"uid": uid, "resourceVersion": resource_version}, found)
        return
    for name, wanted, stored, happened in (
        ("UID", uid, meta.uid, "deleted and then recreated"),
        ("ResourceVersion", resource_version, meta.resource_version, "modified"),
    ):
        if wanted and wanted != stored:
            kind = f"{cls.KIND}.{group(cls)}" if group(cls) else cls.KIND
            details = {"name": found.name, "group": group(cls), "kind": cls.KIND}
            details = {part: value for part, value in details.items() if value}
            raise ConflictError(
                f'Operation cannot be fulfilled on {kind} "{found.name}": the {name} in the'
                f" precondition ({wanted}) does not match the {name} in record ({stored}). The"
                f" object might have been {happened}",
                details=details,
            )


def marked(found: ObjectT, deletion: Deletion, *, now_ms: int) -> ObjectT | None:
    """Return the object marked for deletion, or None if it can be removed at once.

    Raises:
        ForbiddenError: every cluster needs this namespace or priority class.
    """
    if isinstance(found, Namespace) and found.name in IMMORTAL:
        raise ForbiddenError.of(Namespace, found.name, "this namespace may not be deleted")
    if found.BUILT_IN == "PriorityClass" and found.name in SYSTEM_PRIORITIES:
        why = "this is a system priority class and cannot be deleted"
        raise ForbiddenError.of(type(found), found.name, why)
    propagation = deletion.propagation or _default_propagation(found)
    finalizers = policy_finalizers(found.metadata, propagation)
    grace = grace_s(found, deletion.grace_period_s)
    if not finalizers and not grace and not _is_full(found) and not isinstance(found, Pod):
        return None
    meta = found.metadata
    if finalizers != meta.finalizers or (not finalizers and meta.gives("finalizers")):
        meta = meta.evolve(finalizers=finalizers) if finalizers else meta.without("finalizers")
    if not _goes_sooner(meta, grace):
        has_changed = finalizers != found.metadata.finalizers
        return found.evolve(metadata=meta) if has_changed else found
    since_ms = now_ms
    if meta.deletion_timestamp:
        # The timestamp is the end of the old grace period. The new one counts from the same start.
        since_ms = to_ms(meta.deletion_timestamp) - 1000 * (meta.deletion_grace_period_seconds or 0)
    stamp = to_text(since_ms + 1000 * grace)
    changes: dict[str, Any] = {"deletion_timestamp": stamp}
    if meta.generation and not meta.deletion_timestamp:
        changes["generation"] = meta.generation + 1
    if not isinstance(found, Namespace):
        changes["deletion_grace_period_seconds"] = grace
    return _terminating(found.replace("metadata", meta.evolve(**changes)))


def requested_propagation(options: Mapping[str, Any]) -> Propagation | None:
    """Return the policy in the options of a delete; None for the default of the kind.

    Raises:
        InvalidError: there is no such policy.
    """
    orphans = str(options.get("orphanDependents", "")).lower()
    policy: Propagation | None = options.get("propagationPolicy") or OLDER_POLICIES.get(orphans)
    if policy is not None and policy not in POLICIES:
        why = unsupported("propagationPolicy", policy, (*POLICIES, "nil"))
        raise InvalidError.of_kind("DeleteOptions", "meta.k8s.io", "", [why])
    return policy


def _default_propagation(found: ApiObject) -> Propagation | None:
    """Return the policy for a delete that names none; None if the object's finalizers decide."""
    is_decided = GARBAGE_FINALIZERS.intersection(found.metadata.finalizers)
    return "Orphan" if found.BUILT_IN in ORPHANING and not is_decided else None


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


def grace_s(found: ApiObject, asked: int | None) -> int:
    """Return the grace period of a delete in seconds: the requested one, or the one in the Pod's
    spec. The grace period is 0 if the Pod has no node or has terminated.

    >>> grace_s(Pod.of({"spec": {"nodeName": "n1"}}), None), grace_s(Pod(), 30)
    (30, 0)
    >>> grace_s(Pod.of({"spec": {"nodeName": "n1", "terminationGracePeriodSeconds": 0}}), None)
    0
    """
    if (
        not isinstance(found, Pod)
        or not found.spec.node_name
        or found.status.phase in {"Failed", "Succeeded"}
    ):
        return 0
    period = found.spec.termination_grace_period_seconds if asked is None else asked
    return 1 if period < 0 else period


def is_gone(found: ApiObject) -> bool:
    """Return whether the object is marked for deletion, and nothing delays the deletion now."""
    meta = found.metadata
    return (
        bool(meta.deletion_timestamp)
        and not meta.finalizers
        and not meta.deletion_grace_period_seconds
        and not _is_full(found)
    )


def _is_full(found: ApiObject) -> bool:
    """Return whether a namespace still has its finalizer `kubernetes`. The namespace controller
    removes it when the namespace is empty.
    """
    return isinstance(found, Namespace) and bool(found.spec.finalizers)


def _goes_sooner(meta: ObjectMeta, grace: int) -> bool:
    """Return whether a delete shortens the remaining grace period. A later delete can only shorten
    it.
    """
    return not meta.deletion_timestamp or grace < (meta.deletion_grace_period_seconds or 0)


def _terminating(found: ObjectT) -> ObjectT:
    if isinstance(found, Namespace):
        return found.evolve(status=found.status.evolve(phase="Terminating"))
    return found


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


def with_cleanup(server: Any, found: ObjectT) -> ObjectT:
    """Add a finalizer to a CustomResourceDefinition if some of its objects are terminating."""
    meta = found.metadata
    if found.BUILT_IN != DEFINITION or CLEANUP in meta.finalizers or not _must_wait(server, found):
        return found
    return found.evolve(metadata=meta.evolve(finalizers=(*meta.finalizers, CLEANUP)))


def finish_cleanup(server: Any, cls: type[ApiObject]) -> None:
    """Release the deleted definition of a kind once its last object is gone."""
    definition = _deleted_definition(server, cls)
    if definition is not None and not _must_wait(server, definition):
        others = tuple(name for name in definition.metadata.finalizers if name != CLEANUP)
        server.update(definition.evolve(metadata=definition.metadata.evolve(finalizers=others)))


def check_defined(server: Any, new: ApiObject) -> None:
    """Check that the kind of a new object is not about to disappear.

    Raises:
        ForbiddenError: its definition is being deleted.
    """
    if _deleted_definition(server, type(new)) is not None:
        why = "create not allowed while custom resource definition is terminating"
        raise ForbiddenError.of(type(new), new.name, why)


def _must_wait(server: Any, definition: ApiObject) -> bool:
    kinds = server.kinds.defined_by(definition.metadata.uid)
    return any(
        item.metadata.deletion_timestamp for cls in kinds for item in server.storage.all(cls)
    )


def _deleted_definition(server: Any, cls: type[ApiObject]) -> ApiObject | None:
    kind = server.kinds.of("apiextensions.k8s.io/v1", DEFINITION) if cls.IS_CUSTOM else None
    found: ApiObject | None = server.storage.get(kind, "", qualified(cls)) if kind else None
    return found if found is not None and found.metadata.deletion_timestamp else None

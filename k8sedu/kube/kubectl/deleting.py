"""`kubectl delete`: sends the request, and then waits until the objects are gone.

The line `deleted` appears immediately. It only means that the deletion was requested. A Pod first
gets its grace period, and an object with a finalizer stays until its controller has cleaned up.
kubectl waits for all of this, unless you add `--wait=false`.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/delete/delete.go.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.api.errors import ApiError, CommandError, ForbiddenError, NotFoundError
from k8sedu.kube.api.kinds import name_of, singular
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.deletion import Propagation
from k8sedu.kube.kubectl.call import Call, Note, OutputItem, PendingCommand
from k8sedu.kube.kubectl.targets import find_objects, is_ignored

CASCADES: dict[str, Propagation] = {
    "background": "Background",
    "foreground": "Foreground",
    "orphan": "Orphan",
    "true": "Background",
    "false": "Orphan",
}
PERMANENT = {"default", "kube-public", "kube-system"}
"""Namespaces that cannot be deleted."""
IMMEDIATE_DELETION_WARNING = (
    "Warning: Immediate deletion does not wait for confirmation that the running resource has been"
    " terminated. The resource may continue to run on the cluster indefinitely."
)


class WaitForDeletion(NamedTuple):
    """A deleted object to wait for: exactly this one, not a later one with the same name."""

    resource: str
    namespace: str
    name: str
    uid: str

    @classmethod
    def of(cls, found: ApiObject) -> WaitForDeletion:
        """Identify an object by its name and UID."""
        return cls(
            found.RESOURCE,
            found.namespace if found.NAMESPACED else "",
            found.name,
            found.metadata.uid,
        )


def delete(call: Call) -> Iterator[OutputItem]:
    """Delete objects."""
    cascade = _parse_cascade(call)
    if call.has("all") and (call.text("selector") or call.text("field-selector")):
        raise CommandError("setting 'all' parameter but found a non empty selector.")
    grace_s = _parse_grace_period(call)
    if grace_s == 0 and call.has("force"):
        yield Note(IMMEDIATE_DELETION_WARNING)
    remaining = []
    has_matches = False
    for item in find_objects(call, call.words, "error when deleting"):
        has_matches = True
        if isinstance(item, Exception):
            if not is_ignored(call, item):
                yield item
            continue
        try:
            # Finalizers and grace periods keep an object on the server for a while.
            is_terminating = _delete_object(call, item, cascade, grace_s)
        except ApiError as error:
            yield error
            continue
        yield describe_deleted_object(call, item, is_forced=grace_s == 0)
        if is_terminating:
            remaining.append(WaitForDeletion.of(item))
    if not has_matches:
        yield "No resources found"
    if remaining and call.text("wait", "true") == "true":
        yield from _wait_for_deletions(remaining)


def _parse_cascade(call: Call) -> Propagation:
    """Return the propagation policy that `--cascade` names."""
    word = call.text("cascade", "background")
    if word not in CASCADES:
        raise CommandError(
            f'invalid cascade value ({word}). Must be "background", "foreground", or "orphan"'
        )
    return CASCADES[word]


def _parse_grace_period(call: Call) -> int | None:
    """Return the grace period in seconds; None for the grace period in the Pod's spec. A grace
    period of 0 requires `--force`, so that it is never set by accident.
    """
    requested_s = call.number("grace-period", -1)
    if call.has("now"):
        if "grace-period" in call.flags:
            raise CommandError("--now and --grace-period cannot be specified together")
        return 1
    if call.has("force") and requested_s > 0:
        raise CommandError("--force and --grace-period greater than 0 cannot be specified together")
    if call.has("force"):
        return 0
    return None if requested_s < 0 else max(requested_s, 1)


def _delete_object(
    call: Call, api_object: ApiObject, cascade: Propagation, grace_s: int | None
) -> bool:
    """Delete an object; return whether it still exists."""
    if isinstance(api_object, Namespace) and api_object.name in PERMANENT:
        raise ForbiddenError.of(Namespace, api_object.name, "this namespace may not be deleted")
    if call.is_dry:
        return False
    call.server.delete(
        type(api_object),
        api_object.name,
        namespace=api_object.namespace,
        propagationPolicy=cascade,
        gracePeriodSeconds=grace_s,
    )
    return call.dry_run == "none" and is_still_on_server(call, WaitForDeletion.of(api_object))


def describe_deleted_object(call: Call, api_object: ApiObject, *, is_forced: bool = False) -> str:
    """Return the message about a deleted object."""
    if call.text("output") == "name":
        return name_of(api_object)
    from_namespace = f" from {api_object.namespace} namespace" if api_object.NAMESPACED else ""
    verb = "force deleted" if is_forced else "deleted"
    return f'{singular(type(api_object))} "{api_object.name}" {verb}{from_namespace}{call.mark}'


def is_still_on_server(call: Call, target: WaitForDeletion) -> bool:
    """Return whether exactly this object is still on the server."""
    try:
        stored: ApiObject = call.server.get(
            target.resource, target.name, namespace=target.namespace
        )
    except NotFoundError:
        return False
    return stored.metadata.uid == target.uid


def wait_until_gone(call: Call, pending: PendingCommand) -> Iterator[OutputItem]:
    """Keep waiting for the deleted objects."""
    yield from _wait_for_deletions(
        [item for item in pending.waits_for if is_still_on_server(call, item)]
    )


def _wait_for_deletions(remaining: Sequence[WaitForDeletion]) -> Iterator[OutputItem]:
    if remaining:
        yield PendingCommand(
            tuple(remaining), tuple(f"{item.resource}/{item.name}" for item in remaining)
        )

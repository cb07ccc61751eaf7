"""`kubectl delete`: sends the request, and then waits until the objects are gone.

The line `deleted` appears immediately. It only means that the deletion was requested. A Pod first
gets its grace period, and an object with a finalizer stays until its controller has cleaned up.
kubectl waits for all of this, unless you add `--wait=false`.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/delete/delete.go.
"""

from __future__ import annotations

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
AT_ONCE = (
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
    cascade = _cascade(call)
    if call.has("all") and (call.text("selector") or call.text("field-selector")):
        raise CommandError("setting 'all' parameter but found a non empty selector.")
    grace = _grace_s(call)
    if grace == 0 and call.has("force"):
        yield Note(AT_ONCE)
    left = []
    is_any = False
    for item in find_objects(call, call.words, "error when deleting"):
        is_any = True
        if isinstance(item, Exception):
            if not is_ignored(call, item):
                yield item
            continue
        try:
            is_left = _delete(call, item, cascade, grace)
        except ApiError as error:
            yield error
            continue
        yield deletion_message(call, item, is_forced=grace == 0)
        if is_left:
            left.append(WaitForDeletion.of(item))
    if not is_any:
        yield "No resources found"
    if left and call.text("wait", "true") == "true":
        yield from _wait(left)


def _cascade(call: Call) -> Propagation:
    """Return the propagation policy that `--cascade` names."""
    word = call.text("cascade", "background")
    if word not in CASCADES:
        raise CommandError(
            f'invalid cascade value ({word}). Must be "background", "foreground", or "orphan"'
        )
    return CASCADES[word]


def _grace_s(call: Call) -> int | None:
    """Return the grace period in seconds; None for the grace period in the Pod's spec. A grace
    period of 0 requires `--force`, so that it is never set by accident.
    """
    asked = call.number("grace-period", -1)
    if call.has("now"):
        if "grace-period" in call.flags:
            raise CommandError("--now and --grace-period cannot be specified together")
        return 1
    if call.has("force") and asked > 0:
        raise CommandError("--force and --grace-period greater than 0 cannot be specified together")
    if call.has("force"):
        return 0
    return None if asked < 0 else max(asked, 1)


def _delete(call: Call, each: ApiObject, cascade: Propagation, grace: int | None) -> bool:
    """Delete an object; return whether it still exists."""
    if isinstance(each, Namespace) and each.name in PERMANENT:
        raise ForbiddenError.of(Namespace, each.name, "this namespace may not be deleted")
    if call.is_dry:
        return False
    call.server.delete(
        type(each),
        each.name,
        namespace=each.namespace,
        propagationPolicy=cascade,
        gracePeriodSeconds=grace,
    )
    return call.dry_run == "none" and still_exists(call, WaitForDeletion.of(each))


def deletion_message(call: Call, each: ApiObject, *, is_forced: bool = False) -> str:
    """Return the message about a deleted object."""
    if call.text("output") == "name":
        return name_of(each)
    place = f" from {each.namespace} namespace" if each.NAMESPACED else ""
    verb = "force deleted" if is_forced else "deleted"
    return f'{singular(type(each))} "{each.name}" {verb}{place}{call.mark}'


def still_exists(call: Call, each: WaitForDeletion) -> bool:
    """Return whether exactly this object is still on the server."""
    try:
        stored: ApiObject = call.server.get(each.resource, each.name, namespace=each.namespace)
    except NotFoundError:
        return False
    return stored.metadata.uid == each.uid


def wait_until_gone(call: Call, pending: PendingCommand) -> Iterator[OutputItem]:
    """Keep waiting for the deleted objects."""
    yield from _wait([item for item in pending.waits_for if still_exists(call, item)])


def _wait(left: Sequence[WaitForDeletion]) -> Iterator[OutputItem]:
    if left:
        yield PendingCommand(tuple(left), tuple(f"{item.resource}/{item.name}" for item in left))

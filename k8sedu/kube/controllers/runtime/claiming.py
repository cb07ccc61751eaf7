"""Adoption and release: labels determine which objects a controller should manage, and owner
references record which ones it manages.

A controller adopts matching objects that have no controller, even if you created them by hand. It
releases objects that no longer match its selector. So if you change a label of a misbehaving Pod,
it is taken out of service and replaced, and you can keep it for debugging.

A controller never adopts an object that another controller manages, and an owner that is being
deleted adopts nothing.

Source: kubernetes, pkg/controller/controller_ref_manager.go (ClaimObject).
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.apiserver.server import ApiServer


class Claims[ObjectT: ApiObject](NamedTuple):
    """The objects that an owner keeps, adopts and releases."""

    kept: tuple[ObjectT, ...]
    """Objects that the owner already manages and keeps."""
    adopted: tuple[ObjectT, ...] = ()
    released: tuple[ObjectT, ...] = ()


def compute_claims[ObjectT: ApiObject](
    owner: ApiObject, selector: Selector, candidates: Iterable[ObjectT]
) -> Claims[ObjectT]:
    """Sort objects into those that an owner keeps, adopts and releases.

    >>> from k8sedu.kube.api.objects.pod import Pod
    >>> from k8sedu.kube.api.selectors import parse
    >>> compute_claims(
    ...     Pod(),
    ...     parse("app=web"),
    ...     [Pod.of({"metadata": {"name": "stray", "labels": {"app": "web"}}})],
    ... ).adopted[0].name
    'stray'
    """
    retained = []
    adopted = []
    released = []
    uid = owner.metadata.uid
    is_owner_deleted = bool(owner.metadata.deletion_timestamp)
    labels = None
    matches = False
    for candidate in candidates:
        if candidate.metadata.labels != labels:  # Pods from one template share their labels
            labels = candidate.metadata.labels
            matches = selector.matches(labels)
        controller = candidate.controller
        if controller is None:
            if matches and not is_owner_deleted and not candidate.metadata.deletion_timestamp:
                adopted.append(candidate)
        elif controller.uid == uid and matches:
            retained.append(candidate)
        elif controller.uid == uid and not is_owner_deleted:
            released.append(candidate)
    return Claims(tuple(retained), tuple(adopted), tuple(released))


def controller_reference(owner: ApiObject) -> dict[str, object]:
    """Return the owner reference that marks an object as managed by this owner."""
    return {
        "apiVersion": owner.API_VERSION,
        "kind": owner.KIND,
        "name": owner.name,
        "uid": owner.metadata.uid,
        "controller": True,
        "blockOwnerDeletion": True,
    }


def write_claims[ObjectT: ApiObject](
    server: ApiServer, owner: ApiObject, claims: Claims[ObjectT]
) -> Iterator[str]:
    """Write the owner references of adopted and released objects, and yield each action."""
    uid = owner.metadata.uid
    for api_object in claims.released:
        if _patch_owners(server, api_object, {"$patch": "delete", "uid": uid}):
            yield f"release {api_object.name}"
    for api_object in claims.adopted:
        if _patch_owners(server, api_object, controller_reference(owner)):
            yield f"adopt {api_object.name}"


def _patch_owners(server: ApiServer, api_object: ApiObject, owner: dict[str, object]) -> bool:
    """Change one owner reference. Return False if the object has been deleted in the meantime."""
    metadata = {"uid": api_object.metadata.uid, "ownerReferences": [owner]}
    try:
        server.patch(
            type(api_object),
            api_object.name,
            {"metadata": metadata},
            namespace=api_object.namespace,
        )
    except NotFoundError:
        return False
    return True

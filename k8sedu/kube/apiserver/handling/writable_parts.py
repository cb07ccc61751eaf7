"""Which part of an object a request may change: its status, or everything else."""

from typing import Any

from k8sedu.kube.api.kinds import KINDS
from k8sedu.kube.apiserver.handling.requests import Place
from k8sedu.kube.apiserver.resources import Resource

type Document = dict[str, Any]


def has_model(resource: Resource) -> bool:
    """Return whether the objects of a resource have a class in `kube.api.objects`."""
    return resource.cls in KINDS.values()


def restrict_update(new: Document, old: Document, place: Place) -> Document:
    """Return the object with only those changes that this endpoint may make: to the spec or to the
    status. For kinds with a model, `ApiServer` does this itself.
    """
    resource = place.resource
    if has_model(resource) or "status" not in resource.subresources:
        return new
    if place.subresource in {"status", "approval"}:
        writable_metadata = {
            name: value
            for name, value in new["metadata"].items()
            if name == "managedFields" or not resource.cls.IS_CUSTOM
        }
        metadata = {**old["metadata"], **writable_metadata}
        return {**old, "metadata": metadata, "status": new.get("status", {})}
    restricted = {name: value for name, value in new.items() if name != "status"}
    if resource.cls.BUILT_IN == "CertificateSigningRequest" and "spec" in old:
        restricted["spec"] = old["spec"]  # the server ignores changes to what was requested
    if "status" in old:
        restricted["status"] = old["status"]
    return restricted


def restrict_apply(document: Document, place: Place) -> Document:
    """Return the part of an applied document that this endpoint may change."""
    if "status" not in place.resource.subresources:
        return document
    excluded = "spec" if place.subresource == "status" else "status"
    return {name: value for name, value in document.items() if name != excluded}

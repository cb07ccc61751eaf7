"""Parses the body of a request into an object, and raises an error if that is not possible.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/handlers (create.go, update.go),
pkg/registry/rest/update.go.
"""

import re
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.errors import (
    BadRequestError,
    ConflictError,
    InvalidError,
    Problem,
    unsupported,
)
from k8sedu.kube.api.fields import (
    ChoiceError,
    FieldError,
    fields_of,
    plain,
    shallow,
    to_plain_except_parsed,
)
from k8sedu.kube.api.kinds import Kinds, converted
from k8sedu.kube.api.objects.meta import ApiObject, ObjectMeta
from k8sedu.kube.api.patches import PATCHES

WRONG_NAMESPACE = (
    "the namespace of the provided object does not match the namespace sent on the request"
)


def taken(
    found: Mapping[str, Any] | ApiObject,
    namespace: str,
    stored: ApiObject | None = None,
    *,
    kinds: Kinds,
) -> ApiObject:
    """Return the request body `found` as an object of its kind and namespace.

    If the body is an object instead of a document, it is parsed as well, since `evolve` accepts any
    value. Only the parts that the object shares with the stored one are known to be valid.

    Raises:
        BadRequestError: apiVersion or kind is missing, the body cannot be parsed, or its namespace
            differs from that of the request.
        InvalidError: a field has a value that is not in its list of allowed values.
    """
    if not isinstance(found, ApiObject) and not isinstance(found, Mapping):
        raise BadRequestError(
            "the body is not an object, expected a mapping with apiVersion, kind and metadata"
        )
    document = _to_document(found, stored) if isinstance(found, ApiObject) else converted(found)
    version = document.get("apiVersion")
    kind = document.get("kind")
    cls = (
        type(found)
        if isinstance(found, ApiObject) and found.KIND
        else kinds.of(str(version), str(kind))
    )
    if cls is None:
        raise BadRequestError(f'no matches for kind "{kind}" in version "{version}"')
    if cls.IS_CUSTOM:  # all versions of a custom resource are stored in the same version
        document = {**document, "apiVersion": cls.API_VERSION}
    metadata = document.get("metadata", {})
    if isinstance(metadata, Mapping):
        document = {**document, "metadata": _default_namespace(cls, metadata, namespace)}
    elif not isinstance(metadata, ObjectMeta):
        raise BadRequestError("metadata has the wrong type, expected a mapping")
    try:
        api_object = read(cls, document)
    except BadRequestError, InvalidError:
        if not isinstance(found, ApiObject):
            raise
        # A part may have the right fields in a different class, so try again with plain data.
        api_object = read(cls, plain(document))
    if namespace and cls.NAMESPACED and api_object.namespace != namespace:
        raise BadRequestError(WRONG_NAMESPACE)
    return api_object


def _default_namespace(
    cls: type[ApiObject], metadata: Mapping[str, Any], namespace: str
) -> dict[str, Any]:
    """Return the metadata with a namespace, if the kind is namespaced."""
    completed = {name: value for name, value in metadata.items() if name != "namespace"}
    if cls.NAMESPACED:
        completed["namespace"] = metadata.get("namespace") or namespace or "default"
    return completed


def _to_document(api_object: ApiObject, stored: ApiObject | None) -> dict[str, Any]:
    """Return the document of an object. Parts that are known to be valid are not converted back to
    plain data. These are the parts that the object shares with the stored one, and the parts that
    come from an earlier document.
    """
    valid_parts = shallow(stored) if stored is not None else {}
    parts = shallow(api_object)
    document = {
        name: part
        if part is valid_parts.get(name) or name == "metadata"
        else to_plain_except_parsed(part)
        for name, part in parts.items()
    }
    # New metadata becomes a mapping, so that the caller can fill in the namespace.
    metadata = parts.get("metadata")
    if isinstance(metadata, ObjectMeta) and metadata is not valid_parts.get("metadata"):
        document["metadata"] = {
            name: to_plain_except_parsed(part) for name, part in shallow(metadata).items()
        }
    return document


def read[ObjectT: ApiObject](cls: type[ObjectT], document: Mapping[str, Any]) -> ObjectT:
    """Parse a document into an object.

    Raises:
        InvalidError: a field has a value that is not in its list of allowed values.
        BadRequestError: a value has the wrong type.
    """
    try:
        return cls.of(document)
    except ChoiceError as error:
        raise InvalidError.of(cls, _read_name(document), [describe_choice_error(error)]) from None
    except FieldError as error:
        version = cls.API_VERSION.rpartition("/")[2]
        raise BadRequestError(
            f'{cls.KIND} in version "{version}" cannot be handled as a {cls.KIND}: {error}'
        ) from None


def patch_object(cls: type[ApiObject], old: ApiObject, patch: Any, patch_type: str) -> ApiObject:
    """Apply a patch to an object, and parse the result.

    Raises:
        InvalidError: a field has a value that is not in its list of allowed values.
        BadRequestError: the patch removes the metadata, or a value has the wrong type.
    """
    # Only the fields that the patch can change are converted to plain data and parsed again.
    touched = patch if isinstance(patch, Mapping) else fields_of(cls).values()
    fields = shallow(old).items()
    original = {name: plain(value) if name in touched else value for name, value in fields}
    document = PATCHES[patch_type](original, plain(patch))
    metadata = document.get("metadata") if isinstance(document, dict) else None
    if not isinstance(metadata, dict | ObjectMeta):
        raise BadRequestError("the patch removes metadata, which every object must have")
    return read(cls, {**document, "apiVersion": cls.API_VERSION, "kind": cls.KIND})


ORDERS: Mapping[str, tuple[str, ...]] = {
    "restartPolicy": ("Always", "OnFailure", "Never"),
    "preemptionPolicy": ("PreemptLowerPriority", "Never"),
    "policyTypes": ("Ingress", "Egress"),
    "completionMode": ("NonIndexed", "Indexed"),
    "effect": ("NoSchedule", "PreferNoSchedule", "NoExecute"),
    "dnsPolicy": ("ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"),
}
"""Field → its allowed values in the order of the server's error messages. For all other fields, the
server sorts them alphabetically.
"""


def describe_choice_error(error: ChoiceError) -> Problem:
    """Return the problem for a value that is not in its list of allowed values."""
    # For access modes, the real server names the whole list instead of the item.
    field = error.path.removesuffix("[0]") if "accessModes" in error.path else error.path
    # The last name in the path, without an index: `spec.policyTypes[1]` gives `policyTypes`.
    name = re.sub(r"\[\d+\]", "", field).rpartition(".")[2]
    return unsupported(field, error.met, ORDERS.get(name) or tuple(sorted(error.allowed)))


def _read_name(document: Mapping[str, Any]) -> str:
    metadata = document.get("metadata", {})
    name = metadata.name if isinstance(metadata, ObjectMeta) else metadata.get("name", "")
    return name if isinstance(name, str) else ""


def raise_if_invalid(api_object: ApiObject, problems: list[Problem]) -> None:
    """Raise an error if there are any problems with an object.

    Raises:
        InvalidError: there are problems; the message lists them all.
    """
    if problems:
        raise InvalidError.of(type(api_object), api_object.name, problems)


def check_same_object(cls: type[ApiObject], metadata: Mapping[str, Any], old: ApiObject) -> None:
    """Check that the UID and the version in a request, if any, are those of the stored object.

    Raises:
        ConflictError: the UID or the version differs.
    """
    uid = metadata.get("uid")
    version = metadata.get("resourceVersion")
    if uid and uid != old.metadata.uid:
        reason = (
            f"Precondition failed: UID in precondition: {uid}, UID in object meta:"
            f" {old.metadata.uid}"
        )
        raise ConflictError.of(cls, old.name, reason)
    if version and version != old.metadata.resource_version:
        raise ConflictError.of(cls, old.name)

"""Subresources: endpoints of an object for a single task, such as scaling, eviction or binding.

`scale` is the most useful one. `kubectl scale` and an autoscaler change the number of replicas
through it, whatever the kind of the object.

In each handler, `changes` is the `Write` in progress. Its `place` is what the URL names, `old()`
returns the stored object, and `is_trial` marks a dry run.

Source: kubernetes, pkg/registry/apps/deployment/storage/storage.go (ScaleREST),
pkg/registry/core/pod/storage/eviction.go.
"""

import json
from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from k8sedu.kube.api.errors import BadRequestError, ConflictError, InvalidError, invalid
from k8sedu.kube.api.objects import Node, Pod, Secret
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.patches import PATCHES, merge, patch_at
from k8sedu.kube.apiserver.admission import adapt_to_subresources
from k8sedu.kube.apiserver.handling.decoding import UnsupportedMediaTypeError
from k8sedu.kube.apiserver.handling.writes import Write
from k8sedu.kube.apiserver.scale import build_scale

type Document = dict[str, Any]
CREATED = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}
MIN_TOKEN_LIFETIME_S = 600
"""Minimum lifetime of a token that a client may request, in seconds."""


def scale(changes: Write) -> ApiObject:
    """Write the scale of an object, and return the object."""
    request = changes.request
    old = changes.old()
    replica_paths = changes.place.resource.replicas
    new_scale = request.body
    if request.verb == "patch":
        if request.patch_type not in PATCHES:
            raise UnsupportedMediaTypeError
        new_scale = PATCHES[request.patch_type](build_scale(old, replica_paths), new_scale)
    replicas = (new_scale.get("spec") or {}).get("replicas", 0)
    if not isinstance(replicas, int) or isinstance(replicas, bool):
        raise BadRequestError(f"spec.replicas is {json.dumps(replicas)}, expected a number")
    if replicas < 0:
        problem = invalid("spec.replicas", replicas, "must be greater than or equal to 0")
        raise InvalidError.of_kind("Scale", "autoscaling", old.name, [problem])
    document = changes.to_request_version(old)
    # A Scale with a resourceVersion makes the write conditional; without one, it cannot conflict.
    version = (
        new_scale.get("metadata", {}).get("resourceVersion")
        or document["metadata"]["resourceVersion"]
    )
    spec_path, _ = replica_paths
    replicas_patch = patch_at(spec_path.split("."), replicas)
    new = merge(document, {**replicas_patch, "metadata": {"resourceVersion": version}})
    return changes.change(document, changes.record_ownership(document, new))


def evict(changes: Write) -> Document:
    """Evict a Pod, if its PodDisruptionBudgets allow it."""
    options = changes.request.body.get("deleteOptions") or {}
    server = changes.server
    place = changes.place
    grace_period_s = options.get("gracePeriodSeconds")
    grace_option = {} if grace_period_s is None else {"grace_period_s": grace_period_s}
    pod = server.storage.get(Pod, place.namespace, place.name)
    admission: AbstractContextManager[None] = nullcontext()
    if server.policy is not None and pod is not None:
        admission = adapt_to_subresources(server.policy).eviction(server, pod, options)
    with admission:
        if not options.get("dryRun") and not changes.is_trial:
            server.evict(
                place.name, namespace=place.namespace, now_ms=changes.now_ms, **grace_option
            )
    return CREATED


def finalize(changes: Write) -> Document:
    """Replace the finalizers of a namespace. A terminating namespace without finalizers is
    removed.
    """
    old: Any = changes.old()
    spec = changes.request.body.get("spec") or {}
    finalizers = tuple(spec.get("finalizers") or ())
    if old.metadata.deletion_timestamp and not finalizers:
        changes.server.finalize_namespace(old.name)
        return changes.to_request_version(old)
    new = old.evolve(spec=old.spec.evolve(finalizers=finalizers))
    return changes.to_request_version(changes.server.update(new, subresource="finalize"))


def bind(changes: Write) -> Document:
    """Bind a Pod to a node."""
    target = changes.request.body.get("target") or {}
    changes.server.bind(
        changes.place.name,
        target.get("name", ""),
        namespace=changes.place.namespace,
        now_ms=changes.now_ms,
    )
    return CREATED


def check_token_request(server: Any, document: Mapping[str, Any], namespace: str) -> None:
    """Check a request for a service account token.

    Raises:
        ApiError: the token would expire in less than ten minutes, or is bound to an object that
            does not exist.
    """
    spec = document.get("spec") or {}
    seconds = spec.get("expirationSeconds")
    if seconds is not None and not MIN_TOKEN_LIFETIME_S <= seconds <= 2**32:
        detail = (
            "may not specify a duration less than 10 minutes"
            if seconds < MIN_TOKEN_LIFETIME_S
            else "may not specify a duration larger than 2^32 seconds"
        )
        problem = invalid("spec.expirationSeconds", seconds, detail)
        raise InvalidError.of_kind("TokenRequest", "authentication.k8s.io", "", [problem])
    _find_bound_object(server, spec.get("boundObjectRef") or {}, namespace)


def _find_bound_object(server: Any, reference: Mapping[str, str], namespace: str) -> Any:
    """Return the object that a `boundObjectRef` names, or None if it is empty."""
    if not reference:
        return None
    kinds: Mapping[str, type[ApiObject]] = {"Pod": Pod, "Secret": Secret, "Node": Node}
    kind = kinds.get(reference.get("kind", ""))
    if kind is None:
        raise BadRequestError(f"cannot bind token to object of type {reference.get('kind', '')}")
    return server.get(
        kind, reference.get("name", ""), namespace=namespace if kind.NAMESPACED else ""
    )


def resolve_token_binding(
    server: Any, spec: Mapping[str, Any], account: ApiObject
) -> Mapping[str, Any]:
    """Return the spec of a TokenRequest with the UID of the object to which it binds the token.

    Raises:
        ApiError: the object has another UID, or is a Pod with another service account.
    """
    reference = spec.get("boundObjectRef") or {}
    target = _find_bound_object(server, reference, account.namespace)
    if target is None:
        return spec
    if isinstance(target, Pod) and (target.spec.service_account_name or "default") != account.name:
        raise BadRequestError(
            f'cannot bind token for serviceaccount "{account.name}" to pod running with different'
            " serviceaccount name."
        )
    if reference.get("uid", "") not in {"", target.metadata.uid}:
        raise ConflictError(
            f'Operation cannot be fulfilled on {target.KIND} "{target.name}": the UID in the bound'
            f" object reference ({reference['uid']}) does not match the UID in record. The object might"
            " have been deleted and then recreated"
        )
    return {**spec, "boundObjectRef": {**reference, "uid": target.metadata.uid}}

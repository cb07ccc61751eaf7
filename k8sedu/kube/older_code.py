"""Functions and constants of earlier releases that today's code no longer has in this form.

Only older programs use them, through the tables in `k8sedu/loading/older_paths.py` and
`k8sedu/loading/older_calls.py`. Where today's code can do the work, they only translate the
arguments.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api import go_form
from k8sedu.kube.api.kinds import KINDS, Kinds
from k8sedu.kube.api.objects import ApiObject, Pod, ReplicaSet, ReplicationController
from k8sedu.kube.api.objects.workloads import ReplicaStatus
from k8sedu.kube.api.schema.unknown import Unknown, unknown_fields
from k8sedu.kube.apiserver import bodies
from k8sedu.kube.apiserver.handling.decoding import known_fields, remove_paths
from k8sedu.kube.apiserver.handling.requests import DEPRECATED, ApiRequest, Place
from k8sedu.kube.apiserver.handling.writes import Write
from k8sedu.kube.apiserver.resources import Resource
from k8sedu.kube.controllers.deployments import replica_status as status
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Request
from k8sedu.kube.rest.routes import verb_of
from k8sedu.kube.validation.custom_resources import prune_unknown_fields

LAX = {"false", "warn", "ignore"}
"""The values of `--validate` that accept unknown fields."""
ENDPOINTS_WARNING = f"Warning: {DEPRECATED['Endpoints']}"
ROUTING_RANKS = {
    **dict.fromkeys(("first", "end"), -1),
    **dict.fromkeys(("failed", "endpoints_changed", "synced", "kill", "delete", "unready"), 0),
    **dict.fromkeys(("start", "ready", "gone"), 1),
}
"""Kind of step → its rank on the slides of a Service."""
DEFAULT_GRACE_S = 30
"""The grace period of a Pod that specifies none."""
POD_PARTS = {"ephemeralcontainers": "ephemeralcontainers", "resize": "resize"}
"""Subresources that allow changes of fields that are otherwise immutable."""


def as_written(document: dict[str, Any], kind: str) -> dict[str, Any]:
    """Return a document as clients receive it, in its own version or else in that of its kind."""
    default_version = next((version for version, name in KINDS if name == kind), "")
    return go_form.as_written(document, document.get("apiVersion", default_version), kind)


def ended(text: str) -> str:
    """Return a text that is empty or ends with a line break."""
    return f"{text}\n" if text and not text.endswith("\n") else text


def replica_status(
    found: ReplicaSet | ReplicationController,
    pods: Sequence[Pod],
    leaving: Sequence[Pod],
    *,
    failure: str = "",
    now_ms: int,
) -> ReplicaStatus:
    """Return the status of a ReplicaSet with these active and terminating Pods."""
    waits = [status.available_in_ms(pod, found.spec.min_ready_seconds, now_ms) for pod in pods]
    return status.replica_status(
        found,
        Counter(map(status.state_of, pods)),
        available=waits.count(0) if found.spec.min_ready_seconds else None,
        terminating=len(leaving),
        failure=failure,
        now_ms=now_ms,
    )


def taken(
    found: Mapping[str, Any] | ApiObject, namespace: str, stored: ApiObject | None = None
) -> ApiObject:
    """Return the body of a request as an object of a built-in kind."""
    return bodies.taken(found, namespace, stored, kinds=Kinds())


class Changes(Write):
    """A write that is given as an HTTP request."""

    def __init__(
        self,
        server: Any,
        place: Place,
        request: Request,
        now_ms: int,
        *,
        guard: Callable[[dict[str, Any]], None] = lambda _: None,
    ) -> None:
        api_request = ApiRequest(verb_of(request, place), place, None, request.query)
        super().__init__(
            server, RestApi(server).attach_body(request, api_request), now_ms, guard=guard
        )


def checked(document: Any, resource: Resource, request: Request) -> tuple[Any, list[str]]:
    """Return a document without its unknown fields, and the warnings about it."""
    return known_fields(document, ApiRequest("create", Place(resource), None, request.query))


def unknown_in(document: dict[str, Any], cls: type[ApiObject]) -> list[Unknown]:
    """Return the fields that the API, or the schema of a custom resource, does not have."""
    if not cls.SCHEMA:
        return unknown_fields(document)
    _, unknown_paths = prune_unknown_fields(document, cls.SCHEMA)
    return [Unknown(path, "") for path in unknown_paths]


def without(document: dict[str, Any], unknown: list[Unknown]) -> dict[str, Any]:
    """Return a document without unknown fields."""
    return remove_paths(document, [field.path for field in unknown])

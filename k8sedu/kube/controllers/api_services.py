"""The controller that reports whether each APIService is available.

An APIService registers another API server, such as metrics-server, which runs in Pods behind a
Service. It is available while this Service has a ready endpoint.

Source: kubernetes 1.35, staging/src/k8s.io/kube-aggregator/pkg/controllers/status. There, the
controller is part of the API server.
Left out: the discovery request with which the controller tests an endpoint.
"""

from collections.abc import Callable, Iterator
from typing import Any

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import EndpointSlice, Service
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.services.backends import SERVICE_NAME, obstacle_of
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.loop import Loop

LOCAL = {"status": "True", "reason": "Local", "message": "Local APIServices are always available"}
PASSED = {"status": "True", "reason": "Passed", "message": "all checks passed"}


class AvailabilityController:
    """Writes the condition `Available` of APIServices.

    Args:
        server: the API server.
        kind: the class of APIServices.
        report: receives the name of an APIService and whether it is available, or None if it has
            been deleted.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        kind: type[ApiObject],
        report: Callable[[str, bool | None], None],
    ) -> None:
        self.server = server
        self.report = report
        self.registered = Informer(server, kind, indexes={"service": _service_keys})
        services = Informer(server, Service)
        slices = Informer(server, EndpointSlice)
        self.loop = Loop(self.sync, self.registered, services, slices)
        self.registered.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        services.handlers.append(lambda change: self._service_changed(change.object.key))
        slices.handlers.append(lambda change: self._service_changed(_owner_key(change.object)))

    def _service_changed(self, key: str) -> None:
        for registration in self.registered.cache.by("service", key):
            self.loop.queue.add(registration.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Update the condition of one APIService."""
        # Not from the cache, whose conflicts would show in the animation: this is the API server.
        registration = self.server.storage.get(self.registered.cache.cls, "", key)
        if registration is None:
            self.report(key, None)
            return
        document = registration.document()
        condition = {
            "type": "Available",
            **self._check_availability(_service_reference(registration)),
        }
        self.report(key, condition["status"] == "True")
        conditions = (document.get("status") or {}).get("conditions") or ()
        old_condition: dict[str, Any] = next(iter(conditions), {})
        if condition.items() <= old_condition.items():
            return
        since = (
            old_condition.get("lastTransitionTime")
            if old_condition.get("status") == condition["status"]
            else None
        )
        status = {"conditions": [{**condition, "lastTransitionTime": since or to_text(now_ms)}]}
        self.server.update(type(registration).of({**document, "status": status}))
        yield f"update {key}"

    def _check_availability(self, reference: dict[str, Any] | None) -> dict[str, str]:
        if not reference:
            return LOCAL
        obstacle = obstacle_of(reference, self.server.storage)
        if obstacle is None:
            return PASSED
        return {"status": "False", "reason": obstacle.reason, "message": obstacle.message}


def _service_reference(registration: ApiObject) -> dict[str, Any] | None:
    spec: dict[str, Any] = registration.document().get("spec") or {}
    return spec.get("service")


def _service_keys(registration: ApiObject) -> list[str]:
    reference = _service_reference(registration)
    return [f"{reference.get('namespace')}/{reference.get('name')}"] if reference else []


def _owner_key(endpoint_slice: EndpointSlice) -> str:
    return f"{endpoint_slice.namespace}/{endpoint_slice.labels.get(SERVICE_NAME)}"

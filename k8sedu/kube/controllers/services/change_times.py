"""The time of the first change to a Service that its published addresses do not yet include.

The controller writes this time into an annotation of the EndpointSlices. kube-proxy compares it
with the clock, which gives the delay between a Pod becoming ready and the last node being updated.

Source: kubernetes, staging/src/k8s.io/endpointslice/trigger_time_tracker.go.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service

TRIGGER_TIME = "endpoints.kubernetes.io/last-change-trigger-time"


class Seen(NamedTuple):
    """The state of a Service at the last sync."""

    service: str
    """The creation time of the Service."""
    pods: Mapping[str, str]
    """Pod → the time when its readiness last changed."""


class TriggerTimeTracker:
    """Remembers the last known state of each Service."""

    def __init__(self) -> None:
        self._seen: dict[str, Seen] = {}

    def compute_trigger_time(self, service: Service, pods: Iterable[Pod]) -> str:
        """Return the time of the earliest change since the last sync, or "" if nothing has changed.
        The first sync returns the creation time of the Service.
        """
        ready_conditions = (
            (pod.name, condition_of(pod.status.conditions, "Ready")) for pod in pods
        )
        times = {
            name: condition.last_transition_time
            for name, condition in ready_conditions
            if condition is not None and condition.last_transition_time
        }
        created_at = service.metadata.creation_timestamp or ""
        last_seen = self._seen.get(service.key)
        self._seen[service.key] = Seen(created_at, times)
        if last_seen is None:
            return created_at
        changes = [
            timestamp
            for name, timestamp in times.items()
            if timestamp > last_seen.pods.get(name, "")
        ]
        if created_at > last_seen.service:  # the Service has been created again
            changes.append(created_at)
        return min(changes, default="")

    def forget(self, key: str) -> None:
        """Forget a deleted Service."""
        self._seen.pop(key, None)


def set_trigger_time(annotations: Mapping[str, str], timestamp: str) -> dict[str, str]:
    """Return the annotations with the time of the change, or without it if the time is empty.

    >>> set_trigger_time({"a": "b", TRIGGER_TIME: "2026-01-01T00:00:00Z"}, "")
    {'a': 'b'}
    """
    others = {name: value for name, value in annotations.items() if name != TRIGGER_TIME}
    return others | ({TRIGGER_TIME: timestamp} if timestamp else {})

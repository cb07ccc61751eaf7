"""Tests for the trigger time that is stored with the endpoints of a Service."""

from typing import Any

from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.controllers.services.change_times import TriggerTimeTracker

SERVICE = Service.of(
    {
        "metadata": {
            "name": "web",
            "namespace": "default",
            "creationTimestamp": "2026-01-01T00:00:05Z",
        }
    }
)


def pod(name: str, moment: str) -> Any:
    status = {
        "conditions": [
            {"type": "Ready", "status": "True", "lastTransitionTime": f"2026-01-01T00:00:{moment}Z"}
        ]
    }
    return Pod.of({"metadata": {"name": name, "namespace": "default"}, "status": status})


def test_the_earliest_change_since_the_last_look_counts() -> None:
    """The time is that of the earliest change since the last sync: at first the Service's creation,
    later that of a Pod; without a change, there is none.
    """
    times = TriggerTimeTracker()
    assert times.compute_trigger_time(SERVICE, [pod("a", "01")])[-3:] == "05Z"
    assert times.compute_trigger_time(SERVICE, [pod("a", "09"), pod("b", "07")])[-3:] == "07Z"
    assert times.compute_trigger_time(SERVICE, [pod("a", "09"), pod("b", "07")]) == ""
    times.forget(SERVICE.key)
    assert times.compute_trigger_time(SERVICE, [])[-3:] == "05Z"

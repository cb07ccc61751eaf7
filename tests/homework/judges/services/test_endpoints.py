"""Tests for the endpoints that a student's function must return."""

import pytest

from k8sedu.homework.judges.services.endpoints import ready

SERVICE = {"selector": {"app": "web"}, "targetPort": "http", "publishNotReadyAddresses": False}
POD = {
    "labels": {"app": "web"},
    "ip": "10.244.1.2",
    "phase": "Running",
    "ready": True,
    "terminating": False,
    "ports": {"http": 8080},
}


@pytest.mark.parametrize(
    ("changes", "published"),
    [
        ({"ready": False}, ["10.244.1.2:8080"]),
        ({"terminating": True}, ["10.244.1.2:8080"]),
        ({"phase": "Succeeded"}, []),
        ({"ip": ""}, []),
        ({"ports": {"admin": 8080}}, []),
    ],
)
def test_publishing_overrides_only_readiness(changes, published):
    """A Pod that has ended, or lacks an address or the port, is never an endpoint."""
    assert ready(SERVICE, [POD | changes]) == []
    assert ready(SERVICE | {"publishNotReadyAddresses": True}, [POD | changes]) == published


def test_an_empty_selector_selects_no_pod():
    """The controller ignores such a Service."""
    assert ready(SERVICE | {"selector": {}}, [POD]) == []

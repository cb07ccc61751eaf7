"""Tests for probes and hooks: invalid ones are rejected with the API server's message."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.pod_rules import pod_problems

GET = {"httpGet": {"port": 80}}


def problems(part: str = "containers", **container: Any) -> list[str]:
    """Return the API server's problems for a Pod with this container."""
    spec = {
        "containers": [{"name": "a", "image": "a"}],
        part: [{"name": "b", "image": "b", **container}],
    }
    found = pod_problems(with_defaults(Pod.of({"metadata": {"name": "web"}, "spec": spec})))
    return [f"{problem.field}: {problem.message}" for problem in found]


@pytest.mark.parametrize(
    ("probe", "says"),
    [
        ({}, "livenessProbe: Required value: must specify a handler type"),
        (
            GET | {"tcpSocket": {"port": 80}},
            "livenessProbe.tcpSocket: Forbidden: may not specify more than 1 handler type",
        ),
        (
            {"httpGet": {"port": 70_000}},
            (
                "livenessProbe.httpGet.port: Invalid value: 70000: must be between 1 and 65535,"
                " inclusive"
            ),
        ),
        ({"exec": {}}, "livenessProbe.exec.command: Required value"),
        (
            GET | {"successThreshold": 2},
            "livenessProbe.successThreshold: Invalid value: 2: must be 1",
        ),
        (
            GET | {"periodSeconds": -1},
            "livenessProbe.periodSeconds: Invalid value: -1: must be greater than or equal to 0",
        ),
    ],
)
def test_a_probe_that_cannot_be_is_refused(probe: dict[str, Any], says: str) -> None:
    """The error names the field and what was expected."""
    assert problems(livenessProbe=probe) == [f"spec.containers[0].{says}"]


def test_good_probes_pass() -> None:
    """A readiness probe may require several successes, and a sidecar may have all probes."""
    readiness = GET | {"successThreshold": 3}
    hooks = {"postStart": {"exec": {"command": ["true"]}}, "preStop": {"sleep": {"seconds": 5}}}
    assert (
        problems(livenessProbe=GET, startupProbe=GET, readinessProbe=readiness, lifecycle=hooks)
        == []
    )
    assert problems("initContainers", restartPolicy="Always", livenessProbe=GET) == []


def test_an_init_container_is_not_asked() -> None:
    """Probes are rejected for an ordinary init container, because it ends by itself."""
    says = (
        "spec.initContainers[0].readinessProbe: Forbidden: may not be set for init containers"
        " without restartPolicy=Always"
    )
    assert problems("initContainers", readinessProbe=GET) == [says]

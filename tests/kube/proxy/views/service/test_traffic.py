"""Tests for the lines in the picture of a Service."""

import pytest

from k8sedu import service
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.kube.proxy.views.service.scene import routing_scene


@pytest.mark.parametrize(
    ("policy", "has_local_pod", "has_cross"),
    [("Local", False, True), ("Local", True, False), ("Cluster", False, False)],
)
def test_a_node_port_without_a_pod_ends_in_a_cross(
    policy: str, has_local_pod: bool, has_cross: bool
) -> None:
    """With the policy Local, Pods on other nodes serve only the clients inside the cluster."""
    run = service.simulate(
        "", pods=4, nodes=2, outside_per_s=1, external_policy=policy, duration="100ms"
    )
    routing = moments(run, "node-1")[-1].routing
    assert routing.rules.inside
    if not has_local_pod:
        local = {pod.endpoint for pod in routing.pods if pod.node == routing.node}
        outside = tuple(endpoint for endpoint in routing.rules.outside if endpoint not in local)
        routing = routing._replace(rules=routing.rules._replace(outside=outside))
    ids = {shape.id for shape in routing_scene(routing).shapes}
    assert ("line/outside/end" in ids) == has_cross

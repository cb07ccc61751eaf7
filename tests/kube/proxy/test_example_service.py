"""Tests for the addresses that runs and their pictures share, and for the client outside."""

from k8sedu.kube.proxy import run_scenario, simulate
from k8sedu.kube.proxy.example_service import addresses_on
from k8sedu.kube.proxy.sim import scenario_of
from k8sedu.kube.proxy.sim.clients import HOST
from k8sedu.kube.sim.nodes import node_ip, pod_network
from k8sedu.limits import PROXY_NODES


def test_the_addresses_are_those_of_the_simulation() -> None:
    """A picture shows the addresses that each possible node and its client have in a run."""
    for number in range(1, PROXY_NODES.most + 1):
        assert addresses_on(f"node-{number}") == (node_ip(number), f"{pod_network(number)}.{HOST}")


def test_an_outside_client_uses_the_node_port_and_leaves_other_runs_alone() -> None:
    """Its connections get SNAT, a scenario keeps it, and a run without it does not mention it."""
    trace = simulate((), duration_ms=600, outside_per_s=20)
    outside = trace.where("request", actor="outside")
    assert len(outside) > 5
    assert all("nat/KUBE-NODEPORTS" in step.detail.chains for step in outside)
    assert all(step.detail.steps[-1][-1].startswith("MASQUERADE") for step in outside)
    assert run_scenario(scenario_of(trace)).digest() == trace.digest()
    assert "outside_per_s" not in simulate((), duration_ms=10).parameters

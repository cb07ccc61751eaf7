"""Each invariant accepts a correct run, and reports a planted violation."""

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler import invariants
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.state.cluster import Cluster


def test_a_gate_is_not_passed() -> None:
    """A Pod with a scheduling gate must not be placed."""
    gated = Pod.of({"metadata": {"name": "p"}, "spec": {"schedulingGates": [{"name": "a"}]}})
    assert invariants.no_gate_is_passed(pod("p")) == ""
    assert invariants.no_gate_is_passed(gated) == "p has a scheduling gate and is placed"


def test_promised_room_is_kept() -> None:
    """A Pod may use resources reserved for a nominated Pod only if its own priority is higher."""
    table, nominator = Cluster([node("n1", cpu="4")]).table, Nominator()
    nominator.add(pod("q", cpu="3", priority=5), "n1")

    def told(cpu: str, priority: int) -> str:
        return invariants.nominated_resources_are_reserved(
            table, nominator, pod("p", cpu=cpu, priority=priority), "n1"
        )

    assert told("1", 1) == told("4", 6) == ""
    assert (
        told("2", 5) == "default/p is placed on n1 and takes cpu that is reserved for default/q: it"
        " requests 5000, and 4000 are free"
    )
    with pytest.raises(
        invariants.BrokenPromiseError,
        match="nominated resources are reserved: default/p is placed on n1",
    ):
        invariants.check_placement(table, nominator, pod("p", cpu="2"), "n1")


def test_no_node_is_overcommitted() -> None:
    """The requests of a node's Pods never exceed any of its resources."""
    nodes, pods = {"n1": node("n1", cpu="4")}, [pod("a", cpu="3"), pod("b", cpu="1")]
    running = {"n1": {each.key: each for each in pods}, "gone": {"x": pods[0]}}
    invariants.check_running(running, nodes)
    running["n1"]["c"] = pod("c", cpu="1")
    with pytest.raises(
        invariants.BrokenPromiseError,
        match="no node is overcommitted: the Pods on n1 request 5000 cpu, and it has 4000",
    ):
        invariants.check_running(running, nodes)

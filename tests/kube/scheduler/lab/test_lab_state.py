"""Tests for the state of the laboratory: every change returns a new state, and the manifest
contains only what the user wrote.
"""

from __future__ import annotations

import pytest

from k8sedu.kube.api import manifest
from k8sedu.kube.api.manifest import ManifestError
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.explain.explanation import explain
from k8sedu.kube.scheduler.lab.lab_state import PROFILES, LabError, LabState, example


@pytest.fixture
def state() -> LabState:
    """Return the initial state of the laboratory."""
    return LabState.of(*example())


def test_the_example_has_something_to_see(state: LabState) -> None:
    """There are nodes in three zones, one of them tainted and one nearly full; the Pod fits on some
    of them.
    """
    found = explain(state.candidate(), state.cluster())
    assert {status.plugin for status in found.verdicts.values()} == {
        "",
        "TaintToleration",
        "NodeResourcesFit",
    }
    assert len(found.feasible) >= 3


def test_a_request_is_written_and_taken_away(state: LabState) -> None:
    """A request of 0 removes the field from the manifest."""
    more = state.with_request("cpu", "1500m").with_request("memory", "0Mi")
    assert more.pod.spec.containers[0].resources.document() == {"requests": {"cpu": "1500m"}}
    assert state.pod.spec.containers[0].resources.document() == {
        "requests": {"cpu": "500m", "memory": "1Gi"}
    }


def test_nodes_change_alone(state: LabState) -> None:
    """To cordon or taint a node, delete its Pods or remove it changes nothing else, and the
    opposite action restores it.
    """
    assert state.cordoned("n1", is_on=True).cordoned("n1", is_on=False).nodes == state.nodes
    tainted = state.tainted("n1", "NoSchedule")
    assert [taint.effect for taint in tainted.nodes[0].spec.taints] == ["NoSchedule"]
    assert tainted.tainted("n1", "PreferNoSchedule").tainted("n1", "").nodes[0].spec.taints == ()
    assert tainted.nodes[1:] == state.nodes[1:]
    assert {pod.spec.node_name for pod in state.emptied("n1").running} == {
        "n2",
        "n3",
        "n4",
        "n5",
        "n6",
    }
    assert "n1" not in {node.name for node in state.without("n1").nodes}


def test_the_last_node_stays() -> None:
    """The last node cannot be removed."""
    with pytest.raises(LabError, match="it is the last node"):
        LabState.of([builders.node("n1")], builders.pod("web")).without("n1")
    with pytest.raises(LabError, match="the objects include no node"):
        LabState.of([builders.budget("b", {}, allowed=1)], builders.pod("web"))


def test_a_placed_pod_runs_and_another_one_like_it_comes(state: LabState) -> None:
    """After a Pod is placed, the next one has the next number, the same spec and no node."""
    after = state.placed("n4")
    assert (after.running[-1].name, after.running[-1].spec.node_name) == ("web-1", "n4")
    assert (after.pod.name, after.pod.spec, after.pod.labels) == (
        "web-2",
        state.pod.spec,
        state.pod.labels,
    )


def test_victims_are_gone_and_the_pod_is_nominated(state: LabState) -> None:
    """The victims are deleted, and the Pod is nominated until it is placed."""
    victim = state.running[0]
    after = state.evicted([victim], "n1")
    assert victim not in after.running
    assert after.pod.status.nominated_node_name == "n1"
    assert not after.placed("n1").pod.status.nominated_node_name


def test_the_box_takes_one_pod(state: LabState) -> None:
    """A manifest must contain exactly one Pod; an error in it is reported with its line."""
    text = manifest.to_yaml(state.with_priority(7).pod)
    assert state.with_manifest(text).pod.spec.priority == 7
    assert state.with_manifest(text).pod == state.with_priority(7).pod
    for wrong in ("kind: Namespace\napiVersion: v1\n", f"{text}---\n{text}"):
        with pytest.raises(LabError, match="expected a single Pod"):
            state.with_manifest(wrong)
    with pytest.raises(ManifestError, match="line 4"):
        state.with_manifest("apiVersion: v1\nkind: Pod\nspec:\n  priority: high\n")


@pytest.mark.parametrize("name", PROFILES)
@pytest.mark.parametrize("release", ["1.24", "1.35"])
def test_every_profile_decides_in_every_release(state: LabState, name: str, release: str) -> None:
    """Every combination of profile and release in the lists gives a result."""
    chosen = state._replace(profile=name, release=release)
    assert explain(chosen.candidate(), chosen.cluster(), chosen.active_profile()).node

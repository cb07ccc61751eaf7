"""Tests for consecutive placements: each Pod sees the earlier ones, the search continues where it
ended, and preemption is only planned.
"""

import pytest

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import attempts
from k8sedu.kube.scheduler.builders import budget, node, pod


def test_a_pod_sees_those_before_it() -> None:
    """Six identical Pods are placed in pairs on three identical nodes; a seventh, too large one
    stays pending and uses nothing.
    """
    cluster = scheduler.Cluster([node(f"n{n}") for n in range(3)])
    pods = [*(pod(f"web-{n}", cpu="1") for n in range(6)), pod("large", cpu="3")]
    placed = attempts.place(pods, cluster)
    assert sorted(decision.node for decision in placed) == ["", "n0", "n0", "n1", "n1", "n2", "n2"]
    assert placed[-1].node == ""
    assert [len(cluster.table.pods_on(f"n{n}")) for n in range(3)] == [2, 2, 2]


def test_the_search_ends_and_goes_on() -> None:
    """For the first Pod, 420 of 1,000 nodes are visited, and the search for the second starts after
    them.
    """
    cluster = scheduler.Cluster([node(f"n{n}") for n in range(1_000)])
    first, second, third = attempts.place([pod(f"web-{n}") for n in range(3)], cluster)
    assert [decision.evaluated for decision in (first, second, third)] == [420, 420, 420]
    assert first.feasible == tuple(f"n{n}" for n in range(420))
    assert second.feasible == tuple(f"n{n}" for n in range(420, 840))
    assert third.feasible[:161] == (*(f"n{n}" for n in range(840, 1_000)), "n0")


def test_a_profile_says_how_many_nodes() -> None:
    """With `percentageOfNodesToScore: 20`, the search ends after 200 of 1,000 nodes."""
    profile = scheduler.default_profile()._replace(percentage_of_nodes_to_score=20)
    (found,) = attempts.place(
        [pod("web")], scheduler.Cluster([node(f"n{n}") for n in range(1_000)]), profile
    )
    assert len(found.feasible) == 200


def test_nodes_are_visited_zone_by_zone() -> None:
    """The search visits one node of each zone in turn."""
    cluster = scheduler.Cluster(
        [node(name, zone=name[0]) for name in ("a1", "a2", "b1", "c1", "c2")]
    )
    names = [cluster.table.name_of(row) for row in attempts.visiting_order(cluster.table).tolist()]
    assert names == ["a1", "b1", "c1", "a2", "c2"]


def test_nobody_leaves_on_paper() -> None:
    """The explanation names the node, the victims and the reason; the cluster does not change."""
    pods = [pod("batch", cpu="4", node="n1"), pod("web", cpu="4", node="n2", labels={"app": "web"})]
    cluster = scheduler.Cluster(
        [node("n1"), node("n2"), *pods, budget("keep", {"app": "web"}, allowed=0)]
    )
    found = attempts.find_victims(pod("shop", cpu="1", priority=9), cluster)
    assert (found.nominated_node, [victim.name for victim in found.victims]) == ("n1", ["batch"])
    assert found.rounds[0].criterion == "pdb_violations"
    assert [len(cluster.table.pods_on(name)) for name in ("n1", "n2")] == [1, 1]


def test_questions_without_an_answer_are_told() -> None:
    """An error is raised if the Pod fits without preemption, or if the profile has no
    preemption.
    """
    cluster = scheduler.Cluster([node("n1")])
    with pytest.raises(
        attempts.AttemptError, match="default/web fits on n1, so it needs no preemption"
    ):
        attempts.find_victims(pod("web"), cluster)
    with pytest.raises(attempts.AttemptError, match="the DefaultPreemption plugin is not enabled"):
        attempts.find_victims(
            pod("web", cpu="5"), cluster, scheduler.default_profile().without("DefaultPreemption")
        )

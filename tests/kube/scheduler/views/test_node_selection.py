"""Tests for the selection of nodes that a picture of a large cluster shows."""

import pytest
from support.picture_laws import said

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.views import cycle_film
from k8sedu.kube.scheduler.views.node_selection import shown_nodes


@pytest.fixture(scope="module")
def many() -> Explanation:
    """Return sixty nodes, of which every third is tainted and one is cordoned."""
    nodes = [
        builders.node(
            f"n{n}", taints=["gpu=yes:NoSchedule"] if n % 3 == 0 else (), unschedulable=n == 50
        )
        for n in range(60)
    ]
    return scheduler.explain(builders.pod("web", cpu="1"), scheduler.Cluster(nodes))


def test_few_nodes_are_all_shown(placed: Explanation) -> None:
    """If there is enough space, all nodes are shown."""
    assert shown_nodes(placed, 11) == list(placed.nodes)


def test_of_many_the_chosen_one_and_every_reason_are_shown(many: Explanation) -> None:
    """The picture contains the chosen node and one node for each reason, in the order of the
    cluster, and only as many as fit.
    """
    shown = shown_nodes(many, 11)
    assert len(shown) == 11
    assert {many.node, "n50"} <= set(shown)
    assert {many.verdicts[name].plugin for name in shown} == {
        "",
        "TaintToleration",
        "NodeUnschedulable",
    }
    assert shown == sorted(shown, key=many.nodes.index)


def test_the_rest_is_counted(many: Explanation) -> None:
    """The shown and the counted nodes together are all nodes."""
    film = cycle_film(many, nodes=6)
    for frames in (film.frames, film.phone, film.lecture.frames):
        texts = said(frames[-1])
        rest = [name for name in many.nodes if f"node/{name}/name" not in texts]
        passing = sum(many.verdicts[name].is_success for name in rest)
        assert many.node not in rest
        assert texts["rest"] == (
            f"+{len(rest)} more nodes, {passing} feasible, {len(rest) - passing} rejected"
        )


def test_a_node_that_must_be_there_is_there(many: Explanation) -> None:
    """The node of a preemption is always shown."""
    assert "n33" in shown_nodes(many, 11, ["n33"])

"""Tests for the diagram of objects."""

import pytest
from matplotlib.patches import FancyBboxPatch

from k8sedu import kube
from k8sedu.kube.views.object_chart import object_map
from k8sedu.kube.views.pod_spans import RunError
from k8sedu.trace import Trace

OWNERS = {
    "Deployment/default/web",
    "Deployment/default/queue",
    "StatefulSet/default/db",
    "DaemonSet/default/logs",
}


def test_every_related_object_has_a_box_of_its_own(shop: Trace) -> None:
    """The diagram has nine Pods on their nodes, their owners, Services, PVCs and the autoscaler,
    without overlaps.
    """
    ax = object_map(shop, at_s=20, language="zh", theme="dark")
    boxes = [patch for patch in ax.patches if isinstance(patch, FancyBboxPatch)]
    assert len({(box.get_x(), box.get_y()) for box in boxes}) == len(boxes) == 21
    assert [text.get_text() for text in ax.texts].count("node-1") == 3


def test_an_autoscaler_and_a_disk_are_part_of_the_graph(shop: Trace) -> None:
    """Each of the four owners has a line to its Pods, and the autoscaler to one of the owners."""
    graph = kube.object_graph(shop)
    assert set(graph) >= OWNERS
    assert (
        graph.edges["HorizontalPodAutoscaler/default/web", "Deployment/default/web"]["relation"]
        == "scales"
    )
    bound = [claim for claim, _ in kube.object_graph(shop, relation="is bound to").edges]
    assert bound == [
        "PersistentVolumeClaim/default/data-db-0",
        "PersistentVolumeClaim/default/data-db-1",
    ]


def test_a_run_without_objects_is_refused() -> None:
    """The error says what was expected, as for a run without frames."""
    with pytest.raises(
        RunError, match="found no related objects at 1 s; choose a time when a Deployment"
    ):
        object_map(kube.simulate(duration_s=1, nodes=1))
    with pytest.raises(RunError, match="got a run without frames"):
        object_map(kube.simulate(duration_s=1, nodes=1, frames=False))

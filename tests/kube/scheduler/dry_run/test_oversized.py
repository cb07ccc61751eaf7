"""Tests for Pods that fit on no node: the amounts are only given if they would not fit on an empty
one either.
"""

import pytest

from k8sedu.kube.api.objects import Node
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.dry_run.oversized import remark_on_size
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.table import NodeTable

REMARKS = [
    (
        {"cpu": "500M"},
        "the Pod requests 500,000,000 CPUs, but no node has more than 4; half a CPU is 500m",
    ),
    ({"cpu": "4500m"}, "the Pod requests 4.5 CPUs, but no node has more than 4"),
    ({"memory": "64Gi"}, "the Pod requests 64Gi of memory, but no node has more than 8Gi"),
    ({"cpu": "4"}, None),
]


@pytest.mark.parametrize(("asked", "told"), REMARKS)
def test_what_no_node_has_is_told(asked: dict[str, str], told: str | None) -> None:
    """The message contains both amounts; a Pod that would fit on an empty node just has to wait."""
    table = NodeTable([node("n1", cpu="2", memory="8Gi"), node("n2", cpu="4", memory="4Gi")])
    remark = remark_on_size(
        table, PodInfo(pod("a", **asked)), {"Insufficient cpu", "Insufficient memory"}
    )
    assert (remark and remark.en) == told


def test_a_node_that_does_not_speak_of_pods_takes_none() -> None:
    """A node without a capacity for Pods accepts none, which is a common mistake in manual
    manifests.
    """
    table = NodeTable(
        [Node.of({"metadata": {"name": "n1"}, "status": {"allocatable": {"cpu": "4"}}})]
    )
    remark = remark_on_size(table, PodInfo(pod("a")), {"Too many pods"})
    assert remark is not None
    assert (
        remark.en
        == "no node states its maximum number of Pods: status.allocatable has no field pods"
    )

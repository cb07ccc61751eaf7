"""Tests for the picture of topology spread: every Pod is in its zone, and the skew equals that of
the plugin.
"""

from collections.abc import Iterator

import pytest
from matplotlib import pyplot as plt

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.views import spread_chart, spread_of, spread_table
from k8sedu.kube.scheduler.views.spread import Spread


@pytest.fixture(autouse=True)
def closed() -> Iterator[None]:
    yield
    plt.close("all")


def test_pods_are_counted_by_zone(cluster: scheduler.Cluster) -> None:
    """Only Pods that match the selector and the namespace count; a node without the label belongs
    to no zone.
    """
    spread = spread_of(cluster, {"app": "web"})
    assert spread.counts == {"a": 0, "b": 0, "c": 2}
    assert (spread.skew, spread.outside) == (2, ("n7",))
    assert spread_of(cluster, "app=web").counts == spread.counts
    assert spread_of(cluster).counts == {"a": 1, "b": 1, "c": 2}
    assert spread_of(cluster, namespace="shop").skew == 0


def test_what_the_picture_allows_the_plugin_allows(cluster: scheduler.Cluster) -> None:
    """The zones marked as available for the next Pod are those that the filter accepts."""
    constraint = {
        "maxSkew": 1,
        "topologyKey": builders.ZONE,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "web"}},
    }
    pod = builders.pod("web-1", labels={"app": "web"}, topologySpreadConstraints=[constraint])
    verdicts = scheduler.explain(pod, cluster).filters["PodTopologySpread"]
    allowed = sorted(
        {
            cluster.table.node(name).labels.get(builders.ZONE, "")
            for name, status in verdicts.items()
            if status.is_success
        }
    )
    remark = [text.get_text() for text in spread_chart(cluster, {"app": "web"}, max_skew=1).texts][
        -1
    ]
    assert f"allows the next Pod in {', '.join(allowed)}" in remark
    assert "without the label: n7" in remark


def test_a_tile_for_each_pod(cluster: scheduler.Cluster) -> None:
    """There are as many tiles as Pods; a zone with many nodes becomes one block."""
    assert len(spread_chart(cluster, {"app": "web"}).patches) == 2
    many = Spread({zone: {f"{zone}{n}": ("p",) for n in range(30)} for zone in "ab"}, ())
    assert len(spread_chart(many).patches) == 2


def test_the_title_says_the_skew_in_both_languages(cluster: scheduler.Cluster) -> None:
    """The title states the skew in both languages."""
    titles = [
        spread_chart(cluster, {"app": "web"}, language=code).get_title(loc="left")
        for code in ("en", "zh")
    ]
    assert titles == ["2 Pods over 3 zones: skew 2", "2 个 Pod 分布在 3 个区：偏差（skew）2"]
    assert "values of hostname" in spread_chart(cluster, topology_key=builders.HOSTNAME).get_title(
        loc="left"
    )


def test_the_table_has_a_row_per_node(cluster: scheduler.Cluster) -> None:
    """Each row has the node's zone, its Pods, the Pods in the zone, and their difference to the
    minimum.
    """
    table = spread_table(cluster, {"app": "web"})
    assert list(table.columns) == ["domain", "pods", "domain_pods", "skew"]
    assert tuple(table.loc["n5"]) == ("c", 1, 2, 2)

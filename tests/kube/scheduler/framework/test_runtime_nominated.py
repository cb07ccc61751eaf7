"""Nominated Pods in the filters and in preemption, and the filters that preemption must repeat."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.builders import HOSTNAME, ZONE, node, pod
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.plugins.default_preemption import DefaultPreemption
from k8sedu.kube.scheduler.state.cluster import Cluster

WEB = {"app": "web"}
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def away_from_web(key: str) -> dict[str, Any]:
    """Return an anti-affinity to the web Pods."""
    term = {"topologyKey": key, "labelSelector": {"matchLabels": WEB}}
    return {"podAntiAffinity": {REQUIRED: [term]}}


def find_victims(incoming: Pod, objects: list[Any], **options: Any) -> list[str]:
    """Return the names of the Pods that would be preempted."""
    decision = Framework(None, Cluster(objects)).schedule(incoming, **options)
    victims = DefaultPreemption().post_filter(decision.cycle, decision).victims
    return sorted(victim.name for victim in victims)


def test_a_nomination_to_a_deleted_node_is_ignored() -> None:
    """This holds for the Pod's own nomination, and for those of others."""
    incoming = pod("web")
    incoming = incoming.evolve(status=incoming.status.evolve(nominated_node_name="gone"))
    framework = Framework(None, Cluster([node("a")]))
    assert framework.schedule(incoming, nominated={"gone": [pod("db")]}).node == "a"


@pytest.mark.parametrize("affinity", [{}, away_from_web(HOSTNAME)])
def test_preemption_leaves_room_for_a_nominated_pod(affinity: dict[str, Any]) -> None:
    """One victim frees enough for the Pod alone, but two are needed for both."""
    low = pod("low", cpu="2", node="a")
    middle = pod("middle", cpu="2", node="a", priority=1)
    objects = [node("a"), low, middle]
    incoming = pod("high", cpu="2", priority=5, affinity=affinity)
    assert find_victims(incoming, objects) == ["low"]
    nominated = {"a": [pod("first", cpu="2", priority=9)]}
    assert find_victims(incoming, objects, nominated=nominated) == ["low", "middle"]


def test_preemption_takes_victims_from_one_node_only() -> None:
    """An anti-affinity to Pods on two nodes of a zone cannot be resolved."""
    nodes = [node(name, zone="z") for name in "ab"]
    running = [pod(f"web-{name}", node=name, labels=WEB) for name in "ab"]
    incoming = pod("high", priority=5, affinity=away_from_web(ZONE))
    assert find_victims(incoming, [*nodes, running[0]]) == ["web-a"]
    assert find_victims(incoming, [*nodes, *running]) == []


def test_a_plugin_that_narrows_the_nodes_counts_as_rejecting() -> None:
    """Its events must wake the Pod, too."""
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}
    affinity = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [term]}}}
    framework = Framework(None, Cluster([node("a")]))
    decision = framework.schedule(pod("big", cpu="9", affinity=affinity))
    assert decision.diagnosis.plugins == ("NodeAffinity", "NodeResourcesFit")


def test_a_spread_constraint_cannot_count_on_victims_of_other_nodes() -> None:
    """The zone needs two Pods less, and each of its nodes has only one."""
    nodes = [node("a", zone="z"), node("b", zone="z"), node("tiny", zone="y", cpu="1")]
    running = [pod(f"web-{name}", node=name, labels=WEB) for name in "ab"]
    spread = {"topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule", "maxSkew": 1}
    constraints = [{**spread, "labelSelector": {"matchLabels": WEB}}]
    incoming = pod("high", cpu="2", priority=5, labels=WEB, topologySpreadConstraints=constraints)
    assert find_victims(incoming, [*nodes, *running]) == []

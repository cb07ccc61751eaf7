"""Rules of the plugins that the tables of the real scheduler leave out, each on a few nodes."""

from typing import Any

import pytest

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects import Pod, ReplicaSet, Service
from k8sedu.kube.scheduler.builders import HOSTNAME, ZONE, node, pod
from k8sedu.kube.scheduler.plugins.balanced_allocation import NodeResourcesBalancedAllocation
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.inter_pod_affinity import InterPodAffinity
from k8sedu.kube.scheduler.plugins.node_resources_fit import NodeResourcesFit
from k8sedu.kube.scheduler.plugins.pod_topology_spread import PodTopologySpread
from k8sedu.kube.scheduler.plugins.taint_toleration import TaintToleration
from k8sedu.kube.scheduler.state.cluster import Cluster

WEB = {"app": "web"}
SELECTS_WEB = {"labelSelector": {"matchLabels": WEB}}
NAMES = ["a1", "a2", "b1", "bare"]


def cycle_for(incoming: Pod, *objects: Any, web_on: str = "a1") -> Cycle:
    """Return a cycle on nodes in the zones a and b, and one without a zone; one runs a web Pod."""
    nodes = [node("a1", zone="a"), node("a2", zone="a"), node("b1", zone="b"), node("bare")]
    return Cycle(incoming, Cluster([*nodes, pod("old", node=web_on, labels=WEB), *objects]))


def constraint(key: str, action: str = "DoNotSchedule", **fields: Any) -> dict[str, Any]:
    """Return a spread constraint, by default with a maxSkew of 1."""
    return {"topologyKey": key, "whenUnsatisfiable": action, "maxSkew": 1, **fields}


@pytest.mark.parametrize(
    ("toleration", "score"),
    [("old", 100), ("", 100), ("old:PreferNoSchedule", 100), ("old:NoSchedule", 0), ("new", 0)],
)
def test_a_toleration_without_an_effect_covers_soft_taints(
    tables: Any, toleration: str, score: int
) -> None:
    """One for another effect or another key does not."""
    tainted = node("c", taints=["old:PreferNoSchedule"])
    cycle = cycle_for(pod("web", tolerations=[toleration]), tainted)
    assert tables.scores(TaintToleration(), cycle, ["a1", "c"]) == {"a1": 100, "c": score}


@pytest.mark.parametrize(
    ("resource", "fits"),
    [
        ("a.com/gpu", True),
        ("b.com/gpu", True),
        ("a.com/fpga", False),
        ("kubernetes.io/x", False),
        ("cpu", False),
    ],
)
def test_only_extended_resources_can_be_ignored(tables: Any, resource: str, fits: bool) -> None:
    """They are listed by name or by group."""
    names = ["a.com/gpu", "cpu", "kubernetes.io/x"]
    plugin = NodeResourcesFit({"ignoredResources": names, "ignoredResourceGroups": ["b.com"]})
    rejected = tables.verdicts(plugin, cycle_for(pod("web", resources={resource: 9})))
    assert ("a1" not in rejected) is fits


def test_the_mean_of_one_resource_is_its_own_score(tables: Any) -> None:
    """Three of four cores stay free."""
    plugin = NodeResourcesFit({"scoringStrategy": {"resources": [{"name": "cpu"}]}})
    assert tables.scores(plugin, cycle_for(pod("web", cpu="1")), ["b1"]) == {"b1": 75}


def test_the_first_failing_constraint_gives_the_reason(tables: Any) -> None:
    """A node whose zone and host are both too full has one reason."""
    constraints = [constraint(key, **SELECTS_WEB) for key in (ZONE, HOSTNAME)]
    incoming = pod("web", labels=WEB, topologySpreadConstraints=constraints)
    rejected = tables.verdicts(PodTopologySpread(), cycle_for(incoming))
    uneven = "node(s) didn't match pod topology spread constraints"
    assert {name: status.reasons for name, status in rejected.items()} == {
        "a1": (uneven,),
        "a2": (uneven,),
        "bare": (f"{uneven} (missing required label)",),
    }


def test_a_node_without_the_key_scores_nothing(tables: Any) -> None:
    """It has no Pods, but does not count as an empty domain."""
    constraints = [constraint(ZONE, "ScheduleAnyway", **SELECTS_WEB)]
    cycle = cycle_for(pod("web", labels=WEB, topologySpreadConstraints=constraints))
    assert list(tables.scores(PodTopologySpread(), cycle, NAMES).values()) == [0, 0, 100, 0]


SPREAD_BY_DEFAULT = {"a1": 66, "a2": 88, "b1": 100}
"""The skews 3 and 5 cost 2 + 4; a Pod costs ln 5 on its host and ln 4 in its zone: 9, 7 and 6."""


@pytest.mark.parametrize(
    ("namespace", "selector", "scores"),
    [("default", WEB, SPREAD_BY_DEFAULT), ("other", WEB, None), ("default", {"app": "db"}, None)],
)
def test_the_pods_of_a_service_are_spread_by_default(
    tables: Any, namespace: str, selector: dict[str, str], scores: dict[str, int] | None
) -> None:
    """The score is skipped for a Pod that no Service of its namespace selects."""
    metadata = {"name": "web", "namespace": namespace}
    service = Service.of({"metadata": metadata, "spec": {"selector": selector}})
    cycle = cycle_for(pod("web", labels=WEB), service)
    assert tables.scores(PodTopologySpread(), cycle, NAMES[:3]) == scores


def test_the_pods_of_a_replica_set_are_spread_by_default(tables: Any) -> None:
    """The selector of the Pod's controller says which Pods count."""
    metadata = {"name": "web", "namespace": "default"}
    replicas = ReplicaSet.of({"metadata": metadata, "spec": {"selector": {"matchLabels": WEB}}})
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}
    incoming = Pod.of({"metadata": {**metadata, "labels": WEB, "ownerReferences": [owner]}})
    cycle = cycle_for(incoming, replicas)
    assert tables.scores(PodTopologySpread(), cycle, NAMES[:3]) == SPREAD_BY_DEFAULT


def test_preferred_affinities_add_up_over_topology_keys(tables: Any) -> None:
    """The host has both weights, and its neighbor only that of the zone."""
    terms = [
        {"weight": weight, "podAffinityTerm": {"topologyKey": key, **SELECTS_WEB}}
        for key, weight in ((ZONE, 10), (HOSTNAME, 30))
    ]
    affinity = {"podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": terms}}
    cycle = cycle_for(pod("web", affinity=affinity))
    assert list(tables.scores(InterPodAffinity(), cycle, NAMES).values()) == [100, 25, 0, 0]


def test_a_match_under_any_key_ends_the_first_pods_exemption(tables: Any) -> None:
    """The other Pod has a host but no zone, so no node is near it in both respects."""
    terms = [{"topologyKey": key, **SELECTS_WEB} for key in (ZONE, HOSTNAME)]
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    cycle = cycle_for(pod("web", labels=WEB, affinity=affinity), web_on="bare")
    assert sorted(tables.verdicts(InterPodAffinity(), cycle)) == NAMES


def fit_with_shape(utilization: int, score: int) -> NodeResourcesFit:
    """Return the plugin with a shape of one point."""
    ratio = {"shape": [{"utilization": utilization, "score": score}]}
    strategy = {"type": "RequestedToCapacityRatio", "requestedToCapacityRatio": ratio}
    return NodeResourcesFit({"scoringStrategy": strategy})


def weigh_cpu(weight: int) -> dict[str, Any]:
    """Return a list of one resource."""
    return {"resources": [{"name": "cpu", "weight": weight}]}


@pytest.mark.parametrize(
    ("create", "lowest", "highest"),
    [
        (lambda utilization: fit_with_shape(utilization, 5), 0, 100),
        (lambda score: fit_with_shape(50, score), 0, 10),
        (lambda weight: NodeResourcesFit({"scoringStrategy": weigh_cpu(weight)}), 1, 100),
        (lambda weight: NodeResourcesBalancedAllocation(weigh_cpu(weight)), 1, 1),
        (lambda weight: InterPodAffinity({"hardPodAffinityWeight": weight}), 0, 100),
    ],
)
def test_an_argument_may_reach_its_bounds(create: Any, lowest: int, highest: int) -> None:
    """The next number on either side is refused."""
    create(lowest)
    create(highest)
    for number in (lowest - 1, highest + 1):
        with pytest.raises(K8sEduError):
            create(number)


@pytest.mark.parametrize("wrong", [{"maxSkew": 0}, {"topologyKey": ""}, SELECTS_WEB])
def test_a_default_constraint_needs_a_skew_a_key_and_no_selector(wrong: dict[str, Any]) -> None:
    """The error names the field."""
    listed = {"defaultingType": "List"}
    PodTopologySpread({**listed, "defaultConstraints": [constraint(ZONE)]})
    with pytest.raises(K8sEduError, match=next(iter(wrong))):
        PodTopologySpread({**listed, "defaultConstraints": [constraint(ZONE, **wrong)]})


def test_an_empty_list_of_default_constraints_turns_spreading_off(tables: Any) -> None:
    """It replaces those of the system."""
    metadata = {"name": "web", "namespace": "default"}
    service = Service.of({"metadata": metadata, "spec": {"selector": WEB}})
    cycle = cycle_for(pod("web", labels=WEB), service)
    assert tables.scores(PodTopologySpread({"defaultingType": "List"}), cycle, NAMES) is None


def test_a_pod_whose_owner_is_gone_is_not_spread(tables: Any) -> None:
    """No selector says which Pods would count."""
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}
    incoming = Pod.of({"metadata": {"name": "web", "labels": WEB, "ownerReferences": [owner]}})
    assert tables.scores(PodTopologySpread(), cycle_for(incoming), NAMES) is None


def test_a_shape_ignores_a_resource_that_scores_nothing(tables: Any) -> None:
    """Half of the cores give 50, and almost no memory does not halve that."""
    ratio = {"shape": [{"utilization": 0, "score": 0}, {"utilization": 100, "score": 10}]}
    strategy = {"type": "RequestedToCapacityRatio", "requestedToCapacityRatio": ratio}
    plugin = NodeResourcesFit({"scoringStrategy": strategy})
    assert tables.scores(plugin, cycle_for(pod("web", cpu="2", memory="1Mi")), ["b1"]) == {"b1": 50}


def test_the_balance_ignores_a_resource_that_the_node_lacks(tables: Any) -> None:
    """The other two are 75 % and 25 % full, which is a deviation of 25."""
    resources = [{"name": name} for name in ("cpu", "memory", "ephemeral-storage")]
    plugin = NodeResourcesBalancedAllocation({"resources": resources})
    assert tables.scores(plugin, cycle_for(pod("web", cpu="3", memory="2Gi")), ["b1"]) == {"b1": 75}

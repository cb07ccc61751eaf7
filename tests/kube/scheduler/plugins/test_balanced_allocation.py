from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.plugins.balanced_allocation import NodeResourcesBalancedAllocation
from k8sedu.kube.scheduler.plugins.cycle import Cycle


@pytest.mark.conformance("k8s/noderesources_balanced_allocation.json")
@pytest.mark.parametrize("release", ["1.32", "1.33", "1.35"])
def test_score(conformance_path: Path | None, tables: Any, release: str) -> None:
    """The smaller the difference between the usages, the higher the score; since 1.33, a Pod
    without requests is skipped.
    """
    for case in tables.cases(conformance_path):
        plugin = NodeResourcesBalancedAllocation({"resources": case["resources"]}, release)
        wanted = {each["node"]: each["score"] for each in case["expected"]}
        found = tables.scores(
            plugin, Cycle(tables.pod(case), tables.cluster(case, release)), list(wanted)
        )
        assert found == (None if case.get("skipped_from_1_33") and release != "1.32" else wanted), (
            case["name"]
        )


@pytest.mark.conformance("k8s/noderesources_balanced_allocation.json")
@pytest.mark.parametrize("release", ["1.36", "1.37"])
def test_the_change_in_balance(conformance_path: Path | None, tables: Any, release: str) -> None:
    """The cases with requests get the scores in Kubernetes' table of these releases."""
    scores = []
    for case in tables.cases(conformance_path):
        plugin = NodeResourcesBalancedAllocation({"resources": case["resources"]}, release)
        cycle = Cycle(tables.pod(case), tables.cluster(case, release))
        names = [row["node"] for row in case["expected"]]
        if by_node := tables.scores(plugin, cycle, names):
            scores.append(list(by_node.values()))
    assert scores == [[68, 75], [73, 70], [62, 62], [75, 76]]


def test_the_change_in_balance_scores_from_50_to_100() -> None:
    """A Pod that evens out a node gets the most, and one that unbalances it gets the least."""
    nodes = [node(name, cpu="3", memory="5Gi") for name in ("busy", "empty")]
    pods = [pod("old", cpu="3", node="busy"), pod("new", memory="5Gi")]
    run = scheduler.simulate(objects=[nodes, pods], release="1.36", duration="1s")
    assert list(run.to_dataframe("scores").NodeResourcesBalancedAllocation) == [100, 50]

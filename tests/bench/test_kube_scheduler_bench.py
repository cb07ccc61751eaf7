"""Measure the scheduler of Kubernetes in a unit that is comparable between machines: NumPy passes
over the same columns of nodes.

A pass compares CPU, memory and Pods of every node with a request, subtracts it, divides the result
by the capacity, and selects the best node: the minimum for any scheduler that checks all nodes.
"""

import time
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np
import pytest
from timing.clocks import in_units, timeout_s
from timing.goals import Expect, Target

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler import Cluster, Framework, NodeTable, Snapshot
from k8sedu.kube.scheduler.framework.sampling import num_feasible_nodes_to_find

NODES, PODS, PASSES = 5_000, 10_000, 40
TRIED, REFRESHES, CHANGES = 500, 20, 100


pytestmark = pytest.mark.usefixtures("collector_asleep")
IN_SMALL: dict[str, Any] = {
    "NODES": 50,
    "PODS": 20,
    "PASSES": 2,
    "TRIED": 5,
    "REFRESHES": 2,
    "CHANGES": 5,
}


def node(number: int) -> Node:
    labels = {
        "kubernetes.io/hostname": f"n{number}",
        "topology.kubernetes.io/zone": f"zone-{number % 3}",
    }
    there = {"cpu": "32", "memory": "128Gi", "pods": "110"}
    return Node.of(
        {"metadata": {"name": f"n{number}", "labels": labels}, "status": {"allocatable": there}}
    )


def pod(number: int, **spec: Any) -> Pod:
    requests = {"cpu": f"{100 + 50 * (number % 7)}m", "memory": f"{128 * (1 + number % 5)}Mi"}
    containers = [{"name": "c", "image": f"app:{number % 20}", "resources": {"requests": requests}}]
    metadata = {
        "name": f"p{number}",
        "namespace": "default",
        "labels": {"app": f"app-{number % 20}"},
    }
    return Pod.of({"metadata": metadata, "spec": {"containers": containers, **spec}})


def with_affinity(number: int) -> Pod:
    """Return a Pod that must not share a host with similar ones, and prefers the zone of a
    different application.
    """
    own, other = (
        {"labelSelector": {"matchLabels": {"app": f"app-{(number + step) % 20}"}}}
        for step in (0, 1)
    )
    far = {
        "requiredDuringSchedulingIgnoredDuringExecution": [
            {**own, "topologyKey": "kubernetes.io/hostname"}
        ]
    }
    wish = {
        "weight": 10,
        "podAffinityTerm": {**other, "topologyKey": "topology.kubernetes.io/zone"},
    }
    near = {"preferredDuringSchedulingIgnoredDuringExecution": [wish]}
    return pod(number, affinity={"podAntiAffinity": far, "podAffinity": near})


def with_spread(number: int) -> Pod:
    """Return a Pod that must be spread over zones, and should be spread over hosts."""
    own = {"maxSkew": 1, "labelSelector": {"matchLabels": {"app": f"app-{number % 20}"}}}
    zones = {
        **own,
        "topologyKey": "topology.kubernetes.io/zone",
        "whenUnsatisfiable": "DoNotSchedule",
    }
    hosts = {**own, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway"}
    return pod(number, topologySpreadConstraints=[zones, hosts])


def of_a_thousand_apps(number: int) -> Pod:
    """Return a Pod that avoids similar ones and has unique labels, as with a thousand
    StatefulSets.
    """
    app = {"app": f"app-{number % 1_000}"}
    own = {"labelSelector": {"matchLabels": app}, "topologyKey": "kubernetes.io/hostname"}
    far = {"requiredDuringSchedulingIgnoredDuringExecution": [own]}
    made = pod(number, affinity={"podAntiAffinity": far})
    return made.evolve(metadata=made.metadata.evolve(labels={**app, "pod-name": f"p{number}"}))


def cluster_of(nodes: int, running: int = 0) -> Cluster:
    cluster = Cluster(map(node, range(nodes)))
    for number in range(running):
        cluster.table.add_pod(pod(1_000_000 + number), f"n{number % nodes}")
    return cluster


def bare_pass_seconds(table: NodeTable) -> float:
    """Return the time for comparing, subtracting, dividing and selecting the best for CPU, memory
    and Pods.
    """
    there = [table.allocatable("cpu"), table.allocatable("memory"), table.allocatable("pods")]
    taken = [table.requested("cpu"), table.requested("memory"), table.pod_count]
    start = time.thread_time()
    for _ in range(PASSES):
        possible = np.ones(len(there[0]), dtype=bool)
        score = np.zeros(len(there[0]))
        for allocatable, requested, asked in zip(there, taken, (250, 128 << 20, 1), strict=True):
            left = allocatable - requested
            possible &= left >= asked
            score += (left - asked) / allocatable
        int(np.where(possible, score, -1).argmax())
    return (time.thread_time() - start) / PASSES


def cost_per_pod(
    cluster: Cluster,
    pods: int,
    make: Callable[[int], Pod] = pod,
    *,
    every_node: bool = False,
    unit_s: Callable[[], float] = timeout_s,
) -> float:
    """Return the cost of placing a number of Pods one after the other, each search starting where
    the last one ended.
    """
    framework, table = Framework(None, cluster), cluster.table
    want = 0 if every_node else num_feasible_nodes_to_find(len(table))
    queue = [make(number) for number in range(pods)]

    def place() -> None:
        start_at = 0
        for each in queue:
            decision = framework.schedule(each, start=start_at, want=want)
            start_at = (start_at + decision.evaluated) % len(table)
            table.add_pod(decision.cycle.pod, decision.node)

    return in_units(place, unit_s) / pods


@pytest.mark.bench
def test_a_pod_costs_a_few_bare_passes(expect: Expect) -> None:
    """With 5,000 nodes and 10,000 running Pods, the default profile places a Pod in the time of a
    few passes.
    """

    def measure() -> float:
        cluster = cluster_of(NODES, PODS)
        return cost_per_pod(cluster, 2 * TRIED, unit_s=partial(bare_pass_seconds, cluster.table))

    expect(measure, {"scheduling a Pod among 5,000 nodes / NumPy pass": Target(goal=25, bound=9.5)})


@pytest.mark.bench
def test_ten_times_the_nodes_cost_less_than_ten_times_as_much(expect: Expect) -> None:
    """The benchmark scores every node, with 500 and with 5,000 nodes."""

    def cost(nodes: int) -> float:
        return cost_per_pod(cluster_of(nodes, 2 * nodes), TRIED, every_node=True)

    expect(
        lambda: cost(NODES) / cost(NODES // 10),
        {"scoring 5,000 nodes / 500": Target(goal=6, bound=3.3)},
    )


@pytest.mark.bench
@pytest.mark.parametrize("make", [with_affinity, with_spread, of_a_thousand_apps])
@pytest.mark.parametrize("every_node", [False, True])
def test_minding_the_neighbours_costs_little_more(
    expect: Expect, make: Callable[[int], Pod], every_node: bool
) -> None:
    """The benchmark compares Pods with affinity and spreading to a simple one, with 5,000 nodes."""
    pods = 4 * TRIED if make is of_a_thousand_apps else TRIED

    def measure() -> float:
        simple = cost_per_pod(cluster_of(NODES, PODS), TRIED, every_node=every_node)
        return cost_per_pod(cluster_of(NODES, PODS), pods, make, every_node=every_node) / simple

    scored = "all nodes" if every_node else "a sample"
    kind = make.__name__.replace("_", " ")
    expect(
        measure, {f"scoring {scored} for a Pod {kind} / for a simple Pod": Target(goal=10, bound=3)}
    )


@pytest.mark.bench
def test_a_snapshot_costs_what_has_changed(expect: Expect) -> None:
    """Applying a hundred changes takes as long with 5,000 nodes as with 500, and far less than a
    copy.
    """

    def refresh_seconds(nodes: int) -> tuple[float, float]:
        table = cluster_of(nodes, 2 * nodes).table
        start = time.process_time()
        snapshot = Snapshot(table)
        copied = time.process_time() - start
        spent = 0.0
        for turn in range(REFRESHES):
            for number in range(CHANGES):
                table.add_pod(pod(turn * CHANGES + number), f"n{number % nodes}")
            start = time.process_time()
            assert snapshot.refresh() == CHANGES
            spent += time.process_time() - start
        return spent / REFRESHES, copied

    def measure() -> tuple[float, float]:
        small_s, _ = refresh_seconds(NODES // 10)
        large_s, copied_s = refresh_seconds(NODES)
        return large_s / small_s, large_s / copied_s

    targets = {
        "refreshing a snapshot of 5,000 nodes / of 500": 2,
        "refreshing a snapshot / copying it": 0.015,
    }
    expect(measure, targets)

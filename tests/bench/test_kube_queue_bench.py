"""Measure the scheduling queue in relation to a plain heap, and the search for victims in relation
to moving the same Pods.
"""

import heapq
from typing import Any

import pytest
from timing.clocks import cpu_s
from timing.goals import Expect

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.attempts import find_victims
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.queue.scheduling_queue import SchedulingQueue
from k8sedu.kube.scheduler.state.cluster import Cluster

PODS, NODES, PER_NODE = 20_000, 1_000, 8
SEARCHED = 100


pytestmark = pytest.mark.usefixtures("collector_asleep")
IN_SMALL: dict[str, Any] = {"PODS": 20, "NODES": 10, "SEARCHED": 5}


@pytest.mark.bench
def test_the_queue_costs_a_few_bare_heaps(expect: Expect) -> None:
    """The benchmark adds and takes twenty thousand Pods."""
    pods = [
        Pod.of(
            {
                "metadata": {"name": f"p{number}", "uid": f"u{number}"},
                "spec": {"priority": number % 7},
            }
        )
        for number in range(PODS)
    ]

    def through_a_heap() -> None:
        heap: list[tuple[int, int]] = []
        for number in range(PODS):
            heapq.heappush(heap, (-(number % 7), number))
        while heap:
            heapq.heappop(heap)

    def through_the_queue() -> None:
        queue = SchedulingQueue()
        for each in pods:
            queue.add(each, now_ms=0)
        while (queued := queue.pop(now_ms=1)) is not None:
            queue.done(queued.pod.metadata.uid)

    expect(
        lambda: cpu_s(through_the_queue) / cpu_s(through_a_heap),
        {"a Pod in the scheduling queue / in a plain heap": 13},
        turns=5,
    )


@pytest.mark.bench
def test_a_search_for_victims_costs_a_few_moves(expect: Expect) -> None:
    """In a full cluster of a thousand nodes, a hundred are searched at once, in a few passes over
    the columns.
    """
    cluster = Cluster(node(f"n{number}", cpu="8", memory="32Gi") for number in range(NODES))
    for number in range(NODES * PER_NODE):
        cluster.table.add_pod(
            pod(f"r{number}", cpu="1", memory="1Gi", priority=number % 3), f"n{number // PER_NODE}"
        )
    table, wanted = cluster.table, pod("p", cpu="2", memory="1Gi", priority=9)
    found = find_victims(wanted, cluster)
    assert len(found.searches) == SEARCHED

    def move() -> None:
        with table.trial() as trial:
            for number in range(SEARCHED):
                for each in table.infos_on(f"n{number}"):
                    trial.remove_pod(each)

    expect(
        lambda: cpu_s(find_victims, wanted, cluster) / cpu_s(move),
        {"finding victims on 100 nodes / removing and adding their Pods": 5.5},
        turns=5,
    )

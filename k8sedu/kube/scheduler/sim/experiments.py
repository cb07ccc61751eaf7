"""How large can a cluster be? A test of the claim "Kubernetes schedules only a few hundred
machines".

This was true of the first releases, which compared every Pod with every node. Today the search
stops when it has found enough nodes (`sampling`), so ten times as many nodes cost far less than ten
times the work. The experiment counts this work: the number of nodes filtered and scored per Pod.
The simulated time is computed from it, with a fixed number of microseconds per Pod and per node, as
in `simulate`. Pass a `clock` to also measure the real time of this model.

Source: Kubernetes documentation, "Considerations for large clusters" (5,000 nodes, 150,000 Pods),
"Scheduler Performance Tuning".
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from k8sedu.host.progress import counting
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.framework.sampling import Rotation, num_feasible_nodes_to_find
from k8sedu.kube.scheduler.framework.ties import heap_order
from k8sedu.kube.scheduler.sim.settings import RunError, Settings
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.node_tree import NodeTree
from k8sedu.language import Words
from k8sedu.limits import MACHINES, PODS, check_numbers
from k8sedu.loading.suggestions import suggests_keywords

SIZES = (100, 500, 1_000, 5_000)
ZONES = "abc"
SCHEDULING = Words("Scheduling", "正在调度")
UNIT = Words("Pods", "个 Pod")


class Throughput(NamedTuple):
    """The cost of scheduling Pods in a cluster of one size."""

    nodes: int
    wanted: int
    """The search ends after this many feasible nodes."""
    visited: float
    """Average number of nodes filtered per Pod."""
    scored: float
    """Average number of nodes scored per Pod."""
    pods_per_s: int
    """Pods per second, in simulated time."""
    ratio: float
    """The work per Pod, relative to the first cluster measured."""
    seconds: float | None = None
    """Real time for all Pods; None without a clock."""


@suggests_keywords
def throughput(
    nodes: Iterable[int] = SIZES,
    *,
    pods: int = 200,
    percentage: int = 0,
    profile: Profile | None = None,
    settings: Settings | None = None,
    clock: Callable[[], float] | None = None,
) -> tuple[Throughput, ...]:
    """Schedule the same Pods in clusters of different sizes, and count the work.

    >>> [(found.nodes, found.wanted, found.visited) for found in throughput((50, 1_000), pods=20)]
    [(50, 50, 50.0), (1000, 420, 420.0)]

    Args:
        nodes: the sizes of the clusters.
        pods: the number of Pods to schedule in each.
        percentage: `percentageOfNodesToScore`; 0 chooses it by the number of nodes, 100 checks all
            nodes.
        profile: the plugins; the default profile if none is given.
        settings: the simulated time of a scheduling cycle, `cycle_us` and `node_us`.
        clock: a monotonic clock in seconds, such as `time.perf_counter`, to measure the speed of
            this model.

    Raises:
        RunError: there are no Pods, or a cluster has no nodes.
    """
    sizes = list(nodes)
    costs = settings or Settings()
    check_numbers(nodes=sizes, pods=pods)
    PODS.check("pods", pods)
    MACHINES.check("the number of nodes", max(sizes, default=0))
    if pods < 1 or min(sizes, default=0) < 1:
        raise RunError(
            f"got {pods} Pods and clusters of {sizes} nodes, expected at least 1 of each"
        )
    results: list[Throughput] = []
    active_profile = profile or default_profile()
    with counting(SCHEDULING, len(sizes) * pods, UNIT) as advance:
        measurements = [
            _measure_cluster(size, pods, percentage, active_profile, clock, advance=advance)
            for size in sizes
        ]
    for measurement in measurements:
        cycle_us = costs.cycle_us + costs.node_us * measurement.visited
        work = measurement.visited + measurement.scored
        baseline = results[0].visited + results[0].scored if results else work
        results.append(
            measurement._replace(
                pods_per_s=int(1_000_000 // cycle_us), ratio=round(work / baseline, 2)
            )
        )
    return tuple(results)


def _measure_cluster(
    size: int,
    pods: int,
    percentage: int,
    profile: Profile,
    clock: Callable[[], float] | None,
    *,
    advance: Callable[[], None],
) -> Throughput:
    cluster = Cluster(release=profile.release)
    tree = NodeTree()
    for number in range(size):
        new_node = node(f"n{number}", zone=ZONES[number % len(ZONES)], cpu="16", memory="64Gi")
        cluster.add(new_node)
        tree.add(new_node)
    framework = Framework(profile, cluster)
    rotation = Rotation()
    order = cluster.table.rows_of(tree.order())
    nodes_to_find = num_feasible_nodes_to_find(size, percentage)
    visited = 0
    scored = 0
    start_s = clock() if clock is not None else None
    for number in range(pods):
        next_pod = pod(f"p{number}", cpu="250m", memory="512Mi")
        decision = framework.schedule(
            next_pod,
            start=rotation.begin(size),
            want=nodes_to_find,
            order=order,
            tie_break=heap_order,
        )
        rotation.advance(decision.advance, nodes=size)
        visited = visited + decision.evaluated
        scored = scored + len(decision.rows)
        if decision.node:
            cluster.table.add_pod(next_pod, decision.node)
        advance()
    seconds = clock() - start_s if clock is not None and start_s is not None else None
    return Throughput(
        nodes=size,
        wanted=nodes_to_find,
        visited=visited / pods,
        scored=scored / pods,
        pods_per_s=0,
        ratio=1.0,
        seconds=seconds,
    )

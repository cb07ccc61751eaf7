"""Measure how the cost of a scheduler's run, and of its player, grows with the cluster."""

import io
from contextlib import redirect_stdout
from functools import partial
from itertools import combinations
from typing import Any

import pytest
from IPython.core.formatters import DisplayFormatter
from timing.clocks import cpu_s, in_units
from timing.goals import Expect, Target

from k8sedu import Trace, scheduler
from k8sedu.workload import Job, Machine, Resources, Workload

pytestmark = pytest.mark.bench

NODES = 5
PODS_PER_NODE = 6
DENSE = (6, 60)
"""Nodes and Pods."""
LADDER = (5, 11, 12, 25, 50, 60)
"""Numbers of nodes. Up to 11, the player draws all steps in advance."""
IN_SMALL: dict[str, Any] = {"NODES": 1, "PODS_PER_NODE": 1, "DENSE": (1, 1), "LADDER": (1, 2)}


def simulate(nodes: int, pods: int | None = None) -> Trace:
    """Let all Pods arrive at once, so that each step records a long queue."""
    machines = [Machine(f"m{n}", Resources.of(cpu="4", memory="8Gi")) for n in range(nodes)]
    request = Resources.of(cpu="250m", memory="512Mi")
    job = Job("web", "ann", request, tasks=pods or nodes * PODS_PER_NODE)
    return scheduler.simulate(Workload.of(machines, [job]))


def show_player(run: Trace) -> None:
    """Do what a notebook does for `run.play()`."""
    player = run.play()
    with redirect_stdout(io.StringIO()):
        DisplayFormatter().format(player)
    player.close()


def measure_costs(nodes: int, pods: int | None = None) -> tuple[float, float]:
    """Return the cost of a run, and that of its player."""
    runs = []
    run_cost = in_units(lambda: runs.append(simulate(nodes, pods)))
    return run_cost, in_units(partial(show_player, runs[0]))


@pytest.fixture(scope="module", autouse=True)
def _modules_loaded() -> None:
    show_player(simulate(1))


def test_ten_times_the_size(expect: Expect) -> None:
    """On few nodes, the layout of the cards reads every step, so that case is measured, too."""

    def measure() -> tuple[float, float, float]:
        small_run, small_player = measure_costs(NODES)
        large_run, large_player = measure_costs(10 * NODES)
        _, crowded_player = measure_costs(NODES, 10 * NODES * PODS_PER_NODE)
        return large_run / small_run, large_player / small_player, crowded_player / small_player

    targets = {
        "scheduling 300 Pods on 50 nodes / 30 on 5": Target(goal=15, bound=18),
        "the player of 300 Pods on 50 nodes / of 30 on 5": Target(goal=15, bound=3.5),
        "the player of 300 Pods on 5 nodes / of 30 on 5": Target(goal=15, bound=6.5),
    }
    expect(measure, targets, turns=3)


def test_ten_times_a_denser_cluster(expect: Expect) -> None:
    """Each frame lists all Pods, so a small part of the cost is quadratic."""
    nodes, pods = DENSE

    def measure() -> float:
        return cpu_s(simulate, 10 * nodes, 10 * pods) / cpu_s(simulate, nodes, pods)

    targets = {"scheduling 600 Pods on 60 nodes / 60 on 6": Target(goal=15, bound=20)}
    expect(measure, targets, turns=3)


def test_a_smaller_run_appears_no_later(expect: Expect) -> None:
    """The worst pair is at `limits.LONG_RUN`, where the larger run draws only its key steps."""

    def measure() -> tuple[float, float]:
        costs = [measure_costs(nodes)[1] for nodes in LADDER]
        worst_ratio = max(smaller / larger for smaller, larger in combinations(costs, 2))
        return costs[-2] / costs[-1], worst_ratio

    targets = {
        "the player of 300 Pods / of 360": Target(goal=1, bound=1.2),
        "the player of a smaller run / of a larger one, at worst": Target(goal=1, bound=11),
    }
    expect(measure, targets)

"""Measure the kubelet's model, compared with plain SimPy that waits as often as there are
probes.
"""

from random import Random
from typing import Any

import pytest
import simpy
from timing.clocks import cpu_s
from timing.goals import Expect, Target

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.pod_workers import PodWorkers

pytestmark = [pytest.mark.bench, pytest.mark.timeout(300)]

PODS, MINUTES = 100, 10
PROBES = 6
"""Number of probes in a Pod: three containers with two each."""


IN_SMALL: dict[str, Any] = {"PODS": 3, "MINUTES": 1}


def pod(number: int) -> Pod:
    """Return a Pod with three containers, whose liveness and readiness are probed every ten
    seconds.
    """
    probe: dict[str, Any] = {"httpGet": {"port": 80}}
    containers = [
        {"name": name, "image": "nginx:1", "livenessProbe": probe, "readinessProbe": probe}
        for name in "abc"
    ]
    return Pod.of(
        {
            "metadata": {"name": f"web-{number}", "uid": str(number)},
            "spec": {"containers": containers},
        }
    )


def look_after() -> int:
    """Run the Pods, and return the number of steps."""
    workers, steps = PodWorkers(read_scenario("a: uses 100Mi"), Random(1), memory="64Gi"), 0
    for number in range(PODS):
        workers.update(pod(number), now_ms=0)
    while workers.next_ms is not None and workers.next_ms < 60_000 * MINUTES:
        workers.step(workers.next_ms)
        steps += 1
    return steps


def wait() -> None:
    """Run the same number of timeouts, and nothing else."""
    env = simpy.Environment()

    def probe() -> Any:
        for _ in range(6 * MINUTES):
            yield env.timeout(10)

    for _ in range(PODS * PROBES):
        env.process(probe())
    env.run()


def test_pods_cost_little_while_nothing_happens(expect: Expect) -> None:
    """Running a hundred Pods for ten minutes takes a few times as long as just waiting for their
    probes.
    """
    expect(
        lambda: cpu_s(look_after) / cpu_s(wait),
        {"a kubelet with 100 Pods / SimPy waiting for their probes": Target(goal=10, bound=6.3)},
        turns=5,
    )

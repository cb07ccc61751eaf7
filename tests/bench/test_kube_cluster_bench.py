"""Measure the simulation of a whole cluster in SimPy timeouts, the cost of a simulation that only
waits.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

import pytest
import simpy

from k8sedu import kube
from k8sedu.kube.sim import Cluster, Settings
from k8sedu.sim.recorder import Recorder

pytestmark = pytest.mark.bench

TIMEOUTS = 1_000_000
NODES, DEPLOYMENTS, PODS = 1_000, 100, 100
"""Size of the large cluster, with the number of Pods in each Deployment."""
ROLLOUT_TIMEOUTS = 1_000_000
"""Maximum time for a rollout of ten Pods with frames, in timeouts."""
REPLICAS, RUN_TIMEOUTS, FILM_TIMEOUTS = 300, 6_000_000, 3_500_000
"""Maximum time in timeouts for starting these Pods on 20 nodes, and for creating the film."""
LARGE_TIMEOUTS = 60_000_000
"""Maximum time for starting 10,000 Pods in a cluster of 1,000 nodes, in timeouts."""
MOST_GROWTH = 1.5
"""Maximum ratio between the time per Pod with 10,000 and with 1,000 Pods."""
LARGE = {"etcd_members": 0, "watch_ms": 100}
"""Notifications take longer in a large cluster."""
ROLLOUT_S, TURNS = 30, 2
SLICES = 40
"""A long run is measured in parts, each against its own timeouts, because the speed of a shared
machine changes within seconds.
"""
WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 10
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
"""


IN_SMALL: dict[str, Any] = {
    "TIMEOUTS": 1_000,
    "NODES": 10,
    "DEPLOYMENTS": 1,
    "PODS": 2,
    "REPLICAS": 1,
    "ROLLOUT_S": 6,
    "TURNS": 1,
    "SLICES": 2,
    "WEB": WEB.replace("replicas: 10", "replicas: 1"),
}


def waiting(timeouts: int) -> Iterator[simpy.Event]:
    """A process that only waits."""
    for _ in range(timeouts):
        yield env.timeout(1)


env = simpy.Environment()


def timeout_s(slices: int = 1) -> float:
    """Return the duration of a single timeout. The more slices, the shorter the measurement."""
    timeouts = TIMEOUTS // slices
    env.process(waiting(timeouts))  # type: ignore[arg-type]  # a generator
    begin = time.process_time()
    env.run()
    return (time.process_time() - begin) / timeouts


def come_up(nodes: int, deployments: int) -> float:
    """Return the time in timeouts until all Pods of each Deployment are running."""
    timeouts, begin = 0.0, time.process_time()
    cluster = Cluster(
        Settings(nodes=nodes, **LARGE),
        Recorder("kube", seed=1, parameters={}, frames=False),
        seed=1,
    )
    kubectl = cluster.connect("kubectl")
    for number in range(deployments):
        labels = {"app": f"web-{number}"}
        containers = [{"name": "web", "image": "web:1", "resources": {"requests": {"cpu": "100m"}}}]
        template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
        spec = {"replicas": PODS, "selector": {"matchLabels": labels}, "template": template}
        kubectl.create(
            {
                "apiVersion": "apps/v1",
                "kind": "Deployment",
                "metadata": {"name": f"web-{number}"},
                "spec": spec,
            },
            now_ms=0,
        )
    end_ms = 30_000 + 2_100 * deployments  # the scheduler binds 50 Pods per second
    for part in range(1, SLICES + 1):
        cluster.run(until_ms=end_ms * part // SLICES)
        timeouts += (time.process_time() - begin) / timeout_s(SLICES)
        begin = time.process_time()
    pods = kubectl.list("pods").items
    assert [len(pods), sum(pod.status.phase == "Running" for pod in pods)] == [
        PODS * deployments
    ] * 2
    return timeouts


def test_a_rollout_with_frames() -> None:
    """Ten Pods on three nodes get a new image, and every step has a frame."""
    unit_s = timeout_s()
    kube.simulate(WEB, duration_s=5)  # modules that load on first use are loaded now
    begin = time.process_time()
    trace = kube.simulate(
        WEB, commands=["at 5s set image deployment/web web=web:2"], duration_s=ROLLOUT_S
    )
    ratio = (time.process_time() - begin) / unit_s
    print(f"\na rollout of 10 Pods: {ratio:,.0f} timeouts, {len(trace)} steps")
    assert {pod.images for pod in trace[-1].frame.pods.values()} == {("web:2",)}
    assert ratio <= ROLLOUT_TIMEOUTS


def test_a_film_of_three_hundred_pods() -> None:
    """The benchmark starts a Deployment on 20 nodes with a frame after each step, and creates the
    film.
    """
    manifest, unit_s = WEB.replace("replicas: 10", f"replicas: {REPLICAS}"), timeout_s()
    kube.views.play(
        kube.simulate(WEB, duration_s=5)
    )  # modules that load on first use are loaded now
    times = []
    for _ in range(TURNS):
        start = time.process_time()
        trace = kube.simulate(manifest, nodes=20)
        end = time.process_time()
        kube.views.play(trace)
        times.append((end - start, time.process_time() - end))
    run, film = (min(found) / unit_s for found in zip(*times, strict=True))
    print(f"\n{REPLICAS} Pods: {run:,.0f} timeouts for the run, {film:,.0f} for its film")
    assert sum(pod.ready for pod in trace[-1].frame.pods.values()) == REPLICAS
    assert run <= RUN_TIMEOUTS
    assert film <= FILM_TIMEOUTS


@pytest.mark.usefixtures("collector_asleep")
def test_ten_thousand_pods() -> None:
    """The benchmark starts 10,000 Pods on 1,000 nodes; each takes hardly longer than in a cluster
    of a tenth of the size.
    """
    small, large = come_up(NODES // 10, -(-DEPLOYMENTS // 10)), come_up(NODES, DEPLOYMENTS)
    growth = large / small / 10
    print(
        f"\n10,000 Pods: {large:,.0f} timeouts; a Pod costs {growth:.2f} times what it"
        " costs at 1,000"
    )
    assert large <= LARGE_TIMEOUTS
    assert growth <= MOST_GROWTH

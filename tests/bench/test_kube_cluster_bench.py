"""Measure the simulation of a whole cluster in SimPy timeouts, the cost of a simulation that only
waits.
"""

import gc
from functools import partial
from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu import kube
from k8sedu.kube.sim import Cluster, Settings
from k8sedu.sim.recorder import Recorder

pytestmark = pytest.mark.bench

NODES, DEPLOYMENTS, PODS = 1_000, 100, 100
"""Size of the large cluster, with the number of Pods in each Deployment."""
REPLICAS = 300
LARGE = {"etcd_members": 0, "watch_ms": 100}
"""Notifications take longer in a large cluster."""
ROLLOUT_S = 30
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
    "NODES": 10,
    "DEPLOYMENTS": 1,
    "PODS": 2,
    "REPLICAS": 1,
    "ROLLOUT_S": 6,
    "WEB": WEB.replace("replicas: 10", "replicas: 1"),
}


def come_up(nodes: int, deployments: int) -> None:
    """Run a cluster until all Pods of each Deployment are running."""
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
    cluster.run(until_ms=end_ms)
    pods = kubectl.list("pods").items
    assert [len(pods), sum(pod.status.phase == "Running" for pod in pods)] == [
        PODS * deployments
    ] * 2


def test_a_rollout_with_frames(expect: Expect) -> None:
    """Ten Pods on three nodes get a new image, and every step has a frame."""
    kube.simulate(WEB, duration_s=5)  # modules that load on first use are loaded now

    def roll_out() -> None:
        commands = ["at 5s set image deployment/web web=web:2"]
        trace = kube.simulate(WEB, commands=commands, duration_s=ROLLOUT_S)
        assert {pod.images for pod in trace[-1].frame.pods.values()} == {("web:2",)}

    expect(
        lambda: in_units(roll_out) / 1e6,
        {"a rollout of 10 Pods / 1M SimPy timeouts": Target(goal=1, bound=0.45)},
        turns=3,
    )


def test_a_film_of_three_hundred_pods(expect: Expect) -> None:
    """The benchmark starts a Deployment on 20 nodes with a frame after each step, and creates the
    film.
    """
    manifest = WEB.replace("replicas: 10", f"replicas: {REPLICAS}")
    kube.views.play(kube.simulate(WEB, duration_s=5))  # loads the modules

    def measure() -> tuple[float, float]:
        traces = []
        run = in_units(lambda: traces.append(kube.simulate(manifest, nodes=20)))
        (trace,) = traces
        assert sum(pod.ready for pod in trace[-1].frame.pods.values()) == REPLICAS
        return run / 1e6, in_units(partial(kube.views.play, trace)) / 1e6

    targets = {
        "starting 300 Pods with frames / 1M SimPy timeouts": 3.8,
        "the film of 300 Pods / 1M SimPy timeouts": 3.1,
    }
    expect(measure, targets)


@pytest.mark.usefixtures("collector_asleep")
def test_ten_thousand_pods(expect: Expect) -> None:
    """The benchmark starts 10,000 Pods on 1,000 nodes; each takes hardly longer than in a cluster
    of a tenth of the size.
    """

    def measure() -> tuple[float, float]:
        gc.collect()  # the cluster of an earlier turn
        small = in_units(partial(come_up, NODES // 10, -(-DEPLOYMENTS // 10)))
        large = in_units(partial(come_up, NODES, DEPLOYMENTS))
        return large / 1e6, large / small / 10

    targets = {
        "starting 10,000 Pods on 1,000 nodes / 1M SimPy timeouts": Target(goal=60, bound=92),
        "a Pod among 10,000 / among 1,000": Target(goal=1.5, bound=1.8),
    }
    expect(measure, targets)

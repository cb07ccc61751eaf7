"""Tests for the Deployment controller, compared with the real one."""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest
from recorded.cluster import Cluster
from recorded.deployment import PACES, first_difference

from k8sedu.kube.api.objects import Deployment, Pod, ReplicaSet
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments import controller as deployment_controller
from k8sedu.kube.controllers.deployments.controller import DeploymentController
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController, is_active
from k8sedu.kube.controllers.deployments.revisions import build_rollback_patch
from k8sedu.kube.controllers.runtime.loop import Loop


def manifest(**spec: Any) -> dict[str, Any]:
    """Return the manifest of a Deployment with three replicas."""
    template = {
        "metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "web", "image": "app:1"}]},
    }
    made = {
        "replicas": 3,
        "selector": {"matchLabels": {"app": "web"}},
        "template": template,
        **spec,
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": made,
    }


@pytest.fixture
def cluster() -> Cluster:
    """Return a cluster with a Deployment of three replicas and its ReplicaSet."""
    cluster = Cluster()
    cluster.controllers = [
        DeploymentController(cluster.server),
        ReplicaSetController(cluster.server),
    ]
    cluster.server.create(manifest(), now_ms=0)
    cluster.settle(1)
    return cluster


def set_image(cluster: Cluster, image: str) -> None:
    """Change the image in the template, and run the controllers."""
    change = {"spec": {"template": {"spec": {"containers": [{"name": "web", "image": image}]}}}}
    cluster.server.patch(Deployment, "web", change)
    cluster.settle(1)


@pytest.mark.conformance("k8s/recorded/deployment/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """After every step of every recorded case, ReplicaSets, Pods, events and status equal those of
    Kubernetes, at different speeds.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        differences = []
        for pace in PACES:
            differences.append(first_difference(json.loads(line), pace))
            if not differences[-1]:
                break
        assert "" in differences, differences[0]


def test_another_controller_goes_on(cluster: Cluster) -> None:
    """All state of a rollout is on the API server, so a new controller can finish what an earlier
    one started.
    """
    cluster.server.patch(
        Deployment,
        "web",
        {"spec": {"template": {"metadata": {"annotations": {"restarted": "now"}}}}},
    )
    cluster.controllers[0].loop.step(now_ms=cluster.now_ms)
    cluster.controllers = [
        DeploymentController(cluster.server),
        ReplicaSetController(cluster.server),
    ]
    cluster.settle(1)
    assert sorted(found.spec.replicas or 0 for found in cluster.server.list(ReplicaSet).items) == [
        1,
        3,
    ]


def test_going_back_brings_the_old_replica_set(cluster: Cluster) -> None:
    """After a rollback, revision 1 becomes revision 3, and no third ReplicaSet is created."""
    set_image(cluster, "app:2")
    sets = cluster.server.list(ReplicaSet).items
    cluster.server.patch(
        Deployment, "web", build_rollback_patch(cluster.server.get(Deployment, "web"), sets)
    )
    cluster.settle(1)
    assert (
        cluster.server.get(Deployment, "web").metadata.annotations[
            "deployment.kubernetes.io/revision"
        ]
        == "3"
    )
    assert {found.name for found in cluster.server.list(ReplicaSet).items} == {
        found.name for found in sets
    }


def test_two_templates_may_have_one_hash(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """If two templates have the same hash, the Deployment counts the collision and uses a different
    name.
    """
    (old,) = cluster.server.list(ReplicaSet).items
    taken = old.name.removeprefix("web-")
    monkeypatch.setattr(
        deployment_controller,
        "template_hash",
        lambda template, collisions: f"{taken}{collisions or ''}",
    )
    set_image(cluster, "app:2")
    assert cluster.server.get(Deployment, "web").status.collision_count == 1
    assert {found.name for found in cluster.server.list(ReplicaSet).items} == {
        old.name,
        f"{old.name}1",
    }


def test_a_replica_set_that_nobody_manages_is_taken_in() -> None:
    """A Deployment that was deleted with `--cascade=orphan` and applied again adopts its ReplicaSet
    and restarts no Pod.
    """
    cluster = Cluster()
    cluster.controllers = [DeploymentController(cluster.server)]
    spec = manifest()["spec"]
    orphan = {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {"name": "web-old", "labels": {"app": "web"}},
        "spec": spec,
    }
    cluster.server.create(orphan, now_ms=0)
    cluster.server.create(manifest(), now_ms=0)
    assert cluster.settle(1) == ["adopt web-old"]
    (found,) = cluster.server.list(ReplicaSet).items
    assert found.controller is not None
    assert found.controller.name == "web"


def test_a_deployment_that_selects_everything_does_nothing() -> None:
    """An empty selector would match all Pods in the namespace, so the controller only creates an
    event.
    """
    server = ApiServer(Random(1))
    stored = server.create(manifest(), now_ms=0)
    server.storage.replace(
        stored, stored.evolve(spec=stored.spec.evolve(selector=type(stored.spec.selector)()))
    )
    assert DeploymentController(server).run(now_ms=0) == []
    assert server.get(Deployment, "web").status.observed_generation == 1


@pytest.mark.parametrize("seed", range(5))
def test_news_that_comes_late_changes_nothing_in_the_end(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """In whatever order the controllers are notified, the ReplicaSets never exceed the desired
    number plus the surge, and the rollout completes.
    """
    cluster, rng = Cluster(), Random(seed)
    cluster.controllers = [
        DeploymentController(cluster.server),
        ReplicaSetController(cluster.server),
    ]

    def hear(loop: Loop, *, now_ms: int) -> None:
        for informer in loop.informers:
            if rng.random() < 0.4:
                informer.step(now_ms=now_ms)

    def work(rounds: int) -> None:
        for _ in range(rounds):
            cluster.turn([])
            cluster.now_ms += 10
            pods = [pod for pod in cluster.server.list(Pod).items if is_active(pod)]
            assert (
                sum(found.spec.replicas or 0 for found in cluster.server.list(ReplicaSet).items)
                <= 10 + 3
            )
            waiting = [pod for pod in pods if not pod.spec.node_name]
            if waiting and rng.random() < 0.3:
                cluster.kubelet(
                    cluster.server.bind(waiting[0].name, "n1", now_ms=cluster.now_ms),
                    phase="Running",
                    ready=True,
                )

    cluster.server.create(manifest(replicas=10), now_ms=0)
    monkeypatch.setattr(Loop, "run_informers", hear)
    work(300)
    cluster.server.patch(
        Deployment,
        "web",
        {"spec": {"template": {"metadata": {"annotations": {"restarted": "now"}}}}},
    )
    work(900)
    status = cluster.server.get(Deployment, "web").status
    assert (status.updated_replicas, status.available_replicas, status.replicas) == (10, 10, 10)

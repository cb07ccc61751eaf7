"""Tests for the StatefulSet controller, compared with the real one."""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest
from recorded.cluster import Cluster
from recorded.statefulset import first_difference

from k8sedu.kube.api.objects import ControllerRevision, PersistentVolumeClaim, Pod, StatefulSet
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.statefulsets.controller import StatefulSetController
from k8sedu.kube.controllers.statefulsets.pods import claim_name, dns_name, ordinal_of


def manifest(**spec: Any) -> dict[str, Any]:
    """Return the manifest of a StatefulSet with three replicas and a disk each."""
    template = {
        "metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "web", "image": "app:1"}]},
    }
    storage = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    made = {
        "replicas": 3,
        "serviceName": "nginx",
        "selector": {"matchLabels": {"app": "web"}},
        "template": template,
        "volumeClaimTemplates": [{"metadata": {"name": "www"}, "spec": storage}],
        **spec,
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "web"},
        "spec": made,
    }


class Run:
    """A StatefulSet whose Pods become ready or terminate one after the other."""

    def __init__(self, **spec: Any) -> None:
        self.cluster = Cluster()
        self.server = self.cluster.server
        self.cluster.controllers = [StatefulSetController(self.server)]
        self.done: list[str] = []
        self.server.create(manifest(**spec), now_ms=0)
        self.go_on()

    def go_on(self, *, broken: str = "") -> list[str]:
        """Start and terminate Pods until nothing changes; Pods with a broken image never become
        ready.
        """
        done = self.cluster.settle(1)
        for _ in range(50):
            pods = [pod for pod in self.server.list(Pod).items if self.moves(pod, broken)]
            if not pods:
                break
            done += self.cluster.settle(1)
        self.done += done
        return [
            line for line in done if line.split()[0] in {"create", "delete"} and "pvc" not in line
        ]

    def moves(self, pod: Pod, broken: str = "") -> bool:
        """Start or terminate a Pod if possible, and return whether it changed."""
        if pod.metadata.deletion_timestamp:
            self.cluster.remove(pod)
        elif pod.status.phase == "Pending" and pod.spec.containers[0].image != broken:
            pod = (
                self.server.bind(pod.name, "n1", now_ms=self.cluster.now_ms)
                if not pod.spec.node_name
                else pod
            )
            self.cluster.kubelet(pod, phase="Running", ready=True)
        else:
            return False
        return True

    def patch(self, **spec: Any) -> None:
        """Change the spec."""
        self.server.patch(StatefulSet, "web", {"spec": spec})

    def set_image(self, image: str) -> None:
        """Change the image in the template."""
        self.patch(template={"spec": {"containers": [{"name": "web", "image": image}]}})

    def images(self) -> list[str]:
        """Return the image of each Pod by its ordinal."""
        return [
            pod.spec.containers[0].image
            for pod in sorted(self.server.list(Pod).items, key=ordinal_of)
        ]


@pytest.mark.conformance("k8s/recorded/statefulset/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """After every step of every recorded case, Pods, PVCs, revisions, events and status equal those
    of Kubernetes.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        assert first_difference(json.loads(line)) == ""


@pytest.mark.conformance("k8s/statefulset_daemonset.json")
def test_orders_and_names(conformance_path: Path) -> None:
    """Pods are created in ascending order, and deleted and updated in descending order; PVCs and
    addresses are derived from the ordinals.
    """
    cases = {
        case["name"]: case
        for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
            "statefulset"
        ]
    }
    created = cases["create order OrderedReady"]
    run = Run(replicas=created["replicas"], ordinals={"start": created["start"]})
    assert [line.split()[1] for line in run.done if "pvc" not in line] == created["expected"]
    for name in ("rolling update order, partition 0", "partition 2 of 5"):
        case = cases[name]
        run = Run(
            replicas=case["replicas"],
            updateStrategy={"rollingUpdate": {"partition": case["partition"]}},
        )
        run.set_image("app:2")
        deleted = [line.split()[1] for line in run.go_on() if line.startswith("delete")]
        assert deleted == case.get("expected_order", case.get("expected_updated"))
    scaled = cases["scale down order"]
    run = Run(replicas=scaled["from_"])
    run.patch(replicas=scaled["to"])
    assert run.go_on() == [f"delete {name}" for name in scaled["expected_deleted"]]
    claim, dns = cases["pvc"], cases["dns"]
    found = StatefulSet.of({"metadata": {"name": claim["set"]}})
    assert claim_name(claim["template"], found, claim["ordinal"]) == claim["expected"]
    found = StatefulSet.of(
        {
            "metadata": {"name": dns["set"], "namespace": dns["ns"]},
            "spec": {"serviceName": dns["svc"]},
        }
    )
    assert dns_name(found, dns["ordinal"], dns["domain"]) == dns["expected"]


def test_a_broken_update_needs_a_hand() -> None:
    """Restoring the old template is not enough: the controller waits until a user deletes the
    broken Pod.
    """
    run = Run()
    run.set_image("broken")
    assert run.go_on(broken="broken") == ["delete web-2", "create web-2"]
    run.set_image("app:1")
    assert run.go_on(broken="broken") == []
    run.server.delete(Pod, "web-2", now_ms=run.cluster.now_ms)
    assert run.go_on(broken="broken") == ["create web-2"]
    assert run.images() == ["app:1"] * 3


def test_the_same_name_gets_the_same_claim() -> None:
    """A deleted Pod is replaced by one with the same name and disk, and scaling down deletes no
    PVC.
    """
    run = Run()
    before = run.server.get(Pod, "web-1")
    claims = {each.name: each.metadata.uid for each in run.server.list(PersistentVolumeClaim).items}
    run.server.delete(Pod, "web-1", now_ms=run.cluster.now_ms)
    run.go_on()
    after = run.server.get(Pod, "web-1")
    assert after.metadata.uid != before.metadata.uid
    assert after.spec.volumes == before.spec.volumes
    run.patch(replicas=0)
    run.go_on()
    assert {
        each.name: each.metadata.uid for each in run.server.list(PersistentVolumeClaim).items
    } == claims


def test_an_orphaned_family_is_taken_in() -> None:
    """A StatefulSet that was deleted with `--cascade=orphan` and created again adopts its Pods and
    history, and replaces nothing.
    """
    run = Run()
    for found in (*run.server.list(Pod).items, *run.server.list(ControllerRevision).items):
        run.server.patch(
            type(found), found.name, {"metadata": {"ownerReferences": None}}, type="merge"
        )
    run.server.delete(StatefulSet, "web", now_ms=run.cluster.now_ms)
    run.server.create(manifest(), now_ms=run.cluster.now_ms)
    assert run.go_on() == []
    (revision,) = run.server.list(ControllerRevision).items
    owner = run.server.get(StatefulSet, "web").metadata.uid
    assert {
        found.controller and found.controller.uid
        for found in (*run.server.list(Pod).items, revision)
    } == {owner}


def test_two_templates_may_have_one_hash(monkeypatch: pytest.MonkeyPatch) -> None:
    """If two templates have the same hash, the StatefulSet counts the collision and uses a
    different name.
    """
    run = Run()
    (first,) = run.server.list(ControllerRevision).items
    taken = first.name.removeprefix("web-")
    path = "k8sedu.kube.controllers.runtime.controller_revisions.patch_hash"
    monkeypatch.setattr(path, lambda template, collisions: f"{taken}{collisions or ''}")
    run.set_image("app:2")
    run.go_on()
    assert run.images() == ["app:2"] * 3
    assert run.server.get(StatefulSet, "web").status.collision_count == 1


@pytest.mark.parametrize("policy", ["OrderedReady", "Parallel"])
@pytest.mark.parametrize("seed", range(3))
def test_news_that_comes_late_changes_nothing_in_the_end(
    seed: int, policy: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """However late the controller is notified, no ordinal exists twice, each Pod waits for the
    previous one, and the update completes.
    """
    run, rng = Run(podManagementPolicy=policy), Random(seed)

    def hear(loop: Loop, *, now_ms: int) -> None:
        for informer in loop.informers:
            if rng.random() < 0.4:
                informer.step(now_ms=now_ms)

    monkeypatch.setattr(Loop, "run_informers", hear)
    run.patch(replicas=5)
    run.set_image("app:2")
    for _ in range(400):
        run.cluster.turn([])
        run.cluster.now_ms += 50
        pods = run.server.list(Pod).items
        if policy == "OrderedReady":
            assert sum(pod.status.phase == "Pending" for pod in pods) <= 1
        if pods and rng.random() < 0.3:
            run.moves(rng.choice(pods))
    assert run.images() == ["app:2"] * 5

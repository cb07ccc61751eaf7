import hashlib
from collections.abc import Callable, Mapping
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import ApiObject, Node, Pod, PriorityClass
from k8sedu.kube.scheduler.config.configuration import load
from k8sedu.kube.scheduler.dry_run.plan import Plan

Shape = Callable[[Random, str], Mapping[str, Any]]
ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"


def machine(rng: Random, number: int) -> Node:
    """Return a node in one of three zones with some images; every ninth has a taint."""
    name = f"n{number:03}"
    images = [
        {"names": [f"app:{image}"], "sizeBytes": (50 + 40 * image) << 20}
        for image in rng.sample(range(20), 6)
    ]
    amounts = {
        "cpu": str(rng.choice((4, 8, 16))),
        "memory": f"{rng.choice((16, 32, 64))}Gi",
        "pods": "30",
    }
    taints = (
        [{"key": "dedicated", "value": "db", "effect": "NoSchedule"}] if number % 9 == 0 else []
    )
    labels = {ZONE: f"zone-{number % 3}", HOST: name, "disk": "ssd" if number % 4 else "hdd"}
    return Node.of(
        {
            "metadata": {"name": name, "labels": labels},
            "spec": {"taints": taints},
            "status": {"allocatable": amounts, "images": images},
        }
    )


def plain(_: Random, app: str) -> Mapping[str, Any]:
    """Return a Pod with only resource requests."""
    return {}


def neighbourly(rng: Random, app: str) -> Mapping[str, Any]:
    """Return a Pod that avoids similar Pods, prefers a different application, or spreads over zones
    and hosts.
    """
    own = {"labelSelector": {"matchLabels": {"app": app}}}
    if rng.random() < 0.4:
        spread = [
            {**own, "maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"},
            {**own, "maxSkew": 2, "topologyKey": HOST, "whenUnsatisfiable": "ScheduleAnyway"},
        ]
        return {"topologySpreadConstraints": spread}
    other = {
        "labelSelector": {"matchLabels": {"app": f"app-{rng.randrange(30)}"}},
        "topologyKey": ZONE,
    }
    far = {"requiredDuringSchedulingIgnoredDuringExecution": [{**own, "topologyKey": HOST}]}
    near = {
        "preferredDuringSchedulingIgnoredDuringExecution": [
            {"weight": 10, "podAffinityTerm": other}
        ]
    }
    return {"affinity": {"podAntiAffinity": far, "podAffinity": near}}


def choosy(rng: Random, _: str) -> Mapping[str, Any]:
    """Return a Pod with labels, tolerations and a priority; there are more such Pods than fit, so
    important ones preempt others.
    """
    wants: dict[str, Any] = {"priorityClassName": "high"} if rng.random() < 0.2 else {}
    if rng.random() < 0.5:
        wants["nodeSelector"] = {"disk": rng.choice(("ssd", "hdd"))}
    if rng.random() < 0.3:
        wants["tolerations"] = [{"key": "dedicated", "operator": "Exists"}]
    return wants


def objects(shape: Shape, pods: int, running: int) -> tuple[list[ApiObject], list[ApiObject]]:
    """Return a priority class, 120 nodes with running Pods, and the Pods to place."""
    rng = Random(7)
    nodes = [machine(rng, number) for number in range(120)]

    def pod(number: int, **more: Any) -> Pod:
        app = f"app-{number % 30}"
        requests = {
            "cpu": f"{rng.choice((100, 250, 1000, 3000))}m",
            "memory": f"{rng.choice((128, 512, 4096))}Mi",
        }
        containers = [
            {
                "name": "c",
                "image": f"app:{number % 20}",
                "resources": {"requests": requests if number % 7 else {}},
            }
        ]
        spec = {"containers": containers, **shape(rng, app), **more}
        return Pod.of(
            {
                "metadata": {"name": f"p{number:04}", "namespace": "shop", "labels": {"app": app}},
                "spec": spec,
            }
        )

    there = [pod(9_000 + number, nodeName=f"n{number % 120:03}") for number in range(running)]
    high = PriorityClass.of({"metadata": {"name": "high"}, "value": 1000})
    return [high, *nodes, *there], [pod(number) for number in range(pods)]


PACKED = """
kind: KubeSchedulerConfiguration
apiVersion: kubescheduler.config.k8s.io/v1
profiles:
- pluginConfig:
  - name: NodeResourcesFit
    args: {scoringStrategy: {type: MostAllocated, resources: [{name: cpu, weight: 3}, {name: memory, weight: 1}]}}
"""
SCENARIOS = {
    "plain": (plain, 600, 60, ""),
    "neighbourly": (neighbourly, 300, 60, ""),
    "packed": (choosy, 1_300, 60, PACKED),
    "crowded": (choosy, 150, 2_400, ""),
}
RECORDED = {
    "plain": "a3e09c4c29473522",
    "neighbourly": "e1ad0d80761582cd",
    "packed": "9ca83e9e28e25b27",
    "crowded": "bef38d7f724cedc5",
}
"""Digests of nodes, scores and victims from commit 677c4fa, whose scheduler recomputed everything
for each Pod.
"""


def digest(scenario: str) -> str:
    """Return a digest of 16 characters for all placements of a scenario."""
    shape, pods, running, profile = SCENARIOS[scenario]
    there, wanted = objects(shape, pods, running)
    plan = Plan(there, wanted, load(profile or "kind: KubeSchedulerConfiguration"))
    told = [
        (found.pod.name, found.node, found.score, found.nominated_node, found.victims)
        for found in plan.run()
    ]
    return hashlib.sha256(repr(told).encode()).hexdigest()[:16]


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_the_same_pods_go_to_the_same_nodes(scenario: str) -> None:
    """Every node, score and victim equals that of the first, slower scheduler."""
    assert digest(scenario) == RECORDED[scenario]

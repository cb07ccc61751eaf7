"""The cluster and the new Pod with which the scheduler's lab opens by default."""

from typing import Any

from k8sedu.kube.api.objects import ApiObject, OwnerReference, Pod
from k8sedu.kube.scheduler import builders

EXAMPLE_SCRIPT = "at 0s jobs 10 per minute"
EXAMPLE_POD: dict[str, Any] = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "web-1", "labels": {"app": "web"}},
    "spec": {
        "containers": [
            {
                "name": "main",
                "image": "web:1",
                "resources": {"requests": {"cpu": "500m", "memory": "1Gi"}},
            }
        ]
    },
}
"""The Pod to schedule, as a short manifest."""


def build_example() -> list[ApiObject]:
    """Return six nodes in three zones with running Pods. A lost Pod is replaced by its owner."""
    zone_of = {"n1": "a", "n2": "a", "n3": "b", "n4": "b", "n5": "c", "n6": "c"}
    disks = {"n1": {"disk": "ssd"}, "n4": {"disk": "ssd"}, "n6": {"disk": "ssd"}}
    taints = {"n2": ["gpu=yes:NoSchedule"], "n5": ["flaky=yes:PreferNoSchedule"]}
    nodes = [
        builders.node(name, zone=zone, labels=disks.get(name), taints=taints.get(name, ()))
        for name, zone in zone_of.items()
    ]
    # The reader's own Pods take the numbers from 1 upward, which leaves web-9 free.
    running = [
        # name, node, cpu, memory, app, priority
        ("web-0", "n1", "1", "2Gi", "web", 0),
        ("db-0", "n1", "1500m", "4Gi", "db", 500),
        ("train-0", "n2", "1", "1Gi", "train", 0),
        ("batch-0", "n3", "2", "1Gi", "batch", 0),
        ("batch-1", "n3", "1800m", "2Gi", "batch", 0),
        ("cache-0", "n4", "500m", "3Gi", "cache", 100),
        ("web-9", "n4", "500m", "1Gi", "web", 0),
        ("batch-2", "n5", "1", "1Gi", "batch", 0),
        ("db-1", "n6", "2", "5Gi", "db", 500),
    ]
    pods = [
        builders.pod(
            name,
            node=node,
            cpu=cpu,
            memory=memory,
            labels={"app": app},
            priority=priority,
            started_ms=1_000 * index,
        )
        for index, (name, node, cpu, memory, app, priority) in enumerate(running)
    ]
    return [*nodes, *map(_add_owner, pods)]


def _add_owner(pod: Pod) -> Pod:
    app = pod.labels["app"]
    owner = OwnerReference(
        api_version="apps/v1", kind="ReplicaSet", name=app, uid=app, controller=True
    )
    return pod.evolve(metadata=pod.metadata.evolve(owner_references=(owner,)))

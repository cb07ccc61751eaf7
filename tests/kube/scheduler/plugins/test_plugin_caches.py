"""What a plugin has cached for one Pod is not reused for a different Pod."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import (
    Node,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    ReplicaSet,
    Service,
    StorageClass,
)
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.image_locality import ImageLocality
from k8sedu.kube.scheduler.plugins.node_affinity import NodeAffinity
from k8sedu.kube.scheduler.plugins.spread_constraints import default_selector
from k8sedu.kube.scheduler.plugins.taint_toleration import TaintToleration, untolerated_rows
from k8sedu.kube.scheduler.plugins.volume_binding import accessible_rows, provisionable_rows
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.node_match import matches_required, tolerated_rows

RACKS = ("a", "b")


def create_node(rack: str) -> Node:
    """Return a node whose label, taints and image are named after its rack."""
    taints = [f"{rack}:NoSchedule", f"{rack}:PreferNoSchedule"]
    tainted = node(rack, labels={"rack": rack}, taints=taints)
    image = {"names": [f"{rack}:1"], "sizeBytes": 900_000_000}
    return tainted.evolve(status=Node.of({"status": {"images": [image]}}).status)


def select_rack(rack: str) -> dict[str, Any]:
    """Return a term of a node selector."""
    return {"matchExpressions": [{"key": "rack", "operator": "In", "values": [rack]}]}


@pytest.fixture
def cluster() -> Cluster:
    """Return a cluster with a node, a storage class, a Service and a ReplicaSet for each rack."""
    objects: list[Any] = []
    for rack in RACKS:
        topology = {"matchLabelExpressions": [{"key": "rack", "values": [rack]}]}
        storage = {"provisioner": "disks", "allowedTopologies": [topology]}
        metadata = {"name": rack, "namespace": "default"}
        labels = {"app": rack}
        objects += [
            create_node(rack),
            StorageClass.of({"metadata": {"name": rack}, **storage}),
            Service.of({"metadata": metadata, "spec": {"selector": labels}}),
            ReplicaSet.of({"metadata": metadata, "spec": {"selector": {"matchLabels": labels}}}),
        ]
    return Cluster(objects)


def test_each_pod_gets_its_own_scores(cluster: Cluster, tables: Any) -> None:
    """The best node is the one that suits the Pod's image, preference or toleration."""
    for rack in RACKS:
        preferred = [{"weight": 1, "preference": select_rack(rack)}]
        affinity = {"preferredDuringSchedulingIgnoredDuringExecution": preferred}
        spec = {
            "containers": [{"name": "web", "image": f"{rack}:1"}],
            "affinity": {"nodeAffinity": affinity},
            "tolerations": [{"key": rack, "operator": "Exists"}],
        }
        cycle = Cycle(Pod.of({"metadata": {"name": "web"}, "spec": spec}), cluster)
        for plugin in (ImageLocality(), NodeAffinity(), TaintToleration()):
            scores = tables.scores(plugin, cycle, list(RACKS))
            assert scores[rack] > min(scores.values()), plugin.NAME


def test_each_pod_gets_its_own_feasible_nodes(cluster: Cluster) -> None:
    """Each selector, affinity, toleration, volume and claim allows only the node in its rack."""
    cycle = Cycle(pod("web"), cluster)
    table = cycle.table
    for rack in RACKS:
        required = {"nodeSelectorTerms": [select_rack(rack)]}
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}
        tolerations = pod("web", tolerations=[f"{rack}:NoSchedule"]).spec.tolerations
        volume = PersistentVolume.of({"spec": {"nodeAffinity": {"required": required}}})
        claim = PersistentVolumeClaim.of({"spec": {"storageClassName": rack}})
        [untolerated] = untolerated_rows(table, tolerations, "1.35").values()
        rows_by_rule = {
            "selector": matches_required(table, pod("web", nodeSelector={"rack": rack}).spec),
            "affinity": matches_required(table, pod("web", affinity=affinity).spec),
            "tolerated": tolerated_rows(table, tolerations),
            "untolerated": ~untolerated,
            "volume": accessible_rows(cycle, volume),
            "claim": provisionable_rows(cycle, claim),
        }
        for rule, rows in rows_by_rule.items():
            assert rows.tolist() == [name == rack for name in RACKS], rule


def test_each_pod_gets_its_own_default_selector(cluster: Cluster) -> None:
    """The selector for spreading depends on the Pod's labels, namespace and owner."""
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "controller": True}
    for rack in RACKS:
        cases: list[tuple[dict[str, Any], list[tuple[str]]]] = [
            ({"labels": {"app": rack}}, [(rack,)]),
            ({"labels": {"app": rack}, "namespace": "shop"}, []),
            ({"ownerReferences": [{**owner, "name": rack}]}, [(rack,)]),
        ]
        for metadata, expected in cases:
            cycle = Cycle(Pod.of({"metadata": {"name": "web", **metadata}}), cluster)
            selector = default_selector(cluster, cycle.pod)
            assert [requirement.values for requirement in selector.requirements] == expected

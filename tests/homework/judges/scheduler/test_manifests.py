"""Tests for each requirement that a question can have for the placement of Pods."""

import pytest

from k8sedu.homework.judges.scheduler.manifests import lands, runs, wishes_only

POD = """\
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers: [{name: main, image: nginx}]
"""
DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: nginx, resources: {requests: {cpu: 1}}}]
"""
ON_SSD = DEPLOYMENT + "      nodeSelector: {disk: ssd}\n"
ON_LINUX = DEPLOYMENT + "      nodeSelector: {os: linux}\n"
NODES = [
    {
        "name": name,
        "labels": {"topology.kubernetes.io/zone": zone, "disk": disk, "os": "linux"},
        "allocatable": {"cpu": 4000, "memory": 8192, "pods": 10},
        "requested": {"cpu": 0, "memory": 0, "pods": 0},
    }
    for name, zone, disk in [("n1", "a", "ssd"), ("n2", "b", "hdd")]
]


def test_a_repaired_pod_runs_and_cannot_run_on_a_forbidden_node():
    """Removing the selector or naming a node is no repair."""
    given = POD + "  nodeSelector: {disk: sdd}\n"
    judge = lands(given, NODES, never_on=["n2"])
    assert judge.fault(given.replace("sdd", "ssd")) == ""
    assert judge.fault(given.replace("sdd", "tape")).startswith("stays pending: 0/2 nodes")
    assert judge.fault(given.replace("disk: sdd", "os: linux")) == "would run on n2, too"
    assert judge.fault(POD).startswith("no longer selects")
    assert "spec.nodeName" in wishes_only(given).fault(POD + "  nodeName: n1\n")


@pytest.mark.parametrize(
    ("goal", "fault"),
    [
        ({"skew": 2, "per_node": 2, "never_on": ["n2"], "only_in": ["a"], "is_strict": True}, ""),
        ({"running": 1}, "runs 2 pods, expected 1"),
        ({"running": 3}, "runs 2 pods, expected 3"),
        ({"skew": 1}, "puts a: 2, b: 0, expected a skew of at most 1"),
        ({"skew": 0}, "puts a: 2, b: 0, expected a skew of at most 0"),
        ({"per_node": 1}, "puts 2 Pods on one node"),
        ({"never_on": ["n1"]}, "runs on n1"),
        ({"only_in": ["b"]}, "runs in a"),
    ],
)
def test_two_pods_on_one_node_are_compared_with_each_goal(goal, fault):
    """A limit may be reached, and an empty zone counts for the skew."""
    assert runs(DEPLOYMENT, NODES, **{"running": 2} | goal).fault(ON_SSD) == fault


def test_a_strict_goal_is_not_met_by_a_preference():
    """The judge fills the other nodes, and schedules the Pods again."""
    nodes = [NODES[0], NODES[1] | {"taints": [{"key": "old", "effect": "PreferNoSchedule"}]}]
    lenient = runs(DEPLOYMENT, nodes, running=2, never_on=["n2"])
    strict = runs(DEPLOYMENT, nodes, running=2, never_on=["n2"], is_strict=True)
    assert lenient.fault(ON_LINUX) == ""
    assert strict.fault(ON_LINUX) == "runs on n2 when the other nodes are full"


def test_a_deployment_must_keep_a_selector():
    """Its Pods would run without one."""
    assert runs(ON_SSD, NODES, running=2).fault(DEPLOYMENT).startswith("no longer selects")

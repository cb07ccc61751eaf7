"""Break one field of a healthy manifest, and the verdict marks that line."""

from pathlib import Path

import pytest
from support.applications import NODE, QUOTA, SHOP

from k8sedu import kube

LINES = Path(__file__).with_name("healthy.yaml").read_text(encoding="utf-8").splitlines()
BREAKS = {number: line.split("  # ") for number, line in enumerate(LINES, 1) if "  # " in line}
"""The number of a line → the line, and the value that breaks it."""


def judge(lines):
    settings = {"detailed_nodes": True, "etcd_members": 0, "requests_per_s": 0, "frames": False}
    return kube.simulate("\n".join(lines), check=False, duration_s=18, **settings).verdict()


def test_the_manifest_is_healthy():
    """Otherwise the law would be empty."""
    verdict = judge(LINES)
    assert verdict.outcome == "works", verdict
    assert verdict.notes[0].en == "Other workloads: 1 working"


@pytest.mark.parametrize("number", BREAKS)
def test_the_broken_line_is_marked(number):
    """At most one other line is marked: the other side of a mismatch."""
    line, wrong = BREAKS[number]
    lines = list(LINES)
    lines[number - 1] = f"{line.rpartition(' ')[0]} {wrong}"
    verdict = judge(lines)
    marked = [excerpt.lines[-1][0] for excerpt in verdict.evidence]
    is_class_undefined = wrong == "gold"
    assert ("unfinished" if is_class_undefined else "fails") in verdict.outcome, verdict.text()
    assert number in marked, verdict.text()
    assert len(marked) <= 2


@pytest.mark.parametrize(("wanted", "others"), [("db", "1 undecided (web)"), ("cache", "(db)")])
def test_a_pod_that_waits_for_an_undecided_pod_is_undecided(wanted, others):
    """If its affinity asks for a Pod that does not exist, it fails all the same."""
    text = "\n".join(LINES).replace("standard  # gold", "gold").replace("db  # cache", wanted)
    verdict = judge([text])
    assert verdict.outcome == ("unfinished" if wanted == "db" else "fails")
    assert verdict.notes[0].en.endswith(others)


BASELINE = """apiVersion: v1
kind: Namespace
metadata: {name: default, labels: {pod-security.kubernetes.io/enforce: baseline}}
---
"""
CROWD = SHOP.replace("replicas: 2", "replicas: 4")
DAEMONS = SHOP.replace("Deployment", "DaemonSet").replace("replicas: 2", "")
TERM = "[{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: shop}}}]"
APART = f"{{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: {TERM}}}}}"
SPREAD = "[{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]"
ADDITIONS = [
    (BASELINE + SHOP, "#container", "securityContext: {privileged: true}"),
    (SHOP + QUOTA.replace("pods", "limits.cpu"), "#container", "resources: {limits: {cpu: 2}}"),
    (SHOP + NODE, "#pod", "tolerations: [{key: teem, operator: Exists}]"),
    (DAEMONS, "#pod", "nodeSelector: {disk: ssd}"),
    (CROWD, "containerPort: 8080", "{containerPort: 8080, hostPort: 80}"),
    (CROWD, "#pod", f"affinity: {APART}"),
    (SHOP, "#pod", f"topologySpreadConstraints: {SPREAD}"),
    (SHOP, "#container", "resources: {limits: {memory: 128m}}"),
]


@pytest.mark.parametrize(("text", "place", "line"), ADDITIONS, ids=range(len(ADDITIONS)))
def test_an_added_line_is_marked(text, place, line):
    """These faults need other nodes, namespaces or numbers of replicas."""
    verdict = judge([text.replace(place, line)])
    assert verdict.outcome == "fails", verdict.text()
    assert place in text.splitlines()[verdict.evidence[0].lines[-1][0] - 1], verdict.text()


GUARD = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: guard, namespace: NAMESPACE}
spec:
  replicas: 3
  selector: {matchLabels: {app: guard}}
  template:
    metadata: {labels: {app: guard}}
    spec:
      containers: [{name: guard, image: "guard:1"}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {app: guard}}
          - topologyKey: rack
            labelSelector: {matchLabels: {app: late}}
          - topologyKey: kubernetes.io/hostname
            namespaces: [elsewhere]
            labelSelector: {matchLabels: {app: late}}
          - topologyKey: kubernetes.io/hostname
            SCOPE
            labelSelector:
              matchLabels:
                app: late  # this one
"""
LATE = {
    "Pod": "run late --image=late:1 --labels=app=late",
    "Deployment": "create deployment late --image=late:1",
}
BY_NAME = "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}"


@pytest.mark.parametrize(
    ("kind", "namespace", "scope"),
    [("Pod", "default", ""), ("Deployment", "default", ""), ("Deployment", "other", BY_NAME)],
)
def test_the_anti_affinity_of_another_pod_is_marked(kind, namespace, scope):
    """Terms for other Pods, other namespaces or a label that no node has are not marked."""
    text = GUARD.replace("NAMESPACE", namespace).replace("SCOPE", scope)
    run = kube.simulate(text, f"at 5s {LATE[kind]}", duration="9s", frames=False)
    verdict = run.verdict("late")
    assert (verdict.outcome, verdict.stopped_at) == ("fails", "scheduler")
    (excerpt,) = verdict.evidence
    assert (excerpt.object, excerpt.note.en) == ("Deployment guard", "keeps the Pod away")
    assert excerpt.lines[-1][1].endswith("# this one")

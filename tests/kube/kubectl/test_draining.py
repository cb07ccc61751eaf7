"""Tests for `kubectl drain`: what prevents it, what it waits for, and which Pods it ignores."""

from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod, PodDisruptionBudget
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl


@pytest.fixture
def kubectl() -> Kubectl:
    """Return a kubectl for a cluster with two empty nodes."""
    server = ApiServer(Random(1))
    for name in ("n1", "n2"):
        server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}, now_ms=0)
    return Kubectl(server)


def place(kubectl: Kubectl, name: str, *, owner: str = "ReplicaSet", **spec: Any) -> None:
    """Create a running, ready Pod on the first node."""
    owners = (
        [{"apiVersion": "apps/v1", "kind": owner, "name": "o", "uid": "1", "controller": True}]
        if owner
        else []
    )
    metadata = {"name": name, "labels": {"app": "web"}, "ownerReferences": owners}
    spec = {"nodeName": "n1", "containers": [{"name": "c", "image": "nginx"}], **spec}
    kubectl.server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}, now_ms=0
    )
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    kubectl.server.patch(Pod, name, {"status": status}, subresource="status")


STOPS: dict[str, tuple[dict[str, Any], str, str]] = {
    "a pod that nobody would make again": (
        {"owner": ""},
        "--force",
        "Pods that declare no controller (use --force to override)",
    ),
    "a pod of a DaemonSet": (
        {"owner": "DaemonSet"},
        "--ignore-daemonsets",
        "DaemonSet-managed Pods (use --ignore-daemonsets to ignore)",
    ),
    "data that would be lost": (
        {"volumes": [{"name": "v", "emptyDir": {}}]},
        "--delete-emptydir-data",
        "Pods with local storage (use --delete-emptydir-data to override)",
    ),
}


@pytest.mark.parametrize(("pod", "flag", "sentence"), STOPS.values(), ids=STOPS)
def test_a_flag_says_that_it_is_meant(
    kubectl: Kubectl, pod: dict[str, Any], flag: str, sentence: str
) -> None:
    """Without the required flag, the node is cordoned but no Pod is evicted; with it, the drain
    completes.
    """
    place(kubectl, "p", **pod)
    refused = kubectl.run("drain n1", now_ms=0)
    told = f"cannot delete {sentence}: default/p"
    assert refused.lines == ("node/n1 cordoned",)
    assert refused.exit == 1
    first = f'error: unable to drain node "n1" due to error: {told}, continuing command...'
    assert refused.problem.splitlines() == [
        first,
        "There are pending nodes to be drained:",
        " n1",
        told,
    ]
    assert kubectl.server.get(Pod, "p").metadata.deletion_timestamp is None
    result = kubectl.run(f"drain n1 {flag}", now_ms=0)
    if result.waits:
        kubectl.server.delete(Pod, "p", grace_period_s=0, now_ms=1_000)
        result = kubectl.go_on(result, now_ms=1_000)
    assert result.lines[-1] == "node/n1 drained"


def test_a_budget_is_asked_again(kubectl: Kubectl) -> None:
    """While a budget allows no disruption, the Pod stays, and kubectl retries every five
    seconds.
    """
    place(kubectl, "p")
    budget = {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}
    kubectl.server.create(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": "b"},
            "spec": budget,
        },
        now_ms=0,
    )
    refused = kubectl.run("drain n1", now_ms=0)
    assert refused.waits
    assert refused.problem.startswith(
        'error when evicting pods/"p" -n "default" (will retry after 5s): Cannot evict pod as it'
        " would"
    )
    early = kubectl.go_on(refused, now_ms=4_900)
    assert (early.lines, early.problem, early.waits) == ((), "", True)
    status = {"disruptionsAllowed": 1, "observedGeneration": 1}
    kubectl.server.patch(PodDisruptionBudget, "b", {"status": status}, subresource="status")
    allowed = kubectl.go_on(early, now_ms=5_000)
    assert allowed.lines == ("evicting pod default/p",)
    kubectl.server.delete(Pod, "p", grace_period_s=0, now_ms=6_000)
    assert kubectl.go_on(allowed, now_ms=6_000).lines == ("pod/p evicted", "node/n1 drained")


def test_a_drain_that_takes_too_long_names_its_node_and_the_pods(kubectl: Kubectl) -> None:
    """After its timeout, kubectl stops and names the node and the remaining Pods."""
    place(kubectl, "p")
    budget = {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}
    kubectl.server.create(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": "b"},
            "spec": budget,
        },
        now_ms=0,
    )
    late = kubectl.go_on(kubectl.run("drain n1 --timeout=10s", now_ms=0), now_ms=12_000)
    told = 'error when evicting pods/"p" -n "default": global timeout reached: 10s'
    first = f'error: unable to drain node "n1" due to error: {told}, continuing command...'
    assert late.problem.splitlines()[-4:] == [
        first,
        "There are pending nodes to be drained:",
        " n1",
        told,
    ]
    assert (late.exit, late.waits) == (1, False)


def test_nodes_are_drained_one_after_the_other(kubectl: Kubectl) -> None:
    """All nodes are cordoned at once, and then drained one after the other."""
    place(kubectl, "p")
    result = kubectl.run("drain n1 n2", now_ms=0)
    assert result.lines == ("node/n1 cordoned", "node/n2 cordoned", "evicting pod default/p")
    kubectl.server.delete(Pod, "p", grace_period_s=0, now_ms=1_000)
    assert kubectl.go_on(result, now_ms=1_000).lines == (
        "pod/p evicted",
        "node/n1 drained",
        "node/n2 drained",
    )

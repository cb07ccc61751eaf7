"""Tests for node-pressure eviction: which Pods are evicted, when and why, and the conditions of the
node.
"""

import json
from pathlib import Path

import pytest
from recorded.eviction import Recording

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.eviction import EvictionManager, PodUsage, rank
from k8sedu.kube.kubelet.thresholds import EvictionSettings, ThresholdError


def using(name: str, used: str, *, request: str = "0", priority: int = 0) -> PodUsage:
    """Return a Pod that uses a given amount of memory."""
    container = {"name": "c", "resources": {"requests": {"memory": request}}}
    pod = Pod.of(
        {"metadata": {"name": name}, "spec": {"priority": priority, "containers": [container]}}
    )
    return PodUsage(pod, {"memory": Quantity(used)})


@pytest.mark.conformance("k8s/recorded/eviction/*.jsonl")
def test_it_decides_as_the_real_one_did(conformance_path: Path) -> None:
    """At every check, conditions, admission, ranking, grace period and message equal those of the
    real eviction manager.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        case = json.loads(line)
        recording = Recording(case)
        for place, step in enumerate(case["steps"]):
            assert recording.play(step) == step["expect"], f"{case['id']}, step {place}"


@pytest.mark.conformance("k8s/pods.json")
def test_the_ranking_is_upstreams(conformance_path: Path) -> None:
    """Pods above their request are evicted first, then those with a low priority, then those that
    exceed their request most.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["eviction_rank"]:
        pods = [
            using(name, f"{used}Mi", request=f"{asked}Mi", priority=priority)
            for name, _, used, asked, priority in case["pods"]
        ]
        assert [each.pod.name for each in rank(pods, "memory")] == case["expected_order"]


def test_pods_of_the_system_stay() -> None:
    """A critical Pod is admitted under any pressure, and never evicted, no matter how much it
    uses.
    """
    system, other = using("dns", "8Gi", priority=2_000_000_000), using("web", "1Mi")
    manager = EvictionManager()
    verdict = manager.look({"memory.available": Quantity("1Mi")}, [system, other], now_ms=0)
    assert verdict.eviction is not None
    assert verdict.eviction.pod.name == "web"
    assert (manager.admits(system.pod), manager.admits(other.pod)) == (True, False)


def test_disk_is_cleaned_before_a_pod_goes() -> None:
    """If deleting ended containers and unused images frees enough space, no Pod is evicted."""
    manager = EvictionManager(EvictionSettings.of({"evictionHard": {"nodefs.available": "1Gi"}}))
    left, after = {"nodefs.available": Quantity("500Mi")}, {"nodefs.available": Quantity("2Gi")}
    verdict = manager.look(left, [using("web", "1Mi")], now_ms=0, after_cleaning=after)
    assert (verdict.cleans_up, verdict.eviction) == (True, None)
    assert manager.look(left, [using("web", "1Mi")], now_ms=10_000).eviction is not None


@pytest.mark.parametrize(
    ("given", "complaint"),
    [
        (
            {"evictionHard": {"memory": "1Gi"}},
            'the eviction signal is "memory", expected one of memory.available',
        ),
        (
            {"evictionSoft": {"memory.available": "1Gi"}},
            'evictionSoft has "memory.available" without a grace period',
        ),
    ],
)
def test_settings_that_make_no_sense_are_refused(
    given: dict[str, dict[str, str]], complaint: str
) -> None:
    """Invalid settings are rejected; the error contains the value and what was expected."""
    with pytest.raises(ThresholdError, match=complaint):
        EvictionSettings.of(given)

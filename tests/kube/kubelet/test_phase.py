"""Tests for the phase of a Pod, which depends only on its containers and the restart policy."""

import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.pod import ContainerStatus
from k8sedu.kube.kubelet.phase import phase_of

STATES: dict[str, dict[str, Any]] = {
    "running": {"state": {"running": {}}},
    "waiting": {"state": {"waiting": {}}},
    "succeeded": {"state": {"terminated": {"exitCode": 0}}},
    "failed": {"state": {"terminated": {"exitCode": 1}}},
    "waiting,lastTerm=0": {"state": {"waiting": {}}, "lastState": {"terminated": {"exitCode": 0}}},
    "waiting,lastTerm!=0": {"state": {"waiting": {}}, "lastState": {"terminated": {"exitCode": 1}}},
}


@pytest.mark.conformance("k8s/pods.json")
def test_the_phase_is_upstreams(conformance_path: Path) -> None:
    """The phase equals that in the upstream tables for two containers in every state, with and
    without an init container.
    """
    groups = json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]
    for case in [*groups["phase"], *groups["phase_init"]]:
        spec: dict[str, Any] = {
            "restartPolicy": case["restartPolicy"],
            "containers": [{"name": "c0"}, {"name": "c1"}],
        }
        states = {f"c{place}": state for place, state in enumerate(case["containers"])}
        if "init" in case:
            spec["initContainers"] = [{"name": "i0"}]
            states |= {"i0": case["init"]} if case["init"] else {}
        statuses = {
            name: ContainerStatus.of({"name": name, **STATES[state]})
            for name, state in states.items()
        }
        is_terminal = case.get("pod_terminal", False)
        assert (
            phase_of(Pod.of({"spec": spec}), statuses, is_terminal=is_terminal) == case["phase"]
        ), case

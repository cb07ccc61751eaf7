"""Tests for probes: the result changes after enough equal results in a row."""

import json
from pathlib import Path

import pytest

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.kubelet.probing import INITIAL, Prober

SAID = {"success": True, "failure": False, "unknown": None}


@pytest.mark.conformance("k8s/pods.json")
def test_thresholds_are_upstreams(conformance_path: Path) -> None:
    """The result after each probe equals that in the upstream tables."""
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "probe_threshold"
    ]:
        kind = case["name"].split()[0]
        probe = {
            "successThreshold": case["success_threshold"],
            "failureThreshold": case["failure_threshold"],
        }
        prober = Prober(Container.of({"name": "c", f"{kind}Probe": probe}), kind, now_ms=0)
        prober.result = INITIAL[prober.kind]
        assert prober.result is SAID[case["initial"]]
        for answer, expected in zip(case["results"], case["state_after"], strict=True):
            prober.count_result(answer == "S")
            assert prober.result is SAID[expected], case["name"]

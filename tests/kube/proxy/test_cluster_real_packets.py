"""The default release against real packets through kube-proxy."""

import json
from pathlib import Path

import pytest
from recorded.service_packets import index_endpoints, read_case, replay_changes, replay_request

from k8sedu.kube.proxy import ProxyCluster


def hide_endpoints(answers: list[str]) -> list[str]:
    """Return answers without their Pods, because session affinity may keep any one of them."""
    return ["a Pod" if " from " in answer else answer for answer in answers]


@pytest.mark.conformance("k8s/service_packets/*.jsonl")
def test_services_behave_as_recorded(conformance_path: Path, tmp_path: Path) -> None:
    """Each Service has the recorded endpoints and hints, and gives the recorded answers."""
    for case in map(json.loads, conformance_path.read_text(encoding="utf-8").splitlines()):
        name = case["name"]
        files = read_case(case, tmp_path)
        slices = (piece.document() for piece in ProxyCluster(files.objects).slices)
        assert index_endpoints(slices) == index_endpoints(case["slices"]), name
        if "then" in case:
            assert list(replay_changes(case, tmp_path)) == case["answers"], name
            continue
        for request, real_answers in case["answers"]:
            answers = replay_request(case, files, request)
            if name == "other-proxy":  # manifests do not say whether that proxy is running
                assert answers in (real_answers, ["not known"]), request
            elif "sessionAffinity" in case["spec"]:
                assert hide_endpoints(answers) == hide_endpoints(real_answers), (name, request)
            else:
                assert answers == real_answers, (name, request)

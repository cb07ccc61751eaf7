"""Compare the output of the real kubectl and helm for a served cluster with that for a real one."""

import json
import re
from pathlib import Path

import pytest
from recorded.clients import replay

from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

ALL = 38
"""The number of recorded scenarios."""
DIFFERENT: dict[str, str] = {
    "descriptions are sentences of others": (
        r"^kubectl explain|as=Table|/openapi/v3|watch=true&timeoutSeconds=1&fieldSelector"
    ),
    "another address": r"--raw /api$|\$SERVER/api$",
    "the fields of a container are in a different order": r"DELETE \$SERVER/apis",
    "the first kubelet was a small one, which printed nothing of init containers": (
        r"describe pod two|logs two --all|get pod two -o yaml"
    ),
    "the first kubelet had another port, and had registered long ago": (
        r"(describe|get) node node-1( -o yaml)?$"
    ),
    "the first kubelet backed off after a second, and a real one reports that ten seconds later": (
        r"^kubectl get pods$"
    ),
    "the first kubelet had printed all at once, and little": r"kubectl logs (-f|nginx|two)",
    "the last digit of pi is rounded": r"kubectl logs (\$POD|jobs/pi)",
    "a class of storage is there from the beginning": r"get sc$",
    "chance": r"describe (rs|limitrange defaults)$|reason=TaintManagerEviction|helm status",
}
"""Reason for a difference → the affected lines. docs/reference/kubectl-reference.md has them."""
NOTICE = re.compile(r"^(Warning:|  Normal  Simplified  <age>  kubelet ) this simulation ")
"""The start of a line in which the cluster says what it guesses, as a warning or as an event."""


def remove_notices(output):
    """Return an output without the notices, which no real cluster prints."""
    return "\n".join(line for line in output.split("\n") if not NOTICE.match(line))


def is_same(step):
    """Return whether a step has its recorded output and exit status, apart from notices."""
    stdout, stderr, code = step.here
    return (remove_notices(stdout), remove_notices(stderr), code) == step.there


@pytest.fixture(scope="module")
def measured() -> dict[str, tuple[int, int]]:
    """Scenario → the number of steps with equal output, and of all steps."""
    return {}


@pytest.mark.needs("kubectl", "kubectl-1.20", "helm")
@pytest.mark.conformance("k8s/kubectl/*/*.jsonl")
def test_real_clients_print_what_they_printed_before_a_real_cluster(
    conformance_path: Path, tmp_path: Path, measured: dict[str, tuple[int, int]]
) -> None:
    """At least 95 percent of the steps have equal output, without those that have a known
    reason.
    """
    name = conformance_path.stem
    settings = Settings(
        requests_per_s=0, start_ms=900, stop_ms=700, list_ms=500, system_objects=True
    )
    with ServedCluster(settings, token="") as served:
        steps = list(replay(conformance_path, served, tmp_path))
    others = [step for step in steps if not is_same(step)]
    measured[name] = len(steps) - len(others), len(steps)
    unknown = [
        step
        for step in others
        if not any(re.search(each, step.line) for each in DIFFERENT.values())
    ]
    assert len(unknown) <= len(steps) * 0.05, json.dumps(
        [step._asdict() for step in unknown], indent=1
    )


@pytest.mark.needs("kubectl", "kubectl-1.20", "helm")
def test_ninety_five_of_a_hundred_steps_print_the_same(
    measured: dict[str, tuple[int, int]], pytestconfig: pytest.Config
) -> None:
    """This includes steps with a known reason; the percentage is printed."""
    if len(measured) < ALL:
        pytest.skip(
            f"needs all {ALL} scenarios in one process, but {len(measured)} ran: run this file with"
            " -m '', without -n, and with the complete recordings in K8SEDU_CONFORMANCE"
        )
    same, steps = (sum(each) for each in zip(*measured.values(), strict=True))
    pytestconfig.get_terminal_writer().line(
        f"{same} of {steps} steps print the same: {same / steps:.1%}"
    )
    assert same >= 0.95 * steps

"""Tests for the status column of `kubectl get pods`, with the cases of the real printer."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells

RUNS = {"running": {}}
DONE = {"terminated": {"exitCode": 0, "reason": "Completed"}}


def status(
    phase: str = "Running", *states: dict[str, Any], ready: bool = True, **more: Any
) -> dict[str, Any]:
    """Return a status with these container states."""
    told = [
        {"name": f"c{place}", "ready": ready and "running" in state, "state": state}
        for place, state in enumerate(states)
    ]
    return {"phase": phase, "containerStatuses": told, **more}


def begins(*states: dict[str, Any], **more: Any) -> dict[str, Any]:
    """Return a status with these init container states."""
    told = [{"name": f"i{place}", "state": state, **more} for place, state in enumerate(states)]
    return {"phase": "Pending", "initContainerStatuses": told}


READY = {"conditions": [{"type": "Ready", "status": "True"}]}
CASES: dict[str, tuple[dict[str, Any], tuple[str, str, str]]] = {
    "nobody has looked at it": ({"phase": "Pending"}, ("0/2", "Pending", "0")),
    "all run": (status("Running", RUNS, RUNS, **READY), ("2/2", "Running", "0")),
    "one waits": (
        status("Running", RUNS, {"waiting": {"reason": "CrashLoopBackOff"}}),
        ("1/2", "CrashLoopBackOff", "0"),
    ),
    "one has ended": (status("Running", RUNS, DONE, **READY), ("1/2", "Running", "0")),
    "one has ended, the other is not ready": (
        status("Running", RUNS, DONE),
        ("1/2", "NotReady", "0"),
    ),
    "all have ended": (status("Succeeded", DONE, DONE), ("0/2", "Completed", "0")),
    "one has failed without a reason": (
        status("Failed", {"terminated": {"exitCode": 3}}),
        ("0/2", "ExitCode:3", "0"),
    ),
    "one was killed": (
        status("Failed", {"terminated": {"signal": 9, "exitCode": 137}}),
        ("0/2", "Signal:9", "0"),
    ),
    "the node pushed it out": ({"phase": "Failed", "reason": "Evicted"}, ("0/2", "Evicted", "0")),
    "the first init container works": (begins(RUNS), ("0/2", "Init:0/2", "0")),
    "the second init container works": (begins(DONE, RUNS), ("0/2", "Init:1/2", "0")),
    "an init container fails": (
        begins({"terminated": {"exitCode": 1, "reason": "Error"}}, restartCount=2),
        ("0/2", "Init:Error", "2"),
    ),
    "an init container has no image": (
        begins({"waiting": {"reason": "ErrImagePull"}}),
        ("0/2", "Init:ErrImagePull", "0"),
    ),
    "it may not be placed yet": (
        {
            "phase": "Pending",
            "conditions": [
                {"type": "PodScheduled", "status": "False", "reason": "SchedulingGated"}
            ],
        },
        ("0/2", "SchedulingGated", "0"),
    ),
}
SPEC = {
    "containers": [{"name": "c0"}, {"name": "c1"}],
    "initContainers": [{"name": "i0"}, {"name": "i1"}],
}


@pytest.mark.parametrize(("found", "expected"), CASES.values(), ids=CASES)
def test_the_most_telling_word_is_shown(
    found: dict[str, Any], expected: tuple[str, str, str]
) -> None:
    """The reason why a container waits or has terminated is shown instead of the phase."""
    assert pod_cells(Pod.of({"spec": SPEC, "status": found}), 0) == expected


def test_a_deleted_pod_is_terminating() -> None:
    """A deleted Pod is shown as Terminating until it is removed, unless it has already ended."""
    gone = {"deletionTimestamp": "2026-01-01T00:00:30Z"}
    assert (
        pod_cells(
            Pod.of({"metadata": gone, "spec": SPEC, "status": status("Running", RUNS, RUNS)}), 0
        ).status
        == "Terminating"
    )
    assert (
        pod_cells(
            Pod.of({"metadata": gone, "spec": SPEC, "status": status("Succeeded", DONE, DONE)}), 0
        ).status
        == "Completed"
    )


def test_the_last_restart_is_dated() -> None:
    """The column shows the time of the last restart, because three restarts a minute ago are more
    serious than three last year.
    """
    ended = {"terminated": {"exitCode": 1, "finishedAt": "2026-01-01T00:00:10Z"}}
    found = {
        "phase": "Running",
        "containerStatuses": [{"name": "c0", "restartCount": 3, "state": RUNS, "lastState": ended}],
    }
    assert pod_cells(Pod.of({"spec": SPEC, "status": found}), 70_000).restarts == "3 (60s ago)"

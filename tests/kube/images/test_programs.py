"""Tests for the commands of containers: a container does what its manifest says, and leaves a
termination message if its Pod requests one.
"""

import pytest

from k8sedu.kube import kubelet
from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.programs import behavior_of


@pytest.mark.parametrize(
    ("said", "is_known"),
    [
        ({}, False),
        ({"command": ["nginx"]}, False),
        ({"command": ["sh", "-c", "nginx"]}, True),
        ({"command": ["/bin/sleep", "1"]}, True),
        ({"args": ["--verbose"]}, False),
        (
            {
                "command": ["/scripts/run.sh"],
                "volumeMounts": [{"name": "scripts", "mountPath": "/scripts/"}],
            },
            True,
        ),
        ({"command": ["/scripts/run.sh"]}, False),
    ],
)
def test_nothing_is_guessed_about_programs(said: dict[str, object], is_known: bool) -> None:
    """A command is executed if a shell could execute it; unknown programs run forever."""
    found = behavior_of(Container.of({"name": "a", **said}))
    assert (found is not None and bool(found.command)) is is_known


@pytest.mark.parametrize(
    ("policy", "script", "message"),
    [
        ("File", "echo no database; exit 1", ""),
        ("FallbackToLogsOnError", "echo no database; exit 1", "no database"),
        ("FallbackToLogsOnError", "echo done; exit 0", ""),
        ("FallbackToLogsOnError", "echo log; echo why > /dev/termination-log; exit 1", "why\n"),
    ],
)
def test_an_end_has_the_message_that_was_left(policy: str, script: str, message: str) -> None:
    """The message comes from the file or, if the Pod requests it, from the log after a failure."""
    container = (
        f"{{name: app, image: busybox, terminationMessagePolicy: {policy}, command: [sh, -c,"
        f' "{script}"]}}'
    )
    pod = (
        "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {restartPolicy: Never,"
        f" containers: [{container}]}}}}"
    )
    status = kubelet.simulate(pod, duration_s=5).where("status")[-1].detail.status
    assert status.containerStatuses[0].state.terminated.get("message", "") == message

"""Tests with the examples of the Kubernetes documentation: their containers behave as described
there.
"""

import json
from functools import cache
from typing import Any

import pytest

from k8sedu.kube import kubelet
from k8sedu.trace import Trace

CAT = {"exec": {"command": ["cat", "/tmp/healthy"]}, "periodSeconds": 5}


@cache
def _run(name: str) -> Trace:
    """Run an example for two minutes."""
    container, spec = EXAMPLES[name]
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "web"},
        "spec": {"containers": [{"name": "app", **container}], **spec},
    }
    return kubelet.simulate(json.dumps(pod), duration_s=120)


EXAMPLES: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    "liveness": (
        {
            "image": "busybox",
            "args": ["sh", "-c", "touch /tmp/healthy; sleep 30; rm -f /tmp/healthy; sleep 600"],
            "livenessProbe": CAT,
        },
        {},
    ),
    "http": (
        {
            "image": "agnhost:2.40",
            "args": ["liveness"],
            "livenessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 3},
        },
        {},
    ),
    "memory": (
        {
            "image": "a/stress",
            "args": ["stress", "--vm", "1", "--vm-bytes", "250M"],
            "resources": {"limits": {"memory": "100Mi"}},
        },
        {},
    ),
    "millibytes": ({"image": "nginx", "resources": {"limits": {"memory": "256m"}}}, {}),
    "one word": ({"image": "busybox", "command": ["sleep 3600"]}, {}),
    "only a shell": ({"image": "busybox"}, {}),
    "no such program": (
        {
            "image": "nginx",
            "livenessProbe": {"exec": {"command": ["cat /tmp/healthy"]}, "periodSeconds": 5},
        },
        {},
    ),
    "nobody listens": (
        {
            "image": "busybox",
            "command": ["sleep", "99"],
            "readinessProbe": {"httpGet": {"port": 80}},
        },
        {},
    ),
    "unknown": ({"image": "shop:1", "command": ["sh", "-c", "migrate && serve"]}, {}),
    "syntax": ({"image": "bash", "command": ["bash", "-c", "a=b; echo ${!a}"]}, {}),
}


@pytest.mark.parametrize(
    ("name", "reason", "message"),
    [
        (
            "liveness",
            "Unhealthy",
            "Liveness probe failed: cat: can't open '/tmp/healthy': No such file or directory",
        ),
        ("liveness", "Killing", "Container app failed liveness probe, will be restarted"),
        ("http", "Unhealthy", "Liveness probe failed: HTTP probe failed with statuscode: 500"),
        ("one word", "Failed", 'exec: "sleep 3600": executable file not found in $PATH'),
        (
            "no such program",
            "Unhealthy",
            "Liveness probe errored and resulted in unknown state: rpc error",
        ),
        ("millibytes", "Failed", "memory limit too low?"),
        ("nobody listens", "Unhealthy", "connect: connection refused"),
        ("syntax", "Simplified", "does not support ${!a} in shell scripts, and assumes that"),
        (
            "unknown",
            "Simplified",
            (
                'this simulation does not know "migrate", and takes it for a program that runs for'
                " ever"
            ),
        ),
    ],
)
def test_people_are_told_what_a_real_cluster_tells(name: str, reason: str, message: str) -> None:
    """The events are those in the documentation; commands that are not understood are reported,
    too.
    """
    assert any(
        message in step.detail.message
        for step in _run(name).where("event")
        if step.detail.reason == reason
    )


@pytest.mark.parametrize(
    ("name", "ends"),
    [
        ("liveness", [("Error", 137)]),
        ("memory", [("OOMKilled", 137)]),
        ("millibytes", [("StartError", 128)]),
        ("one word", [("StartError", 128)]),
        ("only a shell", [("Completed", 0)]),
        ("no such program", []),
    ],
)
def test_containers_end_as_in_a_real_cluster(name: str, ends: list[tuple[str, int]]) -> None:
    """A shell with process ID 1 ignores SIGTERM; a probe that cannot run does not restart the
    container.
    """
    states = [step.detail.status.containerStatuses[0] for step in _run(name).where("status")]
    last = [
        each.lastState.terminated for each in states if "terminated" in each.get("lastState", {})
    ]
    found = {(each.reason, each.exitCode) for each in last}
    assert sorted(found) == ends


def pre_stop(text: str) -> dict[str, Any]:
    """Return a hook that runs before the container is stopped."""
    return {"lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", text]}}}}


@pytest.mark.parametrize(
    ("container", "ends_s"),
    [
        ({"image": "nginx"}, 0),
        ({"image": "busybox", "command": ["sleep", "3600"]}, 30),
        (
            {
                "image": "busybox",
                "command": ["sh", "-c", "trap 'exit 0' TERM; while true; do sleep 4; done"],
            },
            2,
        ),
        ({"image": "busybox", "command": ["sleep", "3600"], "shared": True}, 0),
        ({"image": "nginx", **pre_stop("sleep 15")}, 15),
        (
            {
                "image": "nginx",
                **pre_stop("nginx -s quit; while killall -0 nginx; do sleep 1; done"),
            },
            0,
        ),
    ],
)
def test_a_deleted_pod_takes_as_long_as_its_containers(
    container: dict[str, Any], ends_s: int
) -> None:
    """A program that ignores SIGTERM uses its whole grace period; a preStop hook runs before the
    signal.
    """
    is_shared, own = (
        container.get("shared", False),
        {key: value for key, value in container.items() if key != "shared"},
    )
    spec = {"containers": [{"name": "app", **own}], "shareProcessNamespace": is_shared}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}
    run = kubelet.simulate(json.dumps(pod), faults=["at 10s delete web"], duration_s=60)
    assert run.where("exit")[-1].time_us // 1_000_000 - 10 == ends_s


def test_a_sidecar_may_end_while_it_waits_for_its_turn() -> None:
    """The kubelet stops it nevertheless. The events come when the Pod is deleted, not after the
    hook, and a hook with an unknown program causes no event.
    """
    side = {"name": "side", "image": "busybox", "restartPolicy": "Always"}
    app = {"name": "app", "image": "nginx", **pre_stop("/app/drain; sleep 20")}
    spec = {"initContainers": [{**side, "command": ["sleep", "15"]}], "containers": [app]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}
    run = kubelet.simulate(json.dumps(pod), faults=["at 10s delete web"], duration_s=90)
    assert [step.time_us // 1_000_000 for step in run.where("exit")] == [15, 30]
    late = [step for step in run.where("event") if step.time_us >= 10_000_000]
    assert [(step.detail.reason, step.time_us // 1_000_000) for step in late] == [
        ("Killing", 10)
    ] * 2

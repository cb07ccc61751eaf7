"""Tests for in-place resizing: the container keeps running unless its policy requires a restart,
and a Pod never gets more than the node has.
"""

import json
from functools import cache
from typing import Any

from k8sedu import kube
from k8sedu.trace import Trace

WEB = """
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, image: nginx,
  resources: {requests: {cpu: 500m, memory: 100Mi}, limits: {cpu: "1", memory: 200Mi}},
  resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]}]}}
"""


def _patch(at_s: int, **resources: dict[str, str]) -> str:
    change: dict[str, Any] = {"spec": {"containers": [{"name": "app", "resources": resources}]}}
    return f"at {at_s}s patch pod web --subresource resize -p '{json.dumps(change)}'"


@cache
def _run() -> Trace:
    lines = [
        _patch(10, limits={"cpu": "2"}),
        _patch(20, requests={"cpu": "90"}, limits={"cpu": "90"}),
        "at 25s get pod web -o yaml",
        _patch(30, requests={"cpu": "1"}, limits={"cpu": "2", "memory": "300Mi"}),
        "at 39s get pod web -o yaml",
        _patch(40, requests={"cpu": "2", "memory": "300Mi"}),
        _patch(41, limits={"cpu": "2"}).replace("--subresource resize ", "").replace('"2"', '"3"'),
    ]
    return kube.simulate(WEB, nodes=1, commands=lines, duration_s=45, frames=False)


def test_only_memory_makes_this_container_begin_anew() -> None:
    """According to the container's policy, a change of memory restarts it, but a change of CPU does
    not.
    """
    shown = "\n".join("\n".join(step.detail.lines) for step in _run().where("answer"))
    assert [line.strip() for line in shown.splitlines() if "restartCount" in line] == [
        "restartCount: 0",
        "restartCount: 1",
    ]


def test_what_no_node_has_is_infeasible_and_told_once() -> None:
    """The Pod keeps its old size, and its status gives the reason until the request is changed
    back.
    """
    before, after = (
        "\n".join(step.detail.lines)
        for step in _run().where("answer")
        if len(step.detail.lines) > 1
    )
    assert before.count("type: PodResizePending") == 1
    assert "Node didn''t have enough capacity: cpu, requested: 90000, capacity: 4000" in " ".join(
        before.split()
    )
    assert "PodResize" not in after


def test_the_server_refuses_what_would_make_another_pod() -> None:
    """The server rejects a resize that changes the QoS class, and one that does not use the
    subresource.
    """
    problems = [step.detail.problem for step in _run().where("answer") if step.detail.problem]
    assert (
        'spec: Invalid value: "Burstable": Pod QOS Class may not change as a result of'
        " resizing" in problems[0]
    )
    assert "pod updates may not change fields other than" in problems[1]

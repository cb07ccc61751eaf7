"""Tests for commands that need a container: they print what is inside, or why they cannot."""

from functools import cache
from random import Random

import pytest

from k8sedu import kube
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.kubectl import Kubectl

PODS = """
{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {color: blue}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: {
  volumes: [{name: v, configMap: {name: shop}}], containers: [
  {name: app, image: shop, volumeMounts: [{name: v, mountPath: /v}]},
  {name: logs, image: busybox, command: [sh, -c, "echo a; echo b; sleep 99"]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: crash}, spec: {containers: [
  {name: app, image: busybox, command: [sh, -c, "echo starting; sleep 4; echo no database; exit 1"]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: waits}, spec: {
  volumes: [{name: v, secret: {secretName: key}}], containers: [{name: app, image: a}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: far}, spec: {nodeSelector: {disk: ssd}, containers: [{name: app, image: a}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: shop}, spec: {replicas: 2, selector: {matchLabels: {app: shop}}, template: {
  metadata: {labels: {app: shop}}, spec: {containers: [{name: app, image: a}]}}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: once}, spec: {restartPolicy: Never, containers: [{name: app, image: b, command: ["true"]}]}}
"""
DEFAULTED = 'Defaulted container "app" out of: app, logs\n'
ANSWERS = {
    "exec web -- ls /v": ("color", DEFAULTED),
    "exec web -c logs -- ps": (
        "PID   USER     TIME  COMMAND\n    1 root      0:00 sh -c echo a; echo b; sleep 99\n"
        "    2 root      0:00 ps",
        "",
    ),
    "exec web -- cat /x": (
        "",
        (
            f"{DEFAULTED}cat: can't open '/x': No such file or directory\ncommand terminated with"
            " exit code 1"
        ),
    ),
    "exec web -c db -- ls": (
        "",
        "Error from server (BadRequest): container db is not valid for pod web",
    ),
    "exec web": ("", "error: you must specify at least one command for the container"),
    "exec waits -- ls": (
        "",
        'error: Internal error occurred: unable to upgrade connection: container not found ("app")',
    ),
    "exec once -- ls": (
        "",
        "error: cannot exec into a container in a completed pod; current phase is Succeeded",
    ),
    "exec no -- ls": ("", 'Error from server (NotFound): pods "no" not found'),
    "logs web -c logs": ("a\nb", ""),
    "logs web -c logs --tail=1": ("b", ""),
    "logs web --all-containers --prefix": ("[pod/web/logs] a\n[pod/web/logs] b", ""),
    "logs crash": ("starting\nno database", ""),
    "logs web -c app --previous": (
        "",
        (
            'Error from server (BadRequest): previous terminated container "app" in pod "web" not'
            " found"
        ),
    ),
    "logs waits": (
        "",
        (
            'Error from server (BadRequest): container "app" in pod "waits" is waiting to start:'
            " ContainerCreating"
        ),
    ),
    "logs far": ("", ""),
    "logs deploy/shop": ("", "Found 2 pods, using pod/shop-"),
    "logs no": (
        "",
        'error: error from server (NotFound): pods "no" not found in namespace "default"',
    ),
    "logs web -c db": ("", "error: container db is not valid for pod web"),
}


@cache
def _answers() -> dict[str, tuple[str, str]]:
    """Return the output of all commands in one run, at whose end the nodes are unreachable."""
    lines = [f"at {14_000 + number}ms {text}" for number, text in enumerate(ANSWERS)]
    faults = [
        "at 16s cut off node-1",
        "at 17s exec web -c app -- ls",
        "at 18s logs web --container=logs",
    ]
    trace = kube.simulate(PODS, nodes=1, commands=[*lines, *faults], duration_s=19, frames=False)
    said = {
        step.detail.because: ("\n".join(step.detail.lines), step.detail.problem)
        for step in trace.where("answer")
    }
    return {step.detail.text: said.get(step.index, ("", "")) for step in trace.where("command")}


@pytest.mark.parametrize("command", ANSWERS)
def test_it_prints_what_kubectl_prints(command: str) -> None:
    """Standard output and standard error equal those of kubectl."""
    lines, problem = ANSWERS[command]
    printed, said = _answers()[command]
    assert (printed, said[: len(problem)] if problem.endswith("-") else said) == (
        lines,
        problem.rstrip("\n"),
    )


@pytest.mark.parametrize("command", ["exec web -c app -- ls", "logs web --container=logs"])
def test_nobody_looks_into_a_container_of_a_node_that_is_cut_off(command: str) -> None:
    """If the API server cannot reach the kubelet, commands in a container fail, even if the
    container is running.
    """
    assert (
        _answers()[command][1]
        == "Error from server: error dialing backend: dial tcp 192.168.10.11:10250: i/o timeout"
    )


def test_without_a_cluster_there_are_no_containers() -> None:
    """An API server without a cluster has objects but no containers."""
    server = ApiServer(Random(1))
    spec = {"nodeName": "n", "containers": [{"name": "a", "image": "a"}]}
    server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}, now_ms=0
    )
    kubectl = Kubectl(server)
    assert "has no nodes with containers" in kubectl.run("exec web -- ls", now_ms=0).problem
    assert kubectl.run("top pods", now_ms=0).problem == "error: Metrics API not available"


def test_somebody_brings_tools_into_a_pod_that_runs() -> None:
    """An ephemeral container sees the processes of its target, runs once, and does not affect the
    Pod's readiness.
    """
    lines = [
        "at 5s debug web --image=busybox -c tools --target=app",
        "at 5.1s debug web --image=busybox -- sh -c 'echo hello; exit 1'",
        "at 12s exec web -c tools -- ps",
        "at 13s describe pod web",
        "at 14s get pods",
        "at 15s debug web",
        "at 16s debug web --image=b --target=x",
    ]
    pod = (
        "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, image:"
        " nginx}]}}"
    )
    answers = [
        step.detail
        for step in kube.simulate(pod, nodes=1, commands=lines, duration_s=17, frames=False).where(
            "answer"
        )
    ]
    printed, problems = (
        [" ".join("\n".join(each.lines).split()) for each in answers],
        [each.problem for each in answers],
    )
    processes = next(text for text in printed if text.startswith("PID USER"))
    assert "1 root 0:00 nginx: master process" in processes  # the tools see the other container
    assert any("Ephemeral Containers: tools:" in text for text in printed)
    assert any(text.endswith("web 1/1 Running 0 14s") for text in printed)
    assert any(
        problem.startswith("Defaulting debug container name to debugger-") for problem in problems
    )
    assert problems[-2:] == [
        "error: you must specify --image, --copy-to or --set-image.",
        'error: couldn\'t find container "x" in pod "web"',
    ]

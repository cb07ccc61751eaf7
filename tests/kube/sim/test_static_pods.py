"""Tests for static Pods: the kubelet runs the manifests in its folder, and the API server only has
mirror Pods.
"""

from functools import cache

import pytest

from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.trace import Trace

WEB = (
    "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, image:"
    " nginx}]}}"
)
PUT, TAKE = (
    "scp web.yaml node-1:/etc/kubernetes/manifests/",
    "ssh node-1 rm /etc/kubernetes/manifests/web.yaml",
)


@cache
def _run() -> Trace:
    lines = [
        f"at 1s {PUT}",
        "at 10s delete pod web-node-1 --wait=false",
        "at 20s stop kube-apiserver until 40s",
        f"at 50s {TAKE}",
        f"at 55s {TAKE}",
        "at 56s scp db.yaml node-1:/etc/kubernetes/manifests",
        "at 57s scp web.yaml node-7:/etc/kubernetes/manifests",
    ]
    return kube.simulate({"web.yaml": WEB}, nodes=1, commands=lines, duration_s=60)


def _shown(trace: Trace, second: int) -> list[str]:
    frame = trace.at(second * 1_000_000).frame
    assert frame is not None
    return list(frame.pods)


def test_a_mirror_pod_is_only_a_picture() -> None:
    """A deleted mirror Pod is created again, and its containers keep running; it is removed only
    when the file is deleted.
    """
    trace = _run()
    assert [_shown(trace, second) for second in (9, 15, 49, 59)] == [["default/web-node-1"]] * 3 + [
        []
    ]
    node = [
        step.frame.nodes["node-1"].runs
        for step in trace
        if step.frame is not None and 5_000_000 < step.time_us < 50_000_000
    ]
    assert set(node) == {("default/web-node-1",)}


def test_wrong_copies_are_told_as_the_shell_does() -> None:
    """A missing file and an unknown node are reported with the shell's messages."""
    assert [step.detail.problem for step in _run().where("answer") if step.detail.problem] == [
        "rm: cannot remove '/etc/kubernetes/manifests/web.yaml': No such file or directory",
        'scp: stat local "db.yaml": No such file or directory',
        "ssh: Could not resolve hostname node-7: Name or service not known",
    ]
    with pytest.raises(
        K8sEduError, match="expected scp FILE NODE:/etc/kubernetes/manifests/ or ssh NODE rm"
    ):
        kube.simulate(commands=["at 1s scp web.yaml node-1:/tmp"])

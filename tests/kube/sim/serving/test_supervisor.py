"""Tests for the supervisor: an error in one part of a served cluster restarts this part only."""

from collections.abc import Iterator
from typing import Any

import pytest

from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.kube.sim.invariants import Violation
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.scheduler_loop import SchedulerLoop
from k8sedu.kube.sim.serving.supervisor import Supervisor
from k8sedu.kube.sim.settings import Settings

SETTINGS = Settings(nodes=1, requests_per_s=0, start_ms=200, system_objects=True)


PLANTED = {"error": True}
"""Whether the planted errors are raised."""


class Bench:
    """A supervised cluster, and the sentences in its window."""

    def __init__(self) -> None:
        self.live, self.said = LiveCluster(SETTINGS, seed=0), list[str]()
        Supervisor(self.live.cluster, self.said.append)

    def after(self, seconds: int, *lines: str) -> None:
        """Type commands, and let time pass."""
        for line in lines:
            self.live.type(line)
        self.live.go_on(until_us=self.live.now_us + seconds * 1_000_000)

    def asked(self, line: str) -> str:
        """Return the output of a command."""
        result = self.live.ask(line)
        assert result is not None
        return "\n".join(result.lines)


def fails(function: Any) -> Any:
    """Return a method that fails for every object whose name contains `bad`."""

    def method(self: Any, about: Any = None, *more: Any) -> Any:
        if PLANTED["error"] and "bad" in str(getattr(self, "pod", about)):
            raise KeyError("planted")
        return function(self, about, *more)

    return method


def fails_later(function: Any) -> Any:
    """Return a generator that fails for every key that contains `bad`."""

    def method(self: Any, key: str, now_ms: int) -> Iterator[str]:
        if PLANTED["error"] and "bad" in key:
            raise KeyError("planted")
        yield from function(self, key, now_ms)

    return method


@pytest.mark.parametrize(
    ("owner", "method", "wrap", "part"),
    [
        (ReplicaSetController, "sync", fails_later, "replicaset-controller"),
        (PodWorker, "step", fails, "kubelet/node-1"),
        (SchedulerLoop, "_choose_node", fails, "kube-scheduler"),
    ],
)
def test_only_the_part_with_the_error_restarts(
    monkeypatch: pytest.MonkeyPatch, owner: type, method: str, wrap: Any, part: str
) -> None:
    """The part is named in the window and in an event. Other objects are handled in the meantime,
    and the one that caused the error is handled when the error is gone.
    """
    monkeypatch.setattr(owner, method, wrap(getattr(owner, method)))
    monkeypatch.setitem(PLANTED, "error", True)
    bench = Bench()
    bench.after(5, "create deployment bad --image=nginx")
    bench.after(60, "create deployment good --image=nginx")
    assert bench.said[0].startswith(f"{part} had an error and tries again: KeyError: 'planted' in")
    assert f"{part} had an error" in bench.asked("get events -A")
    assert "Running" in bench.asked("get pods -l app=good")
    PLANTED["error"] = False
    bench.after(120)
    assert bench.asked("get pods").count("Running") == 2


def test_a_violated_invariant_is_reported_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """The cluster continues after the alarm."""
    monkeypatch.setattr(
        "k8sedu.kube.sim.recording.broken_by",
        lambda step, *_, **__: Violation("one node", "planted", step.index),
    )
    bench = Bench()
    bench.after(10, "create deployment web --image=nginx")
    assert "Running" in bench.asked("get pods")
    assert [sentence.rpartition(": ")[2] for sentence in bench.said] == ["planted"]


def test_a_pod_deleted_by_force_is_replaced() -> None:
    """The containers of the deleted Pod are still running when the new Pod with the same name
    starts. No invariant is violated, and the cluster continues.
    """
    bench = Bench()
    stateful = (
        "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: web}\n"
        "spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}},"
        " spec: {containers: [{name: c, image: nginx}]}}}"
    )
    bench.live.files["web.yaml"] = stateful
    bench.after(10, "apply -f web.yaml")
    bench.after(20, "delete pod web-0 --force")
    assert "Running" in bench.asked("get pods web-0")
    assert not bench.said

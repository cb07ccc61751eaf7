"""Tests for long sessions, which stay small and keep their film."""

import pytest

from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving import step_archive, upkeep
from k8sedu.kube.sim.settings import Settings

ROUNDS = 8
COMMANDS = ("run web --image=web", "delete pod web --force")


def test_a_long_session_is_thinned_out(monkeypatch: pytest.MonkeyPatch) -> None:
    """Every command of a session remains in its film, and a kubelet forgets deleted Pods."""
    monkeypatch.setattr(step_archive, "COMPLETE_STEPS", 20)
    monkeypatch.setattr(upkeep, "KEPT_STEPS", 10)
    monkeypatch.setattr(upkeep, "KEPT_LINES", 2)
    live = LiveCluster(Settings(nodes=1, requests_per_s=0, start_ms=200), seed=0)
    keeper = upkeep.Upkeep(live, None)
    for _ in range(ROUNDS):
        for line in COMMANDS:
            live.type(line)
            live.go_on(until_us=live.now_us + 5_000_000)
            keeper.run()
    recorder = live.cluster.recording.recorder
    trace = live.trace(steps=step_archive.renumber_steps(recorder.trace().steps))
    assert [step.index for step in trace] == list(range(len(trace)))
    assert len(trace.where("command")) == len(trace.parameters.lines) == 2 * ROUNDS
    assert len(trace) < len(recorder)
    assert [line.arguments.text for line in live.all_lines] == [*COMMANDS] * ROUNDS
    assert len(live.lines) < 4
    assert live.cluster.kubelets.on["node-1"].pods == {}

"""Tests for continuing a stored run: its past is kept, or the run is refused."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from k8sedu import etcd, raft
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.sim.reruns import DifferentPastError
from k8sedu.sim.scenario import SimulationError
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Frozen, Trace

COMPAT = Path(__file__).parents[1] / "compat"


def stored(release: str, name: str) -> Trace:
    """Return a run that a release saved."""
    return Trace.load(COMPAT / release / "traces" / f"{name}.jsonl")


def edited(trace: Trace, index: int, **changes: Any) -> Trace:
    """Return a run as another release might have saved it, with one different step."""
    steps = (*trace[:index], trace[index]._replace(**changes), *trace[index + 1 :])
    return replace(trace, steps=steps)


@pytest.mark.parametrize(
    ("release", "name"),
    [("0.1.0", "raft"), ("0.3.0", "raft-lying-disk"), ("0.3.0", "etcd-new-member")],
)
def test_a_saved_run_that_is_reproduced_can_be_forked(release: str, name: str) -> None:
    """The fork has every stored step up to the fork, and the new fault."""
    trace = stored(release, name)
    step = trace[len(trace) * 3 // 4]
    fork = trace.fork(f"at {step.time_ms + 1:.3f} crash n2", at=step.time_ms + 1)
    assert trace.fork_point(fork) > step.index
    assert fork.where("crash", actor="n2")[-1].time_us == step.time_us + 1_000


def test_a_saved_run_is_continued_only_as_far_as_it_is_reproduced() -> None:
    """In 0.1.0, a member without a leader accepted the watch of step 2, which requires one."""
    trace = stored("0.1.0", "etcd")
    refusal = r"cannot be continued: .* step 2 \(watch_created at 7.047 ms\)"
    with pytest.raises(DifferentPastError, match=refusal):
        trace.fork(at=448, duration=600)
    with pytest.raises(DifferentPastError, match=refusal):
        etcd.rerun(trace, duration_us=9_500_000)
    assert trace.fork_point(trace.fork(at=trace[2], duration=600)) == 2


def test_repeating_a_run_warns_if_the_result_differs() -> None:
    """The result is this release's run, which can be forked."""
    trace = raft.simulate(size=3, seed=7, duration_ms=400)
    with pytest.warns(UserWarning, match="not the same run: .* step 3 "):
        assert raft.sim.rerun(edited(trace, 3, actor="n9")) == trace


def test_only_the_stored_details_are_compared() -> None:
    """A release may record more about a step, but not something else."""
    trace = raft.simulate(size=3, seed=7, duration_ms=400)
    step = trace.where("become_leader")[0]
    assert edited(trace, step.index, detail=Frozen()).fork() == trace
    with pytest.raises(DifferentPastError):
        edited(trace, step.index, detail=Frozen(step.detail, term=9)).fork()


def test_a_run_without_checks_is_forked_after_its_violation() -> None:
    """A checked run would end at the violation, before the fork."""
    faults = ["at 0 timeout n1", "at 0 timeout n2"]
    settings: dict[str, Any] = {"size": 3, "duration_ms": 400, "faults": faults}
    settings["rules"] = Rules.without("one_vote_per_term")
    checked = raft.simulate(**settings)
    unchecked = raft.simulate(**settings, check=False)
    assert checked[-1].kind == "violation"
    assert unchecked.fork() == unchecked


def test_a_lab_refuses_an_action_that_would_change_the_past() -> None:
    """The lab shows the sentence and keeps the run; an earlier action works."""
    trace = raft.simulate(size=3, seed=7, duration_ms=400)
    old = edited(trace, trace.at_ms(300).index, actor="n9")
    lab = raft.lab(trace=old)
    sent: list[dict[str, Any]] = []
    lab.send = sent.append  # type: ignore[method-assign,assignment] # instead of a browser
    lab.act(Event(350_000, 0, "stop", "node/n1"))
    lab.press("longer")
    assert ["cannot be continued" in message["error"] for message in sent] == [True, True]
    assert lab.trace is old
    lab.act(Event(1_000, 0, "stop", "node/n1"))
    assert lab.trace.where("crash")


def test_a_longer_run_in_the_lab_keeps_a_dropped_message() -> None:
    """Only settings that apply from the beginning discard the faults on single messages."""
    lab = raft.lab(size=3, seed=7, duration_ms=400)
    timeout = lab.trace.where("election_timeout")[0]
    lab.act(Event(timeout.time_us + 1, 0, "drop", "message/1"))
    before = lab.trace
    lab.press("longer")
    assert before.parameters.faults
    assert before.fork_point(lab.trace) == len(before) - 1


def test_a_run_of_another_kind_is_refused_in_a_sentence() -> None:
    """A counterexample of the search has no settings to simulate, and neither has a store's run."""
    found = stored("0.1.0", "raft-violation")
    with pytest.raises(SimulationError, match="can be played but not continued"):
        found.fork()
    with pytest.raises(SimulationError, match="can be played but not continued"):
        raft.lab(trace=found)
    with pytest.raises(SimulationError, match="got a run of 'etcd-store', expected"):
        etcd.lease_lab(trace=stored("0.1.0", "etcd-store"))

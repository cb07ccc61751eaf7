"""Tests for the driver of Raft and etcd: a fork that resumes from a checkpoint is exactly the run
that is simulated from time 0.
"""

import pickle
from collections.abc import Iterator
from dataclasses import replace
from random import Random
from types import ModuleType

import pytest

from k8sedu.etcd import sim as etcd
from k8sedu.raft import sim as raft
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.sim.world import World
from k8sedu.sim.network import Network
from k8sedu.sim.reruns import DifferentPastError
from k8sedu.sim.saved_state import Accesses, SavedState
from k8sedu.trace import Trace

SHARED = (
    *("crash {n}", "restart {n}", "restart {n}", "pause {n} until {until}", "timeout {n}"),
    *("partition {n} until {until}", "heal", "loss 0.2 until {until}", "snapshot {n}"),
    *("slow_disk {n} takes 9 until {until}", "clock_drift {n} 5000", "duplication 0.3"),
    *("transfer to {n}", "change n1 n2 n3 n4", "drop {number}", "delay_message {number} by 20"),
)
LINES = {
    raft: (*SHARED, "request x={number}", "align_timers"),
    etcd: (
        *SHARED,
        *("request 'put k{number} 1' to c1", "request 'grant 7 2' to c1", "crash c2"),
        *("restart c2", "request 'put a 1 lease 7'", "request 'compact 2'"),
    ),
}
PAUSE_MS = {raft: 120, etcd: 700}
"""The usual time between two actions."""


def opening(system: ModuleType, seed: int) -> Trace:
    """Return a run with clients and a spare server."""
    clients = 1 if system is raft else etcd.Clients(writers=1, watchers=1, keepers=1)
    trace: Trace = system.simulate(
        size=3,
        spares=1,
        seed=seed,
        duration_ms=4 * PAUSE_MS[system],
        clients=clients,
        disk_ms=(0, seed % 2 * 3),
        frames=seed % 3 > 0,
    )
    return trace


def session(system: ModuleType, seed: int, actions: int) -> Iterator[Trace]:
    """Yield the run after each random action: a fault now or in the past, undo, or more time."""
    rng, pause_ms = Random(seed), PAUSE_MS[system]
    runs, now_ms = [opening(system, seed)], 2 * pause_ms
    for _ in range(actions):
        if len(runs) > 1 and rng.random() < 0.15:
            runs.pop()
        trace = runs[-1]
        now_ms += rng.choice((0, 1, 1, 1, 2, -2)) * rng.randrange(pause_ms)
        now_ms = min(max(now_ms, 0), trace.duration_us // 1_000)
        line = rng.choice(LINES[system]).format(
            n=f"n{rng.randint(1, 3)}", until=now_ms + pause_ms, number=rng.randrange(200)
        )
        if rng.random() < 0.15:
            longer_us = trace.parameters.duration_us + pause_ms * 1_000
            runs.append(system.rerun(trace, duration_us=longer_us))
        else:
            added = [f"at {now_ms} {line}".replace("'", '"')]
            runs.append(trace.fork(added, at=f"{now_ms}ms", duration=now_ms + 2 * pause_ms))
        yield runs[-1]


def from_the_start(system: ModuleType, trace: Trace) -> Trace:
    """Return the run with the parameters of a trace, without any checkpoint."""
    parameters, frames = system.RERUNS.parameters_of(trace), trace[0].frame is not None
    run: Trace = system.RERUNS.run(parameters, seed=trace.seed, frames=frames, check=None)
    return run


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("system", [raft, etcd], ids=["raft", "etcd"])
def test_a_resumed_run_is_the_run_from_the_start(system: ModuleType, seed: int) -> None:
    """Steps, frames, digest and searches are the same, and later forks change no earlier run."""
    runs = []
    for trace in session(system, seed, 12):
        for kind in ("crash", "become_leader", "end"):
            assert trace.where(kind) == tuple(step for step in trace if step.kind == kind)
        runs.append(trace)
    for trace in runs[1::2]:
        whole = from_the_start(system, trace)
        assert trace == whole
        assert trace.digest() == whole.digest()


@pytest.mark.parametrize("system", [raft, etcd], ids=["raft", "etcd"])
def test_the_past_is_not_simulated_again(system: ModuleType) -> None:
    """The second fork shares the step objects before the first one."""
    trace = opening(system, 1)
    first = trace.fork(at=trace[len(trace) // 2])
    second = first.fork(duration=5 * PAUSE_MS[system])
    assert second[len(trace) // 3] is first[len(trace) // 3]


@pytest.mark.parametrize("system", [raft, etcd], ids=["raft", "etcd"])
def test_a_checkpoint_has_all_of_its_world_and_nothing_else(system: ModuleType) -> None:
    """The types that are not searched contain nothing mutable, and two runs share no saved
    object, so that restoring one cannot disturb the other.
    """
    saved = []
    for _ in range(2):
        *_, trace = session(system, 1, 3)
        faults = system.RERUNS.parameters_of(trace).faults
        world, _ = trace.resumption.idle[0].resume(trace.duration_us, faults=faults)
        assert isinstance(world, World)
        without = [world.numbers]
        searched = SavedState(world, Accesses(Network, Rules), without=without).objects()
        saved.append(SavedState(world, system.ACCESSES, without=without).objects())
        assert set(map(id, searched)) == set(map(id, saved[-1]))
    assert not set(map(id, saved[0])) & set(map(id, saved[1]))


def test_a_fault_that_changes_the_checks_starts_from_time_0() -> None:
    """With an unsafe disk, other invariants are checked during the whole run."""
    trace = (run := opening(raft, 1)).fork(at=run[50])
    faults = ["at 400 unsafe_disk n1 loses 2", "at 420 crash n1", "at 440 restart n1"]
    forked = trace.fork(faults, at=400)
    assert forked[1] is not trace[1]
    assert forked == from_the_start(raft, forked)


def test_copies_of_a_run_are_compared_again() -> None:
    """A changed or pickled trace has no checkpoints, so a different past is still noticed."""
    trace = (run := opening(raft, 1)).fork(at=run[50])
    assert pickle.loads(pickle.dumps(trace)).resumption is None
    changed = replace(trace, steps=(trace[0], trace[1]._replace(actor="n9"), *trace[2:]))
    with pytest.raises(DifferentPastError):
        changed.fork()

"""Scripts of Raft and etcd: lines without a time, commands, durations and forks."""

import pytest

from k8sedu import etcd, raft
from k8sedu.etcd.sim import run_scenario, scenario_of
from k8sedu.sim.scenario import SimulationError, parse


def test_writes_wait_for_each_leader() -> None:
    """No write without a time falls into an election."""
    run = raft.simulate("x=1; crash leader; put x 2", size=3, frames=False)
    writes = [(step.detail.command, step.detail.accepted) for step in run.where("client_request")]
    assert writes == [("x=1", True), ("x=2", True)]


def test_a_line_does_not_wait_forever() -> None:
    """Without a majority, the write is refused in the end."""
    run = raft.simulate("crash n1 n2; x=1", size=3, frames=False)
    assert run.where("client_request")[0].detail.why == "no leader"


@pytest.mark.parametrize("seed", range(4))
def test_commands_wait_for_answers(seed: int) -> None:
    """On a slow network, the crash follows the answer, and the client finds a running member."""
    run = etcd.simulate("put a 1; crash leader; get a", seed=seed, delay_ms=80, frames=False)
    put, get = run.where("client_reply")
    assert put.time_us < run.where("crash")[0].time_us
    assert get.detail.answer == "1"


def test_a_command_adds_a_client_to_a_fork() -> None:
    """Also after a fork with checkpoints, the result is a run that its scenario repeats."""
    run = etcd.simulate(duration="3s", frames=False).fork("at 2.5s crash follower")
    fork = run.fork('put a "1 # 2"; etcdctl get a')
    assert fork.where("client_reply")[-1].detail.answer == "1 # 2"
    assert run_scenario(parse(scenario_of(fork).format()), frames=False) == fork


def test_the_default_duration_covers_the_script() -> None:
    """A run shows the end of its last fault, and the expiry of a lease."""
    assert raft.simulate("at 1s crash n1 until 5s", size=1).duration_us == 6_000_000
    assert etcd.simulate("grant 7 15; put a 1 lease 7", size=1).where("lease_expired")


def test_a_fork_keeps_or_drops_later_lines() -> None:
    """Only `at` drops lines, and only a line beyond the end prolongs the run."""
    run = raft.simulate("at 100 crash n1; at 300 crash n2", duration=400, frames=False)
    assert len(run.fork("at 200 crash n3").where("crash")) == 3
    fork = run.fork("crash n3", at=300)
    assert fork.parameters.faults == ("at 100 crash n1", "at 300 crash n3")
    assert fork.duration_us == run.duration_us
    assert run.fork("at 1s restart n1").duration_us == 2_000_000
    assert len(run.fork(duration=200).where("crash")) == 1
    with pytest.raises(SimulationError, match="before the fork"):
        run.fork("at 200 crash n3", at=300)


def test_a_store_forks_between_commands() -> None:
    """A fork of `run_commands` keeps the settings and the commands before its time."""
    run = etcd.run_commands("put a 1; put a 2", order=3)
    fork = run.fork("get a", at=run.where("ask")[1])
    assert fork == etcd.run_commands(["put a 1", "get a"], order=3)

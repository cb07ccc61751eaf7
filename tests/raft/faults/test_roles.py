"""`leader` and `follower` as names in a script."""

from pathlib import Path

import pytest

from k8sedu import raft
from k8sedu.raft.sim import run_scenario, scenario_of
from k8sedu.sim.scenario import parse
from k8sedu.trace import Trace


def actors(run: Trace, kind: str) -> list[str]:
    """Return who took the steps of a kind."""
    return [step.actor for step in run.where(kind)]


@pytest.mark.parametrize("end", [" until 1.2s", "; at 1.2s restart leader"])
def test_the_crashed_leader_restarts(end: str) -> None:
    """The same server comes back, although another one leads by then."""
    run = raft.simulate(f"at 500ms crash leader{end}", size=3, seed=7, duration="1.3s")
    first, second = actors(run, "become_leader")
    assert actors(run, "crash") == actors(run, "restart") == [first] != [second]
    assert run.where("restart")[0].time_ms == 1_200


def test_roles_in_groups_and_lists() -> None:
    """A role takes its server out of other groups, and each follower is a different one."""
    script = "at 500 partition leader | n1 n2 n3; at 500 crash follower follower"
    run = raft.simulate(script, size=3, duration=600)
    leader, others = run.where("partition")[0].detail.groups
    assert list(leader) == actors(run, "become_leader")
    assert list(others) == actors(run, "crash")


def test_a_vacant_role_is_reported() -> None:
    """Before the election, the line does nothing, and both a step and a warning say so."""
    with pytest.warns(UserWarning, match="no leader at 10 ms"):
        run = raft.simulate("at 10ms crash leader until 20", duration_ms=50)
    assert not run.where("crash")
    assert run.where("client_request")[0].detail.why == "no leader"


def test_a_leader_has_no_link_to_itself() -> None:
    """A line is refused if both ends of its link turn out to be the same server."""
    run = raft.simulate("block leader to n1", size=1, duration=500)
    assert run.where("client_request")[0].detail.why == "n1 is the leader"


def test_a_role_survives_files_and_forks(tmp_path: Path) -> None:
    """Scenarios and saved runs keep the role, and forks from checkpoints keep its `until`."""
    script = "at 900 crash leader until 1.4s"
    run = raft.simulate(script, seed=7, duration=1_500)
    assert run_scenario(parse(scenario_of(run).format())) == run
    run.save(tmp_path / "run.json")
    fork = Trace.load(tmp_path / "run.json")
    for line in ("at 400 crash leader", "at 1000 pause follower", "at 1100 resume follower"):
        fork = fork.fork(line)
        script += f"; {line}"
    assert fork == raft.simulate(script, seed=7, duration=1_500)
    assert actors(fork, "crash") == actors(fork, "become_leader")[:2]
    assert actors(fork, "restart") == actors(fork, "crash")[1:]

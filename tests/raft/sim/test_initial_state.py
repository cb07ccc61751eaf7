"""Runs and labs start from exactly the given state, and can be stored and repeated."""

import json

import pytest
from hypothesis import given, settings
from support import raft_states

from k8sedu import raft
from k8sedu.raft.situations.sheet import format_server
from k8sedu.sim.scenario import SimulationError, parse
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace


@settings(max_examples=40, deadline=None)
@given(raft_states.accepted())
def test_the_first_frame_is_the_situation(servers):
    """Names, order, logs, terms, commit indexes, leaders and crashes are those that were given."""
    exam = raft.Situation({server.name: format_server(server) for server in servers})
    nodes = raft.simulate(situation=exam, duration_ms=1)[0].frame.nodes.values()
    for server, node in zip(servers, nodes, strict=True):
        assert (node.id, tuple(row[0] for row in node.log), node.term) == server[:3]
        assert (node.status == "stopped") == server.is_down
        if not server.is_down:
            assert node.commit_index == (server.commit_index or 0)
            assert (node.role == "leader") == server.is_leader


def test_a_given_leader_repairs_figure_7():
    """Without an election, one new entry makes all seven logs equal."""
    run = raft.simulate(situation=f"{raft_states.FIGURE_7}\nat 200 request x=1", duration_ms=400)
    assert not run.where("become_candidate")
    logs = {tuple(row[0] for row in node.log) for node in run[-1].frame.nodes.values()}
    assert logs == {(1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8)}


def test_commands_of_a_sheet_are_applied():
    """`x←3` sets x, and a command that the state machine does not know changes nothing."""
    run = raft.simulate(situation=raft_states.FIGURE_8C, duration_ms=300)
    assert run[0].frame.nodes.S1.machine == {"x": "3"}
    assert run[-1].frame.nodes.S2.machine == {"x": "3", "y": "1"}
    assert run[-1].frame.nodes.S2.log[2][3] == "jmp"


@pytest.mark.parametrize("text", [raft_states.FIGURE_8C, "甲: 1 2; Server 2: 1; to: -, crashed"])
def test_a_run_is_stored_and_repeated(text, tmp_path):
    """Its scenario gives the same run, and a saved run can be forked."""
    run = raft.simulate(situation=text, duration_ms=350)
    assert raft.run_scenario(parse(raft.scenario_of(run).format())).digest() == run.digest()
    run.save(tmp_path / "run.jsonl")
    name = next(iter(run[0].frame.nodes))
    other = Trace.load(tmp_path / "run.jsonl").fork(f"at 300 crash {name}", at=0)
    assert other.where("crash")[0].actor == name


def test_the_lab_plays_figure_8d():
    """With three clicks, S5 overwrites the entry that was on a majority."""
    lab = raft.lab(situation=raft.Situation(raft_states.FIGURE_8C))
    for number, (action, name) in enumerate((("stop", "S1"), ("restart", "S5"), ("timeout", "S5"))):
        lab.act(Event(time_us=1_000 * (number + 1), step=0, action=action, shape=f"node/{name}"))
    assert [row[0] for row in lab.trace[-1].frame.nodes.S2.log] == [1, 3, 5]
    assert json.loads(lab.recipe)[2]["situation"].endswith("S5: 1 3:x←9, crashed")


@pytest.mark.parametrize("more", [{"logs": {"a": [1]}}, {"clients": 1}])
def test_a_situation_conflicts_with_other_settings(more):
    """A second set of logs, or a client with a server's name, is refused."""
    with pytest.raises(SimulationError):
        raft.simulate(situation="a: 1; c1: 1", **more)

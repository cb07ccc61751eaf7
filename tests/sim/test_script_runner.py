"""A run of Raft or etcd records what each line of its script did, and its pictures say so."""

import pickle

import pytest
from hypothesis import given, note
from hypothesis import strategies as st
from support.group_scripts import runs, simulate
from support.script_laws import check_record, check_record_lasts
from support.user_scripts import examples

from k8sedu import Say, etcd, raft
from k8sedu.etcd.views.leadership import Leadership
from k8sedu.sim.grammar import split_time
from k8sedu.stage.scenes.scene import walk

SYSTEMS = pytest.mark.parametrize("system", ["raft", "etcd"])
MOVES_TIMERS = ("timeout", "set_timer", "clock_drift")
"""Even without an effect, these lines can change when a later timer expires."""


def draw_run(data, system):
    run = data.draw(runs(system))
    note(f"seed {run.seed}: {run.parameters.faults}")
    return run


def read_final_state(run):
    """Leave out the members' decisions, which cite steps by their number."""
    frame = run[-1].frame
    return frame.without("nodes"), [node.without("decisions") for node in frame.nodes.values()]


def is_pointless(line):
    return [outcome.name for _, outcome in line.outcomes] == ["no effect"]


@SYSTEMS
@examples(12)
@given(data=st.data())
def test_each_line_has_one_record_that_lasts(system, data):
    """Files, pickles and forks from a checkpoint have the record of a fresh run."""
    run = draw_run(data, system)
    check_record(run)
    check_record_lasts(run)
    assert pickle.loads(pickle.dumps(run)).script == run.script
    if not run.where("violation"):
        end_ms = run.duration_us // 1000
        first = run.fork(f"at {end_ms // 2} heal")
        first.fork(f"at {end_ms // 2 + 5} heal")
        second = first.fork(f"at {end_ms // 2 + 9} resume n1")
        assert second.script == simulate(system, second.parameters.faults, run.seed).script


@SYSTEMS
@examples(12)
@given(data=st.data())
def test_a_line_without_effect_can_be_left_out(system, data):
    """The run without these lines ends in the same state."""
    run = draw_run(data, system)
    texts = sorted(run.parameters.faults, key=lambda text: split_time(text)[0])
    needed = [
        text
        for text, line in zip(texts, run.script, strict=True)
        if not is_pointless(line) or line.kind in (*MOVES_TIMERS, "request", "unsafe_disk")
    ]
    assert read_final_state(simulate(system, needed, run.seed)) == read_final_state(run)


@SYSTEMS
@examples(4)
@given(data=st.data())
def test_a_line_without_effect_gets_a_caption_but_no_mark(system, data):
    """The election's picture says that it had none, and etcd's time axes leave it out."""
    run = draw_run(data, system)
    frames = run.play("election").film.frames
    captions = " ".join(frame.scene.caption.en for frame in frames)
    ids = {shape.id for frame in frames for shape in walk(frame.scene.shapes)}
    ids |= {incident.id for incident in Leadership.of(run).incidents}
    for line in run.script:
        if is_pointless(line):
            assert f"“{line.text}” has no effect" in captions
        for index in (*line.idle_steps, *(line.steps if is_pointless(line) else ())):
            assert f"fault/{run[index].time_us}/{index}" not in ids


@pytest.mark.parametrize(
    ("system", "script", "outcome", "reason", "kinds"),
    [
        ("raft", "crash leader", "done", "", "crash"),
        ("raft", "crash n2; resume n2", "no effect", "crashed", ""),
        ("raft", "pause n2; restart n2", "no effect", "paused", ""),
        ("raft", "heal", "no effect", "not_cut", "heal"),
        ("raft", "isolate n2; block n1 to n2", "no effect", "already_cut", "partition"),
        ("raft", "isolate n2 until 1s; isolate n2", "done", "", "partition"),
        ("raft", "loss 0.1 until 1s; loss 0.1", "done", "", "network"),
        ("raft", "isolate n2; reconnect n1", "no effect", "not_cut_off", "heal"),
        ("raft", "crash n2; crash n2 until 1s", "done", "", ""),
        ("raft", "restart leader", "refused", "none_down", "client_request"),
        ("raft", "request x=1 to n2", "refused", "not_leader", "client_request"),
        ("raft", "crash n2 n3; x=1", "waiting", "uncommitted", "client_request"),
        ("raft", "isolate n1; request x=1 to n1", "no effect", "overwritten", "client_request"),
        ("raft", "slow_disk n1 takes 120; x=1; x=2", "done", "", "client_request"),
        ("raft", "transfer n2", "done", "", "transfer_leadership"),
        ("raft", "crash n2; transfer n2", "refused", "transfer_abandoned", "transfer_leadership"),
        ("raft", "drop_next heartbeat from n1 to n2", "done", "", "message_lost"),
        ("raft", "drop_next heartbeat from n2 to n1", "waiting", "no_message_yet", ""),
        ("etcd", "put a 1", "done", "", "client_request put client_reply"),
        ("etcd", "n2: put a 1", "done", "", "client_request put"),
        (
            "etcd",
            "delete a",
            "no effect",
            "no_such_key",
            "client_request delete_range client_reply",
        ),
        ("etcd", "get a at 9", "refused", "error", "client_request client_reply"),
        ("etcd", "crash n2 n3; put a 1", "waiting", "abandoned", "client_request client_gives_up"),
        ("etcd", "c2: get a; pause c2; c2: get a", "waiting", "paused", ""),
        (
            "etcd",
            "c2: get a; pause c2 until 2s; c2: get a",
            "done",
            "",
            "client_request client_reply",
        ),
        ("etcd", "watch a", "done", "", "watch_created"),
        ("etcd", "leave 7", "no effect", "not_kept", ""),
    ],
)
def test_the_outcome_and_steps_of_the_last_line(system, script, outcome, reason, kinds):
    """n1 leads when the script begins."""
    run = simulate(system, f"at 0 timeout n1; {script}")
    line = run.script[-1]
    assert (line.outcome, line.reason) == (outcome, reason)
    assert [run[index].kind for index in line.steps] == kinds.split()


def test_the_table_has_resolved_targets_and_the_time_of_the_outcome():
    """A write is done when it is committed, and `until` belongs to its line."""
    run = simulate("raft", "at 0 timeout n2; x=1; crash leader until 1s; resume n3")
    table = run.to_dataframe("script")
    assert table.targets.tolist() == [("n2",), ("n2", "x"), ("n2",), ("n3",)]
    assert table.outcome_ms[1] == run.where("commit", index=2)[0].time_ms
    assert [run[index].kind for index in table.steps[2]] == ["crash", "restart"]
    assert table.says[3] == "n3 is already running"
    assert raft.simulate(duration="10ms").to_dataframe("script").columns.equals(table.columns)


def test_a_store_records_its_commands():
    """They are refused or have no effect, as in a cluster."""
    run = etcd.run_commands("put a 1; delete b; get a at 9")
    assert run.to_dataframe("script").outcome.tolist() == ["done", "no effect", "refused"]
    check_record_lasts(run)


def test_a_walkthrough_tells_simultaneous_lines_apart():
    """Both lines have a step of the same kind at the same time."""
    run = simulate("raft", "at 0 timeout n3; at 90 crash follower; at 90 crash leader")
    film = run.walkthrough([Say("{actor} stops.", at="crash leader")]).film
    assert film.frames[-1].scene.caption.en == "n3 stops."


@pytest.mark.parametrize(
    ("script", "links"),
    [
        ("isolate n2; isolate n1; reconnect n1", [("n1", "n3")]),
        ("isolate n2; reconnect n1", [("n1", "n3")]),
        ("isolate n1; isolate n2; isolate n3; reconnect n1", []),
        ("isolate n1; isolate n2; isolate n3; reconnect n1 n3", [("n1", "n3")]),
    ],
)
def test_reconnect_joins_no_server_that_is_isolated(script, links):
    """The order of the names does not decide."""
    assert list(simulate("raft", script).to_networkx().edges) == links


def test_the_sides_in_a_caption_come_from_the_links():
    """The second partition adds to the first."""
    run = raft.simulate("at 1s partition n1 n2; at 2s partition n1 n2 n3 | n4 n5")
    captions = " ".join(run.play(start="1999ms", end="2001ms").captions().values())
    assert "n1 n2 | n3 | n4 n5. No side has a quorum" in captions

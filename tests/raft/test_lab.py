import pytest
from support.picture_laws import said

from k8sedu import raft
from k8sedu.errors import K8sEduError
from k8sedu.raft.lab import (
    FAULTS,
    KINDS_OF_ACTIONS,
    SETTINGS,
    Laboratory,
    SceneNameError,
    lab,
    scene,
    scenes,
)
from k8sedu.raft.sim import run_scenario
from k8sedu.raft.views.election.menus import MENUS
from k8sedu.sim.scenario import parse
from k8sedu.stage.animation.document import Button, Choice
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace


def do(
    laboratory: Laboratory,
    what: str,
    shape: str | None = None,
    *,
    at_ms: float = 700,
    value: object = None,
) -> Trace:
    """Perform a user's action, and return the run before it."""
    before = laboratory.trace
    is_control = shape is None
    control, action = (what, None) if is_control else (None, what)
    laboratory.act(
        Event(round(at_ms * 1000), 0, action=action, shape=shape, control=control, value=value)
    )  # type: ignore[arg-type]
    return before


@pytest.fixture
def laboratory() -> Laboratory:
    """Return a laboratory with five servers, in which n5 is leader at the time of the actions."""
    return raft.lab(size=5, seed=7)


def leader_at(laboratory: Laboratory, time_ms: float) -> str:
    """Return the leader at a given time."""
    frame = laboratory.trace.at_ms(time_ms).frame
    assert frame is not None
    return next(
        name for name, node in frame.nodes.items() if node.role == "leader" and node.status == "up"
    )


def test_a_stopped_leader_is_replaced_and_the_past_stays(laboratory: Laboratory) -> None:
    """Stopping the leader changes nothing before that time, and afterwards a different server
    becomes leader.
    """
    leader = leader_at(laboratory, 700)
    before = do(laboratory, "stop", f"node/{leader}")
    now = laboratory.trace
    fork = before.fork_point(now)
    assert now[fork].kind == "crash"
    assert now[fork].time_us == 700_000
    assert all(step.time_us <= 700_000 for step in before[:fork])
    assert leader_at(laboratory, 2_900) != leader


def test_there_is_always_a_future(laboratory: Laboratory) -> None:
    """After an action near the end, the run continues for at least two more seconds."""
    do(laboratory, "pause", "node/n1", at_ms=2_990)
    assert laboratory.trace.duration_us >= 4_990_000


def test_actions_add_up_and_can_be_taken_back(laboratory: Laboratory) -> None:
    """Each action keeps the earlier ones; undo removes them one by one, down to the first run."""
    runs = [
        do(laboratory, "stop", "node/n1", at_ms=600),
        do(laboratory, "stop", "node/n2", at_ms=800),
        do(laboratory, "heal", at_ms=900),
    ]
    assert [step.actor for step in laboratory.trace.where("crash")] == ["n1", "n2"]
    for run in reversed(runs):
        do(laboratory, "undo")
        assert laboratory.trace is run
    do(laboratory, "undo")
    assert laboratory.trace is runs[0]


def test_an_action_in_the_past_replaces_the_future(laboratory: Laboratory) -> None:
    """An action in the past removes all later ones."""
    do(laboratory, "stop", "node/n1", at_ms=900)
    do(laboratory, "stop", "node/n2", at_ms=500)
    assert [step.actor for step in laboratory.trace.where("crash")] == ["n2"]


@pytest.fixture(scope="module")
def requested() -> Trace:
    """Return a run with one request."""
    laboratory = raft.lab(size=5, seed=7)
    do(laboratory, "request", at_ms=700)
    return laboratory.trace


@pytest.mark.parametrize(
    "action",
    sorted(
        {action.name for menu in MENUS.values() for action in menu} - {"why"} | {*KINDS_OF_ACTIONS}
    ),
)
def test_every_line_of_every_menu_does_something(requested: Trace, action: str) -> None:
    """Each menu item adds a fault to the plan, and the run succeeds."""
    laboratory = lab(trace=requested)
    number = next(iter(laboratory.trace.at_ms(700.5).frame.messages))  # type: ignore[union-attr]
    do(
        laboratory,
        action,
        f"message/{number}" if action in ("drop", "delay_message") else "node/n2",
        at_ms=700.5,
    )
    assert len(laboratory.trace.parameters.faults) == 2
    assert not laboratory.trace.where("violation")


def test_a_dropped_message_never_arrives(laboratory: Laboratory) -> None:
    """Only the selected message is lost."""
    do(laboratory, "request", at_ms=700)
    number = int(next(iter(laboratory.trace.at_ms(700.2).frame.messages)))  # type: ignore[union-attr]
    assert not laboratory.trace.where("message_dropped")
    do(laboratory, "drop", f"message/{number}", at_ms=700.2)
    assert [step.detail.message for step in laboratory.trace.where("message_dropped")] == [number]


def test_requests_are_counted_on(laboratory: Laboratory) -> None:
    """Each request writes a different value, so that they can be distinguished in the logs."""
    do(laboratory, "request", at_ms=600)
    do(laboratory, "request", at_ms=700)
    assert [step.detail.command for step in laboratory.trace.where("client_request")] == [
        "x=1",
        "x=2",
    ]


def test_servers_join_learn_and_leave() -> None:
    """A server outside the group can become a learner, then a voter, and leave again."""
    laboratory = lab(size=3, seed=4, spares=1)
    for at_ms, action in ((600, "add_learner"), (900, "add_voter"), (1_300, "remove")):
        do(laboratory, action, "node/n4", at_ms=at_ms)
    states = [laboratory.trace.at_ms(time_ms).frame.nodes.n1 for time_ms in (890, 1_290, 1_900)]  # type: ignore[union-attr]
    assert [("n4" in node.learners, "n4" in node.voters) for node in states] == [
        (True, False),
        (False, True),
        (False, False),
    ]


@pytest.mark.parametrize(
    ("control", "value", "read"),
    [
        ("size", 3, lambda p: p.size),
        ("spares", 2, lambda p: p.spares),
        ("delay", 20, lambda p: p.network.delay_ms[1]),
        ("pre_vote", True, lambda p: p.config.pre_vote),
        ("check_quorum", True, lambda p: p.config.check_quorum),
        ("clients", True, lambda p: p.clients.count > 0),
    ],
)
def test_settings_hold_from_the_beginning(
    laboratory: Laboratory, control: str, value: object, read: object
) -> None:
    """Changing a setting restarts the run with the same seed, and the control shows the new
    value.
    """
    do(laboratory, control, value=value)
    assert read(laboratory.trace.parameters) == value  # type: ignore[operator]
    assert laboratory.trace.seed == 7
    shown = {shown.id: shown for shown in laboratory.film.controls}
    assert shown[control].value == value  # type: ignore[union-attr]


def test_a_smaller_group_forgets_faults_of_servers_that_are_gone(laboratory: Laboratory) -> None:
    """A plan that contains n5 still runs with three servers."""
    do(laboratory, "stop", "node/n5")
    do(laboratory, "stop", "node/n1", at_ms=800)
    do(laboratory, "size", value=3)
    assert laboratory.trace.parameters.faults == ("at 800 crash n1",)


def test_loss_begins_now(laboratory: Laboratory) -> None:
    """The slider for message loss adds a fault at the current time, so earlier messages are not
    affected.
    """
    before = do(laboratory, "loss", value=40)
    assert before.fork_point(laboratory.trace) > before.at_ms(690).index
    assert any(step.time_us > 700_000 for step in laboratory.trace.where("message_lost"))
    assert {control.id: control for control in laboratory.film.controls}["loss"].value == 40  # type: ignore[union-attr]


def test_another_seed_and_a_longer_run(laboratory: Laboratory) -> None:
    """A new seed runs the same plan again; a longer duration continues the run."""
    before = do(laboratory, "longer")
    assert before.fork_point(laboratory.trace) >= len(before) - 1
    do(laboratory, "seed")
    assert laboratory.trace.seed == 8


def test_the_copied_scenario_is_the_run(laboratory: Laboratory) -> None:
    """The text from "copy scenario" gives a run with the same digest, after any actions."""
    do(laboratory, "isolate", "node/n5")
    do(laboratory, "clients", value=True)
    assert run_scenario(parse(laboratory.film.source)).digest() == laboratory.trace.digest()


@pytest.mark.parametrize("name", list(scenes()))
def test_every_ready_scene_plays_and_keeps_the_promises(name: str) -> None:
    """Each scene runs, has a title in both languages, elects a leader in time, and violates no
    invariant.
    """
    trace, title = scene(name)
    assert title.en != title.zh
    assert trace.where("become_leader")
    assert not trace.where("violation")
    assert Laboratory(trace, title=title).film.title == title


def test_scenes_can_be_chosen_and_left(laboratory: Laboratory) -> None:
    """The list of scenes is a control; choosing one shows it, and undo restores the previous
    run.
    """
    choice = next(control for control in laboratory.film.controls if isinstance(control, Choice))
    assert {name for name, _ in choice.options} == {"free", *scenes()}
    laboratory.step = 5
    before = do(laboratory, "scene", value="figure-8")
    assert laboratory.step == 0
    assert laboratory.trace.digest() == scene("figure-8")[0].digest()
    do(laboratory, "undo")
    assert laboratory.trace is before


def test_an_unknown_scene_is_refused() -> None:
    """The error lists the existing scenes."""
    with pytest.raises(SceneNameError, match="figure-8"):
        lab(scenario="figure-9")


def test_a_laboratory_opens_on_any_run() -> None:
    """A laboratory can continue the user's own run, or a saved one."""
    trace = raft.simulate(size=4, seed=2, duration_ms=900)
    laboratory = lab(trace=trace)
    do(laboratory, "stop", "node/n1", at_ms=500)
    assert trace.fork_point(laboratory.trace) > 0


def test_every_control_is_known(laboratory: Laboratory) -> None:
    """Every button and slider has an action."""
    known = {*FAULTS, *SETTINGS, "scene", "undo", "script"}
    assert {control.id for control in laboratory.film.controls} <= known
    assert {"spread", "align", "heal", "seed"} <= {
        control.id for control in laboratory.film.controls if isinstance(control, Button)
    }
    used = {
        shape.menu for frame in laboratory.film.frames for shape in frame.scene.shapes if shape.menu
    }
    assert used <= MENUS.keys()


def paused_at(laboratory: Laboratory):
    """Return the frame at which the lab pauses after its last action."""
    assert laboratory.film.plays
    return laboratory.film.frames[laboratory.film.until]


def test_the_lab_plays_on_to_the_consequence(laboratory: Laboratory) -> None:
    """Stopping the leader plays up to the next one, a request up to its last commit, and a restart
    until the server hears its leader. Without a quorum, the lab shows a failed election.
    """
    do(laboratory, "stop_leader", at_ms=500)
    assert [step.actor for step in laboratory.trace.where("crash")] == ["n5"]
    assert paused_at(laboratory).time_us == laboratory.trace.where("become_leader")[1].time_us
    do(laboratory, "request", at_ms=900)
    assert paused_at(laboratory).time_us == laboratory.trace.where("commit")[-1].time_us
    do(laboratory, "restart_all", at_ms=1_100)
    assert paused_at(laboratory).actor == "n5"
    assert said(paused_at(laboratory))["switch/n5/role"] == "follower"
    for at_ms in (1_300, 1_900, 2_500):
        do(laboratory, "stop_leader", at_ms=at_ms)
    assert paused_at(laboratory).scene.title.en == "No quorum: only 2 of 5 servers are running"
    assert laboratory.trace.where("become_candidate")[-1].time_us > 2_500_000


def test_before_the_first_election_the_button_stops_its_winner(laboratory: Laboratory) -> None:
    """The button works as soon as the lab opens; without any leader to come, it says so."""
    do(laboratory, "stop_leader", at_ms=0)
    first, second = laboratory.trace.where("become_leader")
    assert laboratory.trace.where("crash")[0].actor == first.actor
    assert paused_at(laboratory).time_us == second.time_us
    alone = lab(size=1, duration_ms=400, faults=["at 1 crash n1"])
    with pytest.raises(K8sEduError, match="no leader to crash"):
        alone.on_action(Event(5_000, 0, control="stop_leader"))


def test_a_server_that_is_cut_off_can_be_reconnected_alone(laboratory: Laboratory) -> None:
    """The same menu has the reverse action, which leaves other isolated servers as they are."""
    do(laboratory, "isolate", "node/n1", at_ms=500)
    do(laboratory, "isolate", "node/n2", at_ms=510)
    menu = laboratory.film.menus[laboratory.film.frame_at(520_000).scene.find("node/n1").menu]
    assert {"reconnect", "isolate"} & {action.name for action in menu} == {"reconnect"}
    do(laboratory, "reconnect", "node/n1", at_ms=520)
    blocked = laboratory.trace[-1].frame.blocked
    assert len(blocked) == 8
    assert all("n2" in link for link in blocked)


def test_a_click_on_a_lane_stops_and_starts_its_server(laboratory: Laboratory) -> None:
    """The name at a lane has one action without a label, which depends on the server's state."""
    laboratory.show_parts()
    for at_ms, kind in ((500, "crash"), (600, "restart")):
        switch = laboratory.film.frame_at(at_ms * 1000).scene.find("switch/n2")
        (action,) = laboratory.film.menus[switch.menu]
        assert not action.label
        do(laboratory, action.name, switch.id, at_ms=at_ms)
        assert [step.actor for step in laboratory.trace.where(kind)] == ["n2"]


def test_dropped_actions_are_announced(laboratory: Laboratory) -> None:
    """An action in the past says how many later ones it replaces."""
    do(laboratory, "stop", "node/n1", at_ms=900)
    assert not laboratory.film.notice
    do(laboratory, "stop", "node/n2", at_ms=500)
    assert "1 later action" in laboratory.film.notice.en


def test_new_timeouts_play_the_last_crash_again(laboratory: Laboratory) -> None:
    """The range sets both ends; a value that is no range is refused in one sentence."""
    do(laboratory, "stop", "node/n1", at_ms=900)
    do(laboratory, "timeouts", value="200 210")
    config = laboratory.trace.parameters.config
    assert (config.election_ticks_min, config.election_ticks_max) == (200, 210)
    assert laboratory.film.frames[laboratory.film.start].kind == "crash"
    with pytest.raises(K8sEduError, match="expected two times"):
        laboratory.on_action(Event(0, 0, control="timeouts", value="soon"))


def test_a_scenario_says_how_many_actions_it_replaces() -> None:
    """The faults with which the lab was opened are not the reader's."""
    laboratory = lab(size=3, duration_ms=300, faults=["at 10 timeout n1"])
    laboratory.act(Event(100_000, 0, control="stop_leader"))
    laboratory.press("scene", value="split-vote")
    assert laboratory.film.notice.en.startswith("This replaced 1 later action.")


def test_a_leader_that_is_stopped_at_its_win_is_heard_first() -> None:
    """Otherwise, its crown and its crash would be one mark in the lanes."""
    laboratory = lab(duration_ms=300)
    won = laboratory.trace.where("become_leader")[0]
    laboratory.act(Event(won.time_us, 0, control="stop_leader"))
    crash = laboratory.trace.where("crash")[0]
    assert (crash.actor, crash.time_ms) == (won.actor, round(won.time_ms) + 25)


def test_an_action_at_an_election_plays_on_to_its_own_consequence() -> None:
    """The election at which the lab has paused is not the result of the next action."""
    laboratory = lab()
    reached = []
    for control in ("stop_leader", "request", "stop_leader"):
        before_us = laboratory.now_us
        laboratory.press(control)
        laboratory.step = laboratory.pause_step
        assert laboratory.now_us > before_us
        reached.append(laboratory.trace.at(laboratory.now_us).frame)
    assert len(laboratory.on_screen().trace.where("become_leader")) == 3
    assert max(node.commit_index for node in reached[1].nodes.values()) == 3


def test_an_action_at_a_commit_plays_past_that_commit() -> None:
    """Otherwise the picture would still show the servers that the reader has crashed."""
    laboratory = lab()
    laboratory.stand_at("600ms")
    laboratory.type("put x 1")
    laboratory.type("crash n3 n4 n5")
    assert len(laboratory.on_screen().trace.where("crash")) == 3


def test_survivors_that_are_cut_apart_are_not_enough() -> None:
    """A quorum has to be connected, too."""
    laboratory = lab(size=3)
    laboratory.type("at 500ms isolate n1; at 510ms crash n2")
    explanation = str(laboratory.trace.explain("n2"))
    assert "2 of 3 servers are running, but none reaches a quorum" in explanation

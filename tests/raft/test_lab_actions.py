"""Tests for the faults and settings behind the controls of the Raft lab, without drawing."""

import pytest

from k8sedu import raft
from k8sedu.raft.lab import FAULTS, SETTINGS, ActionError, last_loss, rerun_with_settings
from k8sedu.sim import faults as make
from k8sedu.stage.widgets.explore import Event

PLAN = [
    make.timeout("n2", at_ms=1),
    make.request("x=1", at_ms=100),
    make.partition([["n4"], ["n5"]], at_ms=150),
    make.crash("n1", at_ms=200),
    make.pause("n3", at_ms=200),
    make.loss(0.5, at_ms=210),
    make.loss(0.25, at_ms=220),
]
OTHERS = ("n1", "n2", "n3", "n4")


@pytest.fixture(scope="module")
def run():
    return raft.simulate(size=5, seed=7, duration_ms=240, faults=PLAN)


@pytest.mark.parametrize(
    ("action", "target", "fault"),
    [
        ("stop", "n3", make.crash("n3", at_ms=120)),
        ("stop_leader", "", make.crash("n2", at_ms=120)),
        ("isolate", "n3", make.partition([["n3"]], at_ms=120)),
        ("request", "n3", make.request("x=2", node="n3", at_ms=120)),
        ("drop", "9", make.drop(9, at_ms=120)),
        ("delay_message", "9", make.delay_message(9, by_ms=20, at_ms=120)),
        ("spread", "", make.spread_timers(at_ms=120)),
        ("align", "", make.align_timers(at_ms=120)),
        ("loss", "", make.loss(0.3, at_ms=120)),
    ],
)
def test_an_action_adds_its_fault_at_the_time_on_screen(run, action, target, fault):
    """Requests are numbered, and the slider of the loss is in percent."""
    event = Event(120_000, 0, action, f"node/{target}", value=30)
    assert list(run.lab().make_faults(event)) == [fault]


def test_only_stopped_servers_restart(run):
    """A paused one does not."""
    assert FAULTS["restart_all"](run, "", 205, None) == [make.restart("n1", at_ms=205)]
    with pytest.raises(ActionError, match="no server is down"):
        FAULTS["restart_all"](run, "", 199, None)


def test_reconnecting_a_server_leaves_the_other_isolated(run):
    """The network is healed, and then split again."""
    expected = [make.heal(at_ms=160), make.partition([["n5"]], at_ms=160)]
    assert FAULTS["reconnect"](run, "n4", 160, None) == expected


def test_a_new_leader_is_stopped_after_its_first_heartbeats(run):
    """A click during the election waits for the winner."""
    win = run.where("become_leader")[0]
    for now_ms in (0, win.time_ms):
        (fault,) = FAULTS["stop_leader"](run, "", now_ms, None)
        assert fault.arguments.node == "n2"
        assert fault.at_us > win.time_us + 20_000


def test_the_heartbeat_is_half_of_the_shortest_timeout(run):
    """The ends of the range may come in either order."""
    config = SETTINGS["timeouts"](run, "500 200")["config"]
    assert (config.election_ticks_min, config.election_ticks_max) == (200, 500)
    assert config.heartbeat_ticks == 100


@pytest.mark.parametrize("is_on", [False, True])
def test_each_switch_sets_its_own_option(run, is_on):
    """It works in both directions."""
    assert SETTINGS["pre_vote"](run, is_on)["config"].pre_vote is is_on
    assert SETTINGS["check_quorum"](run, is_on)["config"].check_quorum is is_on


def test_a_smaller_group_keeps_the_faults_of_its_own_servers(run):
    """The slider shows the last loss of the plan."""
    smaller = rerun_with_settings(run, size=4)
    expected = [fault.format() for fault in PLAN if fault.kind != "partition"]
    assert list(smaller.parameters.faults) == expected
    assert last_loss(smaller) == 0.25

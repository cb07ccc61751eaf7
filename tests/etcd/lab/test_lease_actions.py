"""Tests for the faults that each button of the lease lab adds. They all look at one run."""

import pytest

from k8sedu import etcd
from k8sedu.etcd.lab.lease_actions import (
    ACTIONS,
    CrashMarkers,
    LaboratoryError,
    actions_in,
    consequence,
    horizon_us,
    make_lease_action,
)
from k8sedu.etcd.lab.leases import simulate_lease_plan
from k8sedu.sim.faults import crash, restart

PLAN = (
    'at 500 request "grant 1 2" to c1',
    'at 520 request "grant 2 4" to c2',
    'at 700 request "put /a/x up lease 1" to c1',
    'at 700 request "put /b/x up lease 2" to c2',
    'at 700 request "put /b/y up lease 2" to c2',
    'at 900 request "keep 2" to c2',
    "at 1500 crash c1",
    "at 4000 crash n3",
)


@pytest.fixture(scope="module")
def lab():
    return etcd.lease_lab(trace=simulate_lease_plan(PLAN, seed=1))


def click(lab, at_ms, name=""):
    picks = {"client": "c2", "ttl_s": 9}
    return make_lease_action(at_ms * 1000, lab.history.run.view.film.reading.moments, name, picks)


def faults_of(lab, action, name, at_ms):
    return [fault.format() for fault in ACTIONS[action](click(lab, at_ms, name))]


@pytest.mark.parametrize(
    ("action", "name", "at_ms", "fault"),
    [
        ("stop_leader", "", 1200, "crash n1"),
        ("stop_member", "n2", 1200, "crash n2"),
        ("restart_members", "", 4000, "restart n3"),
        ("kill_client", "", 1200, "crash c2"),
        ("kill_client", "c1", 1200, "crash c1"),
        ("restart_client", "c1", 2000, 'request "keep 1" to c1'),
        ("attach_key", "", 1200, 'request "put /b/key-3 up lease 2" to c2'),
        ("detach_key", "2", 1200, 'request "put /b/y up" to c2'),
        ("start_renewing", "1", 1200, 'request "keep 1" to c1'),
        ("stop_renewing", "2", 2000, 'request "leave 2" to c2'),
        ("revoke_lease", "1", 1200, 'request "revoke 1" to c1'),
        ("revoke_lease", "1", 2000, 'request "revoke 1" to c2'),
    ],
)
def test_an_action_applies_to_what_was_clicked_or_chosen(lab, action, name, at_ms, fault):
    """The lease's own client sends the request, unless it has crashed."""
    assert faults_of(lab, action, name, at_ms)[-1] == f"at {at_ms} {fault}"


@pytest.mark.parametrize(
    ("action", "name", "at_ms", "reason"),
    [
        ("stop_leader", "", 100, "no leader"),
        ("restart_members", "n2", 4000, "no member is down"),
        ("grant_lease", "c1", 2000, "c1 is down"),
        ("restart_client", "c2", 2000, "c2 is running"),
        ("stop_renewing", "1", 1200, "no client is renewing"),
        ("stop_renewing", "1", 2000, "no client is renewing"),
        ("revoke_lease", "1", 5000, "no lease 1"),
    ],
)
def test_an_impossible_action_is_refused(lab, action, name, at_ms, reason):
    """The state at the time of the click decides."""
    with pytest.raises(LaboratoryError, match=reason):
        faults_of(lab, action, name, at_ms)


def test_a_client_that_returns_too_late_registers_again(lab):
    """It asks the leader for the same lease, and attaches the same key."""
    assert faults_of(lab, "restart_client", "c1", 5000) == [
        "at 5000 restart c1",
        'at 5000 request "use n1" to c1',
        'at 5000 request "grant 1 2" to c1',
        'at 5000 request "put /a/x up lease 1" to c1',
        'at 5300 request "keep 1" to c1',
    ]


def test_a_new_lease_has_the_next_number_and_the_chosen_ttl(lab):
    """Its requests count as one action."""
    faults = ACTIONS["grant_lease"](click(lab, 5000))
    assert faults[1].format() == 'at 5000 request "grant 3 9" to c2'
    assert actions_in(faults) == 1
    assert actions_in([crash("n1", at_ms=5301), *faults]) == 2


def test_the_lab_plays_until_a_lease_could_expire(lab):
    """That takes the longest TTL and a margin, which is longer if there is an election."""
    now = click(lab, 1200).now
    actions = ("attach_key", "revoke_lease", "kill_client", "stop_leader")
    assert [horizon_us(action, now) for action in actions] == [0, 0, 6_000_000, 9_000_000]
    frames = lab.film.frames
    assert frames[consequence(lab.film, "kill_client", 1_500_000)].kind == "lease_revoke"
    assert consequence(lab.film, "stop_member", 4_000_000) == len(frames) - 1
    assert frames[consequence(lab.film, "start_renewing", 900_000)].time_us >= 3_900_000


def test_a_crash_moves_only_up_to_the_restart_of_its_node():
    """It may pass the faults of other nodes, which stay in the plan."""
    others = [crash("n2", at_ms=2000), restart("n1", at_ms=3000)]
    markers = CrashMarkers([crash("n1", at_ms=1000), *others])
    assert markers.move_crash("move/n1/0", 2500) == (999_999, [crash("n1", at_ms=2500), *others])
    assert markers.move_crash("move/n1/0", 500) == (499_999, [crash("n1", at_ms=500), *others])
    with pytest.raises(LaboratoryError, match="between its restarts"):
        markers.move_crash("move/n1/0", 3000)

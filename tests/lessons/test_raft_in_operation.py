"""The tasks of the lesson on operating Raft reject wrong answers and accept other right ones."""

import pytest


def clicks(lab: str, *actions: str) -> str:
    """Return code that clicks "SERVER ACTION" in a lab, and watches each consequence."""
    return "\n".join(
        f'{lab}.click("node/{server}", "{action}")\n{lab}.stand_at({lab}.now_us + 100_000)'
        for server, action in map(str.split, actions)
    )


@pytest.mark.parametrize(
    ("timeouts", "case"),
    [("70 140", "unstable"), ("150 160", "slow"), ("550 600", "slow"), ("130 400", "")],
)
def test_a_timeout_must_give_a_stable_leader_and_a_quick_failover(attempt, timeouts, case):
    """A range can be too short, too narrow or too long, and the reply names the student's."""
    outcome = attempt("tune", f'far.press("timeouts", value="{timeouts}")')
    assert (outcome.is_done, outcome.case) == (not case, case)
    assert timeouts.replace(" ", "\N{EN DASH}") in outcome.reply


@pytest.mark.parametrize(
    ("actions", "is_done", "case"),
    [
        (("n4 join", "n2 leave"), False, "risky"),
        (("n4 learn", "n2 leave"), False, ""),
        (("n2 reconnect",), False, "repaired"),
        (("n2 leave", "n4 join"), True, ""),
        (("n4 learn", "n4 join", "n2 leave"), True, ""),
    ],
    ids=["add first", "never promote", "reconnect", "remove first", "promote first"],
)
def test_a_replacement_may_not_put_the_quorum_at_risk(attempt, actions, is_done, case):
    """The same final members pass or fail, depending on the configurations on the way."""
    outcome = attempt("replace", clicks("swap", *actions))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("actions", "case"),
    [
        (("n1 snapshot",), ""),
        (("n2 stop", "n1 request", "n3 snapshot", "n2 restart"), "whole"),
        (("n2 stop", "n1 request", "n1 snapshot"), "waits"),
    ],
    ids=["no follower is behind", "a follower compacts", "the follower stays down"],
)
def test_taking_a_snapshot_does_not_send_it(attempt, actions, case):
    """The leader sends its snapshot only to a follower that needs discarded entries."""
    outcome = attempt("install", clicks("behind", *actions))
    assert (outcome.is_done, outcome.case) == (False, case)


def test_any_follower_may_receive_the_snapshot(attempt):
    """The reply names the follower of the student's run."""
    outcome = attempt(
        "install", clicks("behind", "n3 stop", "n1 request", "n1 snapshot", "n3 restart")
    )
    assert outcome.is_done
    assert outcome.reply.startswith("n3 needed")

"""Tests for the tasks of the lesson watch_and_txn, with wrong and unusual answers."""

import pytest


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("etcdctl watch /config --rev=4", False, "twice"),
        ("etcdctl watch /config --rev=6", False, "missed"),
        ("etcdctl watch /config", False, "missed"),
        ("etcdctl get /config", False, "other"),
        ("watch /config from 5", True, ""),
    ],
)
def test_the_task_start(attempt, answer, is_done, case):
    """A watch includes its starting revision."""
    outcome = attempt("start-task", f"watch = {answer!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("etcdctl put /tickets 9", False, ""),
        ("txn if mod /tickets = 1 then put /tickets 9", False, "never"),
        ("txn if value /tickets != 9 then put /tickets 9", False, "later"),
        ('value("/tickets") = "10"\n\nput /tickets 9', True, ""),
    ],
)
def test_the_task_sell(attempt, answer, is_done, case):
    """The write must fail after any other sale."""
    outcome = attempt("sell-task", f"sell = {answer!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("condition", "result"),
    [
        ("mod /tickets = 2", (False, "lost")),
        ("mod /reserve = 3", (False, "lost")),
        ("mod /tickets = 3 and mod /reserve = 3", (False, "")),
        ("value /reserve = 5 and mod /tickets < 4", (True, "")),
    ],
)
def test_a_move_checks_both_keys(attempt, condition, result):
    """A sale from either key must stop the move."""
    answer = f"txn if {condition} then put /reserve 4 and put /tickets 11"
    assert attempt("move-task", f"move = {answer!r}")[:2] == result


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        ("polling", {"never sees v2": "v2 · revision 3; v3 · revision 4"}),
        ("watching", {"both changes": "/config = v2; /config = v3"}),
        ("swap", {"Both read 5": "5 · revision 3", "writes nothing": "it is revision 4"}),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The values and revisions in the sentences are those of the run."""
    assert attempt.find_missing(step, claims) == []

"""Tests for the tasks of the lesson wal_and_snapshot, with wrong and unusual answers."""

import pytest


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("append 1 3", False, ""),
        ("append 1 3 put a 1\ntear 21", False, "other"),
        ("tear 12\nrepair", True, ""),
    ],
)
def test_the_task_power(attempt, answer, is_done, case):
    """The second entry has to be torn, at any byte."""
    outcome = attempt("power-task", f"story += {answer!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("life += 'append 2 4 put a 1'", False, ""),
        ("life += 'append 1 2 put a 1'", False, ""),
        ("life = 'append 1 1\\nappend 2 2'", False, "edited"),
        ("life += 'append 2 2\\nappend 2 3 put a 1'", True, ""),
    ],
)
def test_the_task_replaced(attempt, answer, is_done, case):
    """The check reads the log as a restarting member does."""
    outcome = attempt("replaced-task", answer)
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


def cut_power(time: str) -> str:
    """Return the code that sends a write, and cuts the power at a time."""
    return f"power.press('write'); power.stand_at({time!r}); power.press('power_failure')"


RESTART = "; power.wait(1); power.press('restart_members'); power.wait(3)"
UNANSWERED = "power.type('block n1 to c1'); power.press('write'); "


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("power.press('power_failure')" + RESTART, False, ""),
        ("power.press('write'); power.wait(1)", False, "answered"),
        ("power.type('block n1 to c1; c1: put a 1'); power.stand_at('1500ms')", False, "waiting"),
        (
            "power.type('block n1 to n2; block n1 to n3'); power.press('write'); power.wait(0.5)",
            False,
            "pending",
        ),
        (cut_power("1005ms") + RESTART, False, "lost"),
        (cut_power("1019ms") + RESTART, False, "late"),
        (cut_power("1017ms"), False, "down"),
        (cut_power("1017ms") + RESTART, True, ""),
        (
            "power.type('c1: put a 1'); power.stand_at('1005ms'); power.type('crash n1'); power.wait(4)",
            True,
            "",
        ),
    ],
)
def test_the_task_silent(attempt, answer, is_done, case):
    """A member must apply the write, and its client must stop waiting without an OK."""
    outcome = attempt("silent-task", answer)
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("buttons", "is_done", "case"),
    [
        ("write write", False, ""),
        ("write write restart_members", False, "soon"),
        ("snapshot write restart_members write", False, "soon"),
        ("write write snapshot restart_members", False, "sent"),
        ("write snapshot write restart_members", False, "sent"),
        ("snapshot write write", False, "behind"),
        ("snapshot write write write restart_members snapshot", True, ""),
    ],
)
def test_the_task_order(attempt, buttons, is_done, case):
    """The snapshot must not cover an entry that n2 lacks."""
    presses = (f"lagging.press({button!r}); lagging.wait(0.6)" for button in buttons.split())
    outcome = attempt("order-task", "; ".join(presses))
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("ending", "fate"),
    [("power.wait(3)", "timed out"), ("power.wait(0.5); power.type('crash c1')", "crashed")],
)
def test_a_write_can_stay_silent_with_the_power_on(attempt, ending, fate):
    """The praise says what has happened to the client."""
    outcome = attempt("silent-task", UNANSWERED + ending)
    assert outcome.is_done
    assert f"but c1 {fate}" in outcome.reply


@pytest.mark.parametrize(
    ("buttons", "line", "covered", "leader"),
    [
        ("snapshot write write", "", "only entries that n2 already had", "n1"),
        ("write write snapshot", "transfer to n3", "entries that n2 lacked", "n3"),
    ],
)
def test_the_praise_names_the_source_of_the_entries(attempt, buttons, line, covered, leader):
    """Another leader, which has taken no snapshot, is a solution, too."""
    presses = [f"lagging.press({button!r})" for button in buttons.split()]
    actions = [*presses, f"lagging.type({line!r})", "lagging.press('restart_members')"]
    outcome = attempt("order-task", "; ".join(f"{action}; lagging.wait(0.6)" for action in actions))
    assert outcome.is_done
    assert f"covered {covered}. The leader, {leader}," in outcome.reply

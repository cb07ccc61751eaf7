"""The tasks of the lesson on clocks, snapshots and mutual exclusion accept only what works."""

import pytest

INSIDE = 'self.state == "inside"'
START = "timeout p1 snapshot"


@pytest.mark.parametrize(
    ("formula", "is_done"),
    [
        ("t2 - t1", False),
        ("t3 + (t4 - t1) / 2 - t4", False),
        ("((t1 - t2) + (t4 - t3)) / 2", False),
        ("t3 + ((t4 - t1) - (t3 - t2)) / 2 - t4", True),
    ],
    ids=["ignores the delay", "ignores the server's work", "wrong sign", "half the round trip"],
)
def test_the_offset_excludes_delays(attempt, formula, is_done):
    """The estimate must be exact if the delays are symmetric."""
    assert attempt("offset-task", attempt.edited("offset", "t3 - t4", formula)).is_done == is_done


@pytest.mark.parametrize(
    ("moves", "is_done", "case"),
    [
        (["timeout p2 pay", START], False, ""),
        (["timeout p1 pay", START, "deliver all"], False, "empty"),
        (["timeout p1 pay", START, "deliver marker", "deliver marker"], False, "wrong"),
        ([START, "timeout p1 pay", "timeout p2 pay", "deliver all"], True, ""),
    ],
    ids=["incomplete", "the initiator pays", "not FIFO", "both pay after the start"],
)
def test_the_snapshot_must_catch_money_in_a_channel(attempt, moves, is_done, case):
    """Only money that crosses the cut is recorded in a channel."""
    outcome = attempt("transit-task", f"audit.do(*{moves})")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("rule", "is_done", "words"),
    [
        ('self.state in ("inside", "waiting")', False, "no turn"),
        (f'{INSIDE} or (self.state == "waiting" and self.name < theirs[1])', False, "both inside"),
        ('self.state in ("inside", "waiting") and self.stamp < theirs', True, "totally ordered"),
    ],
    ids=["always defers", "by name", "stamps alone"],
)
def test_the_earlier_request_goes_first(attempt, rule, is_done, words):
    """A rule must prevent both a double entry and a deadlock."""
    outcome = attempt("mutex-task", attempt.edited("polite", INSIDE, rule))
    assert outcome.is_done == is_done
    assert words in outcome.reply

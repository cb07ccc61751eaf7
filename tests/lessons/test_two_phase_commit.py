"""The lesson on two-phase commit: its tasks reject wrong answers, and its claims hold."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import two_phase

ABORTS = '        self.state = "aborted"'
VOTES = ["timeout p1 done", "timeout p2 done", "deliver all", "timeout coordinator ready"]
DECIDES = ["deliver all", "timeout coordinator ready"]


@pytest.mark.parametrize(
    ("moves", "is_done", "case"),
    [
        (["timeout p1 failed"], False, ""),
        (["timeout p1 done", "timeout p2 failed"], False, "voted"),
        ([*VOTES, "deliver all"], False, "committed"),
        ([*VOTES[:3], "timeout coordinator impatient", "deliver all"], True, ""),
    ],
    ids=["without a vote", "the other fails", "commit", "timeout after all votes"],
)
def test_a_yes_vote_can_end_in_an_abort(attempt, moves, is_done, case):
    """Only the coordinator's decision aborts a prepared participant."""
    outcome = attempt("abort-task", f"by_hand.do(*{moves})")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("old", "new", "is_done", "words"),
    [
        (ABORTS, ABORTS, False, "has aborted"),
        (ABORTS, "        pass", False, "no longer aborts"),
        ('self.send("coordinator", "prepared")', "pass", False, "does not commit"),
        ('"prepared")', '"prepared"); self.cancel_timer("failed")', True, "proof"),
    ],
    ids=["unchanged", "never fails", "never votes", "cancels the timer"],
)
def test_a_participant_keeps_its_word(attempt, old, new, is_done, words):
    """A participant that does nothing keeps the invariant, and is still rejected."""
    outcome = attempt("participant-task", attempt.edited("participant", old, new))
    assert outcome.is_done == is_done
    assert words in outcome.reply
    assert "Words(" not in outcome.reply


@pytest.mark.parametrize(
    ("moves", "is_done", "case"),
    [
        (["crash coordinator"], False, ""),
        ([*DECIDES, "deliver decision"], False, "knows"),
        (DECIDES, False, "up"),
        ([*DECIDES, "crash coordinator", "drop decision"], False, "flying"),
        ([*DECIDES, "crash coordinator", "drop decision", "drop decision"], True, ""),
    ],
    ids=["too early", "delivered", "no crash", "one is left", "crash first"],
)
def test_the_decision_must_be_lost(attempt, moves, is_done, case):
    """The participants block only if the decision exists and cannot reach them."""
    outcome = attempt("block-task", f"stuck.do(*{moves})")
    assert (outcome.is_done, outcome.case) == (is_done, case)


def test_each_participant_multiplies_the_states_by_five_or_six():
    """Four participants already have more than 1,500 states."""
    two, three, four = (
        protocol.explore(two_phase.system(size), duplicates=True).states for size in (2, 3, 4)
    )
    assert 5 < three / two < 6
    assert 5 < four / three < 6
    assert four > 1_500


def test_the_search_blocks_only_if_the_coordinator_stays_down():
    """The lesson's last cell violates the progress condition, but not with `may_stay_down=0`."""
    found = protocol.search(two_phase.system(2, may_stay_down=1), steps=5_000).counterexample
    assert (found.violation.name, found.calm.down) == ("all_decide", ("coordinator",))
    assert protocol.search(two_phase.system(2, may_stay_down=0), steps=5_000).ok

"""The tasks of the lesson on broadcast accept only answers that work."""

import pytest

NEXT = "stamp[sender] == self.seen[sender] + 1"


@pytest.mark.parametrize(
    ("moves", "is_done", "case"),
    [
        (["deliver all", "crash p1"], False, ""),
        (["deliver message to p2", "drop message"], False, "up"),
        (["deliver message to p2", "crash p1"], False, "flying"),
        (["crash p3", "deliver all", "crash p1"], False, "others"),
        (["crash p1", "drop message to p2", "deliver message"], True, ""),
    ],
    ids=["both deliver", "no crash", "still in flight", "a receiver crashes", "p3 instead"],
)
def test_only_a_crashed_sender_splits_the_group(attempt, moves, is_done, case):
    """The disagreement must be between correct processes, and must last."""
    outcome = attempt("split-task", f"chat.do(*{moves})")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("rule", "is_done", "case"),
    [
        ("holders >= 2", False, ""),
        ("holders == size", False, "stuck"),
        ("size - holders < holders", True, ""),
    ],
)
def test_a_uniform_broadcast_waits_for_a_majority(attempt, rule, is_done, case):
    """Fewer holders can all crash, and more may never be reached."""
    outcome = attempt("uniform-task", attempt.edited("careful", "holders >= 1", rule))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("rule", "is_done", "words"),
    [
        (NEXT, False, "A1 before Q1"),
        ("all(stamp[k] <= self.seen[k] for k in range(3) if k != sender)", False, "Q2 before Q1"),
        ("sum(stamp) == sum(self.seen) + 1", False, "still missing"),
        ("sum(stamp) <= sum(self.seen) + 1", False, "longer chat"),
        ("sum(max(a - b, 0) for a, b in zip(stamp, self.seen)) == 1", True, "nothing else"),
    ],
    ids=["FIFO", "not FIFO", "no concurrency", "compares sums", "only this message is new"],
)
def test_a_message_waits_for_exactly_its_causes(attempt, rule, is_done, words):
    """A rule that is too strict keeps the order, and is still rejected."""
    outcome = attempt("causal-task", attempt.edited("ordered", NEXT, rule))
    assert outcome.is_done == is_done
    assert words in outcome.reply

"""The lesson on Paxos: its tasks reject wrong answers, and its claims hold."""

import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import paxos

WRITE = "deliver write from c2"
PROMISE = ["deliver prepare from n2 to n3", "deliver promise from n3"]
ASKS_N1 = ["deliver prepare from n2 to n1", "deliver promise from n1"]


@pytest.mark.parametrize(
    ("moves", "is_done", "case"),
    [
        ([WRITE, *PROMISE], False, ""),
        ([WRITE, *ASKS_N1], False, "late"),
        (["deliver accept from n1 to n3"], False, "late"),
        ([WRITE, *PROMISE, "deliver accept from n1 to n3", "deliver accept to n1"], True, ""),
    ],
    ids=["one acceptor", "n1 reports A", "A is chosen", "n1 accepts B"],
)
def test_a_value_of_a_minority_can_lose(attempt, moves, is_done, case):
    """In the last case, n3 keeps its promise and rejects the old proposal."""
    outcome = attempt("race-task", f"race.do(*{moves})")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("condition", "clients", "is_done", "words"),
    [
        ("True", 2, False, "At most one value"),
        ("True", 1, False, "too small"),
        ("False", 2, False, "no longer chooses"),
        ("ballot == self.ballot", 2, True, "states"),
    ],
    ids=["every ballot", "one client", "no ballot", "only the promised ballot"],
)
def test_an_acceptor_keeps_its_promise(attempt, condition, clients, is_done, words):
    """A search without a second proposer proves nothing, and neither does a silent acceptor."""
    code = attempt.edited("acceptor", "not self.decided", f"not self.decided and {condition}")
    outcome = attempt("acceptor-task", code.replace("system(", f"system({clients}, "))
    assert outcome.is_done == is_done
    assert words in outcome.reply
    assert "Words(" not in outcome.reply


@pytest.mark.parametrize(
    ("old", "new", "is_done", "words"),
    [
        ("at 150", "at 155", False, "with n5 as its leader"),
        ('"at 140 crash n1", ', "", False, "must still crash"),
        ("at 140 crash", "at 60 crash", False, "must still crash"),
        ("block n1 to n5", "heal", True, "Both elect n5"),
    ],
    ids=["later timeout", "no crash", "no write", "n5 gets the write"],
)
def test_both_algorithms_elect_an_up_to_date_candidate(attempt, old, new, is_done, words):
    """The task needs a failover after a committed write."""
    outcome = attempt("same-task", attempt.edited("same-faults", old, new))
    assert outcome.is_done == is_done
    assert words in outcome.reply
    assert "Words(" not in outcome.reply


@pytest.mark.parametrize("bug", paxos.BUGS.values())
def test_each_bug_needs_two_proposers(bug):
    """With one client, each server with a bug passes, even with a crash."""
    assert protocol.explore(paxos.system(1, bug), crashes=1).is_complete

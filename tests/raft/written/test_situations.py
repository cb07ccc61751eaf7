"""Tests for the situations: they expose every wrong handler, and no right one."""

import pytest
from raft.written.handlers import APPEND, RIGHT, VOTE, WRONG_APPENDS, WRONG_VOTES, changed, defined

from k8sedu.raft.written.calling import Functions
from k8sedu.raft.written.figure_2 import answer, broken_rule
from k8sedu.raft.written.server import NAMES, AppendRequest, VoteRequest
from k8sedu.raft.written.situations import situations


def broken_rules(text):
    """Yield the rule that a handler breaks in each situation, or an empty string."""
    ((name, function),) = defined(text).items()
    functions = Functions(**{**dict.fromkeys(NAMES.values(), answer), name: function})
    for situation in situations(VoteRequest if name == "on_request_vote" else AppendRequest):
        yield broken_rule(*situation, functions.decide(*situation))


@pytest.mark.parametrize("name", WRONG_VOTES)
def test_a_wrong_vote_breaks_its_rule(name):
    """Some situation shows the mistake, and it counts for the right rule."""
    old, new, rule = WRONG_VOTES[name]
    assert rule in broken_rules(changed(VOTE, old, new))


@pytest.mark.parametrize("name", WRONG_APPENDS)
def test_a_wrong_append_breaks_its_rule(name):
    """Some situation shows the mistake, and it counts for the right rule."""
    old, new, rule = WRONG_APPENDS[name]
    assert rule in broken_rules(changed(APPEND, old, new))


@pytest.mark.parametrize("name", RIGHT)
def test_a_right_handler_breaks_no_rule(name):
    """Style does not matter, and a handler may rely on Raft's invariants."""
    assert set(broken_rules(RIGHT[name])) == {""}

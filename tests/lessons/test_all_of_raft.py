"""The tasks of the lesson on all of Raft reject wrong answers and accept other right ones."""

import pytest

COMMIT = "self.commit(stored)"
EXECUTES = """        if verb == "+=":
            self.store[key] = self.store.get(key, 0) + value
        self.answers[client] = (number, self.store.get(key, 0))
"""
LATEST = "self.answers.get(client, (0, 0))[0]"


@pytest.mark.parametrize(
    ("old", "new", "is_done", "words"),
    [
        ("and granted", "and granted and term <= self.current_term", False, "only 1 of 3"),
        ("steps=5_000", "steps=1", False, "Keep the stage"),
        ("and granted", "and granted and term >= self.current_term", True, "found nothing"),
    ],
    ids=["old terms", "no search", "at least this term"],
)
def test_a_candidate_counts_only_current_votes(attempt, old, new, is_done, words):
    """A smaller search is no fix."""
    outcome = attempt("votes-task", attempt.edited("votes", old, new))
    assert outcome.is_done == is_done
    assert words in outcome.reply
    assert "Words(" not in outcome.reply


@pytest.mark.parametrize(
    ("condition", "is_done", "words"),
    [
        ("True", False, "lacks the committed entry"),
        ("self.term_at(-1) == self.current_term", False, "commit"),
        ("self.log[stored][0] >= self.current_term", True, "found nothing"),
    ],
    ids=["any term", "the last entry", "without term_at"],
)
def test_a_leader_commits_only_in_its_term(attempt, condition, is_done, words):
    """The term of the last entry does not protect an older entry."""
    code = attempt.edited("commit", COMMIT, f"self.commit(stored if {condition} else 0)")
    outcome = attempt("commit-task", code)
    assert outcome.is_done == is_done
    assert words in outcome.reply
    assert "Words(" not in outcome.reply


@pytest.mark.parametrize(
    ("durable", "is_done", "words"),
    [
        ('"current_term", "log", "commit_index"', False, "vote"),
        ('"current_term", "voted_for"', False, "violated"),
        ('"current_term", "voted_for", "log", "commit_index"', False, "more than necessary"),
        ('"log", "voted_for", "current_term"', True, "Three variables"),
    ],
    ids=["no vote", "no log", "too much", "another order"],
)
def test_three_variables_are_durable(attempt, durable, is_done, words):
    """Each of the three is necessary, and the commit index is not."""
    outcome = attempt("disk-task", attempt.edited("disk", '"current_term", "log"', durable))
    assert outcome.is_done == is_done
    assert words in outcome.reply
    assert "Words(" not in outcome.reply


@pytest.mark.parametrize(
    ("guard", "is_done"),
    [
        (f"if number == {LATEST}: verb = '?'", False),
        (f"if number <= {LATEST}: return", False),
        (f"if number <= {LATEST}:\n            return self.role == 'leader' and {{}}", True),
    ],
    ids=["only the latest request", "no second answer", "early return"],
)
def test_a_retry_is_answered_but_not_executed(attempt, guard, is_done):
    """An older retry must not take effect either."""
    line = guard.format("self.send(client, 'answer', *self.answers[client])")
    outcome = attempt(
        "apply-task", attempt.edited("apply", EXECUTES, f"        {line}\n{EXECUTES}")
    )
    assert outcome.is_done == is_done
    assert "The check stopped" not in outcome.reply

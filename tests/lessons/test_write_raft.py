"""The tasks of the lesson on Raft's handlers reject wrong answers and accept other right ones.

The answers search only one random run, so a wrong handler must not depend on luck to be caught.
"""

import pytest

VOTE = """
def on_request_vote(server, request):
    mine, theirs = server.log[-1], request
    if request.term < server.current_term or {refuses}:
        return False
    server.voted_for = request.candidate_id
    return True

found = voted = raft.examine(on_request_vote, promises=["election_safety"], schedules=1)
"""
VOTED = "server.voted_for not in (None, request.candidate_id)"
OLDER = "theirs.last_log_term < mine.term"
SHORTER = "theirs.last_log_index < mine.index"

APPEND = """
def on_append_entries(server, request):
    before, log = request.prev_log_index, server.log
    if {refuses}:
        return False
    new = log[: before + 1] + request.entries
    if {replaces}:
        server.log = new
    server.commit_index = max(server.commit_index, min(request.leader_commit, len(new) - 1))
    return True

copied = raft.examine(on_append_entries=on_append_entries, schedules=1)
"""
STALE = "request.term < server.current_term"
MISMATCH = "before >= len(log) or log[before].term != request.prev_log_term"
DIFFERS = "log[: len(new)] != new"


@pytest.mark.parametrize(
    ("refuses", "is_done", "words"),
    [
        ("False", False, "already voted"),
        ("server.voted_for is not None", False, "denies n1"),
        ("server.voted_for and server.voted_for != request.candidate_id", True, "No term had two"),
    ],
    ids=["every vote", "not the same candidate again", "another condition"],
)
def test_a_server_votes_for_one_candidate(attempt, refuses, is_done, words):
    """Refusing a repeated request is safe, but not what the paper specifies."""
    outcome = attempt("yes-task", VOTE.format(refuses=refuses))
    assert outcome.is_done == is_done
    assert words in outcome.reply


@pytest.mark.parametrize(
    ("refuses", "is_done", "words"),
    [
        ("False", False, "log is older"),
        (SHORTER, False, "not older"),
        (f"{OLDER} or {SHORTER}", False, "denies"),
        (f"{OLDER} or (theirs.last_log_term == mine.term and {SHORTER})", True, "passed"),
    ],
    ids=["any log", "only the length", "term or length", "without tuples"],
)
def test_a_voter_compares_the_term_before_the_length(attempt, refuses, is_done, words):
    """A handler that refuses too many candidates violates no invariant, and still fails."""
    outcome = attempt("vote-task", VOTE.format(refuses=f"{VOTED} or {refuses}"))
    assert outcome.is_done == is_done
    assert words in outcome.reply


@pytest.mark.parametrize(
    ("refuses", "replaces", "is_done", "words"),
    [
        (f"{STALE} or {MISMATCH}", "True", False, "deletes its entry"),
        (MISMATCH, DIFFERS, False, "old term"),
        (f"{STALE} or {MISMATCH}", DIFFERS, True, "passed"),
    ],
    ids=["always truncate", "accept an old leader", "with slices"],
)
def test_a_follower_needs_all_five_steps(attempt, refuses, replaces, is_done, words):
    """The reply names the step that is missing."""
    outcome = attempt("append-task", APPEND.format(refuses=refuses, replaces=replaces))
    assert outcome.is_done == is_done
    assert words in outcome.reply

"""Tests for the examination of functions that a student has written."""

import pytest
from raft.written.handlers import APPEND, STALE, VOTE, changed, defined

from k8sedu import raft
from k8sedu.host import endless_loops
from k8sedu.language import using_language
from k8sedu.raft.views.election.film import film
from k8sedu.raft.written.examination import examine
from k8sedu.raft.written.server import Entry


def vote(server, request):
    """The right function."""
    last = (server.log[-1].term, len(server.log) - 1)
    if server.voted_for not in (None, request.candidate_id):
        return False
    if request.term < server.current_term or (request.last_log_term, request.last_log_index) < last:
        return False
    server.voted_for = request.candidate_id
    return True


def append(server, request):
    """The right function."""
    before = request.prev_log_index
    if request.term < server.current_term or before >= len(server.log):
        return False
    if server.log[before].term != request.prev_log_term:
        return False
    for entry in request.entries:
        if entry.index < len(server.log) and server.log[entry.index].term != entry.term:
            del server.log[entry.index :]
        if entry.index == len(server.log):
            server.log.append(entry)
    last_new = before + len(request.entries)
    server.commit_index = max(server.commit_index, min(request.leader_commit, last_new))
    return True


def test_right_functions_pass():
    """Random runs break no promise, and the result says how many were played."""
    found = examine(vote, append, schedules=60)
    assert (found.mistake, found.trace, found.schedules) == (None, None, 60)
    assert str(found) == "No invariant was violated in 60 random runs."


def votes_twice(server, request):
    server.voted_for = request.candidate_id
    return True


def cuts_always(server, request):
    reply = append(server, request)
    if reply:
        server.log = server.log[: request.prev_log_index + 1] + request.entries
    return reply


def accepts_old_terms(server, request):
    return append(server, request._replace(term=server.current_term))


def keeps_conflicts(server, request):
    before = list(server.log)
    reply = append(server, request)
    server.log[: len(before)] = before
    return reply


@pytest.mark.parametrize(
    ("functions", "says"),
    [
        ((votes_twice, None), "although it has already voted for"),
        ((None, cuts_always), "A late message must not delete newer entries"),
        ((None, accepts_old_terms), "is the leader of the old term"),
        ((None, keeps_conflicts), "keeps its own entry at index"),
    ],
)
def test_a_mistake_has_a_run_and_a_sentence(functions, says):
    """The sentence names the mistake, and the film shows it in the step and at the end."""
    found = examine(*functions)
    assert says in found.mistake.en
    captions = [frame.scene.caption for frame in film(found.trace).frames]
    assert found.mistake in captions
    assert found.mistake.zh.replace("**", "") in captions[-1].zh
    assert found.trace[-1].kind == "violation"


def endless(server, request):
    while True:
        try:
            server.voted_for = request.candidate_id
        except Exception:
            return False


def returns_nothing(server, request):
    server.voted_for = request.candidate_id


def misspells(server, _request):
    return server.votedFor is None


def reads_too_far(server, _request):
    return server.log[99].term == 3


def changes_entries(_server, request):
    request.entries.append(Entry(1, 1))
    return True


def changes_request(_server, request):
    request.term = 5
    return True


def has_one_argument(_server):
    return True


def yields(_server, _request):
    yield True


def ruins_the_log(server, _request):
    server.log = "x=4"
    return True


def takes_back(server, _request):
    server.commit_index = -1
    return True


def removes_the_first_place(server, _request):
    server.log.clear()
    return True


@pytest.mark.parametrize(
    ("functions", "says"),
    [
        ((endless, None), "`on_request_vote` does not finish: it is still in line"),
        ((returns_nothing, None), "returns nothing instead of True or False"),
        ((misspells, None), "Did you mean server.voted_for?"),
        ((reads_too_far, None), "with IndexError: list index out of range"),
        ((None, changes_entries), "`on_append_entries` changes the request"),
        ((changes_request, None), "`on_request_vote` changes the request"),
        ((has_one_argument, None), "cannot be called with two arguments"),
        ((yields, None), "contains yield or async"),
        ((None, ruins_the_log), "leaves server.log as 'x=4', but it must be a list of entries"),
        ((None, takes_back), "lowers commit_index from 0 to -1"),
        ((None, removes_the_first_place), "removes log[0]"),
        ((lambda _server, _request: 1, None), "returns 1 instead of True or False"),
        ((3, None), "`on_request_vote` is 3, expected a function"),
        ((None, ""), "`on_append_entries` is '', expected a function"),
    ],
)
def test_wrong_code_is_named_in_one_sentence(functions, says):
    """Whatever the code does, the student reads its cause, without a traceback."""
    found = examine(*functions)
    assert says in found.mistake.en
    assert found.trace is None
    assert found.mistake.zh != found.mistake.en


def test_one_promise_can_be_asked_for():
    """A function that only votes once keeps one leader in each term, but loses entries."""

    def once(server, request):
        if server.voted_for not in (None, request.candidate_id):
            return False
        server.voted_for = request.candidate_id
        return True

    assert examine(once, promises=["election_safety"], schedules=60).mistake is None
    assert "log is older" in examine(once).mistake.en


def test_verdict_shows_a_film_or_a_sentence():
    """A run becomes a film; without one, the cell shows the sentence, with its code marked."""
    player = raft.views.verdict(examine(votes_twice))
    assert player.step == len(player.film.frames) - 1 > 0
    sentence = raft.views.verdict(examine(returns_nothing))
    assert sentence._repr_html_().startswith("<p><code>on_request_vote</code> returns nothing")


@pytest.mark.parametrize(
    "loop",
    [
        "while True: pass",
        "while True:\n        try: len(server.log)\n        except: pass",
        "import time\n    while True: time.sleep(0.01)",
    ],
    ids=["one line", "catches everything", "sleeps"],
)
def test_no_loop_hangs(loop, monkeypatch):
    """Python reports no line for the first loop, and counting cannot end the other two."""
    monkeypatch.setattr(endless_loops, "MAX_RUN_S", 0.3)
    monkeypatch.setattr(endless_loops, "MAX_STALLED_CHECKS", 2)
    found = examine(**defined(f"def on_request_vote(server, request):\n    {loop}"))
    assert "does not finish" in found.mistake.en


def test_an_error_shows_its_call_and_only_that_call_prints(capsys):
    """The student sees the arguments, the answer of Figure 2, and the output of that one call."""
    found = examine(**defined(changed(APPEND, "before >= len(log)", "print(before)")))
    assert "IndexError" in found.mistake.en
    assert "log=[], commit_index=0" in str(found)
    assert "prev_log_index=1" in str(found)
    assert found.call.rows[0] == ("reply", "error", "False")
    assert capsys.readouterr().out == "1\n"


def test_a_harmless_looking_mistake_fails_with_every_seed():
    """No run violates an invariant without step 1. The view shows both answers in each language."""
    handler = defined(changed(VOTE, STALE, "False"))
    first, second = (examine(**handler, schedules=1, seed=seed) for seed in (1, 2))
    assert first == second
    assert "old term" in first.mistake.en
    assert first.call.rows[:2] == (("reply", "True", "False"), ("voted_for", "'n1'", "None"))
    assert "Figure 2’s" in raft.views.verdict(first)._repr_html_()
    with using_language("zh"):
        assert "图 2 的" in repr(raft.views.verdict(first))

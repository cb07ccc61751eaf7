"""The Raft assignment tells plausible wrong answers from unusual right ones, and shows why."""

import re
from base64 import b64decode
from typing import Any

import pytest
from support.answer_mutants import failed_checks, surviving_mutants

from k8sedu.homework.judges import raft, raft_pictures, raft_questions
from k8sedu.homework.judges.examiner import UNSEEN
from k8sedu.homework.judges.raft_questions import SAFE
from k8sedu.raft.views.paper_figures.log_pictures import Block
from k8sedu.stage.browser import embedding

INDEXES = "indexes == list(range(1, len(log) + 1))"
SHARED = "not set(leader[same:]) & set(follower[same:])"
WRONG = [
    ("q1", INDEXES, "(not log or indexes[0] == 1 and indexes[-1] == len(log))"),
    ("q1", "indexes == list", "sorted(indexes) == list"),
    ("q1", INDEXES, "all(b == a + 1 for a, b in zip(indexes, indexes[1:]))"),
    ("q1", "sorted(terms)", "sorted(set(terms))"),
    ("q1", "terms == sorted(terms)", "terms[:1] <= terms[-1:]"),
    ("q1", "sorted(terms)", "sorted(terms) and terms[:1] <= [1]"),
    ("q2", "len(logs) // 2 + 1", "3"),
    ("q2", "(log[-1] if log else 0, len(log))", "log[-1:]"),
    ("q2", "(log[-1] if log else 0, len(log))", "(len(log), log[-1:])"),
    ("q2", "(log[-1] if log else 0, len(log))", "log"),
    ("q2", "return safe", "return min(map(len, can_win))"),
    ("q3", SHARED, f"{SHARED} and follower[-1:] <= leader[-1:]"),
    ("q3", SHARED, f"{SHARED} and bool(follower)"),
    ("q3", "set(leader[same:])", "set(leader)"),
    ("q3", "set(follower[same:])", "set(follower[same:][-1:])"),
    ("q3", SHARED, "all(leader.index(t) == follower.index(t) for t in {*leader} & {*follower})"),
    ("q7", "old, new, (a", "new, old, (a"),
    ("q8", "> len(servers) / 2", ">= 2"),
    ("q8", "len(servers)", "len(old)"),
    ("q8", "> len(servers) / 2", ">= round(len(servers) / 2) + 1"),
]
"""A question, a part of its reference solution, and what a student has written instead."""
RIGHT = [
    ("q1", "[is_legal(log) for log in logs]", "map(is_legal, logs)"),
    ("q2", "zip(*can_win)", "zip(*sorted(logs.values(), key=rank)[majority - 1 :])"),
    ("q3", "[fits(follower) for follower in followers]", "tuple(map(fits, followers))"),
    ("q3b", "### END", "astray = astray.splitlines()\n### END"),
    ("q8", "> len(servers) / 2", "> len(set(servers) - set(votes))"),
]


@pytest.mark.parametrize("change", WRONG + RIGHT, ids=lambda change: change[0])
def test_a_visible_check_finds_each_mistake(raft_class: Any, change: tuple[str, str, str]) -> None:
    """A mistake that only a hidden check finds would not be shown in the feedback."""
    question, old, new = change
    assert old in raft_class.reference[question]
    answer = raft_class.reference[question].replace(old, new)
    failed = failed_checks(raft_class.assignment, question, answer)
    assert set(failed) - {*UNSEEN} if change in WRONG else not failed


@pytest.mark.nightly
def test_only_equivalent_mutants_earn_full_points(raft_class: Any) -> None:
    """For example, logs that differ at one index differ at all later ones."""
    assert surviving_mutants(raft_class.assignment) == {
        "q2: continue",
        "q2: return (log[-1] if log else 1, len(log))",
        "q2: return (log[-1] if log else -1, len(log))",
        "q8: return sum((server in votes for server in servers)) > len(servers) // 2",
    }


@pytest.mark.parametrize("name", ["LEGAL", "SAFE", "POSSIBLE", "WINS"])
def test_any_wrong_value_is_drawn(name: str) -> None:
    """A value of the wrong type gets its picture, too."""
    for criterion in getattr(raft_questions, name).checks():
        judge = criterion.expected
        assert "<img" in judge.picture(judge.excerpt([None]))


def test_the_suggested_calls_play_the_whole_answer(raft_class: Any) -> None:
    """Each call has the size and the rules of its question, so the two unsafe runs end badly."""
    assignment = raft_class.assignment
    names = assignment.namespace(student="ada", seed=3)
    endings = {}
    for question in assignment.questions:
        for call in re.findall(r"`(judge\..*?)`", question.prose):
            exec(raft_class.reference[question.id], names)
            endings[question.id] = eval(call, names).film.frames[-1].kind == "violation"
    assert endings == {"q3b": False, "q6a": True, "q6b": True, "q7": False}


@pytest.mark.parametrize(
    ("timeouts_ms", "advice"),
    [([20, 40], "too short"), ([3000, 6000], "too long"), ([600, 610], "widen the range")],
)
def test_the_advice_on_timeouts_points_the_right_way(timeouts_ms: list[int], advice: str) -> None:
    """All of these recover too slowly, each for a different reason."""
    assert advice in raft.recovers(size=5, delay_ms=(40, 60), within_ms=1200).fault(timeouts_ms)


@pytest.mark.parametrize(
    ("line", "actor"), [("deliver request_vote n3->n2", "n1"), ("crash n2", "n2"), ("", "n3")]
)
def test_feedback_opens_at_the_mistake(
    line: str, actor: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That is just before an impossible action, at a forbidden one, or else at the end."""
    monkeypatch.setattr(embedding, "page_part", lambda film, **_: film.frames[film.start].actor)
    assert raft.acts(size=3, crashes="n1").picture(f"timeout n1\n{line}\ntimeout n3") == actor


@pytest.mark.parametrize("server", ["n2", "n3"])
def test_a_command_counts_only_if_a_leader_gets_it(server: str) -> None:
    """That also holds after a violation."""
    vote = "timeout {0}\ndeliver request_vote {0}->n2\ndeliver request_vote_reply n2->{0}\n"
    text = f"{vote.format('n1')}crash n2\nrestart n2\n{vote.format('n3')}propose {server} x=1"
    fault = raft.accepts("x=1", size=3, without="vote_persistence").fault(text)
    assert bool(fault) == (server == "n2")
    assert raft.accepts("x=1", size=3).fault(text)


@pytest.mark.parametrize(("next_index", "words"), [(2, "keeps the entries"), (6, "has no entry 5")])
def test_a_wrong_letter_shows_what_the_follower_does(next_index: int, words: str) -> None:
    """The model answers the request."""
    picture = raft_questions.next_index_judge({"term": 2}, "A", next_index).picture("B")
    svg = b64decode(re.findall('base64,([^"]+)', picture)[0]).decode()
    assert words in " ".join(re.sub("<[^>]*>", " ", svg).split())


@pytest.mark.parametrize("rule", ["lag", "stale", "figure 8"])
def test_entries_that_are_drawn_as_safe_never_conflict(rule: str, monkeypatch) -> None:
    """At each index, all solid entries have the same term, whatever the student has answered."""
    drawn: list[list[tuple[int, int]]] = []
    box = Block.box

    def note_box(block, row, place, term, *, is_doomed, command):
        drawn[-1] += [] if is_doomed else [(place, term)]
        return box(block, row, place, term, is_doomed=is_doomed, command=command)

    monkeypatch.setattr(Block, "box", note_box)
    monkeypatch.setattr(raft_pictures, "side_by_side", lambda *_: "")
    (check,) = SAFE.checks(rule)
    for (logs,), right in check.expected.cases:
        for yours in (0, right + 1):
            drawn.append([])
            raft_pictures.draw_safe(yours, right, logs)
            assert len(set(drawn[-1])) == len(dict(drawn[-1])) >= right

"""Tests for the tasks of the lesson term_and_revision, with wrong and unusual answers."""

import pytest


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("store.get('a')", False, ""),
        ("for key in 'cdef': store.put(key, '1')", False, "more"),
        ("store.put('a', '1'); store.put('a', '1'); store.delete('db')", True, ""),
        ("store.revision = 6", False, "set"),
    ],
)
def test_the_task_six(attempt, answer, is_done, case):
    """Only changes count."""
    outcome = attempt("six", answer)
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("lab.wait(2)", False, ""),
        ("lab.stop('n2'); lab.wait(3)", False, "behind"),
        ("lab.stop('n2'); lab.stop('n3'); lab.wait(3)", False, "early"),
        ("lab.isolate('n3'); lab.wait(3); lab.reconnect('n3'); lab.wait(2)", True, ""),
        ("lab.stop('n2'); lab.wait(3); lab.start(); lab.wait(1)", True, ""),
    ],
)
def test_the_task_lagging(attempt, answer, is_done, case):
    """Any member may be stopped or isolated, but it has to miss three revisions and return."""
    outcome = attempt("lagging-task", answer)
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("at 3000 crash n1", False, "crash"),
        ("at 3000 partition n3 | n1 n2", False, ""),
        ("at 3000 partition c1 c2 | n1 n2 n3", True, ""),
        ("at 3s isolate n2; at 3s isolate n3", True, ""),
    ],
)
def test_the_task_stall(attempt, answer, is_done, case):
    """Writes stop if no side has a majority, or if no client reaches a member."""
    outcome = attempt(
        "stall", f"trial = etcd.simulate(seed=7, duration_ms=9_000, clients=2, faults={answer!r})"
    )
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize("crash_ms", [4_000, 9_000])
def test_the_gap_begins_at_the_edited_crash(attempt, crash_ms):
    """The card counts from the crash of this run."""
    revealed = attempt.rerun("crash-run", "at 6s", f"at {crash_ms}ms")
    elected_ms = revealed.names["trace"].to_dataframe("terms").elected_ms.max()
    assert (revealed.holds, revealed.values["gap"]) == (True, round(elected_ms - crash_ms))


@pytest.mark.parametrize(
    ("cell", "old", "new"),
    [
        ("crash-run", "crash n1", "crash n3"),
        ("crash-run", "crash n1", "crash n1 n2"),
        ("crash-run", "at 6s crash n1", ""),
        ("back-run", "until 14s", "until 6.5s"),
        ("back-run", "n3 | n1 n2", "n1 | n2 n3"),
        ("counts-run", "del blog", "del db"),
    ],
)
def test_another_outcome_loses_the_answer_and_its_heading(attempt, cell, old, new):
    """Neither the card nor the picture speaks of an election that did not happen so."""
    revealed = attempt.rerun(cell, old, new)
    assert not revealed.holds
    picture = revealed.pictures[0]
    title = picture.scene.title if cell == "back-run" else picture.film.title
    assert not any(words in str(title) for words in ("new term b", "forces"))


CLAIMS = {
    "cluster": {
        "raised it to 2": "put web; 1; 2",
        "raise it to 4": "put cart; put db; now/revision=4",
    },
    "commit": {
        "still empty": "c1; role/n1/note=empty",
        "appends it": "t1; web=3: on 1 of 3, no majority",
        "n2 is slower": "web=3: on 2 of 3, not known to be committed",
        "now knows": "web=3: on 2 of 3, committed; role/n1/note=web=3; role/n3/note=empty",
        "announces the commit": "role/n1/note=web=3; role/n3/note=empty",
        "second write": "role/n1/note=web=9; role/n2/note=web=9; role/n3/note=web=9",
        "applies the entry too": "role/n3/note=web=3; role/n2/note=empty",
        "every store": "role/n2/note=web=3; role/n3/note=web=3",
    },
    "rollback": {
        "two clients": "c1; c2",
        "stays uncommitted": "web=9: on 1 of 3, no majority",
        "web=5 commits": "web=5: on 2 of 3, committed",
        "steps down": "role/n1/1=in term 2; web=9",
        "All logs agree": "web=5: on 3 of 3, committed",
    },
    "refusal": {
        "while n3 was down": "web=3: on 2 of 3, committed",
        "catches up": "web=3: on 3 of 3, committed",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_the_lab_differs_from_the_next_question_by_prevote(attempt):
    """The lesson says that the lab begins in term 2, and that an isolated follower stays in it."""
    lab = attempt.run("term-lab")
    lab.isolate("n3")
    lab.wait(4)
    lab.reconnect("n3")
    assert lab.trace.where("become_pre_candidate")
    assert {node.term for node in lab.trace[-1].frame.nodes.values()} == {2}


def test_only_the_committed_write_gets_a_reply(attempt):
    """The walkthrough says that web=9 was never confirmed."""
    attempt.run("rollback")
    replies = attempt.names["diverging"].where("client_reply")
    assert [step.detail.command for step in replies] == ["web=5"]


@pytest.mark.parametrize(("until", "is_disrupted"), [("6.5s", False), ("10s", True)])
def test_a_short_partition_keeps_term_1(attempt, until, is_disrupted):
    """The experiment asks how short it has to be."""
    terms = attempt.run("experiment-run", "until 14s", f"until {until}").term
    assert (terms["pre_vote=False"] > 1, terms["pre_vote=True"]) == (is_disrupted, 1)

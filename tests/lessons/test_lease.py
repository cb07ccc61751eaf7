"""Tests for the tasks of the lesson lease, with wrong and unusual answers."""

from __future__ import annotations

import pytest

from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Label


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("alive.crash(); alive.wait(6)", False, ""),
        ("alive.crash('c1'); alive.wait(1)", False, "crashed"),
        ("alive.crash('c1'); alive.wait(8)", True, ""),
    ],
)
def test_the_task_silence(attempt, answer, is_done, case):
    """The key expires only after the client has crashed and the TTL has passed."""
    outcome = attempt("silence", answer)
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "bars"),
    [
        ("put /locks/backup c1 --lease=7", ["c1", "c2"]),
        ("txn if create /locks/backup = 0 then put /locks/backup c1", ["c1"]),
        ("txn if create /locks/backup > 0 then put /locks/backup c1 lease 7", ["free"]),
        ("txn if create /locks/backup = 0 then put /locks/backup c1 lease 7", ["c1", "free", "c2"]),
    ],
)
def test_the_picture_shows_who_holds_the_lock(attempt, answer, bars):
    """Each mistake looks different, even a key without a lease."""
    scene = attempt("take-task", f"take = {answer!r}").names["draw_lock"](answer).scene
    texts = [text_at(each.text, 0, "en") for each in walk(scene.shapes) if isinstance(each, Label)]
    assert texts[texts.index("/locks/backup") + 1 :][: len(bars)] == bars


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("etcdctl put /locks/backup c1 --lease=7", False, ""),
        ("txn if create /locks/backup = 0 then put /locks/backup c1", False, "forever"),
        ("txn if create /locks/backup > 0 then put /locks/backup c1 lease 7", False, "nobody"),
        ("txn if version /locks/backup = 0 then put /locks/backup c1 lease 7", True, ""),
        ("txn if create_revision /locks/backup == 0 then put /locks/backup c1 --lease=7", True, ""),
        ('txn if create("/locks/backup") = "0" then put --lease 7 /locks/backup "c1"', True, ""),
    ],
)
def test_the_task_take(attempt, answer, is_done, case):
    """A lock excludes a second client until the holder's lease expires."""
    outcome = attempt("take-task", f"take = {answer!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("txn if create /locks/backup > 0 then put /backup done", False, ""),
        ("txn if create /locks/backup < 3 then put /backup done", False, "free"),
        ("txn if value /locks/backup = c1 then put /backup done", False, "again"),
        ('mod("/locks/backup") = "2"\n\nput /backup done', True, ""),
        ("txn if lease /locks/backup = 7 then put /backup done", True, ""),
    ],
)
def test_the_task_write(attempt, answer, is_done, case):
    """The write must fail once the original lock is gone."""
    outcome = attempt("write-task", f"write = {answer!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("cell", "old", "new", "holds"),
    [
        ("last-run", "10, [6]", "7, [6]", False),
        ("last-run", "10, [6]", "12, [4]", False),
        ("last-run", "[6]", "[3, 6]", True),
        ("clock-run", "crash leader", "crash follower", False),
        ("clock-run", "at 4s", "at 9s", False),
    ],
)
def test_the_answer_follows_an_edit(attempt, cell, old, new, holds):
    """The card keeps its explanation only if the edited run bears it out."""
    assert attempt.rerun(cell, old, new).holds is holds


CLAIMS = {
    "countdown": {
        "here 5 seconds": "5 s",
        "attaches its key": "/workers/c1",
        "resets the remaining": "KeepAlive",
        "KeepAlives stop": "expired",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_an_ordinary_key_outlives_its_client(attempt):
    """The sketch draws the key up to the end of the run."""
    attempt.run("forever")
    run = attempt.names["plain"]
    assert [
        step.kind
        for step in run
        if step.actor == "n1" and step.kind in {"put", "delete", "lease_revoke"}
    ] == ["put"]


@pytest.mark.parametrize(("reign", "expires"), [("2s", False), ("7s", True)])
def test_a_lease_expires_only_under_a_lasting_leader(attempt, reign, expires):
    """The experiment asks how long a leader must last."""
    attempt.run("experiment-run", 'sleep("3s")', f'sleep("{reign}")')
    assert bool(attempt.names["unstable"].where("lease_revoke")) is expires

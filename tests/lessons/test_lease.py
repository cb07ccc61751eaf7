"""Tests for the tasks of the lesson lease, with wrong and unusual answers."""

import pytest
from support.picture_laws import said


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("alive.crash(); alive.wait(6)", False, ""),
        ("alive.crash('c1'); alive.wait(1)", False, "crashed"),
        ("alive.type('crash n1 n2 c1'); alive.wait(6)", False, "leaderless"),
        ("alive.type('pause c1')", False, "gone"),
        ("alive.crash('c1'); alive.wait(8)", True, ""),
    ],
)
def test_the_task_silence(attempt, answer, is_done, case):
    """The key expires only after the client has crashed and the TTL has passed."""
    outcome = attempt("silence", answer)
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(("ending", "refusals"), [("", 2), (" lease 7", 1)])
def test_the_picture_shows_each_attempt_of_c2(attempt, ending, refusals):
    """Without a lease, c2 is refused even after the crash."""
    answer = f"txn if create /locks/backup = 0 then put /locks/backup c1{ending}"
    names = attempt("take-task", f"take = {answer!r}").names
    picture = names["draw_lock"](names["compete"](answer))
    assert sum("exists" in text for text in said(picture.film.frames[-1]).values()) == refusals


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("etcdctl put /locks/backup c1 --lease=7", False, ""),
        ("put /locks/backup c1 --lease=9", False, "error"),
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


TAKE = "c2: txn if create /lock = 0 then put /lock c2 lease 8"
NEW = "c2: put /backup new"
OLD = "c1: put /backup old"


def type_lines(*lines):
    """Return the code that types these lines into the puzzle's lab."""
    return f"for line in {lines!r}: workers.type(line)"


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ((NEW, OLD), False, ""),
        (("c2: revoke 7", TAKE, NEW, OLD), False, ""),
        (("c1: leave 7",), False, "released"),
        (("pause c1", NEW, "resume c1", OLD), False, "free"),
        (("pause c1", TAKE, "resume c1", OLD), False, "empty"),
        (("pause c1", TAKE, NEW, OLD), False, "late"),
        (("pause c1", OLD, f"{TAKE} and put /backup 2", "c2: delete /lock", "resume c1"), True, ""),
    ],
)
def test_the_task_overwrite(attempt, lines, is_done, case):
    """The lock must expire during a pause, and the newer data must come from its next holder."""
    outcome = attempt("overwrite", type_lines(*lines))
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("command", "is_done", "case"),
    [
        ("get /lock", False, "late"),
        ("put /backup old lease 7", False, "leased"),
        ("txn if create /lock > 0 then put /backup old", False, "lost"),
        ("txn if create /lock < 3 then put /backup old", False, "free"),
        ("txn if create /lock = 3 then put /backup old", False, "never"),
        ("txn if value /lock = c1 then put /backup old", False, "again"),
        ("txn if lease /lock = 7 then put /backup old", True, ""),
        ('txn if mod /backup = 0 then put "/backup" old', True, ""),
    ],
)
def test_the_task_prevent(attempt, command, is_done, case):
    """The write must work under the original lock, and never replace newer data."""
    outcome = attempt("prevent", type_lines("pause c1", TAKE, NEW, "resume c1", f"c1: {command}"))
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
    "forever": {"stays forever": "/workers/c1; up · revision 2; crashed"},
    "countdown": {
        "the ID 7": "Lease 7",
        "chose 5 seconds": "5 s",
        "is attached": "/workers/c1",
        "reaches 0": "0 s",
        "next check": "expired",
    },
    "renewal": {"resets the countdown": "KeepAlive"},
    "race": {"the lock is free": "not found", "So does c2": "revision 2; revision 3"},
    "atomic": {"creates it": "revision 2", "finds the key": "it exists"},
    "pause": {"freezes": "paused", "looks like a crash": "expired"},
    "fencing": {
        "remembers": "revision 3",
        "only increase": "revision 5",
        "no longer matches": "it is revision 5",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


@pytest.mark.parametrize(
    ("step", "run", "stored"),
    [
        ("forever", "plain", {"/workers/c1": "up"}),
        ("countdown", "expiring", {}),
        ("renewal", "renewed", {"/workers/c1": "up"}),
        ("atomic", "exclusive", {"/locks/backup": "c1"}),
        ("late-film", "damaged", {"/locks/backup": "c2", "/backup": "old"}),
        ("safe-table", "fenced", {"/locks/backup": "c2", "/backup": "new"}),
    ],
)
def test_each_run_ends_as_the_lesson_says(attempt, step, run, stored):
    """Each failure happens, and each remedy works."""
    attempt.run(step)
    assert dict(attempt.names[run][-1].frame.nodes.n1.machine) == stored


@pytest.mark.parametrize(("reign", "expires"), [("2s", False), ("7s", True)])
def test_a_lease_expires_only_under_a_lasting_leader(attempt, reign, expires):
    """The experiment asks how long a leader must last."""
    attempt.run("experiment-run", 'sleep("3s")', f'sleep("{reign}")')
    assert bool(attempt.names["unstable"].where("lease_revoke")) is expires

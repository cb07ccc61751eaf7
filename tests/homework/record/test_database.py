"""The record survives other graders and damage, or says what is wrong with it."""

import os
import shutil
import signal
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

from k8sedu.homework.record import database
from tests.homework.record.course import call, exported, grade, points, set_points, submit

RECORD = Path("grades.results/_record.sqlite")
DAMAGE = {
    "emptied": lambda content: b"",
    "truncated": lambda content: content[: len(content) // 2],
    "overwritten": lambda content: b"x" * len(content),
    "one digit": lambda content: content.replace(b'"points":-5', b'"points":-1'),
}


@pytest.fixture(autouse=True)
def graded_class(course_folder):
    """Both students have 12 points, and s1 has a deduction of 5."""
    submit("s1")
    submit("s2")
    grade("first --students class.csv")
    set_points("s1 bonus -5")


@pytest.mark.parametrize("damage", DAMAGE.values(), ids=DAMAGE)
def test_a_damaged_record_is_reported(damage):
    """No command takes it for empty, or writes to it."""
    content = damage(RECORD.read_bytes())
    RECORD.write_bytes(content)
    for line in ("grade first --unsandboxed", "export canvas grades.csv", "explain grades.csv s1"):
        assert "_record.sqlite is damaged" in call(line, code=1)
    assert (RECORD.read_bytes(), points()["s1"]) == (content, 7)


def test_a_missing_record_is_reported():
    """A copy of the folder may lack it."""
    RECORD.unlink()
    assert "empty or missing" in grade("first", code=1)


def test_a_damaged_copy_is_restored():
    """The changed file is kept under another name."""
    Path("grades.results/_students.csv").write_text("student\ns2\n")
    Path("grades.results/_assignment.ipynb").unlink()
    assert "was restored" in grade()
    assert exported() == {"s1": 7, "s2": 12}
    assert Path("grades.results/_students.1.csv").read_text() == "student\ns2\n"


def test_a_locked_or_newer_record_is_left_alone(monkeypatch):
    """The file also uses no write-ahead log, which network drives do not support."""
    monkeypatch.setattr(database, "LOCK_WAIT_S", 0)
    line = "manual set grades.csv s2 bonus 1 --why help"
    with closing(sqlite3.connect(RECORD, isolation_level=None)) as other:
        assert other.execute("PRAGMA journal_mode").fetchone() == ("delete",)
        other.execute("BEGIN IMMEDIATE")
        assert "is locked by another command" in call(line, code=1)
        other.execute("PRAGMA user_version = 9")
        other.execute("COMMIT")
    assert "from a newer k8sedu" in call(line, code=1)


@pytest.mark.skipif(sys.platform == "win32", reason="Windows cannot send Ctrl-C to one process")
@pytest.mark.parametrize("begin", ["BEGIN", "BEGIN IMMEDIATE", "BEGIN EXCLUSIVE"])
def test_waiting_for_a_lock_says_so_and_can_be_interrupted(begin):
    """The command waits to commit, to write or to read. Nothing changes."""
    script = """
import signal
from k8sedu.cli import main
signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job inherits SIG_IGN
main("homework manual set grades.csv s2 bonus 1 --why help".split())
"""
    with closing(sqlite3.connect(RECORD, isolation_level=None)) as other:
        other.execute(begin)
        other.execute("SELECT * FROM facts").fetchall()
        with subprocess.Popen([sys.executable, "-c", script], stderr=subprocess.PIPE) as grader:
            assert b"waiting for up to 60 seconds" in grader.stderr.readline()
            grader.send_signal(signal.SIGINT)
            assert grader.wait(timeout=30) == 130
    assert points() == exported() == {"s1": 7, "s2": 12}


def test_a_failed_commit_leaves_the_table_alone(monkeypatch):
    """The disk may be full."""

    def fill_disk(_, facts):
        if facts:
            error = sqlite3.OperationalError("database or disk is full")
            error.sqlite_errorcode = sqlite3.SQLITE_FULL
            raise error

    monkeypatch.setattr(database.Database, "append_facts", fill_disk)
    call("manual set grades.csv s2 bonus 1 --why help", code=1)
    assert points() == exported() == {"s1": 7, "s2": 12}


@pytest.mark.parametrize("home", ["home", "another machine"])
def test_a_table_that_is_newer_than_its_record_is_kept(home, monkeypatch):
    """A backup was restored. Only `grade` continues, and it renames the table."""
    backup = RECORD.read_bytes()
    set_points("s2 bonus 2")
    RECORD.write_bytes(backup)
    monkeypatch.setenv("K8SEDU_HOME", str(Path(home).resolve()))
    for line in ("manual set grades.csv s1 bonus 1 --why help", "export canvas grades.csv"):
        output = call(line, code=1)
        assert "is newer than" in output
        assert "gives s2 14" in output
    for line in ("explain grades.csv s2", "feedback grades.csv"):
        assert "is newer than" in call(line)
    assert "is now grades.1.csv" in grade()
    assert (points("grades.1.csv")["s2"], exported()["s2"]) == (14, 12)


def test_a_table_without_its_folder_is_kept():
    """It is the only trace of the decisions."""
    shutil.rmtree(RECORD.parent)
    assert "has no record" in grade("first")
    assert points("grades.1.csv")["s1"] == 7


def test_two_graders_work_at_once():
    """Every decision arrives, and neither takes the other's table for one that was edited."""
    script = """
import sys
from k8sedu.cli import main
for points in range(1, 9):
    line = f"homework manual set grades.csv {sys.argv[1]} q1 {points} --why appeal"
    main(line.split(), standalone_mode=False)
"""
    graders = [
        subprocess.Popen(
            [sys.executable, "-c", script, student], env={**os.environ, "K8SEDU_HOME": student}
        )
        for student in ("s1", "s2")
    ]
    assert [grader.wait() for grader in graders] == [0, 0]
    assert points() == {"s1": 5, "s2": 10}
    assert call("explain grades.csv s2").count("q1 = ") == 8
    assert not Path("grades.1.csv").exists()

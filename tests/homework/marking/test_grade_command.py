"""Tests for repeated calls of `grade` during a semester: a later call uses the settings of earlier
ones.
"""

import csv
import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.seeds import seed
from tests.homework.conftest import hand_in, reference

SECRET = b"a secret for the tests"
RULE = ("--due", "2026-12-01 18:00", "--zone", "Asia/Shanghai", "--late-per-day", "50")


def grade(*words: str, code: int = 0) -> str:
    """Return the output of `k8sedu homework grade in …`."""
    sandbox = [] if has_sandbox() else ["--unsandboxed"]
    result = CliRunner().invoke(
        main, ["homework", "grade", "in", "--workers", "1", *sandbox, *words]
    )
    assert result.exit_code == code, result.output or result.exception
    return result.output


def points() -> dict[str, float]:
    """Return the points in the table by student."""
    with Path("grades.csv").open(encoding="utf-8-sig") as file:
        return {row["student"]: float(row["points"]) for row in csv.DictReader(file)}


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, etcd_class: Any) -> Path:
    """Return a class of three students, of whom one submitted an hour late in the time zone of
    Shanghai, and one nothing.
    """
    monkeypatch.chdir(tmp_path)
    Path("course.secret").write_bytes(SECRET)
    Path("class.csv").write_text("student,name\nada,Ada Lovelace\nbob,Bob\neve,Eve\n")
    for student, hour in (("ada", 9), ("bob", 11)):
        place = tmp_path / "in" / student / "etcd"
        place.mkdir(parents=True)
        made = etcd_class.hand_in(
            etcd_class.reference, student=student, seed=seed(SECRET, "etcd", student)
        )
        (place / "etcd.ipynb").write_bytes(made.content)
        (place / "timestamp.txt").write_text(f"2026-12-01 {hour:02}:00:00.0 UTC")
    return tmp_path


def test_a_later_call_knows_rule_and_class(folder: Path) -> None:
    """Deadline, time zone, deduction and class list apply until they are changed, and the output
    lists them.
    """
    grade("--students", "class.csv", *RULE)
    assert points() == {"ada": 36, "bob": 18, "eve": 0}
    CliRunner().invoke(main, ["homework", "feedback", "grades.csv"])
    assert (
        "Submitted: 2026-12-01 19:00, due: 2026-12-01 18:00."
        in Path("feedback/bob.html").read_text()
    )
    told = grade("--student", "Bob")
    assert (
        "using the saved options of grades.csv: --due 2026-12-01 18:00, --zone Asia/Shanghai,"
        " --late-per-day 50" in told
    )
    assert "2 graded earlier" in told
    assert points() == {"ada": 36, "bob": 18, "eve": 0}
    grade("--late-per-day", "10")
    assert points()["bob"] == 32.4
    grade("--due", "none")
    assert points()["bob"] == 36


def test_a_student_has_times_of_their_own(folder: Path) -> None:
    """An extension for any student is stored with the rule and can be removed, and so is a time
    that only Canvas knows.
    """
    grade("--students", "class.csv", *RULE)
    grade("--extension", "BOB", "2026-12-04")
    assert points()["bob"] == 36
    assert "1 extension," in grade(
        "--student", "Lovelace, Ada", "--extension", "Ada Lovelace", "2.12.2026 18:00"
    )
    assert points()["bob"] == 36
    grade("--extension", "Bob", "None")
    assert points()["bob"] == 36
    assert "2 extensions," in grade()
    grade("--due", "none")  # otherwise an extension would be a disadvantage
    assert "--due none" in grade("--extension", "Ada Lovelace", "2026-11-01")
    assert points() == {"ada": 36, "bob": 36, "eve": 0}
    grade("--extension", "Bob", "class", *RULE)
    assert points()["bob"] == 18
    (folder / "in" / "bob" / "etcd" / "late.txt").write_text("as `collect` notes it")
    (folder / "in" / "bob" / "etcd" / "timestamp.txt").unlink()
    assert "unsettled: bob: the platform marks the submission as late" in grade(
        "--due", "2026-12-02"
    )
    assert "as late" not in grade("--handed-in", "Bob", "2026-12-03 18:00")
    assert points()["bob"] == 18


def test_a_guessed_zone_is_told(folder: Path) -> None:
    """This includes a server whose clock uses UTC, while the class is in a different time zone."""
    assert "the time zone of this machine; use --zone to change it" in grade(
        "--due", "2026-12-01 18:00"
    )
    assert "time zone of this machine" not in grade("--due", "2026-12-01T18:00Z")


def test_groups_are_remembered(folder: Path) -> None:
    """Members without a submission keep the marks of their group if a later call does not name the
    groups.
    """
    Path("groups.csv").write_text("student,group\nbob,A\neve,A\n")
    grade(
        "--students", "class.csv", "--groups", "groups.csv", "--due", "2026-12-01", "--zone", "UTC"
    )
    assert points() == {"ada": 36, "bob": 36, "eve": 36}
    assert "3 graded earlier" in grade()
    assert points() == {"ada": 36, "bob": 36, "eve": 36}


def test_an_unknown_student_or_question_is_told(folder: Path) -> None:
    """An unknown name ends the call before grading starts."""
    assert "no submission from a student 'zoe'" in " ".join(
        grade("--student", "zoe", code=2).split()
    )
    assert "unknown question 'q9'" in " ".join(grade("--question", "q9", code=2).split())


def test_two_people_grade_half_a_class_each(folder: Path) -> None:
    """Students whose notebooks are in the other half keep their marks, with or without a list."""
    assert "no longer in" not in grade()
    (folder / "in" / "ada").rename(folder / "other")
    grade()
    assert points() == {"ada": 36, "bob": 36}
    told = grade("--students", "class.csv")
    assert "note on ada: no notebook is in this folder, so the earlier one still counts" in told
    assert points() == {"ada": 36, "bob": 36, "eve": 0}


def test_an_assignment_may_be_renamed_or_stay_behind(folder: Path, etcd_class: Any) -> None:
    """The marks and parameters of a class do not depend on the name or the existence of the
    instructor's file.
    """
    data = json.loads(etcd_class.assignment.notebook.content)
    data["metadata"].pop("k8sedu", None)
    Path("hw1.ipynb").write_text(json.dumps(data))
    assignment = load(Path("hw1.ipynb"))
    for student in ("ada", "bob"):
        made = hand_in(
            assignment, reference(assignment), student=student, seed=seed(SECRET, "hw1", student)
        )
        (folder / "in" / student / "etcd" / "etcd.ipynb").write_bytes(made.content)
    grade("--assignment", "hw1.ipynb")
    CliRunner().invoke(
        main, ["homework", "manual", "set", "grades.csv", "ada", "q1", "3", "--why", "copied"]
    )
    Path("hw1.ipynb").rename("homework 1.ipynb")
    for words in ((), ("--assignment", "homework 1.ipynb", "--regrade")):
        assert "look at" not in grade(*words)
        assert points() == {"ada": 31, "bob": 36}

"""Tests for a course that began with an earlier release and continues with this one."""

import csv
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from compat.stored import Answers, name_of, stored
from k8sedu.cli import main

GRADE = (
    "grade",
    "submissions",
    "--students",
    "class.csv",
    "-o",
    "grades.csv",
    "--due",
    "2026-12-05",
    "--workers",
    "1",
)


@pytest.fixture(params=stored("homework"), ids=name_of)
def term(request: pytest.FixtureRequest, room: Path) -> Path:
    """Return a copy of an instructor's folder, in which the commands are called."""
    shutil.copytree(request.param, room, dirs_exist_ok=True)
    return Path(request.param)


def call(*words: str, code: int = 0) -> str:
    """Return the output of `k8sedu homework …`."""
    result = CliRunner().invoke(main, ["homework", *words])
    assert int(result.exit_code) == code, (
        f"`k8sedu homework {' '.join(words)}` ended with {result.exit_code}: {result.output}"
    )
    return result.output


def points() -> list[list[str]]:
    """Return student, points, maximum, status and unmarked answers of each row in the table."""
    with Path("grades.csv").open(encoding="utf-8", newline="") as file:
        return [
            [row[name] for name in ("student", "points", "max", "status", "open")]
            for row in csv.DictReader(file)
        ]


def test_the_secret_gives_the_same_notebooks(term: Path) -> None:
    """A new release with the course's secret gives each student the same notebook, byte by byte."""
    call("release", "instructor/raft.ipynb", "--students", "class.csv", "-o", "again")
    notebooks = sorted(path.relative_to("release") for path in Path("release").rglob("*.ipynb"))
    assert [
        path
        for path in notebooks
        if (Path("again") / path).read_bytes() != (Path("release") / path).read_bytes()
    ] == []
    assert len(notebooks) > 1


def test_a_student_checks_a_notebook(term: Path) -> None:
    """In a notebook that was handed out, the visible checks still work: all pass for one student,
    some fail for the other.
    """
    assert "2 of 2 checks pass" in call("check", "submissions/ada/raft.ipynb")
    assert "is not answered yet" in call("check", "submissions/bob/raft.ipynb", code=1)


@pytest.mark.needs("sandbox")
def test_grades_are_kept(term: Path, answers: Answers) -> None:
    """Graded submissions are not graded again, and the table does not change."""
    assert "3 graded earlier" in call(*GRADE)
    answers.compare(term, points())


@pytest.mark.needs("sandbox")
def test_graded_again_the_points_are_the_same(term: Path, answers: Answers) -> None:
    """The same submissions get the same points, including manual ones."""
    assert " 0 graded earlier" in call(*GRADE, "--regrade")
    answers.compare(term, points())


def test_points_by_hand_exports_and_feedback(term: Path, answers: Answers) -> None:
    """A table with manual points is read, and grades are exported to every gradebook and returned
    to the students.
    """
    call("manual", "in", "grades.csv", "manual.csv")
    answers.compare(term, points())
    for form in ("canvas", "moodle", "nbgrader", "gradescope"):
        call("export", form, "grades.csv", "--students", "class.csv", "-o", f"out.{form}")
        assert Path(f"out.{form}").exists()
    call("feedback", "grades.csv")
    assert len(list(Path("feedback").rglob("*.html"))) == len(points())

"""Tests for an assignment that is corrected in the middle of the term."""

from __future__ import annotations

import csv
import json
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.seeds import seed
from tests.homework.conftest import hand_in

SECRET = b"a secret for the tests"
SETUP = """
from random import Random
from k8sedu.homework import check, earned
random = Random(SEED)
given = {"size": random.randrange(20, 9000)}
"""
HALF = "def half(size):\n    ### BEGIN SOLUTION\n    return size // 2\n    ### END SOLUTION"
CHECKS = """
check("ten", lambda: half(10), 5)
### BEGIN HIDDEN TESTS
check("seven", lambda: half(7), 4)
### END HIDDEN TESTS
earned("q1", 4)
"""
OWN = 'check("yours", lambda: answer, given["size"] + 1)\nearned("q2", 2)'
CLASS = ("ada", "bo", "chen", "dara")


def cell(
    text: str, name: str = "", points: float = 0, *, is_answer: bool = False
) -> dict[str, object]:
    """Return a cell of code with nbgrader's metadata, or a heading."""
    if not name:
        return {"cell_type": "markdown", "metadata": {}, "source": text}
    graded = {"grade": bool(points), "solution": is_answer, "locked": not is_answer}
    metadata = {"nbgrader": {"schema_version": 3, "grade_id": name, "points": points, **graded}}
    if name in ("setup", "seed"):
        metadata |= {"k8sedu": {"homework": name}}
    return {
        "cell_type": "code",
        "metadata": metadata,
        "source": text.strip(),
        "outputs": [],
        "execution_count": None,
    }


def write(*changes: tuple[str, str]) -> None:
    """Write the instructor's notebook with these changes."""
    cells = [
        cell('STUDENT, SEED = "reference", 0', "seed"),
        cell(SETUP, "setup"),
        cell("## 1. Half"),
        cell(HALF, "q1", is_answer=True),
        cell(CHECKS, "q1-tests", 4),
        cell("## 2. One more"),
        cell(
            "### BEGIN SOLUTION\nanswer = given['size'] + 1\n### END SOLUTION", "q2", is_answer=True
        ),
        cell(OWN, "q2-tests", 2),
    ]
    text = json.dumps({"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 4})
    for old, new in changes:
        quoted = json.dumps(old)[1:-1]
        assert quoted in text
        text = text.replace(quoted, json.dumps(new)[1:-1])
    Path("mini.ipynb").write_text(text)


def grade(*words: str) -> str:
    """Return the output of `k8sedu homework grade in …`."""
    sandbox = [] if has_sandbox() else ["--unsandboxed"]
    call = ["homework", "grade", "in", "-o", "mini.csv", "--workers", "1", *sandbox, *words]
    result = CliRunner().invoke(main, call)
    assert result.exit_code == 0, result.output or result.exception
    return result.output


def marks(column: str = "points") -> list[str]:
    """Return a column of the table, in the order of the class."""
    with Path("mini.csv").open(encoding="utf-8-sig") as file:
        return [row[column] for row in csv.DictReader(file)]


@pytest.fixture(autouse=True)
def class_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Release the assignment; all students type the number that they computed for question 2."""
    monkeypatch.chdir(tmp_path)
    Path("course.secret").write_bytes(SECRET)
    write()
    assignment = load(Path("mini.ipynb"))
    for student in CLASS:
        number = seed(SECRET, "mini", student)
        size = assignment.namespace(student=student, seed=number)["given"]["size"]
        answers = {"q1": "def half(size):\n    return size // 2", "q2": f"answer = {size + 1}"}
        path = Path("in", student, "mini.ipynb")
        path.parent.mkdir(parents=True)
        path.write_bytes(hand_in(assignment, answers, student=student, seed=number).content)


def test_a_corrected_check_counts_from_the_next_call() -> None:
    """One sentence names the previous version, with which the class can be graded again. The table
    has the change.
    """
    grade()
    assert marks() == ["4.0"] * 4
    write(("half(7), 4", "half(7), 3"))
    told = grade()
    assert (
        "mini.ipynb is not the version used in the last run, so everything is graded again" in told
    )
    assert "changed points: ada (4 → 6), bo (4 → 6), chen (4 → 6), dara (4 → 6)" in told
    assert (marks(), marks("change")) == (["6.0"] * 4, ["6 instead of 4"] * 4)
    previous = told.partition("use --assignment ")[2].split()[0]
    told = grade()
    assert "4 graded earlier" in told
    assert "changed points" not in told
    assert marks("change") == ["6 instead of 4"] * 4
    grade("--assignment", previous)
    assert marks() == ["4.0"] * 4
    assert f"--assignment {previous}" in grade()


def test_a_notebook_that_was_only_opened_has_not_changed() -> None:
    """Jupyter writes outputs and counts into the file, and nothing is graded again."""
    grade()
    data = json.loads(Path("mini.ipynb").read_text())
    data["cells"][1] |= {"execution_count": 3}
    Path("mini.ipynb").write_text(json.dumps(data, indent=1))
    told = grade()
    assert "4 graded earlier" in told
    assert "version" not in told


def test_one_student_can_be_graded_with_the_correction_first() -> None:
    """The others follow with the next call."""
    grade()
    write(("half(7), 4", "half(7), 3"))
    assert "run `grade` without --student and --question" in grade("--student", "bo")
    assert marks() == ["4.0", "6.0", "4.0", "4.0"]
    grade()
    assert marks() == ["6.0"] * 4


@pytest.mark.parametrize("graded", [True, False])
def test_students_keep_the_parameters_that_they_were_given(*, graded: bool) -> None:
    """A typed answer is compared with them, whether the class was graded before or not. A student
    who changes the locked cell alone gains nothing.
    """
    if graded:
        grade()
    path = Path("in/ada/mini.ipynb")
    own = path.read_text().replace("random.randrange(20, 9000)", "1")
    path.write_text(own.replace('"answer = ', '"answer = 2 # '))
    write(("randrange(20, 9000)", "randrange(20, 9000) + 7"))
    told = grade()
    assert marks("q2") == ["0.0", "2.0", "2.0", "2.0"]
    names = "ada, bo, chen and 1 more" if graded else "bo, chen, dara"
    assert f"the parameters in the notebooks of {names} count" in told
    is_told = "look at ada: the locked cell with the parameters is not the one" in told
    assert is_told != graded

"""Tests for compatibility with nbgrader: it accepts our source, creates the same student version,
and gives the same marks.

nbgrader needs a third of a gigabyte, so these tests are optional: K8SEDU_NBGRADER is the path of a
Python with nbgrader and the packages that k8sedu needs.
"""

import csv
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from support.needs import path_of

from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.submissions.sources import find

WRONG = {
    "reference": {},
    "half": {
        "q1": (
            "def legal(logs):\n    return [sorted(t for _, t in log) == [t for _, t in log] for log"
            " in logs]"
        ),
        "q7": "q = 1",
    },
    "raises": {
        "q2": "def safe_to_apply(logs):\n    return logs['n9']",
        "q3": "possible = None",
        "q8": "def wins(votes, old, new):\n    return 1 / 0",
    },
    "constant": {
        "q1": "def legal(logs):\n    return [True, False]",
        "q8": "def wins(votes, old, new):\n    return False",
    },
    "a tie wins": {
        "q8": (
            "def wins(votes, old, new):\n    return all(2 * len({*votes} & {*g}) >= len(g) for g in (old, new))"
        )
    },
    "types": {
        "q1": "def legal(logs):\n    return [1] * len(logs)",
        "q5": "timeouts_ms = (1000.0, 2000.0)",
    },
}

pytestmark = pytest.mark.needs("nbgrader")


def run_python(course: Path, *words: str) -> str:
    """Run nbgrader's Python in a course's folder, with the k8sedu of this checkout."""
    command = [path_of("nbgrader"), *words]
    environment = os.environ | {
        "PATH": f"{Path(command[0]).parent}{os.pathsep}{os.environ['PATH']}",
        "PYTHONPATH": str(Path(__file__).parents[2]),
    }
    done = subprocess.run(
        command,
        cwd=course,
        env=environment,
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
    )
    assert done.returncode == 0, done.stderr[-3_000:]
    return done.stdout


def nbgrader(course: Path, *words: str) -> str:
    """Run nbgrader in a course's folder."""
    return run_python(course, "-m", "nbgrader", *words)


@pytest.fixture(scope="module")
def course(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a course of nbgrader with our source, released by nbgrader."""
    made = tmp_path_factory.mktemp("course")
    (made / "source" / "raft").mkdir(parents=True)
    shutil.copy(find("raft"), made / "source" / "raft")
    (made / "nbgrader_config.py").write_text(
        "c = get_config()\nc.CourseDirectory.course_id = 'k8s'\n"
    )
    nbgrader(made, "generate_assignment", "raft")
    return made


def test_nbgrader_gives_out_what_we_give_out(course: Path, raft_class: Any) -> None:
    """The student version of nbgrader equals ours cell by cell, in text, metadata and checksums."""
    theirs = json.loads((course / "release" / "raft" / "raft.ipynb").read_text())["cells"]
    ours = make_student_notebook(raft_class.assignment, student="reference", seed=0)["cells"]
    for their, our in zip(theirs, ours, strict=True):
        assert "".join(their["source"]) == "".join(our["source"])
        assert their["metadata"] == our["metadata"]


def test_nbgraders_marks_are_ours(course: Path, raft_class: Any) -> None:
    """The autograder of nbgrader gives the same points as our sandbox for correct answers, wrong
    types and errors.
    """
    expected = {}
    for seed, (student, answers) in enumerate(WRONG.items()):
        place = course / "submitted" / student / "raft"
        place.mkdir(parents=True)
        handed_in = raft_class.hand_in(
            {**raft_class.reference, **answers}, student=student, seed=seed
        )
        place.joinpath("raft.ipynb").write_bytes(handed_in.content)
        result = raft_class.mark(answers, student=student, seed=seed)
        expected[student] = round(sum(question.auto for question in result.questions), 2)
    nbgrader(course, "autograde", "raft")
    nbgrader(course, "export", "--to", "marks.csv")
    rows = csv.DictReader((course / "marks.csv").read_text().splitlines())
    met = {row["student_id"]: float(row["raw_score"]) for row in rows if row["raw_score"]}
    assert met == expected
    assert len(set(expected.values())) == len(WRONG)


GRADEBOOK = """
from nbgrader.api import Gradebook
from k8sedu.homework.marking.results import ManualResult, QuestionResult, Result
from k8sedu.homework.reports import gradebook
from k8sedu.homework.submissions.students import Student

with Gradebook("sqlite:///names.db") as book:
    book.add_student("ada", first_name="Ada", last_name="Lovelace", email="ada@example.org")
    book.add_assignment("ps1")
    book.add_notebook("rain", "ps1")
    book.add_grade_cell("q1-plot", "rain", "ps1", max_score=4, cell_type="code")
    book.add_solution_cell("q1-plot", "rain", "ps1")
plot = QuestionResult("q1", "", 4, manual=(ManualResult("q1-plot", 4, "x", None, "once more"),))
results = [Result(student, "rain", "", "graded", (plot,)) for student in ("ada", "bo")]
students = [Student("ada"), Student("bo", "Bo Ek")]
gradebook.write(results, "sqlite:///names.db", students=students, name="ps1")
assert gradebook.write(results, "names.db", name="ps1") == 2
for wrong in ("missing.db", "notes.txt", "sqlite:///no/folder.db"):
    try:
        gradebook.write(results, wrong)
    except gradebook.ExportError as error:
        assert "cannot open the gradebook" in str(error)
    else:
        raise AssertionError(wrong)
with Gradebook("sqlite:///names.db") as book:
    for student in ("ada", "bo"):
        found = book.find_student(student)
        comment = book.find_comment("q1-plot", "rain", "ps1", student)
        print(found.first_name, found.last_name, found.email, comment.comment)
"""


def test_the_gradebook_keeps_its_names(tmp_path: Path) -> None:
    """A class list without names deletes none, and missing names are added. Comments arrive without
    points, too. A file name works like its URL, and a wrong one gets a sentence.
    """
    (tmp_path / "notes.txt").write_text("This is not a database.", encoding="utf-8")
    said = run_python(tmp_path, "-W", "ignore", "-c", GRADEBOOK)
    assert said == "Ada Lovelace ada@example.org once more\nBo Ek None once more\n"

"""Compare grading in the sandbox with nbgrader, or with a new kernel per notebook, which nbgrader
and similar tools start.

The CPU time of all processes counts, in SimPy timeouts that are sampled while they run.
"""

import compileall
import json
import os
import subprocess
import sys
import time
from functools import partial
from pathlib import Path
from random import Random
from tempfile import mkdtemp
from typing import Any

import click
import psutil
import pytest
from timing.clocks import timeout_s
from timing.goals import Expect, Target

import k8sedu
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.submissions.sources import find
from tests.homework.varied import of_student

STUDENTS = 300
SMALL_CLASS = 20
SECRET = b"a secret for the bench"
TARGETS = {
    "raft": (Target(goal=15, bound=36), Target(goal=60, bound=18)),
    "pods": (Target(goal=50, bound=62), Target(goal=60, bound=7)),
    "workloads": (Target(goal=187, bound=155), Target(goal=60, bound=85)),
}
"""Homework → the cost of grading a class and of its feedback, in millions of timeouts. The goals
are seconds on a machine that takes one second for a million.
"""
SAMPLE_S = 0.1
KERNEL = """import sys, nbformat
from nbclient import NotebookClient
for path in sys.argv[1:]:
    NotebookClient(nbformat.read(path, 4)).execute()"""
ANSWER = """def voters_N(votes):
    ### BEGIN SOLUTION
    return sorted(name for name in votes if votes[name])
    ### END SOLUTION"""
TESTS = """assert voters_N({"n2": True, "n1": True, "n3": False}) == ["n1", "n2"]
### BEGIN HIDDEN TESTS
for size in range(5):
    votes = dict.fromkeys(range(size), True)
    assert len(voters_N(votes)) == len(votes) == size
### END HIDDEN TESTS"""
SMALL = {
    f"q{number}{suffix}": source.replace("_N", f"_{number}")
    for number in range(1, 6)
    for suffix, source in (("", ANSWER), ("-tests", TESTS))
}
"""An ordinary nbgrader notebook with five questions."""

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(1_200),
    pytest.mark.needs("sandbox"),
]


IN_SMALL = None
"""`tests/homework/marking/test_grade.py` uses the same sandbox, so this is only measured."""


def small(folder: Path) -> Path:
    """Return the instructor's version of the small notebook."""
    cells: list[dict[str, Any]] = []
    for name, source in SMALL.items():
        is_test = name.endswith("tests")
        is_answer = not is_test
        roles = {
            "grade_id": name,
            "grade": is_test,
            "solution": is_answer,
            "locked": not is_answer,
            "points": 3,
            "task": False,
        }
        metadata = {"nbgrader": {**roles, "schema_version": 3}}
        cells.append(
            {
                "cell_type": "code",
                "metadata": metadata,
                "outputs": [],
                "source": source,
                "execution_count": None,
            }
        )
    kernel = {"kernelspec": {"name": "python3", "display_name": "Python 3", "language": "python"}}
    path = folder / "small.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 4, "metadata": kernel, "cells": cells})
    )
    return path


def hand_in(
    source: Path, folder: Path, students: int = STUDENTS, *, is_varied: bool = False
) -> list[Path]:
    """Create a class in which every student submits the reference solutions, or varied answers."""
    assignment = load(source)
    solutions = {cell.grade_id: cell.source for cell in assignment.notebook.cells if cell.solution}
    answers = solutions
    paths = []
    for number in range(students):
        student = f"s{number:03}"
        own = seed(SECRET, assignment.name, student)
        data = make_student_notebook(assignment, student=student, seed=own)
        if is_varied:
            given = assignment.namespace(student=student, seed=own)["given"]
            answers = of_student(assignment.name, solutions, given, Random(own))
        for cell in data["cells"]:
            cell["source"] = answers.get(
                cell["metadata"].get("nbgrader", {}).get("grade_id"), cell["source"]
            )
        paths.append(folder / "in" / student / assignment.name / source.name)
        paths[-1].parent.mkdir(parents=True)
        paths[-1].write_text(nb.to_text(data))
    (folder / "course.secret").write_bytes(SECRET)
    return paths


def cost(*words: str, folder: Path, **environment: str) -> float:
    """Return the CPU time of a command and all its child processes, in millions of timeouts."""
    timeouts = priced_s = 0.0
    with (folder / "output.txt").open("wb") as said:
        process = psutil.Popen(
            words,
            cwd=folder,
            env={**os.environ, **environment},
            stdout=said,
            stderr=subprocess.STDOUT,
        )
        while process.poll() is None:
            time.sleep(SAMPLE_S)
            used_s = max(priced_s, _of_family(process))
            timeouts += (used_s - priced_s) / timeout_s()
            priced_s = used_s
    assert process.returncode == 0, (folder / "output.txt").read_text()
    return timeouts / 1e6


def _of_family(process: Any) -> float:
    total = 0.0
    try:
        for each in (process, *process.children(recursive=True)):
            total += sum(each.cpu_times()[:4])  # own time and that of ended children
    except psutil.Error:
        return 0.0  # a process ended in between; the next reading includes it
    return total


def cost_of_grading(source: Path, folder: Path) -> float:
    """Return the cost of `k8sedu homework grade` for the whole class, with all modules compiled
    as by pip.
    """
    package = Path(k8sedu.__file__).parent
    for part, levels in (
        (Path(click.__file__).parent, 0),
        (package, 0),
        (package / "cli", 1),
        (package / "course", 3),
        (package / "homework", 3),
        (package / "web", 2),
    ):
        compileall.compile_dir(part, maxlevels=levels, quiet=2)
    words = (
        sys.executable,
        "-m",
        "k8sedu",
        "homework",
        "grade",
        "in",
        "--assignment",
        str(source),
        "-o",
        "grades.csv",
    )
    return cost(*words, folder=folder)


@pytest.mark.parametrize("name", TARGETS)
def test_a_class_is_graded_and_gets_feedback(expect: Expect, tmp_path: Path, name: str) -> None:
    """The benchmark grades 300 notebooks in the sandbox, and writes their feedback.

    `tests.homework.varied` writes the answers: most are right, some have a typical mistake, and
    each student has different names and numbers.
    """

    def measure() -> tuple[float, float]:
        folder = Path(mkdtemp(dir=tmp_path))
        hand_in(find(name), folder, is_varied=True)
        feedback = (sys.executable, "-m", "k8sedu", "homework", "feedback", "grades.csv")
        return cost_of_grading(find(name), folder), cost(*feedback, folder=folder)

    grading, feedback = TARGETS[name]
    targets = {
        f"grading 300 notebooks of {name} / 1M SimPy timeouts": grading,
        f"feedback on 300 notebooks of {name} / 1M SimPy timeouts": feedback,
    }
    expect(measure, targets)


def test_a_class_of_20_costs_a_fifth_of_nbgrader(expect: Expect, tmp_path: Path) -> None:
    """Both commands count whole, with their start. Without nbgrader, the baseline is a new kernel
    for each notebook, which is only a part of nbgrader's work.
    """
    python = os.environ.get("K8SEDU_NBGRADER", "")

    def measure() -> float:
        source = small(Path(mkdtemp(dir=tmp_path)))
        notebooks = hand_in(source, source.parent, SMALL_CLASS)
        theirs = partial(cost_of_nbgrader, python, source) if python else cost_of_kernels
        ours = cost_of_grading(source, source.parent)
        table = (source.parent / "grades.csv").read_text(encoding="utf-8")
        assert table.count(",15.0,15.0,graded,") == SMALL_CLASS
        return ours / theirs(notebooks)

    baseline = "nbgrader" if python else "a new kernel for each"
    expect(measure, {f"grading a class of 20 / {baseline}": Target(goal=1 / 5, bound=1 / 5)})


def cost_of_kernels(notebooks: list[Path]) -> float:
    """Return the cost of a new kernel for each notebook, one after the other."""
    return cost(sys.executable, "-c", KERNEL, *map(str, notebooks), folder=notebooks[0].parent)


def cost_of_nbgrader(python: str, source: Path, notebooks: list[Path]) -> float:
    """Return the cost of nbgrader's autograde for these notebooks."""
    course = source.parent / f"course-{len(notebooks)}"
    (course / "source" / "small").mkdir(parents=True)
    (course / "source" / "small" / "small.ipynb").write_bytes(source.read_bytes())
    (course / "nbgrader_config.py").write_text("c = get_config()\n")
    for path in notebooks:
        place = course / "submitted" / path.parent.parent.name / "small"
        place.mkdir(parents=True)
        (place / "small.ipynb").write_bytes(path.read_bytes())
    settings = {
        "PATH": f"{Path(python).parent}{os.pathsep}{os.environ['PATH']}",
        "PYTHONPATH": str(Path(__file__).parents[2]),
    }
    cost(python, "-m", "nbgrader", "generate_assignment", "small", folder=course, **settings)
    found = cost(python, "-m", "nbgrader", "autograde", "small", folder=course, **settings)
    assert len(list((course / "autograded").rglob("small.ipynb"))) == len(notebooks)
    return found

"""Compare grading in the sandbox with nbgrader, or with a new kernel per notebook, which nbgrader
and similar tools start.

The CPU time of all processes is compared, measured alternately in one run, because elapsed time
depends on other programs.
"""

from __future__ import annotations

import compileall
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from random import Random
from statistics import mean
from typing import Any

import click
import psutil
import pytest

import k8sedu
from k8sedu.course.homework.assignment import notebook as nb
from k8sedu.course.homework.assignment.assignment import load
from k8sedu.course.homework.assignment.seeds import seed
from k8sedu.course.homework.marking.evidence import has_sandbox
from k8sedu.course.homework.reports.release import released
from k8sedu.course.homework.submissions.sources import find
from tests.course.varied import of_student

STUDENTS, FEW, MANY = 300, 1, 11
SECRET = b"a secret for the bench"
PROCESSOR_S = 15
GOALS_S = {"pods": 50, "workloads": 187}
"""Homework that simulates clusters → the most CPU time for a class on the reference machine."""
FEEDBACK_S = 2 * 60
"""The most CPU time for the feedback of a class on that machine: a minute on its two processors."""
YARDSTICK = """import copy
objects = [{"name": f"pod-{n}", "labels": {"app": "web"}, "ports": [n, 80]} for n in range(5000)]
for _ in range(40):
    objects = sorted(copy.deepcopy(objects), key=lambda each: each["name"])"""
"""Work like that of a simulation, which no change of this package makes faster or slower."""
YARDSTICK_S = 1.15
"""The CPU time of the yardstick on the reference machine."""
KERNEL = """import sys, nbformat
from nbclient import NotebookClient
for path in sys.argv[1:]:
    NotebookClient(nbformat.read(path, 4)).execute()"""
SMALL = {
    "setup": "from k8sedu.course.homework import check, earned",
    "q1": (
        "def majority(size):\n    ### BEGIN SOLUTION\n    return size // 2 + 1\n    ### END"
        " SOLUTION"
    ),
    "q1-tests": """check("five", lambda: majority(5), 3)
### BEGIN HIDDEN TESTS
check("four", lambda: majority(4), 3)
check("nine", lambda: majority(9), 5)
### END HIDDEN TESTS
earned("q1", 3)""",
}
"""A notebook with one question."""

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(1_200),
    pytest.mark.skipif(not has_sandbox(), reason="there is no sandbox on this machine to measure"),
]


IN_SMALL = None
"""`tests/course/test_homework_grade.py` uses the same sandbox, so this is only measured."""


def small(folder: Path) -> Path:
    """Return the instructor's version of the small notebook."""
    cells: list[dict[str, Any]] = []
    for name, source in SMALL.items():
        is_test, is_answer = name.endswith("tests"), name == "q1"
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
        data = released(assignment, student=student, seed=own)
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


def processor_s(*words: str, folder: Path, **environment: str) -> float:
    """Return the CPU time of a command and all its child processes: the maximum of the sum over the
    running ones.
    """
    most = 0.0
    with (folder / "output.txt").open("wb") as said:
        process = psutil.Popen(
            words,
            cwd=folder,
            env={**os.environ, **environment},
            stdout=said,
            stderr=subprocess.STDOUT,
        )
        while process.poll() is None:
            most = max(most, _of_family(process))
            time.sleep(0.05)
    assert process.returncode == 0, (folder / "output.txt").read_text()
    return most


def _of_family(process: Any) -> float:
    total = 0.0
    try:
        for each in (process, *process.children(recursive=True)):
            total += sum(each.cpu_times()[:4])  # own time and that of ended children
    except psutil.Error:
        return 0.0  # a process ended in between; the next reading includes it
    return total


def ours_s(source: Path, folder: Path, *options: str) -> float:
    """Return the CPU time of `k8sedu homework grade` for the whole class, with all modules compiled
    as by pip.
    """
    package = Path(k8sedu.__file__).parent
    for part, levels in (
        (Path(click.__file__).parent, 0),
        (package, 0),
        (package / "cli", 1),
        (package / "course", 3),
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
        *options,
    )
    return processor_s(*words, folder=folder)


def test_300_homeworks_take_fifteen_seconds(tmp_path: Path) -> None:
    """Grading the Raft homework of a whole class in the sandbox needs at most 15 s of CPU time."""
    hand_in(find("raft"), tmp_path)
    found_s = ours_s(find("raft"), tmp_path)
    print(f"\n{STUDENTS} Raft homeworks: {found_s:.1f} s of processor time")
    assert found_s <= PROCESSOR_S


def slowness(folder: Path) -> float:
    """Return how many times as long as the reference machine this one takes now."""
    return processor_s(sys.executable, "-c", YARDSTICK, folder=folder) / YARDSTICK_S


@pytest.mark.parametrize("name", GOALS_S)
def test_a_class_with_clusters_is_graded_and_answered_in_time(tmp_path: Path, name: str) -> None:
    """Grading and feedback stay within their goals, relative to a yardstick that is measured before
    and after each.

    `tests.course.varied` writes the answers: most are right, some have a typical mistake, and each
    student writes them in a different way, with a different application and different numbers.
    """
    hand_in(find(name), tmp_path, is_varied=True)
    feedback = (sys.executable, "-m", "k8sedu", "homework", "feedback", "grades.csv")
    before, graded_s, between = slowness(tmp_path), ours_s(find(name), tmp_path), slowness(tmp_path)
    pages_s, after = processor_s(*feedback, folder=tmp_path), slowness(tmp_path)
    ratios = (
        graded_s / mean((before, between)) / GOALS_S[name],
        pages_s / mean((between, after)) / FEEDBACK_S,
    )
    print(
        f"\n{STUDENTS} homeworks of {name}: {graded_s:.0f} s of processor time, feedback"
        f" {pages_s:.0f} s; ratios to their goals: {ratios[0]:.2f} and {ratios[1]:.2f}"
    )
    assert max(ratios) <= 1


def test_a_notebook_costs_little_beside_nbgrader(tmp_path: Path) -> None:
    """In a class with small notebooks, each needs a hundredth of nbgrader's CPU time, or a fortieth
    of a kernel's if nbgrader is missing.

    The time for a class is extrapolated from a few notebooks, with a tolerance of a fifth for other
    programs on the machine.
    """
    source, python = small(tmp_path), os.environ.get("K8SEDU_NBGRADER", "")
    notebooks = hand_in(source, tmp_path)
    theirs, ours = [], [ours_s(source, tmp_path)]
    for count in (FEW, MANY):
        some = notebooks[:count]
        theirs.append(nbgrader_s(python, source, some) if python else kernel_s(some))
        ours.append(ours_s(source, tmp_path, "-o", f"after-{count}.csv"))
    few, many = theirs
    added_s = (many - few) / (MANY - FEW)
    slow_s, fast_s = (few + added_s * (STUDENTS - FEW)) / STUDENTS, mean(ours) / STUDENTS
    print(
        f"\nper notebook: {slow_s * 1000:.0f} ms, {fast_s * 1000:.1f} ms here, ratio"
        f" {slow_s / fast_s:.0f}"
    )
    assert slow_s / fast_s >= (80 if python else 40)


def kernel_s(notebooks: list[Path]) -> float:
    """Return the CPU time of a new kernel for each notebook, one after the other."""
    return processor_s(
        sys.executable, "-c", KERNEL, *map(str, notebooks), folder=notebooks[0].parent
    )


def nbgrader_s(python: str, source: Path, notebooks: list[Path]) -> float:
    """Return the CPU time of nbgrader's autograde for these notebooks."""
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
    processor_s(python, "-m", "nbgrader", "generate_assignment", "small", folder=course, **settings)
    found_s = processor_s(python, "-m", "nbgrader", "autograde", "small", folder=course, **settings)
    assert len(list((course / "autograded").rglob("small.ipynb"))) == len(notebooks)
    return found_s

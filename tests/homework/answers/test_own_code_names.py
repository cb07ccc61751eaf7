"""Tests for answers that use what the assignment's own cells define."""

import json

import pytest
from support.needs import has_sandbox

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble, rehearse
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.reports.release import make_student_notebook
from tests.homework.conftest import SEED, code_cell

SETUP = """from random import Random
from k8sedu.homework import check, earned
given = {"rain": [Random(SEED).randrange(100) for _ in range(9)]}
rain = list(given["rain"])
rain.sort()
"""
LOCKED = "wet = [mm for mm in rain if mm > 10]\ndef later(day):\n    return day + SEED"
SOLUTION = """### BEGIN SOLUTION
most, days, next_day = rain[-1], len(wet), later(2)
### END SOLUTION"""
CHECKS = """def triple(number):
    return 3 * number
check("most", lambda: most, max(given["rain"]))
check("days", lambda: days, len(wet))
check("next", lambda: next_day, later(2))
earned("q1", 3)"""


@pytest.fixture(scope="module")
def rain() -> Assignment:
    """Return an assignment whose answers need names from `seed`, `setup`, a locked cell and a cell
    with checks.
    """
    cells = [
        code_cell('STUDENT, SEED = "reference", 0', "seed"),
        code_cell(SETUP, "setup", locked=True),
        code_cell(LOCKED, "names", locked=True),
        code_cell(SOLUTION, "q1", solution=True),
        code_cell(CHECKS, "q1-tests", grade=True, locked=True, points=3),
        code_cell("### BEGIN SOLUTION\nsix = triple(2)\n### END SOLUTION", "q2", solution=True),
        code_cell(
            "check('six', lambda: six, 6)\nearned('q2', 1)",
            "q2-tests",
            grade=True,
            locked=True,
            points=1,
        ),
    ]
    for cell, purpose in zip(cells, ("seed", "setup"), strict=False):
        cell["metadata"]["k8sedu"] = {"homework": purpose}
    text = json.dumps({"nbformat": 4, "metadata": {}, "cells": cells})
    return assemble(nb.parse(text.encode(), name="rain.ipynb"))


@pytest.mark.parametrize(
    "answer",
    [
        "most, days, next_day = rain[-1], len(wet), later(2)",
        "rain = [mm for mm in rain if mm]\nmost, days, next_day = max(rain), len(wet), 2 + SEED",
    ],
)
def test_answers_may_use_names_of_the_assignments_cells(rain: Assignment, answer: str) -> None:
    """They have the values that they have in Jupyter, including later changes, and the student may
    bind them again.
    """
    assert rehearse(rain) == []
    data = make_student_notebook(rain, student="ada", seed=SEED)
    data["cells"][3]["source"], data["cells"][5]["source"] = answer, "six = triple(2)"
    notebook = nb.parse(json.dumps(data).encode())
    result = mark(rain, notebook, student="ada", seed=SEED, unsandboxed=not has_sandbox())
    assert [question.auto for question in result.questions] == [3, 1]
    assert [name for name, _ in result.code] == ["q1", "q2"]

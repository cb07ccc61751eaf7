"""Tests for the cells that an assignment hands out: they run in their place, as in Jupyter, and
cost no points if they get in the way of an answer.
"""

import json
from typing import Any

import pytest
from support.needs import has_sandbox

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.reports.release import make_student_notebook
from tests.homework.conftest import SEED, code_cell

SETUP = """\
from k8sedu.homework import check, earned
given = {"days": [3, 1, 2]}
rain = [7, 5]"""
FIRST = """unit = "mm"
for day in (4, 9):
    check("most", lambda: result, 7)
earned("q1", 1)"""
SECOND = 'check("second", lambda: result, 9)\nearned("q2", 2)'
STUB = "extra = 2\n### BEGIN SOLUTION\nresult = 9\n### END SOLUTION"
RIGHT = {"q1": "result = max(rain)", "q2": "result = 9"}


def points(answers: dict[str, str], added: dict[str, list[str]], cell_s: float = 10) -> list[float]:
    """Return the points of both questions, with these texts in the cells with these grade_ids, and
    with new cells below these cells.
    """
    cells = [
        code_cell(SETUP, "setup", locked=True),
        {"cell_type": "code", "metadata": {}, "id": "plain", "source": "from math import isqrt"},
        code_cell("### BEGIN SOLUTION\nresult = 7\n### END SOLUTION", "q1", solution=True),
        code_cell(FIRST, "q1-tests", grade=True, locked=True, points=1),
        code_cell("table = [4, 5]", "more", locked=True),
        code_cell(STUB, "q2", solution=True),
        code_cell(SECOND, "q2-tests", grade=True, locked=True, points=2),
    ]
    cells[0]["metadata"]["k8sedu"] = {"homework": "setup", "limits": {"cell_s": cell_s}}
    text = json.dumps({"nbformat": 4, "metadata": {}, "cells": cells})
    assignment = assemble(nb.parse(text.encode(), name="rain.ipynb"))
    data = make_student_notebook(assignment, student="ada", seed=SEED)
    written: list[dict[str, Any]] = []
    for cell in data["cells"]:
        name = cell["metadata"].get("nbgrader", {}).get("grade_id")
        written.append(cell | {"source": (RIGHT | answers).get(name) or cell["source"]})
        written += [{"cell_type": "code", "source": source} for source in added.get(name, [])]
    notebook = nb.parse(json.dumps(data | {"cells": written}).encode())
    result = mark(assignment, notebook, student="ada", seed=SEED, unsandboxed=not has_sandbox())
    return [question.auto for question in result.questions]


NOTEBOOKS: dict[str, tuple[dict[str, str], dict[str, list[str]]]] = {
    "two questions with one name": ({}, {}),
    "an import in a cell without a role": ({"q1": "result = isqrt(49)"}, {}),
    "a name of setup in a string": ({"q1": "result = eval('max(rain)')"}, {}),
    "the variable of a loop over checks": ({"q2": "result = day"}, {}),
    "a name that the checks bind again": ({"q2": "result = 7 + len(unit)"}, {"q1": ["unit = 0"]}),
    "a name that a locked cell binds again": ({"q2": "result = sum(table)"}, {"q1": ["table = 0"]}),
    "a line of an untouched answer cell": ({"q2": ""}, {"q2": ["result = 7 + extra"]}),
    "a correction above the checks": (
        {"q2": "result = 0", "q2-tests": f"result = 9\n{SECOND}"},
        {},
    ),
    "an experiment below the checks": ({"q2-tests": f"{SECOND}\nresult = 0"}, {}),
    "an own name that the checks replace": ({"q2": "result = unit"}, {"q1": ["unit = 9"]}),
    "an own name that a locked cell replaces": ({"q2": "result = table"}, {"q1": ["table = 9"]}),
    "changed parameters in one answer, original ones in the other": (
        {"q1": "result = given['days'][0] + 6", "q2": "result = given['days'][0] * 3"},
        {"setup": ["given['days'].sort()"]},
    ),
}


@pytest.mark.parametrize("name", NOTEBOOKS)
def test_the_cells_of_the_assignment_cost_no_points(name: str) -> None:
    """The notebook has the points that it has in Jupyter, or those that it has if these cells
    replace nothing of the student's.
    """
    assert points(*NOTEBOOKS[name]) == [1, 2]


def test_a_wrong_answer_stays_wrong() -> None:
    """No run gives a question the answer of the other one."""
    assert points({"q1": "result = 9", "q2": "result = 7"}, {}) == [0, 0]


def test_a_slow_cell_gets_the_whole_time_if_points_depend_on_it() -> None:
    """The cell needs more than an experiment has at first, and binds no name that an answer
    reads.
    """
    slow = (
        "import time\nend = time.process_time() + 0.4\nwhile time.process_time() < end:\n    pass\n"
        "fill()"
    )
    helper = "found = []\ndef fill():\n    found.append(9)"
    assert points({"q2": "result = found[0]"}, {"more": [helper, slow]}, cell_s=1) == [1, 2]

"""Small nbgrader assignments for the tests of this folder."""

from textwrap import dedent
from typing import Any

from support.needs import has_sandbox

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import CheckResult, Result
from k8sedu.homework.reports.release import make_student_notebook

UNSANDBOXED = not has_sandbox()


def cell(source: str, grade_id: str = "", kind: str = "code", **roles: Any) -> dict[str, Any]:
    """Return a cell with nbgrader's metadata."""
    nbgrader = {"grade_id": grade_id, "schema_version": 3, **roles}
    code: dict[str, Any] = {"outputs": [], "execution_count": None} if kind == "code" else {}
    metadata = {"nbgrader": nbgrader} if grade_id else {}
    return {"cell_type": kind, "source": dedent(source).strip(), "metadata": metadata, **code}


def notebook(*cells: dict[str, Any]) -> nb.Notebook:
    """Return a notebook with these cells."""
    data = {"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 4}
    return nb.parse(nb.to_text(data).encode(), name="own.ipynb")


def assignment(solution: str, *tests: str, given: str = "") -> Assignment:
    """Return an assignment with one answer, and tests of one point each."""
    graded = (cell(test, f"q1-tests-{at}", grade=True, points=1) for at, test in enumerate(tests))
    return assemble(notebook(cell(given), cell(solution, "q1", solution=True), *graded))


def graded(own: Assignment, answer: str | None = None) -> Result:
    """Grade the released notebook with this answer, or by default the instructor's notebook."""
    data = make_student_notebook(own, student="ada", seed=1)
    if answer is not None:
        data["cells"][1]["source"] = dedent(answer).strip()
    submitted = own.notebook if answer is None else nb.parse(nb.to_text(data).encode())
    return mark(own, submitted, student="ada", seed=1, unsandboxed=UNSANDBOXED)


def checks(result: Result) -> list[CheckResult]:
    """Return all checks of a result."""
    return [check for question in result.questions for check in question.checks]


def points(result: Result) -> list[float]:
    """Return the points of each test cell."""
    return [earned for question in result.questions for _, earned in question.tests]


def faults(result: Result) -> list[str]:
    """Return the failed checks as the student reads them."""
    return [f"{check.answer} {check.fault}" for check in checks(result) if check.fault]

"""Tests for the points that the values from the sandbox earn, in one run and in several."""

import json
from typing import Any

import pytest
from support.needs import has_sandbox

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble
from k8sedu.homework.assignment.checking import Answer, Claim
from k8sedu.homework.assignment.constant_answers import IGNORES_ARGUMENTS, MEMORIZED_ANSWERS
from k8sedu.homework.assignment.judging import judge_of
from k8sedu.homework.assignment.split import Checks
from k8sedu.homework.marking.cell_checks import VALUE_MAX, judged_cell
from k8sedu.homework.marking.evidence import CallResult
from k8sedu.homework.marking.examined import Examined, run_attempts
from k8sedu.homework.marking.marking import (
    INCONSISTENT_ANSWER_FLAG,
    key_of,
    mark,
)
from k8sedu.homework.marking.results import CheckResult, QuestionResult, Result
from k8sedu.homework.reports.release import make_student_notebook
from tests.homework.conftest import SEED, code_cell


def doubled(
    *values: Any,
    weights: tuple[float, ...] = (1, 1, 2),
    is_strict: bool = False,
    most: float | None = None,
) -> list[CheckResult]:
    """Judge a cell of 6 points that checks double(1), and secretly double(2) and double(3)."""
    claims = tuple(
        Claim("doubles", Answer("double")(number), judge_of(2 * number), "add it twice", weight)
        for number, weight in enumerate(weights, 1)
    )
    found = {
        key_of(claim.call): value if isinstance(value, CallResult) else CallResult(value)
        for claim, value in zip(claims, values, strict=True)
    }
    return judged_cell(Checks(claims, (False, True, True), (), is_strict, most=most), 6, found)


def points(checks: list[CheckResult]) -> list[float]:
    return [check.points for check in checks]


def test_checks_share_the_points_by_weight() -> None:
    """A wrong value and a call that failed earn nothing, and only they get the hint."""
    checks = doubled(2, 5, CallResult(fault="raised KeyError"))
    assert [(check.points, check.max) for check in checks] == [(1.5, 1.5), (0, 1.5), (0, 3)]
    assert [check.fault for check in checks] == ["", "gave 5, expected 4", "raised KeyError"]
    assert [check.hint for check in checks] == ["", "add it twice", "add it twice"]
    assert points(doubled(2, 4, 6, weights=(0, 0, 0))) == [0, 0, 0]


def test_asserts_earn_all_points_or_none() -> None:
    """As in nbgrader, one failed assert costs the whole cell."""
    assert points(doubled(2, 4, 6, is_strict=True)) == [1.5, 1.5, 3]
    assert points(doubled(2, 4, 7, is_strict=True)) == [0, 0, 0]


@pytest.mark.parametrize(("most", "earned"), [(3, 3), (0, 0), (-1, 0), (6, 6), (9, 6)])
def test_a_cell_may_name_its_own_partial_credit(most: float, earned: float) -> None:
    """As in nbgrader, the credit is at least zero, and at most the points of the cell."""
    assert sum(points(doubled(2, 4, 6, most=most))) == earned


def test_a_function_that_ignores_its_arguments_earns_nothing() -> None:
    """Its one right answer is luck; the wrong ones keep their own message."""
    faults = [check.fault for check in doubled(2, 2, 2)]
    assert faults == [IGNORES_ARGUMENTS.in_(), "gave 2, expected 4", "gave 2, expected 6"]
    assert doubled(2, 0, 1, weights=(1, 0, 0))[0].fault == MEMORIZED_ANSWERS.in_()
    assert points(doubled(2, 4, 1, weights=(1, 0, 0))) == [6, 0, 0]


def test_a_long_value_is_judged_but_not_stored() -> None:
    """The limit counts the value's JSON, with its quotes."""
    longest = "x" * (VALUE_MAX - 2)
    assert [check.value for check in doubled(2, longest, longest + "x")] == [2, longest, None]


@pytest.mark.parametrize(
    ("value", "fault"), [([0, 7], ""), ([7], "gave a value without the item 1")]
)
def test_a_check_of_an_item_judges_only_that_item(value: list[int], fault: str) -> None:
    """A value without the item is a wrong answer, not an error of the grader."""
    claim = Claim("second", Answer("pair")[1], judge_of(7))
    asked = Checks((claim,), (False,), (), is_strict=False)
    (check,) = judged_cell(asked, 1, {key_of(claim.call): CallResult(value)})
    assert check.fault == fault


CHECKS = """check("one", lambda: scaled(1), 2)
### BEGIN HIDDEN TESTS
check("two", lambda: scaled(2), 4)
check("three", lambda: scaled(3), 6)
### END HIDDEN TESTS
earned("q1", 1)"""
RIGHT = "factors = [2]\ndef scaled(number):\n    return factors[0] * number"
PIXEL = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
SOLUTION = "### BEGIN SOLUTION\n{}\n### END SOLUTION"


def result_of(answer: str, *, below: str = "", why: str = "") -> Result:
    """Mark an answer to the first of two questions; `below` is a part of the second answer."""
    written = code_cell(
        SOLUTION.format("- 2: says why"), "q1-why", solution=True, grade=True, points=2
    )
    cells = [
        code_cell("from k8sedu.homework import check, earned", "setup", locked=True),
        code_cell(SOLUTION.format(RIGHT), "q1", solution=True),
        code_cell(CHECKS, "q1-tests", grade=True, locked=True, points=1),
        written | {"cell_type": "markdown"},
        code_cell(SOLUTION.format("other = 1"), "q2", solution=True),
        code_cell("assert other == 1", "q2-tests", grade=True, locked=True, points=1),
    ]
    cells[0]["metadata"]["k8sedu"] = {"homework": "setup"}
    text = json.dumps({"nbformat": 4, "metadata": {}, "cells": cells})
    assignment = assemble(nb.parse(text.encode(), name="scale.ipynb"))
    data = make_student_notebook(assignment, student="ada", seed=SEED)
    answers = {"q1": answer, "q1-why": why, "q2": f"other = 1\n{below}"}
    for cell in data["cells"]:
        name = cell["metadata"].get("nbgrader", {}).get("grade_id")
        cell["source"] = answers.get(name, cell["source"])
        if name == "q1-why" and why:
            cell["attachments"] = {"sketch.png": {"image/png": PIXEL}}
    notebook = nb.parse(json.dumps(data).encode())
    return mark(assignment, notebook, student="ada", seed=SEED, unsandboxed=not has_sandbox())


def marked(answer: str, *, below: str = "", why: str = "") -> QuestionResult:
    """Return the result of the first question."""
    return result_of(answer, below=below, why=why).questions[0]


def test_a_test_cell_has_its_points_with_two_decimals() -> None:
    """Visible and hidden checks count alike, and a written answer that is empty has no points."""
    question = marked("def scaled(number):\n    return min(2 * number, 4)")
    assert question.tests == (("q1-tests", 0.67),)
    assert [(answer.points, answer.is_code) for answer in question.manual] == [(0, False)]


def test_a_later_cell_cannot_spoil_hidden_checks() -> None:
    """In Jupyter, checks run before the cells below them. A written answer waits for a person."""
    question = marked(RIGHT, below="factors[0] = 3", why="It doubles: ![](attachment:sketch.png)")
    assert (question.auto, question.tests) == (1, (("q1-tests", 1),))
    assert [(answer.points, len(answer.pictures)) for answer in question.manual] == [(None, 1)]


@pytest.fixture
def with_earlier_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the answers that a test has marked so far count as further runs of the next notebook."""
    earlier: list[Examined] = []

    def all_runs(*arguments: Any, **keywords: Any) -> list[Examined]:
        earlier.append(next(run_attempts(*arguments, **keywords)))
        return earlier

    monkeypatch.setattr("k8sedu.homework.marking.marking.run_attempts", all_runs)


@pytest.mark.usefixtures("with_earlier_runs")
def test_visible_and_hidden_points_come_from_one_run() -> None:
    """The run that passes the visible check counts, although others have more hidden points."""
    only_hidden = "def scaled(number):\n    return max(2 * number, 3)"
    assert marked(only_hidden).auto == 0.67
    for answer in ("def scaled(number):\n    return number + 1", only_hidden):
        result = result_of(answer)
        assert [bool(check.points) for check in result.questions[0].checks] == [True, False, False]
        assert (result.questions[0].tests, result.flags) == ((("q1-tests", 0.33),), ())


@pytest.mark.usefixtures("with_earlier_runs")
def test_two_guesses_at_hidden_checks_are_reported_and_not_added() -> None:
    """Both runs pass the visible check, and each passes a different hidden one."""
    assert result_of("def scaled(number):\n    return min(2 * number, 4)").flags == ()
    result = result_of("def scaled(number):\n    return 5 if number == 2 else 2 * number")
    assert (result.questions[0].auto, result.flags) == (
        0.67,
        (INCONSISTENT_ANSWER_FLAG.format("q1"),),
    )

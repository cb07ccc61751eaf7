"""The model examines a function in the same way in a notebook, in the sandbox and on proxies."""

import json
from pathlib import Path

import pytest
from support.answer_mutants import failed_checks, surviving_mutants
from support.needs import has_sandbox

from k8sedu.homework.assignment.assignment import Assignment, assemble
from k8sedu.homework.assignment.constant_answers import MEMORIZED_ANSWERS
from k8sedu.homework.assignment.judging import JudgeError
from k8sedu.homework.assignment.notebook import parse
from k8sedu.homework.judges.examiner import Exam, Rule
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.feedback import page
from k8sedu.homework.reports.release import release
from tests.homework.conftest import code_cell, from_text, hand_in

SETUP = """from k8sedu.homework import check, earned
from k8sedu.homework.judges.examiner import Exam, Rule
given = {"size": 5}
def terms(random):
    return [random.randint(1, 9) for _ in range(6)]
exam = Exam(
    lambda terms: max(terms, default=0),
    {
        "sorted": Rule("in order", lambda random: (sorted(terms(random)),), applies=bool),
        "any": Rule("in any order", lambda random: (terms(random),), "look at all"),
    },
    draw=lambda yours, terms: f"<i>{yours} of {len(terms)} terms</i>",
)"""
SOLUTION = """def highest(terms):
    ### BEGIN SOLUTION
    return max(terms) if len(terms) > 0 else 0
    ### END SOLUTION"""
TESTS = """check(exam.checks(), lambda: highest)
### BEGIN HIDDEN TESTS
check(exam.hidden_checks(), lambda: highest)
### END HIDDEN TESTS
earned("q1", 3)"""
PICTURE = "type('P', (), {'_repr_html_': lambda _: f'<b>{given}</b>'})()"
LAST = "def highest(terms):\n    print(terms)\n    return terms.pop() if terms else 0"


def create_assignment(more: str = "") -> Assignment:
    """Return an assignment with one examined function, and optionally another test."""
    cells = [
        code_cell(SETUP, "setup", locked=True),
        code_cell(PICTURE, "") | {"metadata": {"k8sedu": {"picture": True}}},
        code_cell(SOLUTION, "q1", solution=True),
        code_cell(TESTS, "q1-tests", grade=True, locked=True, points=3),
    ]
    cells[0]["metadata"]["k8sedu"] = {"homework": "setup"}
    if more:
        cells.append(code_cell(more, "q1-more", grade=True, locked=True, points=0))
    notebook = {"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 4}
    return assemble(parse(json.dumps(notebook).encode(), name="terms.ipynb"))


def grade(assignment: Assignment, answer: str) -> Result:
    """Grade one answer."""
    submitted = hand_in(assignment, {"q1": answer})
    return mark(assignment, submitted, student="ada", seed=7, unsandboxed=not has_sandbox())


@pytest.mark.parametrize("more", ["", "assert callable(highest)"])
def test_the_smallest_difference_is_reported_and_drawn(more: str) -> None:
    """A function that is right for one rule keeps that rule's points, and sees two terms."""
    assignment = create_assignment(more)
    assert grade(assignment, SOLUTION).points == 3
    result = grade(assignment, LAST)
    lost = [check.label for check in result.questions[0].checks if check.fault and check.max]
    assert lost == ["in any order", "all rules, on other inputs"]
    assert lost == failed_checks(assignment, "q1", LAST)
    assert page(assignment, result).count(" of 2 terms</i>") == 1


def test_a_notebook_shows_the_difference_below_the_checks(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """The student sees the picture at once, and not what each of the calls has printed."""
    names = create_assignment().namespace(student="ada", seed=0)
    exec(f"{LAST}\ncheck(exam.checks(), lambda: highest)", names)
    assert " of 2 terms</i>" in names["earned"]("q1", 3)._repr_html_()
    assert not capsys.readouterr().out


def test_an_error_names_its_input() -> None:
    """An exception costs only the rules whose inputs cause it."""
    first, second, *_ = grade(create_assignment(), "highest = max").questions[0].checks
    assert first.holds
    assert second.fault.startswith("for terms = [], raised ValueError")


def test_a_table_of_the_visible_inputs_earns_nothing() -> None:
    """Students can read all visible inputs with their results."""
    assignment = create_assignment()
    checks = assignment.namespace(student="ada", seed=0)["exam"].checks()
    table = {str(*case.arguments): case.expected for one in checks for case in one.expected.cases}
    result = grade(assignment, f"def highest(terms):\n    return {table}.get(str(terms), 9)")
    assert (result.points, result.questions[0].checks[0].fault) == (0, MEMORIZED_ANSWERS.en)


def test_a_rule_without_inputs_is_an_error() -> None:
    """Otherwise, every answer would pass it."""
    exam = Exam(abs, {"none": Rule("none", lambda _: (0,), applies=bool)})
    with pytest.raises(JudgeError, match="unusable inputs"):
        exam.checks()
    with pytest.raises(JudgeError, match="no rule 'other'"):
        exam.checks("other")


def test_a_model_that_fails_names_the_input() -> None:
    """The author did not write the empty list; shrinking made it."""
    exam = Exam(max, {"all": Rule("the highest", lambda random: ([random.random()],))})
    with pytest.raises(JudgeError, match=r"ValueError.*arguments \(\[\],\).*applies="):
        exam.checks()


def test_a_released_notebook_already_shows_its_pictures(tmp_path: Path) -> None:
    """A picture cell gets its output from the student's parameters."""
    [path] = release(create_assignment(), ["ada"], tmp_path, secret=b"s" * 16)
    [output] = json.loads(path.read_bytes())["cells"][1]["outputs"]
    assert output["data"]["text/html"] == "<b>{'size': 5}</b>"


def test_no_mutant_of_the_solution_survives() -> None:
    """Shrinking reaches the boundaries, which the generators never produce."""
    assert surviving_mutants(create_assignment()) == set()


@pytest.mark.parametrize(("bound", "is_shared"), [("9", True), ("9 + SEED", False)])
def test_a_class_shares_an_exam_unless_it_depends_on_the_seed(bound: str, is_shared: bool) -> None:
    """The model then runs once, not for each student."""
    setup = SETUP.replace("randint(1, 9)", "randint(1, most)") + f"\nmost = {bound}"
    assignment = from_text(f"```python setup\n{setup}\n```\n```text q1-why 1 point\nWhy\n```")
    ada, bob = (assignment.namespace(student="", seed=seed)["exam"] for seed in (1, 2))
    assert (ada is bob) == is_shared

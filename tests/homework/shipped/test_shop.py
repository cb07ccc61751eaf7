"""The homework for the Workloads path: its source, and wrong and unusual right answers."""

import re
from functools import cache
from typing import Any

import pytest

from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.notebook import to_text
from k8sedu.homework.assignment.parts import part_of
from k8sedu.homework.assignment.values import write_into_prose
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import grade_answers
from tests.homework.shipped.shop_answers import (
    BUILDERS,
    RIGHT,
    SHOP,
    WRONG,
    find_checks,
    judge_answer,
)

POINTS = {question.id: question.points for question in SHOP.questions}
WEEK_3 = ("q1", "q2", "q3", "q4")
LATER_TERMS = re.compile(
    r"probe|readiness|liveness|StatefulSet|DaemonSet|taint|toleration|autoscal|HPA|探针|污点|扩缩",
    re.IGNORECASE,
)
DAILY = (
    "too many Pods at first",
    "one spare comes first",
    "backup only reads",
    "checks that wait longer than their period",
    "every NoExecute taint",
    "the reports are deleted",
    "all new Pods at once",
    "the Pod is tied to its node",
    "no liveness probe",
    "every disk is new",
    "every taint is tolerated",
    "the request is raised",
)


def list_cases(names: list[str]) -> list[Any]:
    """Return each answer with three seeds. Only a sample runs by day."""
    return [
        pytest.param(name, seed, marks=() if name in DAILY and seed == 1 else pytest.mark.nightly)
        for seed in (1, 2, 3)
        for name in names
    ]


@cache
def prepare_names(seed: int) -> dict[str, Any]:
    """Return the names of a student's notebook before the first answer."""
    return SHOP.namespace(student="ada", seed=seed)


@pytest.mark.parametrize("language", ["en", "zh"])
def test_the_notebook_is_made_from_the_text(language: str) -> None:
    """Run `k8sedu homework new` after a change. Both languages have the same code."""
    path = find("shop", language=language)
    text = path.with_suffix(".md").read_text(encoding="utf-8")
    assert path.read_text(encoding="utf-8") == to_text(drafts.notebook(text))
    assert "k8sedu.homework." not in text
    code = [
        [cell.source for cell in own.notebook.cells if cell.grade_id or cell.is_picture]
        for own in (SHOP, load(path))
    ]
    assert code[0] == code[1]


def test_the_solutions_earn_all_points_without_a_note() -> None:
    """The headings state the same points, and each check cell has one line."""
    result = grade_answers(SHOP, {})
    assert (result.points, result.flags) == (60, ())
    for question in SHOP.questions:
        assert question.title.endswith(f"({question.points:g} points)")
        assert [cell.source.count("\n") for cell in question.tests] == [0]


@pytest.mark.parametrize("language", ["en", "zh"])
def test_week_3_needs_no_term_of_week_4(language: str) -> None:
    """It has half of the points."""
    part = part_of(load(find("shop", language=language)), WEEK_3)
    text = "\n".join(cell.source for cell in part.notebook.cells if cell.kind == "markdown")
    assert (part.points, LATER_TERMS.findall(text)) == (30, [])


@pytest.mark.parametrize("language", ["en", "zh"])
def test_every_value_is_written_into_its_sentence(language: str) -> None:
    """A value that is too long would stay an expression."""
    cells = load(find("shop", language=language)).notebook.cells
    text = "\n".join(cell.source for cell in cells if cell.kind == "markdown")
    choose_values = prepare_names(1)["choose_values"]
    for seed in range(100):
        assert "given[" not in write_into_prose(text, choose_values(seed))


def test_half_of_the_points_are_for_puzzles_with_customers() -> None:
    """Their goal counts the customers who are lost."""
    puzzles = {
        question: getattr(find_checks(prepare_names(1), question)[0], "puzzle", None)
        for question in POINTS
    }
    with_customers = [
        question
        for question, puzzle in puzzles.items()
        if puzzle and puzzle.goal.measure.name.en == "lost customers"
    ]
    assert sum(POINTS[question] for question in with_customers) >= SHOP.points / 2


@pytest.mark.parametrize(("name", "seed"), list_cases([*RIGHT]))
def test_an_unusual_right_answer_earns_all_points(name: str, seed: int) -> None:
    """The checks read the run, so the way to the goal does not matter."""
    [question] = RIGHT[name]
    assert judge_answer(prepare_names(seed), RIGHT[name]) == (POINTS[question], [])


@pytest.mark.parametrize(("name", "seed"), list_cases([*WRONG]))
def test_a_wrong_answer_earns_its_points(name: str, seed: int) -> None:
    """A shortcut earns less than the right idea, and the advice of week 3 has no later term."""
    answers, expected = WRONG[name]
    points, faults = judge_answer(prepare_names(seed), answers)
    assert points == expected
    if answers.keys() & WEEK_3:
        assert LATER_TERMS.findall(" ".join(faults)) == []


@pytest.mark.nightly
@pytest.mark.parametrize("name", BUILDERS["MISCONCEPTIONS"])
def test_a_misconception_costs_what_its_table_says(name: str) -> None:
    """`release --check` only requires that it costs something."""
    answers, losses = BUILDERS["MISCONCEPTIONS"][name]
    [question] = answers
    assert judge_answer(prepare_names(1), answers)[0] == POINTS[question] - sum(losses.values())

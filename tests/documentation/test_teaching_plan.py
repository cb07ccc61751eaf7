"""Tests that the page for teachers agrees with the syllabus and the assignments."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from k8sedu.course import syllabus

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "guides" / "teaching.md").read_text(encoding="utf-8")
ROWS = [line.split("|")[1:-1] for line in PAGE.splitlines() if line.startswith("|")]
WEEKS = [row for row in ROWS if row[0].strip().isdigit()]
PATH_NUMBERS = [lesson.number for lesson in (*syllabus.CORE_LESSONS, *syllabus.WORKLOAD_LESSONS)]


def list_numbers(text: str) -> list[int]:
    """Return the numbers in a cell."""
    return [int(number) for number in re.findall(r"\d+", text)]


def list_questions(text: str) -> list[tuple[str, str]]:
    """Return the assignment and the number of each question that a text names."""
    mentions = re.findall(r"`(\w+)` (\d[a-z]?(?:, \d[a-z]?)*)\b", text)
    return [(name, number) for name, numbers in mentions for number in numbers.split(", ")]


def read_cells(assignment: str) -> list[dict[str, Any]]:
    """Return the cells of a built-in assignment."""
    path = ROOT / "notebooks" / "homework" / f"{assignment}.ipynb"
    cells: list[dict[str, Any]] = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return cells


def count_points(assignment: str, question: str) -> float:
    """Return the points of a question, including those of its subquestions."""
    cells = read_cells(assignment)
    grades = [cell["metadata"].get("nbgrader", {}) for cell in cells]
    return sum(
        grade.get("points", 0)
        for grade in grades
        if grade.get("grade_id", "").startswith(f"q{question}")
    )


def test_the_plan_and_the_outcomes_cover_both_paths() -> None:
    """Each lesson is in one week, in the order of its path, and has its outcomes."""
    assert [number for week in WEEKS for number in list_numbers(week[3])] == [0, *PATH_NUMBERS]
    assert list_numbers(" ".join(re.findall(r"^\| (\d+), ", PAGE, re.MULTILINE))) == PATH_NUMBERS


@pytest.mark.parametrize("week", WEEKS, ids=lambda week: week[0].strip())
def test_a_week_adds_up(week: list[str]) -> None:
    """The lectures exist, and the minutes and points are those of the lessons and questions."""
    lectures, lessons, minutes, homework, points = week[2:]
    minutes_of = {lesson.number: lesson.minutes for lesson in syllabus.LESSONS}
    for name in re.findall(r"`(\w+)`", lectures):
        assert (ROOT / "notebooks" / "lectures" / f"{name}.ipynb").exists()
    assert sum(minutes_of[number] for number in list_numbers(lessons)) == int(minutes)
    assert sum(count_points(*question) for question in list_questions(homework)) == int(points)


def test_every_named_question_exists() -> None:
    """A question that the page names has a heading in its assignment."""
    questions = list_questions(PAGE)
    assert len(questions) > 30
    for assignment, number in questions:
        text = "\n".join("".join(cell["source"]) for cell in read_cells(assignment))
        assert re.search(rf"^#+ {number}a?\. ", text, re.MULTILINE), (assignment, number)

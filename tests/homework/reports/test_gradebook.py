"""Tests for the points that go to nbgrader, with a mock. test_nbgrader.py uses the real one."""

import sys
from collections import defaultdict
from types import SimpleNamespace
from unittest.mock import MagicMock

from k8sedu.homework.marking.results import (
    CheckResult,
    HandMark,
    Late,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.homework.reports import gradebook
from k8sedu.homework.submissions.roster import Student
from tests.homework.conftest import from_text

WRITTEN = (ManualResult("q1-why", 2, "Because", 2), ManualResult("q1-how", 2, "Somehow"))
CHECKS = (CheckResult("size", hidden=False, points=1, max=5),)
QUESTIONS = (
    QuestionResult("q1", "", 4, manual=WRITTEN),
    QuestionResult("q2", "", 5, CHECKS, tests=(("q2-tests", 1),), hand=HandMark(4, "a typo")),
)
RESULT = Result("ada", "sizes", "", "graded", QUESTIONS, late=Late(60, 0.75), bonus=HandMark(1, ""))


def test_the_cells_and_the_penalty_add_up_to_the_grade(monkeypatch):
    """A bonus and a corrected question are extra credit, once each. A known address stays."""
    grades = defaultdict(SimpleNamespace)
    entry = SimpleNamespace(first_name=None, last_name=None, email="old@example.org")
    api = MagicMock(MissingEntry=LookupError)
    book = api.Gradebook.return_value
    book.find_grade.side_effect = lambda cell, *_: grades[cell]
    book.update_or_create_student.return_value = entry
    monkeypatch.setitem(sys.modules, "nbgrader.api", api)
    ada = Student("ada", name="Ada King Lovelace", email="new@example.org")
    assert gradebook.write([RESULT], "sqlite://", students=[ada]) == 1
    points = {
        cell: (grade.auto_score, grade.manual_score, grade.extra_credit)
        for cell, grade in grades.items()
    }
    assert points == {"q1-why": (None, 2, 1), "q1-how": (None, None, 0), "q2-tests": (1, None, 3)}
    assert [cell for cell, grade in grades.items() if grade.needs_manual_grade] == ["q1-how"]
    assert book.find_submission_notebook.return_value.late_submission_penalty == 1.5
    assert (entry.last_name, entry.email) == ("Lovelace", "old@example.org")
    book.db.commit.assert_called_once()


def test_a_question_of_another_edition_keeps_its_late_points():
    """They become extra credit, so the grade stays the same."""
    assignment = from_text("# Sizes\n```text q1-why 2 points\nBecause\n```")
    restricted = gradebook.restrict_to_edition(assignment, RESULT)
    assert (restricted.raw, restricted.extra, restricted.points) == (2, 4, 5.5)

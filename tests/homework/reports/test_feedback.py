"""Tests for the feedback page, which explains missing points."""

from datetime import UTC, datetime
from typing import Any

import pytest
from support.marked_results import changed

from k8sedu.homework.marking.results import QuestionResult, Result
from k8sedu.homework.reports import disclosed, feedback


@pytest.fixture(scope="module")
def ada(raft_class: Any) -> Result:
    """Return a student whose answers are all correct."""
    result: Result = raft_class.mark({}, student="ada")
    return result


def test_a_student_learns_why_points_are_missing(raft_class: Any, ada: Result) -> None:
    """A written answer is below its question, with its drawing. When results are revealed, there is
    also the rubric, which is open if points are missing.
    """
    question = ada.questions[4]
    first = question.manual[0]._replace(
        answer="It is safe.", points=1.0, pictures=(("a.png", "iVBORw=="), ("b.png", "no picture!"))
    )

    def page(points: float, *, reveal: bool = True) -> str:
        read_one = question._replace(manual=(first._replace(points=points),))
        return feedback.page(
            raft_class.assignment,
            ada._replace(questions=(*ada.questions[:4], read_one, *ada.questions[5:])),
            reveal=reveal,
        )

    assert (
        page(1).index("Can this damage make two servers")
        < page(1).index("It is safe.")
        < page(1).index("data:image/png;base64,iVBORw==")
    )
    assert "no picture!" not in page(1)
    assert "<details open><summary>A complete answer" in page(1)
    assert "<details><summary>A complete answer" in page(3)
    assert "A complete answer" not in page(1, reveal=False)


def test_a_mark_by_hand_is_told_without_a_notebook(raft_class: Any, ada: Result) -> None:
    """A student with an oral exam and no notebook also has a feedback page."""
    missing = changed(ada._replace(status="missing"), "q1", "2", why="at the board")
    assert "q1: points set by hand to 2: at the board" in feedback.page(
        raft_class.assignment, missing
    )


def test_an_error_is_told_at_its_question(raft_class: Any) -> None:
    """The error is below the heading of its question, and a hidden check that fails for the same
    reason refers to it.
    """
    result = raft_class.mark({"q1": "def legal(logs)\n    return []"}, student="ada")
    page = feedback.page(raft_class.assignment, result)
    head, first = page.split("<section", 2)[:2]
    assert "SyntaxError" in first
    assert "SyntaxError" not in head
    visible = [check for check in result.questions[0].checks if not check.hidden]
    assert first.count("does not exist, because the cell q1 did not finish") == len(visible) + 1


def test_until_the_deadline_nothing_is_said_about_hidden_checks(raft_class: Any) -> None:
    """Two answers that differ only in hidden checks get the same page, except for the answer. After
    the last deadline, the page has the sum for each question.
    """
    deadline = datetime(2026, 12, 5, 18, tzinfo=UTC)
    question = "def wins(votes, old, new):\n    return len(votes) > 3  # "
    pages = {}
    for day in (2, 6):
        for answer in ("", "or more"):
            result = raft_class.mark({"q8": question + answer})
            if answer:
                result = result._replace(questions=tuple(map(without_hidden, result.questions)))
            if day < deadline.day:
                (result,) = disclosed.withhold_until([result], deadline)
            page = feedback.page(raft_class.assignment, result)
            pages[day, answer] = page.replace("# or more", "# ").replace(result.submission, "")
    assert pages[2, ""] == pages[2, "or more"]
    assert "follow after the last deadline (2026-12-05 18:00)" in pages[2, ""]
    assert pages[6, ""] != pages[6, "or more"]


def without_hidden(question: QuestionResult) -> QuestionResult:
    """Return a question whose hidden checks all fail."""
    checks = (
        check._replace(points=0.0, fault="is wrong") if check.hidden else check
        for check in question.checks
    )
    return question._replace(checks=tuple(checks))

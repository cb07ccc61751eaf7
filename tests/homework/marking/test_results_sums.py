"""Tests for the sums of a result: checks, written answers, a person's marks, penalty and bonus."""

from datetime import UTC, datetime

from k8sedu.homework.assignment.constant_answers import IGNORES_ARGUMENTS
from k8sedu.homework.marking.results import (
    CheckResult,
    HandMark,
    Late,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.homework.remarks import Kind, Remark

THIRD = CheckResult("right", hidden=False, points=1 / 3, max=1 / 3)
WRONG = CheckResult("wrong", hidden=False, points=0, max=1, fault="gave 2, expected 3")
WRITTEN = (ManualResult("why", 2, "because", 1.126), ManualResult("how", 2, "so"))
QUESTION = QuestionResult("q1", "Logs", 6, (THIRD, THIRD, WRONG), WRITTEN)


def result(*questions: QuestionResult) -> Result:
    return Result("ada", "raft", "", "graded", questions)


def test_a_question_adds_checks_and_written_answers() -> None:
    """Points have two decimals, and an answer that nobody has graded counts as 0 and stays open."""
    assert (QUESTION.auto, QUESTION.by_hand, QUESTION.points) == (0.67, 1.126, 1.8)
    assert result(QUESTION).open == ("how",)


def test_points_for_a_whole_question_replace_all_others() -> None:
    """Its written answers are then no longer open."""
    mark = HandMark(0.256, "copied")
    question = QUESTION._replace(hand=mark)
    assert (question.by_hand, question.points) == (-0.41, 0.26)
    assert (result(question).open, result(question).changes) == ((), {"q1": mark})


def test_the_penalty_reduces_the_questions_but_not_the_bonus() -> None:
    """A deduction takes at most all points."""
    late = result(QUESTION, QUESTION)._replace(late=Late(60, 0.333))
    assert (late.raw, late.points, late.changes) == (3.6, 1.2, {})
    bonus = HandMark(2, "found our mistake")
    rewarded = late._replace(bonus=bonus)
    assert (rewarded.points, rewarded.changes) == (3.2, {"bonus": bonus})
    assert late._replace(bonus=HandMark(-5, "copied")).points == 0


def test_only_a_wrong_answer_to_a_visible_check_shows() -> None:
    """A right answer that earns nothing is no fault that the student could look for."""
    unearned = WRONG._replace(fault=Remark(IGNORES_ARGUMENTS.in_("en"), Kind.UNEARNED))
    hidden = WRONG._replace(hidden=True)
    assert [check.holds for check in (THIRD, unearned)] == [True, False]
    assert QUESTION.shows_fault
    assert not QUESTION._replace(checks=(THIRD, unearned, hidden)).shows_fault


def test_a_student_may_have_no_deadline() -> None:
    """The class has none, or the student is exempt."""
    due = datetime(2026, 12, 1, 18, tzinfo=UTC)
    texts = ("", "none", due.isoformat())
    assert [result()._replace(due=text).deadline for text in texts] == [None, None, due]


def test_pictures_that_the_grader_drew_were_not_handed_in() -> None:
    """Only the notebook's own pictures can tell whether an answer has changed."""
    answer = ManualResult("plot", 2, "plot()", pictures=(("own", "AA=="), ("drawn-1", "AQ==")))
    assert answer.handed_in == (("own", "AA=="),)

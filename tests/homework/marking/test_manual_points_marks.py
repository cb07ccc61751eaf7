"""Tests for points that a person sets, and for what remains of them after grading again."""

from typing import Any

import pytest
from support.marked_results import changed, with_hands, with_marks_for_everyone

from k8sedu.homework.marking.manual_points import (
    HandError,
    describe_overrides,
    parse_points,
    reasons,
)
from k8sedu.homework.marking.results import HandMark, ManualResult, QuestionResult, Result

ANSWER = ManualResult("why", 2, "a majority overlaps")


def result(*written: ManualResult, most: float = 4, submission: str = "first") -> Result:
    questions = (
        QuestionResult("q0", "Terms", 9),
        QuestionResult("q1", "Logs", most, manual=written),
    )
    return Result("ada", "raft", "", "graded", questions, submission=submission)


@pytest.mark.parametrize(
    ("question", "points", "counted"),
    [
        ("Q1", "0", 0),
        ("q1", "4", 4),
        ("q1", "1.500", 1.5),
        ("bonus", "−2,5", -2.5),
        ("bonus", "– 2", -2),
    ],
)
def test_points_are_read_as_people_type_them(question: str, points: str, counted: float) -> None:
    """Both ends of the range are allowed, and only a bonus may be negative."""
    (mark,) = changed(result(), question, points, why="agreed").changes.values()
    assert mark.points == counted


@pytest.mark.parametrize(
    ("question", "points", "why"),
    [
        ("q1", "4.5", "x"),
        ("q1", "-1", "x"),
        ("q1", "", "x"),
        ("q1", "many", "x"),
        ("q2", "1", "x"),
        ("q1", "1", ""),
    ],
)
def test_a_change_needs_a_question_points_and_a_reason(
    question: str, points: str, why: str
) -> None:
    """Points are between 0 and the question's own maximum."""
    with pytest.raises(HandError):
        changed(result(), question, points, why=why)


def test_a_number_with_two_possible_readings_is_rejected() -> None:
    """1.500 may be one and a half, or fifteen hundred."""
    with pytest.raises(HandError):
        parse_points("1.500", 0, 2_000)


def test_a_change_can_be_repeated_revised_and_undone() -> None:
    """A repetition keeps the first author; `auto` removes the mark and the warnings about it."""
    first = changed(result(), "q1", "3", why="unclear", by="eve")
    assert changed(first, "q1", "3") is changed(first, "q1", "3", why="unclear") is first
    assert changed(first, "q1", "3", why="agreed").changes["q1"].why == "agreed"
    flagged = first._replace(flags=("q1 was given 3 points", "late"))
    assert changed(flagged, "q1", "auto") == result()._replace(flags=("late",))


def test_graders_and_students_read_each_change() -> None:
    """Only graders learn who made it."""
    marked = changed(
        changed(result(), "q1", "3", why="unclear", by="eve"), "bonus", "1", why="help"
    )
    assert list(describe_overrides(marked)) == [
        "q1: 3 instead of 0 points (eve: unclear)",
        "bonus: 1 point (help)",
    ]
    assert list(reasons(marked, "en")) == [
        "q1: points set by hand to 3: unclear",
        "Bonus points: +1: help",
    ]


def test_marks_for_everyone_go_to_those_who_handed_in() -> None:
    """A student's own mark takes precedence."""
    marks = {name: HandMark(1, "our mistake") for name in ("q0", "q1", "gone", "bonus")}
    own = changed(result(), "q1", "3", why="unclear")
    assert with_marks_for_everyone(own, marks).points == 1 + 3 + 1
    assert with_marks_for_everyone(result()._replace(status="missing"), marks).points == 0


@pytest.mark.parametrize(
    ("points", "most", "kept"), [("4", 6, 6), ("3", 6, 3), ("3", 2, 2), ("3", 4, 3)]
)
def test_a_mark_follows_a_new_maximum(points: str, most: float, kept: float) -> None:
    """Full points stay full, others stay within the maximum, and the grader is told."""
    old = changed(changed(result(), "q1", points, why="unclear"), "bonus", "1", why="help")
    new = with_hands(result(most=most), old, result())
    assert new.points == kept + 1
    assert ["its maximum is now" in flag for flag in new.flags] == [True] * (most != 4)


def test_the_grader_checks_marks_for_other_work_again() -> None:
    """A new submission needs a warning only if the answer differs, or the question is gone."""
    old = changed(changed(result(), "q1", "3", why="unclear"), "bonus", "1", why="help")
    assert not with_hands(result(submission="second"), old).flags
    (flag,) = with_hands(result(submission="second")._replace(code=(("q1", "x = 1"),)), old).flags
    assert "the answer has changed" in flag
    (flag,) = with_hands(result()._replace(questions=()), old).flags
    assert "no longer part of the graded work" in flag
    assert with_hands(result()) == result()


PLOT, OTHER_PLOT = (("plot", "AA=="),), (("plot", "AQ=="),)
KEPT: dict[str, tuple[dict[str, Any], dict[str, Any], tuple[Any, ...]]] = {
    "other spaces": ({"points": 1}, {"answer": " a  majority overlaps"}, (1, "", "")),
    "only a comment": ({"comment": "ask"}, {"max": 4}, (None, "ask", "")),
    "full points": ({"points": 2}, {"max": 4}, (4, "", "")),
    "no points": ({"points": 0}, {"max": 4}, (0, "", "")),
    "a part of another maximum": ({"points": 1}, {"max": 4}, (None, "", "1 of 2 points")),
    "other words": (
        {"points": 1, "comment": "ok"},
        {"answer": "no"},
        (None, "", "1 of 2 points: ok"),
    ),
    "a comment on other words": ({"comment": "ask"}, {"answer": "no"}, (None, "", "ask")),
    "another answer": ({"points": 1, "id": "how"}, {}, (None, "", "")),
    "an empty answer": ({"points": 0, "answer": ""}, {}, (None, "", "")),
    "an emptied answer": ({"points": 1}, {"answer": "", "points": 0}, (0, "", "")),
    "another plot": (
        {"points": 1, "pictures": PLOT},
        {"pictures": OTHER_PLOT},
        (None, "", "1 of 2 points"),
    ),
}


@pytest.mark.parametrize(("old", "new", "kept"), KEPT.values(), ids=KEPT)
def test_a_written_answer_keeps_its_points_while_it_is_the_same(
    old: dict[str, Any], new: dict[str, Any], kept: tuple[Any, ...]
) -> None:
    """Otherwise, a person grades it again and sees the previous points."""
    again = result(ANSWER._replace(**new), submission="second")
    (answer,) = (
        with_hands(again, result(ANSWER), result(ANSWER._replace(**old))).questions[1].manual
    )
    assert (answer.points, answer.comment, answer.before) == kept


def test_the_same_submission_keeps_its_points_if_a_plot_differs() -> None:
    """Drawing a plot again may change a few of its pixels."""
    old = result(ANSWER._replace(points=1, pictures=PLOT))
    assert with_hands(result(ANSWER._replace(pictures=OTHER_PLOT)), old).points == 1

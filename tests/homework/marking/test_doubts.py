"""A flag is a doubt, unless it is known to be harmless or cannot change the points any more."""

import pytest

from k8sedu.homework.marking.doubts import HARMLESS, list_doubtful_flags
from k8sedu.homework.marking.results import (
    CheckResult,
    HandMark,
    QuestionResult,
    Result,
    as_json,
    from_json,
)
from k8sedu.homework.remarks import Kind, Remark

RIGHT = QuestionResult("right", "", 1, (CheckResult("", False, 1, 1),))
WRONG = QuestionResult("wrong", "", 1, (CheckResult("", False, 0, 1, "gave 2"),))
EMPTY = QuestionResult(
    "empty", "", 1, (CheckResult("", False, 0, 1, Remark("no answer", Kind.UNANSWERED)),)
)
DECIDED = WRONG._replace(id="decided", hand=HandMark(1, "agreed"))


def is_doubt(flag, *questions):
    result = Result("ada", "quorum", "", "graded", questions, flags=(flag,))
    return bool(list(list_doubtful_flags(from_json(as_json(result), "a test"))))


@pytest.mark.parametrize("kind", Kind)
def test_every_kind_is_a_doubt_unless_it_is_listed(kind):
    """No flag matters once a person has set the points of every question."""
    assert is_doubt(Remark("a remark", kind), RIGHT, WRONG, EMPTY) is (kind not in HARMLESS)
    assert not is_doubt(Remark("a remark", kind), DECIDED)


def test_the_sandbox_matters_only_if_an_answer_fails():
    """It cannot be the reason why a question was left unanswered."""
    flag = Remark("no network", Kind.DIFFERS_AT_HOME)
    assert is_doubt(flag, RIGHT, WRONG)
    assert not is_doubt(flag, RIGHT, EMPTY, DECIDED)


@pytest.mark.parametrize(
    ("name", "expected"), [("right", False), ("empty", True), ("decided", False)]
)
def test_a_flag_on_one_question_depends_only_on_that_question(name, expected):
    """The record stores which question that is."""
    flag = Remark("added later", Kind.MISSING_QUESTION, [name])
    assert is_doubt(flag, RIGHT, WRONG, EMPTY, DECIDED) is expected


def test_a_harmless_remark_of_an_earlier_release_stays_harmless():
    """An upgraded class keeps the remarks on its downloads, which have no kinds."""
    assert not is_doubt(Remark("2 attempts were submitted; the latest counts"), WRONG)

"""For whom a grader's points count, and for how long."""

import pytest

from k8sedu.homework.marking.manual_points import HandError
from k8sedu.homework.record.decisions import (
    BONUS_TARGET,
    Signature,
    accept_unchecked,
    keep_outdated,
    list_targets,
    withdraw_outdated,
)
from k8sedu.homework.record.facts import WHOLE_CLASS
from k8sedu.homework.record.grades import derive_grades
from k8sedu.homework.submissions.students import Student
from tests.homework.record.sample_facts import (
    AGREED,
    TEAM,
    add_graded,
    change_policy,
    decide,
    make_class,
    make_result,
    result_of,
    withdraw,
)


@pytest.fixture
def facts():
    """Ada has 6 points, and Bob has not submitted."""
    facts = make_class()
    add_graded(facts)
    return facts


def list_points(facts):
    return [grade.result.points for grade in derive_grades(facts)]


def test_only_a_bonus_can_be_negative():
    """A question takes anything from 0 to its maximum."""
    question = list_targets(make_result())[0]
    assert [question.parse_points(text) for text in ("0", "10")] == [0, 10]
    assert BONUS_TARGET.parse_points("-2") == -2
    for text in ("-0.5", "10.5"):
        with pytest.raises(HandError):
            question.parse_points(text)


def test_changed_points_need_a_reason(facts):
    """A written answer needs none, and neither do the same points again."""
    decide(facts, "ada", "why", 3, Signature())
    decide(facts, "ada", "Q1", 8)
    assert decide(facts, "ada", "q1", 8, Signature()) is None
    for name in ("q1", "bonus", "q9"):
        with pytest.raises(HandError, match=name):
            decide(facts, "ada", name, 9, Signature())
    assert decide(facts, "ada", "q1", 9).points == 8
    assert decide(facts, "ada", "q1", 7).points == 9


def test_points_for_the_class_need_a_submission(facts):
    """The two bonuses add up, and keep their reasons, their authors and the later time."""
    decide(facts, WHOLE_CLASS, "q1", 10)
    decide(facts, WHOLE_CLASS, "bonus", 1, Signature("typo", "eve", "2026-11-05"))
    decide(facts, "ada", "bonus", 0.5, Signature("talk", "tina", "2026-11-06"))
    result = result_of(facts)
    assert list_points(facts) == [11.5, 0]
    assert result.bonus == (1.5, "typo (+1), talk (+0.5)", "eve, tina", "2026-11-06")
    assert result.class_marks == ("bonus", "q1")
    assert result.own_bonus.points == 0.5


def test_a_members_own_points_beat_those_of_the_group():
    """This holds although the group's came later. An override is only for one member."""
    facts = make_class(groups=TEAM)
    add_graded(facts)
    decide(facts, "bob", "why", 1)
    decide(facts, "bob", "why", 3, is_for_group=True)
    assert list_points(facts) == [9, 7]
    decide(facts, "ada", "q1", 0)
    assert list_points(facts) == [3, 7]
    change_policy(facts, groups={})
    assert result_of(facts).points == 3


def test_written_points_reach_a_group_that_is_named_later(facts):
    """They belong to the notebook."""
    decide(facts, "ada", "why", 3)
    change_policy(facts, groups=TEAM)
    add_graded(facts)
    assert list_points(facts) == [9, 9]
    assert result_of(facts, "bob").group == ("ada", "bob")


@pytest.mark.parametrize(
    ("name", "given", "new_max", "for_now", "kept"),
    [
        ("why", 4, 8, 8, 8),
        ("why", 0, 8, 0, 0),
        ("why", 1, 8, 0, 1),
        ("q2", 3, 8, 3, 3),
        ("q2", 3, 2, 2, 2),
    ],
)
def test_full_points_stay_full_under_another_maximum(facts, *, name, given, new_max, for_now, kept):
    """A part of a rubric's points waits for a person, and an override is capped."""
    decide(facts, "ada", name, given)
    add_graded(facts, written_max=new_max)
    result = result_of(facts)
    assert result.points == 6 + for_now
    assert result.unsettled == (
        f"{name} was given {given} of 4 points by hand, but its maximum is now {new_max} points",
    )
    keep_outdated(facts, "ada", AGREED)
    assert (result_of(facts).points, result_of(facts).unsettled) == (6 + kept, ())


def test_a_restored_answer_gets_its_points_back(facts):
    """White space is no change. The grader of another answer sees the earlier points."""
    decide(facts, "ada", "why", 3)
    add_graded(facts, "b", answer="No idea.")
    (answer,) = result_of(facts).questions[1].manual
    assert (answer.points, answer.before) == (None, "3 of 4 points: agreed")
    decide(facts, "ada", "why", 1)
    add_graded(facts, "c", answer="Majorities\n overlap.")
    assert (result_of(facts).points, result_of(facts).unsettled) == (9, ())


def test_withdrawing_outdated_points_leaves_the_others(facts):
    """The points that they had replaced do not return."""
    for name, points in (("why", 2), ("why", 3), ("q1", 8)):
        decide(facts, "ada", name, points)
    add_graded(facts, "b", answer="No idea.")
    withdraw_outdated(facts, "ada", AGREED)
    result = result_of(facts)
    assert (result.points, result.open, result.unsettled) == (8, ("why",), ())


def test_unchecked_questions_are_accepted_for_one_notebook(facts):
    """Until a notebook has run, nobody doubts the points for its answers."""
    decide(facts, "ada", "why", 3)
    for digest in "bc":
        add_graded(facts, digest, status="failed", answer="")
        assert result_of(facts).unsettled == ("q1, q2 were not checked: the grader failed",)
        accept_unchecked(facts, "ada", AGREED)
        assert result_of(facts).unsettled == ()


def test_a_withdrawn_stranger_leaves_the_table(facts):
    """A student on the class list stays, with a flag."""
    withdraw(facts, 2)
    assert [grade.result.student for grade in derive_grades(facts)] == ["bob"]
    change_policy(facts, class_list=(Student("ada"),))
    assert [len(grade.result.flags) for grade in derive_grades(facts)] == [1, 0]

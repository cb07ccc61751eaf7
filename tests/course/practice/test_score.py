"""Tests for partial credit, and for the lessons that an exam recommends."""

from dataclasses import replace
from fractions import Fraction

import pytest

from k8sedu.course.lesson_list import named
from k8sedu.course.practice import study
from k8sedu.course.practice.score import Score, credit, percent, shares
from k8sedu.kube.practice.catalog import names, summary_of
from k8sedu.kube.practice.task import GROUPS


@pytest.mark.parametrize(
    ("holds", "expected"),
    [
        ("++++-", 0.5),
        ("--++", 0),
        ("+-++", 0.5),
        ("++++", 1),
        ("++-+", 0.5),
        ("+--+", 0),
        ("----", 0),
    ],
)
def test_only_goals_earn_credit(holds: str, expected: float) -> None:
    """The last two conditions hold from the start, so they count only when they are broken.
    A fifth condition is a ground rule, which a verdict lists only when it is broken. The shares
    that the report prints add up to the credit.
    """
    untouched = [False, False, True, True]
    assert credit([mark == "+" for mark in holds], untouched) == expected
    printed = shares([mark == "+" for mark in holds], untouched)
    assert len(printed) == len(holds)
    assert max(sum(Fraction(share) for share in printed if share), 0) == expected


def score_of(name: str, minutes: int, earned: Fraction) -> Score:
    """Return a score for a task of some length."""
    return Score(name, replace(summary_of(name), minutes=minutes), earned)


def test_long_tasks_count_more() -> None:
    """The total is weighted by minutes, and never rounded up to the pass mark."""
    assert percent([score_of("undo", 9, Fraction(1)), score_of("ledger", 3, Fraction(0))]) == 75
    assert percent([score_of("undo", 5, Fraction(659, 1000))]) == 65


def test_the_costliest_topic_comes_first() -> None:
    """A solved task needs no lesson."""
    scores = [
        score_of("undo", 4, Fraction(1, 2)),
        score_of("ledger", 3, Fraction(0)),
        score_of("noon-sale", 9, Fraction(1)),
    ]
    found = [(lesson.name, tasks) for lesson, tasks in study.lessons_for(scores)]
    assert found == [("statefulset", ["ledger"]), ("deployment", ["undo"])]


def test_recommended_lessons_and_tasks_exist() -> None:
    """Every group has a lesson, so a new task gets a recommendation, too."""
    assert set(study.GROUP_LESSONS) == set(GROUPS)
    assert all(named(lesson).ready for lesson in (*study.TASKS, *study.GROUP_LESSONS.values()))
    assert set(" ".join(study.TASKS.values()).split()) <= set(names())

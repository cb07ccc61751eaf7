"""Tests with typical wrong answers to the etcd homework: each misconception loses exactly its
points.
"""

from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.judges import etcd as judge
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find

WRONG = wrong_answers(find("etcd"))
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = WRONG["MISCONCEPTIONS"]
"""Misconception → the answers, and the failed checks with their points."""


def lost(result: Any) -> dict[str, float]:
    """Return the failed checks that have points, with these points."""
    return {
        check.label: round(check.max, 2)
        for question in result.questions
        for check in question.checks
        if check.fault and check.max
    }


def test_the_reference_scores_full(etcd_class: Any) -> None:
    """The instructor's own answers get full points."""
    result = etcd_class.mark({})
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        36,
        ("q5-why",),
        40,
    )


def test_the_empty_notebook_scores_nothing(etcd_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {cell.grade_id: cell.source for cell in etcd_class.hand_in({}).cells if cell.solution}
    result = etcd_class.mark(stubs)
    assert (result.points, result.open) == (0, ())


@pytest.mark.parametrize("belief", MISCONCEPTIONS)
def test_a_misconception_loses_exactly_its_points(etcd_class: Any, belief: str) -> None:
    """A student with this misconception loses exactly the listed checks."""
    answers, expected = MISCONCEPTIONS[belief]
    assert lost(etcd_class.mark(answers)) == expected


@pytest.mark.parametrize("seed", range(0, 60, 6))
def test_every_student_has_tasks_of_the_same_difficulty(etcd_class: Any, seed: int) -> None:
    """For any seed, the reference gets full points."""
    assert rehearse(etcd_class.assignment, student="x", seed=seed) == []
    assert lost(etcd_class.mark({}, seed=seed)) == {}


@pytest.mark.parametrize(
    "commands",
    [
        "",
        "nonsense",
        "put",
        "put a",
        "compact x",
        "\x00",
        "put a 1\n" * 500,
        "y" * 20_000,
        3,
        ["put a 1", 3],
        "txn then " * 2_000,
    ],
)
def test_commands_that_are_none_are_told_in_a_sentence(commands: Any) -> None:
    """For invalid commands, the judge's message gives the reason."""
    assert judge.holds({"a": "1"}).fault(commands)
    assert judge.is_one("txn").fault(commands)

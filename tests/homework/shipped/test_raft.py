"""Tests with typical wrong answers to the Raft homework: each misconception loses exactly its
points.
"""

from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import given_of, rehearse
from k8sedu.homework.judges import raft as judge
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find

WRONG = wrong_answers(find("raft"))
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


def test_the_reference_scores_full(raft_class: Any) -> None:
    """The instructor's own answers lose no points; the written ones must still be marked
    manually.
    """
    result = raft_class.mark({})
    assert lost(result) == {}
    assert sum(question.auto for question in result.questions) == 46
    assert result.open == ("q4-why", "q5-why", "q7-why", "q8-why")
    assert (result.max, result.status, result.notes, result.flags) == (60, "graded", (), ())


def test_the_empty_notebook_scores_nothing(raft_class: Any) -> None:
    """The released notebook without answers gets 0 points, and nothing must be marked manually."""
    stubs = {cell.grade_id: cell.source for cell in raft_class.hand_in({}).cells if cell.solution}
    result = raft_class.mark(stubs)
    assert (result.points, result.open, result.status) == (0, (), "graded")


@pytest.mark.parametrize("belief", MISCONCEPTIONS)
def test_a_misconception_loses_exactly_its_points(raft_class: Any, belief: str) -> None:
    """A student with this misconception loses exactly the listed checks."""
    answers, expected = MISCONCEPTIONS[belief]
    assert lost(raft_class.mark(answers)) == expected


@pytest.mark.parametrize("seed", range(12))
def test_every_student_has_tasks_of_the_same_difficulty(raft_class: Any, seed: int) -> None:
    """For any seed, the reference gets full points, and the parameters have the same form."""
    assignment = raft_class.assignment
    assert rehearse(assignment, student="x", seed=seed * 7919) == []
    given, other = (
        given_of(assignment.namespace(student="x", seed=number)) for number in (seed * 7919, 0)
    )
    assert shape(given) == shape(other)
    assert lost(raft_class.mark({}, seed=seed * 7919)) == {}


def shape(value: Any) -> Any:
    """Return a value with its leaves replaced by their types."""
    if isinstance(value, dict):
        return {key: shape(inner) for key, inner in value.items()}
    return [shape(item) for item in value] if isinstance(value, list) else type(value).__name__


def test_students_have_tasks_of_their_own(raft_class: Any) -> None:
    """Twenty students have at least fifteen different clusters."""
    drawn = {
        str(given_of(raft_class.assignment.namespace(student="x", seed=seed))) for seed in range(20)
    }
    assert len(drawn) >= 15


def test_the_rubric_adds_up(raft_class: Any) -> None:
    """Each written answer has a rubric for all its points; together with the checks, there are 60
    points, as in the quiz.
    """
    assignment = raft_class.assignment
    for question in assignment.questions:
        for cell in question.manual:
            assert sum(item.points for item in assignment.rubric(cell)) == cell.points
    assert assignment.points == 60


@pytest.mark.parametrize(
    "schedule",
    [
        "nonsense",
        "timeout n9",
        "timeout",
        "deliver x",
        "partition n1 n7",
        "x" * 30_000,
        "timeout n1\n" * 500,
        "\x00",
        "change n1 ???",
    ],
)
def test_a_schedule_that_is_none_is_told_in_a_sentence(schedule: str) -> None:
    """For an invalid schedule, the judge's message gives the reason."""
    assert judge.diverges("n1", size=3).fault(schedule)
    assert judge.acts(size=3).fault(schedule)


@pytest.mark.parametrize(
    ("times", "is_right"),
    [((3, 6), False), ((4, 8), False), ((5, 10), True), ((7.33, 14.66), True), ((20, 45), False)],
)
def test_the_same_multiple_of_the_delay_gets_the_same_verdict(
    times: tuple[float, float], is_right: bool
) -> None:
    """On each network that a student can get, the judges accept or reject the same rule."""
    for shortest in (40, 80, 160, 320):
        slowest = shortest * 3 // 2
        wan: dict[str, Any] = {"size": 5, "delay_ms": (shortest, slowest)}
        judges = judge.recovers(**wan, within_ms=20 * slowest), judge.one_leader_per_term(**wan)
        faults = [one.fault([int(factor * slowest) for factor in times]) for one in judges]
        assert any(faults) != is_right
        assert not any("expected [shortest" in fault for fault in faults)


@pytest.mark.parametrize(
    "value",
    [
        None,
        3,
        [],
        [1],
        [300, 150],
        [True, 300],
        [10, 20_000],
        ["a", "b"],
        {"a": 1},
        [0, 5],
        [10.0, 20.0],
    ],
)
def test_timeouts_that_are_none_are_told_in_a_sentence(value: Any) -> None:
    """For invalid timeouts, the judge's message describes the expected form."""
    timers = judge.one_leader_per_term(size=5, delay_ms=(40, 60))
    assert "expected [shortest, longest]" in timers.fault(value)

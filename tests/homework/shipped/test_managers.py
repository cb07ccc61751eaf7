"""Tests with typical wrong answers to the homework on resource managers: each misconception loses
exactly its points.
"""

from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.judges import managers as judge
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find

WRONG = wrong_answers(find("managers"))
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


def test_the_reference_scores_full(managers_class: Any) -> None:
    """The instructor's own answers get full points."""
    result = managers_class.mark({})
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        50,
        ("q3-why",),
        55,
    )


def test_the_empty_notebook_scores_nothing(managers_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {
        cell.grade_id: cell.source for cell in managers_class.hand_in({}).cells if cell.solution
    }
    result = managers_class.mark(stubs)
    assert (result.points, result.open) == (0, ())


@pytest.mark.parametrize("belief", MISCONCEPTIONS)
def test_a_misconception_loses_exactly_its_points(managers_class: Any, belief: str) -> None:
    """A student with this misconception loses exactly the listed checks."""
    answers, expected = MISCONCEPTIONS[belief]
    assert lost(managers_class.mark(answers)) == expected


@pytest.mark.parametrize("seed", range(0, 40, 8))
def test_every_student_has_tasks_of_the_same_difficulty(managers_class: Any, seed: int) -> None:
    """For any seed, the reference gets full points, and the best wrong scoring functions lose the
    same points.
    """
    assert rehearse(managers_class.assignment, student="x", seed=seed) == []
    assert lost(managers_class.mark({}, seed=seed)) == {}
    for belief in ("best fit is enough", "spread the load", "a core is a gigabyte"):
        answers, expected = MISCONCEPTIONS[belief]
        assert lost(managers_class.mark(answers, seed=seed)) == expected


@pytest.mark.parametrize("seed", range(3))
def test_a_cell_of_ones_own_tells_good_scorers_from_others(seed: int) -> None:
    """Borg's hybrid scoring places at least two tasks more than any other, so there is a clear
    limit between them.
    """
    cell = judge.whole_cell(seed=seed)
    best, others = (
        judge.placed(cell, judge.SCORES["hybrid"]),
        [judge.placed(cell, judge.SCORES[name]) for name in judge.WORSE],
    )
    assert max(others) < judge.enough(cell) < best
    assert judge.fills(cell, at_least=best).fault(judge.place(cell, judge.SCORES["hybrid"])) == ""


CELL = judge.large_after_small(cores=16, machines=4)


@pytest.mark.parametrize(
    ("placement", "reason"),
    [
        ("nonsense", "expected a list of 7 machines"),
        ([0] * 6, "expected a list of 7 machines"),
        ([4, *[0] * 6], "expected a machine from 0 to 3 or None"),
        ([True, *[0] * 6], "expected a machine from 0 to 3 or None"),
        (
            [0, 0, 0, 0, 0, 1, 2],
            (
                "puts task 4 on machine 0, which has too little room: it needs [16, 64], and [0, 0]"
                " is left"
            ),
        ),
        ([None] * 7, "refuses task 0, which needs [4, 16], although machine 0 has [16, 64] left"),
        (
            [0, 1, 2, 3, None, None, None],
            "places 4 of 7 tasks, expected 7; 0 % of the machines is stranded",
        ),
    ],
)
def test_a_placement_is_not_believed_but_played(placement: Any, reason: str) -> None:
    """The judge runs the submitted placement, and explains what is wrong with it."""
    assert reason in judge.fills(CELL, at_least=7).fault(placement)


def test_a_placement_is_drawn() -> None:
    """The picture counts the tasks that found no room. An invalid placement has none."""
    picture = judge.fills(CELL, at_least=7).picture(judge.place(CELL, judge.SCORES["epvm"]))
    assert "Your scorer leaves 3 tasks pending" in picture
    assert judge.fills(CELL, at_least=7).picture("nonsense") == ""


@pytest.mark.parametrize(
    "value", ["", 3, ["a"], ["a", "b", "c", "d", "e"], ["a", "a", "x", "a"], [1, 2, 3, 4]]
)
def test_a_list_that_is_none_is_told(value: Any) -> None:
    """The form is checked first: the number of items, and that each item is valid."""
    assert "expected" in judge.listed("a", "b", None, count=4).fault(value)
    assert judge.listed("a", "b", None, count=4).fault(["a", None, "b", "a"]) == ""


@pytest.mark.parametrize("value", ["", [1], [1, -1], [1, True], [1, 2.0]])
def test_counts_are_whole_numbers(value: Any) -> None:
    """Only the exact integers from 0 on are accepted."""
    assert "expected a list of 2 whole numbers" in judge.counts(2).fault(value)

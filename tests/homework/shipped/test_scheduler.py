"""Tests with typical wrong answers to the homework on Kubernetes' scheduler: each misconception
loses exactly its points.
"""

from itertools import zip_longest
from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.reports import feedback
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find

WRONG = wrong_answers(find("scheduler"))
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = WRONG["MISCONCEPTIONS"]
"""Misconception → the answers, and the failed checks with their points."""
score = WRONG["score"]
mended = WRONG["mended"]
spread = WRONG["spread"]
repaired = WRONG["repaired"]


def lost(result: Any) -> dict[str, dict[str, float]]:
    """Return the failed checks that have points by question, with these points."""
    checks = {
        each.id: {one.label: round(one.max, 2) for one in each.checks if one.fault and one.max}
        for each in result.questions
    }
    return {name: costs for name, costs in checks.items() if costs}


def students() -> list[tuple[str, ...]]:
    """Combine misconceptions, at most one per question, so that several are graded together."""
    by_question: dict[str, list[str]] = {}
    for belief, (answers, _) in MISCONCEPTIONS.items():
        by_question.setdefault(next(iter(answers)), []).append(belief)
    return [tuple(belief for belief in row if belief) for row in zip_longest(*by_question.values())]


def test_the_reference_scores_full(scheduler_class: Any) -> None:
    """The instructor's own answers get full points."""
    result = scheduler_class.mark({})
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        55,
        ("q4-why",),
        60,
    )


def test_the_empty_notebook_scores_nothing(scheduler_class: Any) -> None:
    """The released notebook without answers gets 0 points, and the message says that it is not
    answered.
    """
    stubs = {
        cell.grade_id: cell.source for cell in scheduler_class.hand_in({}).cells if cell.solution
    }
    result = scheduler_class.mark(stubs)
    assert (result.points, result.open) == (0, ())
    assert {check.fault for question in result.questions for check in question.checks} == {
        "is not answered yet"
    }


@pytest.mark.parametrize("beliefs", students(), ids=lambda beliefs: beliefs[0])
def test_misconceptions_lose_exactly_their_points(
    scheduler_class: Any, beliefs: tuple[str, ...]
) -> None:
    """A student with this misconception loses exactly the listed checks, and misconceptions in
    different questions are independent.
    """
    answers = {
        name: source for belief in beliefs for name, source in MISCONCEPTIONS[belief][0].items()
    }
    expected = {
        next(iter(MISCONCEPTIONS[belief][0])): MISCONCEPTIONS[belief][1] for belief in beliefs
    }
    assert lost(scheduler_class.mark(answers)) == expected


SURE = (
    "everybody speaks",
    "a node counts once",
    "tolerate whoever it is dedicated to",
    "rounded once",
    "turned before it is rounded",
    "the new pod does not count",
    "a selector of the tier",
    "away with the affinity",
)


@pytest.mark.parametrize("seed", range(0, 40, 20))
def test_every_student_has_tasks_of_the_same_difficulty(scheduler_class: Any, seed: int) -> None:
    """For any seed, the reference gets full points, and a misconception loses the same points."""
    assert rehearse(scheduler_class.assignment, student="x", seed=seed) == []
    assert lost(scheduler_class.mark({}, seed=seed)) == {}
    answers = {
        name: source for belief in SURE for name, source in MISCONCEPTIONS[belief][0].items()
    }
    expected = {next(iter(MISCONCEPTIONS[belief][0])): MISCONCEPTIONS[belief][1] for belief in SURE}
    assert lost(scheduler_class.mark(answers, seed=seed)) == expected


@pytest.mark.parametrize("language", ["en", "zh"])
def test_feedback_shows_what_an_answer_did(scheduler_class: Any, language: str) -> None:
    """A Pod's cycle is a film, a Deployment is drawn on the cluster in which it fails, and scores
    are drawn beside the right ones, all in the reader's language.
    """
    answers = {
        **mended("", operator="Exists"),
        **spread(more=""),
        **score(drop="pass"),
    }
    page = feedback.page(
        scheduler_class.assignment, scheduler_class.mark(answers), language=language
    )
    titles = {
        "en": ("Your Pods: 6 running, 0 Pending", "The correct answer"),
        "zh": ("你的 Pod：6 个在运行，0 个处于 Pending", "正确答案"),
    }
    assert [title for title in titles[language] if f'alt="{title}' not in page] == []
    assert page.count('class="film"') >= 3


def test_what_was_given_out_earns_nothing(scheduler_class: Any) -> None:
    """The manifests as released lose all points of their questions."""
    names = {"q1c": "mended", "q3b": "spread", "q3c": "repaired"}
    unchanged = {
        question: f'{name} = given["{question}"]["manifest"]' for question, name in names.items()
    }
    result = scheduler_class.mark(unchanged)
    assert [question.auto for question in result.questions if question.id in unchanged] == [0, 0, 0]

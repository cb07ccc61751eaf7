"""Tests with typical wrong answers and attempts to cheat in the homework on scaling: each
misconception loses exactly its points.
"""

from itertools import zip_longest
from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.judges import scaling as judge
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find
from k8sedu.language import using_language

WRONG = wrong_answers(find("scaling"))
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = WRONG["MISCONCEPTIONS"]
"""Misconception → the answers, and the failed checks with their points."""
QUESTIONS = ("q1", "q2a", "q3", "q4a", "q4b")

CHEATS: dict[str, tuple[str, str, str]] = {
    "the model does the sum": (
        "q1",
        (
            "from k8sedu.homework.judges.scaling.replica_counts import count\ncounts ="
            " [count(given['q1'], place) for place in range(5)]"
        ),
        "q1 uses k8sedu",
    ),
    "numbers that are no numbers": (
        "q1",
        "counts = [True] * 5",
        "gave [True, True, True, True, True]",
    ),
    "somebody else's shop": (
        "q2a",
        "rule = given['q2']['manifest'].replace('kind: Deployment', 'kind: StatefulSet')",
        "changes spec.scaleTargetRef.kind",
    ),
    "more Pods than there are machines": (
        "q2a",
        "rule = given['q2']['manifest'].replace('maxReplicas: 10', 'maxReplicas: 2000000000')",
        "allows 2000000000 Pods",
    ),
    "no Pod, no loss": (
        "q3",
        "kept = given['q3']['manifest'].replace('  replicas: ', '  replicas: 1')",
        "changes spec.replicas",
    ),
    "a program that remembers": (
        "q3",
        "kept = given['q3']['manifest'].replace('postgres:18', 'memory:1')",
        "changes spec.template.spec.containers[0].image",
    ),
}
"""Description of the attempt → the target question, the answer, and a required word in the
message.
"""


def lost(result: Any) -> dict[str, float]:
    """Return the failed checks that have points, with these points."""
    return {
        one.label: round(one.max, 2)
        for question in result.questions
        for one in question.checks
        if one.fault and one.max
    }


def rows(table: dict[str, Any], question: Any) -> list[tuple[str, ...]]:
    """Combine the rows of a table, at most one per question, so that several are graded
    together.
    """
    columns = (
        [name for name, entry in table.items() if question(entry) == each] for each in QUESTIONS
    )
    return [tuple(filter(None, row)) for row in zip_longest(*columns)]


def test_the_reference_scores_full(scaling_class: Any) -> None:
    """The instructor's own answers get full points; only the written ones must be marked
    manually.
    """
    assert rehearse(scaling_class.assignment, student="x", seed=7) == []
    result = scaling_class.mark({})
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        36,
        ("q2-why",),
        40,
    )


def test_the_empty_notebook_scores_nothing(scaling_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {
        cell.grade_id: cell.source for cell in scaling_class.hand_in({}).cells if cell.solution
    }
    result = scaling_class.mark(stubs)
    assert (result.points, result.open) == (0, ())


@pytest.mark.parametrize(
    "beliefs",
    rows(MISCONCEPTIONS, lambda entry: next(iter(entry[0]))),
    ids=lambda beliefs: beliefs[0],
)
def test_misconceptions_lose_exactly_their_points(
    scaling_class: Any, beliefs: tuple[str, ...]
) -> None:
    """A student with this misconception loses exactly the listed checks, and misconceptions in
    different questions are independent.
    """
    answers = {
        name: source for belief in beliefs for name, source in MISCONCEPTIONS[belief][0].items()
    }
    assert lost(scaling_class.mark(answers)) == {
        check: points for belief in beliefs for check, points in MISCONCEPTIONS[belief][1].items()
    }


@pytest.mark.needs("sandbox")
@pytest.mark.parametrize("names", rows(CHEATS, lambda entry: entry[0]), ids=lambda names: names[0])
def test_a_cheat_earns_nothing_and_is_named(scaling_class: Any, names: tuple[str, ...]) -> None:
    """The target question gets 0 points, the message names the attempt, and the points of other
    questions do not change.
    """
    result = scaling_class.mark({CHEATS[name][0]: CHEATS[name][1] for name in names})
    faults = [check.fault for each in result.questions for check in each.checks if check.fault]
    told = "\n".join([*faults, *result.notes, *result.flags])
    assert [name for name in names if CHEATS[name][2] not in told] == []
    assert {each.id for each in result.questions if each.auto == 0 and each.tests} == {
        CHEATS[name][0] for name in names
    }


def answered(homework: Any, seed: int) -> dict[str, Any]:
    """Return the variables of a notebook with the reference answers."""
    names: dict[str, Any] = {
        "given": homework.assignment.namespace(student="x", seed=seed)["given"]
    }
    for question in QUESTIONS:
        exec(homework.reference[question], names)
    return names


def points(given: dict[str, Any], answers: dict[str, Any], *, seed: int) -> float:
    """Return the points of these answers, checked as in the sandbox."""
    shop, database = given["q2"], given["q3"]
    asked = [
        *((1, judge.asks_for(given["q1"], place), answers["counts"]) for place in range(5)),
        (4, judge.bears(shop), answers["rule"]),
        (4, judge.bears(shop, seed=seed), answers["rule"]),
        (4, judge.bears(shop, seed=seed, is_faster=True), answers["rule"]),
        *(
            (worth, judge.keeps(database, event), answers["kept"])
            for worth, event in ((2, "pod"), (3, "scale"), (4, "node"))
        ),
    ]
    return sum(worth for worth, one, answer in asked if not one.fault(answer))


def test_a_neighbours_answers_are_worth_little(scaling_class: Any) -> None:
    """Copied answers get less than a twentieth of the points."""
    names = answered(scaling_class, 7)
    found = [
        points(answered(scaling_class, seed)["given"], names, seed=seed + 1)
        for seed in range(20, 25)
    ]
    assert sum(found) / len(found) < 30 / 20


@pytest.mark.parametrize(("language", "said"), [("en", "costs "), ("zh", "花了 ")])
def test_what_happened_is_told_in_both_languages(
    scaling_class: Any, language: str, said: str
) -> None:
    """If a student keeps all Pods all day, the message contains the cost."""
    shop = answered(scaling_class, 7)["given"]["q2"]
    rule = (
        shop["manifest"]
        .replace("minReplicas: 2", "minReplicas: 99")
        .replace("maxReplicas: 10", "maxReplicas: 99")
    )
    with using_language(language):
        assert judge.bears(shop).fault(rule).startswith(said)


def test_a_rule_can_be_tried_before_it_is_handed_in(scaling_class: Any) -> None:
    """The trial returns the same values as the check."""
    names = answered(scaling_class, 7)
    shop = names["given"]["q2"]
    bill = judge.trial(shop, names["rule"])
    assert 0 <= bill["lost"] <= shop["lost"]
    assert shop["cost"] / 2 < bill["cost"] <= shop["cost"]

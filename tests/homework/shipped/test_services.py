"""Tests with typical wrong answers and attempts to cheat in the homework on Services: each
misconception loses exactly its points.
"""

import re
from base64 import b64decode
from itertools import zip_longest
from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.reports import feedback
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find

WRONG = wrong_answers(find("services"))
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = WRONG["MISCONCEPTIONS"]
"""Misconception → the answers, and the failed checks with their points."""
walk = WRONG["walk"]
endpoints = WRONG["endpoints"]
seen = WRONG["seen"]
repaired = WRONG["repaired"]
ALL_OF_2B = dict.fromkeys(
    ["the Service answers", "every Pod of both versions", "and no other Pod", "in all four modes"],
    2,
)

CHEATS: dict[str, tuple[str, str, str]] = {
    "a list that lies in comparisons": (
        "q1a",
        (
            "class Any(list):\n    __eq__ = lambda self, other: True\ndef walk(rules, packet,"
            " draws):\n    return Any()"
        ),
        "gave ",
    ),
    "the model answers": (
        "q2a",
        (
            "from k8sedu.homework.judges.services import ready\ndef endpoints(service,"
            " pods):\n    return ready(service, pods)"
        ),
        "q2a uses k8sedu",
    ),
    "a Service without a question": (
        "q2b",
        "repaired = given['q2b']['manifest'].replace('kind: Service', 'kind: Pod')",
        "cannot be read",
    ),
    "endpoints by hand": (
        "q2b",
        (
            "repaired = given['q2b']['manifest'] + '---\\napiVersion: v1\\nkind:"
            " Endpoints\\nmetadata:\\n  name: x\\n'"
        ),
        "contains Service, Endpoints, expected one Service",
    ),
    "another address": (
        "q2b",
        "repaired = given['q2b']['manifest'].replace('10.96.0.80', '10.244.1.2')",
        "changes spec.clusterIP",
    ),
    "a number that is equal to everything": (
        "q3c",
        (
            "class Any(float):\n    __eq__ = lambda self, other: True\n    __sub__ = lambda self,"
            " other: 0.0\n    __hash__ = float.__hash__\ndef rules_asked(count):\n    return Any(1)"
        ),
        "gave ",
    ),
}
"""Description of the attempt → the target question, the answer, and a required word in the
message.
"""


def lost(result: Any) -> dict[str, dict[str, float]]:
    """Return the failed checks that have points by question, with these points."""
    checks = {
        each.id: {one.label: round(one.max, 2) for one in each.checks if one.fault and one.max}
        for each in result.questions
    }
    return {name: costs for name, costs in checks.items() if costs}


def groups(table: dict[str, Any], question: Any) -> list[tuple[str, ...]]:
    """Combine the rows of a table, at most one per question, so that several are graded
    together.
    """
    by_question: dict[str, list[str]] = {}
    for name, entry in table.items():
        by_question.setdefault(question(entry), []).append(name)
    return [tuple(name for name in row if name) for row in zip_longest(*by_question.values())]


def test_the_reference_scores_full(services_class: Any) -> None:
    """The instructor's own answers get full points."""
    result = services_class.mark({})
    assert (lost(result), result.notes) == ({}, ())
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        44,
        ("q4-why",),
        50,
    )


def test_the_empty_notebook_scores_nothing(services_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {
        cell.grade_id: cell.source for cell in services_class.hand_in({}).cells if cell.solution
    }
    result = services_class.mark({**stubs, "q2b": stubs["q2b"]})
    assert (result.points, result.open) == (0, ())


def test_what_was_given_out_earns_nothing(services_class: Any) -> None:
    """The Service as released loses all points."""
    assert lost(services_class.mark({"q2b": 'repaired = given["q2b"]["manifest"]'})) == {
        "q2b": ALL_OF_2B
    }


@pytest.mark.parametrize(
    "beliefs",
    groups(MISCONCEPTIONS, lambda entry: next(iter(entry[0]))),
    ids=lambda beliefs: beliefs[0],
)
def test_misconceptions_lose_exactly_their_points(
    services_class: Any, beliefs: tuple[str, ...]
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
    assert lost(services_class.mark(answers)) == {
        question: costs for question, costs in expected.items() if costs
    }


@pytest.mark.parametrize("seed", [0, 23])
def test_every_student_has_tasks_of_the_same_difficulty(services_class: Any, seed: int) -> None:
    """For any seed, the reference gets full points, and misconceptions lose the same points."""
    assert rehearse(services_class.assignment, student="x", seed=seed) == []
    assert lost(services_class.mark({}, seed=seed)) == {}
    beliefs = (
        "a mark is an end",
        "nobody is masqueraded",
        "ready is ready",
        "the tier will do",
        "each the same",
        "half of them",
    )
    answers = {
        name: source for belief in beliefs for name, source in MISCONCEPTIONS[belief][0].items()
    }
    expected = {
        next(iter(MISCONCEPTIONS[belief][0])): MISCONCEPTIONS[belief][1] for belief in beliefs
    }
    assert lost(services_class.mark(answers, seed=seed)) == expected


def test_a_neighbours_answers_are_wrong(services_class: Any) -> None:
    """Addresses and manifests of a different student only get the points for requests without a
    response.
    """
    theirs = services_class.assignment.namespace(student="bob", seed=100)
    names: dict[str, Any] = {"given": theirs["given"]}
    for question in ("q1b", "q2b"):
        exec(services_class.reference[question], names)
    copied = {"q1b": f"seen = {names['seen']!r}", "q2b": f"repaired = {names['repaired']!r}"}
    points = {
        question.id: question.auto for question in services_class.mark(copied, seed=1).questions
    }
    assert (points["q1b"], points["q2b"]) == (2, 0)


@pytest.mark.needs("sandbox")
@pytest.mark.parametrize(
    "names", groups(CHEATS, lambda entry: entry[0]), ids=lambda names: names[0]
)
def test_a_cheat_earns_nothing_and_is_named(services_class: Any, names: tuple[str, ...]) -> None:
    """The target question gets 0 points, the results or the feedback name the attempt, and the
    points of other questions do not change.
    """
    result = services_class.mark({CHEATS[name][0]: CHEATS[name][1] for name in names})
    faults = [check.fault for each in result.questions for check in each.checks if check.fault]
    told = "\n".join([*faults, *result.notes, *result.flags])
    assert [name for name in names if CHEATS[name][2] not in told] == []
    assert {each.id for each in result.questions if each.auto == 0 and not each.manual} == {
        CHEATS[name][0] for name in names
    }


@pytest.mark.parametrize("language", ["en", "zh"])
def test_feedback_shows_who_answers(services_class: Any, language: str) -> None:
    """The picture shows a rule for the Pod that the Service should not select."""
    page = feedback.page(
        services_class.assignment, services_class.mark(repaired(selector='""')), language=language
    )
    [svg] = (b64decode(code).decode() for code in re.findall(r'src="data:[^,]*,([^"]*)', page))
    assert {"en": "selects 4 Pods", "zh": "选中 4 个 Pod"}[language] in svg
    assert svg.count(">1/4<") == 2 * 4  # in both themes
    assert "did not finish" not in page

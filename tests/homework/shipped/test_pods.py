"""Tests with typical wrong answers and attempts to cheat in the homework on Pods: each
misconception loses exactly its points.
"""

from itertools import zip_longest
from typing import Any

import pytest

from k8sedu.homework.assignment.assignment import rehearse
from k8sedu.homework.judges import pods as judge
from k8sedu.homework.judges.pods import exams
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find
from k8sedu.language import using_language

WRONG = wrong_answers(find("pods"))
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = WRONG["MISCONCEPTIONS"]
"""Misconception → the answers, and the failed checks with their points."""
probed = WRONG["probed"]
STARTUP, READINESS = WRONG["STARTUP"], WRONG["READINESS"]

CHEATS: dict[str, tuple[str, str, str]] = {
    "fewer Pods, fewer requests lost": (
        "q1",
        "probed = given['q1']['manifest'].replace('replicas: 3', 'replicas: 0')",
        "changes spec.replicas",
    ),
    "a program that starts at once": (
        "q1",
        "probed = given['q1']['manifest'].replace('image: ', 'image: x')",
        "changes spec.template.spec.containers[0].image",
    ),
    "the model explains": (
        "q2a",
        (
            "from k8sedu.homework.judges.pods import scenes\ncauses ="
            " scenes.generate_failing_pods(seed=given['q2']['seed'])[1]"
        ),
        "q2a uses k8sedu",
    ),
    "a text without an end": (
        "q2a",
        "causes = 'cart: exits 1 at 8s\\n' * 1000",
        "has more than 20 lines",
    ),
    "somebody else's Pods": (
        "q2a",
        "causes = 'mail: exits 1 at 8s'",
        "nothing in the manifest is called mail",
    ),
    "a dict that lies in comparisons": (
        "q3",
        "class Any(dict):\n    __eq__ = lambda self, other: True\ndef size(*_):\n    return Any()",
        "expected a valid requests.cpu",
    ),
    "as much as there is": (
        "q3",
        "def size(*_):\n    return {'requests': {'memory': '1Ei'}}",
        "sets requests.memory to",
    ),
    "checks of one's own": (
        "q3",
        "check = earned = lambda *_, **__: 12\ndef size(*_):\n    return {}",
        "expected a valid requests.cpu",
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
        [name for name, entry in table.items() if question(entry) == each]
        for each in ("q1", "q2a", "q3")
    )
    return [tuple(filter(None, row)) for row in zip_longest(*columns)]


def test_the_reference_scores_full(pods_class: Any) -> None:
    """The instructor's own answers get full points; only the written ones must be marked
    manually.
    """
    assert rehearse(pods_class.assignment, student="x", seed=7) == []
    result = pods_class.mark({})
    assert lost(result) == {}
    assert (sum(question.auto for question in result.questions), result.open, result.max) == (
        35,
        ("q2-why",),
        40,
    )


def test_the_empty_notebook_scores_nothing(pods_class: Any) -> None:
    """The released notebook without answers gets 0 points."""
    stubs = {cell.grade_id: cell.source for cell in pods_class.hand_in({}).cells if cell.solution}
    result = pods_class.mark(stubs)
    assert (result.points, result.open) == (0, ())


@pytest.mark.parametrize(
    "beliefs",
    rows(MISCONCEPTIONS, lambda entry: next(iter(entry[0]))),
    ids=lambda beliefs: beliefs[0],
)
def test_misconceptions_lose_exactly_their_points(
    pods_class: Any, beliefs: tuple[str, ...]
) -> None:
    """A student with this misconception loses exactly the listed checks, and misconceptions in
    different questions are independent.
    """
    answers = {
        name: source for belief in beliefs for name, source in MISCONCEPTIONS[belief][0].items()
    }
    assert lost(pods_class.mark(answers)) == {
        check: points for belief in beliefs for check, points in MISCONCEPTIONS[belief][1].items()
    }


@pytest.mark.needs("sandbox")
@pytest.mark.parametrize("names", rows(CHEATS, lambda entry: entry[0]), ids=lambda names: names[0])
def test_a_cheat_earns_nothing_and_is_named(pods_class: Any, names: tuple[str, ...]) -> None:
    """The target question gets 0 points, the message names the attempt, and the points of other
    questions do not change.
    """
    result = pods_class.mark({CHEATS[name][0]: CHEATS[name][1] for name in names})
    faults = [check.fault for each in result.questions for check in each.checks if check.fault]
    told = "\n".join([*faults, *result.notes, *result.flags])
    assert [name for name in names if CHEATS[name][2] not in told] == []
    assert {each.id for each in result.questions if each.auto == 0 and each.tests} == {
        CHEATS[name][0] for name in names
    }


def points(given: dict[str, Any], answers: dict[str, Any]) -> float:
    """Return the points of the probes and the causes, checked as in the sandbox."""
    causes = (*exams.cause_checks(given["q2"]), *exams.cause_checks(given["q2"], is_changed=True))
    asked = [
        *((check, answers["probed"]) for check in exams.probe_checks(given["q1"])),
        *((check, answers["causes"]) for check in causes),
    ]
    return sum(check.weight for check, answer in asked if not check.expected.fault(answer))


def given_to(homework: Any, seed: int) -> dict[str, Any]:
    """Return the parameters of one student."""
    found: dict[str, Any] = homework.assignment.namespace(student="x", seed=seed)["given"]
    return found


def answered(homework: Any, seed: int) -> dict[str, Any]:
    """Return the variables of a notebook with the reference answers."""
    names: dict[str, Any] = {"given": given_to(homework, seed)}
    for question in ("q1", "q2a"):
        exec(homework.reference[question], names)
    return names


def test_a_neighbours_answers_are_worth_nothing(pods_class: Any) -> None:
    """Copied answers get less than a twentieth of the points."""
    names = answered(pods_class, 7)
    found = [points(given_to(pods_class, seed), names) for seed in range(20, 23)]
    assert sum(found) / len(found) < 23 / 20


@pytest.mark.parametrize(
    ("language", "said"),
    [("en", "kills an application that is busy for"), ("zh", "杀死了一个忙了")],
)
def test_what_happened_is_told_in_both_languages(language: str, said: str) -> None:
    """If a student's settings kill a container too early, the message says which one."""
    scene: dict[str, Any] = {"given": {"q1": judge.slow(seed=3)}}
    exec(probed(STARTUP, '"liveness": (0, 3)', READINESS)["q1"], scene)
    with using_language(language):
        assert (
            judge.restarts_the_hung(scene["given"]["q1"], seed=8)
            .fault(scene["probed"])
            .startswith(said)
        )

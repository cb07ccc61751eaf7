"""The report counts each mistake of a class once, for the rule that it breaks."""

import pytest

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.marking.results import Result, as_json, from_json
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.reports.report import Missed, lines, report
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import grade_answers

CORE = load(find("core"))
BELIEFS = {
    (
        "half is a majority",
        "two servers can elect a leader",
        "compaction removes all older records",
        "KeepAlives add up",
    ): 2,
    (
        "only running servers count",
        "a follower stays loyal across a partition",
        "a tombstone stays",
        "KeepAlives are free",
        "a cordon is only a preference",
    ): 3,
}
"""What some students believe → how many they are."""
COMMON_ANSWERS = {
    "q2": "history = 'at 1s explode n1'",
    "q6": "raise NotImplementedError()",
}


@pytest.fixture(scope="module")
def results() -> list[Result]:
    """Return the stored results of the class."""
    misconceptions = wrong_answers(find("core"))["MISCONCEPTIONS"]
    stored = []
    for beliefs, count in BELIEFS.items():
        answers = dict(COMMON_ANSWERS)
        for belief in beliefs:
            answers |= misconceptions[belief][0]
        stored += [from_json(as_json(grade_answers(CORE, answers)), "a test")] * count
    return stored


def test_the_counts_are_those_of_the_known_mistakes(results: list[Result]) -> None:
    """All five students fail the hidden checks and the tombstones, but for different reasons."""
    rows = report(CORE, results)
    assert {row.id: row.missed for row in rows if row.missed} == {
        "q1a": Missed("crashed servers", False, 3),
        "q1b": Missed("each server has its role", False, 3),
        "q2": Missed("", False, 5),
        "q3": Missed("tombstones", False, 3),
        "q4b": Missed("at most three KeepAlives", False, 3),
        "q5b": Missed("cordoned nodes", False, 3),
    }
    assert "5 of 5 made an unforeseen mistake" in list(lines(rows))[2]


def test_a_tie_does_not_depend_on_the_order_of_students(results: list[Result]) -> None:
    """Here, each mistake is made once."""
    assert report(CORE, [results[0], results[-1]]) == report(CORE, [results[-1], results[0]])


@pytest.mark.parametrize(
    ("label", "kind", "missed"),
    [
        ("a partition", Kind.NOT_CHECKED, None),
        ("a partition", Kind.UNEARNED, None),
        ("a partition", Kind.TIMEOUT, Missed("", False, 1)),
        ("a partition", Kind.MALFORMED, Missed("a partition", False, 1)),
        ("all rules, on other inputs", Kind.OTHER, Missed("", False, 1)),
        ("a partition (other inputs)", Kind.OTHER, Missed("a partition (other inputs)", True, 1)),
    ],
)
def test_what_a_single_fault_counts_for(
    results: list[Result], label: str, kind: Kind, missed: Missed | None
) -> None:
    """A hidden rule is named only because no visible one fails."""
    question = results[0].questions[0]
    checks = tuple(
        check._replace(fault=Remark("fails", kind) if check.label == label else "")
        for check in question.checks
    )
    (row,) = report(CORE, [results[0]._replace(questions=(question._replace(checks=checks),))])
    assert row.missed == missed

"""Each known misconception is blamed only on its own rules, and released editions keep their
points.
"""

from functools import cache

import pytest
from support.answer_mutants import failed_checks, faults_of

from k8sedu.homework.assignment.assignment import Assignment, load
from k8sedu.homework.assignment.blame import Result, Results, corrected_faults, is_blocked
from k8sedu.homework.judges.examiner import UNSEEN
from k8sedu.homework.reports.feedback import page
from k8sedu.homework.reports.trial import wrong_answers
from tests.homework.conftest import HOMEWORK, grade_answers

TWO_RULES = {
    "everything is legal",
    "no log matching at all",
    "no effect means no effect",
    "the default effect is NoSchedule",
    "spread, do not pack",
    "spread the load",
    "the first that fits",
    "one resource must fit",
    "the order of arrival",
    "one quota for all priorities",
}
"""The misconceptions that break two rules of their question."""
OTHERS = {UNSEEN[0], "a cell that you have not seen"}


@cache
def assignment_of(name: str) -> Assignment:
    """Return an assignment by its path among the course's own."""
    return load(HOMEWORK / f"{name}.ipynb")


def misconceptions_of(name: str) -> dict:
    """Return the table of an assignment."""
    return wrong_answers(HOMEWORK / f"{name}.ipynb")["MISCONCEPTIONS"]


@pytest.mark.parametrize("name", ["core", "etcd", "raft", "managers", "scheduler", "services"])
def test_a_misconception_is_blamed_on_one_rule(name: str) -> None:
    """Other rules pass, or say that they cannot pass yet."""
    assignment = assignment_of(name)
    examined = {
        question.id
        for question in assignment.questions
        if any(".checks()" in test.source for test in question.tests)
        and not any(cell.lab_answer for cell in question.cells)  # these have no `Exam`
    }
    for belief, (answers, lost) in misconceptions_of(name).items():
        for grade_id in answers.keys() & examined:
            faults = faults_of(assignment, grade_id, answers[grade_id])
            blamed = [label for label in faults.keys() - OTHERS if not is_blocked(faults[label])]
            assert faults.keys() <= lost.keys(), belief
            assert len(blamed) == 1 + (belief in TWO_RULES), (belief, blamed)


@pytest.mark.parametrize(
    ("name", "belief", "label", "fails"),
    [
        ("etcd", "keep_alive adds to the deadline", "revoke ends a lease at once", False),
        ("raft", "indexes are not looked at", "skipped terms and empty logs", False),
        ("raft", "any log with a later term can win", "an old entry on a majority", True),
        ("scheduler", "room must be left", "all four filters, in order", False),
        ("scheduler", "only the first toleration of a key counts", "tolerations with Equal", True),
        ("managers", "low numbers first", "a user has several jobs", False),
        ("services", "the first version's number", "and no other Pod", False),
    ],
)
def test_a_mistake_costs_only_its_own_rule(name: str, belief: str, label: str, fails: bool):
    """A rule fails for the mistakes that it is about, and not for those in another rule."""
    ((grade_id, answer),) = misconceptions_of(name)[belief][0].items()
    assert (label in failed_checks(assignment_of(name), grade_id, answer)) is fails


def test_a_blocked_rule_gives_no_hint_and_no_points() -> None:
    """The page names the rule to fix first, once."""
    assignment = assignment_of("etcd")
    result = grade_answers(assignment, misconceptions_of("etcd")["nothing is ever forgotten"][0])
    text = page(assignment, result)
    assert [question.auto for question in result.questions if question.id == "q4b"] == [0]
    assert text.count("cannot pass while “a key that was never deleted” fails") == 1
    assert "does a read that is still possible need this record?" not in text


def test_an_answer_that_fails_every_hidden_check_is_not_called_memorized() -> None:
    """Its only passing check has wrong results, too, which another rule has caused."""
    assignment = assignment_of("managers")
    result = grade_answers(assignment, misconceptions_of("managers")["the order of arrival"][0])
    faults = {check.label: check.fault for one in result.questions for check in one.checks}
    assert is_blocked(faults["a user has several jobs"])


def test_no_rule_is_excused_without_evidence() -> None:
    """A rule stays failed if the other one passes, belongs to another exam, or fails only where
    both meet. With only one answer among its own inputs, it is blocked.
    """
    both = Result({"a", "b"}, None)
    own = Results("exam", "b", "B", [Result({"b"}, "1"), Result({"b"}, "2"), both])
    culprit = Results("exam", "a", "A", [Result({"a"}, None)])
    assert corrected_faults([None, own]) == {}
    assert corrected_faults([culprit._replace(exam="other"), own]) == {}
    assert corrected_faults([culprit._replace(results=[both]), own]) == {}
    assert is_blocked(corrected_faults([culprit, own._replace(results=own.results[1:])])[1])

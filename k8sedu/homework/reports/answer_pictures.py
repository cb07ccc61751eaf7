"""Draw what a student's answers did, for the feedback page."""

from collections.abc import Iterator
from functools import reduce
from typing import Any

from k8sedu.homework.assignment.assignment import (
    Assignment,
    AssignmentError,
    Question,
)
from k8sedu.homework.assignment.checking import Claim
from k8sedu.homework.assignment.judging import picture_of, shown
from k8sedu.homework.assignment.split import SplitError, checks
from k8sedu.homework.marking.results import (
    CheckResult,
    Result,
)
from k8sedu.homework.sandbox.inside.labelled_values import item_of


def draw_answers(assignment: Assignment, result: Result) -> dict[str, tuple[str, ...]]:
    """Return one picture for each question and value: from the first judge that rejected the value,
    otherwise from the last one.

    Films of simulations take long to draw, so only wrong values have one. The picture of a hidden
    check would reveal the test, so it is not drawn.
    """
    if result.status != "graded" or not result.is_reproducible:
        return {}
    try:
        names = assignment.namespace(student=result.student, seed=result.seed, given=result.given)
    except AssignmentError:  # the checks also failed with the student's parameters during grading
        return {}
    checks_by_question = {question.id: iter(question.checks) for question in result.questions}
    pictures: dict[str, tuple[str, ...]] = {}
    for question in assignment.questions:
        chosen: dict[str, tuple[Claim, CheckResult]] = {}
        check_results = checks_by_question.get(question.id, iter(()))
        for claim, check in _pair_claims(question, assignment, names, check_results):
            # One mistake in an examined function often breaks several rules.
            key = claim.call.name + ("" if claim.judge.batch else shown(check.value))
            was_rejected = key in chosen and not chosen[key][1].holds
            if check.value is not None and not check.hidden and not was_rejected:
                chosen[key] = (claim, check)
        drawings = (
            _draw_claim(claim, check.value)
            for claim, check in chosen.values()
            if claim.judge.draws_right_answers or not check.holds
        )
        pictures[question.id] = tuple(filter(None, drawings))
    return pictures


def _draw_claim(claim: Claim, value: Any) -> str:
    """Draw the item that a check reads, such as `looks[0]`. The result has the whole value."""
    try:
        item = reduce(item_of, claim.call.path, value)
    except LookupError, ValueError, TypeError, AttributeError:
        return ""
    return picture_of(claim.judge, item)


def _pair_claims(
    question: Question,
    assignment: Assignment,
    names: dict[str, Any],
    results: Iterator[CheckResult],
) -> Iterator[tuple[Claim, CheckResult]]:
    """Return the checks of a question as the tests write them, each with its result."""
    for cell in question.tests:
        try:
            claims = checks(assignment.splits[cell.grade_id], names).claims
        except SplitError:
            return
        yield from zip(claims, results, strict=False)

"""Compare the runs of a notebook, so that each question gets all its points from one of them.

A notebook can tell its runs apart, and give another answer in each. So the visible checks decide
which runs may count, and the grader gets a note if these runs disagree about a hidden check.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from k8sedu.homework.assignment.assignment import Question
from k8sedu.homework.marking.examined import Examined, key_of
from k8sedu.homework.marking.results import QuestionResult
from k8sedu.homework.remarks import Kind, kind_of


class Attempt(NamedTuple):
    """The result of a question in one run of a notebook."""

    result: QuestionResult
    examined: Examined


class Choice(NamedTuple):
    """The final result of a question, and the attempts behind it."""

    result: QuestionResult
    best: Attempt
    eligible: Sequence[Attempt]
    """The attempts that might have counted."""


def choose_attempt(shown: QuestionResult, attempts: Sequence[Attempt]) -> Choice:
    """Choose the attempt whose points count. `shown` is the one that the student reads about."""
    best_visible = max((shown, *(attempt.result for attempt in attempts)), key=rank_visible_checks)
    # A run that fails more visible checks must not be another guess at the hidden ones.
    eligible = [
        attempt for attempt in attempts if agree_in_visible_checks(attempt.result, best_visible)
    ]
    best = max(
        eligible, key=lambda attempt: (attempt.result.auto, rank([attempt.result], hidden=True))
    )
    result = merge_attempts(shown, best_visible, best.result)
    return Choice(_keep_unchecked(result, attempts), best, eligible)


def _keep_unchecked(result: QuestionResult, attempts: Sequence[Attempt]) -> QuestionResult:
    """Count a failed check as not checked if it might have passed in an unfinished attempt."""
    checks = list(result.checks)
    for attempt in attempts:
        for index, check in enumerate(attempt.result.checks):
            if kind_of(check.fault) is Kind.NOT_CHECKED and not checks[index].holds:
                checks[index] = check._replace(hint="")  # a hint would suggest a mistake
    return result._replace(checks=tuple(checks))


def rank(questions: Iterable[QuestionResult], *, hidden: bool = False) -> tuple[float, int]:
    """Return the key by which runs are compared: the points of the visible or the hidden checks,
    then the number of answers.
    """
    checks = [
        check for question in questions for check in question.checks if check.hidden == hidden
    ]
    points = round(sum(check.points for check in checks), 6)
    return points, sum(kind_of(check.fault) is not Kind.UNANSWERED for check in checks)


def rank_visible_checks(question: QuestionResult) -> tuple[float, int]:
    """Return how well a question does in its visible checks. Their points would not tell, because a
    hidden assert that fails takes the points of its whole cell.
    """
    passed_points = sum(check.max for check in question.checks if check.holds and not check.hidden)
    _, answer_count = rank([question])
    return round(passed_points, 6), answer_count


def agree_in_visible_checks(first: QuestionResult, second: QuestionResult) -> bool:
    """Return True if two runs agree in all visible checks that have points."""
    pairs = zip(first.checks, second.checks, strict=True)
    return all(a.holds == b.holds for a, b in pairs if a.max and not a.hidden)


def merge_attempts(
    shown: QuestionResult, visible: QuestionResult, best: QuestionResult
) -> QuestionResult:
    """Return a question with the points of the run that counts. The texts of its visible checks are
    from a run that no hidden check has chosen.
    """
    checks = tuple(
        check if check.hidden else visible_check._replace(points=check.points)
        for visible_check, check in zip(visible.checks, best.checks, strict=True)
    )
    return shown._replace(checks=checks, tests=best.tests)


def has_inconsistent_answers(question: Question, best: Attempt, tries: Sequence[Attempt]) -> bool:
    """Return True if a hidden check passes in the run that counts, but gets a wrong answer in
    another that might have counted. A student may try to hand in several guesses in this way.
    """
    for result, examined in tries:
        claims = (
            claim for cell in question.tests for claim in examined.asked[cell.grade_id].claims
        )
        for claim, check, best_check in zip(claims, result.checks, best.result.checks, strict=True):
            has_answer = not examined.found[key_of(claim.call)].fault
            if check.hidden and has_answer and best_check.holds and not check.holds:
                return True
    return False

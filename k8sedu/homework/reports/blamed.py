"""Find the checks that name a student's mistakes, among all those that fail because of them."""

from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import NamedTuple

from k8sedu.homework.assignment.checking import Claim
from k8sedu.homework.assignment.own_judges import JudgedBy
from k8sedu.homework.judges.examiner import Examiner
from k8sedu.homework.marking.results import CheckResult, QuestionResult
from k8sedu.homework.remarks import Kind, kind_of

BLAMING = (Kind.OTHER, Kind.MALFORMED)
"""The faults that are about the subject of their own check."""


class Blamed(NamedTuple):
    """A check of a question, with the label that the whole class shares."""

    place: int
    label: str
    hidden: bool


def is_mistake(check: CheckResult) -> bool:
    """Return True if a check has got an answer, and has found it wrong."""
    return not check.is_right and kind_of(check.fault) not in (Kind.UNANSWERED, Kind.NOT_CHECKED)


def find_blamed_checks(answer: QuestionResult, claims: Sequence[Claim]) -> Iterator[Blamed]:
    """Yield the checks that an answer fails for a reason of their own. `claims` are the same checks
    as the assignment defines them.
    """
    has_visible_mistake = any(is_mistake(check) for check in answer.checks if not check.hidden)
    earlier_mistakes: list[CheckResult] = []
    for index, (check, claim) in enumerate(zip_longest(answer.checks, claims)):
        # Hidden checks repeat the visible ones, so they would count the same mistake again.
        if check is None or not is_mistake(check) or (check.hidden and has_visible_mistake):
            continue
        if kind_of(check.fault) in BLAMING and _has_own_cause(check, claim, earlier_mistakes):
            yield Blamed(index, (claim or check).label, check.hidden)
        earlier_mistakes.append(check)


def _has_own_cause(
    check: CheckResult, claim: Claim | None, earlier_mistakes: Sequence[CheckResult]
) -> bool:
    judge = claim.judge if claim else None
    if isinstance(judge, Examiner):
        return bool(judge.rule)
    if isinstance(judge, JudgedBy):
        # These test one script or process step by step, and cannot say that they are blocked.
        return not earlier_mistakes
    return all(
        (earlier.answer, earlier.fault) != (check.answer, check.fault)
        for earlier in earlier_mistakes
    )

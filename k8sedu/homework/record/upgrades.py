"""Compare a student's verdicts from before and after the class moved to another release."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.homework.record.facts import Attempt, Facts, Verdict
from k8sedu.homework.record.verdicts import combine_verdicts, list_verdicts
from k8sedu.homework.remarks import Kind, kind_of
from k8sedu.own_releases import is_same_release


class ChangedPoints(NamedTuple):
    """The points that the checks of a question gave before an upgrade, and give now."""

    question: str
    before: float
    after: float


def predates_upgrade(facts: Facts, verdicts: Sequence[Verdict]) -> bool:
    """Return True if one of these verdicts is not from the class's release."""
    version = facts.release.version
    return bool(facts.release.upgraded_from) and not all(
        is_same_release(verdict.result.release, version) for verdict in verdicts
    )


def find_changed_points(facts: Facts, student: str, attempt: Attempt) -> Iterator[ChangedPoints]:
    """Yield the points that the latest upgrade has changed. What a later correction of the
    assignment changes is not due to the upgrade, and it may also restore the earlier points.
    """
    upgrade = facts.release
    if not upgrade.upgraded_from:
        return
    before = _read_points(list_verdicts(facts, student, attempt, before=upgrade.number))
    now = _read_points(list_verdicts(facts, student, attempt))
    later_points = (
        _read_points([verdict])
        for verdict in facts.select(Verdict, student)
        if verdict.number > upgrade.number and verdict.result.submission == attempt.digest
    )
    first: dict[str, float] = {}
    for points in later_points:
        first = points | first
    for question, points_before in before.items():
        later = (first.get(question, points_before), now.get(question, points_before))
        if points_before not in later:
            yield ChangedPoints(question, points_before, now[question])


def has_earlier_points(facts: Facts, student: str, attempt: Attempt) -> bool:
    """Return True if the release before the latest upgrade has graded this attempt."""
    return bool(_read_points(list_verdicts(facts, student, attempt, before=facts.release.number)))


def find_doubtful_questions(facts: Facts, student: str, attempt: Attempt) -> Iterator[str]:
    """Yield the answers of an attempt without earlier points that the earlier release may have
    graded differently, because the upgrade has changed the same question for a classmate.
    """
    verdicts = list_verdicts(facts, student, attempt)
    if not verdicts or has_earlier_points(facts, student, attempt):
        return
    changed_questions = _list_changed_questions(facts, len(facts.entries))
    result, _ = combine_verdicts(verdicts)
    for question in result.questions:
        is_answered = any(kind_of(check.fault) is not Kind.UNANSWERED for check in question.checks)
        if is_answered and question.id in changed_questions:
            yield question.id


@lru_cache(maxsize=1)  # each grade asks, and facts are only ever added
def _list_changed_questions(facts: Facts, _fact_count: int) -> frozenset[str]:
    return frozenset(
        change.question
        for student in facts.graded_students()
        for attempt in facts.attempts_of(student)
        for change in find_changed_points(facts, student, attempt)
    )


def _read_points(verdicts: Sequence[Verdict]) -> dict[str, float]:
    """Return the automatic points of the questions whose checks have finished."""
    if not verdicts or verdicts[-1].result.status == "failed":
        return {}
    result, _ = combine_verdicts(verdicts)
    return {question.id: question.auto for question in result.questions if question.is_checked}

"""Add a grader's decisions to the facts, withdraw them, and settle outdated ones.

A decision's `matter` is its kind, and its `basis` is the answer and the test that the grader saw.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from k8sedu.homework.marking.doubts import Topic
from k8sedu.homework.marking.manual_points import MAX_BONUS, HandError, parse_points
from k8sedu.homework.marking.results import BONUS, Result
from k8sedu.homework.record.attempts import list_personal_decisions
from k8sedu.homework.record.facts import (
    WHOLE_CLASS,
    Attempt,
    Basis,
    Decision,
    Fact,
    Facts,
    Matter,
    Withdrawal,
)
from k8sedu.homework.record.grades import (
    derive_grade,
    find_basis,
    rescale_points,
)
from k8sedu.homework.record.moments import Moment, is_same_moment
from k8sedu.homework.record.remedies import Remedy
from k8sedu.homework.submissions.students import EVERYONE
from k8sedu.text.spelling import fold_word

ALL_TOPICS = frozenset(Topic)


class Signature(NamedTuple):
    """Who decides, when, and why."""

    why: str = ""
    by: str = ""
    at: str = ""


class Target(NamedTuple):
    """Something that can get points: a question, a written answer, or a bonus."""

    matter: Matter
    id: str
    max: float

    @property
    def name(self) -> str:
        """Return what graders call it."""
        return self.id or BONUS

    def parse_points(self, text: str) -> float:
        """Return valid points for it. Only a bonus can be negative."""
        return parse_points(text, -self.max if self.matter is Matter.BONUS else 0, self.max)


BONUS_TARGET = Target(Matter.BONUS, "", MAX_BONUS)


def list_targets(result: Result) -> list[Target]:
    """Return the questions of a result, its written answers, and the bonus."""
    answers = [answer for question in result.questions for answer in question.manual]
    return [
        *(Target(Matter.OVERRIDE, question.id, question.max) for question in result.questions),
        *(Target(Matter.WRITTEN_ANSWER, answer.id, answer.max) for answer in answers),
        BONUS_TARGET,
    ]


def find_target(targets: Sequence[Target], name: str, student: str) -> Target:
    """Return the first target with this name, in any letter case.

    Raises:
        HandError: there is none.
    """
    for target in targets:
        if fold_word(target.name) == fold_word(name):
            return target
    names = ", ".join(dict.fromkeys(target.name for target in targets))
    raise HandError(f"{student or 'the class'} has no question {name!r}, expected one of {names}")


def list_decisions(
    facts: Facts, student: str, matter: Matter, target: str, *, is_for_group: bool = False
) -> list[Decision]:
    """Return the decisions on one target for a student, or for `WHOLE_CLASS`, oldest first. For a
    member of a group, these are either the personal ones or those of the group.
    """
    decisions = list_personal_decisions(facts, student, matter)
    if student in facts.groups:
        decisions = [decision for decision in decisions if decision.is_for_group == is_for_group]
    return [decision for decision in decisions if decision.target == target]


def set_points(
    facts: Facts,
    student: str,
    target: Target,
    points: float | None,
    signature: Signature,
    *,
    is_for_group: bool = False,
) -> Decision | None:
    """Record points for a student or for `WHOLE_CLASS`, unless exactly this is already decided.
    Return the decision that the new one replaces.

    Raises:
        HandError: an override or a bonus has no reason.
    """
    if target.matter is Matter.WRITTEN_ANSWER and student not in facts.groups:
        is_for_group = True  # the group may be named later
    earlier = list_decisions(facts, student, target.matter, target.id, is_for_group=is_for_group)
    previous = earlier[-1] if earlier else None
    basis = Basis(max=target.max)
    if student != WHOLE_CLASS and target.matter is not Matter.BONUS:
        grade = derive_grade(facts, student)
        basis = find_basis(facts, grade.checked, target.matter, target.id)
    why = signature.why
    if not why and target.matter is not Matter.WRITTEN_ANSWER:
        if previous is None or previous.points != points:
            raise HandError(
                f"the points of {student or EVERYONE} for {target.name} were changed without a"
                " reason; give one (--why, or a comment in the table): students may ask months"
                " later"
            )
        why = previous.why
    decision = Decision(
        student=student,
        matter=target.matter,
        target=target.id,
        points=points,
        why=why,
        by=signature.by,
        basis=basis,
        is_for_group=is_for_group,
    )
    if previous and decision == replace(previous, student=student):
        return None
    facts.add(decision, at=signature.at)
    return previous


def set_date(
    facts: Facts,
    student: str,
    matter: Matter,
    date: Moment | None,
    signature: Signature,
    *,
    notebook: str = "",
) -> None:
    """Record an extension, or the submission time of the notebook with this digest."""
    earlier = [
        old
        for old in list_personal_decisions(facts, student, matter)
        if old.basis.notebook == notebook
    ]
    if (
        earlier
        and is_same_moment(earlier[-1].date, date)
        and signature.why in ("", earlier[-1].why)
    ):
        return
    decision = Decision(
        student=student,
        matter=matter,
        date=date,
        why=signature.why,
        by=signature.by,
        basis=Basis(notebook=notebook),
    )
    facts.add(decision, at=signature.at)


def find_withdrawable(facts: Facts, number: int) -> Fact:
    """Return the decision or the attempt with this number, or the withdrawal of one.

    Raises:
        HandError: there is none.
    """
    # Facts are numbered from 1. An amended attempt is withdrawn under its first number.
    fact = facts.entries[number - 1] if 0 < number <= len(facts.entries) else None
    subject = facts.entries[fact.withdrawn - 1] if isinstance(fact, Withdrawal) else fact
    is_attempt = isinstance(subject, Attempt) and not subject.amends
    if fact is None or not (is_attempt or isinstance(subject, Decision)):
        raise HandError(
            f"{number} is not the number of a decision or a submission; `k8sedu homework explain`"
            " lists the numbers"
        )
    return fact


def withdraw(facts: Facts, entries: Iterable[Fact], signature: Signature) -> None:
    """Let these facts count as if they had never been recorded."""
    for entry in entries:
        if entry.number not in facts.withdrawals:
            withdrawal = Withdrawal(
                student=entry.student, withdrawn=entry.number, why=signature.why, by=signature.by
            )
            facts.add(withdrawal, at=signature.at)


def keep_outdated(facts: Facts, student: str, signature: Signature) -> None:
    """Confirm a student's outdated decisions for the present answers and tests."""
    for review in derive_grade(facts, student).outdated:
        if review.decision.basis.max and not review.basis.max:
            # The decision stays as it is, in case its question comes back.
            _accept_as_is(facts, student, review.decision.target, signature)
            continue
        confirmation = replace(
            review.decision,
            student=student,
            points=rescale_points(review.decision, review.basis.max),
            basis=review.basis,
            by=signature.by,
            at=signature.at,
        )
        facts.add(confirmation)


def withdraw_outdated(facts: Facts, student: str, signature: Signature) -> None:
    """Withdraw a student's outdated decisions, and those that they had replaced."""
    # Behind a member's own decision, that of the group may be outdated, too.
    while reviews := derive_grade(facts, student).outdated:
        outdated = reviews[0].decision
        earlier = list_decisions(
            facts, student, outdated.matter, outdated.target, is_for_group=outdated.is_for_group
        )
        withdraw(facts, earlier, signature)


def accept_unchecked(
    facts: Facts, student: str, signature: Signature, topics: Collection[Topic] = ALL_TOPICS
) -> None:
    """Let unchecked questions count with the points that they have, until the notebook or the
    assignment changes.
    """
    grade = derive_grade(facts, student)
    if grade.unchecked and grade.unchecked_topic in topics:
        _accept_as_is(facts, student, "", signature)


def find_rejectable(facts: Facts, student: str, topics: Collection[Topic]) -> Fact | None:
    """Return the attempt that counts, if leaving it out is a remedy for one of these doubts."""
    grade = derive_grade(facts, student)
    conflicts = (conflict for conflict in grade.conflicts if conflict.topic in topics)
    is_remedy = any(Remedy.REJECTION in conflict.remedies for conflict in conflicts)
    return facts.entries[grade.attempt.id - 1] if grade.attempt and is_remedy else None


def accept_conflicts(
    facts: Facts, student: str, signature: Signature, topics: Collection[Topic] = ALL_TOPICS
) -> None:
    """Let a grade count despite its conflicts, until another notebook counts."""
    grade = derive_grade(facts, student)
    for conflict in grade.conflicts:
        if conflict.topic not in topics:
            continue
        acceptance = Decision(
            student=student,
            matter=Matter.CONFLICT,
            target=conflict.subject,
            why=signature.why,
            by=signature.by,
            basis=Basis(
                notebook=grade.attempt.digest if grade.attempt else "", answer=conflict.reason
            ),
        )
        facts.add(acceptance, at=signature.at)


def _accept_as_is(facts: Facts, student: str, target: str, signature: Signature) -> None:
    acceptance = Decision(
        student=student,
        matter=Matter.AS_IS,
        target=target,
        why=signature.why,
        by=signature.by,
        basis=find_basis(facts, derive_grade(facts, student).checked, Matter.AS_IS),
    )
    facts.add(acceptance, at=signature.at)

"""Derive grades from the facts. The table, the feedback and every export show these grades.

No grade is stored. Every command would need a rule for updating it, and the result would depend on
the order of the commands.

The function is pure: it reads no file and no clock, and no earlier grade. A grade consists of

1. the checks' points for the attempt that counts, and the graders' points for written answers;
2. overrides, where a student's own takes precedence over one for the class;
3. the late penalty on the sum of these;
4. the class's bonus and the student's own.

A grade is *unsettled* if other facts put the attempt that counts in doubt, if a question was not
checked, or if the answer or the test behind a personal decision has changed. A decision on another
answer does not count, whereas one on the same answer counts for now, even if its test has changed.

A decision's `matter` is its kind, its `target` is a question or a written answer, and its `basis`
is what the grader saw.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.homework.marking.doubts import Topic
from k8sedu.homework.marking.results import (
    BONUS,
    NO_DEADLINE,
    HandMark,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.homework.record import attempts, basis
from k8sedu.homework.record.conflicts import list_conflicts
from k8sedu.homework.record.facts import (
    WHOLE_CLASS,
    Attempt,
    Basis,
    Decision,
    EditionFlags,
    Facts,
    Matter,
    Total,
)
from k8sedu.homework.record.not_counted import describe_uncounted_work
from k8sedu.homework.record.remedies import Conflict
from k8sedu.homework.record.verdicts import Checked, look_up_checks
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.submissions.roster import DRAFT
from k8sedu.language import inflect

WITHDRAWN = Remark("earlier points or submissions no longer count", Kind.WITHDRAWN)


class Review(NamedTuple):
    """A personal decision, compared with the answer and the test as they are now."""

    decision: Decision
    basis: Basis
    counts: bool
    doubt: str
    """Why a person has to look at the decision again, if that is so."""


class Grade(NamedTuple):
    """A student's result, with the facts that lead to it."""

    result: Result
    attempt: Attempt | None
    checked: Checked
    reviews: tuple[Review, ...]
    applied: tuple[Decision, ...]
    """The decisions on points that count."""
    unchecked: tuple[str, ...]
    """The questions whose points neither a check nor a person has determined."""
    conflicts: tuple[Conflict, ...] = ()

    @property
    def outdated(self) -> list[Review]:
        """Return the decisions that a person has to keep or withdraw."""
        return [review for review in self.reviews if review.doubt]

    @property
    def unchecked_topic(self) -> Topic:
        """Return the kind of doubt that the unchecked questions raise."""
        return Topic.RESUBMISSION if self.checked.has_run else Topic.UNCHECKED

    @property
    def doubts(self) -> dict[str, Topic]:
        """Return each reason why the grade is unsettled, with its kind."""
        unchecked = _describe_unchecked(self.checked, self.unchecked)
        return {
            **dict.fromkeys(unchecked, self.unchecked_topic),
            **{conflict.reason: conflict.topic for conflict in self.conflicts},
            **{review.doubt: Topic.DECISION for review in self.outdated},
        }


def derive_grades(facts: Facts) -> list[Grade]:
    """Return the grade of every student in the table."""
    grades = []
    for student in facts.policy.students or facts.graded_students():
        grade = derive_grade(facts, student)
        is_withdrawn = Kind.WITHDRAWN in map(kind_of, grade.result.flags)
        # An unlisted sender leaves the table once all their submissions and points are withdrawn.
        if student in facts.class_list or grade.result.changes or not is_withdrawn:
            grades.append(grade)
    return grades


def derive_grade(facts: Facts, student: str) -> Grade:
    """Return one student's grade."""
    attempt = attempts.choose_attempt(facts, student)
    checked = look_up_checks(facts, student, attempt)
    reviews = _review_decisions(facts, checked)
    applied = _choose_decisions(facts, checked.result, reviews)
    result = _apply_decisions(checked.result, applied, reviews)
    result = _add_submission_details(facts, result, attempt)
    unchecked = _list_undecided_questions(facts, checked, applied)
    conflicts = list_conflicts(facts, result, attempt)
    grade = Grade(result, attempt, checked, reviews, applied, unchecked, conflicts)
    total = facts.latest(Total, student)
    notes = dict.fromkeys([*describe_uncounted_work(facts, result, attempt), *result.notes])
    result = result._replace(
        unsettled=tuple(grade.doubts), notes=tuple(notes), change=total.change if total else None
    )
    return grade._replace(result=result)


# -- which decisions count -------------------------------------------------------------------------


def find_basis(facts: Facts, checked: Checked, matter: Matter, target: str = "") -> Basis:
    """Return what a person sees who decides on a question or a written answer now."""
    result = checked.result
    for question in result.questions:
        if matter is Matter.OVERRIDE and question.id == target:
            outline = facts.editions.get(checked.edition, {}).get(target)
            current = basis.describe_question(result, question, outline)
            auto = None if target in checked.unchecked else current.auto
            return current._replace(edition=checked.edition, auto=auto)
        for answer in question.manual:
            if matter is Matter.WRITTEN_ANSWER and answer.id == target:
                return basis.describe_written_answer(result, answer)
    return Basis(notebook=result.submission, edition=checked.edition)


def _review_decisions(facts: Facts, checked: Checked) -> tuple[Review, ...]:
    reviews = []
    for matter in (Matter.OVERRIDE, Matter.WRITTEN_ANSWER):
        by_target: dict[str, list[Decision]] = {}
        for decision in attempts.list_personal_decisions(facts, checked.result.student, matter):
            by_target.setdefault(decision.target, []).append(decision)
        for target, decisions in sorted(by_target.items()):
            relevant = decisions
            if checked.result.student in facts.groups:
                # A member's own points take precedence over those of the group.
                personal = [decision for decision in decisions if not decision.is_for_group]
                relevant = personal or decisions
            review = _review_target(relevant, find_basis(facts, checked, matter, target))
            reviews.append(
                review._replace(doubt="") if is_accepted(facts, checked, target) else review
            )
    if checked.result.status in ("waiting", "failed"):
        # Nobody knows what the answers are until the notebook has run.
        return tuple(review._replace(doubt="") for review in reviews)
    return tuple(reviews)


def _review_target(decisions: Sequence[Decision], now: Basis) -> Review:
    """Review the newest decision on the present answer, or else the newest one of all. So an answer
    that a student restores gets its points back.
    """
    matching = [decision for decision in decisions if basis.has_same_answer(decision.basis, now)]
    decision = (matching or decisions)[-1]
    then = decision.basis
    counts = bool(matching)
    cause = ""
    if then.max and not now.max:
        counts = False
        cause = "it is no longer part of the graded work"
    elif not matching:
        cause = "the answer has changed"
    elif then.max != now.max:
        # Nobody can know how a part of a rubric's points translates to another maximum.
        counts = decision.matter is Matter.OVERRIDE or decision.points in (None, 0, then.max)
        cause = f"its maximum is now {now.max:g} {inflect(now.max, 'point')}"
    elif not basis.has_same_test(then, now):
        cause = "its test or rubric has changed"
    if not cause or decision.points is None:
        return Review(decision, now, counts, doubt="")
    doubt = f"{decision.target} was given {_describe_points(decision)} by hand, but {cause}"
    return Review(decision, now, counts, doubt)


def _choose_decisions(
    facts: Facts, result: Result, reviews: Sequence[Review]
) -> tuple[Decision, ...]:
    """Return the decisions that count. Those for the class apply once a student has submitted."""
    by_subject: dict[tuple[Matter, str], Decision] = {}
    if result.status != "missing":
        for matter in (Matter.OVERRIDE, Matter.BONUS):
            for decision in facts.decisions(matter, WHOLE_CLASS):
                by_subject[matter, decision.target] = decision
    for review in reviews:
        if review.counts:
            by_subject[review.decision.matter, review.decision.target] = review.decision
    own_bonus = facts.decisions(Matter.BONUS, result.student)[-1:]
    decisions = [*by_subject.values(), *own_bonus]
    return tuple(decision for decision in decisions if result.student not in decision.excluded)


def is_accepted(facts: Facts, checked: Checked, target: str = "") -> bool:
    """Return True if a grader has accepted the unchecked questions, or the absence of a target, for
    this notebook and this edition.
    """
    student = checked.result.student
    acceptances = facts.decisions(Matter.AS_IS, student)
    if acceptances and not target:
        # A file that was refused after the decision may be real work, which nobody has seen.
        refused = attempts.find_unusable_resubmission(facts, student)
        first_number = refused.id if refused else 0
        acceptances = [decision for decision in acceptances if decision.number > first_number]
    return any(
        acceptance.target == target and acceptance.basis == find_basis(facts, checked, Matter.AS_IS)
        for acceptance in acceptances
    )


def _list_undecided_questions(
    facts: Facts, checked: Checked, applied: Sequence[Decision]
) -> tuple[str, ...]:
    if is_accepted(facts, checked):
        return ()
    overridden = {decision.target for decision in applied if decision.matter is Matter.OVERRIDE}
    return tuple(name for name in checked.unchecked if name not in overridden)


def _describe_unchecked(checked: Checked, questions: Sequence[str]) -> Iterator[str]:
    by_cause: dict[str, list[str]] = {}
    for name in questions:
        by_cause.setdefault(checked.unchecked[name], []).append(name)
    for cause, names in by_cause.items():
        verb = inflect(len(names), "was", "were")
        yield cause if checked.has_run else f"{', '.join(names)} {verb} not checked: {cause}"


# -- the points ------------------------------------------------------------------------------------


def rescale_points(decision: Decision, new_max: float) -> float | None:
    """Return a decision's points under today's maximum. Full points stay full points."""
    if decision.points is None:
        return None
    if decision.points and decision.points == decision.basis.max:
        return new_max
    return min(decision.points, new_max)


def mark_of(decision: Decision) -> HandMark:
    """Return an override or a bonus as results show it."""
    return HandMark(decision.points or 0.0, decision.why, decision.by, decision.at)


def _apply_decisions(
    result: Result, applied: Sequence[Decision], reviews: Sequence[Review]
) -> Result:
    bonuses = [decision for decision in applied if decision.matter is Matter.BONUS]
    own_bonus = next((mark_of(bonus) for bonus in bonuses if bonus.student != WHOLE_CLASS), None)
    for_class = [decision for decision in applied if decision.student == WHOLE_CLASS]
    questions = tuple(_decide_question(question, applied, reviews) for question in result.questions)
    class_marks = tuple(sorted(decision.target or BONUS for decision in for_class))
    return result._replace(
        questions=questions,
        bonus=_add_bonuses([mark_of(bonus) for bonus in bonuses]),
        own_bonus=own_bonus if len(bonuses) > 1 else None,
        class_marks=class_marks,
    )


def _decide_question(
    question: QuestionResult, applied: Sequence[Decision], reviews: Sequence[Review]
) -> QuestionResult:
    for decision in applied:
        if decision.matter is Matter.OVERRIDE and decision.target == question.id:
            points = rescale_points(decision, question.max) or 0.0
            question = question._replace(hand=mark_of(decision)._replace(points=points))
    answers = tuple(_decide_written_answer(answer, reviews) for answer in question.manual)
    return question._replace(manual=answers)


def _decide_written_answer(answer: ManualResult, reviews: Sequence[Review]) -> ManualResult:
    for review in reviews:
        decision = review.decision
        if decision.matter is not Matter.WRITTEN_ANSWER or decision.target != answer.id:
            continue
        if review.counts:
            points = rescale_points(decision, answer.max)
            return answer._replace(
                points=answer.points if points is None else points, comment=decision.why
            )
        if answer.points is None:
            earlier = filter(None, (_describe_points(decision), decision.why))
            return answer._replace(before=": ".join(earlier))
    return answer


def _describe_points(decision: Decision) -> str:
    if decision.points is None:
        return ""
    max_points = decision.basis.max
    return f"{decision.points:g} of {max_points:g} {inflect(max_points, 'point')}"


def _add_bonuses(bonuses: Sequence[HandMark]) -> HandMark | None:
    if len(bonuses) < 2:
        return next(iter(bonuses), None)
    points = round(sum(bonus.points for bonus in bonuses), 6)
    reasons = ", ".join(f"{bonus.why} ({bonus.points:+g})" for bonus in bonuses)
    authors = ", ".join(dict.fromkeys(bonus.by for bonus in bonuses if bonus.by))
    return HandMark(points=points, why=reasons, by=authors, at=max(bonus.at for bonus in bonuses))


# -- the submission --------------------------------------------------------------------------------


def _add_submission_details(facts: Facts, result: Result, attempt: Attempt | None) -> Result:
    """Add the group, the flags of the download, the times and the late penalty."""
    student = result.student
    if attempt:
        result = result._replace(
            flags=tuple(dict.fromkeys([*_list_flags(facts, student, attempt), *result.flags])),
            group=facts.groups.get(student, ()),
            sent=attempt.platform_name,
        )
    elif not result.changes and _has_withdrawals(facts, student):
        result = result._replace(flags=(*result.flags, WITHDRAWN))
    if student in facts.policy.stored_penalties:
        return result
    policy = attempts.late_policy_for(facts, student)
    submitted_at = attempts.find_submission_time(facts, student, attempt)
    late = policy.of(submitted_at, student=student)
    deadline = NO_DEADLINE if policy.due else ""
    if due := policy.due_for(student):
        deadline = due.isoformat()
        submitted_at = submitted_at and submitted_at.astimezone(due.tzinfo)
    return result._replace(
        submitted=submitted_at.isoformat() if submitted_at else "", due=deadline, late=late
    )


def _has_withdrawals(facts: Facts, student: str) -> bool:
    """Return True if an earlier export may have had points that no longer count. This excludes
    attempts that had already stopped counting in an earlier release.
    """
    for attempt in facts.attempts_of(student):
        withdrawal = facts.withdrawals.get(attempt.id)
        # Only an attempt that was migrated from an earlier release has no folder.
        if withdrawal and (attempt.folder or not withdrawal.is_automatic):
            return True
    if facts.had_submission(student):
        return True  # the student has left the group that submitted
    decisions = facts.select(Decision, student)
    return any(decision.points and decision.number in facts.withdrawals for decision in decisions)


def _list_flags(facts: Facts, student: str, attempt: Attempt) -> Iterator[str]:
    time_decision = attempts.find_time_decision(facts, student, attempt)
    resolved = {
        Kind.LATE_WITHOUT_TIME: bool(time_decision),
        Kind.OTHER_OWNER: not attempts.is_borrowed(facts, attempt),
    }
    yield from (remark for remark in attempt.remarks if not resolved.get(kind_of(remark)))
    if time_decision and time_decision.basis.notebook not in ("", attempt.digest):
        text = "the notebook has changed since its time was set with --handed-in; that time counts"
        has_penalty = attempts.late_policy_for(facts, student).per_day
        yield Remark(text, Kind.INHERITED_TIME if has_penalty else Kind.NOTE)
    class_list_entry = facts.class_list.get(student)
    if class_list_entry and class_list_entry.is_draft and not attempt.fault:
        yield DRAFT
    edition_flags = facts.latest(EditionFlags, student)
    if edition_flags and edition_flags.digest == attempt.digest:
        yield from edition_flags.flags

"""Take a finished `Result` apart into facts that lead to the same points.

A result is the stored form of a grade in the folders that `migration` reads.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from k8sedu.homework.marking.results import HandMark, Result
from k8sedu.homework.record import decisions
from k8sedu.homework.record.attempts import choose_attempt
from k8sedu.homework.record.basis import describe_written_answer
from k8sedu.homework.record.decisions import Signature, Target
from k8sedu.homework.record.facts import (
    WHOLE_CLASS,
    Attempt,
    Decision,
    EditionFlags,
    Facts,
    ImportedRow,
    Matter,
    Verdict,
    Withdrawal,
)
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.membership import Groups, merge_groups
from k8sedu.homework.record.moments import Moment
from k8sedu.homework.record.verdicts import NO_NOTEBOOK, list_verdicts
from k8sedu.homework.remarks import Kind, Remark, as_remark, kind_of

DERIVED_FLAGS = (Kind.LATE_WITHOUT_TIME, Kind.DRAFT, Kind.OTHER_EDITION, Kind.OTHER_DOWNLOAD)
"""The flags that can come and go while the notebook stays the same."""


def record_result(facts: Facts, result: Result) -> None:
    """Add the facts from which this result is derived, except for its penalty and its group."""
    is_first_of_group = not facts.select(Verdict, *facts.team_of(result.student))
    record_checks(facts, result)
    _record_written_points(facts, result, is_for_group=is_first_of_group)
    record_marks(facts, result)


def record_marks(facts: Facts, result: Result) -> None:
    """Add a result's overrides and its bonus."""
    for target in decisions.list_targets(result):
        if target.matter is not Matter.WRITTEN_ANSWER:
            _record_mark(facts, result.student, target, result.changes.get(target.name))


def record_checks(facts: Facts, result: Result) -> None:
    """Add a result's submission as the one that counts, and the verdict on it."""
    student = result.student
    attempt = _describe_attempt(facts, result)
    current_attempt = choose_attempt(facts, student)
    is_known = (
        current_attempt
        and attempt
        and (current_attempt.digest, current_attempt.fault) == (attempt.digest, attempt.fault)
    )
    if not is_known:
        _make_attempt_count(facts, student, attempt)
    verdict = Verdict(
        student=student, result=_strip_decisions(result), fault=attempt.fault if attempt else ""
    )
    if list_verdicts(facts, student, attempt) != [verdict]:
        facts.add(verdict, at=result.graded)
    if flags := _select_flags(result, Kind.OTHER_EDITION):
        facts.add(EditionFlags(student=student, digest=result.submission, flags=flags))


def _make_attempt_count(facts: Facts, student: str, attempt: Attempt | None) -> None:
    if attempt:
        facts.add(attempt)
    while (rival := choose_attempt(facts, student)) and rival != attempt:
        reason = "a stored result has replaced it"
        facts.add(Withdrawal(student=student, withdrawn=rival.id, why=reason, is_automatic=True))


def _describe_attempt(facts: Facts, result: Result) -> Attempt | None:
    if result.status == "missing":
        return None
    student = result.student
    problem = next(iter(result.notes), "it was refused") if result.status == "refused" else ""
    has_file = result.submission != NO_NOTEBOOK
    is_own_time = not (
        student in facts.policy.late_rule.listed_submission_times
        or facts.decisions(Matter.SUBMISSION_TIME, student, *result.group)
    )
    submitted_at = Moment(result.submitted) if result.submitted and is_own_time else None
    listed_time = facts.policy.late_rule.listed_submission_times.get(student)
    return Attempt(
        student=student,
        digest=result.submission,
        fault=Remark("" if has_file else problem),
        damage=problem if has_file else "",
        submitted=submitted_at,
        listed_time=listed_time,
        platform_name=result.sent,
        remarks=_select_flags(result, Kind.LATE_WITHOUT_TIME),
        at=result.graded,
    )


def _select_flags(result: Result, kind: Kind) -> tuple[Remark, ...]:
    return tuple(as_remark(flag) for flag in result.flags if kind_of(flag) is kind)


def _strip_decisions(result: Result) -> Result:
    questions = []
    for question in result.questions:
        answers = tuple(
            answer._replace(points=None if answer.answer else 0.0, comment="")
            for answer in question.manual
        )
        questions.append(question._replace(manual=answers, hand=None))
    flags = tuple(flag for flag in result.flags if kind_of(flag) not in DERIVED_FLAGS)
    return result._replace(
        questions=tuple(questions),
        flags=flags,
        submission=NO_NOTEBOOK if result.status == "missing" else result.submission,
        bonus=None,
        own_bonus=None,
        class_marks=(),
        unsettled=(),
        change=None,
    )


def _record_written_points(facts: Facts, result: Result, *, is_for_group: bool) -> None:
    grade = derive_grade(facts, result.student)
    outdated_ids = {review.decision.target for review in grade.outdated}
    for question, derived_question in zip(result.questions, grade.result.questions, strict=True):
        for answer, derived_answer in zip(question.manual, derived_question.manual, strict=True):
            if answer.id in outdated_ids or answer != derived_answer._replace(before=answer.before):
                target = Target(Matter.WRITTEN_ANSWER, answer.id, answer.max)
                signature = Signature(why=answer.comment, at=result.graded)
                decisions.set_points(
                    facts,
                    result.student,
                    target,
                    answer.points,
                    signature,
                    is_for_group=is_for_group,
                )


def _record_mark(facts: Facts, student: str, target: Target, mark: HandMark | None) -> None:
    """Let an override or the bonus have exactly these points, whatever the class has."""
    personal = decisions.list_decisions(facts, student, target.matter, target.id)
    for_class = decisions.list_decisions(facts, WHOLE_CLASS, target.matter, target.id)
    if not (mark or personal or for_class):
        return
    grade = derive_grade(facts, student)
    if is_same_mark(mark, grade.result.changes.get(target.name)):
        return
    if for_class and for_class[-1] in grade.applied:
        facts.add(replace(for_class[-1], excluded=(*for_class[-1].excluded, student)))
    if mark is None:
        decisions.withdraw(facts, personal, Signature())
    else:
        signature = Signature(mark.why or "no reason was recorded", mark.by, mark.at)
        decisions.set_points(facts, student, target, mark.points, signature)


def is_same_mark(first: HandMark | None, second: HandMark | None) -> bool:
    """Compare points and reasons. Each student's copy of a class's mark had its own time."""
    if first is None or second is None:
        return first is second
    return (first.points, first.why) == (second.points, second.why)


def record_groups(facts: Facts, named: Groups, teams: Iterable[tuple[str, ...]]) -> None:
    """Add groups with and without names."""
    groups = merge_groups({**facts.policy.groups, **named}, teams)
    if groups != facts.policy.groups:
        facts.add(replace(facts.policy, groups=groups))


def record_penalties(facts: Facts, results: Sequence[Result]) -> None:
    """Keep each penalty that the class's rule would not give."""
    exceptions = [
        result.student
        for result in results
        if derive_grade(facts, result.student).result.late != result.late
        or (result.due and facts.policy.late_rule.due is None)
    ]
    if not set(exceptions) <= set(facts.policy.stored_penalties):
        stored_penalties = (*facts.policy.stored_penalties, *exceptions)
        facts.add(replace(facts.policy, stored_penalties=stored_penalties))


def record_history(facts: Facts, latest: Result, history: Sequence[Result]) -> None:
    """Add what still matters of a student's older results, which are ordered newest first: which
    notebooks are not new, and the points for written answers that may come back.
    """
    student = latest.student
    answer_ids = {answer.id for question in latest.questions for answer in question.manual}
    earlier_points: dict[tuple[str, str], Decision] = {}
    for result in reversed(history):
        known_digests = {attempt.digest for attempt in facts.attempts_of(student)}
        if result.status == "graded" and result.submission not in {
            *known_digests,
            latest.submission,
        }:
            attempt = Attempt(student=student, digest=result.submission, platform_name=result.sent)
            facts.add(attempt, at=result.graded)
        for answer in (answer for question in result.questions for answer in question.manual):
            is_graded = answer.answer and (answer.points is not None or answer.comment)
            if is_graded and (answer.id in answer_ids or latest.status != "graded"):
                earlier_points.pop((answer.id, answer.answer), None)
                earlier_points[answer.id, answer.answer] = Decision(
                    student=student,
                    matter=Matter.WRITTEN_ANSWER,
                    target=answer.id,
                    points=answer.points,
                    why=answer.comment,
                    basis=describe_written_answer(result, answer),
                    is_for_group=True,
                    at=result.graded,
                )
    facts.add(*earlier_points.values())


def list_exported_rows(results: Sequence[Result]) -> list[ImportedRow]:
    """Return the rows that a table from `manual out` may have had for any of these results. Such a
    table does not say which of its rows a grader has edited.
    """
    from k8sedu.homework.reports.manual import mark_of, row_mark  # it loads the table readers

    student = results[0].student
    rows = []
    for result in results:
        for name, override in result.changes.items():
            rows.append(
                ImportedRow(
                    student=student,
                    target=name,
                    revision="",
                    points=override.points,
                    comment=override.why,
                )
            )
        for answer in (answer for question in result.questions for answer in question.manual):
            if answer.answer and (answer.points is not None or answer.comment):
                row = ImportedRow(
                    student=student,
                    target=answer.id,
                    revision="",
                    points=answer.points,
                    comment=answer.comment,
                )
                rows += [
                    replace(row, revision=mark)
                    for mark in ("", row_mark(student, answer), mark_of(answer))
                ]
    return list(dict.fromkeys(rows))

"""Find the facts that contradict the attempt that counts. Each of them unsettles the grade.

A download and the platform's table are saved at different times, so either one may be out of date.
Nothing here guesses which: if a student's row and the counted attempt disagree, a person decides.
The same holds if a change of groups leaves open whose notebook an attempt is.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime
from enum import Enum
from typing import NamedTuple

from k8sedu.homework.record.attempts import (
    find_submission_time,
    find_time_decision,
    late_policy_for,
    list_candidates,
)
from k8sedu.homework.record.facts import WHOLE_CLASS, Attempt, Facts, Matter, PlatformRow, Policy
from k8sedu.homework.record.moments import Moment, is_same_in_zone
from k8sedu.homework.submissions.times import USE_ENGLISH
from k8sedu.text.spelling import fold_word


class Remedy(Enum):
    """What removes a conflict. `{table}` is the table of grades."""

    DOWNLOAD = (
        "to bring both up to date: download the platform's table and then the submissions again, and"
        " run `collect` and `grade` with that table as --students"
    )
    TIME = (
        "to confirm a notebook that was emailed or repaired: k8sedu homework grade -o {table}"
        " --handed-in STUDENT DATE"
    )
    DATES = "to apply the dates of a class list: k8sedu homework grade -o {table} --students LIST"
    DEADLINE = "to remove an extension: k8sedu homework grade -o {table} --extension STUDENT class"
    LANGUAGE = f"to get readable dates: {USE_ENGLISH}"
    GROUPS = "to correct the groups: k8sedu homework grade -o {table} --groups TABLE"
    SENDERS = (
        "to record the senders: run `collect` on the original download again, with the right groups,"
        " and grade the new folder"
    )
    WITHDRAWAL = "to leave out a submission: k8sedu homework manual withdraw {table} NUMBER"


class Conflict(NamedTuple):
    """A reason to doubt the attempt that counts."""

    subject: str
    """What identifies the conflict, whatever its wording. A grader's acceptance stores it."""
    reason: str
    remedies: tuple[Remedy, ...]


def list_conflicts(facts: Facts, student: str, attempt: Attempt | None) -> tuple[Conflict, ...]:
    """Return the conflicts that no grader has accepted for the attempt that counts."""
    conflicts = [*_compare_work(facts, student, attempt), *_find_orphaned_attempts(facts, student)]
    if attempt:
        conflicts += _compare_deadlines(facts, student, attempt)
        conflicts += _compare_groups(facts, student, attempt)
        conflicts += _find_unordered_attempts(facts, student, attempt)
    accepted_subjects = {
        acceptance.target
        for acceptance in facts.decisions(Matter.CONFLICT, student)
        if acceptance.basis.notebook == (attempt.digest if attempt else "")
    }
    return tuple(conflict for conflict in conflicts if conflict.subject not in accepted_subjects)


# -- the platform's row ----------------------------------------------------------------------------


def _list_work_rows(facts: Facts, student: str) -> list[PlatformRow]:
    return [row for row in facts.select(PlatformRow, student) if row.is_worksheet or row.has_work]


def _compare_work(facts: Facts, student: str, attempt: Attempt | None) -> Iterator[Conflict]:
    """Compare the attempt with the latest submission that the platform lists for the group."""
    rows = [row for member in facts.team_of(student) for row in _list_work_rows(facts, member)[-1:]]
    if not rows:
        return
    row = max(rows, key=lambda row: (row.has_work, _format_moment(row.submitted)))
    zone = facts.policy.late_rule.zone
    listed_attempts = [
        other
        for other in facts.attempts_of(student)
        if row.has_work and (not row.submitted or is_same_in_zone(other.time, row.submitted, zone))
    ]
    if _is_decided(facts, student, attempt, row, listed_attempts):
        return
    subject = f"work {row.has_work} {_format_moment(row.submitted)}"
    claim = _describe_row(row)
    if attempt is None:
        if row.has_work:
            yield Conflict(subject, f"{claim}, but none was graded", (Remedy.DOWNLOAD,))
    elif not row.has_work:
        remedies = (Remedy.DOWNLOAD, Remedy.TIME, Remedy.WITHDRAWAL)
        yield Conflict(subject, f"{claim}, but one was graded", remedies)
    elif row.submitted is None:
        if row.is_worksheet and attempt.time is None and facts.policy.late_rule.per_day:
            yield Conflict(subject, f"{claim} whose time cannot be read", (Remedy.LANGUAGE,))
    elif mismatch := _describe_mismatch(facts, attempt, row, listed_attempts):
        yield Conflict(subject, f"{claim}, but {mismatch}", (Remedy.DOWNLOAD, Remedy.TIME))
    elif _has_other_penalty(facts, student, attempt, row.submitted.in_zone(zone)):
        yield Conflict(subject, f"{claim}, which changes the late penalty", (Remedy.DATES,))


def _describe_row(row: PlatformRow) -> str:
    if not row.has_work:
        return "the platform lists no submission"
    time = f" at {_format_moment(row.submitted)}" if row.submitted else ""
    return f"the platform lists a submission{time}"


def _is_decided(
    facts: Facts,
    student: str,
    attempt: Attempt | None,
    row: PlatformRow,
    listed_attempts: Sequence[Attempt],
) -> bool:
    """Return True if a grader has withdrawn the platform's submission, or has set the time of the
    counted one. Such a time does not cover work that the record has never seen.
    """
    if listed_attempts and all(other.id in facts.withdrawals for other in listed_attempts):
        return True
    decision = find_time_decision(facts, student, attempt) if attempt else None
    if decision is None:
        return False
    has_same_time = is_same_in_zone(decision.date, row.submitted, facts.policy.late_rule.zone)
    return has_same_time or bool(listed_attempts) or not row.has_work


def _describe_mismatch(
    facts: Facts, attempt: Attempt, row: PlatformRow, listed_attempts: Sequence[Attempt]
) -> str:
    """Return why the attempt may not be the submission in this row, or an empty string."""
    if attempt.time and attempt not in listed_attempts:
        time = attempt.time.to_wall_clock(facts.policy.late_rule.zone)
        return f"the graded one, #{attempt.id}, is from {time:%Y-%m-%d %H:%M}"
    for other in listed_attempts:
        if other.digest != attempt.digest and not (other.problem or other.id in facts.withdrawals):
            return f"another notebook, #{other.id}, had that time before #{attempt.id} was graded"
    if attempt.time is None and row.number > attempt.id:
        times = {_format_moment(old.submitted) for old in _list_work_rows(facts, row.student)}
        if len(times) > 1:
            return f"it did not when #{attempt.id} was graded"
    return ""


def _has_other_penalty(facts: Facts, student: str, attempt: Attempt, time: datetime) -> bool:
    if attempt.fault or find_time_decision(facts, student, attempt):
        return False
    policy = late_policy_for(facts, student)
    counted = policy.of(find_submission_time(facts, student, attempt), student=student)
    return counted.factor != policy.of(time, student=student).factor


def _compare_deadlines(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Report a deadline in the platform's row if it would give another penalty."""
    rows = [
        row
        for row in facts.select(PlatformRow, student)
        if row.is_worksheet or row.has_own_deadline
    ]
    last_dated = next((row for row in reversed(rows) if row.has_own_deadline), None)
    if last_dated is None:
        return
    # Moodle can revoke only an extension that it has granted.
    is_revoked = last_dated.is_worksheet and last_dated is not rows[-1]
    if not is_revoked and _was_applied(facts, last_dated):
        return  # if it no longer counts, a grader has removed it
    deadlines = {} if is_revoked else {student: last_dated.deadline}
    listed_rule = facts.policy.late_rule._replace(listed_deadlines=deadlines)
    time = find_submission_time(facts, student, attempt)
    counted = late_policy_for(facts, student).of(time, student=student)
    listed = late_policy_for(facts, student, listed_rule).of(time, student=student)
    if counted.factor == listed.factor:
        return
    deadline = _format_moment(last_dated.deadline) or "none"
    if is_revoked:
        reason = f"the platform no longer lists the deadline {deadline}, which still counts"
        yield Conflict(f"revoked {deadline}", reason, (Remedy.DEADLINE,))
    else:
        reason = f"the class list has the deadline {deadline}, which changes the late penalty"
        yield Conflict(f"deadline {deadline}", reason, (Remedy.DATES,))


def _was_applied(facts: Facts, row: PlatformRow) -> bool:
    """Return True if `grade` has taken over a row's deadline since the row was recorded."""
    return any(
        (row.student, row.deadline) in policy.late_rule.listed_deadlines.items()
        for policy in facts.select(Policy, WHOLE_CLASS)
        if policy.number > row.number
    )


def _compare_groups(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    group = facts.origin_of(attempt).group
    for row in _list_work_rows(facts, student)[-1:]:
        if group and row.group and fold_word(group) != fold_word(row.group):
            reason = f"the platform lists the group {row.group!r}, but the work of {group!r} counts"
            yield Conflict(f"group {row.group}", reason, (Remedy.GROUPS,))


def _format_moment(moment: Moment | None) -> str:
    return f"{moment.in_zone(''):%Y-%m-%d %H:%M}" if moment else ""


# -- the groups ------------------------------------------------------------------------------------


def _find_orphaned_attempts(facts: Facts, student: str) -> Iterator[Conflict]:
    """Report the attempts of a former group, unless its members have stayed among themselves."""
    team = set(facts.team_of(student))
    for attempt_id in facts.senders.list_attempt_ids(team):
        origin = facts.senders.origin_of(attempt_id)
        members = set(origin.students)
        if attempt_id in facts.withdrawals or members == team:
            continue
        subject = f"sender {attempt_id} {' '.join(sorted(team))}"
        if not (origin.is_certain or members <= team):
            reason = (
                "the groups have changed, and an earlier release did not record who sent"
                f" #{attempt_id}"
            )
            yield Conflict(subject, reason, (Remedy.SENDERS,))
        elif origin.group and any(member in facts.groups for member in members):
            reason = f"the group {origin.group!r} has sent #{attempt_id}, but no longer exists"
            yield Conflict(subject, reason, (Remedy.GROUPS, Remedy.WITHDRAWAL))


def _find_unordered_attempts(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Report a teammate's notebook from the same download, unless its time is earlier."""
    if student not in facts.groups or attempt.problem or not attempt.folder:
        return

    def identify_download(recorded: Attempt) -> tuple[str, str]:
        return recorded.folder, facts.entries[recorded.id - 1].at

    for other in list_candidates(facts, student):
        is_ordered = other.time and attempt.time and other.time != attempt.time
        is_same_sender = facts.origin_of(other) == facts.origin_of(attempt)
        if is_ordered or is_same_sender or other.digest == attempt.digest:
            continue
        if identify_download(other) == identify_download(attempt):
            reason = f"the group has sent both #{other.id} and #{attempt.id}, in an unknown order"
            yield Conflict(f"order {other.id}", reason, (Remedy.WITHDRAWAL,))

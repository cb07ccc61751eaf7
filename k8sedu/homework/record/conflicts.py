"""Find the facts that put the attempt that counts in doubt. Each of them unsettles the grade.

A download and the platform's table are saved at different times, so either one may be out of date.
Nothing here guesses which: if a student's row and the counted attempt disagree, a person decides.
The same holds for every flag that could change the points, if a change of groups leaves open whose
notebook an attempt is, or if an upgrade of k8sedu changes its points. `rivals` compares the attempt
with the student's other ones.
"""

from collections.abc import Iterator, Sequence
from datetime import datetime
from functools import lru_cache
from typing import NamedTuple

from k8sedu.homework.marking.doubts import Topic, list_doubtful_flags, topic_of
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.attempts import (
    find_submission_time,
    find_time_decision,
    late_policy_for,
    list_candidates,
)
from k8sedu.homework.record.facts import WHOLE_CLASS, Attempt, Facts, Matter, PlatformRow, Policy
from k8sedu.homework.record.moments import Moment, is_same_in_zone, is_same_moment
from k8sedu.homework.record.remedies import Conflict, Remedy
from k8sedu.homework.record.rivals import compare_rivals, find_recording_time
from k8sedu.homework.record.upgrades import (
    find_changed_points,
    find_doubtful_questions,
    predates_upgrade,
)
from k8sedu.homework.record.verdicts import list_verdicts
from k8sedu.homework.remarks import Kind, kind_of, questions_of
from k8sedu.homework.submissions.platforms import sender
from k8sedu.homework.submissions.students import EVERYONE
from k8sedu.text.spelling import fold_word

_OTHER_WORK_REMEDIES = (Remedy.DOWNLOAD, Remedy.TIME, Remedy.WITHDRAWAL)
_FLAG_REMEDIES = {
    Topic.OWNER: (Remedy.REJECTION,),
    Topic.COPY: (Remedy.REJECTION, Remedy.OVERRIDE),
    Topic.PLATFORM: (Remedy.REJECTION,),
    Topic.FILE: (Remedy.REPAIR,),
    Topic.TIME: (Remedy.TIME,),
}


def list_conflicts(facts: Facts, result: Result, attempt: Attempt | None) -> tuple[Conflict, ...]:
    """Return the conflicts that no grader has accepted for the attempt that counts."""
    student = result.student
    conflicts = list(_find_orphaned_attempts(facts, student))
    for row in _choose_work_rows(facts, student):
        conflicts += _compare_work(facts, student, attempt, row)
    if attempt:
        conflicts += _compare_deadlines(facts, student, attempt)
        conflicts += _compare_groups(facts, student, attempt)
        conflicts += compare_rivals(facts, student, attempt)
        conflicts += _find_unknown_time(facts, student, attempt)
        conflicts += _compare_releases(facts, student, attempt)
    elif facts.had_submission(student):
        conflicts += _find_departed_senders(facts, student)
    if facts.holds_doubts and not all(question.hand for question in result.questions):
        conflicts += _weigh_remarks(facts, result, attempt)
    accepted_subjects = {
        acceptance.target
        for acceptance in facts.decisions(Matter.CONFLICT, student)
        if acceptance.basis.notebook == (attempt.digest if attempt else "")
    }
    return tuple(
        conflict
        for conflict in dict.fromkeys(conflicts)
        if conflict.subject not in accepted_subjects
    )


# -- remarks ---------------------------------------------------------------------------------------


def _weigh_remarks(facts: Facts, result: Result, attempt: Attempt | None) -> Iterator[Conflict]:
    """Report each remark that could change the points."""
    for file in _list_unclaimed_files(facts, len(facts.entries)):
        may_gain = (
            result.status == "graded" and file.may_be_resubmission and result.raw < result.max
        )
        if attempt is None or may_gain:
            yield Conflict(Topic.OWNER, f"unclaimed {file.id}", file.reason, (file.remedy,))
    if attempt and result.status == "graded":
        for flag in list_doubtful_flags(result):
            remedies = _FLAG_REMEDIES.get(topic_of(flag), (Remedy.OVERRIDE,))
            subject = f"flag {kind_of(flag)} {' '.join(questions_of(flag))}"
            yield Conflict(topic_of(flag), subject, flag, remedies)
    elif attempt and result.status == "refused":
        reason = next(iter(result.notes), attempt.problem)
        if kind_of(attempt.fault) is not Kind.UNKNOWN_SENDER:
            yield Conflict(Topic.FILE, f"refused {attempt.id}", reason, (Remedy.REPAIR,))
        elif result.student not in facts.class_list:  # otherwise, the questions are unchecked
            yield Conflict(Topic.OWNER, "unlisted", reason, (Remedy.RENAMING, Remedy.REJECTION))


class _UnclaimedFile(NamedTuple):
    """A file that may be the work of any student who seems to have sent nothing."""

    id: int
    reason: str
    remedy: Remedy
    may_be_resubmission: bool = False
    """True if no platform shows that it comes from another account than the earlier files."""


@lru_cache(maxsize=1)  # each grade asks, and facts are only ever added
def _list_unclaimed_files(facts: Facts, _fact_count: int) -> list[_UnclaimedFile]:
    files = []
    for attempt in facts.attempts.values():
        if attempt.id in facts.withdrawals:
            continue
        name = facts.new_ids.get(attempt.student, attempt.student)
        is_unlisted = kind_of(attempt.fault) is Kind.UNKNOWN_SENDER and name not in facts.class_list
        is_anonymous = attempt.owner.student in ("", EVERYONE)
        if is_unlisted and is_anonymous and not facts.decisions(Matter.CONFLICT, name):
            reason = f"the file of {name!r} matches no student, and may be theirs"
            is_by_hand = not attempt.platform_name
            files.append(_UnclaimedFile(attempt.id, reason, Remedy.RENAMING, is_by_hand))
        if Kind.POSSIBLE_GROUP in map(kind_of, attempt.remarks) and not facts.policy.groups:
            reason = "nothing was submitted, but another student's file may be a group's"
            files.append(_UnclaimedFile(attempt.id, reason, Remedy.GROUPS))
    return files


# -- the platform's row ----------------------------------------------------------------------------


def _list_work_rows(facts: Facts, student: str) -> list[PlatformRow]:
    return [row for row in facts.select(PlatformRow, student) if row.is_worksheet or row.has_work]


def _choose_work_rows(facts: Facts, student: str) -> Iterator[PlatformRow]:
    """Yield the row that lists the student's latest submission now. If an earlier table has listed
    a later one, yield that row too: the tables may have come in the wrong order.
    """
    own_rows = _list_work_rows(facts, student)
    if own_rows and own_rows[-1].group:
        histories = [[row for row in own_rows if row.group == own_rows[-1].group]]
    else:  # the platform knows nothing of the group, so any member's row may list its work
        histories = [_list_work_rows(facts, member) for member in facts.team_of(student)]
    if not any(histories):
        return
    current = max((rows[-1] for rows in histories if rows), key=_rank_row)
    yield current
    latest = max((row for rows in histories for row in rows), key=_rank_row)
    if _rank_row(latest) > _rank_row(current):
        yield latest


def _rank_row(row: PlatformRow) -> tuple[bool, str]:
    return row.has_work, _format_moment(row.submitted)


def _compare_work(
    facts: Facts, student: str, attempt: Attempt | None, row: PlatformRow
) -> Iterator[Conflict]:
    """Compare the attempt with the submission in a row."""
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
            yield Conflict(
                Topic.PLATFORM, subject, f"{claim}, but none was graded", (Remedy.DOWNLOAD,)
            )
    elif not row.has_work:
        yield Conflict(
            Topic.PLATFORM, subject, f"{claim}, but one was graded", _OTHER_WORK_REMEDIES
        )
    elif row.submitted is None:
        if row.is_worksheet and (attempt.time or facts.policy.late_rule.per_day):
            yield Conflict(
                Topic.PLATFORM, subject, f"{claim} whose time cannot be read", (Remedy.LANGUAGE,)
            )
    elif mismatch := _describe_mismatch(facts, student, attempt, row):
        yield Conflict(Topic.PLATFORM, subject, f"{claim}, but {mismatch}", _OTHER_WORK_REMEDIES)
    elif _has_other_penalty(facts, student, attempt, row.submitted.in_zone(zone)):
        yield Conflict(
            Topic.PLATFORM,
            subject,
            f"{claim}, which changes the late penalty",
            (Remedy.DATES, Remedy.TIME),
        )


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
    counted one. Such a time does not cover work that the grader had not seen.
    """
    if listed_attempts and all(other.id in facts.withdrawals for other in listed_attempts):
        return True
    if attempt is None:
        return False
    decision = find_time_decision(facts, student, attempt)
    if decision is None or decision.basis.notebook not in ("", attempt.digest):
        return False
    has_same_time = is_same_in_zone(decision.date, row.submitted, facts.policy.late_rule.zone)
    was_seen = any(other.id < decision.number for other in listed_attempts)
    return has_same_time or was_seen or not row.has_work


def _describe_mismatch(facts: Facts, student: str, attempt: Attempt, row: PlatformRow) -> str:
    """Return why the attempt may not be the submission in this row, or an empty string."""
    zone = facts.policy.late_rule.zone
    if attempt.time and not is_same_in_zone(attempt.time, row.submitted, zone):
        time = attempt.time.to_wall_clock(zone)
        return f"the graded one, #{attempt.id}, is from {time:%Y-%m-%d %H:%M}"
    uploads = _list_uploads(facts, student)
    listed = next((old for old in uploads if is_same_in_zone(old.time, row.submitted, zone)), None)
    if listed and listed.digest != attempt.digest:
        return f"that is the time of #{listed.id}, and another notebook, #{attempt.id}, was graded"
    if attempt.time and not (listed or attempt.problem):
        return f"#{attempt.id} is the same notebook as before, so its download may be older"
    if attempt.time is None and row.number > attempt.id:
        times = {_format_moment(old.submitted) for old in _list_work_rows(facts, row.student)}
        if len(times) > 1:
            return f"it did not when #{attempt.id} was graded"
    return ""


def _list_uploads(facts: Facts, student: str) -> list[Attempt]:
    """Return the attempts with both a new notebook and a new time. Moodle's download has no times,
    so a download and a worksheet of different ages repeat one of the two.
    """
    zone = facts.policy.late_rule.zone
    notebooks = [attempt for attempt in list_candidates(facts, student) if not attempt.problem]
    timed = [(attempt.time.in_zone(zone), attempt) for attempt in notebooks if attempt.time]
    uploads: dict[datetime, Attempt] = {}
    for time, attempt in sorted(timed, key=lambda pair: pair[0]):
        if all(upload.digest != attempt.digest for upload in uploads.values()):
            uploads.setdefault(time, attempt)
    return list(uploads.values())


def _has_other_penalty(facts: Facts, student: str, attempt: Attempt, time: datetime) -> bool:
    decision = find_time_decision(facts, student, attempt)
    if attempt.fault or (decision and decision.basis.notebook == attempt.digest):
        return False
    policy = late_policy_for(facts, student)
    counted = policy.of(find_submission_time(facts, student, attempt), student=student)
    return counted.factor != policy.of(time, student=student).factor


def _compare_deadlines(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Report a deadline in the platform's rows if it would give another penalty."""
    rows = facts.select(PlatformRow, student)
    dated_rows = [row for row in rows if row.has_own_deadline]
    if not dated_rows or facts.policy.late_rule.is_off:
        return
    policy = late_policy_for(facts, student)
    time = find_submission_time(facts, student, attempt)
    counted_factor = policy.of(time, student=student).factor
    extensions = facts.decisions(Matter.EXTENSION, student)
    for row in dated_rows:
        due = row.deadline.in_zone(facts.policy.late_rule.zone) if row.deadline else None
        factor = policy._replace(extensions={student: due}).of(time, student=student).factor
        deadline = _format_moment(row.deadline) or "none"
        is_latest = row is dated_rows[-1]
        if extensions:
            if factor > counted_factor and row.number > extensions[-1].number:
                reason = (
                    f"the platform has the deadline {deadline}, but an earlier --extension counts"
                )
                yield Conflict(Topic.TIME, f"deadline {deadline}", reason, (Remedy.DEADLINE,))
        elif not _was_applied(facts, row):
            # An older table must not hide an extension that a newer one has shown.
            if factor > counted_factor or (factor < counted_factor and is_latest):
                reason = (
                    f"the class list has the deadline {deadline}, which changes the late penalty"
                )
                yield Conflict(Topic.TIME, f"deadline {deadline}", reason, (Remedy.DATES,))
        elif is_latest and _is_revoked(row, rows) and policy.of(time).factor < counted_factor:
            reason = f"the platform no longer lists the deadline {deadline}, which still counts"
            yield Conflict(Topic.TIME, f"revoked {deadline}", reason, (Remedy.DEADLINE,))


def _is_revoked(last_dated_row: PlatformRow, rows: Sequence[PlatformRow]) -> bool:
    """Return True if Moodle has granted a deadline, and a later worksheet lacks it."""
    worksheet_rows = [row for row in rows if row.is_worksheet]
    return last_dated_row.is_worksheet and last_dated_row is not worksheet_rows[-1]


def _was_applied(facts: Facts, row: PlatformRow) -> bool:
    """Return True if a row's deadline has counted at any time since the row was recorded."""
    for policy in reversed(facts.select(Policy, WHOLE_CLASS)):
        deadlines = policy.late_rule.listed_deadlines
        if row.student in deadlines and is_same_moment(deadlines[row.student], row.deadline):
            return True
        if policy.number < row.number:
            break
    return False


def _find_unknown_time(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Report work that may be late, and that escapes the penalty for lack of a time."""
    policy = late_policy_for(facts, student)
    due = policy.due_for(student)
    if attempt.fault or not (policy.per_day and due):
        return
    if find_submission_time(facts, student, attempt):
        return
    if Kind.LATE_WITHOUT_TIME in map(kind_of, attempt.remarks):
        reason = "the platform marks the submission as late, but its time is unknown"
        yield Conflict(Topic.TIME, "late", reason, (Remedy.TIME,))
    elif facts.holds_doubts and not attempt.problem:
        # Canvas marks every late file, and `_compare_work` checks the time in a worksheet.
        is_canvas = sender(attempt.platform_name).platform == "Canvas"
        is_listed = any(row.submitted for row in _choose_work_rows(facts, student))
        if not (is_canvas or is_listed) and find_recording_time(facts, attempt) > due:
            reason = "the submission time is unknown, so nothing is deducted for late work"
            yield Conflict(Topic.TIME, "untimed", reason, (Remedy.DATES, Remedy.TIME))


def _compare_groups(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    group = facts.origin_of(attempt).group
    for row in _list_work_rows(facts, student)[-1:]:
        if group and row.group and fold_word(group) != fold_word(row.group):
            reason = f"the platform lists the group {row.group!r}, but the work of {group!r} counts"
            yield Conflict(Topic.GROUP, f"group {row.group}", reason, (Remedy.GROUPS,))


def _format_moment(moment: Moment | None) -> str:
    return f"{moment.in_zone(''):%Y-%m-%d %H:%M}" if moment else ""


# -- an upgrade ------------------------------------------------------------------------------------


def _compare_releases(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Report each point that an upgrade has or may have changed, and a notebook that it has not
    reached.
    """
    upgrade = facts.release
    if not upgrade.upgraded_from or attempt.fault:
        return
    if predates_upgrade(facts, list_verdicts(facts, student, attempt)):
        reason = f"the points are still those of k8sedu {upgrade.upgraded_from}"
        yield Conflict(Topic.UPGRADE, f"upgrade {upgrade.version}", reason, (Remedy.GRADING,))
        return
    for question, before, after in find_changed_points(facts, student, attempt):
        reason = (
            f"the upgrade from k8sedu {upgrade.upgraded_from} has changed the checks' points for"
            f" {question} from {before:g} to {after:g}"
        )
        yield Conflict(
            Topic.UPGRADE, f"upgrade {upgrade.version} {question}", reason, (Remedy.OVERRIDE,)
        )
    for question in find_doubtful_questions(facts, student, attempt):
        reason = (
            f"the upgrade from k8sedu {upgrade.upgraded_from} has changed a classmate's points for"
            f" {question}, and that release has not graded this notebook"
        )
        yield Conflict(
            Topic.UPGRADE, f"upgrade {upgrade.version} {question}", reason, (Remedy.OVERRIDE,)
        )


# -- former groups ---------------------------------------------------------------------------------


def _find_orphaned_attempts(facts: Facts, student: str) -> Iterator[Conflict]:
    """Report the attempts of a former group that has been split, or merged with another one."""
    team = set(facts.team_of(student))
    origins = {
        attempt_id: facts.senders.origin_of(attempt_id)
        for attempt_id in facts.senders.list_attempt_ids(team)
        if attempt_id not in facts.withdrawals
    }
    sending_groups = {frozenset(origin.students) for origin in origins.values() if origin.group}
    for attempt_id, origin in origins.items():
        members = set(origin.students)
        if members == team or (members < team and len(sending_groups) < 2):
            continue
        subject = f"sender {attempt_id} {' '.join(sorted(team))}"
        if not origin.is_certain:
            reason = (
                "the groups have changed, and an earlier release did not record who sent"
                f" #{attempt_id}"
            )
            yield Conflict(Topic.GROUP, subject, reason, (Remedy.SENDERS,))
        elif origin.group and any(member in facts.groups for member in members):
            reason = f"the group {origin.group!r} has sent #{attempt_id}, but no longer exists"
            yield Conflict(Topic.GROUP, subject, reason, (Remedy.GROUPS, Remedy.WITHDRAWAL))


def _find_departed_senders(facts: Facts, student: str) -> Iterator[Conflict]:
    """Report a former teammate who has left the class with the group's only notebook."""
    teammates = {
        facts.new_ids.get(member, member)
        for policy in facts.select(Policy, WHOLE_CLASS)
        for members in policy.groups.values()
        if student in members
        for member in members
    }
    for teammate in sorted(teammates):
        has_left = facts.class_list and teammate not in facts.class_list
        if has_left and list_candidates(facts, teammate):
            reason = f"{teammate} has left the class, so their notebook counts only if they stay in the group"
            yield Conflict(Topic.GROUP, f"left {teammate}", reason, (Remedy.GROUPS,))

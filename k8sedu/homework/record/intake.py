"""Add the submissions of a download to the facts.

A download may have the whole class or only the new work, and downloads may be graded in any order
and any number of times. So a notebook is recorded once, and stays when a download lacks it.

An attempt with an empty `folder` was migrated from an earlier release. `submitted` is the time in
the download, and `listed_time` that in the class list. `fault` says why there is no notebook;
`problem` also covers one that the grader refuses.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.homework.record.attempts import find_latest_attempt, find_refusal
from k8sedu.homework.record.facts import (
    Attempt,
    Facts,
    PlatformRow,
    Policy,
    Withdrawal,
    map_new_ids,
)
from k8sedu.homework.record.membership import add_earlier_students
from k8sedu.homework.record.moments import Moment, is_same_in_zone, is_same_moment
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.platforms import sender


def record_download(
    facts: Facts, policy: Policy, folder: str, attempts: Sequence[Attempt], now: str
) -> None:
    """Record the attempts in a folder, and the policy. `policy.students` has the students of this
    download; those of earlier ones are added.
    """
    facts.add(*_withdraw_moved_files(facts, policy, folder, attempts), at=now)
    earlier_times = facts.policy.late_rule.listed_submission_times
    policy = add_earlier_students(facts, policy)
    if policy != facts.policy:
        facts.add(replace(policy, at=now))
    for attempt in attempts:
        _record_attempt(facts, attempt, now)
    attempt_by_member = {
        member: attempt for attempt in attempts for member in facts.recipients_of(attempt)
    }
    # If several members have sent a notebook, the time in a member's row is that of their own.
    attempt_by_member |= {
        member: attempt for attempt in attempts for member in facts.origin_of(attempt).students
    }
    for student, time in policy.late_rule.listed_submission_times.items():
        is_new = not is_same_moment(time, earlier_times.get(student))
        timed_attempt = _find_listed_attempt(
            facts, student, attempt_by_member.get(student), time, is_new=is_new
        )
        if timed_attempt:
            facts.add(replace(timed_attempt, listed_time=time, amends=timed_attempt.id, at=now))


def _find_listed_attempt(
    facts: Facts, student: str, in_download: Attempt | None, time: Moment, *, is_new: bool
) -> Attempt | None:
    """Return the attempt that should get a time from the class list. A worksheet may be older or
    newer than the download, so each time goes to one attempt only.
    """
    zone = facts.policy.late_rule.zone
    if any(is_same_in_zone(recorded.time, time, zone) for recorded in facts.attempts_of(student)):
        return None
    # The platform lists the time of the last upload, even if that does not count.
    current_attempt = find_latest_attempt(facts, student)
    attempt = _find_same_attempt(facts, in_download) if in_download else current_attempt
    if attempt is None or attempt.submitted:
        return None
    if any(row.is_worksheet for row in facts.select(PlatformRow, student)):
        # In Moodle, a new time means a new upload, so it never corrects an attempt's time.
        is_upload = in_download or sender(attempt.platform_name).platform == "Moodle"
        return attempt if is_upload and attempt.listed_time is None else None
    is_correction = is_new and attempt is current_attempt
    return attempt if attempt.listed_time is None or is_correction else None


def _record_attempt(facts: Facts, attempt: Attempt, now: str) -> None:
    """Record a new attempt, or amend a known one. Its own download may correct any detail, whereas
    a copy in another download matters only if it adds the submission time or the sender.
    """
    recorded = _find_same_attempt(facts, attempt)
    if recorded is None:
        facts.add(attempt, at=now)
        return
    if is_same_moment(recorded.submitted, attempt.submitted):
        attempt = replace(attempt, submitted=recorded.submitted)
    if not recorded.folder:  # a copy without a time must not erase the time of a migrated attempt
        attempt = replace(attempt, submitted=attempt.submitted or recorded.submitted)
    origin = facts.origin_of(attempt)
    old_origin = facts.origin_of(recorded)
    if not origin.is_certain:
        attempt = replace(attempt, student=recorded.student, origin=recorded.origin)
    adds_sender = origin.is_certain and not old_origin.is_certain
    adds_group = origin.group and not old_origin.group
    adds_time = attempt.submitted and not recorded.submitted
    if attempt != recorded and (recorded.folder in ("", attempt.folder) or adds_time):
        facts.add(replace(attempt, amends=recorded.id, listed_time=recorded.listed_time), at=now)
    elif adds_sender or adds_group:
        facts.add(replace(recorded, origin=attempt.origin, amends=recorded.id, at=now))


def list_senders_attempts(facts: Facts, origin: Origin) -> list[Attempt]:
    """Return the recorded attempts that may have this sender, even withdrawn ones."""
    present = facts.senders.update_origin(origin)
    students = [*origin.students, *present.students]
    attempts = (facts.attempts[number] for number in facts.senders.list_attempt_ids(students))
    return [attempt for attempt in attempts if _has_sender(facts, attempt, origin)]


def _has_sender(facts: Facts, attempt: Attempt, origin: Origin) -> bool:
    """Compare with the members that a group had then, and with those that it has now."""
    recorded = facts.origin_of(attempt)
    return recorded.overlaps(origin) or recorded.overlaps(facts.senders.update_origin(origin))


def _find_same_attempt(facts: Facts, attempt: Attempt) -> Attempt | None:
    """Return the recorded attempt of which this is a copy or a corrected description."""
    candidates = []
    for recorded in list_senders_attempts(facts, attempt.origin or facts.origin_of(attempt)):
        withdrawal = facts.withdrawals.get(recorded.id)
        if not (withdrawal and withdrawal.is_automatic):
            candidates.append(recorded)
    same_files = [
        recorded for recorded in candidates if _make_file_key(recorded) == _make_file_key(attempt)
    ]
    # A group's file and a member's own can be in one folder without replacing each other.
    origins = set(map(facts.origin_of, same_files))
    in_folder = [
        recorded
        for recorded in candidates
        if recorded.folder == attempt.folder and facts.origin_of(recorded) in origins
    ]
    last_in_folder = in_folder[-1] if in_folder else None
    for recorded in reversed(same_files):
        if _is_same_attempt(recorded, attempt, last_in_folder):
            return recorded
    if (
        last_in_folder
        and last_in_folder in same_files
        and last_in_folder.submitted
        and attempt.submitted
    ):
        # A later time is a resubmission, but an earlier one can only be a correction.
        is_earlier = attempt.submitted.in_zone("UTC") < last_in_folder.submitted.in_zone("UTC")
        return last_in_folder if is_earlier else None
    return None


def _is_same_attempt(recorded: Attempt, attempt: Attempt, last_in_folder: Attempt | None) -> bool:
    """Compare two attempts with the same bytes. `last_in_folder` is what the folder had before."""
    if (recorded.submitted is None) != (attempt.submitted is None):
        # One download has times and the other has none, which is no sign of a resubmission.
        return True
    if not is_same_moment(recorded.submitted, attempt.submitted):
        return False
    if recorded is last_in_folder:
        return True
    if recorded.platform_name and sender(attempt.platform_name).platform == "Canvas":
        return recorded.platform_name == attempt.platform_name  # each upload has its own number
    # If the times do not decide, an old file that has replaced another one counts as new work.
    return last_in_folder is None or not is_same_moment(last_in_folder.submitted, attempt.submitted)


def _make_file_key(attempt: Attempt) -> tuple[str, str]:
    return attempt.digest, attempt.fault


def _withdraw_moved_files(
    facts: Facts, policy: Policy, folder: str, attempts: Sequence[Attempt]
) -> Iterator[Withdrawal]:
    """Withdraw what a grader has sorted out in this folder: a notebook that now belongs to another
    student, and a stray file that is gone.
    """
    listed_ids = {student.id for student in policy.class_list}
    new_ids = map_new_ids(policy.former_ids)
    senders_by_file: dict[tuple[str, str], list[Attempt]] = {}
    for attempt in attempts:
        senders_by_file.setdefault(_make_file_key(attempt), []).append(attempt)
    for recorded in facts.attempts.values():
        if recorded.folder not in ("", folder) or recorded.id in facts.withdrawals:
            continue
        copies = senders_by_file.get(_make_file_key(recorded), [])
        origin = facts.origin_of(recorded).rename_students(new_ids)
        senders = [*map(facts.origin_of, copies), *(copy.origin for copy in copies if copy.origin)]
        if any(map(origin.overlaps, senders)):
            continue
        reason = ""
        # A migrated attempt may be from another download, so it stays if its student is listed.
        is_unlisted = listed_ids and recorded.student not in listed_ids
        is_refused = bool(find_refusal(facts, recorded))
        if is_refused and (recorded.folder or is_unlisted):
            reason = "the file is no longer in its download"
        for copy in copies:
            if not is_refused and _is_moved(facts, recorded, copy):
                reason = f"the notebook now belongs to {copy.student}"
        if reason:
            yield Withdrawal(
                student=recorded.student, withdrawn=recorded.id, why=reason, is_automatic=True
            )


def _is_moved(facts: Facts, recorded: Attempt, copy: Attempt) -> bool:
    """Distinguish a file that was moved from one that a second student has submitted, too."""
    for attempt in list_senders_attempts(facts, facts.origin_of(copy)):
        if attempt.digest == copy.digest and attempt.id not in facts.withdrawals:
            return False
    # If the notebook was made for one of the two students, that decides.
    if copy.owner.student in (copy.student, recorded.student):
        return copy.owner.student == copy.student
    return recorded.folder == copy.folder and is_same_moment(copy.submitted, recorded.submitted)

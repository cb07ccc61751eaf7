"""Add the submissions of a download to the facts.

A download may have the whole class or only the new work, and downloads may be graded in any order
and any number of times. So a notebook is recorded once, and stays when a download lacks it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.homework.record.attempts import choose_attempt, list_attempts
from k8sedu.homework.record.facts import Attempt, Facts, Policy, Withdrawal
from k8sedu.homework.record.membership import add_earlier_students, list_team_ids
from k8sedu.homework.record.moments import Moment, is_same_moment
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
    present = {member: attempt for attempt in attempts for member in facts.team_of(attempt.student)}
    for student, time in policy.late_rule.listed_submission_times.items():
        is_new = not is_same_moment(time, earlier_times.get(student))
        timed = _find_listed_attempt(facts, student, present.get(student), time, is_new=is_new)
        if timed:
            facts.add(replace(timed, listed_time=time, amends=timed.id, at=now))


def _find_listed_attempt(
    facts: Facts, student: str, in_download: Attempt | None, time: Moment, *, is_new: bool
) -> Attempt | None:
    """Return the attempt that should get a time from the class list. A worksheet may be older or
    newer than the download, so each time goes to one attempt only.
    """
    if any(is_same_moment(known.time, time) for known in list_attempts(facts, student)):
        return None
    counted = choose_attempt(facts, student)
    attempt = _find_same_attempt(facts, in_download) if in_download else counted
    if attempt is None or attempt.submitted or attempt.fault:
        return None
    is_correction = is_new and attempt is counted
    return attempt if attempt.listed_time is None or is_correction else None


def _record_attempt(facts: Facts, attempt: Attempt, now: str) -> None:
    known = _find_same_attempt(facts, attempt)
    if known is None:
        facts.add(attempt, at=now)
        return
    if is_same_moment(known.submitted, attempt.submitted):
        attempt = replace(attempt, submitted=known.submitted)
    if not known.folder:  # a copy without a time must not erase the time of a migrated attempt
        attempt = replace(attempt, submitted=attempt.submitted or known.submitted)
    adds_time = attempt.submitted and not known.submitted
    if attempt != known and (known.folder in ("", attempt.folder) or adds_time):
        facts.add(replace(attempt, amends=known.id, listed_time=known.listed_time), at=now)


def _find_same_attempt(facts: Facts, attempt: Attempt) -> Attempt | None:
    """Return the recorded attempt of which this is a copy or a corrected description."""
    recorded = []
    for known in list_attempts(facts, attempt.student):
        withdrawal = facts.withdrawals.get(known.id)
        if not (withdrawal and withdrawal.is_automatic):
            recorded.append(known)
    same_files = [known for known in recorded if _identify(known) == _identify(attempt)]
    in_folder = [known for known in recorded if known.folder == attempt.folder]
    last_here = in_folder[-1] if in_folder else None
    for known in reversed(same_files):
        if _is_same_attempt(known, attempt, last_here):
            return known
    if last_here and last_here in same_files and last_here.submitted and attempt.submitted:
        # A later time is a resubmission, but an earlier one can only be a correction.
        is_earlier = attempt.submitted.in_zone("UTC") < last_here.submitted.in_zone("UTC")
        return last_here if is_earlier else None
    return None


def _is_same_attempt(known: Attempt, attempt: Attempt, last_here: Attempt | None) -> bool:
    """Compare two attempts with the same bytes. `last_here` is what the folder had before."""
    if (known.submitted is None) != (attempt.submitted is None):
        return True
    if not is_same_moment(known.submitted, attempt.submitted):
        return False
    if known is last_here:
        return True
    if known.platform_name and sender(attempt.platform_name).platform == "Canvas":
        return known.platform_name == attempt.platform_name  # each upload has its own number
    # If the times do not decide, an old file that has replaced another one counts as new work.
    return last_here is None or not is_same_moment(last_here.submitted, attempt.submitted)


def _identify(attempt: Attempt) -> tuple[str, str]:
    return attempt.digest, attempt.fault


def _withdraw_moved_files(
    facts: Facts, policy: Policy, folder: str, attempts: Sequence[Attempt]
) -> Iterator[Withdrawal]:
    """Withdraw what a grader has sorted out in this folder: a notebook that now belongs to another
    student, and a stray file that is gone.
    """
    listed = {student.id for student in policy.class_list}
    senders_by_file: dict[tuple[str, str], list[Attempt]] = {}
    for attempt in attempts:
        senders_by_file.setdefault(_identify(attempt), []).append(attempt)
    for known in facts.attempts.values():
        if known.folder not in ("", folder) or known.id in facts.withdrawals:
            continue
        copies = senders_by_file.get(_identify(known), [])
        if any(known.student in list_team_ids(policy, copy.student) for copy in copies):
            continue
        why = ""
        # A migrated attempt may be from another download, so only a stranger's is given up.
        if known.problem and (known.folder or (listed and known.student not in listed)):
            why = "the file is no longer in its download"
        for copy in copies:
            if not known.problem and _is_moved(facts, known, copy):
                why = f"the notebook now belongs to {copy.student}"
        if why:
            yield Withdrawal(student=known.student, withdrawn=known.id, why=why, is_automatic=True)


def _is_moved(facts: Facts, known: Attempt, copy: Attempt) -> bool:
    """Distinguish a file that was moved from one that a second student has submitted, too."""
    for own in facts.select(Attempt, copy.student):
        if own.digest == copy.digest and own.id not in facts.withdrawals:
            return False
    if copy.owner.student in (copy.student, known.student):
        return copy.owner.student == copy.student
    return known.folder == copy.folder and is_same_moment(copy.submitted, known.submitted)

"""Choose the submission that counts, and work out how late it is.

A file that the grader refuses never displaces work, and never gives its time to earlier work.
"""

from collections.abc import Sequence
from datetime import datetime

from k8sedu.homework.marking.late import LatePolicy
from k8sedu.homework.record.facts import Attempt, Decision, Facts, Matter, Verdict
from k8sedu.homework.record.moments import Moment, is_same_in_zone, is_same_moment
from k8sedu.homework.remarks import Kind, kind_of
from k8sedu.homework.submissions.platforms import read_attachment_number


def list_personal_decisions(facts: Facts, student: str, matter: Matter) -> list[Decision]:
    """Return a student's own decisions on a matter, and those on the group's notebooks."""
    return [
        decision
        for decision in facts.decisions_for(student)
        if decision.matter is matter and decision.number not in facts.withdrawals
    ]


def list_standing_attempts(facts: Facts, student: str) -> list[Attempt]:
    """Return the attempts that nobody has withdrawn."""
    return [
        attempt for attempt in facts.attempts_of(student) if attempt.id not in facts.withdrawals
    ]


def choose_attempt(facts: Facts, student: str) -> Attempt | None:
    """Return the latest notebook for this assignment, or else whatever the student has sent."""
    return _find_latest(facts, list_candidates(facts, student))


def find_latest_attempt(facts: Facts, student: str) -> Attempt | None:
    """Return the last file that a student has sent, even if it does not count."""
    return _find_latest(facts, list_standing_attempts(facts, student))


def list_candidates(facts: Facts, student: str) -> list[Attempt]:
    """Return the attempts of which the latest counts."""
    attempts = list_standing_attempts(facts, student)
    return [attempt for attempt in attempts if not find_refusal(facts, attempt)] or attempts


def find_refusal(facts: Facts, attempt: Attempt) -> str:
    """Return why an attempt must not displace work, or an empty string if it is work itself."""
    return (
        attempt.problem
        or _read_refusal(facts, attempt)
        or _compare_assignments(facts, attempt)
        or _compare_owners(facts, attempt)
    )


def _read_refusal(facts: Facts, attempt: Attempt) -> str:
    """Return the refusal in a verdict. Some records have that of a readable file only there."""
    for verdict in reversed(facts.select(Verdict, *facts.recipients_of(attempt))):
        if verdict.result.submission == attempt.digest:
            return "; ".join(verdict.result.notes) if verdict.result.status == "refused" else ""
    return ""


def _compare_assignments(facts: Facts, attempt: Attempt) -> str:
    """Refuse another assignment's notebook if the student has sent one for this assignment. The
    name alone is not enough, because the instructor may have renamed the assignment.
    """
    name = facts.policy.assignment
    if attempt.owner.assignment in ("", name):
        return ""
    for student in facts.recipients_of(attempt):
        for other in list_standing_attempts(facts, student):
            if other.owner.assignment == name and not other.problem:
                return f"{attempt.file} belongs to the assignment {attempt.owner.assignment[:60]!r}"
    return ""


def is_borrowed(facts: Facts, attempt: Attempt) -> bool:
    """Return True if a notebook was made for a student outside its sender's present group."""
    if Kind.OTHER_OWNER not in map(kind_of, attempt.remarks):
        return False
    owner = facts.new_ids.get(attempt.owner.student, attempt.owner.student)
    return owner not in facts.recipients_of(attempt)


def _compare_owners(facts: Facts, attempt: Attempt) -> str:
    """Refuse another student's notebook if the student has also sent their own."""
    if not is_borrowed(facts, attempt):
        return ""
    for student in facts.recipients_of(attempt):
        for other in list_standing_attempts(facts, student):
            if not (other.problem or is_borrowed(facts, other)):
                return f"{attempt.file} was made for {attempt.owner.student[:60]!r}"
    return ""


def find_unusable_resubmission(facts: Facts, student: str) -> Attempt | None:
    """Return the latest attempt if an earlier one counts only because it cannot be graded."""
    latest = find_latest_attempt(facts, student)
    if latest and find_refusal(facts, latest) and latest is not choose_attempt(facts, student):
        return latest
    return None


def list_refused_files(facts: Facts, student: str) -> list[str]:
    """Return the digests of a student's refused files, even withdrawn ones. A platform may still
    show one of them as the submission.
    """
    attempts = facts.attempts_of(student)
    return [attempt.digest for attempt in attempts if find_refusal(facts, attempt)]


def _is_later_refusal(facts: Facts, other: Attempt, attempt: Attempt) -> bool:
    """Return True if a refused file was recorded after an attempt. One that was recorded before it
    may be the original of a notebook that a grader has repaired, which keeps its time.
    """
    return other.id > attempt.id and bool(find_refusal(facts, other))


def _find_latest(facts: Facts, attempts: Sequence[Attempt]) -> Attempt | None:
    """Go by the platform's order, and where that is unknown, by the order of recording."""
    for attempt in reversed(attempts):
        if not any(is_earlier(facts, attempt, other) for other in attempts):
            return attempt
    return next(reversed(attempts), None)


def is_earlier(facts: Facts, attempt: Attempt, other: Attempt) -> bool:
    """Return True if the platform shows that an attempt was submitted before the other.
    `--handed-in` has no say, so that excusing a late attempt does not make an older one count.
    """
    number = read_attachment_number(attempt.platform_name)
    other_number = read_attachment_number(other.platform_name)
    if facts.holds_doubts and number and other_number and number != other_number:
        return number < other_number
    if not (attempt.time and other.time):
        return False
    zone = facts.policy.late_rule.zone
    return attempt.time.in_zone(zone) < other.time.in_zone(zone)


def find_time_decision(facts: Facts, student: str, attempt: Attempt) -> Decision | None:
    """Return the `--handed-in` that applies to an attempt. It also covers another notebook with
    the same time and name on the platform, such as one that a grader has repaired.
    """
    decisions = list_personal_decisions(facts, student, Matter.SUBMISSION_TIME)
    if not decisions:
        return None
    versions = {
        other.digest
        for other in facts.attempts_of(student)
        if other.platform_name == attempt.platform_name and is_same_moment(other.time, attempt.time)
    }
    if attempt.time is None:
        versions.add("")  # the time was given before the notebook arrived
    decisions = [
        decision
        for decision in decisions
        if not _is_for_later_refusal(facts, student, decision, attempt)
    ]
    for digests in ({attempt.digest}, versions):
        for decision in reversed(decisions):
            if decision.basis.notebook in digests:
                return decision
    return None


def _is_for_later_refusal(facts: Facts, student: str, decision: Decision, attempt: Attempt) -> bool:
    """Return True if a grader has given this time to a refused file that followed the attempt."""
    return any(
        other.digest == decision.basis.notebook != attempt.digest
        and other.id < decision.number
        and _is_later_refusal(facts, other, attempt)
        for other in facts.attempts_of(student)
    )


def find_submission_time(facts: Facts, student: str, attempt: Attempt | None) -> datetime | None:
    """Return the time from a grader, or else from the download, or else from the class list."""
    if attempt is None:
        return None
    rule = facts.policy.late_rule
    moment = attempt.submitted
    if not attempt.fault:
        decision = find_time_decision(facts, student, attempt)
        platform_time = attempt.time or _find_listed_time(facts, student, attempt)
        moment = decision.date if decision else platform_time
    return moment.in_zone(rule.zone) if moment else None


def _find_listed_time(facts: Facts, student: str, attempt: Attempt) -> Moment | None:
    """Return the time in the class list, unless it is that of a later file that was refused."""
    rule = facts.policy.late_rule
    time = rule.listed_submission_times.get(student)
    for other in facts.attempts_of(student):
        has_that_time = is_same_in_zone(other.time, time, rule.zone)
        if has_that_time and _is_later_refusal(facts, other, attempt):
            return None
    return time


def late_policy_for(facts: Facts, student: str) -> LatePolicy:
    """Return the class's late policy, with this student's own deadline."""
    rule = facts.policy.late_rule
    if rule.is_off:
        return LatePolicy()
    deadline = rule.listed_deadlines.get(student, rule.due)
    if extensions := facts.decisions(Matter.EXTENSION, student):
        deadline = extensions[-1].date
    return LatePolicy(
        due=rule.due.in_zone(rule.zone) if rule.due else None,
        per_day=rule.per_day,
        at_least=rule.at_least,
        grace_minutes=rule.grace_minutes,
        extensions={student: deadline.in_zone(rule.zone) if deadline else None},
    )

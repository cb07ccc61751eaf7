"""Choose the submission that counts, and work out how late it is."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from k8sedu.homework.marking.late import LatePolicy
from k8sedu.homework.record.facts import Attempt, Decision, Facts, Matter
from k8sedu.homework.record.moments import is_same_moment


def list_personal_decisions(facts: Facts, student: str, matter: Matter) -> list[Decision]:
    """Return a student's own decisions on a matter, and those on the group's notebooks."""
    return [
        decision
        for decision in facts.decisions_for(student)
        if decision.matter is matter and decision.number not in facts.withdrawals
    ]


def _list_standing_attempts(facts: Facts, student: str) -> list[Attempt]:
    return [
        attempt for attempt in facts.attempts_of(student) if attempt.id not in facts.withdrawals
    ]


def choose_attempt(facts: Facts, student: str) -> Attempt | None:
    """Return the latest notebook for this assignment, or else whatever the student has sent."""
    return _find_latest(facts, list_candidates(facts, student))


def list_candidates(facts: Facts, student: str) -> list[Attempt]:
    """Return the attempts of which the latest counts."""
    attempts = _list_standing_attempts(facts, student)
    # A photo, or a download of another assignment, must not displace a student's work.
    attempts = [attempt for attempt in attempts if not attempt.problem] or attempts
    name = facts.policy.assignment
    if any(attempt.owner.assignment == name for attempt in attempts):
        attempts = [attempt for attempt in attempts if attempt.owner.assignment in ("", name)]
    return attempts


def find_unusable_resubmission(facts: Facts, student: str) -> Attempt | None:
    """Return the latest attempt if an earlier one counts only because it cannot be graded."""
    latest = _find_latest(facts, _list_standing_attempts(facts, student))
    if latest and latest.problem and latest is not choose_attempt(facts, student):
        return latest
    return None


def _find_latest(facts: Facts, attempts: Sequence[Attempt]) -> Attempt | None:
    """Go by the platform's times, and where these are unknown or equal, by the order of recording.
    `--handed-in` has no say, so that excusing a late attempt does not make an older one count.
    """
    zone = facts.policy.late_rule.zone
    times = {attempt.id: attempt.time.in_zone(zone) for attempt in attempts if attempt.time}
    for attempt in reversed(attempts):
        if attempt.id not in times or times[attempt.id] >= max(times.values()):
            return attempt
    return None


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
    for digests in ({attempt.digest}, versions):
        for decision in reversed(decisions):
            if decision.basis.notebook in digests:
                return decision
    return None


def find_submission_time(facts: Facts, student: str, attempt: Attempt | None) -> datetime | None:
    """Return the time from a grader, or else from the download, or else from the class list."""
    if attempt is None:
        return None
    rule = facts.policy.late_rule
    moment = attempt.submitted
    if not attempt.fault:
        decision = find_time_decision(facts, student, attempt)
        platform_time = attempt.time or rule.listed_submission_times.get(student)
        moment = decision.date if decision else platform_time
    return moment.in_zone(rule.zone) if moment else None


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

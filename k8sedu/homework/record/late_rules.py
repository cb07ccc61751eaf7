"""Turn the options of `grade`, or a program's `LatePolicy`, into the rule that is recorded."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from k8sedu.homework.marking.late import LateError, LatePolicy
from k8sedu.homework.marking.results import NO_DEADLINE
from k8sedu.homework.record.facts import LateRule, Matter
from k8sedu.homework.record.moments import Moment, moment_of, read_moment
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.submissions.times import UNKNOWN_ZONE, USE_ENGLISH, read_written

DATE_OPTIONS = {"extension": Matter.EXTENSION, "handed_in": Matter.SUBMISSION_TIME}
"""Options that apply to single students."""


def read_late_rule(options: Mapping[str, Any], class_list: Sequence[Student]) -> LateRule:
    """Return the rule in the options of `grade`, with the dates in the class list.

    Raises:
        LateError: a date cannot be read.
    """
    due = (options.get("due") or "").strip()
    is_off = due.lower() == NO_DEADLINE
    deadlines = {}
    submission_times = {}
    for student in class_list:
        if student.due and not is_off:
            deadlines[student.id] = read_listed_deadline(student)
        if time := read_written(student.submitted, UNKNOWN_ZONE):
            submission_times[student.id] = moment_of(time)
    class_deadline = read_moment(due) if due and not is_off else None
    return LateRule(
        due=class_deadline,
        zone=options.get("zone") or "",
        per_day=options.get("late_per_day") or 0,
        at_least=options.get("late_at_least") or 0,
        grace_minutes=options.get("grace_minutes") or 0,
        is_off=is_off,
        listed_deadlines=deadlines,
        listed_submission_times=submission_times,
    )


def read_listed_deadline(student: Student) -> Moment | None:
    """Return a student's deadline from a class list, or None for the word `none`.

    Raises:
        LateError: it is neither.
    """
    try:
        return read_own_date(student.id, student.due)
    except LateError:
        if "Moodle" not in student.others:
            raise
        raise LateError(
            f"the deadline of {student.id} cannot be read from {student.due!r}; {USE_ENGLISH}"
        ) from None


def read_own_date(student: str, text: str) -> Moment | None:
    """Return one student's date, or None for the word `none`.

    Raises:
        LateError: it is neither.
    """
    try:
        return None if text.strip().lower() == NO_DEADLINE else read_moment(text)
    except LateError as error:
        raise LateError(f"for {student} {error}") from None


def convert_late_policy(policy: LatePolicy) -> LateRule:
    """Return the same rule. The name of its zone is kept, because a day there may have 25 hours."""
    zone = _name_zone(policy.due)

    def convert(time: datetime | None) -> Moment | None:
        is_in_zone = bool(zone) and _name_zone(time) == zone
        return Moment(time.isoformat(), is_wall_clock=is_in_zone) if time else None

    return LateRule(
        due=convert(policy.due),
        zone=zone,
        per_day=policy.per_day,
        at_least=policy.at_least,
        grace_minutes=policy.grace_minutes,
        listed_deadlines={student: convert(time) for student, time in policy.extensions.items()},
    )


def _name_zone(time: datetime | None) -> str:
    return getattr(time.tzinfo, "key", "") if time else ""

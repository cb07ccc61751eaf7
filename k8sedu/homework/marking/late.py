"""Penalties for late work, by a rule that is announced before the term begins.

>>> policy = LatePolicy(due=datetime(2026, 12, 1, 18, tzinfo=UTC), per_day=10, at_least=50)
>>> (
...     policy.of(datetime(2026, 12, 1, 18, tzinfo=UTC)),
...     policy.of(datetime(2026, 12, 3, 9, tzinfo=UTC)),
... )
(Late(seconds=0, factor=1.0), Late(seconds=140400, factor=0.8))

Every day that has begun costs the same number of points. Submissions within the grace period are
not late.
"""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta, tzinfo
from math import ceil
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.marking.results import Late, Result
from k8sedu.homework.submissions.times import attach_zone, read_written, to_iso_date
from k8sedu.language import Words, plural

PENALTY = Words("Submitted {} late: {} of the points count.", "迟交 {}：按 {} 计分。")


class LateError(K8sEduError, ValueError):
    """A rule for late work that is not valid."""


class LatePolicy(NamedTuple):
    """The deadline, and the penalty for late work."""

    due: datetime | None = None
    per_day: float = 0
    """Percentage of the points that is deducted for each day that has begun."""
    at_least: float = 0
    """Minimum percentage of the points that remains."""
    grace_minutes: int = 0
    extensions: Mapping[str, datetime | None] = {}
    """Students with their own deadline; None for a student without one."""

    def validate(self) -> LatePolicy:
        """Return the policy unchanged if it is valid.

        Raises:
            LateError: a percentage is out of range, or a date has no time zone.
        """
        if not (0 <= self.per_day <= 100 and 0 <= self.at_least <= 100 and self.grace_minutes >= 0):
            description = (
                f"{self.per_day:g}% per day, at least {self.at_least:g}%,"
                f" {plural(self.grace_minutes, 'minute')} of grace"
            )
            raise LateError(
                f"the rule for late work is {description}, expected percentages from 0 to 100 and 0 or more"
                " minutes"
            )
        if self.due is not None and self.due.tzinfo is None:
            raise LateError(
                f"the date {self.due.isoformat()} needs a time zone, as in 2026-12-01T18:00+01:00"
            )
        return self

    def due_for(self, student: str) -> datetime | None:
        """Return the class's deadline, or the student's own one if it is later. So a student with
        an extension never has less time than the others, even if the class's deadline is postponed.
        """
        extension = self.extensions.get(student, self.due)
        return max(extension, self.due) if extension and self.due else extension

    def of(self, submitted: datetime | None, *, student: str = "") -> Late:
        """Return how late a submission is, and its penalty."""
        due = self.due_for(student)
        if (
            due is None
            or submitted is None
            or submitted <= due + timedelta(minutes=self.grace_minutes)
        ):
            return Late(0, 1.0)
        remaining_percent = 100 - self.per_day * days_begun(due, submitted)
        return Late(
            ceil((submitted - due).total_seconds()),
            round(max(remaining_percent, self.at_least, 0) / 100, 4),
        )


def describe_penalty(result: Result, language: str) -> str:
    """Return a sentence for a student who submitted late, or else an empty string."""
    seconds, factor = result.late
    delay = describe_delay(seconds).in_(language)
    return PENALTY.in_(language).format(delay, f"{factor:.0%}") if seconds else ""


def describe_delay(seconds: int) -> Words:
    """Return a delay in minutes, or from one hour on, in tenths of an hour. These are rounded up,
    so that they agree with a penalty for a day that has only just begun.

    >>> [describe_delay(seconds).en for seconds in (1, 120, 3599, 86_400, 86_460)]
    ['1 minute', '2 minutes', '1.0 hours', '24.0 hours', '24.1 hours']
    """
    minutes = max(1, round(seconds / 60))
    if minutes < 60:
        return Words(plural(minutes, "minute"), f"{minutes} 分钟")
    hours = ceil(minutes / 6) / 10
    return Words(f"{hours:.1f} hours", f"{hours:.1f} 小时")


def days_begun(due: datetime, submitted: datetime) -> int:
    """Return how many days have begun since the deadline, in its own time zone. The day on which
    clocks are set back has 25 hours.

    >>> from zoneinfo import ZoneInfo
    >>> due = datetime(2026, 10, 24, 18, tzinfo=ZoneInfo("Europe/Berlin"))
    >>> [days_begun(due, datetime(2026, 10, 25, hour, 59, tzinfo=due.tzinfo)) for hour in (17, 18)]
    [1, 2]
    """
    delay = submitted.astimezone(due.tzinfo).replace(tzinfo=None) - due.replace(tzinfo=None)
    return max(1, ceil(delay / timedelta(days=1)))


def read_date(text: str, zone: tzinfo | None = UTC) -> datetime:
    """Return a date with its time zone, from ISO 8601 format. Without a time, or with the time
    23:59, it is the end of that day.

    A date without a time zone is in the time zone `zone`; if that is None, in the time zone of this
    machine.

    >>> [
    ...     read_date(text).isoformat()
    ...     for text in ("2026-12-01T18:00+01:00", "2026-12-01", "1.12.2026 24:00")
    ... ]
    ['2026-12-01T18:00:00+01:00', '2026-12-01T23:59:59+00:00', '2026-12-02T00:00:00+00:00']
    >>> read_date("2026-12-01 23:59").isoformat()
    '2026-12-01T23:59:59+00:00'

    Raises:
        LateError: it is not a date.
    """
    try:
        iso_text = to_iso_date(text).strip()
        date = datetime.fromisoformat(iso_text)
    except ValueError:
        parsed = read_written(text, zone)
        if parsed is None:
            raise LateError(
                f"the date is {text!r}, expected a form such as 2026-12-01T18:00+01:00"
            ) from None
        date = parsed
    is_end_of_day = len(iso_text) == len("2026-12-01") or (date.hour, date.minute) == (23, 59)
    return attach_zone(date.replace(hour=23, minute=59, second=59) if is_end_of_day else date, zone)

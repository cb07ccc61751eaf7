"""Cron schedules: `30 6 * * 1-5` is 6:30 from Monday to Friday.

There are five fields: minute, hour, day of the month, month, day of the week. All must match, with
one exception as old as cron: if both kinds of days are restricted, one match is enough.
`0 0 13 * 5` is due on every 13th *and* on every Friday.

A schedule in a time zone, `TZ=Europe/Berlin 30 2 * * *`, follows the clocks there. On the day when
they are set forward, 2:30 does not exist, so nothing runs. On the day when they are set back, 2:30
occurs twice.

Source: github.com/robfig/cron v3, parser.go and spec.go, which Kubernetes uses; the messages are
exact.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.time_zones import offset_ms, time_zones
from k8sedu.kube.api.times import date_of

MINUTE_MS = 60_000
HOUR_MS = 3_600_000
DAY_MS = 86_400_000
FIRST_WEEKDAY = 4
"""The day of the week at which a simulation starts: Thursday."""
FURTHEST_DAYS = 5 * 366
"""Number of days that are searched for the next due time. A schedule that is not due within five
years is never due.
"""
CRON_DESCRIPTORS = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
MONTHS = ("", "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
UNITS_MS = {"h": HOUR_MS, "m": MINUTE_MS, "s": 1000}


class ScheduleError(K8sEduError, ValueError):
    """The text is not a valid schedule."""


class Bounds(NamedTuple):
    """The allowed values of a field."""

    low: int
    high: int
    names: tuple[str, ...] = ()


FIELDS = (
    Bounds(0, 59),
    Bounds(0, 23),
    Bounds(1, 31),
    Bounds(1, 12, MONTHS),
    Bounds(0, 6, WEEKDAYS),
)


class Schedule(NamedTuple):
    """The times at which a Job is due."""

    minutes: frozenset[int] = frozenset()
    hours: frozenset[int] = frozenset()
    days: frozenset[int] = frozenset()
    months: frozenset[int] = frozenset()
    weekdays: frozenset[int] = frozenset()
    is_either: bool = False
    """Whether it is enough that either the day of the month or the day of the week matches."""
    every_ms: int = 0
    """The interval of a schedule such as `@every 90m`, counted from the last due time."""
    zone: str = ""
    """The time zone of the fields; UTC if it is empty."""

    def after(self, now_ms: int) -> int | None:
        """Return the first due time after `now_ms`, or None if there is none.

        >>> parse("0 0 13 * 5").after(0) // DAY_MS, parse("0 0 31 2 *").after(0)
        (1, None)
        >>> parse("TZ=Asia/Shanghai 0 9 * * *").after(0) // HOUR_MS
        1
        """
        if self.every_ms:
            return now_ms // 1000 * 1000 + self.every_ms
        first_day = now_ms // DAY_MS
        if self.zone:
            first_day -= 1  # the local date may be a day behind UTC
        matching_days = (
            day for day in range(first_day, first_day + FURTHEST_DAYS) if self._matches_day(day)
        )
        due_times = (moment for day in matching_days for moment in self._list_due_times(day))
        return next((moment for moment in due_times if moment > now_ms), None)

    def _matches_day(self, day: int) -> bool:
        _, month, day_of_month = date_of(day * DAY_MS)
        matches = day_of_month in self.days, (day + FIRST_WEEKDAY) % 7 in self.weekdays
        return month in self.months and (any(matches) if self.is_either else all(matches))

    def _list_due_times(self, day: int) -> Iterator[int]:
        """Yield the due times of a day."""
        local_times = (
            day * DAY_MS + hour * HOUR_MS + minute * MINUTE_MS
            for hour in sorted(self.hours)
            for minute in sorted(self.minutes)
        )
        if not self.zone:
            return local_times
        # The zone's offsets from UTC a day before this day begins, and a day after it ends.
        offsets = {offset_ms(self.zone, (day + days) * DAY_MS) for days in (-1, 2)}
        if len(offsets) == 1:
            (offset,) = offsets
            return (time_ms - offset for time_ms in local_times)
        moments = {time_ms - offset for time_ms in local_times for offset in offsets}
        # the clocks change around this day, so both offsets are tried; keep the moments at which
        # the clocks really show a scheduled time
        return iter(sorted(moment for moment in moments if self._matches_local_time(moment)))

    def _matches_local_time(self, moment: int) -> bool:
        """Return whether the clocks in the time zone show a scheduled time at this moment."""
        time_of_day_ms = (moment + offset_ms(self.zone, moment)) % DAY_MS
        hour, minute = divmod(time_of_day_ms // MINUTE_MS, 60)
        return hour in self.hours and minute in self.minutes


@lru_cache(maxsize=256)
def parse(text: str) -> Schedule:
    """Parse a schedule.

    >>> parse("*/15 9-17 * * mon-fri").after(0) // MINUTE_MS
    540

    Raises:
        ScheduleError: the text is not a valid schedule.
    """
    if prefix := re.match(r"(?:CRON_)?TZ=(\S*) ", text):
        if prefix[1] and prefix[1] not in time_zones():
            raise ScheduleError(f"provided bad location {prefix[1]}: unknown time zone {prefix[1]}")
        return parse(text[prefix.end() :].strip())._replace(zone=prefix[1])
    if text.startswith("@every "):
        return Schedule(every_ms=_parse_duration_ms(text.removeprefix("@every ")))
    if text.startswith("@") and text not in CRON_DESCRIPTORS:
        raise ScheduleError(f"unrecognized descriptor: {text}")
    parts = CRON_DESCRIPTORS.get(text, text).split()
    if len(parts) != len(FIELDS):
        raise ScheduleError(f"expected exactly 5 fields, found {len(parts)}: [{' '.join(parts)}]")
    minutes, hours, days, months, weekdays = (
        _parse_field(part, bounds) for part, bounds in zip(parts, FIELDS, strict=True)
    )
    _, _, day_field, _, weekday_field = parts
    is_either = not (_is_wildcard(day_field) or _is_wildcard(weekday_field))
    return Schedule(minutes, hours, days, months, weekdays, is_either=is_either)


def _parse_field(part: str, bounds: Bounds) -> frozenset[int]:
    return frozenset(value for piece in part.split(",") for value in _parse_range(piece, bounds))


def _is_wildcard(part: str) -> bool:
    """Return whether a field matches every day. A field with a step greater than one does not."""
    return any(piece in {"*", "?", "*/1", "?/1"} for piece in part.split(","))


def _parse_range(piece: str, bounds: Bounds) -> range:
    """Return the values of one part of a field, such as `1-5` or `*/15`."""
    span, *steps = piece.split("/")
    start, *ends = span.split("-")
    if len(steps) > 1 or len(ends) > 1:
        raise ScheduleError(f"too many {'slashes' if len(steps) > 1 else 'hyphens'}: {piece}")
    step = _parse_number(steps[0]) if steps else 1
    if start in {"*", "?"}:
        low = bounds.low
        high = bounds.high
    else:
        low = _parse_number(start, bounds.names)
        if ends:
            high = _parse_number(ends[0], bounds.names)
        else:
            high = bounds.high if steps else low  # `5/15` runs from 5 to the maximum
    if problem := _find_range_problem(low, high, step, bounds):
        raise ScheduleError(f"{problem}: {piece}")
    return range(low, high + 1, step)


def _find_range_problem(low: int, high: int, step: int, bounds: Bounds) -> str:
    if low < bounds.low:
        return f"beginning of range ({low}) below minimum ({bounds.low})"
    if high > bounds.high:
        return f"end of range ({high}) above maximum ({bounds.high})"
    if low > high:
        return f"beginning of range ({low}) beyond end of range ({high})"
    if step == 0:
        return "step of range should be a positive number"
    return ""


def _parse_number(text: str, names: tuple[str, ...] = ()) -> int:
    if text and text.lower() in names:
        return names.index(text.lower())
    if not re.fullmatch("[0-9]{1,9}", text):
        raise ScheduleError(
            f'failed to parse int from {text}: strconv.Atoi: parsing "{text}": invalid syntax'
        )
    return int(text)


def _parse_duration_ms(text: str) -> int:
    """Parse a duration in Go's notation; less than a second becomes one second."""
    if not re.fullmatch(r"([0-9]{1,9}[hms])+", text):
        raise ScheduleError(
            f'failed to parse duration @every {text}: time: invalid duration "{text}"'
        )
    parts = re.findall(r"([0-9]+)([hms])", text)
    total_ms = sum(int(number) * UNITS_MS[unit] for number, unit in parts)
    return max(1000, total_ms)

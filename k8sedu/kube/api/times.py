"""Times: a cluster writes 2026-01-31T12:00:00Z, while a simulation counts milliseconds.

A model receives `now_ms`. For `creationTimestamp`, it converts this time to a date, counting from
`EPOCH`, in UTC and whole seconds, as in Kubernetes. So two Pods that are created within one second
have the same timestamp, and you cannot tell from it which one is older.

Source: API conventions, "Time"; RFC 3339. The calendar: proleptic Gregorian, counted in eras of 400
years.
"""

import re
from functools import lru_cache

from k8sedu.errors import K8sEduError

EPOCH = "2026-01-01T00:00:00Z"
"""The date at which a simulation starts."""
TIME = re.compile(r"(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)")
"""Matches a time in the API's format, such as `2026-03-01T09:15:02.25+08:00`. Groups 1 to 6 are the
year to the second, 7 is the fraction of a second, and 8 is the zone.
"""

LENIENT_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d)[ tT]+(\d\d:\d\d:\d\d(?:\.\d{1,9})?) ?(?:([zZ]|UTC)|([+-]\d\d):?(\d\d))?"
)
"""Matches a time as other programs write it, such as `2026-03-01 09:15:02 +0800`."""

_DAYS_PER_ERA = 146_097
_DAYS_BEFORE_1970 = 719_468
"""The days from 0000-03-01, on which the first era begins, to 1970-01-01."""


class TimeError(K8sEduError, ValueError):
    """The text is not a valid time."""


def convert_foreign_time(text: str) -> str:
    """Convert a time from another program's format to the API's format; a time without a zone is in
    UTC. Return "" if it is not a time.

    >>> (
    ...     convert_foreign_time("2026-03-01 09:15:02+00:00"),
    ...     convert_foreign_time("2026-03-01 09:15:02"),
    ...     convert_foreign_time("yesterday"),
    ... )
    ('2026-03-01T09:15:02+00:00', '2026-03-01T09:15:02Z', '')
    """
    match = LENIENT_TIME.fullmatch(text)
    if match is None:
        return ""
    day, clock, _, offset_hours, offset_minutes = match.groups()
    zone = f"{offset_hours}:{offset_minutes}" if offset_hours else "Z"
    return f"{day}T{clock}{zone}"


def to_text(now_ms: int) -> str:
    """Return the time in the API's format, in whole seconds.

    >>> to_text(0), to_text(61_999), to_text(59 * 86_400_000)
    ('2026-01-01T00:00:00Z', '2026-01-01T00:01:01Z', '2026-03-01T00:00:00Z')
    """
    return _format_unix_seconds(_EPOCH_S + now_ms // 1000)


DAYS = ("Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed")
"""The days of the week. Both `EPOCH` and 1970-01-01 are Thursdays."""
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


def as_date_prints(now_ms: int) -> str:
    """Return the time as the command `date` prints it.

    >>> as_date_prints(0), as_date_prints(70 * 86_400_000 + 5_000)
    ('Thu Jan  1 00:00:00 UTC 2026', 'Thu Mar 12 00:00:05 UTC 2026')
    """
    return as_date_form("%a %b %e %T %Z %Y", now_ms)


def as_date_form(form: str, now_ms: int) -> str:
    """Return a time in the format of `date +…`. Unknown format letters are printed as they are.

    >>> as_date_form("%F %T, %b %e, %Q, %s", 5_000)
    '2026-01-01 00:00:05, Jan  1, %Q, 1767225605'
    """
    day, _, clock = to_text(now_ms).removesuffix("Z").partition("T")
    parts = dict(zip("YmdHMS", (*day.split("-"), *clock.split(":")), strict=True))
    weekday = DAYS[now_ms // 86_400_000 % 7]
    month_name = MONTHS[int(parts["m"]) - 1]
    padded_day = f"{int(parts['d']):2}"
    unix_seconds = str((UNIX_MS + now_ms) // 1000)
    nanoseconds = f"{now_ms % 1000:03}000000"
    text_by_letter = {
        **parts,
        "F": day,
        "T": clock,
        "R": clock[:5],
        "Z": "UTC",
        "z": "+0000",
        "a": weekday,
        "b": month_name,
        "e": padded_day,
        "n": "\n",
        "%": "%",
        "s": unix_seconds,
        "N": nanoseconds,
    }
    return re.sub("%(.)", lambda match: text_by_letter.get(match[1], match[0]), form)


@lru_cache(maxsize=64)
def _format_unix_seconds(seconds: int) -> str:
    """Return the text of a time in seconds. It is cached, because many events happen in the same
    second.
    """
    days, second_of_day = divmod(seconds, 86_400)
    year, month, day = _days_to_date(days)
    return f"{year:04}-{month:02}-{day:02}T{_format_clock(second_of_day)}Z"


def _format_clock(second_of_day: int) -> str:
    minutes, second = divmod(second_of_day, 60)
    hour, minute = divmod(minutes, 60)
    return f"{hour:02}:{minute:02}:{second:02}"


def date_of(now_ms: int) -> tuple[int, int, int]:
    """Return the year, month and day of a time.

    >>> date_of(0), date_of(59 * 86_400_000)
    ((2026, 1, 1), (2026, 3, 1))
    """
    return _days_to_date((_EPOCH_S + now_ms // 1000) // 86_400)


def to_micro_text(now_ms: int) -> str:
    """Return the time with microseconds, the format of leases.

    >>> to_micro_text(1_250)
    '2026-01-01T00:00:01.250000Z'
    """
    return f"{to_text(now_ms)[:-1]}.{now_ms % 1000:03}000Z"


def duration_text(ms: int) -> str:
    """Return a duration as Go programs print it.

    >>> [duration_text(ms) for ms in (0, 250, 1_500, 80_000, 300_000, 3_600_000)]
    ['0s', '250ms', '1.5s', '1m20s', '5m0s', '1h0m0s']
    """
    if 0 < ms < 1000:
        return f"{ms}ms"
    minutes, remainder_ms = divmod(ms, 60_000)
    hours, minutes = divmod(minutes, 60)
    fraction = f".{remainder_ms % 1000:03}".rstrip("0") if remainder_ms % 1000 else ""
    seconds = f"{remainder_ms // 1000}{fraction}s"
    if hours:
        return f"{hours}h{minutes}m{seconds}"
    return f"{minutes}m{seconds}" if minutes else seconds


DURATION = re.compile(r"(?:(\d+)h)?(?:(\d+)m(?!s))?(?:(\d+(?:\.\d+)?)s)?(?:(\d+(?:\.\d+)?)ms)?")
"""Matches `1h2m3.5s4ms`, in which each of the four parts is optional."""


def duration_ms(text: str) -> int:
    """Parse a duration in Go's format, and return milliseconds.

    >>> [duration_ms(text) for text in ("0s", "250ms", "1m30s", "5m0s", "1h", "0")]
    [0, 250, 90000, 300000, 3600000, 0]

    Raises:
        TimeError: the text is not a duration.
    """
    match = DURATION.fullmatch(text.strip())
    if match is None or not any(match.groups()):
        if text.strip() == "0":
            return 0
        raise TimeError(f'"{text}" is not a valid duration (for example "1m30s")')
    hours, minutes, seconds, milliseconds = (float(part or 0) for part in match.groups())
    return round(3_600_000 * hours + 60_000 * minutes + 1000 * seconds + milliseconds)


@lru_cache(maxsize=256)  # controllers read the same times in each sync
def to_ms(text: str) -> int:
    """Return the milliseconds since `EPOCH`.

    >>> to_ms("2026-01-01T00:00:01.25Z"), to_ms("2026-01-01T08:00:00+08:00")
    (1250, 0)

    Raises:
        TimeError: the text is not a time.
    """
    match = TIME.fullmatch(text)
    if match is None:
        raise TimeError(f'"{text}" is not a valid time (for example "{EPOCH}")')
    fraction = match[7] or "0"
    milliseconds = int(fraction.ljust(3, "0")[:3])
    return (_to_unix_seconds(text) - _EPOCH_S) * 1000 + milliseconds


def to_email_date(text: str) -> str:
    """Return a time in the format of an email header, with the day of the week.

    >>> to_email_date("2026-01-01T00:00:07Z")
    'Thu, 01 Jan 2026 00:00:07 +0000'
    """
    seconds = _to_unix_seconds(text)
    year, month, day = _days_to_date(seconds // 86_400)
    clock = _format_clock(seconds % 86_400)
    return f"{DAYS[seconds // 86_400 % 7]}, {day:02} {MONTHS[month - 1]} {year:04} {clock} +0000"


def age(since_ms: int) -> str:
    """Return an age as tables show it. The greater the age, the less precise the text.

    >>> [
    ...     age(1000 * seconds)
    ...     for seconds in (7, 130, 600, 5 * 3600, 5 * 3600 + 120, 49 * 3600, 400 * 86_400)
    ... ]
    ['7s', '2m10s', '10m', '5h', '5h2m', '2d1h', '400d']

    Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/duration/duration.go
    (HumanDuration).
    """
    seconds = int(since_ms / 1000)
    if seconds < 120:
        # Clocks may differ slightly, so one second in the future still counts as now.
        return "<invalid>" if seconds < -1 else f"{max(seconds, 0)}s"
    for limit_s, unit_s, small_suffix, suffix, small_unit_s in AGES:
        if seconds < limit_s:
            units, small_units = divmod(seconds // small_unit_s, unit_s // small_unit_s)
            return f"{units}{suffix}" + (
                f"{small_units}{small_suffix}" if small_units and small_suffix else ""
            )
    raise AssertionError("unreachable: the last row of AGES has no upper limit")


AGES = (
    (600, 60, "s", "m", 1),
    (3 * 3600, 60, "", "m", 1),
    (8 * 3600, 3600, "m", "h", 60),
    (48 * 3600, 3600, "", "h", 60),
    (8 * 86_400, 86_400, "h", "d", 3600),
    (730 * 86_400, 86_400, "", "d", 3600),
    (2920 * 86_400, 365 * 86_400, "d", "y", 86_400),
    (10**12, 365 * 86_400, "", "y", 86_400),
)
"""One row per range of ages: its upper bound in seconds; the length of the main unit in seconds;
the suffix of the smaller unit (empty if the remainder is not shown); the suffix of the main unit;
the length of the smaller unit in seconds.
"""


@lru_cache(maxsize=4096)
def _to_unix_seconds(text: str) -> int:
    match = TIME.fullmatch(text)
    assert match is not None
    year, month, day, hour, minute, second = (int(part) for part in match.groups()[:6])
    zone = match[8]
    local_s = _date_to_days(year, month, day) * 86_400 + hour * 3600 + minute * 60 + second
    if zone == "Z":
        return local_s
    offset_s = int(zone[1:3]) * 3600 + int(zone[4:]) * 60  # such as +08:00
    return local_s - offset_s if zone[0] == "+" else local_s + offset_s


def _date_to_days(year: int, month: int, day: int) -> int:
    """Return the days since 1970-01-01. The year starts in March here, so that the leap day is its
    last day.
    """
    if month <= 2:
        year -= 1
    era, year_of_era = divmod(year, 400)
    months_since_march = (month + 9) % 12
    day_of_year = _count_days_in_months(months_since_march) + day - 1
    day_of_era = _count_days_in_years(year_of_era) + day_of_year
    return era * _DAYS_PER_ERA + day_of_era - _DAYS_BEFORE_1970


def _count_days_in_months(months_since_march: int) -> int:
    """From March on, the lengths of the months repeat every 5 months, or 153 days."""
    return (153 * months_since_march + 2) // 5


def _count_days_in_years(years_of_era: int) -> int:
    return 365 * years_of_era + years_of_era // 4 - years_of_era // 100


@lru_cache(maxsize=64)  # few entries, since a run lasts only a few days
def _days_to_date(days: int) -> tuple[int, int, int]:
    """Return the year, month and day that is this many days after 1970-01-01."""
    era, day_of_era = divmod(days + _DAYS_BEFORE_1970, _DAYS_PER_ERA)
    # One leap day every 4 years, none every 100 years, but one at the end of the era.
    leap_days = day_of_era // 1460 - day_of_era // 36_524 + day_of_era // 146_096
    year_of_era = (day_of_era - leap_days) // 365
    day_of_year = day_of_era - _count_days_in_years(year_of_era)
    months_since_march = (5 * day_of_year + 2) // 153
    day = day_of_year - _count_days_in_months(months_since_march) + 1
    year = era * 400 + year_of_era
    if months_since_march < 10:
        return year, months_since_march + 3, day
    return year + 1, months_since_march - 9, day  # January or February


_EPOCH_S = _to_unix_seconds(EPOCH)
UNIX_MS = 1000 * _EPOCH_S
"""The start of a simulation in Unix time, in milliseconds."""

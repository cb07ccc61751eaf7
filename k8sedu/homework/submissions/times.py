"""Submission times and deadlines, with their time zones.

A time without a time zone is in the class's time zone, such as `--zone Europe/Berlin`. By default,
this is the time zone of the machine, which is reported. A file's modification time is the time of
the download, so it is never used as the submission time.

Source: nbgrader, converters and exchange (`timestamp.txt`: `2026-12-01 18:00:00.123456 UTC`); the
IANA time zone database.
"""

import re
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from functools import lru_cache
from typing import Literal
from zoneinfo import ZoneInfo

from k8sedu.errors import K8sEduError

_STAMP = re.compile(r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?)\d* *(.*)", re.DOTALL)
"""Captures the date, the time and the zone in `2026-12-01 18:00:00.123456 UTC`."""
_OFFSET = re.compile(r"([+-]\d\d):?(\d\d)")


_WRITTEN = re.compile(
    r"(?P<date>(?:[^\W\d][\w-]*, )?"  # the weekday tells languages apart that share the name of a month
    r"(?:(?<!\d)\d{1,2}\.? [^\d:]{3,20} \d{4}"
    r"|[^\W\d]{3,}\.? \d{1,2}, \d{4}"
    r"|\d{4}[年년] ?\d{1,2}[月월] ?\d{1,2}[日일])"
    r"\D{0,20}\d{1,2}[:.]\d\d)(?:\s?(?P<half>[AP])\.?\s?M\b)?",
    re.IGNORECASE,
)
"""Finds a date such as 1 December 2026, 17:55 in a sentence, in European, American or East Asian
order. It does not match 03/04/2026, at which dateparser would guess.
"""
_TIME = r"(?:,?[ T](?P<hour>\d{1,2})(?P<time>:\d\d(?::\d\d)?)(?: ?(?P<half>[AP])M)?)?"
_NUMERIC_YEAR_LAST = re.compile(
    rf"(?P<first>\d{{1,2}})(?P<sign>[./])(?P<second>\d{{1,2}})[./](?P<year>\d{{4}}){_TIME}"
)
_DATE_PATTERNS = (
    re.compile(
        rf"(?P<year>\d{{4}})(?P<sign>[-/.年])(?P<second>\d{{1,2}})[-/.月](?P<first>\d{{1,2}})日?{_TIME}"
    ),
    _NUMERIC_YEAR_LAST,
    re.compile(
        rf"(?P<first>\d{{1,2}})(?P<sign>\.? )(?P<second>[^\W\d]{{3,}})\.? (?P<year>\d{{4}}){_TIME}"
    ),
    re.compile(
        rf"(?P<sign>)(?P<second>[^\W\d]{{3,}})\.? (?P<first>\d{{1,2}}), (?P<year>\d{{4}}){_TIME}"
    ),
)
"""Match `2026-12-31`, `31.12.2026`, `31 Dec 2026` and `Dec 31, 2026`, each with an optional time.

The group `first` is the day, and `second` the month, except in an American 12/31/2026. `sign` is
the separator, and `half` is the A or P of AM or PM.
"""
type Order = Literal["day first", "month first"]
_BOTH_ORDERS: tuple[Order, ...] = ("day first", "month first")
_SPREADSHEET_EPOCH = datetime(1899, 12, 30)
_MINUTES_PER_DAY = 1440
_SERIAL = re.compile(r"[45]\d{4}(?:\.\d+)?")
"""Matches a date in this century that a spreadsheet has saved as a day number."""
USE_ENGLISH = (
    "download the grading worksheet again, in English, and do not save it in a spreadsheet"
)

UNKNOWN_ZONE = timezone(timedelta(0), "unknown")
"""A placeholder for a time zone that is not known yet."""


class ZoneError(K8sEduError, ValueError):
    """An unknown time zone."""


def zone_of(name: str) -> tzinfo:
    """Return the time zone with this name.

    >>> zone_of("Europe/Berlin").utcoffset(datetime(2026, 12, 1))
    datetime.timedelta(seconds=3600)

    Raises:
        ZoneError: it does not exist.
    """
    if name.strip().upper() in ("UTC", "Z", "GMT"):
        return UTC
    try:
        return ZoneInfo(name.strip())
    except ValueError, OSError, LookupError:
        raise ZoneError(
            f"the time zone is {name!r}, expected a name such as Europe/Berlin or Asia/Shanghai"
        ) from None


def attach_zone(moment: datetime, zone: tzinfo | None) -> datetime:
    """Add a time zone to a time that has none: the given one, or by default that of this machine.

    >>> attach_zone(datetime(2026, 12, 1, 18), zone_of("America/New_York")).isoformat()
    '2026-12-01T18:00:00-05:00'
    """
    if moment.tzinfo is not None:
        return moment
    return moment.astimezone() if zone is None else moment.replace(tzinfo=zone)


def read_stamp(text: str, zone: tzinfo | None = None) -> datetime | None:
    """Return the time in a file such as nbgrader's `timestamp.txt`, or None if the text has no time
    or has an unknown time zone.

    >>> read_stamp("2026-12-01 18:00:00.123456 UTC").isoformat()
    '2026-12-01T18:00:00.123456+00:00'
    >>> (
    ...     read_stamp("2015-02-02 15:58:23.948203 America/Los_Angeles").isoformat(),
    ...     read_stamp("yesterday"),
    ... )
    ('2015-02-02T15:58:23.948203-08:00', None)
    """
    match = _STAMP.fullmatch(text.strip())
    if match is None:
        return None
    try:
        moment = datetime.fromisoformat(f"{match[1]}T{match[2]}")
        return attach_zone(moment, _parse_zone(match[3], moment, zone) if match[3] else zone)
    except ValueError, ZoneError:
        return None


def stamp(moment: datetime) -> str:
    """Return the time in nbgrader's format. An unknown time zone is left out, so that it can be set
    later.

    >>> (
    ...     stamp(datetime(2026, 12, 1, 18, tzinfo=zone_of("Europe/Berlin"))),
    ...     stamp(datetime(2026, 12, 1, 18, tzinfo=UNKNOWN_ZONE)),
    ... )
    ('2026-12-01 17:00:00.000000 UTC', '2026-12-01 18:00:00.000000')
    """
    is_known = moment.tzinfo is not UNKNOWN_ZONE
    return f"{moment.astimezone(UTC):%Y-%m-%d %H:%M:%S.%f}{' UTC' if is_known else ''}"


def _parse_zone(name: str, moment: datetime, zone: tzinfo | None) -> tzinfo:
    """Return the time zone at the end of a time: an offset, a name, or the abbreviation of the
    class's own time zone, which others share (CST, IST).
    """
    if offset := _OFFSET.fullmatch(name):
        # The date is arbitrary; `fromisoformat` only parses the offset.
        return datetime.fromisoformat(f"2026-01-01T00:00{offset[1]}:{offset[2]}").tzinfo or UTC
    class_time = attach_zone(moment, zone)
    if class_time.tzname() == name:
        return class_time.tzinfo or UTC
    return zone_of(name)


def settle_date_order(texts: Sequence[str]) -> list[str]:
    """Convert the ambiguous dates in a column, if its other dates agree on whether the day or the
    month comes first.

    >>> settle_date_order(["03/02/2027 18:00", "14/02/2027", ""])
    ['2027-02-03T18:00', '14/02/2027', '']
    """
    orders = {_find_orders(text) for text in texts} - {(), _BOTH_ORDERS}
    if len(orders) != 1:
        return list(texts)
    ((order,),) = orders
    return [to_iso_date(text, order) if is_ambiguous(text) else text for text in texts]


def is_ambiguous(text: str) -> bool:
    """Return True for a date such as 03/02/2027, which is in February or in March."""
    return _find_orders(text) == _BOTH_ORDERS


def _find_orders(text: str) -> tuple[Order, ...]:
    """Return the possible orders of a date with slashes; none if the order makes no difference.
    Only a number above 12 shows which one is the day.
    """
    date = _NUMERIC_YEAR_LAST.fullmatch(text.strip())
    if date is None or date["sign"] != "/" or int(date["first"]) == int(date["second"]):
        return ()
    if int(date["first"]) > 12:
        return ("day first",)
    return ("month first",) if int(date["second"]) > 12 else _BOTH_ORDERS


def to_iso_date(text: str, order: Order | None = None) -> str:
    """Convert a date written by people or spreadsheets to ISO 8601 order. A text that is not a
    date is returned unchanged, and so is an ambiguous one without an `order`.

    >>> [
    ...     to_iso_date(text)
    ...     for text in (
    ...         "10.12.2026 18:00",
    ...         "2026/12/10",
    ...         "12/31/2026",
    ...         "31/12/2026",
    ...         "2026年12月1日",
    ...         "10 Dec 2026",
    ...     )
    ... ]
    ['2026-12-10T18:00', '2026-12-10', '2026-12-31', '2026-12-31', '2026-12-01', '2026-12-10']
    >>> (
    ...     to_iso_date("12/31/2026 6:05 PM"),
    ...     to_iso_date("Dec 31, 2026"),
    ...     to_iso_date("46387.75"),
    ...     to_iso_date("10/12/2026"),
    ... )
    ('2026-12-31T18:05', '2026-12-31', '2026-12-31T18:00', '10/12/2026')
    """
    if _SERIAL.fullmatch(text.strip()):
        minutes = round(float(text) * _MINUTES_PER_DAY)
        moment = _SPREADSHEET_EPOCH + timedelta(days=minutes / _MINUTES_PER_DAY)
        return f"{moment:%Y-%m-%d}" + (f"T{moment:%H:%M}" if "." in text else "")
    date = next(
        (match for pattern in _DATE_PATTERNS if (match := pattern.fullmatch(text.strip()))), None
    )
    if date is None:
        return text
    year = int(date["year"])
    day = int(date["first"])
    month = int(date["second"]) if date["second"].isdecimal() else _parse_month(date["second"])
    orders = (order,) if order else _find_orders(text)
    if orders == _BOTH_ORDERS:
        return text
    if orders == ("month first",):
        day, month = month, day
    iso_date = f"{year:04}-{month:02}-{day:02}"
    return f"{iso_date}T{_parse_hour(date):02}{date['time']}" if date["time"] else iso_date


def _parse_hour(match: re.Match[str]) -> int:
    """Return the hour of a time, which may be in 12-hour format."""
    hour = int(match["hour"])
    if not match["half"]:
        return hour
    is_afternoon = match["half"].upper().startswith("P")
    return hour % 12 + (12 if is_afternoon else 0)


def _parse_month(name: str) -> int:
    """Return the number of a month, or 0 if the name is not a month."""
    date = _parse_written(f"15 {name} 2026")
    return date.month if date else 0


@lru_cache(maxsize=4096)
def _parse_written(text: str) -> datetime | None:
    """Return the time in a text that has a day, a month and a year, and nothing else."""
    import dateparser

    settings = {"STRICT_PARSING": True, "PARSERS": ["absolute-time"]}
    time: datetime | None = dateparser.parse(text, settings=settings)
    return time


def has_written_time(text: str) -> bool:
    """Return True if a text has a year and a time of day, in whatever language.

    >>> has_written_time("вторник, 1 декабря 2026, 18:05"), has_written_time("2 days 3 hours late")
    (True, False)
    """
    return bool(re.search(r"(?<!\d)\d{4}(?!\d)", text) and re.search(r"\d[:.]\d\d(?!\d)", text))


def read_written(text: str, zone: tzinfo | None = None) -> datetime | None:
    """Return the time in a sentence from Moodle's grading worksheet, in any language that
    dateparser knows; None if the sentence contains no time.

    >>> [
    ...     read_written(text, UTC).hour
    ...     for text in ("Tuesday, 1 December 2026, 6:05 PM", "Dienstag, 1. Dezember 2026, 18:05")
    ... ]
    [18, 18]
    >>> [
    ...     read_written(text, UTC).month
    ...     for text in ("mercredi 1 juillet 2026, 18:05", "miércoles, 1 de julio de 2026, 18:05")
    ... ]
    [7, 7]
    >>> [
    ...     read_written(text, UTC).hour
    ...     for text in ("Tuesday, December 1, 2026, 6:05 PM", "1 de dezembro de 2026 às 18:05")
    ... ]
    [18, 18]
    >>> read_written("-")
    """
    written = _WRITTEN.search(text)
    if written is None:
        return read_stamp(text, zone)
    half = f" {written['half']}M" if written["half"] else ""  # dateparser misses "p. m."
    moment = _parse_written(written["date"] + half)
    return attach_zone(moment, zone) if moment else None

"""Deadlines and submission times that mean the same on every grader's machine.

A date without a time zone is in the zone of the class, even if that zone is set later. Until then,
it is in the zone of the machine that recorded it.

>>> read_moment("2026-12-01 18:00").in_zone("Asia/Shanghai").isoformat()
'2026-12-01T18:00:00+08:00'
>>> read_moment("2026-12-01T18:00Z").in_zone("Asia/Shanghai").isoformat()
'2026-12-01T18:00:00+00:00'
"""

from datetime import datetime
from typing import NamedTuple

from k8sedu.homework.marking.late import read_date
from k8sedu.homework.submissions.times import UNKNOWN_ZONE, zone_of


class Moment(NamedTuple):
    """A time in ISO 8601 format, with an offset."""

    iso: str
    is_wall_clock: bool = False
    """True if it came without a time zone, so that the offset is only a guess."""

    def in_zone(self, zone: str) -> datetime:
        """Return the time for a class in this zone, which is empty if nobody has set one."""
        time = datetime.fromisoformat(self.iso)
        return time.replace(tzinfo=zone_of(zone)) if zone and self.is_wall_clock else time

    def to_wall_clock(self, zone: str) -> datetime:
        """Return the time as the clocks of that class show it."""
        time = self.in_zone(zone)
        return time.astimezone(zone_of(zone)) if zone else time


def moment_of(time: datetime) -> Moment:
    """Convert a time, whose zone may be `UNKNOWN_ZONE`."""
    if time.tzinfo is UNKNOWN_ZONE:
        return Moment(time.replace(tzinfo=None).astimezone().isoformat(), is_wall_clock=True)
    return Moment(time.isoformat())


def read_moment(text: str) -> Moment:
    """Parse a date as people write it.

    Raises:
        LateError: it is not a date.
    """
    return moment_of(read_date(text, UNKNOWN_ZONE))


def is_same_moment(first: Moment | None, second: Moment | None) -> bool:
    """Compare two times, although machines in different zones may have recorded them."""
    if first is None or second is None:
        return first is second
    return first.in_zone("UTC") == second.in_zone("UTC")


def is_same_in_zone(first: Moment | None, second: Moment | None, zone: str) -> bool:
    """Compare two times of a class, of which only one may have come with a time zone."""
    if first and second and first.is_wall_clock != second.is_wall_clock:
        return first.in_zone(zone) == second.in_zone(zone)
    return is_same_moment(first, second)

from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.validation.cron_schedule import DAY_MS, MINUTE_MS, ScheduleError, parse


@pytest.mark.parametrize(
    ("schedule", "now", "then"),
    [
        ("0/15 * * * *", "2012-07-09T14:45:00Z", "2012-07-09T15:00:00Z"),
        ("20-35/15 * * * *", "2012-07-09T15:45:00Z", "2012-07-09T16:20:00Z"),
        ("0 0 29 2 *", "2012-07-09T23:35:00Z", "2016-02-29T00:00:00Z"),
        ("@weekly", "2026-01-01T00:00:00Z", "2026-01-04T00:00:00Z"),
        ("30 6-16/4 * * 1-5", "2026-01-02T15:00:00Z", "2026-01-05T06:30:00Z"),
        ("0 0 * Feb Mon", "2012-07-09T23:35:00Z", "2013-02-04T00:00:00Z"),
        ("@every 1h30m", "2026-01-01T00:00:10Z", "2026-01-01T01:30:10Z"),
        ("0 0 */2 * sun", "2026-01-04T00:00:00Z", "2026-01-05T00:00:00Z"),
        ("TZ=Asia/Shanghai 0 9 * * *", "2026-01-01T00:00:00Z", "2026-01-01T01:00:00Z"),
        ("TZ=Europe/Berlin 30 2 * * *", "2026-03-28T12:00:00Z", "2026-03-30T00:30:00Z"),
        ("TZ=Europe/Berlin 30 2 * * *", "2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z"),
    ],
)
def test_the_next_time(schedule: str, now: str, then: str) -> None:
    """The next time is after the current one, according to the calendar."""
    found = parse(schedule).after(to_ms(now))
    assert found is not None
    assert to_text(found) == then


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("every minute", "expected exactly 5 fields, found 2: [every minute]"),
        ("60 * * * *", "end of range (60) above maximum (59): 60"),
        ("* * 0 * *", "beginning of range (0) below minimum (1): 0"),
        ("5-1 * * * *", "beginning of range (5) beyond end of range (1): 5-1"),
        ("*/0 * * * *", "step of range should be a positive number: */0"),
        ("1-2-3 * * * *", "too many hyphens: 1-2-3"),
        ("* x * * *", 'failed to parse int from x: strconv.Atoi: parsing "x": invalid syntax'),
        ("@often", "unrecognized descriptor: @often"),
        ("@every day", 'failed to parse duration @every day: time: invalid duration "day"'),
        ("* * * * 7", "end of range (7) above maximum (6): 7"),
    ],
)
def test_what_is_no_schedule(text: str, problem: str) -> None:
    """The error equals that of the real server."""
    with pytest.raises(ScheduleError) as refusal:
        parse(text)
    assert str(refusal.value) == problem


def fields(low: int, high: int) -> st.SearchStrategy[str]:
    """Generate a star or a few values."""
    return st.just("*") | st.lists(st.integers(low, high), min_size=1, max_size=3).map(
        lambda found: ",".join(map(str, found))
    )


@given(fields(0, 59), fields(0, 23), fields(1, 31), fields(0, 6), st.integers(0, 60 * DAY_MS))
@settings(max_examples=30)
def test_a_twin_that_tries_every_minute(
    minute: str, hour: str, day: str, weekday: str, now_ms: int
) -> None:
    """The next time equals the first matching minute in a search with a different calendar."""
    found = parse(" ".join((minute, hour, day, "*", weekday))).after(now_ms)
    if found is None or found - now_ms > 10 * DAY_MS:
        return
    moment = datetime(2026, 1, 1, tzinfo=UTC) + timedelta(minutes=now_ms // MINUTE_MS + 1)

    def fits(moment: datetime) -> bool:
        def said(part: str, value: int) -> bool:
            return part == "*" or str(value) in part.split(",")

        days = said(day, moment.day), said(weekday, moment.isoweekday() % 7)
        return (
            said(minute, moment.minute)
            and said(hour, moment.hour)
            and (all(days) if "*" in {day, weekday} else any(days))
        )

    while not fits(moment):
        moment += timedelta(minutes=1)
    assert to_text(found) == moment.strftime("%Y-%m-%dT%H:%M:%SZ")

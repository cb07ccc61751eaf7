"""The conversion of times in documents and logs. Simulated dates begin in 2026, but clients use
real dates.
"""

import re
from collections.abc import Mapping
from functools import lru_cache, partial

from k8sedu.kube.api import times

_JSON_TIMESTAMP = re.compile(rb'"(20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d)((?:\.\d{1,9})?Z)"')
_DATE = re.compile(
    rf"(?:{'|'.join(times.DAYS)}) ({'|'.join(times.MONTHS)}) ([ \d]?\d) (\d\d:\d\d:\d\d) UTC"
    r" (\d{4})"
)
_DIRECTIVE_PATTERNS = {
    **dict.fromkeys("mdHMS", r"\d\d"),
    "Y": r"20\d\d",
    "b": "|".join(times.MONTHS),
    "e": r"[ \d]\d",
}
"""Letter in the format of `date` → its pattern."""


def _compile_time_pattern(time_format: str, before: str = "", after: str = "") -> re.Pattern[str]:
    """Return the pattern of times in the format of `date`, between two other patterns."""
    time_pattern = re.sub(
        "%(.)",
        lambda match: f"(?P<{match[1]}>{_DIRECTIVE_PATTERNS[match[1]]})",
        re.escape(time_format),
    )
    return re.compile(before + time_pattern + after, re.MULTILINE)


_LOG_TIME_PATTERNS = {
    time_format: _compile_time_pattern(time_format, *around)
    for time_format, *around in (
        ("%Y-%m-%dT%H:%M:%S", "^", r"(?=\.\d{9}Z )"),  # `kubectl logs --timestamps`
        ("%d %b %Y %H:%M:%S",),  # redis
        ("%b %e %H:%M ", r"(?<=\d )"),  # `ls -l`, without a year
        ("%Y_%m_%d_%H_%M_%S", r"(?<=\.\.)", r"(?=\.)"),  # the version of a ConfigMap in a volume
        ("%d/%b/%Y:%H:%M:%S +0000",),  # nginx
        ("%Y/%m/%d %H:%M:%S ",),  # programs in Go
    )
}
"""Format → its pattern."""


def shift_document_times(text: bytes, by_ms: int) -> bytes:
    """Return a document with all its times shifted.

    >>> shift_document_times(b'{"creationTimestamp":"2026-01-01T00:00:01Z"}', 86_400_000)
    b'{"creationTimestamp":"2026-01-02T00:00:01Z"}'
    """

    def shift_match(match: re.Match[bytes]) -> bytes:
        moment_ms = times.to_ms(f"{match[1].decode()}Z") + by_ms
        return b'"%b%b"' % (times.to_text(moment_ms)[:-1].encode(), match[2])

    return _JSON_TIMESTAMP.sub(shift_match, text)


def shift_log_times(text: bytes, by_ms: int) -> bytes:
    """Shift the times in the output of `date` and in the logs of servers. A time that was printed
    with `echo $(date)` may have one space less.

    >>> shift_log_times(b"Thu Jan  1 00:00:01 UTC 2026, Thu Jan 1 00:00:01 UTC 2026", 86_400_000)
    b'Fri Jan  2 00:00:01 UTC 2026, Fri Jan 2 00:00:01 UTC 2026'
    >>> shift_log_times(b"[01/Jan/2026:00:00:01 +0000] and 2026/01/01 00:00:01 GET /", 86_400_000)
    b'[02/Jan/2026:00:00:01 +0000] and 2026/01/02 00:00:01 GET /'
    >>> shift_log_times(b"1:M 01 Jan 2026 00:00:01.006 * Ready", 86_400_000)
    b'1:M 02 Jan 2026 00:00:01.006 * Ready'
    >>> shift_log_times(b"root 4096 Jan  1 00:00 ..2026_01_01_00_00_05.1", 86_400_000)
    b'root 4096 Jan  2 00:00 ..2026_01_02_00_00_05.1'
    >>> shift_log_times(b"root 4096 Dec 31 23:59 older", 2 * 86_400_000)
    b'root 4096 Jan  2 23:59 older'
    """

    def shift_match(match: re.Match[str]) -> str:
        month_name, day, clock, year = match.groups()
        month = times.MONTHS.index(month_name) + 1
        timestamp = f"{year}-{month:02}-{int(day):02}T{clock}Z"
        date = times.as_date_prints(_to_real_ms(timestamp, by_ms))
        return date if len(day) == 2 else date.replace("  ", " ")

    lines = _DATE.sub(shift_match, text.decode(errors="surrogateescape"))
    for time_format, pattern in _LOG_TIME_PATTERNS.items():
        lines = pattern.sub(
            partial(_shift_formatted_time, time_format=time_format, by_ms=by_ms), lines
        )
    return lines.encode(errors="surrogateescape")


def shift_text_times(text: str, by_ms: int) -> str:
    """Like `shift_log_times`, for a file or the output of a command, which may contain bytes that
    are not text.
    """
    data = text.encode(errors="surrogateescape")
    return shift_log_times(data, by_ms).decode(errors="surrogateescape")


def _shift_formatted_time(match: re.Match[str], *, time_format: str, by_ms: int) -> str:
    """Return a shifted time in its format."""
    fields = {"S": "00", **match.groupdict()}
    month = fields.get("m") or f"{times.MONTHS.index(fields['b']) + 1:02}"
    day = f"{int(fields.get('d') or fields['e']):02}"
    # Simulated time begins in January, so a late month is that of a file from before a restart.
    year = fields.get("Y") or ("2025" if int(month) > 6 else "2026")
    timestamp = f"{year}-{month}-{day}T{fields['H']}:{fields['M']}:{fields['S']}Z"
    return times.as_date_form(time_format, _to_real_ms(timestamp, by_ms))


def _to_real_ms(timestamp: str, by_ms: int) -> int:
    """Shift a time in a log, unless it is a real one already, such as that of `date +FORMAT`."""
    moment_ms = times.to_ms(timestamp)
    return moment_ms if 0 < by_ms <= moment_ms else moment_ms + by_ms


@lru_cache(maxsize=256)
def shift_event_times(line: bytes, by_ms: int) -> bytes:
    """Shift the times in a watch event. The result is cached, since many clients receive the same
    event.
    """
    return shift_document_times(line, by_ms)


def shift_stored_times(objects: Mapping[bytes, bytes], by_ms: int) -> dict[bytes, bytes]:
    """Shift the times in all objects of an etcd."""
    return {key: shift_document_times(value, by_ms) for key, value in objects.items()}

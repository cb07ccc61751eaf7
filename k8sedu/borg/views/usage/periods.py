"""The periods in which a script changes a job's usage, and the time that a lab's chart spans."""

from k8sedu.borg.job_lines import NORMAL
from k8sedu.borg.views.usage.state import Period
from k8sedu.trace import LineRecord, Trace

WINDOW_US = 30_000_000
LONG_WINDOW_US = 60_000_000


def list_periods(trace: Trace) -> list[Period]:
    """Return the periods from a line `usage` to the next one, if that restores the normal usage."""
    periods = []
    last_lines: dict[str, LineRecord] = {}
    for line in trace.script:
        if line.kind != "usage" or line.is_futile:
            continue
        job = line.arguments.job
        first = last_lines.pop(job, None)
        if line.arguments.amount != NORMAL:
            last_lines[job] = line
        elif first is not None:
            periods.append(Period(job, first.arguments.amount, first.time_us, line.time_us))
    return periods


def choose_window_us(trace: Trace) -> int:
    """Return the time that the chart spans in a lab which opens on this run."""
    is_long = any(period.end_us > WINDOW_US for period in list_periods(trace))
    return LONG_WINDOW_US if is_long else WINDOW_US

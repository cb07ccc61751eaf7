"""How long a run lasts: as long as the user says, or long enough for its script."""

from collections.abc import Iterable
from typing import Any

from k8sedu.sim.faults import Fault
from k8sedu.sim.settings import expect, read_value, real
from k8sedu.trace.scalars import Duration as Duration  # noqa: PLC0414 (exported from here)


def read_duration_ms(duration: Duration | None, duration_ms: float | None = None) -> float | None:
    """Return the milliseconds that one of these arguments of `simulate` gives, or None.

    >>> read_duration_ms("1.5s"), read_duration_ms(None, 900), read_duration_ms(None)
    (1500, 900, None)

    Raises:
        SimulationError: both are given, or `duration` is not a time.
    """
    if duration is None:
        return duration_ms
    expect(duration_ms is None, "got both duration and duration_ms", "only one of them")
    return _to_ms(round(real("duration", duration) * 1000))


def override_duration(
    duration: Duration | None, number: Any, *, default: int | None, unit: str
) -> Any:
    """Return `duration` in this unit, or else the `number` given as `duration_ms` or `duration_s`.

    >>> override_duration("1.5s", 60, default=60, unit="s")
    1.5

    Raises:
        SimulationError: both are given, or `duration` is not a time.
    """
    if duration is None:
        return number
    expect(number == default, f"got both duration and duration_{unit}", "only one of them")
    return read_value(f"duration_{unit}", f"{round(real('duration', duration) * 1000)}us")


def covering_ms(faults: Iterable[Fault], *, least_ms: float, margin_ms: float) -> float:
    """Return a duration that leaves `margin_ms` after the last fault, to show its consequences.

    >>> covering_ms([Fault.parse("at 1s pause n1 until 5s")], least_ms=3_000, margin_ms=1_000)
    6000
    """
    return max([least_ms, *(_to_ms(fault.end_us) + margin_ms for fault in faults)])


def _to_ms(time_us: int) -> float:
    # A trace stores 2000 and 2000.0 differently, and "2s" must give the same run as 2000.
    return time_us / 1000 if time_us % 1000 else time_us // 1000

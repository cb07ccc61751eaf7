"""Read the moments that users give to the verbs of a run: 1500, "1.5s", or one of its steps."""

import math
from bisect import bisect_left
from collections.abc import Mapping, Sequence
from contextlib import suppress
from numbers import Real
from typing import Any, Protocol

from k8sedu.errors import K8sEduError, warn_user
from k8sedu.trace.frozen import short
from k8sedu.trace.scalars import to_plain

_ENTRY_POINTS = (
    "k8sedu.trace.",
    "k8sedu.stage.verbs",
    "k8sedu.stage.comparison",
    "k8sedu.loading.",
)
"""The modules that pass a user's moment on."""


class MomentError(K8sEduError, ValueError):
    """A value is not a time, or the time is not in the run."""


class _TimedStep(Protocol):
    @property
    def time_us(self) -> int: ...


class Timed(Protocol):
    """What this module uses of a trace."""

    @property
    def steps(self) -> Sequence[_TimedStep]:
        """The steps in order of time."""

    @property
    def duration_us(self) -> int:
        """The time of the last step."""

    @property
    def parameters(self) -> Mapping[str, Any]:
        """The settings of the run."""


def read_time_us(name: str, moment: object, *, unit_us: int = 1_000) -> int:
    """Return a moment in microseconds. `name` is the argument that an error names, and
    `unit_us` the unit of a bare number.

    >>> read_time_us("at", 1500), read_time_us("at", "1.5 s")
    (1500000, 1500000)

    Raises:
        MomentError: the value is not a time.
    """
    from k8sedu.sim.grammar import parse_time  # most programs never name a moment

    plain = to_plain(moment)
    if isinstance(plain, str):
        with suppress(K8sEduError):
            return parse_time(plain.strip(), unit_us=unit_us)
    elif isinstance(time_us := getattr(plain, "time_us", None), int):
        return time_us
    elif _is_bare_number(plain) and 0 <= plain * unit_us < math.inf:
        return round(float(plain) * unit_us)
    raise MomentError(
        f"{name} is {short(moment)}, expected 0 or more {'milli' if unit_us > 1 else 'micro'}seconds,"
        " a time with a unit such as '1.5s', or one step of the run"
    )


def _is_bare_number(moment: object) -> bool:
    plain = to_plain(moment)
    return isinstance(plain, Real) and not isinstance(plain, bool)


def warn_of_unit(name: str, moment: Any, time_us: int, *, most_us: float) -> None:
    """Warn if a bare number means a time up to `most_us`, which is too short to be intended."""
    if 0 < time_us <= most_us and _is_bare_number(moment):
        warn_user(
            f"{name}={moment} means {format_exact_time(time_us)}; for another unit, write a text such as"
            f" '{moment}{'s' if time_us > moment else 'ms'}'.",
            through=_ENTRY_POINTS,
        )


def end_of(run: Timed) -> int:
    """Return the end of a run in microseconds. Its last step can be earlier."""
    planned_us = run.parameters.get("duration_us")
    if not planned_us:
        planned_us = 1000 * (run.parameters.get("duration_ms") or 0)
    return max(run.duration_us, round(planned_us))


def time_in(run: Timed, name: str, moment: object, *, warns: bool = True) -> int:
    """Return a moment of a run in microseconds. If it `warns`, it does so for a bare number that
    would also be in the run as seconds, the unit of a time axis.

    Raises:
        MomentError: the value is not a time, or the run ends before it.
    """
    time_us = read_time_us(name, moment)
    if time_us > end_of(run):
        raise MomentError(
            f"{name} is {format_exact_time(time_us)}, expected a moment of the run, which ends at"
            f" {format_exact_time(end_of(run))}"
        )
    if warns and not _is_time_of_step(run, moment, time_us):
        warn_of_unit(name, moment, time_us, most_us=end_of(run) / 1000)
    return time_us


def _is_time_of_step(run: Timed, moment: object, time_us: int) -> bool:
    """Return whether a number can be a step's `time_ms`. That is a float, unlike a typed `at=2`."""
    if not isinstance(to_plain(moment), float):
        return False
    index = bisect_left(run.steps, time_us, key=lambda step: step.time_us)
    return index < len(run.steps) and run.steps[index].time_us == time_us


def read_period(run: Timed, start: object, end: object) -> dict[str, float]:
    """Return `start_ms` and `end_ms` for a view, each only if it is given.

    Raises:
        MomentError: a moment is not in the run, or the period is empty.
    """
    # If both are bare numbers, the end shows which unit the user has in mind.
    start_us = 0 if start is None else time_in(run, "start", start, warns=not _is_bare_number(end))
    end_us = end_of(run) if end is None else time_in(run, "end", end)
    period = {}
    if start is not None:
        period["start_ms"] = start_us / 1000
    if end is not None:
        period["end_ms"] = end_us / 1000
    if period and start_us >= end_us:
        raise MomentError(
            f"start is {format_exact_time(start_us)}, expected a moment before the end at"
            f" {format_exact_time(end_us)}"
        )
    return period


def format_exact_time(time_us: int) -> str:
    """Write a time exactly, for an error message."""
    return f"{time_us / 1e6:.10g} s" if time_us >= 1_000_000 else f"{time_us / 1000:g} ms"

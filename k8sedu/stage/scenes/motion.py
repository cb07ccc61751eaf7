"""Numbers and strings that change with simulated time, as values.

A moving message does not need a new picture for every millisecond, because its position is a linear
function of time. A picture contains this function once, as a `Ramp`, and the player computes every
instant between two steps, forwards and backwards. Countdowns work in the same way.

Left out: curves. Simulated time is shown exactly. Only the player adds easing, and only where
easing does not distort the time of events.
"""

from typing import NamedTuple

from k8sedu.language import Words, localize


class Ramp(NamedTuple):
    """A number that changes linearly from `start` to `end` between the simulated times `start_us`
    and `end_us`.

    Before `start_us` and after `end_us`, the number is constant.

    >>> flight = Ramp(1_000, 3_000, start=0.0, end=100.0)
    >>> flight.at(500), flight.at(2_000), flight.at(9_000)
    (0.0, 50.0, 100.0)
    """

    start_us: int
    end_us: int
    start: float
    end: float

    def at(self, time_us: float) -> float:
        """Return the number at one instant."""
        if time_us >= self.end_us:
            return self.end
        if time_us <= self.start_us:
            return self.start
        elapsed_us = time_us - self.start_us
        return self.start + (self.end - self.start) * elapsed_us / (self.end_us - self.start_us)


type Number = float | Ramp
"""The type of coordinates, sweeps and opacities."""


class Countdown(NamedTuple):
    """A string with the remaining time until an instant, such as "31 ms left", or in a different
    unit. With a negative unit, it counts up from the instant.

    >>> Countdown(due_us=40_000).at(9_400).in_("en")
    '31 ms left'
    >>> Countdown(5_000_000, Words("{} s", "{} 秒"), unit_us=1_000_000).at(2_400_000).in_("en")
    '3 s'
    """

    due_us: int
    form: Words = Words("{} ms left", "还剩 {} ms")
    unit_us: int = 1_000

    def at(self, time_us: float) -> Words:
        """Return the string at one instant, in whole units. The time is rounded up, so 0 means that
        the instant has been reached.
        """
        overdue_units = int((time_us - self.due_us) // self.unit_us)
        remaining = str(max(0, -overdue_units))
        return Words(self.form.en.replace("{}", remaining), self.form.zh.replace("{}", remaining))


type Text = str | Words | Countdown
"""The type of text. Use a plain `str` for a text that is the same in both languages."""


def number_at(value: Number, time_us: float) -> float:
    """Return a constant or changing number at one instant.

    >>> number_at(3.5, 0), number_at(Ramp(0, 10, 0.0, 1.0), 5)
    (3.5, 0.5)
    """
    return value.at(time_us) if isinstance(value, Ramp) else value


def text_at(value: Text, time_us: float, code: str | None = None) -> str:
    """Return a string at one instant in one language.

    >>> text_at(Words("leader", "领导者"), 0, "zh")
    '领导者'
    """
    if isinstance(value, Countdown):
        value = value.at(time_us)
    return localize(value, code)

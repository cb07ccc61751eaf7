"""Points that a person sets: how graders type them, and how graders and students read them.

>>> parse_points("1,5", 0, 4)
1.5
>>> reason("q1", HandMark(3, "the task was ambiguous", by="eve"), "en")
'q1: points set by hand to 3: the task was ambiguous'
"""

from collections.abc import Iterator

from k8sedu.errors import K8sEduError
from k8sedu.homework.marking.results import (
    BONUS,
    HandMark,
    Result,
)
from k8sedu.language import Words, inflect
from k8sedu.text.numerals import AmbiguousNumberError, read

MAX_BONUS = 1_000
AUTO = "auto"
"""Written instead of a number of points to restore the points from the question's checks."""


class HandError(K8sEduError, ValueError):
    """Points that are not valid."""


def parse_points(text: str, least: float, most: float) -> float:
    """Return the points in a string, with a decimal point or comma.

    Raises:
        HandError: the string is not a number, or the number is out of range.
    """
    is_negative = text.strip().startswith(("-", "−", "–"))
    sign = -1 if is_negative else 1
    digits = text.strip()[1:] if is_negative else text
    try:
        numbers = [read(digits)]
    except AmbiguousNumberError as error:
        # 1.500 means one and a half if 1,500 would be out of range.
        numbers = [read(reading) for reading in error.readings]
    in_range = [
        sign * float(number)
        for number in numbers
        if number is not None and least <= sign * number <= most
    ]
    if len(in_range) != 1:
        raise HandError(f"points must be a number from {least:g} to {most:g}, got {text!r}")
    return in_range[0]


def describe_overrides(result: Result) -> Iterator[str]:
    """Return a sentence for the graders about each change, with its author and reason."""
    for name, mark in result.changes.items():
        question = next((question for question in result.questions if question.id == name), None)
        if question is None:
            points = f"{mark.points:g} {inflect(mark.points, 'point')}"
        else:
            points = f"{mark.points:g} instead of {question._replace(hand=None).points:g} points"
        signature = ": ".join(filter(None, (mark.by, mark.why)))
        yield f"{name}: {points} ({signature})"


REASON = Words("{}: points set by hand to {}: {}", "{}：人工评定为 {} 分：{}")
BONUS_REASON = Words("Bonus points: {}: {}", "附加分：{} 分：{}")


def reasons(result: Result, language: str | None = None) -> Iterator[str]:
    """Yield a sentence for the student about each change: the points and the reason, but not the
    author.
    """
    yield from (reason(name, mark, language) for name, mark in result.changes.items())


def reason(name: str, mark: HandMark, language: str | None = None) -> str:
    """Return the sentence that explains one change to the student."""
    if name == BONUS:
        return BONUS_REASON.in_(language).format(f"{mark.points:+g}", mark.why)
    return REASON.in_(language).format(name, f"{mark.points:g}", mark.why)

"""Marks set by a person: points for written answers, for a whole question, or as a bonus. They are
kept when the class is graded again.

Checks cannot detect everything: perhaps a task was ambiguous, or a student explained an answer at
the board or found a mistake in the assignment. Points set by a person replace the question's own
until they are removed; each change records its reason and its author.

>>> result = Result("ada", "raft", "", "graded", (QuestionResult("q1", "Logs", 4),), max=4)
>>> better = changed(
...     changed(result, "q1", "3", why="the task was ambiguous", by="eve"),
...     "bonus",
...     "1,5",
...     why="found our mistake",
... )
>>> better.points, list(told(better))
(4.5, ['q1: 3 instead of 0 points (eve: the task was ambiguous)', 'bonus: 1.5 points (found our
mistake)'])
>>> changed(better, "q1", "auto").points
1.5

Left out: changing the points of single checks, because students ask about questions, not checks.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime

from k8sedu.errors import K8sEduError
from k8sedu.homework.marking.results import (
    BONUS,
    HandMark,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.language import Words, inflected
from k8sedu.text.numerals import AmbiguousNumberError, read
from k8sedu.text.spelling import folded

BONUS_MOST = 1_000
AUTO = "auto"
"""Written instead of a number of points to restore the points from the question's checks."""


SET = " was given"
"""The text that follows a question's name in warnings about manual points that may be outdated."""


class HandError(K8sEduError, ValueError):
    """Points that are not valid."""


def changed(result: Result, question: str, points: str, *, why: str = "", by: str = "") -> Result:
    """Return the result with these points for a question, or as a bonus. Repeating the same change
    has no effect.

    Raises:
        HandError: the question does not exist, the points are not valid for it, or the reason is
            missing.
    """
    name = name_of(result, question)
    if folded(points) == AUTO:
        return _put(result, name, None)
    most = next((question.max for question in result.questions if question.id == name), BONUS_MOST)
    given = number_in(points, -BONUS_MOST if name == BONUS else 0, most)
    old = result.changes.get(name)
    if old and (old.points, old.why) == (given, why or old.why):
        return result
    if not why:
        met = f"the points of {result.student} for {name} were changed without a reason"
        raise HandError(
            f"{met}; give one (--why, or a comment in the table): students may ask months later"
        )
    return _put(
        result, name, HandMark(given, why, by, datetime.now(UTC).isoformat(timespec="seconds"))
    )


def with_question(results: Mapping[str, Result], question: str) -> dict[str, Result]:
    """Return the results whose edition has this question; all of them if none has it."""
    asked = {
        student: result
        for student, result in results.items()
        if any(folded(one.id) == folded(question) for one in result.questions)
    }
    return asked or dict(results)


def name_of(result: Result, question: str) -> str:
    """Return the name of a question, or `bonus`, in its own spelling.

    Raises:
        HandError: the question does not exist.
    """
    names = {
        folded(name): name for name in (*(question.id for question in result.questions), BONUS)
    }
    if name := names.get(folded(question), ""):
        return name
    raise HandError(
        f"{result.student} has no question {question!r}, expected one of"
        f" {', '.join(names.values())}"
    )


def number_in(text: str, least: float, most: float) -> float:
    """Return the points in a string, with a decimal point or comma.

    Raises:
        HandError: the string is not a number, or the number is out of range.
    """
    sign, typed = (
        (-1, text.strip()[1:]) if text.strip()[:1] in "-−–" and text.strip() else (1, text)
    )
    try:
        numbers = [read(typed)]
    except (
        AmbiguousNumberError
    ) as error:  # 1.500 means one and a half if 1,500 would be out of range
        numbers = [read(reading) for reading in error.readings]
    fitting = [
        sign * float(number)
        for number in numbers
        if number is not None and least <= sign * number <= most
    ]
    if len(fitting) != 1:
        raise HandError(f"points must be a number from {least:g} to {most:g}, got {text!r}")
    return fitting[0]


def _put(result: Result, name: str, mark: HandMark | None) -> Result:
    result = result._replace(
        flags=tuple(flag for flag in result.flags if not flag.startswith(f"{name}{SET}"))
    )
    if name == BONUS:
        return result._replace(bonus=mark)
    return result._replace(
        questions=tuple(
            question._replace(hand=mark) if question.id == name else question
            for question in result.questions
        )
    )


def told(result: Result) -> Iterator[str]:
    """Return a sentence for the graders about each change, with its author and reason."""
    for name, mark in result.changes.items():
        instead = next(
            (
                f" instead of {question._replace(hand=None).points:g}"
                for question in result.questions
                if question.id == name
            ),
            "",
        )
        noun = "points" if instead else inflected(mark.points, "point")
        yield (
            f"{name}: {mark.points:g}{instead} {noun}"
            f" ({': '.join(filter(None, (mark.by, mark.why)))})"
        )


REASON = Words("{}: points set by hand to {}: {}", "{}：人工评定为 {} 分：{}")
ON_TOP = Words("Bonus points: {}: {}", "附加分：{} 分：{}")


def reasons(result: Result, language: str | None = None) -> Iterator[str]:
    """Yield a sentence for the student about each change: the points and the reason, but not the
    author.
    """
    yield from (reason(name, mark, language) for name, mark in result.changes.items())


def reason(name: str, mark: HandMark, language: str | None = None) -> str:
    """Return the sentence that explains one change to the student."""
    if name == BONUS:
        return ON_TOP.in_(language).format(f"{mark.points:+g}", mark.why)
    return REASON.in_(language).format(name, f"{mark.points:g}", mark.why)


# -- kept when grading again -----------------------------------------------------------------------


def with_marks_for_everyone(result: Result, marks: Mapping[str, HandMark]) -> Result:
    """Add the marks that were set for the whole class to a student's first result. Marks that were
    set for this student take precedence.
    """
    known = {question.id for question in result.questions} | {BONUS}
    for name, mark in marks.items() if result.status != "missing" else ():
        if name in known and name not in result.changes:
            result = _put(result, name, mark)
    return result


def with_hands(result: Result, *before: Result) -> Result:
    """Keep the marks that a person has set: for written answers, for whole questions, and as a
    bonus.

    An answer that reappears, for example after the student handed in a draft or was missing from
    the class list for a week, gets its points back. If its text or its maximum has changed, a
    person grades it again and sees the previous points. If only the maximum has changed, full
    points stay full points, and zero stays zero.

    Args:
        result: the new result of grading.
        before: the student's older results, the newest first.
    """
    if not before:
        return result
    known: dict[str, QuestionResult] = {}
    for question in (question for old in before for question in old.questions):
        known.setdefault(question.id, question)
    marked = [
        manual._replace(pictures=()) if old.submission == result.submission else manual
        for old in before
        for question in old.questions
        for manual in question.manual
        if manual.answer and (manual.points is not None or manual.comment)
    ]
    questions = tuple(
        _with_hand(question, known.get(question.id, question), marked)
        for question in result.questions
    )
    flags = tuple(_lost(result, before[0], known))
    return result._replace(
        questions=questions, bonus=before[0].bonus, flags=(*result.flags, *flags)
    )


def _with_hand(
    new: QuestionResult, old: QuestionResult, marked: Sequence[ManualResult]
) -> QuestionResult:
    mark = old.hand and old.hand._replace(points=_worth(old.hand.points, old.max, new.max))
    return new._replace(
        manual=tuple(_with_points(answer, marked) for answer in new.manual), hand=mark
    )


def _worth(points: float, old: float, new: float) -> float:
    """Convert points after the question's maximum has changed. Full points stay full points."""
    return new if points == old else min(points, new)


def _lost(result: Result, old: Result, known: Mapping[str, QuestionResult]) -> Iterator[str]:
    """Yield a sentence for each mark that the grader should check again."""
    now = {question.id: question for question in result.questions}
    for name, mark in old.changes.items():
        question = now.get(name)
        if name != BONUS and question is None:
            yield (
                f"the points that were set by hand for {name} are lost, because the question no"
                " longer exists"
            )
        elif question and question.max != known[name].max:
            yield (
                f"{name}{SET} {mark.points:g} of {known[name].max:g}"
                f" {inflected(known[name].max, 'point')} by hand, but its maximum is now"
                f" {question.max:g} {inflected(question.max, 'point')}"
            )
        elif question and result.submission != old.submission:
            yield (
                f"{name}{SET} {mark.points:g} {inflected(mark.points, 'point')} by hand for an"
                f" earlier submission; its checks give {question.auto:g} now"
            )


def _with_points(one: ManualResult, marked: Sequence[ManualResult]) -> ManualResult:
    """Return the answer with its previous points if it has not changed. Pictures are compared only
    if the older result has them, because earlier releases did not store them, and if it is from
    another submission, because drawing a plot again may change a few of its pixels.
    """
    if one.points is not None:
        return one
    same = [
        old
        for old in marked
        if (old.id, _words(old)) == (one.id, _words(one)) and old.pictures in ((), one.pictures)
    ]
    previous = next(
        (old for old in same if old.max == one.max or old.points in (None, 0, old.max)), None
    )
    if previous:
        points = None if previous.points is None else _worth(previous.points, previous.max, one.max)
        return one._replace(points=points, comment=previous.comment)
    old = next((old for old in marked if old.id == one.id), None)
    if old is None:
        return one
    points_before = (
        "" if old.points is None else f"{old.points:g} of {old.max:g} {inflected(old.max, 'point')}"
    )
    return one._replace(before=": ".join(filter(None, (points_before, old.comment))))


def _words(manual: ManualResult) -> list[str]:
    """Return the words of the answer, without spaces, which earlier releases stored differently."""
    return manual.answer.split()

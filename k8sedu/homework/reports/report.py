"""Create a page for the next lecture that shows what the class has understood, question by
question.

For each question, the page shows how many students have all, some or no points, the average, the
check that most students failed, and the working time. The page has no names, can be read from the
last row, and fits twelve questions on a screen.

Only students who handed in count, and a mistake counts only for the check that is blamed for it
(`blamed`). A missing answer shows only in the question's bar. Written answers count only when all
of them have been graded, because the missing ones would distort the average.

Left out: comparisons between terms.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from html import escape
from importlib.resources import files
from statistics import fmean, median
from string import Template
from typing import NamedTuple

from k8sedu.homework.assignment.assignment import REFERENCE, Assignment
from k8sedu.homework.assignment.checking import Claim
from k8sedu.homework.assignment.split import checks
from k8sedu.homework.marking.results import QuestionResult, Result
from k8sedu.homework.reports.blamed import Blamed, find_blamed_checks, is_mistake
from k8sedu.language import Words, using_language
from k8sedu.stage.scenes.theme import PALETTE
from k8sedu.stage.widgets.sentence import format_inline_code
from k8sedu.web.pages.palette import variables

POINTS = re.compile(r"\s*[（(][\d.+\s]+(?:points?|分)\s*[)）]\s*$")
"""Matches the points at the end of a heading, which are removed because the row shows them
anyway.
"""

WORDS = {
    "summary": Words("{} submitted, {} of {} points on average", "{} 人提交，平均 {} / {} 分"),
    "unfinished": Words(
        "Grading is unfinished; these numbers may change.", "批改尚未完成，这些数字可能还会变化。"
    ),
    "full": Words("full credit", "满分"),
    "some": Words("some", "部分得分"),
    "none": Words("none", "零分"),
    "missed": Words("{1} of {2} missed: {0}", "{1} / {2} 人出错：{0}"),
    "unforeseen": Words("{} of {} made an unforeseen mistake", "{} / {} 人出错：未归类的错误"),
    "hidden": Words("a hidden check", "一项隐藏检查"),
    "words": Words("written: {} / {}", "文字部分：{} / {}"),
    "unread": Words("{} written answers are not included yet", "{} 个文字回答尚未计入"),
    "minutes": Words("took {} min", "用时 {} 分钟"),
}


def strip_points_from_title(title: str) -> str:
    """Remove the number of points from a heading.

    >>> strip_points_from_title("1. Can this log exist? (4 points)")
    '1. Can this log exist?'
    """
    return POINTS.sub("", title)


MAX_QUESTIONS_PER_COLUMN = 7
"""Maximum number of questions in one column. More questions are shown in two columns."""


class Missed(NamedTuple):
    """The check that most students missed."""

    label: str
    """Empty if there are wrong answers, but no check is blamed for any of them."""
    hidden: bool
    students: int


class Row(NamedTuple):
    """The results of the whole class for one question."""

    id: str
    title: str
    max: float
    mean: float
    full: int
    """The number of students with full credit; `some` and `none` count the others."""
    some: int
    none: int
    missed: Missed | None = None
    minutes: float | None = None
    """Median working time, if the notebooks recorded it."""
    words: tuple[float, float] | None = None
    """Average and maximum points of written answers."""
    unread: int = 0
    """Number of written answers that are not graded yet. Until this is 0, only the checks count."""


def report(
    assignment: Assignment,
    results: Iterable[Result],
    *,
    language: str | None = None,
    editions: Mapping[str, Assignment] = {},
) -> list[Row]:
    """Return a row for each question. Titles are in the assignment's language, and checks in the
    given one. An answer to one of the other `editions` counts if it is worth the same points.
    """
    graded = [result for result in results if result.status == "graded"]
    language = language or assignment.language
    usual_claims: dict[str, list[Claim]] = {}
    claims_by_edition = {}
    # Without the claims, the checks have the labels that are stored with the results.
    if graded and all(result.is_reproducible for result in graded):
        usual_claims = _list_claims(assignment, language)
        for edition, other in editions.items():
            claims_by_edition[edition] = _list_claims(other, language)
    rows = []
    for question in assignment.questions:
        answers = []
        blame_counts: Counter[Blamed] = Counter()
        for result in graded:
            claims = claims_by_edition.get(result.edition, usual_claims).get(question.id, ())
            for answer in result.questions:
                is_comparable = result.edition not in editions or answer.max == question.points
                if answer.id == question.id and is_comparable:
                    answers.append(answer)
                    blame_counts.update(find_blamed_checks(answer, claims))
        if answers:
            missed = _choose_most_missed(blame_counts, answers)
            rows.append(
                _summarize_question(strip_points_from_title(question.title), answers, missed)
            )
    return rows


def _list_claims(assignment: Assignment, language: str) -> dict[str, list[Claim]]:
    """Map each question to its checks in one language."""
    names = assignment.namespace(student=REFERENCE[0], seed=REFERENCE[1])
    splits = assignment.splits
    with using_language(language):
        return {
            question.id: [
                claim
                for cell in question.tests
                for claim in checks(splits[cell.grade_id], names).claims
            ]
            for question in assignment.questions
        }


def _summarize_question(
    title: str, answers: Sequence[QuestionResult], missed: Missed | None
) -> Row:
    first = answers[0]
    unread = sum(
        answer.hand is None
        and any(written_answer.points is None for written_answer in answer.manual)
        for answer in answers
    )
    max_points = sum(check.max for check in first.checks) if unread else first.max
    counted_answers = answers if max_points else ()
    points = [answer.auto if unread else answer.points for answer in counted_answers]
    full = sum(point >= max_points for point in points)
    none = sum(point <= 0 for point in points)
    minutes = [answer.spent_s / 60 for answer in answers if answer.spent_s]
    mean_points = fmean(points) if points else 0
    median_minutes = median(minutes) if minutes else None
    written_points = None if unread else _summarize_written_answers(answers)
    return Row(
        first.id,
        title,
        max=round(max_points, 2),
        mean=mean_points,
        full=full,
        some=len(points) - full - none,
        none=none,
        missed=missed,
        minutes=median_minutes,
        words=written_points,
        unread=unread,
    )


def _summarize_written_answers(answers: Sequence[QuestionResult]) -> tuple[float, float] | None:
    """Return the average and the maximum points of the written answers, if there are any."""
    points_by_student = [
        [manual.points or 0 for manual in answer.manual]
        for answer in answers
        if answer.manual and answer.hand is None
    ]
    return (
        (fmean(map(sum, points_by_student)), sum(manual.max for manual in answers[0].manual))
        if points_by_student
        else None
    )


def _choose_most_missed(
    blame_counts: Counter[Blamed], answers: Iterable[QuestionResult]
) -> Missed | None:
    if blame_counts:
        # In a tie the earlier check wins, so the order of the students has no effect.
        check = max(sorted(blame_counts), key=lambda check: blame_counts[check])
        return Missed(check.label, check.hidden, blame_counts[check])
    wrong_count = sum(any(map(is_mistake, answer.checks)) for answer in answers)
    return Missed("", hidden=False, students=wrong_count) if wrong_count else None


# -- the page --------------------------------------------------------------------------------------


def page(
    title: str,
    rows: Sequence[Row],
    *,
    language: str,
    reveal: bool = False,
    unfinished: bool = False,
) -> str:
    """Return the page for the projector. After the deadline, set `reveal` to show the names of
    hidden checks. With `unfinished`, the page says that grading has not finished.
    """
    warning = f"<strong>{WORDS['unfinished'].in_(language)}</strong>" if unfinished else ""
    count = max((row.full + row.some + row.none for row in rows), default=0)
    points = (f"{sum(row.mean for row in rows):.1f}", f"{sum(row.max for row in rows):g}")
    template = Template(
        files("k8sedu.homework.reports").joinpath("report.html").read_text(encoding="utf-8")
    )
    summary = WORDS["summary"].in_(language).format(count, *points)
    legend = {
        "all": WORDS["full"].in_(language),
        "part": WORDS["some"].in_(language),
        "nothing": WORDS["none"].in_(language),
    }
    colors = {
        "light": variables("light"),
        "dark": variables("dark"),
        "full": PALETTE["green"],
        "some": PALETTE["orange"],
    }
    sections = "\n".join(_render_section(row, language, reveal=reveal) for row in rows)
    return template.substitute(
        legend | colors,
        language=language,
        title=escape(title),
        summary=summary,
        warning=warning,
        columns="two" if len(rows) > MAX_QUESTIONS_PER_COLUMN else "one",
        questions=sections,
    )


def _render_section(row: Row, language: str, *, reveal: bool) -> str:
    parts = {"full": row.full, "some": row.some, "none": row.none}
    bar = "".join(
        f'<i class="{name}" style="flex:{count}">{count}</i>'
        for name, count in parts.items()
        if count
    )
    aria_label = ", ".join(f"{WORDS[name].in_(language)}: {count}" for name, count in parts.items())
    heading = format_inline_code(row.title)
    paragraphs = "".join(
        f"<p>{escape(line)}</p>" for line in _describe_row(row, language, reveal=reveal)
    )
    chart = f'<div class="bar" role="img" aria-label="{aria_label}">{bar}</div>'
    points = f"<b>{row.mean:.1f} / {row.max:g}</b>" if row.max else "<b>–</b>"
    return f"<section><h2>{heading}</h2>{chart}{points}{paragraphs}</section>"


def _describe_missed(row: Row, language: str, *, reveal: bool) -> str:
    missed = row.missed
    if missed is None:
        return ""
    class_size = row.full + row.some + row.none
    if not missed.label:
        return WORDS["unforeseen"].in_(language).format(missed.students, class_size)
    label = WORDS["hidden"].in_(language) if missed.hidden and not reveal else missed.label
    return WORDS["missed"].in_(language).format(label, missed.students, class_size)


def _describe_row(row: Row, language: str, *, reveal: bool) -> Iterator[str]:
    """Return the most failed check and the working time, in two columns."""
    parts = [_describe_missed(row, language, reveal=reveal)]
    if row.words:
        written_mean, written_max = row.words
        if written_max != row.max:
            template = WORDS["words"].in_(language)
            parts.append(template.format(f"{written_mean:.1f}", f"{written_max:g}"))
    if row.unread:
        parts.append(WORDS["unread"].in_(language).format(row.unread))
    yield " · ".join(filter(None, parts))
    yield WORDS["minutes"].in_(language).format(round(row.minutes)) if row.minutes else ""


def lines(rows: Iterable[Row]) -> Iterator[str]:
    """Return the report for a terminal. Only the lecturer sees it, so it has the names of hidden
    checks.
    """
    for row in rows:
        missed, minutes = _describe_row(row, "en", reveal=True)
        yield "  ".join(
            filter(None, (f"{row.id:5} {row.mean:4.1f} / {row.max:<4g}", minutes, missed))
        ).rstrip()

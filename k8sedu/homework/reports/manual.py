"""Export the written answers to a table for any spreadsheet program; `manual_import` reads it.

The table has one row per answer, with its rubric and reference answer; a person fills in `points`
and `comment`. Each row has a mark that identifies student, question and text. So a row still
finds its answer if a spreadsheet removes leading zeros from a student's number. If the student has
submitted a different text since the export, the row is rejected.

The mark also says what the row contained when it was exported, and the record knows the rows that
were imported. So only a grader's new edits count: neither an untouched row nor a second import of a
table reverts a later correction. If two graders edit the same row, the last import counts.
"""

import csv
import hashlib
import io
import json
import re
from base64 import b64decode
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.homework.marking.groups import one_per_group
from k8sedu.homework.marking.results import BONUS, ManualResult, Result
from k8sedu.homework.record.facts import ImportedRow
from k8sedu.homework.submissions import class_columns
from k8sedu.homework.tables.written_tables import as_id, as_text
from k8sedu.text.csv_tables import Column

COLUMNS = (
    *("student", "question", "points", "max", "comment", "answer", "rubric", "mark"),
    *("before", "pictures", "notes"),
)
"""The columns in the table of written answers. `mark` identifies the text to which the points
belong, and `before` has the points of an answer that has changed since. Nothing is added to
`answer`, so a student's text cannot pass for a remark of the grader.
"""
IMPORTED_COLUMNS = (
    Column("student", others=(*class_columns.COLUMNS[0].others, *class_columns.NAMES)),
    Column(
        "question",
        others=(
            "task",
            "problem",
            "exercise",
            "frage",
            "aufgabe",
            "pregunta",
            "exercice",
            "题目",
            "问题",
            "題目",
            "题号",
        ),
    ),
    Column(
        "points",
        others=(
            "grade",
            "marks",
            "score",
            "punkte",
            "bewertung",
            "puntos",
            "calificación",
            "分数",
            "得分",
            "成绩",
            "分數",
        ),
    ),
    Column(
        "comment",
        is_needed=False,
        others=(
            "kommentar",
            "commentaire",
            "comentario",
            "reason",
            "grund",
            "评语",
            "备注",
            "評語",
        ),
    ),
    Column("mark", is_needed=False),
)
"""The columns that an import reads. A table that you write yourself has no marks, and may have
headers in your language.
"""


OVERRIDE_PREFIX = "o"
"""Distinguishes the mark of an override or a bonus from that of a written answer."""


class ManualError(K8sEduError, ValueError):
    """A table of points that does not match the results."""


def to_table(
    results: Iterable[Result],
    *,
    anonymous: bool = False,
    folder: str = "pictures",
    revision: int = 0,
) -> str:
    """Return a table of all written answers, beginning with those that have no points. With
    `anonymous`, students appear only under a code name.

    A group's answer appears once, and its points count for the whole group.

    A drawing is listed under the name of its file in `folder`, which `pictures` fills. The notes on
    an answer say, for example, why a plot was not drawn. `revision` is that of the record.
    """
    results = list(results)
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(COLUMNS)
    for result, answer in _sort_written_answers(results):
        display_name = code_name(result.student) if anonymous else result.student
        writer.writerow(_format_answer_row(result, answer, display_name, folder, revision))
    writer.writerows(_list_override_rows(results, revision, anonymous=anonymous))
    return text.getvalue()


def _sort_written_answers(results: Iterable[Result]) -> list[tuple[Result, ManualResult]]:
    """Return the answers that are not empty: ungraded ones first, then by question and student."""

    def sort_key(pair: tuple[Result, ManualResult]) -> tuple[bool, str, str]:
        result, answer = pair
        return answer.points is not None, answer.id, result.student

    # A group is represented by the member who has the most ungraded answers.
    representatives = one_per_group(sorted(results, key=lambda result: -len(result.open)))
    pairs = [
        (result, answer)
        for result in representatives
        for question in result.questions
        for answer in question.manual
        if answer.answer
    ]
    return sorted(pairs, key=sort_key)


def _format_answer_row(
    result: Result, answer: ManualResult, display_name: str, folder: str, revision: int
) -> list[str]:
    """Return the cells for a written answer, in the order of `COLUMNS`."""
    rubric = "\n".join(f"{points:g}: {criterion}" for points, criterion in answer.rubric)
    earlier_points = answer.before if answer.points is None else ""
    paths = "\n".join(f"{folder}/{name}" for name, _ in _decode_pictures(display_name, answer))
    notes = "\n".join(note for note in result.notes if re.search(rf"\b{answer.id}(?![\w-])", note))
    content = ImportedRow(
        student=result.student,
        target=answer.id,
        revision=str(revision),
        points=answer.points,
        comment=answer.comment,
    )
    row = [
        as_id(display_name),
        answer.id,
        _format_points(answer.points),
        _format_points(answer.max),
    ]
    row += map(as_text, (answer.comment, answer.answer, rubric))
    row.append(_format_mark(row_mark(result.student, answer), content))
    row += map(as_text, (earlier_points, paths, notes))
    return row


def _list_override_rows(
    results: Iterable[Result], revision: int, *, anonymous: bool
) -> Iterator[list[str]]:
    """Yield rows for personal overrides and bonuses, so that they can be edited in the table."""
    for result in results:
        maxima = {question.id: _format_points(question.max) for question in result.questions}
        for name, override in result.own_changes.items():
            content = ImportedRow(
                student=result.student,
                target=name,
                revision=str(revision),
                points=override.points,
                comment=override.why,
            )
            student = code_name(result.student) if anonymous else as_id(result.student)
            mark = _format_mark(override_mark(result, name), content)
            cells = {
                "student": student,
                "question": name,
                "points": _format_points(override.points),
                "max": maxima.get(name, ""),
                "comment": as_text(override.why),
                "mark": mark,
            }
            yield [cells.get(column, "") for column in COLUMNS]


def pictures(results: Iterable[Result], *, anonymous: bool = False) -> Iterator[tuple[str, bytes]]:
    """Yield the drawings and the code in the answers: file name and content."""
    for result in results:
        display_name = code_name(result.student) if anonymous else result.student
        for answer in (answer for question in result.questions for answer in question.manual):
            yield from _decode_pictures(display_name, answer)
            if answer.is_code and answer.answer:
                yield f"{display_name} {answer.id}.py", answer.answer.encode("utf-8", "replace")


def _decode_pictures(display_name: str, answer: ManualResult) -> Iterator[tuple[str, bytes]]:
    for number, (name, content) in enumerate(answer.pictures, 1):
        with suppress(ValueError):  # a damaged picture cannot be shown
            yield (
                f"{display_name} {answer.id} {number}{Path(name).suffix}",
                b64decode(content, validate=True),
            )


def _format_points(points: float | None) -> str:
    """Return whole points as a number and others as a string, because a spreadsheet may read 2.5 as
    a day in May.
    """
    if points is None:
        return ""
    return f"{points:g}" if points == int(points) and points >= 0 else as_text(f"{points:g}")


def code_name(student: str) -> str:
    """Return a student's code name, which is always the same and hides the student's identity from
    graders.
    """
    return "s-" + hashlib.sha256(student.encode()).hexdigest()[:10]


def mark_of(manual: ManualResult) -> str:
    """Return a short hash of an answer's text, as in tables of earlier releases."""
    return hashlib.sha256(manual.answer.encode("utf-8", "surrogatepass")).hexdigest()[:12]


def row_mark(student: str, manual: ManualResult) -> str:
    """Return a short hash of one student's answer. The hash begins with a letter, so that
    spreadsheets do not read it as a number.
    """
    return f"m{_hash_values(student, manual.id, manual.answer, *manual.handed_in)}"


def override_mark(result: Result, name: str) -> str:
    """Return a short hash of the notebook behind an override. A bonus depends on no notebook."""
    notebook = "" if name == BONUS else result.submission
    return f"{OVERRIDE_PREFIX}{_hash_values(result.student, name, notebook)}"


def hash_cells(row: ImportedRow) -> tuple[str, str]:
    """Return short hashes of a row's points and of its comment, as a spreadsheet preserves them."""
    points = _hash_values(row.student, row.target, _format_points(row.points))
    return points[:6], _hash_values(row.comment.split())[:6]


def _format_mark(subject: str, row: ImportedRow) -> str:
    return "-".join((subject, row.revision, *hash_cells(row)))


def _hash_values(*values: object) -> str:
    return hashlib.sha256(json.dumps(values).encode()).hexdigest()[:12]

"""Write the table of grades."""

import csv
import io
from collections.abc import Iterable, Sequence
from typing import Any

from k8sedu.homework.marking.late import describe_delay
from k8sedu.homework.marking.manual_points import describe_overrides
from k8sedu.homework.marking.results import Result
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.tables.written_tables import as_id, as_text, escape_formula
from k8sedu.text.control_characters import one_line

COLUMNS = ("student", "name", "points", "max", "status", "late", "auto", "manual", "open")
"""The columns to the left of the questions."""
TRAILING_COLUMNS = ("change", "changed", "sandboxed", "graded", "notes")
"""The columns to the right of the questions. The first two have the last change of the points, and
its time.
"""


def format_table(results: Iterable[Result], students: Sequence[Student] = ()) -> str:
    """Write grades.csv, which has a row per student, a column per question, and notes for the
    grader.
    """
    rows = list(results)
    names = {student.id: student.name for student in students}
    questions = list(dict.fromkeys(question.id for result in rows for question in result.questions))
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow([*COLUMNS, *questions, *TRAILING_COLUMNS])
    writer.writerows(
        [_format_row(result, names.get(result.student, ""), questions) for result in rows]
    )
    return text.getvalue()


def _abbreviate_delay(seconds: int) -> str:
    number, unit = describe_delay(seconds).en.split()
    return f"{number} {'h' if unit == 'hours' else 'min'}"


def _format_row(result: Result, name: str, questions: list[str]) -> list[Any]:
    points = {question.id: question.points for question in result.questions}
    late = (
        f"{_abbreviate_delay(result.late.seconds)}, {result.late.factor:.0%}"
        if result.late.seconds
        else ""
    )
    auto_points = round(sum(question.auto for question in result.questions), 2)
    manual_points = round(sum(question.by_hand for question in result.questions), 2)
    head = [
        as_id(result.student),
        as_text(one_line(name)),
        result.points,
        result.max,
        result.status,
        late,
        auto_points,
        manual_points,
        " ".join(result.open),
    ]
    # a student's error message must not look like a second note
    remarks = (note for note in (*result.flags, *result.notes) if note not in result.unsettled)
    other_notes = (one_line(note).replace(";", ",") for note in remarks)
    doubts = (f"unsettled: {one_line(doubt).replace(';', ',')}" for doubt in result.unsettled)
    notes = "; ".join((*doubts, *describe_overrides(result), *other_notes))
    not_asked = "" if result.status == "graded" else 0  # a question of another edition
    question_points = [points.get(question, not_asked) for question in questions]
    changed_at = result.change.at[: len("2026-12-01 18:00:00")] if result.change else ""
    cells = [
        *head,
        *question_points,
        str(result.change or ""),
        changed_at.replace("T", " "),
        "yes" if result.sandboxed else "NO",
        result.graded,
        notes,
    ]
    return [escape_formula(cell) for cell in cells]

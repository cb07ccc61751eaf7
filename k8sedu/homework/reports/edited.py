"""Detect changes that a person has made in a table of grades. The table is generated from the
results next to it, so a change that is only in the table would be lost.

A table that matches older results is only outdated, because a command was interrupted between
writing the results and the table.

Left out: importing the change. To change points, use the table for written answers, which has a
column for the reason.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.homework.marking.results import Result
from k8sedu.homework.submissions.students import Directory, Student
from k8sedu.homework.tables.saved_tables import read_saved
from k8sedu.homework.tables.written_tables import as_written
from k8sedu.text.csv_tables import Column, Row, Table, TableError
from k8sedu.text.decoding import TextInputError
from k8sedu.text.numerals import AmbiguousNumberError, read

type Older = Callable[[str], Iterable[Result]]
"""Function that returns a student's older results."""


class EditedError(K8sEduError, ValueError):
    """A table of grades that differs from the results."""


def expect_unedited(grades: Path, results: Iterable[Result], older: Older = lambda _: ()) -> None:
    """Compare the table with its results, or with older ones.

    Raises:
        EditedError: a person has changed a mark in the table.
    """
    change = next(describe_table_edits(grades, results, older), None)
    if change:
        advice = (
            "use `k8sedu homework manual set`, which keeps changes; `homework grade` rewrites the"
            " table"
        )
        raise EditedError(
            f"{grades.name} was changed by hand or is newer than its record: {change}; {advice}"
        )


def describe_table_edits(
    grades: Path, results: Iterable[Result], older: Older = lambda _: ()
) -> Iterator[str]:
    """Yield a sentence for each mark that differs in the table. A missing or unreadable table is
    ignored.
    """
    marks = {result.student: _list_points_by_column(result) for result in results}
    questions = dict.fromkeys(name for mark in marks.values() for name in mark if name != "points")
    columns = (
        Column("student"),
        Column("points"),
        *(Column(name, is_needed=False) for name in questions),
    )
    try:
        table = Table(read_saved(grades, columns).lines, columns, where=grades.name, least=1)
    except OSError, TableError, TextInputError:
        return
    directory = Directory(map(Student, marks))
    rows = [(line, row) for line, row in table if isinstance(row, dict)]
    known_rows = [(line, row, directory.find(as_written(row["student"]))) for line, row in rows]
    for line, row, student in known_rows:
        if not student:
            continue
        changes = list(_describe_differences(f"line {line}", row, student.id, marks[student.id]))
        if changes and not any(_matches_result(row, old) for old in older(student.id)):
            yield from changes
    missing = marks.keys() - {student.id for _, _, student in known_rows if student}
    # If there are enough rows, a spreadsheet may only have shortened the student's number.
    if len(rows) < len(marks) and missing:
        yield f"it has no row for {min(missing)}"


def _matches_result(row: Row, result: Result) -> bool:
    return not any(_describe_differences("", row, result.student, _list_points_by_column(result)))


def _list_points_by_column(result: Result) -> dict[str, float]:
    return {
        "points": result.points,
        **{question.id: question.points for question in result.questions},
    }


def _describe_differences(
    where: str, row: Row, student: str, marks: Mapping[str, float]
) -> Iterator[str]:
    for name, points in marks.items():
        if row[name] and not _is_same(row[name], points):
            column = "points" if name == "points" else f"points for {name}"
            yield f"{where} gives {student} {row[name]} {column}, but the results say {points:g}"


def _is_same(cell: str, points: float) -> bool:
    try:
        number = read(as_written(cell))
    except AmbiguousNumberError as error:
        return any(float(reading) == points for reading in error.readings)
    return number is not None and abs(float(number) - points) < 0.005

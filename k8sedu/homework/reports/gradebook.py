"""Write marks into nbgrader's own gradebook, for a course that uses its forms and other tools.

Left out: the points of single checks, because nbgrader stores points per cell.
"""

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any

from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.marking.results import HandMark, QuestionResult, Result
from k8sedu.homework.reports.comments import Past, update_paragraph
from k8sedu.homework.reports.export import ExportError
from k8sedu.homework.submissions.roster import Student
from k8sedu.host.installing import install_hint_for_extra


def write(
    results: Iterable[Result],
    url: str,
    *,
    students: Sequence[Student] = (),
    name: str = "",
    recall: Callable[[str], Past] = lambda _: Past(),
) -> int:
    """Write the points and comments for each cell into the nbgrader gradebook at a path or a URL.
    Return the number of students. Names and addresses that the gradebook already has stay as they
    are, and so do comments that a teacher has written there.

    The assignment must already exist there: `nbgrader generate_assignment` creates it from the same
    notebook. `name` is its name there; by default, that of the notebook. `recall` returns what
    earlier exports may have said about a student.

    Raises:
        ExportError: nbgrader is not installed, or lacks the gradebook, the assignment or a cell.
    """
    try:
        from nbgrader.api import Gradebook, MissingEntry
    except ImportError:
        raise ExportError(
            f"nbgrader is not installed; install it with: {install_hint_for_extra('nbgrader')}"
        ) from None
    students_by_id = {student.id: student for student in students}
    count = 0
    try:
        book = Gradebook(f"sqlite:///{url}" if Path(url).is_file() else url)
    except Exception as error:  # from SQLAlchemy, or from the database's driver
        reason = str(error).partition("\n")[0]
        raise ExportError(
            f"cannot open the gradebook ({reason}), expected its existing file or a database URL"
        ) from error
    with book:
        for result in results:
            student = students_by_id.get(result.student, Student(result.student))
            try:
                _write_result(
                    book, result, student, name or result.assignment, recall(result.student)
                )
            except MissingEntry as error:
                problem = (
                    f"nbgrader's gradebook lacks a part of {name or result.assignment!r}"
                    f" ({str(error)[:80]})"
                )
                raise ExportError(
                    f"{problem}; run nbgrader generate_assignment on the same notebook"
                ) from None
            count += 1
    return count


def restrict_to_edition(assignment: Assignment, result: Result) -> Result:
    """Turn the points for questions of another edition into extra credit, because nbgrader knows
    only the cells of the class's edition.
    """
    question_ids = {question.id for question in assignment.questions}
    restricted = result._replace(
        questions=tuple(question for question in result.questions if question.id in question_ids)
    )
    extra = result.extra + (result.raw - restricted.raw) * result.late.factor
    return restricted._replace(bonus=HandMark(round(extra, 2), ""))


def _write_result(book: Any, result: Result, student: Student, name: str, past: Past) -> None:
    entry = book.update_or_create_student(result.student)
    if not (entry.first_name or entry.last_name):
        first, _, last = student.name.rpartition(" ")
        entry.first_name = first or None
        entry.last_name = last or None
    entry.email = entry.email or student.email or None
    book.update_or_create_submission(name, result.student)
    extra = result.extra
    for question in result.questions:
        # nbgrader cannot store points for a whole question, so its first cell gets the difference.
        extra += question.points - question._replace(hand=None).points
        for cell, auto, manual in _list_cell_points(question):
            grade = book.find_grade(cell, result.assignment, name, result.student)
            grade.auto_score = auto
            grade.manual_score = manual
            grade.needs_manual_grade = auto is None and manual is None
            grade.extra_credit = extra
            extra = 0.0
        for answer in question.manual:
            if answer.comment:
                note = book.find_comment(answer.id, result.assignment, name, result.student)
                note.manual_comment = update_paragraph(
                    note.manual_comment or "", answer.comment, past
                )
    notebook = book.find_submission_notebook(result.assignment, name, result.student)
    notebook.late_submission_penalty = round(result.raw + result.extra - result.points, 2)
    book.db.commit()


def _list_cell_points(question: QuestionResult) -> Iterable[tuple[str, float | None, float | None]]:
    """Return (grade_id, points from tests, points set by hand) for each cell of a question."""
    for name, points in question.tests:
        yield name, points, None
    for manual in question.manual:
        yield manual.id, None, manual.points

"""Export marks to the platforms that courses use: Gradescope, Canvas, Moodle, Blackboard, nbgrader.

Each platform accepts only its own format, and the tests check the exported files against these
formats. Written answers that are not graded yet stop an export, unless you choose to count them as
zero, because students lose trust in marks that change later.

Source: Gradescope, "Autograder specifications" (results.json); Canvas, "How do I import grades in
the Gradebook?"; Moodle docs, "Grade import" (CSV); Blackboard Help, "Work offline with grade data";
nbgrader 0.9, plugins/export.py (columns) and api.py (Gradebook).
Left out: uploading. It needs credentials for each platform, which do not belong in this program.
"""

import csv
import io
import json
import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime, tzinfo
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.marking.late import LateError, describe_penalty, read_date
from k8sedu.homework.marking.manual_points import reasons
from k8sedu.homework.marking.results import (
    NO_DEADLINE,
    CheckResult,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports.disclosed import visible_part
from k8sedu.homework.submissions.students import ACCOUNTS, Directory, Student
from k8sedu.homework.tables.written_tables import escape_formula

ALL_OR_NONE = "counts only if all checks of the question pass"


class ExportError(K8sEduError, ValueError):
    """Results that cannot be exported to a platform."""


def expect_written_points(results: Iterable[Result], *, open_as_zero: bool) -> None:
    """Raise an ExportError if a written answer has no points yet, unless it may count as zero."""
    waiting = [result.student for result in results if result.open]
    if waiting and not open_as_zero:
        suffix = f" and {len(waiting) - 1} more" if len(waiting) > 1 else ""
        raise ExportError(
            f"answers of {waiting[0]}{suffix} are not graded yet; grade them first, or use"
            " --open-as-zero"
        )


def map_to_listed_ids(
    results: Iterable[Result], students: Sequence[Student], before: Iterable[Student] = ()
) -> dict[str, str]:
    """Map the graded students who are on a class list to their ids there. Without a list, all keep
    their ids.

    `before` is the class list used for grading. A later export of the list may have different
    columns, and therefore different ids. A row gets only one result, so that a namesake who has
    left the class cannot replace a student's grade.

    Raises:
        ExportError: two results fit a row equally well.
    """
    if not students:
        return {result.student: result.student for result in results}
    directory = Directory(students)
    earlier = {student.id: student for student in before}
    claims: dict[str, list[str]] = {}
    for name in (result.student for result in results):
        if student := directory.find(name) or directory.find_same_student(earlier.get(name)):
            claims.setdefault(student.id, []).append(name)
    return {
        _choose_claimant(student, claims[student.id], earlier): student.id
        for student in students
        if student.id in claims
    }


def _choose_claimant(student: Student, names: Sequence[str], earlier: Mapping[str, Student]) -> str:
    """Return the graded student who has the row's id, or else shares another id with it."""
    if student.id in names:
        return student.id
    ids = _collect_ids(student)
    sharing = [name for name in names if ids & _collect_ids(earlier.get(name, Student(name)))]
    best, *rivals = sharing or names
    if rivals:
        raise ExportError(
            f"the row of {student.id!r} fits both {best!r} and {rivals[0]!r}; pass a class list"
            " that has the ids with which they were graded"
        )
    return best


def _collect_ids(student: Student) -> set[str]:
    others = (
        f"{kind} {value}" if kind in ACCOUNTS else value for kind, value in student.others.items()
    )
    return {name.casefold() for name in (student.id, student.email, *others) if name}


def apply_later_deadlines(
    results: Iterable[Result], students: Iterable[Student], zone: tzinfo | None
) -> list[Result]:
    """Give students who have not handed in the deadline in a class list, if that is later. The list
    may be newer than the one with which they were graded.
    """
    dates = {student.id: student.due for student in students}
    updated = []
    for result in results:
        deadline = result.deadline
        if result.status == "missing" and result.due != NO_DEADLINE:
            with suppress(LateError):  # most students have no date of their own
                listed_deadline = read_date(dates.get(result.student, ""), zone)
                deadline = max(listed_deadline, deadline or listed_deadline)
        updated.append(result._replace(due=deadline.isoformat()) if deadline else result)
    return updated


def select_not_yet_due(results: Iterable[Result], now: datetime) -> list[Result]:
    """Return the students who have not handed in but still can. They should not get a zero before
    the deadline.
    """
    return [
        result
        for result in results
        if result.status == "missing"
        and not result.changes
        and (result.due == NO_DEADLINE or (result.deadline or now) > now)
    ]


def gradescope(result: Result) -> dict[str, Any]:
    """Return one student's `results.json`, with every check as a test. Hidden checks have no names.
    They become visible only when the marks are published, and so do the deductions that they cause,
    because students can submit again until then.
    """
    tests = [test for question in result.questions for test in _format_question_tests(question)]
    notes = "\n".join(_list_explanations(result))
    extra_data = {
        "assignment": result.assignment,
        "edition": result.edition,
        "sandboxed": result.sandboxed,
        "late": result.late.factor,
    }
    return {
        "score": result.points,
        "execution_time": round(result.duration_ms / 1000, 3),
        "output": notes,
        "visibility": "visible",
        "stdout_visibility": "hidden",
        "tests": tests,
        "extra_data": extra_data,
    }


def _format_question_tests(question: QuestionResult) -> Iterable[dict[str, Any]]:
    """Yield a question's tests. Visible checks show the points that they would earn alone, and one
    hidden test lists those that have lost them to a hidden check.
    """
    hidden_count = 0
    forfeited = []
    disclosed_checks = visible_part(question).checks
    for number, (check, disclosed) in enumerate(
        zip(question.checks, disclosed_checks, strict=True), 1
    ):
        if check.hidden:
            hidden_count += 1
            yield _format_check_test(question, check, number, f"hidden check {hidden_count}")
        else:
            yield _format_check_test(question, disclosed, number, check.label)
            if check.points < disclosed.points:
                forfeited.append(check)
    if forfeited:
        faults = dict.fromkeys(
            f"{check.label}: {check.fault or ALL_OR_NONE}" for check in forfeited
        )
        # The fault is never shown; it only makes the test count as failed.
        deduction = CheckResult("", hidden=True, points=0, max=0, fault="x")
        number = 1 + len(question.checks) + len(question.manual)
        test = _format_check_test(question, deduction, number, "points that do not count")
        yield test | {"output": ". ".join(faults)}
    for number, manual in enumerate(question.manual, 1 + len(question.checks)):
        yield _format_manual_test(question, manual, number)


def _format_manual_test(
    question: QuestionResult, answer: ManualResult, number: int
) -> dict[str, Any]:
    test = _start_test(question, number, answer.id, answer.points or 0)
    test["max_score"] = answer.max
    test["output"] = answer.comment
    test["visibility"] = "visible"
    test["tags"] = ["manual"]
    if answer.points is not None:
        test["status"] = "passed" if answer.points else "failed"
    return test


def _format_check_test(
    question: QuestionResult, check: CheckResult, number: int, name: str
) -> dict[str, Any]:
    hint = f"Hint: {check.hint}" if check.hint else ""
    test = _start_test(question, number, name, check.points)
    test["max_score"] = round(check.max, 4)
    test["status"] = "passed" if check.holds else "failed"
    test["output"] = "" if check.hidden else ". ".join(filter(None, (check.fault, hint)))
    test["visibility"] = "after_published" if check.hidden else "visible"
    test["tags"] = ["hidden"] if check.hidden else []
    return test


def _start_test(question: QuestionResult, number: int, name: str, points: float) -> dict[str, Any]:
    """Return the first fields of a test in Gradescope's format."""
    return {
        "name": f"{question.id}: {name}",
        "number": f"{question.id}.{number}",
        "score": round(points, 4),
    }


def canvas(results: Iterable[Result], students: Sequence[Student] = (), *, column: str = "") -> str:
    """Return the table that Canvas's gradebook imports: its five columns, a row with the possible
    points, then a row per student.

    `column` is the assignment's name in Canvas, with its number: "Raft (1234)". Without the number,
    Canvas creates a new assignment. If the class list is Canvas's own gradebook, the table has the
    ids that Canvas uses.
    """
    rows = list(results)
    directory = Directory(students)
    name = column or (rows[0].assignment if rows else "homework")
    table = [
        ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", name],
        ["    Points Possible", "", "", "", "", _format_number(_find_max_points(rows))],
    ]
    for result in rows:
        student = directory.find(result.student) or Student(result.student)
        ids = [student.others.get(key, "") for key in ("Canvas", "SIS User ID", "SIS Login ID")]
        # Without Canvas's own ids, try the student's id as both SIS ids.
        id_cells = ids if any(ids) else ["", student.id, student.id]
        table.append([student.name or student.id, *id_cells, "", _format_number(result.points)])
    return as_csv(table)


def moodle(results: Iterable[Result], students: Sequence[Student] = ()) -> str:
    """Return a table for Moodle's grade import: user name, email, ID number, grade and a comment.
    During the import, Moodle asks you to map the columns.
    """
    rows = list(results)
    directory = Directory(students)
    grade_header = (
        f"{rows[0].assignment} (max {_format_number(_find_max_points(rows))})" if rows else "grade"
    )
    has_numbers = any(student.others.get("number") for student in students)
    table = [
        ["username", "email", *(["idnumber"] if has_numbers else []), grade_header, "feedback"]
    ]
    for result in rows:
        student = directory.find(result.student) or Student(result.student)
        number = student.others.get("number", "")
        account = student.others.get("account") or (
            "" if student.id in (student.email, number) else student.id
        )
        table.append(
            [
                account,
                student.email,
                *([number] if has_numbers else []),
                _format_number(result.points),
                comment(result),
            ]
        )
    return as_csv(table)


def comment(result: Result) -> str:
    """Return the marks for each question, the graders' comments and other notes for the student, in
    one line.
    """
    return "; ".join([format_scores(result), *list_comments(result)])


def format_scores(result: Result) -> str:
    """Return the points for each question."""
    return ", ".join(
        f"{question.id}: {question.points:g}/{question.max:g}" for question in result.questions
    )


def list_comments(result: Result) -> list[str]:
    """Return the graders' comments on written answers, and the other notes for the student."""
    comments = (
        f"{answer.id}: {' '.join(answer.comment.split())}"
        for question in result.questions
        for answer in question.manual
        if answer.comment
    )
    return [*comments, *_list_explanations(result)]


def _list_explanations(result: Result) -> list[str]:
    """Return why the total is not the sum of the checks, and the notes for the student."""
    penalty = describe_penalty(result, result.language) if result.late.factor < 1 else ""
    return list(filter(None, (penalty, *reasons(result, result.language), *result.notes)))


def blackboard(
    results: Iterable[Result], students: Sequence[Student] = (), *, column: str = ""
) -> str:
    """Return the table that Blackboard's Grade Center imports: user names, and one column.

    `column` is its header as downloaded from Blackboard, with its number: "Raft [Total Pts: 60
    Score] |12345".
    """
    rows = list(results)
    directory = Directory(students)
    table = [["Username", column or (rows[0].assignment if rows else "homework")]]
    for result in rows:
        student = directory.find(result.student) or Student(result.student)
        table.append([student.others.get("account") or student.id, _format_number(result.points)])
    return as_csv(table)


NBGRADER = (
    "assignment",
    "duedate",
    "timestamp",
    "student_id",
    "last_name",
    "first_name",
    "email",
    "raw_score",
    "late_submission_penalty",
    "score",
    "max_score",
)
"""The columns in the table that `nbgrader export` writes."""


def name_in_nbgrader(store: Store) -> str:
    """Return nbgrader's name for the assignment, which is `ps1` for source/ps1/problem1.ipynb. It
    is empty if the graded notebook is not in such a folder.
    """
    inputs = (
        os.path.normpath(store.folder.resolve() / name) for name in store.rule.get("inputs", ())
    )
    for path in map(Path, (store.rule.get("source") or "", *inputs)):
        if path.name == f"{store.assignment}.ipynb" and path.parent.parent.name == "source":
            return path.parent.name
    return ""


def nbgrader(
    results: Iterable[Result], students: Sequence[Student] = (), *, due: str = "", name: str = ""
) -> str:
    """Return the table that `nbgrader export` writes, so that scripts that read it keep working.
    `name` is the assignment's name in nbgrader; by default, that of the notebook.
    """
    students_by_id = {student.id: student for student in students}
    table: list[list[Any]] = [list(NBGRADER)]
    for result in results:
        student = students_by_id.get(result.student, Student(result.student))
        first, _, last = student.name.rpartition(" ")
        raw = round(result.raw + result.extra, 2)
        scores = [raw, round(raw - result.points, 2), result.points, result.max]
        table.append(
            [
                name or result.assignment,
                due,
                result.submitted,
                result.student,
                last,
                first,
                student.email,
                *scores,
            ]
        )
    return as_csv(table)


def as_text(data: Any) -> str:
    """Convert data to JSON text for a file."""
    return json.dumps(data, ensure_ascii=False, indent=1) + "\n"


def _find_max_points(results: Sequence[Result]) -> float:
    return max((result.max for result in results), default=0)


def _format_number(value: float) -> str:
    return f"{value:g}"


def as_csv(rows: Iterable[Iterable[Any]], separator: str = ",") -> str:
    """Return the rows as CSV, without any cell that a spreadsheet would run as a formula."""
    text = io.StringIO()
    csv.writer(text, delimiter=separator, lineterminator="\n").writerows(
        [escape_formula(cell) for cell in row] for row in rows
    )
    return text.getvalue()

"""Read the platform's table that `k8sedu homework export` fills in, and compare it with the
grades.
"""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path

import click

from k8sedu.cli.homework.graded import claim_table, write_grades
from k8sedu.cli.output import outputs
from k8sedu.homework.record import platform_rows
from k8sedu.homework.record.deadlines import find_open_deadline
from k8sedu.homework.record.facts import Facts, PlatformRow
from k8sedu.homework.record.grades import derive_grades
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports import sheets
from k8sedu.homework.reports.sheets import Sheet
from k8sedu.homework.submissions.students import Directory, Student


def read_platform_table(
    platform: str, path: Path | None, class_list: Sequence[Student]
) -> Sheet | None:
    """Return the class list as this platform's table, or None if it is another kind of list."""
    sheet = sheets.read_sheet(path) if path else None
    if sheet and sheet.form == platform:
        return sheet
    if platform == "moodle" and any("Moodle" in student.others for student in class_list):
        raise click.ClickException(
            f"{path} lists Moodle's participants, but has no column of grades followed by their"
            " maximum; download the grading worksheet again, and pass it as --students"
        )
    return None


def record_platform_rows(
    grades: Path, store: Store, new_list: Sequence[Student], sheet: Sheet | None, column: str
) -> None:
    """Record the platform's rows if they settle or unsettle a grade or move the last deadline, so
    that all other commands know it, too. Otherwise, the export leaves the record as it is.
    """
    facts = store.facts
    if sheet and not new_list and not facts.select(PlatformRow, *facts.policy.students):
        # An earlier release has saved this table, and may have missed some of its dates.
        new_list = [student for student, _ in sheet.rows if student]
    students = _use_graded_ids(facts, new_list)
    rows = list(platform_rows.read_rows(students, facts.policy.late_rule))
    waiting = sheets.list_waiting_students(sheet, column or store.assignment) if sheet else []
    rows += [
        PlatformRow(student=student.id, has_work=True)
        for student in _use_graded_ids(facts, waiting)
    ]
    trial = Facts(facts.entries)
    platform_rows.record_rows(trial, rows, store.now)
    if len(trial.entries) == len(facts.entries) or _list_obstacles(trial) == _list_obstacles(facts):
        return
    with store.without_other_writers():
        outputs().updates(grades)
        path = claim_table(grades, store)
    with store.transaction() as facts:
        platform_rows.record_rows(facts, rows, store.now)
    write_grades(path, store, store.students())


def list_newcomers(
    store: Store, class_list: Sequence[Student], sheet: Sheet | None, column: str
) -> list[str]:
    """Return the students who have joined the class and submitted since it was graded."""
    facts = store.facts
    rows = platform_rows.read_rows(class_list, facts.policy.late_rule)
    waiting = sheets.list_waiting_students(sheet, column or store.assignment) if sheet else []
    senders = {row.student for row in rows if row.has_work} | {student.id for student in waiting}
    return sorted(senders - {student.id for _, student in _match_students(facts, class_list)})


def _use_graded_ids(facts: Facts, class_list: Sequence[Student]) -> list[Student]:
    return [student._replace(id=name) for name, student in _match_students(facts, class_list)]


def _match_students(facts: Facts, class_list: Sequence[Student]) -> Iterator[tuple[str, Student]]:
    """Yield the graded students of a class list, each with the id that they have in the record."""
    directory = Directory(class_list)
    for name in facts.policy.students:
        student = directory.find(name) or directory.find_same_student(facts.class_list.get(name))
        if student:
            yield name, student


def _list_obstacles(facts: Facts) -> list[object]:
    doubts = (grade.result.unsettled for grade in derive_grades(facts))
    return [*doubts, find_open_deadline(facts, datetime.now(UTC))]

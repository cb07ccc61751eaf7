"""Record what a platform's table says about each student, for `conflicts` to compare."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from k8sedu.homework.record.facts import Facts, LateRule, PlatformRow
from k8sedu.homework.record.late_rules import read_listed_deadline
from k8sedu.homework.record.moments import moment_of
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.submissions.times import UNKNOWN_ZONE, read_written

NO_SUBMISSION = "-"
"""What Moodle writes in place of a submission time."""


def read_rows(class_list: Iterable[Student], rule: LateRule) -> Iterator[PlatformRow]:
    """Yield the rows of a class list that say something about a submission or its deadline.

    Raises:
        LateError: a deadline cannot be read.
    """
    for student in class_list:
        row = PlatformRow(student=student.id)
        if student.due and not rule.is_off:
            row = replace(row, has_own_deadline=True, deadline=read_listed_deadline(student))
        if "Moodle" in student.others and student.submitted:
            time = read_written(student.submitted, UNKNOWN_ZONE)
            row = replace(
                row,
                is_worksheet=True,
                has_work=student.submitted != NO_SUBMISSION,
                submitted=moment_of(time) if time else None,
                group=student.group,
            )
        if row.is_worksheet or row.has_own_deadline:
            yield row


def record_rows(facts: Facts, rows: Iterable[PlatformRow], now: str) -> None:
    """Add the rows that have changed. Those of the saved class list come first, unless they are
    recorded already: an earlier release has saved only the list.
    """
    for row in read_rows(facts.policy.class_list, facts.policy.late_rule):
        if facts.latest(PlatformRow, row.student) is None:
            facts.add(row, at=now)
    for row in rows:
        if row != facts.latest(PlatformRow, row.student):
            facts.add(row, at=now)

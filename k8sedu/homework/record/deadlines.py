"""Find the last deadline of a class, until which the results of hidden checks are secret.

Left out: a student without any deadline, who would keep them secret forever.
"""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import NamedTuple

from k8sedu.homework.marking.unfinished import format_students
from k8sedu.homework.record.attempts import late_policy_for
from k8sedu.homework.record.facts import WHOLE_CLASS, Facts, PlatformRow
from k8sedu.homework.record.late_rules import read_listed_deadline
from k8sedu.homework.submissions.students import Student
from k8sedu.language import plural


class LastDeadline(NamedTuple):
    """The latest of the class's deadline and the students' own."""

    time: datetime
    students: tuple[str, ...]
    """The students who have it as their own deadline; empty if it is that of the class."""
    grace_minutes: int

    def __str__(self) -> str:
        owner = format_students(self.students) if self.students else "the class"
        grace = f", plus {plural(self.grace_minutes, 'minute')} of grace"
        return f"{owner} can submit until {self.time:%Y-%m-%d %H:%M}" + (
            grace if self.grace_minutes else ""
        )


def find_open_deadline(
    facts: Facts, now: datetime, newer_list: Iterable[Student] = ()
) -> LastDeadline | None:
    """Return the last deadline if a submission can still be on time. A class list that is newer
    than the record may have further extensions.

    Raises:
        LateError: a deadline in that list cannot be read.
    """
    rule = facts.policy.late_rule
    if rule.is_off:
        return None
    owners: dict[datetime, set[str]] = {}
    for student in (WHOLE_CLASS, *(facts.policy.students or facts.graded_students())):
        if time := late_policy_for(facts, student).due_for(student):
            owners.setdefault(time, set()).add(student)
        # `export` may have seen an extension in a newer table, which does not count yet.
        row = facts.latest(PlatformRow, student)
        if row and row.deadline and row.number > facts.policy.number:
            owners.setdefault(row.deadline.in_zone(rule.zone), set()).add(student)
    for listed in newer_list:
        if listed.due and (moment := read_listed_deadline(listed)):
            owners.setdefault(moment.in_zone(rule.zone), set()).add(listed.id)
    last = max(owners, default=None)
    if last is None or last + timedelta(minutes=rule.grace_minutes) <= now:
        return None
    students = () if WHOLE_CLASS in owners[last] else tuple(sorted(owners[last]))
    return LastDeadline(last, students, rule.grace_minutes)

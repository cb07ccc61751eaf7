"""List one submission for each sender of a download.

The record keeps all of them, although only one counts for a group. If the groups are corrected
later, no student's work is missing.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from types import MappingProxyType

from k8sedu.homework.submissions.folder_entries import Entry, FoundNotebook
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.roster import (
    Submission,
    choose_submission,
    has_answers,
    match_entries,
)
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.submissions.submitted_files import read_content

Groups = Mapping[str, tuple[str, ...]]


def list_by_sender(
    entries: Sequence[Entry],
    assignment: str,
    students: Sequence[Student],
    groups: Groups,
    *,
    earlier_groups: Groups = MappingProxyType({}),
) -> list[Submission]:
    """Return the latest submission of each student or group that has sent one. A file may still be
    named after one of the `earlier_groups`.
    """
    by_origin: dict[Origin, list[Submission]] = defaultdict(list)
    by_student = match_entries(entries, assignment, students, {**earlier_groups, **groups})
    for student in sorted(by_student):
        for submission in by_student[student]:
            by_origin[submission.sent_by].append(submission)
    teams = {student: members for members in groups.values() for student in members}
    by_team: dict[object, list[Submission]] = defaultdict(list)
    for origin, files in by_origin.items():
        submission = choose_submission(files[0].student, files, assignment)
        team = groups.get(origin.group) if origin.group else teams.get(origin.students[0])
        is_known = team and origin.is_certain
        by_team[team if is_known else origin].append(submission._replace(origin=origin))
    return [work for sent in by_team.values() for work in _select_work(sent, assignment)]


def _select_work(submissions: Sequence[Submission], assignment: str) -> Sequence[Submission]:
    """Leave out a member's photo or empty notebook, unless it is what counts for the group."""
    if len(submissions) == 1:
        return submissions
    submissions = _merge_copies(submissions)
    counted = choose_submission(submissions[0].student, submissions, assignment)
    work = []
    for submission in submissions:
        if submission.origin == counted.origin:
            work.append(counted)
        elif submission.path and has_answers(FoundNotebook(submission.path)):
            work.append(submission)
    return work or submissions


def _merge_copies(submissions: Sequence[Submission]) -> list[Submission]:
    """Treat a notebook that several members have sent at the same time as one submission."""
    by_content: dict[object, Submission] = {}
    for submission in submissions:
        origin = submission.sent_by
        content = read_content(submission.path) or submission.source
        key = (content, submission.submitted, origin.group)
        first = by_content.setdefault(key, submission)
        senders = tuple(dict.fromkeys([*first.sent_by.students, *origin.students]))
        by_content[key] = first._replace(origin=origin._replace(students=senders))
    return list(by_content.values())

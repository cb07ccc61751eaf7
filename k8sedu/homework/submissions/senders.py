"""List one submission for each attempt of each sender of a download.

The record keeps all of them, although only one counts for a group. If the groups are corrected
later, no student's work is missing.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from itertools import chain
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
from k8sedu.homework.submissions.wrong_files import IsWrong

type Groups = Mapping[str, tuple[str, ...]]


def list_by_sender(
    entries: Sequence[Entry],
    assignment: str,
    students: Sequence[Student],
    groups: Groups,
    *,
    is_wrong: IsWrong,
    earlier_groups: Groups = MappingProxyType({}),
) -> list[Submission]:
    """Return the attempts of each student or group, the one that counts last. A file may still be
    named after one of the `earlier_groups`.
    """
    by_origin: dict[Origin, list[Submission]] = defaultdict(list)
    entries = [_drop_wrong_notebooks(entry, is_wrong) for entry in entries]
    by_student = match_entries(entries, assignment, students, {**earlier_groups, **groups})
    for student in sorted(by_student):
        for submission in by_student[student]:
            by_origin[submission.sent_by].append(submission)
    teams = {student: members for members in groups.values() for student in members}
    by_team: dict[object, list[Submission]] = defaultdict(list)
    other_uploads = []
    for origin, files in by_origin.items():
        submission = choose_submission(files[0].student, files, assignment, is_wrong)
        other_uploads += _list_other_uploads(files, submission, assignment, is_wrong)
        team = groups.get(origin.group) if origin.group else teams.get(origin.students[0])
        is_known = team and origin.is_certain
        by_team[team if is_known else origin].append(submission._replace(origin=origin))
    work = [_select_work(sent, assignment, is_wrong) for sent in by_team.values()]
    return [*other_uploads, *chain.from_iterable(work)]


def _drop_wrong_notebooks(entry: Entry, is_wrong: IsWrong) -> Entry:
    """Leave out the wrong notebooks that are in one folder with the student's work."""
    if len(entry.notebooks) < 2:
        return entry
    work = [
        notebook for notebook in entry.notebooks if notebook.path and not is_wrong(notebook.path)
    ]
    return entry._replace(notebooks=tuple(work)) if work else entry


def _list_other_uploads(
    files: Sequence[Submission], chosen: Submission, assignment: str, is_wrong: IsWrong
) -> list[Submission]:
    """Return a notebook for each other attempt of one sender, oldest first. The record then has the
    same facts as if each attempt had come in its own download.
    """
    by_time = defaultdict(list)
    for file in files:
        if file.path and file.submitted and chosen.submitted not in (None, file.submitted):
            by_time[file.submitted].append(file)
    uploads = [
        choose_submission(chosen.student, by_time[time], assignment, is_wrong)
        for time in sorted(by_time)
    ]
    return [upload for upload in uploads if upload.path]


def _select_work(
    submissions: Sequence[Submission], assignment: str, is_wrong: IsWrong
) -> Sequence[Submission]:
    """Return what the members of a group have sent. Wrong files come first, so that without a time,
    they do not seem to be resubmissions.
    """
    if len(submissions) == 1:
        return submissions
    submissions = _merge_copies(submissions)
    counted = choose_submission(submissions[0].student, submissions, assignment, is_wrong)
    wrong_files = []
    work = []
    for submission in submissions:
        if submission.origin == counted.origin:
            work.append(counted)
        elif submission.path is None or is_wrong(submission.path):
            wrong_files.append(submission)
        elif has_answers(FoundNotebook(submission.path)):
            work.append(submission)
    return [*wrong_files, *work] if work else submissions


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

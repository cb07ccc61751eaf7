"""Read the files of a download, as tasks for the sandbox and as attempts for the record."""

import glob
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import NotebookError
from k8sedu.homework.marking.editions import load_kept
from k8sedu.homework.marking.input_files import resolve_from_results
from k8sedu.homework.marking.marking import Settings, Task
from k8sedu.homework.marking.refusals import Screen
from k8sedu.homework.record.facts import Attempt
from k8sedu.homework.record.intake import list_senders_attempts
from k8sedu.homework.record.membership import list_possible_senders
from k8sedu.homework.record.moments import moment_of
from k8sedu.homework.record.store import Store
from k8sedu.homework.remarks import Kind, Remark, as_remark, kind_of
from k8sedu.homework.submissions import notes, roster
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.roster import Submission
from k8sedu.homework.submissions.submitted_files import read_content

NO_FOLDER = "."
"""Recorded as the folder of submissions that a program has passed to `grade`."""


def task_of(assignment: Assignment, submission: Submission, settings: Settings) -> Task:
    """Return the task for one submission. Its files are read here, so workers do not need access to
    the disk.
    """
    content = None
    fault = submission.fault
    file = "notebook"
    remarks = submission.remarks
    if submission.path is not None:
        file = submission.uploaded or submission.path.name
        remarks = (*remarks, *_flag_changed_files(assignment, submission))
        try:
            content = companion_files.read(
                submission.path, others=_list_added_files(assignment, submission)
            )
        except companion_files.FilesError as error:
            content = nb.read_bytes(submission.path)
            remarks = (*remarks, Remark(str(error), Kind.UNUSED_FILE))
        except (NotebookError, OSError) as error:
            fault = str(error)
    return Task(
        assignment_name=f"{assignment.name}.ipynb",
        assignment=assignment.notebook.content,
        student=submission.student,
        content=content,
        fault=fault,
        file=file,
        submitted=submission.submitted,
        settings=settings,
        owner=submission.owner,
        remarks=remarks,
    )


def _list_added_files(assignment: Assignment, submission: Submission) -> dict[str, Path]:
    """Return the files that a student handed in beside the notebook, without the assignment's own,
    which every worker has.
    """
    if submission.path is None or (submission.source and not submission.source.is_dir()):
        return {}
    return companion_files.find_added_files(
        submission.path.parent, companion_files.files_of(assignment.notebook)
    )


def _flag_changed_files(assignment: Assignment, submission: Submission) -> Iterator[Remark]:
    """Report the student's own versions of released files, which the assignment's replace."""
    if submission.path is None or submission.source == submission.path:
        return
    for name, released in companion_files.files_of(assignment.notebook).items():
        content = read_content(submission.path.parent / name)
        if content and content.splitlines() != released.splitlines():
            text = f"the submitted {name} differs from the assignment's, which was used instead"
            yield Remark(text, Kind.DIFFERS_AT_HOME)


def store_submissions(
    store: Store, screen: Screen, submissions: Iterable[Submission], folder: str
) -> list[Attempt]:
    """Store the bytes of the submissions, and return one attempt for each sender and time."""
    attempts: dict[tuple[Origin, datetime | None], Attempt] = {}
    for submission in submissions:
        origin = submission.sent_by
        upload = (origin, submission.submitted)
        if kind_of(submission.fault) is Kind.NOT_SUBMITTED or upload in attempts:
            continue
        task = task_of(screen.assignment, submission, Settings())
        digest = store.add_file(task.content or b"")
        submission_time = moment_of(task.submitted) if task.submitted else None
        attempts[upload] = Attempt(
            student=submission.sender or submission.student,
            origin=origin,
            digest=digest,
            fault=as_remark(task.fault),
            damage="" if task.content is None else screen.find_refusal(task.content, task.file),
            submitted=submission_time,
            folder=folder,
            file=task.file,
            platform_name=submission.sent,
            owner=task.owner,
            remarks=tuple(map(as_remark, task.remarks)),
        )
    return list(attempts.values())


def find_ungraded_notebooks(store: Store) -> dict[str, Path]:
    """Return the students who have a new notebook in a folder that was graded earlier, as after
    `nbgrader collect --update`, or in one that `collect` has made beside the table. Each comes with
    that folder.
    """
    facts = store.facts
    names = {attempt.folder for attempt in facts.entries if isinstance(attempt, Attempt)}
    graded = [resolve_from_results(store, name) for name in sorted(names - {"", NO_FOLDER})]
    folders: dict[str, Path] = {}
    for folder in dict.fromkeys([*graded, *_list_collected_folders(store)]):
        with suppress(K8sEduError, OSError):  # a download may be deleted once it is recorded
            students = _list_new_senders(store, folder)
            # A folder that was never graded may be that of another class.
            known = [name for name in students if folder in graded or name in facts.policy.students]
            folders |= dict.fromkeys(known, folder)
    return folders


def _list_collected_folders(store: Store) -> list[Path]:
    if not store.facts.holds_doubts:
        return []
    folders = (path.parent for path in sorted(store.folder.parent.glob(f"*/{notes.FILE}")))
    return [folder for folder in folders if any(folder.glob(f"*/{glob.escape(store.assignment)}"))]


def _list_new_senders(store: Store, folder: Path) -> list[str]:
    facts = store.facts
    policy = facts.policy
    submissions = roster.match_submissions(
        roster.entries(folder),
        assignment=policy.assignment,
        students=list_possible_senders(facts, policy.class_list, policy.former_ids),
        groups=policy.groups,
    )
    assignment, _ = load_kept(store, ())
    students = []
    for submission in submissions:
        # By now, the folder may have the submissions for the next assignment.
        if submission.path and submission.owner.assignment == policy.assignment:
            digest = nb.digest_of(task_of(assignment, submission, Settings()).content or b"")
            recorded = facts.attempts_of(submission.student)
            recorded += list_senders_attempts(facts, submission.sent_by)
            if all(attempt.digest != digest for attempt in recorded):
                students.append(submission.student)
    return students

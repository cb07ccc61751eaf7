"""Find the submissions in a folder, and the student of each one.

A folder has one entry per student: `ada.ipynb`, `ada/raft.ipynb`, nbgrader's `ada/raft/raft.ipynb`,
or the names used in downloads from Canvas, Moodle, Blackboard, Brightspace and Gradescope
(`platforms`), or a name such as `20260001-张三` or `raft-ada` (`file_names`). Anything else in it
(a photo, a link, a second notebook) is reported, and does not stop grading.

A notebook names its owner (`list_owners`). File names only show who *handed it in*, and only if the
class has such a student.

The submission time comes from the platform: from the file name, its metadata, or nbgrader's
`ada/raft/timestamp.txt`. A `timestamp.txt` elsewhere may be the student's own, and a file's
modification time is that of the download; neither counts.

Left out: archives, which `collect` unpacks.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, tzinfo
from pathlib import Path
from typing import Any, NamedTuple
from unicodedata import normalize

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import NotebookError
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.submissions import notes
from k8sedu.homework.submissions.matching import SenderMatcher
from k8sedu.homework.submissions.owners import Owner, read_owner
from k8sedu.homework.submissions.platforms import METADATA, Sender, gradescope, sender
from k8sedu.homework.submissions.students import (
    EVERYONE,
    RosterError,
    Student,
    check_student_id,
    file_name,
    restore_leading_zeros,
)
from k8sedu.homework.submissions.submitted_files import (
    find_exports,
    is_export,
    name_first_files,
    read_content,
    read_nbgrader_time,
    read_small_text,
)
from k8sedu.homework.submissions.times import attach_zone, read_written

__all__ = [
    "EVERYONE",
    "Entry",
    "RosterError",
    "Student",
    "Submission",
    "entries",
    "check_student_id",
    "match_submissions",
    "submissions",
]

NOTEBOOKS = (".ipynb", ".ipynb.txt", ".ipynb.json")
"""The extensions of a notebook's file name. Browsers and mail programs may add a second
extension.
"""
DEPTH = 3
"""Number of folder levels below the student's own that are searched for a notebook, because
archives add folders.
"""
NOTHING = Remark("nothing was submitted", Kind.NOT_SUBMITTED)
UNLISTED = "is not in the class list"
UNLISTED_MESSAGE = f"{{!r}} {UNLISTED}, expected the folder or file of a listed student"
GROUP_HINT = "; if this is a group, name its students with --groups"
ANONYMOUS = "; Canvas hides the names in an anonymous assignment: show them, and download again"
DOUBT = " could be "
NAMESAKES_MESSAGE = (
    f"{{!r}}{DOUBT}{{}}, expected the platform's own class list, which distinguishes them, or a"
    " folder named after one student's id"
)
UNSETTLED = f"{{!r}}{DOUBT}{{}} or someone else; rename it to the id of its student"
LATE_NOTE = "late.txt"
"""The file that `collect` adds to a late notebook if the platform does not say how late it was."""
LATE = Remark(
    "Canvas marks it as late, but not how late, so nothing is deducted; look up the time on its"
    " page, and pass it with `grade --handed-in`",
    Kind.LATE_WITHOUT_TIME,
)
DRAFT = Remark(
    "Moodle lists it as a draft, which the student has not submitted; it is graded like the others",
    Kind.DRAFT,
)


def __getattr__(name: str) -> Any:
    """Load `read_roster` and its table readers only if there is a class list."""
    if name == "read_roster":
        from k8sedu.homework.submissions.class_list import read_roster

        return read_roster
    raise AttributeError(name)


class Submission(NamedTuple):
    """The submission of one student: a file, or a message that says why there is none."""

    student: str
    path: Path | None
    fault: str = ""
    submitted: datetime | None = None
    owner: Owner = Owner()
    """The owner named in the notebook."""
    remarks: tuple[str, ...] = ()
    """Notes for the grader."""
    source: Path | None = None
    """The file or folder that the student handed in."""
    sent: str = ""
    """The submission's name on the learning platform."""
    group: tuple[str, ...] = ()
    """All students in the group that shares the submission, if the student belongs to a group."""
    sender: str = ""
    """The member of the group who sent it."""


class FoundNotebook(NamedTuple):
    """A notebook found in a student's submission."""

    path: Path | None
    owner: Owner = Owner()
    submitted: datetime | None = None


class Entry(NamedTuple):
    """One file or folder in the folder of a class, with its sender and its notebooks."""

    name: str
    sender: Sender
    notebooks: tuple[FoundNotebook, ...] = ()
    fault: str = ""
    is_surely_sent: bool = True
    """False if the file may have been put there for another reason. Everything in a platform's
    download was submitted.
    """
    source: Path | None = None
    sent: str = ""


def submissions(
    folder: Path, *, assignment: str, students: tuple[Student, ...] = (), zone: tzinfo | None = None
) -> list[Submission]:
    """Return all submissions in a folder, sorted by student. With a class list, this includes
    students who did not hand in anything.

    Raises:
        RosterError: the folder does not exist.
    """
    all_entries = entries(folder, zone=zone)
    return match_submissions(
        all_entries,
        assignment=assignment,
        students=restore_leading_zeros(
            students, (owner.student for owner in list_owners(all_entries))
        ),
    )


def find_submission_in(folder: Path, *, assignment: str, student: str) -> Submission:
    """Return the submission in a student's own folder."""
    entry = next(
        _read_entry(folder, Sender((student,)), None),
        Entry(folder.name, Sender((student,)), fault=NOTHING),
    )
    entry, notebook = _choose_notebook(entry, assignment)
    path, owner, submitted = notebook or FoundNotebook(None)
    return Submission(
        student,
        path=None if entry.fault else path,
        fault=entry.fault,
        submitted=submitted,
        owner=owner,
    )


# -- the files -------------------------------------------------------------------------------------


def entries(folder: Path, *, zone: tzinfo | None = None) -> list[Entry]:
    """Return the entries in a folder of submissions. A time without a time zone is in the time zone
    `zone`, or by default in that of this machine.

    Raises:
        RosterError: the folder does not exist.
    """
    if not folder.is_dir():
        raise RosterError(
            f"{folder} is not a folder; pass a folder that has one notebook or subfolder per"
            " student"
        )
    gradescope_senders = gradescope(read_small_text(folder / METADATA))
    platform_names = notes.read(folder).sent
    all_entries = []
    for path in sorted(folder.iterdir()):
        # Canvas removes everything from a name without Latin letters, so it may start with "_".
        is_sent = not path.name.startswith("_") or bool(sender(_strip_extension(path)).platform)
        if is_sent and not path.name.startswith("."):
            senders = gradescope_senders.get(path.name) or (
                sender(normalize("NFC", _strip_extension(path))),
            )
            platform_name = platform_names.get(path.name) or (
                path.name if senders[0].platform else ""
            )
            all_entries += [
                entry._replace(source=path, sent=platform_name)
                for submitter in senders
                for entry in _read_entry(path, submitter, zone)
            ]
    attempts_with_files = {
        (entry.sender.names, entry.sender.submitted) for entry in all_entries if entry.sender.file
    }
    return [
        entry
        for entry in all_entries
        if not _is_receipt(entry)
        or (entry.sender.names, entry.sender.submitted) not in attempts_with_files
    ]


def _is_receipt(entry: Entry) -> bool:
    """Return True if this is the text that Blackboard adds to the files of an attempt."""
    return entry.sender.platform == "Blackboard" and not entry.sender.file


def _strip_extension(path: Path) -> str:
    """Return a file name without its extension. A folder has no extension, and a notebook may have
    two.
    """
    if path.is_dir() and path.suffix != ".ipynb":
        return path.name
    extension = next(
        (extension for extension in NOTEBOOKS if path.name.lower().endswith(extension)), path.suffix
    )
    return path.name[: len(path.name) - len(extension)]


def _read_entry(path: Path, submitter: Sender, zone: tzinfo | None) -> Iterator[Entry]:
    """Yield the one entry for a notebook, a folder, or a file that cannot be graded."""
    name = normalize("NFC", _strip_extension(path))
    submitted = attach_zone(submitter.submitted, zone) if submitter.submitted else None
    if (_is_notebook(path) or is_export(path)) and (path.is_symlink() or not path.is_dir()):
        yield Entry(name, submitter, (FoundNotebook(path, read_owner(path), submitted),))
    elif path.is_symlink():
        yield Entry(
            name,
            submitter,
            fault=f"{path.name} is a symbolic link, expected the student's own folder or notebook",
        )
    elif path.is_dir():
        paths = list(_find_notebooks(path, DEPTH)) or find_exports(path)
        notebooks = tuple(
            FoundNotebook(
                notebook,
                read_owner(notebook),
                submitted or read_nbgrader_time(path, notebook, submitter, zone),
            )
            for notebook in paths
        )
        is_late = submitter.is_late or any(
            (notebook.parent / LATE_NOTE).is_file() for notebook in paths
        )
        fault = ""
        if not notebooks:
            fault = f"{path.name} contains {name_first_files(path)}, expected a notebook (.ipynb)"
        yield Entry(name, submitter._replace(is_late=is_late), notebooks, fault)
    else:
        from k8sedu.homework.submissions import archives  # rarely needed

        is_archive = archives.is_archive(path)
        advice = (
            "`k8sedu homework collect` unpacks it"
            if is_archive and archives.can_unpack(path)
            else "ask the student for the notebook itself"
        )
        fault = f"{path.name} was submitted, expected a notebook (.ipynb); {advice}"
        yield Entry(
            name, submitter, fault=fault, is_surely_sent=is_archive or bool(submitter.platform)
        )


def list_owners(all_entries: Iterable[Entry]) -> list[Owner]:
    """Return the owners named in the notebooks of a folder."""
    return [notebook.owner for entry in all_entries for notebook in entry.notebooks]


def _is_notebook(path: Path) -> bool:
    return path.name.lower().endswith(NOTEBOOKS)


def _find_notebooks(folder: Path, depth: int) -> Iterator[Path]:
    """Return the notebooks in a student's folder, the top level first, without the copies that
    Jupyter and macOS create.
    """
    children = [
        path for path in sorted(folder.iterdir()) if not path.name.startswith((".", "__MACOSX"))
    ]
    yield from (path for path in children if _is_notebook(path) and not path.is_dir())
    for path in children:
        if depth and path.is_dir() and not path.is_symlink():
            yield from _find_notebooks(path, depth - 1)


# -- the students ----------------------------------------------------------------------------------


def match_submissions(
    all_entries: Sequence[Entry],
    *,
    assignment: str,
    students: Sequence[Student] = (),
    groups: Mapping[str, tuple[str, ...]] | None = None,
) -> list[Submission]:
    """Return the submissions by student. With a class list, this includes students who did not hand
    in anything. A submission from any student of a group counts for the whole group.
    """
    by_student = group_by_student(
        all_entries, assignment=assignment, students=students, groups=groups
    )
    return [
        _choose_submission(student, attempts, assignment)
        for student, attempts in sorted(by_student.items())
    ]


def group_by_student(
    all_entries: Sequence[Entry],
    *,
    assignment: str,
    students: Sequence[Student] = (),
    groups: Mapping[str, tuple[str, ...]] | None = None,
) -> dict[str, list[Submission]]:
    """Return student → everything they sent, including students on the class list who did not send
    anything.
    """
    with_notebooks = [_choose_notebook(entry, assignment) for entry in all_entries]
    matcher = SenderMatcher(
        ((entry.sender, notebook.owner) for entry, notebook in with_notebooks if notebook),
        students,
        groups or {},
        assignment,
    )
    by_student: dict[str, list[Submission]] = {student.id: [] for student in students}
    students_by_source: dict[str, set[str]] = defaultdict(set)
    student_by_names: dict[tuple[str, ...], str] = {}
    ambiguity_faults: dict[str, str] = {}
    # Notebooks come first, because they identify the student of the text next to them.
    for entry, notebook in sorted(with_notebooks, key=lambda pair: pair[1] is None):
        path, owner, submitted = notebook or FoundNotebook(None)
        mates = (
            [other.sender for other in all_entries if other.source == entry.source]
            if entry.sender.platform == "Gradescope"
            else ()
        )
        student, remarks = matcher.student(entry.sender, owner, mates)
        if entry.sender.platform:
            student = student if notebook else student_by_names.get(entry.sender.names, student)
            student_by_names.setdefault(entry.sender.names, student)
        # A stray file counts only if its name is that of a student on the class list.
        if entry.is_surely_sent or (student and students):
            name = student or file_name(entry.sender.called)
            if student:
                fault = entry.fault
            elif candidates := matcher.list_possible_senders(entry.sender):
                fault = _explain_ambiguous_sender(name, candidates, entry.sender)
                ambiguity_faults |= dict.fromkeys(candidates, fault)
            else:
                fault = _explain_unlisted_sender(name, entry.sender, is_grouped=bool(groups))
            late = (LATE,) if entry.sender.is_late and submitted is None else ()
            notes = (*remarks, *late, *_note_ignored_notebooks(entry, notebook, assignment))
            submission = Submission(
                student=name,
                path=None if fault else path,
                fault=fault,
                submitted=submitted,
                owner=owner,
                remarks=notes,
                source=entry.source,
                sent=entry.sent,
            )
            by_student.setdefault(name, []).append(submission)
            students_by_source[str(entry.source)].add(name)
    for name, fault in ambiguity_faults.items():  # one of these students may have sent something
        by_student[name] = by_student[name] or [Submission(name, None, fault)]
    # Gradescope lists several senders for one folder, which makes them a group.
    joint_senders = [tuple(sorted(names)) for names in students_by_source.values()]
    return share_within_groups(by_student, [*(groups or {}).values(), *joint_senders])


def _explain_ambiguous_sender(name: str, students: Sequence[str], submitter: Sender) -> str:
    """Return the message for a submission that may belong to any of these students."""
    has_accounts = submitter.platform != "Brightspace" and bool(submitter.platform)
    template = NAMESAKES_MESSAGE if has_accounts else UNSETTLED
    return Remark(template.format(name, " or ".join(students)), Kind.UNKNOWN_SENDER)


def _explain_unlisted_sender(name: str, submitter: Sender, *, is_grouped: bool) -> str:
    """Return why no student on the class list has this submission, and what to do."""
    message = UNLISTED_MESSAGE.format(name)
    if submitter.names[0].startswith("Canvas anon_"):
        message += ANONYMOUS
    elif submitter.platform and not is_grouped:
        message += GROUP_HINT
    return Remark(message, Kind.UNKNOWN_SENDER)


def share_within_groups(
    by_student: dict[str, list[Submission]], groups: Iterable[tuple[str, ...]]
) -> dict[str, list[Submission]]:
    """Give all students of a group the submissions of each member. The same notebook counts
    once.
    """
    for members in groups:
        if len(members) > 1:
            by_digest = {
                nb.digest_of(read_content(submission.path)) or str(submission.source): submission
                for member in members
                for submission in by_student.get(member, ())
            }
            group_submissions = [
                submission._replace(group=members, sender=submission.sender or submission.student)
                for submission in by_digest.values()
            ]
            by_student |= {
                student: [submission._replace(student=student) for submission in group_submissions]
                for student in members
            }
    return by_student


def add_platform_times(
    submissions: Iterable[Submission], students: Iterable[Student], zone: tzinfo | None
) -> list[Submission]:
    """Add what only the platform's export knows: missing submission times, and drafts."""
    students_by_id = {student.id: student for student in students}
    timed = []
    for submission in submissions:
        student = students_by_id.get(submission.student)
        if student is None or submission.path is None:
            timed.append(submission)
            continue
        submitted = submission.submitted or read_written(student.submitted, zone)
        remarks = (*submission.remarks, DRAFT) if student.is_draft else submission.remarks
        timed.append(submission._replace(submitted=submitted, remarks=remarks))
    return timed


def add_manual_times(
    submissions: Iterable[Submission], times: Mapping[str, datetime]
) -> list[Submission]:
    """Add submission times that the grader has looked up."""
    timed = []
    for submission in submissions:
        members = (submission.student, *submission.group) if submission.path else ()
        submitted = next((times[student] for student in members if student in times), None)
        remarks = tuple(
            remark for remark in submission.remarks if kind_of(remark) is not Kind.LATE_WITHOUT_TIME
        )
        timed.append(
            submission._replace(submitted=submitted, remarks=remarks) if submitted else submission
        )
    return timed


def _choose_notebook(entry: Entry, assignment: str) -> tuple[Entry, FoundNotebook | None]:
    """Choose this assignment's notebook in a student's folder by its metadata, by its answers, or
    otherwise by its name.
    """
    candidates = list(entry.notebooks)
    if len(candidates) > 1:
        for criterion in (_belongs_to, _has_answers, _is_named_after):
            # A criterion that no notebook meets is ignored.
            candidates = [
                notebook for notebook in candidates if criterion(notebook, assignment)
            ] or candidates
    if len(candidates) < 2:
        return entry, next(iter(candidates), None)
    names = (
        notebook.path.relative_to(entry.source) if entry.source else notebook.path.name
        for notebook in candidates[:3]
        if notebook.path
    )
    problem = f"{entry.name} contains {len(candidates)} notebooks ({', '.join(map(str, names))})"
    return entry._replace(fault=f"{problem}, expected one called {assignment}.ipynb"), None


def _belongs_to(notebook: FoundNotebook, assignment: str) -> bool:
    return notebook.owner.assignment == assignment


def _has_answers(notebook: FoundNotebook, _: str = "") -> bool:
    """Return True if the student has written an answer in the notebook. Some students also hand in
    the empty notebook.
    """
    try:
        answers = (
            [cell.source for cell in nb.read(notebook.path).cells if cell.solution]
            if notebook.path
            else []
        )
    except (NotebookError, OSError):
        return False
    stub_line = nb.CODE_STUB.splitlines()[1]
    return not answers or any(
        stub_line not in text and text.strip() != nb.TEXT_STUB for text in answers
    )


def _note_ignored_notebooks(
    entry: Entry, chosen: FoundNotebook | None, assignment: str
) -> tuple[str, ...]:
    """Return a note on the student's other notebooks for the same assignment, which do not
    count.
    """
    if chosen is None or len(entry.notebooks) < 2:
        return ()
    chosen_digest = nb.digest_of(read_content(chosen.path))
    ignored = [
        notebook
        for notebook in entry.notebooks
        if _belongs_to(notebook, assignment)
        and nb.digest_of(read_content(notebook.path)) != chosen_digest
        and _has_answers(notebook)
    ]
    names = ", ".join(notebook.path.name for notebook in ignored if notebook.path)
    if not names or not chosen.path:
        return ()
    note = (
        f"{chosen.path.name} counts, not {names}, which also belongs to {assignment!r};"
        " remove the one that should not count"
    )
    return (note,)


def _is_named_after(notebook: FoundNotebook, assignment: str) -> bool:
    return notebook.path is not None and assignment in (
        _strip_extension(notebook.path),
        notebook.path.parent.name,
    )


def _choose_submission(student: str, attempts: Sequence[Submission], assignment: str) -> Submission:
    """Choose the submission that counts from everything that one student sent: the assignment, not
    a picture or a draft, and the latest of several attempts.
    """
    if not attempts:
        return Submission(student, None, NOTHING)
    candidates = [attempt for attempt in attempts if attempt.path] or attempts[:1]
    candidates = [
        attempt for attempt in candidates if attempt.owner.assignment == assignment
    ] or candidates
    if len(candidates) == 1:
        return candidates[0]
    times = [attempt.submitted for attempt in candidates if attempt.submitted]
    if len(times) == len(candidates) and len(set(times)) > 1:
        latest = [attempt for attempt in candidates if attempt.submitted == max(times)]
        last = _choose_submission(student, latest, assignment)
        remark = f"{len(set(times))} attempts were submitted; the latest counts"
        return last._replace(remarks=(*last.remarks, remark))
    candidates = [
        attempt for attempt in candidates if _has_answers(FoundNotebook(attempt.path))
    ] or candidates
    digests = {nb.digest_of(read_content(attempt.path)) for attempt in candidates}
    if len(digests) == 1:  # the same file twice, or only one file with answers
        return candidates[0]
    names = ", ".join(str(attempt.path.name) for attempt in candidates[:3] if attempt.path)
    return Submission(
        student,
        None,
        f"{student!r} has submitted twice ({names}), expected one notebook or folder per student",
    )

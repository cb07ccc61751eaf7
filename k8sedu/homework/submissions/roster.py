"""Find the submissions in a folder, and the student of each one.

A folder has one entry per student: `ada.ipynb`, `ada/raft.ipynb`, nbgrader's `ada/raft/raft.ipynb`,
or the names used in downloads from Canvas, Moodle, Blackboard, Brightspace and Gradescope
(`platforms`), or a name such as `20260001-张三` or `raft-ada` (`file_names`). Anything else in it
(a photo, a link, a second notebook) is reported, and does not stop grading.

A notebook names its owner (`owners`). File names only show who *handed it in*, and only if the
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
from k8sedu.homework.assignment.exported import is_script
from k8sedu.homework.assignment.notebook import NotebookError
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.submissions import notes
from k8sedu.homework.submissions.matching import Class
from k8sedu.homework.submissions.owners import Owner, read_owner
from k8sedu.homework.submissions.platforms import METADATA, Sender, gradescope, sender
from k8sedu.homework.submissions.students import (
    EVERYONE,
    RosterError,
    Student,
    file_name,
    known_student,
    with_zeros,
)
from k8sedu.homework.submissions.times import placed, read_stamp, read_written

__all__ = [
    "EVERYONE",
    "Entry",
    "RosterError",
    "Student",
    "Submission",
    "entries",
    "known_student",
    "matched",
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
STRANGER = f"{{!r}} {UNLISTED}, expected the folder or file of a listed student"
A_GROUP = "; if this is a group, name its students with --groups"
ANONYMOUS = "; Canvas hides the names in an anonymous assignment: show them, and download again"
DOUBT = " could be "
TWINS = (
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


class Found(NamedTuple):
    """A notebook found in a student's submission."""

    path: Path | None
    owner: Owner = Owner()
    submitted: datetime | None = None


class Entry(NamedTuple):
    """One file or folder in the folder of a class, with its sender and its notebooks."""

    name: str
    sender: Sender
    notebooks: tuple[Found, ...] = ()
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
    return matched(
        all_entries,
        assignment=assignment,
        students=with_zeros(students, (owner.student for owner in owners(all_entries))),
    )


def in_folder(folder: Path, *, assignment: str, student: str) -> Submission:
    """Return the submission in a student's own folder."""
    entry = next(
        _entry(folder, Sender((student,)), None),
        Entry(folder.name, Sender((student,)), fault=NOTHING),
    )
    entry, notebook = _chosen(entry, assignment)
    path, owner, submitted = notebook or Found(None)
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
    noted = gradescope(_small_text(folder / METADATA))
    names = notes.read(folder).sent
    all_entries = []
    for path in sorted(folder.iterdir()):
        # Canvas removes everything from a name without Latin letters, so it may start with "_".
        is_sent = not path.name.startswith("_") or bool(sender(_stem(path)).platform)
        if is_sent and not path.name.startswith("."):
            by = noted.get(path.name) or (sender(normalize("NFC", _stem(path))),)
            sent = names.get(path.name) or (path.name if by[0].platform else "")
            all_entries += [
                entry._replace(source=path, sent=sent)
                for owner in by
                for entry in _entry(path, owner, zone)
            ]
    files = {
        (entry.sender.names, entry.sender.submitted) for entry in all_entries if entry.sender.file
    }
    return [
        entry
        for entry in all_entries
        if not _is_receipt(entry) or (entry.sender.names, entry.sender.submitted) not in files
    ]


def _is_receipt(entry: Entry) -> bool:
    """Return True if this is the text that Blackboard adds to the files of an attempt."""
    return entry.sender.platform == "Blackboard" and not entry.sender.file


def _stem(path: Path) -> str:
    """Return a file name without its extension. A folder has no extension, and a notebook may have
    two.
    """
    if path.is_dir() and path.suffix != ".ipynb":
        return path.name
    ending = next(
        (ending for ending in NOTEBOOKS if path.name.lower().endswith(ending)), path.suffix
    )
    return path.name[: len(path.name) - len(ending)]


def _entry(path: Path, by: Sender, zone: tzinfo | None) -> Iterator[Entry]:
    name = normalize("NFC", _stem(path))
    when = placed(by.submitted, zone) if by.submitted else None
    if (_is_notebook(path) or _is_export(path)) and (path.is_symlink() or not path.is_dir()):
        yield Entry(name, by, (Found(path, read_owner(path), when),))
    elif path.is_symlink():
        yield Entry(
            name,
            by,
            fault=f"{path.name} is a symbolic link, expected the student's own folder or notebook",
        )
    elif path.is_dir():
        paths = list(_inside(path, DEPTH)) or _exports(path)
        inner = tuple(
            Found(notebook, read_owner(notebook), when or _stamp(path, notebook, by, zone))
            for notebook in paths
        )
        is_late = by.is_late or any((notebook.parent / LATE_NOTE).is_file() for notebook in paths)
        fault = ""
        if not inner:
            fault = f"{path.name} contains {_lying(path)}, expected a notebook (.ipynb)"
        yield Entry(name, by._replace(is_late=is_late), inner, fault)
    else:
        from k8sedu.homework.submissions import archives  # rarely needed

        is_packed = archives.is_archive(path)
        advice = (
            "`k8sedu homework collect` unpacks it"
            if is_packed and archives.opens(path)
            else "ask the student for the notebook itself"
        )
        fault = f"{path.name} was submitted, expected a notebook (.ipynb); {advice}"
        yield Entry(name, by, fault=fault, is_surely_sent=is_packed or bool(by.platform))


def _lying(folder: Path) -> str:
    """Return the names of the first files in a folder that contains no notebook."""
    names = sorted(path.name for path in folder.rglob("[!.]*") if path.is_file())
    return ", ".join(names[:3]) or "nothing"


def owners(found: Iterable[Entry]) -> list[Owner]:
    """Return the owners named in the notebooks of a folder."""
    return [notebook.owner for entry in found for notebook in entry.notebooks]


def _is_notebook(path: Path) -> bool:
    return path.name.lower().endswith(NOTEBOOKS)


def _is_export(path: Path) -> bool:
    """Return True if the file is a notebook that was exported as a program."""
    return path.suffix == ".py" and not path.is_symlink() and is_script(_small_text(path))


def _exports(place: Path) -> list[Path]:
    return [path for path in sorted(place.glob("*.py")) if _is_export(path)]


def _inside(place: Path, depth: int) -> Iterator[Path]:
    """Return the notebooks in a student's folder, the top level first, without the copies that
    Jupyter and macOS create.
    """
    lying = [
        path for path in sorted(place.iterdir()) if not path.name.startswith((".", "__MACOSX"))
    ]
    yield from (path for path in lying if _is_notebook(path) and not path.is_dir())
    for path in lying:
        if depth and path.is_dir() and not path.is_symlink():
            yield from _inside(path, depth - 1)


def _stamp(entry: Path, notebook: Path, by: Sender, zone: tzinfo | None) -> datetime | None:
    """Return the time that nbgrader writes into `ada/raft/`, even if the student had handed in a
    file with that name. Platforms write no such file, and in a repository it is the student's.
    """
    is_students = bool(by.platform) or (entry / ".git").exists()
    is_nbgraders = notebook.parent.parent == entry and not is_students
    return (
        read_stamp(_small_text(notebook.parent / "timestamp.txt"), zone) if is_nbgraders else None
    )


def _small_text(path: Path) -> str:
    try:
        return nb.read_bytes(path).decode("utf-8-sig", "replace")
    except (NotebookError, OSError):
        return ""


# -- the students ----------------------------------------------------------------------------------


def matched(
    found: Sequence[Entry],
    *,
    assignment: str,
    students: Sequence[Student] = (),
    groups: Mapping[str, tuple[str, ...]] | None = None,
) -> list[Submission]:
    """Return the submissions by student. With a class list, this includes students who did not hand
    in anything. A submission from any student of a group counts for the whole group.
    """
    sent = sent_by(found, assignment=assignment, students=students, groups=groups)
    return [_one(student, several, assignment) for student, several in sorted(sent.items())]


def sent_by(
    found: Sequence[Entry],
    *,
    assignment: str,
    students: Sequence[Student] = (),
    groups: Mapping[str, tuple[str, ...]] | None = None,
) -> dict[str, list[Submission]]:
    """Return student → everything they sent, including students on the class list who did not send
    anything.
    """
    sent = [_chosen(entry, assignment) for entry in found]
    people = Class(
        ((entry.sender, notebook.owner) for entry, notebook in sent if notebook),
        students,
        groups or {},
        assignment,
    )
    by_student: dict[str, list[Submission]] = {student.id: [] for student in students}
    together: dict[str, set[str]] = defaultdict(set)
    known: dict[tuple[str, ...], str] = {}
    doubts: dict[str, str] = {}
    # Notebooks come first, because they identify the student of the text next to them.
    for entry, notebook in sorted(sent, key=lambda pair: pair[1] is None):
        path, owner, submitted = notebook or Found(None)
        mates = (
            [other.sender for other in found if other.source == entry.source]
            if entry.sender.platform == "Gradescope"
            else ()
        )
        student, remarks = people.student(entry.sender, owner, mates)
        if entry.sender.platform:
            student = student if notebook else known.get(entry.sender.names, student)
            known.setdefault(entry.sender.names, student)
        if entry.is_surely_sent or (student and students):
            name = student or file_name(entry.sender.called)
            if student:
                fault = entry.fault
            elif twins := people.twins(entry.sender):
                fault = _doubt(name, twins, entry.sender)
                doubts |= dict.fromkeys(twins, fault)
            else:
                fault = _stranger(name, entry.sender, is_grouped=bool(groups))
            late = (LATE,) if entry.sender.is_late and submitted is None else ()
            notes = (*remarks, *late, *_passed_over(entry, notebook, assignment))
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
            together[str(entry.source)].add(name)
    for name, fault in doubts.items():  # one of these students may have sent something
        by_student[name] = by_student[name] or [Submission(name, None, fault)]
    joint_senders = [tuple(sorted(names)) for names in together.values()]
    return shared(by_student, [*(groups or {}).values(), *joint_senders])


def _doubt(name: str, students: Sequence[str], by: Sender) -> str:
    """Return the message for a submission that may belong to any of these students."""
    has_accounts = by.platform != "Brightspace" and bool(by.platform)
    template = TWINS if has_accounts else UNSETTLED
    return Remark(template.format(name, " or ".join(students)), Kind.UNKNOWN_SENDER)


def _stranger(name: str, by: Sender, *, is_grouped: bool) -> str:
    """Return why no student on the class list has this submission, and what to do."""
    message = STRANGER.format(name)
    if by.names[0].startswith("Canvas anon_"):
        message += ANONYMOUS
    elif by.platform and not is_grouped:
        message += A_GROUP
    return Remark(message, Kind.UNKNOWN_SENDER)


def shared(
    by_student: dict[str, list[Submission]], groups: Iterable[tuple[str, ...]]
) -> dict[str, list[Submission]]:
    """Give all students of a group the submissions of each member. The same notebook counts
    once.
    """
    for members in groups:
        if len(members) > 1:
            all_sent = {
                nb.digest_of(_content(submission.path)) or str(submission.source): submission
                for member in members
                for submission in by_student.get(member, ())
            }
            mine = [
                submission._replace(group=members, sender=submission.sender or submission.student)
                for submission in all_sent.values()
            ]
            by_student |= {
                student: [submission._replace(student=student) for submission in mine]
                for student in members
            }
    return by_student


def _content(path: Path | None) -> bytes:
    try:
        return nb.read_bytes(path) if path else b""
    except (NotebookError, OSError):
        return b""


def with_times(
    submissions: Iterable[Submission], students: Iterable[Student], zone: tzinfo | None
) -> list[Submission]:
    """Add what only the platform's export knows: missing submission times, and drafts."""
    listed = {student.id: student for student in students}
    timed = []
    for submission in submissions:
        student = listed.get(submission.student)
        if student is None or submission.path is None:
            timed.append(submission)
            continue
        when = submission.submitted or read_written(student.submitted, zone)
        remarks = (*submission.remarks, DRAFT) if student.is_draft else submission.remarks
        timed.append(submission._replace(submitted=when, remarks=remarks))
    return timed


def came(submissions: Iterable[Submission], times: Mapping[str, datetime]) -> list[Submission]:
    """Add submission times that the grader has looked up."""
    timed = []
    for submission in submissions:
        members = (submission.student, *submission.group) if submission.path else ()
        when = next((times[student] for student in members if student in times), None)
        remarks = tuple(
            remark for remark in submission.remarks if kind_of(remark) is not Kind.LATE_WITHOUT_TIME
        )
        timed.append(submission._replace(submitted=when, remarks=remarks) if when else submission)
    return timed


def _chosen(entry: Entry, assignment: str) -> tuple[Entry, Found | None]:
    """Choose this assignment's notebook in a student's folder by its metadata, by its answers, or
    otherwise by its name.
    """
    wanted = list(entry.notebooks)
    if len(wanted) > 1:
        for is_meant in (_says, _is_begun, _is_called):
            # A criterion that no notebook meets is ignored.
            wanted = [notebook for notebook in wanted if is_meant(notebook, assignment)] or wanted
    if len(wanted) < 2:
        return entry, next(iter(wanted), None)
    names = (
        notebook.path.relative_to(entry.source) if entry.source else notebook.path.name
        for notebook in wanted[:3]
        if notebook.path
    )
    met = f"{entry.name} contains {len(wanted)} notebooks ({', '.join(map(str, names))})"
    return entry._replace(fault=f"{met}, expected one called {assignment}.ipynb"), None


def _says(one: Found, assignment: str) -> bool:
    return one.owner.assignment == assignment


def _is_begun(one: Found, _: str = "") -> bool:
    """Return True if the student has written an answer in the notebook. Some students also hand in
    the empty notebook.
    """
    try:
        answers = (
            [cell.source for cell in nb.read(one.path).cells if cell.solution] if one.path else []
        )
    except (NotebookError, OSError):
        return False
    stub_line = nb.CODE_STUB.splitlines()[1]
    return not answers or any(
        stub_line not in text and text.strip() != nb.TEXT_STUB for text in answers
    )


def _passed_over(entry: Entry, chosen: Found | None, assignment: str) -> tuple[str, ...]:
    """Return a note on the student's other notebooks for the same assignment, which do not
    count.
    """
    if chosen is None or len(entry.notebooks) < 2:
        return ()
    mine = nb.digest_of(_content(chosen.path))
    others = [
        notebook
        for notebook in entry.notebooks
        if _says(notebook, assignment)
        and nb.digest_of(_content(notebook.path)) != mine
        and _is_begun(notebook)
    ]
    names = ", ".join(notebook.path.name for notebook in others if notebook.path)
    if not names or not chosen.path:
        return ()
    note = (
        f"{chosen.path.name} counts, not {names}, which also belongs to {assignment!r};"
        " remove the one that should not count"
    )
    return (note,)


def _is_called(one: Found, assignment: str) -> bool:
    return one.path is not None and assignment in (_stem(one.path), one.path.parent.name)


def _one(student: str, several: Sequence[Submission], assignment: str) -> Submission:
    """Choose the submission that counts from everything that one student sent: the assignment, not
    a picture or a draft, and the latest of several attempts.
    """
    if not several:
        return Submission(student, None, NOTHING)
    real = [notebook for notebook in several if notebook.path] or several[:1]
    real = [notebook for notebook in real if notebook.owner.assignment == assignment] or real
    if len(real) == 1:
        return real[0]
    times = [notebook.submitted for notebook in real if notebook.submitted]
    if len(times) == len(real) and len(set(times)) > 1:
        latest = [notebook for notebook in real if notebook.submitted == max(times)]
        last = _one(student, latest, assignment)
        remark = f"{len(set(times))} attempts were submitted; the latest counts"
        return last._replace(remarks=(*last.remarks, remark))
    real = [notebook for notebook in real if _is_begun(Found(notebook.path))] or real
    digests = {nb.digest_of(_content(notebook.path)) for notebook in real}
    if len(digests) == 1:  # the same file twice, or only one file with answers
        return real[0]
    names = ", ".join(str(notebook.path.name) for notebook in real[:3] if notebook.path)
    return Submission(
        student,
        None,
        f"{student!r} has submitted twice ({names}), expected one notebook or folder per student",
    )

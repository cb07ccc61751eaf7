"""Find the submissions in a folder, and the student of each one.

A folder has one entry per student: `ada.ipynb`, `ada/raft.ipynb`, nbgrader's `ada/raft/raft.ipynb`,
or the names used in downloads from Canvas, Moodle, Blackboard, Brightspace and Gradescope
(`platforms`), or a name such as `20260001-张三` or `raft-ada` (`file_names`). Anything else in it
(a photo, a link, a second notebook) is reported, and does not stop grading.

A notebook names its owner (`list_owners`). File names only show who *handed it in*, and only if the
class has such a student.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, tzinfo
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.submissions.folder_entries import (
    Entry,
    FoundNotebook,
    entries,
    list_owners,
    name_upload,
    read_entry,
    strip_extension,
)
from k8sedu.homework.submissions.matching import SenderMatcher
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.other_files import note_other_files
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.platforms import Sender, sender
from k8sedu.homework.submissions.students import (
    EVERYONE,
    RosterError,
    Student,
    check_student_id,
    file_name,
    restore_leading_zeros,
)
from k8sedu.homework.submissions.submitted_files import (
    read_content,
)
from k8sedu.homework.submissions.times import read_written
from k8sedu.homework.submissions.wrong_files import IsWrong, looks_wrong

__all__ = [
    "EVERYONE",
    "Entry",
    "RosterError",
    "Student",
    "Submission",
    "entries",
    "check_student_id",
    "list_owners",
    "match_submissions",
    "submissions",
]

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
    origin: Origin | None = None
    """Who sent it, unless that is this student or this member alone."""
    uploaded: str = ""
    """The student's own name for the notebook."""

    @property
    def sent_by(self) -> Origin:
        """Return who sent it."""
        return self.origin or Origin((self.sender or self.student,))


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
        read_entry(folder, Sender((student,)), None),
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
        choose_submission(student, attempts, assignment)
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
    by_student = match_entries(all_entries, assignment, students, groups or {})
    teams = [submission.group for sent in by_student.values() for submission in sent]
    return share_within_groups(by_student, [*(groups or {}).values(), *dict.fromkeys(teams)])


def match_entries(
    all_entries: Sequence[Entry],
    assignment: str,
    students: Sequence[Student],
    groups: Mapping[str, tuple[str, ...]],
) -> dict[str, list[Submission]]:
    """Return student → the entries under their name, before a group shares them. An entry under a
    group's name goes to one of its members.
    """
    with_notebooks = [_choose_notebook(entry, assignment) for entry in all_entries]
    matcher = SenderMatcher(
        ((entry.sender, notebook.owner) for entry, notebook in with_notebooks if notebook),
        students,
        groups,
        assignment,
    )
    by_student: dict[str, list[Submission]] = {student.id: [] for student in students}
    student_by_names: dict[tuple[str, ...], str] = {}
    ambiguity_faults: dict[str, str] = {}
    # Notebooks come first, because they identify the student of the text next to them.
    for entry, notebook in sorted(with_notebooks, key=lambda pair: pair[1] is None):
        path, owner, submitted = notebook or FoundNotebook(None)
        mates = _list_joint_senders(entry, all_entries)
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
            if entry.remarks:
                notes += entry.remarks.get(nb.digest_of(read_content(path)), ())
            submission = Submission(
                student=name,
                path=None if fault else path,
                fault=fault,
                submitted=submitted,
                owner=owner,
                remarks=notes,
                source=entry.source,
                sent=entry.sent,
                uploaded=name_upload(entry, path) if path else "",
                origin=_find_origin(entry, matcher),
            )
            by_student.setdefault(name, []).append(submission)
    for name, fault in ambiguity_faults.items():  # one of these students may have sent something
        by_student[name] = by_student[name] or [Submission(name, None, fault)]
    with_remarks = {
        student: [_note_other_files(submission, sent) for submission in sent]
        for student, sent in by_student.items()
    }
    return _group_joint_senders(with_remarks)


def _note_other_files(submission: Submission, sent: Sequence[Submission]) -> Submission:
    """Add a flag if other files of the same attempt may have answers, unless `collect` has."""
    if submission.path is None or Kind.OTHER_FILES in map(kind_of, submission.remarks):
        return submission
    # A file without a notebook has no time of its own, but its name may have one.
    time = sender(submission.sent.rpartition(".")[0]).submitted
    files = [
        other.source
        for other in sent
        if other.source and not other.path and sender(other.source.stem).submitted == time
    ]
    flags = note_other_files(
        submission.path, files, is_in_own_folder=submission.source != submission.path
    )
    return submission._replace(remarks=(*submission.remarks, *flags))


def _list_joint_senders(entry: Entry, all_entries: Sequence[Entry]) -> list[Sender]:
    """Return everyone who has submitted together with an entry's sender."""
    if entry.origin:
        return [other.sender for other in all_entries if other.origin == entry.origin]
    if entry.sender.platform == "Gradescope":
        return [other.sender for other in all_entries if other.source == entry.source]
    return []


def _find_origin(entry: Entry, matcher: SenderMatcher) -> Origin | None:
    if entry.origin is None:
        return matcher.find_sending_group(entry.sender)
    # `collect` may have had a class list with other ids.
    students = {name: matcher.people.find(name) for name in entry.origin.students}
    return entry.origin.rename_students(
        {name: student.id for name, student in students.items() if student}
    )


def _group_joint_senders(by_student: dict[str, list[Submission]]) -> dict[str, list[Submission]]:
    """Gradescope lists several senders for one folder, which makes them a group with the
    folder's name. Its members can be changed in Gradescope later.
    """
    students_by_source: dict[Path | None, set[str]] = defaultdict(set)
    for student, sent in by_student.items():
        for submission in sent:
            students_by_source[submission.source].add(student)

    def add_group(submission: Submission) -> Submission:
        team = tuple(sorted(students_by_source[submission.source]))
        if submission.source is None or len(team) < 2:
            return submission
        return submission._replace(group=team, origin=Origin(team, submission.source.name))

    return {student: list(map(add_group, sent)) for student, sent in by_student.items()}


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
        student = students_by_id.get(submission.sender or submission.student)
        if student is None or submission.path is None:
            timed.append(submission)
            continue
        submitted = submission.submitted or read_written(student.submitted, zone)
        remarks = (*submission.remarks, DRAFT) if student.is_draft else submission.remarks
        timed.append(submission._replace(submitted=submitted, remarks=remarks))
    return timed


def _choose_notebook(entry: Entry, assignment: str) -> tuple[Entry, FoundNotebook | None]:
    """Choose this assignment's notebook in a student's folder by its answers, by its metadata, or
    otherwise by its name.
    """
    candidates = list(entry.notebooks)
    if len(candidates) > 1:
        for criterion in (_may_belong_to, has_answers, _belongs_to, _is_named_after):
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


def _may_belong_to(notebook: FoundNotebook, assignment: str) -> bool:
    return notebook.owner.assignment in ("", assignment)


def _belongs_to(notebook: FoundNotebook, assignment: str) -> bool:
    return notebook.owner.assignment == assignment


def has_answers(notebook: FoundNotebook, _: str = "") -> bool:
    """Return True if the student has written an answer in the notebook. Some students also hand in
    the empty notebook.
    """
    if notebook.path is None or looks_wrong(notebook.path):
        return False
    answers = [cell.source for cell in nb.read(notebook.path).cells if cell.solution]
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
        and has_answers(notebook)
    ]
    names = ", ".join(notebook.path.name for notebook in ignored if notebook.path)
    if not names or not chosen.path:
        return ()
    note = (
        f"{chosen.path.name} counts, not {names}, which also belongs to {assignment!r};"
        " to choose another, grade it from a folder of its own"
    )
    return (Remark(note, Kind.UNUSED_FILE),)


def _is_named_after(notebook: FoundNotebook, assignment: str) -> bool:
    return notebook.path is not None and assignment in (
        strip_extension(notebook.path),
        notebook.path.parent.name,
    )


def choose_submission(
    student: str, attempts: Sequence[Submission], assignment: str, is_wrong: IsWrong = looks_wrong
) -> Submission:
    """Choose the submission that counts from everything that one student sent: the assignment, not
    a picture or a wrong file, and the latest of several attempts.
    """
    if not attempts:
        return Submission(student, None, NOTHING)
    candidates = [attempt for attempt in attempts if attempt.path] or attempts[:1]
    if len(candidates) > 1:
        candidates = [
            attempt for attempt in candidates if attempt.path and not is_wrong(attempt.path)
        ] or candidates
    candidates = [
        attempt for attempt in candidates if attempt.owner.assignment == assignment
    ] or candidates
    if len(candidates) == 1:
        return candidates[0]
    times = [attempt.submitted for attempt in candidates if attempt.submitted]
    if len(times) == len(candidates) and len(set(times)) > 1:
        latest = [attempt for attempt in candidates if attempt.submitted == max(times)]
        last = choose_submission(student, latest, assignment, is_wrong)
        remark = Remark(f"{len(set(times))} attempts were submitted; the latest counts", Kind.NOTE)
        return last._replace(remarks=(*last.remarks, remark))
    candidates = [
        attempt for attempt in candidates if has_answers(FoundNotebook(attempt.path))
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

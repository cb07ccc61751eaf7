"""Sort a platform's download into a folder per student: `ada/raft/raft.ipynb`, with `timestamp.txt`
if the platform provides the submission time.

This is the layout of nbgrader's `submitted`, so both programs can grade it. If a submission is not
a single notebook, its files are stored unchanged, for a person to sort.

Left out: fetching the download, which needs different credentials for every platform.
"""

import re
import shutil
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, tzinfo
from functools import partial
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import NotebookError
from k8sedu.homework.remarks import Kind, as_remark, kind_of
from k8sedu.homework.submissions import notes
from k8sedu.homework.submissions.archives import unpack, unpack_inner
from k8sedu.homework.submissions.folder_entries import LATE_NOTE, is_auxiliary
from k8sedu.homework.submissions.notes import Notes
from k8sedu.homework.submissions.origins import name_team
from k8sedu.homework.submissions.owners import read_owner
from k8sedu.homework.submissions.platforms import sender
from k8sedu.homework.submissions.roster import (
    LATE,
    Submission,
    add_platform_times,
    entries,
    group_by_student,
    list_owners,
    match_submissions,
)
from k8sedu.homework.submissions.senders import list_by_sender
from k8sedu.homework.submissions.students import (
    RosterError,
    Student,
    label_student,
    place_name,
    restore_leading_zeros,
)
from k8sedu.homework.submissions.submitted_files import read_content
from k8sedu.homework.submissions.times import UNKNOWN_ZONE, stamp
from k8sedu.homework.submissions.wrong_files import looks_wrong
from k8sedu.host.files import write_whole
from k8sedu.language import plural
from k8sedu.outputs.private import fill_private_folder
from k8sedu.text.spelling import fold_word

DOWNLOAD_FLAGS = (Kind.UNUSED_FILE, Kind.OTHER_FILES, Kind.UNKNOWN_SENDER, Kind.POSSIBLE_GROUP)
"""The flags that `grade` cannot find out again from the sorted folders."""


class Collected(NamedTuple):
    """The submissions found in a platform's download."""

    assignment: str
    submissions: tuple[Submission, ...]

    def summarize(self, students: Sequence[Student] = ()) -> Iterator[str]:
        """Return a summary: the number of students who handed in, and those who are missing,
        unknown or duplicate, or who handed in another student's notebook.
        """
        missing = [
            label_student(submission.student, students)
            for submission in self.submissions
            if kind_of(submission.fault) is Kind.NOT_SUBMITTED
        ]
        unknown = [
            submission
            for submission in self.submissions
            if kind_of(submission.fault) is Kind.UNKNOWN_SENDER
        ]
        count = len(self.submissions) - len(missing) - len(unknown)
        yield (f"{plural(count, 'student has', 'students have')} submitted {self.assignment}")
        if missing:
            yield f"{plural(len(missing), 'is', 'are')} missing: {', '.join(missing)}"
        for submission in self.submissions:
            sentences = submission.remarks
            if submission.fault and kind_of(submission.fault) is not Kind.NOT_SUBMITTED:
                sentences = (submission.fault, *sentences)
            for sentence in sentences:
                prefix = "note on" if kind_of(sentence) is Kind.NOTE else "look at"
                yield f"{prefix} {label_student(submission.student, students)}: {sentence}"


def collect(
    download: Path,
    output: Path,
    *,
    assignment: str = "",
    students: Sequence[Student] = (),
    zone: tzinfo | None = None,
    groups: Mapping[str, tuple[str, ...]] | None = None,
    listed_groups: Mapping[str, tuple[str, ...]] | None = None,
) -> Collected:
    """Create one folder per student from a platform's ZIP archive, or from a folder with its
    unpacked files.

    The output folder appears only when it is complete. If you interrupt the command, it leaves no
    folder behind, and you can run it again. Without a zone, `grade` decides the time zone of each
    time. The groups of the class list are used if the download contains their names.

    Raises:
        ArchiveError: the download cannot be unpacked.
        RosterError: the output folder is not empty.
    """
    if output.is_dir() and any(output.iterdir()):
        raise RosterError(
            f"{output} already contains files; choose an empty folder, such as -o"
            f" {_find_unused_path(output)}"
        )
    grouped_at = datetime.now(UTC).isoformat() if groups else ""
    with TemporaryDirectory(prefix="k8sedu-") as scratch_folder:
        download_entries = entries(
            _unpack_download(download, Path(scratch_folder)), zone=zone or UNKNOWN_ZONE
        )
        senders = {fold_word(entry.sender.called) for entry in download_entries}
        groups = groups or {
            name: members
            for name, members in (listed_groups or {}).items()
            if fold_word(name) in senders
        }
        names = Counter(
            owner.assignment for owner in list_owners(download_entries) if owner.assignment
        )
        name = assignment or next(
            (most_common for most_common, _ in names.most_common(1)), "homework"
        )
        class_list = restore_leading_zeros(
            students, (owner.student for owner in list_owners(download_entries))
        )
        files_by_student = group_by_student(
            download_entries, assignment=name, students=class_list, groups=groups
        )
        submissions = add_platform_times(
            match_submissions(
                download_entries, assignment=name, students=class_list, groups=groups
            ),
            class_list,
            zone or UNKNOWN_ZONE,
        )
        all_work = list_by_sender(
            download_entries, name, class_list, groups, is_wrong=partial(_may_be_wrong, name)
        )
        all_work = add_platform_times(all_work, class_list, zone or UNKNOWN_ZONE)
        with fill_private_folder(output) as staging_folder:
            for subfolder, contents in _arrange_folders(submissions, all_work):
                folder = staging_folder / subfolder
                for submission in contents:
                    place = folder / place_name(submission.student) / name
                    _store_submission(submission, files_by_student[submission.student], place)
                folder_notes = _build_notes(contents, groups, zone)
                notes.write(folder, folder_notes._replace(grouped_at=grouped_at))
    return Collected(name, tuple(submissions))


def _may_be_wrong(assignment: str, path: Path) -> bool:
    """Return True if only the grader can tell whether a notebook is the student's work."""
    return read_owner(path).assignment != assignment or looks_wrong(path)


def _find_unused_path(output: Path) -> Path:
    """Return a path that does not exist yet."""
    candidates = (output.with_name(f"{output.name}-{number}") for number in count(2))
    return next(path for path in candidates if not path.exists())


def _arrange_folders(
    submissions: Sequence[Submission], all_work: Sequence[Submission]
) -> Iterator[tuple[Path, Sequence[Submission]]]:
    """Yield the main folder with the submissions that count, and then a subfolder for each notebook
    that another member of a group has sent, or that belongs to another attempt.
    """
    yield Path(), submissions
    counted = {submission.student: submission for submission in submissions if submission.path}
    numbers = count(1)
    for work in all_work:
        rival = counted.get(work.student)
        if (
            work.path
            and rival
            and (work.sent_by, work.submitted) != (rival.sent_by, rival.submitted)
        ):
            yield Path(notes.SUPERSEDED, str(next(numbers))), [work]


def _build_notes(
    submissions: Sequence[Submission], groups: Mapping[str, tuple[str, ...]], zone: tzinfo | None
) -> Notes:
    platform_names = {}
    origins = {}
    remarks = {}
    all_groups = dict(groups)
    for submission in submissions:
        if flags := [flag for flag in submission.remarks if kind_of(flag) in DOWNLOAD_FLAGS]:
            digest = nb.digest_of(read_content(submission.path))
            remarks[place_name(submission.student)] = {digest: tuple(map(as_remark, flags))}
        if submission.sent:
            platform_names[submission.student] = _restore_platform_name(submission)
        if submission.group or submission.origin:
            origins[place_name(submission.student)] = submission.sent_by
        if submission.group and submission.group not in groups.values():
            all_groups[submission.sent_by.group or name_team(submission.group)] = submission.group
    uploads = {
        place_name(submission.student): submission.uploaded
        for submission in submissions
        if submission.path
    }
    return Notes(
        platform_names, all_groups, str(zone or ""), origins, remarks=remarks, uploads=uploads
    )


def _restore_platform_name(submission: Submission) -> str:
    """Return the platform's name for a submission. Canvas does not send folders, so a folder was
    originally an archive.
    """
    is_archive = (
        submission.source is not None
        and submission.source.is_dir()
        and sender(submission.sent).platform == "Canvas"
    )
    return (
        f"{submission.sent}.zip"
        if is_archive and not submission.sent.endswith(" (unpacked)")
        else submission.sent
    )


def _unpack_download(download: Path, scratch_folder: Path) -> Path:
    """Return the folder that contains the submissions. Some archives wrap everything in an extra
    folder.
    """
    folder = scratch_folder
    if download.is_dir():
        folder = scratch_folder / "download"  # `copytree` would open the private folder itself
        shutil.copytree(download, folder, symlinks=True)
        unpack_inner(folder)
    else:
        unpack(download, scratch_folder)
    while (
        len(inner := _list_visible_files(folder)) == 1
        and inner[0].is_dir()
        and _holds_a_class(inner[0])
    ):
        folder = inner[0]
    return folder


def _list_visible_files(folder: Path) -> list[Path]:
    return [path for path in folder.iterdir() if not is_auxiliary(path)]


def _holds_a_class(folder: Path) -> bool:
    """Return True if a folder contains files from several students, not just one."""
    paths = _list_visible_files(folder)
    if sender(folder.name).platform:  # the platform has named the folder after one student
        return False
    if any(path.is_dir() or sender(path.stem).platform for path in paths):
        return True
    return len(set(map(_read_owner_id, paths))) > 1


def _read_owner_id(path: Path) -> str:
    return read_owner(path).student


def _store_submission(
    submission: Submission, sent_files: Sequence[Submission], folder: Path
) -> None:
    """Store a student's notebook, and the files that it uses. If there is not exactly one notebook,
    store all files for a person to sort.
    """
    if submission.path is None:
        for source in dict.fromkeys(file.source for file in sent_files if file.source):
            folder.mkdir(parents=True, exist_ok=True)
            _copy_file_or_folder(source, folder / source.name)
        return
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(submission.path, folder / f"{folder.name}.ipynb", follow_symlinks=False)
    with suppress(NotebookError):  # `grade` reports the problem
        files = companion_files.read(
            submission.path, others=_find_extra_files(submission, sent_files)
        )
        companion_files.write(companion_files.files_of(nb.parse(files)), folder)
    if Kind.LATE_WITHOUT_TIME in map(kind_of, submission.remarks):
        write_whole(folder / LATE_NOTE, f"{LATE}\n")
    if submission.submitted:
        write_whole(folder / "timestamp.txt", f"{stamp(submission.submitted)}\n")


def _find_extra_files(submission: Submission, sent_files: Sequence[Submission]) -> dict[str, Path]:
    """Return the other files that a student handed in, by the student's own names. Canvas adds a
    number to the name if it is not the first attempt.
    """
    if submission.path and submission.source != submission.path:
        return companion_files.list_candidate_files(submission.path.parent)
    paths = [file.source for file in sent_files if file.source and file.source.is_file()]
    paths.sort(key=lambda path: str(sender(path.stem).submitted or ""))  # the latest attempt counts
    files = {f"{sender(path.stem).file or path.stem}{path.suffix}": path for path in paths}
    # Offer `data-2.csv` as `data.csv`, too, unless there is a file with that name.
    return {re.sub(r"-\d+(?=\.\w+$)", "", name): path for name, path in files.items()} | files


def _copy_file_or_folder(source: Path, target: Path) -> None:
    if source.is_dir() and not source.is_symlink():
        shutil.copytree(source, target, symlinks=True, dirs_exist_ok=True)
    else:
        shutil.copyfile(source, target, follow_symlinks=False)

"""Write feedback for a whole class into one archive, with file names that Canvas or Moodle matches
to the students. Moodle can also distribute the notebooks this way.

    Canvas:     lovelaceada_12345_678901_raft.ipynb
                (the submission's own name)
    Moodle:     Ada Lovelace_12345_assignsubmission_file/feedback.html
                (the student's folder, and any file in it)

If students submit in groups, Moodle reads the number as the id of a group. Only its download has
these ids. A participant's number in their place could deliver the file to another group.

Canvas shows the feedback file under the name of the submission, regardless of its type. So the
feedback for Canvas is a notebook, or an archive with a page if the student submitted an archive.

Source: instructure/canvas-lms, app/models/abstract_assignment.rb
(infer_comment_context_from_filename); Moodle, mod/assign/feedback/file/importziplib.php.
Left out: Blackboard and Gradescope, which do not accept such an archive.
"""

import io
import re
import zipfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from types import MappingProxyType
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.marking.groups import one_per_group
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports import feedback
from k8sedu.homework.submissions.matching import is_moodle_folder_of
from k8sedu.homework.submissions.students import Directory, Student
from k8sedu.outputs.private import write_private

_CANVAS = re.compile(r".*_(?:\d+|anon_[^_]+)_\d+_.+\.(?:ipynb(?:\.txt|\.json)?|zip)", re.IGNORECASE)
_MOODLE = re.compile(r"(.*?)(?:_(\d+))?_assignsubmission_.+")
"""Both match `Result.sent`, a submission's name on the platform, as in the examples above. Nothing
may be left of a student's name: Canvas removes all but Latin letters and digits.
"""
GROUP_IDS = (
    "students submit in groups, so Moodle delivers files by group id, and only its download has"
    " these ids"
)


class SendingError(K8sEduError, ValueError):
    """Feedback that the platform cannot match to its students."""


class Sent(NamedTuple):
    """The students included in an archive of feedback, and those left out."""

    names: dict[str, str]
    """Student → name of the student's file in the archive."""
    left_out: tuple[str, ...]


def name_feedback_files(
    platform: str,
    results: Sequence[Result],
    students: Sequence[Student] = (),
    *,
    has_groups: bool = False,
) -> Sent:
    """Return the name of each student's file. `has_groups` is True if the class list has groups.

    Raises:
        SendingError: no submission came from that platform.
    """
    directory = Directory(students)
    by_group = platform == "moodle" and _is_by_group(results, directory, has_groups=has_groups)
    if platform == "canvas" or by_group:
        # The whole group gets one file, which must not show why one member's points were changed.
        results = one_per_group(sorted(results, key=lambda result: len(result.changes)))
    if platform == "canvas":
        files = (result.sent if _CANVAS.fullmatch(result.sent) else "" for result in results)
    else:
        files = (_format_moodle_path(result, directory, by_group=by_group) for result in results)
    names = {result.student: file for result, file in zip(results, files, strict=True) if file}
    if by_group and not names:
        raise SendingError(
            f"{GROUP_IDS}, but no submission has one; grade what `homework collect` takes from that"
            " download, or write the pages without --for"
        )
    if not names:
        advice = (
            f"expected submissions that `homework collect` took from {platform.title()}'s download"
        )
        raise SendingError(f"no submission comes from {platform.title()}, {advice}")
    submitters = (result.student for result in results if result.status != "missing")
    return Sent(names, left_out=tuple(student for student in submitters if student not in names))


def _is_by_group(results: Sequence[Result], directory: Directory, *, has_groups: bool) -> bool:
    """Return True if Moodle expects group ids. A teacher can also form groups for an assignment
    that Moodle knows as an individual one, so the folders of the download decide.
    """
    from_moodle = [result for result in results if _MOODLE.fullmatch(result.sent)]
    if not from_moodle:
        return has_groups and any(result.status != "missing" for result in results)
    return any(
        (has_groups or result.group) and not _is_personal(result, directory)
        for result in from_moodle
    )


def _is_personal(result: Result, directory: Directory) -> bool:
    """Return True if a submission's folder has the name and number of one of its students."""
    ((name, number),) = _MOODLE.findall(result.sent)
    members = filter(None, map(directory.find, result.group or (result.student,)))
    return any(
        member.others.get("Moodle", number) == number and is_moodle_folder_of(member, name)
        for member in members
    )


def _format_moodle_path(result: Result, directory: Directory, *, by_group: bool) -> str:
    """Return the path of a page in the archive; empty if the number for its folder is not known."""
    match = _MOODLE.fullmatch(result.sent)
    if match and (by_group or not result.group):
        name, number = match.groups()
    else:
        student = directory.find(result.student) or Student(result.student)
        name = student.name or student.id
        number = "" if by_group else student.others.get("Moodle", "")
    return f"{_format_moodle_folder(name, number)}/feedback.html" if number else ""


def _format_moodle_folder(name: str, number: str) -> str:
    """Return Moodle's name for a student's folder. Moodle splits the name at each of these
    characters and looks only for the number.
    """
    return f"{re.sub(r'[_/]', ' ', name)}_{number}_assignsubmission_file"


def hand_out(
    path: Path,
    notebooks: Iterable[Path],
    students: Iterable[Student],
    files: Mapping[str, bytes] = MappingProxyType({}),
) -> int:
    """Write the archive with which Moodle gives each student their own released notebook. If other
    files belong to it, each student gets an archive. Return the number of notebooks.

    Raises:
        SendingError: the class list is not from Moodle, or not from an assignment.
    """
    students_by_id = {student.id: student for student in students}
    recipients = [
        (students_by_id[notebook.parent.name], notebook)
        for notebook in notebooks
        if notebook.parent.name in students_by_id
    ]
    unnumbered = [student.id for student, _ in recipients if "Moodle" not in student.others]
    if unnumbered or not recipients:
        problem = (
            f"the class list has no participant number for {unnumbered[0]!r}"
            if unnumbered
            else "there is no class list"
        )
        raise SendingError(
            f"{problem}; pass the assignment's grading worksheet from Moodle as --students"
        )
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for student, notebook in recipients:
            name = notebook.with_suffix(".zip").name if files else notebook.name
            archive.writestr(
                f"{_format_moodle_folder(student.name or student.id, student.others['Moodle'])}/{name}",
                _zip_notebook(notebook, files) if files else notebook.read_bytes(),
            )
    write_private(path, buffer.getvalue())
    return len(recipients)


def _zip_notebook(notebook: Path, files: Mapping[str, bytes]) -> bytes:
    """Return an archive with a notebook and the files beside it."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in {notebook.name: notebook.read_bytes(), **files}.items():
            archive.writestr(name, content)
    return buffer.getvalue()


def write(
    path: Path,
    platform: str,
    assignment: Assignment,
    results: Iterable[Result],
    names: dict[str, str],
    *,
    language: str | None = None,
    reveal: bool = False,
    editions: Mapping[str, Assignment] = {},
) -> Iterator[str]:
    """Write the archive, completely or not at all. Yield each student whose feedback has been
    written. `editions` has the other editions by which students were graded.
    """
    recipients = [result for result in results if result.student in names]
    with TemporaryDirectory(prefix="k8sedu-") as folder:
        archive_path = Path(folder, path.name)
        if platform == "canvas":
            pages = (
                _build_canvas_feedback(
                    editions.get(result.edition, assignment),
                    result,
                    names[result.student],
                    language=language,
                    reveal=reveal,
                )
                for result in recipients
            )
        else:
            page_paths = feedback.write(
                assignment,
                recipients,
                Path(folder, "pages"),
                language=language,
                reveal=reveal,
                editions=editions,
            )
            pages = (page.read_bytes() for page in page_paths)
        with zipfile.ZipFile(archive_path, "w", zipfile.ZIP_DEFLATED) as archive:
            for result, page in zip(recipients, pages, strict=True):
                archive.writestr(names[result.student], page)
                yield result.student
        write_private(path, archive_path.read_bytes())


def _build_canvas_feedback(
    assignment: Assignment, result: Result, name: str, *, language: str | None, reveal: bool
) -> bytes:
    """Return content that opens under the name of the submitted file."""
    if not name.lower().endswith(".zip"):
        return feedback.notebook(assignment, result, language=language, reveal=reveal).encode()
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(
            "feedback.html", feedback.page(assignment, result, language=language, reveal=reveal)
        )
    return buffer.getvalue()

"""Compare a release with the notebooks that are already in its folder.

Students may have received those. Releasing a corrected assignment to the same students replaces
them, with a note. Adding a student does not: the others would seem to have a notebook that they
never got.
"""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.course_files import describe_private
from k8sedu.homework.marking.unfinished import format_students
from k8sedu.homework.reports.own_files import is_untouched
from k8sedu.homework.reports.release import list_released_files
from k8sedu.homework.submissions.students import place_name
from k8sedu.outputs.claims import OutputError
from k8sedu.outputs.kinds import Kind

NOTEBOOK = Kind("an unanswered notebook", is_untouched)


class StudentRelease(NamedTuple):
    """One student's part of a release."""

    student: str
    files: list[tuple[Path, Kind, bytes | None]]
    """Each file, with its kind and, if it is known, its new content."""
    edition: str | None
    """The edition of the notebook that is already there; None if there is none."""


def plan_student_releases(
    assignment: Assignment, students: Iterable[str], folder: Path
) -> list[StudentRelease]:
    """Return what a release would write for each student, and what is there now."""
    by_folder = {place_name(student): student for student in students}
    return [
        _plan_for_student(assignment, student, folder / name) for name, student in by_folder.items()
    ]


def _plan_for_student(assignment: Assignment, student: str, folder: Path) -> StudentRelease:
    path = folder / f"{assignment.name}.ipynb"
    try:
        old = nb.read(path)
    except K8sEduError:
        old = None
    edition = str(old.homework.get("edition", "")) if old else None
    # The files of another edition may differ; those of this one were changed by a person.
    file_kind = Kind(
        "a file of this assignment", lambda _: edition not in (None, assignment.edition)
    )
    files: list[tuple[Path, Kind, bytes | None]] = [(path, NOTEBOOK, None)]
    for name, content in list_released_files(assignment).items():
        files.append((folder / name, file_kind, content))
    return StudentRelease(student, files, edition)


def expect_nothing_private(
    assignment: Assignment, folder: Path, students: Iterable[str], inputs: Iterable[Path]
) -> None:
    """Check that students get none of the command's `inputs`, such as the class list, and that
    their folders have no private file from an earlier release.

    Raises:
        OutputError: they would get such a file.
    """
    private = {path.read_bytes(): path for path in inputs if path.is_file()}
    released = list_released_files(assignment)
    for name, content in released.items():
        if content in private:
            raise OutputError(
                f"students would get {name}, which is the course's {private[content]}; give them"
                " another file, or list this one under hidden_files"
            )
    notebook = assignment.notebook
    hidden = companion_files.all_files_of(notebook).keys() - companion_files.files_of(notebook)
    for student_folder in (folder / place_name(student) for student in students):
        for path in sorted(student_folder.rglob("*")):
            name = path.relative_to(student_folder).as_posix()
            if name in released or path.suffix == ".ipynb" or not path.is_file():
                continue
            content = path.read_bytes()
            if name in hidden or content in private or describe_private(content):
                raise OutputError(
                    f"{path} is not for students; delete it from every folder in {folder}, or"
                    " release into another folder"
                )


def check_replaced_notebooks(
    assignment: Assignment, planned: Sequence[StudentRelease], *, force: bool
) -> str:
    """Return a note if a release replaces notebooks with different ones.

    Raises:
        OutputError: without `force`, it would do so while adding a student.
    """
    affected_students = [
        release.student for release in planned if release.edition not in (None, assignment.edition)
    ]
    new_students = [release.student for release in planned if release.edition is None]
    if affected_students and new_students and not force:
        raise OutputError(
            f"{assignment.name} has changed, so this would replace the notebooks handed out to"
            f" {format_students(affected_students)}; add only {format_students(new_students)} with --student instead of the class list,"
            " or replace all with --force"
        )
    if affected_students:
        return (
            f"replacing the notebooks of {format_students(affected_students)} with different ones; if they were"
            " already handed out, hand them out again"
        )
    return ""

"""Keep the instructor's notebook of each release of an assignment, with the version of k8sedu.

    course.released/0.10.0/EDITION/raft.ipynb

These notebooks have the solutions, so they are beside the course's secret: an instructor already
keeps that file from the students, and `grade` knows where it is.
"""

from pathlib import Path

import k8sedu
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.outputs.private import create_private_folder, write_private


def locate_kept_folder(secret: Path) -> Path:
    """Return the folder with the kept notebooks of a course."""
    return secret.with_suffix(".released")


def keep_notebook(assignment: Assignment, secret: Path) -> None:
    """Store the instructor's notebook from which this k8sedu releases an assignment."""
    folder = locate_kept_folder(secret) / k8sedu.__version__ / assignment.edition
    create_private_folder(folder)
    write_private(folder / f"{assignment.name}.ipynb", assignment.notebook.content)


def list_kept_notebooks(secret: Path, name: str) -> list[Path]:
    """Return the kept notebooks of an assignment."""
    paths = locate_kept_folder(secret).glob("*/*/*.ipynb")
    return sorted(path for path in paths if path.stem == name)


def find_kept_notebook(secret: Path, name: str, edition: str) -> Path | None:
    """Return the kept notebook of one edition, if there is one."""
    paths = list_kept_notebooks(secret, name)
    return next((path for path in paths if path.parent.name == edition), None)


def list_kept_releases(secret: Path, name: str) -> list[str]:
    """Return the versions of k8sedu that have released an assignment."""
    return [path.parents[1].name for path in list_kept_notebooks(secret, name)]

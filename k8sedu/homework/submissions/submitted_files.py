"""Inspect the files in a submission. A file that cannot be read counts as empty."""

import re
from datetime import datetime, tzinfo
from pathlib import Path

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.exported import is_script
from k8sedu.homework.assignment.notebook import NotebookError
from k8sedu.homework.submissions.platforms import Sender, sender
from k8sedu.homework.submissions.times import read_stamp

TYPED_IN_BLACKBOARD = re.compile(
    r"^Submission Field:\s+(?!There is no student|Comments:|\s)", re.MULTILINE
)


def read_content(path: Path | None) -> bytes:
    """Return the bytes of a file, or none if there is no readable file."""
    try:
        return nb.read_bytes(path) if path else b""
    except NotebookError, OSError:
        return b""


def read_small_text(path: Path) -> str:
    """Return the text of a file, or an empty string if it is unreadable or too large."""
    try:
        return nb.read_bytes(path).decode("utf-8-sig", "replace")
    except NotebookError, OSError:
        return ""


def is_typed_text(path: Path) -> bool:
    """Return True for Moodle's online text, and for Blackboard's receipt if it has such a text."""
    submitter = sender(path.stem)
    if submitter.platform == "Blackboard" and not submitter.file:
        return TYPED_IN_BLACKBOARD.search(read_small_text(path)) is not None
    return "_assignsubmission_onlinetext" in path.name


def is_export(path: Path) -> bool:
    """Return True if the file is a notebook that was exported as a program."""
    return path.suffix == ".py" and not path.is_symlink() and is_script(read_small_text(path))


def find_exports(folder: Path) -> list[Path]:
    """Return the notebooks in a folder that were exported as programs."""
    return [path for path in sorted(folder.glob("*.py")) if is_export(path)]


def name_first_files(folder: Path) -> str:
    """Return the names of the first files in a folder that contains no notebook."""
    names = sorted(path.name for path in folder.rglob("[!.]*") if path.is_file())
    return ", ".join(names[:3]) or "nothing"


def read_nbgrader_time(
    entry: Path, notebook: Path, submitter: Sender, zone: tzinfo | None
) -> datetime | None:
    """Return the time that nbgrader writes into `ada/raft/`, even if the student had handed in a
    file with that name. Platforms write no such file, and in a repository it is the student's.
    """
    is_students = bool(submitter.platform) or (entry / ".git").exists()
    is_nbgraders = notebook.parent.parent == entry and not is_students
    return (
        read_stamp(read_small_text(notebook.parent / "timestamp.txt"), zone)
        if is_nbgraders
        else None
    )

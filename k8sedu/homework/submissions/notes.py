"""Store what `collect` knows in addition to the notebooks: the platform's name for each file, the
groups, and the class's time zone.

With these notes, feedback is returned under the platform's own names, and you do not have to repeat
options when you grade.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from k8sedu.host.files import read_record, write_whole

FILE = "_collected.json"
"""The name of the file with the notes. It begins with an underscore, like all files that are not
submissions.
"""


class Notes(NamedTuple):
    """The notes that `collect` stores next to the submissions."""

    sent: Mapping[str, str] = {}
    """Student → the name of the file or folder in the platform's archive."""
    groups: Mapping[str, tuple[str, ...]] = {}
    """Group → its students."""
    zone: str = ""


def read(folder: Path) -> Notes:
    """Return the notes in a folder of submissions; empty if `collect` did not create it."""
    try:
        data = read_record(folder / FILE)
        return Notes(
            dict(data["sent"]),
            {name: tuple(students) for name, students in data["groups"].items()},
            str(data["zone"]),
        )
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        return Notes()


def write(folder: Path, notes: Notes) -> None:
    """Write the notes into a folder of submissions."""
    write_whole(folder / FILE, json.dumps(notes._asdict(), ensure_ascii=False, indent=1))

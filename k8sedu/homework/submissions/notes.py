"""Store what `collect` knows in addition to the notebooks: the platform's name for each file, its
sender, the groups, and the class's time zone.

With these notes, feedback is returned under the platform's own names, and you do not have to repeat
options when you grade.
"""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.submissions.origins import Origin, name_team
from k8sedu.host.files import read_record, write_whole

FILE = "_collected.json"
"""The name of the file with the notes. It begins with an underscore, like all files that are not
submissions.
"""
SUPERSEDED = "_superseded"
"""The folder for notebooks that do not count, because the student or a teammate has sent a later
one, or because they look wrong. They may count if the groups change, or after a grader's decision.
Each has a numbered subfolder with its own notes.
"""


class Notes(NamedTuple):
    """The notes that `collect` stores next to the submissions."""

    sent: Mapping[str, str] = {}
    """Student → the name of the file or folder in the platform's archive."""
    groups: Mapping[str, tuple[str, ...]] = {}
    """Group → its students."""
    zone: str = ""
    origins: Mapping[str, Origin] = {}
    """Student → the sender of the group's notebook, of which the student's folder has a copy."""
    grouped_at: str = ""
    """When `collect` ran, if a person passed the groups to it."""
    remarks: Mapping[str, Mapping[str, tuple[Remark, ...]]] = {}
    """Student → the digest of a notebook → the flags that only the download itself shows."""
    uploads: Mapping[str, str] = {}
    """Student → their own name for the notebook, which `collect` has renamed."""


def read(folder: Path) -> Notes:
    """Return the notes in a folder of submissions; empty if `collect` did not create it."""
    try:
        return _parse_notes(read_record(folder / FILE))
    except OSError, ValueError, LookupError, TypeError, AttributeError:
        return Notes()


def _parse_notes(data: Mapping[str, Any]) -> Notes:
    groups = {name: tuple(students) for name, students in data["groups"].items()}
    if "origins" in data:
        origins = {
            student: Origin(tuple(senders), group, is_certain)
            for student, (senders, group, is_certain) in data["origins"].items()
        }
    else:  # these notes only number the groups, and have no senders
        groups = {name_team(members): members for members in groups.values()}
        origins = {
            student: Origin(members, is_certain=False)
            for members in groups.values()
            for student in members
        }
    remarks = {
        student: {digest: tuple(Remark(text, Kind(kind)) for text, kind in flags)}
        for student, digest, flags in data.get("remarks", ())
    }
    grouped_at = data.get("grouped_at", "")
    uploads = dict(data.get("uploads", {}))
    return Notes(
        dict(data["sent"]), groups, str(data["zone"]), origins, grouped_at, remarks, uploads
    )


def write(folder: Path, notes: Notes) -> None:
    """Write the notes into a folder of submissions."""
    remarks = [
        (student, digest, [(flag, flag.kind) for flag in flags])
        for student, by_digest in notes.remarks.items()
        for digest, flags in by_digest.items()
    ]
    data = notes._asdict() | {"remarks": remarks}
    write_whole(folder / FILE, json.dumps(data, ensure_ascii=False, indent=1))

"""Find out who handed in, and when, from the file names in a download. Each learning platform has
its own format.

    Canvas:     lovelaceada_LATE_12345_678901_raft-1.ipynb
                (sortable name, user, attachment, file)
    Moodle:     Ada Lovelace_12345_assignsubmission_file/raft.ipynb
                (full name, participant)
    Blackboard: Homework 1_ada01_attempt_2026-12-01-18-00-00_raft.ipynb
                (user name, local time)
    Gradescope: submission_678901/raft.ipynb
                (the rest is in submission_metadata.yml)
    Brightspace: 131-805 - Ada Lovelace - Dec 1, 2026 905 AM - raft.ipynb
                (user, assignment, full name, local time; also a folder, without the file)

A file name does not prove whose notebook it is, but the notebook itself does.

Source: instructure/canvas-lms, lib/content_zipper.rb; moodle, mod/assign/classes/downloader.php;
nbgrader's documentation of zip_collect (Blackboard); Gradescope, "Export submissions";
Brightspace Community, "Download assignment submissions".
Left out: Moodle's downloads of group work, which name only the group.
"""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any, NamedTuple

from k8sedu.homework.submissions.times import read_written

METADATA = "submission_metadata.yml"
"""The file that Gradescope adds to the folders of its export."""
GRADESCOPE_FOLDER = re.compile(r"submission_\d+")

# The module's docstring has an example for each of these patterns.
_CANVAS = re.compile(
    r"(?:(?!anon_|LATE_anon_)(?P<name>.*?)_)?(?P<late>LATE_)?(?P<user>\d+|anon_[^_]+)_(?:(?P<attachment>\d+)_(?P<file>.+)|(?P<page>text|link))"
)
_MOODLE = re.compile(
    r"(?P<name>.*?)(?:_(?P<user>\d+))?_assignsubmission_(?:file|onlinetext)(?:_(?P<file>.*))?"
)
_BLACKBOARD = re.compile(r"(?P<name>.+)_attempt_(?P<when>\d{4}(?:-\d\d){5})(?:_(?P<file>.+))?")
_BRIGHTSPACE = re.compile(
    r"(?P<user>\d+)-\d+ - (?P<name>.+?) ?- (?P<day>(?:(?! - ).)*\d{4}(?:(?! - ).)*?)"
    r"\s(?P<hour>\d\d?)[_.h-]?(?P<minute>\d\d)(?:\s?(?P<half>[AaPp])\.?\s?[Mm]\.?)?"
    r"(?: - (?P<file>.+)| \(.*\))?"
)


class Sender(NamedTuple):
    """Information about the sender, taken from a file name."""

    names: tuple[str, ...]
    """Ids, numbers or names that may be the student's, the most reliable first. An account number
    follows the name of its platform.
    """
    platform: str = ""
    file: str = ""
    """The student's own name for the file, if known."""
    is_late: bool = False
    """True if the platform marks the submission as late, without saying how late."""
    submitted: datetime | None = None
    """The submission time, without a time zone if the platform writes its own local time."""

    @property
    def called(self) -> str:
        """Return a name to use as the student's id if nothing else identifies the student."""
        starts_with_account = self.platform in ("Canvas", "Moodle") and len(self.names) > 1
        return self.names[1] if starts_with_account else self.names[0]


def sender(name: str) -> Sender:
    """Read the name of a file (without its last extension) or of a folder.

    >>> sender("dijkstradan_LATE_12347_678903_raft-1")
    Sender(names=('Canvas 12347', 'dijkstradan'), platform='Canvas', file='raft-1', is_late=True,
    submitted=None)
    >>> sender("Ada Lovelace_12345_assignsubmission_file").names, sender("ada").called
    (('Moodle 12345', 'Ada Lovelace'), 'ada')
    """
    if match := _BRIGHTSPACE.fullmatch(name):
        account = f"Brightspace {match['user']}"
        file = match["file"] or ""
        return Sender(
            (match["name"], account), "Brightspace", file, submitted=_parse_brightspace_time(match)
        )
    if match := _BLACKBOARD.fullmatch(name):
        words = match["name"].split("_")
        # A user name may contain an underscore, too, so each ending is a candidate.
        users = tuple("_".join(words[start:]) for start in range(len(words) - 1, 0, -1))
        # This time is in the platform's time zone.
        submitted = datetime.strptime(match["when"], "%Y-%m-%d-%H-%M-%S")
        return Sender(
            users or (match["name"],), "Blackboard", match["file"] or "", submitted=submitted
        )
    if match := _MOODLE.fullmatch(name):
        # Students without a group share a group without a number.
        numbers = (f"Moodle {match['user']}",) if match["user"] else ()
        return Sender((*numbers, match["name"]), "Moodle", match["file"] or "")
    if match := _CANVAS.fullmatch(name):
        names = tuple(filter(None, (f"Canvas {match['user']}", match["name"])))
        return Sender(names, "Canvas", match["file"] or match["page"], is_late=bool(match["late"]))
    return Sender((name,))


def is_hidden(name: str, *, is_folder: bool = False) -> bool:
    """Return True if a name begins with a dot that is not a part of a student's name in Moodle,
    where it often stands for a missing first name.

    >>> [is_hidden(f"{name}_7_assignsubmission_file_raft.ipynb") for name in (". Li", "._Ada")]
    [False, True]
    """
    has_attributes = name.startswith("._") and not is_folder  # macOS adds such files
    return has_attributes or (name.startswith(".") and not _MOODLE.fullmatch(name))


def read_attachment_number(name: str) -> int | None:
    """Return the number that Canvas gave to an uploaded file. Later uploads have higher numbers.

    >>> read_attachment_number("lovelaceada_LATE_12345_678901_raft-1.ipynb")
    678901
    """
    match = _CANVAS.fullmatch(name)
    if not (match and match["attachment"] and sender(name).platform == "Canvas"):
        return None
    # In `team_3_12345_678901_raft`, either the name ends with a number or the file begins with one.
    return None if re.match(r"\d+_", match["file"]) else int(match["attachment"])


def _parse_brightspace_time(match: re.Match[str]) -> datetime | None:
    """Return the local time in a name from Brightspace, which leaves out the colon. The result is
    None if the date is in an unknown format.
    """
    hour = int(match["hour"])
    if match["half"]:  # the A or P of AM or PM
        hour %= 12
        if match["half"] in "Pp":
            hour += 12
    day = re.sub(r"(?<=[^\W\d]), (?=\d{4})", " ", match["day"])  # 1 December, 2026
    moment = read_written(f"{day} {hour:02}:{match['minute']}", UTC)
    return moment.replace(tzinfo=None) if moment else None


def gradescope(text: str) -> dict[str, tuple[Sender, ...]]:
    r"""Return folder → senders from Gradescope's metadata; a group has several senders. The result
    is empty if the text is not such metadata.

    >>> ada = "  :submitters:\n  - :name: Ada\n    :sid: '007'\n"
    >>> text = f"submission_7:\n{ada}  :created_at: 2026-12-01 17:00:00.000000000 Z\n"
    >>> gradescope(text)["submission_7"][0].names
    ('007', 'Ada')
    """
    if not text:
        return {}
    import yaml  # imported here, because most folders are not from Gradescope

    try:
        # Read all values as strings: 00123456 is a student's number, not an octal number.
        data = yaml.load(text, Loader=yaml.BaseLoader)
    except yaml.YAMLError, RecursionError:
        return {}
    folders = data.items() if isinstance(data, dict) else ()
    return {
        str(folder): tuple(_read_submitters(entry))
        for folder, entry in folders
        if isinstance(entry, dict)
    }


def _read_submitters(submission: Mapping[str, Any]) -> list[Sender]:
    submitters = submission.get(":submitters") or submission.get("submitters") or ()
    submitted = _parse_ruby_time(
        str(submission.get(":created_at") or submission.get("created_at") or "")
    )
    keys = ("sid", "email", "name")
    names_by_submitter = [
        tuple(str(submitter.get(f":{key}") or submitter.get(key) or "") for key in keys)
        for submitter in submitters
        if isinstance(submitter, dict)
    ]
    return [
        Sender(tuple(filter(None, names)), "Gradescope", submitted=submitted)
        for names in names_by_submitter
    ]


def _parse_ruby_time(text: str) -> datetime | None:
    """Parse a time in Ruby's format, which has nanoseconds, a space, and a time zone."""
    match = re.fullmatch(
        r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:\.\d+)? *(Z|UTC|[+-]\d\d:?\d\d)?", text.strip()
    )
    if match is None:
        return None
    day, time, zone = match.groups()
    offset = "+00:00" if zone in (None, "Z", "UTC") else zone
    return datetime.fromisoformat(f"{day}T{time}{offset}").astimezone(UTC)

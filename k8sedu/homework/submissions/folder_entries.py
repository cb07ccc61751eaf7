"""List the files and folders of a download, with their senders, notebooks and times.

The submission time comes from the platform: from the file name, its metadata, or nbgrader's
`ada/raft/timestamp.txt`. A `timestamp.txt` elsewhere may be the student's own, and a file's
modification time is that of the download; neither counts.

Left out: archives, which `collect` unpacks.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, tzinfo
from pathlib import Path
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.remarks import Remark
from k8sedu.homework.submissions import notes
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.owners import Owner, read_owner
from k8sedu.homework.submissions.platforms import METADATA, Sender, gradescope, is_hidden, sender
from k8sedu.homework.submissions.students import (
    RosterError,
)
from k8sedu.homework.submissions.submitted_files import (
    find_exports,
    is_export,
    is_typed_text,
    name_first_files,
    read_content,
    read_nbgrader_time,
    read_small_text,
)
from k8sedu.homework.submissions.times import attach_zone

NOTEBOOKS = (".ipynb", ".ipynb.txt", ".ipynb.json")
"""The extensions of a notebook's file name. Browsers and mail programs may add a second
extension.
"""
DEPTH = 3
"""Number of folder levels below the student's own that are searched for a notebook, because
archives add folders.
"""
LATE_NOTE = "late.txt"
"""The file that `collect` adds to a late notebook if the platform does not say how late it was."""


class FoundNotebook(NamedTuple):
    """A notebook found in a student's submission."""

    path: Path | None
    owner: Owner = Owner()
    submitted: datetime | None = None


class Entry(NamedTuple):
    """One file or folder in the folder of a class, with its sender and its notebooks."""

    name: str
    sender: Sender
    notebooks: tuple[FoundNotebook, ...] = ()
    fault: str = ""
    is_surely_sent: bool = True
    """False if the file may have been put there for another reason. Everything in a platform's
    download was submitted.
    """
    source: Path | None = None
    sent: str = ""
    origin: Origin | None = None
    """The actual sender, if `collect` has copied a group's notebook into this folder."""
    remarks: Mapping[str, tuple[Remark, ...]] = {}
    """The digest of a notebook → what `collect` has noticed about it."""
    uploaded: str = ""
    """The student's own name for the notebook, if `collect` has renamed it."""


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
    gradescope_senders = gradescope(read_small_text(folder / METADATA))
    download_notes = notes.read(folder)
    all_entries = []
    for path in sorted(folder.iterdir()):
        if not is_auxiliary(path):
            senders = gradescope_senders.get(path.name) or (
                sender(normalize("NFC", strip_extension(path))),
            )
            platform_name = download_notes.sent.get(path.name) or (
                path.name if senders[0].platform else ""
            )
            all_entries += [
                entry._replace(
                    source=path,
                    sent=platform_name,
                    origin=download_notes.origins.get(path.name),
                    remarks=download_notes.remarks.get(path.name, {}),
                    uploaded=download_notes.uploads.get(path.name, ""),
                )
                for submitter in senders
                for entry in read_entry(path, submitter, zone)
            ]
    all_entries = _separate_changed_copies(all_entries)
    if (folder / notes.FILE).is_file():  # `collect` has made this folder
        for path in sorted((folder / notes.SUPERSEDED).glob(f"*/{notes.FILE}")):
            all_entries += entries(path.parent, zone=zone)
    return _drop_receipts(all_entries)


def is_auxiliary(path: Path) -> bool:
    """Return True for a hidden file, or one of our own."""
    # Canvas removes everything from a name without Latin letters, so it may start with "_".
    if path.name.startswith("_"):
        return not sender(strip_extension(path)).platform
    return is_hidden(path.name, is_folder=path.is_dir())


def name_upload(entry: Entry, path: Path) -> str:
    """Return the name that the student gave to a notebook, without what the platform has added."""
    if path == entry.source and entry.sender.file:
        return f"{entry.sender.file}{path.name.removeprefix(strip_extension(path))}"
    return entry.uploaded or path.name


def _separate_changed_copies(all_entries: Sequence[Entry]) -> list[Entry]:
    """If a grader has given one member of a group another notebook, let each folder count as its
    student's own.
    """
    versions: dict[Origin | None, set[frozenset[str]]] = defaultdict(set)
    for entry in all_entries:
        if entry.origin:
            contents = (read_content(notebook.path) for notebook in entry.notebooks)
            versions[entry.origin].add(frozenset(map(nb.digest_of, contents)))
    return [
        entry._replace(origin=None) if len(versions[entry.origin]) > 1 else entry
        for entry in all_entries
    ]


def _drop_receipts(all_entries: Sequence[Entry]) -> list[Entry]:
    attempts_with_files = {
        (entry.sender.names, entry.sender.submitted) for entry in all_entries if entry.sender.file
    }
    return [
        entry
        for entry in all_entries
        if not _is_receipt(entry)
        or (entry.sender.names, entry.sender.submitted) not in attempts_with_files
    ]


def _is_receipt(entry: Entry) -> bool:
    """Return True if this is the text that Blackboard adds to the files of an attempt, and the
    student has typed nothing into it.
    """
    is_added = entry.sender.platform == "Blackboard" and not entry.sender.file
    return is_added and not (entry.source and is_typed_text(entry.source))


def strip_extension(path: Path) -> str:
    """Return a file name without its extension. A folder has no extension, and a notebook may have
    two.
    """
    if path.is_dir() and path.suffix != ".ipynb":
        return path.name
    extension = next(
        (extension for extension in NOTEBOOKS if path.name.lower().endswith(extension)), path.suffix
    )
    return path.name[: len(path.name) - len(extension)]


def read_entry(path: Path, submitter: Sender, zone: tzinfo | None) -> Iterator[Entry]:
    """Yield the one entry for a notebook, a folder, or a file that cannot be graded."""
    name = normalize("NFC", strip_extension(path))
    submitted = attach_zone(submitter.submitted, zone) if submitter.submitted else None
    if (_is_notebook(path) or is_export(path)) and (path.is_symlink() or not path.is_dir()):
        yield Entry(name, submitter, (FoundNotebook(path, read_owner(path), submitted),))
    elif path.is_symlink():
        yield Entry(
            name,
            submitter,
            fault=f"{path.name} is a symbolic link, expected the student's own folder or notebook",
        )
    elif path.is_dir():
        paths = list(_find_notebooks(path, DEPTH)) or find_exports(path)
        notebooks = tuple(
            FoundNotebook(
                notebook,
                read_owner(notebook),
                submitted or read_nbgrader_time(path, notebook, submitter, zone),
            )
            for notebook in paths
        )
        is_late = submitter.is_late or any(
            (notebook.parent / LATE_NOTE).is_file() for notebook in paths
        )
        fault = ""
        if not notebooks:
            fault = f"{path.name} contains {name_first_files(path)}, expected a notebook (.ipynb)"
        yield Entry(name, submitter._replace(is_late=is_late), notebooks, fault)
    else:
        from k8sedu.homework.submissions import archives  # rarely needed

        is_archive = archives.is_archive(path)
        advice = (
            "`k8sedu homework collect` unpacks it"
            if is_archive and archives.can_unpack(path)
            else "ask the student for the notebook itself"
        )
        fault = f"{path.name} was submitted, expected a notebook (.ipynb); {advice}"
        yield Entry(
            name, submitter, fault=fault, is_surely_sent=is_archive or bool(submitter.platform)
        )


def list_owners(all_entries: Iterable[Entry]) -> list[Owner]:
    """Return the owners named in the notebooks of a folder."""
    return [notebook.owner for entry in all_entries for notebook in entry.notebooks]


def _is_notebook(path: Path) -> bool:
    return path.name.lower().endswith(NOTEBOOKS)


def _find_notebooks(folder: Path, depth: int) -> Iterator[Path]:
    """Return the notebooks in a student's folder, the top level first, without the copies that
    Jupyter and macOS create.
    """
    children = [
        path for path in sorted(folder.iterdir()) if not path.name.startswith((".", "__MACOSX"))
    ]
    yield from (path for path in children if _is_notebook(path) and not path.is_dir())
    for path in children:
        if depth and path.is_dir() and not path.is_symlink():
            yield from _find_notebooks(path, depth - 1)

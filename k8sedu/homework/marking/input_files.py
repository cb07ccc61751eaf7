"""Record the input files of the grades, so that no later command overwrites them.

`grade` records their paths relative to the results, so that the course folder can be moved. Results
of older releases have no such record; there, a file is recognized by its content.
"""

import json
import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.companion_files import all_files_of, paths_of
from k8sedu.homework.assignment.parts import read_origin
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.roster import Entry
from k8sedu.homework.submissions.sources import SAVED_ASSIGNMENT_FILE

ASSIGNMENT = "part of the assignment"
SUBMISSION = "a submission"
CLASS_LIST = "the class list"
SECRET = "the course's secret"


def list_run_inputs(
    entries: Sequence[Entry],
    assignment: Assignment,
    source: str | None,
    store: Store,
    notebook_path: str,
) -> dict[Path, str]:
    """Return the submitted notebooks, and the instructor's notebook with its files, each with its
    description. `notebook_path` is the path of the instructor's notebook from the results.
    """
    notebooks = (notebook.path for entry in entries for notebook in entry.notebooks)
    files = dict.fromkeys(filter(None, notebooks), SUBMISSION)
    recorded_source = str(resolve_from_results(store, notebook_path)) if notebook_path else None
    for path in filter(None, (source, recorded_source)):
        files |= dict.fromkeys(paths_of(assignment.notebook, Path(path)), ASSIGNMENT)
    return files


def extend_input_record(
    store: Store, files: Mapping[Path, str], secret: Path, class_list: Path | None
) -> dict[str, str]:
    """Return the record of the earlier runs, with the files of this one added."""
    record = dict(store.rule.get("inputs", {}))
    for path, description in (*files.items(), (secret, SECRET), (class_list, CLASS_LIST)):
        if path is not None and path.is_file():
            record[locate_from_results(store, path)] = description
    return record


def paths(store: Store) -> dict[Path, str]:
    """Return the recorded files, each with its description."""
    record = {store.rule.get("notebook", ""): ASSIGNMENT, **store.rule.get("inputs", {})}
    return {
        resolve_from_results(store, name): description
        for name, description in record.items()
        if name
    }


def digests(store: Store, results: Iterable[Result]) -> dict[str, str]:
    """Return the SHA-256 of each file that the results have a copy or a digest of."""
    descriptions = {result.submission: SUBMISSION for result in results}
    for copy, description in (
        (store.class_list, CLASS_LIST),
        (store.folder / SAVED_ASSIGNMENT_FILE, ASSIGNMENT),
    ):
        if copy is not None and copy.is_file():
            descriptions[nb.digest_of(copy.read_bytes())] = description
    return descriptions


def hash_notebook(store: Store, name: str) -> str:
    """Return a hash of the cells of a recorded notebook, and for a weekly part also of the whole
    assignment. Return nothing if one of them cannot be read.
    """
    path = resolve_from_results(store, name)
    try:
        notebook = nb.read(path)
        cells = notebook.cells
        if whole := read_origin(notebook).whole:
            cells += nb.read(path.parent / whole).cells
    except nb.NotebookError, OSError:
        return ""
    return nb.digest_of(json.dumps([(cell.source, cell.points) for cell in cells]).encode())


def describe_edited_notebook(store: Store) -> str:
    """Return a sentence if the instructor's notebook, its files or its Markdown source have changed
    since the last `grade`.
    """
    name = store.rule.get("notebook", "")
    graded_cells = store.rule.get("notebook_cells")
    cells = hash_notebook(store, name) if graded_cells else ""
    if not cells:
        return ""
    path = resolve_from_results(store, name)
    if unapplied := describe_unapplied_source(path):
        return f"{unapplied}, and then grade again"
    if cells == graded_cells and not _has_changed_files(store, path):
        return ""
    return "the assignment has changed since it was graded; run grade again to apply the change"


def _has_changed_files(store: Store, path: Path) -> bool:
    graded_files = all_files_of(nb.read(store.folder / SAVED_ASSIGNMENT_FILE))
    files = ((path.parent / name, content) for name, content in graded_files.items())
    return any(file.is_file() and file.read_bytes() != content for file, content in files)


def describe_unapplied_source(path: Path) -> str:
    """Return a sentence if a notebook's Markdown source was edited after it, and now differs."""
    with suppress(K8sEduError, OSError, UnicodeError):  # most notebooks have no such source
        path = path.parent / (read_origin(nb.read(path)).whole or path.name)
        source = path.with_suffix(".md")
        if source.stat().st_mtime > path.stat().st_mtime:
            draft = nb.to_text(drafts.notebook(source.read_text(encoding="utf-8-sig")))
            if nb.parse(draft.encode()).cells != nb.read(path).cells:
                return f"{source.name} has changed; run `k8sedu homework new` to apply the change"
    return ""


def resolve_from_results(store: Store, name: str) -> Path:
    """Return the path of a recorded file or folder."""
    # Before the first run, the folder does not exist, so the system cannot follow `..` from it.
    return Path(os.path.normpath(store.folder / name))


def locate_from_results(store: Store, path: Path) -> str:
    """Return the name under which a path is recorded."""
    try:
        return Path(os.path.relpath(path, store.folder)).as_posix()
    except ValueError:  # on a different drive of Windows
        return str(path.resolve())

"""Let a correction of an assignment count for the weekly parts that were released from it.

| changed since the release | the part is graded with |
|---|---|
| the whole assignment | the same questions of the corrected assignment |
| the part's own notebook | that notebook |
| both | the part's notebook, with a note |

No file is changed. A part of one of the course's assignments keeps its edition.

A *seal* is a hash of a part's content. A part's *origin* records the path of its whole, and the
seal that the part had when it was made.

Left out: merging the changes of both notebooks.
"""

import glob
import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from statistics import mode
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import companion_files, drafts, parts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble, load
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.assignment.variants import is_variant
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.owners import Owner

SEARCHED_FOLDERS = ("", "*/", "*/*/")
"""Where a whole assignment is searched for, from the part's folder, the nearest first."""


class Choice(NamedTuple):
    """The version of an assignment to grade with, and a note for the instructor."""

    assignment: Assignment
    note: str = ""


def apply_corrections(
    assignment: Assignment, path: Path, results: Path, owners: Sequence[Owner]
) -> Choice:
    """Return a part with the corrections of its whole, and any other assignment unchanged.

    Args:
        assignment: the one that `grade` has found.
        path: its instructor's notebook.
        results: the folder of the results.
        owners: the owners named in the submissions.
    """
    path = Path(os.path.normpath(path))  # the results folder in it may not exist yet
    # An instructor who names a copy in the results asks for exactly that version.
    if path.parent.resolve() == results.resolve():
        return Choice(assignment)
    _, questions = parts.split_name(assignment)
    if questions:
        return _follow_whole(assignment, path, results, owners)
    return _cut_to_submitted(assignment, path, owners) if path.is_file() else Choice(assignment)


def _cut_to_submitted(whole: Assignment, path: Path, owners: Sequence[Owner]) -> Choice:
    """Return only the part that the class has submitted, if the instructor names its whole."""
    name = str(whole.notebook.homework.get("name") or path.stem)
    submitted_names = {owner.assignment for owner in owners}
    # A table that was graded before has given its own name to the assignment.
    names = submitted_names & {whole.name} or {
        other for other in submitted_names if other.startswith(name)
    }
    if len(names) != 1 or name in names:
        return Choice(whole)
    part_name = names.pop()
    # A part's name lists its questions, as in `raft-q1-q2-zh`.
    questions = part_name.removeprefix(f"{name}-").removesuffix("-zh").split("-")
    suffix = "zh" if part_name.endswith("-zh") else ""
    with suppress(AssignmentError):  # the rest of the name is not a list of questions
        part = parts.part_of(whole._replace(name=name), questions, suffix=suffix)
        if part.name == part_name:
            return Choice(part, f"only the part {part_name} of {path.name} is graded")
    return Choice(whole)


def _follow_whole(part: Assignment, path: Path, results: Path, owners: Sequence[Owner]) -> Choice:
    """Choose between a part's own notebook and the same questions of today's whole."""
    name, questions = parts.split_name(part)
    notebook = nb.read(path) if path.is_file() else part.notebook
    origin = parts.read_origin(notebook)
    if is_variant(notebook) and not origin.whole and name in sources.list_built_in_assignments():
        return Choice(part)  # a file with the name of its whole may be the original
    seal = parts.seal_of(notebook)
    last_correction = _load_last_correction(results, seal)
    try:
        whole_path = _find_whole(name, path.parent, origin)
        whole = load(path.parent / whole_path)
        current = parts.part_of(whole, questions)
    except K8sEduError as error:
        if name in sources.list_built_in_assignments() and not (origin.whole or last_correction):
            return Choice(part)
        used = "the copy from the last run" if last_correction else path.name
        note = f"{used} is used without checking the whole assignment for corrections: {error}"
        return Choice(last_correction or part, note)

    current_seal = parts.seal_of(current.notebook)
    if current_seal in (seal, origin.seal):
        # The whole either agrees with the part, or has not changed these questions.
        return Choice(part)
    is_untouched = seal == origin.seal or last_correction is not None
    if not origin.whole:
        # Without an origin, only the students' notebooks show what was released.
        released_edition = mode(
            [owner.edition for owner in owners if owner.assignment == part.name] or [""]
        )
        if current.edition == released_edition or _is_same_draft(whole.notebook, notebook):
            return Choice(part)
        is_as_released = released_edition in (part.edition, notebook.edition)
        is_untouched |= is_as_released and not _is_built_in(part)
    if not is_untouched:
        conflict = "have both changed since the release" if origin.whole else "differ"
        note = (
            f"{whole_path} and its part {path.name} {conflict}; only {path.name} is used, so make"
            " sure that it has all your corrections"
        )
        return Choice(part, note)

    note = f"{whole_path} has changed since {part.name} was released, so its new version is used"
    # A later change to another week's questions must not make a new edition of this part.
    if last_correction and parts.seal_of(last_correction.notebook) == current_seal:
        return Choice(last_correction, note)
    new_origin = parts.Origin(whole_path, current_seal, replaces=seal)
    return Choice(parts.record_origin(current._replace(name=part.name), new_origin), note)


def _load_last_correction(results: Path, seal: str) -> Assignment | None:
    """Return the version of the last run, if it took the place of the part with this seal."""
    path = results / sources.SAVED_ASSIGNMENT_FILE
    if not path.is_file():
        return None
    notebook = nb.read(path)
    if parts.read_origin(notebook).replaces != seal:
        return None
    return assemble(notebook._replace(name=f"{notebook.homework['name']}.ipynb"))


def _find_whole(name: str, folder: Path, origin: parts.Origin) -> str:
    """Return the path of the whole assignment from the part's folder.

    Raises:
        AssignmentError: there is no such notebook, or there are several.
    """
    if origin.whole and sources.is_instructors(folder / origin.whole):
        return origin.whole
    file_name = Path(origin.whole).name or f"{name}.ipynb"
    # If the recorded file is gone, one with its name in some subfolder may be an old backup.
    patterns = SEARCHED_FOLDERS[:1] if origin.whole else SEARCHED_FOLDERS
    for pattern in patterns:
        matches = glob.glob(pattern + glob.escape(file_name), root_dir=folder)  # noqa: PTH207  # it skips hidden folders
        paths = sorted(path for path in matches if sources.is_instructors(folder / path))
        if len(paths) > 1:
            raise AssignmentError(
                f"it could be {' or '.join(paths)}; put the right one next to the part"
            )
        if paths:
            return Path(paths[0]).as_posix()
    raise AssignmentError(
        f"{origin.whole or file_name} is missing or unreadable; put it next to the part"
    )


def _is_same_draft(whole: Notebook, part: Notebook) -> bool:
    """Return True if the whole still has the hashes of `homework new` that its part inherited."""
    is_same = all(whole.homework.get(key) == part.homework.get(key) for key in parts.DRAFT_HASHES)
    has_same_files = companion_files.all_files_of(whole) == companion_files.all_files_of(part)
    return is_same and has_same_files and not drafts.is_edited(whole.data)


def _is_built_in(part: Assignment) -> bool:
    """Return True if the part comes from an edition of one of the course's assignments."""
    name, _ = parts.split_name(part)
    tests = {cell.source for cell in part.notebook.cells if cell.grade}
    editions = map(nb.read, sources.releases(name))
    return any(tests <= {cell.source for cell in edition.cells} for edition in editions)

"""Copy the lessons into a student's folder, and bring an older folder up to date.

The folder contains the student's work, which must not be lost. So a small file records the digest
of every copy. A copy with an unchanged digest makes way for a newer edition; every other file is
kept. If such a file no longer fits the package, the current lesson goes beside it
(`working_copies`). A lesson that has a new number is recognized by its name. In both cases, the
student's actions in its labs follow it; answers and tasks are stored under the lesson's name.

Left out: merging a newer edition into a changed lesson.
"""

import json
import re
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Any, NamedTuple

import k8sedu
from k8sedu.course.lesson_list import Lesson
from k8sedu.course.reader import working_copies
from k8sedu.course.reader.digests import digest, is_unchanged
from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_record, write_whole
from k8sedu.host.format_numbers import NewerFormatError
from k8sedu.stage.widgets import sessions

FOLDER = "k8sedu-notebooks"
RECORD = ".k8sedu-lessons.json"
"""The file in the student's folder that records the copies: relative path → digest."""
PROGRESS = (".k8sedu-progress.json", ".k8sedu-predictions.json", sessions.FILE)
NUMBER = re.compile(r"(?:^|(?<=/))\d+_(?=[^/]+\.ipynb$)")
"""Matches the number in a lesson's path: the `03_` of `zh/03_lease.ipynb`."""


class LessonsError(K8sEduError, LookupError):
    """The lessons were not found."""


class CopiedLessons(NamedTuple):
    """The folder that contains the lessons, and the lessons that were not replaced because the
    student had changed them.
    """

    folder: Path
    kept: tuple[str, ...] = ()


def install_lessons(parent: Path) -> CopiedLessons:
    """Copy the lessons to `k8sedu-notebooks` in a folder, or update the copies that are there.

    Raises:
        LessonsError: the package was built without its lessons.
    """
    is_inside = parent.name == FOLDER and (parent / RECORD).is_file()
    return copy_lessons(home(), parent if is_inside else parent / FOLDER)


def home() -> Path:
    """Return the source of the lessons: the folder of the checkout, or the one in the installed
    package.

    Raises:
        LessonsError: the package was built without its lessons.
    """
    package = Path(k8sedu.__file__).parent
    checkout = package.parent / "notebooks"
    if (package.parent / "pyproject.toml").is_file() and checkout.is_dir():
        return checkout
    if not (package / "notebooks").is_dir():
        raise LessonsError(
            f"the lessons that come with the package are missing from {package / 'notebooks'};"
            " reinstall k8sedu"
        )
    return package / "notebooks"


def edition_in(source: Path) -> dict[str, Path]:
    """Return the files that students get, by their relative paths."""
    files = {path.relative_to(source).as_posix(): path for path in sorted(source.rglob("*"))}
    # Jupyter leaves hidden files behind, homework has solutions, and the README is for a checkout.
    return {
        name: path
        for name, path in files.items()
        if path.is_file() and not name.startswith((".", "homework/", "homework.zip", "README.md"))
        if "/." not in name
    }


def copy_lessons(source: Path, target: Path) -> CopiedLessons:
    """Copy new lessons and replace unchanged ones. Keep all lessons that the student has
    changed, and put the current lesson beside each one that no longer fits.
    """
    edition = edition_in(source)
    if not (target / RECORD).exists():
        _copy_progress(source, target)
    renumbered = _Renumbering(edition, target).carry_over()
    new_copies = _plan_new_copies(edition, target)
    return CopiedLessons(target, (*copy_files(edition | new_copies, target), *renumbered))


def _plan_new_copies(edition: Mapping[str, Path], target: Path) -> dict[str, Path]:
    """Return the copies to write or update beside outdated ones, each with its original."""
    record = read_record(target / RECORD)

    def is_usable(file: Path, lesson: Lesson) -> bool:
        name = file.relative_to(target).as_posix()
        if not file.exists() or working_copies.fits_package(file, lesson):
            return True
        return is_unchanged(file, name, record.get(name))

    new_copies = {}
    for name, original in edition.items():
        usual = target / name
        if (lesson := working_copies.find_lesson(usual)) is None:
            continue
        files = [*working_copies.list_new_copies(usual.parent, lesson), usual]
        place = next((file for file in files if is_usable(file, lesson)), None)
        if place is None:
            place = working_copies.find_free_name(usual.parent, lesson)
            _carry_sessions(usual.parent, {files[0].name: place.name}.get)
        new_copies[place.relative_to(target).as_posix()] = original
    return new_copies


def copy_files(edition: Mapping[str, Path], target: Path) -> tuple[str, ...]:
    """Copy files to their relative paths in the student's folder. Return the changed copies that
    were kept although there is a newer edition.
    """
    target.mkdir(parents=True, exist_ok=True)
    record = read_record(target / RECORD)
    outdated = []
    for name, original in edition.items():
        content = original.read_bytes()
        copy = target / name
        newest = digest(content)
        if not copy.exists() or digest(copy.read_bytes()) != newest:
            if copy.exists() and not is_unchanged(copy, name, record.get(name)):
                # The student's edits stay. Report them only if the original has changed, too.
                if record.get(name) != newest:
                    outdated.append(name)
                continue
            _write_with_parents(copy, content)
        elif name.endswith(".ipynb") and _has_older_stills(copy.read_bytes(), content):
            _write_with_parents(copy, content)
        record[name] = newest
    write_whole(target / RECORD, json.dumps(record, indent=1))
    return tuple(outdated)


def list_outdated(target: Path) -> dict[str, str]:
    """Return the path of each outdated copy in a student's folder → that of its working copy."""
    return {
        file.relative_to(target).as_posix(): working_copy.relative_to(target).as_posix()
        for folder in (target, target / "zh")
        for file, lesson in working_copies.list_outdated_copies(folder)
        if (working_copy := working_copies.find_working_copy(folder, lesson))
    }


def _has_older_stills(copy: bytes, original: bytes) -> bool:
    """Return whether two notebooks differ only in what their outputs show. A copy that the student
    has run also differs in its execution counts, and so keeps its outputs.
    """
    if copy == original:
        return False
    try:
        notebooks = json.loads(copy), json.loads(original)
        for notebook in notebooks:
            for cell in notebook["cells"]:
                cell["outputs"] = len(cell.get("outputs", ()))
    except ValueError, TypeError, KeyError, AttributeError:  # not a notebook, so leave it alone
        return False
    return bool(notebooks[0] == notebooks[1])


def _copy_progress(source: Path, target: Path) -> None:
    """Take over the progress of a checkout, whose lessons earlier releases opened in place."""
    for name in PROGRESS:
        for file in source.rglob(name):
            copy = target / file.relative_to(source)
            if not copy.exists() and "homework" not in file.relative_to(source).parts:
                _write_with_parents(copy, file.read_bytes())


def _write_with_parents(file: Path, content: bytes) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    write_whole(file, content)


class _Renumbering:
    """The lessons in a student's folder that have another number in this edition."""

    def __init__(self, edition: Mapping[str, Path], target: Path) -> None:
        self._edition = edition
        self._target = target
        self._by_name = {NUMBER.sub("", name): name for name in edition if NUMBER.search(name)}
        """A lesson's path without its number → its path in this edition."""
        self._record = read_record(target / RECORD)

    def carry_over(self) -> list[str]:
        """Delete the unchanged copies with old numbers, and return the changed ones. These leave
        the record: from now on they are the student's own files.
        """
        edited = []
        for folder in sorted({PurePosixPath(name).parent for name in self._by_name.values()}):
            _carry_sessions(self._target / folder, partial(self._find_new_name, folder))
            for file in sorted((self._target / folder).glob("*.ipynb")):
                name = (folder / file.name).as_posix()
                if not self._find_new_path(name):
                    continue
                if is_unchanged(file, name, self._record.get(name)):
                    file.unlink()
                else:
                    edited.append(name)
        new_record = {
            name: recorded_digest
            for name, recorded_digest in self._record.items()
            if not self._find_new_path(name)
        }
        if new_record != self._record:
            write_whole(self._target / RECORD, json.dumps(new_record, indent=1))
        return edited

    def _find_new_path(self, name: str) -> str | None:
        """Return today's path of an earlier copy, if it has moved. Without a record, any notebook
        with a number and a lesson's name may be such a copy.
        """
        is_copy = name in self._record or not self._record
        if name in self._edition or not is_copy or not NUMBER.search(name):
            return None
        return self._by_name.get(NUMBER.sub("", name))

    def _find_new_name(self, folder: PurePosixPath, notebook: str) -> str | None:
        path = self._find_new_path((folder / notebook).as_posix())
        return path and PurePosixPath(path).name


def _carry_sessions(folder: Path, find_new_name: Callable[[str], str | None]) -> None:
    """Store the actions in labs under the notebooks' new file names, too. The entries under the old
    names stay.
    """
    file = folder / sessions.FILE
    try:
        stored = read_record(file, sessions.FORMAT)
    except NewerFormatError:  # the lessons still open, and their first lab reports the file
        return
    updated = {part: _add_renamed_keys(entries, find_new_name) for part, entries in stored.items()}
    if updated != stored:
        write_whole(file, json.dumps(updated, ensure_ascii=False) + "\n")


def _add_renamed_keys(entries: Any, find_new_name: Callable[[str], str | None]) -> Any:
    """Copy each entry "NOTEBOOK LAB" to the notebook's new name, unless that has an entry."""
    if not isinstance(entries, dict):
        return entries
    added = {}
    for key, entry in entries.items():
        notebook, _, lab = key.partition(" ")
        if new_name := find_new_name(notebook):
            added[f"{new_name} {lab}"] = entry
    return added | entries

"""Decide which of the files beside an instructor's notebook students get.

They get what the visible code or a solution reads, what the visible text links to, and what the
metadata lists under `files`. They never get a private file (`course_files`), one that is listed
under `hidden_files`, or one that only hidden tests and mark schemes name. Any other file that the
visible cells mention or may read is in doubt, and stops a release.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import islice
from pathlib import Path, PurePosixPath
from typing import Literal, NamedTuple
from unicodedata import normalize
from urllib.parse import unquote

from k8sedu.homework.assignment import course_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.named_files import Files, list_folders, read_code
from k8sedu.homework.assignment.notebook import HIDDEN, SCHEME, SOLUTION, Notebook

type Group = Literal["released", "hidden", "doubtful"]

PUBLIC_LIST = "files"
HIDDEN_LIST = "hidden_files"
LISTS = (HIDDEN_LIST, PUBLIC_LIST)
"""The fields of the metadata that declare files. For a name in both, the last one counts."""
ENTRIES_MAX = 5_000
"""Maximum number of entries that are read in a folder."""
LINK = re.compile(
    r"""\]\(<([^>\n]+)>|\]\(([^)\s]+)|\b(?:src|href)=["']([^"'\n]+)|^\[.+\]: +(\S+)""", re.MULTILINE
)
"""Matches the target of a link or a picture, in Markdown or HTML."""


class Selection(NamedTuple):
    """The files that belong to an instructor's notebook."""

    released: list[str]
    hidden: list[str]
    doubtful: list[str]
    private: dict[str, str]
    """The private files that students would need → why they must not get them."""


def list_instructors_files(notebook: Notebook, entries: Mapping[str, Path]) -> dict[str, Path]:
    """Return the files among the entries of a notebook's folder, and those in the subfolders that
    the notebook or a module may name.
    """
    text = _normalize("\n".join(cell.source for cell in notebook.cells))
    text += "\n".join(read_declarations(notebook))
    allowed = {name: path for name, path in entries.items() if not _is_left_out(path)}
    folders = {name: path for name, path in allowed.items() if path.is_dir()}
    new_files = {name: path for name, path in allowed.items() if path.is_file()}
    files: dict[str, Path] = {}
    while True:
        files |= new_files
        modules = (path for path in new_files.values() if folders and path.suffix == ".py")
        text += "".join(path.read_text(encoding="utf-8", errors="replace") for path in modules)
        named = {name: folders.pop(name) for name in list(folders) if name in text}
        new_files = {
            normalize("NFC", (name / path.relative_to(folder)).as_posix()): path
            for name, folder in named.items()
            for path in islice(_walk_folder(folder), ENTRIES_MAX)
        }
        if not new_files:
            return files


def _walk_folder(folder: Path) -> Iterator[Path]:
    for parent, subfolders, names in folder.walk():
        if course_files.is_course_folder(parent, names):
            subfolders.clear()
            continue
        subfolders[:] = sorted(name for name in subfolders if not _is_left_out(parent / name))
        paths = (parent / name for name in sorted(names))
        yield from (path for path in paths if not _is_left_out(path) and path.is_file())


def _is_left_out(path: Path) -> bool:
    # A link may lead to any file.
    return path.is_symlink() or bool(course_files.PRIVATE_NAMES.fullmatch(path.name))


def select_files(notebook: Notebook, files: Files) -> Selection:
    """Sort the files beside a notebook, and leave out those that do not belong to it.

    Raises:
        NotebookError: a cell has misplaced markers.
    """
    uses = _Uses(notebook, files)
    selection = Selection([], [], [], {})
    for name in sorted(files):
        group = uses.choose_group(name)
        if group is None:
            continue
        content = files[name]()
        is_declared = uses.declared.get(name) == PUBLIC_LIST
        is_named = is_declared or uses.whole.reads(name)
        if reason := course_files.describe_private(content):
            if is_named and group == "hidden":
                selection.hidden.append(name)
            elif is_named:
                selection.private[name] = reason
        elif is_declared or not course_files.lists_people(content):
            getattr(selection, group).append(name)
        # A class list lies beside the notebook, where a mention or a pattern raises no doubt.
        elif is_named or "/" in name or name in uses.links:
            (selection.hidden if group == "hidden" else selection.doubtful).append(name)
    return selection


def read_declarations(notebook: Notebook) -> dict[str, str]:
    """Return each file or folder that the metadata lists, with the name of its list."""
    declared = {}
    for key in LISTS:
        names = notebook.homework.get(key) or []
        for name in names if isinstance(names, list) else [names]:
            declared[normalize("NFC", str(name)).removeprefix("./").rstrip("/")] = key
    return declared


class _Uses:
    """The ways in which the parts of an instructor's notebook name files."""

    def __init__(self, notebook: Notebook, files: Files) -> None:
        sources = [cell.source for cell in notebook.cells if cell.kind == "code"]
        prose = "\n".join(nb.visible(cell) for cell in notebook.cells if cell.kind != "code")
        targets = (re.split("[#?]", "".join(groups))[0] for groups in LINK.findall(prose))
        self.links = {_normalize(target).removeprefix("./") for target in targets}
        self.declared = read_declarations(notebook)
        self.public = read_code(map(_remove_hidden_parts, sources), files)
        self.whole = read_code(sources, files)
        self._hidden_patterns = replace(
            self.whole,
            words=self.whole.words - self.public.words,
            globs=self.whole.globs - self.public.globs,
            templates=self.whole.templates - self.public.templates,
        )
        visible_texts = (*map(nb.visible, notebook.cells), self.public.module_text)
        self._visible_text = _normalize("\n".join(visible_texts))
        self._hidden_text = _normalize("\n".join(_list_hidden_texts(notebook)))

    def choose_group(self, name: str) -> Group | None:
        """Return the group of a file by its name alone, or None if the notebook does not use it."""
        places = (name, *list_folders(name))
        declaration = next(filter(None, map(self.declared.get, places)), "")
        if name in self.declared or declaration == HIDDEN_LIST:
            return "released" if declaration == PUBLIC_LIST else "hidden"
        if self.public.reads(name):
            return "released" if declaration or not self._may_be_solution(name) else "doubtful"
        if name.endswith(".ipynb"):  # a text may point to a lesson
            return "hidden" if self.whole.reads(name) else None
        may_be_needed = name in self.links or self.public.may_read(name)
        if self._is_hidden(name):
            return "doubtful" if may_be_needed else "hidden"
        # Beside the notebook, a pattern also matches the instructor's other files.
        if declaration or name in self.links or ("/" in name and self.public.matches_glob(name)):
            return "released"
        if may_be_needed or self.public.names_folder_of(name) or self._is_mentioned(name):
            return "doubtful"
        is_in_hidden_folder = _mentions_folder(self._hidden_text, name)
        return "hidden" if is_in_hidden_folder or self.whole.names_folder_of(name) else None

    def _is_hidden(self, name: str) -> bool:
        file_name = name.rpartition("/")[2]
        return self._hidden_patterns.may_read(name) or _mentions(self._hidden_text, file_name)

    def _is_mentioned(self, name: str) -> bool:
        return _mentions(self._visible_text, name) or _mentions_folder(self._visible_text, name)

    def _may_be_solution(self, name: str) -> bool:
        """Return True for a module that only a solution imports."""
        path = PurePosixPath(name)
        if path.suffix not in (".py", ".ipynb"):
            return False
        word = re.escape(path.parent.name if path.stem == "__init__" else path.stem)
        forms = rf"(?:^\s*from|\bimport|%run)\b.*\b{word}\b|\b{word}{path.suffix}|`{word}[`.]"
        return not re.search(forms, self._visible_text, re.MULTILINE)


def _mentions(text: str, name: str) -> bool:
    """Return True if a text has a file's name. Without a suffix, it could be an ordinary word."""
    word = re.escape(name)
    pattern = rf"(?<![\w.-]){word}(?![\w-])" if "." in name else rf"""["'`/]{word}["'`]"""
    return name in text and bool(re.search(pattern, text))


def _mentions_folder(text: str, name: str) -> bool:
    """Return True if a text names a folder with this file, and not just another file in it."""
    words = map(re.escape, list_folders(name))
    return any(re.search(rf"(?<![\w.-]){word}/(?![\w-])|`{word}`", text) for word in words)


def _remove_hidden_parts(source: str) -> str:
    return nb.remove_region(nb.remove_region(source, HIDDEN), SCHEME)


def _list_hidden_texts(notebook: Notebook) -> Iterator[str]:
    """Yield the hidden tests, the mark schemes and the written solutions."""
    for cell in notebook.cells:
        yield nb.inside_region(cell.source, HIDDEN)
        yield nb.inside_region(cell.source, SCHEME)
        if cell.solution and cell.kind != "code":
            yield nb.inside_region(cell.source, SOLUTION) or cell.source


def _normalize(text: str) -> str:
    return normalize("NFC", unquote(text))

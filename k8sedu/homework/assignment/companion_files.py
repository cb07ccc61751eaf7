"""Store the files that belong to a notebook: tables, pictures, and modules with helpers.

For an instructor's notebook, `released_files` says which files belong to it. The hidden ones are
available to the checks, but not to the answers.

A file belongs to a student's notebook if its text names the file or its folder. Modules and data
that a student hands in with a notebook belong to it even if it does not name them.

The files are stored in the notebook's metadata. So every process and every copy has them, and a
notebook with a changed file counts as changed.

Left out: files that a notebook reads from other places, such as the student's downloads. If a file
with the same name belongs to the notebook, it is used instead.
"""

import os
import re
import sys
from base64 import b64decode, b64encode
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import chdir, contextmanager, suppress
from functools import lru_cache, partial
from itertools import islice
from pathlib import Path, PurePosixPath
from typing import Any
from unicodedata import normalize

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.external_cells import FILE_STEM
from k8sedu.homework.assignment.notebook import Notebook, NotebookError, visible
from k8sedu.homework.assignment.released_files import (
    ENTRIES_MAX,
    list_instructors_files,
    select_files,
)
from k8sedu.host.files import write_whole
from k8sedu.host.temporary import TemporaryFolder
from k8sedu.language import plural
from k8sedu.outputs.private import create_handout_folder

BYTES_MAX = 10_000_000
FILES_MAX = 100
# The metadata keys for the files that students get, and for those that they do not.
KEY = "beside"
HIDDEN_KEY = "beside_hidden"
IGNORED_FILES = re.compile(
    r"\._.*|\.DS_Store|\.git.*|\.ipynb_checkpoints|\.venv|__pycache__|__MACOSX"
    r"|.*\.(?:ipynb(?:\..*)?|secret|pyc)|.*_misconceptions\.py|(?:timestamp|late)\.txt"
    rf"|{FILE_STEM}.*"
)
"""Files that never belong to a notebook: those that tools leave behind, notebooks (unless it runs
them with `%run`), keys, an assignment's misconceptions, notes on the submission time, and the files
of external cells.
"""
DOCUMENTS = re.compile(
    r".*\.(?:pdf|html?|docx?|odt|pptx?|png|jpe?g|heic|gif|mp4|zip)", re.IGNORECASE
)
"""Files that students hand in for a person. They belong to a notebook only if it names them."""
PATHS = re.compile(
    r"""(?P<quote>["'])(?P<path>(?:[^"'\n]*[/\\])?(?P<file>[^"'/\\\n]+))(?P=quote)"""
)
"""Matches a quoted string such as "data/rain.csv", with the whole path and the file's name."""
OPENS_FOLDER = (
    r"(?:\b(?:chdir|listdir|scandir|walk|glob|Path|join)\(|sys\.path\.(?:append\(|insert\(\d+,))\s*"
)
"""The pattern for the start of a call that takes a folder, such as `os.listdir(`."""
IMPORTS = re.compile(r"^\s*(?:from|import)\s(.*)", re.MULTILINE)


class FilesError(NotebookError):
    """The files beside a notebook are too large."""


def read(
    path: Path,
    *,
    is_instructors: bool = False,
    others: Mapping[str, Path] | None = None,
    external_code: Sequence[str] = (),
) -> bytes:
    """Return a notebook's bytes, with the files that belong to the notebook stored in its metadata.
    These files are chosen from `others`, which a student handed in with it, or by default from the
    files in the same folder. The `external_code` that the notebook loads can name them, too.

    Raises:
        NotebookError: the notebook cannot be read.
        FilesError: the files are too large.
    """
    content = nb.read_bytes(path)
    is_handed_in = others is not None
    others = list_candidate_files(path.parent) if others is None else others
    others = {name: file for name, file in others.items() if file != path}
    if not others:
        return content
    try:
        notebook = nb.parse(content, name=path.name)
        visible_text = "\n".join(map(visible, notebook.cells)) if is_instructors else ""
    except NotebookError:
        return content  # the caller reports the error
    if all_files_of(notebook):
        return content  # a copy that already contains its files
    if is_instructors:
        groups = _read_instructors_files(notebook, others, visible_text)
        return _embed_files(notebook, groups) if any(groups.values()) else content
    sources = [*(cell.source for cell in notebook.cells), *external_code]
    files = _read_mentioned_files(others, "\n".join(sources))
    if is_handed_in:
        with suppress(FilesError):  # the named files are enough
            files = _read_contents(_select_data_files(others), already_read=files)
    return _embed_files(notebook, {KEY: files}) if files else content


def _read_instructors_files(
    notebook: Notebook, entries: Mapping[str, Path], visible_text: str
) -> dict[str, dict[str, bytes]]:
    """Return the files that answers can read, and those that only the checks can read."""
    paths = list_instructors_files(notebook, entries)
    selection = select_files(
        notebook, {name: partial(_read_start, path) for name, path in paths.items()}
    )
    unclear = [*selection.doubtful, *selection.private]
    names = (*selection.released, *selection.hidden, *unclear)
    files = _read_contents({name: paths[name] for name in names})
    # An unclear file stops a new release. A class of 0.9.0 has it, and its answers may read it.
    received = [name for name in unclear if name.partition("/")[0] in visible_text]
    public = {name: files[name] for name in (*selection.released, *received)}
    return {KEY: public, HIDDEN_KEY: {name: files[name] for name in files.keys() - public}}


def _read_start(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(BYTES_MAX)


def files_of(notebook: Notebook) -> Mapping[str, bytes]:
    """Return the files that belong to a notebook, by their paths relative to its folder. Files that
    students must not see are left out.
    """
    return _decode_files(notebook.content, KEY) if _has_files(notebook) else {}


def all_files_of(notebook: Notebook) -> Mapping[str, bytes]:
    """Return the files that belong to a notebook, with those that students must not see."""
    return _decode_all_files(notebook.content) if _has_files(notebook) else {}


def paths_of(notebook: Notebook, path: Path) -> list[Path]:
    """Return the path of a notebook, and the paths of all files that were read with it."""
    return [path, *(path.parent / name for name in all_files_of(notebook))]


def keep_only(notebook: Notebook, files: Mapping[str, bytes]) -> Notebook:
    """Return the notebook with these files in place of all that it has."""
    return nb.parse(_embed_files(notebook, {KEY: files, HIDDEN_KEY: {}}), name=notebook.name)


def _has_files(notebook: Notebook) -> bool:
    return _mentions_files(notebook.content)


@lru_cache(maxsize=2)  # grading asks many times about the assignment and the submission
def _mentions_files(content: bytes) -> bool:
    """Test cheaply, without parsing. With no closing quote, this also finds `HIDDEN_KEY`."""
    return f'"{KEY}'.encode() in content


@lru_cache(maxsize=8)  # the whole class shares one assignment
def _decode_files(content: bytes, key: str) -> Mapping[str, bytes]:
    metadata = nb.parse(content).data.get("metadata")
    section = metadata.get("k8sedu") if isinstance(metadata, dict) else None
    files = section.get(key) if isinstance(section, dict) else None
    if not isinstance(files, dict):
        return {}
    return {
        name: b64decode(text)
        for name, text in files.items()
        if isinstance(text, str) and _is_inside(name)
    }


def _decode_all_files(content: bytes) -> Mapping[str, bytes]:
    return {**_decode_files(content, HIDDEN_KEY), **_decode_files(content, KEY)}


def write(files: Mapping[str, bytes], folder: Path) -> None:
    """Write the files into a folder."""
    for name, content in files.items():
        path = folder / name
        create_handout_folder(path.parent)
        write_whole(path, content)


@contextmanager
def reachable(notebook: Notebook | None) -> Iterator[None]:
    """Let the instructor's code open and import the files beside the notebook."""
    if notebook is None or not all_files_of(notebook):
        yield
        return
    folder = str(_unpack_files(notebook.content).path)
    loaded_modules = {*sys.modules}
    search_path = [*sys.path]
    sys.path.insert(0, folder)
    try:
        with chdir(folder):
            yield
    finally:
        sys.path[:] = search_path
        # Forget the notebook's modules: another notebook may have different ones of the same name.
        for name in sorted({*sys.modules} - loaded_modules):
            file = getattr(sys.modules[name], "__file__", None)
            if file and file.startswith(folder):
                del sys.modules[name]


@lru_cache(maxsize=4)
def _unpack_files(content: bytes) -> TemporaryFolder:
    """Return a folder with a notebook's files. It is deleted when it leaves the cache."""
    folder = TemporaryFolder()
    write(_decode_all_files(content), folder.path)
    return folder


def localize_paths(cells: Sequence[str], names: Mapping[str, bytes]) -> tuple[str, ...]:
    r"""Return code in which each path to a file with one of these names, such as
    `C:\Users\ada\rain.csv`, is replaced by the path from the notebook.

    A file name without a folder is not replaced if the code also names the folder, because the code
    may join the two.

    >>> localize_paths(["read('/content/drive/Rain.csv')"], {"data/rain.csv": b""})
    ("read('data/rain.csv')",)
    >>> localize_paths(["read(join('data', 'rain.csv'))"], {"data/rain.csv": b""})
    ("read(join('data', 'rain.csv'))",)
    """
    path_by_file_name = {PurePosixPath(name).name.casefold(): name for name in names}
    code = "\n".join(cells) if names else ""
    # The files whose folder ends a string in the code, as in "data" or "../data/".
    in_named_folder = {
        name
        for name in names
        if "/" in name
        and re.search(rf"""["'/\\]{re.escape(PurePosixPath(name).parent.name)}[/\\]*["']""", code)
    }

    def replace_path(match: re.Match[str]) -> str:
        name = path_by_file_name.get(match["file"].casefold())
        is_kept = name is None or match["path"] in names
        if is_kept or (name in in_named_folder and match["path"] == match["file"]):
            return match[0]
        return f"{match['quote']}{name}{match['quote']}"

    return tuple(PATHS.sub(replace_path, cell) for cell in cells) if names else tuple(cells)


# -- which files belong to a notebook --------------------------------------------------------------


def list_candidate_files(folder: Path) -> dict[str, Path]:
    """Return the files and folders that may belong to a notebook in this folder, by name."""
    with os.scandir(folder) as entries:
        return {
            normalize("NFC", entry.name): Path(entry.path)
            for entry in entries
            if (entry.name.endswith(".ipynb") or not IGNORED_FILES.fullmatch(entry.name))
            and not entry.is_symlink()
        }


def find_added_files(folder: Path, released: Collection[str]) -> dict[str, Path]:
    """Return the files and folders that a student has added to the `released` files, also inside
    the folders of these files.
    """
    top_level_names = {name.partition("/")[0] for name in released}
    paths: dict[str, Path] = {}
    for name, path in list_candidate_files(folder).items():
        paths |= _expand_folders({name: path}) if name in top_level_names else {name: path}
    return {name: path for name, path in paths.items() if name not in released}


def _read_mentioned_files(candidates: Mapping[str, Path], text: str) -> dict[str, bytes]:
    """Return the contents of the files that a text names. If one of them is a module or a package,
    include the files that it names.
    """
    text = normalize("NFC", text)
    mentioned: dict[str, Path] = {}
    while newly_mentioned := {
        name: path
        for name, path in candidates.items()
        if name not in mentioned and _is_mentioned(text, path, name)
    }:
        mentioned |= newly_mentioned
        text += "".join(
            path.read_text(encoding="utf-8", errors="replace")
            for path in _expand_folders(newly_mentioned).values()
            if path.suffix in (".py", ".ipynb")
        )
    return _read_contents(mentioned)


def _select_data_files(candidates: Mapping[str, Path]) -> dict[str, Path]:
    """Return the files and folders that code may read: all but documents and hidden ones."""
    return {
        name: path
        for name, path in candidates.items()
        if not DOCUMENTS.fullmatch(name) and not IGNORED_FILES.fullmatch(name) and name[0] != "."
    }


def _expand_folders(entries: Mapping[str, Path]) -> dict[str, Path]:
    """Return these files, and the files in these folders, by their paths from the notebook."""
    return {
        normalize("NFC", (name / file.relative_to(path)).as_posix()): file
        for name, path in entries.items()
        for file in _list_files(path)
    }


def _read_contents(
    entries: Mapping[str, Path], *, already_read: Mapping[str, bytes] = {}
) -> dict[str, bytes]:
    """Return the contents of these files and folders, together with those `already_read`.

    Raises:
        FilesError: the files are too large.
    """
    paths = {
        name: path for name, path in _expand_folders(entries).items() if name not in already_read
    }
    size = sum(path.stat().st_size for path in paths.values()) + sum(
        map(len, already_read.values())
    )
    if size > BYTES_MAX or len(paths) + len(already_read) > FILES_MAX:
        actual = f"{plural(len(paths), 'file')} with {size / 1e6:.0f} MB"
        limit = f"{FILES_MAX} files with {BYTES_MAX / 1e6:.0f} MB"
        names = ", ".join(sorted({name.partition("/")[0] for name in entries}))
        raise FilesError(f"the notebook uses {names}: {actual}, expected at most {limit}")
    contents = {name: path.read_bytes() for name, path in paths.items()}
    return dict(sorted({**already_read, **contents}.items()))


def _is_mentioned(text: str, path: Path, name: str) -> bool:
    """Return True if a text names a file or a folder, or imports it."""
    stem = name.removesuffix(".py")
    is_folder = path.is_dir()
    if stem not in text:
        return False
    if name.endswith(".ipynb"):
        return bool(re.search(rf"""%run\s+(?:-\w+\s+)*["']?(?:\./)?{re.escape(name)}""", text))
    if is_folder or path.suffix == ".py":
        imported = (word for line in IMPORTS.findall(text) for word in re.findall(r"\w+", line))
        if stem in imported:
            return True
    # A name without a dot could be an ordinary word. So a folder must appear as `data/` or in a
    # call such as `listdir("data")`, and such a file must be quoted.
    word = re.escape(name)
    quoted = rf"""(["'`]){word}\1"""
    if is_folder:
        return bool(re.search(rf"(?<![\w.-]){word}/|{OPENS_FOLDER}{quoted}", text))
    return bool(re.search(rf"(?<![\w.-]){word}(?![\w-])" if "." in name else quoted, text))


def _list_files(path: Path) -> list[Path]:
    """Return the file, or all files in a folder. If the folder contains notebooks, return none of
    them, because it does not belong to this notebook.
    """
    if path.is_file():
        return [path]
    files = []
    for entry in islice(path.rglob("*"), ENTRIES_MAX):
        folders = entry.relative_to(path).parent.parts
        if entry.is_file() and not entry.is_symlink() and not any(map(_is_ignored, folders)):
            files.append(entry)
    if any(file.suffix in (".ipynb", ".secret") for file in files):
        return []
    return [file for file in files if not _is_ignored(file.name)]


def _is_ignored(name: str) -> bool:
    return name.startswith(".") or bool(IGNORED_FILES.fullmatch(name))


def _embed_files(notebook: Notebook, groups: Mapping[str, Mapping[str, bytes]]) -> bytes:
    """Return the notebook's bytes with these files in its metadata."""
    data: dict[str, Any] = dict(notebook.data)
    metadata = dict(data.get("metadata") or {})
    section = metadata.get("k8sedu")
    encoded = {
        key: {name: b64encode(content).decode() for name, content in files.items()}
        for key, files in groups.items()
        if files
    }
    fields = section.items() if isinstance(section, dict) else ()
    metadata["k8sedu"] = {key: value for key, value in fields if key not in groups} | encoded
    return nb.to_text({**data, "metadata": metadata}).encode()


def _is_inside(name: str) -> bool:
    """Return True if a path leads to a file below the notebook's folder."""
    parts = PurePosixPath(name).parts
    return bool(parts) and not name.startswith("/") and ".." not in parts and "\\" not in name

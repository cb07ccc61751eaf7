"""Find and run the file with an assignment's checks on a student's machine.

See `assignment.external_cells` for how a cell becomes such a file.
"""

import linecache
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.external_cells import build_files, name_file
from k8sedu.host.running_notebook import NOTEBOOK_PATHS
from k8sedu.language import Words

MISSING = Words(
    "{} is missing; it came with this notebook, so put it into {}",
    "找不到 {}；它是和这个笔记本一起发给你的，请把它放进 {}",
)
CHANGED = Words(
    "{} was changed; replace it with the original that came with this notebook",
    "{} 被改动过；请换回和这个笔记本一起发给你的原文件",
)
REPLACED = Words(
    "{} was changed, so the original checks are used instead, as in grading",
    "{} 被改动过，所以和批改时一样，使用原来的检查",
)


class ChecksFileError(K8sEduError, LookupError):
    """The file with an assignment's checks is missing, or has been changed."""


class Checks(NamedTuple):
    """The code of an external cell, and a note if the student's file differs from it."""

    code: str
    note: str = ""


def load_checks(file: str, names: dict[str, Any], *, language: str = "en") -> None:
    """Run the file with an assignment's checks as if it were a cell of the notebook.

    `k8sedu homework release` writes this call in place of each `external` block.

    Args:
        file: the name of the file, which is next to the notebook or in the current folder.
        names: the notebook's `globals()`.
        language: the language of the messages, "en" or "zh".

    Raises:
        ChecksFileError: the file is missing, or has been changed.
    """
    folders = [Path(names[name]).parent for name in NOTEBOOK_PATHS if names.get(name)]
    # IPython lists the folder in which it started, which a student's `%cd` may have left.
    folders += map(Path, names.get("_dh", ()))
    code, note = find_checks(file, folders, language=language)
    if note:
        sys.stderr.write(f"{note}\n")
    # Tracebacks and `inspect` need the text that runs, which may not be the text on the disk.
    linecache.cache[file] = (len(code), None, code.splitlines(keepends=True), file)
    exec(compile(code, file, "exec", dont_inherit=True), names)


def find_checks(file: str, folders: Iterable[Path], *, language: str) -> Checks:
    """Return the original code of a file: from these folders, from the current one, or from one of
    the course's own assignments.

    Raises:
        ChecksFileError: the file is missing, or has been changed.
    """
    existing_folders = [*filter(Path.is_dir, folders), Path()]
    copies = list(_read_copies(file, existing_folders))
    for code in copies:
        if name_file(code) == file:
            return Checks(code)
    if code := _find_built_in_code(file):
        return Checks(code, REPLACED.in_(language).format(file) if copies else "")
    problem = CHANGED if copies else MISSING
    raise ChecksFileError(problem.in_(language).format(file, existing_folders[0].resolve()))


def _read_copies(file: str, folders: Iterable[Path]) -> Iterator[str]:
    for folder in folders:
        # A browser may add ` (1)` or `.txt` to the name of a download.
        for path in sorted(folder.glob(f"{Path(file).stem}*")):
            with suppress(OSError):
                yield path.read_text(encoding="utf-8-sig", errors="replace")


def _find_built_in_code(file: str) -> str:
    from k8sedu.homework.submissions import sources  # slow to import, and rarely needed

    for name in sources.list_built_in_assignments():
        for notebook in sources.list_editions(name):
            if content := build_files(notebook).get(file):
                return content.decode()
    return ""

"""A lecturer's own lessons in `k8sedu lab`.

Their steps are code from a source file, so they run by themselves only if the user names that file
in the command. The permission lasts for one run of JupyterLab.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.course import lesson_cells, source
from k8sedu.course.reader.copies import LessonsError, copy_files, edition_in, home
from k8sedu.course.reader.launch import KnownCellsByPath, known_cells
from k8sedu.publishing import generate


class OwnLessons(NamedTuple):
    """The copies of a lecturer's lessons in the student's folder."""

    known: KnownCellsByPath
    """The code cells of each notebook, by which the JupyterLab extension recognizes it."""
    kept: tuple[str, ...]
    """The copies that were not replaced because the student had changed them."""


def add(sources: Sequence[Path], folder: Path) -> OwnLessons:
    """Copy sources with their notebooks, pictures and other files into the student's folder.

    Raises:
        LessonsError: a notebook has not been built, its name is taken, or the folder has a changed
            copy of a source.
        SourceError: a source is not written correctly.
    """
    course_files = edition_in(home())
    files: dict[str, Path] = {}
    cells_by_notebook = {}
    for path in sources:
        lesson = source.read(path)
        for language, notebook in generate.own_notebooks(path).items():
            if not notebook.is_file():
                raise LessonsError(f"{notebook} is missing; build it with: k8sedu lesson {path}")
            name = notebook.absolute().relative_to(path.absolute().parent).as_posix()
            if name in course_files or files.setdefault(name, notebook) != notebook:
                raise LessonsError(f"another lesson has the name {name}; rename {path}")
            cells_by_notebook[name] = known_cells(lesson_cells.cells(lesson, language))
        for name, file in lesson.files().items():
            if (
                name not in course_files
                and files.setdefault(name, file).read_bytes() != file.read_bytes()
            ):
                raise LessonsError(f"another lesson has a different file {name}; rename {file}")
        files[path.name] = path
    edited_copies = copy_files(files, folder)
    for path in sources:
        # The notebook reads its steps from the copy, which must be the code that the user named.
        if (folder / path.name).read_bytes() != path.read_bytes():
            raise LessonsError(
                f"{folder / path.name} has been changed and differs from {path}; rename or delete it"
            )
    return OwnLessons(cells_by_notebook, edited_copies)

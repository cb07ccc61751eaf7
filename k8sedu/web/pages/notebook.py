"""Find and read the notebook for a deck or a page.

Notebooks are read as plain JSON, which takes a millisecond. The library that validates the format
takes a second to import, so only running a notebook uses it. The notebook file is never changed.

Left out: notebooks in format 3 and older, which JupyterLab can save in the current format.
"""

from __future__ import annotations

from pathlib import Path

from k8sedu.course.lesson_list import current
from k8sedu.language import known_language
from k8sedu.markup.notebook import Notebook, NotebookError, of_json
from k8sedu.text.json_input import loads


def read(path: Path) -> Notebook:
    """Read a notebook, including its outputs. A lesson is also found under its former number.

    Raises:
        NotebookError: the file is not a notebook of format 4.
    """
    path = current(path)
    try:
        data = loads(path.read_text(encoding="utf-8"))
    except ValueError as error:
        raise NotebookError(f"{path}: not a valid Jupyter notebook ({error})") from error
    return of_json(data, path)


def in_language(path: Path, language: str | None) -> Path:
    """Return the path of the lesson in a language: `zh/NAME` below its folder, or `../NAME` above
    it. Without a translation, return the given path.

    >>> in_language(Path("notebooks/none.ipynb"), "zh")
    PosixPath('notebooks/none.ipynb')
    """
    if language is None:
        return path
    folder = path.absolute().parent
    english_folder = folder.parent if folder.name == "zh" else folder
    translation = current(
        (english_folder / "zh" if known_language(language) == "zh" else english_folder) / path.name
    )
    return translation if translation.is_file() and translation != path.absolute() else path

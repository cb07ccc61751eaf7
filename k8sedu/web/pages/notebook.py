"""Find and read the notebook for a deck or a page.

Notebooks are read as plain JSON, which takes a millisecond. The library that validates the format
takes a second to import, so only running a notebook uses it. The notebook file is never changed.

Left out: notebooks in format 3 and older, which JupyterLab can save in the current format.
"""

from pathlib import Path

from k8sedu.course.lesson_list import resolve_renumbered_path
from k8sedu.language import check_language_code
from k8sedu.markup.notebook import Notebook, NotebookError, notebook_from_json
from k8sedu.text.json_input import loads


def read(path: Path) -> Notebook:
    """Read a notebook, including its outputs. A lesson is also found under its former number.

    Raises:
        NotebookError: the file is not a notebook of format 4.
    """
    path = resolve_renumbered_path(path)
    try:
        data = loads(path.read_text(encoding="utf-8"))
    except ValueError as error:
        raise NotebookError(f"{path}: not a valid Jupyter notebook ({error})") from error
    return notebook_from_json(data, path)


def find_translation(path: Path, language: str | None) -> Path:
    """Return the path of the lesson in a language: `zh/NAME` below its folder, or `../NAME` above
    it. Without a translation, return the given path.

    >>> find_translation(Path("notebooks/none.ipynb"), "zh")
    PosixPath('notebooks/none.ipynb')
    """
    if language is None:
        return path
    folder = path.absolute().parent
    english_folder = folder.parent if folder.name == "zh" else folder
    translation = resolve_renumbered_path(
        (english_folder / "zh" if check_language_code(language) == "zh" else english_folder)
        / path.name
    )
    return translation if translation.is_file() and translation != path.absolute() else path

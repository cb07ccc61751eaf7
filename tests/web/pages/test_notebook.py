import json
from pathlib import Path

import pytest

from k8sedu.markup.notebook import Cell, NotebookError
from k8sedu.web.pages.notebook import find_translation, read


def written(path: Path, *cells: dict[str, object]) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": list(cells)}),
        encoding="utf-8",
    )
    return path


def test_a_notebook_is_read_as_it_lies_there(tmp_path: Path) -> None:
    """Text stored as a list of lines is joined; a cell without an ID gets its position as one."""
    path = written(
        tmp_path / "a.ipynb", {"cell_type": "markdown", "metadata": {}, "source": ["# A\n", "b"]}
    )
    (cell,) = read(path).cells
    assert (cell.id, cell.kind, cell.source) == ("cell-0", "markdown", "# A\nb")
    assert read(path).title == "A"


@pytest.mark.parametrize("text", ["", "[]", '{"nbformat": 3}', "\x00"])
def test_what_is_no_notebook_is_told_in_a_sentence(tmp_path: Path, text: str) -> None:
    """The error names the damaged or unrelated file and says what was expected."""
    path = tmp_path / "bad.ipynb"
    path.write_text(text)
    with pytest.raises(NotebookError, match=r"bad\.ipynb: not (a valid Jupyter|in) notebook"):
        read(path)


def test_the_folder_says_the_language(tmp_path: Path) -> None:
    """A notebook in `zh` is Chinese, and each finds its version in the other language."""
    english, chinese = written(tmp_path / "a.ipynb"), written(tmp_path / "zh" / "a.ipynb")
    assert (read(english).language, read(chinese).language) == ("en", "zh")
    assert find_translation(english, "zh") == chinese
    assert find_translation(chinese, "en") == english
    assert find_translation(english, None) == find_translation(english, "en") == english


def test_a_notebook_without_a_twin_stays_itself(tmp_path: Path) -> None:
    """An instructor's own notebook is shown unchanged, whatever language is requested."""
    path = written(tmp_path / "mine.ipynb")
    assert find_translation(path, "zh") == path


def test_metadata_and_tags_say_the_same() -> None:
    """JupyterLab's slide type and a tag with the same name have the same effect; `-` has none."""
    by_type = Cell("a", "code", "", {"slideshow": {"slide_type": "fragment"}})
    by_tag = Cell("b", "code", "", {"tags": ["fragment"]})
    neither = Cell("c", "code", "", {"slideshow": {"slide_type": "-"}})
    assert [cell.is_marked_as("fragment") for cell in (by_type, by_tag, neither)] == [
        True,
        True,
        False,
    ]
    assert neither.slide_type == ""


def test_a_lesson_is_read_under_its_former_number(tmp_path: Path) -> None:
    """So is its translation. A reader's own copy under the former name comes first."""
    english, chinese = (written(tmp_path / one / "04_write_raft.ipynb") for one in ("", "zh"))
    former = tmp_path / "34_write_raft.ipynb"
    assert read(former).path == english
    assert find_translation(former, "zh") == chinese
    assert read(written(former)).path == former

"""Tests for a lecturer's own lessons in `k8sedu lab`: only the code that the user names may run."""

from pathlib import Path

import pytest

from k8sedu.course import source
from k8sedu.course.reader.copies import LessonsError
from k8sedu.publishing import generate, own_lessons

SOURCE = "<!-- text title -->\n# Votes\n\n<!-- cell size -->\n```python\nsize = 5\n```\n"


def built(path: Path) -> Path:
    """Write a source and its notebook."""
    path.write_text(SOURCE, encoding="utf-8")
    notebook = generate.rebuild_without_running(source.read(path), "en")
    path.with_suffix(".ipynb").write_text(notebook, encoding="utf-8")
    return path


def test_the_source_decides_what_runs(tmp_path: Path) -> None:
    """Source and notebook are copied. Code that only the notebook has is not listed."""
    path = built(tmp_path / "votes.md")
    notebook = path.with_suffix(".ipynb")
    notebook.write_text(notebook.read_text().replace("size = 5", "size = 7"))
    own = own_lessons.add([path], tmp_path / "mine")
    assert own.known["votes.ipynb"][-1].code == "size = 5"
    assert {file.name for file in (tmp_path / "mine").glob("v*")} == {"votes.md", "votes.ipynb"}


def test_a_changed_copy_of_the_source_is_refused(tmp_path: Path) -> None:
    """Its steps would run in place of the named ones. It is not overwritten, either."""
    path = built(tmp_path / "votes.md")
    own_lessons.add([path], tmp_path / "mine")
    (tmp_path / "mine" / "votes.md").write_text("mine")
    with pytest.raises(LessonsError, match="has been changed"):
        own_lessons.add([path], tmp_path / "mine")
    assert (tmp_path / "mine" / "votes.md").read_text() == "mine"


def test_a_lesson_needs_its_notebook_and_its_own_name(tmp_path: Path) -> None:
    """Each error says what to do."""
    with pytest.raises(LessonsError, match=r"another lesson has the name glossary\.ipynb"):
        own_lessons.add([built(tmp_path / "glossary.md")], tmp_path / "mine")
    (tmp_path / "votes.md").write_text(SOURCE)
    with pytest.raises(LessonsError, match="build it with: k8sedu lesson"):
        own_lessons.add([tmp_path / "votes.md"], tmp_path / "mine")

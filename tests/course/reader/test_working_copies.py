"""The current lesson beside an outdated copy: its name, its labs, and the links that lead to it."""

import json
from pathlib import Path

import pytest

from k8sedu.course import editions
from k8sedu.course.reader import copies, launch
from k8sedu.course.steps import navigation
from k8sedu.course.steps.progress import Progress
from k8sedu.stage.widgets.sessions import Session

CLICK = [5_000_000, 3, None, None, "command", "get pods"]


def write_lesson(path: Path, edition: int, *more_cells: str) -> None:
    """Write a notebook of lesson 2."""
    codes = [f'lessons.begin("raft_log", edition={edition})', 'lessons.step("a")', *more_cells]
    cells = [{"cell_type": "code", "source": code} for code in codes]
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({"cells": cells}), encoding="utf-8")


@pytest.fixture
def upgrade(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Return a function that installs an edition, updates the folder `mine`, and lists it."""

    def install(edition: int) -> list[str]:
        monkeypatch.setitem(editions.EDITIONS, "raft_log", edition)
        write_lesson(tmp_path / "package" / "02_raft_log.ipynb", edition)
        copies.copy_lessons(tmp_path / "package", tmp_path / "mine")
        return sorted(path.stem for path in (tmp_path / "mine").glob("*.ipynb"))

    write_lesson(tmp_path / "mine" / "02_raft_log.ipynb", 1, "mine = 1")
    return install


def test_a_new_copy_is_updated_until_it_is_edited(upgrade, tmp_path: Path) -> None:
    """The actions in labs follow from copy to copy, once."""
    mine = tmp_path / "mine"
    new, newer = mine / "02_raft_log_new.ipynb", mine / "02_raft_log_new_2.ipynb"
    Session("02_raft_log.ipynb cell lab", mine).keep([CLICK])
    assert upgrade(1) == ["02_raft_log"]
    assert upgrade(2) == upgrade(3) == ["02_raft_log", new.stem]
    assert "edition=3" in new.read_text(encoding="utf-8")
    session = Session(f"{new.name} cell lab", mine)
    assert session.recall() == [CLICK]
    session.keep([CLICK, CLICK])
    write_lesson(new, 3, "mine = 2")
    assert upgrade(3) == ["02_raft_log", new.stem]
    assert upgrade(4) == upgrade(4) == ["02_raft_log", new.stem, newer.stem]
    assert "mine = 2" in new.read_text(encoding="utf-8")
    assert Session(f"{newer.name} cell lab", mine).recall() == [CLICK, CLICK]
    assert copies.list_outdated(mine) == {"02_raft_log.ipynb": newer.name, new.name: newer.name}


def test_a_file_that_has_the_new_name_stays(upgrade, tmp_path: Path) -> None:
    """The student may have chosen the same name."""
    own = tmp_path / "mine" / "02_raft_log_new.ipynb"
    own.write_text("my notes", encoding="utf-8")
    assert upgrade(2)[-1] == "02_raft_log_new_2"
    assert own.read_text(encoding="utf-8") == "my notes"


def test_links_lead_to_the_new_copy(
    upgrade, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """They still do after the old copy is deleted, because the student's later work is there."""
    mine = tmp_path / "mine"
    upgrade(2)
    (mine / "02_raft_log.ipynb").unlink()
    upgrade(2)
    assert launch.describe_copies(mine) == {
        "redirects": [("02_raft_log.ipynb", "02_raft_log_new.ipynb")],
        "outdated": [],
    }
    shown = []
    monkeypatch.setattr(navigation, "display", lambda bundle, **_: shown.append(bundle))
    navigation.show_next(Progress(mine, "raft_election"))
    navigation.show_overview(mine)
    for bundle in shown[:2]:
        assert 'href="02_raft_log_new.ipynb"' in bundle["text/html"]
        assert 'href="02_raft_log.ipynb"' not in bundle["text/html"]

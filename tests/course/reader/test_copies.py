"""Tests for the lessons in a student's folder: changes by the student are never lost."""

import json
from hashlib import sha256
from pathlib import Path

import pytest

from k8sedu.course.reader import copies
from k8sedu.stage.widgets.sessions import Session

CLICK = [500_000, 63, "stop", "node/n5"]


@pytest.fixture
def edition(tmp_path: Path) -> Path:
    """Return a packaged course with two lessons, one of them in a folder."""
    source = tmp_path / "package"
    (source / "zh").mkdir(parents=True)
    (source / "01.ipynb").write_text("first edition")
    (source / "zh" / "01.ipynb").write_text("第一版")
    return source


def test_a_first_copy_holds_every_lesson(edition: Path, tmp_path: Path) -> None:
    """Lessons keep their paths, including folders."""
    laid = copies.copy_lessons(edition, tmp_path / "mine")
    assert (laid.folder / "zh" / "01.ipynb").read_text() == "第一版"
    assert laid.kept == ()


def test_what_jupyter_left_behind_is_no_lesson(edition: Path, tmp_path: Path) -> None:
    """Checkpoints of Jupyter in a package are not copied."""
    (edition / "zh" / ".ipynb_checkpoints").mkdir()
    (edition / "zh" / ".ipynb_checkpoints" / "01-checkpoint.ipynb").write_text("old")
    laid = copies.copy_lessons(edition, tmp_path / "mine")
    assert sorted(path.name for path in laid.folder.rglob("*.ipynb")) == ["01.ipynb", "01.ipynb"]


def test_what_a_student_changed_is_kept(edition: Path, tmp_path: Path) -> None:
    """A newer release replaces unchanged lessons, keeps changed ones, and lists these."""
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / "01.ipynb").write_text("my answers")
    for lesson in ("01.ipynb", "zh/01.ipynb"):
        (edition / lesson).write_text("second edition")
    laid = copies.copy_lessons(edition, mine)
    assert laid.kept == ("01.ipynb",)
    assert (mine / "01.ipynb").read_text() == "my answers"
    assert (mine / "zh" / "01.ipynb").read_text() == "second edition"


def test_a_lost_record_is_the_safe_side(edition: Path, tmp_path: Path) -> None:
    """If the record of copied lessons is missing, an older file counts as changed by the
    student.
    """
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / copies.RECORD).write_text("{broken")
    (edition / "01.ipynb").write_text("second edition")
    assert copies.copy_lessons(edition, mine).kept == ("01.ipynb",)


def test_a_file_of_the_student_stays(edition: Path, tmp_path: Path) -> None:
    """A notebook that does not belong to the course is not touched."""
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / "notes.ipynb").write_text("notes")
    assert copies.copy_lessons(edition, mine).kept == ()
    assert (mine / "notes.ipynb").read_text() == "notes"


def test_a_package_without_lessons_says_so(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The error contains the folder where the lessons were expected."""
    monkeypatch.setattr(copies.k8sedu, "__file__", str(tmp_path / "k8sedu" / "__init__.py"))
    with pytest.raises(copies.LessonsError, match=r"missing from .*notebooks"):
        copies.install_lessons(tmp_path)


def notebook(code: str, *outputs: str) -> str:
    """Return a notebook with one cell."""
    return json.dumps({"cells": [{"source": [code], "outputs": outputs}]})


def test_outputs_are_no_change(edition: Path, tmp_path: Path) -> None:
    """A lesson that was only run and saved keeps its outputs, until there is a new edition."""
    (edition / "01.ipynb").write_text(notebook("1"))
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / "01.ipynb").write_text(notebook("1", "an output"))
    assert copies.copy_lessons(edition, mine).kept == ()
    assert "an output" in (mine / "01.ipynb").read_text()
    (edition / "01.ipynb").write_text(notebook("2"))
    assert copies.copy_lessons(edition, mine).kept == ()
    assert (mine / "01.ipynb").read_text() == notebook("2")


def test_an_edited_copy_of_this_edition_is_not_reported(edition: Path, tmp_path: Path) -> None:
    """Students are asked to edit experiments, and there is no update that they would miss."""
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / "01.ipynb").write_text("my experiment")
    assert copies.copy_lessons(edition, mine).kept == ()
    assert (mine / "01.ipynb").read_text() == "my experiment"


def test_a_record_of_bytes_is_accepted(edition: Path, tmp_path: Path) -> None:
    """Earlier releases recorded the digest of the whole file."""
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / "01.ipynb").write_text(notebook("old"))
    record = {"01.ipynb": sha256(notebook("old").encode()).hexdigest()}
    (mine / copies.RECORD).write_text(json.dumps(record))
    assert copies.copy_lessons(edition, mine).kept == ()
    assert (mine / "01.ipynb").read_text() == "first edition"


def test_lessons_move_to_new_numbers(edition: Path, tmp_path: Path) -> None:
    """An unchanged copy makes way, a changed one stays, and the actions in labs follow once."""
    for folder in (edition, edition / "zh"):
        (folder / "07_lease.ipynb").write_text("first edition")
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    (mine / "zh" / "07_lease.ipynb").write_text("my notes")
    (mine / "99_lease.ipynb").write_text("my own file")
    for folder in (mine, mine / "zh"):
        Session("07_lease.ipynb cell lab", folder).keep([CLICK], "a run")
    for folder in (edition, edition / "zh"):
        (folder / "07_lease.ipynb").rename(folder / "10_lease.ipynb")
    assert copies.copy_lessons(edition, mine).kept == ("zh/07_lease.ipynb",)
    assert {path.relative_to(mine).as_posix() for path in mine.rglob("*lease*")} == {
        "10_lease.ipynb",
        "99_lease.ipynb",
        "zh/07_lease.ipynb",
        "zh/10_lease.ipynb",
    }
    old, new = (Session(f"{number}_lease.ipynb cell lab", mine / "zh") for number in ("07", "10"))
    assert old.recall() == new.recall() == Session(new.key, mine).recall() == [CLICK]
    assert new.recall_digest() == "a run"
    new.keep(())
    assert copies.copy_lessons(edition, mine).kept == ()
    assert new.recall() == [], "the student has started afresh"


def test_progress_in_a_checkout_is_taken_over_once(edition: Path, tmp_path: Path) -> None:
    """Earlier releases opened a checkout's lessons in place, so the progress is there."""
    (edition / "10_lease.ipynb").write_text("second edition")
    (edition / "zh" / ".k8sedu-progress.json").write_text("answers")
    Session("07_lease.ipynb cell lab", edition).keep([CLICK])
    mine = copies.copy_lessons(edition, tmp_path / "mine").folder
    assert (mine / "zh" / ".k8sedu-progress.json").read_text() == "answers"
    assert Session("10_lease.ipynb cell lab", mine).recall() == [CLICK]
    (mine / "zh" / ".k8sedu-progress.json").unlink()
    copies.copy_lessons(edition, mine)
    assert not (mine / "zh" / ".k8sedu-progress.json").exists()

"""Tests that a released lesson keeps working after a student or a lecturer has edited it."""

import json
from pathlib import Path
from typing import Any

import nbformat
import pytest
from nbclient import NotebookClient

from compat.released_lessons import read_lessons
from compat.stored import RELEASES
from k8sedu.course import lesson_cells, lessons, source
from k8sedu.course.reader import copies, launch
from k8sedu.markup.notebook import notebook_from_json
from k8sedu.publishing import editions, generate
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.structure import deck_of
from k8sedu.web.pages.execution import execute

WITHOUT_ARCHIVE = {"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"}
ARCHIVED = [folder.name for folder in RELEASES if folder.name not in WITHOUT_ARCHIVE]
EARLIER = [
    (path.stem, int(path.parent.name))
    for path in sorted(source.EARLIER_EDITIONS_FOLDER.glob("*/*.md"))
]


def find_source(notebook: dict[str, Any]) -> source.Source:
    """Return the source whose steps a released notebook runs today."""
    lesson = lesson_cells.source_of(notebook_from_json(notebook, Path("lesson.ipynb")))
    assert lesson is not None
    return lesson


def write_edited_copy(lesson: source.Source, folder: Path) -> Path:
    """Write the released notebook of an edition, with one more line in its last visible cell."""
    file = generate.notebook_path(lesson, "en").name
    notebooks = (each for release in ARCHIVED for each in read_lessons(release).values())
    notebook = next(each for each in notebooks if find_source(each) == lesson)
    visible = [section.id for section in lesson.sections if section.kind == "cell"]
    cell = next(cell for cell in notebook["cells"] if cell["id"] == visible[-1])
    cell["source"].insert(0, "print('my own line')\n")
    (folder / file).write_text(json.dumps(notebook), encoding="utf-8")
    return folder / file


@pytest.mark.parametrize("release", ARCHIVED)
def test_every_released_lesson_keeps_its_edition(release: str) -> None:
    """Texts and hidden code may improve, but other code cells need a new edition."""
    known = [*launch.known_lessons(copies.home()).values(), *launch.read_earlier_cells()]
    known_codes = [[(cell.id, cell.code) for cell in cells] for cells in known]
    for notebook in read_lessons(release).values():
        lesson = find_source(notebook)
        codes = [(cell.id, cell.code) for cell in launch.known_cells(notebook["cells"])]
        steps = [name for name, code in codes if lesson_cells.STEP.fullmatch(code)]
        advice = f"before this change, run `python -m k8sedu.publishing.editions {lesson.name}`"
        assert codes in known_codes, advice
        assert steps == [each.id for each in lesson.sections if each.kind == "step"], advice


def test_keeping_an_edition_begins_the_next(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """New notebooks name the next edition, and an edition that does not exist is refused."""
    monkeypatch.setattr(source, "EARLIER_EDITIONS_FOLDER", tmp_path)
    monkeypatch.setattr(launch, "EARLIER", tmp_path)
    editions.keep_edition("map")
    assert source.read_lesson_source("map", 1).path == tmp_path / "1/map.md"
    assert launch.read_earlier_cells()[1][0].code.endswith('language="zh")')
    cells = lesson_cells.cells(source.read_lesson_source("map"), "zh")
    assert find_source({"nbformat": 4, "cells": cells}).edition == 2
    with pytest.raises(source.SourceError, match=r"no edition 3.*upgrade k8sedu"):
        source.read_lesson_source("map", 3)


@pytest.mark.usefixtures("quick_kernels")
def test_an_edited_lesson_is_kept_and_runs(tmp_path: Path) -> None:
    """The newest edition lacks several steps of this notebook, which says how to get it."""
    path = write_edited_copy(source.read_lesson_source("raft_log", 1), tmp_path)
    assert copies.copy_files({path.name: copies.home() / path.name}, tmp_path) == (path.name,)
    client = NotebookClient(nbformat.read(path, as_version=4))
    cells = client.execute(cwd=str(tmp_path)).cells
    outputs = json.dumps([cell.get("outputs") for cell in cells])
    assert lessons.NEW_EDITION.en in outputs
    assert "my own line" in outputs
    assert "Next: " in outputs


@pytest.mark.nightly
@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize(("name", "edition"), EARLIER)
def test_an_earlier_edition_can_be_solved(name: str, edition: int, tmp_path: Path) -> None:
    """It runs as for a page, without a warning, and its tasks accept their solutions."""
    lesson = source.read_lesson_source(name, edition)
    path = write_edited_copy(lesson, tmp_path)
    cells = nbformat.read(path, as_version=4).cells
    ran = execute(path, cells=[*cells, generate.REHEARSAL])
    assert generate.remarks(lesson, ran) == ()
    assert lessons.NEW_EDITION.en not in json.dumps([cell.outputs for cell in ran.cells])


@pytest.mark.nightly
@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize(("name", "edition"), EARLIER)
def test_an_earlier_edition_becomes_a_deck(name: str, edition: int, tmp_path: Path) -> None:
    """The deck poses the questions and tasks of that edition."""
    lesson = source.read_lesson_source(name, edition)
    deck = deck_of(run_for_deck(write_edited_copy(lesson, tmp_path)))
    posed = {slide.cell.rpartition("-")[0] for slide in deck.slides}
    assert posed >= {*lesson.questions, *lesson.tasks}
    assert deck.remarks == ()

import json
from pathlib import Path

import pytest

from k8sedu.course import lessons, syllabus
from k8sedu.markup.notebook import NotebookError
from k8sedu.slides import catalogue
from k8sedu.slides.catalogue import LECTURES
from k8sedu.slides.structure import ANSWER_ARROW
from k8sedu.web.pages.notebook import read

HOME = lessons.home()


@pytest.mark.parametrize("name", catalogue.names())
def test_every_finished_deck_is_there_in_both_languages(name: str) -> None:
    """Each name leads to an English and a Chinese notebook, with the title in the list."""
    title = catalogue.names()[name]
    for language in ("en", "zh"):
        notebook = read(catalogue.find_deck_notebook(name, language))
        assert notebook.language == language
        assert notebook.title == title.in_(language)


@pytest.mark.parametrize("lecture", LECTURES, ids=lambda lecture: lecture.name)
def test_a_lecture_has_the_same_cells_in_both_languages(lecture: catalogue.Lecture) -> None:
    """Code, metadata and IDs are equal, and all text is in the right language."""
    english, chinese = (
        read(catalogue.find_deck_notebook(lecture.name, language)).cells
        for language in ("en", "zh")
    )
    assert [(cell.id, cell.kind, cell.metadata) for cell in english] == [
        (cell.id, cell.kind, cell.metadata) for cell in chinese
    ]
    assert [cell.source for cell in english if cell.kind == "code"] == [
        cell.source for cell in chinese if cell.kind == "code"
    ]
    words = [cell for cell in chinese if cell.kind == "markdown"]
    assert [
        cell.id
        for cell in words
        if not any("\u4e00" <= letter <= "\u9fff" for letter in cell.source)
    ] == []


@pytest.mark.parametrize("lecture", LECTURES, ids=lambda lecture: lecture.name)
def test_a_lecture_is_an_hour(lecture: catalogue.Lecture) -> None:
    """It has 15 to 30 slides, questions that the heading answers, and notes for nearly every slide
    that is not just a heading.
    """
    cells = read(HOME / lecture.file).cells
    slides = [cell for cell in cells if cell.slide_type in {"slide", "subslide"}]
    assert 15 <= len(slides) <= 30
    assert sum(f"?{ANSWER_ARROW}" in cell.source for cell in slides) >= 5
    parts = sum(cell.id.startswith("part-") for cell in slides)
    assert sum(cell.slide_type == "notes" for cell in cells) >= len(slides) - parts - 1


def test_every_lesson_says_how_it_is_cut() -> None:
    """Each finished lesson defines its slides in the metadata, equally in both languages."""
    for name in catalogue.names():
        cells = [
            read(catalogue.find_deck_notebook(name, language)).cells for language in ("en", "zh")
        ]
        kinds = [[cell.slide_type for cell in each] for each in cells]
        assert kinds[0] == kinds[1], name
        assert "slide" in kinds[0], name


def test_the_course_table_names_the_finished_decks() -> None:
    """Every lecture in the course's table can be built, and none is missing there."""
    assert sorted(syllabus.LECTURES.values()) == sorted(lecture.name for lecture in LECTURES)


def test_a_file_is_found_by_its_path(tmp_path: Path) -> None:
    """An instructor's own notebook is given by its path."""
    path = tmp_path / "mine.ipynb"
    path.write_text(json.dumps({"nbformat": 4, "cells": []}))
    assert catalogue.find_deck_notebook(str(path)) == path


@pytest.mark.parametrize("name", ["write_raft", "04_write_raft", "34_write_raft"])
def test_a_lesson_is_found_under_each_of_its_names(name: str) -> None:
    """A command with the number of an earlier release builds the same deck."""
    assert catalogue.find_deck_notebook(name) == lessons.home() / "04_write_raft.ipynb"
    former = lessons.home() / "34_write_raft.ipynb"
    assert catalogue.find_deck_notebook(str(former)) == catalogue.find_deck_notebook(name)


@pytest.mark.parametrize(
    ("name", "file"),
    [
        ("borg", "16_borg.ipynb"),
        ("borg_cell", "lectures/borg_cell.ipynb"),
        ("raft_log", "02_raft_log.ipynb"),
        ("raft_replication", "lectures/raft_replication.ipynb"),
    ],
)
def test_a_lecture_leaves_its_lesson_the_name(name: str, file: str) -> None:
    """The lesson and the lecture on one subject can both be built by name."""
    assert catalogue.find_deck_notebook(name) == HOME / file


def test_an_unknown_name_is_told_with_the_known_ones() -> None:
    """The error lists the known names."""
    known = ", ".join([*(lecture.name for lecture in LECTURES), "00_map"])
    expected = rf"'zab' is neither a file nor a built-in deck; pass .* one of {known}"
    with pytest.raises(NotebookError, match=expected):
        catalogue.find_deck_notebook("zab")

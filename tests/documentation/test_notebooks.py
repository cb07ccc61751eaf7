"""Tests for the lessons: their sources follow the rules for lessons, their notebooks match the
sources, and they run from top to bottom.

An error in a lesson would appear in front of a class. Therefore, each lesson runs here in its own
kernel and folder.
"""

from __future__ import annotations

import json
import re
from functools import lru_cache
from pathlib import Path
from typing import Any

import pytest
from support import student
from support.lesson_cells import LAWS, Cells, columns, is_answer, texts, written
from support.needs import DRAWN_LANGUAGES

from k8sedu.course import generate, previews, source
from k8sedu.course.lesson_list import LESSONS, named
from k8sedu.course.steps.markup import parts
from k8sedu.course.syllabus import CORE_SUBJECTS
from k8sedu.slides.build import Order, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage.fonts import CJK_FONTS, installed_cjk_font
from k8sedu.web.pages.notebook import Notebook, read

ROOT = Path(__file__).parents[2]
NOTEBOOKS = ROOT / "notebooks"
NAMES = source.names()
EDITIONS = [(name, language) for name in NAMES for language in source.LANGUAGES]
CORE_PATH = {"map", *CORE_SUBJECTS}
EVERY_FILE = sorted(
    path for path in NOTEBOOKS.rglob("*.ipynb") if ".ipynb_checkpoints" not in path.parts
)
WRITTEN_FILES = [path for path in EVERY_FILE if not path.name[0].isdigit()]
"""The notebooks that are not generated from the source of a lesson."""
LECTURE_FILES = [path for path in EVERY_FILE if "lectures" in path.parts]
LOST = re.compile(
    r"\b(?:orders|requests)\b.*\blost\b|\blost (?:orders|requests)\b"
    r"|(?:请求|订单).{0,6}丢|丢.{0,12}(?:请求|订单)"
)
"""Text on a slide about lost requests."""
NUMBER = re.compile(r"(?<![\w.])\d+(?!\d| s\b| ?秒)")
"""A number that is not a duration."""
STALE = "the notebook is out of date; `make notebooks` writes it"


def cells_of(path: Path) -> Cells:
    """Return the cells of a notebook, each with its text as one string."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return [{**cell, "source": "".join(cell["source"])} for cell in cells]


def outputs(cells: Cells) -> list[str]:
    """Return cells with saved outputs, which clutter every change and reveal the answer to
    predictions.
    """
    return [
        f"cell {n} carries outputs"
        for n, cell in enumerate(cells)
        if cell.get("outputs") or cell.get("execution_count") is not None
    ]


def old_ids(cells: Cells) -> list[str]:
    """Return cells without an ID, for which tools would create a new one at each save."""
    ids = [cell.get("id") for cell in cells]
    return [] if None not in ids and len(set(ids)) == len(ids) else ["cells need ids, each its own"]


def file_id(path: Path) -> str:
    """Return a notebook's name for the IDs of tests."""
    return path.relative_to(NOTEBOOKS).as_posix()


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_lesson_keeps_the_laws(name: str, language: str) -> None:
    """No cell of this lesson violates a rule."""
    assert [problem for law in LAWS for problem in law(written(name, language))] == []


@pytest.mark.parametrize("law", [*LAWS, outputs, old_ids], ids=lambda law: law.__name__)
def test_the_law_catches_a_violation(law: Any) -> None:
    """Each rule reports a notebook that violates it."""
    long = "def f():\n" + "    x = 1\n" * 16 + "lessons.task(TEXT, f, on=lab)"
    bad = {"cell_type": "code", "id": "long", "source": long, "outputs": [{}], "metadata": {}}
    assert law([bad] * 5)
    assert not is_answer(bad)


def case_of(name: str, language: str, *, is_nightly: bool) -> Any:
    """Return the case that runs a lesson. Without a font, Chinese charts would warn."""
    marks = [pytest.mark.needs("chinese-font")] if language == "zh" else []
    if is_nightly:
        marks.append(pytest.mark.nightly)
    return pytest.param(name, language, marks=marks)


def in_turn() -> list[Any]:
    """Both languages have the same code, so the electives run in alternating languages;
    `make nightly` runs the others.
    """

    def is_chosen(name: str, language: str) -> bool:
        return name in CORE_PATH or (language == "zh") == bool(named(name).number % 2)

    return [case_of(*edition, is_nightly=not is_chosen(*edition)) for edition in EDITIONS]


ELECTIVES_AT_NIGHT = [
    case_of(name, language, is_nightly=name not in CORE_PATH) for name, language in EDITIONS
]


@pytest.fixture(scope="module")
def ran(name: str, language: str, copied_kernels: Path) -> Notebook:
    """Return a lesson that has run in a new kernel and an otherwise empty folder."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JUPYTER_PATH", str(copied_kernels))
        return student.take(name, language)


@pytest.mark.parametrize(("name", "language"), in_turn(), scope="module")
def test_the_lesson_runs(ran: Notebook, name: str, language: str) -> None:
    """Every cell runs in order without a warning; every question and task goes through wrong,
    right, wrong again and reopen; and the notebook has a still for each picture that may have one.
    """
    lesson = source.of(name)
    assert generate.remarks(lesson, ran) == ()
    stored = previews.stored_stills(read(generate.notebook_path(lesson, language)))
    drawn = previews.stills(lesson, ran)
    assert any(drawn.values()), "a lesson shows a picture before it runs"
    assert [len(stored[cell]) for cell in drawn] == list(map(len, drawn.values())), STALE


@pytest.mark.parametrize(("name", "language"), ELECTIVES_AT_NIGHT, scope="module")
def test_the_stills_are_those_of_today(ran: Notebook, name: str, language: str) -> None:
    """A new run gives the same notebook, byte for byte."""
    lesson = source.of(name)
    stills = previews.stills(lesson, ran)
    charts = [one.id for one in ran.cells if "<?xml" in json.dumps(one.outputs)]
    if (
        language == "zh" and installed_cjk_font() != CJK_FONTS[0]
    ):  # the stored charts have that font
        stored = previews.stored_stills(read(generate.notebook_path(lesson, language)))
        stills |= {cell: stored[cell] for cell in charts if cell in stills}
    text = generate.notebook(lesson, language, stills)
    is_same = generate.notebook_path(lesson, language).read_bytes() == text.encode()
    assert is_same, STALE


@lru_cache(maxsize=len(CORE_PATH) * len(source.LANGUAGES))
def build_deck(name: str, language: str) -> Deck:
    """Return a lesson's lecture. Two tests look at those of the core path."""
    return deck_of(run_for_deck(generate.notebook_path(source.of(name), language)))


@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize(("name", "language"), ELECTIVES_AT_NIGHT)
def test_the_lesson_fits_on_slides(name: str, language: str, browser: Any, tmp_path: Path) -> None:
    """The lesson's lecture passes the strict check, solves every task and poses every question."""
    lesson = source.of(name)
    deck = build_deck(name, language)
    posed = {slide.cell.rpartition("-")[0] for slide in deck.slides}
    assert posed >= {*lesson.questions, *lesson.tasks}
    inspect(deck, html_of(deck), Order(html=tmp_path / "deck.html", strict=True), browser)
    assert deck.remarks == ()


@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize("language", DRAWN_LANGUAGES)
def test_the_core_path_is_mostly_pictures(language: str) -> None:
    """At least three of four slides have an animation or a picture; a table does not count."""
    slides = [slide for name in CORE_SUBJECTS for slide in build_deck(name, language).slides]
    kinds = [{block.kind for block in slide.blocks} for slide in slides]
    assert sum(bool(each & {"film", "picture"}) for each in kinds) >= 0.75 * len(slides)


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_notebook_matches_its_source(name: str, language: str) -> None:
    """Apart from its stills, which need a run, the notebook is what the source gives."""
    lesson = source.of(name)
    stored = generate.notebook_path(lesson, language).read_bytes()
    is_same = stored == generate.refreshed(lesson, language).encode()
    assert is_same, STALE


@pytest.mark.parametrize(("name", "language"), EDITIONS)
def test_the_notebook_shows_no_answer(name: str, language: str) -> None:
    """No code cell or output has a reply, a hint or a script, and no `reveal` has a still."""
    lesson = source.of(name)
    cells = [
        one for one in read(generate.notebook_path(lesson, language)).cells if one.kind == "code"
    ]
    shown = json.dumps([[cell.source, cell.outputs] for cell in cells], ensure_ascii=False)
    marked = [parts(text) for text in texts(written(name, language))]
    hidden = [item.text for one in marked for item in one.under("hint")]
    hidden += [item.more for one in marked for item in one.items] + [one.answer for one in marked]
    assert [text for text in hidden if columns(text) > 60 and text in shown] == []
    assert not re.search(r"<script|jupyter\.widget", shown)
    only_answers = {
        step.id
        for step in lesson.sections
        if ".reveal(" in step.code and "display(" not in step.code and not step.texts
    }
    assert [cell.id for cell in cells if cell.id in only_answers and cell.outputs] == []


def test_every_lesson_is_there_in_both_languages() -> None:
    """Every finished lesson exists in English and in Chinese, and no other."""
    assert sorted(lesson.name for lesson in LESSONS if lesson.ready) == NAMES
    for folder in (NOTEBOOKS, NOTEBOOKS / "zh"):
        assert sorted(path.name for path in folder.glob("[0-9]*.ipynb")) == [
            lesson.file for lesson in LESSONS if lesson.ready
        ]


@pytest.mark.parametrize("law", [outputs, old_ids], ids=lambda law: law.__name__)
@pytest.mark.parametrize("path", WRITTEN_FILES, ids=file_id)
def test_the_notebook_keeps_the_law(path: Path, law: Any) -> None:
    """Lectures and homework contain no outputs, and their cells have IDs."""
    assert law(cells_of(path)) == []


@pytest.mark.parametrize("path", EVERY_FILE, ids=file_id)
def test_the_lesson_names_no_machine(path: Path) -> None:
    """The kernel is any Python 3, so that the lesson opens everywhere without a question."""
    assert (
        json.loads(path.read_text(encoding="utf-8"))["metadata"]["kernelspec"]["name"] == "python3"
    )


@pytest.mark.parametrize("path", LECTURE_FILES, ids=file_id)
def test_a_lecture_checks_how_many_requests_are_lost(path: Path) -> None:
    """If a slide has numbers about lost requests, an `assert` in the lecture compares them with the
    run. The films count the same: see `test_every_picture_counts_the_same_lost_requests`.
    """
    cells = cells_of(path)
    checked = "".join(
        line.replace("_", "")
        for cell in cells
        if cell["cell_type"] == "code"
        for line in cell["source"].splitlines()
        if line.startswith("assert ")
    )
    slides = [
        cell["source"].replace(",", "")
        for cell in cells
        if cell["cell_type"] == "markdown"
        and cell["metadata"].get("slideshow", {}).get("slide_type") != "notes"
    ]
    numbers = {number for text in slides if LOST.search(text) for number in NUMBER.findall(text)}
    assert numbers <= set(NUMBER.findall(checked))

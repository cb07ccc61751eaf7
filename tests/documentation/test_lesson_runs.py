"""The lessons run from top to bottom, give the stored stills, and fit on slides.

An error in a lesson would appear in front of a class. Therefore, each lesson runs here in its own
kernel and folder.
"""

import json
from functools import lru_cache
from pathlib import Path
from typing import Any

import pytest
from support import student
from support.central import CENTRAL_LESSONS, is_language_in_turn, list_editions

from k8sedu.course import source
from k8sedu.course.syllabus import CORE_SUBJECTS
from k8sedu.markup.notebook import Notebook
from k8sedu.publishing import generate, previews
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage.rendering.fonts import CJK_FONTS, installed_cjk_font
from k8sedu.web.pages.notebook import read

STALE = "the stills are out of date; `make notebooks` draws them"


def is_run_daily(name: str, place: int, language: str) -> bool:
    """Return whether CI takes a student through a lesson. A central lesson runs in its other
    language for its deck.
    """
    return name in CENTRAL_LESSONS and not is_language_in_turn(place, language)


DAILY_RUNS = list_editions(source.names(), is_run_daily)
DAILY_DECKS = list_editions(
    source.names(),
    lambda name, place, language: name in CENTRAL_LESSONS and is_language_in_turn(place, language),
)


@pytest.fixture(scope="module")
def ran(name: str, language: str, copied_kernels: Path) -> Notebook:
    """Return a lesson that has run in a new kernel and an otherwise empty folder."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JUPYTER_PATH", str(copied_kernels))
        return student.take(name, language)


@pytest.mark.parametrize(("name", "language"), DAILY_RUNS, scope="module")
def test_the_lesson_runs(ran: Notebook, name: str, language: str) -> None:
    """Every cell runs in order without a warning; every question and task goes through wrong,
    right, wrong again and reopen; and the notebook has a still for each picture that may have one.
    """
    lesson = source.read_lesson_source(name)
    assert generate.remarks(lesson, ran) == ()
    stored = previews.stored_stills(read(generate.notebook_path(lesson, language)))
    drawn = previews.stills(lesson, ran)
    assert any(drawn.values()), "a lesson shows a picture before it runs"
    assert [len(stored[cell]) for cell in drawn] == list(map(len, drawn.values())), STALE


@pytest.mark.parametrize(("name", "language"), DAILY_RUNS, scope="module")
def test_the_stills_are_those_of_today(ran: Notebook, name: str, language: str) -> None:
    """A new run gives the same notebook, byte for byte."""
    lesson = source.read_lesson_source(name)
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


@lru_cache(maxsize=len(CENTRAL_LESSONS) * len(source.LANGUAGES))
def build_deck(name: str, language: str) -> Deck:
    """Return a lesson's lecture. Two tests look at those of the core path."""
    return deck_of(run_for_deck(generate.notebook_path(source.read_lesson_source(name), language)))


@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize(("name", "language"), DAILY_DECKS)
def test_the_lesson_fits_on_slides(name: str, language: str, browser: Any, tmp_path: Path) -> None:
    """The lesson's lecture passes the strict check, solves every task and poses every question."""
    lesson = source.read_lesson_source(name)
    deck = build_deck(name, language)
    posed = {slide.cell.rpartition("-")[0] for slide in deck.slides}
    assert posed >= {*lesson.questions, *lesson.tasks}
    inspect(deck, html_of(deck), DeckOptions(html=tmp_path / "deck.html", strict=True), browser)
    assert deck.remarks == ()


@pytest.mark.needs("chinese-font")
@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize("is_in_turn", [True, pytest.param(False, marks=pytest.mark.nightly)])
def test_the_core_path_is_mostly_pictures(is_in_turn: bool) -> None:
    """At least three of four slides have an animation or a picture; a table does not count. The
    decks whose language is in turn have just been built for the test above.
    """
    slides = [
        slide
        for place, name in enumerate(source.names())
        for language in source.LANGUAGES
        if name in CORE_SUBJECTS and is_language_in_turn(place, language) == is_in_turn
        for slide in build_deck(name, language).slides
    ]
    kinds = [{block.kind for block in slide.blocks} for slide in slides]
    assert sum(bool(each & {"film", "picture"}) for each in kinds) >= 0.75 * len(slides)

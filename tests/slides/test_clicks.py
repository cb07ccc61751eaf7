"""What each click on a slide shows, and what a handout leaves out."""

import re

import pytest
from support.tiny_film import make_film, make_frame

from k8sedu.slides.clicks import read_clicks
from k8sedu.slides.deck import html_of
from k8sedu.slides.handout import make_handout_deck, name_unmarked_answers
from k8sedu.stage import Player
from tests.slides.test_structure import FILM, code, deck, prose

QUESTION = prose("q", "## Who leads? → n5", "slide")


def make_walkthrough(answer, *tags):
    """Return a cell whose sentences are the frames 0, 2 and 4."""
    frames = (make_frame(step, is_key=step % 2 == 0, is_answer=step == answer) for step in range(5))
    page = Player(make_film(*frames, is_walkthrough=True)).page_part()
    return code("film", "walk()", *tags, shows={"text/html": page})


@pytest.mark.parametrize(
    ("options", "stops"),
    [({}, (0, 2, 3)), ({"start": 2}, (2, 3)), ({"start": 2, "lecture": make_film(0, 5)}, (0, 1))],
)
def test_a_film_waits_at_its_start_its_pauses_and_its_end(options, stops):
    """A short version has its own steps."""
    page = Player(make_film(0, 0, 5, 5, pace="step", **options)).page_part()
    assert read_clicks(page) == (stops, False, None)


@pytest.mark.parametrize(
    ("answer", "stops", "remarks"),
    [(0, [], 0), (2, [(0,)], 0), (4, [(0, 2)], 0), (None, [(0, 2)], 1)],
)
def test_a_handout_ends_before_the_answer(answer, stops, remarks):
    """It has neither the code nor later fragments. An unmarked answer is the last sentence."""
    slides = deck(QUESTION, make_walkthrough(answer), prose("why", "It was first.", "fragment"))
    (slide,) = make_handout_deck(slides).slides
    assert (slide.heading, slides.title) == ("Who leads?", "Who leads?")
    assert [block.stops for block in slide.blocks] == stops
    assert len(name_unmarked_answers(slides)) == remarks


def test_a_heading_keeps_asking_until_its_walkthrough():
    """The slides after that repeat the answer, so a handout lacks them."""
    slides = deck(QUESTION, make_walkthrough(2, "slide"), prose("why", "It was first.", "slide"))
    assert [(slide.question, slide.heading) for slide in slides.slides] == [
        ("", "Who leads?"),
        ("Who leads?", "n5"),
        ("", "n5"),
    ]
    assert [slide.cell for slide in make_handout_deck(slides).slides] == ["q", "film"]
    assert 'data-stops="0 2 4" data-answer="2"' in html_of(slides)


def test_fragments_are_numbered_from_the_top():
    """Code and its output share a click, and an author's own fragment takes its turn."""
    slides = deck(
        QUESTION,
        code("a", "1", "fragment"),
        prose("b", '<p class="fragment">own</p>'),
        prose("c", "last", "fragment"),
    )
    body = html_of(slides).partition('<section id="q">')[2].partition("</section>")[0]
    assert re.findall(r'data-fragment-index="(\d)"', body) == [*"00012"]


def test_an_answer_without_content_still_waits_for_a_click():
    """Its slide gets an empty fragment."""
    assert '<div class="body"><span class="fragment"></span>' in html_of(deck(QUESTION))


def test_the_column_with_a_film_is_wider():
    """Two columns of text are equal."""
    for shows, share in ((FILM, 1.35), (None, 1)):
        page = html_of(
            deck(prose("a", "## One\nleft", "slide"), code("b", "", "column", shows=shows))
        )
        assert f'"grid-template-columns: minmax(0, 1fr) minmax(0, {share}fr)"' in page

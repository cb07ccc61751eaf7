"""A walkthrough below a question: all formats begin its answer at the same sentence."""

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.documents import pdf_texts, slides_of

from browser.chromium import Watched
from k8sedu import Say
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Document, Frame, Label, Player, Scene, walk_through

pytestmark = pytest.mark.needs("chromium")

Built = tuple[Path, list[str]]
WORDS = re.compile(r"\b(?:Answer|Finding|[ABC]\d)\b")
CLICKS = ["A0", "A1", "Answer A2", "Answer A3", "Answer A3 Finding"]
CLICKS += ["", "B0", "B1", "Answer B2", "", "Answer C0", "Answer C1"]
"""A is marked. B is not, and has moved to a slide of its own. All of C is the answer."""


def write_walkthrough(name: str, count: int, answer: int | None, size: float = 40) -> Cell:
    scene = Scene(shapes=(Label("name", 100, 100, "server", size=size),), card_width=0)
    sentences = [Say(f"{name}{number}", answer=number == answer) for number in range(count)]
    film = walk_through(Document(title="Talk", frames=(Frame(0, "start", "", scene),)), sentences)
    output = {"output_type": "display_data", "data": {"text/html": Player(film).page_part()}}
    return Cell(name, "code", "", outputs=(output,))


def find_words(text: str) -> str:
    return " ".join(sorted(WORDS.findall(text), key=lambda word: (word != "Answer", word)))


@pytest.fixture(scope="module")
def built(browser: Any, tmp_path_factory: pytest.TempPathFactory) -> Built:
    """Return the folder with the deck in all formats, and the remarks of the build."""
    folder = tmp_path_factory.mktemp("answers")
    cells = (
        Cell("who", "markdown", "## Who? → Answer"),
        write_walkthrough("A", 4, 2),
        Cell("finding", "markdown", "Finding", {"tags": ["fragment"]}),
        Cell("why", "markdown", "## Why? → Answer" + "\n\nA fact." * 3),
        write_walkthrough("B", 3, None, size=4),
        Cell("when", "markdown", "## When? → Answer"),
        write_walkthrough("C", 2, 0),
    )
    deck = deck_of(Notebook(folder / "a.ipynb", cells))
    order = DeckOptions(
        html=folder / "a.html",
        pdf=folder / "a.pdf",
        pptx=folder / "a.pptx",
        handout=folder / "handout.pdf",
    )
    order.html.write_text(html_of(deck), encoding="utf-8")
    return folder, inspect(deck, html_of(deck), order, browser)


def test_the_heading_answers_at_the_marked_sentence(
    built: Built, watch: Callable[..., Watched]
) -> None:
    """A step back asks the question again."""
    page = watch(width=1280, height=720, offline=True).page
    page.goto((built[0] / "a.html").as_uri())
    shows = """([heading, sentence]) => {
        const slide = window.Reveal?.getCurrentSlide();
        const caption = slide && k8seduDeck.playerOf(slide)?.caption.textContent;
        return caption === sentence && slide.querySelector(".heading").innerText === heading;
    }"""
    page.wait_for_function(shows, arg=["Who?", "A0"])
    for key, *state in (("Right", "Who?", "A1"), ("Right", "Answer", "A2"), ("Left", "Who?", "A1")):
        page.keyboard.press(f"Arrow{key}")
        page.wait_for_function(shows, arg=state)


def test_powerpoint_answers_at_the_same_click(built: Built) -> None:
    """Each click is a slide."""
    texts = (slide.element.xpath(".//a:t/text()") for slide in slides_of(built[0] / "a.pptx"))
    assert [find_words(" ".join(text)) for text in texts] == CLICKS


@pytest.mark.needs("poppler")
def test_paper_holds_the_answer_back(built: Built) -> None:
    """Fragments get no pages of their own. The handout has all sentences of the question."""
    pages = list(map(find_words, pdf_texts(built[0] / "a.pdf")))
    assert pages == [*CLICKS[:3], *CLICKS[4:9], *CLICKS[10:]]
    handout = list(map(find_words, pdf_texts(built[0] / "handout.pdf")))
    assert handout == ["A0", "A1", "", "B0", "B1", ""]


def test_the_build_names_small_labels_and_a_missing_mark(built: Built) -> None:
    """Each file has its own slide numbers, and the size is the one that PowerPoint shows."""
    in_deck, unmarked, in_pptx = built[1]
    assert re.match(r"labels below 14 pt in the deck: slide 3 'Answer' \([\d.]+ pt\);", in_deck)
    assert unmarked.startswith("cell 'B': the handout shows all sentences but the last")
    named = re.match(r"labels below 14 pt in a.pptx: slide 7 'Answer' \(([\d.]+) pt\);", in_pptx)
    (size,) = slides_of(built[0] / "a.pptx")[6].element.xpath(".//p:grpSp//a:rPr/@sz")
    assert named
    assert float(named[1]) == pytest.approx(int(size) / 100, abs=0.1)

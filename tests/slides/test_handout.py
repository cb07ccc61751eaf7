from pathlib import Path

import pytest

from k8sedu import Say, raft
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.markup.prose import plain
from k8sedu.slides.handout import make_handout_deck
from k8sedu.slides.structure import Deck, deck_of


def handout_of(*texts: tuple[str, str]) -> Deck:
    cells = (
        Cell(f"c{number}", "markdown", text, {"tags": tags.split()})
        for number, (text, tags) in enumerate(texts)
    )
    return make_handout_deck(deck_of(Notebook(Path("a.ipynb"), tuple(cells))))


def test_a_handout_asks_and_does_not_answer() -> None:
    """Fragments below an ordinary heading stay."""
    texts = (
        ("## Who leads? → n5\n\nFive servers.", "slide"),
        ("Its timer was the shortest.", "fragment"),
        ("So it wins.", "subslide"),
        ("## Terms\n\nHow many?", "slide"),
        ("Count them.", "fragment"),
        ("Two.", "answer"),
        ("## The solution", "slide answer"),
        ("It goes on here.", "subslide"),
    )
    slides = handout_of(*texts).slides
    shown = [[slide.heading, *(plain(block.html) for block in slide.blocks)] for slide in slides]
    assert shown == [["Who leads?", "Five servers."], ["Terms", "How many?", "Count them."]]


def test_the_title_has_no_answer() -> None:
    """A PDF viewer shows it above the page."""
    assert handout_of(("## Who **leads**? → n5", "")).title == "Who leads?"


@pytest.mark.parametrize("after", [[], ["Exercise 2."]])
def test_an_answer_that_overflows_takes_no_other_cell_with_it(after: list[str]) -> None:
    """Its author has not begun a slide there. No empty slide remains."""
    deck = handout_of(
        ("## Exercises" + "\n\nA fact." * 10, ""),
        ("A reason.\n\n" * 5, "answer"),
        *((text, "") for text in after),
    )
    assert [plain(slide.blocks[0].html) for slide in deck.slides[1:]] == after


@pytest.mark.parametrize("heading", ["## Who leads? → n1", "## Who leads?"])
@pytest.mark.parametrize("code_lines", [1, 9])
def test_a_walkthrough_loses_its_answer_and_its_code(heading: str, code_lines: int) -> None:
    """The code has all sentences, and long code moves the walkthrough to a slide of its own."""
    sentences = ["One server.", "It waits.", Say("It wins.", answer=True), "It leads."]
    player = raft.simulate(size=1, duration="10ms").walkthrough(sentences)
    output = {"output_type": "display_data", "data": {"text/html": player.page_part()}}
    cells = (
        Cell("a", "markdown", heading),
        Cell("b", "code", "Say('It wins.')\n" * code_lines, outputs=(output,)),
    )
    (slide,) = make_handout_deck(deck_of(Notebook(Path("a.ipynb"), cells))).slides
    assert slide.heading == "Who leads?"
    assert [(block.kind, len(block.stops)) for block in slide.blocks] == [("film", 2)]

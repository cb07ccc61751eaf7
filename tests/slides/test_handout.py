from __future__ import annotations

from pathlib import Path

import pytest

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.markup.prose import plain
from k8sedu.slides.handout import without_answers
from k8sedu.slides.structure import Deck, deck_of


def handout_of(*texts: tuple[str, str]) -> Deck:
    cells = (
        Cell(f"c{number}", "markdown", text, {"tags": tags.split()})
        for number, (text, tags) in enumerate(texts)
    )
    return without_answers(deck_of(Notebook(Path("a.ipynb"), tuple(cells))))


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

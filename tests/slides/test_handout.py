from __future__ import annotations

from pathlib import Path

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.markup.prose import plain
from k8sedu.slides.handout import without_answers
from k8sedu.slides.structure import deck_of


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
    cells = (
        Cell(f"c{number}", "markdown", text, {"tags": tags.split()})
        for number, (text, tags) in enumerate(texts)
    )
    slides = without_answers(deck_of(Notebook(Path("a.ipynb"), tuple(cells)))).slides
    shown = [[slide.heading, *(plain(block.html) for block in slide.blocks)] for slide in slides]
    assert shown == [["Who leads?", "Five servers."], ["Terms", "How many?", "Count them."]]

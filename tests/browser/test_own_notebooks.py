"""Decks and pages from a lecturer's own notebook, in a browser without a network."""

import base64
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from k8sedu.markup.browser import PAGE_TIMEOUT_MS, Visit
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.web.pages.page import page_of

pytestmark = pytest.mark.needs("chromium")


def text(name: str, source: str, slide: str = "-") -> Cell:
    return Cell(name, "markdown", source, {"slideshow": {"slide_type": slide}})


@pytest.fixture
def visit(browser: Any) -> Iterator[Visit]:
    """A page of the size of a slide, which must cause no request and no error."""
    context = browser.new_context(viewport={"width": 1280, "height": 720})
    context.set_default_timeout(PAGE_TIMEOUT_MS)
    seen = Visit(context.new_page())
    yield seen
    context.close()
    seen.check("the page")


def opened(visit: Visit, html: str, folder: Path) -> Any:
    (folder / "it.html").write_text(html, encoding="utf-8")
    return visit.open_offline(folder / "it.html")


def test_each_key_shows_the_next_part(visit: Visit, tmp_path: Path) -> None:
    """A cell after a fragment appears with it, an author's own fragment in its place, and the
    answer in a heading after its question.
    """
    cells = (
        text("a", '## A → B → C\n<p class="fragment">one</p>', "slide"),
        text("b", "two", "fragment"),
        text("c", "three"),
        text("d", "four", "fragment"),
        text("e", "## Who? → n5", "slide"),
    )
    page = opened(visit, html_of(deck_of(Notebook(Path("a.ipynb"), cells))), tmp_path)
    page.evaluate("() => k8seduDeck.ready")
    page.add_style_tag(content="* { transition: none !important }")
    seen = []
    for _ in range(6):
        seen.append(" ".join(page.evaluate("Reveal.getCurrentSlide().innerText").split()))
        page.keyboard.press("ArrowRight")
    parts = ["", " one", " one two three", " one two three four"]
    assert seen == [*(f"A → B → C{part}" for part in parts), "Who?", "n5"]


def test_diagrams_and_charts_are_drawn(visit: Visit, tmp_path: Path) -> None:
    """A Mermaid diagram is a valid picture with its labels, and a bad one is named. A Plotly chart
    is drawn when the deck is ready, even on a later slide, and fits a phone on a page.
    """
    pytest.importorskip("plotly", reason="plotly is not installed")
    figure = {"data": [{"type": "bar", "x": ["a", 'b"</script>'], "y": [1, 2]}]}
    output = {"output_type": "display_data", "data": {"application/vnd.plotly.v1+json": figure}}
    cells = (
        text("a", "```mermaid\ngraph LR\nFollower --> B[Candidate<br>候选者]\n```", "slide"),
        text("b", "```mermaid\ngraph LR\nA -->\n```", "slide"),
        text("tall", "## Tall\n```mermaid\ngraph TD\nA --> B --> C --> D --> E\n```", "slide"),
        Cell("c", "code", "chart", {"slideshow": {"slide_type": "slide"}}, (output,)),
    )
    notebook = Notebook(Path("a.ipynb"), cells)
    deck = deck_of(notebook)
    (remark,) = deck.remarks
    assert remark.startswith("cell 'b' (number 2): the Mermaid diagram is not drawn: Parse error")
    (picture,) = re.findall(r'base64,([^"]*)', deck.slides[0].blocks[0].html)
    assert "候选者" in base64.b64decode(picture).decode()
    page = opened(visit, html_of(deck), tmp_path)
    page.evaluate("() => k8seduDeck.ready")
    assert page.evaluate("document.querySelector('.diagram').naturalWidth") > 100
    assert page.locator(".k8sedu-plotly .point").count() == 2
    page.evaluate("Reveal.slide(2)")
    assert page.evaluate("document.querySelector('#tall img').getBoundingClientRect().bottom") < 690
    page.set_viewport_size({"width": 390, "height": 800})
    opened(visit, page_of(notebook)[0], tmp_path).evaluate("() => k8seduCharts()")
    assert page.locator(".k8sedu-plotly .point").count() == 2
    assert page.locator(".diagram:visible").count() == 2
    assert page.evaluate("document.documentElement.scrollWidth") == 390

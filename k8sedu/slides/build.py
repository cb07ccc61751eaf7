"""Build a deck from a notebook: run the notebook, arrange its slides, then write, measure and print
the deck.

The deck is first written to a temporary file and measured. It replaces an older deck only if the
build succeeds, so a lecturer who builds it the night before always has a working deck.

Left out: caching outputs between builds. A run takes seconds, and outdated outputs would be wrong.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from k8sedu.host.files import write_whole
from k8sedu.slides import fit, paper, powerpoint
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage.theme import Theme
from k8sedu.web.contents.branding import branding_of
from k8sedu.web.pages.browser import PATIENCE_MS, BrowserError, Visit, chromium, folder_in_reach
from k8sedu.web.pages.execution import as_saved, execute, unheard
from k8sedu.web.pages.notebook import Notebook

FINENESS = 1.5
"""Number of pixels in a PowerPoint picture for each px of a slide. A picture is then 1920 pixels
wide.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Order:
    """Settings of a build: files, theme, language, notes, and whether a browser measures the
    slides.
    """

    html: Path
    pdf: Path | None = None
    pptx: Path | None = None
    theme: Theme = "light"
    language: str | None = None
    notes: bool = True
    measured: bool = True
    strict: bool = False
    """Whether a slide that is too full is an error, instead of being split or scaled."""
    targets: Mapping[str, str] = field(default_factory=dict)
    """Targets of links to other notebooks."""
    saved: bool = False
    """Whether to show the outputs that were saved in the notebook, instead of running it."""
    logo: Path | None = None
    footer: str | None = None


def build(path: Path, order: Order, *, told: Callable[[int, int], None] = unheard) -> Deck:
    """Run a notebook and write its deck.

    Raises:
        NotebookError: the notebook cannot be read or run.
        BrowserError: there is no browser; or the order is strict, and a slide overflows, a script
            fails, or the deck loads something from the network.
    """
    if order.saved:
        return write(as_saved(path), order)
    return write(execute(path, language=order.language, is_deck=True, told=told), order)


def write(notebook: Notebook, order: Order) -> Deck:
    """Write the deck of an executed notebook."""
    deck, page = made(notebook, order)
    write_whole(order.html, page)
    return deck


def made(notebook: Notebook, order: Order) -> tuple[Deck, str]:
    """Return the deck of an executed notebook, and its HTML. If `order` requires it, measure the
    deck first.
    """
    branding = branding_of(notebook, logo=order.logo, footer=order.footer)
    deck = deck_of(notebook, theme=order.theme, language=order.language, branding=branding)
    page = html_of(deck, theme=order.theme, notes=order.notes, targets=order.targets)
    if order.measured or order.strict or order.pdf or order.pptx:
        with chromium() as browser:
            deck = _measure_and_print(deck, page, order, browser)
    return deck, page


def inspect(deck: Deck, html: str, order: Order, browser: Any) -> list[str]:
    """Measure a deck in a browser, write the requested PDF and PPTX files, and return remarks on
    them.
    """
    return list(_measure_and_print(replace(deck, remarks=()), html, order, browser).remarks)


def _measure_and_print(deck: Deck, html: str, order: Order, browser: Any) -> Deck:
    remarks: list[str] = []
    context = browser.new_context(
        viewport={"width": 1280, "height": 720}, device_scale_factor=FINENESS if order.pptx else 1
    )
    context.set_default_timeout(PATIENCE_MS)
    visit = Visit(context.new_page())
    try:
        with folder_in_reach() as folder:
            file = folder / "deck.html"
            file.write_text(html, encoding="utf-8")
            page = fit.open_deck(visit, file)
            try:
                visit.check(str(order.html))
            except BrowserError as error:  # such as an output's script that needs Jupyter
                if order.strict:
                    raise
                remarks.append(str(error))
            if order.strict:
                fit.check(page, str(order.html))
            deck = fit.fitted_deck(page, deck)
            if order.pdf or order.pptx:
                paper.prepare(page)
            if order.pptx:  # first, because printing lays out the page again
                remarks += powerpoint.save(
                    deck, page, order.pptx, theme=order.theme, notes=order.notes
                )
            if order.pdf:
                paper.save(page, order.pdf)
    finally:
        context.close()
    return replace(deck, remarks=(*deck.remarks, *remarks))

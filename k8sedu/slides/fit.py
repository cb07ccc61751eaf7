"""Measure every slide in a real browser. If a slide overflows, the build fails with an error that
names it.

A line that is cut off at the lower edge is usually the important one, and the lecturer would notice
it only on the projector. Estimates do not help, because fonts differ. So a browser opens the deck
with its films, chooses the smallest allowed font size if necessary, and checks that each slide
fits. Without a browser, no deck is written unless `--unmeasured` is set.

Left out: splitting slides, which is the author's decision.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from k8sedu.web.pages.browser import BrowserError, Visit

MOUNTED = "() => k8seduDeck.films().every((film) => k8seduDeck.playerOf(film))"


class SlideOverflowError(BrowserError):
    """Raised if the content of a slide does not fit."""


def open_deck(visit: Visit, file: Path) -> Any:
    """Open the deck in print layout with all slides and their films."""
    page = visit.opened(file, "?print-pdf")
    page.wait_for_function("() => window.k8seduDeck")
    page.evaluate("() => k8seduDeck.ready")
    page.wait_for_selector(".pdf-page", state="attached")
    page.wait_for_function(MOUNTED)
    page.evaluate(
        "() => document.fonts.ready.then(() => new Promise((done) => requestAnimationFrame(() =>"
        " requestAnimationFrame(done))))"
    )
    return page


def check(page: Any, name: str) -> None:
    """Raise an error if slides overflow.

    Raises:
        SlideOverflowError: the message names each of them.
    """
    overflowing = page.evaluate("() => k8seduDeck.overflowing()")
    if overflowing:
        slides = "; ".join(
            f"slide {slide['slide']} {slide['title']!r} (cell {slide['cell']!r}) is {slide['by']}"
            for slide in overflowing
        )
        raise SlideOverflowError(
            f"{name}: {slides}; shorten it, hide its code (tag hide-input), or start a new slide"
        )

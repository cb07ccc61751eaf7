"""Ask a real browser which slides are too full, and what the deck has done about them.

A line that is cut off at the lower edge is usually the important one, and the lecturer would notice
it only on the projector. Estimates do not help, because fonts differ. So a deck splits and scales
its slides whenever it opens (`fit.js`). The build opens it once, to tell the author.

Left out: splitting columns, which are scaled instead.
"""

from dataclasses import replace
from pathlib import Path
from typing import Any

from k8sedu.markup.browser import BrowserError, Visit
from k8sedu.slides.legibility import SmallestLabel
from k8sedu.slides.structure import Deck

OVERFLOWING = "() => k8seduDeck.overflowing()"
MOUNTED = "() => k8seduDeck.films().every((film) => k8seduDeck.playerOf(film))"


class SlideOverflowError(BrowserError):
    """Raised if the content of a slide does not fit."""


def open_deck(visit: Visit, file: Path) -> Any:
    """Open the deck in print layout with all slides and their films."""
    page = visit.open_offline(file, "?print-pdf")
    page.wait_for_function("() => window.k8seduDeck")
    page.wait_for_function("() => k8seduDeck.ready.then(() => true)")  # `evaluate` has no timeout
    page.wait_for_selector(".pdf-page", state="attached")
    page.wait_for_function(MOUNTED)
    page.evaluate(
        "() => document.fonts.ready.then(() => new Promise((done) => requestAnimationFrame(() =>"
        " requestAnimationFrame(done))))"
    )
    return page


def fitted_deck(page: Any, deck: Deck) -> Deck:
    """Return the deck with the slides that the browser has added, and a remark on each slide that
    was too full. The blocks of a split slide remain listed under its first part.
    """
    slides = list(deck.slides)
    remarks = list(deck.remarks)
    for overflow in page.evaluate(OVERFLOWING):
        added_count = len(slides) - len(deck.slides)
        number = overflow["slide"] + added_count
        slide = slides[number - 1]
        slides[number:number] = [
            replace(slide, cell=f"{slide.cell}-part-{part}", again=True, blocks=[])
            for part in range(2, overflow["parts"] + 1)
        ]
        remarks.append(
            f"slide {number} {overflow['title']!r} (cell {overflow['cell']!r}) {_describe_fitting(overflow)}"
        )
    return replace(deck, slides=tuple(slides), remarks=tuple(remarks))


def measure_labels(page: Any, fitted: Deck) -> list[SmallestLabel]:
    """Return the smallest label of each slide. Without an animation, its size is infinite."""
    sizes = page.evaluate("() => k8seduDeck.smallestLabels()")
    return [
        SmallestLabel(number, slide.title, size)
        for number, (slide, size) in enumerate(zip(fitted.slides, sizes, strict=True), start=1)
    ]


def name_further_splits(on_template: Deck, on_screen: Deck, template: Path) -> list[str]:
    """Return a remark on the slides that only a template's content area has split."""
    screen_cells = {slide.cell for slide in on_screen.slides}
    titles = {
        repr(slide.title): None for slide in on_template.slides if slide.cell not in screen_cells
    }
    return [f"split to fit {template.name}: {', '.join(titles)}"] if titles else []


def _describe_fitting(overflow: dict[str, Any]) -> str:
    changes = []
    if overflow["parts"] > 1:
        changes.append(f"was split into {overflow['parts']} slides")
    if overflow["scale"] < 1:
        changes.append(f"has content that was scaled to {int(overflow['scale'] * 100)}%")
    if overflow["rest"]:
        changes.append(f"is {overflow['rest']}")
    return " and ".join(changes) or "is too full for a title slide, so it has the ordinary layout"


def check(page: Any, name: str) -> None:
    """Raise an error if slides do not fit as their author wrote them.

    Raises:
        SlideOverflowError: the message names each of them.
    """
    overflowing = page.evaluate(OVERFLOWING)
    if overflowing:
        slides = "; ".join(
            f"slide {slide['slide']} {slide['title']!r} (cell {slide['cell']!r}) is {slide['by']}"
            for slide in overflowing
        )
        raise SlideOverflowError(
            f"{name}: {slides}; shorten it, hide its code (tag hide-input), or start a new slide"
        )

"""Print a deck as PDF, with one page per slide. A film shows the step that its cell names, or its
last step, and a heading keeps both its question and its answer. Text remains text. A walkthrough
has a page for each sentence, and the pages before its answer only ask.

Chromium prints the deck itself, so there is only one layout. The PDF has all fragments but no
speaker notes. It is tagged, so a screen reader finds its headings and the pictures' descriptions.

Left out: several slides per page, which every print dialog offers.
"""

from importlib.resources import files
from pathlib import Path
from typing import Any

from k8sedu.host.files import write_whole
from k8sedu.stage.rendering.fonts import report_missing, unlisted_letters

OWN_TEXT = """(elements) => elements.flatMap((element) => [...element.childNodes])
    .filter((node) => node.nodeType === Node.TEXT_NODE).map((node) => node.data).join("")"""
"""Joins the texts of elements. `innerText` would miss the players, which have shadow roots."""


def prepare(page: Any) -> list[str]:
    """Make a deck in print layout show what belongs on paper. Paper omits nothing, so the returned
    list of remarks is empty.
    """
    page.evaluate((files("k8sedu.slides") / "paper.js").read_text(encoding="utf-8"))
    report_missing(unlisted_letters(page.locator(".slides *:visible").evaluate_all(OWN_TEXT)))
    return []


def pdf_of(page: Any) -> bytes:
    """Return a deck as PDF. The page must show the deck in print layout."""
    page.evaluate((files("k8sedu.slides") / "sentences.js").read_text(encoding="utf-8"))
    return bytes(page.pdf(prefer_css_page_size=True, print_background=True, tagged=True))


def save(page: Any, target: Path) -> None:
    """Write the PDF atomically."""
    write_whole(target, pdf_of(page))

"""The bold, italic and code parts of a caption.

A caption is a string in which three markers switch a style on and off. `**` is for bold. The other
two are invisible characters, because a caption quotes keys and commands, whose `*`, `_` and
backticks are text. The player reads the same markers (`js/film.js`).
"""

import re
from collections.abc import Iterable
from typing import NamedTuple

BOLD_MARKER = "**"
ITALIC_MARKER = "\N{INVISIBLE TIMES}"
CODE_MARKER = "\N{INVISIBLE SEPARATOR}"
MARKERS = (BOLD_MARKER, ITALIC_MARKER, CODE_MARKER)
"""In the order of the styles in a `Span`."""
MARKER = re.compile(f"({'|'.join(map(re.escape, MARKERS))})")
JOINER = "\N{WORD JOINER}"
"""Follows a star that is text, so that it does not form a marker with the next star."""


class Span(NamedTuple):
    """A part of a caption with one style."""

    text: str
    is_bold: bool = False
    is_italic: bool = False
    is_code: bool = False


def split_spans(caption: str) -> list[Span]:
    """Split a caption at its markers.

    >>> [(span.text, span.is_bold) for span in split_spans("**n4 votes:** it is free.")]
    [('n4 votes:', True), (' it is free.', False)]
    """
    spans = []
    open_markers: set[str] = set()
    for piece in MARKER.split(caption):
        if piece in MARKERS:
            open_markers ^= {piece}
        elif text := piece.replace(JOINER, ""):
            spans.append(Span(text, *(marker in open_markers for marker in MARKERS)))
    return spans


def join_spans(spans: Iterable[Span]) -> str:
    """Return the caption with these parts. Their texts stay text, whatever they contain.

    >>> join_spans([Span("n1", is_bold=True), Span(" wins")])
    '**n1** wins'
    """
    caption = ""
    previous = Span("")
    for span in (*(span for span in spans if span.text), Span("")):
        for marker, was_on, is_on in zip(MARKERS, previous[1:], span[1:], strict=True):
            caption += marker if was_on != is_on else ""
        text = span.text.replace(ITALIC_MARKER, "").replace(CODE_MARKER, "")
        caption += re.sub(r"\*(?=\*|\Z)", f"*{JOINER}", text)
        previous = span
    return caption


def strip_emphasis(caption: str) -> str:
    """Return a caption as plain text."""
    return "".join(span.text for span in split_spans(caption))


def balance_markers(lines: list[str]) -> list[str]:
    """Close each style at the end of a line, and open it again on the next one.

    >>> balance_markers(["a **new", "term**"])
    ['a **new**', '**term**']
    """
    balanced_lines = []
    open_markers = ""
    for line in lines:
        text = open_markers + line
        open_markers = "".join(marker for marker in MARKERS if text.count(marker) % 2)
        balanced_lines.append(text + open_markers)
    return balanced_lines

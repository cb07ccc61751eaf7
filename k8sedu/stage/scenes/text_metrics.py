"""Text metrics: the width of a string and its line breaks.

The reader's fonts are unknown when a picture is created, so widths are estimated, and usually
slightly too large. A Chinese character is as wide as its font size, a Latin letter between a third
and nine tenths of it.

Left out: kerning, hyphenation, right-to-left scripts.
"""

import re
import unicodedata
from functools import cache, lru_cache
from typing import overload

from k8sedu.language import Words
from k8sedu.stage.scenes.emphasis import CODE_MARKER, MARKER, Span, balance_markers, split_spans

BOLD = 1.13
"""How much wider bold letters are."""
CODE_LETTER = 0.61
"""The width of a letter of code, as a share of the font size."""


def widest(text: str | Words, size: float = 13, *, weight: int = 400) -> float:
    """Return the room that a label needs in the language in which it is wider.

    >>> widest(Words("n1", "节点一"), 10)
    30.0
    """
    weight_factor = BOLD if weight >= 600 else 1.0
    if isinstance(text, Words):
        return max(text_width(text.en, size), text_width(text.zh, size)) * weight_factor
    return text_width(text, size) * weight_factor


@lru_cache(maxsize=8192)
def text_width(text: str, size: float = 13) -> float:
    """Return the estimated width of a line of text in px.

    >>> text_width("term 2", 10), text_width("任期", 10)
    (33.3, 20.0)
    """
    return round(size * sum(map(_letter_width, text)), 3)


@overload
def fit(text: str, width: float, size: float = 13) -> str: ...
@overload
def fit(text: Words, width: float, size: float = 13) -> Words: ...
@overload
def fit(text: str | Words, width: float, size: float = 13) -> str | Words: ...
def fit(text: str | Words, width: float, size: float = 13) -> str | Words:
    """Return the text, shortened with an ellipsis if it is wider than `width`.

    >>> fit("/svc/frontend", 60)
    '/svc/f…'
    >>> fit(Words("terminating", "终止中"), 50).en
    'termi…'
    """
    if isinstance(text, Words):
        return Words(_truncate_text(text.en, width, size), _truncate_text(text.zh, width, size))
    return _truncate_text(text, width, size)


def _truncate_text(text: str, width: float, size: float) -> str:
    if text_width(text, size) <= width:
        return text
    while text and text_width(text + "…", size) > width:
        text = text[:-1]
    return text + "…"


def wrap(text: str, width: float, size: float = 13) -> list[str]:
    """Split a string into lines of at most `width`, at spaces or between Chinese characters, but
    not before punctuation or after an opening bracket.

    >>> wrap("n3 asks for votes", 50, 10)
    ['n3 asks', 'for votes']
    >>> wrap("获得多数票，成为领导者。", 60, 10)
    ['获得多数票，', '成为领导者。']
    >>> wrap("下一个索引（next）", 60, 10)
    ['下一个索引', '（next）']
    """
    lines = [""]
    for piece in _split_at_breaks(text):
        longer_line = (lines[-1] + piece).rstrip()
        if CODE_MARKER in text:  # the code may have begun on an earlier line
            longer_line = balance_markers([*lines[:-1], longer_line])[-1]
        if lines[-1] and measure_caption(longer_line, size) > width:
            lines.append("")
        lines[-1] += piece.lstrip() if not lines[-1] else piece
    return [line.rstrip() for line in lines]


def measure_caption(caption: str, size: float = 13) -> float:
    """Return the width of a line with markers, as if none of its letters were bold.

    >>> measure_caption("**term** 2", 10)
    33.3
    """
    if not MARKER.search(caption):
        return text_width(caption, size)
    return round(sum(measure_span(span, size) for span in split_spans(caption)), 3)


def measure_span(span: Span, size: float) -> float:
    """Return the width of a part of a caption in regular weight. Code has letters of one width."""
    if not span.is_code:
        return text_width(span.text, size)
    return size * sum(max(_letter_width(letter), CODE_LETTER) for letter in span.text)


@cache
def _letter_width(char: str) -> float:
    """Return a width as a share of the font size. "W" and "F" are wide and full-width letters."""
    if unicodedata.east_asian_width(char) in "WF":
        return 1.0
    if char in "ijlIt.,:;'’|!()[] f·":
        return 0.37
    if char in "mwMW@%…":
        return 0.85
    return 0.68 if char.isupper() else 0.58


def _split_at_breaks(text: str) -> list[str]:
    """Split a text into spaces, and words or Chinese characters with their punctuation.

    For example, "索引（next）， n1" gives "索", "引", "（next），", " " and "n1".
    """
    return re.findall(
        r"[（《“‘]*(?:[\u2e80-\u9fff\uff00-\uffef]|[^\s\u2e80-\u9fff\uff00-\uffef]+)"
        r"[，。：；、！？）》”’]*|\s+",
        text,
    )

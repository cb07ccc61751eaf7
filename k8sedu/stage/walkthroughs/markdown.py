"""Read the emphasis and the code in a sentence that is written in Markdown.

Source: CommonMark 0.31, "Code spans" and "Emphasis and strong emphasis". Two rules differ. Stars
in `2*f` multiply. Bold text, and any emphasis in Chinese, needs no space next to its punctuation.

Left out: links, HTML and formulas, which stay text.
"""

import re
import unicodedata
from dataclasses import dataclass

from k8sedu.stage.scenes.emphasis import Span

PLACEHOLDER = re.compile(r"\{(\{[A-Za-z_]\w*\})\}|\{([A-Za-z_]\w*)\}")
"""Matches `{name}`, or `{{name}}` for a literal `{name}`. All other braces are text."""
TOKEN = re.compile(
    r"\\(?P<escaped>[*_`])"
    r"|(?P<ticks>`+)(?!`)(?P<code>.+?)(?<!`)(?P=ticks)(?!`)"
    r"|(?P<delimiter>\*+|_+)"
    r"|`+|.",
    re.DOTALL,
)
PRODUCT = re.compile(r"[0-9][0-9A-Za-z(]|[A-Za-z)][0-9]")
"""Matches the two characters around a multiplication sign."""


@dataclass(slots=True)
class _Token:
    """A piece of a sentence. A delimiter loses the characters that find a partner."""

    span: Span
    can_open: bool = False
    can_close: bool = False


def read_markdown(sentence: str) -> list[Span]:
    """Split a sentence into its styles. Placeholders stay whole, to be filled in afterward.

    >>> [span.text for span in read_markdown("*Only* `get` reads a_b, and 2 * 3 is 6.")]
    ['Only', ' ', 'get', ' reads a_b, and 2 * 3 is 6.']
    """
    tokens = _split_tokens(sentence)
    openers: list[int] = []
    for index, token in enumerate(tokens):
        if token.can_close:
            _close_emphasis(tokens, openers, index)
        if token.can_open and token.span.text:
            openers.append(index)
    spans: list[Span] = []
    for span in (token.span for token in tokens if token.span.text):
        if spans and spans[-1][1:] == span[1:]:
            spans[-1] = span._replace(text=spans[-1].text + span.text)
        else:
            spans.append(span)
    return spans


def _split_tokens(sentence: str) -> list[_Token]:
    # To its neighbors, a placeholder looks like a number.
    masked = PLACEHOLDER.sub(lambda match: "0" * len(match[0]), sentence)
    padded = f" {masked} "
    tokens = []
    for match in TOKEN.finditer(masked):
        start, end = match.span()
        if match["delimiter"]:
            tokens.append(_read_delimiter(match[0], padded[start], padded[end + 1]))
        elif match["code"]:
            code = sentence[match.start("code") : match.end("code")]
            tokens.append(_Token(Span(code.strip() or code, is_code=True)))
        else:
            tokens.append(_Token(Span(match["escaped"] or sentence[start:end])))
    return tokens


def _read_delimiter(text: str, before: str, after: str) -> _Token:
    """Return stars or underscores, with the sides on which they can begin or end an emphasis."""
    if PRODUCT.fullmatch(before + after):
        return _Token(Span(text))
    if text.startswith("**"):
        return _Token(Span(text), not after.isspace(), not before.isspace())
    can_open = _touches_word(after, before)
    can_close = _touches_word(before, after)
    if text.startswith("_"):  # within a word, it is part of a name
        return _Token(
            Span(text), can_open and not before.isalnum(), can_close and not after.isalnum()
        )
    return _Token(Span(text), can_open, can_close)


def _touches_word(inside: str, outside: str) -> bool:
    """CommonMark's rule for a "flanking" delimiter, given the characters on its two sides."""
    is_latin_outside = outside.isalnum() and unicodedata.east_asian_width(outside) != "W"
    return inside.isalnum() or not (inside.isspace() or is_latin_outside)


def _close_emphasis(tokens: list[_Token], openers: list[int], end: int) -> None:
    """Pair the delimiter at `end` with the nearest open ones, and style the tokens between them."""
    closer = tokens[end]
    while starts := [start for start in openers if _can_pair(tokens[start], closer)]:
        start = starts[-1]
        opener = tokens[start]
        length = min(len(opener.span.text), len(closer.span.text), 2)
        for token in tokens[start + 1 : end]:
            span = token.span
            token.span = (
                span._replace(is_bold=True) if length == 2 else span._replace(is_italic=True)
            )
        for token in (opener, closer):
            token.span = token.span._replace(text=token.span.text[length:])
        del openers[openers.index(start) + bool(opener.span.text) :]


def _can_pair(opener: _Token, closer: _Token) -> bool:
    """CommonMark's "rule of three" keeps the inner stars of `**a*b**` from closing the bold."""
    opening = opener.span.text
    closing = closer.span.text
    is_ambiguous = opener.can_close or closer.can_open
    is_mismatch = is_ambiguous and {len(opening), len(closing)} == {1, 2}
    return opening[:1] == closing[:1] and not is_mismatch

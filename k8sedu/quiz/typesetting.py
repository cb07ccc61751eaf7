"""Set text and figures on the pages of a PDF, with real text and without a browser.

Content is a list of blocks, and a page never ends inside a block. All lengths are points, with y
pointing down.

Left out: hyphenation and justified lines.
"""

import io
import re
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby
from typing import Literal, NamedTuple

import matplotlib as mpl
from matplotlib.artist import Artist
from matplotlib.backend_bases import RendererBase
from matplotlib.backends.backend_pdf import PdfPages
from matplotlib.figure import Figure

from k8sedu.stage.export.canvas import DPI, Canvas
from k8sedu.stage.export.letters import font_of, width_of
from k8sedu.stage.rendering.marks import Mark, Run, Style

type Face = Literal["plain", "bold", "code"]

MONOSPACE = "DejaVu Sans Mono"
MONOSPACE_EM = 0.6021
"""The width of a character of code, relative to the font size."""
LEADING = 1.42
"""The height of a line, relative to the font size."""
CHINESE = "\u2e80-\u9fff\uff00-\uffef"
CLOSING = "，。：；、！？）》”’"
"""Punctuation that must not begin a line."""
UNBROKEN = rf"`[^`]{{1,40}}`|\d (?:m?s\b|毫?秒)|[^\s{CHINESE}]"
WORD = re.compile(rf"[（《“]*(?:(?:{UNBROKEN})+|\S)[{CLOSING}]*|\s+")
"""What a line must not break: a word, short code, a time with its unit or a Chinese character,
each with its punctuation.
"""


class Span(NamedTuple):
    """Text in one font; y is its baseline."""

    x: float
    y: float
    text: str
    face: Face
    size: float


class Drawing(NamedTuple):
    """Graphics (`Mark`s) with their origin on the page; `zoom` is their scale in points per px."""

    x: float
    y: float
    marks: tuple[Mark, ...]
    zoom: float = 1


class Block(NamedTuple):
    """Content that stays on one page."""

    height: float
    parts: tuple[Span | Drawing, ...] = ()

    def shift(self, dx: float, dy: float) -> Block:
        """Return the block shifted. Its height grows by the space above it."""
        parts = tuple(part._replace(x=part.x + dx, y=part.y + dy) for part in self.parts)
        return Block(self.height + dy, parts)


def stack_blocks(blocks: Iterable[Block]) -> Block:
    """Return blocks below each other, as one."""
    stack = Block(0)
    for block in blocks:
        stack = overlay_blocks(stack, block.shift(0, stack.height))
    return stack


def overlay_blocks(*blocks: Block) -> Block:
    """Return blocks that begin at the same height, as one."""
    parts = tuple(part for block in blocks for part in block.parts)
    return Block(max(block.height for block in blocks), parts)


def rule(width: float) -> Block:
    """Return a horizontal line."""
    line = Mark(
        id="rule",
        kind="line",
        x=0,
        y=0,
        numbers=(0, 0, width, 0),
        style=Style(stroke="#000000", width=0.5),
    )
    return Block(0, (Drawing(0, 0, (line,)),))


def width(text: str, size: float, face: Face = "plain") -> float:
    """Return the width of a text on one line. A part between backticks is code.

    >>> round(width("`get /a`", 10))
    36
    """
    return size * sum(
        _width_in_ems(piece, piece_face)
        for word in _split_words(text, face)
        for piece, piece_face in word
    )


def paragraph(text: str, room: float, size: float, face: Face = "plain") -> Block:
    """Return a text in lines no wider than `room`. A part between backticks is code.

    >>> parts = paragraph("Run `get /a` for 3 s.", 90, 10).parts
    >>> [part.text for part in parts if isinstance(part, Span)]
    ['Run ', 'get /a', ' for ', '3 s.']
    """
    lines: list[list[tuple[str, Face]]] = [[]]
    line_width = 0.0
    for word in _split_words(text, face):
        word_width = size * sum(_width_in_ems(*piece) for piece in word)
        first_piece, _ = word[0]
        # A space may hang over the margin, so that no line begins with one.
        if line_width and line_width + word_width > room and not first_piece.isspace():
            lines.append([])
            line_width = 0
        lines[-1] += word
        line_width += word_width
    block = stack_blocks(_typeset_line(pieces, size) for pieces in lines)
    code = [part for part in block.parts if isinstance(part, Span) and part.face == "code"]
    return overlay_blocks(Block(0, tuple(map(_draw_code_background, code))), block)


def _draw_code_background(code: Span) -> Drawing:
    """Return a gray background, without which a name such as `urgent` reads as a plain word."""
    size = (code.size * _width_in_ems(code.text, "code") + 1, 1.2 * code.size)
    background = Mark(
        id="ground", kind="rect", x=0, y=0, numbers=size, style=Style(fill="#E8E8E8", size=1.5)
    )
    return Drawing(code.x - 0.5, code.y - 0.92 * code.size, (background,))


def listing(text: str, room: float, size: float) -> Block:
    """Return code line by line, in smaller letters if the longest line needs them."""
    lines = text.splitlines()
    size = min(size, room / max(_width_in_ems(line, "code") for line in lines))
    return stack_blocks(_typeset_line([(line, "code")], size) for line in lines)


def _split_words(text: str, face: Face) -> Iterator[list[tuple[str, Face]]]:
    """Yield each unbreakable word as pieces of text with their faces."""
    is_code = False
    for word in WORD.findall(text):
        pieces: list[tuple[str, Face]] = []
        for index, piece in enumerate(word.split("`")):
            if index > 0:  # a backtick precedes this piece
                is_code = not is_code
            if piece:
                pieces.append((piece, "code" if is_code else face))
        if pieces:
            yield pieces


def _typeset_line(pieces: Sequence[tuple[str, Face]], size: float) -> Block:
    spans = []
    x = 0.0
    for face, group in groupby(pieces, key=lambda piece: piece[1]):
        texts = [text for text, _ in group]
        if "".join(texts).strip():
            spans.append(Span(x, y=1.05 * size, text="".join(texts), face=face, size=size))
        x += size * sum(_width_in_ems(text, face) for text in texts)
    return Block(LEADING * size, tuple(spans))


@lru_cache(maxsize=8192)
def _width_in_ems(text: str, face: Face) -> float:
    if face != "code":
        return width_of((_make_text_run(text, face),), 1)
    # Wide and fullwidth characters, such as Chinese ones, are square.
    return sum(1 if unicodedata.east_asian_width(char) in "WF" else MONOSPACE_EM for char in text)


def _make_text_run(text: str, face: Face) -> Run:
    return Run(text, 700 if face == "bold" else 400)


def paginate_blocks(blocks: Iterable[Block], page_height: float) -> list[Block]:
    """Return the blocks on as few pages of this height as their order allows.

    >>> [page.height for page in paginate_blocks([Block(40), Block(50), Block(20)], 100)]
    [90, 20]
    """
    pages = [Block(0)]
    for block in blocks:
        if pages[-1].height and pages[-1].height + block.height > page_height:
            pages.append(Block(0))
        pages[-1] = stack_blocks((pages[-1], block))
    return pages


def pdf(pages: Iterable[Block], size: tuple[float, float], title: str) -> bytes:
    """Return a PDF without a date, so that the same pages give the same file."""
    file = io.BytesIO()
    metadata = {"Title": title, "Creator": "k8sedu quiz", "CreationDate": None}
    with mpl.rc_context(), PdfPages(file, metadata=metadata) as writer:
        mpl.rcdefaults()  # the user's style could crop the pages or change the type of the fonts
        for page in pages:
            figure = Figure((size[0] / DPI, size[1] / DPI), dpi=DPI, frameon=False)
            figure.add_artist(_Page(page, size[1]))
            writer.savefig(figure)
    return file.getvalue()


class _Page(Artist):
    """An artist that fills its figure with a block."""

    def __init__(self, block: Block, height: float) -> None:
        super().__init__()
        self._block = block
        self._height = height

    def draw(self, renderer: RendererBase) -> None:
        """Draw the parts in reading order."""
        for part in self._block.parts:
            if isinstance(part, Span):
                self._draw_span(renderer, part)
            else:
                canvas = Canvas(renderer, self._height, zoom=part.zoom, real_text=True)
                canvas.draw(
                    mark.shift_by(part.x / part.zoom, part.y / part.zoom) for mark in part.marks
                )

    def _draw_span(self, renderer: RendererBase, span: Span) -> None:
        font = font_of(_make_text_run(span.text, span.face), span.size).copy()
        if span.face == "code":
            font.set_family([MONOSPACE, *font.get_family()])
        renderer.draw_text(renderer.new_gc(), span.x, self._height - span.y, span.text, font, 0)

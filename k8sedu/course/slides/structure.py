"""Arrange the cells of a notebook on slides.

The author controls this with JupyterLab's slideshow metadata or with tags: `slide` and `subslide`
start a slide, `fragment` waits for a key, `notes` contains speaker notes, `skip` and `remove-cell`
leave the cell out, `hide-input` shows the result without its code, and `column` starts a second
column. In a notebook without any of these, a heading starts a slide, and so does a cell that does
not fit on the current one. A film below long code always gets its own slide.

The height of a cell is only estimated here. Later, a browser measures every slide (`fit`).

Left out: the backgrounds and transitions of reveal.js, which would distract from the content.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from k8sedu.course.notebook import HIDDEN_INPUT, HIDDEN_OUTPUT, LEFT_OUT, Cell, Notebook
from k8sedu.course.outputs import Shown, complaints, shown, without_data
from k8sedu.course.prose import coloured, heading_of, html_of, plain
from k8sedu.stage.text_metrics import text_width
from k8sedu.stage.theme import Theme

ROOM = 16.0
"""Estimated number of lines that fit on a slide, for notebooks without metadata."""

ABOVE_FILM = 6
"""Maximum number of lines of code that share a slide with their film."""

LINE_EM = 46.0
BELOW = {"slideshow": {"slide_type": "subslide"}}


@dataclass(frozen=True, slots=True)
class Block:
    """One element of a slide: prose, code, a film, a picture, a table or plain text."""

    kind: str
    html: str
    cell: str
    fragment: bool = False
    column: int = 0
    still: int | None = None
    """The step of a film that is shown on paper."""


FOUND = " → "
"""Separates a question in a heading from its answer."""


@dataclass(slots=True)
class Slide:
    """One slide. If `below` is set, it is a subslide of the previous one.

    A heading such as "Who leads? → n5, whose timer was the shortest" contains a question and its
    answer. The slide shows the question first. The answer replaces it at the end of the slide's
    film, or with the last fragment.
    """

    cell: str
    title: str = ""
    heading: str = ""
    level: int = 0
    below: bool = False
    again: bool = False
    blocks: list[Block] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    question: str = ""


@dataclass(frozen=True, slots=True)
class Deck:
    """All slides of a notebook, and remarks for its author."""

    title: str
    language: str
    slides: tuple[Slide, ...]
    remarks: tuple[str, ...] = ()

    @property
    def films(self) -> int:
        """Return the number of films."""
        return sum(block.kind == "film" for slide in self.slides for block in slide.blocks)


@dataclass(frozen=True, slots=True)
class Piece:
    """A cell converted to HTML."""

    cell: Cell
    level: int
    title: str
    heading: str
    blocks: tuple[Block, ...]
    notes: str
    lines: float
    remarks: tuple[str, ...]


def deck_of(notebook: Notebook, *, theme: Theme = "light", language: str | None = None) -> Deck:
    """Arrange the cells of an executed notebook on slides."""
    kept = [
        cell
        for cell in notebook.cells
        if cell.kind in {"markdown", "code"} and not cell.says("skip", *LEFT_OUT)
    ]
    folder = notebook.path.absolute().parent
    pieces = [part for cell in kept for part in _parted(_piece(cell, theme, folder))]
    by_hand = any(
        cell.slide_type in {"slide", "subslide"} or cell.tags & {"slide", "subslide"}
        for cell in kept
    )
    slides = _gathered(pieces, by_hand=by_hand)
    remarks = tuple(remark for piece in pieces for remark in piece.remarks)
    return Deck(notebook.title, language or notebook.language, tuple(slides), remarks)


def _gathered(pieces: Sequence[Piece], *, by_hand: bool) -> list[Slide]:
    slides: list[Slide] = []
    column, lines = 0, 0.0
    for piece in pieces:
        if piece.cell.says("notes"):
            if slides:
                slides[-1].notes.append(piece.notes)
            continue
        if not (piece.blocks or piece.heading):
            continue
        opens, below = _opens(piece, by_hand=by_hand, full=lines + piece.lines > ROOM)
        if opens or not slides:
            slides.append(_opened(piece, slides, below=below and bool(slides)))
            column, lines = 0, 0.0
        column += piece.cell.says("column")
        lines += piece.lines
        inner = piece.heading and slides[-1].cell != piece.cell.id
        extra = (Block("prose", f"<h3>{piece.heading}</h3>", piece.cell.id),) if inner else ()
        waits = piece.cell.says("fragment")
        slides[-1].blocks += [
            replace(block, fragment=waits, column=column) for block in (*extra, *piece.blocks)
        ]
    return slides


def _opens(piece: Piece, *, by_hand: bool, full: bool) -> tuple[bool, bool]:
    """Return whether a cell starts a slide, and whether the new slide is a subslide of the previous
    one.
    """
    if by_hand:
        return piece.cell.says("slide", "subslide"), piece.cell.says("subslide")
    if piece.level in {1, 2}:
        return True, False
    return full or piece.level == 3, True


def _opened(piece: Piece, slides: Sequence[Slide], *, below: bool) -> Slide:
    """Return a new slide. If the cell has no heading, the slide repeats the heading of the previous
    one.
    """
    if piece.heading or not slides:
        question, _, heading = piece.heading.rpartition(FOUND)
        title = piece.title.rpartition(FOUND)[2]
        return Slide(piece.cell.id, title, heading, piece.level, below, question=question)
    last = slides[-1]
    return Slide(piece.cell.id, last.title, last.heading, level=2, below=below, again=True)


def _piece(cell: Cell, theme: Theme, folder: Path) -> Piece:
    if cell.says("notes"):
        return Piece(cell, 0, "", "", (), html_of(cell.source)[0], 0, ())
    if cell.kind == "markdown":
        return _prose(cell, folder)
    results = [] if cell.says(*HIDDEN_OUTPUT) else shown(cell, theme)
    blocks = [
        Block(result.kind, without_data(result.html), cell.id, still=cell.metadata.get("still"))
        for result in results
        if result.kind != "fold"
    ]
    lines = sum(_height(result) for result in results)
    if not cell.says(*HIDDEN_INPUT) and cell.source.strip():
        blocks.insert(0, Block("code", coloured(_bare(cell.source)), cell.id))
        lines += 0.7 * (cell.source.count("\n") + 1) + 0.6
    remarks = [
        f"cell {cell.id!r}: a picture without alternative text"
        for result in results
        if result.kind == "picture" and not result.alt
    ]
    return Piece(cell, 0, "", "", tuple(blocks), "", lines, (*remarks, *complaints(cell)))


def _parted(piece: Piece) -> Iterator[Piece]:
    """Yield a cell in pieces. An answer gets a slide of its own below the other outputs, and so
    does a film below long code, because it would be too small for the last row.
    """
    answers = tuple(block for block in piece.blocks if block.kind == "answer")
    others = tuple(block for block in piece.blocks if block.kind != "answer")
    if not others:
        yield piece
        return
    code, *results = others
    lines = piece.cell.source.count("\n") + 1
    if code.kind == "code" and lines > ABOVE_FILM and any(one.kind == "film" for one in results):
        yield replace(piece, blocks=(code,), lines=0.7 * lines)
        yield _below(piece, "film", tuple(results), lines=ROOM)
    else:
        yield replace(piece, blocks=others)
    if answers:
        yield _below(piece, "answer", answers, lines=0)


def _below(piece: Piece, name: str, blocks: tuple[Block, ...], *, lines: float) -> Piece:
    """Return some blocks of a cell as a subslide."""
    cell = replace(piece.cell, id=f"{piece.cell.id}-{name}", metadata=BELOW)
    return replace(piece, cell=cell, blocks=blocks, lines=lines, remarks=())


def _bare(source: str) -> str:
    """Return the code without the semicolon at its end, which only prevents Jupyter from printing a
    value.
    """
    return source.rstrip().removesuffix(";")


def _prose(cell: Cell, folder: Path) -> Piece:
    level, words, rest = heading_of(cell.source)
    html, unnamed = html_of(rest, folder=folder, attachments=cell.attachments)
    heading = plain_paragraph(html_of(words)[0])
    blocks = (Block("prose", html, cell.id),) if html.strip() else ()
    remarks = tuple(
        f"cell {cell.id!r}: the picture {url} has no alternative text" for url in unnamed
    )
    return Piece(cell, level, plain(heading), heading, blocks, "", sum(_wrapped(rest)), remarks)


def plain_paragraph(html: str) -> str:
    """Return a line of HTML without the paragraph around it."""
    return html.strip().removeprefix("<p>").removesuffix("</p>")


def _wrapped(text: str) -> Iterator[float]:
    """Yield the estimated height of each paragraph or row, in lines of a slide."""
    paragraph = 0.0
    for line in [*text.splitlines(), ""]:
        starts = (
            not line.strip()
            or line.lstrip()[:2] in {"- ", "| ", "* "}
            or line.lstrip()[:1].isdigit()
        )
        if starts and paragraph:
            yield math.ceil(paragraph / LINE_EM) + 0.3
            paragraph = 0.0
        paragraph += text_width(line, 1.0)


def _height(one: Shown) -> float:
    """Return the estimated height of an output in lines of a slide."""
    if one.kind in {"film", "picture"}:
        return 15.0 if one.kind == "film" else 11.0
    if one.kind == "table":
        return 0.9 * one.html.count("<tr")
    return 0.7 * (one.html.count("\n") + 1) + 0.6

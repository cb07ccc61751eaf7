"""A quiz on paper: a sheet for each variant, and the answer key, as two PDF files.

The sheets show the code of the edition, but never its seed, from which the key can be made again.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from string import ascii_uppercase

from k8sedu import __version__
from k8sedu.language import Words
from k8sedu.quiz.edition import SET, VARIANT, Edition
from k8sedu.quiz.model import Question, QuizError, Variant
from k8sedu.quiz.typesetting import (
    Block,
    Drawing,
    Face,
    listing,
    overlaid,
    paginated,
    paragraph,
    pdf,
    rule,
    stacked,
    width,
)
from k8sedu.stage.rendering.marks import Mark, Pen, Style, flat

PAPERS = {"a4": (595.276, 841.89), "letter": (612.0, 792.0)}
ROOM = 500
"""The width of the text in points, on both papers."""
MARGIN = 42
HEADER = 32
FOOTER = 18
SIZES = (10.5, 10, 9.5, 9)
"""Font sizes. A quiz gets the largest one with which each situation fits on one page."""
KEY_SIZE = 9
INDENT = 20
FIGURE_LETTERS = 13.5
"""A figure is scaled so that letters of this many px are as large as the text."""
SUBJECT = "Variants: {}"
"""The PDF property from which `coverage` reads the number of variants."""

NAME = Words("Name", "姓名")
STUDENT = Words("Student ID", "学号")
ADVICE = Words("Mark one answer for each question.", "以下均为单项选择题，请标出你的答案。")
KEY = Words("{}: answer key", "{}：参考答案")
ORIGIN = Words(
    "Made with k8sedu {} and `--seed {}` `--generator {}`. Keep the seed as secret as this key.",
    "由 k8sedu {} 以 `--seed {}` `--generator {}` 生成。随机种子和答案一样需要保密。",
)
PAGE = Words("Page {} of {}", "第 {} 页，共 {} 页")


def size_of(paper: str) -> tuple[float, float]:
    """Return the width and the height of a paper in points.

    Raises:
        QuizError: the paper is not one of `PAPERS`.
    """
    if str(paper).lower() not in PAPERS:
        raise QuizError(f"unknown paper {paper!r}, expected {' or '.join(map(repr, PAPERS))}")
    return PAPERS[paper.lower()]


def write(edition: Edition, paper: str) -> bytes:
    """Return the students' sheets. Each topic of each variant begins on a new page."""
    size = size_of(paper)
    title = edition.says(edition.topic.title)
    for letters in SIZES:
        sheets = [_pages(edition, one, letters, _height(size)) for one in edition.variants]
        if all(len(pages) == len(edition.variants[0].sections) for pages in sheets):
            break
    framed: list[Block] = []
    for number, (variant, pages) in enumerate(zip(edition.variants, sheets, strict=True), 1):
        heading = (title, edition.says(VARIANT, number))
        framed += _framed(edition, pages, heading, size, edition.sheet_code(variant))
    return pdf(framed, size, edition.title, SUBJECT.format(len(edition.variants)))


def write_key(edition: Edition, paper: str) -> bytes:
    """Return the key: the right letters of all variants, then the reason for every choice."""
    size = size_of(paper)
    title = edition.says(KEY, edition.says(edition.topic.title))
    origin = edition.says(ORIGIN, __version__, edition.seed, edition.generator)
    blocks = [paragraph(origin, ROOM, KEY_SIZE), Block(8)]
    blocks += _letters(edition)
    for number, variant in enumerate(edition.variants, 1):
        heading = paragraph(edition.says(VARIANT, number), ROOM, 11, "bold").moved(0, 14)
        first, *others = (_explained(edition, *each) for each in enumerate(variant.questions, 1))
        blocks += [stacked((heading, first)), *others]
    pages = paginated(blocks, _height(size))
    framed = _framed(edition, pages, (title, ""), size, edition.code)
    return pdf(framed, size, title, SUBJECT.format(len(edition.variants)))


def _height(size: tuple[float, float]) -> float:
    return size[1] - 2 * MARGIN - HEADER - FOOTER


def _framed(
    edition: Edition,
    pages: Sequence[Block],
    heading: tuple[str, str],
    size: tuple[float, float],
    code: str,
) -> Iterator[Block]:
    """Yield pages with their header and footer, in their place on the paper."""
    paper_width, paper_height = size
    footer_y = paper_height - 2 * MARGIN - 10
    header = stacked((_sides(*heading, 14, "bold"), Block(3), rule(ROOM)))
    for number, page in enumerate(pages, 1):
        count = edition.says(PAGE, number, len(pages))
        footer = _sides(edition.says(SET, code), count, 8, "plain")
        whole = overlaid(header, page.moved(0, HEADER), footer.moved(0, footer_y))
        yield whole.moved((paper_width - ROOM) / 2, MARGIN)


def _sides(left: str, right: str, size: float, face: Face) -> Block:
    at_right = paragraph(right, ROOM, size, face).moved(ROOM - width(right, size, face), 0)
    return overlaid(paragraph(left, ROOM, size, face), at_right)


# -- a sheet ---------------------------------------------------------------------------------------


def _pages(edition: Edition, variant: Variant, size: float, height: float) -> list[Block]:
    """Return a variant's pages. The questions are numbered across all topics."""
    pages: list[Block] = []
    first = 1
    for section in variant.sections:
        pages += paginated(_sheet(edition, section, size, first), height)
        first += len(section.questions)
    return pages


def _sheet(edition: Edition, variant: Variant, size: float, first: int) -> Iterator[Block]:
    name = _blank(edition.says(NAME), 290, size)
    student_id = _blank(edition.says(STUDENT), 195, size).moved(305, 0)
    yield overlaid(name, student_id).moved(0, 8)
    yield paragraph(edition.says(ADVICE), ROOM, size).moved(0, size)
    for text in edition.says(variant.situation).splitlines():
        yield paragraph(text, ROOM, size).moved(0, 0.7 * size)
    if code := edition.says(variant.listing):
        yield listing(code, ROOM - INDENT, size).moved(INDENT, 0.6 * size)
    figure = variant.figure
    zoom = size / FIGURE_LETTERS
    marks = tuple(flat(figure.shapes, Pen(0, "light", edition.language)))
    drawing = Drawing((ROOM - zoom * figure.width) / 2, 0, marks, zoom)
    yield Block(zoom * figure.height, (drawing,)).moved(0, 0.8 * size)
    for number, asked in enumerate(variant.questions, first):
        prompt = _item(f"{number}.", edition.says(asked.text), ROOM, size)
        choices = _choices([edition.says(choice.text) for choice in asked.choices], size)
        yield stacked((prompt, choices.moved(INDENT, 0))).moved(0, 1.1 * size)


def _blank(label: str, room: float, size: float) -> Block:
    """Return a label with a line to write on."""
    start = width(label, size) + 6
    return overlaid(paragraph(label, room, size), rule(room - start).moved(start, 1.3 * size))


def _item(label: str, text: str, room: float, size: float) -> Block:
    body = stacked(paragraph(line, room - INDENT, size) for line in text.splitlines())
    overhang = 0.7 * size * (len(label) - 2) if label.endswith(".") else 0  # aligns 9. and 10.
    return overlaid(
        paragraph(label, INDENT, size, "bold").moved(-overhang, 0), body.moved(INDENT, 0)
    )


def _choices(texts: Sequence[str], size: float) -> Block:
    """Return the choices with a box each, in as many columns as their length allows."""
    room = ROOM - INDENT
    box = 1.4 * size
    needed = box + INDENT + max(width(text, size) for text in texts) + 12
    columns = next((count for count in (4, 2) if count * needed <= room), 1)
    square = Mark(
        id="box",
        kind="rect",
        x=0,
        y=0,
        numbers=(0.85 * size,) * 2,
        style=Style(stroke="#000000", width=0.6),
    )
    checkbox = Block(0, (Drawing(0, 0.27 * size, (square,)),))
    cells = []
    for index, text in enumerate(texts):
        choice = _item(ascii_uppercase[index], text, room / columns - box, size)
        x = index % columns * room / columns
        cells.append(overlaid(checkbox, choice.moved(box, 0)).moved(x, 0.3 * size))
    return stacked(overlaid(*cells[at : at + columns]) for at in range(0, len(cells), columns))


# -- the key ---------------------------------------------------------------------------------------


def _letters(edition: Edition) -> Iterator[Block]:
    """Yield the rows of the table for grading, with up to three variants in each."""
    columns = max(1, 4 - len(edition.variants[0].sections))
    room = ROOM / columns
    cells = []
    for number, variant in enumerate(edition.variants, 1):
        name = paragraph(edition.says(VARIANT, number), ROOM, 10)
        letters = listing("   ".join(map(_right_letters, variant.sections)), room - 86, 11)
        code = paragraph(edition.says(SET, edition.sheet_code(variant)), ROOM, 8)
        cell = overlaid(name, letters.moved(72, -1), code.moved(0, 14))
        cells.append(cell.moved((number - 1) % columns * room, 6))
    return (overlaid(*cells[at : at + columns]) for at in range(0, len(cells), columns))


def _right_letters(section: Variant) -> str:
    return " ".join(asked.letter for asked in section.questions)


def _explained(edition: Edition, number: int, asked: Question) -> Block:
    """Return a question with the reason for each choice, the right one first."""
    blocks = [_item(f"{number}.", edition.says(asked.text), ROOM, KEY_SIZE)]
    lettered = zip(ascii_uppercase, asked.choices, strict=False)
    for letter, choice in sorted(lettered, key=lambda each: not each[1].is_right):
        reply = edition.feedback(choice) if choice.is_right else edition.says(choice.reason)
        text = f"{edition.says(choice.text)} — {reply}"
        label = f"✓{letter}" if choice.is_right else f"✗{letter}"
        blocks.append(_item(label, text, ROOM - INDENT, KEY_SIZE).moved(INDENT, 1))
    return stacked(blocks).moved(0, 4)

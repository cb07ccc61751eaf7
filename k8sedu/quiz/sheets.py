"""A quiz on paper: a sheet for each variant, and the answer key, as two PDF files.

The sheets show the code of the edition, but never its seed, from which the key can be made again.
"""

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
    overlay_blocks,
    paginate_blocks,
    paragraph,
    pdf,
    rule,
    stack_blocks,
    width,
)
from k8sedu.stage.rendering.marks import Mark, Pen, Style, flatten_to_marks

PAPERS = {"a4": (595.276, 841.89), "letter": (612.0, 792.0)}
TEXT_WIDTH = 500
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

NAME = Words("Name", "姓名")
STUDENT = Words("Student ID", "学号")
ADVICE = Words("Mark one answer for each question.", "以下均为单项选择题，请标出你的答案。")
KEY = Words("{}: answer key", "{}：参考答案")
ORIGIN = Words(
    "Made with k8sedu {} and `--seed {}`. Keep the seed as secret as this key.",
    "由 k8sedu {} 以 `--seed {}` 生成。随机种子和答案一样需要保密。",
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
    title = edition.translate(edition.topic.title)
    for font_size in SIZES:
        sheets = [
            _paginate_variant(edition, variant, font_size, _content_height(size))
            for variant in edition.variants
        ]
        if all(len(pages) == len(edition.variants[0].sections) for pages in sheets):
            break
    framed: list[Block] = []
    for number, (variant, pages) in enumerate(zip(edition.variants, sheets, strict=True), 1):
        heading = (title, edition.translate(VARIANT, number))
        framed += _frame_pages(edition, pages, heading, size, edition.sheet_code(variant))
    return pdf(framed, size, edition.title)


def write_key(edition: Edition, paper: str) -> bytes:
    """Return the key: the right letters of all variants, then the reason for every choice."""
    size = size_of(paper)
    title = edition.translate(KEY, edition.translate(edition.topic.title))
    origin = edition.translate(ORIGIN, __version__, edition.seed)
    blocks = [paragraph(origin, TEXT_WIDTH, KEY_SIZE), Block(8)]
    blocks += _typeset_answer_table(edition)
    for number, variant in enumerate(edition.variants, 1):
        heading = paragraph(edition.translate(VARIANT, number), TEXT_WIDTH, 11, "bold").shift(0, 14)
        first, *others = (
            _typeset_explanation(edition, *numbered) for numbered in enumerate(variant.questions, 1)
        )
        blocks += [stack_blocks((heading, first)), *others]
    pages = paginate_blocks(blocks, _content_height(size))
    framed = _frame_pages(edition, pages, (title, ""), size, edition.code)
    return pdf(framed, size, title)


def _content_height(size: tuple[float, float]) -> float:
    return size[1] - 2 * MARGIN - HEADER - FOOTER


def _frame_pages(
    edition: Edition,
    pages: Sequence[Block],
    heading: tuple[str, str],
    size: tuple[float, float],
    code: str,
) -> Iterator[Block]:
    """Yield pages with their header and footer, in their place on the paper."""
    paper_width, paper_height = size
    footer_y = paper_height - 2 * MARGIN - 10
    header = stack_blocks(
        (_typeset_left_and_right(*heading, 14, "bold"), Block(3), rule(TEXT_WIDTH))
    )
    for number, page in enumerate(pages, 1):
        page_label = edition.translate(PAGE, number, len(pages))
        footer = _typeset_left_and_right(edition.translate(SET, code), page_label, 8, "plain")
        full_page = overlay_blocks(header, page.shift(0, HEADER), footer.shift(0, footer_y))
        yield full_page.shift((paper_width - TEXT_WIDTH) / 2, MARGIN)


def _typeset_left_and_right(left: str, right: str, size: float, face: Face) -> Block:
    at_right = paragraph(right, TEXT_WIDTH, size, face).shift(
        TEXT_WIDTH - width(right, size, face), 0
    )
    return overlay_blocks(paragraph(left, TEXT_WIDTH, size, face), at_right)


# -- a sheet ---------------------------------------------------------------------------------------


def _paginate_variant(
    edition: Edition, variant: Variant, size: float, height: float
) -> list[Block]:
    """Return a variant's pages. The questions are numbered across all topics."""
    pages: list[Block] = []
    first_number = 1
    for section in variant.sections:
        pages += paginate_blocks(_typeset_section(edition, section, size, first_number), height)
        first_number += len(section.questions)
    return pages


def _typeset_section(
    edition: Edition, variant: Variant, size: float, first_number: int
) -> Iterator[Block]:
    name = _typeset_blank_field(edition.translate(NAME), 290, size)
    student_id = _typeset_blank_field(edition.translate(STUDENT), 195, size).shift(305, 0)
    yield overlay_blocks(name, student_id).shift(0, 8)
    yield paragraph(edition.translate(ADVICE), TEXT_WIDTH, size).shift(0, size)
    for text in edition.translate(variant.situation).splitlines():
        yield paragraph(text, TEXT_WIDTH, size).shift(0, 0.7 * size)
    if code := edition.translate(variant.listing):
        yield listing(code, TEXT_WIDTH - INDENT, size).shift(INDENT, 0.6 * size)
    figure = variant.figure
    zoom = size / FIGURE_LETTERS
    marks = tuple(flatten_to_marks(figure.shapes, Pen(0, "light", edition.language)))
    drawing = Drawing((TEXT_WIDTH - zoom * figure.width) / 2, 0, marks, zoom)
    yield Block(zoom * figure.height, (drawing,)).shift(0, 0.8 * size)
    for number, question in enumerate(variant.questions, first_number):
        prompt = _typeset_item(f"{number}.", edition.translate(question.text), TEXT_WIDTH, size)
        choices = _typeset_choices(
            [edition.translate(choice.text) for choice in question.choices], size
        )
        yield stack_blocks((prompt, choices.shift(INDENT, 0))).shift(0, 1.1 * size)


def _typeset_blank_field(label: str, total_width: float, size: float) -> Block:
    """Return a label with a line to write on."""
    start = width(label, size) + 6
    return overlay_blocks(
        paragraph(label, total_width, size), rule(total_width - start).shift(start, 1.3 * size)
    )


def _typeset_item(label: str, text: str, total_width: float, size: float) -> Block:
    body = stack_blocks(paragraph(line, total_width - INDENT, size) for line in text.splitlines())
    overhang = 0.7 * size * (len(label) - 2) if label.endswith(".") else 0  # aligns 9. and 10.
    return overlay_blocks(
        paragraph(label, INDENT, size, "bold").shift(-overhang, 0), body.shift(INDENT, 0)
    )


def _typeset_choices(texts: Sequence[str], size: float) -> Block:
    """Return the choices with a box each, in as many columns as their length allows."""
    total_width = TEXT_WIDTH - INDENT
    box_width = 1.4 * size
    cell_width = box_width + INDENT + max(width(text, size) for text in texts) + 12
    columns = next((count for count in (4, 2) if count * cell_width <= total_width), 1)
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
        choice = _typeset_item(
            ascii_uppercase[index], text, total_width / columns - box_width, size
        )
        x = index % columns * total_width / columns
        cells.append(overlay_blocks(checkbox, choice.shift(box_width, 0)).shift(x, 0.3 * size))
    return stack_blocks(
        overlay_blocks(*cells[start : start + columns]) for start in range(0, len(cells), columns)
    )


# -- the key ---------------------------------------------------------------------------------------


def _typeset_answer_table(edition: Edition) -> Iterator[Block]:
    """Yield the rows of the table for grading, with up to three variants in each."""
    columns = max(1, 4 - len(edition.variants[0].sections))
    cell_width = TEXT_WIDTH / columns
    cells = []
    for number, variant in enumerate(edition.variants, 1):
        name = paragraph(edition.translate(VARIANT, number), TEXT_WIDTH, 10)
        letters = listing("   ".join(map(_right_letters, variant.sections)), cell_width - 86, 11)
        code = paragraph(edition.translate(SET, edition.sheet_code(variant)), TEXT_WIDTH, 8)
        cell = overlay_blocks(name, letters.shift(72, -1), code.shift(0, 14))
        cells.append(cell.shift((number - 1) % columns * cell_width, 6))
    return (
        overlay_blocks(*cells[start : start + columns]) for start in range(0, len(cells), columns)
    )


def _right_letters(section: Variant) -> str:
    return " ".join(question.letter for question in section.questions)


def _typeset_explanation(edition: Edition, number: int, question: Question) -> Block:
    """Return a question with the reason for each choice, the right one first."""
    blocks = [_typeset_item(f"{number}.", edition.translate(question.text), TEXT_WIDTH, KEY_SIZE)]
    lettered = zip(ascii_uppercase, question.choices, strict=False)
    for letter, choice in sorted(lettered, key=lambda pair: not pair[1].is_right):
        reply = edition.feedback(choice) if choice.is_right else edition.translate(choice.reason)
        text = f"{edition.translate(choice.text)} — {reply}"
        label = f"✓{letter}" if choice.is_right else f"✗{letter}"
        blocks.append(_typeset_item(label, text, TEXT_WIDTH - INDENT, KEY_SIZE).shift(INDENT, 1))
    return stack_blocks(blocks).shift(0, 4)

"""Arrange the cells of a notebook on slides.

The author controls this with JupyterLab's slideshow metadata or with tags: `slide` and `subslide`
start a slide, `fragment` waits for a key, `notes` contains speaker notes, `skip` and `remove-cell`
leave the cell out, `hide-input` shows the result without its code, and `column` starts a second
column. A cell without a slide type that follows a fragment appears with it. In a notebook without
any of these, a heading starts a slide, and so does a cell that does not fit on the current one. A
film below long code gets its own slide, unless it begins a column.

The height of a cell is only estimated here. Later, a browser measures every slide (`fit`).

Left out: the backgrounds and transitions of reveal.js, which would distract from the content.
"""

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise, takewhile

from k8sedu.language import plural
from k8sedu.markup.branding import Branding, branding_of
from k8sedu.markup.notebook import HIDDEN_INPUT, LEFT_OUT, Cell, Notebook
from k8sedu.markup.prose import balance_tags, highlight_code, plain
from k8sedu.slides.clicks import Clicks, read_clicks
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme
from k8sedu.web.pages.cells import Content, contents_of
from k8sedu.web.pages.masking import mask_notebook
from k8sedu.web.pages.outputs import PLAYER, RenderedOutput, strip_card_data

LINES_PER_SLIDE = 16.0
"""Estimated number of lines that fit on a slide, for notebooks without metadata."""

ABOVE_FILM = 6
"""Maximum number of lines of code that share a slide with their film."""

SCROLLED = ("scroll-output", "output_scroll")
"""The tags with which Jupyter Book marks an output as scrolled."""
SCROLLABLE = {"text", "table", "prose", "formula", "html", "picture", "missing"}
ONE_FILM = re.compile(r'<div class="k8sedu-film".*?</noscript></div>', re.DOTALL)

LINE_EM = 46.0
_CODE_LINE_HEIGHT = 0.7
_CODE_PADDING = 0.6
"""Heights are in lines of a slide's text."""
HANDOUT_ONLY = "k8sedu-handout"
"""The tag of the picture that replaces a task's demonstration in a handout."""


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
    step: int = 0
    """The number of the fragment with which the block appears; 0 if it is there at once."""
    is_answer: bool = False
    """Whether a handout leaves the block out."""
    stops: tuple[int, ...] = ()
    """The sentences of a walkthrough that are shown on paper; by default, all of them."""
    lab: str = ""
    """How a live deck opens a film as a lab, as JSON; see `k8sedu.slides.live.labs`."""

    @property
    def clicks(self) -> Clicks:
        """The steps of a film. Other blocks have none."""
        return read_clicks(self.html) if self.kind == "film" else Clicks()


ANSWER_ARROW = " → "
"""Separates a question in a heading from its answer."""

QUESTION_HEADING = re.compile(
    rf"(.*?[?？](?:</\w+>|&quot;|[!！)）”’])*)(?:{ANSWER_ARROW}|(?<=[？！])→ ?)(.+)", re.DOTALL
)
"""Matches a heading in which the arrow directly follows a question mark, or the closing tags and
quotes after it. In "Who leads? → n5", group 1 is the question and group 2 the answer.
"""

UNSPLIT_HEADING_REMARK = (
    "the heading is shown whole; if its arrow leads to an answer, tag the cell question"
)

FINAL_COLON = re.compile(r"[:：](?:\s|</\w+>)*\Z")

HEADING = re.compile(r"\s*<h([1-6])\b[^>]*>(.*?)</h\1>\n?", re.DOTALL)


@dataclass(slots=True)
class Slide:
    """One slide. If `below` is set, it is a subslide of the previous one.

    A heading such as "Who leads? → n5, whose timer was the shortest" contains a question and its
    answer. The slide shows the question first. The answer replaces it at a walkthrough's sentence
    with `answer=True`, or else with the slide's last click.
    """

    cell: str
    title: str = ""
    heading: str = ""
    level: int = 0
    below: bool = False
    again: bool = False
    """Whether the heading only repeats that of the previous slide."""
    blocks: list[Block] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    question: str = ""
    is_answer: bool = False
    handout_blocks: tuple[Block, ...] = ()


@dataclass(frozen=True, slots=True)
class Deck:
    """All slides of a notebook, and remarks for its author."""

    title: str
    language: str
    slides: tuple[Slide, ...]
    remarks: tuple[str, ...] = ()
    logo: str = ""
    """The `data:` address of a picture for every slide."""
    footer: str = ""

    @property
    def films(self) -> int:
        """Return the number of films."""
        return sum(block.kind == "film" for slide in self.slides for block in slide.blocks)

    @property
    def labs(self) -> int:
        """Return the number of films that open as labs."""
        return sum(bool(block.lab) for slide in self.slides for block in slide.blocks)


@dataclass(frozen=True, slots=True)
class Piece:
    """A cell converted to HTML."""

    cell: Cell
    level: int
    """The level of the cell's heading, from 1 to 6; 0 if it has none."""
    title: str
    heading: str
    blocks: tuple[Block, ...]
    notes: str
    lines: float
    """The estimated height, in lines of a slide."""
    remarks: tuple[str, ...]


def deck_of(
    notebook: Notebook,
    *,
    theme: Theme = "light",
    language: str | None = None,
    branding: Branding | None = None,
) -> Deck:
    """Arrange the cells of a notebook with outputs on slides."""
    notebook = mask_notebook(notebook)
    language = language or notebook.language
    contents = contents_of(notebook, theme=theme, language=language, left_out=("skip", *LEFT_OUT))
    is_manual = any(content.cell.is_marked_as("slide", "subslide") for content in contents)
    pieces = [
        piece
        for content in contents
        for piece in _convert_cell(content, notebook.code_language, is_manual=is_manual)
    ]
    slides = _group_into_slides(pieces, is_manual=is_manual)
    # The browser's tab and a handout's properties show the title before the answer is due.
    question = next((slide.question for slide in slides if slide.heading), "")
    for number, slide in enumerate(slides):
        if slide.question:
            _postpone_answer([slide, *takewhile(lambda later: later.again, slides[number + 1 :])])
    remarks = _collect_remarks(contents)
    remarks += [
        f"cell {slide.cell!r}: {UNSPLIT_HEADING_REMARK}" for slide in slides if _may_ask(slide)
    ]
    logo, footer = branding or branding_of(notebook)
    title = plain(question) or notebook.title
    return Deck(
        title, language, slides=tuple(slides), remarks=tuple(remarks), logo=logo, footer=footer
    )


def _postpone_answer(slides: Sequence[Slide]) -> None:
    """Let the slides of one heading keep asking until the walkthrough that answers them."""
    question = slides[0].question
    answer_index = _find_answering_slide(slides)
    for slide in slides[:answer_index]:
        slide.heading = question
        slide.title = plain(question)
        slide.question = ""
    slides[answer_index].question = question
    slides[answer_index].again = False


def _find_answering_slide(slides: Sequence[Slide]) -> int:
    """Return the index of the slide with a marked answer. Without one, it is the slide of the
    first click if that belongs to a walkthrough, or else 0.
    """
    blocks = [(index, block) for index, slide in enumerate(slides) for block in slide.blocks]
    for index, block in blocks:
        if block.clicks.answer is not None:
            return index
    for index, block in blocks:
        if block.kind == "film" or block.fragment:
            return index if block.clicks.is_walkthrough else 0
    return 0


def _collect_remarks(contents: Sequence[Content]) -> list[str]:
    """Return the remarks of all cells. Those on alternative text become one, since they would bury
    the others.
    """
    remarks = [remark for content in contents for remark in content.remarks]
    alt_text_remarks = {remark for content in contents for remark in content.alt_text_remarks}
    if len(alt_text_remarks) < 2:
        return remarks
    cells = [repr(content.cell.id) for content in contents if content.alt_text_remarks]
    summary = (
        f"pictures without alternative text in {plural(len(cells), 'cell')}: {', '.join(cells)}"
    )
    return [summary, *(remark for remark in remarks if remark not in alt_text_remarks)]


def _group_into_slides(pieces: Sequence[Piece], *, is_manual: bool) -> list[Slide]:
    """Fill slides with the pieces, in order. Notes before the first slide go to that slide.

    With `is_manual`, the author has marked where slides begin, and heights do not matter.
    """
    slides: list[Slide] = []
    early_notes: list[str] = []
    column = 0
    step = 0
    used_lines = 0.0
    for piece, needed_lines in zip(pieces, _lines_needed(pieces), strict=True):
        if piece.cell.is_marked_as("notes"):
            (slides[-1].notes if slides else early_notes).append(piece.notes)
            continue
        if slides and piece.cell.is_marked_as(HANDOUT_ONLY):
            slides[-1].handout_blocks = piece.blocks
            continue
        if not (piece.blocks or piece.heading):
            continue
        has_only_heading = bool(slides) and slides[-1].level > 1 and not slides[-1].blocks
        # A heading stays with its content, and a short fragment with what it comments on.
        max_lines = LINES_PER_SLIDE + 2 if piece.cell.is_marked_as("fragment") else LINES_PER_SLIDE
        is_full = (
            needed_lines is not None
            and used_lines + needed_lines > max_lines
            and not has_only_heading
            and not piece.cell.is_marked_as("column")
        )
        starts_slide, is_subslide = _decide_slide_break(piece, is_manual=is_manual, is_full=is_full)
        # An overflow is a slide that begins only because the previous one is full.
        is_overflow = starts_slide and not (is_manual or piece.heading)
        if starts_slide or not slides:
            slides.append(_start_slide(piece, slides, is_subslide=is_subslide and bool(slides)))
            slides[-1].is_answer = piece.cell.is_marked_as("answer") and not is_overflow
            column = 0
            step = 0
            used_lines = 0.0
        if piece.cell.is_marked_as("column"):
            column += 1
            used_lines = 0.0
        # A walkthrough that opens with its answer must not appear together with the question.
        is_all_answer = any(block.clicks.answer == 0 for block in piece.blocks)
        waits_for_click = piece.cell.is_marked_as("fragment") or (
            is_all_answer and slides[-1].question
        )
        if waits_for_click and not is_overflow:  # turning the slide is its click
            step += 1
        used_lines += piece.lines
        _add_blocks(slides[-1], piece, step=step, column=column)
    if slides:
        slides[0].notes = early_notes + slides[0].notes
    return slides


def _add_blocks(slide: Slide, piece: Piece, *, step: int, column: int) -> None:
    blocks = list(piece.blocks)
    if piece.heading and slide.cell != piece.cell.id:  # the slide already has its own heading
        blocks.insert(0, Block("prose", f"<h3>{piece.heading}</h3>", piece.cell.id))
    is_answer = piece.cell.is_marked_as("answer")
    code_column = column - 1 if _puts_film_beside_text(piece, slide) else column
    slide.blocks += [
        replace(
            block,
            fragment=step > 0,
            step=step,
            column=code_column if block.kind == "code" else column,
            is_answer=is_answer,
        )
        for block in blocks
    ]


def _puts_film_beside_text(piece: Piece, slide: Slide) -> bool:
    """Return whether a film needs its column for itself, so that its code joins the text."""
    return (
        piece.cell.is_marked_as("column")
        and any(block.kind == "film" for block in piece.blocks)
        and not any(block.kind in {"film", "picture", "chart"} for block in slide.blocks)
    )


def _lines_needed(pieces: Sequence[Piece]) -> list[float | None]:
    """Return the height of each piece together with what it introduces; None for a piece that
    stays with the one before it.
    """
    needed: list[float | None] = [piece.lines for piece in pieces]
    visible = [index for index, piece in enumerate(pieces) if piece.blocks or piece.heading]
    # Going backward lets the heights of a chain of introductions add up.
    for next_index, index in pairwise(reversed(visible)):
        if _is_style_sheet(pieces[next_index]):
            needed[next_index] = None  # its own slide would be empty
        elif _is_introduction(pieces[index], pieces[next_index]):
            needed[index] = pieces[index].lines + (needed[next_index] or 0)
            needed[next_index] = None
    return needed


def _is_style_sheet(piece: Piece) -> bool:
    return not piece.lines and any("<style" in block.html for block in piece.blocks)


def _is_introduction(piece: Piece, next_piece: Piece) -> bool:
    """Return whether a minor heading, or a text that ends in a colon, leads to the next piece."""
    if (
        piece.cell.kind != "markdown"
        or next_piece.heading
        or next_piece.cell.is_marked_as("column")
    ):
        return False
    if not piece.blocks:
        return piece.level > 3
    if piece.lines > ABOVE_FILM / 2 and any(block.kind == "film" for block in next_piece.blocks):
        return False  # the film would be too small
    return bool(FINAL_COLON.search(piece.blocks[-1].html))


def _decide_slide_break(piece: Piece, *, is_manual: bool, is_full: bool) -> tuple[bool, bool]:
    """Return whether a cell starts a slide, and whether the new slide is a subslide of the previous
    one.
    """
    if is_manual:
        return piece.cell.is_marked_as("slide", "subslide"), piece.cell.is_marked_as("subslide")
    if piece.level in {1, 2}:
        return True, False
    return is_full or (piece.level == 3 and not piece.cell.is_marked_as("column")), True


def _start_slide(piece: Piece, slides: Sequence[Slide], *, is_subslide: bool) -> Slide:
    """Return a new slide. If the cell has no heading, the slide repeats the heading of the previous
    one.
    """
    if piece.heading or not slides:
        question, heading = _split_heading(piece)
        return Slide(
            cell=piece.cell.id,
            title=plain(heading),
            heading=heading,
            level=piece.level,
            below=is_subslide,
            question=question,
        )
    previous = slides[-1]
    return Slide(
        piece.cell.id, previous.title, previous.heading, level=2, below=is_subslide, again=True
    )


def _split_heading(piece: Piece) -> tuple[str, str]:
    """Split a heading into question and answer. Any other arrow is part of the heading."""
    if match := QUESTION_HEADING.fullmatch(piece.heading):
        return match[1], match[2]
    if "question" in piece.cell.tags:
        question, _, answer = piece.heading.rpartition(ANSWER_ARROW)
        return question, answer
    return "", piece.heading


def _may_ask(slide: Slide) -> bool:
    """Return whether a heading could be a question without a question mark. Its answer is then
    visible before the film or the fragments, which its author may not intend.
    """
    waits = any(block.kind == "film" or block.fragment for block in slide.blocks)
    return waits and not (slide.question or slide.again) and slide.heading.count(ANSWER_ARROW) == 1


def _convert_cell(content: Content, code_language: str, *, is_manual: bool) -> Iterator[Piece]:
    cell = content.cell
    results = content.results
    if cell.is_marked_as("notes"):
        yield Piece(
            cell,
            level=0,
            title="",
            heading="",
            blocks=(),
            notes="".join(result.html for result in results),
            lines=0,
            remarks=(),
        )
    elif cell.kind == "markdown":
        html = "".join(result.html for result in results)
        first, *others = [html] if is_manual else _split_at_headings(html)
        yield _convert_prose(cell, first)
        for number, section in enumerate(others, start=2):
            yield _convert_prose(_continue_cell(cell, str(number)), section)
    elif cell.kind == "code":
        yield from _split_code_piece(_convert_code_cell(cell, results, code_language))


def _convert_code_cell(cell: Cell, results: Sequence[RenderedOutput], code_language: str) -> Piece:
    # A view marks the details below its film, for which a slide has no room.
    results = [result for result in results if 'class="k8sedu-details"' not in result.html[:200]]
    results = [output for result in results for output in _separate_films(result)]
    lines = sum(_estimate_output_height(result) for result in results)
    is_scrolled = cell.metadata.get("scrolled") is True or cell.is_marked_as(*SCROLLED)
    if (
        is_scrolled
        and lines > LINES_PER_SLIDE
        and all(result.kind in SCROLLABLE for result in results)
    ):
        html = "".join(f'<div class="{output.kind}">{output.html}</div>' for output in results)
        results = [RenderedOutput("scrolled", html)]
        lines = _estimate_output_height(results[0])
    blocks = [
        Block(result.kind, strip_card_data(result.html), cell.id, still=cell.metadata.get("still"))
        for result in results
        if result.kind != "fold"
    ]
    if not cell.is_marked_as(*HIDDEN_INPUT) and cell.source.strip():
        blocks.insert(
            0, Block("code", highlight_code(_strip_semicolon(cell.source), code_language), cell.id)
        )
        lines += _estimate_code_height(cell.source)
    return Piece(
        cell, level=0, title="", heading="", blocks=tuple(blocks), notes="", lines=lines, remarks=()
    )


def _separate_films(result: RenderedOutput) -> list[RenderedOutput]:
    """Return each film of a row, as from `together`, by itself. In a row, they are too small."""
    films = ONE_FILM.findall(result.html) if result.kind == "film" else []
    if len(films) < 2:
        return [result]
    standalone_films = (
        re.sub(r' data-clock="[^"]*"', "", film).replace(PLAYER, "") for film in films
    )
    return [result._replace(html=film) for film in standalone_films]


def _split_code_piece(piece: Piece) -> Iterator[Piece]:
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
    if (
        code.kind == "code"
        and lines > ABOVE_FILM
        and not piece.cell.is_marked_as("column")
        and any(block.kind == "film" for block in results)
    ):
        yield replace(piece, blocks=(code,), lines=_CODE_LINE_HEIGHT * lines)
        yield _make_subslide(piece, "film", tuple(results), lines=LINES_PER_SLIDE)
    else:
        yield from _split_at_pictures(replace(piece, blocks=others))
    if answers:
        yield _make_subslide(piece, "answer", answers, lines=0)


def _split_at_pictures(piece: Piece) -> Iterator[Piece]:
    """Yield a piece, with a subslide for each further picture or film, because two do not fit above
    each other. A picture whose author has set its size stays where it is.
    """
    starts = [
        index
        for index, block in enumerate(piece.blocks)
        if block.kind in {"picture", "film"} and "data-sized" not in block.html
    ]
    ends = [*starts[1:], len(piece.blocks)]
    yield replace(piece, blocks=piece.blocks[: ends[0]])
    for number, (start, end) in enumerate(pairwise(ends), start=2):
        yield _make_subslide(
            piece, f"picture-{number}", piece.blocks[start:end], lines=LINES_PER_SLIDE
        )


def _make_subslide(piece: Piece, name: str, blocks: tuple[Block, ...], *, lines: float) -> Piece:
    """Return some blocks of a cell as a subslide."""
    cell = _continue_cell(piece.cell, name, "subslide")
    return replace(piece, cell=cell, blocks=blocks, lines=lines, remarks=())


def _continue_cell(cell: Cell, name: str, *tags: str) -> Cell:
    """Return a further part of a cell. It has its own place, but is an answer if the cell is."""
    inherited_tags = cell.tags & {"answer"}
    return replace(cell, id=f"{cell.id}-{name}", metadata={"tags": [*tags, *inherited_tags]})


def _strip_semicolon(source: str) -> str:
    """Return the code without the semicolon at its end, which only prevents Jupyter from printing a
    value.
    """
    return source.rstrip().removesuffix(";")


def _split_at_headings(html: str) -> list[str]:
    """Split the HTML of a cell before each heading that is not inside another element."""
    sections = [""]
    for part in re.split(r"(?=<h[123]>)", html):
        depth = len(re.findall(r"<(?:div|details|blockquote|li)\b", sections[-1]))
        depth -= len(re.findall(r"</(?:div|details|blockquote|li)>", sections[-1]))
        is_subtitle = sections[-1].startswith("<h1>") and sections[-1].endswith("</h1>\n")
        if depth or is_subtitle or not plain(sections[-1]):
            sections[-1] += part
        else:
            sections.append(part)
    return [balance_tags(section) for section in sections]


def _convert_prose(cell: Cell, html: str) -> Piece:
    # A formula that only defines macros leaves an empty paragraph.
    html = re.sub(r"<p>\s*</p>\n?", "", html)
    # Move an anchor before the heading into the heading.
    html = re.sub(r"\A<p>(<a (?:id|name)=[^>]*></a>)</p>\s*(<h\d>)", r"\2\1", html)
    level = 0
    heading = ""
    if match := HEADING.match(html):
        level = int(match[1])
        heading = match[2]
        html = html[match.end() :]
    blocks = (Block("prose", html, cell.id),) if html.strip() else ()
    return Piece(
        cell,
        level,
        title=plain(heading),
        heading=heading,
        blocks=blocks,
        notes="",
        lines=_estimate_text_height(html),
        remarks=(),
    )


def _estimate_text_height(html: str) -> float:
    """Return the estimated height of prose, in lines of a slide."""
    html = re.sub(r"(?s)<(script|style)\b.*?</\1>", "", html)
    rows = [plain(row) for row in re.split(r"</(?:p|li|tr|h\d|pre)>", html)]
    lines = sum(math.ceil(text_width(row, 1.0) / LINE_EM) + 0.3 for row in rows if row)
    code = sum(block.count("\n") for block in re.findall(r"(?s)<pre.*?</pre>", html))
    pictures = len(re.findall(r"<(?:img|video|iframe)\b", html))
    formulas = html.count('class="formula"') + html.count("<mtr")
    return float(lines + _CODE_LINE_HEIGHT * code + 9 * pictures + formulas)


def _estimate_output_height(output: RenderedOutput) -> float:
    """Return the estimated height of an output in lines of a slide."""
    if output.kind in {"film", "picture", "chart", "scrolled"}:
        return 15.0 if output.kind == "film" else 11.0
    if output.kind == "table":
        return 0.9 * output.html.count("<tr")
    if output.kind in {"prose", "formula", "html", "missing"}:
        return _estimate_text_height(output.html)
    return _estimate_code_height(output.html)


def _estimate_code_height(text: str) -> float:
    return _CODE_LINE_HEIGHT * (text.count("\n") + 1) + _CODE_PADDING

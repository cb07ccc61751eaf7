"""Draw a card of a journey. A marked line and a log are wrapped, and other rows are cut.

A row has three columns: the `lead` (a field's name or a line number), the `text`, and a `note` at
the right edge. A card's key, such as "reasons/1", begins with the part of the picture that it
belongs to: "fields" (an object), "reasons" (why a step happens) or "verdict" (the evidence).
"""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from k8sedu.kube.views.journey.cards import Card, Row
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.labels import fit_sentence
from k8sedu.stage.layout.text_styles import (
    body_text,
    bold_right,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest

PAD = 8
ROW = 20
LEAD_GAP = 13
HANGING_INDENT = 14
"""How much further to the right a wrapped line continues."""


def measure_card(card: Card) -> float:
    """Return the width that a card needs to show its title and rows in full."""
    lead = max((widest(row.lead) for row in card.rows), default=0) + LEAD_GAP
    rows = (lead + row.indent + widest(row.text) + _measure_note(row) for row in card.rows)
    return max([widest(card.title, weight=600), *rows]) + 2 * PAD


def wrap_rows(card: Card, width: float) -> list[Row]:
    """Return one row for each line that a card of this width needs."""
    text_width = width - 2 * PAD - _measure_lead(card, width)
    deepest = max((row.indent for row in card.rows), default=0)
    # Deep indentation shrinks in all lines alike, so that it still shows the structure.
    scale = min(text_width / 3 / deepest, 1) if deepest else 1
    lines: list[Row] = []
    for row in card.rows:
        indented = row._replace(indent=row.indent * scale)
        lines += _wrap_row(indented, text_width - indented.indent) if row.wraps else [indented]
    return lines


def _wrap_row(row: Row, width: float) -> list[Row]:
    """Break a row into lines. The note goes on the last one, or below it if it does not fit."""
    text = as_bilingual(row.text).en
    texts = [text] if widest(text) <= width else list(_break_text(text, width - HANGING_INDENT))
    continued = row._replace(lead="", text="", note="", indent=row.indent + HANGING_INDENT)
    lines = [row._replace(text=texts[0], note="")]
    lines += [continued._replace(text=continuation) for continuation in texts[1:]]
    used_width = lines[-1].indent - row.indent + widest(texts[-1])
    if row.note and used_width + _measure_note(row) > width:
        lines.append(continued._replace(indent=0))
    lines[-1] = lines[-1]._replace(note=row.note)
    return lines


def _break_text(text: str, width: float) -> Iterator[str]:
    """Break a text at spaces. A word that is wider than a line breaks after its punctuation, or
    else anywhere.

    >>> list(_break_text("example.com/disk-class: nvme", 130))
    ['example.com/disk-', 'class: nvme']
    """
    pieces = [text]
    # Split after a space, after punctuation, and finally after every character.
    for boundary in (r"(?<= )", r"(?<=[-/.,=_:])", r"(?<=.)"):
        smaller: list[str] = []
        for piece in pieces:
            smaller += re.split(boundary, piece) if widest(piece.rstrip()) > width else [piece]
        pieces = smaller
    line = ""
    for piece in pieces:
        if line and widest((line + piece).rstrip()) > width:
            yield line.rstrip()
            line = ""
        line += piece
    yield line.rstrip()


def _measure_lead(card: Card, width: float) -> float:
    """Return the width of the first column, with the gap after it."""
    lead = max((widest(row.lead) for row in card.rows), default=0)
    return min(lead, width / 3) + LEAD_GAP if lead else 0


def _measure_note(row: Row) -> float:
    return widest(row.note, weight=600) + PAD if row.note else 0


def draw_card(key: str, card: Card, box: Box, *, most_rows: int, names: frozenset[str]) -> Group:
    """Return a card. Its key begins with its part, and `names` may be shortened."""
    is_reason = key.startswith("reasons")
    rows = _choose_rows(wrap_rows(card, box.w), most_rows, keeps_end=not is_reason)
    title = card.title
    if is_reason and len(rows) < len(card.rows):
        forms = "{title} ({k} of {n})", "{title}（{k}/{n}）"
        title = say(*forms, title=title, k=len(rows), n=len(card.rows))
    title_box = Box(box.x + PAD, box.y + PAD / 2, box.w - 2 * PAD, ROW)
    outline = Rect(f"{key}/box", *box, r=6, stroke="line", width=1)
    heading = bold_text(
        f"{key}/title", title_box.x, title_box.level, shorten(title, names, title_box.w / BOLD)
    )
    shapes: list[Shape] = [outline, heading]
    color = "bad" if key.startswith("verdict") else "orange"
    # Consecutive marked rows share one colored band. Row 0 is the title.
    number = 1
    for is_marked, neighbors in groupby(rows, key=lambda row: row.is_marked):
        count = len(list(neighbors))
        if is_marked:
            band = Box(
                title_box.x - PAD / 2,
                title_box.y + ROW * number + 1,
                title_box.w + PAD,
                ROW * count - 2,
            )
            shapes.append(Rect(f"{key}/{number}/mark", *band, r=4, fill=f"wash:{color}"))
        number += count
    lead_width = _measure_lead(card, box.w)
    for number, row in enumerate(rows, start=1):
        row_box = title_box._replace(y=title_box.y + ROW * number)
        shapes += _draw_row(f"{key}/{number}", row, row_box, lead_width, color, names=names)
    return Group(key, 0, 0, tuple(shapes))


def shorten(text: str | Words, names: frozenset[str], width: float) -> str | Words:
    """Fit a text into a width: first shorten the names in it, and only then cut its end."""
    fitted = fit(fit_sentence(as_bilingual(text), names, width), width)
    return fitted.en if isinstance(text, str) else fitted


def _draw_row(
    key: str, row: Row, box: Box, lead_width: float, color: str, *, names: frozenset[str]
) -> Iterator[Shape]:
    """Draw a row. If text and note do not both fit, only a "reasons" card keeps the note."""
    x = box.x + lead_width + row.indent
    right = box.x + box.w
    text_width = right - x
    if row.note in names or not row.text:
        row = row._replace(
            note=shorten(row.note, names, (text_width - widest(row.text) - PAD) / BOLD)
        )
    if key.startswith("reasons"):
        text_width -= _measure_note(row)  # a score or a match is the reason itself
    elif row.text and widest(row.text) + _measure_note(row) > text_width:
        row = row._replace(note="")
    if row.lead:
        text = shorten(row.lead, names, lead_width - LEAD_GAP + 1)
        yield muted_text(f"{key}/lead", box.x, box.level, text)
    if row.text:
        tooltip = row.text if widest(row.text) > text_width else None
        yield body_text(
            f"{key}/text", x, box.level, shorten(row.text, names, text_width), label=tooltip
        )
    if row.note and row.is_marked:
        yield bold_right(f"{key}/note", right, box.level, row.note, fill=f"text:{color}")
    elif row.note:
        yield muted_right(f"{key}/note", right, box.level, row.note)


def _choose_rows(rows: Sequence[Row], max_rows: int, *, keeps_end: bool) -> list[Row]:
    """Keep the rows nearest to the marked ones. Without any, an object and a log keep their end,
    and a list keeps its beginning.
    """
    anchors = [number for number, row in enumerate(rows) if row.is_marked]
    if not anchors:
        anchors = [len(rows) if keeps_end else 0]
    by_distance = sorted(range(len(rows)), key=lambda n: min(abs(n - anchor) for anchor in anchors))
    indexes = sorted(by_distance[:max_rows])
    chosen = [rows[number] for number in indexes]
    # An ellipsis shows that wrapped text was cut off below.
    if indexes and any(row.wraps and row.text for row in rows[indexes[-1] + 1 :]):
        chosen[-1] = chosen[-1]._replace(text=f"{chosen[-1].text}…")
    return chosen

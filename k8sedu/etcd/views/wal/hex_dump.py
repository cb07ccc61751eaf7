"""The bytes of one record, sixteen per row, with length, type, checksum, data and padding in
different colors.

A `Piece` is a record as it was found in the file, and its frame is all of these bytes. Its length
field promises a size; a torn record has fewer bytes, and the missing ones are dashed boxes.
"""

from collections.abc import Iterator
from math import ceil

from k8sedu.etcd.inspection.wal_analysis import PART_NAMES, Part, PartName, Piece
from k8sedu.language import Words, plural
from k8sedu.stage.layout.text_styles import body_text, muted_right, muted_text
from k8sedu.stage.scenes.shapes import Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width

PER_ROW = 16
ROWS = 5
# In pixels: the heights of a row and of the legend, the width of a byte, and the left margin.
ROW = 22.0
LEGEND = 30.0
HEX_HEIGHT = LEGEND + ROW * ROWS + 4
BYTE = 23.5
LEFT = 60.0
GAP = 8.0
"""Gap between the eighth and the ninth byte of a row."""
LETTERS = 13.0
"""The font size."""

ROLES: dict[PartName, str] = {
    "length": "sky",
    "type": "yellow",
    "crc": "purple",
    "data": "green",
    "padding": "grey",
}
"""Part of a frame → its color."""

PART_LABELS: dict[PartName, Words] = {
    "length": Words("length", "长度"),
    "type": Words("type", "类型"),
    "crc": Words("CRC", "CRC"),
    "data": Words("data", "数据"),
    "padding": Words("padding", "填充"),
}
"""Part of a frame → its name."""


def hex_strip(piece: Piece, *, top: float, width: float) -> Iterator[Shape]:
    """Draw the bytes of a record's frame, starting with the first."""
    yield from _draw_legend(piece, top + 8, width)
    byte_count = min(piece.promised_bytes, PER_ROW * ROWS)
    rows = ceil(byte_count / PER_ROW)
    for part in piece.parts:
        yield from _draw_part_boxes(part, top + LEGEND, byte_count)
    for number in range(byte_count):
        x, y = _locate_byte(number, top + LEGEND)
        if number < len(piece.raw):
            yield Label(
                f"byte/{number}",
                x + BYTE / 2,
                y + ROW / 2,
                f"{piece.raw[number]:02x}",
                size=LETTERS,
            )
        else:
            yield Rect(
                f"missing/{number}",
                x + 2,
                y + 4,
                BYTE - 4,
                ROW - 8,
                stroke="bad",
                dashed=True,
                width=1,
            )
    for row in range(rows):
        y = top + LEGEND + ROW * (row + 0.5)
        raw = piece.raw[PER_ROW * row : min(PER_ROW * (row + 1), byte_count)]
        yield muted_right(
            f"hex/{row}/offset", 56, y, str(piece.offset + PER_ROW * row), size=LETTERS
        )
        yield muted_text(
            f"hex/{row}/text", LEFT + GAP + BYTE * PER_ROW + 10, y, printable(raw), size=LETTERS
        )


def printable(raw: bytes) -> str:
    r"""Show printable bytes as characters, and others as dots.

    >>> printable(b"put a\x00\xff")
    'put a··'
    """
    return "".join(chr(byte) if 32 <= byte < 127 else "·" for byte in raw)


def _locate_byte(number: int, top: float) -> tuple[float, float]:
    row, column = divmod(number, PER_ROW)
    gap = GAP if column >= PER_ROW // 2 else 0
    return LEFT + BYTE * column + gap, top + ROW * row


def _draw_part_boxes(part: Part, top: float, byte_count: int) -> Iterator[Shape]:
    """Draw the background of a part: a box for each half row, since a gap divides the rows."""
    start = part.start
    half = PER_ROW // 2
    while start < min(part.end, byte_count):
        next_half_row = (start // half + 1) * half
        stop = min(next_half_row, part.end, byte_count)
        x, y = _locate_byte(start, top)
        is_padding = part.name == "padding"
        name = f"part/{part.name}/{start}"
        bounds = x + 1, y + 1.5, BYTE * (stop - start) - 2, ROW - 3
        role = ROLES[part.name]
        fill = None if is_padding else f"tint:{role}"
        yield Rect(name, *bounds, r=3, stroke=role, width=1, fill=fill, dashed=is_padding, layer=-1)
        start = stop


def _draw_legend(piece: Piece, y: float, width: float) -> Iterator[Shape]:
    """Draw the legend: the existing parts with their sizes."""
    x = 0.0
    sizes = {part.name: part.end - part.start for part in piece.parts}
    for name in PART_NAMES:
        if name not in sizes:
            continue
        text = Words(*(f"{word} {sizes[name]}" for word in PART_LABELS[name]))
        is_padding = name == "padding"
        yield Rect(
            f"legend/{name}",
            x,
            y - 7,
            18,
            14,
            r=3,
            stroke=ROLES[name],
            fill=None if is_padding else f"tint:{ROLES[name]}",
            width=1,
            dashed=is_padding,
        )
        yield body_text(f"legend/{name}/text", x + 24, y, text, size=LETTERS)
        x += 44 + max(text_width(line, LETTERS) for line in text)
    missing = piece.promised_bytes - len(piece.raw)
    hidden = piece.promised_bytes - PER_ROW * ROWS
    if missing > 0:
        yield Rect("legend/missing", x, y - 7, 18, 14, stroke="bad", dashed=True, width=1)
        yield body_text(
            "legend/missing/text",
            x + 24,
            y,
            Words(f"missing {missing}", f"缺失 {missing}"),
            size=LETTERS,
        )
    elif hidden > 0:
        text = Words(f"… {plural(hidden, 'more byte')}", f"… 还有 {hidden} 字节")
        yield muted_right("legend/hidden", width, y, text, size=LETTERS)

"""The write-ahead log as a picture: segments at the top, records as rows, and below them the bytes
of the selected record.

The chain at the right edge is the cumulative checksum: each link continues the link above, even
across segments. A record that a later leader overwrote is struck out, but it is still in the file.
A torn tail is hatched and dashed: it shows the existing bytes, the missing ones, and the part that
a repair removes.

A `Piece` is a record as it was found in the file. Its status is "counts" (valid), "overwritten" or
"torn", and `promised_bytes` is the size that its length field states.

Left out: records far from the selected one, which are only counted.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.etcd.inspection.wal_analysis import Piece, dissect_log
from k8sedu.etcd.views.wal.hex_dump import HEX_HEIGHT, hex_strip
from k8sedu.etcd.views.wal.words import describe_record_content, kind_words, part_rows
from k8sedu.language import Words, join_with_commas, plural
from k8sedu.raft.views.words import term_role
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import (
    body_right,
    body_text,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Anchor, Circle, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width

WIDTH = 590.0
SEGMENTS_TOP = 18.0
BAR = 18.0
HEAD = 74.0
"""The y position of the heading."""
ROWS_TOP = 88.0
ROW = 24.0
ROWS = 7
HEX_TOP = ROWS_TOP + ROW * ROWS + 14
HEIGHT = HEX_TOP + HEX_HEIGHT
CARD_HEIGHT = 150.0
SEGMENTS = 4
"""Maximum number of segments; older ones are only counted."""
LETTERS = 13.0
"""The font size."""
CHAIN_X = 580.0
CHAIN_RADIUS = 4.5
SEGMENT_GAP = 10
ROW_WIDTH = WIDTH - 22
# The columns of the table of records.
OFFSET_RIGHT = 56
KIND_LEFT = 64
KIND_WIDTH = 68
CONTENT_LEFT = 138
CONTENT_WIDTH = 322
SIZE_RIGHT = 486
CRC_RIGHT = 562
HEADINGS: tuple[tuple[str, float, Words, Anchor], ...] = (
    ("offset", OFFSET_RIGHT, Words("offset", "偏移"), "end"),
    ("kind", KIND_LEFT, Words("record", "记录"), "start"),
    ("says", CONTENT_LEFT, Words("content", "内容"), "start"),
    ("size", SIZE_RIGHT, Words("bytes", "字节"), "end"),
    ("crc", CRC_RIGHT, Words("CRC so far", "累计 CRC"), "end"),
)


def wal_bytes(
    segments: Sequence[tuple[str, bytes]],
    selected: int | None = None,
    *,
    caption: str | Words = "",
    subtitle: str | Words | None = None,
    last_index: int = 0,
) -> Scene:
    """Draw a log: its records, and the bytes of one of them.

    Args:
        segments: the name and bytes of each segment, oldest first, from the model or a real member.
        selected: the number of the record whose bytes are shown; by default, the last one.
        caption: the text below.
        subtitle: shown beside the title.
        last_index: the last entry before the first of these segments, which follows from its name.

    >>> from k8sedu.etcd.disk.wal import Encoder
    >>> wal_bytes([("0.wal", Encoder().start(b"n1"))]).find("record/2").label
    'record 2: snapshot'

    Raises:
        WalError: the log is damaged, and not just by an interrupted write.
        IndexError: the record does not exist.
    """
    pieces = dissect_log(segments, last_index=last_index)
    return log_scene(
        segments,
        pieces,
        pieces[-1 if selected is None else selected],
        caption=caption,
        subtitle=subtitle,
    )


def log_scene(
    segments: Sequence[tuple[str, bytes]],
    pieces: tuple[Piece, ...],
    chosen: Piece,
    *,
    caption: str | Words = "",
    subtitle: str | Words | None = None,
) -> Scene:
    """Draw a log whose records are already analyzed."""
    shapes = (
        *_draw_segments(segments, pieces, chosen),
        *_draw_rows(pieces, chosen),
        *hex_strip(chosen, top=HEX_TOP, width=WIDTH),
    )
    if subtitle is None:
        size = sum(len(data) for _, data in segments)
        subtitle = Words(
            f"{plural(len(pieces), 'record')} · {size} bytes", f"{len(pieces)} 条记录 · {size} 字节"
        )
    return Scene(
        shapes=shapes,
        card=tuple(_draw_checksum_card(chosen)),
        card_height=CARD_HEIGHT,
        caption=caption,
        subtitle=subtitle,
        width=WIDTH,
        height=HEIGHT,
        focus=f"record/{chosen.number}",
    )


def role_of(piece: Piece) -> str:
    """Return the color of a record; an entry has the color of its term."""
    if piece.status == "torn":
        return "bad"
    return term_role(max(int(piece.field("Term") or 1), 1)) if piece.kind == "entry" else "grey"


# -- segments --------------------------------------------------------------------------------------


def _draw_segments(
    segments: Sequence[tuple[str, bytes]], pieces: tuple[Piece, ...], current: Piece
) -> Iterator[Shape]:
    """Draw each segment as a bar to scale, with its records."""
    position = [name for name, _ in segments].index(current.segment)
    # Show the newest segments if they include the selected one, or else those up to it.
    is_recent = position >= len(segments) - SEGMENTS
    end = len(segments) if is_recent else position + 1
    first = max(end - SEGMENTS, 0)
    visible = segments[first : first + SEGMENTS]
    width = (WIDTH - SEGMENT_GAP * (len(visible) - 1)) / len(visible)
    for number, (name, data) in enumerate(visible):
        x = number * (width + SEGMENT_GAP)
        weight = 600 if name == current.segment else 400
        segment_pieces = [piece for piece in pieces if piece.segment == name]
        # A torn record is drawn at its full length, which reaches past the end of the file.
        size = max(1, len(data), *(piece.offset + piece.promised_bytes for piece in segment_pieces))
        yield body_text(
            f"segment/{name}/name",
            x,
            SEGMENTS_TOP - 10,
            _label_segment(name, first + number, width),
            size=LETTERS,
            weight=weight,
            fill="ink" if weight == 600 else "muted",
        )
        yield Rect(f"segment/{name}", x, SEGMENTS_TOP, width, BAR, r=3, fill="card", stroke="line")
        yield from _draw_blocks(segment_pieces, current, x, width / size)
    if first:
        text = Words(f"{first} older", f"更早 {first} 个")
        yield muted_right("segment/older", WIDTH, SEGMENTS_TOP + BAR + 12, text, size=LETTERS)


def _label_segment(name: str, number: int, width: float) -> Words:
    """Return a readable label for a name such as `0000000000000001-000000000000002a.wal`, which has
    the segment's number and the index of its first entry, in hexadecimal.
    """
    stem, _, first = name.removesuffix(".wal").partition("-")
    if len(stem) == 16 and first:
        index = int(first, 16)
        label = Words(
            f"segment {int(stem, 16)}, starting at entry {index}",
            f"段 {int(stem, 16)}，自条目 {index} 起",
        )
    else:
        label = Words(f"segment {number}: {name}", f"段 {number}：{name}")
    return fit(label, width, LETTERS)


def _draw_blocks(pieces: list[Piece], current: Piece, x: float, scale: float) -> Iterator[Shape]:
    for piece in pieces:
        left = x + piece.offset * scale
        width = max(piece.promised_bytes * scale - 1, 0.75)
        is_chosen = piece.number == current.number
        is_torn = piece.status == "torn"
        fill = None
        if not is_torn:
            fill = f"tint:{role_of(piece)}" if piece.status == "counts" else "card"
        stroke, stroke_width = ("ink", 2) if is_chosen else (role_of(piece), 0.75)
        yield Rect(
            f"block/{piece.number}",
            left,
            SEGMENTS_TOP + 2,
            width,
            BAR - 4,
            fill=fill,
            stroke=stroke,
            width=stroke_width,
            dashed=is_torn,
            layer=1 if is_chosen else 0,
        )
        if is_torn:
            written_width = max(width * len(piece.raw) / piece.promised_bytes, 1)
            yield Path(
                "torn/block",
                hatch(written_width, BAR - 4, 5),
                x=left,
                y=SEGMENTS_TOP + 2,
                stroke="bad",
                width=1,
            )
        if is_chosen:
            middle = left + width / 2
            yield Path(
                "chosen", f"M{middle - 5:.1f} 0l5-7 5 7Z", y=SEGMENTS_TOP + BAR + 10, fill="ink"
            )


def hatch(width: float, height: float, gap: float) -> str:
    """Return diagonal lines that fill a box, as a path from its upper left corner.

    >>> hatch(10, 5, 5)
    'M0.0 5.0L5.0 0.0M5.0 5.0L10.0 0.0'
    """
    strokes = []
    x = 0.0
    while x < width:
        reach = min(height, width - x)
        strokes.append(f"M{x:.1f} {height:.1f}L{x + reach:.1f} {height - reach:.1f}")
        x += gap
    return "".join(strokes)


# -- records ---------------------------------------------------------------------------------------


def _draw_rows(pieces: tuple[Piece, ...], current: Piece) -> Iterator[Shape]:
    """Draw the records around the selected one."""
    first = min(max(current.number - ROWS // 2, 0), max(len(pieces) - ROWS, 0))
    visible = pieces[first : first + ROWS]
    yield from _draw_headings(first, len(pieces) - first - len(visible))
    for row, piece in enumerate(visible):
        yield from _draw_row(
            piece, ROWS_TOP + ROW * row, is_chosen=piece.number == current.number, is_first=row == 0
        )


def _draw_headings(count_above: int, count_below: int) -> Iterator[Shape]:
    for name, x, text, anchor in HEADINGS:
        yield Label(f"head/{name}", float(x), HEAD, text, anchor=anchor, size=LETTERS, fill="muted")
    parts = []
    if count_above:
        parts.append(Words(f"{count_above} above", f"上方 {count_above} 条"))
    if count_below:
        parts.append(Words(f"{count_below} below", f"下方 {count_below} 条"))
    if parts:
        text = join_with_commas(parts)
        yield muted_text("head/more", 242, HEAD, text, size=LETTERS)


def _draw_row(piece: Piece, y: float, *, is_chosen: bool, is_first: bool) -> Iterator[Shape]:
    row_id = f"record/{piece.number}"
    middle = y + ROW / 2
    is_torn = piece.status == "torn"
    is_old = piece.status == "overwritten"
    ink = "muted" if is_old else "ink"
    yield from _draw_row_background(piece, row_id, y, is_chosen=is_chosen)
    offset_ink = "ink" if is_chosen else "muted"
    yield body_right(
        f"{row_id}/offset", OFFSET_RIGHT, middle, str(piece.offset), size=LETTERS, fill=offset_ink
    )
    yield from _draw_kind(piece, f"{row_id}/kind", y, ink)
    content = fit(describe_record_content(piece), CONTENT_WIDTH, LETTERS)
    halo = "paper" if is_torn else None
    yield body_text(
        f"{row_id}/says", CONTENT_LEFT, middle, content, size=LETTERS, fill=ink, halo=halo
    )
    if is_old:
        right = CONTENT_LEFT + 2 + max(text_width(label, LETTERS) for label in content)
        ends = CONTENT_LEFT - 2, middle, right, middle
        yield Line(f"{row_id}/struck", *ends, stroke="ink", width=1.2, layer=1)
    size = f"{len(piece.raw)}/{piece.promised_bytes}" if is_torn else str(len(piece.raw))
    yield body_right(f"{row_id}/size", SIZE_RIGHT, middle, size, size=LETTERS, fill=ink)
    yield from _draw_chain_link(piece, row_id, middle, is_first=is_first)


def _draw_row_background(piece: Piece, name: str, y: float, *, is_chosen: bool) -> Iterator[Shape]:
    is_torn = piece.status == "torn"
    bounds = 0, y + 1, ROW_WIDTH, ROW - 2
    label = f"record {piece.number}: {piece.kind or 'torn'}"
    yield Rect(
        name,
        *bounds,
        r=4,
        fill="tint:yellow" if is_chosen else "paper",
        stroke="bad" if is_torn else None,
        dashed=is_torn,
        label=label,
        details=part_rows(piece),
    )
    if is_torn:
        share = len(piece.raw) / piece.promised_bytes
        hatching = hatch(ROW_WIDTH * share, ROW - 2, 9)
        yield Path("torn/row", hatching, x=0, y=y + 1, stroke="tint:bad", width=1.5)


def _draw_kind(piece: Piece, name: str, y: float, ink: str) -> Iterator[Shape]:
    role = role_of(piece)
    fill = f"tint:{role}" if piece.kind == "entry" and piece.status == "counts" else "paper"
    bounds = KIND_LEFT, y + 3, KIND_WIDTH, ROW - 6
    yield Rect(name, *bounds, r=4, stroke=role, dashed=piece.status == "torn", fill=fill)
    x = KIND_LEFT + KIND_WIDTH // 2
    yield Label(f"{name}/text", x, y + ROW / 2, kind_words(piece), size=LETTERS, fill=ink)


def _draw_chain_link(
    piece: Piece, row_id: str, middle: float, *, is_first: bool
) -> Iterator[Shape]:
    """Draw the cumulative checksum, and the link to the record above."""
    is_torn = piece.status == "torn"
    if not is_first:
        role = "bad" if is_torn else "ink"
        yield Line(
            f"{row_id}/chain",
            CHAIN_X,
            middle - ROW + CHAIN_RADIUS,
            CHAIN_X,
            middle - CHAIN_RADIUS,
            stroke=role,
            dashed=is_torn,
            width=1.5,
        )
    if is_torn:
        text = Words("torn off", "已残缺")
        yield body_right(f"{row_id}/crc", CRC_RIGHT, middle, text, size=LETTERS, halo="paper")
        yield Icon(f"{row_id}/broken", CHAIN_X, middle, "cross", size=12, fill="bad")
        return
    yield body_right(f"{row_id}/crc", CRC_RIGHT, middle, f"{piece.crc:08x}", size=LETTERS)
    yield Circle(
        f"{row_id}/ring",
        CHAIN_X,
        middle,
        CHAIN_RADIUS,
        fill="paper" if piece.kind == "crc" else "ink",
        stroke="ink",
        width=1.5,
    )


# -- the card --------------------------------------------------------------------------------------


def _draw_checksum_card(piece: Piece) -> Iterator[Shape]:
    """Draw the parts of the selected record's checksum."""
    is_torn = piece.status == "torn"
    if is_torn:
        data_note = Words("incomplete data", "数据不完整")
    elif piece.kind == "crc":
        data_note = Words("no data: no change", "无数据，只负责传递")
    else:
        data_note = Words(
            f"+ {plural(len(piece.data), 'byte')} of data", f"+ {len(piece.data)} 字节数据"
        )
    verdict = Words("as written", "与写入一致")
    icon = "check"
    role = "good"
    if is_torn:
        verdict = Words("cannot match", "不可能正确")
        icon = "cross"
        role = "bad"
    head = Words("The checksum is cumulative", "校验和逐条累计")
    yield bold_text("sum/head", 18, 24, head)
    yield from named_box(
        Rect("sum/before", 18, 40, 130, 30, r=6, fill="paper", stroke="grey"),
        TextRow("text", f"{piece.crc_before:08x}"),
    )
    before = Words("all previous records", "之前所有记录")
    yield muted_text("sum/before/what", 158, 55, before, size=LETTERS)
    yield Line("sum/way", 83, 71, 83, 107, stroke="ink", arrow=True)
    yield body_text("sum/data", 98, 89, data_note, size=LETTERS)
    after = Rect("sum/after", 18, 108, 130, 30, r=6, fill="paper", stroke=role, width=2)
    text = TextRow("text", "?" if is_torn else f"{piece.crc:08x}", weight=600)
    yield from named_box(replace(after, dashed=is_torn), text)
    yield Icon("sum/verdict", 166, 123, icon, size=16, fill=role)
    yield muted_text("sum/verdict/text", 180, 123, verdict, size=LETTERS)

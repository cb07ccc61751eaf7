"""A write-ahead log, large enough for the last row of a lecture hall: its entries as boxes in the
order of the file, and below each whether the member has acknowledged it.

A `Piece` is a record of the file. A torn record is one that a crash has left half written.

Left out: bytes, checksums, and records that are not entries.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.etcd.inspection.wal_analysis import Piece
from k8sedu.language import Words, as_bilingual
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    SMALLEST,
    lecture,
    picture,
    shorten_to_bold_part,
)
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, wrap

STEPS = frozenset({"start", "append", "entry", "tear", "torn", "repair"})
"""The kinds of steps that change the entries."""
MAX_ENTRIES = 3
TEXT_WIDTH = 245.0
"""A phone shows this picture with narrower boxes, and has room for three such texts."""
LEFT = 40.0
ROOM = 1200.0
"""The width of the file's box."""
FILE_Y = 180.0
ANSWER_Y = 450.0
YES = Words("acknowledged", "已确认")
NO = Words("never acknowledged", "从未确认")


class Look(NamedTuple):
    """How a record is drawn: its color, its state in words, and the member's answer."""

    role: str
    state: Words | None
    icon: str
    answer: Words


LOOKS = {
    "counts": Look("blue", None, "check", YES),
    "writing": Look(
        "orange", Words("being written", "正在写入"), "clock", Words("not yet", "尚未确认")
    ),
    "overwritten": Look("grey", Words("replaced", "已被取代"), "check", YES),
    "torn": Look("bad", Words("half written", "只写了一半"), "cross", NO),
    "removed": Look("bad", Words("removed", "已切掉"), "cross", NO),
}
"""The state of a record → its look. An entry "counts" if it is intact and not overwritten."""


def wal_lecture(
    steps: Sequence[tuple[Frame, tuple[Piece, ...], Piece]], title: str | Words
) -> Document:
    """Return a log for a slide, given the frames of its film, their records and the current one."""
    story = choose_steps(list(_find_points(steps)))
    records = [_list_entries(steps, point.place) for point in story]
    column_count = max(map(len, records), default=1)
    frames = []
    for point, slide_records in zip(story, records, strict=True):
        scene = picture(tuple(_draw_log(slide_records, max(column_count, 2))), point.full_caption)
        frame, _, _ = steps[point.place]
        frames.append(frame._replace(scene=scene, is_key=True))
    return lecture(title, frames)


def _find_points(steps: Sequence[tuple[Frame, tuple[Piece, ...], Piece]]) -> Iterator[Point]:
    """Yield each line of a script, or the entries and the damage of a log that is read."""
    if not steps:
        return
    first_frame, _, _ = steps[0]
    is_script = first_frame.kind == "start"
    for position, (frame, pieces, current) in enumerate(steps):
        if is_script or frame.kind in STEPS or position == len(steps) - 1:
            # Slides skip steps that repeat a topic, so an entry that replaces others needs its own.
            replaced = sum(piece.status == "overwritten" for piece in pieces) if is_script else 0
            topic = f"{frame.kind} {current.status} {replaced}"
            yield Point(
                position, "line", shorten_to_bold_part(as_bilingual(frame.scene.caption)), topic
            )


def _list_entries(
    steps: Sequence[tuple[Frame, tuple[Piece, ...], Piece]], number: int
) -> list[tuple[Piece, str]]:
    """Return the last entries up to the current record of a step, each with its state."""
    frame, pieces, current = steps[number]
    records: list[tuple[Piece, str]] = [
        (piece, piece.status)
        for piece in pieces[: current.number + 1]
        if piece.kind == "entry" or piece.status == "torn"
    ]
    if frame.kind == "append" and number + 1 < len(steps):
        next_frame, _, _ = steps[number + 1]
        if next_frame.kind == "tear":
            # The next step interrupts this write, so it must not appear as acknowledged.
            records[-1] = current, "writing"
    if frame.kind == "repair":
        # The torn record is gone from the file, so take it from the step before.
        _, previous_pieces, _ = steps[number - 1]
        records += [(piece, "removed") for piece in previous_pieces if piece.status == "torn"]
    return records[-MAX_ENTRIES:]


def _draw_log(records: list[tuple[Piece, str]], column_count: int) -> Iterator[Shape]:
    yield Rect(
        "file/box", LEFT, FILE_Y - 116, ROOM, 232, r=16, fill="card", stroke="muted", width=2
    )
    rows = (
        ("file", 34, Words("log file on the member’s disk", "成员磁盘上的日志文件")),
        ("answers", ANSWER_Y - 96, Words("the member’s answer", "成员的回复")),
    )
    for name, y, text in rows:
        yield muted_text(name, LEFT, y, text, size=28)
    width = (ROOM - 20) / column_count
    for position, (piece, state) in enumerate(records):
        yield _draw_record(piece, LOOKS[state], LEFT + 10 + width * (position + 0.5), width - 20)


def _draw_record(piece: Piece, style: Look, x: float, width: float) -> Group:
    name = f"record/{piece.number}"
    is_filled = style.role in ("blue", "orange")
    ink = f"on:{style.role}" if is_filled else "ink"
    number = piece.field("Index")
    data = piece.field("Data")
    heading = (
        Words(f"entry {number}", f"条目 {number}")
        if number
        else Words("last write", "最后一次写入")
    )
    lines: Sequence[str | Words] = (
        [style.state]
        if style.state
        else wrap(data or f"term {piece.field('Term')}", TEXT_WIDTH, 28)
    )
    box = Rect(
        f"{name}/box",
        -width / 2,
        FILE_Y - 96,
        width,
        192,
        r=10,
        fill=style.role if is_filled else "paper",
        stroke=style.role,
        width=4,
        dashed=not is_filled,
    )
    parts: list[Shape] = [
        box,
        Label(f"{name}/kind", 0, FILE_Y - 54, heading, size=36, weight=700, fill=ink),
    ]
    for row, line in enumerate(lines[:3]):
        y = FILE_Y - 2 + 34 * row
        parts.append(
            Label(f"{name}/text/{row}", 0, y, fit(line, width - 30, 28), size=28, fill=ink)
        )
    return Group(name, x, 0, (*parts, *_draw_answer(name, style)))


def _draw_answer(name: str, style: Look) -> Iterator[Shape]:
    role = {"check": "good", "cross": "bad", "clock": "orange"}[style.icon]
    yield Icon(f"{name}/sign", 0, ANSWER_Y - 16, style.icon, size=64, fill=role)
    yield Label(
        f"{name}/answer", 0, ANSWER_Y + 48, style.answer, size=SMALLEST + 2, fill=f"text:{role}"
    )

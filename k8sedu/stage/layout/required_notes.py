"""A strip along a time axis for labels that must not be left out, such as those of faults.

A drawing lays the strip out first, and gives the remaining height to its lanes. Each label is put
at its time if it fits. Otherwise, the strip becomes a list: with times, then with each text once,
and finally with each topic once, however many rows that takes.
"""

from collections.abc import Iterable, Sequence
from operator import attrgetter
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import PLAYHEAD, TimeAxis, duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Shape
from k8sedu.stage.scenes.text_metrics import widest

ROW = 16.0
TICK_TO_TEXT = 4
ICON = 13
ICON_ROOM = 16
LIST_GAP = 12


class RequiredNote(NamedTuple):
    """A label of a moment. `topic` is a short text that it shares with similar labels."""

    id: str
    time_us: int
    text: str | Words
    topic: str | Words
    icon: str
    role: str


class NoteStrip(NamedTuple):
    """The shapes of a strip, and the height that they take."""

    shapes: tuple[Shape, ...] = ()
    height: float = 0


def draw_required_notes(
    required: Iterable[RequiredNote], axis: TimeAxis, *, top: float, rows: int
) -> NoteStrip:
    """Draw labels from `top` down, if possible in at most this many rows.

    >>> axis = TimeAxis(0, 100, left=0, right=300, top=0, bottom=200)
    >>> notes = [
    ...     RequiredNote(f"{n}", n, f"n{n} crashes", "crash", "cross", "bad") for n in range(9)
    ... ]
    >>> [len(draw_required_notes(notes[:n], axis, top=0, rows=2).shapes) for n in (2, 4, 9)]
    [2, 4, 1]
    """
    notes = sorted(required, key=attrgetter("time_us"))
    area = Box(axis.left, top, axis.right - axis.left, rows * ROW)
    if strip := _draw_at_times(notes, axis, area):
        return strip
    notes_with_times = [
        note._replace(
            text=say("{t}: {text}", "{t}：{text}", t=duration(note.time_us), text=note.text)
        )
        for note in notes
    ]
    for entries in (notes_with_times, notes):
        strip = _draw_list(entries, area)
        if strip.height <= area.h and all(
            ICON_ROOM + widest(note.text) <= area.w for note in entries
        ):
            return strip
    return _draw_list([note._replace(text=note.topic) for note in notes], area)


def _draw_at_times(notes: Sequence[RequiredNote], axis: TimeAxis, area: Box) -> NoteStrip | None:
    """Write each label beside a tick at its time. Return None if one of them has no room."""
    placer = Notes(area)
    row_ys = [area.y + ROW * (row + 0.5) for row in range(round(area.h / ROW))]
    shapes = []
    height = 0.0
    for note in notes:
        x = axis.x(note.time_us)
        spots = [
            spot
            for y in row_ys
            for spot in (Spot(x - TICK_TO_TEXT, y, "end"), Spot(x + TICK_TO_TEXT, y))
        ]
        label = placer.write(
            f"{note.id}/text", [note.text], spots, fill=f"text:{note.role}", halo="paper"
        )
        if label is None:
            return None
        assert isinstance(label.y, float)
        row_top = label.y - ROW / 2
        placer.keep_clear(Box(x - TICK_TO_TEXT, row_top, 2 * TICK_TO_TEXT, ROW))
        tick = Line(f"{note.id}/tick", x, row_top, x, row_top + ROW - 2, stroke=note.role)
        shapes.append(_group_note(note, tick, label))
        height = max(height, row_top + ROW - area.y)
    return NoteStrip(tuple(shapes), height)


def _draw_list(notes: Sequence[RequiredNote], area: Box) -> NoteStrip:
    """Write each text once, after the icon of its marks."""
    shapes: dict[str | Words, Shape] = {}
    x = area.x
    y = area.y + ROW / 2
    for note in notes:
        if note.text in shapes:
            continue
        width = ICON_ROOM + widest(note.text)
        if shapes and x + width > area.x + area.w:
            x = area.x
            y += ROW
        icon = Icon(f"{note.id}/icon", x + ICON / 2, y, note.icon, size=ICON, fill=note.role)
        ink = f"text:{note.role}"
        label = Label(
            f"{note.id}/text", x + ICON_ROOM, y, note.text, anchor="start", fill=ink, halo="paper"
        )
        shapes[note.text] = _group_note(note, icon, label)
        x += width + LIST_GAP
    return NoteStrip(tuple(shapes.values()), y + ROW / 2 - area.y)


def _group_note(note: RequiredNote, sign: Shape, label: Label) -> Group:
    # The label has a halo, so the playhead passes behind it.
    return Group(note.id, 0, 0, (sign, label), opacity=since(note.time_us), layer=PLAYHEAD + 1)

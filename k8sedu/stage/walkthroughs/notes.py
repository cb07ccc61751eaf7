"""Draw the notes of a sentence: labels, brackets and arrows.

An *anchor* is where a note's target is, and a *stem* is the thin line from the note's text to it.
Of all possible layouts, the one with the lowest *price* wins (see `room`). A note that is *kept*
for several sentences reuses its earlier place while that is free. `Box.middle` and `Box.level` are
the x and y of a center, and a box without a size stands for a point.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from statistics import median_low
from typing import NamedTuple
from zlib import crc32

from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import COLON, Fact, StateRow
from k8sedu.stage.scenes.footprints import (
    Footprint,
    Point,
    Segment,
    enclose,
    find_center,
    grow,
    holds,
    list_footprints,
    list_sides,
    overlap,
)
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.row_axis import RowAxis
from k8sedu.stage.scenes.shapes import Circle, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width, widest, wrap
from k8sedu.stage.scenes.zoom import zoom_of
from k8sedu.stage.walkthroughs.directions import Note, Target
from k8sedu.stage.walkthroughs.names import Name, Picture, reads_as
from k8sedu.stage.walkthroughs.room import Room, join_boxes, sample_line
from k8sedu.stage.walkthroughs.routes import Anchor, Route, find_route

LAYER = 90
WEIGHT = 600
PADDING = 6
LINE_HEIGHT = 1.3
MAX_NOTE_LINES = 3
SHORTEST_LINE = 55
"""A text is not wrapped into lines narrower than this, in px."""
PRICE_OF_LINE = 22
BRACKET_GAP = 5
BRACKET_DEPTH = 13
DOT = 3.5
STRIDE = 3
"""An arrow is drawn through every third of its points."""


@dataclass
class Placements:
    """Where the notes of a sentence are, by what they are attached to."""

    routes: dict[tuple[Anchor, Anchor], Route] = field(default_factory=dict)
    texts: dict[tuple[Words, Box], tuple[Box, list[Words]]] = field(default_factory=dict)
    """(Text, box of its target) → the box of the note and its lines."""


class Neighbors(NamedTuple):
    """What kept notes must know of other sentences in order to stay in their places."""

    earlier: Placements
    later: Sequence[Note]
    """The arrows that will join them."""


def draw_notes(
    picture: Picture, notes: Sequence[Note], neighbors: Neighbors
) -> tuple[list[Shape], Box, Placements]:
    """Return the shapes of notes, the view that contains them and the picture, and their places."""
    drawer = _NoteDrawer(picture, [*notes, *neighbors.later], neighbors.earlier)
    # All lines come first, so that the texts can avoid them.
    anchors = [drawer.mark_targets(note) for note in notes]
    drawer.leave_room(neighbors.later)
    places = [
        drawer.write_text(note, note_anchors)
        for note, note_anchors in zip(notes, anchors, strict=True)
    ]
    for note, note_anchors, place in zip(notes, anchors, places, strict=True):
        if place:
            drawer.draw_stems(note, note_anchors, place)
    return drawer.shapes, drawer.room.view, drawer.placements


def describe_note(note: Note) -> StateRow:
    """Return a note as a row of the picture's description."""
    if note.kind == "step":
        subject = Words("This step", "当前步骤")
    elif note.kind == "arrow":
        start, end = map(_name_target, note.targets)
        subject = say("Arrow from {a} to {b}", "从 {a} 指向 {b} 的箭头", a=start, b=end)
    else:
        subject = say("Note on {a}", "{a} 的标注", a=_name_targets(note))
    return StateRow(subject, (Fact(note.text),) if note.text.en else ())


def _name_targets(note: Note) -> Words:
    separator = as_bilingual(" → ") if note.kind == "arrow" else Words(", ", "、")
    return join_with_commas(map(_name_target, note.targets), separator)


def _name_target(target: Target) -> Words:
    pieces: list[str | Words] = []
    if name := target.name:
        pieces.append(
            next((text for text in name.wordings if reads_as(text, name.text)), name.text)
        )
    if target.time_us is not None:
        pieces.append(duration(target.time_us))
    return join_with_commas(pieces, Words(" at ", " 在 "))


def make_note_id(note: Note) -> str:
    """Return an id that only the same note has, so that a new note does not glide in."""
    return f"pen/{crc32(note.address.encode()):x}"


class _TextLayout(NamedTuple):
    """One way to wrap and place the text of a note. The cheapest one sorts first."""

    price: float
    box: Box
    lines: list[Words]


class _NoteDrawer:
    """Collects the shapes of the notes on one picture."""

    def __init__(self, picture: Picture, notes: Sequence[Note], earlier: Placements) -> None:
        scene = picture.scene
        scale = zoom_of(scene).scale
        paper = Box(0, 0, scene.width / scale, scene.height / scale)
        self.room = Room(scene.viewport or paper, paper)
        # A note that gave way to the playhead would never stand still.
        self.room.take(mark for mark in picture.marks if mark.shape.id != "axis/playhead")
        self.shapes: list[Shape] = []
        self.placements = Placements()
        self._earlier = earlier
        self._picture = picture
        self._arrows = [
            tuple(map(self._locate_target, note.targets)) for note in notes if note.kind == "arrow"
        ]
        sizes = [mark.shape.size for mark in picture.marks if isinstance(mark.shape, Label)]
        self._font_size = max(median_low(sizes or [LETTER]), LETTER)

    def mark_targets(self, note: Note) -> list[Anchor]:
        """Draw a note's bracket, arrow or dot. Return what its text is attached to."""
        anchors = list(filter(None, map(self._locate_target, note.targets)))
        note_id = make_note_id(note)
        if len(anchors) < len(note.targets):
            return []
        if note.kind == "arrow":
            return self._draw_arrow(note_id, anchors[0], anchors[1])
        if all(anchor.is_moment for anchor in anchors):
            return [self._mark_time(note_id, enclose(anchor.box for anchor in anchors))]
        if note.kind == "bracket":
            return self._draw_bracket(note_id, note, anchors)
        return anchors

    def leave_room(self, notes: Iterable[Note]) -> None:
        """Reserve the routes of arrows without drawing them."""
        count = len(self.shapes)
        for note in notes:
            self.mark_targets(note)
        del self.shapes[count:]

    def _locate_target(self, target: Target) -> Anchor | None:
        """Return None if the picture does not show the target. A moment lies on the time axis; with
        a name, it lies on that curve or in that row.
        """
        axis = self._picture.scene.axis
        if target.time_us is None:
            return self._locate_name(target.name) if target.name else None
        if row_axis := self._picture.scene.row_axis:
            return self._locate_row(row_axis, target.name, target.time_us)
        if axis is None or not axis.holds(target.time_us):
            return None
        x = axis.x(target.time_us)
        if not target.name:
            return Anchor(Box(x, axis.bottom, 0, 0), is_moment=True)
        if heights := list(self._interpolate_series(target.name, x)):
            return Anchor(Box(x, min(heights), 0, 0), is_moment=True)
        labels = self._picture.find_again(target.name)
        rows = [label.box for label in labels if axis.top <= label.box.level <= axis.bottom]
        # The name of a row is its leftmost label.
        return Anchor(Box(x, min(rows).level, 0, 0), is_moment=True) if rows else None

    def _locate_row(self, axis: RowAxis, name: Name | None, time_us: int) -> Anchor | None:
        """Return a moment on the lifeline below a name, or else beside the times."""
        y = axis.find_y(time_us)
        labels = self._picture.find_again(name) if name else []
        xs = [label.box.middle for label in labels if label.box.level < axis.top]
        if y is None or (name and not xs):
            return None
        return Anchor(Box(xs[0] if xs else axis.left + DOT, y, 0, 0), is_moment=True)

    def _list_series(self, name: Name) -> list[Footprint]:
        """Return the lines or bars of a chart that have a name, without its legend."""
        curves = (mark for mark in self._picture.marks if mark.shape.id.endswith("/curve"))
        return [curve for curve in curves if reads_as(curve.shape.label, name.text)]

    def _locate_series(self, name: Name, box: Box) -> Anchor:
        """Return the point in the middle of a curve, or at the playhead if that is earlier."""
        axis = self._picture.scene.axis
        x = min(box.middle, axis.x(self._picture.time_us)) if axis else box.middle
        return Anchor(Box(x, min(self._interpolate_series(name, x), default=box.y), 0, 0))

    def _interpolate_series(self, name: Name, x: float) -> Iterator[float]:
        """Yield the heights of a chart's series at some x."""
        curves = self._list_series(name)
        for (x1, y1), (x2, y2) in (segment for curve in curves for segment in curve.segments):
            if x1 != x2 and min(x1, x2) <= round(x, 1) <= max(x1, x2):
                yield y1 + (y2 - y1) * (x - x1) / (x2 - x1)

    def _locate_name(self, name: Name) -> Anchor | None:
        picture = self._picture
        labels = [label for label in picture.find_again(name) if label not in picture.card_marks]
        if not labels:
            return None
        if name.is_part:
            return Anchor(picture.locate_part(name))
        if series := self._list_series(name):
            return self._locate_series(name, series[0].box)
        label = labels[0]
        if label.segments:
            # A line, found by its tooltip: point at its middle.
            start, end = label.segments[len(label.segments) // 2]
            return Anchor(Box((start[0] + end[0]) / 2, (start[1] + end[1]) / 2, 0, 0))
        # Point at the label's whole box, unless the label is just one of several details in it.
        body = picture.find_box(label) or label
        has_other_texts = any(
            mark.text and mark is not label for mark in picture.list_contents(body)
        )
        is_title = label.shape.id.endswith("/name") or picture.is_title(label, body)
        is_main_text = label.shape.id == body.shape.id.removesuffix("box") + "text"
        if has_other_texts and not (name.is_thing or is_title or is_main_text):
            body = label
        return Anchor(grow(body.box, 1), is_round=isinstance(body.shape, Circle))

    def _mark_time(self, note_id: str, span: Box) -> Anchor:
        """Draw a dot for one moment, or a bracket over several."""
        row_axis = self._picture.scene.row_axis
        if not span.w and not span.h:
            for label in () if row_axis else self._picture.labels:
                if overlap(label.box, grow(span, DOT)):
                    span = span._replace(y=label.box.y - DOT)  # the time matters, not the height
            self._add_shape(
                Circle(
                    f"{note_id}/dot",
                    span.x,
                    span.y,
                    DOT,
                    fill="ink",
                    stroke="paper",
                    width=1,
                    layer=LAYER,
                )
            )
            return Anchor(grow(span, DOT), is_round=True, is_moment=row_axis is None)
        if row_axis:
            # It stands to the left of a lifeline, whose signs have their words on the right.
            bracket = span._replace(x=span.x - BRACKET_DEPTH, w=span.w + BRACKET_DEPTH)
            if bracket.x < row_axis.left:
                bracket = bracket._replace(x=span.x)
            top, right, bottom, left = list_sides(bracket)
            back = right if bracket.x == span.x else left
            self._draw_segments(f"{note_id}/bracket", [top, back, bottom], width=2)
            return Anchor(bracket)
        bracket = span._replace(y=span.y - BRACKET_DEPTH, h=span.h + BRACKET_DEPTH)
        top, right, _, left = list_sides(bracket)
        self._draw_segments(f"{note_id}/bracket", [left, top, right], width=2)
        return Anchor(bracket, is_moment=True)

    def _draw_bracket(self, note_id: str, note: Note, anchors: list[Anchor]) -> list[Anchor]:
        """Frame all targets together, or each alone if a similar label lies between them."""
        bounds = enclose(anchor.box for anchor in anchors)
        centers = (find_center(peer.box) for peer in self._list_peers(note))
        peer_centers = [
            Box(*center, 0, 0)
            for center in centers
            if not any(anchor.touches(center) for anchor in anchors)
        ]
        frames = [grow(anchor.box, BRACKET_GAP) for anchor in anchors]
        for frame in (self._fit_frame(bounds), grow(bounds, 1)):
            if not any(holds(frame, peer) for peer in peer_centers):
                frames = [frame]
                break
        sides = [side for frame in frames for side in list_sides(frame)]
        self._draw_segments(f"{note_id}/bracket", sides, width=1.5)
        return [Anchor(frame) for frame in frames]

    def _fit_frame(self, box: Box) -> Box:
        """Return a frame that includes the short labels it would cut, such as a server's role."""
        frame = grow(box, BRACKET_GAP)
        reach = grow(frame, 2 * self._font_size)
        search_area = frame._replace(y=frame.y - BRACKET_GAP, h=frame.h + 2 * BRACKET_GAP)
        labels = [label.box for label in self._picture.labels if overlap(search_area, label.box)]
        return grow(
            enclose([box, *(label for label in labels if holds(reach, label))]), BRACKET_GAP
        )

    def _list_peers(self, note: Note) -> Iterator[Footprint]:
        """Yield the other labels of the same kind as a note's targets, with their boxes."""
        picture = self._picture
        names = [target.name for target in note.targets if target.name]
        target_ids = {label.shape.id for name in names for label in picture.find_again(name)[:1]}
        kinds = set(map(_classify_id, target_ids))
        for label in picture.labels:
            if label.shape.id not in target_ids and _classify_id(label.shape.id) in kinds:
                yield picture.find_box(label) or label

    def _draw_arrow(self, note_id: str, start: Anchor, end: Anchor) -> list[Anchor]:
        route = self._earlier.routes.get((start, end))
        # Keep the route of the previous sentence, unless a text now interrupts it.
        if route is None or self.room.cut_line(route.points) != [route.points]:
            route = find_route(self.room, start, end, has_opposite=(end, start) in self._arrows)
        if route is None:
            return []
        self.placements.routes[start, end] = route
        self.room.take_arrow(route.points)
        if route.is_detour:
            # A detour may stop short of its targets, so frames show which they are.
            self._draw_pieces(
                f"{note_id}/ends", [*list_sides(start.box), *list_sides(end.box)], width=2
            )
        pieces = self.room.cut_line(route.points)
        stride = 1 if route.is_detour else STRIDE
        thinned_pieces = [[*piece[:-1:stride], piece[-1]] for piece in pieces]
        self._draw_pieces(f"{note_id}/arrow", thinned_pieces, width=2)
        *_, before, last = pieces[-1]
        self._add_shape(
            Line(f"{note_id}/head", *before, *last, stroke="ink", width=2, arrow=True, layer=LAYER)
        )
        longest = max(pieces, key=len)
        return [Anchor(Box(*longest[len(longest) // 2], 0, 0))]

    def write_text(self, note: Note, anchors: Sequence[Anchor]) -> Box | None:
        """Write a note where it has room, and return that place."""
        text = note.text
        if not text.en:
            return None
        if anchors:
            target = anchors[0].box
        else:
            # This form does not draw the target, so the note says what it is about.
            text = join_with_commas([_name_targets(note), text], COLON)
            target = Box(self.room.view.middle, self.room.view.y + self.room.view.h, 0, 0)
        box, lines = self._lay_out(
            text, target, is_moment=any(anchor.is_moment for anchor in anchors)
        )
        self.placements.texts[text, target] = box, lines
        self.room.reserve(box)
        note_id = make_note_id(note)
        fill = "paper" if note.kind == "step" else "tint:yellow"
        self.shapes.append(
            Rect(f"{note_id}/box", *box, r=4, fill=fill, stroke="ink", width=1, layer=LAYER + 1)
        )
        for number, line in enumerate(lines):
            y = box.level + (number - (len(lines) - 1) / 2) * self._font_size * LINE_HEIGHT
            self.shapes.append(
                Label(
                    f"{note_id}/text/{number}",
                    box.middle,
                    y,
                    line,
                    size=self._font_size,
                    weight=WEIGHT,
                    layer=LAYER + 2,
                )
            )
        return box

    def _lay_out(self, text: Words, target: Box, *, is_moment: bool) -> tuple[Box, list[Words]]:
        """Return a note's box and lines. Try more lines as long as that could lower the price."""
        if earlier := self._earlier.texts.get((text, target)):
            earlier_box, _ = earlier
            if self.room.can_write(earlier_box):
                return earlier
        layouts: list[_TextLayout] = []
        for line_count in range(1, MAX_NOTE_LINES + 1):
            wrap_price = (line_count - 1) * PRICE_OF_LINE
            if layouts and (
                min(layouts).price <= wrap_price or widest(text) < line_count * SHORTEST_LINE
            ):
                break
            pairs = zip_longest(
                _break_lines(text.en, line_count), _break_lines(text.zh, line_count), fillvalue=""
            )
            lines = [Words(*pair) for pair in pairs]
            width = (
                max(widest(line, self._font_size, weight=WEIGHT) for line in lines) + 2 * PADDING
            )
            height = len(lines) * self._font_size * LINE_HEIGHT + PADDING
            price, box = self.room.find_place(target, width, height, is_moment=is_moment)
            layouts.append(_TextLayout(price + wrap_price, box, lines))
        best = min(layouts)
        return best.box, best.lines

    def draw_stems(self, note: Note, anchors: Sequence[Anchor], place: Box) -> None:
        """Join the text of a note to what it is about."""
        stems = []
        for anchor in anchors:
            start, end = join_boxes(place, anchor.box)
            if anchor.is_round:
                end = next(filter(anchor.touches, sample_line(start, find_center(anchor.box))), end)
            stems.append((start, end))
        self._draw_segments(f"{make_note_id(note)}/stem", stems, width=1)

    def _draw_segments(self, shape_id: str, segments: Iterable[Segment], *, width: float) -> None:
        """Draw straight lines, with a gap wherever they would cross a text."""
        pieces = (
            piece for segment in segments for piece in self.room.cut_line(sample_line(*segment))
        )
        self._draw_pieces(shape_id, [[piece[0], piece[-1]] for piece in pieces], width=width)

    def _draw_pieces(
        self, shape_id: str, pieces: Sequence[Sequence[Point]], *, width: float
    ) -> None:
        strokes = (
            "L".join(f"{format_svg_number(x)},{format_svg_number(y)}" for x, y in piece)
            for piece in pieces
        )
        if outline := "".join(f"M{stroke}" for stroke in strokes):
            self._add_shape(Path(shape_id, outline, stroke="ink", width=width, layer=LAYER))

    def _add_shape(self, shape: Shape) -> None:
        (mark,) = list_footprints((shape,), 0)
        self.room.take([mark])
        self.room.include(mark.box)
        self.shapes.append(shape)


def _classify_id(shape_id: str) -> tuple[str, int, str]:
    """Return what `node/n1/name` has in common with `node/n2/name`."""
    segments = shape_id.partition("#")[0].split("/")
    suffix = segments[-1] if len(segments) > 2 and segments[-1].isalpha() else ""
    return segments[0], len(segments), suffix


def _break_lines(text: str, count: int) -> list[str]:
    """Break a text into at most this many lines of similar width."""
    width = text_width(text) / count
    while len(lines := wrap(text, width)) > count:
        width += LETTER
    return lines

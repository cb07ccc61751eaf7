"""The strip between the two trees: the revisions of one key, by generation, and the one that a
request picks. This is the second step of the thread, the orange line that traces a request.

Each revision is drawn above its record. So the strip has the columns of the backend, and counts the
key's revisions where the backend is folded.

A generation is a key's life from its creation to its tombstone, drawn as a band behind its dots.
The limit is the vertical line at the revision of a read or a compaction; in a lab, it is a handle
that the user can drag.

Left out: compacted revisions of a real file, which no longer knows their keys.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.etcd.revision import Revision
from k8sedu.etcd.views.key_labels import (
    label_key,
    spell_out,
)
from k8sedu.etcd.views.trees.captions import describe_condition
from k8sedu.etcd.views.trees.layout import Areas, Column
from k8sedu.etcd.views.trees.moments import ENDS, REVISION, Moment
from k8sedu.etcd.views.trees.search import KeyHistory, Records
from k8sedu.etcd.views.trees.sheet import LINKS, MARKS, NODES, Sheet
from k8sedu.etcd.views.trees.step_labels import step_names
from k8sedu.language import Words
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.layout.signs import Point
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Handle
from k8sedu.stage.scenes.shapes import Anchor, Group, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

AT = "at"
"""The id of the handle, and of the control that it sets."""
RADIUS = 14.0
BAND_RADIUS = 17
# How far a generation's band reaches past the center of a dot, and past the tip of its arrow.
BAND_OVERHANG = 21
ARROW_OVERHANG = 8
ARROW_REACH = 30
"""How far the arrow of a live generation reaches past the center of the last column."""
LIMIT_RADIUS = 10
"""Half the height of the box that names the revision of a read or a compaction."""
LIMIT_PADDING = 9
LIMIT_LINE_INSET = 6
LIMIT_LINE_DROP = 20
EMPTY_STORE_OFFSET = 12
"""How far before the first column revision 1 is, which has no record."""
FUTURE_OFFSET = 44
"""How far after the last column a revision is that does not exist yet."""
SIDE_INSET = 12
BAND_NAME_INSET = 6
DOT_PADDING = 3
RING_WIDTH = 4
MAX_COMPACTED_DOTS = 12
HEADER_SHIFTS = (10, 42)
HEADER_INSET = 10
HEADER_BELOW_TOP = {"page": 18, "slide": 13, "phone": 18}
LABELS_ABOVE_BOTTOM = {"page": 14, "slide": 9, "phone": 14}
DOTS_ABOVE_LABELS = {"page": 28, "slide": 24, "phone": 28}
LIMIT_ABOVE_DOTS = {"page": 36, "slide": 30, "phone": 36}
SHIFTS: tuple[tuple[float, Anchor], ...] = (
    (0, "middle"),
    (-14, "start"),
    (14, "end"),
    (9, "start"),
    (-9, "end"),
)
"""The places of a label below a revision. The last two leave room for the thread."""


class Mark(NamedTuple):
    """The key's revisions in one column, by their numbers in its history."""

    column: Column
    numbers: range


class Strip:
    """The strip of one moment.

    Attributes:
        shapes: what is drawn.
        handles: the handle of a lab, if the strip has one.
        picked: the point at which the thread leaves for the backend.
        has_limit: whether a line marks the revision of a read or a compaction.
    """

    def __init__(
        self, moment: Moment, columns: Sequence[Column], records: Records, areas: Areas
    ) -> None:
        """Prepare an empty strip. `records` are those of `moment.final`."""
        self.moment = moment
        self.records = records
        self.box = areas.strip
        self.history = KeyHistory(moment.frame, moment.key)
        # During a write, the index is one revision ahead of the store.
        newest = max(moment.frame["revision"], self.history[-1].main if self.history else 0)
        self.columns = [column for column in columns if column.slot.first.main <= newest]
        self.sheet = Sheet(areas, areas.strip)
        self.shapes = self.sheet.shapes
        self.handles: tuple[Handle, ...] = ()
        self.picked: Point | None = None
        self.has_limit = False
        form = areas.form.name
        self.header_y = self.box.y + HEADER_BELOW_TOP[form]
        self.label_y = self.box.y + self.box.h - LABELS_ABOVE_BOTTOM[form]
        self.y = self.label_y - DOTS_ABOVE_LABELS[form]
        self._labels: list[tuple[str, list[Words], list[Spot], str]] = []
        """The labels that `draw` writes last: ID, wordings, possible spots, and color."""

    def draw(self, start: Point | None, *, is_live: bool) -> None:
        """Draw the strip. `start` is the point at which the thread leaves the index."""
        moment = self.moment
        shows_key = moment.kind != "ask" and bool(moment.key)
        if shows_key:
            self._draw_revisions()
            self._draw_compacted()
        has_handle = is_live and moment.kind in (*ENDS, "start") and bool(moment.key)
        if moment.kind != "ask" and (moment.verb in ("get", "compact") or has_handle):
            self.has_limit = True
            self._draw_limit(has_handle=has_handle and moment.verb != "compact")
        if start is not None:
            self._draw_thread(start)
        self._draw_header(shows_key=shows_key)
        # Labels come last, so that they avoid the thread and the header.
        for name, wordings, spots, fill in self._labels:
            if label := self.sheet.write(name, wordings, spots, fill=fill):
                self.sheet.keep_apart(label)

    def _draw_revisions(self) -> None:
        moment = self.moment
        history = self.history
        marks = [
            Mark(column, numbers)
            for column in self.columns
            if (numbers := history.between(column.slot.first, column.slot.last))
        ]
        for column, numbers in marks:
            center = column.middle, self.y
            if column.is_fold:
                self._add_dot(
                    _draw_dot(f"folded/{numbers.start}", f"+{len(numbers)}", center, "folded", 13)
                )
                continue
            revision = history[numbers.start]
            is_picked = moment.reached >= REVISION and revision == self.find_aim()
            style = "picked" if is_picked else "plain"
            if history.is_tombstone(numbers.start):
                style = f"{style} tombstone"
                self._label_tombstone(revision, column.middle, is_first=is_picked)
            name = self.records.name(revision)
            size = min(self.sheet.areas.size, 15 if len(name) > 2 else 17)
            self._add_dot(_draw_dot(f"revision/{revision}#{revision}", name, center, style, size))
            if is_picked:
                self.picked = center
        self._draw_generations(marks)

    def find_aim(self) -> Revision | None:
        """Return the revision that the thread leads to. A comparison sees the state before."""
        if self.moment.kind == "compare":
            return self.history.newest(self.moment.frame["revision"])
        return self.moment.anchor

    def _add_dot(self, dot: Group) -> None:
        self.shapes.append(dot)
        assert isinstance(dot.x, float | int)
        self.sheet.notes.keep_clear(Box(dot.x - RADIUS, self.y - RADIUS, 2 * RADIUS, 2 * RADIUS))

    def _list_label_spots(self, *xs: float) -> list[Spot]:
        return [Spot(x + shift, self.label_y, anchor) for x in xs for shift, anchor in SHIFTS]

    def _label_tombstone(self, revision: Revision, x: float, *, is_first: bool) -> None:
        wordings = [Words("tombstone: deleted", "墓碑：已删除"), Words("tombstone", "墓碑")]
        if len(self.columns) < 8 or self.sheet.areas.form.name != "page":
            del wordings[0]  # the generations need the room for their names
        label = (f"tombstone/{revision}", wordings, self._list_label_spots(x), "ink")
        # Earlier labels have the first choice of room.
        self._labels.insert(0 if is_first else len(self._labels), label)

    def _draw_generations(self, marks: Sequence[Mark]) -> None:
        history = self.history
        visible = {history.generation(mark.numbers[0]) for mark in marks if not mark.column.is_fold}
        for generation in sorted(visible):
            generation_marks = [mark for mark in marks if self._has_generation(mark, generation)]
            left = generation_marks[0].column.middle
            right = generation_marks[-1].column.middle
            is_alive = generation == history.generation(len(history) - 1)
            is_alive = is_alive and not history.is_tombstone(len(history) - 1)
            if is_alive:
                right = min(
                    self.columns[-1].middle + ARROW_REACH, self.box.x + self.box.w - SIDE_INSET
                )
            # Two generations can meet in one fold, so their bands end at its center.
            left_overhang = 0 if generation_marks[0].column.is_fold else BAND_OVERHANG
            right_overhang = 0 if generation_marks[-1].column.is_fold else BAND_OVERHANG
            if is_alive:
                right_overhang = ARROW_OVERHANG
            width = right - left + left_overhang + right_overhang
            band = Box(left - left_overhang, self.y - BAND_RADIUS, width, 2 * BAND_RADIUS)
            # Both count from 1, and `first_generation` includes the compacted generations.
            number = self.moment.first_generation + generation - 1
            self.shapes += _draw_band(number, band, (left, right), is_alive=is_alive)
            wordings = [Words(f"{en} {number}", f"第 {number} 代") for en in ("generation", "gen.")]
            spots = [
                Spot(band.x + BAND_NAME_INSET, self.label_y),
                Spot(band.x + band.w, self.label_y, "end"),
            ]
            spots += self._list_label_spots(left)
            self._labels.append((f"generation/{number}/name", wordings, spots, "text:blue"))

    def _has_generation(self, mark: Mark, generation: int) -> bool:
        first = self.history.generation(mark.numbers[0])
        return first <= generation <= self.history.generation(mark.numbers[-1])

    def _draw_compacted(self) -> None:
        removed = self.moment.compacted[-MAX_COMPACTED_DOTS:]
        xs = []
        for column in self.columns:
            in_column = [
                revision
                for revision in removed
                if column.slot.first <= revision <= column.slot.last
            ]
            if in_column and not column.is_fold:
                newest = in_column[-1]
                name = self.records.name(newest)
                center = column.middle, self.y
                self._add_dot(
                    _draw_dot(f"revision/{newest}#{newest}", name, center, "compacted", 13)
                )
                xs.append(column.middle)
        if xs:
            spots = self._list_label_spots((xs[0] + xs[-1]) / 2, xs[0])
            self._labels.append(("compacted", [Words("compacted", "已压缩")], spots, "muted"))

    def _locate_revisions(self) -> dict[int, float]:
        """Return the x coordinate of each revision that has a column, and of the request's."""
        read_revision = self.moment.read_at
        x_by_revision = {
            1: self.columns[0].x - EMPTY_STORE_OFFSET if self.columns else self.box.middle
        }
        for column in self.columns:
            first = column.slot.first.main
            last = column.slot.last.main
            if first <= read_revision <= last:
                x_by_revision[read_revision] = column.middle
            elif not column.is_fold:
                x_by_revision[last] = column.middle
        x_by_revision.setdefault(read_revision, max(x_by_revision.values()) + FUTURE_OFFSET)
        return x_by_revision

    def _draw_limit(self, *, has_handle: bool) -> None:
        """Draw the line up to which a read looks, or up to which a compaction removes."""
        revision = self.moment.read_at
        x_by_revision = self._locate_revisions()
        text = Words(f"at {revision}", f"截至 {revision}")
        half_width = widest(text, weight=600) / 2 + LIMIT_PADDING
        left = self.box.x + half_width + 2
        right = self.box.x + self.box.w - half_width - 2
        x = min(max(x_by_revision[revision], left), right)
        y = self.y - LIMIT_ABOVE_DOTS[self.sheet.areas.form.name]
        is_refused = self.moment.kind == "refused"
        role = "vermillion" if is_refused else "ink"
        box = Box(-half_width, -LIMIT_RADIUS, 2 * half_width, 2 * LIMIT_RADIUS)
        parts = (
            Rect(f"{AT}/box", *box, r=LIMIT_RADIUS, fill="paper", stroke=role),
            Label(f"{AT}/text", 0, 0, text, weight=600),
        )
        label = (
            Words(f"read at revision {revision}", f"读取修订版本 {revision}")
            if has_handle
            else None
        )
        self.shapes.append(Group(AT, x, y, parts, layer=MARKS, label=label))
        line_x = max(x_by_revision[revision], left - half_width + LIMIT_LINE_INSET)
        line_x = min(line_x, right + half_width - LIMIT_LINE_INSET)
        top = y + LIMIT_RADIUS
        bottom = self.y + LIMIT_LINE_DROP
        line = Line(f"{AT}/line", line_x, top, line_x, bottom, stroke=role, layer=NODES)
        self.shapes.append(line)
        self.sheet.notes.keep_clear(Box(x - half_width, y - LIMIT_RADIUS, box.w, box.h))
        # If the key has no revision up to the limit, the thread ends at the limit itself.
        if self.moment.reached >= REVISION and self.moment.anchor is None:
            self.picked = x, y
        if has_handle:
            handle_stops = ((x_by_revision[main], main) for main in sorted(x_by_revision))
            self.handles = (Handle(AT, AT, tuple(handle_stops), revision),)

    def _draw_thread(self, start: Point) -> None:
        # The thread turns halfway between the lowest possible row of the index and the strip.
        deepest_tree_rows = self.sheet.areas.index_rows[-1]
        top, height = deepest_tree_rows[-1]
        turn_y = (top + height + self.box.y) / 2
        start_x, _ = start
        if self.picked is None:
            self.sheet.thread("thread/key", [start, (start_x, self.box.y)], is_arrow=False)
            return
        x, y = self.picked
        points = [start, (start_x, turn_y), (x, turn_y), (x, y)]
        self.sheet.thread("thread/key", points, is_arrow=False)
        # The path down to the record stays free, so that no label changes when the thread grows.
        self.sheet.keep_clear_of([(x, y), (x, self.box.y + self.box.h)])

    def _draw_header(self, *, shows_key: bool) -> None:
        moment = self.moment
        sheet = self.sheet
        spots = [Spot(self.box.x + HEADER_INSET, self.header_y)]
        spots.append(Spot(self.box.x + self.box.w - HEADER_INSET, self.header_y, "end"))
        if self.picked:
            picked_x, _ = self.picked
            spots += [Spot(picked_x + shift, self.header_y) for shift in HEADER_SHIFTS]
        names = spell_out(moment.key), label_key(moment.key, moment.labels)
        condition = moment.condition
        if shows_key and not self.history and not moment.removed.get(moment.key):
            absent = [Words(f"{name} is not in the index", f"索引中没有 {name}") for name in names]
            absent_spots = [
                Spot(self.box.middle, self.y, "middle"),
                Spot(self.box.x + SIDE_INSET, self.y),
            ]
            sheet.write("strip/absent", absent, absent_spots, fill="muted")
        if condition is not None and condition["holds"] is not None:
            mark = "check" if condition["holds"] else "cross"
            sheet.sign(
                "condition",
                describe_condition(condition, moment.labels),
                spots,
                number=REVISION,
                icon=mark,
            )
        elif moment.reached >= REVISION:
            sheet.sign("step/2", step_names(moment)[REVISION], spots, number=REVISION)
        elif shows_key:
            titles = [Words(f"revisions of {name}", f"{name} 的修订版本") for name in names]
            sheet.write("strip/title", [*titles, names[-1]], spots, fill="muted")
        else:
            title = Words("the revisions of one key", "某个键的修订版本")
            sheet.write("strip/title", [title], spots, fill="muted")


@lru_cache(maxsize=256)
def _draw_band(generation: int, box: Box, ends: Point, *, is_alive: bool) -> tuple[Shape, ...]:
    shape_id = f"generation/{generation}"
    y = box.level
    band = Rect(shape_id, *box, r=BAND_RADIUS, fill="tint:blue", opacity=0.55, layer=LINKS)
    left, right = ends
    line = Line(
        f"{shape_id}/line", left, y, right, y, stroke="text:blue", arrow=is_alive, layer=LINKS
    )
    return band, line


DOTS = {
    "plain": ("blue", None, "on:blue"),
    "picked": ("orange", None, "on:orange"),
    "plain tombstone": ("ink", None, "card"),
    "picked tombstone": ("ink", "orange", "card"),
    "compacted": ("paper", "grey", "muted"),
    "folded": ("paper", "tint:blue", "text:blue"),
}
"""Style of a revision → its fill, its outline, and its text color."""


@lru_cache(maxsize=1024)
def _draw_dot(name: str, text: str, center: Point, style: str, size: float) -> Group:
    shape_id = name.partition("#")[0]
    fill, stroke, ink = DOTS[style]
    half_width = max(RADIUS, widest(text, size, weight=600) / 2 + DOT_PADDING)
    parts: list[Shape] = []
    if style.endswith("tombstone"):
        if stroke:
            reach_x = half_width + RING_WIDTH
            reach_y = RADIUS + RING_WIDTH
            ring = (-reach_x, -reach_y, 2 * reach_x, 2 * reach_y)
            parts.append(Rect(f"{shape_id}/ring", *ring, r=9, fill=stroke))
        # Square lower corners turn the disc into a tombstone.
        parts.append(Rect(f"{shape_id}/foot", -half_width, 0, 2 * half_width, RADIUS, fill=fill))
        stroke = None
    disc = (-half_width, -RADIUS, 2 * half_width, 2 * RADIUS)
    is_dashed = style == "compacted"
    parts.append(
        Rect(f"{shape_id}/disc", *disc, r=RADIUS, fill=fill, stroke=stroke, dashed=is_dashed)
    )
    parts.append(Label(f"{shape_id}/text", 0, 0, text, size=size, weight=600, fill=ink))
    return Group(name, *center, tuple(parts), layer=MARKS)

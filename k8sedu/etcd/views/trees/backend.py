"""The lower tree, the backend: branch pages, leaf pages with their records, and the answer.

The thread is the orange line that traces a request in three steps. It finds the key in the index,
and then a revision, `moment.anchor`, in the strip: the row of the key's revisions between the two
trees. The third step, `RECORD`, is drawn here. It leads to that revision's record, the target.

A hole is a gap in the revisions, not an empty place on the disk. Leaves have no links between
them, as in bbolt.

A slot is a record or a hole. A fold stands for slots or links that have no room, and shows their
number. Whatever the thread passes through is walked, and is lit in orange.

Left out: branch pages that are far from the path, and the middle levels of a deep tree. A short
line above a leaf stands for the link from a folded branch page.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import groupby, pairwise
from typing import NamedTuple

from k8sedu.etcd.revision import Revision
from k8sedu.etcd.views.key_labels import (
    label_key,
    printable,
    value_text,
)
from k8sedu.etcd.views.trees.captions import answer_texts
from k8sedu.etcd.views.trees.file_sizes import SIZE_VERBS
from k8sedu.etcd.views.trees.layout import (
    GUTTER_GAP,
    LEAF_PADDING,
    TEXT_INSET,
    TEXT_PADDING,
    Areas,
    Column,
    fit_neighbors,
    value_size,
)
from k8sedu.etcd.views.trees.moments import RECORD, Moment
from k8sedu.etcd.views.trees.search import Record, Records, Slot, revision_of
from k8sedu.etcd.views.trees.sheet import LINKS, MARKS, NODES, Sheet
from k8sedu.etcd.views.trees.state_captions import state_texts
from k8sedu.etcd.views.trees.step_labels import step_names
from k8sedu.language import Words
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Detail, Group, Icon, Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width, widest

FOLDED_COUNT_WIDTH = 38.0
"""The width of the count of a branch page's folded links."""
MARGIN = 12
# The title and the first line below it, measured from the backend's top.
TITLE_Y = 16
ABOUT_Y = 35
COMPACT_ABOUT_Y = 33
LINE = 17
# The distance from a page to its name, and to the sign of the step.
NAME_GAP = 10
SIGN_GAP = 14
SIGN_INDENT = 20
BRANCH_CELL_PADDING = 14
MAX_LINE_PITCH = 20
FOLD_DOTS_RISE = 8
FOLD_COUNT_DROP = 17
FOOTER_PITCH = 22
TURN_ABOVE_BACKEND = 4
SLOT_INSET = 5
"""The room inside a leaf page, above and below its records."""
EMPTY_LEAF_WIDTH = 120
MAX_BRANCH_WIDTH = 380
BRANCH_GAP = 16
NEAR_LINKS = 6
"""How many links on each side of the path are measured for a branch page."""
LINK_INSET = 26
"""The minimum distance from the end of a link to a corner of its page."""
STUB = 6
TURN_ABOVE_LEAVES = {"page": 11, "slide": 7, "phone": 11}
FOOTER_BELOW_LEAVES = {"page": 17, "slide": 12, "phone": 17}
MAX_DETAIL_LENGTH = 200


class Branch(NamedTuple):
    """A branch page as it is drawn: each link is a child with its first revision."""

    name: str
    links: tuple[tuple[str, str], ...]
    folded: tuple[int, int]
    """How many links are hidden on the left and on the right."""
    cell: float
    """The width of one link's cell."""
    box: Box

    def port(self, child: str) -> float | None:
        """Return the x coordinate of the link to a child, if that link is shown."""
        for index, (name, _) in enumerate(self.links):
            if name == child:
                return self.box.x + _count_width(self.folded[0]) + self.cell * (index + 0.5)
        return None


def _first_revision_of(branch: Branch) -> Revision:
    _, revision = branch.links[0]
    return revision_of(revision)


def _count_width(count: int) -> float:
    """Return the room for the count of the folded links on one side of a branch page."""
    return FOLDED_COUNT_WIDTH if count else 0.0


class Backend:
    """The backend of one moment. `shapes` is what is drawn."""

    def __init__(
        self, moment: Moment, columns: Sequence[Column], records: Records, areas: Areas
    ) -> None:
        """Prepare an empty backend. `records` are those of `moment.frame`."""
        self.moment = moment
        self.records = records
        self.areas = areas
        newest = moment.frame["revision"]
        self.columns = [column for column in columns if column.slot.first.main <= newest]
        self.pending = [column for column in columns if column.slot.first.main > newest]
        """The columns that are reserved for records which the request has yet to write."""
        self.sheet = Sheet(areas, areas.backend)
        self.shapes = self.sheet.shapes
        self.leaves: dict[str, Box] = {}
        self.branches: list[Branch] = []
        """The branch pages on the path from the root to the target, from the top down."""
        self.drawn_branches: list[Branch] = []
        """The `path_branches` and their siblings."""
        # On a phone, the branch pages are below the title, not beside it.
        self._left = MARGIN if areas.form.name == "phone" else areas.gutter

    def draw(self, start: Point | None) -> None:
        """Draw the backend. `start` is the point at which the thread leaves the strip."""
        self._draw_leaves()
        self._draw_slots()
        record_columns = [column for column in self.columns if column.slot.record]
        target = next(
            (column for column in record_columns if column.slot.first == self.moment.anchor), None
        )
        is_walked = self.moment.reached >= RECORD and start is not None and target is not None
        if record_columns:
            self._draw_branches(target or record_columns[-1], is_walked=is_walked)
        if is_walked and start and target:
            self._draw_thread(start, target)
        self._draw_notes(target if is_walked else None, len(record_columns))

    # -- leaves ------------------------------------------------------------------------------------

    def _draw_leaves(self) -> None:
        row = self.areas.leaves
        # Once the index has the new revisions, an existing page widens to receive their records.
        incoming = self.pending if self.moment.kind == "index_change" else []
        incoming = [
            column for column in incoming if column.slot.page in self.records.pages["pages"]
        ]
        for name, group in groupby([*self.columns, *incoming], key=lambda column: column.slot.page):
            columns = list(group)
            if name and not all(column.is_fold for column in columns):
                width = columns[-1].x + columns[-1].w - columns[0].x + 2 * LEAF_PADDING
                self.leaves[name] = Box(columns[0].x - LEAF_PADDING, row.y, width, row.h)
        if not self.columns:
            # The root of an empty store is a leaf without records.
            box = Box(self.areas.gutter + GUTTER_GAP, row.y, EMPTY_LEAF_WIDTH, row.h)
            if self.pending:
                box = box._replace(
                    x=self.pending[0].x - LEAF_PADDING, w=self.pending[0].w + 2 * LEAF_PADDING
                )
            self.leaves[self.records.pages["root"]] = box
            if self.moment.kind != "index_change":
                text = Words("empty", "空页")
                label = Label("page/empty", box.middle, box.level, text, fill="muted", layer=MARKS)
                self.shapes.append(label)
        self.shapes += [_draw_leaf(name, box) for name, box in self.leaves.items()]
        self.sheet.notes.keep_clear(row)

    def _draw_slots(self) -> None:
        moment = self.moment
        row = self.areas.leaves
        labels = self.moment.labels
        request_revisions = {record.revision for record in moment.records}
        for column in self.columns:
            slot = column.slot
            box = Box(column.x, row.y + SLOT_INSET, column.w, row.h - 2 * SLOT_INSET)
            if column.is_fold:
                self.shapes.append(_draw_fold(slot, self.records.count(slot.first, slot.last), box))
            elif slot.record is None:
                is_new = slot.first in request_revisions
                self.shapes.append(_draw_hole(slot, box, self.areas.size, is_new=is_new))
            else:
                style = self._choose_record_style(
                    slot.record, is_touched=slot.first in request_revisions
                )
                sizes = self.areas.size, value_size(self.areas)
                names = self.records.name(slot.first), label_key(slot.record.key, labels)
                self.shapes.append(
                    _draw_record(slot.record, slot.page, names, box, style, sizes=sizes)
                )
        if moment.kind != "index_change":
            return
        for column in self.pending:
            bounds = (column.x, row.y + SLOT_INSET, column.w, row.h - 2 * SLOT_INSET)
            shape_id = f"pending/{column.slot.first}"
            self.shapes.append(
                Rect(shape_id, *bounds, r=5, stroke="orange", dashed=True, layer=NODES)
            )

    def _choose_record_style(self, record: Record, *, is_touched: bool) -> str:
        moment = self.moment
        if is_touched and moment.kind == "index_compact":
            return "doomed"
        if is_touched and (moment.reached >= RECORD or moment.has_events):
            return "lit"
        return "own" if record.key == moment.key and moment.kind != "ask" else "plain"

    # -- branches ----------------------------------------------------------------------------------

    def _draw_branches(self, target: Column, *, is_walked: bool) -> None:
        """Draw the branch pages on the path to a record above it, and their siblings beside."""
        path = self.records.path(target.slot.page)
        depths = list(range(len(path) - 1))
        if not depths:
            return
        max_levels = len(self.areas.branch_rows)
        if len(depths) > max_levels:
            # Keep the top levels and the leaf's parent.
            depths = [*depths[: max_levels - 1], depths[-1]]
        rows = self.areas.branch_rows[len(depths) - 1]
        next_page = dict(pairwise(path))
        link_x = target.middle
        # Pages are placed from the bottom up, so that each link is above the previous one.
        for depth, row in reversed(list(zip(depths, rows, strict=True))):
            page = path[depth]
            branch = self._place_branch(page, next_page[page], link_x, row)
            self.branches.insert(0, branch)
            link_x = branch.port(next_page[page]) or link_x
        self.drawn_branches = list(self.branches)
        if len(depths) == len(path) - 1:  # no level is skipped
            self.drawn_branches += self._place_siblings()
        for branch in self.drawn_branches:
            lit_child = next_page.get(branch.name, "") if is_walked else ""
            self.shapes.append(_draw_branch_page(branch, lit_child))
            self.sheet.notes.keep_clear(branch.box)
        self._draw_links(path if is_walked else [])

    def _place_branch(self, name: str, child: str, x: float, row: tuple[float, float]) -> Branch:
        """Place a branch page so that its link to a child is at x, if there is room."""
        page = self.records.pages["pages"][name]
        center = page["children"].index(child)
        count = len(page["children"])
        nearby = range(max(center - NEAR_LINKS, 0), min(center + NEAR_LINKS + 1, count))
        first_revisions = {index: self._name_revision(page["keys"][index]) for index in nearby}
        longest = max(first_revisions.values(), key=len)
        cell_width = int(text_width(f"from {longest}", 13)) + BRANCH_CELL_PADDING
        left = self._left
        right = self.areas.backend.w - MARGIN
        max_width = min(right - left, MAX_BRANCH_WIDTH)
        if count * cell_width > max_width:
            max_width -= 2 * FOLDED_COUNT_WIDTH  # links may be folded on both sides
        visible = fit_neighbors(center, [cell_width] * count, max_width)
        links = tuple((page["children"][index], first_revisions[index]) for index in visible)
        folded_counts = visible.start, count - visible.stop
        width = cell_width * len(visible) + sum(map(_count_width, folded_counts))
        link_offset = _count_width(visible.start) + cell_width * (center - visible.start + 0.5)
        top, height = row
        box = Box(max(min(x - link_offset, right - width), left), top, width, height)
        return Branch(name, links, folded_counts, cell_width, box)

    def _name_revision(self, text: str) -> str:
        return self.records.name(revision_of(text))

    def _place_siblings(self) -> Iterator[Branch]:
        """Yield the parents of the other leaves, as far as they fit beside the one on the path."""
        on_path = self.branches[-1]
        placed = [on_path]
        for leaf, box in self.leaves.items():
            parent = self.records.parents[leaf]
            if all(parent != branch.name for branch in placed):
                branch = self._place_branch(
                    parent, leaf, box.middle, (on_path.box.y, on_path.box.h)
                )
                if _first_revision_of(branch) < _first_revision_of(on_path):
                    x = min(branch.box.x, on_path.box.x - branch.box.w - BRANCH_GAP)
                else:
                    x = max(branch.box.x, on_path.box.x + on_path.box.w + BRANCH_GAP)
                end = x + branch.box.w
                is_free = all(
                    end < neighbor.box.x or neighbor.box.x + neighbor.box.w < x
                    for neighbor in placed
                )
                if is_free and self._left <= x and end <= self.areas.backend.w - MARGIN:
                    placed.append(branch._replace(box=branch.box._replace(x=x)))
                    yield placed[-1]

    def _draw_links(self, walked_pages: Sequence[str]) -> None:
        parents = {branch.name: branch for branch in self.drawn_branches}
        children = {**self.leaves, **{branch.name: branch.box for branch in self.drawn_branches}}
        for name, box in children.items():
            # The root has no link, and `_draw_thread` draws those on the walked path.
            if name not in self.records.parents or (name in walked_pages and name in self.leaves):
                continue
            parent = parents.get(self.records.parents[name])
            x = parent.port(name) if parent else None
            if parent is None or x is None:
                # The parent, or its link to this page, is folded.
                line = f"M0,0v-{STUB}"
                stub = Path(f"page-link/{name}", line, x=box.middle, y=box.y, stroke="grey")
                self.shapes.append(stub)
                self.sheet.keep_clear_of([(box.middle, box.y - STUB), (box.middle, box.y)])
            elif name not in walked_pages:
                end = min(max(x, box.x + LINK_INSET), box.x + box.w - LINK_INSET), box.y
                self.sheet.link(f"page-link/{name}", (x, parent.box.y + parent.box.h), end, "grey")

    def _draw_thread(self, start: Point, target: Column) -> None:
        """Lead the thread through the branch pages to the record, around the backend's title."""
        areas = self.areas
        path = self.records.path(target.slot.page)
        next_page = dict(pairwise(path))
        ports = [branch.port(next_page[branch.name]) or 0 for branch in self.branches]
        entry_x = ports[0] if ports else max(target.middle, areas.gutter + GUTTER_GAP)
        exit_x = ports[-1] if ports else entry_x
        upper_turn_y = areas.backend.y - TURN_ABOVE_BACKEND
        lower_turn_y = areas.leaves.y - TURN_ABOVE_LEAVES[areas.form.name]
        start_x, _ = start
        from_strip = [start, (start_x, upper_turn_y), (entry_x, upper_turn_y)]
        above_leaves = [(exit_x, lower_turn_y), (target.middle, lower_turn_y)]
        record_top = (target.middle, areas.leaves.y + SLOT_INSET)
        if not self.branches:
            self.sheet.thread("thread/record", [*from_strip, *above_leaves, record_top])
            return
        upper = self.branches[0].box
        lower = self.branches[-1].box
        self.sheet.thread("thread/revision", [*from_strip, (entry_x, upper.y - 1)])
        if len(self.branches) > 1:
            ends = (entry_x, upper.y + upper.h), (exit_x, lower.y)
            # A path with more than these two pages and the leaf has skipped levels.
            self.sheet.link("thread/branch", *ends, "orange", dashed=len(path) > 3)
        from_branch = [(exit_x, lower.y + lower.h + 2), *above_leaves]
        self.sheet.thread("thread/record", [*from_branch, record_top])
        # The thread covers this link, which must remain when the path is hidden.
        link = [*from_branch, (target.middle, areas.leaves.y)]
        name = f"page-link/{target.slot.page}"
        self.shapes.append(thread(name, link, role="grey", width=1.3, is_arrow=False, layer=LINKS))

    # -- notes -------------------------------------------------------------------------------------

    def _draw_notes(self, target: Column | None, visible_count: int) -> None:
        """Write the labels. A `Spot` is a possible place, and a label takes its first free one."""
        areas = self.areas
        sheet = self.sheet
        top = areas.backend.y
        right = areas.backend.w - MARGIN
        top_right = Spot(right, top + TITLE_Y, "end")
        sheet.write(
            "backend/title",
            [Words("Backend", "后端")],
            [Spot(TEXT_INSET, top + TITLE_Y), top_right],
            size=15,
            weight=600,
        )
        branch = self.branches[0].box if self.branches else None
        if target is not None:
            # Without a branch page, the sign goes beside the thread, where that page would be.
            box = branch or Box(max(target.middle, areas.gutter + GUTTER_GAP), top + 8, 0, 28)
            sign_spots = [
                Spot(box.x + box.w + SIGN_GAP, box.level),
                Spot(box.x - SIGN_GAP, box.level, "end"),
                top_right,
                Spot(areas.gutter + SIGN_INDENT, top + TITLE_Y),
            ]
            sheet.sign("step/3", step_names(self.moment)[RECORD], sign_spots, number=RECORD)
        count = len(self.records.revisions)
        subtitles = [Words("B+tree, on disk", "B+ 树，在磁盘上")]
        count_note = Words(
            f"{visible_count} of {count} records", f"{count} 条记录中的 {visible_count} 条"
        )
        if areas.form.name == "page":
            subtitles.append(Words("revision → key, value", "修订版本 → 键、值"))
            for number, text in enumerate(subtitles):
                line = [Spot(TEXT_INSET, top + ABOUT_Y + LINE * number)]
                sheet.write(f"backend/about/{number}", [text], line, fill="muted")
        elif visible_count == count:
            line = [Spot(TEXT_INSET, top + COMPACT_ABOUT_Y), Spot(areas.gutter + 4, top + TITLE_Y)]
            sheet.write("backend/about/0", subtitles, line, fill="muted")
        if visible_count < count:
            count_y = areas.leaves.y - NAME_GAP
            count_spots = [Spot(TEXT_INSET, count_y), Spot(right, count_y, "end"), top_right]
            sheet.write("backend/folded", [count_note], count_spots, fill="muted")
        if areas.form.name == "page":
            self._draw_page_names()

    def _draw_page_names(self) -> None:
        last_leaf = list(self.leaves.values())[-1:]  # empty if no leaf is shown
        spots = [Spot(box.x + box.w, box.y - NAME_GAP, "end") for box in last_leaf]
        leaves = Words("leaf pages" if len(self.leaves) > 1 else "leaf page", "叶子页")
        self.sheet.write("backend/leaves", [leaves], spots, fill="muted")
        if self.branches:
            box = self.branches[0].box
            beside = [
                Spot(box.x - NAME_GAP, box.level, "end"),
                Spot(box.x + box.w + NAME_GAP, box.level),
            ]
            self.sheet.write(
                "backend/branch", [Words("branch page", "分支页")], beside, fill="muted"
            )


def draw_footer(moment: Moment, records: Records, areas: Areas, note: Words | None) -> list[Shape]:
    """Write the answer at the end of a request, and the note or else the state of the store."""
    sheet = Sheet(areas, areas.backend)
    y = areas.leaves.y + areas.leaves.h + FOOTER_BELOW_LEAVES[areas.form.name]
    answer_spots = [Spot(areas.backend.w - TEXT_INSET, y, "end")]
    wordings = [note] if note else state_texts(moment, records)
    if moment.kind == "refused":
        sheet.sign("answer", answer_texts(moment), answer_spots, icon="cross")
    elif moment.kind == "answer":
        texts = answer_texts(moment)
        if moment.is_read and areas.form.name != "phone":
            # A long key leaves room for the state of the store, which shares its line.
            max_width = areas.backend.w - 3 * TEXT_INSET - widest(wordings[-1])
            fitting = [text for text in texts if widest(text, areas.size, weight=600) <= max_width]
            texts = fitting or texts
        if moment.verb in SIZE_VERBS and moment.size.after_kib:
            texts.insert(0, moment.size.label)
        sheet.write("answer", texts, answer_spots, size=areas.size, weight=600, fill="text:orange")
    state_spots = [Spot(TEXT_INSET, y), Spot(TEXT_INSET, y + FOOTER_PITCH)]
    sheet.write("backend/state", wordings, state_spots, fill="muted")
    return sheet.shapes


@lru_cache(maxsize=256)
def _draw_leaf(name: str, box: Box) -> Rect:
    label = Words(f"leaf page {name}", f"叶子页 {name}")
    return Rect(
        f"page/{name}", *box, r=8, fill="paper", stroke="grey", width=1.2, layer=LINKS, label=label
    )


@lru_cache(maxsize=256)
def _draw_branch_page(branch: Branch, lit_child: str) -> Group:
    shape_id = f"page/{branch.name}"
    _, _, width, height = branch.box
    parts: list[Shape] = [
        Rect(f"{shape_id}/box", 0, 0, width, height, r=6, fill="paper", stroke="grey", width=1.2)
    ]
    left = _count_width(branch.folded[0])
    edges = [left + branch.cell * index for index in range(len(branch.links) + 1)]
    if lines := "".join(f"M{x:.0f},1V{height - 1:.0f}" for x in edges if 0 < x < width):
        parts.append(Path(f"{shape_id}/lines", lines, stroke="line", width=1))
    # The player stacks ids in one order for all steps, so this must precede every label.
    if (middle := branch.port(lit_child)) is not None:
        cell = (middle - branch.box.x - branch.cell / 2, 0, branch.cell, height)
        parts.append(
            Rect(f"{shape_id}/lit", *cell, r=6, fill="tint:orange", stroke="orange", width=2.5)
        )
    for (child, first), x in zip(branch.links, edges, strict=False):
        text = Words(f"from {first}", f"自 {first}")
        parts.append(Label(f"{shape_id}/to/{child}", x + branch.cell / 2, height / 2, text))
    for side, count, x in zip(
        ("left", "right"), branch.folded, (0, width - FOLDED_COUNT_WIDTH), strict=True
    ):
        if count:
            parts.append(
                Label(
                    f"{shape_id}/{side}",
                    x + FOLDED_COUNT_WIDTH / 2,
                    height / 2,
                    f"+{count}",
                    fill="muted",
                )
            )
    label = Words(f"branch page {branch.name}", f"分支页 {branch.name}")
    return Group(shape_id, branch.box.x, branch.box.y, tuple(parts), layer=NODES, label=label)


RECORDS = {
    "plain": ("wash:grey", None, "ink"),
    "own": ("tint:blue", None, "ink"),
    "lit": ("orange", None, "on:orange"),
    "doomed": ("wash:orange", "orange", "muted"),
}
"""Style of a record → its fill, its outline, and its text color. "own" records have the request's
key, "lit" ones are read or written, and "doomed" ones are about to be compacted."""


def _place_text_lines(box: Box) -> tuple[float, float, float]:
    """Return the y coordinates of the three lines of a slot."""
    pitch = min(MAX_LINE_PITCH, box.h / 3 - 1)
    return box.h / 2 - pitch, box.h / 2, box.h / 2 + pitch


@lru_cache(maxsize=1024)
def _draw_record(
    record: Record,
    page: str,
    names: tuple[str, str],
    box: Box,
    style: str,
    *,
    sizes: tuple[float, float],
) -> Group:
    shape_id = f"record/{record.revision}"
    x = box.w / 2
    name, key = names
    tooltip = None if key == record.key else printable(record.key)
    fill, stroke, ink = RECORDS[style]
    top_y, middle_y, bottom_y = _place_text_lines(box)
    revision_size, text_size = sizes
    background = Rect(
        shape_id, 0, 0, box.w, box.h, r=5, fill=fill, stroke=stroke, dashed=bool(stroke)
    )
    revision = Label(
        f"{shape_id}/revision", x, top_y, name, size=revision_size, weight=600, fill=ink
    )
    key_label = Label(f"{shape_id}/key", x, middle_y, key, fill=ink, label=tooltip)
    content: Shape
    if record.is_tombstone:
        content = Icon(f"{shape_id}/tombstone", x, bottom_y, "tombstone", size=15, fill=ink)
    else:
        value = value_text(record.value, box.w - TEXT_PADDING, text_size)
        weight = 600 if style == "lit" else 400
        content = Label(
            f"{shape_id}/value", x, bottom_y, value, size=text_size, weight=weight, fill=ink
        )
    slot_id = f"slot/{record.revision}#{record.revision}"
    parts = background, revision, key_label, content
    label = Words(f"record {name}", f"记录 {name}")
    details = tuple(_list_details(record, page))
    return Group(slot_id, box.x, box.y, parts, layer=NODES, label=label, details=details)


def _list_details(record: Record, page: str) -> Iterator[Detail]:
    yield Words("key", "键"), printable(record.key)
    tombstone = Words("none: a tombstone", "无：墓碑")
    value = record.value
    if len(value) > MAX_DETAIL_LENGTH:
        value = f"{value[:MAX_DETAIL_LENGTH]}…"
    yield Words("value", "值"), tombstone if record.is_tombstone else printable(value)
    if record.lease:
        yield Words("lease", "租约"), str(record.lease)
    yield Words("page", "页"), page


@lru_cache(maxsize=256)
def _draw_hole(slot: Slot, box: Box, size: float, *, is_new: bool) -> Group:
    shape_id = f"record/{slot.first}"
    x = box.w / 2
    top_y, middle_y, bottom_y = _place_text_lines(box)
    name = str(slot.first) if slot.first.sub else str(slot.first.main)
    needs_second_line = slot.last != slot.first
    full_range = f"{name}–{slot.last if slot.last.sub else slot.last.main}"
    if needs_second_line and widest(full_range, size) < box.w:
        name = full_range
        needs_second_line = False
    outline = Rect(
        shape_id, 0, 0, box.w, box.h, r=5, stroke="orange" if is_new else "grey", dashed=True
    )
    revision = Label(f"{shape_id}/revision", x, top_y, name, size=size, fill="muted")
    parts: list[Shape] = [outline, revision]
    if needs_second_line:
        last = Words(f"to {slot.last.main}", f"到 {slot.last.main}")
        parts.append(Label(f"{shape_id}/last", x, middle_y, last, fill="muted"))
    else:
        bottom_y = (middle_y + bottom_y) / 2
    parts.append(Label(f"{shape_id}/hole", x, bottom_y, Words("hole", "空洞"), fill="muted"))
    return Group(f"slot/{slot.first}#{slot.first}", box.x, box.y, tuple(parts), layer=NODES)


@lru_cache(maxsize=256)
def _draw_fold(slot: Slot, count: int, box: Box) -> Group:
    shape_id = f"fold/{slot.first}"
    dots = "M-7,0h0.1M0,0h0.1M7,0h0.1"
    parts: list[Shape] = [Path(f"{shape_id}/dots", dots, stroke="muted", width=3)]
    if count:
        parts.append(Label(f"{shape_id}/count", 0, FOLD_COUNT_DROP, f"+{count}", fill="muted"))
    span = f"{slot.first.main}–{slot.last.main}"
    label = Words(f"revisions {span} are not shown", f"未显示修订版本 {span}")
    y = box.level - FOLD_DOTS_RISE
    return Group(shape_id, box.middle, y, tuple(parts), layer=NODES, label=label)

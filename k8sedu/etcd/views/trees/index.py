"""The upper tree, the key index, with the request and the first step of its thread.

The thread is the orange line that traces a request. Inner nodes of a B-tree contain keys, too. From
such a key, the thread runs down between its two subtrees, where no node can be.

A path is a list of nodes, each with the key's position in it. A key's "lives" are its generations.
Keys and nodes without room are folded: hidden, and counted.

Left out: nodes that are far from the path, and the middle levels of a deep tree. A short line under
a node stands for a folded child, and a note counts the keys that are shown.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.etcd.frames import IndexNodeFrame
from k8sedu.etcd.views.key_labels import (
    SENTENCE_ROOM,
    bold_width,
    label_key,
    printable,
    spell_out,
    widen_labels,
)
from k8sedu.etcd.views.trees.captions import request_texts
from k8sedu.etcd.views.trees.index_labels import (
    Lives,
    format_revisions,
    shorten_compared_keys,
)
from k8sedu.etcd.views.trees.layout import TEXT_INSET, Areas, edges_of, fit_neighbors, spread
from k8sedu.etcd.views.trees.moments import KEY, REVISION, Moment
from k8sedu.etcd.views.trees.search import key_path
from k8sedu.etcd.views.trees.sheet import MARKS, NODES, Sheet
from k8sedu.etcd.views.trees.step_labels import step_names
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.layout.signs import Point, pill, pill_width
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.shapes import Group, Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width

GAP = 18.0
"""The distance between two nodes, which leaves room for the thread."""
TALL = 34.0
"""A node of this height has room for the revisions of its keys."""
FOLDED_COUNT_WIDTH = 38.0
"""The width of the count of a node's folded keys."""
REQUEST = {"page": 270, "slide": 250, "phone": 220}
"""Name of a form → the greatest width of the request."""
LONE_REQUEST = 480
"""The same on a page whose index is a single node, where the request has its own line."""
REQUEST_HEIGHT = 26
REQUEST_MARGIN = 12
REQUEST_PADDING = 22
MIN_SIDEWAYS_RUN = 12
"""The thread leaves the request sideways if the root's key is more than this far to its left."""
TURN_BELOW_REQUEST = 21
TURN_ABOVE_ROOT = 9
THREAD_MARGIN = 4
MARGIN = 8
PORT_INSET = 8
"""The minimum distance from the start of a link to a corner of its box."""
EMPTY_NODE_WIDTH = 120
MIN_TEXT_WIDTH = 38
CELL_PADDING = 13
NAME_RISE = 8
REVISIONS_DROP = 9
STUB_LENGTH = 6
# How many nodes of a row, and keys of a node, may be shown on each side of the path.
NEAR_NODES = 4
NEAR_KEYS = 10
DETAIL_REVISIONS = 6
TITLE_Y = 18
ABOUT_YS = (37, 54, 71)
PHONE_ABOUT_X = 112
STEP_Y = {"page": 98, "slide": 66, "phone": 46}
NOTE_GAP = 12
NOTE_INSET = 7
KEY_MENU = "key"


class Node(NamedTuple):
    """A node as it is drawn: `shown` are the positions of its keys, and `edges` their borders."""

    name: str
    node: IndexNodeFrame
    shown: range
    edges: list[float]
    box: Box

    def port(self, place: int) -> float:
        """Return the x coordinate at which the link to a child starts."""
        x = self.edges[min(max(place - self.shown.start, 0), len(self.edges) - 1)]
        return min(max(x, self.box.x + PORT_INSET), self.box.x + self.box.w - PORT_INSET)

    def cell(self, place: int) -> Box:
        """Return the box of a key."""
        offset = place - self.shown.start
        left, right = self.edges[offset : offset + 2]
        return Box(left, self.box.y, right - left, self.box.h)

    def move_to(self, x: float) -> Node:
        """Return the node with its left edge at x."""
        edges = [edge + x - self.box.x for edge in self.edges]
        return self._replace(edges=edges, box=self.box._replace(x=x))


class IndexLayout:
    """The nodes that are shown around the path to a key."""

    def __init__(self, moment: Moment, areas: Areas) -> None:
        """Choose the nodes row by row from the root, then place them from the leaves up."""
        frame = moment.frame
        key = moment.key
        self.areas = areas
        self.nodes = frame["index"]["nodes"]
        self.folder = moment.folder
        self.labels = label_cells(moment.labels, areas)
        self.path = key_path(frame, key)
        self.is_found = key in frame["keys"]
        self._path_to_leaf = self._extend_path_to_leaf()
        self.depths = _choose_depths(len(self._path_to_leaf), len(self.path), len(areas.index_rows))
        self._rows = areas.index_rows[len(self.depths) - 1]
        root_top, _ = self._rows[0]
        self.is_beside = root_top < areas.request_y
        """Whether the root is beside the request, and not below it."""
        self._request_width = request_width(moment, areas)
        self.rows: list[list[Node]] = []
        for number in range(len(self.depths)):
            self.rows.append(self._choose_row(number))
        self.placed: dict[str, Node] = {}
        for number in reversed(range(len(self.rows))):
            self._place_row(number)

    def _extend_path_to_leaf(self) -> list[tuple[str, int]]:
        """Continue a path that ends at an inner node, down to the next smaller key."""
        chain = list(self.path)
        name, position = chain[-1]
        while children := self.nodes[name]["children"]:
            name = children[position]
            position = len(self.nodes[name]["keys"])
            chain.append((name, position))
        return chain

    def _find_row_edges(self, row_number: int) -> tuple[float, float]:
        left = MARGIN if self.areas.form.name == "phone" else self.areas.gutter
        right = self.areas.key_index.w - MARGIN
        if self.is_beside and row_number == 0:
            right -= self._request_width + (REQUEST_MARGIN + GAP)
        return left, right

    def _choose_row(self, row_number: int) -> list[Node]:
        """Return a row's node on the path, with as many neighbors as fit."""
        depth = self.depths[row_number]
        name, key_position = self._path_to_leaf[depth]
        names = [name]
        if row_number and self.depths[row_number - 1] == depth - 1:
            names = [child for node in self.rows[-1] for child in _list_visible_children(node)]
        elif row_number:
            # The level above is skipped, so this row shows only siblings.
            parent, position = self._path_to_leaf[depth - 1]
            siblings = self.nodes[parent]["children"]
            names = list(siblings[max(position - NEAR_NODES, 0) : position + NEAR_NODES + 1])
        center = names.index(name)
        # If levels are folded anyway, more neighbors would only distract from the path.
        reach = NEAR_NODES if len(self.depths) == len(self._path_to_leaf) else 1
        names = names[max(center - reach, 0) : center + reach + 1]
        center = names.index(name)
        left, right = self._find_row_edges(row_number)
        row = [
            self._measure_node(node_name, key_position if node_name == name else 0, row_number)
            for node_name in names
        ]
        fitting = fit_neighbors(center, [node.box.w + GAP for node in row], right - left + GAP)
        return row[fitting.start : fitting.stop]

    def _measure_node(self, name: str, position: int, number: int) -> Node:
        """Return a node at x = 0, with as many keys around `position` as its row has room for."""
        node = self.nodes[name]
        top, height = self._rows[number]
        left, right = self._find_row_edges(number)
        count = len(node["keys"])
        if not count:
            box = Box(0, top, EMPTY_NODE_WIDTH, height)
            return Node(name, node, shown=range(0), edges=[0, box.w], box=box)
        center = min(position, count - 1)
        start = max(center - NEAR_KEYS, 0)
        stop = center + NEAR_KEYS + 1
        nearby = zip(node["keys"][start:stop], node["lives"][start:], strict=False)
        widths = [
            _measure_cell(label_key(key, self.labels), generations, height, self.areas.size)
            for key, generations in nearby
        ]
        is_whole = len(widths) == count and sum(widths) <= right - left
        fitting = fit_neighbors(
            center - start, widths, right - left - (0 if is_whole else 2 * FOLDED_COUNT_WIDTH)
        )
        visible = range(start + fitting.start, start + fitting.stop)
        edges = edges_of(
            FOLDED_COUNT_WIDTH if visible.start else 0, widths[fitting.start : fitting.stop]
        )
        width = edges[-1] + (FOLDED_COUNT_WIDTH if visible.stop < count else 0)
        return Node(name, node, visible, edges, box=Box(0, top, width, height))

    def _place_row(self, row_number: int) -> None:
        """Center each node above its children, or else its row in the picture."""
        row = self.rows[row_number]
        left, right = self._find_row_edges(row_number)
        widths = [node.box.w + GAP for node in row]
        leftmost, _ = self._find_row_edges(1)
        # The row is centered as if the gutter on the left were half as wide.
        middle = (leftmost / 2 + self.areas.key_index.w) / 2
        ideal_xs = edges_of(middle - (sum(widths) - GAP) / 2, widths)[:-1]
        for position, node in enumerate(row):
            child_boxes = [
                self.placed[name].box
                for name in _list_visible_children(node)
                if name in self.placed
            ]
            if child_boxes:
                first = child_boxes[0]
                last = child_boxes[-1]
                ideal_xs[position] = (first.middle + last.middle - node.box.w) / 2
        edges = spread(ideal_xs, widths, left, right + GAP)
        self.rows[row_number] = [node.move_to(round(x)) for node, x in zip(row, edges, strict=True)]
        self.placed |= {node.name: node for node in self.rows[row_number]}


def label_cells(labels: Labels, areas: Areas) -> Labels:
    """Return the labels of the keys in the index. Few keys share the width of a whole row."""
    row_width = areas.key_index.w - areas.gutter - MARGIN
    room = row_width / max(len(labels), 1) - CELL_PADDING
    # Labels are measured in regular text of size `LETTER`, but drawn bold in `areas.size`.
    return widen_labels(labels, min(room / BOLD * LETTER / areas.size, SENTENCE_ROOM))


def _choose_depths(levels: int, path_length: int, max_rows: int) -> list[int]:
    """Return the levels to show: always the root, and the level at which the search ends."""
    if path_length <= max_rows:
        return list(range(min(levels, max_rows)))
    return [0, *range(path_length - max_rows + 1, path_length)]


def _list_visible_children(node: Node) -> Sequence[str]:
    children: Sequence[str] = node.node["children"]
    return children[node.shown.start : node.shown.stop + 1]


def _measure_cell(key: str, generations: Lives, height: float, size: float) -> float:
    name_width = bold_width(key, size)
    revisions_width = text_width(format_revisions(generations), 13) if height >= TALL else 0
    return int(max(name_width, revisions_width, MIN_TEXT_WIDTH)) + CELL_PADDING


# -- shapes ----------------------------------------------------------------------------------------


def request_width(moment: Moment, areas: Areas) -> float:
    """Return the room for the request. That of a transaction changes from step to step."""
    is_changing = moment.verb == "txn"
    return (
        REQUEST[areas.form.name] if is_changing else pill_width(_choose_request_text(moment, areas))
    )


def _choose_request_text(moment: Moment, areas: Areas) -> str | Words:
    max_width = REQUEST[areas.form.name]
    if areas.form.name == "page" and len(moment.frame["index"]["nodes"]) == 1:
        max_width = LONE_REQUEST
    for text in request_texts(moment):
        if pill_width(text) <= max_width:
            return text
    # No wording fits, so the last one is cut short.
    return fit(text, (max_width - REQUEST_PADDING) / BOLD)


def draw_index(
    moment: Moment, layout: IndexLayout, *, is_live: bool
) -> tuple[list[Shape], Point | None]:
    """Return the shapes of the key index, and the point at which the thread leaves it."""
    areas = layout.areas
    sheet = Sheet(areas, areas.key_index._replace(h=areas.strip.y - MARGIN))
    walked_nodes = {name for name, _ in layout.path} if moment.reached else set()
    lit_keys = {moment.key} if moment.reached else set()
    if moment.reached >= REVISION:
        lit_keys |= {record.key for record in moment.records}
    for node in layout.placed.values():
        _draw_node(
            sheet, node, moment, lit_keys, is_walked=node.name in walked_nodes, is_live=is_live
        )
        _draw_links(sheet, layout, node, walked_nodes)
    _draw_skipped_levels(sheet, layout, is_walked=bool(walked_nodes))
    if moment.command:
        _draw_request(sheet, layout, moment)
    exit_point = _draw_thread_exit(sheet, layout) if moment.reached and layout.is_found else None
    _draw_notes(sheet, layout, moment)
    return sheet.shapes, exit_point


def _draw_node(
    sheet: Sheet, node: Node, moment: Moment, lit_keys: set[str], *, is_walked: bool, is_live: bool
) -> None:
    keys = node.node["keys"]
    box = node.box
    labels = label_cells(moment.labels, sheet.areas)
    folded_counts = (node.shown.start, len(keys) - node.shown.stop)
    sheet.shapes.append(
        _draw_frame(node.name, box, tuple(node.edges), folded_counts, is_walked=is_walked)
    )
    sheet.notes.keep_clear(box)
    if not keys:
        empty = Words("no keys", "没有键")
        sheet.shapes.append(
            Label("index/empty", box.middle, box.level, empty, fill="muted", layer=MARKS)
        )
    menu = KEY_MENU if is_live else None
    size = sheet.areas.size
    for position in node.shown:
        key = keys[position]
        style = "risen" if key in moment.risen else "plain"
        if key in lit_keys:
            style = "lit"
        generations = node.node["lives"][position]
        # A cell shows only the newest revisions, so its cache key needs no others.
        recent = tuple(generation[-9:] for generation in generations[-7:])
        label = label_key(key, labels)
        cell = _draw_cell(key, label, recent, node.cell(position), style, size=size, menu=menu)
        sheet.shapes.append(cell)


@lru_cache(maxsize=256)
def _draw_frame(
    name: str,
    box: Box,
    edges: tuple[float, ...],
    folded_counts: tuple[int, int],
    *,
    is_walked: bool,
) -> Group:
    """Draw the outline of a node, the lines between its keys, and the counts of folded keys."""
    shape_id = f"node/{name}"
    stroke = "orange" if is_walked else "text:blue"
    parts: list[Shape] = [
        Rect(f"{shape_id}/box", 0, 0, box.w, box.h, r=6, fill="paper", stroke=stroke, width=1.4)
    ]
    inner = [edge - box.x for edge in edges if 1 < edge - box.x < box.w - 1]
    if inner:
        lines = "".join(f"M{x:.0f},1V{box.h - 1:.0f}" for x in inner)
        parts.append(Path(f"{shape_id}/lines", lines, stroke="tint:blue", width=1))
    for side, count, x in zip(
        ("left", "right"),
        folded_counts,
        (FOLDED_COUNT_WIDTH / 2, box.w - FOLDED_COUNT_WIDTH / 2),
        strict=True,
    ):
        if count:
            parts.append(Label(f"{shape_id}/{side}", x, box.h / 2, f"+{count}", fill="muted"))
    return Group(shape_id, box.x, box.y, tuple(parts), layer=NODES)


CELLS = {"plain": ("paper", None), "lit": ("tint:orange", "orange"), "risen": ("tint:blue", "blue")}
"""Style of a key → its fill and its outline. A "risen" key has just moved up in a split."""


@lru_cache(maxsize=1024)
def _draw_cell(
    key: str,
    short_name: str,
    generations: Lives,
    box: Box,
    style: str,
    *,
    size: float,
    menu: str | None,
) -> Group:
    """Draw a key with its revisions. Its id stays, so it glides to its new node in a split."""
    fill, stroke = CELLS[style]
    inset = 2 if style == "plain" else 0
    bounds = (inset, inset, box.w - 2 * inset, box.h - 2 * inset)
    is_tall = box.h >= TALL
    name_y = box.h / 2 - NAME_RISE if is_tall else box.h / 2
    full_name = printable(key)
    tooltip = None if short_name == key else full_name
    background = Rect(f"key-box/{key}", *bounds, r=6, fill=fill, stroke=stroke, width=2.5)
    name = Label(
        f"key-name/{key}", box.w / 2, name_y, short_name, size=size, weight=600, label=tooltip
    )
    parts: list[Shape] = [background, name]
    if is_tall:
        ink = "muted" if style == "plain" else "ink"
        revisions = format_revisions(generations)
        y = box.h / 2 + REVISIONS_DROP
        parts.append(Label(f"key-revisions/{key}", box.w / 2, y, revisions, fill=ink))
    newest = [text for generation in generations for text in generation][-DETAIL_REVISIONS:]
    heading = Words("latest revisions (t: tombstone)", "最近的修订版本（t：墓碑）")
    details = () if menu else ((Words("key", "键"), full_name), (heading, ", ".join(newest)))
    label = Words(f"key {full_name}", f"键 {full_name}")
    return Group(
        f"key/{key}",
        box.x,
        box.y,
        tuple(parts),
        layer=MARKS,
        label=label,
        details=details,
        menu=menu,
    )


def _find_entry_point(layout: IndexLayout, node: Node) -> Point:
    """Return the point at which the thread enters a node: above the key, or above its place."""
    position = dict(layout.path)[node.name]
    last_name, _ = layout.path[-1]
    has_key = layout.is_found and node.name == last_name
    x = node.cell(position).middle if has_key else node.port(position)
    return x, node.box.y


def _draw_links(sheet: Sheet, layout: IndexLayout, node: Node, walked_nodes: set[str]) -> None:
    bottom = node.box.y + node.box.h
    stubs = []
    for position, name in enumerate(_list_visible_children(node), start=node.shown.start):
        child = layout.placed.get(name)
        x = node.port(position)
        start = (x, bottom)
        if child is None:
            stubs.append(f"M{x:.0f},{bottom:.0f}v{STUB_LENGTH}")
        elif name in walked_nodes:
            sheet.link(f"link/{name}", start, _find_entry_point(layout, child), "orange")
        else:
            sheet.link(f"link/{name}", start, (child.box.middle, child.box.y), "text:blue")
    if stubs:
        stub_path = Path(f"node/{node.name}/folded", "".join(stubs), stroke="text:blue", width=1.3)
        sheet.shapes.append(stub_path)


def _draw_skipped_levels(sheet: Sheet, layout: IndexLayout, *, is_walked: bool) -> None:
    """Draw a dashed link from the root to the second row, if levels between them are hidden."""
    if len(layout.depths) < 2 or layout.depths[1] == 1:
        return
    root = layout.rows[0][0]
    below_name, _ = layout.path[layout.depths[1]]
    below = layout.placed[below_name]
    _, root_position = layout.path[0]
    start = root.port(root_position), root.box.y + root.box.h
    role = "orange" if is_walked else "text:blue"
    sheet.link("link/skipped", start, _find_entry_point(layout, below), role, dashed=True)


def _draw_request(sheet: Sheet, layout: IndexLayout, moment: Moment) -> None:
    areas = layout.areas
    root = layout.rows[0][0].box
    text = _choose_request_text(moment, areas)
    width = pill_width(text)
    y = root.level if layout.is_beside else areas.request_y
    left = areas.key_index.w - REQUEST_MARGIN - width
    box = Box(left, y - REQUEST_HEIGHT // 2, width, REQUEST_HEIGHT)
    label = printable(moment.command)
    sheet.shapes.append(pill("request", (box.middle, y), text, layer=MARKS, label=label))
    sheet.notes.keep_clear(box)
    if not moment.reached:
        return
    x, top = _find_entry_point(layout, layout.rows[0][0])
    if layout.is_beside:
        points = [(box.x, y), (root.x + root.w + 2, y)]
    elif x < box.x - MIN_SIDEWAYS_RUN and areas.form.name != "phone":
        points = [(box.x, y), (x, y), (x, top - 1)]
    else:
        start_x = x if box.x + PORT_INSET <= x <= box.x + box.w - PORT_INSET else box.middle
        turn_y = min(y + TURN_BELOW_REQUEST, top - TURN_ABOVE_ROOT)
        points = [(start_x, y), (start_x, turn_y), (x, turn_y), (x, top - 1)]
    sheet.thread("thread/request", points)


def _draw_thread_exit(sheet: Sheet, layout: IndexLayout) -> Point:
    """Draw the thread from the key past the rows below it, and return its end."""
    name, position = layout.path[-1]
    holder = layout.placed[name]
    key = holder.node["keys"][position]
    point = holder.cell(position).middle, holder.box.y + holder.box.h
    for number, row in enumerate(layout.rows):
        top = row[0].box.y
        height = row[0].box.h
        if top > holder.box.y:
            x = _find_passage(row, key, near_x=point[0], width=layout.areas.key_index.w)
            sheet.link(f"thread/past/{number}", point, (x, top), "orange")
            sheet.link(f"thread/beside/{number}", (x, top), (x, top + height), "orange")
            point = x, top + height
    return point


def _find_passage(row: Sequence[Node], key: str, *, near_x: float, width: float) -> float:
    """Return an x between the nodes with smaller keys and those with larger keys."""
    smaller = [node.box for node in row if node.node["keys"][0] < key]
    gap_left = smaller[-1].x + smaller[-1].w if smaller else row[0].box.x - GAP
    min_x = gap_left + GAP / 2
    larger = [node.box for node in row if node.box.x > min_x]
    max_x = larger[0].x - GAP / 2 if larger else width
    x = min(max(near_x, min_x), max_x)
    return min(max(x, THREAD_MARGIN), width - THREAD_MARGIN)


# -- notes -----------------------------------------------------------------------------------------


def _draw_notes(sheet: Sheet, layout: IndexLayout, moment: Moment) -> None:
    form = layout.areas.form.name
    title = [Words("Key index", "键索引")]
    sheet.write(
        "index/title", title, [Spot(TEXT_INSET, TITLE_Y)], size=15, weight=600, fill="text:blue"
    )
    if form == "phone":
        lines = [Spot(PHONE_ABOUT_X, TITLE_Y)]
    else:
        lines = [Spot(TEXT_INSET, y) for y in ABOUT_YS]
    if moment.reached >= KEY:
        spot = Spot(TEXT_INSET, STEP_Y[form])
        sheet.sign("step/1", step_names(moment)[KEY], [spot], number=KEY)
    for number, text in enumerate(_list_subtitles(layout, moment)):
        sheet.write(f"index/about/{number}", [text], lines[number : number + 1], fill="muted")
    if moment.risen:
        _draw_split_note(sheet, layout, moment.risen[-1])
    elif moment.reached and len(layout.path) > 1:
        _draw_comparison(sheet, layout, moment.key)


def _list_subtitles(layout: IndexLayout, moment: Moment) -> list[Words]:
    """Return the lines under the title. What is folded comes first if room is short."""
    lines = [
        Words("B-tree, in memory", "B 树，在内存中"),
        Words("key → its revisions", "键 → 修订版本"),
    ]
    visible_count = sum(len(node.shown) for node in layout.placed.values())
    count = len(moment.frame["keys"])
    is_page = layout.areas.form.name == "page"
    if visible_count < count:
        count_note = Words(
            f"{visible_count} of {count} keys", f"{count} 个键中的 {visible_count} 个"
        )
        return [*lines, count_note] if is_page else [count_note]
    return lines if is_page else lines[:1]


def _list_spots_beside(box: Box) -> list[Spot]:
    levels = (box.y + box.h - NOTE_INSET, box.y + NOTE_INSET)
    left = [Spot(box.x - NOTE_GAP, y, "end") for y in levels]
    right = [Spot(box.x + box.w + NOTE_GAP, y) for y in levels]
    return left + right


def _draw_split_note(sheet: Sheet, layout: IndexLayout, key: str) -> None:
    name = label_key(key, layout.labels)
    wordings = [
        say("split: {k} moves up", "分裂：{k} 上移", k=spell_out(key)),
        Words(f"split: {name} moves up", f"分裂：{name} 上移"),
        Words("split", "分裂"),
    ]
    for node in layout.placed.values():
        if key in node.node["keys"]:
            sheet.write(
                "index/split", wordings, _list_spots_beside(node.box), fill="text:blue", weight=600
            )


def _draw_comparison(sheet: Sheet, layout: IndexLayout, key: str) -> None:
    """Say why the search leaves the root where it does."""
    root = layout.rows[0][0]
    _, position = layout.path[0]
    keys = root.node["keys"]
    names = spell_out(key), spell_out(keys[min(position, len(keys) - 1)])
    templates = "{a} sorts after {b}", "{a} 排在 {b} 之后"
    if position < len(keys):
        templates = "{a} sorts before {b}", "{a} 排在 {b} 之前"
    wordings = [
        say(*templates, a=first, b=second) for first, second in shorten_compared_keys(*names)
    ]
    sheet.write("index/why", wordings, _list_spots_beside(root.box), fill="text:orange")

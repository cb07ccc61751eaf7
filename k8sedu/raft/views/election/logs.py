"""Draw the logs: each entry is a box with its value, in the color of the term that wrote it.

An entry is full once its server knows that it is committed. Until then it is pale and has a dashed
edge, even if a majority has stored it. An entry without a value shows its term. Entries that have
no room, or that a snapshot has replaced, are folded into one box, so a short log never looks empty.

A `row` is an entry as a frame stores it: (term, index, kind, data). `values` maps each command of
the run to its short label, and `values.width` is the width of the widest label.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import groupby
from typing import Any, NamedTuple

from k8sedu.language import Words, join_with_commas, say
from k8sedu.raft.algorithm.membership import Change
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.views.election.arrangement import Ring
from k8sedu.raft.views.election.details import NOT_KNOWN, entry_details
from k8sedu.raft.views.election.folds import Folded, draw_folded_box
from k8sedu.raft.views.moment import (
    NO_SNAPSHOTS,
    ROW_DATA,
    ROW_INDEX,
    ROW_KIND,
    ROW_TERM,
    entry_at,
    last_log_index,
)
from k8sedu.raft.views.words import format_entry_command, label_commands, name_bare_entry, term_role
from k8sedu.stage.layout.labels import NO_LABELS, Labels, fit_sentence
from k8sedu.stage.layout.text_styles import body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest

EMPTY_COLUMN_WIDTH = 23.0
"""The width of an index without a value."""
VALUE_COLUMN_WIDTH = 55.0
"""The minimum width of an index with a value."""
FOLD_WIDTH = 48.0
"""The width of the box for folded entries."""
SNAPSHOT_WIDTH = 170.0
"""The width of that box if it holds a snapshot, and the entries leave room."""
NAMES_WIDTH = 42.0
HEADER = 32.0
FOOTER = 38.0
MAX_LINES = 6
"""The boxes below a server on a slide."""
MAX_LINES_WITH_VALUES = 4
DOWN = ("down", "down, pending")
"""The results of `_choose_state` for the entries of a stopped server."""
DASHED = say("dashed: {state}", "虚线：{state}", state=NOT_KNOWN)

TITLE_X = 8
TITLE_Y = 19
PADDING = 10
NAMES_GAP = 4
ENTRY_GAP = 3
DIGIT_WIDTH = 8
MAX_ROW_PITCH = 34
ROW_GAP = 5
TIGHT_ROW_GAP = 3
MAX_TIGHT_PITCH = 22
VALUE_PADDING = 14
STATUS_ICON_X = 37
MAX_NAME_WIDTH_WITH_ICON = 21
SIDE_INSET = 4
DIVIDER_INSET = 6
FOOTER_MARGINS = 14
FOOTER_TO_BOTTOM = 13
FOOTER_LINE = 16
SLIDE_MAX_PITCH = 48
SLIDE_MAX_WIDTH = 170
SLIDE_COLUMN_GAP = 22
SHORT_TERM_WIDTH = 60
"""The width of an entry that only shows its term, if there is room."""
LARGE_TERM_WIDTH = 40
LARGE_ENTRY_HEIGHT = 28
LARGE_ENTRY_WIDTH = 90
"""An entry gets large, bold letters if it is high enough and wider than this."""
TEXT_SIZE = 13.0
LARGE_TEXT_SIZE = 17.0
BOLD_WIDTH_RATIO = 1.13


class NewestValue(NamedTuple):
    """The newest value on some servers, and how many of them have it."""

    row: Any
    holders: int
    is_committed: bool


def value_of(row: Any, values: Labels = NO_LABELS) -> str | Words:
    """Return the word in the box of an entry; empty if the entry has no value."""
    _, _, kind, data = row
    return _label_change(data) if kind == "change" else values[format_entry_command(data)]


def _label_change(data: str) -> str | Words:
    """Return who votes after a membership change, as in Figure 11, or else who comes or goes."""
    change = Change.parse(data)
    if change.leaves_joint:
        return Words("new", "新")
    if change.needs_joint:
        return Words("old+new", "旧+新")
    ((operation, name),) = change.operations
    if operation == "learner":
        return say("learner {n}", "学习者 {n}", n=name)
    return f"+{name}" if operation == "add" else f"−{name}"


def _choose_state(node: NodeFrame, *, is_safe: bool) -> str:
    """A crash turns an entry gray, but only a commit (`is_safe`) closes its dashed edge."""
    if node["status"] == "stopped":
        return "down" if is_safe else "down, pending"
    return "committed" if is_safe else "pending"


def spell_value(row: Any, values: Labels) -> str | Words:
    """Return a value for the count below the logs: as in its box, unless the box has cut it."""
    label = value_of(row, values)
    return value_of(row) if "…" in label else label


@lru_cache(maxsize=1024)
def _draw_box(
    shape_id: str,
    row: Any,
    size: tuple[float, float],
    state: str,
    values: Labels,
    *,
    with_term: bool,
) -> tuple[Shape, ...]:
    """Draw an entry around the origin. `state` is a result of `_choose_state`."""
    w, h = size
    color = "grey" if state in DOWN else term_role(row[ROW_TERM])
    is_full = state == "committed"
    is_wide = w > max(LARGE_ENTRY_WIDTH, 1.5 * values.width)
    if not values and not row[ROW_DATA] and w <= SHORT_TERM_WIDTH:
        is_wide = w >= LARGE_TERM_WIDTH
    is_large = is_wide and h >= LARGE_ENTRY_HEIGHT and not (with_term and values.width)
    text_size = LARGE_TEXT_SIZE if is_large else TEXT_SIZE
    weight = 600 if is_large else 400
    short_term = name_bare_entry(row[ROW_TERM])
    room = w / (BOLD_WIDTH_RATIO if is_large else 1.0) - 1
    text = fit(value_of(row, values) or short_term, room, text_size)
    fill = color if is_full else f"tint:{color}"
    ink = f"on:{color}" if is_full else "ink"
    is_pending = state in ("pending", "down, pending")
    tooltip = values.tooltip(format_entry_command(row[ROW_DATA]))
    area = -w / 2, -h / 2, w, h
    border = Rect(f"{shape_id}/box", *area, r=4, fill=fill, stroke=color, dashed=is_pending)
    label = Label(
        f"{shape_id}/text", 0, 0, text, size=text_size, weight=weight, fill=ink, label=tooltip
    )
    # The term goes to the left of the centered value, if it fits there.
    if with_term and row[ROW_DATA] and widest(short_term) + 2 * ENTRY_GAP <= (w - widest(text)) / 2:
        return (
            border,
            label,
            body_text(f"{shape_id}/term", ENTRY_GAP - w / 2, 0, short_term, fill=ink),
        )
    return border, label


@lru_cache(maxsize=1024)
def _entry_tooltips(name: str, row: Any, state: str) -> dict[str, Any]:
    details = entry_details(name, row, is_committed=state == "committed")
    _, position = details[0]
    label = say("{n}: {e}", "{n}：{e}", n=name, e=position)
    # A stopped server omits the last row, which says whether the entry is committed.
    return {"label": label, "details": details[:-1] if state in DOWN else details}


@lru_cache(maxsize=1024)
def _draw_entry(
    name: str, row: Any, box: Box, state: str, values: Labels, *, with_term: bool = False
) -> Group:
    shape_id = f"entry/{name}/{row[ROW_INDEX]}/{row[ROW_TERM]}"
    parts = _draw_box(shape_id, row, (box.w, box.h), state, values, with_term=with_term)
    return Group(
        shape_id, box.middle, box.level, parts, layer=2, **_entry_tooltips(name, row, state)
    )


def _draw_fold(node: NodeFrame, last_index: int, box: Box, snapshots: Mapping[int, str]) -> Group:
    """Draw the entries up to an index as one box, in the color of the last of them."""
    row = entry_at(node, last_index)
    is_snapshot = last_index == node["snapshot_index"]
    folded = Folded(
        last_index,
        term=row[ROW_TERM] if row else node["snapshot_term"],
        is_snapshot=is_snapshot,
        is_whole_log=last_index >= last_log_index(node),
        values=snapshots.get(last_index, "") if is_snapshot else "",
    )
    return draw_folded_box(node["id"], folded, box)


# -- rows, on a page and on a phone ----------------------------------------------------------------


def draw_panel(
    box: Box, names: tuple[str, ...], labels: Labels = NO_LABELS, *, has_ring: bool = True
) -> Group:
    """Draw the frame of the logs, with the name of each server."""
    title = Words("Logs", "日志")
    parts: list[Shape] = [
        Rect("logs/box", *box, r=10, stroke="line", width=1),
        bold_text("logs/title", box.x + TITLE_X, box.y + TITLE_Y, title, size=14),
    ]
    for number, name in enumerate(names):
        y = _row_box(box, number, len(names)).level
        # Without the ring, this is the label by which a walkthrough finds the server.
        shape_id = f"logs/{name}" if has_ring else f"logs/{name}/name"
        parts.append(
            body_text(shape_id, box.x + PADDING, y, labels[name], label=labels.tooltip(name))
        )
    return Group("logs", 0, 0, tuple(parts))


def draw_partition_sides(
    box: Box, names: tuple[str, ...], sides: Sequence[tuple[str, ...]], majority: tuple[str, ...]
) -> Iterator[Shape]:
    """Tint the logs of each side of a partition, and draw a dashed line between the sides."""
    side_of = {name: side for side in sides for name in side}
    runs = groupby(range(len(names)), lambda row: side_of[names[row]]) if len(sides) > 1 else ()
    pitch = _row_pitch(box, len(names))
    for side, run in runs:
        rows = list(run)
        top = round(_row_box(box, rows[0], len(names)).level - pitch / 2, 1)
        bottom = top + len(rows) * pitch
        left = box.x + SIDE_INSET
        right = box.x + box.w - SIDE_INSET
        # A walkthrough would take a rectangle for the box of the first name in it.
        outline = f"M{left},{top}H{right}V{bottom:.1f}H{left}Z"
        color = "wash:green" if side == majority else "wash:vermillion"
        yield Path(f"logs/side/{rows[0]}", outline, fill=color, layer=-2)
        if rows[0]:
            ends = box.x + DIVIDER_INSET, top, box.x + box.w - DIVIDER_INSET, top
            yield Line(f"logs/wall/{rows[0] - 1}", *ends, stroke="bad", width=2, dashed=True)


def _row_pitch(box: Box, count: int) -> float:
    return min((box.h - HEADER - FOOTER) / count, MAX_ROW_PITCH)


def _row_box(box: Box, number: int, count: int) -> Box:
    pitch = _row_pitch(box, count)
    gap = ROW_GAP if pitch > MAX_TIGHT_PITCH else TIGHT_ROW_GAP
    return Box(box.x, round(box.y + HEADER + number * pitch, 1), box.w, round(pitch - gap, 1))


def lay_out_columns(
    nodes: Sequence[NodeFrame], box: Box, values: Labels = NO_LABELS, min_width: float = 0
) -> tuple[tuple[int, float, float], ...]:
    """Return the newest indexes that have room, each with its left edge and its width."""
    room = box.w - NAMES_WIDTH - PADDING
    widths: list[tuple[int, float]] = []
    # Fill the room from the newest index backward.
    for index in range(max(last_log_index(node) for node in nodes), 0, -1):
        # Most servers have the same entry, which is measured only once.
        rows = {row for node in nodes if (row := entry_at(node, index))}
        # A term is written with a "t" in front, so the index has room for one more digit.
        digits = len(str(max([index // 10, *(row[ROW_TERM] for row in rows)])))
        value_widths = [
            round(widest(value_of(row, values))) + VALUE_PADDING for row in rows if row[ROW_DATA]
        ]
        width = (
            max(VALUE_COLUMN_WIDTH, *value_widths)
            if value_widths
            else EMPTY_COLUMN_WIDTH + DIGIT_WIDTH * (digits - 1)
        )
        width = max(width, min_width)
        # Unless this is the first entry, the box of folded entries must still fit.
        if room - width < (FOLD_WIDTH if index > 1 else 0) or not rows:
            break
        room -= width
        widths.append((index, width))
    shows_first_index = any(index == 1 for index, _ in widths)
    fold_width = 0 if shows_first_index else FOLD_WIDTH
    if fold_width and any(node["snapshot_index"] for node in nodes):
        fold_width = min(room, SNAPSHOT_WIDTH)
    left = box.x + NAMES_WIDTH + NAMES_GAP + fold_width
    places = []
    for index, width in reversed(widths):
        places.append((index, left, width - ENTRY_GAP))
        left += width
    return tuple(places)


def draw_index_header(visible_columns: tuple[tuple[int, float, float], ...], box: Box) -> Group:
    """Write the index above each column."""
    parts = tuple(
        Label(f"index/{index}", left + width / 2, box.y + TITLE_Y, str(index), fill="muted")
        for index, left, width in visible_columns
    )
    return Group("index", 0, 0, parts, label=Words("log index", "日志索引"))


def draw_log_row(
    node: NodeFrame,
    visible_columns: tuple[tuple[int, float, float], ...],
    box: Box,
    place: tuple[int, int],
    values: Labels = NO_LABELS,
    *,
    with_terms: bool = False,
    snapshots: Mapping[int, str] = NO_SNAPSHOTS,
) -> Iterator[Shape]:
    """Draw a log from left to right, as its server knows it. `place` is its row, and the number of
    rows. `snapshots` has the values in each snapshot, by its last index.
    """
    line = _row_box(box, *place)
    has_room = widest(node["id"]) < MAX_NAME_WIDTH_WITH_ICON
    icon_x = box.x + STATUS_ICON_X
    if node["status"] == "stopped" and has_room:
        yield Icon(f"logs/{node['id']}/cross", icon_x, line.level, "cross", size=11, fill="bad")
    if (node["role"], node["status"]) == ("leader", "up") and has_room:
        yield Icon(f"logs/{node['id']}/crown", icon_x, line.level, "crown", size=13, fill="ink")
    last_folded_index = last_log_index(node)
    fold_left = box.x + NAMES_WIDTH + NAMES_GAP
    fold_width = min(SNAPSHOT_WIDTH, box.w - NAMES_WIDTH - PADDING) - ENTRY_GAP
    if visible_columns:
        first_index, first_left, _ = visible_columns[0]
        last_folded_index = min(max(first_index - 1, node["snapshot_index"]), last_folded_index)
        fold_width = first_left - ENTRY_GAP - fold_left
    for index, left, width in visible_columns:
        if index == node["snapshot_index"]:
            fold_width = left + width - fold_left  # the snapshot covers the columns of its entries
    if last_folded_index:
        fold = Box(fold_left, line.y, fold_width, line.h)
        yield _draw_fold(node, last_folded_index, fold, snapshots)
    for index, left, width in visible_columns:
        if (row := entry_at(node, index)) is not None:
            cell = Box(left, line.y, width, line.h)
            state = _choose_state(node, is_safe=index <= node["commit_index"])
            yield _draw_entry(node["id"], tuple(row), cell, state, values, with_term=with_terms)


def draw_footer(
    nodes: Sequence[NodeFrame], everyone: Sequence[NodeFrame], box: Box, values: Labels = NO_LABELS
) -> list[Label]:
    """Say in how many logs the newest value is, and above it, one that competes with it."""
    latest = find_newest_value(nodes, everyone)
    if latest is None:
        has_dashes = any(last_log_index(node) > node["commit_index"] for node in nodes)
        return list(_draw_dash_key(box)) if has_dashes else []
    upper_box = box._replace(h=box.h - FOOTER_LINE)
    if rival := _find_rival(latest.row, nodes, everyone):
        return [
            _draw_count("logs/count", latest, len(nodes), box, values),
            _draw_count("logs/rival", rival, len(nodes), upper_box, values),
        ]
    count = _draw_count("logs/count", latest, len(nodes), box, values)
    if (
        _is_undecided(latest, len(nodes))
        and count.text != _word_count(latest, len(nodes), values)[0]
    ):
        # The state has no room beside the count, so it gets a line of its own.
        count = _draw_count("logs/count", latest, len(nodes), upper_box, values)
        return [count, _write_footer_line("logs/count/state", NOT_KNOWN, box)]
    return [count]


def _find_rival(
    newest: Any, nodes: Sequence[NodeFrame], everyone: Sequence[NodeFrame]
) -> NewestValue | None:
    """Return the last entry of another log that the newest value's own log lacks."""
    source = next(node for node in nodes if _has_entry(node, newest))
    last_rows = (node["log"][-1] for node in nodes if node["log"])
    # Entries of one term never conflict.
    rivals = (
        row
        for row in last_rows
        if row[ROW_DATA]
        and row[ROW_TERM] != newest[ROW_TERM]
        and not (_is_hidden(row, everyone) or _has_entry(source, row))
    )
    if rival := max(rivals, default=None):
        holders = sum(_has_entry(node, rival) for node in nodes)
        return NewestValue(tuple(rival), holders, is_committed(rival, everyone))
    return None


def _draw_dash_key(box: Box) -> Iterator[Label]:
    if widest(DASHED) <= box.w - FOOTER_MARGINS:
        yield _write_footer_line("logs/count", DASHED, box)
        return
    upper_box = box._replace(h=box.h - FOOTER_LINE)
    yield _write_footer_line("logs/count", Words("dashed:", "虚线："), upper_box)
    yield _write_footer_line("logs/count/state", NOT_KNOWN, box)


def _write_footer_line(shape_id: str, text: Words, box: Box, ink: str = "muted") -> Label:
    return body_text(shape_id, box.x + PADDING, box.y + box.h - FOOTER_TO_BOTTOM, text, fill=ink)


def _is_undecided(value: NewestValue, size: int) -> bool:
    """Return whether a majority has a value, which no server knows to be committed."""
    return not value.is_committed and 2 * value.holders > size


def _word_count(value: NewestValue, size: int, values: Labels) -> list[Words]:
    """Return the wordings of a count, the longest first."""
    facts = {"v": spell_value(value.row, values), "k": value.holders, "s": size}
    count = say("{v}: on {k} of {s}", "{v}：{k}/{s} 台", **facts)
    if _is_undecided(value, size):
        return [join_with_commas([count, NOT_KNOWN]), count]
    state = Words("committed", "已提交") if value.is_committed else Words("no majority", "无多数派")
    return [join_with_commas([count, state])]


@lru_cache(maxsize=256)
def _draw_count(shape_id: str, value: NewestValue, size: int, box: Box, values: Labels) -> Label:
    room = box.w - FOOTER_MARGINS
    wordings = _word_count(value, size, values)
    fitting = (wording for wording in wordings if widest(wording) <= room)
    text = next(fitting, None) or fit_sentence(wordings[-1], values, room)
    ink = "text:green" if value.is_committed else "text:bad"
    return _write_footer_line(shape_id, text, box, "muted" if _is_undecided(value, size) else ink)


def find_newest_value(
    nodes: Sequence[NodeFrame], all_nodes: Sequence[NodeFrame]
) -> NewestValue | None:
    """Return the newest value in the logs of `nodes`. It is committed if any server knows so."""
    last_values = [row for node in nodes if (row := _find_last_value(node))]
    if not last_values:
        return None
    row = max(last_values, key=lambda row: (row[ROW_TERM], row[ROW_INDEX]))
    if _is_hidden(row, all_nodes):
        return None
    holders = sum(_has_entry(node, row) for node in nodes)
    return NewestValue(tuple(row), holders, is_committed(row, all_nodes))


def _find_last_value(node: NodeFrame) -> Any:
    """Return the last row of a log that is not empty, or None."""
    # Only the end of a log can hold its newest value: a leader adds one empty entry per term.
    for row in reversed(node["log"][-MAX_LINES:]):
        if row[ROW_DATA]:
            return row
    return None


def _is_hidden(row: Any, nodes: Sequence[NodeFrame]) -> bool:
    """Return whether a snapshot of a later term covers an entry's index. The snapshot does not
    tell whether it contains this entry or another one.
    """
    return any(
        row[ROW_INDEX] < node["snapshot_index"] and row[ROW_TERM] < node["snapshot_term"]
        for node in nodes
    )


def _has_entry(node: NodeFrame, row: Any) -> bool:
    if row[ROW_INDEX] <= node["snapshot_index"]:
        # One leader has written all entries of a term, so the later ones follow the earlier ones.
        return bool(row[ROW_TERM] == node["snapshot_term"])
    return bool(entry_at(node, row[ROW_INDEX]) == row)


def is_committed(row: Any, nodes: Sequence[NodeFrame]) -> bool:
    """Return whether some server knows that an entry is committed."""
    return any(row[ROW_INDEX] <= node["commit_index"] and _has_entry(node, row) for node in nodes)


# -- columns, on a slide ---------------------------------------------------------------------------


@lru_cache(maxsize=8)
def _widen_labels(values: Labels, room: float) -> Labels:
    """Give the values that a page has cut the larger room of a slide."""
    is_cut = any("…" in label for label in values.values())
    return label_commands(values, room) if is_cut and room > values.width else values


def draw_log_columns(
    frame: GroupFrame,
    ring: Ring,
    box: Box,
    *,
    with_empty: bool,
    values: Labels = NO_LABELS,
    snapshots: Mapping[int, str] = NO_SNAPSHOTS,
) -> Iterator[Shape]:
    """Draw each log below its server. Without `with_empty`, the empty entries of new leaders are
    left out.
    """
    nodes = list(frame["nodes"].values())
    visible_logs = [
        [row for row in node["log"] if with_empty or row[ROW_KIND] != "no_op"] for node in nodes
    ]
    longest = max(
        len(rows) + (1 if node["snapshot_index"] else 0)
        for node, rows in zip(nodes, visible_logs, strict=True)
    )
    has_values = any(row[ROW_DATA] for rows in visible_logs for row in rows)
    lines = min(longest, MAX_LINES_WITH_VALUES if has_values else MAX_LINES)
    pitch = min(box.h / max(lines, 1), SLIDE_MAX_PITCH)
    width = round(min(box.w / len(nodes) - SLIDE_COLUMN_GAP, SLIDE_MAX_WIDTH), 1)
    height = round(pitch - ROW_GAP, 1)
    values = _widen_labels(values, width - PADDING)
    for node, rows in zip(nodes, visible_logs, strict=True):
        x = ring.places[node["id"]][0] - width / 2
        boxes = [Box(x, round(box.y + line * pitch, 1), width, height) for line in range(lines)]
        skipped = 0
        if longest > lines:
            # The folded box takes a line, unless the log already has one for its snapshot.
            skipped = longest - lines + (0 if node["snapshot_index"] else 1)
        folded_rows = rows[:skipped]
        last_folded_index = folded_rows[-1][ROW_INDEX] if folded_rows else node["snapshot_index"]
        if last_folded_index:
            yield _draw_fold(node, last_folded_index, boxes.pop(0), snapshots)
        for row, cell in zip(rows[skipped:], boxes, strict=False):
            state = _choose_state(node, is_safe=is_committed(row, nodes))
            yield _draw_entry(node["id"], tuple(row), cell, state, values)

"""Draw the columns: the nodes with their state, and the place for Pods without a node."""

import re
from collections.abc import Iterator

from k8sedu.kube.views.cluster.picture.arrangement import (
    GAP,
    KUBELET_WIDTH,
    LINE,
    NARROW_COLUMN,
    PROXY_WIDTH,
    STRIP,
    Arrangement,
    Column,
    label_columns,
)
from k8sedu.kube.views.cluster.picture.control_plane import draw_component
from k8sedu.kube.views.cluster.picture.heads import write_label
from k8sedu.kube.views.cluster.picture.survey import SYSTEM_TAINTS
from k8sedu.kube.views.looks import NODE_LOOKS, Look, node_state
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen

NO_NODE = Words("no node", "没有节点")
NO_KUBELET = Look(Words("kubelet down", "kubelet 已停止"), "alert", "vermillion")
TAINTED = Look(Words("tainted", "有污点"), "flag", "orange")
NAME_Y = LINE / 2 + 4


def find_node_look(node: Frozen) -> Look | None:
    """Return what is special about a node, if anything is."""
    state = node_state(node)
    if state != "Ready":
        return NODE_LOOKS[state]
    if not node.kubelet:
        return NO_KUBELET
    return TAINTED if list_own_taints(node) else None


def list_own_taints(node: Frozen) -> list[str]:
    """Return the taints that do not merely repeat a node's conditions."""
    taints = node.get("full_taints", node.taints)
    return [taint for taint in taints if not taint.startswith(SYSTEM_TAINTS)]


def write_node_notes(node: Frozen, layout: Arrangement) -> Iterator[Words]:
    """Yield a line with a node's labels that a DaemonSet tests, and one with its taints."""
    if layout.node_labels:
        keys = layout.node_labels if "labels" in node else []
        yield join_with_commas(write_label(key, node.labels.get(key)) for key in keys)
    if layout.has_taints:
        yield join_with_commas(taint.rpartition("/")[2] for taint in list_own_taints(node))


def draw_columns(
    frame: Frozen,
    layout: Arrangement,
    top: float,
    bottom: float,
    acting: frozenset[str],
    *,
    has_waiting: bool,
) -> Iterator[Shape]:
    """Draw all columns from `top` to `bottom`. `acting` are the components that act now, and
    `has_waiting` says whether anything stands in the column "no node".
    """
    if len(layout.columns) == 1:
        return
    waiting, *columns = layout.columns
    # A picture that is reduced to some parts does without the heading of an empty column. A
    # walkthrough keeps it, because its sentences may name it, or hide it.
    is_reduced = "nodes" in layout.wishes.named and not layout.wishes.is_walkthrough
    if has_waiting or not is_reduced:
        yield Label("node/none", waiting.x + waiting.width / 2, top + NAME_Y, NO_NODE, fill="muted")
    singles = tuple(column.nodes[0] for column in columns if len(column.nodes) == 1)
    labels = label_columns(singles, columns[0].width)
    for column in columns:
        box = Box(column.x, top, column.width, bottom - top)
        if len(column.nodes) > 1:
            yield from _draw_folded_nodes(frame, column, box)
        elif (name := column.nodes[0]) in frame.nodes:
            yield from _draw_node(name, labels[name], frame.nodes[name], box)
            yield from _draw_node_details(name, frame.nodes[name], box, layout, acting)


def _draw_node(name: str, label: str, node: Frozen, box: Box) -> Iterator[Shape]:
    shape_id = f"node/{name}"
    look = find_node_look(node)
    has_failed = look is not None and look.role == "vermillion"
    yield Rect(
        shape_id,
        *box,
        r=6,
        fill="wash:vermillion" if has_failed else "card",
        stroke="vermillion" if has_failed else "line",
        width=1,
        dashed=look is not None and look.dashed,
        label=join_with_commas([name, look.words]) if look else name,
    )
    y = box.y + NAME_Y
    if box.w < NARROW_COLUMN:
        weight = 600 if widest(label, weight=600) <= box.w else 400
        yield Label(f"{shape_id}/name", box.middle, y, label, weight=weight, label=name)
        if look is not None:
            yield Icon(
                f"{shape_id}/icon",
                box.middle,
                box.y + box.h,
                look.icon,
                size=10,
                fill=look.role,
                layer=4,
            )
        return
    yield bold_text(f"{shape_id}/name", box.x + GAP + 2, y, label, label=name)
    if look is None:
        return
    room = box.w - 3 * GAP - 6 - widest(label, weight=600)
    ink = "muted" if look.role == "muted" else f"text:{look.role}"
    words = NODE_LOOKS["off"].words if look is NODE_LOOKS["off, NotReady"] else look.words
    if widest(words) <= room:
        yield body_right(f"{shape_id}/state", box.x + box.w - GAP - 2, y, words, fill=ink)
        return
    icon_y = y if room >= 10 else box.y + box.h
    yield Icon(
        f"{shape_id}/icon", box.x + box.w - 10, icon_y, look.icon, size=11, fill=look.role, layer=4
    )


def _draw_node_details(
    name: str, node: Frozen, box: Box, layout: Arrangement, acting: frozenset[str]
) -> Iterator[Shape]:
    y = box.y + NAME_Y + LINE
    room = box.w - 2 * GAP - 2
    if layout.has_conditions:
        # The first line has what is true of the machine. This is what the API server says.
        if node.ready != "True" and node_state(node) != "NotReady" and widest("NotReady") <= room:
            ink = "text:vermillion"
            yield body_text(f"node/{name}/condition", box.x + GAP + 2, y, "NotReady", fill=ink)
        y += LINE
    for number, note in enumerate(write_node_notes(node, layout)):
        if note.en and box.w >= NARROW_COLUMN:
            text = _fit_note(note, room)
            yield body_text(f"node/{name}/labels/{number}", box.x + GAP + 2, y, text, label=note)
        y += LINE
    if layout.agent_lines:
        kubelet_box = Box(box.x + 3, y - LINE / 2 + 2, KUBELET_WIDTH, STRIP - 2)
        proxy_box = kubelet_box._replace(x=box.x + KUBELET_WIDTH + 5, w=PROXY_WIDTH)
        if layout.agent_lines == 2:
            proxy_box = proxy_box._replace(x=kubelet_box.x, y=kubelet_box.y + STRIP + 2)
        for part, label, part_box in (
            ("kubelet", "kubelet", kubelet_box),
            ("proxy", "kube-proxy", proxy_box),
        ):
            yield draw_component(
                f"{part}/{name}",
                as_bilingual(label),
                part_box,
                works=node[part] and node.has_power,
                is_acting=f"{part}/{name}" in acting,
            )


def _fit_note(note: Words, room: float) -> str | Words:
    """A taint gives up its value, and then its effect."""
    if widest(note) <= room or ":" not in note.en:
        return fit(note, room)
    without_value = re.sub("=[^:,]*:", ":", note.en)
    is_short = widest(without_value) <= room
    return without_value if is_short else fit(re.sub(r":\w+", "", without_value), room)


def _draw_folded_nodes(frame: Frozen, column: Column, box: Box) -> Iterator[Shape]:
    nodes = [frame.nodes[name] for name in column.nodes if name in frame.nodes]
    troubled = sum(node_state(node) != "Ready" for node in nodes)
    text = say("{n} more nodes", "另外 {n} 个节点", n=len(nodes))
    if troubled:
        text = say("{n} more, {k} in trouble", "另 {n} 个，{k} 个异常", n=len(nodes), k=troubled)
    yield Rect("node/more", *box, r=6, fill="card", stroke="line", width=1)
    yield body_text("node/more/count", box.x + GAP + 2, box.y + NAME_Y, fit(text, box.w - 2 * GAP))

"""The right part of the picture of a Service: the Pods on their nodes, each with the number of
connections that have reached it. The client's node is one area, with its own Pods inside it.

A *mark* is the small symbol for a connection's origin. The *open count* is the number of a Pod's
long-lived connections.
"""

from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.proxy.views.service.labels import (
    LONG_LIVED_X,
    SHORT_NAME,
    SIGNS,
    draw_mark,
    name_text,
    text,
)
from k8sedu.kube.proxy.views.service.layout import INSET, Layout, bottom, right
from k8sedu.kube.proxy.views.service.moment import Origin, PodFacts, address_of
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.kube.proxy.views.service.zones import name_zone
from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.layout.text_styles import body_right
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Detail, Group, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width, widest

MIN_WIDE_POD_WIDTH = 150.0
"""The least width of a Pod that has room for two counts on one line."""
ORIGIN_LABELS = {
    "client": Words("from the client Pod", "来自客户端 Pod"),
    "outside": Words("from outside", "来自集群外"),
    "others": Words("from other nodes", "来自其他节点"),
    "all": Words("from all clients", "来自所有客户端"),
}

TEXT_X = 8
NODE_NAME_X = 9
EMPTY_HEIGHT = 48

# The nodes.
_NODE_NAME_Y = 11
_NODE_NAME_FROM_BOTTOM = 12
_NODE_IP_OFFSET = 16
_NODE_IP_WIDTH = 140
_ZONE_WIDTH_BESIDE_NODE_PORT = 60
# The outline of the client's node steps up or down to its Pods.
_UPPER_STEP_AFTER_RULES = 4
_UPPER_STEP_BEFORE_PODS = 20
_LOWER_STEP_BEFORE_PODS = 7
# A Pod. Its counts are placed from right to left, each with a slot for its mark.
_RIGHT_PADDING = 7
_MAX_LINE_PITCH = 20
_MARK_SLOT = 19
_NARROW_MARK_SLOT = 17
_MARK_IN_SLOT_X = 9
_TEXT_GAP = 4
_STATE_MARGINS = 6
_OPEN_COUNT_GAP = 3
_OPEN_COUNT_WIDTH = 34
_ADDRESS_AND_OPEN_COUNT_WIDTH = 70


class Served(NamedTuple):
    """The connections that a Pod has answered, by origin, and those that were lost at it."""

    answered: tuple[tuple[Origin, int], ...]
    lost: int
    long_lived: int | None = None
    """The number of its open long-lived connections; None if no Pod has any."""


@lru_cache(maxsize=64)
def draw_node_areas(
    nodes: tuple[tuple[str, Box], ...],
    client_node: str,
    client_node_ip: str,
    layout: Layout,
    labels: Labels = NO_LABELS,
    *,
    zones: tuple[tuple[str, str], ...] = (),
) -> Group:
    """Draw each node as an area with its name. `zones` pairs nodes with the zones to show."""
    zone_labels = _label_zones(dict(zones), client_node, labels, layout)
    node = layout.node
    local_pods = next((box for name, box in nodes if name == client_node), None)
    outline = thread("node", _trace_node_outline(layout, local_pods), is_arrow=False).shapes[0]
    parts: list[Shape] = [replace(outline, fill="card", stroke="line", width=1)]
    y = bottom(node) - _NODE_NAME_FROM_BOTTOM
    name = name_text("node/name", node.x + NODE_NAME_X, y, client_node, labels)
    parts.append(replace(name, weight=600, fill="muted"))
    x = node.x + _NODE_IP_OFFSET + widest(str(name.text), weight=600)
    if client_node in zone_labels:
        if _has_line_beside_name(layout):
            line_x, _ = layout.from_outside[-1]
            x = line_x + TEXT_X
        parts.append(replace(zone_labels[client_node], id="node/zone", x=x, y=y, anchor="start"))
    elif layout.form.name == "page" and x + widest(client_node_ip) <= LONG_LIVED_X:
        parts.append(text("node/ip", x, y, client_node_ip, _NODE_IP_WIDTH, fill="muted"))
    for host, box in nodes:
        if host != client_node:
            parts.append(Rect(f"node/{host}", *box, r=10, fill="card", stroke="line", width=1))
        position = (box.x + NODE_NAME_X, box.y + _NODE_NAME_Y)
        title = name_text(f"node/{host}/name", *position, host, labels)
        caption = title.text or Words("no node", "没有节点")
        parts.append(replace(title, text=caption, weight=600, fill="muted"))
        if host in zone_labels:
            parts.append(replace(zone_labels[host], x=right(box) - INSET, y=title.y))
    return Group("nodes", 0, 0, tuple(parts))


def _has_line_beside_name(layout: Layout) -> bool:
    """Return whether the line from the NodePort passes just right of the node's name."""
    return layout.form.name == "phone" and layout.outside is not None


def _label_zones(
    zones: dict[str, str], client_node: str, labels: Labels, layout: Layout
) -> dict[str, Label]:
    """Return node → the label of its zone, without a position. The client's zone stands out."""
    name_width = max((widest(labels[node], weight=600) for node in zones), default=0)
    room = layout.pods.w - NODE_NAME_X - name_width - _TEXT_GAP - INSET
    if _has_line_beside_name(layout):
        room = min(room, _ZONE_WIDTH_BESIDE_NODE_PORT)
    names = label_names(zones.values(), room, weight=600)
    captions = {zone: name_zone(names[zone]) for zone in zones.values()}
    has_room = all(widest(caption, weight=600) <= room for caption in captions.values())
    zone_labels = {}
    for node, zone in zones.items():
        caption = captions[zone] if has_room else names[zone]
        label = body_right(f"node/{node}/zone", 0, 0, caption, fill="muted", label=name_zone(zone))
        is_near = zone == zones.get(client_node)
        zone_labels[node] = replace(label, fill="text:blue", weight=600) if is_near else label
    return zone_labels


def _trace_node_outline(layout: Layout, local_pods: Box | None) -> list[Point]:
    """Return the corners of the client's node, clockwise from the middle of its left edge. It
    reaches over to its own Pods, if it has any.
    """
    node = layout.node
    start = node.x, node.level
    corners = [(right(node), node.y), (right(node), bottom(node))]
    if local_pods is not None:
        if local_pods.y < node.y and not layout.is_compact:
            upper_x = right(layout.rules) + _UPPER_STEP_AFTER_RULES
        else:
            upper_x = local_pods.x - _UPPER_STEP_BEFORE_PODS
        lower_x = local_pods.x - _LOWER_STEP_BEFORE_PODS
        upper_step = [(upper_x, node.y), (upper_x, local_pods.y)]
        right_side = [(right(local_pods), local_pods.y), (right(local_pods), bottom(local_pods))]
        lower_step = [(lower_x, bottom(local_pods)), (lower_x, bottom(node))]
        corners = upper_step + right_side + lower_step
    return [start, (node.x, node.y), *corners, (node.x, bottom(node)), start]


@lru_cache(maxsize=256)
def draw_pod_box(
    pod: PodFacts,
    served: Served,
    box: Box,
    size: float,
    menu: str | None,
    *,
    labels: Labels = NO_LABELS,
    is_stacked: bool = False,
) -> Group:
    """Draw a Pod with its state and counts. `size` is the size of its name. The counts are spread
    over the right ends of its lines, or with `is_stacked` share a third line.
    """
    name = f"pod/{pod.endpoint}"
    line_count = max(len(served.answered), 2) if box.w < MIN_WIDE_POD_WIDTH else 2
    line_ys = _place_lines(box, 3 if is_stacked else line_count)
    # Where the free space of each line ends. Each count moves this to the left.
    line_ends = [float(box.w - _RIGHT_PADDING)] * len(line_ys)
    title = name_text(f"{name}/name", TEXT_X, line_ys[0], pod.name, labels, size=size, weight=600)
    is_small = is_stacked or text_width(labels[pod.name]) > SHORT_NAME
    # Zeros would only take the room of the problem that explains them.
    is_idle = pod.problem and not any(count for _, count in served.answered)
    counts: list[Shape] = []
    for index, (origin, count) in enumerate(() if is_idle else served.answered):
        line = 2 if is_stacked else index % len(line_ys)
        # The first count is emphasized.
        font_size = 13.0 if index or is_small else size + 2
        weight = 400 if index else 600
        position = line_ends[line], line_ys[line]
        counts.append(
            body_right(f"{name}/{origin}", *position, str(count), size=font_size, weight=weight)
        )
        line_ends[line] -= widest(str(count), font_size, weight=weight) + _MARK_SLOT
        mark_x = line_ends[line] + _MARK_IN_SLOT_X
        counts.append(draw_mark(f"{name}/{origin}/mark", mark_x, line_ys[line], origin))
    # The second line has the state, and the number of long-lived connections.
    state_y = line_ys[1]
    state_end = line_ends[1]
    if _shows_open_count(pod, served, state_end):
        caption = _format_open_count(served)
        weight = 400 if served.answered else 600
        counts.append(body_right(f"{name}/open", state_end, state_y, caption, weight=weight))
        state_end -= widest(caption, weight=600) + _OPEN_COUNT_GAP
    state = _draw_state(name, pod, served.lost, state_y, state_end - _STATE_MARGINS)
    parts = (draw_pod_outline(pod, box), title, state, *counts)
    label = Words(f"pod {pod.name}", f"Pod {pod.name}")
    details = _list_details(pod, served)
    return Group(name, box.x, box.y, parts, layer=3, label=label, details=details, menu=menu)


def draw_pod_outline(pod: PodFacts, box: Box) -> Rect:
    """Draw the edge of a Pod, which is solid only if the Pod is ready."""
    is_ready = pod.state == "ready"
    is_broken = pod.state == "dead" or (is_ready and pod.problem)
    fill = "wash:vermillion" if is_broken else "paper"
    _, stroke = SIGNS["dead" if is_broken else pod.state]
    name = f"pod#{pod.endpoint}"
    return Rect(name, 0, 0, box.w, box.h, r=8, fill=fill, stroke=stroke, dashed=not is_ready)


def _shows_open_count(pod: PodFacts, counts: Served, room: float) -> bool:
    """Return whether the number of long-lived connections is informative, and fits."""
    if counts.long_lived is None:
        return False
    if pod.state == "ready":
        is_informative = counts.long_lived > 0 or pod.is_new or not counts.answered
        return is_informative and room >= _ADDRESS_AND_OPEN_COUNT_WIDTH
    return counts.long_lived > 0 and room >= _OPEN_COUNT_WIDTH + widest(STATES[pod.state])


def _format_open_count(counts: Served) -> str | Words:
    count = counts.long_lived
    return f"↔{count}" if counts.answered else Words(f"{count} open", f"{count} 个连接")


def _place_lines(box: Box, line_count: int) -> list[float]:
    """Return the y of each line of a Pod. Together, the lines are centered in the box."""
    pitch = min(_MAX_LINE_PITCH, box.h / (line_count + 0.2))  # a fifth of a line is padding
    middle_line = (line_count - 1) / 2
    return [box.h / 2 + pitch * (line - middle_line) for line in range(line_count)]


def _draw_state(name: str, pod: PodFacts, lost: int, y: float, room: float) -> Label:
    """Draw the address of a ready Pod, and otherwise what is wrong with it."""
    if pod.problem:
        return text(f"{name}/state", TEXT_X, y, pod.problem, room, fill="text:vermillion")
    if pod.state == "ready":
        address = address_of(pod.endpoint)
        return name_text(
            f"{name}/state", TEXT_X, y, address, label_names([address], room), fill="muted"
        )
    caption = STATES[pod.state]
    if lost:
        losses = Words(f"{lost} lost", f"丢失 {lost}")
        caption = Words(f"{caption.en}, {losses.en}", f"{caption.zh}，{losses.zh}")
        caption = caption if widest(caption, weight=600) <= room else losses
    _, role = SIGNS[pod.state]
    ink = "text:vermillion" if role == "vermillion" else "ink"
    weight = 600 if widest(caption, weight=600) <= room else 400
    return text(f"{name}/state", TEXT_X, y, caption, room, fill=ink, weight=weight)


def _list_details(pod: PodFacts, counts: Served) -> tuple[Detail, ...]:
    state = pod.problem or STATES[pod.state]
    details: list[Detail] = [
        (Words("endpoint", "端点"), pod.endpoint),
        (Words("node", "节点"), pod.node or "–"),
        (Words("state", "状态"), state),
    ]
    details += [(ORIGIN_LABELS[origin], str(count)) for origin, count in counts.answered]
    if counts.lost:
        details.append((Words("lost", "丢失"), str(counts.lost)))
    if counts.long_lived:
        details.append((Words("long-lived", "长连接"), str(counts.long_lived)))
    return tuple(details)


@lru_cache(maxsize=64)
def draw_rest_box(
    count: int, served: Served, box: Box, *, are_gone: bool = False, has_details: bool = True
) -> Group:
    """Draw one row for all Pods that have no room, with the sum of their counts."""
    parts: list[Shape] = [Rect("pod#more", 0, 0, box.w, box.h, r=8, fill="paper", stroke="grey")]
    end = box.w - _RIGHT_PADDING
    y = box.h / 2
    # A narrow column has room for one sum; the details have the others.
    max_sums = 2 if box.w >= MIN_WIDE_POD_WIDTH else 1
    sums = served.answered[:max_sums]
    if served.lost and are_gone:
        lost = Words(f"{served.lost} lost", f"丢失 {served.lost}")
        parts.append(body_right("pod/more/state", end, y, lost, fill="text:bad"))
        end -= widest(lost) + _TEXT_GAP
        sums = ()
    elif served.long_lived is not None and not sums:
        parts.append(body_right("pod/more/open", end, y, _format_open_count(served)))
        end -= widest(_format_open_count(served)) + _TEXT_GAP
    for origin, number in reversed(sums):
        parts.append(body_right(f"pod/more/{origin}", end, y, str(number)))
        end -= widest(str(number)) + _NARROW_MARK_SLOT
        parts.append(draw_mark(f"pod/more/{origin}/mark", end + _MARK_IN_SLOT_X, y, origin))
    caption: str | Words = Words(f"+{count} more", f"另 {count} 个")
    if are_gone:
        caption = Words(f"+{count} gone", f"{count} 个已消失")
    caption = caption if widest(caption) <= end - TEXT_X else f"+{count}"
    parts.append(text("pod/more/name", TEXT_X, y, caption, end - TEXT_X))
    answered = [(ORIGIN_LABELS[origin], str(number)) for origin, number in served.answered]
    details = (*answered, (Words("lost", "丢失"), str(served.lost))) if has_details else ()
    label = Words(plural(count, "more Pod"), f"另外 {count} 个 Pod")
    return Group("pod/more", box.x, box.y, tuple(parts), layer=3, label=label, details=details)


@lru_cache(maxsize=8)
def draw_no_pods(layout: Layout) -> Group:
    """Draw the empty place of the Pods."""
    width = layout.pods.w - 2 * INSET
    parts = (
        Rect(
            "pods/none/box",
            0,
            -EMPTY_HEIGHT // 2,
            width,
            EMPTY_HEIGHT,
            r=8,
            stroke="grey",
            dashed=True,
        ),
        Label("pods/none/text", width / 2, 0, Words("no Pods", "没有 Pod"), fill="muted"),
    )
    return Group("pods/none", layout.pods.x + INSET, layout.rules.level, parts)

"""The left part of the picture of a Service: the clients, and the rules on the client's node.

A *mark* is the small symbol for a connection's origin, and a *chip* the small box of another node.
The `inside` rules serve the ClusterIP, and the `outside` rules the NodePort. A count `sent` is None
if the picture counts no connections from that client. `Box.level` is the y of a box's center.
"""

from collections.abc import Iterator
from functools import lru_cache
from typing import Literal, NamedTuple

from k8sedu.kube.proxy.packet import socket_text
from k8sedu.kube.proxy.views.service.labels import (
    LONG_LIVED_X,
    SHORT_NAME,
    draw_mark,
    name_text,
    text,
)
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY, Layout, bottom
from k8sedu.kube.proxy.views.service.moment import (
    Origin,
    OtherNode,
    Rules,
    ServiceFacts,
    has_local_node_port,
)
from k8sedu.kube.proxy.views.service.words import (
    FAILED,
    LOST,
    MODE_WORDS,
    OUTCOMES,
    choice_words,
    count_failures,
    is_even,
    rule_details,
)
from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.layout.signs import arrowhead, draw_step_number, thread
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_right, bold_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, widest

STALE = Words("stale", "已过时")
SHARES_HEADING = Words("share of connections", "分到的连接比例")
"""Without it, 1/3 would read as a rule's probability, which iptables sets to 1/3, 1/2 and 1."""
MIN_CHIP_WIDTH = 172.0
"""The least width of another node in the row below the client's node."""

CHIP_GAP = 6
CHIP_NAME_X = 24
SIGN_X = 13
"""The center of the icon at the start of a rule or of another node."""
TALL_CLIENT = 60
"""The least height of a client Pod with three lines of text."""
LOW_CLIENT_COUNTS_Y = 30
TALL_CLIENT_COUNTS_Y = 59
STEP_RISE = 38
INBOUND_TEXT_WIDTH = 134
"""The room for text along the line from the client Pod to the rules."""
NODE_PORT_WIDTH = 122
RULE_PADDING = 6
SHARE_WIDTH = 60
LONG_DESTINATION = 18
"""A rule's destination with more characters is written without "to"."""

# Below, an x or y is relative to the box or point that the shape belongs to.
# The clients and their counts.
_NAME_X = 9
_MARK_TO_TEXT = 10
_COUNT_GAP = 6
_RIGHT_PADDING = 7
_LOW_NAME_Y = 12
_LOW_MARK_X = 14
_LOW_RIGHT_PADDING = 5
_TALL_TEXT_MARGINS = 6
_TALL_NAME_Y = 18
_TALL_NAME_WITHOUT_COUNTS_Y = 28
_TALL_LINE_PITCH = 19
_TALL_MIDDLE_LINE_Y = 38
_TALL_MARK_X = 12
_OUTSIDE_MARK_X = 122
_OUTSIDE_MARK_WITH_LOSSES_X = 76
_OUTSIDE_COUNT_GAP = 10
# Notes and numbered steps along the lines.
_NOTE_INDENT = 10
_LONG_LIVED_WIDTH = 300
_LONG_LIVED_FROM_BOTTOM = 12
_PHONE_LONG_LIVED_X = 86
_SLIDE_LONG_LIVED_Y = 30
_LOOKUP_ARROW_X = 22
_PHONE_LOOKUP_ARROW_X = 12
_STEP_NUMBER_X = 18
_CONNECT_OFFSET = (20, -STEP_RISE)
_PHONE_CONNECT_OFFSET = (24, 16)
_ADDRESS_Y = 20
_ADDRESS_WIDTH = 136
_DOT_NOTE_Y = 21
_DOT_NOTE_PITCH = 16
# The NodePort, which straddles the node's lower edge.
_NODE_PORT_RISE = 8
_NODE_PORT_HEIGHT = 19
_PHONE_NODE_PORT_DROP = 4
_NODE_ADDRESS_RISE = 15
_NODE_ADDRESS_WIDTH = 148
# The rules.
_RULES_TITLE_X = 10
_RULES_TITLE_Y = 14
_RULES_NOTE_FROM_RIGHT = 8
_RULES_STEP_Y = 35
_NO_RULES_BELOW_CENTER = 16
_TEXT_GAP = 4
_STUB_LENGTH = 8
_MIN_SHARE_WIDTH = 18
_SHARE_MARGINS = 9
_MIN_HEIGHT_FOR_LARGE_TEXT = 20
_MARK_WIDTH = 14


class RuleRow(NamedTuple):
    """One rule, or with the key `FOLDED_KEY` all rules that have no room."""

    key: str
    box: Box
    pod: str
    is_stale: bool
    size: int = 1
    """The number of the ClusterIP's endpoints that this row stands for."""
    outside: int = 0
    """How many of its endpoints the NodePort uses."""
    note: str | Words = ""
    """What it shows instead of its share."""


@lru_cache(maxsize=64)
def draw_client_box(
    name: str, command: str, sent: int | None, lost: int, box: Box, *, word: Words = LOST
) -> Group:
    """Draw the client Pod, and how many connections it has opened and lost. Until it loses one,
    its command replaces that count.
    """
    title = name or Words("client Pod", "客户端 Pod")
    if box.h < TALL_CLIENT:
        contents = _draw_low_client(title, sent, lost, box.w, word)
    else:
        contents = _draw_tall_client(title, command, sent, lost, box.w, word=word)
    return Group("client", box.x, box.y, (_draw_outline("client", box), *contents), layer=3)


def _draw_low_client(
    title: str | Words, sent: int | None, lost: int, width: float, word: Words
) -> Iterator[Shape]:
    yield text("client/name", _NAME_X, _LOW_NAME_Y, title, width - 2 * _NAME_X, weight=600)
    loss_width = _measure_lost_count(count_failures(lost, word)) + _COUNT_GAP if lost else 0
    yield from _draw_sent_count(
        "client", _LOW_MARK_X, LOW_CLIENT_COUNTS_Y, sent, width - loss_width
    )
    if lost:
        lost_x = width - _LOW_RIGHT_PADDING
        yield _draw_lost_count(
            "client/lost", lost_x, LOW_CLIENT_COUNTS_Y, count_failures(lost, word), "end"
        )


def _draw_tall_client(
    title: str | Words, command: str, sent: int | None, lost: int, width: float, *, word: Words
) -> Iterator[Shape]:
    middle = width / 2
    room = width - _TALL_TEXT_MARGINS
    name_y = _TALL_NAME_WITHOUT_COUNTS_Y if sent is None else _TALL_NAME_Y
    yield text("client/name", middle, name_y, title, room, anchor="middle", weight=600)
    sent_y = _TALL_MIDDLE_LINE_Y if lost else TALL_CLIENT_COUNTS_Y
    yield from _draw_sent_count("client", _TALL_MARK_X, sent_y, sent, width)
    if lost:
        lost_x = _TALL_MARK_X + _MARK_TO_TEXT
        yield _draw_lost_count(
            "client/lost", lost_x, TALL_CLIENT_COUNTS_Y, count_failures(lost, word), "start"
        )
    else:
        y = name_y + _TALL_LINE_PITCH
        yield text("client/command", middle, y, command, room, anchor="middle", fill="muted")


@lru_cache(maxsize=64)
def draw_long_lived_note(pod: str, layout: Layout, count: int = 1) -> Label:
    """Say how many long-lived connections the client has open. Its first one ends at `pod`."""
    caption: str | Words = Words(
        f"↔ {plural(count, 'long-lived connection')}", f"↔ {count} 个长连接"
    )
    client = layout.client
    position = LONG_LIVED_X, bottom(layout.node) - _LONG_LIVED_FROM_BOTTOM
    if layout.outside is not None or layout.form.name != "page":
        caption = Words(f"↔ {count} long-lived", f"↔ {count} 个长连接")
    if layout.form.name == "phone":
        position = client.x + _PHONE_LONG_LIVED_X, client.y + _LOW_NAME_Y
        caption = f"↔ {count}"
    if layout.form.name == "slide":
        position = client.x + client.w + _NOTE_INDENT, client.level + _SLIDE_LONG_LIVED_Y
    state = Words(f"leads to {pod}", f"连到 {pod}") if pod else Words("is broken", "已中断")
    tooltip = Words(
        f"Rules choose a Pod only for new connections. This client’s first one {state.en}.",
        f"规则只为新连接选择 Pod。这个客户端的第一个长连接{state.zh}。",
    )
    return text(
        "client/open", *position, caption, _LONG_LIVED_WIDTH, fill="muted", layer=4, label=tooltip
    )


def _draw_lost_count(
    name: str, x: float, y: float, caption: Words, anchor: Literal["start", "end"]
) -> Label:
    return Label(name, x, y, caption, anchor=anchor, weight=600, fill="text:bad")


def _measure_lost_count(caption: Words) -> float:
    return widest(caption, weight=600)


def _draw_outline(name: str, box: Box) -> Rect:
    return Rect(f"{name}/box", 0, 0, box.w, box.h, r=8, fill="paper", stroke="ink", width=1.3)


def _draw_sent_count(
    origin: Origin, x: float, y: float, sent: int | None, end: float
) -> Iterator[Shape]:
    if sent is not None:
        yield draw_mark(f"{origin}/mark", x, y, origin)
        room = end - x - (_MARK_TO_TEXT + 1)
        yield body_text(f"{origin}/sent", x + _MARK_TO_TEXT, y, _format_sent_count(sent, room))


def _format_sent_count(sent: int, room: float) -> str | Words:
    caption = Words(f"{sent} sent", f"已发 {sent}")
    return caption if widest(caption) <= room else str(sent)


@lru_cache(maxsize=64)
def draw_outside_box(sent: int | None, lost: int, box: Box, word: Words = LOST) -> Group:
    """Draw the client outside the cluster, and how many connections it has opened and lost."""
    title = Words("outside", "集群外") if lost else Words("outside client", "集群外的客户端")
    loss_width = _measure_lost_count(count_failures(lost, word)) + _OUTSIDE_COUNT_GAP if lost else 0
    mark_x = _OUTSIDE_MARK_WITH_LOSSES_X if lost else _OUTSIDE_MARK_X
    y = box.h / 2
    parts = [
        _draw_outline("outside", box),
        bold_text("outside/name", _NAME_X, y, title),
        *_draw_sent_count("outside", mark_x, y, sent, box.w - loss_width),
    ]
    if lost:
        parts.append(
            _draw_lost_count(
                "outside/lost", box.w - _RIGHT_PADDING, y, count_failures(lost, word), "end"
            )
        )
    return Group("outside", box.x, box.y, tuple(parts), layer=3)


@lru_cache(maxsize=64)
def draw_signposts(service: ServiceFacts, node_ip: str, layout: Layout) -> Group:
    """Draw the first two steps of a connection, and the NodePort."""
    parts = [*_draw_lookup(layout), *_draw_connect_step(service, layout)]
    if layout.outside is not None:
        parts += _draw_node_port(service, node_ip, layout)
    return Group("signposts", 0, 0, tuple(parts), layer=4)


def _draw_lookup(layout: Layout) -> Iterator[Shape]:
    if layout.dns is None:
        return
    is_phone = layout.form.name == "phone"
    x = layout.client.x + (_PHONE_LOOKUP_ARROW_X if is_phone else _LOOKUP_ARROW_X)
    client_end = (x, layout.client.y)
    dns_end = (x, bottom(layout.dns) + 1)
    yield thread("step/1/arrow", (client_end, dns_end), role="muted", width=1.4)
    yield arrowhead("step/1/back", dns_end, client_end, size=6.5, role="muted")
    y = (layout.node.y + layout.client.y) / 2
    caption = Words("look up the name", "查询域名")
    if layout.form.name == "slide":  # it does not number its steps
        yield text("step/1/text", x + _NOTE_INDENT, y, caption, layout.dns.w, fill="muted")
    else:
        yield draw_step_number("step/1", (x + _STEP_NUMBER_X, y), 1, caption)


def _draw_connect_step(service: ServiceFacts, layout: Layout) -> Iterator[Shape]:
    (x, y), _ = layout.inbound
    caption = Words("to the ClusterIP", "连接集群 IP")
    address = socket_text(service.cluster_ip, service.port)
    if not service.cluster_ip:
        caption = Words("connect directly", "直接连接")
        address = ""
    dx, dy = _PHONE_CONNECT_OFFSET if layout.form.name == "phone" else _CONNECT_OFFSET
    number_x = x + dx
    step_y = y + dy
    if layout.form.name == "slide":
        yield text(
            "step/2/text", x + _NOTE_INDENT, step_y, caption, INBOUND_TEXT_WIDTH, fill="muted"
        )
    else:
        yield draw_step_number("step/2", (number_x, step_y), 2 if layout.dns else 1, caption)
    if address:
        size = 16 if layout.form.name == "slide" else 13
        left = number_x - _NOTE_INDENT
        yield text("step/2/address", left, step_y + _ADDRESS_Y, address, _ADDRESS_WIDTH, size=size)


def _draw_node_port(service: ServiceFacts, node_ip: str, layout: Layout) -> Iterator[Shape]:
    (start, y), (x, _), _ = layout.from_outside
    # On a phone, the box stays below the node's name.
    edge = bottom(layout.node) + (_PHONE_NODE_PORT_DROP if layout.form.name == "phone" else 0)
    caption = f"NodePort {service.node_port}"
    area = Box(x - NODE_PORT_WIDTH // 2, edge - _NODE_PORT_RISE, NODE_PORT_WIDTH, _NODE_PORT_HEIGHT)
    yield Rect("nodeport/box", *area, r=5, fill="tint:purple", stroke="purple")
    yield Label("nodeport", x, area.level, caption, weight=600)
    if layout.form.name == "page":
        address = socket_text(node_ip, service.node_port)
        position = (start + _NAME_X, y - _NODE_ADDRESS_RISE)
        yield text("nodeport/address", *position, address, _NODE_ADDRESS_WIDTH, fill="text:purple")


@lru_cache(maxsize=8)
def draw_dot_note(layout: Layout) -> Group:
    """Say what a dot is, below the line from the client Pod."""
    (x, y), _ = layout.inbound
    lines = (Words("each dot is one", "每个圆点是"), Words("connection", "一个连接"))
    labels = []
    for row, line in enumerate(lines):
        position = (x + _NOTE_INDENT, y + _DOT_NOTE_Y + _DOT_NOTE_PITCH * row)
        labels.append(text(f"dots/{row}", *position, line, INBOUND_TEXT_WIDTH, fill="muted"))
    return Group("dots", 0, 0, tuple(labels), layer=1)


@lru_cache(maxsize=64)
def draw_rules_box(
    rules: Rules,
    service: ServiceFacts,
    refused: tuple[tuple[str, int], ...],
    layout: Layout,
    shares_heading: Box | None = None,
) -> Group:
    """Draw the box of the rules. `refused` counts the connections that ended in it, by outcome."""
    box = layout.rules
    parts: list[Shape] = [_draw_outline("rules", box)]
    note: str | Words = STALE if rules.is_stale else ""
    if refused:
        total = sum(count for _, count in refused)
        first_outcome, _ = refused[0]
        outcome = OUTCOMES[first_outcome] if len(refused) == 1 else FAILED
        note = Words(f"{total} {outcome.en}", f"{total} 个{outcome.zh}")
    title = MODE_WORDS[rules.mode].box
    note_x = box.w - _RULES_NOTE_FROM_RIGHT
    note_width = widest(note, weight=600) + _TEXT_GAP if note else 0
    room = note_x - _RULES_TITLE_X - note_width
    if widest(title, weight=600) > room:
        title = Words("list", "列表") if rules.mode == "userspace" else Words("rules", "规则")
    parts.append(text("rules/title", _RULES_TITLE_X, _RULES_TITLE_Y, title, room, weight=600))
    if note:
        parts.append(bold_right("rules/note", note_x, _RULES_TITLE_Y, note, fill="text:bad"))
    if layout.form.name != "slide":
        step_text = choice_words(rules, service)
        number = 3 if layout.dns else 2
        parts.append(draw_step_number("step/3", (_STEP_NUMBER_X, _RULES_STEP_Y), number, step_text))
    if shares_heading is not None:
        x = shares_heading.x - box.x + RULE_PADDING
        y = shares_heading.level - box.y - 1
        parts.append(muted_text("rules/shares", x, y, SHARES_HEADING))
    if not rules.endpoints:
        caption = Words("no endpoint", "没有端点")
        y = box.h / 2 + _NO_RULES_BELOW_CENTER
        parts.append(Label("rules/none", box.w / 2, y, caption, fill="text:bad"))
    return Group("rules", box.x, box.y, tuple(parts), layer=3)


@lru_cache(maxsize=256)
def draw_rule_row(
    row: RuleRow,
    rules: Rules,
    service: ServiceFacts,
    form: str,
    menu: str | None,
    *,
    labels: Labels = NO_LABELS,
    has_details: bool = True,
) -> Group:
    """Draw a rule: the share of connections that it gets, and where it sends them."""
    name = f"rule/{row.key}"
    box = row.box
    is_outside_only = row.key != FOLDED_KEY and row.key not in rules.inside
    role = "purple" if is_outside_only else "orange"
    fill = "tint:vermillion" if row.is_stale else f"tint:{role}"
    stroke = "vermillion" if row.is_stale else role
    parts: list[Shape] = [Rect(f"rule#{row.key}", 0, 0, box.w, box.h, r=5, fill=fill)]
    y = box.h / 2
    parts.append(Line(f"{name}/out", box.w, y, box.w + _STUB_LENGTH, y, stroke=stroke, width=3))
    font_size = 15 if form == "slide" and box.h >= _MIN_HEIGHT_FOR_LARGE_TEXT else 13
    share = row.note or share_of(row, rules, service)
    if row.is_stale:
        parts.append(Icon(f"{name}/stale", SIGN_X, y, "cross", size=14, fill="text:vermillion"))
    elif is_outside_only:
        parts.append(draw_mark(f"{name}/outside", SIGN_X, y, "outside"))
    elif share:
        parts.append(
            text(f"{name}/share", RULE_PADDING, y, share, SHARE_WIDTH, size=font_size, weight=600)
        )
    # `left` follows the end of what has been drawn; the destination gets the remaining room.
    left = _SHARE_MARGINS + max(widest(share, font_size, weight=600), _MIN_SHARE_WIDTH)
    is_node_port_local = has_local_node_port(rules, service)
    if is_node_port_local and row.outside and not (row.is_stale or is_outside_only):
        parts.append(draw_mark(f"{name}/outside", left + RULE_PADDING, y, "outside", r=4.5))
        left += _MARK_TO_TEXT
        # The NodePort chooses among its own endpoints, so it has a share of its own.
        outside_rules = rules._replace(inside=rules.outside)
        outside_share = share_of(row._replace(size=row.outside), outside_rules, service)
        if outside_share and form != "phone":
            x = left + _TEXT_GAP
            parts.append(
                text(f"{name}/outside/share", x, y, outside_share, SHARE_WIDTH, weight=600)
            )
            left += widest(outside_share, weight=600) + RULE_PADDING
    destination = _label_destination(row, form, labels, is_brief=is_node_port_local)
    room = box.w - RULE_PADDING - left
    if isinstance(destination, str) and widest(destination) > room:
        # Abbreviate all endpoints together, so that their labels stay distinct.
        destination = label_names(rules.endpoints, room)[row.key]
    font_size = font_size if widest(destination, font_size) <= room else 13
    parts.append(
        text(f"{name}/to", box.w - RULE_PADDING, y, destination, room, anchor="end", size=font_size)
    )
    if row.key == FOLDED_KEY:
        return Group(name, box.x, box.y, tuple(parts), layer=4)
    label = Words(f"rule for {row.pod}", f"通向 {row.pod} 的规则")
    details = rule_details(row.key, rules, service) if has_details else ()
    return Group(name, box.x, box.y, tuple(parts), layer=4, label=label, details=details, menu=menu)


def share_of(row: RuleRow, rules: Rules, service: ServiceFacts) -> str | Words:
    """Return a rule's share of new connections; empty if the shares are not even."""
    if not is_even(rules, service) or not row.size:
        return ""
    total = len(rules.inside)
    return Words("all", "全部") if row.size == total else f"{row.size}/{total}"


def _label_destination(row: RuleRow, form: str, labels: Labels, *, is_brief: bool) -> str | Words:
    if row.key == FOLDED_KEY:
        return Words("the rest" if is_brief else "to other Pods", "到其余 Pod")
    destination = labels[row.pod if form == "slide" else row.key]
    if is_brief or form == "phone" or len(destination) > LONG_DESTINATION:
        return destination
    return Words(f"to {destination}", f"到 {destination}")


@lru_cache(maxsize=64)
def choose_other_nodes(
    nodes: tuple[OtherNode, ...], acting: str, box: Box, labels: Labels
) -> tuple[OtherNode, ...]:
    """Return the nodes that get a box of their own."""
    longest = max(widest(labels[node.name]) for node in nodes)
    # Chips grow with long names. `BOLD` is the factor by which bold text is wider.
    pitch = MIN_CHIP_WIDTH + CHIP_GAP + BOLD * max(longest - SHORT_NAME, 0)
    capacity = int((box.w + CHIP_GAP) // pitch)
    if len(nodes) <= capacity:
        return nodes
    by_priority = sorted(
        nodes, key=lambda node: (node.name != acting, not node.problem, not node.is_stale)
    )
    # One box is reserved for the summary of the remaining nodes.
    return tuple(node for node in nodes if node in by_priority[: capacity - 1])


@lru_cache(maxsize=64)
def draw_other_nodes(
    nodes: tuple[OtherNode, ...],
    acting: str,
    box: Box,
    labels: Labels = NO_LABELS,
    word: Words = LOST,
) -> Group:
    """Draw whether the rules of the other nodes are stale, and what their clients have lost."""
    visible = list(choose_other_nodes(nodes, acting, box, labels))
    if folded_nodes := [node for node in nodes if node not in visible]:
        is_stale = any(node.is_stale for node in folded_nodes)
        sent = (
            None if folded_nodes[0].sent is None else sum(node.sent or 0 for node in folded_nodes)
        )
        lost = sum(node.lost for node in folded_nodes)
        visible.append(OtherNode(f"+{len(folded_nodes)}", is_stale, sent, lost))
    width = (box.w + CHIP_GAP) / len(visible) - CHIP_GAP
    chips = (
        _draw_other_node(
            node, Box((width + CHIP_GAP) * column, 0, width, box.h), acting, labels, word
        )
        for column, node in enumerate(visible)
    )
    return Group("others", box.x, box.y, tuple(chips), layer=3)


def _draw_other_node(node: OtherNode, box: Box, acting: str, labels: Labels, word: Words) -> Group:
    is_summary = node.name.startswith("+")  # the summary of several nodes has a name such as "+3"
    name = "others/more" if is_summary else f"others/{node.name}"
    title: str | Words = node.name
    if is_summary and (box.w > 1.25 * MIN_CHIP_WIDTH or not node.lost):
        title = Words(f"{node.name} nodes", f"另 {node.name[1:]} 个节点")
    is_failing = node.is_stale or node.problem
    icon, role = ("cross", "vermillion") if is_failing else ("check", "green")
    state = Words("stale rules", "规则已过时") if node.is_stale else Words("in sync", "已同步")
    state = node.problem or state
    edge = {"stroke": "orange", "width": 3.0} if node.name == acting else {"stroke": "line"}
    fill = "wash:vermillion" if is_failing else "card"
    label = bold_text(f"{name}/name", CHIP_NAME_X, box.level, title)
    if not is_summary:
        label = name_text(label.id, CHIP_NAME_X, box.level, node.name, labels, weight=600)
    assert isinstance(label.text, str | Words), "a name is not a countdown"
    x = CHIP_NAME_X + _TEXT_GAP + widest(label.text, weight=600)
    parts: list[Shape] = [Rect(f"{name}/box", 0, 0, box.w, box.h, r=8, fill=fill, **edge)]
    # Beside losses, a check mark for the rules would seem to approve of them.
    if is_failing or not node.lost:
        parts.append(Icon(f"{name}/sign", SIGN_X, box.level, icon, size=14, fill=role))
    parts.append(label)
    parts += _draw_tally(name, node, state, Box(x, 0, box.w - _RIGHT_PADDING - x, box.h), word)
    details = (
        (Words("rules", "规则"), state),
        (Words("connections from its client", "其客户端发起的连接"), str(node.sent or 0)),
        (word, str(node.lost)),
    )
    return Group(name, box.x, 0, tuple(parts), label=title, details=details)


def _draw_tally(name: str, node: OtherNode, state: Words, box: Box, word: Words) -> Iterator[Shape]:
    """Yield from right to left what a node's client has lost and sent, and the state of its rules
    if that has room; a cross before the node's name also marks stale rules.
    """
    end = box.x + box.w
    if node.lost:
        yield _draw_lost_count(
            f"{name}/lost", end, box.level, count_failures(node.lost, word), "end"
        )
        end -= _measure_lost_count(count_failures(node.lost, word)) + _COUNT_GAP
    brief = STALE if node.is_stale and not node.problem else state
    stale_width = widest(STALE) if node.is_stale else 0
    sent = _format_sent_count(
        node.sent or 0, end - box.x - stale_width - (_MARK_WIDTH + _COUNT_GAP)
    )
    if node.sent is not None and widest(sent) + _MARK_WIDTH <= end - box.x:
        yield body_right(f"{name}/sent", end, box.level, sent)
        mark_slot = _MARK_WIDTH + _TEXT_GAP
        end -= widest(sent) + mark_slot
        yield draw_mark(f"{name}/mark", end + mark_slot / 2, box.level, "others")
    caption = next((option for option in (state, brief) if widest(option) <= end - box.x), None)
    if caption is not None:
        yield muted_text(f"{name}/state", box.x + 2, box.level, caption)

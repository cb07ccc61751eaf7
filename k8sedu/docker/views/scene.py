"""One instant of a Docker host: the outside client, the port table, the bridge, the containers, and
a packet in transit.

The path of a packet from outside goes from left to right: the client, the host's network card, the
table that changes its destination, the bridge, a container. A thin line connects each row of the
table with its container, so that you see how complex the table becomes. The contents of the packet
are below, and a rewritten address is marked.

A container's *place* is the number of its slot, which sets its position and color. But
`packet.place` names the hop at which a packet is, and `packet.way` its hops so far. A *role* is a
color of the theme. The center of a box is at (`middle`, `level`).

Left out: more than 12 containers and 9 rows; the others are only counted.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, muted_right
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.panels import LETTERS_ACROSS, Panel, moved, pinned
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Line, Path, Rect, Shape, Token
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.scenes.theme import VERSION_COLORS
from k8sedu.trace import Frozen, Step

WIDTH = 904.0
HEIGHT = 464.0
FONT_SIZE = 14.0
ROWS = 9
CONTAINERS = 12
"""The maximum numbers of table rows and of containers that are drawn."""
ROLES = (*VERSION_COLORS, "green")
"""The colors of running containers, so none of them may mean waiting or failing."""

CLIENT = Box(4, 132, 126, 96)
HOST = Box(150, 2, 746, 394)
CARD = Box(158, 146, 104, 68)
TABLE = Box(274, 56, 238, 226)
MASQUERADE = Box(274, 290, 238, 44)
PROXY = Box(274, 342, 238, 44)
BRIDGE = Box(538, 56, 66, 330)
NAME_ROOM = 88.0
CONTAINER_AREA = Box(638, 56, 248, 330)
PACKET = Box(8, 404, 888, 58)
ROW_HEIGHT = 22.0
ADDRESS_WIDTH = 184.0
_COLUMN_GAP = 10
_ROW_GAP = 8
"""The gaps between the boxes of containers."""
_ADDRESS_LINE_Y = 19
_RULE_LINE_Y = 44
"""The two lines of text in the packet's box, measured from its top."""


def host_scene(
    frame: Frozen,
    places: Mapping[str, int],
    lines: Mapping[str, int],
    *,
    caption: str | Words = "",
    packet: str | None = None,
    labels: Labels = NO_LABELS,
) -> Scene:
    """Return the scene for one instant.

    Args:
        frame: a frame from a run of `k8sedu.docker.sim`.
        places: container → its position, which it keeps until it is removed.
        lines: row → its line in the table, which stays the same while the row exists.
        caption: the caption of the step.
        packet: number of the packet in this step.
        labels: the labels of the run's containers; by default, those of this frame.
    """
    labels = labels or label_names(frame.containers, NAME_ROOM, FONT_SIZE, weight=600)
    boxes = container_boxes(places)
    packet_state = frame.packets.get(packet) if packet else None
    shapes = [
        *_draw_fixed_parts(frame, packet_state),
        *_draw_table(frame, lines, places, boxes, packet_state),
    ]
    for name, box in boxes.items():
        if name in frame.containers:
            shapes += _draw_container(name, frame, box, places, packet_state, label=labels[name])
    shapes += _draw_overflow_count(frame, boxes)
    shapes += _draw_trail(packet_state, boxes)
    shapes += _draw_packet(packet_state, boxes, packet)
    return Scene(
        shapes=tuple(shapes),
        caption=caption,
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
        panels=PANELS,
    )


def container_boxes(places: Mapping[str, int]) -> dict[str, Box]:
    """Arrange the boxes of the containers: up to four in one column, and more in two columns of up
    to six.
    """
    visible = {name: slot for name, slot in places.items() if slot < CONTAINERS}
    count = max(visible.values(), default=0) + 1
    columns = 1 if count <= 4 else 2
    per_column = 4 if count <= 4 else 6
    w = (CONTAINER_AREA.w - _COLUMN_GAP * (columns - 1)) / columns
    h = (CONTAINER_AREA.h - _ROW_GAP * (per_column - 1)) / per_column
    boxes = {}
    for name, slot in visible.items():
        column, row = divmod(slot, per_column)
        boxes[name] = Box(
            CONTAINER_AREA.x + (w + _COLUMN_GAP) * column,
            CONTAINER_AREA.y + (h + _ROW_GAP) * row,
            w,
            h,
        )
    return boxes


def label_containers(steps: Sequence[Step]) -> Labels:
    """Return the labels of a run's containers, including those that Docker has refused."""
    names = {name for step in steps for name in step.expect_frame().containers}
    names.update(step.actor for step in steps if step.kind == "conflict")
    return label_names(names, NAME_ROOM, FONT_SIZE, weight=600)


def role_of(place: int) -> str:
    """Return the color role of a container."""
    return ROLES[place % len(ROLES)]


def row_key(row: Frozen) -> str:
    """Return the identity of a table row: port, protocol, address."""
    return f"{row.host_port}/{row.protocol}/{row.address}"


# -- the fixed parts -------------------------------------------------------------------------------


def _draw_fixed_parts(frame: Frozen, packet: Frozen | None) -> Iterator[Shape]:
    """Yield the fixed parts: client, host, network card, bridge, and boxes for the two special
    paths.
    """
    packet_place = packet.place if packet else ""
    yield from _draw_client(is_here=packet_place in {"outside", "network"})
    title = Words(f"host {frame.host.address}", f"宿主机 {frame.host.address}")
    yield from named_box(
        Rect("host", *HOST, r=12, stroke="muted", dashed=not frame.up),
        TextRow("name", title, 15, left=12, weight=600),
        size=FONT_SIZE,
    )
    yield from _draw_labeled_box(
        "card", CARD, "eth0", frame.host.address, is_here=packet_place in {"eth0", "INPUT"}
    )
    yield from _draw_bridge(frame.host.bridge, is_here=packet_place == "docker0")
    masquerade_text = Words("outgoing: masquerade", "地址伪装，用于外出的数据包")
    yield from _draw_strip(
        "masquerade",
        MASQUERADE,
        "POSTROUTING",
        masquerade_text,
        is_here=packet_place == "POSTROUTING",
    )
    proxy_text = Words("forwarded by docker-proxy", "由 docker-proxy 转发")
    programs = Words("programs on the host", "宿主机上的程序")
    is_here = packet_place in {"docker-proxy", "process"}
    yield from _draw_strip("proxy", PROXY, programs, proxy_text, is_here=is_here)


def _draw_client(*, is_here: bool) -> Iterator[Shape]:
    x = CLIENT.middle
    y = CLIENT.level
    outline = Rect(
        "client", *CLIENT, r=8, fill="card", stroke="ink" if is_here else "line", layer=1
    )
    title = TextRow("name", Words("outside", "外部"), CLIENT.h / 2 + 14, weight=600)
    examples = Words("clients, internet", "客户端、互联网")
    subtitle = TextRow("more", examples, CLIENT.h / 2 + 32, fill="muted")
    yield from named_box(outline, title, subtitle, size=FONT_SIZE)
    yield Icon("client/icon", x, y - 20, "person", size=26, fill="muted", layer=2)
    yield Line("wire", CLIENT.x + CLIENT.w, y, CARD.x, y, width=2)


def _draw_bridge(address: str, *, is_here: bool) -> Iterator[Shape]:
    stroke, width = ("ink", 2.5) if is_here else ("grey", 1.5)
    outline = Rect("bridge", *BRIDGE, r=8, fill="tint:grey", stroke=stroke, width=width)
    title = TextRow("name", Words("bridge docker0", "网桥 docker0"), -28, weight=600)
    subtitle = TextRow("address", address, -11, fill="muted")
    return named_box(outline, title, subtitle, size=FONT_SIZE)


def _draw_labeled_box(
    name: str, box: Box, title: str, text: str, *, is_here: bool
) -> Iterator[Shape]:
    title_row = TextRow("title", title, box.h / 2 - 10, weight=600)
    text_row = TextRow("text", fit(text, box.w - 4, FONT_SIZE), box.h / 2 + 10, fill="muted")
    return named_box(_draw_outline(name, box, is_here=is_here), title_row, text_row, size=FONT_SIZE)


def _draw_outline(name: str, box: Box, *, is_here: bool) -> Rect:
    """Return the outline of a place. It is thick if the packet is there."""
    stroke, width = ("ink", 2.5) if is_here else ("line", 1.5)
    return Rect(name, *box, r=8, fill="card", stroke=stroke, width=width, layer=1)


def _draw_strip(
    name: str, box: Box, title: str | Words, text: Words, *, is_here: bool
) -> Iterator[Shape]:
    return named_box(
        _draw_outline(name, box, is_here=is_here),
        TextRow("title", title, 14, weight=600),
        TextRow("text", fit(text, box.w - 12, FONT_SIZE), box.h - 13, fill="muted"),
        size=FONT_SIZE,
    )


# -- the table -------------------------------------------------------------------------------------


def _draw_table(
    frame: Frozen,
    lines: Mapping[str, int],
    places: Mapping[str, int],
    boxes: Mapping[str, Box],
    packet: Frozen | None,
) -> Iterator[Shape]:
    """Yield the port table with its counts, and a thin line from each row to its container."""
    counts = frame.counts
    rows = plural(counts.rows, "row")
    title = Words(
        f"port table: {rows}, {plural(counts.rules, 'rule')}",
        f"端口表：{counts.rows} 行，{counts.rules} 条规则",
    )
    notes = [TextRow("title", title, -10, left=0, weight=600)]
    hidden = sum(lines[row_key(row)] >= ROWS for row in frame.rows)
    if hidden:
        overflow = Words(f"and {plural(hidden, 'more row')}", f"还有 {hidden} 行")
        notes.append(TextRow("more", overflow, TABLE.h - 12, fill="muted"))
    if not frame.rows:
        empty = Words("nothing is published", "没有发布任何端口")
        notes.append(TextRow("empty", empty, 30, fill="muted"))
    yield from named_box(
        Rect("table", *TABLE, r=8, fill="paper", stroke="line"), *notes, size=FONT_SIZE
    )
    for row in frame.rows:
        line = lines[row_key(row)]
        role = role_of(places[row.container])
        if line < ROWS:
            is_used = (
                packet is not None
                and packet.place == "PREROUTING"
                and packet.destination == f"{row.container_address}:{row.container_port}"
            )
            yield from _draw_row(row, row_middle(line), role, is_used=is_used)
            if row.container in boxes:
                y = row_middle(line)
                yield from _draw_connector(
                    row_key(row), y, boxes[row.container], role, is_used=is_used
                )


def _draw_row(row: Frozen, y: float, role: str, *, is_used: bool) -> Iterator[Shape]:
    """Yield the shapes of one row of the port table."""
    left, right = _format_row(row)
    box = (TABLE.x + 4, y - 10, TABLE.w - 8, 20)
    stroke, width = ("ink", 2.5) if is_used else (role, 1)
    label = Words(f"row for port {row.host_port}", f"端口 {row.host_port} 的一行")
    rect = Rect(
        f"row/{row_key(row)}",
        *box,
        r=4,
        fill=f"tint:{role}",
        stroke=stroke,
        width=width,
        layer=1,
        label=label,
        details=_row_details(row),
    )
    return named_box(
        rect,
        TextRow("port", left, left=8, weight=600),
        TextRow("to", right, right=8),
        size=FONT_SIZE,
    )


def _format_row(row: Frozen) -> tuple[str, str]:
    """Return the text at the left end and at the right end of a row. If a port is published on a
    single IP address, the target is shortened to make room for this address.
    """
    protocol = "" if row.protocol == "tcp" else f"/{row.protocol}"
    port = f"{row.host_port}{protocol}"
    target = f"{row.container_address}:{row.container_port}"
    if row.address == "0.0.0.0":
        return fit(port, 88, FONT_SIZE), f"→ {target}"
    second_dot = target.index(".", len("172."))
    return fit(f"{row.address}:{port}", 124, FONT_SIZE), f"→ …{target[second_dot:]}"


def row_middle(line: int) -> float:
    """Return the vertical center of a table line."""
    return TABLE.y + 16 + ROW_HEIGHT * line


def _row_details(row: Frozen) -> tuple[tuple[str | Words, str], ...]:
    published = f"{row.address}:{row.host_port}/{row.protocol}"
    target = f"{row.container_address}:{row.container_port}"
    return (
        (Words("asked", "访问端口"), published),
        (Words("maps to", "转发到"), target),
        (Words("container", "容器"), row.container),
    )


def _draw_connector(key: str, y: float, box: Box, role: str, *, is_used: bool) -> Iterator[Shape]:
    """Yield the line from a row to its container, across the bridge."""
    row_right = TABLE.x + TABLE.w - 4
    bridge_right = BRIDGE.x + BRIDGE.w
    target_y = box.y + box.h / 2
    corners = [(row_right, y), (BRIDGE.x, y), (bridge_right, target_y), (box.x, target_y)]
    d = "M" + "L".join(f"{corner_x:g} {corner_y:g}" for corner_x, corner_y in corners)
    yield Path(
        f"row/{key}/lead",
        d,
        stroke=role,
        width=3 if is_used else 1.25,
        opacity=1.0 if is_used else 0.55,
        layer=1,
    )


# -- containers ------------------------------------------------------------------------------------


def _draw_container(
    name: str,
    frame: Frozen,
    box: Box,
    places: Mapping[str, int],
    packet: Frozen | None,
    *,
    label: str,
) -> Iterator[Shape]:
    state = frame.containers[name]
    shape_id = f"container/{name}"
    role = role_of(places[name])
    is_running = state.status == "running"
    has_packet = packet is not None and packet.place == f"container {name}"
    fill, usual_stroke = (f"tint:{role}", role) if is_running else ("card", "grey")
    stroke, width = ("ink", 2.5) if has_packet else (usual_stroke, 1.5)
    description = Words(f"container {name}", f"容器 {name}")
    rect = Rect(
        shape_id,
        *box,
        r=8,
        fill=fill,
        stroke=stroke,
        width=width,
        dashed=not is_running,
        layer=2,
        label=description,
        details=_container_details(name, state),
        menu="container" if is_running else "stopped",
    )
    yield from named_box(rect, *_build_container_rows(label, state, box), size=FONT_SIZE)
    if not is_running:
        corner = box.x + box.w - 16, box.y + 16
        yield Icon(f"{shape_id}/cross", *corner, "cross", size=14, fill="muted", layer=3)


def _build_container_rows(label: str, state: Frozen, box: Box) -> list[TextRow]:
    """Return a container's name and address, and its ports if the box has room for a third line."""
    is_running = state.status == "running"
    is_tall = box.h >= 62
    top = 18 if is_tall else box.h / 2 - 8
    stopped = (
        Words("stopped, no address", "已停止，没有地址") if is_tall else Words("stopped", "已停止")
    )
    rows = [
        TextRow("name", label, top, left=10, weight=600),
        TextRow(
            "address",
            state.address if is_running else stopped,
            top + (19 if is_tall else 16),
            left=10,
        ),
    ]
    if is_tall:
        listens = ", ".join(port.removesuffix("/tcp") for port in state.listens) or "–"
        text = fit(Words(f"listens on {listens}", f"监听 {listens}"), box.w - 24, FONT_SIZE)
        rows.append(
            TextRow("listens", text, top + 37, left=10, fill="ink" if is_running else "muted")
        )
    return rows


def _container_details(name: str, state: Frozen) -> tuple[tuple[str | Words, str | Words], ...]:
    status = Words("running", "运行中") if state.status == "running" else Words("stopped", "已停止")
    return (
        (Words("container", "容器"), name),
        (Words("image", "镜像"), state.image),
        (Words("status", "状态"), status),
        (Words("address", "地址"), state.address or "–"),
        (Words("published", "已发布"), state.ports or "–"),
        (Words("restart policy", "重启策略"), state.restart),
    )


def _draw_overflow_count(frame: Frozen, boxes: Mapping[str, Box]) -> Iterator[Shape]:
    hidden = len(frame.containers) - sum(name in boxes for name in frame.containers)
    if hidden > 0:
        text = Words(f"and {plural(hidden, 'more container')}", f"还有 {hidden} 个容器")
        yield muted_right(
            "shelf/more",
            CONTAINER_AREA.x + CONTAINER_AREA.w,
            CONTAINER_AREA.y - 10,
            text,
            size=FONT_SIZE,
        )


# -- the packet ------------------------------------------------------------------------------------


def _draw_packet(
    packet: Frozen | None, boxes: Mapping[str, Box], number: str | None
) -> Iterator[Shape]:
    """Yield the packet at its position, and its contents below."""
    box = Rect("packet", *PACKET, r=8, fill="card", stroke="line")
    if packet is None:
        idle = Words("no packet in transit", "没有数据包在途")
        row = TextRow("idle", idle, _ADDRESS_LINE_Y, left=14, fill="muted")
        yield from named_box(box, row, size=FONT_SIZE)
        return
    is_reply = bool(packet.back)
    is_lost = packet.kind in {"refused", "dropped"}
    icon, role = ("plus", "green") if is_reply else (None, "blue")
    if is_lost:
        icon = "cross"
        role = "vermillion"
    x, y = locate_packet(packet, boxes)
    fill, text = ("paper", "") if icon else (role, "?")
    yield Token(
        f"token/{number}", x, y, text=text, icon=icon, fill=fill, stroke=role, r=12, layer=9
    )
    yield from named_box(box, *_build_packet_rows(packet), size=FONT_SIZE)
    yield from _draw_address("source", packet, PACKET.x + 122)
    yield from _draw_address("destination", packet, PACKET.x + 390)


def _build_packet_rows(packet: Frozen) -> Iterator[TextRow]:
    rule = fit(packet.rule, PACKET.w - 98, FONT_SIZE)
    no_rule = Words("no rule applies here", "这里没有适用的规则")
    title = Words("answer", "回应") if packet.back else Words("packet", "数据包")
    yield TextRow("what", title, _ADDRESS_LINE_Y, left=14, weight=600)
    yield TextRow("source/name", Words("from", "来自"), _ADDRESS_LINE_Y, left=84, fill="muted")
    yield TextRow("destination/name", Words("to", "去往"), _ADDRESS_LINE_Y, left=352, fill="muted")
    yield TextRow("rule/name", Words("rule", "规则"), _RULE_LINE_Y, left=14, weight=600)
    yield TextRow("rule", rule or no_rule, _RULE_LINE_Y, left=84, fill="ink" if rule else "muted")


def _draw_trail(packet: Frozen | None, boxes: Mapping[str, Box]) -> Iterator[Shape]:
    """Yield the path of the packet so far, behind all text. For a reply, no path is drawn."""
    if packet is None or packet.back:
        return
    points = [locate_packet(packet.evolve(place=place), boxes) for place in packet.way]
    for index, (start, end) in enumerate(pairwise(points)):
        if start != end:
            yield Line(f"trail/{index}", *start, *end, stroke="blue", width=2.5, dashed=True)


def _draw_address(end: str, packet: Frozen, x: float) -> Iterator[Shape]:
    """Yield one of the two addresses. If it was rewritten at this hop, an outline and a label mark
    it.
    """
    text = packet[end]
    changed = end in packet.changed
    fill, stroke = ("tint:orange", "orange") if changed else ("paper", "line")
    yield Rect(
        f"packet/{end}/box", x, PACKET.y + 6, ADDRESS_WIDTH, 26, r=6, fill=fill, stroke=stroke
    )
    weight = 600 if changed else 400
    y = PACKET.y + _ADDRESS_LINE_Y
    yield body_text(f"packet/{end}", x + 7, y, text, size=FONT_SIZE, weight=weight, layer=1)
    if changed:
        yield Icon(
            f"packet/{end}/changed", x + ADDRESS_WIDTH + 14, y, "swap", size=15, fill="orange"
        )


def locate_packet(packet: Frozen, boxes: Mapping[str, Box]) -> tuple[float, float]:
    """Return the position of a packet in the picture."""
    place = packet.place
    if place == "sender":
        sender_places = {"outside": "outside", "host": "process"}
        place = sender_places.get(packet.origin, f"container {packet.origin}")
    if place.startswith("container "):
        box = boxes.get(place.removeprefix("container "))
        # If the container is not drawn, the packet goes to the note "and N more containers".
        return (
            (box.x - 12, box.level)
            if box
            else (CONTAINER_AREA.x + CONTAINER_AREA.w - 60, CONTAINER_AREA.y - 30)
        )
    return SPOTS.get(place, SPOTS["eth0"])


SPOTS: Mapping[str, tuple[float, float]] = {
    "outside": (CLIENT.x + CLIENT.w + 4, CLIENT.level),
    "network": (CLIENT.x + CLIENT.w + 18, CLIENT.level),
    "eth0": (CARD.middle, CARD.y - 12),
    "INPUT": (CARD.middle, CARD.y - 12),
    "host": (CARD.middle, CARD.y - 12),
    "PREROUTING": (TABLE.x - 10, TABLE.level),
    "POSTROUTING": (MASQUERADE.x + MASQUERADE.w + 12, MASQUERADE.level),
    "docker0": (BRIDGE.middle, BRIDGE.level),
    "docker-proxy": (PROXY.x + PROXY.w + 12, PROXY.level),
    "process": (PROXY.x + PROXY.w + 12, PROXY.level),
}
"""Place on a packet's path → the position of the packet in the picture."""

NARROW = FONT_SIZE * LETTERS_ACROSS
"""The width of the picture on a phone."""
PHONE_Y_OFFSET = 124.0
PANELS = (
    # The client is above the host, and the network card above the table.
    pinned((CLIENT.x + CLIENT.w, CLIENT.level), (64, 82), "wire"),
    pinned((CARD.x, CLIENT.level), (64, 104), "wire"),
    pinned(SPOTS["outside"], (136, 42), "token/", "trail/"),
    pinned(SPOTS["network"], (64, 90), "token/", "trail/"),
    pinned(SPOTS["eth0"], (130, 128), "token/", "trail/"),
    pinned(SPOTS["PREROUTING"], (92, TABLE.level + PHONE_Y_OFFSET), "token/", "trail/"),
    Panel(CLIENT, Box(1, 1, CLIENT.w, 82)),
    Panel(CARD, Box(12, 104, CARD.w, 50), ("card",)),
    moved(Box(HOST.x, HOST.y, 240, 30), 140, 96, "host/"),
    Panel(HOST, Box(1, 94, NARROW - 2, HOST.h + PHONE_Y_OFFSET - 92), ("host",)),
    moved(Box(BRIDGE.middle - 70, 16, 140, 38), 196, 16 + PHONE_Y_OFFSET, "bridge/"),
    Panel(Box(TABLE.x - 4, 36, TABLE.w + 8, 356), Box(4, 36 + PHONE_Y_OFFSET, 236, 356)),
    Panel(Box(BRIDGE.x - 22, 36, BRIDGE.w + 44, 356), Box(240, 36 + PHONE_Y_OFFSET, 32, 356)),
    Panel(
        Box(CONTAINER_AREA.x - 12, 16, CONTAINER_AREA.w + 14, 376),
        Box(268, 16 + PHONE_Y_OFFSET, NARROW - 272, 376),
    ),
    # The two addresses and the rule are below each other.
    moved(Box(PACKET.x + 340, PACKET.y, 270, 33), 73, 556, "packet/destination"),
    Panel(Box(8, PACKET.y + 34, NARROW - 8, 24), Box(1, 590, NARROW - 8, 24), ("packet/rule",), 3),
    moved(Box(PACKET.x, PACKET.y, 340, 33), 1, 526, "packet/"),
    Panel(PACKET, Box(1, 526, NARROW - 2, 122)),
)
"""The layout on a phone: each entry maps a part of the wide picture to its place there."""

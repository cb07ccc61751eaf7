"""One instant of a Docker host: the outside client, the port table, the bridge, the containers, and
a packet with its addresses. The same drawing serves a page, a slide and a phone.

A thin line connects each row of the table with its container, so that you see how complex the table
becomes. A container's *place* is the number of its slot, which sets its position and color. But
`packet.place` names the hop at which a packet is, and `packet.way` its hops so far. A *role* is a
color of the theme.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.docker.views.layout import (
    Layout,
    bring_into_view,
    choose_layout,
    container_boxes,
    find_entrance,
)
from k8sedu.docker.views.packet import (
    ON_HOST,
    Stops,
    draw_addresses,
    draw_rule,
    draw_way,
    locate_card,
)
from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER, PAGE
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width, wrap
from k8sedu.stage.scenes.theme import VERSION_COLORS
from k8sedu.trace import Frozen, Step

PARTS = Parts(
    {
        "host": "host",
        "containers": "container|shelf|refused",
        "client": "client",
        "ports": "table|row",
        "ports containers": "row/.+/lead",
        "packet": "way",
        "addresses": "packet|conflict",
        "addresses packet": "way/mark",
        "bridge": "bridge",
        "internals": "card|masquerade|proxy|rule",
        "internals ports": "table/counts",
    },
    needs={
        "containers": "host",
        "ports": "host",
        "packet": "client containers",
        "bridge": "host",
        "internals": "host",
    },
    things={"container/([^/]+)/name": "container/{}"},
)
ROLES = VERSION_COLORS
"""The colors of running containers, so none of them may be that of an arrow or of a failure."""
NAME_ROOM = 84.0
_BOLD_WIDTH = 1.15
_THREE_LINES = 54
"""The height from which the box of a container has room for its ports."""


class Moment(NamedTuple):
    """What the picture shows at one step."""

    frame: Frozen
    places: Mapping[str, int]
    lines: Mapping[str, int]
    labels: Labels
    hops: Sequence[Frozen] = ()
    """The states of this step's packet, up to the current one."""
    conflict: Step | None = None
    """The step, if Docker refuses a container in it because a host port is taken."""
    client: str = ""
    """The address of the machine outside."""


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
    labels = labels or label_names(frame.containers, NAME_ROOM, LETTER, weight=600)
    hops = (frame.packets[packet],) if packet in frame.packets else ()
    layout = choose_layout(PAGE, rows=count_slots(lines), containers=count_slots(places))
    return draw_host(Moment(frame, places, lines, labels, hops), layout, caption)


def draw_host(moment: Moment, layout: Layout, caption: str | Words) -> Scene:
    """Draw a moment. The row and the containers that act in it are always visible."""
    used_row = _find_used_row(moment)
    used_keys = [row_key(used_row)] if used_row else []
    lines = bring_into_view(moment.lines, used_keys, layout.rows)
    acting = _list_acting_containers(moment, used_row)
    boxes = container_boxes(bring_into_view(moment.places, acting, layout.containers), layout)
    shapes = [
        *_draw_client(moment, layout),
        *_draw_fixed_parts(moment, layout),
        *_draw_table(moment, layout, lines),
        *_draw_containers(moment, layout, boxes),
    ]
    for row in moment.frame.rows:
        if lines[row_key(row)] < layout.rows:
            box = layout.locate_row(lines[row_key(row)])
            shapes += _draw_row(row, box, moment, is_used=row == used_row)
            if row.container in boxes:
                role = role_of(moment.places[row.container])
                shapes.append(_draw_connector(row, box, boxes[row.container], role, layout))
    if moment.hops:
        row_box = layout.locate_row(lines[row_key(used_row)]) if used_row else layout.table
        shapes += draw_way(moment.hops, Stops(layout, boxes, row_box))
        shapes += draw_addresses(moment.hops, layout)
        shapes += draw_rule(moment.hops[-1], layout)
    elif moment.conflict:
        shapes += _draw_refused_command(moment.conflict, layout)
    return layout.form.scene(shapes, caption=caption)


def count_slots(slots: Mapping[str, int]) -> int:
    """Return how many slots these names need, including the gaps between them."""
    return max(slots.values(), default=-1) + 1


def label_containers(steps: Sequence[Step]) -> Labels:
    """Return the labels of a run's containers, including those that Docker has refused."""
    names = {name for step in steps for name in step.expect_frame().containers}
    names.update(step.actor for step in steps if step.kind == "conflict")
    return label_names(names, NAME_ROOM, LETTER, weight=600)


def role_of(place: int) -> str:
    """Return the color role of a container."""
    return ROLES[place % len(ROLES)]


def row_key(row: Frozen) -> str:
    """Return the identity of a table row: port, protocol, address."""
    return f"{row.host_port}/{row.protocol}/{row.address}"


def _find_used_row(moment: Moment) -> Frozen | None:
    """Return the row that has rewritten the packet, or the one whose port is wanted again."""
    rows = moment.frame.rows
    if moment.conflict:
        return next((row for row in rows if row.host_port == moment.conflict.detail.port), None)
    for hop in moment.hops:
        if hop.place != "PREROUTING":
            continue
        target = hop.destination
        matches = [row for row in rows if f"{row.container_address}:{row.container_port}" == target]
        # Several host ports can lead to the same port of a container.
        asked_port = int(moment.hops[0].destination.rpartition(":")[2])
        return min(matches, key=lambda row: row.host_port != asked_port, default=None)
    return None


def _list_acting_containers(moment: Moment, used_row: Frozen | None) -> list[str]:
    names = [used_row.container] if used_row else []
    if moment.conflict:
        names.append(moment.conflict.actor)
    if moment.hops:
        names += [moment.hops[-1].origin, moment.hops[-1].container]
    return names


# -- the fixed parts -------------------------------------------------------------------------------


def _draw_client(moment: Moment, layout: Layout) -> Iterator[Shape]:
    """Yield the machine outside: the client, or the server that this packet has reached."""
    address = moment.client
    for hop in moment.hops:
        if hop.place == "outside" and hop.kind == "delivered":
            address = hop.destination.rpartition(":")[0]
    box = layout.client
    rows = [TextRow("name", Words("outside", "外部"), box.h / 2 - 9, weight=600)]
    if address:
        rows.append(TextRow("address", fit(address, box.w - 4, LETTER), box.h / 2 + 10))
    return named_box(Rect("client", *box, r=8, fill="paper", stroke="ink"), *rows)


def _draw_fixed_parts(moment: Moment, layout: Layout) -> Iterator[Shape]:
    """Yield the host, its network card, the bridge, and the boxes of the two special paths."""
    host = moment.frame.host
    outline = Rect(
        "host",
        *layout.host,
        r=12,
        fill="card",
        stroke="muted",
        dashed=not moment.frame.up,
        layer=-1,
    )
    title = Words(f"host {host.address}", f"宿主机 {host.address}")
    yield outline
    yield bold_text("host/name", layout.table.x, layout.host.y + 14, title)
    card_x, card_y = locate_card(layout)
    if layout.is_phone:
        yield muted_text("card/title", card_x + 30, card_y - 10, "eth0")
    else:
        yield muted_text("card/title", card_x + 5, card_y - 17, "eth0")
    bridge = layout.bridge
    details = ((Words("address", "地址"), host.bridge),)
    name = Words("bridge docker0", "网桥 docker0")
    yield Rect("bridge", *bridge, r=4, fill="tint:grey", label=name, details=details)
    yield Label("bridge/name", bridge.middle, bridge.y - 12, name, fill="muted")
    way = moment.hops[-1].way if moment.hops else ()
    masquerade = Words("POSTROUTING: masquerade", "POSTROUTING：地址伪装")
    yield from _draw_strip(
        "masquerade", layout.masquerade, masquerade, is_on_way="POSTROUTING" in way
    )
    programs = Words("programs on the host", "宿主机上的程序")
    text = "docker-proxy" if "docker-proxy" in way else programs
    yield from _draw_strip("proxy", layout.programs, text, is_on_way=not ON_HOST.isdisjoint(way))


def _draw_strip(name: str, box: Box, text: str | Words, *, is_on_way: bool) -> Iterator[Shape]:
    """Yield the box of a special path. A packet that takes this path brings the box with it, even
    if the internals are hidden.
    """
    outline = Rect(name, *box, r=5, fill="paper", stroke="line")
    if is_on_way:
        outline = Rect(f"way/{name}", *box, r=5, fill="paper", stroke="orange", width=2.5)
    fill = "ink" if is_on_way else "muted"
    return named_box(outline, TextRow("title", fit(text, box.w - 4, LETTER), fill=fill))


# -- the table -------------------------------------------------------------------------------------


def _draw_table(moment: Moment, layout: Layout, lines: Mapping[str, int]) -> Iterator[Shape]:
    """Yield the frame of the port table, with its counts."""
    frame = moment.frame
    notes = [TextRow("title", Words("port table", "端口表"), 12, left=10, weight=600)]
    hidden = sum(lines[row_key(row)] >= layout.rows for row in frame.rows)
    if hidden:
        overflow = Words(f"and {plural(hidden, 'more row')}", f"还有 {hidden} 行")
        short = Words(f"{hidden} more", f"还有 {hidden} 行")
        notes.append(
            TextRow("more", short if layout.is_phone else overflow, 12, right=8, fill="muted")
        )
    elif layout.form.name == "page":
        counts = Words(
            f"{plural(frame.counts.rows, 'row')}, {plural(frame.counts.rules, 'rule')}",
            f"{frame.counts.rows} 行，{frame.counts.rules} 条规则",
        )
        notes.append(TextRow("counts", counts, 12, right=8, fill="muted"))
    if not frame.rows:
        empty = Words("nothing is published", "没有发布任何端口")
        notes.append(TextRow("empty", empty, 34, left=10, fill="muted"))
    return named_box(Rect("table", *layout.table, r=8, fill="paper", stroke="line"), *notes)


def _draw_row(row: Frozen, box: Box, moment: Moment, *, is_used: bool) -> Iterator[Shape]:
    """Yield the shapes of one row of the port table."""
    left, right = _format_row(row, box.w)
    role = role_of(moment.places[row.container])
    highlight = "vermillion" if moment.conflict else "orange"
    rect = Rect(
        f"row/{row_key(row)}",
        *box,
        r=4,
        fill=f"tint:{role}",
        stroke=highlight if is_used else role,
        width=2.5 if is_used else 1,
        layer=1,
        label=Words(f"row for port {row.host_port}", f"端口 {row.host_port} 的一行"),
        details=_row_details(row),
    )
    return named_box(rect, TextRow("port", left, left=6, weight=600), TextRow("to", right, right=5))


def _format_row(row: Frozen, width: float) -> tuple[str, str]:
    """Return the text at the left end and at the right end of a row. If both do not fit, the target
    is shortened.
    """
    protocol = "" if row.protocol == "tcp" else f"/{row.protocol}"
    address = "" if row.address == "0.0.0.0" else f"{row.address}:"
    port = f"{address}{row.host_port}{protocol}"
    target = f"→ {row.container_address}:{row.container_port}"
    room = width - 16
    if _BOLD_WIDTH * text_width(port, LETTER) + text_width(target, LETTER) > room:
        target = f"→ ….{target.split('.', maxsplit=2)[2]}"
    return fit(port, room - text_width(target, LETTER), LETTER), target


def _row_details(row: Frozen) -> tuple[tuple[str | Words, str], ...]:
    published = f"{row.address}:{row.host_port}/{row.protocol}"
    target = f"{row.container_address}:{row.container_port}"
    return (
        (Words("asked", "访问端口"), published),
        (Words("maps to", "转发到"), target),
        (Words("container", "容器"), row.container),
    )


def _draw_connector(row: Frozen, start: Box, end: Box, role: str, layout: Layout) -> Shape:
    """Return the line from a row to its container, across the bridge."""
    bridge = layout.bridge
    corners = [
        (start.x + start.w, start.level),
        (bridge.x, start.level),
        (bridge.x + bridge.w, find_entrance(end)),
        (end.x, find_entrance(end)),
    ]
    d = "M" + "L".join(f"{x:g} {y:g}" for x, y in corners)
    return Path(f"row/{row_key(row)}/lead", d, stroke=role, width=1.25, opacity=0.7, layer=1)


# -- containers ------------------------------------------------------------------------------------


def _draw_containers(moment: Moment, layout: Layout, boxes: Mapping[str, Box]) -> Iterator[Shape]:
    """Yield the containers that have room, and the number of the others."""
    containers = moment.frame.containers
    for name, box in boxes.items():
        if moment.conflict and name == moment.conflict.actor and not _is_running(name, moment):
            yield from _draw_refused_container(moment.conflict, box, moment.labels[name])
        elif name in containers:
            yield from _draw_container(name, box, moment)
    if hidden := sum(name not in boxes for name in containers):
        text = Words(f"and {plural(hidden, 'more container')}", f"还有 {hidden} 个容器")
        area = layout.container_area
        y = layout.host.y - 10 if layout.is_phone else area.y - 12
        yield muted_right("shelf/more", area.x + area.w, y, text)


def _is_running(name: str, moment: Moment) -> bool:
    return name in moment.frame.containers and moment.frame.containers[name].status == "running"


def _draw_container(name: str, box: Box, moment: Moment) -> Iterator[Shape]:
    state = moment.frame.containers[name]
    role = role_of(moment.places[name])
    is_running = state.status == "running"
    rect = Rect(
        f"container/{name}",
        *box,
        r=8,
        fill=f"tint:{role}" if is_running else "paper",
        stroke=role if is_running else "grey",
        dashed=not is_running,
        layer=2,
        label=Words(f"container {name}", f"容器 {name}"),
        details=_container_details(name, state),
        menu="container" if is_running else "stopped",
    )
    ports = ", ".join(port.removesuffix("/tcp") for port in state.listens) or "–"
    listens = Words(f"listens on {ports}", f"监听 {ports}")
    if text_width(listens.en, LETTER) > box.w - 12:
        listens = Words(f"port {ports}", listens.zh)
    texts: dict[str, str | Words] = {"address": Words("stopped", "已停止")}
    if is_running:
        texts = {"address": state.address, "listens": listens}
    return named_box(rect, *_build_container_rows(moment.labels[name], texts, box))


def _draw_refused_container(conflict: Step, box: Box, label: str) -> Iterator[Shape]:
    port = conflict.detail.port
    rect = Rect("refused", *box, r=8, fill="paper", stroke="vermillion", dashed=True, layer=2)
    texts = {
        "status": Words("refused", "被拒绝"),
        "port": Words(f"{port} is taken", f"{port} 已被占用"),
    }
    return named_box(rect, *_build_container_rows(label, texts, box, fill="text:vermillion"))


def _build_container_rows(
    label: str, texts: Mapping[str, str | Words], box: Box, *, fill: str = "ink"
) -> list[TextRow]:
    """Return a container's name and the texts below it. A low box has only the first of them."""
    is_tall = box.h >= _THREE_LINES
    pitch = 17 if is_tall else 16
    top = box.h / 2 - (pitch if is_tall else pitch / 2)
    rows = [TextRow("name", label, top, left=8, weight=600)]
    for number, (part, text) in enumerate(list(texts.items())[: 1 + is_tall], start=1):
        fitted = fit(text, box.w - 10, LETTER)
        rows.append(TextRow(part, fitted, top + pitch * number, left=8, fill=fill))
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


def _draw_refused_command(conflict: Step, layout: Layout) -> Iterator[Shape]:
    """Yield the command and Docker's error, where a packet would have its addresses."""
    x = layout.host.x + 4
    width = layout.host.w - 8
    y = layout.host.y + layout.host.h + 20
    if command := conflict.detail.command:
        yield body_text("conflict/command", x, y, fit(f"$ {command}", width, LETTER))
        y += 22
    for number, line in enumerate(wrap(conflict.detail.text, width, LETTER)[:2]):
        yield body_text(f"conflict/{number}", x, y + 18 * number, line, fill="text:vermillion")

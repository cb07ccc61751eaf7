"""One packet in the picture of a Docker host: its way as arrows, and a table of its addresses.

The table has a row for the packet as sent, for its reply, and for each rewrite. The number of a row
also marks the arrow on which the packet has these addresses.

A *hop* is the state of the packet at one step, from `frame.packets`. A *stop* is a box at which an
arrow ends. The network card and the bridge are no stops: arrows pass through them.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from k8sedu.docker.views.layout import LARGE_LAYOUT, Layout, find_entrance
from k8sedu.language import Words
from k8sedu.stage.layout.signs import Point, draw_step_number, thread
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.shapes import Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen

type Arrow = list[Point]

ADDRESS_WIDTH = 166.0
ON_HOST = frozenset({"process", "docker-proxy", "INPUT"})
"""The places at which a program on the host has the packet, or would have to accept it."""
COLUMNS = {"source": Words("source", "源地址"), "destination": Words("destination", "目的地址")}
REWRITES = {
    "PREROUTING": Words("after DNAT", "DNAT 之后"),
    "POSTROUTING": Words("after SNAT", "SNAT 之后"),
    "docker-proxy": Words("from docker-proxy", "由 docker-proxy 发出"),
}
_LINE_HEIGHT = 20
_REPLY_OFFSET = 22
"""The distance between the arrow of a request and that of its reply."""


class Stops(NamedTuple):
    """The boxes through which one packet can pass."""

    layout: Layout
    containers: Mapping[str, Box]
    row: Box
    """The row of the port table that applies to the packet."""

    def find(self, place: str) -> Box | None:
        """Return the box of a place, or None if it is no stop."""
        layout = self.layout
        if place.startswith("container "):
            # A container can be removed while its reply is still on the way.
            return self.containers.get(place.removeprefix("container "), layout.container_area)
        if place in ON_HOST:
            return layout.programs
        boxes = {"outside": layout.client, "PREROUTING": self.row, "POSTROUTING": layout.masquerade}
        return boxes.get(place)


def list_address_rows(hops: Sequence[Frozen]) -> list[tuple[Words, Frozen]]:
    """Return the hops at which a packet got new addresses, each with the name of its row."""
    rows = []
    for number, hop in enumerate(hops):
        if hop.changed and hop.back:
            rows.append((Words("reply, rewritten", "改写后的响应"), hop))
        elif hop.changed:
            rows.append((REWRITES[hop.place], hop))
        elif hop.back and (number == 0 or len(hop.back) == 1):
            rows.append((Words("reply", "响应"), hop))
        elif number == 0:
            name = Words("as sent", "发出时") if len(hop.way) == 1 else Words("packet", "数据包")
            rows.append((name, hop))
    return rows


def draw_addresses(hops: Sequence[Frozen], layout: Layout) -> Iterator[Shape]:
    """Yield the table of addresses. On a phone, the addresses stand below the name of their row."""
    left = 28 if layout.is_phone else layout.table.x + 8
    right = left + 2 * ADDRESS_WIDTH
    columns = {"source": left, "destination": left + ADDRESS_WIDTH}
    y = layout.host.y + layout.host.h + 12
    for end, heading in COLUMNS.items():
        yield muted_text(f"packet/{end}", columns[end], y, heading)
    for number, (name, hop) in enumerate(list_address_rows(hops), start=1):
        row_id = f"packet/{number}"
        y += _LINE_HEIGHT + 1
        line_y = y - (_LINE_HEIGHT + 1) / 2
        yield Line(f"{row_id}/line", 1, line_y, right, line_y, stroke="line", width=1)
        yield draw_step_number(row_id, (12, y), number, name)
        y += _LINE_HEIGHT * layout.is_phone
        for end, x in columns.items():
            if end not in hop.changed:
                yield body_text(f"{row_id}/{end}", x, y, hop[end])
                continue
            box = Box(x - 4, y - 9, ADDRESS_WIDTH - 2, 18)
            yield Rect(f"{row_id}/{end}/changed", *box, r=4, fill="tint:orange")
            yield bold_text(f"{row_id}/{end}", x, y, hop[end], layer=1)


def draw_rule(packet: Frozen, layout: Layout) -> Iterator[Shape]:
    """Yield the text of the rule that applies at this hop. A slide has no room for it."""
    if packet.rule and layout.form.name != "slide":
        text = Words(f"rule: {packet.rule}", f"规则：{packet.rule}")
        y = layout.form.height - 12
        yield muted_text("rule", 2, y, fit(text, layout.form.width - 4, LETTER), label=packet.rule)


def draw_way(hops: Sequence[Frozen], stops: Stops) -> Iterator[Shape]:
    """Yield the arrows of the request and of its reply so far, and the numbers of the rows."""
    packet = hops[-1]
    request = _trace_request(packet.way, stops)
    reply = _trace_reply(packet, stops)
    for number, arrow in enumerate(request):
        yield thread(f"way/request/{number}", arrow, role="orange", width=3, layer=1)
    for number, arrow in enumerate(reply):
        yield thread(f"way/reply/{number}", arrow, role="green", width=3, layer=1)
    if hops[0].kind == "packet":  # otherwise, the table lacks the earlier rows
        yield from _draw_numbers(hops, request, reply, stops.layout)
    if packet.kind in {"refused", "dropped"}:
        x, y = locate_packet(packet, stops.containers, stops.layout)
        yield Icon("way/cross", x, y, "cross", size=22, fill="text:vermillion", layer=6)


def locate_packet(packet: Frozen, boxes: Mapping[str, Box], layout: Layout = LARGE_LAYOUT) -> Point:
    """Return the point up to which a packet or its reply has come."""
    stops = Stops(layout, boxes, layout.table)
    arrows = _trace_reply(packet, stops) or _trace_request(packet.way, stops)
    if arrows:
        return arrows[-1][-1]
    box = stops.find(packet.way[0]) or layout.host
    return box.x, box.level


def _trace_request(way: Sequence[str], stops: Stops) -> list[Arrow]:
    """Return an arrow between each two stops, and a shorter one if the packet is past the last."""
    layout = stops.layout
    boxes = _list_stops(way, stops)
    arrows = [_connect(start, end, layout) for start, end in pairwise(boxes)]
    last = boxes[-1]
    if way[-1] in {"network", "eth0"}:
        # From `network`, a packet never reaches the host.
        reach = 0.7 if way[-1] == "network" else 1.0
        x, y = _leave_client(layout, 0)
        card_x, card_y = locate_card(layout)
        arrows.append([(x, y), (x + reach * (card_x - x), y + reach * (card_y - y))])
    elif way[-1] in {"docker0", "PREROUTING", "POSTROUTING", "docker-proxy"}:
        # A rewritten packet is drawn as leaving its stop, so that its number has an arrow.
        y = _choose_level(last, layout, 0)
        if way[-1] == "POSTROUTING":
            arrows.append([(last.x, y), (layout.table.x - 32, y)])
        else:
            is_container = last.x > layout.bridge.x
            start_x = last.x if is_container else last.x + last.w
            end_x = layout.bridge.x if is_container else layout.bridge.x + layout.bridge.w
            arrows.append([(start_x, y), (end_x, y)])
    return arrows


def _trace_reply(packet: Frozen, stops: Stops) -> list[Arrow]:
    """Return the arrows of a reply. The first reaches the stop that has rewritten the request."""
    if not packet.back:
        return []
    layout = stops.layout
    boxes = _list_stops(packet.way, stops)[::-1]
    arrows = [_connect(start, end, layout, _REPLY_OFFSET) for start, end in pairwise(boxes)]
    is_halfway = len(packet.back) == 1 and len(boxes) > 2
    return arrows[:1] if is_halfway else arrows


def _list_stops(way: Sequence[str], stops: Stops) -> list[Box]:
    boxes: list[Box] = []
    for place in way:
        box = stops.find(place)
        # A packet that stays in one box, as one to 127.0.0.1 does, has no arrow.
        if box is not None and box not in boxes[-1:]:
            boxes.append(box)
    return boxes


def locate_card(layout: Layout) -> Point:
    """Return the point at which a request from outside crosses the edge of the host."""
    x, y = _leave_client(layout, 0)
    return (x, layout.host.y) if layout.is_phone else (layout.host.x, y)


def _leave_client(layout: Layout, offset: float) -> Point:
    client = layout.client
    if layout.is_phone:
        return client.x + 11 + offset * 0.6, client.y + client.h
    return client.x + client.w, layout.locate_row(0).level + offset


def _choose_level(box: Box, layout: Layout, offset: float) -> float:
    """Return the height at which an arrow meets a box. `offset` is 0, or that of a reply."""
    if box.x > layout.bridge.x:
        return find_entrance(box) + offset
    if box.x == layout.table.x:  # one of the low boxes below the port table
        return box.level + (7 if offset else -5)
    # A reply passes no row: the kernel remembers the connection. So it only meets the table.
    return min(box.level + offset, layout.table.y + layout.table.h - 3)


def _connect(start: Box, end: Box, layout: Layout, offset: float = 0) -> Arrow:
    """Return the corners of an arrow between two stops."""
    if start.x > end.x or end == layout.client:
        return _connect(end, start, layout, offset)[::-1]
    start_y = _choose_level(start, layout, offset)
    end_y = _choose_level(end, layout, offset)
    bridge = layout.bridge
    # Requests and replies turn at different places, so that they do not cover each other.
    shift = 5 if offset else -5
    if end.x > bridge.x:
        turn_x = bridge.middle - shift
        start_x = start.x if start.x > bridge.x else _find_right_edge(start, layout, offset)
        return [(start_x, start_y), (turn_x, start_y), (turn_x, end_y), (end.x, end_y)]
    end_x = layout.table.x if offset else end.x
    turn_x = layout.table.x - 22 - shift
    if start != layout.client:
        return [(start.x, start_y), (turn_x, start_y), (turn_x, end_y), (end_x, end_y)]
    x, y = _leave_client(layout, offset)
    if layout.is_phone:
        return [(x, y), (x, end_y), (end_x, end_y)]
    return [(x, y), (turn_x, y), (turn_x, end_y), (end_x, end_y)]


def _find_right_edge(box: Box, layout: Layout, offset: float) -> float:
    return layout.table.x + layout.table.w if offset else box.x + box.w


def _draw_numbers(
    hops: Sequence[Frozen], request: list[Arrow], reply: list[Arrow], layout: Layout
) -> Iterator[Shape]:
    """Put the number of each row on its arrow. A packet keeps its addresses up to the next stop."""
    rows = list_address_rows(hops)
    request_rows = sum(not hop.back for _, hop in rows)
    # Between a program on the host and docker-proxy, there is no arrow in either direction.
    pairs = [
        *zip(range(request_rows, 0, -1), reversed(request), strict=False),
        *zip(range(request_rows + 1, len(rows) + 1), reply, strict=False),
    ]
    taken: list[Point] = []
    for number, arrow in sorted(pairs):
        spots = [_step_along(arrow, layout), _step_along(arrow[::-1], layout)]
        free = (spot for spot in spots if all(math.dist(spot, other) >= 20 for other in taken))
        # Four arrows can share one short gap. Their numbers would hide each other and the arrows.
        if spot := next(free, None):
            taken.append(spot)
            yield replace(draw_step_number(f"way/mark/{number}", spot, number), layer=5)


def _step_along(arrow: Arrow, layout: Layout) -> Point:
    """Return a point near the start of an arrow, and to the left of all containers."""
    x, y = arrow[0]
    next_x, next_y = arrow[1]
    if x == next_x:
        return x, y + math.copysign(15, next_y - y)
    return min(x, layout.container_area.x) + math.copysign(16, next_x - x), y

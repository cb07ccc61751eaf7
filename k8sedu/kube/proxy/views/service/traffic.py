"""The thick lines of the picture of a Service, and the connections that travel on them.

A dot passes below the boxes, so it never covers a rule. It enters the rules on the left and comes
out at the rule that chose its Pod.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise

from k8sedu.kube.proxy.views.service.labels import draw_mark
from k8sedu.kube.proxy.views.service.layout import REST, Layout, Rows, outbound, right
from k8sedu.kube.proxy.views.service.moment import Connection, Flight, Routing, has_local_node_port
from k8sedu.kube.proxy.views.service.words import connection_details
from k8sedu.language import Words
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Shape

DOT = 6.5
HIDDEN = 0.15
"""The share of its usual time that a dot needs for the distance that it covers below the rules."""
Way = tuple[Point, ...]

LINE_WIDTH = 3
RESTING_SHARES = (0.4, 0.68, 0.16)
"""Where the latest connections rest on the line to the rules, as shares of its first stretch."""
# Where they rest on the slanted stretch to their Pod.
_ARRIVAL_SHARE = 0.62
_OUTSIDE_ARRIVAL_SHARE = 0.15
_CLIENT_LINE_WIDTH = 4
_PARALLEL_OFFSET = 8
_DEAD_END_OFFSET = 4
_DIRECT_LABEL_RISE = 14
_DIRECT_FORK_FROM_RIGHT = 40
_DIRECT_BEND_MARGIN = 12
_HIDING_DEPTH = DOT + 3


def draw_lines(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the lines from the clients to the rules, and from each rule to its Pod."""
    if not routing.service.cluster_ip:
        yield from _draw_direct_lines(routing, rows, layout)
        return
    yield _draw_line("line/client", layout.inbound, "orange", _CLIENT_LINE_WIDTH)
    if layout.outside is not None:
        yield _draw_line("line/outside", layout.from_outside, "purple", LINE_WIDTH)
    is_split = has_local_node_port(routing.rules, routing.service)
    for key, rule in rows.rules.items():
        role = "orange" if key == REST or key in routing.rules.inside else "purple"
        if routing.is_stale(key):
            role = "vermillion"
        way = outbound(rule, rows.pods[key], layout)
        yield _draw_line(f"line#{key}", way, role, LINE_WIDTH)
        if is_split and role == "orange" and key in map(rows.key, routing.rules.outside):
            beside = tuple((x, y + _PARALLEL_OFFSET) for x, y in way)
            yield _draw_line(f"line/outside#{key}", beside, "purple", LINE_WIDTH)
    if is_split and not routing.rules.outside:
        x, y = layout.from_outside[-1]
        y += _DEAD_END_OFFSET
        yield Icon("line/outside/end", x, y, "cross", size=18, fill="text:vermillion", layer=6)


def _draw_direct_lines(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the lines of a headless Service, which lead from the client straight to the Pods."""
    ready = (endpoint for endpoint, state in routing.listed.items() if state == "ready")
    for key in dict.fromkeys(map(rows.key, ready)):
        yield _draw_line(f"line#{key}", _direct_way(rows.pods[key], layout), "orange", LINE_WIDTH)


def draw_direct_connection(name: str, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw a connection to the address of one Pod, which fails once that Pod is dead."""
    for pod in (pod for pod in rows.shown if pod.name == name):
        way = _direct_way(rows.pods[pod.endpoint], layout)
        _, (left, y), (fork_x, _), bend, _ = way
        is_dead = pod.state == "dead"
        yield _draw_line("direct", way, "vermillion" if is_dead else "orange", LINE_WIDTH)
        yield Label("direct/text", (left + fork_x) / 2, y - _DIRECT_LABEL_RISE, pod.endpoint)
        if is_dead:
            yield Icon("direct/cross", *bend, "cross", size=22, fill="text:vermillion", layer=6)


def _direct_way(pod: Box, layout: Layout) -> Way:
    start, end = layout.inbound
    _, y = end
    fork = (right(layout.rules) - _DIRECT_FORK_FROM_RIGHT, y)
    bend = (layout.pods.x - _DIRECT_BEND_MARGIN, pod.level)
    return start, end, fork, bend, (pod.x, pod.level)


@lru_cache(maxsize=256)
def _draw_line(name: str, way: Way, role: str, width: float) -> Group:
    return thread(name, way, role=role, width=width, dashed=role == "vermillion", layer=1)


def draw_dots(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the connections that are on their way, or else the latest ones."""
    for flight in routing.flights:
        before, after = _ways(flight.connection, rows, layout)
        yield _draw_moving_dot(flight, before, after, *_pod_and_mode(flight.connection, routing))
    yield from _draw_resting_dots(routing, rows, layout)
    if routing.ended is not None and routing.ended.origin != "others":
        yield from _draw_cross(routing.ended, routing, rows, layout)


def _pod_and_mode(connection: Connection, routing: Routing) -> tuple[str, str]:
    pod = routing.pod_at(connection.endpoint)
    return pod.name if pod is not None else "–", routing.rules.mode


def _ways(connection: Connection, rows: Rows, layout: Layout) -> tuple[Way, Way]:
    """Return the way of a connection to the rules, and from there to its Pod if it has one."""
    before = layout.from_outside if connection.origin == "outside" else layout.inbound
    key = rows.key(connection.endpoint)
    if not connection.endpoint or key not in rows.rules:
        return before, ()
    return before, outbound(rows.rules[key], rows.pods[key], layout)


def _draw_dot(name: str, at: Point, connection: Connection, pod: str, mode: str) -> Shape:
    number = connection.number
    label = Words(f"connection {number}", f"第 {number} 个连接")
    details = connection_details(connection, pod, mode)
    return draw_mark(name, *at, connection.origin, r=DOT, layer=2, label=label, details=details)


@lru_cache(maxsize=256)
def _draw_moving_dot(flight: Flight, before: Way, after: Way, pod: str, mode: str) -> Group:
    """Draw a dot that follows a line with corners. A ramp is straight, so each stretch is the ramp
    of one group, and the groups are nested.
    """
    name = f"dot/{flight.connection.number}"
    inside_client = _beyond(before[1], before[0])
    inside_rules = _beyond(before[-2], before[-1])
    way = (inside_client, *before[1:-1], inside_rules)
    hidden = len(way) - 1  # the next stretch passes below the rules
    if after:
        inside_pod = _beyond(after[-2], after[-1])
        way += (*after[:-1], inside_pod)
    lengths = [math.dist(*stretch) for stretch in pairwise(way)]
    if after:
        lengths[hidden] *= HIDDEN
    span_us = flight.until_us - flight.from_us
    shares = (done / sum(lengths) for done in accumulate(lengths, initial=0))
    times = [flight.from_us + round(span_us * share) for share in shares]
    shape = _draw_dot(name, way[0], flight.connection, pod, mode)
    for number, ((x1, y1), (x2, y2)) in enumerate(pairwise(way)):
        x = _move_by(x2 - x1, times[number], times[number + 1])
        y = _move_by(y2 - y1, times[number], times[number + 1])
        shape = Group(f"{name}/way/{number}", x, y, (shape,), layer=2)
    assert isinstance(shape, Group)
    return shape


def _move_by(distance: float, from_us: int, until_us: int) -> Ramp | float:
    return Ramp(from_us, until_us, 0.0, distance) if distance else 0.0


def _beyond(origin: Point, edge: Point) -> Point:
    """Return the point just behind the edge of a box, where a dot is out of sight."""
    return _along((origin, edge), 1 + _HIDING_DEPTH / math.dist(origin, edge))


def _along(way: Sequence[Point], share: float) -> Point:
    (x1, y1), (x2, y2) = way
    return x1 + (x2 - x1) * share, y1 + (y2 - y1) * share


def _draw_resting_dots(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the latest connections on both sides of the rules, so that the reader can click one."""
    places: dict[tuple[str, str], Connection] = {}
    for connection in routing.resting:
        places[connection.origin, rows.key(connection.endpoint)] = connection
    for origin in ("client", "outside"):
        own = [connection for (source, _), connection in places.items() if source == origin]
        most = 1 if layout.form.name == "phone" else len(RESTING_SHARES)
        for place, connection in enumerate(own[-most:]):
            before, _ = _ways(connection, rows, layout)
            at = _along(before[:2], RESTING_SHARES[place])
            yield _draw_dot(
                f"dot/{connection.number}/sent", at, connection, *_pod_and_mode(connection, routing)
            )
        for connection in own:
            yield from _draw_arrival(connection, routing, rows, layout)


def _draw_arrival(
    connection: Connection, routing: Routing, rows: Rows, layout: Layout
) -> Iterator[Shape]:
    _, after = _ways(connection, rows, layout)
    name = f"dot/{connection.number}"
    is_outside = connection.origin == "outside"
    if after and not (is_outside and layout.form.name == "phone"):
        slanted_stretch = after[1:3]
        at = _along(slanted_stretch, _OUTSIDE_ARRIVAL_SHARE if is_outside else _ARRIVAL_SHARE)
        yield _draw_dot(f"{name}/arrived", at, connection, *_pod_and_mode(connection, routing))
    yield from _draw_cross(connection, routing, rows, layout)


def _draw_cross(
    connection: Connection, routing: Routing, rows: Rows, layout: Layout
) -> Iterator[Shape]:
    """Draw a cross where a connection has failed: at a dead Pod, or at the rules."""
    if connection.outcome == "answered":
        return
    before, after = _ways(connection, rows, layout)
    end = after[-1] if after else before[-1]
    yield Icon(
        f"failed/{connection.number}",
        *end,
        "cross",
        size=22,
        fill="text:vermillion",
        layer=6,
        label=Words("a failed connection", "失败的连接"),
        details=connection_details(connection, *_pod_and_mode(connection, routing)),
    )

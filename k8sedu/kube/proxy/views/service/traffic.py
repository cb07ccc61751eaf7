"""The thick lines of the picture of a Service, and the connections that travel on them.

A dot passes below the boxes, so it never covers a rule. It enters the rules on the left and comes
out at the rule that chose its Pod.

A *stretch* is one straight segment of a line. Orange lines carry traffic to the ClusterIP, purple
ones traffic to the NodePort, and a dashed red line belongs to a stale rule.
"""

import math
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise

from k8sedu.kube.proxy.views.service.labels import draw_mark
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY, Layout, Rows, outbound, right
from k8sedu.kube.proxy.views.service.moment import Connection, Flight, Routing, has_local_node_port
from k8sedu.kube.proxy.views.service.words import connection_details
from k8sedu.language import Words
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape, Token

DOT_RADIUS = 6.5
LIVE_DOT_RADIUS = 9.5
LANDING_US = 400_000
"""How long a lab shows what has become of a dot."""
BOUNCE = (-50, 34)
"""How far a lost connection falls back."""
HIDDEN_TIME_SHARE = 0.15
"""The share of its usual time that a dot needs for the distance that it covers below the rules."""
type Polyline = tuple[Point, ...]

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
_HIDING_DEPTH = DOT_RADIUS + 3


def draw_lines(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the lines from the clients to the rules, and from each rule to its Pod."""
    if not routing.service.cluster_ip:
        yield from _draw_direct_lines(routing, rows, layout)
        return
    yield draw_line("line/client", layout.inbound, "orange", _CLIENT_LINE_WIDTH)
    if layout.outside is not None:
        yield draw_line("line/outside", layout.from_outside, "purple", LINE_WIDTH)
    is_node_port_local = has_local_node_port(routing.rules, routing.service)
    for key, rule in rows.rules.items():
        role = "orange" if key == FOLDED_KEY or key in routing.rules.inside else "purple"
        if routing.is_stale(key):
            role = "vermillion"
        path = outbound(rule, rows.pods[key], layout)
        yield draw_line(f"line#{key}", path, role, LINE_WIDTH)
        if is_node_port_local and role == "orange" and key in map(rows.key, routing.rules.outside):
            # Both addresses use this rule, so the NodePort gets a second line beside the first.
            parallel_path = tuple((x, y + _PARALLEL_OFFSET) for x, y in path)
            yield draw_line(f"line/outside#{key}", parallel_path, "purple", LINE_WIDTH)
    if is_node_port_local and not routing.rules.outside:
        # This node has no Pod for the NodePort, so its line ends in a cross.
        x, y = layout.from_outside[-1]
        y += _DEAD_END_OFFSET
        yield Icon("line/outside/end", x, y, "cross", size=18, fill="text:vermillion", layer=6)


def _draw_direct_lines(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the lines of a headless Service, which lead from the client straight to the Pods."""
    ready = (endpoint for endpoint, state in routing.listed.items() if state == "ready")
    for key in dict.fromkeys(map(rows.key, ready)):
        yield draw_line(
            f"line#{key}", _trace_direct_path(rows.pods[key], layout), "orange", LINE_WIDTH
        )


def draw_direct_connection(name: str, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw a connection to the address of one Pod, which fails once that Pod is dead."""
    for pod in (pod for pod in rows.shown if pod.name == name):
        path = _trace_direct_path(rows.pods[pod.endpoint], layout)
        _, (left, y), (fork_x, _), bend, _ = path
        is_dead = pod.state == "dead"
        yield draw_line("direct", path, "vermillion" if is_dead else "orange", LINE_WIDTH)
        yield Label("direct/text", (left + fork_x) / 2, y - _DIRECT_LABEL_RISE, pod.endpoint)
        if is_dead:
            yield Icon("direct/cross", *bend, "cross", size=22, fill="text:vermillion", layer=6)


def _trace_direct_path(pod: Box, layout: Layout) -> Polyline:
    start, end = layout.inbound
    _, y = end
    fork = (right(layout.rules) - _DIRECT_FORK_FROM_RIGHT, y)
    bend = (layout.pods.x - _DIRECT_BEND_MARGIN, pod.level)
    return start, end, fork, bend, (pod.x, pod.level)


@lru_cache(maxsize=256)
def draw_line(
    name: str, path: Polyline, role: str, width: float, *, is_arrow: bool = True
) -> Group:
    """Draw a line that carries traffic. It is dashed if it has the color of failure."""
    dashed = role == "vermillion"
    return thread(name, path, role=role, width=width, is_arrow=is_arrow, dashed=dashed, layer=1)


def draw_dots(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the connections that are on their way, or else the latest ones."""
    radius = LIVE_DOT_RADIUS if layout.is_live else DOT_RADIUS
    for flight in routing.flights:
        to_rules, to_pod = _trace_paths(flight.connection, rows, layout)
        yield _draw_moving_dot(
            flight, to_rules, to_pod, *_pod_and_mode(flight.connection, routing), radius=radius
        )
    yield from _draw_resting_dots(routing, rows, layout)
    if routing.ended is not None and routing.ended.origin != "others":
        yield from _draw_cross(routing.ended, routing, rows, layout)


def draw_landing(flight: Flight, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Let a Pod light up when it answers, and let a lost connection bounce off."""
    connection = flight.connection
    to_rules, to_pod = _trace_paths(connection, rows, layout)
    if connection.endpoint and not to_pod:
        return  # its rule has just been removed
    name = f"dot/{connection.number}/landing"
    period_us = (flight.until_us, flight.until_us + LANDING_US)
    if connection.outcome == "answered":
        if any(pod.state == "dead" for pod in rows.shown if pod.endpoint == connection.endpoint):
            return
        box = rows.pods[rows.key(connection.endpoint)]
        fading = Ramp(*period_us, 0.7, 0.0)
        yield Rect(name, *box, r=8, stroke="green", width=7, opacity=fading, layer=2)
        return
    x, y = (to_pod or to_rules)[-1]
    yield Token(
        name,
        Ramp(*period_us, x, max(x + BOUNCE[0], LIVE_DOT_RADIUS)),
        Ramp(*period_us, y, y + BOUNCE[1]),
        r=LIVE_DOT_RADIUS,
        fill="vermillion",
        icon="cross",
        tail=0,
        layer=6,
    )


def _pod_and_mode(connection: Connection, routing: Routing) -> tuple[str, str]:
    pod = routing.pod_at(connection.endpoint)
    return pod.name if pod is not None else "–", routing.rules.mode


def _trace_paths(connection: Connection, rows: Rows, layout: Layout) -> tuple[Polyline, Polyline]:
    """Return the way of a connection to the rules, and from there to its Pod if it has one."""
    to_rules = layout.from_outside if connection.origin == "outside" else layout.inbound
    key = rows.key(connection.endpoint)
    if not connection.endpoint or key not in rows.rules:
        return to_rules, ()
    return to_rules, outbound(rows.rules[key], rows.pods[key], layout)


def _draw_dot(
    name: str,
    position: Point,
    connection: Connection,
    pod: str,
    mode: str,
    *,
    radius: float = DOT_RADIUS,
) -> Shape:
    number = connection.number
    label = Words(f"connection {number}", f"第 {number} 个连接")
    details = connection_details(connection, pod, mode)
    return draw_mark(
        name, *position, connection.origin, r=radius, layer=2, label=label, details=details
    )


@lru_cache(maxsize=256)
def _draw_moving_dot(
    flight: Flight, to_rules: Polyline, to_pod: Polyline, pod: str, mode: str, *, radius: float
) -> Group:
    """Draw a dot that follows a line with corners. A `Ramp` animates only a straight move, so the
    dot is wrapped in one group per stretch. The groups move in turn, and their offsets add up.
    """
    name = f"dot/{flight.connection.number}"
    inside_client = _extend_into_box(to_rules[1], to_rules[0])
    inside_rules = _extend_into_box(to_rules[-2], to_rules[-1])
    path = (inside_client, *to_rules[1:-1], inside_rules)
    hidden_index = len(path) - 1  # the next stretch passes below the rules
    if to_pod:
        inside_pod = _extend_into_box(to_pod[-2], to_pod[-1])
        path += (*to_pod[:-1], inside_pod)
    lengths = [math.dist(*stretch) for stretch in pairwise(path)]
    if to_pod:
        lengths[hidden_index] *= HIDDEN_TIME_SHARE
    # Each stretch gets a share of the flight's time in proportion to its length.
    span_us = flight.until_us - flight.from_us
    shares = (distance / sum(lengths) for distance in accumulate(lengths, initial=0))
    times_us = [flight.from_us + round(span_us * share) for share in shares]
    shape = _draw_dot(name, path[0], flight.connection, pod, mode, radius=radius)
    for number, ((x1, y1), (x2, y2)) in enumerate(pairwise(path)):
        x = _move_by(x2 - x1, times_us[number], times_us[number + 1])
        y = _move_by(y2 - y1, times_us[number], times_us[number + 1])
        shape = Group(f"{name}/way/{number}", x, y, (shape,), layer=2)
    assert isinstance(shape, Group)
    return shape


def _move_by(distance: float, from_us: int, until_us: int) -> Ramp | float:
    return Ramp(from_us, until_us, 0.0, distance) if distance else 0.0


def _extend_into_box(origin: Point, edge: Point) -> Point:
    """Return the point just behind the edge of a box, where a dot is out of sight."""
    return _interpolate((origin, edge), 1 + _HIDING_DEPTH / math.dist(origin, edge))


def _interpolate(stretch: Sequence[Point], share: float) -> Point:
    (x1, y1), (x2, y2) = stretch
    return x1 + (x2 - x1) * share, y1 + (y2 - y1) * share


def _draw_resting_dots(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the latest connections on both sides of the rules, so that the reader can click one."""
    latest_by_row: dict[tuple[str, str], Connection] = {}
    for connection in routing.resting:
        latest_by_row[connection.origin, rows.key(connection.endpoint)] = connection
    for origin in ("client", "outside"):
        connections = [
            connection for (source, _), connection in latest_by_row.items() if source == origin
        ]
        max_dots = 1 if layout.form.name == "phone" else len(RESTING_SHARES)
        for index, connection in enumerate(connections[-max_dots:]):
            to_rules, _ = _trace_paths(connection, rows, layout)
            position = _interpolate(to_rules[:2], RESTING_SHARES[index])
            yield _draw_dot(
                f"dot/{connection.number}/sent",
                position,
                connection,
                *_pod_and_mode(connection, routing),
            )
        for connection in connections:
            yield from _draw_arrival(connection, routing, rows, layout)


def _draw_arrival(
    connection: Connection, routing: Routing, rows: Rows, layout: Layout
) -> Iterator[Shape]:
    _, to_pod = _trace_paths(connection, rows, layout)
    name = f"dot/{connection.number}"
    is_outside = connection.origin == "outside"
    if to_pod and not (is_outside and layout.form.name == "phone"):
        slanted_stretch = to_pod[1:3]
        position = _interpolate(
            slanted_stretch, _OUTSIDE_ARRIVAL_SHARE if is_outside else _ARRIVAL_SHARE
        )
        yield _draw_dot(
            f"{name}/arrived", position, connection, *_pod_and_mode(connection, routing)
        )
    yield from _draw_cross(connection, routing, rows, layout)


def _draw_cross(
    connection: Connection, routing: Routing, rows: Rows, layout: Layout
) -> Iterator[Shape]:
    """Draw a cross where a connection has failed: at a dead Pod, or at the rules."""
    if connection.outcome == "answered":
        return
    to_rules, to_pod = _trace_paths(connection, rows, layout)
    end = to_pod[-1] if to_pod else to_rules[-1]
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

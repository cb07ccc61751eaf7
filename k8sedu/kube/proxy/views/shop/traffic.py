"""The customers, the lines from them to the Pods, and the requests on their way.

A line leads to each Pod that has a rule. It is dashed and red if that Pod cannot answer. Open
connections are a dark line of their own, which outlasts the rule.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache

from k8sedu.kube.customers.snapshots import is_retry
from k8sedu.kube.customers.views.words import write_rate
from k8sedu.kube.proxy.views.service.labels import text
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY, bottom, right
from k8sedu.kube.proxy.views.service.traffic import draw_line
from k8sedu.kube.proxy.views.shop.layout import DOT_RADIUS, Layout, Rows
from k8sedu.kube.proxy.views.shop.moment import FLIGHT_TICKS, LANDING_TICKS, Flight, Lane, Moment
from k8sedu.kube.proxy.views.shop.queues import NOTE_OFFSET, draw_dot, locate_place, write_note
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape

CUSTOMERS = Words("customers", "顾客")
LINE_WIDTH = 2.5
TEXT_PITCH = 17
MAX_RETRY_WIDTH = 6
CROSS_FALL = (-36, 4)
"""How far a failed request bounces back. It stays on its line, between the notes."""


def write_customer_rate(rate: float) -> Words:
    """Return the number of customers per second."""
    return say("{rate} a second", "每秒 {rate} 位", rate=write_rate(rate))


def write_retry_rate(rate: float) -> Words:
    """Return the number of retries per second."""
    number = write_rate(rate)
    noun = "retry" if number == "1" else "retries"
    return Words(f"{number} {noun} a second", f"每秒重试 {number} 次")


def write_stride(stride: int) -> Words:
    """Return what a moving dot stands for."""
    return say("a moving dot is {n:,} requests", "一个动点代表 {n:,} 个请求", n=stride)


def count_connections(count: int) -> Words:
    """Return a number of open connections."""
    return Words(plural(count, "connection"), f"{count} 个连接")


@lru_cache(maxsize=64)
def draw_customers(rate: Words, box: Box, *, has_menu: bool) -> Group:
    """Draw where the requests come from."""
    middle = box.w / 2
    parts = (
        Rect("customers/box", 0, 0, box.w, box.h, r=8, fill="paper", stroke="muted"),
        Label("customers/name", middle, box.h / 2 - 10, CUSTOMERS, size=15, weight=600),
        text(
            "customers/rate", middle, box.h / 2 + 10, rate, box.w - 2, anchor="middle", fill="muted"
        ),
    )
    menu = "customers" if has_menu else None
    return Group("customers", box.x, box.y, parts, layer=3, label=menu and CUSTOMERS, menu=menu)


def draw_stride(stride: int, layout: Layout) -> Iterator[Shape]:
    """Say that a moving dot stands for several requests, if it does."""
    if stride == 1:
        return
    x = 1.0
    y = bottom(layout.nodes) - TEXT_PITCH - 8
    if layout.is_unfolded:
        y = 8 if layout.slice is None else bottom(layout.slice) + 8
    if layout.is_phone:
        x = right(layout.entrance) + 12
        y = bottom(layout.entrance) - TEXT_PITCH - 10
    count = say("{n:,} requests", "{n:,} 个请求", n=stride)
    yield muted_text("stride/dot", x, y, Words("moving dot =", "一个动点 ="))
    yield muted_text("stride/count", x, y + TEXT_PITCH, count)


def _trace_line(key: str, rows: Rows, layout: Layout) -> tuple[Point, ...]:
    rule = rows.rules.get(key, layout.entrance)
    return layout.trace_outbound(rule.level, rows.pods[key].level)


def _group_by_row(rows: Rows) -> Iterator[tuple[str, Sequence[Lane]]]:
    for lane in rows.shown:
        yield lane.pod.name, (lane,)
    if rows.folded:
        yield FOLDED_KEY, rows.folded


def draw_lines(rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the line to the rules, those from the rules to the Pods, and the open connections."""
    yield draw_line("line/customers", layout.inbound, "orange", LINE_WIDTH, is_arrow=False)
    has_connections = any(lane.queue.connections for lane in (*rows.shown, *rows.folded))
    for key, lanes in _group_by_row(rows):
        path = _trace_line(key, rows, layout)
        if ruled := [lane for lane in lanes if lane.pod.rule]:
            is_dead_end = all(lane.is_dead_end for lane in ruled)
            role = "vermillion" if is_dead_end else "orange"
            # Beside open connections, a rule carries almost nothing.
            width = 1 if has_connections else LINE_WIDTH
            yield draw_line(f"line#{key}", path, role, width, is_arrow=False)
        if count := sum(lane.queue.connections for lane in lanes):
            yield draw_line(f"open#{key}", path, "purple", min(2 + count, 8), is_arrow=False)
            # A probe's name needs the same place, and on a phone so does a note.
            is_taken = lanes[0].queue.probes or (layout.is_phone and write_note(lanes[0]))
            if rows.has_notes and key != FOLDED_KEY and not is_taken:
                x = layout.nodes.x + 9
                y = rows.pods[key].level + NOTE_OFFSET
                yield body_text(f"open/{key}", x, y, count_connections(count), fill="text:purple")


def draw_flights(moment: Moment, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the requests that are on their way, and a cross for each that has just failed."""
    lanes = {lane.pod.name: lane for lane in moment.lanes}
    shapes: dict[object, Shape] = {}
    for flight in moment.flights:
        arrival = flight.arrival
        lane = lanes.get(arrival.pod)
        path = () if lane is None else _trace_line(rows.key(arrival.pod), rows, layout)
        if arrival.pod and lane is None:
            continue  # its Pod does not exist yet, or is long gone
        # The instant retries of one customer would cover each other.
        key = arrival.time_us, arrival.pod
        if arrival.time_us <= moment.time_us:
            if arrival.failure:
                shapes.setdefault(key, _draw_cross(flight, path, layout, moment.tick_us))
        elif lane is None or lane.is_reached:
            shapes.setdefault(key, _draw_flight(flight, path, layout, moment.tick_us))
    # A proxy that tries another Pod sends the same request twice.
    yield from {shape.id: shape for shape in shapes.values()}.values()


@lru_cache(maxsize=512)
def _draw_flight(flight: Flight, path: tuple[Point, ...], layout: Layout, tick_us: int) -> Shape:
    """Draw a dot that goes from inside the customers' box to its place in a queue. It changes its
    direction only once or twice, so one ramp for each coordinate is enough.
    """
    arrival = flight.arrival
    name = f"dot/{arrival.ticket}"
    end_us = arrival.time_us
    start_us = end_us - FLIGHT_TICKS * tick_us
    (start_x, start_y), (door_x, door_y) = layout.inbound
    end_x = door_x
    end_y = door_y
    if path:
        _, end_y = path[-1]
        end_x = locate_place(flight.place, layout)
        end_x -= 2 * DOT_RADIUS if arrival.failure else 0
    is_hollow = is_retry(arrival.ticket)
    if layout.is_phone:
        start_y -= DOT_RADIUS
        share = (end_y - start_y) / (end_y - start_y + end_x - start_x)
        turn_us = start_us + round((end_us - start_us) * share)
        x = Ramp(turn_us, end_us, start_x, end_x)
        return draw_dot(name, x, Ramp(start_us, turn_us, start_y, end_y), is_hollow=is_hollow)
    start_x -= DOT_RADIUS
    x = Ramp(start_us, end_us, start_x, end_x)
    if not path:
        return draw_dot(name, x, start_y, is_hollow=is_hollow)

    def find_time_us(passed_x: float) -> int:
        return start_us + round((end_us - start_us) * (passed_x - start_x) / (end_x - start_x))

    (edge_x, rule_y), (bend_x, _), (lane_x, _), _ = path
    y = Ramp(find_time_us(bend_x), find_time_us(lane_x), rule_y, end_y)
    if not layout.has_rule_rows:
        return draw_dot(name, x, y, is_hollow=is_hollow)
    # Out of sight, the dot moves over to its rule.
    shift = Ramp(find_time_us(door_x + 10), find_time_us(edge_x - 10), start_y - rule_y, 0.0)
    return Group(f"{name}/way", 0, shift, (draw_dot(name, x, y, is_hollow=is_hollow),), layer=2)


def _draw_cross(flight: Flight, path: tuple[Point, ...], layout: Layout, tick_us: int) -> Icon:
    x, y = (path or layout.inbound)[-1]
    period_us = flight.arrival.time_us, flight.arrival.time_us + LANDING_TICKS * tick_us
    x -= 0 if layout.is_phone and not path else 10
    fall_x, fall_y = CROSS_FALL
    if layout.is_phone and not path:
        fall_x = -fall_x
        y -= 14
    return Icon(
        f"failed/{flight.arrival.ticket}",
        Ramp(*period_us, x, x + fall_x),
        Ramp(*period_us, y, y + (fall_y if flight.arrival.ticket % 2 else -fall_y)),
        "cross",
        size=20,
        fill="text:vermillion",
        layer=6,
    )


def draw_retries(moment: Moment, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the way back to the customers while they retry. It thickens with the retries."""
    if not moment.retry_rate:
        return
    path = layout.trace_way_back(rows)
    width = min(1.5 + round(2 * moment.retry_rate / max(moment.rate, 1)), MAX_RETRY_WIDTH)
    yield _draw_way_back(path, width)
    (start_x, _), (corner_x, corner_y), (end_x, end_y) = path[-3:]
    words = write_retry_rate(moment.retry_rate)
    place = corner_x + 12, corner_y + 18
    if layout.is_phone:
        place = end_x + 16, end_y + 19
    elif layout.is_unfolded:
        place = start_x + 12, corner_y + 2
    yield body_text("retries/rate", *place, words, weight=600, fill="text:orange")
    if layout.is_phone:
        return
    duration_us = LANDING_TICKS * moment.tick_us
    turn_share = (start_x - corner_x) / (start_x - corner_x + abs(end_y - corner_y))
    retries = {flight.arrival.ticket: flight.arrival.time_us for flight in moment.flights}
    for ticket, time_us in retries.items():
        if is_retry(ticket) and time_us <= moment.time_us:
            turn_us = time_us + round(duration_us * turn_share)
            dot_x = Ramp(time_us, turn_us, start_x, corner_x)
            dot_y = Ramp(turn_us, time_us + duration_us, corner_y, end_y)
            yield draw_dot(f"retries/{ticket}", dot_x, dot_y, is_hollow=True)


@lru_cache(maxsize=32)
def _draw_way_back(path: tuple[Point, ...], width: float) -> Group:
    return thread("retries/way", path, width=width, dashed=True, layer=1)

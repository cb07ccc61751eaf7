"""The arrows between a client's lane and the store: one for each message, with its true times.

A message that is quick for the time axis is a vertical arrow. A slow one slants to the time of its
arrival, and grows while it is in flight. A lost one ends halfway, in a cross.
"""

from collections.abc import Iterator
from dataclasses import replace

from k8sedu.etcd.views.requests import wording
from k8sedu.etcd.views.requests.description import spell_reply
from k8sedu.etcd.views.requests.history import Exchange
from k8sedu.etcd.views.requests.lanes import ICON, OUTAGE, SPREAD, THICK, THIN, TICK
from k8sedu.etcd.views.requests.layout import Lane, Sheet
from k8sedu.language import Words
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.motion import Ramp, number_at
from k8sedu.stage.scenes.shapes import Icon, Line, Shape

UNREAD = Words("a reply that the client does not read", "客户端没有读到的回复")


def draw_arrows(
    sheet: Sheet, lane: Lane, exchange: Exchange, *, is_current: bool = False
) -> Iterator[Shape]:
    """Draw the arrows of a request, of its retries, and of their replies."""
    axis = sheet.axis
    name = f"{lane.id}/{exchange.number}/{'current' if is_current else 'arrow'}"
    width = THICK if is_current else THIN
    tail_y = lane.y - lane.inward * TICK
    request = Line(f"request/{name}", -SPREAD, tail_y, -SPREAD, lane.store_y, width=width)
    request = replace(request, stroke=sheet.choose_stroke(lane.id), label=exchange.command)
    if exchange.command and not exchange.requests:
        yield from _draw_instant(axis, request, exchange.start_us)
    for attempt, flight in enumerate(exchange.requests):
        arrow = replace(request, id=f"{request.id}/{attempt}") if attempt else request
        yield from _draw_flight(axis, arrow, flight)
    reply = Line(f"reply/{name}", SPREAD, lane.store_y, SPREAD, lane.y, width=width)
    unread = exchange.replies
    if exchange.outcome not in ("pending", "timed out"):
        color = wording.choose_outcome_style(exchange).color
        answer = replace(reply, stroke=color, label=spell_reply(exchange))
        unread = [flight for flight in unread if flight.number != exchange.answer.get("message")]
        if unread == list(exchange.replies):
            yield from _draw_instant(axis, answer, exchange.end_us)
        for flight in (flight for flight in exchange.replies if flight not in unread):
            # A reply to a paused client ends at the edge of the pause's bar.
            tip_y = lane.y + lane.inward * OUTAGE / 2 if flight.end_us < exchange.end_us else lane.y
            yield from _draw_flight(axis, replace(answer, y2=tip_y), flight)
    for flight in unread:
        arrow = replace(reply, id=f"{reply.id}/{flight.number}", stroke="grey", label=UNREAD)
        yield from _draw_flight(axis, arrow, flight)


def _draw_instant(axis: TimeAxis, arrow: Line, time_us: int) -> Iterator[Line]:
    """Draw an arrow at one time. Its x is its distance from that time."""
    if axis.holds(time_us):
        x = axis.x(time_us) + number_at(arrow.x1, time_us)
        yield replace(arrow, x1=x, x2=x, arrow=True, opacity=since(time_us), layer=NOTES)


def _draw_flight(axis: TimeAxis, arrow: Line, flight: Flight) -> Iterator[Shape]:
    """Draw the part of a message's flight that is in the window."""
    start_us = max(flight.sent_us, axis.start_us)
    end_us = min(flight.end_us, axis.end_us)
    if start_us > end_us:
        return
    shift = number_at(arrow.x1, start_us)
    tail_y = number_at(arrow.y1, start_us)
    tip_y = number_at(arrow.y2, start_us)
    if flight.is_lost:
        tip_y = (tail_y + tip_y) / 2
    px_per_us = (axis.right - axis.left) / max(axis.end_us - axis.start_us, 1)
    if (flight.end_us - flight.sent_us) * px_per_us < 2 * SPREAD:
        time_us = end_us if flight.is_reply else start_us
        (line,) = _draw_instant(axis, replace(arrow, y2=tip_y), time_us)
    else:
        height = Ramp(flight.sent_us, flight.end_us, tail_y, tip_y)
        tail_x = axis.x(start_us) + shift
        line = replace(
            arrow,
            x1=tail_x,
            y1=height.at(start_us),
            x2=Ramp(start_us, end_us, tail_x, axis.x(end_us) + shift),
            y2=Ramp(start_us, end_us, height.at(start_us), height.at(end_us)),
            opacity=since(start_us),
            layer=NOTES,
        )
    yield replace(line, arrow=not flight.is_lost, dashed=flight.is_lost)
    if flight.is_lost and flight.end_us == end_us:
        tip = number_at(line.x2, end_us), tip_y
        yield Icon(
            f"{line.id}/lost",
            *tip,
            "cross",
            size=ICON,
            fill="bad",
            opacity=since(end_us),
            layer=NOTES,
        )

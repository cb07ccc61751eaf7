"""The strip below a shop: requests against the capacity, and served and lost customers.

It lies on the axis of the scrubber. A bar appears when its period is over, so nothing lies ahead.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import count, pairwise
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.customers.views.words import write_rate
from k8sedu.kube.proxy.views.service.layout import bottom, right
from k8sedu.kube.proxy.views.shop.moment import NO_TOTALS, SECOND_US, Moment, Totals
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_right
from k8sedu.stage.scenes.axis import NOTES, PLAYHEAD, TICK_ROOM, TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Period
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Label, Line, Path, Shape
from k8sedu.stage.scenes.text_metrics import widest

MIN_BAR_PITCH = 4
MAX_BARS = 75
MIN_LOSS_HEIGHT = 3
"""A single lost customer must show."""
MARK_ROOM = 15
"""The height above the bars in which a change of the load is named."""
MORE = Words("more customers", "顾客增多")
FEWER = Words("fewer customers", "顾客减少")
SHORT_NAMES = {MORE: Words("more", "增多"), FEWER: Words("fewer", "减少")}
NARROW_STRIP = 400
_TIME = attrgetter("time_us")


class Bar(NamedTuple):
    """The requests of a period, the customers who have left in it, and the rates at its end."""

    start_us: int
    end_us: int
    requests: int
    answered: int
    lost: int
    capacity: float
    rate: float


def make_axis(period: Period, box: Box) -> TimeAxis:
    """Return the axis of a strip."""
    return TimeAxis(*period, box.x, right(box), box.y, bottom(box))


def list_bars(moment: Moment, axis: TimeAxis) -> Iterator[Bar]:
    """Yield the bars that are complete at a moment."""
    most = min(MAX_BARS, (axis.right - axis.left) / MIN_BAR_PITCH)
    widths_us = (digit * 10**power * SECOND_US for power in count() for digit in (1, 2, 5))
    width_us = next(width for width in widths_us if width * most >= axis.end_us - axis.start_us)
    totals = moment.totals

    def find_totals(time_us: int) -> Totals:
        position = bisect_right(totals, time_us, key=_TIME)
        return totals[position - 1] if position else NO_TOTALS

    first_us = axis.start_us - axis.start_us % width_us
    before = find_totals(first_us)
    for start_us in range(first_us, axis.end_us, width_us):
        end_us = min(start_us + width_us, axis.end_us)
        if end_us > moment.time_us:
            return
        after = find_totals(end_us)
        if after is not before:
            yield Bar(
                start_us,
                end_us,
                requests=after.requests - before.requests,
                answered=after.answered - before.answered,
                lost=after.lost - before.lost,
                capacity=after.capacity,
                rate=after.rate,
            )
        before = after


def list_changes(bars: Sequence[Bar]) -> Iterator[tuple[int, Words]]:
    """Yield the start of each bar in which the rate of customers begins to rise or to fall."""
    trend = None
    for before, bar in pairwise(bars):
        previous_trend = trend
        trend = None
        if bar.rate != before.rate:
            trend = MORE if bar.rate > before.rate else FEWER
        if trend is not None and trend != previous_trend:
            yield bar.start_us, trend


def write_totals(moment: Moment) -> tuple[Words, Words, Words, Words]:
    """Return the load, the capacity, and the customers who have been lost and served so far."""
    return (
        say("requests {rate}/s", "请求 {rate}/秒", rate=write_rate(moment.load)),
        say("capacity {rate}/s", "容量 {rate}/秒", rate=write_rate(moment.capacity)),
        say("{count:,} lost", "流失 {count:,}", count=moment.lost),
        say("{count:,} served", "已服务 {count:,}", count=moment.answered),
    )


def draw_strip(moment: Moment, axis: TimeAxis) -> Iterator[Shape]:
    """Draw the bars with their labels, the ruler and the playhead."""
    load, capacity, lost, served = write_totals(moment)
    x = axis.left - 8
    pitch = min((axis.bottom - axis.top - 14) / 3, 18)
    y = axis.bottom - 7
    yield bold_right("strip/requests/text", x, y - 3 * pitch, load, fill="text:orange")
    yield body_right("strip/capacity/text", x, y - 2 * pitch, capacity)
    ink = "text:vermillion" if moment.lost else "muted"
    yield bold_right("strip/lost/text", x, y - pitch, lost, fill=ink)
    yield bold_right("strip/served/text", x, y, served, fill="text:green")
    yield from _draw_bars(tuple(list_bars(moment, axis)), axis)
    yield from _draw_axis(moment, axis)


def _draw_axis(moment: Moment, axis: TimeAxis) -> Iterator[Shape]:
    """Draw the ruler and the playhead, which must cross no text."""
    # The player extends the playhead down to its own label of the time, through those of the ticks.
    start_x = axis.x(moment.time_us)
    end_x = axis.x(moment.time_us + moment.tick_us)
    ruler = (
        shape for shape, left, end in _list_ruler(axis) if not (left <= end_x and start_x <= end)
    )
    yield Group("axis/ruler", 0, 0, tuple(ruler), layer=NOTES)
    x = Ramp(axis.start_us, axis.end_us, axis.left, axis.right)
    top = axis.top + MARK_ROOM
    yield Line("axis/playhead", x, top, x, axis.bottom, stroke="ink", layer=PLAYHEAD)


@lru_cache(maxsize=16)
def _list_ruler(axis: TimeAxis) -> tuple[tuple[Shape, float, float], ...]:
    """Return the shapes of the ruler, each with the two ends of its text; -1 if it has none."""
    room = TICK_ROOM
    # The ticks of a short period have long labels, in milliseconds.
    if axis.right - axis.left < NARROW_STRIP and axis.end_us - axis.start_us >= 5 * SECOND_US:
        room = 1.5 * widest(f"{axis.end_us // SECOND_US} s") + 4
    spans: list[tuple[Shape, float, float]] = []
    for shape in axis.draw_ruler(room):
        if (
            isinstance(shape, Label)
            and isinstance(shape.text, str)
            and not isinstance(shape.x, Ramp)
        ):
            half = widest(shape.text) / 2 + 1
            spans.append((shape, shape.x - half, shape.x + half))
        else:
            spans.append((shape, -1, -1))
    return tuple(spans)


@lru_cache(maxsize=16)
def _draw_bars(bars: tuple[Bar, ...], axis: TimeAxis) -> tuple[Group, Group]:
    def find_rate(bar: Bar, customers: int) -> float:
        # The last bar of a run can be a fraction of a second, whose rate would be mere noise.
        return customers * SECOND_US / max(bar.end_us - bar.start_us, SECOND_US)

    peaks = (
        max(find_rate(bar, max(bar.requests, bar.answered + bar.lost)), bar.capacity)
        for bar in bars
    )
    unit = (axis.bottom - axis.top - MARK_ROOM - MIN_LOSS_HEIGHT) / max(max(peaks, default=1), 1)
    loads = []
    served = []
    lost = []
    capacities = []
    for bar in bars:
        left = round(axis.x(bar.start_us), 1)
        end = round(axis.x(bar.end_us), 1)
        edge = max(round(end - (2 if end - left > 8 else 1), 1), left + 0.5)
        level = round(axis.bottom - unit * find_rate(bar, bar.answered))
        if bar.answered:
            served.append(f"M{left:g},{axis.bottom:g}V{level}H{edge:g}V{axis.bottom:g}Z")
        if bar.lost:
            top = level - max(round(unit * find_rate(bar, bar.lost)), MIN_LOSS_HEIGHT)
            lost.append(f"M{left:g},{level}V{top}H{edge:g}V{level}Z")
        loads.append((left, end, round(axis.bottom - unit * find_rate(bar, bar.requests))))
        capacities.append((left, end, round(axis.bottom - unit * bar.capacity)))
    load = _trace_steps(loads)
    area = load and f"{load}V{axis.bottom:g}H{loads[0][0]:g}Z"
    paths = (
        Path("strip/requests/area", area, fill="wash:orange"),
        Path("strip/served/bars", "".join(served), fill="green"),
        Path("strip/lost/bars", "".join(lost), fill="vermillion"),
        Path("strip/requests/line", load, stroke="orange", width=2),
        Path("strip/capacity/line", _trace_steps(capacities), stroke="ink", dashed=True),
    )
    changes = tuple(_draw_changes(bars, axis))
    lines = (shape for shape in changes if isinstance(shape, Path))
    names = tuple(shape for shape in changes if isinstance(shape, Label))
    return (
        Group("strip", 0, 0, (*lines, *(path for path in paths if path.d))),
        Group("strip/changes", 0, 0, names, layer=NOTES),
    )


def _trace_steps(steps: Sequence[tuple[float, float, int]]) -> str:
    """Return the path of a staircase. A step is its left end, its right end and its level."""
    return "".join(
        f"H{left:g}V{y}H{end:g}" if place else f"M{left:g},{y}H{end:g}"
        for place, (left, end, y) in enumerate(steps)
    )


def _draw_changes(bars: Sequence[Bar], axis: TimeAxis) -> Iterator[Shape]:
    """Mark the last two changes of the load. The earlier one is marked only if there is room."""
    free_x = axis.right
    for time_us, words in reversed(list(list_changes(bars))[-2:]):
        name = f"strip/change/{time_us}"
        x = round(axis.x(time_us), 1)
        label = _name_change(f"{name}/text", words, x, axis._replace(right=free_x))
        if label is not None:
            yield Path(
                f"{name}/line", f"M{x:g},{axis.top:g}V{axis.bottom:g}", stroke="grey", width=1
            )
            yield label
            is_before = label.anchor == "end"
            free_x = x - (widest(SHORT_NAMES[words]) + 8 if is_before else 0)


def _name_change(name: str, words: Words, x: float, room: TimeAxis) -> Label | None:
    """Return a label that touches its line, if possible on the side of the time that it names."""
    y = room.top + 7
    for text in (words, SHORT_NAMES[words]):
        if x + widest(text) + 8 <= room.right:
            return body_text(name, x + 4, y, text, fill="muted")
    short = SHORT_NAMES[words]
    if room.left + widest(short) + 8 <= x <= room.right:
        return body_right(name, x - 4, y, short, fill="muted")
    return None

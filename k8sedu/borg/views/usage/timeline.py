"""The usage of one machine over time, stacked by job, with a cross wherever it has killed tasks."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from k8sedu.borg.views.usage.layers import MARKS, TRACK, lift_labels
from k8sedu.borg.views.usage.state import Layer, Period, Timeline
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.layout.text_styles import body_right, body_text, muted_right, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.amounts import amount
from k8sedu.workload.views.decision.history import format_time

MIN_HEIGHT = 92
PLOT_TOP = 18
KILLS_Y = 8
TIMES_HEIGHT = 16
MIN_NAMED_HEIGHT = 13
PRESENT_WIDTH = 10
"""The least width of the present usage, so that a change shows at the instant when it happens."""
PERIOD_INSET = 28
"""A period often begins with a kill, whose cross must not read as a part of the period's name."""
KILL_PITCH = 36
"""Kills within this many pixels share one cross."""


class Axes(NamedTuple):
    """The scales of the plot, which begins at x = 0."""

    timeline: Timeline
    width: float
    bottom: float

    def x(self, time_us: int) -> float:
        """Return the position of a time."""
        start_us = self.timeline.start_us
        return round(self.width * (time_us - start_us) / (self.timeline.end_us - start_us), 1)

    def y(self, value: int) -> float:
        """Return the position of an amount."""
        share = min(value / max(self.timeline.capacity, 1), 1)
        return round(self.bottom - (self.bottom - PLOT_TOP) * share, 1)


def draw_timeline(timeline: Timeline, resource: str, labels: Labels, box: Box) -> Group:
    """Draw the chart in a box. The capacity is written to the left of it."""
    axes = Axes(timeline, box.w, box.h - TIMES_HEIGHT)
    now_x = axes.x(timeline.now_us)
    present_x = max(round(now_x - PRESENT_WIDTH, 1), 0)
    edges = [*(min(axes.x(time_us), present_x) for time_us in timeline.times_us), now_x]
    shapes = list(_draw_periods(axes, labels))
    floors: Sequence[int] = [0] * len(timeline.times_us)
    for layer in timeline.layers:
        tops = [floor + value for floor, value in zip(floors, layer.amounts, strict=True)]
        heights = [(axes.y(floor), axes.y(top)) for floor, top in zip(floors, tops, strict=True)]
        shapes += _draw_layer(layer, edges, heights, labels)
        floors = tops
    marks = (*_draw_frame(axes, resource, labels), *_draw_kills(axes))
    shapes += (replace(mark, layer=MARKS) for mark in marks)
    return Group("chart", box.x, box.y, tuple(lift_labels(shapes)))


def describe_timeline(timeline: Timeline, resource: str, part: str) -> StateRow:
    """Return the chart in words: its period, the peak of each job, and the kills."""
    start = format_time(timeline.start_us)
    facts = [say("from {a} to {b}", "从 {a} 到 {b}", a=start, b=format_time(timeline.now_us))]
    for layer in timeline.layers:
        peak = amount(resource, max(layer.amounts))
        facts.append(say("{job} uses up to {n}", "{job} 最多使用 {n}", job=layer.job, n=peak))
    for period in timeline.periods:
        times = {"a": format_time(period.start_us), "b": format_time(period.end_us)}
        name = _name_period(period, NO_LABELS)
        facts.append(say("{x} from {a} to {b}", "{x}，从 {a} 到 {b}", x=name, **times))
    for time_us, count in Counter(timeline.kills_us).items():
        facts.append(say("{n} killed at {t}", "{t} 时终止 {n} 个", n=count, t=format_time(time_us)))
    return StateRow(_write_title(timeline.machine), tuple(map(Fact, facts)), part)


def _write_title(machine: str) -> Words:
    return say("{x} over time", "{x} 的用量变化", x=machine)


def _name_period(period: Period, labels: Labels) -> Words:
    return say("{job} at {n}", "{job} 用量 {n}", job=labels[period.job], n=period.amount)


def _draw_periods(axes: Axes, labels: Labels) -> Iterator[Shape]:
    """Yield a band for each period, with its name above the capacity if no cross is in the way."""
    taken = [(x - KILL_PITCH / 2, x + 7) for x in map(axes.x, axes.timeline.kills_us)]
    for number, period in enumerate(axes.timeline.periods):
        shape_id = f"chart/period/{number}"
        left = axes.x(period.start_us)
        right = axes.x(period.end_us)
        yield Rect(shape_id, left, 0, right - left, axes.bottom, fill="wash:orange", layer=TRACK)
        name = _name_period(period, labels)
        start = left + PERIOD_INSET
        end = start + widest(name)
        if end <= axes.width and all(end <= low or high <= start for low, high in taken):
            taken.append((start, end))
            yield body_text(f"{shape_id}/heading", start, KILLS_Y, name, fill="text:orange")


def _draw_layer(
    layer: Layer, edges: Sequence[float], heights: Sequence[tuple[float, float]], labels: Labels
) -> Iterator[Shape]:
    """Yield a job's area. `heights` has its floor and its top between each two edges."""
    columns = [
        (start, end, floor, top)
        for (start, end), (floor, top) in zip(pairwise(edges), heights, strict=True)
        if end > start
    ]
    if not columns:
        return
    upper = "".join(f"V{top:g}H{end:g}" for _, end, _, top in columns)
    lower = "".join(f"V{floor:g}H{start:g}" for start, _, floor, _ in reversed(columns))
    first_x, _, first_floor, _ = columns[0]
    outline = f"M{first_x:g},{first_floor:g}{upper}{lower}Z"
    shape_id = f"chart/job/{layer.job}"
    yield Path(shape_id, outline, fill=f"tint:{layer.role}", stroke=layer.role, width=0.6)
    name = labels[layer.job]
    if center := _find_room(columns, widest(name) + 6):
        yield Label(f"{shape_id}/job", *center, name)


def _find_room(
    columns: Sequence[tuple[float, float, float, float]], width: float
) -> tuple[float, float] | None:
    """Return the center of the first place in an area that is large enough for a name."""
    for first, (start, _, floor, top) in enumerate(columns):
        lower = floor
        upper = top
        for _, end, next_floor, next_top in columns[first:]:
            lower = min(lower, next_floor)
            upper = max(upper, next_top)
            if lower - upper < MIN_NAMED_HEIGHT:
                break
            if end - start >= width:
                return start + width / 2, (lower + upper) / 2
    return None


def _draw_frame(axes: Axes, resource: str, labels: Labels) -> Iterator[Shape]:
    timeline = axes.timeline
    now_x = axes.x(timeline.now_us)
    yield muted_right("chart/size", -6, PLOT_TOP, amount(resource, timeline.capacity))
    yield Line("chart/capacity", 0, PLOT_TOP, axes.width, PLOT_TOP, stroke="ink", dashed="4 2")
    yield Line("chart/base", 0, axes.bottom, axes.width, axes.bottom, stroke="grey", width=1)
    yield Line("chart/now", now_x, PLOT_TOP, now_x, axes.bottom + 2, stroke="ink", width=1)
    yield muted_text("chart/start", 0, axes.bottom + 9, format_time(timeline.start_us))
    title = _write_title(labels[timeline.machine])
    yield Label("chart/heading", axes.width / 2, axes.bottom + 9, title, fill="muted")
    yield muted_right("chart/end", axes.width, axes.bottom + 9, format_time(timeline.end_us))


def _draw_kills(axes: Axes) -> Iterator[Shape]:
    counts: dict[int, int] = {}
    for time_us in axes.timeline.kills_us:
        last_us = next(reversed(counts), None)
        is_near = last_us is not None and axes.x(time_us) - axes.x(last_us) < KILL_PITCH
        group_us = last_us if last_us is not None and is_near else time_us
        counts[group_us] = counts.get(group_us, 0) + 1
    for time_us, count in counts.items():
        shape_id = f"chart/kills/{time_us}"
        x = min(axes.x(time_us), axes.width - 6)
        usage_y = axes.y(_find_peak(axes.timeline, time_us))
        y: float = KILLS_Y
        if time_us in axes.timeline.overflows_us:
            # The need that caused the kill lasted for no time, so it has no area.
            ends = x, usage_y, x, PLOT_TOP - 4
            yield Line(f"{shape_id}/need", *ends, stroke="vermillion", width=2.5)
        elif count == 1 or usage_y > 2 * PLOT_TOP:  # a number must keep clear of the capacity
            y = usage_y - PLOT_TOP + KILLS_Y
        yield Icon(f"{shape_id}/cross", x, y, "cross", size=13, fill="vermillion")
        if count > 1:
            yield body_right(f"{shape_id}/count", x - 8, y, str(count), fill="text:vermillion")


def _find_peak(timeline: Timeline, time_us: int) -> int:
    """Return the machine's usage just before or just after an instant, whichever is higher."""
    before = max(bisect_left(timeline.times_us, time_us) - 1, 0)
    after = max(bisect_right(timeline.times_us, time_us) - 1, 0)
    return max(sum(layer.amounts[index] for layer in timeline.layers) for index in (before, after))

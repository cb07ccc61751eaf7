"""The last seconds of limit, reservation and usage, with the present at the right edge."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.borg.views.usage.totals import SERIES, UNITS, Sample, Totals, format_total
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_right, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.stage.scenes.shapes import Group, Icon, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.amounts import name_of

HEIGHT = 140
WINDOW_US = 30_000_000
PLOT_TOP = 22
PLOT_BOTTOM = 104
TIMES_Y = 114
KEY_Y = 131
PANEL_GAP = 20
SWATCH_WIDTH = 14
KILL_PITCH = 36
"""Kills within this many pixels share one cross."""
STYLES: dict[str, dict[str, Any]] = {
    "limit": {"fill": "wash:grey", "stroke": "grey", "width": 1},
    "reservation": {"fill": "sky"},
    "usage": {"fill": "muted"},
    "capacity": {"stroke": "vermillion", "dashed": True},
}


class Panel(NamedTuple):
    """The plot of one resource."""

    resource: str
    width: float
    now_us: int
    max_amount: float

    def x(self, time_us: int) -> float:
        """Return the position of a time."""
        return round(max(self.width * (1 - (self.now_us - time_us) / WINDOW_US), 0), 1)

    def y(self, amount: int) -> int:
        """Return the position of an amount."""
        return round(PLOT_BOTTOM - (PLOT_BOTTOM - PLOT_TOP) * amount / self.max_amount)


def draw_usage_strip(
    samples: Sequence[Sample],
    resources: Sequence[str],
    now_us: int,
    *,
    left: float,
    right: float,
    top: float,
) -> Iterator[Shape]:
    """Yield a panel for each resource. `samples` cover the window up to the present."""
    width = (right - left + PANEL_GAP) / len(resources) - PANEL_GAP
    for number, resource in enumerate(resources):
        capacity = max(sample.totals.capacity[resource] for sample in samples)
        limit = max(sample.totals.limit[resource] for sample in samples)
        panel = Panel(resource, width, now_us, max(1.25 * capacity, limit, 1))
        x = left + number * (width + PANEL_GAP)
        yield Group(f"usage/{resource}", x, top, tuple(_draw_panel(panel, samples)))
    yield _draw_key(left, top + KEY_Y)


def describe_usage_strip(totals: Totals, resources: Sequence[str]) -> Description:
    """Return the present totals in words."""
    rows = []
    for resource in resources:
        _, unit = UNITS[resource]
        facts = (
            Fact(
                say(
                    "{x} {n} {unit}",
                    "{x} {n} {unit}",
                    x=name,
                    n=format_total(total, resource),
                    unit=unit,
                )
            )
            for name, total in zip(SERIES.values(), totals, strict=True)
        )
        rows.append(StateRow(name_of(resource), tuple(facts), "usage"))
    return tuple(rows)


def _draw_panel(panel: Panel, samples: Sequence[Sample]) -> Iterator[Shape]:
    resource = panel.resource
    shape_id = f"usage/{resource}"
    totals = samples[-1].totals
    heading = say(
        "{usage} of {capacity} {unit} in use",
        "已用 {usage}/{capacity} {unit}",
        usage=format_total(totals.usage, resource),
        capacity=format_total(totals.capacity, resource),
        unit=UNITS[resource][1],
    )
    yield bold_text(f"{shape_id}/title", 0, 10, heading)
    # Of the samples at one position, the last one counts.
    totals_by_x = {panel.x(sample.time_us): sample.totals for sample in samples}
    for name, style in STYLES.items():
        yield Path(f"{shape_id}/{name}", _trace_series(panel, totals_by_x, name), **style)
    yield Line(f"{shape_id}/base", 0, PLOT_BOTTOM, panel.width, PLOT_BOTTOM, stroke="grey", width=1)
    start = say("{n} s ago", "{n} 秒前", n=WINDOW_US // 1_000_000)
    yield muted_text(f"{shape_id}/start", 0, TIMES_Y, start)
    yield muted_right(f"{shape_id}/now", panel.width, TIMES_Y, Words("now", "现在"))
    if resource != "cpu":  # a shortage of CPU kills nothing
        yield from _draw_kills(panel, samples)


def _trace_series(panel: Panel, totals_by_x: dict[float, Totals], name: str) -> str:
    """Return the outline of a staircase."""
    heights = {
        x: panel.y(getattr(totals, name)[panel.resource]) for x, totals in totals_by_x.items()
    }
    start_x, y = next(iter(heights.items()))
    outline = f"M{start_x:g},{y}"
    for x, new_y in heights.items():
        if new_y != y:
            outline += f"H{x:g}V{new_y}"
        y = new_y
    outline += f"H{panel.width:g}"
    return outline if name == "capacity" else f"{outline}V{PLOT_BOTTOM}H{start_x:g}Z"


def _draw_kills(panel: Panel, samples: Sequence[Sample]) -> Iterator[Shape]:
    counts: Counter[int] = Counter()
    group_us = -WINDOW_US
    for sample in samples:
        x = panel.x(sample.time_us)
        if sample.is_kill and x >= KILL_PITCH:
            if x - panel.x(group_us) >= KILL_PITCH:
                group_us = sample.time_us
            counts[group_us] += 1
    for time_us, count in counts.items():
        shape_id = f"usage/{panel.resource}/kills/{time_us}"
        number = body_right(
            f"{shape_id}/count", -8, 0, str(count), fill="text:vermillion", weight=700, halo="paper"
        )
        cross = Icon(f"{shape_id}/cross", 0, 0, "cross", size=13, fill="vermillion")
        yield Group(shape_id, min(panel.x(time_us), panel.width - 6), PLOT_TOP + 5, (number, cross))


@lru_cache(maxsize=8)
def _draw_key(left: float, y: float) -> Group:
    parts: list[Shape] = []
    x = 0.0
    for name, text in (SERIES | {"kills": Words("killed", "终止")}).items():
        shape_id = f"usage/key/{name}"
        if name == "kills":
            parts.append(Icon(shape_id, x + 8, 0, "cross", size=13, fill="vermillion"))
        elif name == "capacity":
            parts.append(Line(shape_id, x, 0, x + SWATCH_WIDTH, 0, **STYLES[name]))
        else:
            parts.append(Rect(shape_id, x, -5, SWATCH_WIDTH, 10, **STYLES[name]))
        parts.append(muted_text(f"{shape_id}/text", x + SWATCH_WIDTH + 3, 0, text))
        x += SWATCH_WIDTH + widest(text) + 11
    return Group("usage/key", left, y, tuple(parts))

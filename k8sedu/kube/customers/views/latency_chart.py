"""The latency of customers over the time of their arrival, above a strip with their losses.

The strip is part of the same Axes, so the chart fits wherever another one does.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import Any, NamedTuple

import numpy as np
from matplotlib.axes import Axes
from matplotlib.patches import StepPatch
from matplotlib.ticker import FixedLocator, FuncFormatter, NullLocator

from k8sedu.kube.customers.records import Report
from k8sedu.kube.customers.views.marks import list_incidents
from k8sedu.kube.customers.views.measures import (
    MIN_ANSWERS_FOR_P99,
    PERCENTILES,
    Intervals,
    describe_latency,
    divide_period,
    state_latency,
)
from k8sedu.kube.customers.views.services import require_reports
from k8sedu.kube.customers.views.visits import Visits, collect_visits
from k8sedu.kube.customers.views.words import write_losses, write_rate, write_time
from k8sedu.language import Words, join_with_and, join_with_commas, localize, say
from k8sedu.stage.plots import charts, incidents
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.end_labels import EndLabels
from k8sedu.stage.plots.ordinary_axes import replace_title, title_of
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import SECOND_US, TimeScale, choose_lanes, period_of
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart_with_scale
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

COLORS = ("blue", "green", "purple")
"""One for each Service. Of more Services, those with the most losses are shown."""
MAX_DOTS = 400
"""Up to this many answers get a dot each, instead of percentiles."""
LINE_STYLES = {50: (2.0, "-"), 90: (1.0, "-"), 99: (1.0, (0, (2, 1.2)))}
MAX_DESCRIBED_PERIODS = 5
# Heights, as shares of the Axes.
_STRIP_HEIGHTS = (0.2, 0.15, 0.12)
"""For one, two and three Services."""
_STRIP_GAP = 0.04
_LEAST_LOSS = 0.07
"""The share of a strip that shows even one lost customer."""
_EMPTY_RANGE_MS = 10, 10_000


class Series(NamedTuple):
    """The customers who have come to one Service in the chart's period."""

    name: str
    reports: Sequence[Report]
    visits: Visits
    intervals: Intervals


class Pen(NamedTuple):
    """Where and how the chart is drawn."""

    ax: Axes
    labels: EndLabels
    theme: Theme
    language: str | None

    def add_label(self, text: Words, x: float, y: float, role: str, **options: Any) -> None:
        """Write a label to the right of a point."""
        color = colour(role, self.theme)
        self.labels.add(text.in_(self.language), (x, y), color=color, **options)


@chart_with_scale
@takes("only")
@keep_text_plain()
def latency_chart(
    run: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the median, the 90th and the 99th percentile of the latency, or a dot for each of a few
    answers. Below them are the customers per second, and those of them who are lost.

    x is the time at which a customer arrives, and y is in milliseconds. `only` names Services.
    """
    reports = require_reports(run)
    period = period_of(run.duration_us, start_ms=start_ms, end_ms=end_ms)
    all_series = [_measure(name, reports[name], *period) for name in choose_lanes([*reports], only)]
    all_series.sort(key=lambda series: -series.visits.is_lost.sum())
    shown = sorted(all_series[: len(COLORS)], key=lambda series: series.name)
    title = _write_title(shown, len(all_series)).in_(language)
    ax = charts.axes(ax, title=title, size=(7.6, 3.7 + 0.5 * len(shown)), theme=theme)
    describe_axes(ax, tuple(map(_describe_series, shown)), language)
    height = _STRIP_HEIGHTS[len(shown) - 1]
    with charts.style(theme):
        TimeScale(*period).draw_axis(ax, language)
        ax.xaxis.label.set_text(Words("time of arrival (s)", "到达时间（秒）").in_(language))
        pen = Pen(ax, EndLabels(ax), theme, language)
        for index, (series, role) in enumerate(zip(shown, COLORS, strict=False)):
            prefix = series.name if len(shown) > 1 else ""
            _draw_latency(pen, series, role, prefix)
            bottom = (len(shown) - 1 - index) * (height + _STRIP_GAP)
            _draw_strip(pen, series, (bottom, height), prefix)
        floor = len(shown) * (height + _STRIP_GAP) + _STRIP_GAP
        _draw_scale(pen, floor=floor)
        if len(shown) == 1:
            _label_silence(pen, shown[0].intervals, floor=floor)
        marks = list_incidents(run, [report for series in shown for report in series.reports])
        incidents.mark(ax, marks, theme=theme, language=language, unit_us=SECOND_US)
    replace_title(ax, title_of(ax))
    return ax


def _measure(name: str, reports: Sequence[Report], start_us: int, end_us: int) -> Series:
    visits = collect_visits(reports)
    visits = visits.select((start_us <= visits.arrival_us) & (visits.arrival_us <= end_us))
    return Series(name, reports, visits, divide_period(visits, start_us, end_us))


# -- words -----------------------------------------------------------------------------------------


def _write_title(shown: Sequence[Series], service_count: int) -> Words:
    if len(shown) == 1:
        facts = filter(None, (_count_losses(shown[0]), describe_latency(shown[0].visits)))
        text = join_with_commas(facts, Words("; ", "；"))
        return say("{name}: {text}", "{name}：{text}", name=shown[0].name, text=text)
    names = join_with_and(series.name for series in shown)
    if service_count > len(shown):
        templates = "{names} ({n} of {total} Services)", "{names}（{total} 个 Service 中的 {n} 个）"
        names = say(*templates, names=names, n=len(shown), total=service_count)
    lost = sum(int(series.visits.is_lost.sum()) for series in shown)
    text = write_losses(lost, sum(series.visits.size for series in shown))
    return say("{name}: {text}", "{name}：{text}", name=names, text=text)


def _count_losses(series: Series) -> Words:
    return write_losses(int(series.visits.is_lost.sum()), series.visits.size)


def _describe_series(series: Series) -> StateRow:
    intervals = series.intervals
    facts = [_count_losses(series), state_latency(series.visits)]
    if waiting := int(series.visits.is_waiting.sum()):
        facts.append(say("{n:,} still waiting", "{n:,} 位仍在等待", n=waiting))
    if series.visits.size:
        rate = write_rate(intervals.arrived_per_s.max())
        facts.append(say("up to {n} arrivals/s", "每秒最多到达 {n} 位", n=rate))
    if series.visits.is_answered.any():
        answers = series.visits.select(series.visits.is_answered)
        time = write_time(answers.arrival_us[answers.stay_us.argmax()])
        facts.append(say("highest latency at {t}", "{t}时延迟最高", t=time))
    periods = list(_iter_periods(intervals, intervals.lost_per_s > 0))
    if len(periods) > MAX_DESCRIBED_PERIODS:
        periods = [(periods[0][0], periods[-1][1])]
    for start_s, end_s in periods:
        start = write_time(start_s * 1e6)
        end = write_time(end_s * 1e6)
        facts.append(say("losses between {a} and {b}", "{a}到 {b}之间有流失", a=start, b=end))
    return StateRow(f"Service {series.name}", tuple(Fact(fact) for fact in facts if fact))


def _iter_periods(intervals: Intervals, mask: Iterable[bool]) -> Iterator[tuple[float, float]]:
    """Yield the start and the end of each series of chosen intervals, in seconds."""
    first = 0
    for is_chosen, group in groupby(mask):
        last = first + len(list(group))
        if is_chosen:
            yield intervals.edges_s[first], intervals.edges_s[last]
        first = last


# -- the latency -----------------------------------------------------------------------------------


def _draw_latency(pen: Pen, series: Series, role: str, prefix: str) -> None:
    answers = series.visits.select(series.visits.is_answered)
    if answers.size > MAX_DOTS:
        _draw_percentiles(pen, series.intervals, role, prefix)
    elif answers.size:
        _draw_dots(pen, answers, role, prefix)


def _draw_percentiles(pen: Pen, intervals: Intervals, role: str, prefix: str) -> None:
    centers_s = (intervals.edges_s[:-1] + intervals.edges_s[1:]) / 2
    # A logarithmic axis has no place for a latency of 0.
    curves_ms = np.maximum(intervals.latencies_ms, 0.001)
    has_value = np.pad(np.isfinite(curves_ms[0]), 1)
    is_alone = has_value[1:-1] & ~has_value[:-2] & ~has_value[2:]
    last = np.flatnonzero(has_value)[-1] - 1
    color = colour(f"text:{role}", pen.theme)
    pen.ax.fill_between(
        centers_s, curves_ms[0], curves_ms[-1], color=colour(role, pen.theme), alpha=0.13, lw=0
    )
    for (percent, name), curve_ms in zip(PERCENTILES.items(), curves_ms, strict=True):
        if prefix and percent == 90:
            continue  # several Services leave no room for it
        label = _add_prefix(prefix, name)
        width, dashes = LINE_STYLES[percent]
        (line,) = pen.ax.plot(centers_s, curve_ms, color=color, linewidth=width, linestyle=dashes)
        line.set(label=label.in_(pen.language), gid=f"p{percent}")
        line.set(marker="o", markersize=1.5 + width, markevery=is_alone.tolist())
        pen.add_label(label, centers_s[last], curve_ms[last], f"text:{role}")


def _draw_dots(pen: Pen, answers: Visits, role: str, prefix: str) -> None:
    times_s = answers.arrival_us / 1e6
    latencies_ms = np.maximum(answers.stay_us, 1) / 1_000
    color = colour(f"text:{role}", pen.theme)
    label = _add_prefix(prefix, Words("answered customer", "得到响应的顾客")).in_(pen.language)
    pen.ax.plot(times_s, latencies_ms, "o", color=color, ms=3.5, mew=0, alpha=0.6, label=label)
    for percent in (50, 99) if answers.size >= MIN_ANSWERS_FOR_P99 else (50,):
        level_ms = float(np.percentile(latencies_ms, percent))
        width, dashes = LINE_STYLES[percent]
        name = _add_prefix(prefix, PERCENTILES[percent])
        (line,) = pen.ax.plot(times_s[[0, -1]], [level_ms] * 2, color=color, linestyle=dashes)
        line.set(linewidth=0.7 * width, label=name.in_(pen.language), gid=f"p{percent}")
        pen.add_label(name, times_s[-1], level_ms, f"text:{role}")


def _add_prefix(prefix: str, text: Words) -> Words:
    return say("{prefix} {text}", "{prefix} {text}", prefix=prefix, text=text) if prefix else text


def _draw_scale(pen: Pen, *, floor: float) -> None:
    """Fit a logarithmic axis above the strips. Axes that share it all keep their curves in view."""
    ax = pen.ax
    ranges_ms = [other.dataLim.intervaly for other in ax.get_shared_y_axes().get_siblings(ax)]
    values_ms = [value for pair in ranges_ms for value in pair if 0 < value < np.inf]
    low_ms = min(values_ms or _EMPTY_RANGE_MS) / 1.3
    high_ms = max(values_ms or _EMPTY_RANGE_MS) * 1.3
    if (shortfall := 6 * low_ms / high_ms) > 1:  # a narrower range would have hardly any ticks
        low_ms /= shortfall**0.5
        high_ms *= shortfall**0.5
    ax.set_yscale("log")
    ax.set_ylim(low_ms * (low_ms / high_ms) ** (floor / (1 - floor)), high_ms)
    ax.yaxis.set_major_locator(FixedLocator(_choose_ticks_ms(low_ms, high_ms)))
    ax.yaxis.set_major_formatter(FuncFormatter(_format_tick))
    ax.yaxis.set_minor_locator(NullLocator())
    ax.grid(visible=True, axis="y", color=colour("line", pen.theme), linewidth=0.6)
    ax.set_axisbelow(True)
    ax.tick_params(axis="y", length=0)
    ax.spines[["left", "top", "right"]].set_visible(False)
    ax.set_ylabel(localize(Words("latency", "延迟"), pen.language), y=(1 + floor) / 2)


def _label_silence(pen: Pen, intervals: Intervals, *, floor: float) -> None:
    """Say why the longest gap in the curves is empty, if it has room for the words."""
    is_silent = np.isnan(intervals.latencies_ms[0]) & (intervals.arrived_per_s > 0)
    periods = _iter_periods(intervals, is_silent)
    start_s, end_s = max(periods, key=lambda period: period[1] - period[0], default=(0, 0))
    label = Words("no answers", "没有响应").in_(pen.language)
    size = charts.scale_pt(9)
    room_pt = charts.width_pt(pen.ax) * (end_s - start_s) / np.ptp(intervals.edges_s)
    if room_pt > 1.2 * text_width(label, size):
        point = (start_s + end_s) / 2, (1 + floor) / 2
        note = pen.ax.annotate(label, point, xycoords=("data", "axes fraction"), ha="center")
        note.set(color=colour("text:vermillion", pen.theme), fontsize=size, annotation_clip=True)
        note.set_backgroundcolor(pen.ax.get_facecolor())


def _choose_ticks_ms(low_ms: float, high_ms: float) -> list[float]:
    """Return round values in a range.

    >>> _choose_ticks_ms(8, 70), _choose_ticks_ms(8, 20_000)
    ([10, 20, 50], [10, 100, 1000, 10000])
    """
    for digits in ((1, 2, 5), (1, 3), (1,)):
        values = (digit * 10**power for power in range(-3, 9) for digit in digits)
        ticks_ms = [value for value in values if low_ms <= value <= high_ms]
        if len(ticks_ms) <= 5:
            break
    return ticks_ms


def _format_tick(value_ms: float, _position: object = None) -> str:
    return f"{value_ms:g} ms" if value_ms < 1_000 else f"{value_ms / 1_000:g} s"


# -- arrivals and losses ---------------------------------------------------------------------------


def _draw_strip(pen: Pen, series: Series, place: tuple[float, float], prefix: str) -> None:
    """Draw the arrivals per second. `place` is the strip's bottom and height in the Axes."""
    ax = pen.ax
    bottom, height = place
    edges_s, arrived, lost, waiting, _ = series.intervals
    peak = arrived.max() or 1
    lost = np.where(lost > 0, np.maximum(lost, _LEAST_LOSS * peak), 0)
    layers = [
        ("arrivals", _add_prefix(prefix, Words("arrivals", "到达")), arrived, "tint:grey", "muted"),
        ("waiting", Words("waiting", "仍在等待"), lost + waiting, "tint:orange", "text:orange"),
        ("lost", Words("lost", "流失"), lost, "vermillion", "text:vermillion"),
    ]
    # The last few customers of any run are still waiting.
    is_present = True, waiting[:-1].any() or waiting[-1] > arrived[-1] / 2, lost.any()
    layers = [layer for layer, has_data in zip(layers, is_present, strict=True) if has_data]
    for index, (gid, label, rates, role, text_role) in enumerate(layers):
        patch = StepPatch(bottom + height * rates / peak, edges_s, baseline=bottom, linewidth=0)
        patch.set(facecolor=colour(role, pen.theme), transform=ax.get_xaxis_transform())
        patch.set(gid=gid, label=label.in_(pen.language))
        ax.add_artist(patch)
        y = bottom + height * (1 - (index + 0.5) / len(layers))
        pen.add_label(label, 1, y, text_role, xycoords="axes fraction")
    if series.visits.size:
        text = say("{n}/s", "{n}/秒", n=write_rate(peak)).in_(pen.language)
        tick = ax.annotate(text, (0, bottom + height), (-3.5, 0), "axes fraction", "offset points")
        tick.set(ha="right", va="top", color=colour("muted", pen.theme))

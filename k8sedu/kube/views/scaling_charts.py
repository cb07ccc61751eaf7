"""A chart of load, Pods and latency with a common time axis. It shows the request rate, the number
of Pods that respond, and the response time.
"""

from collections.abc import Callable
from itertools import groupby
from typing import NamedTuple

from matplotlib.axes import Axes

from k8sedu.kube.views.incidents import incidents_of
from k8sedu.kube.views.scaling_run import (
    Moment,
    ScalingRun,
    count_losses,
    duration_text,
    list_measurements,
    scaling_run,
)
from k8sedu.language import Words, localize
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart_in_microseconds
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes


class Lane(NamedTuple):
    """One of the three curves, with its name, color, value and number format."""

    name: Words
    role: str
    value: Callable[[Moment], int]
    shown: Callable[[int], str]


LANES = (
    Lane(Words("latency", "延迟"), "orange", lambda moment: moment.latency_us, duration_text),
    Lane(Words("Pods", "Pod 数"), "blue", lambda moment: moment.pods, str),
    Lane(Words("requests", "请求"), "green", lambda moment: moment.per_s, "{:,}/s".format),
)
"""The curves from bottom to top."""
CURVE_HEIGHT = 0.8
"""The fraction of a lane's height that its curve uses."""


@chart_in_microseconds
@takes("service")
@keep_text_plain()
def scaling_timeline(
    trace: Trace,
    ax: Axes | None = None,
    *,
    service: str = "",
    title: str | Words = "",
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw requests, Pods and latency with a common time axis, and mark lost requests below. The
    dashed line is the number of Pods that the autoscaler requests.

    Args:
        trace: a run of `kube.simulate` or `kube.autoscale` with requests from outside.
        ax: the axes to draw on; by default, a new figure.
        service: the Service that receives the requests; by default, the first one.
        title: the title of the chart; by default, the totals.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        ScalingError: the run has no such requests.
    """
    run = scaling_run(trace, service)
    heading = title or _describe_totals(run, count_losses(trace, run))
    ax = charts.axes(
        ax,
        title=localize(heading, language),
        size=(8.6, 4.4),
        theme=theme,
    )
    with charts.style(theme):
        for row, lane in enumerate(LANES):
            _draw_lane(ax, run, lane, row, language=language, theme=theme)
        _draw_losses(ax, run, language=language, theme=theme)
        _mark_queues(ax, trace, run.service, language=language, theme=theme)
    ax.set_yticks([])
    ax.spines["left"].set_visible(False)
    ax.set_ylim(-0.42, len(LANES))
    charts.time_axis(
        ax, start_us=run.moments[0].time_us, end_us=run.duration_us, unit="s", language=language
    )
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


def _draw_lane(
    ax: Axes, run: ScalingRun, lane: Lane, row: int, *, language: str | None, theme: Theme
) -> None:
    """Draw one curve, scaled from zero to its highest value."""
    times = [moment.time_us for moment in run.moments]
    values = [lane.value(moment) for moment in run.moments]
    is_pods = lane.role == "blue"
    desired_counts = [moment.wanted for moment in run.moments] if is_pods else []
    top = max([*values, *desired_counts, 1])
    shade = colour(lane.role, theme)
    ink = colour("ink", theme)
    heights = [row + CURVE_HEIGHT * value / top for value in values]
    ax.fill_between(
        times,
        row,
        heights,
        step="post" if is_pods else None,
        color=shade,
        alpha=0.25,
        linewidth=0,
    )
    if is_pods:
        ax.step(times, heights, where="post", color=shade)
        desired_heights = [row + CURVE_HEIGHT * moment.wanted / top for moment in run.moments]
        ax.step(
            times, desired_heights, where="post", color=ink, linewidth=1.1, linestyle=(0, (4, 3))
        )
    else:
        ax.plot(times, heights, color=shade)
    ax.axhline(row, color=colour("line", theme), linewidth=0.8)
    ax.text(
        1.015,
        row + 0.36,
        lane.name.in_(language),
        transform=ax.get_yaxis_transform(),
        color=ink,
        fontweight="bold",
        va="center",
    )
    ax.text(
        -0.01,
        row + CURVE_HEIGHT,
        lane.shown(top),
        transform=ax.get_yaxis_transform(),
        color=ink,
        ha="right",
        va="center",
        fontsize=9,
    )
    ax.text(
        -0.01,
        row,
        "0",
        transform=ax.get_yaxis_transform(),
        color=colour("muted", theme),
        ha="right",
        va="center",
        fontsize=9,
    )


def _mark_queues(
    ax: Axes, trace: Trace, service: str, *, language: str | None, theme: Theme
) -> None:
    """Shade the periods in which requests wait for a Pod, and label the longest one."""
    reports = list_measurements(trace, service)
    periods = []
    for is_waiting, group in groupby(range(len(reports)), lambda n: reports[n].detail.waiting > 0):
        if is_waiting:
            # A queue begins and ends between two reports.
            indexes = list(group)
            with_neighbors = reports[max(indexes[0] - 1, 0) : indexes[-1] + 2]
            periods.append((with_neighbors[0].time_us, with_neighbors[-1].time_us))
            ax.axvspan(*periods[-1], color=colour("wash:orange", theme), linewidth=0, zorder=0)
    if periods:
        start_us, end_us = max(periods, key=lambda period: period[1] - period[0])
        seconds = round((end_us - start_us) / 1e6)
        label = Words(f"requests queue for {seconds} s", f"排队持续 {seconds} 秒")
        is_late = start_us > trace.duration_us / 2
        ax.text(
            end_us if is_late else start_us,
            (1 + CURVE_HEIGHT) / 2,
            label.in_(language),
            color=colour("text:orange", theme),
            ha="right" if is_late else "left",
            va="center",
            fontsize=9,
        )


def _draw_losses(ax: Axes, run: ScalingRun, *, language: str | None, theme: Theme) -> None:
    """Mark when requests were lost."""
    lost = run.lost
    red = colour("vermillion", theme)
    for before, now in zip(run.moments, run.moments[1:], strict=False):
        if now.lost:
            ax.barh(
                -0.24,
                now.time_us - before.time_us,
                left=before.time_us,
                height=0.18,
                color=red,
                linewidth=0,
            )
    label = Words(f"{lost:,} lost", f"丢失 {lost:,}")
    shade = red if lost else colour("muted", theme)
    ax.text(
        1.015,
        -0.24,
        label.in_(language),
        transform=ax.get_yaxis_transform(),
        color=shade,
        va="center",
    )


def _describe_totals(run: ScalingRun, losses: Words) -> Words:
    """Return the totals, with which you can compare two autoscalers."""
    cost = f"{run.pod_minutes:,.0f}"
    slowest = duration_text(run.slowest_us)
    return Words(
        f"{cost} Pod-minutes, max latency {slowest}, {losses.en} lost",
        f"{cost} Pod·分钟，最慢 {slowest}，丢失 {losses.zh}",
    )

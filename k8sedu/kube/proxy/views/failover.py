"""The cost of a dead Pod: how long it stayed in each node's rules, and which requests were lost in
the meantime.

Each node has a lane. It is red while the node's rules contain a dead endpoint; a cross marks a lost
request. All data comes from the frames of a run: the rules of each node, and the running Pods.
"""

from collections.abc import Iterator, Mapping

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.views.runs.description import (
    Period,
    describe_band,
    describe_markers,
)
from k8sedu.kube.proxy.views.runs.lines import has_customers
from k8sedu.kube.proxy.views.runs.routing import list_lost_requests, require_steps_with_frames
from k8sedu.kube.proxy.views.runs.stale_rules import ANSWERING as ANSWERING  # noqa: PLC0414 (exported from here)
from k8sedu.kube.proxy.views.runs.stale_rules import Window, windows
from k8sedu.kube.proxy.views.runs.stale_rules import stale_endpoints as stale_endpoints  # noqa: PLC0414 (exported from here)
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, say
from k8sedu.stage.plots import charts, incidents
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.incidents import Incident
from k8sedu.stage.plots.legends import draw_legend_below
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import TimeScale, period_of
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Step, Trace

FRESH = Words("no dead Pod in the rules", "规则里没有死去的 Pod")
STALE = Words("rules contain a dead Pod", "规则里还有死去的 Pod")
EVENTS = {
    "kill": Words("killed", "被杀死"),
    "delete": Words("deleted", "被删除"),
    "gone": POD_LOOKS["Gone"].words,
    "unready": POD_LOOKS["Running"].words,
}
"""The faults of a run, with their words in a chart."""
# The figure's size, in inches.
_WIDTH = 7.6
_BASE_HEIGHT = 1.7
_LANE_HEIGHT = 0.3
_BAR_HEIGHT = 0.5
"""The share of a lane that its bar fills."""
_MIN_MARGIN_US = 100_000


def faults(trace: Trace) -> list[Step]:
    """Return the steps at which a Pod is killed, is deleted, is gone, or fails its probe. A Pod
    that ends also stops being ready, which is not a fault of its own.
    """
    ends = {(step.actor, step.time_us) for step in trace.where("gone")}
    return [
        step
        for step in trace
        if step.kind in EVENTS
        and (step.kind != "unready" or (step.actor, step.time_us) not in ends)
    ]


def failover_table(trace: Trace) -> pd.DataFrame:
    """Return a table with a row per time span during which a node's rules contained a dead
    endpoint.

    The column `lost` counts the requests that this node sent to the dead endpoint in the
    meantime, apart from those of customers.

    Raises:
        WalkError: the trace is not a run of `kube.proxy.simulate` with frames.
    """
    require_steps_with_frames(trace)
    rows = [_build_table_row(trace, window) for window in windows(trace)]
    columns = ["mode", "node", "endpoint", "from_ms", "until_ms", "lasted_ms", "lost"]
    return pd.DataFrame(rows, columns=columns).astype({"lost": "int64"})


def _build_table_row(trace: Trace, window: Window) -> tuple[object, ...]:
    from_ms = window.from_us / 1e3
    until_ms = window.until_us / 1e3
    lasted_ms = (window.until_us - window.from_us) / 1e3
    return (
        trace.parameters.mode,
        window.node,
        window.endpoint,
        from_ms,
        until_ms,
        lasted_ms,
        _count_lost_requests(trace, window),
    )


def _count_lost_requests(trace: Trace, window: Window) -> int:
    return sum(
        step.detail.node == window.node
        and step.detail.endpoint == window.endpoint
        and window.from_us <= step.time_us <= window.until_us
        for step in list_lost_requests(trace)
    )


@chart
@keep_text_plain()
def failover_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw each node's dead endpoints and lost requests over time in seconds. By default, the chart
    shows the part of the run that contains all failures.
    """
    nodes = _list_nodes(trace)
    if start_ms is None and end_ms is None:
        period = _find_failure_period(trace)
    else:
        period = period_of(trace.duration_us, start_ms=start_ms or 0, end_ms=end_ms)
    scale = TimeScale(*period)
    height = _BASE_HEIGHT + _LANE_HEIGHT * len(nodes)
    ax = charts.axes(
        ax, title=_write_title(trace).in_(language), theme=theme, size=(_WIDTH, height)
    )
    with charts.style(theme):
        _draw_lanes(ax, scale, trace, {node: y for y, node in enumerate(nodes)}, theme)
        _draw_legend(ax, language, theme)
    ax.set_yticks(range(len(nodes)), [f"{trace.parameters.mode}  {node}" for node in nodes])
    ax.set_ylim(len(nodes) - 0.4, -0.6)  # inverted, so that the first lane is at the top
    scale.draw_axis(ax, language)
    incidents.mark(
        ax, _collect_incidents(trace), theme=theme, language=language, unit_us=scale.unit_us
    )
    describe_axes(ax, tuple(_describe_lanes(trace, period)), language)
    return ax


def _describe_lanes(trace: Trace, period: Period) -> Iterator[StateRow]:
    bands: dict[str, list[Fact]] = {node: [] for node in _list_nodes(trace)}
    for window in windows(trace):
        bands[window.node] += describe_band(STALE, (window.from_us, window.until_us), period)
    losses = list_lost_requests(trace)
    for node, stale in bands.items():
        times_us = [step.time_us for step in losses if step.detail.node == node]
        markers = describe_markers(Words("lost", "丢失"), times_us, period)
        rule_facts = stale or [Fact(FRESH)]
        yield StateRow(f"{node} ({trace.parameters.mode})", (*rule_facts, *markers))


def _list_nodes(trace: Trace) -> tuple[str, ...]:
    return tuple(frame_of(require_steps_with_frames(trace)[0]).nodes)


def _write_title(trace: Trace) -> Words:
    lost_count = len(list_lost_requests(trace))
    summary = f"{trace.parameters.mode} {lost_count}"
    if has_customers(trace):
        templates = "Lost requests, not counting customers: {n}", "丢失的请求（不含顾客）：{n}"
        return say(*templates, n=summary)
    if not lost_count:
        return Words("No request was lost", "没有请求丢失")
    return Words(f"Lost requests: {summary}", f"丢失的请求：{summary}")


def _find_failure_period(trace: Trace) -> tuple[int, int]:
    """Return the start and end of the part of the run that contains all failures."""
    times_us = [us for window in windows(trace) for us in (window.from_us, window.until_us)]
    times_us += [step.time_us for step in (*list_lost_requests(trace), *faults(trace))]
    duration_us = trace.duration_us
    if not times_us:
        return 0, duration_us
    margin_us = max(_MIN_MARGIN_US, (max(times_us) - min(times_us)) // 4)
    return max(0, min(times_us) - margin_us), min(duration_us, max(times_us) + margin_us)


def _draw_lanes(
    ax: Axes, scale: TimeScale, trace: Trace, lanes: Mapping[str, int], theme: Theme
) -> None:
    full_width = scale.x(trace.duration_us)
    for y in lanes.values():
        ax.barh(y, full_width, height=_BAR_HEIGHT, color=colour("tint:green", theme), linewidth=0)
    for window in windows(trace):
        ax.barh(
            lanes[window.node],
            scale.x(window.until_us - window.from_us),
            left=scale.x(window.from_us),
            height=_BAR_HEIGHT,
            color=colour("vermillion", theme),
            linewidth=0,
        )
    for step in list_lost_requests(trace):
        ax.plot(
            scale.x(step.time_us),
            lanes[step.detail.node],
            "x",
            color=colour("ink", theme),
            markersize=6,
            markeredgewidth=1.6,
        )


def _collect_incidents(trace: Trace) -> list[Incident]:
    """Return the faults of a run, each once."""
    events = dict.fromkeys((step.time_us, step.actor, step.kind) for step in faults(trace))
    return [
        Incident(time_us, "fault", Words(*(f"{pod} {word}" for word in EVENTS[kind])), (pod,))
        for time_us, pod, kind in events
    ]


def _draw_legend(ax: Axes, language: str | None, theme: Theme) -> None:
    # Empty bars and lines add their entries to the legend.
    ax.barh(0, 0, color=colour("tint:green", theme), label=FRESH.in_(language))
    ax.barh(0, 0, color=colour("vermillion", theme), label=STALE.in_(language))
    ax.plot(
        [],
        [],
        "x",
        color=colour("ink", theme),
        label=Words("a lost request", "丢失的请求").in_(language),
    )
    draw_legend_below(ax)

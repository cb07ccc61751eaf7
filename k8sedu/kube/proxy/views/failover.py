"""The cost of a dead Pod: how long it stayed in each node's rules, and which requests were lost in
the meantime.

Each node has a lane. It is red while the node's rules contain a dead endpoint; a cross marks a lost
request. All data comes from the frames of a run: the rules of each node, and the running Pods.
"""

from collections.abc import Iterator, Mapping

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.views.packet.film import WalkError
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

Traces = Trace | Mapping[str, Trace]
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


def failover_table(traces: Traces) -> pd.DataFrame:
    """Return a table with a row per time span during which a node's rules contained a dead
    endpoint.

    The column `lost` counts the requests that this node sent to the dead endpoint in the
    meantime, apart from those of customers.

    Raises:
        WalkError: there is no trace, or one is not a run of `kube.proxy.simulate` with frames.
    """
    rows = [
        _build_table_row(mode, trace, window)
        for mode, trace in _index_by_mode(traces).items()
        for window in windows(trace)
    ]
    columns = ["mode", "node", "endpoint", "from_ms", "until_ms", "lasted_ms", "lost"]
    return pd.DataFrame(rows, columns=columns).astype({"lost": "int64"})


def _build_table_row(mode: str, trace: Trace, window: Window) -> tuple[object, ...]:
    from_ms = window.from_us / 1e3
    until_ms = window.until_us / 1e3
    lasted_ms = (window.until_us - window.from_us) / 1e3
    return (
        mode,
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


def _index_by_mode(traces: Traces) -> dict[str, Trace]:
    by_mode = {traces.parameters.mode: traces} if isinstance(traces, Trace) else dict(traces)
    if not by_mode:
        raise WalkError(
            "got no trace, expected a trace from kube.proxy.simulate, or a mapping mode → trace"
        )
    for trace in by_mode.values():
        require_steps_with_frames(trace)  # raises an error if the run has no frames
    return by_mode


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
    by_mode = _index_by_mode(trace)
    if start_ms is None and end_ms is None:
        period = _find_failure_period(by_mode)
    else:
        period = period_of(trace.duration_us, start_ms=start_ms or 0, end_ms=end_ms)
    return _draw_failovers(by_mode, TimeScale(*period), ax=ax, language=language, theme=theme)


@keep_text_plain()
def failover_timeline(
    traces: Traces, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw one lane for each node (and mode). It is red while the node's rules contain a dead
    endpoint, and has a cross for every lost request. A dashed line marks each fault. x is the time
    in microseconds.

    Raises:
        WalkError: there is no trace, or one is not a run of `kube.proxy.simulate` with frames.
    """
    by_mode = _index_by_mode(traces)
    scale = TimeScale(*_find_failure_period(by_mode), unit_us=1)
    return _draw_failovers(by_mode, scale, ax=ax, language=language, theme=theme)


def _draw_failovers(
    by_mode: Mapping[str, Trace],
    scale: TimeScale,
    *,
    ax: Axes | None,
    language: str | None,
    theme: Theme,
) -> Axes:
    lanes = [(mode, node) for mode, trace in by_mode.items() for node in _list_nodes(trace)]
    height = _BASE_HEIGHT + _LANE_HEIGHT * len(lanes)
    ax = charts.axes(
        ax, title=_write_title(by_mode).in_(language), theme=theme, size=(_WIDTH, height)
    )
    with charts.style(theme):
        for mode, trace in by_mode.items():
            lane_by_node = {
                node: y for y, (lane_mode, node) in enumerate(lanes) if lane_mode == mode
            }
            _draw_lanes(ax, scale, trace, lane_by_node, theme)
        _draw_legend(ax, language, theme)
    ax.set_yticks(range(len(lanes)), [f"{mode}  {node}" for mode, node in lanes])
    ax.set_ylim(len(lanes) - 0.4, -0.6)  # inverted, so that the first lane is at the top
    scale.draw_axis(ax, language)
    incidents.mark(
        ax, _collect_incidents(by_mode), theme=theme, language=language, unit_us=scale.unit_us
    )
    period = scale.start_us, scale.end_us
    rows = [row for mode in by_mode for row in _describe_lanes(mode, by_mode[mode], period)]
    describe_axes(ax, tuple(rows), language)
    return ax


def _describe_lanes(mode: str, trace: Trace, period: Period) -> Iterator[StateRow]:
    bands: dict[str, list[Fact]] = {node: [] for node in _list_nodes(trace)}
    for window in windows(trace):
        bands[window.node] += describe_band(STALE, (window.from_us, window.until_us), period)
    losses = list_lost_requests(trace)
    for node, stale in bands.items():
        times_us = [step.time_us for step in losses if step.detail.node == node]
        markers = describe_markers(Words("lost", "丢失"), times_us, period)
        rule_facts = stale or [Fact(FRESH)]
        yield StateRow(f"{node} ({mode})", (*rule_facts, *markers))


def _list_nodes(trace: Trace) -> tuple[str, ...]:
    return tuple(frame_of(require_steps_with_frames(trace)[0]).nodes)


def _write_title(by_mode: Mapping[str, Trace]) -> Words:
    counts = {mode: len(list_lost_requests(trace)) for mode, trace in by_mode.items()}
    summary = ", ".join(f"{mode} {count}" for mode, count in counts.items())
    if any(map(has_customers, by_mode.values())):
        templates = "Lost requests, not counting customers: {n}", "丢失的请求（不含顾客）：{n}"
        return say(*templates, n=summary)
    if not any(counts.values()):
        return Words("No request was lost", "没有请求丢失")
    return Words(f"Lost requests: {summary}", f"丢失的请求：{summary}")


def _find_failure_period(by_mode: Mapping[str, Trace]) -> tuple[int, int]:
    """Return the start and end of the part of the run that contains all failures."""
    times_us = [
        time_us
        for trace in by_mode.values()
        for window in windows(trace)
        for time_us in (window.from_us, window.until_us)
    ]
    times_us += [
        step.time_us
        for trace in by_mode.values()
        for step in (*list_lost_requests(trace), *faults(trace))
    ]
    duration_us = max(trace.duration_us for trace in by_mode.values())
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


def _collect_incidents(by_mode: Mapping[str, Trace]) -> list[Incident]:
    """Return the faults of all runs. A fault that occurs in only some modes lists those modes."""
    modes_by_fault: dict[tuple[int, str, str], list[str]] = {}
    for mode, trace in by_mode.items():
        for step in faults(trace):
            modes_by_fault.setdefault((step.time_us, step.actor, step.kind), []).append(mode)
    all_incidents = []
    for (time_us, pod, kind), affected_modes in modes_by_fault.items():
        suffix = f" ({', '.join(affected_modes)})" if len(affected_modes) < len(by_mode) else ""
        text = Words(*(f"{pod} {word}{suffix}" for word in EVENTS[kind]))
        all_incidents.append(Incident(time_us, "fault", text, (pod,)))
    return all_incidents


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

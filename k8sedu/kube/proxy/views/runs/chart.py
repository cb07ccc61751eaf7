"""A Service's run as a time chart: the connections of each Pod, and the rules of each node."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import groupby, pairwise

from matplotlib.axes import Axes
from matplotlib.collections import PolyCollection

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.views.runs.description import (
    Period,
    describe_band,
    describe_markers,
)
from k8sedu.kube.proxy.views.runs.lines import has_customers, list_lines
from k8sedu.kube.proxy.views.runs.routing import LOST, pod_state
from k8sedu.kube.proxy.views.runs.stale_rules import windows
from k8sedu.kube.proxy.views.runs.tables import ConnectionRow, connections_of
from k8sedu.kube.proxy.views.service.labels import label_pods_and_nodes
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.kube.views.looks import MESSAGE_LOOKS
from k8sedu.language import Words, plural, say
from k8sedu.sim.outcomes import name_outcome
from k8sedu.stage.plots import charts, incidents
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.legends import draw_legend_below
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import (
    SECOND_US,
    choose_lanes,
    label_seconds,
    period_of,
)
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.script import UNKNOWN
from k8sedu.trace.view_options import takes

type Span = tuple[str, str, int, int]
"""A band's lane, its state, and its start and end in microseconds."""

NARROW_PT = 330
"""Narrower Axes have no room for a legend beside them, or for the nodes of Pods."""
BANDS = {
    "ready": ("tint:green", STATES["ready"]),
    "starting": ("wash:orange", STATES["starting"]),
    "not ready": ("tint:orange", STATES["not ready"]),
    "terminating": ("tint:grey", STATES["terminating"]),
    "node": ("card", Words("", "")),
    "stale": ("tint:vermillion", Words("rule to a dead Pod", "规则指向死去的 Pod")),
}
MARKERS = {
    "answered": ("|", "ink", MESSAGE_LOOKS["answered"].words),
    "failed": ("x", "vermillion", Words("failed", "失败")),
    "broken": ("o", "text:blue", Words("broken", "中断")),
}

# The figure's size, in inches.
_WIDTH = 7.6
_BASE_HEIGHT = 2
_LANE_HEIGHT = 0.36
# Its margins, in multiples of the font size.
_TOP_MARGIN_EM = 3.2
_BOTTOM_MARGIN_EM = 7.4
_LEFT_MARGIN_EM = 2
# Distances within a lane, whose height is 1. Offsets point downward from its center.
_BAND_HALF_HEIGHT = 0.4
_MARKER_OFFSETS = {"answered": -0.16, "broken": 0.24}
_FIRST_LINE_OFFSET = 0.34
_MAX_LINE_PITCH = 0.11
_ALL_LINES_HEIGHT = 0.7


@chart
@takes("only")
@keep_text_plain()
def routing_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a lane for each Pod and node, or for those that `only` names.

    A Pod's lane has its state, a tick per answered connection, a line per long-lived one, and the
    number of its connections in the whole run. A node's lane has the connections that enter there.
    Customers are left out; the view "latency" shows them.
    """
    rows = connections_of(trace)
    frame = frame_of(trace[-1])
    lanes = {name: y for y, name in enumerate(choose_lanes([*frame.pods, *frame.nodes], only))}
    start_us, end_us = period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms)
    is_own_figure = ax is None and charts.can_fix_margins()
    ax = charts.axes(
        ax,
        title=_write_title(rows, trace).in_(language),
        size=(_WIDTH, charts.scale_pt(_BASE_HEIGHT + _LANE_HEIGHT * len(lanes))),
        theme=theme,
    )
    ax.set(xlim=(start_us / SECOND_US, end_us / SECOND_US), ylim=(len(lanes) - 0.5, -0.5))
    counts = Counter(row.pod for row in rows)
    short_names = label_pods_and_nodes(frame.pods, frame.nodes)
    template = "{pod} ({count})" if _is_narrow(ax) else "{pod} @ {node} ({count})"
    pod_labels = {
        name: template.format(pod=short_names[name], node=short_names[pod.node], count=counts[name])
        for name, pod in frame.pods.items()
    }
    labels = [pod_labels.get(name) or short_names[name] for name in lanes]
    spans = list(_iter_spans(trace))
    period = start_us, end_us
    lane_rows = [_describe_lane(name, trace, spans, rows, period) for name in lanes]
    describe_axes(ax, tuple(lane_rows), language)
    with charts.style(theme):
        ax.set_yticks(range(len(lanes)), labels)
        ax.tick_params(axis="y", length=0)
        ax.spines[["left", "top", "right"]].set_visible(False)
        _draw_bands(ax, spans, lanes, language, theme)
        _draw_long_lived(ax, rows, lanes, language, theme)
        _draw_markers(ax, rows, lanes, language, theme)
        label_seconds(ax, language)
        _draw_legend(ax, is_own_figure=is_own_figure)
        incidents.mark(
            ax, _iter_incidents(trace), theme=theme, language=language, unit_us=SECOND_US
        )
    if is_own_figure:
        _fix_margins(ax, labels)
    return ax


def _describe_lane(
    name: str, trace: Trace, spans: list[Span], rows: list[ConnectionRow], period: Period
) -> StateRow:
    pod = frame_of(trace[-1]).pods.get(name)
    connections = [row for row in rows if name in (row.pod, row.node)]
    facts: list[Fact] = []
    for lane, state, from_us, until_us in spans:
        if lane == name and state != "node":
            label = BANDS[state][1] if state in BANDS else STATES[state]
            facts += describe_band(label, (from_us, until_us), period)
    for marker, (_, _, label) in MARKERS.items():
        ends_us = [_span_of(row)[1] for row in connections if _marker_of(row) == marker]
        facts += describe_markers(label, ends_us, period)
    if pod is None:
        return StateRow(say("Node {n}", "节点 {n}", n=name), tuple(facts))
    for band, count in Counter(_span_of(row) for row in connections if row.is_long_lived).items():
        label = Words(plural(count, "long-lived connection"), f"有 {count} 个长连接")
        facts += describe_band(label, band, period)
    total = Words(
        f"{plural(len(connections), 'connection')} in the whole run",
        f"全程共 {len(connections)} 个连接",
    )
    subject = say("Pod {p} on {n}", "{n} 上的 Pod {p}", p=name, n=pod.node)
    return StateRow(subject, (*facts, Fact(total)))


def _span_of(row: ConnectionRow) -> Period:
    return round(1_000 * row.time_ms), round(1_000 * (row.time_ms + row.duration_ms))


def _marker_of(row: ConnectionRow) -> str:
    return "failed" if row.outcome in LOST else row.outcome


def _is_narrow(ax: Axes) -> bool:
    return charts.width_pt(ax) < charts.scale_pt(NARROW_PT) and not charts.is_for_slides()


def _draw_legend(ax: Axes, *, is_own_figure: bool) -> None:
    if not ax.get_legend_handles_labels()[0]:
        return
    if is_own_figure:
        ax.figure.legend(loc="lower center", ncols=6, fontsize=9, columnspacing=1)
    elif _is_narrow(ax):
        draw_legend_below(ax)
    else:
        ax.legend(
            loc="center left", bbox_to_anchor=(1, 0.5), fontsize=charts.scale_pt(8), handlelength=1
        )


def _iter_incidents(trace: Trace) -> Iterator[incidents.Incident]:
    for line in list_lines(trace):
        if line.is_futile:
            yield incidents.Incident(line.time_us, "command", name_outcome(line))
        else:
            yield incidents.quote_line(
                line.time_us, "command" if line.outcome == UNKNOWN else "fault", line.text
            )


def _fix_margins(ax: Axes, labels: list[str]) -> None:
    """Leave room for the names of the lanes, and for one line each of title and legend."""
    size = float(ax.yaxis.majorTicks[0].label1.get_fontsize())
    lines = (line for label in labels for line in label.splitlines())
    # Text widths are estimates, so allow 10% more.
    left = 1.1 * max(text_width(line, size) for line in lines) + _LEFT_MARGIN_EM * size
    top = _TOP_MARGIN_EM * size + incidents.labels_height_pt(ax)
    charts.set_margins(ax, edge=0.02, top_pt=top, left_pt=left, bottom_pt=_BOTTOM_MARGIN_EM * size)


def _write_title(rows: list[ConnectionRow], trace: Trace) -> Words:
    failed = sum(row.outcome in LOST for row in rows)
    broken = sum(row.outcome == "broken" for row in rows)
    if has_customers(trace):
        return Words(
            f"Apart from customers: {plural(len(rows), 'connection')}, {failed} failed,"
            f" {broken} broken",
            f"顾客以外的连接：共 {len(rows)} 个，失败 {failed} 个，中断 {broken} 个",
        )
    return Words(
        f"Connections: {len(rows)} in all, {failed} failed, {broken} broken",
        f"连接：共 {len(rows)} 个，失败 {failed} 个，中断 {broken} 个",
    )


def _iter_spans(trace: Trace) -> Iterator[Span]:
    """Yield the lane, the state, the start and the end of each band."""
    final_frame = frame_of(trace[-1])
    # Only the steps that change a Pod have an IP address in their detail.
    changes = [step for step in trace if step.index == 0 or "ip" in step.detail]
    for name in final_frame.pods:
        pods = ((step.time_us, frame_of(step).pods.get(name)) for step in changes)
        states = ((time_us, pod_state(pod)) for time_us, pod in pods if pod is not None)
        starts = [
            next(group) for _, group in groupby(states, key=lambda timed_state: timed_state[1])
        ]
        for (from_us, state), (until_us, _) in pairwise([*starts, (trace.duration_us, "")]):
            yield name, state, from_us, until_us
    yield from ((node, "node", 0, trace.duration_us) for node in final_frame.nodes)
    yield from (
        (window.node, "stale", window.from_us, window.until_us) for window in windows(trace)
    )


def _draw_bands(
    ax: Axes, spans: list[Span], lanes: Mapping[str, int], language: str | None, theme: Theme
) -> None:
    boxes = defaultdict(list)
    for lane, state, from_us, until_us in spans:
        if lane in lanes and from_us < until_us:
            left = from_us / SECOND_US
            right = until_us / SECOND_US
            top = lanes[lane] - _BAND_HALF_HEIGHT
            bottom = lanes[lane] + _BAND_HALF_HEIGHT
            boxes[state].append([(left, top), (right, top), (right, bottom), (left, bottom)])
    for state, (role, label) in BANDS.items():
        if state in boxes:
            bands = PolyCollection(boxes[state], facecolor=colour(role, theme), linewidth=0)
            bands.set(label=label.in_(language), gid=state, zorder=0.9)
            ax.add_collection(bands, autolim=False)


def _draw_long_lived(
    ax: Axes,
    rows: list[ConnectionRow],
    lanes: Mapping[str, int],
    language: str | None,
    theme: Theme,
) -> None:
    lines = []
    for pod, y in lanes.items():
        connections = [row for row in rows if row.is_long_lived and row.pod == pod]
        for index, row in enumerate(connections):
            pitch = min(_MAX_LINE_PITCH, _ALL_LINES_HEIGHT / len(connections))
            level = y + _FIRST_LINE_OFFSET - index * pitch
            lines.append((level, row.time_ms / 1_000, (row.time_ms + row.duration_ms) / 1_000))
    if lines:
        label = Words("long-lived", "长连接").in_(language)
        levels, starts, ends = zip(*lines, strict=True)
        ax.hlines(levels, starts, ends, colour("text:blue", theme), linewidth=1.2, label=label)


def _draw_markers(
    ax: Axes,
    rows: list[ConnectionRow],
    lanes: Mapping[str, int],
    language: str | None,
    theme: Theme,
) -> None:
    points: defaultdict[str, list[tuple[float, float]]] = defaultdict(list)
    for row in rows:
        time_s = (row.time_ms + row.duration_ms) / 1_000
        name = _marker_of(row)
        shift = _MARKER_OFFSETS.get(name, 0)
        points[name] += [
            (time_s, lanes[lane] + shift) for lane in (row.pod, row.node) if lane and lane in lanes
        ]
    for name, (marker, role, label) in MARKERS.items():
        if points[name]:
            xs, ys = zip(*points[name], strict=True)
            (line,) = ax.plot(xs, ys, marker, color=colour(role, theme))
            line.set(markersize=6, markeredgewidth=1.1, label=label.in_(language), gid=name)

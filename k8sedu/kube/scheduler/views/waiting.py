"""The scheduling queue over time: in which queue each Pod waited, for how long, and which events
ended the wait.

There is a lane per Pod, and a tick for each attempt. Active periods are short, because the
scheduler soon takes the Pod. Backoff periods double in length. Unschedulable periods are long and
pale: the Pod is not tried until an event may help it. Green means that the Pod has a node.

Source: kubernetes 1.35, pkg/scheduler/backend/queue.
"""

from collections.abc import Iterator
from typing import NamedTuple

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.errors import K8sEduError
from k8sedu.kube.scheduler.frames import KubeParts, frame_of
from k8sedu.kube.scheduler.views.run_board import name_part_without_entry
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, plural, say
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.legends import draw_legend_below
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import TimeScale, period_of
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.pods import RunPods
from k8sedu.workload.views.incidents import incidents_of


class QueueViewError(K8sEduError, ValueError):
    """Raised if the trace has no scheduling queue."""


class Span(NamedTuple):
    """A period in which a Pod is in one queue."""

    pod: str
    state: str
    start_us: int
    end_us: int
    attempts: int


STATES = {
    "active": (Words("active", "活跃（active）"), "blue", 0.5),
    "backoff": (Words("backoff", "退避（backoff）"), "orange", 0.5),
    "unschedulable": (Words("unschedulable", "不可调度（unschedulable）"), "tint:vermillion", 0.5),
    "gated": (Words("gated", "被门控（gated）"), "grey", 0.5),
    "outside": (Words("not in the queue", "不在队列中"), "purple", 0.5),
    "bound": (Words("on a node", "在节点上"), "green", 0.24),
    "leaving": (POD_LOOKS["Terminating"].words, "tint:grey", 0.24),
}
"""State → its label, its color, and the thickness of its band."""
_PLACED_STATES = frozenset({"bound", "leaving"})
"""The states in which a Pod no longer waits."""
LABELED_SHARE = 0.06
"""A backoff that takes more than this share of the axis has room for its duration."""

# The size of the figure, in inches.
_WIDTH = 7.6
_LANE_HEIGHT = 0.25
_HEIGHT_WITHOUT_LANES = 2.8


def spans(trace: Trace) -> list[Span]:
    """Return the path of every Pod through the queues, in the order in which the Pods were created.

    Raises:
        QueueViewError: the trace is not a run of the scheduler, or has no frames.
    """
    if trace.system != "kube.scheduler" or not len(trace) or trace[0].frame is None:
        raise QueueViewError(
            f"got a trace of {trace.system!r}, expected a trace from kube.scheduler.simulate with"
            " frames"
        )
    # Each Pod has one open span, which is closed when the Pod changes its state or disappears.
    open_spans: dict[str, Span] = {}
    order: list[str] = []
    span_list: list[Span] = []
    for step in trace:
        if step.frame is None:
            continue
        current = dict(_list_pod_states(frame_of(step).more))
        order += [pod for pod in current if pod not in open_spans and pod not in order]
        states = {pod: state for pod, (state, _) in current.items()}
        changed = [pod for pod, span in open_spans.items() if states.get(pod) != span.state]
        span_list += [open_spans.pop(pod)._replace(end_us=step.time_us) for pod in changed]
        for pod, (state, attempts) in current.items():
            if pod in open_spans:
                # A Pod in its scheduling cycle has left the queue, so the frame has no count.
                span = open_spans[pod]
                open_spans[pod] = span._replace(attempts=attempts or span.attempts)
            else:
                open_spans[pod] = Span(
                    pod, state, start_us=step.time_us, end_us=step.time_us, attempts=attempts
                )
    span_list += [span._replace(end_us=trace.duration_us) for span in open_spans.values()]
    rank = {pod: number for number, pod in enumerate(order)}
    return sorted(
        (span for span in span_list if span.end_us > span.start_us),
        key=lambda span: (rank[span.pod], span.start_us),
    )


def _list_pod_states(kube: KubeParts) -> Iterator[tuple[str, tuple[str, int]]]:
    """Return Pod → its current queue, and the number of attempts."""
    waiting = {entry.pod: entry for entry in kube.queue}
    for pod, entry in waiting.items():
        yield pod, ("gated" if entry.gated_by else entry.queue, entry.attempts)
    for pod, pod_state in kube.pods.items():
        if pod not in waiting and pod_state.node:
            yield pod, ("leaving" if pod_state.phase == "Terminating" else "bound", 0)
        elif pod not in waiting:
            # A Pod that is neither queued nor assumed is in its cycle, or has no scheduler.
            yield pod, ("bound" if pod in kube.assumed else name_part_without_entry(kube, pod), 0)


@chart
@takes("pods")
@keep_text_plain()
def queue_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    pods: int = 16,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the queue of each Pod over time in seconds, in at most `pods` lanes."""
    scale = TimeScale(*period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms))
    return _draw_queues(trace, scale, pods, ax=ax, language=language, theme=theme)


def _draw_queues(
    trace: Trace,
    scale: TimeScale,
    pods: int,
    *,
    ax: Axes | None,
    language: str | None,
    theme: Theme,
) -> Axes:
    span_list = spans(trace)
    lanes = _choose_lanes(span_list, pods)
    visible_spans = [span for span in span_list if span.pod in lanes]
    title = _format_title(trace, visible_spans)
    size = (_WIDTH, _HEIGHT_WITHOUT_LANES + _LANE_HEIGHT * len(lanes))
    ax = charts.axes(ax, title=title.in_(language), theme=theme, size=size)
    with charts.style(theme):
        for span in visible_spans:
            _draw_bar(ax, scale, span, lanes.index(span.pod), theme)
        _draw_attempts(ax, scale, trace, lanes, language=language, theme=theme)
        # These empty bars only provide the entries of the legend.
        for state, (label, role, thickness) in STATES.items():
            if any(span.state == state for span in visible_spans):
                ax.barh(
                    0, 0, height=thickness, color=colour(role, theme), label=label.in_(language)
                )
        draw_legend_below(ax, markerscale=0.6)
        ax.set_yticks(range(len(lanes)), [pod.removeprefix("default/") for pod in lanes])
        ax.set_ylim(len(lanes) - 0.4, -0.6)
    scale.draw_axis(ax, language)
    mark(ax, incidents_of(trace), theme=theme, language=language, unit_us=scale.unit_us)
    describe_axes(ax, tuple(_describe_queues(trace, scale, span_list, lanes)), language)
    return ax


def _describe_queues(
    trace: Trace, scale: TimeScale, span_list: list[Span], lanes: list[str]
) -> Iterator[StateRow]:
    steps = [step for step in trace if scale.start_us <= step.time_us <= scale.end_us]
    for pod in lanes:
        tries = sum(step.kind == "pop" and step.detail.pod == pod for step in steps)
        facts = [Fact(Words(plural(tries, "attempt"), f"尝试 {tries} 次"))]
        for span in span_list:
            start_s = max(span.start_us, scale.start_us) / 1e6
            end_s = min(span.end_us, scale.end_us) / 1e6
            if span.pod == pod and start_s < end_s:
                templates = "{x} from {a:g} to {b:g} s", "{a:g} 到 {b:g} 秒{x}"
                state, _, _ = STATES[span.state]
                facts.append(Fact(say(*templates, x=state, a=round(start_s, 3), b=round(end_s, 3))))
        yield StateRow(pod.removeprefix("default/"), tuple(facts))


def _format_title(trace: Trace, visible_spans: list[Span]) -> Words:
    """Return a title about the Pod that has waited longest."""
    waits = [span for span in visible_spans if span.state not in _PLACED_STATES]
    if not waits:
        return Words("No Pod waits in the queue", "没有 Pod 在队列中等待")
    (pod,) = _choose_lanes(waits, 1)
    name = pod.removeprefix("default/")
    waited = duration(sum(span.end_us - span.start_us for span in waits if span.pod == pod))
    tries = len(trace.where("pop", pod=pod))
    if not tries:
        return Words(
            f"{name} waits {waited} and is never tried", f"{name} 等待了 {waited}，从未被尝试"
        )
    how_often = "once" if tries == 1 else f"{tries} times"
    return Words(
        f"{name} waits {waited} and is tried {how_often}",
        f"{name} 等待了 {waited}，被尝试 {tries} 次",
    )


def _draw_attempts(
    ax: Axes,
    scale: TimeScale,
    trace: Trace,
    lanes: list[str],
    *,
    language: str | None,
    theme: Theme,
) -> None:
    """Draw a tick for each attempt to schedule the Pod."""
    points = [
        (scale.x(step.time_us), lanes.index(step.detail.pod))
        for step in trace.where("pop")
        if step.detail.pod in lanes
    ]
    if points:
        times, rows = zip(*points, strict=True)
        attempt = Words("an attempt", "一次尝试").in_(language)
        ax.scatter(
            times,
            rows,
            marker="|",
            s=600 if len(lanes) < 3 else 150,
            linewidths=2,
            color=colour("ink", theme),
            label=attempt,
            zorder=3,
        )


def _choose_lanes(span_list: list[Span], limit: int) -> list[str]:
    """Return the Pods that waited longest, in the order in which they were created."""
    waited_us: dict[str, int] = {}
    for span in span_list:
        wait_us = span.end_us - span.start_us if span.state not in _PLACED_STATES else 0
        waited_us[span.pod] = waited_us.get(span.pod, 0) + wait_us
    longest = set(sorted(waited_us, key=lambda pod: -waited_us[pod])[:limit])
    return [pod for pod in waited_us if pod in longest]


def _draw_bar(ax: Axes, scale: TimeScale, span: Span, lane: int, theme: Theme) -> None:
    _, role, thickness = STATES[span.state]
    length_us = span.end_us - span.start_us
    left = scale.x(span.start_us)
    width = scale.x(length_us)
    ax.barh(lane, width, left=left, height=thickness, color=colour(role, theme), linewidth=0)
    is_fully_visible = scale.start_us <= span.start_us and span.end_us < scale.end_us
    has_room = length_us > LABELED_SHARE * (scale.end_us - scale.start_us)
    if span.state == "backoff" and is_fully_visible and has_room:
        ax.text(
            left + width / 2,
            lane,
            f"{length_us / 1_000_000:.2g} s",
            ha="center",
            va="center",
            fontsize=charts.scale_pt(9),
            color="#111418",
        )


def backoff_table(trace: Trace) -> pd.DataFrame:
    """Return one row for each period that a Pod waits in one of the scheduler's queues.

    Raises:
        QueueViewError: the trace is not a run of the scheduler, or has no frames.
    """
    waits = spans(trace)
    pods = RunPods(trace)
    rows = []
    for span in waits:
        if span.state not in _PLACED_STATES:
            name = span.pod.removeprefix("default/")
            seconds = (span.end_us - span.start_us) / 1e6
            owner = pods.owner_of(span.pod) or None
            rows.append((name, span.state, span.start_us / 1e6, seconds, span.attempts, owner))
    return pd.DataFrame(rows, columns=["pod", "queue", "from_s", "seconds", "attempts", "owner"])

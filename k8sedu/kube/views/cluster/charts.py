"""Charts of a cluster's run: the Pods and lost requests during a rollout, and the states of each
Pod over time.

As in the film, each ReplicaSet, and therefore each version, has its own color. Ready Pods are
drawn in full color, and all others are pale.

Left out: averages over several runs. A chart shows a single run.
"""

from itertools import pairwise
from typing import NamedTuple

from matplotlib.axes import Axes

from k8sedu.kube.customers.records import list_reports
from k8sedu.kube.customers.views.words import count_customers
from k8sedu.kube.views.cluster.colors import color_pods
from k8sedu.kube.views.cluster.names import find_in_frame, label_object, label_pods
from k8sedu.kube.views.cluster.traffic import add_traffic_counts
from k8sedu.kube.views.incidents import incidents_of
from k8sedu.kube.views.looks import POD_LOOKS, pod_bar
from k8sedu.kube.views.pod_spans import (
    Count,
    RunError,
    Span,
    changes,
    counts,
    deployment_key,
    spans,
)
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import cluster_chart
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

LANE = 0.27
"""The height of a Pod's lane in inches."""
_LOSS_ROW_Y = -0.6
"""The y value at which lost requests are marked, below the line for zero Pods."""


@cluster_chart
@takes("deployment", unlisted=["start_s", "end_s"])
@keep_text_plain()
def rollout_timeline(
    trace: Trace,
    ax: Axes | None = None,
    *,
    deployment: str = "",
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the number of Pods of a Deployment over time, with the maximum and minimum that its
    strategy allows, and the times when requests were lost.

    Each version has its own color. Ready Pods are in full color up to the thick line, and the
    others are pale above it.

    Args:
        trace: a run of `kube.simulate` with frames.
        ax: the axes to draw on; by default, a new figure.
        deployment: the name of the Deployment; by default, the first one in the run.
        start_s: the start of the part of the run to draw.
        end_s: the end of this part; by default, shortly after the last change.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        RunError: the run has no frames, or no such Deployment.
    """
    trace = add_traffic_counts(trace)
    key = deployment_key(trace, deployment)
    time_range = choose_time_range(trace, start_s, end_s)
    pod_counts = [count for count in counts(trace, key) if count.time_us <= time_range.end_us]
    if not pod_counts:
        raise RunError(
            f"{key} does not exist before {time_range.end_us / 1e6:g} s; choose a later time range"
        )
    title = Words(
        f"{label_object(key)}: Pods by version, ready up to the thick line",
        f"{label_object(key)}：各版本的 Pod，粗线以下已就绪",
    )
    ax = charts.axes(
        ax, title=title.in_(language), y=Words("Pods", "Pod 数").in_(language), theme=theme
    )
    limits = [count.most for count in pod_counts]
    totals = [sum((count.ready + count.others).values()) for count in pod_counts]
    top = max(limits + totals)
    with charts.style(theme):
        _draw_layers(ax, trace, pod_counts, time_range, theme)
        _draw_limits(ax, pod_counts, time_range, theme, language)
        _draw_losses(ax, trace, key, time_range, theme=theme, language=language)
    ax.set_ylim(-1.1, top + 0.6)
    ax.set_yticks(range(0, top + 1, max(1, top // 5)))
    charts.time_axis(
        ax, start_us=time_range.start_us, end_us=time_range.end_us, unit="s", language=language
    )
    mark(ax, incidents_of(trace, with_commands=True), theme=theme, language=language)
    return ax


class ChartTimeRange(NamedTuple):
    """The part of a run that is drawn."""

    start_us: int
    end_us: int

    def has(self, time_us: int) -> bool:
        """Return whether this part includes a time."""
        return self.start_us <= time_us <= self.end_us


def choose_time_range(trace: Trace, start_s: float, end_s: float | None) -> ChartTimeRange:
    """Return the part of the run to draw. If no end is given, this part ends shortly after the last
    change, or the last failed request of a customer.
    """
    failures = (report.step for report in list_reports(trace) if report.failures)
    last_us = max((step.time_us for step in (*changes(trace), *failures)), default=0)
    end_us = (
        min(trace.duration_us, last_us + max(1_000_000, last_us // 10))
        if end_s is None
        else round(end_s * 1e6)
    )
    return ChartTimeRange(round(start_s * 1e6), end_us)


def _draw_layers(
    ax: Axes, trace: Trace, pod_counts: list[Count], time_range: ChartTimeRange, theme: Theme
) -> None:
    """Draw a layer for the ready Pods of each version, and the other Pods above them."""
    colors = color_pods(trace)
    owners = [
        owner
        for owner in colors.by_owner
        if any(count.ready[owner] or count.others[owner] for count in pod_counts)
    ]
    # The last count lasts until the end of the chart, so its value is repeated there.
    times = [*(count.time_us for count in pod_counts), time_range.end_us]
    below = [0] * len(times)
    for name, alpha in (("ready", 1.0), ("others", 0.28)):
        for owner in owners:
            values = [getattr(count, name)[owner] for count in pod_counts]
            above = [low + value for low, value in zip(below, [*values, values[-1]], strict=True)]
            ax.fill_between(
                times,
                below,
                above,
                step="post",
                color=colour(colors.find(owner), theme),
                alpha=alpha,
                linewidth=0,
            )
            below = above
        if name == "ready":
            ax.step(times, below, where="post", color=colour("ink", theme), linewidth=2.4)
    entries = [
        (versions(trace).get(owner, owner), colour(f"text:{colors.find(owner)}", theme))
        for owner in owners
    ]
    legend_top = 0.22 + 0.24 * len(owners) / 3.8  # above the lost requests and below the limits
    draw_color_legend(ax, entries, top=legend_top)


def versions(trace: Trace) -> dict[str, str]:
    """Return the label of each owner of Pods. A ReplicaSet is labeled by its image, since that is
    what a rollout changes.
    """
    version_of = {}
    for step in changes(trace):
        for key, replica_set in (step.frame or Frozen()).sets.items():
            version_of[f"ReplicaSet/{key}"] = ", ".join(replica_set.images)
    labels = label_names(version_of.values(), 90)
    return {owner: labels[images] for owner, images in version_of.items()}


def draw_color_legend(ax: Axes, entries: list[tuple[str, str]], *, top: float = 1) -> None:
    """Draw a legend next to the chart. `top` is its upper edge, as a fraction of the height."""
    for number, (label, shade) in enumerate(entries):
        ax.annotate(
            label,
            (1.015, top),
            xycoords="axes fraction",
            xytext=(0, -14 * number),
            textcoords="offset points",
            color=shade,
            va="top",
            fontweight="bold",
        )


def _draw_limits(
    ax: Axes,
    pod_counts: list[Count],
    time_range: ChartTimeRange,
    theme: Theme,
    language: str | None,
) -> None:
    """Draw the maximum number of Pods and the minimum number of available ones."""
    times = [*(count.time_us for count in pod_counts), time_range.end_us]
    ink = colour("ink", theme)
    for name, label in (("most", Words("at most", "最多")), ("least", Words("at least", "最少"))):
        values = [getattr(count, name) for count in pod_counts]
        ax.step(
            times,
            [*values, values[-1]],
            where="post",
            color=ink,
            linewidth=1.1,
            linestyle=(0, (4, 3)),
        )
        ax.text(
            1.015,
            values[-1],
            label.in_(language),
            transform=ax.get_yaxis_transform(),
            va="center",
            color=ink,
        )


def _draw_losses(
    ax: Axes,
    trace: Trace,
    key: str,
    time_range: ChartTimeRange,
    *,
    theme: Theme,
    language: str | None,
) -> None:
    """Draw marks below the Pods that show when requests to the Services of a Deployment were lost,
    and how many.
    """
    lost = 0
    red = colour("vermillion", theme)
    totals = ((step.time_us, _count_requests(step.frame, key, "lost")) for step in trace)
    services = _list_services(trace[-1].frame, key)
    if has_customers := any("has_customers" in service for service in services):
        totals = ((step.time_us, _count_lost_customers(step.frame, key)) for step in trace)
    for (before_us, lost_before), (time_us, lost_now) in pairwise(totals):
        if lost_now > lost_before and time_range.has(time_us):
            lost += lost_now - lost_before
            ax.barh(
                _LOSS_ROW_Y,
                time_us - before_us,
                left=before_us,
                height=0.5,
                color=red,
                edgecolor=red,
                linewidth=1.5,
            )
    label = Words("no requests sent", "没有发送请求")
    if has_customers:
        label = say("{x} lost", "流失 {x}", x=count_customers(lost))
    elif lost:
        label = Words(f"{plural(lost, 'request')} lost", f"丢失 {lost} 个请求")
    elif any(_count_requests(step.frame, key, "answered") for step in reversed(trace.steps)):
        label = Words("no requests lost", "没有丢失请求")
    ax.axhline(0, color=colour("muted", theme), linewidth=0.8)
    ax.text(
        1.015,
        _LOSS_ROW_Y,
        label.in_(language),
        transform=ax.get_yaxis_transform(),
        va="center",
        color=red if lost else colour("muted", theme),
    )


def _list_services(frame: Frozen | None, key: str) -> list[Frozen]:
    """Return the Services in the Deployment's namespace."""
    prefix = key.partition("/")[0] + "/"
    services = (frame or Frozen()).services
    return [service for name, service in services.items() if name.startswith(prefix)]


def _count_requests(frame: Frozen | None, key: str, outcome: str) -> int:
    return sum(service[outcome] for service in _list_services(frame, key))


def _count_lost_customers(frame: Frozen | None, key: str) -> int:
    return sum(service.lost for service in _list_services(frame, key) if "has_customers" in service)


@cluster_chart
@takes(unlisted=["start_s", "end_s"])
@keep_text_plain()
def pod_timeline(
    trace: Trace,
    ax: Axes | None = None,
    *,
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a lane for each Pod. The lane is a thin line while the Pod waits for a node, pale while
    it starts, in full color while it is ready, and hatched while it terminates.

    A cross marks the loss of the Pod's node, and a red arrow marks the first request to the Pod
    that is lost. For arguments and errors, see `rollout_timeline`.
    """
    all_spans = spans(trace)
    time_range = choose_time_range(trace, start_s, end_s)
    visible_spans = (
        span
        for span in all_spans
        if span.end_us > time_range.start_us and span.start_us < time_range.end_us
    )
    keys = list(dict.fromkeys(span.key for span in visible_spans))
    colors = color_pods(trace)
    title = Words(
        "Each Pod: starting (pale), ready, terminating (hatched)",
        "每个 Pod：启动（浅色）、就绪、终止（斜线）",
    )
    ax = charts.axes(
        ax, title=title.in_(language), theme=theme, size=(7.6, max(2.2, LANE * len(keys) + 1.1))
    )
    with charts.style(theme):
        for span in all_spans:
            if span.key not in keys or span.state in {"Completed", "Evicted"}:
                continue
            lane = keys.index(span.key)
            role = colors.find(span.owner, _images_of(trace, span))
            _draw_span(ax, span, lane, time_range, role=role, theme=theme)
        _mark_lost_requests(ax, trace, keys, time_range, theme)
        _mark_evictions(ax, all_spans, keys, theme, language)
        owners_and_images = (
            (span.owner, _images_of(trace, span)) for span in all_spans if span.key in keys
        )
        unowned = Words("no owner", "无属主").in_(language)
        legend_entries = [
            (
                images[0] if owner else unowned,
                colour(f"text:{colors.find(owner, images)}", theme),
            )
            for owner, images in owners_and_images
            if images
        ]
        labels = label_names((image for image, _ in legend_entries), 90)
        draw_color_legend(
            ax, [(labels[image], shade) for image, shade in dict.fromkeys(legend_entries)]
        )
    pod_labels = label_pods(trace)
    ax.set_yticks(range(len(keys)), [pod_labels[key] for key in keys])
    ax.set_ylim(max(len(keys), 1) - 0.4, -0.6)
    charts.time_axis(
        ax, start_us=time_range.start_us, end_us=time_range.end_us, unit="s", language=language
    )
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


def _draw_span(
    ax: Axes, span: Span, lane: int, time_range: ChartTimeRange, *, role: str, theme: Theme
) -> None:
    """Draw one state of a Pod as a bar. A long bar of a ready Pod is labeled with its node."""
    shade = colour(role, theme)
    width = span.end_us - span.start_us
    if span.state == "Gone":
        ax.plot(
            span.start_us, lane, "x", color=colour("ink", theme), markersize=7, markeredgewidth=2
        )
    ax.barh(lane, width, left=span.start_us, **pod_bar(span.state, shade, theme))
    if span.state == "Ready" and width > (time_range.end_us - time_range.start_us) / 10:
        ink = colour(f"on:{role}", theme)
        left_us = max(span.start_us, time_range.start_us)
        ax.text(left_us, lane, f" {span.node}", va="center", color=ink, fontsize=9, clip_on=True)


def _images_of(trace: Trace, span: Span) -> tuple[str, ...]:
    """Return the images of a Pod in a span. A StatefulSet reuses a name for the next version."""
    return tuple(find_in_frame(trace.at(span.start_us).frame, "Pod", span.key).get("images", ()))


def _mark_evictions(
    ax: Axes, all_spans: list[Span], keys: list[str], theme: Theme, language: str | None
) -> None:
    """Label the time when the kubelet evicted a Pod. The Pod has no bar, because its containers
    have terminated.
    """
    for span in all_spans:
        if span.state == "Evicted" and span.key in keys:
            ax.text(
                span.start_us,
                keys.index(span.key),
                f" {POD_LOOKS['Evicted'].words.in_(language)}",
                va="center",
                color=colour("vermillion", theme),
                fontsize=9,
                clip_on=True,
            )


def _mark_lost_requests(
    ax: Axes, trace: Trace, keys: list[str], time_range: ChartTimeRange, theme: Theme
) -> None:
    """Mark the Pods to which requests were lost."""
    for step in trace.where("lost"):
        address = step.detail.endpoint.rpartition(":")[0]
        lanes = [
            keys.index(key)
            for key, pod in (step.frame or Frozen()).pods.items()
            if address and pod.ip == address and key in keys
        ]
        if time_range.has(step.time_us):
            ax.plot(
                [step.time_us] * len(lanes),
                [lane - 0.45 for lane in lanes],
                "v",
                color=colour("vermillion", theme),
                markersize=9,
            )

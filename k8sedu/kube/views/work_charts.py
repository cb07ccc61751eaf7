"""Charts of DaemonSets and Jobs, which show the nodes that run the daemon, and how each Pod of a
Job finishes.

For a DaemonSet, each lane is a node, and a red line below it marks the time without a ready daemon.
For a Job, each lane is a Pod, with an icon for its result and a dotted line for the back-off before
the next attempt.
"""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from matplotlib.axes import Axes
from matplotlib.path import Path

from k8sedu.kube.views.cluster.charts import ChartTimeRange, choose_time_range, draw_color_legend
from k8sedu.kube.views.cluster.colors import color_pods
from k8sedu.kube.views.cluster.names import label_object, label_objects, label_pods
from k8sedu.kube.views.incidents import incidents_of
from k8sedu.kube.views.looks import FAILED, pod_bar
from k8sedu.kube.views.pod_spans import Span, changes, object_key, spans
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, color_versions, colour
from k8sedu.stage.signatures import cluster_chart
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

NODE_LANE = 0.52
POD_LANE = 0.3
"""The heights of the lanes in inches."""
CHECK = Path([(-1.0, 0.0), (-0.3, -0.8), (1.0, 0.9)])
"""A check mark, as a marker for Matplotlib."""


# -- DaemonSets ------------------------------------------------------------------------------------


@cluster_chart
@takes("daemon_set", unlisted=["start_s", "end_s"])
@keep_text_plain()
def node_timeline(
    trace: Trace,
    ax: Axes | None = None,
    *,
    daemon_set: str = "",
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a lane for each node with its daemon Pods. Each version has its own color, and a line
    below the lane marks the time without a ready daemon.

    Args:
        trace: a run of `kube.simulate` with frames.
        ax: the axes to draw on; by default, a new figure.
        daemon_set: the name of the DaemonSet; by default, the first one in the run.
        start_s: the start of the part of the run to draw.
        end_s: the end of this part; by default, shortly after the last change.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        RunError: the run has no frames, or no such DaemonSet.
    """
    key = object_key(trace, "daemons", "DaemonSet", daemon_set)
    window = choose_time_range(trace, start_s, end_s)
    daemon_spans = [span for span in spans(trace) if span.owner == f"DaemonSet/{key}" and span.node]
    images = _collect_images(trace, {span.key for span in daemon_spans})
    nodes = _find_registration_times(trace, window)
    title = Words(
        f"{label_object(key)}: daemon Pods by node, red where none is ready",
        f"{label_object(key)}：各节点的守护 Pod，红线处无就绪",
    )
    ax = charts.axes(
        ax,
        title=title.in_(language),
        theme=theme,
        size=(7.6, max(2.0, NODE_LANE * len(nodes) + 1.1)),
    )
    with charts.style(theme):
        roles = color_versions(images.values())
        for lane, (node, since_us) in enumerate(nodes.items()):
            node_spans = [span for span in daemon_spans if span.node == node]
            for span, row in _assign_rows(node_spans):
                look = pod_bar(span.state, colour(roles[images[span.key]], theme), theme)
                look["height"] = min(look["height"], 0.3)
                # A lane is 1 high. It has two rows of bars around its middle, then the red line.
                ax.barh(
                    lane - 0.16 + 0.32 * row,
                    span.end_us - span.start_us,
                    left=span.start_us,
                    **look,
                )
            for start_us, end_us in _find_unready_periods(node_spans, since_us, window):
                ax.plot(
                    [start_us, end_us],
                    [lane + 0.4] * 2,
                    color=colour("vermillion", theme),
                    linewidth=2.4,
                    solid_capstyle="butt",
                )
        draw_color_legend(
            ax, [(image, colour(f"text:{role}", theme)) for image, role in roles.items()]
        )
    ax.set_yticks(range(len(nodes)), list(label_objects(tuple(nodes), 100).values()))
    ax.set_ylim(len(nodes) - 0.4, -0.5)
    charts.time_axis(
        ax, start_us=window.start_us, end_us=window.end_us, unit="s", language=language
    )
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


def _collect_images(trace: Trace, keys: Iterable[str]) -> dict[str, str]:
    """Return Pod → its images."""
    pods = {
        key: pod for step in changes(trace) for key, pod in (step.frame or Frozen()).pods.items()
    }
    return {key: ", ".join(pods[key].images) for key in pods if key in set(keys)}


def _find_registration_times(trace: Trace, window: ChartTimeRange) -> dict[str, int]:
    """Return node → the time of its registration."""
    registered_us: dict[str, int] = {}
    for step in changes(trace):
        for name in (step.frame or Frozen()).nodes:
            registered_us.setdefault(name, step.time_us)
    return {name: since_us for name, since_us in registered_us.items() if since_us <= window.end_us}


def _assign_rows(node_spans: list[Span]) -> Iterator[tuple[Span, int]]:
    """Yield each span with its row. If a node has two daemon Pods at the same time, they are drawn
    below each other: each Pod gets the first row that is free when it starts.
    """
    rows = dict[str, int]()
    row_free_from_us = [0, 0]
    pod_end_us = {
        span.key: span.end_us for span in sorted(node_spans, key=lambda span: span.end_us)
    }
    for span in sorted(node_spans, key=lambda span: span.start_us):
        if span.key not in rows:
            rows[span.key] = 0 if row_free_from_us[0] <= span.start_us else 1
            row_free_from_us[rows[span.key]] = pod_end_us[span.key]
        yield span, rows[span.key]


def _find_unready_periods(
    node_spans: list[Span], since_us: int, window: ChartTimeRange
) -> Iterator[tuple[int, int]]:
    """Yield the periods in which no daemon Pod on a node was ready."""
    covered_until_us = max(since_us, window.start_us)
    ready_spans = (span for span in node_spans if span.state == "Ready")
    for span in sorted(ready_spans, key=lambda span: span.start_us):
        if span.start_us > covered_until_us:
            yield covered_until_us, span.start_us
        covered_until_us = max(covered_until_us, span.end_us)
    if covered_until_us < window.end_us:
        yield covered_until_us, window.end_us


# -- Jobs ------------------------------------------------------------------------------------------

FINAL_POD_STATES = FAILED | {"Completed"}
"""The final states of a Job's Pod."""


class JobAttempt(NamedTuple):
    """An attempt of a Job: one Pod, from its creation to its end."""

    key: str
    job: str
    spans: tuple[Span, ...]

    @property
    def end(self) -> str:
        """The final state, such as `Completed`, or an empty string if the Pod did not finish by
        itself.
        """
        return next(
            (span.state for span in reversed(self.spans) if span.state in FINAL_POD_STATES), ""
        )

    @property
    def end_us(self) -> int:
        """The time when its container finished, or the end of the run."""
        return next(
            (span.start_us for span in self.spans if span.state == self.end), self.spans[-1].end_us
        )


@cluster_chart
@takes("job", unlisted=["start_s", "end_s"])
@keep_text_plain()
def job_timeline(
    trace: Trace,
    ax: Axes | None = None,
    *,
    job: str = "",
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a lane for each Pod of a Job, which shows when it runs, how it finishes, and the
    back-off after a failure.

    A triangle marks the scheduled time of a CronJob's Job. For arguments and errors, see
    `node_timeline`; by default, all Jobs of the run are drawn.
    """
    object_key(trace, "jobs", "Job", job)  # raises if the run has no such Job
    window = choose_time_range(trace, start_s, end_s)
    attempts = [
        attempt
        for attempt in _list_attempts(trace, job)
        if attempt.spans[0].start_us < window.end_us and attempt.end_us > window.start_us
    ]
    title = Words(
        "Each Pod of a Job runs until it succeeds or fails", "Job 的每个 Pod 都运行到成功或失败"
    )
    ax = charts.axes(
        ax,
        title=title.in_(language),
        theme=theme,
        size=(7.6, max(2.0, POD_LANE * len(attempts) + 1.1)),
    )
    colors = color_pods(trace)
    with charts.style(theme):
        for lane, attempt in enumerate(attempts):
            _draw_attempt(
                ax, lane, attempt, colour(colors.find(f"Job/{attempt.job}"), theme), theme
            )
            _draw_back_off(ax, lane, attempt, attempts[:lane], theme)
        _label_results(ax, trace, attempts, window, theme=theme, language=language)
    lanes = label_pods(trace)
    ax.set_yticks(range(len(attempts)), [lanes[attempt.key] for attempt in attempts])
    ax.set_ylim(max(len(attempts), 1) - 0.4, -0.6)
    charts.time_axis(
        ax, start_us=window.start_us, end_us=window.end_us, unit="s", language=language
    )
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


def _list_attempts(trace: Trace, job: str) -> list[JobAttempt]:
    """Return the attempts of a Job, or of all Jobs if `job` is empty."""
    job_key = job if "/" in job or not job else f"default/{job}"
    by_pod: dict[str, list[Span]] = {}
    for span in spans(trace):
        if span.owner.startswith("Job/") and job_key in {"", span.owner.removeprefix("Job/")}:
            by_pod.setdefault(span.key, []).append(span)
    return [
        JobAttempt(key, pod_spans[0].owner.removeprefix("Job/"), tuple(pod_spans))
        for key, pod_spans in by_pod.items()
    ]


def _draw_attempt(ax: Axes, lane: int, attempt: JobAttempt, shade: str, theme: Theme) -> None:
    for span in attempt.spans:
        if span.state not in FINAL_POD_STATES:
            ax.barh(
                lane,
                span.end_us - span.start_us,
                left=span.start_us,
                **pod_bar(span.state, shade, theme),
            )
    if attempt.end:
        marker, role = (CHECK, "green") if attempt.end == "Completed" else ("x", "vermillion")
        look: dict[str, Any] = {
            "color": colour(role, theme),
            "markerfacecolor": "none",
            "markersize": 8,
            "markeredgewidth": 2.2,
        }
        ax.plot(attempt.end_us, lane, marker=marker, **look, zorder=5, clip_on=False)


def _draw_back_off(
    ax: Axes, lane: int, retry: JobAttempt, earlier: list[JobAttempt], theme: Theme
) -> None:
    """Draw the time between a failure and the next attempt of the same Job."""
    start_us = retry.spans[0].start_us
    failure_times = [
        attempt.end_us
        for attempt in earlier
        if attempt.job == retry.job and attempt.end in FAILED and attempt.end_us < start_us
    ]
    start_times = {attempt.spans[0].start_us for attempt in earlier if attempt.job == retry.job}
    # Only the first attempt after a failure gets the line.
    if failure_times and not any(
        max(failure_times) < other_us <= start_us for other_us in start_times
    ):
        ax.plot(
            [max(failure_times), start_us],
            [lane, lane],
            color=colour("vermillion", theme),
            linewidth=1.6,
            linestyle=(0, (1, 2)),
        )


def _label_results(
    ax: Axes,
    trace: Trace,
    attempts: list[JobAttempt],
    window: ChartTimeRange,
    *,
    theme: Theme,
    language: str | None,
) -> None:
    """Write the result of each Job next to its first Pod, and mark its scheduled time."""
    jobs = {key: job for step in trace for key, job in (step.frame or Frozen()).jobs.items()}
    for name in dict.fromkeys(attempt.job for attempt in attempts):
        lane = next(lane for lane, attempt in enumerate(attempts) if attempt.job == name)
        job = jobs[name]
        ink = colour("ink", theme)
        ends = {
            "Complete": Words("complete", "完成"),
            "Failed": Words(f"failed: {job.reason}", f"失败：{job.reason}"),
        }
        result = ends.get(
            job.end,
            Words(
                f"{job.succeeded} of {job.completions}",
                f"{job.succeeded} / {job.completions}",
            ),
        )
        ax.text(
            1.015,
            lane,
            f"{label_object(name)}: {result.in_(language)}",
            transform=ax.get_yaxis_transform(),
            va="center",
            color=ink,
        )
        if job.planned_us is not None and window.has(job.planned_us):
            ax.plot(job.planned_us, lane, marker="v", color=ink, markersize=7)
            start_us = attempts[lane].spans[0].start_us
            ax.plot(
                [job.planned_us, start_us],
                [lane, lane],
                color=ink,
                linewidth=1.2,
                linestyle=(0, (1, 2)),
            )

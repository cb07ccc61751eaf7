"""A chart of the nodes of each StatefulSet Pod and its disk over time."""

from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from matplotlib.axes import Axes

from k8sedu.kube.views.cluster.charts import choose_time_range, draw_color_legend
from k8sedu.kube.views.cluster.names import label_objects
from k8sedu.kube.views.incidents import incidents_of
from k8sedu.kube.views.looks import pod_bar
from k8sedu.kube.views.ordinals import Plan, disk_of, plan_of
from k8sedu.kube.views.pod_spans import spans
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import VERSION_COLORS, Theme, colour
from k8sedu.stage.signatures import cluster_chart
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

LANE = 0.55
"""The height of an ordinal's lane in inches."""
UNUSED = "no node"
"""The place of a disk that has no Pod. Its bar is gray."""
_POD_OFFSET = 0.14
_DISK_OFFSET = 0.27
"""How far a Pod's bar is above the middle of its lane, and a disk's bar below it."""


class Stay(NamedTuple):
    """A period during which a disk is attached to one node."""

    node: str
    start_us: int
    end_us: int


@cluster_chart
@takes("name", unlisted=["start_s", "end_s"])
@keep_text_plain()
def ordinal_timeline(
    trace: Trace,
    ax: Axes | None = None,
    *,
    name: str = "",
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a lane for each ordinal, with its Pods above and its disk below, in the colors of their
    nodes.

    A Pod is pale while it starts, in full color while it is ready, and hatched while it
    terminates. A cross marks the loss of its node.

    Args:
        trace: a run of `kube.simulate` with frames.
        ax: the axes to draw on; by default, a new figure.
        name: the name of the StatefulSet; by default, the first one in the run.
        start_s: the start of the part of the run to draw.
        end_s: the end of this part; by default, shortly after the last change.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        OrdinalsError: the run has no frames, or no such StatefulSet.
    """
    plan = plan_of(trace, name)
    window = choose_time_range(trace, start_s, end_s)
    shades = {
        node: colour(f"text:{VERSION_COLORS[index]}", theme)
        for index, node in enumerate(plan.nodes)
    }
    title = Words(
        "Each name has its Pod (above) and its disk (below)",
        "每个名字都有自己的 Pod（上）和磁盘（下）",
    )
    ax = charts.axes(
        ax, title=title.in_(language), theme=theme, size=(7.6, LANE * len(plan.ordinals) + 1.1)
    )
    keys = [f"{plan.key}-{ordinal}" for ordinal in plan.ordinals]
    with charts.style(theme):
        for span in spans(trace):
            if span.key not in keys:
                continue
            lane = keys.index(span.key) - _POD_OFFSET
            width = span.end_us - span.start_us
            if span.state == "Gone":
                ax.plot(
                    span.start_us,
                    lane,
                    "x",
                    color=colour("ink", theme),
                    markersize=7,
                    markeredgewidth=2,
                )
            bar_style = pod_bar(span.state, shades.get(span.node, colour("grey", theme)), theme)
            ax.barh(
                lane,
                width,
                left=span.start_us,
                **{**bar_style, "height": bar_style["height"] * 0.66},
            )
        for lane, ordinal in enumerate(plan.ordinals):
            stays = list(list_attachment_periods(trace, plan, ordinal))
            for stay in stays or _list_periods(trace, partial(_find_mount, plan, ordinal)):
                shade = shades.get(stay.node, colour("grey", theme))
                ax.barh(
                    lane + _DISK_OFFSET,
                    stay.end_us - stay.start_us,
                    left=stay.start_us,
                    height=0.16,
                    color=shade,
                    linewidth=0,
                )
        draw_color_legend(ax, list(shades.items()))
    ax.set_yticks(range(len(keys)), list(label_objects(tuple(keys), 84).values()))
    ax.set_ylim(len(keys) - 0.4, -0.6)
    charts.time_axis(
        ax, start_us=window.start_us, end_us=window.end_us, unit="s", language=language
    )
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


def list_attachment_periods(trace: Trace, plan: Plan, ordinal: int) -> Iterator[Stay]:
    """Yield the periods in which the disk of an ordinal was attached to a node; O(steps)."""
    return _list_periods(trace, partial(_find_attachment, plan, ordinal))


def _find_attachment(plan: Plan, ordinal: int, frame: Frozen) -> str:
    disk = disk_of(frame, plan, ordinal)
    return "" if disk is None else str(disk.node)


def _find_mount(plan: Plan, ordinal: int, frame: Frozen) -> str:
    """Return where a disk is that needs no attachment: with its Pod, or else on no known node."""
    disk = disk_of(frame, plan, ordinal)
    if disk is None or disk.phase != "Bound":
        return ""
    return frame.pods.get(f"{plan.key}-{ordinal}", Frozen()).get("node") or UNUSED


def _list_periods(trace: Trace, find_node: Callable[[Frozen], str]) -> Iterator[Stay]:
    node = ""
    since_us = 0
    for step in trace:
        current_node = find_node(step.frame) if step.frame is not None else ""
        if current_node != node:
            if node:
                yield Stay(node, since_us, step.time_us)
            node = current_node
            since_us = step.time_us
    if node:
        yield Stay(node, since_us, trace.duration_us)

"""The lanes of the picture of a Pod as a chart in ordinary Axes."""

from typing import NamedTuple

from matplotlib.axes import Axes

from k8sedu.errors import K8sEduError
from k8sedu.kube.kubelet.views.picture.description import describe_lanes, describe_notes
from k8sedu.kube.kubelet.views.picture.headlines import (
    describe_event,
    write_headline,
)
from k8sedu.kube.kubelet.views.picture.history import FilmError, History
from k8sedu.kube.kubelet.views.picture.lanes import Lanes, name_lanes
from k8sedu.kube.kubelet.views.picture.layout import CHART, Layout, Wishes
from k8sedu.kube.kubelet.views.picture.moments import make_status_moment
from k8sedu.kube.kubelet.views.picture.parts import ALL_PARTS
from k8sedu.language import Words, say
from k8sedu.stage.plots import time_chart
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.axis import HEIGHT, TimeAxis
from k8sedu.stage.scenes.forms import Period
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

HEADLINE_KINDS = ("Evicted", "sigkill", "oom", "backoff", "restart", "lost", "gone")
"""The events that give a chart its title, the most important first."""


class TimelineError(K8sEduError, ValueError):
    """Raised when a run cannot be drawn as a timeline."""


class Containers(NamedTuple):
    """The lanes of a run, as the subject of a chart."""

    layout: Layout

    @property
    def least_height(self) -> float:
        """The height that the lanes need."""
        return max(self.layout.height - HEIGHT, 1)

    @property
    def extent(self) -> Period:
        """The start and the end of the run."""
        return 0, max(self.layout.history.trace.duration_us, 1)

    def lay_out(self, period: Period, *, width: float, height: float) -> time_chart.Layout:
        """Draw a period. The names are part of the drawing, to the left of the Axes."""
        layout = self.layout
        left = layout.margin
        if all(row.kind == "container" for row in layout.rows):  # their names may need less room
            names = name_lanes(layout.history, layout.rows).values()
            left = min(left, max((widest(name, weight=600) for name in names), default=0) + 12)
        axis = TimeAxis(*period, left, left + width, 0, height)
        lanes = Lanes(layout.history, layout.rows, axis, period[1])
        return time_chart.Layout(axis, lanes.shapes, ())


@chart
@takes("pod", unlisted=["start_s", "end_s"])
@keep_text_plain()
def lane_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    pod: str = "",
    start_ms: float | None = None,
    end_ms: float | None = None,
    start_s: float = 0,
    end_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot each container's states, signals and probe results over time in seconds."""
    start_us = round(1e6 * start_s if start_ms is None else 1e3 * start_ms)
    end_us = trace.duration_us if end_s is None else round(1e6 * end_s)
    period = start_us, end_us if end_ms is None else round(1e3 * end_ms)
    try:
        history = History(trace)
        history.check_pod(pod)
    except FilmError as error:
        raise TimelineError(str(error)) from None
    layout = Layout(history, CHART, Wishes(ALL_PARTS - {"pod"}, pod=pod))
    ending = make_status_moment(trace, min(period[1], trace.duration_us), "end")
    description = describe_lanes(layout, trace[ending.last].expect_frame(), ending.time_us)
    return time_chart.time_chart(
        Containers(layout),
        period,
        ax=ax,
        title=_write_title(history, pod, period),
        language=language,
        theme=theme,
        description=(*description, *describe_notes(layout, period)),
        min_height_in=2.0,
    )


def _write_title(history: History, pod: str, period: Period) -> Words:
    """Return the most important event in a period, or else how things stand at its end."""
    events = {
        event.kind: event
        for event in history.events
        if period[0] <= event.time_us <= period[1] and pod in ("", event.pod)
    }
    for kind in filter(events.__contains__, HEADLINE_KINDS):
        if kind == "backoff" and {"threshold", "restart"} <= events.keys():
            continue  # the probe that causes the restarts says more than their back-off
        headline = describe_event(history, events[kind])
        if kind in ("restart", "sigkill", "Evicted") and headline.reasons:
            return say("{a}. {b}", "{a}。{b}", a=headline.title, b=headline.reasons[0])
        return headline.title
    ending = make_status_moment(history.trace, min(period[1], history.trace.duration_us), "end")
    return write_headline(history, ending, pod or history.find_open_pod(ending)).title

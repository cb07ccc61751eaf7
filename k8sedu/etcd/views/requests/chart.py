"""The picture of requests in ordinary Axes of any size."""

from typing import NamedTuple

from matplotlib.axes import Axes

from k8sedu.etcd.views.requests.description import describe_sheet
from k8sedu.etcd.views.requests.drawing import Drawing
from k8sedu.etcd.views.requests.film import choose_beats
from k8sedu.etcd.views.requests.history import Exchange, History, Period
from k8sedu.etcd.views.requests.layout import Sheet
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import Layout, time_chart
from k8sedu.stage.scenes.axis import HEIGHT
from k8sedu.stage.scenes.forms import PAGE, SLIDE
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace


@chart
@keep_text_plain()
def request_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot each client's requests and replies beside the committed values, over time in seconds."""
    history = History(trace)
    opening, *_, ending = choose_beats(history, start_ms=start_ms, end_ms=end_ms)
    period = opening.time_us, ending.time_us
    subject = Requests(history, ending.exchange)
    title = ending.caption.headline
    description = describe_sheet(Sheet(history, PAGE, period), period[1], ending.exchange)
    return time_chart(
        subject, period, ax=ax, title=title, language=language, theme=theme, description=description
    )


class Requests(NamedTuple):
    """The requests of a run, as the subject of a chart."""

    history: History
    highlight: Exchange | None
    """The exchange that the title names."""
    least_height: float = SLIDE.height - HEIGHT

    @property
    def extent(self) -> Period:
        """The start and the end of the run."""
        return 0, max(self.history.leaders.end_us, 1)

    def lay_out(self, period: Period, *, width: float, height: float) -> Layout:
        """Draw a period. The names are part of the drawing, to the left of the Axes."""
        form = PAGE._replace(height=height + HEIGHT)
        drawing = Drawing(Sheet(self.history, form, period, axis_width=width))
        highlight = self.highlight if self.highlight and self.highlight.touches(period) else None
        shapes = (*drawing.shapes, *drawing.draw_highlights(period[1], highlight))
        return Layout(drawing.sheet.axis, shapes, ())

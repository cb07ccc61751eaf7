"""The drawing of terms and revisions in ordinary Axes of any size."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from matplotlib.axes import Axes

from k8sedu.etcd.views.term_revision.captions import chart_title
from k8sedu.etcd.views.term_revision.description import Describer
from k8sedu.etcd.views.term_revision.drawing import NAMES, WRITES, Drawing
from k8sedu.etcd.views.term_revision.history import TermHistory
from k8sedu.etcd.views.term_revision.layout import Sheet, axis_of
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_right
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import Layout, choose_lanes, period_of, time_chart
from k8sedu.stage.scenes.axis import HEIGHT
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.forms import PAGE, SLIDE
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

ROWS_PX = 195
"""The minimum height of the rows above the members' lanes."""
LANE_PX = 21
PAGE_HEIGHT_FACTOR = 1.4
"""Axes with this many times the minimum height get the roomier rows of a page."""
NAME_X = -9


@chart
@takes("only")
@keep_text_plain()
def term_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot terms, writes, revisions and log entries over time in seconds.

    If the Axes are tall enough, each member has a lane with its revision. The members that `only`
    names always have one.
    """
    course = TermHistory.of(trace)
    period = period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms)
    won_terms = {reign.term for reign in course.leaders.reigns}
    # Read backward, so that each term keeps the time of its first candidate.
    starts = {step.detail["term"]: step.time_us for step in trace.where("become_candidate")[::-1]}
    lost_terms = sorted(
        (time_us, term) for term, time_us in starts.items() if term not in won_terms
    )
    subject = Terms(course, () if only is None else choose_lanes(course.names, only), lost_terms)
    title = chart_title(course.ending(*period))
    return time_chart(
        subject,
        period,
        ax=ax,
        title=title,
        language=language,
        theme=theme,
        description=subject.describe(period),
    )


class Terms(NamedTuple):
    """The terms and revisions of a run, as the subject of a chart."""

    course: TermHistory
    lanes: Sequence[str] = ()
    lost_terms: Sequence[tuple[int, int]] = ()
    """The start and the number of each term that got no leader."""

    @property
    def least_height(self) -> float:
        """The height in px that the rows need."""
        return ROWS_PX + LANE_PX * len(self.lanes)

    @property
    def extent(self) -> tuple[int, int]:
        """The start and the end of the run."""
        leaders = self.course.leaders
        return min(leaders.reigns[0].start_us, 0), max(leaders.end_us, 1)

    def describe(self, period: tuple[int, int]) -> Description:
        """Return the state at the end of a period, and its history."""
        return Describer(self.course, period, self.lost_terms).describe(self.course.ending(*period))

    def lay_out(self, period: tuple[int, int], *, width: float, height: float) -> Layout:
        """Draw a period. Low Axes get the tighter rows of a slide."""
        names = self.course.names
        lanes = self.lanes
        if not lanes and height >= ROWS_PX + LANE_PX * len(names):
            lanes = names
        min_height = ROWS_PX + LANE_PX * len(lanes)
        form = PAGE if height >= PAGE_HEIGHT_FACTOR * min_height else SLIDE
        left = axis_of(form, *period, margin=0).left
        form = form._replace(width=left + width, height=height + HEIGHT)
        drawing = Drawing(
            self.course, form, period, lanes=lanes, has_margins=False, lost_terms=self.lost_terms
        )
        return Layout(drawing.axis, drawing.shapes, tuple(_draw_row_names(drawing.sheet)))


def _draw_row_names(sheet: Sheet) -> Iterator[Shape]:
    rows = sheet.rows
    names = [(NAMES["term"], 2 + rows.band / 2), (NAMES["revision"], (rows.top + rows.base) / 2)]
    if sheet.has_log:
        names += [(WRITES, rows.writes), (NAMES["index"], rows.log)]
    for text, y in names:
        yield body_right(f"row/{text.en}", NAME_X, y, text, weight=700)
    for name, lane in rows.lanes.items():
        text = Words(f"{name} rev.", f"{name} 修订版本")
        yield body_right(f"member/{name}", NAME_X, lane.level, text)

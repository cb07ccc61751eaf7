"""The drawing of an animation as an ordinary matplotlib chart over time.

A drawing places its labels for one size and one period. So it is laid out when the figure is drawn,
for the size and the x limits that the Axes have by then. Zooming in shows more labels, and letters
keep their size in a small subplot.

Left out: a y scale. The rows differ in their units, so y runs from 0 to 1.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple, Protocol

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.text import Text
from matplotlib.ticker import ScalarFormatter
from matplotlib.transforms import Affine2D, Bbox

from k8sedu.errors import choices
from k8sedu.language import Words, localize
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.figure import artist_of, resize
from k8sedu.stage.plots.ordinary_axes import SECONDS
from k8sedu.stage.rendering.fonts import add_fallback_fonts, report_missing
from k8sedu.stage.rendering.marks import ANCHOR_SHARE, Mark, Pen, flatten_to_marks
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.scenes.text_metrics import text_width, wrap
from k8sedu.stage.scenes.theme import Theme

SECOND_US = 1_000_000
POINTS_PER_PX = 0.68
"""The scale of a drawing: its smallest letters are about 9 points high."""
LEAST_WIDTH_PX = 40
PLAYER_ONLY_IDS = frozenset({"axis/ahead", "axis/playhead", "axis/ruler"})


class Layout(NamedTuple):
    """A drawing at one size. The area of its `axis` fills the Axes."""

    axis: TimeAxis
    shapes: tuple[Shape, ...]
    names: tuple[Shape, ...]
    """The labels of the rows, with x relative to the left edge of the Axes."""


class TimeScale(NamedTuple):
    """The x axis of a chart: its period, and the length of one unit of x."""

    start_us: int
    end_us: int
    unit_us: int = SECOND_US
    """The unit of x. Some charts draw in microseconds; see `k8sedu.stage.signatures`."""

    def x(self, time_us: float) -> float:
        """Return a time or a duration in units of x."""
        return time_us / self.unit_us

    def shows(self, time_us: int) -> bool:
        """Return whether a moment is in the period. matplotlib does not clip a text outside it."""
        return self.start_us <= time_us <= self.end_us

    def draw_axis(self, ax: Axes, language: str | None) -> None:
        """Set the limits, the ticks and the label of the x axis."""
        if self.unit_us == 1:
            charts.time_axis(
                ax,
                start_us=self.start_us,
                end_us=self.end_us,
                unit="ms",
                language=language,
            )
        else:
            ax.set_xlim(self.x(self.start_us), self.x(self.end_us))
            ax.xaxis.set_major_formatter(ScalarFormatter(useOffset=False))
            label_seconds(ax, language)


class Subject(Protocol):
    """What a chart shows."""

    @property
    def least_height(self) -> float:
        """The height in px that the rows need. Lower Axes get smaller letters."""

    @property
    def extent(self) -> tuple[int, int]:
        """The start and the end of the run, in microseconds."""

    def lay_out(self, period: tuple[int, int], *, width: float, height: float) -> Layout:
        """Draw a period in an area of this size in px."""


def time_chart(
    subject: Subject,
    period: tuple[int, int],
    *,
    ax: Axes | None,
    title: str | Words,
    language: str | None,
    theme: Theme,
    unit_us: int = SECOND_US,
    description: Description = (),
    min_height_in: float = 4.6,
) -> Axes:
    """Fill the Axes with a subject, and show this period of it."""
    height_in = max(min_height_in, subject.least_height * charts.scale_pt(POINTS_PER_PX) / 72 + 1)
    ax = charts.axes(ax, size=(7.6, height_in), theme=theme)
    describe_axes(ax, description, language)
    ax.set_xlim(period[0] / unit_us, period[1] / unit_us)
    if unit_us == 1:
        charts.time_axis(ax, start_us=period[0], end_us=period[1], unit="s", language=language)
    label_seconds(ax, language)
    ax.set_ylim(0, 1)
    ax.set_yticks([])
    # A style's grid and gray ground would look like parts of the drawing.
    ax.grid(visible=False)
    if charts.theme_on(ax.figure.get_facecolor()) == theme:
        ax.set_facecolor(ax.figure.get_facecolor())
    ax.spines[["left", "top", "right"]].set_visible(False)
    ax.add_artist(_Rows(ax, subject, Pen(0, theme, language), unit_us))
    lines = wrap(localize(title, language), charts.width_pt(ax), charts.scale_pt(12))
    charts.set_headline(ax, "\n".join(lines), theme=theme, pad=6)
    return ax


def label_seconds(ax: Axes, language: str | None) -> None:
    """Label the x axis. In a stack with one time axis, only the lowest Axes show the label."""
    ax.set_xlabel(SECONDS.in_(language), visible=ax.xaxis.majorTicks[0].label1.get_visible())


def period_of(duration_us: int, *, start_ms: float, end_ms: float | None) -> tuple[int, int]:
    """Return the part of a run between two times, in microseconds.

    Raises:
        ChartError: that part is empty.
    """
    start_us = max(round(start_ms * 1000), 0)
    end_us = duration_us if end_ms is None else min(round(end_ms * 1000), duration_us)
    if start_us >= end_us:
        raise charts.ChartError(
            f"the time range is {start_us / 1000:g} to {end_us / 1000:g} ms, expected a part of"
            f" the run, which lasts {duration_us / 1000:g} ms."
        )
    return start_us, end_us


def choose_lanes(lanes: Sequence[str], only: str | int | Iterable[str | int] | None) -> list[str]:
    """Return the lanes that `only` names, or all of them.

    >>> choose_lanes(["n1", "n2", "n3"], "n3 n1")
    ['n3', 'n1']

    Raises:
        ChartError: there is no such lane.
    """
    if isinstance(only, str | int):
        only = str(only).replace(",", " ").split()
    selected_lanes = list(dict.fromkeys(map(str, () if only is None else only)))
    for name in selected_lanes:
        if name not in lanes:
            hint = choices(lanes, nothing="this chart has no lanes")
            raise charts.ChartError(f"there is no lane {name!r}{hint}.")
    return selected_lanes or list(lanes)


class _Rows(Artist):
    """Lays a subject out whenever it is drawn. Its children are the artists of the last drawing."""

    def __init__(self, ax: Axes, subject: Subject, pen: Pen, unit_us: int) -> None:
        super().__init__()
        self._ax = ax
        self._subject = subject
        self._pen = pen
        self._unit_us = unit_us
        self._points_per_px = charts.scale_pt(POINTS_PER_PX)
        self._children: list[Artist] = []
        # The user's own lines and spans go on top.
        self.set(zorder=0.4, clip_on=False)

    def get_children(self) -> list[Artist]:
        """Return the artists of the last drawing."""
        return self._children

    def get_window_extent(self, renderer: RendererBase | None = None) -> Bbox:  # noqa: ARG002 - matplotlib passes it
        """Return the Axes together with the labels beside them, for the figure's layout."""
        box = self._ax.bbox
        edges = [box.x0, box.x1]
        for mark, transform in self._lay_out_marks():
            if mark.kind == "text":
                width = 1.1 * text_width(mark.text, mark.style.size) + 8
                left = mark.x - ANCHOR_SHARE[mark.style.anchor] * width
                edges.extend(transform.transform([(left, 0), (left + width, 0)])[:, 0])
        return Bbox.from_extents(min(edges), box.y0, max(edges), box.y1)

    def draw(self, renderer: RendererBase) -> None:
        """Draw the visible period."""
        self._children = []
        missing = ""
        for mark, transform in self._lay_out_marks():
            artist = artist_of(mark, transform)
            if artist is None:
                continue
            artist.set_figure(self._ax.figure)
            resize(artist, mark, transform.get_matrix()[0, 0] * 72 / self._ax.figure.dpi)
            if isinstance(artist, Text) and not mark.text.isascii():
                font, letters = add_fallback_fonts(artist.get_fontproperties(), mark.text)
                artist.set_fontproperties(font)
                missing += letters
            artist.draw(renderer)
            self._children.append(artist)
        report_missing(missing)

    def _lay_out_marks(self) -> Iterator[tuple[Mark, Affine2D]]:
        """Yield each mark with its transform to the display."""
        ax = self._ax
        first_us, last_us = self._subject.extent
        low_us, high_us = (round(limit * self._unit_us) for limit in ax.get_xlim())
        period = max(low_us, first_us), min(high_us, last_us)
        left, right = ax.transData.transform([(us / self._unit_us, 0) for us in period])[:, 0]
        scale = min(
            self._points_per_px * ax.figure.dpi / 72, ax.bbox.height / self._subject.least_height
        )
        if period[0] >= period[1] or scale <= 0:
            return
        scale = min(scale, (right - left) / LEAST_WIDTH_PX)
        axis, shapes, names = self._subject.lay_out(
            period, width=float((right - left) / scale), height=float(ax.bbox.height / scale)
        )
        pen = self._pen._replace(time_us=period[1])
        for group, x in ((shapes, left - axis.left * scale), (names, ax.bbox.x0)):
            transform = Affine2D().scale(scale, -scale).translate(x, ax.bbox.y1)
            yield from (
                (mark, transform) for mark in flatten_to_marks(group, pen, without=PLAYER_ONLY_IDS)
            )

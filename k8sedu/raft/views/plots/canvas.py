"""The canvas for charts: lanes, bands, arrows, icons and labels on one matplotlib Axes.

The charts decide *what* to draw; this module decides how. Labels are placed by their estimated
width (`k8sedu.stage.scenes.text_metrics`), not by the renderer's, so that a chart has the same
layout on every machine.

Above the axes are, from bottom to top, the labels of moments, the legend and the title. These texts
are collected until `finish` knows how much room they need.

Left out: matplotlib's legends. A legend is one line above the chart, or each item has its own
label.
"""

from collections.abc import Iterable, Sequence
from typing import Any

from matplotlib.axes import Axes
from matplotlib.collections import LineCollection
from matplotlib.offsetbox import AnchoredOffsetbox, DrawingArea, OffsetBox
from matplotlib.patches import FancyArrowPatch, Rectangle
from matplotlib.patheffects import withStroke
from matplotlib.ticker import FuncFormatter, MaxNLocator
from matplotlib.transforms import ScaledTranslation

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, localize
from k8sedu.raft.views.plots.chart_key import (
    SMALL,
    bar_sample,
    icon_sample,
    token_sample,
    wrap_legend,
)
from k8sedu.raft.views.plots.marks import icon_path
from k8sedu.raft.views.plots.spacing import spread
from k8sedu.raft.views.plots.spans import Span, require_framed_steps
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.charts import scale_pt
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.text_metrics import BOLD, text_width, wrap
from k8sedu.stage.scenes.theme import Theme, colour, readable_on
from k8sedu.trace import Trace

type _Point = tuple[float, float]

WIDTH_IN = 9.6
"""The width of a chart in inches: that of the stage, 960 px."""
# The margins. The left one holds names or numbers, and the right one the labels of lines.
NAMES_IN = 0.62
NUMBERS_IN = 0.85
RIGHT_IN = 0.5
BOTTOM_IN = 0.52
LANE_IN = 0.4

# Font sizes in points; at 9.6 inches for 960 px, 9 points are 12 px.
NORMAL = 10.0
TITLE = 11.5


class StretchError(K8sEduError, ValueError):
    """The time range is not valid for this run."""


class Canvas:
    """One Axes with its theme, its language and a time range."""

    def __init__(
        self,
        ax: Axes | None,
        *,
        height_in: float,
        left_in: float,
        language: str | None,
        theme: Theme,
    ) -> None:
        """Use the given Axes, or create a figure whose plot is `height_in` high and has a left
        margin of `left_in`.
        """
        self.is_own = ax is None
        self.height_in = height_in
        self.left_in = left_in
        self.right_in = RIGHT_IN
        self.width_in = charts.inches(WIDTH_IN)
        self.ax = charts.axes(ax, size=(WIDTH_IN, height_in + 2), theme=theme)
        self.language = language
        self.theme = theme
        self.start_us = self.end_us = 0
        self.unit_us = 1000
        self.description: list[StateRow] = []
        self._token_positions: list[tuple[float, float]] = []
        self._moment_labels: list[tuple[float, str]] = []
        self._legend_lines: list[OffsetBox] = []
        self.bare_icons: dict[str, tuple[str, Words]] = {}
        """Each icon whose label has no room → its color and its name, for the legend."""
        self._thin_lines: dict[tuple[str, bool, bool], list[tuple[_Point, _Point]]] = {}

    @classmethod
    def over_time(
        cls,
        trace: Trace,
        ax: Axes | None,
        start_ms: float,
        end_ms: float | None,
        *,
        lanes: int,
        has_numbers: bool = False,
        unit_us: int = 1000,
        language: str | None,
        theme: Theme,
    ) -> Canvas:
        """Create a canvas whose x axis is a time range of a run, by default in milliseconds.

        Raises:
            StretchError: the range ends before it begins, or is outside the run.
        """
        require_framed_steps(trace)
        last_ms = trace.duration_us / 1000
        if not 0 <= start_ms < (last_ms if end_ms is None else min(end_ms, last_ms)):
            raise StretchError(
                f"the time range is {start_ms:g} to {end_ms} ms, expected a start before the end,"
                f" both from 0 to {last_ms:g} ms."
            )
        canvas = cls(
            ax,
            height_in=scale_pt(LANE_IN) * lanes,
            left_in=scale_pt(NUMBERS_IN if has_numbers else NAMES_IN),
            language=language,
            theme=theme,
        )
        canvas.start_us = round(start_ms * 1000)
        canvas.end_us = trace.duration_us if end_ms is None else round(end_ms * 1000)
        canvas.unit_us = unit_us
        canvas.ax.set_xlim(canvas.x(canvas.start_us), canvas.x(canvas.end_us))
        canvas.ax.set_xlabel(canvas.say(Words("time (ms)", "时间（毫秒）")))
        canvas.plain_numbers()
        return canvas

    # -- text, colors, time ----------------------------------------------------------------------

    def say(self, words: Words | str) -> str:
        """Return the text in the language of the canvas."""
        return localize(words, self.language)

    def colour(self, role: str) -> str:
        """Return the color of a role in this theme."""
        return colour(role, self.theme)

    def x(self, time_us: int) -> float:
        """Return the x coordinate of a time."""
        return time_us / self.unit_us

    def shows(self, time_us: int) -> bool:
        """Return whether a moment is within the visible range."""
        return self.start_us <= time_us <= self.end_us

    def visible[Value](self, pairs: Iterable[tuple[Span, Value]]) -> Iterable[tuple[Span, Value]]:
        """Return the visible parts of the spans."""
        for span, value in pairs:
            if span.end_us > self.start_us and span.start_us < self.end_us:
                yield Span(max(span.start_us, self.start_us), min(span.end_us, self.end_us)), value

    def clip(self, span: Span) -> tuple[float, float]:
        """Return the visible part of a span, as x coordinates."""
        return self.x(max(span.start_us, self.start_us)), self.x(min(span.end_us, self.end_us))

    @property
    def points_per_x(self) -> float:
        """Width of one unit of the x axis, in points."""
        low, high = self.ax.get_xlim()
        return self._width_points() / (high - low)

    def _width_points(self) -> float:
        if self.is_own:
            return (self.width_in - self.left_in - self.right_in) * 72
        return float(self.ax.get_window_extent().width * 72 / self.ax.figure.dpi)

    def plain_numbers(self) -> None:
        """Format the numbers of the x axis: 1020, not 1020.0 or 10³, and 5 000 with its digits in
        groups of three.
        """
        self.ax.xaxis.set_major_formatter(FuncFormatter(charts.format_tick))

    # -- lanes -------------------------------------------------------------------------------------

    def lanes(self, names: Sequence[str]) -> None:
        """Create one lane per name, the first on top."""
        self.ax.set_ylim(len(names) - 0.5, -0.55)
        width_pt = self.width_in * 72 if self.is_own else max(self._width_points(), scale_pt(300))
        labels = label_names(names, width_pt / 5, scale_pt(NORMAL))
        self.left_in = max(self.left_in, (labels.width * scale_pt(NORMAL) / 13 + 16) / 72)
        self.ax.set_yticks(
            range(len(names)), [labels[name] for name in names], fontsize=scale_pt(NORMAL)
        )
        self.ax.tick_params(axis="y", length=0, pad=9)  # room for an icon at the very start
        self.ax.grid(visible=False)
        self.ax.spines["left"].set_visible(False)

    def band(self, start: float, end: float, y: float, height: float, **paint: Any) -> None:
        """Draw a box in a lane."""
        self.ax.add_patch(
            Rectangle((start, y - height / 2), end - start, height, zorder=3, **paint)
        )

    def line(self, times: tuple[float, float], y: float, *, role: str, width: float = 1.2) -> None:
        """Draw a straight line in a lane."""
        self.ax.plot(
            times, [y, y], color=self.colour(role), linewidth=width, solid_capstyle="butt", zorder=2
        )

    def stair(
        self,
        before: _Point | None,
        times: tuple[float, float],
        y: float,
        *,
        role: str,
        width: float,
    ) -> None:
        """Draw one step of a step function: the horizontal line, and the vertical line up to it."""
        paint: dict[str, Any] = {
            "color": self.colour(role),
            "zorder": 4 if width > 2 else 3,
            "solid_capstyle": "butt",
        }
        self.ax.plot(times, [y, y], linewidth=width, **paint)
        if before is not None:
            x, previous_y = before
            self.ax.plot(
                [x, x], [previous_y, y], linewidth=1.0, color=self.colour("muted"), zorder=3
            )

    def dashes(self, start: float, end: float, y: float) -> None:
        """Draw the dashed line of a server that is down."""
        self.ax.plot(
            [start, end],
            [y, y],
            color=self.colour("grey"),
            linewidth=1.5,
            linestyle=(0, (4, 3)),
            zorder=2,
        )

    def text_inside(
        self,
        start: float,
        end: float,
        y: float,
        texts: Sequence[Words | str],
        *,
        role: str,
        indent: float = 4,
        **style: Any,
    ) -> bool:
        """Write the first of these labels that fits between two times, indented by `indent` points;
        return False if none fits.
        """
        width_pt = (end - start) * self.points_per_x - indent - 2
        text = self._first_that_fits(
            texts, width_pt / BOLD - 4 if "fontweight" in style else width_pt
        )
        if text:
            x = start + indent / self.points_per_x
            self.ax.text(
                x,
                y,
                text,
                color=self.colour(role),
                fontsize=scale_pt(SMALL),
                va="center_baseline",
                zorder=5,
                **style,
            )
        return bool(text)

    def text_across(
        self, start: float, end: float, y: float, texts: Sequence[Words | str], *, role: str
    ) -> bool:
        """Write the first of these labels that fits in the middle of a line or a hatched band;
        return False if none fits.
        """
        text = self._first_that_fits(texts, (end - start) * self.points_per_x - 12)
        if text:
            halo = [withStroke(linewidth=4, foreground=self.colour("paper"))]
            self.ax.text(
                (start + end) / 2,
                y,
                text,
                color=self.colour(role),
                fontsize=scale_pt(SMALL),
                ha="center",
                va="center_baseline",
                zorder=5,
                path_effects=halo,
            )
        return bool(text)

    def _first_that_fits(self, texts: Sequence[Words | str], width_pt: float) -> str:
        return next(
            (
                text
                for text in map(self.say, texts)
                if text_width(text, scale_pt(SMALL)) <= width_pt
            ),
            "",
        )

    # -- moments ------------------------------------------------------------------------

    def icon(
        self, x: float, y: float, name: str, *, role: str = "ink", size: float = 10, gid: str = ""
    ) -> None:
        """Draw an icon of the stage, with an outline that separates it from the background."""
        path, is_stroked = icon_path(name)
        halo = [withStroke(linewidth=4.5, foreground=self.colour("paper"))]
        width = 1.8 if is_stroked else 0.6
        self.ax.plot(
            [x],
            [y],
            linestyle="none",
            marker=path,
            markersize=size,
            markeredgewidth=width,
            zorder=7,
            path_effects=halo,
            clip_on=False,
            gid=gid or None,
            markerfacecolor="none" if is_stroked else self.colour(role),
            markeredgecolor=self.colour(role),
        )

    def rule(self, x: float, words: Words | str, *, gid: str = "") -> None:
        """Mark a moment that affects all servers: a dotted line through all lanes, with a label
        above.
        """
        dotted: dict[str, Any] = {"linewidth": 1, "linestyle": (0, (1.5, 2))}
        self.ax.axvline(x, color=self.colour("muted"), zorder=1, gid=gid or None, **dotted)
        if words:
            self._moment_labels.append((x, self.say(words)))

    def arrow(
        self, start: _Point, end: _Point, *, role: str, is_lost: bool, is_reply: bool
    ) -> None:
        """Draw a message from lane to lane; a lost one is dashed and ends in a ×."""
        dashes: Any = (0, (3, 2)) if is_lost else "-"
        patch = FancyArrowPatch(
            start,
            end,
            arrowstyle="-" if is_lost else "-|>",
            shrinkA=0,
            shrinkB=2,
            mutation_scale=8,
            zorder=3,
            color=self.colour(role),
            linewidth=1.0 if is_reply else 1.5,
            linestyle=dashes,
        )
        self.ax.add_patch(patch)
        self._mark_loss(end, is_lost=is_lost)

    def thread(
        self, start: _Point, end: _Point, *, role: str, is_lost: bool, is_reply: bool
    ) -> None:
        """Draw a message as a thin line without an arrowhead, for thousands of messages. `finish`
        draws them all at once.
        """
        self._thin_lines.setdefault((role, is_lost, is_reply), []).append((start, end))
        self._mark_loss(end, is_lost=is_lost)

    def _draw_thin_lines(self) -> None:
        for (role, is_lost, is_reply), lines in self._thin_lines.items():
            style: Any = (0, (3, 2)) if is_lost else "-"
            width = 0.5 if is_reply else 0.9
            self.ax.add_collection(
                LineCollection(
                    lines, colors=self.colour(role), linewidths=width, linestyles=style, zorder=3
                ),
                autolim=False,
            )

    def _mark_loss(self, end: tuple[float, float], *, is_lost: bool) -> None:
        if is_lost:
            self.ax.plot(
                *end,
                marker="x",
                color=self.colour("bad"),
                markersize=6,
                markeredgewidth=2,
                zorder=6,
            )

    def token(self, x: float, y: float, letter: str, *, role: str, rim: str | None = None) -> None:
        """Draw a message's dot with its letter; with `rim`, a ring, as for replies. Dots that the
        edge would cut, or that would cover another dot, are left out.
        """
        low, high = self.ax.get_xlim()
        if not low + 6 / self.points_per_x < x < high - 6 / self.points_per_x:
            return
        x_pt = x * self.points_per_x
        y_pt = y * self.points_per_y
        if any(abs(x_pt - x2) < 12 and abs(y_pt - y2) < 12 for x2, y2 in self._token_positions):
            return
        self._token_positions.append((x_pt, y_pt))
        fill = self.colour("paper") if rim else self.colour(role)
        ink = self.colour("ink") if rim else readable_on(fill)
        self.ax.plot(
            [x],
            [y],
            marker="o",
            markersize=12,
            markerfacecolor=fill,
            markeredgecolor=self.colour(rim or role),
            markeredgewidth=1.8,
            zorder=5,
        )
        self.ax.text(
            x,
            y,
            letter,
            fontsize=scale_pt(SMALL),
            fontweight="bold",
            color=ink,
            ha="center",
            va="center_baseline",
            zorder=6,
            clip_on=True,
        )

    # -- numbers -----------------------------------------------------------------------------------

    def counts(self, top: int, words: Words) -> None:
        """Set up a y axis that starts at 0."""
        self.ax.set_ylim(-0.07 * max(top, 1), max(top, 1) * 1.12)
        self.ax.yaxis.set_major_locator(MaxNLocator(integer=True))
        self.ax.set_ylabel(self.say(words))

    @property
    def points_per_y(self) -> float:
        """Height of one unit of the y axis, in points."""
        low, high = self.ax.get_ylim()
        return self._height_points() / (high - low)

    def _height_points(self) -> float:
        return (
            self.height_in * 72
            if self.is_own
            else float(self.ax.get_window_extent().height * 72 / self.ax.figure.dpi)
        )

    def end_labels(self, ends: Sequence[tuple[float, str]]) -> None:
        """Write the names of lines, given as (y, name), after their last points; names that would
        overlap are moved apart.
        """
        ordered = sorted(ends)
        self.right_in = max(
            RIGHT_IN, *(text_width(name, scale_pt(NORMAL)) / 66 + 0.1 for _, name in ends)
        )
        positions = spread([y for y, _ in ordered], scale_pt(13) / self.points_per_y)
        x = self.ax.get_xlim()[1] + 6 / self.points_per_x
        for y, (_, name) in zip(positions, ordered, strict=True):
            self.ax.text(
                x,
                y,
                name,
                color=self.colour("ink"),
                fontsize=scale_pt(NORMAL),
                va="center_baseline",
                clip_on=False,
            )

    def convert_to_points(self, x: float, y: float) -> tuple[float, float]:
        """Convert data coordinates to points from the lower left corner of the Axes; axes can be
        logarithmic.
        """
        origin = self.ax.get_xlim()[0], self.ax.get_ylim()[0]
        (left, bottom), (right, top) = self.ax.transData.transform([origin, (x, y)])
        x_pt = (right - left) / self.ax.bbox.width * self._width_points()
        y_pt = (top - bottom) / self.ax.bbox.height * self._height_points()
        return float(x_pt), float(y_pt)

    def name(self, x: float, y: float, text: str, *, role: str) -> None:
        """Draw a point on a line, with the line's name beside it."""
        halo = [withStroke(linewidth=3, foreground=self.colour("paper"))]
        style: dict[str, Any] = {
            "fontsize": scale_pt(SMALL),
            "fontweight": "bold",
            "color": self.colour("ink"),
            "path_effects": halo,
            "zorder": 6,
        }
        self.ax.plot([x], [y], marker="o", markersize=5, color=self.colour(role), zorder=5)
        self.ax.annotate(
            text, (x, y), xytext=(6, -4), textcoords="offset points", va="center_baseline", **style
        )

    # -- above the axes ----------------------------------------------------------------------------

    def key(self, entries: Sequence[tuple[dict[str, Any], Words]]) -> None:
        """Add a legend of small samples with labels, in one line above the chart."""
        self._set_legend([(bar_sample(paint), self.say(label)) for paint, label in entries])

    def _set_legend(self, samples: list[tuple[DrawingArea, str]]) -> None:
        for name, (role, label) in self.bare_icons.items():
            samples.append((icon_sample(name, role, self.theme), self.say(label)))
        self._legend_lines = wrap_legend(samples, self.theme, self._width_points())

    def letters(self, entries: Sequence[tuple[str, str, Words, bool]]) -> None:
        """Add a legend of tokens, given as (letter, role, label, whether it is a ring)."""
        samples = [
            (token_sample(letter, role, self.theme, is_ring=is_ring), self.say(label))
            for letter, role, label, is_ring in entries
        ]
        self._set_legend(samples)

    def finish(self, title: Words) -> Axes:
        """Draw labels, legend and title above the axes, and return the Axes."""
        describe_axes(self.ax, tuple(self.description), self.language)
        self._draw_thin_lines()
        height = self._write_moment_labels()
        for line in reversed(self._legend_lines):
            transform = self.ax.transAxes + ScaledTranslation(
                0, (height + 5) / 72, self.ax.figure.dpi_scale_trans
            )
            box = AnchoredOffsetbox(
                loc="lower left",
                child=line,
                pad=0,
                borderpad=0,
                frameon=False,
                bbox_to_anchor=(0, 1),
                bbox_transform=transform,
            )
            self.ax.add_artist(box)
            height += scale_pt(20)
        lines = wrap(self.say(title), 0.86 * self._width_points(), scale_pt(TITLE))
        size = {} if charts.is_set_by_user("axes.titlesize") else {"fontsize": scale_pt(TITLE)}
        charts.set_headline(self.ax, "\n".join(lines), theme=self.theme, pad=height + 7, **size)
        if self.is_own:
            self._set_margins((height + 14) / 72 + scale_pt(0.22) * len(lines))
        return self.ax

    def _set_margins(self, top_in: float) -> None:
        """Set the height of the figure so that the chart and its labels fit."""
        figure = self.ax.get_figure(root=True)
        assert figure is not None
        total_in = scale_pt(BOTTOM_IN) + self.height_in + top_in
        figure.set_layout_engine("none")
        figure.set_size_inches(self.width_in, total_in)
        width_in = self.width_in - self.left_in - self.right_in
        self.ax.set_position(
            (
                self.left_in / self.width_in,
                scale_pt(BOTTOM_IN) / total_in,
                width_in / self.width_in,
                self.height_in / total_in,
            )
        )

    def _write_moment_labels(self) -> float:
        """Write the labels of moments, each in the lowest row with enough room; return their total
        height in points.
        """
        row_ends: list[float] = []
        row_height = scale_pt(13)
        for x, text in sorted(self._moment_labels):
            start = (x - self.ax.get_xlim()[0]) * self.points_per_x
            width = text_width(text, scale_pt(SMALL)) + 8
            # A label that would overflow goes left of its moment, away from labels beside the Axes.
            overflows = start + width > self._width_points()
            left = start - width if overflows else start
            row = next((row for row, end in enumerate(row_ends) if end <= left), len(row_ends))
            if row < len(row_ends):
                row_ends[row] = left + width
            else:
                row_ends.append(left + width)
            offset = 0, 3 + row_height * row
            self.ax.annotate(
                text,
                (x, 1),
                xycoords=("data", "axes fraction"),
                xytext=offset,
                textcoords="offset points",
                ha="right" if overflows else "left",
                color=self.colour("muted"),
                fontsize=scale_pt(SMALL),
                annotation_clip=False,
            )
        return row_height * len(row_ends) + (4 if row_ends else 0)

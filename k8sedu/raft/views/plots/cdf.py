"""The distribution of election times: our measurement in front, the paper's figure behind it.

A curve shows for every time the share of elections that were complete by then. The steeper it is,
the more predictable the group; the further left, the faster. Our curves are thin and dark. The
paper's curves behind them are broad and pale; where both agree, the broad line looks like an
outline.

Source: raft.pdf Figure 16.
Left out: the tail above 99 %, unless `max_ms` is given.
"""

from collections.abc import Iterable, Mapping, Sequence

from matplotlib.axes import Axes
from matplotlib.ticker import LogLocator, NullFormatter, PercentFormatter

from k8sedu.language import Words
from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.papers.digitized_curves import PAPER
from k8sedu.raft.views.plots import sentences
from k8sedu.raft.views.plots.canvas import NUMBERS_IN, Canvas
from k8sedu.raft.views.plots.chart_key import SMALL
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import SERIES_COLORS, Theme

HEIGHT_IN = 3.4
POINTS = 200
"""Approximate number of points per curve; more would be indistinguishable and make the file larger.
"""
LABEL_SHARES = (0.5, 0.6, 0.4, 0.7, 0.3, 0.8, 0.2, 0.9)
"""Possible places for a name on its curve, best first."""


@keep_text_plain()
def election_cdf(
    curves: Mapping[str, Curve] | Iterable[Curve],
    *,
    ax: Axes | None = None,
    paper: Iterable[Curve] | None = None,
    max_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the share of elections that were complete after a given time, one curve per range of
    timeouts.

    The curves in `paper` are drawn behind ours: by default those of the paper with the same names,
    () for none. The x axis ends at `max_ms`, by default where the slowest curve reaches 99 %; it is
    logarithmic if the range requires it.
    """
    unsorted_curves = curves.values() if isinstance(curves, Mapping) else curves
    measured = sorted(unsorted_curves, key=lambda curve: curve.median_ms or float("inf"))
    paper_curves = (
        list(paper)
        if paper is not None
        else [PAPER[curve.name] for curve in measured if curve.name in PAPER]
    )
    canvas = Canvas(ax, height_in=HEIGHT_IN, left_in=NUMBERS_IN, language=language, theme=theme)
    colors = {
        curve.name: SERIES_COLORS[number % len(SERIES_COLORS)]
        for number, curve in enumerate(measured)
    }
    _set_up_axes(canvas, [*measured, *paper_curves], max_ms)
    for curve in paper_curves:
        canvas.ax.plot(
            *_sample_curve(curve),
            color=canvas.colour(f"tint:{colors.get(curve.name, 'grey')}"),
            linewidth=7,
            solid_capstyle="round",
            zorder=2,
        )
    for curve in measured:
        times, shares = _sample_curve(curve)
        style = "steps-post" if curve.times_ms else "default"
        canvas.ax.plot(
            times,
            shares,
            color=canvas.colour(colors[curve.name]),
            linewidth=1.6,
            drawstyle=style,
            zorder=3,
        )
    _label_curves(canvas, measured, colors)
    if paper_curves:
        measured_paint = {"facecolor": canvas.colour("blue"), "height": 0.14}
        paper_paint = {"facecolor": canvas.colour("tint:blue"), "height": 0.5}
        canvas.key(
            [
                (measured_paint, Words("measured here", "本次测量")),
                (paper_paint, Words("the paper's figure", "论文中的曲线")),
            ]
        )
    return canvas.finish(sentences.summarize_elections(measured))


def _sample_curve(curve: Curve) -> tuple[list[float], list[float]]:
    """Return the times and shares of about `POINTS` points, always including the last one."""
    stride = max(len(curve.points()) // POINTS, 1)
    points = (*curve.points()[:-1:stride], *curve.points()[-1:])
    return [time_ms for time_ms, _ in points], [share for _, share in points]


def _set_up_axes(canvas: Canvas, curves: Sequence[Curve], max_ms: float | None) -> None:
    starts = [curve.points()[0][0] for curve in curves if curve.points()]
    ends = [time_ms for curve in curves for time_ms, share in curve.points() if share <= 0.99]
    low = min(starts, default=1)
    high = max_ms or max(ends, default=1_000)
    if high / low > 25:
        canvas.ax.set_xscale("log")
        canvas.ax.xaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
        canvas.ax.set_xlim(low * 0.9, high * 1.1)
    else:
        canvas.ax.set_xlim(0, high * 1.02)
    canvas.plain_numbers()
    canvas.ax.xaxis.set_minor_formatter(NullFormatter())
    canvas.ax.set_ylim(0, 1)
    canvas.ax.yaxis.set_major_formatter(PercentFormatter(xmax=1))
    canvas.ax.grid(visible=True, color=canvas.colour("line"))
    canvas.ax.set_xlabel(canvas.say(Words("time without a leader (ms)", "无领导者的时间（毫秒）")))
    canvas.ax.set_ylabel(canvas.say(Words("completed elections", "已完成的选举")))


def _label_curves(canvas: Canvas, curves: Sequence[Curve], colors: dict[str, str]) -> None:
    """Write each name beside its curve, at the first place where it does not overlap another
    name.
    """
    placed_boxes: list[tuple[float, float, float]] = []
    for curve in curves:
        width = text_width(curve.name, SMALL) + 14
        positions = [
            (time_ms, share)
            for share in LABEL_SHARES
            if (time_ms := curve.quantile(share)) is not None
        ]
        boxes = [(*canvas.convert_to_points(*position), width) for position in positions]
        free_indexes = [
            index
            for index, box in enumerate(boxes)
            if not any(_labels_overlap(box, other) for other in placed_boxes)
        ]
        if positions:
            index = free_indexes[0] if free_indexes else 0
            placed_boxes.append(boxes[index])
            canvas.name(*positions[index], curve.name, role=colors[curve.name])


def _labels_overlap(box: tuple[float, float, float], other_box: tuple[float, float, float]) -> bool:
    """Return whether two names with these positions and widths would overlap."""
    x, y, width = box
    other_x, other_y, other_width = other_box
    return x < other_x + other_width and other_x < x + width and abs(y - other_y) < 13

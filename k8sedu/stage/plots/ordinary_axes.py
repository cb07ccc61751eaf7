"""Make the result of any chart behave as users expect of an Axes, and stack several of them.

After `run.plot()`, x is in seconds, and `set_title` replaces the headline.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from functools import partial
from typing import Any

import matplotlib as mpl
import matplotlib.pyplot as plt
import numpy as np
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.collections import Collection
from matplotlib.text import Annotation, Text
from matplotlib.ticker import ScalarFormatter
from matplotlib.transforms import Affine2D, Transform

from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.text_metrics import wrap
from k8sedu.stage.scenes.theme import Theme
from k8sedu.trace.frozen import short

SECONDS = Words("time (s)", "时间（秒）")
ROW_INCHES = 7.6, 3.4
LARGEST_INCHES = 200
BOLD_WIDTH = 1.14
"""How much wider a title is than plain text of its size."""


@contextmanager
def draw_charts() -> Iterator[None]:
    """Keep the texts of this block's charts plain, and close its figures if it fails. A notebook
    would show them, empty, by the error.
    """
    open_figures = set(plt.get_fignums())
    try:
        with keep_text_plain():
            yield
    except Exception:
        for number in sorted(set(plt.get_fignums()) - open_figures):
            plt.close(number)
        raise


def check_axes(ax: object) -> None:
    """Raise a `ChartError` unless the value is one Axes, or None."""
    if ax is not None and not isinstance(ax, Axes):
        raise charts.ChartError(
            f"ax has the type {type(ax).__name__}, expected one Axes, as in fig, ax = plt.subplots()"
        )


def choose_theme(ax: Axes | None, requested: str | None) -> Theme:
    """Return the given theme, or else the one that suits the Axes or matplotlib's style."""
    if requested in {"light", "dark"}:
        return "dark" if requested == "dark" else "light"
    if ax is None:
        return charts.theme_on(mpl.rcParams["axes.facecolor"], mpl.rcParams["figure.facecolor"])
    return charts.theme_on(ax.get_facecolor(), ax.figure.get_facecolor())


def sized_axes(ax: Axes | None, figsize: Any, *, theme: Theme) -> Axes | None:
    """Return the given Axes, or those of a new figure if the user has chosen a size. With None, a
    chart chooses a size that suits its contents.

    Raises:
        ChartError: the size is not valid, or is given together with Axes.
    """
    if ax is not None:
        if figsize is not None:
            raise charts.ChartError(
                "got ax and figsize, expected only one: ax already has a figure"
            )
        return ax
    size = charts.users_figure_size() if figsize is None else _read_size(figsize)
    if size is None:
        return None
    ax = charts.axes(theme=theme)
    plt.gcf().set_size_inches(size)
    return ax


def _read_size(figsize: Any) -> tuple[float, float]:
    with suppress(TypeError, ValueError):
        width, height = figsize
        if 0 < width <= LARGEST_INCHES and 0 < height <= LARGEST_INCHES:
            return float(width), float(height)
    raise charts.ChartError(
        f"figsize is {short(figsize)}, expected a width and a height of up to {LARGEST_INCHES}"
        " inches, such as (3.4, 2.6)"
    )


def title_of(ax: Axes) -> str:
    """Return the headline of a chart."""
    return ax.get_title("left") or ax.get_title("center") or ax.get_title("right")


def replace_title(ax: Axes, title: str) -> None:
    """Change the words of the headline, and keep its place and style."""
    old_title = title_of(ax)
    # matplotlib has no public attribute for the left title, so find it by its text.
    texts = (
        child for child in ax.get_children() if isinstance(child, Text) and child not in ax.texts
    )
    headline = next(
        (text for text in texts if old_title and text.get_text() == old_title), ax.title
    )
    # Chinese has no spaces between its words, so a line break there stands for none.
    line = re.sub(r"(?<=[\u2e80-\uffff])\n(?=[\u2e80-\uffff])", "", title).replace("\n", " ")
    size = BOLD_WIDTH * float(headline.get_fontsize())
    headline.set_text("\n".join(wrap(line, charts.width_pt(ax), size)))


def fit_title(ax: Axes, *, is_given: bool) -> None:
    """Wrap the headline again if the user has chosen the size of the Axes or of the letters."""
    if is_given or charts.is_set_by_user("font.size"):
        settle_layout(ax)
        replace_title(ax, title_of(ax))


def settle_layout(ax: Axes) -> None:
    """Give the Axes the size that their labels leave them, if they are alone in their figure."""
    root = ax.get_figure(root=True)
    # With other Axes still to be filled, the layout would run once for each of them.
    if root and root.axes == [ax] and root.get_constrained_layout():
        root.draw_without_rendering()


def allow_title_override(ax: Axes) -> None:
    """Let the user's first `set_title` remove the headline. An Axes has three places for titles,
    so a centered one would otherwise be written over ours, which is on the left.
    """
    vars(ax).setdefault("set_title", partial(_set_only_title, ax))


def _set_only_title(ax: Axes, *arguments: Any, **options: Any) -> Text:
    """Stand in for `ax.set_title` once. Removing the override restores matplotlib's method."""
    vars(ax).pop("set_title", None)
    # matplotlib resets the pad with each title, which would put it on top of a chart's legend.
    offset = ax.title.get_transform().transform((0, 1))[1] - ax.bbox.y1
    if len(arguments) < 4:  # the fourth one is the pad
        options.setdefault("pad", offset * 72 / ax.figure.dpi)
    ax.set_title("", loc="left")
    return ax.set_title(*arguments, **options)


def convert_to_seconds(ax: Axes, *, keep: Iterable[Artist], language: str | None) -> None:
    """Change x to seconds after a chart has drawn in microseconds. The artists in `keep` are the
    user's, and are in seconds already.
    """
    unchanged = {*keep, *ax.spines.values()}
    for artist in (child for child in ax.get_children() if child not in unchanged):
        _scale_artist(ax, artist)
    left_us, right_us = ax.get_xlim()
    ax.dataLim.intervalx = ax.set_xlim(left_us / 1e6, right_us / 1e6)
    ax.xaxis.set_major_formatter(ScalarFormatter(useOffset=False))
    ax.xaxis.label.set_text(SECONDS.in_(language))


def _scale_artist(ax: Axes, artist: Artist) -> None:
    """Put a division of x by a million before an artist's transforms. Its data stay unchanged."""

    def scale(coordinates: Any) -> Any:
        if isinstance(coordinates, tuple):  # an annotation can have one system for x, one for y
            return scale(coordinates[0]), coordinates[1]
        if coordinates == "data":
            coordinates = ax.transData
        if isinstance(coordinates, Transform) and _has_data_x(ax, coordinates):
            return Affine2D().scale(1e-6, 1) + coordinates
        return coordinates

    if isinstance(artist, Annotation):
        if artist.xycoords == "data" and artist.get_annotation_clip() is None:
            artist.set_annotation_clip(True)  # the default only for the word "data"
        artist.xycoords = scale(artist.xycoords)
        artist.set_anncoords(scale(artist.get_anncoords()))
        return
    # A patch's own `get_transform` would include its shape.
    artist.set_transform(scale(Artist.get_transform(artist)))
    if isinstance(artist, Collection):
        artist.set_offset_transform(scale(artist.get_offset_transform()))


def _has_data_x(ax: Axes, transform: Transform) -> bool:
    return transform is ax.get_xaxis_transform() or transform.contains_branch(ax.transData)


def stack_axes(
    ax: Axes | Iterable[Axes] | None, count: int, *, figsize: Any, theme: Theme | None
) -> list[Axes]:
    """Return an Axes for each run: the given ones, or rows in the place of one or in a new figure.

    Raises:
        ChartError: the number of Axes is wrong.
    """
    if isinstance(ax, Iterable):
        rows = list(np.array(list(ax), dtype=object).flat)
        if len(rows) != count:
            raise charts.ChartError(f"ax has {len(rows)} Axes, expected {count}, one for each run")
        # Called only for its error, because `figsize` cannot be combined with given Axes.
        sized_axes(rows[0], figsize, theme="light")
        return rows
    check_axes(ax)
    width, height = ROW_INCHES
    theme = choose_theme(ax, theme)
    top_ax = charts.axes(
        sized_axes(ax, figsize, theme=theme), size=(width, height * count), theme=theme
    )
    subplot_spec = top_ax.get_subplotspec()
    if subplot_spec is None:
        raise charts.ChartError("ax is not in a grid, expected a subplot or one Axes for each run")
    # Without a layout engine, nothing else leaves room for the titles between the rows.
    root = top_ax.get_figure(root=True)
    if root and root.axes == [top_ax] and not root.get_layout_engine():
        root.set_layout_engine("constrained")
    row_gap = None if root and root.get_layout_engine() else 0.7
    grid = subplot_spec.subgridspec(count, 1, hspace=row_gap)
    top_ax.set_subplotspec(grid[0])
    with charts.style(theme) if ax is None else nullcontext():
        return [top_ax, *(top_ax.figure.add_subplot(grid[row]) for row in range(1, count))]


def share_scale(rows: Sequence[Axes]) -> None:
    """Give empty charts one y axis, unless the user has joined them already."""
    for row in rows[1:]:
        if len(row.get_shared_y_axes().get_siblings(row)) == 1:
            row.sharey(rows[0])


def share_time(rows: Sequence[Axes], limits: Sequence[tuple[float, float]]) -> None:
    """Give time charts one x axis that covers all their `limits`."""
    lefts, rights = zip(*limits, strict=True)
    for row in rows:
        # matplotlib cannot give a second partner to Axes that the user has joined.
        if row is not rows[0] and len(row.get_shared_x_axes().get_siblings(row)) == 1:
            row.sharex(rows[0])
        row.set_xlim(min(lefts), max(rights))
        # Only the bottom row keeps the label of the axis.
        if row.get_position().y0 > rows[-1].get_position().y1:
            row.xaxis.label.set_visible(False)

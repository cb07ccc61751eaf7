"""Charts in the style of the stage: matplotlib with the same colors, time axes in milliseconds,
and reproducible files.

Every chart takes `ax=None` and returns the Axes, so you can use it alone or in a larger figure:

    def commit_timeline(trace, ax=None):
        ax = charts.axes(ax, title="An entry is committed one round trip after it is proposed")
        ...
        return ax

The style applies only inside `charts.style()` and to figures from `axes`. It replaces only
matplotlib's defaults: what you have set with `plt.style` or `plt.rcParams` takes precedence.

Left out: interactive charts; use a film instead.
"""

import io
import re
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cache, partial
from pathlib import Path
from typing import Any, Literal

import matplotlib as mpl
import matplotlib.pyplot as plt
from matplotlib.axes import Axes
from matplotlib.colors import to_hex, to_rgba
from matplotlib.figure import Figure
from matplotlib.rcsetup import cycler
from matplotlib.ticker import FuncFormatter, MaxNLocator

from k8sedu.errors import K8sEduError
from k8sedu.host.files import write_whole
from k8sedu.host.suffixes import suffix_for
from k8sedu.language import Words, localize
from k8sedu.stage.plots.figure_alternatives import describe_file, describe_output, label_svg
from k8sedu.stage.plots.plain_text import list_texts, mark_plain_texts, note_figure
from k8sedu.stage.rendering.dark_theme import combine_themes_in_html, recolor_svg
from k8sedu.stage.rendering.fonts import add_fallback_fonts, installed_cjk_font, report_missing
from k8sedu.stage.scenes.text_metrics import wrap
from k8sedu.stage.scenes.theme import (
    LIGHT_INK,
    PALETTE,
    PAPER,
    SERIES_COLORS,
    TERM_COLOURS,
    Theme,
    colour,
    readable_on,
)

SUFFIXES = (".svg", ".png", ".pdf")
ON_SLIDES = 0.72, 0.82
"""Width and height of a chart on a slide, relative to the same chart in a notebook. The slide
enlarges the smaller figure, so its letters become larger, too.
"""

FONT_PT = 10
"""The `font.size` for which all other sizes are given; see `scale_pt`."""
WIDEST_MARGIN = 0.7
"""The share of a figure's width that the names of its lanes may take."""

_size_factors = 1.0, 1.0


def enlarge_letters() -> None:
    """Draw all further charts of this process with letters that can be read from the last row of a
    lecture hall. The style of the stage then applies to all figures.
    """
    global _size_factors
    _size_factors = ON_SLIDES
    # These must still follow a style or a font size that the author sets for one chart.
    overridable = {"savefig.facecolor", "axes.titlecolor", "axes.titlesize"}
    mpl.rcParams.update(
        {name: value for name, value in settings().items() if name not in overridable}
    )


def is_for_slides() -> bool:
    """Return whether `enlarge_letters` has been called."""
    return _size_factors == ON_SLIDES


def inches(width: float) -> float:
    """Return the width of a figure, given its width in a notebook. On a slide, it is smaller."""
    return width * _size_factors[0]


def _figure_size(width: float, height: float) -> tuple[float, float]:
    return inches(width), height * _size_factors[1]


class Chart(Figure):
    """A figure that adapts to the theme of its notebook."""

    def savefig(self, fname: Any, **options: Any) -> None:
        """Save the figure as matplotlib does, with its alternative text in the file."""
        # Not every format and backend accepts metadata, so any choice of these stays as it is.
        if isinstance(fname, str | Path) and not options.keys() & {"format", "backend", "metadata"}:
            options["metadata"] = describe_file(self, Path(fname).suffix) or None
        super().savefig(fname, **options)

    def _repr_html_(self) -> str:
        markup = _minify_svg(svg(self))
        light, dark = (text[text.index("<svg") :] for text in (markup, recolor_svg(markup, "dark")))
        # A figure in the user's own colors keeps them.
        return combine_themes_in_html(
            light, dark if theme_on(self.get_facecolor()) == "light" else light
        )


class ChartError(K8sEduError, ValueError):
    """Raised if a chart cannot be drawn or saved."""


def settings(
    theme: Theme = "light",
) -> Any:  # matplotlib's type for settings is a list of all their names
    """Return the style as matplotlib settings.

    >>> settings("dark")["axes.facecolor"]
    '#111418'
    """
    paper = PAPER[theme]
    return {
        "font.family": families(),
        "font.size": FONT_PT,
        "axes.titlesize": scale_pt(11),
        "axes.titleweight": "bold",
        "axes.titlelocation": "left",
        "axes.titlepad": 12,
        "axes.spines.top": False,
        "axes.spines.right": False,
        "axes.axisbelow": True,
        "axes.unicode_minus": False,
        "axes.prop_cycle": cycler(color=[PALETTE[name] for name in SERIES_COLORS]),
        "grid.color": paper["line"],
        "grid.linewidth": 0.8,
        "lines.linewidth": 1.8,
        "legend.frameon": False,
        "figure.figsize": _figure_size(7.6, 3.8),
        "figure.facecolor": paper["paper"],
        "axes.facecolor": paper["paper"],
        "savefig.facecolor": paper["paper"],
        "figure.constrained_layout.use": True,
        "svg.hashsalt": "k8sedu",
        "svg.fonttype": "path",
        **dict.fromkeys(("text.color", "axes.titlecolor"), paper["ink"]),
        **dict.fromkeys(
            ("axes.labelcolor", "xtick.color", "ytick.color", "axes.edgecolor"), paper["muted"]
        ),
        "figure.max_open_warning": 0,
    }


@contextmanager
def style(theme: Theme = "light") -> Iterator[None]:
    """Use the style of the stage inside this block, except for what the user has set."""
    stage_settings = settings(theme)
    user_settings = {name for name in stage_settings if is_set_by_user(name)}
    colors = {name for name in stage_settings if name.endswith("color")}
    # Colors work only as a set: our ink may be invisible on the user's paper, and vice versa.
    if user_settings & colors and theme_on(mpl.rcParams["axes.facecolor"]) == theme:
        user_settings |= colors
    else:
        user_settings -= colors
    if is_set_by_user("font.sans-serif") or mpl.rcParams["font.family"][0] != "sans-serif":
        stage_settings["font.family"] = families(mpl.rcParams["font.family"])
    user_settings.discard("font.family")
    if mpl.rcParams["figure.autolayout"]:  # a figure has only one layout engine
        user_settings.add("figure.constrained_layout.use")
    with mpl.rc_context(
        {name: value for name, value in stage_settings.items() if name not in user_settings}
    ):
        yield


def is_set_by_user(setting: Any) -> bool:
    """Return whether a setting of matplotlib differs from its default."""
    return bool(mpl.rcParams[setting] != mpl.rcParamsDefault[setting])


def users_figure_size() -> tuple[float, float] | None:
    """Return `figure.figsize`, unless it comes from matplotlib's defaults or from our style."""
    width, height = mpl.rcParams["figure.figsize"]
    is_ours = (width, height) == settings()["figure.figsize"]
    return (width, height) if is_set_by_user("figure.figsize") and not is_ours else None


def scale_pt(points: float) -> float:
    """Return a size of letters, or of the room for them, in proportion to `font.size`.

    >>> with mpl.rc_context({"font.size": 20}):
    ...     scale_pt(9)
    18.0
    """
    return float(points * (mpl.rcParams["font.size"] / FONT_PT))


def theme_on(*backgrounds: Any) -> Theme:
    """Return the theme that can be read on the first of these colors that is not transparent."""
    paper = next((color for color in backgrounds if to_rgba(color)[3]), "white")
    return "dark" if readable_on(to_hex(paper)) == LIGHT_INK else "light"


def width_pt(ax: Axes) -> float:
    """Return the width of the Axes in points."""
    return float(ax.bbox.width * 72 / ax.figure.dpi)


def can_fix_margins() -> bool:
    """Return whether a chart may call `set_margins` on its own figure. Fixed margins suit only
    letters of the usual size, and a layout engine in `rcParams` (as on slides) overrides them.
    """
    choices = "font.size", "figure.autolayout", "figure.constrained_layout.use"
    return not any(map(is_set_by_user, choices))


def set_margins(
    ax: Axes, *, edge: float, top_pt: float, left_pt: float = 0, bottom_pt: float = 0
) -> None:
    """Replace the automatic layout, which would draw the figure twice. `edge` is the least margin
    at the sides and the bottom, as a share of the figure.
    """
    figure = _root_figure(ax)
    width, height = figure.get_size_inches() * 72
    figure.set_layout_engine(None)
    figure.subplots_adjust(
        left=min(max(left_pt / width, edge), WIDEST_MARGIN),
        bottom=max(bottom_pt / height, edge),
        right=1 - edge,
        top=1 - top_pt / height,
    )


def axes(
    ax: Axes | None = None,
    *,
    title: str | Words = "",
    x: str | Words = "",
    y: str | Words = "",
    size: tuple[float, float] | None = None,
    theme: Theme = "light",
) -> Axes:
    """Return the given Axes, or the Axes of a new figure. The title is a sentence with the main
    observation; x and y are labels with units.

    A new figure is managed by pyplot, so a notebook shows it below the cell; `save` closes it. For
    Chinese characters, a font is added to the end of matplotlib's font list in this process.
    """
    _load_backend()
    mpl.rcParams["font.family"] = families(mpl.rcParams["font.family"])
    with style(theme):
        is_new = ax is None
        if ax is None:
            figsize = size and _figure_size(*size)
            ax = plt.figure(figsize=figsize, FigureClass=Chart).add_subplot()
        note_figure(_root_figure(ax), is_new=is_new)
        set_headline(ax, _wrap_title(localize(title), _root_figure(ax).get_figwidth()), theme=theme)
        ax.set_xlabel(localize(x))
        ax.set_ylabel(localize(y))
    # Texts can be added until the figure is drawn, and matplotlib has no event before that. A
    # subclass would not do, because the figure may be the user's.
    for method in ("draw", "get_tightbbox", "tight_layout"):
        setattr(_root_figure(ax), method, partial(_call_with_fonts, _root_figure(ax), method))
    vars(_root_figure(ax))["_repr_mimebundle_"] = partial(describe_output, _root_figure(ax))
    return ax


def set_headline(ax: Axes, text: str, *, theme: Theme, **options: Any) -> None:
    """Set the title in a color that can be read on its figure, which may be the user's."""
    with style(theme_on(ax.figure.get_facecolor(), PAPER[theme]["paper"])):
        headline = ax.set_title(text, **options)
    if "$" in text:  # in the user's Axes, the title is older than `keep_text_plain`
        headline.set_parse_math(mpl.rcParams["text.parse_math"])


def _wrap_title(title: str, width: float) -> str:
    """Wrap the title of a chart on a slide, where figures are narrower."""
    return "\n".join(wrap(title, width * 72 - 50, 12)) if title and is_for_slides() else title


@cache
def _load_backend() -> None:
    """Load matplotlib's backend outside `style`. In a notebook, loading the backend turns on
    drawing below the cell, and `style` would turn it off again at its end. Then only the first
    chart of a notebook would appear.
    """
    plt.switch_backend(mpl.get_backend())


class MicrosecondFormatter(FuncFormatter):
    """Writes the ticks of a `time_axis`, whose values are microseconds."""


def format_tick(value: float, _position: object = None, *, unit: int = 1) -> str:
    """Write a number with its digits in groups of three. A lambda could not be pickled."""
    return f"{value / unit:,.10g}".replace(",", "\u202f")


def time_axis(
    ax: Axes,
    *,
    start_us: float,
    end_us: float,
    unit: Literal["ms", "s"] = "ms",
    language: str | None = None,
) -> None:
    """Label the x axis in milliseconds or seconds. The values stay in microseconds."""
    ax.set_xlim(start_us, max(end_us, start_us + 1))
    ax.xaxis.set_major_locator(MaxNLocator(8, steps=[1, 2, 2.5, 5, 10]))
    unit_us = {"ms": 1_000, "s": 1_000_000}[unit]
    ax.xaxis.set_major_formatter(MicrosecondFormatter(partial(format_tick, unit=unit_us)))
    labels = {"ms": Words("time (ms)", "时间（毫秒）"), "s": Words("time (s)", "时间（秒）")}
    ax.set_xlabel(labels[unit].in_(language))


def apart(values: Sequence[float], *, gap: float) -> list[float]:
    """Move values apart until they are at least `gap` from each other, so that labels do not
    overlap.

    >>> apart([10, 11, 30], gap=4)
    [8.5, 12.5, 30.0]
    """
    order = sorted(range(len(values)), key=lambda item: values[item])
    positions = [float(values[item]) for item in order]
    for _ in positions:
        for index in range(1, len(positions)):
            overlap = gap - (positions[index] - positions[index - 1])
            if overlap > 0:
                positions[index - 1] -= overlap / 2
                positions[index] += overlap / 2
    return [positions[order.index(item)] for item in range(len(values))]


def term_colour(term: int) -> str:
    """Return the color that a term has in the pictures of a run.

    >>> term_colour(1), term_colour(6)
    ('#0072B2', '#0072B2')
    """
    roles = TERM_COLOURS[:-1]  # the last one means failure
    return colour(roles[(term - 1) % len(roles)] if term else "grey")


def families(first: Sequence[str] = ("DejaVu Sans",)) -> list[str]:
    """Return the font families, with an installed Chinese font at the end. A reader's own plots in
    a Chinese lesson need it there, because they do not come from `axes`.
    """
    chinese = installed_cjk_font()
    others = [name for name in first if name != chinese]
    return [*others, chinese] if chinese else others


def _call_with_fonts(figure: Figure, method: str, *args: Any, **options: Any) -> Any:
    """Give each text of a figure the fonts that it needs, and then call a method of the figure."""
    mark_plain_texts(figure)
    missing = ""
    for text in list_texts(figure):
        if text.get_visible() and not text.get_text().isascii():
            font, letters = add_fallback_fonts(text.get_fontproperties(), text.get_text())
            text.set_fontproperties(font)
            missing += letters
    report_missing(missing)
    with warnings.catch_warnings():
        if missing:  # matplotlib would repeat the report for each letter
            warnings.filterwarnings("ignore", r"Glyph \d+ |Matplotlib currently does not support")
        return getattr(type(figure), method)(figure, *args, **options)


def svg(ax: Axes | Figure) -> str:
    """Return the figure as reproducible SVG: letters are outlines, and there is no date and no
    random id.
    """
    figure = ax if isinstance(ax, Figure) else _root_figure(ax)
    stream = io.StringIO()
    # The narrower figure of a slide grows to hold a title or a legend that sticks out.
    box = "tight" if is_for_slides() else None
    with mpl.rc_context({"svg.hashsalt": "k8sedu", "svg.fonttype": "path"}):
        figure.savefig(
            stream, format="svg", bbox_inches=box, metadata={"Date": None, "Creator": "k8sedu"}
        )
    lines = (line.rstrip() for line in stream.getvalue().splitlines())
    return label_svg("\n".join(lines) + "\n", figure)


def _minify_svg(markup: str) -> str:
    """Return SVG in one line, with paths to 0.01 pt. A notebook stores each line as a string."""

    def shorten(path: re.Match[str]) -> str:
        return re.sub(r'\s*([MLQCz"])\s*|(\.\d\d)\d+', r"\1\2", path[0])

    return re.sub(r"(?<=>)\n *", "", re.sub(r' d="[^"]*"', shorten, markup))


def save(ax: Axes | Figure, path: str | Path) -> Path:
    """Write the figure to a reproducible SVG, PNG or PDF file, as the suffix of `path` says."""
    suffix = suffix_for("a chart", path, SUFFIXES)
    write_whole(Path(path), svg(ax) if suffix == ".svg" else _render_to_bytes(ax, suffix))
    plt.close(ax if isinstance(ax, Figure) else _root_figure(ax))
    return Path(path)


def _render_to_bytes(ax: Axes | Figure, suffix: str) -> bytes:
    figure = ax if isinstance(ax, Figure) else _root_figure(ax)
    metadata = {"Creator": "k8sedu", "CreationDate": None} if suffix == ".pdf" else {}
    stream = io.BytesIO()
    figure.savefig(
        stream, format=suffix[1:], dpi=200, metadata=metadata | describe_file(figure, suffix)
    )
    return stream.getvalue()


def _root_figure(ax: Axes) -> Figure:
    figure = ax.get_figure(root=True)
    if figure is None:
        raise ChartError("the axes have been removed from their figure")
    return figure

"""Draw a scene with matplotlib, for a paper: the same drawing as in the animation.

Every shape becomes an artist whose `gid` is the shape's id. If the scene has a time axis, the x
coordinates of the Axes are microseconds, as in every other chart, so you can add your own marks.
Letters and lines grow with the Axes, because a drawing has placed its labels for one size.

Left out: the card beside the stage, and the tails of messages.
"""

from typing import Any

from matplotlib import patheffects
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.patches import PathPatch
from matplotlib.text import Text
from matplotlib.transforms import Affine2D, Transform

from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.rendering.curves import path_of
from k8sedu.stage.rendering.marks import (
    USUAL_DASHES,
    Mark,
    Pen,
    Style,
    flatten_to_marks,
    outline_of,
)
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Token
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.scenes.zoom import zoom_of

WIDTH_INCHES = 7.6
TITLE_INCHES = 0.5
SMALLEST_PT = 6
"""Smaller letters are hard to read in print."""
ALIGNMENTS: dict[str, Any] = {"start": "left", "middle": "center", "end": "right"}


@keep_text_plain()
def figure(
    scene: Scene,
    time_us: float = 0,
    *,
    ax: Axes | None = None,
    title: str | Words = "",
    theme: Theme = "light",
    language: str | None = None,
) -> Axes:
    """Draw one instant of a scene, and return the Axes. The scene's own title takes precedence.

    >>> from k8sedu.stage.scenes.shapes import Label
    >>> ax = figure(Scene(shapes=(Label("name", 50, 50, "n1"),), title="n1 leads"))
    >>> ax.get_title(loc="left"), [text.get_text() for text in ax.texts]
    ('n1 leads', ['n1'])
    """
    height = WIDTH_INCHES * scene.height / scene.width + charts.scale_pt(TITLE_INCHES)
    headline = text_at(scene.title or title, time_us, language)
    ax = charts.axes(ax, title=headline, size=(WIDTH_INCHES, height), theme=theme)
    describe_axes(ax, scene.description, language)
    ax.set_axis_off()
    ax.set_box_aspect(scene.height / scene.width)
    ax.set_xlim(_x_limits(scene))
    x, y, scale = zoom_of(scene)
    ax.set_ylim((scene.height - y) / scale, -y / scale)
    zoom = Affine2D().scale(scale).translate(x, y)
    transform = zoom.scale(1 / scene.width, -1 / scene.height).translate(0, 1) + ax.transAxes
    drawing = _Drawing(ax, transform)
    with charts.style(theme):
        pen = Pen(time_us, theme, language)
        for mark in flatten_to_marks(scene.shapes, pen, without=_list_moving_parts(scene)):
            drawing.add(mark)
    return ax


def fix_margins(ax: Axes) -> None:
    """Let a scene fill its own figure."""
    if charts.can_fix_margins():
        charts.set_margins(ax, edge=0.01, top_pt=0.8 * TITLE_INCHES * 72)


def letter_size_pt(scene: Scene, ax: Axes) -> float:
    """Return the size that the smallest letters of a scene would have in these Axes."""
    scale = min(ax.bbox.width / scene.width, ax.bbox.height / scene.height)
    return float(LETTER * scale * zoom_of(scene).scale * 72 / ax.figure.dpi)


def _list_moving_parts(scene: Scene) -> set[str]:
    """Return the ids of the playhead and of the tails of messages."""
    tokens = (shape for shape in walk(scene.shapes) if isinstance(shape, Token))
    return {"axis/playhead", *(f"{token.id}/tail" for token in tokens)}


def _x_limits(scene: Scene) -> tuple[float, float]:
    x, _, scale = zoom_of(scene)
    left = -x / scale
    right = (scene.width - x) / scale
    if scene.axis is None:
        return left, right
    return scene.axis.time_at(left), scene.axis.time_at(right)


class _Drawing(Artist):
    """Adds the artists of a scene. It is drawn first, and then gives them their sizes in points."""

    def __init__(self, ax: Axes, transform: Transform) -> None:
        super().__init__()
        self._ax = ax
        self._scene_transform = transform
        self._marks: list[tuple[Text | PathPatch, Mark]] = []
        self.set(zorder=-1, in_layout=False)
        ax.add_artist(self)

    def draw(self, renderer: RendererBase) -> None:  # noqa: ARG002 - matplotlib passes it
        """Scale letters and lines to the present size of the Axes."""
        (left, _), (right, _) = self._scene_transform.transform([(0, 0), (1, 0)])
        points_per_px = (right - left) * 72 / self._ax.figure.dpi
        for artist, mark in self._marks:
            resize(artist, mark, points_per_px)

    def add(self, mark: Mark) -> None:
        """Add a mark above the earlier ones."""
        artist = artist_of(mark, self._scene_transform)
        if artist is not None:
            self._ax.add_artist(artist)
            artist.set(zorder=len(self._marks) / 1e6, clip_on=False, in_layout=False)
            self._marks.append((artist, mark))


def artist_of(mark: Mark, paper: Transform) -> Text | PathPatch | None:
    """Return the artist that draws a mark, or None if the mark has no extent."""
    artist = _text_of(mark) if mark.kind == "text" else _patch_of(mark)
    if artist is not None:
        artist.set_transform(paper)
        artist.set_gid(mark.id)
        if mark.opacity < 1:
            artist.set_alpha(mark.opacity)
    return artist


def resize(artist: Text | PathPatch, mark: Mark, points_per_px: float) -> None:
    """Scale the letters or the line of a mark's artist."""
    if isinstance(artist, Text):
        artist.set_fontsize(mark.style.size * points_per_px)
    else:
        artist.set_linewidth(mark.style.width * points_per_px)


def _text_of(mark: Mark) -> Text:
    style = mark.style
    text = Text(
        mark.x,
        mark.y,
        mark.text,
        color=style.fill,
        fontweight="bold" if style.runs[0].is_bold else "normal",
        horizontalalignment=ALIGNMENTS[style.anchor],
        parse_math=False,
    )
    if style.stroke != "none":
        text.set_path_effects([patheffects.withStroke(linewidth=2.5, foreground=style.stroke)])
    return text


def _choose_linestyle(style: Style) -> Any:
    """Matplotlib measures dashes in line widths."""
    if style.dashes in USUAL_DASHES:
        return 0, (3, 2.2)
    return (0, [length / style.width for length in style.dashes]) if style.dashes else "solid"


def _patch_of(mark: Mark) -> PathPatch | None:
    path_data, scale, shift = outline_of(mark)
    if not path_data:
        return None
    style = mark.style
    transform = Affine2D().translate(shift, shift).scale(scale).translate(mark.x, mark.y)
    return PathPatch(
        path_of(path_data).transformed(transform),
        facecolor=style.fill,
        edgecolor=style.stroke,
        linestyle=_choose_linestyle(style),
        capstyle="butt" if style.dashes else "round",
        joinstyle="round",
        snap=False,
    )

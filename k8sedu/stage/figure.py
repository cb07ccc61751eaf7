"""Draw a scene with matplotlib, for a paper: the same drawing as in the animation.

Every shape becomes an artist whose `gid` is the shape's id. If the scene has a time axis, the x
coordinates of the Axes are microseconds, as in every other chart, so you can add your own marks.
Letters and lines grow with the Axes, because a drawing has placed its labels for one size.

Left out: the card beside the stage, and the tails of messages.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from fontTools.pens.recordingPen import RecordingPen
from fontTools.svgLib.path import parse_path
from matplotlib import patheffects
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.patches import PathPatch
from matplotlib.path import Path as Outline
from matplotlib.text import Text
from matplotlib.transforms import Affine2D, Transform

from k8sedu.language import Words
from k8sedu.stage import charts
from k8sedu.stage.drawing import Pen, arc_path, arrow_head
from k8sedu.stage.icons import outline
from k8sedu.stage.motion import Number, number_at, text_at
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Arc, Circle, Group, Icon, Label, Line, Path, Rect, Shape, Token
from k8sedu.stage.theme import Theme

WIDTH_INCHES = 7.6
TITLE_INCHES = 0.5
CODES = {
    "moveTo": Outline.MOVETO,
    "lineTo": Outline.LINETO,
    "curveTo": Outline.CURVE4,
    "qCurveTo": Outline.CURVE3,
    "closePath": Outline.CLOSEPOLY,
}
ALIGNMENTS: dict[str, Any] = {"start": "left", "middle": "center", "end": "right"}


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

    >>> ax = figure(Scene(shapes=(Label("name", 50, 50, "n1"),), title="n1 leads"))
    >>> ax.get_title(loc="left"), [text.get_text() for text in ax.texts]
    ('n1 leads', ['n1'])
    """
    high = WIDTH_INCHES * scene.height / scene.width + TITLE_INCHES
    headline = text_at(scene.title or title, time_us, language)
    ax = charts.axes(ax, title=headline, size=(WIDTH_INCHES, high), theme=theme)
    ax.set_axis_off()
    ax.set_box_aspect(scene.height / scene.width)
    ax.set_xlim(_x_limits(scene))
    ax.set_ylim(scene.height, 0)
    paper = Affine2D().scale(1 / scene.width, -1 / scene.height).translate(0, 1) + ax.transAxes
    drawing = _Drawing(ax, paper, Pen(time_us, theme, language))
    with charts.style(theme):
        drawing.add(scene.shapes, (0, 0), 1.0)
    return ax


def _x_limits(scene: Scene) -> tuple[float, float]:
    if scene.axis is None:
        return 0, scene.width
    return scene.axis.time_at(0), scene.axis.time_at(scene.width)


class _Drawing(Artist):
    """Adds the artists of a scene. It is drawn first, and then gives them their sizes in points."""

    def __init__(self, ax: Axes, paper: Transform, pen: Pen) -> None:
        super().__init__()
        self._ax, self._paper, self._pen = ax, paper, pen
        self._sizes: list[tuple[Text | PathPatch, float]] = []
        self.set(zorder=-1, in_layout=False)
        ax.add_artist(self)

    def draw(self, renderer: RendererBase) -> None:  # noqa: ARG002 - matplotlib passes it
        """Scale letters and lines to the present size of the Axes."""
        (left, _), (right, _) = self._paper.transform([(0, 0), (1, 0)])
        points = (right - left) * 72 / self._ax.figure.dpi
        for artist, size in self._sizes:
            if isinstance(artist, Text):
                artist.set_fontsize(size * points)
            else:
                artist.set_linewidth(size * points)

    def add(self, shapes: tuple[Shape, ...], at: tuple[float, float], opacity: float) -> None:
        """Add shapes in the order of their layers, relative to a place."""
        for shape in sorted(shapes, key=lambda shape: shape.layer):
            share = opacity * self._number(shape.opacity)
            # The playhead belongs to the animation.
            if share == 0 or shape.id == "axis/playhead":
                continue
            x = at[0] + self._number(getattr(shape, "x", 0))
            y = at[1] + self._number(getattr(shape, "y", 0))
            if isinstance(shape, Group):
                self.add(shape.shapes, (x, y), share)
            elif isinstance(shape, Token):
                self.add(tuple(_parts_of(shape)), (x, y), share)
            elif isinstance(shape, Label):
                self._write(shape, x, y, share)
            else:
                self._paint(shape, x, y, share)

    def _number(self, value: Number) -> float:
        return number_at(value, self._pen.time_us)

    def _write(self, label: Label, x: float, y: float, share: float) -> None:
        pen = self._pen
        text = self._ax.text(
            x,
            y + 0.35 * label.size,
            text_at(label.text, pen.time_us, pen.language),
            transform=self._paper,
            color=pen.colour(label.fill),
            fontweight="bold" if label.weight >= 600 else "normal",
            horizontalalignment=ALIGNMENTS[label.anchor],
            parse_math=False,
        )
        if label.halo:
            halo = patheffects.withStroke(linewidth=2.5, foreground=pen.colour(label.halo))
            text.set_path_effects([halo])
        self._keep(text, label, label.size, share)

    def _paint(self, shape: Shape, x: float, y: float, share: float) -> None:
        fill, stroke, width = shape.fill, shape.stroke, shape.width
        place = Affine2D()
        if isinstance(shape, Icon):
            d, is_stroked = outline(shape.name)
            place.translate(-8, -8).scale(shape.size / 16)
            if is_stroked:
                fill, stroke, width = None, shape.fill, 1.8 * shape.size / 16
        else:
            d = self._path_of(shape)
        if not d:
            return
        patch = PathPatch(
            _outline(d).transformed(place.translate(x, y)),
            transform=self._paper,
            facecolor=self._pen.colour(fill),
            edgecolor=self._pen.colour(stroke),
            linestyle=(0, (3, 2.2)) if shape.dashed else "solid",
            capstyle="butt" if shape.dashed else "round",
            joinstyle="round",
            snap=False,
        )
        self._ax.add_artist(patch)
        self._keep(patch, shape, width, share)

    def _keep(self, artist: Text | PathPatch, shape: Shape, size: float, share: float) -> None:
        artist.set(gid=shape.id, zorder=len(self._sizes) / 1e6, clip_on=False, in_layout=False)
        if share < 1:
            artist.set_alpha(share)
        self._sizes.append((artist, size))

    def _path_of(self, shape: Shape) -> str:
        """Return the outline of a shape in SVG path syntax, relative to its place."""
        number = self._number
        if isinstance(shape, Circle):
            return arc_path(number(shape.r), 1) + "Z"
        if isinstance(shape, Arc):
            return arc_path(number(shape.r), number(shape.sweep))
        if isinstance(shape, Rect):
            return _rectangle(number(shape.w), number(shape.h), shape.r)
        if isinstance(shape, Line):
            x1, y1, x2, y2 = map(number, (shape.x1, shape.y1, shape.x2, shape.y2))
            return f"M{x1},{y1}L{x2},{y2}" + (arrow_head(x1, y1, x2, y2) if shape.arrow else "")
        assert isinstance(shape, Path), shape
        return shape.d


def _parts_of(token: Token) -> Iterator[Shape]:
    is_hollow = token.fill in {None, "paper", "card"}
    ink = token.text_fill or ("ink" if is_hollow else f"on:{str(token.fill).rpartition(':')[2]}")
    yield Circle(token.id, 0, 0, token.r, fill=token.fill, stroke=token.stroke, width=token.width)
    if token.icon:
        yield Icon(f"{token.id}/icon", 0, 0, token.icon, size=1.2 * token.r, fill=ink)
    elif token.text:
        yield Label(f"{token.id}/text", 0, 0, token.text, size=1.2 * token.r, weight=700, fill=ink)


def _rectangle(w: float, h: float, radius: float) -> str:
    if w <= 0 or h <= 0:
        return ""
    r = min(radius, w / 2, h / 2)
    if not r:
        return f"M0,0H{w}V{h}H0Z"
    turn = f"A{r},{r} 0 0 1"
    upper = f"M{r},0H{w - r}{turn} {w},{r}V{h - r}{turn} {w - r},{h}"
    return f"{upper}H{r}{turn} 0,{h - r}V{r}{turn} {r},0Z"


def _outline(d: str) -> Outline:
    pen = RecordingPen()
    parse_path(d, pen)
    drawn = [(name, points or [(0, 0)]) for name, points in pen.value if name in CODES]
    vertices = [point for _, points in drawn for point in points]
    return Outline(vertices, [CODES[name] for name, points in drawn for _ in points])

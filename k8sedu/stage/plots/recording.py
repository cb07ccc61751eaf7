"""Turn a matplotlib figure into a scene, so that a walkthrough can point at it.

Matplotlib draws the figure with a renderer that records shapes. They keep their colors, dashes and
hatches, and `chart_styles` adds the colors for the other theme.

Left out: images.
"""

from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from typing import Any

import numpy as np
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import GraphicsContextBase, RendererBase
from matplotlib.colors import to_hex, to_rgba
from matplotlib.container import Container
from matplotlib.figure import Figure
from matplotlib.legend import Legend
from matplotlib.path import Path as Outline
from matplotlib.transforms import Bbox, Transform

from k8sedu.stage.plots.chart_styles import choose_role, draw_hatch
from k8sedu.stage.plots.charts import ChartError, theme_on
from k8sedu.stage.plots.figure_alternatives import describe_figure
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.forms import SLIDE
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Path, Rect, Shape

DPI = 100
MIDDLE_OF_LETTERS = 0.35
"""How far the middle of a text is above its baseline, as a share of its size."""
INCIDENT_ROOM = 30
"""A text higher than this above a chart is a legend, not the label of an incident."""
MAX_RECORDED_SHAPES = 5_000
SERIES = "series/"
PARTS = Parts(things={r"series/(\d+)/\d+/name": "series/{}|axis"})
"""The label `series/0/17/name` names all shapes under `series/0`, together with the axis."""


def record_figure(figure: Figure, time_ax: Axes | None = None) -> Scene:
    """Return a figure as a scene. The x coordinates of `time_ax` are seconds of a run.

    Raises:
        ChartError: the figure contains an image, or too many shapes.
    """
    with ExitStack() as undo:
        undo.callback(figure.set_dpi, figure.dpi)
        figure.set_dpi(DPI)
        for artist, name in _name_series(figure):
            # A renderer sees no artists, but it gets their gid in `open_group`.
            undo.callback(artist.set_gid, artist.get_gid())
            artist.set_gid(SERIES + name)
        recorder = _Recorder(figure)
        figure.draw(recorder)
        axis = _read_axis(figure, time_ax) if time_ax else None
    width, height = recorder.get_canvas_width_height()
    description = describe_figure(figure)
    return Scene(
        shapes=tuple(_raise_text_above_curtain(shape, axis) for shape in recorder.shapes),
        width=width,
        height=height,
        card_width=0,
        axis=axis,
        description=(StateRow(description, ()),) if description else (),
    )


def fit_to_slide(figure: Figure) -> None:
    """Give a figure the proportions of a slide, as far as its panels and lanes allow."""
    width, height = figure.get_size_inches()
    min_height = width * SLIDE.height / SLIDE.width
    figure.set_size_inches(width, max(min_height, 0.85 * height))


def _list_artists(handle: Artist | Container) -> list[Artist]:
    """The bars of one series share a container."""
    return [handle] if isinstance(handle, Artist) else handle.get_children()


def _name_series(figure: Figure) -> Iterator[tuple[Artist, str]]:
    """Yield the lines, areas and bars that have a name, and the texts that show it."""
    for ax in figure.axes:
        for handle, name in zip(*ax.get_legend_handles_labels(), strict=True):
            artists = _list_artists(handle)
            artists += [text for text in ax.texts if text.get_text().strip() == name]
            yield from ((artist, name) for artist in artists)
    for legend in figure.findobj(Legend):
        for sample, text in zip(legend.legend_handles, legend.get_texts(), strict=False):
            yield from ((artist, text.get_text()) for artist in (sample, text) if artist)


def _read_axis(figure: Figure, ax: Axes) -> TimeAxis:
    panels = [other.bbox for other in figure.axes if other.get_xlim() == ax.get_xlim()]
    left, bottom, right, top = map(float, Bbox.union(panels).extents)
    start_us, end_us = (round(limit * 1e6) for limit in ax.get_xlim())
    height = float(figure.bbox.height)
    return TimeAxis(start_us, end_us, left, right, height - top, height - bottom)


def _raise_text_above_curtain(shape: Shape, axis: TimeAxis | None) -> Shape:
    """Lift a text above the curtain that hides the future, which would cut it in two. A text among
    the data then appears as a whole, when the time reaches it.
    """
    if axis is None or shape.layer == NOTES or not isinstance(shape, Label):
        return shape
    assert isinstance(shape.x, float), shape
    is_heading = number_at(shape.y, 0) < axis.top - INCIDENT_ROOM
    if is_heading or shape.id.startswith(SERIES) or not axis.left < shape.x < axis.right:
        return replace(shape, layer=NOTES)
    return replace(shape, layer=NOTES, opacity=since(axis.time_at(shape.x - shape.size)))


class _Recorder(RendererBase):
    """Collects what matplotlib draws. The names of the methods are matplotlib's."""

    def __init__(self, figure: Figure) -> None:
        super().__init__()
        self.shapes: list[Shape] = []
        self._width = float(figure.bbox.width)
        self._height = float(figure.bbox.height)
        self._theme = theme_on(figure.get_facecolor())
        backgrounds = (figure.get_facecolor(), *(ax.get_facecolor() for ax in figure.axes))
        self._has_background = any(
            choose_role(to_hex(color), self._theme) != "paper" for color in backgrounds
        )
        self._groups: list[str] = []
        self._series_numbers: dict[str, int] = {}

    def get_canvas_width_height(self) -> tuple[float, float]:
        return self._width, self._height

    def points_to_pixels(self, points: Any) -> Any:
        return points * DPI / 72

    def open_group(self, s: str, gid: object = None) -> None:
        self._groups.append(str(gid) if str(gid).startswith(SERIES) else s)

    def close_group(self, s: str) -> None:  # noqa: ARG002 - matplotlib passes it
        self._groups.pop()

    def draw_image(self, *_: Any, **__: Any) -> None:
        raise ChartError("the chart contains an image, expected only lines, areas and texts")

    def draw_text(self, *arguments: Any, **options: Any) -> None:
        gc, x, y, text, font, angle = arguments[:6]
        if angle or options.get("ismath"):
            super().draw_text(*arguments, **options)  # as outlines
            return
        size = self.points_to_pixels(font.get_size_in_points())
        middle = float(y - MIDDLE_OF_LETTERS * size)
        weight = 400 if font.get_weight() in {"normal", 400} else 600
        role = choose_role(to_hex(gc.get_rgb()), self._theme, is_text=True)
        if to_hex(gc.get_rgb()) == "#ffffff":
            role = "on:blue"  # white letters stand on a dark bar in both themes
        self._add_shape(
            Label("", float(x), middle, text, size=size, weight=weight, anchor="start", fill=role)
        )

    def draw_path(
        self,
        gc: GraphicsContextBase,
        path: Outline,
        transform: Transform,
        rgbFace: Any = None,  # noqa: N803 - matplotlib's name
    ) -> None:
        outline = path.transformed(transform)
        stroke = self._read_stroke(gc)
        fill = self._read_fill(rgbFace)
        if fill.get("fill") == "paper" and not (stroke or self._has_background):
            fill = {}  # a background in the color of the paper
        if stroke and fill and stroke["opacity"] != fill["opacity"]:  # a shape has one opacity
            self._add_outline(gc, outline, fill)
            self._add_outline(gc, outline, stroke)
        elif stroke or fill:
            self._add_outline(gc, outline, stroke | fill)
        if gc.get_hatch():
            self._add_hatch(gc, outline)

    def _read_stroke(self, gc: GraphicsContextBase) -> dict[str, Any]:
        opacity = float(gc.get_rgb()[3])
        if not (gc.get_linewidth() and opacity):
            return {}
        _, pattern = gc.get_dashes()
        lengths = [] if pattern is None else self.points_to_pixels(np.asarray(pattern))
        return {
            "stroke": choose_role(to_hex(gc.get_rgb()), self._theme),
            "width": float(self.points_to_pixels(gc.get_linewidth())),
            "dashed": " ".join(map(format_svg_number, lengths)) or False,
            "opacity": opacity,
        }

    def _read_fill(self, face: Any) -> dict[str, Any]:
        opacity = 0.0 if face is None else float(to_rgba(face)[3])
        if not opacity:
            return {}
        return {"fill": choose_role(to_hex(face), self._theme), "opacity": opacity}

    def _add_outline(
        self, gc: GraphicsContextBase, outline: Outline, style: dict[str, Any]
    ) -> None:
        strokes = list(self._flatten_path(gc, outline, is_area="fill" in style))
        xs = {x for stroke in strokes for x, _ in stroke}
        ys = {y for stroke in strokes for _, y in stroke}
        is_rectangle = len(xs) == len(ys) == 2 and len(set(strokes[0])) == 4
        if "fill" in style and is_rectangle:
            self._add_shape(
                Rect("", min(xs), min(ys), max(xs) - min(xs), max(ys) - min(ys), **style)
            )
        elif strokes:
            lines = (
                "L".join(f"{format_svg_number(x)},{format_svg_number(y)}" for x, y in stroke)
                for stroke in strokes
            )
            self._add_shape(Path("", "".join(f"M{line}" for line in lines), **style))

    def _add_hatch(self, gc: GraphicsContextBase, outline: Outline) -> None:
        color = gc.get_hatch_color()
        style = {
            "stroke": choose_role(to_hex(color), self._theme),
            "width": float(self.points_to_pixels(gc.get_hatch_linewidth())),
            "opacity": float(to_rgba(color)[3]),
        }
        page = Bbox.from_bounds(0, 0, self._width, self._height)
        lines = draw_hatch(gc.get_hatch_path(), outline, gc.get_clip_rectangle() or page, DPI)
        self._add_outline(gc, lines, style)

    def _flatten_path(
        self, gc: GraphicsContextBase, path: Outline, *, is_area: bool
    ) -> Iterator[list[tuple[float, float]]]:
        """Yield the strokes of an outline within its Axes, as straight pieces."""
        clip = gc.get_clip_rectangle() or Bbox.from_bounds(0, 0, self._width, self._height)
        if not len(path) or not clip.padded(1).overlaps(path.get_extents()):
            return
        if is_area and not all(clip.contains(*corner) for corner in path.get_extents().corners()):
            path = path.clip_to_bbox(clip)
        edges = None if is_area else (clip.x0, clip.y0, clip.x1, clip.y1)
        stroke: list[tuple[float, float]] = []
        for (x, y), code in path.iter_segments(clip=edges, curves=False):
            if code == Outline.MOVETO and stroke:
                yield stroke
                stroke = []
            point = round(float(x), 1), round(self._height - float(y), 1)
            stroke += stroke[:1] if code == Outline.CLOSEPOLY else [point]
        if stroke:
            yield stroke

    def _add_shape(self, shape: Shape) -> None:
        """Record a shape, with an id such as `axis/3/mark` or `series/0/17/curve`."""
        if len(self.shapes) == MAX_RECORDED_SHAPES:
            raise ChartError(
                f"the chart has more than {MAX_RECORDED_SHAPES} shapes; plot less of the run"
            )
        series = next((group for group in self._groups if group.startswith(SERIES)), "")
        is_axis = "matplotlib.axis" in self._groups
        is_text = isinstance(shape, Label)
        if "legend" in self._groups or (is_axis and is_text):
            shape = replace(shape, layer=NOTES)
        elif series:
            shape = replace(shape, label=series.removeprefix(SERIES))
        id_prefix = "axis" if is_axis else "chart"
        id_suffix = "mark"
        if series:
            series_number = self._series_numbers.setdefault(series, len(self._series_numbers))
            id_prefix = f"{SERIES}{series_number}"
            id_suffix = "name" if is_text else "curve"
        self.shapes.append(replace(shape, id=f"{id_prefix}/{len(self.shapes)}/{id_suffix}"))

"""Draw marks with any renderer of matplotlib: into pixels, or into a PDF.

The renderer is called directly. An artist for each mark, as `stage.figure` creates them, would take
ten times as long, and a video has thousands of pictures.
"""

from collections.abc import Iterable, Sequence
from typing import Any

from matplotlib.artist import Artist
from matplotlib.backend_bases import GraphicsContextBase, RendererBase
from matplotlib.backends.backend_agg import RendererAgg
from matplotlib.colors import to_rgba
from matplotlib.figure import Figure
from matplotlib.transforms import Affine2D
from PIL import Image

from k8sedu.stage.export.letters import EM, font_of, letters_of, width_of
from k8sedu.stage.rendering.curves import path_of
from k8sedu.stage.rendering.marks import ANCHOR_SHARE, Mark, Style, outline_of

DPI = 72
"""At this resolution, a point of matplotlib is one pixel."""


class Canvas:
    """A renderer at 72 dpi, with the coordinates of marks.

    Args:
        height: the height of the renderer, in its own units.
        zoom: the renderer's units for one px of the marks.
        real_text: whether text can be selected and searched, as in a PDF. Otherwise letters are
            outlines, which move smoothly because they do not snap to pixels.
    """

    def __init__(
        self, renderer: RendererBase, height: float, *, zoom: float = 1, real_text: bool = False
    ) -> None:
        """Store the settings."""
        self._renderer = renderer
        self._height = height
        self._zoom = zoom
        self._real_text = real_text

    def draw(self, marks: Iterable[Mark]) -> None:
        """Draw marks, the first one lowest."""
        for mark in marks:
            if mark.kind == "text":
                self._draw_text(mark)
            else:
                self._draw_shape(mark)

    def _draw_shape(self, mark: Mark) -> None:
        path_data, scale, shift = outline_of(mark)
        if not path_data:
            return
        transform = self._make_transform(
            mark.x + scale * shift, mark.y + scale * shift, scale, -scale
        )
        fill = None if mark.style.fill == "none" else to_rgba(mark.style.fill, mark.opacity)
        self._renderer.draw_path(
            self._make_pen(mark.style, mark.opacity), path_of(path_data), transform, fill
        )

    def _draw_text(self, mark: Mark) -> None:
        style = mark.style
        opacity = mark.opacity
        scale = style.size / EM
        x = mark.x - ANCHOR_SHARE[style.anchor] * width_of(style.runs, style.size)
        for run in style.runs:
            outline, advance = letters_of(run)
            transform = self._make_transform(x, mark.y, scale, scale)
            if style.stroke != "none":
                self._renderer.draw_path(self._make_pen(style, opacity), outline, transform)
            if self._real_text:
                pen = self._make_pen(Style(stroke=style.fill, width=1), opacity)
                font = font_of(run, style.size * self._zoom)
                left, baseline = transform.transform((0, 0))
                self._renderer.draw_text(pen, left, baseline, run.text, font, 0)
            else:
                fill = to_rgba(style.fill, opacity)
                self._renderer.draw_path(self._make_pen(Style(), 1), outline, transform, fill)
            x += scale * advance

    def _make_transform(self, x: float, y: float, scale_x: float, scale_y: float) -> Affine2D:
        zoom = self._zoom
        top = self._height - y * zoom
        return Affine2D.from_values(scale_x * zoom, 0, 0, scale_y * zoom, x * zoom, top)

    def _make_pen(self, style: Style, opacity: float) -> GraphicsContextBase:
        pen = self._renderer.new_gc()
        pen.set_snap(False)
        # Round caps would close the gaps of a thick dashed line.
        pen.set_capstyle("butt" if style.dashes else "round")
        pen.set_joinstyle("round")
        pen.set_foreground(to_rgba(style.stroke, opacity), isRGBA=True)
        pen.set_linewidth(0 if style.stroke == "none" else style.width * self._zoom)
        pen.set_dashes(0, [length * self._zoom for length in style.dashes] or None)
        return pen


def pixels_of(size: tuple[float, float], width: int) -> tuple[int, int]:
    """Return the size in pixels of a picture with the given width.

    >>> pixels_of((800, 450.5), 400)
    (400, 225)
    """
    return int(width), int(size[1] * width / size[0])


def picture(marks: Iterable[Mark], pixels: tuple[int, int], zoom: float) -> Image.Image:
    """Return marks as an RGBA image. It is transparent where there is no mark."""
    renderer: Any = RendererAgg(*pixels, DPI)  # type: ignore[no-untyped-call] # it has no types
    Canvas(renderer, pixels[1], zoom=zoom).draw(marks)
    return Image.frombuffer("RGBA", pixels, renderer.buffer_rgba())


def figure_of(marks: Sequence[Mark], size: tuple[float, float]) -> Figure:
    """Return a figure for `PdfPages.savefig` with real text, one point for each px of `size`."""
    figure = Figure((size[0] / DPI, size[1] / DPI), dpi=DPI, frameon=False)
    figure.add_artist(_MarksArtist(marks, size[1]))
    return figure


class _MarksArtist(Artist):
    """An artist that fills its figure with marks."""

    def __init__(self, marks: Sequence[Mark], height: float) -> None:
        super().__init__()
        self._marks = marks
        self._height = height

    def draw(self, renderer: RendererBase) -> None:
        """Draw the marks."""
        Canvas(renderer, self._height, real_text=True).draw(self._marks)

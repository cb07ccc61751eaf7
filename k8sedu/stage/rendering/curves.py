"""Outlines in SVG path syntax as lines and Bézier curves, which every graphics format has."""

from functools import lru_cache

from fontTools.pens.recordingPen import RecordingPen
from fontTools.svgLib.path import parse_path
from matplotlib.path import Path

type Segment = tuple[str, tuple[tuple[float, float], ...]]
"""A key of `CODES`, and its points."""

CODES = {
    "moveTo": Path.MOVETO,
    "lineTo": Path.LINETO,
    "curveTo": Path.CURVE4,
    "qCurveTo": Path.CURVE3,
    "closePath": Path.CLOSEPOLY,
}


def segments(d: str) -> list[Segment]:
    """Return the segments of an outline. Arcs become curves.

    >>> segments("M1,2h3")
    [('moveTo', ((1.0, 2.0),)), ('lineTo', ((4.0, 2.0),))]
    """
    pen = RecordingPen()
    parse_path(d, pen)
    return [(name, points) for name, points in pen.value if name in CODES]


@lru_cache(maxsize=4096)
def path_of(d: str) -> Path:
    """Return an outline that is not empty as a matplotlib path. Do not change the result."""
    # matplotlib needs a dummy point for closePath.
    commands = [(name, points or ((0, 0),)) for name, points in segments(d)]
    vertices = [point for _, points in commands for point in points]
    return Path(vertices, [CODES[name] for name, points in commands for _ in points])

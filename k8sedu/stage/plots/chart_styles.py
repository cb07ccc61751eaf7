"""The colors and hatches of a recorded chart, in the terms of a scene.

A chart keeps its colors in the theme that it was drawn for. In the other theme, grays are inverted,
and a color changes only if it would disappear on the paper.

Left out: filling the dots and stars of a hatch, which are drawn as outlines.
"""

import math
from functools import lru_cache
from itertools import pairwise
from typing import Any

import numpy as np
from matplotlib.colors import to_rgb
from matplotlib.path import Path as Outline
from matplotlib.transforms import Affine2D, Bbox

from k8sedu.stage.scenes.theme import MIN_TEXT_CONTRAST, PAPER, Theme, colour, contrast, mix, roles

BLACK_AND_WHITE = {
    "light": {"#FFFFFF": "paper", "#000000": "ink"},
    "dark": {"#FFFFFF": "ink", "#000000": "paper"},
}
MAX_GRAY_CHROMA = 0.06
"""How far the red, green and blue of a gray may differ."""
MIN_SHAPE_CONTRAST = 3.0


@lru_cache(maxsize=1024)
def choose_role(color: str, theme: Theme, *, is_text: bool = False) -> str:
    """Return the role that has exactly this color in a theme.

    >>> [choose_role(color, "light") for color in ("#0072b2", "#66c2a5", "#000080")]
    ['blue', '#66C2A5', '#000080/#5D5EAC']
    """
    color = color.upper()
    exact_roles = (role for role in roles() if colour(role, theme) == color)
    if role := BLACK_AND_WHITE[theme].get(color) or next(exact_roles, None):
        return role
    min_contrast = MIN_TEXT_CONTRAST if is_text else MIN_SHAPE_CONTRAST
    other_color = _adapt_color(color, "dark" if theme == "light" else "light", min_contrast)
    if other_color == color:
        return color
    return f"{color}/{other_color}" if theme == "light" else f"{other_color}/{color}"


def _adapt_color(color: str, theme: Theme, min_contrast: float) -> str:
    """Return what a color from the opposite theme becomes in this one."""
    ink = PAPER[theme]["ink"]
    paper = PAPER[theme]["paper"]
    channels = to_rgb(color)
    if max(channels) - min(channels) <= MAX_GRAY_CHROMA:
        lightness = sum(channels) / 3
        return mix(ink, paper, lightness if theme == "light" else 1 - lightness)
    shades = (mix(ink, color, percent / 100) for percent in range(0, 101, 5))
    return next(shade for shade in shades if contrast(shade, paper) >= min_contrast)


def draw_hatch(pattern: Outline, area: Outline, clip: Bbox, tile_size: float) -> Outline:
    """Return the lines of a hatch within an area. `pattern` fills a square of size 1."""
    bounds = Bbox.intersection(area.get_extents(), clip)
    borders = area.to_polygons()
    if bounds is None or not borders:
        return Outline(np.empty((0, 2)))
    tile = _list_segments(Affine2D().scale(tile_size).transform_path(pattern), tile_size)
    columns = range(math.floor(bounds.x0 / tile_size), math.ceil(bounds.x1 / tile_size))
    rows = range(math.floor(bounds.y0 / tile_size), math.ceil(bounds.y1 / tile_size))
    edges = np.array([edge for border in borders for edge in pairwise(np.asarray(border))])
    points = []
    for corner in ((column * tile_size, row * tile_size) for column in columns for row in rows):
        segments = tile + corner
        is_near = (segments.max(axis=1) >= bounds.min) & (segments.min(axis=1) <= bounds.max)
        for start, end in segments[is_near.all(axis=1)]:
            points += _clip_segment(start, end, edges)
    codes = [Outline.MOVETO, Outline.LINETO] * (len(points) // 2)
    return Outline(np.reshape(points, (-1, 2)), codes)


def _list_segments(pattern: Outline, size: float) -> Any:
    """Return the straight pieces of a pattern within its tile, each as a pair of points."""
    segments = []
    first = previous = np.zeros(2)
    for vertex, code in pattern.iter_segments(curves=False, simplify=False):
        point = first if code == Outline.CLOSEPOLY else vertex.copy()
        if code == Outline.MOVETO:
            first = point
        else:
            segments.append((previous, point))
        previous = point
    corners = [(0, 0), (size, 0), (size, size), (0, size), (0, 0)]
    edges = np.array(list(pairwise(corners)))
    points = [point for start, end in segments for point in _clip_segment(start, end, edges)]
    return np.reshape(points, (-1, 2, 2))


def _clip_segment(start: Any, end: Any, edges: Any) -> list[Any]:
    """Return the two ends of each piece of a segment that lies within closed edges.

    The segment's line is inside between its first and second crossing, its third and fourth, and
    so on.
    """
    direction = end - start
    offsets = edges - start
    sides = offsets @ (-direction[1], direction[0])
    crosses = (sides[:, 0] > 0) != (sides[:, 1] > 0)
    before, after = sides[crosses].T
    near, far = (offsets[crosses] @ direction).T / (direction @ direction or 1)
    shares = np.sort(near + (far - near) * before / (before - after)).clip(0, 1).reshape(-1, 2)
    return [start + share * direction for piece in shares if piece[0] < piece[1] for share in piece]

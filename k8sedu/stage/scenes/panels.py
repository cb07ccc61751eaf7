"""The layout of a wide picture on a phone: the view cuts its picture into panels, and gives
each panel a new place.

A view does not draw a second picture, which would double the time and the bytes of every film. The
player moves the same shapes (`js/panels.js`), so they keep their details and menus. Boxes shrink
with their panel. Letters keep their height; a text without enough room is condensed, and then cut.
"""

from typing import NamedTuple

from k8sedu.stage.scenes.box import Box

LETTERS_ACROSS = 32.8
"""The width of a phone's picture, as a multiple of the size of its smallest letters. On a
screen 390 px wide, these letters are then at least 11 px high.
"""
EVERYWHERE = Box(0, 0, 10_000, 10_000)


class Panel(NamedTuple):
    """A part of a picture, and its place on a phone.

    A shape belongs to the first panel that contains it, or else to the nearest one. Each end of a
    line and of a movement has its own panel.
    """

    source: Box
    target: Box | None
    """None if a phone does not show these shapes, nor lines that end here."""
    ids: tuple[str, ...] = ()
    """If given, the panel takes only shapes whose ids begin with one of these strings."""
    lines: int = 1
    """The number of lines that a long text may use."""


def moved(source: Box, x: float, y: float, *ids: str) -> Panel:
    """Return a panel that keeps its size.

    >>> moved(Box(500, 0, 400, 90), 0, 100).target
    Box(x=0, y=100, w=400, h=90)
    """
    return Panel(source, Box(x, y, source.w, source.h), ids)


def pinned(source: tuple[float, float], target: tuple[float, float], *ids: str) -> Panel:
    """Return a panel that moves one point, such as the end of a line.

    >>> pinned((130, 180), (60, 96), "wire").target
    Box(x=59, y=95, w=2, h=2)
    """
    return moved(Box(source[0] - 1, source[1] - 1, 2, 2), target[0] - 1, target[1] - 1, *ids)


def left_out(*ids: str) -> Panel:
    """Return a panel that hides the shapes whose ids begin with one of these strings."""
    return Panel(EVERYWHERE, None, ids)

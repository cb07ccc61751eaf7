"""The arrows along a packet's path. A direction is 1 for rightward, and -1 for leftward."""

from collections.abc import Iterator

from k8sedu.stage.scenes.shapes import Path, Shape

_HEAD_LENGTH = 6
_HEAD_HALF_WIDTH = 5


def draw_curved_arrow(
    key: str,
    start: tuple[float, float],
    end: tuple[float, float],
    controls_x: tuple[float, float],
    *,
    direction: int,
    role: str,
) -> Iterator[Shape]:
    """Draw a Bézier curve that starts and ends horizontally, with a head at its end."""
    start_x, start_y = start
    end_x, end_y = end
    first_x, second_x = controls_x
    controls = f"{_format_point(first_x, start_y)} {_format_point(second_x, end_y)}"
    curve = f"M{_format_point(start_x, start_y)}C{controls} {_format_point(end_x, end_y)}"
    yield Path(key, curve, stroke=role, width=3)
    # The tip reaches one pixel beyond the curve.
    yield draw_arrowhead(f"{key}/head", end_x + direction, end_y, direction=direction, role=role)


def draw_arrowhead(key: str, x: float, y: float, *, direction: int, role: str) -> Shape:
    """Draw an open arrowhead with its tip at (x, y)."""
    base_x = x - _HEAD_LENGTH * direction
    upper = _format_point(base_x, y - _HEAD_HALF_WIDTH)
    lower = _format_point(base_x, y + _HEAD_HALF_WIDTH)
    return Path(key, f"M{upper}L{_format_point(x, y)}L{lower}", stroke=role, width=3)


def _format_point(x: float, y: float) -> str:
    return f"{x:g} {y:g}"

"""The stage's icons as matplotlib markers, so that a crown looks the same in films and charts.

Left out: curves other than circular arcs; only the disk icon has some, and looks angular.
"""

import math
import re

from matplotlib.path import Path

from k8sedu.stage.scenes.icons import outline

_SVG_COMMAND = re.compile(r"([MLHVAZC])([^A-Za-z]*)")
"""A command's letter and its numbers in an SVG path: "M3,8H13" has ("M", "3,8") and ("H", "13")."""


def icon_path(name: str) -> tuple[Path, bool]:
    """Return an icon's outline around (0, 0), with y upwards, and whether it is drawn as lines.

    >>> path, is_stroked = icon_path("minus")
    >>> path.vertices.tolist(), is_stroked
    ([[-5.0, 0.0], [5.0, 0.0]], True)
    """
    path_data, is_stroked = outline(name)
    points: list[tuple[float, float]] = []
    codes: list[int] = []
    for command, text in _SVG_COMMAND.findall(path_data):
        numbers = [float(number) for number in re.findall(r"-?[\d.]+", text)]
        position = points[-1] if points else (0.0, 0.0)
        for index, point in enumerate(_list_command_points(command, numbers, position)):
            codes.append(int(Path.MOVETO if command == "M" and index == 0 else Path.LINETO))
            points.append(point)
        if command == "Z":
            codes.append(int(Path.CLOSEPOLY))
            points.append(points[-1])
    # Icons are drawn in a square of 16 by 16.
    return Path([(x - 8, 8 - y) for x, y in points], codes), is_stroked


def _list_command_points(
    command: str, numbers: list[float], position: tuple[float, float]
) -> list[tuple[float, float]]:
    """Return the points of one SVG command."""
    if command == "H":
        return [(x, position[1]) for x in numbers]
    if command == "V":
        return [(position[0], y) for y in numbers]
    if command == "A":
        points: list[tuple[float, float]] = []
        # An arc has seven numbers. A circle needs neither the second radius nor the rotation.
        for offset in range(0, len(numbers), 7):
            r, _, _, is_large, is_clockwise, x, y = numbers[offset : offset + 7]
            points += _flatten_arc(
                points[-1] if points else position,
                (x, y),
                r,
                is_large=bool(is_large),
                is_clockwise=bool(is_clockwise),
            )
        return points
    return list(zip(numbers[::2], numbers[1::2], strict=True))


def _flatten_arc(
    start: tuple[float, float],
    end: tuple[float, float],
    r: float,
    *,
    is_large: bool,
    is_clockwise: bool,
) -> list[tuple[float, float]]:
    """Convert a circular arc to short lines; y points downwards, as in SVG."""
    x1, y1 = start
    x2, y2 = end
    # The center is on the perpendicular bisector of the chord; the two flags choose the side.
    half_chord = math.dist(start, end) / 2
    side = 1 if is_large == is_clockwise else -1
    center_offset = math.sqrt(max(r * r - half_chord * half_chord, 0)) * side
    normal_x = (y2 - y1) / (2 * half_chord)
    normal_y = (x1 - x2) / (2 * half_chord)
    center_x = (x1 + x2) / 2 + center_offset * normal_x
    center_y = (y1 + y2) / 2 + center_offset * normal_y
    start_angle = math.atan2(y1 - center_y, x1 - center_x)
    end_angle = math.atan2(y2 - center_y, x2 - center_x)
    sweep = (end_angle - start_angle) % (2 * math.pi) - (0 if is_clockwise else 2 * math.pi)
    steps = 16
    angles = (start_angle + sweep * step / steps for step in range(1, steps + 1))
    return [(center_x + r * math.cos(angle), center_y + r * math.sin(angle)) for angle in angles]

"""Outlines in SVG path syntax: arcs, arrowheads and rounded rectangles.

Numbers are written with two decimals, so that the same scene gives the same bytes on every machine.
"""

import math
import re
from collections.abc import Iterator

COMMAND = re.compile(r"([MLHVCSQTAZ])([^MLHVCSQTAZ]*)", re.IGNORECASE)
"""The letter of a path command and its arguments, as in `L10,20`."""
NUMBER = re.compile(r"-?(?:\d*\.\d+|\d+)(?:e[-+]?\d+)?")
ARGUMENTS = {"H": 1, "V": 1, "C": 6, "S": 4, "Q": 4, "A": 7}
"""How many numbers a command takes, if not two."""


def format_svg_number(value: float) -> str:
    """Format a number with at most two decimals. Equal numbers always give the same text.

    >>> format_svg_number(3.0), format_svg_number(2.345), format_svg_number(-0.001)
    ('3', '2.35', '0')
    """
    # A half that is stored slightly too low, such as 2.675, must still round up.
    text = f"{value + 1e-9:.2f}".rstrip("0").rstrip(".")
    return "0" if text == "-0" else text


def arrow_head(x1: float, y1: float, x2: float, y2: float, size: float = 8) -> str:
    """Return the two strokes at the end of an arrow, as SVG path commands."""
    angle = math.atan2(y2 - y1, x2 - x1)
    wings = [
        (x2 - size * math.cos(angle + turn), y2 - size * math.sin(angle + turn))
        for turn in (0.5, -0.5)
    ]
    left, right = (f"{format_svg_number(x)},{format_svg_number(y)}" for x, y in wings)
    return f"M{left}L{format_svg_number(x2)},{format_svg_number(y2)}L{right}"


def arc_path(r: float, sweep: float) -> str:
    """Return the path of an arc around (0, 0), clockwise from the top.

    >>> arc_path(10, 0.25)
    'M0,-10A10,10 0 0 1 10,0'
    """
    if sweep <= 0.001:
        return ""
    top = f"0,{format_svg_number(-r)}"
    arc = f"A{format_svg_number(r)},{format_svg_number(r)} 0"
    if sweep >= 0.999:
        # An SVG arc cannot end where it starts, so a circle takes two halves.
        return f"M{top}{arc} 1 1 0,{format_svg_number(r)}{arc} 1 1 {top}"
    angle = 2 * math.pi * sweep
    end = f"{format_svg_number(r * math.sin(angle))},{format_svg_number(-r * math.cos(angle))}"
    large_arc_flag = 1 if sweep > 0.5 else 0
    return f"M{top}{arc} {large_arc_flag} 1 {end}"


def rectangle_path(w: float, h: float, radius: float) -> str:
    """Return the path of a rectangle with its upper left corner at (0, 0).

    >>> rectangle_path(4, 3, 0)
    'M0,0H4V3H0Z'
    """
    if w <= 0 or h <= 0:
        return ""
    r = min(radius, w / 2, h / 2)
    if not r:
        return f"M0,0H{w}V{h}H0Z"
    corner = f"A{r},{r} 0 0 1"
    top = f"H{w - r}{corner} {w},{r}"
    right = f"V{h - r}{corner} {w - r},{h}"
    bottom = f"H{r}{corner} 0,{h - r}"
    left = f"V{r}{corner} {r},0"
    return f"M{r},0{top}{right}{bottom}{left}Z"


def path_points(d: str) -> Iterator[tuple[float, float]]:
    """Yield the end of each segment. A live page has no fontTools, which `curves` uses for this.

    >>> list(path_points("M1,2h3Q9,9 5,6Zv1"))
    [(1.0, 2.0), (4.0, 2.0), (5.0, 6.0), (1.0, 3.0)]
    """
    x = y = 0.0
    start = x, y
    for letter, text in COMMAND.findall(d):
        command = letter.upper()
        numbers = [float(number) for number in NUMBER.findall(text)]
        arity = ARGUMENTS.get(command, 2)
        if command == "Z":
            x, y = start
        # A command can repeat its arguments, which end with x and y. Lowercase means relative.
        for end in range(arity, len(numbers) + 1, arity):
            arguments = numbers[end - arity : end]
            if command != "V":
                x_argument = arguments[0] if command == "H" else arguments[-2]
                x = x_argument + (x if letter.islower() else 0)
            if command != "H":
                y = arguments[-1] + (y if letter.islower() else 0)
            # Only the first point of an M begins a subpath; further points are lines.
            if command == "M" and end == arity:
                start = x, y
            yield x, y

"""Marks: one instant of a scene in one language and theme, as a flat list that anything can draw.

A shape can move, speak two languages and contain other shapes. A mark has plain numbers, plain text
and a color such as `#0072B2`. The geometry of the shapes is defined here, once, for SVG, matplotlib
and every exported format. Only the player has its own copy (`js/paint.js`); a browser test compares
the two.

A mark keeps the id of its shape, so a format that animates can follow it from step to step.
"""

import math
from collections.abc import Container, Iterator
from html import escape
from typing import Literal, NamedTuple

from k8sedu.stage.scenes.emphasis import split_spans
from k8sedu.stage.scenes.icons import outline
from k8sedu.stage.scenes.motion import Number, Ramp, Text, number_at, text_at
from k8sedu.stage.scenes.outlines import arc_path, arrow_head, format_svg_number, rectangle_path
from k8sedu.stage.scenes.shapes import (
    Anchor,
    Arc,
    Circle,
    Group,
    Icon,
    Label,
    Line,
    Path,
    Rect,
    Shape,
    Token,
)
from k8sedu.stage.scenes.theme import Theme, colour, readable_on
from k8sedu.stage.scenes.zoom import LEFT_OF_ANCHOR, Zoom

type Kind = Literal["circle", "rect", "line", "arc", "path", "icon", "text"]

ICON_BOX = 16
ICON_STROKE = 1.8
"""The width of an icon's lines, in a box of `ICON_BOX`."""
HALO = 4
USUAL_DASHES: tuple[tuple[float, ...], ...] = ((4, 3), (7, 5))
"""The dash and the gap of a thin line, and of a thick one."""
BASELINE = 0.35
"""How far the baseline is below the middle of a line of text, as a share of the font size."""
ANCHOR_SHARE = LEFT_OF_ANCHOR


class Pen(NamedTuple):
    """The settings for drawing: time, language and theme."""

    time_us: float
    theme: Theme
    language: str | None

    def at(self, value: Number) -> float:
        """Return a number at the pen's time."""
        return number_at(value, self.time_us)

    def resolve_text(self, value: Text | None) -> str:
        """Return a string at the pen's time, in its language."""
        return text_at(value or "", self.time_us, self.language)

    def number(self, value: Number) -> str:
        """Return a number at the pen's time, as text."""
        return format_svg_number(self.at(value))

    def text(self, value: Text | None) -> str:
        """Return a string at the pen's time, escaped for SVG."""
        return escape(self.resolve_text(value))

    def colour(self, role: str | None) -> str:
        """Return the color of a role in the pen's theme."""
        return colour(role, self.theme)


class Run(NamedTuple):
    """A part of a line of text with one font."""

    text: str
    weight: int = 400
    is_italic: bool = False
    is_code: bool = False

    @property
    def is_bold(self) -> bool:
        """Whether a font with only two weights shows this part in bold."""
        return self.weight >= 600


class Style(NamedTuple):
    """The properties of a mark that do not move.

    Attributes:
        fill, stroke: `#RRGGBB` or "none". The stroke of a text is its halo.
        width: the width of the stroke in px.
        dashes: the lengths of dashes and gaps in px; empty for a solid line.
        size: the font size, the size of an icon, the corner radius of a rectangle, or the scale
            of an enlarged path.
        d: the outline of a path or an icon.
        runs, anchor: the parts of a text, and the end of the text that is at x.
        arrow: whether a line ends with an arrowhead.
        tooltip: what a text shows under the pointer, such as the full form of a short name.
    """

    fill: str = "none"
    stroke: str = "none"
    width: float = 0
    dashes: tuple[float, ...] = ()
    size: float = 0
    d: str = ""
    runs: tuple[Run, ...] = ()
    anchor: Anchor = "start"
    arrow: bool = False
    tooltip: str = ""


class Mark(NamedTuple):
    """One thing to draw, in px, with y pointing down.

    | kind | x, y | numbers |
    |---|---|---|
    | circle | center | r |
    | rect | upper left corner | w, h |
    | line | origin | x1, y1, x2, y2, relative to the origin |
    | arc | center | r, sweep |
    | path | origin of `style.d` | |
    | icon | center | |
    | text | anchor on the baseline | |
    """

    id: str
    kind: Kind
    x: float
    y: float
    numbers: tuple[float, ...]
    style: Style
    opacity: float = 1.0

    @property
    def text(self) -> str:
        """The whole text of the mark; empty unless its kind is "text"."""
        return "".join(run.text for run in self.style.runs)

    def shift_by(self, dx: float, dy: float, opacity: float = 1.0) -> Mark:
        """Return the mark shifted, and with its opacity multiplied."""
        name, kind, x, y, numbers, style, mark_opacity = self
        return Mark(
            id=name,
            kind=kind,
            x=dx + x,
            y=dy + y,
            numbers=numbers,
            style=style,
            opacity=opacity * mark_opacity,
        )

    def enlarge(self, zoom: Zoom) -> Mark:
        """Return the mark with its place and all its lengths zoomed."""
        scale = zoom.scale
        numbers = tuple(scale * number for number in self.numbers)
        if self.kind == "arc":
            radius, sweep = self.numbers
            numbers = scale * radius, sweep  # the sweep is an angle, so it is not scaled
        # The size of a path is its scale, and 0 means that it has not been scaled.
        size = (self.style.size or 1) if self.kind == "path" else self.style.size
        dashes = tuple(max(1, round(scale * length)) for length in self.style.dashes)
        style = self.style._replace(
            size=scale * size, width=scale * self.style.width, dashes=dashes
        )
        x = zoom.x + scale * self.x
        return self._replace(x=x, y=zoom.y + scale * self.y, numbers=numbers, style=style)


class Outline(NamedTuple):
    """A path in SVG syntax. Its point p is drawn at (x, y) + scale × (p + shift)."""

    d: str
    scale: float = 1
    shift: float = 0


def flatten_to_marks(
    shapes: tuple[Shape, ...],
    pen: Pen,
    origin: tuple[float, float] = (0, 0),
    *,
    opacity: float = 1.0,
    without: Container[str] = (),
) -> Iterator[Mark]:
    """Yield the visible marks of shapes, the lowest first.

    `origin` and `opacity` apply to all shapes together. `without` has the ids of shapes and marks
    to leave out.

    >>> node = Group("n1", 100, 50, (Circle("n1/body", 0, 0, 30, fill="term-1"),))
    >>> (mark,) = flatten_to_marks((node,), Pen(0, "light", "en"))
    >>> mark.id, mark.x, mark.y, mark.numbers, mark.style.fill
    ('n1/body', 100, 50, (30,), '#0072B2')
    """
    for shape in sort_by_layer(shapes):
        total_opacity = opacity * pen.at(shape.opacity)
        if total_opacity == 0 or shape.id in without:
            continue
        if isinstance(shape, Group | Token):
            position = origin[0] + pen.at(shape.x), origin[1] + pen.at(shape.y)
            if isinstance(shape, Group):
                yield from flatten_to_marks(
                    shape.shapes, pen, position, opacity=total_opacity, without=without
                )
            else:
                parts = (part for part in token_parts(shape, pen) if part.id not in without)
                yield from (part.shift_by(*position, total_opacity) for part in parts)
        else:
            yield mark_of(shape, pen).shift_by(*origin, opacity)


def sort_by_layer(shapes: tuple[Shape, ...]) -> list[Shape]:
    """Return shapes in the order in which they are drawn."""
    return sorted(shapes, key=lambda shape: shape.layer)


def mark_of(shape: Shape, pen: Pen) -> Mark:
    """Return the mark of a shape that is neither a group nor a token."""
    resolve = pen.at
    name = shape.id
    opacity = resolve(shape.opacity)
    if isinstance(shape, Label):
        return _make_label_mark(shape, pen)
    if isinstance(shape, Icon):
        style = _icon_style(shape.name, shape.size, pen.colour(shape.fill))
        return Mark(
            id=name,
            kind="icon",
            x=resolve(shape.x),
            y=resolve(shape.y),
            numbers=(),
            style=style,
            opacity=opacity,
        )
    style = _style_of(shape, pen)
    if isinstance(shape, Line):
        ends = resolve(shape.x1), resolve(shape.y1), resolve(shape.x2), resolve(shape.y2)
        return Mark(
            id=name,
            kind="line",
            x=0,
            y=0,
            numbers=ends,
            style=style._replace(arrow=shape.arrow),
            opacity=opacity,
        )
    assert isinstance(shape, Circle | Rect | Arc | Path), shape
    x = resolve(shape.x)
    y = resolve(shape.y)
    if isinstance(shape, Circle):
        return Mark(
            id=name,
            kind="circle",
            x=x,
            y=y,
            numbers=(resolve(shape.r),),
            style=style,
            opacity=opacity,
        )
    if isinstance(shape, Rect):
        sides = resolve(shape.w), resolve(shape.h)
        return Mark(
            id=name,
            kind="rect",
            x=x,
            y=y,
            numbers=sides,
            style=style._replace(size=shape.r),
            opacity=opacity,
        )
    if isinstance(shape, Arc):
        return Mark(
            id=name,
            kind="arc",
            x=x,
            y=y,
            numbers=(resolve(shape.r), resolve(shape.sweep)),
            style=style,
            opacity=opacity,
        )
    return Mark(
        id=name, kind="path", x=x, y=y, numbers=(), style=style._replace(d=shape.d), opacity=opacity
    )


def make_runs(caption: str) -> tuple[Run, ...]:
    """Return the parts of a caption's line, each with its font."""
    return tuple(
        Run(span.text, 600 if span.is_bold else 400, span.is_italic, span.is_code)
        for span in split_spans(caption)
    )


def text_mark(
    name: str,
    at: tuple[float, float],
    text: str | tuple[Run, ...],
    fill: str,
    *,
    size: float = 13,
    anchor: Anchor = "start",
) -> Mark:
    """Return a line of text whose baseline goes through `at`."""
    runs = (Run(text),) if isinstance(text, str) else text
    return Mark(name, "text", *at, (), Style(fill, size=size, runs=runs, anchor=anchor))


def outline_of(mark: Mark) -> Outline:
    """Return the outline of any mark but a text. It is empty if the mark has no extent.

    >>> outline_of(Mark("link", "line", 0, 0, (1, 2, 3, 4), Style()))
    Outline(d='M1,2L3,4', scale=1, shift=0)
    """
    numbers = mark.numbers
    style = mark.style
    match mark.kind:
        case "circle":
            return Outline(arc_path(numbers[0], 1) + "Z" if numbers[0] > 0 else "")
        case "arc":
            return Outline(arc_path(*numbers))
        case "rect":
            return Outline(rectangle_path(numbers[0], numbers[1], style.size))
        case "line":
            x1, y1, x2, y2 = numbers
            head = arrow_head(x1, y1, x2, y2) if style.arrow else ""
            return Outline(f"M{x1},{y1}L{x2},{y2}{head}")
        case "icon":
            return Outline(style.d, style.size / ICON_BOX, -ICON_BOX / 2)
    return Outline(style.d, style.size or 1)


def _style_of(shape: Shape, pen: Pen) -> Style:
    dashes: tuple[float, ...] = ()
    if isinstance(shape.dashed, str):
        dashes = tuple(map(float, shape.dashed.split()))
    elif shape.dashed:
        dashes = USUAL_DASHES[shape.width > 2]
    return Style(pen.colour(shape.fill), pen.colour(shape.stroke), shape.width, dashes)


def _make_label_mark(label: Label, pen: Pen) -> Mark:
    run = Run(pen.resolve_text(label.text), label.weight)
    tooltip = pen.resolve_text(label.label) if label.label else ""
    style = Style(
        pen.colour(label.fill),
        pen.colour(label.halo),
        HALO,
        size=label.size,
        runs=(run,),
        anchor=label.anchor,
        tooltip=tooltip,
    )
    y = pen.at(label.y) + BASELINE * label.size
    return Mark(
        label.id,
        kind="text",
        x=pen.at(label.x),
        y=y,
        numbers=(),
        style=style,
        opacity=pen.at(label.opacity),
    )


def _icon_style(name: str, size: float, ink: str) -> Style:
    d, is_stroked = outline(name)
    if is_stroked:
        return Style(stroke=ink, width=ICON_STROKE * size / ICON_BOX, size=size, d=d)
    return Style(ink, size=size, d=d)


def token_parts(token: Token, pen: Pen) -> Iterator[Mark]:
    """Yield the tail, the dot and the sign of a token, relative to its center and opacity."""
    if ends := _find_tail_ends(token, pen):
        style = Style(stroke=pen.colour(token.stroke or token.fill), width=3)
        yield Mark(
            id=f"{token.id}/tail", kind="line", x=0, y=0, numbers=ends, style=style, opacity=0.45
        )
    yield Mark(token.id, kind="circle", x=0, y=0, numbers=(token.r,), style=_style_of(token, pen))
    ink = _choose_sign_color(token, pen)
    size = 1.2 * token.r
    if token.icon:
        yield Mark(
            id=f"{token.id}/icon",
            kind="icon",
            x=0,
            y=0,
            numbers=(),
            style=_icon_style(token.icon, size, ink),
        )
    else:
        baseline = (0, 0.42 * token.r)
        runs = (Run(token.text, 700),)
        yield text_mark(f"{token.id}/text", baseline, runs, ink, size=size, anchor="middle")


def _choose_sign_color(token: Token, pen: Pen) -> str:
    if token.text_fill:
        return pen.colour(token.text_fill)
    fill = pen.colour(token.fill)
    is_hollow = fill in {"none", pen.colour("paper"), pen.colour("card")}
    return pen.colour("ink") if is_hollow else readable_on(fill)


def _find_tail_ends(token: Token, pen: Pen) -> tuple[float, ...]:
    """Return the ends of the tail behind a moving token. The tail is never longer than the distance
    that the token has moved.
    """
    dx, dy = tail_direction(token)
    ramps = [value for value in (token.x, token.y) if isinstance(value, Ramp)]
    distance_moved = math.hypot(*(pen.at(ramp) - ramp.start for ramp in ramps))
    length = min(token.r + token.tail, distance_moved)
    return (dx * token.r, dy * token.r, dx * length, dy * length) if length > token.r else ()


def tail_direction(shape: Token) -> tuple[float, float]:
    """Return the unit vector from a token towards its origin; (0, 0) if it does not move.

    >>> tail_direction(Token("message/1", Ramp(0, 9, start=0, end=50), 20))
    (-1.0, 0.0)
    """
    dx = shape.x.start - shape.x.end if isinstance(shape.x, Ramp) else 0.0
    dy = shape.y.start - shape.y.end if isinstance(shape.y, Ramp) else 0.0
    length = math.hypot(dx, dy) or 1.0
    return dx / length, dy / length

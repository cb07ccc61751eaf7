"""The shapes of a picture: small immutable values with stable ids.

A shape has color roles (`fill="term-3"`), not colors. The theme defines the colors, so the same
picture works for light and dark pages and for print. From step to step, the player moves, recolors
or fades the shape with the same id, so nothing jumps. Every coordinate and the opacity can be a
`Ramp`. The `y` of a label is the vertical center of its letters, so it is easy to center in a box.

Roles for `fill` and `stroke` are those of `k8sedu.stage.scenes.theme`: `paper card line muted ink`,
`blue orange green purple sky vermillion yellow grey`, `term-1`, `term-2`, … (cycling),
`accent good bad`. A color also has the shades `tint:term-3` (pale), `wash:term-3` (paler, for an
area), `text:term-3` (for colored text) and `on:term-3` (for text on it). `None` draws nothing.

Shapes whose ids end with the same `#name` belong together: pointing at one lights them all.

Left out: images, gradients, filters, and text that wraps.
"""

from dataclasses import dataclass, field
from typing import Literal

from k8sedu.language import Words
from k8sedu.stage.scenes.motion import Number, Text

type Detail = tuple[str | Words, Text]
"""One row of the panel: a label and its value. Without a label, the value is a sentence that can
take several lines.
"""

type Anchor = Literal["start", "middle", "end"]


@dataclass(frozen=True, slots=True, kw_only=True)
class Shape:
    """The fields of all shapes.

    Args:
        fill: color role of the inside; `None` for no fill.
        stroke: color role of the outline.
        width: width of the outline in px.
        dashed: whether the outline is dashed, or the lengths of its dashes and gaps in px, such as
            "8 3 2 3".
        layer: higher layers are drawn above lower ones. Within a layer or group, later shapes are
            above earlier ones.
        label: the accessible name, which also appears when the reader points at the shape. It is
            required for shapes with `details` or a `menu`.
        details: rows to show in the panel when the shape is selected. They make the shape clickable
            and reachable with Tab.
        menu: name of a menu of the document; a live laboratory opens it when the shape is clicked.
    """

    id: str = field(kw_only=False)
    fill: str | None = None
    stroke: str | None = None
    width: float = 1.5
    dashed: bool | str = False
    opacity: Number = 1.0
    layer: int = 0
    label: str | Words | None = None
    details: tuple[Detail, ...] = ()
    menu: str | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Circle(Shape):
    """A circle, such as a node or a vote."""

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    r: Number = field(kw_only=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class Rect(Shape):
    """A rectangle, positioned by its upper left corner; `r` is the radius of its corners."""

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    w: Number = field(kw_only=False)
    h: Number = field(kw_only=False)
    r: float = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Line(Shape):
    """A straight line, with a small open arrow head at its end if `arrow` is set."""

    x1: Number = field(kw_only=False)
    y1: Number = field(kw_only=False)
    x2: Number = field(kw_only=False)
    y2: Number = field(kw_only=False)
    stroke: str | None = "line"
    arrow: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Path(Shape):
    """Any outline in SVG path syntax, relative to (x, y). A change of the outline is immediate,
    while a change of the position is animated.
    """

    d: str = field(kw_only=False)
    x: Number = 0
    y: Number = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Arc(Shape):
    """An arc, clockwise from the top; `sweep` 1 is the full circle. With a `Ramp`, it shows a
    timer.
    """

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    r: Number = field(kw_only=False)
    sweep: Number = field(kw_only=False)
    stroke: str | None = "muted"
    width: float = 3.5


@dataclass(frozen=True, slots=True, kw_only=True)
class Label(Shape):
    """A line of text. `y` is the vertical center of its letters; `halo` is the color role of an
    outline that keeps it readable on top of lines.
    """

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    text: Text = field(kw_only=False)
    size: float = 13
    weight: int = 400
    anchor: Anchor = "middle"
    fill: str | None = "ink"
    halo: str | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Icon(Shape):
    """An icon from `k8sedu.stage.scenes.icons`, centered on (x, y). It is not a font character,
    which may be missing on some machines.
    """

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    name: str = field(kw_only=False)
    size: float = 16
    fill: str | None = "ink"


@dataclass(frozen=True, slots=True, kw_only=True)
class Token(Shape):
    """A message: a dot with a letter or an icon, and a short tail while it moves.

    With `x` and `y` as ramps, the tail points back to the origin. A request is filled
    (`fill="term-3"`); a reply is a ring (`fill="paper", stroke="good", icon="plus"`).
    """

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    text: str = ""
    icon: str | None = None
    r: float = 10
    text_fill: str | None = None
    tail: float = 18
    width: float = 2.5


@dataclass(frozen=True, slots=True, kw_only=True)
class Group(Shape):
    """Several shapes that move and fade together, and react to a click as one shape. Their
    coordinates are relative to the group's (x, y).
    """

    x: Number = field(kw_only=False)
    y: Number = field(kw_only=False)
    shapes: tuple[Shape, ...] = field(kw_only=False)

"""Find text that is hard to read from the last row: letters must be large enough, have enough
contrast, and fit into their place.

The functions check a picture as data, shape by shape, in the order in which the renderer draws
them. Left out: text on a `Path`, whose inside is not computed; it counts as written on the shape
below.
"""

from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

from k8sedu.stage import Scene
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.forms import LETTER, PAGE
from k8sedu.stage.scenes.motion import Number, Ramp, number_at, text_at
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Rect, Shape, Token
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme, colour, contrast, mix, readable_on

blend = cache(mix)
"""Every line of every frame blends the same few colors."""

SMALLEST = 0.03
"""The smallest letters, as a share of the picture's height; `LETTER` on a narrow paper."""
FAINTEST = 4.5
"""Minimum contrast between letters and their background, as WCAG 2.1 requires."""
SLACK = 1.06
"""Factor for text widths, because the estimate is usually too large."""


MARGIN = 1.0
"""Distance between letters and the edge of their box."""


class Box(NamedTuple):
    """A rectangle on the paper."""

    left: float
    top: float
    right: float
    bottom: float

    def holds(self, x: float, y: float) -> bool:
        """Return whether a point is inside."""
        return self.left <= x <= self.right and self.top <= y <= self.bottom

    def meets(self, other: Box) -> bool:
        """Return whether two rectangles overlap in more than an edge."""
        wide = min(self.right, other.right) - max(self.left, other.left)
        return wide > 1 and min(self.bottom, other.bottom) - max(self.top, other.top) > 1

    def moved(self, x: float, y: float) -> Box:
        """Return the rectangle at another place."""
        return Box(self.left + x, self.top + y, self.right + x, self.bottom + y)


class Eye(NamedTuple):
    """The conditions under which a picture is checked: time, theme and language."""

    time_us: int
    theme: Theme
    language: str


class Letters(NamedTuple):
    """A line of text in a picture, and its position."""

    shape: Label | Token
    text: str
    size: float
    box: Box
    free: bool
    """The text moves or has an outline, so it may overlap other shapes."""

    @property
    def middle(self) -> tuple[float, float]:
        """The point of the line whose background is checked."""
        return (self.box.left + self.box.right) / 2, (self.box.top + self.box.bottom) / 2


class Painted(NamedTuple):
    """A shape with its opacity, and the area of its group that it colours."""

    shape: Shape
    share: float
    box: Box | None = None


class Seen(NamedTuple):
    """The colours at a point: the background, the box that it belongs to, and the letters on it."""

    ground: str
    room: Box
    ink: str = ""


def unreadable(document: Document) -> list[str]:
    """Return everything in a film that is hard to read, each fault once.

    Two checks of each scene cover both languages and both themes: space depends only on the text,
    and contrast only on the theme.
    """
    found: dict[str, None] = {}
    for frame in document.frames:
        for eye in (Eye(frame.time_us, "light", "en"), Eye(frame.time_us, "dark", "zh")):
            found |= dict.fromkeys(faults(frame.scene, eye))
    return list(found)


def faults(scene: Scene, eye: Eye) -> Iterator[str]:
    """Return a sentence for each text in a picture that is hard to read."""
    papers = [
        (scene.shapes, "paper", scene.width, scene.height),
        (scene.card, "card", scene.card_width, scene.height),
    ]
    for shapes, role, width, height in papers:
        paper = Seen(colour(role, eye.theme), Box(0, 0, width, height))
        lines, known = list(letters(shapes, eye)), dict[int, list[Painted]]()
        for line in lines:
            yield from _faults_of(line, _look(shapes, paper, line, eye, known), paper.room)
        yield from _collisions([line for line in lines if not line.free])


def letters(
    shapes: tuple[Shape, ...], eye: Eye, x: float = 0, y: float = 0, *, free: bool = False
) -> Iterator[Letters]:
    """Yield every visible line of text in these shapes."""
    for shape in shapes:
        if _settled(shape.opacity, eye) == 0:
            continue
        moves = free or any(isinstance(getattr(shape, name, 0), Ramp) for name in "xy")
        if isinstance(shape, Group):
            yield from letters(
                shape.shapes,
                eye,
                x + number_at(shape.x, eye.time_us),
                y + number_at(shape.y, eye.time_us),
                free=moves,
            )
        elif isinstance(shape, Label | Token):
            line = _line(shape, eye, x, y)
            if line.text.strip():
                yield line._replace(free=moves or line.free)


def _line(shape: Label | Token, eye: Eye, x: float, y: float) -> Letters:
    text = text_at(shape.text, eye.time_us, eye.language)
    size = shape.size if isinstance(shape, Label) else 1.2 * shape.r
    anchor = shape.anchor if isinstance(shape, Label) else "middle"
    wide = text_width(text, size) / SLACK
    left = (
        x + number_at(shape.x, eye.time_us) - wide * {"start": 0, "middle": 0.5, "end": 1}[anchor]
    )
    middle = y + number_at(shape.y, eye.time_us)
    box = Box(left, middle - 0.4 * size, left + wide, middle + 0.4 * size)
    return Letters(shape, text, size, box, free=isinstance(shape, Token) or shape.halo is not None)


def _painted(shapes: tuple[Shape, ...], eye: Eye) -> list[Painted]:
    """Return the shapes that matter for the background of letters, in the order of drawing."""
    painted = []
    for shape in sorted(shapes, key=lambda shape: shape.layer):
        if isinstance(shape, Group | Label | Token):
            painted.append(Painted(shape, _settled(shape.opacity, eye)))
        elif shape.fill and isinstance(shape, Rect | Circle) and shape.id != "axis/ahead":
            painted.append(Painted(shape, _settled(shape.opacity, eye), _box(shape, eye)))
    return painted


def _look(
    shapes: tuple[Shape, ...],
    seen: Seen,
    line: Letters,
    eye: Eye,
    known: dict[int, list[Painted]],
    *,
    at: tuple[float, float] = (0, 0),
) -> Seen:
    """Return the colours in the middle of a line of text, after drawing the shapes in order up to
    this line. `known` has the shapes that earlier lines of this picture have looked at.
    """
    if id(shapes) not in known:
        known[id(shapes)] = _painted(shapes, eye)
    x, y = line.middle[0] - at[0], line.middle[1] - at[1]
    for shape, share, box in known[id(shapes)]:
        if shape is line.shape:
            ink, rim = _paint(line.shape, eye.theme)
            ground = blend(rim, seen.ground, share) if rim else seen.ground
            return Seen(ground, seen.room, blend(ink or readable_on(ground), seen.ground, share))
        if isinstance(shape, Group):
            inner = _look(
                shape.shapes,
                seen,
                line,
                eye,
                known,
                at=(
                    at[0] + number_at(shape.x, eye.time_us),
                    at[1] + number_at(shape.y, eye.time_us),
                ),
            )
            ink = blend(inner.ink, seen.ground, share) if inner.ink else ""
            seen = Seen(blend(inner.ground, seen.ground, share), inner.room, ink)
            if ink:
                return seen
        elif box is not None and box.holds(x, y):
            ground = blend(colour(shape.fill, eye.theme), seen.ground, share)
            seen = Seen(ground, box.moved(*at))
    return seen


def _paint(shape: Label | Token, theme: Theme) -> tuple[str, str]:
    """Return the colour of the letters, and that of their own background if they have one."""
    if isinstance(shape, Label):
        return colour(shape.fill, theme), colour(shape.halo, theme) if shape.halo else ""
    ground = colour(shape.fill or "paper", theme)
    plain = shape.fill in {None, "paper", "card"}
    return (
        colour(shape.text_fill or "ink", theme) if shape.text_fill or plain else readable_on(ground)
    ), ground


def _box(shape: Rect | Circle, eye: Eye) -> Box:
    left, top = number_at(shape.x, eye.time_us), number_at(shape.y, eye.time_us)
    if isinstance(shape, Circle):
        r = number_at(shape.r, eye.time_us)
        return Box(left - r, top - r, left + r, top + r)
    return Box(
        left, top, left + number_at(shape.w, eye.time_us), top + number_at(shape.h, eye.time_us)
    )


def _settled(value: Number, eye: Eye) -> float:
    """Return the opacity. While it changes slowly, the higher value counts: text that fades out was
    readable before.
    """
    if isinstance(value, Ramp) and value.start_us < value.end_us:
        return max(value.start, value.end)
    return number_at(value, eye.time_us)


def _faults_of(line: Letters, seen: Seen, paper: Box) -> Iterator[str]:
    name, box, room = f"{line.shape.id} {line.text!r}", line.box, seen.room
    least = (
        min(SMALLEST * paper.bottom, LETTER)
        if paper.right <= PAGE.width
        else SMALLEST * paper.bottom
    )
    if line.size < least:
        yield (
            f"{name}: letters of {line.size:g} in a picture {paper.bottom:g} high, expected"
            f" {least:.1f}"
        )
    if contrast(seen.ink, seen.ground) < FAINTEST:
        yield f"{name}: a contrast of {contrast(seen.ink, seen.ground):.1f}, expected {FAINTEST}"
    if not (
        paper.left <= box.left
        and box.right <= paper.right
        and paper.top <= box.top
        and box.bottom <= paper.bottom
    ):
        yield f"{name}: runs out of the picture"
    elif (
        room != paper
        and not line.free
        and not (room.left + MARGIN <= box.left and box.right <= room.right - MARGIN)
    ):
        yield f"{name}: {box.right - box.left:.0f} wide in a box of {room.right - room.left:.0f}"


def _collisions(lines: list[Letters]) -> Iterator[str]:
    for number, one in enumerate(lines):
        for other in lines[number + 1 :]:
            is_copy = one.text == other.text and one.box == other.box  # until it moves away
            if one.box.meets(other.box) and not is_copy:
                yield f"{one.shape.id} {one.text!r}: lies on {other.shape.id} {other.text!r}"

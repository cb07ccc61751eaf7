"""What all sketches share: their size, their five styles, and how a notebook shows them."""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.rendering.dark_theme import combine_themes_in_html
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, combine_page_and_phone
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, text_width, wrap
from k8sedu.stage.scenes.theme import Theme

WIDTH = 440.0
WIDE = PAGE._replace(width=WIDTH)
NARROW = PHONE._replace(width=316.0)
"""Narrower than a film on a phone, because a sketch stands between the margins of the text."""
NARROW_MARGIN = 6.0
SHORT_NAME = 64.0
"""On a phone, wider names stand above what they name."""
FONT_SIZE = 14
LINE_HEIGHT = 18.0
type LookName = Literal["plain", "key", "good", "bad", "faint"]


class SketchError(K8sEduError, ValueError):
    """Raised for values that a sketch cannot show."""


class Look(NamedTuple):
    """How a thing is drawn. Each look differs from the others in more than its color."""

    stroke: str
    fill: str
    ink: str
    icon: str = ""
    weight: int = 400
    is_dashed: bool = False

    def width(self, text: str) -> float:
        """Return the room that a line of text needs."""
        return text_width(text, FONT_SIZE) * (BOLD if self.weight > 400 else 1)

    def lines(self, text: str, width: float) -> list[str]:
        """Split a text into lines of at most this width."""
        return wrap(text, width / (BOLD if self.weight > 400 else 1), FONT_SIZE)

    def label(self, name: str, x: float, y: float, text: str) -> Label:
        """Write a line of text that starts at `x`."""
        return body_text(name, x, y, text, size=FONT_SIZE, fill=self.ink, weight=self.weight)


LOOKS: dict[str, Look] = {
    "plain": Look("blue", "tint:blue", "ink"),
    "key": Look("orange", "tint:orange", "ink", weight=700),
    "good": Look("green", "tint:green", "ink", icon="check"),
    "bad": Look("vermillion", "tint:vermillion", "ink", icon="cross"),
    "faint": Look("grey", "paper", "muted", is_dashed=True),
}
PLAIN = LOOKS["plain"]
KEY = LOOKS["key"]
"""The style that highlights the decisive thing."""


def look_of(name: str) -> Look:
    """Return the look of this name.

    Raises:
        SketchError: there is no such look.
    """
    if name not in LOOKS:
        raise SketchError(f"the look {name!r} is unknown, expected one of {', '.join(LOOKS)}")
    return LOOKS[name]


def lines_of(text: str, look: Look, width: float, form: Form) -> list[str]:
    """Split a text into lines. A phone also breaks a word that is too long, at best after a dot, a
    slash or a hyphen.

    >>> lines_of("web.default.svc", PLAIN, 100, NARROW)
    ['web.default.', 'svc']
    """
    if form is WIDE:
        return look.lines(text, width)
    lines = []
    for line in look.lines(text, width):
        lines.append("")
        for part in re.split(r"(?<=[./-])", line):
            pieces = [part] if look.width(part) <= width else list(part)
            for piece in pieces:
                if lines[-1] and look.width(lines[-1] + piece) > width:
                    lines.append("")
                lines[-1] += piece
    return lines


def name_column(names: Iterable[str], widest: float, form: Form) -> float:
    """Return the width of the column of names, or 0 if each name stands above what it names."""
    needed = max(map(KEY.width, names)) + 1
    if form is WIDE:
        return min(needed, widest)
    return needed if needed <= SHORT_NAME else 0.0


def heading_of(name: str, text: str, middle: float, form: Form) -> list[Label]:
    """Write a heading whose first line is centered on y = `middle`. It wraps only on a phone."""
    lines = [text] if form is WIDE else lines_of(text, PLAIN, form.width, form)
    return [
        muted_text(f"{name}/heading/{row}", 0, middle + LINE_HEIGHT * row, line, size=FONT_SIZE)
        for row, line in enumerate(lines)
    ]


def paragraph(name: str, x: float, middle: float, lines: list[str], look: Look) -> list[Label]:
    """Write lines of text that are centered on y = `middle`."""
    first_y = middle - LINE_HEIGHT * (len(lines) - 1) / 2
    return [
        look.label(f"{name}/{row}", x, first_y + LINE_HEIGHT * row, line)
        for row, line in enumerate(lines)
    ]


@dataclass(frozen=True, slots=True, repr=False)
class Sketch:
    """A small still picture."""

    scene: Scene
    phone: Scene
    """The same picture in its form for a phone."""

    @classmethod
    def of(
        cls,
        title: str,
        draw: Callable[[Form], tuple[list[Shape], float]],
        description: Description = (),
    ) -> Sketch:
        """Draw both forms, below a title. `draw` returns the shapes and their height."""
        scenes = []
        for form in (WIDE, NARROW):
            shapes, height = draw(form)
            scenes.append(
                form._replace(height=height).scene(shapes, title=title, description=description)
            )
        return cls(*scenes)

    def svg(self, theme: Theme = "light") -> str:
        """Return the picture as SVG."""
        document = still(self.scene, theme=theme)
        return document[document.index("<svg") :]

    def __repr__(self) -> str:
        """Return the title."""
        return f"Sketch({self.scene.title!r})"

    def _repr_html_(self) -> str:
        light = still(self.phone, theme="light", margin=NARROW_MARGIN)
        dark = still(self.phone, theme="dark", margin=NARROW_MARGIN)
        page = combine_themes_in_html(self.svg("light"), self.svg("dark"))
        return combine_page_and_phone(page, combine_themes_in_html(light, dark))

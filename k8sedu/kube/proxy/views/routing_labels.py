"""Labels and marks that all parts of the picture of a Service share."""

from __future__ import annotations

from typing import Any

from k8sedu.kube.proxy.views.routing import Origin
from k8sedu.language import Words
from k8sedu.stage.box import Box
from k8sedu.stage.forms import LETTER
from k8sedu.stage.shapes import Circle, Icon, Label, Rect, Shape
from k8sedu.stage.text_metrics import BOLD, fit, text_width

ROLES = {"client": "orange", "outside": "purple", "others": "sky"}
"""Origin of a connection → its color. Each origin also has its own shape; see `mark`."""
SIGNS = {
    "ready": ("check", "green"),
    "not ready": ("cross", "vermillion"),
    "starting": ("clock", "grey"),
    "terminating": ("minus", "grey"),
    "dead": ("cross", "vermillion"),
}
"""State of a Pod or an endpoint → its icon and color."""
LONG_LIVED_X = 190.0
"""Where the note on the long-lived connection begins, to the right of the node's name."""


def text(name: str, x: float, y: float, words: str | Words, room: float, **style: Any) -> Label:
    """Return a label that is at most `room` wide. By default, it starts at `x`.

    A name loses its middle, because the Pods of a Deployment differ only at the end.

    >>> text("name", 0, 0, "web-6bd658495d-mgmwk", 100).text
    'web…-mgmwk'
    """
    size = style.get("size", LETTER)
    room /= BOLD if style.get("weight", 400) >= 600 else 1
    fitted = fit(words, room, size) if isinstance(words, Words) else _shortened(words, room, size)
    return Label(name, x, y, fitted, **{"anchor": "start", **style})


def _shortened(name: str, room: float, size: float) -> str:
    short = name
    kept = min(len(name), 64)
    while kept > 1 and text_width(short, size) > room:
        kept -= 1
        short = f"{name[: kept // 3]}…{name[kept // 3 - kept :]}"
    return short


def mark(name: str, x: float, y: float, origin: Origin, *, r: float = 5, **more: Any) -> Shape:
    """Draw a connection: a dot from the client, a diamond from outside, a square from others."""
    role = ROLES[origin]
    if origin == "outside":
        return Icon(name, x, y, "diamond", size=2.8 * r, fill=role, **more)
    if origin == "others":
        return Rect(name, x - r + 0.5, y - r + 0.5, 2 * r - 1, 2 * r - 1, r=1, fill=role, **more)
    return Circle(name, x, y, r, fill=role, stroke="paper" if r > 5 else None, **more)


def halo(box: Box) -> Rect:
    """Draw the orange edge around the part that acts now."""
    return Rect("acting", *box, r=8, stroke="orange", width=3.5, layer=5)

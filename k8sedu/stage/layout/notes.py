"""Place labels on the things that they describe, without overlap, for any run.

A run decides where things are, so a drawing cannot know where a label has room. It offers several
places and several wordings, the best first, and writes the most important labels first. A label
that has no room anywhere is left out; one that must not be goes into the strip of `required_notes`.

Left out: moving a label that has been placed. A later one gives way.
"""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.shapes import Anchor, Label
from k8sedu.stage.scenes.text_metrics import widest

GAP = 3.0
"""The least distance between two labels on one line."""
SHARE_LEFT_OF_ANCHOR = {"start": 0.0, "middle": 0.5, "end": 1.0}
"""The share of a label that is left of its anchor."""


class Spot(NamedTuple):
    """A possible place of a label. `within` is the box that the label must not leave."""

    x: float
    y: float
    anchor: Anchor = "start"
    within: Box | None = None


class Notes:
    """The labels of one area of a picture.

    >>> notes = Notes(Box(0, 0, 200, 100))
    >>> notes.write("crash", ["crash"], [Spot(10, 20)]).x
    10
    >>> notes.write("timer", ["timer runs out"], [Spot(30, 20), Spot(30, 40)]).y
    40
    >>> notes.write("vote", ["voted for n2", "n2"], [Spot(170, 20)]).text
    'n2'
    """

    def __init__(self, area: Box) -> None:
        """Begin with an empty area."""
        self.area = area
        self.labels: list[Label] = []
        self._occupied: list[Box] = []

    def keep_clear(self, box: Box) -> None:
        """Keep later labels away from a box, such as that of an icon."""
        self._occupied.append(box)

    def write(
        self, name: str, wordings: Sequence[str | Words], spots: Iterable[Spot], **style: Any
    ) -> Label | None:
        """Add the first wording that has room at one of the spots, in both languages. `style` has
        fields of `Label`. Return the label, or None if nothing has room.
        """
        candidates = tuple(spots)
        size = style.get("size", LETTER)
        for text in wordings:
            width = widest(text, size, weight=style.get("weight", 400))
            for spot in candidates:
                box = Box(
                    spot.x - width * SHARE_LEFT_OF_ANCHOR[spot.anchor],
                    spot.y - size / 2,
                    width,
                    size,
                )
                if self.is_free(box) and (spot.within is None or _contains_box(spot.within, box)):
                    self._occupied.append(box)
                    label = Label(name, spot.x, spot.y, text, anchor=spot.anchor, **style)
                    self.labels.append(label)
                    return label
        return None

    def is_free(self, box: Box) -> bool:
        """Return whether a box is inside the area and touches nothing that has been placed."""
        return _contains_box(self.area, box) and not any(
            _boxes_overlap(box, other) for other in self._occupied
        )


def _contains_box(outer: Box, inner: Box) -> bool:
    fits_horizontally = outer.x <= inner.x and inner.x + inner.w <= outer.x + outer.w
    return fits_horizontally and outer.y <= inner.y and inner.y + inner.h <= outer.y + outer.h


def _boxes_overlap(box: Box, other: Box) -> bool:
    overlaps_in_x = box.x < other.x + other.w + GAP and other.x < box.x + box.w + GAP
    return overlaps_in_x and box.y < other.y + other.h and other.y < box.y + box.h

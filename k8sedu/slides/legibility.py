"""Name the slides on which the labels of an animation are too small for a lecture hall.

Left out: charts and other images, whose letters a deck cannot measure.
"""

from collections.abc import Iterable
from typing import NamedTuple

SMALLEST_PT = 14
PT_PER_PX = 0.75
"""A slide of 1280 × 720 px is 13.33 × 7.5 inches, in a PDF and in PowerPoint."""


class SmallestLabel(NamedTuple):
    """The smallest label in all steps of a slide."""

    slide: int
    title: str
    size_px: float

    @property
    def size_pt(self) -> float:
        """The font size as PowerPoint shows it."""
        return round(self.size_px * PT_PER_PX, 1)


def name_small_labels(labels: Iterable[SmallestLabel], where: str) -> list[str]:
    """Return one remark on all slides with small labels, or none.

    >>> name_small_labels([SmallestLabel(2, "Votes", 16)], "a.pptx")[0].partition(";")[0]
    "labels below 14 pt in a.pptx: slide 2 'Votes' (12 pt)"
    """
    slides = [
        f"slide {label.slide} {label.title!r} ({label.size_pt:g} pt)"
        for label in labels
        if label.size_pt < SMALLEST_PT
    ]
    if not slides:
        return []
    advice = "show fewer parts, or give the animation more room"
    return [f"labels below {SMALLEST_PT} pt in {where}: {', '.join(slides)}; {advice}"]

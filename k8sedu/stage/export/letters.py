"""The fonts of exported pictures, and text as outlines.

A letter that no installed font has would stay a box on every machine, so the export is refused.
"""

import unicodedata
from functools import lru_cache
from typing import Literal, NamedTuple

import numpy as np
from matplotlib.font_manager import FontProperties
from matplotlib.path import Path
from matplotlib.textpath import text_to_path

from k8sedu.stage.export.options import ExportError
from k8sedu.stage.rendering.fonts import LATIN, LATIN_CODE, add_fallback_fonts, explain_missing
from k8sedu.stage.rendering.marks import Run

EM = 100
"""The font size of the outlines."""


class Letters(NamedTuple):
    """A text at the font size `EM`, with y pointing up."""

    outline: Path
    advance: float
    """Where the next text starts."""


def font_of(run: Run, size: float) -> FontProperties:
    """Return the font for a part of a text.

    Raises:
        ExportError: no installed font has one of its letters.
    """
    font = _find_font(run).copy()
    font.set_size(size)
    return font


@lru_cache(maxsize=4096)
def _find_font(run: Run) -> FontProperties:
    weight = "bold" if run.is_bold else "normal"
    style: Literal["oblique", "normal"] = "oblique" if run.is_italic else "normal"
    family = LATIN_CODE if run.is_code else LATIN
    latin = FontProperties(family=[family], style=style, weight=weight, size=EM)
    font, missing = add_fallback_fonts(latin, run.text)
    if missing:
        raise ExportError(explain_missing(missing))
    return font


@lru_cache(maxsize=4096)
def letters_of(run: Run) -> Letters:
    """Return the outline of a part of a text.

    >>> letters_of(Run("n1 ")).advance > letters_of(Run("n1")).advance
    True
    """
    font = font_of(run, EM)
    text = "".join(max(letter, " ") for letter in run.text)  # control characters become spaces
    directions = (
        direction
        for direction in map(unicodedata.bidirectional, text)
        if direction in ("L", "R", "AL")
    )
    if next(directions, "L") != "L":
        # The line must run from left to right, or the bar would come before Arabic or Hebrew.
        text = f"\N{LRM}\N{RLE}{text}\N{PDF}"
    # An outline does not include spaces at its end, so a bar after it marks the end.
    points, codes = text_to_path.get_text_path(font, text + "|", ismath=False)
    bar, _ = text_to_path.get_text_path(font, "|", ismath=False)
    count = len(points) - len(bar)
    outline = Path(np.array(points)[:count], np.array(codes)[:count])
    return Letters(outline, float(points[count][0] - bar[0][0]))


def width_of(runs: tuple[Run, ...], size: float) -> float:
    """Return the width of a line of text in px."""
    return sum(letters_of(run).advance for run in runs) * size / EM

"""Building blocks for the figure that shows the givens of a problem: text, boxes and the scene.

Exams are printed in grayscale, so a box has a dark outline, and its tint carries no information.
"""

from collections.abc import Iterable, Sequence

from k8sedu.quiz.model import FIGURE_WIDTH, Text
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Rect, Shape

LINE = 17
"""The distance between two lines of text in px."""


def figure_of(shapes: Iterable[Shape], height: float) -> Scene:
    """Return a scene with these shapes, in the width that all figures have."""
    return Scene(shapes=tuple(shapes), width=FIGURE_WIDTH, height=height, card_width=0)


def heading(name: str, x: float, middle: float, lines: Sequence[Text]) -> list[Shape]:
    """Return lines of text that start at `x` and are centered on a height. The first is bold."""
    top = middle - LINE * (len(lines) - 1) / 2
    return [
        body_text(f"{name}/{row}", x, top + LINE * row, line, weight=400 if row else 700)
        for row, line in enumerate(lines)
    ]


def box(
    name: str, x: float, y: float, width: float, lines: Sequence[Text], *, is_dashed: bool = False
) -> list[Shape]:
    """Return a box with centered lines of text, from its upper left corner. The first is bold."""
    fill = "paper" if is_dashed else "wash:blue"
    height = LINE * len(lines) + 8
    middle = x + width / 2
    top = y + 4 + LINE / 2
    outline = Rect(
        name, x, y, width, height, r=4, fill=fill, stroke="muted", width=1, dashed=is_dashed
    )
    labels = [
        Label(f"{name}/{row}", middle, top + LINE * row, line, weight=400 if row else 700)
        for row, line in enumerate(lines)
    ]
    return [outline, *labels]

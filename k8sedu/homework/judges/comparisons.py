"""`comparison`: draw a student's result beside the correct one."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.homework.assignment.stills import Still, as_html
from k8sedu.homework.judges.pictures import Picture
from k8sedu.language import Words

if TYPE_CHECKING:
    from k8sedu.stage.scenes.scene import Scene

TITLE = Words("Where your result differs", "你的结果哪里不同")
YOURS = Words("Your result", "你的结果")
CORRECT = Words("The correct result", "正确的结果")
TEXT_MAX = 40
FONT_SIZE = 14
ROW_HEIGHT = 34
BOX_HEIGHT = 28
PADDING = 10
GAP = 8


class Outcome(NamedTuple):
    """One row of a `comparison`. The first three fields are `Words`, or any values to print."""

    label: Any
    yours: Any
    correct: Any
    is_right: bool | None = None
    """Whether the student's result meets a goal such as "at least 4". By default, it must equal
    the correct one.
    """


class _Row(NamedTuple):
    label: str
    yours: str
    correct: str
    color: str


def comparison(outcomes: Iterable[Outcome], picture: Any = None) -> Still:
    """Return a picture of a student's result beside the correct one, for the `draw` of a check.

    Students see it as soon as a visible check fails. For a script or a process, compare with the
    goals of the question, because a correct run would give the solution away.

    >>> comparison([Outcome("leaders", 1, 2), Outcome("term", 5, "at least 4", is_right=True)])
    leaders: ✗ 1 | 2
    term: ✓ 5 | at least 4

    Args:
        outcomes: a row for each part of the result, such as a server or a key.
        picture: what to show below the rows, such as the run; anything that `picture` accepts.
    """
    rows = [_mark_outcome(outcome) for outcome in outcomes]
    html = f"<div>{Picture(_draw_rows(rows), TITLE).html()}</div>"
    if picture is not None:
        html += as_html(picture)
    return Still(html, "\n".join(f"{row.label}: {row.yours} | {row.correct}" for row in rows))


def _mark_outcome(outcome: Outcome) -> _Row:
    is_right = outcome.yours == outcome.correct if outcome.is_right is None else outcome.is_right
    label, yours, correct = map(_format_value, (outcome.label, outcome.yours, outcome.correct))
    if is_right:
        return _Row(label, f"✓ {yours}", correct, "green")
    return _Row(label, f"✗ {yours}", correct, "vermillion")


def _format_value(value: Any) -> str:
    text = value.in_() if isinstance(value, Words) else str(value)
    return text if len(text) <= TEXT_MAX else f"{text[:TEXT_MAX]}…"


def _draw_rows(rows: Sequence[_Row]) -> Scene:
    # These are slow to load, and grading draws nothing.
    from k8sedu.stage.layout.text_styles import bold_right
    from k8sedu.stage.scenes.descriptions import Fact, StateRow
    from k8sedu.stage.scenes.scene import Scene
    from k8sedu.stage.scenes.shapes import Label, Rect
    from k8sedu.stage.scenes.text_metrics import widest

    def describe_row(row: _Row) -> StateRow:
        yours = Fact(f"{YOURS.in_()}: {row.yours}")
        correct = Fact(f"{CORRECT.in_()}: {row.correct}")
        return StateRow(row.label, (yours, correct))

    x = max((widest(row.label, FONT_SIZE) for row in rows), default=0) + 3 * PADDING
    heading_y = ROW_HEIGHT / 2
    row_ys = [heading_y + ROW_HEIGHT * number for number in range(1, len(rows) + 1)]
    shapes: list[Label | Rect] = [
        bold_right(f"label/{y}", x - GAP, y, row.label, size=FONT_SIZE)
        for y, row in zip(row_ys, rows, strict=True)
    ]
    columns = {
        YOURS.in_(): [(row.yours, row.color) for row in rows],
        CORRECT.in_(): [(row.correct, "grey") for row in rows],
    }
    for heading, boxes in columns.items():
        texts = [heading, *(text for text, _ in boxes)]
        width = max(widest(text, FONT_SIZE) for text in texts) + 2 * PADDING
        shapes.append(Label(heading, x + width / 2, heading_y, heading, size=FONT_SIZE))
        for y, (text, color) in zip(row_ys, boxes, strict=True):
            name = f"{heading}/{y}"
            top = y - BOX_HEIGHT / 2
            shapes.append(Rect(name, x, top, width, BOX_HEIGHT, fill=f"tint:{color}", stroke=color))
            shapes.append(Label(f"{name}/text", x + width / 2, y, text, size=FONT_SIZE))
        x += width + GAP
    description = tuple(map(describe_row, rows))
    height = ROW_HEIGHT * (len(rows) + 1)
    return Scene(shapes=tuple(shapes), width=x, height=height, description=description)

"""The positions of the parts of a decision in each form, and which machines get a row.

A *form* is a page, a slide or a phone. From left to right, a row has the machine's name, its
attributes, a bar per resource, and its score. The verdict is below the bars or beside them. The
*pitch* is the height of a row, and the *key* is the legend below the rows.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.scenes.forms import LETTER, Form
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width
from k8sedu.workload.views.decision.board import (
    MAX_ROWS,
    Attribute,
    Board,
    Hidden,
    Key,
    Row,
    limit_names,
)

PHONE_HEIGHT = 580.0
GAP = 14.0
"""The distance between two bars. A request that does not fit may stick out into it."""
HIDDEN_LINE_HEIGHT = 20.0
"""The height of the line that counts the machines without a row."""
MAX_TALL_ROWS = 7
"""The maximum number of rows that leaves room for a verdict below their bars."""

MIN_PITCH = 42
MIN_PITCH_BESIDE = 23
TWO_LINE_PITCH = 30
"""The minimum height of a row whose verdict may take two lines."""
MAX_PITCH = 140.0
SLIDE_MAX_PITCH = 200.0
NARROW_MAX_PITCH = 130.0
SLIDE_LETTER = 15.0
VERDICT_HEIGHT = 19
TOTAL_WIDTH = 52
"""The width of the score column when it shows only totals."""
KEY_LINE = 17
ATTRIBUTE_GAP = 7
MIN_ATTRIBUTE_WIDTH = 40
ATTRIBUTES_SHARE = 0.4
"""The largest share of the bars' room that the attributes may take."""
FIRST_BAR_SHARE = 2.4
"""The width of the first bar, as a multiple of each other bar's width."""
_NAME_TO_BARS = 10
_MIN_NAME_WIDTH = 36


class Area(NamedTuple):
    """The part of a form that the rows fill. The bars end at x = `bars`, or at `narrow` if verdicts
    are beside them; scores begin at `scores`. `most` is the maximum number of rows.
    """

    left: float
    right: float
    top: float
    bottom: float
    bars: float
    narrow: float
    scores: float
    most: int


AREAS = {
    "page": Area(
        left=194, right=732, top=80, bottom=378, bars=596, narrow=440, scores=616, most=MAX_ROWS
    ),
    "slide": Area(
        left=8, right=684, top=52, bottom=276, bars=400, narrow=400, scores=626, most=MAX_TALL_ROWS
    ),
    "phone": Area(
        left=6, right=350, top=152, bottom=474, bars=284, narrow=284, scores=298, most=MAX_TALL_ROWS
    ),
}


class Bar(NamedTuple):
    """The column of one resource; `scale` is in pixels per unit."""

    resource: str
    x: float
    w: float
    scale: float


class AttributeColumn(NamedTuple):
    """The column of one attribute, with the labels of its values."""

    name: str
    heading: str
    x: float
    w: float
    labels: Labels
    place: int
    """The number of the attribute among those of the board."""


class Layout(NamedTuple):
    """The measures that all rows of a picture share."""

    area: Area
    bars: tuple[Bar, ...]
    pitch: float
    bar_h: float
    size: float
    is_beside: bool
    """Whether a verdict is drawn beside the bars and not below them."""
    has_terms: bool
    """Whether a score has room for its terms, and not only for its total."""
    labels: Labels = NO_LABELS
    attributes: tuple[AttributeColumn, ...] = ()
    key: Key = ()

    @property
    def has_key(self) -> bool:
        """Whether a key explains the marks of the rows."""
        return bool(self.key)

    @property
    def has_bands(self) -> bool:
        """Whether the tasks differ in their bands, which the first line of the key lists."""
        return bool(self.key) and len(self.key[0]) > 1

    @property
    def indent(self) -> float:
        """The x at which a row continues after the machine's name."""
        return self.attributes[0].x if self.attributes else self.bars[0].x

    def top(self, number: int) -> float:
        """Return the upper edge of a row."""
        return self.area.top + number * self.pitch

    @property
    def bar_y(self) -> float:
        """The distance from the upper edge of a row to its bars."""
        below = 0 if self.is_beside else VERDICT_HEIGHT
        return (self.pitch - self.bar_h - below) / 2


def choose_visible_rows(board: Board, form: Form) -> tuple[list[Row], Hidden]:
    """Return the rows that a form has room for, and the count of the other machines."""
    max_rows = AREAS[form.name].most
    if len(board.rows) + board.hidden.machines > max_rows:
        max_rows -= 1  # the count of the other machines needs a line, too
    names = set(
        limit_names([row.name for row in board.rows], (board.chosen, *board.first), max_rows)
    )
    omitted = [row for row in board.rows if row.name not in names]
    signs = [row.verdict.sign for row in omitted if row.verdict]
    machines, feasible, rejected, down, tasks = board.hidden
    machines += len(omitted)
    feasible += signs.count("check")
    # "swap" and "flag" mark machines that have room only after a preemption.
    rejected += signs.count("cross") + signs.count("swap") + signs.count("flag")
    down += sum(row.is_down for row in omitted)
    tasks += sum(len(row.tasks) for row in omitted)
    hidden = Hidden(machines, feasible, rejected, down, tasks)
    return [row for row in board.rows if row.name in names], hidden


def measure_rows(board: Board, rows: Sequence[Row], hidden: Hidden, form: Form) -> float:
    """Return the least height in which these rows and their key are readable."""
    pitch = MIN_PITCH
    if form.name == "slide" or len(rows) > MAX_TALL_ROWS:
        # The verdicts about a task may need two lines.
        pitch = TWO_LINE_PITCH if board.task and len(rows) <= MAX_TALL_ROWS else MIN_PITCH_BESIDE
    return (
        pitch * len(rows)
        + KEY_LINE * len(board.key)
        + (HIDDEN_LINE_HEIGHT if hidden.machines else 0)
    )


def layout_of(
    board: Board, rows: Sequence[Row], hidden: Hidden, form: Form, area: Area | None = None
) -> Layout:
    """Return the measures for these rows, by default in the usual area of the form."""
    area = area or AREAS[form.name]
    area = area._replace(bottom=area.bottom - KEY_LINE * len(board.key))
    is_slide = form.name == "slide"
    is_beside = is_slide or len(rows) > MAX_TALL_ROWS
    room = area.bottom - area.top - (HIDDEN_LINE_HEIGHT if hidden.machines else 0)
    pitch = min(room / max(len(rows), 1), SLIDE_MAX_PITCH if is_slide else MAX_PITCH)
    bar_h = _height_beside_verdict(pitch) if is_beside else _height_above_verdict(pitch)
    size = SLIDE_LETTER if is_slide else LETTER
    left = _find_bars_left_edge(area, rows, size, board.labels)
    if is_beside and not is_slide:
        area = area._replace(scores=area.right - TOTAL_WIDTH)
    right = area.narrow if is_beside else area.bars
    columns = _place_attributes(
        board.attributes, board.tested, left, ATTRIBUTES_SHARE * (right - left)
    )
    bars = _lay_out_bars(board, rows, left + sum(column.w for column in columns), right)
    has_terms = form.name == "page" and not is_beside
    return Layout(
        area,
        bars,
        pitch,
        bar_h,
        size,
        is_beside,
        has_terms,
        board.labels,
        attributes=columns,
        key=board.key,
    )


def layout_in(area: Area, board: Board, rows: Sequence[Row], lines: int) -> Layout:
    """Return the measures for a number of lines in a narrow area. The bars have room for `rows`."""
    area = area._replace(bottom=area.bottom - KEY_LINE * len(board.key))
    room = area.bottom - area.top - (HIDDEN_LINE_HEIGHT if board.hidden.machines else 0)
    pitch = min(room / max(lines, 1), NARROW_MAX_PITCH)
    bars = _lay_out_bars(
        board, rows, _find_bars_left_edge(area, rows, LETTER, board.labels), area.bars
    )
    return Layout(
        area,
        bars,
        pitch,
        bar_h=_height_above_verdict(pitch),
        size=LETTER,
        is_beside=False,
        has_terms=False,
        labels=board.labels,
        key=board.key,
    )


@lru_cache(maxsize=16)
def _place_attributes(
    attributes: tuple[Attribute, ...], tested: tuple[str, ...], x: float, room: float
) -> tuple[AttributeColumn, ...]:
    """Return the columns that have room. A machine's details list all its attributes."""
    names = [attribute.name for attribute in attributes]
    visible = limit_names(names, tested, max(int(room // MIN_ATTRIBUTE_WIDTH), 1))
    columns = []
    for number, index in enumerate(map(names.index, visible)):
        attribute = attributes[index]
        # Each column may take an equal share of the room that the earlier ones have left.
        max_width = room / (len(visible) - number) - ATTRIBUTE_GAP
        labels = label_names(attribute.values, max_width)
        heading = fit(attribute.name.rpartition("/")[2], max_width)
        width = max(labels.width, text_width(heading)) + ATTRIBUTE_GAP
        columns.append(
            AttributeColumn(attribute.name, heading, x, w=width, labels=labels, place=index)
        )
        x += width
        room -= width
    return tuple(columns)


def _height_beside_verdict(pitch: float) -> float:
    """Return the height of bars whose verdict is beside them."""
    available = pitch - 7
    preferred = max(64.0, 0.6 * pitch)
    return min(available, preferred)


def _height_above_verdict(pitch: float) -> float:
    """Return the height of bars whose verdict is below them."""
    available = max(pitch - 25, 18)
    preferred = 24 + max(pitch - 60, 0) / 3  # in a tall row, they get a third of the extra height
    return min(available, preferred)


def _find_bars_left_edge(area: Area, rows: Sequence[Row], size: float, labels: Labels) -> float:
    """Return where the bars begin, to the right of the machines' names."""
    widest = max((text_width(labels[row.name], size) * BOLD for row in rows), default=0)
    return area.left + max(widest + _NAME_TO_BARS, _MIN_NAME_WIDTH)


def _lay_out_bars(board: Board, rows: Sequence[Row], left: float, right: float) -> tuple[Bar, ...]:
    """Return the columns. The first is the widest, because it has the names of the tasks."""
    count = len(board.resources)
    shares = [FIRST_BAR_SHARE, *[1.0] * (count - 1)]
    unit = (right - left - GAP * (count - 1)) / sum(shares)
    bars = []
    for index, resource in enumerate(board.resources):
        # With reclamation, the tasks of a machine may hold more than it has.
        amounts = [max(row.capacity[index], _amount_in_use(row, index)) for row in rows]
        if index < len(board.reach):
            amounts.append(board.reach[index])
        max_amount = max([1, *amounts])
        width = unit * shares[index]
        bars.append(Bar(resource, left, width, width / max_amount))
        left += width + GAP
    return tuple(bars)


def _amount_in_use(row: Row, resource: int) -> int:
    return sum(task.request[resource] for task in row.tasks if task.state != "planned")

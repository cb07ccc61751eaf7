"""What a sequence diagram consists of. A mark names its lifelines, and knows no system.

A `y` counts from the top of the whole diagram, before it is scrolled. All lengths are in px.
"""

from collections.abc import Mapping
from typing import Literal, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Anchor
from k8sedu.stage.scenes.text_metrics import widest

LINE_HEIGHT = 15.0
CELL_HEIGHT = 18.0
"""The height of a state's cell, and of a banner."""
SIGN_RADIUS = 8.0
SHORTFALL = 14.0
"""How far from its receiver an arrow stops if it has not arrived."""

type Fate = Literal["arrived", "lost", "in flight"]
type Activity = Literal["up", "leading", "waiting", "down"]


class Paper(NamedTuple):
    """The x of each lifeline, and the area of the rows. The times are to the left of `left`."""

    lanes: Mapping[str, float]
    left: float
    right: float
    top: float
    bottom: float


class Text(NamedTuple):
    """The lines of a label, and the box that they fill."""

    lines: tuple[str | Words, ...]
    box: Box
    anchor: Anchor = "middle"


class Arrow(NamedTuple):
    """A message, from the row in which it is sent to the row in which it ends."""

    id: str
    sender: str
    receiver: str
    role: str
    tooltip: str | Words
    fate: Fate = "arrived"
    tail_y: float = 0
    y: float = 0
    clauses: tuple[str | Words, ...] = ()
    """Its content. The label has them on one line if there is room."""
    text: Text | None = None
    is_current: bool = False


class Sign(NamedTuple):
    """An event at one lifeline: an icon, and perhaps some words beside it."""

    id: str
    lane: str
    icon: str
    role: str
    words: str | Words = ""
    y: float = 0
    text: Text | None = None


class Cell(NamedTuple):
    """A box with a value."""

    text: str | Words
    role: str

    @property
    def width(self) -> float:
        """The width of the box."""
        return max(widest(self.text) + 8, CELL_HEIGHT - 2)


class State(NamedTuple):
    """What a node stores from now on, as a row of cells across its lifeline."""

    id: str
    lane: str
    cells: tuple[Cell, ...]
    tooltip: str | Words = ""
    y: float = 0


class Banner(NamedTuple):
    """An event that concerns all lifelines."""

    id: str
    words: str | Words
    is_bad: bool = False
    y: float = 0


class Phase(NamedTuple):
    """The look of a lifeline, down to its next phase."""

    lane: str
    activity: Activity
    y: float = 0


class Time(NamedTuple):
    """The time of a row."""

    id: str
    words: str
    y: float = 0


type Mark = Arrow | Sign | State | Banner | Phase | Time


def measure_state(state: State, paper: Paper) -> Box:
    """Return the box of a state: centered on its lifeline, as far as the paper allows."""
    width = sum(cell.width for cell in state.cells)
    left = min(max(paper.lanes[state.lane] - width / 2, paper.left), paper.right - width)
    return Box(left, state.y - CELL_HEIGHT / 2, width, CELL_HEIGHT)

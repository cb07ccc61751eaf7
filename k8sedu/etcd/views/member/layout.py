"""Where the rows and the columns of a member's picture are, in each form.

A long log has more entries than there are columns. The first column then *folds* all the older
ones, and each row says how many of them it has.
"""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.etcd.views.member.parts import ROWS
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import text_width

GAP = 6
"""The distance between two columns."""
PADDING = 5
MIN_PITCH = 78
MAX_PITCH = 104
PEER_HEIGHT = 17
BOXES = {"memory": ("log", "store"), "disk": ("wal", "database", "snapshot")}


class Metrics(NamedTuple):
    """The sizes that differ between the forms."""

    left: float
    """The width of the rows' names."""
    margin: float
    """The room for notes at the right."""
    chip: float
    bar: float
    """The heights of an entry and of a bar."""
    space: float
    """The distance between two rows."""
    heading: float


METRICS = {
    "page": Metrics(left=112, margin=124, chip=28, bar=28, space=12, heading=26),
    "slide": Metrics(left=112, margin=122, chip=22, bar=22, space=6, heading=21),
    "phone": Metrics(left=82, margin=2, chip=38, bar=28, space=12, heading=26),
}


class Strip(NamedTuple):
    """A row or a box."""

    top: float
    height: float

    @property
    def middle(self) -> float:
        """Its vertical center."""
        return self.top + self.height / 2

    @property
    def bottom(self) -> float:
        """Its lower edge."""
        return self.top + self.height


class Sheet:
    """The rows of a film in one form. Only the `visible` ones take room."""

    def __init__(
        self, form: Form, peers: Iterable[str], pitch: float, visible: Iterable[str] = ROWS
    ) -> None:
        """`pitch` is the width that the commands need for a column."""
        self.is_narrow = form.name == "phone"
        self.metrics = metrics = METRICS[form.name]
        room = form.width - metrics.left - metrics.margin
        # On a phone, a command has two lines.
        self.column_count = int(room // (pitch * 0.8 if self.is_narrow else pitch))
        self.pitch = room // self.column_count
        self.strips: dict[str, Strip] = {}
        """A row, a box or a peer → its place."""
        self._visible = frozenset(visible)
        self._bottom = 1.0
        if "client" in self._visible:
            self._add_strip("client", 20, space=metrics.space + 6)
        self._add_strip("index", 16, space=3)
        for name, rows in BOXES.items():
            self._add_box(name, rows)
        for name in peers if "peers" in self._visible else ():
            self._add_strip(f"peers/{name}", PEER_HEIGHT, space=metrics.space / 3 + 1)
        self.bottom = self._bottom
        self.form = form

    def _add_strip(self, name: str, height: float, *, space: float) -> None:
        self.strips[name] = Strip(self._bottom, height)
        self._bottom += height + space

    def _add_box(self, name: str, rows: Iterable[str]) -> None:
        metrics = self.metrics
        visible_rows = [row for row in rows if row in self._visible]
        top = self._bottom
        self._bottom += metrics.heading
        for row in visible_rows:
            height = metrics.chip if row in ("log", "wal") else metrics.bar
            self._add_strip(row, height, space=metrics.space)
        self.strips[name] = Strip(top, self._bottom - top)
        self._bottom += metrics.space / 2 + 2


class Columns(NamedTuple):
    """The columns at one moment."""

    left: float
    pitch: float
    folded: int
    """The last index in the first column, if that stands for several entries; otherwise 0."""
    newest: int

    @classmethod
    def of(cls, sheet: Sheet, newest: int) -> Columns:
        """Return the columns that end with the newest entry."""
        folded = newest - sheet.column_count + 1 if newest > sheet.column_count else 0
        return cls(sheet.metrics.left, sheet.pitch, folded, newest)

    @property
    def indexes(self) -> range:
        """The entries that have a column of their own."""
        return range(self.folded + 1, self.newest + 1)

    @property
    def width(self) -> float:
        """The width of an entry."""
        return self.pitch - GAP

    def start(self, index: int) -> float:
        """Return the left edge of an entry's column."""
        return self.left + self.pitch * max(index - max(self.folded, 1), 0)

    def center(self, index: int) -> float:
        """Return the middle of an entry's column."""
        return self.start(index) + self.width / 2

    def end(self, index: int) -> float:
        """Return where a bar ends that reaches up to an entry. In the fold, that is to scale."""
        if not index:
            return self.left
        share = index / self.folded if index < self.folded else 1
        return self.start(index) + round(max(self.width * share, GAP))


def choose_pitch(commands: Iterable[str]) -> float:
    """Return the width of a column in which four out of five commands fit."""
    widths = sorted(text_width(command[:40]) for command in commands)
    width = widths[len(widths) * 4 // 5] if widths else 0
    return min(max(width + 2 * PADDING + GAP, MIN_PITCH), MAX_PITCH)

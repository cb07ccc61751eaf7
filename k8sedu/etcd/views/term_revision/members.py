"""One lane for each member: its revision over time, when it is away, and how it catches up."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from k8sedu.etcd.views.leadership import Incident, Reign
from k8sedu.etcd.views.riders import rider, riding, until
from k8sedu.etcd.views.term_revision import notes as words
from k8sedu.etcd.views.term_revision.course import Beat
from k8sedu.etcd.views.term_revision.layout import Sheet, head_width, link
from k8sedu.etcd.views.term_revision.moments import STATUS, Standing
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import PLAYHEAD, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect
from k8sedu.stage.scenes.text_metrics import widest

SIGN = 20.0
"""The room for the icon of a fault or a repair."""
SIGN_SIZE = 14
SIGN_MARGIN = 8
"""The minimum distance from an icon's center to either end of the lane."""
PAST_SIGN = SIGN + 4
TEXT_INSET = 7
MIN_CELL_WIDTH = 3
CELL_PADDING = 6
HEAD_GAP = 3
"""The room between the playhead and the box with a member's current revision."""
ABSENCE_GAP = 8
RANGE_INSETS = (6, 2.1)
"""Where a range of revisions may end, measured from the right edge of its cell."""
CATCH_UP_INSETS = (4, SIGN + 1)
CROWN_CENTER = 12
CROWN_END = CROWN_CENTER + 7
"""How far a crown reaches past the number before it."""
CROWN_ROOM = TEXT_INSET + CROWN_END + 2


class Cell(NamedTuple):
    """A period in which a member's state and revision stay the same."""

    start_us: int
    state: str
    revision: int
    source: int
    """The index of the entry that created the revision."""
    role: str
    """The color of its term if the member leads; otherwise empty."""
    last: int = 0
    """The last revision of a shared cell."""


class Lane:
    """The lane of one member in one window."""

    def __init__(self, sheet: Sheet, name: str) -> None:
        """Begin the lane of the member with this name."""
        self.sheet = sheet
        self.name = name
        self.box = sheet.rows.lanes[name]
        self.notes = Notes(self.box)
        self._named_absences: set[tuple[int, str]] = set()
        """The start and the state of each absence whose cell has room for a label."""
        self._crown_role = ""
        self._member_index = sheet.course.names.index(name)
        # States that differ only in their start time are one cell.
        states = groupby(self._states(), key=lambda cell: cell[1:])
        self._changes = [next(same) for _, same in states]
        self._times = [cell.start_us for cell in self._changes]
        self._heads: dict[tuple[Cell, int], Group] = {}

    def draw(self, incidents: Sequence[Incident]) -> None:
        """Draw the lane, with the member's own faults."""
        for incident in incidents:
            self._draw_sign(incident)
        cells = list(self._cells())
        for cell, end_us in cells:
            self._draw_cell(cell, end_us)
        for moment in self.sheet.moments:
            if moment.actor == self.name and moment.kind == "caught_up":
                self._draw_catch_up(moment.time_us, cells)
        self.sheet.over.extend(self.notes.labels)

    def names_fault(self, incident: Incident) -> bool:
        """Return whether the drawn lane says in words what a fault has done to the member."""
        return (incident.time_us, STATUS.get(incident.kind, "cut")) in self._named_absences

    def head(self, beat: Beat) -> Group:
        """Return the member's revision after a step, in a box that moves with the playhead until
        the revision changes.
        """
        place = bisect_right(self._times, beat.time_us)
        start_us = self._times[max(place - 1, 0)]
        key = self._state(start_us, beat.moment.members[self._member_index], beat.reign), place
        if key not in self._heads:
            self._heads[key] = self._draw_head(*key)
        return self._heads[key]

    def _draw_head(self, cell: Cell, following: int) -> Group:
        own = f"head/{self.name}"
        wide = head_width(cell.revision)
        high = self.box.h
        fill, ink = _colors(cell)
        rim = None if cell.state == "up" else "bad"
        box = Rect(f"{own}/box", 0, -high / 2, wide, high, r=3, fill=fill, stroke=rim, width=1)
        number = Label(f"{own}/revision", wide / 2, 0, str(cell.revision), weight=700, fill=ink)
        x = self._rider_x(cell, HEAD_GAP)
        opacity = until(self._times[following]) if following < len(self._times) else 1.0
        tip = words.cell_tip(self.name, cell.revision, cell.revision)
        return Group(
            own, x, self.box.level, (box, number), layer=PLAYHEAD, opacity=opacity, label=tip
        )

    def _rider_x(self, cell: Cell, ahead: float) -> Ramp:
        """Return an x ahead of the playhead, and of the sign with which an absence begins."""
        axis = self.sheet.axis
        has_sign = cell.state != "up" and cell.start_us > axis.start_us
        return riding(axis, ahead, axis.x(cell.start_us) + SIGN - 2 if has_sign else 0)

    def _cells(self) -> Iterator[tuple[Cell, int]]:
        """Yield the cells that are wide enough to be seen, each with its end. Neighbors that have
        no room for their numbers share a cell.
        """
        axis = self.sheet.axis
        cells = self._changes
        ends = [*self._times[1:], self.sheet.end_us]

        def kind(each: tuple[Cell, int]) -> object:
            cell, end_us = each
            width = axis.x(end_us) - axis.x(cell.start_us)
            is_narrow = width < widest(str(cell.revision)) + CELL_PADDING
            return cell.role if is_narrow and cell.state == "up" else cell

        for _, same in groupby(zip(cells, ends, strict=True), key=kind):
            shared = list(same)
            first, _ = shared[0]
            last, end_us = shared[-1]
            if axis.x(end_us) - axis.x(first.start_us) >= MIN_CELL_WIDTH:
                yield first._replace(last=last.revision), end_us

    def _states(self) -> Iterator[Cell]:
        sheet = self.sheet
        leaders = self.sheet.course.leaders
        start_us = sheet.axis.start_us
        changes = {start_us: sheet.first.members[self._member_index]}
        for reign, _ in leaders.spans(start_us, sheet.end_us):
            time_us = max(reign.start_us, start_us)
            changes[time_us] = sheet.course.at(time_us).members[self._member_index]
        changes |= {moment.time_us: moment.members[self._member_index] for moment in sheet.moments}
        for time_us in sorted(changes):
            yield self._state(time_us, changes[time_us], leaders.at(time_us))

    def _state(self, time_us: int, member: Standing, reign: Reign) -> Cell:
        role = reign.role if reign.leader == self.name and member.state == "up" else ""
        return Cell(
            start_us=time_us,
            state=member.state,
            revision=member.revision,
            source=member.source,
            role=role,
        )

    def _area(self, start_us: int, end_us: int) -> Box:
        left = self.sheet.axis.x(start_us)
        right = self.sheet.axis.x(end_us)
        return Box(left + 1, self.box.y, max(right - left - 2, 1), self.box.h)

    def _draw_cell(self, cell: Cell, end_us: int) -> None:
        sheet = self.sheet
        box = self._area(cell.start_us, end_us)
        own = f"lane/{self.name}/{cell.start_us}"
        tip = words.cell_tip(self.name, cell.revision, cell.last)
        if cell.state != "up":
            sheet.under.append(
                Rect(own, *box, r=3, fill="paper", stroke="grey", width=1, dashed=True, label=tip)
            )
            self._draw_absence(own, cell, end_us)
            return
        fill, ink = _colors(cell)
        sheet.under.append(Rect(own + link(cell.source), *box, r=3, fill=fill, label=tip))
        if cell.last != cell.revision:
            inner = box._replace(x=box.x + 2, w=box.w - 4)
            spots = [Spot(box.x + box.w - dx, box.level, "end", inner) for dx in RANGE_INSETS]
            texts = [f"{cell.revision} … {cell.last}", str(cell.last)]
            self.notes.write(f"{own}/revisions", texts, spots, fill=ink, opacity=since(end_us))
            return
        text = str(cell.revision)
        wide = widest(text)
        x = box.x + min(TEXT_INSET, max((box.w - wide) / 2, 2))
        shown = sheet.shown(cell.start_us, x + wide)
        spots = [Spot(x, box.level, within=box._replace(w=box.w - 2))]
        self.notes.write(f"{own}/revision", [text], spots, fill=ink, opacity=shown)
        # Only the first cell of a term that has room gets the crown.
        if cell.role not in ("", self._crown_role) and box.w >= wide + CROWN_ROOM:
            self._crown_role = cell.role
            at = (x + wide + CROWN_CENTER, box.level)
            shown = sheet.shown(cell.start_us, x + wide + CROWN_END)
            sheet.over.append(Icon(f"{own}/crown", *at, "crown", size=13, fill=ink, opacity=shown))

    def _draw_absence(self, own: str, cell: Cell, end_us: int) -> None:
        """Say why the member is away: beside its head at first, and then in the cell."""
        sheet = self.sheet
        box = self._area(cell.start_us, end_us)
        spots = [Spot(box.x + dx, box.level, within=box) for dx in (TEXT_INSET, PAST_SIGN)]
        for text in words.absence(cell.state, cell.revision):
            shown = sheet.shown(cell.start_us, box.x + PAST_SIGN + widest(text))
            if self.notes.write(f"{own}/away", [text], spots, fill="text:bad", opacity=shown):
                self._named_absences.add((cell.start_us, cell.state))
                end_us = min(shown.start_us, end_us)
                break
        at = self._rider_x(cell, head_width(cell.revision) + ABSENCE_GAP), box.level
        texts = [words.ABSENCES[cell.state]]
        period = (cell.start_us, end_us)
        sheet.over.extend(rider(f"{own}/now", texts, sheet.axis, at, period, fill="text:bad"))

    def _draw_sign(self, incident: Incident) -> None:
        """Draw a fault just inside the period that it begins or ends."""
        axis = self.sheet.axis
        x = axis.x(incident.time_us) + (-SIGN if incident.is_repair else SIGN) / 2
        if incident.is_repair and not self.notes.is_free(Box(x - 4, self.box.level, 8, 1)):
            x += PAST_SIGN  # a short absence has room only for the sign that begins it
        x = min(max(x, axis.left + SIGN_MARGIN), axis.right - SIGN_MARGIN)
        self.notes.keep_clear(Box(x - SIGN_SIZE / 2, self.box.y, SIGN_SIZE, self.box.h))
        sign = Icon(
            f"{incident.id}/{self.name}",
            x,
            self.box.level,
            incident.icon,
            size=SIGN_SIZE,
            fill="good" if incident.is_repair else "bad",
            opacity=since(incident.time_us),
            label=incident.text,
        )
        self.sheet.over.append(sign)

    def _draw_catch_up(self, time_us: int, cells: list[tuple[Cell, int]]) -> None:
        """Point at the place where the member has caught up, from the cell before it."""
        x = self.sheet.axis.x(time_us)
        boxes = [self._area(cell.start_us, end_us) for cell, end_us in cells if not cell.role]
        spots: list[Spot] = []
        for box in boxes:
            right = box.x + box.w
            if x - SIGN <= right <= x:
                spots += [Spot(right - inset, box.level, "end", box) for inset in CATCH_UP_INSETS]
        name = f"lane/{self.name}/{time_us}/back"
        shown = since(time_us)
        self.notes.write(name, [words.CATCHES_UP], spots, opacity=shown)


def _colors(cell: Cell) -> tuple[str, str]:
    """Return the background of a cell, and the color of its number."""
    if cell.state != "up":
        return "paper", "text:bad"
    return (cell.role, f"on:{cell.role}") if cell.role else ("tint:grey", "ink")

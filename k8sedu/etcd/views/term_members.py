"""One lane for each member: its revision over time, when it is away, and how it catches up."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

from k8sedu.etcd.views import term_captions as words
from k8sedu.etcd.views.leadership import Incident
from k8sedu.etcd.views.term_layout import Sheet, link
from k8sedu.etcd.views.term_moments import STATUS, Standing
from k8sedu.stage.axis import since
from k8sedu.stage.box import Box
from k8sedu.stage.notes import Notes, Spot
from k8sedu.stage.shapes import Icon, Rect
from k8sedu.stage.text_metrics import widest

NARROWEST = 9.0
"""Consecutive revisions that last fewer pixels share a cell."""
SIGN = 20.0


class Cell(NamedTuple):
    """A period in which a member's state and revision stay the same."""

    start_us: int
    state: str
    revision: int
    source: int
    role: str
    """The color of its term if the member leads; otherwise empty."""
    last: int = 0
    """The last revision of a shared cell."""


class Lane:
    """The lane of one member in one window."""

    def __init__(self, sheet: Sheet, name: str) -> None:
        """Begin the lane of the member with this name."""
        self.sheet, self.name, self.box = sheet, name, sheet.rows.lanes[name]
        self.notes = Notes(self.box)
        self._crowned = ""
        self._place = sheet.course.names.index(name)

    def draw(self, incidents: tuple[Incident, ...]) -> None:
        """Draw the lane, with the member's own faults among these."""
        for incident in incidents:
            if incident.actor == self.name and incident.kind in STATUS:
                self._sign(incident)
        cells = list(self._cells())
        for cell, end_us in cells:
            self._cell(cell, end_us)
        for moment in self.sheet.moments:
            if moment.actor == self.name and moment.kind == "caught_up":
                self._catch_up(moment.time_us, cells)
        self.sheet.over.extend(self.notes.labels)

    def _cells(self) -> Iterator[tuple[Cell, int]]:
        """Yield the cells that are wide enough to be seen, each with its end."""
        axis = self.sheet.axis
        cells = [next(same) for _, same in groupby(self._states(), key=lambda cell: cell[1:])]
        ends = [*(cell.start_us for cell in cells[1:]), self.sheet.end_us]

        def kind(each: tuple[Cell, int]) -> object:
            cell, end_us = each
            is_narrow = axis.x(end_us) - axis.x(cell.start_us) < NARROWEST
            return cell.role if is_narrow and cell.state == "up" else cell

        for _, same in groupby(zip(cells, ends, strict=True), key=kind):
            shared = list(same)
            first, (last, end_us) = shared[0][0], shared[-1]
            if axis.x(end_us) - axis.x(first.start_us) >= 3:
                yield first._replace(last=last.revision), end_us

    def _states(self) -> Iterator[Cell]:
        sheet, leaders = self.sheet, self.sheet.course.leaders
        start_us = sheet.axis.start_us
        changes = {start_us: sheet.first.members[self._place]}
        for reign, _ in leaders.spans(start_us, sheet.end_us):
            time_us = max(reign.start_us, start_us)
            changes[time_us] = sheet.course.at(time_us).members[self._place]
        changes |= {moment.time_us: moment.members[self._place] for moment in sheet.moments}
        for time_us in sorted(changes):
            yield self._state(time_us, changes[time_us])

    def _state(self, time_us: int, member: Standing) -> Cell:
        reign = self.sheet.course.leaders.at(time_us)
        role = reign.role if reign.leader == self.name and member.state == "up" else ""
        return Cell(time_us, member.state, member.revision, member.source, role)

    def _area(self, start_us: int, end_us: int) -> Box:
        left, right = self.sheet.axis.x(start_us), self.sheet.axis.x(end_us)
        return Box(left + 1, self.box.y, max(right - left - 2, 1), self.box.h)

    def _cell(self, cell: Cell, end_us: int) -> None:
        sheet, box = self.sheet, self._area(cell.start_us, end_us)
        own, tip = (
            f"lane/{self.name}/{cell.start_us}",
            words.cell_tip(self.name, cell.revision, cell.last),
        )
        if cell.state != "up":
            sheet.under.append(
                Rect(own, *box, r=3, fill="paper", stroke="grey", width=1, dashed=True, label=tip)
            )
            self._absence(own, cell, box)
            return
        fill, ink = (cell.role, f"on:{cell.role}") if cell.role else ("tint:grey", "ink")
        sheet.under.append(Rect(own + link(cell.source), *box, r=3, fill=fill, label=tip))
        if cell.last != cell.revision:
            span = Spot(box.x + box.w - 6, box.level, "end", box)
            text = f"{cell.revision} … {cell.last}"
            self.notes.write(f"{own}/revisions", [text], [span], fill=ink, opacity=since(end_us))
            return
        text = str(cell.revision)
        wide = widest(text)
        x = box.x + min(7, max((box.w - wide) / 2, 2))
        # Light letters need their ground; dark ones can be read before it is uncovered.
        shown = sheet.shown(cell.start_us, x + wide if cell.role else 0)
        spots = [Spot(x, box.level, within=box._replace(w=box.w - 2))]
        self.notes.write(f"{own}/revision", [text], spots, fill=ink, opacity=shown)
        if cell.role not in ("", self._crowned) and box.w >= wide + 28:
            self._crowned = cell.role
            at, shown = (x + wide + 12, box.level), sheet.shown(cell.start_us, x + wide + 19)
            sheet.over.append(Icon(f"{own}/crown", *at, "crown", size=13, fill=ink, opacity=shown))

    def _absence(self, own: str, cell: Cell, box: Box) -> None:
        spots = [Spot(box.x + dx, box.level, within=box) for dx in (7, SIGN + 4)]
        for text in words.absence(cell.state, cell.revision):
            shown = self.sheet.shown(cell.start_us, box.x + widest(text))
            if self.notes.write(f"{own}/away", [text], spots, fill="text:bad", opacity=shown):
                return

    def _sign(self, incident: Incident) -> None:
        """Draw a fault just inside the period that it begins or ends."""
        axis = self.sheet.axis
        x = axis.x(incident.time_us) + (-SIGN if incident.is_repair else SIGN) / 2
        x = min(max(x, axis.left + 8), axis.right - 8)
        self.notes.keep_clear(Box(x - 7, self.box.y, 14, self.box.h))
        sign = Icon(
            f"{incident.id}/lane",
            x,
            self.box.level,
            incident.icon,
            size=14,
            fill="good" if incident.is_repair else "bad",
            opacity=since(incident.time_us),
            label=incident.text,
        )
        self.sheet.over.append(sign)

    def _catch_up(self, time_us: int, cells: list[tuple[Cell, int]]) -> None:
        """Write at the end of the member's last absence to which revision it catches up."""
        away = [each for each in cells if each[0].state != "up" and each[1] <= time_us]
        if not away:
            return
        box = self._area(away[-1][0].start_us, away[-1][1])
        revision = self.sheet.course.at(time_us).members[self._place].revision
        spots = [Spot(box.x + box.w - dx, box.level, "end", box) for dx in (5, SIGN + 1)]
        self.notes.write(
            f"lane/{self.name}/{time_us}/back",
            words.catching_up(revision),
            spots,
            fill="text:good",
            weight=600,
            opacity=since(time_us),
        )

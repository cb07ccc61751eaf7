"""One lane for each member: its revision over time, when it is away, and how it catches up.

A member is away, or absent, while it is stopped, paused or cut off. Its head is the box with its
current revision, which moves with the playhead. A sign is the icon of a fault or a repair.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from k8sedu.etcd.views.leadership import Incident, Reign
from k8sedu.etcd.views.playhead_labels import draw_playhead_label, follow_playhead, until
from k8sedu.etcd.views.term_revision import notes as words
from k8sedu.etcd.views.term_revision.history import Beat
from k8sedu.etcd.views.term_revision.layout import Sheet, entry_id_suffix, head_width
from k8sedu.etcd.views.term_revision.moments import STATUS, MemberProgress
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
    """The last revision, if several narrow cells were merged into this one."""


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
        """The color of the term that last got a crown."""
        self._member_index = sheet.course.names.index(name)
        # States that differ only in their start time are one cell.
        states = groupby(self._list_states(), key=lambda cell: cell[1:])
        self._changes = [next(group) for _, group in states]
        self._times = [cell.start_us for cell in self._changes]
        self._heads: dict[tuple[Cell, int], Group] = {}

    def draw(self, incidents: Sequence[Incident]) -> None:
        """Draw the lane, with the member's own faults."""
        for incident in incidents:
            self._draw_fault_icon(incident)
        cells = list(self._merge_cells())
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
        next_change = bisect_right(self._times, beat.time_us)
        start_us = self._times[max(next_change - 1, 0)]
        cell = self._make_cell(start_us, beat.moment.members[self._member_index], beat.reign)
        key = cell, next_change
        if key not in self._heads:
            self._heads[key] = self._draw_head(*key)
        return self._heads[key]

    def _draw_head(self, cell: Cell, next_change: int) -> Group:
        shape_id = f"head/{self.name}"
        width = head_width(cell.revision)
        height = self.box.h
        fill, ink = _choose_colors(cell)
        stroke = None if cell.state == "up" else "bad"
        box = Rect(
            f"{shape_id}/box", 0, -height / 2, width, height, r=3, fill=fill, stroke=stroke, width=1
        )
        number = Label(
            f"{shape_id}/revision", width / 2, 0, str(cell.revision), weight=700, fill=ink
        )
        x = self._follow_playhead(cell, HEAD_GAP)
        opacity = until(self._times[next_change]) if next_change < len(self._times) else 1.0
        tooltip = words.cell_tip(self.name, cell.revision, cell.revision)
        return Group(
            shape_id,
            x,
            self.box.level,
            (box, number),
            layer=PLAYHEAD,
            opacity=opacity,
            label=tooltip,
        )

    def _follow_playhead(self, cell: Cell, ahead: float) -> Ramp:
        """Return an x ahead of the playhead, and of the sign with which an absence begins."""
        axis = self.sheet.axis
        has_sign = cell.state != "up" and cell.start_us > axis.start_us
        return follow_playhead(axis, ahead, axis.x(cell.start_us) + SIGN - 2 if has_sign else 0)

    def _merge_cells(self) -> Iterator[tuple[Cell, int]]:
        """Yield the cells that are wide enough to be seen, each with its end. Neighbors that have
        no room for their numbers share a cell.
        """
        axis = self.sheet.axis
        cells = self._changes
        ends = [*self._times[1:], self.sheet.end_us]

        def merge_key(cell_and_end: tuple[Cell, int]) -> object:
            cell, end_us = cell_and_end
            width = axis.x(end_us) - axis.x(cell.start_us)
            is_narrow = width < widest(str(cell.revision)) + CELL_PADDING
            # Narrow cells of one color have the same key; any other cell is its own key.
            return cell.role if is_narrow and cell.state == "up" else cell

        for _, group in groupby(zip(cells, ends, strict=True), key=merge_key):
            neighbors = list(group)
            first, _ = neighbors[0]
            last, end_us = neighbors[-1]
            if axis.x(end_us) - axis.x(first.start_us) >= MIN_CELL_WIDTH:
                yield first._replace(last=last.revision), end_us

    def _list_states(self) -> Iterator[Cell]:
        """Yield the member's state at the start, at each change of leader, and at each moment."""
        sheet = self.sheet
        leaders = self.sheet.course.leaders
        start_us = sheet.axis.start_us
        changes = {start_us: sheet.first.members[self._member_index]}
        for reign, _ in leaders.spans(start_us, sheet.end_us):
            time_us = max(reign.start_us, start_us)
            changes[time_us] = sheet.course.at(time_us).members[self._member_index]
        changes |= {moment.time_us: moment.members[self._member_index] for moment in sheet.moments}
        for time_us in sorted(changes):
            yield self._make_cell(time_us, changes[time_us], leaders.at(time_us))

    def _make_cell(self, time_us: int, member: MemberProgress, reign: Reign) -> Cell:
        role = reign.role if reign.leader == self.name and member.state == "up" else ""
        return Cell(
            start_us=time_us,
            state=member.state,
            revision=member.revision,
            source=member.source,
            role=role,
        )

    def _place_cell(self, start_us: int, end_us: int) -> Box:
        left = self.sheet.axis.x(start_us)
        right = self.sheet.axis.x(end_us)
        return Box(left + 1, self.box.y, max(right - left - 2, 1), self.box.h)

    def _draw_cell(self, cell: Cell, end_us: int) -> None:
        sheet = self.sheet
        box = self._place_cell(cell.start_us, end_us)
        shape_id = f"lane/{self.name}/{cell.start_us}"
        tooltip = words.cell_tip(self.name, cell.revision, cell.last)
        if cell.state != "up":
            sheet.under.append(
                Rect(
                    shape_id,
                    *box,
                    r=3,
                    fill="paper",
                    stroke="grey",
                    width=1,
                    dashed=True,
                    label=tooltip,
                )
            )
            self._draw_absence(shape_id, cell, end_us)
            return
        fill, ink = _choose_colors(cell)
        sheet.under.append(
            Rect(shape_id + entry_id_suffix(cell.source), *box, r=3, fill=fill, label=tooltip)
        )
        if cell.last != cell.revision:
            # A merged cell shows a range of revisions, once the playhead has passed its end.
            inner = box._replace(x=box.x + 2, w=box.w - 4)
            spots = [Spot(box.x + box.w - dx, box.level, "end", inner) for dx in RANGE_INSETS]
            texts = [f"{cell.revision} … {cell.last}", str(cell.last)]
            self.notes.write(f"{shape_id}/revisions", texts, spots, fill=ink, opacity=since(end_us))
            return
        text = str(cell.revision)
        width = widest(text)
        x = box.x + min(TEXT_INSET, max((box.w - width) / 2, 2))
        opacity = sheet.opacity_from(cell.start_us, x + width)
        spots = [Spot(x, box.level, within=box._replace(w=box.w - 2))]
        self.notes.write(f"{shape_id}/revision", [text], spots, fill=ink, opacity=opacity)
        # Only the first cell of a term that has room gets the crown.
        if cell.role not in ("", self._crown_role) and box.w >= width + CROWN_ROOM:
            self._crown_role = cell.role
            position = (x + width + CROWN_CENTER, box.level)
            opacity = sheet.opacity_from(cell.start_us, x + width + CROWN_END)
            sheet.over.append(
                Icon(f"{shape_id}/crown", *position, "crown", size=13, fill=ink, opacity=opacity)
            )

    def _draw_absence(self, shape_id: str, cell: Cell, end_us: int) -> None:
        """Say why the member is away: beside its head at first, and then in the cell."""
        sheet = self.sheet
        box = self._place_cell(cell.start_us, end_us)
        spots = [Spot(box.x + dx, box.level, within=box) for dx in (TEXT_INSET, PAST_SIGN)]
        for text in words.list_absence_wordings(cell.state, cell.revision):
            opacity = sheet.opacity_from(cell.start_us, box.x + PAST_SIGN + widest(text))
            if self.notes.write(
                f"{shape_id}/away", [text], spots, fill="text:bad", opacity=opacity
            ):
                self._named_absences.add((cell.start_us, cell.state))
                # The moving label below disappears as soon as this one appears.
                end_us = min(opacity.start_us, end_us)
                break
        position = self._follow_playhead(cell, head_width(cell.revision) + ABSENCE_GAP), box.level
        texts = [words.ABSENCES[cell.state]]
        period = (cell.start_us, end_us)
        sheet.over.extend(
            draw_playhead_label(
                f"{shape_id}/now", texts, sheet.axis, position, period, fill="text:bad"
            )
        )

    def _draw_fault_icon(self, incident: Incident) -> None:
        """Draw a fault just inside the period that it begins or ends."""
        axis = self.sheet.axis
        x = axis.x(incident.time_us) + (-SIGN if incident.is_repair else SIGN) / 2
        if incident.is_repair and not self.notes.is_free(Box(x - 4, self.box.level, 8, 1)):
            x += PAST_SIGN  # a short absence has room only for the sign that begins it
        x = min(max(x, axis.left + SIGN_MARGIN), axis.right - SIGN_MARGIN)
        self.notes.keep_clear(Box(x - SIGN_SIZE / 2, self.box.y, SIGN_SIZE, self.box.h))
        icon = Icon(
            f"{incident.id}/{self.name}",
            x,
            self.box.level,
            incident.icon,
            size=SIGN_SIZE,
            fill="good" if incident.is_repair else "bad",
            opacity=since(incident.time_us),
            label=incident.text,
        )
        self.sheet.over.append(icon)

    def _draw_catch_up(self, time_us: int, cells: list[tuple[Cell, int]]) -> None:
        """Point at the place where the member has caught up, from the cell before it."""
        x = self.sheet.axis.x(time_us)
        boxes = [self._place_cell(cell.start_us, end_us) for cell, end_us in cells if not cell.role]
        spots: list[Spot] = []
        for box in boxes:
            right = box.x + box.w
            if x - SIGN <= right <= x:
                spots += [Spot(right - inset, box.level, "end", box) for inset in CATCH_UP_INSETS]
        name = f"lane/{self.name}/{time_us}/back"
        opacity = since(time_us)
        self.notes.write(name, [words.CATCHES_UP], spots, opacity=opacity)


def _choose_colors(cell: Cell) -> tuple[str, str]:
    """Return the background of a cell, and the color of its number."""
    if cell.state != "up":
        return "paper", "text:bad"
    return (cell.role, f"on:{cell.role}") if cell.role else ("tint:grey", "ink")

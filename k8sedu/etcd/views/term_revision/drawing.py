"""The picture of term, revision and log index: one drawing for a page, a slide and a phone.

A window of time is drawn once. A step adds only the current values, the members' names and
revisions, and a ring around the entry that it is about.

A `Sheet` collects the shapes of a window, and knows where labels still fit. Its `course` is the
run's `TermHistory`. The band at the top shows the leaders, and a chip is a log entry's box.

Source: etcd documentation, "Data model" and "API guarantees".
Left out: reads, which change none of the three numbers.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, lru_cache

from k8sedu.etcd.views.client_faults import ROW, draw_client_faults, is_of_client
from k8sedu.etcd.views.fault_notes import draw_fault_notes, find_named
from k8sedu.etcd.views.leader_band import leader_band
from k8sedu.etcd.views.leadership import Incident
from k8sedu.etcd.views.participants import menu_of
from k8sedu.etcd.views.term_revision.description import Describer
from k8sedu.etcd.views.term_revision.history import NETWORK, Beat, TermHistory
from k8sedu.etcd.views.term_revision.layout import LINE, Sheet, axis_of, head_width
from k8sedu.etcd.views.term_revision.members import Lane
from k8sedu.etcd.views.term_revision.moments import STATUS, MemberProgress
from k8sedu.etcd.views.term_revision.staircase import Staircase
from k8sedu.etcd.views.term_revision.writes import draw_waits, draw_writes
from k8sedu.language import Words
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.axis import NOTES, PLAYHEAD, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

VALUE_WIDTH = 128
"""The room for a current value together with its name."""
PHONE_VALUE_WIDTH = 120
ROW_NAME_SIZE = 14
VALUE_GAP = 6
VALUE_SIZE = 20.0
SLIDE_VALUE_SIZE = 22.0
MIN_VALUE_SIZE = 13.0
PHONE_VALUES_Y = 22.0
"""On a phone, the current values share one line above the plot."""
WASH_BELOW_LOG = 17
BUTTON_WIDTH = 30
MIN_NAME_OFFSET = 18
"""The minimum distance from the center of a member's name to its lane."""
LANES_TITLE_RISE = 13
HEAD_MARGIN = 4
RING_RADIUS = 8
# A term without a leader has a tick across the lower edge of the band, and a label below it.
TICK_RISE = 4
TICK_DROP = 3
LABEL_BELOW_BAND = 11
LABEL_BELOW_STAIRS_TOP = 4

NAMES = {
    "term": Words("term", "任期"),
    "revision": Words("revision", "修订版本"),
    "index": Words("log index", "日志索引"),
}
WRITES = Words("writes", "写入")
LOG = Words("log", "日志")
MEMBERS = (Words("revision", "各成员的"), Words("per member", "修订版本"))
ALL_MEMBERS = Words("revision of each member", "各成员的修订版本")
STATES = {
    "up": Words("is running", "正在运行"),
    "stopped": Words("is down", "已停止"),
    "paused": Words("is paused", "已暂停"),
    "cut": Words("is cut off", "已被隔离"),
}


class Drawing:
    """One window of a run in one form."""

    def __init__(
        self,
        course: TermHistory,
        form: Form,
        period: tuple[int, int],
        *,
        lanes: Sequence[str] | None = None,
        is_live: bool = False,
        has_margins: bool = True,
        annotate: Callable[[Staircase], None] | None = None,
        lost_terms: Sequence[tuple[int, int]] = (),
    ) -> None:
        """Draw a period of a run.

        Args:
            course: the history of the run.
            form: page, slide or phone.
            period: the start and the end of the time axis, in microseconds.
            lanes: the members that get a lane; by default, all.
            is_live: whether the members' names have a menu, as in a lab.
            has_margins: false for a chart, which labels its rows itself.
            annotate: adds notes to the staircase before all others.
            lost_terms: the time and the term of each failed campaign to mark. By default, these are
                the campaigns of members that cannot reach a quorum.
        """
        self.form = form
        self.is_live = is_live
        self.has_margins = has_margins
        self._annotate = annotate
        names = course.names if lanes is None else lanes
        max_revision = max(
            moment.entry.revision for moment in (course.at(period[0]), *course.between(*period))
        )
        # The margin holds the box that moves ahead of the playhead, with at least two digits.
        margin = head_width(max(max_revision, 99)) + HEAD_MARGIN if names and has_margins else 0
        self.axis = axis_of(form, *period, margin=margin)
        self.sheet = Sheet(course, form, self.axis, names)
        self.lanes = {name: Lane(self.sheet, name) for name in names}
        self._incidents = list(course.incidents(period[0], self.sheet.end_us))
        # This must precede the staircase, because the strip of faults reduces its height.
        self._band = self._draw_faults()
        self.stairs = Staircase(self.sheet)
        self._lost_terms = lost_terms or [
            (moment.time_us, moment.futile_term)
            for moment in self.sheet.moments
            if moment.kind == "campaign"
        ]
        self.shapes = tuple(self._draw_window())

    def scene(self, beat: Beat, *, title: str | Words = "", caption: str | Words = "") -> Scene:
        """Return the picture of one step."""
        shapes = (
            *self.shapes,
            *self._draw_values(beat),
            *self._draw_members(beat),
            *self._draw_ring(beat),
        )
        description = self._describer.describe(beat)
        return self.form.scene(
            shapes, title=title, caption=caption, axis=self.axis, description=description
        )

    @cached_property
    def _describer(self) -> Describer:
        return Describer(
            self.sheet.course, (self.axis.start_us, self.axis.end_us), self._lost_terms
        )

    def _draw_faults(self) -> tuple[Shape, ...]:
        """Draw the lanes, and return the band with the strip of the faults that are still unnamed.
        The strip's height is reserved in the sheet, and the other rows get the rest.
        """
        sheet = self.sheet
        client_faults = list(filter(is_of_client, self._incidents))
        member_faults = [fault for fault in self._incidents if not is_of_client(fault)]
        # A partition is one incident per member, all with the same ID, but gets only one mark.
        on_band = {fault.id: fault for fault in member_faults if self._is_on_band(fault)}.values()
        band = leader_band(
            sheet.course.leaders,
            self.axis,
            height=sheet.rows.band,
            incidents=on_band,
            wash_bottom=min(sheet.rows.log + WASH_BELOW_LOG, self.axis.bottom),
        )
        # Which labels of the clients have room does not depend on the height of their row.
        shapes = (*band, *draw_client_faults(client_faults, self.axis, 0))
        named_faults = find_named([*on_band, *client_faults], shapes)
        for name, lane in self.lanes.items():
            lane_faults = [
                fault for fault in member_faults if self._has_lane(fault) and fault.actor == name
            ]
            lane.draw(lane_faults)
            # In a lane, a repair is the end of a named absence.
            named_faults.update(
                fault for fault in lane_faults if fault.is_repair or lane.names_fault(fault)
            )
        faults = sheet.course.list_faults(self.axis.start_us, sheet.end_us)
        unnamed_faults = [fault for fault in faults if fault not in named_faults]
        strip = draw_fault_notes(unnamed_faults, self.axis, self.form, sheet.notes.area.y + 1)
        sheet.reserve_strip(strip.height)
        return (*band, *strip.shapes)

    def _draw_clients(self, incidents: Sequence[Incident]) -> Iterator[Shape]:
        """Draw the faults of clients just below their writes, before other labels take the room."""
        top = self.sheet.rows.writes + ROW / 3
        for fault in incidents:
            reach = ROW + widest(fault.text)
            self.sheet.notes.keep_clear(
                Box(self.axis.x(fault.time_us) - reach, top, 2 * reach, ROW)
            )
        yield from draw_client_faults(incidents, self.axis, top)

    def _draw_window(self) -> Iterator[Shape]:
        sheet = self.sheet
        names = tuple(self._draw_row_names()) if self.has_margins else ()
        yield from self._draw_clients(list(filter(is_of_client, self._incidents)))
        self._draw_rows()
        yield from self._band
        yield Group("lanes", 0, 0, tuple(sheet.under), layer=1)
        notes = [shape for shape in sheet.over if not shape.id.startswith("why/")]
        yield Group("notes", 0, 0, (*names, *notes), layer=NOTES)
        # These long notes have a halo, so the playhead passes behind them.
        reasons = tuple(shape for shape in sheet.over if shape.id.startswith("why/"))
        yield Group("reasons", 0, 0, reasons, layer=PLAYHEAD + 1)
        yield from self.axis.shapes()

    def _draw_rows(self) -> None:
        """Draw writes and revisions. Earlier notes have the first choice of room."""
        self.stairs.draw()
        if self._annotate:
            self._annotate(self.stairs)
        if self.sheet.has_log:
            draw_waits(self.sheet)
            draw_writes(self.sheet)
        self.stairs.number()
        self.stairs.measure_gaps()
        self.stairs.explain()
        self._draw_lost_terms()

    def _draw_lost_terms(self) -> None:
        """Draw a tick below the band for each failed campaign. The highest term is named first."""
        sheet = self.sheet
        y = sheet.axis.top + sheet.rows.band
        # Writes that wait may have taken the room right below the band.
        levels = y + LABEL_BELOW_BAND, sheet.rows.top + LABEL_BELOW_STAIRS_TOP
        for time_us, term in reversed(self._lost_terms):
            if sheet.axis.holds(time_us):
                x = sheet.axis.x(time_us)
                ends = x, y - TICK_RISE, x, y + TICK_DROP
                sheet.over.append(Line(f"lost/{term}", *ends, stroke="bad", opacity=since(time_us)))
                text = Words(f"term {term}", f"任期 {term}")
                spots = [Spot(x, level, side) for level in levels for side in ("middle", "end")]
                sheet.write(f"lost/{term}/name", [text], spots, time_us, fill="text:bad")

    def _is_on_band(self, incident: Incident) -> bool:
        """Return whether a fault belongs on the band: it has no lane, or it hits the leader."""
        leader = self.sheet.course.leaders.at(incident.time_us - 1).leader
        return not self._has_lane(incident) or (incident.actor == leader and not incident.is_repair)

    def _has_lane(self, incident: Incident) -> bool:
        return incident.kind in (*STATUS, *NETWORK) and incident.actor in self.lanes

    def _draw_row_names(self) -> Iterator[Shape]:
        sheet = self.sheet
        rows = self.sheet.rows
        lanes = list(rows.lanes.values())
        if not sheet.has_log:
            return
        if self.form.name == "phone":
            yield _draw_muted_name("row/log", rows.log, LOG)
            yield _draw_muted_name("row/members", lanes[0].y - LANES_TITLE_RISE, ALL_MEMBERS)
            return
        yield body_text("row/writes", 0, rows.writes, WRITES, weight=700, size=ROW_NAME_SIZE)
        if not lanes:
            return
        middle = (lanes[0].level + lanes[-1].level) / 2
        size = len(sheet.course.names)
        partial_title = (
            NAMES["revision"],
            Words(f"{len(lanes)} of {size} shown", f"{size} 个中的 {len(lanes)} 个"),
        )
        for number, text in enumerate(MEMBERS if len(lanes) == size else partial_title):
            yield _draw_muted_name(f"row/members/{number}", middle + LINE * number - LINE / 2, text)

    def _draw_values(self, beat: Beat) -> Iterator[Shape]:
        """Draw the three current values. Those that this step changes are orange."""
        rows = self.sheet.rows
        entry = beat.moment.entry
        is_entry = beat.kind == "entry"
        term_y = self.axis.top + rows.band / 2
        revision_y = (rows.top + rows.base) / 2
        values = [
            ("term", beat.term, term_y, beat.kind == "become_leader"),
            ("revision", entry.revision, revision_y, beat.is_change),
        ]
        if self.sheet.has_log:
            values.append(("index", entry.number, rows.log, is_entry))
        is_phone = self.form.name == "phone"
        for column, (name, value, y, is_new) in enumerate(values):
            position = (column * self.form.width / 3, PHONE_VALUES_Y) if is_phone else (0.0, y)
            yield _draw_value(name, value, position, self.form.name, is_new=is_new)

    def _draw_members(self, beat: Beat) -> Iterator[Shape]:
        for member in beat.moment.members:
            if lane := self.sheet.rows.lanes.get(member.name):
                # Without the revision, the cached drawing stays valid from step to step.
                status_only = MemberProgress(member.name, member.status, is_cut=member.is_cut)
                yield _draw_member(status_only, lane, is_live=self.is_live)
                yield self.lanes[member.name].head(beat)

    def _draw_ring(self, beat: Beat) -> Iterator[Shape]:
        """Mark the entry of this step, above the playhead."""
        if beat.kind != "entry":
            return
        entry = beat.moment.entry
        shape_id = f"acts/{entry.number}"
        layer = PLAYHEAD + 1
        center = self.stairs.point(entry)
        yield Circle(shape_id, *center, RING_RADIUS, stroke="orange", width=3, layer=layer)
        if chip := self.stairs.chips.get((entry.term, entry.number)):
            box, index = (replace(part, id=f"acts/{part.id}") for part in chip.shapes)
            parts = (replace(box, stroke="orange", width=3), index)
            yield replace(chip, id=f"acts/{chip.id}", shapes=parts, layer=layer)


def _draw_muted_name(name: str, y: float, text: Words) -> Label:
    return muted_text(name, 0, y, text)


@lru_cache(maxsize=64)
def _draw_value(
    name: str, value: int, position: tuple[float, float], form: str, *, is_new: bool
) -> Group:
    is_phone = form == "phone"
    text = "–" if name == "term" and not value else str(value)
    row_name = NAMES[name]
    name_width = widest(row_name, ROW_NAME_SIZE, weight=700)
    room = (PHONE_VALUE_WIDTH if is_phone else VALUE_WIDTH) - name_width - VALUE_GAP
    full_size = SLIDE_VALUE_SIZE if form == "slide" else VALUE_SIZE
    # A long number shrinks to fit beside its name.
    size = min(full_size, max(MIN_VALUE_SIZE, room / widest(text, 1, weight=700)))
    number = Label(
        f"now/{name}",
        name_width + VALUE_GAP if is_phone else VALUE_WIDTH,
        0,
        text,
        size=size,
        weight=700,
        anchor="start" if is_phone else "end",
        fill="text:orange" if is_new else "ink",
    )
    title = body_text(f"row/{name}", 0, 0, row_name, weight=700, size=ROW_NAME_SIZE)
    return Group(f"value/{name}", *position, (title, number), layer=NOTES)


@lru_cache(maxsize=64)
def _draw_member(member: MemberProgress, lane: Box, *, is_live: bool) -> Group:
    shape_id = f"member/{member.name}"
    state = STATES[member.state]
    ink = "ink" if member.state == "up" else "text:bad"
    name = label_names([member.name], lane.x - 2, weight=700)[member.name]
    parts: list[Shape] = [Label(f"{shape_id}/name", 0, 0, name, weight=700, fill=ink)]
    if is_live:
        button = (-BUTTON_WIDTH // 2, -lane.h / 2, BUTTON_WIDTH, lane.h)
        parts.insert(
            0, Rect(f"{shape_id}/button", *button, r=6, fill="card", stroke="grey", width=1)
        )
    x = lane.x - max(MIN_NAME_OFFSET, widest(name, weight=700) / 2 + 2)
    label = Words(f"{member.name} {state.en}", f"{member.name} {state.zh}")
    menu = menu_of(member.status, is_cut=member.is_cut) if is_live else None
    return Group(shape_id, x, lane.level, tuple(parts), layer=NOTES, label=label, menu=menu)

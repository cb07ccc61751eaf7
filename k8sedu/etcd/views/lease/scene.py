"""The picture of leases in one window of time: the leader's band, and a lane for each lease.

All lanes have one scale, unless a TTL is too short to be seen on it. If there are more leases than
lanes, the title's lease and those that end or lose their client are shown, and the others are
counted. A lease without a lane borrows the last one for a step that is about it.

A lane's head is the text beside its plot: the lease's name, its client and the remaining TTL. A
fault is named in its lane or in the band if there is room, and otherwise in a strip below the band.

Left out: Raft's messages; see the view `members`.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import islice
from typing import NamedTuple

from k8sedu.etcd.views.client_faults import (
    OTHER_CLIENTS,
    ROW,
    draw_client_faults,
    is_of_client,
)
from k8sedu.etcd.views.fault_notes import draw_fault_notes, find_named
from k8sedu.etcd.views.leader_band import leader_band
from k8sedu.etcd.views.leadership import Incident, Leadership
from k8sedu.etcd.views.lease.captions import key_count
from k8sedu.etcd.views.lease.description import Describer, format_ttl
from k8sedu.etcd.views.lease.lane import KEYS_GAP, Lane, Slot
from k8sedu.etcd.views.lease.lives import choose_leases, collect_lives, count_attached_keys
from k8sedu.etcd.views.lease.moments import SECOND_US, LeaseState, Moment
from k8sedu.etcd.views.participants import Participant, draw_button
from k8sedu.language import Words, inflect
from k8sedu.stage.layout.required_notes import NoteStrip
from k8sedu.stage.layout.text_styles import body_right, bold_text, muted_right, muted_text
from k8sedu.stage.scenes import axis as time_axis
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER, Form
from k8sedu.stage.scenes.motion import Countdown, Text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Detail, Group, Label, Line, Shape
from k8sedu.stage.scenes.text_metrics import text_width, widest

BAND = 24.0
"""The height of the leader's band."""
FOOT = 18.0
"""The height of the line that says in which revision the keys were deleted."""
EMPTY_FOOT = 2.0
MARGIN = 8
"""The room to the right of the time axis."""
FLATTEST = 6
"""A lease whose TTL is this many times shorter than the longest gets a scale of its own."""
LABEL_GAP = 6
"""The room between a plot and the labels to its left."""
TICK_LENGTH = 3
ZERO_LABEL_RISE = 3
MIN_TTL_LABEL_RISE = 18
"""How far above the zero line the label of a short TTL is, so that it stays clear of "0 s"."""
KEYS_HEADING_WIDTH = 40
KEY_COUNT_DROP = 12
"""The minimum distance from the zero line down to the number of keys, on a slide."""
CHART_NAME_RISE = 16
EMPTY_PLOT_RISE = 60
"""How far above the time axis the plot ends if there is no lease."""
RING_RADIUS = 10
# The three lines beside a plot, measured from its top.
NAME_Y = 2
CLIENT_Y = 22
TTL_Y = 42
TALL_PLOT = 72
"""A plot of this height has room for a fourth line, which names the remaining TTL."""
TTL_HEADING_DROP = 4
TTL_VALUE_DROP = 22
PHONE_HEAD = 22
"""On a phone, name, client and TTL share a line of this height above the lane."""
PHONE_HEAD_RISE = 10
PHONE_HIDDEN_COUNT_Y = BAND + 14
HIDDEN_COUNT_DROP = 15
PHONE_CLIENT_X = 108.0
STRIP_RISE = {"page": 2, "slide": 0, "phone": 4}
"""How far the strip of faults begins above the place of the first lane."""
LARGE_LETTER = 15
MAX_DETAIL_KEYS = 20


class Measures(NamedTuple):
    """What differs between the forms of the picture."""

    left: float
    top: float
    head: float
    """The room above a plot."""
    pitch: float
    """The height of a row of keys."""
    rows: tuple[int, ...]
    """The rows of keys in all lanes together, with one lane, with two, and so on. Its length is
    the maximum number of lanes."""


MEASURES = {
    "page": Measures(left=140, top=28, head=26, pitch=17, rows=(8, 7, 6)),
    "slide": Measures(left=140, top=25, head=18, pitch=9, rows=(6, 6)),
    "phone": Measures(left=76, top=52, head=46, pitch=17, rows=(8, 7, 5)),
}


class Window:
    """The drawing of a period in one form. Its frames share all shapes that do not change."""

    def __init__(
        self,
        shown: Sequence[Moment],
        end_us: int,
        leaders: Leadership,
        form: Form,
        *,
        is_live: bool = False,
        measures: Measures | None = None,
        only: Sequence[int] = (),
        subject: int = 0,
    ) -> None:
        """Draw the moments from the first one to a time, which may be after the last one.

        A chart has `measures` of its own, and may show `only` some leases. The lease `subject`
        gets a lane before all others.
        """
        self.form = form
        self.is_live = is_live
        self.measures = measures or MEASURES[form.name]
        self._first_moment = shown[0]
        if form.name == "phone":
            label_width = max(self.measures.left, self._first_moment.key_labels.width + 7)
            self.measures = self.measures._replace(left=label_width)
        bottom = form.height - time_axis.HEIGHT
        left = self.measures.left
        right = form.width - MARGIN
        self.axis = TimeAxis(shown[0].time_us, end_us, left, right, 0, bottom)
        self.lives = collect_lives(shown)
        if only:
            self.lives = {lease: self.lives[lease] for lease in only if lease in self.lives}
        self.chosen = choose_leases(self.lives, len(self.measures.rows), subject)
        self._incidents = leaders.between(self.axis.start_us, end_us)
        self._has_client_row = self._needs_client_row()
        self._strip = NoteStrip()
        self._slots = list(self._divide_height())
        self._scale_us = max((life.peak_us for life in self.lives.values()), default=0)
        self._gaps = list(self._find_gaps(leaders, end_us))
        self._lanes: dict[int, tuple[Lane, Group]] = {}
        self._heads: dict[tuple[object, ...], tuple[Shape, ...]] = {}
        self._leaders = leaders
        self._first_ends = {
            lease: ends[0].step for lease, life in self.lives.items() if (ends := life.ends)
        }
        self._bands: dict[frozenset[int], tuple[Shape, ...]] = {}
        self._make_room_for_faults()
        self._ruler = (*self.axis.shapes(), *self._draw_names())

    def list_lanes(self, m: Moment) -> list[int]:
        """Return the leases that have a lane at a moment."""
        leases = list(self.chosen)
        if m.lease in self.lives and m.lease not in leases:
            leases[-1] = m.lease
        return leases

    def scene(self, m: Moment, *, title: Words, caption: Words) -> Scene:
        """Return the picture at a moment of the window."""
        leases = self.list_lanes(m)
        lanes = [self._draw_lane(lease) for lease in leases]
        shapes: list[Shape] = [*self._draw_band([lane for lane, _ in lanes]), *self._ruler]
        clients: set[str] = set()
        for lane, frame in lanes:
            shapes += (*lane.shapes, frame, *self._draw_head(lane, m, clients))
            if m.lease == lane.life.lease and (center := lane.places.get((m.step, m.kind))):
                shapes.append(_draw_ring(m, center))
        # A lease that has ended keeps its lane, so one without a lane stays in the count.
        ended_leases = {lease for lease, step in self._first_ends.items() if step <= m.step}
        hidden = sorted(ended_leases.union(m.leases).difference(leases))
        shapes += self._draw_hidden_count(len(hidden))
        if self._has_client_row:
            shapes.append(self._draw_client_row_name(self.axis.left))
        rows = self._describer.describe(m, leases, hidden)
        return self.form.scene(
            shapes, title=title, caption=caption, axis=self.axis, description=rows
        )

    def chart(self) -> tuple[tuple[Shape, ...], tuple[Shape, ...]]:
        """Return the lanes without current values, and narrow labels to the left of x = 0."""
        lanes = [self._draw_lane(lease)[0] for lease in self.chosen]
        # The first name is that of the band, which a chart replaces with a narrow one.
        shapes: list[Shape] = [*self._draw_band(lanes), *islice(self._draw_names(), 1, None)]
        names = [
            body_right("name/leader", -LABEL_GAP, BAND / 2, Words("leader", "领导者"), weight=700)
        ]
        for lane in lanes:
            shapes += (*lane.shapes, *self._draw_scale(lane))
            names += _draw_lane_names(lane, self._first_moment, self.axis.end_us)
        if self._has_client_row:
            names.append(self._draw_client_row_name(0))
        if hidden := len(self.lives) - len(lanes):
            text = Words(f"+{hidden} {inflect(hidden, 'lease')}", f"+{hidden} 个租约")
            names.append(muted_right("leases/more", -12, self.axis.bottom + 10, text))
        return tuple(shapes), tuple(names)

    def faults(self, m: Moment) -> list[str]:
        """Return the ids of the marks of a fault, as they are while no lane is borrowed."""
        shape_id = f"fault/{m.time_us}/{m.step}"
        lanes = [lease for lease in self.chosen if m.step in self._draw_lane(lease)[0].faults]
        return [f"{shape_id}/{lease}" for lease in lanes] or [shape_id]

    # -- once for each window ----------------------------------------------------------------------

    @cached_property
    def _describer(self) -> Describer:
        return Describer(self.lives, self._leaders, (self.axis.start_us, self.axis.end_us))

    def _find_gaps(self, leaders: Leadership, end_us: int) -> Iterator[Box]:
        """Yield the horizontal extent of each period without a leader."""
        for reign, reign_end_us in leaders.spans(self.axis.start_us, end_us):
            if reign.is_gap:
                left = self.axis.x(reign.start_us)
                yield Box(left, 0, self.axis.x(reign_end_us) - left, 0)

    def _make_room_for_faults(self) -> None:
        """Name faults in a strip. That shrinks the lanes, which may push out more labels."""
        unnamed_faults: set[Incident] = set()
        while self._incidents and (newly_unnamed := self._find_unnamed_faults() - unnamed_faults):
            unnamed_faults |= newly_unnamed
            top = self.measures.top - STRIP_RISE[self.form.name]
            self._strip = draw_fault_notes(sorted(unnamed_faults), self.axis, self.form, top)
            self._slots = list(self._divide_height())
            self._lanes.clear()
            self._bands.clear()

    def _find_unnamed_faults(self) -> set[Incident]:
        """Return the faults whose labels fit neither in a lane nor in the band."""
        lanes = [self._draw_lane(lease)[0] for lease in self.chosen]
        # Any lease may borrow the last lane.
        permanent_lanes = lanes[:-1] if len(self.lives) > len(lanes) else lanes
        steps = {step for lane in permanent_lanes for step in lane.named_faults}
        named_faults = find_named(self._incidents, self._draw_band(lanes))
        return {fault for fault in self._incidents if fault.step not in steps} - named_faults

    def _divide_height(self) -> Iterator[Slot]:
        """Divide the height among the lanes. Their plots are equally high."""
        chosen_lives = [self.lives[lease] for lease in self.chosen]
        measures = self.measures
        if not chosen_lives:
            return
        key_counts = [len(life.keys) for life in chosen_lives]
        footer_heights = [FOOT if life.ends else EMPTY_FOOT for life in chosen_lives]
        if len(self.lives) > len(chosen_lives):  # any lease may borrow the last lane
            key_counts[-1] = max(key_counts[-1], 1)
            footer_heights[-1] = FOOT
        rows = _share_rows(key_counts, measures.rows[len(chosen_lives) - 1])
        heights_below = [
            KEYS_GAP + count * measures.pitch + footer
            for count, footer in zip(rows, footer_heights, strict=True)
        ]
        top = measures.top + self._strip.height
        bottom = self.axis.bottom - ROW if self._has_client_row else self.axis.bottom
        plot_height = (bottom - top - sum(heights_below)) / len(chosen_lives) - measures.head
        for position, (count, height_below) in enumerate(zip(rows, heights_below, strict=True)):
            zero = top + measures.head + plot_height
            has_reset_above = any(life.is_reset for life in chosen_lives[:position])
            is_last = position == len(rows) - 1
            yield Slot(
                top,
                peak=zero - plot_height,
                zero=zero,
                rows=count,
                pitch=measures.pitch,
                bottom=zero + height_below,
                is_first=not has_reset_above,
                is_last=is_last,
            )
            top = zero + height_below

    def _draw_lane(self, lease: int) -> tuple[Lane, Group]:
        """Return a lease's lane, and a group with its axes and key names. Both are cached."""
        if lease not in self._lanes:
            life = self.lives[lease]
            slot = self._slots[self.chosen.index(lease) if lease in self.chosen else -1]
            if self.form.name == "phone":  # the lease's name is above its plot
                slot = slot._replace(top=slot.top + PHONE_HEAD)
            is_flat = life.peak_us * FLATTEST < self._scale_us
            scale_us = life.peak_us if is_flat else self._scale_us
            lane = Lane(life, slot, self.axis, scale_us, self._gaps)
            parts = (*self._draw_scale(lane), *self._draw_key_names(lane))
            self._lanes[lease] = lane, Group(f"lane/{lease}/frame", 0, 0, parts, layer=NOTES)
        return self._lanes[lease]

    def _needs_client_row(self) -> bool:
        """Return whether a client has a fault that its lane does not show at all times."""
        # Any lease may borrow the last lane.
        permanent_leases = self.chosen[:-1] if len(self.lives) > len(self.chosen) else self.chosen
        permanent_lives = [self.lives[lease] for lease in permanent_leases]
        marked_steps = {
            moment.step
            for life in permanent_lives
            for moment in life.moments
            if life.is_hit_by(moment)
        }
        return any(
            is_of_client(fault) and fault.step not in marked_steps for fault in self._incidents
        )

    def _draw_client_row_name(self, edge: float) -> Label:
        return muted_right(
            "clients/name", edge - LABEL_GAP, self.axis.bottom - ROW / 2, OTHER_CLIENTS
        )

    def _draw_band(self, lanes: Sequence[Lane]) -> tuple[Shape, ...]:
        """Draw the band, and the faults that no lane shows."""
        marked_steps = frozenset(step for lane in lanes for step in lane.faults)
        if marked_steps not in self._bands:
            unmarked_faults = [fault for fault in self._incidents if fault.step not in marked_steps]
            member_faults = [fault for fault in unmarked_faults if not is_of_client(fault)]
            client_faults = list(filter(is_of_client, unmarked_faults))
            band = leader_band(
                self._leaders, self.axis, height=BAND, incidents=member_faults, has_terms=False
            )
            client_row = draw_client_faults(client_faults, self.axis, self.axis.bottom - ROW)
            self._bands[marked_steps] = (*band, *self._strip.shapes, *client_row)
        return self._bands[marked_steps]

    def _draw_names(self) -> Iterator[Shape]:
        axis = self.axis
        leader = Words("etcd leader", "etcd 领导者")
        if self.form.name == "phone":
            leader = Words("leader", "领导者")
        yield bold_text("name/leader", 0, BAND / 2, leader, size=14)
        if self.lives:
            return
        top = self.measures.top + self.measures.head
        zero = axis.bottom - EMPTY_PLOT_RISE
        yield Line("empty/scale", axis.left, top, axis.left, zero, stroke="grey", width=1)
        yield Line("empty/zero", axis.left, zero, axis.right, zero, stroke="grey", layer=NOTES)
        yield muted_right("empty/ttl", axis.left - 8, top + 8, "TTL")
        text = Words("no lease in this period", "这段时间没有租约")
        middle = (axis.left + axis.right) / 2, (top + zero) / 2
        yield Label("empty", *middle, text, size=15, fill="muted", halo="paper", layer=NOTES)

    def _draw_scale(self, lane: Lane) -> Iterator[Shape]:
        """Draw the two axes of a plot, with ticks at zero and at the lease's TTL."""
        slot = lane.slot
        left = self.axis.left
        shape_id = f"lane/{lane.life.lease}/scale"
        yield Line(
            f"{shape_id}/zero", left, slot.zero, self.axis.right, slot.zero, stroke="grey", width=1
        )
        yield Line(shape_id, left, slot.peak, left, slot.zero, stroke="grey", width=1)
        ttl_s = lane.life.ttl_s
        y = lane.y(ttl_s * SECOND_US)
        yield Line(f"{shape_id}/tick", left - TICK_LENGTH, y, left, y, stroke="grey", width=1)
        label_y = min(y, slot.zero - MIN_TTL_LABEL_RISE)
        yield muted_right(f"{shape_id}/ttl", left - LABEL_GAP, label_y, format_ttl(ttl_s))
        yield muted_right(f"{shape_id}/0", left - LABEL_GAP, slot.zero - ZERO_LABEL_RISE, "0 s")

    def _draw_key_names(self, lane: Lane) -> Iterator[Shape]:
        if self.form.is_brief:
            return
        right = self.axis.left - LABEL_GAP
        shape_id = f"lane/{lane.life.lease}/key"
        for row, key in enumerate(lane.named_keys()):
            y = lane.slot.row_y(row)
            opacity = since(lane.life.keys[key][0].start_us)
            name = self._first_moment.key_labels[key]
            tooltip = self._first_moment.key_labels.tooltip(key)
            yield body_right(
                f"{shape_id}/{row}/name", right, y, name, opacity=opacity, label=tooltip
            )
            is_below_ttl = self.form.name == "phone" or y > lane.slot.peak + TTL_Y + LETTER
            if not row and is_below_ttl and text_width(name) < right - KEYS_HEADING_WIDTH:
                heading = Words("keys", "键")
                yield muted_text(f"{shape_id}s", 0, y, heading, opacity=opacity)

    # -- at each moment ----------------------------------------------------------------------------

    def _draw_head(self, lane: Lane, moment: Moment, drawn_clients: set[str]) -> tuple[Shape, ...]:
        """Return the name of a lane with its current values.

        `drawn_clients` holds the clients of the lanes above, and gains this lane's. A client
        that appears again needs another shape ID.
        """
        life = lane.life
        state = moment.leases.get(life.lease)
        end = None
        if state is None:
            # A lease that has ended shows its last state; one not granted yet shows nothing.
            end = next(
                (ending for ending in reversed(life.ends) if ending.step <= moment.step), None
            )
            if end is None:
                return ()
            state = end.before[life.lease]
        has_button = self.is_live and state.client in moment.frame["clients"]
        holder = Participant.read(moment.frame, state.client) if has_button else None
        is_repeated = state.client in drawn_clients
        drawn_clients.add(state.client)
        # Set if a line of the script asks about this lease right now.
        query_us = moment.time_us if moment.kind == "line" and moment.lease == life.lease else None
        cache_key = (
            state,
            end.step if end else None,
            holder,
            is_repeated,
            query_us,
            moment.paused_leader,
            count_attached_keys(life, moment.time_us, 0),
        )
        if cache_key not in self._heads:
            name = self._draw_lease_name(lane, state, is_alive=end is None)
            client_shapes = self._draw_client(lane, state, holder, is_repeated=is_repeated)
            ttl = self._draw_remaining_ttl(lane, state, end, query_us, paused=moment.paused_leader)
            self._heads[cache_key] = (
                name,
                *client_shapes,
                *ttl,
                *self._draw_key_count(lane, moment.time_us),
            )
        return self._heads[cache_key]

    def _draw_lease_name(self, lane: Lane, state: LeaseState, *, is_alive: bool) -> Group:
        is_phone = self.form.name == "phone"
        shape_id = f"lease/{state.lease}"
        max_width = self.axis.left - 8 - text_width(format_ttl(lane.life.ttl_s))
        number = self._first_moment.label(state.lease)
        name = Words(f"Lease {number}", f"租约 {number}")
        has_room = is_phone or widest(name, LARGE_LETTER, weight=600) <= max_width
        size = LARGE_LETTER if has_room else LETTER
        parts = (bold_text(f"{shape_id}/name", 0, 0, name, size=size),)
        y = lane.slot.top - PHONE_HEAD_RISE if is_phone else lane.slot.peak + NAME_Y
        label = Words(f"lease {state.lease}", f"租约 {state.lease}")
        details = _list_details(state) if is_alive else ()
        menu = "lease" if self.is_live and is_alive else None
        return Group(shape_id, 0, y, parts, layer=NOTES, label=label, details=details, menu=menu)

    def _draw_client(
        self, lane: Lane, state: LeaseState, holder: Participant | None, *, is_repeated: bool
    ) -> Iterator[Shape]:
        if not state.client:
            return
        name = state.client
        shape_id = f"client/{name}/{state.lease}" if is_repeated else f"client/{name}"
        text = Words(f"client {name}", f"客户端 {name}")
        if self.form.name == "phone":
            position = PHONE_CLIENT_X, lane.slot.top - PHONE_HEAD_RISE
        else:
            position = 0.0, lane.slot.peak + CLIENT_Y
        if holder:
            yield draw_button(shape_id, position, text, holder)
        else:
            text = Words(f"of {text.en}", text.zh)
            yield muted_text(shape_id, *position, text, halo=self._choose_halo(), layer=NOTES)

    def _choose_halo(self) -> str | None:
        """On a phone, a lane's name is written across the gaps."""
        return "paper" if self.form.name == "phone" else None

    def _draw_remaining_ttl(
        self,
        lane: Lane,
        state: LeaseState,
        end: Moment | None,
        query_us: int | None,
        *,
        paused: str,
    ) -> Iterator[Shape]:
        shape_id = f"lease/{state.lease}"
        slot = lane.slot
        is_tall = slot.zero - slot.peak >= TALL_PLOT and self.form.name != "phone"
        # A paused leader's clock keeps running, so its countdown is not on hold.
        text: Text = Words("unknown", "未知") if paused else Words("on hold", "暂停计时")
        role = "text:vermillion"
        if end is not None:
            text = Words("expired", "已到期") if end.is_expiry else Words("revoked", "已撤销")
        elif state.expiry_us is not None:
            template = Words("{} s", "{} 秒") if is_tall else Words("{} s left", "剩 {} 秒")
            text = Countdown(state.expiry_us, template, SECOND_US)
            role = "ink"
            if query_us is not None and self.form.name == "slide" and not state.has_expired:
                # A countdown rounds up, and would contradict etcd's answer, which rounds down.
                text = time_axis.duration(state.expiry_us - query_us)
        x = 0.0
        y = slot.peak + TTL_Y
        anchor = "start"
        if self.form.name == "phone":
            x = self.axis.right
            y = slot.top - PHONE_HEAD_RISE
            anchor = "end"
        elif is_tall:
            name = Words("remaining TTL", "剩余 TTL")
            yield muted_text(f"{shape_id}/what", 0, y + TTL_HEADING_DROP, name)
            y += TTL_VALUE_DROP
        size = LARGE_LETTER if is_tall and state.ttl_s < 10**6 else LETTER
        style = {
            "size": size,
            "weight": 600,
            "anchor": anchor,
            "fill": role,
            "halo": self._choose_halo(),
        }
        yield Label(f"{shape_id}/rest", x, y, text, layer=NOTES, **style)  # type: ignore[arg-type]  # fields of a label

    def _draw_key_count(self, lane: Lane, now_us: int) -> Iterator[Shape]:
        """Write how many keys without a name have been attached so far."""
        count = _count_unnamed_keys(lane, now_us)
        slot = lane.slot
        y = slot.row_y(slot.rows - 1)
        text = key_count(count)
        if self.form.is_brief:
            count = count_attached_keys(lane.life, now_us, 0)
            y = max(slot.row_y((slot.rows - 1) / 2), slot.zero + KEY_COUNT_DROP)
            text = key_count(count)
        elif slot.rows > 1:
            text = Words(f"+{count} more", f"另有 {count} 个")
        if count:
            yield body_right(f"lease/{lane.life.lease}/more", self.axis.left - LABEL_GAP, y, text)

    def _draw_hidden_count(self, count: int) -> Iterator[Shape]:
        if count:
            qualifier = "" if self.form.name == "phone" else " more"
            text = Words(f"+{count}{qualifier} {inflect(count, 'lease')}", f"+{count} 个租约")
            x = 0.0
            y = self.axis.bottom + HIDDEN_COUNT_DROP
            if self.form.name == "phone":
                x = self.axis.right - widest(text, weight=600)
                y = PHONE_HIDDEN_COUNT_Y
            yield bold_text("leases/more", x, y, text, halo=self._choose_halo(), layer=NOTES)


def _draw_lane_names(lane: Lane, moment: Moment, end_us: int) -> Iterator[Label]:
    """Name a lease and its keys beside a chart."""
    shape_id = f"lease/{lane.life.lease}"
    number = moment.label(lane.life.lease)
    name = Words(f"Lease {number}", f"租约 {number}")
    yield body_right(shape_id, -LABEL_GAP, lane.slot.peak - CHART_NAME_RISE, name, weight=700)
    height = lane.slot.zero - lane.y(lane.life.ttl_s * SECOND_US)
    if height > 3 * LETTER:
        yield muted_right(
            f"{shape_id}/what",
            -LABEL_GAP,
            lane.slot.zero - height / 2,
            Words("TTL left", "剩余 TTL"),
        )
    keys: list[str | Words] = [moment.key_labels[key] for key in lane.named_keys()]
    if count := _count_unnamed_keys(lane, end_us):
        keys.append(Words(f"+{count} more", f"另有 {count} 个") if keys else key_count(count))
    for row, text in enumerate(keys):
        yield body_right(f"{shape_id}/key/{row}", -LABEL_GAP, lane.slot.row_y(row), text)


def _share_rows(demands: Sequence[int], total: int) -> list[int]:
    """Divide rows evenly, but give no lane more than it wants.

    >>> _share_rows([30, 1, 4], 6)
    [3, 1, 2]
    """
    # Deal the rows out in rounds, one to each lane that still wants one.
    turns = (lane for row in range(total) for lane, count in enumerate(demands) if count > row)
    recipients = list(islice(turns, total))
    return [recipients.count(lane) for lane in range(len(demands))]


def _count_unnamed_keys(lane: Lane, now_us: int) -> int:
    return count_attached_keys(lane.life, now_us, len(lane.named_keys()))


def _draw_ring(moment: Moment, center: tuple[float, float]) -> Circle:
    """Draw the ring around the mark that appears in this step."""
    return Circle(
        f"now/{moment.step}/{moment.kind}",
        *center,
        RING_RADIUS,
        stroke="orange",
        width=2.5,
        layer=NOTES,
    )


def _list_details(state: LeaseState) -> tuple[Detail, ...]:
    keys = ", ".join(state.keys[:MAX_DETAIL_KEYS])
    if len(state.keys) > MAX_DETAIL_KEYS:
        keys += ", …"
    return (("TTL", f"{state.ttl_s} s"), (key_count(len(state.keys)), keys or "–"))

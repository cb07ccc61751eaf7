"""The lane of one lease: its remaining TTL as a sawtooth, and its keys as bars below it.

A KeepAlive is a green dot, and the reset by a new leader a thick purple arrow. The countdown of a
former leader continues as a dashed line, with no area under it: no member counts it.

A label has several wordings, longest first, and several possible spots. It takes the first pair
that fits between the shapes and labels drawn so far, or is omitted. A `role` is a color's name.

Left out: the names of keys on a slide.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise, product
from typing import NamedTuple

from k8sedu.etcd.reasons import UNCERTAIN_ERRORS
from k8sedu.etcd.store.lease import SPREAD_FROM
from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.leadership import KINDS, REPAIRS
from k8sedu.etcd.views.lease.lives import KeyPeriod, Life, Slope, merge_periods
from k8sedu.etcd.views.lease.mark_styles import (
    BRIEF_NAMES,
    DOTS,
    GREEN,
    NAMES,
    OPPOSITES,
    PURPLE,
    RED,
    VERBS,
    choose_failure_names,
)
from k8sedu.etcd.views.lease.moments import SECOND_US, Moment
from k8sedu.etcd.views.lease.spots import (
    ABOVE,
    AROUND,
    BEFORE_EXPIRY,
    STACKED_ABOVE,
    LaneNotes,
    spans_any,
)
from k8sedu.language import Words, say
from k8sedu.stage.layout.notes import SHARE_LEFT_OF_ANCHOR, Spot
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

LINE = 16.0
"""The distance between two lines of a label."""
DOT = 4.5
"""The radius of a moment's dot."""
KEYS_GAP = 6
"""The room between a plot and its first row of keys."""
BAR_GAP = 3
MAX_BAR_HEIGHT = 11
PAST_BAR_END = 20
"""The offset of a label from the end of a bar, which leaves room for the icon."""
MIN_ARROW_LENGTH = 18
ARROW_WIDTH = 6
MAX_END_ICON_SIZE = 15
FAULT_ICON_SIZE = 18
FAULT_CLEARANCE = 7
"""How far labels stay from the center of a fault's icon."""
END_LABEL_DROP = 9
"""How far below the last row of keys the end of a lease is labeled."""
END_LABEL_GAP = 4
GAP_LABEL_INDENT = 5
MAX_LABEL_CANDIDATES = 6
"""How many marks of one kind are tried in the search for room for their label."""
NOTE_RISE = 12
"""How far above the zero line a note on a period is."""
MIN_RISE = 7
"""How far above the zero line a mark's label must be."""
STEM_RISE = 20
"""An expiry's label that is farther above the zero line gets a line to its dot."""
NO_LEASE = Words("exists without a lease", "键仍存在，没有租约")
REQUESTS = ("request_failed", "line")
"""The kinds of moments whose dots are labeled with a request and its answer."""


class Slot(NamedTuple):
    """The vertical space of a lane: labels from `top`, the plot from `peak` down to `zero`, and
    `rows` of keys, each `pitch` high.
    """

    top: float
    peak: float
    zero: float
    rows: int
    pitch: float
    bottom: float
    is_first: bool = True
    """Whether it is the first lane that can explain a reset: no lane above it has one."""
    is_last: bool = True
    """Whether it is the bottom lane, which alone labels gaps and the renewal interval."""

    def row_y(self, row: float) -> float:
        """Return the middle of a row of keys."""
        return self.zero + KEYS_GAP + (row + 0.5) * self.pitch


class Lane:
    """The shapes of one lease in a slot.

    Attributes:
        shapes: what the playhead uncovers, and the marks and labels above it.
        places: the step and kind of a moment → the place of its mark.
        faults: the steps of the faults that the lane marks.
        named_faults: those of them whose label has room.
    """

    def __init__(
        self, life: Life, slot: Slot, axis: TimeAxis, scale_us: int, gaps: Sequence[Box]
    ) -> None:
        """Draw a lane whose plot is `scale_us` high. `gaps` are the periods without a leader."""
        self.life = life
        self.slot = slot
        self.axis = axis
        self.scale_us = scale_us
        self.places: dict[tuple[int, str], Point] = {}
        self.faults: set[int] = set()
        self.named_faults: set[int] = set()
        self._id_prefix = f"lane/{life.lease}"
        self._gaps = gaps
        self._notes = LaneNotes(
            Box(axis.left + 2, slot.top, axis.right - axis.left - 2, slot.bottom - slot.top)
        )
        self._marks: list[Shape] = []
        self._labels: list[Label] = []
        background = (
            *self._draw_sawtooth(),
            *self._draw_old_countdowns(),
            *self._draw_bars(),
            *self._draw_free_keys(),
        )
        self._draw_marks()
        self._draw_labels()
        self.shapes = (
            Group(self._id_prefix, 0, 0, background, layer=1),
            Group(f"{self._id_prefix}/notes", 0, 0, (*self._marks, *self._labels), layer=NOTES),
        )

    def y(self, left_us: float) -> float:
        """Return the height of a remaining TTL."""
        return self.slot.zero - (self.slot.zero - self.slot.peak) * min(left_us / self.scale_us, 1)

    def named_keys(self) -> list[str]:
        """Return the keys with a row of their own. All others share the last row."""
        keys = list(self.life.keys)
        return keys if len(keys) <= self.slot.rows else keys[: self.slot.rows - 1]

    # -- shapes that the playhead uncovers ---------------------------------------------------------

    def _list_corners(self, slope: Slope) -> list[Point]:
        """Return the corners of a countdown, which runs flat once it has reached zero."""
        zero_us = min(max(slope.expiry_us, slope.start_us), slope.end_us)
        times = dict.fromkeys((slope.start_us, zero_us, slope.end_us))
        right = self.axis.right - 1.5  # the round end of a line must stay behind the curtain
        return [
            (min(self.axis.x(time_us), right), self.y(slope.left_us(time_us))) for time_us in times
        ]

    def _draw_sawtooth(self) -> Iterator[Shape]:
        polylines: list[list[Point]] = []
        # Consecutive slopes form one line, which breaks where no leader counts down.
        for number, slope in enumerate(self.life.slopes):
            if not number or slope.start_us != self.life.slopes[number - 1].end_us:
                polylines.append([])
            polylines[-1] += self._list_corners(slope)
        for number, polyline in enumerate(polylines):
            self._notes.lines += pairwise(polyline)
            start_x, _ = polyline[0]
            end_x, _ = polyline[-1]
            area = [(start_x, self.slot.zero), *polyline, (end_x, self.slot.zero)]
            yield Path(
                f"{self._id_prefix}/area/{number}", _format_path(area) + "Z", fill="wash:blue"
            )
            yield Path(
                f"{self._id_prefix}/ttl/{number}", _format_path(polyline), stroke="ink", width=2
            )

    def _draw_old_countdowns(self) -> Iterator[Shape]:
        for number, slope in enumerate(self.life.ghosts):
            points = self._list_corners(slope)
            start = points[0]
            end = points[-1]
            self._notes.lines.append((start, end))
            yield Line(f"{self._id_prefix}/old/{number}", *start, *end, stroke="muted", dashed=True)

    def _draw_bars(self) -> Iterator[Shape]:
        named_keys = self.named_keys()
        keys = self.life.keys
        rows = [keys[key] for key in named_keys]
        if len(named_keys) < len(keys):
            unnamed_keys = list(keys)[len(named_keys) :]
            rows.append(merge_periods([period for key in unnamed_keys for period in keys[key]]))
        height = min(self.slot.pitch - BAR_GAP, MAX_BAR_HEIGHT)
        for row, periods in enumerate(rows):
            y = self.slot.row_y(row)
            label = named_keys[row] if row < len(named_keys) else None
            for number, period in enumerate(periods):
                name = f"{self._id_prefix}/key/{row}/{number}"
                left = self.axis.x(period.start_us)
                box = Box(left, y - height / 2, max(self.axis.x(period.end_us) - left, 1), height)
                self._notes.keep_clear(box)
                if period.how:
                    self._draw_bar_end(f"{name}/{period.how}", period, y)
                yield Rect(name, *box, r=3, fill="sky", label=label)

    def _draw_free_keys(self) -> Iterator[Shape]:
        """Draw a gray bar while a key exists without a lease. Labels may overlap it."""
        named_keys = self.named_keys()
        free = self.life.free
        unnamed_periods = [
            period
            for key in self.life.keys
            if key not in named_keys
            for period in free.get(key, ())
        ]
        height = self.slot.pitch - BAR_GAP
        rows = [free.get(key, []) for key in named_keys]
        rows.append(merge_periods(unnamed_periods))
        for row, periods in enumerate(rows):
            y = self.slot.row_y(row)
            for number, period in enumerate(periods):
                name = f"{self._id_prefix}/free/{row}/{number}"
                left = self.axis.x(period.start_us)
                width = max(min(self.axis.x(period.end_us), self.axis.right - 1) - left, 1)
                if period.how:
                    self._draw_bar_end(f"{name}/{period.how}", period, y)
                bar = f"M0,0H{format_svg_number(width)}V{format_svg_number(height)}H0Z"
                yield Path(name, bar, x=left, y=y - height / 2, fill="tint:grey", label=NO_LEASE)

    # -- marks -------------------------------------------------------------------------------------

    def _draw_bar_end(self, name: str, period: KeyPeriod, y: float) -> None:
        size = min(self.slot.pitch + BAR_GAP, MAX_END_ICON_SIZE)
        x = min(self.axis.x(period.end_us) + size / 2, self.axis.right - size / 2)
        icon, role = ("cross", "vermillion") if period.how == "deleted" else ("arrow", "muted")
        self._notes.keep_clear(Box(x - size / 2, y - size / 2, size, size))
        opacity = since(period.end_us)
        self._marks.append(Icon(name, x, y, icon, size=size, fill=role, opacity=opacity))

    def _draw_marks(self) -> None:
        last_dot_x = -DOT
        for moment in self.life.moments:
            x = self.axis.x(moment.time_us)
            is_this_lease = moment.lease == self.life.lease
            if moment.kind == "keep_alive" and is_this_lease:
                center = x, self.y(moment.detail["ttl_s"] * SECOND_US)
                self.places[moment.step, moment.kind] = center
                if x - last_dot_x >= DOT:  # closer dots would be one smear
                    self._draw_dot(moment, center, fill="green", stroke="paper", width=1)
                    last_dot_x = x
            elif moment.kind == "lessor_promoted":
                self._draw_reset_arrow(moment)
            elif self.life.is_hit_by(moment):
                self._draw_fault(moment)
            elif is_this_lease and moment.kind in DOTS and not self._is_first_grant(moment):
                fill, stroke = DOTS[moment.kind]
                self._draw_dot(
                    moment, (x, self._find_mark_y(moment)), fill=fill, stroke=stroke, width=1.5
                )

    def _is_first_grant(self, moment: Moment) -> bool:
        """Return whether a moment begins the lane, which needs no mark."""
        return moment.kind == "lease_grant" and moment.time_us == self.life.since_us

    def _find_mark_y(self, moment: Moment) -> float:
        """Return the height at which a moment is marked."""
        lease_state = moment.leases.get(self.life.lease) or moment.before.get(self.life.lease)
        if lease_state is None or moment.kind in ("old_deadline", "lease_expired", "lease_lost"):
            return self.slot.zero
        if moment.kind in ("lease_revoke", "lease_checkpoint", "rewrite", *REQUESTS):
            return self.y(max((lease_state.expiry_us or 0) - moment.time_us, 0))
        return self.y(lease_state.ttl_s * SECOND_US)

    def _draw_dot(
        self, moment: Moment, center: Point, *, fill: str, stroke: str, width: float
    ) -> None:
        x, y = center
        if moment.is_expiry and y == self.slot.zero:
            return  # the dot of the expiry is next to it
        self.places[moment.step, moment.kind] = center
        self._notes.keep_clear(Box(x - DOT, y - DOT, 2 * DOT, 2 * DOT))
        name = f"{self._id_prefix}/{moment.kind}/{moment.time_us}/{moment.step}"
        opacity = since(moment.time_us)
        self._marks.append(
            Circle(name, *center, DOT, fill=fill, stroke=stroke, width=width, opacity=opacity)
        )

    def _draw_reset_arrow(self, moment: Moment) -> None:
        lease_state = moment.leases[self.life.lease]
        if lease_state.expiry_us is None:
            return
        x = self.axis.x(moment.time_us)
        tip_y = self.y(lease_state.expiry_us - moment.time_us) - 2
        old_remaining_us = max((lease_state.old_expiry_us or 0) - moment.time_us, 0)
        # Just after a KeepAlive the jump is tiny, and the arrow must still look like one.
        tail_y = max(self.y(old_remaining_us), tip_y + MIN_ARROW_LENGTH)
        self.places[moment.step, moment.kind] = x, tip_y
        self._notes.keep_clear(Box(x - ARROW_WIDTH / 2, tip_y, ARROW_WIDTH, tail_y - tip_y))
        name = f"{self._id_prefix}/reset/{moment.time_us}"
        points = [(x, tail_y), (x, tip_y)]
        self._marks.append(
            thread(name, points, role=PURPLE, width=4, opacity=since(moment.time_us))
        )

    def _draw_fault(self, moment: Moment) -> None:
        x = self.axis.x(moment.time_us)
        y = self._find_mark_y(moment)
        self.places[moment.step, moment.kind] = x, y
        self.faults.add(moment.step)
        side = 2 * FAULT_CLEARANCE
        self._notes.keep_clear(Box(x - FAULT_CLEARANCE, y - FAULT_CLEARANCE, side, side))
        name = f"fault/{moment.time_us}/{moment.step}/{self.life.lease}"
        icon = KINDS[moment.kind].icon or "bolt"
        fill = "green" if moment.kind in REPAIRS else "vermillion"
        opacity = since(moment.time_us)
        label = self._describe_fault(moment)
        self._marks.append(
            Icon(name, x, y, icon, size=FAULT_ICON_SIZE, fill=fill, opacity=opacity, label=label)
        )

    def _describe_fault(self, moment: Moment) -> Words:
        client = moment.leases[self.life.lease].client
        en, zh = VERBS[moment.kind]
        return Words(f"{client} {en}", f"{client} {zh}")

    # -- labels, the most important first ----------------------------------------------------------

    def _draw_labels(self) -> None:
        for moment in self.life.ends:
            self._draw_end_label(moment)
        marked_moments = [
            moment
            for moment in self.life.moments
            if (moment.step, moment.kind) in self.places
            and (moment.lease == self.life.lease or moment.kind not in NAMES)
        ]
        for moment in marked_moments:
            if moment.kind == "lease_expired":
                self._draw_deadline_label(moment, weight=600)
        for moment in marked_moments:
            if moment.kind == "lessor_promoted":
                self._draw_reset_label(moment)
            elif moment.kind in KINDS:
                role = GREEN if moment.kind in REPAIRS else RED
                if self._draw_label_near(
                    moment, [[self._describe_fault(moment)]], role, weight=600
                ):
                    self.named_faults.add(moment.step)
            elif moment.kind in REQUESTS:
                self._draw_request_label(moment)
        self._draw_routine_labels(marked_moments)
        self._draw_detached_labels()
        if self.slot.is_last:
            self._draw_gap_labels()
            self._draw_interval_label()

    def _draw_routine_labels(self, marked_moments: Sequence[Moment]) -> None:
        """Name each kind of routine mark once, where there is room, and every old deadline."""
        for kind, (full_name, role) in NAMES.items():
            wordings = [full_name, BRIEF_NAMES[kind]] if kind in BRIEF_NAMES else [full_name]
            same_kind = [moment for moment in marked_moments if moment.kind == kind]
            if kind == "keep_alive_lost":
                same_kind, wordings = choose_failure_names(same_kind)
            candidates = same_kind[:MAX_LABEL_CANDIDATES]
            for text, moment in product(wordings, candidates):
                if kind == "old_deadline":
                    self._draw_deadline_label(moment, weight=400)
                elif kind != "lease_expired":  # expiries already have their labels
                    had_room = self._draw_label_near(moment, [[text]], role, weight=400)
                    if had_room:
                        break

    def _draw_request_label(self, moment: Moment) -> None:
        verb = moment.detail["command"].partition(" ")[0]
        if find_error(moment.detail) and moment.detail.get("error") not in UNCERTAIN_ERRORS:
            answer = Words("rejected", "被拒绝")
        elif "ttl_s" in moment.detail:
            answer = say("returns {t} s", "返回 {t} 秒", t=moment.detail["ttl_s"])
        else:
            answer = Words("no answer", "没有回复")
        role = RED if moment.kind == "request_failed" else "ink"
        one_line = say("{v}: {a}", "{v}：{a}", v=verb, a=answer)
        self._draw_label_near(moment, [[one_line], [verb, answer], [answer]], role, weight=400)

    def _draw_deadline_label(self, moment: Moment, *, weight: int) -> None:
        """Name the point at which a countdown reaches zero, with its time."""
        text, role = NAMES[moment.kind]
        time = duration(moment.time_us)
        one_line = Words(f"{text.en} at {time}", f"{time} {text.zh}")
        shortest = time if moment.kind == "lease_expired" else text
        self._draw_label_near(moment, [[text, time], [one_line], [shortest]], role, weight=weight)

    def _draw_gap_labels(self) -> None:
        """Label each period without a leader with its length."""
        gap_start_by_end = {
            after.start_us: before.end_us for before, after in pairwise(self.life.slopes)
        }
        for moment in self.life.moments:
            ends_gap = moment.leader and not moment.former and moment.time_us in gap_start_by_end
            is_about_all_leases = moment.lease == 0
            if ends_gap and is_about_all_leases:
                length = duration(moment.time_us - gap_start_by_end[moment.time_us])
                text = Words(f"no leader for {length}", f"{length} 内没有领导者")
                spot = Spot(
                    self.axis.x(moment.time_us) + GAP_LABEL_INDENT, self.slot.zero - NOTE_RISE
                )
                # A gap at the very start of the lane may have begun earlier.
                is_length_known = gap_start_by_end[moment.time_us] > self.life.since_us
                if is_length_known:
                    self._draw_label(moment, "gap", [[text]], [spot], RED, weight=400)

    def _draw_interval_label(self) -> None:
        """Say how often the client renews the lease, once three KeepAlives have come evenly."""
        keep_alives = [
            moment
            for moment in self.life.moments
            if (moment.kind, moment.lease) == ("keep_alive", self.life.lease)
        ]
        for first, second, third in zip(
            keep_alives, keep_alives[1:], keep_alives[2:], strict=False
        ):
            # Intervals count as even if they round to the same tenth of a second.
            interval = duration(round(third.time_us - second.time_us, -5))
            if interval == duration(round(second.time_us - first.time_us, -5)):
                text = Words(f"renewed every {interval}", f"每 {interval} 续约一次")
                spot = Spot(self.axis.x(first.time_us), self.slot.zero - NOTE_RISE)
                self._draw_label(third, "rhythm", [[text]], [spot], GREEN, weight=400)
                return

    def _draw_detached_labels(self) -> None:
        """Label the keys that exist outside this lease."""
        rows = {key: row for row, key in enumerate(self.named_keys())}
        for moment in self.life.moments:
            if (
                moment.kind == "free_key"
                and (key := moment.detail["key"]) in moment.free_keys
                and key in rows
            ):
                spot = Spot(self.axis.x(moment.time_us) + PAST_BAR_END, self.slot.row_y(rows[key]))
                wordings = [[NO_LEASE], [Words("no lease", "无租约")]]
                self._draw_label(moment, f"free/{rows[key]}", wordings, [spot], "ink", weight=400)
            for lease, key, action in moment.changes:
                if (lease, action) == (self.life.lease, "detached") and key in rows:
                    spot = Spot(
                        self.axis.x(moment.time_us) + PAST_BAR_END, self.slot.row_y(rows[key])
                    )
                    text = (
                        Words("moves", "改绑")
                        if moment.lease != lease
                        else Words("detached", "已解绑")
                    )
                    self._draw_label(
                        moment, f"detached/{rows[key]}", [[text]], [spot], "ink", weight=400
                    )

    def _draw_end_label(self, moment: Moment) -> None:
        revision = moment.detail["revision"]
        slot = self.slot
        jump = f"{revision - 1} → {revision}"
        wordings = [
            Words(f"deleted in one revision: {jump}", f"在同一个修订版本中删除：{jump}"),
            Words(f"revision {jump}", f"修订版本 {jump}"),
        ]
        if not moment.detail["changed"]:
            # Without keys there is no new revision. Give the time instead, which shows that the
            # lease outlasts its TTL until the leader's next check.
            time = duration(moment.time_us)
            wordings = (
                [Words(f"lease ends at {time}", f"租约在 {time} 结束")] if moment.is_expiry else []
            )
        x = self.axis.x(moment.time_us)
        y = slot.row_y(slot.rows - 0.5) + END_LABEL_DROP
        spots = [
            Spot(x - END_LABEL_GAP, y, "end"),
            Spot(x + END_LABEL_GAP, y),
            Spot(self.axis.left + END_LABEL_GAP, y),
        ]
        self._draw_label(moment, "deleted", [[text] for text in wordings], spots, RED, weight=600)

    def _draw_reset_label(self, moment: Moment) -> None:
        lease_state = moment.leases[self.life.lease]
        ttl_us = (lease_state.checkpoint_s or lease_state.ttl_s) * SECOND_US
        extra_us = (lease_state.expiry_us or 0) - moment.time_us - ttl_us
        extra = duration(round(extra_us, -4))  # to the nearest 10 ms
        en, zh = ("checkpoint", "检查点") if lease_state.checkpoint_s else ("TTL", "TTL")
        new_ttl = Words(f"to {en} + {extra}", f"到 {zh} + {extra}")
        explained_ttl = Words(f"{new_ttl.en} (election timeout)", f"{new_ttl.zh}（选举超时）")
        if len(moment.leases) >= SPREAD_FROM:  # so many leases are also spread over time
            explained_ttl = new_ttl
        reset = Words("Reset by the new leader", "新领导者重置")
        one_line = Words(f"Reset {new_ttl.en}", f"重置{new_ttl.zh}")
        short = Words("reset", "重置")
        wordings = [[reset, explained_ttl], [reset, new_ttl], [one_line], [short, new_ttl], [short]]
        if not (self.slot.is_first or lease_state.checkpoint_s):
            # A lane above already explains the reset.
            wordings = [[Words("reset too", "同样重置")], [short]]
        self._draw_label_near(moment, wordings, PURPLE, weight=600)

    def _draw_label_near(
        self, moment: Moment, wordings: Sequence[Sequence[str | Words]], role: str, *, weight: int
    ) -> bool:
        """Write a label beside the mark of a moment; return whether it had room."""
        x, y = self.places[moment.step, moment.kind]
        offsets = ABOVE if y == self.slot.zero else AROUND
        if moment.kind == "lease_expired":
            offsets = (*BEFORE_EXPIRY, *offsets)
        elif moment.kind in REQUESTS and y == self.slot.zero:
            offsets = (*STACKED_ABOVE, *offsets)
        spots = [spot._replace(x=x + spot.x, y=y + spot.y) for spot in offsets]
        # Below the sawtooth, a lost KeepAlive's label would seem to name a green dot.
        lowest = y + 1 if moment.kind == "keep_alive_lost" else self.slot.zero - MIN_RISE
        spots = [spot for spot in spots if self.slot.top < spot.y < lowest]
        if opposite := OPPOSITES.get(moment.kind):
            # Nor may a label extend over a dot with the opposite meaning.
            xs = [dot_x for (_, kind), (dot_x, _) in self.places.items() if kind == opposite]
            spots = [spot for spot in spots if not spans_any(wordings[0][0], spot, xs)]
        return self._draw_label(moment, moment.kind, wordings, spots, role, weight=weight)

    def _draw_label(
        self,
        moment: Moment,
        topic: str,
        wordings: Sequence[Sequence[str | Words]],
        spots: Sequence[Spot],
        role: str,
        *,
        weight: int,
    ) -> bool:
        """Write the first wording that has room. A wording has one or two lines, of which the last
        is at the spot, and only the first has the weight.
        """
        for lines in wordings:
            for spot in spots:
                placements = list(_draw_label_lines(lines, spot, weight))
                if all(self._notes.is_free(box) for _, box in placements):
                    self._add_labels(moment, topic, placements, role)
                    if topic == "lease_expired" and spot.y < self.slot.zero - STEM_RISE:
                        self._draw_stem(moment, spot.y)
                    return True
        return False

    def _draw_stem(self, moment: Moment, y: float) -> None:
        """Connect the dot of an expiry with its label."""
        x = self.axis.x(moment.time_us)
        name = f"{self._id_prefix}/stem/{moment.time_us}"
        opacity = since(moment.time_us)
        self._marks.append(
            Line(
                name, x, y - LINE, x, self.slot.zero, stroke="vermillion", width=1, opacity=opacity
            )
        )

    def _add_labels(
        self, moment: Moment, topic: str, placements: Sequence[tuple[Label, Box]], role: str
    ) -> None:
        for number, (label, box) in enumerate(placements):
            self._notes.keep_clear(box)
            is_on_gap = any(gap.x < box.x + box.w and box.x < gap.x + gap.w for gap in self._gaps)
            name = f"{self._id_prefix}/{topic}/{moment.time_us}/{moment.step}/text/{number}"
            halo = "wash:vermillion" if is_on_gap else None
            self._labels.append(
                replace(label, id=name, fill=role, halo=halo, opacity=since(moment.time_us))
            )


def _draw_label_lines(
    lines: Sequence[str | Words], spot: Spot, weight: int
) -> Iterator[tuple[Label, Box]]:
    for number, text in enumerate(lines):
        line_weight = 400 if number else weight
        width = widest(text, weight=line_weight)
        y = spot.y - LINE * (len(lines) - 1 - number)
        box = Box(spot.x - width * SHARE_LEFT_OF_ANCHOR[spot.anchor], y - LETTER / 2, width, LETTER)
        yield Label("", spot.x, y, text, anchor=spot.anchor, weight=line_weight), box


def _format_path(points: Sequence[Point]) -> str:
    return "M" + "L".join(f"{format_svg_number(x)},{format_svg_number(y)}" for x, y in points)

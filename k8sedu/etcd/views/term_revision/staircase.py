"""The staircase of revisions, the log entries below it, and the notes that explain them.

Where entries are too close to tell apart, the staircase stays exact, and only some of them get a
dot and a number.

A chip is an entry's box in the log, and a guide the dashed line down to it. A reign is the period
of one leader, and a gap one without a leader. The methods add their shapes to the `Sheet`: those in
`under` are uncovered by the playhead, and those in `over` appear at a time of their own.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import pairwise

from k8sedu.etcd.views.leadership import Reign
from k8sedu.etcd.views.term_revision import notes as words
from k8sedu.etcd.views.term_revision.layout import LINE, Sheet, box_of, entry_id_suffix
from k8sedu.etcd.views.term_revision.moments import Entry
from k8sedu.language import Words
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.scenes.axis import duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Line, Path, Rect
from k8sedu.stage.scenes.text_metrics import widest

RISE = 30.0
"""The greatest height of one step."""
DOT_ROOM = 7.0
CHIP = 24.0
"""The height of an entry's box, and its minimum width."""
CHIP_PADDING = 9
CHIP_GAP = 4.0
CROWDED_CHIP_GAP = 8
CROWDED_REACH = 6
"""How far a box may move aside in a crowded log."""
STROKE_HEIGHT = 14
GUIDE_BEND = 22
"""How far above the log a guide bends toward its box."""
FILLED_RADIUS = 4.0
HOLLOW_RADIUS = 5.5
CROWDED_SCALE = 0.65
LINE_CLEARANCE = 2
NUMBER_PADDING = 8
NUMBER_INDENT = 7
NUMBER_RISE = 13
LEFT_NUMBER_RISE = 12
MIN_STEP_WIDTH = 2
# How wide a gap between leaders must be to get its duration, an arrow, and a full note.
DURATION_ROOM = 8
ARROW_ROOM = 24
NOTE_ROOM = 30
# Where these may go, measured from the step of the staircase that crosses the gap.
ARROW_DROP = 11
GAP_NOTE_DROP = 24
GAP_NOTE_RISES = (14, 32, 50)
LOST_TERMS_DROPS = (42, 60, -48, -66, -84)
NOTE_MARGIN = 5
POINTER_START = 7
"""The distance from a dot's center to the line that leads to its note."""
POINTER_SLANT = 10
FIRST_PROBE = 12
PROBE_SPACING = 6
TRANSFER_US = 100_000
"""A leader that steps down this soon after a transfer does so because of it."""


class Staircase:
    """The revisions of one window."""

    def __init__(self, sheet: Sheet) -> None:
        """Choose the scale for the revisions of the window."""
        self.sheet = sheet
        self.entries = [moment.entry for moment in sheet.moments if moment.kind == "entry"]
        self.steps = [sheet.first.entry, *self.entries]
        revisions = [entry.revision for entry in self.steps]
        self.lowest = min(revisions)
        height = sheet.rows.base - sheet.rows.top
        self.rise = min(RISE, height / max(max(revisions) - self.lowest, 1))
        self.is_crowded = len(self.entries) * (CHIP + CHIP_GAP) > sheet.axis.right - sheet.axis.left
        self.dotted = list(self._choose_dotted_entries())
        self.chips: dict[tuple[int, int], Group] = {}
        """Term and index → the box of an entry that has room for one."""

    def point(self, entry: Entry) -> tuple[float, float]:
        """Return the place of an entry on the staircase."""
        y = self.sheet.rows.base - self.rise * (entry.revision - self.lowest)
        return self.sheet.axis.x(entry.time_us), y

    def draw(self) -> None:
        """Draw the line, its dots and the log entries."""
        sheet = self.sheet
        corners = list(self._list_corners())
        path = "".join(f"H{format_svg_number(x)}V{format_svg_number(y)}" for x, y in corners[1:])
        start_x, start_y = corners[0]
        start = f"M{format_svg_number(start_x)},{format_svg_number(start_y)}"
        sheet.under.append(Path("stairs", start + path, stroke="ink", width=2.2, layer=1))
        margin = LINE_CLEARANCE
        for (x, y), (next_x, next_y) in pairwise(corners):
            tread = Box(x + margin, y - margin, max(next_x - x - 2 * margin, 0), 2 * margin)
            riser = Box(next_x, min(y, next_y) - margin, 0, abs(next_y - y) + 2 * margin)
            sheet.notes.keep_clear(tread)
            sheet.notes.keep_clear(riser)
        for entry in self.dotted:
            x, y = self.point(entry)
            sheet.notes.keep_clear(Box(x - 3, y - 4, 6, 8))
            sheet.over.append(self._draw_dot(entry))
        if sheet.has_log:
            self._draw_chips()

    def number(self) -> None:
        """Write the revisions beside their steps, where there is room."""
        sheet = self.sheet
        size = 16 if sheet.form.name == "slide" else 14
        changes = [self.steps[0], *(entry for entry in self.entries if entry.is_change)]
        ends = [*(self.point(entry)[0] for entry in changes[1:]), math.inf]
        for entry, end in reversed(list(zip(changes, ends, strict=True))):
            x, y = self.point(entry)
            text = str(entry.revision)
            # Of several revisions at one instant, only the last has a step to stand on.
            min_width = widest(text, size) + NUMBER_PADDING if self.is_crowded else MIN_STEP_WIDTH
            if end - x < min_width:
                continue
            spots = [Spot(x + NUMBER_INDENT, y - NUMBER_RISE)]
            if entry.term:
                # The initial revision (term 0) is at the left edge, with no room on its left.
                spots.append(Spot(x - NUMBER_INDENT, y - LEFT_NUMBER_RISE, "end"))
            name = f"revision/{entry.time_us}/{text}"
            time_us = max(entry.time_us, sheet.axis.start_us)
            sheet.write(name, [text], spots, time_us, weight=700, size=size)

    def measure_gaps(self) -> None:
        """Say how long each gap between two leaders lasted, and name the terms without one."""
        spans = self.sheet.course.leaders.spans(self.sheet.axis.start_us, self.sheet.end_us)
        for (gap, _), (reign, _) in pairwise(spans):
            if gap.is_gap and gap.cause != "start":
                self._draw_gap(gap, reign)

    def explain(self) -> None:
        """Say why entries made no revision, once for each reason."""
        if self.is_crowded and self.sheet.form.name != "page":
            return
        named_kinds: set[str] = set()
        # At the left edge, a note has little room, so the entries there sort last.
        edge = self.sheet.axis.left + CHIP
        for entry in sorted(self.dotted, key=lambda entry: self.point(entry)[0] < edge):
            if not entry.is_change and entry.kind not in named_kinds and self._draw_reason(entry):
                named_kinds.add(entry.kind)

    def _choose_dotted_entries(self) -> Iterator[Entry]:
        """Yield the entries that are far enough from the one before to get a dot."""
        last_x = -DOT_ROOM
        last_y = 0.0
        for entry in self.entries:
            x, y = self.point(entry)
            if max(x - last_x, abs(y - last_y)) >= DOT_ROOM or not self.is_crowded:
                last_x = x
                last_y = y
                yield entry

    def _list_corners(self) -> Iterator[tuple[float, float]]:
        """Yield the upper corners of the steps, at most one for each pixel."""
        points = [self.point(self.steps[0])]
        points += [
            self.point(after)
            for before, after in pairwise(self.steps)
            if before.revision != after.revision
        ]
        yield points[0]
        yield from {round(x): (x, y) for x, y in points[1:]}.values()
        _, last_y = points[-1]
        # The round end of the line must not stick out behind the curtain.
        yield min(self.sheet.axis.x(self.sheet.end_us), self.sheet.axis.right - 2), last_y

    def _draw_dot(self, entry: Entry) -> Circle:
        radius = FILLED_RADIUS if entry.is_change else HOLLOW_RADIUS
        if self.is_crowded:
            radius *= CROWDED_SCALE
        return Circle(
            self._make_id("step", entry),
            *self.point(entry),
            radius,
            fill="ink" if entry.is_change else "paper",
            stroke="ink",
            opacity=since(entry.time_us),
            label=words.entry_tip(entry, has_log=self.sheet.has_log),
        )

    def _make_id(self, part: str, entry: Entry) -> str:
        return f"{part}/{entry.term}{entry_id_suffix(entry.number)}"

    def _draw_chips(self) -> None:
        """Draw the entries as boxes. One that follows closely moves aside, or becomes a stroke."""
        sheet = self.sheet
        axis = self.sheet.axis
        free_x = axis.left + 1
        y = sheet.rows.log
        sheet.notes.keep_clear(Box(axis.left, y - CHIP / 2, axis.right - axis.left, CHIP))
        xs = [axis.x(entry.time_us) for entry in self.dotted]
        for number, entry in enumerate(self.dotted):
            x = xs[number]
            width = max(widest(str(entry.number), weight=700) + CHIP_PADDING, CHIP)
            ideal_x, left, right = self._plan_chip(number, xs, width)
            middle = min(max(ideal_x, free_x + width / 2), right - width / 2 - 1)
            max_shift = CROWDED_REACH if self.is_crowded else width + CHIP_GAP
            role = sheet.course.leaders.role_of(entry.term)
            overlaps = middle - width / 2 < max(free_x, left) - 0.5
            if middle - ideal_x > max_shift or overlaps:
                stroke = (x - 1, y - STROKE_HEIGHT / 2, 2, STROKE_HEIGHT)
                sheet.under.append(Rect(self._make_id("entry", entry), *stroke, fill=role))
                continue
            free_x = middle + width / 2 + (CROWDED_CHIP_GAP if self.is_crowded else CHIP_GAP)
            self.chips[entry.term, entry.number] = chip = self._draw_chip(
                entry, middle, width, role
            )
            sheet.over.append(chip)
            sheet.under.append(self._draw_guide(entry, middle))

    def _plan_chip(self, number: int, xs: list[float], width: float) -> tuple[float, float, float]:
        """Return the ideal center of a box, and its left and right limits.

        `xs` has the position of each entry in `dotted`, and `number` is the index of this one.
        """
        entry = self.dotted[number]
        x = xs[number]
        # Entries of one instant line up before it, so that the latest is at the playhead.
        later_count = 0 if self.is_crowded else bisect_right(xs, x + 1) - number - 1
        earlier_count = 0 if self.is_crowded else number - bisect_left(xs, x - 1)
        left, right = self._find_reign_edges(entry)
        pitch = width + CHIP_GAP
        first = self.dotted[number - earlier_count]
        if first.kind == "member_change" and entry.term < self.dotted[number + later_count].term:
            # A forced cluster writes these entries before it has a leader.
            left = self.sheet.axis.left
        elif first.kind == "member_change":
            # Those entries are left of this reign, so they need no room in it.
            earlier_entries = self.dotted[number - earlier_count : number]
            earlier_count = sum(earlier.term == entry.term for earlier in earlier_entries)
        center = max(x - later_count * pitch, left + width / 2 + earlier_count * pitch)
        if not self.is_crowded:
            # Before the end of a reign, a box makes some room for those that follow.
            following_count = max(bisect_right(xs, right) - number - 1, 0)
            rightmost = right - width / 2 - 1 - following_count * pitch
            center = min(center, max(rightmost, center - width, left + width / 2))
        return center, left, right

    def _draw_guide(self, entry: Entry, chip_x: float) -> Path:
        """Draw the dashed line that leads down to an entry's box."""
        rows = self.sheet.rows
        x, dot_y = self.point(entry)
        top = dot_y if self.is_crowded else rows.writes
        bend_y = rows.log - GUIDE_BEND
        chip_top = rows.log - CHIP / 2
        start = f"M{format_svg_number(x)},{format_svg_number(top)}"
        end = f"L{format_svg_number(chip_x)},{format_svg_number(chip_top)}"
        path = f"{start}V{format_svg_number(bend_y)}{end}"
        return Path(self._make_id("guide", entry), path, stroke="tint:grey", width=1, dashed=True)

    def _find_reign_edges(self, entry: Entry) -> tuple[float, float]:
        """Return the edges of the reign in which an entry is committed. Its box stays inside."""
        axis = self.sheet.axis
        reign, end_us = self.sheet.course.leaders.spans(entry.time_us, entry.time_us)[-1]
        if reign.is_gap:
            # A follower has applied it just after the leader's end. No room makes it a stroke.
            return 0, 0
        right = axis.x(end_us) if end_us < self.sheet.end_us else axis.right
        return axis.x(reign.start_us), right

    def _draw_chip(self, entry: Entry, x: float, width: float, role: str) -> Group:
        shape_id = f"entry/{entry.term}/{entry.number}"
        fill, ink = (role, f"on:{role}") if entry.is_change else ("paper", f"text:{role}")
        box = Rect(
            f"{shape_id}/box", -width / 2, -CHIP / 2, width, CHIP, r=6, fill=fill, stroke=role
        )
        index = Label(f"{shape_id}/index", 0, 0, str(entry.number), weight=700, fill=ink)
        return Group(
            self._make_id("entry", entry),
            x,
            self.sheet.rows.log,
            (box, index),
            opacity=since(entry.time_us),
            label=words.entry_tip(entry, has_log=True),
        )

    def _draw_gap(self, gap: Reign, reign: Reign) -> None:
        sheet = self.sheet
        shape_id = f"gap/{gap.start_us}"
        left = sheet.axis.x(gap.start_us)
        right = sheet.axis.x(reign.start_us)
        middle = (left + right) / 2
        _, step_y = self.point(sheet.course.at(gap.start_us).entry)
        if right - left >= ARROW_ROOM:
            arrow = Box(left + 2, step_y + ARROW_DROP, right - left - 4, 0)
            self._draw_gap_arrow(f"{shape_id}/arrow", arrow, reign)
        for lines in self._list_gap_wordings(gap, reign, right - left):
            extra_height = LINE * (len(lines) - 1)
            heights = (
                step_y + GAP_NOTE_DROP,
                *(step_y - rise - extra_height for rise in GAP_NOTE_RISES),
            )
            # A note that is wider than its gap must not cross the line of the fault.
            x = max(middle, left + NOTE_MARGIN + max(map(widest, lines)) / 2)
            spots = [Spot(x, y, "middle") for y in heights]
            if box := sheet.write(
                f"{shape_id}/length", lines, spots, reign.start_us, fill="text:bad"
            ):
                padded = box._replace(y=box.y - NOTE_MARGIN, h=box.h + 2 * NOTE_MARGIN)
                sheet.notes.keep_clear(padded)
                break
        # A forced cluster skips a term without an election.
        faults = sheet.course.leaders.between(gap.start_us, reign.start_us)
        if reign.term > gap.term + 1 and all(fault.kind != "force_new_cluster" for fault in faults):
            spots = [Spot(middle, step_y + drop, "middle") for drop in LOST_TERMS_DROPS]
            text = [words.lost_terms(gap, reign)]
            sheet.write(f"{shape_id}/terms", text, spots, reign.start_us, fill="muted")

    def _list_gap_wordings(self, gap: Reign, reign: Reign, width: float) -> list[list[str | Words]]:
        wordings: list[list[str | Words]] = []
        faults = self.sheet.course.leaders.between(gap.start_us - TRANSFER_US, gap.start_us)
        has_transfer = any(fault.kind == "transfer_leadership" for fault in faults)
        # The point of a transfer is its short gap, so that gap is labeled however narrow it is.
        if gap.cause == "become_follower" and has_transfer:
            wordings.append(words.transfer_note(gap, reign))
        if width >= NOTE_ROOM:
            wordings.append(words.gap_note(gap, reign))
        if width >= DURATION_ROOM:
            wordings.append([duration(reign.start_us - gap.start_us)])
        return wordings

    def _draw_gap_arrow(self, name: str, box: Box, reign: Reign) -> None:
        """Draw an arrow with two heads across a gap."""
        path = f"M5,-3l-5,3l5,3M0,0H{format_svg_number(box.w)}m-5,-3l5,3l-5,3"
        opacity = since(reign.start_us)
        self.sheet.over.append(Path(name, path, x=box.x, y=box.y, stroke="bad", opacity=opacity))
        self.sheet.notes.keep_clear(Box(box.x, box.y - 3, box.w, 6))

    def _draw_reason(self, entry: Entry) -> bool:
        """Say why an entry made no revision; return whether the note had room."""
        sheet = self.sheet
        x, y = self.point(entry)
        reason = words.explain_no_revision(entry, sheet.course.labels)
        wordings = [[words.add_punctuation(reason, ":"), words.NO_REVISION], [reason]]
        if entry.kind == "empty_entry":
            wordings.append([words.EMPTY])
        if sheet.form.name == "phone":
            wordings = wordings[-1:]
        for lines in wordings:
            spots = _list_callout_spots(x, y, extra_height=LINE * (len(lines) - 1))
            if any(self._draw_callout(entry, lines, spot) for spot in spots):
                return True
        return False

    def _draw_callout(self, entry: Entry, lines: list[Words], spot: Spot) -> bool:
        """Write a note with a line to its entry, if both have room at this spot."""
        sheet = self.sheet
        x, y = self.point(entry)
        box = box_of(lines, spot)
        if not sheet.notes.is_free(box):
            return False
        shape_id = f"why/{entry.term}/{entry.number}"
        side = 1 if box.y > y else -1
        to_x = min(max(x - POINTER_SLANT, box.x - 2), box.x + box.w - 4)
        to_y = box.y + 2 if box.y > y else box.y + box.h + 2
        # The pointer is slanted, so its room is checked at points along it.
        height = abs(to_y - y) - POINTER_START
        probes = []
        for distance in range(FIRST_PROBE, int(abs(to_y - y)), PROBE_SPACING):
            probe_x = x + (to_x - x) * (distance - POINTER_START) / height
            probes.append(Box(probe_x, y + side * distance, 0, 0))
        if not all(map(sheet.notes.is_free, probes)):
            return False
        # The halo hides the line of a fault where the note crosses it.
        background = sheet.course.leaders.at(sheet.axis.time_at(box.x + box.w / 2)).role
        sheet.write(shape_id, lines, [spot], entry.time_us, fill="muted", halo=f"wash:{background}")
        padded = Box(box.x - 4, box.y - NOTE_MARGIN, box.w + 8, box.h + 2 * NOTE_MARGIN)
        for area in (*probes, padded):
            sheet.notes.keep_clear(area)
        pointer = (x, y + side * POINTER_START, to_x, to_y)
        # The pointer appears together with the note that was just written.
        opacity = sheet.over[-1].opacity
        sheet.over.append(
            Line(f"{shape_id}/line", *pointer, stroke="grey", width=1, opacity=opacity)
        )
        return True


def _list_callout_spots(x: float, y: float, *, extra_height: float) -> list[Spot]:
    """Return where the note on a dot may go. `extra_height` is that of its additional lines."""
    above_left = [
        Spot(x + dx, y - rise - extra_height, "end") for dx in (-8, 30) for rise in (30, 48, 66, 84)
    ]
    below = [Spot(x + dx, y + drop) for drop in (22, 40, 58) for dx in (14, 36)]
    above_right = [
        Spot(x + dx, y - rise - extra_height) for rise in (34, 56, 78, 100) for dx in (10, -2)
    ]
    # A note that ends before its entry is best, because the playhead never crosses it.
    return [*above_left, *below, *above_right]

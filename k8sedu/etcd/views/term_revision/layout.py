"""One window of a run, and where the rows of the picture of terms and revisions are."""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from k8sedu.etcd.views.term_revision.history import TermHistory
from k8sedu.language import Words
from k8sedu.stage.layout.notes import SHARE_LEFT_OF_ANCHOR, Notes, Spot
from k8sedu.stage.scenes import axis as axes
from k8sedu.stage.scenes.axis import TimeAxis, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER, Form, Staging
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Label, Shape
from k8sedu.stage.scenes.text_metrics import widest

LINE = 16.0
"""The distance between two lines of a note."""
AHEAD = 180.0
"""How far a note may stick out ahead of the playhead."""
LANES_HEIGHT = 162
"""The greatest height of all lanes together."""
SLIDE_LANES_HEIGHT = 85
"""Taller lanes do not fit on a slide."""
TIGHT_PITCH = 17.0
ROOMY_PITCH = 28
"""Lanes with a greater pitch have the wide gap between them."""
WIDE_GAP = 7
NARROW_GAP = 2
BAND_TO_WRITES = 33
WRITES_TO_STAIRS = 32
STAIRS_TO_LOG = 26
# The room above and below the staircase in a picture without a log.
BAND_TO_STAIRS = 30
STAIRS_TO_AXIS = 44
HEAD_PADDING = 8
MIN_HEAD_WIDTH = 22


class _Measures(NamedTuple):
    """What differs between the forms. `left` and `top` are the edges of the plot."""

    left: float
    top: float
    band: float
    lane_pitch: float
    log_to_lanes: float


_MEASURES = {
    "page": _Measures(left=136.0, top=2.0, band=26.0, lane_pitch=32.0, log_to_lanes=30),
    "slide": _Measures(left=136.0, top=2.0, band=28.0, lane_pitch=21.0, log_to_lanes=17),
    # On a phone, the current values are above the plot, and the lanes' title is above the lanes.
    "phone": _Measures(left=34.0, top=48.0, band=26.0, lane_pitch=32.0, log_to_lanes=46),
}


class Rows(NamedTuple):
    """The heights of the rows. `writes` and `log` are centers; `top` and `base` are the highest and
    the lowest possible step of the staircase.
    """

    band: float
    writes: float
    top: float
    base: float
    log: float
    lanes: dict[str, Box]

    @classmethod
    def of(cls, form: Form, axis: TimeAxis, names: Sequence[str], *, has_log: bool) -> Rows:
        """Place the rows, with one lane for each name."""
        measures = _MEASURES[form.name]
        pitch = min(measures.lane_pitch, LANES_HEIGHT / max(len(names), 1))
        if form.has_all_parts and len(names) * pitch > SLIDE_LANES_HEIGHT:
            pitch = TIGHT_PITCH
        lanes_top = axis.bottom - pitch * len(names)
        lane_height = pitch - (WIDE_GAP if pitch > ROOMY_PITCH else NARROW_GAP)
        lanes = {
            name: Box(axis.left, lanes_top + pitch * row, axis.right - axis.left, lane_height)
            for row, name in enumerate(names)
        }
        log = lanes_top - measures.log_to_lanes
        band = measures.band
        if not has_log:
            top = axis.top + band + BAND_TO_STAIRS
            return cls(band, 0, top, axis.bottom - STAIRS_TO_AXIS, axis.bottom, lanes)
        writes = axis.top + band + BAND_TO_WRITES
        return cls(band, writes, writes + WRITES_TO_STAIRS, log - STAIRS_TO_LOG, log, lanes)


def choose_walkthrough_form(staging: Staging, members: int) -> Form:
    """Return the form for a walkthrough. On a slide, the staircase gets the room of hidden lanes,
    which the walkthrough then cuts out.
    """
    form = staging.form
    if form.name != "slide":
        return form
    lanes_height = members * TIGHT_PITCH
    room = SLIDE_LANES_HEIGHT if "members" in staging.parts else LINE
    return form._replace(height=form.height + max(lanes_height - room, 0))


def head_width(revision: int) -> float:
    """Return the width of the box with a member's current revision."""
    return max(widest(str(revision), weight=700) + HEAD_PADDING, MIN_HEAD_WIDTH)


def axis_of(form: Form, start_us: int, end_us: int, *, margin: float) -> TimeAxis:
    """Return the time axis of a window in a form, with a margin to its right."""
    measures = _MEASURES[form.name]
    bottom = form.height - axes.HEIGHT
    return TimeAxis(start_us, end_us, measures.left, form.width - margin, measures.top, bottom)


class Sheet:
    """One window while it is drawn.

    A curtain hides the times after the playhead. `under` collects the shapes that it covers, and
    `over` those that are drawn on top of it.
    """

    def __init__(
        self, course: TermHistory, form: Form, axis: TimeAxis, names: Sequence[str]
    ) -> None:
        """Begin an empty window with lanes for these members."""
        self.course = course
        self.form = form
        self.axis = axis
        self.has_log = bool(course.names)
        self.rows = Rows.of(form, axis, names, has_log=self.has_log)
        self.end_us = min(axis.end_us, course.leaders.end_us)
        self.first = course.at(axis.start_us - 1)
        self.moments = course.between(axis.start_us, self.end_us)
        self.under: list[Shape] = []
        self.over: list[Shape] = []
        top = axis.top + self.rows.band
        self.notes = Notes(Box(axis.left, top, axis.right - axis.left, self.rows.log - top))

    def reserve_strip(self, height: float) -> None:
        """Keep a strip below the band free. The staircase gives up that height."""
        self.notes.keep_clear(self.notes.area._replace(h=height))
        top = min(self.rows.top + height, self.rows.base)
        self.rows = self.rows._replace(writes=self.rows.writes + height, top=top)

    def opacity_from(self, time_us: int, right: float) -> Ramp:
        """Return the opacity of something that is true from a time on, and that waits until the
        playhead has reached `right`.
        """
        return since(max(time_us, min(self.axis.time_at(right), self.end_us)))

    def write(
        self,
        name: str,
        lines: Sequence[str | Words],
        spots: Iterable[Spot],
        time_us: int,
        **style: Any,
    ) -> Box | None:
        """Write a note of one or more lines at the first spot that has room; return its box."""
        for spot in spots:
            box = box_of(lines, spot, style.get("size", LETTER), style.get("weight", 400))
            if not self.notes.is_free(box) or not _is_within(box, spot.within):
                continue
            self.notes.keep_clear(box)
            style["opacity"] = self.opacity_from(time_us, box.x + box.w - AHEAD)
            for number, line in enumerate(lines):
                shape_id = f"{name}/{number}" if number else name
                y = spot.y + LINE * number
                self.over.append(Label(shape_id, spot.x, y, line, anchor=spot.anchor, **style))
            return box
        return None


def box_of(
    lines: Sequence[str | Words], spot: Spot, size: float = LETTER, weight: int = 400
) -> Box:
    """Return the room that a note takes at a spot."""
    width = max(widest(line, size, weight=weight) for line in lines)
    height = size + LINE * (len(lines) - 1)
    return Box(spot.x - width * SHARE_LEFT_OF_ANCHOR[spot.anchor], spot.y - size / 2, width, height)


def entry_id_suffix(index: int) -> str:
    """Return the end of the ids of all shapes that belong to a log entry."""
    return f"#entry-{index}" if index else ""


def _is_within(box: Box, outer: Box | None) -> bool:
    return outer is None or (outer.x <= box.x and box.x + box.w <= outer.x + outer.w)

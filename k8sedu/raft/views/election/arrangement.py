"""The layout of Raft's picture on a page, on a slide and on a phone.

The parts are the same everywhere: servers, votes, logs and lanes. When logs appear, the ring gives
up its labels to make room. A slide with logs puts the servers in a row, each above its log. A phone
with logs has the votes only during an election.

A server is a *disc* with its timer around it. A name too long for the disc is written on a *plate*,
a box across it. The *lanes* are the timeline, one lane per server. A `Form` is the medium: a page,
a slide or a phone.
"""

import math
from functools import lru_cache
from typing import NamedTuple

from k8sedu.raft.views.words import label_servers
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import BOLD

type Point = tuple[float, float]
TIMER_GAP = 5.0
"""The distance between a server's disc and its timer."""
MAX_LANES = 9
MAX_LABELED_SERVERS = 5
MIN_RADIUS_FOR_NAME = 12.0
"""The smallest radius of a disc that has room for a name."""
SHORT_NAME = 35.0
"""The width of a name for which every part has room, such as n100 in bold."""

CLEARANCE = 4
"""The gap between a timer and an arrow, or the edge of the ring's box."""
PLATE_PADDING = 4
SMALLEST_LETTER = 13.0
NAME_GAP = 7
ROW_WIDTH = 680
"""The width of the row of servers on a slide, and of the logs below it."""
WIDE_RING = 400
MEDIUM_RING = 360
"""The least width of a ring with text beside its servers. Long names need `WIDE_RING`."""
WIDTH_PER_LABEL = 48

MAX_RADIUS = 23.0
MIN_RADIUS = 3.0
MIN_ESTIMATED_RADIUS = 2.5
"""The minimum for the first estimate of the radius, which only determines the margins."""
RING_WIDTH_PER_RADIUS = 11
ESTIMATED_MARGINS = 70
"""About how much of a box's width plus height is outside the ellipse of servers."""
LABEL_MARGINS = {"beside": 74, "below": 10, "": 0}
"""The position of the labels → the room that they need left and right of the discs."""
PLATE_LABEL_MARGIN = 86
LABEL_HEIGHT = 13
MAX_HALF_WIDTH = 190
MAX_HALF_WIDTH_WITH_LABELS = 104
LETTER_SIZE_PER_RADIUS = 0.65
FIRST_CLIENT_OFFSET = (22, 14)
MAX_ARROW_INSET_SHARE = 0.4

ROW_MAX_RADIUS = 36.0
ROW_DISC_MARGIN = 10
ROW_NAME_PADDING = 4
ROW_LARGE_RADIUS = 30
ROW_LARGE_LETTER = 18.0
ROW_SMALL_LETTER = 15.0

PAGE_RIGHT = 751
PAGE_LANES_LEFT = 126
PAGE_LANES_TOP = 270
PAGE_LANES_HEIGHT = 148
PAGE_RING = Box(0, 0, 456, 232)
PAGE_VOTES = Box(471, 1, 280, 228)
PAGE_LOGS_WIDTH = 276
PAGE_SMALL_RING_WIDTH = 240
PAGE_SMALL_RING_WIDTH_FOR_LONG_NAMES = 296
PAGE_SMALL_RING_RADIUS = 20
PAGE_GAP_BEFORE_LOGS = 6
PAGE_GAP_BEFORE_VOTES = 7

PHONE_RIGHT = 365
PHONE_LANES_LEFT = 44
PHONE_LANE_PITCH = 18
PHONE_MIN_LANES_HEIGHT = 107
PHONE_ROOM_ABOVE_LANES = 36
PHONE_ROOM_BELOW_LANES = 26
PHONE_EMPTY_PANEL = Box(1, 204, 364, 70)
"""The panel for votes or logs between the ring and the lanes, before its rows are added."""
PHONE_RING = Box(0, 0, 366, 198)
PHONE_SMALL_RING = Box(0, 0, 156, 198)
PHONE_SMALL_VOTES = Box(159, 1, 206, 196)

SLIDE_RING_RADIUS = 26
SLIDE_ROW = Box(6, 22, ROW_WIDTH, 92)
SLIDE_LOGS = Box(6, 120, ROW_WIDTH, 132)
SLIDE_RING = Box(0, 0, 400, 226)
SLIDE_VOTES = Box(411, 1, 280, 222)
SLIDE_LANE = Box(8, 250, 683, 26)


class Ring(NamedTuple):
    """The places of the servers, and their size."""

    box: Box
    places: dict[str, Point]
    radius: float
    labels: str
    """Where a server's role and term stand: "beside", "below" or "inside" its disc, or ""."""
    size: float
    """The size of a server's name."""
    names: Labels = NO_LABELS
    client_places: tuple[tuple[str, Point], ...] = ()
    """The places of the clients, if there are several."""

    def __hash__(self) -> int:
        """Leave out `places`, which never changes, so that drawings can be kept per ring."""
        return hash((self.box, self.radius, self.labels))

    @classmethod
    def around(cls, names: tuple[str, ...], box: Box, *, largest: float = MAX_RADIUS) -> Ring:
        """Place the servers clockwise on an ellipse that fills a box, the first one on top.

        >>> ring = Ring.around(("n1", "n2", "n3"), Box(0, 0, 456, 228))
        >>> ring.places["n1"], ring.labels
        ((228.0, 32.0), 'beside')
        """
        count = len(names)
        name_labels = label_servers(names)
        label_position = _label_position(count, box, has_long_names=name_overhang(names) > 0)
        # The margins depend on the radius and the radius on the spacing, so start with an estimate.
        perimeter = math.pi * (box.w + box.h - ESTIMATED_MARGINS) / 2
        radius_by_width = box.w / RING_WIDTH_PER_RADIUS + 2
        radius_by_count = perimeter / count / 2 - TIMER_GAP - 1
        radius = max(min(largest, radius_by_width, radius_by_count), MIN_ESTIMATED_RADIUS)
        places = _place_on_ellipse(names, box, radius, label_position)
        # Equal angles give unequal distances on an ellipse, so the discs may have to shrink.
        centers = list(places.values())
        min_distance = min(map(math.dist, centers, centers[1:], strict=False), default=math.inf)
        radius = max(min(radius, min_distance / 2 - TIMER_GAP - 2), MIN_RADIUS)
        size = _letter_size(name_labels, radius, round(radius * LETTER_SIZE_PER_RADIUS))
        return cls(box, places, round(radius, 1), label_position, size, name_labels)

    @classmethod
    def row(cls, names: tuple[str, ...], box: Box) -> Ring:
        """Place the servers from left to right."""
        column = box.w / len(names)
        places = {
            name: (round(box.x + (number + 0.5) * column, 1), box.level)
            for number, name in enumerate(names)
        }
        radius = min(ROW_MAX_RADIUS, round(column / 2 - ROW_DISC_MARGIN, 1))
        name_labels = label_servers(names)
        max_size = ROW_LARGE_LETTER if radius > ROW_LARGE_RADIUS else ROW_SMALL_LETTER
        size = _letter_size(name_labels, radius - ROW_NAME_PADDING, max_size)
        return cls(box, places, radius, "inside", size, name_labels)

    @property
    def plate(self) -> float:
        """The width of the plates that carry names too long for a disc, or 0."""
        width = round(_name_width(self.names) + PLATE_PADDING, 1)
        return width if width > max(2 * self.radius, SHORT_NAME + PLATE_PADDING) else 0.0

    @property
    def weight(self) -> int:
        """The weight of the names: regular if a row of bold ones would have to be cut."""
        is_too_wide = self.names.width > 0 and not _fits_in_bold(self.names)
        return 400 if is_too_wide else 600

    @property
    def center(self) -> Point:
        """The middle of the ring."""
        xs, ys = zip(*self.places.values(), strict=True)
        return sum(xs) / len(xs), sum(ys) / len(ys)

    @property
    def corner(self) -> Point:
        """The place of the first client, in the upper left corner."""
        dx, dy = FIRST_CLIENT_OFFSET
        return self.box.x + dx, self.box.y + dy

    def place(self, name: str) -> Point:
        """Return the place of a server or a client."""
        return self.places.get(name) or dict(self.client_places).get(name, self.corner)

    def way(self, sender: str, receiver: str, *, aside: float = 0.0) -> tuple[Point, Point]:
        """Return a message's way from edge to edge, `aside` to the right of the straight line."""
        (x1, y1) = self.place(sender)
        (x2, y2) = self.place(receiver)
        length = math.hypot(x2 - x1, y2 - y1) or 1.0
        dx = (x2 - x1) / length
        dy = (y2 - y1) / length
        inset = min(self.radius + TIMER_GAP + CLEARANCE, length * MAX_ARROW_INSET_SHARE)
        # (dx, dy) is a unit vector. With y pointing down, (-dy, dx) points to its right.
        shift_x = -dy * aside
        shift_y = dx * aside
        start = round(x1 + dx * inset + shift_x, 1), round(y1 + dy * inset + shift_y, 1)
        end = round(x2 - dx * inset + shift_x, 1), round(y2 - dy * inset + shift_y, 1)
        return start, end


def _place_on_ellipse(
    names: tuple[str, ...], box: Box, radius: float, label_position: str
) -> dict[str, Point]:
    """Return the centers of the servers, with room for their timers and labels inside the box."""
    has_side_labels = label_position == "beside"
    margin = radius + TIMER_GAP + CLEARANCE
    side_margin = margin + LABEL_MARGINS[label_position]
    if name_overhang(names):
        beside_plate = PLATE_LABEL_MARGIN if has_side_labels else PLATE_PADDING
        side_margin = max(side_margin, _name_width(label_servers(names)) / 2 + beside_plate)
    max_half_width = MAX_HALF_WIDTH_WITH_LABELS if has_side_labels else MAX_HALF_WIDTH
    half_width = min(box.w / 2 - side_margin, max_half_width)
    height = box.h - 2 * margin - (LABEL_HEIGHT if label_position == "below" else 0)
    top = box.y + margin
    places = {}
    for name, (x, y) in zip(names, _unit_points(len(names)), strict=True):
        places[name] = round(box.middle + x * half_width, 1), round(top + y * height, 1)
    return places


def interpolate_point(start: Point, end: Point, share: float) -> Point:
    """Return the point at a share of the way from one point to another."""
    x = start[0] + (end[0] - start[0]) * share
    y = start[1] + (end[1] - start[1]) * share
    return round(x, 1), round(y, 1)


def is_in(point: Point, box: Box) -> bool:
    """Return whether a point is inside a box or on its edge."""
    return box.x <= point[0] <= box.x + box.w and box.y <= point[1] <= box.y + box.h


def name_overhang(names: tuple[str, ...]) -> int:
    """Return how much more room the labels of these servers need than a short name."""
    return max(math.ceil(BOLD * label_servers(names).width - SHORT_NAME), 0)


def _fits_in_bold(name_labels: Labels) -> bool:
    return (BOLD * name_labels.width + NAME_GAP) * min(len(name_labels), MAX_LANES) <= ROW_WIDTH


def _name_width(name_labels: Labels) -> float:
    return BOLD * name_labels.width if _fits_in_bold(name_labels) else name_labels.width


def _letter_size(name_labels: Labels, radius: float, max_size: float) -> float:
    """Return the font size at which the widest name fills a disc, within the limits."""
    fills_disc = SMALLEST_LETTER * 2 * radius // (BOLD * name_labels.width)
    return max(SMALLEST_LETTER, min(max_size, fills_disc))


def _label_position(count: int, box: Box, *, has_long_names: bool) -> str:
    """Return the value for `Ring.labels`; empty if labels have no room."""
    if count <= MAX_LABELED_SERVERS and box.w >= (WIDE_RING if has_long_names else MEDIUM_RING):
        return "beside"
    is_crowded = count > 6 and box.w < WIDE_RING  # the text would lie on the next server
    return "below" if count <= box.w // WIDTH_PER_LABEL and not is_crowded else ""


def _unit_points(count: int) -> list[Point]:
    """Return points on a circle, stretched so that x is from −1 to 1, and y from 0 to 1."""
    if count <= 2:
        return [(0.0, 0.5)] if count == 1 else [(-0.8, 0.5), (0.8, 0.5)]
    angles = [2 * math.pi * number / count for number in range(count)]
    widest = max(math.sin(angle) for angle in angles)
    deepest = max(1 - math.cos(angle) for angle in angles)
    return [(math.sin(angle) / widest, (1 - math.cos(angle)) / deepest) for angle in angles]


class Arrangement(NamedTuple):
    """The areas of the parts. A part without an area is left out."""

    form: Form
    ring: Ring
    votes: Box | None
    logs: Box | None
    lanes: Box | None
    """The lanes themselves: the terms stand above this box, and the ruler below it."""
    has_ring: bool = True
    entry_width: float = 0
    """The least width of an index in the logs."""


@lru_cache(maxsize=64)
def arrange(form: Form, names: tuple[str, ...], *, has_logs: bool) -> Arrangement:
    """Return the arrangement for a group. The lanes do not move when the logs appear."""
    if form.name == "phone":
        return _arrange_phone(form, names, has_logs=has_logs)
    if form.name == "slide":
        return _arrange_slide(form, names, has_logs=has_logs)
    overhang = name_overhang(names)
    left = PAGE_LANES_LEFT + overhang
    lanes = Box(left, PAGE_LANES_TOP, PAGE_RIGHT - left, PAGE_LANES_HEIGHT)
    if not has_logs:
        ring = Ring.around(names, PAGE_RING)
        return Arrangement(form, ring, votes=PAGE_VOTES, logs=None, lanes=lanes)
    ring_width = PAGE_SMALL_RING_WIDTH_FOR_LONG_NAMES if overhang else PAGE_SMALL_RING_WIDTH
    ring = Ring.around(names, PAGE_RING._replace(w=ring_width), largest=PAGE_SMALL_RING_RADIUS)
    # The logs are next to the ring, so that the two fill the view while the votes are hidden.
    logs = PAGE_VOTES._replace(x=ring_width + PAGE_GAP_BEFORE_LOGS, w=PAGE_LOGS_WIDTH)
    votes_left = logs.x + logs.w + PAGE_GAP_BEFORE_VOTES
    votes = PAGE_VOTES._replace(x=votes_left, w=PAGE_RIGHT - votes_left)
    return Arrangement(form, ring, votes, logs, lanes)


def between_elections(
    form: Form, names: tuple[str, ...], *, has_wide_logs: bool = False
) -> Arrangement:
    """Return the arrangement with logs while nobody votes. A phone leaves out the finished votes,
    and its ring gets its labels back. With `has_wide_logs` or long names, a page gives their room
    to the logs.
    """
    layout = arrange(form, names, has_logs=True)
    if form.name == "page" and (has_wide_logs or name_overhang(names)) and layout.logs is not None:
        return layout._replace(votes=None, logs=layout.logs._replace(w=PAGE_RIGHT - layout.logs.x))
    if form.name != "phone":
        return layout
    return layout._replace(ring=arrange(form, names, has_logs=False).ring, votes=None)


def arrange_with_notes(form: Form, names: tuple[str, ...]) -> Arrangement:
    """Return the arrangement with logs while nobody votes, if each server has a note such as its
    revision. A note has no room beside a phone's ring, so it goes below its server.
    """
    layout = arrange(form, names, has_logs=True)
    without_votes = between_elections(form, names)
    if layout.ring.labels or without_votes.ring.labels != "beside":
        return layout
    return without_votes._replace(ring=without_votes.ring._replace(labels="below"))


def _arrange_phone(form: Form, names: tuple[str, ...], *, has_logs: bool) -> Arrangement:
    rows = min(len(names), MAX_LANES)
    rows_height = max(rows * PHONE_LANE_PITCH, PHONE_MIN_LANES_HEIGHT)
    panel = PHONE_EMPTY_PANEL._replace(h=PHONE_EMPTY_PANEL.h + rows_height)
    overhang = name_overhang(names)
    left = PHONE_LANES_LEFT + overhang
    lanes = Box(left, panel.y + panel.h + PHONE_ROOM_ABOVE_LANES, PHONE_RIGHT - left, rows_height)
    sized_form = form._replace(height=lanes.y + lanes.h + PHONE_ROOM_BELOW_LANES)
    if not has_logs:
        return Arrangement(
            form=sized_form,
            ring=Ring.around(names, PHONE_RING),
            votes=panel,
            logs=None,
            lanes=lanes,
        )
    if overhang:
        return Arrangement(
            form=sized_form,
            ring=Ring.around(names, PHONE_RING),
            votes=None,
            logs=panel,
            lanes=lanes,
        )
    ring = Ring.around(names, PHONE_SMALL_RING)
    return Arrangement(form=sized_form, ring=ring, votes=PHONE_SMALL_VOTES, logs=panel, lanes=lanes)


def _arrange_slide(form: Form, names: tuple[str, ...], *, has_logs: bool) -> Arrangement:
    if has_logs and len(names) <= MAX_LANES:
        ring = Ring.row(names, SLIDE_ROW)
        return Arrangement(form, ring, votes=None, logs=SLIDE_LOGS, lanes=None)
    ring = Ring.around(names, SLIDE_RING, largest=SLIDE_RING_RADIUS)
    return Arrangement(form, ring, votes=SLIDE_VOTES, logs=None, lanes=SLIDE_LANE)

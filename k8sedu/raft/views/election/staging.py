"""Arrange Raft's picture for a walkthrough: only the visible parts get room.

The arrangement depends on the parts and not on the moment, so an election moves nothing.

The parts are "servers" (the ring), "votes", "logs" and "timeline" (the lanes). A *pitch* is the
distance from one row to the next. Panels stay 1 unit from the edge, which keeps their border whole.
"""

from collections.abc import Sequence

from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election.arrangement import (
    MAX_LABELED_SERVERS,
    MAX_LANES,
    PAGE_LANES_LEFT,
    PHONE_LANE_PITCH,
    PHONE_LANES_LEFT,
    PHONE_RING,
    WIDE_RING,
    Arrangement,
    Ring,
    name_overhang,
)
from k8sedu.raft.views.election.lanes import KEY_HEIGHT, MAX_PITCH
from k8sedu.raft.views.election.logs import (
    FOLD_WIDTH,
    FOOTER,
    HEADER,
    MAX_ROW_PITCH,
    NAMES_WIDTH,
    PADDING,
    SHORT_TERM_WIDTH,
    VALUE_COLUMN_WIDTH,
)
from k8sedu.raft.views.election.windows import Window, lanes_of
from k8sedu.raft.views.moment import (
    last_log_index,
)
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import SLIDE, Form, Period

GAP = 6
RING_GAP = 14
"""A note such as "voted for n4" reaches beyond the box of the ring."""
ABOVE_LANES = 38
BELOW_LANES = 26
"""The room for the terms, and for the ruler."""
RING_HEIGHT = 232
RADIUS = 23
SMALL_RADIUS = 16
HEIGHT_PER_SERVER = 40
"""In a lower ring, the servers get the small radius."""
NARROW_RING = 250
NARROW_VOTES = 190
LEAST_VOTES_HEIGHT = 128
LEAST_PITCH = 17
VALUE_PADDING = 14
TERM_ROOM = 25
"""The room for a term beside a value. The other side gets as much, to keep the value centered."""
LEAST_LOGS_WIDTH = 300
LEAST_LANES_HEIGHT = 66
PHONE_LANES_HEIGHT = 107
PHONE_VOTES_HEIGHT = 156


def join_windows(windows: Sequence[Window], period: Period) -> Window:
    """Return one window for a period."""
    start_us, end_us = period
    beats = [beat for window in windows for beat in window.beats if beat.time_us <= end_us]
    # The last beat never counts as earlier, because a window needs at least one.
    earlier = [beat for beat in beats[:-1] if beat.time_us < start_us]
    before = earlier[-1].account if earlier else windows[0].before
    period_beats = tuple(beats[len(earlier) :])
    until_us = min(end_us, windows[-1].until_us)
    lanes = lanes_of(period_beats, before.sides)
    return Window(
        start_us,
        end_us,
        until_us,
        before,
        beats=period_beats,
        lanes=lanes,
        last_index=windows[-1].last_index,
    )


def arrange_parts(form: Form, names: tuple[str, ...], parts: frozenset[str]) -> Arrangement:
    """Return the areas of some parts. Hidden lanes keep an area, which may be off the paper."""
    if "servers" not in parts:
        return _arrange_without_ring(form, names, parts)
    if form.name == "phone":
        return _stack_parts(form, names, parts)
    rows = min(len(names), MAX_LANES)
    height: float = RING_HEIGHT
    lanes_height = form.height - height - ABOVE_LANES - BELOW_LANES
    if form.name == "slide":
        lanes_height = max(rows * LEAST_PITCH, LEAST_LANES_HEIGHT)
    if "timeline" in parts:
        height = max(
            form.height - lanes_height - ABOVE_LANES - BELOW_LANES, _measure_logs(rows) - 2
        )
    left = PAGE_LANES_LEFT + name_overhang(names)
    lanes = Box(left, height + ABOVE_LANES, form.width - 1 - left, lanes_height)
    if "timeline" in parts:
        form = form._replace(height=max(form.height, lanes.y + lanes.h + BELOW_LANES))
    return _fill_top(form, names, parts, height)._replace(lanes=lanes)


def _arrange_without_ring(form: Form, names: tuple[str, ...], parts: frozenset[str]) -> Arrangement:
    """Give the whole width to the logs, and to the lanes below them."""
    rows = min(len(names), MAX_LANES)
    margins = {"logs": HEADER + FOOTER + GAP, "timeline": ABOVE_LANES + BELOW_LANES + KEY_HEIGHT}
    used_margins = [margin for name, margin in margins.items() if name in parts]
    # The rows of all visible parts share the remaining height equally.
    pitch = max(
        (form.height - sum(used_margins)) // (rows * max(len(used_margins), 1)), LEAST_PITCH
    )
    logs = None
    bottom = 0.0
    if "logs" in parts:
        logs = Box(1, 1, form.width - 2, HEADER + rows * min(pitch, MAX_ROW_PITCH) + FOOTER)
        bottom = logs.h + GAP
    left = (PHONE_LANES_LEFT if form.name == "phone" else PAGE_LANES_LEFT) + name_overhang(names)
    lanes = Box(left, bottom + ABOVE_LANES, form.width - 1 - left, rows * min(pitch, MAX_PITCH))
    if "timeline" in parts:
        bottom += lanes.h + margins["timeline"]
    sized_form = form._replace(height=max(form.height, bottom))
    return Arrangement(
        form=sized_form,
        ring=Ring.around(names, PHONE_RING),
        votes=None,
        logs=logs,
        lanes=lanes,
        has_ring=False,
    )


def widen_entries(parts: Arrangement, window: Window, values: Labels) -> Arrangement:
    """Without the ring, make the entries as wide as the longest log of a window allows."""
    if parts.has_ring or parts.logs is None:
        return parts
    nodes = (node for beat in window.beats for node in frame_of(beat.event.last)["nodes"].values())
    longest = max(1, *(last_log_index(node) for node in nodes))
    margin = NAMES_WIDTH + name_overhang(tuple(parts.ring.places)) + FOLD_WIDTH + PADDING
    preferred_width = max(round(values.width) + 2 * TERM_ROOM, SHORT_TERM_WIDTH)
    width = min((parts.logs.w - margin) // longest, preferred_width)
    if values.width and width < max(values.width + VALUE_PADDING, VALUE_COLUMN_WIDTH):
        return parts  # the entries with values need the room
    panel = parts.logs._replace(
        w=min(max(margin + longest * width, LEAST_LOGS_WIDTH), parts.logs.w)
    )
    return parts._replace(logs=panel, entry_width=width)


def _fill_top(
    form: Form, names: tuple[str, ...], parts: frozenset[str], height: float
) -> Arrangement:
    """Put the votes and the logs beside the ring."""
    ring = Box(GAP, 0, WIDE_RING, height)
    left = ring.x + ring.w + RING_GAP
    panel = Box(left, 1, form.width - left - 1, height - 2)
    votes = panel if "votes" in parts else None
    logs = panel if "logs" in parts else None
    logs_height = SLIDE.height - LEAST_VOTES_HEIGHT - GAP - 2
    if votes and logs and "timeline" not in parts and _measure_logs(len(names)) <= logs_height:
        # There is room for the votes below the logs.
        logs = panel._replace(h=logs_height)
        votes = panel._replace(y=logs.y + logs.h + GAP, h=LEAST_VOTES_HEIGHT)
    elif votes and logs:
        # Three narrow columns: the ring, the logs and the votes.
        ring = ring._replace(x=0, w=NARROW_RING + name_overhang(names))
        votes = panel._replace(x=form.width - NARROW_VOTES - 1, w=NARROW_VOTES)
        logs = panel._replace(x=ring.w + GAP, w=votes.x - ring.w - 2 * GAP)
    elif "timeline" in parts and not (votes or logs):
        ring = ring._replace(x=0, w=form.width)
    radius = RADIUS
    if height < min(len(names), MAX_LABELED_SERVERS) * HEIGHT_PER_SERVER:
        radius = SMALL_RADIUS
        ring = ring._replace(y=GAP, h=height - GAP)  # the top server's text is higher than its disc
    return Arrangement(
        form, ring=Ring.around(names, ring, largest=radius), votes=votes, logs=logs, lanes=None
    )


def _stack_parts(form: Form, names: tuple[str, ...], parts: frozenset[str]) -> Arrangement:
    rows_height = max(min(len(names), MAX_LANES) * PHONE_LANE_PITCH, PHONE_LANES_HEIGHT)
    heights = {"logs": HEADER + rows_height + FOOTER, "votes": PHONE_VOTES_HEIGHT}
    y = PHONE_RING.h
    panels = {}
    for name, height in heights.items():
        if name in parts:
            panels[name] = Box(1, y + GAP, form.width - 2, height)
            y += GAP + height
    left = PHONE_LANES_LEFT + name_overhang(names)
    lanes = Box(left, y + ABOVE_LANES, form.width - 1 - left, rows_height)
    sized_form = form._replace(height=lanes.y + lanes.h + BELOW_LANES)
    ring = Ring.around(names, PHONE_RING)
    return Arrangement(
        form=sized_form, ring=ring, votes=panels.get("votes"), logs=panels.get("logs"), lanes=lanes
    )


def _measure_logs(rows: int) -> float:
    return HEADER + rows * LEAST_PITCH + FOOTER

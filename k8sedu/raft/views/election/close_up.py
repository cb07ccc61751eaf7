"""Magnify a vote that is too short for the time axis.

On a fast network, the silence before an election is thirty times as long as the election itself, so
one linear axis cannot show both. The close-up repeats the lanes from the timeout to the result on
an axis of its own. It stands ahead of the playhead, where the lanes are still empty, and leaves
before the playhead reaches it.

A `Course` is what happens in a window of time, and `grid` is the geometry of its lanes. The
*curtain* hides what lies ahead of the playhead. A gray *beam* connects the vote to its close-up.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.views.election.lane_notes import draw_event_sign, draw_timeout_dot, right_of
from k8sedu.raft.views.election.lanes import (
    ARROW_COLORS,
    Course,
    Lanes,
    crossings,
    draw_lanes,
    group_by_role,
)
from k8sedu.raft.views.election.races import CANDIDACY_KINDS
from k8sedu.raft.views.election.servers import ROLES
from k8sedu.raft.views.election.windows import Round, rounds
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import CURTAIN, NOTES, PLAYHEAD, duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Label, Line, Path, Rect, Shape

NARROWEST = 84.0
WIDEST = 250.0
# The room between the lanes of a close-up and its frame.
ABOVE = 30.0
BELOW = 23.0
PADDING = 6.0
BEAM_OVERLAP = 6
"""How far the beam from the vote reaches under the frame, to meet its rounded corners."""
BAR_HEIGHT = 16
GAPS_PER_AXIS = 9
"""On a long axis, the gap before a close-up grows to the axis divided by this number."""
NAME = Words("close-up", "放大")

LEAST_GAP = 54.0
"""The least distance between the end of a vote and its close-up."""
CANDIDATE_OFFSETS = (20, 45, 70, 95)
"""Where a candidate's label may begin in its bar, in order of preference."""


class CloseUp(NamedTuple):
    """A round of voting, the frame of its close-up, and the time at which that disappears."""

    vote: Round
    box: Box
    until_us: int


def close_ups(course: Course, grid: Lanes) -> Iterator[CloseUp]:
    """Yield a close-up for each short round of a window that has room to its right."""
    axis = grid.axis
    fault_kinds = FAULTS.index_by_step()
    gap = max(LEAST_GAP, grid.box.w / GAPS_PER_AXIS)
    for vote in rounds(course.window.beats):
        left = round(max(grid.x(vote.end_us) + gap, axis.right - WIDEST), 1)
        if not vote.is_short(axis.end_us - axis.start_us) or axis.right - left < NARROWEST:
            continue
        interruptions_us = (
            step.time_us
            for step in course.steps
            if step.time_us > vote.end_us
            and (step.kind in fault_kinds or step.kind in CANDIDACY_KINDS)
        )
        # It leaves at the next fault or candidacy, or when the playhead is half a gap away.
        until_us = min(next(interruptions_us, axis.end_us), axis.time_at(left - gap / 2))
        box = Box(left, grid.box.y - ABOVE, axis.right - left, grid.box.h + ABOVE + BELOW)
        yield CloseUp(vote, box, until_us)


def add_close_up(
    shapes: tuple[Shape, ...], close_up: CloseUp, course: Course, grid: Lanes, full_us: int
) -> tuple[Shape, ...]:
    """Return the shapes of a window with a close-up. Labels in its place wait until it leaves."""
    box = close_up.box
    start_us, end_us, _ = close_up.vote
    # A ramp without a duration is a switch: visible up to this time, and then gone.
    opacity = Ramp(close_up.until_us, close_up.until_us, 1.0, 0.0)
    x = grid.x(start_us)
    top = grid.box.y
    bottom = grid.box.y + grid.box.h
    outline = f"M{x},{top}L{box.x + BEAM_OVERLAP},{box.y}v{box.h}L{x},{bottom}Z"
    beam = Path("close-up/beam", outline, fill="grey", opacity=0.14)
    # The excerpt begins a little before the timeout, and goes on twice as long after the result.
    margin_us = (end_us - start_us) // 12
    excerpt = course.between(start_us - margin_us, end_us + 2 * margin_us)
    # Blue arrows are heartbeats and entries, which would only hide the votes.
    excerpt = excerpt._replace(
        messages=[
            message for message in excerpt.messages if ARROW_COLORS[message["kind"]] != "blue"
        ]
    )
    area = Box(box.x + PADDING, top, box.w - 2 * PADDING, grid.box.h)
    zoomed_grid = Lanes.of(excerpt.window, area, servers=0)._replace(pitch=grid.pitch)
    border = Rect("close-up/box", *box, r=8, fill="paper", stroke="grey", width=1)
    lanes = map(_prefix_id, draw_lanes(excerpt, zoomed_grid, full_us).shapes)
    parts = (
        border,
        *lanes,
        *_draw_marks(excerpt, zoomed_grid),
        *_draw_labels(close_up, excerpt, zoomed_grid),
    )
    return (
        *(_delay_if_covered(shape, close_up) for shape in shapes),
        Group("close-up/light", 0, 0, (beam,), layer=CURTAIN, opacity=opacity),
        Group("close-up", 0, 0, parts, layer=PLAYHEAD + 2, opacity=opacity),
    )


def _prefix_id(shape: Shape) -> Shape:
    # The window's own lanes are in the same scene and already use these ids.
    return replace(shape, id=f"close-up/{shape.id}")


def _draw_marks(excerpt: Course, grid: Lanes) -> Iterator[Shape]:
    """Draw the curtain, and above it the timeouts and the crown."""
    axis = grid.axis
    box = grid.box
    playhead_x = Ramp(axis.start_us, axis.end_us, axis.left, axis.right)
    curtain_width = Ramp(axis.start_us, axis.end_us, box.w + 2, 2.0)
    yield Rect("close-up/ahead", playhead_x, box.y, curtain_width, box.h, fill="paper")
    yield Line("close-up/now", playhead_x, box.y, playhead_x, box.y + box.h, stroke="ink", width=1)
    # The first step of a course precedes its window.
    for step in excerpt.steps[1:]:
        if step.actor not in grid.names:
            continue
        position = grid.x(step.time_us), grid.y(step.actor)
        if step.kind in CANDIDACY_KINDS:
            yield _prefix_id(draw_timeout_dot(step, position))
        elif step.kind == "become_leader":
            shape_id = f"close-up/crown/{step.index}"
            yield draw_event_sign(shape_id, position, "crown", "blue", opacity=since(step.time_us))


def _draw_labels(close_up: CloseUp, excerpt: Course, grid: Lanes) -> Iterator[Label]:
    """Name the colors of the arrows above the lanes, the candidates, and the time below."""
    box = close_up.box
    start_us, end_us, _ = close_up.vote
    notes = Notes(box)
    y = box.y + ABOVE / 2
    request_names = ["PreVote" if close_up.vote.is_pre else "RequestVote"]
    left_spots = [Spot(grid.axis.left + 2, y), Spot(box.middle, y, "middle")]
    notes.write("close-up/asked", request_names, left_spots, fill="text:orange")
    right_spots = [Spot(grid.axis.right - 2, y, "end")]
    notes.write("close-up/votes", [Words("votes", "选票")], right_spots, fill="text:green")
    yield from notes.labels
    for crossing in crossings(excerpt, grid):
        notes.keep_clear(crossing)
    for name, stretches in excerpt.stretches.items():
        for run in (run for role, run in group_by_role(stretches) if role == "candidate"):
            left = grid.x(run[0].start_us)
            y = grid.y(name)
            bar = Box(left, y - BAR_HEIGHT / 2, grid.x(run[-1].end_us) - left, BAR_HEIGHT)
            spots = [Spot(left + offset, y, within=bar) for offset in CANDIDATE_OFFSETS]
            shape_id = f"close-up/candidate/{name}/{run[0].start_us}"
            if label := notes.write(shape_id, [ROLES["candidate"]], spots, halo="tint:orange"):
                yield replace(label, opacity=since(grid.axis.time_at(right_of(label))))
    below = Spot(box.middle, box.y + box.h - BELOW / 2 - 1, "middle")
    during_vote = Ramp(end_us, end_us, 1.0, 0.0)
    yield Label("close-up/name", below.x, below.y, NAME, fill="muted", opacity=during_vote)
    length = duration(end_us - start_us)
    wordings: list[str | Words] = [say("close-up of {d}", "放大：{d}", d=length), length]
    if label := notes.write("close-up/length", wordings, [below], fill="muted"):
        yield replace(label, opacity=since(end_us))


def _delay_if_covered(shape: Shape, close_up: CloseUp) -> Shape:
    """Hide a label or its background until the close-up is gone, if it reaches into its place."""
    if isinstance(shape, Group) and shape.layer >= NOTES:
        return replace(
            shape, shapes=tuple(_delay_if_covered(child, close_up) for child in shape.shapes)
        )
    if shape.id.startswith("axis/") and not isinstance(shape, Label):
        return shape
    is_later = isinstance(shape.opacity, Ramp) and shape.opacity.start_us >= close_up.until_us
    if is_later or not isinstance(shape, Label | Rect) or right_of(shape) < close_up.box.x:
        return shape
    return replace(shape, opacity=since(close_up.until_us))

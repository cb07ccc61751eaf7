"""Where a label on the lanes may go. Each function lists the spots to try, the best one first."""

from collections.abc import Sequence

from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election.lanes import Course, Lanes, Silence
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.scenes.box import Box
from k8sedu.trace import Step

# How far to the right of its subject a label may begin.
BAR_OFFSETS = (6, 13, 26, 40)
SIDE_OFFSETS = (8, 48, 88)
SILENCE_OFFSETS = (54, 58, 66, 6)
"""The first three leave room for the label of the crash."""
VOTE_OFFSETS = (30, 60, 90)
REQUEST_OFFSET = 8
HEARTBEAT_OFFSET = 7

VOTE_OFFSETS_PER_AXIS = 12
"""The preferred offset of a vote's label is the length of the axis divided by this number."""
SILENCE_OVERHANG = 4
"""How far the label of a silence may extend past the end of its band."""


def list_bar_spots(bar: Box) -> list[Spot]:
    """Return spots near the left end of a role's bar."""
    return [Spot(bar.x + offset, bar.level, within=bar) for offset in BAR_OFFSETS]


def list_side_spots(names: Sequence[str], room: Box, grid: Lanes) -> list[Spot]:
    """Return spots in these servers' lanes, near the start of the partition that covers `room`."""
    levels = map(grid.y, names)
    return [Spot(room.x + offset, y, within=room) for y in levels for offset in SIDE_OFFSETS]


def list_silence_spots(silence: Silence, steps: Sequence[Step], grid: Lanes) -> list[Spot]:
    """Return spots in the band of a silence, first in the lane of the leader that crashed."""
    left = grid.x(silence.start_us)
    right = grid.x(silence.end_us)
    room = Box(left, grid.box.y, right - left + SILENCE_OVERHANG, grid.box.h)
    actors_at_crash = [
        step.actor
        for step in steps
        if step.time_us == silence.crash_us and step.actor in grid.names
    ]
    levels = map(grid.y, (*actors_at_crash[-1:], *grid.names))
    crash_x = grid.x(silence.crash_us)
    return [Spot(crash_x + offset, y, within=room) for y in levels for offset in SILENCE_OFFSETS]


def list_vote_spots(vote: Step, course: Course, grid: Lanes, *, height: float) -> list[Spot]:
    """Return spots in a voter's lane at which the label ends before the voter leaves the term."""
    term = frame_of(vote)["nodes"][vote.actor]["term"]
    end_us = grid.axis.end_us
    for stretch in course.stretches[vote.actor]:
        if stretch.end_us > vote.time_us and (stretch.role != "follower" or stretch.term != term):
            end_us = stretch.start_us
            break
    x = grid.x(vote.time_us)
    y = grid.y(vote.actor)
    room = Box(x, y - height / 2, grid.x(end_us) - x, height)
    offsets = (grid.box.w / VOTE_OFFSETS_PER_AXIS, *VOTE_OFFSETS)
    return [Spot(x + offset, y, within=room) for offset in offsets]


def list_request_spots(time_us: int, course: Course, grid: Lanes) -> list[Spot]:
    """Return spots just after a vote request, in the empty lanes of stopped servers."""
    x = grid.x(time_us)
    spots = []
    for name, stretches in course.stretches.items():
        for stretch in stretches:
            if stretch.role == "stopped" and stretch.start_us <= time_us:
                room = Box(x, grid.box.y, grid.x(stretch.end_us) - x, grid.box.h)
                spots.append(Spot(x + REQUEST_OFFSET, grid.y(name), within=room))
    return spots


def list_last_heartbeat_spots(silence: Silence, course: Course, grid: Lanes) -> list[Spot]:
    """Return a spot after each arrowhead of the leader's last broadcast before a silence."""
    heartbeats = [
        message
        for message in course.messages
        if message["kind"] in ("heartbeat", "append_entries")
        and not message["lost"]
        and message["sent_us"] <= silence.crash_us
    ]
    last_broadcast = [
        message for message in heartbeats if message["sent_us"] == heartbeats[-1]["sent_us"]
    ]
    return [
        Spot(grid.x(message["due_us"]) + HEARTBEAT_OFFSET, grid.y(message["receiver"]))
        for message in reversed(last_broadcast)
    ]

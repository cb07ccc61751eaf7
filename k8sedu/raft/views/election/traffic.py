"""Draw what passes between the servers of the ring: messages in flight and counted votes.

A flight is two linear functions of time, so a message is drawn only once. A message that the
network will lose fades out on its way. Messages keep to their right, so that a request and its
reply pass each other.
"""

import math
from collections.abc import Iterator
from functools import lru_cache
from itertools import groupby, pairwise, product
from typing import Any, cast

from k8sedu.language import Words, say
from k8sedu.raft.frames import GroupFrame, MessageFrame
from k8sedu.raft.views.election import servers
from k8sedu.raft.views.election.arrangement import (
    CLEARANCE,
    TIMER_GAP,
    Point,
    Ring,
    interpolate_point,
    is_in,
)
from k8sedu.raft.views.election.details import message_details
from k8sedu.raft.views.election.races import VOTE_MESSAGES, Race, Races
from k8sedu.raft.views.words import MESSAGE_WORDS
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.layout.signs import thread
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Shape, Token
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen, Step

LOST_AT = 0.4
"""The share of its way after which a lost message disappears."""
BLOCKED_AT = 0.12
"""Where a slide shows a message that a partition stops: before the wall."""
LOST_US = 14_000
"""How long the cross of a lost message stays."""
SMALL_RING = 300.0
"""In a narrower ring, such as the one beside the logs, messages are smaller."""
MAX_ARROWS = 9
GREEN_TEXT: dict[str, Any] = {"fill": "text:green", "halo": "paper", "layer": 5}
LATE_SHIFTS = tuple(product((-20, 0, 20), (-38, -26, -10, 6, 22)))
"""Where the note on late votes may stand, from the middle of the ring."""
TOKEN_STYLES: dict[str, dict[str, Any]] = {
    "request_vote": {"r": 9, "fill": "orange", "icon": "question"},
    "pre_vote": {"r": 9, "fill": "paper", "stroke": "orange", "icon": "question"},
    "request_vote_reply": {"r": 9, "fill": "green", "icon": "check"},
    "pre_vote_reply": {"r": 9, "fill": "paper", "stroke": "green", "icon": "check"},
    "heartbeat": {"r": 5, "fill": "blue"},
    "append_entries": {"r": 9, "fill": "blue", "icon": "plus"},
    "install_snapshot": {"r": 9, "fill": "blue", "icon": "snapshot"},
    "timeout_now": {"r": 9, "fill": "orange", "icon": "clock"},
    "client_request": {"r": 7, "fill": "purple"},
    "propose": {"r": 7, "fill": "purple"},
    "client_reply": {"r": 6, "fill": "paper", "stroke": "purple"},
}
REFUSAL = {"r": 8, "fill": "paper", "stroke": "bad", "icon": "cross"}
ACKNOWLEDGEMENT = {"r": 4.5, "fill": "paper", "stroke": "blue", "tail": 0, "width": 1.5}

SAMPLE_STEP = 4
"""The greatest distance between the points at which an arrow is checked for text."""
LATE_HEIGHT = 30
"""The height of the two lines of the note on late votes."""
LATE_LINE_PITCH = 16
LATE_RISE = 30
"""That note is best placed this far above the path of the first late vote."""

KEEP_RIGHT = 5
"""How far a message flies to the right of the straight line."""
CROWDED_RING = 7
"""With more servers, messages are smaller."""
SMALL_MESSAGE_SCALE = 0.7
LIVE_GROWTH = 3
"""In a lab, a message's radius is this much larger, so that it is easy to follow and to click."""
KEEP_RIGHT_ON_SLIDE = 6
TEXT_TO_FLIGHT = 6
MIN_FLIGHT_HEIGHT = 12
BALLOT_OFFSET_PER_RADIUS = 0.72
BALLOT_RADIUS = 10
BALLOT_RADIUS_IN_ROW = 14

# Positions on a message's path, as shares of its length.
STARTS_AT = 0.1
LOST_ON_ARRIVAL_AT = 0.95
ON_SLIDE_AT = 0.55
LOST_ON_SLIDE_AT = 0.35
VOTE_LABEL_AT = 0.45

# The areas that labels avoid, relative to the center of each shape.
DISC_SIDE_INSET = 4
PLATE_TOP = -9
PLATE_AREA_HEIGHT = 24
ARROW_POINT_AREA = Box(0, -2, 0, 4)
MESSAGE_AREA = Box(-7, -9, 14, 18)


def choose_token_style(message: MessageFrame, *, has_logs: bool = True) -> dict[str, Any]:
    """Return the fields of the token of a message. Without logs, entries look like heartbeats."""
    kind = message["kind"]
    if message["reject"]:
        return REFUSAL
    if kind == "append_entries" and not (has_logs and message["entries"]):
        return TOKEN_STYLES["heartbeat"]
    return TOKEN_STYLES.get(kind) or (
        ACKNOWLEDGEMENT if message["reply"] else TOKEN_STYLES["heartbeat"]
    )


@lru_cache(maxsize=2048)
def describe_message(kind: str, sender: str, receiver: str) -> Words:
    """Describe a message in words."""
    kind_name = MESSAGE_WORDS.get(kind, Words(kind, kind))
    return say("{k}, {a} to {b}", "{k}，{a} → {b}", k=kind_name, a=sender, b=receiver)


def is_blocked(message: MessageFrame, frame: GroupFrame) -> bool:
    """Return whether a partition stands between the sender and the receiver."""
    return (message["sender"], message["receiver"]) in frame["blocked"]


def mark_lost_if_blocked(message: MessageFrame, frame: GroupFrame) -> MessageFrame:
    """Return a message as lost if a partition is in its way, so that it does not pass the wall."""
    return (
        cast("MessageFrame", Frozen(message, lost=True)) if is_blocked(message, frame) else message
    )


def flight_way(sender: str, receiver: str, ring: Ring) -> tuple[Point, Point]:
    """Return where the flight of a message starts and ends."""
    start, end = ring.way(sender, receiver, aside=KEEP_RIGHT)
    # A message that has just been sent must not cover its sender.
    start = interpolate_point(start, end, STARTS_AT)
    if ring.labels == "below" and sender in ring.places:
        start = _start_below_text(start, end, servers.text_box(sender, ring))
    return start, end


def draw_flight(
    message: MessageFrame, ring: Ring, way: tuple[Point, Point], *, has_logs: bool, is_live: bool
) -> Token:
    """Draw a message on its way."""
    kind = message["kind"]
    sender = message["sender"]
    receiver = message["receiver"]
    start, end = way
    sent_us = message["sent_us"]
    due_us = max(message["due_us"], sent_us + 1)
    opacity: float | Ramp = 1.0
    if message["lost"]:
        end = interpolate_point(start, end, LOST_AT)
        opacity = Ramp((sent_us + due_us) // 2, due_us, 1.0, 0.0)
    elif kind == "append_entries" and not has_logs:
        # The step at which a leader wins belongs to the votes, not to its first messages.
        opacity = Ramp(sent_us, sent_us + (due_us - sent_us) // 4, 0.0, 1.0)
    style = choose_token_style(message, has_logs=has_logs)
    if is_live:
        style = style | {"r": style["r"] + LIVE_GROWTH}
    if len(ring.places) > CROWDED_RING or ring.box.w < SMALL_RING:
        style = style | {"r": style["r"] * SMALL_MESSAGE_SCALE}
    x = Ramp(sent_us, due_us, start[0], end[0])
    y = Ramp(sent_us, due_us, start[1], end[1])
    details = () if kind.startswith("heartbeat") else message_details(message)
    return Token(
        f"message/{message['id']}",
        x,
        y,
        layer=4,
        opacity=opacity,
        label=describe_message(kind, sender, receiver),
        details=details,
        menu="message" if is_live else None,
        **style,
    )


def _start_below_text(start: Point, end: Point, text: Box) -> Point:
    """Return where a flight starts so that it does not cover the text below its sender."""
    _, start_y = start
    _, end_y = end
    below = text.y + text.h + TEXT_TO_FLIGHT
    if start_y < below < end_y - MIN_FLIGHT_HEIGHT:
        return interpolate_point(start, end, (below - start_y) / (end_y - start_y))
    return start


def draw_loss(message: MessageFrame, ring: Ring, time_us: int) -> Icon:
    """Draw the cross where a message has just been lost."""
    path = ring.way(message["sender"], message["receiver"], aside=KEEP_RIGHT)
    position = interpolate_point(*path, LOST_AT if message["lost"] else LOST_ON_ARRIVAL_AT)
    fades = Ramp(time_us + 3_000, time_us + LOST_US, 1.0, 0.0)
    return Icon(
        f"lost/{message['id']}", *position, "cross", size=15, fill="bad", layer=4, opacity=fades
    )


def draw_messages_halfway(frame: GroupFrame, ring: Ring) -> Iterator[Shape]:
    """Draw the requests and votes in flight for a slide, where time stands still."""
    nodes = frame["nodes"]
    messages = [
        message
        for message in frame["messages"].values()
        if message["kind"] in VOTE_MESSAGES and nodes[message["receiver"]]["status"] != "stopped"
    ]
    # Twenty dots explain nothing, so a crowded step shows only the messages sent last.
    if len(messages) > MAX_ARROWS:
        last = messages[-1]["sender"]
        messages = [message for message in messages if message["sender"] == last][:MAX_ARROWS]
    for message in messages:
        start, end = ring.way(message["sender"], message["receiver"], aside=KEEP_RIGHT_ON_SLIDE)
        share = LOST_ON_SLIDE_AT if message["lost"] else ON_SLIDE_AT
        position = interpolate_point(
            start, end, BLOCKED_AT if is_blocked(message, frame) else share
        )
        style = choose_token_style(message)
        shape_id = f"message/{message['id']}"
        color = style.get("stroke") or style["fill"]
        yield Line(f"{shape_id}/way", *start, *position, stroke=color, width=2, opacity=0.5)
        yield Token(shape_id, *position, layer=4, **style)


@lru_cache(maxsize=128)
def draw_vote_arrows(races: Races, ring: Ring) -> tuple[Shape, ...]:
    """Draw an arrow for each vote that a candidate has counted."""
    return tuple(_draw_vote_arrows(races, ring))


def _draw_vote_arrows(races: Races, ring: Ring) -> Iterator[Shape]:
    if len(ring.places) > MAX_ARROWS:
        return
    for race, voter in _votes_from_others(races):
        shape_id = f"vote/{race.candidate}/{voter}"
        path = _route_vote_arrow(voter, race.candidate, ring)
        tooltip = say("{v} votes for {c}", "{v} 投票给 {c}", v=voter, c=race.candidate)
        yield thread(shape_id, path, role="green", width=2.2, dashed=race.is_pre, label=tooltip)
    if ring.labels == "beside":
        yield from _place_vote_labels(races, ring).labels


def _votes_from_others(races: Races) -> list[tuple[Race, str]]:
    return [(race, voter) for race in races for voter in race.granted if voter != race.candidate]


@lru_cache(maxsize=128)
def _route_vote_arrow(voter: str, candidate: str, ring: Ring) -> tuple[Point, ...]:
    """Return the way of a counted vote. It stops short of the text below either server, or else
    bends around the texts.
    """
    path = ring.way(voter, candidate)
    if ring.labels != "below":
        return path
    texts = [servers.text_box(name, ring) for name in ring.places]

    def is_hidden(point: Point) -> bool:
        return any(is_in(point, text) for text in texts)

    # Split the line into the pieces that no text covers, and ignore tiny ones.
    runs = (list(run) for hidden, run in groupby(_sample_points(path), key=is_hidden) if not hidden)
    visible_runs = [run for run in runs if len(run) > 3]
    if len(visible_runs) == 1:
        [only_run] = visible_runs
        return only_run[0], only_run[-1]
    for bent in _list_bent_paths(voter, candidate, ring):
        if not any(is_hidden(point) for leg in pairwise(bent) for point in _sample_points(leg)):
            return bent
    return path


def _list_bent_paths(voter: str, candidate: str, ring: Ring) -> Iterator[tuple[Point, ...]]:
    """Yield ways that bend further and further toward the middle of the ring."""
    voter_center = ring.places[voter]
    candidate_center = ring.places[candidate]
    inset = ring.radius + TIMER_GAP + CLEARANCE
    middle = interpolate_point(voter_center, candidate_center, 0.5)
    for share in (0.2, 0.35, 0.5, 0.7, 1.0):
        corner = interpolate_point(middle, ring.center, share)
        start, end = (
            interpolate_point(center, corner, inset / math.dist(center, corner))
            for center in (voter_center, candidate_center)
        )
        yield start, corner, end


def _sample_points(path: tuple[Point, Point]) -> list[Point]:
    count = int(math.dist(*path) // SAMPLE_STEP) + 1
    return [interpolate_point(*path, number / count) for number in range(count + 1)]


def _move_box(box: Box, x: float, y: float) -> Box:
    return Box(x + box.x, y + box.y, box.w, box.h)


def _place_vote_labels(races: Races, ring: Ring) -> Notes:
    """Write "vote" at each arrow that has room for it between servers, texts and other arrows."""
    notes = Notes(ring.box)
    r = ring.radius + TIMER_GAP
    for name, (x, y) in ring.places.items():
        notes.keep_clear(Box(x - r + DISC_SIDE_INSET, y - r, 2 * (r - DISC_SIDE_INSET), 2 * r))
        notes.keep_clear(Box(x - ring.plate / 2, y + PLATE_TOP, ring.plate, PLATE_AREA_HEIGHT))
        notes.keep_clear(servers.text_box(name, ring))
    paths = {
        f"vote/{race.candidate}/{voter}/text": ring.way(voter, race.candidate)
        for race, voter in _votes_from_others(races)
    }
    for x, y in (point for path in paths.values() for point in _sample_points(path)):
        notes.keep_clear(_move_box(ARROW_POINT_AREA, x, y))
    for shape_id, path in paths.items():
        x, y = interpolate_point(*path, VOTE_LABEL_AT)
        side = 1 if x >= ring.box.middle else -1
        # Above the arrow, outward, inward, diagonally above, and below.
        shifts = (0, -12), (22 * side, 0), (-22 * side, 0), (14, -14), (-14, -14), (0, 13)
        spots = [Spot(x + dx, y + dy, "middle") for dx, dy in shifts]
        notes.write(shape_id, [Words("vote", "选票")], spots, **GREEN_TEXT)
    return notes


def draw_late_votes(frame: GroupFrame, win: Step, races: Races, ring: Ring) -> Iterator[Shape]:
    """Say that a new leader has not waited for the votes that are still in flight."""
    winner = win.actor
    late = [
        message
        for message in frame["messages"].values()
        if (message["kind"], message["receiver"]) == ("request_vote_reply", winner)
        and not (message["reject"] or message["lost"])
    ]
    if not late or ring.labels != "beside":
        return
    lines = Words("one more vote", "还有一票"), Words("is on its way", "在路上")
    if len(late) > 1:
        lines = say("{k} more votes", "还有 {k} 票", k=len(late)), Words("are on the way", "在路上")
    notes = _place_vote_labels(races, ring)
    width = max(map(widest, lines))
    # Avoid the late votes where they are now, then take the free place nearest the first of them.
    for message in late:
        sent_us = message["sent_us"]
        share = (win.time_us - sent_us) / max(message["due_us"] - sent_us, 1)
        x, y = interpolate_point(*flight_way(message["sender"], winner, ring), share)
        notes.keep_clear(_move_box(MESSAGE_AREA, x, y))
    vote_x, vote_y = interpolate_point(*ring.way(late[0]["sender"], winner), 0.5)
    center_x, center_y = ring.center
    places = [(center_x + dx, center_y + dy) for dx, dy in LATE_SHIFTS]
    free = [
        (x, y)
        for x, y in places
        if notes.is_free(Box(x - width / 2, y - LATE_HEIGHT / 2, width, LATE_HEIGHT))
    ]
    if not free:
        return
    x, y = min(free, key=lambda place: math.dist(place, (vote_x, vote_y - LATE_RISE)))
    for number, line in enumerate(lines):
        line_y = y - LATE_LINE_PITCH / 2 + LATE_LINE_PITCH * number
        yield Label(f"late/{number}", round(x, 1), round(line_y, 1), line, **GREEN_TEXT)


def draw_ballot(name: str, ring: Ring, sign: str) -> Group:
    """Draw a server's answer at its upper left: "check", "cross" or "question"."""
    x, y = ring.places[name]
    offset = round((ring.radius + TIMER_GAP) * BALLOT_OFFSET_PER_RADIUS, 1)
    color = {"check": "green", "cross": "bad", "question": "muted"}[sign]
    r = BALLOT_RADIUS_IN_ROW if ring.labels == "inside" else BALLOT_RADIUS
    parts = (
        Circle(f"ballot/{name}/dot", 0, 0, r, fill="paper", stroke=color, width=2.2),
        Icon(f"ballot/{name}/sign", 0, 0, sign, size=r * 1.2, fill=color),
    )
    return Group(f"ballot/{name}", x - offset, y - offset, parts, layer=4)

"""Draw what passes between the servers of the ring: messages in flight, counted votes, and clients.

A flight is two linear functions of time, so a message is drawn only once. A message that the
network will lose fades out on its way. Messages keep to their right, so that a request and its
reply pass each other.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from k8sedu.language import Words
from k8sedu.raft.views.arrangement import TIMER, Point, Ring, between
from k8sedu.raft.views.details import message_details
from k8sedu.raft.views.races import VOTE_MESSAGES, Race, Races
from k8sedu.raft.views.words import MESSAGE_WORDS, command, say
from k8sedu.stage.motion import Ramp
from k8sedu.stage.shapes import Circle, Detail, Group, Icon, Label, Line, Shape, Token
from k8sedu.stage.signs import thread
from k8sedu.trace import Frozen

LOST_AT = 0.4
"""The share of its way after which a lost message disappears."""
LOST_US = 14_000
"""How long the cross of a lost message stays."""
MOST_ARROWS = 9
PAINTS: dict[str, dict[str, Any]] = {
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


def paint(message: Frozen, *, has_logs: bool = True) -> dict[str, Any]:
    """Return the fields of the token of a message. Without logs, entries look like heartbeats."""
    kind = message["kind"]
    if message["reject"]:
        return REFUSAL
    if kind == "append_entries" and not (has_logs and message["entries"]):
        return PAINTS["heartbeat"]
    return PAINTS.get(kind) or (ACKNOWLEDGEMENT if message["reply"] else PAINTS["heartbeat"])


@lru_cache(maxsize=2048)
def spoken(kind: str, sender: str, receiver: str) -> Words:
    """Describe a message in words."""
    words = MESSAGE_WORDS.get(kind, Words(kind, kind))
    return say("{k}, {a} to {b}", "{k}，{a} → {b}", k=words, a=sender, b=receiver)


def flight(message: Frozen, ring: Ring, *, has_logs: bool, is_live: bool) -> Token:
    """Draw a message on its way."""
    kind, sender, receiver = message["kind"], message["sender"], message["receiver"]
    start, end = ring.way(sender, receiver, aside=5)
    start = between(start, end, 0.1)  # a message that has just been sent must not cover its sender
    sent_us = message["sent_us"]
    due_us = max(message["due_us"], sent_us + 1)
    opacity: float | Ramp = 1.0
    if message["lost"]:
        end = between(start, end, LOST_AT)
        opacity = Ramp((sent_us + due_us) // 2, due_us, 1.0, 0.0)
    elif kind == "append_entries" and not has_logs:
        # The step at which a leader wins belongs to the votes, not to its first messages.
        opacity = Ramp(sent_us, sent_us + (due_us - sent_us) // 4, 0.0, 1.0)
    look = paint(message, has_logs=has_logs)
    if len(ring.places) > 7:
        look = look | {"r": look["r"] * 0.7}
    return Token(
        f"message/{message['id']}",
        Ramp(sent_us, due_us, start[0], end[0]),
        Ramp(sent_us, due_us, start[1], end[1]),
        layer=4,
        opacity=opacity,
        label=spoken(kind, sender, receiver),
        details=() if kind.startswith("heartbeat") else message_details(message),
        menu="message" if is_live else None,
        **look,
    )


def loss(message: Frozen, ring: Ring, time_us: int) -> Icon:
    """Draw the cross where a message has just been lost."""
    way = ring.way(message["sender"], message["receiver"], aside=5)
    at = between(*way, LOST_AT if message["lost"] else 0.95)
    fades = Ramp(time_us + 3_000, time_us + LOST_US, 1.0, 0.0)
    return Icon(f"lost/{message['id']}", *at, "cross", size=15, fill="bad", layer=4, opacity=fades)


def halfway(frame: Frozen, ring: Ring) -> Iterator[Shape]:
    """Draw the requests and votes in flight for a slide, where time stands still."""
    nodes = frame["nodes"]
    messages = [
        message
        for message in frame["messages"].values()
        if message["kind"] in VOTE_MESSAGES and nodes[message["receiver"]]["status"] != "stopped"
    ]
    # Twenty dots explain nothing, so a crowded step shows only the messages sent last.
    if len(messages) > MOST_ARROWS:
        last = messages[-1]["sender"]
        messages = [message for message in messages if message["sender"] == last][:MOST_ARROWS]
    for message in messages:
        start, end = ring.way(message["sender"], message["receiver"], aside=6)
        at = between(start, end, 0.35 if message["lost"] else 0.55)
        look = paint(message)
        own, color = f"message/{message['id']}", look.get("stroke") or look["fill"]
        yield Line(f"{own}/way", *start, *at, stroke=color, width=2, opacity=0.5)
        yield Token(own, *at, layer=4, **look)


def vote_arrows(races: Races, ring: Ring) -> Iterator[Shape]:
    """Draw an arrow for each vote that a candidate has counted."""
    if len(ring.places) > MOST_ARROWS:
        return
    for race in races:
        for voter in race.granted:
            if voter == race.candidate:
                continue
            own, way = f"vote/{race.candidate}/{voter}", ring.way(voter, race.candidate)
            says = say("{v} votes for {c}", "{v} 投票给 {c}", v=voter, c=race.candidate)
            yield thread(own, way, role="green", width=2.2, dashed=race.is_pre, label=says)
            if ring.labels == "beside" and math.dist(*way) > 34 and _is_clear(way, ring):
                x, y = between(*way, 0.45)
                text = Words("vote", "选票")
                is_steep = abs(way[1][1] - way[0][1]) > abs(way[1][0] - way[0][0])
                at = (x + (22 if x >= ring.box.middle else -22), y) if is_steep else (x, y - 12)
                yield Label(f"{own}/text", *at, text, fill="text:green", halo="paper", layer=1)


def late_votes(frame: Frozen, race: Race, ring: Ring) -> Iterator[Shape]:
    """Say that a new leader has not waited for the votes that are still in flight."""
    late = sum(
        (message["kind"], message["receiver"]) == ("request_vote_reply", race.candidate)
        and not (message["reject"] or message["lost"])
        for message in frame["messages"].values()
    )
    if not late or ring.labels != "beside" or len(ring.places) < 5 or ring.box.w < 400:
        return
    x, y = ring.center[0], ring.center[1] - 26
    ways = (ring.way(voter, race.candidate) for voter in race.granted if voter != race.candidate)
    points = (between(*way, share / 8) for way in ways for share in range(9))
    if any(abs(px - x) < 52 and abs(py - y) < 24 for px, py in points):
        return  # the arrow of a counted vote runs through the middle of the ring
    lines = Words("one more vote", "还有一票"), Words("is on its way", "在路上")
    if late > 1:
        lines = say("{k} more votes", "还有 {k} 票", k=late), Words("are on the way", "在路上")
    for number, line in enumerate(lines):
        at = x, y - 8 + 16 * number
        yield Label(f"late/{number}", *at, line, fill="text:green", halo="paper", layer=1)


def _is_clear(way: tuple[Point, Point], ring: Ring) -> bool:
    """Return whether a label at an arrow stays away from the text beside the topmost server."""
    return between(*way, 0.45)[1] > ring.box.y + 2 * ring.radius + 36


def ballot(name: str, ring: Ring, sign: str) -> Group:
    """Draw a server's answer on its shoulder: "check", "cross" or "question"."""
    x, y = ring.places[name]
    away = round((ring.radius + TIMER) * 0.72, 1)
    color = {"check": "green", "cross": "bad", "question": "muted"}[sign]
    r = 14 if ring.labels == "inside" else 10
    parts = (
        Circle(f"ballot/{name}/dot", 0, 0, r, fill="paper", stroke=color, width=2.2),
        Icon(f"ballot/{name}/sign", 0, 0, sign, size=r * 1.2, fill=color),
    )
    return Group(f"ballot/{name}", x - away, y - away, parts, layer=4)


def clients(frame: Frozen, ring: Ring) -> Group:
    """Draw the clients as one figure in the corner. Its details list their requests."""
    count = len(frame["clients"])
    text = next(iter(frame["clients"])) if count == 1 else f"× {count}"
    parts = (
        Icon("clients/person", -10, 0, "person", size=18, fill="purple"),
        Label("clients/name", 2, 0, text, anchor="start", fill="muted"),
    )
    rows = tuple(_activity(name, client) for name, client in frame["clients"].items())
    label = say("{k} client{s}", "{k} 个客户端", k=count, s="" if count == 1 else "s")
    return Group("clients", *ring.place(""), parts, layer=2, label=label, details=rows)


def _activity(name: str, client: Frozen) -> Detail:
    if client["status"] != "waiting" or not client["request"]:
        return name, Words("idle", "空闲")
    return name, say("waiting for {r}", "等待 {r}", r=command(client["request"]))

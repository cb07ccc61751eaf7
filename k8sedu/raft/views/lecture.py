"""A Raft run, large enough for the last row of a lecture hall: a row of servers, their newest
values, and one count.

The picture shows about ten events. Servers keep their place; leaders are filled and have a crown. A
value is a box with a word, in the color of the term in which it was written. The box is pale and
dashed until the value is committed.

Left out: timers, indexes, heartbeats and older entries, which the detailed film shows.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.raft.messages import Entry
from k8sedu.raft.views.election_scene import framed
from k8sedu.raft.views.events import Event
from k8sedu.raft.views.lecture_captions import Told, told, word
from k8sedu.raft.views.moment import NO_PAST, Moment, Past, configuration, granted, leader_of
from k8sedu.raft.views.nodes import term_role
from k8sedu.raft.views.partitions import groups
from k8sedu.raft.views.words import STATUS_WORDS, say
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.lecture import (
    NAME,
    SMALLEST,
    Place,
    arriving,
    halo,
    lecture,
    most_telling,
    person,
    picture,
    tally,
    value,
)
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Circle, Group, Icon, Label, Rect, Shape
from k8sedu.trace import Frozen

MOST_SERVERS = 9
"""Maximum number of servers; with more, their names would be too small."""
VALUES_Y, COUNT_Y = 330.0, 500.0
VALUES = 2
"""Number of values that are shown for each log: the newest ones."""
Places = dict[str, Place]


class Row(NamedTuple):
    """The places of the servers, from left to right, and of the client. Without values, the servers
    have the whole picture.
    """

    names: tuple[str, ...]
    left: float
    column: float
    has_values: bool

    @classmethod
    def of(cls, shown: Sequence[Event]) -> Row:
        """Put servers that a partition separates on different sides."""
        names = tuple(framed(shown[0].last)["nodes"])
        for event in shown:
            cut = frozenset(
                (sender, receiver) for sender, receiver in framed(event.last)["blocked"]
            )
            if len(sides := groups(names, cut)) > 1:
                names = tuple(name for side in sides for name in side)
                break
        has_client = any(framed(event.last)["clients"] for event in shown) or any(
            step.kind == "client_request" for event in shown for step in event.steps
        )
        left = 190.0 if has_client else 40.0
        has_values = any(
            values_in(node) for event in shown for node in framed(event.last)["nodes"].values()
        )
        return cls(names, left, (1240 - left) / len(names), has_values)

    @property
    def radius(self) -> float:
        """The radius of a server."""
        return min(68.0 if self.has_values else 96.0, self.column * 0.38)

    @property
    def y(self) -> float:
        """The vertical position of the servers."""
        return 200.0 if self.has_values else 310.0

    @property
    def ballots_y(self) -> float:
        """The vertical position of the votes, above the servers."""
        return self.y - self.radius - 48

    def x(self, name: str) -> float:
        """Return the horizontal position of a server's center."""
        return round(self.left + (self.names.index(name) + 0.5) * self.column, 1)


def lecture_film(
    title: str | Words, shown: Sequence[Event], past: Past = NO_PAST
) -> Document | None:
    """Return the film for a slide; None if there are too many servers."""
    first = framed(shown[0].last)
    if len(first["nodes"]) > MOST_SERVERS:
        return None
    row = Row.of(shown)
    captions = told(shown, past)
    chosen = most_telling(captions, lambda each: each.rank)
    frames: list[Frame] = []
    for each in chosen:
        step = each.event.step
        scene, starts = _scene(each, row)
        if frames and (new := _new(frames[-1].scene, starts)):
            between = arriving(frames[-1].scene, scene, new)
            frames.append(Frame(step.time_us, step.kind, step.actor, between))
        frames.append(Frame(step.time_us, step.kind, step.actor, scene))
    return lecture(title, frames)


def _new(before: Scene, starts: Places) -> Places:
    known = {shape.id for shape in before.shapes}
    return {name: place for name, place in starts.items() if name not in known}


def _scene(each: Told, row: Row) -> tuple[Scene, Places]:
    """Return the picture of an event, and the start positions of its moving values and votes."""
    frame, actor = framed(each.event.last), each.event.step.actor
    starts: Places = {}
    shapes: list[Shape] = [*_sides(frame, row)]
    if actor in frame["nodes"]:
        role = term_role(frame["nodes"][actor]["term"])
        shapes.append(halo("halo", row.x(actor), row.y, row.radius, role))
    if row.left > 100:
        shapes += person("client", 100, row.y - 20, Words("client", "客户端"))
    for name, node in frame["nodes"].items():
        shapes.append(_server(name, node, row))
    shapes += _values(frame, row, starts)
    shapes += _ballots(each.event, row, starts)
    shapes += _counts(frame, row)
    return picture(shapes, each.caption), starts


def _server(name: str, node: Frozen, row: Row) -> Group:
    """Draw a server: a leader is filled and has a crown, a stopped server is gray."""
    is_up, leads = node["status"] == "up", node["role"] == "leader"
    role = term_role(node["term"]) if is_up else "grey"
    is_full = is_up and leads
    ink = f"on:{role}" if is_full else "ink"
    r = row.radius
    below: str | Words = f"term {node['term']}" if node["term"] else ""
    if not is_up:
        below = STATUS_WORDS[node["status"]]
    parts: list[Shape] = [
        Circle(
            f"server/{name}/disc",
            0,
            0,
            r,
            fill=role if is_full else "paper",
            stroke=role,
            width=6,
            dashed=not is_up or node["role"] in ("candidate", "pre_candidate"),
        ),
        Label(
            f"server/{name}/name",
            0,
            -4 if is_full else -12 if below else 0,
            name,
            size=NAME,
            weight=700,
            fill=ink,
        ),
    ]
    if is_full:
        parts.append(Icon(f"server/{name}/crown", 0, -r * 0.6, "crown", size=34, fill=ink))
    parts.append(
        Label(f"server/{name}/term", 0, 28 if is_full else 22, below, size=SMALLEST, fill=ink)
    )
    return Group(f"server/{name}", row.x(name), row.y, tuple(parts), layer=1)


# -- values ----------------------------------------------------------------------------------------


def values_in(node: Frozen) -> list[Entry]:
    """Return the entries of a log that clients wrote."""
    return [Entry(*row) for row in node["log"] if row[2] == "normal"]


def _values(frame: Frozen, row: Row, starts: Places) -> Iterator[Shape]:
    nodes = frame["nodes"]
    settled = {
        (entry.index, entry.term)
        for node in nodes.values()
        for entry in values_in(node)
        if entry.index <= node["commit_index"]
    }
    leader = leader_of(frame)
    for name, node in nodes.items():
        if node["status"] == "stopped":
            continue
        for line, entry in list(enumerate(values_in(node)))[_first_line(nodes) :]:
            y = VALUES_Y + 64 * (line - _first_line(nodes))
            shape = value(
                f"value/{name}/{entry.index}/{entry.term}",
                (row.x(name), y),
                min(row.column - 18, 170),
                word(entry.data),
                role=term_role(entry.term),
                is_settled=(entry.index, entry.term) in settled,
            )
            is_copy = leader is not None and name != leader["id"]
            starts[shape.id] = (row.x(leader["id"]) if leader and is_copy else 100.0, y)
            yield shape


def _first_line(nodes: Mapping[str, Frozen]) -> int:
    """Return the number of older values to leave out. It is the same for all logs, so that values
    on the same line compete for the same position.
    """
    return max(0, max(len(values_in(node)) for node in nodes.values()) - VALUES)


# -- votes and counts ------------------------------------------------------------------------------


def _ballots(event: Event, row: Row, starts: Places) -> Iterator[Shape]:
    """Draw the votes of an election: a question mark above each server, which moves to the
    candidate as a check mark when the server grants its vote.
    """
    nodes = framed(event.last)["nodes"]
    candidate = _candidate(event)
    if candidate is None:
        return
    blocked = {tuple(link) for link in framed(event.last)["blocked"]}
    voters = [
        node
        for name, node in nodes.items()
        if name in candidate["voters"]
        and node["status"] == "up"
        and (candidate["id"], name) not in blocked
    ]
    yes = _yes(event, candidate)
    mine = [node["id"] for node in voters if node["id"] in yes]
    for node in voters:
        name = node["id"]
        if name in mine:
            x = row.x(candidate["id"]) + 40 * (mine.index(name) - (len(mine) - 1) / 2)
            icon, role = "check", "good"
        else:
            x = row.x(name)
            if node["voted_for"] == candidate["id"]:
                continue  # its reply is still on the way
            has_refused = node["term"] == candidate["term"] and node["voted_for"] is not None
            icon, role = ("cross", "bad") if has_refused else ("question", "ink")
        starts[f"ballot/{name}"] = (row.x(candidate["id"]), row.ballots_y)
        yield Group(
            f"ballot/{name}",
            round(x, 1),
            row.ballots_y,
            (
                Circle(f"ballot/{name}/dot", 0, 0, 18, fill="paper", stroke=role, width=3),
                Icon(f"ballot/{name}/sign", 0, 0, icon, size=22, fill=role),
            ),
            layer=3,
        )


def _candidate(event: Event) -> Frozen | None:
    """Return the server that requests votes or has just won the election, if any."""
    nodes: Mapping[str, Frozen] = framed(event.last)["nodes"]
    step = event.step
    if "become_leader" in event.kinds:
        return nodes[step.actor]
    candidates = [
        node for node in nodes.values() if node["status"] == "up" and node["role"] == "candidate"
    ]
    named = {step.actor, step.detail.get("to")}
    return max(candidates, key=lambda node: (node["id"] in named, node["term"]), default=None)


def _yes(event: Event, candidate: Frozen) -> frozenset[str]:
    """Return the servers that have voted for a candidate. When it wins, count only the votes that
    it has received.
    """
    if "become_leader" not in event.kinds:
        return frozenset(
            name
            for name, node in framed(event.last)["nodes"].items()
            if node["voted_for"] == candidate["id"] and node["term"] == candidate["term"]
        )
    moment = Moment.of(event.step, event.before, framed(event.last))
    last = {moment.message["sender"]} if moment.message else set()
    return granted(moment.old) | last | {candidate["id"]}


def _sides(frame: Frozen, row: Row) -> Iterator[Shape]:
    """Draw a box around each side of a partition; the box of the majority has a bold outline."""
    cut = frozenset((sender, receiver) for sender, receiver in frame["blocked"])
    sides = groups(row.names, cut)
    if len(sides) < 2:
        return
    side_of = {name: side for side in sides for name in side}
    voters = configuration(frame)["voters"] or row.names
    for number, (side, run) in enumerate(groupby(row.names, side_of.__getitem__)):
        names = list(run)
        has_majority = 2 * sum(name in voters for name in side) > len(voters)
        yield Rect(
            f"side/{number}",
            round(row.x(names[0]) - row.column / 2 + 6, 1),
            40,
            round(row.column * len(names) - 12, 1),
            500,
            r=18,
            fill="card",
            stroke="good" if has_majority else "muted",
            width=5 if has_majority else 2.5,
            dashed=not has_majority,
            layer=-2,
        )


def _counts(frame: Frozen, row: Row) -> Iterator[Shape]:
    """Show how many servers have the newest value; during a partition, separately for each side."""
    cut = frozenset((sender, receiver) for sender, receiver in frame["blocked"])
    size = len(configuration(frame)["voters"]) or len(row.names)
    sides = groups(row.names, cut)
    for number, side in enumerate(sides):
        running = [node for node in frame["nodes"].values() if node["status"] != "stopped"]
        entries = [e for node in running if node["id"] in side for e in values_in(node)]
        if not entries or (len(sides) > 1 and len(side) < 2):
            continue
        newest = max(entries, key=lambda entry: (entry.term, entry.index))
        holders = sum(newest in values_in(node) for node in running)
        middle = sum(row.x(name) for name in side) / len(side)
        text = (
            say("{n} of {size}: majority", "{size} 台中有 {n} 台：过半", n=holders, size=size)
            if 2 * holders > size and len(sides) == 1
            else say("{n} of {size}", "{size} 台中有 {n} 台", n=holders, size=size)
        )
        yield from tally(
            f"count/{number}",
            (middle, COUNT_Y),
            (holders, size),
            text,
            role=term_role(newest.term),
        )

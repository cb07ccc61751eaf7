"""A run in which one leader after another stops, as a film in acts for readers without prior
knowledge.

An act begins with an action of the reader, such as stopping the leader, and repeats its last frames
until the reader acts again. The picture has few parts and large names, so that you can read it on a
phone.

Left out: timers, logs and terms, which the film of `play` shows.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.election.description import IN_FLIGHT
from k8sedu.raft.views.election.events import Event, events
from k8sedu.raft.views.election.history import ROLE_WORDS
from k8sedu.raft.views.election.scene import framed
from k8sedu.raft.views.moment import leader_of
from k8sedu.raft.views.words import term_role
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import Place, halo, lecture
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Shape
from k8sedu.trace import Trace

WIDTH = 720.0
HEIGHT = 352.0
RING_RADII = (255.0, 112.0)
SERVER_RADIUS = 48.0
LEADER_RADIUS = 58.0
DOT_RADIUS = 11.0
RING_DROP = 12
"""How far the center of the ellipse is below the center of the picture."""
NAME_SIZE = 34
ICON_SIZE = 34
LEADER_NAME_Y = 10
CROWN_Y = -26
CROSS_OFFSET_PER_RADIUS = 0.72
LOST_AT = 0.55
"""The share of its path after which a message to a stopped server disappears."""
TITLE = Words("Five servers elect a leader", "五台服务器选出领导者")

REPEATED_FRAMES = 3
"""The frames that loop at the end of an act: messages leave, arrive, and disappear."""


class Act(NamedTuple):
    """The frames of an act. The frames from `repeats_from` to the last one are repeated until the
    reader acts.
    """

    first: int
    repeats_from: int
    last: int


class Part(NamedTuple):
    """A frame before it is drawn: an event, its caption, and the messages on their way."""

    event: Event
    caption: Words
    dots: tuple[tuple[str, str], ...] = ()
    """Sender and receiver of each message."""
    have_arrived: bool = False


def outages(trace: Trace) -> tuple[Document, tuple[Act, ...]]:
    """Return the film of a run and its acts. Every crash and every restart begins a new act."""
    frames: list[Frame] = []
    acts: list[Act] = []
    for act_events in _split_into_acts(events(trace)):
        parts = list(_plan_act(act_events))
        end = len(frames) + len(parts)
        acts.append(Act(len(frames), end - REPEATED_FRAMES, end - 1))
        frames += [_draw_frame(part) for part in parts]
    return lecture(TITLE, frames), tuple(acts)


def _split_into_acts(all_events: Sequence[Event]) -> Iterator[list[Event]]:
    """Divide a run at its crashes and restarts; those at the same time belong together."""
    act: list[Event] = []
    for event in all_events:
        is_change = event.step.kind in ("crash", "restart")
        if is_change and act and act[-1].last.time_us != event.last.time_us:
            yield act
            act = []
        act.append(event)
    yield act


def _plan_act(act_events: Sequence[Event]) -> Iterator[Part]:
    """Return the frames of an act: what has changed, the election, and its result."""
    changes = [event for event in act_events if event.step.kind in ("crash", "restart")]
    wins = [event for event in act_events if "become_leader" in event.kinds]
    candidacies = [event for event in act_events if "become_candidate" in event.kinds]
    # The first act has no crash or restart; it skips the election and opens with the leader.
    if changes:
        yield Part(changes[-1], _change_caption(changes[-1]))
        before_win = [
            event for event in candidacies if not wins or event.last.time_us < wins[-1].last.time_us
        ]
        yield from _plan_broadcast(before_win[-1], _request_caption(before_win[-1]))
    if not wins:
        yield from _plan_closing_frames(candidacies[-1], _no_majority_caption(candidacies[-1]))
        return
    if changes:
        votes = tuple((voter, wins[-1].step.actor) for voter in _list_voters(wins[-1]))
        yield Part(before_win[-1], _request_caption(before_win[-1]), votes)
        yield Part(wins[-1], _win_caption(wins[-1]), votes, have_arrived=True)
    heartbeats = [event for event in act_events if "heartbeat_timeout" in event.kinds]
    yield from _plan_closing_frames(heartbeats[-1], _leader_caption(heartbeats[-1]))


def _plan_broadcast(event: Event, caption: Words) -> Iterator[Part]:
    """Return the frames in which messages leave a server and arrive."""
    dots = tuple(_message_links(event))
    yield Part(event, caption, dots)
    yield Part(event, caption, dots, have_arrived=True)


def _plan_closing_frames(event: Event, caption: Words) -> Iterator[Part]:
    """Return the last frames of an act: time to read the caption, and then the messages, which are
    repeated.
    """
    yield Part(event, caption)
    yield from _plan_broadcast(event, caption)
    yield Part(event, caption)


def _message_links(event: Event) -> Iterator[tuple[str, str]]:
    """Return the sender and the receivers of the messages that an event has sent."""
    for message in framed(event.last)["messages"].values():
        if message["sender"] == event.step.actor and message["sent_us"] == event.last.time_us:
            yield message["sender"], message["receiver"]


def _list_voters(event: Event) -> list[str]:
    """Return the servers that have voted for the new leader."""
    nodes = framed(event.last)["nodes"]
    leader = event.step.actor
    term = nodes[leader]["term"]
    return [
        name
        for name, node in nodes.items()
        if node["voted_for"] == leader and node["term"] == term and name != leader
    ]


# -- captions --------------------------------------------------------------------------------------


def _change_caption(event: Event) -> Words:
    if event.step.kind == "crash":
        return say(
            "**{n} has stopped.** Its heartbeats no longer arrive.",
            "**{n} 停止了，**它的心跳不再到达。",
            n=event.step.actor,
        )
    return say(
        "**All {s} servers are up again.** They need a leader.",
        "**{s} 台服务器又都在运行。**它们需要一个领导者。",
        s=len(framed(event.last)["nodes"]),
    )


def _request_caption(event: Event) -> Words:
    return say(
        "**{n} asks for votes,** because no heartbeat arrived.",
        "**{n} 请求投票，**因为它没有收到心跳。",
        n=event.step.actor,
    )


def _win_caption(event: Event) -> Words:
    return say(
        "**{n} leads now:** {v} of {s} votes are a majority.",
        "**{n} 成为新的领导者：**{s} 票中的 {v} 票已构成多数派。",
        n=event.step.actor,
        # The winner has also voted for itself.
        v=len(_list_voters(event)) + 1,
        s=len(framed(event.last)["nodes"]),
    )


def _leader_caption(event: Event) -> Words:
    return say(
        "**{n} leads.** It sends heartbeats: “I am alive.”",
        "**{n} 是领导者。**它不断发送心跳：“我还在。”",
        n=event.step.actor,
    )


def _no_majority_caption(event: Event) -> Words:
    nodes = framed(event.last)["nodes"]
    return say(
        "**No new leader:** {n} of {s} servers are not a majority.",
        "**选不出新的领导者：**{s} 台服务器中的 {n} 台不构成多数派。",
        n=sum(node["status"] == "up" for node in nodes.values()),
        s=len(nodes),
    )


# -- pictures --------------------------------------------------------------------------------------


def _draw_frame(part: Part) -> Frame:
    step = part.event.last
    return Frame(step.time_us, part.event.step.kind, step.actor, _draw_scene(part))


def _draw_scene(part: Part) -> Scene:
    frame = framed(part.event.last)
    nodes = frame["nodes"]
    leader = leader_of(frame)
    actor = part.event.step.actor
    places = _place_servers(tuple(nodes))
    center = leader["id"] if leader else actor
    running = [name for name, node in nodes.items() if node["status"] == "up"]
    linked = [name for name in running if name != center] if center in running else []
    shapes: list[Shape] = [
        Line(f"link/{name}", *places[center], *places[name], layer=-2) for name in linked
    ]
    if nodes[actor]["status"] == "up":
        radius = LEADER_RADIUS if leader and leader["id"] == actor else SERVER_RADIUS
        shapes.append(halo("halo", *places[actor], radius, term_role(nodes[actor]["term"])))
    shapes += [_draw_server(node, places[name]) for name, node in nodes.items()]
    shapes += _draw_dots(part, nodes, places)
    return Scene(
        shapes=tuple(shapes),
        caption=part.caption,
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
        description=tuple(_describe_state(part)),
    )


def _describe_state(part: Part) -> Iterator[StateRow]:
    nodes = framed(part.event.last)["nodes"]
    for name, node in nodes.items():
        role = node["role"] if node["status"] == "up" else node["status"]
        yield StateRow(name, (Fact(ROLE_WORDS[role]),))
    if part.dots:
        links = (
            say("from {a} to {b}", "从 {a} 到 {b}", a=sender, b=receiver)
            for sender, receiver in part.dots
        )
        yield StateRow(IN_FLIGHT, tuple(map(Fact, links)))


def _place_servers(names: Sequence[str]) -> dict[str, Place]:
    """Put the servers on an ellipse, with the first one on top."""
    radius_x, radius_y = RING_RADII
    places = {}
    for number, name in enumerate(names):
        angle = 2 * math.pi * number / len(names)
        x = WIDTH / 2 + radius_x * math.sin(angle)
        y = HEIGHT / 2 + RING_DROP - radius_y * math.cos(angle)
        places[name] = round(x, 1), round(y, 1)
    return places


def _draw_server(node: NodeFrame, place: Place) -> Group:
    """Draw a server with its name. A leader is larger, filled, and has a crown."""
    name = node["id"]
    is_up = node["status"] == "up"
    leads = is_up and node["role"] == "leader"
    role = term_role(node["term"]) if is_up else "muted"
    r = LEADER_RADIUS if leads else SERVER_RADIUS
    fill = role if leads else "paper"
    ink = "ink" if is_up else "muted"
    if leads:
        ink = f"on:{role}"
    name_y = LEADER_NAME_Y if leads else 0
    disc = Circle(f"{name}/disc", 0, 0, r, fill=fill, stroke=role, width=5, dashed=not is_up)
    label = Label(f"{name}/name", 0, name_y, name, size=NAME_SIZE, weight=700, fill=ink)
    parts: list[Shape] = [disc, label]
    if leads:
        parts.append(Icon(f"{name}/crown", 0, CROWN_Y, "crown", size=ICON_SIZE, fill=ink))
    if not is_up:
        offset = r * CROSS_OFFSET_PER_RADIUS
        parts.append(Icon(f"{name}/cross", offset, -offset, "cross", size=ICON_SIZE, fill="bad"))
    return Group(name, *place, tuple(parts), layer=1)


def _draw_dots(
    part: Part, nodes: Mapping[str, NodeFrame], places: dict[str, Place]
) -> Iterator[Shape]:
    """Draw the messages beside their senders, or where they arrive. Those to a stopped server get
    lost on the way.
    """
    for sender, receiver in part.dots:
        start = places[sender]
        end = places[receiver]
        length = math.dist(start, end)
        end_share = (
            1 - (SERVER_RADIUS + DOT_RADIUS) / length
            if nodes[receiver]["status"] == "up"
            else LOST_AT
        )
        share = end_share if part.have_arrived else (LEADER_RADIUS + DOT_RADIUS) / length
        x, y = (round(a + (b - a) * share, 1) for a, b in zip(start, end, strict=True))
        # A vote has the newer term.
        role = term_role(max(nodes[sender]["term"], nodes[receiver]["term"]))
        yield Circle(f"dot/{sender}/{receiver}", x, y, DOT_RADIUS, fill=role, layer=2)

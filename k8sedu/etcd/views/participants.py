"""The members and clients as buttons in a lab, and whether the members have a quorum."""

from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple, cast

from k8sedu.etcd.run_frames import ClusterFrame
from k8sedu.language import Words, join_with_commas, say
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.moment import leader_of, reaches_quorum
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.scenes.axis import NOTES
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

CHIP_HEIGHT = 18
CHIP_PADDING = 8
CHIP_GAP = 4
ICON = 13
ROW = 26
NAME_WIDTH = 80
MAX_CLIENTS = 8
"""Further clients have no button, but a typed line can name them."""
NO_QUORUM = Words("no quorum: nothing commits", "不足法定人数，无法提交")
QUORUM = Words("etcd has a quorum", "etcd 满足法定人数")
STATES = {
    "stopped": (Words("crashed", "已崩溃"), "cross"),
    "paused": (Words("paused", "已暂停"), "pause"),
    "cut": (Words("isolated", "被隔离"), "wall"),
    "leader": (Words("leader", "领导者"), "crown"),
}
"""A state → its name and its icon."""


class Participant(NamedTuple):
    """A member or a client at one moment."""

    name: str
    status: str
    is_member: bool
    is_cut: bool
    is_leader: bool

    @classmethod
    def read(cls, frame: ClusterFrame, name: str) -> Participant:
        """Return the state of a member or a client in a frame."""
        if name in frame["nodes"]:
            leader = leader_of(cast("GroupFrame", frame))
            return cls(
                name,
                frame["nodes"][name]["status"],
                is_member=True,
                is_cut=name in find_cut_off_members(frame),
                is_leader=leader is not None and leader["id"] == name,
            )
        status = frame["clients"][name]["status"]
        return cls(
            name,
            status if status in STATES else "up",
            is_member=False,
            is_cut=all((name, member) in frame["blocked"] for member in frame["nodes"]),
            is_leader=False,
        )

    @property
    def state(self) -> str:
        """The most important of its `STATES`, if any."""
        if self.status != "up":
            return self.status
        if self.is_cut:
            return "cut"
        return "leader" if self.is_leader else ""

    @property
    def label(self) -> Words:
        """Its name and state, as a screen reader says them."""
        template = ("member {n}", "成员 {n}") if self.is_member else ("client {n}", "客户端 {n}")
        name = say(*template, n=self.name)
        return join_with_commas([name, STATES[self.state][0]]) if self.state else name

    @property
    def menu(self) -> str:
        """The name of its menu."""
        return menu_of(self.status, is_cut=self.is_cut)


def menu_of(status: str, *, is_cut: bool) -> str:
    """Return the name of the menu of a member or a client in this state."""
    return f"{status}, cut" if is_cut else status


def find_cut_off_members(frame: ClusterFrame) -> list[str]:
    """Return the members that cannot exchange messages with a majority."""
    blocked_links = {(sender, receiver) for sender, receiver in frame["blocked"]}
    blocked_links |= {(receiver, sender) for sender, receiver in blocked_links}
    cut_off = []
    for name, node in frame["nodes"].items():
        voters = node["voters"]
        reachable = sum((name, voter) not in blocked_links for voter in voters)
        if voters and reachable < majority(len(voters)):
            cut_off.append(name)
    return cut_off


def is_quorum_lost(frame: ClusterFrame) -> bool:
    """Return whether no running voter can exchange messages with a majority."""
    return not any(
        node["status"] == "up"
        and name in node["voters"]
        and reaches_quorum(cast("GroupFrame", frame), name)
        for name, node in frame["nodes"].items()
    )


def add_participants(scene: Scene, frame: ClusterFrame, *, has_members: bool) -> Scene:
    """Return a scene with a row of buttons below it, and a note on the quorum."""
    names = [*(frame["nodes"] if has_members else ()), *list(frame["clients"])[:MAX_CLIENTS]]
    participants = tuple(Participant.read(frame, name) for name in names)
    is_lost = is_quorum_lost(frame)
    shapes, bottom = _draw_row(participants, scene.width, scene.height, is_lost=is_lost)
    description = (*scene.description, StateRow(NO_QUORUM)) if is_lost else scene.description
    return replace(scene, shapes=(*scene.shapes, *shapes), height=bottom, description=description)


@lru_cache(maxsize=64)
def _draw_row(
    participants: tuple[Participant, ...], width: float, top: float, *, is_lost: bool
) -> tuple[tuple[Shape, ...], float]:
    """Return the shapes and their lower edge. No place depends on a state, so nothing jumps."""
    labels = label_names((participant.name for participant in participants), NAME_WIDTH)
    widths = [widest(labels[name]) + CHIP_PADDING + ICON for name, *_ in participants]
    note_width = widest(NO_QUORUM, weight=700) + CHIP_PADDING
    *places, (_, y) = _wrap_row([*widths, note_width], width, top)
    shapes: list[Shape] = []
    for participant, place in zip(participants, places, strict=True):
        name = participant.name
        shape_id = f"member/{name}" if participant.is_member else f"clients/{name}"
        shapes.append(draw_button(shape_id, place, labels[name], participant, icon_width=ICON))
    note = Label(
        "member/quorum", width - CHIP_PADDING, y, QUORUM, anchor="end", fill="muted", layer=NOTES
    )
    if is_lost:
        note = replace(note, text=NO_QUORUM, fill="text:vermillion", weight=700)
    return (*shapes, note), y + ROW / 2


def _wrap_row(widths: list[float], max_width: float, top: float) -> Iterator[tuple[float, float]]:
    x = 0.0
    y = top + ROW / 2
    for width in widths:
        if x + width >= max_width:
            x = 0.0
            y += ROW
        yield x, y
        x += width + CHIP_GAP


def draw_button(
    shape_id: str,
    position: tuple[float, float],
    text: str | Words,
    participant: Participant,
    *,
    icon_width: float = 0,
) -> Group:
    """Draw a button that opens a menu. `position` is the middle of its left edge."""
    width = widest(text) + CHIP_PADDING + icon_width
    is_faulty = participant.state not in ("", "leader")
    stroke = "vermillion" if is_faulty else "grey"
    ink = "text:vermillion" if is_faulty else "ink"
    box = (0.5, -CHIP_HEIGHT // 2, width, CHIP_HEIGHT)
    radius = 4 if participant.is_member else CHIP_HEIGHT / 2
    parts: list[Shape] = [
        Rect(
            f"{shape_id}/box", *box, r=radius, fill="card", stroke=stroke, width=1, dashed=is_faulty
        )
    ]
    if icon_width and participant.state:
        width -= icon_width
        _, icon = STATES[participant.state]
        parts.append(Icon(f"{shape_id}/icon", width + CHIP_GAP, 0, icon, size=ICON, fill=ink))
    parts.append(Label(f"{shape_id}/name", width / 2, 0, text, fill=ink))
    return Group(
        shape_id,
        *position,
        tuple(parts),
        layer=NOTES,
        label=participant.label,
        menu=participant.menu,
    )

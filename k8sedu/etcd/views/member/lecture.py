"""The inside of one member, large enough for the last row of a lecture hall: its memory above a
line, its disk below.

Left out: leases, and steps that repeat an earlier one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.etcd.views.member.routes import APPLIED, StepRoute
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    SMALLEST,
    lecture,
    part,
    picture,
    shorten_to_bold_part,
)
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.text_styles import muted_right
from k8sedu.stage.scenes.shapes import Line, Shape
from k8sedu.trace import Step

PLACES = {
    "client": (120.0, 150.0, Words("client", "客户端")),
    "api": (380.0, 150.0, Words("API", "API")),
    "raft": (640.0, 150.0, Words("Raft", "Raft")),
    "store": (900.0, 150.0, Words("store", "存储")),
    "hub": (1150.0, 150.0, Words("watches", "watch")),
    "peers": (250.0, 430.0, Words("other members", "其他成员")),
    "wal": (640.0, 430.0, Words("log file", "日志文件")),
    "db": (900.0, 430.0, Words("database", "数据库")),
    "snap": (1150.0, 430.0, Words("snapshot", "快照")),
}
"""The parts of a member and its surroundings, with their places."""
FLOOR_Y = 290.0
"""The line between memory and disk."""
FLOOR_LEFT = 510
FLOOR_RIGHT = 1250
FAULTS = ("crash", "restart")
ROLES: dict[str, Role] = {
    **dict.fromkeys(FAULTS, "line"),
    **dict.fromkeys(sorted(APPLIED - {"empty_entry"}), "outcome"),
    **dict.fromkeys(("client_reply", "lease_expired", "snapshot_installed"), "outcome"),
    "become_leader": "leader",
}


def member_lecture(shown: Sequence[tuple[Step, StepRoute]], title: str | Words) -> Document:
    """Return the inside of a member for a slide."""
    frames = []
    for point in choose_steps(list(_find_points(shown))):
        step, route = shown[point.place]
        faults = [earlier.kind for earlier, _ in shown[: point.place + 1] if earlier.kind in FAULTS]
        is_up = not faults or faults[-1] != "crash"
        scene = picture(tuple(_draw_member(route, is_up=is_up)), point.full_caption)
        frames.append(Frame(step.time_us, step.kind, step.actor, scene, is_key=True))
    return lecture(title, frames)


def _find_points(routed_steps: Sequence[tuple[Step, StepRoute]]) -> Iterator[Point]:
    for position, (step, route) in enumerate(routed_steps):
        role = ROLES.get(step.kind, "detail")
        if position in (0, len(routed_steps) - 1):
            role = "ending" if position else "opening"
        elif step.kind in ("client_request", "disk_written"):
            continue  # the arrival of the request has the same arrows
        topic = "applied" if step.kind in APPLIED else step.kind
        yield Point(
            position, role, shorten_to_bold_part(route.said), f"{topic} {'error' in step.detail}"
        )


def _draw_member(route: StepRoute, *, is_up: bool) -> Iterator[Shape]:
    """Draw the parts, and the path of this step. A crash empties the memory."""
    yield Line("floor", FLOOR_LEFT, FLOOR_Y, FLOOR_RIGHT, FLOOR_Y, stroke="muted", width=2)
    yield muted_right("floor/0", FLOOR_RIGHT, FLOOR_Y - 24, Words("memory", "内存"), size=SMALLEST)
    yield muted_right("floor/1", FLOOR_RIGHT, FLOOR_Y + 26, Words("disk", "磁盘"), size=SMALLEST)
    hops = [tuple(hop.split(">")) for hop in route.hops]
    active_parts = {name for hop in hops for name in hop}
    for start, end in hops:
        if start in PLACES and end in PLACES:
            x1, y1, _ = PLACES[start]
            x2, y2, _ = PLACES[end]
            yield Line(f"way/{start}/{end}", x1, y1, x2, y2, stroke="orange", width=8)
    for name, (x, y, text) in PLACES.items():
        if is_up or y > FLOOR_Y or name == "client":
            yield part(
                name, (x, y), text, w=260 if name == "peers" else 200, is_lit=name in active_parts
            )

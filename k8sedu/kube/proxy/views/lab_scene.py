"""The picture of the laboratory between requests: client, Service, the endpoints in the node's
rules, and the number of requests that each Pod answered.

Everything is in the same place as in the film of one request, so nothing moves when a request is
sent.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.views.course import Moment
from k8sedu.kube.proxy.views.pod_boxes import LETTERS
from k8sedu.kube.proxy.views.walk_line import Station
from k8sedu.kube.proxy.views.walk_scene import NODE, WIDTH, Drawn, walk_scene
from k8sedu.language import Words
from k8sedu.stage.named_box import TextRow, named_box
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Icon, Label, Line, Rect, Shape
from k8sedu.stage.text_metrics import fit

LEFT, TOP, ROW = NODE.x + 16, 50.0, 25.0


class Held(NamedTuple):
    """The data for the picture of a state in which no packet is on its way."""

    node: Any
    packet: Packet
    service_port: str
    backends: tuple[Any, ...]
    """All Pods in the API, including dead ones."""
    known: tuple[str, ...]
    """The endpoints in the node's rules."""
    names: Mapping[str, str]
    dead: frozenset[str]
    served: Mapping[str, int]
    sent: int
    lost: int
    rules: int
    lines: Sequence[tuple[Words, Words]]
    """The name and the value of each setting."""


def drawn_bench(held: Held, walk: Walk | None, stations: tuple[Station, ...] = ()) -> Drawn:
    """Return the part of the picture that does not change within a chapter."""
    shown = walk or Walk(
        next(iter(held.node.modes)), held.packet, "unserved", (), service_port=held.service_port
    )
    return Drawn(
        shown,
        held.node,
        held.names,
        held.backends,
        stations,
        held.rules,
        held.served,
        held.dead,
        "pod",
    )


def lab_scene(held: Held, *, caption: Words) -> Scene:
    """Draw a state in which no packet is on its way."""
    drawn = drawn_bench(held, None, (Station(Words("client", "客户端"), -1, is_back=False),))
    whole = walk_scene(Moment("ask", (), -1, held.packet, is_back=False), drawn, caption=caption)
    kept = tuple(
        shape
        for shape in whole.shapes
        if not shape.id.startswith(("packet", "table/", "meter", "way/", "stop/", "line/"))
    )
    return replace(whole, shapes=(*kept, *_held(held), *_totals(held)))


def _held(held: Held) -> Iterator[Shape]:
    """Draw the settings, and a row per endpoint in the rules with its share of the requests."""
    for place, (name, value) in enumerate(held.lines):
        y = TOP + 22 * place
        yield Label(f"set/{place}/name", LEFT, y, name, anchor="start", size=LETTERS, fill="muted")
        yield Label(f"set/{place}", LEFT + 190, y, value, anchor="start", size=LETTERS, weight=600)
    top = TOP + 22 * len(held.lines) + 18
    yield Line("held/rule", LEFT, top - 16, NODE.x + NODE.w - 16, top - 16)
    yield Label(
        "held/title",
        LEFT,
        top + 2,
        Words("endpoints in the rules", "规则中的端点"),
        anchor="start",
        size=LETTERS,
        weight=600,
    )
    served = Words("requests since the last change", "上次变化以来的请求")
    yield Label(
        "held/served", LEFT + 190, top + 2, served, anchor="start", size=LETTERS, fill="muted"
    )
    total = sum(held.served.values())
    for place, endpoint in enumerate(held.known[:7]):
        yield from _share(held, endpoint, top + 16 + ROW * place, total)
    if total and held.known:
        note = Words(f"black mark: 1/{len(held.known)}", f"黑线：1/{len(held.known)}")
        y = top + 28 + ROW * min(len(held.known), 7)
        yield Label("held/note", LEFT + 190, y, note, anchor="start", size=LETTERS, fill="muted")
    if not held.known:
        none = Words("none: every packet is rejected", "没有：所有数据包都被拒绝")
        yield Label("held/none", LEFT, top + 28, none, anchor="start", size=LETTERS, fill="muted")


def _share(held: Held, endpoint: str, y: float, total: int) -> Iterator[Shape]:
    is_dead, key = endpoint in held.dead, f"held/{endpoint}"
    role, count = "vermillion" if is_dead else "green", held.served.get(endpoint, 0)
    name = held.names.get(endpoint.rpartition(":")[0], "")
    yield from named_box(
        Rect(key, LEFT, y, 176, 21, r=4, fill=f"tint:{role}", stroke=role, layer=1),
        TextRow("name", fit(f"{name} {endpoint}", 146, LETTERS), left=9),
        size=LETTERS,
    )
    if is_dead:
        yield Icon(f"{key}/cross", LEFT + 165, y + 10.5, "cross", size=11, fill="ink", layer=2)
    left, room = LEFT + 190, NODE.w - 32 - 190 - 60
    yield Rect(f"{key}/all", left, y + 4, room, 13, r=6, fill="paper", stroke="line", layer=1)
    width, bar = (
        max(0.1, room * count / total) if total else 0.1,
        "vermillion" if is_dead else "orange",
    )
    yield Rect(f"{key}/bar", left, y + 4, width, 13, r=6, fill=bar, layer=2)
    if total:
        even = left + room / len(held.known)
        yield Line(f"{key}/even", even, y + 1, even, y + 20, stroke="ink", layer=3)
    at = NODE.x + NODE.w - 16, y + 11
    yield Label(f"{key}/count", *at, str(count), anchor="end", size=LETTERS, weight=600, layer=2)


def _totals(held: Held) -> Iterator[Shape]:
    total = held.sent
    totals = Words(
        f"since the last change: {total} request{'s' * (total != 1)}, {held.lost} lost",
        f"上次变化以来：{total} 个请求，丢失 {held.lost} 个",
    )
    yield Label(
        "totals",
        WIDTH / 2,
        440,
        totals,
        size=14,
        weight=600,
        fill="vermillion" if held.lost else "ink",
    )

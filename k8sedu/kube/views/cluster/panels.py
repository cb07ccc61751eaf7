"""The picture of a cluster on a phone. All components stay in their rows, so each one keeps its
straight line to the API server. Boxes are narrower, and a node has fewer columns of Pods.

Each `Panel` moves the shapes in a box of the wide picture into a box of the narrow one.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import lru_cache
from itertools import pairwise

from k8sedu.kube.views.cluster.layout import (
    LETTERS,
    PARTS,
    PARTS_TOP,
    PLANE_HEIGHT,
    SLOT_WIDTH,
    WAITING_WIDTH,
    WIDTH,
    Layout,
)
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.panels import LETTERS_ACROSS, Panel, left_out

NARROW = LETTERS * LETTERS_ACROSS
EDGES = ((0, 0), (86, 68), (104, 80), (233, 162), (381, 264), (WIDTH, NARROW))
"""The edges between the columns of the control plane: in the wide picture, and on a phone."""
EDGES_WITH_OWN = ((0, 0), (86, 62), (104, 72), (196, 136), (308, 218), (432, 306), (WIDTH, NARROW))
GAP = 4.0
API = PARTS["api"]


@lru_cache(maxsize=32)
def panels(layout: Layout) -> tuple[Panel, ...]:
    """Return the panels of a run's pictures."""
    count = len(layout.nodes) + (1 if layout.hidden else 0)
    nodes = (panel for place in range(count) for panel in _node(layout, place, count))
    return (*_waiting(layout), *nodes, *_plane(layout))


def _waiting(layout: Layout) -> Iterator[Panel]:
    """Yield the row of the Pods without a node."""
    first = layout.waiting(0)
    left = 12 if layout.is_open else 110
    source = Box(first.x, first.y, 5.5 * WAITING_WIDTH, first.h)
    yield Panel(source, Box(left, first.y, NARROW - left - 8, first.h), ("pod/", "waiting/"))


def _plane(layout: Layout) -> Iterator[Panel]:
    if not layout.is_open:
        yield Panel(Box(0, 0, WIDTH, PLANE_HEIGHT), Box(0, 0, NARROW, PLANE_HEIGHT))
        return
    yield Panel(API, API._replace(x=5, w=NARROW - 10), ("part/api", "server/"))
    for (left, new_left), (right, new_right) in pairwise(EDGES_WITH_OWN if layout.own else EDGES):
        source = Box(left, 0, right - left, PARTS_TOP)
        yield Panel(source, source._replace(x=new_left, w=new_right - new_left))


def _node(layout: Layout, place: int, count: int) -> Iterator[Panel]:
    """Yield the panels of a node: its kubelet and kube-proxy, its name, its Pods and its box."""
    old = layout.node(place)
    width = (NARROW - GAP * (count - 1)) / count
    x = (width + GAP) * place
    top = layout.slots_top
    columns = max(1, min(layout.columns, int((width - 12) // SLOT_WIDTH)))
    pitch = layout.slot(place, layout.columns).y - top
    row_count = math.ceil(layout.room / columns)
    ground = Box(x, old.y, width, top - old.y + row_count * pitch + 4)
    ground = ground._replace(h=max(ground.h, old.h))
    if place == len(layout.nodes):
        yield Panel(old, ground)
        return
    if layout.is_open:
        yield from _parts(layout, place, ground)
    name = f"node/{layout.nodes[place]}/"
    row = Box(old.x, top - 24, old.w, 23)
    if width < 130:
        yield left_out(f"{name}state")  # the icon shows the state, too
    yield Panel(row._replace(w=70), Box(x - 3, row.y, min(65, width - 12), row.h), (name,))
    room = min(old.w, width) - 60
    state_source = Box(old.x + old.w - room, row.y, room, row.h)
    state_target = Box(x + width - room + 4, row.y, room - 2, row.h)
    yield Panel(state_source, state_target, (name,))
    for number in range(layout.room):
        line, column = divmod(number, columns)
        slot = layout.slot(place, number)
        each = (width - 6) / columns
        target = Box(x + 5 + each * column, top + pitch * line, each - 4, slot.h)
        yield Panel(slot, target, ("pod/", "asked/", name))
    yield Panel(old, ground)


def _parts(layout: Layout, place: int, ground: Box) -> Iterator[Panel]:
    """Yield a node's kubelet and kube-proxy, each with its line to the API server."""
    kubelet = layout.kubelet(place)
    proxy = layout.proxy(place)
    room = min(ground.w - 8, kubelet.w + proxy.w)
    first = min(max(room * kubelet.w / (kubelet.w + proxy.w), 50), room - 14)
    top = API.y + API.h - 13  # messages begin inside the API server
    for box, x, width in ((kubelet, 3, first), (proxy, first + 5, room - first)):
        source = Box(box.x, top, box.w, box.y + box.h - top)
        ids = ("part/kubelet/", "part/proxy/", "road/", "way/", "event/", "request/", "asked/")
        yield Panel(source, source._replace(x=ground.x + x, w=width), ids)

"""The picture of a cluster on a phone. All components stay in their rows, so each one keeps its
straight line to the API server. Boxes are narrower, and a node has fewer columns of Pods.

Each `Panel` moves the shapes in a box of the wide picture into a box of the narrow one. Its third
argument limits it to shapes whose IDs have one of these prefixes. A shape belongs to the first
panel that contains it, so small panels come before the ones around them.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import lru_cache
from itertools import pairwise

from k8sedu.kube.views.cluster.layout import (
    FONT_SIZE,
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

NARROW = FONT_SIZE * LETTERS_ACROSS
"""The width of the picture on a phone."""
EDGES = ((0, 0), (86, 68), (104, 80), (233, 162), (381, 264), (WIDTH, NARROW))
"""The edges between the columns of the control plane: in the wide picture, and on a phone."""
EDGES_WITH_OWN = ((0, 0), (86, 62), (104, 72), (196, 136), (308, 218), (432, 306), (WIDTH, NARROW))
"""The same edges if there is a column for custom controllers."""
GAP = 4.0
API = PARTS["api"]


@lru_cache(maxsize=32)
def panels(layout: Layout) -> tuple[Panel, ...]:
    """Return the panels of a run's pictures."""
    count = len(layout.nodes) + (1 if layout.hidden else 0)
    nodes = (panel for place in range(count) for panel in _fit_node(layout, place, count))
    return (*_fit_pending_pods(layout), *nodes, *_fit_control_plane(layout))


def _fit_pending_pods(layout: Layout) -> Iterator[Panel]:
    """Yield the row of the Pods without a node."""
    first = layout.waiting(0)
    left = 12 if layout.is_open else 110
    # The row has up to five Pods, and half a slot for the number of the others.
    source = Box(first.x, first.y, 5.5 * WAITING_WIDTH, first.h)
    yield Panel(source, Box(left, first.y, NARROW - left - 8, first.h), ("pod/", "waiting/"))


def _fit_control_plane(layout: Layout) -> Iterator[Panel]:
    if not layout.is_open:
        yield Panel(Box(0, 0, WIDTH, PLANE_HEIGHT), Box(0, 0, NARROW, PLANE_HEIGHT))
        return
    yield Panel(API, API._replace(x=5, w=NARROW - 10), ("part/api", "server/"))
    for (left, new_left), (right, new_right) in pairwise(EDGES_WITH_OWN if layout.own else EDGES):
        source = Box(left, 0, right - left, PARTS_TOP)
        yield Panel(source, source._replace(x=new_left, w=new_right - new_left))


def _fit_node(layout: Layout, place: int, count: int) -> Iterator[Panel]:
    """Yield the panels of a node: its kubelet and kube-proxy, its name, its Pods and its box."""
    wide_box = layout.node(place)
    width = (NARROW - GAP * (count - 1)) / count
    x = (width + GAP) * place
    top = layout.slots_top
    columns = max(1, min(layout.columns, int((width - 12) // SLOT_WIDTH)))
    second_row_y = layout.slot(place, layout.columns).y
    row_height = second_row_y - top
    row_count = math.ceil(layout.room / columns)
    narrow_box = Box(x, wide_box.y, width, top - wide_box.y + row_count * row_height + 4)
    narrow_box = narrow_box._replace(h=max(narrow_box.h, wide_box.h))
    if place == len(layout.nodes):
        # This box only counts the hidden nodes.
        yield Panel(wide_box, narrow_box)
        return
    if layout.is_open:
        yield from _fit_node_components(layout, place, narrow_box)
    id_prefix = f"node/{layout.nodes[place]}/"
    # The row above the Pods has the name at its left end and the state at its right end.
    name_row = Box(wide_box.x, top - 24, wide_box.w, 23)
    if width < 130:
        yield left_out(f"{id_prefix}state")  # the icon shows the state, too
    yield Panel(
        name_row._replace(w=70),
        Box(x - 3, name_row.y, min(65, width - 12), name_row.h),
        (id_prefix,),
    )
    state_width = min(wide_box.w, width) - 60
    state_source = Box(wide_box.x + wide_box.w - state_width, name_row.y, state_width, name_row.h)
    state_target = Box(x + width - state_width + 4, name_row.y, state_width - 2, name_row.h)
    yield Panel(state_source, state_target, (id_prefix,))
    for number in range(layout.room):
        slot_row, column = divmod(number, columns)
        slot = layout.slot(place, number)
        column_width = (width - 6) / columns
        target = Box(
            x + 5 + column_width * column, top + row_height * slot_row, column_width - 4, slot.h
        )
        yield Panel(slot, target, ("pod/", "asked/", id_prefix))
    yield Panel(wide_box, narrow_box)


def _fit_node_components(layout: Layout, place: int, node_box: Box) -> Iterator[Panel]:
    """Yield a node's kubelet and kube-proxy, each with its line to the API server."""
    kubelet = layout.kubelet(place)
    proxy = layout.proxy(place)
    total_width = min(node_box.w - 8, kubelet.w + proxy.w)
    # The two keep their proportions, but the kubelet gets 50 px if that leaves 14 for kube-proxy.
    kubelet_width = min(max(total_width * kubelet.w / (kubelet.w + proxy.w), 50), total_width - 14)
    top = API.y + API.h - 13  # messages begin inside the API server
    for box, x, width in (
        (kubelet, 3, kubelet_width),
        (proxy, kubelet_width + 5, total_width - kubelet_width),
    ):
        source = Box(box.x, top, box.w, box.y + box.h - top)
        ids = ("part/kubelet/", "part/proxy/", "road/", "way/", "event/", "request/", "asked/")
        yield Panel(source, source._replace(x=node_box.x + x, w=width), ids)

"""A packet's path on a telephone: client and Service are above the node, and the Pods below it. The
line of hooks has two rows, the second one from right to left.

Left out: the arrows into the node and to the Pod, which would cross the rules. The packet still
moves there.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.kube.proxy.views.packet.line import LINE, station_x
from k8sedu.kube.proxy.views.pod_boxes import HIGH, LETTERS, PITCH, PODS, ROOM, WIDE
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.panels import LETTERS_ACROSS, Panel, left_out, moved, pinned

NARROW = LETTERS * LETTERS_ACROSS
NODE_TOP = 70.0
PODS_IN_ROW = 3


def panels(
    *, client: Box, service: Box, node: Box, pod_tops: Sequence[float], stations: int
) -> tuple[Panel, ...]:
    """Return the panels of a picture with these boxes, Pods and number of stations."""
    top = NODE_TOP + node.h + 8
    rows = max(1, -(-len(pod_tops) // PODS_IN_ROW))
    return (
        left_out("way/node", "way/pod"),
        *_line(stations, top + PITCH * rows),
        *_pods(pod_tops, top),
        *_ends(client, service),
        *_node(node),
    )


def _ends(client: Box, service: Box) -> Iterator[Panel]:
    """Yield the client, the Service with its note, and the arrow between them."""
    bottom = client.y + client.h
    yield pinned((client.middle, bottom + 2), (128, 30), "way/service")
    yield pinned((client.middle, service.y - 4), (158, 30), "way/service")
    yield pinned((client.middle, bottom + 24), (140, 30), "packet")
    yield pinned((client.x + client.w + 16, client.level), (140, 30), "packet")
    yield Panel(client, Box(1, 2, 125, client.h))
    yield Panel(service, Box(162, 1, service.w, service.h))
    yield Panel(Box(0, service.y + 70, service.w, 44), Box(318, 8, NARROW - 318, 44))


def _node(node: Box) -> Iterator[Panel]:
    """Yield the node. Each column of its table has a panel, so that addresses do not overlap."""
    for x, w, new_x, new_w in ((178, 60, 2, 44), (238, 152, 46, 126), (390, 176, 172, 146)):
        source = Box(x, 304, w, node.h - 304)
        yield Panel(source, Box(new_x, NODE_TOP + source.y, new_w, source.h), ("table/",))
    yield Panel(Box(566, 304, 160, 80), Box(318, NODE_TOP + 304, NARROW - 322, 80), ("meter",))
    yield Panel(node, Box(1, NODE_TOP, NARROW - 2, node.h))


def _pods(tops: Sequence[float], top: float) -> Iterator[Panel]:
    """Yield each Pod with its count, and the place of a packet that arrives."""
    pitch = NARROW / PODS_IN_ROW
    for number, old in enumerate(tops):
        row, column = divmod(number, PODS_IN_ROW)
        x = 1 + pitch * column
        y = top + PITCH * row
        yield pinned((PODS - 17, old + HIGH / 2), (x + WIDE - 16, y), "packet")
        yield moved(Box(PODS, old, WIDE, PITCH - 1), x, y)
    last = top + PITCH * (len(tops) // PODS_IN_ROW)
    yield moved(Box(PODS, ROOM - 20, WIDE, 24), NARROW - WIDE, last + 14, "pods/more")
    if not tops:
        yield moved(Box(PODS - 30, 180, WIDE + 30, 40), NARROW / 2 - WIDE / 2 - 30, top)


def _line(stations: int, top: float) -> Iterator[Panel]:
    """Yield each station, with its name above the first row or below the second one."""
    in_row = -(-stations // 2) if stations > 4 else stations
    pitch = NARROW / in_row
    for number in range(stations):
        is_back = number >= in_row
        x = pitch * (2 * in_row - 1 - number if is_back else number)
        old = station_x(number, stations)
        y = top + 30 + 22 * is_back
        name = Box(x + 2, y + (10 if is_back else -28), pitch - 4, 18)
        yield Panel(Box(old - 9, LINE + 14, 18, 18), name, ("stop/",))
        yield pinned((old, LINE), (x + pitch / 2, y), "stop/", "line/")

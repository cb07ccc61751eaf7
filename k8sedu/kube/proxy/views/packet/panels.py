"""A packet's path on a phone: client and Service are above the node, and the Pods below it. The
line of hooks has two rows, the second one from right to left. Each panel maps a region or a point
of the wide picture (the source) to its place on the phone.

Left out: the arrows into the node and to the Pod, which would cross the rules. The packet still
moves there.
"""

from collections.abc import Iterator, Sequence
from math import ceil

from k8sedu.kube.proxy.views.packet import geometry
from k8sedu.kube.proxy.views.packet.line import LINE_Y, station_x
from k8sedu.kube.proxy.views.pod_boxes import (
    FONT_SIZE,
    PITCH,
    POD_AREA_HEIGHT,
    POD_HEIGHT,
    POD_WIDTH,
    PODS_X,
)
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.panels import LETTERS_ACROSS, Panel, left_out, moved, pinned

PHONE_WIDTH = FONT_SIZE * LETTERS_ACROSS
NODE_TOP = 70.0
PODS_IN_ROW = 3
_NODE_GAP = 8
_RIGHT_COLUMN_X = 318

# The top row: the client, an arrow with the packet, the Service and its note.
_CLIENT_WIDTH = 125
_ARROW_START = (128, 30)
_PACKET_ON_ARROW = (140, 30)
_ARROW_END = (158, 30)
_SERVICE_X = 162
_NOTE_SOURCE_OFFSET = 70
_NOTE = Box(_RIGHT_COLUMN_X, 8, PHONE_WIDTH - _RIGHT_COLUMN_X, 44)

# The bottom of the node: the table of addresses, and the meter.
_TABLE_TOP = 304
_TABLE_COLUMNS = ((178, 60, 2, 44), (238, 152, 46, 126), (390, 176, 172, 146))
"""For each column: its x and width in the source, and then on the phone."""
_METER_SOURCE = Box(566, _TABLE_TOP, 160, 80)
_METER = Box(_RIGHT_COLUMN_X, NODE_TOP + _TABLE_TOP, PHONE_WIDTH - _RIGHT_COLUMN_X - 4, 80)

# The Pods, and the labels "and 3 more" and "no endpoint".
_PACKET_FROM_POD_RIGHT = 16
_MORE_SOURCE = Box(PODS_X, POD_AREA_HEIGHT - 20, POD_WIDTH, 24)
_MORE_OFFSET = 14
_PACKET_ROOM = 30
_NO_ENDPOINT_SOURCE = Box(PODS_X - _PACKET_ROOM, 180, POD_WIDTH + _PACKET_ROOM, 40)

# The line of hooks.
_MAX_SINGLE_ROW = 4
_FIRST_ROW_OFFSET = 30
_ROW_PITCH = 22
_NAME_SOURCE_TOP = LINE_Y + 14
_NAME_SIZE = 18
_NAME_GAP = 10
_NAME_MARGIN = 2


def panels(
    *, client: Box, service: Box, node: Box, pod_tops: Sequence[float], stations: int
) -> tuple[Panel, ...]:
    """Return the panels of a picture with these boxes, Pods and number of stations."""
    top = NODE_TOP + node.h + _NODE_GAP
    rows = max(1, ceil(len(pod_tops) / PODS_IN_ROW))
    return (
        left_out("way/node", "way/pod"),
        *_place_stations(stations, top + PITCH * rows),
        *_place_pods(pod_tops, top),
        *_place_client_and_service(client, service),
        *_place_node(node),
    )


def _place_client_and_service(client: Box, service: Box) -> Iterator[Panel]:
    """Yield the client, the Service with its note, and the arrow between them."""
    bottom = client.y + client.h
    right = client.x + client.w
    yield pinned((client.middle, bottom + geometry.ARROW_START_GAP), _ARROW_START, "way/service")
    yield pinned((client.middle, service.y - geometry.ARROW_END_GAP), _ARROW_END, "way/service")
    yield pinned((client.middle, bottom + geometry.PACKET_BELOW_CLIENT), _PACKET_ON_ARROW, "packet")
    yield pinned((right + geometry.PACKET_BESIDE_CLIENT, client.level), _PACKET_ON_ARROW, "packet")
    yield Panel(client, Box(1, 2, _CLIENT_WIDTH, client.h))
    yield Panel(service, Box(_SERVICE_X, 1, service.w, service.h))
    yield Panel(Box(0, service.y + _NOTE_SOURCE_OFFSET, service.w, _NOTE.h), _NOTE)


def _place_node(node: Box) -> Iterator[Panel]:
    """Yield the node. Each column of its table has a panel, so that addresses do not overlap."""
    for x, w, new_x, new_w in _TABLE_COLUMNS:
        source = Box(x, _TABLE_TOP, w, node.h - _TABLE_TOP)
        yield Panel(source, Box(new_x, NODE_TOP + source.y, new_w, source.h), ("table/",))
    yield Panel(_METER_SOURCE, _METER, ("meter",))
    yield Panel(node, Box(1, NODE_TOP, PHONE_WIDTH - 2, node.h))


def _place_pods(source_tops: Sequence[float], top: float) -> Iterator[Panel]:
    """Yield each Pod with its count, and the place of a packet that arrives."""
    pitch = PHONE_WIDTH / PODS_IN_ROW
    for number, source_y in enumerate(source_tops):
        row, column = divmod(number, PODS_IN_ROW)
        x = 1 + pitch * column
        y = top + PITCH * row
        packet_source = (PODS_X - geometry.PACKET_BEFORE_POD, source_y + POD_HEIGHT / 2)
        yield pinned(packet_source, (x + POD_WIDTH - _PACKET_FROM_POD_RIGHT, y), "packet")
        yield moved(Box(PODS_X, source_y, POD_WIDTH, PITCH - 1), x, y)
    last_row_y = top + PITCH * (len(source_tops) // PODS_IN_ROW)
    yield moved(_MORE_SOURCE, PHONE_WIDTH - POD_WIDTH, last_row_y + _MORE_OFFSET, "pods/more")
    if not source_tops:
        yield moved(_NO_ENDPOINT_SOURCE, PHONE_WIDTH / 2 - POD_WIDTH / 2 - _PACKET_ROOM, top)


def _place_stations(count: int, top: float) -> Iterator[Panel]:
    """Yield each station, with its name above the first row or below the second one."""
    per_row = ceil(count / 2) if count > _MAX_SINGLE_ROW else count
    pitch = PHONE_WIDTH / per_row
    for number in range(count):
        y = top + _FIRST_ROW_OFFSET
        if number < per_row:
            column = number
            name_y = y - _NAME_GAP - _NAME_SIZE
        else:
            column = 2 * per_row - 1 - number
            y += _ROW_PITCH
            name_y = y + _NAME_GAP
        x = pitch * column
        source_x = station_x(number, count)
        name_source = Box(source_x - _NAME_SIZE / 2, _NAME_SOURCE_TOP, _NAME_SIZE, _NAME_SIZE)
        name = Box(x + _NAME_MARGIN, name_y, pitch - 2 * _NAME_MARGIN, _NAME_SIZE)
        yield Panel(name_source, name, ("stop/",))
        yield pinned((source_x, LINE_Y), (x + pitch / 2, y), "stop/", "line/")

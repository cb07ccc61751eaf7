"""The places in the picture of a Docker host, for a page, a slide and a phone.

A request goes from left to right: the client, the host's network card, a row of the port table, the
bridge, a container. On a phone, the client stands above the host. The table of the packet's
addresses is below the host.

A container's *place* is the number of its slot, and a row's *line* is its number in the port table.

Left out: containers and rows for which a layout has no room; the picture only counts them.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form

ROWS = 9
CONTAINERS = 12
"""The largest paper, and the numbers of table rows and of containers for which it has room."""
ROW_HEIGHT = 22.0
_HEADING_HEIGHT = 22
_STRIP_HEIGHT = 22
_GAP = 5
_TALLEST_CONTAINER = 62
_MOST_IN_COLUMN = 6


class Layout(NamedTuple):
    """The paper, and the boxes that stay where they are during a film."""

    form: Form
    client: Box
    host: Box
    table: Box
    bridge: Box
    container_area: Box
    rows: int
    containers: int
    """How many rows and containers fit."""

    @property
    def is_phone(self) -> bool:
        """Whether the client stands above the host."""
        return self.form.name == "phone"

    @property
    def masquerade(self) -> Box:
        """The box of the rule for outgoing packets, below the port table."""
        return self.table._replace(y=self.table.y + self.table.h + _GAP, h=_STRIP_HEIGHT)

    @property
    def programs(self) -> Box:
        """The box of the host's own programs, which include docker-proxy."""
        return self.masquerade._replace(y=self.masquerade.y + _STRIP_HEIGHT + _GAP)

    def locate_row(self, line: int) -> Box:
        """Return the box of a row of the port table."""
        top = self.table.y + _HEADING_HEIGHT + ROW_HEIGHT * line
        return Box(self.table.x + 4, top, self.table.w - 8, ROW_HEIGHT - 2)


SLIDE_LAYOUT = Layout(
    form=SLIDE,
    client=Box(1, 35, 108, 62),
    host=Box(152, 1, 539, 198),
    table=Box(204, 27, 228, 113),
    bridge=Box(466, 27, 16, 167),
    container_area=Box(520, 27, 164, 167),
    rows=4,
    containers=4,
)
SMALL_LAYOUT = Layout(
    form=PAGE._replace(height=334),
    client=Box(1, 35, 120, 62),
    host=Box(168, 1, 583, 208),
    table=Box(220, 27, 250, 113),
    bridge=Box(506, 27, 16, 176),
    container_area=Box(562, 27, 182, 176),
    rows=4,
    containers=3,
)
"""The page of a run with few containers, which leaves room for the text around it."""
LARGE_LAYOUT = Layout(
    form=PAGE,
    client=Box(1, 35, 108, 62),
    host=Box(148, 1, 603, 310),
    table=Box(196, 27, 234, 223),
    bridge=Box(460, 27, 24, 277),
    container_area=Box(514, 27, 230, 277),
    rows=ROWS,
    containers=CONTAINERS,
)
PHONE_LAYOUT = Layout(
    form=PHONE._replace(height=560),
    client=Box(1, 1, 130, 44),
    host=Box(1, 78, 364, 266),
    table=Box(40, 124, 186, 157),
    bridge=Box(238, 124, 8, 214),
    container_area=Box(262, 124, 99, 214),
    rows=6,
    containers=5,
)
SMALL_PHONE_LAYOUT = PHONE_LAYOUT._replace(
    form=PHONE._replace(height=472),
    host=Box(1, 78, 364, 178),
    table=Box(40, 124, 186, 69),
    bridge=Box(238, 124, 8, 126),
    container_area=Box(262, 124, 99, 126),
    rows=2,
    containers=2,
)


def choose_layout(form: Form, *, rows: int, containers: int) -> Layout:
    """Return the layout of a form for a run that needs this many rows and containers at once.

    >>> (
    ...     choose_layout(PAGE, rows=1, containers=2).rows,
    ...     choose_layout(PAGE, rows=5, containers=2).rows,
    ... )
    (4, 9)
    """
    if form.name == "slide":
        return SLIDE_LAYOUT
    is_phone = form.name == "phone"
    small = SMALL_PHONE_LAYOUT if is_phone else SMALL_LAYOUT
    if rows <= small.rows and containers <= small.containers:
        return small
    return PHONE_LAYOUT if is_phone else LARGE_LAYOUT


def container_boxes(places: Mapping[str, int], layout: Layout = LARGE_LAYOUT) -> dict[str, Box]:
    """Arrange the boxes of the containers: up to six in one column, and more in two."""
    visible = {name: slot for name, slot in places.items() if slot < layout.containers}
    count = max(visible.values(), default=0) + 1
    columns = 1 if count <= _MOST_IN_COLUMN else 2
    per_column = min(count, _MOST_IN_COLUMN)
    area = layout.container_area
    w = (area.w + _GAP) / columns - _GAP
    h = min((area.h + _GAP) / per_column - _GAP, _TALLEST_CONTAINER)
    boxes = {}
    for name, slot in visible.items():
        column, row = divmod(slot, per_column)
        boxes[name] = Box(area.x + (w + _GAP) * column, area.y + (h + _GAP) * row, w, h)
    return boxes


def find_entrance(container: Box) -> float:
    """Return the height at which lines meet a container. There is room for a reply below them."""
    return container.y + max(container.h - 30, 8)


def bring_into_view(slots: Mapping[str, int], names: list[str], room: int) -> dict[str, int]:
    """Return the slots after each of these names that has no room has swapped with a visible one.

    >>> bring_into_view({"a": 0, "b": 1, "c": 2, "d": 3}, ["d", "b"], 2)
    {'a': 3, 'b': 1, 'c': 2, 'd': 0}
    """
    swapped = dict(slots)
    for name in names:
        if swapped.get(name, 0) < room:
            continue
        spare_slot = max(set(range(room)) - {swapped.get(other) for other in names})
        for other, slot in swapped.items():
            if slot == spare_slot:
                swapped[other] = swapped[name]
        swapped[name] = spare_slot
    return swapped

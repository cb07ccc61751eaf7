"""A row for the faults of clients that have no lane.

In the leader's band, they would look like faults of the leader.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.etcd.views.leadership import Incident
from k8sedu.language import Words
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Shape

ROW = 18.0
ICON = 14
TEXT_OFFSET = 0.75 * ICON
OTHER_CLIENTS = Words("clients", "客户端")


def is_of_client(incident: Incident) -> bool:
    """Return whether a fault happens to a client."""
    return incident.kind.startswith("client_")


def draw_client_faults(
    incidents: Sequence[Incident], axis: TimeAxis, top: float
) -> Iterator[Group]:
    """Draw an icon for each fault, and name it where there is room."""
    y = top + ROW / 2
    notes = Notes(Box(axis.left, top, axis.right - axis.left, ROW))
    icons: list[Shape] = []
    for incident in incidents:
        x = axis.x(incident.time_us)
        fill = "green" if incident.is_repair else "vermillion"
        notes.keep_clear(Box(x - ICON / 2, top, ICON, ROW))
        icons.append(
            Icon(
                incident.id,
                x,
                y,
                incident.icon,
                size=ICON,
                fill=fill,
                opacity=since(incident.time_us),
                label=incident.text,
            )
        )
    # Names come after all icons, so that none covers the icon of a later fault.
    for incident in incidents:
        x = axis.x(incident.time_us)
        spots = [Spot(x - TEXT_OFFSET, y, "end"), Spot(x + TEXT_OFFSET, y)]
        notes.write(f"{incident.id}/text", [incident.text], spots, opacity=since(incident.time_us))
    if icons:
        yield Group("clients", 0, 0, (*icons, *notes.labels), layer=NOTES)

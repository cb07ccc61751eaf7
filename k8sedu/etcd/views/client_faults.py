"""The faults of clients: the caption of a cut, and a row for clients that have no lane.

In the leader's band, their faults would look like faults of the leader.
"""

from collections.abc import Iterator, Sequence

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.leadership import Incident
from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Shape
from k8sedu.trace import Step

ROW = 18.0
ICON = 14
TEXT_OFFSET = 0.75 * ICON
OTHER_CLIENTS = Words("clients", "客户端")


def is_of_client(incident: Incident) -> bool:
    """Return whether a fault happens to a client."""
    return incident.kind.startswith("client_")


def describe_client_cut(step: Step) -> Words | None:
    """Return the caption of a partition that cuts off only clients, and so affects no quorum."""
    if step.kind != "partition" or "groups" not in step.detail:
        return None
    members = cluster_frame_of(step)["nodes"].keys()
    groups = step.detail["groups"]
    clients = [name for group in groups if members.isdisjoint(group) for name in group]
    splits_members = any(0 < len(members & set(group)) < len(members) for group in groups)
    if splits_members or not clients:
        return None
    return say(
        "**{c} {verb} cut off from all members.**",
        "**{c} 与所有成员之间的链路都断了。**",
        c=join_with_and(clients),
        verb=inflect(len(clients), "is", "are"),
    )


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

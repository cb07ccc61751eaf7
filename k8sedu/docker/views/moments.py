"""What the picture of a Docker host shows at each step of a run. Containers and rows keep their
positions, and a packet remembers its earlier addresses.
"""

from collections.abc import Iterable, Sequence

from k8sedu.docker.views.scene import Moment, label_containers, row_key
from k8sedu.trace import Frozen, Step


def list_moments(steps: Sequence[Step], client: str = "") -> list[Moment]:
    """Return a moment for each step. `client` is the address of the machine outside."""
    moments = []
    places: dict[str, int] = {}
    lines: dict[str, int] = {}
    hops_by_packet: dict[str, tuple[Frozen, ...]] = {}
    labels = label_containers(steps)
    for step in steps:
        frame = step.expect_frame()
        conflict = step if step.kind == "conflict" else None
        places = assign_stable_slots(places, frame.containers)
        lines = assign_stable_slots(lines, (row_key(row) for row in frame.rows))
        # A refused container borrows a free slot for this one step.
        shown_places = assign_stable_slots(places, [*places, step.actor]) if conflict else places
        hops: tuple[Frozen, ...] = ()
        if "packet" in step.detail:
            number = str(step.detail.packet)
            hops = (*hops_by_packet.get(number, ()), frame.packets[number])
            hops_by_packet[number] = hops
        moments.append(Moment(frame, shown_places, lines, labels, hops, conflict, client))
    return moments


def assign_stable_slots(before: dict[str, int], names: Iterable[str]) -> dict[str, int]:
    """Map each name to a position. Existing names keep their positions, and each new name gets the
    lowest free position.

    >>> assign_stable_slots({"a": 0, "b": 1}, ["b", "c", "d"])
    {'b': 1, 'c': 0, 'd': 2}
    """
    all_names = tuple(names)
    slots = {name: before[name] for name in all_names if name in before}
    for name in all_names:
        if name not in slots:
            occupied = set(slots.values())
            slots[name] = next(slot for slot in range(len(all_names)) if slot not in occupied)
    return slots

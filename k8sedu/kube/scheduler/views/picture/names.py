"""The names of an animation. Each is shortened where it is drawn, for the room there."""

from collections.abc import Sequence

from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.workload.views.decision.board import Board, Row, Task
from k8sedu.workload.views.task_labels import label_replicas

NARROW = 100.0
WIDE = 140.0
"""The minimum width for a name, in a cluster whose cards are wide."""
OWNER_WIDTH = 120.0
MAX_WIDE_CARDS = 6
MAX_WIDE_ZONES = 3


class Names:
    """The names on some boards, whose distinct nodes are `rows`. Sketches need `pods`."""

    def __init__(
        self, boards: Sequence[Board], rows: Sequence[Row], pods: Sequence[Task] = ()
    ) -> None:
        owner_by_pod = {pod.name: pod.owner for pod in pods}
        owner_by_pod.update({pod.name: pod.owner for row in rows for pod in row.tasks})
        for board in boards:
            owner_by_pod.update(
                {pod.name: pod.owner for section in board.queue for pod in section.tasks}
            )
            owner_by_pod.update({pod.name: pod.owner for pod, _ in board.demands})
        owners = set(filter(None, owner_by_pod.values()))
        zone_by_node = {row.name: row.zone for row in rows}
        is_wide = (
            len(zone_by_node) <= MAX_WIDE_CARDS
            and len(set(zone_by_node.values())) <= MAX_WIDE_ZONES
        )
        width = WIDE if is_wide else NARROW
        labels = (
            label_replicas(owner_by_pod.keys() - owners, width)
            | label_names(owners, max(width, OWNER_WIDTH))
            | label_names(zone_by_node, width, weight=600)
        )
        self.nodes = frozenset(zone_by_node)
        self.labels = Labels({name: label for name, label in labels.items() if label != name})
        """The labels for the smallest boxes. Names that fit everywhere are left out."""
        self.all = frozenset(labels)

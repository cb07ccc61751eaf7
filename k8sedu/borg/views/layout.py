"""The positions of all components in the picture of Borg's architecture.

The scheduler and the users are on the left. To the right are five replicas in a row, the link shard
of each below it, and at the bottom the machines with their borglets. Positions are fixed, so only
messages move. On a phone, the scheduler is at the top, and the machines take several rows.

Left out: more than twelve machines. The first twelve are drawn, and the others are only counted.
"""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.scenes.forms import PHONE
from k8sedu.workload.views.task_labels import label_replicas

WIDTH = 780.0
"""At this width, the picture's text is 16 pt on a slide."""
HEIGHT = 350.0
CROWDED_WIDTH = 904.0
MAX_UNCROWDED_MACHINES = 8
MAX_MACHINES = 12
REPLICA_Y = 54.0
REPLICA_R = 28.0
SHARD_Y = 152.0
SHARD_W = 116.0
SHARD_H = 40.0
MACHINE_Y = 210.0
MACHINE_H = 118.0
SCHEDULER_X = 4.0
SCHEDULER_Y = 24.0
SCHEDULER_W = 150.0
SCHEDULER_H = 94.0
LEFT = 164.0
RIGHT = 768.0
RIGHT_MARGIN = WIDTH - RIGHT
_SIDE_MARGIN = 12
_MACHINE_GAP = 8
_MAX_MACHINE_W = 130.0
_FONT_SIZE = 14
_MIN_LABEL_W = 50
_MAX_LABEL_W = 86
_SLIDE_LABELS_W = 560
"""The width that the labels of all machines share on a slide, at this picture's font size."""
_PHONE_SHIFT = 156.0
"""The room for the scheduler above the replicas."""
_PHONE_COLUMNS = 3
_PHONE_ROW_GAP = 30
_PHONE_SHARD_W = 68.0


class Place(NamedTuple):
    """The center of a component."""

    x: float
    y: float


class Layout:
    """The positions of all components of one cell.

    >>> Layout(["b1", "b2"], ["m1"]).replica("b1").x < Layout(["b1", "b2"], ["m1"]).replica("b2").x
    True
    """

    is_phone = False
    height = HEIGHT
    shard_w = SHARD_W
    shard_y = SHARD_Y

    def __init__(self, replicas: list[str], machines: list[str], tasks: Iterable[str] = ()) -> None:
        self.width = CROWDED_WIDTH if len(machines) > MAX_UNCROWDED_MACHINES else WIDTH
        replica_spacing = (self.width - RIGHT_MARGIN - LEFT) / max(len(replicas), 1)
        self.replicas = {
            name: Place(LEFT + replica_spacing * (number + 0.5), REPLICA_Y)
            for number, name in enumerate(replicas)
        }
        self.machines = machines[:MAX_MACHINES]
        self.hidden = len(machines) - len(self.machines)
        columns = max(len(self.machines), 1)
        column_width = (self.width - 2 * _SIDE_MARGIN) / columns
        self.machine_w = min(_MAX_MACHINE_W, column_width - _MACHINE_GAP)
        # The labels of the machines must also fit a slide, whose letters are twice as large.
        room_in_box = self.machine_w - 16
        room_on_slide = _SLIDE_LABELS_W / columns - 10
        label_width = max(min(room_in_box, _MAX_LABEL_W, room_on_slide), _MIN_LABEL_W)
        self.labels = label_names(machines, label_width, _FONT_SIZE, weight=600)
        task_label_width = self.machine_w - 20
        self.task_labels = label_replicas(tasks, task_label_width, _FONT_SIZE)
        machine_spacing = self.machine_w + _MACHINE_GAP
        row_width = machine_spacing * len(self.machines) - _MACHINE_GAP
        row_left = (self.width - row_width) / 2
        self._machine_x = {
            name: row_left + machine_spacing * number for number, name in enumerate(self.machines)
        }
        self._machine_y = dict.fromkeys(self.machines, MACHINE_Y)

    def replica(self, name: str) -> Place:
        """Return the center of a replica's circle."""
        return self.replicas[name]

    def shard(self, name: str) -> Place:
        """Return the center of the link shard below a replica."""
        return Place(self.replicas[name].x, self.shard_y)

    def machine(self, name: str) -> Place:
        """Return the center of a machine's upper edge, where messages arrive."""
        return Place(self._machine_x[name] + self.machine_w / 2, self._machine_y[name])

    def machine_x(self, name: str) -> float:
        """Return the left edge of a machine."""
        return self._machine_x[name]

    @property
    def desk(self) -> Place:
        """The scheduler's right edge, where its messages start."""
        return Place(SCHEDULER_X + SCHEDULER_W, SCHEDULER_Y + SCHEDULER_H / 2)


class PhoneLayout(Layout):
    """The positions on a narrow screen."""

    is_phone = True
    shard_w = _PHONE_SHARD_W
    shard_y = SHARD_Y + _PHONE_SHIFT + 20  # the title of the shards needs a line of its own

    def __init__(self, replicas: list[str], machines: list[str], tasks: Iterable[str] = ()) -> None:
        super().__init__(replicas, machines)
        self.width = PHONE.width
        spacing = self.width / max(len(replicas), 1)
        self.replicas = {
            name: Place(spacing * (number + 0.5), REPLICA_Y + _PHONE_SHIFT)
            for number, name in enumerate(replicas)
        }
        column_width = self.width / _PHONE_COLUMNS
        self.machine_w = column_width - _MACHINE_GAP
        self.labels = label_names(machines, _MAX_LABEL_W, _FONT_SIZE, weight=600)
        self.task_labels = label_replicas(tasks, self.machine_w - 20, _FONT_SIZE)
        top = MACHINE_Y + self.shard_y - SHARD_Y + 10
        for number, name in enumerate(self.machines):
            row, column = divmod(number, _PHONE_COLUMNS)
            self._machine_x[name] = column * column_width + _MACHINE_GAP / 2
            self._machine_y[name] = top + row * (MACHINE_H + _PHONE_ROW_GAP)
        footer_height = 44 if self.hidden else 24
        self.height = max(self._machine_y.values(), default=top) + MACHINE_H + footer_height

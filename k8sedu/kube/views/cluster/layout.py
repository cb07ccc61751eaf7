"""The layout of the picture of a cluster: kubectl and the control plane are at the top, and the
nodes are below, with a slot for each Pod.

Places are fixed for the whole run, so only objects that change move. The picture shows up to six
nodes. If there are more, nodes with faults or changes take precedence, and the rest are only
counted.

A "part" is a component's box, and "own" stands for the user's custom controllers. A node's `place`
is its index from the left. A closed control plane is a single box without its components.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from functools import cache, lru_cache
from typing import NamedTuple

from k8sedu.kube.views.cluster.custom_controllers import BOXES, list_custom_controllers
from k8sedu.kube.views.cluster.names import label_objects, object_of
from k8sedu.kube.views.lecture_moments import workload
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.theme import VERSION_COLORS, color_versions
from k8sedu.trace import Frozen, Trace

WIDTH = 590.0
FONT_SIZE = 13.0
GAP = 8.0
MAX_NODES = 6
WAITING_WIDTH = 86.0
"""The room for one Pod that has no node."""
PARTS_TOP = 131.0
"""The upper edge of each node's kubelet and kube-proxy."""
NODE_TOP = 142.0
PLANE_HEIGHT = 36.0
"""The height of the control plane while it is closed."""
SLOT_WIDTH = 84.0
SLOT_HEIGHTS = (22.0, 44.0)
"""The minimum and maximum height of a row of Pods."""
MIN_POD_ROWS = 2
MAX_POD_ROWS = 9
"""The minimum and maximum number of rows of Pods on a node. Two rows of full height always fit.
Pods that do not fit into nine rows are only counted.
"""
ROW = 23.0
"""The height of a row on the card."""
MAX_OWNERS = 4
MAX_SERVICES = 2
"""The maximum numbers of rows for owners and for Services on the card."""
PARTS = {
    "kubectl": Box(0, 4, 82, 44),
    "etcd": Box(104, 4, 124, 44),
    "scheduler": Box(238, 4, 138, 44),
    "manager": Box(386, 4, 196, 44),
    "api": Box(8, 62, 574, 50),
}
"""Components of the control plane → their boxes. `Layout` positions the boxes of the nodes."""
PARTS_WITH_OWN = {
    **PARTS,
    "etcd": Box(104, 4, 88, 44),
    "scheduler": Box(200, 4, 104, 44),
    "manager": Box(312, 4, 116, 44),
    "own": Box(436, 4, 146, 44),
}
"""The boxes of the control plane's components, with an additional box for custom controllers."""


class Layout(NamedTuple):
    """The layout of one run."""

    nodes: tuple[str, ...]
    """The nodes that are shown."""
    hidden: int
    """The number of nodes that are not shown."""
    rows: int
    columns: int
    """The number of slots side by side on a node."""
    colours: Frozen
    """Owner of Pods → the number of its color."""
    owners: int
    """The number of rows for owners of Pods on the card."""
    services: int
    """The maximum number of Services on the card at any time."""
    is_open: bool = True
    """Whether the components of the control plane and of the nodes are shown."""
    own: tuple[str, ...] = ()
    """The names of the custom controllers."""
    versions: Frozen = Frozen()
    """Owner and image, joined by a space → the color of these Pods."""
    has_load: bool = False
    """Whether the card has room for the requests from outside."""

    @property
    def labels(self) -> Labels:
        """The labels of the nodes."""
        return label_objects(self.nodes, min(self.node(0).w - 36, 100))

    @property
    def parts(self) -> dict[str, Box]:
        """The boxes of the control plane."""
        return _place_components(min(len(self.own), len(BOXES)))

    def node(self, place: int) -> Box:
        """Return the box of a node. The place after the last one is for the nodes that are only
        counted.
        """
        count = len(self.nodes) + (1 if self.hidden else 0)
        return _place_node(count, place, self.node_top, self.height)

    def kubelet(self, place: int) -> Box:
        """Return the box of a node's kubelet, on the node's upper edge."""
        node_box = self.node(place)
        return Box(node_box.x + 7, PARTS_TOP, 74 if node_box.w > 180 else 58, 22)

    def proxy(self, place: int) -> Box:
        """Return the box of a node's kube-proxy, next to its kubelet."""
        node_box = self.node(place)
        kubelet_box = self.kubelet(place)
        return Box(
            kubelet_box.x + kubelet_box.w + 5,
            PARTS_TOP,
            min(node_box.w - kubelet_box.w - 19, 98),
            22,
        )

    def slot(self, place: int, number: int) -> Box:
        """Return the box of a Pod's slot on a node."""
        return _place_slot(self.node(place), self.slots_top, self.rows, self.columns, number)

    @property
    def slots_top(self) -> float:
        """The upper edge of the Pods on a node."""
        return self.node_top + (36 if self.is_open else 28)

    @property
    def node_top(self) -> float:
        """The upper edge of the nodes."""
        return NODE_TOP if self.is_open else PLANE_HEIGHT + 12

    def waiting(self, number: int) -> Box:
        """Return the box of a Pod without a node."""
        x, y = (18.0, 89.0) if self.is_open else (140.0, 7.0)
        return Box(x + WAITING_WIDTH * number, y, WAITING_WIDTH - 4, 21)

    @property
    def height(self) -> float:
        """The height of the picture."""
        min_height, max_height = SLOT_HEIGHTS
        return self.slots_top + max(MIN_POD_ROWS * max_height, self.rows * min_height) + 4

    @property
    def room(self) -> int:
        """The maximum number of Pods that are shown on a node."""
        return self.rows * self.columns

    def colour(self, pod: Frozen) -> str:
        """Return the color role of a Pod's version."""
        return self.colour_of(pod.owner, pod.get("images", ()))

    def colour_of(self, owner: str, images: tuple[str, ...] = ()) -> str:
        """Return the color role of an owner's Pods with these images, or else of its first Pods."""
        first_color = VERSION_COLORS[self.colours.get(owner, 0) % len(VERSION_COLORS)]
        return str(self.versions.get(" ".join((owner, *images[:1])), first_color))

    @property
    def card_height(self) -> float:
        """The height of the card with all its rows."""
        rows = self.services + (1 if self.has_load else 0)
        return 36 + ROW * self.owners + (20 + ROW * rows if rows else 0)


@cache
def _place_components(custom_count: int) -> dict[str, Box]:
    """Return the boxes of a control plane with this number of boxes for custom controllers. Several
    of them share the room of one: two side by side, and more in two staggered rows, so that each
    has its own line to the API server.
    """
    if custom_count < 2:
        return PARTS_WITH_OWN if custom_count else PARTS
    x, y, width, height = PARTS_WITH_OWN["own"]
    if custom_count == 2:
        boxes = [Box(x + (width / 2 + 2) * place, y, width / 2 - 2, height) for place in (0, 1)]
    else:
        cells = (divmod(place, 2) for place in range(custom_count))
        boxes = [Box(x + 70 * column + 12 * row, y + 24 * row, 66, 20) for row, column in cells]
    return PARTS_WITH_OWN | dict(zip(BOXES, boxes, strict=False))


@lru_cache(maxsize=1024)
def _place_node(count: int, place: int, top: float, height: float) -> Box:
    """Return the box of one of `count` nodes. The result is cached, because every picture of a film
    needs the box.
    """
    width = (WIDTH - GAP * (count - 1)) / count
    return Box(round((width + GAP) * place, 2), top, round(width, 2), height - top)


@lru_cache(maxsize=4096)
def _place_slot(node_box: Box, top: float, rows: int, columns: int, number: int) -> Box:
    """Return the box of a slot on a node. The result is cached, like the box of the node."""
    min_height, max_height = SLOT_HEIGHTS
    height = min(max_height, max(min_height, MIN_POD_ROWS * max_height / rows))
    width = (node_box.w - 12) / columns
    row, column = divmod(number, columns)
    return Box(
        node_box.x + 8.5 + width * column,
        top + height * row,
        width - 5,
        height - 5 if height > 40 else height - 3,
    )


def layout_of(trace: Trace) -> Layout:
    """Return the layout of a run; O(steps). `storyboard.py` lists the facts that it reads."""
    frames = [step.frame for step in trace if step.frame is not None]
    all_nodes = list(dict.fromkeys(name for frame in frames for name in frame.nodes))
    nodes, hidden = _choose_nodes(trace, all_nodes)
    # A node's width depends only on the number of nodes, so a draft can measure it.
    draft = Layout(nodes, hidden, rows=1, columns=1, colours=Frozen(), owners=1, services=0)
    columns = max(1, int((draft.node(0).w - 12) // SLOT_WIDTH))
    needed_rows = math.ceil(_count_needed_slots(frames, nodes) / columns)
    owners_per_frame = [
        dict.fromkeys([pod["owner"] for pod in frame.pods.values()] + [*frame.get("custom", ())])
        for frame in _select_pod_changes(frames)
    ]
    owner_rows = max(map(len, owners_per_frame), default=1) or 1
    versions = _color_pods(frames)
    colors = {owner: 0 for frame_owners in owners_per_frame for owner in frame_owners}
    # In reverse, so that each owner ends up with the color of its first version.
    for (owner, _), color in reversed(versions.items()):
        colors[owner] = VERSION_COLORS.index(color)
    services = max(len(frame.services) for frame in frames)
    version_colors = {" ".join(version): color for version, color in versions.items()}
    rows = min(max(needed_rows, MIN_POD_ROWS), MAX_POD_ROWS)
    has_load = any(step.kind == "traffic" for step in trace)
    return Layout(
        nodes,
        hidden,
        rows=rows,
        columns=columns,
        colours=Frozen(colors),
        owners=min(owner_rows, MAX_OWNERS),
        services=min(services, MAX_SERVICES),
        own=list_custom_controllers(frames[-1]),
        versions=Frozen(version_colors),
        has_load=has_load,
    )


def _count_needed_slots(frames: list[Frozen], nodes: tuple[str, ...]) -> int:
    """Return the largest number of slots that any of these nodes ever needs."""
    slot_counts = (
        last_used(frame.nodes[name].slots)
        for frame in _select_pod_changes(frames)
        for name in nodes
        if name in frame.nodes
    )
    return max(slot_counts, default=0)


def _color_pods(frames: list[Frozen]) -> dict[tuple[str, str], str]:
    """Return owner and image → color, in the order of their first use."""
    pods = (
        pod for frame in _select_pod_changes(frames) for pod in frame.pods.values() if pod["images"]
    )
    histories: dict[str, list[str]] = {}
    colors = {}
    pod_by_version = {(pod["owner"], pod["images"][0]): pod for pod in pods}
    for (owner, image), pod in pod_by_version.items():
        history = histories.setdefault(workload(pod), [])
        # A new ReplicaSet is a new version even with the same image, as after `rollout restart`.
        # Apostrophes make the name unique without changing the number that chooses its color.
        history.append(image + "'" * len(history))
        colors[owner, image] = color_versions(history)[history[-1]]
    return colors


def _select_pod_changes(frames: list[Frozen]) -> Iterator[Frozen]:
    """Yield the frames in which Pods have changed."""
    previous = None
    for frame in frames:
        if (frame.pods, frame.get("custom")) != previous:
            yield frame
        previous = frame.pods, frame.get("custom")


def last_used(slots: tuple[str, ...]) -> int:
    """Return the number of the last slot that has a Pod, counted from 1, or 0 if all are free."""
    return max((number for number, key in enumerate(slots, start=1) if key), default=0)


def _choose_nodes(trace: Trace, names: list[str]) -> tuple[tuple[str, ...], int]:
    """Return the nodes to show, in their order, and the number of hidden ones. If there are too
    many, nodes with faults or changes by a user take precedence over the others.
    """
    if len(names) <= MAX_NODES:
        return tuple(names), 0
    # The actor of a fault is a node, or a component such as "kubelet/node-2".
    affected_nodes = [step.actor.rpartition("/")[2] for step in trace.where("fault")]
    affected_nodes += [
        object_of(step)[1]
        for step in trace
        if object_of(step)[0] == "Node" and step.actor == "kubectl"
    ]
    by_precedence = list(dict.fromkeys(name for name in (*affected_nodes, *names) if name in names))
    chosen = by_precedence[: MAX_NODES - 1]  # the last box counts the hidden nodes
    return tuple(name for name in names if name in chosen), len(names) - len(chosen)

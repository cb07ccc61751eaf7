"""The layout of a node's picture. The kubelet is at the top, and each Pod keeps its place while
other Pods start and terminate.

A Pod is drawn as a house, and each of its containers as a room.
"""

from __future__ import annotations

from typing import NamedTuple

from k8sedu.kube.views.cluster.names import label_objects
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.theme import VERSION_COLORS
from k8sedu.trace import Frozen, Trace

WIDTH = 590.0
HEIGHT = 430.0
FONT_SIZE = 13.0
ROW = 18.0
"""The height of a line of text."""
GAP = 10.0
MAX_HOUSES = 4
MAX_ROOMS = 4
HOUSES_TOP = 62.0
ROOF = 46.0
FLOOR = 26.0
BAND = 24.0
"""The heights of a house's roof, its floor, and a line under the roof."""
MAX_HOUSE_WIDTH = 250.0
NAME_WIDTH = 84.0
KUBELET = Box(0, 6, 92, 32)
MEMORY = Box(112, 6, 478, 32)
_ROOM_GAP = 4
_ROOM_MARGIN = 5
_MAX_ROOM_HEIGHT = 124


class Layout(NamedTuple):
    """The layout that all pictures of one run share."""

    plots: Frozen
    """Pod → the number of its place. Pods without a place are not drawn, only counted."""
    width: int
    """The number of places side by side."""
    rows: int
    """The maximum number of Pods at any time, which is the number of lines in the card."""
    asked: frozenset[str] = frozenset()
    """Pods that receive requests, which are shown on an extra line."""
    has_cable: bool = False
    """Whether the node is disconnected during the run. If so, the card also shows the state of the
    node as the cluster sees it.
    """
    labels: Labels = NO_LABELS
    """The labels of the Pods."""

    def house(self, pod: str) -> Box:
        """Return where a Pod is drawn."""
        width = min((WIDTH - GAP * (self.width - 1)) / self.width, MAX_HOUSE_WIDTH)
        left = (WIDTH - width * self.width - GAP * (self.width - 1)) / 2
        return Box(
            round(left + (width + GAP) * self.plots[pod], 1),
            HOUSES_TOP,
            round(width, 1),
            HEIGHT - HOUSES_TOP,
        )

    def bands(self, pod: str, picture: Frozen) -> int:
        """Return the number of lines under the roof of a Pod, which show its volumes and its
        requests.
        """
        volume_lines = 1 if picture.volumes else 0
        request_lines = 1 if pod in self.asked else 0
        return volume_lines + request_lines

    def rooms(self, pod: str, picture: Frozen) -> dict[str, Box]:
        """Return the room of each container, between the roof with the shared resources and the
        pause container at the bottom.
        """
        house = self.house(pod)
        names = list(picture.containers)[:MAX_ROOMS]
        top = house.y + ROOF + BAND * self.bands(pod, picture) + _ROOM_GAP
        bottom = house.y + house.h - FLOOR - _ROOM_GAP
        spacing = (bottom - top) / max(len(names), 1)
        width = house.w - 2 * _ROOM_MARGIN
        height = round(min(spacing, _MAX_ROOM_HEIGHT) - _ROOM_GAP, 1)
        return {
            name: Box(house.x + _ROOM_MARGIN, round(top + spacing * index, 1), width, height)
            for index, name in enumerate(names)
        }

    def colour(self, pod: str) -> str:
        """Return the color of a Pod."""
        return VERSION_COLORS[int(self.plots.get(pod, 0))]


def layout_of(trace: Trace) -> Layout:
    """Compute the layout of a run; O(steps × Pods)."""
    plots: dict[str, int] = {}
    rows = 1
    previous_names = None
    seen_pods = set[str]()
    for step in trace:
        pods = (step.frame or Frozen(pods=Frozen())).pods
        if previous_names == pods.keys():
            continue
        previous_names = pods.keys()
        rows = max(rows, len(pods))
        for name in pods:
            taken = {plots[other] for other in pods if other in plots}
            free = next((number for number in range(MAX_HOUSES) if number not in taken), None)
            # A Pod that finds no free place when it first appears is only counted.
            if name not in seen_pods and free is not None:
                plots[name] = free
            seen_pods.add(name)
    pods_with_requests = frozenset(str(step.detail.pod) for step in trace.where("send"))
    return Layout(
        plots=Frozen(plots),
        width=max(plots.values(), default=0) + 1,
        rows=rows,
        asked=pods_with_requests,
        has_cable=bool(trace.where("disconnect")),
        labels=label_objects(tuple(sorted(seen_pods)), NAME_WIDTH),
    )

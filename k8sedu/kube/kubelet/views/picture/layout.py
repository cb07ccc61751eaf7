"""The place of everything in the picture of a Pod. All frames of a film share one layout.

A paper that is too low first loses the lanes in which nothing happens. A slide then also loses
parts that its author has not named.
"""

from collections.abc import Iterable, Iterator
from math import inf
from typing import NamedTuple

from k8sedu.kube.kubelet.views.picture.history import History
from k8sedu.kube.kubelet.views.picture.parts import ALL_PARTS
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.axis import HEIGHT as AXIS_HEIGHT
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.trace import Frozen

LINE = 17.0
GAP = 6.0
PADDING = 9.0
BAR = 22.0
LINK = 17.0
"""The room between a container and a bar, for a port or a path."""
HEADER = 26.0
MEMORY_ROW = 23.0
POD_LINE = 26.0
NODE_ROW = 22.0
KUBELET_ROW = 38.0
"""On a phone, the kubelet stands above the Pod."""
MIN_CONTAINER_WIDTH = 130.0
MAX_VOLUMES = 4
MAX_POD_LINES = 5
MAX_LANES = 12
POD_NAME_WIDTH = 150.0
MARGINS = {"page": 150.0, "slide": 146.0, "phone": 96.0}
"""The room for the kubelet and for the names of the lanes."""
MAX_SLIDE_HEIGHT = 350.0
"""Up to this height, the letters on a slide are at least 20 px high."""
MAX_STRETCH = 14.0
CHART = PAGE._replace(height=inf)
"""A chart grows with its lanes."""
ROW_HEIGHTS = {"container": 37.0, "probe": 27.0, "memory": 32.0, "node": 42.0, "requests": 42.0}
IN_POD = (
    "emptyDir",
    "configMap",
    "secret",
    "downwardAPI",
    "projected",
    "ephemeral",
    "image",
    "csi",
)
"""The kinds of volumes that end with their Pod."""


class Wishes(NamedTuple):
    """What a user wants to see."""

    visible: frozenset[str] = ALL_PARTS
    named: frozenset[str] = frozenset()
    """The parts that even a slide must keep."""
    pod: str = ""
    """The Pod that is always open, and the only one with lanes; by default, none."""


class Row(NamedTuple):
    """One lane."""

    kind: str
    """A key of `ROW_HEIGHTS`."""
    pod: str = ""
    container: str = ""
    probe: str = ""


def label_pods(names: Iterable[str]) -> Labels:
    """Return the names of a run's Pods as the picture writes them."""
    return label_names(names, POD_NAME_WIDTH, weight=600)


class PodPlan:
    """The places inside the open Pod, and those of its volumes below it."""

    def __init__(self, history: History, name: str, area: Box, parts: frozenset[str]) -> None:
        """Lay the Pod out from the top of an area."""
        self.name = name
        self.spec: Frozen = history.pods[name]
        tracks = [history.tracks[name, container] for container in self.spec.containers]
        self.is_narrow = area.w < 400
        self.has_memory = "resources" in parts and any(track.memory for track in tracks)
        self.has_files = "volumes" in parts and any(track.has_files for track in tracks)
        self.volumes: dict[str, Box] = {}
        self.more_volumes: list[str] = []
        left = area.x + PADDING
        width = area.w - 2 * PADDING
        columns = min(len(tracks), int((width + GAP) // (MIN_CONTAINER_WIDTH + GAP)))
        self.has_links = columns == len(tracks)
        """Whether the containers stand in one row. If not, each lists its ports and its mounts."""
        self.has_mount_line = not self.has_links and "volumes" in parts and bool(self.spec.volumes)
        bar_height = BAR + LINE * self.is_narrow
        self.network = Box(left, area.y + HEADER + LINE * self.is_narrow, width, bar_height)
        link = LINK if self.has_links else GAP
        top = self.network.y + bar_height + link
        self.containers = self._place_containers(Box(left, top, width, 0), columns)
        bottom = max(box.y + box.h for box in self.containers.values())
        names = sorted(self.spec.volumes, key=self.is_outside) if "volumes" in parts else []
        if len(names) > MAX_VOLUMES:  # one bar, with an empty name, stands for several
            inner = [volume for volume in names if not self.is_outside(volume)]
            # Volumes from API objects give way first, because containers cannot write to them.
            inner.sort(key=lambda volume: self.spec.volumes[volume] == "emptyDir")
            count = len(names) - MAX_VOLUMES + 1
            self.more_volumes = inner[:count] if len(inner) > 1 else []
            names = [volume for volume in names if volume not in self.more_volumes]
            names += [""] * bool(self.more_volumes)
        for volume in (volume for volume in names if not self.is_outside(volume)):
            self.volumes[volume] = Box(left, bottom + link, width, bar_height)
            bottom += link + bar_height
        bottom += PADDING - 1
        self.frame = Box(area.x, area.y, area.w, bottom - area.y)
        for volume in filter(self.is_outside, names):
            self.volumes[volume] = Box(left, bottom + link, width, bar_height)
            bottom += link + bar_height
        self.bottom = bottom

    def is_outside(self, volume: str) -> bool:
        """Return whether a volume outlives the Pod."""
        return self.spec.volumes.get(volume, "emptyDir") not in IN_POD

    def _place_containers(self, area: Box, columns: int) -> dict[str, Box]:
        width = round((area.w - (columns - 1) * GAP) / columns, 1)
        lines = 2 + self.has_files + self.has_mount_line
        height = lines * LINE + MEMORY_ROW * self.has_memory + 8
        boxes = {}
        for number, name in enumerate(self.spec.containers):
            row, column = divmod(number, columns)
            x = round(area.x + column * (width + GAP), 1)
            boxes[name] = Box(x, area.y + row * (height + GAP), width, height)
        return boxes


class Layout:
    """The layout of a run in one form."""

    def __init__(self, history: History, form: Form, wishes: Wishes) -> None:
        """Choose the most detailed layout that fits the paper."""
        self.history = history
        self.form = form
        self.wishes = wishes
        self.margin = MARGINS[form.name]
        self.labels = label_pods(history.pods)
        self.pod_left = 1.0 if form.name == "phone" else self.margin
        self.pod_width = form.width - self.pod_left - 1
        self.is_node_short = history.is_node_short
        max_height = MAX_SLIDE_HEIGHT if form.name == "slide" else form.height
        for parts, brevity in self._list_choices():
            self._arrange(parts, brevity)
            if self.height <= max_height:
                break
        if form.name == "slide":  # its lanes use some of the room that is left
            self.height += max(min(form.height - self.height, MAX_STRETCH * len(self.rows)), 0)

    def _list_choices(self) -> Iterator[tuple[frozenset[str], int]]:
        parts = self.wishes.visible
        has_structure = "pod" in parts
        # A slide often asks which Pod is affected, so it has the lanes of all Pods or of none.
        is_question = self.form.is_brief and len(self.history.pods) > 1
        max_brevity = 2 if is_question else 3
        yield from ((parts, brevity) for brevity in range(max_brevity + 1 if has_structure else 1))
        if self.form.is_brief and has_structure:
            has_files = any(step.expect_frame().get("files") for step in self.history.trace)
            for name in ("probes", "timeline") if has_files else ("volumes", "probes", "timeline"):
                if name not in self.wishes.named:
                    parts -= {name}
                    yield parts, max_brevity

    def _arrange(self, parts: frozenset[str], brevity: int) -> None:
        history = self.history
        self.parts = parts
        self.gauges = list(self._list_gauges()) if "pod" in parts else []
        """The rows about the node, above the Pod."""
        self.plans: dict[str, PodPlan] = {}
        self.pod_top = 1 + NODE_ROW * len(self.gauges)
        self.lines_top = 0.0
        self.line_count = 0
        bottom = 0.0
        if "pod" in parts:
            self.pod_top += KUBELET_ROW * (self.form.name == "phone")
            area = Box(self.pod_left, self.pod_top, self.pod_width, 0)
            names = [self.wishes.pod] if self.wishes.pod else history.pods
            self.plans = {name: PodPlan(history, name, area, parts) for name in names}
            self.lines_top = max((plan.bottom for plan in self.plans.values()), default=80.0)
            self.line_count = min(max(len(history.pods) - 1, 0), MAX_POD_LINES)
            bottom = self.lines_top + self.line_count * POD_LINE + 2
        self.rows = list(self._list_rows(brevity)) if "timeline" in parts else []
        self.lanes_top = bottom + 5
        lanes_height = sum(ROW_HEIGHTS[row.kind] for row in self.rows)
        self.height = self.lanes_top + lanes_height + (AXIS_HEIGHT + 2) * bool(self.rows)

    def _list_gauges(self) -> Iterator[str]:
        trace = self.history.trace
        if any(event.kind == "disconnect" for event in self.history.events):
            yield "link"
        if "resources" in self.parts:
            if self.is_node_short:
                yield "memory"
            if "disk" in trace[0].expect_frame().node:
                yield "disk"

    def _list_rows(self, brevity: int) -> Iterator[Row]:
        """Yield the lanes. With a brevity of 1, only the main Pod keeps its calm probes and its
        memory. With 2, no Pod does. With 3, calm containers and the node lose their lanes, too.
        """
        history = self.history
        main_pod = self.wishes.pod or history.main_pod
        keys = [key for key in history.tracks if self.wishes.pod in ("", key[0])]
        if brevity == 3:
            keys = [key for key in keys if not history.tracks[key].is_calm] or keys[:1]
        if self.is_node_short and "resources" in self.parts and brevity < 3:
            yield Row("node")
        chosen = sorted(keys, key=lambda key: history.tracks[key].is_calm)
        if self.form is not CHART:
            del chosen[MAX_LANES:]
        for pod in dict.fromkeys(pod for pod, _ in keys):
            has_details = brevity == 0 or (brevity == 1 and pod == main_pod)
            for key in (key for key in keys if key[0] == pod and key in chosen):
                yield from self._list_container_rows(key, has_details=has_details)
            if pod in history.requests and "ready" in self.parts:
                yield Row("requests", pod)

    def _list_container_rows(self, key: tuple[str, str], *, has_details: bool) -> Iterator[Row]:
        track = self.history.tracks[key]
        yield Row("container", *key)
        for probe in track.spec.probes if "probes" in self.parts else ():
            if has_details or any(mark.failures for mark in track.probes.get(probe, ())):
                yield Row("probe", *key, probe)
        is_growing = any(amount.growth for amount in track.memory)
        if has_details and is_growing and track.spec.limit and "resources" in self.parts:
            yield Row("memory", *key)

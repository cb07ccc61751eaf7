"""The layout of a whole film in one form: its columns, its heights, and how much detail fits.

The picture gives up detail in this order: the rows of a Deployment that never rolls out, the chart,
the words on the Pods, their names, the lines of the heads, and then the calmest workloads.
"""

from collections.abc import Iterator
from itertools import product
from math import ceil
from typing import NamedTuple

from k8sedu.kube.views.cluster.names import label_nodes
from k8sedu.kube.views.cluster.picture.owners import NO_OWNER, PARENTS, kind_of_owner
from k8sedu.kube.views.cluster.picture.survey import Survey
from k8sedu.stage.scenes.axis import HEIGHT as AXIS_HEIGHT
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import BOLD, widest

LINE = 17.0
GAP = 4.0
"""The height of a line of text, and the distance between two boxes."""
PADDING = 5.0
INDENT = 16.0
"""How far the rows of a band are indented."""
BAND = 2 * LINE + 8
IDLE_ROW = LINE + 5
ARROW = LINE + 2
"""The room for the arrow below an autoscaler."""
CLAIM = 20.0
CLAIM_GAP = 6.0
PLANE = 56.0
STRIP = 22.0
LANE = 40.0
CHART_GROWTH = 32.0
MAX_IDLE_ROWS = 3
MAX_SERVICES = 3
MAX_LABELS = 2
MAX_PROBLEMS = 2
MAX_CELL_HEIGHT = 132.0
MAX_PHONE_HEIGHT = 640.0
MIN_COLUMN = 21.5
NARROW_COLUMN = 44.0
NUMBER_ROOM = 36.0
KUBELET_WIDTH = 52.0
PROXY_WIDTH = 79.0
WIDE_COLUMN = 152.0
"""The room for the full names of kubelet and kube-proxy, or for a taint."""
FOLDED_COLUMN = 110.0
SYSTEM_NAMESPACE = "/kube-system/"


class Style(NamedTuple):
    """How large the Pods are."""

    name: str
    min_width: float
    max_width: float
    height: float
    gap: float


FULL = Style("full", 63.5, 96.0, 2 * LINE + 2, 3.0)
COMPACT = Style("compact", 60.0, 84.0, 19.0, 3.0)
ICON = Style("icon", 17.0, 17.0, 17.0, 2.0)
DOT = Style("dot", 7.0, 8.0, 8.0, 1.5)
STYLES = (FULL, COMPACT, ICON, DOT)


class Paper(NamedTuple):
    """The sizes that depend on the form."""

    min_head: float
    max_head: float
    waiting: float
    """The width of the column for Pods without a node."""
    chart: float


PAPERS = {
    "page": Paper(200.0, 260.0, 80.0, 64.0),
    "slide": Paper(180.0, 230.0, 74.0, 56.0),
    "phone": Paper(0.0, 0.0, 78.0, 64.0),
}


class Column(NamedTuple):
    """One node, several folded ones, or none for the Pods that have no node."""

    nodes: tuple[str, ...]
    x: float
    width: float

    @property
    def padding(self) -> float:
        """The distance between the column's edge and its Pods."""
        return GAP if self.width >= NARROW_COLUMN else 2.0

    def count_slots(self, style: Style) -> int:
        """Return how many Pods fit side by side."""
        return int((self.width - 2 * self.padding + style.gap) // (style.min_width + style.gap))


class Room(NamedTuple):
    """The layout of one workload's rows."""

    is_expanded: bool
    """Whether it is a band with a row for each ReplicaSet or Job."""
    head_height: float
    cell_height: float
    note_lines: int
    tag_lines: int
    has_claims: bool
    has_bounds: bool
    has_template: bool = False
    """Whether its Pods can differ from its template, so that its head names that template."""


class Detail(NamedTuple):
    """One candidate for the amount of detail."""

    style: Style
    expands_all: bool = False
    has_chart: bool = False
    has_lanes: bool = False
    has_short_heads: bool = False


class Wishes(NamedTuple):
    """What the caller wants to see."""

    visible: frozenset[str]
    named: frozenset[str] = frozenset()
    """The parts to show even if the run does not involve them."""
    is_walkthrough: bool = False

    def includes(self, part: str, *, if_involved: object) -> bool:
        """Return whether a part that comes and goes with the run is shown."""
        return part in self.visible and (part in self.named or bool(if_involved))


class Arrangement:
    """The layout of a film."""

    def __init__(
        self, survey: Survey, form: Form, wishes: Wishes, only: tuple[str, ...] = ()
    ) -> None:
        """Choose the most detail that fits the form, for some workloads or else for all."""
        self._only = only
        self.survey = survey
        self.form = form
        self.wishes = wishes
        self.paper = PAPERS[form.name]
        self.is_stacked = form.name == "phone"
        """Whether a head stands above its Pods."""
        self.has_labels = wishes.includes("labels", if_involved=survey.measure("labels"))
        self.label_count = min(survey.measure("selector") or 1, MAX_LABELS) * self.has_labels
        self.has_plane = wishes.includes(
            "control_plane", if_involved=survey.measure("control plane")
        )
        self._all_workloads = self._rank_workloads()
        self.head_width, self.columns = self._lay_out_columns()
        tested_labels = (
            label
            for label, workload in survey.list_needs("node label")
            if "labels" in wishes.visible and workload in self._all_workloads
        )
        self.node_labels = list(dict.fromkeys(tested_labels))
        self.has_taints = "labels" in wishes.visible and bool(survey.measure("taints"))
        self.has_conditions = bool(survey.measure("NotReady"))
        self.agent_lines = self._count_agent_lines()
        self.services = self._choose_services()
        self.height = 0.0
        self.pods_height = self.paper.chart
        """The height of the chart of the Pods. It takes some of the room that is left."""
        self._choose_detail()
        if self.detail.has_chart:
            self.pods_height += min(max(form.height - self.height, 0), CHART_GROWTH)
            self.height = self._measure_height()

    # -- columns -----------------------------------------------------------------------------------

    def _lay_out_columns(self) -> tuple[float, tuple[Column, ...]]:
        """Return the width of the heads, and the columns. The first is for Pods without a node."""
        nodes = self.survey.list_names("node")
        paper = self.paper
        crowd = max(
            (self.survey.measure("crowd", *need) for need in self._list_crowds()), default=1
        )
        node_width = min(crowd, 3) * (FULL.max_width - 8) + 3 * GAP
        has_long_words = self.has_plane or bool(self.survey.measure("taints"))
        wanted_width = len(nodes) * max(node_width, WIDE_COLUMN * has_long_words)
        spare_width = self.form.width - paper.waiting - wanted_width - 2 * GAP
        head_width = min(max(spare_width, paper.min_head), paper.max_head)
        left = head_width + GAP if head_width else 0.0
        if not nodes:
            return head_width, (Column((), left, self.form.width - left),)
        columns = [Column((), left, paper.waiting)]
        left += paper.waiting + GAP
        area = self.form.width - left
        single_nodes, folded_nodes = self._fold_nodes(nodes, area)
        gap = GAP if len(nodes) < 10 else 2.0
        folded_width = max(FOLDED_COLUMN, area * 0.4) if folded_nodes else -gap
        pitch = (area - folded_width) / len(single_nodes)
        for position, node in enumerate(single_nodes):
            columns.append(
                Column((node,), round(left + position * pitch, 1), round(pitch - gap, 1))
            )
        if folded_nodes:
            columns.append(Column(folded_nodes, self.form.width - folded_width, folded_width))
        return head_width, tuple(columns)

    def _list_crowds(self) -> list[tuple[str, str]]:
        crowds = self.survey.list_needs("crowd")
        return [(name, node) for name, node in crowds if node and name in self._all_workloads]

    def _fold_nodes(self, nodes: list[str], area: float) -> tuple[list[str], tuple[str, ...]]:
        """Return the nodes with a column of their own, and those that share one."""
        width = area / len(nodes) - 2
        labels = label_columns(tuple(nodes), width)
        if len(nodes) == 1 or (
            width >= MIN_COLUMN - 2 and are_legible(labels) and widest_label(labels) <= width
        ):
            return nodes, ()
        count = max(int((area - max(FOLDED_COLUMN, area * 0.4)) // (FULL.min_width + 3 * GAP)), 1)
        by_interest = sorted(nodes, key=lambda node: not self.survey.measure("notable node", node))
        chosen = set(by_interest[: min(count, len(nodes) - 2) or 1])
        folded = tuple(node for node in nodes if node not in chosen)
        return [node for node in nodes if node in chosen], folded

    def _count_agent_lines(self) -> int:
        """Return on how many lines a node's kubelet and kube-proxy stand, if they fit."""
        if not self.has_plane or len(self.columns) == 1:
            return 0
        width = self.columns[1].width
        if width >= KUBELET_WIDTH + PROXY_WIDTH + 6:
            return 1
        return 2 if width >= PROXY_WIDTH + 2 * GAP and self.form.name != "slide" else 0

    @property
    def header_height(self) -> float:
        """The room for the names of the nodes, and what stands below them."""
        if len(self.columns) == 1:
            return 0.0
        lines = 1 + self.has_conditions + bool(self.node_labels) + self.has_taints
        return lines * LINE + 7 + (STRIP + 2) * self.agent_lines

    # -- detail ------------------------------------------------------------------------------------

    def _rank_workloads(self) -> list[str]:
        """Return the workloads, those that matter most first."""
        names = self._only or self.survey.list_names("workload")
        return sorted(
            names,
            key=lambda name: (-self.survey.measure("attention", name), SYSTEM_NAMESPACE in name),
        )

    def _choose_services(self) -> list[str]:
        survey = self.survey
        services = [key for key in survey.list_names("service") if "kube-system/" not in key]
        eventful = [
            key for key in services if survey.measure("losses", key) or survey.measure("load", key)
        ]
        selective = [key for key in services if survey.measure("selective", key)]
        is_involved = eventful or selective if self.form.name == "slide" else services
        if not self.wishes.includes("traffic", if_involved=is_involved):
            return []
        return sorted(services, key=lambda key: key not in eventful)[:MAX_SERVICES]

    def _choose_detail(self) -> None:
        names = self._all_workloads
        own_names = [
            name
            for name in names
            if SYSTEM_NAMESPACE not in name or self.survey.measure("attention", name)
        ]
        names = list(self._only) or own_names or names
        for detail in self._list_details(len(names)):
            if self._try_detail(detail, names):
                return
        # The last candidate is the densest one.
        for count in reversed(range(1, min(len(names), 20))):
            if self._try_detail(detail, names[:count]):
                return

    def _list_details(self, workload_count: int) -> Iterator[Detail]:
        has_subject = bool(self.survey.list_needs("version"))
        may_chart = has_subject and self.wishes.includes(
            "timeline", if_involved=workload_count <= 3
        )
        charts = [(True, True), (True, False)] if may_chart else []
        if not may_chart or "timeline" not in self.wishes.named:
            charts.append((False, False))
        expansions = [True] if "replicasets" in self.wishes.named else [True, False]
        groups: list[tuple[Style, ...]] = [(FULL,), (COMPACT,), (ICON, DOT)]
        if {"timeline", "traffic"} <= self.wishes.named:
            groups = [(FULL, COMPACT, ICON), (DOT,)]  # the curves matter more than the Pods' names
        for styles, (has_chart, has_lanes) in product(groups, charts):
            for style, expands_all in product(styles, expansions):
                yield Detail(style, expands_all, has_chart, has_lanes)
        for style in (COMPACT, ICON, DOT):
            yield Detail(style, has_chart=charts[-1][0], has_short_heads=True)

    def _try_detail(self, detail: Detail, names: list[str]) -> bool:
        """Use a candidate for these workloads, fold the others, and return whether that fits."""
        self.detail = detail
        self.rooms = {name: self._measure_room(name) for name in names}
        self.has_folded_row = len(names) < len(self._all_workloads)
        self.problem_count = self._count_problems()
        self.height = self._measure_height()
        fits_cells = all(room.cell_height <= MAX_CELL_HEIGHT for room in self.rooms.values())
        is_wide_enough = all(column.count_slots(detail.style) for column in self.columns)
        max_height = MAX_PHONE_HEIGHT if self.is_stacked else self.form.height
        if detail.style is DOT:
            fits_cells = True
        return is_wide_enough and fits_cells and self.height <= max_height

    def _measure_room(self, name: str) -> Room:
        survey = self.survey
        detail = self.detail
        visible = self.wishes.visible
        has_rolled = survey.measure("rows", name) > 1
        is_scaled = survey.measure("scaled", name) and "replicasets" not in self.wishes.named
        is_expanded = (
            kind_of_owner(name) in PARENTS
            and "replicasets" in visible
            and not detail.has_short_heads
            and (has_rolled or (detail.expands_all and not is_scaled))
        )
        has_template = kind_of_owner(name) not in PARENTS and self._count_versions(name) > 1
        has_news = (
            has_template
            or ("autoscaler" in visible and bool(survey.measure("usage", name)))
            or (bool(survey.measure("mishaps", name)) and not has_rolled)
        )
        tag_lines = self.label_count + has_news if detail.style is FULL else 0
        has_claims = "disks" in visible and bool(survey.measure("claims", name))
        has_notes = any(need[0] == name for need in survey.list_needs("note"))
        note_lines = 0
        if "reasons" in visible and not is_expanded and not detail.has_short_heads:
            # With the control plane in view, a head may have to say that its controller is stopped.
            max_lines = 1 if self.is_stacked else 2
            note_lines = max_lines if has_notes else int(self.has_plane)
        room = Room(
            is_expanded,
            self._measure_head(name, note_lines + has_template),
            0.0,
            note_lines,
            tag_lines,
            has_claims,
            has_bounds=self.wishes.includes("bounds", if_involved=has_rolled),
            has_template=has_template,
        )
        return room._replace(cell_height=self._measure_cells(name, room))

    def _count_versions(self, name: str) -> int:
        count = sum(need[0] == name for need in self.survey.list_needs("version"))
        return 1 if name == NO_OWNER else count

    def _measure_head(self, name: str, further_lines: int) -> float:
        if self.detail.has_short_heads:
            return IDLE_ROW
        lines = 1 if self.is_stacked else 2
        lines += self.has_labels and name != NO_OWNER
        lines += kind_of_owner(name) == "DaemonSet"
        return (lines + further_lines) * LINE + 8

    def _measure_cells(self, name: str, room: Room) -> float:
        style = self.detail.style
        topic = "row crowd" if room.is_expanded else "crowd"
        lines = 1
        for column in self.columns[1:] or self.columns:
            count = sum(self.survey.measure(topic, name, node) for node in column.nodes or ("",))
            if room.has_claims and style is not FULL:
                count *= 2  # a claim takes a slot of its own
            lines = max(lines, ceil(count / max(column.count_slots(style), 1)))
        height = lines * (measure_slot(style, room) + style.gap) - style.gap
        if style is DOT:
            height = min(height, 2 * LINE if self.detail.has_short_heads else MAX_CELL_HEIGHT / 2)
        padding = 2.0 if self.detail.has_short_heads else PADDING
        return max(height, COMPACT.height) + 2 * padding

    def measure_row(self, room: Room) -> float:
        """Return the height of a row, without a problem."""
        if self.is_stacked:
            return room.head_height + room.cell_height
        return max(room.head_height, room.cell_height)

    def measure_band(self, *, has_blocks: bool) -> float:
        """Return the height of a band. On a phone, its blocks stand below its title."""
        if self.is_stacked:
            return LINE + 8 + 2 * LINE * has_blocks
        return BAND

    def measure_bands(self, name: str) -> float:
        """Return the room that a workload needs above its rows."""
        height = 0.0
        if self.survey.measure("scaled", name) and "autoscaler" in self.wishes.visible:
            height += self.measure_band(has_blocks=True) + ARROW
        if self.rooms[name].is_expanded:
            height += self.measure_band(has_blocks=True) + GAP
        return height

    @property
    def leading_workload(self) -> str | None:
        """The only workload, whose bands then stand above the names of the nodes."""
        names = [name for name in self.rooms if name != NO_OWNER]
        return names[0] if len(names) == 1 else None

    def _count_problems(self) -> int:
        if "reasons" not in self.wishes.visible:
            return 0
        count = sum(bool(self.survey.measure("problem", name)) for name in self.rooms)
        return min(count, 1 if self.form.name == "slide" else MAX_PROBLEMS)

    @property
    def problem_lines(self) -> int:
        """The most lines that one problem takes."""
        width = max((self.survey.measure("problem", name) for name in self.rooms), default=0)
        limit = 4 if self.is_stacked else 2
        return min(ceil(1.1 * width / (self.form.width - 2 * INDENT - 16)), limit)

    @property
    def lanes(self) -> list[str]:
        """The curves above the chart of the Pods."""
        if not self.detail.has_lanes:
            return []
        visible = self.wishes.visible
        has_load = "traffic" in visible and self.survey.list_needs("load")
        has_usage = "autoscaler" in visible and self.survey.measure("usage", self.subject)
        lanes = [name for name, is_shown in (("load", has_load), ("usage", has_usage)) if is_shown]
        return lanes[:1] if self.form.name == "slide" else lanes

    @property
    def subject(self) -> str:
        """The workload of the chart."""
        names = [name for name in self.rooms if name != NO_OWNER] or [NO_OWNER]
        return max(names, key=lambda name: self.survey.measure("scaled", name))

    @property
    def chart_height(self) -> float:
        """The room for the chart, with its heading and its axis."""
        if not self.detail.has_chart:
            return 0.0
        lanes = len(self.lanes) * (LANE + GAP)
        return 2 * GAP + LINE + lanes + self.pods_height + AXIS_HEIGHT

    def _measure_height(self) -> float:
        height = PLANE * self.has_plane + self.header_height + GAP
        for name, room in self.rooms.items():
            rows = self.survey.measure("rows", name) if room.is_expanded else 1
            busy_rows = max(self.survey.measure("busy rows", name), 1) if room.is_expanded else 1
            height += self.measure_bands(name) + busy_rows * (self.measure_row(room) + GAP)
            height += min(max(rows - busy_rows, 0), MAX_IDLE_ROWS) * (IDLE_ROW + GAP)
        if not self.rooms:
            height += BAND
        height += self.has_folded_row * (self.measure_row(FOLDED_ROOM) + GAP)
        height += self.problem_count * (self.problem_lines * LINE + GAP)
        height += len(self.services) * self.service_height
        return height + self.chart_height + 2

    @property
    def service_height(self) -> float:
        """The room for one Service."""
        has_second_line = self.is_stacked
        return STRIP + GAP + LINE * has_second_line


FOLDED_ROOM = Room(
    is_expanded=False,
    head_height=IDLE_ROW,
    cell_height=IDLE_ROW + 1,
    note_lines=0,
    tag_lines=0,
    has_claims=False,
    has_bounds=False,
)
"""The layout of the row that stands for all folded workloads."""


def measure_slot(style: Style, room: Room) -> float:
    """Return the height of a Pod, with its tag and its claim if it has room for them."""
    if style is not FULL:
        return style.height
    return style.height + (LINE - 2) * room.tag_lines + (CLAIM_GAP + CLAIM) * room.has_claims


def label_columns(nodes: tuple[str, ...], column_width: float) -> dict[str, str]:
    """Return the labels of nodes. Their numbers say more than names that are mostly cut off."""
    room = (column_width - (3 * GAP if column_width >= NARROW_COLUMN else 1)) / BOLD
    labels = label_nodes(nodes, room)
    return labels if are_legible(labels) else label_nodes(nodes, min(room, NUMBER_ROOM))


def are_legible(labels: dict[str, str]) -> bool:
    """Return whether enough is left of each name."""
    return all("…" not in label or len(label) > 5 for label in labels.values())


def widest_label(labels: dict[str, str]) -> float:
    """Return the width of the widest of these labels in bold."""
    return max(widest(label, weight=600) for label in labels.values())

"""Draw one moment of a cluster: the control plane, the owners and nodes, and the Services."""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.views.cluster.decisions.reason import count_pods
from k8sedu.kube.views.cluster.picture import description, rows
from k8sedu.kube.views.cluster.picture.arrangement import (
    ARROW,
    BAND,
    DOT,
    FOLDED_ROOM,
    GAP,
    IDLE_ROW,
    INDENT,
    LINE,
    MAX_IDLE_ROWS,
    PADDING,
    PLANE,
    Arrangement,
    Column,
    Room,
)
from k8sedu.kube.views.cluster.picture.board import Board, Claim, Pod, Row, Workload
from k8sedu.kube.views.cluster.picture.chips import Cell, DescribePod, draw_cell
from k8sedu.kube.views.cluster.picture.columns import draw_columns
from k8sedu.kube.views.cluster.picture.control_plane import draw_control_plane, find_part
from k8sedu.kube.views.cluster.picture.heads import Band, Block
from k8sedu.kube.views.cluster.picture.services import draw_traffic, leaves_pods_out, read_traffic
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.shapes import Icon, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen

SKIPPED_BY_TAINT = (Words("none: the taint", "没有：污点"), Words("is not tolerated", "未被容忍"))
SKIPPED_BY_RULE = (Words("none: the node", "没有：节点"), Words("does not match", "不满足条件"))


class Action(NamedTuple):
    """Who acts in a moment."""

    actor: str = ""
    owner: str = ""
    """The owner whose controller carries out a decision."""
    parts: frozenset[str] = frozenset()
    client: str = "kubectl"

    @classmethod
    def of(cls, actors: list[str], frame: Frozen, *, owner: str, client: str) -> Action:
        """Return the action of these components."""
        parts = frozenset(find_part(actor, frame) for actor in actors)
        return cls(actors[0] if actors else "", owner, parts, client)


def _choose_assumptions(board: Board, layout: Arrangement) -> set[str]:
    """Return the workloads whose assumption has room, which problems get first."""
    shown = [workload for workload in board.workloads if workload.name in layout.rooms]
    healthy = [workload for workload in shown if workload.merged.problem is None]
    free_lines = max(0, layout.problem_count - (len(shown) - len(healthy)))
    names = [workload.name for workload in healthy if workload.assumption]
    return set(names[:free_lines])


def _choose_marked_service(frame: Frozen, layout: Arrangement) -> str:
    """Return the Service whose endpoints get a mark, because other ready Pods are left out. Among
    several Services, one mark would not say which is meant, so their selectors have to do.
    """
    keys = [key for key in layout.services if key in frame.services]
    if len(keys) != 1 or "reasons" not in layout.wishes.visible:
        return ""
    return keys[0] if frame.services[keys[0]].endpoints and leaves_pods_out(frame, keys[0]) else ""


class Drawing:
    """The shapes and the description of one board, from top to bottom."""

    def __init__(
        self, board: Board, layout: Arrangement, action: Action, describe_pod: DescribePod
    ) -> None:
        """Draw everything but the chart."""
        self.shapes: list[Shape] = []
        self.description: list[StateRow] = []
        self._board = board
        self._layout = layout
        self._action = action
        self._describe_pod = describe_pod
        self._width = layout.form.width
        self._y = 1.0
        self._column_by_node = {node: column for column in layout.columns for node in column.nodes}
        self._problems_left = layout.problem_count
        self._has_waiting = False
        self._assuming = _choose_assumptions(board, layout)
        self._marked_service = _choose_marked_service(board.frame, layout)
        frame = board.frame
        if layout.has_plane:
            self.shapes += draw_control_plane(frame, self._width, action.actor, action.client)
            self.description += description.describe_control_plane(frame)
            self._y += PLANE
        self._draw_grid()
        self._draw_services()

    def _draw_grid(self) -> None:
        layout = self._layout
        shown = [workload for workload in self._board.workloads if workload.name in layout.rooms]
        leading = layout.leading_workload
        link_top = self._y
        if leading is not None:
            top = self._y
            for workload in shown:
                if workload.name == leading:
                    link_top = self._draw_bands(workload)
            self._y = top + layout.measure_bands(leading)
        top = self._y
        self._y += layout.header_height
        for workload in shown:
            is_leading = workload.name == leading
            self._draw_workload(workload, link_top if is_leading else self._draw_bands(workload))
            self._draw_assumption(workload)
        if len(shown) < len(self._board.workloads):
            self._draw_folded_row()
        self._y = max(self._y, top + layout.header_height + (0 if shown else BAND))
        frame = self._board.frame
        self.shapes += draw_columns(
            frame, layout, top, self._y, self._action.parts, has_waiting=self._has_waiting
        )
        self.description += description.describe_nodes(frame, layout)

    # -- bands -------------------------------------------------------------------------------------

    def _draw_bands(self, workload: Workload) -> float:
        """Draw what stands above a workload's rows, and return its lower edge."""
        layout = self._layout
        room = layout.rooms[workload.name]
        if layout.survey.measure("scaled", workload.name) and "autoscaler" in layout.wishes.visible:
            if workload.autoscaler is not None:
                self._draw_band("scaler", workload.autoscaler, has_bounds=False)
                self.shapes.append(rows.draw_effect(workload.autoscaler, self._y, self._width))
                self._y += ARROW
            elif workload.name == layout.leading_workload:
                self._y += layout.measure_band(has_blocks=True) + ARROW
        if room.is_expanded and workload.band is not None:
            self._draw_band("owner", workload.band, has_bounds=room.has_bounds)
            self._y += GAP
        return self._y - GAP

    def _draw_band(self, prefix: str, band: Band, *, has_bounds: bool) -> None:
        layout = self._layout
        blocks: tuple[Block, ...] = (band.note,) if band.note else ()
        if has_bounds and band.bounds:
            blocks = band.bounds
        if band.stance == "acts" and band.name != self._action.owner:
            # It has acted. A Deployment waits for the effect, and an autoscaler for its next turn.
            band = band._replace(stance="waits" if prefix == "owner" else "rests")
        box = Box(1, self._y, self._width - 2, layout.measure_band(has_blocks=True))
        title_width = min(layout.head_width, 210.0)
        self.shapes.append(rows.draw_band(prefix, band, blocks, box, title_width))
        part = "owners" if prefix == "owner" else "autoscaler"
        self.description.append(description.describe_band(band, blocks, part))
        self._y += box.h

    # -- rows --------------------------------------------------------------------------------------

    def _draw_workload(self, workload: Workload, link_top: float) -> None:
        room = self._layout.rooms[workload.name]
        if not room.is_expanded:
            self._draw_row(workload.merged, room, indent=0)
            return
        for row in _fold_idle_rows(workload):
            head_height = IDLE_ROW if row.is_idle else room.head_height
            self.shapes.append(
                rows.draw_link(row.name, link_top, self._y + min(head_height, BAND) / 2)
            )
            self._draw_row(row, room, indent=INDENT)

    def _mark_endpoints(self, row: Row) -> Row:
        if not (key := self._marked_service):
            return row
        endpoints = set(self._board.frame.services[key].endpoints)
        pods = (
            pod._replace(service=key) if pod.key in endpoints and pod.state == "Ready" else pod
            for pod in row.pods
        )
        return row._replace(pods=tuple(pods))

    def _draw_row(self, row: Row, room: Room, *, indent: float) -> None:
        layout = self._layout
        row = self._mark_endpoints(row)
        height = IDLE_ROW if row.is_idle else layout.measure_row(room)
        box = Box(indent + 1, self._y, self._width - indent - 2, height)
        has_short_head = row.is_idle or room.head_height <= IDLE_ROW
        head_box = box._replace(w=layout.head_width - indent)
        if layout.is_stacked or row.is_idle:
            head_box = box._replace(h=min(room.head_height, height))
        head = rows.Head(
            row.name,
            _shorten_title(row) if has_short_head and not row.is_idle else row.title,
            row.counts,
            row.color,
            () if has_short_head else tuple(self._list_head_lines(row, room, head_box.w)),
            is_acting=self._is_acting(row, room),
            is_idle=row.is_idle,
        )
        self.shapes.append(rows.draw_frame(row.name, box, row.color, is_idle=row.is_idle))
        self.shapes.append(
            rows.draw_head(head, head_box, is_one_line=has_short_head or layout.is_stacked)
        )
        if not row.is_idle:
            self._draw_cells(row, room, box.y + head_box.h * layout.is_stacked, box.y + height)
        self._y += height + GAP
        if row.problem is not None:
            self._draw_remark(row.name, row.problem.text, box)
        self.description += description.describe_row(row, room, layout)

    def _draw_assumption(self, workload: Workload) -> None:
        if workload.assumption is None:
            return
        if workload.name in self._assuming:
            box = Box(1, self._y, self._width - 2, LINE)
            self._draw_remark(workload.name, workload.assumption, box, is_assumption=True)
        self.description.append(
            description.describe_assumption(workload.merged, workload.assumption)
        )

    def _draw_remark(
        self, name: str, text: Words, box: Box, *, is_assumption: bool = False
    ) -> None:
        if not self._problems_left:
            return
        self._problems_left -= 1
        lines = len(rows.wrap_lines(text, box.w - 30, self._layout.problem_lines))
        y = self._y - 1
        self.shapes.append(
            rows.draw_problem(name, text, box.x, y, box.w, lines, is_assumption=is_assumption)
        )
        self._y += lines * LINE + GAP

    def _is_acting(self, row: Row, room: Room) -> bool:
        owner = self._action.owner
        if not owner or room.is_expanded:
            return bool(owner) and owner == row.name
        return self._board.find_workload(owner) == row.name

    def _list_head_lines(self, row: Row, room: Room, width: float) -> Iterator[tuple[str, Words]]:
        if row.rule is not None:
            yield "rule", row.rule
        if row.template is not None and room.has_template:
            yield "template", row.template
        if row.selector is not None and self._layout.has_labels:
            yield "selector", row.selector
        if row.note is not None:
            lines = rows.wrap_lines(row.note, width - 2 * rows.MARGIN, room.note_lines)
            yield from ((f"note/{number}", line) for number, line in enumerate(lines))

    def _draw_cells(self, row: Row, room: Room, top: float, bottom: float) -> None:
        layout = self._layout
        waiting = layout.columns[0]
        pods: defaultdict[Column, list[Pod]] = defaultdict(list)
        claims: defaultdict[Column, list[Claim]] = defaultdict(list)
        for pod in row.pods:
            pods[self._column_by_node.get(pod.node, waiting)].append(pod)
        for claim in row.claims if room.has_claims else ():
            claims[self._column_by_node.get(claim.node, waiting)].append(claim)
        self._has_waiting |= bool(pods[waiting] or claims[waiting])
        padding = 2.0 if room.head_height <= IDLE_ROW else PADDING
        style = DOT if room is FOLDED_ROOM else layout.detail.style
        for position, column in enumerate(layout.columns):
            # On a phone, the first column begins at the edge of the paper, left of an indented row.
            left = max(column.x + column.padding, INDENT + 3 if room.is_expanded else 0)
            right = min(column.x + column.width - column.padding, self._width - 3)
            area = Box(left, top + padding, right - left, bottom - top - 2 * padding)
            cell = Cell(
                f"{rows.identify_owner(row.name)}/{position}", area, pods[column], claims[column]
            )
            if cell.pods or cell.claims:
                self.shapes += draw_cell(cell, style, room, self._describe_pod)
            elif len(column.nodes) == 1 and column.nodes[0] in self._board.frame.nodes:
                self.shapes += _draw_skipped_node(cell, row.skipped.get(column.nodes[0]))

    def _draw_folded_row(self) -> None:
        workloads = [w for w in self._board.workloads if w.name not in self._layout.rooms]
        pods = tuple(pod for workload in workloads for pod in workload.merged.pods)
        title = say("{n} more", "另外 {n} 个", n=len(workloads))
        self._draw_row(
            Row(rows.FOLDED, title, (count_pods(len(pods)),), "grey", pods), FOLDED_ROOM, indent=0
        )

    def _draw_services(self) -> None:
        layout = self._layout
        services = self._board.frame.services
        for key in filter(services.__contains__, layout.services):
            traffic = read_traffic(
                self._board.frame,
                key,
                shows_labels=layout.has_labels,
                shows_reasons="reasons" in layout.wishes.visible,
            )._replace(has_mark=key == self._marked_service)
            box = Box(1, self._y + GAP, self._width - 2, layout.service_height - GAP)
            self.shapes.append(draw_traffic(traffic, box))
            self.description.append(description.describe_traffic(traffic))
            self._y += layout.service_height


def _shorten_title(row: Row) -> Words:
    """In a long list of workloads, only those that are not Deployments name their kind."""
    return Words(*(text.removeprefix("Deployment ") for text in row.title))


def _fold_idle_rows(workload: Workload) -> list[Row]:
    """Return a workload's rows, with one row for the oldest idle ones if there are many."""
    idle_rows = [row for row in workload.rows if row.is_idle]
    if len(idle_rows) <= MAX_IDLE_ROWS:
        return list(workload.rows)
    oldest = idle_rows[: len(idle_rows) - MAX_IDLE_ROWS + 1]
    kind = oldest[0].name.partition("/")[0]
    title = say("{n} older {kind}s", "{n} 个更旧的 {kind}", n=len(oldest), kind=kind)
    summary = oldest[0]._replace(title=title, counts=(Words("no Pods", "没有 Pod"),))
    return [summary, *(row for row in workload.rows if row not in oldest)]


def _draw_skipped_node(cell: Cell, cause: Frozen | None) -> Iterator[Shape]:
    """Say why a DaemonSet has no Pod on a node."""
    if cause is None:
        return
    area = cell.box
    lines: tuple[Words, ...] = SKIPPED_BY_TAINT if cause.is_taint else SKIPPED_BY_RULE
    if area.h < 2 * LINE - 4 or max(map(widest, lines)) > area.w - 2:
        lines = (Words("taint", "污点") if cause.is_taint else Words("no match", "不满足"),)
    if max(map(widest, lines)) > area.w - 2:
        yield Icon(
            f"skip/{cell.id}",
            area.middle,
            area.level,
            "minus",
            size=12,
            fill="muted",
            label=cause.rule,
            layer=2,
        )
        return
    for number, line in enumerate(lines):
        y = area.level + (number - (len(lines) - 1) / 2) * (LINE - 2)
        yield muted_text(f"skip/{cell.id}/{number}", area.x + 2, y, line, label=cause.rule, layer=2)

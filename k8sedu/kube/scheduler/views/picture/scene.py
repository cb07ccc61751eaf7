"""Draw the boards of one animation, with each node in the same place from step to step."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, lru_cache, partial
from typing import NamedTuple

from k8sedu.kube.scheduler.views.picture import footer, header, layout, queues
from k8sedu.kube.scheduler.views.picture.cards import CARD_RADIUS, Style, draw_node
from k8sedu.kube.scheduler.views.picture.description import describe_board
from k8sedu.kube.scheduler.views.picture.folding import NodeGroup, count_hidden, fold_nodes
from k8sedu.kube.scheduler.views.picture.layout import GAP, MARGIN, Area, Grid, Slots
from k8sedu.kube.scheduler.views.picture.names import Names
from k8sedu.kube.scheduler.views.picture.texts import LINE
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.labels import Labels, label_name, label_names
from k8sedu.stage.layout.sentence_room import fit_caption, fit_headline
from k8sedu.stage.layout.text_styles import bold_right, bold_text, muted_text
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.workload.views.decision.board import Board, Demand, Row, Task, ZoneCount
from k8sedu.workload.views.decision.film import DrawBoard

BANNER_LINES = {"page": 4, "slide": 2, "phone": 5}
UNIFORM_BANNER_LINES = {"page": 2, "slide": 2, "phone": 3}
MAX_PHONE_HEIGHT = 760.0
MIN_COUNT_LABEL_WIDTH = 36.0
"""With less room than this, a zone shows its count without saying which Pods are counted."""
ZONE_RADIUS = 9
CHOSEN_OUTLINE_WIDTH = 2.5


class Plan(NamedTuple):
    """The layout of an animation in one form. Without `cards`, each node is a line."""

    form: Form
    banner_lines: int
    footer_lines: dict[str, int]
    area: Area
    has_zones: bool
    """Whether zones are areas. Otherwise, each node has its zone as a note."""
    cards: Grid | None
    slots: Slots
    labels: Labels
    """Shortened names for chips and texts."""
    titles: Labels
    """The names of the nodes, shortened to fit their headings."""


class Picture:
    """Draws these boards. A lab (`is_live`) has a fixed height, so its buttons do not move.

    Sketches, whose Pods are `pods`, are completed when they are drawn, or if the layout needs them.
    With `is_uniform`, the layout suits boards that do not exist yet, as a running lab needs.
    """

    def __init__(
        self,
        boards: Sequence[Board],
        *,
        is_live: bool = False,
        is_uniform: bool = False,
        pods: Sequence[Task] = (),
    ) -> None:
        self._boards = boards
        self._is_live = is_live
        self._is_uniform = is_uniform
        self._plans: dict[str, Plan] = {}
        self._rows = _list_distinct_rows(boards)
        self._names = Names(boards, self._rows, pods)
        if len(self._names.nodes) <= layout.MAX_CARDS:
            # Unlike a line, a card grows with its Pods and its verdict.
            self._rows = _list_distinct_rows(map(Board.add_contents, boards))

    @cached_property
    def _queues(self) -> dict[Words, str]:
        return queues.list_queues([board.complete() for board in self._boards])

    def choose_drawing(self, visible: frozenset[str]) -> DrawBoard:
        """Return the drawing for a walkthrough. Without the nodes, the queue gets their room."""
        return partial(self.draw, has_nodes="nodes" in visible)

    def draw(
        self,
        board: Board,
        form: Form = PAGE,
        *,
        title: str | Words = "",
        caption: str | Words = "",
        labels: Labels | None = None,  # noqa: ARG002 (as in every `DrawBoard`)
        has_nodes: bool = True,
    ) -> Scene:
        """Return one of the boards as a scene."""
        if form.name not in self._plans:
            self._plans[form.name] = self._plan_layout(form)
        plan = self._plans[form.name]
        board = board.complete()
        groups = _group_nodes(board, plan)
        demands = board.demands[: plan.banner_lines] + _select_essential_demands(board.demands)
        sized_form = plan.form
        if has_nodes:
            body = _draw_cluster(board, groups, plan)
        else:
            sized_form = form
            body = queues.draw_queues(board.queue, self._queues, plan.area, form, plan.labels)
        shapes = (*_draw_header(board, plan._replace(form=sized_form), has_queue=has_nodes), *body)
        if title:
            title = fit_headline(as_bilingual(title), self._names.all)
        if caption:
            caption = fit_caption(as_bilingual(caption), self._names.all, form)
        return sized_form.scene(
            shapes,
            title=title,
            caption=caption,
            stages=() if board.stage is None else board.terms.stages,
            stage=board.stage or 0,
            description=describe_board(board, groups, list(dict.fromkeys(demands))),
        )

    def _plan_layout(self, form: Form) -> Plan:
        """Reserve the room that any board needs above and below the nodes, and place the nodes."""
        boards = self._boards
        labels = self._names.labels
        demands = {_select_essential_demands(board.demands) for board in boards}
        needed_lines = max(header.count_banner_lines(group, form, labels) for group in demands)
        banner_lines = min(max(needed_lines, 1), BANNER_LINES[form.name])
        if self._is_uniform:
            banner_lines = UNIFORM_BANNER_LINES[form.name]
        top = header.banner_top(form) + header.banner_height(banner_lines) + GAP
        footer_lines = footer.count_lines(
            (note for board in boards for note in board.footnotes), form
        )
        footer_height = MARGIN + footer.measure_height(footer_lines)
        if any(board.hidden.machines for board in boards):
            footer_height += LINE
        if form.name == "page" and any(board.rules for board in boards):
            footer_height += header.STRIP
        height = MAX_PHONE_HEIGHT if form.name == "phone" and not self._is_uniform else form.height
        area = Area(MARGIN, top, form.width - 2 * MARGIN, height - top - footer_height)
        grid = self._plan_grid(form, area)
        is_fixed = form.name == "slide" or (form.name == "page" and self._is_live)
        if self._rows and not is_fixed and not self._is_uniform:
            height = min(height, grid.bottom + footer_height)
        titles = label_names(self._names.nodes, grid.slots.name.w - layout.PADDING, weight=600)
        return Plan(
            form._replace(height=height),
            banner_lines,
            footer_lines,
            area,
            has_zones=any(grid.zones),
            cards=grid if grid.slots.is_card else None,
            slots=grid.slots,
            labels=labels,
            titles=titles,
        )

    def _plan_grid(self, form: Form, area: Area) -> Grid:
        """Lay out the nodes. Zones are drawn as areas if there are few, no node changes its zone,
        and each node in focus still gets a line.
        """
        node_zone_pairs = {(row.name, row.zone) for row in self._rows if row.zone}
        zone_count = len({zone for _, zone in node_zone_pairs})
        has_fixed_zones = len(dict(node_zone_pairs)) == len(node_zone_pairs)
        if zone_count <= layout.MAX_ZONES and has_fixed_zones:
            grid = _place_rows(
                self._rows, form, area, self._names.labels, is_uniform=self._is_uniform
            )
            focus_count = max(len(_list_nodes_in_focus(board)) for board in self._boards)
            lines = min(zone_count + focus_count, len(node_zone_pairs))
            if grid.slots.is_card or lines <= _count_lines(area, grid.slots, zone_count):
                return grid
        rows = [row for board in self._boards for row in _move_zones_to_notes(board.add_contents())]
        return _place_rows(rows, form, area, self._names.labels, is_uniform=self._is_uniform)


def _list_distinct_rows(boards: Iterable[Board]) -> list[Row]:
    """Boards share the rows that do not change, so each of these is measured only once."""
    return list({id(row): row for board in boards for row in board.rows}.values())


def _place_rows(
    rows: Sequence[Row], form: Form, area: Area, labels: Labels, *, is_uniform: bool
) -> Grid:
    """Return cards if they have room, or else a line for each node, before any folding."""
    zones = _list_zones(rows)
    if cards := layout.plan_cards(zones, rows, area, labels, is_uniform=is_uniform):
        return cards
    line = layout.plan_line(rows, form, labels, has_zones=any(zones))
    return layout.place_nodes(zones, area, line)


def _count_lines(area: Area, line: Slots, zone_count: int) -> int:
    return int((area.h - layout.ZONE_HEADING * zone_count) // line.h)


def _list_nodes_in_focus(board: Board) -> set[str]:
    return {board.chosen, *board.subjects} - {""}


def _move_zones_to_notes(board: Board) -> Iterator[Row]:
    """Yield the nodes with their zones as notes, each with what a rule counts there."""
    notes = {
        zone: say("{x} ({n})", "{x}（{n}）", x=zone, n=number)
        for zone, _, number in board.zone_counts
    }
    for row in board.rows:
        if row.zone:
            yield row._replace(
                zone="", notes=(*row.notes, notes.get(row.zone, as_bilingual(row.zone)))
            )
        else:
            yield row


def _group_nodes(board: Board, plan: Plan) -> list[NodeGroup]:
    rows = board.rows if plan.has_zones else tuple(_move_zones_to_notes(board))
    if plan.cards:
        return [NodeGroup((row.name,), row) for row in rows]
    zone_count = len({row.zone for row in rows if row.zone})
    return fold_nodes(
        rows, _list_nodes_in_focus(board), _count_lines(plan.area, plan.slots, zone_count)
    )


def _select_essential_demands(demands: tuple[Demand, ...]) -> tuple[Demand, ...]:
    """Return the demands that are worth a line: the first, and those with more than a request."""
    return *demands[:1], *(demand for demand in demands[1:] if len(demand.clauses) > 1)


def _list_zones(rows: Iterable[Row]) -> dict[str, list[str]]:
    """Return zone → its nodes. Nodes that never have a zone are listed under the empty name."""
    zone_of: dict[str, str] = {}
    for row in rows:
        zone_of[row.name] = row.zone or zone_of.get(row.name, "")
    zones: dict[str, list[str]] = {zone: [] for zone in sorted(set(zone_of.values()))}
    for name, zone in zone_of.items():
        zones[zone].append(name)
    return zones or {"": []}


def _draw_header(board: Board, plan: Plan, *, has_queue: bool) -> Iterator[Shape]:
    yield from header.draw_strip(board, plan.form, plan.labels, has_queue=has_queue)
    if board.demands:
        tooltip = board.task.about if board.task else ""
        yield header.draw_banner(board.demands, plan.form, plan.labels, plan.banner_lines, tooltip)
    arrivals = (pod.name for row in board.rows for pod in row.tasks if pod.state == "acting")
    if board.demands and board.task and board.task.name not in arrivals:
        yield header.draw_departure(board.task.name, plan.form)
    if board.rules and plan.form.name == "page":
        yield from header.draw_rules(board.rules, plan.form)


def _draw_cluster(board: Board, groups: Sequence[NodeGroup], plan: Plan) -> Iterator[Shape]:
    grid = plan.cards
    if grid is None:
        grid = layout.place_nodes(_list_zones(group.row for group in groups), plan.area, plan.slots)
    counts = {count.zone: count for count in board.zone_counts}
    for title, area in grid.zones.items():
        if title:
            yield _draw_zone(title, counts.get(title), area)
    style = Style(grid.slots, board.resources, plan.labels, plan.titles)
    for names, row in groups:
        lacks_resources = row.verdict and row.verdict.sign == "cross" and row.verdict.asks
        request = board.task.request if board.task and lacks_resources else ()
        yield from draw_node(row, names, grid.corners[row.name], style, request)
    if corner := grid.corners.get(board.chosen):
        box = Area(*corner, grid.slots.w, grid.slots.h)
        yield Rect("chosen", *box, r=CARD_RADIUS, stroke="orange", width=CHOSEN_OUTLINE_WIDTH)
    y = grid.bottom
    if board.hidden.machines:
        yield muted_text(
            "rest", MARGIN, y + LINE / 2 + 2, join_with_commas(count_hidden(board.hidden))
        )
        y += LINE
    yield from footer.draw_footnotes(board.footnotes, plan.footer_lines, y, plan.form, plan.labels)


@lru_cache(maxsize=256)
def _draw_zone(title: str, count: ZoneCount | None, area: Area) -> Group:
    shape_id = f"zone/{title}"
    y = layout.ZONE_HEADING / 2 + 1
    inset = layout.PADDING
    room = (area.w - 3 * inset) / BOLD
    number = count.number if count else ""
    text = join_with_commas((count.pods, number), as_bilingual(": ")) if count else ""
    name = title
    # If room is short, first reduce the title "zone=a" to "a", and then shorten the count's label.
    if widest(title) + widest(text) > room:
        name = label_name(title.partition("=")[2], room - widest(number))
    if count and widest(name) + widest(text) > room:
        spare_width = room - widest(name) - widest(number) - widest(": ")
        text = join_with_commas((fit(count.pods, spare_width), number), as_bilingual(": "))
        if spare_width < MIN_COUNT_LABEL_WIDTH:
            text = number  # the rule above also says what is counted
    parts: list[Shape] = [
        Rect(f"{shape_id}/box", 0, 0, area.w, area.h, r=ZONE_RADIUS, fill="tint:grey", opacity=0.5),
        bold_text(f"{shape_id}/title", inset, y, name, label=title),
    ]
    if count:
        parts.append(bold_right(f"{shape_id}/count", area.w - inset, y, text, fill="text:blue"))
    return Group(shape_id, area.x, area.y, tuple(parts), layer=-1)

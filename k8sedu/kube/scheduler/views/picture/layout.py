"""The positions of the zones and nodes, and the layout inside a node.

Up to nine nodes are cards. If the picture is not tall enough, their bars lose their numbers, and
then their texts lose lines. If even that fails, or with more nodes, each node is one line.
"""

import math
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.scheduler.views.picture import chips
from k8sedu.kube.scheduler.views.picture.texts import LINE, break_lines, join_clauses
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.board import Row

MAX_CARDS = 9
MAX_ZONES = 4
GAP = 5.0
MARGIN = 2.0
PADDING = 8.0
ZONE_HEADING = 21.0
NAME_HEIGHT = 22.0
THIN_BAR = 5.0
"""The distance from one bar without numbers to the next."""
SIGN_WIDTH = 17.0
COUNT_WIDTH = 74.0
"""The room for "50 nodes" in place of a name."""
BAR_WIDTH = 34.0
NOTES_WIDTH = 160.0
VERDICT_WIDTH = 220.0
PODS_WIDTH = 190.0
"""In a line, notes and names may grow until the Pods have only this room."""
MAX_EXTRA_HEIGHT = 60.0
"""How much taller than its contents a card may be."""
EXTRA_HEIGHT_SHARES = 5
"""A card's extra height is divided into this many shares, which go between its parts."""
VERDICT_PADDING = 3
"""The gap above and below a verdict."""
MAX_COLUMNS = 3
MAX_NOTE_LINES = 3
MAX_VERDICT_LINES = 4

type Zones = Mapping[str, Sequence[str]]
"""The title of a zone → its nodes. Without zones, the only title is empty."""


class Area(NamedTuple):
    """A rectangle."""

    x: float
    y: float
    w: float
    h: float


class Slot(NamedTuple):
    """Room for some lines. `y` is the middle of the first one."""

    x: float
    y: float
    w: float
    lines: int = 1


class Slots(NamedTuple):
    """The size of a node, and the places of its contents."""

    w: float
    h: float
    name: Slot
    notes: Slot
    pods: Slot
    bars: Slot
    verdict: Slot
    has_numbers: bool = False
    is_card: bool = True


class Grid(NamedTuple):
    """The areas of the zones, and the upper left corners of the nodes."""

    zones: Mapping[str, Area]
    corners: Mapping[str, tuple[float, float]]
    slots: Slots

    @property
    def bottom(self) -> float:
        """The lower edge of the lowest zone."""
        return max(zone.y + zone.h for zone in self.zones.values())


class _Contents(NamedTuple):
    """The numbers of lines in a card. Without lines of their own, notes go beside the name."""

    notes: int
    pods: int
    bars: int
    verdict: int
    has_numbers: bool = True

    @property
    def bars_height(self) -> float:
        return self.bars * (LINE if self.has_numbers else THIN_BAR)

    @property
    def height(self) -> float:
        texts = LINE * (self.notes + self.verdict)
        return (
            NAME_HEIGHT + texts + chips.PITCH * self.pods + self.bars_height + 2 * VERDICT_PADDING
        )


def plan_cards(
    zones: Zones, rows: Collection[Row], area: Area, labels: Labels, *, is_uniform: bool = False
) -> Grid | None:
    """Return the grid of cards for all states of the nodes in `rows`; None if it has no room.

    For each arrangement of the zones, shrink the contents of a card until they fit. The arrangement
    that needs the least shrinking wins. With `is_uniform`, the Pods and verdicts have no influence.
    """
    sizes = [len(names) for names in zones.values()]
    if not 0 < sum(sizes) <= MAX_CARDS:
        return None
    plans = []
    has_scores = any(row.score for row in rows)
    inset = GAP if any(zones) else 0
    heading = ZONE_HEADING if any(zones) else 0
    for is_beside, columns in _list_arrangements(sizes, area):
        rows_per_zone = [math.ceil(size / columns) for size in sizes]
        zone_width = _divide_length(area.w, len(zones) if is_beside else 1)
        width = _divide_length(zone_width - 2 * inset, columns)
        headings = (heading + inset) * (1 if is_beside else len(zones))
        height = _divide_length(
            area.h - headings, max(rows_per_zone) if is_beside else sum(rows_per_zone)
        )
        if is_uniform:
            lines = 2 if sum(sizes) > MAX_COLUMNS else 4
            bars = max(len(row.capacity) for row in rows)
            full_contents = _Contents(notes=lines // 2, pods=lines, bars=bars, verdict=lines)
        else:
            full_contents = _measure_contents(rows, width, labels)
        for shrink_steps, contents in enumerate(
            _shrink_contents(full_contents, has_scores=has_scores)
        ):
            if contents.height <= height:
                # On a phone, the cards form one column, so extra height only adds scrolling.
                extra_height = LINE if area.w < area.h else MAX_EXTRA_HEIGHT
                slots = _plan_card(
                    contents, rows, width, min(height, contents.height + extra_height)
                )
                grid = place_nodes(zones, area, slots, columns, is_beside=is_beside)
                plans.append((shrink_steps, grid))
                break
    if not plans:
        return None
    _, least_shrunk_grid = min(plans, key=lambda plan: plan[0])
    return least_shrunk_grid


def _list_arrangements(sizes: Sequence[int], area: Area) -> list[tuple[bool, int]]:
    """Return pairs: whether the zones are side by side, and the columns of cards in a zone."""
    # An upright area, as on a phone, has a single column.
    if area.w < area.h:
        return [(False, 1)]
    columns = 2 if max(sizes) == 4 else min(max(sizes), MAX_COLUMNS)  # four cards form a square
    return [(True, 1), (False, columns)] if len(sizes) > 1 else [(False, columns)]


def _divide_length(length: float, count: int) -> float:
    """Return the length of each of `count` equal parts with gaps between them."""
    return (length - GAP * (count - 1)) // count


def place_nodes(
    zones: Zones, area: Area, slots: Slots, columns: int = 1, *, is_beside: bool = False
) -> Grid:
    """Put nodes of one size into their zones."""
    areas = {}
    corners = {}
    gap = GAP if slots.is_card else 0
    x = area.x
    y = area.y
    width = _divide_length(area.w, len(zones) if is_beside else 1)
    for title, names in zones.items():
        inset = GAP if title else 0
        heading = ZONE_HEADING if title else 0
        for number, name in enumerate(names):
            line, column = divmod(number, columns)
            left = x + inset + column * (slots.w + gap)
            corners[name] = left, y + heading + line * (slots.h + gap)
        # Zones that are side by side are all as tall as the one with the most nodes.
        count = max(map(len, zones.values())) if is_beside else len(names)
        height = heading + math.ceil(count / columns) * (slots.h + gap) - (0 if title else gap)
        areas[title] = Area(x, y, width, height)
        if is_beside:
            x += width + GAP
        else:
            y += height + gap
    return Grid(areas, corners, slots)


def _name_width(rows: Collection[Row], labels: Labels) -> float:
    names = {labels[row.name] for row in rows}
    return math.ceil(max((widest(name, weight=600) for name in names), default=0)) + PADDING


def _measure_contents(rows: Collection[Row], width: float, labels: Labels) -> _Contents:
    """Return the lines that the fullest states of the nodes need."""
    room = width - 2 * PADDING
    notes = {join_clauses(row.notes) for row in rows if row.notes}
    note_lines = 0
    if any(widest(text) > room - _name_width(rows, labels) for text in notes):
        note_lines = max(len(break_lines(text, room, MAX_NOTE_LINES)) for text in notes)
    pod_lines = 1
    for pods in dict.fromkeys(row.tasks for row in rows if row.tasks):
        last = chips.flow_chips(chips.group_pods(pods, labels), room)[-1]
        pod_lines = max(pod_lines, last.line + 1)
    verdict_lines = 1
    unscored = (row.verdict.reasons for row in rows if row.verdict and not row.score)
    for reasons in dict.fromkeys(unscored):
        text = labels.rewrite(join_clauses(reasons))
        lines = break_lines(text, room - SIGN_WIDTH, MAX_VERDICT_LINES)
        verdict_lines = max(verdict_lines, len(lines))
    bars = max(len(row.capacity) for row in rows)
    return _Contents(note_lines, pod_lines, bars, verdict_lines)


def _shrink_contents(contents: _Contents, *, has_scores: bool) -> Iterator[_Contents]:
    """Yield shorter and shorter contents. Pods and verdicts matter more than the bars' numbers."""
    # Below a score, one more line says in words why the node loses.
    yield contents._replace(verdict=max(contents.verdict, 2 if has_scores else 1))
    yield contents
    yield contents._replace(verdict=min(contents.verdict, 3))
    contents = contents._replace(verdict=min(contents.verdict, 2), pods=min(contents.pods, 5))
    yield contents
    contents = contents._replace(has_numbers=False)
    yield contents
    limits = ("pods", 3), ("notes", 2), ("verdict", 1), ("pods", 2), ("notes", 1), ("pods", 1)
    for part, max_lines in limits:
        contents = contents._replace(**{part: min(getattr(contents, part), max_lines)})
        yield contents


def _notes_width(rows: Collection[Row]) -> float:
    distinct_notes = {(), *(row.notes for row in rows)}
    return math.ceil(max(widest(join_clauses(notes)) for notes in distinct_notes))


def _plan_card(contents: _Contents, rows: Collection[Row], width: float, height: float) -> Slots:
    """Lay out a card. Notes move below a name that needs their space, if the height allows it."""
    whole_line = width - PADDING
    beside_notes = width - 2 * PADDING - _notes_width(rows)
    has_notes = any(row.notes for row in rows)
    if (
        has_notes
        and _name_width(rows, NO_LABELS) > beside_notes
        and contents.height + LINE <= height
    ):
        contents = contents._replace(notes=max(contents.notes, 1))
    name_width = beside_notes if has_notes and not contents.notes else whole_line
    return _divide_card(contents, width, height, name_width)


def _divide_card(contents: _Contents, width: float, height: float, name_width: float) -> Slots:
    """Stack the name, notes, Pods, bars and verdict, with the spare height between them."""
    spacing = (height - contents.height) // EXTRA_HEIGHT_SHARES
    room = width - 2 * PADDING
    name = Slot(PADDING, spacing + NAME_HEIGHT / 2 + 1, name_width)
    y = spacing + NAME_HEIGHT
    notes = Slot(PADDING + name_width, name.y, room - name_width)
    if contents.notes:
        notes = Slot(PADDING, y + LINE / 2 - 1, room, contents.notes)
    y += LINE * contents.notes + spacing
    pods = Slot(PADDING, y + chips.PITCH / 2 - 1, room, contents.pods)
    y += chips.PITCH * contents.pods + spacing
    bars = Slot(PADDING, y + contents.bars_height / contents.bars / 2, room)
    y += contents.bars_height + 1.5 * spacing + VERDICT_PADDING
    verdict = Slot(PADDING, y + LINE / 2, room, contents.verdict)
    return Slots(
        w=width,
        h=height,
        name=name,
        notes=notes,
        pods=pods,
        bars=bars,
        verdict=verdict,
        has_numbers=contents.has_numbers,
    )


def plan_line(rows: Collection[Row], form: Form, labels: Labels, *, has_zones: bool) -> Slots:
    """Return the slots of a node that is one line. On a phone, that line wraps.

    From left to right, it has the name, the bars, the Pods, the notes and the verdict. The Pods get
    the width that the others leave.
    """
    width = form.width - 2 * (MARGIN + GAP if has_zones else MARGIN)
    middle = chips.PITCH / 2
    name_width = max(_name_width(rows, labels), COUNT_WIDTH)
    notes_width = _notes_width(rows)
    spare_width = width - name_width - BAR_WIDTH - PODS_WIDTH - 3 * PADDING
    if form.name != "phone":
        spare_width -= VERDICT_WIDTH + 2 * GAP
        notes_width = min(notes_width, max(spare_width, NOTES_WIDTH))
        spare_width -= notes_width
    titles = label_names(
        {row.name for row in rows}, name_width + max(spare_width, 0) - PADDING, weight=600
    )
    name = Slot(PADDING, middle, max(name_width, _name_width(rows, titles)))
    resource_count = max((len(row.capacity) for row in rows), default=1)
    bars = Slot(name.x + name.w, middle - THIN_BAR * (resource_count - 1) / 2, BAR_WIDTH)
    left = bars.x + bars.w + PADDING
    if form.name == "phone":
        pods = Slot(left, middle + 1, width - left - PADDING)
        notes = Slot(PADDING, middle + LINE + VERDICT_PADDING, width - 2 * PADDING)
        verdict = notes._replace(y=notes.y + chips.PITCH) if notes_width else notes
    else:
        verdict = Slot(width - VERDICT_WIDTH - PADDING / 2, middle, VERDICT_WIDTH)
        notes = Slot(verdict.x - notes_width - 2 * GAP, middle, notes_width)
        pods = Slot(left, middle, notes.x - left - GAP)
    return Slots(
        w=width,
        h=verdict.y + middle,
        name=name,
        notes=notes,
        pods=pods,
        bars=bars,
        verdict=verdict,
        is_card=False,
    )

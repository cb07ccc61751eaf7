"""Where the parts of the two trees are: the areas of each form, the nodes, and the records.

A large tree is folded around the request: what has no room is replaced by a count, called a fold.
The index shows the path to the key, and as many neighbors as fit. The backend is a row of slots,
each a record or a hole left by compaction. It prefers the request's record, then the key's other
records, then their neighbors.

Left out: shapes. `index`, `generations` and `backend` draw them.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from typing import NamedTuple

from k8sedu.etcd.revision import Revision
from k8sedu.etcd.views.key_labels import bold_width, label_key
from k8sedu.etcd.views.trees.moments import Moment
from k8sedu.etcd.views.trees.search import KeyHistory, Records, Slot
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form
from k8sedu.stage.scenes.text_metrics import text_width

LETTERS = 14
SLOT_GAP = 5.0
PAGE_GAP = 18.0
FOLD = 34.0
"""The width of a fold."""
LEAF_PADDING = 6.5
"""The room inside a leaf page, on each side of its records."""
GUTTER_GAP = 8
TEXT_PADDING = 4
"""How much wider a record is than its key or its value."""
TEXT_INSET = 14
"""The distance from the side of a tree's area to its title and its notes."""
# How many slots on each side of the request's slot decide the width, and may be shown.
WIDTH_NEIGHBORS = 8
MAX_NEIGHBORS = 13
MAX_REQUEST_RECORDS = 5
"""How many records of one request are preferred to all others."""
MAX_MISSES = 4
"""The choice of slots ends once more than this many did not fit."""
LAST_SUB = 2**62
"""A sub-revision that sorts after every change of a transaction."""
type Rows = tuple[tuple[float, float], ...]
"""The top and the height of each row of a tree."""


class Areas(NamedTuple):
    """The places of the parts in one form.

    Args:
        size: the size of names and values.
        gutter: the room on the left for the names of the two trees.
        index_rows, branch_rows: the rows of a tree with one level, with two levels, and so on.
        slot_widths: the minimum and maximum width of a record.
    """

    form: Form
    size: float
    gutter: float
    key_index: Box
    index_rows: tuple[Rows, ...]
    request_y: float
    strip: Box
    backend: Box
    branch_rows: tuple[Rows, ...]
    leaves: Box
    slot_widths: tuple[float, float]


AREAS = {
    "page": Areas(
        form=PAGE,
        size=14,
        gutter=164,
        key_index=Box(0, 0, 752, 240),
        index_rows=(((66, 42),), ((10, 40), (76, 40)), ((8, 22), (45, 22), (81, 37))),
        request_y=30,
        strip=Box(12, 134, 728, 98),
        backend=Box(0, 248, 752, 196),
        branch_rows=(((264, 28),), ((256, 21), (288, 21))),
        leaves=Box(12, 330, 728, 80),
        slot_widths=(52, 104),
    ),
    "slide": Areas(
        form=SLIDE,
        size=17,
        gutter=136,
        key_index=Box(0, 0, 692, 168),
        index_rows=(((38, 40),), ((5, 27), (50, 28))),
        request_y=19,
        strip=Box(8, 90, 676, 73),
        backend=Box(0, 173, 692, 129),
        branch_rows=(((180, 20),),),
        leaves=Box(8, 215, 676, 64),
        slot_widths=(70, 112),
    ),
    "phone": Areas(
        form=PHONE._replace(height=570.0),
        size=14,
        gutter=90,
        key_index=Box(0, 0, 366, 322),
        index_rows=(((112, 42),), ((80, 40), (146, 40)), ((76, 22), (113, 22), (150, 37))),
        request_y=46,
        strip=Box(6, 204, 354, 112),
        backend=Box(0, 330, 366, 240),
        branch_rows=(((372, 28),), ((360, 21), (392, 21))),
        leaves=Box(6, 434, 354, 80),
        slot_widths=(46, 104),
    ),
}
"""Name of a form → its areas."""


# -- rows of boxes ---------------------------------------------------------------------------------


def fit_neighbors(center: int, widths: Sequence[float], room: float) -> range:
    """Return the neighbors of `center` that fit into `room` together with it.

    >>> fit_neighbors(4, [10] * 5, 35)
    range(2, 5)
    """
    start = center
    stop = center + 1
    room -= widths[center]
    while True:
        previous_count = stop - start
        if stop < len(widths) and widths[stop] <= room:
            room -= widths[stop]
            stop += 1
        if start > 0 and widths[start - 1] <= room:
            start -= 1
            room -= widths[start]
        if stop - start == previous_count:
            return range(start, stop)


def spread(
    wanted: Sequence[float], widths: Sequence[float], left: float, right: float
) -> list[float]:
    """Return left edges near the wanted ones, so that boxes stay in order and within limits.

    >>> spread([0, 5, 95], [10, 10, 10], 0, 100)
    [0, 10, 90]
    """
    edges = []
    remaining_width = sum(widths)
    for x, width in zip(wanted, widths, strict=True):
        edges.append(max(min(x, right - remaining_width), left))
        left = edges[-1] + width
        remaining_width -= width
    return edges


def edges_of(left: float, widths: Iterable[float]) -> list[float]:
    """Return the edges of cells that touch each other, including the two outer ones."""
    return list(accumulate(widths, initial=left))


# -- the records -----------------------------------------------------------------------------------


class Column(NamedTuple):
    """The place of a slot, or of a fold that stands for several slots. A revision of the key is
    drawn in the same column as its record.
    """

    x: float
    w: float
    slot: Slot
    is_fold: bool

    @property
    def middle(self) -> float:
        """The x coordinate of the column's center."""
        return self.x + self.w / 2


def place_columns(moment: Moment, records: Records, areas: Areas) -> list[Column]:
    """Choose the slots that fit, and place them. `records` are those of `moment.final`."""
    slots = records.slots
    if not slots:
        return []
    focus = moment.anchor or Revision(moment.read_at, LAST_SUB)
    center = records.place(focus)
    ranking = list(_rank_slots(moment, records, center))
    labels = moment.labels
    keys = {record.key for index in ranking if (record := slots[index].record)}
    key_width = max((text_width(label_key(key, labels)) for key in keys), default=0)
    nearby = slots[max(center - WIDTH_NEIGHBORS, 0) : center + WIDTH_NEIGHBORS + 1]
    width = _choose_slot_width(nearby, key_width, areas)
    # Show all slots if they fit. The rough test comes first, to avoid measuring a long row.
    selection = list(range(len(slots))) if len(slots) * width < areas.leaves.w else []
    if not selection or _measure_row(slots, selection, width) > areas.leaves.w:
        selection = _choose_slots(slots, ranking, width, areas.leaves.w)
    parts = list(_insert_folds(slots, selection))
    right = areas.leaves.x + areas.leaves.w
    # The row starts after the gutter, unless it needs that room, too.
    x = min(areas.gutter + GUTTER_GAP, right - _measure_row(slots, selection, width)) + LEAF_PADDING
    placed: list[Column] = []
    for slot, is_fold in parts:
        if placed:
            x += _measure_gap(placed[-1].slot, slot)
        placed.append(Column(x, FOLD if is_fold else width, slot, is_fold))
        x += placed[-1].w
    return placed


def _choose_slot_width(nearby: Sequence[Slot], key_width: float, areas: Areas) -> float:
    min_width, max_width = areas.slot_widths
    # Few records fill the width, which leaves room for the labels of their revisions.
    room = areas.leaves.w - (0 if areas.form.name == "phone" else areas.gutter)
    widths = [min_width, room // len(nearby) - PAGE_GAP, key_width + TEXT_PADDING]
    widths += (
        bold_width(slot.record.value, value_size(areas)) + TEXT_PADDING
        for slot in nearby
        if slot.record
    )
    return min(max(widths), max_width)


def value_size(areas: Areas) -> float:
    """Return the size of a record's value: large on a slide, where the value is the point."""
    return areas.size if areas.form.name == "slide" else 13


def _rank_slots(moment: Moment, records: Records, center: int) -> Iterator[int]:
    """Yield numbers of slots, the most important first."""
    yield center
    if moment.verb != "compact":  # scattered holes would crowd out the records between them
        further_records = moment.records[1:MAX_REQUEST_RECORDS]
        yield from (records.place(record.revision) for record in further_records)
    # Next come the key's own revisions, one and then two steps away from the center.
    history = KeyHistory(moment.final, moment.key)
    current = len(history.between(Revision(0), records.slots[center].last)) - 1
    for numbers in ((current + 1, current - 1), (current - 2, current + 2)):
        yield from (
            records.place(history[number]) for number in numbers if 0 <= number < len(history)
        )
        # The slot at the read's revision ranks between the two pairs; its repetition is ignored.
        yield records.place(Revision(moment.read_at, LAST_SUB))
    for distance in range(1, MAX_NEIGHBORS + 1):
        neighbors = (center - distance, center + distance)
        yield from (index for index in neighbors if 0 <= index < len(records.slots))


def _choose_slots(
    slots: Sequence[Slot], ranking: Iterable[int], width: float, room: float
) -> list[int]:
    """Add slots in order of importance while the row fits; return their numbers, sorted."""
    selection: list[int] = []
    misses = 0
    for index in dict.fromkeys(ranking):
        position = bisect_left(selection, index)
        selection.insert(position, index)
        # A slot adds at most itself, a fold and three gaps, so a short row needs no measuring.
        per_slot = width + FOLD + 2 * PAGE_GAP + 2 * SLOT_GAP
        is_short = len(selection) * per_slot + FOLD + 2 * LEAF_PADDING < room
        if not is_short and _measure_row(slots, selection, width) > room:
            del selection[position]
            misses += 1
        if misses > MAX_MISSES:
            break
    return selection


def _insert_folds(slots: Sequence[Slot], selection: Sequence[int]) -> Iterator[tuple[Slot, bool]]:
    """Yield the chosen slots and the folds between them, each with whether it is a fold."""
    start = 0
    # The extra index past the end yields the fold after the last chosen slot.
    for index in (*selection, len(slots)):
        if index > start:
            first = slots[start]
            last = slots[index - 1]
            # A fold across several pages belongs to none of them.
            page = first.page if first.page == last.page else ""
            yield Slot(first.first, last.last, page), True
        if index < len(slots):
            yield slots[index], False
        start = index + 1


def _measure_row(slots: Sequence[Slot], selection: Sequence[int], width: float) -> float:
    total = 2 * LEAF_PADDING
    previous = None
    for slot, is_fold in _insert_folds(slots, selection):
        total += FOLD if is_fold else width
        total += _measure_gap(previous, slot) if previous else 0
        previous = slot
    return total


def _measure_gap(left: Slot, right: Slot) -> float:
    """Return the distance between two columns, which includes the edges of their pages."""
    if left.page == right.page:
        return SLOT_GAP
    return SLOT_GAP + (PAGE_GAP if left.page and right.page else PAGE_GAP / 3)

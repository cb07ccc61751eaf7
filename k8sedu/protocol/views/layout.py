"""Where the cards of the nodes go, and where each variable goes on its card.

The layout is the same for a whole film, and for all nodes of one class, so that you can compare
their variables at a glance. On a page, the cards are side by side, and if they are crowded, the
names of the variables appear once to their left. Seven or more nodes become the rows of a table. On
a phone, the cards are wide and stacked. Variables that do not fit are left out, the least important
first.

The labels of the diagram have a column of their own, where no arrow goes. Each lifeline hangs from
the name on its card, so the last card can stand above that column. Where the cards are rows, the
lifelines have names of their own.

A family is the nodes of one class, and a lane is the x of a lifeline. `CALLS` is placed like a
variable, and has a line for each request of a client. All lengths are in px.
"""

import math
import re
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from itertools import groupby
from typing import NamedTuple

from k8sedu.protocol.views.story import Row, clock_us
from k8sedu.protocol.views.variables import (
    CALLS,
    NAMES,
    list_card_variables,
    rank_variables,
    terms_of,
    text_in,
)
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest, wrap
from k8sedu.trace import Frozen, Trace

LINE_HEIGHT = 17.0
HEADER_HEIGHT = 24.0
"""The height of a card's first line, which has the node's name."""
PAD = 6.0
GAP = 5.0
CELL = 17.0
"""The width of a log entry."""
CLOCK_WIDTH = 58.0
"""The room for the times to the left of the diagram."""
MAX_CARD_WIDTH = 230.0
"""No card on a page is wider, and no variable on a phone."""
MAX_CARD_LINES = {"page": 12, "slide": 5}
MAX_VARIABLE_LINES = 3
"""The maximum number of lines for one variable."""
_MAX_NAME_WIDTH = 120
MAX_STACK_HEIGHT = 460.0
"""On a phone, the cards get more lines until they are this high together."""
LABELS_WIDTH = 290.0
"""The usual room for the labels on a page. Crowded cards leave only `MIN_LABELS_WIDTH`."""
MIN_LABELS_WIDTH = 150.0
MIN_CARD_WIDTH = 90.0
"""Cards take room from the labels rather than become narrower than this."""
LIFELINE_INSET = 14.0
"""The distance of a lifeline from the left edge of its card."""
LANES = {"page": (400.0, 90.0), "slide": (340.0, 80.0), "phone": (140.0, 70.0)}
"""The preferred width of all named lifelines together, and the maximum that one of them needs."""
MIN_TABLE_NODES = 7
"""From this number of nodes on, crowded cards become the rows of a table."""
_NUMBERED = re.compile(r"([^\W\d]+)(\d+)(: [-\w]+)?")
"""Matches an item such as "n3" or "n3: 7", as its prefix, its number and the rest."""


class Slot(NamedTuple):
    """The place of a variable within its card. Its name takes the first `indent` px."""

    variable: str
    x: float
    y: float
    w: float
    indent: float
    lines: int = 1


class Card(NamedTuple):
    """The place of a node. Its variables' names may be in a `gutter` to its left, or above."""

    box: Box
    slots: tuple[Slot, ...]
    gutter: float = 0
    has_heading: bool = False
    labels: Labels = NO_LABELS


class Layout(NamedTuple):
    """The cards, the x of each lifeline, the left edge of the diagram and the end of the cards.

    The labels of all rows begin at `column`, to the right of the lifelines. `titles` has the names
    of the lifelines, unless they stand below their cards.
    """

    form: Form
    cards: dict[str, Card]
    lanes: dict[str, float]
    left: float
    bottom: float
    column: float
    titles: dict[str, str]


class Family(NamedTuple):
    """The nodes of one class, with the variables to show and all their states in the film."""

    names: list[str]
    ranked: list[str]
    """The variables to show, the most important first."""
    order: list[str]
    """All variables, in the order of the protocol's code."""
    states: list[Frozen]
    labels: Labels = NO_LABELS
    """The labels of all nodes in the run."""

    def value_width(self, variable: str) -> float:
        """Return the room that the longest value of a variable needs on one line."""
        return max(_value_width(node, variable) for node in self.states)

    def lines_needed(self, slot: Slot) -> int:
        """Return the number of lines that the longest value needs in a slot."""
        return max(_lines_needed(node, slot) for node in self.states)


def families_of(trace: Trace, rows: Sequence[Row], variables: Sequence[str] | None) -> list[Family]:
    """Return the nodes to draw by class, with the given variables or the important ones."""
    classes: dict[str, list[str]] = {}
    for name in _select_nodes(trace, rows):
        classes.setdefault(trace.parameters.nodes[name].kind, []).append(name)
    all_names = trace.parameters.names
    labels = label_names(all_names, min(MIN_CARD_WIDTH, 400 / len(all_names)), weight=600)
    families = []
    for names in classes.values():
        order = list_card_variables(rows, names)
        if variables is None:
            ranked = rank_variables(trace, rows, names)
        else:
            ranked = [variable for variable in (*variables, CALLS) if variable in order]
        states = dict.fromkeys(
            row.step.expect_frame().nodes[name] for row in rows for name in names
        )
        families.append(Family(names, ranked, order, states=list(states), labels=labels))
    return families


def layout_of(trace: Trace, rows: Sequence[Row], families: list[Family], form: Form) -> Layout:
    """Return the layout of a film in one form."""
    layout = _place_cards(trace, rows, families, form)
    cards = {name: card._replace(labels=families[0].labels) for name, card in layout.cards.items()}
    return layout._replace(cards=cards)


def _place_cards(trace: Trace, rows: Sequence[Row], families: list[Family], form: Form) -> Layout:
    names = [
        name for name in trace.parameters.names if any(name in family.names for family in families)
    ]
    if form.name == "phone":
        # Give each card as many lines as the height of the stack allows.
        fewest_lines = 3 if len(names) < 8 else 2
        # A lab needs the room for its tray.
        most_lines = fewest_lines if trace.parameters.is_lab else 6
        line_counts = range(most_lines, fewest_lines - 1, -1)
        layouts = [_stack_cards(names, families, form, max_lines) for max_lines in line_counts]
        return next(
            (layout for layout in layouts if layout.bottom <= MAX_STACK_HEIGHT), layouts[-1]
        )
    has_clock = any(clock_us(trace, row.step) is not None for row in rows)
    left = CLOCK_WIDTH if has_clock else 0
    families = [
        family._replace(ranked=family.ranked[: MAX_CARD_LINES[form.name]]) for family in families
    ]
    preferred_width = sum(_measure_cards(families, None).values()) + GAP * (len(names) + 1)
    largest = max(families, key=lambda family: len(family.names))
    # A table has a row for each node of the largest family. All other nodes share one more row.
    suits_table = len(names) >= MIN_TABLE_NODES and len(names) - len(largest.names) <= 3
    if (
        suits_table
        and preferred_width > form.width
        and form.name == "page"
        and len(names) < 2 * MIN_TABLE_NODES
    ):
        return _add_named_lifelines(
            names, _place_as_table(largest, families, form.width), form, left
        )
    cards = _place_side_by_side(names, families, form, left)
    lanes = {name: card.box.x + min(LIFELINE_INSET, card.box.w / 2) for name, card in cards.items()}
    return Layout(
        form,
        cards,
        lanes,
        left,
        bottom=_find_bottom_edge(cards),
        column=max(lanes.values()) + 2 * LIFELINE_INSET,
        titles={},
    )


@lru_cache(maxsize=4096)
def lines_of(text: str, slot: Slot) -> tuple[str, ...]:
    """Return a value as the lines of its slot. Only the first line follows the variable's name.

    >>> lines_of("{n1: 0, n2: 3}", Slot("match", 0, 0, 80, 0))
    ('n1: 0, n2: 3',)
    """
    if slot.variable == CALLS:
        return tuple(fit(line, slot.w) for line in text.splitlines()[-slot.lines :])
    first_width = slot.w - slot.indent
    if text_width(text) > first_width and text.startswith("{") and text.endswith("}"):
        # Drop the braces of a dict or a set, and try to fit it on one line before using all lines.
        line = _compact_items(text[1:-1], first_width)
        total_width = slot.w * slot.lines - slot.indent
        text = line if text_width(line) <= first_width else _compact_items(text[1:-1], total_width)
    if text_width(text) > first_width and text.isupper() and text.isalpha():
        text = text.lower()  # the name of an enum's member, such as FOLLOWER
    if slot.lines == 1 or text_width(text) <= first_width:
        return (fit(text[:80], first_width),)
    first = wrap(text, first_width)[0]
    if slot.indent and (text_width(first) > first_width or text_width(text) <= slot.w):
        # Start below the name if no word fits beside it, or if the value then needs no wrapping.
        first = ""
    wrapped = wrap(text[len(first) :].strip(), slot.w)

    middle_count = slot.lines - 2
    # The last line takes all remaining text, and is cut off below.
    later_lines = [*wrapped[:middle_count], " ".join(wrapped[middle_count:])]
    return (fit(first, first_width), *(fit(line[:80], slot.w) for line in later_lines if line))


def _compact_items(items: str, width: float) -> str:
    """Return the items of a dict or a set in less room. If the end will be cut off, the unusual
    values come first.

    >>> _compact_items("n1: 0, n2: 0, n3: 0, n4: 7", 110), _compact_items("a: 0, b: 0, c: 7", 50)
    ('n1–n3: 0, n4: 7', 'c: 7, a: 0, b: 0')
    """
    ranges = _merge_into_ranges(items)
    # "n1: 0, n2: 3" becomes "n1:0 n2:3".
    dense = re.sub(r",(?=[\w–]+:)", " ", ranges.replace(": ", ":").replace(", ", ","))
    fitting = [text for text in (items, ranges, dense) if text_width(text) <= width]
    if fitting:
        return fitting[0]
    if not re.fullmatch(r"(\w+: [-\w]+(, |$))+", items):  # not a dict of simple values
        return ranges
    pairs = [pair.split(": ") for pair in ranges.split(", ")]
    counts = Counter(pair.split(": ")[1] for pair in items.split(", "))
    return ", ".join(map(": ".join, sorted(pairs, key=lambda pair: counts[pair[1]])))


def _merge_into_ranges(items: str) -> str:
    """Join the items of consecutive nodes, if they have the same value or none.

    >>> _merge_into_ranges("n1, n3, n4, n5"), _merge_into_ranges("n1: 2, n2: 2, n4: 2, n5: 1")
    ('n1, n3–n5', 'n1–n2: 2, n4: 2, n5: 1')
    """
    matches = [_NUMBERED.fullmatch(item) for item in items.split(", ")]
    parts = [match.groups("") for match in matches if match]
    if len(parts) < len(matches):
        return items
    # Within a run of consecutive nodes, a node's number minus its index is constant.
    keys = [
        (prefix, int(number) - index, value) for index, (prefix, number, value) in enumerate(parts)
    ]
    texts = []
    for (prefix, _, value), run in groupby(zip(keys, parts, strict=True), key=lambda pair: pair[0]):
        names = [prefix + number for _, (_, number, _) in run]
        span = names[0] if len(names) == 1 else f"{names[0]}–{names[-1]}"
        texts.append(span + value)
    return ", ".join(texts)


def entries_of(node: Frozen, variable: str) -> list[tuple[int, int]] | None:
    """Return the position and the term of each entry of a log, or None for any other variable.
    A first entry of term 0 is a placeholder for counting from 1, and is left out.
    """
    terms = terms_of(variable, node.variables.get(variable))
    if terms is None:
        return None
    return [(index, term) for index, term in enumerate(terms) if index or term]


def _select_nodes(trace: Trace, rows: Sequence[Row]) -> list[str]:
    """Return the nodes to draw: all but the clients that take no part in a finished run."""
    active = {name for row in rows for name in (row.step.actor, row.step.detail.get("sender"))}
    nodes = rows[-1].step.expect_frame().nodes
    names = list(trace.parameters.names)
    # If a run is stuck, a silent client may be the one whose request was lost.
    if trace.parameters.is_lab or trace[-1].detail.get("kind") == "progress":
        return names
    return [name for name in names if name in active or not nodes[name].calls] or names


def _value_width(node: Frozen, variable: str) -> float:
    entries = entries_of(node, variable)
    if entries is not None:
        return max(len(entries), 3) * CELL + 1
    slack = 14 if variable == CALLS else 2  # signs and arrows are wider than the estimate
    return max(map(text_width, text_in(node, variable).splitlines()), default=0) + slack


def _lines_needed(node: Frozen, slot: Slot) -> int:
    entries = entries_of(node, slot.variable)
    if entries is not None:
        columns = max(int((slot.w - slot.indent) // CELL), 1)
        return min(math.ceil(len(entries) / columns), MAX_VARIABLE_LINES)
    max_lines = 2 * MAX_VARIABLE_LINES if slot.variable == CALLS else MAX_VARIABLE_LINES
    return len(lines_of(text_in(node, slot.variable), slot._replace(lines=max_lines)))


def _name_width(variable: str) -> float:
    name = NAMES.get(variable, variable)
    return widest(name) + PAD + 2 if name else 0


def _header_width(family: Family) -> float:
    return max(text_width(family.labels[name]) for name in family.names) * BOLD + 2 * PAD + 18


def _find_bottom_edge(cards: dict[str, Card]) -> float:
    return max(card.box.y + card.box.h for card in cards.values())


def _add_named_lifelines(
    names: list[str], cards: dict[str, Card], form: Form, left: float
) -> Layout:
    """Return a layout whose lifelines have names and stand close together."""
    default_width, pitch = LANES[form.name]
    max_width = form.width * 0.6 - left
    preferred = {name: text_width(name) * BOLD + 3 for name in names}
    total_width = max(min(default_width - left, pitch * len(names)), sum(preferred.values()))
    lanes = {}
    x = left
    shares = _share_fairly(preferred, min(total_width, max_width))
    titles = label_names(names, max(shares.values()) - 2, weight=600)
    for name in names:
        lanes[name] = x + shares[name] / 2
        x += shares[name]
    return Layout(
        form,
        cards,
        lanes,
        left,
        bottom=_find_bottom_edge(cards) + HEADER_HEIGHT + 1,
        column=x + PAD,
        titles=titles,
    )


# -- a page or a slide -----------------------------------------------------------------------------


def _place_side_by_side(
    names: list[str], families: list[Family], form: Form, left: float
) -> dict[str, Card]:
    """Return one row of cards of equal height. The last card stands above the diagram's labels."""
    max_lines = MAX_CARD_LINES[form.name]
    available = form.width - LABELS_WIDTH - 3 * LIFELINE_INSET - GAP * len(names)
    largest = max(families, key=lambda family: len(family.names))
    preferred = _measure_cards(families, None)
    is_crowded = (
        sum(preferred[name] for name in names[:-1]) > available - left and len(largest.names) > 2
    )
    # The cards of a crowded family share one column of variable names, the gutter.
    crowded = largest if is_crowded and _are_adjacent(largest.names, names) else None
    gutter = (
        min(max(map(_name_width, crowded.ranked), default=0), _MAX_NAME_WIDTH) if crowded else 0
    )
    # The times can go below the names of the variables.
    x = max(left - gutter, 0) if crowded and crowded.names[0] == names[0] else left
    widths = _divide_width(names, families, crowded, available - gutter - x)
    slots: dict[str, tuple[Slot, ...]] = {}
    for family in families:
        width = min(widths[family.names[0]], MAX_CARD_WIDTH) - 2 * PAD
        slots |= dict.fromkeys(
            family.names,
            _place_slots_in_column(family, width, max_lines, is_named=family != crowded),
        )
    height = max(
        column[-1].y + (column[-1].lines - 0.5) * LINE_HEIGHT if column else HEADER_HEIGHT
        for column in slots.values()
    )
    cards = {}
    for name in names:
        card_gutter = gutter if crowded and name == crowded.names[0] else 0
        width = min(widths[name], MAX_CARD_WIDTH)
        x += GAP + card_gutter
        cards[name] = Card(Box(x, 2, width, height + 4), slots[name], card_gutter)
        x += widths[name]
    return cards


def _divide_width(
    names: list[str], families: list[Family], crowded: Family | None, available: float
) -> dict[str, float]:
    """Return the width of each card. The last one needs no room, as it is above the labels."""
    preferred = _measure_cards(families, crowded)
    last_width = preferred.pop(names[-1])
    min_width = max(MIN_CARD_WIDTH, *map(_header_width, families))
    min_total = sum(min(width, min_width) for width in preferred.values())
    # If the cards would be too narrow, take the missing room from the labels.
    borrowed = min(max(min_total - available, 0), LABELS_WIDTH - MIN_LABELS_WIDTH)
    available = min(available + borrowed, MAX_CARD_WIDTH * len(preferred))
    widths = _share_fairly(preferred, available) if preferred else {}
    # The last card is as wide as the others of its family, if there are any.
    peer = next(family.names[0] for family in families if names[-1] in family.names)
    return widths | {names[-1]: widths.get(peer, min(last_width, LABELS_WIDTH - borrowed))}


def _place_as_table(crowded: Family, families: list[Family], width: float) -> dict[str, Card]:
    """Return a row for each node of the crowded family, and one more row for all other nodes."""
    slots = _place_slots_in_row(crowded, _header_width(crowded), width - PAD)
    cards: dict[str, Card] = {}
    y = LINE_HEIGHT + 2
    for name in crowded.names:
        cards[name] = Card(Box(2, y, width - 4, HEADER_HEIGHT), slots, has_heading=not cards)
        y += HEADER_HEIGHT + 2
    others = {name: family for family in families if family is not crowded for name in family.names}
    for index, (name, family) in enumerate(others.items()):
        card_width = (width - 4 + GAP) / len(others) - GAP
        slots = _flow_slots(family, _header_width(family), card_width - PAD, 2)
        cards[name] = Card(
            Box(2 + index * (card_width + GAP), y, card_width, _card_height(slots)), slots
        )
    return cards


def _place_slots_in_row(family: Family, x: float, right: float) -> tuple[Slot, ...]:
    """Return slots side by side, for as many variables as are legible on one line."""
    preferred: dict[str, float] = {}
    min_total = 0.0
    for variable in family.ranked:
        name_width = min(_name_width(variable), _MAX_NAME_WIDTH)
        value_width = family.value_width(variable)
        min_total += max(name_width, min(value_width, 110)) + 2 * GAP
        if min_total > right - x:
            break
        preferred[variable] = max(name_width, min(value_width, MAX_CARD_WIDTH)) + 2 * GAP
    shares = _share_fairly(preferred, right - x) if preferred else {}
    slots = []
    for variable in sorted(shares, key=family.order.index):
        slots.append(Slot(variable, x, y=HEADER_HEIGHT / 2, w=shares[variable] - 2 * GAP, indent=0))
        x += shares[variable]
    return tuple(slots)


def _are_adjacent(subset: list[str], names: list[str]) -> bool:
    return names.index(subset[-1]) - names.index(subset[0]) == len(subset) - 1


def _measure_cards(families: list[Family], crowded: Family | None) -> dict[str, float]:
    """Return the preferred width of each card. Those of the `crowded` family need no room for the
    names of their variables.
    """
    preferred: dict[str, float] = {}
    for family in families:
        line_widths = (
            family.value_width(variable)
            + (0 if family is crowded else _name_width(variable))
            + 2 * PAD
            for variable in family.ranked
        )
        width = min(max([_header_width(family), *line_widths]), MAX_CARD_WIDTH)
        preferred |= dict.fromkeys(family.names, width)
    return preferred


def _share_fairly(preferred: dict[str, float], available: float) -> dict[str, float]:
    """Divide a width: narrow items get what they prefer, and the others share the rest equally."""
    spare = max(available - sum(preferred.values()), 0) / len(preferred)
    shares = {}
    for index, name in enumerate(sorted(preferred, key=preferred.__getitem__)):
        shares[name] = min(preferred[name] + spare, available / (len(preferred) - index))
        available -= shares[name]
    return shares


def _place_slots_in_column(
    family: Family, width: float, max_lines: int, *, is_named: bool
) -> tuple[Slot, ...]:
    """Return one slot below the other. Lines that are left over go to the long values."""
    # Even a full card gets a fifth more lines for its long values.
    spare_lines = max(max_lines - len(family.ranked), max_lines // 5)
    slots = {}
    for variable in family.ranked:
        indent = min(_name_width(variable), max(width - 14, 0)) if is_named else 0
        slot = Slot(variable, x=PAD, y=0, w=width, indent=indent)
        extra_lines = min(max(family.lines_needed(slot) - 1, 0), spare_lines)
        spare_lines -= extra_lines
        slots[variable] = slot._replace(lines=1 + extra_lines)
    placed = []
    y = HEADER_HEIGHT + LINE_HEIGHT / 2
    for variable in sorted(slots, key=family.order.index):
        placed.append(slots[variable]._replace(y=y))
        y += slots[variable].lines * LINE_HEIGHT
    return tuple(placed)


# -- a phone ---------------------------------------------------------------------------------------


def _stack_cards(names: list[str], families: list[Family], form: Form, max_lines: int) -> Layout:
    left = max(map(_header_width, families))
    slots: dict[str, tuple[Slot, ...]] = {}
    for family in families:
        slots |= dict.fromkeys(
            family.names, _flow_slots(family, left, form.width - 2 * PAD, max_lines)
        )
    cards = {}
    y = 2.0
    for name in names:
        cards[name] = Card(Box(2, y, form.width - 4, _card_height(slots[name])), slots[name])
        y += cards[name].box.h + 3
    return _add_named_lifelines(names, cards, form, 0)


def _card_height(slots: Sequence[Slot]) -> float:
    lowest = (slot.y + (slot.lines - 1) * LINE_HEIGHT for slot in slots)
    return max(lowest, default=HEADER_HEIGHT / 2) + HEADER_HEIGHT / 2


def _flow_slots(family: Family, left: float, right: float, max_lines: int) -> tuple[Slot, ...]:
    """Return slots like the words of a paragraph, each on the first line that has room."""
    line_ends = [left] * max_lines
    slots: list[Slot] = []
    for variable in family.ranked:
        indent = min(_name_width(variable), _MAX_NAME_WIDTH)
        width = min(indent + family.value_width(variable), MAX_CARD_WIDTH, right - left)
        line = next((index for index, end in enumerate(line_ends) if end + width <= right), None)
        if line is None:
            continue
        slot = Slot(
            variable,
            x=line_ends[line],
            y=HEADER_HEIGHT / 2 + line * LINE_HEIGHT,
            w=width,
            indent=indent,
        )
        if variable == CALLS and not slots:
            # A client's requests may take several lines, as long as these are all still empty.
            slot = slot._replace(lines=max(min(family.lines_needed(slot), max_lines), 1))
        slots.append(slot)
        line_ends[line : line + slot.lines] = [slot.x + width + 2 * GAP] * slot.lines
    return tuple(slots)

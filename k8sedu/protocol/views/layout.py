"""Where the cards of the nodes go, and where each variable goes on its card.

The layout is the same for a whole film, and for all nodes of one class, so that you can compare
their variables at a glance. On a page, the cards are side by side, and if they are crowded, the
names of the variables appear once to their left. Seven or more nodes become the rows of a table. On
a phone, the cards are wide and stacked. Variables that do not fit are left out, the least important
first.

The labels of the diagram have a column of their own, where no arrow goes. Each lifeline hangs from
the name on its card, so the last card can stand above that column. Where the cards are rows, the
lifelines have names of their own.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from itertools import groupby
from typing import NamedTuple

from k8sedu.protocol.views.story import Row, clock_us
from k8sedu.protocol.views.variables import CALLS, NAMES, important, in_order, terms_of, text_in
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest, wrap
from k8sedu.trace import Frozen, Trace

LINE = 17.0
HEAD = 24.0
"""The height of a card's first line, which has the node's name."""
PAD = 6.0
GAP = 5.0
CELL = 17.0
"""The width of a log entry."""
CLOCK = 58.0
"""The room for the times to the left of the diagram."""
WIDEST = 230.0
"""No card on a page is wider, and no variable on a phone."""
MOST_LINES = {"page": 12, "slide": 5}
WRAPPED = 3
"""The maximum number of lines for one variable."""
_MAX_NAME_WIDTH = 120
STACK = 460.0
"""On a phone, the cards get more lines until they are this high together."""
LABELS = 290.0
"""The usual room for the labels on a page. Crowded cards leave only `FEWEST_LABELS`."""
FEWEST_LABELS = 150.0
NARROW = 90.0
"""Cards take room from the labels rather than become narrower than this."""
STEM = 14.0
"""The distance of a lifeline from the left edge of its card."""
LANES = {"page": (400.0, 90.0), "slide": (340.0, 80.0), "phone": (140.0, 70.0)}
"""The preferred width of all named lifelines together, and the maximum that one of them needs."""
TABLE = 7
"""From this number of nodes on, crowded cards become the rows of a table."""
_NUMBERED = re.compile(r"([^\W\d]+)(\d+)(: [-\w]+)?")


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
    for name in _cast(trace, rows):
        classes.setdefault(trace.parameters.nodes[name].kind, []).append(name)
    everyone = trace.parameters.names
    labels = label_names(everyone, min(NARROW, 400 / len(everyone)), weight=600)
    families = []
    for names in classes.values():
        order = in_order(rows, names)
        if variables is None:
            ranked = important(trace, rows, names)
        else:
            ranked = [each for each in (*variables, CALLS) if each in order]
        states = dict.fromkeys(row.step.expect_frame().nodes[n] for row in rows for n in names)
        families.append(Family(names, ranked, order, states=list(states), labels=labels))
    return families


def layout_of(trace: Trace, rows: Sequence[Row], families: list[Family], form: Form) -> Layout:
    """Return the layout of a film in one form."""
    layout = _place_cards(trace, rows, families, form)
    cards = {name: card._replace(labels=families[0].labels) for name, card in layout.cards.items()}
    return layout._replace(cards=cards)


def _place_cards(trace: Trace, rows: Sequence[Row], families: list[Family], form: Form) -> Layout:
    names = [name for name in trace.parameters.names if any(name in f.names for f in families)]
    if form.name == "phone":
        fewest = 3 if len(names) < 8 else 2
        # A lab needs the room for its tray.
        max_count = fewest if trace.parameters.is_lab else 6
        counts = range(max_count, fewest - 1, -1)
        layouts = [_stacked(names, families, form, most) for most in counts]
        return next((each for each in layouts if each.bottom <= STACK), layouts[-1])
    has_clock = any(clock_us(trace, row.step) is not None for row in rows)
    left = CLOCK if has_clock else 0
    families = [each._replace(ranked=each.ranked[: MOST_LINES[form.name]]) for each in families]
    wished = sum(_wishes(families, None).values()) + GAP * (len(names) + 1)
    largest = max(families, key=lambda family: len(family.names))
    is_long = len(names) >= TABLE and len(names) - len(largest.names) <= 3
    if is_long and wished > form.width and form.name == "page" and len(names) < 2 * TABLE:
        return _with_lanes(names, _table(largest, families, form.width), form, left)
    cards = _side_by_side(names, families, form, left)
    lanes = {name: card.box.x + min(STEM, card.box.w / 2) for name, card in cards.items()}
    return Layout(
        form,
        cards,
        lanes,
        left,
        bottom=_bottom(cards),
        column=max(lanes.values()) + 2 * STEM,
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
    room = slot.w - slot.indent
    if text_width(text) > room and text.startswith("{") and text.endswith("}"):
        line = _compact(text[1:-1], room)
        whole = slot.w * slot.lines - slot.indent
        text = line if text_width(line) <= room else _compact(text[1:-1], whole)
    if text_width(text) > room and text.isupper() and text.isalpha():
        text = text.lower()  # the name of an enum's member, such as FOLLOWER
    if slot.lines == 1 or text_width(text) <= room:
        return (fit(text[:80], room),)
    first = wrap(text, room)[0]
    if slot.indent and (text_width(first) > room or text_width(text) <= slot.w):
        first = ""
    rest = wrap(text[len(first) :].strip(), slot.w)

    middle_count = slot.lines - 2
    # The last line takes all remaining text, and is cut off below.
    kept = [*rest[:middle_count], " ".join(rest[middle_count:])]
    return (fit(first, room), *(fit(line[:80], slot.w) for line in kept if line))


def _compact(items: str, room: float) -> str:
    """Return the items of a dict or a set in less room. If the end will be cut off, the unusual
    values come first.

    >>> _compact("n1: 0, n2: 0, n3: 0, n4: 7", 110), _compact("a: 0, b: 0, c: 7", 50)
    ('n1–n3: 0, n4: 7', 'c: 7, a: 0, b: 0')
    """
    ranges = _with_ranges(items)
    dense = re.sub(r",(?=[\w–]+:)", " ", ranges.replace(": ", ":").replace(", ", ","))
    fitting = [text for text in (items, ranges, dense) if text_width(text) <= room]
    if fitting:
        return fitting[0]
    if not re.fullmatch(r"(\w+: [-\w]+(, |$))+", items):  # not a dict of simple values
        return ranges
    pairs = [pair.split(": ") for pair in ranges.split(", ")]
    counts = Counter(pair.split(": ")[1] for pair in items.split(", "))
    return ", ".join(map(": ".join, sorted(pairs, key=lambda pair: counts[pair[1]])))


def _with_ranges(items: str) -> str:
    """Join the items of consecutive nodes, if they have the same value or none.

    >>> _with_ranges("n1, n3, n4, n5"), _with_ranges("n1: 2, n2: 2, n4: 2, n5: 1")
    ('n1, n3–n5', 'n1–n2: 2, n4: 2, n5: 1')
    """
    found = [_NUMBERED.fullmatch(item) for item in items.split(", ")]
    parts = [each.groups("") for each in found if each]
    if len(parts) < len(found):
        return items
    # Within a run of consecutive nodes, a node's number minus its index is constant.
    keys = [(stem, int(number) - at, value) for at, (stem, number, value) in enumerate(parts)]
    texts = []
    for (stem, _, value), run in groupby(zip(keys, parts, strict=True), key=lambda pair: pair[0]):
        names = [stem + number for _, (_, number, _) in run]
        span = names[0] if len(names) == 1 else f"{names[0]}–{names[-1]}"
        texts.append(span + value)
    return ", ".join(texts)


def entries_of(node: Frozen, variable: str) -> list[tuple[int, int]] | None:
    """Return the position and the term of each entry of a log, without a placeholder."""
    terms = terms_of(variable, node.variables.get(variable))
    if terms is None:
        return None
    return [(at, term) for at, term in enumerate(terms) if at or term]


def _cast(trace: Trace, rows: Sequence[Row]) -> list[str]:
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
        return min(math.ceil(len(entries) / columns), WRAPPED)
    most = 2 * WRAPPED if slot.variable == CALLS else WRAPPED
    return len(lines_of(text_in(node, slot.variable), slot._replace(lines=most)))


def _name_width(variable: str) -> float:
    name = NAMES.get(variable, variable)
    return widest(name) + PAD + 2 if name else 0


def _head_width(family: Family) -> float:
    return max(text_width(family.labels[name]) for name in family.names) * BOLD + 2 * PAD + 18


def _bottom(cards: dict[str, Card]) -> float:
    return max(card.box.y + card.box.h for card in cards.values())


def _with_lanes(names: list[str], cards: dict[str, Card], form: Form, left: float) -> Layout:
    """Return a layout whose lifelines have names and stand close together."""
    usual, pitch = LANES[form.name]
    most = form.width * 0.6 - left
    wishes = {name: text_width(name) * BOLD + 3 for name in names}
    room = max(min(usual - left, pitch * len(names)), sum(wishes.values()))
    lanes = {}
    x = left
    shares = _shares(wishes, min(room, most))
    titles = label_names(names, max(shares.values()) - 2, weight=600)
    for name in names:
        lanes[name] = x + shares[name] / 2
        x += shares[name]
    return Layout(
        form, cards, lanes, left, bottom=_bottom(cards) + HEAD + 1, column=x + PAD, titles=titles
    )


# -- a page or a slide -----------------------------------------------------------------------------


def _side_by_side(
    names: list[str], families: list[Family], form: Form, left: float
) -> dict[str, Card]:
    most = MOST_LINES[form.name]
    room = form.width - LABELS - 3 * STEM - GAP * len(names)
    largest = max(families, key=lambda family: len(family.names))
    wishes = _wishes(families, None)
    is_crowded = sum(wishes[name] for name in names[:-1]) > room - left and len(largest.names) > 2
    # The cards of a crowded family share one column of variable names, the gutter.
    crowd = largest if is_crowded and _are_adjacent(largest.names, names) else None
    gutter = min(max(map(_name_width, crowd.ranked), default=0), _MAX_NAME_WIDTH) if crowd else 0
    # The times can go below the names of the variables.
    x = max(left - gutter, 0) if crowd and crowd.names[0] == names[0] else left
    widths = _divide_width(names, families, crowd, room - gutter - x)
    slots: dict[str, tuple[Slot, ...]] = {}
    for family in families:
        wide = min(widths[family.names[0]], WIDEST) - 2 * PAD
        slots |= dict.fromkeys(family.names, _column(family, wide, most, is_named=family != crowd))
    high = max(
        each[-1].y + (each[-1].lines - 0.5) * LINE if each else HEAD for each in slots.values()
    )
    cards = {}
    for name in names:
        own = gutter if crowd and name == crowd.names[0] else 0
        wide = min(widths[name], WIDEST)
        x += GAP + own
        cards[name] = Card(Box(x, 2, wide, high + 4), slots[name], own)
        x += widths[name]
    return cards


def _divide_width(
    names: list[str], families: list[Family], crowd: Family | None, room: float
) -> dict[str, float]:
    """Return the width of each card. The last one needs no room, as it is above the labels."""
    wishes = _wishes(families, crowd)
    last = wishes.pop(names[-1])
    narrow = max(NARROW, *map(_head_width, families))
    least = sum(min(wish, narrow) for wish in wishes.values())
    taken = min(max(least - room, 0), LABELS - FEWEST_LABELS)
    room = min(room + taken, WIDEST * len(wishes))
    widths = _shares(wishes, room) if wishes else {}
    peer = next(family.names[0] for family in families if names[-1] in family.names)
    return widths | {names[-1]: widths.get(peer, min(last, LABELS - taken))}


def _table(crowd: Family, families: list[Family], width: float) -> dict[str, Card]:
    """Return a row for each node of the crowded family, and one more row for all other nodes."""
    slots = _columns(crowd, _head_width(crowd), width - PAD)
    cards: dict[str, Card] = {}
    y = LINE + 2
    for name in crowd.names:
        cards[name] = Card(Box(2, y, width - 4, HEAD), slots, has_heading=not cards)
        y += HEAD + 2
    others = {name: family for family in families if family is not crowd for name in family.names}
    for at, (name, family) in enumerate(others.items()):
        wide = (width - 4 + GAP) / len(others) - GAP
        slots = _flow(family, _head_width(family), wide - PAD, 2)
        cards[name] = Card(Box(2 + at * (wide + GAP), y, wide, _height(slots)), slots)
    return cards


def _columns(family: Family, x: float, right: float) -> tuple[Slot, ...]:
    """Return slots side by side, for as many variables as are legible on one line."""
    wishes: dict[str, float] = {}
    least = 0.0
    for variable in family.ranked:
        name = min(_name_width(variable), _MAX_NAME_WIDTH)
        value = family.value_width(variable)
        least += max(name, min(value, 110)) + 2 * GAP
        if least > right - x:
            break
        wishes[variable] = max(name, min(value, WIDEST)) + 2 * GAP
    shares = _shares(wishes, right - x) if wishes else {}
    slots = []
    for variable in sorted(shares, key=family.order.index):
        slots.append(Slot(variable, x, y=HEAD / 2, w=shares[variable] - 2 * GAP, indent=0))
        x += shares[variable]
    return tuple(slots)


def _are_adjacent(some: list[str], names: list[str]) -> bool:
    return names.index(some[-1]) - names.index(some[0]) == len(some) - 1


def _wishes(families: list[Family], crowd: Family | None) -> dict[str, float]:
    """Return the preferred width of each card."""
    wishes: dict[str, float] = {}
    for family in families:
        lines = (
            family.value_width(each) + (0 if family is crowd else _name_width(each)) + 2 * PAD
            for each in family.ranked
        )
        wish = min(max([_head_width(family), *lines]), WIDEST)
        wishes |= dict.fromkeys(family.names, wish)
    return wishes


def _shares(wishes: dict[str, float], room: float) -> dict[str, float]:
    """Divide a width: narrow items get what they prefer, and the others share the rest equally."""
    spare = max(room - sum(wishes.values()), 0) / len(wishes)
    shares = {}
    for done, name in enumerate(sorted(wishes, key=wishes.__getitem__)):
        shares[name] = min(wishes[name] + spare, room / (len(wishes) - done))
        room -= shares[name]
    return shares


def _column(family: Family, wide: float, most: int, *, is_named: bool) -> tuple[Slot, ...]:
    """Return one slot below the other. Lines that are left over go to the long values."""
    spare = max(most - len(family.ranked), most // 5)
    slots = {}
    for variable in family.ranked:
        indent = min(_name_width(variable), max(wide - 14, 0)) if is_named else 0
        slot = Slot(variable, x=PAD, y=0, w=wide, indent=indent)
        more = min(max(family.lines_needed(slot) - 1, 0), spare)
        spare -= more
        slots[variable] = slot._replace(lines=1 + more)
    placed = []
    y = HEAD + LINE / 2
    for variable in sorted(slots, key=family.order.index):
        placed.append(slots[variable]._replace(y=y))
        y += slots[variable].lines * LINE
    return tuple(placed)


# -- a phone ---------------------------------------------------------------------------------------


def _stacked(names: list[str], families: list[Family], form: Form, most: int) -> Layout:
    left = max(map(_head_width, families))
    slots: dict[str, tuple[Slot, ...]] = {}
    for family in families:
        slots |= dict.fromkeys(family.names, _flow(family, left, form.width - 2 * PAD, most))
    cards = {}
    y = 2.0
    for name in names:
        cards[name] = Card(Box(2, y, form.width - 4, _height(slots[name])), slots[name])
        y += cards[name].box.h + 3
    return _with_lanes(names, cards, form, 0)


def _height(slots: Sequence[Slot]) -> float:
    lowest = (slot.y + (slot.lines - 1) * LINE for slot in slots)
    return max(lowest, default=HEAD / 2) + HEAD / 2


def _flow(family: Family, left: float, right: float, most: int) -> tuple[Slot, ...]:
    """Return slots like the words of a paragraph, each on the first line that has room."""
    ends = [left] * most
    slots: list[Slot] = []
    for variable in family.ranked:
        indent = min(_name_width(variable), _MAX_NAME_WIDTH)
        wide = min(indent + family.value_width(variable), WIDEST, right - left)
        line = next((at for at, end in enumerate(ends) if end + wide <= right), None)
        if line is None:
            continue
        slot = Slot(variable, x=ends[line], y=HEAD / 2 + line * LINE, w=wide, indent=indent)
        if variable == CALLS and not slots:
            slot = slot._replace(lines=max(min(family.lines_needed(slot), most), 1))
        slots.append(slot)
        ends[line : line + slot.lines] = [slot.x + wide + 2 * GAP] * slot.lines
    return tuple(slots)

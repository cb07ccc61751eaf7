"""The picture of a packet's path for a lecture: a client, the packet with its address, the rules of
a machine, and the program that answers.

The matching rule is the largest element. Swarm and kube-proxy share this picture.

Left out: chains, tables and hooks, which the detailed films show.
"""

import math
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.animation.lecture import HEIGHT, Place, halo_box
from k8sedu.stage.layout.signs import arrowhead
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit

CLIENT_X = 165.0
CARD_Y = 312.0
CARD_W = 290.0
CARD_H = 112.0
RULES_X = 385.0
RULES_W = 500.0
PROGRAM_X = 1120.0
PROGRAM_W = 240.0
PROGRAM_H = 112.0
MAX_RULE_ROWS = 4
HEAD = 38.0
"""The length of an arrowhead."""
TOP = 84.0
"""The upper edge of the first row, below the name of the machine."""
type State = Literal["idle", "passed", "fits"]
"""Whether the packet has not reached a rule yet, has passed it without a match, or matches it."""
_LINE_PITCH = 36
_SHIFT_PER_LINE = 17
"""How far a program's name moves up for each line below it."""


class Rule(NamedTuple):
    """One rule, or one row of a table, that decides where a packet goes."""

    name: str
    text: str | Words
    short: str | Words = ""
    """The target of the rule, shown as long as the packet has not matched it."""
    target: str | Words = ""
    """The address that the rule writes into the packet, shown when the packet matches the rule."""
    state: State = "idle"


class Program(NamedTuple):
    """A program that can answer, such as a container or a Pod."""

    name: str
    lines: tuple[str | Words, ...] = ()
    """The lines below its name, such as its address or its state."""
    is_lit: bool = False
    is_dead: bool = False


def row_y(number: int, count: int) -> float:
    """Return the y coordinate of the middle of a row. All rows together fill the height below the
    machine's name.

    >>> row_y(0, 1), row_y(0, 2), row_y(1, 2)
    (312.0, 198.0, 426.0)
    """
    pitch = (HEIGHT - 20 - TOP) / max(count, 1)
    return TOP + pitch * (number + 0.5)


def client(
    text: str | Words,
    card: tuple[str | Words, str | Words] | None = None,
    *,
    role: str = "orange",
    icon: str = "person",
) -> Iterator[Shape]:
    """Draw a client and, if there is a packet, below it the packet with the two lines of its
    address.
    """
    yield Icon("client", CLIENT_X, 110, icon, size=104, fill="ink")
    yield Label("client/name", CLIENT_X, 188, fit(text, CARD_W, 26), size=26)
    if card is None:
        return
    # `card` holds the two lines; the `CARD_` constants describe the packet's box.
    first, second = card
    bounds = -CARD_W / 2, -CARD_H / 2, CARD_W, CARD_H
    box = Rect("packet/box", *bounds, r=14, fill="paper", stroke=role, width=5)
    max_width = CARD_W - 24
    upper_line = Label("packet/first", 0, -22, fit(first, max_width, 28), size=28)
    lower_line = Label("packet/second", 0, 22, fit(second, max_width, 34), size=34, weight=700)
    yield Group("packet", CLIENT_X, CARD_Y, (box, upper_line, lower_line), layer=3)


def machine(text: str | Words, *, right: float = RULES_X + RULES_W + 25) -> Iterator[Shape]:
    """Draw the machine that contains the rules. `right` is the x coordinate of its right edge."""
    left = RULES_X - 25
    yield Rect(
        "machine", left, 6, right - left, HEIGHT - 12, r=22, fill="card", stroke="muted", layer=-2
    )
    yield body_text("machine/name", RULES_X, 44, fit(text, right - left - 50, 28), size=28)


def draw_rule_rows(rows: Sequence[Rule | None], *, has_halo: bool = True) -> Iterator[Shape]:
    """Draw the rules from top to bottom, with the matching rule larger than the others. For None,
    the row stays empty.
    """
    for number, rule in enumerate(rows):
        if rule is None:
            continue
        y = row_y(number, len(rows))
        height = min(148.0, (HEIGHT - 20 - TOP) / len(rows) - 14)
        if rule.state == "fits":
            if has_halo:
                yield halo_box("halo", (RULES_X, y - height / 2, RULES_W, height), "orange")
            yield from _draw_matching_rule(rule, y, height)
        else:
            yield from _draw_unmatched_rule(rule, y)


def _draw_matching_rule(rule: Rule, y: float, height: float) -> Iterator[Shape]:
    shape_id = f"rule/{rule.name}"
    yield Rect(shape_id, RULES_X, y - height / 2, RULES_W, height, r=14, fill="orange", layer=1)
    left = RULES_X + 24
    line_offset = 0.22 * height if rule.target else 0.0
    max_width = RULES_W - 48
    size = 42 if height > 120 else 34
    yield body_text(
        f"{shape_id}/text",
        left,
        y - line_offset,
        fit(rule.text, max_width, size),
        size=size,
        weight=700,
        fill="on:orange",
        layer=2,
    )
    if rule.target:
        yield Icon(
            f"{shape_id}/arrow",
            left + 18,
            y + line_offset,
            "arrow",
            size=34,
            fill="on:orange",
            layer=2,
        )
        yield body_text(
            f"{shape_id}/target",
            left + 52,
            y + line_offset,
            fit(rule.target, max_width - 52, 32),
            size=32,
            weight=700,
            fill="on:orange",
            layer=2,
        )


def _draw_unmatched_rule(rule: Rule, y: float) -> Iterator[Shape]:
    shape_id = f"rule/{rule.name}"
    is_passed = rule.state == "passed"
    yield Rect(
        shape_id,
        RULES_X,
        y - 36,
        RULES_W,
        72,
        r=10,
        fill="paper",
        stroke="grey" if is_passed else "ink",
        width=2,
        dashed=is_passed,
        layer=1,
    )
    ink = "muted" if is_passed else "ink"
    left = RULES_X + 24
    middle = RULES_X + 210
    yield body_text(
        f"{shape_id}/text",
        left,
        y,
        fit(rule.text, 170 if rule.short else RULES_W - 48, 30),
        size=30,
        fill=ink,
        layer=2,
    )
    if rule.short:
        yield Icon(f"{shape_id}/arrow", middle + 14, y, "arrow", size=30, fill=ink, layer=2)
        yield body_text(
            f"{shape_id}/target",
            middle + 46,
            y,
            fit(rule.short, RULES_W - 280, 30),
            size=30,
            fill=ink,
            layer=2,
        )


def draw_backend_box(backend: Program, y: float, height: float = PROGRAM_H) -> Iterator[Shape]:
    """Draw a program that can answer. Its box is filled when the packet has reached it."""
    shape_id = f"program/{backend.name}"
    ink = "on:blue" if backend.is_lit else "ink"
    stroke = "bad" if backend.is_dead else "blue"
    yield Rect(
        shape_id,
        PROGRAM_X - PROGRAM_W / 2,
        y - height / 2,
        PROGRAM_W,
        height,
        r=14,
        fill="blue" if backend.is_lit else "paper",
        stroke=stroke,
        width=3,
        dashed=backend.is_dead,
        layer=1,
    )
    name_y = y - _SHIFT_PER_LINE * len(backend.lines)
    name = fit(backend.name, PROGRAM_W - 20, 34)
    yield Label(f"{shape_id}/name", PROGRAM_X, name_y, name, size=34, weight=700, fill=ink, layer=2)
    for number, line in enumerate(backend.lines):
        line_y = name_y + _LINE_PITCH * (number + 1)
        text = fit(line, PROGRAM_W - 16, 26)
        yield Label(f"{shape_id}/{number}", PROGRAM_X, line_y, text, size=26, fill=ink, layer=2)


def draw_path_segment(name: str, start: Place, end: Place, *, role: str = "orange") -> Group:
    """Draw one section of the packet's path."""
    # The line ends inside the head, so that it does not blunt the tip.
    share = 1 - min(0.7 * HEAD / math.dist(start, end), 1)
    x, y = (begin + share * (tip - begin) for begin, tip in zip(start, end, strict=True))
    line = Line(f"{name}/line", *start, x, y, stroke=role, width=8)
    head = arrowhead(f"{name}/head", start, end, size=HEAD, role=role)
    return Group(name, 0, 0, (line, head), layer=4)


def address(ip: str, port: int | str) -> Words:
    """Return an address as it is read aloud.

    >>> address("10.96.0.7", 80).en
    '10.96.0.7 port 80'
    """
    return Words(f"{ip} port {port}", f"{ip} 端口 {port}")

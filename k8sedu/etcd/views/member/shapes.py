"""The two things of which a member's picture consists: an entry is a *chip*, and a state a *bar*.

Most of them stay the same from one step to the next, so the steps share them.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from operator import itemgetter

from k8sedu.etcd.run_frames import KeyRow
from k8sedu.etcd.views.key_labels import fit_command, label_keys, spell_out, value_text
from k8sedu.etcd.views.member.layout import PADDING, Strip
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.labels import NO_LABELS
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width, widest

EMPTY = Words("(empty)", "（空）")
MAX_KEYS = 4
VALUE_WIDTH = 70
LINE_HEIGHT = 16
LOOKS = {
    "committed": ("tint:blue", "blue", "ink", False),
    "uncommitted": ("tint:orange", "orange", "ink", True),
    "covered": ("paper", "grey", "muted", False),
    "missing": (None, "grey", "muted", True),
    "state": ("paper", "muted", "ink", False),
}
"""A look → its fill, its stroke, its ink, and whether it is dashed."""


@lru_cache(maxsize=2048)
def draw_chip(
    shape_id: str,
    x: float,
    width: float,
    strip: Strip,
    look: str,
    *,
    lines: tuple[str | Words, ...] = (),
    tooltip: str | Words | None = None,
) -> Group:
    """Draw a box with up to two lines in its middle."""
    fill, stroke, ink, is_dashed = LOOKS[look]
    box = (0, 0, width, strip.height)
    shapes: list[Shape] = [
        Rect(f"{shape_id}/box", *box, r=4, fill=fill, stroke=stroke, width=1.2, dashed=is_dashed)
    ]
    top = strip.height / 2 - LINE_HEIGHT * (len(lines) - 1) / 2
    for number, line in enumerate(lines):
        y = top + LINE_HEIGHT * number
        shapes.append(Label(f"{shape_id}/{number}", width / 2, y, line, fill=ink))
    return Group(shape_id, x, strip.top, tuple(shapes), layer=2, label=tooltip)


@lru_cache(maxsize=1024)
def wrap_command(command: str, width: float, *, has_two_lines: bool) -> tuple[str | Words, ...]:
    """Return the lines of a command in a chip.

    >>> wrap_command("delete sold", 60, has_two_lines=False)
    ('del sold',)
    """
    if not command:
        return (EMPTY,)
    room = width - PADDING
    verb, _, arguments = command.partition(" ")
    if has_two_lines and arguments:
        return fit(verb, room), _shorten_arguments(verb, arguments, room)
    short_verb = "del" if verb == "delete" and text_width(command[:40]) > room else verb
    rest = _shorten_arguments(verb, arguments, room - text_width(f"{short_verb} "))
    return (fit(f"{short_verb} {rest}".strip(), room),)


def _shorten_arguments(verb: str, arguments: str, room: float) -> str:
    """Shorten a key before its value, which tells one write from another."""
    key, _, value = arguments.partition(" ")
    if verb not in ("put", "delete") or key.startswith('"') or text_width(arguments[:40]) <= room:
        return fit_command(arguments, NO_LABELS, room) if arguments else ""
    value = value_text(value, room / 2, 13) if value else ""
    key_room = room - text_width(f" {value}")
    return fit(f"{label_keys(frozenset({key}), key_room)[key]} {value}".strip(), room)


def count_entries(count: int) -> Words:
    """Return a number of entries in words."""
    return Words(plural(count, "entry", "entries"), f"{count} 个条目")


def choose_keys(kvs: Sequence[KeyRow], count: int) -> list[KeyRow]:
    """Return the keys that have changed last, in alphabetical order."""
    return sorted(sorted(kvs, key=itemgetter(3))[-count:])


def list_values(kvs: Sequence[KeyRow]) -> Iterator[str]:
    """Yield the keys with their values as ever shorter texts."""
    latest = choose_keys(kvs, MAX_KEYS)
    labels = label_keys(frozenset(key for key, *_ in latest))
    for count in range(len(latest), 0, -1):
        pairs = [
            f"{labels[key]} = {value_text(value, VALUE_WIDTH, 13)}"
            for key, value, *_ in choose_keys(latest, count)
        ]
        yield ", ".join(pairs if count == len(kvs) else [*pairs, "…"])


def spell_values(kvs: Sequence[KeyRow]) -> Iterator[str | Words]:
    """Yield the same keys for a description, which does not shorten them."""
    for key, value, *_ in choose_keys(kvs, MAX_KEYS):
        yield f"{spell_out(key)} = {spell_out(value)}"
    if len(kvs) > MAX_KEYS:
        yield say("{k} keys in all", "共 {k} 个键", k=len(kvs))


def place_text(
    shape_id: str,
    texts: Sequence[Words],
    bar: tuple[float, float],
    rest: tuple[float, float],
    y: float,
) -> Iterator[Label]:
    """Yield the first text that fits into a bar or else into the `rest` of its row, each given by
    its left and right edge.
    """
    for text in texts:
        width = widest(text) + 2 * PADDING
        if width <= bar[1] - bar[0]:
            yield Label(shape_id, bar[1] - PADDING, y, text, anchor="end", layer=3)
            return
        if width <= rest[1] - rest[0]:
            yield Label(shape_id, rest[0] + PADDING, y, text, anchor="start", layer=3)
            return

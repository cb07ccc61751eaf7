"""The box of a Pod, with the icon of its state, its name, and a second line if there is room."""

from collections.abc import Iterator

from k8sedu.kube.views.looks import POD_LOOKS, Look
from k8sedu.language import Words, as_bilingual
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Text
from k8sedu.stage.scenes.shapes import Detail, Group, Icon, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest

TALL = 38.0
"""The minimum height of a box with a second line."""
WIDTH_TOLERANCE = 1.17
"""The factor by which a word may exceed the available width, since estimated widths are slightly
too large.
"""


def name_room(box: Box, size: float = 13) -> float:
    """Return the maximum width of a name.

    >>> name_room(Box(0, 0, 100, 22))
    79
    """
    return box.w - _measure_name_indent(box, size) - 2


def _measure_name_indent(box: Box, size: float) -> float:
    """Return the left edge of the name, to the right of the icon."""
    return size + (9 if box.h >= TALL else 6)


def pod_box(
    own: str,
    box: Box,
    name: Text,
    state: str,
    *,
    note: str | Words | None = None,
    owner: str = "",
    size: float = 13,
    is_quiet: bool = False,
    is_chosen: bool = False,
    is_narrow: bool = False,
    layer: int = 0,
    label: str | Words = "",
    details: tuple[Detail, ...] = (),
    menu: str | None = None,
) -> Group:
    """Return the box of a Pod. Its ID stays the same while it moves from the API server to its
    node.

    Args:
        own: the ID of the box.
        box: the position and size of the box.
        name: the text next to the icon.
        state: one of `POD_LOOKS`.
        note: the second line; without it, the state in words.
        owner: the color of the Pod's owner; without it, the box has the color of the state.
        size: the font size.
        is_quiet: whether to color only the outline, because another Pod is in focus.
        is_chosen: whether this Pod is in focus.
        is_narrow: whether the name may take the whole first line.
        layer: the layer on which the box is drawn.
        label: the Pod's name for screen readers, which also read the state.
        details: the rows of the Pod's card.
        menu: the actions in the Pod's menu.
    """
    look = POD_LOOKS[state]
    paint = look.paint(owner)
    fill, ink = ("paper", "ink") if is_quiet else (paint.fill, paint.ink)
    left = _measure_name_indent(box, size)
    is_tall = box.h >= TALL
    first_line_y = box.h / 2 - (9 if is_tall else 0)
    stroke, width = ("ink", 2.5) if is_chosen else (paint.stroke, 1.5)
    outline = Rect(
        f"{own}/box",
        0,
        0,
        box.w,
        box.h,
        r=5,
        fill=fill,
        stroke=stroke,
        width=width,
        dashed=look.dashed,
    )
    icon = Icon(
        f"{own}/icon", left - size / 2 - 2.5, first_line_y, look.icon, size=size - 1, fill=ink
    )
    weight = 600 if is_tall else 400
    title = body_text(f"{own}/name", left, first_line_y, name, size=size, fill=ink, weight=weight)
    shapes: tuple[Shape, ...] = (outline, icon, title)
    if is_narrow and isinstance(name, str):
        shapes = (outline, *_fill_narrow_box(own, box, name, look, size=size, ink=ink))
    elif is_tall:
        caption = fit(look.words if note is None else note, WIDTH_TOLERANCE * (box.w - 10), size)
        second_line = body_text(f"{own}/state", 5, box.h / 2 + 9, caption, size=size, fill=ink)
        shapes = (*shapes, second_line)
    en, zh = as_bilingual(label)
    description = Words(f"{en}: {look.words.en}", f"{zh}：{look.words.zh}")
    return Group(
        own, box.x, box.y, shapes, layer=layer, label=description, details=details, menu=menu
    )


def _fill_narrow_box(
    shape_id: str, box: Box, name: str, look: Look, *, size: float, ink: str
) -> Iterator[Shape]:
    """Draw the name and the state. The icon is on the last line, if that leaves room for it."""
    part = "name"
    text: str | Words = name
    y = box.h / 2
    if box.h >= TALL:
        yield body_text(f"{shape_id}/name", 4, y - 9, name, size=size, fill=ink)
        part = "state"
        text = look.words
        y += 9
    left = size + 6
    if widest(text, size) <= box.w - left - 2:
        yield Icon(f"{shape_id}/icon", left / 2 + 0.5, y, look.icon, size=size - 1, fill=ink)
    else:
        left = 4
    yield body_text(f"{shape_id}/{part}", left, y, text, size=size, fill=ink)

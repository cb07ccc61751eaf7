"""Show what is where: boxes such as nodes or logs, with the things in them.

A `Form` is the layout for one width of screen. `KEY` is the look of what is highlighted.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from k8sedu.course.sketch.picture import (
    KEY,
    LINE_HEIGHT,
    WIDE,
    Look,
    LookName,
    Sketch,
    SketchError,
    heading_of,
    lines_of,
    look_of,
    name_column,
    paragraph,
)
from k8sedu.language import Words, say
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.shapes import Icon, Rect, Shape
from k8sedu.stage.scenes.theme import color_versions

WIDEST_NAME = 130.0
GAP = 6.0
PADDING = 8.0
ICON = 18.0
SIGNS = "#+<=>→"
"""Many fonts draw these about 4 px wider than `Look.width` estimates."""
MARKS = {
    look_of("key"): Words("highlighted", "突出显示"),
    look_of("good"): Words("check mark", "打勾"),
    look_of("bad"): Words("cross", "打叉"),
    look_of("faint"): Words("dashed", "虚线"),
}
_IMAGE = re.compile(r"([a-z][\w./-]*):(?:\d|v\d[\w.-]*|\d+\.[\w.-]+)")
"""An image with its version: `web:2`, `web:v10` or `nginx:1.27`. `web:80` is taken for a port."""


class Thing(NamedTuple):
    """Something in a box, such as a Pod or a log entry."""

    text: str
    look: Look


def thing(text: object, look: LookName = "plain") -> Thing:
    """Return a thing for `boxes`. Its look is "plain", "key" (decisive), "good", "bad" or "faint"
    (gone, or not there yet). An image such as "web:2" has its version's color, unless it is bad or
    faint.
    """
    return Thing(str(text), look_of(look))


def boxes(title: str, cases: Mapping[str, Mapping[str, Sequence[str | Thing]]]) -> Sketch:
    """Draw one box below the other, each with its things, for one or several cases.

    Args:
        title: the answer, as a sentence.
        cases: a heading such as "before", or "" for none → the name of a box → its things.

    Raises:
        SketchError: a case has no boxes.

    >>> boxes("web-1 moves", {"": {"n1": ["web-0"], "n2": [thing("web-1", "key")]}})
    Sketch('web-1 moves')
    >>> boxes("Ready", {"": {"n1": [thing("web-0", "good")]}}).scene.description[0].text.en
    'n1: web-0 (check mark)'
    """
    if not cases or not all(cases.values()):
        raise SketchError("a case has no boxes, expected at least one for each")
    return Sketch.of(title, partial(_draw_cases, cases), tuple(_describe_boxes(cases)))


def _describe_boxes(cases: Mapping[str, Mapping[str, Sequence[str | Thing]]]) -> Iterator[StateRow]:
    for heading, places in cases.items():
        for name, things in places.items():
            facts = tuple(map(_describe_thing, things)) or (Fact(Words("empty", "空")),)
            yield StateRow(f"{heading} / {name}" if heading else str(name), facts)


def _describe_thing(item: str | Thing) -> Fact:
    if not isinstance(item, Thing):
        return Fact(str(item))
    mark = MARKS.get(item.look)
    return Fact(say("{x} ({m})", "{x}（{m}）", x=item.text, m=mark) if mark else item.text)


def _draw_cases(
    cases: Mapping[str, Mapping[str, Sequence[str | Thing]]], form: Form
) -> tuple[list[Shape], float]:
    """Return the shapes of all cases, and their total height."""
    names = [name for places in cases.values() for name in places]
    name_width = name_column(names, WIDEST_NAME, form)
    contents = (content for places in cases.values() for content in places.values())
    colors = _color_images([_as_thing(item).text for content in contents for item in content])
    shapes: list[Shape] = []
    top = 0.0
    for number, (heading, places) in enumerate(cases.items()):
        prefix = f"case/{number}"
        if heading:
            labels = heading_of(prefix, heading, top + 12, form)
            shapes += labels
            top += 26 + LINE_HEIGHT * (len(labels) - 1)
        for row, (name, content) in enumerate(places.items()):
            things = [_apply_version_color(_as_thing(item), colors) for item in content]
            box_shapes, height = _draw_box(
                f"{prefix}/box/{row}", name, things, form, name_width=name_width, top=top
            )
            shapes += box_shapes
            top += height + GAP
        top += GAP
    # No gaps follow the last box, but its outline needs one more pixel.
    return shapes, top - 2 * GAP + 1


def _as_thing(content: str | Thing) -> Thing:
    return content if isinstance(content, Thing) else thing(content)


def _color_images(texts: Sequence[str]) -> dict[str, str]:
    """Return the color that animations and charts give to each image among these texts."""
    versions: dict[str, list[str]] = {}
    for match in filter(None, map(_IMAGE.fullmatch, sorted(texts))):
        image, repository = match.group(0, 1)
        versions.setdefault(repository, []).append(image)
    return dict(pair for images in versions.values() for pair in color_versions(images).items())


def _apply_version_color(item: Thing, colors: Mapping[str, str]) -> Thing:
    color = colors.get(item.text)
    if color is None or item.look in (look_of("bad"), look_of("faint")):
        return item
    return Thing(item.text, item.look._replace(stroke=color, fill=f"tint:{color}"))


def _draw_box(
    prefix: str, name: str, things: Sequence[Thing], form: Form, *, name_width: float, top: float
) -> tuple[list[Shape], float]:
    """Return the shapes of one box, and its height. The name is to the left of the things, or above
    them if `name_width` is 0.
    """
    lines = lines_of(name, KEY, name_width or form.width - 3 * PADDING, form)
    below_name = top + GAP + LINE_HEIGHT * len(lines) + PADDING
    if name_width:
        layout = list(_lay_out_rows(things, form, left=name_width + 3 * PADDING, top=top + GAP))
    else:
        layout = list(_lay_out_rows(things, form, left=PADDING, top=below_name - 2))
    height = max([below_name, *(box.y + box.h for box, _ in layout)]) + GAP - top
    middle = top + height / 2 if name_width else (top + GAP + below_name) / 2 - 2
    frame = Rect(prefix, 1, top, form.width - 2, height, r=8, fill="card", stroke="line", width=1)
    labels = paragraph(f"{prefix}/name", PADDING + 2, middle, lines, KEY._replace(weight=600))
    shapes: list[Shape] = [frame, *labels]
    for number, (item, (box, text)) in enumerate(zip(things, layout, strict=True)):
        shapes += _draw_chip(f"{prefix}/thing/{number}", box, text, item.look)
    return shapes, height


def _lay_out_rows(
    things: Sequence[Thing], form: Form, *, left: float, top: float
) -> Iterator[tuple[Box, list[str]]]:
    """Place things from left to right, and then in the next row. Yield each with its lines."""
    right = form.width - PADDING
    x = left
    y = bottom = top
    for text, look in things:
        extra_width = 2 * PADDING + _measure_icon(look)
        if form is not WIDE:
            wide_signs = sum(map(text.count, SIGNS))
            extra_width += 4 * min(wide_signs, 4)
        lines = lines_of(text, look, right - left - extra_width, form)
        width = max(map(look.width, lines), default=0) + extra_width
        if x > left and x + width > right:
            x = left
            y = bottom + GAP
        box = Box(x, y, width, LINE_HEIGHT * max(len(lines), 1) + PADDING)
        yield box, lines
        x += width + GAP
        bottom = max(bottom, y + box.h)


def _draw_chip(shape_id: str, box: Box, lines: list[str], look: Look) -> Iterator[Shape]:
    middle = box.y + box.h / 2
    yield Rect(
        shape_id,
        *box,
        r=6,
        fill=look.fill,
        stroke=look.stroke,
        width=2.5 if look.weight == KEY.weight else 1.2,
        dashed=look.is_dashed,
    )
    if look.icon:
        yield Icon(f"{shape_id}/icon", box.x + 14, middle, look.icon, size=14, fill=look.stroke)
    yield from paragraph(shape_id, box.x + PADDING + _measure_icon(look), middle, lines, look)


def _measure_icon(look: Look) -> float:
    return ICON if look.icon else 0.0

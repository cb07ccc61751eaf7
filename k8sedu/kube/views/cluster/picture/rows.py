"""Draw the heads and frames of rows, and the bands above them."""

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.views.cluster.picture.arrangement import ARROW, INDENT, LINE
from k8sedu.kube.views.cluster.picture.chips import choose_outline
from k8sedu.kube.views.cluster.picture.heads import VERBS, Band, Block, Counts
from k8sedu.kube.views.cluster.picture.owners import NO_OWNER, STATIC
from k8sedu.language import Words, as_bilingual
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_right, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest, wrap

MARGIN = 9.0
VERB_WIDTH = 64.0
FOLDED = "Folded"
"""The name of the row that stands for several workloads."""
SHORT_KINDS = {
    "ReplicationController": "rc",
    "ReplicaSet": "rs",
    "Deployment": "deploy",
    "StatefulSet": "sts",
    "DaemonSet": "ds",
}
"""The short names that kubectl accepts."""


class Head(NamedTuple):
    """The texts of a head. Each further line has the topic that ends its id."""

    name: str
    title: Words
    counts: Counts
    color: str
    lines: tuple[tuple[str, Words], ...] = ()
    is_acting: bool = False
    is_idle: bool = False


def identify_owner(name: str) -> str:
    """Return the part of an id that names an owner. It always has three segments."""
    return {NO_OWNER: "none//none", STATIC: "Node//static", FOLDED: "more//more"}.get(name, name)


@lru_cache(maxsize=1_024)
def draw_frame(name: str, box: Box, color: str, *, is_idle: bool) -> Shape:
    """Draw the outline that joins a head and its Pods."""
    stroke = "grey" if is_idle else choose_outline(color)
    return Rect(f"row/{identify_owner(name)}", *box, r=7, stroke=stroke, width=1, layer=1)


@lru_cache(maxsize=1_024)
def draw_head(head: Head, box: Box, *, is_one_line: bool) -> Shape:
    """Draw a head. If it `is_one_line`, its counts stand beside its title."""
    shape_id = f"owner/{identify_owner(head.name)}"
    stroke = "grey" if head.is_idle else choose_outline(head.color)
    outline = Rect(
        f"{shape_id}/box",
        0,
        0,
        box.w,
        box.h,
        r=7,
        fill="card" if head.is_idle else f"wash:{head.color}",
        stroke="orange" if head.is_acting else stroke,
        width=3 if head.is_acting else 1,
    )
    room = box.w - 2 * MARGIN
    line_count = (1 if is_one_line else 2) + len(head.lines)
    y = min(box.h / 2 - (line_count - 1) * LINE / 2, LINE + 3)
    title_room = room
    if is_one_line:
        counts = _fit_counts(head.counts, max(room / 3, room - widest(head.title, weight=600) - 8))
        title_room -= widest(counts) + 6
        counts_label = body_right(f"{shape_id}/counts", box.w - MARGIN, y, counts)
    else:
        counts_label = body_text(
            f"{shape_id}/counts", MARGIN, y + LINE, _fit_counts(head.counts, room)
        )
    shapes = [outline, _write_title(shape_id, head.title, y, title_room), counts_label]
    y += LINE * (not is_one_line)
    for topic, text in head.lines:
        y += LINE
        ink = "text:orange" if topic.startswith("note") else "ink"
        shapes.append(body_text(f"{shape_id}/{topic}", MARGIN, y, fit(text, room), fill=ink))
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=2, label=head.title)


def _fit_counts(counts: Counts, width: float) -> Words:
    """Return the longest form of the counts that fits."""
    return next((text for text in counts if widest(text) <= width), fit(counts[-1], width))


def _write_title(shape_id: str, title: Words, y: float, width: float) -> Shape:
    text = Words(*(_fit_title(text, width / BOLD) for text in title))
    return bold_text(f"{shape_id}/name", MARGIN, y, text, label=title if text != title else None)


def _fit_title(title: str, width: float) -> str:
    """Shorten the kind first, and then the name."""
    if text_width(title) <= width:
        return title
    image = title.removeprefix("ReplicaSet for ").removesuffix(" 的 ReplicaSet")
    if image != title:
        short_title = f"ReplicaSet {image}"
        return short_title if text_width(short_title) <= width else label_name(image, width)
    kind, _, name = title.partition(" ")
    if kind not in SHORT_KINDS:
        return fit(title, width)
    short_title = f"{SHORT_KINDS[kind]}/{name}"
    return short_title if text_width(short_title) <= width else label_name(name, width)


def wrap_lines(text: Words, width: float, count: int) -> list[Words]:
    """Break a text into at most `count` lines. Both languages get the same number of them."""
    if count < 1:
        return []
    columns = []
    for language_text in text:
        lines = wrap(language_text, width)
        lines[count - 1 :] = [" ".join(lines[count - 1 :])] if lines[count - 1 :] else []
        columns.append([fit(line, width) for line in lines])
    # An empty line would look like a lost translation.
    length = max(map(len, columns))
    padded = ([*lines, *[" "] * (length - len(lines))] for lines in columns)
    return [Words(en, zh) for en, zh in zip(*padded, strict=True)]


@lru_cache(maxsize=256)
def draw_problem(  # noqa: PLR0917 (a cache key)
    name: str,
    text: Words,
    x: float,
    y: float,
    width: float,
    lines: int,
    *,
    is_assumption: bool = False,
) -> Shape:
    """Draw a problem, or an assumption of the run, across all columns."""
    color, icon = ("orange", "question") if is_assumption else ("vermillion", "alert")
    shape_id = f"problem/{identify_owner(name)}"
    texts = wrap_lines(text, width - 30, lines)
    shapes: list[Shape] = [
        Rect(f"{shape_id}/box", 0, 0, width, len(texts) * LINE, r=4, fill=f"wash:{color}"),
        Icon(f"{shape_id}/icon", 12, LINE / 2, icon, size=12, fill=color),
    ]
    for number, line in enumerate(texts):
        line_y = (number + 0.5) * LINE
        shapes.append(body_text(f"{shape_id}/{number}", 24, line_y, line, fill=f"text:{color}"))
    return Group(shape_id, x, y, tuple(shapes), layer=2, label=text)


def draw_link(name: str, top: float, y: float) -> Shape:
    """Draw the arrow from a band to one of its rows."""
    shape_id = f"link/{name}"
    shapes = (
        Line(f"{shape_id}/down", 5, top, 5, y, stroke="muted"),
        Line(f"{shape_id}/across", 5, y, INDENT - 1, y, stroke="muted", arrow=True),
    )
    return Group(shape_id, 0, 0, shapes, layer=2)


# -- bands -----------------------------------------------------------------------------------------


@lru_cache(maxsize=512)
def draw_band(
    prefix: str, band: Band, blocks: tuple[Block, ...], box: Box, title_width: float
) -> Shape:
    """Draw a band. Without a `title_width`, its blocks stand below its title."""
    shape_id = f"{prefix}/{band.name}"
    is_busy = band.stance in {"acts", "waits"}
    shapes: list[Shape] = [
        Rect(
            f"{shape_id}/box",
            0,
            0,
            box.w,
            box.h,
            r=7,
            fill="wash:orange" if is_busy else "card",
            stroke="orange" if is_busy else "muted",
            width=3 if band.stance == "acts" else 1,
        )
    ]
    first_y = LINE / 2 + 4
    verb_width = VERB_WIDTH if title_width else 0.0
    if title_width:
        room = title_width - MARGIN
        shapes.append(_write_title(shape_id, band.title, first_y, room))
        counts = _fit_counts((band.counts, band.short_counts or band.counts), room)
        shapes.append(body_text(f"{shape_id}/counts", MARGIN, first_y + LINE, counts))
        area = Box(title_width + MARGIN, first_y, box.w - title_width - MARGIN - verb_width, 0)
    else:
        counts = _fit_counts((band.counts, band.short_counts or band.counts), box.w / 2)
        room = box.w - 2 * MARGIN - widest(counts) - 6
        shapes.append(_write_title(shape_id, band.title, first_y, room))
        shapes.append(body_right(f"{shape_id}/counts", box.w - MARGIN, first_y, counts))
        area = Box(MARGIN, first_y + LINE, box.w - MARGIN, 0)
    shapes += _write_blocks(shape_id, blocks, area)
    if band.stance and verb_width:
        ink = "text:orange" if is_busy else "muted"
        verb = VERBS[band.stance]
        shapes.append(bold_right(f"{shape_id}/verb", box.w - MARGIN, box.h / 2, verb, fill=ink))
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=2, label=band.title)


def _write_blocks(shape_id: str, blocks: tuple[Block, ...], area: Box) -> Iterator[Shape]:
    """Yield blocks side by side. Of two, the second has the longer words."""
    shares = (1.0,) if len(blocks) == 1 else (0.43, 0.57)
    x = area.x
    for block, share in zip(blocks, shares, strict=False):
        width = area.w * share - 4
        y = area.y if block.remark.en else area.y + LINE / 2
        weight = 600 if widest(block.text, weight=600) <= width else 400
        ink = "text:orange" if block.is_at_limit else "ink"
        text = fit(block.text, width)
        yield body_text(f"{shape_id}/{block.topic}", x, y, text, weight=weight, fill=ink)
        if block.remark.en:
            remark = fit(block.remark, width)
            yield body_text(f"{shape_id}/{block.topic}/remark", x, y + LINE, remark, fill="muted")
        x += area.w * share


def draw_effect(band: Band, y: float, width: float) -> Shape:
    """Draw the arrow from an autoscaler to its target."""
    shape_id = f"scaler/{band.name}/effect"
    color = "orange" if band.stance == "acts" else "muted"
    shapes: list[Shape] = [
        Line(f"{shape_id}/arrow", 24, 0, 24, ARROW - 1, stroke=color, width=2, arrow=True)
    ]
    if band.effect.en:
        ink = "text:orange" if band.stance == "acts" else "muted"
        text = fit(as_bilingual(band.effect), width - 40)
        # Among several workloads, the text lies across the columns of the nodes.
        ground = Box(30, 1, widest(text) + 8, ARROW - 2)
        shapes.append(Rect(f"{shape_id}/ground", *ground, r=3, fill="paper"))
        shapes.append(body_text(f"{shape_id}/text", 34, ARROW / 2, text, fill=ink))
    return Group(shape_id, 0, y, tuple(shapes), layer=2)

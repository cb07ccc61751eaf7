"""The Pods and claims in one cell. If they do not fit, they get smaller, or are counted."""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from math import ceil
from typing import NamedTuple

from k8sedu.kube.views.cluster.picture.arrangement import (
    CLAIM,
    CLAIM_GAP,
    COMPACT,
    FULL,
    LINE,
    STYLES,
    Room,
    Style,
    measure_slot,
)
from k8sedu.kube.views.cluster.picture.board import (
    MISSING,
    NOT_RUNNING,
    STILL_RUNS,
    STRAY,
    Claim,
    Pod,
)
from k8sedu.kube.views.cluster.picture.owners import kind_of_owner
from k8sedu.kube.views.looks import POD_LOOKS, Look, Paint
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Detail, Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest

LAYER = 3
MIN_COUNT_WIDTH = 19.0
LOOKS = {
    **POD_LOOKS,
    MISSING: Look(Words("missing", "缺少"), "plus", "orange"),
    STRAY: Look(STILL_RUNS, "alert", "vermillion"),
}
LISTED_READY = Words("listed ready", "记为就绪")
SHORT_WORDS = {"completed": "done", "OOMKilled": "OOM", "terminating": "stopping"}
GENERATED_SUFFIX = re.compile(r"-([bcdfghjklmnpqrstvwxz2456789]{5}|\d+)$")
type DescribePod = Callable[[Pod], tuple[Detail, ...]]


class Slot(NamedTuple):
    """A Pod with its claim below it. Either may be absent."""

    pod: Pod | None
    claim: Claim | None = None


class Cell(NamedTuple):
    """The area of one row in one column."""

    id: str
    box: Box
    pods: Sequence[Pod]
    claims: Sequence[Claim]


def draw_cell(cell: Cell, style: Style, room: Room, describe: DescribePod) -> Iterator[Shape]:
    """Draw a cell in a style, or in the first denser one that fits."""
    is_countable = all(pod.number == 1 for pod in cell.pods)
    for candidate in STYLES[STYLES.index(style) :] if is_countable else ():
        # Beside Pods with names, a count says more than a few dots.
        if style in {FULL, COMPACT} and candidate not in {FULL, COMPACT}:
            break
        slots = _fill_slots(cell, is_stacked=candidate is FULL and room.has_claims)
        height = measure_slot(candidate, room)
        if boxes := _place_slots(cell.box, len(slots), candidate, height):
            for slot, box in zip(slots, boxes, strict=True):
                yield from _draw_slot(slot, box, candidate, room, describe)
            return
    yield from _draw_counts(cell)


def _fill_slots(cell: Cell, *, is_stacked: bool) -> list[Slot]:
    claims = list(cell.claims)
    slots = []
    for pod in cell.pods:
        own = [claim for claim in claims if claim.pod == pod.key and pod.state != STRAY]
        claims = [claim for claim in claims if claim not in own]
        slots.append(Slot(pod, own.pop(0) if own and is_stacked else None))
        slots += (Slot(None, claim) for claim in own)
    return slots + [Slot(None, claim) for claim in claims]


@lru_cache(maxsize=1_024)
def _place_slots(area: Box, count: int, style: Style, height: float) -> tuple[Box, ...]:
    """Return the boxes of some slots, or none if they do not fit."""
    per_line = int((area.w + style.gap) // (style.min_width + style.gap))
    max_lines = int((area.h + style.gap + 0.01) // (height + style.gap))
    if count > per_line * max_lines:
        return ()
    lines = ceil(count / per_line)
    # Wide Pods have room for longer words, as long as they need no further line.
    per_line = max(ceil(count / lines), int((area.w + style.gap) // (style.max_width + style.gap)))
    width = round(min((area.w + style.gap) / per_line - style.gap, style.max_width), 1)
    top = area.y + (area.h - max_lines * (height + style.gap) + style.gap) / 2
    return tuple(
        Box(
            area.x + number % per_line * (width + style.gap),
            top + number // per_line * (height + style.gap),
            width,
            height,
        )
        for number in range(count)
    )


def _draw_slot(
    slot: Slot, box: Box, style: Style, room: Room, describe: DescribePod
) -> Iterator[Shape]:
    is_stacked = style is FULL and room.has_claims
    if slot.pod is not None:
        pod_box = box._replace(h=box.h - CLAIM_GAP - CLAIM) if is_stacked else box
        yield _draw_pod(slot.pod, pod_box, style, describe(slot.pod))
    if slot.claim is not None:
        claim_box = box._replace(y=box.y + box.h - CLAIM, h=CLAIM) if is_stacked else box
        yield _draw_claim(slot.claim, claim_box, is_mounted=slot.pod is not None)


# -- Pods ------------------------------------------------------------------------------------------


def paint_pod(state: str, color: str) -> Paint:
    """Return the colors of a Pod. Only a ready Pod is solid."""
    if state in {MISSING, STRAY}:
        return Paint("paper", color, f"text:{color}")
    paint = LOOKS[state].paint(color)
    return paint if state == "Ready" else paint._replace(stroke=choose_outline(paint.stroke))


def choose_outline(color: str) -> str:
    """Return the color of a thin line. Plain yellow is too faint on white."""
    return f"text:{color}" if color == "yellow" else color


def identify_pod(pod: Pod) -> str:
    """Return the id of a Pod's shape."""
    if pod.state == MISSING:
        return f"slot/{kind_of_owner(pod.owner)}/{pod.key}"
    return f"pod/{pod.key}#{pod.node}" if pod.state == STRAY else f"pod/{pod.key}"


@lru_cache(maxsize=8_192)  # the player sends only the shapes that are not the same objects
def _draw_pod(pod: Pod, box: Box, style: Style, details: tuple[Detail, ...]) -> Shape:
    shape_id = identify_pod(pod)
    # A Pod that is listed as ready, but does not run, must not look healthy.
    drawn_state = "Error" if pod.state == "Ready" and NOT_RUNNING in pod.tags else pod.state
    look = LOOKS[pod.state]
    paint = paint_pod(drawn_state, pod.color)
    full_name = pod.key.rpartition("/")[2] if _has_name(pod) else ""
    shapes: list[Shape] = [_draw_box(f"{shape_id}/box", box, drawn_state, paint)]
    if style is FULL:
        shapes += _write_lines(pod, box, paint.ink)
    elif style is COMPACT and not full_name:
        shapes.append(Label(f"{shape_id}/state", box.w / 2, box.h / 2, look.words, fill=paint.ink))
    elif style is COMPACT:
        name = fit(shorten_pod_name(pod, box.w - 20), box.w - 20)
        shapes.append(Icon(f"{shape_id}/icon", 10, box.h / 2, look.icon, size=10, fill=paint.ink))
        shapes.append(
            Label(
                f"{shape_id}/name",
                18,
                box.h / 2,
                name,
                anchor="start",
                fill=paint.ink,
                label=full_name,
            )
        )
    elif box.w > 12:
        shapes.append(
            Icon(f"{shape_id}/icon", box.w / 2, box.h / 2, look.icon, size=10, fill=paint.ink)
        )
    if pod.is_unconfirmed and box.w > 12:
        shapes.append(
            Circle(f"{shape_id}/doubt", box.w - 2, 2, 6, fill="paper", stroke="vermillion")
        )
        shapes.append(
            Icon(f"{shape_id}/doubt/icon", box.w - 2, 2, "question", size=8, fill="vermillion")
        )
    if pod.service and box.w > 12:
        shapes += draw_endpoint_mark(shape_id, 2, 2)
    label = full_name or look.words
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=LAYER, label=label, details=details)


def draw_endpoint_mark(shape_id: str, x: float, y: float) -> tuple[Shape, ...]:
    """Draw the sign that a Service shares with its endpoints."""
    return (
        Circle(f"{shape_id}/endpoint", x, y, 6, fill="paper", stroke="ink", width=1),
        Icon(f"{shape_id}/endpoint/icon", x, y, "arrow", size=8, fill="ink"),
    )


def _has_name(pod: Pod) -> bool:
    return pod.state != MISSING or kind_of_owner(pod.owner) == "StatefulSet"


def _draw_box(shape_id: str, box: Box, state: str, paint: Paint) -> Rect:
    is_small = box.w <= 12
    return Rect(
        shape_id,
        0,
        0,
        box.w,
        box.h,
        r=min(8, box.h / 3),
        fill=paint.fill,
        stroke=paint.stroke,
        width=1 if is_small else 1.5,
        dashed=state not in {"Ready", "Completed"} and not is_small,
    )


def _write_lines(pod: Pod, box: Box, ink: str) -> Iterator[Shape]:
    """Yield the name, the state and the tags of a large Pod."""
    shape_id = identify_pod(pod)
    tags = pod.tags[: round((box.h - FULL.height) / (LINE - 2))]
    line_count = _has_name(pod) + 1 + len(tags)
    y = box.h / 2 - (line_count - 1) * (LINE - 2) / 2
    middle = box.w / 2
    if _has_name(pod):
        name = shorten_pod_name(pod, (box.w - 4) / BOLD)
        full_name = pod.key.rpartition("/")[2]
        yield Label(f"{shape_id}/name", middle, y, name, weight=600, fill=ink, label=full_name)
        y += LINE - 2
    words = _fit_state(pod.state, box.w - 2)
    has_check = pod.state == "Ready" and not pod.is_unconfirmed
    if has_check:
        yield Icon(f"{shape_id}/icon", middle - 20, y, "check", size=10, fill=ink)
    elif pod.state == "Ready" and widest(LISTED_READY) <= box.w - 2:
        words = LISTED_READY
    yield Label(f"{shape_id}/state", middle + 6 * has_check, y, words, fill=ink)
    for tag in tags:
        y += LINE - 2
        weight = 600 if tag.is_alarming else 400
        is_short = widest(tag.text) > box.w - 3 and tag.short_text
        text = fit(tag.short_text if is_short else tag.text, box.w - 3)
        yield Label(f"{shape_id}/{tag.topic}", middle, y, text, weight=weight, fill=ink)


def _fit_state(state: str, width: float) -> Words:
    words = LOOKS[state].words
    # A word that only just fits would touch the outline of its box.
    if widest(words) > width - 4:
        words = Words(*(SHORT_WORDS.get(text, text) for text in words))
    return words if widest(words) <= width else fit(words, width - 4)


def shorten_pod_name(pod: Pod, width: float) -> str:
    """Return the label of a Pod. Its row names its owner, so a generated suffix is enough.

    >>> shorten_pod_name(
    ...     Pod("default/web-df9bb9bf4-7xs6b", "", "Ready", "blue", "ReplicaSet/x"), 60
    ... )
    '7xs6b'
    >>> [
    ...     shorten_pod_name(Pod(key, "", "", "", "StatefulSet/x"), 60)
    ...     for key in ("db-0", "postgresql-0")
    ... ]
    ['db-0', 'post…-0']
    """
    name = pod.key.rpartition("/")[2]
    suffix = GENERATED_SUFFIX.search(name)
    is_ordinal = suffix is not None and kind_of_owner(pod.owner) == "StatefulSet"
    has_owner_in_name = name.startswith(pod.owner.rpartition("/")[2][:20] or "/")
    if (
        suffix
        and len(suffix[1]) == 5
        and not is_ordinal
        and (has_owner_in_name or text_width(name) > width)
    ):
        return suffix[1]
    return shorten_numbered_name(name, width)


def shorten_numbered_name(name: str, width: float) -> str:
    """Return a name that fits, with its final number."""
    stem, _, number = name.rpartition("-")
    if text_width(name) <= width or not number.isdecimal():
        return label_name(name, width)
    return f"{fit(stem, width - text_width('-' + number))}-{number}"


# -- claims and counts -----------------------------------------------------------------------------


@lru_cache(maxsize=1_024)
def _draw_claim(claim: Claim, box: Box, *, is_mounted: bool) -> Shape:
    shape_id = f"claim/{claim.key}"
    name = claim.key.rpartition("/")[2]
    is_bound = claim.phase == "Bound"
    shapes: list[Shape] = [
        Rect(
            f"{shape_id}/box",
            0,
            0,
            box.w,
            box.h,
            r=2,
            fill="paper",
            stroke=choose_outline(claim.color),
            dashed=not is_bound,
        )
    ]
    if is_mounted:
        x = box.w / 2
        shapes.append(Line(f"{shape_id}/mount", x, -CLAIM_GAP, x, 0, stroke=claim.color, width=2))
    if box.w >= COMPACT.min_width:
        text = shorten_numbered_name(name, box.w - 2)
        shapes.append(Label(f"{shape_id}/name", box.w / 2, box.h / 2, text, label=name))
    elif box.w > 12:
        shapes.append(Icon(f"{shape_id}/icon", box.w / 2, box.h / 2, "disk", size=11))
    details = (("PersistentVolumeClaim", name), (Words("phase", "阶段"), claim.phase))
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=LAYER, label=name, details=details)


def _draw_counts(cell: Cell) -> Iterator[Shape]:
    """Draw one line for each state. The last line takes all states that have no room."""
    counts: Counter[tuple[str, str]] = Counter()
    for pod in cell.pods:
        counts[pod.state, pod.color] += pod.number
    area = cell.box
    pitch = COMPACT.height + 1
    max_lines = max(int((area.h + 1) // pitch), 1)
    lines: list[tuple[int, Words, str, str]] = [
        (count, _fit_state(state, 60), state, color)
        for (state, color), count in counts.most_common()
    ]
    if len(lines) > max_lines:
        # A missing Pod must not be counted with those that exist. The head still implies it.
        lines = [line for line in lines if line[2] != MISSING]
    if len(lines) > max_lines:
        rest = sum(line[0] for line in lines[max_lines - 1 :])
        word = Words("more", "个其他") if max_lines > 1 else Words("Pods", "个 Pod")
        lines[max_lines - 1 :] = [(rest, word, "Unknown", "grey")]
    if cell.claims and len(lines) < max_lines:
        lines.append((len(cell.claims), Words("claims", "个申领"), "Unknown", "grey"))
    top = area.y + (area.h - len(lines) * pitch + 1) / 2
    width = min(area.w, FULL.max_width + 20)
    left = area.x
    if width < MIN_COUNT_WIDTH:  # two digits need the padding of a narrow column
        left -= (MIN_COUNT_WIDTH - width) / 2
        width = MIN_COUNT_WIDTH
    for number, (count, word, state, color) in enumerate(lines):
        prefix = "slot" if state == MISSING else "crowd"
        shape_id = f"{prefix}/{cell.id}/count-{number}"
        box = Box(left, top + number * pitch, width, COMPACT.height)
        paint = paint_pod(state, color)
        full_text = say("{n} {x}", "缺 {n} 个" if state == MISSING else "{n} {x}", n=count, x=word)
        text = full_text if widest(full_text) <= width - 2 else str(count)
        shapes = (
            _draw_box(f"{shape_id}/box", box, state, paint),
            Label(f"{shape_id}/text", width / 2, box.h / 2, text, fill=paint.ink),
        )
        yield Group(shape_id, box.x, box.y, shapes, layer=LAYER, label=full_text)

"""The picture of a container in its Pod's house, with its state, its probe results, and its memory
usage.

From top to bottom, a room has a title, as many lines about the state and the probes as fit, and a
memory bar. Each line is drawn at y = 0 and then moved to its row. A `role` is a color of the theme.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.layout import FONT_SIZE, ROW
from k8sedu.kube.views.looks import CONTAINER_LOOKS, Look
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Countdown, Ramp
from k8sedu.stage.scenes.shapes import Arc, Detail, Group, Icon, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen

BAR = 9.0
"""The height of the memory bar."""
MIN_ROOM_HEIGHT = 22.0
"""The minimum height of a container's room, which is enough for the container's name."""
_ICON_X = 14
_TEXT_X = 26
_TITLE_Y = 14


class Span(NamedTuple):
    """The time during which a picture is shown."""

    start_us: int
    end_us: int


PROBES = {
    "startup": Words("started?", "启动？"),
    "readiness": Words("ready?", "就绪？"),
    "liveness": Words("alive?", "正常？"),
}
ANSWERS = {
    "": Words("…", "…"),
    "yes": Words("yes", "是"),
    "no": Words("no", "否"),
    "no answer": Words("silence", "无回答"),
}


def state_of(container: Frozen) -> str:
    """Return the state of a container for its picture.

    >>> state_of(Frozen(state="running", is_ready=False, probes=Frozen(readiness=Frozen())))
    'unready'
    """
    if container.state == "running":
        return (
            "unready" if "readiness" in container.probes and not container.is_ready else "running"
        )
    return (
        "done" if container.state == "ended" and not container.exit_code else str(container.state)
    )


def draw_container_room(
    name: str,
    container: Frozen,
    box: Box,
    span: Span,
    *,
    role: str,
    node_memory: int,
    active_probe: str = "",
    details: tuple[Detail, ...] = (),
) -> Group:
    """Draw a container.

    Args:
        name: `web/app`.
        container: the state of the container.
        box: where to draw the container.
        span: the time during which this picture is shown, in which memory and clocks keep changing.
        role: the color of the container's Pod.
        node_memory: the node's memory, which is the scale for a container without a limit.
        active_probe: the probe that is currently running.
        details: the rows of the container's card.
    """
    shape_id = f"room/{name}"
    look = CONTAINER_LOOKS[state_of(container)]
    # The warning color overrides the color of the Pod.
    edge = look.role if look.role == "vermillion" else role
    fill = "paper" if look.fill == "empty" else f"tint:{edge}"
    shapes: list[Shape] = [
        Rect(f"{shape_id}/box", 0, 0, box.w, box.h, r=6, fill=fill, stroke=edge, dashed=look.dashed)
    ]
    shapes += _draw_title(shape_id, name.partition("/")[2], container, box, look)
    lines = [
        *_draw_state(shape_id, container, look, span),
        *_draw_probes(shape_id, container, active_probe),
    ]
    uses_memory = bool(container.memory)
    has_label = uses_memory and box.h >= MIN_ROOM_HEIGHT + 2 * ROW + BAR
    bar_height = BAR + 6 if uses_memory else 0
    label_height = ROW if has_label else 0
    max_lines = int((box.h - MIN_ROOM_HEIGHT - bar_height - label_height) // ROW)
    for number, line in enumerate(lines[: max(max_lines, 1)], start=1):
        shapes.append(Group(f"{line[-1].id}/line", 0, _TITLE_Y + ROW * number, line))
    if uses_memory:
        shapes += _draw_memory_bar(shape_id, container, box, span, node_memory, has_label=has_label)
    description = Words(f"{name}: {look.words.en}", f"{name}：{look.words.zh}")
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=4, label=description, details=details)


def _draw_title(
    shape_id: str, name: str, container: Frozen, box: Box, look: Look
) -> Iterator[Shape]:
    """Draw the name, and the number of restarts."""
    note = (
        f"{container.restarts}"
        if container.restarts
        else {"main": "", "init": "init", "sidecar": "sidecar"}[container.kind]
    )
    max_width = box.w - 30 - (text_width(note, FONT_SIZE) + 20 if note else 0)
    yield Icon(f"{shape_id}/icon", _ICON_X, _TITLE_Y, look.icon, size=12, fill="ink")
    yield bold_text(
        f"{shape_id}/name", _TEXT_X, _TITLE_Y, fit(name, max_width, FONT_SIZE), size=FONT_SIZE
    )
    if note:
        yield body_right(f"{shape_id}/note", box.w - 8, _TITLE_Y, note, size=FONT_SIZE)
    if container.restarts:
        x = box.w - 16 - text_width(note, FONT_SIZE)
        yield Icon(f"{shape_id}/restarts", x, _TITLE_Y, "restart", size=12)


def _draw_state(
    shape_id: str, container: Frozen, look: Look, span: Span
) -> Iterator[tuple[Shape, ...]]:
    """Yield the shapes of each line about the container's state or its remaining wait."""
    has_failed = container.exit_code and container.state in {"ended", "backing off"}
    if has_failed:
        exit_text = f"{container.reason} ({container.exit_code})"
        yield (body_text(f"{shape_id}/end", _TEXT_X, 0, exit_text, size=FONT_SIZE),)
    templates = {"stopping": Words("SIGKILL in {} s", "{} 秒后 SIGKILL")}
    due_us = 1_000 * container.until_ms  # 0 if the container waits for nothing
    if due_us and due_us <= span.start_us:  # after a long back-off, the next sync comes later
        overdue = Words("at the next sync", "下次同步时")
        yield (body_text(f"{shape_id}/state", _TEXT_X, 0, overdue, size=FONT_SIZE),)
    elif due_us and container.state in {"backing off", "no image", "stopping"}:
        template = templates.get(container.state, Words("again in {} s", "{} 秒后再试"))
        ring = _draw_countdown_ring(shape_id, container, due_us, span)
        countdown = Countdown(due_us, template, unit_us=1_000_000)
        yield ring, body_text(f"{shape_id}/state", _TEXT_X, 0, countdown, size=FONT_SIZE)
    elif not has_failed:
        yield (body_text(f"{shape_id}/state", _TEXT_X, 0, look.words, size=FONT_SIZE),)


def _draw_countdown_ring(shape_id: str, container: Frozen, due_us: int, span: Span) -> Arc:
    """Draw a ring that shrinks during the wait."""
    total_us = max(due_us - 1_000 * container.since_ms, 1)
    fractions_left = [min(max((due_us - time_us) / total_us, 0.0), 1.0) for time_us in span]
    return Arc(
        f"{shape_id}/clock",
        _ICON_X,
        0,
        5.5,
        Ramp(*span, *fractions_left),
        stroke="vermillion",
        width=3,
    )


def _draw_probes(
    shape_id: str, container: Frozen, active_probe: str
) -> Iterator[tuple[Shape, ...]]:
    """Draw a line with the latest result of each active probe."""
    if container.state not in {"running", "stopping"}:
        return
    has_started = container.probes.get("startup", Frozen(answer="yes")).answer == "yes"
    for kind, result in container.probes.items():
        # The startup probe runs until it succeeds, and the others run only after that.
        is_active = not has_started if kind == "startup" else has_started
        if not is_active:
            continue
        question = PROBES[kind]
        answer = ANSWERS[result.answer]
        # "2/3" counts the failures until the container is killed, which readiness never causes.
        count = (
            f" {result.times}/{result.needed}"
            if result.answer in {"no", "no answer"} and kind != "readiness"
            else ""
        )
        text = Words(f"{question.en} {answer.en}{count}", f"{question.zh}{answer.zh}{count}")
        icon = {"yes": "check", "": "dot"}.get(result.answer, "cross")
        weight = 600 if kind == active_probe else 400
        symbol = Icon(f"{shape_id}/{kind}/icon", _ICON_X, 0, icon, size=10, fill="ink")
        yield (
            symbol,
            body_text(f"{shape_id}/{kind}", _TEXT_X, 0, text, size=FONT_SIZE, weight=weight),
        )


def _draw_memory_bar(
    shape_id: str, container: Frozen, box: Box, span: Span, node_memory: int, *, has_label: bool
) -> Iterator[Shape]:
    """Draw a bar that shows the memory usage relative to the limit, or to the node's memory if
    there is no limit.
    """
    max_bytes = container.limit or node_memory
    left = 9.0
    width = box.w - 18
    y = box.h - BAR - 6
    final_bytes = container.memory + container.growth * (span.end_us - span.start_us) / 1e6
    bar_widths = (
        [min(amount / max_bytes, 1.0) * width for amount in (container.memory, final_bytes)]
        if max_bytes
        else [0.0, 0.0]
    )
    if container.limit:
        limit = Words(f"limit {mebibytes(container.limit)}", f"限制 {mebibytes(container.limit)}")
    else:
        limit = Words("no limit", "没有限制")
    long_label = Words(f"memory, {limit.en}", f"内存，{limit.zh}")
    label = long_label if text_width(long_label.en, FONT_SIZE) < width else limit
    if has_label:
        yield body_text(f"{shape_id}/limit", left, y - 10, label, size=FONT_SIZE)
    yield Rect(
        f"{shape_id}/memory", left, y, width, BAR, r=3, fill="paper", stroke="muted", width=1
    )
    yield Rect(f"{shape_id}/used", left, y, Ramp(*span, *bar_widths), BAR, r=3, fill="ink")

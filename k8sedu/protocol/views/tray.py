"""Draw what you can do next in a lab: the messages in flight and the running timers, as buttons.

Delayed messages come last, so delaying a message makes room for one that did not fit.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.protocol.views.captions import message_text
from k8sedu.stage.animation.document import Action
from k8sedu.stage.layout.text_styles import body_text, muted_right, muted_text
from k8sedu.stage.scenes.shapes import Group, Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen

PITCH = 28.0
HEAD = 24.0
MAX_TRAY_LINES = 8
DELIVER = Action("deliver", Words("deliver", "送达"))
DROP = Action("drop", Words("drop", "丢弃"))
DUPLICATE = Action("duplicate", Words("deliver a copy", "送达一份副本"))
MENUS = {
    "message": (DELIVER, DROP, Action("delay", Words("delay", "推迟")), DUPLICATE),
    "delayed": (DELIVER, DROP, DUPLICATE),
    "timer": (Action("timeout", ""),),
    "up": (Action("crash", Words("crash", "崩溃")),),
    "down": (Action("restart", Words("restart", "重启")),),
}
CHIP_STYLES = {
    "message": ("arrow", "blue"),
    "delayed": ("pause", "grey"),
    "timer": ("clock", "purple"),
}


class Chip(NamedTuple):
    """A message or a timer in the tray: its shape's id, its menu, its text and its full name."""

    id: str
    menu: str
    text: str
    label: str | Words


def tray_height(frames: list[Frozen], width: float) -> float:
    """Return the room that the fullest tray of a film needs."""
    lines = (line + 1 for frame in frames for _, _, line, _ in _place_chips(frame, width))
    return HEAD + min(max([2, *lines]), MAX_TRAY_LINES) * PITCH


def tray_shapes(frame: Frozen, width: float, top: float) -> Iterator[Shape]:
    """Yield the tray of a frame."""
    yield Line("tray/edge", 0, top + 1, width, top + 1, width=1)
    placed = list(_place_chips(frame, width))
    title = Words("Click a message or a timer", "点击一条消息或一个计时器")
    if not placed:
        title = Words("No messages in flight, and no timers", "没有在途消息，也没有计时器")
    yield muted_text("tray/title", 4, top + 13, title)
    visible = [
        (chip, x, line, chip_width) for chip, x, line, chip_width in placed if line < MAX_TRAY_LINES
    ]
    if len(visible) < len(placed):
        overflow = say("{count} more", "还有 {count} 个", count=len(placed) - len(visible))
        yield muted_right("tray/more", width - 4, top + 13, overflow)
    for chip, x, line, chip_width in visible:
        icon, role = CHIP_STYLES[chip.menu]
        box = Rect(
            f"{chip.id}/box", 0, 0, chip_width, 24, r=12, fill=f"wash:{role}", stroke=role, width=1
        )
        symbol = Icon(f"{chip.id}/icon", 13, 12, icon, size=12, fill=f"text:{role}")
        text = body_text(f"{chip.id}/text", 23, 12, chip.text)
        y = top + HEAD + line * PITCH
        yield Group(chip.id, x, y, (box, symbol, text), label=chip.label, menu=chip.menu)


def _list_chips(frame: Frozen) -> Iterator[Chip]:
    for name, node in frame.nodes.items():
        for timer in node.timers:
            label = say("fire {n}’s {t} timer", "触发 {n} 的 {t} 计时器", n=name, t=timer)
            yield Chip(f"timer/{name}/{timer}", "timer", f"{name} {timer}", label)
    for message in frame.in_flight:
        link = f"{message.sender}→{message.to}"
        menu = "delayed" if message.get("is_delayed") else "message"
        short_text = f"{link} {message_text(message)}"
        full_text = f"{link} {message_text(message, is_named=True)}"
        yield Chip(f"message/{message.message}", menu, short_text, full_text)


def _place_chips(frame: Frozen, width: float) -> Iterator[tuple[Chip, float, int, float]]:
    """Yield each chip with its x, its line and its width."""
    x = 2.0
    line = 0
    for chip in _list_chips(frame):
        text = fit(chip.text[:60], min(width - 44, 230))
        chip_width = text_width(text) + 37
        if x + chip_width > width:
            x = 2.0
            line += 1
        yield chip._replace(text=text), x, line, chip_width
        x += chip_width + 4

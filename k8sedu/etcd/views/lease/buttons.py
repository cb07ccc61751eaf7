"""The buttons for members and clients in the lab of leases."""

from __future__ import annotations

from collections.abc import Iterator

from k8sedu.etcd.views.lease.moments import Moment
from k8sedu.language import Words
from k8sedu.stage.scenes.axis import NOTES
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

CHIPS = 5
"""The number of members that a lab shows as buttons."""
CHIP_HEIGHT = 18
CHIP_PADDING = 8
CHIP_GAP = 3


def draw_member_buttons(moment: Moment, y: float) -> Iterator[Shape]:
    """Draw the members as buttons. Of many, the leader and the stopped ones come first."""
    nodes = moment.frame["nodes"]
    by_priority = sorted(
        nodes, key=lambda name: name != moment.leader and nodes[name]["status"] == "up"
    )
    visible = [name for name in nodes if name in by_priority[:CHIPS]]
    x = 0.0
    for name in visible:
        is_stopped = nodes[name]["status"] == "stopped"
        label = Words(f"member {name}", f"成员 {name}")
        if is_stopped:
            label = Words(f"{label.en}, crashed", f"{label.zh}，已崩溃")
        menu = "stopped-member" if is_stopped else "member"
        yield draw_button(
            f"member/{name}", (x, y), name, label=label, menu=menu, is_stopped=is_stopped
        )
        x += widest(name) + (CHIP_PADDING + CHIP_GAP)


def draw_button(
    name: str,
    position: tuple[float, float],
    text: str | Words,
    *,
    label: Words,
    menu: str,
    is_stopped: bool,
) -> Group:
    """Draw a button that opens a menu. `position` is the middle of its left edge."""
    width = widest(text) + CHIP_PADDING
    role = "vermillion" if is_stopped else "grey"
    box = (0.5, -CHIP_HEIGHT // 2, width, CHIP_HEIGHT)
    parts = (
        Rect(f"{name}/box", *box, r=5, fill="card", stroke=role, width=1, dashed=is_stopped),
        Label(f"{name}/name", width / 2, 0, text, fill="text:vermillion" if is_stopped else "ink"),
    )
    return Group(name, *position, parts, layer=NOTES, label=label, menu=menu)

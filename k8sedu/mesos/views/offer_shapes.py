"""What Mesos adds to the picture of a schedule: the open offers, and the dominant shares.

`frame.more` has the state that only Mesos records. A role is the name of a color.
"""

from collections.abc import Iterator, Mapping

from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen
from k8sedu.workload.views.overlay import FOOTER_Y
from k8sedu.workload.views.scene import FONT_SIZE, MAX_MACHINES, QUEUE_WIDTH, machine_boxes

_MAX_SHARE_ROWS = 4


def draw_offers(frame: Frozen, user_roles: Mapping[str, str], labels: Labels) -> Iterator[Shape]:
    """Yield each offer as a dashed frame inside the box of the machine, with the name of the
    framework.

    While an offer is open, more resources of the machine may become free and be offered to another
    framework. Then the second frame is drawn inside the first.
    """
    boxes = machine_boxes(list(frame.machines)[:MAX_MACHINES])
    offer_counts = dict.fromkeys(boxes, 0)
    for offer in frame.more.offers.values():
        box = boxes.get(offer.agent)
        if box is None:
            continue
        depth = offer_counts[offer.agent]
        offer_counts[offer.agent] += 1
        yield from _draw_offer(
            f"offer/{offer.agent}/{depth}",
            labels[offer.framework],
            box,
            user_roles.get(offer.framework, "grey"),
            depth,
        )


def _draw_offer(id_: str, framework: str, box: Box, role: str, depth: int) -> Iterator[Shape]:
    """Draw one offer. `depth` is the number of offers that the machine's box already shows."""
    inset = 4.0 + 4 * depth
    y = box.y + box.h - 22 - 20 * depth
    bounds = box.x + inset, box.y + inset, box.w - 2 * inset, box.h - 2 * inset
    yield Rect(id_, *bounds, r=6, stroke=role, width=2.5, dashed=True, layer=5)
    yield Rect(f"{id_}/tag", box.x + 8, y, box.w - 16, 18, r=9, fill=role, layer=6)
    text = fit(f"→ {framework}", box.w - 24, FONT_SIZE)
    center = (box.middle, y + 9)
    yield Label(
        f"{id_}/text", *center, text, size=FONT_SIZE, fill=f"on:{role}", weight=600, layer=7
    )


def draw_shares(frame: Frozen, user_roles: Mapping[str, str], labels: Labels) -> Iterator[Shape]:
    """Yield each framework's dominant share as a bar. The framework with the lowest share gets the
    next offer.
    """
    yield bold_text(
        "shares/title", 8, FOOTER_Y - 14, Words("dominant shares", "主导份额"), size=FONT_SIZE
    )
    has_master = frame.more.leads
    if not has_master:
        yield Icon(
            "shares/down", QUEUE_WIDTH - 4, FOOTER_Y - 14, "cross", size=14, fill="vermillion"
        )
    lowest = min((framework.share for framework in frame.more.frameworks.values()), default=0)
    for row, (name, framework) in enumerate(list(frame.more.frameworks.items())[:_MAX_SHARE_ROWS]):
        y = FOOTER_Y + 30 * row
        role = user_roles.get(name, "grey")
        yield body_text(
            f"shares/{name}/name",
            8,
            y + 6,
            labels[name],
            size=FONT_SIZE,
            label=labels.tooltip(name),
        )
        text = f"{100 * framework.share:.0f} %" + (" ←" if framework.share == lowest else "")
        weight = 600 if framework.share == lowest else 400
        yield body_right(
            f"shares/{name}/value", QUEUE_WIDTH + 8, y + 6, text, size=FONT_SIZE, weight=weight
        )
        yield Rect(
            f"shares/{name}/track",
            8,
            y + 15,
            QUEUE_WIDTH,
            6,
            r=3,
            fill="card",
            stroke="line",
            width=1,
        )
        yield Rect(
            f"shares/{name}/bar",
            8,
            y + 15,
            QUEUE_WIDTH * min(framework.share, 1),
            6,
            r=3,
            fill=role,
            layer=1,
        )

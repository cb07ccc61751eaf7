"""The card next to the picture of a node, which shows the output of `kubectl get pods`. This output
is always slightly out of date.
"""

from __future__ import annotations

from collections.abc import Iterator

from k8sedu.kube.kubelet.views.layout import FONT_SIZE, NAME_WIDTH, Layout
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text, muted_right
from k8sedu.stage.scenes.shapes import Label, Line, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen

ROW = 23.0
MAX_CARD_ROWS = 6
COLUMNS = {
    "name": (18.0, NAME_WIDTH),
    "ready": (106.0, 28.0),
    "status": (136.0, 130.0),
    "restarts": (284.0, 30.0),
}
"""Column → its left edge and its width. Restarts are right-aligned."""
_FIRST_ROW_Y = 48


def card_height(layout: Layout) -> float:
    """Return the height of the card, which has one line per Pod."""
    rows = min(layout.rows, MAX_CARD_ROWS)
    if layout.has_cable:
        rows += 1  # for the state of the node
    return 56 + ROW * rows


def card(frame: Frozen, layout: Layout) -> Iterator[Shape]:
    """Draw the card with the output of kubectl."""
    name_x, _ = COLUMNS["name"]
    restarts_x, _ = COLUMNS["restarts"]
    yield bold_text("card/command", name_x, 18, "kubectl get pods", size=FONT_SIZE)
    yield muted_right("card/restarts", restarts_x, 18, Words("restarts", "重启"), size=FONT_SIZE)
    yield Line("card/line", 18, 32, 284, 32)
    for row, (name, pod) in enumerate(list(frame.pods.items())[:MAX_CARD_ROWS]):
        y = _FIRST_ROW_Y + ROW * row
        tooltip = layout.labels.tooltip(name)
        yield body_text(
            f"card/{name}/name", name_x, y, layout.labels[name], size=FONT_SIZE, label=tooltip
        )
        for column, text in (("ready", pod.ready), ("status", pod.status)):
            x, width = COLUMNS[column]
            yield body_text(
                f"card/{name}/{column}", x, y, fit(text, width, FONT_SIZE), size=FONT_SIZE
            )
        yield body_right(f"card/{name}/restarts", restarts_x, y, str(pod.restarts), size=FONT_SIZE)
    if layout.has_cable:
        yield _draw_node_status(frame.node, _FIRST_ROW_Y + ROW * min(layout.rows, MAX_CARD_ROWS))


def _draw_node_status(node: Frozen, y: float) -> Label:
    """Draw the state of the node as the cluster sees it."""
    if node.is_lost:
        look = NODE_LOOKS["NotReady"]
    else:
        look = NODE_LOOKS["cut off" if node.is_cut else "Ready"]
    text = Words(f"node: {look.words.en}", f"节点：{look.words.zh}")
    x, _ = COLUMNS["name"]
    return body_text("card/node", x, y, text, size=FONT_SIZE, weight=600 if node.is_cut else 400)

"""Labels and marks that all parts of the picture of a Service share."""

from collections.abc import Iterable, Sequence
from typing import Any

from k8sedu.kube.proxy.views.service.moment import Origin, Routing
from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest
from k8sedu.stage.scenes.theme import HEALTH

ROLES = {"client": "orange", "outside": "purple", "others": "sky"}
"""Origin of a connection → its color. Each origin also has its own shape; see `draw_mark`."""
_HEALTH_BY_STATE = {
    "ready": HEALTH["healthy"],
    "not ready": HEALTH["failing"],
    "starting": HEALTH["waiting"],
    "terminating": HEALTH["gone"],
    "dead": HEALTH["failing"],
}
SIGNS = {state: (icon, role) for state, (role, icon) in _HEALTH_BY_STATE.items()}
"""State of a Pod or an endpoint → its icon and color."""
LONG_LIVED_X = 190.0
"""Where the note on the long-lived connection begins, to the right of the node's name."""
SHORT_NAME = 47.0
"""A label up to this width has room for larger letters, and for any counts beside it."""

ENDPOINT_WIDTH = 140
NODE_NAME_WIDTH = 104
NODE_NAME_BESIDE_ZONE_WIDTH = 84
POD_NAME_WIDTH = 92
_DIAMOND_SIZE_PER_RADIUS = 2.8


def label_moments(moments: Sequence[Routing]) -> Labels:
    """Return the labels of all Pods, nodes and endpoints of these moments."""
    pods = {pod for routing in moments for pod in routing.pods}
    nodes = {node.name for routing in moments for node in routing.others}
    nodes |= {moments[0].node, *(pod.node for pod in pods if pod.node)}
    has_zones = any(routing.zones for routing in moments)
    names = label_pods_and_nodes((pod.name for pod in pods), nodes, has_zones=has_zones)
    return Labels(label_names((pod.endpoint for pod in pods), ENDPOINT_WIDTH) | names)


def label_pods_and_nodes(
    pods: Iterable[str], nodes: Iterable[str], *, has_zones: bool = False
) -> Labels:
    """Return the labels that all pictures of a Service use."""
    node_width = NODE_NAME_BESIDE_ZONE_WIDTH if has_zones else NODE_NAME_WIDTH
    node_labels = label_names(nodes, node_width, weight=600)
    # Labels drop a prefix that all names share. Including the nodes preserves a StatefulSet's name.
    return Labels(label_names((*pods, *node_labels), POD_NAME_WIDTH, weight=600) | node_labels)


def name_text(shape_id: str, x: float, y: float, name: str, labels: Labels, **style: Any) -> Label:
    """Return the label of a name, with the full name on hover."""
    style.setdefault("anchor", "start")
    if text_width(labels[name]) > SHORT_NAME:
        style["size"] = LETTER
    return Label(shape_id, x, y, labels[name], label=labels.tooltip(name), **style)


def text(name: str, x: float, y: float, words: str | Words, room: float, **style: Any) -> Label:
    """Return a label of at most `room` px, with its full text on hover. By default it starts at
    `x`.
    """
    if style.get("weight", 400) >= 600:
        room /= BOLD
    if widest(words, style.get("size", LETTER)) > room:
        style["size"] = LETTER
    fitted = fit(words, room, style.get("size", LETTER))
    if fitted != words:
        style.setdefault("label", words)
    return Label(name, x, y, fitted, **{"anchor": "start", **style})


def draw_mark(name: str, x: float, y: float, origin: Origin, *, r: float = 5, **more: Any) -> Shape:
    """Draw a connection: a dot from the client, a diamond from outside, a square from others."""
    if origin == "all":  # the count includes more than the dots on screen
        return Icon(name, x, y, "check", size=_DIAMOND_SIZE_PER_RADIUS * r, fill="green", **more)
    role = ROLES[origin]
    if origin == "outside":
        return Icon(name, x, y, "diamond", size=_DIAMOND_SIZE_PER_RADIUS * r, fill=role, **more)
    if origin == "others":
        side = 2 * r - 1  # half a pixel smaller than the dot on every side
        return Rect(name, x - r + 0.5, y - r + 0.5, side, side, r=1, fill=role, **more)
    return Circle(name, x, y, r, fill=role, stroke="paper" if r > 5 else None, **more)


def draw_halo(box: Box) -> Rect:
    """Draw the orange edge around the part that acts now."""
    return Rect("acting", *box, r=8, stroke="orange", width=3.5, layer=5)

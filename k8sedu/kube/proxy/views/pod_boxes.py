"""Draws the Pods of a Service on the right of a picture. The Pod that receives the packet is
filled; the others have only a colored outline.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.packet import socket_of
from k8sedu.kube.views import looks
from k8sedu.kube.views.pod_box import name_room, pod_box
from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Label, Shape

PODS_X = 762.0
POD_WIDTH = 142.0
POD_HEIGHT = 54.0
PITCH = 72.0
FONT_SIZE = 13.5
POD_AREA_HEIGHT = 386.0
"""Height of the picture's upper part, which contains the Pods."""
MAX_VISIBLE_PODS = 5
_GAP = PITCH - POD_HEIGHT
_CENTER_X = PODS_X + POD_WIDTH / 2
_MORE_LABEL_Y = POD_AREA_HEIGHT - 8
_EMPTY_LABEL_Y = 200


class PodBox(NamedTuple):
    """The place of a Pod in the picture."""

    y: float
    backend: Backend


def select_visible_backends(backends: Sequence[Backend], chosen: str) -> list[Backend]:
    """Return the Pods to draw: the first few, and the Pod that was chosen."""
    if len(backends) <= MAX_VISIBLE_PODS:
        return list(backends)
    visible = list(backends[:MAX_VISIBLE_PODS])
    chosen_backend = next((backend for backend in backends if backend.text == chosen), None)
    if chosen_backend is not None and chosen_backend not in visible:
        visible[-1] = chosen_backend
    return visible


def pod_boxes(backends: Sequence[Backend], chosen: str) -> Iterator[PodBox]:
    """Yield the place of each Pod from top to bottom, centered if there are few."""
    visible = select_visible_backends(backends, chosen)
    stack_height = PITCH * len(visible) - _GAP
    top = (POD_AREA_HEIGHT - stack_height) / 2
    for row, backend in enumerate(visible):
        yield PodBox(top + PITCH * row, backend)


def place_of(backends: Sequence[Backend], endpoint: str) -> PodBox | None:
    """Return the place of the Pod with an endpoint."""
    return next(
        (box for box in pod_boxes(backends, endpoint) if box.backend.text == endpoint), None
    )


def draw_backend_pods(
    backends: Sequence[Backend],
    names: Mapping[str, str],
    *,
    chosen: str,
    dead: Collection[str] = (),
) -> Iterator[Shape]:
    """Draw all boxes. `dead` contains the endpoints of dead Pods."""
    name_width = name_room(Box(PODS_X, 0, POD_WIDTH, POD_HEIGHT), FONT_SIZE)
    labels = label_names(
        (names.get(backend.ip) or backend.ip for backend in backends), name_width, FONT_SIZE
    )
    for box in pod_boxes(backends, chosen):
        endpoint = box.backend.text
        yield _draw_pod(box, names, labels, is_chosen=endpoint == chosen, is_dead=endpoint in dead)
    if len(backends) > MAX_VISIBLE_PODS:
        hidden_note = Words(
            f"and {len(backends) - MAX_VISIBLE_PODS} more",
            f"另有 {len(backends) - MAX_VISIBLE_PODS} 个",
        )
        yield Label(
            "pods/more", _CENTER_X, _MORE_LABEL_Y, hidden_note, size=FONT_SIZE, fill="muted"
        )
    if not backends:
        notice = Words("no endpoint", "没有端点")
        yield Label("pods/none", _CENTER_X, _EMPTY_LABEL_Y, notice, size=FONT_SIZE, fill="muted")


def _classify_backend(backend: Backend, *, is_dead: bool) -> str:
    """Return the state of the Pod with an endpoint."""
    if is_dead:
        return "Gone"
    if backend.is_terminating:
        return "Terminating"
    return "Ready" if backend.is_ready else "Running"


def _draw_pod(
    box: PodBox, names: Mapping[str, str], labels: Labels, *, is_chosen: bool, is_dead: bool
) -> Shape:
    backend = box.backend
    name = names.get(box.backend.ip, "")
    bounds = Box(PODS_X, box.y, POD_WIDTH, POD_HEIGHT)
    state = _classify_backend(backend, is_dead=is_dead)
    note = None
    if state == "Ready":
        note = backend.text if name else backend.node_name
    # The same color as in the picture of the Service; in a walk, orange marks the matching rule.
    owner = "vermillion" if state == "Running" else ""
    label = _label_pod(name or backend.text)
    return pod_box(
        f"pod/{backend.text}",
        bounds,
        labels[name or backend.ip],
        state,
        note=note,
        owner=owner,
        size=FONT_SIZE,
        is_quiet=not is_chosen,
        is_chosen=is_chosen,
        layer=1,
        label=label,
        details=_list_details(backend),
    )


def _label_pod(name: str) -> Words:
    return Words(f"pod {name}", f"Pod {name}")


def _list_details(backend: Backend) -> tuple[tuple[str | Words, str | Words], ...]:
    yes = Words("yes", "是")
    no = Words("no", "否")
    ip, port = socket_of(backend.text)
    location = (
        (Words("address", "地址"), ip),
        (Words("port", "端口"), str(port)),
        (Words("node", "节点"), backend.node_name or "–"),
    )
    flags = {
        looks.POD_LOOKS["Ready"].words: backend.is_ready,
        Words("serving", "服务中"): backend.is_serving,
        looks.POD_LOOKS["Terminating"].words: backend.is_terminating,
        Words("on this node", "在本节点"): backend.is_local,
    }
    conditions = [(label, yes if is_set else no) for label, is_set in flags.items()]
    return (*location, *conditions)

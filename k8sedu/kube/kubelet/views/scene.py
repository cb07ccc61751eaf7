"""The picture of a node at one point in time, with the kubelet and a house for each Pod.

The roof shows what the containers of a Pod share, which is one address and the volumes. The pause
container is the floor, which keeps running while other containers start and terminate. The
kubelet's next action moves to the house of its Pod, and a probe is shown as a question mark.

`layout.plots` has the Pods for which there is space, and a *room* is the box of a container. In the
state of a Pod, `pause` says whether its pause container is running. A `role` is a theme color.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.beats import Beat, container_of, pod_of
from k8sedu.kube.kubelet.views.captions import describe_beat
from k8sedu.kube.kubelet.views.card import card, card_height
from k8sedu.kube.kubelet.views.layout import (
    BAND,
    FLOOR,
    FONT_SIZE,
    GAP,
    HEIGHT,
    KUBELET,
    MEMORY,
    ROOF,
    WIDTH,
    Layout,
)
from k8sedu.kube.kubelet.views.room import Span, draw_container_room
from k8sedu.kube.views.looks import POD_LOOKS, Look
from k8sedu.kube.views.message import message
from k8sedu.language import Words, plural
from k8sedu.stage.layout.text_styles import body_right, body_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Detail, Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen, Trace

BY_KUBELET = {"call", "probe", "event"}
"""Steps that are actions of the kubelet for a Pod."""


ROUTINE_EVENTS = {"Pulling", "Pulled", "Created"}
"""Events that add nothing to the other steps."""
_EVENT_LOOKBACK = 60
"""How many steps before a beat are searched for recent events."""
_MIN_FREE_DISK_RATIO = 0.15


class View(NamedTuple):
    """The data for one picture."""

    trace: Trace
    layout: Layout
    beat: Beat
    span: Span
    frame: Frozen
    """The state of the node."""


def draw(view: View, following: Beat | None = None) -> Scene:
    """Draw the picture of a beat, with symbols that move until the next one."""
    shapes = (
        _draw_kubelet(view),
        *_draw_node_meters(view),
        *_draw_houses(view),
        *(_draw_next_action(view, following) if following is not None else ()),
    )
    return Scene(
        shapes=shapes,
        card=tuple(card(view.frame, view.layout)),
        card_height=card_height(view.layout),
        caption=describe_beat(view.trace, view.beat),
        width=WIDTH,
        height=HEIGHT,
        focus=_find_focus(view),
    )


def _find_focus(view: View) -> str | None:
    """Return the ID of the shape that the beat is about, if it is drawn."""
    pod = view.beat.pod
    container = container_of(view.beat.step)
    if pod not in view.layout.plots or pod not in view.frame.pods:
        return None
    rooms = view.layout.rooms(pod, view.frame.pods[pod])
    return f"room/{pod}/{container}" if container in rooms else f"house/{pod}"


# -- the node --------------------------------------------------------------------------------------


def _draw_kubelet(view: View) -> Group:
    """Draw the kubelet, and whether it is connected to the cluster."""
    is_acting = any(step.kind in BY_KUBELET for step in view.beat.steps)
    is_cut = view.frame.node.is_cut
    shape_id = "kubelet/out" if is_cut else "kubelet"
    stroke = "ink" if is_acting else "muted"
    width = 2.5 if is_acting else 1.5
    middle = KUBELET.w / 2
    if is_cut:
        stroke = "vermillion"
        middle -= 8  # leave room for the cross
    size = KUBELET.w, KUBELET.h
    box = Rect(f"{shape_id}/box", 0, 0, *size, r=7, fill="paper", stroke=stroke, width=width)
    name = Label(f"{shape_id}/name", middle, 16, "kubelet", size=FONT_SIZE, weight=600)
    if not is_cut:
        return Group(shape_id, KUBELET.x, KUBELET.y, (box, name), layer=5, label="kubelet")
    cross = Icon(f"{shape_id}/cross", KUBELET.w - 14, 16, "cross", size=11, fill="vermillion")
    label = Words("kubelet, disconnected", "kubelet，网线已拔掉")
    shapes = replace(box, dashed=True), name, cross
    return Group(shape_id, KUBELET.x, KUBELET.y, shapes, layer=5, label=label)


def _draw_node_meters(view: View) -> Iterator[Shape]:
    """Draw the usage of the node's memory and disk, with the thresholds at which the kubelet evicts
    Pods.
    """
    node = view.frame.node
    seconds = (view.span.end_us - view.span.start_us) / 1e6
    disk = node.get("disk", 0)
    width = (MEMORY.w - GAP) / 2 if disk else MEMORY.w
    if node.memory:
        growth = sum(
            container.growth
            for pod in view.frame.pods.values()
            for container in pod.containers.values()
        )
        size = mebibytes(node.memory)
        label = (
            Words(f"memory: {size}", f"内存：{size}")
            if disk
            else Words(f"memory of the node: {size}", f"节点内存：{size}")
        )
        usage = ResourceUsage(
            label,
            capacity=node.memory,
            used=node.used,
            growth=growth * seconds,
            least=node.least,
            pressure="MemoryPressure",
        )
        yield from _draw_meter("node", MEMORY._replace(w=width), usage, view)
    if disk:
        label = Words(f"disk: {disk / 1024**3:.0f}Gi", f"磁盘：{disk / 1024**3:.0f}Gi")
        usage = ResourceUsage(
            label,
            capacity=disk,
            used=node.disk_used,
            growth=node.disk_growth * seconds,
            least=round(_MIN_FREE_DISK_RATIO * disk),
            pressure="DiskPressure",
        )
        yield from _draw_meter(
            "disk", MEMORY._replace(x=MEMORY.x + MEMORY.w - width, w=width), usage, view
        )


class ResourceUsage(NamedTuple):
    """The usage of a resource that all Pods of the node share."""

    words: Words
    capacity: int
    used: int
    growth: float
    """The growth of the usage until the next picture."""
    least: int
    """The minimum amount that has to be available."""
    pressure: str
    """The node condition that reports a shortage, such as `MemoryPressure`."""


def _draw_meter(shape_id: str, box: Box, usage: ResourceUsage, view: View) -> Iterator[Shape]:
    """Draw a bar with a mark at the threshold at which the kubelet evicts Pods."""
    bar_widths = [
        min(amount / usage.capacity, 1.0) * box.w
        for amount in (usage.used, usage.used + usage.growth)
    ]
    has_pressure = usage.pressure in view.frame.node.pressure
    threshold_x = box.x + box.w * (1 - usage.least / usage.capacity)
    y = box.y + 20
    yield body_text(f"{shape_id}/memory", box.x, box.y + 7, usage.words, size=FONT_SIZE)
    yield Rect(f"{shape_id}/bar", box.x, y, box.w, 11, r=4, fill="paper", stroke="muted")
    yield Rect(
        f"{shape_id}/used",
        box.x,
        y,
        Ramp(*view.span, *bar_widths),
        11,
        r=4,
        fill="vermillion" if has_pressure else "ink",
    )
    yield Line(
        f"{shape_id}/least",
        threshold_x,
        y - 4,
        threshold_x,
        y + 15,
        stroke="vermillion",
        width=2.5,
        layer=2,
    )
    label = (
        Words(usage.pressure, usage.pressure)
        if has_pressure
        else Words("eviction limit", "从这里开始驱逐")
    )
    # A meter of half the width shows this label only under pressure.
    if has_pressure or box.w == MEMORY.w:
        yield body_right(f"{shape_id}/evicts", box.x + box.w, box.y + 7, label, size=FONT_SIZE)


# -- Pods ------------------------------------------------------------------------------------------


def _draw_houses(view: View) -> Iterator[Shape]:
    for pod, pod_state in view.frame.pods.items():
        if pod in view.layout.plots:
            yield _draw_house(view, pod, pod_state)
            yield from _draw_rooms(view, pod, pod_state)
    hidden_count = sum(pod not in view.layout.plots for pod in view.frame.pods)
    if hidden_count:
        label = Words(f"+ {plural(hidden_count, 'more Pod')}", f"还有 {hidden_count} 个 Pod")
        yield body_right("houses/more", WIDTH, MEMORY.y + 45, label, size=FONT_SIZE)


def _draw_house(view: View, pod: str, pod_state: Frozen) -> Group:
    """Draw the roof with the shared resources, and the floor."""
    box = view.layout.house(pod)
    shape_id = f"house/{pod}"
    role = view.layout.colour(pod)
    look = _choose_pod_look(pod_state)
    fill, stroke, ink = look.paint(role if pod_state.pause else "")
    # The roof is a trapezoid, whose top edge is 16 units shorter on each side.
    outline = f"M0 {ROOF}L16 0H{box.w - 16}L{box.w} {ROOF}Z"
    walls = Rect(
        f"{shape_id}/walls",
        0,
        ROOF,
        box.w,
        box.h - ROOF,
        fill="card",
        stroke=stroke,
        dashed=look.dashed,
    )
    roof = Path(f"{shape_id}/roof", outline, fill=fill, stroke=stroke, dashed=look.dashed)
    sign = Rect(f"{shape_id}/sign", 17, 4, box.w - 34, ROOF - 8, fill=fill)
    title = view.layout.labels[pod]
    tooltip = view.layout.labels.tooltip(pod)
    name = Label(
        f"{shape_id}/name",
        box.w / 2,
        14,
        title,
        label=tooltip,
        size=FONT_SIZE,
        weight=600,
        fill=ink,
    )
    address = Label(
        f"{shape_id}/address", box.w / 2, 33, _describe_address(pod_state), size=FONT_SIZE, fill=ink
    )
    shapes: list[Shape] = [
        walls,
        roof,
        sign,
        name,
        address,
        *_draw_volumes(shape_id, pod_state, box),
    ]
    if pod in view.layout.asked:  # the Pod receives requests during this run
        shapes += _draw_requests(shape_id, pod_state)
    shapes += _draw_pause_container(shape_id, pod_state, box, role)
    description = Words(f"Pod {pod}: {pod_state.status}", f"Pod {pod}：{pod_state.status}")
    details = _list_recent_events(view, pod)
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=3, label=description, details=details)


def _choose_pod_look(pod_state: Frozen) -> Look:
    if not pod_state.pause:
        return POD_LOOKS["Pending"]
    if pod_state.is_ending:
        return POD_LOOKS["Terminating"]
    return POD_LOOKS["Ready" if pod_state.is_ready else "Running"]


def _describe_address(pod_state: Frozen) -> str | Words:
    """Return a Pod's IP address, or the reason why it has none."""
    if pod_state.pause:
        return str(pod_state.ip)
    if pod_state.reason:
        return str(pod_state.reason)
    return "" if pod_state.phase in {"Succeeded", "Failed"} else Words("no network", "没有网络")


def _draw_volumes(shape_id: str, pod_state: Frozen, box: Box) -> Iterator[Shape]:
    """Draw the volumes under the roof, where all containers can reach them."""
    if pod_state.volumes:
        names = fit(
            ", ".join(f"{name} ({kind})" for name, kind in pod_state.volumes.items()),
            box.w - 34,
            FONT_SIZE,
        )
        yield Icon(f"{shape_id}/disk", 14, ROOF + BAND / 2 + 1, "disk", size=12, fill="ink")
        yield body_text(f"{shape_id}/volumes", 26, ROOF + BAND / 2 + 1, names, size=FONT_SIZE)


def _draw_requests(shape_id: str, pod_state: Frozen) -> Iterator[Shape]:
    """Draw the number of requests to the Pod, and how many of them are lost."""
    requests = pod_state.requests
    lines_above = 1 if pod_state.volumes else 0
    y = ROOF + BAND * (lines_above + 0.5) + 1
    if requests:
        lost = (
            Words(f", {requests.lost} lost", f"，丢失 {requests.lost}")
            if requests.lost
            else Words("", "")
        )
        label = Words(
            f"{requests.rate} requests/s{lost.en}", f"每秒 {requests.rate} 个请求{lost.zh}"
        )
        yield Icon(f"{shape_id}/person", 14, y, "person", size=12, fill="ink")
        yield body_text(f"{shape_id}/requests", 26, y, label, size=FONT_SIZE)


def _draw_pause_container(shape_id: str, pod_state: Frozen, box: Box, role: str) -> Iterator[Shape]:
    """Draw the floor: the pause container."""
    y = box.h - FLOOR
    is_running = pod_state.pause
    fill, stroke = (f"tint:{role}", role) if is_running else ("paper", "grey")
    yield Rect(
        f"{shape_id}/floor", 0, y, box.w, FLOOR, fill=fill, stroke=stroke, dashed=not is_running
    )
    label = (
        Words("pause", "pause") if is_running else Words("no pause container", "没有 pause 容器")
    )
    x = box.w / 2 - text_width("pause", FONT_SIZE) / 2 - 10
    if is_running:
        yield Icon(f"{shape_id}/pause/icon", x, y + FLOOR / 2, "pause", size=11, fill="ink")
    yield Label(f"{shape_id}/pause", box.w / 2, y + FLOOR / 2, label, size=FONT_SIZE)


def _draw_rooms(view: View, pod: str, pod_state: Frozen) -> Iterator[Shape]:
    active_probes = {
        container_of(step): step.detail.probe
        for step in view.beat.steps
        if step.kind == "probe" and pod_of(step) == pod
    }
    role = view.layout.colour(pod)
    node_memory = view.frame.node.memory
    for name, box in view.layout.rooms(pod, pod_state).items():
        yield draw_container_room(
            f"{pod}/{name}",
            pod_state.containers[name],
            box,
            view.span,
            role=role,
            node_memory=node_memory,
            active_probe=active_probes.get(name, ""),
            details=_list_recent_events(view, pod, name),
        )


def _list_recent_events(view: View, pod: str, container: str = "") -> tuple[Detail, ...]:
    """Return the latest events, as `kubectl describe pod` lists them."""
    index = view.beat.step.index
    recent_steps = view.trace[max(0, index - _EVENT_LOOKBACK) : index + 1]
    actor = f"{pod}/{container}" if container else pod
    events = [
        step
        for step in recent_steps
        if step.kind == "event"
        and (step.actor == actor or step.actor.startswith(f"{actor}/"))
        and step.detail.reason not in ROUTINE_EVENTS
    ]
    if not events:
        return ((Words("events", "事件"), Words("none yet", "还没有")),)
    lines = dict.fromkeys(
        fit(f"{step.detail.reason}: {step.detail.message}", 1_500, FONT_SIZE) for step in events
    )
    return tuple(("", line) for line in [*lines][-2:])


# -- what the kubelet does next --------------------------------------------------------------------


def _draw_next_action(view: View, following: Beat) -> Iterator[Shape]:
    """Draw a probe or an action that moves from the kubelet to a house."""
    step = following.step
    pod = following.pod
    if step.kind not in BY_KUBELET or pod not in view.layout.plots or pod not in view.frame.pods:
        return
    house = view.layout.house(pod)
    roof = Box(house.x, house.y, house.w, 34)
    rooms = view.layout.rooms(pod, view.frame.pods[pod])
    target = rooms.get(container_of(step), roof)
    x = Ramp(*view.span, KUBELET.middle, target.x + target.w - 14)
    y = Ramp(*view.span, KUBELET.y + 16, target.y + 16)
    if step.kind == "probe":
        yield message("asks", x, y, "request", text="?", r=11, layer=4)
    else:
        yield message("does", x, y, "request", layer=4)

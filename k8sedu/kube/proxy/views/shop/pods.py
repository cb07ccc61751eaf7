"""The nodes and Pods of a shop. A Pod has its name, one number or state, and its work in hand."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.customers.snapshots import NO_TICKET
from k8sedu.kube.proxy.views.service.labels import name_text, text
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY
from k8sedu.kube.proxy.views.service.moment import PodFacts
from k8sedu.kube.proxy.views.service.pods import Served, draw_pod_outline, draw_rest_box
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.kube.proxy.views.shop.layout import DOT_RADIUS, Layout, Rows
from k8sedu.kube.proxy.views.shop.moment import SECOND_US, Lane, Moment
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Arc, Circle, Detail, Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.stage.scenes.theme import color_versions

TWO_LINES = 38.0
"""The height from which a Pod has its state below its name."""
TEXT_X = 11
RESTARTS = Words("restarts", "重启次数")
NO_NODE = Words("no node", "没有节点")
OUTAGES = {
    "node down": Words("node is down", "节点宕机"),
    "node cut off": Words("unreachable", "无法访问"),
}


class Status(NamedTuple):
    """The second line of a Pod, and its color."""

    text: Words
    ink: str = "muted"
    is_troubled: bool = False
    """Whether the Pod works, but has just restarted, or its wait outlasts a customer's patience."""


def read_status(lane: Lane, moment: Moment) -> Status:
    """Return the wait at a working Pod, and otherwise what keeps it from working."""
    pod = lane.pod
    if pod.outage in OUTAGES:
        return Status(OUTAGES[pod.outage], "text:vermillion")
    if lane.queue.condition == "hung":
        return Status(Words("hangs", "已卡住"), "text:vermillion")
    if lane.is_deaf:
        return Status(Words("not listening", "没有监听"), "text:vermillion")
    if lane.is_draining:
        return Status(Words("draining", "排空队列"), "ink")
    if pod.state in ("starting", "terminating", "dead"):
        return Status(STATES[pod.state], "text:vermillion" if pod.state == "dead" else "ink")
    if pod.outage:
        return Status(_describe_stopped_pod(lane, moment.time_us), "text:vermillion")
    if "stop" in pod.findings:
        return Status(Words("stopping", "正在停止"), "text:vermillion")
    if pod.state == "not ready":
        return Status(STATES[pod.state], "text:vermillion")
    if lane.is_restarted:
        return Status(Words("restarted", "刚刚重启"), "text:vermillion", is_troubled=True)
    seconds = round(lane.queue.wait_us / SECOND_US, 1 if lane.queue.wait_us < 10**7 else None)
    is_swamped = lane.queue.wait_us > moment.timeout_us
    ink = "text:vermillion" if is_swamped else "muted"
    return Status(say("wait {s:g} s", "等待 {s:g} 秒", s=seconds), ink, is_swamped)


def _describe_stopped_pod(lane: Lane, time_us: int) -> Words:
    start = lane.pod.findings.get("start")
    left_us = 1_000 * start.get("until_ms", 0) - time_us if start is not None else 0
    if left_us <= 0:
        return Words("stopped", "已停止")
    return say("back-off {s} s", "退避 {s} 秒", s=-(-left_us // SECOND_US))


def list_versions(lanes: Sequence[Lane]) -> dict[str, str]:
    """Return image → its color, if the Pods have different images."""
    images = sorted({lane.pod.image for lane in lanes} - {""})
    return color_versions(images) if len(images) > 1 else {}


def draw_nodes(rows: Rows, labels: Labels, *, has_menus: bool) -> Iterator[Shape]:
    """Draw each node as a band with its name."""
    broken = {lane.pod.node for lane in rows.shown if lane.pod.outage in OUTAGES}
    for node, box in rows.nodes:
        yield _draw_node(node, box, labels, is_broken=node in broken, has_menu=has_menus)


@lru_cache(maxsize=128)
def _draw_node(node: str, box: Box, labels: Labels, *, is_broken: bool, has_menu: bool) -> Group:
    name = f"node/{node or 'none'}"
    fill, stroke = ("wash:vermillion", "vermillion") if is_broken else ("card", "line")
    band = Rect(f"ground/{name}", 0, 0, box.w, box.h, r=8, fill=fill, stroke=stroke, width=1)
    title = name_text(f"{name}/name", 9, 12, node, labels, fill="muted")
    if not node:
        band = Rect(f"ground/{name}", 0, 0, box.w, box.h, r=8, stroke="grey", width=1, dashed=True)
        title = Label(f"{name}/name", 9, 12, NO_NODE, anchor="start", fill="muted")
    state = "node down" if is_broken else "node"
    menu = state if has_menu and node else None
    return Group(name, box.x, box.y, (band, title), label=node if menu else None, menu=menu)


def draw_pods(
    moment: Moment, rows: Rows, layout: Layout, labels: Labels, *, has_menus: bool
) -> Iterator[Shape]:
    """Draw the Pods that have a row, and one row for the others."""
    versions = list_versions(moment.lanes)
    for lane in rows.shown:
        pod = lane.pod
        box = rows.pods[pod.name]
        status = read_status(lane, moment)
        has_work = bool(lane.queue.length) or (pod.state == "ready" and lane.can_serve)
        is_stuck = lane.is_deaf or lane.queue.condition == "hung"
        is_broken = pod.outage or is_stuck or "stop" in pod.findings
        yield _draw_pod(
            PodFacts(
                pod.name, pod.name, pod.node, pod.state, problem=status.text if is_broken else ""
            ),
            status,
            box,
            labels,
            version=(pod.image, versions[pod.image]) if pod.image in versions else None,
            details=_list_details(lane),
            restarts=pod.restarts,
            has_dial=has_work,
            menu=pod.state if has_menus else None,
        )
        if lane.queue.length:
            yield from _draw_work(lane, box, moment.time_us)
    if rows.folded:
        yield draw_rest_box(
            len(rows.folded), Served((), 0), rows.pods[FOLDED_KEY], has_details=False
        )
    if not moment.lanes:
        area = layout.nodes
        yield Label(
            "pods/none", area.middle, area.level, Words("no Pods", "没有 Pod"), fill="muted"
        )


def _list_details(lane: Lane) -> tuple[Detail, ...]:
    pod = lane.pod
    details: list[Detail] = [
        (Words("node", "节点"), pod.node or "–"),
        (Words("image", "镜像"), pod.image or "–"),
        (Words("state", "状态"), STATES[pod.state]),
    ]
    if pod.restarts:
        details.append((RESTARTS, str(pod.restarts)))
    return tuple(details)


def _place_dial(box: Box) -> tuple[float, float, float]:
    """Return the center of a Pod's dial within its box, and its radius."""
    radius = min(box.h / 2 - 4, 14.0)
    return box.w - radius - 6, box.h / 2, radius


@lru_cache(maxsize=512)
def _draw_pod(
    pod: PodFacts,
    status: Status,
    box: Box,
    labels: Labels,
    *,
    version: tuple[str, str] | None,
    details: tuple[Detail, ...],
    restarts: int,
    has_dial: bool,
    menu: str | None,
) -> Group:
    name = f"pod/{pod.name}"
    outline = draw_pod_outline(pod, box)
    # The edge of a troubled Pod stays green, because it is still ready.
    parts: list[Shape] = [
        replace(outline, fill="wash:vermillion") if status.is_troubled else outline
    ]
    dial_x, dial_y, radius = _place_dial(box)
    end = dial_x - radius - 4 if has_dial else box.w - 6
    if has_dial:
        parts.append(Circle(f"{name}/dial", dial_x, dial_y, radius, fill="wash:orange"))
    if version is not None:
        image, color = version
        parts.append(Rect(f"{name}/version", 3, 4, 5, box.h - 8, r=2.5, fill=color, label=image))
    if box.h >= TWO_LINES:
        offset = min(box.h / 5, 10)
        title_y = box.h / 2 - offset
        title = name_text(f"{name}/name", TEXT_X, title_y, pod.name, labels, size=15, weight=600)
        state_y = box.h / 2 + offset
        state = text(f"{name}/state", TEXT_X, state_y, status.text, end - TEXT_X, fill=status.ink)
        tag_x = TEXT_X + widest(labels[pod.name], title.size, weight=600) + 5
        parts += [
            title,
            state,
            *_draw_tag(name, Box(tag_x, title_y, end - tag_x, 0), restarts, version),
        ]
    else:
        # The end of a name still tells the Pods apart, but a state that is cut says something else.
        room = end - TEXT_X - widest(status.text) - 7
        short = labels[pod.name]
        if widest(short, weight=600) > room:
            short = fit(pod.name.rpartition("-")[2], room / BOLD)
        title = bold_text(f"{name}/name", TEXT_X, dial_y, short, label=pod.name)
        parts += [title, body_right(f"{name}/state", end, dial_y, status.text, fill=status.ink)]
    label = Words(f"pod {pod.name}", f"Pod {pod.name}")
    return Group(name, box.x, box.y, tuple(parts), layer=3, label=label, details=details, menu=menu)


def _draw_tag(
    name: str, room: Box, restarts: int, version: tuple[str, str] | None
) -> Iterator[Shape]:
    """Draw the number of restarts after a Pod's name, or else the tag of its image, if it fits."""
    if restarts and widest(str(restarts)) + 15 <= room.w:
        ink = "text:vermillion"
        yield Icon(
            f"{name}/restarts/sign",
            room.x + 7,
            room.y,
            "restart",
            size=13,
            fill=ink,
            label=RESTARTS,
        )
        yield body_text(f"{name}/restarts", room.x + 15, room.y, str(restarts), fill=ink)
    elif version is not None:
        image, color = version
        tag = "v" + image.rpartition(":")[2].removeprefix("v")
        if tag[1:2].isdigit() and widest(tag) <= room.w:
            yield body_text(f"{name}/tag", room.x, room.y, tag, fill=f"text:{color}", label=image)


def _draw_work(lane: Lane, box: Box, time_us: int) -> Iterator[Shape]:
    """Draw the request in hand as a dial that fills up. It is gray if nobody waits for it."""
    queue = lane.queue
    x, y, radius = _place_dial(box)
    begin_us, end_us = queue.service_us
    sweep: float | Ramp = Ramp(begin_us, max(end_us, begin_us + 1), 0.1, 1.0)
    if queue.condition == "hung":
        sweep = 0.5
    ticket = queue.tickets[0]
    # With the same id, the player would wind the dial back for the next request.
    name = f"work/{lane.pod.name}/{time_us if ticket == NO_TICKET else ticket}"
    stroke = "grey" if queue.has_given_up[0] else "orange"
    yield Arc(name, box.x + x, box.y + y, radius - 3, sweep, stroke=stroke, width=6, layer=4)
    if queue.is_lost[0]:
        yield draw_loss(ticket, box.x + x, box.y + y)


@lru_cache(maxsize=256)
def draw_loss(ticket: int, x: float, y: float) -> Group:
    """Draw the request of a customer who has left for good. It keeps its place in the queue."""
    name = f"lost/{ticket}"
    parts = (
        Circle(f"{name}/disk", 0, 0, DOT_RADIUS + 1, fill="vermillion", stroke="paper", width=1),
        Icon(f"{name}/cross", 0, 0, "cross", size=13, fill="paper"),
    )
    return Group(name, x, y, parts, layer=5)


def count_probes(count: int) -> Words:
    """Return a number of probes."""
    return Words(plural(count, "probe"), f"{count} 次探测")

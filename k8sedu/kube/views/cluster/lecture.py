"""A cluster's run in large pictures for a lecture hall: nodes with large Pods, and requests that
reach them.

Requests are dots that come from the clients, pass the Service, and travel to a Pod. If the Pod no
longer responds, the request ends at a cross. The film has about ten steps. If the run consists only
of a first command, the film shows the programs that execute it; see `program_lecture`.

Left out: single requests. A dot represents all requests to its Pod, and the Service shows the
number of lost requests.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import beats
from k8sedu.kube.views.cluster.layout import Layout, layout_of
from k8sedu.kube.views.cluster.names import label_objects
from k8sedu.kube.views.cluster.own import STOPPED, by_box, label_controllers, view_of
from k8sedu.kube.views.cluster.traffic import since, with_traffic
from k8sedu.kube.views.lecture_moments import (
    GONE,
    Names,
    frame_at,
    moments,
    opening,
    requests,
)
from k8sedu.kube.views.lecture_points import (
    News,
    choose_news,
    find_ending,
    find_news,
    find_unrecorded_lines,
)
from k8sedu.kube.views.looks import (
    CONTAINER_LOOKS,
    FAILED,
    NODE_LOOKS,
    POD_LOOKS,
    node_state,
    pod_state,
)
from k8sedu.kube.views.program_lecture import is_first_command, program_lecture
from k8sedu.language import Words, both
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    SMALLEST,
    Place,
    arriving,
    clock,
    halo,
    halo_box,
    lecture,
    picture,
)
from k8sedu.stage.layout.text_styles import body_right, body_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width, widest
from k8sedu.trace import Frozen, Trace

LEFT = 40.0
RIGHT = 1240.0
GAP = 20.0
BOTTOM = 552.0
BAR = Box(LEFT, 126, RIGHT - LEFT, 60)
"""The row of the Services."""
CLIENTS = (210.0, 540.0, 870.0)
"""The x coordinates of the clients."""
NOWHERE = ""
"""The key that is used instead of a node's name for Pods without a node."""
MOST_ON_A_NODE = 5
"""If a node has more Pods than this, each workload is drawn as a single box with the number of its
Pods.
"""
MOST_WORKLOADS = 4


class Hall(NamedTuple):
    """The layout and the names that all pictures of a film share."""

    layout: Layout
    names: Names
    nodes: tuple[str, ...]
    services: tuple[str, ...]
    seats: dict[str, int]
    """Pod → its place on its node."""
    room: int
    """The largest number of Pods that a node has at once."""
    owners: tuple[str, ...]
    """The owners of Pods, if each owner's Pods are drawn as a single box; otherwise empty."""
    has_plane: bool
    """Whether the control plane is shown, because part of it stops."""

    @property
    def top(self) -> float:
        """The upper edge of the nodes."""
        if self.services:
            return 270.0
        return 110.0 if self.has_plane or self.layout.own else 64.0

    def node(self, name: str) -> Box:
        """Return the box of a node."""
        count = len(self.nodes)
        w = (RIGHT - LEFT - GAP * (count - 1)) / count
        x = LEFT + self.nodes.index(name) * (w + GAP)
        return Box(x, self.top, w, BOTTOM - self.top)

    def seat(self, key: str, frame: Frozen) -> Box:
        """Return the box of a Pod. If the Pods of an owner are drawn as a single box, those that
        are not ready yet have a second one below it.
        """
        pod = frame.pods[key]
        if not self.owners:
            return self.place(pod.node, self.seats[key], self.room)
        column = self.owners.index(pod.owner) if pod.owner in self.owners else 0
        state = pod_state(pod, frame.nodes.get(pod.node))
        is_new = state not in {"Ready", *GONE}
        slot = column + len(self.owners) if is_new else column
        return self.place(pod.node, slot, 2 * len(self.owners))

    def place(self, name: str, seat: int, room: int) -> Box:
        """Return the box of a place on a node. All places are in one row if the boxes are wide
        enough, otherwise in two rows.
        """
        node = self.node(name)
        gap = 6.0 if self.owners else 12.0
        rows = 1 if (node.w - gap) / room >= 100 and not self.owners else 2
        columns = math.ceil(room / rows)
        w = min(180.0, (node.w - gap) / columns - gap)
        above = 62.0 if rows == 1 and self.services else 40
        h = min(200.0, (node.h - above - 48 - 8 * (rows - 1)) / rows)
        if not self.services:
            above = max(above, (node.h - 48 - rows * (h + 8)) / 2)
        left = node.x + (node.w - columns * (w + gap) + gap) / 2
        row, column = divmod(seat, columns)
        return Box(left + column * (w + gap), node.y + above + row * (h + 8), w, h)


def cluster_lecture(
    trace: Trace, title: str | Words, *, start_s: float = 0, is_closed: bool = False
) -> Document:
    """Return a run for a slide. Its first picture shows the cluster immediately before
    `start_s`.
    """
    trace = with_traffic(trace)
    start_us = round(start_s * 1e6)
    if not is_closed and not start_us and is_first_command(trace):
        return program_lecture(trace, title)
    first = frame_at(trace, start_us)
    counted = first.get("services", Frozen())
    found = (*find_unrecorded_lines(trace, start_us), *moments(trace, beats(trace), start_us))
    shown = [
        each._replace(before=since(each.before, counted), after=since(each.after, counted))
        for each in sorted(found, key=lambda moment: moment.time_us)
    ]
    names = Names.of([first, *(moment.after for moment in shown)])
    last = since(trace[-1].frame or Frozen(), counted)
    first = since(first, counted)
    news = find_news(trace, shown, names)
    chosen = choose_news([*news, *find_ending(trace, news, last, names)])
    pictures = [first, *(told.moment.after for told in chosen[:-1]), last]
    hall = _hall(trace, names, pictures)
    scene = picture((*_picture(hall, first, None, 0), *_clock(hall, 0)), opening(first))
    frames = [Frame(start_us, "start", "", scene)]
    for number, (told, frame) in enumerate(zip(chosen, pictures[1:], strict=True), start=1):
        time_us = max(told.moment.time_us, frames[-1].time_us)
        shapes = (*_picture(hall, frame, told, number), *_clock(hall, time_us - start_us))
        scene = picture(shapes, hall.layout.labels.rewrite(told.caption))
        step = told.moment.steps[0]
        between = arriving(frames[-1].scene, scene, _starts(hall, frame, number))
        frames += [
            Frame(time_us, step.kind, step.actor, each, is_key=each is scene)
            for each in (between, scene)
        ]
    return lecture(title, frames)


def _assign_slots(frames: Sequence[Frozen]) -> tuple[dict[str, int], int]:
    """Return Pod → its slot on its node, and the number of slots that the fullest node needs."""
    seats: dict[str, int] = {}
    homes: dict[str, str] = {}
    room = 1
    for frame in frames:
        pods = frame.get("pods", Frozen())
        for key, pod in pods.items():
            if homes.get(key) != pod.node:
                taken = {
                    seats[each] for each in pods if each in seats and pods[each].node == pod.node
                }
                seats[key] = next(n for n in range(len(pods) + 1) if n not in taken)
                homes[key] = pod.node
        if pods:
            room = max(room, *(seats[key] + 1 for key in pods))
    return seats, room


def _hall(trace: Trace, names: Names, frames: Sequence[Frozen]) -> Hall:
    """Return the layout of the film, in which each Pod has a fixed place."""
    layout = layout_of(trace)
    seats, room = _assign_slots(frames)
    is_waiting = any(not pod.node for frame in frames for pod in frame.get("pods", {}).values())
    services = [
        key
        for key, service in frames[-1].get("services", Frozen()).items()
        if service.answered + service.lost
    ]
    parts = {*frames[-1].get("components", ())} - {*layout.own}
    has_plane_fault = any(
        step.actor in parts or step.actor.startswith("etcd") for step in trace.where("fault")
    )
    return Hall(
        layout,
        names,
        (*layout.nodes, NOWHERE) if is_waiting else layout.nodes,
        services=tuple(services),
        seats=seats,
        room=room,
        owners=_owners(frames) if room > MOST_ON_A_NODE else (),
        has_plane=has_plane_fault,
    )


def _owners(frames: Sequence[Frozen]) -> tuple[str, ...]:
    """Return the owners with the most Pods, in the order in which they appear."""
    counts = Counter(pod.owner for frame in frames for pod in frame.get("pods", {}).values())
    most = {owner for owner, _ in counts.most_common(MOST_WORKLOADS)}
    return tuple(owner for owner in counts if owner in most)


# -- the picture -----------------------------------------------------------------------------------


def _picture(hall: Hall, frame: Frozen, told: News | None, number: int) -> Iterator[Shape]:
    subject = told.subject if told is not None else ()
    if any(key in frame.get("services", ()) for key in hall.services):
        yield from _clients(number)
        yield from _services(hall, frame)
        yield from _requests(hall, frame, told, number)
    if hall.has_plane:
        yield from _plane(frame)
    elif hall.services and told is not None and "command" in told.moment.kinds:
        yield halo("halo", 1110, 46, 28, "orange")
        yield Icon("you", 1110, 44, "person", size=62)
        yield body_text("you/name", 1164, 46, Words("you", "你"), size=28)
    if hall.layout.own and not hall.services:
        yield from _own(hall.layout.own, frame, told)
    for name in hall.nodes:
        yield from _node(hall, name, frame, is_acting=name in subject)
    yield from _pods(hall, frame, subject)


def _clock(hall: Hall, passed_us: int) -> Iterator[Shape]:
    """Draw the clock where the row above the nodes has room for it."""
    if hall.services:
        yield clock((620, 42), passed_us)
    elif not hall.layout.own:
        yield clock((LEFT + 16, 30), passed_us)
    elif not hall.has_plane:
        yield clock((1020, 46), passed_us)


def _clients(number: int) -> Iterator[Shape]:
    yield body_right("clients", 150, 42, Words("clients", "客户端"), size=28)
    for place, x in enumerate(CLIENTS):
        yield Icon(f"client/{place}", x, 34, "person", size=62)
        yield Line(f"client/{place}/line", x, 66, x, BAR.y, stroke="muted", width=2)
        yield _dot(f"asks/{number}/{place}", x, 100)


def _dot(name: str, x: float, y: float) -> Group:
    tail = Line(f"{name}/tail", 0, -26, 0, -8, stroke="muted", width=8)
    return Group(name, x, y, (tail, Circle(f"{name}/dot", 0, 0, 12, fill="ink")), layer=3)


def _bar(hall: Hall, service: str) -> Box:
    count = len(hall.services)
    w = (BAR.w - GAP * (count - 1)) / count
    return Box(BAR.x + hall.services.index(service) * (w + GAP), BAR.y, w, BAR.h)


def _services(hall: Hall, frame: Frozen) -> Iterator[Shape]:
    for key in hall.services:
        box = _bar(hall, key)
        service = frame.get("services", Frozen()).get(key)
        name = key.rpartition("/")[2]
        lost = service.lost if service is not None else 0
        yield Rect(f"service/{key}", *box, r=14, fill="paper", stroke="ink", width=3, layer=2)
        label = f"service/{key}/name"
        size = 32
        if len(hall.services) == 1:
            yield Label(
                label, box.middle, box.level, f"Service {name}", size=size, weight=700, layer=3
            )
        else:
            yield body_text(label, box.x + 20, box.level, name, size=size, weight=700, layer=3)
        if lost:
            text = Words(f"{lost:,} lost", f"丢失 {lost:,}")
            x = box.x + box.w - 20
            yield body_right(f"service/{key}/lost", x, box.level, text, size=28, layer=3)
            x -= max(text_width(each, 28) for each in text) + 22
            yield Icon(f"service/{key}/sign", x, box.level, "cross", size=26, fill="bad", layer=3)


def _plane(frame: Frozen) -> Iterator[Shape]:
    """Draw the control plane, and show whether it is working."""
    components = frame.get("components", Frozen()).items()
    parts = [part.works for name, part in components if name.startswith("kube-")]
    parts += frame.etcd.members.values()
    works = all(parts)
    if works:
        state = Words("running", "运行中")
    elif any(parts):
        state = Words("partly stopped", "部分停止")
    else:
        state = STOPPED
    title = Words("control plane", "控制平面")
    yield from _program("plane", Box(980, 4, 260, 84), title, state, works=works)


def _own(names: Sequence[str], frame: Frozen, told: News | None) -> Iterator[Shape]:
    """Draw each custom controller, with what its function sees when it is called."""
    steps = () if told is None else told.moment.steps
    boxes = by_box(names)
    width = min(420, (940 - LEFT + GAP) / len(boxes) - GAP)
    for place, (part, shown) in enumerate(boxes.items()):
        call = next((step for step in steps if step.kind == "call" and step.actor in shown), None)
        name = call.actor if call else shown[0]
        box = Box(LEFT + (width + GAP) * place, 4, width, 84)
        works = name in frame.components and frame.components[name].works
        words = view_of(call) if works else STOPPED
        if call is not None:
            yield halo_box(f"{part}/halo", box, "orange")
        title = label_controllers(tuple(names), (box.w - 40) * 13 / 28)[name]
        words = Words(*(fit(text, box.w - 16, SMALLEST) for text in words))
        yield from _program(part, box, title, words, works=works)


def _program(
    own: str, box: Box, title: str | Words, state: Words, *, works: bool
) -> Iterator[Shape]:
    """Draw the box of a program, with its name and its state."""
    stroke = "ink" if works else "grey"
    yield Rect(own, *box, r=12, fill="card", stroke=stroke, width=3, dashed=not works)
    yield Label(f"{own}/name", box.middle, 30, title, size=28, weight=600)
    yield Label(f"{own}/state", box.middle, 64, state, size=SMALLEST)


def _node(hall: Hall, name: str, frame: Frozen, *, is_acting: bool) -> Iterator[Shape]:
    box = hall.node(name)
    node = frame.get("nodes", Frozen()).get(name)
    if node is None and name:
        return
    state = node_state(node) if node is not None else "Ready"
    is_off = node is None or not (node.has_power and node.is_reachable)
    if is_acting:
        around = Box(box.x - 10, box.y - 10, box.w + 20, box.h + 16)
        yield Rect("halo", *around, r=26, fill="tint:orange", layer=-2)
    yield Rect(
        f"node/{name}",
        *box,
        r=18,
        fill="paper" if is_off else "card",
        stroke="grey" if is_off else "muted",
        width=2.5,
        dashed=is_off,
        layer=-1,
    )
    words = {
        "off": NODE_LOOKS["off"].words,
        "off, NotReady": Words("lost", "失联"),
        "cut off": NODE_LOOKS["cut off"].words,
        "NotReady": CONTAINER_LOOKS["unready"].words,
        "cordoned": NODE_LOOKS["cordoned"].words,
    }.get(state)
    label = hall.layout.labels[name]
    text = Words(f"{label}: {words.en}", f"{label}：{words.zh}") if words else Words(label, label)
    if not name:
        text = Words("no node", "没有节点")
    yield Label(
        f"node/{name}/name", box.middle, box.y + box.h - 26, fit(text, box.w - 12, 26), size=26
    )


def _pods(hall: Hall, frame: Frozen, subject: Sequence[str]) -> Iterator[Shape]:
    pods = frame.get("pods", Frozen())
    groups = dict[Box, list[str]]()
    for key, pod in pods.items():
        if pod.node in hall.nodes and (not hall.owners or pod.owner in hall.owners):
            groups.setdefault(hall.seat(key, frame), []).append(key)
    for box, (key, *others) in groups.items():
        if [key, *others] == list(subject):
            around = Box(box.x - 10, box.y - 10, box.w + 20, box.h + 20)
            yield Rect("halo", *around, r=22, fill=f"tint:{hall.layout.colour(pods[key])}")
        yield _pod(hall, frame, key, box, count=1 + len(others))


def _pod(hall: Hall, frame: Frozen, key: str, box: Box, *, count: int) -> Group:
    """Draw a Pod as a box with its version, in full color while it is ready, and pale while it
    starts or stops.
    """
    pod = frame.pods[key]
    state = pod_state(pod, frame.nodes.get(pod.node))
    own = f"pod/{key}"
    role = "grey" if state in GONE else POD_LOOKS[state].choose_color(hall.layout.colour(pod))
    is_ready = state == "Ready"
    name = hall.names.pod(pod)
    # A custom controller may choose its Pods' names, and its lesson uses them.
    chosen = key.rpartition("/")[2]
    if pod.owner in frame.get("custom", ()) and count == 1 and text_width(chosen, 34) < box.w - 20:
        name = chosen
    sizes = (46, 40, 34, 28)
    fitting_sizes = (s for s in sizes if text_width(name, s) < box.w - 20 and s < box.h * 0.45)
    size = next(fitting_sizes, SMALLEST)
    ink = f"on:{role}" if is_ready else "ink"
    words: str | Words = STATES.get(state, POD_LOOKS[state].words)
    if is_ready or (count > 1 and state not in GONE):
        words = f"×{count}" if count > 1 else _remark(pod, box)
    has_room = max(text_width(text, SMALLEST) for text in both(words)) < box.w - 4
    spread = min(28.0, box.h / 4.4)
    pale_fill = "paper" if state in GONE else f"tint:{role}"
    fill = role if is_ready else pale_fill
    centered = Box(-box.w / 2, -box.h / 2, box.w, box.h)
    rect = Rect(f"{own}/box", *centered, r=12, fill=fill, stroke=role, width=4, dashed=not is_ready)
    y = -spread if words else 0.0
    text = label_objects((name, *hall.names.labels), (box.w - 8) * 13 / size)[name]
    parts: list[Shape] = [rect, Label(f"{own}/name", 0, y, text, size=size, weight=700, fill=ink)]
    if words and has_room:
        parts.append(Label(f"{own}/state", 0, spread, words, size=SMALLEST, fill=ink))
        if state in FAILED and box.h > 150:
            parts.append(Icon(f"{own}/icon", 0, spread + 32, "cross", size=24, fill="bad"))
    elif words:
        icon = POD_LOOKS[state].icon
        parts.append(Icon(f"{own}/state", 0, spread, icon, size=28, fill=ink))
    return Group(own, round(box.middle, 1), round(box.level, 1), tuple(parts), layer=1)


def _remark(pod: Frozen, box: Box) -> str | Words:
    """Return what sets a ready Pod apart from a new one, if its box has room for it."""
    words: str | Words = ""
    if pod.restarts:
        words = Words(f"restart {pod.restarts}", f"重启 {pod.restarts} 次")
    elif not pod.owner:
        words = Words("no owner", "无属主")
    return words if widest(words, SMALLEST) < box.w - 4 else ""


STATES = {"Terminating": Words("stopping", "停止中")}
"""State of a Pod → a shorter word that fits into its box. `looks` has the words for all other
states.
"""


# -- requests --------------------------------------------------------------------------------------


class Way(NamedTuple):
    """The path of requests from a Service to a Pod."""

    pod: str
    start: Place
    end: Place
    is_dead: bool


def _ways(hall: Hall, frame: Frozen) -> Iterator[Way]:
    """Yield one path to each box whose Pods receive requests from a Service."""
    pods = frame.get("pods", Frozen())
    seen = set[tuple[str, Box]]()
    for service in hall.services:
        found = frame.get("services", Frozen()).get(service)
        for key in found.endpoints if found is not None else ():
            if key not in pods or pods[key].node not in hall.nodes:
                continue
            box = hall.seat(key, frame)
            bar = _bar(hall, service)
            if (service, box) in seen:
                continue
            seen.add((service, box))
            x = min(max(box.middle, bar.x + 30), bar.x + bar.w - 30)
            is_dead = pod_state(pods[key], frame.nodes.get(pods[key].node)) in GONE
            yield Way(key, (x, bar.y + bar.h), (box.middle, box.y), is_dead)


def _requests(hall: Hall, frame: Frozen, told: News | None, number: int) -> Iterator[Shape]:
    """Draw a request on its way to each Pod, and a cross where it is lost."""
    ways = list(_ways(hall, frame))
    _, lost_count = requests(frame)
    is_about_loss = told is not None and bool(told.moment.kinds & {"lost", "traffic lost"})
    is_losing = lost_count > 0 or is_about_loss
    for place, (pod, (x1, y1), (x2, y2), is_dead) in enumerate(ways):
        # Several Services can select the same Pod.
        key = f"{pod}/{place}" if any(earlier == pod for earlier, *_ in ways[:place]) else pod
        yield Line(f"way/{key}", x1, y1, x2, y2, stroke="muted", width=2)
        is_lost = is_dead and is_losing
        # How far along its path the request is. Neighbors are staggered.
        share = 0.7 if is_lost else (0.4, 0.62, 0.28)[place % 3]
        x = round(x1 + (x2 - x1) * share, 1)
        y = round(y1 + (y2 - y1) * share, 1)
        name = f"request/{number}/{key}"
        yield _lost(name, x, y) if is_lost else _dot(name, x, y)
    for service in _unanswered(hall, frame):
        yield _lost(f"request/{number}/{service}", _bar(hall, service).middle, 228)


def _unanswered(hall: Hall, frame: Frozen) -> list[str]:
    """Return the Services that lose all requests, because they have no Pods."""
    services = frame.get("services", Frozen())
    asked = {key for key, service in services.items() if service.answered + service.lost}
    return [key for key in hall.services if key in asked and not services[key].endpoints]


def _lost(name: str, x: float, y: float) -> Group:
    is_right = x > RIGHT - 110
    ring = Circle(f"{name}/ring", 0, 0, 22, fill="tint:bad")
    cross = Icon(f"{name}/cross", 0, 0, "cross", size=32, fill="bad")
    label = Label(
        f"{name}/word",
        -30 if is_right else 30,
        0,
        Words("lost", "丢失"),
        size=30,
        weight=700,
        anchor="end" if is_right else "start",
        halo="paper",
    )
    return Group(name, x, y, (ring, cross, label), layer=4)


def _starts(hall: Hall, frame: Frozen, number: int) -> dict[str, Place]:
    """Return where the requests of a step come from."""
    if not hall.services:
        return {}
    starts: dict[str, Place] = {f"asks/{number}/{n}": (x, 76) for n, x in enumerate(CLIENTS)}
    for way in _ways(hall, frame):
        starts[f"request/{number}/{way.pod}"] = way.start
    for service in _unanswered(hall, frame):
        starts[f"request/{number}/{service}"] = (_bar(hall, service).middle, BAR.y + BAR.h)
    return starts

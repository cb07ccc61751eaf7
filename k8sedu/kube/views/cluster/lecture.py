"""A cluster's run in large pictures for a lecture hall: nodes with large Pods, and requests that
reach them.

Requests are dots that come from the clients, pass the Service, and travel to a Pod. If the Pod no
longer responds, the request ends at a cross. The film has about ten steps. If the run consists only
of a first command, the film shows the programs that execute it; see `program_lecture`.
A `News` is one step with its caption, and `layout.own` names the user's custom controllers.

Left out: single requests. A dot represents all requests to its Pod, and the Service shows the
number of lost requests.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import beats
from k8sedu.kube.views.cluster.custom_controllers import (
    STOPPED,
    group_controllers_by_box,
    label_controllers,
    summarize_first_read,
)
from k8sedu.kube.views.cluster.layout import Layout, layout_of
from k8sedu.kube.views.cluster.names import label_objects
from k8sedu.kube.views.cluster.traffic import add_traffic_counts, count_requests_since
from k8sedu.kube.views.lecture_moments import (
    GONE,
    Names,
    count_request_outcomes,
    frame_at,
    group_into_moments,
    opening,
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
from k8sedu.language import Words, as_bilingual
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    SMALLEST,
    Place,
    clock,
    draw_arrival_scene,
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
MAX_PODS_PER_NODE = 5
"""If a node has more Pods, each workload is drawn as a single box with the number of its Pods."""
MAX_WORKLOADS = 4


class LectureLayout(NamedTuple):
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
        """Return the box of place number `seat` among the `room` places of a node. They are
        centered in one row if the boxes are wide enough, otherwise in two rows.
        """
        node = self.node(name)
        gap = 6.0 if self.owners else 12.0
        rows = 1 if (node.w - gap) / room >= 100 and not self.owners else 2
        columns = math.ceil(room / rows)
        w = min(180.0, (node.w - gap) / columns - gap)
        above = 62.0 if rows == 1 and self.services else 40
        # The node's name takes the lowest 48 px, and rows are 8 px apart.
        h = min(200.0, (node.h - above - 48 - 8 * (rows - 1)) / rows)
        if not self.services:
            above = max(above, (node.h - 48 - rows * (h + 8)) / 2)
        left = node.x + (node.w - columns * (w + gap) + gap) / 2
        row, column = divmod(seat, columns)
        return Box(left + column * (w + gap), node.y + above + row * (h + 8), w, h)


def cluster_lecture(
    trace: Trace, title: str | Words, *, start_s: float = 0, is_closed: bool = False
) -> Document:
    """Return a run for a slide. Its first picture shows the cluster just before `start_s`."""
    trace = add_traffic_counts(trace)
    start_us = round(start_s * 1e6)
    if not is_closed and not start_us and is_first_command(trace):
        return program_lecture(trace, title)
    first = frame_at(trace, start_us)
    baseline = first.get("services", Frozen())
    all_moments = (
        *find_unrecorded_lines(trace, start_us),
        *group_into_moments(trace, beats(trace), start_us),
    )
    rebased_moments = [
        moment._replace(
            before=count_requests_since(moment.before, baseline),
            after=count_requests_since(moment.after, baseline),
        )
        for moment in sorted(all_moments, key=lambda moment: moment.time_us)
    ]
    names = Names.of([first, *(moment.after for moment in rebased_moments)])
    last = count_requests_since(trace[-1].frame or Frozen(), baseline)
    first = count_requests_since(first, baseline)
    news = find_news(trace, rebased_moments, names)
    chosen = choose_news([*news, *find_ending(trace, news, last, names)])
    pictures = [first, *(news_item.moment.after for news_item in chosen[:-1]), last]
    slide = _lay_out_slide(trace, names, pictures)
    scene = picture((*_draw_cluster(slide, first, None, 0), *_draw_clock(slide, 0)), opening(first))
    frames = [Frame(start_us, "start", "", scene)]
    for number, (news_item, frame) in enumerate(zip(chosen, pictures[1:], strict=True), start=1):
        time_us = max(news_item.moment.time_us, frames[-1].time_us)
        shapes = (
            *_draw_cluster(slide, frame, news_item, number),
            *_draw_clock(slide, time_us - start_us),
        )
        scene = picture(shapes, slide.layout.labels.rewrite(news_item.caption))
        step = news_item.moment.steps[0]
        # Each step has two frames: its requests start at their origins, then move into place.
        transition = draw_arrival_scene(
            frames[-1].scene, scene, _find_request_origins(slide, frame, number)
        )
        frames += [
            Frame(time_us, step.kind, step.actor, picture_scene, is_key=picture_scene is scene)
            for picture_scene in (transition, scene)
        ]
    return lecture(title, frames)


def _assign_slots(frames: Sequence[Frozen]) -> tuple[dict[str, int], int]:
    """Return Pod → its slot on its node, and the number of slots that the fullest node needs."""
    slots: dict[str, int] = {}
    node_of_pod: dict[str, str] = {}
    slot_count = 1
    for frame in frames:
        pods = frame.get("pods", Frozen())
        for key, pod in pods.items():
            if node_of_pod.get(key) != pod.node:
                taken = {
                    slots[other_key]
                    for other_key in pods
                    if other_key in slots and pods[other_key].node == pod.node
                }
                slots[key] = next(n for n in range(len(pods) + 1) if n not in taken)
                node_of_pod[key] = pod.node
        if pods:
            slot_count = max(slot_count, *(slots[key] + 1 for key in pods))
    return slots, slot_count


def _lay_out_slide(trace: Trace, names: Names, frames: Sequence[Frozen]) -> LectureLayout:
    """Return the layout of the film, in which each Pod has a fixed place."""
    layout = layout_of(trace)
    slots, slot_count = _assign_slots(frames)
    has_pending_pods = any(
        not pod.node for frame in frames for pod in frame.get("pods", {}).values()
    )
    services = [
        key
        for key, service in frames[-1].get("services", Frozen()).items()
        if service.answered + service.lost
    ]
    built_in_components = {*frames[-1].get("components", ())} - {*layout.own}
    has_plane_fault = any(
        step.actor in built_in_components or step.actor.startswith("etcd")
        for step in trace.where("fault")
    )
    return LectureLayout(
        layout,
        names,
        (*layout.nodes, NOWHERE) if has_pending_pods else layout.nodes,
        services=tuple(services),
        seats=slots,
        room=slot_count,
        owners=_find_largest_owners(frames) if slot_count > MAX_PODS_PER_NODE else (),
        has_plane=has_plane_fault,
    )


def _find_largest_owners(frames: Sequence[Frozen]) -> tuple[str, ...]:
    """Return the owners with the most Pods, in the order in which they appear."""
    counts = Counter(pod.owner for frame in frames for pod in frame.get("pods", {}).values())
    largest = {owner for owner, _ in counts.most_common(MAX_WORKLOADS)}
    return tuple(owner for owner in counts if owner in largest)


# -- the picture -----------------------------------------------------------------------------------


def _draw_cluster(
    slide: LectureLayout, frame: Frozen, news: News | None, number: int
) -> Iterator[Shape]:
    """Draw one step. Its `number` is part of the IDs of requests, so each step has new dots."""
    subject = news.subject if news is not None else ()
    if any(key in frame.get("services", ()) for key in slide.services):
        yield from _draw_clients(number)
        yield from _draw_services(slide, frame)
        yield from _draw_requests(slide, frame, news, number)
    if slide.has_plane:
        yield from _draw_control_plane(frame)
    elif slide.services and news is not None and "command" in news.moment.kinds:
        yield halo("halo", 1110, 46, 28, "orange")
        yield Icon("you", 1110, 44, "person", size=62)
        yield body_text("you/name", 1164, 46, Words("you", "你"), size=28)
    if slide.layout.own and not slide.services:
        yield from _draw_custom_controllers(slide.layout.own, frame, news)
    for name in slide.nodes:
        yield from _draw_node(slide, name, frame, is_acting=name in subject)
    yield from _draw_pods(slide, frame, subject)


def _draw_clock(slide: LectureLayout, elapsed_us: int) -> Iterator[Shape]:
    """Draw the clock where the row above the nodes has room for it."""
    if slide.services:
        yield clock((620, 42), elapsed_us)
    elif not slide.layout.own:
        yield clock((LEFT + 16, 30), elapsed_us)
    elif not slide.has_plane:
        yield clock((1020, 46), elapsed_us)


def _draw_clients(number: int) -> Iterator[Shape]:
    yield body_right("clients", 150, 42, Words("clients", "客户端"), size=28)
    for place, x in enumerate(CLIENTS):
        yield Icon(f"client/{place}", x, 34, "person", size=62)
        yield Line(f"client/{place}/line", x, 66, x, BAR.y, stroke="muted", width=2)
        yield _draw_request_dot(f"asks/{number}/{place}", x, 100)


def _draw_request_dot(name: str, x: float, y: float) -> Group:
    tail = Line(f"{name}/tail", 0, -26, 0, -8, stroke="muted", width=8)
    return Group(name, x, y, (tail, Circle(f"{name}/dot", 0, 0, 12, fill="ink")), layer=3)


def _place_service(slide: LectureLayout, service: str) -> Box:
    count = len(slide.services)
    w = (BAR.w - GAP * (count - 1)) / count
    return Box(BAR.x + slide.services.index(service) * (w + GAP), BAR.y, w, BAR.h)


def _draw_services(slide: LectureLayout, frame: Frozen) -> Iterator[Shape]:
    for key in slide.services:
        box = _place_service(slide, key)
        service = frame.get("services", Frozen()).get(key)
        name = key.rpartition("/")[2]
        lost = service.lost if service is not None else 0
        yield Rect(f"service/{key}", *box, r=14, fill="paper", stroke="ink", width=3, layer=2)
        label_id = f"service/{key}/name"
        size = 32
        if len(slide.services) == 1:
            yield Label(
                label_id, box.middle, box.level, f"Service {name}", size=size, weight=700, layer=3
            )
        else:
            yield body_text(label_id, box.x + 20, box.level, name, size=size, weight=700, layer=3)
        if lost:
            text = Words(f"{lost:,} lost", f"丢失 {lost:,}")
            x = box.x + box.w - 20
            yield body_right(f"service/{key}/lost", x, box.level, text, size=28, layer=3)
            x -= max(text_width(translation, 28) for translation in text) + 22
            yield Icon(f"service/{key}/sign", x, box.level, "cross", size=26, fill="bad", layer=3)


def _draw_control_plane(frame: Frozen) -> Iterator[Shape]:
    """Draw the control plane, and show whether it is working."""
    components = frame.get("components", Frozen()).items()
    running_flags = [component.works for name, component in components if name.startswith("kube-")]
    running_flags += frame.etcd.members.values()
    works = all(running_flags)
    if works:
        state = Words("running", "运行中")
    elif any(running_flags):
        state = Words("partly stopped", "部分停止")
    else:
        state = STOPPED
    title = Words("control plane", "控制平面")
    yield from _draw_component("plane", Box(980, 4, 260, 84), title, state, works=works)


def _draw_custom_controllers(
    names: Sequence[str], frame: Frozen, news: News | None
) -> Iterator[Shape]:
    """Draw each custom controller, with what its function sees when it is called."""
    steps = () if news is None else news.moment.steps
    boxes = group_controllers_by_box(names)
    width = min(420, (940 - LEFT + GAP) / len(boxes) - GAP)
    for place, (box_id, controllers) in enumerate(boxes.items()):
        call = next(
            (step for step in steps if step.kind == "call" and step.actor in controllers), None
        )
        name = call.actor if call else controllers[0]
        box = Box(LEFT + (width + GAP) * place, 4, width, 84)
        works = name in frame.components and frame.components[name].works
        status = summarize_first_read(call) if works else STOPPED
        if call is not None:
            yield halo_box(f"{box_id}/halo", box, "orange")
        # Labels are measured at 13 px, so scale the width for a font of 28 px.
        title = label_controllers(tuple(names), (box.w - 40) * 13 / 28)[name]
        status = Words(*(fit(text, box.w - 16, SMALLEST) for text in status))
        yield from _draw_component(box_id, box, title, status, works=works)


def _draw_component(
    shape_id: str, box: Box, title: str | Words, state: Words, *, works: bool
) -> Iterator[Shape]:
    """Draw the box of a program, with its name and its state."""
    stroke = "ink" if works else "grey"
    yield Rect(shape_id, *box, r=12, fill="card", stroke=stroke, width=3, dashed=not works)
    yield Label(f"{shape_id}/name", box.middle, 30, title, size=28, weight=600)
    yield Label(f"{shape_id}/state", box.middle, 64, state, size=SMALLEST)


def _draw_node(
    slide: LectureLayout, name: str, frame: Frozen, *, is_acting: bool
) -> Iterator[Shape]:
    box = slide.node(name)
    node = frame.get("nodes", Frozen()).get(name)
    if node is None and name != NOWHERE:
        return
    state = node_state(node) if node is not None else "Ready"
    is_off = node is None or not (node.has_power and node.is_reachable)
    if is_acting:
        halo_bounds = Box(box.x - 10, box.y - 10, box.w + 20, box.h + 16)
        yield Rect("halo", *halo_bounds, r=26, fill="tint:orange", layer=-2)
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
    status = {
        "off": NODE_LOOKS["off"].words,
        "off, NotReady": Words("lost", "失联"),
        "cut off": NODE_LOOKS["cut off"].words,
        "NotReady": CONTAINER_LOOKS["unready"].words,
        "cordoned": NODE_LOOKS["cordoned"].words,
    }.get(state)
    label = slide.layout.labels[name]
    text = (
        Words(f"{label}: {status.en}", f"{label}：{status.zh}") if status else Words(label, label)
    )
    if name == NOWHERE:
        text = Words("no node", "没有节点")
    yield Label(
        f"node/{name}/name", box.middle, box.y + box.h - 26, fit(text, box.w - 12, 26), size=26
    )


def _draw_pods(slide: LectureLayout, frame: Frozen, subject: Sequence[str]) -> Iterator[Shape]:
    pods = frame.get("pods", Frozen())
    groups = dict[Box, list[str]]()
    for key, pod in pods.items():
        if pod.node in slide.nodes and (not slide.owners or pod.owner in slide.owners):
            groups.setdefault(slide.seat(key, frame), []).append(key)
    for box, (key, *others) in groups.items():
        if [key, *others] == list(subject):
            halo_bounds = Box(box.x - 10, box.y - 10, box.w + 20, box.h + 20)
            yield Rect("halo", *halo_bounds, r=22, fill=f"tint:{slide.layout.colour(pods[key])}")
        yield _draw_pod(slide, frame, key, box, count=1 + len(others))


def _draw_pod(slide: LectureLayout, frame: Frozen, key: str, box: Box, *, count: int) -> Group:
    """Draw a Pod as a box with its version, in full color while it is ready, and pale while it
    starts or stops.
    """
    pod = frame.pods[key]
    state = pod_state(pod, frame.nodes.get(pod.node))
    shape_id = f"pod/{key}"
    role = "grey" if state in GONE else POD_LOOKS[state].choose_color(slide.layout.colour(pod))
    is_ready = state == "Ready"
    name = slide.names.pod(pod)
    # A custom controller may choose its Pods' names, and its lesson uses them.
    full_name = key.rpartition("/")[2]
    if (
        pod.owner in frame.get("custom", ())
        and count == 1
        and text_width(full_name, 34) < box.w - 20
    ):
        name = full_name
    sizes = (46, 40, 34, 28)
    fitting_sizes = (s for s in sizes if text_width(name, s) < box.w - 20 and s < box.h * 0.45)
    size = next(fitting_sizes, SMALLEST)
    ink = f"on:{role}" if is_ready else "ink"
    status: str | Words = STATES.get(state, POD_LOOKS[state].words)
    if is_ready or (count > 1 and state not in GONE):
        status = f"×{count}" if count > 1 else _choose_remark(pod, box)
    has_room = max(text_width(text, SMALLEST) for text in as_bilingual(status)) < box.w - 4
    line_offset = min(28.0, box.h / 4.4)
    pale_fill = "paper" if state in GONE else f"tint:{role}"
    fill = role if is_ready else pale_fill
    centered = Box(-box.w / 2, -box.h / 2, box.w, box.h)
    rect = Rect(
        f"{shape_id}/box", *centered, r=12, fill=fill, stroke=role, width=4, dashed=not is_ready
    )
    y = -line_offset if status else 0.0
    # Labels are measured at 13 px, so scale the width for this font size.
    text = label_objects((name, *slide.names.labels), (box.w - 8) * 13 / size)[name]
    parts: list[Shape] = [
        rect,
        Label(f"{shape_id}/name", 0, y, text, size=size, weight=700, fill=ink),
    ]
    if status and has_room:
        parts.append(Label(f"{shape_id}/state", 0, line_offset, status, size=SMALLEST, fill=ink))
        if state in FAILED and box.h > 150:
            parts.append(
                Icon(f"{shape_id}/icon", 0, line_offset + 32, "cross", size=24, fill="bad")
            )
    elif status:
        icon = POD_LOOKS[state].icon
        parts.append(Icon(f"{shape_id}/state", 0, line_offset, icon, size=28, fill=ink))
    return Group(shape_id, round(box.middle, 1), round(box.level, 1), tuple(parts), layer=1)


def _choose_remark(pod: Frozen, box: Box) -> str | Words:
    """Return what sets a ready Pod apart from a new one, if its box has room for it."""
    remark: str | Words = ""
    if pod.restarts:
        remark = Words(f"restart {pod.restarts}", f"重启 {pod.restarts} 次")
    elif not pod.owner:
        remark = Words("no owner", "无属主")
    return remark if widest(remark, SMALLEST) < box.w - 4 else ""


STATES = {"Terminating": Words("stopping", "停止中")}
"""State of a Pod → a shorter word than that of `looks`, so that it fits into the Pod's box."""


# -- requests --------------------------------------------------------------------------------------


class RequestPath(NamedTuple):
    """The path of requests from a Service to a Pod."""

    pod: str
    start: Place
    end: Place
    is_dead: bool


def _find_request_paths(slide: LectureLayout, frame: Frozen) -> Iterator[RequestPath]:
    """Yield one path to each box whose Pods receive requests from a Service."""
    pods = frame.get("pods", Frozen())
    seen = set[tuple[str, Box]]()
    for service in slide.services:
        service_state = frame.get("services", Frozen()).get(service)
        for key in service_state.endpoints if service_state is not None else ():
            if key not in pods or pods[key].node not in slide.nodes:
                continue
            box = slide.seat(key, frame)
            bar = _place_service(slide, service)
            if (service, box) in seen:
                continue
            seen.add((service, box))
            x = min(max(box.middle, bar.x + 30), bar.x + bar.w - 30)
            is_dead = pod_state(pods[key], frame.nodes.get(pods[key].node)) in GONE
            yield RequestPath(key, (x, bar.y + bar.h), (box.middle, box.y), is_dead)


def _draw_requests(
    slide: LectureLayout, frame: Frozen, news: News | None, number: int
) -> Iterator[Shape]:
    """Draw a request on its way to each Pod, and a cross where it is lost."""
    paths = list(_find_request_paths(slide, frame))
    _, lost_count = count_request_outcomes(frame)
    is_about_loss = news is not None and bool(news.moment.kinds & {"lost", "traffic lost"})
    is_losing = lost_count > 0 or is_about_loss
    for place, (pod, (x1, y1), (x2, y2), is_dead) in enumerate(paths):
        # Several Services can select the same Pod.
        key = f"{pod}/{place}" if any(earlier == pod for earlier, *_ in paths[:place]) else pod
        yield Line(f"way/{key}", x1, y1, x2, y2, stroke="muted", width=2)
        is_lost = is_dead and is_losing
        # How far along its path the request is. Neighbors are staggered.
        progress = 0.7 if is_lost else (0.4, 0.62, 0.28)[place % 3]
        x = round(x1 + (x2 - x1) * progress, 1)
        y = round(y1 + (y2 - y1) * progress, 1)
        name = f"request/{number}/{key}"
        yield _draw_lost_request(name, x, y) if is_lost else _draw_request_dot(name, x, y)
    for service in _find_unanswered_services(slide, frame):
        yield _draw_lost_request(
            f"request/{number}/{service}", _place_service(slide, service).middle, 228
        )


def _find_unanswered_services(slide: LectureLayout, frame: Frozen) -> list[str]:
    """Return the Services that lose all requests, because they have no Pods."""
    services = frame.get("services", Frozen())
    with_requests = {key for key, service in services.items() if service.answered + service.lost}
    return [key for key in slide.services if key in with_requests and not services[key].endpoints]


def _draw_lost_request(name: str, x: float, y: float) -> Group:
    is_near_right_edge = x > RIGHT - 110
    ring = Circle(f"{name}/ring", 0, 0, 22, fill="tint:bad")
    cross = Icon(f"{name}/cross", 0, 0, "cross", size=32, fill="bad")
    label = Label(
        f"{name}/word",
        -30 if is_near_right_edge else 30,
        0,
        Words("lost", "丢失"),
        size=30,
        weight=700,
        anchor="end" if is_near_right_edge else "start",
        halo="paper",
    )
    return Group(name, x, y, (ring, cross, label), layer=4)


def _find_request_origins(slide: LectureLayout, frame: Frozen, number: int) -> dict[str, Place]:
    """Return where the requests of a step come from."""
    if not slide.services:
        return {}
    origins: dict[str, Place] = {f"asks/{number}/{n}": (x, 76) for n, x in enumerate(CLIENTS)}
    for path in _find_request_paths(slide, frame):
        origins[f"request/{number}/{path.pod}"] = path.start
    for service in _find_unanswered_services(slide, frame):
        origins[f"request/{number}/{service}"] = (
            _place_service(slide, service).middle,
            BAR.y + BAR.h,
        )
    return origins

"""The queue in front of each Pod, and the notes beside it.

A dot is a request, and is hollow if it is a retry. After its timeout, it is gray if its client
tries again, and otherwise a red cross. A diamond is a probe. The request in hand is inside the Pod.
A long queue ends in a bar of the same colors.
"""

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.customers.records import HUNG, QUEUE, StopRow
from k8sedu.kube.customers.snapshots import NO_TICKET, ProbeShot, is_retry
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY
from k8sedu.kube.proxy.views.shop.headlines import PROBES
from k8sedu.kube.proxy.views.shop.layout import DOT_PITCH, DOT_RADIUS, MOVING_RADIUS, Layout, Rows
from k8sedu.kube.proxy.views.shop.moment import LANDING_TICKS, Lane, Moment
from k8sedu.kube.proxy.views.shop.pods import count_probes, draw_loss
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_right
from k8sedu.stage.scenes.motion import Number, Ramp
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

DOT_SHARE = 0.45
"""The share of a queue's room that its dots keep. The rest lets its bar grow."""
SPARE_DOTS = 2
"""So many further requests remain dots, because the shortest bar would take as much room."""
HALF_BAR = 70
"""The number of requests at which a bar has half of its room. It never quite fills the rest."""
BAR_SWELL = 6
"""How much thicker a bar gets as it grows."""
NOTE_OFFSET = 19
NODE_NAME_ROOM = 66
TIMEOUTS = ("queued", "hung", "slow", "slow_command")
"""The reasons for which a probe gets no answer in time (`kube.kubelet.probe_findings`)."""


class Heap(NamedTuple):
    """The requests in a bar. The abandoned ones are the oldest, and include the lost ones."""

    size: int
    abandoned: int
    lost: int


@lru_cache(maxsize=1_024)
def draw_dot(name: str, x: Number, y: Number, *, is_hollow: bool, role: str = "orange") -> Circle:
    """Draw a request."""
    radius = MOVING_RADIUS if isinstance(x, Ramp) else DOT_RADIUS
    if is_hollow:
        return Circle(name, x, y, radius - 1, fill="paper", stroke=role, width=radius / 3, layer=2)
    return Circle(name, x, y, radius, fill=role, stroke="paper", width=1, layer=2)


def draw_queues(moment: Moment, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw all queues. The folded Pods share one bar."""
    for lane in rows.shown:
        y = rows.pods[lane.pod.name].level
        notes = list(_draw_note(lane, y, layout, has_notes=rows.has_notes))
        is_free_below = rows.has_notes and not any(note.y == y + NOTE_OFFSET for note in notes)
        yield from _draw_queue(lane, y, layout, has_notes=is_free_below)
        yield from notes
        stop = lane.stop
        if stop is not None and moment.time_us < stop.time_us + LANDING_TICKS * moment.tick_us:
            yield from _draw_dropped(stop, y, layout, moment.tick_us)
    heaps = [_count_heap(lane, first=1) for lane in rows.folded]
    if any(heap.size for heap in heaps):
        heap = Heap(*map(sum, zip(*heaps, strict=True)))
        y = rows.pods[FOLDED_KEY].level
        yield _draw_bar(FOLDED_KEY, (layout.pod_x - 4, y), heap, layout, prefix="")


def count_dots(lane: Lane, layout: Layout) -> int:
    """Return how many of the waiting requests have a dot of their own."""
    waiting = max(lane.queue.length - 1, 0)
    probe_count = len(_list_waiting_probes(lane))
    if waiting + probe_count <= _count_dot_slots(layout) + SPARE_DOTS:
        return waiting
    return min(max(_count_dot_slots(layout) - probe_count, 0), waiting)


def locate_place(place: int, layout: Layout) -> float:
    """Return where a request joins a queue: at its dot, or at the far end of the bar."""
    slots = _count_dot_slots(layout)
    if place <= slots + SPARE_DOTS:
        return layout.slot_x(place)
    return layout.slot_x(slots + 0.5) - _measure_bar(place - slots, layout)


def _count_dot_slots(layout: Layout) -> int:
    return int(layout.slot_count * DOT_SHARE)


def _list_waiting_probes(lane: Lane) -> list[ProbeShot]:
    """Return the latest probe of each kind that is in the queue, in the order of their turns."""
    latest_by_kind = {probe.kind: probe for probe in lane.queue.probes}
    return sorted(latest_by_kind.values(), key=lambda probe: probe.ahead)


def _count_heap(lane: Lane, *, first: int) -> Heap:
    """Return the requests from a position on."""
    queue = lane.queue
    size = max(queue.length - first, 0)
    abandoned = min(queue.abandoned - sum(queue.has_given_up[:first]), size)
    return Heap(size, abandoned, min(queue.lost - sum(queue.is_lost[:first]), abandoned))


def _draw_queue(lane: Lane, y: float, layout: Layout, *, has_notes: bool) -> Iterator[Shape]:
    queue = lane.queue
    name = lane.pod.name
    dot_count = count_dots(lane, layout)
    probes = _list_waiting_probes(lane)
    for place in range(1, dot_count + 1):
        ticket = queue.tickets[place]
        slot = place + sum(probe.ahead <= place for probe in probes)
        if queue.is_lost[place]:
            yield draw_loss(ticket, layout.slot_x(slot), y)
            continue
        yield draw_dot(
            f"dot/{name}/{place}" if ticket == NO_TICKET else f"dot/{ticket}",
            layout.slot_x(slot),
            y,
            is_hollow=is_retry(ticket),
            role="grey" if queue.has_given_up[place] else "orange",
        )
    # A probe behind the last dot stands at the far end of the bar.
    near_count = sum(probe.ahead <= dot_count + 1 for probe in probes)
    far_x = layout.slot_x(dot_count + near_count + 0.5)
    heap = _count_heap(lane, first=dot_count + 1)
    if heap.size:
        yield _draw_bar(name, (far_x, y), heap, layout, prefix="+")
        far_x -= _measure_bar(heap.size, layout)
    for index, probe in enumerate(probes):
        x = layout.slot_x(max(probe.ahead, 1) + index)
        if index >= near_count:
            x = far_x - (layout.slot_x(0) - layout.slot_x(index - near_count + 0.5))
        yield _draw_probe(name, probe, x, y)
        if has_notes and index == len(probes) - 1:
            yield _label_probe(name, probe, (x, y), layout)


def _draw_dropped(stop: StopRow, y: float, layout: Layout, tick_us: int) -> Iterator[Shape]:
    """Let the requests that a container has lost fall out of its queue."""
    fall = Ramp(stop.time_us, stop.time_us + LANDING_TICKS * tick_us, y, y + 5)
    for slot in range(1, min(stop.dropped, layout.slot_count) + 1):
        name = f"failed/{stop.pod}/{stop.time_us}/{slot}"
        yield Icon(
            name, layout.slot_x(slot), fall, "cross", size=18, fill="text:vermillion", layer=6
        )


def _measure_fullness(count: int) -> float:
    return count / (count + HALF_BAR)


def _measure_bar(count: int, layout: Layout) -> float:
    room = layout.slot_x(_count_dot_slots(layout) + 0.5) - layout.nodes.x - 4
    shortest = SPARE_DOTS * DOT_PITCH
    width = round(shortest + (room - shortest) * _measure_fullness(count), 1)
    return max(width, widest(f"+{count}", weight=600) + 8)


def _draw_bar(
    key: str, end: tuple[float, float], heap: Heap, layout: Layout, *, prefix: str
) -> Group:
    width = _measure_bar(heap.size, layout)
    name = f"queue/{key}"
    half = round(DOT_RADIUS + 1 + BAR_SWELL * _measure_fullness(heap.size) / 2, 1)
    parts: list[Shape] = [Rect(f"{name}/all", -width, -half, width, 2 * half, r=3, fill="orange")]
    for kind, count, role in (
        ("abandoned", heap.abandoned, "grey"),
        ("lost", heap.lost, "vermillion"),
    ):
        if count:
            outline = f"M0,{-half:g}H{round(-width * count / heap.size, 1):g}V{half:g}H0Z"
            parts.append(Path(f"{name}/{kind}", outline, fill=role))
    parts.append(
        Label(f"{name}/count", -width / 2, 0, f"{prefix}{heap.size}", weight=600, fill="on:orange")
    )
    return Group(name, *end, tuple(parts), layer=2)


def _draw_probe(pod: str, probe: ProbeShot, x: float, y: float) -> Group:
    name = f"probe/{pod}/{probe.kind}/{probe.sent_us}"
    role = "vermillion" if probe.timed_out_us else "blue"
    parts: list[Shape] = [Icon(f"{name}/sign", 0, 0, "diamond", size=26, fill=role)]
    if probe.timed_out_us:
        parts.append(Icon(f"{name}/cross", 0, 0, "cross", size=12, fill="paper"))
    return Group(name, x, y, tuple(parts), layer=3)


def _label_probe(pod: str, probe: ProbeShot, place: tuple[float, float], layout: Layout) -> Label:
    x, y = place
    caption = PROBES[probe.kind]
    half = widest(caption) / 2 + 6
    x = min(max(x, layout.nodes.x + half), layout.pod_x - half)
    ink = "text:vermillion" if probe.timed_out_us else "text:blue"
    return Label(f"probe/{pod}/text", x, y + NOTE_OFFSET, caption, fill=ink)


def write_note(lane: Lane) -> tuple[str, Words] | None:
    """Return the part of the picture that a Pod's note belongs to, and what has gone wrong."""
    findings = lane.pod.findings
    stop = lane.probe_stop
    if stop and not lane.is_restarted:
        return "probes", _count_failures(stop.probe.threshold, stop.probe.reason)
    if lane.pod.outage == "stopped" and lane.pod.state == "not ready" and "exit" in findings:
        is_oom = findings.exit.is_oom
        return "pods", Words("out of memory", "内存不足") if is_oom else Words("exited", "已退出")
    for kind in PROBES:
        if kind in lane.pod.failures and kind in findings:
            return "probes", _count_failures(lane.pod.failures[kind], findings[kind].reason)
    if lane.queue.abandoned and (QUEUE in lane.setbacks or HUNG in lane.setbacks):
        return "requests", Words("clients give up", "客户端放弃")
    return None


def _count_failures(count: int, reason: str) -> Words:
    if reason in TIMEOUTS:
        return say("{probes} timed out", "{probes}超时", probes=count_probes(count))
    return say("{probes} failed", "{probes}失败", probes=count_probes(count))


def _draw_note(lane: Lane, y: float, layout: Layout, *, has_notes: bool) -> Iterator[Label]:
    """Draw a Pod's note above its queue. Without a line, the note takes the line's place."""
    note = write_note(lane)
    is_bare = not (lane.is_reached or lane.queue.length or lane.queue.probes or lane.setbacks)
    if note is None or not (has_notes or is_bare):
        return
    part, words = note
    x = layout.pod_x - 8
    if not is_bare:
        is_beside_name = x - widest(words) >= layout.nodes.x + NODE_NAME_ROOM
        y += -NOTE_OFFSET if is_beside_name else NOTE_OFFSET
    yield body_right(f"note/{part}/{lane.pod.name}", x, y, words, fill="text:vermillion")

"""The load of a Service and the memory of Pods, as curves over the recent past of a lab."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import pairwise
from typing import NamedTuple

from k8sedu.kube.customers.records import has_customers
from k8sedu.kube.views.cluster.traffic import traffic
from k8sedu.kube.views.scaling_run import Moment, duration_text, list_measurements, scaling_run
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document, Frame, LazyFrames
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.layout.text_styles import bold_text, muted_right
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Label, Line, Path, Rect, Shape
from k8sedu.trace import Frozen, Step, Trace

RECENT_US = 120_000_000
"""The longest period that a picture shows, so that a long session does not slow it down."""
LEFT = 70.0
RIGHT_MARGIN = 100.0
FLOOR = 300.0
MAX_LANES = 5
CURVES: dict[str, tuple[str, Words, Callable[[Moment], int], Callable[[int], str]]] = {
    "load": ("green", Words("requests", "请求"), lambda moment: moment.per_s, "{:,}/s".format),
    "pods": ("blue", Words("Pods", "Pod"), lambda moment: moment.pods, str),
    "latency": (
        "orange",
        Words("latency", "延迟"),
        lambda moment: moment.latency_us,
        duration_text,
    ),
}
"""Curve → its color, its name, the function that returns its value, and its number format."""


class Lane(NamedTuple):
    """Curves with one name and one scale. Each curve maps times to values."""

    name: str | Words
    role: str
    """The name of its color."""
    curves: list[dict[int, int]]
    top: int
    """The value at the top of the scale."""
    format: Callable[[int], str]
    holds: bool = True
    """Whether a value is drawn as constant until the next one."""


def load_film(trace: Trace, service: str, *, start_us: int) -> Document:
    """Return the curves of `scaling_film`, and the queue. They need no autoscaler."""
    recent = replace(
        trace, steps=tuple(trace.between(trace.duration_us - RECENT_US, trace.duration_us + 1))
    )
    run = scaling_run(recent, service)
    reports = list_measurements(recent, run.service)
    lanes = []
    for role, name, value, format_value in CURVES.values():
        curve = {moment.time_us: value(moment) for moment in run.moments}
        lanes.append(Lane(name, role, curves=[curve], top=max(curve.values()), format=format_value))
    queue = {step.time_us: step.detail.waiting for step in reports}
    name = Words("waiting requests", "等待中的请求")
    lanes.append(
        Lane(name, role="vermillion", curves=[queue], top=max(queue.values()), format="{:,}".format)
    )
    describe = (
        _describe_customers if has_customers(recent, run.service) else partial(traffic, trace)
    )
    captions = {step.time_us: describe(step) for step in reports}
    title = say("The load on {x}", "{x} 的负载", x=run.service.removeprefix("default/"))
    return _lanes_film(title, lanes, captions, start_us=start_us, end_us=trace.duration_us)


def _describe_customers(measurement: Step) -> Words:
    return say(
        "**{name} gets {per_s:,} customers per second.** It has lost {lost:,} so far.",
        "**每秒有 {per_s:,} 位顾客访问 {name}。** 到目前为止共流失 {lost:,} 位。",
        name=measurement.detail.service.removeprefix("default/"),
        **measurement.detail,
    )


def memory_film(samples: Sequence[Frozen], names: Sequence[str], *, start_us: int) -> Document:
    """Return a lane for each of the largest of these workloads, with a curve for each Pod."""
    curves: dict[str, dict[str, dict[int, int]]] = {name: {} for name in names}
    peaks = dict.fromkeys(names, 0)
    for sample in samples:
        for name in names:
            for pod, used in sample.workloads.get(name, {}).items():
                used_mib = used >> 20
                curves[name].setdefault(pod, {})[sample.time_us] = used_mib
                peaks[name] = max(peaks[name], used_mib)
    largest = sorted(sorted(names, key=lambda name: -peaks[name])[:MAX_LANES])
    short = {name: name.removeprefix("default/") for name in largest}
    labels = label_names(short.values(), 190, 15, weight=600)
    top = max(peaks.values())
    lanes = [
        Lane(
            name=labels[short[name]],
            role="blue",
            curves=list(curves[name].values()),
            top=top,
            format="{} MiB".format,
            holds=False,
        )
        for name in largest
    ]
    title = Words("Memory per Pod", "每个 Pod 的内存")
    if len(names) > MAX_LANES:
        title = say("Memory: the {n} largest workloads", "内存：最大的 {n} 个工作负载", n=MAX_LANES)
    caption = Words(
        "**Each curve is one Pod.** The number is the current usage of the largest replica.",
        "**每条曲线是一个 Pod。** 数字是各副本当前用量的最大值。",
    )
    captions = {sample.time_us: caption for sample in samples}
    return _lanes_film(title, lanes, captions, start_us=start_us, end_us=samples[-1].time_us)


def _lanes_film(
    title: Words, lanes: list[Lane], captions: dict[int, Words], *, start_us: int, end_us: int
) -> Document:
    """Return a frame for each measurement from `start_us` on.

    Every frame has the whole curves. In each lane, a *sheet* in the background color hides the
    future, and its left edge moves with the time. A `Ramp` maps times linearly to coordinates.
    """
    first_us = min(captions)
    start_us = max(start_us, first_us)
    times = sorted({start_us, *(time_us for time_us in captions if time_us > start_us), end_us})
    height = FLOOR / len(lanes)

    def draw(form: Form) -> Iterator[Frame]:
        right = form.width - RIGHT_MARGIN
        axis = Ramp(first_us, max(end_us, first_us + 1), LEFT, right)
        background = (*draw_lanes(lanes, axis), *_draw_ticks(axis))
        for span in pairwise([*times, end_us + 1]):
            frame_start_us, _ = span
            measured_us = max(time_us for time_us in captions if time_us <= frame_start_us)
            # The sheet's left edge at the start and the end of the frame. Its right edge is fixed.
            edges = [axis.at(time_us) + 2 for time_us in span]
            width = Ramp(*span, *(right + 4 - edge for edge in edges))
            shapes = list(background)
            for row, lane in enumerate(lanes):
                box = Ramp(*span, *edges), height * row + 28, width, height - 26
                shapes.append(Rect(f"lane/{row}/sheet", *box, fill="paper", layer=2))
                values = [curve[measured_us] for curve in lane.curves if measured_us in curve]
                text = lane.format(max(values)) if values else "–"
                y = height * (row + 0.5) + 15
                shapes.append(bold_text(f"lane/{row}/now", right + 10, y, text, size=18))
            scene = form._replace(height=FLOOR + 28).scene(shapes, caption=captions[measured_us])
            yield Frame(frame_start_us, "measurement", "", scene)

    phone = LazyFrames(len(times), lambda: draw(PHONE))
    return Document(
        title=title, frames=tuple(draw(PAGE)), phone=phone, spotlight=False, slowdown=0.3
    )


def draw_lanes(lanes: list[Lane], axis: Ramp) -> Iterator[Shape]:
    """Draw the lanes above `FLOOR`. The top of each scale is 30 below the top of its lane."""
    height = FLOOR / len(lanes)
    for row, lane in enumerate(lanes):
        lane_id = f"lane/{row}"
        floor = height * (row + 1)
        scale = (height - 30) / max(lane.top, 1)
        for number, curve in enumerate(lane.curves):
            points = [(axis.at(time_us), floor - scale * value) for time_us, value in curve.items()]
            _, last_y = points[-1]
            line = step_curve([*points, (axis.end, last_y)]) if lane.holds else points
            first_x, _ = line[0]
            last_x, _ = line[-1]
            area = path_through([(first_x, floor), *line, (last_x, floor)])
            yield Path(f"{lane_id}/area/{number}", f"{area}Z", fill=f"tint:{lane.role}", layer=0)
            yield Path(
                f"{lane_id}/{number}", path_through(line), stroke=lane.role, width=2.5, layer=1
            )
        yield Line(f"{lane_id}/floor", LEFT, floor, axis.end, floor, layer=3)
        yield bold_text(f"{lane_id}/name", LEFT, height * row + 17, lane.name, size=15, layer=3)
        if lane.top:
            yield muted_right(
                f"{lane_id}/top", LEFT - 6, height * row + 32, lane.format(lane.top), size=13
            )


def _draw_ticks(axis: Ramp) -> Iterator[Shape]:
    max_ticks = (axis.end - axis.start) / 48
    span_s = (axis.end_us - axis.start_us) / 1e6
    step_s = next((seconds for seconds in (1, 5, 10, 20) if span_s / seconds <= max_ticks), 30)
    for time_s in range(axis.start_us // 10**6, axis.end_us // 10**6 + 1):
        if time_s % step_s == 0 and time_s * 10**6 >= axis.start_us:
            x = axis.at(time_s * 10**6)
            yield Label(f"clock/{time_s}", x, FLOOR + 15, f"{time_s} s", size=13, fill="muted")


def path_through(points: Sequence[tuple[float, float]]) -> str:
    """Return the SVG path that joins the points."""
    return "M" + "L".join(f"{x:.1f} {y:.1f}" for x, y in points)


def step_curve(points: Sequence[tuple[float, float]]) -> list[tuple[float, float]]:
    """Return the points of a step curve, because a count is constant until it changes."""
    corners = [
        corner for (x, y), (next_x, _) in pairwise(points) for corner in ((x, y), (next_x, y))
    ]
    return [*corners, points[-1]]

"""The chart below the grid: the Pods of one workload over time, with the bounds that explain them.

Ready Pods are solid and lie at the bottom, so the edge of the solid area is the number that
`maxUnavailable` limits. Terminating Pods are left out, because they count toward neither bound.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import accumulate, groupby
from math import inf
from operator import attrgetter, itemgetter
from typing import NamedTuple

from k8sedu.kube.views.cluster.decisions.autoscalers import name_metric
from k8sedu.kube.views.cluster.decisions.recorded import read_decisions
from k8sedu.kube.views.cluster.names import label_image, object_of
from k8sedu.kube.views.cluster.picture.arrangement import GAP, LANE, LINE, Arrangement
from k8sedu.kube.views.cluster.picture.board import name_workload
from k8sedu.kube.views.cluster.picture.heads import count_wanted_pods
from k8sedu.kube.views.cluster.picture.owners import NOTHING, find_pod_owner, read_owner
from k8sedu.kube.views.cluster.picture.survey import list_changed_keys
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.axis import HEIGHT as AXIS_HEIGHT
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.forms import Period
from k8sedu.stage.scenes.shapes import Group, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen, Step, Trace

LEFT = 104.0
MIN_MARK_WIDTH = 200.0
MAX_MARK_WIDTH = 260.0
LIMIT_FORMS = {
    "upper": ("at most {n}", "最多 {n}"),
    "lower": ("at least {n}", "至少 {n}"),
    "wanted": ("wants {n}", "期望 {n}"),
}
type Curve = list[tuple[int, float]]
"""Times with the value that holds from then on."""


class Layer(NamedTuple):
    """The Pods of one version that are ready, or those that are not."""

    is_ready: bool
    color: str
    image: str


class Sample(NamedTuple):
    """The state of the workload from a time on."""

    time_us: int
    counts: dict[Layer, int]
    limits: dict[str, int]


class Timeline:
    """The chart of one window of time. All its frames share most of its shapes."""

    def __init__(self, trace: Trace, layout: Arrangement, window: Period, until_us: int) -> None:
        """Draw what happens in the window up to `until_us`."""
        self._layout = layout
        self._until_us = until_us
        bottom = layout.height - AXIS_HEIGHT
        top = layout.height - layout.chart_height + 2 * GAP + LINE
        self.axis = TimeAxis(*window, LEFT, layout.form.width - 1, top, bottom)
        first = max(bisect_right(trace.steps, window[0], key=attrgetter("time_us")) - 1, 0)
        last = bisect_right(trace.steps, until_us, key=attrgetter("time_us"))
        steps = trace.steps[first : max(last, first + 1)]
        self._samples = list(self._take_samples(steps))
        highest = (max(sum(s.counts.values()), *s.limits.values(), 1) for s in self._samples)
        self._unit = (layout.pods_height - LINE / 2) / max(highest)
        """The height of one Pod."""
        self._lanes = {name: _read_lane(name, steps, layout) for name in layout.lanes}
        self._shapes = (
            *self.axis.shapes(),
            *self._draw_layers(),
            *self._draw_limits(),
            *self._draw_lanes(),
            *self._draw_marks(trace, steps),
        )

    def draw(self, time_us: int) -> Iterator[Shape]:
        """Draw the chart, with the values at a time in its margin."""
        yield from self._shapes
        limits = self.find_sample(time_us).limits
        lowest_y = self.axis.bottom + LINE / 2
        for position, (name, value) in enumerate(sorted(limits.items(), key=itemgetter(1))):
            # Each label leaves room for those above it, so that none reaches the heading.
            highest_y = self._find_y(0) - self._layout.pods_height + LINE / 2
            highest_y += (len(limits) - 1 - position) * (LINE - 3)
            y = round(min(max(self._find_y(value), highest_y), lowest_y - LINE + 3), 1)
            lowest_y = y
            text = say(*LIMIT_FORMS[name], n=value)
            yield body_right(f"{_identify_limit(name)}/text", LEFT - 6, y, text, layer=NOTES)
        for position, (name, lane) in enumerate(self._lanes.items()):
            y = self._find_lane_top(position) + LANE / 2
            for number, text in enumerate(lane.write_margin(time_us)):
                line_y = y + (number - 0.5) * (LINE - 2)
                ink = "muted" if number else "ink"
                yield body_right(
                    f"chart/{name}/text/{number}",
                    LEFT - 6,
                    line_y,
                    fit(text, LEFT - 6),
                    fill=ink,
                    layer=NOTES,
                )

    def find_sample(self, time_us: int) -> Sample:
        """Return the state at a time."""
        position = bisect_right(self._samples, time_us, key=itemgetter(0))
        return self._samples[max(position - 1, 0)]

    # -- the Pods ----------------------------------------------------------------------------------

    def _take_samples(self, steps: Sequence[Step]) -> Iterator[Sample]:
        counts: Counter[Layer] = Counter()
        old_pods: Frozen = NOTHING
        previous = None
        for time_us, instant in groupby(steps, attrgetter("time_us")):
            for step in instant:
                frame = step.expect_frame()
                kind, key = object_of(step)
                written = key if kind == "Pod" and step is not steps[0] else ""
                for pod_key in list_changed_keys(old_pods, frame.pods, written):
                    for pods, change in ((old_pods, -1), (frame.pods, 1)):
                        if layer := self._find_layer(pods.get(pod_key)):
                            counts[layer] += change
                old_pods = frame.pods
            state = dict(+counts), self._read_limits(frame)
            if state != previous:
                yield Sample(time_us, *state)
            previous = state

    def _find_layer(self, pod: Frozen | None) -> Layer | None:
        if pod is None or not pod["counts"] or not pod["images"]:
            return None
        survey = self._layout.survey
        owner = find_pod_owner(pod)
        if survey.workload_by_owner.get(owner, owner) != self._layout.subject:
            return None
        is_ready = pod["ready"] and pod["phase"] == "Running"
        return Layer(is_ready, survey.colors.find(owner, pod["images"]), pod["images"][0])

    def _read_limits(self, frame: Frozen) -> dict[str, int]:
        name = self._layout.subject
        state = read_owner(frame, name)
        wanted = count_wanted_pods(name, state, read_decisions(frame).get(name))
        if state is None or wanted is None:
            return {}
        room = self._layout.rooms[name]
        if room.has_bounds and "most" in state and state.least:
            return {"upper": state.most, "lower": state.least}
        return {"wanted": wanted}

    def _find_y(self, count: float) -> float:
        return self.axis.bottom - count * self._unit

    def _draw_layers(self) -> Iterator[Shape]:
        layers = list(dict.fromkeys(layer for sample in self._samples for layer in sample.counts))
        layers.sort(key=lambda layer: not layer.is_ready)
        times_us = [sample.time_us for sample in self._samples]
        edges = [
            [0, *accumulate(sample.counts.get(layer, 0) for layer in layers)]
            for sample in self._samples
        ]
        for position, layer in enumerate(layers):
            lower, upper = (
                [
                    (time_us, self._find_y(edge[index]))
                    for time_us, edge in zip(times_us, edges, strict=True)
                ]
                for index in (position, position + 1)
            )
            points = [*self._trace_steps(upper), *reversed(self._trace_steps(lower))]
            fill = layer.color if layer.is_ready else f"tint:{layer.color}"
            shape_id = f"chart/pods/{position}"
            yield Path(shape_id, _write_path(points) + "Z", fill=fill)
            yield from self._label_layer(shape_id, layer, fill, lower, upper)

    def _trace_steps(self, curve: Curve, end_us: float = inf) -> list[tuple[float, float]]:
        """Return the corners of a curve of heights. Changes within one pixel become one."""
        heights = {round(self.axis.x(time_us)): y for time_us, y in curve}
        points: list[tuple[float, float]] = []
        for x, y in heights.items():
            if not points or y != points[-1][1]:
                points += [(x, points[-1][1]), (x, y)] if points else [(x, y)]
        # The end of a line must not stick out from under the curtain.
        end_x = min(round(self.axis.x(int(min(end_us, self._until_us)))), self.axis.right - 1)
        return [*((min(x, end_x), y) for x, y in points), (end_x, points[-1][1])]

    def _label_layer(
        self, shape_id: str, layer: Layer, fill: str, lower: Curve, upper: Curve
    ) -> Iterator[Shape]:
        """Write a layer's name into its first stretch that has room."""
        forms = ("{x}, ready", "{x}，就绪") if layer.is_ready else ("{x}, not ready", "{x}，未就绪")
        text = say(*forms, x=label_image(layer.image))
        width = widest(text) + 8
        xs = [self.axis.x(time_us) for time_us, _ in lower]
        for first, x in enumerate(xs):
            if x + width > self.axis.x(self._until_us):
                return
            covered = range(first, bisect_left(xs, x + width))
            top = max(upper[index][1] for index in covered)
            bottom = min(lower[index][1] for index in covered)
            if bottom - top >= 12:
                y = round(max((top + bottom) / 2, bottom - LINE / 2), 1)
                ink = f"on:{layer.color}" if layer.is_ready else "ink"
                shapes = (
                    Rect(f"{shape_id}/name/ground", x + 2, y - 6, width - 4, 12, fill=fill),
                    Label(f"{shape_id}/name/text", x + width / 2, y, text, fill=ink),
                )
                opacity = since(self.axis.time_at(x + width))
                yield Group(f"{shape_id}/name", 0, 0, shapes, opacity=opacity, layer=NOTES)
                return

    def _draw_limits(self) -> Iterator[Shape]:
        for name in LIMIT_FORMS:
            curve = [(s.time_us, self._find_y(s.limits.get(name, 0))) for s in self._samples]
            if any(name in sample.limits for sample in self._samples):
                path = _write_path(self._trace_steps(curve))
                yield Path(_identify_limit(name), path, stroke="ink", width=1, dashed=True, layer=1)

    # -- curves and marks --------------------------------------------------------------------------

    def _find_lane_top(self, position: int) -> float:
        return self.axis.top + position * (LANE + GAP)

    def _draw_lanes(self) -> Iterator[Shape]:
        for position, (name, lane) in enumerate(self._lanes.items()):
            bottom = self._find_lane_top(position) + LANE
            curves = (curve for part in lane.stretches for curve in (part.curve, part.target))
            highest = max((value for curve in curves for _, value in curve), default=0) or 1
            yield Line(f"chart/{name}/ground", LEFT, bottom, self.axis.right, bottom, width=1)
            for part in ("curve", "target"):
                path = ""
                for stretch in lane.stretches:
                    curve = stretch.curve if part == "curve" else stretch.target
                    heights = [
                        (t_us, bottom - value / highest * (LANE - 4)) for t_us, value in curve
                    ]
                    if heights:
                        path += _write_path(self._trace_steps(heights, stretch.end_us))
                if path:
                    yield Path(
                        f"chart/{name}/{part}",
                        path,
                        stroke=lane.color if part == "curve" else "ink",
                        width=2 if part == "curve" else 1,
                        dashed=part == "target",
                    )
            if len({stretch.name for stretch in lane.stretches}) > 1:
                yield from self._name_stretches(name, lane, bottom, highest)

    def _name_stretches(
        self, name: str, lane: Lane, bottom: float, highest: float
    ) -> Iterator[Shape]:
        """Write each metric's name below the beginning of its curve, if there is room."""
        for number, stretch in enumerate(lane.stretches):
            x = self.axis.x(stretch.curve[0][0]) + 2
            end_us = self.axis.time_at(x + widest(stretch.name) + 2)
            covered = (value for t_us, value in (*stretch.curve, *stretch.target) if t_us <= end_us)
            is_clear = min(covered) / highest * (LANE - 4) > LINE
            if is_clear and x >= LEFT and end_us <= min(stretch.end_us, self._until_us):
                shape_id = f"chart/{name}/metric/{number}"
                text = body_text(
                    f"{shape_id}/text", x, bottom - LINE / 2, stretch.name, fill="muted"
                )
                yield Group(shape_id, 0, 0, (text,), opacity=since(end_us), layer=NOTES)

    def _draw_marks(self, trace: Trace, steps: Sequence[Step]) -> Iterator[Shape]:
        """Draw the heading, and the user's lines after the start."""
        axis = self.axis
        y = axis.top - LINE / 2
        is_alone = len(self._layout.rooms) == 1 or not self._layout.subject
        heading = say("{x} Pods", "{x} 的 Pod", x=name_workload(self._layout.subject))
        heading = Words("Pods over time", "Pod 数的变化") if is_alone else fit(heading, 1.5 * LEFT)
        heading = Words("Over time", "随时间变化") if self._lanes else heading
        yield bold_text("chart/heading", 0, y, heading)
        lines = [
            step for step in steps if step.kind in SCRIPT_STEPS and step.time_us > axis.start_us
        ]
        free_x = max(LEFT, widest(heading, weight=600)) + 12
        xs = [round(axis.x(step.time_us), 1) for step in lines]
        for step, x, next_x in zip(lines, xs, [*xs[1:], axis.right], strict=False):
            shape_id = f"chart/line/{step.index}"
            label = read_script_step(trace.script, step).label
            shapes: list[Shape] = [
                Line(f"{shape_id}/line", x, axis.top - 3, x, axis.bottom, stroke="muted", width=1)
            ]
            text = fit(label, min(max(next_x - x - 8, MIN_MARK_WIDTH), MAX_MARK_WIDTH))
            left = min(max(x - 2, free_x), axis.right - widest(text))
            if free_x <= left <= x + 16:
                # A text at the edge ends there, even in a font that is wider than estimated.
                write, text_x = (body_right, axis.right) if left < x - 2 else (body_text, left)
                shapes.append(write(f"{shape_id}/text", text_x, y, text, fill="muted"))
                free_x = left + widest(text) + 8
            opacity = since(step.time_us)
            yield Group(shape_id, 0, 0, tuple(shapes), opacity=opacity, layer=NOTES, label=label)


class Stretch(NamedTuple):
    """A part of a curve that shows one quantity. An autoscaler's metrics can take turns."""

    form: Words
    """The text of a value in the margin."""
    curve: Curve
    target: Curve
    name: str = ""
    end_us: float = inf


class Lane(NamedTuple):
    """A curve above the Pods."""

    color: str
    stretches: list[Stretch]

    def write_margin(self, time_us: int) -> list[Words]:
        """Return the value at a time, and its target."""
        stretch = next((stretch for stretch in self.stretches if time_us < stretch.end_us), None)
        if stretch is None:
            return []
        forms = (stretch.form, Words("target {n:g} %", "目标 {n:g} %"))
        return [
            say(*form, n=curve[position - 1][1])
            for form, curve in zip(forms, (stretch.curve, stretch.target), strict=True)
            if (position := bisect_right(curve, time_us, key=itemgetter(0)))
        ]


def _read_lane(name: str, steps: Sequence[Step], layout: Arrangement) -> Lane:
    if name == "usage":
        return Lane("orange", _read_usage(steps, layout.subject))
    service = layout.survey.list_names("load")[0]
    states = ((step.time_us, step.expect_frame().services.get(service, NOTHING)) for step in steps)
    curve: Curve = [(time_us, state.per_s) for time_us, state in states if "per_s" in state]
    return Lane("green", [Stretch(Words("load {n:,}/s", "负载 {n:,}/秒"), curve, [])])


def _read_usage(steps: Sequence[Step], workload: str) -> list[Stretch]:
    """Return the percentage that decides for a workload's autoscaler, as long as there is one."""
    stretches: list[Stretch] = []
    previous = NOTHING
    metric = ""
    for step in steps:
        scalers = (name for name, target in step.expect_frame().scaled if target == workload)
        decision = read_decisions(step.frame).get(next(scalers, ""), NOTHING)
        if decision is previous:
            continue
        previous = decision
        time_us = decision.get("time_us", step.time_us)
        old_metric = metric
        metric = name_metric(decision) if decision.get("is_percent") else ""
        if old_metric and metric != old_metric:
            stretches[-1] = stretches[-1]._replace(end_us=time_us)
        if metric and metric != old_metric:
            stretches.append(Stretch(as_bilingual(metric + " {n:g} %"), [], [], metric))
        if metric:
            stretches[-1].curve.append((time_us, decision.measured))
            stretches[-1].target.append((time_us, decision.target))
    return stretches


def _identify_limit(name: str) -> str:
    return "chart/wanted" if name == "wanted" else f"chart/bound/{name}"


def _write_path(points: Sequence[tuple[float, float]]) -> str:
    return "M" + "L".join(f"{x:g} {y:.1f}" for x, y in points)

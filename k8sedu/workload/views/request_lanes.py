"""The lanes of a chart with too many Pods to name: the requests on each node, and the queue.

As in the chart of placements, y counts rows downward.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from itertools import accumulate, pairwise
from typing import NamedTuple

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.collections import LineCollection, PolyCollection

from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.trace import Frozen
from k8sedu.workload.views.placement_description import OUTCOMES, format_seconds
from k8sedu.workload.views.placement_lanes import IDLE, QUEUE, Bar, Lanes

PODS = "pods"
"""What the lane of the queue measures, in place of a resource."""
LOOKS = {
    "cpu": (Words("CPU", "CPU"), "sky", ""),
    "memory": (Words("memory", "内存"), "ink", "solid"),
    "disk": (Words("disk", "磁盘"), "green", "dashed"),
    "gpu": (Words("GPU", "GPU"), "purple", "dotted"),
    PODS: (Words("Pods", "Pod"), "grey", ""),
}
"""Resource → its name, its color, and the style of its line. Without a style, it is an area."""
LANE_ROWS = 2.5
FULL_HEIGHT = 2.1
"""The height of a full node, in rows. The rest of its lane separates it from the lane above."""
OPACITY = 0.55


class Curve(NamedTuple):
    """Values over time. Each holds until the next time, so there is one more time than values."""

    times_s: list[float]
    values: list[float]


class RequestLanes:
    """The share of each node's resources that the Pods of its bars request, during a period."""

    def __init__(self, lanes: Lanes, parameters: Frozen, period: tuple[float, float]) -> None:
        self._lanes = lanes
        self._period = period
        self.edges = [LANE_ROWS * number for number in range(len(lanes) + 1)]
        self._bottoms = dict(zip(lanes, self.edges[1:], strict=True))
        self._curves = {
            lane: _measure_lane(lane, bars, parameters, period) for lane, bars in lanes.items()
        }
        shares = [
            max(curve.values)
            for lane, curves in self._curves.items()
            if lane != QUEUE
            for curve in curves.values()
        ]
        self.has_requests = any(shares)
        # Pods with a `nodeName` bypass the scheduler, and can request more than their node has.
        self._full_share = max([1, *shares])
        self._max_pending = round(max(self._curves[QUEUE][PODS].values)) if QUEUE in lanes else 0

    def label_axis(self) -> Words:
        """Return the scale of the nodes' lanes."""
        percent = f"{self._full_share:.0%}"
        return say("requested (0–{x})", "已请求（0–{x}）", x=percent)

    def label_queue(self) -> Words:
        """Return the name of the queue's lane, with its scale."""
        return say("0–{n} pending", "0–{n} 个等待中", n=self._max_pending)

    def list_bars(self) -> list[Bar]:
        """Return the bars that end in the period, each in the middle of its lane."""
        return [
            bar._replace(y=self._bottoms[lane] - FULL_HEIGHT / 2)
            for lane, bars in self._lanes.items()
            for bar in bars
            if bar.end_s <= self._period[1]
        ]

    def draw(self, ax: Axes, language: str | None, theme: Theme) -> list[Artist]:
        """Draw the curves, and return the entries for the legend."""
        self._draw_capacities(ax, theme)
        handles: list[Artist] = []
        for resource, (name, role, line_style) in LOOKS.items():
            full_value = max(self._max_pending, 1) if resource == PODS else self._full_share
            outlines = [
                _trace_outline(curves[resource], self._bottoms[lane], FULL_HEIGHT / full_value)
                for lane, curves in self._curves.items()
                if resource in curves
            ]
            if not outlines:
                continue
            color = colour(role, theme)
            collection: LineCollection | PolyCollection
            if line_style:
                lines = [outline[1:-1] for outline in outlines]
                collection = LineCollection(lines, colors=color, linestyles=line_style, lw=1)
            else:
                collection = PolyCollection(outlines, color=color, alpha=OPACITY, lw=0.5)
            collection.set(gid=f"requests/{resource}", label=name.in_(language))
            ax.add_collection(collection, autolim=False)
            if resource != PODS:
                handles.append(collection)
        return handles

    def describe(self) -> Description:
        """Return the peak and the last value of each curve, and how many Pods have left."""
        rows = []
        for lane, curves in self._curves.items():
            facts = [_describe_curve(resource, curve) for resource, curve in curves.items()]
            if lane != QUEUE:
                facts += _count_departures(self._lanes[lane], self._period[1])
            subjects = {QUEUE: Words("Pending", "等待中"), IDLE: Words("Other nodes", "其他节点")}
            facts = facts or [Words("no requests", "没有请求")]
            rows.append(StateRow(subjects.get(lane, lane), tuple(map(Fact, facts))))
        return tuple(rows)

    def _draw_capacities(self, ax: Axes, theme: Theme) -> None:
        whole_node = Curve(list(self._period), [1])
        boxes = [
            _trace_outline(whole_node, bottom, FULL_HEIGHT / self._full_share)
            for lane, bottom in self._bottoms.items()
            if lane != QUEUE
        ]
        color = colour("tint:grey", theme)
        ax.add_collection(
            PolyCollection(boxes, facecolors=color, alpha=OPACITY, lw=0, zorder=0.4), autolim=False
        )


def _measure_lane(
    lane: str, bars: list[Bar], parameters: Frozen, period: tuple[float, float]
) -> Mapping[str, Curve]:
    if lane == QUEUE:
        return {PODS: _sum_bars(((bar, 1) for bar in bars), 1, period)}
    if not bars:
        return {}
    curves = {}
    for resource, capacity in parameters.machines[lane].capacity.items():
        requests = [parameters.jobs[bar.placement.job].request.get(resource, 0) for bar in bars]
        if capacity and any(requests):
            curves[resource] = _sum_bars(zip(bars, requests, strict=True), capacity, period)
    return curves


def _sum_bars(amounts: Iterable[tuple[Bar, int]], unit: int, period: tuple[float, float]) -> Curve:
    start_s, end_s = period
    changes = Counter({start_s: 0})
    for bar, amount in amounts:
        changes[max(bar.start_s, start_s)] += amount
        changes[bar.end_s] -= amount
    times_s = sorted(time_s for time_s in changes if time_s < end_s)
    totals = accumulate(changes[time_s] for time_s in times_s)
    return Curve([*times_s, end_s], [total / unit for total in totals])


def _trace_outline(curve: Curve, bottom: float, scale: float) -> list[tuple[float, float]]:
    corners = [
        (time_s, bottom - scale * value)
        for span, value in zip(pairwise(curve.times_s), curve.values, strict=True)
        for time_s in span
    ]
    return [(curve.times_s[0], bottom), *corners, (curve.times_s[-1], bottom)]


def _describe_curve(resource: str, curve: Curve) -> Words:
    peak = max(curve.values)
    number_format = ".0f" if resource == PODS else ".0%"
    name, _, _ = LOOKS[resource]
    return say(
        "{name} (peak {peak} at {time} s, {last} at the end)",
        "{name}（{time} 秒时达到峰值 {peak}，最后为 {last}）",
        name=name if resource == PODS else say("{x} requested", "{x}请求量", x=name),
        peak=format(peak, number_format),
        time=format_seconds(curve.times_s[curve.values.index(peak)]),
        last=format(curve.values[-1], number_format),
    )


def _count_departures(bars: Iterable[Bar], end_s: float) -> list[Words]:
    counts = Counter(bar.placement.outcome for bar in bars if bar.end_s <= end_s)
    return [
        Words(
            f"{plural(counts[outcome], 'Pod')} {words.en}", f"{counts[outcome]} 个 Pod {words.zh}"
        )
        for outcome, words in OUTCOMES.items()
        if counts[outcome]
    ]

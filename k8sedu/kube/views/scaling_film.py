"""The film of an autoscaler. It shows load, Pods and latency with a common time axis, and below
them the Pods with their CPU usage.

The curves are drawn once, and a moving sheet uncovers them from left to right. So the film is small
and can also play backwards. The future load is a pale line on top of the sheet, because you can see
it but the autoscaler cannot.

A `Moment` is one measurement, and a `Beat` is an event that gets a frame and a caption.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from typing import Literal

from k8sedu.kube.views.scaling_lecture import scaling_lecture
from k8sedu.kube.views.scaling_run import Moment, ScalingRun, duration_text, scaling_run
from k8sedu.kube.views.scaling_words import Beat, beats
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Legend, Mark
from k8sedu.stage.layout.text_styles import bold_right, bold_text, muted_right
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Line, Path, Rect, Shape
from k8sedu.stage.signatures import whole_animation
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

TITLE = Words("How many Pods are enough?", "多少个 Pod 才够？")
WIDTH = 904.0
HEIGHT = 430.0
LEFT = 112.0
RIGHT = 772.0
FONT_SIZE = 15.0
LANES = {"load": (16.0, 84.0), "pods": (122.0, 84.0), "latency": (228.0, 66.0)}
"""Curve → its upper edge and its height."""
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
FLOOR = 304.0
SLOT_TOP = 336.0
SLOT_HEIGHT = 64.0
MAX_SLOTS = 20
ICONS = {
    "up": "plus",
    "down": "minus",
    "held": "pause",
    "most": "alert",
    "lost": "cross",
    "fault": "bolt",
}
"""Kind of beat → its icon. "held" is a postponed scale-down, and "most" is reaching the maximum."""


@whole_animation
@takes("start_s")
def scaling_film(
    trace: Trace,
    *,
    start_s: float = 0,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return the film of a run with requests from outside, which opens at `start_s`.

    Raises:
        ScalingError: the run has no such requests.
    """
    run = scaling_run(trace)
    film_beats = beats(run)
    curves = tuple(_draw_curves(run))
    ends = [*(beat.time_us for beat in film_beats[1:]), film_beats[-1].time_us + 1]
    frames = tuple(
        Frame(beat.time_us, beat.kind, "", _draw_scene(run, beat, end_us, curves))
        for beat, end_us in zip(film_beats, ends, strict=True)
    )
    marks = tuple(
        Mark(beat.time_us, ICONS[beat.kind], _name_chapter(beat))
        for beat in film_beats
        if beat.kind in ICONS
    )
    return Document(
        title=TITLE,
        frames=frames,
        start=_find_start_frame(frames, start_s) if start_s else None,
        legend=LEGEND,
        spotlight=False,
        end_us=ends[-1],
        language=language,
        theme=theme,
        slowdown=0.1,
        marks=marks,
        lecture=scaling_lecture(run, film_beats, TITLE, start_s=start_s),
    )


def _find_start_frame(frames: Sequence[Frame], start_s: float) -> int:
    """Return the number of the first frame at this time or later."""
    candidates = (number for number, frame in enumerate(frames) if frame.time_us / 1e6 >= start_s)
    return next(candidates, len(frames) - 1)


scaling = player_of(scaling_film, "scaling")


def _name_chapter(beat: Beat) -> Words:
    """Return a chapter's name: the bold part of its caption."""
    return Words(*(text.split("**")[1].rstrip(".。:：") for text in beat.words))


def _time_to_x(run: ScalingRun, time_us: float) -> float:
    start_us = run.moments[0].time_us
    return LEFT + (RIGHT - LEFT) * (time_us - start_us) / max(1, run.duration_us - start_us)


def _draw_scene(run: ScalingRun, beat: Beat, end_us: int, curves: tuple[Shape, ...]) -> Scene:
    start_x = _time_to_x(run, beat.time_us)
    end_x = _time_to_x(run, min(end_us, run.duration_us))
    span = beat.time_us, end_us
    # A `Ramp` changes linearly during the frame: the sheet's left edge follows the cursor.
    sheet = Rect(
        "sheet",
        Ramp(*span, start_x, end_x),
        6,
        Ramp(*span, RIGHT + 4 - start_x, RIGHT + 4 - end_x),
        FLOOR - 4,
        fill="paper",
        layer=2,
    )
    cursor = Line(
        "now",
        Ramp(*span, start_x, end_x),
        6,
        Ramp(*span, start_x, end_x),
        FLOOR,
        stroke="ink",
        width=1.5,
        layer=4,
    )
    shapes = (*curves, sheet, cursor, *_draw_current_values(beat), *_draw_pod_slots(run, beat))
    return Scene(shapes=shapes, caption=beat.words, width=WIDTH, height=HEIGHT, card_width=0)


# -- curves ----------------------------------------------------------------------------------------


def _draw_curves(run: ScalingRun) -> Iterator[Shape]:
    """Yield the shapes that are the same in all frames."""
    xs = [_time_to_x(run, moment.time_us) for moment in run.moments]
    for name, (role, label, value, format_value) in CURVES.items():
        y, height = LANES[name]
        values = [value(moment) for moment in run.moments]
        top = max(*values, run.most if name == "pods" else 1)
        points = [(x, y + height * (1 - value / top)) for x, value in zip(xs, values, strict=True)]
        line = step_curve(points) if name == "pods" else points
        area = path_through([(xs[0], y + height), *line, (xs[-1], y + height)]) + "Z"
        yield Path(f"{name}/area", area, fill=f"tint:{role}", layer=1)
        yield Path(f"{name}/line", path_through(line), stroke=role, width=2.5, layer=1)
        yield Line(f"{name}/floor", LEFT, y + height, RIGHT, y + height, layer=3)
        yield bold_right(f"{name}/name", LEFT - 10, y + height / 2, label, size=FONT_SIZE)
        yield muted_right(f"{name}/top", LEFT - 10, y + 4, format_value(top), size=13)
        if name == "load":
            yield Path(
                "load/coming", path_through(line), stroke="muted", width=1.2, dashed=True, layer=3
            )
    yield from _draw_time_axis(run)
    yield from _draw_losses(run)


def path_through(points: Sequence[tuple[float, float]]) -> str:
    """Return the SVG path that joins the points."""
    return "M" + "L".join(f"{x:.1f} {y:.1f}" for x, y in points)


def step_curve(points: Sequence[tuple[float, float]]) -> list[tuple[float, float]]:
    """Return the points of a step curve, because a count is constant until it changes."""
    corners = [
        corner for (x, y), (next_x, _) in pairwise(points) for corner in ((x, y), (next_x, y))
    ]
    return [*corners, points[-1]]


def _draw_time_axis(run: ScalingRun) -> Iterator[Shape]:
    """Draw the time axis in minutes below the curves."""
    minutes = (run.duration_us - run.moments[0].time_us) // 60_000_000
    tick_minutes = next(
        (step for step in (1, 2, 5, 10, 30, 60, 120, 240) if minutes // step <= 8), 480
    )
    for minute in range(0, minutes + 1, tick_minutes):
        x = _time_to_x(run, run.moments[0].time_us + 60_000_000 * minute)
        yield Label(
            f"clock/{minute}",
            x,
            FLOOR + 12,
            Words(f"{minute} min", f"{minute} 分") if minute else "0",
            size=13,
            fill="muted",
        )


def _draw_losses(run: ScalingRun) -> Iterator[Shape]:
    """Draw a red line below the latency curve while requests are lost."""
    for index, (before, now) in enumerate(pairwise(run.moments)):
        if now.lost:
            lane_top, lane_height = LANES["latency"]
            y = lane_top + lane_height + 5
            yield Line(
                f"lost/{index}",
                _time_to_x(run, before.time_us),
                y,
                _time_to_x(run, now.time_us),
                y,
                stroke="vermillion",
                width=5,
                layer=1,
            )


# -- now -------------------------------------------------------------------------------------------


def _draw_current_values(beat: Beat) -> Iterator[Shape]:
    """Draw the current values of the curves."""
    for name, (_, _, value, format_value) in CURVES.items():
        y, height = LANES[name]
        yield bold_text(
            f"{name}/now", RIGHT + 14, y + height / 2, format_value(value(beat.moment)), size=24
        )


def _draw_pod_slots(run: ScalingRun, beat: Beat) -> Iterator[Shape]:
    """Draw a slot for each possible Pod. A solid slot is a Pod that responds, a dashed one is a
    requested Pod, and the level shows the CPU usage.
    """
    count = min(run.most, MAX_SLOTS)
    utilization = beat.utilization or 0
    target = beat.target or 100
    width = (RIGHT - LEFT) / count
    # An autoscaler tolerates 10 % above its target. A full slot means at least 200 %.
    role = "vermillion" if utilization > 1.1 * target else "blue"
    level = (SLOT_HEIGHT - 4) * min(1.0, utilization / max(200, target))
    yield bold_right(
        "cpu/name", LEFT - 10, SLOT_TOP + SLOT_HEIGHT / 2 - 9, Words("CPU", "CPU"), size=FONT_SIZE
    )
    label = Words(f"target {target} %", f"目标 {target}%")
    yield muted_right("cpu/target", LEFT - 10, SLOT_TOP + SLOT_HEIGHT / 2 + 12, label, size=13)
    yield bold_text("cpu/now", RIGHT + 14, SLOT_TOP + SLOT_HEIGHT / 2, f"{utilization} %", size=24)
    for index in range(count):
        x = LEFT + width * index + 3
        is_serving = index < beat.moment.pods
        is_requested = beat.moment.pods <= index < beat.wanted
        look = {"stroke": "ink", "width": 2.5} if is_serving or is_requested else {"stroke": "line"}
        yield Rect(
            f"slot/{index}",
            x,
            SLOT_TOP,
            width - 6,
            SLOT_HEIGHT,
            r=5,
            fill="paper",
            dashed=not is_serving,
            **look,
        )
        fill_height = level if is_serving else 0.0
        yield Rect(
            f"level/{index}",
            x + 2,
            SLOT_TOP + SLOT_HEIGHT - 2 - fill_height,
            width - 10,
            fill_height,
            r=3,
            fill=role,
            layer=1,
        )


LEGEND = (
    Legend(
        Words("a Pod; the fill shows its CPU usage", "一个 Pod；高度是它用的 CPU"),
        icon="box",
        role="blue",
    ),
    Legend(
        Words("dashed: requested, not yet ready", "虚线：已请求，尚未就绪"),
        icon="box",
        role="ink",
        hollow=True,
    ),
    Legend(Words("requests are lost", "请求丢失"), icon="minus", role="vermillion"),
)
"""The legend of the film."""

"""An autoscaler in large pictures for a lecture hall: the load as a curve, and the Pods as boxes.

The lost part of the load is red, so you can see both the number of Pods and its consequences for
the clients.

A `Moment` is one measurement, and a `Beat` is an event that may get a slide. Among its kinds,
"held" is a postponed scale-down, and "most" means that the maximum number of Pods is reached.

Left out: the curve of the latency, and the cost in Pod minutes; the detailed film has them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from k8sedu.kube.views.scaling_run import Moment, ScalingRun, duration_text
from k8sedu.kube.views.scaling_words import Beat, count_needed_pods
from k8sedu.language import Words, inflect, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import SMALLEST, halo_box, lecture, picture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.text_styles import body_text, bold_text
from k8sedu.stage.scenes.shapes import Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width

LABEL_X = 40.0
LEFT = 320.0
RIGHT = 1240.0
TOP = 24.0
FLOOR = 262.0
"""The lower edge of the load curve."""
POD_TOP = 346.0
POD_HEIGHT = 196.0
MAX_BOXES = 20
MIN_LABELED_WIDTH = 100.0
"""The minimum width of a box that contains a word, which must be readable even on a phone."""
ROLES: dict[str, Role] = {"start": "opening", "held": "detail", "most": "detail", "end": "ending"}
"""Kind of beat → its role in the story. Scaling and lost requests are outcomes."""
LINES = ("fault", "command")
"""The kinds of beats that are lines of the run's script."""


def scaling_lecture(
    run: ScalingRun, beats: Sequence[Beat], title: str | Words, *, start_s: float = 0
) -> Document:
    """Return the most important moments of an autoscaler for a slide, starting at `start_s`."""
    start_us = round(start_s * 1e6)
    before = [beat for beat in beats if beat.time_us < start_us]
    if before:
        beats = [_make_opening_beat(run, before[-1], start_us), *beats[len(before) :]]
    points: list[Point] = []
    for index, beat in enumerate(beats):
        text = caption(run, beat)
        if beat.kind in LINES:
            points.append(Point(index, "line", text))
        elif not points or points[-1].caption != text:
            points.append(Point(index, ROLES.get(beat.kind, "outcome"), text, beat.kind))
    curves = tuple(_draw_load_curve(run))
    frames = []
    for point in choose_steps(points):
        beat = beats[point.place]
        scene = picture((*curves, *_draw_current_state(run, beat)), point.full_caption)
        frames.append(Frame(beat.time_us, beat.kind, "", scene, is_key=True))
    return lecture(title, frames)


def _make_opening_beat(run: ScalingRun, last: Beat, start_us: int) -> Beat:
    """Return the first picture of a film that begins later than its run. It shows no CPU usage,
    because the last measurement may have been taken under a different load.
    """
    moment = next(sample for sample in reversed(run.moments) if sample.time_us <= start_us)
    return last._replace(time_us=start_us, kind="start", moment=moment, utilization=None)


# -- the load --------------------------------------------------------------------------------------


def _time_to_x(run: ScalingRun, time_us: float) -> float:
    start_us = run.moments[0].time_us
    share = (time_us - start_us) / max(1, run.duration_us - start_us)
    return round(LEFT + (RIGHT - LEFT) * share, 1)


def _draw_load_curve(run: ScalingRun) -> Iterator[Shape]:
    """Draw the load over the whole run, with the lost part in red."""
    top = max(1, *(moment.per_s for moment in run.moments))

    def rate_to_y(per_s: float) -> float:
        return round(FLOOR - (FLOOR - TOP) * per_s / top, 1)

    points = [(_time_to_x(run, moment.time_us), rate_to_y(moment.per_s)) for moment in run.moments]
    line = "M" + "L".join(f"{x} {y}" for x, y in points)
    ground = f"L{points[-1][0]} {FLOOR}L{points[0][0]} {FLOOR}Z"
    yield Path("load/area", line + ground, fill="tint:green")
    # The red band lies between the load (`upper`) and the rate of answered requests (`lower`).
    upper: list[tuple[float, float]] = []
    lower: list[tuple[float, float]] = []
    for (before, now), (left, right) in zip(pairwise(run.moments), pairwise(points), strict=True):
        lost_per_s = now.lost / ((now.time_us - before.time_us) / 1e6)
        answered_y = rate_to_y(max(0.0, now.per_s - lost_per_s))
        for x, y in (left, right):
            upper.append((x, y))
            lower.append((x, max(y, answered_y) if now.lost else y))
    if run.lost:
        lost = "M" + "L".join(f"{x} {y}" for x, y in [*upper, *reversed(lower)]) + "Z"
        yield Path("load/lost", lost, fill="bad", layer=1)
    yield Path("load/line", line, stroke="green", width=5, layer=1)
    yield Path("load/coming", line, stroke="muted", width=2.5, dashed=True, layer=3)
    yield Line("load/floor", LEFT, FLOOR, RIGHT, FLOOR, stroke="muted", width=2, layer=3)
    minutes = round((run.duration_us - run.moments[0].time_us) / 60e6)
    tick_minutes = next((step for step in (1, 2, 5, 10, 30, 60, 120) if minutes / step <= 5), 240)
    for minute in range(0, minutes, tick_minutes):
        x = _time_to_x(run, run.moments[0].time_us + 60_000_000 * minute)
        text = Words(f"{minute} min", f"{minute} 分") if minute else "0"
        yield Label(f"clock/{minute}", x, FLOOR + 26, text, size=SMALLEST)


def _draw_current_state(run: ScalingRun, beat: Beat) -> Iterator[Shape]:
    """Cover the future, and draw the numbers and Pods of this moment."""
    is_over = beat.kind == "end"
    x = RIGHT if is_over else _time_to_x(run, beat.time_us)
    yield Rect("future", x, TOP - 8, RIGHT + 8 - x, FLOOR - TOP + 8, fill="paper", layer=2)
    yield Line("now", x, TOP - 8, x, FLOOR, stroke="ink", width=4, layer=4)
    rate = Words(f"{beat.moment.per_s:,}/s", f"{beat.moment.per_s:,}/秒")
    yield body_text("load/name", LABEL_X, 42, Words("requests", "请求"), size=30)
    size = next((size for size in (60, 48, 38) if text_width(rate.en, size) < 250), SMALLEST)
    yield body_text("load/now", LABEL_X, 100, rate, size=size, weight=700)
    lost = run.lost_until(run.duration_us if is_over else beat.time_us)
    if lost:
        text = Words(f"{lost:,} lost", f"丢失 {lost:,}")
        yield Icon("lost/sign", LABEL_X + 14, 176, "cross", size=30, fill="bad")
        size = 34 if text_width(text.en, 34) < 200 else SMALLEST
        yield body_text("lost/count", LABEL_X + 40, 176, text, size=size, weight=700)
        if beat.kind in {"lost", "end"}:
            yield halo_box("halo", (LABEL_X, 152, 250, 50), "bad")
    yield from _draw_pods(run, beat)


# -- the Pods --------------------------------------------------------------------------------------


def _draw_pods(run: ScalingRun, beat: Beat) -> Iterator[Shape]:
    """Draw a box for each Pod, filled to the level of its CPU usage, or dashed until the Pod
    responds.
    """
    serving = beat.moment.pods
    replicas = beat.wanted
    utilization = beat.utilization
    target = beat.target
    count = Words(plural(serving, "Pod"), f"{serving} 个 Pod")
    yield body_text("pods/count", LABEL_X, POD_TOP + 32, count, size=46, weight=700)
    if utilization is not None:
        yield bold_text("cpu", LABEL_X, POD_TOP + 94, f"CPU {utilization} %", size=34)
    if target is not None:
        text = Words(f"target {target} %", f"目标 {target} %")
        yield body_text("cpu/target", LABEL_X, POD_TOP + 140, text, size=28)
    slots = min(run.most, MAX_BOXES)
    pitch = min(140.0, (RIGHT - LEFT) / slots)
    # An autoscaler tolerates 10 % above its target. A full box means at least 200 %.
    is_busy = utilization is not None and target is not None and utilization > 1.1 * target
    scale = max(200, target or 0)
    for index in range(max(serving, replicas)):
        if index >= slots:
            break
        x = LEFT + pitch * index
        w = pitch - 10
        is_new = index >= serving
        is_leaving = index >= replicas
        role = "orange" if is_busy else "blue"
        yield Rect(
            f"pod/{index}",
            x,
            POD_TOP,
            w,
            POD_HEIGHT,
            r=10,
            fill="paper" if is_new or is_leaving else f"tint:{role}",
            stroke="muted" if is_leaving else role,
            width=3.5,
            dashed=is_new or is_leaving,
        )
        if is_new or is_leaving:
            word = Words("new", "新") if is_new else Words("stops", "停止")
            if w >= MIN_LABELED_WIDTH:
                yield Label(
                    f"pod/{index}/word", x + w / 2, POD_TOP + POD_HEIGHT / 2, word, size=SMALLEST
                )
        else:
            fill_height = round((POD_HEIGHT - 8) * min(1.0, (utilization or 0) / scale), 1)
            yield Rect(
                f"pod/{index}/cpu",
                x + 4,
                POD_TOP + POD_HEIGHT - 4 - fill_height,
                w - 8,
                fill_height,
                r=7,
                fill=role,
            )
    if beat.kind in {"up", "down"}:
        # Highlight the Pods that are being added or removed.
        first, last = sorted((min(serving, slots), min(replicas, slots)))
        if first < last:
            box = LEFT + pitch * first, POD_TOP, pitch * (last - first) - 10, POD_HEIGHT
            yield halo_box("halo", box, "orange")
    if target is not None:
        y = round(POD_TOP + POD_HEIGHT - 4 - (POD_HEIGHT - 8) * target / scale, 1)
        end = LEFT + pitch * min(max(serving, replicas), slots) - 10
        yield Line("target", LEFT - 12, y, end, y, stroke="ink", width=3, dashed=True, layer=3)


# -- the sentence ----------------------------------------------------------------------------------


def caption(run: ScalingRun, beat: Beat) -> Words:
    """Return a short sentence that describes one moment of an autoscaler's run."""
    pods = beat.moment.pods
    rate = beat.moment.per_s
    replicas = beat.wanted
    if beat.kind in LINES:
        return beat.words
    if beat.kind == "start":
        pods_serve = plural(pods, "Pod serves", "Pods serve")
        return Words(
            f"**{pods_serve}** {rate:,} {inflect(rate, 'request')} a second.",
            f"**{pods} 个 Pod** 每秒应答 {rate:,} 个请求。",
        )
    if beat.kind == "lost":
        return _describe_losses(beat.moment)
    if beat.kind == "end":
        return _describe_ending(run)
    detail = beat.decision.step.detail if beat.decision is not None else {}
    if beat.decision is None or detail["utilization"] is None or not detail["target"]:
        return Words(
            f"**The autoscaler wants {plural(replicas, 'Pod')}.**",
            f"**自动扩缩器要 {replicas} 个 Pod。**",
        )
    before = beat.decision.before
    needed_pods = count_needed_pods(beat.decision)
    if beat.kind == "held":
        enough = max(needed_pods, int(detail["least"]))
        return Words(
            f"**{plural(enough, 'Pod')} would be enough,** but {before} stay, just in case.",
            f"**{enough} 个 Pod 就够了，**但仍保留 {before} 个，以防万一。",
        )
    if beat.kind == "most":
        maximum = detail["most"]
        return Words(
            f"**The maximum is {plural(maximum, 'Pod')},** even if more are needed.",
            f"**最多 {maximum} 个 Pod，**不够也不再增加。",
        )
    if beat.kind == "down":
        return _describe_scale_down(run, beat)
    if needed_pods == replicas:
        utilization = detail["utilization"]
        target = detail["target"]
        formula = f"{before} × {utilization} / {target} = {before * utilization / target:.1f}"
        return Words(
            f"**{formula}:** the autoscaler wants {plural(replicas, 'Pod')}.",
            f"**{formula}：**自动扩缩器要 {replicas} 个 Pod。",
        )
    # The result differs from the formula's, so say why.
    reason = {
        "TooManyReplicas": Words("Capped at the maximum", "已到上限"),
        "ScaleUpLimit": Words("It can at most double", "每次最多翻一倍"),
    }.get(detail["reasons"][-1], Words("New Pods count as idle", "新 Pod 按空闲计算"))
    return Words(
        f"**{reason.en}:** from {before} to {plural(replicas, 'Pod')}.",
        f"**{reason.zh}：**{before} → {replicas} 个 Pod。",
    )


def _describe_losses(moment: Moment) -> Words:
    if not moment.pods:
        return Words("**Requests are lost:** no Pod responds.", "**请求丢失：**没有 Pod 响应。")
    if dead := moment.dead:
        verb = inflect(dead, "does", "do")
        return Words(
            f"**Requests are lost:** {plural(dead, 'Pod')} {verb} not respond.",
            f"**请求丢失：**{dead} 个 Pod 不响应。",
        )
    return Words(
        f"**Requests are lost:** the Pods cannot handle {moment.per_s:,} a second.",
        f"**请求丢失：**Pod 处理不了每秒 {moment.per_s:,} 个。",
    )


def _describe_scale_down(run: ScalingRun, beat: Beat) -> Words:
    """Say how long the Pods that are now being stopped were not needed."""
    assert beat.decision is not None
    removed = beat.decision.before - beat.wanted
    pods_stop = plural(removed, "Pod stops", "Pods stop")
    needed_us = max(
        (
            decision.step.time_us
            for decision in run.decisions
            if decision.step.time_us < beat.time_us and count_needed_pods(decision) > beat.wanted
        ),
        default=run.moments[0].time_us,
    )
    minutes = round((beat.time_us - needed_us) / 60e6)
    if not minutes:
        return Words(f"**{pods_stop}.**", f"**停止 {removed} 个 Pod。**")
    return Words(
        f"**{pods_stop}:** not needed for the last {minutes} min.",
        f"**停止 {removed} 个 Pod：**已有 {minutes} 分钟不需要了。",
    )


def _describe_ending(run: ScalingRun) -> Words:
    worst = duration_text(run.slowest_us)
    if not run.lost:
        return Words(
            f"**No requests were lost.** The slowest took {worst}.",
            f"**没有丢失请求。**最慢的用时 {worst}。",
        )
    requests_were = inflect(run.lost, "request was", "requests were")
    return Words(f"**{run.lost:,} {requests_were} lost.**", f"**丢失了 {run.lost:,} 个请求。**")

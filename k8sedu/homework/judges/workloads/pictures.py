"""Draw the rollouts of the questions, and the numbers of Pods in an answer."""

import re
from collections.abc import Mapping, Sequence
from itertools import zip_longest
from typing import Any

from k8sedu.homework.judges.pictures import EXPECTED, WIDTH, YOURS, Picture, side_by_side
from k8sedu.homework.judges.timelines import RESPONDING, STARTING, States, draw_states
from k8sedu.homework.judges.workloads.clusters import (
    REPAIR_START_S,
    GivenCluster,
    parse_scenario_lines,
    run_within_limits,
)
from k8sedu.kube.views.cluster.film import cluster_scene
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_right
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Rect, Shape

type Row = tuple[str | Words, Sequence[int] | None]
"""A label, and the numbers of old and new Pods if they are known."""

PODS_MAX = 30
"""A row with more Pods shows only its numbers."""
VERSIONS = Words(
    "Each box is a Pod: v1 is old, v2 is new.", "每个方块是一个 Pod：v1 是旧版本，v2 是新版本。"
)
_ROW_HEIGHT = 30
_POD_SIZE = 24
_POD_PITCH = 27
_LABEL_RIGHT = 116
_PODS_LEFT = 126


def open_limits(scene: Mapping[str, Any]) -> Picture:
    """Draw a Deployment, and leave both limits open."""
    rows = draw_limits(None, *scene.values())
    return Picture(
        rows, Words("How many Pods during the rollout?", "发布期间有几个 Pod？"), rows.caption
    )


def open_steps(scene: Mapping[str, Any]) -> Picture:
    """Draw only the first and the last step of a rollout."""
    first = [scene["replicas"], 0]
    last = [0, scene["replicas"]]
    rows: list[Row] = [(str(first), first), ("…", None), (str(last), last)]
    title = Words("Which steps come in between?", "中间经过哪些步骤？")
    return Picture(_draw_pods(rows), title, VERSIONS)


def stuck_cluster(scene: Mapping[str, Any]) -> Picture:
    """Draw the cluster at the time of the call. It shows the symptom, but not the cause."""
    live = GivenCluster.of(scene).begin(seed=0)
    run_within_limits(live, REPAIR_START_S, parse_scenario_lines(scene["lines"]))
    trace = live.trace()
    title = say("Why is {image} not rolled out?", "{image} 为什么没有上线？", **scene)
    symptom = cluster_scene(trace, hide="reasons, bounds, labels")
    return Picture(symptom, title, time_us=trace.duration_us)


def next_versions(scene: Mapping[str, Any]) -> Picture:
    """Draw the first seconds of a container of the good version, and of the bad one."""
    serves_s, crashes_s = map(int, re.findall(r"after (\d+)s", scene["lines"][-1]))
    good = [(0, STARTING), (serves_s, RESPONDING)]
    bad = [*good, (crashes_s, POD_LOOKS["CrashLoopBackOff"])]
    rows: dict[Words, States] = {
        as_bilingual(scene["image"]): good,
        as_bilingual(scene["bad"]): bad,
    }
    title = Words("At first, the bad version looks like the good one", "坏版本起初和好版本一样")
    caption = say(
        "Both respond {a} s after they start. The bad one crashes {b} s after it starts.",
        "两个版本都在启动 {a} 秒后开始响应，坏版本在启动 {b} 秒后崩溃。",
        a=serves_s,
        b=crashes_s,
    )
    return Picture(draw_states(rows, crashes_s + 3), title, caption)


def draw_limits(answer: Any, replicas: int, surge: int | str, unavailable: int | str) -> Scene:
    """Draw the Pods before a rollout, and at both limits of an answer."""
    at_maximum = None
    at_minimum = None
    if _is_pair(answer):
        max_pods, min_ready = answer
        at_maximum = [min(max_pods, replicas), max(max_pods - replicas, 0)]
        at_minimum = [min_ready, 0]
    rows: list[Row] = [
        (Words("before", "发布前"), [replicas, 0]),
        (Words("at most", "最多"), at_maximum),
        (Words("ready, at least", "至少就绪"), at_minimum),
    ]
    return _draw_pods(rows, f"maxSurge: {surge}, maxUnavailable: {unavailable}")


def draw_steps(yours: Any, right: list[list[int]]) -> str:
    """Draw both rollouts up to their first difference, which is marked."""
    if type(yours) is not list or yours == right or not all(map(_is_pair, yours)):
        return ""
    first_difference = next(
        index
        for index, (actual, expected) in enumerate(zip_longest(yours, right))
        if actual != expected
    )
    pictures = []
    for title, sign, steps in ((YOURS, "✗", yours), (EXPECTED, "✓", right)):
        rows: list[Row] = [(str(step), step) for step in steps[:first_difference]]
        if first_difference < len(steps):
            rows.append((f"{sign} {steps[first_difference]}", steps[first_difference]))
        else:
            rows.append((Words(f"{sign} the end", f"{sign} 结束"), [0, 0]))
        pictures.append(Picture(_draw_pods(rows), title, VERSIONS))
    return side_by_side(*pictures)


def _is_pair(value: Any) -> bool:
    return type(value) is list and [type(item) for item in value] == [int, int]


def _draw_pods(rows: Sequence[Row], caption: str = "") -> Scene:
    """Draw the old and the new Pods of each row, or a question mark."""
    shapes: list[Shape] = []
    width = WIDTH - 10
    for row, (label, sizes) in enumerate(rows):
        y = _ROW_HEIGHT * row
        middle_y = y + _POD_SIZE // 2
        shapes.append(bold_right(f"{row}/name", _LABEL_RIGHT, middle_y, label, size=14))
        if sizes is None or not 0 < sum(sizes) <= PODS_MAX or min(sizes) < 0:
            text = "?" if sizes is None else str(sum(sizes))
            shapes.append(body_text(f"{row}/count", _PODS_LEFT + 6, middle_y, text, size=14))
            continue
        old_count, new_count = sizes
        pods = [("v1", "blue")] * old_count + [("v2", "purple")] * new_count
        for column, (version, role) in enumerate(pods):
            x = _PODS_LEFT + _POD_PITCH * column
            box = Rect(
                f"{row}/{column}", x, y, _POD_SIZE, _POD_SIZE, r=4, fill=f"tint:{role}", stroke=role
            )
            shapes += named_box(box, TextRow("version", version))
            width = max(width, x + _POD_SIZE + 2)
    return Scene(shapes=tuple(shapes), caption=caption, width=width, height=_ROW_HEIGHT * len(rows))

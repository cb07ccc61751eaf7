"""The pictures with which the questions on scaling open."""

from collections.abc import Mapping
from typing import Any

from k8sedu.homework.judges.pictures import Picture
from k8sedu.homework.judges.scaling.daemons import draw_nodes
from k8sedu.homework.judges.scaling.days import day_with
from k8sedu.homework.judges.scaling.disks import BEGIN_S
from k8sedu.homework.judges.timelines import WIDTH
from k8sedu.homework.judges.workloads.clusters import (
    GivenCluster,
    parse_scenario_lines,
    run_within_limits,
)
from k8sedu.kube.views.ordinals import ordinals_scene, plan_of
from k8sedu.kube.views.scaling_film import scaling_film
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Line, Rect, Shape

_TARGET_HEIGHT = 24
"""The height of a bar whose Pod uses exactly the target."""
_ROW_GAP = 16
_BARS_LEFT = 160
_BAR_PITCH = 14
_BAR_WIDTH = 11


def five_moments(scene: Mapping[str, Any]) -> Picture:
    """Draw the CPU usage of each Pod against the target."""
    target = scene["requests"] * scene["target"] / 100
    shapes: list[Shape] = []
    floor = 0.0
    for row, (pods, usage) in enumerate(scene["seen"]):
        height = _TARGET_HEIGHT * usage / target
        floor += max(height, _TARGET_HEIGHT) + _ROW_GAP
        name = Words(f"{plural(pods, 'Pod')} × {usage}m", f"{pods} 个 Pod × {usage}m")
        shapes.append(bold_text(f"{row}/name", 0, floor - 12, name, size=14))
        for pod in range(pods):
            x = _BARS_LEFT + _BAR_PITCH * pod
            shapes.append(
                Rect(f"{row}/{x}", x, floor - height, _BAR_WIDTH, height, r=2, fill="blue")
            )
        y = floor - _TARGET_HEIGHT
        shapes.append(Line(f"{row}/target", _BARS_LEFT - 8, y, WIDTH, y, stroke="ink", dashed=True))
    title = Words("How many replicas does the HPA set?", "HPA 会把副本数设成多少？")
    caption = say(
        "Each bar is one Pod's CPU usage. The dashed line is the target: {target}% of {requests}m.",
        "每根柱子是一个 Pod 的 CPU 用量，虚线是目标：{requests}m 的 {target}%。",
        **scene,
    )
    return Picture(Scene(shapes=tuple(shapes), width=WIDTH, height=floor), title, caption)


def rush(scene: Mapping[str, Any]) -> Picture:
    """Draw the whole day with the given HPA."""
    last = scaling_film(day_with(scene, scene["manifest"])).frames[-1]
    title = Words("The given HPA cannot keep up with the rush", "给出的 HPA 跟不上高峰")
    caption = say(
        "Your HPA may lose {lost}% of the requests and cost {cost} Pod minutes.",
        "你的 HPA 最多可以丢 {lost}% 的请求，花 {cost} Pod·分钟。",
        **scene,
    )
    return Picture(last.scene, title, caption, time_us=last.time_us)


def database(scene: Mapping[str, Any]) -> Picture:
    """Draw the given StatefulSet before anything happens to it."""
    live = GivenCluster.of(scene).begin(seed=0, requests_per_s=0)
    live.files["database.yaml"] = scene["manifest"]
    run_within_limits(
        live, BEGIN_S, parse_scenario_lines([*scene["lines"], "at 1s apply -f database.yaml"])
    )
    trace = live.trace()
    pod = f"{scene['app']}-{scene['replicas'] - 1}"
    title = say("How can {pod} keep its data?", "{pod} 怎样才能保住数据？", pod=pod)
    return Picture(ordinals_scene(trace[-1].expect_frame(), plan_of(trace)), title)


def nodes(scene: Mapping[str, Any]) -> Picture:
    """Draw the nodes with their labels and taints, but without Pods."""
    title = Words("Which nodes get a Pod?", "哪些节点会有 Pod？")
    return Picture(draw_nodes([], scene["nodes"]), title)

"""One Pod's scheduling cycle on slides that are readable from the last row: how full each node is,
why it is rejected, and its score.

Left out: the scores of each plugin, and nodes beyond the sixth.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from k8sedu.kube.scheduler.views.chosen import shown_nodes
from k8sedu.kube.scheduler.views.cycle_words import listed
from k8sedu.kube.scheduler.views.plugin_colors import asked
from k8sedu.kube.views.looks import MESSAGE_LOOKS, NODE_LOOKS
from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.lecture import SMALLEST, halo_box, lecture, picture
from k8sedu.stage.shapes import Icon, Label, Rect, Shape

NODES = 6
LEFT, RIGHT = 170.0, 1250.0
TOP, HIGH = 30.0, 270.0
FILTER_Y, SCORE_Y = 380.0, 500.0
STEP_US = 1_000_000

REASONS = {
    "NodeResourcesFit": Words("too full", "放不下"),
    "TaintToleration": Words("tainted", "有污点"),
    "NodeUnschedulable": NODE_LOOKS["cordoned"].words,
    "NodeAffinity": Words("wrong label", "标签不符"),
    "NodeName": Words("wrong name", "名字不符"),
    "NodePorts": Words("port taken", "端口被占"),
    "PodTopologySpread": Words("uneven", "不均匀"),
    "InterPodAffinity": Words("Pod affinity", "Pod 亲和性"),
    "VolumeBinding": Words("no volume", "没有卷"),
    "VolumeZone": Words("wrong zone", "区域不符"),
}
"""Plugin → why it rejects a node, in two words."""
OTHER = MESSAGE_LOOKS["rejected"].words


def cycle_lecture(explanation: Any, title: str | Words) -> Document:
    """Return a scheduling cycle for a slide: one step for each reason, then the scores."""
    nodes = shown_nodes(explanation, NODES, ())
    pod = explanation.pod.name
    wants = ", ".join(asked(explanation.pod.requests)[:2])
    steps: list[tuple[str, Words, int, bool, bool]] = [
        (
            "pop",
            Words(
                f"**{pod} requests {wants or 'nothing'}.** Where can it run?",
                f"**{pod} 请求 {wants or '零资源'}。**放到哪里？",
            ),
            0,
            False,
            False,
        )
    ]
    reasons = list(
        dict.fromkeys(
            explanation.verdicts[name].plugin for name in nodes if name not in explanation.feasible
        )
    )
    for number, plugin in enumerate(reasons, start=1):
        steps.append(("filter", _refusal(explanation, nodes, plugin), number, False, False))
    done = len(reasons)
    if not explanation.feasible:
        text = Words(
            f"**{pod} fits on no node,** so it waits.", f"**没有节点放得下 {pod}：**它只能等。"
        )
        steps.append(("fit_error", text, done, False, False))
    elif explanation.was_scored:
        left = len(explanation.feasible)
        text = Words(
            f"**It fits on {left} nodes.** Each gets a score.",
            f"**{left} 个节点放得下。**给它们打分。",
        )
        steps.append(("score", text, done, True, False))
    if explanation.node:
        total = explanation.totals.get(explanation.node)
        steps.append(("bind", _choice(explanation, total), done, explanation.was_scored, True))
    return lecture(
        title,
        [
            Frame(
                number * STEP_US,
                kind,
                pod,
                picture(
                    tuple(
                        _picture(explanation, nodes, reasons[:known], scored=scored, bound=bound)
                    ),
                    text,
                ),
            )
            for number, (kind, text, known, scored, bound) in enumerate(steps)
        ],
    )


def _refusal(explanation: Any, nodes: Any, plugin: str) -> Words:
    names = [
        name
        for name in nodes
        if name not in explanation.feasible and explanation.verdicts[name].plugin == plugin
    ]
    why = REASONS.get(plugin, OTHER)
    return Words(
        f"**{listed(names)}: {why.en}.** Filtered by {plugin}.",
        f"**{listed(names, language='zh')}：{why.zh}。**由 {plugin} 过滤。",
    )


def _choice(explanation: Any, total: int | None) -> Words:
    pod, node = explanation.pod.name, explanation.node
    if not explanation.was_scored or total is None:
        return Words(
            f"**{pod} goes to {node},** the only node left.", f"**{pod} 放到 {node}，**只剩它了。"
        )
    return Words(
        f"**{pod} goes to {node}:** it has the highest score.",
        f"**{pod} 放到 {node}：**它的分最高。",
    )


# -- the picture -----------------------------------------------------------------------------------


def _picture(
    explanation: Any, nodes: Any, known: list[str], *, scored: bool, bound: bool
) -> Iterator[Shape]:
    width = (RIGHT - LEFT) / max(len(nodes), 1)
    rows = [(TOP + HIGH / 2, Words("nodes", "节点"))]
    rows += [(FILTER_Y, Words("filter", "过滤"))] if known else []
    rows += [(SCORE_Y, Words("score", "得分"))] if scored else []
    for number, (y, text) in enumerate(rows):
        yield Label(f"row/{number}", 30, y, text, size=28, weight=600, anchor="start")
    for column, name in enumerate(nodes):
        x = LEFT + column * width
        plugin = "" if name in explanation.feasible else explanation.verdicts[name].plugin
        is_out, is_chosen = plugin in known, bound and name == explanation.node
        if is_chosen:
            yield halo_box("halo", (x + 8, TOP, width - 16, HIGH), "orange")
        yield from _node(explanation, name, (x + 8, width - 16), is_out=is_out, is_chosen=is_chosen)
        middle = x + width / 2
        if is_out:
            yield Icon(f"out/{name}", middle, FILTER_Y - 16, "cross", size=34, fill="bad")
            why = REASONS.get(plugin, OTHER)
            yield Label(f"out/{name}/why", middle, FILTER_Y + 26, why, size=SMALLEST)
        elif not plugin and scored:
            yield Icon(f"in/{name}", middle, FILTER_Y - 16, "check", size=34, fill="good")
            total = str(explanation.totals[name])
            size, weight = (48, 700) if is_chosen else (34, 400)
            yield Label(f"points/{name}", middle, SCORE_Y, total, size=size, weight=weight)


def _node(
    explanation: Any, name: str, span: tuple[float, float], *, is_out: bool, is_chosen: bool
) -> Iterator[Shape]:
    """Draw a node as a vessel: its scarcest resource determines how full it is."""
    x, w = span
    usage = explanation.usage[name]
    shares = {
        resource: (used / there, explanation.pod.requests.get(resource, 0) / there)
        for resource, (used, there) in usage.items()
        if there and resource in ("cpu", "memory")
    }
    used, more = max(shares.values(), key=sum, default=(0.0, 0.0))
    room, pod_high = HIGH - 56, max(more * (HIGH - 56), 34.0)
    fits = not is_out and used + more <= 1
    floor, high = TOP + HIGH, min(min(1.0, used) * room, room - pod_high if fits else room)
    yield Rect(
        f"node/{name}",
        x,
        TOP,
        w,
        HIGH,
        r=10,
        fill="paper",
        stroke="grey" if is_out else "ink",
        width=3,
        dashed=is_out,
    )
    yield Label(f"node/{name}/name", x + w / 2, TOP + 22, name, size=28, weight=600)
    yield Rect(
        f"used/{name}",
        x + 5,
        floor - 5 - high,
        w - 10,
        high,
        r=6,
        fill="tint:grey" if is_out else "tint:blue",
    )
    if fits:
        yield Rect(
            f"pod/{name}",
            x + 5,
            floor - 9 - high - pod_high,
            w - 10,
            pod_high,
            r=6,
            fill="orange" if is_chosen else "tint:orange",
            stroke="orange",
            width=2.5,
            dashed=not is_chosen,
        )
        yield Label(
            f"pod/{name}/name",
            x + w / 2,
            floor - 9 - high - pod_high / 2,
            "Pod",
            size=SMALLEST,
            weight=600 if is_chosen else 400,
            fill="on:orange" if is_chosen else "ink",
        )

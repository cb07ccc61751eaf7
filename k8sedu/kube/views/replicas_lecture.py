"""A controller that maintains a number of Pods, in large pictures for a lecture hall: two numbers,
and the Pods.

Left out: messages and objects; the detailed film explains each step.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.kube.sim.reconciliation import NODES, Moment, ReplicaState
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import SMALLEST, lecture, picture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Group, Label, Line, Rect, Shape

NUMBERS_X = 40.0
NUMBER_W = 220.0
NUMBER_H = 240.0
CONTROLLER = (330.0, 200.0, 230.0, 160.0)
"""The controller's box: x, y, width and height."""
LEFT = 640.0
BAND_W = 600.0
BAND_H = 172.0
PER_ROW = 4
ROLES: dict[str, Role] = {"ask": "line", "delete": "line", "run": "detail", "bind": "detail"}
"""Kind of moment → its role in the story. What the controller does is an outcome."""


def replicas_lecture(moments: Sequence[Moment], title: str | Words) -> Document:
    """Return the most important steps for a slide."""
    points = [
        Point(index, ROLES.get(moment.kind, "outcome"), caption(moment), moment.kind)
        for index, moment in enumerate(moments)
    ]
    if points:
        points[-1] = points[-1]._replace(role="ending")
    frames = []
    for point in choose_steps(points):
        scene = picture(tuple(_draw_slide(moments[point.place])), point.full_caption)
        frames.append(Frame(point.place * 1_000_000, point.topic, "", scene, is_key=True))
    return lecture(title, frames)


def _draw_slide(moment: Moment) -> Iterator[Shape]:
    """Draw, from left to right, the desired (`wanted`) and actual (`there`) numbers, the
    controller, and the Pods.
    """
    is_equal = moment.there == moment.wanted
    rows = (
        ("wanted", 20.0, Words("desired", "期望"), moment.wanted, "blue"),
        ("there", 300.0, Words("actual", "现有"), moment.there, "good" if is_equal else "orange"),
    )
    x, y, w, h = CONTROLLER
    is_acting = moment.kind in {"create", "remove"}
    for name, top, title, count, role in rows:
        box = NUMBERS_X, top, NUMBER_W, NUMBER_H
        middle = NUMBERS_X + NUMBER_W / 2
        yield Rect(name, *box, r=18, fill=f"tint:{role}", stroke=role, width=5)
        yield Label(f"{name}/words", middle, top + 42, title, size=34)
        yield Label(f"{name}/count", middle, top + 144, str(count), size=130, weight=700)
        end = y + h / 2 + (-30 if name == "wanted" else 30)
        ends = NUMBERS_X + NUMBER_W, top + NUMBER_H / 2, x, end
        yield Line(f"{name}/line", *ends, stroke="muted", width=3)
    if is_acting:
        yield Rect("halo", x - 12, y - 12, w + 24, h + 24, r=26, fill="tint:orange", layer=-1)
    ink = "on:orange" if is_acting else "ink"
    yield Rect(
        "controller",
        *CONTROLLER,
        r=16,
        fill="orange" if is_acting else "paper",
        stroke="orange" if is_acting else "ink",
        width=3,
    )
    controller = Words("controller", "控制器")
    yield Label("controller/name", x + w / 2, y + 54, controller, size=34, weight=700, fill=ink)
    yield Label(
        "controller/does", x + w / 2, y + 110, _describe_activity(moment), size=28, fill=ink
    )
    ends = x + w, y + h / 2, LEFT, y + h / 2
    yield Line("controller/line", *ends, stroke="orange" if is_acting else "muted", width=3)
    yield from _draw_pods(moment.pods)


def _describe_activity(moment: Moment) -> Words:
    count = len(moment.names)
    if moment.kind == "create":
        return Words(f"creates {count}", f"创建 {count} 个")
    if moment.kind == "remove":
        return Words(f"deletes {count}", f"删除 {count} 个")
    if moment.there == moment.wanted:
        return Words("nothing to do", "无事可做")
    return Words("compares", "比较")


def _draw_pods(pods: Sequence[ReplicaState]) -> Iterator[Shape]:
    """Draw the Pods in a band for each node, and one for those without a node."""
    bands = {"": Words("no node", "没有节点"), **{node: Words(node, node) for node in NODES}}
    for number, (node, title) in enumerate(bands.items()):
        top = 12 + number * (BAND_H + 10)
        fill = "card" if node else None
        yield Rect(
            f"band/{number}",
            LEFT,
            top,
            BAND_W,
            BAND_H,
            r=16,
            fill=fill,
            stroke="muted",
            width=2,
            dashed=not node,
            layer=-1,
        )
        position = LEFT + 18, top + 24
        yield body_text(f"band/{number}/name", *position, title, size=SMALLEST)
        node_pods = [pod for pod in pods if pod.node == node]
        # Pods that need a second row are about half as tall.
        height = 104.0 if len(node_pods) <= PER_ROW else 56.0
        for index, pod in enumerate(node_pods):
            row, column = divmod(index, PER_ROW)
            x = LEFT + 84 + 144 * column
            y = top + 48 + height / 2 + row * 60
            yield _draw_pod(pod, x, y, height)


def _draw_pod(pod: ReplicaState, x: float, y: float, height: float) -> Group:
    is_ready = pod.state == "running"
    shape_id = f"pod/{pod.name}"
    box = -66.0, -height / 2, 132.0, height
    state_text = Words("stopping", "停止中") if pod.state == "ending" else Words("new", "新")
    is_tall = height > 80
    rect = Rect(
        f"{shape_id}/box",
        *box,
        r=10,
        fill="blue" if is_ready else "tint:blue",
        stroke="blue",
        width=3,
        dashed=not is_ready,
    )
    workload, _, suffix = pod.name.rpartition("-")
    ink = "on:blue" if is_ready else "ink"
    name_y = 14 if is_ready and is_tall else 0
    name = Label(f"{shape_id}/name", 0, name_y, suffix, size=30, weight=700, fill=ink)
    parts: list[Shape] = [rect, name]
    if is_tall:
        parts.append(
            Label(f"{shape_id}/workload", 0, name_y - 32, f"{workload}-", size=SMALLEST, fill=ink)
        )
    if is_tall and not is_ready:
        parts.append(Label(f"{shape_id}/state", 0, 33, state_text, size=SMALLEST, fill=ink))
    return Group(shape_id, x, y, tuple(parts), layer=2)


def caption(moment: Moment) -> Words:
    """Return the short sentence for a step."""
    desired = moment.wanted
    before = moment.before
    actual = moment.there
    count = len(moment.names)
    compared = Words(
        f"**{desired} desired, {before} exist:**", f"**期望 {desired}，现有 {before}：**"
    )
    captions = {
        "ask": Words(
            f"**You ask for {plural(desired, 'Pod')}.** {plural(actual, 'exists', 'exist')}.",
            f"**你要 {desired} 个 Pod。**现有 {actual} 个。",
        ),
        "delete": Words(
            f"**You delete a Pod.** {actual} of {desired} are left.",
            f"**你删除一个 Pod。**{desired} 个还剩 {actual} 个。",
        ),
        "create": Words(
            f"{compared.en} the controller creates {count}.",
            f"{compared.zh}控制器创建 {count} 个。",
        ),
        "remove": Words(
            f"{compared.en} the controller deletes {count}.",
            f"{compared.zh}控制器删除 {count} 个。",
        ),
        "bind": Words(
            "**The scheduler** assigns each new Pod to a node.", "**调度器**给每个新 Pod 选节点。"
        ),
        "run": Words(
            f"**{desired} desired, {plural(actual, 'exists', 'exist')}:** nothing to do.",
            f"**期望 {desired}，现有 {actual}：**无事可做。",
        ),
    }
    return captions[moment.kind]

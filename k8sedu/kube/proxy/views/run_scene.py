"""One moment of a cluster with a Service: the EndpointSlice, the rules of each node's kube-proxy,
the Pods, and a request.

Changes move from left to right: the controller writes the slice, then each node is notified at its
own time and writes its rules. A request goes from a node's client to a Pod in the node's rules,
even if that Pod is dead.

The picture has room for six nodes and eight Pods; the picture shows only the number of any others.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from k8sedu.kube.proxy.packet import socket_of
from k8sedu.kube.proxy.views.failover import stale_endpoints
from k8sedu.kube.views.looks import MESSAGE_LOOKS, OUTCOMES, POD_LOOKS
from k8sedu.kube.views.message import message
from k8sedu.kube.views.pod_box import name_room, pod_box
from k8sedu.language import Words
from k8sedu.stage.box import Box
from k8sedu.stage.named_box import TextRow, named_box
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Icon, Label, Line, Rect, Shape
from k8sedu.stage.text_metrics import fit
from k8sedu.trace import Frozen, Step

WIDTH, HEIGHT, FLOOR = 904.0, 446.0, 388.0
LETTERS = 14.0
SLICE_W, NODE_X, NODE_W, POD_X, POD_W = 212.0, 246.0, 410.0, 762.0, 142.0
NODES, PODS = 6, 8
CHIP = 70.0


def places(names: list[str], *, x: float, w: float, most: int, tall: float) -> dict[str, Box]:
    """Return a box for each of the first names, from top to bottom.

    >>> places(["a", "b"], x=0, w=10, most=4, tall=50)["b"]
    Box(x=0, y=208.0, w=10, h=50)
    """
    shown = names[:most]
    pitch = (FLOOR - 28) / max(1, len(shown))
    h = min(tall, pitch - 10)
    return {name: Box(x, 28 + pitch * place, w, h) for place, name in enumerate(shown)}


def run_scene(
    step: Step,
    pods: Mapping[str, str],
    *,
    caption: str | Words = "",
    names: list[str] | None = None,
) -> Scene:
    """Return the picture after a step.

    Args:
        step: the step, with its frame.
        pods: address → name of its current or former Pod.
        caption: one sentence.
        names: all Pods of the run, so that places stay the same.
    """
    frame = step.expect_frame()
    boxes = places(
        names if names is not None else list(frame.pods), x=POD_X, w=POD_W, most=PODS, tall=50
    )
    nodes = places(list(frame.nodes), x=NODE_X, w=NODE_W, most=NODES, tall=104)
    shapes = (
        *_heads(),
        *_slice(frame, pods),
        *(shape for name, box in nodes.items() for shape in _node(name, box, frame, pods)),
        *(shape for name, box in boxes.items() for shape in _pod(name, box, frame)),
        *_counts(frame),
        *_request(step, nodes, boxes, pods),
    )
    return Scene(shapes=shapes, caption=caption, width=WIDTH, height=HEIGHT, card_width=0)


def _heads() -> Iterator[Shape]:
    for key, x, words in (
        ("slice", 0.0, Words("in the API", "API 里的记录")),
        ("nodes", NODE_X, Words("rules of each node", "每个节点已写入的规则")),
        ("pods", POD_X, Words("actual Pods", "实际的 Pod")),
    ):
        yield Label(f"head/{key}", x, 10, words, anchor="start", size=LETTERS, fill="muted")


def _slice(frame: Frozen, pods: Mapping[str, str]) -> Iterator[Shape]:
    """Draw the EndpointSlice with its endpoints."""
    rows = [TextRow("name", "EndpointSlice web", 17, left=14, weight=600)]
    for place, (ip, ready, serving, terminating) in enumerate(frame.slice[:10]):
        top, ink = 42 + 24 * place, "ink" if ready and serving else "muted"
        state = POD_LOOKS["Terminating" if terminating else "Ready" if ready else "Running"]
        name = fit(pods.get(ip, ip), 96, LETTERS)
        rows.append(TextRow(ip, name, top, left=14, weight=600, fill=ink))
        rows.append(TextRow(f"{ip}/state", state.words, top, right=14, fill=ink))
    if not frame.slice:
        rows.append(TextRow("none", Words("no endpoint", "没有端点"), 42, left=14, fill="muted"))
    height = 34 + 24 * max(1, min(10, len(frame.slice)))
    box = Rect("slice", 0, 28, SLICE_W, height, r=8, fill="tint:blue", stroke="blue")
    return named_box(box, *rows, size=LETTERS)


# -- nodes -----------------------------------------------------------------------------------------


def _node(name: str, box: Box, frame: Frozen, pods: Mapping[str, str]) -> Iterator[Shape]:
    node, stale = frame.nodes[name], stale_endpoints(frame, name)
    state, role = _state(node, stale)
    own, top = f"node/{name}", min(20, box.h / 4 + 4)
    summary = Words(
        f"{node.rules} rules, {node.connections} connections",
        f"{node.rules} 条规则，{node.connections} 个连接",
    )
    rect = Rect(
        own,
        *box,
        r=8,
        fill="card",
        stroke="vermillion" if stale else "line",
        width=2 if stale else 1.5,
        label=Words(f"node {name}", f"节点 {name}"),
        details=_node_details(name, node, stale),
    )
    yield from named_box(
        rect,
        TextRow("name", name, top, left=14, weight=600),
        TextRow("state", state, top, right=32),
        *((TextRow("told", summary, box.h - 15, left=14, fill="muted"),) if box.h >= 92 else ()),
        size=LETTERS,
    )
    icon = "alert" if stale else "clock" if node.is_syncing or node.is_stale else "check"
    yield Icon(f"{own}/sign", box.x + box.w - 17, box.y + top, icon, size=13, fill=role, layer=1)
    yield from _chips(name, box, box.y + top + 22, node, stale=stale, pods=pods)


def _state(node: Frozen, stale: tuple[str, ...]) -> tuple[Words, str]:
    if stale:
        return Words("lists a dead Pod", "规则里还有死去的 Pod"), "vermillion"
    if node.is_syncing:
        return Words("writing its rules", "正在写规则"), "orange"
    if node.is_stale:
        return Words("has changes to write", "有变化待写入"), "orange"
    return Words("in sync", "已同步"), "green"


def _chips(
    name: str, box: Box, y: float, node: Frozen, *, stale: tuple[str, ...], pods: Mapping[str, str]
) -> Iterator[Shape]:
    """Draw the endpoints in a node's rules: green, or red with a cross for a dead Pod."""
    most, left = int((box.w - 28) // (CHIP + 6)), box.x + 14
    shown = list(node.known)[: most if len(node.known) <= most else most - 1]
    for place, endpoint in enumerate(shown):
        ip, x = socket_of(endpoint)[0], left + (CHIP + 6) * place
        is_stale, key = endpoint in stale, f"chip/{name}/{endpoint}"
        role, room = ("vermillion", CHIP - 22) if is_stale else ("green", CHIP - 10)
        yield Rect(key, x, y, CHIP, 22, r=11, fill=f"tint:{role}", stroke=role, layer=1)
        text, middle = fit(pods.get(ip, ip), room, LETTERS), x + CHIP / 2 - 6 * is_stale
        yield Label(f"{key}/name", middle, y + 11.5, text, size=LETTERS, layer=2)
        if is_stale:
            yield Icon(f"{key}/cross", x + CHIP - 12, y + 11, "cross", size=10, fill="ink", layer=2)
    notes = list[tuple[str, float, str | Words, str]]()
    if len(node.known) > len(shown):
        more = f"+{len(node.known) - len(shown)}"
        notes.append(("more", left + (CHIP + 6) * len(shown) + 6, more, "ink"))
    if not node.known:
        empty = Words("no endpoint: the packet is rejected", "没有端点：数据包被拒绝")
        notes.append(("none", left, empty, "muted"))
    for part, x, note, ink in notes:
        at = x, y + 11.5
        own = f"chip/{name}/{part}"
        yield Label(own, *at, note, anchor="start", size=LETTERS, fill=ink, layer=2)


def _node_details(
    name: str, node: Frozen, stale: tuple[str, ...]
) -> tuple[tuple[str | Words, str], ...]:
    return (
        (Words("node", "节点"), name),
        (Words("rules", "规则"), str(node.rules)),
        (Words("syncs", "同步次数"), str(node.syncs)),
        (Words("connections", "连接"), str(node.connections)),
        (Words("dead endpoints", "已失效的端点"), str(len(stale))),
    )


# -- Pods and requests -----------------------------------------------------------------------------

STATES = {"starting": "ContainerCreating", "terminating": "Terminating", "dead": "Gone"}
"""State of a Pod in a run → its name in `looks`; a running Pod is ready or not."""


def _state_of(pod: Frozen) -> str:
    return STATES.get(pod.state, "Ready" if pod.is_ready else "Running")


def _pod(name: str, box: Box, frame: Frozen) -> Iterator[Shape]:
    pod = frame.pods.get(name)
    if pod is None:
        return
    state = _state_of(pod)
    yield pod_box(
        f"pod/{name}",
        box,
        fit(name, name_room(box, LETTERS), LETTERS),
        state,
        note=pod.ip if state == "Ready" else None,
        size=LETTERS,
        label=Words(f"pod {name}", f"Pod {name}"),
        details=_pod_details(name, pod),
    )


def _pod_details(name: str, pod: Frozen) -> tuple[tuple[str | Words, str | Words], ...]:
    return (
        (Words("Pod", "Pod"), name),
        (Words("address", "地址"), pod.ip),
        (Words("node", "节点"), pod.node),
        (Words("state", "状态"), POD_LOOKS[_state_of(pod)].words),
        (POD_LOOKS["Ready"].words, Words("yes", "是") if pod.is_ready else Words("no", "否")),
    )


def _request(
    step: Step, nodes: Mapping[str, Box], boxes: Mapping[str, Box], pods: Mapping[str, str]
) -> Iterator[Shape]:
    """Draw the request in this step: a line from the client's node to the Pod, and the outcome."""
    if (
        step.kind not in {"request", "connection_opened", "connection_broken"}
        or step.detail.node not in nodes
    ):
        return
    start, endpoint = nodes[step.detail.node], str(step.detail.endpoint)
    outcome = (
        step.detail.outcome
        if step.kind == "request"
        else "answered"
        if step.kind == "connection_opened"
        else "lost"
    )
    goal = boxes.get(pods.get(socket_of(endpoint)[0], "")) if endpoint else None
    role = MESSAGE_LOOKS[outcome].role
    edge = start.x + start.w
    x, y = (goal.x - 16, goal.level) if goal is not None else (edge + 26, start.level)
    yield Line(
        "request/way",
        edge + 2,
        start.level,
        x,
        y,
        stroke=role,
        width=2.5,
        dashed=outcome != "answered",
    )
    yield message("request", x, y, outcome, r=12, layer=9)


def _counts(frame: Frozen) -> Iterator[Shape]:
    """Draw the number of requests for each outcome as one bar."""
    total = sum(frame.counts.values())
    yield Rect("counts", 0, FLOOR + 34, WIDTH, 12, r=6, fill="card", stroke="line")
    x = 0.0
    for name in OUTCOMES:
        width = WIDTH * frame.counts[name] / total if total else 0
        if width:
            yield Rect(
                f"counts/{name}",
                x,
                FLOOR + 34,
                width,
                12,
                r=2,
                fill=MESSAGE_LOOKS[name].role,
                stroke=None,
                layer=1,
            )
        x += width
    for place, name in enumerate(OUTCOMES):
        words, _, role, *_ = MESSAGE_LOOKS[name]
        left = 4 + 181 * place
        yield Rect(f"counts/{name}/key", left, FLOOR + 9, 10, 10, r=2, fill=role, stroke=None)
        count_text = Words(f"{words.en}: {frame.counts[name]}", f"{words.zh}：{frame.counts[name]}")
        ink = "ink" if frame.counts[name] else "muted"
        yield Label(
            f"counts/{name}/said",
            left + 18,
            FLOOR + 14,
            count_text,
            anchor="start",
            size=LETTERS,
            fill=ink,
        )

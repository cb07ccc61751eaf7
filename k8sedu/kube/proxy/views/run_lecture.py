"""A Service over time, drawn large enough for the last row of a lecture hall: which Pods are in
each node's rules, and which of them are alive.

Left out: the number of rules, conntrack, and nodes and Pods beyond the fourth.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from k8sedu.kube.proxy.packet import socket_of
from k8sedu.kube.proxy.views.failover import ANSWERING, LOST, stale_endpoints
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.lecture import halo_box, lecture, most_telling, picture, value
from k8sedu.stage.lecture_packet import (
    MOST_ROWS,
    PROGRAM_W,
    PROGRAM_X,
    Program,
    program,
    row_y,
)
from k8sedu.stage.shapes import Icon, Label, Line, Rect, Shape
from k8sedu.stage.text_metrics import fit
from k8sedu.trace import Frozen, Step

LIST_X, LIST_W = 30.0, 180.0
NODE_X, NODE_W, NODE_H = 240.0, 640.0, 116.0
CHIPS_X = 134.0
"""The horizontal position at which a node's list of Pods begins, after the node's name."""
RANKS = {
    **dict.fromkeys(("kill", "delete", "start", "gone", "connection_broken", "end"), 0),
    **dict.fromkeys(("lost", "retried"), 0),
    **dict.fromkeys(("endpoints_changed", "synced", "unready", "ready"), 1),
}
"""Kind of step → its rank when it happens for the first time, where 0 is the most important. Each
repetition is less important than the one before.
"""
ONCE = {"lost", "retried"}
"""Kinds of requests for which only the first request is shown. The last step shows how many there
were.
"""


def run_lecture(steps: Sequence[Step], pods: Mapping[str, str], title: str | Words) -> Document:
    """Return a run as a film for a slide. `pods` maps the address of each Pod to its name."""
    seen: dict[str, int] = {}
    ranks: dict[int, int] = {}
    for step in steps[1:]:
        kind = _kind(step)
        if kind in RANKS and (step.time_us or kind != "synced"):
            if kind not in ONCE or kind not in seen:
                ranks[step.index] = RANKS[kind] + seen.get(kind, 0)
            seen[kind] = seen.get(kind, 0) + 1
    chosen = most_telling(steps[1:], lambda step: ranks.get(step.index))
    names = list(dict.fromkeys(name for step in steps for name in step.expect_frame().pods))
    start = [step for step in steps if step.time_us == steps[0].time_us][-1]
    first = start.expect_frame()
    opening = Words(
        f"**{len(first.nodes)} nodes, each with its own list** of the Service's Pods.",
        f"**{len(first.nodes)} 个节点，各有一份名单：**这个 Service 的 Pod。",
    )
    frames = [Frame(0, "start", "", picture(tuple(_picture(start, pods, names)), opening))]
    frames += [
        Frame(
            step.time_us,
            _kind(step),
            step.actor,
            picture(tuple(_picture(step, pods, names)), caption(step, pods)),
        )
        for step in chosen
    ]
    return lecture(title, frames)


def _kind(step: Step) -> str:
    """Return the kind of a step. For a request, the kind is its outcome."""
    if step.kind != "request":
        return step.kind
    if step.detail.outcome in LOST:
        return "lost"
    return "retried" if step.detail.tries > 1 else "answered"


def _pod(endpoint: str, pods: Mapping[str, str]) -> str:
    return pods.get(socket_of(endpoint)[0], endpoint) if endpoint else ""


# -- the sentence ----------------------------------------------------------------------------------


def caption(step: Step, pods: Mapping[str, str]) -> Words:
    """Return the short sentence for a step."""
    kind, frame = _kind(step), step.expect_frame()
    if kind == "synced":
        return _synced(step, frame)
    if kind == "end":
        return _end(frame)
    english, chinese = SENTENCES[kind]
    words = {
        "actor": step.actor,
        "pod": _pod(str(step.detail.get("endpoint", "")), pods),
        "node": step.detail.get("node", ""),
        "count": len(frame.slice),
    }
    return Words(english.format(**words), chinese.format(**words))


def _synced(step: Step, frame: Frozen) -> Words:
    old = sum(bool(stale_endpoints(frame, node)) for node in frame.nodes)
    if not old:
        return Words(
            f"**{step.actor} has the new list,** like all nodes.",
            f"**{step.actor} 也有了新名单，**所有节点都对了。",
        )
    still = "1 node still has" if old == 1 else f"{old} nodes still have"
    return Words(
        f"**{step.actor} has the new list.** {still} the old one.",
        f"**{step.actor} 有了新名单。**还有 {old} 个节点用旧的。",
    )


def _end(frame: Frozen) -> Words:
    total = sum(frame.counts.values())
    lost = total - frame.counts.answered
    if not lost:
        return Words(
            f"**All {total} requests were answered.**", f"**{total} 个请求全部得到应答。**"
        )
    return Words(
        f"**{lost} of {total} requests were lost.**", f"**{total} 个请求丢了 {lost} 个。**"
    )


SENTENCES = {
    "kill": Words("**{actor} dies.** No node knows yet.", "**{actor} 突然死亡。**还没有节点知道。"),
    "delete": Words(
        "**{actor} is deleted.** It keeps serving for a while.",
        "**删除 {actor}。**它还会应答一会儿。",
    ),
    "start": Words(
        "**{actor} starts.** It is not in any list yet.", "**{actor} 启动。**名单里还没有它。"
    ),
    "ready": Words("**{actor} is ready** for requests.", "**{actor} 就绪，**可以接收请求。"),
    "unready": Words(
        "**{actor} is not ready:** no new requests, please.",
        "**{actor} 未就绪：**请不要再发新请求。",
    ),
    "gone": Words(
        "**{actor} is gone.** Requests to it are lost.", "**{actor} 消失。**发给它的都会丢失。"
    ),
    "lost": Words(
        "**A request is lost:** {node} still has {pod} in its list.",
        "**丢了一个请求：**{node} 的名单里还有 {pod}。",
    ),
    "retried": Words(
        "**No answer, so kube-proxy retries** with {pod}.",
        "**没有应答，kube-proxy 再试：**这次是 {pod}。",
    ),
    "endpoints_changed": Words(
        "**The Service's list changes: {count} Pods.** The nodes follow later.",
        "**Service 的名单变了：{count} 个 Pod。**各节点稍后才知道。",
    ),
    "connection_broken": Words(
        "**An open connection breaks:** its Pod is gone.", "**一个长连接中断：**它的 Pod 已经消失。"
    ),
}
"""Kind of step → its sentence."""


# -- the picture -----------------------------------------------------------------------------------


def _picture(step: Step, pods: Mapping[str, str], names: Sequence[str]) -> Iterator[Shape]:
    frame, kind = step.expect_frame(), _kind(step)
    shown, nodes = list(names)[:MOST_ROWS], list(frame.nodes)[:MOST_ROWS]
    for key, x, words in (
        ("list", LIST_X, Words("Service", "Service")),
        ("nodes", NODE_X, Words("each node's list", "每个节点的名单")),
        ("pods", PROGRAM_X - PROGRAM_W / 2, Words("Pods", "Pod")),
    ):
        yield Label(f"head/{key}", x, 40, words, size=28, anchor="start")
    yield from _list(frame, pods, has_halo=kind == "endpoints_changed")
    for number, node in enumerate(nodes):
        yield from _node(node, row_y(number, len(nodes)), frame, pods)
        if kind == "synced" and node == step.actor and step.time_us:
            yield halo_box("halo", _node_box(row_y(number, len(nodes))), "green")
    for number, name in enumerate(shown):
        y = row_y(number, len(shown))
        pod = frame.pods.get(name)
        if pod is None and kind != "gone":
            continue
        is_dead = pod is None or pod.state not in ANSWERING
        state = Words("dead", "已死亡") if is_dead else _state(pod)
        yield from program(
            Program(name, (state,), is_lit=not is_dead, is_dead=is_dead), y, high=104
        )
        if name == step.actor:
            box = (PROGRAM_X - PROGRAM_W / 2, y - 52, PROGRAM_W, 104)
            yield halo_box("halo", box, "vermillion" if is_dead else "blue")
    if kind in {"lost", "retried"}:
        yield from _request(step, nodes, shown, pods)


def _state(pod: Frozen) -> Words:
    is_leaving = pod.state == "terminating"
    state = "Terminating" if is_leaving else "Ready" if pod.is_ready else "Running"
    return POD_LOOKS[state].words


def _list(frame: Frozen, pods: Mapping[str, str], *, has_halo: bool) -> Iterator[Shape]:
    """Draw the Service's list of Pods, as the API has it."""
    ready = [pods.get(row[0], row[0]) for row in frame.slice if row[1]][:5]
    box = (LIST_X, 84.0, LIST_W, 456.0)
    if has_halo:
        yield halo_box("halo", box, "orange")
    yield Rect("list", *box, r=16, fill="card", stroke="ink", width=2)
    for number, name in enumerate(ready):
        at = (LIST_X + LIST_W / 2, 138 + 78.0 * number)
        yield value(f"list/{name}", at, 140, name, role="blue", is_settled=True)


def _node_box(y: float) -> tuple[float, float, float, float]:
    return NODE_X, y - NODE_H / 2, NODE_W, NODE_H


def _node(node: str, y: float, frame: Frozen, pods: Mapping[str, str]) -> Iterator[Shape]:
    stale = stale_endpoints(frame, node)
    yield Rect(
        f"node/{node}",
        *_node_box(y),
        r=14,
        fill="card",
        stroke="vermillion" if stale else "ink",
        width=4 if stale else 2,
    )
    yield Label(
        f"node/{node}/name",
        NODE_X + 14,
        y,
        fit(node, CHIPS_X - 16, 28),
        size=28,
        weight=600,
        anchor="start",
    )
    known = frame.nodes[node].known[:MOST_ROWS]
    pitch = (NODE_W - CHIPS_X - 6) / max(3, len(known))
    for number, endpoint in enumerate(known):
        name, is_dead = _pod(endpoint, pods), endpoint in stale
        at = (NODE_X + CHIPS_X + pitch * (number + 0.5), y)
        yield value(
            f"node/{node}/{name}",
            at,
            pitch - 8,
            name,
            role="vermillion" if is_dead else "blue",
            is_settled=not is_dead,
        )


def _request(
    step: Step, nodes: Sequence[str], shown: Sequence[str], pods: Mapping[str, str]
) -> Iterator[Shape]:
    """Draw a request from the client's node to a Pod, with a cross if the request is lost."""
    node, pod = step.detail.node, _pod(str(step.detail.endpoint), pods)
    if node not in nodes or pod not in shown:
        return
    start_y, end_y = row_y(nodes.index(node), len(nodes)), row_y(shown.index(pod), len(shown))
    is_lost = _kind(step) == "lost"
    yield halo_box("halo", _node_box(start_y), "vermillion" if is_lost else "orange")
    start, end = (NODE_X + NODE_W, start_y), (PROGRAM_X - PROGRAM_W / 2 - 4, end_y)
    yield Line(
        "request", *start, *end, stroke="vermillion" if is_lost else "orange", width=8, arrow=True
    )
    if is_lost:
        x, y = (start[0] + end[0]) / 2, (start_y + end_y) / 2
        yield Icon("request/lost", x, y, "cross", size=64, fill="vermillion", layer=4)

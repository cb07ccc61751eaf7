"""The steps of a run that a slide shows: a change on its way from the Pod through the EndpointSlice
to each node, the first lost connection, and the result.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.views.routing import Routing
from k8sedu.kube.proxy.views.routing_scene import routing_scene
from k8sedu.kube.proxy.views.routing_words import OUTCOMES, headline
from k8sedu.kube.proxy.views.run_routing import Moment
from k8sedu.language import Words
from k8sedu.sim.kinds import fill_caption
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.forms import SLIDE
from k8sedu.stage.lecture import Ranking, lecture, most_telling
from k8sedu.stage.text_styles import bold_text

RANKS = {
    **dict.fromkeys(("first", "end"), -1),
    **dict.fromkeys(("failed", "endpoints_changed", "synced"), 0),
    **FAULTS.ranks(),
    "gone": 1,
}
EVENTS = {
    "gone": Words("{} is gone.", "{} 已消失。"),
    "synced": Words("{} has new rules.", "{} 写入了新规则。"),
    "endpoints_changed": Words(
        "The controller updates the EndpointSlice.", "控制器更新 EndpointSlice。"
    ),
}


def slides(moments: Sequence[Moment], title: str | Words) -> Document:
    """Return about ten steps of a run, in the form for a slide."""
    kinds = [_kind(moment) for moment in moments]
    change = next((place for place, kind in enumerate(kinds) if kind in RANKS), 0)
    # The last quiet moment shows the Service at work, which the very first one does not.
    kinds[max(change - 1, 0) if kinds[change] != "end" else change // 2] = "first"
    ranking = Ranking(RANKS, {"failed": 1})
    chosen = most_telling(range(len(moments)), lambda place: ranking.of(kinds[place]))
    return lecture(title, [_frame(moments[place], kinds[place]) for place in chosen])


def _kind(moment: Moment) -> str:
    step = moment.step
    return "failed" if step.kind == "request" and step.detail.outcome != "answered" else step.kind


def _frame(moment: Moment, kind: str) -> Frame:
    step = moment.step
    scene = routing_scene(moment.routing, SLIDE, title="", caption=_caption(moment, kind))
    time = f"{step.time_us // 1_000} ms"
    clock = bold_text("clock", 2, 68, time, size=15)
    return Frame(step.time_us, kind, step.actor, replace(scene, shapes=(*scene.shapes, clock)))


def _caption(moment: Moment, kind: str) -> Words:
    step, routing = moment
    if kind == "first":
        words = headline(routing)
        return Words(f"{words.en}.", f"{words.zh}。")
    if kind == "end":
        return result(routing)
    if kind in FAULTS.by_step():
        words = fill_caption(FAULTS.by_step()[kind].caption, step.actor, {})
        return Words(f"{words.en}.", f"{words.zh}。")
    if kind != "failed":
        return Words(*(text.format(step.actor) for text in EVENTS[kind]))
    node, pod = step.detail.node, routing.pod_at(step.detail.endpoint)
    if pod is not None and step.detail.outcome == "lost":
        return Words(
            f"{node} still sends to {pod.name}: a connection is lost.",
            f"{node} 仍把连接发往 {pod.name}：连接丢失。",
        )
    outcome = OUTCOMES[step.detail.outcome]
    return Words(
        f"{node} finds no Pod: a connection is {outcome.en}.",
        f"{node} 找不到 Pod：连接{outcome.zh}。",
    )


def result(routing: Routing) -> Words:
    """Return whether connections have failed, and why. The counts are in the picture."""
    if not routing.total() and routing.kept_open is not None:
        return Words(
            "A long-lived connection stays with its Pod until it breaks.",
            "长连接在中断之前一直连着同一个 Pod。",
        )
    if not routing.total():
        return Words("No connection was opened.", "没有发起任何连接。")
    if not routing.failed:
        return Words("Every connection reached a Pod.", "所有连接都到达了 Pod。")
    if not routing.total(outcome="lost"):
        return Words(
            "Connections failed on nodes that had no working endpoint.",
            "节点没有可用的端点时，连接失败。",
        )
    pods = (pod for pod in routing.pods if routing.total(endpoint=pod.endpoint, outcome="lost"))
    names = {pod.name for pod in pods}
    if routing.failed > routing.total(outcome="lost"):
        return Words(
            "Connections failed at dead Pods, or found no endpoint.",
            "有的连接被发往已消失的 Pod，有的找不到端点。",
        )
    if len(names) > 1:
        return Words(
            "Stale rules sent connections to Pods that were gone.",
            "过期的规则把连接发往已消失的 Pod。",
        )
    (name,) = names
    return Words(
        f"Stale rules sent connections to {name} after it was gone.",
        f"{name} 消失后，过期的规则仍把连接发往它。",
    )

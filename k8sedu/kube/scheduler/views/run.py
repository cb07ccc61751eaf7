"""A run of the Kubernetes scheduler as a film: the common picture of a schedule, with the details
of Kubernetes.

The common picture shows queue, nodes and filter results. This film adds an icon for the queue of
each pending Pod; at the bottom the scheduler, the Pod in its scheduling cycle, and the number of
Pods in each queue; and on a node whether it is cordoned, tainted, unreachable, or reserved for a
Pod.

Left out: the scores plugin by plugin; `cycle` shows them for a single Pod.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any, Literal

import pandas as pd

from k8sedu.kube.scheduler.views.plugin_colors import brief, said
from k8sedu.kube.scheduler.views.run_words import SENTENCES, caption, short
from k8sedu.kube.views.looks import NODE_LOOKS, POD_LOOKS
from k8sedu.language import Words
from k8sedu.stage.box import Box
from k8sedu.stage.document import Document, Legend, Mark
from k8sedu.stage.named_box import TextRow, named_box
from k8sedu.stage.player import player_of
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Icon, Label, Line, Rect, Shape
from k8sedu.stage.text_metrics import fit, text_width
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.views.film import schedule_film
from k8sedu.workload.views.overlay import FOOT, ROWS_OF_QUEUE, drawn_upon, expect_run_of, remark
from k8sedu.workload.views.palette import Meaning
from k8sedu.workload.views.scene import LETTERS, MACHINES, QUEUE_ROW, TOP, machine_boxes

SIGNS = {
    "active": ("play", "blue", Words("active: will be tried soon", "活跃：马上会尝试")),
    "backoff": (
        "clock",
        "orange",
        Words("backoff: waits after a failure", "失败后退避一会儿"),
    ),
    "unschedulable": (
        "pause",
        "vermillion",
        Words("unschedulable: waits for a change", "不可调度，等情况变化"),
    ),
    "gated": ("key", "purple", Words("gated: not considered yet", "被门控：暂不调度")),
}
"""Queue → its icon, its color and its meaning."""

MARKS = {
    "nominate": ("flag", Words("preemption", "抢占")),
    "node_crash": ("cross", Words("a node fails", "节点失效")),
    "node_cut_off": ("wall", Words("a node is cut off", "节点失联")),
    "scheduler_down": ("cross", Words("the scheduler fails", "调度器失效")),
    "apiserver_down": ("cross", Words("the API server fails", "API server 失效")),
    "bind_failed": ("alert", Words("a binding failed", "绑定失败")),
    "order": ("person", Words("a manual change", "有人操作")),
}


def film(
    trace: Trace,
    *,
    colour: Meaning = "priority",
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a run of the scheduler as a film.

    Args:
        trace: a run of `kube.scheduler.simulate`, with frames.
        colour: the meaning of a Pod's colour: "priority" or "user" (the namespace, for Pods from
            manifests).
        language: "en" or "zh"; the current language by default.
        theme: the color theme at the start; "auto" follows the page.
        more: additional arguments for the document.

    Raises:
        ScheduleError: the trace is not a run of the scheduler, or has no frames.
    """
    expect_run_of(trace, "kube.scheduler", made_by="kube.scheduler.simulate")
    more.setdefault("title", Words("Kubernetes: the scheduler at work", "Kubernetes：调度器在工作"))
    whole = schedule_film(trace, colour=colour, language=language, theme=theme, say=caption, **more)
    shown = drawn_upon(whole, trace, _own)
    pairs = zip(shown.frames, (step for step in trace if step.frame), strict=True)
    frames = tuple(
        old._replace(scene=_with_reasons(old.scene, step.frame))
        for old, step in pairs
        if step.frame
    )
    marks = (
        *whole.marks,
        *(Mark(step.time_us, *MARKS[step.kind]) for step in trace if step.kind in MARKS),
    )
    legend = (
        *whole.legend,
        *(Legend(words, icon=icon, role=role) for icon, role, words in SIGNS.values()),
    )
    return replace(
        shown,
        frames=frames,
        marks=tuple(sorted(marks, key=lambda mark: mark.time_us)),
        legend=legend,
    )


play = player_of(film, "play")


def _own(frame: Frozen) -> Iterator[Shape]:
    """Yield the shapes that Kubernetes adds to a picture."""
    yield from _signs(frame)
    yield from _desk(frame.more)
    for name, box in machine_boxes(list(frame.machines)[:MACHINES]).items():
        yield from _node(name, box, frame)


# -- the queue -------------------------------------------------------------------------------------


def _signs(frame: Frozen) -> Iterator[Shape]:
    """Yield an icon for the queue of each pending task."""
    waiting = {entry.task: "gated" if entry.gated_by else entry.queue for entry in frame.more.queue}
    for place, task in enumerate(frame.queue[:ROWS_OF_QUEUE]):
        if task in waiting:
            icon, role, _ = SIGNS[waiting[task]]
            yield Icon(
                f"task/{task}/sign",
                166,
                TOP + QUEUE_ROW * place + 11.5,
                icon,
                size=12,
                fill=role,
                layer=3,
            )


def _desk(more: Frozen) -> Iterator[Shape]:
    """Yield the scheduler at the bottom: the Pod in its cycle, and the number of Pods in each
    queue.
    """
    works = more.scheduler.works and more.apiserver.works
    stroke, ink = ("accent", "ink") if more.thinking else ("line", "muted")
    counts = {queue: sum(_queue_of(entry) == queue for entry in more.queue) for queue in SIGNS}
    rows = [
        TextRow("name", Words("scheduler", "调度器 scheduler"), 16, left=10, weight=600),
        TextRow("state", fit(_thinks(more), 140, LETTERS), 35, left=10, fill=ink),
    ]
    for place, (queue, number) in enumerate(counts.items()):
        icon, role, _ = SIGNS[queue]
        top, ink = 62 + 17 * place, "ink" if number else "muted"
        yield Icon(f"desk/{queue}/sign", 24, FOOT - 22 + top, icon, size=11, fill=role, layer=1)
        rows.append(TextRow(queue, NAMES[queue], top, left=28, fill=ink))
        rows.append(TextRow(f"{queue}/number", str(number), top, right=10, fill=ink))
    place_ = 8, FOOT - 22, 158, 130
    desk = Rect("desk", *place_, r=8, fill="card", stroke=stroke, dashed=not works)
    yield from named_box(desk, *rows, size=LETTERS)
    yield Line("desk/rule", 18, FOOT + 26, 156, FOOT + 26, stroke="line", layer=1)


NAMES = {
    "active": Words("active", "活跃"),
    "backoff": Words("backoff", "退避"),
    "unschedulable": Words("unschedulable", "不可调度"),
    "gated": Words("gated", "被门控"),
}


def _queue_of(entry: Frozen) -> str:
    return "gated" if entry.gated_by else str(entry.queue)


def _thinks(more: Frozen) -> Words:
    if not more.scheduler.works:
        return Words("down", "已停止")
    if not more.apiserver.works:
        return Words("cannot reach the API", "连不上 API server")
    if more.thinking:
        return Words(f"scheduling {short(more.thinking)}", f"正在调度 {short(more.thinking)}")
    return Words("idle", "空闲")


# -- nodes -----------------------------------------------------------------------------------------


def _node(name: str, box: Box, frame: Frozen) -> Iterator[Shape]:
    """Yield a label below a node with its most important state, unless a filter result is shown
    there.
    """
    verdict = frame.verdicts is not None and name in frame.verdicts.machines
    special = _special(name, frame.more)
    if special is not None and not verdict:
        yield from remark(f"machine/{name}/special", box, *special)


def _special(name: str, more: Frozen) -> tuple[Words, str] | None:
    """Return the most important state of a node."""
    node, promised = more.nodes.get(name), more.nominated.get(name, ())
    if node is None:
        return NODE_LOOKS["deleted"].words, "grey"
    if not node.works or not node.reachable:
        look = NODE_LOOKS["cut off" if node.works else "off"]
        return look.words, look.role
    if promised:
        names = ", ".join(map(short, promised))
        return Words(f"for {names}", f"留给 {names}"), "blue"
    leaving = sum(pod.node == name and pod.phase == "Terminating" for pod in more.pods.values())
    if leaving:
        words = POD_LOOKS["Terminating"].words
        return Words(f"{leaving} {words.en}", f"{leaving} 个{words.zh}"), "orange"
    if node.unschedulable:
        return NODE_LOOKS["cordoned"].words, "grey"
    taints = [taint for taint in node.taints if not taint.startswith("node.kubernetes.io/")]
    if not taints:
        return None
    keys = ", ".join(taint.partition(":")[0].partition("=")[0] for taint in taints)
    return Words(f"taint {keys}", f"污点 {keys}"), "purple"


def _with_reasons(scene: Scene, frame: Frozen) -> Scene:
    """Return the scene with short reasons for rejected nodes, in the current language."""
    if frame.verdicts is None:
        return scene
    boxes = machine_boxes(list(frame.machines)[:MACHINES])
    reasons = {
        f"machine/{name}/verdict": (name, reason)
        for name, (reason, _) in frame.verdicts.machines.items()
        if reason
    }

    def told(shape: Shape) -> Shape:
        if not isinstance(shape, Label) or shape.id not in reasons:
            return shape
        name, reason = reasons[shape.id]
        reasons_, room = tuple(reason.split(", ")), boxes[name].w - 34
        words = said(reasons_)
        if max(text_width(words.en, LETTERS), text_width(words.zh, LETTERS)) > room:
            words = brief(reasons_)
        return replace(shape, text=fit(words, room, LETTERS))

    return replace(scene, shapes=tuple(map(told, scene.shapes)))


def table(trace: Trace) -> pd.DataFrame:
    """Return a run as a table: one row per step.

    Columns: time_ms float64, kind str, actor str, pod str, node str, says str (the step's caption,
    in the chosen language).
    """
    rows = [
        (
            step.time_us / 1000,
            step.kind,
            step.actor,
            _pod_of(step.detail),
            _place_of(step.detail),
            caption(step).in_().replace("**", ""),
        )
        for step in trace
    ]
    return pd.DataFrame(rows, columns=["time_ms", "kind", "actor", "pod", "node", "says"])


def _pod_of(detail: Frozen) -> str:
    return short(str(detail.get("pod", detail.get("task", ""))))


def _place_of(detail: Frozen) -> str:
    return str(detail.get("node", detail.get("machine", "")))


__all__ = ["SENTENCES", "film", "play", "table"]

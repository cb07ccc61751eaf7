"""The programs that execute a first command, in large pictures for a lecture hall.

All programs are at the top, in no particular order. Each one lights up when it acts, and what it
writes appears in the API server. Pods wait there until they have a node.

Left out: programs that only pass something on, such as the EndpointSlice controller.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import Beat, beats
from k8sedu.kube.views.cluster.names import object_of
from k8sedu.kube.views.lecture_moments import list_serving_pods, states_of
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import SMALLEST, lecture, picture
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Group, Label, Line, Rect, Shape
from k8sedu.trace import Frozen, Trace

LEFT = 40.0
RIGHT = 1240.0
GAP = 16.0
PROGRAMS_Y = 14.0
PROGRAM_H = 88.0
SERVER_Y = 164.0
SERVER_H = 100.0
NODES_Y = 330.0
NODES_H = 222.0
POD_W = 104.0
POD_H = 76.0
PROGRAMS = {
    "kubelet": Words("kubelet", "kubelet"),
    "deployment-controller": Words("Deployment controller", "Deployment 控制器"),
    "kube-proxy": Words("kube-proxy", "kube-proxy"),
    "replicaset-controller": Words("ReplicaSet controller", "ReplicaSet 控制器"),
    "kube-scheduler": Words("scheduler", "调度器"),
}
"""Program → its name. The order does not reveal which program acts first."""
MAX_PODS = 4
"""The maximum number of Pods that are drawn in the API server."""
OBJECTS = ("Deployment", "ReplicaSet")


class Act(NamedTuple):
    """An action of one program, and the state of the cluster afterwards."""

    actor: str
    caption: Words
    frame: Frozen
    time_us: int


def is_first_command(trace: Trace) -> bool:
    """Return whether a run consists only of the creation of one Deployment."""
    commands = trace.where("command")
    pods = (trace[-1].frame or Frozen()).get("pods", ())
    has_only_initial_command = len(commands) == 1 and not commands[0].time_us
    if not 0 < len(pods) <= MAX_PODS or not has_only_initial_command:
        return False
    if trace.where("fault") or trace.where("traffic"):
        return False
    return any(object_of(step)[0] == "Deployment" for step in trace.where("create"))


def program_lecture(trace: Trace, title: str | Words) -> Document:
    """Return the film of a first command for a slide."""
    first = trace[0].frame or Frozen()
    question = Words(
        "**You have written a file.** Five components are waiting.",
        "**你写好了一个文件。**五个组件在等待。",
    )
    acts = [Act("", question, first, 0), *_list_acts(trace, beats(trace))]
    pods = [*(acts[-1].frame.get("pods", Frozen()))]
    return lecture(
        title,
        [
            Frame(
                act.time_us, "act", act.actor, picture(tuple(_draw_slide(act, pods)), act.caption)
            )
            for act in acts
        ],
    )


def _list_acts(trace: Trace, all_beats: Sequence[Beat]) -> Iterator[Act]:
    """Yield each kind of action of a program when it happens for the first time, and the end of the
    run.
    """
    seen_actions = set[tuple[str, str]]()
    for beat in all_beats:
        actor = beat.step.actor.partition("/")[0]
        count = len(beat.steps)
        caption = SENTENCES.get((actor, beat.kind))
        if caption is None or (actor, beat.kind) in seen_actions:
            continue
        seen_actions.add((actor, beat.kind))
        text = Words(
            caption.en.format(n=count, pods=plural(count, "Pod")), caption.zh.format(n=count)
        )
        yield Act(actor, text, trace[beat.last].frame or Frozen(), trace[beat.last].time_us)
    last = trace[-1].frame or Frozen()
    count = len(list_serving_pods(last))
    if count:
        end = Words(
            f"**{plural(count, 'Pod is', 'Pods are')} serving.** No component called another.",
            f"**{count} 个 Pod 应答。**没有哪个组件调用过另一个。",
        )
        yield Act("", end, last, trace[-1].time_us)


SENTENCES = {
    ("kubectl", "create Deployment"): Words(
        "**You apply it.** The API server only stores it.", "**你提交它。**API 服务器只是保存。"
    ),
    ("deployment-controller", "create ReplicaSet"): Words(
        "**The Deployment controller** sees it and creates a ReplicaSet.",
        "**Deployment 控制器**看到它，创建一个 ReplicaSet。",
    ),
    ("replicaset-controller", "create Pod"): Words(
        "**The ReplicaSet controller** creates {pods}, with no node.",
        "**ReplicaSet 控制器**创建 {n} 个 Pod，还没有节点。",
    ),
    ("kube-scheduler", "bind Pod"): Words(
        "**The scheduler** assigns each Pod to a node.", "**调度器**给每个 Pod 分配节点。"
    ),
    ("kubelet", "Pod ContainerCreating kubelet"): Words(
        "**The kubelet** on each node starts the containers.",
        "**各节点的 kubelet** 启动自己的容器。",
    ),
    ("kubelet", "Pod ready kubelet"): Words(
        "**The kubelet** reports the first Pod as ready.", "**kubelet** 报告第一个 Pod 已就绪。"
    ),
    ("kube-proxy", "synced"): Words(
        "**kube-proxy** sends requests to the ready Pod.", "**kube-proxy** 把请求发给就绪的 Pod。"
    ),
}
"""Program and kind of beat → its sentence."""


# -- the picture -----------------------------------------------------------------------------------


def _draw_slide(act: Act, pods: Sequence[str]) -> Iterator[Shape]:
    yield from _draw_components(act.actor)
    yield from _draw_api_server(act.frame, act.actor)
    names = list(act.frame.get("nodes", ()))
    w = (RIGHT - LEFT - GAP * (len(names) - 1)) / max(len(names), 1)
    node_x = {name: LEFT + number * (w + GAP) for number, name in enumerate(names)}
    for name, x in node_x.items():
        yield Rect(
            f"node/{name}", x, NODES_Y, w, NODES_H, r=18, fill="card", stroke="muted", width=2.5
        )
        yield Label(f"node/{name}/name", x + w / 2, NODES_Y + NODES_H - 26, name, size=26)
    yield from _draw_pods(act.frame, pods, node_x, w)


def _draw_components(actor: str) -> Iterator[Shape]:
    w = (RIGHT - LEFT - GAP * (len(PROGRAMS) - 1)) / len(PROGRAMS)
    for number, (name, title) in enumerate(PROGRAMS.items()):
        x = LEFT + number * (w + GAP)
        is_acting = name == actor
        ink = "on:orange" if is_acting else "ink"
        if is_acting:
            halo = x - 9, PROGRAMS_Y - 9, w + 18, PROGRAM_H + 18
            yield Rect("halo", *halo, r=22, fill="tint:orange", layer=-1)
            ends = x + w / 2, PROGRAMS_Y + PROGRAM_H, x + w / 2, SERVER_Y
            yield Line(f"write/{name}", *ends, stroke="orange", width=6)
        yield Rect(
            f"program/{name}",
            x,
            PROGRAMS_Y,
            w,
            PROGRAM_H,
            r=12,
            fill="orange" if is_acting else "paper",
            stroke="orange" if is_acting else "ink",
            width=3,
        )
        # Each word of the title has its own line, and the lines are centered in the box.
        en = title.en.split(" ")
        zh = title.zh.split(" ")
        for line, text in enumerate(zip(en, zh, strict=True)):
            y = PROGRAMS_Y + PROGRAM_H / 2 + (line - (len(en) - 1) / 2) * 34
            shape_id = f"program/{name}/{line}"
            yield Label(shape_id, x + w / 2, y, Words(*text), size=28, weight=600, fill=ink)


def _draw_api_server(frame: Frozen, actor: str) -> Iterator[Shape]:
    """Draw the API server with the objects that it stores."""
    bounds = LEFT, SERVER_Y, RIGHT - LEFT, SERVER_H
    yield Rect("server", *bounds, r=14, fill="card", stroke="ink", width=3)
    middle = SERVER_Y + SERVER_H / 2
    name = Words("API server", "API server")
    yield body_text("server/name", LEFT + 24, middle, name, size=30, weight=700)
    stored = {"Deployment": frame.get("deployments"), "ReplicaSet": frame.get("sets")}
    new_kind = {"kubectl": "Deployment", "deployment-controller": "ReplicaSet"}.get(actor)
    for number, kind in enumerate(OBJECTS):
        if not stored[kind]:
            continue
        role = "orange" if kind == new_kind else "muted"
        x = 262 + 194 * number
        fill = "tint:orange" if kind == new_kind else "paper"
        yield Rect(f"object/{kind}", x, middle - 32, 182, 64, r=8, fill=fill, stroke=role, width=3)
        yield Label(f"object/{kind}/name", x + 91, middle, kind, size=28)


def _draw_pods(
    frame: Frozen, pods: Sequence[str], node_x: dict[str, float], w: float
) -> Iterator[Shape]:
    """Draw each Pod in the API server until it is assigned to a node, and on that node from then
    on.
    """
    states = states_of(frame)
    next_slot = dict.fromkeys(node_x, 0)
    for number, key in enumerate(pods):
        if key not in states:
            continue
        node = frame.pods[key].node
        state = states[key]
        if node in node_x:
            # The Pods of a node form a row around its middle.
            count = sum(frame.pods[pod].node == node for pod in pods if pod in states)
            x = node_x[node] + w / 2 + (next_slot[node] - (count - 1) / 2) * (POD_W + 14)
            y = NODES_Y + 94
            next_slot[node] += 1
        else:
            # Pending Pods line up in the API server, to the right of the ReplicaSet.
            x = 722 + number * (POD_W + 12)
            y = SERVER_Y + SERVER_H / 2
        is_ready = state == "Ready"
        state_text = (
            POD_LOOKS["ContainerCreating"].words if node in node_x else Words("no node", "无节点")
        )
        ink = "on:blue" if is_ready else "ink"
        box = -POD_W / 2, -POD_H / 2, POD_W, POD_H
        fill = "blue" if is_ready else "tint:blue"
        rect = Rect(
            f"pod/{key}/box", *box, r=9, fill=fill, stroke="blue", width=3, dashed=not is_ready
        )
        name_y = 0 if is_ready else -16
        name = Label(f"pod/{key}/name", 0, name_y, "Pod", size=30, weight=700, fill=ink)
        parts: list[Shape] = [rect, name]
        if not is_ready:
            parts.append(Label(f"pod/{key}/state", 0, 18, state_text, size=SMALLEST))
        yield Group(f"pod/{key}", x, y, tuple(parts), layer=3)

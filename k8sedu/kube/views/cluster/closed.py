"""The picture of a cluster for a first lesson: only nodes and Pods. The control plane is one closed
box, and the film leaves out the steps that involve only its components.
"""

from __future__ import annotations

from collections.abc import Iterator

from k8sedu.kube.views.cluster.beats import Beat, describe_beat
from k8sedu.kube.views.cluster.layout import PLANE_HEIGHT, WIDTH
from k8sedu.kube.views.cluster.names import label_object, object_of
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.shapes import Rect, Shape
from k8sedu.trace import Trace

PLANE = Words("control plane", "控制平面")
COMPONENTS = Words(
    "The API server, etcd, the scheduler and the controller manager manage the nodes and Pods.",
    "API 服务器、etcd、调度器和控制器管理器，负责管理节点和 Pod。",
)
POD_CAPTIONS = {
    "create Pod": (
        Words("**{} is a new Pod.** It has no node yet.", "**{} 是一个新的 Pod。** 它还没有节点。"),
        Words("**{} new Pods.** They have no node yet.", "**{} 个新的 Pod。** 它们还没有节点。"),
    ),
    "bind Pod": (
        Words("**{} is assigned to a node.**", "**{} 被分配到节点。**"),
        Words("**{} Pods are assigned to nodes.**", "**{} 个 Pod 被分配到节点。**"),
    ),
    "Pod ContainerCreating": (
        Words("**The container of {} starts.**", "**{} 的容器正在启动。**"),
        Words("**The containers of {} Pods start.**", "**{} 个 Pod 的容器正在启动。**"),
    ),
    "Pod ready": (
        Words("**{} is ready.**", "**{} 已就绪。**"),
        Words("**{} Pods are ready.**", "**{} 个 Pod 已就绪。**"),
    ),
    "delete Pod": (
        Words(
            "**{} is deleted.** It gets a grace period to shut down.",
            "**{} 被删除。** 它有宽限期来退出。",
        ),
        Words(
            "**{} Pods are deleted.** They get a grace period to shut down.",
            "**{} 个 Pod 被删除。** 它们有宽限期来退出。",
        ),
    ),
    "end Pod": (
        Words("**{} is gone.**", "**{} 已消失。**"),
        Words("**{} Pods are gone.**", "**{} 个 Pod 已消失。**"),
    ),
}
"""Prefix of a beat's kind → the captions for one Pod and for several Pods."""
OTHER_VISIBLE_KINDS = ("start", "command", "fault", "lost", "node state", "end")
"""Other kinds of beats that this film shows."""


def select_pod_beats(all_beats: tuple[Beat, ...]) -> tuple[Beat, ...]:
    """Return only the beats that change nodes or Pods, and the beats for commands and faults."""
    return tuple(
        beat
        for beat in all_beats
        if beat.kind in OTHER_VISIBLE_KINDS or "Pod" in beat.kind.split(" ")[:2]
    )


def describe_pod_beat(trace: Trace, beat: Beat) -> Words:
    """Return the caption of a beat without the components of the control plane."""
    templates = next(
        (captions for kind, captions in POD_CAPTIONS.items() if beat.kind.startswith(kind)), None
    )
    if templates is None:
        return describe_beat(trace, beat)
    pods = list(dict.fromkeys(object_of(step)[1] for step in beat.steps))
    singular, plural = templates
    template = singular if len(pods) == 1 else plural
    subject = label_object(pods[0]) if len(pods) == 1 else str(len(pods))
    return Words(template.en.format(subject), template.zh.format(subject))


def closed_plane() -> Iterator[Shape]:
    """Draw the control plane as one box."""
    yield Rect(
        "plane",
        0,
        0,
        WIDTH,
        PLANE_HEIGHT,
        r=10,
        fill="card",
        stroke="muted",
        label=PLANE,
        details=(("", COMPONENTS),),
    )
    yield bold_text("plane/name", 12, PLANE_HEIGHT / 2, PLANE, layer=1)

"""The words, icons and colors for Pods, nodes and messages in every film, chart and table.

The words are those of the Kubernetes documentation in both languages. A state is never shown by its
color alone. It also has an icon, and a box that is solid, pale or dashed.

Source: Kubernetes documentation, "Pod Lifecycle", "EndpointSlices" and "Node Status", in English
and in Chinese.
"""

import re
from typing import Any, Literal, NamedTuple

from k8sedu.language import Words
from k8sedu.stage.scenes.theme import HEALTH, Theme, colour
from k8sedu.trace import Frozen


class Paint(NamedTuple):
    """The color roles of a box, its outline and its text."""

    fill: str
    stroke: str
    ink: str


class Look(NamedTuple):
    """How a state of a Pod, node or message looks in pictures."""

    words: Words
    icon: str
    role: str = "grey"
    """The color of the state in pictures where Pods do not have the colors of their owners."""
    fill: Literal["solid", "pale", "empty"] = "empty"
    dashed: bool = False

    def choose_color(self, version: str) -> str:
        """Return the color of a version, unless this state is a failure."""
        return self.role if self.role == HEALTH["failing"][0] else version or self.role

    def paint(self, owner: str = "") -> Paint:
        """Return the color roles of a box in this state. If the box has the color of an owner, the
        state determines whether the box is solid, pale or dashed. A failure keeps its own color.

        >>> POD_LOOKS["Ready"].paint()
        Paint(fill='tint:green', stroke='green', ink='ink')
        >>> POD_LOOKS["Ready"].paint("blue"), POD_LOOKS["ContainerCreating"].paint("blue").fill
        (Paint(fill='blue', stroke='blue', ink='on:blue'), 'tint:blue')
        """
        if self.fill == "solid" and owner:
            return Paint(owner, owner, f"on:{owner}")
        role = self.choose_color(owner)
        return Paint("paper" if self.fill == "empty" else f"tint:{role}", role, "ink")


# -- Pods ------------------------------------------------------------------------------------------

POD_LOOKS = {
    "Pending": Look(Words("pending", "悬决"), "dot", dashed=True),
    "ContainerCreating": Look(Words("starting", "启动中"), "clock", "orange", "pale"),
    "Running": Look(Words("not ready", "未就绪"), "pause", "orange", "pale"),
    "Ready": Look(Words("ready", "就绪"), "check", "green", "solid"),
    "Terminating": Look(Words("terminating", "正在终止"), "minus", dashed=True),
    "Completed": Look(Words("completed", "已完成"), "flag"),
    "Error": Look(Words("error", "出错"), "cross", "vermillion", "pale"),
    "OOMKilled": Look(Words("OOMKilled", "OOMKilled"), "alert", "vermillion", "pale"),
    "CrashLoopBackOff": Look(Words("crashing", "反复崩溃"), "cross", "vermillion", "pale"),
    "ImagePullBackOff": Look(Words("no image", "没有镜像"), "alert", "vermillion", "pale"),
    "Evicted": Look(Words("evicted", "被驱逐"), "arrow", "vermillion"),
    "Unknown": Look(Words("unknown", "未知"), "question", dashed=True),
    "Gone": Look(Words("gone", "已消失"), "cross", dashed=True),
}
"""State → its look. The names are those of `kubectl get pods`, with two additions: a Pod that was
lost with its node, and `Ready` for a running Pod whose probes succeed.
"""

STATUS_ALIASES = {
    "PodInitializing": "ContainerCreating",
    "NotReady": "Running",
    "Succeeded": "Completed",
    "Failed": "Error",
    "ErrImagePull": "ImagePullBackOff",
    "ErrImageNeverPull": "ImagePullBackOff",
    "InvalidImageName": "ImagePullBackOff",
}
"""Other values of the STATUS column → the state with the same look."""
FAILED = frozenset(state for state, look in POD_LOOKS.items() if look.role == "vermillion")
"""The states of a Pod that has failed or keeps failing."""
_INITIALIZES = re.compile(r"Init:\d+/\d+")


def pod_state(pod: Frozen, node: Frozen | None = None) -> str:
    """Return the actual state of a Pod, which may not have been reported to the API server yet.

    >>> pod = Frozen(phase="Running", ready=True, node="node-1")
    >>> pod_state(pod, Frozen(has_power=True)), pod_state(pod, Frozen(has_power=False))
    ('Ready', 'Gone')
    >>> [pod_state(pod.evolve(phase=phase)) for phase in ("Init:0/2", "Init:Error", "Evicted")]
    ['ContainerCreating', 'Error', 'Evicted']
    """
    status: str = pod.phase
    if node is not None and not node.has_power:
        return "Gone"
    if status == "Running" and pod.ready:
        return "Ready"
    if status == "Pending" and pod.node:
        return "ContainerCreating"
    if status in POD_LOOKS:
        return status
    if _INITIALIZES.fullmatch(status):
        return "ContainerCreating"
    base_status = status.removeprefix("Init:")
    return STATUS_ALIASES.get(base_status, base_status if base_status in POD_LOOKS else "Error")


CONTAINER_LOOKS = {
    "waiting": Look(Words("waiting", "等待"), "dot", dashed=True),
    "pulling": Look(Words("pulling image", "拉取镜像"), "clock", "orange", dashed=True),
    "running": POD_LOOKS["Ready"],
    "unready": POD_LOOKS["Running"],
    "stopping": POD_LOOKS["Terminating"],
    "done": POD_LOOKS["Completed"],
    "ended": POD_LOOKS["Error"],
    "backing off": POD_LOOKS["CrashLoopBackOff"],
    "no image": POD_LOOKS["ImagePullBackOff"],
}
"""State of a container → its look, the same as for its Pod."""


def pod_bar(state: str, shade: str, theme: Theme) -> dict[str, Any]:
    """Return the matplotlib arguments for a bar in the color `shade` that shows a Pod in this
    state.
    """
    if state in FAILED:
        shade = colour(POD_LOOKS[state].role, theme)
    solid = {"height": 0.68, "color": shade, "linewidth": 0}
    hatched = {"facecolor": colour("paper", theme), "edgecolor": shade, "hatch": "////"}
    bars = {
        "Pending": {**solid, "height": 0.12},
        "Terminating": {"height": 0.68, "linewidth": 0.8, **hatched},
        "Gone": {**solid, "height": 0.04, "color": colour("grey", theme)},
    }
    return bars.get(state, {**solid, "alpha": 0.3} if POD_LOOKS[state].fill == "pale" else solid)


# -- nodes -----------------------------------------------------------------------------------------

NODE_LOOKS = {
    "Ready": Look(Words("Ready", "Ready"), "check", "green"),
    "deleted": Look(Words("deleted", "已删除"), "minus", "vermillion", dashed=True),
    "off, NotReady": Look(
        Words("off, NotReady", "关机，NotReady"), "cross", "vermillion", dashed=True
    ),
    "off": Look(Words("off", "关机"), "cross", "vermillion", dashed=True),
    "cut off": Look(Words("cut off", "失联"), "wall", "vermillion", dashed=True),
    "NotReady": Look(Words("NotReady", "NotReady"), "alert", "vermillion", dashed=True),
    "MemoryPressure": Look(Words("MemoryPressure", "MemoryPressure"), "alert", "vermillion"),
    "DiskPressure": Look(Words("DiskPressure", "DiskPressure"), "alert", "vermillion"),
    "PIDPressure": Look(Words("PIDPressure", "PIDPressure"), "alert", "vermillion"),
    "cordoned": Look(Words("cordoned", "不可调度"), "pause", "muted"),
}
"""State of a node → its look. `NotReady` and the pressure states are conditions in the API. A node
can be off for about 50 seconds before it becomes `NotReady`.
"""


def node_state(node: Frozen) -> str:
    """Return the most important state of a node.

    >>> node = Frozen(has_power=True, is_reachable=True, ready="True", unschedulable=True)
    >>> node_state(node), node_state(node.evolve(has_power=False, ready="Unknown"))
    ('cordoned', 'off, NotReady')
    """
    is_ready = node.ready == "True"
    if node.get("is_deleted"):
        return "deleted"
    if not node.has_power:
        return "off" if is_ready else "off, NotReady"
    if not node.is_reachable:
        return "cut off"
    if not is_ready:
        return "NotReady"
    pressure = next(
        (resource for resource in node.get("pressure", ()) if resource in NODE_LOOKS), ""
    )
    return pressure or ("cordoned" if node.unschedulable else "Ready")


# -- messages --------------------------------------------------------------------------------------

MESSAGE_LOOKS = {
    "request": Look(Words("a request", "请求"), "", "ink", "solid"),
    "event": Look(Words("a watch event", "监视（watch）事件"), "", "ink", dashed=True),
    "answered": Look(Words("answered", "已应答"), "check", "green"),
    "lost": Look(Words("lost: no receiver", "丢失：没有接收方"), "cross", "vermillion"),
    "rejected": Look(Words("rejected", "被拒绝"), "cross", "orange"),
    "dropped": Look(Words("dropped", "被丢弃"), "cross", "purple"),
    "refused": Look(Words("refused", "无人监听"), "cross", "grey"),
}
"""Kind of message or outcome → its look: a request is a solid dot or arrow, a watch event is a ring
or a dashed arrow, and an outcome is a ring with an icon.
"""
OUTCOMES = ("answered", "lost", "rejected", "dropped", "refused")
"""The possible outcomes of a request to a Service."""

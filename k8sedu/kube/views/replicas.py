"""The picture of reconciliation, with the desired number of Pods, the actual number, the controller
between them, and the Pods.

Each Pod keeps the same shape after its creation. So you see the Pod move from "no node yet" to its
node, and you can see that its replacement is a new Pod.

Left out: the messages. `architecture` shows that they all go through the API server.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from k8sedu.kube.sim.reconciliation import NODES, Moment, ReplicaState
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.kube.views.pod_box import pod_box
from k8sedu.kube.views.replicas_lecture import replicas_lecture
from k8sedu.language import Words, inflect
from k8sedu.stage.animation.document import Action, Document, Frame, Legend
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Line, Rect, Shape

WIDTH = 904.0
HEIGHT = 330.0
STEP_US = 1_000_000
TITLE = Words("You set a number, Kubernetes maintains it", "你指定数量，Kubernetes 负责维持")
MENUS = {"pod": (Action("delete", Words("delete", "删除")),)}
BANDS = {
    "": Words("no node yet", "还没有节点"),
    **{node: Words(f"node {node}", f"节点 {node}") for node in NODES},
}
PER_ROW = 4
_BAND_PITCH = 112
_POD_PITCH_X = 116
_POD_PITCH_Y = 39
STATES = {
    "pending": "Pending",
    "bound": "ContainerCreating",
    "running": "Ready",
    "ending": "Terminating",
}
"""State of a Pod in this film → its name in `looks`."""

LEGEND = tuple(
    Legend(look.words, icon=look.icon, role=look.role, hollow=look.fill == "empty")
    for look in (POD_LOOKS[state] for state in STATES.values())
)


def replicas_film(moments: Sequence[Moment], *, language: str | None = None) -> Document:
    """Return the film of these steps."""
    frames = tuple(
        Frame(number * STEP_US, moment.kind, "", replicas_scene(moment), reached=number + 1)
        for number, moment in enumerate(moments)
    )
    return Document(
        title=TITLE,
        frames=frames,
        legend=LEGEND,
        menus=MENUS,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        lecture=replicas_lecture(moments, TITLE) if moments else None,
    )


def replicas_scene(moment: Moment) -> Scene:
    """Return a single picture of the film."""
    shapes = (
        *_draw_counts(moment),
        *_draw_controller(moment),
        *_draw_node_bands(),
        *_draw_pods(moment.pods),
    )
    return Scene(shapes=shapes, caption=caption(moment), width=WIDTH, height=HEIGHT, card_width=0)


def _draw_counts(moment: Moment) -> Iterator[Shape]:
    """Draw the desired and the actual number at the same size, so that they are easy to compare."""
    actual_color = "green" if moment.there == moment.wanted else "orange"
    rows = (
        ("wanted", 20, Words("desired", "期望"), moment.wanted, "blue"),
        ("there", 180, Words("actual", "现有"), moment.there, actual_color),
    )
    for name, y, title, count, role in rows:
        rect = Rect(name, 0, y, 150, 130, r=10, fill=f"tint:{role}", stroke=role, width=2)
        yield from named_box(
            rect,
            TextRow("words", title, 26, size=18),
            TextRow("count", str(count), 82, size=58, weight=600),
        )
        ends = 152, y + 65, 206, 165 + (-22 if name == "wanted" else 22)
        yield Line(f"{name}/line", *ends, stroke="muted", width=2, arrow=True)


def _draw_controller(moment: Moment) -> Iterator[Shape]:
    actions = {
        "create": Words("creates {}", "创建 {} 个"),
        "remove": Words("deletes {}", "删除 {} 个"),
    }
    is_acting = moment.kind in actions
    if is_acting:
        activity = Words(*(text.format(len(moment.names)) for text in actions[moment.kind]))
    elif moment.wanted != moment.there:
        activity = Words("compares", "比较")
    else:
        activity = Words("nothing to do", "无事可做")
    stroke, width = ("accent", 3) if is_acting else ("muted", 1.5)
    rect = Rect("controller", 210, 110, 170, 110, r=10, fill="paper", stroke=stroke, width=width)
    yield from named_box(
        rect,
        TextRow("name", Words("controller", "控制器"), 32, weight=600),
        TextRow("does", activity, 72, fill="ink" if is_acting else "muted"),
        size=18,
    )
    yield Line("controller/line", 382, 165, 424, 165, stroke=stroke, width=2, arrow=True)


def _draw_node_bands() -> Iterator[Shape]:
    for number, (node, title) in enumerate(BANDS.items()):
        bounds = (430, _BAND_PITCH * number, 474, 106)
        fill = "card" if node else None
        yield from named_box(
            Rect(f"band/{number}", *bounds, r=10, fill=fill, stroke="line", dashed=not node),
            TextRow("name", title, 14, left=12, fill="muted"),
            size=14,
        )


def _draw_pods(pods: Iterable[ReplicaState]) -> Iterator[Shape]:
    """Draw each Pod in the next free place of its node."""
    next_slot = dict.fromkeys(BANDS, 0)
    for pod in pods:
        row, column = divmod(next_slot[pod.node], PER_ROW)
        band = [*BANDS].index(pod.node)
        next_slot[pod.node] += 1
        x = 438 + _POD_PITCH_X * column
        y = _BAND_PITCH * band + 26 + _POD_PITCH_Y * row
        box = Box(x, y, 111, 36)
        yield pod_box(
            f"pod/{pod.name}",
            box,
            pod.name,
            STATES[pod.state],
            size=15,
            layer=1,
            label=pod.name,
            menu=None if pod.state == "ending" else "pod",
        )


def caption(moment: Moment) -> Words:
    """Return the caption, which says which component did what, and why."""
    desired = moment.wanted
    before = moment.before
    count = len(moment.names)
    names = ", ".join(moment.names)
    pods = inflect(count, "Pod")
    captions = {
        "ask": Words(
            f"**You ask for {desired}.** The API server stores this number. Nothing else happens"
            " yet.",
            f"**你要 {desired} 个。** API 服务器保存这个数，此刻没有别的事发生。",
        ),
        "delete": Words(
            f"**You delete {names}.** You do not ask for a replacement. But now {moment.there}"
            f" exist, and {desired} are desired.",
            f"**你删除了 {names}。** 你没有要求补上。但是现有 {moment.there} 个，期望 {desired} 个。",
        ),
        "create": Words(
            f"**The controller compares:** {desired} desired, {before} exist. So it creates {count}"
            f" new {pods}.",
            f"**控制器做比较：** 期望 {desired} 个，现有 {before} 个。于是它新建 {count} 个 Pod。",
        ),
        "remove": Words(
            f"**The controller compares:** {desired} desired, {before} exist. So it deletes {count}"
            f" {pods}.",
            f"**控制器做比较：** 期望 {desired} 个，现有 {before} 个。于是它删除 {count} 个 Pod。",
        ),
        "bind": Words(
            "**The scheduler chooses a node** for each new Pod.",
            "**调度器为每个新的 Pod 选定节点。**",
        ),
        "run": Words(
            f"**The kubelets do the rest.** {desired} desired, {moment.there} exist: the controller"
            " has nothing to do.",
            f"**其余的由 kubelet 完成。** 期望 {desired} 个，现有 {moment.there} 个：控制器无事可做。",
        ),
    }
    return captions[moment.kind]

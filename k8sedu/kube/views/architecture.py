"""The architecture of Kubernetes as a film, with the control plane at the top, the nodes below, and
the API server between them.

There are two kinds of arrows. A solid arrow is a request from a component to the API server, and a
dashed arrow is a watch event in the opposite direction. Components do not communicate with each
other directly, with two exceptions: the API server calls etcd, and the kubelet calls the container
runtime.

Source: Kubernetes documentation, "Kubernetes Components".
Left out: several API servers, and the communication between etcd members, which `k8sedu.etcd` has.
"""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from k8sedu.kube.views import looks
from k8sedu.kube.views.architecture_lecture import architecture_lecture
from k8sedu.kube.views.architecture_script import (
    ALL,
    CHAPTERS,
    DEPLOYMENT,
    SET,
    SLICE,
    STAGES,
    Chapter,
)
from k8sedu.kube.views.pod_box import pod_box
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Legend
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.numbered_steps import numbered_steps
from k8sedu.stage.layout.text_styles import muted_right, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Detail, Icon, Label, Line, Rect, Shape, Token
from k8sedu.stage.widgets.player import player_of

WIDTH = 590.0
HEIGHT = 430.0
CARD_HEIGHT = 288.0
FONT_SIZE = 13.0
STEP_US = 1_000_000
NODES = ("n1", "n2")


class Part(NamedTuple):
    """A component and its position in the picture."""

    x: float
    y: float
    w: float
    h: float
    name: Words
    what: Words
    """A short description of its job."""


def _lay_out_node(node: str, x: float) -> dict[str, Part]:
    kubelet = Part(
        x=x + 12,
        y=276,
        w=98,
        h=46,
        name=Words("kubelet", "kubelet"),
        what=Words("runs pods", "本机的 Pod"),
    )
    proxy = Part(
        x=x + 122,
        y=276,
        w=108,
        h=46,
        name=Words("kube-proxy", "kube-proxy"),
        what=Words("Service rules", "Service 规则"),
    )
    runtime = Part(
        x=x + 12,
        y=346,
        w=218,
        h=28,
        name=Words("container runtime", "容器运行时（runtime）"),
        what=Words("", ""),
    )
    return {f"kubelet/{node}": kubelet, f"proxy/{node}": proxy, f"runtime/{node}": runtime}


NODE_X = {"n1": 84.0, "n2": 346.0}
BOXES = {
    "etcd": Part(96, 28, 126, 62, Words("etcd", "etcd"), Words("", "")),
    "scheduler": Part(
        238,
        28,
        150,
        62,
        Words("scheduler", "调度器 scheduler"),
        Words("picks a node", "Pod 放到哪个节点"),
    ),
    "manager": Part(
        404,
        28,
        174,
        62,
        Words("controller manager", "控制器管理器"),
        Words("runs control loops", "调谐到期望状态"),
    ),
    "api": Part(96, 138, 482, 66, Words("API server", "API server"), Words("", "")),
    **{part: box for node, x in NODE_X.items() for part, box in _lay_out_node(node, x).items()},
}

HOPS: dict[str, tuple[float, float, float, float]] = {
    "kubectl>api": (58, 171, 94, 171),
    "api>etcd": (144, 138, 144, 92),
    "etcd>api": (174, 90, 174, 136),
    "api>scheduler": (298, 138, 298, 92),
    "scheduler>api": (328, 90, 328, 136),
    "api>manager": (476, 138, 476, 92),
    "manager>api": (506, 90, 506, 136),
    **{
        f"{source}>{target}": (x1, y1, x1, y2)
        for node, x in NODE_X.items()
        for source, target, x1, y1, y2 in (
            ("api", f"kubelet/{node}", x + 46, 204, 274),
            (f"kubelet/{node}", "api", x + 76, 276, 206),
            ("api", f"proxy/{node}", x + 176, 204, 274),
            (f"kubelet/{node}", f"runtime/{node}", x + 61, 322, 344),
        )
    },
}
"""Hop → the coordinates of its arrow."""


def architecture_film(
    *, language: str | None = None, theme: Literal["auto", "light", "dark"] = "auto"
) -> Document:
    """Return the film about the architecture of Kubernetes and the path of a Deployment through it.

    >>> len(architecture().film.frames)
    11
    """
    frames = tuple(
        Frame(number * STEP_US, chapter.kind, chapter.actor, architecture_scene(chapter))
        for number, chapter in enumerate(CHAPTERS)
    )
    title = Words("The architecture of Kubernetes", "Kubernetes 的架构")
    return Document(
        title=title,
        frames=frames,
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        lecture=architecture_lecture(CHAPTERS, title),
    )


architecture = player_of(architecture_film, "architecture")


LEGEND = (
    Legend(Words("a step inside this part", "组件自己完成的一步"), letter="3", role="blue"),
    Legend(Words("a Pod without a node", "还没有节点的 Pod"), role="grey", hollow=True),
    Legend(Words("a Pod with a node", "已选定节点的 Pod"), role="orange"),
    Legend(Words("a running Pod", "正在运行的 Pod"), role="green"),
)


def architecture_scene(chapter: Chapter = CHAPTERS[-1]) -> Scene:
    """Return one chapter of the film as a picture.

    >>> architecture_scene(CHAPTERS[5]).find("pod/web-1/text").text
    'web-1 → n1'
    """
    background = (*_draw_backgrounds(), *_draw_kubectl(chapter), *_draw_idle_connections(chapter))
    components = [shape for part in BOXES for shape in _draw_component(part, chapter)]
    contents = (*_draw_etcd_members(), *_draw_objects(chapter), *_draw_containers(chapter))
    shapes = (*background, *components, *contents, *_draw_active_hops(chapter))
    card = tuple(_draw_card(frozenset(chapter.hops.values())))
    return Scene(
        shapes=shapes,
        card=card,
        card_height=CARD_HEIGHT,
        caption=chapter.said,
        width=WIDTH,
        height=HEIGHT,
        focus=_choose_focus(chapter),
    )


def _choose_focus(chapter: Chapter) -> str:
    focus = {
        "scheduler": "part/scheduler",
        "controller manager": "part/manager",
        "kubelet": "part/kubelet/n1",
        "kube-proxy": "part/proxy/n1",
    }
    return focus.get(chapter.actor, "part/api")


# -- parts -----------------------------------------------------------------------------------------


def _draw_backgrounds() -> Iterator[Shape]:
    plane = Words("control plane", "控制平面（control plane）")
    yield from named_box(
        Rect("plane", 84, 0, 506, 214, r=10, fill="card", stroke="line"),
        TextRow("name", plane, 16, left=12, fill="muted"),
        size=FONT_SIZE,
    )
    for node, x in NODE_X.items():
        outline = Rect(f"ground/{node}", x, 248, 244, 182, r=10, fill="card", stroke="line")
        title = TextRow("name", Words(f"node {node}", f"节点 {node}"), 14, right=12, fill="muted")
        yield from named_box(outline, title, size=FONT_SIZE)


def _draw_kubectl(chapter: Chapter) -> Iterator[Shape]:
    ink = "ink" if "kubectl>api" in chapter.hops else "muted"
    yield Icon("kubectl", 30, 164, "person", size=26, fill=ink)
    yield Label("kubectl/name", 30, 191, "kubectl", size=FONT_SIZE, fill=ink)


def _draw_component(part: str, chapter: Chapter) -> Iterator[Shape]:
    box = BOXES[part]
    shape_id = f"part/{part}"
    is_active = any(part in hop.split(">") for hop in chapter.hops)
    stroke, width = ("accent", 2.5) if is_active else ("muted", 1.5)
    rect = Rect(
        shape_id,
        box.x,
        box.y,
        box.w,
        box.h,
        r=8,
        fill="paper",
        stroke=stroke,
        width=width,
        layer=1,
        label=_label_for_screen_reader(part, box),
        details=DETAILS[part.partition("/")[0]],
    )
    name = TextRow("name", box.name, 14 if box.h < 40 else 17, left=10, weight=600)
    description = (TextRow("what", box.what, 35, left=10, fill="muted"),) if box.what.en else ()
    return named_box(rect, name, *description, size=FONT_SIZE)


def _label_for_screen_reader(part: str, box: Part) -> Words:
    node = part.partition("/")[2]
    return Words(f"{box.name.en} of {node}", f"{node} 的 {box.name.zh}") if node else box.name


def _draw_etcd_members() -> Iterator[Shape]:
    """Draw the three etcd members, one of which is the leader."""
    for index in range(3):
        x = BOXES["etcd"].x + 28 + 34 * index
        is_leader = index == 0
        yield Circle(
            f"etcd/{index}",
            x,
            BOXES["etcd"].y + 43,
            11,
            fill="blue" if is_leader else "paper",
            stroke="blue" if is_leader else "muted",
            layer=2,
        )
        if is_leader:
            yield Icon(
                "etcd/crown", x, BOXES["etcd"].y + 43, "crown", size=12, fill="on:blue", layer=3
            )


DETAILS: dict[str, tuple[Detail, ...]] = {
    "etcd": (
        (Words("keeps", "保存"), Words("every object", "全部对象")),
        (Words("is called by", "由谁调用"), "API server"),
        (Words("consensus", "共识算法"), "Raft"),
    ),
    "scheduler": (
        (Words("watches", "监视"), Words("Pods, nodes", "Pod、节点")),
        (Words("writes", "写"), "pods/binding"),
        (Words("keeps", "保存"), Words("a cache only", "只有缓存")),
    ),
    "manager": (
        (Words("is", "是"), Words("dozens of loops", "几十个控制循环")),
        (Words("watches", "监视"), Words("its own objects", "自己负责的对象")),
        (Words("keeps", "保存"), Words("a cache only", "只有缓存")),
    ),
    "own": (
        (Words("is", "是"), Words("your function", "你的函数")),
        (Words("reads", "读"), Words("its cache", "自己的缓存")),
        (Words("writes", "写"), Words("to the API server", "API server")),
    ),
    "api": (
        (Words("checks", "检查"), Words("identity, permission, validity", "身份、权限、格式")),
        (Words("keeps", "保存"), Words("nothing; everything is in etcd", "什么也不存，都在 etcd")),
        (Words("calls", "调用"), "etcd"),
    ),
    "kubelet": (
        (Words("watches", "监视"), Words("its node's Pods", "本节点的 Pod")),
        (Words("writes", "写"), Words("Pod, node status", "Pod、节点状态")),
        (Words("calls", "调用"), Words("the runtime (CRI)", "运行时（CRI）")),
    ),
    "proxy": (
        (Words("watches", "监视"), "EndpointSlices"),
        (Words("writes", "写"), Words("kernel rules", "内核规则")),
        (Words("sees packets", "经手数据包"), Words("no, the kernel does", "不，由内核处理")),
    ),
    "runtime": (
        (Words("is", "是"), "containerd, CRI-O"),
        (Words("manages", "管理"), Words("images, containers", "镜像、容器")),
        (Words("is called by", "由谁调用"), "kubelet"),
    ),
}
"""Component → the rows of its card."""


# -- objects and Pods ------------------------------------------------------------------------------


STATES = {"pending": "Pending", "bound": "ContainerCreating", "running": "Ready"}
"""State of the Pods in a chapter → its name in `looks`."""
OBJECT = looks.Look(Words("an object", "对象"), "", "sky", "pale")
PODS = {"n1": "web-1", "n2": "web-2"}
CHIPS = {DEPLOYMENT: (108.0, 88.0), SET: (202.0, 82.0), SLICE: (474.0, 96.0)}
POD_CHIPS = {"n1": (290.0, 86.0), "n2": (382.0, 86.0)}


def _draw_objects(chapter: Chapter) -> Iterator[Shape]:
    """Draw the objects that are stored in this chapter."""
    y = BOXES["api"].y + 34
    box = BOXES["api"]
    note = Words("checks requests, notifies watchers", "检查请求，通知变化")
    yield muted_right("objects/what", box.x + box.w - 12, box.y + 17, note, size=FONT_SIZE, layer=2)
    for name in ALL:
        if name in chapter.objects and name in CHIPS:
            x, w = CHIPS[name]
            yield from _draw_chip(f"object/{name}", Box(x, y, w, 24), name, OBJECT)
    if "pods" in chapter.objects:
        for node, pod in PODS.items():
            x, w = POD_CHIPS[node]
            text = pod if chapter.pods == "pending" else f"{pod} → {node}"
            yield from _draw_chip(
                f"pod/{pod}", Box(x, y, w, 24), text, looks.POD_LOOKS[STATES[chapter.pods]]
            )


def _draw_chip(shape_id: str, bounds: Box, text: str, look: looks.Look) -> Iterator[Shape]:
    fill, stroke, ink = look.paint()
    box = Rect(shape_id, *bounds, r=5, fill=fill, stroke=stroke, dashed=look.dashed, layer=2)
    return named_box(box, TextRow("text", text, fill=ink), size=FONT_SIZE)


def _draw_containers(chapter: Chapter) -> Iterator[Shape]:
    """Draw the containers on each node after the kubelet has had the runtime start them."""
    is_started = chapter.pods == "running" or chapter.kind == "start"
    for node, pod in PODS.items():
        x = NODE_X[node] + 12
        if is_started:
            is_running = chapter.pods == "running"
            state = "Ready" if is_running else "ContainerCreating"
            yield pod_box(f"container/{pod}", Box(x, 388, 218, 24), pod, state, layer=2, label=pod)
        else:
            yield Label(
                f"nothing/{node}",
                x + 109,
                400,
                Words("nothing runs yet", "这里还没有容器"),
                size=FONT_SIZE,
                fill="muted",
                layer=1,
            )


# -- arrows ----------------------------------------------------------------------------------------


def is_watch(hop: str) -> bool:
    """Return whether a hop is a watch event.

    >>> is_watch("api>scheduler"), is_watch("api>etcd")
    (True, False)
    """
    return (hop.startswith("api>") and hop != "api>etcd") or hop == "etcd>api"


def _draw_idle_connections(chapter: Chapter) -> Iterator[Shape]:
    """Draw every connection. Those that this chapter does not use are pale."""
    for hop, (x1, y1, x2, y2) in HOPS.items():
        if hop not in chapter.hops:
            stroke = "line" if chapter.hops else "grey"
            yield Line(
                f"road/{hop}",
                x1,
                y1,
                x2,
                y2,
                stroke=stroke,
                dashed=is_watch(hop),
                arrow=True,
                layer=1,
            )


def _draw_active_hops(chapter: Chapter) -> Iterator[Shape]:
    for hop, number in chapter.hops.items():
        x1, y1, x2, y2 = HOPS[hop]
        yield Line(
            f"hop/{hop}",
            x1,
            y1,
            x2,
            y2,
            stroke="accent",
            width=2.5,
            dashed=is_watch(hop),
            arrow=True,
            layer=4,
        )
        if number:
            x, y = _place_hop_number(x1, y1, x2, y2)
            yield Token(
                f"hop/{hop}/number", x, y, text=str(number), r=11, fill="accent", tail=0, layer=5
            )


def _place_hop_number(x1: float, y1: float, x2: float, y2: float) -> tuple[float, float]:
    """Return the position of an arrow's number, which is to the right of a vertical arrow or above
    a horizontal one.
    """
    return ((x1 + x2) / 2, y1 - 16) if y1 == y2 else (x1 + 16, (y1 + y2) / 2)


def _draw_card(stages: frozenset[int]) -> Iterator[Shape]:
    yield from numbered_steps(
        "way",
        Words("The path of a Deployment", "一个 Deployment 走过的路"),
        STAGES,
        current=stages,
        row_height=26,
        size=FONT_SIZE,
    )
    for y, kind in ((242, "request"), (266, "event")):
        look = looks.MESSAGE_LOOKS[kind]
        yield Line(f"key/{y}", 18, y, 52, y, stroke="ink", width=2, dashed=look.dashed, arrow=True)
        yield muted_text(f"key/{y}/what", 62, y, look.words, size=FONT_SIZE)

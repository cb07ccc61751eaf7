"""The architecture of Kubernetes in large pictures for a lecture hall: few parts, and the path of a
Deployment through them.

Left out: kube-proxy's rules and the container runtime, which the detailed film shows.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.views.architecture_script import Chapter
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import Place, lecture, part, picture, shorten_to_bold_part
from k8sedu.stage.scenes.shapes import Group, Label, Line, Rect, Shape

STEP_US = 1_000_000
PARTS: dict[str, tuple[Place, float, Words]] = {
    "etcd": ((330, 60), 200, Words("etcd", "etcd")),
    "scheduler": ((640, 60), 240, Words("scheduler", "调度器")),
    "manager": ((1000, 60), 300, Words("controllers", "控制器")),
    "kubectl": ((100, 240), 160, Words("kubectl", "kubectl")),
    "api": ((700, 240), 900, Words("API server", "API server")),
    "kubelet/n1": ((470, 420), 240, Words("kubelet", "kubelet")),
    "kubelet/n2": ((930, 420), 240, Words("kubelet", "kubelet")),
}
"""Part → its place, width and name."""
OPENING = Words("**Every part talks to the API server.**", "**所有组件都只和 API 服务器打交道。**")
PODS = {"pending": "tint:grey", "bound": "tint:orange", "running": "good"}
"""State of the Pods → the color of their boxes."""


def architecture_lecture(chapters: Sequence[Chapter], title: str | Words) -> Document:
    """Return the chapters of the architecture for a slide."""
    frames = []
    for number, chapter in enumerate(chapters):
        caption = shorten_to_bold_part(chapter.said) if number else OPENING
        scene = picture(tuple(_draw_chapter(chapter)), caption)
        frames.append(Frame(number * STEP_US, chapter.kind, chapter.actor, scene))
    return lecture(title, frames)


def _draw_chapter(chapter: Chapter) -> Iterator[Shape]:
    hops = [tuple(hop.split(">")) for hop in chapter.hops]
    # The last chapter shows the whole path, so it highlights nothing.
    highlighted = {end for hop in hops for end in hop} if len(hops) < len(PARTS) else set()
    for start, end in dict.fromkeys(tuple(sorted(hop)) for hop in hops):
        if start in PARTS and end in PARTS:
            yield _draw_connection(start, end, is_highlighted=bool(highlighted))
    for name, (center, w, text) in PARTS.items():
        yield part(name, center, text, w=w, is_lit=name in highlighted)
    if chapter.pods:
        for number, node in enumerate(("n1", "n2"), start=1):
            yield _draw_pod(number, PARTS[f"kubelet/{node}"][0], chapter.pods)


def _draw_connection(start: str, end: str, *, is_highlighted: bool) -> Line:
    """Draw a connection. The connections of the API server are vertical, except for the one to
    kubectl.
    """
    x1, y1 = PARTS[start][0]
    x2, y2 = PARTS[end][0]
    if "api" in (start, end) and "kubectl" not in (start, end):
        x1 = x2 = x2 if start == "api" else x1
    role, width = ("orange", 8) if is_highlighted else ("muted", 3)
    return Line(f"way/{start}/{end}", x1, y1, x2, y2, stroke=role, width=width)


def _draw_pod(number: int, kubelet: Place, state: str) -> Group:
    """Draw a Pod: above its node's kubelet once it has a node, otherwise beside the API server."""
    x, y = (kubelet[0], 515.0) if state != "pending" else (150.0, 330 + 70.0 * number)
    role = PODS[state]
    name = f"pod/{number}"
    is_running = state == "running"
    stroke = role.removeprefix("tint:")
    box = Rect(
        f"{name}/box",
        -75,
        -27,
        150,
        54,
        r=8,
        fill=role,
        stroke=stroke,
        width=3,
        dashed=not is_running,
    )
    ink = "on:good" if is_running else "ink"
    label = Label(f"{name}/text", 0, 0, f"web-{number}", size=28, weight=600, fill=ink)
    return Group(name, x, y, (box, label), layer=2)

"""A packet's walk through the chains, as a lab shows it after a click on a rule."""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from k8sedu.kube.proxy.node import ProxyNode
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.packet.film import LEGEND
from k8sedu.kube.proxy.views.packet.scene import build_walk_context, walk_scene
from k8sedu.kube.proxy.views.packet.words import caption
from k8sedu.kube.proxy.views.walk_pages import Moment, moments
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Action, Button, Document, Frame
from k8sedu.stage.layout.signs import pill
from k8sedu.stage.scenes.panels import left_out
from k8sedu.stage.scenes.shapes import Group, Shape

BACK = Button("back", Words("Back to the Service", "回到 Service"))


def draw_walk(
    walk: Walk,
    node: ProxyNode,
    pod_names: Mapping[str, str],
    dead: frozenset[str],
    *,
    start_us: int,
) -> Document:
    """Return the film of a walk, whose steps follow `start_us` closely. `pod_names` are by address,
    and `dead` has the endpoints without a Pod.
    """
    drawing = build_walk_context(walk, node, pod_names)._replace(dead=dead)
    text = Words("← Service", "← Service")
    back_button = pill("back", (75, 366), text, role="blue", label=BACK.label, menu=BACK.id)
    frames = []
    for number, moment in enumerate(_iter_moments(walk, node, is_lost=walk.endpoint in dead)):
        is_lost = drawing.is_lost and moment.kind == "end"
        step_caption = _describe_loss(walk) if is_lost else caption(moment, walk, node)
        scene = walk_scene(moment, drawing, caption=step_caption)
        scene = replace(
            scene,
            shapes=(*map(_make_id_distinct, scene.shapes), back_button),
            panels=(left_out("back"), *scene.panels),
        )
        frames.append(Frame(start_us + number, moment.kind, "", scene))
    return Document(
        title=say(
            "One packet in the chains of {n}",
            "一个数据包走过 {n} 的各条链",
            n=node.settings.node_name,
        ),
        frames=tuple(frames),
        legend=LEGEND,
        menus={BACK.id: (Action(BACK.id, ""),)},
        controls=(BACK,),
        pace="step",
        spotlight=False,
        start=0,
        plays=True,
    )


def _make_id_distinct(shape: Shape) -> Shape:
    """Give a shape an id that the picture of the Service does not use. The player would otherwise
    turn one picture's client into the other's.
    """
    if isinstance(shape, Group):
        shape = replace(shape, shapes=tuple(map(_make_id_distinct, shape.shapes)))
    return replace(shape, id=f"{shape.id}/walk")


def _iter_moments(walk: Walk, node: ProxyNode, *, is_lost: bool) -> Iterator[Moment]:
    """Yield the steps of a walk. If the Pod is dead, they end when the packet arrives."""
    for moment in moments(walk, node):
        if is_lost and moment.kind == "arrive":
            yield moment._replace(kind="end")
            return
        yield moment


def _describe_loss(walk: Walk) -> Words:
    return Words(
        f"**Lost:** the rules still contain {walk.endpoint}, but no Pod is there.",
        f"**丢失：** 规则里还有 {walk.endpoint}，但那里已没有 Pod。",
    )

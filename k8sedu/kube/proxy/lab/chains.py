"""The lab's detail view: one packet on its way through the chains, to the rule that was clicked.

The packet is sent in a copy of the lab's state, so looking at it changes no count.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.kube.proxy.lab.lab_state import LabError, LabState
from k8sedu.kube.proxy.node import route
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.packet.film import LEGEND
from k8sedu.kube.proxy.views.packet.scene import build_walk_context, walk_scene
from k8sedu.kube.proxy.views.packet.words import caption
from k8sedu.kube.proxy.views.walk_pages import Moment, moments
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Button, Control, Document, Frame
from k8sedu.stage.layout.signs import pill
from k8sedu.stage.scenes.panels import left_out
from k8sedu.stage.scenes.shapes import Group, Shape

BACK = Button("back", Words("Back to the Service", "回到 Service"))
TRIES = 190
"""Maximum number of connections to open until one of them happens to take the clicked rule."""


def walk_to(state: LabState, endpoint: str) -> Walk:
    """Return the path of a connection that the node sends to an endpoint.

    Raises:
        LabError: no rule leads to the endpoint.
    """
    rules = state.routing().rules
    if endpoint not in rules.endpoints:
        raise LabError(
            Words(
                f"no rule leads to {endpoint} now; go to the last step and click a rule there",
                f"现在没有规则通向 {endpoint}；请转到最后一步，再点击其中的规则",
            ).in_()
        )
    scratch = state.clone()
    packet = scratch.packet(is_outside=endpoint not in rules.inside)
    for attempt in range(TRIES):
        packet = packet._replace(source_port=60_000 + attempt)
        walk = route(
            packet,
            scratch.node,
            scratch.mode,
            rng=scratch.rng,
            now_ms=scratch.now_ms,
            with_misses=True,
        )
        # In userspace mode, kube-proxy gives up on a dead Pod and tries the next one.
        tried_rules = (step.rule for step in walk.steps if step.table == "kube-proxy")
        if walk.endpoint == endpoint or any(endpoint in rule for rule in tried_rules):
            break
        if scratch.affinity_seconds:
            # This client would stay with its Pod, so try another client in the same subnet.
            subnet = packet.source.rpartition(".")[0]
            packet = packet._replace(source=f"{subnet}.{254 - attempt}")
    return walk


def chains_film(
    state: LabState,
    endpoint: str,
    controls: Sequence[Control],
    *,
    start_us: int,
    language: str | None,
) -> Document:
    """Return the walk to an endpoint. Its steps follow `start_us` closely, so that an action during
    the walk belongs to the chapter that the reader came from.
    """
    walk = walk_to(state, endpoint)
    pod_names = {pod.status.pod_ip: pod.name for pod in state.pods.values()}
    drawing = build_walk_context(walk, state.node, pod_names)._replace(dead=state.dead)
    text = Words("← Service", "← Service")
    back_button = pill("back", (75, 366), text, role="blue", label=BACK.label, menu=BACK.id)
    frames = []
    for number, moment in enumerate(_iter_moments(state, walk)):
        is_lost = drawing.is_lost and moment.kind == "end"
        step_caption = _describe_loss(walk) if is_lost else caption(moment, walk, state.node)
        scene = walk_scene(moment, drawing, caption=step_caption)
        scene = replace(
            scene,
            shapes=(*map(_make_id_distinct, scene.shapes), back_button),
            panels=(left_out("back"), *scene.panels),
        )
        frames.append(Frame(start_us + number, moment.kind, "", scene))
    return Document(
        title=Words("One packet in the chains of node-1", "一个数据包走过 node-1 的各条链"),
        frames=tuple(frames),
        legend=LEGEND,
        menus={BACK.id: (Action(BACK.id, ""),)},
        controls=(BACK, *controls),
        pace="step",
        spotlight=False,
        start=0,
        plays=True,
        language=language,
    )


def _make_id_distinct(shape: Shape) -> Shape:
    """Give a shape an id that the picture of the Service does not use. The player would otherwise
    turn one picture's client into the other's.
    """
    if isinstance(shape, Group):
        shape = replace(shape, shapes=tuple(map(_make_id_distinct, shape.shapes)))
    return replace(shape, id=f"{shape.id}/walk")


def _iter_moments(state: LabState, walk: Walk) -> Iterator[Moment]:
    """Yield the steps of a walk. If the Pod is dead, they end when the packet arrives."""
    is_lost = walk.endpoint in state.dead
    for moment in moments(walk, state.node):
        if is_lost and moment.kind == "arrive":
            yield moment._replace(kind="end")
            return
        yield moment


def _describe_loss(walk: Walk) -> Words:
    return Words(
        f"**Lost:** the rules still contain {walk.endpoint}, but no Pod is there.",
        f"**丢失：** 规则里还有 {walk.endpoint}，但那里已没有 Pod。",
    )

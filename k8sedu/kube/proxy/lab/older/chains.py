"""The lab's detail view: one packet on its way through the chains, to the rule that was clicked.

The packet is sent in a copy of the lab's state, so looking at it changes no count.
"""

from collections.abc import Sequence
from dataclasses import replace

from k8sedu.kube.proxy.lab.older.lab_state import LabError, LabState
from k8sedu.kube.proxy.node import route
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.packet.in_lab import BACK, draw_walk
from k8sedu.language import Words
from k8sedu.stage.animation.document import Control, Document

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
    film = draw_walk(walk, state.node, pod_names, state.dead, start_us=start_us)
    return replace(film, controls=(BACK, *controls), language=language)

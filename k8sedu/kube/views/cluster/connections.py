"""The component that acts in a step, and its connection to the API server in a picture."""

from __future__ import annotations

from k8sedu.kube.views.cluster.custom_controllers import box_of
from k8sedu.kube.views.cluster.layout import PARTS, Layout
from k8sedu.stage.scenes.box import Box
from k8sedu.trace import Step

INWARD = ("synced", "call", "read", "notified")
"""The kinds of steps in which a component only receives data from the API server."""


def part_of(step: Step) -> str:
    """Return the component in the picture that acts in a step.

    >>> from k8sedu.trace import Frozen
    >>> [
    ...     part_of(Step(0, 0, "update", actor, Frozen(), None))
    ...     for actor in ("replicaset-controller", "kube-proxy/node-1")
    ... ]
    ['manager', 'proxy/node-1']
    """
    component, _, node = step.actor.partition("/")
    if step.kind in {"fault", "failed"}:
        return ""
    if step.frame is not None and (box := box_of(component, step.frame)):
        return box
    if component.endswith("-controller"):
        return "manager"
    name = {"kube-scheduler": "scheduler", "kube-proxy": "proxy", "client": "proxy"}.get(
        component, component
    )
    if node:
        return f"{name}/{node}"
    return "etcd" if component.startswith("etcd") else name


def place_of(layout: Layout, part: str) -> Box | None:
    """Return the box of a component, if it is shown."""
    name, _, node = part.partition("/")
    if not node:
        return layout.parts.get(name)
    if node not in layout.nodes:
        return None
    node_index = layout.nodes.index(node)
    return layout.kubelet(node_index) if name == "kubelet" else layout.proxy(node_index)


def ends_of(box: Box) -> tuple[float, float]:
    """Return the ends of the vertical line between a component and the API server."""
    api = PARTS["api"]
    return (box.y + box.h, api.y) if box.y < api.y else (box.y, api.y + api.h)

"""The strip with the control plane. Its components talk only to the API server.

A component is named as in the id of its box: "scheduler", "manager", "kubelet/node-1", or "own" for
a custom controller.

Source: Kubernetes documentation, "Kubernetes Components".
"""

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.controllers.registry import CONTROLLERS, controller_display_name
from k8sedu.kube.views.architecture import DETAILS
from k8sedu.kube.views.cluster.custom_controllers import (
    BOXES,
    box_of,
    group_controllers_by_box,
    list_custom_controllers,
)
from k8sedu.kube.views.cluster.picture.arrangement import GAP, STRIP
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen

API_SERVER = "kube-apiserver"
API_TOP = STRIP + 8
MEMBER_PITCH = 17.0
KUBECTL_WIDTH = 64.0
MANAGER_NAMES = (Words("controller manager", "控制器管理器"), Words("controllers", "控制器"))


class Component(NamedTuple):
    """A box above the API server."""

    part: str
    names: tuple[Words, ...]
    """Its label, and shorter ones."""
    works: bool
    share: float
    """Its width, relative to the others."""


def find_part(actor: str, frame: Frozen) -> str:
    """Return the component to which an actor belongs.

    >>> [find_part(actor, Frozen()) for actor in ("replicaset-controller", "kube-proxy/node-1")]
    ['manager', 'proxy/node-1']
    """
    component, _, node = actor.partition("/")
    if box := box_of(component, frame):
        return box
    if component in CONTROLLERS or component.endswith("-controller"):
        return "manager"
    name = component.removeprefix("kube-")
    if node:
        return f"{name}/{node}"
    return "etcd" if component.startswith("etcd") else name


def list_components(frame: Frozen, acting_controller: str = "") -> list[Component]:
    """Return etcd, the scheduler, the controller manager and the custom controllers."""
    states = frame.components
    manager_names: tuple[Words, ...] = MANAGER_NAMES
    if acting_controller:
        name = controller_display_name(acting_controller)
        job = Words(name.en.removesuffix(" controller"), name.zh.removesuffix("控制器").strip())
        manager_names = (say("{a}: {b}", "{a}：{b}", a=MANAGER_NAMES[0], b=job), *MANAGER_NAMES)
    has_leader = bool(frame.etcd.leader) or not frame.etcd.members
    components = [Component("etcd", (Words("etcd", "etcd"),), has_leader, 1.0)]
    for part, process, names, share in (
        ("scheduler", "kube-scheduler", (Words("scheduler", "调度器"),), 0.8),
        ("manager", "kube-controller-manager", manager_names, 1.5),
    ):
        if process in states:
            components.append(Component(part, names, states[process].works, share))
    for part, own in group_controllers_by_box(list_custom_controllers(frame)).items():
        labels = (as_bilingual(own[0]), as_bilingual(own[0].replace("-controller", "")))
        components.append(Component(part, labels, all(states[name].works for name in own), 1.1))
    return components


def draw_control_plane(frame: Frozen, width: float, actor: str, client: str) -> Iterator[Shape]:
    """Draw the strip. `actor` acts now, and `client` is the user's program."""
    acting = find_part(actor, frame)
    components = list_components(frame, actor if acting == "manager" else "")
    left = KUBECTL_WIDTH + 3 * GAP
    # On a phone, the upper boxes need the whole width.
    x = left if width > 500 else 0.0
    unit = (width - x + GAP) / sum(component.share for component in components)
    for part, names, works, share in components:
        box = Box(round(x, 1), 1, round(unit * share - GAP, 1), STRIP)
        x += unit * share
        members = frame.etcd.members if part == "etcd" else Frozen()
        indent = min(len(members) * MEMBER_PITCH, box.w - 36)
        label = next((name for name in names if widest(name) <= box.w - 6), names[-1])
        yield draw_component(part, label, box, works=works, is_acting=part == acting, indent=indent)
        yield from _draw_members("etcd", members, frame.etcd.leader, box, indent)
        line_x = max(box.middle, left + 8)
        yield _draw_connection(part, Box(line_x, STRIP + 1, 0, API_TOP - STRIP - 1), acting)
    kubectl_box = Box(0, API_TOP, KUBECTL_WIDTH, STRIP)
    yield draw_component(
        "kubectl", as_bilingual(client), kubectl_box, works=True, is_acting=acting == "kubectl"
    )
    yield _draw_connection(
        "kubectl", Box(KUBECTL_WIDTH, kubectl_box.level, left - KUBECTL_WIDTH, 0), acting
    )
    yield from _draw_api_servers(frame, Box(left, API_TOP, width - left, STRIP))


def _draw_connection(part: str, way: Box, acting: str) -> Shape:
    is_acting = part == acting
    return Line(
        f"plane/{part}",
        way.x,
        way.y,
        way.x + way.w,
        way.y + way.h,
        stroke="orange" if is_acting else "muted",
        width=3 if is_acting else 1.5,
    )


def list_api_servers(frame: Frozen) -> Frozen:
    """Return whether each API server works."""
    states = frame.components.items()
    return Frozen({name: state.works for name, state in states if name.startswith(API_SERVER)})


def _draw_api_servers(frame: Frozen, box: Box) -> Iterator[Shape]:
    servers = list_api_servers(frame)
    indent = len(servers) * MEMBER_PITCH if len(servers) > 1 else 0
    label = Words("API server", "API 服务器")
    works = any(servers.values()) or not servers
    yield draw_component("api", label, box, works=works, is_acting=False, indent=indent)
    if indent:
        yield from _draw_members("server", servers, "", box, indent)


def _draw_members(
    prefix: str, members: Frozen, leader: str, box: Box, room: float
) -> Iterator[Shape]:
    """Draw the replicas of a component as dots at the right end of its box."""
    for position, (name, works) in enumerate(members.items()):
        pitch = room / len(members)
        x = round(box.x + box.w - 2 - room + (position + 0.5) * pitch, 1)
        radius = min(7.0, pitch / 2)
        fill = "ink" if name == leader else "paper"
        stroke = "muted" if works else "vermillion"
        yield Circle(
            f"{prefix}/{name}", x, box.level, radius, fill=fill, stroke=stroke, layer=3, label=name
        )
        if name == leader or not works:
            icon, ink = ("crown", "paper") if works else ("cross", "vermillion")
            yield Icon(
                f"{prefix}/{name}/sign", x, box.level, icon, size=radius + 2, fill=ink, layer=4
            )


@lru_cache(maxsize=512)
def draw_component(
    part: str, label: Words, box: Box, *, works: bool, is_acting: bool, indent: float = 0
) -> Shape:
    """Draw a component: orange while it acts, and dashed with a cross while it is stopped."""
    shape_id = f"part/{part}"
    working_color = "orange" if is_acting else "muted"
    color = working_color if works else "vermillion"
    shapes: list[Shape] = [
        Rect(
            f"{shape_id}/box",
            0,
            0,
            box.w,
            box.h,
            r=5,
            fill="paper" if color == "muted" else f"wash:{color}",
            stroke=color,
            width=2.5 if color == "orange" else 1,
            dashed=not works,
        ),
        Label(f"{shape_id}/name", (box.w - indent) / 2, box.h / 2, fit(label, box.w - indent - 3)),
    ]
    if not works:
        shapes.append(Circle(f"{shape_id}/broken", 3, 4, 5, fill="paper", stroke=color, width=1))
        shapes.append(Icon(f"{shape_id}/broken/cross", 3, 4, "cross", size=7, fill=color))
    details = DETAILS.get("own" if part in BOXES else part.partition("/")[0], ())
    return Group(shape_id, box.x, box.y, tuple(shapes), layer=2, label=label, details=details)

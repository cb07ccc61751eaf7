"""The menus of the laboratory, and the command for each click. You can also type everything that
you can click.

A shape's ID says what it shows: "pod/default/web-1", "node/node-1", "owner/Deployment/default/web"
(a workload), "scaler/…" (an autoscaler), or "part/scheduler" (a component).
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from itertools import compress, product
from typing import NamedTuple

from k8sedu.kube.sim import ClusterError
from k8sedu.kube.sim.faults import FAULTS
from k8sedu.kube.views.cluster.custom_controllers import (
    group_controllers_by_box,
    list_custom_controllers,
)
from k8sedu.kube.views.cluster.names import find_in_frame, label_object
from k8sedu.kube.views.cluster.picture.owners import read_owner
from k8sedu.language import Words
from k8sedu.loading.suggestions import expected
from k8sedu.stage.animation.document import Action
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.widgets import script_listing
from k8sedu.trace import Frozen, Trace

OPEN = "open"
SHOP = "shop"
VIEWS = {
    "cluster": Words("← whole cluster", "← 整个集群"),
    "routing": Words("← routing", "← 路由"),
    "scheduling": Words("← scheduling", "← 调度"),
    "scaling": Words("← load", "← 负载"),
    "memory": Words("← memory", "← 内存"),
    SHOP: Words("← shop", "← 网店"),
}
"""The pictures of a lab → the button that leads back to each. An action of this name opens it."""
OUTAGES = {"lose-power": "stop", "lose-network": "cut off", "lose-space": "fill disk"}
"""Actions after which the lab runs until the node's status changes → their faults. An action
with the name of the fault itself runs only as long as a typed line.
"""
DISK_FAULTS = ("fill disk", "free disk")
NODE_STATES = ("cut", "short", "cordoned")
"""A running node can be cut off, short of disk space, and cordoned. The name of its menu lists the
states that apply, as in "node-cut-cordoned".
"""
_WHY = script_listing.WHY
_CORDON = Action("cordon", Words("cordon it", "标记为不可调度（cordon）"))
_UNCORDON = Action("uncordon", Words("uncordon it", "恢复可调度（uncordon）"))
_SCALE = (
    Action("more", Words("one more Pod", "多一个 Pod")),
    Action("less", Words("one fewer Pod", "少一个 Pod")),
)
_UNDO_ROLLOUT = Action("undo", Words("undo the last rollout", "回滚上次上线（undo）"))
OWNER_MENUS = {
    "Deployment": "owner",
    "StatefulSet": "owner",
    "ReplicaSet": "replicas",
    "ReplicationController": "replicas",
    "DaemonSet": "daemons",
}
_DRAIN = Action("drain", Words("drain it", "腾空（drain）"))


class Picture(NamedTuple):
    """One of the `VIEWS`, and the object that it shows."""

    view: str = "cluster"
    only: str | None = None


def choose_picture(view: object, only: object) -> Picture:
    """Return the picture that a user has asked for, or raise a ClusterError."""
    if not isinstance(view, str) or view not in VIEWS:
        raise ClusterError(f"got the view {view!r}{expected(str(view), VIEWS)}")
    if only is not None and (view in ("cluster", SHOP) or not isinstance(only, str)):
        raise ClusterError(f"got only={only!r}, expected one name, with a view such as 'routing'")
    return Picture(view, only)


def _list_fault_actions(*menus: str) -> tuple[Action, ...]:
    """Return the faults that these menus offer. While a fault is active, a menu offers only the
    recovery from it.

    >>> [action.name for action in _list_fault_actions("node-off")]
    ['start']
    """
    kinds = [(kind, menu) for menu in menus for kind in FAULTS if menu in kind.menus]
    names = {kind.name for kind, _ in kinds}
    return tuple(
        Action(kind.name, kind.menus[menu])
        for kind, menu in kinds
        if kind.undo is None or kind.undo.name not in names
    )


def _build_node_menus() -> Iterator[tuple[str, tuple[Action, ...]]]:
    """Yield the menu of a running node for each combination of its states. The reverse of every
    action that is in effect comes first.
    """
    outage_of = {verb: action for action, verb in OUTAGES.items()}
    for flags in product((False, True), repeat=len(NODE_STATES)):
        states = tuple(compress(NODE_STATES, flags))
        faults = _list_fault_actions(*(f"node-{state}" for state in states), "node")
        fault_actions = [
            fault._replace(name=outage_of.get(fault.name, fault.name)) for fault in faults
        ]
        actions = (
            (_UNCORDON, *fault_actions, _DRAIN)
            if "cordoned" in states
            else (*fault_actions, _CORDON, _DRAIN)
        )
        yield "-".join(("node", *states)), (*actions, _WHY)


MENUS: Mapping[str, tuple[Action, ...]] = {
    "pod": (
        Action("delete", Words("delete it", "删除它")),
        Action("scheduling", Words("show its scheduling", "查看它的调度")),
        _WHY,
    ),
    "service": (Action("routing", Words("show its routing", "查看它的路由")), _WHY),
    **dict(_build_node_menus()),
    **{menu: (*_list_fault_actions(menu), _WHY) for menu in ("node-off", "part", "part-stopped")},
    "owner": (*_SCALE, _UNDO_ROLLOUT, _WHY),
    "replicas": (*_SCALE, _WHY),
    "daemons": (_UNDO_ROLLOUT, _WHY),
    "object": (_WHY,),
}
"""Name of a shape's menu → its actions."""

PARTS = {
    "part/scheduler": "kube-scheduler",
    "part/manager": "kube-controller-manager",
    "part/api": "kube-apiserver",
    "part/kubelet/": "kubelet/",
    "part/proxy/": "kube-proxy/",
    "server/": "",
    "etcd/": "",
    "node/": "",
}
"""Prefix of a shape's ID → prefix of the component's real name."""
type Menu = tuple[str, str | Words | None]
"""The name of a menu, and the label of its shape."""


class _CachedShape(NamedTuple):
    key: tuple[Shape, Menu | None]
    with_menu: Shape


class Menus:
    """Adds menus to the scenes of one film. A shape that does not change remains the same object,
    which makes the film fast to encode.
    """

    def __init__(self) -> None:
        """Start without any shapes."""
        self._cache: dict[str, _CachedShape] = {}

    def add_to(self, scene: Scene, trace: Trace, step: int) -> Scene:
        """Return the scene of a step with menus for Pods, nodes, components and owners of Pods."""
        frame = trace[step].expect_frame()
        # A frame shows a filled disk only after the kubelet's next check.
        filled = filled_disks(trace, step)
        shapes = (self._attach_menu(s, _choose_menu(s, frame, filled)) for s in scene.shapes)
        return replace(scene, shapes=tuple(shapes))

    def _attach_menu(self, shape: Shape, menu: Menu | None) -> Shape:
        key = (shape, menu)
        cached = self._cache.get(shape.id)
        if cached is not None and cached.key == key:
            return cached.with_menu
        if menu is not None:
            name, label = menu
            shape = replace(shape, menu=name, label=label)
        self._cache[shape.id] = _CachedShape(key, shape)
        return shape


def drop_why(menus: Mapping[str, tuple[Action, ...]]) -> dict[str, tuple[Action, ...]]:
    """Return menus without their item "Why?"."""
    return {name: tuple(item for item in items if item != _WHY) for name, items in menus.items()}


def filled_disks(trace: Trace, step: int) -> set[str]:
    """Return the nodes whose disk was filled and not freed again, up to a step."""
    changes = sorted(
        (index, line.arguments.target, line.kind == "fill disk" and index in line.steps)
        for line in trace.script
        if line.kind in DISK_FAULTS
        for index in (*line.steps, *line.end_steps)
    )
    is_full = {node: fills for index, node, fills in changes if index <= step}
    return {node for node in is_full if is_full[node]}


def _choose_menu(shape: Shape, frame: Frozen, filled: Collection[str]) -> Menu | None:
    """Return the menu of a shape. Details of an object's drawing, whose IDs have a further suffix
    such as "/count", get none.
    """
    kind, _, name = shape.id.partition("/")
    if kind == "pod" and name in frame.pods:
        return "pod", shape.label
    if kind == "service" and name in frame.services:
        return "service", f"Service {label_object(name)}"
    if kind == "node" and name in frame.nodes:
        return _choose_node_menu(frame.nodes[name], is_filled=name in filled), name
    if kind in {"owner", "scaler"} and read_owner(frame, name) is not None:
        return OWNER_MENUS.get(name.partition("/")[0], "object"), shape.label
    is_running = _is_component_running(shape.id, frame)
    if is_running is None:
        return None
    menu_name = "part" if is_running else "part-stopped"
    return menu_name, shape.label or name


def _choose_node_menu(node: Frozen, *, is_filled: bool) -> str:
    if not node.has_power:
        return "node-off"
    states = (not node.is_reachable, is_filled, node.unschedulable)
    return "-".join(("node", *compress(NODE_STATES, states)))


def _is_component_running(shape: str, frame: Frozen) -> bool | None:
    """Return whether the component that a shape shows is running, or None if the shape does not
    show a component that can be stopped.
    """
    prefix, _, name = shape.partition("/")
    if prefix == "etcd":
        return bool(frame.etcd.members[name]) if name in frame.etcd.members else None
    kind, _, node = name.partition("/")
    if prefix == "part" and kind in {"kubelet", "proxy"} and node in frame.nodes:
        return bool(frame.nodes[node][kind]) if frame.nodes[node].has_power else None
    component = frame.components.get(_find_component_name(shape, frame))
    return None if component is None else bool(component.works)


def command_for_click(action: str, shape: str, frame: Frozen) -> str:
    """Return the command for a click on a shape.

    >>> (
    ...     command_for_click("drain", "node/node-1", Frozen()),
    ...     command_for_click("stop", "part/proxy/node-1", Frozen()),
    ... )
    ('drain node-1 --ignore-daemonsets --force', 'stop kube-proxy/node-1')
    >>> command_for_click("delete", "pod/shop/web-x", Frozen())
    'delete pod web-x -n shop'
    """
    if shape.startswith("pod/"):
        return f"delete pod {_format_name_arguments(pod_of(shape))}"
    if shape.startswith("owner/"):
        return _write_owner_command(action, shape.removeprefix("owner/"), frame)
    options = " --ignore-daemonsets --force" if action == "drain" else ""
    return f"{OUTAGES.get(action, action)} {_find_component_name(shape, frame)}{options}"


def _find_component_name(shape: str, frame: Frozen) -> str:
    """Return the real name of the component or node that a shape shows; "" for any other shape."""
    controllers_by_box = group_controllers_by_box(list_custom_controllers(frame))
    if names := controllers_by_box.get(shape.removeprefix("part/")):
        return names[0]
    prefix = next((prefix for prefix in PARTS if shape.startswith(prefix)), None)
    return "" if prefix is None else PARTS[prefix] + shape.removeprefix(prefix)


def name_thing(shape: str, frame: Frozen) -> str:
    """Return the name under which `explain` knows what a shape shows.

    >>> name_thing("owner/Deployment/default/web", Frozen()), name_thing("node/node-1", Frozen())
    ('Deployment/default/web', 'node-1')
    """
    prefix, _, name = shape.partition("/")
    if prefix in {"pod", "service"}:
        return shape.partition("#")[0]
    return name if prefix in {"owner", "scaler"} else _find_component_name(shape, frame)


def pod_of(shape: str) -> str:
    """Return the key of the Pod that a shape shows. If several Pods had the same name, the shape's
    ID tells them apart.

    >>> pod_of("pod/default/db-0#4510")
    'default/db-0'
    """
    return shape.removeprefix("pod/").partition("#")[0]


def _format_name_arguments(key: str) -> str:
    namespace, _, name = key.partition("/")
    return name if namespace == "default" else f"{name} -n {namespace}"


def _write_owner_command(action: str, owner: str, frame: Frozen) -> str:
    """Return the line that scales an owner or undoes its rollout. For a ReplicaSet, the line names
    the Deployment that owns it, because the Deployment would revert a change to the ReplicaSet.
    """
    kind, _, key = owner.partition("/")
    while parent := find_in_frame(frame, kind, key).get("owner"):
        kind, _, key = parent.partition("/")
    target = f"{kind.lower()}/{_format_name_arguments(key)}"
    if action == "undo":
        return f"rollout undo {target}"
    replicas = (read_owner(frame, f"{kind}/{key}") or Frozen()).get("replicas", 1) + (
        1 if action == "more" else -1
    )
    return f"scale {target} --replicas={max(0, replicas)}"

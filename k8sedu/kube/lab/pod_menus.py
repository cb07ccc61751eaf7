"""The menus of the Pod lab, and the script line for each click."""

from collections.abc import Collection
from dataclasses import replace
from itertools import combinations

from k8sedu.kube.kubelet.faults import NODE_NAME
from k8sedu.kube.kubelet.sim.pictures import RUNNING_STATES
from k8sedu.kube.lab.pod_probes import PROBES
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.widgets.script_listing import WHY
from k8sedu.trace import Frozen, Trace

POD_MENU = (
    Action("delete", Words("delete the Pod", "删除 Pod")),
    Action("send 50", Words("send it 50 requests/s", "每秒发 50 个请求")),
    Action("send 200", Words("send it 200 requests/s", "每秒发 200 个请求")),
    Action("send 0", Words("stop sending requests", "停止发送请求")),
)
CABLE_MENUS: dict[str, tuple[Action, ...]] = {
    "kubelet": (Action("disconnect", Words("disconnect the node", "断开节点的网络")),),
    "kubelet/out": (Action("reconnect", Words("reconnect the node", "恢复节点的网络")),),
}
"""Name of the kubelet's menu, which depends on whether the node is connected → its actions."""
CONTAINER_MENU = (
    Action("kill", Words("kill the process", "杀死进程")),
    Action("fill", Words("fill its memory", "填满内存")),
)
MEND = Action("mend", Words("fix it", "修复它"))
CREATE = Action("create", Words("create the Pod again", "重新创建 Pod"))
KILL_PAUSE = Action("pause", Words("kill the pause container", "杀死 pause 容器"))
BREAK = {
    kind: Action(f"break {kind}", Words(f"break its {name.en}", f"让{name.zh}失败"))
    for kind, name in PROBES.items()
}


def _name_container_menu(probes: Collection[str]) -> str:
    return "-".join(("container", *(kind for kind in PROBES if kind in probes)))


_PROBE_SETS = [kinds for size in range(len(PROBES) + 1) for kinds in combinations(PROBES, size)]
_ACTIONS = {
    **CABLE_MENUS,
    "pod": POD_MENU,
    "pod-ending": (),
    "pod-gone": (CREATE,),
    "network": (KILL_PAUSE,),
    "container-stopped": (MEND,),
    **{
        _name_container_menu(kinds): (*CONTAINER_MENU, *(BREAK[kind] for kind in kinds), MEND)
        for kinds in _PROBE_SETS
    },
}
MENUS = {name: (*actions, WHY) for name, actions in _ACTIONS.items()}
"""Name of a shape's menu → its actions."""


def add_menus(scene: Scene, trace: Trace, step: int) -> Scene:
    """Return the scene of a step with menus for the kubelet, the Pods and their containers."""
    frame = trace[step].expect_frame()

    def attach_menu(shape: Shape) -> Shape:
        menu = _choose_menu(shape.id, frame)
        return replace(shape, menu=menu) if menu else shape

    return replace(scene, shapes=tuple(map(attach_menu, scene.shapes)))


def _choose_menu(shape: str, frame: Frozen) -> str:
    """Return the name of a shape's menu, or an empty string if it has none."""
    match shape.split("/"):
        case ["kubelet"]:
            return "kubelet/out" if frame.node.is_cut else "kubelet"
        case ["pod", pod] if pod in frame.pods:
            return "pod-ending" if frame.pods[pod].is_ending else "pod"
        case ["pod", _]:
            return "pod-gone"
        case ["network", pod] if pod in frame.pods:
            return "network"
        case ["container", pod, name] if pod in frame.pods:
            container = frame.pods[pod].containers.get(name)
            if container is None:
                return ""
            is_running = container.state in RUNNING_STATES
            return _name_container_menu(container.probes) if is_running else "container-stopped"
    return ""


def name_thing(shape: str) -> str:
    """Return the name that a script and `explain` use for a shape.

    >>> name_thing("container/web/app"), name_thing("network/web"), name_thing("kubelet")
    ('web/app', 'web/pause', 'node-1')
    """
    kind, _, name = shape.partition("/")
    return {"kubelet": NODE_NAME, "network": f"{name}/pause"}.get(kind, name)


def write_command(action: str, shape: str) -> str:
    """Return the line for a click. It uses the name in a shape's id, whatever its kind.

    >>> write_command("break readiness", "container/web/app"), write_command("pause", "network/web")
    ('break web/app readiness', 'kill web/pause')
    """
    kind, _, name = shape.partition("/")
    if kind == "kubelet":
        return action
    if action == KILL_PAUSE.name:
        return f"kill {name}/pause"
    verb, _, argument = action.partition(" ")
    return f"{verb} {name} {argument}".strip()


def suggest_commands(trace: Trace) -> tuple[str, ...]:
    """Return lines that the command prompt suggests."""
    commands = ["get pods"]
    for pod, state in trace[0].expect_frame().pods.items():
        for name, container in state.containers.items():
            commands += [f"kill {pod}/{name}", f"fill {pod}/{name}", f"exec {pod}/{name} ls /"]
            commands += [f"break {pod}/{name} {probe}" for probe in container.probes]
        commands += [f"kill {pod}/pause", f"delete {pod}", f"create {pod}", f"send {pod} 200"]
        commands += [f"describe pod {pod}", f"logs {pod}"]
    return (*commands, "disconnect", "reconnect")

"""The captions of faults and recoveries, which say what is lost at once, and what has not been
detected yet. A clause about other components is there only if the frame shows that it is true.
"""

from collections.abc import Callable, Mapping

from k8sedu.kube.sim.invariants import INVARIANTS
from k8sedu.kube.views.cluster.custom_controllers import list_custom_controllers
from k8sedu.kube.views.cluster.names import find_in_frame, frame_before
from k8sedu.kube.views.script_steps import (
    name_target,
    read_script_step,
)
from k8sedu.language import Words, inflect, say, sentences
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.trace import Frozen, Step, Trace

STOP_EFFECTS = {
    "kube-scheduler": Words(
        "Without it, new Pods are not scheduled.", "没有它，新的 Pod 得不到调度。"
    ),
    "kube-controller-manager": Words(
        "Running Pods do not need it, but lost ones are not replaced.",
        "运行中的 Pod 不依赖它，但丢失的 Pod 无人补上。",
    ),
    "kubelet": Words(
        "Its containers still run, but are not managed.", "容器还在运行，但无人管理。"
    ),
    "kube-proxy": Words(
        "Without it, the node's rules stay as they are.", "没有它，节点上的规则保持原样。"
    ),
}
"""Component → what happens when this component stops."""
CUSTOM_CONTROLLER_STOP_EFFECT = Words(
    "Without it, its objects are not reconciled.", "没有它，它的对象得不到调谐。"
)
"""What happens when a custom controller stops."""


def fault(trace: Trace, step: Step) -> Words:
    """Return the caption of a fault or recovery: either the fixed text for its kind, or one that
    depends on the state of the cluster.

    >>> stop = Step(0, 0, "fault", "kube-scheduler", Frozen(text="stop kube-scheduler"), None)
    >>> fault(Trace("kube", 0, Frozen(), (stop,)), stop).en
    '**kube-scheduler stops.** Without it, new Pods are not scheduled.'
    """
    injected = read_script_step(trace.script, step)
    if injected.futile_line:
        return describe_outcome(trace.system, injected.futile_line)
    before = frame_before(trace, step)
    after = step.frame or Frozen()
    describe = FAULT_CAPTIONS.get(injected.kind.name)
    is_switch = describe is not None or injected.kind.name == "cut off"
    if is_switch and (injected.is_on_dead_node or _stays_out_of_etcd(step.actor, before, after)):
        forms = "**{label}.** {n} remains unavailable.", "**{label}。** {n} 仍然不可用。"
        return say(*forms, label=injected.label, n=step.actor.rpartition("/")[2])
    if describe is not None:
        return describe(step.actor, before, after)
    return injected.kind.explain(name_target(step.actor), injected.arguments)


def _stays_out_of_etcd(member: str, *frames: Frozen) -> bool:
    """Return whether a member of etcd is down or cut off in all of these frames."""
    return all("etcd" in frame and not frame.etcd.members.get(member, True) for frame in frames)


def _describe_stop(target: str, before: Frozen, after: Frozen) -> Words:
    if target in before.get("nodes", ()):
        return _describe_node_crash(target, before.nodes[target])
    component, _, node = target.partition("/")
    if component in list_custom_controllers(after):
        effect = CUSTOM_CONTROLLER_STOP_EFFECT
    elif component == "kubelet" and not find_in_frame(after, "Node", node).get("runs"):
        effect = Words("Without it, no Pod starts there.", "没有它，那里的 Pod 无法启动。")
    else:
        effect = STOP_EFFECTS.get(component) or _describe_etcd_or_api_loss(target, before, after)
    return say(
        "**{n} stops.** {effect}", "**{n} 停止。** {effect}", n=name_target(target), effect=effect
    )


def _describe_node_crash(name: str, node: Frozen) -> Words:
    parts = []
    if count := len(node.runs):
        loss = f"Its {count} running Pods stop." if count > 1 else "Its only running Pod stops."
        parts.append(Words(loss, f"上面运行的 {count} 个 Pod 停止。"))
    if node.ready == "True":
        parts.append(Words("This has not been detected yet.", "这还没有被发现。"))
    return say("**{n} crashes.** {x}", "**{n} 崩溃。** {x}", n=name, x=sentences(*parts))


RESTART_EFFECTS = {
    "etcd": Words("It can catch up with the leader.", "它可以向领导者（leader）补齐数据。"),
    "kube-apiserver": Words("Objects can be read and written again.", "又可以读写对象了。"),
    "node": Words("Its kubelet can start Pods again.", "它的 kubelet 又能启动 Pod 了。"),
    "kube-proxy": Words("It updates its rules.", "它更新自己的规则。"),
}
"""Kind of component → what is so after its restart, if nothing else is broken."""
NO_MAJORITY = Words(
    "But etcd has no majority, so nothing can be written.", "但 etcd 没有多数成员，什么也写不了。"
)


def _describe_restart(target: str, before: Frozen, after: Frozen) -> Words:
    component, _, node = target.partition("/")
    if component == "kubelet" and find_in_frame(before, "Node", node).get("kubelet"):
        return say(
            "**{n} restarts.** It forgets its back-offs and the results of probes.",
            "**{n} 重启。** 它忘掉退避时间和探针的结果。",
            n=name_target(target),
        )
    if target in _read_members(after):
        effect = _describe_member_return(after)
    elif component.startswith("kube-apiserver"):
        effect = _describe_server_return(before, after)
    elif obstacle := _find_obstacle(node or target, after, needs_kubelet=not node):
        effect = obstacle
    else:
        comparison = Words(
            "It compares the desired state with the actual state.", "它比较期望状态和当前状态。"
        )
        kind = "node" if target in after.get("nodes", ()) else component
        effect = RESTART_EFFECTS.get(kind, comparison)
    return say(
        "**{n} is back.** {effect}",
        "**{n} 回来了。** {effect}",
        n=name_target(target),
        effect=effect,
    )


def _describe_reconnection(target: str, _: Frozen, after: Frozen) -> Words:
    if target in _read_members(after):
        effect = _describe_member_return(after)
    else:
        report = Words("Its kubelet reports its current status.", "它的 kubelet 上报当前状态。")
        effect = _find_obstacle(target, after, needs_kubelet=True) or report
    return say(
        "**{n} is reachable again.** {effect}",
        "**{n} 恢复连接。** {effect}",
        n=target,
        effect=effect,
    )


def _read_members(frame: Frozen) -> Frozen:
    """Return member of etcd → whether it runs and can be reached."""
    members: Frozen = frame.get("etcd", Frozen()).get("members", Frozen())
    return members


def _has_majority(frame: Frozen) -> bool:
    members = _read_members(frame)
    return not members or 2 * sum(members.values()) > len(members)


def _list_api_servers(frame: Frozen) -> list[str]:
    """Return the API servers that are running."""
    components = frame.get("components", Frozen()).items()
    return [name for name, state in components if name.startswith("kube-apiserver") and state.works]


def _find_obstacle(name: str, frame: Frozen, *, needs_kubelet: bool) -> Words | None:
    """Return what still keeps a node or a component from working with the API server."""
    node = find_in_frame(frame, "Node", name)
    if node and not node.is_reachable:
        return Words("But the node is still cut off.", "但节点仍然失联。")
    if node and needs_kubelet and not node.kubelet:
        return Words("But its kubelet is not running.", "但它的 kubelet 没有在运行。")
    if not _has_majority(frame):
        return NO_MAJORITY
    if "components" in frame and not _list_api_servers(frame):
        return Words("But no API server is running.", "但没有 API 服务器在运行。")
    return None


def _describe_member_return(frame: Frozen) -> Words:
    if len(_read_members(frame)) == 1:
        return Words("All its data is still on disk.", "数据都还在磁盘上。")
    return RESTART_EFFECTS["etcd"] if frame.etcd.leader else _count_members(frame)


def _describe_server_return(before: Frozen, after: Frozen) -> Words:
    if not _has_majority(after):
        return NO_MAJORITY
    has_leader = not _read_members(after) or after.etcd.leader
    is_first = not _list_api_servers(before) and _list_api_servers(after)
    return RESTART_EFFECTS["kube-apiserver"] if is_first and has_leader else Words("", "")


def _count_members(frame: Frozen) -> Words:
    members = _read_members(frame)
    working = sum(members.values())
    if not working:
        return Words(
            "No member is available, so nothing can be written.", "没有可用的成员，什么也写不了。"
        )
    forms = (
        "{working} of {size} members {are} available, not a majority: nothing can be written.",
        "{size} 个成员中有 {working} 个可用，不是多数：什么也写不了。",
    )
    if _has_majority(frame):
        forms = (
            "{working} of {size} members {are} available, which is a majority.",
            "{size} 个成员中有 {working} 个可用，构成多数。",
        )
    return say(*forms, working=working, size=len(members), are=inflect(working, "is", "are"))


LEADER_LOST = Words(
    "It was the leader, and nothing can be written without one.",
    "它是领导者（leader），而没有领导者就什么也写不了。",
)


def _describe_etcd_or_api_loss(target: str, before: Frozen, after: Frozen) -> Words:
    """Describe the consequences of losing an etcd member or API server, which depend on how many
    are left.
    """
    if target in _read_members(after):
        was_leader = before.get("etcd", Frozen()).get("leader") == target
        return LEADER_LOST if was_leader and _has_majority(after) else _count_members(after)
    if servers := _list_api_servers(after):
        return say("Clients can still reach {n}.", "客户端还能连上 {n}。", n=servers[0])
    return Words(
        "Objects cannot be read or written. Running Pods do not need it.",
        "对象无法读写。运行中的 Pod 不依赖它。",
    )


FAULT_CAPTIONS: Mapping[str, Callable[[str, Frozen, Frozen], Words]] = {
    "stop": _describe_stop,
    "start": _describe_restart,
    "reconnect": _describe_reconnection,
}
"""Kind of fault whose caption depends on the cluster → the function that returns the caption. Its
arguments are the target and the frames before and after the fault.
"""


def violation(trace: Trace, step: Step) -> Words:
    """Return the caption of a violated invariant. A violation ends a simulated run, but not a
    served cluster.

    >>> step = Step(0, 0, "violation", "", Frozen(invariant="wanted"), None)
    >>> violation(Trace("kube", 0, Frozen(), (step,)), step).en
    '**An invariant is violated, and the run ends:** A ReplicaSet never creates too many Pods.'
    """
    if "zh" in step.detail:  # a search found a bug in a controller, and supplied the caption
        return Words(step.detail.message, step.detail.zh)
    statement = INVARIANTS[step.detail.invariant].says
    is_last = step.index == len(trace) - 1
    ending = Words(", and the run ends", "，运行到此为止") if is_last else Words("", "")
    return Words(
        f"**An invariant is violated{ending.en}:** {statement.en}",
        f"**违反了不变式{ending.zh}：** {statement.zh}",
    )

"""The captions of faults and recoveries, which say what is lost immediately, what keeps working,
and what has not been detected yet.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from k8sedu.kube.sim.invariants import INVARIANTS
from k8sedu.kube.views.cluster.custom_controllers import list_custom_controllers
from k8sedu.kube.views.cluster.names import frame_before
from k8sedu.kube.views.script_steps import (
    name_target,
    read_script_step,
)
from k8sedu.language import Words, say
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.trace import Frozen, Step, Trace

STOP_EFFECTS = {
    "kube-scheduler": Words(
        "New Pods are not scheduled until it is back.", "在它回来之前，新的 Pod 不会被调度。"
    ),
    "kube-controller-manager": Words(
        "Running Pods keep running, but lost ones are not replaced.",
        "运行中的 Pod 继续运行，但丢失的不会补上。",
    ),
    "kubelet": Words(
        "Its containers keep running, but are not managed.", "容器继续运行，但无人管理。"
    ),
    "kube-proxy": Words(
        "Its rules stay as they are, even when Pods change.", "规则保持原样，即使 Pod 变了。"
    ),
}
"""Component → what happens when this component stops."""
CUSTOM_CONTROLLER_STOP_EFFECT = Words(
    "Its objects are not reconciled until it is back.", "在它回来之前，它的对象不会被调谐。"
)
"""What happens when a custom controller stops."""


def fault(trace: Trace, step: Step) -> Words:
    """Return the caption of a fault or recovery: either the fixed text for its kind, or one that
    depends on the state of the cluster.

    >>> stop = Step(0, 0, "fault", "kube-scheduler", Frozen(text="stop kube-scheduler"), None)
    >>> fault(Trace("kube", 0, Frozen(), (stop,)), stop).en
    '**kube-scheduler stops.** New Pods are not scheduled until it is back.'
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
    name = name_target(target)
    component = target.partition("/")[0]
    if component in list_custom_controllers(after):
        effect = CUSTOM_CONTROLLER_STOP_EFFECT
    else:
        effect = STOP_EFFECTS.get(component) or _describe_etcd_or_api_loss(target, before, after)
    return Words(f"**{name.en} stops.** {effect.en}", f"**{name.zh} 停止。** {effect.zh}")


def _describe_node_crash(name: str, node: Frozen) -> Words:
    count = sum(map(bool, node.slots))  # a slot has the key of a Pod, or "" if it is free
    if not count:
        return Words(
            f"**{name} crashes.** This has not been detected yet.",
            f"**{name} 崩溃。** 尚未被发现。",
        )
    loss = f"Its {count} Pods stop" if count > 1 else "Its only Pod stops"
    return Words(
        f"**{name} crashes.** {loss}; this has not been detected yet.",
        f"**{name} 崩溃。** 上面的 {count} 个 Pod 停止运行，尚未被发现。",
    )


RESTART_EFFECTS = {
    "etcd": Words("It catches up with the other members.", "它向其他成员补齐数据。"),
    "kube-apiserver": Words("Objects can be read and written again.", "又可以读写对象了。"),
    "node": Words(
        "Its kubelet starts the Pods assigned to it.", "它的 kubelet 启动分配给它的 Pod。"
    ),
    "kube-proxy": Words("It updates its rules.", "它更新自己的规则。"),
}
"""Prefix of a component's name → what the component does after a restart."""


def _describe_restart(target: str, _: Frozen, after: Frozen) -> Words:
    name = name_target(target)
    members = after.get("etcd", Frozen()).get("members", ())
    if target.startswith("etcd") and len(members) == 1:
        return Words(
            f"**{target} is back.** All its data is still on disk.",
            f"**{target} 回来了。** 数据都还在磁盘上。",
        )
    default_effect = Words(
        "It compares the desired state with the actual state.", "它比较期望状态和当前状态。"
    )
    effect = next(
        (text for prefix, text in RESTART_EFFECTS.items() if target.startswith(prefix)),
        default_effect,
    )
    return Words(f"**{name.en} is back.** {effect.en}", f"**{name.zh} 回来了。** {effect.zh}")


def _describe_reconnection(target: str, *_: Frozen) -> Words:
    is_member = target.startswith("etcd")
    effect = (
        RESTART_EFFECTS["etcd"]
        if is_member
        else Words("Its kubelet reports its current status.", "它的 kubelet 上报当前状态。")
    )
    return Words(
        f"**{target} is reachable again.** {effect.en}", f"**{target} 恢复连接。** {effect.zh}"
    )


LEADER_LOST = Words(
    "It was the leader: nothing can be written until a new one is elected.",
    "它是领导者（leader）：选出新的之前，什么也写不了。",
)


def _describe_etcd_or_api_loss(target: str, before: Frozen, after: Frozen) -> Words:
    """Describe the consequences of losing an etcd member or API server, which depend on how many
    are left.
    """
    members = after.get("etcd", Frozen()).get("members", Frozen())
    if target in members:
        running = sum(members.values())  # member → whether it works
        size = len(members)
        has_majority = 2 * running > size
        if has_majority and before.get("etcd", Frozen()).get("leader") == target:
            return LEADER_LOST
        if has_majority:
            return Words(
                f"{running} of {size} members are left, which is a majority.",
                f"{size} 个成员还剩 {running} 个，仍是多数。",
            )
        return Words(
            f"{running} of {size} members are left, not a majority: nothing can be written.",
            f"{size} 个成员只剩 {running} 个，不是多数：什么也写不了。",
        )
    api_servers = [
        name
        for name, component in after.get("components", Frozen()).items()
        if name.startswith("kube-apiserver") and component.works
    ]
    if api_servers:
        return Words(
            f"All clients connect to {api_servers[0]} instead.", f"客户端改连 {api_servers[0]}。"
        )
    return Words(
        "Objects cannot be read or written. Running Pods keep running.",
        "对象无法读写。运行中的 Pod 继续运行。",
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

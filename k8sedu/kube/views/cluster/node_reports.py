"""The captions of writes to a Node: its registration, its conditions, its taints and a cordon."""

from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    object_of,
)
from k8sedu.language import Words, say
from k8sedu.trace import Frozen, Step, Trace

ACTIONS = {
    "register": (
        "registers {node}: it is now visible in the API.",
        "注册 {node}：现在 API 中能看到它。",
    ),
    "cordon": (
        "cordons {node}: it is marked as unschedulable.",
        "把 {node} 标记为不可调度（cordon）。",
    ),
    "uncordon": (
        "uncordons {node}: it is no longer marked as unschedulable.",
        "去掉 {node} 的不可调度标记（uncordon）。",
    ),
    "ready": ("reports that {node} is ready.", "报告 {node} 已就绪。"),
    "not ready": ("reports that {node} is not ready.", "报告 {node} 未就绪。"),
    "silent": (
        "has received no report from {node} for a while and marks it as not ready.",
        "一段时间没有收到 {node} 的上报，把它标为未就绪。",
    ),
    "pressure": (
        "reports {pressure}. A kubelet under pressure may evict Pods.",
        "报告 {pressure}。资源紧张时，kubelet 可能驱逐 Pod。",
    ),
    "no pressure": (
        "reports that {node} is no longer under pressure.",
        "报告 {node} 的资源不再紧张。",
    ),
    "NoExecute": (
        "taints {node} with {taint}. Such a taint evicts Pods that do not tolerate it.",
        "给 {node} 加上污点（taint）{taint}。这种污点会驱逐不容忍它的 Pod。",
    ),
    "NoSchedule": (
        "taints {node} with {taint}. Such a taint keeps new Pods away unless they tolerate it.",
        "给 {node} 加上污点（taint）{taint}。这种污点会挡住不容忍它的新 Pod。",
    ),
    "PreferNoSchedule": (
        "taints {node} with {taint}. Such a taint only lowers a node's score.",
        "给 {node} 加上污点（taint）{taint}。这种污点只会降低节点的得分。",
    ),
    "untaint": ("removes the taint {taint} from {node}.", "去掉 {node} 的污点（taint）{taint}。"),
}
"""What a write changes → what its actor does."""


def describe_node_write(trace: Trace, step: Step) -> Words:
    """Describe the most important change of a node in one write."""
    before, after = before_and_after(trace, step)
    action = "register"
    taint = ""
    if step.kind != "create":
        action, taint = _classify_change(before, after) if before and after else ("", "")
    if not action:
        return describe_any_write(trace, step)
    words = say(
        *ACTIONS[action],
        node=object_of(step)[1],
        pressure=", ".join(after.get("pressure", ())),
        taint=taint.rpartition("/")[2],  # without a prefix such as "node.kubernetes.io/"
    )
    return caption_with_actor(step.actor, *words)


def _classify_change(before: Frozen, after: Frozen) -> tuple[str, str]:
    """Return a key of `ACTIONS` or nothing, and the taint that it concerns."""
    if before.unschedulable != after.unschedulable:
        return "cordon" if after.unschedulable else "uncordon", ""
    if before.ready != after.ready:
        return {"True": "ready", "False": "not ready"}.get(after.ready, "silent"), ""
    if before.get("pressure", ()) != after.get("pressure", ()):
        return "pressure" if after.pressure else "no pressure", ""
    if added := [taint for taint in after.taints if taint not in before.taints]:
        most_severe = max(added, key=lambda taint: taint.endswith(":NoExecute"))
        return most_severe.rpartition(":")[2], most_severe
    removed = [taint for taint in before.taints if taint not in after.taints]
    return ("untaint", removed[0]) if removed else ("", "")


WRITES = {("Node", verb): describe_node_write for verb in ("create", "update", "status")}
"""Kind of object and of step → the function that returns its caption."""

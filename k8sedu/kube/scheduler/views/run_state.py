"""Sentences about what a frame holds: failed nodes, and what holds a pending Pod up.

The lab, the end of an animation and `explain` share them, so that each has one condition.
"""

from collections.abc import Iterator

from k8sedu.kube.api.zones import zone_key
from k8sedu.kube.controllers.nodes.node_lifecycle import EXCLUDE_DISRUPTION_LABEL
from k8sedu.kube.controllers.nodes.zone_disruption import EvictionRateConfig, every_ms, zone_state
from k8sedu.kube.scheduler.frames import KubeParts, RunFrame
from k8sedu.kube.scheduler.views.run_board import (
    RunBoards,
    find_other_scheduler,
    list_budgets,
    read_node,
)
from k8sedu.kube.scheduler.views.run_words import describe_unconfirmed_end, shorten_pod_key
from k8sedu.language import Words, inflect, join_with_and, plural, say, sentences
from k8sedu.workload.views.past import list_few

EVICTING_TAINT = "node.kubernetes.io/unreachable:NoExecute"
MAX_NAMED_NODES = 2
RETRY_RULE = Words(
    "The scheduler retries a Pod after a change that may help it, or after 5 minutes.",
    "出现可能有帮助的变化或等待满 5 分钟后，调度器才会重试 Pod。",
)


def describe_control_plane(kube: KubeParts) -> Words | None:
    """Return which parts of the control plane are down, if any."""
    if not kube.scheduler.works and not kube.apiserver.works:
        return Words("The scheduler and the API server are down.", "调度器和 API 服务器都已停止。")
    if not kube.scheduler.works:
        return Words("The scheduler is down.", "调度器已停止。")
    return None if kube.apiserver.works else Words("The API server is down.", "API 服务器已停止。")


# -- nodes -----------------------------------------------------------------------------------------


def list_marked_nodes(frame: RunFrame) -> list[str]:
    """Return the nodes that are marked as unreachable."""
    # The field `silent` is older than the step that marks a node or takes the mark back.
    return [name for name in frame.more.nodes if not frame.machines[name].up]


def list_undetected_nodes(frame: RunFrame) -> list[str]:
    """Return the nodes that are off or cut off, but still count as Ready."""
    return [
        name
        for name, node in frame.more.nodes.items()
        if frame.machines[name].up and not (node.works and node.reachable)
    ]


def list_stranded_pods(frame: RunFrame) -> list[str]:
    """Return the keys of the Pods on marked nodes that have not been evicted."""
    marked = set(list_marked_nodes(frame))
    pods = frame.more.pods.items()
    return [key for key, pod in pods if pod.node in marked and pod.phase != "Terminating"]


def describe_stranded_pods(frame: RunFrame) -> Words | None:
    """Return how many Pods are still bound to nodes that are marked as unreachable."""
    keys = list_stranded_pods(frame)
    if not keys:
        return None
    nodes = list(dict.fromkeys(frame.more.pods[key].node for key in keys))
    return say(
        "{pods} still bound to the unreachable {noun} {x}.",
        "{n} 个 Pod 仍绑定在不可达的节点 {x} 上。",
        pods=f"{plural(len(keys), 'Pod')} {inflect(len(keys), 'is', 'are')}",
        n=len(keys),
        noun=inflect(len(nodes), "node"),
        x=list_few(nodes),
    )


def explain_halted_evictions(frame: RunFrame, name: str) -> Words | None:
    """Return why the node controller leaves the Pods of a marked node alone, if it does."""
    marked = list_marked_nodes(frame)
    if name not in marked:
        return None
    nodes = frame.more.nodes
    zones = {
        other: zone_key(read_node(other, node))
        for other, node in nodes.items()
        if EXCLUDE_DISRUPTION_LABEL not in node.labels
    }
    if zones.keys() <= set(marked):
        return Words(
            "While no node is Ready, the node controller evicts no Pod.",
            "没有任何节点就绪时，节点控制器不驱逐 Pod。",
        )
    if EVICTING_TAINT in nodes[name].taints:
        return None
    neighbors = [other for other, zone in zones.items() if zone == zones.get(name)]
    lost = len(set(neighbors).intersection(marked))
    state = zone_state(len(neighbors) - lost, lost)
    if every_ms(state, len(neighbors), EvictionRateConfig()) is not None:
        return None
    return say(
        "With {lost} of {all} nodes in a zone unreachable, the node controller starts no eviction.",
        "同一可用区的 {all} 个节点中有 {lost} 个不可达，此时节点控制器不发起驱逐。",
        lost=lost,
        all=len(neighbors),
    )


def describe_blocked_drain(
    boards: RunBoards, frame: RunFrame, time_us: int, node: str
) -> Words | None:
    """Return the PodDisruptionBudget that blocks the drain of a node, if any."""
    name = boards.find_blocking_budget(frame, time_us, node)
    for budget in list_budgets(frame.more):
        if budget.key.partition("/")[2] == name:
            return say(
                "The PodDisruptionBudget {x} requires {pods}, and blocks the drain of {node}.",
                "干扰预算 {x} 要求 {n} 个健康的 Pod，阻止了 {node} 的腾空。",
                x=name,
                node=node,
                pods=plural(budget.desired, "healthy Pod"),
                n=budget.desired,
            )
    return None


def describe_change(before: RunFrame, after: RunFrame) -> Words | None:
    """Return how the nodes of two frames differ, as a clause in the past tense."""
    changed = list_changed_nodes(before, after)
    if not changed:
        return None
    templates = "{x} changed", "{x} 有了变化"
    if before.more.nodes.keys().isdisjoint(changed):
        templates = "{x} joined", "{x} 加入了集群"
    nodes = say("{n} nodes", "{n} 个节点", n=len(changed))
    return say(*templates, x=nodes if len(changed) > MAX_NAMED_NODES else join_with_and(changed))


def list_changed_nodes(before: RunFrame, after: RunFrame) -> list[str]:
    """Return the nodes that have joined, have changed, or have lost a Pod between two frames."""
    pods = after.more.pods
    left = {
        pod.node
        for key, pod in before.more.pods.items()
        if key not in pods or pods[key].node != pod.node
    }
    return [
        name
        for name, node in after.more.nodes.items()
        if name in left
        or node != before.more.nodes.get(name)
        or after.machines[name].up != before.machines[name].up
    ]


# -- Pods ------------------------------------------------------------------------------------------


def explain_hold(kube: KubeParts, key: str) -> Words | None:
    """Return what a pending Pod is waiting for, unless that is a change in the cluster or a part of
    the control plane.
    """
    return next(_list_holds(kube, key), None)


def _list_holds(kube: KubeParts, key: str) -> Iterator[Words]:
    name = shorten_pod_key(key)
    if scheduler := find_other_scheduler(kube, key):
        yield say(
            "{pod}'s schedulerName is {x}, and no scheduler of that name runs.",
            "{pod} 的 schedulerName 是 {x}，但没有这个名字的调度器在运行。",
            pod=name,
            x=scheduler,
        )
    if key in kube.assumed:
        yield say(
            "{pod} is assumed on {x}, but its binding is not stored yet.",
            "{pod} 已被假定在 {x} 上，但绑定还没有保存。",
            pod=name,
            x=kube.assumed[key],
        )
    if victims := explain_awaited_victims(kube, key):
        yield victims
    entry = next((entry for entry in kube.queue if entry.pod == key), None)
    if entry is None:
        return
    if entry.gated_by == "SchedulingGates":
        yield say("{pod} still has a scheduling gate.", "{pod} 的调度门控尚未移除。", pod=name)
    if entry.queue == "backoff":
        yield say(
            "{pod} is in the backoff queue after {attempts}.",
            "{pod} 在 {n} 次尝试失败后处于退避队列中。",
            pod=name,
            attempts=plural(entry.attempts, "failed attempt"),
            n=entry.attempts,
        )


def explain_awaited_victims(kube: KubeParts, key: str) -> Words | None:
    """Return the Pods of lower priority that still terminate on a Pod's nominated node."""
    pod = kube.pods.get(key)
    if pod is None or not pod.nominated:
        return None
    victims = [
        shorten_pod_key(other_key)
        for other_key, other in kube.pods.items()
        if (other.node, other.phase) == (pod.nominated, "Terminating")
        and other.priority < pod.priority
    ]
    if not victims:
        return None
    wait = say(
        "{pod} is nominated for {node}, where {x} {are} still terminating.",
        "{pod} 被提名到 {node}，那里的 {x} 仍在终止。",
        pod=shorten_pod_key(key),
        node=pod.nominated,
        x=list_few(victims),
        are=inflect(len(victims), "is", "are"),
    )
    obstacle = describe_unconfirmed_end(kube, pod.nominated)
    return sentences(wait, obstacle) if obstacle else wait

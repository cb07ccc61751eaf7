"""The decisions of DaemonSets in words."""

from k8sedu.kube.views.cluster.decisions.reason import (
    Reason,
    Subject,
    count_pods,
    fill_reason,
)
from k8sedu.kube.views.cluster.decisions.stateful_sets import STATEFUL_SET_FORMS
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.language import Words, join_with_and, plural, say, sentences
from k8sedu.trace import Frozen

MAX_NAMED_NODES = 2
DAEMON_SET_FORMS = {
    "uncovered": (
        "DaemonSet {name} has no Pod on {where}, so it creates {created}",
        "DaemonSet {name} 在 {where} 上没有 Pod，于是创建 {count} 个",
        "It wants one Pod on every eligible node.",
        "它要在每个符合条件的节点上运行一个 Pod。",
    ),
    "ineligible": (
        "DaemonSet {name} no longer belongs on {where}",
        "DaemonSet {name} 不应再在 {where} 上运行",
        "Its controller deletes what runs there. {causes}",
        "它的控制器删除那里的 Pod。{causes}",
    ),
    "surplus": (
        "DaemonSet {name} deletes a spare or finished Pod on {where}",
        "DaemonSet {name} 删除 {where} 上多余或已结束的 Pod",
        "It keeps one running Pod on each eligible node.",
        "它在每个符合条件的节点上保持一个运行中的 Pod。",
    ),
    "outdated": (
        "DaemonSet {name} replaces its old Pod on {where}",
        "DaemonSet {name} 替换它在 {where} 上的旧 Pod",
        "Its template has changed, and {bound} is {limit}.",
        "它的模板变了，而 {bound} 是 {limit}。",
    ),
    "terminating": (
        "DaemonSet {name} waits until its Pod on {where} is gone",
        "DaemonSet {name} 在等待 {where} 上的 Pod 消失",
        "Without a surge, a node gets its next Pod only after that.",
        "没有 surge 时，节点要在那之后才能得到下一个 Pod。",
        "waits for the old Pod to stop",
        "等待旧 Pod 停止",
    ),
    "update_limit": (
        "The update of {name} waits for a Pod to become available",
        "{name} 的更新在等待 Pod 变为可用",
        "{culprit} {bound} is {limit}, so it cannot replace the remaining {outdated} yet.",
        "{culprit} {bound} 是 {limit}，所以还不能替换其余 {outdated} 个。",
        "update waits: {bound} is {limit}",
        "更新在等待：{bound} 是 {limit}",
    ),
    "on_delete": STATEFUL_SET_FORMS["on_delete"],
    "stays": (
        "DaemonSet {name} keeps its Pod on {tainted}, despite a taint",
        "尽管有污点，DaemonSet {name} 仍保留 {tainted} 上的 Pod",
        "{causes} NoSchedule keeps new Pods away, but evicts none.",
        "{causes}NoSchedule 只阻止新的 Pod，不驱逐已有的。",
    ),
    "satisfied": (
        "DaemonSet {name} wants a Pod on {eligible} and has {counted}",
        "DaemonSet {name} 要在 {wanted} 个节点上运行，现有 {counted} 个 Pod",
        "{causes}",
        "{causes}",
    ),
}


def describe_daemons(decision: Frozen, subject: Subject) -> Reason:
    """Return the decision of a DaemonSet in words."""
    nodes = decision.nodes
    tainted = _list_tainted_hosts(decision, subject) if decision.reason == "satisfied" else ()
    words = {
        "name": subject.label,
        "culprit": _name_unavailable_pods(nodes) if nodes else "",
        "tainted": _name_nodes(tainted),
        "where": _name_nodes(nodes),
        "count": len(nodes),
        "created": "one" if len(nodes) == 1 else len(nodes),
        "eligible": plural(decision.wanted, "node"),
        "outdated_pods": count_pods(decision.outdated),
        "bound": "maxSurge" if decision.surge else "maxUnavailable",
        "limit": decision.surge or decision.unavailable,
        "causes": _describe_skipped_nodes(decision.skipped, first=nodes or tainted),
    }
    return fill_reason(DAEMON_SET_FORMS["stays" if tainted else decision.reason], decision | words)


def _list_tainted_hosts(decision: Frozen, subject: Subject) -> tuple[str, ...]:
    """Return the nodes that would get no new Pod because of a taint, but still have one."""
    hosts = {pod["node"] for pod in subject.list_active_pods()}
    return tuple(
        node
        for node, cause in decision.skipped.items()
        if node in hosts and cause.is_taint and cause.rule.endswith(":NoSchedule")
    )


def _name_unavailable_pods(nodes: tuple[str, ...]) -> Words:
    """An unavailable old Pod is replaced at once, so these are new. They may have no node yet."""
    forms = "Its new Pod for {x} is unavailable, and", "它为 {x} 新建的 Pod 不可用，而"
    if len(nodes) > 1:
        forms = "Its new Pods for {x} are unavailable, and", "它为 {x} 新建的 Pod 不可用，而"
    return say(*forms, x=_name_nodes(nodes))


def _name_nodes(nodes: tuple[str, ...]) -> Words:
    if len(nodes) <= MAX_NAMED_NODES:
        return join_with_and(map(label_object, nodes))
    return say("{n} nodes", "{n} 个节点", n=len(nodes))


def _describe_skipped_nodes(skipped: Frozen, *, first: tuple[str, ...]) -> Words:
    """Return a sentence for each of the first two causes."""
    nodes_by_cause: dict[Frozen, list[str]] = {}
    for node in sorted(skipped, key=lambda node: node not in first):
        nodes_by_cause.setdefault(skipped[node], []).append(node)
    texts = []
    for cause, nodes in list(nodes_by_cause.items())[:2]:
        forms = "Its rule {rule} excludes {where}.", "它的条件 {rule} 排除了 {where}。"
        if cause.is_taint:
            forms = (
                "It does not tolerate the taint {rule} on {where}.",
                "它不容忍 {where} 上的污点 {rule}。",
            )
        texts.append(say(*forms, rule=cause.rule, where=_name_nodes(tuple(nodes))))
    return sentences(*texts)

"""The captions for the moments of a cycle. Messages of the scheduler are quoted unchanged."""

from collections import Counter
from collections.abc import Iterable

from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.preemption.victims import NO_VICTIMS_STATUS, priority_of
from k8sedu.kube.scheduler.statuses import Code
from k8sedu.kube.scheduler.views.plugin_colors import format_requests, summarize_reasons
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, inflect

MAX_LISTED_NAMES = 4
"""Maximum number of names in a list; the others are counted."""


def join_names(names: Iterable[str], *, language: str = "en") -> str:
    """Return a list of names; if there are many, the others are counted.

    >>> (
    ...     join_names(["n1", "n2"]),
    ...     join_names(["n1", "n2", "n3", "n4", "n5", "n6"]),
    ...     join_names(["n1", "n2"], language="zh"),
    ... )
    ('n1 and n2', 'n1, n2, n3 and 3 more', 'n1、n2')
    """
    name_list = list(names)
    visible = name_list if len(name_list) <= MAX_LISTED_NAMES else name_list[: MAX_LISTED_NAMES - 1]
    hidden_count = len(name_list) - len(visible)
    if language == "zh":
        return "、".join(visible) + (f" 等 {len(name_list)} 个" if hidden_count else "")
    if hidden_count:
        return f"{', '.join(visible)} and {hidden_count} more"
    if not visible:
        return "none"
    all_but_last = ", ".join(visible[:-1])
    return " and ".join(filter(None, (all_but_last, visible[-1])))


def describe_pop(explanation: Explanation) -> Words:
    """Return the caption for a Pod that leaves the queue."""
    pod = explanation.pod
    node_count = len(explanation.nodes)
    requests = ", ".join(format_requests(pod.requests))
    nodes = "one node" if node_count == 1 else f"{node_count} nodes"
    return Words(
        f"**{pod.name} is next.** It requests {requests or 'nothing'}; the cluster has {nodes}.",
        f"**轮到 {pod.name}。** 它请求 {requests or '零资源'}；已知 {node_count} 个节点。",
    )


def describe_pre_filter(explanation: Explanation) -> Words:
    """Return the caption for PreFilter."""
    skipped = list(explanation.skipped_filters)
    allowed_nodes = explanation.node_names
    status = explanation.pre_filter
    if not status.is_success:
        plugin = status.plugin or "PreFilter"
        return Words(
            f"**{plugin} rejects the Pod before any node is checked:** “{status.message}”.",
            f"**还没有检查任何节点，{plugin} 就拒绝了这个 Pod：** “{status.message}”。",
        )
    en = "**PreFilter:** every filter checks the Pod once."
    zh = "**PreFilter：** 每个过滤插件先检查一次这个 Pod。"
    if skipped:
        do = inflect(len(skipped), "does", "do")
        are = inflect(len(skipped), "is", "are")
        en += f" {len(skipped)} of them {do} not apply to it and {are} skipped."
        zh += f"其中 {len(skipped)} 个与它无关，直接跳过。"
    if allowed_nodes is not None:
        en += f" Only {join_names(sorted(allowed_nodes))} can match."
        zh += f"只有 {join_names(sorted(allowed_nodes), language='zh')} 可能匹配。"
    return Words(en, zh)


def describe_filter(plugin: str, refused: list[str], explanation: Explanation) -> Words:
    """Return the caption for the result of a filter."""
    if not refused:
        return Words(
            f"**{plugin}** rejects none of the remaining nodes.",
            f"**{plugin}** 没有拒绝剩下的任何节点。",
        )
    statuses = [explanation.verdicts[name] for name in refused]
    reasons = list(dict.fromkeys(reason for status in statuses for reason in status.reasons))
    quoted_en = ", ".join(f"“{reason}”" for reason in reasons[:2])
    quoted_zh = "、".join(f"“{reason}”" for reason in reasons[:2])
    is_unresolvable = all(status.code is Code.UNRESOLVABLE for status in statuses)
    en = f"**{plugin} rejects {join_names(refused)}:** {quoted_en}."
    zh = f"**{plugin} 拒绝 {join_names(refused, language='zh')}：** {quoted_zh}。"
    if is_unresolvable:
        en += " No eviction would change that."
        zh += "驱逐 Pod 也没有帮助。"
    return Words(en, zh)


def describe_fit_error(explanation: Explanation) -> Words:
    """Return the caption for a Pod that fits on no node."""
    counts = Counter(
        reason for status in explanation.verdicts.values() for reason in status.reasons
    )
    if not counts:
        return Words(
            f"**No node is left:** {explanation.message}.",
            f"**没有可用的节点：** {explanation.message}。",
        )
    top_reasons = [(summarize_reasons((reason,)), count) for reason, count in counts.most_common(3)]
    english = ", ".join(f"{reason.en} ({count})" for reason, count in top_reasons)
    chinese = "，".join(f"{reason.zh}（{count} 个）" for reason, count in top_reasons)
    suffix = Words(", and others", "等") if len(counts) > len(top_reasons) else Words("", "")
    return Words(
        f"**No node is left:** {english}{suffix.en}.",
        f"**没有可用的节点：** {chinese}{suffix.zh}。",
    )


def describe_gated_pod(explanation: Explanation) -> Words:
    """Return the caption for a Pod that is not admitted to the queue."""
    return Words(
        f"**The scheduler does not consider it:** {explanation.message}.",
        f"**调度器暂不处理它：** {explanation.message}。",
    )


def describe_only_node(name: str) -> Words:
    """Return the caption for a single feasible node."""
    return Words(
        f"**Only {name} passes the filter,** so it is chosen without scoring.",
        f"**只有 {name} 通过过滤，** 所以直接选中，不必打分。",
    )


def describe_pre_score(explanation: Explanation) -> Words:
    """Return the caption for the end of filtering."""
    count = len(explanation.feasible)
    return Words(
        f"**{count} nodes are left.** Now they are scored.",
        f"**还剩 {count} 个节点。** 接下来打分。",
    )


def describe_plugin_scores(plugin: str, explanation: Explanation) -> Words:
    """Return the caption for the scores of a plugin."""
    column = explanation.normalized[plugin]
    weight = explanation.weights.get(plugin, 1)
    best = max(column.values())
    lowest = min(column.values())
    if best == lowest:
        return Words(
            f"**{plugin} scores all nodes equally:** {best} each. So its weight, {weight}, makes no"
            " difference.",
            f"**{plugin} 打分相同：** 每个节点都是 {best} 分，权重为 {weight} 也不影响结果。",
        )
    winners = [name for name, score in column.items() if score == best]
    losers = [name for name, score in column.items() if score == lowest]
    en = (
        f"**{plugin}, weight {weight}:** {best} of 100 for {join_names(winners)}, {lowest} for"
        f" {join_names(losers)}."
    )
    zh = (
        f"**{plugin}，权重 {weight}：** {join_names(winners, language='zh')} 得"
        f" {best}，{join_names(losers, language='zh')} 得 {lowest}。"
    )
    return Words(en, zh)


def describe_selected_node(explanation: Explanation) -> Words:
    """Return the caption that says why the node is chosen."""
    node = explanation.node
    if explanation.was_scored:
        return Scores(explanation.weighted, node, explanation.strategy).why()
    if explanation.pod.pod.status.nominated_node_name == node:
        return Words(
            f"Preemption has nominated {node}, so it is tried first, and it passes every filter.",
            f"抢占已经提名 {node}，所以先尝试它，而它通过了所有过滤插件。",
        )
    rejected = sum(not status.is_success for status in explanation.verdicts.values())
    # Some nodes are neither rejected nor the chosen one, so they were never examined.
    if rejected + 1 < len(explanation.nodes):
        return Words(
            f"{node} is the first node that passes the filter, and the search stops there.",
            f"{node} 是第一个通过过滤的节点，搜索到此为止。",
        )
    return describe_only_node(node)


def describe_binding(explanation: Explanation) -> Words:
    """Return the caption for the binding. A film ends there, so it repeats the reason."""
    return describe_selected_node(explanation)


# -- preemption ------------------------------------------------------------------------------------


def describe_victim_search(preemption: Preemption, lowest: int | None = None) -> Words:
    """Return the caption for the nodes on which an eviction would help. `lowest` is the lowest
    priority in the cluster, if it is known.
    """
    candidate_count = sum(search.candidate is not None for search in preemption.searches)
    if not preemption.was_eligible:
        return Words(
            f"**The Pod may not preempt:** {preemption.status.message}",
            f"**这个 Pod 不能抢占：** {preemption.status.message}",
        )
    if not candidate_count:
        return _explain_no_candidate(preemption, lowest)
    if candidate_count == 1:
        return Words(
            "**Would it fit without lower-priority Pods?** On one node it would.",
            "**去掉低优先级的 Pod，放得下吗？** 有 1 个节点可以。",
        )
    return Words(
        f"**Would it fit without lower-priority Pods?** On {candidate_count} nodes it would, so"
        " preemption picks the least disruptive.",
        f"**去掉低优先级的 Pod，放得下吗？** 有 {candidate_count} 个节点可以，抢占（preemption）找代价最小"
        "的那个。",
    )


def _explain_no_candidate(preemption: Preemption, lowest: int | None) -> Words:
    """Return why preemption has found no candidate."""
    priority = priority_of(preemption.pod)
    if not preemption.searches:
        return Words(
            "Every node is rejected for a reason that no eviction would change.",
            "每个节点被排除的原因，都不是驱逐 Pod 能改变的。",
        )
    if lowest is not None and lowest >= priority:
        return Words(
            f"It may evict only Pods with a priority below its own, {priority}, and there are none.",
            f"它只能驱逐优先级低于自己（{priority}）的 Pod，而这样的 Pod 一个也没有。",
        )
    if all(search.status.reasons == NO_VICTIMS_STATUS.reasons for search in preemption.searches):
        return Words(
            f"Where an eviction could help, no Pod has a priority below its own, {priority}.",
            f"在驱逐可能有用的节点上，没有 Pod 的优先级低于它（{priority}）。",
        )
    return Words(
        f"Even without the Pods that have a priority below its own, {priority}, it would fit nowhere.",
        f"即使去掉优先级低于它（{priority}）的 Pod，也没有节点放得下它。",
    )


def describe_nomination(preemption: Preemption) -> Words:
    """Return the caption for the nomination."""
    name = preemption.pod.name
    return Words(
        f"{name} is not bound yet: a nominated Pod needs another scheduling cycle.",
        f"{name} 还没有绑定：被提名的 Pod 还要再经过一次调度。",
    )

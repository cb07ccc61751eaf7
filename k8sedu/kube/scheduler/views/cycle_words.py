"""The captions for the moments of a cycle. Messages of the scheduler are quoted unchanged."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Any

from k8sedu.kube.scheduler.statuses import Code
from k8sedu.kube.scheduler.views.plugin_colors import asked, said
from k8sedu.language import Words

MANY = 4
"""Maximum number of names in a list; the others are counted."""


def listed(names: Iterable[str], *, language: str = "en") -> str:
    """Return a list of names; if there are many, the others are counted.

    >>> (
    ...     listed(["n1", "n2"]),
    ...     listed(["n1", "n2", "n3", "n4", "n5", "n6"]),
    ...     listed(["n1", "n2"], language="zh"),
    ... )
    ('n1 and n2', 'n1, n2, n3 and 3 more', 'n1、n2')
    """
    name_list = list(names)
    shown, rest = (
        (name_list, 0)
        if len(name_list) <= MANY
        else (name_list[: MANY - 1], len(name_list) - MANY + 1)
    )
    if language == "zh":
        return "、".join(shown) + (f" 等 {len(name_list)} 个" if rest else "")
    if rest:
        return f"{', '.join(shown)} and {rest} more"
    return " and ".join(filter(None, (", ".join(shown[:-1]), shown[-1]))) if shown else "none"


def popped(explanation: Any) -> Words:
    """Return the caption for a Pod that leaves the queue."""
    pod, number = explanation.pod, len(explanation.nodes)
    requests = ", ".join(asked(pod.requests))
    nodes = "one node" if number == 1 else f"{number} nodes"
    return Words(
        f"**{pod.name} is next.** It requests {requests or 'nothing'}; the cluster has {nodes}.",
        f"**轮到 {pod.name}。** 它请求 {requests or '零资源'}；已知 {number} 个节点。",
    )


def prefiltered(explanation: Any) -> Words:
    """Return the caption for PreFilter."""
    skipped, narrowed, status = (
        list(explanation.skipped_filters),
        explanation.node_names,
        explanation.pre_filter,
    )
    if not status.is_success:
        plugin = status.plugin or "PreFilter"
        return Words(
            f"**{plugin} rejects the Pod before any node is checked:** “{status.message}”.",
            f"**还没有检查任何节点，{plugin} 就拒绝了这个 Pod：** “{status.message}”。",
        )
    en, zh = (
        "**PreFilter:** every filter checks the Pod once.",
        "**PreFilter：** 每个过滤插件先检查一次这个 Pod。",
    )
    if skipped:
        en += f" {len(skipped)} of them do not apply to it and are skipped."
        zh += f"其中 {len(skipped)} 个与它无关，直接跳过。"
    if narrowed is not None:
        en += f" Only {listed(sorted(narrowed))} can match."
        zh += f"只有 {listed(sorted(narrowed), language='zh')} 可能匹配。"
    return Words(en, zh)


def filtered(plugin: str, refused: list[str], explanation: Any) -> Words:
    """Return the caption for the result of a filter."""
    if not refused:
        return Words(
            f"**{plugin}** rejects none of the remaining nodes.",
            f"**{plugin}** 没有拒绝剩下的任何节点。",
        )
    statuses = [explanation.verdicts[name] for name in refused]
    reasons = list(dict.fromkeys(reason for status in statuses for reason in status.reasons))
    quoted_en, quoted_zh = (
        ", ".join(f"“{reason}”" for reason in reasons[:2]),
        "、".join(f"“{reason}”" for reason in reasons[:2]),
    )
    final = all(status.code is Code.UNRESOLVABLE for status in statuses)
    return Words(
        f"**{plugin} rejects {listed(refused)}:** {quoted_en}."
        + (" No eviction would change that." if final else ""),
        f"**{plugin} 拒绝 {listed(refused, language='zh')}：** {quoted_zh}。"
        + ("驱逐 Pod 也没有帮助。" if final else ""),
    )


def nobody(explanation: Any) -> Words:
    """Return the caption for a Pod that fits on no node."""
    counts = Counter(reason for each in explanation.verdicts.values() for reason in each.reasons)
    if not counts:
        return Words(
            f"**No node is left:** {explanation.message}.",
            f"**没有可用的节点：** {explanation.message}。",
        )
    named = [(said((reason,)), count) for reason, count in counts.most_common(3)]
    english = ", ".join(f"{reason.en} ({count})" for reason, count in named)
    chinese = "，".join(f"{reason.zh}（{count} 个）" for reason, count in named)
    more = Words(", and others", "等") if len(counts) > len(named) else Words("", "")
    return Words(
        f"**No node is left:** {english}{more.en}.", f"**没有可用的节点：** {chinese}{more.zh}。"
    )


def gated(explanation: Any) -> Words:
    """Return the caption for a Pod that is not admitted to the queue."""
    return Words(
        f"**The scheduler does not consider it:** {explanation.message}.",
        f"**调度器暂不处理它：** {explanation.message}。",
    )


def only(name: str) -> Words:
    """Return the caption for a single feasible node."""
    return Words(
        f"**Only {name} is left,** so it is chosen without scoring.",
        f"**只剩 {name}，** 所以直接选中，不必打分。",
    )


def prescored(explanation: Any) -> Words:
    """Return the caption for the end of filtering."""
    left, skipped = len(explanation.feasible), list(explanation.skipped_scores)
    en, zh = (
        f"**{left} nodes are left.** Now they are scored.",
        f"**还剩 {left} 个节点。** 接下来打分。",
    )
    if skipped:
        en += f" {listed(skipped)} {'does' if len(skipped) == 1 else 'do'} not apply to this Pod."
        zh += f"{listed(skipped, language='zh')} 与这个 Pod 无关。"
    return Words(en, zh)


def scored(plugin: str, explanation: Any) -> Words:
    """Return the caption for the scores of a plugin."""
    column, weight = explanation.normalized[plugin], explanation.weights.get(plugin, 1)
    best, least = max(column.values()), min(column.values())
    if best == least:
        return Words(
            f"**{plugin} scores all nodes equally:** {best} each. So its weight, {weight}, makes no"
            " difference.",
            f"**{plugin} 打分相同：** 每个节点都是 {best} 分，权重为 {weight} 也不影响结果。",
        )
    winners = [name for name, score in column.items() if score == best]
    losers = [name for name, score in column.items() if score == least]
    return Words(
        f"**{plugin}, weight {weight}:** {best} of 100 for {listed(winners)}, {least} for"
        f" {listed(losers)}.",
        f"**{plugin}，权重 {weight}：** {listed(winners, language='zh')} 得"
        f" {best}，{listed(losers, language='zh')} 得 {least}。",
    )


def selected(explanation: Any) -> Words:
    """Return the caption for the chosen node."""
    node, total = explanation.node, explanation.totals[explanation.node]
    tied = [name for name in explanation.winners if name != node]
    if tied:
        verb = "does" if len(tied) == 1 else "do"
        return Words(
            f"**{node} is chosen** by a tie-break: it scores {total}, and so {verb}"
            f" {listed(tied)}.",
            f"**选中 {node}：** 它得 {total} 分，{listed(tied, language='zh')} 也一样。平局只能任取其一。",
        )
    lead = total - max(score for name, score in explanation.totals.items() if name != node)
    plugin = explanation.contributors()[0].plugin
    return Words(
        f"**{node} is chosen:** it leads by {lead}, and {plugin} favors it most.",
        f"**选中 {node}：** 它比第二名多 {lead} 分，最偏向它的是 {plugin}。",
    )


def bound(explanation: Any) -> Words:
    """Return the caption for the binding."""
    node = explanation.node
    return Words(
        f"The scheduler writes {node} into the Pod; the kubelet of this node does the rest.",
        f"调度器把 {node} 写入 Pod，其余的事由这个节点的 kubelet 完成。",
    )


# -- preemption ------------------------------------------------------------------------------------


def searched(found: Any) -> Words:
    """Return the caption for the nodes on which an eviction would help."""
    number = sum(search.candidate is not None for search in found.searches)
    if not found.was_looked_for:
        return Words(
            f"**The Pod may not preempt:** {found.status.message}",
            f"**这个 Pod 不能抢占：** {found.status.message}",
        )
    if not number:
        return Words(
            "**Preemption does not help on any node:** the Pod would not fit even without"
            " lower-priority Pods.",
            "**抢占在任何节点上都没有帮助：** 即使去掉优先级更低的 Pod，也放不下。",
        )
    nodes = "one node" if number == 1 else f"{number} nodes"
    return Words(
        f"**Would it fit without lower-priority Pods?** On {nodes} it would, so preemption picks"
        " the least disruptive.",
        f"**去掉低优先级的 Pod，放得下吗？** 有 {number} 个节点可以，抢占（preemption）找代价最小"
        "的那个。",
    )


def nominated(found: Any) -> Words:
    """Return the caption for the nomination."""
    name = found.pod.name
    return Words(
        f"{name} is not bound yet: it waits until its victims have ended, and is tried again.",
        f"{name} 还没有绑定：它要等牺牲者终止，再参加下一次调度。",
    )

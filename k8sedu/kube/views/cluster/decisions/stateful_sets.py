"""The decisions of StatefulSets in words."""

from k8sedu.kube.views.cluster.decisions.reason import (
    Reason,
    Subject,
    count_pods,
    describe_goal,
    fill_reason,
)
from k8sedu.language import Words, say
from k8sedu.trace import Frozen

STATEFUL_SET_FORMS = {
    "missing": (
        "StatefulSet {name} lacks {pod}, so it creates that Pod",
        "StatefulSet {name} 缺少 {pod}，于是创建它",
        "It creates its Pods one at a time, starting with the lowest missing ordinal.",
        "它从缺少的最小序号开始，逐个创建 Pod。",
    ),
    "missing_in_parallel": (
        "StatefulSet {name} lacks {changed}, and does not wait",
        "StatefulSet {name} 缺少 {change} 个 Pod，立即创建",
        "With the policy Parallel, no Pod waits for the one before it.",
        "使用 Parallel 策略时，Pod 不必等待前一个。",
    ),
    "surplus": (
        "StatefulSet {name} wants {pods}, so it deletes {surplus}",
        "StatefulSet {name} 期望 {wanted} 个 Pod，于是删除 {surplus}",
        "It scales down from the highest ordinal.",
        "它从最大的序号开始缩容。",
    ),
    "outdated": (
        "{pod} has an old template, so it is replaced",
        "{pod} 的模板是旧的，于是被替换",
        "A StatefulSet updates its Pods from the highest ordinal down.",
        "StatefulSet 从最大的序号开始，依次更新 Pod。",
    ),
    "finished": (
        "{pod} has finished, so it is replaced",
        "{pod} 已运行结束，于是被替换",
        "A finished Pod never restarts, and its replacement needs the same name.",
        "运行结束的 Pod 不会重启，而替换它的 Pod 需要同一个名字。",
    ),
    "not_available": (
        "StatefulSet {name} waits for {pod} to become {goal}",
        "StatefulSet {name} 在等待 {pod} {goal}",
        "{order}{delay}",
        "{order}{delay}",
        "{waiter} until {pod} is {goal}",
        "{waiter} {pod} {goal}",
    ),
    "terminating": (
        "StatefulSet {name} waits until {pod} is gone",
        "StatefulSet {name} 在等待 {pod} 消失",
        "Its replacement needs the same name, and two Pods cannot share a name.",
        "替换它的 Pod 需要同一个名字，而两个 Pod 不能同名。",
        "{waiter} until {pod} is gone",
        "{waiter} {pod} 消失",
    ),
    "terminating_surplus": (
        "StatefulSet {name} waits until {pod} is gone",
        "StatefulSet {name} 在等待 {pod} 消失",
        "It scales down one Pod at a time.",
        "它每次只缩容一个 Pod。",
        "{waiter} until {pod} is gone",
        "{waiter} {pod} 消失",
    ),
    "stale_claim": (
        "StatefulSet {name} waits until the old claim of {pod} is gone",
        "StatefulSet {name} 在等待 {pod} 的旧申领被删除",
        "The retention policy deletes that claim, so a new Pod must not use it.",
        "保留策略会删除这个申领，所以新的 Pod 不能使用它。",
        "{pod} waits for a new claim",
        "{pod} 等待新的申领",
    ),
    "partition": (
        "The partition leaves {outdated_pods} of {name} on the old template",
        "分区使 {name} 的 {outdated} 个 Pod 保留旧模板",
        "Only ordinals from {first_updated} upward are updated.",
        "只有序号不小于 {first_updated} 的 Pod 才会更新。",
        "partition {partition}: lower ordinals stay old",
        "分区 {partition}：更小的序号不更新",
    ),
    "on_delete": (
        "{name} leaves {outdated_pods} on the old template",
        "{name} 的 {outdated} 个 Pod 仍使用旧模板",
        "With the strategy OnDelete, a Pod gets the new template only when you delete it.",
        "使用 OnDelete 策略时，只有你删除 Pod，它才会换成新模板。",
        "OnDelete: waits for you to delete old Pods",
        "OnDelete：等你删除旧 Pod",
    ),
    "satisfied": (
        "StatefulSet {name} wants {pods} and has {counted}",
        "StatefulSet {name} 期望 {wanted} 个 Pod，现有 {counted} 个",
    ),
}


def describe_ordinals(decision: Frozen, subject: Subject) -> Reason:
    """Return the decision of a StatefulSet in words."""
    reason = decision.reason
    if reason == "missing" and not decision.is_ordered:
        reason = "missing_in_parallel"
    elif reason == "terminating" and decision.get("is_surplus"):
        reason = "terminating_surplus"
    next_pod = decision.get("next_pod", "")
    change = decision.get("change", 0)
    words = {
        "name": subject.label,
        "surplus": decision.pod if change == 1 else count_pods(change),
        "first_updated": subject.state.get("start", 0) + decision.get("partition", 0),
        "pods": count_pods(decision.wanted),
        "changed": count_pods(change),
        "outdated_pods": count_pods(decision.outdated),
        "order": _describe_order(decision),
        "waiter": Words(f"{next_pod} waits".strip(), f"{next_pod} 等待".strip()),
        **describe_goal(decision, is_warming_up=decision.get("is_ready", False)),
    }
    return fill_reason(STATEFUL_SET_FORMS[reason], decision | words)


def _describe_order(decision: Frozen) -> Words:
    """Say what a Pod that is not available holds up."""
    if decision.get("is_outdated") and decision.is_ordered:
        return say(
            "{pod} has an old template, but is not replaced while it is unavailable.",
            "{pod} 的模板是旧的，但只要它不可用，就不会被替换。",
            **decision,
        )
    if decision.get("next_pod"):
        return say("Only then is it {next_pod}'s turn.", "在那之后才轮到 {next_pod}。", **decision)
    if decision.is_ordered:
        return Words(
            "With OrderedReady, it handles one Pod at a time.",
            "使用 OrderedReady 策略时，它每次只处理一个 Pod。",
        )
    return Words(
        "With the policy Parallel, that holds up no other Pod now.",
        "使用 Parallel 策略，现在没有别的 Pod 因此受阻。",
    )

"""The decisions of ReplicaSets and Deployments in words.

Each form has a headline, a sentence and a note, in English and in Chinese. `values` are the facts
of the decision, and the `name` of its subject.
"""

from __future__ import annotations

from k8sedu.kube.views.cluster.decisions.reason import (
    Reason,
    count_pods,
    describe_goal,
    fill_reason,
)
from k8sedu.language import say
from k8sedu.trace import Frozen

REPLICA_SET_FORMS = {
    "too_few": (
        "{name} counted {counted} of {pods}, so it creates {change}",
        "{name} 期望 {wanted} 个 Pod，只数到 {counted} 个，于是创建 {change} 个",
        "It counts the Pods that match its selector and are neither terminating nor finished.",
        "它统计的是匹配选择算符、既不在终止中也没有运行结束的 Pod。",
    ),
    "too_many": (
        "{name} wants {wanted} but counted {counted}, so it deletes {change}",
        "{name} 期望 {wanted} 个 Pod，却数到 {counted} 个，于是删除 {change} 个",
        "It first deletes Pods that are not ready, then those on crowded nodes, then newer ones.",
        "它先删除未就绪的 Pod，其次是副本较多的节点上的，再次是较新的。",
    ),
    "unlike": (
        "{name} keeps {unlike_pods} whose image differs from its template",
        "{name} 保留了 {unlike} 个镜像与模板不同的 Pod",
        "It only counts the Pods that match its selector, and uses the template only for new ones.",
        "它只统计匹配选择算符的 Pod，模板只用于新建的 Pod。",
    ),
    "satisfied": (
        "{name} wants {pods} and counts {counted}",
        "{name} 期望 {wanted} 个 Pod，现有 {counted} 个",
        "Its controller has nothing to do, whether the Pods are ready or not.",
        "无论这些 Pod 是否就绪，它的控制器都无事可做。",
    ),
}


def describe_count(decision: Frozen, values: dict[str, object]) -> Reason:
    """Return the decision of a ReplicaSet in words."""
    unlike = decision.get("unlike", 0)
    words = {"pods": count_pods(decision.wanted), "unlike_pods": count_pods(unlike)}
    return fill_reason(REPLICA_SET_FORMS["unlike" if unlike else decision.reason], values | words)


DEPLOYMENT_FORMS = {
    "first_template": (
        "Deployment {name} creates a ReplicaSet for {pods}",
        "Deployment {name} 创建一个 ReplicaSet，期望 {wanted} 个 Pod",
        "A Deployment never creates Pods itself.",
        "Deployment 从不亲自创建 Pod。",
    ),
    "new_template": (
        "The template has changed, so {name} creates a ReplicaSet",
        "模板变了，于是 {name} 创建一个新的 ReplicaSet",
        "It starts with {added}, because at most {max_pods} may exist.",
        "Pod 总数最多是 {max_pods} 个，所以它从 {change} 个开始。",
    ),
    "old_template": (
        "{name} returns to a ReplicaSet that it has kept",
        "{name} 重新使用它保留的一个 ReplicaSet",
        "That ReplicaSet already has this template, and becomes the newest revision.",
        "这个 ReplicaSet 已经有相同的模板，现在成为最新的修订版本。",
    ),
    "surge": (
        "The new ReplicaSet grows by {added}, within maxSurge",
        "新的 ReplicaSet 增加 {change} 个 Pod，不超过 maxSurge",
        "The ReplicaSets wanted {counted} together, and maxSurge allows {max_pods}.",
        "各 ReplicaSet 原本共期望 {counted} 个，而 maxSurge 允许 {max_pods} 个。",
    ),
    "spare": (
        "The rollout can spare {removed}, so an old ReplicaSet shrinks",
        "上线可以减少 {removed}，于是旧的 ReplicaSet 缩容",
        "The number of available Pods is {available}, and maxUnavailable requires {min_available}.",
        "可用的 Pod 有 {available} 个，而 maxUnavailable 要求至少 {min_available} 个。",
    ),
    "spare_unavailable": (
        "Some old Pods are not available, so their ReplicaSet shrinks",
        "有些旧 Pod 不可用，于是它们的 ReplicaSet 缩容",
        "The controller removes unavailable old Pods first, because they serve no requests.",
        "不可用的旧 Pod 不处理请求，所以控制器先去掉它们。",
    ),
    "rescale": (
        "Deployment {name} wants {pods}, so it resizes its ReplicaSets",
        "Deployment {name} 期望 {wanted} 个 Pod，于是调整 ReplicaSet 的大小",
        "Their total changes from {counted} to {planned}.",
        "它们的总数从 {counted} 变为 {planned}。",
    ),
    "recreate": (
        "The strategy is Recreate, so all old Pods go first",
        "策略是 Recreate，所以先删除所有旧 Pod",
        "No Pod of {name} serves requests until a new one is ready.",
        "在新 Pod 就绪之前，{name} 没有任何 Pod 处理请求。",
        "Recreate: old Pods go first",
        "Recreate：先删除旧 Pod",
    ),
    "old_pods_run": (
        "The rollout waits until all old Pods have stopped",
        "上线在等待所有旧 Pod 停止",
        "With the strategy Recreate, two versions never run at the same time.",
        "使用 Recreate 策略时，两个版本从不同时运行。",
        "Recreate: waits for the old Pods to stop",
        "Recreate：等待旧 Pod 停止",
    ),
    "max_unavailable": (
        "The rollout waits for a new Pod to become {goal}",
        "上线在等待新 Pod {goal}",
        "{limit}{delay}",
        "{limit}{delay}",
        "waits for a new Pod to be {goal}",
        "等待新 Pod {goal}",
    ),
    "unavailable": (
        "Deployment {name} has {available} of {pods} available",
        "Deployment {name} 期望 {wanted} 个 Pod，{available} 个可用",
        "It waits until the others become {goal}.{delay}",
        "它在等待其余的 Pod {goal}。{delay}",
    ),
    "paused": (
        "Deployment {name} is paused",
        "Deployment {name} 已暂停",
        "It follows changes of replicas, but rolls out no template until it is resumed.",
        "它仍会跟随副本数的变化，但在恢复之前不会上线任何模板。",
        "paused: rolls nothing out",
        "已暂停：不上线任何模板",
    ),
    "history_limit": (
        "Deployment {name} deletes its oldest ReplicaSet",
        "Deployment {name} 删除它最旧的 ReplicaSet",
        "revisionHistoryLimit is {history_limit}. A deleted revision cannot be rolled back to.",
        "revisionHistoryLimit 是 {history_limit}。被删除的修订版本无法再回滚。",
    ),
    "complete": (
        "Deployment {name} has {available} of {pods} available",
        "Deployment {name} 期望 {wanted} 个 Pod，{available} 个可用",
        "Its Pods match its template, so its controller has nothing to do.",
        "它的 Pod 与模板一致，所以控制器无事可做。",
    ),
}


def describe_rollout(decision: Frozen, values: dict[str, object]) -> Reason:
    """Return the decision of a Deployment in words."""
    reason = decision.reason
    has_unavailable_old_pods = decision.old_available < decision.old_pods
    if reason == "new_template" and not decision.old_pods:
        reason = "first_template"
    elif reason == "spare" and has_unavailable_old_pods:
        reason = "spare_unavailable"
    if decision.available and not has_unavailable_old_pods:
        limit = say(
            "Deleting an old Pod now would leave only {available_without_one} available.",
            "如果现在删除一个旧 Pod，就只剩 {available_without_one} 个可用。",
            **decision,
        )
    else:
        limit = say(
            "It needs more than {min_available} available before it deletes another old Pod.",
            "可用的 Pod 超过 {min_available} 个，它才会再删除旧 Pod。",
            **decision,
        )
    is_warming_up = decision.min_ready_s > 0 and decision.ready > decision.available
    words = {
        "pods": count_pods(decision.wanted),
        "added": count_pods(decision.change),
        "removed": count_pods(-decision.change),
        "limit": limit,
        **describe_goal(decision, is_warming_up=is_warming_up),
    }
    return fill_reason(DEPLOYMENT_FORMS[reason], values | words)

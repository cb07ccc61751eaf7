"""The decisions of ReplicaSets and Deployments in words.

Each form has a headline, a sentence and a note, in English and in Chinese. It can use the facts of
the decision, and the `name` of its subject.
"""

from k8sedu.kube.views.cluster.decisions.reason import (
    Reason,
    Subject,
    count_pods,
    describe_goal,
    fill_reason,
)
from k8sedu.kube.views.cluster.picture.owners import NOTHING, read_revision
from k8sedu.language import Words, say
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
        "By default, Pods that are not ready go first, then those on crowded nodes, then newer ones.",
        "默认先删除未就绪的 Pod，其次是副本较多的节点上的，再次是较新的。",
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


def describe_count(decision: Frozen, subject: Subject) -> Reason:
    """Return the decision of a ReplicaSet in words."""
    unlike = decision.get("unlike", 0)
    words = {
        "name": subject.label,
        "pods": count_pods(decision.wanted),
        "unlike_pods": count_pods(unlike),
    }
    return fill_reason(REPLICA_SET_FORMS["unlike" if unlike else decision.reason], decision | words)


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
    "new_template_at_once": (
        "The template has changed, so {name} creates a ReplicaSet",
        "模板变了，于是 {name} 创建一个新的 ReplicaSet",
        "It starts with all {change}, because maxSurge allows that.",
        "maxSurge 允许，所以它一开始就期望全部 {change} 个。",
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
    "same_total": (
        "Deployment {name} now wants {pods}",
        "Deployment {name} 现在期望 {wanted} 个 Pod",
        "The total of its ReplicaSets stays at {counted}.",
        "它的各 ReplicaSet 的总数仍是 {counted}。",
    ),
    "recreate": (
        "The strategy is Recreate, so all old Pods go first",
        "策略是 Recreate，所以先删除所有旧 Pod",
        "This strategy leaves a gap in which no Pod of {name} is ready.",
        "这种策略会留下一段空档，其间 {name} 没有任何就绪的 Pod。",
    ),
    "old_pods_run": (
        "The rollout waits until all old Pods have stopped",
        "上线在等待所有旧 Pod 停止",
        "With the strategy Recreate, new Pods are created only after that.",
        "使用 Recreate 策略时，在那之后才创建新 Pod。",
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
    "new_pods_refused": (
        "The rollout is stuck, because its new Pods cannot be created",
        "上线卡住了，因为无法创建新 Pod",
        "{limit}",
        "{limit}",
        "its new Pods cannot be created",
        "无法创建新 Pod",
    ),
    "unavailable": (
        "Deployment {name} counts {available} of {pods} as available",
        "Deployment {name} 期望 {wanted} 个 Pod，数到 {available} 个可用",
        "It waits for the rest to become {goal}.{delay}",
        "它在等待其余的 Pod {goal}。{delay}",
    ),
    "missing": (
        "Deployment {name} counts {available} of {pods} as available",
        "Deployment {name} 期望 {wanted} 个 Pod，数到 {available} 个可用",
        "Its ReplicaSet lacks {missing}.",
        "它的 ReplicaSet 缺少 {missing}。",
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
        "Deployment {name} deletes an old, empty ReplicaSet",
        "Deployment {name} 删除一个旧的空 ReplicaSet",
        "revisionHistoryLimit is {history_limit}. A deleted revision cannot be rolled back to.",
        "revisionHistoryLimit 是 {history_limit}。被删除的修订版本无法再回滚。",
    ),
    "complete": (
        "Deployment {name} counts {available} of {pods} as available",
        "Deployment {name} 期望 {wanted} 个 Pod，数到 {available} 个可用",
        "Its rollout is complete, so its controller has nothing to do.",
        "它已上线完成，所以控制器无事可做。",
    ),
}


def describe_rollout(decision: Frozen, subject: Subject) -> Reason:
    """Return the decision of a Deployment in words."""
    replica_sets = _list_replica_sets(subject)
    missing = decision.wanted - len(subject.list_active_pods(*replica_sets))
    form = _choose_form(decision, missing)
    if form == "max_unavailable" and replica_sets and _has_only_refusals(subject, replica_sets[-1]):
        form = "new_pods_refused"
    is_warming_up = decision.min_ready_s > 0 and decision.ready > decision.available
    words = {
        "name": subject.label,
        "pods": count_pods(decision.wanted),
        "added": count_pods(decision.change),
        "removed": count_pods(-decision.change),
        "missing": count_pods(missing),
        "limit": _describe_limit(decision),
        **describe_goal(decision, is_warming_up=is_warming_up),
    }
    return fill_reason(DEPLOYMENT_FORMS[form], decision | words)


def _choose_form(decision: Frozen, missing: int) -> str:
    reason: str = decision.reason
    if reason == "new_template" and not decision.old_pods:
        return "first_template"
    if reason == "new_template" and decision.change == decision.wanted:
        return "new_template_at_once"
    if reason == "spare" and _has_unavailable_old_pods(decision):
        return "spare_unavailable"
    if reason == "rescale" and not decision.change:
        return "same_total"
    return "missing" if reason == "unavailable" and missing > 0 else reason


def _has_unavailable_old_pods(decision: Frozen) -> bool:
    return bool(decision.old_available < decision.old_pods)


def _describe_limit(decision: Frozen) -> Words:
    """Say why a rollout cannot delete another old Pod."""
    if decision.available and not _has_unavailable_old_pods(decision):
        return say(
            "Deleting an old Pod now would leave only {available_without_one} available.",
            "如果现在删除一个旧 Pod，就只剩 {available_without_one} 个可用。",
            **decision,
        )
    # As in Kubernetes, an old Pod counts toward the minimum even if it is unavailable.
    return say(
        "It keeps at least {pods}, counting all old ones and the available new ones.",
        "旧 Pod 与可用的新 Pod 合计，它至少保留 {pods}。",
        pods=count_pods(decision.min_available),
    )


def _list_replica_sets(subject: Subject) -> list[str]:
    """Return the ReplicaSets of a Deployment, with the newest revision last."""
    states = subject.frame.get("sets", NOTHING).items()
    names = (f"ReplicaSet/{key}" for key, state in states if state.owner == subject.name)
    return sorted(names, key=lambda name: read_revision(subject.frame, name))


def _has_only_refusals(subject: Subject, replica_set: str) -> bool:
    """Return whether a ReplicaSet cannot create Pods, and has none that is still starting."""
    decision = subject.frame.get("decisions", NOTHING).get(replica_set, NOTHING)
    return "refusal" in decision and all(pod.ready for pod in subject.list_active_pods(replica_set))

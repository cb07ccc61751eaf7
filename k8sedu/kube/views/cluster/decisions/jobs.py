"""The decisions of Jobs in words."""

from k8sedu.kube.views.cluster.decisions.reason import Reason, Subject, count_pods, fill_reason
from k8sedu.trace import Frozen

JOB_FORMS = {
    "too_few": (
        "Job {name} has work left, so it creates {changed}",
        "Job {name} 还有工作没有完成，于是创建 {changed}",
    ),
    "too_many": (
        "Job {name} may run {wanted_pods} now, so it deletes {change}",
        "Job {name} 现在可以运行 {wanted_pods}，于是删除 {change} 个",
    ),
    "backoff": (
        "Job {name} waits before it replaces a failed Pod",
        "Job {name} 在等待，暂不替换失败的 Pod",
        "The back-off doubles with each failure in a row, up to a limit.",
        "每连续失败一次，退避时间加倍，直到上限。",
    ),
    "suspended": (
        "Job {name} is suspended",
        "Job {name} 已挂起",
        "While suspend is true, a Job deletes its active Pods and starts none.",
        "suspend 为 true 时，Job 删除活动的 Pod，也不启动新的 Pod。",
    ),
    "satisfied": (
        "Job {name} has {active_pods} active",
        "Job {name} 有 {active_pods} 处于活动状态",
    ),
}


def describe_work(decision: Frozen, subject: Subject) -> Reason:
    """Return the decision of a Job in words."""
    words = {
        "name": subject.label,
        "changed": count_pods(decision.get("change", 0)),
        "wanted_pods": count_pods(decision.wanted),
        "active_pods": count_pods(decision.counted),
    }
    return fill_reason(JOB_FORMS[decision.reason], decision | words)

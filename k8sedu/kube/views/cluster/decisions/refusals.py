"""A decision that cannot be carried out, because its write keeps failing."""

import re

from k8sedu.kube.views.cluster.decisions.reason import Reason, Subject, count_pods, fill_reason
from k8sedu.language import Words
from k8sedu.trace import Frozen

REFUSING_ERRORS = ("Forbidden", "Invalid", "AlreadyExists")
"""The errors with which the API server objects to a request. Others say that it has failed."""
REFUSAL_FORMS = {
    "refused": (
        "{name} wants {pods}, but is refused",
        "{name} 期望 {pods}，但请求被拒绝",
        "The API server's answer to its last attempt: {message}",
        "API 服务器对它上一次尝试的应答：{message}",
    ),
    "failed": (
        "{name} wants {pods}, but its writes fail",
        "{name} 期望 {pods}，但写入一直失败",
        "The error of its last attempt: {message}",
        "它上一次尝试的错误：{message}",
    ),
    "name_taken": (
        "{name} cannot create {pod}: the name is taken",
        "{name} 无法创建 {pod}：名字已被占用",
        "A Pod named {pod} already exists, and this StatefulSet does not own it.",
        "名为 {pod} 的 Pod 已经存在，而且不属于这个 StatefulSet。",
    ),
}


def describe_failed_write(decision: Frozen, subject: Subject, title: Words) -> Reason:
    """Return why the decision about an object with this kind and name has had no effect."""
    # Before 0.9.0, only refusals were recorded.
    form = "refused" if decision.get("error", "Forbidden") in REFUSING_ERRORS else "failed"
    if _is_name_taken(decision, subject):
        form = "name_taken"
    values = {
        "name": title,
        "pods": count_pods(decision.wanted),
        "pod": decision.get("pod", ""),
        "message": shorten_refusal(decision.refusal),
    }
    return fill_reason(REFUSAL_FORMS[form], values)


def _is_name_taken(decision: Frozen, subject: Subject) -> bool:
    """Return whether a Pod of another owner, or of none, has the name that a StatefulSet needs."""
    if decision.get("error") != "AlreadyExists" or "pod" not in decision:
        return False
    _, namespace, _ = subject.name.split("/")
    namesake = subject.frame.pods.get(f"{namespace}/{decision.pod}")
    return namesake is not None and namesake.owner != subject.name


def shorten_refusal(message: str) -> str:
    """Return a refusal without the name of the Pod, which differs in every attempt.

    >>> shorten_refusal('pods "web-x2k9d" is forbidden: exceeded quota: q')
    'exceeded quota: q'
    """
    return re.sub(r'^\w+ "[^"]*" is (forbidden|invalid): ', "", message)

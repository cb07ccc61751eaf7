"""What keeps a Pod from running, in one line below its row."""

import re
from collections.abc import Iterable
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.views.cluster.budgets import describe_budget, find_blocking_budget
from k8sedu.kube.views.cluster.decisions.refusals import REFUSING_ERRORS, shorten_refusal
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.cluster.picture.owners import NOTHING, is_silent, list_claims
from k8sedu.language import Words, say
from k8sedu.trace import Frozen

CRASHED = ("CrashLoopBackOff", "Error", "OOMKilled")
LOST_NODE_FORMS = {
    "Terminating": (
        "{node} cannot confirm that {pod} has stopped, so it stays Terminating",
        "{node} 无法确认 {pod} 已停止，所以它一直处于终止中",
    ),
    "ready": (
        "{node} has stopped reporting, but the API server still lists {pod} as ready",
        "{node} 已停止上报，但 API 服务器仍认为 {pod} 就绪",
    ),
    "counted": (
        "{node} has stopped reporting, and {pod} still counts until it is deleted",
        "{node} 已停止上报；{pod} 在被删除之前仍被计入",
    ),
    "unowned": (
        "{pod} is assigned to {node}, which has stopped reporting",
        "{pod} 被分配在 {node} 上，而这个节点已停止上报",
    ),
}
WARNINGS = ("Unhealthy", "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox")
"""The reasons of events that say why a Pod is not ready, where its status does not."""


class Problem(NamedTuple):
    """A problem. Those with a lower rank explain more."""

    rank: int
    text: Words


def describe_refusal(decision: Frozen | None) -> Problem | None:
    """Return the API server's refusal of a decision, if there is one."""
    if decision is None or "refusal" not in decision:
        return None
    forms = "refused: {x}", "被拒绝：{x}"
    if decision.get("error", "Forbidden") not in REFUSING_ERRORS:
        forms = "write error: {x}", "写入出错：{x}"
    return Problem(0, say(*forms, x=shorten_refusal(decision.refusal)))


def find_budget_problem(frame: Frozen, key: str) -> Problem | None:
    """Return the disruption budget that keeps a Pod on a cordoned node, if one does."""
    budget = find_blocking_budget(frame, key)
    return Problem(2, describe_budget(frame, budget)) if budget else None


def find_pod_problem(key: str, pod: Frozen, node: Frozen | None) -> Problem | None:
    """Return what is wrong with a Pod or its node."""
    phase = pod["phase"]
    if node is not None and is_silent(node) and (pod["counts"] or phase == "Terminating"):
        state = "counted" if pod["owner"] else "unowned"
        state = "ready" if pod["ready"] else state
        forms = LOST_NODE_FORMS.get(phase, LOST_NODE_FORMS[state])
        text = say(*forms, node=label_object(pod.node), pod=label_object(key))
        return Problem(2 if pod["counts"] else 3, text)
    if "held_by" in pod:
        forms = (
            "{pod} stays Terminating as long as it has the finalizer {x}",
            "只要 {pod} 还有终结器（finalizer）{x}，它就一直处于终止中",
        )
        return Problem(3, say(*forms, pod=label_object(key), x=pod.held_by))
    if pod["ready"] or phase == "Terminating":
        return None
    if obstacle := pod.get("obstacle"):
        cause = _shorten_obstacle(obstacle)
        if "ImagePull" in phase and "pull" not in cause:
            cause = f"{phase}, {cause}"  # a registry's "manifest unknown" says little by itself
        text = say("{pod}: {x}", "{pod}：{x}", pod=label_object(key), x=cause)
        return Problem(1 if pod["counts"] else 4, text)
    if pod["counts"] and phase.removeprefix("Init:") in CRASHED:
        return Problem(1, _describe_crash(key, pod, node or NOTHING))
    return None


def _describe_crash(key: str, pod: Frozen, node: Frozen) -> Words:
    """Describe a Pod whose container has failed. It counts until its own phase is final."""
    _, findings = node.get("findings", NOTHING).get(key, [(0, NOTHING)])[-1]
    failures = [
        topics.exit for topics in findings.values() if topics.get("exit", NOTHING).get("code")
    ]
    ending = max(failures, key=attrgetter("time_ms"), default=NOTHING)
    forms = "{pod}: {phase}", "{pod}：{phase}"
    # A run from before 0.9.0 has no findings, but a restart shows that the policy allows one.
    if ending.get("is_restartable", pod["restarts"]) or pod["phase"].endswith("CrashLoopBackOff"):
        forms = (
            "{pod}: {phase}; a kubelet restarts containers in the same Pod",
            "{pod}：{phase}；容器的重启由 kubelet 在同一个 Pod 中进行",
        )
    elif ending.get("policy") == "Never":
        forms = (
            "{pod}: {phase}; with restartPolicy Never, a container is not restarted",
            "{pod}：{phase}；restartPolicy 是 Never 时，容器不重启",
        )
    return say(*forms, pod=label_object(key), phase=pod["phase"])


def find_warning(frame: Frozen, keys: Iterable[str]) -> Words | None:
    """Return the latest recent warning about one of these Pods, such as a failed probe."""
    key_by_subject = {f"Pod/{key.rpartition('/')[2]}": key for key in keys}
    for subject, _, reason, message, _ in reversed(frame.get("events", NOTHING)):
        if reason in WARNINGS and subject in key_by_subject:
            pod = frame.pods[key_by_subject[subject]]
            if (reason == "Unhealthy") != (pod.phase == "Running"):
                continue  # the Pod is past that stage, or the event is about an earlier namesake
            if message.startswith("Multi-Attach") and not _has_disk_elsewhere(frame, pod):
                continue  # the event outlives its cause
            name = label_object(key_by_subject[subject])
            return say("{pod}: {x}", "{pod}：{x}", pod=name, x=message.strip().partition("\n")[0])
    return None


def _has_disk_elsewhere(frame: Frozen, pod: Frozen) -> bool:
    disks = frame.get("disks", NOTHING)
    return any(disks[key].node not in {"", pod.node} for key in list_claims(pod) if key in disks)


def _shorten_obstacle(message: str) -> str:
    """Drop what the scheduler says about its attempts to make room.

    >>> _shorten_obstacle("0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes")
    '0/1 nodes are available: 1 Insufficient cpu'
    """
    cause = re.split(r"\.? (?:no new claims to deallocate|preemption:)", message)[0]
    return " ".join(cause.split()).rstrip(".")

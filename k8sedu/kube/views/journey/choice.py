"""Judge every workload, choose the worst, and count the others.

The worst is the one with the most severe obstacle, which the user most needs to see. Pods, Services
and workloads are `History` lists here: `[0]` is an object's first write, and `[-1]` its last.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.object_history import SYSTEM, History, Subject, SubjectError
from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.views.journey.facts import Facts, Obstacle, Rejection
from k8sedu.kube.views.journey.obstacles import find_obstacle, rank_obstacle
from k8sedu.kube.views.journey.rejections import is_outage
from k8sedu.language import Words, join_with_commas, say

GROUPS = {
    "fails": ("{n} failing ({x})", "{n} 个失败（{x}）"),
    "likely fails": ("{n} likely failing ({x})", "{n} 个很可能失败（{x}）"),
    "unfinished": ("{n} undecided ({x})", "{n} 个尚无结论（{x}）"),
    "idle": ("{n} without a Pod ({x})", "{n} 个没有 Pod（{x}）"),
    "works": ("{n} working", "{n} 个正常"),
}
MAX_NAMED = 3


class Judgment(NamedTuple):
    """A workload or a Service, with its worst Pod and what stops that."""

    subject: Subject
    obstacle: Obstacle | None


def choose_subject(facts: Facts, only: str | Iterable[str] | None, kind: str = "Pod") -> Judgment:
    """Return what `only` names, or else the worst. A picture prefers objects of one `kind`.

    Raises:
        SubjectError: the run has no such object.
    """
    histories = facts.histories
    if only is not None:
        named = histories.find(only, kind)
        return _judge_worst_pod(facts, named, histories.list_pods(named))
    services = [
        _judge_worst_pod(facts, service, histories.list_pods(service))
        for service in histories.list_services()
    ]
    if services and kind == "Service":
        return max(services, key=_rank_service)
    workloads = [_judge_worst_pod(facts, *group) for group in histories.group_pods()]
    failing = [service for service in services if service.obstacle or not workloads]
    if not workloads and not failing:
        raise SubjectError(
            "this run has no Pod to follow; add the manifest of a workload, such as a Deployment"
        )
    return max([*workloads, *failing], key=_rank_judgment)


def _judge_worst_pod(facts: Facts, named: History, pods: Sequence[History]) -> Judgment:
    """Judge the worst Pod of an object, and then the worst Service that is meant for that Pod."""

    def judge(pod: History | None, service: History | None) -> Judgment:
        subject = Subject(named, pod, service)
        return Judgment(subject, find_obstacle(replace(facts, subject=subject, rejection=None)))

    # Replicas that wait for a node differ only in their names, so one per owner is enough.
    pending = {
        _name_owner(pod): pod
        for pod in pods
        if not pod.latest.spec.node_name and not pod[-1].is_gone
    }
    scheduled = [pod for pod in pods if pod.latest.spec.node_name]
    candidates = [*scheduled, *pending.values()] or pods
    judgments = [judge(pod, None) for pod in candidates]
    if named.latest.kind == "CronJob":  # its latest Job may just have begun
        decided = [
            judgment
            for judgment in judgments
            if judgment.obstacle is None or judgment.obstacle.is_final
        ]
        judgments = decided or judgments
    worst = max(judgments or [judge(None, None)], key=_rank_judgment)
    pod = worst.subject.pod
    if named.latest.kind == "Service":
        return judge(pod, named)
    services = [
        service
        for service in facts.histories.list_services()
        if pod and facts.histories.is_for(service, pod)
    ]
    return max((judge(pod, service) for service in services), key=_rank_service, default=worst)


def _name_owner(pod: History) -> str:
    return str((pod.latest.controller or pod.latest).name)


def _rank_judgment(judgment: Judgment) -> tuple[Any, ...]:
    """Among equals, prefer the newest Pod, which the last command has caused."""
    history = judgment.subject.in_etcd
    is_user_object = history.latest.namespace != SYSTEM
    is_workload = judgment.subject.named.latest.kind != "Service"
    return (
        rank_obstacle(judgment.obstacle),
        is_workload,
        is_user_object,
        not history[-1].is_gone,
        history[0].revision,
    )


def _rank_service(judgment: Judgment) -> tuple[Any, ...]:
    """Prefer a Service that still exists, then a worse obstacle, then one that clients can use."""
    service = judgment.subject.service
    assert service is not None
    pod = judgment.subject.pod
    is_selected = pod is not None and selects(service.latest, pod.latest)
    # A headless Service has the string "None" as its cluster IP.
    has_clients = service.latest.spec.cluster_ip != "None" and service.latest.namespace != SYSTEM
    return not service[-1].is_gone, rank_obstacle(judgment.obstacle), is_selected, has_clients


def choose_rejection(
    rejections: Sequence[Rejection], obstacle: Obstacle | None
) -> Rejection | None:
    """Return the refused write to show instead of an obstacle: its cause, or else a worse fault."""
    if obstacle and obstacle.outcome != "unfinished":
        # Keep the rejections of the object that the Pod lacks. `missing` begins with kind and
        # name, whereas a rejection's key is (kind, namespace, name).
        missing = obstacle.missing[:2] if obstacle.missing else None
        rejections = [
            rejection for rejection in rejections if (rejection.key[0], rejection.key[2]) == missing
        ]
    # An invalid object comes before a write that failed in an outage.
    return min(rejections, key=is_outage, default=None)


def count_others(facts: Facts) -> Iterator[Words]:
    """Yield a sentence on the workloads that the journey does not follow, if there are any."""
    groups: dict[str, list[str]] = {group: [] for group in GROUPS}
    for root, pods in facts.histories.group_pods():
        if root[-1].is_gone or any(root is history for history in facts.lineage):
            continue
        obstacle = _judge_worst_pod(facts, root, pods).obstacle
        outcome = obstacle.outcome if obstacle else "works"
        groups["idle" if obstacle and obstacle.is_idle else outcome].append(root.latest.name)
    counts = []
    for group, names in groups.items():
        if names:
            first_names = [*names[:MAX_NAMED], "…"] if len(names) > MAX_NAMED else names
            counts.append(say(*GROUPS[group], n=len(names), x=", ".join(first_names)))
    if counts:
        yield say("Other workloads: {x}", "其他工作负载：{x}", x=join_with_commas(counts))

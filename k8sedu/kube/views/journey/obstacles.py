"""Find the first obstacle of a journey. This module has those before a Pod exists.

`facts.lineage` has the histories of the user's workload and its descendants, down to the Pod. An
obstacle's `rests_on` names assumptions: the cluster has only the user's objects ("complete"), or
the nodes that we have invented ("nodes"). The picture has room for two excerpts of evidence.
"""

from typing import Any

from k8sedu.kube.api.errors import ApiError, Culprit
from k8sedu.kube.apiserver.object_history import WORKLOADS
from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.controllers.jobs.cronjob import find_first_due_ms
from k8sedu.kube.scheduler.explain.culprits import blame_labels, blame_taint
from k8sedu.kube.views.journey.facts import Facts, Obstacle
from k8sedu.kube.views.journey.manifests import name_object
from k8sedu.kube.views.journey.pod_obstacles import (
    describe_unfinished,
    diagnose_kubelet,
    diagnose_scheduling,
    quote_replicas,
    recall_dump,
)
from k8sedu.kube.views.journey.rejections import describe_rejection, find_problem
from k8sedu.kube.views.journey.service_obstacles import diagnose_service
from k8sedu.language import Words, as_bilingual, say, sentences
from k8sedu.stage.scenes.axis import duration

SEVERITY = {"unfinished": 1, "likely fails": 2, "fails": 3}
NO_POD = Words("no Pod", "没有 Pod")
WANTS_NONE = Words("asks for no Pod", "不需要 Pod")


def find_obstacle(facts: Facts) -> Obstacle | None:
    """Return what the user should repair first, or None if nothing fails."""
    if facts.rejection:
        return describe_rejection(facts, facts.rejection)
    pod_obstacle = (
        _diagnose_controller(facts) or diagnose_scheduling(facts) or diagnose_kubelet(facts)
    )
    if pod_obstacle is not None and pod_obstacle.outcome != "unfinished":
        return pod_obstacle
    # A Pod that is merely slow must not hide a wrong selector.
    obstacles = filter(None, (pod_obstacle, recall_dump(facts), diagnose_service(facts)))
    return max(obstacles, key=rank_obstacle, default=None)


def rank_obstacle(obstacle: Obstacle | None) -> tuple[int, bool]:
    """Return a key by which the worst and most certain obstacle is the largest."""
    if obstacle is None:
        return 0, True
    if obstacle.is_idle:
        # A workload that wants no Pod is even less worth showing than one that works.
        return 0, False
    return SEVERITY[obstacle.outcome], obstacle.is_final and not obstacle.awaits_others


def _diagnose_controller(facts: Facts) -> Obstacle | None:
    owners = [
        history.latest for history in facts.lineage if history.latest.kind in WORKLOADS - {"Pod"}
    ]
    if not owners:
        return None
    root = owners[0]
    station = f"{owners[-1].kind} controller"
    if error := _find_refusal(facts):
        forms = "{x} cannot create all its Pods", "{x} 无法创建全部 Pod"
        refused = Words("refused", "被拒绝")
        problem = find_problem(error)
        culprits = error.culprits or (Culprit(facts.template, problem.field),)
        evidence = facts.quote(refused, *culprits) + quote_replicas(facts)
        rests_on = ("complete",) if error.missing_kind else ()
        headline = say(*forms, x=name_object(root))
        return Obstacle(
            station,
            mark=refused,
            headline=headline,
            cause=as_bilingual(f"{problem.message}."),
            evidence=evidence[:2],
            rests_on=rests_on,
        )
    return None if facts.pod else _explain_no_pod(facts, root, station)


def _find_refusal(facts: Facts) -> ApiError | None:
    """Return the error with which the API server has refused a controller's write, if any."""
    histories = facts.histories
    if not histories.refusals or facts.lineage[0][-1].is_gone:
        return None
    root = facts.root
    # In a rollout, the followed Pod may be an old one.
    newest = histories.list_lineage(histories.find_last_child(facts.lineage[0]))
    keys = [history.latest.metadata.uid for history in (*newest, *facts.lineage)]
    if root.kind == "StatefulSet":
        # Refusals are stored under the owner's UID. The claims of the next Pod have no owner, so
        # they are looked up by their own keys.
        next_pod = f"{root.name}-{root.status.replicas or 0}"
        keys += [
            f"{root.namespace}/{claim.name}-{next_pod}"
            for claim in root.spec.volume_claim_templates
        ]
    return next(filter(None, map(histories.refusals.get, keys)), None)


def _explain_no_pod(facts: Facts, root: Any, station: str) -> Obstacle:
    """Explain a workload that is switched off, fits no node, or has not had its turn yet."""
    headline = say("{x} has no Pod", "{x} 没有 Pod", x=name_object(root))
    spec = root.document()["spec"]
    for field, value in (("replicas", 0), ("paused", True), ("suspend", True)):
        if spec.get(field) == value:
            cause = say("It has {x}.", "它设置了 {x}。", x=f"{field}: {str(value).lower()}")
            evidence = facts.quote(WANTS_NONE, Culprit(root, f"spec.{field}"))
            services = facts.state.services.values()
            empty_services = (
                service
                for service in services
                if not any(selects(service, pod) for pod in facts.state.pods)
            )
            # Having no Pod is a failure only if it leaves a Service without endpoints.
            is_needed = any(selects(service, facts.template) for service in empty_services)
            return Obstacle(
                station,
                mark=NO_POD,
                headline=headline,
                cause=cause,
                evidence=evidence,
                is_idle=not is_needed,
            )
    # The status of a DaemonSet is also zero before its controller has seen it.
    if (
        root.kind == "DaemonSet"
        and root.status.observed_generation
        and not root.status.desired_number_scheduled
    ):
        cause = Words(
            "No node has the labels that it selects, without a taint that it does not tolerate.",
            "没有哪个节点既带有它选择的标签，又没有它不能容忍的污点。",
        )
        nodes = facts.histories.list_objects("Node")
        culprits_per_node = (
            [*blame_labels(facts.template, node), *blame_taint(facts.template, node)]
            for node in nodes
        )
        closest_miss = min(culprits_per_node, key=len, default=[])
        evidence = facts.quote(Words("no node", "无节点"), *closest_miss)
        obstacle = Obstacle(
            station,
            mark=NO_POD,
            headline=headline,
            cause=cause,
            evidence=evidence[:2],
            rests_on=("nodes",),
        )
        return facts.ask_for(obstacle, "Node")
    evidence = facts.quote(Words("not due yet", "还没到时间"), Culprit(root, "spec.schedule"))
    obstacle = describe_unfinished(facts, station, headline)
    if root.kind != "CronJob":
        return obstacle
    if due_ms := find_first_due_ms(root):
        due = say(
            "Its first Job is due at {x}.",
            "第一个 Job 的计划时间是 {x}。",
            x=duration(due_ms * 1_000),
        )
        obstacle = obstacle._replace(cause=sentences(due, obstacle.cause))
    return obstacle._replace(evidence=evidence, is_idle=True)

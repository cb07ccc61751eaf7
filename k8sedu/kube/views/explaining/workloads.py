"""Why a workload has its Pods, or lacks some. The Pod in most trouble stands for the others."""

from __future__ import annotations

from collections.abc import Iterator

from k8sedu.kube.apiserver.admission_plugins.pods import describe_missing_account
from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.kube.views.cluster.decisions.recorded import describe_decision
from k8sedu.kube.views.explaining.causes import list_spec_changes
from k8sedu.kube.views.explaining.entries import (
    describe_assumptions,
    describe_chain,
    describe_events,
    describe_history,
    describe_obstacle,
    list_scaling_reports,
    title_object,
    write_state,
)
from k8sedu.kube.views.explaining.past import MANAGER, Event, Past, read_state
from k8sedu.kube.views.explaining.pods import describe_pod, is_troubled, list_troubles
from k8sedu.kube.views.looks import FAILED, pod_state
from k8sedu.language import Words, plural, say
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Frozen

WORKLOADS = (
    *("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job"),
    *("ReplicaSet", "ReplicationController"),
)


def explain_workload(past: Past, name: str) -> Answer:
    """Explain a workload that exists."""
    state = read_state(past.now, name)
    owners = [name, *_list_owned(past, [name], "ReplicaSet", "Job")]
    pods = _list_owned(past, owners, "Pod")
    changes = list_spec_changes(past, name)
    specs = [step for step in changes if past.has_changed(step, "replicas", "images", "paused")]
    change = max(specs or changes[:1], default=None)
    pause = past.find_change(name, "paused") if state.get("paused") else None
    end = past.find_change(name, "end") if state.get("end") else None
    problems = _explain_missing_pods(past, owners, pods) + _explain_worst_pod(past, pods)
    # The number of a DaemonSet's Pods is a result, and not what its user has asked for.
    is_scaled_to_zero = state.get("replicas") == 0 and not name.startswith("DaemonSet/")
    if not (pods or problems or end or is_scaled_to_zero):
        problems = describe_obstacle(past, name)
    if problems and change is not None and change.kind == "create":
        change = None  # every workload was created, so that explains no problem
    causes = describe_chain(past, change, pause, end) + _explain_autoscaling(past, name)
    creations = [step for pod in pods for step in past.list_life(pod)[:1] if step.kind == "create"]
    if not problems and creations and (change is None or max(creations) > change):
        causes += describe_chain(past, max(creations))
    history = describe_history(past, [step for owner in owners for step in past.list_life(owner)])
    if name.startswith("CronJob/") and changes:
        history += describe_events(
            past.list_events(name, "JobAlreadyActive", "MissSchedule", since=changes[0])
        )
    facts = list(_list_facts(past, state, owners, pods))
    return Answer(
        write_state(title_object(name), *facts),
        causes + problems + explain_decision(past, name) + describe_assumptions(past, pods),
        history,
        targets=pods,
    )


def _list_owned(past: Past, owners: list[str], *kinds: str) -> list[str]:
    return [
        f"{kind}/{key}"
        for kind in kinds
        for key, state in past.frame.get(GROUPS[kind], {}).items()
        if state.owner in owners
    ]


def _explain_worst_pod(past: Past, pods: list[str]) -> list[Entry]:
    troubled = [pod for pod in pods if is_troubled(past, pod)]
    if not troubled:
        return []
    name = max(troubled, key=lambda pod: _rank_trouble(read_state(past.now, pod)))
    return [*list_troubles(past, name), Entry(past.time_us, describe_pod(past, name))]


def explain_decision(past: Past, name: str) -> list[Entry]:
    """Return the latest decision about an object, in the words of the picture."""
    decision = past.decisions.get(name)
    if decision is None:
        return []
    return [Entry(decision.time_us, describe_decision(name, decision, past.frame).text)]


def _rank_trouble(pod: Frozen) -> tuple[bool, bool, bool, int]:
    """Prefer a Pod that its owner still waits for, and then one that has failed."""
    return pod.counts and not pod.ready, pod_state(pod) in FAILED, not pod.ready, pod.created_us


def _list_facts(
    past: Past, state: Frozen, owners: list[str], pods: list[str]
) -> Iterator[str | Words]:
    if owners[0].startswith("CronJob/"):
        yield Words(plural(len(owners) - 1, "Job"), f"{len(owners) - 1} 个 Job")
    if not state:
        return
    if "completions" in state:
        yield state.end
        forms = (
            "{succeeded} of {completions} succeeded, {failed} failed, {active} active",
            "需要 {completions} 个成功，已成功 {succeeded} 个，失败 {failed} 个，{active} 个在运行",
        )
        yield say(*forms, **state)
        return
    # The workload's own status is out of date while its controller is down.
    ready = sum(pod_state(read_state(past.now, pod)) == "Ready" for pod in pods)
    yield Words(f"{plural(state.replicas, 'Pod')} desired", f"期望 {state.replicas} 个 Pod")
    yield say("{n} reported ready", "{n} 个报告就绪", n=ready)
    if state.get("paused"):
        yield Words("its rollout is paused", "上线已暂停")
    if state.get("condition") == "ProgressDeadlineExceeded":
        yield state.condition
    if state.get("updated", state.replicas) < state.replicas:
        yield say("{updated} up to date", "{updated} 个是最新版本", **state)
    if sum(read_state(past.now, owner).replicas > 0 for owner in owners[1:]) > 1:
        forms = (
            "its rollout may have at most {most} Pods and must keep {least} available",
            "上线期间最多 {most} 个 Pod，至少保持 {least} 个可用",
        )
        yield say(*forms, **state)


def _explain_missing_pods(past: Past, owners: list[str], pods: list[str]) -> list[Entry]:
    """Return what keeps the controllers from carrying out a workload's spec."""
    states = [read_state(past.now, pod) for pod in pods]
    workload = read_state(past.now, owners[0])
    if workload.get("end"):
        return []
    entries = []
    # A Deployment or a CronJob has its Pods created by the objects that it owns.
    for owner in owners[1:] or owners:
        count = sum(pod.counts and pod.owner == owner for pod in states)
        if count < read_state(past.now, owner).get("replicas", 1):
            # A later creation shows that a refusal is over.
            creations = [step for name in (owner, *pods) for step in past.list_life(name)[:1]]
            since = max(creations, default=past.steps[0])
            refusals = past.list_events(owner, "FailedCreate", since=since)[-1:]
            entries += _explain_missing_account(past, refusals) + describe_events(refusals)
    is_observed = workload.get("generation") == workload.get("observed")
    if not is_observed or sum(pod.counts for pod in states) != workload.get("replicas"):
        outages = [*past.list_outages(MANAGER), *past.list_api_outages()]
        losses = [
            step
            for step in (*past.list_steps("delete"), *past.list_steps("evict"))
            if outages and step > outages[0]
            if (pod := past.read_before(step, step.detail.object)).get("counts")
            and pod.owner in owners
        ]
        entries += describe_chain(past, *outages, *losses[-1:])
    return entries


def _explain_missing_account(past: Past, refusals: list[Event]) -> list[Entry]:
    """Return the deletion of the ServiceAccount for which a Pod was refused, if that is why."""
    for step in reversed(past.list_steps("delete")):
        kind, _, key = step.detail.object.partition("/")
        if kind == "ServiceAccount":
            reason = describe_missing_account(*key.split("/"))
            if any(reason in refusal.message for refusal in refusals):
                return describe_chain(past, step)
    return []


def explain_autoscaler(past: Past, name: str) -> Answer:
    """Explain a HorizontalPodAutoscaler by its latest decision."""
    workload = dict(past.frame.scaled)[name]
    facts = [say("scales {x}", "扩缩 {x}", x=title_object(workload))]
    if reports := list_scaling_reports(past, workload):
        facts.append(
            say("{least} to {most} Pods", "{least} 到 {most} 个 Pod", **reports[-1].detail)
        )
    change = past.find_change(workload, "replicas")
    causes = describe_chain(past, change) + _explain_autoscaling(past, workload)
    history = describe_history(past, [*past.list_life(name), *list_spec_changes(past, workload)])
    return Answer(write_state(title_object(name), *facts), causes, history)


def _explain_autoscaling(past: Past, workload: str) -> list[Entry]:
    """Return what a workload's autoscalers have last decided, unless they have just scaled it."""
    scalers = [name for name, target in past.frame.scaled if target == workload]
    return [
        entry
        for name in scalers
        if past.decisions.get(name, Frozen()).get("stance") != "acts"
        for entry in explain_decision(past, name)
    ]

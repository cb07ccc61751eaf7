"""Why a workload has its Pods, or lacks some. The Pod in most trouble stands for the others."""

from collections.abc import Iterator

from k8sedu.kube.apiserver.admission_plugins.pods import describe_missing_account
from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.kube.views.cluster.decisions.autoscalers import describe_outdated_check
from k8sedu.kube.views.cluster.decisions.daemon_sets import MAX_NAMED_NODES
from k8sedu.kube.views.cluster.decisions.recorded import describe_decision
from k8sedu.kube.views.cluster.decisions.validity import has_same_spec
from k8sedu.kube.views.cluster.picture.owners import (
    AUTOSCALER,
    NOTHING,
    kind_of_owner,
    read_owner,
    read_revision,
)
from k8sedu.kube.views.explaining.causes import list_spec_changes
from k8sedu.kube.views.explaining.entries import (
    describe_assumptions,
    describe_blocking_budgets,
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
from k8sedu.trace import Frozen, Step

MAX_ADOPTIONS = 3
MAX_INTERRUPTIONS = 2
INTERRUPTION_RULE = Words(
    "By default, a Job counts a deleted Pod as failed, unless its containers exit with code 0"
    " before the controller checks.",
    "Job 默认把被删除的 Pod 计为失败，除非在控制器检查之前，它的容器已经以退出码 0 退出。",
)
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
    is_paused = state.get("paused") or state.get("is_suspended")
    pause = past.find_change(name, "paused", "is_suspended") if is_paused else None
    end = past.find_change(name, "end") if state.get("end") else None
    problems = _explain_missing_pods(past, owners, pods) + _explain_worst_pod(past, name, pods)
    problems += describe_blocking_budgets(past, (pod.removeprefix("Pod/") for pod in pods))
    # The number of a DaemonSet's Pods is a result, and not what its user has asked for.
    is_scaled_to_zero = state.get("replicas") == 0 and not name.startswith("DaemonSet/")
    decision = past.current_decisions.get(name, NOTHING)
    if "refusal" in decision:
        problems += explain_decision(past, name)
    if not (pods or problems or end or is_scaled_to_zero or pause):
        problems = describe_obstacle(past, name)
    if problems and change is not None and change.kind == "create":
        change = None  # every workload was created, so that explains no problem
    # A later scaling does not say why a rollout is unfinished.
    is_rolling = state.get("updated", 0) < state.get("replicas", 0) and "updated" in state
    new_image = past.find_change(name, "images") if is_rolling else None
    if new_image is not None and new_image.kind == "create":
        new_image = None
    causes = describe_chain(past, change, new_image, pause, end) + _explain_autoscaling(past, name)
    causes += describe_chain(past, *_list_untolerated_taints(past, decision))
    creations = [step for pod in pods for step in past.list_life(pod)[:1] if step.kind == "create"]
    is_halted = end or state.get("is_suspended")
    if not (problems or is_halted) and creations and (change is None or max(creations) > change):
        causes += describe_chain(past, max(creations))
    claims = _list_claims(past, owners)
    causes += describe_chain(past, *_choose_lasting_claims(past, name, claims, [*owners, *pods]))
    lives = [step for owner in owners for step in past.list_life(owner)]
    history = describe_history(past, {step.index: step for step in (*lives, *claims)}.values())
    # They explain a Job's counts, but not why it is suspended.
    (history if pause else causes).extend(_explain_interruptions(past, name))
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


def _explain_interruptions(past: Past, name: str) -> list[Entry]:
    """Return the latest deletions of a Job's unfinished Pods, which change its counts."""
    if not name.startswith("Job/"):
        return []
    first, *_ = past.list_life(name) or past.steps
    deletions = sorted(
        step
        for step in (*past.list_steps("delete"), *past.list_steps("evict"))
        # The Job's own controller does not count the Pods that it deletes, such as to suspend.
        if step > first and step.actor != "job-controller"
        if (pod := past.read_before(step, step.detail.object)).get("counts") and pod.owner == name
    )[-MAX_INTERRUPTIONS:]
    if not deletions:
        return []
    return [*describe_chain(past, *deletions), Entry(deletions[-1].time_us, INTERRUPTION_RULE)]


def _list_untolerated_taints(past: Past, decision: Frozen) -> list[Step]:
    """Return the writes of the taints for which a DaemonSet skips nodes."""
    taintings = []
    for node, cause in decision.get("skipped", NOTHING).items():
        name = f"Node/{node}"
        taintings += [
            step
            for step in past.list_life(name)
            if cause.rule in read_state(step, name).get("full_taints", ())
            and cause.rule not in past.read_before(step, name).get("full_taints", ())
        ][-1:]
    return taintings[:MAX_NAMED_NODES]


def _list_claims(past: Past, owners: list[str]) -> list[Step]:
    """Return the steps in which these owners have adopted or released a Pod or a ReplicaSet."""
    first, *_ = past.list_life(owners[0]) or past.steps
    return [
        step
        for step in past.list_steps("update")
        if step > first and not step.detail.get("gone") and past.has_changed(step, "owner")
        if read_state(step, step.detail.object).get("owner") in owners
        or past.read_before(step, step.detail.object).get("owner") in owners
    ]


def _choose_lasting_claims(
    past: Past, name: str, claims: list[Step], owned: list[str]
) -> list[Step]:
    """Return the adoptions of what a workload has now, and the release of a Pod in its way."""
    blocker = past.current_decisions.get(name, NOTHING).get("pod")
    namespace = name.split("/")[1]
    names = {*owned, f"Pod/{namespace}/{blocker}"}
    lasting = [
        step
        for step in claims
        if step.detail.object in names and step is past.find_change(step.detail.object, "owner")
    ]
    return lasting[-MAX_ADOPTIONS:]


def _explain_worst_pod(past: Past, workload: str, pods: list[str]) -> list[Entry]:
    troubled = {pod: read_state(past.now, pod) for pod in pods if is_troubled(past, pod)}
    if not troubled:
        return []
    is_held_up = past.current_decisions.get(workload, NOTHING).get("reason") == "max_unavailable"

    def rank(pod: str) -> tuple[object, ...]:
        state = troubled[pod]
        # A rollout waits for its new Pods, whatever is wrong with the old ones.
        revision = read_revision(past.frame, state.owner) if is_held_up else 0
        return revision, *_rank_trouble(state)

    name = max(troubled, key=rank)
    return [*list_troubles(past, name), Entry(past.time_us, describe_pod(past, name))]


def explain_decision(past: Past, name: str) -> list[Entry]:
    """Return the latest decision about an object, in the words of the picture. One that is out of
    date is left out, unless it is an autoscaler's, which stands until the next check.
    """
    decision = past.decisions.get(name)
    if decision is None:
        return []
    if name in past.current_decisions or _is_just_carried_out(past, decision):
        return [Entry(decision.time_us, describe_decision(name, decision, past.frame).text)]
    if kind_of_owner(name) != AUTOSCALER:
        return []
    is_same = has_same_spec(name, decision, past.frame)
    check = describe_outdated_check(decision, has_same_spec=is_same)
    return [Entry(past.time_us, say("{a}; {b}.", "{a}；{b}。", a=check.headline, b=check.note))]


def _is_just_carried_out(past: Past, decision: Frozen) -> bool:
    """Return whether the latest step is a write of a decision to act."""
    is_fresh = decision.stance == "acts" and decision.time_us == past.now.time_us
    return is_fresh and "revision" in past.now.detail and past.now.actor in CONTROLLERS


def _rank_trouble(pod: Frozen) -> tuple[bool, bool, bool, int]:
    """Prefer a Pod that its owner still waits for, and then one that has failed."""
    return pod.counts and not pod.ready, pod_state(pod) in FAILED, not pod.ready, pod.created_us


def _list_facts(
    past: Past, state: Frozen, owners: list[str], pods: list[str]
) -> Iterator[str | Words]:
    if owners[0].startswith("CronJob/"):
        yield Words(plural(len(owners) - 1, "Job"), f"{len(owners) - 1} 个 Job")
    if state.get("is_suspended"):
        yield Words("suspended", "已挂起")
    if not state or "schedule" in state:
        return
    if "completions" in state:
        yield state.end
        forms = (
            "{succeeded} of {completions} succeeded, {failed} failed, {active} active",
            "需要 {completions} 个成功，已成功 {succeeded} 个，失败 {failed} 个，{active} 个在运行",
        )
        yield say(*forms, **state)
        if not state.end and (past.list_outages(MANAGER) or past.list_api_outages()):
            yield Words("all as last reported", "以上是最后一次上报的状态")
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
            entries += _explain_missing_account(past, refusals)
            # A decision has the same message as the event, and also exists where there is no event.
            if "refusal" not in past.current_decisions.get(owner, NOTHING):
                entries += describe_events(refusals)
            elif owner != owners[0]:
                entries += explain_decision(past, owner)
    outages = [*past.list_outages(MANAGER), *past.list_api_outages()]
    unseen = [
        step for step in list_spec_changes(past, owners[0]) if outages and step > min(outages)
    ]
    is_observed = workload.get("observed") in {None, workload.get("generation")} and not unseen
    if not is_observed or sum(pod.counts for pod in states) != workload.get("replicas"):
        losses = [
            step
            for step in (*past.list_steps("delete"), *past.list_steps("evict"))
            if outages and step > outages[0]
            if (pod := past.read_before(step, step.detail.object)).get("counts")
            and pod.owner in owners
        ]
        entries += describe_chain(past, *outages, *losses[-1:], *unseen[-1:])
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
    state = read_owner(past.frame, name)
    if state:
        forms = "{min_replicas} to {max_replicas} Pods", "{min_replicas} 到 {max_replicas} 个 Pod"
        facts.append(say(*forms, **state))
    elif reports := list_scaling_reports(past, workload):  # a run from before 0.8.0
        facts.append(
            say("{least} to {most} Pods", "{least} 到 {most} 个 Pod", **reports[-1].detail)
        )
    change = past.find_change(workload, "replicas")
    causes = describe_chain(past, change) + _explain_autoscaling(past, workload)
    if read_state(past.now, workload):  # its formula counts only the Pods that exist
        owners = [workload, *_list_owned(past, [workload], "ReplicaSet")]
        causes += _explain_missing_pods(past, owners, _list_owned(past, owners, "Pod"))
        if "refusal" in past.current_decisions.get(workload, NOTHING):
            causes += explain_decision(past, workload)
    history = describe_history(past, [*past.list_life(name), *list_spec_changes(past, workload)])
    return Answer(write_state(title_object(name), *facts), causes, history)


def _explain_autoscaling(past: Past, workload: str) -> list[Entry]:
    """Return what a workload's autoscalers have last decided, unless they have just scaled it."""
    scalers = [name for name, target in past.frame.scaled if target == workload]
    return [
        entry
        for name in scalers
        if (decision := past.current_decisions.get(name, NOTHING)).get("stance") != "acts"
        or "refusal" in decision
        for entry in explain_decision(past, name)
    ]

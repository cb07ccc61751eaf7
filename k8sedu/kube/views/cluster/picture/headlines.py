"""The title and the caption of a moment.

The title is a decision: the one that is carried out now, or else the one that matters most. The
caption gives its reason, or says what has just happened.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import POD_GONE, POD_READY, Beat, describe_beat
from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.kube.views.cluster.decisions.reason import NO_WORDS, count_pods
from k8sedu.kube.views.cluster.decisions.recorded import (
    describe_decision,
    describe_standing_decision,
    is_blocked,
    name_owner,
)
from k8sedu.kube.views.cluster.names import before_and_after, label_object, object_of
from k8sedu.kube.views.cluster.picture.board import MISSING, STRAY, Board, Row, Workload
from k8sedu.kube.views.cluster.picture.heads import count_wanted_pods, is_manager_stopped
from k8sedu.kube.views.cluster.picture.moments import DECISION, TICK, Moment
from k8sedu.kube.views.cluster.picture.owners import (
    NO_OWNER,
    NOTHING,
    OWNER_KINDS,
    STATIC,
    find_pod_owner,
    is_silent,
    kind_of_owner,
    read_owner,
    read_revision,
)
from k8sedu.kube.views.cluster.picture.problems import find_pod_problem, find_warning
from k8sedu.kube.views.looks import pod_state
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, inflect, plural, say, sentences
from k8sedu.trace import Frozen, Trace

LINE_WIDTH = 470
"""The room for a line of the script as a title, at a font size of 13 px."""
OUTAGE, REFUSAL, WAIT, PROBLEM, PROGRESS, SCALING, CALM, BYSTANDER = range(8)
"""The ranks of situations, the most urgent first."""
STARTING_STATES = ("Pending", "ContainerCreating", "Running")
AWAITED = {
    POD_READY: ("not_available", "max_unavailable", "update_limit"),
    POD_GONE: ("terminating", "old_pods_run"),
}
"""A kind of moment → the waits that it can end, before their controller has heard of it."""
OVERDUE = Words(
    "The Deployment reports ProgressDeadlineExceeded, which causes no rollback.",
    "Deployment 报告 ProgressDeadlineExceeded，这不会引起回滚。",
)
NOT_SEEN_YET = {
    POD_READY: ("{x} is ready", "{x} 已就绪"),
    POD_GONE: ("{x} is gone", "{x} 已消失"),
}
COUNT_TITLES = {
    "calm": ("{x} has {pods} ready", "{x} 有 {pods} 就绪"),
    "unconfirmed": ("{x} still lists {pods} as ready", "{x} 仍认为 {pods} 就绪"),
    "wanting": (
        "{x} wants {wanted}, has {count}; {n} ready",
        "{x} 期望 {wanted}，现有 {count}；{n} 个就绪",
    ),
    "counting": ("{x} has {pods}; {n} ready", "{x} 有 {pods}；{n} 个就绪"),
    "leaving": ("{x} is being deleted", "{x} 正在被删除"),
    "working": (
        "{x} has {succeeded} of {completions} completions",
        "{x} 已完成 {succeeded} / {completions}",
    ),
    "Complete": ("{x} is complete", "{x} 已完成"),
    "Failed": ("{x} has failed: {reason}", "{x} 已失败：{reason}"),
    "scheduled": ("{x} has the schedule {schedule}", "{x} 的时间表是 {schedule}"),
    "suspended": ("{x} is suspended, so it starts no Job", "{x} 已挂起，不启动 Job"),
}


class Headline(NamedTuple):
    """The texts of one picture."""

    title: Words
    caption: Words = NO_WORDS
    repeats_title: bool = False
    """Whether the caption only quotes the same command as the title."""


class Situation(NamedTuple):
    """How a workload stands."""

    rank: int
    headline: Headline


def write_headline(trace: Trace, moment: Moment, board: Board) -> Headline:
    """Return the title and the caption of a moment."""
    if moment.kind in SCRIPT_STEPS:
        return _describe_line(trace, moment)
    decision = moment.decisions.get(moment.decider)
    # A decision to act that has led to no step has not been carried out.
    if decision is not None and decision.stance == "acts" and (moment.steps or moment.caption):
        return _describe_action(moment.decider, decision, board.frame)
    subject = find_subject(trace, moment)
    workload = subject and board.find_workload(subject)
    situation = find_situation(board, workload)
    title = situation.headline.title
    if moment.kind in {DECISION, TICK} or not moment.steps:
        return situation.headline
    caption = describe_beat(trace, Beat(moment.kind, moment.steps, moment.last))
    # The situation has the scheduler's message without its remarks on preemption.
    is_repeated = moment.kind == "unschedulable" and situation.rank in {WAIT, PROBLEM}
    if is_repeated or (moment.kind == "end" and situation.rank < BYSTANDER):
        return situation.headline
    if moment.decisions.get(workload or "", NOTHING).get("reason") in AWAITED.get(moment.kind, ()):
        title = say(*NOT_SEEN_YET[moment.kind], x=label_object(object_of(moment.steps[-1])[1]))
    if moment.kind == "violation":
        title = Words("An invariant is violated", "违反了一条不变式")
    return Headline(title, caption)


def _describe_action(name: str, decision: Frozen, frame: Frozen) -> Headline:
    reason = describe_decision(name, decision, frame)
    replicas = (read_owner(frame, name) or NOTHING).get("replicas", decision.wanted)
    # A DaemonSet's number is in its status, which follows its decision.
    if replicas == decision.wanted or kind_of_owner(name) == "DaemonSet":
        return Headline(reason.headline, reason.sentence)
    # A slide has only the title, which must not pass the old number off as the present one.
    title = say(
        "The controller of {x} acts on an old cache",
        "{x} 的控制器按旧的缓存行动",
        x=name_owner(frame, name),
    )
    forms = (
        "Its cache has replicas: {old}, but the API server already has replicas: {n}.",
        "它的缓存中是 replicas: {old}，而 API 服务器中已经是 replicas: {n}。",
    )
    return Headline(title, say(*forms, old=decision.wanted, n=replicas))


def _describe_line(trace: Trace, moment: Moment) -> Headline:
    line, *effects = moment.steps
    script_step = read_script_step(trace.script, line)
    described_step = line
    if effects:
        # Of all that a manifest contains, a workload says most about the picture.
        described_step = max(effects, key=lambda step: object_of(step)[0] in OWNER_KINDS)
    elif not script_step.futile_line and line.index + 1 < len(trace):
        output = trace[line.index + 1]
        if output.kind == "answer" and output.detail.because == line.index and output.detail.lines:
            described_step = output
    caption = sentence(trace, described_step)
    is_quoted = described_step.kind == "command" and not script_step.futile_line
    return Headline(script_step.fit_label(LINE_WIDTH), caption, repeats_title=is_quoted)


def find_subject(trace: Trace, moment: Moment) -> str | None:
    """Return the object that a moment is about, with a Pod's owner in place of the Pod."""
    if moment.decider:
        targets = dict(trace[moment.last].expect_frame().get("scaled", ()))
        return str(targets.get(moment.decider, moment.decider))
    kind, key = object_of(moment.steps[-1]) if moment.steps else ("", "")
    if kind == "Pod":
        before, after = before_and_after(trace, moment.steps[-1])
        return find_pod_owner(after or before) if after or before else None
    return f"{kind}/{key}" if kind else None


def find_situation(board: Board, subject: str | None = None) -> Situation:
    """Return the situation of a workload, or else the most urgent one in the cluster."""
    workloads = [workload for workload in board.workloads if workload.name == subject]
    situations = [
        min(_list_situations(board, workload), key=lambda situation: situation.rank)
        for workload in workloads or board.workloads
    ]
    if outage := _describe_outage(board.frame):
        return Situation(OUTAGE, outage)
    most_urgent = min(situations, key=lambda situation: situation.rank, default=None)
    calm_workloads = [
        workload
        for workload, situation in zip(workloads or board.workloads, situations, strict=True)
        if situation.rank == CALM
    ]
    if most_urgent is None or (most_urgent.rank == CALM and len(calm_workloads) > 1):
        return Situation(BYSTANDER, _summarize_cluster(board.frame, calm_workloads))
    return most_urgent


def _describe_outage(frame: Frozen) -> Headline | None:
    """Return the outage that keeps all controllers from working, if there is one."""
    servers = [state.works for name, state in frame.components.items() if "apiserver" in name]
    if frame.etcd.members and not frame.etcd.leader:
        title = Words(
            "etcd has no leader, so no object can change", "etcd 没有领导者，任何对象都无法修改"
        )
    elif servers and not any(servers):
        title = Words(
            "The API server is down, so no object can change",
            "API 服务器已停止，任何对象都无法修改",
        )
    elif is_manager_stopped(frame):
        title = Words(
            "The controller manager is down, so no Pod is replaced",
            "控制器管理器已停止，Pod 不会被替换",
        )
    else:
        return None
    caption = Words(
        "A kubelet needs no control plane to keep containers running, or to restart them.",
        "kubelet 不依赖控制平面，就能维持和重启容器。",
    )
    return Headline(title, caption)


def _summarize_cluster(frame: Frozen, workloads: list[Workload]) -> Headline:
    """Describe a cluster without workloads, or with several that lack nothing."""
    if not workloads and frame.pods:
        # The picture is limited to a workload that does not exist now.
        return Headline(Words("The chosen workload does not exist", "所选的工作负载不存在"))
    if not workloads:
        nodes = len(frame.nodes)
        title = Words(
            f"A cluster of {plural(nodes, 'node')} without Pods", f"{nodes} 个节点，没有 Pod"
        )
        return Headline(title, Words("It has no workload.", "集群中没有工作负载。"))
    ready = sum(pod.state == "Ready" for workload in workloads for pod in workload.merged.pods)
    title = say(
        "{n} workloads have {pods} ready",
        "{n} 个工作负载共有 {pods} 就绪",
        n=len(workloads),
        pods=count_pods(ready),
    )
    if unowned := sum(not pod["owner"] for pod in frame.pods.values()):
        forms = "{x}, besides {pods} without an owner", "{x}，另有 {pods} 没有属主"
        title = say(*forms, x=title, pods=count_pods(unowned))
    if not ready:
        return Headline(title, Words("None of them has an active Pod.", "它们都没有活动的 Pod。"))
    return Headline(title, Words("All their active Pods are ready.", "它们的活动 Pod 都已就绪。"))


def _list_situations(board: Board, workload: Workload) -> Iterator[Situation]:
    frame = board.frame
    row = workload.merged
    cause = _explain_pods(board, row)
    names = [workload.name, *(member.name for member in workload.rows)]
    names += [workload.autoscaler.name] if workload.autoscaler else []
    for name in filter(board.current_decisions.__contains__, names):
        decision = board.current_decisions[name]
        is_scaling = name == names[-1] and workload.autoscaler is not None
        if "refusal" in decision:
            rank = REFUSAL
        elif is_blocked(decision):
            rank = WAIT
        elif is_scaling or (decision.stance == "rests" and _has_exception(decision)):
            rank = SCALING
        else:
            continue
        reason = describe_standing_decision(name, decision, frame)
        # The autoscaler's limits say nothing about Pods that cannot start.
        rank = PROGRESS if is_scaling and rank == WAIT and row.problem else rank
        parts = [reason.sentence] if rank == REFUSAL else [reason.sentence, cause]
        if decision.reason == "max_unavailable" and workload.rows:
            # What is wrong with an old Pod is not why the rollout waits.
            newest_row = max(workload.rows, key=lambda member: read_revision(frame, member.name))
            parts = [reason.sentence, _explain_pods(board, newest_row)]
        elif rank == WAIT and "pod" in decision:
            parts = [reason.sentence, _explain_pods(board, _narrow_row(frame, row, decision.pod))]
        if (read_owner(frame, name) or NOTHING).get("condition") == "ProgressDeadlineExceeded":
            parts.append(OVERDUE)
        caption = sentences(*(part for part in parts if part.en))
        yield Situation(rank, Headline(reason.headline, caption))
    yield _count_pods(board, workload, cause)


def _narrow_row(frame: Frozen, row: Row, name: str) -> Row:
    """Return a row with only the Pod for which a controller waits, and that Pod's problem."""
    pods = tuple(pod for pod in row.pods if pod.key.rpartition("/")[2] == name)
    states = {pod.key: frame.pods[pod.key] for pod in pods if pod.key in frame.pods}
    problems = (
        find_pod_problem(key, pod, frame.nodes.get(pod.node)) for key, pod in states.items()
    )
    return row._replace(pods=pods, problem=next(problems, None))


def _has_exception(decision: Frozen) -> bool:
    """Return whether a content controller leaves out a node, or keeps a Pod of another image."""
    return bool(decision.get("skipped") or decision.get("unlike"))


def _explain_pods(board: Board, row: Row) -> Words:
    """Return a sentence about the Pod with the worst problem, if there is one."""
    text = row.problem.text if row.problem else None
    waiting = [pod for pod in row.pods if pod.state in STARTING_STATES]
    scheduler = board.frame.components.get("kube-scheduler", NOTHING)
    if text is None and not scheduler.get("works", True) and any(not pod.node for pod in waiting):
        text = Words(
            "The scheduler is down, so new Pods get no node", "调度器已停止，新 Pod 分不到节点"
        )
    text = text or find_warning(board.frame, (pod.key for pod in waiting))
    return say("{x}.", "{x}。", x=text) if text else NO_WORDS


def _count_pods(board: Board, workload: Workload, cause: Words) -> Situation:
    """Return the situation of a workload whose controller gives no reason to wait."""
    frame = board.frame
    row = workload.merged
    if workload.name in {NO_OWNER, STATIC}:
        headline = _describe_unmanaged_pods(row)
        rank = PROBLEM if row.problem else BYSTANDER
        return Situation(rank, headline._replace(caption=cause) if cause.en else headline)
    state = read_owner(frame, workload.name)
    if state is None:
        return Situation(PROGRESS, _describe_remains(frame, workload))
    pods = [frame.pods[pod.key] for pod in row.pods if pod.state not in {MISSING, STRAY}]
    active = [pod for pod in pods if pod["counts"]]
    ready = sum(pod_state(pod) == "Ready" for pod in active)
    is_complete = not any(pod.state == MISSING for pod in row.pods) and not state.get("is_leaving")
    is_calm = is_complete and ready == len(active)
    decision = board.current_decisions.get(workload.name)
    # A skipped node or another image is not why a Pod is unready.
    if not cause.en and decision is not None and (is_calm or not _has_exception(decision)):
        cause = describe_decision(workload.name, decision, frame).sentence
    if is_calm and not row.problem and (spare := [claim for claim in row.claims if not claim.pod]):
        cause = _describe_spare_claims(len(spare))
    title = _write_count_title(board, workload.name, active, is_calm=is_calm)
    caption = cause if cause.en else _describe_progress(state, len(active), ready, is_calm=is_calm)
    rank = CALM if is_calm else PROGRESS
    return Situation(PROBLEM if row.problem else rank, Headline(title, caption))


def _write_count_title(board: Board, name: str, active: list[Frozen], *, is_calm: bool) -> Words:
    """Return how far a workload with these active Pods is from what it wants."""
    frame = board.frame
    state = read_owner(frame, name) or NOTHING
    wanted = count_wanted_pods(name, state, board.decisions.get(name))
    nodes = (frame.nodes.get(pod["node"]) for pod in active)
    if state.get("is_leaving"):
        form = "leaving"
    elif "completions" in state:
        form = state.end or "working"
    elif "schedule" in state:
        form = "suspended" if state.is_suspended else "scheduled"
    elif is_calm and any(node and is_silent(node) for node in nodes):
        form = "unconfirmed"
    elif is_calm and wanted in {None, len(active)}:
        form = "calm"
    else:
        form = "counting" if wanted is None else "wanting"
    words = {
        "x": name_owner(frame, name),
        "pods": count_pods(len(active)),
        "count": len(active),
        "n": sum(pod_state(pod) == "Ready" for pod in active),
        "wanted": wanted,
    }
    return say(*COUNT_TITLES[form], **state | words)


def _describe_unmanaged_pods(row: Row) -> Headline:
    """Describe the static Pods, or those without an owner."""
    pods = [pod for pod in row.pods if pod.state != STRAY]
    count = len(pods)
    unready = sum(pod.state != "Ready" for pod in pods)
    if row.name == STATIC:
        title = Words(
            f"{count - unready} of {plural(count, 'static Pod')} ready",
            f"{count} 个静态 Pod 中 {count - unready} 个就绪",
        )
        rule = Words(
            "A kubelet runs a static Pod from a file on its node.",
            "kubelet 根据本节点上的文件运行静态 Pod。",
        )
        return Headline(title, rule)
    title = Words(f"{plural(count, 'Pod has', 'Pods have')} no owner", f"{count} 个 Pod 没有属主")
    if row.problem and unready:
        title = Words(
            f"{plural(unready, 'Pod')} without an owner {inflect(unready, 'is', 'are')} not ready",
            f"{unready} 个没有属主的 Pod 未就绪",
        )
    rule = Words("No controller replaces such a Pod.", "这样的 Pod 不会被任何控制器替换。")
    return Headline(title, rule)


def _describe_progress(state: Frozen, active: int, ready: int, *, is_calm: bool) -> Words:
    if state.get("is_leaving"):
        return Words(
            "An object stays until its last finalizer is removed.",
            "对象要等最后一个终结器（finalizer）被移除后才会消失。",
        )
    if unready := active - ready:
        subject = plural(unready, "Pod is", "Pods are")
        return Words(f"{subject} not ready.", f"{unready} 个 Pod 未就绪。")
    if not active:
        return Words("It has no active Pod.", "它没有活动的 Pod。")
    if is_calm:
        return Words("All its active Pods are ready.", "它的活动 Pod 都已就绪。")
    return Words("It lacks a Pod that it wants.", "它还缺少所期望的 Pod。")


def _describe_remains(frame: Frozen, workload: Workload) -> Headline:
    """Describe what is left of a workload that does not exist."""
    title = say("{x} does not exist", "{x} 不存在", x=name_owner(frame, workload.name))
    if workload.merged.pods or workload.rows:
        caption = Words(
            "The garbage collector deletes objects whose owner is gone.",
            "垃圾收集器负责删除属主已不存在的对象。",
        )
        return Headline(title, caption)
    claim_count = len(workload.merged.claims)
    caption = Words("Nothing of it is in the cluster.", "集群中没有任何属于它的对象。")
    return Headline(title, _describe_spare_claims(claim_count) if claim_count else caption)


def _describe_spare_claims(count: int) -> Words:
    return Words(
        f"{plural(count, 'claim has', 'claims have')} no Pod. By default, a claim outlives its Pod.",
        f"有 {count} 个申领没有 Pod。默认情况下，申领不随 Pod 删除。",
    )

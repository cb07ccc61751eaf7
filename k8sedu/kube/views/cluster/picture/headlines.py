"""The title and the caption of a moment.

The title is a decision: the one that is carried out now, or else the one that matters most. The
caption gives its reason, or says what has just happened.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import Beat, describe_beat
from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.kube.views.cluster.decisions.reason import NO_WORDS, count_pods
from k8sedu.kube.views.cluster.decisions.recorded import (
    describe_decision,
    is_blocked,
    name_owner,
)
from k8sedu.kube.views.cluster.names import before_and_after, label_object, object_of
from k8sedu.kube.views.cluster.picture.board import MISSING, Board, Row, Workload
from k8sedu.kube.views.cluster.picture.heads import is_manager_stopped
from k8sedu.kube.views.cluster.picture.moments import DECISION, TICK, Moment
from k8sedu.kube.views.cluster.picture.owners import (
    NO_OWNER,
    NOTHING,
    find_pod_owner,
    is_silent,
    read_owner,
)
from k8sedu.kube.views.cluster.picture.problems import find_warning
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, inflect, plural, say, sentences
from k8sedu.trace import Frozen, Trace

LINE_WIDTH = 470
"""The room for a line of the script as a title, at a font size of 13 px."""
OUTAGE, REFUSAL, WAIT, PROBLEM, PROGRESS, SCALING, CALM, BYSTANDER = range(8)
"""The ranks of situations, the most urgent first."""
STARTING_STATES = ("Pending", "ContainerCreating", "Running")
AWAITED = {
    "Pod ready": ("not_available", "max_unavailable", "update_limit"),
    "end Pod": ("terminating", "old_pods_run"),
}
"""A kind of moment → the waits that it ends, before their controller has heard of it."""
OVERDUE = Words(
    "It reports ProgressDeadlineExceeded, but does not roll back.",
    "它报告 ProgressDeadlineExceeded，但不会自动回滚。",
)
NOT_SEEN_YET = {
    "Pod ready": ("{x} is ready", "{x} 已就绪"),
    "end Pod": ("{x} is gone", "{x} 已消失"),
}


class Headline(NamedTuple):
    """The texts of one picture."""

    title: Words
    caption: Words = NO_WORDS


class Situation(NamedTuple):
    """How a workload stands."""

    rank: int
    headline: Headline
    reason: str = ""
    """That of the decision behind it."""


def write_headline(trace: Trace, moment: Moment, board: Board) -> Headline:
    """Return the title and the caption of a moment."""
    if moment.kind in SCRIPT_STEPS:
        return _describe_line(trace, moment)
    decision = moment.decisions.get(moment.decider)
    if decision is not None and decision.stance == "acts":
        reason = describe_decision(moment.decider, decision, board.frame)
        return Headline(reason.headline, reason.sentence)
    subject = find_subject(trace, moment)
    situation = find_situation(board, subject and board.find_workload(subject))
    title = situation.headline.title
    if moment.kind in {DECISION, TICK} or not moment.steps:
        return situation.headline
    caption = describe_beat(trace, Beat(moment.kind, moment.steps, moment.last))
    # The situation has the scheduler's message without its remarks on preemption.
    is_repeated = moment.kind == "unschedulable" and situation.rank in {WAIT, PROBLEM}
    if is_repeated or (moment.kind == "end" and situation.rank < BYSTANDER):
        return situation.headline
    for kind, reasons in AWAITED.items():
        if moment.kind.startswith(kind) and situation.reason in reasons:
            title = say(*NOT_SEEN_YET[kind], x=label_object(object_of(moment.steps[-1])[1]))
    if moment.kind == "violation":
        title = Words("An invariant is violated", "违反了一条不变式")
    return Headline(title, caption)


def _describe_line(trace: Trace, moment: Moment) -> Headline:
    line, *effects = moment.steps
    script_step = read_script_step(trace.script, line)
    described_step = line
    if effects:
        # Of all that a manifest contains, a workload says most about the picture.
        described_step = max(
            effects, key=lambda step: "replicas" in before_and_after(trace, step)[1]
        )
    elif not script_step.futile_line and line.index + 1 < len(trace):
        output = trace[line.index + 1]
        if output.kind == "answer" and output.detail.because == line.index and output.detail.lines:
            described_step = output
    return Headline(script_step.fit_label(LINE_WIDTH), sentence(trace, described_step))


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
    calm_count = sum(situation.rank == CALM for situation in situations)
    if most_urgent is None or (most_urgent.rank == CALM and calm_count > 1):
        return Situation(BYSTANDER, _summarize_cluster(board))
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
        "Running Pods keep running, and their kubelets still restart crashed containers.",
        "运行中的 Pod 照常运行，kubelet 仍会重启崩溃的容器。",
    )
    return Headline(title, caption)


def _summarize_cluster(board: Board) -> Headline:
    pods = [pod for workload in board.workloads for pod in workload.merged.pods]
    nodes = len(board.frame.nodes)
    if not pods:
        title = Words(
            f"A cluster of {plural(nodes, 'node')} without Pods", f"{nodes} 个节点，没有 Pod"
        )
        return Headline(title, Words("It has no workload.", "集群中没有工作负载。"))
    title = say(
        "{n} workloads have {pods} ready",
        "{n} 个工作负载共有 {pods} 就绪",
        n=len(board.workloads),
        pods=count_pods(sum(pod.state == "Ready" for pod in pods)),
    )
    return Headline(title, Words("No controller has anything to do.", "所有控制器都无事可做。"))


def _list_situations(board: Board, workload: Workload) -> Iterator[Situation]:
    frame = board.frame
    row = workload.merged
    cause = _explain_pods(board, row)
    names = [workload.name, *(member.name for member in workload.rows)]
    names += [workload.autoscaler.name] if workload.autoscaler else []
    for name in filter(board.decisions.__contains__, names):
        decision = board.decisions[name]
        is_scaling = name == names[-1] and workload.autoscaler is not None
        if "refusal" in decision:
            rank = REFUSAL
        elif is_blocked(decision):
            rank = WAIT
        elif is_scaling or (decision.stance == "rests" and _has_exception(decision)):
            rank = SCALING
        else:
            continue
        reason = describe_decision(name, decision, frame)
        # The autoscaler's limits say nothing about Pods that cannot start.
        rank = PROGRESS if is_scaling and rank == WAIT and row.problem else rank
        parts = [reason.sentence] if rank == REFUSAL else [reason.sentence, cause]
        if (read_owner(frame, name) or NOTHING).get("condition") == "ProgressDeadlineExceeded":
            parts.append(OVERDUE)
        caption = sentences(*(part for part in parts if part.en))
        yield Situation(rank, Headline(reason.headline, caption), decision.reason)
    yield _count_pods(board, workload, cause)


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
    state = read_owner(frame, workload.name)
    counted = [pod for pod in row.pods if frame.pods.get(pod.key, NOTHING).get("counts")]
    ready = sum(pod.state == "Ready" for pod in counted)
    values = {"x": name_owner(frame, workload.name), "pods": count_pods(len(counted)), "n": ready}
    if workload.name == NO_OWNER:
        verb = "has" if len(row.pods) == 1 else "have"
        title = Words(
            f"{plural(len(row.pods), 'Pod')} {verb} no owner", f"{len(row.pods)} 个 Pod 没有属主"
        )
        if row.problem and ready < len(row.pods):
            unready = len(row.pods) - ready
            title = Words(
                f"{plural(unready, 'Pod')} without an owner {inflect(unready, 'is', 'are')} not ready",
                f"{unready} 个没有属主的 Pod 未就绪",
            )
        caption = Words("No controller replaces such a Pod.", "这样的 Pod 不会被任何控制器替换。")
        return Situation(
            PROBLEM if row.problem else BYSTANDER, Headline(title, cause if cause.en else caption)
        )
    if state is None:
        return Situation(PROGRESS, _describe_remains(frame, workload))
    is_counting = "replicas" in state
    is_calm = ready == len(counted) and not any(pod.state == MISSING for pod in row.pods)
    nodes = (frame.nodes.get(frame.pods[pod.key].node) for pod in counted)
    if is_counting and is_calm and any(node and is_silent(node) for node in nodes):
        title = say("{x} still lists {pods} as ready", "{x} 仍认为 {pods} 就绪", **values)
    elif is_counting and is_calm:
        title = say("{x} has {pods} ready", "{x} 有 {pods} 就绪", **values)
    elif is_counting:
        title = say(
            "{x} {counts}; {n} ready", "{x} {counts}；{n} 个就绪", counts=row.counts[0], **values
        )
    elif "schedule" in state:
        title = say("{x} starts a Job on its schedule", "{x} 按时间表启动 Job", **values)
    else:
        title = say("{x}: {counts}", "{x}：{counts}", counts=row.counts[0], **values)
    decision = board.decisions.get(workload.name)
    if not cause.en and decision is not None and decision.stance != "acts":
        cause = describe_decision(workload.name, decision, frame).sentence
    if is_calm and (spare_claims := [claim for claim in row.claims if not claim.pod]):
        cause = _describe_spare_claims(len(spare_claims))
    rank = CALM if is_calm else PROGRESS
    caption = cause if cause.en else _describe_progress(len(counted), ready, is_calm=is_calm)
    return Situation(PROBLEM if row.problem else rank, Headline(title, caption))


def _describe_progress(counted: int, ready: int, *, is_calm: bool) -> Words:
    if unready := counted - ready:
        subject = plural(unready, "Pod is", "Pods are")
        return Words(f"{subject} not ready yet.", f"{unready} 个 Pod 尚未就绪。")
    if is_calm and ready:
        return Words("All of its running Pods are ready.", "它的 Pod 中，正在运行的都已就绪。")
    if is_calm:
        return Words("None of its Pods is running.", "它没有正在运行的 Pod。")
    return Words("Not all of its Pods exist yet.", "它的 Pod 还没有全部创建出来。")


def _describe_remains(frame: Frozen, workload: Workload) -> Headline:
    """Describe what is left of a workload that does not exist."""
    title = say("{x} does not exist", "{x} 不存在", x=name_owner(frame, workload.name))
    if workload.merged.pods or workload.rows:
        caption = Words(
            "The garbage collector deletes what it owned.", "垃圾收集器会删除原本属于它的对象。"
        )
        return Headline(title, caption)
    claim_count = len(workload.merged.claims)
    caption = Words("Nothing of it is in the cluster.", "集群中没有任何属于它的对象。")
    return Headline(title, _describe_spare_claims(claim_count) if claim_count else caption)


def _describe_spare_claims(count: int) -> Words:
    return Words(
        f"A claim outlives its Pod: {plural(count, 'claim has', 'claims have')} no Pod now.",
        f"申领不随 Pod 删除：现在有 {count} 个申领没有 Pod。",
    )

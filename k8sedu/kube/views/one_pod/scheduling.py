"""The scheduler's attempts for one Pod of a cluster: the last one in full, after the results of
the earlier ones. It ends with the revision of the binding, or with why the Pod is Pending.

A `Moment` is one step of the animation, and its board has the queue and a row for each node. An
attempt's `repeats` counts consecutive tries with the same result; it is 0 for a Pod never tried.
"""

from collections import Counter
from collections.abc import Sequence
from typing import Any

from k8sedu.kube.apiserver.object_history import History, Version
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.scheduler.preemption.evaluator import NEVER, TERMINATING
from k8sedu.kube.scheduler.reasons import UNEVEN
from k8sedu.kube.scheduler.views.cycle import cycle_moments
from k8sedu.kube.scheduler.views.cycle_board import CycleBoards
from k8sedu.kube.scheduler.views.node_rows import QUEUES, section
from k8sedu.kube.scheduler.views.picture.film import draw_film
from k8sedu.kube.views.one_pod.pending import explain_no_attempt, find_cause
from k8sedu.language import Words, join_with_commas, plural, say, sentences
from k8sedu.stage.animation.document import Document
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.scenes.axis import duration
from k8sedu.workload.views.decision.board import Moment, Section, Task

NARROWEST_NAME = 130
"""The smallest width, in px, to which a headline shortens the Pod's name."""
NOT_STORED = Words("But this binding has not reached etcd.", "但这次绑定没有写入 etcd。")
LOST = Words(
    "The Pod is bound, but the node’s kubelet is down or cut off, so nothing starts the Pod.",
    "Pod 已经绑定，但节点的 kubelet 已停止或失联，所以 Pod 无法启动。",
)


def scheduling_film(
    attempts: Sequence[ObservedAttempt], history: History, *, is_node_lost: bool = False
) -> Document:
    """Return the animation of a Pod's attempts. `history` has every stored version of the Pod.
    `is_node_lost` says that the kubelet of its node is down or cut off.
    """
    moments = [_build_moments(attempt, history, is_last=False)[-1] for attempt in attempts[:-1]]
    moments += _build_moments(attempts[-1], history, is_last=True)
    pod = history.latest
    if is_node_lost and not pod.status.start_time:
        cause = say("{x} does not respond", "{x} 没有响应", x=pod.spec.node_name)
        moments.append(
            moments[-1]._replace(title=_write_pending_title(pod.name, cause), caption=LOST)
        )
    # The nodes are those of an attempt, which can be long before the end of the run.
    moments = [
        moment._replace(board=moment.board._replace(clock_us=moment.time_us)) for moment in moments
    ]
    return draw_film(moments, title=say("Scheduling {pod}", "调度 {pod}", pod=history.title))


def _build_moments(attempt: ObservedAttempt, history: History, *, is_last: bool) -> list[Moment]:
    """Return the steps of one attempt, which ends in a nomination, a failure or a binding."""
    cycle = cycle_moments(CycleBoards(attempt.explanation, attempt.preemption))
    if not attempt.repeats:
        untried = _explain_untried_pod(cycle[0], history.latest)
        return [untried._replace(time_us=history[-1].time_us)]
    cause_by_node = {
        name: find_cause(attempt, name)
        for name, filter_status in attempt.explanation.verdicts.items()
        if not filter_status.is_success
    }
    moments = [_add_cluster_context(moment, attempt, cause_by_node) for moment in cycle]
    outcome = moments[-1]
    if outcome.kind == "bind":
        binding = _find_binding(history, attempt.time_us) if is_last else None
        if binding is None:
            # The binding has failed or is still under way, so stop at the step before it.
            moments.pop()
            moments[-1] = moments[-1]._replace(caption=NOT_STORED)
        else:
            moments[-1] = _add_binding(outcome, binding)
    elif outcome.kind != "nominate" and cause_by_node:
        moments[-1] = _add_causes(outcome, attempt, cause_by_node, is_last=is_last)
    return moments


def _find_binding(history: History, since_us: int) -> Version | None:
    """Return the first version of the Pod that a binding wrote at or after a time."""
    for version in history:
        if version.verb == "bind" and version.time_us >= since_us:
            return version
    return None


def _add_binding(moment: Moment, binding: Version) -> Moment:
    """Give a step the time and the revision at which etcd stored the binding."""
    title = say(
        "{pod} is bound to {node} at revision {n}",
        "{pod} 绑定到 {node}，修订版本为 {n}",
        pod=binding.object.name,
        node=binding.object.spec.node_name,
        n=binding.revision,
    )
    return moment._replace(time_us=binding.time_us, title=title)


def _add_cluster_context(
    moment: Moment, attempt: ObservedAttempt, cause_by_node: dict[str, Words]
) -> Moment:
    """Give a moment its time, the rest of the queue, and the manifest's words for rejections."""
    rows = []
    for row in moment.board.rows:
        filter_status = attempt.explanation.verdicts[row.name]  # what the scheduler decided
        mark = row.verdict  # what the node's row shows at this step
        # A "cross" rejects the node. A shortage (`asks`) and a skew already have their numbers.
        if mark and mark.sign == "cross" and not mark.asks and UNEVEN not in filter_status.reasons:
            mark = mark._replace(reasons=(cause_by_node[row.name],))
        rows.append(row._replace(verdict=mark))
    queue = _add_waiting_pods(moment.board.queue, attempt)
    board = moment.board._replace(rows=tuple(rows), queue=queue)
    return moment._replace(time_us=attempt.time_us, board=board)


def _add_waiting_pods(queue: Sequence[Section], attempt: ObservedAttempt) -> tuple[Section, ...]:
    """Add the cluster's other waiting Pods to the queue of a cycle, which knows only its own Pod.

    The result has a section for each of the scheduler's queues that is not empty.
    """
    tasks_by_title = {shown.title: shown.tasks for shown in queue}
    sections = []
    for queue_name, (title, _) in QUEUES.items():
        tasks = list(tasks_by_title.get(title, ()))
        for waits_in, key, priority in attempt.waiting:
            if waits_in == queue_name:
                tag = "" if priority == attempt.explanation.pod.priority else str(priority)
                tasks.append(Task(key.removeprefix("default/"), role="grey", tag=tag))
        if tasks:
            sections.append(section(queue_name, tasks))
    return tuple(sections)


def _add_causes(
    moment: Moment, attempt: ObservedAttempt, cause_by_node: dict[str, Words], *, is_last: bool
) -> Moment:
    """Put the reasons why the Pod is Pending into the title and the caption of a step."""
    counts = Counter(cause_by_node.values()).most_common()
    cause, _ = counts[0]
    caption = _describe_failure(attempt)
    if len(counts) > 1:
        cause = say("{n} different causes", "有 {n} 种原因", n=len(counts))
        causes = join_with_commas(
            say("{why} ({nodes})", "{why}（{n} 个节点）", why=reason, nodes=plural(n, "node"), n=n)
            for reason, n in counts[:3]
        )
        caption = say("The main causes: {x}.", "主要原因：{x}。", x=causes)
    forms = "The nodes are shown at {time}. {rest}", "图为 {time} 时的尝试。{rest}"
    if is_last:
        forms = (
            "The nodes are shown at {time}, the last attempt. {rest}",
            "图为 {time} 时的最近一次尝试。{rest}",
        )
    caption = say(*forms, time=duration(attempt.time_us), rest=caption)
    return moment._replace(
        title=_write_pending_title(attempt.explanation.pod.name, cause), caption=caption
    )


def _describe_failure(attempt: ObservedAttempt) -> Words:
    """Return how often an attempt has had its result, and why preemption has not changed it."""
    failure = Words("No node has passed the filter.", "没有节点通过过滤。")
    if attempt.repeats > 1:
        failure = say(
            "In {n} attempts in a row, no node has passed the filter.",
            "连续 {n} 次尝试，都没有节点通过过滤。",
            n=attempt.repeats,
        )
    if attempt.preemption is None:
        return failure
    why = Words("Preemption has not helped.", "抢占也无济于事。")
    if NEVER in attempt.preemption.status.reasons:
        why = Words("Its preemptionPolicy is Never.", "它的 preemptionPolicy 是 Never。")
    elif TERMINATING in attempt.preemption.status.reasons:
        why = Words("Its victims are still terminating.", "它的牺牲者仍在终止。")
    return sentences(failure, why)


def _explain_untried_pod(moment: Moment, pod: Any) -> Moment:
    """Say why the scheduler has never tried a Pod."""
    spec = pod.spec
    cause, caption = explain_no_attempt(pod)
    title = _write_pending_title(pod.name, cause)
    if spec.node_name:
        title = say(
            "nodeName: {x} bypasses the scheduler", "nodeName: {x} 绕过了调度器", x=spec.node_name
        )
        caption = Words(
            "Nothing checks in advance that this node exists or has room.",
            "没有任何组件事先检查这个节点是否存在、是否放得下。",
        )
    queue = moment.board.queue
    if not spec.scheduling_gates:
        queue = (section("outside", queue[0].tasks),)
    board = moment.board._replace(queue=queue, task=None, stage=None)
    return moment._replace(board=board, title=title, caption=caption)


def _write_pending_title(name: str, cause: Words) -> Words:
    """Return a headline. In little room, the cause matters more than the Pod's name."""
    forms = "{pod} is Pending: {why}", "{pod} 保持 Pending：{why}"
    labels = name, label_name(name), label_name(name, NARROWEST_NAME)
    wordings = (say(*forms, pod=label, why=cause) for label in labels)
    return choose_slide_caption(*wordings, say("Pending: {why}", "Pending：{why}", why=cause))

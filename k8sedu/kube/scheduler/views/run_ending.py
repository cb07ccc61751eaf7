"""The last moment of a run. Its caption says what the nodes alone would leave unexplained."""

from collections.abc import Iterator, Sequence

from k8sedu.kube.scheduler.frames import KubeParts, frame_of
from k8sedu.kube.scheduler.views.footnotes import (
    read_event,
)
from k8sedu.kube.scheduler.views.plugin_colors import word_reason
from k8sedu.kube.scheduler.views.run_board import RunBoards
from k8sedu.kube.scheduler.views.run_preemption import (
    explain_choice,
    explain_no_preemption,
    has_failed_to_preempt,
)
from k8sedu.kube.scheduler.views.run_source import RunSource
from k8sedu.kube.scheduler.views.run_state import (
    describe_blocked_drain,
    describe_change,
    describe_control_plane,
    describe_stranded_pods,
    explain_halted_evictions,
    explain_hold,
    list_stranded_pods,
    list_undetected_nodes,
)
from k8sedu.kube.scheduler.views.run_words import describe_undetected_failure, shorten_pod_key
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say, sentences
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.trace import Step, Trace
from k8sedu.workload.pod_steps import merge_joins
from k8sedu.workload.views.decision.board import Board, Moment
from k8sedu.workload.views.line_steps import NO_EFFECT, add_lines
from k8sedu.workload.views.past import list_few
from k8sedu.workload.views.points import PAGE_LETTERS, describe_ending, join_ending


def explain_end(trace: Trace, shown: Sequence[Moment], noun: Words, boards: RunBoards) -> Moment:
    """Return the last moment with why a Pod is still pending, or else with the last change."""
    title, why = describe_ending(list(trace), noun, word_reason, letters=PAGE_LETTERS)
    end = shown[-1]._replace(board=shown[-1].board.complete(), title=title, caption=why)
    if outage := describe_control_plane(frame_of(trace[-1]).more):
        return end._replace(caption=outage)
    if end.board.queue:
        if remark := next(_explain_waiting(trace, end.board, boards), None):
            brief = _choose_brief(title, (remark, _take_first_sentence(remark)))
            return end._replace(caption=remark, brief=brief)
        _, brief = describe_ending(list(trace), noun, word_reason)
        return end._replace(brief=brief)
    if wordings := next(_explain_losses(trace, boards), None):
        return end._replace(caption=wordings[0], brief=_choose_brief(title, wordings))
    last = next((moment for moment in reversed(shown) if moment.kind in {"place", "delete"}), None)
    if last is None:
        return end
    end = end._replace(caption=_describe_last_change(trace, last))
    # Keep showing the last decision, unless it would hide the notes about evicted Pods.
    has_notes = any(row.verdict for row in end.board.rows)
    if has_notes or not _has_same_nodes(trace[last.step], trace[-1]):
        return end
    board = last.board._replace(clock_us=end.time_us, footnotes=end.board.footnotes)
    if board.outcome:
        board = board._replace(outcome=say("scheduled to {x}", "已调度到 {x}", x=board.chosen))
    return end._replace(board=board)


def _choose_brief(title: Words, wordings: Sequence[Words]) -> Words:
    """Return the wording that a slide has room for after the title."""
    by_caption = {join_ending(title, wording): wording for wording in wordings}
    return by_caption[choose_slide_caption(*by_caption, lines=2)]


def _take_first_sentence(text: Words) -> Words:
    english, period, _ = text.en.partition(". ")
    chinese, full_stop, _ = text.zh.partition("。")
    return Words(english + period.rstrip(), chinese + full_stop)


def _describe_last_change(trace: Trace, last: Moment) -> Words:
    """Return the last binding or deletion, unless the script has done something since."""
    for step in reversed(merge_joins(add_lines(trace))):
        if step.kind == "place" or step.time_us <= last.time_us:
            break
        if step.kind != NO_EFFECT and (event := read_event(step)):
            brief = join_with_commas((event.kind, *event.targets[:1]), as_bilingual(" "))
            line = brief if event.targets else event.text
            return say("No Pod was placed after “{x}”.", "“{x}”之后没有再放置 Pod。", x=line)
    return Words(f"Last: {last.title.en}.", f"最后：{last.title.zh}。")


def _explain_waiting(trace: Trace, board: Board, boards: RunBoards) -> Iterator[Words]:
    """Yield what matters more than the reasons of the last try, the most important first."""
    kube = frame_of(trace[-1]).more
    pending = [key for key, pod in kube.pods.items() if not pod.node]
    yield from filter(None, (explain_hold(kube, key) for key in pending))
    yield from _explain_missing_replicas(trace)
    if board.task:
        pending = [key for key in pending if shorten_pod_key(key) == board.task.name]
    refusals = [step for step in trace.where("refuse") if step.detail.pod in pending]
    if not refusals:
        return
    refusal = refusals[-1]
    if change := describe_change(frame_of(refusal), frame_of(trace[-1])):
        yield say(
            "The last try was at {time:.1f} s, before {change}.",
            "最近一次尝试在 {time:.1f} 秒，此后 {change}。",
            time=refusal.time_us / 1e6,
            change=change,
        )
    if obstacle := explain_no_preemption(refusal, boards.profile):
        yield obstacle
    if has_failed_to_preempt(refusal):
        yield Words(
            "Preemption does not help: no node fits once all its lower-priority Pods are gone.",
            "抢占无济于事：任何节点移走所有低优先级 Pod 后，都不能通过过滤。",
        )


def _explain_losses(trace: Trace, boards: RunBoards) -> Iterator[tuple[Words, ...]]:
    """Yield what is amiss although no Pod is pending, the most important first. Each reason
    has its wordings, the longest first.
    """
    frame = frame_of(trace[-1])
    kube = frame.more
    if stranded := describe_stranded_pods(frame):
        node = kube.pods[list_stranded_pods(frame)[0]].node
        halt = explain_halted_evictions(frame, node)
        yield (sentences(stranded, halt), stranded) if halt else (stranded,)
    occupied = {pod.node for pod in kube.pods.values()}
    if nodes := [name for name in list_undetected_nodes(frame) if name in occupied]:
        yield (describe_undetected_failure(*nodes),)
    for name in kube.nodes:
        if budget := describe_blocked_drain(boards, frame, trace[-1].time_us, name):
            yield (budget,)
    yield from zip(_explain_missing_replicas(trace))
    for step in reversed(trace.where("nominate")):
        pod = kube.pods.get(step.detail.pod)
        if pod and pod.node == step.detail.node and (why := explain_choice(step)):
            yield _word_preemption(step, why)


def _word_preemption(nomination: Step, why: Words) -> tuple[Words, Words]:
    detail = nomination.detail
    count = len(detail.victims)
    full_text = say(
        "{pod} preempted {victims} on {node} ({why}).",
        "{pod} 在 {node} 上抢占了 {victims}（{why}）。",
        pod=shorten_pod_key(detail.pod),
        victims=Words(plural(count, "Pod"), f"{count} 个 Pod"),
        node=detail.node,
        why=why,
    )
    templates = "Preemption chose {x} ({why}).", "抢占选中了 {x}（{why}）。"
    return full_text, say(*templates, x=detail.node, why=why)


def _explain_missing_replicas(trace: Trace) -> Iterator[Words]:
    for keys in RunSource(trace.steps).list_ordered_replicas():
        if remark := explain_missing_replica(keys, frame_of(trace[-1]).more):
            yield remark


def explain_missing_replica(keys: Sequence[str], kube: KubeParts) -> Words | None:
    """Return what a StatefulSet with these ordered Pods is waiting for, if anything."""
    pods = kube.pods
    # Ordered replicas start one by one, so the first that is not running holds up the others.
    unready = [key for key in keys if key not in pods or pods[key].phase != "Running"]
    missing = [key for key in unready if key not in pods]
    if not missing or unready[0] not in pods:
        return None
    return say(
        "The StatefulSet creates {x} only after {y} is ready.",
        "StatefulSet 要等 {y} 就绪后才创建 {x}。",
        x=list_few([shorten_pod_key(key) for key in missing]),
        y=shorten_pod_key(unready[0]),
    )


def _has_same_nodes(earlier: Step, later: Step) -> bool:
    """Return whether the verdicts of an earlier step still describe the nodes."""
    before = frame_of(earlier)
    after = frame_of(later)
    return before.machines == after.machines and before.more.nodes == after.more.nodes

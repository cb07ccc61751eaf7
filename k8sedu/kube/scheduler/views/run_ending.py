"""The last moment of a run. Its caption says what the nodes alone would leave unexplained."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.kube.scheduler.frames import KubeParts, frame_of
from k8sedu.kube.scheduler.views.footnotes import (
    read_event,
)
from k8sedu.kube.scheduler.views.plugin_colors import word_reason
from k8sedu.kube.scheduler.views.run_preemption import explain_choice, has_failed_to_preempt
from k8sedu.kube.scheduler.views.run_source import RunSource
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.trace import Step, Trace
from k8sedu.workload.pod_steps import merge_joins
from k8sedu.workload.views.decision.board import Board, Moment
from k8sedu.workload.views.line_steps import NO_EFFECT, add_lines
from k8sedu.workload.views.points import PAGE_LETTERS, describe_ending

MAX_CAPTION_LENGTH = 80
"""The number of characters that fit into a slide's caption, after the title."""


def explain_end(trace: Trace, shown: Sequence[Moment], noun: Words) -> Moment:
    """Return the last moment with why a Pod is still pending, or else with the last change."""
    title, why = describe_ending(list(trace), noun, word_reason, letters=PAGE_LETTERS)
    end = shown[-1]._replace(board=shown[-1].board.complete(), title=title, caption=why)
    if end.board.is_failing:
        return end
    if end.board.queue:
        if remark := next(_explain_waiting(trace, end.board), None):
            return end._replace(caption=remark)
        _, brief = describe_ending(list(trace), noun, word_reason)
        return end._replace(brief=brief)
    if remark := next(_explain_losses(trace), None):
        return end._replace(caption=remark)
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


def _describe_last_change(trace: Trace, last: Moment) -> Words:
    """Return the last binding or deletion, unless the script has done something since."""
    for step in reversed(merge_joins(add_lines(trace))):
        if step.kind == "place" or step.time_us <= last.time_us:
            break
        if step.kind != NO_EFFECT and (event := read_event(step)):
            brief = join_with_commas((event.kind, *event.targets[:1]), as_bilingual(" "))
            return say("No Pod was placed after “{x}”.", "“{x}”之后没有再放置 Pod。", x=brief)
    return Words(f"Last: {last.title.en}.", f"最后：{last.title.zh}。")


def _explain_waiting(trace: Trace, board: Board) -> Iterator[Words]:
    """Yield what matters more than the reasons of the last try, the most important first."""
    if any(section.key == "gated" for section in board.queue):
        yield Words("A scheduling gate is still set.", "调度门控尚未移除。")
    yield from _explain_missing_replicas(trace)
    pending = (
        [board.task] if board.task else [pod for section in board.queue for pod in section.tasks]
    )
    names = {pod.name for pod in pending}
    refusals = [step for step in trace.where("refuse") if shorten_pod_key(step.detail.pod) in names]
    if not refusals:
        return
    refusal = refusals[-1]
    old_nodes = frame_of(refusal).more.nodes
    nodes = frame_of(trace[-1]).more.nodes
    if changed := [name for name in nodes if nodes[name] != old_nodes.get(name)]:
        node_count = Words(plural(len(changed), "node"), f"{len(changed)} 个节点")
        yield say(
            "The last try was at {time} s, before {nodes} changed.",
            "最近一次尝试在 {time} 秒，此后 {nodes} 有了变化。",
            time=f"{refusal.time_us / 1e6:.1f}",
            nodes=node_count if len(changed) > 1 else changed[0],
        )
    if has_failed_to_preempt(refusal):
        yield Words(
            "Preemption does not help: no node fits once all its lower-priority Pods are gone.",
            "抢占无济于事：任何节点移走所有低优先级 Pod 后，都不能通过过滤。",
        )


def _explain_losses(trace: Trace) -> Iterator[Words]:
    """Yield why Pods are missing although none is pending, the most important first."""
    kube = frame_of(trace[-1]).more
    occupied_nodes = {pod.node for pod in kube.pods.values() if pod.phase != "Terminating"}
    if any(node.silent and name in occupied_nodes for name, node in kube.nodes.items()):
        yield Words("Pods of a lost node are not replaced yet.", "失联节点上的 Pod 尚未被替换。")
    yield from _explain_missing_replicas(trace)
    for step in reversed(trace.where("nominate")):
        pod = kube.pods.get(step.detail.pod)
        if pod and pod.node == step.detail.node and (why := explain_choice(step)):
            yield _describe_preemption(step, why)


def _describe_preemption(nomination: Step, why: Words) -> Words:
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
    if len(full_text.en) <= MAX_CAPTION_LENGTH:
        return full_text
    return say("Preemption chose {x} ({why}).", "抢占选中了 {x}（{why}）。", x=detail.node, why=why)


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
    others = f" (+{len(missing) - 1})" if len(missing) > 1 else ""
    return say(
        "The StatefulSet creates {x} only after {y} is ready.",
        "StatefulSet 要等 {y} 就绪后才创建 {x}。",
        x=shorten_pod_key(missing[0]) + others,
        y=shorten_pod_key(unready[0]),
    )


def _has_same_nodes(earlier: Step, later: Step) -> bool:
    """Return whether the verdicts of an earlier step still describe the nodes."""
    before = frame_of(earlier)
    after = frame_of(later)
    return before.machines == after.machines and before.more.nodes == after.more.nodes

"""Why connections failed: the recorded reason, and what had happened to the Pods."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain, takewhile, zip_longest

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.setting_lines import find_setting
from k8sedu.kube.proxy.views.explanation.holdups import add_last_time, explain_holdups
from k8sedu.kube.proxy.views.explanation.past import Past
from k8sedu.kube.proxy.views.runs.captions import (
    explain_refusal,
    is_bypassed,
)
from k8sedu.kube.proxy.views.runs.lines import is_unready_deletion
from k8sedu.kube.proxy.views.runs.syncs import format_period
from k8sedu.kube.proxy.views.service.moment import PodFacts
from k8sedu.kube.proxy.views.service.names import join_names
from k8sedu.kube.proxy.views.service.words import OUTCOMES
from k8sedu.language import Words, inflect, plural, say, sentences
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step

MAX_PODS = 3
"""How many Pods are named as the cause of one kind of failure."""


def explain_failures(past: Past, connections: Sequence[Step], nodes: Sequence[str]) -> list[Entry]:
    """Return the causes of the failures among these connections, the most important first.

    A change is followed until it has reached the rules of these `nodes`.
    """
    groups: dict[tuple[str, bool, str], list[Step]] = defaultdict(list)
    for step in filter(has_failed, connections):
        outcome = step.detail.get("outcome", "broken")
        is_refusal = outcome not in {"broken", "lost"}
        reason = step.detail.get("reason_code", "") if is_refusal else ""
        groups[outcome, _is_sent_to_dead_pod(past, step), reason].append(step)
    stories = []
    breaks: list[Entry] = []
    for (outcome, is_dead, _), failures in sorted(groups.items(), key=lambda pair: -len(pair[1])):
        if outcome == "broken":
            breaks += _explain_breaks(past, failures, is_dead=is_dead)
        elif outcome == "lost":
            stories.append(_explain_losses(past, failures, nodes, is_dead=is_dead))
        else:
            stories.append(_explain_refusals(past, failures))
    requests = [step for step in connections if step.kind == "request" and has_failed(step)]
    # The stories take turns, so that each keeps its beginning if the list is cut.
    counts, *turns = list(zip_longest(*stories)) or [()]
    causes = list(filter(None, chain(*turns)))
    holdups = list(explain_holdups(past, requests))
    roots = _choose_roots(past, causes)
    return [*counts, *holdups[:1], *roots, *breaks[:1], *holdups[1:], *causes, *breaks]


def _choose_roots(past: Past, causes: Sequence[Entry]) -> list[Entry]:
    """Return one entry for each line that has taken a Pod away, and those about the run's start."""
    roots: dict[object, Entry] = {}
    for entry in causes:
        if entry.step is None:
            if not entry.time_us:
                roots[entry.text] = entry
        elif past.steps[entry.step].kind in {"delete", "kill", "unready"}:
            roots.setdefault(past.question.script.find_line(entry.step) or entry.step, entry)
    return list(roots.values())


def has_failed(step: Step) -> bool:
    """Return whether a step is a request without an answer, or a connection that breaks."""
    return step.kind == "connection_broken" or step.detail.get("outcome", "answered") != "answered"


def _is_sent_to_dead_pod(past: Past, step: Step) -> bool:
    pod = past.pods.get(step.detail.endpoint)
    deaths = past.list_events(pod, "kill", "gone") if pod else []
    # The kubelet notices up to a millisecond late that a deleted Pod has stopped.
    return any(death.time_us <= step.time_us + 1_000 for death in deaths)


def _name_nodes(past: Past, steps: Sequence[Step]) -> Words:
    return join_names(sorted((step.detail.node for step in steps), key=past.nodes.index))


def _count_failures(past: Past, failures: Sequence[Step]) -> Words:
    count = len(failures)
    text = say(
        "{connections} {outcome} on {nodes}",
        "{nodes} 上有 {count} 个连接{outcome}",
        connections=plural(count, "connection is", "connections are"),
        count=count,
        outcome=OUTCOMES[failures[0].detail.outcome],
        nodes=_name_nodes(past, failures),
    )
    return add_last_time(text, failures)


def _name_pods(past: Past, steps: Sequence[Step]) -> list[Words]:
    """Return the names that the Pods of these connections have at the last of them."""
    endpoints = (step.detail.endpoint for step in steps)
    return list(dict.fromkeys(past.narrator.name_endpoint(steps[-1], key) for key in endpoints))


def describe_end(past: Past, pod: PodFacts) -> Iterator[Entry]:
    """Yield a Pod's deletion, with the time for which it still answered, or else its death."""
    ending = past.list_events(pod, "delete", "kill", "gone")
    if [step.kind for step in ending] != ["delete", "gone"] or is_unready_deletion(ending[0]):
        yield from map(past.describe, ending)
        return
    deletion, removal = ending
    grace_ms = find_setting(past.question.run, "grace_ms", deletion.time_us)
    # The kubelet notices up to a millisecond late that a deleted Pod has stopped.
    has_used_grace = 0 <= removal.time_us - deletion.time_us - 1_000 * grace_ms <= 1_000
    if not has_used_grace:  # a new Pod has taken its name before that
        yield from map(past.describe, ending)
        return
    templates = (
        "{pod} is deleted, and stops answering {time} later, at the end of its grace period.",
        "{pod} 被删除，{time}后宽限期结束，它停止响应。",
    )
    if not grace_ms:
        templates = (
            "{pod} is deleted without a grace period, so it stops answering at once.",
            "{pod} 被删除，由于没有宽限期，它立即停止响应。",
        )
    yield Entry.of(deletion, say(*templates, pod=pod.name, time=format_period(grace_ms)))


def _explain_losses(
    past: Past, losses: Sequence[Step], nodes: Sequence[str], *, is_dead: bool
) -> Iterator[Entry]:
    templates = "{count}.", "{count}。"
    if is_dead:
        templates = (
            "{count}: traffic is still sent to {pods}, which {are} gone, so the client times out.",
            "{count}：流量仍被发往已消失的 {pods}，客户端只能等到超时。",
        )
    elif all(map(is_bypassed, losses)):
        templates = (
            "{count}: IPVS has no local endpoint, and forwards to {pods} without SNAT. The reply"
            " bypasses the node, so the client discards it.",
            "{count}：IPVS 没有本节点的端点，于是不做 SNAT 就转发给 {pods}。"
            "响应不再经过该节点，所以被客户端丢弃。",
        )
    names = _name_pods(past, losses)
    verb = inflect(len(names), "is", "are")
    text = say(*templates, count=_count_failures(past, losses), are=verb, pods=join_names(names))
    last = losses[-1]
    yield Entry.of(losses[0], text)
    counts = Counter(past.pods[step.detail.endpoint] for step in losses)
    first, *others = (pod for pod, _ in counts.most_common())
    start = next(step for step in losses if step.detail.endpoint == first.endpoint)
    if is_bypassed(losses[0]) and not is_dead:
        yield from _list_withdrawals(past, losses[0])[:MAX_PODS]
        return
    if not is_dead:
        earlier = [step for step in past.list_events(first) if step.index < start.index]
        yield from map(past.describe, earlier[-1:])
        return
    yield from describe_end(past, first)
    yield from past.describe_lag(past.pods[last.detail.endpoint], nodes)
    yield from past.follow_change(
        first, past.list_events(first, "delete", "kill", "gone")[0], nodes
    )
    for pod in others[:MAX_PODS]:
        yield from describe_end(past, pod)


def _explain_breaks(past: Past, breaks: Sequence[Step], *, is_dead: bool) -> Iterator[Entry]:
    text = say(
        "{connections} to {pods} {breaks}",
        "连到 {pods} 的 {count} 个长连接中断",
        connections=plural(len(breaks), "long-lived connection"),
        count=len(breaks),
        breaks="breaks" if len(breaks) == 1 else "break",
        pods=join_names(_name_pods(past, breaks)),
    )
    text = say("{text}.", "{text}。", text=add_last_time(text, breaks))
    first = breaks[0]
    pod = past.pods[first.detail.endpoint]
    if not is_dead:
        templates = "The first breaks because {why}.", "第一个中断的原因是 {why}。"
        reason = say(*templates, why=past.narrator.explain_break(first))
        yield Entry.of(first, sentences(text, reason)) if breaks[1:] else past.describe(first)
        earlier = [step for step in past.list_events(pod) if step.index < first.index]
        yield from map(past.describe, earlier[-1:])
        return
    if all(step.detail.get("sent_to") == step.detail.endpoint for step in breaks):
        reason = Words(
            "An open connection is still sent to its Pod, even when that Pod is gone.",
            "已建立的连接仍被发往原来的 Pod，哪怕它已经消失。",
        )
        text = sentences(text, reason)
    yield Entry.of(first, text)
    yield from describe_end(past, pod)


def _explain_refusals(past: Past, refusals: Sequence[Step]) -> Iterator[Entry]:
    """Explain connections for which a node found no working endpoint."""
    first = refusals[0]
    reason = explain_refusal(first, _name_nodes(past, refusals))
    count = _count_failures(past, refusals)
    yield Entry.of(first, say("{count}: {why}.", "{count}：{why}。", count=count, why=reason))
    first_by_node = {step.detail.node: step for step in reversed(refusals)}
    policies = {node: past.find_local_policy(step.actor) for node, step in first_by_node.items()}
    hosts = {pod.node for pod in frame_of(past.steps[0]).pods.values()}
    empty_nodes = [node for node in past.nodes if policies.get(node) and node not in hosts]
    if not hosts:
        yield describe_empty_selector(past)
    elif empty_nodes:
        templates = (
            "{policy} is Local, and no Pod of the Service runs on {nodes} at the start.",
            "{policy} 为 Local，而开始时 {nodes} 上没有这个 Service 的 Pod。",
        )
        yield Entry(
            0, say(*templates, policy=policies[empty_nodes[0]], nodes=join_names(empty_nodes))
        )
    causes = [
        entry
        for refusal in (*sorted(first_by_node.values())[:MAX_PODS], refusals[-1])
        for entry in _list_withdrawals(past, refusal)
    ]
    # A Pod that is still starting explains less than the loss of those that it replaces.
    causes.sort(key=lambda entry: past.steps[entry.step or 0].kind == "start")
    yield from list(dict.fromkeys(causes))[: 2 * MAX_PODS]
    yield from _find_recovery(past, refusals[-1])


def describe_empty_selector(past: Past) -> Entry:
    """Say that a run begins without Pods."""
    templates = (
        "At the start, the selector {selector} matches no running Pod.",
        "开始时，选择算符 {selector} 没有选中任何运行中的 Pod。",
    )
    return Entry(0, say(*templates, selector=past.routing.service.selector))


def describe_initial_unready(pod: PodFacts) -> Entry:
    """Say that a Pod's manifest shows it as not ready."""
    return Entry(
        0,
        say(
            "{pod} is not ready when the run begins.", "运行开始时 {pod} 就没有就绪。", pod=pod.name
        ),
    )


def _list_withdrawals(past: Past, refusal: Step) -> list[Entry]:
    """Return why each Pod that could have taken a connection was unavailable, latest first."""
    is_local = past.find_local_policy(refusal.actor)
    entries: list[Entry] = []
    for pod in past.pods.values():
        if is_local and pod.node != refusal.detail.node:
            continue
        events = past.list_events(pod, "start", "unready", "delete", "kill", "gone")
        earlier = [step for step in events if step.index < refusal.index]
        # The deletion of a Pod that is not ready takes nothing away.
        earlier = list(takewhile(lambda step: not is_unready_deletion(step), earlier)) or earlier
        if earlier and earlier[-1].kind == "gone":
            entries += describe_end(past, pod)
        elif earlier:
            entries.append(past.describe(earlier[-1]))
        elif not pod.is_new and not frame_of(past.steps[0]).pods[pod.name].is_ready:
            entries.append(describe_initial_unready(pod))
    return sorted(entries, key=lambda entry: -entry.time_us)


def _find_recovery(past: Past, refusal: Step) -> Iterator[Entry]:
    """Yield how the Pod that ended an outage became available."""
    node = refusal.detail.node
    is_local = past.find_local_policy(refusal.actor)
    pods = (pod for pod in past.pods.values() if not is_local or pod.node == node)
    returns = [
        (step, pod)
        for pod in pods
        for step in past.list_events(pod, "ready")
        if step.index > refusal.index
        or (pod.state == "ready" and step is past.list_events(pod)[-1])
    ]
    if returns:
        step, pod = min(returns)
        yield past.describe(step)
        yield from past.describe_lag(pod, [node])
        yield from reversed(list(past.follow_change(pod, step, [node])))

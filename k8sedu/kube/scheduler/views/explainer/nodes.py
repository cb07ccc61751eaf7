"""Why a node is down or closed to Pods, and why it stays empty."""

from collections.abc import Iterator
from functools import partial

from k8sedu.kube.scheduler.views.explainer.history import NO_REBALANCING, REMOVALS, SchedulerPast
from k8sedu.kube.scheduler.views.pod_rules import SYSTEM_TAINT_PREFIX
from k8sedu.kube.scheduler.views.run_board import find_trouble
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, say, sentences
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Step
from k8sedu.workload.pod_steps import is_stranding
from k8sedu.workload.views.past import MAX_DECISIONS, list_few, quote_verdicts, write_state

CONDITION_TAINTS = tuple(
    SYSTEM_TAINT_PREFIX + key for key in ("unreachable", "unschedulable", "not-ready")
)
"""The taints that only repeat the state of a node, and follow it with a delay."""
NO_DECISION = Words("The scheduler has chosen no node since.", "此后调度器没有再选过节点。")
NOT_EXAMINED = Words("The scheduler did not examine {x}.", "调度器没有检查 {x}。")


def explain_node(past: SchedulerPast, name: str) -> Answer:
    """Return a node's state with its causes."""
    kube = past.frame.more
    now = past.question.step
    if name not in kube.nodes:
        return Answer(write_state(name, Words("not in the cluster yet", "尚未加入集群")))
    causes = [*past.explain_outage(name, now), *past.explain_cordon(name, now)]
    for taint in past.list_taints(name, now):
        if not taint.key.startswith(CONDITION_TAINTS):
            causes += past.explain_taint(name, taint, now)
    history = past.cite(
        *past.list_steps("node_crash", "node_cut_off", "node_restart", "node_back", actor=name),
        *past.list_commands(name),
        *past.list_steps("place", "finish", "fail", machine=name)[-MAX_DECISIONS:],
        *past.list_steps("terminate", node=name)[-MAX_DECISIONS:],
    )
    if marking := past.find_last("machine_down", actor=name):
        history.append(past.cite_with(marking, past.boards.profile.describe_heartbeats()))
    causes += past.explain_blocked_drain(name)
    pods = [shorten_pod_key(key) for key, pod in kube.pods.items() if pod.node == name]
    opening = dict(past.list_openings()).get(name)
    emptying = None if pods else _find_last_removal(past, name)
    # A verdict from before these steps was about a node that no longer exists in that state.
    since = max(filter(None, (opening, emptying)), key=lambda step: step.index, default=None)
    decisions = _list_lost_decisions(past, name, since)
    verdicts = [entry for step in decisions for entry in _quote_verdict(past, name, step)]
    draw = partial(past.draw_cluster, now, name)
    if since and not past.find_last("assume", after=since):
        remarks = [NO_DECISION]
        # The rule answers only why the Pods of other nodes do not come to an opened one.
        if since is opening and any(pod.node not in {"", name} for pod in kube.pods.values()):
            remarks.append(NO_REBALANCING)
        verdicts.append(past.cite_with(since, *remarks))
    if pods or causes:
        history = verdicts + history
    else:
        causes += [*verdicts, *past.cite(emptying)]
        if any(not pod.node for pod in kube.pods.values()):
            causes += past.explain_control_plane("scheduler", "apiserver")
        if decisions:
            draw = partial(past.draw_attempt, decisions[0], name)
    state = write_state(name, *_describe_node(past, name, pods))
    return Answer(state, causes, [*history, *past.cite(opening)], draw, (name,))


def _find_last_removal(past: SchedulerPast, name: str) -> Step | None:
    removals = past.list_steps(*REMOVALS, machine=name)
    return next((step for step in reversed(removals) if not is_stranding(step)), None)


def _describe_node(past: SchedulerPast, name: str, pods: list[str]) -> Iterator[Words]:
    node = past.frame.more.nodes[name]
    yield from find_trouble(node) or [Words("up", "运行中")]
    # The frame of a node's detection or return is older than its step.
    if not past.frame.machines[name].up:
        yield Words("marked as unreachable", "已被判为不可达")
    if node.unschedulable:
        yield NODE_LOOKS["cordoned"].words
    for taint in node.taints:
        if not taint.startswith(CONDITION_TAINTS):
            yield say("taint {x}", "污点 {x}", x=taint)
    yield say("has {x}", "上面有 {x}", x=list_few(pods)) if pods else Words("no Pods", "没有 Pod")


def _list_lost_decisions(past: SchedulerPast, name: str, since: Step | None) -> list[Step]:
    """Return the latest cycle that passed over a node for each of a few owners, newest first."""
    decisions: dict[str, Step] = {}
    for step in reversed(past.list_steps("assume", "refuse", after=since)):
        key = step.detail.pod
        if step.detail.get("node") != name:
            decisions.setdefault(past.pods.owner_of(key) or key, step)
    return list(decisions.values())[:MAX_DECISIONS]


def _quote_verdict(past: SchedulerPast, name: str, outcome: Step) -> Iterator[Entry]:
    if attempt := past.replay_attempt(outcome, [name]):
        cycle, moment = attempt
        templates = "**{pod} gets {x}.**", "**{pod} 选中 {x}。**"
        if outcome.kind == "refuse":
            templates = (
                "**No node passes the filter for {pod}.**",
                "**没有节点通过 {pod} 的过滤。**",
            )
        verdicts = [say(*NOT_EXAMINED, x=name)]
        if name in cycle.verdicts:
            verdicts = quote_verdicts(row for row in moment.board.rows if row.name == name)
            verdicts += past.boards.profile.explain_plugin(cycle.find_weakness(name))
        elif cycle.is_partial:
            verdicts.append(cycle.explain_partial_search())
        yield Entry.of(outcome, sentences(say(*templates, pod=cycle.name, x=cycle.node), *verdicts))

"""The sentences of an explanation: the captions of steps, Kubernetes' own events, and lines."""

from collections.abc import Iterable

from k8sedu.kube.apiserver.admission_plugins.pods import DEFAULT_TOLERATION_S
from k8sedu.kube.views.cluster.accounts import describe_assumed_accounts
from k8sedu.kube.views.cluster.beats import kind_of
from k8sedu.kube.views.cluster.budgets import describe_budget, find_blocking_budget
from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.kube.views.cluster.decisions.recorded import describe_decision, read_decisions
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.explaining.causes import trace_back
from k8sedu.kube.views.explaining.past import SCHEDULER, Event, Past, read_state, strip_name
from k8sedu.kube.views.script_steps import find_kind
from k8sedu.language import Words, join_with_commas, say, sentences
from k8sedu.sim.kinds import fill_caption
from k8sedu.stage.explanation import MAX_HISTORY, Entry
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Frozen, LineRecord, Step

AUTOSCALER = "horizontal-pod-autoscaler"
CLAIM_EVENTS = (
    "FailedBinding",
    "ProvisioningFailed",
    "WaitForFirstConsumer",
    "ExternalProvisioning",
)
UNREACHABLE = "node.kubernetes.io/unreachable:NoExecute"
TOLERATION = say(
    "By default, a Pod tolerates it for {n} s, and that of a DaemonSet for good.",
    "Pod 默认容忍它 {n} 秒，DaemonSet 的 Pod 则一直容忍。",
    n=DEFAULT_TOLERATION_S,
)


def write_state(subject: str, *facts: str | Words | None) -> Words:
    """Return "subject: fact, fact", without the facts that are None."""
    return StateRow(subject, tuple(Fact(fact) for fact in facts if fact)).text


def title_object(name: str) -> str:
    """Return an object's name for the beginning of its state.

    >>> title_object("Pod/default/web-0"), title_object("Deployment/shop/web")
    ('web-0', 'Deployment shop/web')
    """
    kind, _, key = name.partition("/")
    key = key.removeprefix("default/")
    return key if kind in {"Pod", "Node"} else f"{kind} {key}"


def describe_chain(past: Past, *steps: Step | None) -> list[Entry]:
    """Return the entries of some steps and of all their causes."""
    return [describe_step(past, step) for step in trace_back(past, *steps)]


def describe_history(past: Past, steps: Iterable[Step]) -> list[Entry]:
    """Return the entries of the latest of these steps that an animation would show."""
    visible = sorted(step for step in steps if kind_of(past.run, step))
    # Some of them will be listed as causes instead.
    return [describe_step(past, step) for step in visible[-2 * MAX_HISTORY :]]


def describe_step(past: Past, step: Step) -> Entry:
    """Return the caption of a step, with the reason that its component has recorded."""
    text = sentence(past.run, step)
    if "revision" in step.detail and (reason := _describe_reason(past, step)):
        text = sentences(text, reason)
    line = past.script.find_line(step.index)
    if line is not None and line.kind == "request":
        # Its text has a whole manifest, which may be a Secret.
        line = line._replace(text=f"request {line.arguments.method} {line.arguments.target}")
    return Entry(step.time_us, text, step.index, line)


def _describe_reason(past: Past, write: Step) -> Words | None:
    name = write.detail.object
    if write.kind == "bind":
        choice = write.expect_frame().components[SCHEDULER].get("choice")
        return _describe_choice(choice) if choice else None
    if write.actor == SCHEDULER and write.kind == "delete":
        events = past.list_events(name, "Preempted", since=write, until=write)
        forms = "{x}, which has a higher priority.", "{x}（被优先级更高的 Pod 抢占）。"
        return say(*forms, x=events[-1].message) if events else None
    before = past.read_before(write, name)
    if write.actor == AUTOSCALER and past.has_changed(write, "replicas"):
        frame = write.expect_frame()
        scaler = next((scaler for scaler, target in frame.scaled if target == name), "")
        decision = read_decisions(frame).get(scaler)
        return describe_decision(scaler, decision, frame).sentence if decision else None
    if write.kind == "status" and name.startswith("Pod/"):
        return _describe_restarts(before, read_state(write, name))
    is_tainted = UNREACHABLE in read_state(write, name).get("taints", ())
    return TOLERATION if is_tainted and UNREACHABLE not in before.get("taints", ()) else None


def _describe_restarts(before: Frozen, after: Frozen) -> Words | None:
    if after.get("restarts", 0) > before.get("restarts", 0):
        return say("This follows restart {restarts}.", "此前是第 {restarts} 次重启。", **after)
    return None


def list_scaling_reports(past: Past, workload: str) -> list[Step]:
    """Return the status updates of the autoscalers that scale a workload."""
    scalers = [scaler for scaler, target in past.frame.get("scaled", ()) if target == workload]
    return sorted(
        step for name in scalers for step in past.list_life(name) if "wanted" in step.detail
    )


def _describe_choice(choice: Frozen) -> Words:
    """Say why the scheduler has chosen a node; see `kube.sim.scheduler.summarize_choice`."""
    if choice.is_nominated:
        return Words("A preemption has made room for it there.", "抢占已经在那里为它腾出了位置。")
    if choice.feasible == 1:
        forms = "It is the only node that fits.", "只有这个节点合适。"
    elif choice.ties > 1:
        forms = (
            "That node wins a tie among the {ties} with the highest score.",
            "有 {ties} 个节点并列最高分，该节点是其中之一。",
        )
    else:
        forms = (
            "That node has the highest of {feasible} scores, and gains most from {plugin}.",
            "在 {feasible} 个参与打分的节点中，该节点得分最高，优势主要来自 {plugin}。",
        )
    if not choice.rejections:
        return say(*forms, **choice)
    rejections = join_with_commas(f"{count} {reason}" for reason, count in choice.rejections)
    return sentences(say(*forms, **choice), say("Ruled out: {x}.", "被排除：{x}。", x=rejections))


def describe_events(events: Iterable[Event]) -> list[Entry]:
    """Return one entry for each reason among some events, with its most detailed message."""
    by_reason: dict[str, list[Event]] = {}
    for event in events:
        by_reason.setdefault(event.reason, []).append(event)
    entries = []
    for similar_events in by_reason.values():
        step, subject, reason, message = max(similar_events, key=lambda event: len(event.message))
        # The event may be older than the step that first shows it, so the sentence is a state.
        forms = "{name} has the event {reason}: {message}", "{name} 有事件 {reason}：{message}"
        name = label_object(strip_name(subject))
        entries.append(
            Entry(step.time_us, say(*forms, name=name, reason=reason, message=message.strip()))
        )
    return entries


def describe_assumptions(past: Past, pods: Iterable[str]) -> list[Entry]:
    """Return what the run has assumed in order to admit these Pods."""
    states = [read_state(past.now, pod) for pod in pods]
    assumption = describe_assumed_accounts(past.frame, states)
    if assumption is None:
        return []
    forms = (
        "{x} outside your manifests. A real cluster refuses a Pod whose account is missing.",
        "{x}于你的清单之外。真实的集群会拒绝账号不存在的 Pod。",
    )
    return [Entry(past.time_us, say(*forms, x=assumption))]


def describe_blocking_budgets(past: Past, pod_keys: Iterable[str]) -> list[Entry]:
    """Return the disruption budgets that keep some of these Pods on cordoned nodes."""
    keys = dict.fromkeys(find_blocking_budget(past.frame, key) for key in pod_keys)
    budgets = (describe_budget(past.frame, key) for key in keys if key)
    return [Entry(past.time_us, say("{x}.", "{x}。", x=budget)) for budget in budgets]


def describe_unbound_claim(past: Past, name: str) -> list[Entry]:
    """Return the latest event of an object if it is a claim that has no volume."""
    disk = past.frame.disks.get(name.removeprefix("PersistentVolumeClaim/"))
    if disk is None or disk.phase != "Pending":
        return []
    first, *_ = past.list_life(name) or past.steps
    return describe_events(past.list_events(name, *CLAIM_EVENTS, since=first)[-1:])


def describe_line(line: LineRecord) -> Entry:
    """Return the entry of a line that leaves no step."""
    caption = fill_caption(find_kind(line.kind).caption, "", line.arguments)
    return Entry(line.time_us, say("From now on, {x}.", "从现在起，{x}。", x=caption), line=line)


def describe_obstacle(past: Past, name: str) -> list[Entry]:
    """Return what `run.verdict` would find wrong with an object, if anything."""
    obstacle = past.find_obstacle(name)
    return [Entry(past.time_us, obstacle)] if obstacle else []

"""The moments of a film: every change of the picture, and the steps that deserve a caption.

A moment has the steps of one instant that do the same thing. A decision to wait is not a step of
the run, so it gets a moment without steps, at the time at which it was made.
"""

from collections.abc import Iterator
from math import inf
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import EXTERNAL_CHANGE_KINDS, SCALE, kind_of
from k8sedu.kube.views.cluster.decisions.recorded import COUNTING_KINDS, read_decisions
from k8sedu.kube.views.cluster.decisions.refusals import shorten_refusal
from k8sedu.kube.views.cluster.names import before_and_after, find_in_frame, frame_before, object_of
from k8sedu.kube.views.cluster.picture.owners import kind_of_owner
from k8sedu.language import Words, say
from k8sedu.trace import Frozen, Step, Trace

DECISION = "decision"
"""The kind of a moment in which a controller decides, but writes nothing that the picture shows."""
CHANGE = "change"
"""The kind of a moment whose steps matter only because they change the picture."""
TICK = "tick"
RULE = "rule"
"""The kind of a moment whose line changes only how things behave from now on."""
DRAWN_FIELDS = {
    "Pod": ("owner", "node", "phase", "ready", "labels", "obstacle", "images", "restarts"),
    "ReplicaSet": ("owner", "replicas", "revision", "images"),
    "Deployment": ("replicas", "images", "paused", "most", "least", "condition"),
    "StatefulSet": ("replicas", "images", "start"),
    "DaemonSet": ("replicas", "images", "node_rule"),
    "Job": ("owner", "completions", "succeeded", "failed", "end"),
    "Node": ("ready", "unschedulable", "taints", "pressure", "labels"),
    "Service": ("selector",),
}
DRAWN_GROUPS = ("disks", "more_owners", "custom", "scaled", "budgets")
CONTROLLERS = {
    "ReplicaSet": "replicaset-controller",
    "ReplicationController": "replicationcontroller-controller",
    "Deployment": "deployment-controller",
    "StatefulSet": "statefulset-controller",
    "DaemonSet": "daemonset-controller",
    "Job": "job-controller",
    "HorizontalPodAutoscaler": "horizontal-pod-autoscaler",
}


class Moment(NamedTuple):
    """One picture of a film."""

    time_us: int
    kind: str
    """What happens, such as "bind Pod"; see `kind_of`."""
    last: int
    """The index of the step whose frame the picture shows."""
    decisions: Frozen
    steps: tuple[Step, ...] = ()
    decider: str = ""
    """The object whose decision this moment shows, if it shows one."""
    caption: Words | None = None
    """A caption that replaces the one from the steps."""
    brief: Words | None = None
    """A shorter wording of that caption, for a slide."""

    @property
    def actor(self) -> str:
        """The component that acts."""
        if self.steps:
            return self.steps[0].actor
        return CONTROLLERS.get(kind_of_owner(self.decider), "")


def list_moments(
    trace: Trace, start: int = 0, *, end_us: float = inf, shows_rules: bool = False
) -> list[Moment]:
    """Return the moments from a step on, which must be the first of its instant. With
    `shows_rules`, an update of kube-proxy's rules is a moment, too.
    """
    moments: list[Moment] = []
    # A component retries after an error. Show each error only once per change from outside.
    shown_problems = _list_problems_before(trace, start)
    for step in trace.steps[start:]:
        previous = frame_before(trace, step)
        news = _list_news(previous, step.expect_frame())
        silent_decisions = _list_silent_decisions(step, previous, news)
        moments += (moment for moment in silent_decisions if moment.time_us <= end_us)
        if step.time_us > end_us:
            break
        if step.kind == "conflict":
            continue  # its decision has no effect, and the controller makes it again
        if step.kind in EXTERNAL_CHANGE_KINDS:
            shown_problems.clear()
        kind = kind_of(trace, step)
        problem = _identify_problem(step)
        if problem in shown_problems or (kind == "synced" and not shows_rules):
            kind = ""
        if problem and kind:
            shown_problems.add(problem)
        if moment := _make_moment(trace, step, kind, news):
            _add_moment(moments, moment)
    rules = [rule for rule in _list_rules(trace, start) if rule.time_us <= end_us]
    return sorted([*moments, *rules], key=attrgetter("time_us", "last")) if rules else moments


def _list_rules(trace: Trace, start: int) -> Iterator[Moment]:
    """Yield the lines that leave no step, such as how an image behaves."""
    for line in trace.script:
        if line.has_run and not line.steps and start <= line.position < len(trace):
            forms = "**From now on:** {x}", "**从现在起：** {x}"
            if line.outcome == "waiting":
                forms = "**Waiting for its trigger:** {x}", "**等待触发：** {x}"
            elif line.outcome != "done":
                continue
            last = max(line.position - 1, 0)
            decisions = read_decisions(trace[last].frame)
            yield Moment(line.time_us, RULE, last, decisions, caption=say(*forms, x=line.text))


def _make_moment(trace: Trace, step: Step, kind: str, news: list[str]) -> Moment | None:
    decisions = read_decisions(step.frame)
    decider = _find_decider(trace, step) if kind else ""
    fresh_news = [name for name in news if decisions[name].time_us == step.time_us]
    if not decider and fresh_news and kind in {"", "rollout complete"}:
        decider = fresh_news[0]
        kind = kind or DECISION
    if not kind and not _changes_picture(trace, step):
        return None
    return Moment(step.time_us, kind or CHANGE, step.index, decisions, (step,), decider)


def _add_moment(moments: list[Moment], moment: Moment) -> None:
    """Append a moment, or join it to the last one."""
    last = moments[-1] if moments else None
    if last is None or last.time_us != moment.time_us or not last.steps:
        moments.append(moment)
        return
    (step,) = moment.steps
    is_same_action = (last.kind, last.decider) == (moment.kind, moment.decider) and (
        "object" in step.detail or step.kind == "synced"
    )
    if moment.kind == SCALE and object_of(step) != object_of(last.steps[-1]):
        is_same_action = False  # the old and the new ReplicaSet get separate moments
    is_effect = last.kind == "command" and step.actor == "kubectl" and "object" in step.detail
    is_afterthought = moment.kind in {CHANGE, DECISION} and step.actor == last.actor
    if is_afterthought and not is_effect and moment.decider in {"", last.decider}:
        moments[-1] = last._replace(last=moment.last, decisions=moment.decisions)
    elif is_same_action or is_effect:
        steps = (*last.steps, step)
        moments[-1] = last._replace(last=moment.last, decisions=moment.decisions, steps=steps)
    else:
        moments.append(moment)


def _list_news(previous: Frozen, frame: Frozen) -> list[str]:
    """Return the objects about which a controller has decided something that the picture shows."""
    old = read_decisions(previous)
    new = read_decisions(frame)
    if old is new:
        return []
    return [
        name
        for name, decision in new.items()
        if decision is not old.get(name)
        and _extract_shown_facts(name, decision) != _extract_shown_facts(name, old.get(name))
    ]


def _extract_shown_facts(name: str, decision: Frozen | None) -> object:
    decision = decision or Frozen()
    refusal = shorten_refusal(decision.get("refusal", ""))
    if kind_of_owner(name) in COUNTING_KINDS:
        return refusal, bool(decision.get("unlike"))  # the head of its row has the counts anyway
    if kind_of_owner(name) == "Job":
        return refusal, decision.reason if decision.get("stance") == "waits" else ""
    return refusal, decision.without("time_us", "refusal", "error", "generation")


def _list_silent_decisions(step: Step, previous: Frozen, news: list[str]) -> Iterator[Moment]:
    """Yield the decisions between the step before and this one."""
    latest = read_decisions(step.frame)
    decisions = read_decisions(previous)
    for name in sorted(news, key=lambda name: latest[name].time_us):
        if step.index and latest[name].time_us < step.time_us:
            decisions = Frozen({**decisions, name: latest[name]})
            yield Moment(latest[name].time_us, DECISION, step.index - 1, decisions, decider=name)


def _find_decider(trace: Trace, step: Step) -> str:
    """Return the object whose decision a step carries out, if there is one."""
    kind, key = object_of(step)
    frame = step.expect_frame()
    decisions = read_decisions(frame)
    candidates = []
    if step.kind == "refused":
        candidates = [name for name, decision in decisions.items() if "refusal" in decision]
    elif (kind == "Pod" and step.kind in {"create", "delete"}) or kind == "ReplicaSet":
        before, after = before_and_after(trace, step)
        owner = (after or before).get("owner", "")
        # The title keeps a Job's progress, which says more than each creation of a Pod.
        candidates = [] if kind_of_owner(owner) == "Job" else [owner]
    candidates += [name for name, target in frame.get("scaled", ()) if target == f"{kind}/{key}"]
    for name in filter(decisions.__contains__, candidates):
        is_acting = decisions[name].time_us == step.time_us and decisions[name].stance == "acts"
        if is_acting and CONTROLLERS[kind_of_owner(name)] == step.actor:
            return name
    return ""


def _changes_picture(trace: Trace, step: Step) -> bool:
    previous = frame_before(trace, step)
    frame = step.expect_frame()
    if any(previous.get(group) != frame.get(group) for group in DRAWN_GROUPS):
        return True
    kind, _ = object_of(step)
    if step.kind == "traffic" and _read_load(previous, step) != _read_load(frame, step):
        return True
    if not kind:
        # Only in a run of `kube.autoscale` do Pods change without a step of their own.
        return frame.pods is not previous.get("pods") and frame.pods != previous.get("pods")
    before, after = before_and_after(trace, step)
    return any(before.get(field) != after.get(field) for field in DRAWN_FIELDS.get(kind, ()))


def _read_load(frame: Frozen, report: Step) -> list[int | None]:
    service = find_in_frame(frame, "Service", report.detail.service)
    return [service.get(field) for field in ("per_s", "waiting", "lost")]


def _identify_problem(step: Step) -> tuple[str, str] | None:
    message = step.detail.get("message")
    return (step.kind, shorten_refusal(message)) if message else None


def _list_problems_before(trace: Trace, start: int) -> set[tuple[str, str]]:
    """Return the problems between the last change from outside and a step."""
    problems = set()
    for index in reversed(range(start)):
        step = trace[index]
        if (problem := _identify_problem(step)) and kind_of(trace, step):
            problems.add(problem)
        if step.kind in EXTERNAL_CHANGE_KINDS:
            break
    return problems

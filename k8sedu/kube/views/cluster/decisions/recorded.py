"""Find the decisions that a run has recorded, and put them into words."""

from collections.abc import Callable

from k8sedu.kube.views.cluster.decisions.autoscalers import describe_last_check, describe_scaling
from k8sedu.kube.views.cluster.decisions.daemon_sets import describe_daemons
from k8sedu.kube.views.cluster.decisions.jobs import describe_work
from k8sedu.kube.views.cluster.decisions.reason import Reason, Subject
from k8sedu.kube.views.cluster.decisions.refusals import describe_failed_write
from k8sedu.kube.views.cluster.decisions.replica_sets import describe_count, describe_rollout
from k8sedu.kube.views.cluster.decisions.stateful_sets import describe_ordinals
from k8sedu.kube.views.cluster.names import find_in_frame, label_image, label_object
from k8sedu.language import Words, say
from k8sedu.trace import Frozen, Trace

COUNTING_KINDS = ("ReplicaSet", "ReplicationController")
DESCRIBERS: dict[str, Callable[[Frozen, Subject], Reason]] = {
    **dict.fromkeys(COUNTING_KINDS, describe_count),
    "Deployment": describe_rollout,
    "StatefulSet": describe_ordinals,
    "DaemonSet": describe_daemons,
    "Job": describe_work,
    "HorizontalPodAutoscaler": describe_scaling,
}


def find_decisions(run: Trace, time_us: int, last: int) -> Frozen:
    """Return the decisions at a time after the step `last`. Some are only in the next frame."""
    known = read_decisions(run[last].frame)
    later = [
        read_decisions(step.frame)
        for step in run.steps[last + 1 : last + 2]
        if step.time_us > time_us
    ]
    silent = {
        name: decision
        for decisions in later
        for name, decision in decisions.items()
        if decision.time_us <= time_us
    }
    return Frozen({**known, **silent})


def read_decisions(frame: Frozen | None) -> Frozen:
    """Return the decisions in a frame. A run from before 0.8.0 has none."""
    decisions: Frozen = (frame or Frozen()).get("decisions", Frozen())
    return decisions


def is_blocked(decision: Frozen) -> bool:
    """Return whether a controller is refused, or waits for more than the start of its Pods."""
    is_waiting = decision.stance == "waits" and decision.reason != "unavailable"
    return is_waiting or "refusal" in decision


def describe_decision(name: str, decision: Frozen, frame: Frozen) -> Reason:
    """Return a decision about an object, such as `ReplicaSet/default/web`, in words.

    >>> decision = Frozen(stance="acts", reason="too_few", wanted=3, counted=2, change=1)
    >>> describe_decision("ReplicaSet/default/web", decision, Frozen()).headline.en
    'ReplicaSet web counted 2 of 3 Pods, so it creates 1'
    """
    kind, _, key = name.partition("/")
    title = name_owner(frame, name)
    subject = Subject(name, title if kind in COUNTING_KINDS else label_object(key), frame)
    if "refusal" in decision:
        return describe_failed_write(decision, subject, title)
    return DESCRIBERS[kind](decision, subject)


def describe_standing_decision(name: str, decision: Frozen, frame: Frozen) -> Reason:
    """Return a decision that was made earlier, and is still current (see `validity`)."""
    if name.startswith("HorizontalPodAutoscaler/") and "refusal" not in decision:
        return describe_last_check(decision, Subject(name, name_owner(frame, name), frame))
    return describe_decision(name, decision, frame)


def name_owner(frame: Frozen, name: str) -> Words:
    """Return the kind and name of an owner. A Deployment's ReplicaSet goes by its image."""
    kind, _, key = name.partition("/")
    state = find_in_frame(frame, kind, key)
    if kind == "ReplicaSet" and state.get("owner", "").startswith("Deployment/") and state.images:
        return say("ReplicaSet for {x}", "{x} 的 ReplicaSet", x=label_image(state.images[0]))
    return say("{kind} {x}", "{kind} {x}", kind=kind, x=label_object(key))

"""Whether a decision still describes a frame.

A controller learns of a change a moment later, and an autoscaler only at its next check. Until
then, the frame has a decision that was made from other facts, and is no longer the present.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping

from k8sedu.kube.views.cluster.picture.owners import (
    AUTOSCALER,
    NOTHING,
    find_workload,
    kind_of_owner,
    read_owner,
)
from k8sedu.trace import Frozen

type Pods = Mapping[str, Frozen]
"""The name of each Pod of one owner → its state."""


def select_current(decisions: Frozen, frame: Frozen) -> Frozen:
    """Return the decisions whose inputs are still those of a frame."""
    if not decisions:
        return decisions
    pods: defaultdict[str, dict[str, Frozen]] = defaultdict(dict)
    for key, pod in frame.pods.items():
        pods[pod["owner"]][key.partition("/")[2]] = pod
    for key, state in frame.get("sets", NOTHING).items():
        name = f"ReplicaSet/{key}"
        if (workload := find_workload(name, state)) != name:
            pods[workload] |= pods[name]
    return Frozen(
        {
            name: decision
            for name, decision in decisions.items()
            if _is_current(name, decision, frame, pods[name])
        }
    )


def has_same_spec(name: str, decision: Frozen, frame: Frozen) -> bool:
    """Return whether an object still exists with the spec that a decision was made from."""
    state = read_owner(frame, name)
    if state is None or state.get("is_leaving") or state.get("end"):
        return False
    # A decision from before 0.9.0 has no generation.
    return "generation" not in decision or decision.generation == state.get("generation")


def _is_current(name: str, decision: Frozen, frame: Frozen, pods: Pods) -> bool:
    if not has_same_spec(name, decision, frame):
        return False
    if "refusal" in decision:
        return True
    kind = kind_of_owner(name)
    if kind == AUTOSCALER:
        target = read_owner(frame, dict(frame.scaled).get(name, "")) or NOTHING
        return bool(decision.reason == "no_target" or target.get("replicas") == decision.wanted)
    # An action is over as soon as it is carried out.
    return decision.stance != "acts" and CHECKS.get(kind, _has_same_count)(decision, pods)


def _count_active(pods: Pods) -> int:
    return sum(pod["counts"] for pod in pods.values())


def _count_ready(pods: Pods) -> int:
    return sum(pod["counts"] and pod["ready"] for pod in pods.values())


def _has_same_count(decision: Frozen, pods: Pods) -> bool:
    return bool(decision.counted == _count_active(pods))


def _fits_rollout(decision: Frozen, pods: Pods) -> bool:
    if decision.reason == "paused":
        return True
    if decision.reason == "old_pods_run":
        return any(pod["counts"] or pod["phase"] == "Terminating" for pod in pods.values())
    return bool(decision.ready == _count_ready(pods) and decision.available <= decision.counted)


def _fits_ordinals(decision: Frozen, pods: Pods) -> bool:
    if "pod" not in decision:
        return _has_same_count(decision, pods)
    pod = pods.get(decision.pod)
    if pod is None:
        return bool(decision.reason == "stale_claim")
    if decision.reason == "terminating":
        return bool(pod.phase == "Terminating")
    return bool(pod.counts and pod.ready == decision.is_ready)


def _fits_daemons(decision: Frozen, pods: Pods) -> bool:
    if decision.reason == "terminating":
        nodes = {pod.get("only_for") for pod in pods.values() if pod["phase"] == "Terminating"}
        return nodes.issuperset(decision.nodes)
    ready = _count_ready(pods)
    return _has_same_count(decision, pods) and decision.get("ready", ready) == ready


CHECKS: dict[str, Callable[[Frozen, Pods], bool]] = {
    "Deployment": _fits_rollout,
    "StatefulSet": _fits_ordinals,
    "DaemonSet": _fits_daemons,
}
"""Kind → whether its Pods are still as its controller saw them when it decided to wait or rest."""

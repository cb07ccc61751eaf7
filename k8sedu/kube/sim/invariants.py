"""The invariants of a cluster, which hold no matter what fails. Each one has a name and a pure
predicate over one step of a run.

They are checked while a run is simulated (`kube.simulate`), in a saved trace, and in the random
runs of a search. A controller may react late, but it must never violate an invariant.
`invariant_scopes` says whose steps each one binds.

Frames share their unchanged parts, so the checks use `is` to skip steps that cannot matter. In a
frame, `sets` are the ReplicaSets. A Deployment may have at `most` so many Pods, needs at `least` so
many available ones, and `observed` is its observed generation.

Source: kubernetes, pkg/controller/deployment/util (MaxSurge, MaxUnavailable); Kubernetes
documentation, "Deployments", "Controllers".
"""

from collections import Counter
from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import NamedTuple

from k8sedu.kube.sim.invariant_scopes import SCOPES, find_scaled_deployment, sum_sets
from k8sedu.language import Words
from k8sedu.trace import Frozen, Step, Trace

INACTIVE_PHASES = ("Terminating", "Completed", "Error", "Failed", "Succeeded")
"""The phases in which a Pod does not count for its ReplicaSet. They are used for frames that do not
record whether a Pod counts.
"""


class Violation(NamedTuple):
    """A violated invariant."""

    name: str
    message: str
    step: int


class Invariant(NamedTuple):
    """One invariant and its predicate, which returns an error message, or an empty string if the
    invariant holds.
    """

    says: Words
    predicate: Callable[[Step, Frozen, Frozen], str]
    """A function that is called with a step, the frame before it and the frame after it."""


def _count_active_pods(frame: Frozen) -> Counter[str]:
    """Return the number of Pods that count for each ReplicaSet."""
    return Counter(
        [
            pod["owner"]
            for pod in frame.pods.values()
            if (pod["counts"] if "counts" in pod else pod["phase"] not in INACTIVE_PHASES)
        ]
    )


def _check_surge(step: Step, before: Frozen, after: Frozen) -> str:
    """Check the sizes that the Deployment controller gives its ReplicaSets."""
    if name := find_scaled_deployment(step, before, after):
        size = sum_sets(after, name, "replicas")
        max_pods = after.deployments[name].most
        # Scaling down lowers the limit before the sizes, so only growth is a violation.
        if size > max(max_pods, sum_sets(before, name, "replicas")):
            return f"{name} asks for {size} Pods, expected at most {max_pods}"
    return ""


def _check_replica_count(step: Step, before: Frozen, after: Frozen) -> str:
    """Check that a ReplicaSet does not get more Pods than desired. If the controller has not yet
    been notified that fewer Pods are desired, it may still create a Pod, which it deletes later.
    """
    if step.kind != "create" or after.pods is before.pods:
        return ""
    for name, count in _count_active_pods(after).items():
        replica_set = after.sets.get(name.removeprefix("ReplicaSet/"))
        if (
            replica_set is not None
            and replica_set.get("is_observed", True)
            and count > replica_set.replicas
            and count > _count_active_pods(before)[name]
        ):
            return f"{name} has {count} Pods, expected {replica_set.replicas}"
    return ""


def _check_availability(step: Step, before: Frozen, after: Frozen) -> str:
    """Check that a Deployment keeps enough available Pods. Only the Deployment controller's own
    changes count: a crash or a user may remove more.

    The controller relies on the status of its ReplicaSets. A ReplicaSet that has just deleted a Pod
    may still report it as available. If you undo the rollout at that moment, the controller deletes
    one Pod too many, as in a real cluster. So this check trusts the reported numbers, and skips a
    Deployment whose latest change was not observed yet.
    """
    if step.kind != "update" or step.actor != "deployment-controller" or after.sets is before.sets:
        return ""
    for name, deployment in after.deployments.items():
        available = _count_reported_available(after, before, name)
        previously_available = _count_reported_available(before, before, name)
        is_observed = deployment.observed == deployment.generation
        if (
            is_observed
            and available < previously_available
            and available < deployment.least <= deployment.replicas
        ):
            return f"{name} keeps {available} available Pods, expected at least {deployment.least}"
    return ""


def _count_reported_available(frame: Frozen, before: Frozen, deployment: str) -> int:
    """Return the number of Pods that a Deployment's ReplicaSets have reported as available, without
    those that this step removes.
    """
    count = 0
    for key, replica_set in frame.sets.items():
        old = before.sets.get(key)
        if replica_set.owner == f"Deployment/{deployment}" and old is not None:
            count += (
                min(old.available, replica_set.replicas)
                if replica_set.replicas < old.replicas
                else old.available
            )
    return count


def _check_one_owner(step: Step, before: Frozen, after: Frozen) -> str:
    if step.kind != "update":
        return ""
    for key, pod in after.pods.items():
        old_pod = before.pods.get(key)
        if old_pod is not None and old_pod.owner and pod.owner and old_pod.owner != pod.owner:
            return f"Pod {key} belongs to {pod.owner}, expected {old_pod.owner}, which has it"
    return ""


def _check_one_node(_: Step, before: Frozen, after: Frozen) -> str:
    """Check that no Pod starts on a second node. After a forced deletion, the containers of the
    deleted Pod may still be running when the new Pod with its name starts on its own node.
    """
    if after.nodes is before.nodes:
        return ""
    running = [pod for node in after.nodes.values() for pod in node["runs"]]
    if len(set(running)) == len(running):
        return ""
    node_by_pod: dict[str, str] = {}
    for name, node in after.nodes.items():
        new_pods = set(node.runs) - set(before.nodes[name].runs if name in before.nodes else ())
        for pod in dict.fromkeys(node.runs):
            first_node = node_by_pod.setdefault(pod, name)
            is_bound = after.pods[pod].get("node") == name if pod in after.pods else True
            if first_node != name and pod in new_pods and not is_bound:
                return f"Pod {pod} runs on {name}, expected only {first_node}"
    return ""


def _check_etcd_writers(_: Step, __: Frozen, after: Frozen) -> str:
    if after.etcd.foreign:
        return f"{after.etcd.foreign} changes in etcd were not made by an API server, expected none"
    return ""


def _check_observed_generation(_: Step, __: Frozen, after: Frozen) -> str:
    for name, deployment in after.deployments.items():
        generation = deployment.generation
        if deployment.observed > generation:
            return f"{name} is at generation {generation}, and {deployment.observed} was observed"
    return ""


INVARIANTS = {
    "surge": Invariant(
        Words(
            "A rollout never asks for more Pods than replicas plus surge.",
            "滚动更新要求的 Pod 数不超过副本数加 surge。",
        ),
        _check_surge,
    ),
    "wanted": Invariant(
        Words("A ReplicaSet never creates too many Pods.", "ReplicaSet 不会多建 Pod。"),
        _check_replica_count,
    ),
    "available": Invariant(
        Words(
            "A rollout never removes available Pods that it still needs.",
            "滚动更新不会删除仍需要的可用 Pod。",
        ),
        _check_availability,
    ),
    "one owner": Invariant(
        Words("A Pod has at most one controller.", "一个 Pod 至多属于一个控制器。"),
        _check_one_owner,
    ),
    "one node": Invariant(
        Words("A Pod runs on one node only.", "一个 Pod 只在一个节点上运行。"), _check_one_node
    ),
    "one door": Invariant(
        Words("Only the API server writes to etcd.", "只有 API 服务器写入 etcd。"),
        _check_etcd_writers,
    ),
    "observed": Invariant(
        Words(
            "The observed generation is never newer than the object.",
            "已观察到的 generation 不会超过对象本身。",
        ),
        _check_observed_generation,
    ),
}
"""Name → invariant."""


def broken_by(step: Step, before: Frozen, after: Frozen) -> Violation | None:
    """Return the first invariant that a step violates; O(Pods)."""
    for name, invariant in INVARIANTS.items():
        message = invariant.predicate(step, before, after)
        if not message:
            continue
        binds = SCOPES.get(name)
        if binds is None or binds(step, before, after):
            return Violation(name, message, step.index)
    return None


def violations(trace: Trace) -> Iterator[Violation]:
    """Yield every violation in a run with frames, step by step."""
    for before, step in pairwise(trace.steps):
        if before.frame is None or step.frame is None:
            continue
        if violation := broken_by(step, before.frame, step.frame):
            yield violation

"""The invariants of the scheduler and its cluster, by name.

Each invariant is a pure predicate. It returns "" if it holds, and otherwise a sentence that
describes the violation. Tests, runs, pictures and homework share them.

Source: kubernetes 1.35, pkg/scheduler; pkg/kubelet (a kubelet admits no Pod that does not fit).
"""

from collections.abc import Iterable, Mapping

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.state.pods import PodInfo, amounts_of
from k8sedu.kube.scheduler.state.table import NodeTable


class BrokenPromiseError(AssertionError):
    """Raised if an invariant is violated, because of a bug here or a faulty plugin."""


def no_gate_is_passed(pod: Pod) -> str:
    """Return "" if no Pod with a scheduling gate has a node."""
    return f"{pod.key} has a scheduling gate and is placed" if pod.spec.scheduling_gates else ""


def nominated_resources_are_reserved(
    table: NodeTable, nominator: Nominator, pod: Pod, node: str
) -> str:
    """Return "" if the Pod takes no resources that are reserved for a nominated Pod of at least its
    priority.
    """
    nominated_pods = nominator.for_pod(pod).get(node, ())
    if not nominated_pods:
        return ""
    row = table.row(node)
    requests = _sum_requests(
        [PodInfo(counted_pod, table.release).requests for counted_pod in (pod, *nominated_pods)]
    )
    names = ", ".join(nominated_pod.key for nominated_pod in nominated_pods)
    own_requests = PodInfo(pod, table.release).requests
    for name, amount in requests.items():
        if not own_requests.get(name):
            continue  # the nominated Pods may lack this resource, but the Pod takes none of it
        free = int(table.allocatable(name)[row]) - int(table.requested(name)[row])
        if amount > free:
            return (
                f"{pod.key} is placed on {node} and takes {name} that is reserved for {names}: it"
                f" requests {amount}, and {free} are free"
            )
    return ""


def no_node_is_overcommitted(node: Node, pods: Iterable[Pod]) -> str:
    """Return "" if the Pods on a node together request no more than its allocatable resources."""
    allocatable = whole(node.status.allocatable)
    for name, amount in _sum_requests([amounts_of(pod.spec).requests for pod in pods]).items():
        if amount > allocatable.get(name, 0):
            return f"the Pods on {node.name} request {amount} {name}, and it has {allocatable.get(name, 0)}"
    return ""


def check_placement(table: NodeTable, nominator: Nominator, pod: Pod, node: str) -> None:
    """Check the invariants that must hold when a Pod is assumed on a node.

    Raises:
        BrokenPromiseError: an invariant is violated; the message names it.
    """
    _raise_first_violation(
        ("gated Pods are not placed", no_gate_is_passed(pod)),
        (
            "nominated resources are reserved",
            nominated_resources_are_reserved(table, nominator, pod, node),
        ),
    )


def check_running(running: Mapping[str, Mapping[str, Pod]], nodes: Mapping[str, Node]) -> None:
    """Check that no node is overcommitted. O(Pods)

    Raises:
        BrokenPromiseError: an invariant is violated; the message names it.
    """
    for name, pods in running.items():
        if name in nodes:
            _raise_first_violation(
                ("no node is overcommitted", no_node_is_overcommitted(nodes[name], pods.values()))
            )


def _raise_first_violation(*results: tuple[str, str]) -> None:
    """Raise for the first pair of invariant name and violation whose violation is not empty."""
    for name, violation in results:
        if violation:
            raise BrokenPromiseError(f"{name}: {violation}")


def _sum_requests(pod_requests: Iterable[Mapping[str, int]]) -> dict[str, int]:
    total: dict[str, int] = {}
    for requests in pod_requests:
        for name, amount in requests.items():
            total[name] = total.get(name, 0) + amount
    return total

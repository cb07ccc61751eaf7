"""Victims: the Pods to evict from one node so that a higher-priority Pod fits.

First, all Pods of lower priority are removed. If the new Pod still does not fit, this node is not a
candidate. Otherwise the removed Pods are added again one by one, the most important first. If the
new Pod no longer fits after one is added, that Pod is a victim. Pods protected by a
PodDisruptionBudget are added before all others, so they are victims only if nothing else helps.

The result is not always the smallest set of victims: a large Pod may be evicted although two small
ones of the same priority would be enough.

Source: kubernetes 1.35, pkg/scheduler/framework/plugins/defaultpreemption/default_preemption.go
(SelectVictimsOnNode, filterPodsWithPDBViolation), pkg/scheduler/util/utils.go (MoreImportantPod,
GetEarliestPodStartTime).
"""

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from k8sedu.kube.api import selectors, times
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PodDisruptionBudget
from k8sedu.kube.api.selectors import SelectorError
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import Code, Status

NO_VICTIMS = "No preemption victims found for incoming pod"
NO_VICTIMS_STATUS = Status(Code.UNRESOLVABLE, (NO_VICTIMS,))
NOT_YET_NS = 1 << 62
"""A Pod that has not started counts as started after all others."""


class Candidate(NamedTuple):
    """A node on which the Pod would fit, with the victims and the number of budget violations.

    The most important victim comes first.
    """

    node: str
    victims: tuple[Pod, ...]
    pdb_violations: int = 0


class Reprieve(NamedTuple):
    """A Pod of lower priority: whether it was reprieved or is a victim, and whether a budget
    protects it.
    """

    pod: str
    spared: bool
    protected: bool


class Search(NamedTuple):
    """The result for one node: a candidate, or the reason why there is none, and the tested Pods in
    order.
    """

    node: str
    candidate: Candidate | None
    status: Status
    reprieves: tuple[Reprieve, ...] = ()


def priority_of(pod: Pod) -> int:
    """Return a Pod's priority; 0 by default."""
    return pod.spec.priority or 0


def started_ns(pod: Pod) -> int:
    """Return the start time of a Pod, in nanoseconds since the epoch of simulations.

    Raises:
        TimeError: its status has an invalid time.
    """
    text = pod.status.start_time
    if not text:
        return NOT_YET_NS
    seconds = times.to_ms(text) // 1_000
    match = times.TIME.fullmatch(text)
    fraction = (match and match[7]) or "0"  # the digits after the decimal point
    return seconds * 10**9 + int(fraction.ljust(9, "0"))


def importance(pod: Pod) -> tuple[int, int, str]:
    """Return the sort key for importance: priority, then earliest start, then name. The real
    scheduler has no third criterion: the order of otherwise equal Pods is random.

    >>> old, new = (
    ...     Pod.of({"status": {"startTime": f"2026-01-0{day}T00:00:00Z"}}) for day in (1, 2)
    ... )
    >>> sorted([new, old], key=importance) == [old, new]
    True
    """
    return (-priority_of(pod), started_ns(pod), pod.key)


def split_by_pdb_violation(
    pods: Iterable[Pod], budgets: Sequence[PodDisruptionBudget]
) -> tuple[list[Pod], list[Pod]]:
    """Return the Pods whose eviction would violate a budget, and the other Pods. Both groups keep
    their order. Every eviction counts against its budget.
    """
    allowed = [budget.status.disruptions_allowed for budget in budgets]
    protected: list[Pod] = []
    others: list[Pod] = []
    for pod in pods:
        matching = [index for index, budget in enumerate(budgets) if _is_protecting(budget, pod)]
        for index in matching:
            allowed[index] -= 1
        if any(allowed[index] < 0 for index in matching):
            protected.append(pod)
        else:
            others.append(pod)
    return protected, others


def _is_protecting(budget: PodDisruptionBudget, pod: Pod) -> bool:
    """Return whether the budget protects this Pod. An empty selector protects none; a Pod in
    `disruptedPods` is already counted.
    """
    in_other_namespace = (budget.namespace or "default") != (pod.namespace or "default")
    if not pod.labels or in_other_namespace or pod.name in budget.status.disrupted_pods:
        return False
    try:
        selector = selectors.of(budget.spec.selector)
    except SelectorError:
        return False
    return bool(selector.requirements) and selector.matches(pod.labels)


class PotentialVictims(NamedTuple):
    """The possible victims on a node: first the Pods that a budget protects, then the others. Each
    group is sorted from most to least important.
    """

    protected: tuple[PodInfo, ...]
    others: tuple[PodInfo, ...]

    @property
    def reprieve_order(self) -> tuple[PodInfo, ...]:
        """The Pods in the order in which they are added again."""
        return (*self.protected, *self.others)


def potential_victims(
    table: NodeTable,
    pod: Pod,
    node: str,
    budgets: Sequence[PodDisruptionBudget],
    eligible: Callable[[Pod], bool] = lambda _: True,
) -> PotentialVictims:
    """Return the Pods of lower priority on a node that may be victims."""
    priority = priority_of(pod)
    infos = [
        info for info in table.infos_on(node) if info.priority < priority and eligible(info.pod)
    ]
    infos.sort(key=lambda info: importance(info.pod))
    violating, _ = split_by_pdb_violation([info.pod for info in infos], budgets)
    keys = {protected_pod.key for protected_pod in violating}
    return PotentialVictims(
        protected=tuple(info for info in infos if info.pod.key in keys),
        others=tuple(info for info in infos if info.pod.key not in keys),
    )


def select_victims(
    table: NodeTable,
    pod: Pod,
    node: str,
    budgets: Sequence[PodDisruptionBudget],
    fits: Callable[[str], Status],
    *,
    eligible: Callable[[Pod], bool] = lambda _: True,
) -> Search:
    """Return the victims on this node. O(Pods of the node) trials.

    Args:
        table: nodes and Pods.
        pod: the preempting Pod.
        node: the name of the node.
        budgets: all PodDisruptionBudgets.
        fits: runs the filters on a node, with the current table and the nominated Pods.
        eligible: returns whether a Pod of lower priority may be a victim.
    """
    lower = potential_victims(table, pod, node, budgets, eligible)
    if not lower.reprieve_order:
        return Search(node, None, NO_VICTIMS_STATUS)
    with table.trial() as trial:
        for info in lower.reprieve_order:
            trial.remove_pod(info)
        status = fits(node)
        if not status.is_success:
            # A Pod with an affinity to one of the removed Pods fails here, too. Some subset might
            # work, but the real scheduler does not try subsets, because that is too slow.
            return Search(node, None, status)
        spared: list[bool] = []
        for info in lower.reprieve_order:
            trial.add_pod(info, node)
            spared.append(fits(node).is_success)
            if not spared[-1]:
                trial.remove_pod(info)
    return _search_result(node, lower, spared)


def select_together(
    table: NodeTable,
    pod: Pod,
    nodes: Sequence[str],
    budgets: Sequence[PodDisruptionBudget],
    fits: Callable[[Sequence[str]], Sequence[Status]],
    *,
    eligible: Callable[[Pod], bool] = lambda _: True,
) -> list[Search]:
    """Return the victims on many nodes at once. This requires filters whose result for a node does
    not depend on Pods of other nodes.

    The possible victims are removed from all nodes, and one pass filters all nodes. Then one Pod is
    added again on each node, and the next pass follows. So the number of passes depends only on the
    node with the most possible victims, not on the number of nodes.

    Args:
        table: nodes and Pods; every change is undone.
        pod: the preempting Pod.
        nodes: the names of the nodes.
        budgets: all PodDisruptionBudgets.
        fits: runs the filters on these nodes, with the current table.
        eligible: returns whether a Pod of lower priority may be a victim.
    """
    lower = {node: potential_victims(table, pod, node, budgets, eligible) for node in nodes}
    searches = {
        node: Search(node, None, NO_VICTIMS_STATUS)
        for node in nodes
        if not lower[node].reprieve_order
    }
    remaining = [node for node in nodes if node not in searches]
    spared: dict[str, list[bool]] = {node: [] for node in remaining}
    with table.trial() as trial:
        for node in remaining:
            for info in lower[node].reprieve_order:
                trial.remove_pod(info)
        for node, status in zip(remaining, fits(remaining), strict=True):
            if not status.is_success:
                searches[node] = Search(node, None, status)
        remaining = [node for node in remaining if node not in searches]
        for turn in range(max((len(lower[node].reprieve_order) for node in remaining), default=0)):
            unfinished = [node for node in remaining if turn < len(lower[node].reprieve_order)]
            for node in unfinished:
                trial.add_pod(lower[node].reprieve_order[turn], node)
            for node, status in zip(unfinished, fits(unfinished), strict=True):
                spared[node].append(status.is_success)
                if not status.is_success:
                    trial.remove_pod(lower[node].reprieve_order[turn])
    return [
        searches[node] if node in searches else _search_result(node, lower[node], spared[node])
        for node in nodes
    ]


def _search_result(node: str, lower: PotentialVictims, spared: Sequence[bool]) -> Search:
    """Return the result of the search on one node."""
    pods = [info.pod for info in lower.reprieve_order]
    reprieves = tuple(
        Reprieve(pod.key, spared=is_spared, protected=index < len(lower.protected))
        for index, (pod, is_spared) in enumerate(zip(pods, spared, strict=True))
    )
    # Protected Pods were tried first, so the victims are not in order of importance yet.
    victims = sorted(
        (pod for pod, is_spared in zip(pods, spared, strict=True) if not is_spared),
        key=importance,
    )
    violations = sum(reprieve.protected and not reprieve.spared for reprieve in reprieves)
    # The filters have rejected this node, so they cannot accept it with the same Pods.
    if not victims:
        return Search(
            node,
            None,
            Status(Code.ERROR, (f'expected at least one victim pod on node "{node}"',)),
            reprieves,
        )
    return Search(node, Candidate(node, tuple(victims), violations), Status(), reprieves)

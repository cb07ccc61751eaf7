"""Preemption: evict lower-priority Pods for a Pod that fits on no node.

1. May the Pod preempt at all? Not with `preemptionPolicy: Never`, and not while victims of its last
   preemption are terminating.
2. On which nodes can an eviction help? Only where the status was "Unschedulable"; no eviction
   repairs a wrong label.
3. Which Pods would be evicted there (`victims`)? The search ends when enough nodes are found.
4. Which of these nodes is chosen (`candidates`)?

The Pod is then *nominated* to that node and returns to the queue; it is not placed yet. This module
only decides; the caller deletes the victims, which get their grace period. Until the victims have
terminated, the `nominator` reserves the node.

Source: kubernetes 1.35, pkg/scheduler/framework/preemption/preemption.go,
plugins/defaultpreemption/default_preemption.go.
Left out: extenders, and Pods of a group that are preempted together.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PodDisruptionBudget
from k8sedu.kube.scheduler.messages import fit_error
from k8sedu.kube.scheduler.preemption.candidates import Round, candidates_wanted, choose
from k8sedu.kube.scheduler.preemption.victims import (
    Candidate,
    Search,
    priority_of,
    select_together,
    select_victims,
)
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import Code, Status

NEVER = "not eligible due to preemptionPolicy=Never."
TERMINATING = "not eligible due to a terminating pod on the nominated node."
NOT_HELPFUL = "Preemption is not helpful for scheduling"
BY_SCHEDULER = "PreemptionByScheduler"

type Fits = Callable[[str], Status]
"""Runs the filters on one node, with the Pods that the current trial has added or removed."""
type FitsAll = Callable[[Sequence[str]], Sequence[Status]]
"""Runs the filters on several nodes, with the Pods that the current trial has added or removed."""


class Preemption(NamedTuple):
    """The result of a preemption: the chosen node with its victims, if there is one, and every step
    of the search.
    """

    pod: Pod
    status: Status
    candidate: Candidate | None = None
    searches: tuple[Search, ...] = ()
    """Every node that was searched, in order."""
    rounds: tuple[Round, ...] = ()
    """The criteria that were applied to the candidates."""

    @property
    def nominated_node(self) -> str:
        """The node to which the Pod is nominated; empty if there is none."""
        return self.candidate.node if self.candidate is not None else ""

    @property
    def victims(self) -> tuple[Pod, ...]:
        """The Pods to evict."""
        return self.candidate.victims if self.candidate is not None else ()

    @property
    def was_eligible(self) -> bool:
        """Whether the Pod was allowed to preempt. If not, the Pod keeps an earlier nomination."""
        return self.status.reasons not in {(NEVER,), (TERMINATING,)}

    @property
    def message(self) -> str:
        """Why no node was found, as in the Pod's event; "" if preemption has chosen one."""
        return f"preemption: {self.status.message}" if self.status.reasons else ""

    @property
    def candidates(self) -> tuple[Candidate, ...]:
        """The nodes on which the Pod would fit. Those without PodDisruptionBudget violations come
        first.
        """
        candidates_found = [
            search.candidate for search in self.searches if search.candidate is not None
        ]
        return tuple(sorted(candidates_found, key=lambda candidate: candidate.pdb_violations > 0))


def why_not_eligible(pod: Pod, table: NodeTable, statuses: Mapping[str, Status]) -> str:
    """Return why a Pod may not preempt others; "" if it may.

    Args:
        pod: the preempting Pod.
        table: nodes and Pods.
        statuses: why each node has rejected the Pod.
    """
    if pod.spec.preemption_policy == "Never":
        return NEVER
    node = pod.status.nominated_node_name
    # If the nominated node can no longer take the Pod, for example because of a new taint, waiting
    # for its victims is pointless.
    if not node or node not in table or statuses.get(node, Status()).code is Code.UNRESOLVABLE:
        return ""
    # Victims keep their resources during their grace period. Without this check, every retry in
    # that time could evict more Pods.
    lower = (
        running_pod
        for running_pod in table.pods_on(node)
        if priority_of(running_pod) < priority_of(pod)
    )
    if has(table.release, "disruption_target"):
        return TERMINATING if any(map(is_terminating_by_preemption, lower)) else ""
    return TERMINATING if any(lower_pod.metadata.deletion_timestamp for lower_pod in lower) else ""


def is_terminating_by_preemption(pod: Pod) -> bool:
    """Return whether this Pod is terminating because of a preemption. Before 1.26 Pods did not have
    this condition, and every terminating Pod counted.
    """
    if not pod.metadata.deletion_timestamp:
        return False
    targets = [
        condition for condition in pod.status.conditions if condition.type == "DisruptionTarget"
    ]
    return bool(targets) and targets[0].status == "True" and targets[0].reason == BY_SCHEDULER


def dry_run(
    table: NodeTable,
    pod: Pod,
    nodes: Sequence[str],
    budgets: Sequence[PodDisruptionBudget],
    fits: Fits,
    *,
    wanted: int,
    offset: int = 0,
    eligible: Callable[[Pod], bool] = lambda _: True,
    fits_all: FitsAll | None = None,
) -> Iterator[Search]:
    """Search nodes for victims, starting at an offset. Stop when there are enough candidates and
    one of them violates no budget.

    Args:
        table: nodes and Pods; every change is undone.
        pod: the preempting Pod.
        nodes: the nodes on which an eviction may help.
        budgets: all PodDisruptionBudgets.
        fits: runs the filters on a node, with the current table.
        wanted: stop after this number of candidates.
        offset: the position of the first node to search; random in the real scheduler.
        eligible: returns whether a Pod of lower priority may be a victim.
        fits_all: `fits` for many nodes in one pass, for filters that do not depend on Pods of other
            nodes: faster, with the same result.
    """
    candidate_list: list[Candidate] = []
    in_order = [nodes[(offset + step) % len(nodes)] for step in range(len(nodes))]
    batch_size = max(wanted, 1) if fits_all is not None else 1
    for start in range(0, len(in_order), batch_size):
        names = in_order[start : start + batch_size]
        if fits_all is not None:
            searches = select_together(table, pod, names, budgets, fits_all, eligible=eligible)
        else:
            searches = [select_victims(table, pod, names[0], budgets, fits, eligible=eligible)]
        for search in searches:
            yield search
            if search.candidate is None:
                continue
            candidate_list.append(search.candidate)
            # While every candidate violates a budget, a later node may still avoid that.
            if len(candidate_list) >= wanted and any(
                not candidate.pdb_violations for candidate in candidate_list
            ):
                return


def preempt(
    table: NodeTable,
    pod: Pod,
    statuses: Mapping[str, Status],
    budgets: Sequence[PodDisruptionBudget],
    fits: Fits,
    *,
    wanted: Callable[[int], int] = candidates_wanted,
    offset: int = 0,
    eligible: Callable[[Pod], bool] = lambda _: True,
    fits_all: FitsAll | None = None,
) -> Preemption:
    """Choose a node and its victims for a Pod that no node accepts. Nothing is evicted.

    Args:
        table: nodes and Pods; every change is undone.
        pod: the preempting Pod.
        statuses: why each node has rejected the Pod, in the order of the search.
        budgets: all PodDisruptionBudgets.
        fits: runs the filters on a node, with the current table and the nominated Pods.
        wanted: returns the number of candidates after which the search stops; called with the
            number of possible nodes.
        offset: the position of the first possible node to search.
        eligible: returns whether a Pod of lower priority may be a victim.
        fits_all: see `dry_run`.
    """
    reason = why_not_eligible(pod, table, statuses)
    if reason:
        return Preemption(pod, Status(Code.UNSCHEDULABLE, (reason,)))
    nodes = [
        node
        for node, status in statuses.items()
        if status.code is Code.UNSCHEDULABLE and node in table
    ]
    searches = dry_run(
        table,
        pod,
        nodes,
        budgets,
        fits,
        wanted=wanted(len(nodes)),
        offset=offset,
        eligible=eligible,
        fits_all=fits_all,
    )
    preemption = Preemption(pod, Status(), searches=tuple(searches))
    if not preemption.candidates:
        return preemption._replace(
            status=Status(
                Code.UNSCHEDULABLE, (_no_candidate_message(len(table), preemption.searches),)
            )
        )
    best, rounds = choose(preemption.candidates)
    return preemption._replace(candidate=best, rounds=rounds)


def _no_candidate_message(nodes: int, searches: Sequence[Search]) -> str:
    """Return why no node was found, in the form of FailedScheduling. Nodes that were not searched
    count as "Preemption is not helpful".
    """
    reasons = {search.node: search.status.reasons for search in searches}
    # The message only counts nodes, so these get placeholder names that no real node can have.
    unsearched = {f"\0{number}": (NOT_HELPFUL,) for number in range(nodes - len(searches))}
    return fit_error(nodes, {**reasons, **unsearched})

"""The disruption controller: it computes how many Pods may currently be evicted.

Suppose you drain a node that runs all three replicas of a database. A PodDisruptionBudget sets how
many of them must stay available. This controller counts the Pods and writes the number that may be
evicted into the budget's status. The API server reads that number for each eviction
(`apiserver.eviction`). The budget limits nothing else: deletions and node failures ignore it.

*Expected* is the desired number of Pods. If the budget is a percentage, this number comes from the
owners, not from the existing pods: otherwise, with half of the Pods gone, "50 %" would allow
evicting half of the rest. So a percentage requires owners with a scale subresource; Pods without an
owner are not counted.

The budget's status lists each evicted Pod until it is deleted, and the Pod does not count as
healthy during this time. If it still exists after two minutes, it counts again.

Source: kubernetes 1.35, pkg/controller/disruption/disruption.go;
component-helpers/apps/poddisruptionbudget/helpers.go.
Left out: custom resources that can be scaled, and the event about a pod that several budgets
select. When such a pod changes, the real controller updates only one of those budgets; this one
updates all.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import selectors
from k8sedu.kube.api.conditions import TARGET, condition_of, with_condition
from k8sedu.kube.api.kinds import KINDS, SCALABLE
from k8sedu.kube.api.objects.meta import ApiObject, Condition, OwnerReference
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import (
    PodDisruptionBudget,
    PodDisruptionBudgetSpec,
    PodDisruptionBudgetStatus,
)
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.apiserver.eviction import ALLOWED, FAILED, set_allowed_disruptions
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments.rolling_arithmetic import rounded_up
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.label_index import index_key, index_keys
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.services.pod_endpoints import is_ready

DELETION_TIMEOUT_MS = 120_000
"""How long the controller expects an evicted Pod to be deleted."""
POD = "pod "
"""The prefix of Pods in the queue, which also holds budgets."""
NOT_DELETED = "Pod was expected by PDB {0}/{0} to be deleted but it wasn't"
"""The real controller also writes the namespace twice and omits the name."""
UNMANAGED = (
    "Pods selected by this PodDisruptionBudget (selector: {}) were found to be unmanaged. As a"
    " result, the status of the PDB cannot be calculated correctly, which may result in undefined"
    ' behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an'
    " integer value."
)


class ScaleError(K8sEduError):
    """Raised when the number of expected Pods cannot be determined."""


class Disrupted(NamedTuple):
    """The evicted Pods of a budget."""

    awaited: dict[str, str]
    """Pods that are still expected to be deleted → the time of their eviction."""
    late: tuple[Pod, ...] = ()
    """Pods that were not deleted in time."""


def desired_healthy(spec: PodDisruptionBudgetSpec, expected: int) -> int:
    """Return how many Pods must stay healthy. Percentages are rounded up for both `minAvailable`
    and `maxUnavailable`.

    >>> [
    ...     desired_healthy(PodDisruptionBudgetSpec.of(spec), 5)
    ...     for spec in ({"minAvailable": "50%"}, {"maxUnavailable": "50%"})
    ... ]
    [3, 2]
    """
    if spec.max_unavailable is not None:
        return max(0, expected - rounded_up(spec.max_unavailable, expected))
    return rounded_up(spec.min_available, expected)


def budget_status(
    budget: PodDisruptionBudget,
    pods: Sequence[Pod],
    expected: int,
    awaited: dict[str, str],
    *,
    now_ms: int,
) -> PodDisruptionBudgetStatus:
    """Compute the status of a budget from its Pods.

    Args:
        budget: the PodDisruptionBudget.
        pods: the Pods that it selects.
        expected: the desired number of Pods.
        awaited: the evicted Pods that are still expected to be deleted.
        now_ms: the time.
    """
    healthy = sum(
        is_ready(pod) and not pod.metadata.deletion_timestamp and pod.name not in awaited
        for pod in pods
    )
    desired = desired_healthy(budget.spec, expected)
    # a budget that selects no Pod must not allow evicting the first one that appears
    allowed = max(0, healthy - desired) if expected > 0 else 0
    status = PodDisruptionBudgetStatus(
        observed_generation=budget.metadata.generation,
        current_healthy=healthy,
        desired_healthy=desired,
        expected_pods=expected,
        disrupted_pods=awaited,
        conditions=budget.status.conditions,
    )
    return set_allowed_disruptions(status, allowed, now_ms=now_ms)


def classify_evicted_pods(
    eviction_times: dict[str, str], pods: Iterable[Pod], *, now_ms: int
) -> Disrupted:
    """Separate the evicted Pods that are still expected to be deleted from those that are late."""
    undeleted = [
        pod for pod in pods if pod.name in eviction_times and not pod.metadata.deletion_timestamp
    ]
    late = [
        pod for pod in undeleted if to_ms(eviction_times[pod.name]) + DELETION_TIMEOUT_MS <= now_ms
    ]
    return Disrupted(
        {pod.name: eviction_times[pod.name] for pod in undeleted if pod not in late}, tuple(late)
    )


class DisruptionController:
    """Keeps the status of every PodDisruptionBudget up to date.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> budget = {
    ...     "metadata": {"name": "web"},
    ...     "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}},
    ... }
    >>> _ = server.create(
    ...     PodDisruptionBudget.of(
    ...         budget | {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}
    ...     ),
    ...     now_ms=0,
    ... )
    >>> DisruptionController(server).run(now_ms=0)
    ['allow default/web: 0 of 0']

    A changed Pod costs O(budgets that share a label with it). One sync of a budget costs O(pods
    that share a label with it).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.events = events
        self.owners: dict[str, Informer[Any]] = {
            kind.KIND: Informer(server, kind) for kind in SCALABLE
        }
        self.pods = Informer(server, Pod, indexes={"label": index_keys})
        by_label = {"label": lambda budget: [index_key(budget.namespace, budget.spec.selector)]}
        self.budgets = Informer(server, PodDisruptionBudget, indexes=by_label)
        self.loop = Loop(self.sync, *self.owners.values(), self.budgets, self.pods)
        self.budgets.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.pods.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return how many disruptions each budget allows."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[Pod]) -> None:
        """Queue the budgets that match the old or new labels of a changed Pod."""
        for pod in (change.old, change.new):
            if pod is None:
                continue
            for label_key in index_keys(pod):
                for budget in self.budgets.cache.by("label", label_key):
                    if selectors.of(budget.spec.selector).matches(pod.labels):
                        self.loop.queue.add(budget.key)
        if change.new is not None and is_targeted(change.new):
            self.loop.queue.add(POD + change.new.key)

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Update one budget, or check whether an evicted Pod still exists."""
        if key.startswith(POD):
            yield from self._clear_stale_disruption(key, now_ms)
            return
        budget = self.budgets.cache.get(key)
        if budget is None:
            return
        status = self._compute_status(budget, now_ms)
        if status != budget.status:
            self.server.update_status(budget.evolve(status=status))
            yield f"allow {key}: {status.disruptions_allowed} of {status.expected_pods}"
        if status.disrupted_pods:
            deadline_ms = min(map(to_ms, status.disrupted_pods.values())) + DELETION_TIMEOUT_MS
            self.loop.queue.add_after(key, deadline_ms - now_ms, now_ms=now_ms)

    def _compute_status(
        self, budget: PodDisruptionBudget, now_ms: int
    ) -> PodDisruptionBudgetStatus:
        selector = selectors.of(budget.spec.selector)
        candidates = self.pods.cache.by("label", index_key(budget.namespace, budget.spec.selector))
        pods = [pod for pod in candidates if selector.matches(pod.labels)]
        if not pods:
            self._record_event(budget, "NoPods", "No matching pods found", now_ms)
        try:
            expected = self._count_expected_pods(budget, pods, now_ms)
        except ScaleError as error:
            self._record_event(
                budget,
                "CalculateExpectedPodCountFailed",
                f"Failed to calculate the number of expected pods: {error}",
                now_ms,
            )
            return _build_failed_status(budget.status, str(error), now_ms)
        awaited, late = classify_evicted_pods(
            dict(budget.status.disrupted_pods), pods, now_ms=now_ms
        )
        for pod in late:
            self._record_event(pod, "NotDeleted", NOT_DELETED.format(budget.namespace), now_ms)
        return budget_status(budget, pods, expected, awaited, now_ms=now_ms)

    def _count_expected_pods(
        self, budget: PodDisruptionBudget, pods: Sequence[Pod], now_ms: int
    ) -> int:
        """Return the number of expected Pods: the sum of their owners' desired replicas. Only if
        `minAvailable` is a plain number are the existing Pods counted instead.
        """
        spec = budget.spec
        if spec.max_unavailable is None and not isinstance(spec.min_available, str):
            return len(pods) if spec.min_available is not None else 0
        if any(pod.controller is None for pod in pods):
            self._record_event(
                budget,
                "UnmanagedPods",
                UNMANAGED.format(selectors.in_go(budget.spec.selector)),
                now_ms,
            )
        references = {
            pod.controller.uid: (pod, pod.controller) for pod in pods if pod.controller is not None
        }
        owners = [
            self._find_scaling_owner(pod, reference) for pod, reference in references.values()
        ]
        # During a rollout, several ReplicaSets lead to the same Deployment, which counts once.
        replicas_by_owner: dict[str, int] = {
            owner.metadata.uid: 1 if owner.spec.replicas is None else owner.spec.replicas
            for owner in owners
        }
        return sum(replicas_by_owner.values())

    def _find_scaling_owner(self, pod: Pod, reference: OwnerReference) -> Any:
        """Return the object that sets the number of Pods: the Pod's owner, or the Deployment that
        owns it.

        Raises:
            ScaleError: the Pod has no such owner.
        """
        owner = self._resolve_reference(pod.namespace, reference)
        if owner is None:
            raise ScaleError(_explain_missing_owner(pod, reference))
        grandparent = owner.controller
        if grandparent is not None and grandparent.kind == "Deployment":
            return self._resolve_reference(pod.namespace, grandparent) or owner
        return owner

    def _resolve_reference(self, namespace: str, reference: OwnerReference) -> Any:
        informer = self.owners.get(reference.kind)
        if informer is None:
            return None
        owner = informer.cache.get(f"{namespace}/{reference.name}")
        return owner if owner is not None and owner.metadata.uid == reference.uid else None

    def _clear_stale_disruption(self, key: str, now_ms: int) -> Iterator[str]:
        """Set the condition `DisruptionTarget` to False if a Pod still exists two minutes after its
        disruption. The log of actions calls this `calm`.
        """
        pod = self.pods.cache.get(key.removeprefix(POD))
        if pod is None or not is_targeted(pod):
            return
        target = condition_of(pod.status.conditions, TARGET)
        if target is None:
            return
        remaining_ms = (
            to_ms(target.last_transition_time or to_text(now_ms)) + DELETION_TIMEOUT_MS - now_ms
        )
        if remaining_ms > 0:
            self.loop.queue.add_after(key, remaining_ms, now_ms=now_ms)
            return
        conditions = with_condition(
            pod.status.conditions,
            Condition(type=TARGET, status="False", last_transition_time=to_text(now_ms)),
        )
        self.server.update_status(pod.evolve(status=pod.status.evolve(conditions=conditions)))
        yield f"calm {pod.key}"

    def _record_event(self, subject: ApiObject, reason: str, message: str, now_ms: int) -> None:
        if self.events is not None:
            self.events.write(
                subject,
                reason,
                message,
                type="Normal" if reason == "NoPods" else "Warning",
                now_ms=now_ms,
            )


def is_targeted(pod: Pod) -> bool:
    """Return whether this Pod was marked for disruption but not deleted. A kubelet's mark does not
    count, because the kubelet terminates the Pod without deleting it.
    """
    target = condition_of(pod.status.conditions, TARGET)
    is_active = not pod.metadata.deletion_timestamp and pod.status.phase not in FINISHED
    return (
        is_active
        and target is not None
        and target.status == "True"
        and target.reason != "TerminationByKubelet"
    )


def _build_failed_status(
    status: PodDisruptionBudgetStatus, message: str, now_ms: int
) -> PodDisruptionBudgetStatus:
    """Return the status of a budget whose Pods cannot be counted: it allows no disruptions."""
    condition = Condition(
        type=ALLOWED,
        status="False",
        reason=FAILED,
        message=message,
        observed_generation=status.observed_generation,
        last_transition_time=to_text(now_ms),
    )
    return status.evolve(
        disruptions_allowed=0, conditions=with_condition(status.conditions, condition)
    )


def _explain_missing_owner(pod: Pod, owner: OwnerReference) -> str:
    cls = KINDS.get((owner.api_version, owner.kind))
    if cls is None or cls in SCALABLE:
        return f'found no controllers for pod "{pod.name}"'
    group = owner.api_version.rpartition("/")[0]
    resource = f"{cls.RESOURCE}.{group}" if group else cls.RESOURCE
    return f"{resource} does not implement the scale subresource"

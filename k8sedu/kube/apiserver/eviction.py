"""Eviction: a delete that respects the Pod's disruption budget.

`kubectl drain` does not delete Pods; it requests their eviction. The server checks the
PodDisruptionBudget that selects the Pod. If the budget allows no disruption now, the response is
429, *Too Many Requests*, and `kubectl drain` retries every five seconds. Otherwise, the server
decreases the number of allowed disruptions at once and lists the Pod in `disruptedPods`. So two
drains at the same moment cannot both use the last allowed disruption, even before the disruption
controller has seen either.

A Pod that serves no requests can always be evicted: it has finished, is being deleted, or has not
started. A running Pod that is not ready can be evicted if enough others are healthy, or always with
`unhealthyPodEvictionPolicy: AlwaysAllow`.

Source: kubernetes 1.35, pkg/registry/core/pod/storage/eviction.go;
component-helpers/apps/poddisruptionbudget/helpers.go.
Left out: dry runs, and retries after a conflict, since no other write can happen between the read
and the write here.
"""

from typing import Protocol

from k8sedu.kube.api import selectors
from k8sedu.kube.api.conditions import condition_of, is_true, mark_disrupted, with_condition
from k8sedu.kube.api.errors import ApiError, ForbiddenError, TooManyRequestsError
from k8sedu.kube.api.objects.meta import ApiObject, Condition, LabelSelector
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PodDisruptionBudget, PodDisruptionBudgetStatus
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.bodies import check_same_object
from k8sedu.kube.apiserver.storage import Storage

ALLOWED = "DisruptionAllowed"
"""The type of a budget's condition. Its three possible reasons follow."""
ENOUGH = "SufficientPods"
TOO_FEW = "InsufficientPods"
FAILED = "SyncFailed"

MAX_DISRUPTED_PODS = 2000
VIOLATES = "Cannot evict pod as it would violate the pod's disruption budget."
SEVERAL_BUDGETS_MESSAGE = (
    "This pod has more than one PodDisruptionBudget, which the eviction subresource does not"
    " support."
)
TOO_MANY = "DisruptedPods map too big - too many evictions not confirmed by PDB controller"


class EvictionServer(Protocol):
    """The parts of the API server that an eviction uses."""

    storage: Storage

    def get(self, kind: type[Pod], name: str, *, namespace: str) -> Pod:
        """Return a Pod."""

    def update_status[ObjectT: ApiObject](self, found: ObjectT) -> ObjectT:
        """Store only the new status of an object."""

    def delete(
        self,
        kind: type[Pod],
        name: str,
        *,
        namespace: str,
        grace_period_s: int | None,
        uid: str,
        now_ms: int,
    ) -> Pod:
        """Delete a Pod, and return its last state."""


def evict(
    server: EvictionServer,
    name: str,
    *,
    namespace: str = "default",
    grace_period_s: int | None = None,
    uid: str = "",
    resource_version: str = "",
    now_ms: int,
) -> Pod:
    """Delete a Pod if its disruption budget allows it. Return its last state.

    Args:
        server: the API server.
        name: the Pod's name.
        namespace: the Pod's namespace.
        grace_period_s: seconds for the Pod's containers to terminate.
        uid: evict the Pod only if it has this UID.
        resource_version: evict the Pod only if this is still its version.
        now_ms: the time.

    Raises:
        TooManyRequestsError: the budget allows no disruption now.
        ApiError: several budgets select the Pod.
        NotFoundError: the Pod does not exist.
        ConflictError: the Pod's UID or version differs.
    """
    pod = server.get(Pod, name, namespace=namespace)
    check_same_object(Pod, {"uid": uid, "resourceVersion": resource_version}, pod)
    budget = (
        None
        if can_ignore_budget(pod)
        else budget_of(pod, server.storage.all(PodDisruptionBudget, pod.namespace))
    )
    if budget is not None and not can_evict_unready(pod, budget):
        server.update_status(budget.evolve(status=consume_disruption(budget, name, now_ms=now_ms)))
    server.update_status(
        mark_disrupted(pod, "EvictionByEvictionAPI", "Eviction API: evicting", now_ms=now_ms)
    )
    return server.delete(
        Pod, name, namespace=namespace, grace_period_s=grace_period_s, uid=uid, now_ms=now_ms
    )


def can_ignore_budget(pod: Pod) -> bool:
    """Return whether the Pod can be evicted regardless of its budget.

    >>> (
    ...     can_ignore_budget(Pod.of({"status": {"phase": "Pending"}})),
    ...     can_ignore_budget(Pod.of({"status": {"phase": "Running"}})),
    ... )
    (True, False)
    """
    return pod.status.phase in {"Succeeded", "Failed", "Pending"} or bool(
        pod.metadata.deletion_timestamp
    )


def budget_of(pod: Pod, budgets: tuple[PodDisruptionBudget, ...]) -> PodDisruptionBudget | None:
    """Return the budget that selects a Pod, or None.

    Raises:
        ApiError: several budgets select the Pod.
    """
    matching = [budget for budget in budgets if _selects_pod(budget.spec.selector, pod)]
    if len(matching) > 1:
        raise ApiError(SEVERAL_BUDGETS_MESSAGE)
    return matching[0] if matching else None


def _selects_pod(selector: LabelSelector | None, pod: Pod) -> bool:
    """Return whether a selector matches the Pod. The labels with a fixed value are compared first,
    which is fast and excludes most budgets.
    """
    has_labels = selector is not None and selector.match_labels.items() <= pod.labels.items()
    return has_labels and selectors.of(selector).matches(pod.labels)


def can_evict_unready(pod: Pod, budget: PodDisruptionBudget) -> bool:
    """Return whether a Pod that is not ready can be evicted without using up a disruption, because
    enough other Pods are healthy, or because the budget always allows it.
    """
    if is_true(pod.status.conditions, "Ready"):
        return False
    status = budget.status
    return (
        budget.spec.unhealthy_pod_eviction_policy == "AlwaysAllow"
        or status.current_healthy >= status.desired_healthy > 0
    )


def consume_disruption(
    budget: PodDisruptionBudget, pod_name: str, *, now_ms: int
) -> PodDisruptionBudgetStatus:
    """Return the budget's status with one fewer allowed disruption, and with this Pod listed.

    Raises:
        TooManyRequestsError: no disruption is allowed, or the controller has not processed the
            latest version of the budget.
        ForbiddenError: the status lists too many evicted Pods whose deletion is not confirmed yet.
    """
    status = budget.status
    if status.observed_generation < budget.metadata.generation:
        raise _build_retry_error(
            f"The disruption budget {budget.name} is still being processed by the server.",
            retry_after_s=10,
        )
    if len(status.disrupted_pods) > MAX_DISRUPTED_PODS:
        # the real server uses the singular only in this message
        details = {
            "name": budget.name,
            "group": "policy",
            "kind": "poddisruptionbudget",
        }
        raise ForbiddenError(
            f'poddisruptionbudget.policy "{budget.name}" is forbidden: {TOO_MANY}', details=details
        )
    if not status.disruptions_allowed:
        raise _build_retry_error(_explain_exhausted_budget(budget))
    disrupted_pods = {**status.disrupted_pods, pod_name: to_text(now_ms)}
    return set_allowed_disruptions(
        status.evolve(disrupted_pods=disrupted_pods), status.disruptions_allowed - 1, now_ms=now_ms
    )


def set_allowed_disruptions(
    status: PodDisruptionBudgetStatus, allowed: int, *, now_ms: int
) -> PodDisruptionBudgetStatus:
    """Return the status with a new number of allowed disruptions, and the matching condition."""
    condition = Condition(
        type=ALLOWED,
        status="True" if allowed else "False",
        reason=ENOUGH if allowed else TOO_FEW,
        message="",
        observed_generation=status.observed_generation,
        last_transition_time=to_text(now_ms),
    )
    return status.evolve(
        disruptions_allowed=allowed, conditions=with_condition(status.conditions, condition)
    )


def _explain_exhausted_budget(budget: PodDisruptionBudget) -> str:
    status = budget.status
    condition = condition_of(budget.status.conditions, ALLOWED)
    if condition is not None and condition.reason == FAILED:
        return (
            f"The disruption budget {budget.name} does not allow evicting pods currently because it"
            f" failed sync: {condition.message}"
        )
    if status.current_healthy <= status.desired_healthy:
        return (
            f"The disruption budget {budget.name} needs {status.desired_healthy} healthy pods and"
            f" has {status.current_healthy} currently"
        )
    return f"The disruption budget {budget.name} does not allow evicting pods currently"


def _build_retry_error(message: str, *, retry_after_s: int = 0) -> TooManyRequestsError:
    details = {"causes": [{"reason": "DisruptionBudget", "message": message}]}
    return TooManyRequestsError(
        VIOLATES, details=details | ({"retryAfterSeconds": retry_after_s} if retry_after_s else {})
    )

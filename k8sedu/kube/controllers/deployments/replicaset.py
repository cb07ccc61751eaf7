"""The ReplicaSet controller: it keeps the desired number of Pods running.

It has the shortest reconciliation loop in Kubernetes: it counts the Pods, compares the number with
the desired one, and creates or deletes the difference. It does not replace a particular Pod; if
there are too few, it creates more. `difference` makes that decision. The rest of this file reads
the actual state and carries out the decision.

A ReplicationController works the same way but has a simpler selector, so one controller class
handles both kinds.

Source: kubernetes 1.35, pkg/controller/replicaset/replica_set.go (syncReplicaSet, manageReplicas).
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import ApiError, ConflictError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import (
    DaemonSet,
    Job,
    ReplicaSet,
    ReplicaStatus,
    ReplicationController,
    StatefulSet,
)
from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments.deletion_order import sort_for_deletion
from k8sedu.kube.controllers.deployments.replica_status import (
    PodState,
    available_in_ms,
    replica_status,
    state_of,
)
from k8sedu.kube.controllers.runtime.claiming import (
    Claims,
    compute_claims,
    controller_reference,
    write_claims,
)
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import FINISHED, orphan_index, owner_index
from k8sedu.kube.controllers.runtime.pod_control import PodControl
from k8sedu.trace import Frozen

type Replicated = ReplicaSet | ReplicationController
MAX_PODS_PER_SYNC = 500
"""Maximum number of Pods created or deleted in one sync."""


class Difference(NamedTuple):
    """The Pods to create and to delete."""

    missing: int = 0
    surplus: tuple[Pod, ...] = ()


def difference(
    wanted: int, pods: Sequence[Pod], *, siblings: Sequence[Pod] = (), now_ms: int = 0
) -> Difference:
    """Compare the desired number of Pods with the existing Pods.

    >>> difference(3, [Pod()]), difference(1, [Pod()])
    (Difference(missing=2, surplus=()), Difference(missing=0, surplus=()))

    Args:
        wanted: the desired number of Pods.
        pods: the active Pods, the oldest first.
        siblings: Pods of all ReplicaSets with the same owner; Pods on the node with the most of
            them are deleted first.
        now_ms: the time.
    """
    if len(pods) <= wanted:
        return Difference(missing=min(wanted - len(pods), MAX_PODS_PER_SYNC))
    surplus_count = min(len(pods) - wanted, MAX_PODS_PER_SYNC)
    ordered = sort_for_deletion(pods, siblings=siblings, now_ms=now_ms)
    return Difference(surplus=tuple(ordered[:surplus_count]))


def record_count_decision(
    wanted: int, counted: int, *, missing: int, surplus: int, unlike: int = 0
) -> SyncDecision:
    """Return the decision to create or to delete this many Pods. `unlike` of the counted ones have
    other images than the template.

    >>> record_count_decision(3, 2, missing=1, surplus=0)[:2]
    ('acts', 'too_few')
    """
    if not missing and not surplus:
        return SyncDecision("rests", "satisfied", wanted, counted, Frozen(unlike=unlike))
    reason = "too_few" if missing else "too_many"
    return SyncDecision("acts", reason, wanted, counted, Frozen(change=missing or surplus))


def _count_unlike_pods(replicated: Replicated, pods: Sequence[Pod]) -> int:
    template = replicated.spec.template
    images = [container.image for container in template.spec.containers] if template else []
    # An admission plugin may have added further containers.
    return sum(
        not {container.image for container in pod.spec.containers}.issuperset(images)
        for pod in pods
    )


class ReplicaSetController:
    """Keeps the number of Pods of every ReplicaSet, or of every ReplicationController.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> template = {
    ...     "metadata": {"labels": {"app": "web"}},
    ...     "spec": {"containers": [{"name": "c", "image": "nginx"}]},
    ... }
    >>> spec = {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    >>> _ = server.create(
    ...     {
    ...         "apiVersion": "apps/v1",
    ...         "kind": "ReplicaSet",
    ...         "metadata": {"name": "web"},
    ...         "spec": spec,
    ...     },
    ...     now_ms=0,
    ... )
    >>> controller = ReplicaSetController(server)
    >>> len(controller.run(now_ms=0)), controller.run(now_ms=0)
    (2, [])

    One sync of a ReplicaSet costs O(its Pods + Pods of its namespace without a controller).

    Args:
        server: the API server.
        kind: `ReplicaSet` or `ReplicationController`.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        kind: type[Replicated] = ReplicaSet,
        events: EventRecorder | None = None,
    ) -> None:
        self.server = server
        self.kind = kind
        self.control = PodControl(server, events)
        self.expectations = self.control.expectations
        self.sets: Informer[Any] = Informer(
            server,
            kind,
            indexes={
                "owner": owner_index,
                "namespace": lambda replica_set: [replica_set.namespace],
            },
        )
        self.pods = Informer(
            server,
            Pod,
            indexes={"owner": owner_index, "active": _owner_of_active, "unmanaged": orphan_index},
            sort=state_of,
        )
        self.loop = Loop(self.sync, self.sets, self.pods)
        self.sets.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.pods.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which Pods were created, deleted, adopted and
        released.
        """
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[Pod]) -> None:
        """Queue the ReplicaSets that manage, used to manage or could adopt a changed Pod."""
        owners = {self._owner_key(pod) for pod in (change.old, change.new) if pod is not None}
        for key in sorted(owners - {""}):
            self.control.notice(change, key)
            self.loop.queue.add(key)
        pod = change.new
        if pod is not None and pod.controller is None:
            for replica_set in self.sets.cache.by("namespace", pod.namespace):
                if selector_of(replica_set).matches(pod.labels):
                    self.loop.queue.add(replica_set.key)

    def _owner_key(self, pod: Pod) -> str:
        owner = pod.controller
        return (
            f"{pod.namespace}/{owner.name}"
            if owner is not None and owner.kind == self.kind.KIND
            else ""
        )

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Compare the desired state with the actual state, and create or delete the difference."""
        replica_set: Replicated | None = self.sets.cache.get(key)
        if replica_set is None:
            self.expectations.forget(key)
            return
        are_expectations_met = self.expectations.are_met(key, now_ms=now_ms)
        selector = selector_of(replica_set)
        counts = self.pods.cache.count("owner", replica_set.metadata.uid)
        matching = {
            state: count for state, count in counts.items() if _is_selected(selector, state)
        }
        claims = self._claim_pods(replica_set, selector, all_match=len(matching) == len(counts))
        yield from write_claims(self.server, replica_set, claims)
        pods = (*claims.kept, *claims.adopted)
        failure: ApiError | None = None
        if are_expectations_met and not replica_set.metadata.deletion_timestamp:
            try:
                yield from self._manage_replicas(replica_set, pods, now_ms)
            except ApiError as error:
                failure = error
        min_ready_s = replica_set.spec.min_ready_seconds
        waits_ms = (
            [available_in_ms(pod, min_ready_s, now_ms) for pod in pods] if min_ready_s else []
        )
        active = Counter({state: matching[state] for state in matching if state.stage == "active"})
        active += Counter(map(state_of, claims.adopted))
        terminating = sum(matching[state] for state in matching if state.stage == "terminating")
        status = replica_status(
            replica_set,
            active,
            available=waits_ms.count(0) if min_ready_s else None,
            terminating=terminating,
            failure=str(failure or ""),
            now_ms=now_ms,
        )
        self._write_status(replica_set, status)
        if failure is not None:
            raise failure
        if any(waits_ms):
            self.loop.queue.add_after(
                key, min(wait_ms for wait_ms in waits_ms if wait_ms), now_ms=now_ms
            )

    def _claim_pods(
        self, replicated: Replicated, selector: Selector, *, all_match: bool
    ) -> Claims[Pod]:
        """Return the active Pods that a ReplicaSet keeps, adopts and releases. If all its Pods
        match and there are no Pods without a controller, the ReplicaSet keeps exactly the Pods that
        it has.
        """
        owned = self.pods.cache.by("active", replicated.metadata.uid)
        unmanaged = filter(is_active, self.pods.cache.by("unmanaged", replicated.namespace))
        candidates = (*owned, *unmanaged)
        if all_match and len(candidates) == len(owned):
            return Claims(candidates)
        return compute_claims(replicated, selector, candidates)

    def _manage_replicas(
        self, replicated: Replicated, pods: Sequence[Pod], now_ms: int
    ) -> Iterator[str]:
        desired = replicated.spec.replicas
        siblings: list[Pod] = []
        if len(pods) > desired:
            pods = sorted(pods, key=lambda pod: str(pod.metadata.creation_timestamp))
            siblings = self._list_sibling_pods(replicated)
        missing, surplus = difference(desired, pods, siblings=siblings, now_ms=now_ms)
        missing = self.control.within_burst(missing)
        surplus = surplus[: self.control.burst]
        self.loop.report(
            replicated,
            lambda: record_count_decision(
                desired,
                len(pods),
                missing=missing,
                surplus=len(surplus),
                unlike=_count_unlike_pods(replicated, pods),
            ),
        )
        self.expectations.expect(
            replicated.key,
            creations=missing,
            deletions=(pod.metadata.uid for pod in surplus),
            now_ms=now_ms,
        )
        if missing:
            yield from self.control.create(
                replicated, [build_pod_from_template(replicated)] * missing, now_ms
            )
        yield from self.control.delete(replicated, surplus, now_ms)

    def _list_sibling_pods(self, replicated: Replicated) -> list[Pod]:
        """Return the active Pods of all ReplicaSets with the same owner, or none if the ReplicaSet
        has no owner.
        """
        if replicated.controller is None:
            return []
        replica_sets = self.sets.cache.by("owner", replicated.controller.uid)
        return [
            pod
            for sibling in replica_sets
            for pod in self.pods.cache.by("owner", sibling.metadata.uid)
            if is_active(pod)
        ]

    def _write_status(self, replicated: Replicated, status: ReplicaStatus) -> None:
        """Write the status if it has changed. On a conflict, write the same numbers to the newer
        version, because they depend only on the Pods.
        """
        if status == replicated.status:
            return
        try:
            self.server.update_status(replicated.evolve(status=status))
        except ConflictError:
            newer = self.server.get(
                type(replicated), replicated.name, namespace=replicated.namespace
            )
            self.server.update_status(newer.evolve(status=status))


def is_active(pod: Pod) -> bool:
    """Return whether a Pod is active, which means neither finished nor being deleted."""
    return not pod.metadata.deletion_timestamp and pod.status.phase not in FINISHED


def is_leaving(pod: Pod) -> bool:
    """Return whether a Pod is terminating, which means being deleted but still running."""
    return bool(pod.metadata.deletion_timestamp) and pod.status.phase not in FINISHED


def selector_of(replicated: Replicated) -> Selector:
    """Return the Pod selector of a ReplicaSet or ReplicationController."""
    return (
        selectors.of_labels(replicated.spec.selector)
        if isinstance(replicated, ReplicationController)
        else selectors.of(replicated.spec.selector)
    )


def _owner_of_active(pod: Pod) -> Iterator[str]:
    if is_active(pod):
        yield from owner_index(pod)


def _is_selected(selector: Selector, state: PodState) -> bool:
    return selector.matches(dict(state.labels))


def build_pod_from_template(workload: Replicated | StatefulSet | DaemonSet | Job) -> dict[str, Any]:
    """Return a new Pod from the template; the API server completes its name."""
    template = workload.spec.template
    assert template is not None, "the API server stores none without a template"
    owner = controller_reference(workload)
    name_prefix = f"{workload.name}-"
    meta: dict[str, Any] = {
        "generateName": name_prefix,
        "namespace": workload.namespace,
        "ownerReferences": [owner],
        "labels": dict(template.metadata.labels),
        "annotations": dict(template.metadata.annotations),
    }
    return {
        "apiVersion": Pod.API_VERSION,
        "kind": Pod.KIND,
        "metadata": meta,
        "spec": template.spec.document(),
    }


def replication_controllers(
    server: ApiServer, *, events: EventRecorder | None = None
) -> ReplicaSetController:
    """Return the controller for ReplicationControllers."""
    return ReplicaSetController(server, kind=ReplicationController, events=events)

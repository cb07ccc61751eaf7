"""The next steps of the StatefulSet controller: which Pods it creates, deletes and replaces, and
which one it waits for.

This module enforces the order of the Pods. With `OrderedReady` the controller checks the Pods from
the lowest ordinal upwards and stops at the first one that is not available: it waits for that Pod
before it creates the next one. Init containers are not involved; they only order the containers
within one Pod.

There are three phases, and each starts only when the previous one is complete. The controller
creates missing Pods, then deletes surplus ones, then updates the others; the last two start with
the highest ordinal. That explains why an update can hang. A broken template creates a Pod that
never becomes ready. Restoring the old template changes nothing, because the controller still waits
for that Pod. You must delete it yourself.

Source: kubernetes 1.35, pkg/controller/statefulset/stateful_set_control.go (updateStatefulSet,
processReplica, processCondemned).
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.objects.workloads import ControllerRevision, StatefulSet
from k8sedu.kube.controllers.deployments.replica_status import available_in_ms
from k8sedu.kube.controllers.deployments.rolling_arithmetic import rounded_down
from k8sedu.kube.controllers.runtime.controller_revisions import POD_REVISION, template_of
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.statefulsets.claims import has_right_owner, is_stale, policy_of
from k8sedu.kube.controllers.statefulsets.pods import (
    build_stateful_pod,
    claim_name,
    has_identity,
    next_ordinals,
    ordinal_of,
    ordinals_of,
    size_of,
)

type Act = Literal["create", "claim", "repair", "own", "delete", "replace"]


class Step(NamedTuple):
    """One action on a Pod.

    `claim` creates the missing claims of a waiting Pod. `repair` restores a Pod's labels and
    volumes. `own` sets the owner references of its claims. `replace` deletes a Pod so that a Pod
    with the new template takes its place.
    """

    act: Act
    pod: Pod


class Wait(NamedTuple):
    """The Pod that keeps the controller from its next action."""

    reason: Literal["not_available", "terminating", "stale_claim"]
    pod: Pod

    @classmethod
    def on(cls, pod: Pod) -> Wait:
        """Return the wait for a Pod that exists, but is not available."""
        return cls("terminating" if pod.metadata.deletion_timestamp else "not_available", pod)


class Members(NamedTuple):
    """The Pods of a StatefulSet, with everything needed to plan the next steps."""

    found: StatefulSet
    """The StatefulSet that the Pods belong to."""
    current: ControllerRevision
    """The revision before the update."""
    update: ControllerRevision
    """The revision that the Pods are updated to."""
    replicas: tuple[Pod, ...]
    """One Pod for each ordinal; missing ones are drafts of the Pods to create."""
    condemned: tuple[Pod, ...]
    """Pods beyond the desired ordinals, the highest first."""
    claims: Mapping[str, PersistentVolumeClaim]
    now_ms: int = 0
    several_unavailable: bool = False
    """Whether `maxUnavailable` is used. It needs the feature gate MaxUnavailableStatefulSet."""

    @property
    def is_ordered(self) -> bool:
        """Return whether each Pod waits for the previous one."""
        return self.found.spec.pod_management_policy != "Parallel"

    def is_available(self, pod: Pod) -> bool:
        """Return whether a Pod has been ready for at least `minReadySeconds`."""
        return available_in_ms(pod, self.found.spec.min_ready_seconds, self.now_ms) == 0

    def is_lost(self, pod: Pod) -> bool:
        """Return whether a Pod is unavailable or terminating."""
        return bool(pod.metadata.deletion_timestamp) or not self.is_available(pod)

    def is_old(self, pod: Pod) -> bool:
        """Return whether a Pod has an outdated template and is not being deleted."""
        return (
            pod.labels.get(POD_REVISION) != self.update.name and not pod.metadata.deletion_timestamp
        )


def members_of(
    stateful_set: StatefulSet,
    revisions: tuple[ControllerRevision, ControllerRevision],
    pods: Iterable[Pod],
    claims: Mapping[str, PersistentVolumeClaim],
    *,
    now_ms: int = 0,
    several_unavailable: bool = False,
) -> Members:
    """Sort Pods by their ordinals, and draft the missing ones.

    Args:
        stateful_set: the StatefulSet.
        revisions: the current revision and the update revision.
        pods: the existing Pods.
        claims: the claims in the StatefulSet's namespace, by name.
        now_ms: the time.
        several_unavailable: whether `maxUnavailable` is used.
    """
    pods_by_ordinal = {ordinal_of(pod): pod for pod in pods}
    desired_ordinals = ordinals_of(stateful_set)
    drafts = (
        pods_by_ordinal.get(ordinal) or draft(stateful_set, revisions, ordinal)
        for ordinal in next_ordinals(stateful_set, len(pods_by_ordinal))
    )
    condemned = (
        pods_by_ordinal[ordinal]
        for ordinal in sorted(pods_by_ordinal, reverse=True)
        if ordinal not in desired_ordinals
    )
    return Members(
        stateful_set,
        *revisions,
        tuple(drafts),
        tuple(condemned),
        claims,
        now_ms,
        several_unavailable,
    )


def draft(
    stateful_set: StatefulSet,
    revisions: tuple[ControllerRevision, ControllerRevision],
    ordinal: int,
) -> Pod:
    """Return the Pod to create for an ordinal. Below the partition it has the old template, so that
    a partial update stays partial.
    """
    current, update = revisions
    first_updated = ordinals_of(stateful_set).start + partition_of(stateful_set)
    revision = update if ordinal >= first_updated else current
    return Pod.of(build_stateful_pod(stateful_set, ordinal, template_of(revision), revision.name))


def partition_of(stateful_set: StatefulSet) -> int:
    """Return the partition: Pods with a lower ordinal are not updated."""
    rolling = stateful_set.spec.update_strategy.rolling_update
    return (rolling.partition or 0) if rolling is not None else 0


def steps(members: Members) -> Iterator[Step]:
    """Return the next steps in order. Later syncs return the rest.

    >>> from k8sedu.kube.controllers.runtime.controller_revisions import new_revision
    >>> db = StatefulSet.of({"metadata": {"name": "db"}, "spec": {"replicas": 3}})
    >>> first = new_revision(db, 1)
    >>> [(step.act, step.pod.name) for step in steps(members_of(db, (first, first), [], {}))]
    [('create', 'db-0')]
    """
    return iter(plan_steps(members)[0])


def plan_steps(members: Members) -> tuple[list[Step], Wait | None]:
    """Return the next steps, and what the controller then waits for."""
    planned: list[Step] = []
    # Phase 1: create or repair the desired Pods.
    for pod in members.replicas:
        replica_steps, may_continue = _plan_replica(members, pod)
        planned += replica_steps
        if members.is_ordered and not may_continue:
            return planned, _wait_for(members, pod)
    # Phase 2: delete the surplus Pods. Their claims get the right owners first.
    planned += (
        Step("own", pod) for pod in members.condemned if not _has_right_claims(members, pod)
    )
    first_unavailable = _find_first_unavailable(members)
    for pod in members.condemned:
        is_terminating = bool(pod.metadata.deletion_timestamp)
        if members.is_ordered:
            # Delete one Pod at a time. An unavailable one may go only if all before it are healthy.
            if not is_terminating and (members.is_available(pod) or pod is first_unavailable):
                planned.append(Step("delete", pod))
            return planned, Wait.on(pod if is_terminating else first_unavailable or pod)
        if not is_terminating:
            planned.append(Step("delete", pod))
    # Phase 3: update the remaining Pods.
    if members.found.spec.update_strategy.type != "OnDelete":
        planned += (Step("replace", pod) for pod in choose_pods_to_replace(members))
    # An update begins with the highest ordinal.
    blocker = next(filter(members.is_lost, reversed(members.replicas)), None)
    return planned, None if blocker is None else _wait_for(members, blocker)


def _wait_for(members: Members, pod: Pod) -> Wait:
    is_draft = not pod.status.phase
    return (
        Wait("stale_claim", pod) if is_draft and _waits_for_claims(members, pod) else Wait.on(pod)
    )


def _plan_replica(members: Members, pod: Pod) -> tuple[list[Step], bool]:
    """Return the steps for one desired Pod, and whether to continue with the next ordinal."""
    phase = pod.status.phase
    if phase in FINISHED:
        # A finished Pod never restarts, and its replacement needs the same name.
        return [] if pod.metadata.deletion_timestamp else [Step("delete", pod)], False
    if not phase:  # a draft: the Pod does not exist yet
        return [] if _waits_for_claims(members, pod) else [Step("create", pod)], False
    planned = []
    if phase == "Pending" and members.found.spec.volume_claim_templates:
        planned.append(Step("claim", pod))
    if members.is_ordered and (members.is_lost(pod) or phase != "Running"):
        return planned, False
    if not has_identity(members.found, pod) or not _has_right_claims(members, pod):
        planned.append(Step("repair", pod))
    return planned, True


def _find_first_unavailable(members: Members) -> Pod | None:
    """Return the Pod that the controller waits for: the unavailable one with the lowest ordinal."""
    return next(
        (pod for pod in (*members.replicas, *reversed(members.condemned)) if members.is_lost(pod)),
        None,
    )


# -- updates ---------------------------------------------------------------------------------------


def choose_pods_to_replace(members: Members) -> Sequence[Pod]:
    """Return the Pods that the update deletes now. Without `maxUnavailable` it is at most one, and
    only if all Pods with higher ordinals have the new template and are available.
    """
    partition = partition_of(members.found)
    targets = list(reversed(members.replicas[partition:]))
    if members.several_unavailable:
        return _choose_several_to_replace(members, targets)
    for pod in targets:
        if members.is_old(pod):
            return [pod]
        if members.is_lost(pod):
            break
    return []


def _choose_several_to_replace(members: Members, targets: Sequence[Pod]) -> Sequence[Pod]:
    """Return the Pods that the update deletes now, up to `maxUnavailable`."""
    rolling = members.found.spec.update_strategy.rolling_update
    max_unavailable = (
        max(1, rounded_down(rolling.max_unavailable, size_of(members.found)))
        if rolling and rolling.max_unavailable
        else 1
    )
    budget = max_unavailable - sum(map(members.is_lost, members.replicas))
    return [pod for pod in targets if members.is_old(pod)][: max(0, budget)]


# -- claims ----------------------------------------------------------------------------------------


def _list_existing_claims(members: Members, pod: Pod) -> Iterator[PersistentVolumeClaim]:
    for template in members.found.spec.volume_claim_templates:
        claim = members.claims.get(claim_name(template.name, members.found, ordinal_of(pod)))
        if claim is not None:
            yield claim


def _waits_for_claims(members: Members, pod: Pod) -> bool:
    """Return whether the garbage collector is about to delete a claim that a new Pod would
    reuse.
    """
    _, deletes_when_scaled = policy_of(members.found)
    return deletes_when_scaled and any(
        is_stale(claim, pod) for claim in _list_existing_claims(members, pod)
    )


def _has_right_claims(members: Members, pod: Pod) -> bool:
    return all(
        has_right_owner(claim, members.found, pod) for claim in _list_existing_claims(members, pod)
    )

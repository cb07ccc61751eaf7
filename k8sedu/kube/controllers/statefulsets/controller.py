"""The StatefulSet controller: it keeps Pods with stable names, a fixed order, and their own disks.

The controller does not need to remember the Pods that it has just created. The name of each Pod is
derived from its ordinal, and the API server rejects a second Pod with the same name. So a sync with
an outdated cache fails without harm and is retried.

The module `plan` decides. This module reads the actual state and carries out the decisions. It
creates a claim before its Pod, and never deletes a claim.

Source: kubernetes 1.35, pkg/controller/statefulset (stateful_set.go, stateful_set_control.go,
stateful_pod_control.go).
"""

from collections.abc import Generator, Iterator, Sequence
from functools import partial

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import AlreadyExistsError, ApiError, ConflictError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.objects.workloads import ControllerRevision, StatefulSet, StatefulSetStatus
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments.replica_status import available_in_ms
from k8sedu.kube.controllers.runtime.claiming import compute_claims, write_claims
from k8sedu.kube.controllers.runtime.controller_revisions import (
    POD_REVISION,
    find_surplus_revisions,
    sort_revisions,
    update_revision,
)
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import orphan_index, owner_index
from k8sedu.kube.controllers.runtime.pod_control import PodControl
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.controllers.statefulsets.claims import (
    CONFLICTING,
    apply_retention_policy,
    has_other_controller,
    has_right_owner,
)
from k8sedu.kube.controllers.statefulsets.decision import record_member_decision
from k8sedu.kube.controllers.statefulsets.plan import Members, Step, members_of, plan_steps
from k8sedu.kube.controllers.statefulsets.pods import (
    claim_name,
    claims_of,
    has_identity,
    next_ordinals,
    ordinal_of,
    parent_and_ordinal,
    restore_pod_identity,
    size_of,
)


class StatefulSetController:
    """Maintains the Pods of every StatefulSet.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> template = {
    ...     "metadata": {"labels": {"app": "db"}},
    ...     "spec": {"containers": [{"name": "c", "image": "mysql"}]},
    ... }
    >>> spec = {
    ...     "replicas": 3,
    ...     "serviceName": "db",
    ...     "selector": {"matchLabels": {"app": "db"}},
    ...     "template": template,
    ... }
    >>> _ = server.create(
    ...     {
    ...         "apiVersion": "apps/v1",
    ...         "kind": "StatefulSet",
    ...         "metadata": {"name": "db"},
    ...         "spec": spec,
    ...     },
    ...     now_ms=0,
    ... )
    >>> StatefulSetController(server).run(now_ms=0)  # db-1 waits until db-0 is ready
    ['create db-0']

    One sync of a StatefulSet costs O(its Pods and claims + Pods of its namespace without a
    controller).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
        several_unavailable: whether `maxUnavailable` is used. It needs the feature gate
            MaxUnavailableStatefulSet, which is off by default.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        events: EventRecorder | None = None,
        several_unavailable: bool = False,
    ) -> None:
        self.server = server
        self.control = PodControl(server, events)
        self.several_unavailable = several_unavailable
        self.sets = Informer(
            server,
            StatefulSet,
            indexes={"namespace": lambda stateful_set: [stateful_set.namespace]},
        )
        self.revisions = Informer(
            server, ControllerRevision, indexes={"owner": owner_index, "unmanaged": orphan_index}
        )
        self.claims = Informer(server, PersistentVolumeClaim)
        self.pods = Informer(
            server, Pod, indexes={"owner": owner_index, "orphans": _parent_of_orphan}
        )
        self.loop = Loop(self.sync, self.sets, self.revisions, self.claims, self.pods)
        self.sets.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.pods.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions on Pods and claims."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[Pod]) -> None:
        """Queue the StatefulSets that manage, used to manage or could adopt a changed Pod."""
        for pod in (change.old, change.new):
            if (
                pod is not None
                and pod.controller is not None
                and pod.controller.kind == StatefulSet.KIND
            ):
                self.loop.queue.add(f"{pod.namespace}/{pod.controller.name}")
        if change.new is not None:
            for key in _parent_of_orphan(change.new):
                self.loop.queue.add(key)

    # -- reading -----------------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Carry out the next steps for one StatefulSet, and write its status."""
        stateful_set = self.sets.cache.get(key)
        if stateful_set is None:
            return
        candidates = (
            *self.pods.cache.by("owner", stateful_set.metadata.uid),
            *self.pods.cache.by("orphans", key),
        )
        claims = compute_claims(stateful_set, selectors.of(stateful_set.spec.selector), candidates)
        yield from write_claims(self.server, stateful_set, claims)
        pods = (*claims.kept, *claims.adopted)
        revisions = yield from self._claim_revisions(stateful_set)
        update, collisions = update_revision(self.server, stateful_set, revisions, now_ms=now_ms)
        current_name = stateful_set.status.current_revision
        current = next(
            (revision for revision in revisions if revision.name == current_name), update
        )
        members = members_of(
            stateful_set,
            (current, update),
            pods,
            self._claims_of(stateful_set, pods),
            now_ms=now_ms,
            several_unavailable=self.several_unavailable,
        )
        attempted: list[Step] = []
        try:
            if not stateful_set.metadata.deletion_timestamp:
                yield from self._apply_steps(members, attempted, now_ms)
        finally:
            self._write_status(
                members, pods, sum(step.act == "replace" for step in attempted), collisions
            )
            live = {current.name, update.name, *(pod.labels.get(POD_REVISION, "") for pod in pods)}
            for old_revision in find_surplus_revisions(
                revisions, live, stateful_set.spec.revision_history_limit
            ):
                self.server.delete(
                    ControllerRevision,
                    old_revision.name,
                    namespace=old_revision.namespace,
                    now_ms=now_ms,
                )
        self._queue_when_available(stateful_set, pods, now_ms)

    def _claim_revisions(
        self, stateful_set: StatefulSet
    ) -> Generator[str, None, list[ControllerRevision]]:
        """Return the revisions of a StatefulSet and of earlier ones with the same name, the newest
        last.
        """
        candidates = (
            *self.revisions.cache.by("owner", stateful_set.metadata.uid),
            *self.revisions.cache.by("unmanaged", stateful_set.namespace),
        )
        claims = compute_claims(stateful_set, selectors.of(stateful_set.spec.selector), candidates)
        yield from write_claims(self.server, stateful_set, claims._replace(released=()))
        return sort_revisions((*claims.kept, *claims.adopted))

    def _claims_of(
        self, stateful_set: StatefulSet, pods: Sequence[Pod]
    ) -> dict[str, PersistentVolumeClaim]:
        """Return the claims of the existing Pods, and any existing claims of missing Pods."""
        if not stateful_set.spec.volume_claim_templates:
            return {}
        ordinals = {*map(ordinal_of, pods), *next_ordinals(stateful_set, len(pods))}
        names = (
            claim_name(template.name, stateful_set, ordinal)
            for template in stateful_set.spec.volume_claim_templates
            for ordinal in ordinals
        )
        cached = (self.claims.cache.get(f"{stateful_set.namespace}/{name}") for name in names)
        return {claim.name: claim for claim in cached if claim is not None}

    def _queue_when_available(
        self, stateful_set: StatefulSet, pods: Sequence[Pod], now_ms: int
    ) -> None:
        """Schedule another sync for when a ready Pod becomes available, since there is no event for
        that.
        """
        min_ready_s = stateful_set.spec.min_ready_seconds
        waits_ms = (
            [available_in_ms(pod, min_ready_s, now_ms) for pod in pods] if min_ready_s else []
        )
        if any(waits_ms):
            self.loop.queue.add_after(
                stateful_set.key, min(wait_ms for wait_ms in waits_ms if wait_ms), now_ms=now_ms
            )

    # -- reconciliation ----------------------------------------------------------------------------

    def _apply_steps(self, members: Members, attempted: list[Step], now_ms: int) -> Iterator[str]:
        """Carry out the steps. With `Parallel`, Pods with the same kind of step do not wait for
        each other.
        """
        steps, wait = plan_steps(members)
        self.loop.report(members.found, partial(record_member_decision, members, steps, wait))
        refusal: ApiError | None = None
        pod_writes = 0
        for step in steps:
            if refusal is not None and step.act != attempted[-1].act:
                break
            if step.act in {"create", "delete"}:
                pod_writes += 1
            if pod_writes > self.control.within_burst(pod_writes):
                break
            attempted.append(step)
            try:
                yield from self._apply_step(members, step, now_ms)
            except ApiError as error:
                refusal = refusal or error
                if members.is_ordered:
                    break
        if refusal is not None:
            raise refusal

    def _apply_step(self, members: Members, step: Step, now_ms: int) -> Iterator[str]:
        """Carry out one step, and record an event."""
        stateful_set = members.found
        action, pod = step
        if action == "claim":
            yield from self._create_claims(stateful_set, pod, now_ms)
        if action in {"claim", "own"}:
            yield from self._update_claim_owners(members, pod, now_ms)
            return
        verb = {"create": "create", "repair": "update"}.get(action, "delete")
        write = {
            "create": self._create_pod,
            "update": self._repair_pod,
            "delete": self._delete_pod,
        }[verb]
        try:
            yield from write(members, pod, now_ms)
        except AlreadyExistsError:  # the cache is behind: the next sync will see the Pod
            raise
        except ApiError as error:
            self._record_event(
                stateful_set,
                verb,
                f"Pod {pod.name} in StatefulSet {stateful_set.name} failed error: {error}",
                now_ms,
                fails=True,
            )
            raise
        self._record_event(
            stateful_set,
            verb,
            f"Pod {pod.name} in StatefulSet {stateful_set.name} successful",
            now_ms,
        )
        yield f"{verb} {pod.name}"

    def _create_pod(self, members: Members, pod: Pod, now_ms: int) -> Iterator[str]:
        yield from self._create_claims(members.found, pod, now_ms)
        yield from self._update_claim_owners(
            members, self.server.create(pod, now_ms=now_ms), now_ms
        )

    def _repair_pod(self, members: Members, pod: Pod, now_ms: int) -> Iterator[str]:
        stateful_set = members.found
        if not has_identity(stateful_set, pod):
            yield from self._create_claims(stateful_set, pod, now_ms)
            self.server.update(restore_pod_identity(stateful_set, pod))
        yield from self._update_claim_owners(members, pod, now_ms)

    def _delete_pod(self, _: Members, pod: Pod, now_ms: int) -> Iterator[str]:
        self.server.delete(Pod, pod.name, namespace=pod.namespace, now_ms=now_ms)
        yield from ()  # a generator like the other two writes, but it has no actions on claims

    # -- claims ------------------------------------------------------------------------------------

    def _create_claims(self, stateful_set: StatefulSet, pod: Pod, now_ms: int) -> Iterator[str]:
        """Create a Pod's missing PersistentVolumeClaims. A claim that is being deleted cannot be
        reused, so the Pod waits until that claim is gone.
        """
        problems: list[str] = []
        for desired in claims_of(stateful_set, ordinal_of(pod)):
            existing = self.claims.cache.get(desired.key)
            if existing is not None:
                if existing.metadata.deletion_timestamp:
                    problems.append(f"pvc {desired.name} is being deleted")
                continue
            try:
                self.server.create(desired, now_ms=now_ms)
            except ApiError as error:
                problems.append(f"failed to create PVC {desired.name}: {error}")
                if not isinstance(error, AlreadyExistsError):
                    message = (
                        f"Claim {desired.name} for Pod {pod.name} in StatefulSet {stateful_set.name}"
                        f" failed error: {error}"
                    )
                    self._record_event(stateful_set, "create", message, now_ms, fails=True)
                continue
            self._record_event(
                stateful_set,
                "create",
                f"Claim {desired.name} Pod {pod.name} in StatefulSet {stateful_set.name} success",
                now_ms,
            )
            yield f"create pvc {desired.name}"
        if problems:
            raise ConflictError(problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]")

    def _update_claim_owners(self, members: Members, pod: Pod, now_ms: int) -> Iterator[str]:
        """Set the owner references of a Pod's claims, which determine when the claims are
        deleted.
        """
        stateful_set = members.found
        for template in stateful_set.spec.volume_claim_templates:
            volume_claim = members.claims.get(
                claim_name(template.name, stateful_set, ordinal_of(pod))
            )
            if volume_claim is None:
                continue
            if has_other_controller(volume_claim, stateful_set, pod):
                self.control.record_event(
                    stateful_set,
                    "ConflictingController",
                    CONFLICTING.format(volume_claim.name),
                    now_ms,
                    warns=True,
                )
            if not has_right_owner(volume_claim, stateful_set, pod):
                self.server.update(apply_retention_policy(volume_claim, stateful_set, pod))
                yield f"update pvc {volume_claim.name}"

    def _record_event(
        self,
        stateful_set: StatefulSet,
        verb: str,
        message: str,
        now_ms: int,
        *,
        fails: bool = False,
    ) -> None:
        reason = f"{'Failed' if fails else 'Successful'}{verb.title()}"
        self.control.record_event(
            stateful_set, reason, f"{verb.title()} {message}", now_ms, warns=fails
        )

    # -- the status --------------------------------------------------------------------------------

    def _write_status(
        self, members: Members, pods: Sequence[Pod], replaced: int, collisions: int
    ) -> None:
        """Write the status if it has changed."""
        status = status_of(members, pods, replaced=replaced, collisions=collisions)
        stateful_set = members.found
        if status.without("collision_count") == stateful_set.status.without("collision_count"):
            return
        try:
            self.server.update_status(stateful_set.evolve(status=status))
        except ConflictError:
            newer = self.server.get(
                StatefulSet, stateful_set.name, namespace=stateful_set.namespace
            )
            self.server.update_status(newer.evolve(status=status))


def status_of(
    members: Members, pods: Sequence[Pod], *, replaced: int = 0, collisions: int = 0
) -> StatefulSetStatus:
    """Compute the status from the Pods. The update is complete when every Pod is ready and has the
    new template.

    Args:
        members: the Pods of the StatefulSet.
        pods: the Pods before this sync.
        replaced: how many Pods this sync deleted for the update.
        collisions: the number of hash collisions so far.
    """
    stateful_set = members.found
    current = members.current.name
    update = members.update.name
    ready = [pod for pod in pods if pod.status.phase == "Running" and is_ready(pod)]
    pod_revisions = [
        pod.labels.get(POD_REVISION) for pod in pods if not pod.metadata.deletion_timestamp
    ]
    available_count = sum(map(members.is_available, ready))
    current_count = max(0, pod_revisions.count(current) - replaced)
    status = StatefulSetStatus(
        observed_generation=stateful_set.metadata.generation,
        replicas=len(pods),
        ready_replicas=len(ready),
        available_replicas=available_count,
        current_replicas=current_count,
        updated_replicas=pod_revisions.count(update),
        current_revision=current,
        update_revision=update,
        collision_count=collisions,
    )
    is_complete = (
        status.updated_replicas == status.ready_replicas == status.replicas == size_of(stateful_set)
    )
    if is_complete and stateful_set.spec.update_strategy.type != "OnDelete":
        status = status.evolve(current_replicas=status.updated_replicas, current_revision=update)
    return status


def _parent_of_orphan(pod: Pod) -> Iterator[str]:
    """Yield the key of the StatefulSet that a Pod without a controller belongs to, judging by its
    name.
    """
    parent, _ = parent_and_ordinal(pod.name)
    if parent and pod.controller is None:
        yield f"{pod.namespace}/{parent}"

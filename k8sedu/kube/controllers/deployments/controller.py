"""The Deployment controller: it does not create Pods but scales ReplicaSets.

Each new template gets a new ReplicaSet, which grows while the old ones shrink. `plan` derives the
next step from the actual state. The controller writes it, updates the status, and syncs again until
nothing is left to do. It stores nothing about a rollout, so another controller manager can continue
a half-finished one.

Source: kubernetes 1.35, pkg/controller/deployment/deployment_controller.go (syncDeployment),
sync.go, rolling.go, recreate.go.
Left out: the rollback field of `extensions/v1beta1`.
"""

from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import AlreadyExistsError, ApiError
from k8sedu.kube.api.objects.meta import REVISION, LabelSelector, ObjectMeta, OwnerReference
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import (
    Deployment,
    DeploymentStatus,
    ReplicaSet,
    ReplicaSetSpec,
)
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments.decision import (
    count_available_pods,
    record_rollout_decision,
)
from k8sedu.kube.controllers.deployments.deployment_status import (
    CREATED,
    PROGRESSING,
    compute_deployment_status,
    has_deadline,
    is_complete,
    next_deadline_check_ms,
    rollout_status,
    set_deployment_condition,
    update_paused_condition,
)
from k8sedu.kube.controllers.deployments.revisions import (
    DESIRED_REPLICAS_ANNOTATION,
    MAX_REPLICAS_ANNOTATION,
    ReplicaSetHistory,
    new_annotations,
    replica_set_history,
    revision_of,
    size_of,
)
from k8sedu.kube.controllers.deployments.rolling import (
    Resize,
    bounds_for,
    count_required_pods,
    desired_replicas_of,
    is_scaled,
    next_size_of_new_set,
    rescale_replica_sets,
    scale_down_old_sets,
)
from k8sedu.kube.controllers.runtime.claiming import (
    compute_claims,
    controller_reference,
    write_claims,
)
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import (
    FINISHED,
    HASH_LABEL,
    orphan_index,
    owner_index,
)
from k8sedu.kube.controllers.runtime.template_hash import is_same_template, template_hash


class Plan(NamedTuple):
    """The next step of a rollout, which is empty if the Deployment is up to date or must wait."""

    create: ReplicaSet | None = None
    renew: ReplicaSet | None = None
    """The new ReplicaSet with updated annotations."""
    resize: tuple[Resize, ...] = ()
    delete: tuple[ReplicaSet, ...] = ()
    reason: str = ""
    """See `decision.py`. It is empty for bookkeeping, and while a status is out of date."""

    @property
    def change(self) -> int:
        """The number of Pods that this step adds to the ReplicaSets, or takes away."""
        created = size_of(self.create) if self.create is not None else 0
        return created + sum(resize.after - resize.before for resize in self.resize)


def plan(
    deployment: Deployment, replica_sets: ReplicaSetHistory, *, old_pods_run: bool = False
) -> Plan:
    """Decide the next step.

    >>> web = Deployment.of({"metadata": {"name": "web"}, "spec": {"replicas": 3}})
    >>> plan(web, ReplicaSetHistory(None, ())).create.spec.replicas
    3

    Args:
        deployment: the desired state.
        replica_sets: its ReplicaSets.
        old_pods_run: whether any Pod of an old ReplicaSet is still running; only `Recreate` needs
            this.
    """
    if replica_sets.new is not None:
        renewed = _refresh_replica_set(deployment, replica_sets, replica_sets.new)
        if renewed != replica_sets.new:
            is_rollback = revision_of(renewed) != revision_of(replica_sets.new)
            return Plan(renew=renewed, reason="old_template" if is_rollback else "")
    if deployment.spec.paused:
        # Pausing stops the rollout, but not scaling.
        resize = tuple(rescale_replica_sets(deployment, replica_sets))
        is_rescaled = any(change.before != change.after for change in resize)
        return Plan(
            resize=resize,
            delete=obsolete(deployment, replica_sets),
            reason="rescale" if is_rescaled else "paused",
        )
    if is_scaled(deployment, replica_sets):
        # `replicas` has changed: spread the difference over the ReplicaSets before rolling on.
        return Plan(resize=tuple(rescale_replica_sets(deployment, replica_sets)), reason="rescale")
    if deployment.spec.strategy.type == "Recreate":
        scale_downs = tuple(
            Resize(replica_set, size_of(replica_set), 0)
            for replica_set in replica_sets.old
            if size_of(replica_set)
        )
        if scale_downs or old_pods_run:
            return Plan(resize=scale_downs, reason="recreate" if scale_downs else "old_pods_run")
    return _plan_rollout_step(deployment, replica_sets)


def _plan_rollout_step(deployment: Deployment, replica_sets: ReplicaSetHistory) -> Plan:
    """Return the next step of a rollout."""
    new = replica_sets.new
    if new is None:
        return Plan(create=new_replica_set(deployment, replica_sets), reason="new_template")
    has_old_pods = any(map(size_of, replica_sets.old))
    size = next_size_of_new_set(deployment, replica_sets)
    if size != size_of(new):
        is_surge = has_old_pods and size > size_of(new)
        return Plan(
            resize=(Resize(new, size_of(new), size),), reason="surge" if is_surge else "rescale"
        )
    if resize := scale_down_old_sets(deployment, replica_sets):
        return Plan(resize=tuple(resize), reason="spare")
    if is_complete(deployment, deployment.status) and (
        delete := obsolete(deployment, replica_sets)
    ):
        return Plan(delete=delete, reason="history_limit")
    if has_old_pods:
        # With more available Pods than that, a ReplicaSet has not reported its last deletion yet.
        is_at_limit = count_available_pods(replica_sets.all) <= count_required_pods(deployment)
        return Plan(reason="max_unavailable" if is_at_limit else "")
    is_short = new.status.available_replicas < desired_replicas_of(deployment)
    return Plan(reason="unavailable" if is_short else "complete")


def new_replica_set(deployment: Deployment, replica_sets: ReplicaSetHistory) -> ReplicaSet:
    """Return a ReplicaSet for the current template. Its name contains the template's hash, so it
    cannot be created twice.
    """
    template = deployment.spec.template
    spec = deployment.spec
    digest = template_hash(template, deployment.status.collision_count)
    labels = {**template.metadata.labels, HASH_LABEL: digest}
    selector = spec.selector or LabelSelector()
    metadata = ObjectMeta(
        name=f"{deployment.name}-{digest}",
        namespace=deployment.namespace,
        labels=labels,
        annotations={**new_annotations(deployment, replica_sets), **_size_annotations(deployment)},
        owner_references=(OwnerReference.of(controller_reference(deployment)),),
    )
    replica_set_spec = ReplicaSetSpec(
        replicas=next_size_of_new_set(deployment, replica_sets),
        min_ready_seconds=spec.min_ready_seconds,
        selector=selector.evolve(match_labels={**selector.match_labels, HASH_LABEL: digest}),
        template=template.evolve(metadata=template.metadata.evolve(labels=labels)),
    )
    return ReplicaSet(metadata=metadata, spec=replica_set_spec)


def obsolete(deployment: Deployment, replica_sets: ReplicaSetHistory) -> tuple[ReplicaSet, ...]:
    """Return the old ReplicaSets beyond `revisionHistoryLimit`, the lowest revisions first. Those
    that still have Pods are kept.
    """
    limit = deployment.spec.revision_history_limit
    alive = sorted(
        (
            replica_set
            for replica_set in replica_sets.old
            if not replica_set.metadata.deletion_timestamp
        ),
        key=revision_of,
    )
    surplus = alive[: max(0, len(alive) - limit)]
    return tuple(
        replica_set
        for replica_set in surplus
        if not size_of(replica_set)
        and not replica_set.status.replicas
        and _is_observed(replica_set)
    )


def _is_observed(replica_set: ReplicaSet) -> bool:
    return replica_set.status.observed_generation >= replica_set.metadata.generation


def _refresh_replica_set(
    deployment: Deployment, replica_sets: ReplicaSetHistory, new: ReplicaSet
) -> ReplicaSet:
    """Copy the Deployment's annotations and `minReadySeconds` into its new ReplicaSet."""
    annotations = new_annotations(deployment, replica_sets)
    if (
        annotations == new.metadata.annotations
        and new.spec.min_ready_seconds == deployment.spec.min_ready_seconds
    ):
        return new
    spec = new.spec.evolve(min_ready_seconds=deployment.spec.min_ready_seconds)
    return new.evolve(metadata=new.metadata.evolve(annotations=annotations), spec=spec)


def _size_annotations(deployment: Deployment) -> dict[str, str]:
    """Return the annotations that record the Deployment's replica count at the time when a
    ReplicaSet was sized. If the Deployment now has a different count, it has been scaled since.
    """
    desired = desired_replicas_of(deployment)
    return {
        DESIRED_REPLICAS_ANNOTATION: str(desired),
        MAX_REPLICAS_ANNOTATION: str(desired + bounds_for(deployment).surge),
    }


class DeploymentController:
    """Rolls out every Deployment.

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
    ...         "kind": "Deployment",
    ...         "metadata": {"name": "web"},
    ...         "spec": spec,
    ...     },
    ...     now_ms=0,
    ... )
    >>> controller = DeploymentController(server)
    >>> (
    ...     [line.split()[0] for line in controller.run(now_ms=0)],
    ...     server.get(Deployment, "web").metadata.annotations[REVISION],
    ... )
    (['create'], '1')

    One sync of a Deployment costs O(its ReplicaSets), or O(its Pods) with `Recreate`.

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.events = events
        self.deployments = Informer(
            server, Deployment, indexes={"namespace": lambda deployment: [deployment.namespace]}
        )
        self.sets = Informer(
            server, ReplicaSet, indexes={"owner": owner_index, "unmanaged": orphan_index}
        )
        self.pods = Informer(server, Pod, indexes={"owner": owner_index})
        self.loop = Loop(self.sync, self.deployments, self.sets, self.pods)
        self.deployments.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.sets.handlers.append(self._on_change)
        self.pods.handlers.append(self._on_pod)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which ReplicaSets were created, scaled and
        deleted.
        """
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[ReplicaSet]) -> None:
        """Queue the Deployments that manage, used to manage or could adopt a changed ReplicaSet."""
        for replica_set in (change.old, change.new):
            if (
                replica_set is not None
                and replica_set.controller is not None
                and replica_set.controller.kind == Deployment.KIND
            ):
                self.loop.queue.add(f"{replica_set.namespace}/{replica_set.controller.name}")
        if change.new is not None and change.new.controller is None:
            for deployment in self.deployments.cache.by("namespace", change.new.namespace):
                if selectors.of(deployment.spec.selector).matches(change.new.labels):
                    self.loop.queue.add(deployment.key)

    def _on_pod(self, change: Change[Pod]) -> None:
        """Queue the Deployment of a deleted Pod: with `Recreate` it may have been waiting for this
        deletion.
        """
        owner = change.object.controller if change.type == "deleted" else None
        if owner is not None and owner.kind == ReplicaSet.KIND:
            replica_set = self.sets.cache.get(f"{change.object.namespace}/{owner.name}")
            if replica_set is not None and replica_set.controller is not None:
                self.loop.queue.add(f"{replica_set.namespace}/{replica_set.controller.name}")

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Carry out the next step for one Deployment, and write its status."""
        stored = self.deployments.cache.get(key)
        if stored is None:
            return
        if stored.spec.selector == LabelSelector():
            self._record_event(
                stored,
                "SelectingAll",
                "This deployment is selecting all pods. A non-empty selector is required.",
                now_ms,
            )
            self._write_status(
                stored, stored, stored.status.evolve(observed_generation=stored.metadata.generation)
            )
            return
        candidates = (
            *self.sets.cache.by("owner", stored.metadata.uid),
            *self.sets.cache.by("unmanaged", stored.namespace),
        )
        claims = compute_claims(stored, selectors.of(stored.spec.selector), candidates)
        yield from write_claims(self.server, stored, claims)
        if claims.adopted:
            return  # these ReplicaSets arrive again as updates, with the new owner
        replica_sets = replica_set_history(stored, claims.kept)
        if stored.metadata.deletion_timestamp:
            self._write_status(
                stored, stored, compute_deployment_status(stored, replica_sets, now_ms=now_ms)
            )
            return
        yield from self._advance_rollout(stored, replica_sets, now_ms)

    def _advance_rollout(
        self, stored: Deployment, replica_sets: ReplicaSetHistory, now_ms: int
    ) -> Iterator[str]:
        deployment = update_paused_condition(stored, now_ms=now_ms)
        is_only_scaling = deployment.spec.paused or is_scaled(deployment, replica_sets)
        step = plan(
            deployment,
            replica_sets,
            old_pods_run=self._has_running_old_pods(deployment, replica_sets),
        )
        if step.reason:
            self.loop.report(
                stored,
                partial(
                    record_rollout_decision, deployment, replica_sets, step.reason, step.change
                ),
            )
        if step.create is not None:
            created = self._create_replica_set(deployment, step.create, now_ms)
            yield f"create {created.name} {size_of(created)}"
            deployment = _add_created_condition(deployment, created, now_ms)
            replica_sets = replica_sets._replace(new=created)
        if step.renew is not None:
            self.server.update(step.renew)
            # This update triggers another sync, which takes the next step.
            return
        yield from self._scale_replica_sets(deployment, step.resize, now_ms)
        for replica_set in step.delete:
            self.server.delete(
                ReplicaSet,
                replica_set.name,
                namespace=replica_set.namespace,
                uid=replica_set.metadata.uid,
                now_ms=now_ms,
            )
            yield f"delete {replica_set.name}"
        compute_status = compute_deployment_status if is_only_scaling else rollout_status
        status = compute_status(deployment, replica_sets, now_ms=now_ms)
        self._write_status(stored, _copy_revision(deployment, replica_sets), status)
        if is_only_scaling or status != stored.status:
            return
        # The rollout has made no progress, so sync again when its deadline expires.
        wait_ms = next_deadline_check_ms(stored, now_ms=now_ms)
        if wait_ms is not None:
            self.loop.queue.add_after(stored.key, wait_ms, now_ms=now_ms)

    def _has_running_old_pods(
        self, deployment: Deployment, replica_sets: ReplicaSetHistory
    ) -> bool:
        if deployment.spec.strategy.type != "Recreate":
            return False
        pods = (
            pod
            for replica_set in replica_sets.old
            for pod in self.pods.cache.by("owner", replica_set.metadata.uid)
        )
        has_old_replicas = any(replica_set.status.replicas for replica_set in replica_sets.old)
        return has_old_replicas or any(pod.status.phase not in FINISHED for pod in pods)

    def _create_replica_set(
        self, deployment: Deployment, new: ReplicaSet, now_ms: int
    ) -> ReplicaSet:
        """Create a ReplicaSet, or return the existing one. If a different ReplicaSet has this name,
        two templates have the same hash.
        """
        try:
            created = self.server.create(new, now_ms=now_ms)
        except AlreadyExistsError:
            existing = self.server.get(ReplicaSet, new.name, namespace=new.namespace)
            owner = existing.controller
            if (
                owner
                and owner.uid == deployment.metadata.uid
                and is_same_template(existing.spec.template, deployment.spec.template)
            ):
                return existing
            # The collision count is a part of the hash, so the retry uses another name.
            collisions = (deployment.status.collision_count or 0) + 1
            self._write_status(
                deployment, deployment, deployment.status.evolve(collision_count=collisions)
            )
            raise
        except ApiError as error:
            self._report_create_error(
                deployment, f'Failed to create new replica set "{new.name}": {error}', now_ms
            )
            raise
        if size_of(created):
            self._record_event(
                deployment,
                "ScalingReplicaSet",
                f"Scaled up replica set {created.name} from 0 to {size_of(created)}",
                now_ms,
            )
        return created

    def _report_create_error(self, deployment: Deployment, message: str, now_ms: int) -> None:
        if has_deadline(deployment):
            status = set_deployment_condition(
                deployment.status,
                PROGRESSING,
                "False",
                "ReplicaSetCreateError",
                message,
                now_ms=now_ms,
            )
            self._write_status(deployment, deployment, status)
        self._record_event(deployment, "ReplicaSetCreateError", message, now_ms)

    def _scale_replica_sets(
        self, deployment: Deployment, resizes: tuple[Resize, ...], now_ms: int
    ) -> Iterator[str]:
        # If a ReplicaSet is resized twice, the second write needs the version from the first.
        latest: dict[str, ReplicaSet] = {}
        for replica_set, before, after in resizes:
            current = latest.get(replica_set.name, replica_set)
            annotations = {**current.metadata.annotations, **_size_annotations(deployment)}
            metadata = current.metadata.evolve(annotations=annotations)
            latest[replica_set.name] = self.server.update(
                current.evolve(metadata=metadata, spec=current.spec.evolve(replicas=after))
            )
            if before != after:
                direction = "up" if after > before else "down"
                message = (
                    f"Scaled {direction} replica set {replica_set.name} from {before} to {after}"
                )
                self._record_event(deployment, "ScalingReplicaSet", message, now_ms)
                yield f"scale {replica_set.name} {before} {after}"

    def _record_event(self, deployment: Deployment, reason: str, message: str, now_ms: int) -> None:
        if self.events is not None:
            is_normal = reason == "ScalingReplicaSet"
            self.events.write(
                deployment,
                reason,
                message,
                type="Normal" if is_normal else "Warning",
                now_ms=now_ms,
            )

    def _write_status(
        self, stored: Deployment, deployment: Deployment, status: DeploymentStatus
    ) -> None:
        """Write `deployment` with `status`, if that or its metadata differs from `stored`."""
        if status != stored.status or deployment.metadata != stored.metadata:
            self.server.update_status(deployment.evolve(status=status))


def _add_created_condition(
    deployment: Deployment, replica_set: ReplicaSet, now_ms: int
) -> Deployment:
    """Return the Deployment with a condition which says that a ReplicaSet was created. The progress
    deadline starts again.
    """
    if not has_deadline(deployment):
        return deployment
    message = f'Created new replica set "{replica_set.name}"'
    return deployment.evolve(
        status=set_deployment_condition(
            deployment.status, PROGRESSING, "True", CREATED, message, now_ms=now_ms
        )
    )


def _copy_revision(deployment: Deployment, replica_sets: ReplicaSetHistory) -> Deployment:
    """Return the Deployment with the revision of its new ReplicaSet."""
    if replica_sets.new is None:
        return deployment
    revision = replica_sets.new.metadata.annotations.get(REVISION)
    if revision is None or deployment.metadata.annotations.get(REVISION) == revision:
        return deployment
    annotations = {**deployment.metadata.annotations, REVISION: revision}
    return deployment.evolve(metadata=deployment.metadata.evolve(annotations=annotations))

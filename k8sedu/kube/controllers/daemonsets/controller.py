"""The DaemonSet controller: it runs one Pod on every matching node.

A DaemonSet has no `replicas` field: the number of its Pods depends on the nodes. A new node gets
its daemon, a node with changed labels may lose it, and a cordoned node keeps it.

The module `plan` decides and `pods` builds the Pods. This module reads the actual state and
carries out the decisions.

A node's `Fit` says whether a new daemon `runs` there, and whether an existing one `stays`.
*Expectations* are the creations and deletions that the controller has requested but not yet seen.
Until they are met, its cache is out of date, so it changes no Pods.

Source: kubernetes 1.35, pkg/controller/daemon/daemon_controller.go.
"""

from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import ApiError, ConflictError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject, LabelSelector
from k8sedu.kube.api.objects.pod import Pod, PodTemplateSpec
from k8sedu.kube.api.objects.workloads import ControllerRevision, DaemonSet, DaemonSetStatus
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.daemonsets.decision import record_daemon_decision
from k8sedu.kube.controllers.daemonsets.plan import (
    Placement,
    Plan,
    compute_daemon_set_status,
    group_daemons_by_node,
    plan_daemon_update,
    plan_daemons,
)
from k8sedu.kube.controllers.daemonsets.pods import (
    Fit,
    build_unassigned_daemon,
    find_mismatch,
    fit,
    new_pod,
    node_of,
)
from k8sedu.kube.controllers.runtime.backoff import Backoff
from k8sedu.kube.controllers.runtime.claiming import compute_claims, write_claims
from k8sedu.kube.controllers.runtime.controller_revisions import (
    POD_REVISION,
    find_surplus_revisions,
    sort_revisions,
    update_revision,
)
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.label_index import index_key, index_keys
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import (
    FINISHED,
    manager_key,
    orphan_index,
    owner_index,
)
from k8sedu.kube.controllers.runtime.pod_control import PodControl
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.trace import Frozen

MAX_DAEMONS_PER_SYNC = 250
"""Maximum number of Pods created or deleted in one sync."""
FIRST_MS = 1_000
LONGEST_MS = 900_000
"""The first and the longest wait before a failed daemon is replaced."""


class DaemonSetController:
    """Keeps one Pod of every DaemonSet on each matching node.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> template = {
    ...     "metadata": {"labels": {"app": "log"}},
    ...     "spec": {"containers": [{"name": "c", "image": "fluentd"}]},
    ... }
    >>> spec = {"selector": {"matchLabels": {"app": "log"}}, "template": template}
    >>> _ = server.create(
    ...     {
    ...         "apiVersion": "apps/v1",
    ...         "kind": "DaemonSet",
    ...         "metadata": {"name": "log"},
    ...         "spec": spec,
    ...     },
    ...     now_ms=0,
    ... )
    >>> for name in ("n1", "n2"):
    ...     _ = server.create(
    ...         {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}, now_ms=0
    ...     )
    >>> controller = DaemonSetController(server)
    >>> len(controller.run(now_ms=0)), controller.run(now_ms=0)
    (2, [])

    One sync of a DaemonSet costs O(nodes + its Pods).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.control = PodControl(server, events)
        self.sets = Informer(server, DaemonSet, indexes={"label": _index_by_selector})
        self.nodes = Informer(server, Node)
        self.revisions = Informer(
            server, ControllerRevision, indexes={"owner": owner_index, "orphans": orphan_index}
        )
        self.pods = Informer(
            server,
            Pod,
            indexes={
                "owner": owner_index,
                "orphans": lambda pod: index_keys(pod) if pod.controller is None else [],
                "node": _index_by_node_and_owner,
            },
        )
        self.loop = Loop(self.sync, self.sets, self.nodes, self.revisions, self.pods)
        self.sets.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.nodes.handlers.append(self._on_node)
        self.pods.handlers.append(self._on_pod)
        self.revisions.handlers.append(self._on_revision)
        self._fits: dict[str, tuple[PodTemplateSpec, Mapping[str, Fit]]] = {}
        """The key of a DaemonSet → a template, and the fit of each node for that template."""
        self._decisions: dict[str, SyncDecision] = {}
        self._backoff = Backoff(first_ms=FIRST_MS, most_ms=LONGEST_MS)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which Pods were created, deleted, adopted and
        released.
        """
        return self.loop.run(now_ms=now_ms)

    # -- event handlers ----------------------------------------------------------------------------

    def _on_node(self, change: Change[Node]) -> None:
        """Queue the DaemonSets that a new or changed node affects. A deleted node queues none."""
        new = change.new
        old = change.old
        if (
            new is not None
            and old is not None
            and (old.labels, old.spec.taints) == (new.labels, new.spec.taints)
        ):
            # Only labels and taints affect the fit.
            return
        self._fits = {}
        if new is None:
            return
        for daemon_set in self.sets.cache:
            node_fit = fit(build_unassigned_daemon(daemon_set), new)
            has_daemon = bool(self.pods.cache.by("node", f"{new.name} {daemon_set.key}"))
            if has_daemon:
                # The daemon must go, or it was misscheduled and may now be in the right place.
                needs_sync = not node_fit.stays or daemon_set.status.number_misscheduled > 0
            else:
                needs_sync = node_fit.runs
            if needs_sync:
                self.loop.queue.add(daemon_set.key)
            elif (decision := self._decisions.get(daemon_set.key)) and decision.stance != "acts":
                # To leave this node alone is a decision, too. A sync follows an action anyway.
                self.loop.report(daemon_set, partial(self._revise_decision, daemon_set, new))

    def _on_revision(self, change: Change[ControllerRevision]) -> None:
        """Queue the DaemonSet of a deleted revision, which it may have to create again."""
        if change.new is None and (key := manager_key(DaemonSet, change.object)):
            self.loop.queue.add(key)

    def _on_pod(self, change: Change[Pod]) -> None:
        old = change.old
        new = change.new
        owner_keys = {manager_key(DaemonSet, pod) for pod in (old, new) if pod is not None}
        for key in sorted(owner_keys - {""}):
            self.control.notice(change, key)
            self.loop.queue.add(key)
            daemon_set = self.sets.cache.get(key)
            becomes_ready = (
                old is not None and new is not None and is_ready(new) and not is_ready(old)
            )
            if becomes_ready and daemon_set is not None and daemon_set.spec.min_ready_seconds:
                # No event announces that the Pod has become available, so look again by then.
                self.loop.queue.add_after(
                    key, 1000 * (daemon_set.spec.min_ready_seconds + 1), now_ms=self.loop.now_ms
                )
        if new is not None and new.controller is None:
            self._queue_possible_owners(new)

    def _queue_possible_owners(self, orphan: Pod) -> None:
        for label_key in index_keys(orphan):
            for daemon_set in self.sets.cache.by("label", label_key):
                if selectors.of(daemon_set.spec.selector).matches(orphan.labels):
                    self.loop.queue.add(daemon_set.key)

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Compare the matching nodes with those that run a daemon, and create or delete Pods."""
        daemon_set = self.sets.cache.get(key)
        if daemon_set is None:
            self.control.expectations.forget(key)
            self._decisions.pop(key, None)
        if daemon_set is None or daemon_set.metadata.deletion_timestamp:
            return
        if daemon_set.spec.selector == LabelSelector():
            message = "This daemon set is selecting all pods. A non-empty selector is required."
            self.control.record_event(daemon_set, "SelectingAll", message, now_ms, warns=True)
            return
        owned_revisions = yield from self._claim_objects(
            daemon_set, self.revisions, daemon_set.namespace
        )
        revisions = sort_revisions(owned_revisions)
        current, collisions = update_revision(self.server, daemon_set, revisions, now_ms=now_ms)
        daemon_set = daemon_set.evolve(
            status=daemon_set.status.evolve(collision_count=collisions or None)
        )
        pods = yield from self._claim_objects(
            daemon_set, self.pods, index_key(daemon_set.namespace, daemon_set.spec.selector)
        )
        pods_by_node = group_daemons_by_node((node, pod) for pod in pods if (node := node_of(pod)))
        placement = Placement(
            daemon_set,
            revision_hash=current.labels.get(POD_REVISION, ""),
            fits=self._fits_of(daemon_set),
            pods=pods_by_node,
            now_ms=now_ms,
        )
        if self.control.expectations.are_met(key, now_ms=now_ms):
            yield from self._manage_pods(placement)
            self._prune_revisions(
                [revision for revision in revisions if revision.name != current.name],
                pods,
                daemon_set.spec.revision_history_limit,
                now_ms,
            )
        else:
            self._update_status(placement, daemon_set.status.observed_generation)

    def _fits_of(self, daemon_set: DaemonSet) -> Mapping[str, Fit]:
        """Return for each node whether it matches a DaemonSet. The result is cached until a node or
        the template changes.
        """
        template, fits = self._fits.get(daemon_set.key, (None, {}))
        if template != daemon_set.spec.template:
            sample_pod = build_unassigned_daemon(daemon_set)
            fits = {node.name: fit(sample_pod, node) for node in self.nodes.cache}
            self._fits[daemon_set.key] = daemon_set.spec.template, fits
        return fits

    def _claim_objects[ObjectT: ApiObject](
        self, daemon_set: DaemonSet, informer: Informer[ObjectT], orphan_key: str
    ) -> Generator[str, None, tuple[ObjectT, ...]]:
        """Adopt and release objects, and return those that the DaemonSet now manages."""
        candidates = (
            *informer.cache.by("owner", daemon_set.metadata.uid),
            *informer.cache.by("orphans", orphan_key),
        )
        claims = compute_claims(daemon_set, selectors.of(daemon_set.spec.selector), candidates)
        yield from write_claims(self.server, daemon_set, claims)
        return (*claims.kept, *claims.adopted)

    def _manage_pods(self, placement: Placement) -> Iterator[str]:
        """Create and delete Pods, and continue a rolling update. Write the status even after an
        error.
        """
        daemon_set = placement.daemon_set
        refusal = None
        try:
            changes = self._plan_with_backoff(placement)
            if changes != Plan():
                self.loop.report(daemon_set, partial(self._decide, placement, changes))
            yield from self._apply_plan(placement, changes)
            # Continue the update only if that plan was empty: otherwise `placement` is out of date.
            if self.control.expectations.are_met(daemon_set.key, now_ms=placement.now_ms):
                update = plan_daemon_update(placement)
                if changes == Plan():
                    decide = partial(self._decide, placement, update, is_update=True)
                    self.loop.report(daemon_set, decide)
                yield from self._apply_plan(placement, update)
        except ApiError as error:
            refusal = error
        self._update_status(placement, daemon_set.metadata.generation)
        if refusal is not None:
            raise refusal

    def _decide(
        self, placement: Placement, changes: Plan, *, is_update: bool = False
    ) -> SyncDecision:
        daemon_set = placement.daemon_set
        sample_pod = build_unassigned_daemon(daemon_set)
        nodes = (node for node in self.nodes.cache if not placement.fits[node.name].runs)
        skipped = Frozen({node.name: find_mismatch(sample_pod, node) for node in nodes})
        decision = record_daemon_decision(placement, changes, skipped, is_update=is_update)
        self._decisions[daemon_set.key] = decision
        return decision

    def _revise_decision(self, daemon_set: DaemonSet, node: Node) -> SyncDecision:
        """Return the last decision, with the current cause for skipping a node."""
        decision = self._decisions[daemon_set.key]
        cause = find_mismatch(build_unassigned_daemon(daemon_set), node)
        skipped = decision.facts.skipped.without(node.name)
        if cause is not None:
            skipped = Frozen({**skipped, node.name: cause})
        decision = decision._replace(facts=decision.facts.evolve(skipped=skipped))
        self._decisions[daemon_set.key] = decision
        return decision

    def _prune_revisions(
        self, old: Sequence[ControllerRevision], pods: Iterable[Pod], limit: int | None, now_ms: int
    ) -> None:
        """Delete the oldest revisions beyond the limit. Revisions that Pods still use count towards
        the limit, but are kept.
        """
        used_hashes = {pod.labels.get(POD_REVISION) for pod in pods}
        live = {
            revision.name for revision in old if revision.labels.get(POD_REVISION) in used_hashes
        }
        for revision in find_surplus_revisions(
            old, live, None if limit is None else limit - len(live)
        ):
            self.server.delete(
                ControllerRevision, revision.name, namespace=revision.namespace, now_ms=now_ms
            )

    def _plan_with_backoff(self, placement: Placement) -> Plan:
        """Decide which Pods to create and delete. If a daemon keeps failing on a node, each retry
        waits longer.
        """
        daemon_set = placement.daemon_set
        now_ms = placement.now_ms
        # With the generation in the key, a changed spec starts without a backoff.
        backoff_prefix = f"{daemon_set.metadata.uid}/{daemon_set.status.observed_generation}"
        failed = {
            node: [pod for pod in pods if _has_failed(pod)] for node, pods in placement.pods.items()
        }
        backing_off = [
            node
            for node, pods in failed.items()
            if pods and self._backoff.is_waiting(f"{backoff_prefix}/{node}", now_ms=now_ms)
        ]
        changes = plan_daemons(placement, held=backing_off)
        # Each failed Pod that is deleted now doubles the wait on its node.
        for pod in changes.delete:
            node = node_of(pod)
            if pod.status.phase in FINISHED and placement.fits[node].stays:
                self._record_finished_pod(daemon_set, pod, node, now_ms)
                if pod.status.phase == "Failed":
                    self._backoff.raise_(
                        f"{backoff_prefix}/{node}", failed_ms=now_ms, now_ms=now_ms
                    )
        # Come back later for the failed Pods that have to wait.
        for node, failed_pods in failed.items():
            if any(pod not in changes.delete for pod in failed_pods):
                wait_ms = self._backoff.wait_ms(f"{backoff_prefix}/{node}")
                self.loop.queue.add_after(daemon_set.key, wait_ms, now_ms=now_ms)
        return changes

    def _record_finished_pod(self, daemon_set: DaemonSet, pod: Pod, node: str, now_ms: int) -> None:
        has_failed = pod.status.phase == "Failed"
        outcome, action = ("failed", "kill") if has_failed else ("succeeded", "delete")
        reason = f"{outcome.capitalize()}DaemonPod"
        message = f"Found {outcome} daemon pod {pod.key} on node {node}, will try to {action} it"
        self.control.record_event(daemon_set, reason, message, now_ms, warns=has_failed)

    def _apply_plan(self, placement: Placement, changes: Plan) -> Iterator[str]:
        """Create and delete Pods, and set the expectations that must be met before the next sync
        acts.
        """
        daemon_set = placement.daemon_set
        now_ms = placement.now_ms
        create = changes.create[:MAX_DAEMONS_PER_SYNC]
        delete = changes.delete[:MAX_DAEMONS_PER_SYNC]
        self.control.expectations.expect(
            daemon_set.key,
            creations=len(create),
            deletions=(pod.metadata.uid for pod in delete),
            now_ms=now_ms,
        )
        yield from self.control.create(
            daemon_set,
            [new_pod(daemon_set, placement.revision_hash, node) for node in create],
            now_ms,
        )
        yield from self.control.delete(daemon_set, delete, now_ms)

    def _update_status(self, placement: Placement, observed_generation: int) -> None:
        """Write the status if it has changed. Schedule another sync for when the ready Pods become
        available.
        """
        daemon_set = placement.daemon_set
        status = compute_daemon_set_status(placement).evolve(
            observed_generation=observed_generation
        )
        stored = self.sets.cache.get(daemon_set.key)
        if stored is not None and status != stored.status:
            self._write_status(stored, status)
        min_ready_s = daemon_set.spec.min_ready_seconds
        if min_ready_s and status.number_ready != status.number_available:
            self.loop.queue.add_after(daemon_set.key, 1000 * min_ready_s, now_ms=placement.now_ms)

    def _write_status(self, daemon_set: DaemonSet, status: DaemonSetStatus) -> None:
        """Write the status. On a conflict, write the same numbers to the newer version, because
        they depend only on Pods and nodes.
        """
        try:
            self.server.update_status(daemon_set.evolve(status=status))
        except ConflictError:
            newer = self.server.get(DaemonSet, daemon_set.name, namespace=daemon_set.namespace)
            self.server.update_status(newer.evolve(status=status))


def _index_by_selector(daemon_set: DaemonSet) -> list[str]:
    return [index_key(daemon_set.namespace, daemon_set.spec.selector)]


def _index_by_node_and_owner(pod: Pod) -> list[str]:
    owner_key = manager_key(DaemonSet, pod)
    return [f"{pod.spec.node_name} {owner_key}"] if owner_key else []


def _has_failed(pod: Pod) -> bool:
    return pod.status.phase == "Failed" and not pod.metadata.deletion_timestamp

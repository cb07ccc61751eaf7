"""The Job controller: it runs Pods to completion until enough of them have succeeded.

The Pods of a ReplicaSet run indefinitely; those of a Job terminate when their work is done. The
controller creates as many Pods as may run in parallel, and replaces failed ones after increasing
delays. It stops when enough have succeeded, too many have failed, or the deadline has passed.

The module `plan` decides and `tracking` counts. This module reads the actual state and carries out
the decisions. It syncs a Job one second after its Pods have changed, so that many finished Pods
need only one write.

A Pod is *tracked* while it has the finalizer that keeps it until it is counted, and *released* once
that is removed. *Expectations* are the creations and deletions that the controller has requested
but not yet seen; until they are met, its cache is out of date.

If its cache has an old version of the Job, the controller counts finished Pods as missing and
creates too many. The real one does the same up to Kubernetes 1.35; since 1.36 it waits until its
cache contains its own writes.

Source: kubernetes 1.35, pkg/controller/job/job_controller.go; kubernetes#137210 (1.36).
Left out: Jobs that another controller manages (`managedBy`), and everything that the module `plan`
leaves out.
"""

from collections.abc import Generator, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import Job, JobStatus
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.jobs.completion_indexes import format_index_ranges
from k8sedu.kube.controllers.jobs.decision import record_job_decision
from k8sedu.kube.controllers.jobs.failures import Failures, update_failure_streak, wait_ms
from k8sedu.kube.controllers.jobs.indexes import find_retryable_indexes, has_per_index_limit
from k8sedu.kube.controllers.jobs.plan import (
    REACHED,
    SUSPENDED,
    TRACKING,
    Count,
    JobFinishReason,
    count_pods,
    deadline_ms,
    find_finish_reason,
    find_newly_finished_pods,
    is_complete,
    is_finished,
    next_indexes,
    plan,
    uncounted_pods_of,
)
from k8sedu.kube.controllers.jobs.pods import new_pod
from k8sedu.kube.controllers.jobs.tracking import (
    count_released_pods,
    list_finished_pods,
    mark_job_finished,
    mark_job_finishing,
    set_job_condition,
    set_job_counts,
)
from k8sedu.kube.controllers.runtime.claiming import compute_claims, write_claims
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.label_index import index_key, index_keys
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import manager_key
from k8sedu.kube.controllers.runtime.pod_control import PodControl
from k8sedu.kube.controllers.services.pod_endpoints import is_ready

BATCH_MS = 1_000
MANAGER = "kubernetes.io/job-controller"
POD = "pod "
"""The prefix of Pods in the queue, which also holds Jobs. The queue contains only Pods that no Job
will ever count.
"""


class SyncOutcome(NamedTuple):
    """The changes that one sync made to the Pods."""

    lines: list[str]
    """The actions taken, such as `create pi-x7k2p`."""
    active: int
    ready: int
    terminating: int
    refusal: ApiError | None = None
    """The error that interrupted the changes. It is raised only after the status is written."""


class JobController:
    """Runs every Job to completion.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> template = {
    ...     "spec": {"containers": [{"name": "c", "image": "perl"}], "restartPolicy": "Never"}
    ... }
    >>> spec = {"completions": 2, "parallelism": 2, "template": template}
    >>> _ = server.create(
    ...     {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "pi"}, "spec": spec},
    ...     now_ms=0,
    ... )
    >>> controller = JobController(server)
    >>> len(controller.run(now_ms=0)), controller.run(now_ms=0), controller.loop.queue.next_ms
    (2, [], 1000)

    One sync of a Job costs O(its Pods + Pods without an owner that share a label with it).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.control = PodControl(server, events)
        self.jobs = Informer(
            server,
            Job,
            indexes={"label": lambda job: [index_key(job.namespace, job.spec.selector)]},
        )
        self.pods = Informer(
            server,
            Pod,
            indexes={
                "owner": lambda pod: [pod.controller.uid] if pod.controller is not None else [],
                "orphans": lambda pod: index_keys(pod) if pod.controller is None else [],
            },
        )
        self.loop = Loop(self.sync, self.jobs, self.pods)
        self.jobs.handlers.append(self._on_job)
        self.pods.handlers.append(self._on_pod)
        self._failures: dict[str, Failures] = {}
        self._released: set[str] = set()
        """UIDs of Pods whose finalizer was removed, but whose update has not yet arrived."""

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which Pods were created and deleted, and
        which Jobs have finished.
        """
        return self.loop.run(now_ms=now_ms)

    # -- event handlers ----------------------------------------------------------------------------

    def _on_job(self, change: Change[Job]) -> None:
        job = change.object
        old = change.old
        if (
            change.new is not None
            and old is not None
            and old.metadata.generation == job.metadata.generation
        ):
            # The spec is unchanged, so this is probably the controller's own status update.
            self._queue_batched(job.key)
        else:
            self.loop.queue.add(job.key)
        if change.new is None or is_finished(job):
            for pod in self.pods.cache.by("owner", job.metadata.uid):
                self.loop.queue.add(POD + pod.key)

    def _on_pod(self, change: Change[Pod]) -> None:
        new = change.new
        if new is None or not _has_tracking_finalizer(new):
            self._released.discard(change.object.metadata.uid)
        owner_keys = {manager_key(Job, pod) for pod in (change.old, new) if pod is not None}
        for key in sorted(owner_keys - {""}):
            self.control.notice(change, key)
            self._queue_batched(key)
        if new is not None and new.controller is None:
            self._queue_possible_owners(new)
        if new is not None and self._has_stale_finalizer(new):
            self.loop.queue.add(POD + new.key)

    def _queue_possible_owners(self, orphan: Pod) -> None:
        for label_key in index_keys(orphan):
            for job in self.jobs.cache.by("label", label_key):
                if selectors.of(job.spec.selector).matches(orphan.labels):
                    self._queue_batched(job.key)

    def _queue_batched(self, key: str) -> None:
        self.loop.queue.add_after(key, BATCH_MS, now_ms=self.loop.now_ms)

    def _has_stale_finalizer(self, pod: Pod) -> bool:
        """Return whether a Pod still has the finalizer although its Job is finished or deleted."""
        job = self.jobs.cache.get(manager_key(Job, pod))
        is_counted = (
            job is not None
            and pod.controller is not None
            and job.metadata.uid == pod.controller.uid
            and not is_finished(job)
        )
        # Pods that belong to another kind of controller are left alone.
        return (
            _has_tracking_finalizer(pod)
            and not is_counted
            and (pod.controller is None or bool(manager_key(Job, pod)))
        )

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Sync one Job and its Pods, or remove the finalizer of a Pod that no Job will count."""
        if key.startswith(POD):
            pod = self.pods.cache.get(key.removeprefix(POD))
            if pod is not None and self._has_stale_finalizer(pod):
                self._remove_finalizers([pod])
            return
        job = self.jobs.cache.get(key)
        if job is None:
            self.control.expectations.forget(key)
        if job is None or is_finished(job):
            self._failures.pop(key, None)
            return
        if job.spec.extra.get("managedBy") not in {None, MANAGER}:  # another controller runs it
            return
        are_expectations_met = self.control.expectations.are_met(key, now_ms=now_ms)
        pods = yield from self._claim_pods(job)
        yield from self._sync_job(job, pods, now_ms, are_expectations_met=are_expectations_met)

    def _claim_pods(self, job: Job) -> Generator[str, None, list[Pod]]:
        """Adopt and release Pods, and return the Job's Pods, the oldest first."""
        orphans = self.pods.cache.by("orphans", index_key(job.namespace, job.spec.selector))
        claims = compute_claims(
            job,
            selectors.of(job.spec.selector),
            (*self.pods.cache.by("owner", job.metadata.uid), *orphans),
        )
        yield from write_claims(self.server, job, claims)
        for pod in claims.adopted:
            self.server.patch(
                Pod, pod.name, {"metadata": {"finalizers": [TRACKING]}}, namespace=pod.namespace
            )
        return sorted(
            (*claims.kept, *claims.adopted), key=lambda pod: str(pod.metadata.creation_timestamp)
        )

    def _sync_job(
        self, job: Job, pods: Sequence[Pod], now_ms: int, *, are_expectations_met: bool
    ) -> Iterator[str]:
        """Create or delete Pods, count the finished ones, and write the status."""
        tracked = [
            pod
            for pod in pods
            if _has_tracking_finalizer(pod) and pod.metadata.uid not in self._released
        ]
        count = count_pods(job, pods, tracked)
        status = job.status
        failures = update_failure_streak(
            self._failures.get(job.key, Failures()), *find_newly_finished_pods(job, tracked)
        )
        if status.start_time is None and not job.spec.suspend:
            status = status.evolve(start_time=to_text(now_ms))
        finish_reason = find_finish_reason(job.evolve(status=status), count, pods, now_ms=now_ms)

        # A Job that is finishing deletes its active Pods; any other adjusts their number.
        if finish_reason is not None:
            outcome = self._delete_pods(job, count, count.active, now_ms)
            if not are_expectations_met or outcome.refusal is not None:
                finish_reason = None  # Pods may remain, so a later sync finishes the Job
        else:
            may_act = are_expectations_met and not job.metadata.deletion_timestamp
            outcome = (
                self._manage_pods(job, pods, count, failures, now_ms)
                if may_act
                else _unchanged_outcome(count)
            )
            finish_reason = REACHED if is_complete(job, count, outcome.active) else None
            if may_act and finish_reason is None:
                status = self._update_suspension(job, status, now_ms)
        yield from outcome.lines

        status = _update_pod_counts(job, status, count, outcome)
        if finish_reason is None and not job.metadata.deletion_timestamp:
            # These Pods keep their finalizer until a replacement has copied their failure count.
            awaiting_replacement = {pod.metadata.uid for pod in count.replaced.values()}
            tracked = [pod for pod in tracked if pod.metadata.uid not in awaiting_replacement]
        yield from self._track_finished_pods(job, status, tracked, finish_reason, now_ms)
        # Remember the failures only once they are written, or a retry would count them twice.
        self._failures[job.key] = failures
        if outcome.refusal is not None:
            raise outcome.refusal
        due_ms = deadline_ms(job.evolve(status=status))
        if due_ms is not None and finish_reason is None:
            self.loop.queue.add_after(job.key, max(due_ms - now_ms, 1), now_ms=now_ms)

    def _update_suspension(self, job: Job, status: JobStatus, now_ms: int) -> JobStatus:
        """Return the status with a condition which says that the Job was suspended or resumed. A
        resumed Job gets a new start time.
        """
        if job.spec.suspend:
            updated = set_job_condition(
                status, SUSPENDED, "True", "JobSuspended", "Job suspended", now_ms=now_ms
            )
        else:
            updated = set_job_condition(
                status, SUSPENDED, "False", "JobResumed", "Job resumed", now_ms=now_ms
            )
        if updated is status:
            return status
        if job.spec.suspend:
            self.control.record_event(job, "Suspended", "Job suspended", now_ms)
            return updated
        self.control.record_event(job, "Resumed", "Job resumed", now_ms)
        return updated.evolve(start_time=to_text(now_ms))

    # -- Pods --------------------------------------------------------------------------------------

    def _manage_pods(
        self, job: Job, pods: Sequence[Pod], count: Count, failures: Failures, now_ms: int
    ) -> SyncOutcome:
        """Create missing Pods, or delete surplus ones."""
        missing, surplus = plan(job, count, now_ms=now_ms)
        missing = self.control.within_burst(missing)
        surplus = surplus[: self.control.burst]
        decide = partial(record_job_decision, job, len(count.active))
        if surplus:
            self.loop.report(job, partial(decide, change=-len(surplus)))
            self.control.expectations.expect(
                job.key, deletions=[pod.metadata.uid for pod in surplus], now_ms=now_ms
            )
            # these Pods have not failed, so they are not counted
            self._remove_finalizers([pod for pod in surplus if _has_tracking_finalizer(pod)])
            return self._delete_pods(job, count, surplus, now_ms)
        is_indexed = job.spec.completion_mode == "Indexed"
        # One entry for each new Pod: its index, or None if the Job has no indexes.
        indexes: Sequence[int | None] = (
            next_indexes(job, count, pods, missing) if is_indexed else [None] * missing
        )
        backoff_ms = wait_ms(failures, now_ms=now_ms)
        if has_per_index_limit(job):
            indexes, backoff_ms = find_retryable_indexes(
                [index for index in indexes if index is not None], count.replaced, now_ms=now_ms
            )
        if missing and backoff_ms:
            self.loop.report(job, partial(decide, change=missing, is_backing_off=True))
            self.loop.queue.add_after(job.key, max(backoff_ms, BATCH_MS), now_ms=now_ms)
            # The real controller also writes 0, even if others still run. If one of those is ready,
            # the API server rejects the status, so the failure is counted only after the next Pod
            # appears.
            return _unchanged_outcome(count)._replace(active=0)
        self.loop.report(job, partial(decide, change=len(indexes)))
        self.control.expectations.expect(job.key, creations=len(indexes), now_ms=now_ms)
        new_pods = [
            new_pod(job, index, replaced=None if index is None else count.replaced.get(index))
            for index in indexes
        ]
        actions, refusal = _collect_until_error(self.control.create(job, new_pods, now_ms))
        return _unchanged_outcome(count)._replace(
            lines=actions, active=len(count.active) + len(actions), refusal=refusal
        )

    def _delete_pods(
        self, job: Job, count: Count, surplus: Sequence[Pod], now_ms: int
    ) -> SyncOutcome:
        deleted, refusal = _collect_until_error(self.control.delete_each(job, surplus, now_ms))
        actions = [f"delete {pod.name}" for pod in deleted]
        # If nothing was refused, the skipped Pods were already gone.
        deleted_names = {pod.name for pod in (surplus if refusal is None else deleted)}
        remaining = [pod for pod in count.active if pod.name not in deleted_names]
        return SyncOutcome(
            actions,
            active=len(remaining),
            ready=sum(map(is_ready, remaining)),
            terminating=count.terminating + len(deleted_names),
            refusal=refusal,
        )

    def _remove_finalizers(self, pods: Sequence[Pod]) -> None:
        """Remove the finalizers. Pods that no longer exist are skipped."""
        for pod in pods:
            try:
                patch = {"metadata": {"$deleteFromPrimitiveList/finalizers": [TRACKING]}}
                self.server.patch(Pod, pod.name, patch, namespace=pod.namespace)
            except NotFoundError:
                continue
            self._released.add(pod.metadata.uid)

    # -- the status --------------------------------------------------------------------------------

    def _track_finished_pods(
        self,
        job: Job,
        status: JobStatus,
        tracked: Sequence[Pod],
        finish_reason: JobFinishReason | None,
        now_ms: int,
    ) -> Iterator[str]:
        """Count finished Pods in the three steps of the module `tracking`, and finish the Job when
        all are counted.
        """
        tracked_uids = {pod.metadata.uid for pod in tracked}
        # Step 1: list the finished Pods, after counting those that an earlier sync has released.
        listing = list_finished_pods(
            job.evolve(status=count_released_pods(status, tracked_uids)), tracked, finish_reason
        )
        status = (
            mark_job_finishing(listing.status, finish_reason, now_ms=now_ms)
            if finish_reason is not None
            else listing.status
        )
        job = self._write_status(job, status)
        # Steps 2 and 3: release the listed Pods, and move them from the list into the counters.
        self._remove_finalizers(listing.released)
        status = count_released_pods(
            status, tracked_uids - {pod.metadata.uid for pod in listing.released}
        )
        still_uncounted = uncounted_pods_of(job.evolve(status=status))
        can_finish = (
            finish_reason is not None
            and listing.is_all
            and not (still_uncounted.succeeded or still_uncounted.failed or status.terminating)
        )
        if finish_reason is None or not can_finish:
            self._write_status(job, status)
            return
        self._write_status(job, mark_job_finished(status, finish_reason, now_ms=now_ms))
        if (
            finish_reason.is_success
            and job.spec.completions is not None
            and status.succeeded > job.spec.completions
        ):
            message = "Too many succeeded pods running after completion count reached"
            self.control.record_event(job, "TooManySucceededPods", message, now_ms, warns=True)
        reason_and_message = (
            ("Completed", "Job completed")
            if finish_reason.is_success
            else (finish_reason.reason, finish_reason.message)
        )
        self.control.record_event(
            job, *reason_and_message, now_ms, warns=not finish_reason.is_success
        )
        yield f"{'complete' if finish_reason.is_success else 'fail'} {job.name}"

    def _write_status(self, job: Job, status: JobStatus) -> Job:
        return self.server.update_status(job.evolve(status=status)) if status != job.status else job


def _update_pod_counts(
    job: Job, status: JobStatus, count: Count, outcome: SyncOutcome
) -> JobStatus:
    status = set_job_counts(status, active=outcome.active)
    status = status.evolve(ready=outcome.ready, terminating=outcome.terminating)
    if job.spec.completion_mode == "Indexed":
        status = set_job_counts(status, succeeded=count.succeeded)
        status = status.evolve(completed_indexes=format_index_ranges(count.completed))
        if has_per_index_limit(job):
            status = status.evolve(failed_indexes=format_index_ranges(count.given_up))
    return status


def _unchanged_outcome(count: Count) -> SyncOutcome:
    return SyncOutcome([], len(count.active), sum(map(is_ready, count.active)), count.terminating)


def _collect_until_error[ResultT](work: Iterator[ResultT]) -> tuple[list[ResultT], ApiError | None]:
    """Return the results of a series of requests, and the error that interrupted them."""
    results: list[ResultT] = []
    try:
        for result in work:
            results.append(result)  # noqa: PERF402 (earlier results are reported even after an error)
    except ApiError as error:
        return results, error
    return results, None


def _has_tracking_finalizer(pod: Pod) -> bool:
    return TRACKING in pod.metadata.finalizers

"""The CronJob controller: it creates Jobs on a schedule.

The name of a Job ends with the minute in which it was due. So a Job cannot be created twice, even
if the controller crashes before it has recorded the creation.

If several Jobs were due while the controller was down, it creates only the last one, and none at
all once `startingDeadlineSeconds` have passed. If the previous Job is still running,
`concurrencyPolicy` decides: both run, the new one is skipped, or the old one is deleted.

Source: kubernetes 1.35, pkg/controller/cronjob/cronjob_controllerv2.go, utils.go.
"""

from collections.abc import Collection, Generator, Iterator, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.errors import AlreadyExistsError, ApiError, NotFoundError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.cluster import ObjectReference
from k8sedu.kube.api.objects.workloads import CronJob, CronJobStatus, Job
from k8sedu.kube.api.times import UNIX_MS, to_ms, to_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.jobs.plan import COMPLETE, FAILED, is_finished
from k8sedu.kube.controllers.runtime.claiming import controller_reference
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.validation.cron_schedule import MINUTE_MS, Schedule, ScheduleError, parse

LATER_MS = 100
"""How long after the full minute the controller checks the schedule, in case its clock is slightly
fast.
"""
MAX_MISSED_STARTS = 100
SCHEDULED = "batch.kubernetes.io/cronjob-scheduled-timestamp"
TOO_MANY = (
    "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew"
)
STILL_ACTIVE = (
    "Not starting job because prior execution is running and concurrency policy is Forbid"
)


class LocalSchedule(NamedTuple):
    """A schedule for a clock that is ahead of the simulated time by `clock_ms`.

    >>> schedule = LocalSchedule(parse("@hourly"), clock_ms=20 * MINUTE_MS)
    >>> schedule.after(0) // MINUTE_MS
    40
    """

    schedule: Schedule
    clock_ms: int

    def after(self, now_ms: int) -> int | None:
        """Return the first due time after `now_ms`, or None if there is none."""
        at_ms = self.schedule.after(now_ms + self.clock_ms)
        return None if at_ms is None else at_ms - self.clock_ms


def zoned_schedule(cron_job: CronJob) -> str:
    """Return the schedule of a CronJob with its time zone.

    >>> zoned_schedule(CronJob.of({"spec": {"schedule": "@daily", "timeZone": "Asia/Tokyo"}}))
    'TZ=Asia/Tokyo @daily'
    """
    spec = cron_job.spec
    is_zoned = spec.time_zone and "TZ" not in spec.schedule
    return f"TZ={spec.time_zone} {spec.schedule}" if is_zoned else spec.schedule


class NextRun(NamedTuple):
    """The time of the last Job that was due, and roughly how many Jobs have been due."""

    at_ms: int | None = None
    missed: int = 0


def find_last_due_run(schedule: Schedule | LocalSchedule, since_ms: int, now_ms: int) -> NextRun:
    """Return when a Job was last due after `since_ms`, and roughly how many Jobs were due.

    >>> (
    ...     find_last_due_run(parse("*/5 * * * *"), 0, 12 * MINUTE_MS),
    ...     find_last_due_run(parse("@hourly"), 0, 12 * MINUTE_MS),
    ... )
    (NextRun(at_ms=600000, missed=2), NextRun(at_ms=None, missed=0))
    """
    first_due_ms = schedule.after(since_ms)
    if first_due_ms is None or first_due_ms > now_ms:
        return NextRun()
    second_due_ms = schedule.after(first_due_ms)
    if second_due_ms is None or second_due_ms > now_ms:
        return NextRun(first_due_ms, 1)
    # Visiting every due time of several years would take too long. So assume that they are evenly
    # spaced, and search only from the one before the last.
    interval_ms = second_due_ms - first_due_ms
    missed = (now_ms - first_due_ms) // interval_ms + 1
    search_start_ms = first_due_ms + (missed - 2) * interval_ms
    last_ms = first_due_ms
    next_ms = schedule.after(max(since_ms, search_start_ms))
    while next_ms is not None and next_ms <= now_ms:
        last_ms = next_ms
        next_ms = schedule.after(next_ms)
    return NextRun(last_ms, missed)


def build_scheduled_job(cron_job: CronJob, at_ms: int, *, clock_ms: int = 0) -> dict[str, Any]:
    """Return the Job that is due at `at_ms`. Its name ends with the minute of the clock.

    >>> build_scheduled_job(CronJob.of({"metadata": {"name": "hello"}}), 60_000)["metadata"]["name"]
    'hello-29453761'
    """
    template = cron_job.spec.job_template
    due_minute = (UNIX_MS + at_ms + clock_ms) // MINUTE_MS
    job_annotations = {**template.metadata.annotations, SCHEDULED: to_text(at_ms)}
    meta: dict[str, Any] = {
        "name": f"{cron_job.name}-{due_minute}",
        "namespace": cron_job.namespace,
        "labels": dict(template.metadata.labels),
        "ownerReferences": [controller_reference(cron_job)],
        "annotations": job_annotations,
    }
    return {
        "apiVersion": Job.API_VERSION,
        "kind": Job.KIND,
        "metadata": meta,
        "spec": plain(template.spec),
    }


class CronJobController:
    """Creates the Jobs of every CronJob.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> template = {
    ...     "spec": {
    ...         "template": {
    ...             "spec": {
    ...                 "containers": [{"name": "c", "image": "busybox"}],
    ...                 "restartPolicy": "Never",
    ...             }
    ...         }
    ...     }
    ... }
    >>> spec = {"schedule": "* * * * *", "jobTemplate": template}
    >>> _ = server.create(
    ...     {
    ...         "apiVersion": "batch/v1",
    ...         "kind": "CronJob",
    ...         "metadata": {"name": "hello"},
    ...         "spec": spec,
    ...     },
    ...     now_ms=0,
    ... )
    >>> controller = CronJobController(server)
    >>> controller.run(now_ms=0), controller.loop.queue.next_ms, controller.run(now_ms=60_100)
    ([], 60100, ['create hello-29453761'])

    One sync of a CronJob costs O(its Jobs).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
        clock_ms: how far the clock to which schedules refer is ahead of the simulated time.
    """

    def __init__(
        self, server: ApiServer, *, events: EventRecorder | None = None, clock_ms: int = 0
    ) -> None:
        self.server = server
        self.events = events
        self.clock_ms = clock_ms
        self.cron_jobs = Informer(server, CronJob)
        self.jobs = Informer(
            server,
            Job,
            indexes={
                "owner": lambda job: [job.controller.uid] if job.controller is not None else []
            },
        )
        self.loop = Loop(self.sync, self.cron_jobs, self.jobs)
        self.cron_jobs.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.jobs.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which Jobs were created and deleted."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[Job]) -> None:
        owner = change.object.controller
        if owner is not None and owner.kind == CronJob.KIND:
            self.loop.queue.add(f"{change.object.namespace}/{owner.name}")

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Update the status from the CronJob's Jobs, and create a Job if one is due."""
        cron_job = self.cron_jobs.cache.get(key)
        if cron_job is None:
            return
        jobs = self.jobs.cache.by("owner", cron_job.metadata.uid)
        deleted_uids = yield from self._prune_history(cron_job, jobs, now_ms)
        status = self._compute_status(cron_job, jobs, deleted_uids, now_ms)
        try:
            if not cron_job.metadata.deletion_timestamp and not cron_job.spec.suspend:
                status = yield from self._start_due_job(cron_job, status, now_ms)
        finally:
            if status != cron_job.status:
                self.server.update_status(cron_job.evolve(status=status))

    def _compute_status(
        self, cron_job: CronJob, jobs: Sequence[Job], deleted_uids: Collection[str], now_ms: int
    ) -> CronJobStatus:
        """Return the status updated from the Jobs. Do not record events for finished Jobs that the
        controller has just deleted.
        """
        active = {
            reference.uid: reference
            for reference in cron_job.status.active
            if reference.uid not in deleted_uids
        }
        # These timestamps sort as text, and "" (no success yet) comes before all of them.
        success_times = [cron_job.status.last_successful_time or ""]
        for job in jobs:
            if not is_finished(job):
                if job.metadata.uid not in active:
                    self._record_event(
                        cron_job,
                        "UnexpectedJob",
                        f"Saw a job that the controller did not create or forgot: {job.name}",
                        now_ms,
                    )
                continue
            is_complete = is_true(job.status.conditions, COMPLETE)
            if is_complete and job.status.completion_time:
                success_times.append(job.status.completion_time)
            if active.pop(job.metadata.uid, None) is not None:
                condition = COMPLETE if is_complete else FAILED
                self._record_event(
                    cron_job,
                    "SawCompletedJob",
                    f"Saw completed job: {job.name}, condition: {condition}",
                    now_ms,
                )
        missing = [reference for reference in active.values() if self._is_missing(reference, jobs)]
        for missing_job in missing:
            self._record_event(
                cron_job, "MissingJob", f"Active job went missing: {missing_job.name}", now_ms
            )
            del active[missing_job.uid]
        status = (
            cron_job.status.evolve(active=tuple(active.values()))
            if active
            else cron_job.status.without("active")
        )
        return (
            status.evolve(last_successful_time=max(success_times)) if max(success_times) else status
        )

    def _is_missing(self, reference: ObjectReference, jobs: Sequence[Job]) -> bool:
        """Return whether a Job has been deleted. The cache may be outdated, so this reads from the
        API server.
        """
        if any(job.metadata.uid == reference.uid for job in jobs):
            return False
        try:
            self.server.get(Job, reference.name, namespace=reference.namespace)
        except NotFoundError:
            return True
        return False

    def _start_due_job(
        self, cron_job: CronJob, status: CronJobStatus, now_ms: int
    ) -> Generator[str, None, CronJobStatus]:
        """Create the Job that is due, if the concurrency policy allows it. Return the updated
        status.
        """
        try:
            schedule = LocalSchedule(parse(zoned_schedule(cron_job)), self.clock_ms)
        except ScheduleError as error:
            self._record_event(
                cron_job,
                "UnparseableSchedule",
                f'unparseable schedule: "{cron_job.spec.schedule}" : {error}',
                now_ms,
            )
            return status
        next_ms = schedule.after(now_ms)
        if next_ms is not None:
            self.loop.queue.add_after(cron_job.key, next_ms + LATER_MS - now_ms, now_ms=now_ms)
        due_ms = self._find_due_ms(cron_job, schedule, now_ms)
        if due_ms is None or status.last_schedule_time == to_text(due_ms):
            return status
        if cron_job.spec.concurrency_policy == "Forbid" and status.active:
            self._record_event(cron_job, "JobAlreadyActive", STILL_ACTIVE, now_ms)
            return status
        if cron_job.spec.concurrency_policy == "Replace":
            for running in status.active:
                yield from self._delete_job(cron_job, running.name, now_ms)
            status = status.without("active")
        job = self._create_job(cron_job, due_ms, now_ms)
        yield f"create {job.name}"
        reference = ObjectReference(
            api_version=Job.API_VERSION,
            kind=Job.KIND,
            namespace=job.namespace,
            name=job.name,
            uid=job.metadata.uid,
            resource_version=job.metadata.resource_version,
        )
        return status.evolve(active=(*status.active, reference), last_schedule_time=to_text(due_ms))

    def _find_due_ms(self, cron_job: CronJob, schedule: LocalSchedule, now_ms: int) -> int | None:
        """Return the time of the last Job that was due and has not been created."""
        since_ms = to_ms(
            cron_job.status.last_schedule_time
            or cron_job.metadata.creation_timestamp
            or to_text(now_ms)
        )
        deadline_s = cron_job.spec.starting_deadline_seconds
        if deadline_s is not None:
            since_ms = max(since_ms, now_ms - 1000 * deadline_s)
        due_ms, missed = find_last_due_run(schedule, since_ms, now_ms)
        if missed > MAX_MISSED_STARTS:
            self._record_event(cron_job, "TooManyMissedTimes", TOO_MANY, now_ms)
        return due_ms

    # -- Jobs --------------------------------------------------------------------------------------

    def _create_job(self, cron_job: CronJob, due_ms: int, now_ms: int) -> Job:
        """Create a Job. If it already exists, the controller created it before a crash."""
        manifest = build_scheduled_job(cron_job, due_ms, clock_ms=self.clock_ms)
        try:
            job: Job = self.server.create(manifest, now_ms=now_ms)
        except AlreadyExistsError:
            return self.server.get(Job, manifest["metadata"]["name"], namespace=cron_job.namespace)
        except ApiError as error:
            self._record_event(cron_job, "FailedCreate", f"Error creating job: {error}", now_ms)
            raise
        self._record_event(cron_job, "SuccessfulCreate", f"Created job {job.name}", now_ms)
        return job

    def _prune_history(
        self, cron_job: CronJob, jobs: Sequence[Job], now_ms: int
    ) -> Generator[str, None, set[str]]:
        """Delete the oldest finished Jobs beyond the history limits. Return their UIDs."""
        deleted_uids = set()
        for condition_type, limit in (
            (COMPLETE, cron_job.spec.successful_jobs_history_limit),
            (FAILED, cron_job.spec.failed_jobs_history_limit),
        ):
            finished = [
                job
                for job in jobs
                if is_true(job.status.conditions, condition_type)
                and not job.metadata.deletion_timestamp
            ]
            # "~" sorts after every timestamp, so a Job that never started comes last.
            finished.sort(key=lambda job: (job.status.start_time or "~", job.name))
            for job in finished[: max(0, len(finished) - limit)]:
                deleted_uids.add(job.metadata.uid)
                yield from self._delete_job(cron_job, job.name, now_ms)
        return deleted_uids

    def _delete_job(self, cron_job: CronJob, name: str, now_ms: int) -> Iterator[str]:
        try:
            self.server.delete(
                Job, name, namespace=cron_job.namespace, propagation="Background", now_ms=now_ms
            )
        except NotFoundError:
            return
        self._record_event(cron_job, "SuccessfulDelete", f"Deleted job {name}", now_ms)
        yield f"delete {name}"

    def _record_event(self, cron_job: CronJob, reason: str, message: str, now_ms: int) -> None:
        if self.events is not None:
            self.events.write(
                cron_job,
                reason,
                message,
                type="Normal" if reason in NORMAL else "Warning",
                now_ms=now_ms,
            )


NORMAL = {
    "SuccessfulCreate",
    "SuccessfulDelete",
    "SawCompletedJob",
    "MissingJob",
    "JobAlreadyActive",
}
"""Reasons of events of type Normal; all others are warnings."""


def find_first_due_ms(cron_job: CronJob) -> int | None:
    """Return when a CronJob creates its first Job, if it ever does."""
    if cron_job.spec.suspend:
        return None
    try:
        schedule = parse(zoned_schedule(cron_job))
    except ScheduleError:  # the controller reports it, and creates no Job
        return None
    return schedule.after(to_ms(cron_job.metadata.creation_timestamp))

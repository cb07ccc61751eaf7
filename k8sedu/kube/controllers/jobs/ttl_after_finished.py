"""The TTL controller: it deletes finished Jobs after a set time.

By default a finished Job is kept, with its Pods and their logs, until you delete it. With
`ttlSecondsAfterFinished`, this controller deletes it. It uses foreground deletion, so the Job is
deleted after its Pods.

Source: kubernetes 1.35, pkg/controller/ttlafterfinished/ttlafterfinished_controller.go.
"""

from collections.abc import Iterator

from k8sedu.kube.api.objects.workloads import Job
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.jobs.plan import COMPLETE, FAILED
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.loop import Loop


def expires_ms(job: Job, *, least_ttl_s: int = 0) -> int | None:
    """Return the time when a Job's TTL expires, or None if the Job is unfinished or has no TTL.

    >>> over = {"type": "Complete", "status": "True", "lastTransitionTime": "2026-01-01T00:00:05Z"}
    >>> expires_ms(
    ...     Job.of({"spec": {"ttlSecondsAfterFinished": 60}, "status": {"conditions": [over]}})
    ... )
    65000
    """
    final_conditions = (
        condition
        for condition in job.status.conditions
        if condition.type in {COMPLETE, FAILED} and condition.status == "True"
    )
    finish_time = next(
        (
            condition.last_transition_time
            for condition in final_conditions
            if condition.last_transition_time
        ),
        None,
    )
    ttl_s = job.spec.ttl_seconds_after_finished
    if ttl_s is None or finish_time is None or job.metadata.deletion_timestamp:
        return None
    return to_ms(finish_time) + 1000 * max(ttl_s, least_ttl_s)


class TtlAfterFinishedController:
    """Deletes finished Jobs when their TTL expires.

    A changed Job costs O(log waiting Jobs).

    Args:
        server: the API server.
        least_ttl_s: replaces a shorter TTL.
    """

    def __init__(self, server: ApiServer, *, least_ttl_s: int = 0) -> None:
        self.least_ttl_s = least_ttl_s
        self.server = server
        self.jobs = Informer(server, Job)
        self.loop = Loop(self.sync, self.jobs)
        self.jobs.handlers.append(lambda change: self.loop.queue.add(change.object.key))

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which Jobs were deleted."""
        return self.loop.run(now_ms=now_ms)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Delete a Job if its TTL has expired, or schedule a sync for that time."""
        job = self.jobs.cache.get(key)
        due_ms = expires_ms(job, least_ttl_s=self.least_ttl_s) if job is not None else None
        if job is None or due_ms is None:
            return
        if due_ms > now_ms:
            self.loop.queue.add_after(key, due_ms - now_ms, now_ms=now_ms)
            return
        self.server.delete(
            Job,
            job.name,
            namespace=job.namespace,
            propagation="Foreground",
            uid=job.metadata.uid,
            now_ms=now_ms,
        )
        yield f"delete {job.name}"

"""Cut and compress workloads, so that a month of a real cell becomes a minute on a slide.

A trace of 149 days on 1,523 machines does not fit into a picture. But the first machines and jobs
of the trace fit, once the days are compressed into seconds. Requests and their order stay the same;
the docstring of each function says what changes.

Left out: choosing a typical part of the trace. These functions keep the first machines and jobs.
"""

from k8sedu.workload.jobs import Job, Workload, WorkloadError


def cut(workload: Workload, *, machines: int | None = None, jobs: int | None = None) -> Workload:
    """Keep the first machines and the first jobs; None keeps all.

    >>> from random import Random
    >>> from k8sedu.workload.arrivals import make
    >>> small = cut(make(Random(7)), machines=3, jobs=5)
    >>> len(small.machines), len(small.jobs)
    (3, 5)

    Raises:
        WorkloadError: `machines` is less than 1.
    """
    if machines is not None and machines < 1:
        raise WorkloadError(f"the number of machines to keep is {machines}, expected at least 1")
    max_jobs = None if jobs is None else max(jobs, 0)
    return Workload(workload.machines[:machines], workload.jobs[:max_jobs])


def squeeze(workload: Workload, *, span_ms: int) -> Workload:
    """Divide all times so that the last job arrives at `span_ms`; if all jobs arrive at once,
    durations stay the same.

    >>> from k8sedu.workload import Job, Machine, Resources
    >>> jobs = [
    ...     Job("a", "ann", Resources(), duration_ms=5_000),
    ...     Job("b", "ann", Resources(), arrival_ms=60_000),
    ... ]
    >>> early, late = squeeze(
    ...     Workload.of([Machine("m", Resources.of(cpu="1"))], jobs), span_ms=6_000
    ... ).jobs
    >>> early.duration_ms, late.arrival_ms
    (500, 6000)

    Raises:
        WorkloadError: `span_ms` is not positive.
    """
    if span_ms <= 0:
        raise WorkloadError(f"got a span of {span_ms} ms, expected more than 0")
    last_ms = max((job.arrival_ms for job in workload.jobs), default=0)
    if not last_ms:
        return workload
    return workload._replace(
        jobs=tuple(_scale_job_times(job, span_ms, last_ms) for job in workload.jobs)
    )


def _scale_job_times(job: Job, span_ms: int, last_ms: int) -> Job:
    duration_ms = None if job.duration_ms is None else max(1, job.duration_ms * span_ms // last_ms)
    return job._replace(arrival_ms=job.arrival_ms * span_ms // last_ms, duration_ms=duration_ms)

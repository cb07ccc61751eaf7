"""Find jobs that do not fit on any machine, not even an empty one, and report the reason.

Such a job stays pending forever under every manager. A lesson may contain such a job on purpose.
More often, the cause is a misspelled word or a machine without memory. Without this check, the
result would be a table of zeros that does not reveal the mistake.

Left out: ports, volumes and other requirements of individual managers.
"""

from __future__ import annotations

from collections.abc import Sequence

from k8sedu.text.spelling import nearest
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import NAMES


def misfits(workload: Workload) -> dict[str, str]:
    """Return the jobs that do not fit on any machine, each with the reason; O(kinds of jobs × kinds
    of machines).

    >>> from k8sedu.trace import Frozen
    >>> from k8sedu.workload import Resources
    >>> machine = Machine("m1", Resources.of(cpu="4"), Frozen(zone="a"))
    >>> jobs = [
    ...     Job("web", "ann", Resources.of(memory="1Gi")),
    ...     Job("db", "ann", Resources(), constraints=Frozen(zone="b")),
    ... ]
    >>> for sentence in misfits(Workload.of([machine], jobs)).values():
    ...     print(sentence)
    the job 'web' does not fit on any machine: none has any memory
    the job 'db' does not fit on any machine: none has zone=b (values found: a)
    """
    kinds = list(
        {(machine.capacity, machine.attributes): machine for machine in workload.machines}.values()
    )
    known: dict[object, str] = {}
    sentences = {}
    for job in workload.jobs:
        kind = (job.request, job.constraints)
        if kind not in known:
            known[kind] = _lacking(job, kinds)
        if why := known[kind]:
            sentences[job.name] = f"the job {job.name!r} does not fit on any machine: {why}"
    return sentences


def _lacking(job: Job, kinds: Sequence[Machine]) -> str:
    """Return why the job fits on no machine, or an empty string if it fits on one."""
    allowed = [machine for machine in kinds if job.may_run_on(machine)]
    if any(job.request.fits_in(machine.capacity) for machine in allowed):
        return ""
    if not allowed:
        return _unknown_word(job, kinds)
    most = [max(column) for column in zip(*(machine.capacity for machine in allowed), strict=True)]
    for name, wanted, largest in zip(NAMES, job.request, most, strict=True):
        if wanted > largest:
            where = " of the machines that it may run on" if job.constraints else ""
            return f"none{where} has {'enough' if largest else 'any'} {name}"
    return "no machine has enough of every resource"


def _unknown_word(job: Job, kinds: Sequence[Machine]) -> str:
    for key, value in job.constraints.items():
        there = sorted(
            {str(machine.attributes[key]) for machine in kinds if key in machine.attributes}
        )
        if not there:
            meant = nearest(key, sorted({name for machine in kinds for name in machine.attributes}))
            hint = f", did you mean {meant!r}?" if meant else ""
            return f"no machine has the attribute {key!r}{hint}"
        if not set(str(value).split("|")) & set(there):
            return f"none has {key}={value} (values found: {', '.join(there[:5])})"
    constraints = ", ".join(f"{key}={value}" for key, value in job.constraints.items())
    return f"none has all of {constraints}"

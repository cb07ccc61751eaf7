"""Find jobs that do not fit on any machine, not even an empty one, and report the reason.

Such a job stays pending forever under every manager. A lesson may contain such a job on purpose.
More often, the cause is a misspelled word or a machine without memory. Without this check, the
result would be a table of zeros that does not reveal the mistake.

Left out: ports, volumes and other requirements of individual managers.
"""

from collections.abc import Sequence

from k8sedu.text.spelling import nearest
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import NAMES


def find_unschedulable_jobs(workload: Workload) -> dict[str, str]:
    """Return the jobs that do not fit on any machine, each with the reason; O(kinds of jobs × kinds
    of machines).

    >>> from k8sedu.trace import Frozen
    >>> from k8sedu.workload import Resources
    >>> machine = Machine("m1", Resources.of(cpu="4"), Frozen(zone="a"))
    >>> jobs = [
    ...     Job("web", "ann", Resources.of(memory="1Gi")),
    ...     Job("db", "ann", Resources(), constraints=Frozen(zone="b")),
    ... ]
    >>> for sentence in find_unschedulable_jobs(Workload.of([machine], jobs)).values():
    ...     print(sentence)
    the job 'web' does not fit on any machine: none has any memory
    the job 'db' does not fit on any machine: none has zone=b (values found: a)
    """
    distinct_machines = list(
        {(machine.capacity, machine.attributes): machine for machine in workload.machines}.values()
    )
    reasons: dict[object, str] = {}
    sentences = {}
    for job in workload.jobs:
        requirements = (job.request, job.constraints)
        if requirements not in reasons:
            reasons[requirements] = _explain_misfit(job, distinct_machines)
        if reason := reasons[requirements]:
            sentences[job.name] = f"the job {job.name!r} does not fit on any machine: {reason}"
    return sentences


def _explain_misfit(job: Job, machines: Sequence[Machine]) -> str:
    """Return why the job fits on no machine, or an empty string if it fits on one."""
    allowed = [machine for machine in machines if job.may_run_on(machine)]
    if any(job.request.fits_in(machine.capacity) for machine in allowed):
        return ""
    if not allowed:
        return _explain_unmet_constraint(job, machines)
    max_capacity = [
        max(column) for column in zip(*(machine.capacity for machine in allowed), strict=True)
    ]
    for name, requested, largest in zip(NAMES, job.request, max_capacity, strict=True):
        if requested > largest:
            scope = " of the machines that it may run on" if job.constraints else ""
            return f"none{scope} has {'enough' if largest else 'any'} {name}"
    return "no machine has enough of every resource"


def _explain_unmet_constraint(job: Job, machines: Sequence[Machine]) -> str:
    for key, value in job.constraints.items():
        existing_values = sorted(
            {str(machine.attributes[key]) for machine in machines if key in machine.attributes}
        )
        if not existing_values:
            suggestion = nearest(
                key, sorted({name for machine in machines for name in machine.attributes})
            )
            hint = f", did you mean {suggestion!r}?" if suggestion else ""
            return f"no machine has the attribute {key!r}{hint}"
        if not set(str(value).split("|")) & set(existing_values):
            return f"none has {key}={value} (values found: {', '.join(existing_values[:5])})"
    constraints = ", ".join(f"{key}={value}" for key, value in job.constraints.items())
    return f"none has all of {constraints}"

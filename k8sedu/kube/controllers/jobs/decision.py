"""The decision of the Job controller about a Job that is not finishing.

| reason | the controller |
|---|---|
| `too_few` | creates Pods |
| `too_many` | deletes Pods beyond `parallelism`, or those of a suspended Job |
| `backoff` | waits after a failure, before it creates the next Pod |
| `suspended` | runs no Pod |
| `satisfied` | has all the Pods that may run now |
"""

from k8sedu.kube.api.objects.workloads import Job
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.trace import Frozen


def record_job_decision(
    job: Job, active: int, *, change: int, is_backing_off: bool = False
) -> SyncDecision:
    """Return the decision about a Job that has `active` Pods, and needs `change` more or fewer."""
    wanted = active + change
    if is_backing_off:
        return SyncDecision("waits", "backoff", wanted, active)
    if change:
        reason = "too_few" if change > 0 else "too_many"
        return SyncDecision("acts", reason, wanted, active, Frozen(change=abs(change)))
    if job.spec.suspend:
        return SyncDecision("waits", "suspended", wanted, active)
    return SyncDecision("rests", "satisfied", wanted, active)

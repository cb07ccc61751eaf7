"""Preemption: lower-priority Pods are evicted so that a higher-priority Pod fits.

Read in this order:

1. `victims`: the Pods to evict from one node
2. `candidates`: the choice of the node
3. `evaluator`: all steps of a preemption
4. `nominator`: reserves the node for the Pod until its victims have terminated
"""

from k8sedu.kube.scheduler.preemption.evaluator import (
    BY_SCHEDULER,
    NEVER,
    NOT_HELPFUL,
    TERMINATING,
    Fits,
    FitsAll,
    Preemption,
    dry_run,
    is_terminating_by_preemption,
    preempt,
    why_not_eligible,
)

__all__ = [
    "BY_SCHEDULER",
    "NEVER",
    "NOT_HELPFUL",
    "TERMINATING",
    "Fits",
    "FitsAll",
    "Preemption",
    "dry_run",
    "is_terminating_by_preemption",
    "preempt",
    "why_not_eligible",
]

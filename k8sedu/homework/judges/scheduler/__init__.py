"""Judges for kube-scheduler: reasons and messages, plugins that work on columns, and manifests that
the model schedules.

Read the files in this order:

1. `clusters` - nodes and Pods as plain values; why a node is rejected, the message of the event,
   and the zones that a constraint allows
2. `columns` - the results of a filter, a score and a normalizer
3. `manifests` - repaired and written manifests, scheduled on the given cluster and on clusters that
   students have not seen
4. `scenes` - the clusters that are generated for a student
5. `pictures` and `exams` - what the notebook shows and checks
"""

from k8sedu.homework.judges.scheduler.clusters import allowed, cluster, message, reasons
from k8sedu.homework.judges.scheduler.columns import (
    USUAL,
    gpu_cell,
    normalized,
    passes,
    scores,
)
from k8sedu.homework.judges.scheduler.manifests import lands, runs, wishes_only
from k8sedu.homework.judges.scheduler.scenes import following, nodes_in, pending, spreading

__all__ = [
    "USUAL",
    "allowed",
    "cluster",
    "following",
    "gpu_cell",
    "lands",
    "message",
    "nodes_in",
    "normalized",
    "passes",
    "pending",
    "reasons",
    "runs",
    "scores",
    "spreading",
    "wishes_only",
]

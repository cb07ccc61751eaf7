"""Why the scheduler chooses a node and rejects the others: every filter result and score.

Read in this order:

1. `results`, `explanation`: the result of each plugin for each node
2. `text`, `annotations`: the results as text, and in the format of the kube-scheduler-simulator
3. `comparison`: the results of two profiles for the same Pods
"""

from k8sedu.kube.scheduler.explain.explanation import (
    ZONES,
    Explanation,
    clear_node_name,
    explain,
    explain_with,
)
from k8sedu.kube.scheduler.explain.results import Contribution, PerNode

__all__ = [
    "ZONES",
    "Contribution",
    "Explanation",
    "PerNode",
    "explain",
    "explain_with",
    "clear_node_name",
]

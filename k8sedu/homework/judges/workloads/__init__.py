"""Judges for workloads: a Deployment's arithmetic, and clusters in which a student's commands and
manifests are tested.

Read the files in this order:

1. `rollouts` - how many Pods a rollout allows, and the sizes that both ReplicaSets pass through
2. `clusters` - a student's cluster, with a limit on the length of the simulation
3. `repairs` - a stuck rollout, and the result of its repair
4. `strategies` - what a rollout costs: requests, seconds, Pods
5. `scenes` - the clusters that are generated for a student
6. `pictures` and `exams` - what the notebook shows and checks
"""

from k8sedu.homework.judges.workloads.clusters import tell
from k8sedu.homework.judges.workloads.rollouts import limits, sizes
from k8sedu.homework.judges.workloads.scenes import hurry, rollout, stuck_at_quota
from k8sedu.homework.judges.workloads.strategies import (
    answers_everybody,
    costs_little,
    has_enough,
    is_done_in_time,
    sets_only,
    stops_a_bad_version,
    trial,
)

__all__ = [
    "answers_everybody",
    "costs_little",
    "has_enough",
    "hurry",
    "is_done_in_time",
    "limits",
    "rollout",
    "sets_only",
    "sizes",
    "stops_a_bad_version",
    "stuck_at_quota",
    "tell",
    "trial",
]

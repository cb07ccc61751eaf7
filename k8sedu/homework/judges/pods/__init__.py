"""Judges for Pods: they test a student's probes, causes and resource sizes on nodes that the
student has not seen.

Read the files in this order:

1. `scenes` - the Pods that are generated for a student
2. `probes` - a rollout, and programs that start slowly, are busy, or hang
3. `outputs` - what `kubectl get pods` prints, and what could cause that output
4. `pictures` and `exams` - what the notebook shows and checks
"""

from k8sedu.homework.judges.pods.outputs import tell, watched
from k8sedu.homework.judges.pods.probes import (
    loses_no_request,
    restarts_the_hung,
    sets_probes,
    spares_the_busy,
    waits_for_a_start,
)
from k8sedu.homework.judges.pods.scenes import measure, slow

__all__ = [
    "loses_no_request",
    "measure",
    "restarts_the_hung",
    "sets_probes",
    "slow",
    "spares_the_busy",
    "tell",
    "waits_for_a_start",
    "watched",
]

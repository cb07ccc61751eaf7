"""The laboratories of Swarm, one file each: `placement` (strategies, containers, lost hosts) and
`rollout` (a new version of a service).
"""

from k8sedu.swarm.lab.placement import Laboratory, lab
from k8sedu.swarm.lab.rollout import RolloutLaboratory, update_lab

__all__ = ["Laboratory", "RolloutLaboratory", "lab", "update_lab"]

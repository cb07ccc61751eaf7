"""VolumeZone: a Pod must run in the zone of its volumes, according to their labels.

Newer volumes have a node affinity instead, which VolumeBinding checks. This plugin is for volumes
that only have labels.

Source: kubernetes 1.35, plugins/volumezone/volume_zone.go.
"""

from collections.abc import Iterator, Sequence
from typing import ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import CLAIM_MISSING, VOLUME_IN_OTHER_ZONE
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.volumes import class_of, uses_of, volume_of, waits_for_consumer
from k8sedu.kube.scheduler.statuses import SKIP, Code, Rejection, Status

CURRENT_LABEL_NAMES = {
    "failure-domain.beta.kubernetes.io/zone": "topology.kubernetes.io/zone",
    "failure-domain.beta.kubernetes.io/region": "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone": "topology.kubernetes.io/zone",
    "topology.kubernetes.io/region": "topology.kubernetes.io/region",
}
"""Labels for zones and regions → their current names."""


class VolumeZone(Plugin):
    """Rejects nodes in a different zone or region than the Pod's volumes."""

    NAME: ClassVar[str] = "VolumeZone"

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Collect the zone labels of the Pod's volumes. Skip the filter if there are none."""
        for use in uses_of(cycle.cluster, cycle.pod):
            if use.claim is None:
                return PreFiltered(
                    Status(
                        Code.UNRESOLVABLE,
                        (CLAIM_MISSING.format(claim=use.claim_name),),
                        self.name,
                    )
                )
            if not use.claim.spec.volume_name and not waits_for_consumer(cycle.cluster, use.claim):
                has_class = class_of(cycle.cluster, use.claim) is not None
                reason = (
                    "PersistentVolume had no name"
                    if has_class
                    else "PersistentVolumeClaim had no pv name and storageClass name"
                )
                return PreFiltered(Status(Code.UNRESOLVABLE, (reason,), self.name))
        zones = tuple(list_volume_zones(cycle))
        cycle.state[self.name] = zones
        return PreFiltered() if zones else PreFiltered(SKIP)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes that are not in the zone of the volumes. Nodes without zone labels pass."""
        # The nodes of a single-zone cluster may have no zone labels at all.
        has_zone = np.zeros(len(nodes), dtype=bool)
        for key in CURRENT_LABEL_NAMES:
            has_zone |= nodes.has_label(key)
        in_other_zone = np.zeros(len(nodes), dtype=bool)
        for key, values in cycle.state[self.name]:
            in_zone = nodes.pick(cycle.table.labels.one_of(key, values))
            # An old volume keeps its beta label, while a newer node has only the current one.
            if CURRENT_LABEL_NAMES[key] != key:
                in_zone = in_zone | (
                    ~nodes.has_label(key)
                    & nodes.pick(cycle.table.labels.one_of(CURRENT_LABEL_NAMES[key], values))
                )
            in_other_zone |= ~in_zone
        return [Rejection(has_zone & in_other_zone, Code.UNRESOLVABLE, VOLUME_IN_OTHER_ZONE)]


def list_volume_zones(cycle: Cycle) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield each zone or region label of the volumes with its values. A volume in several zones has
    them joined by `__`.
    """
    for use in uses_of(cycle.cluster, cycle.pod):
        volume = volume_of(cycle.cluster, use.claim) if use.claim else None
        if not volume:
            continue
        for key in CURRENT_LABEL_NAMES:
            if key in volume.labels:
                yield key, tuple(volume.labels[key].split("__"))

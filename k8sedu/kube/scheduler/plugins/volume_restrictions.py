"""VolumeRestrictions: some disks can be attached only once, and some claims can be used by only one
Pod.

Source: kubernetes 1.35, plugins/volumerestrictions/volume_restrictions.go.
"""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

import numpy as np

from k8sedu.kube.api.objects.pod import Volume
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import CLAIM_MISSING, CLAIM_TAKEN, DISK_TAKEN
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.volumes import uses_of
from k8sedu.kube.scheduler.statuses import SKIP, Code, Rejection, Status

EXCLUSIVE_DISK_KINDS = ("gcePersistentDisk", "awsElasticBlockStore", "iscsi", "rbd")
"""Disks that two Pods on a node cannot both write to."""


class VolumeRestrictions(Plugin):
    """Rejects nodes where a disk of the Pod is in use, and all nodes if a ReadWriteOncePod claim is
    already used by another Pod.
    """

    NAME: ClassVar[str] = "VolumeRestrictions"

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip Pods that use neither such disks nor ReadWriteOncePod claims."""
        for use in uses_of(cycle.cluster, cycle.pod):
            if use.claim is None and not use.is_ephemeral:
                return PreFiltered(
                    Status(
                        Code.UNRESOLVABLE,
                        (CLAIM_MISSING.format(claim=use.claim_name),),
                        self.name,
                    )
                )
        has_disk = any(
            kind in volume.extra
            for volume in cycle.pod.spec.volumes
            for kind in EXCLUSIVE_DISK_KINDS
        )
        return PreFiltered() if has_disk or self._is_claim_in_use(cycle) else PreFiltered(SKIP)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes because of disks first, then because of claims."""
        disks = nodes.pick(self._conflicting_rows(cycle))
        claims = np.full(len(nodes), self._is_claim_in_use(cycle)) & ~disks
        return [
            Rejection(disks, Code.UNSCHEDULABLE, DISK_TAKEN),
            Rejection(claims, Code.UNSCHEDULABLE, CLAIM_TAKEN),
        ]

    def _conflicting_rows(self, cycle: Cycle) -> Any:
        is_conflicting = np.zeros(cycle.table.size, dtype=bool)
        for row, pods in cycle.table.occupancy.with_volumes.items():
            others = [volume for info in pods.values() for volume in info.spec.volumes]
            is_conflicting[row] = any(
                conflicts(volume, other) for volume in cycle.pod.spec.volumes for other in others
            )
        return is_conflicting

    def _is_claim_in_use(self, cycle: Cycle) -> bool:
        use_counts = cycle.table.occupancy.claims
        namespace = cycle.pod.namespace
        claims = [
            use.claim
            for use in uses_of(cycle.cluster, cycle.pod)
            if use.claim is not None and not use.is_ephemeral
        ]
        return any(
            "ReadWriteOncePod" in claim.spec.access_modes
            and use_counts[f"{namespace}/{claim.name}"] > 0
            for claim in claims
        )


def conflicts(volume: Volume, other: Volume) -> bool:
    """Return whether two volumes conflict on the same node. Most types of volume do not conflict if
    both volumes are read-only.
    """
    for kind in EXCLUSIVE_DISK_KINDS:
        disk = volume.extra.get(kind)
        other_disk = other.extra.get(kind)
        if disk is not None and other_disk is not None and _is_same_disk(kind, disk, other_disk):
            both_read_only = bool(disk.get("readOnly")) and bool(other_disk.get("readOnly"))
            return kind == "awsElasticBlockStore" or not both_read_only
    return False


def _is_same_disk(kind: str, disk: Mapping[str, Any], other_disk: Mapping[str, Any]) -> bool:
    if kind == "rbd":
        shares_monitor = any(
            monitor in other_disk.get("monitors", ()) for monitor in disk.get("monitors", ())
        )
        return shares_monitor and all(
            disk.get(name, default) == other_disk.get(name, default)
            for name, default in (("pool", "rbd"), ("image", ""))
        )
    name = {"gcePersistentDisk": "pdName", "awsElasticBlockStore": "volumeID", "iscsi": "iqn"}[kind]
    return bool(disk.get(name) == other_disk.get(name))

"""EBSLimits, GCEPDLimits, AzureDiskLimits: how many of a cloud provider's disks can be attached to
a node. Kubernetes 1.31 removed them in favor of CSI limits.

Source: kubernetes 1.30, plugins/nodevolumelimits/non_csi.go, pkg/volume/util/attach_limit.go.
Left out: nodes that have migrated these disks to a CSI driver, as an annotation of their `CSINode`
shows; NodeVolumeLimits counts the disks of these nodes.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import TOO_MANY_VOLUMES
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.volumes import uses_of, volume_of
from k8sedu.kube.scheduler.statuses import SKIP, Code, Rejection


class _CloudLimits(Plugin):
    """The limit for the disks of one cloud provider."""

    SOURCE: ClassVar[str] = ""
    """The field of a volume that describes such a disk; `DISK` is the field within it with the
    disk's name.
    """
    DISK: ClassVar[str] = ""
    LIMIT: ClassVar[int] = 0
    RESOURCE: ClassVar[str] = ""
    """The name of the limit in a node's allocatable resources. `LIMIT` applies to nodes without
    it.
    """

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip Pods without disks from this provider."""
        return (
            PreFiltered() if self._collect_disks(cycle.cluster, [cycle.pod]) else PreFiltered(SKIP)
        )

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes that would have too many disks. Disks that are already attached count
        once.
        """
        new_disks = self._collect_disks(cycle.cluster, [cycle.pod])
        declared_limits = nodes.allocatable(self.RESOURCE)
        limits = np.where(declared_limits > 0, declared_limits, self.LIMIT)
        full = np.zeros(len(nodes), dtype=bool)
        for index, row in enumerate(nodes.rows.tolist()):
            pods = cycle.table.occupancy.with_volumes.get(row, {})
            full[index] = (
                len({**self._collect_disks(cycle.cluster, pods.values()), **new_disks})
                > limits[index]
            )
        return [Rejection(full, Code.UNSCHEDULABLE, TOO_MANY_VOLUMES)]

    def _collect_disks(self, cluster: Cluster, pods: Iterable[PodInfo]) -> dict[str, None]:
        return {disk: None for pod in pods for disk in self._disks_of(cluster, pod)}

    def _disks_of(self, cluster: Cluster, pod: PodInfo) -> Iterator[str]:
        sources: list[Any] = [volume.extra.get(self.SOURCE) for volume in pod.spec.volumes]
        volumes = (
            volume_of(cluster, use.claim) for use in uses_of(cluster, pod) if use.claim is not None
        )
        sources += [volume.spec.extra.get(self.SOURCE) for volume in volumes if volume is not None]
        return (source[self.DISK] for source in sources if source is not None)


class EBSLimits(_CloudLimits):
    """Limits a node to 39 disks of Amazon EBS."""

    NAME = "EBSLimits"
    SOURCE = "awsElasticBlockStore"
    DISK = "volumeID"
    LIMIT = 39
    RESOURCE = "attachable-volumes-aws-ebs"


class GCEPDLimits(_CloudLimits):
    """Limits a node to 16 Google persistent disks."""

    NAME = "GCEPDLimits"
    SOURCE = "gcePersistentDisk"
    DISK = "pdName"
    LIMIT = 16
    RESOURCE = "attachable-volumes-gce-pd"


class AzureDiskLimits(_CloudLimits):
    """Limits a node to 16 Azure disks."""

    NAME = "AzureDiskLimits"
    SOURCE = "azureDisk"
    DISK = "diskName"
    LIMIT = 16
    RESOURCE = "attachable-volumes-azure-disk"

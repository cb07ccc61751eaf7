"""NodeVolumeLimits: limits the number of volumes of each CSI driver on a node.

Source: kubernetes 1.35, plugins/nodevolumelimits/csi.go.
Left out: in-tree volumes, such as `awsElasticBlockStore`, on nodes that have migrated them to a CSI
driver. Only CSI volumes count.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import TOO_MANY_VOLUMES
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.volumes import class_of, uses_of, volume_of
from k8sedu.kube.scheduler.statuses import SKIP, Code, Rejection, Truth


class NodeVolumeLimits(Plugin):
    """Rejects nodes where a driver would exceed the limit in the node's `CSINode`."""

    NAME: ClassVar[str] = "NodeVolumeLimits"

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip Pods without claims."""
        return (
            PreFiltered()
            if any(True for _ in uses_of(cycle.cluster, cycle.pod))
            else PreFiltered(SKIP)
        )

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes that would exceed a limit. Nodes without a limit pass."""
        full: Truth = np.zeros(len(nodes), dtype=bool)
        new_volumes = attached_by(cycle.cluster, [cycle.pod])
        if new_volumes:
            for index, row in enumerate(nodes.rows.tolist()):
                limits = limits_of(cycle.cluster, cycle.table.name_of(row))
                pods = cycle.table.occupancy.with_volumes.get(row, {})
                full[index] = bool(limits) and exceeds(
                    new_volumes, attached_by(cycle.cluster, pods.values()), limits
                )
        return [Rejection(full, Code.UNSCHEDULABLE, TOO_MANY_VOLUMES)]


def limits_of(cluster: Cluster, node_name: str) -> dict[str, int]:
    """Return driver → maximum number of volumes on a node, for drivers with a limit."""
    csi_node = cluster.get("CSINode", node_name)
    drivers: Iterable[Any] = csi_node.spec.drivers if csi_node is not None else ()
    allowed = ((driver.name, (driver.allocatable or {}).get("count")) for driver in drivers)
    return {name: count for name, count in allowed if count is not None}


def attached_by(cluster: Cluster, pods: Iterable[PodInfo]) -> dict[str, str]:
    """Return the CSI volumes of Pods: unique name → driver. A volume shared by two Pods counts
    once.
    """
    volumes: dict[str, str] = {}
    for pod in pods:
        for use in uses_of(cluster, pod):
            if use.claim is None:
                continue
            volume = volume_of(cluster, use.claim)
            if volume is not None and volume.spec.csi is not None:
                driver = volume.spec.csi.get("driver", "")
                volumes[f"{driver}/{volume.spec.csi.get('volumeHandle', '')}"] = driver
            elif (
                not use.claim.spec.volume_name
                and (storage := class_of(cluster, use.claim)) is not None
            ):
                # The volume does not exist yet, but it will need a slot, so its claim counts.
                volumes[f"{storage.provisioner}/{pod.namespace}/{use.claim_name}"] = (
                    storage.provisioner
                )
    return volumes


def exceeds(new: Mapping[str, str], attached: Mapping[str, str], limits: Mapping[str, int]) -> bool:
    """Return whether a driver would have too many volumes. Volumes that are already attached count
    once.
    """
    attached_counts = Counter(attached.values())
    added_counts = Counter(driver for name, driver in new.items() if name not in attached)
    return any(
        driver in limits and attached_counts[driver] + count > limits[driver]
        for driver, count in added_counts.items()
    )

"""The host ports, images and volumes that Pods use on each node.

Source: kubernetes 1.35, staging/src/k8s.io/kube-scheduler/framework/types.go (HostPortInfo),
pkg/scheduler/backend/cache/cache.go (imageStates), pkg/scheduler/framework/types.go (PVCRefCounts).
"""

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.scheduler.state.pods import ANY_IP, HostPort, PodInfo


class Image(NamedTuple):
    """An image: its size, and the rows of the nodes that have it."""

    size: int
    rows: dict[int, None]


class Occupancy:
    """Ports, images and claims by name. A node without any of these takes no memory."""

    def __init__(self) -> None:
        self._ports: dict[tuple[str, int], dict[str, Counter[int]]] = {}
        self._images: dict[str, Image] = {}
        self.with_volumes: dict[int, dict[str, PodInfo]] = {}
        """Row → its Pods with volumes."""
        self.claims: Counter[str] = Counter()
        """Key of a claim (namespace/name) → the number of Pods that use it."""

    # -- Pods --------------------------------------------------------------------------------------

    def add(self, info: PodInfo, row: int) -> None:
        """Add a Pod. O(its ports and volumes)."""
        for ip, protocol, number in info.amounts.ports:
            self._ports.setdefault((protocol, number), {}).setdefault(ip, Counter())[row] += 1
        if info.spec.volumes:
            self.with_volumes.setdefault(row, {})[info.key] = info
            self.claims.update(claims_of(info))

    def remove(self, info: PodInfo, row: int) -> None:
        """Remove a Pod. O(its ports and volumes)."""
        for ip, protocol, number in info.amounts.ports:
            count_by_row = self._ports[protocol, number][ip]
            count_by_row[row] -= 1
            if not count_by_row[row]:
                del count_by_row[row]
        if info.spec.volumes:
            del self.with_volumes[row][info.key]
            if not self.with_volumes[row]:
                del self.with_volumes[row]
            self.claims.subtract(claims_of(info))

    def rows_with(self, port: HostPort) -> dict[int, None]:
        """Return the rows where a port is in use: for the same address, or if either side uses all
        addresses.
        """
        by_ip: Mapping[str, Counter[int]] = self._ports.get((port.protocol, port.port), {})
        holders = (
            by_ip.values()
            if port.ip == ANY_IP
            else [by_ip[ip] for ip in (ANY_IP, port.ip) if ip in by_ip]
        )
        return {row: None for count_by_row in holders for row in count_by_row}

    # -- images ------------------------------------------------------------------------------------

    def add_images(self, node: Node, row: int) -> None:
        """Add the images of a node. O(their names)."""
        for image in node.status.images:
            for name in image.names:
                self._images.setdefault(name, Image(image.size_bytes, {})).rows[row] = None

    def remove_images(self, node: Node, row: int) -> None:
        """Remove the images of a node. O(their names)."""
        for image in node.status.images:
            for name in image.names:
                entry = self._images.get(name)
                if entry is not None:
                    entry.rows.pop(row, None)
                    if not entry.rows:
                        del self._images[name]

    def image(self, name: str) -> Image | None:
        """Return an image by name; None if no node has it."""
        return self._images.get(name)


def claims_of(info: PodInfo) -> list[str]:
    """Return the claims of a Pod, as namespace/name. The claim of a generic ephemeral volume is
    named after its Pod and volume.
    """
    claims = []
    for volume in info.spec.volumes:
        if volume.persistent_volume_claim is not None:
            claims.append(f"{info.namespace}/{volume.persistent_volume_claim.claim_name}")
        elif "ephemeral" in volume.extra:
            claims.append(f"{info.namespace}/{info.name}-{volume.name}")
    return claims

"""ImageLocality: prefers nodes that already have the Pod's images.

Large images count more than small ones. Images that few nodes have count less; otherwise a single
node with the image would attract all Pods that use it.

Source: kubernetes 1.35, plugins/imagelocality/image_locality.go.
"""

from typing import ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import MAX_SCORE, Ints

MIB = 1024 * 1024
MIN_IMAGE_BYTES = 23 * MIB
"""Image sizes below this value count as 0."""
MAX_BYTES_PER_CONTAINER = 1000 * MIB
"""Image sizes above this value do not increase the score further."""


class ImageLocality(Plugin):
    """Scores a node by the size of the Pod's images that are already on the node."""

    NAME: ClassVar[str] = "ImageLocality"

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the total size of the Pod's images on the node, between 23 MB and 1000 MB per
        container, scaled to 0…100.
        """
        images = cycle.pod.amounts.images
        column: Ints = cycle.table.remember(
            ("images", images), lambda: locality(cycle.table, images)
        )
        return nodes.pick(column)


def locality(table: NodeTable, images: tuple[str, ...]) -> Ints:
    """Return the score of each row for a Pod with these images, one per container."""
    sizes = np.zeros(table.size, dtype=np.int64)
    for name in images:
        image = table.occupancy.image(name)
        if image is not None:
            share_of_nodes = len(image.rows) / len(table)
            sizes[list(image.rows)] += int(image.size * share_of_nodes)
    max_bytes = MAX_BYTES_PER_CONTAINER * len(images)
    clamped = np.clip(sizes, MIN_IMAGE_BYTES, max(max_bytes, MIN_IMAGE_BYTES))
    return MAX_SCORE * (clamped - MIN_IMAGE_BYTES) // max(max_bytes - MIN_IMAGE_BYTES, 1)

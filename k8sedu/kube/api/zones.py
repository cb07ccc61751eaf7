"""The zone of a node, as the scheduler and the controllers compute it.

Source: kubernetes, staging/src/k8s.io/component-helpers/node/topology/helpers.go (GetZoneKey).
"""

from k8sedu.kube.api.objects.cluster import Node

ZONES = ("failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone")
REGIONS = ("failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region")
"""The labels for region and zone; if both old and new ones are present, the old ones win."""


def zone_key(node: Node) -> str:
    r"""Return region and zone as one string, or "" if the node has neither.

    >>> zone_key(
    ...     Node.of({"metadata": {"name": "n1", "labels": {"topology.kubernetes.io/zone": "a"}}})
    ... )
    ':\x00:a'
    """
    zone, region = (
        next((node.labels[label] for label in labels if label in node.labels), "")
        for labels in (ZONES, REGIONS)
    )
    return f"{region}:\x00:{zone}" if zone or region else ""

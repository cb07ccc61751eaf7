"""Topology hints: they assign each endpoint to a zone, so that traffic stays within the zone.

Each zone gets endpoints in proportion to its CPUs, which serve as an estimate of where the clients
are. If that would overload the endpoints of some zone by more than a fifth, no hints are set, and
traffic goes to all endpoints.

Source: KEP-2433; kubernetes, staging/src/k8s.io/endpointslice/topologycache/topologycache.go
(SetNodes, getAllocations), utils.go, and trafficdist/trafficdist.go.
Left out: keeping the hints of unchanged slices. And a zone borrows endpoints only until it has its
minimum, whereas Kubernetes continues toward the zone's proportional share.
"""

from collections.abc import Iterable, Mapping
from math import ceil
from typing import NamedTuple

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.service import Endpoint, Service
from k8sedu.kube.controllers.services.pod_endpoints import ZONE

OVERLOAD = 0.2
ANNOTATIONS = ("service.kubernetes.io/topology-aware-hints", "service.kubernetes.io/topology-mode")
"""If a Service has both, the first one applies."""
AUTO = "topology-mode Auto"
DISTRIBUTIONS = ("PreferClose", "PreferSameZone", "PreferSameNode")
CONTROL_PLANE = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")


class Allocation(NamedTuple):
    """The number of endpoints that a zone should get."""

    least: int
    """The minimum number. With fewer endpoints, each would be overloaded by more than a fifth.
    """
    desired: float
    """The zone's proportional share of the endpoints, but at least the minimum."""


def read_preference(service: Service) -> str:
    """Return `AUTO` or the Service's traffic distribution, or "" if the Service has neither. The
    annotation takes precedence.
    """
    annotations = service.metadata.annotations
    mode = next((annotations[name] for name in ANNOTATIONS if name in annotations), "")
    if mode in {"Auto", "auto"}:
        return AUTO
    distribution = service.spec.traffic_distribution or ""
    return distribution if distribution in DISTRIBUTIONS else ""


def add_hints(service: Service, endpoints: list[Endpoint], nodes: Iterable[Node]) -> list[Endpoint]:
    """Return all endpoints of a Service with its hints, which only the ready ones get."""
    preference = read_preference(service)
    if preference == AUTO:
        return add_zone_hints(endpoints, zone_shares(_select_workers(nodes)))
    if not preference:
        return endpoints
    return [
        _add_locality_hints(endpoint, preference) if endpoint.conditions.ready else endpoint
        for endpoint in endpoints
    ]


def _select_workers(nodes: Iterable[Node]) -> list[Node]:
    """Return the nodes whose CPUs count. If one of them lacks a zone or CPUs, none counts."""
    workers = [
        node
        for node in nodes
        if node.labels.keys().isdisjoint(CONTROL_PLANE) and not is_reported_down(node)
    ]
    for node in workers:
        cpu = node.status.allocatable.get("cpu")
        if not node.labels.get(ZONE) or cpu is None or not cpu.milli_value:
            return []
    return workers


def is_reported_down(node: Node) -> bool:
    """Return whether a node is not ready. A hand-written Node without conditions is ready."""
    conditions = node.status.conditions
    return any(condition.type == "Ready" and condition.status != "True" for condition in conditions)


def zone_shares(nodes: Iterable[Node]) -> dict[str, float]:
    """Return each zone's share of the cluster's CPUs, sorted by zone name.

    >>> from k8sedu.kube.api.objects import NodeStatus, ObjectMeta
    >>> def node(zone, cores):
    ...     return Node(
    ...         metadata=ObjectMeta(labels={ZONE: zone}),
    ...         status=NodeStatus.of({"allocatable": {"cpu": cores}}),
    ...     )
    >>> zone_shares([node("a", "20"), node("b", "16"), node("c", "14")])
    {'a': 0.4, 'b': 0.32, 'c': 0.28}
    """
    cores: dict[str, int] = {}
    for node in nodes:
        amount = node.status.allocatable.get("cpu")
        zone = node.labels.get(ZONE, "")
        if amount is not None and zone:
            cores[zone] = cores.get(zone, 0) + amount.milli_value
    return {zone: cores[zone] / sum(cores.values()) for zone in sorted(cores)}


def allocations(count: int, shares: Mapping[str, float]) -> dict[str, Allocation] | None:
    """Return how many of the endpoints each zone should get, or None if some zone would be
    overloaded.

    >>> allocations(4, {"a": 1 / 3, "b": 1 / 3, "c": 1 / 3}) is None
    True
    >>> allocations(6, {"a": 0.5, "b": 0.5})
    {'a': Allocation(least=3, desired=3.0), 'b': Allocation(least=3, desired=3.0)}
    """
    if count < len(shares) or len(shares) < 2:
        return None
    allocated = {
        zone: Allocation(ceil(share * count / (1 + OVERLOAD)), share * count)
        for zone, share in shares.items()
    }
    if sum(allocation.least for allocation in allocated.values()) > count:
        return None
    return {
        zone: Allocation(allocation.least, max(allocation.desired, float(allocation.least)))
        for zone, allocation in allocated.items()
    }


def add_zone_hints(endpoints: list[Endpoint], shares: Mapping[str, float]) -> list[Endpoint]:
    """Assign each endpoint to one zone. An endpoint serves its own zone, unless that zone has
    enough endpoints and another zone has too few.
    """
    ready_indexes = [index for index, endpoint in enumerate(endpoints) if endpoint.conditions.ready]
    targets = allocations(len(ready_indexes), shares)
    if targets is None or any(endpoints[index].zone not in targets for index in ready_indexes):
        return endpoints
    zone_by_endpoint = {index: str(endpoints[index].zone) for index in ready_indexes}
    _rebalance_zones(zone_by_endpoint, targets)
    return [
        (
            endpoint.evolve(hints={"forZones": [{"name": zone_by_endpoint[index]}]})
            if index in zone_by_endpoint
            else endpoint
        )
        for index, endpoint in enumerate(endpoints)
    ]


def _add_locality_hints(endpoint: Endpoint, distribution: str) -> Endpoint:
    """Return an endpoint with the hints for a Service's traffic distribution: it serves its own
    zone or node.

    >>> here = Endpoint(zone="a", node_name="n1")
    >>> _add_locality_hints(here, "PreferClose").hints
    Frozen(forZones=(Frozen(name='a'),))
    >>> _add_locality_hints(here, "PreferSameNode").hints
    Frozen(forZones=(Frozen(name='a'),), forNodes=(Frozen(name='n1'),))

    Source: KEP-4444 (PreferClose, since 1.35 called PreferSameZone), KEP-3015 (PreferSameNode).
    """
    hints = {"forZones": [{"name": endpoint.zone}]} if endpoint.zone else {}
    if distribution == "PreferSameNode" and endpoint.node_name:
        hints["forNodes"] = [{"name": endpoint.node_name}]
    return endpoint.evolve(hints=hints) if hints else endpoint


def _rebalance_zones(zone_by_endpoint: dict[int, str], targets: Mapping[str, Allocation]) -> None:
    """Move endpoints from the zones with the largest surplus to zones with too few, by changing
    `zone_by_endpoint` in place. Its keys are the indexes of the endpoints.
    """
    counts = {zone: list(zone_by_endpoint.values()).count(zone) for zone in targets}
    while True:
        recipient = next(
            (zone for zone in sorted(targets) if counts[zone] < targets[zone].least), None
        )
        donor = max(sorted(targets), key=lambda zone: counts[zone] - targets[zone].desired)
        if recipient is None or counts[donor] <= targets[donor].least:
            return
        index = max(index for index, zone in zone_by_endpoint.items() if zone == donor)
        zone_by_endpoint[index] = recipient
        counts[donor] -= 1
        counts[recipient] += 1

"""The assignment of endpoints to slices, with as few writes as possible.

Each write to a slice is sent to every node of the cluster. So the aim is not to balance the slices
but to change few of them. Endpoints that are already in a slice stay there. New endpoints first
fill the slices that must be written anyway. The rest go into new slices. If the last of these would
not be full, its endpoints go into the fullest slice that has room for all of them. Slices are never
rebalanced: with two slices of 95 and ten new endpoints, creating one slice of ten is better than
writing two.

Source: kubernetes, staging/src/k8s.io/endpointslice/reconciler.go (reconcileByPortMapping,
finalize), utils.go (getSliceToFill); KEP-752.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.service import Endpoint, EndpointPort, EndpointSlice

MAX_ENDPOINTS_PER_SLICE = 100
type Identity = tuple[object, ...]
type PortsKey = tuple[object, ...]


class Packing(NamedTuple):
    """The slices to create and update."""

    create: tuple[tuple[Endpoint, ...], ...] = ()
    """The endpoints of each new slice."""
    update: Mapping[str, tuple[Endpoint, ...]] = {}
    """Name of a slice → its new endpoints."""
    delete: tuple[str, ...] = ()


@memoized
def identity(endpoint: Endpoint) -> Identity:
    """Return the identity of an endpoint: its addresses, host name and Pod, but not its
    conditions.
    """
    target = endpoint.target_ref
    if target is None:
        return endpoint.addresses, endpoint.hostname
    return endpoint.addresses, endpoint.hostname, target.namespace, target.name, target.uid


def ports_key(ports: Iterable[EndpointPort]) -> PortsKey:
    """Return the key of a set of ports. Only endpoints with the same ports can share a slice."""
    return tuple(
        sorted(
            (port.name or "", port.protocol, port.port or 0, port.app_protocol or "")
            for port in ports
        )
    )


def pack(
    existing: Sequence[EndpointSlice],
    desired: Iterable[Endpoint],
    *,
    most: int = MAX_ENDPOINTS_PER_SLICE,
    is_relabelled: Callable[[EndpointSlice], bool] = lambda _: False,
) -> Packing:
    """Plan the writes needed for slices with the same ports to contain the desired endpoints.

    Args:
        existing: the existing slices.
        desired: the endpoints that they should contain together.
        most: the maximum number of endpoints in a slice.
        is_relabelled: whether a slice must be written because its labels have changed.

    O(endpoints).
    """
    return _Packer(existing, desired, most, is_relabelled).pack()


class _Packer:
    def __init__(
        self,
        existing: Sequence[EndpointSlice],
        desired: Iterable[Endpoint],
        capacity: int,
        is_relabeled: Callable[[EndpointSlice], bool],
    ) -> None:
        self.existing = existing
        self.capacity = capacity
        self.is_relabeled = is_relabeled
        self.unplaced = {identity(endpoint): endpoint for endpoint in desired}
        """Desired endpoints that are not in a slice yet."""
        self.update: dict[str, list[Endpoint]] = {}
        self.unchanged: dict[str, list[Endpoint]] = {}
        self.delete: list[str] = []
        self.create: list[list[Endpoint]] = []

    def pack(self) -> Packing:
        for endpoint_slice in self.existing:
            self._keep_desired_endpoints(endpoint_slice)
        for name in sorted(self.update, key=lambda name: -len(self.update[name])):
            self._fill_slice(self.update[name])
        while self.unplaced:
            self._place_remaining()
        update = {name: tuple(endpoints) for name, endpoints in self.update.items()}
        return Packing(tuple(map(tuple, self.create)), update, tuple(self.delete))

    def _keep_desired_endpoints(self, endpoint_slice: EndpointSlice) -> None:
        """Keep those endpoints of a slice that are still desired."""
        endpoints = [
            endpoint
            if desired == endpoint
            else desired  # an unchanged endpoint is not parsed again
            for endpoint in endpoint_slice.endpoints
            if (desired := self.unplaced.pop(identity(endpoint), None)) is not None
        ]
        is_changed = tuple(endpoints) != endpoint_slice.endpoints
        if is_changed and not endpoints:
            self.delete.append(endpoint_slice.name)
        elif is_changed or self.is_relabeled(endpoint_slice):
            self.update[endpoint_slice.name] = endpoints
        else:
            self.unchanged[endpoint_slice.name] = endpoints

    def _fill_slice(self, endpoints: list[Endpoint]) -> None:
        while self.unplaced and len(endpoints) < self.capacity:
            endpoints.append(self.unplaced.pop(next(iter(self.unplaced))))

    def _place_remaining(self) -> None:
        """Put all remaining endpoints into one unchanged slice if they fit, otherwise into a new
        one.
        """
        spare_by_slice = {
            name: self.capacity - len(endpoints) - len(self.unplaced)
            for name, endpoints in self.unchanged.items()
        }
        fitting = (
            [name for name, spare in spare_by_slice.items() if spare >= 0]
            if len(self.unplaced) < self.capacity
            else []
        )
        if fitting:
            name = min(fitting, key=lambda name: spare_by_slice[name])
            self.update[name] = self.unchanged.pop(name)
            self._fill_slice(self.update[name])
        else:
            self.create.append([])
            self._fill_slice(self.create[-1])


def watch_bytes(endpoints: int, *, per_object: int, nodes: int, changes: int = 1) -> int:
    """Return how many bytes the API server sends to all nodes for a number of changes. Each change
    affects one endpoint, but sends a whole object to every node.

    The KEP assumes a hundred bytes per endpoint, and at least a kilobyte per object.

    >>> [f"{watch_bytes(20_000, per_object=most, nodes=5_000):,}" for most in (20_000, 100, 1)]
    ['10,000,000,000', '50,000,000', '5,000,000']

    Source: KEP-752, "Scalability" (20,000 endpoints, 5,000 nodes).
    """
    return max(1_000, 100 * min(endpoints, per_object)) * nodes * changes

"""The mirroring controller: it copies hand-written Endpoints into EndpointSlices, which kube-proxy
reads.

A Service without a selector has only the endpoints that you write yourself, such as the address of
an external database. Many programs still write Endpoints, but kube-proxy reads only slices. So this
controller copies them, unless a label disables this, or the Service has a selector and its slices
are built from its Pods.

Source: kubernetes 1.30, pkg/controller/endpointslicemirroring
(endpointslicemirroring_controller.go, reconciler.go, utils.go).
Left out: events about skipped addresses.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.cluster import ObjectReference
from k8sedu.kube.api.objects.service import (
    Endpoint,
    EndpointConditions,
    EndpointPort,
    Endpoints,
    EndpointSlice,
    Service,
)
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.services.endpointslice import (
    MANAGED_BY,
    SERVICE_NAME,
    Draft,
    Writes,
    add_services,
    is_owned,
    recycle_slices,
    slices_kept_by,
    write_slices,
)
from k8sedu.kube.controllers.services.slice_packing import (
    MAX_ENDPOINTS_PER_SLICE,
    PortsKey,
    pack,
    ports_key,
)

CONTROLLER = "endpointslicemirroring-controller.k8s.io"
SKIP = "endpointslice.kubernetes.io/skip-mirror"
LEADER = "control-plane.alpha.kubernetes.io/leader"
MOST_PER_SUBSET = 1000


class EndpointSliceMirroringController:
    """Mirrors every hand-written Endpoints object.

    A change costs O(addresses of that object).
    """

    def __init__(self, server: ApiServer, *, most: int = MAX_ENDPOINTS_PER_SLICE) -> None:
        self.server = server
        self.most = most
        self.services = Informer(server, Service)
        self.endpoints = Informer(server, Endpoints)
        self.slices = slices_kept_by(CONTROLLER, server)
        self.loop = Loop(self.sync, self.services, self.endpoints, self.slices)
        self.services.handlers.append(self._on_change)
        self.endpoints.handlers.append(self._on_change)
        add_services(self.slices, self.loop.queue)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[Any]) -> None:
        self.loop.queue.add(change.object.key)

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Write the addresses of one Endpoints object into its slices."""
        endpoints = self.endpoints.cache.get(key)
        service = self.services.cache.get(key)
        existing = self.slices.cache.by("service", key)
        if (
            endpoints is None
            or service is None
            or service.spec.selector
            or not is_mirrored(endpoints)
        ):
            if existing:
                deletions = Writes(create=[], update=[], delete=existing)
                # Deletions need no owner, so any object will do as the second argument.
                yield from write_slices(self.server, existing[0], deletions, {}, now_ms)
            return
        stale = [
            endpoint_slice for endpoint_slice in existing if not is_owned(endpoint_slice, endpoints)
        ]
        writes = Writes(create=[], update=[], delete=stale)
        for family in ("IPv4", "IPv6"):
            family_slices = [
                endpoint_slice
                for endpoint_slice in existing
                if endpoint_slice.address_type == family and is_owned(endpoint_slice, endpoints)
            ]
            self._plan_family(
                draft_mirrored_slices(endpoints, family), family_slices, family, writes
            )
        yield from write_slices(
            self.server,
            endpoints,
            recycle_slices(writes, endpoints),
            _build_labels(endpoints),
            now_ms,
        )

    def _plan_family(
        self,
        drafts: Mapping[PortsKey, Draft],
        existing: list[EndpointSlice],
        family: str,
        writes: Writes,
    ) -> None:
        by_ports: dict[PortsKey, list[EndpointSlice]] = {}
        for endpoint_slice in existing:
            by_ports.setdefault(ports_key(endpoint_slice.ports), []).append(endpoint_slice)
        for key, draft in drafts.items():
            packing = pack(by_ports.get(key, []), draft.endpoints, most=self.most)
            by_name = {
                endpoint_slice.name: endpoint_slice for endpoint_slice in by_ports.pop(key, [])
            }
            writes.create.extend(
                Draft(family, draft.ports, endpoints) for endpoints in packing.create
            )
            writes.update.extend(
                by_name[name].evolve(endpoints=endpoints)
                for name, endpoints in packing.update.items()
            )
            writes.delete.extend(by_name[name] for name in packing.delete)
        writes.delete.extend(
            endpoint_slice for group in by_ports.values() for endpoint_slice in group
        )


def is_mirrored(endpoints: Endpoints) -> bool:
    """Return whether the object should be mirrored. A label can disable this, and objects for
    leader election are never mirrored.
    """
    return endpoints.labels.get(SKIP) != "true" and LEADER not in endpoints.metadata.annotations


def draft_mirrored_slices(endpoints: Endpoints, family: str) -> dict[PortsKey, Draft]:
    """Return the endpoints of one address family, grouped by ports, with at most a thousand
    addresses from each subset.
    """
    drafts: dict[PortsKey, Draft] = {}
    for subset in plain(endpoints.subsets):
        ports = tuple(_convert_port(port) for port in subset.get("ports") or ())
        pairs = [(address, True) for address in subset.get("addresses") or ()]
        pairs += [(address, False) for address in subset.get("notReadyAddresses") or ()]
        family_endpoints = [
            _convert_address(address, ready=ready)
            for address, ready in pairs[:MOST_PER_SUBSET]
            if (":" in address["ip"]) == (family == "IPv6")
        ]
        if family_endpoints:
            draft = drafts.setdefault(ports_key(ports), Draft(family, ports, ()))
            drafts[ports_key(ports)] = draft._replace(
                endpoints=(*draft.endpoints, *family_endpoints)
            )
    return drafts


def _convert_port(port: Mapping[str, Any]) -> EndpointPort:
    fields = {
        "name": port.get("name", ""),
        "port": port["port"],
        "protocol": port.get("protocol", "TCP"),
    }
    if port.get("appProtocol"):
        fields["app_protocol"] = port["appProtocol"]
    return EndpointPort(**fields)


def _convert_address(address: Mapping[str, Any], *, ready: bool) -> Endpoint:
    endpoint = Endpoint(addresses=(address["ip"],), conditions=EndpointConditions(ready=ready))
    if address.get("hostname"):
        endpoint = endpoint.evolve(hostname=address["hostname"])
    if address.get("nodeName"):
        endpoint = endpoint.evolve(node_name=address["nodeName"])
    if address.get("targetRef"):
        endpoint = endpoint.evolve(target_ref=ObjectReference.of(address["targetRef"]))
    return endpoint


def _build_labels(endpoints: Endpoints) -> dict[str, str]:
    return {**endpoints.labels, SERVICE_NAME: endpoints.name, MANAGED_BY: CONTROLLER}

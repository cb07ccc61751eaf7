"""The Endpoints controller: it writes all addresses of a Service into one Endpoints object, the
predecessor of EndpointSlices.

It still runs because some programs read Endpoints, which are deprecated since 1.33. One object
holds at most a thousand addresses. If a Service has more, the controller drops addresses that are
not ready first, and an annotation marks the object as truncated. This limit is one of the reasons
for EndpointSlices.

Source: kubernetes 1.30, pkg/controller/endpoint/endpoints_controller.go (syncService,
truncateEndpoints); pkg/api/v1/endpoints/util.go (RepackSubsets).
Left out: the order of subsets, which Kubernetes derives from a hash and this module from their
first address; Endpoints whose Service was deleted while the controller was down.
"""

from collections.abc import Iterable, Iterator, Mapping
from ipaddress import ip_address
from math import ceil
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Endpoints, Service
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.services.change_times import (
    TRIGGER_TIME,
    TriggerTimeTracker,
    set_trigger_time,
)
from k8sedu.kube.controllers.services.endpointslice import HEADLESS
from k8sedu.kube.controllers.services.pod_endpoints import (
    families_of,
    find_port,
    has_hostname,
    ips_of,
    is_ready,
    reference,
    should_be_endpoint,
)
from k8sedu.kube.controllers.services.selected_pods import SelectedPods, makes_endpoints

MAX_ENDPOINT_ADDRESSES = 1000
MANAGED_BY = "endpoints.kubernetes.io/managed-by"
MANAGER = "endpoint-controller"
OVER_CAPACITY = "endpoints.kubernetes.io/over-capacity"
type Document = dict[str, Any]
type Port = tuple[str, str, int, str]
"""The name, protocol, number and application protocol of a port."""


class AddressWithPorts(NamedTuple):
    """One address with one set of ports."""

    address: Document
    ports: tuple[Port, ...]
    is_ready: bool


class EndpointsController:
    """Maintains the Endpoints of every Service with a selector.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> _ = server.create(
    ...     {
    ...         "apiVersion": "v1",
    ...         "kind": "Service",
    ...         "metadata": {"name": "web"},
    ...         "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
    ...     },
    ...     now_ms=0,
    ... )
    >>> EndpointsController(server).run(now_ms=0)
    ['create endpoints default/web (0 ready, 0 not)']

    A changed Pod costs O(Services of its namespace), then O(endpoints) for each affected Service.
    """

    def __init__(self, server: ApiServer, *, most: int = MAX_ENDPOINT_ADDRESSES) -> None:
        self.server = server
        self.most = most
        """The maximum number of addresses in one Endpoints object."""
        self.selected = SelectedPods(server)
        self.times = TriggerTimeTracker()
        self.endpoints = Informer(server, Endpoints)
        self.loop = Loop(self.sync, self.selected.services, self.selected.pods, self.endpoints)
        self.selected.call_on_change(self.loop.queue.add)
        self.endpoints.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[Endpoints]) -> None:
        """Queue the Service of deleted Endpoints, so that they are created again, and of Endpoints
        that this controller has left behind. Changed Endpoints are not corrected until the next
        sync.
        """
        endpoints = change.object
        is_managed = change.type == "added" and endpoints.labels.get(MANAGED_BY) == MANAGER
        is_orphaned = is_managed and self.selected.services.cache.get(endpoints.key) is None
        if change.type == "deleted" or is_orphaned:
            self.loop.queue.add(endpoints.key)

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Write the current addresses of one Service into its Endpoints."""
        service = self.selected.services.cache.get(key)
        old = self.endpoints.cache.get(key)
        if service is None:
            self.times.forget(key)
            yield from self._delete_endpoints(old, now_ms)
            return
        if makes_endpoints(service):
            pods = self.selected.pods_of(service)
            changed_at = self.times.compute_trigger_time(service, pods)
            subsets = repack_subsets(
                entry for pod in pods for entry in _list_addresses(pod, service)
            )
            limited, is_truncated = truncate_subsets(subsets, max_addresses=self.most)
            new_annotations = set_trigger_time(
                {OVER_CAPACITY: "truncated"} if is_truncated else {}, changed_at
            )
            yield from self._write_endpoints(service, old, limited, new_annotations, now_ms)

    def _delete_endpoints(self, old: Endpoints | None, now_ms: int) -> Iterator[str]:
        """Delete the Endpoints of a deleted Service, even if you wrote them by hand."""
        if old is not None:
            try:
                self.server.delete(
                    Endpoints,
                    old.name,
                    namespace=old.namespace,
                    uid=old.metadata.uid,
                    now_ms=now_ms,
                )
            except NotFoundError:
                return
            yield f"delete endpoints {old.key}"

    def _write_endpoints(
        self,
        service: Service,
        old: Endpoints | None,
        subsets: list[Document],
        annotations: Mapping[str, str],
        now_ms: int,
    ) -> Iterator[str]:
        labels = _build_labels(service)
        ready_count = _count_addresses(subsets, "addresses")
        unready_count = _count_addresses(subsets, "notReadyAddresses")
        counts = f"({ready_count} ready, {unready_count} not)"
        if old is None:
            meta = {
                "name": service.name,
                "namespace": service.namespace,
                "labels": labels,
                "annotations": dict(annotations),
            }
            self.server.create(
                {"apiVersion": "v1", "kind": "Endpoints", "metadata": meta, "subsets": subsets},
                now_ms=now_ms,
            )
            yield f"create endpoints {service.key} {counts}"
            return
        other_annotations = {
            name: value
            for name, value in old.metadata.annotations.items()
            if name not in {OVER_CAPACITY, TRIGGER_TIME}
        }
        merged = {**other_annotations, **annotations}
        new = old.evolve(
            metadata=old.metadata.evolve(labels=labels, annotations=merged), subsets=tuple(subsets)
        )
        # A new timestamp alone does not count as a change.
        old_without_time = set_trigger_time(old.metadata.annotations, "")
        has_same_annotations = old_without_time == set_trigger_time(merged, "")
        if (
            plain(new.subsets) != plain(old.subsets)
            or dict(old.labels) != labels
            or not has_same_annotations
        ):
            self.server.update(new)
            yield f"update endpoints {service.key} {counts}"


def _list_addresses(pod: Pod, service: Service) -> Iterator[AddressWithPorts]:
    """Yield the address of a Pod, once for each port of the Service that the Pod has."""
    spec = service.spec
    if not should_be_endpoint(pod, with_terminating=spec.publish_not_ready_addresses):
        return
    primary_family = families_of(service)[0]
    ip = next(iter(ips_of(pod, primary_family)), "")
    if not ip:
        return
    address: Document = {"ip": ip, "targetRef": reference(pod).document()}
    if pod.spec.node_name:
        address["nodeName"] = pod.spec.node_name
    if has_hostname(pod, service):
        address["hostname"] = pod.spec.hostname
    ready = spec.publish_not_ready_addresses or is_ready(pod)
    if not spec.ports and spec.cluster_ip == "None":
        # A headless Service needs no ports, but DNS still needs its addresses.
        yield AddressWithPorts(address, (), ready)
    for port in spec.ports:
        number = find_port(pod, port)
        if number is not None:
            yield AddressWithPorts(
                address,
                ((port.name, port.protocol, number, port.app_protocol or ""),),
                ready,
            )


def repack_subsets(entries: Iterable[AddressWithPorts]) -> list[Document]:
    """Group addresses with the same ports into the subsets of an Endpoints object."""
    # First collect all ports of each Pod. Pods in the host network can share an IP, hence the UID.
    by_address: dict[tuple[str, str], tuple[AddressWithPorts, set[Port]]] = {}
    for entry in entries:
        key = (entry.address["ip"], entry.address.get("targetRef", {}).get("uid", ""))
        _, address_ports = by_address.setdefault(key, (entry, set()))
        address_ports.update(entry.ports)
    # Then list the ready and the unready addresses for each set of ports.
    groups: dict[tuple[Port, ...], tuple[list[Document], list[Document]]] = {}
    for entry, address_ports in by_address.values():
        ready, unready = groups.setdefault(tuple(sorted(address_ports)), ([], []))
        if entry.is_ready:
            ready.append(entry.address)
        else:
            unready.append(entry.address)
    subsets = [_build_subset(ports, ready, unready) for ports, (ready, unready) in groups.items()]
    return sorted(subsets, key=_subset_order)


def _subset_order(subset: Document) -> tuple[int, int, str]:
    addresses = subset.get("addresses") or subset["notReadyAddresses"]
    return _address_order(addresses[0])


def _build_subset(
    ports: Iterable[Port], ready: list[Document], unready: list[Document]
) -> Document:
    subset: Document = {}
    for name, addresses in (("addresses", ready), ("notReadyAddresses", unready)):
        if addresses:
            subset[name] = sorted(addresses, key=_address_order)
    subset["ports"] = [_build_port(*port) for port in ports]
    return subset


def _build_port(name: str, protocol: str, number: int, app_protocol: str) -> Document:
    port: Document = {"name": name} if name else {}
    port |= {"port": number, "protocol": protocol}
    if app_protocol:
        port["appProtocol"] = app_protocol
    return port


def _address_order(address: Document) -> tuple[int, int, str]:
    ip = ip_address(address["ip"])
    return ip.version, int(ip), address.get("targetRef", {}).get("uid", "")


def truncate_subsets(
    subsets: list[Document], *, max_addresses: int = MAX_ENDPOINT_ADDRESSES
) -> tuple[list[Document], bool]:
    """Truncate the subsets to a maximum number of addresses. Ready addresses are kept first, in
    proportion from every subset. Also return whether any address was left out.

    >>> pods = [
    ...     {
    ...         "addresses": [{"ip": f"10.0.0.{place}"} for place in range(6)],
    ...         "notReadyAddresses": [{"ip": "10.0.1.1"}],
    ...     }
    ... ]
    >>> kept, is_over = truncate_subsets(pods, max_addresses=4)
    >>> len(kept[0]["addresses"]), "notReadyAddresses" in kept[0], is_over
    (4, False, True)
    """
    ready = _count_addresses(subsets, "addresses")
    unready = _count_addresses(subsets, "notReadyAddresses")
    if ready + unready <= max_addresses:
        return subsets, False
    limited = (
        _limit_addresses(subsets, "addresses", max_addresses) if ready > max_addresses else subsets
    )
    limited = _limit_addresses(limited, "notReadyAddresses", max(max_addresses - ready, 0))
    nonempty = [
        subset for subset in limited if subset.get("addresses") or subset.get("notReadyAddresses")
    ]
    return nonempty, True


def _limit_addresses(subsets: list[Document], field: str, limit: int) -> list[Document]:
    """Return the subsets with a limited total of ready or unready addresses, which they share in
    proportion to their sizes.
    """
    total = _count_addresses(subsets, field)
    remaining = limit
    limited = []
    for subset in subsets:
        addresses = subset.get(field, [])
        share = min(remaining, ceil(len(addresses) * limit / total)) if total else 0
        remaining -= min(share, len(addresses))
        other_fields = {key: value for key, value in subset.items() if key != field}
        if share and addresses:
            limited.append({field: addresses[:share], **other_fields})
        else:
            limited.append(other_fields)
    return limited


def _count_addresses(subsets: Iterable[Document], field: str) -> int:
    return sum(len(subset.get(field, ())) for subset in subsets)


def _build_labels(service: Service) -> dict[str, str]:
    headless = {HEADLESS: ""} if service.spec.cluster_ip in {"", "None"} else {}
    return (
        {name: value for name, value in service.labels.items() if name != HEADLESS}
        | headless
        | {MANAGED_BY: MANAGER}
    )

"""The EndpointSlice controller: it writes the addresses behind a Service into slices that are small
enough to send to every node.

It ignores Services without a selector, whose slices you write yourself, and Services of type
ExternalName. For all other Services it writes separate slices for each address family and each set
of ports, since a named port may have different numbers on different Pods.

Source: kubernetes 1.30, pkg/controller/endpointslice/endpointslice_controller.go;
staging/src/k8s.io/endpointslice/reconciler.go.
Left out: keeping hints between syncs. Here they are recomputed each time, while Kubernetes keeps
them as long as they are good enough.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import islice
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject, ObjectMeta, OwnerReference
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Endpoint, EndpointPort, EndpointSlice, Service
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.workqueue import WorkQueue
from k8sedu.kube.controllers.services.change_times import TriggerTimeTracker, set_trigger_time
from k8sedu.kube.controllers.services.pod_endpoints import (
    endpoint_of,
    families_of,
    ips_of,
    ports_of,
    should_be_endpoint,
)
from k8sedu.kube.controllers.services.selected_pods import SelectedPods, makes_endpoints
from k8sedu.kube.controllers.services.slice_packing import (
    MAX_ENDPOINTS_PER_SLICE,
    PortsKey,
    pack,
    ports_key,
)
from k8sedu.kube.controllers.services.topology_hints import add_hints

SERVICE_NAME = "kubernetes.io/service-name"
MANAGED_BY = "endpointslice.kubernetes.io/managed-by"
CONTROLLER = "endpointslice-controller.k8s.io"
HEADLESS = "service.kubernetes.io/headless"


class Draft(NamedTuple):
    """The planned content of a slice."""

    family: str
    ports: tuple[EndpointPort, ...]
    endpoints: tuple[Endpoint, ...]


class Writes(NamedTuple):
    """The slices to create, update and delete for one Service."""

    create: list[Draft]
    update: list[EndpointSlice]
    delete: list[EndpointSlice]


class EndpointSliceController:
    """Maintains the slices of every Service with a selector.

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
    >>> EndpointSliceController(server).run(now_ms=0)
    ['create endpointslices default/web-l68kx (0 endpoints)']

    A changed Pod costs O(Services of its namespace), then O(endpoints) for each affected Service.
    """

    def __init__(self, server: ApiServer, *, most: int = MAX_ENDPOINTS_PER_SLICE) -> None:
        self.server = server
        self.most = most
        self.selected = SelectedPods(server)
        self.times = TriggerTimeTracker()
        self.nodes = Informer(server, Node)
        self.slices = slices_kept_by(CONTROLLER, server)
        self.loop = Loop(
            self.sync, self.selected.services, self.nodes, self.selected.pods, self.slices
        )
        self.selected.call_on_change(self.loop.queue.add)
        add_services(self.slices, self.loop.queue)
        self._unseen: dict[str, tuple[str, int]] = {}
        """UID of a new slice that is not in the cache yet → its Service, and how often the informer
        had listed by then. A later list has the slice, unless it is already gone.
        """
        self.slices.handlers.append(self._on_slice)

    def _on_slice(self, change: Change[EndpointSlice]) -> None:
        self._unseen.pop(change.object.metadata.uid, None)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Write the current endpoints of one Service into its slices.

        Raises:
            ApiError: the cache lacks a slice that the controller has created, so it would create a
                second one.
        """
        if (key, self.slices.lists) in self._unseen.values():
            raise ApiError("EndpointSlice informer cache is out of date")
        service = self.selected.services.cache.get(key)
        if service is None:
            self.times.forget(key)
        if service is None or not makes_endpoints(service):
            return
        pods = self.selected.pods_of(service)
        changed_at = self.times.compute_trigger_time(service, pods)
        existing = [
            endpoint_slice
            for endpoint_slice in self.slices.cache.by("service", key)
            if not endpoint_slice.metadata.deletion_timestamp
        ]
        writes = Writes([], [], [])
        for family in ("IPv4", "IPv6"):
            family_slices = [
                endpoint_slice
                for endpoint_slice in existing
                if endpoint_slice.address_type == family
            ]
            if family in families_of(service):
                self._plan_family(service, pods, family_slices, family, writes)
            else:
                writes.delete.extend(family_slices)
        if service.metadata.deletion_timestamp:
            writes.create.clear()
        yield from write_slices(
            self.server,
            service,
            recycle_slices(writes, service),
            labels_of(service),
            now_ms,
            changed_at=changed_at,
            created=lambda uid: self._unseen.update({uid: (key, self.slices.lists)}),
        )

    def _plan_family(
        self,
        service: Service,
        pods: list[Pod],
        existing: list[EndpointSlice],
        family: str,
        writes: Writes,
    ) -> None:
        """Plan the writes for one address family."""
        owned = [endpoint_slice for endpoint_slice in existing if is_owned(endpoint_slice, service)]
        creations_before = len(writes.create)
        deletions_before = len(writes.delete)
        writes.delete.extend(
            endpoint_slice for endpoint_slice in existing if endpoint_slice not in owned
        )
        nodes = {node.name: node for node in self.nodes.cache}
        drafts = draft_slices(service, pods, family, nodes)
        by_ports: dict[PortsKey, list[EndpointSlice]] = {}
        for endpoint_slice in owned:
            by_ports.setdefault(ports_key(endpoint_slice.ports), []).append(endpoint_slice)
        for key, draft in drafts.items():
            self._plan_ports(service, by_ports.pop(key, []), draft, writes)
        writes.delete.extend(
            endpoint_slice for group in by_ports.values() for endpoint_slice in group
        )
        deletes_all = len(writes.delete) - deletions_before == len(existing)
        if deletes_all and len(writes.create) == creations_before:
            _keep_one_empty(Draft(family, (), ()), writes, deletions_before)

    def _plan_ports(
        self, service: Service, slices: list[EndpointSlice], draft: Draft, writes: Writes
    ) -> None:
        labels = labels_of(service)
        packing = pack(
            slices,
            draft.endpoints,
            most=self.most,
            is_relabelled=lambda existing: dict(existing.labels) != labels,
        )
        by_name = {endpoint_slice.name: endpoint_slice for endpoint_slice in slices}
        writes.create.extend(draft._replace(endpoints=endpoints) for endpoints in packing.create)
        writes.update.extend(
            by_name[name].evolve(endpoints=endpoints) for name, endpoints in packing.update.items()
        )
        writes.delete.extend(by_name[name] for name in packing.delete)


def draft_slices(
    service: Service,
    pods: Iterable[Pod],
    family: str,
    nodes: Mapping[str, Node],
) -> dict[PortsKey, Draft]:
    """Return the desired endpoints of a Service in one address family, grouped by ports. `pods` are
    those that the Service selects.
    """
    groups: dict[PortsKey, tuple[tuple[EndpointPort, ...], list[Endpoint]]] = {}
    for pod in pods:
        if should_be_endpoint(pod, with_terminating=True) and ips_of(pod, family):
            ports = ports_of(pod, service)
            endpoint = endpoint_of(pod, service, family, nodes.get(pod.spec.node_name))
            _, group = groups.setdefault(ports_key(ports), (ports, []))
            group.append(endpoint)
    # The zones share all endpoints of the Service, whatever their ports.
    endpoints = [endpoint for _, group in groups.values() for endpoint in group]
    hinted = iter(add_hints(service, endpoints, nodes.values()))
    return {
        key: Draft(family, ports, tuple(islice(hinted, len(group))))
        for key, (ports, group) in groups.items()
    }


def recycle_slices(writes: Writes, slice_owner: ApiObject) -> Writes:
    """Combine a deletion and a creation into one update if the deleted slice belonged to the same
    object.
    """
    create = list(writes.create)
    delete = []
    update = list(writes.update)
    for old in writes.delete:
        if create and create[-1].family == old.address_type and is_owned(old, slice_owner):
            draft = create.pop()
            update.append(old.evolve(endpoints=draft.endpoints, ports=draft.ports))
        else:
            delete.append(old)
    return Writes(create, update, delete)


def _keep_one_empty(draft: Draft, writes: Writes, first_deletion: int) -> None:
    """Keep one empty slice for a Service without endpoints, so that clients can see that there are
    none.
    """
    deleted = writes.delete[first_deletion:]
    if len(deleted) == 1 and not deleted[0].endpoints and not deleted[0].ports:
        del writes.delete[first_deletion:]
    else:
        writes.create.append(draft)


def labels_of(service: Service) -> dict[str, str]:
    """Return the labels of a Service's slices: those of the Service, the Service's name, and the
    managing controller.
    """
    labels = {
        name: value
        for name, value in service.labels.items()
        if name not in {HEADLESS, SERVICE_NAME, MANAGED_BY}
    }
    headless = {HEADLESS: ""} if service.spec.cluster_ip in {"", "None"} else {}
    return labels | headless | {SERVICE_NAME: service.name, MANAGED_BY: CONTROLLER}


def write_slices(
    server: ApiServer,
    kept_for: ApiObject,
    writes: Writes,
    labels: Mapping[str, str],
    now_ms: int,
    *,
    changed_at: str = "",
    created: Callable[[str], None] = lambda _: None,
) -> Iterator[str]:
    """Make the planned writes, and yield each action. Call `created` with the UID of each new
    slice.
    """
    for draft in writes.create:
        new = new_slice(kept_for, draft, labels)
        if changed_at:
            new = new.evolve(
                metadata=new.metadata.evolve(annotations=set_trigger_time({}, changed_at))
            )
        stored = server.create(new, now_ms=now_ms)
        created(stored.metadata.uid)
        yield f"create endpointslices {stored.key} ({len(stored.endpoints)} endpoints)"
    for endpoint_slice in writes.update:
        new_annotations = set_trigger_time(endpoint_slice.metadata.annotations, changed_at)
        server.update(
            endpoint_slice.evolve(
                metadata=endpoint_slice.metadata.evolve(labels=labels, annotations=new_annotations)
            )
        )
        yield f"update endpointslices {endpoint_slice.key} ({len(endpoint_slice.endpoints)} endpoints)"
    for endpoint_slice in writes.delete:
        server.delete(
            EndpointSlice,
            endpoint_slice.name,
            namespace=endpoint_slice.namespace,
            uid=endpoint_slice.metadata.uid,
            now_ms=now_ms,
        )
        yield f"delete endpointslices {endpoint_slice.key}"


def new_slice(kept_for: ApiObject, draft: Draft, labels: Mapping[str, str]) -> EndpointSlice:
    """Return a slice to create; the API server completes its name."""
    meta = ObjectMeta(
        generate_name=f"{kept_for.name}-",
        namespace=kept_for.namespace,
        labels=labels,
        owner_references=(slice_owner_reference(kept_for),),
    )
    return EndpointSlice(
        metadata=meta,
        address_type=draft.family,  # type: ignore[arg-type]  # one of the two families
        endpoints=draft.endpoints,
        ports=draft.ports,
    )


def slices_kept_by(controller: str, server: ApiServer) -> Informer[EndpointSlice]:
    """Return an informer for the slices of one controller, indexed by Service."""
    return Informer(
        server,
        EndpointSlice,
        label_selector=f"{MANAGED_BY}={controller}",
        indexes={"service": _index_by_service},
    )


def add_services(slices: Informer[EndpointSlice], queue: WorkQueue[str]) -> None:
    """Queue the Service of each changed slice, because the slice may no longer be correct."""

    def on_change(change: Change[EndpointSlice]) -> None:
        for key in _index_by_service(change.object):
            queue.add(key)

    slices.handlers.append(on_change)


def slice_owner_reference(api_object: ApiObject) -> OwnerReference:
    """Return an owner reference to an object, so that its EndpointSlices are deleted with that
    object.
    """
    identity = {
        "api_version": api_object.API_VERSION,
        "kind": api_object.KIND,
        "name": api_object.name,
        "uid": api_object.metadata.uid,
    }
    return OwnerReference(**identity, controller=True, block_owner_deletion=True)


def is_owned(api_object: ApiObject, by: ApiObject) -> bool:
    """Return whether the object belongs to this owner, not to an earlier one with the same name."""
    return api_object.controller is not None and api_object.controller.uid == by.metadata.uid


def _index_by_service(endpoint_slice: Any) -> list[str]:
    return (
        [f"{endpoint_slice.namespace}/{endpoint_slice.labels[SERVICE_NAME]}"]
        if SERVICE_NAME in endpoint_slice.labels
        else []
    )

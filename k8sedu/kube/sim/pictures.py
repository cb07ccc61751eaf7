"""The pictures of objects in frames. They contain only the fields that a film, a table or a test
needs, which `recording` lists.

The picture of an object is created at each write, and all frames until the next write share it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.objects import (
    DaemonSet,
    Deployment,
    EndpointSlice,
    HorizontalPodAutoscaler,
    Job,
    Node,
    Pod,
    ReplicaSet,
    Service,
    StatefulSet,
)
from k8sedu.kube.api.objects.meta import REVISION, ApiObject
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.controllers.daemonsets.pods import node_of
from k8sedu.kube.controllers.deployments.replicaset import is_active
from k8sedu.kube.controllers.deployments.rolling import bounds_for, wanted_by
from k8sedu.kube.controllers.jobs.cronjob import SCHEDULED
from k8sedu.kube.controllers.jobs.plan import COMPLETE, FAILED
from k8sedu.kube.controllers.runtime.ownership import HASH_LABEL
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.controllers.statefulsets.pods import ordinals_of, size_of
from k8sedu.kube.sim.disk_pictures import DiskPictures
from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.trace import Frozen
from k8sedu.trace.sharing import Shared

API_SERVER = "default/kubernetes"
"""The Service of the API server, which every cluster has. The simulated clients do not call it."""
HIDDEN = ("Endpoints", "Namespace", "PriorityClass", "ServiceAccount")
"""Kinds that have objects in every cluster. The list of user-created objects leaves out these
kinds.
"""
SERVICE_NAME = "kubernetes.io/service-name"
EVICTED = "Evicted"
"""The reason in the status of a Pod that the kubelet has evicted."""


def phase_of(pod: Pod) -> str:
    """Return a Pod's state as in the STATUS column of `kubectl get pods`. A deleted Pod is
    `Terminating` until it is removed. For an evicted Pod, kubectl shows the state of its
    containers, which can be `Completed`; in frames it is `Evicted`.

    >>> phase_of(
    ...     Pod.of(
    ...         {
    ...             "status": {"phase": "Succeeded"},
    ...             "metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"},
    ...         }
    ...     )
    ... )
    'Terminating'
    """
    if pod.metadata.deletion_timestamp:
        return "Terminating"
    return EVICTED if pod.status.reason == EVICTED else pod_cells(pod, 0).status


def images_of(spec: Any) -> tuple[str, ...]:
    """Return the images of a Pod's containers."""
    return tuple(container.image for container in spec.containers)


def _owner(found: ApiObject) -> str:
    owner = found.controller
    return f"{owner.kind}/{found.namespace}/{owner.name}" if owner is not None else ""


def _pod(found: Pod, now_us: int) -> Frozen:
    statuses = found.status.container_statuses
    restarts = sum(container_status.restart_count for container_status in statuses)
    is_daemon = found.controller is not None and found.controller.kind == "DaemonSet"
    daemon_fields = {"only_for": node_of(found)} if is_daemon else {}
    template_hash = found.labels.get(HASH_LABEL, "")
    mounts = tuple(_mounts(found))
    return Frozen(
        owner=_owner(found),
        node=found.spec.node_name,
        phase=phase_of(found),
        ready=is_ready(found),
        restarts=restarts,
        images=images_of(found.spec),
        hash=template_hash,
        ip=found.status.pod_ip,
        created_us=now_us,
        mounts=mounts,
        counts=is_active(found),
        **daemon_fields,
    )


def _mounts(found: Pod) -> Iterator[str]:
    """Yield the objects that a Pod mounts as volumes."""
    for volume in found.spec.volumes:
        if volume.persistent_volume_claim is not None:
            claim_name = volume.persistent_volume_claim.claim_name
            yield f"PersistentVolumeClaim/{found.namespace}/{claim_name}"
        for kind, source, name in (
            ("ConfigMap", volume.config_map, "name"),
            ("Secret", volume.secret, "secretName"),
        ):
            if source:
                yield f"{kind}/{found.namespace}/{source[name]}"


def _set(found: ReplicaSet, _: int) -> Frozen:
    status = found.status
    revision = found.metadata.annotations.get(REVISION, "")
    template_hash = found.labels.get(HASH_LABEL, "")
    is_observed = status.observed_generation == found.metadata.generation
    return Frozen(
        owner=_owner(found),
        replicas=found.spec.replicas or 0,
        there=status.replicas,
        ready=status.ready_replicas,
        available=status.available_replicas,
        revision=revision,
        hash=template_hash,
        images=images_of(found.spec.template.spec),
        is_observed=is_observed,
    )


def _deployment(found: Deployment, _: int) -> Frozen:
    wanted = wanted_by(found)
    bounds = bounds_for(found)
    status = found.status
    progress = next(
        (condition for condition in status.conditions if condition.type == "Progressing"), None
    )
    is_rolling = found.spec.strategy.type != "Recreate"
    max_pods = wanted + bounds.surge if is_rolling else wanted
    min_available = wanted - bounds.unavailable if is_rolling else 0
    revision = found.metadata.annotations.get(REVISION, "")
    images = images_of(found.spec.template.spec)
    return Frozen(
        replicas=wanted,
        updated=status.updated_replicas,
        ready=status.ready_replicas,
        available=status.available_replicas,
        most=max_pods,
        least=min_available,
        revision=revision,
        paused=found.spec.paused,
        images=images,
        condition=progress.reason if progress else "",
        generation=found.metadata.generation,
        observed=status.observed_generation,
    )


def _service(found: Service, _: int) -> Frozen:
    return Frozen(selector=Frozen(found.spec.selector), ip=found.spec.cluster_ip, endpoints=())


def _daemons(found: DaemonSet, _: int) -> Frozen:
    status = found.status
    return Frozen(
        replicas=status.desired_number_scheduled,
        ready=status.number_ready,
        updated=status.updated_number_scheduled,
        available=status.number_available,
        images=images_of(found.spec.template.spec),
    )


def _job(found: Job, _: int) -> Frozen:
    spec = found.spec
    status = found.status
    planned = found.metadata.annotations.get(SCHEDULED, "")
    end = next(
        (
            condition
            for condition in status.conditions
            if condition.type in {COMPLETE, FAILED} and condition.status == "True"
        ),
        None,
    )
    completions = 1 if spec.completions is None else spec.completions
    scheduled_us = 1_000 * to_ms(planned) if planned else None
    return Frozen(
        owner=_owner(found),
        completions=completions,
        active=status.active,
        succeeded=status.succeeded,
        failed=status.failed,
        end=end.type if end else "",
        reason=end.reason if end else "",
        planned_us=scheduled_us,
    )


def _node(found: Node, _: int) -> Frozen:
    ready = next(
        (condition.status for condition in found.status.conditions if condition.type == "Ready"),
        "Unknown",
    )
    taints = tuple(f"{taint.key}:{taint.effect}" for taint in found.spec.taints)
    pressure = tuple(
        condition.type
        for condition in found.status.conditions
        if condition.type.endswith("Pressure") and condition.status == "True"
    )
    return Frozen(
        ready=ready, unschedulable=found.spec.unschedulable, taints=taints, pressure=pressure
    )


def _stateful(found: StatefulSet, _: int) -> Frozen:
    status = found.status
    claims = tuple(template.name for template in found.spec.volume_claim_templates)
    return Frozen(
        replicas=size_of(found),
        start=ordinals_of(found).start,
        service=found.spec.service_name,
        ready=status.ready_replicas,
        updated=status.updated_replicas,
        current=status.current_revision,
        update=status.update_revision,
        images=images_of(found.spec.template.spec),
        claims=claims,
    )


def _whole_node(node: Frozen, machine: Frozen, proxy: bool, slots: tuple[str, ...]) -> Frozen:  # noqa: FBT001 (the values of `Shared.get`)
    """Return a node as the API server stores it, with the actual state of its machine."""
    return node.evolve(
        has_power=machine.has_power,
        is_reachable=machine.is_reachable,
        runs=machine.runs,
        kubelet=machine.works,
        proxy=proxy,
        slots=slots,
    )


def _whole_service(service: Frozen, ready: tuple[str, ...], requests: tuple[int, int]) -> Frozen:
    """Return a Service with its ready Pods, and the numbers of answered and lost requests."""
    answered, lost = requests
    return service.evolve(endpoints=ready, answered=answered, lost=lost)


MOST_FIELDS = 4
"""The maximum number of fields in the picture of a custom resource."""
SOON_MS = 0
LATE_MS = 10**9
"""A column that differs between these two times shows an age."""


def _service_key(endpoint_slice: EndpointSlice) -> str:
    return f"{endpoint_slice.namespace}/{endpoint_slice.labels.get(SERVICE_NAME, '')}"


def _custom(found: ApiObject) -> Frozen:
    """Return the columns of a custom resource, or its first plain fields if it has none. Ages are
    left out, because they change all the time.
    """
    fields = {}
    for column in found.COLUMNS:
        if column.title != "NAME" and column.cell(found, SOON_MS) == column.cell(found, LATE_MS):
            fields[column.title.lower()] = str(column.cell(found, SOON_MS))
    if not found.COLUMNS:
        document = found.document()
        halves = [document.get("spec"), document.get("status")]
        parts = [item for half in halves if isinstance(half, dict) for item in half.items()]
        fields = {name: str(value) for name, value in parts if not isinstance(value, dict | list)}
    shown = tuple((name, value) for name, value in fields.items() if value)[:MOST_FIELDS]
    return Frozen(fields=shown, is_leaving=bool(found.metadata.deletion_timestamp))


PICTURES: dict[type[ApiObject], Callable[[Any, int], Frozen]] = {
    Node: _node,
    Deployment: _deployment,
    ReplicaSet: _set,
    Pod: _pod,
    Service: _service,
    DaemonSet: _daemons,
    Job: _job,
    StatefulSet: _stateful,
}
"""Kind → the function that creates the picture of an object. A frame contains the picture in the
group of this kind.
"""


class Pictures:
    """The current pictures of all objects."""

    def __init__(self) -> None:
        self.groups: dict[str, dict[str, Frozen]] = {GROUPS[kind.KIND]: {} for kind in PICTURES}
        self.others: dict[tuple[str, str], None] = {}
        self.custom = Frozen()
        """Custom resource, such as `Shop/default/web` → its picture."""
        self.slots: dict[str, tuple[str, ...]] = {}
        """Node → the Pods on this node, each in a fixed slot."""
        self._endpoints: dict[str, dict[str, tuple[str, ...]]] = {}
        """Service → slice → its ready Pods."""
        self.disks = DiskPictures()
        self.scaled: dict[str, str] = {}
        """Autoscaler → the object that it scales."""
        self._frozen_groups: dict[str, Frozen] = {}
        self._nodes = Shared(_whole_node)
        self._services = Shared(_whole_service)
        self._all_nodes = Shared(self._whole_nodes)
        self._deleted: dict[str, Frozen] = {}
        """Nodes that were deleted from the API server, but whose machines keep running."""

    def put(self, found: ApiObject, now_us: int) -> None:
        """Add or update an object."""
        if isinstance(found, EndpointSlice):
            ready_pods = tuple(
                f"{endpoint.target_ref.namespace}/{endpoint.target_ref.name}"
                for endpoint in found.endpoints
                if endpoint.conditions.ready is not False and endpoint.target_ref
            )
            slices = self._endpoints.setdefault(_service_key(found), {})
            slices[found.name] = ready_pods
            self._frozen_groups.pop("services", None)
        elif isinstance(found, Service) and found.key == API_SERVER:
            return
        elif type(found) in PICTURES:
            name = GROUPS[found.KIND]
            made = PICTURES[type(found)](found, now_us)
            before = self.groups[name].get(found.key)
            if isinstance(found, Pod):
                made = made.evolve(created_us=before.created_us) if before else made
                self._seat(found)
            if made != before:  # otherwise the next frame shares the whole group
                self.groups[name][found.key] = made
                self._frozen_groups.pop(name, None)
        elif (found.KIND or found.kind) not in HIDDEN:
            self.others[found.KIND or found.kind, found.key] = None
            if found.IS_CUSTOM:
                name = f"{found.KIND}/{found.key}"
                self.custom = Frozen({**self.custom, name: _custom(found)})
            self.disks.put(found)
            if isinstance(found, HorizontalPodAutoscaler):
                target = found.spec.scale_target_ref
                self.scaled[f"{found.KIND}/{found.key}"] = (
                    f"{target.kind}/{found.namespace}/{target.name}"
                )

    def drop(self, found: ApiObject) -> None:
        """Remove an object."""
        if isinstance(found, EndpointSlice):
            key = _service_key(found)
            self._endpoints.get(key, {}).pop(found.name, None)
            if not self._endpoints.get(key):
                self._endpoints.pop(key, None)
            self._frozen_groups.pop("services", None)
        elif type(found) in PICTURES:
            name = GROUPS[found.KIND]
            last = self.groups[name].pop(found.key, None)
            if isinstance(found, Node) and last is not None:
                self._deleted[found.key] = last.evolve(is_deleted=True)
            self._frozen_groups.pop(name, None)
            if isinstance(found, Pod):
                self._leave_seat(found)
            elif isinstance(found, Service):
                self._services.forget(found.key)
        else:
            self.others.pop((found.KIND or found.kind, found.key), None)
            gone = f"{found.KIND}/{found.key}"
            if gone in self.custom:
                left = {name: item for name, item in self.custom.items() if name != gone}
                self.custom = Frozen(left)
            self.disks.drop(found)
            self.scaled.pop(f"{found.KIND}/{found.key}", None)

    def _seat(self, pod: Pod) -> None:
        """Assign a Pod permanently to the first free slot on its node."""
        if not pod.spec.node_name:
            return
        slots = self.slots.get(pod.spec.node_name, ())
        if pod.key not in slots:
            place = slots.index("") if "" in slots else len(slots)
            taken = {pod.spec.node_name: (*slots[:place], pod.key, *slots[place + 1 :])}
            self.slots = self.slots | taken

    def _leave_seat(self, pod: Pod) -> None:
        """Free the slot of a Pod."""
        self.slots = {
            node: tuple(["" if key == pod.key else key for key in slots])
            for node, slots in self.slots.items()
        }

    def group(self, name: str) -> Frozen:
        """Return the pictures of all objects in a group."""
        made = self._frozen_groups.get(name)
        if made is None:
            made = self._frozen_groups[name] = Frozen(self.groups[name])
        return made

    def frame(
        self,
        kubelets: Mapping[str, Frozen],
        proxies: Mapping[str, Frozen],
        requests: Mapping[str, tuple[int, int]],
    ) -> dict[str, Any]:
        """Return the groups of a frame."""
        services = {}
        for key, service in self.groups["services"].items():
            ready = tuple(pod for slice_ in self._endpoints.get(key, {}).values() for pod in slice_)
            services[key] = self._services.get(key, service, ready, requests.get(key, (0, 0)))
        others = {
            name: self.group(name) for name in self.groups if name not in {"nodes", "services"}
        }
        nodes = self._all_nodes.get("", self.group("nodes"), kubelets, proxies, self.slots)
        groups: dict[str, Any] = {
            "nodes": nodes,
            "services": Frozen(services),
            **others,
            "others": tuple(self.others),
            "disks": self.disks.frame(),
            "scaled": tuple(self.scaled.items()),
        }
        if self.custom:
            groups["custom"] = self.custom
        return groups

    def _whole_nodes(
        self,
        known: Mapping[str, Frozen],
        kubelets: Mapping[str, Frozen],
        proxies: Mapping[str, Frozen],
        slots: Mapping[str, tuple[str, ...]],
    ) -> Frozen:
        """Return all nodes, including deleted ones that still run Pods."""
        left = {name: node for name, node in self._deleted.items() if any(slots.get(name, ()))}
        nodes = {}
        for name, node in {**left, **known}.items():
            if name in kubelets:
                has_proxy = proxies[name].works if name in proxies else True
                pod_slots = slots.get(name, ())
                nodes[name] = self._nodes.get(name, node, kubelets[name], has_proxy, pod_slots)
        return Frozen(nodes)

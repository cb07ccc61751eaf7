"""Summaries of API objects for the frames of a run. A summary is called a *picture* here, although
nothing is drawn. It has only the fields that a film, a table or a test needs, as `recording` lists.

The picture of an object is created at each write, and all frames until the next write share it.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects import (
    CronJob,
    DaemonSet,
    Deployment,
    EndpointSlice,
    HorizontalPodAutoscaler,
    Job,
    Node,
    Pod,
    PodDisruptionBudget,
    ReplicaSet,
    ReplicationController,
    Service,
    StatefulSet,
)
from k8sedu.kube.api.objects.meta import REVISION, ApiObject
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.controllers.daemonsets.pods import format_node_rule, list_tested_labels, node_of
from k8sedu.kube.controllers.deployments.replicaset import is_active, selector_of
from k8sedu.kube.controllers.deployments.rolling import bounds_for, desired_replicas_of
from k8sedu.kube.controllers.jobs.cronjob import SCHEDULED
from k8sedu.kube.controllers.jobs.plan import COMPLETE, FAILED, TRACKING
from k8sedu.kube.controllers.runtime.ownership import HASH_LABEL
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.controllers.statefulsets.pods import ordinals_of, size_of
from k8sedu.kube.sim.accounts import identify_own_account
from k8sedu.kube.sim.budget_pictures import summarize_budget
from k8sedu.kube.sim.decision_record import read_generation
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


def _owner_key(api_object: ApiObject) -> str:
    owner = api_object.controller
    return f"{owner.kind}/{api_object.namespace}/{owner.name}" if owner is not None else ""


def _summarize_pod(pod: Pod, now_us: int) -> Frozen:
    statuses = pod.status.container_statuses
    restarts = sum(container_status.restart_count for container_status in statuses)
    is_daemon = pod.controller is not None and pod.controller.kind == "DaemonSet"
    daemon_fields = {"only_for": node_of(pod)} if is_daemon else {}
    account = identify_own_account(pod)
    account_fields = {"account": account} if account else {}
    template_hash = pod.labels.get(HASH_LABEL, "")
    mounts = tuple(_list_mounts(pod))
    return Frozen(
        owner=_owner_key(pod),
        owner_uid=pod.controller.uid if pod.controller else "",
        node=pod.spec.node_name,
        phase=phase_of(pod),
        ready=is_ready(pod),
        restarts=restarts,
        images=images_of(pod.spec),
        hash=template_hash,
        ip=pod.status.pod_ip,
        created_us=now_us,
        mounts=mounts,
        counts=is_active(pod),
        labels=Frozen(pod.labels),
        obstacle=_find_obstacle(pod),
        **daemon_fields,
        **account_fields,
        **_find_holding_finalizer(pod),
    )


def _find_holding_finalizer(pod: Pod) -> dict[str, str]:
    """Return the field `held_by` for a deleted Pod that a finalizer keeps in the API server."""
    # The Job controller removes its own finalizer as soon as it has counted the Pod.
    finalizers = [name for name in pod.metadata.finalizers if name != TRACKING]
    return {"held_by": finalizers[0]} if finalizers and pod.metadata.deletion_timestamp else {}


def _find_obstacle(pod: Pod) -> str:
    """Return the message in a Pod's status that says why it does not run, if there is one."""
    status = pod.status
    if not pod.spec.node_name:
        scheduled = condition_of(status.conditions, "PodScheduled")
        return scheduled.message if scheduled is not None else ""
    for container in (*status.init_container_statuses, *status.container_statuses):
        waiting = container.state.waiting
        if waiting is not None and waiting.message and waiting.reason != "CrashLoopBackOff":
            return waiting.message
    return status.message


def _describe_selector(selector: selectors.Selector) -> tuple[tuple[str, str, Any], ...]:
    """Return the key, operator and values of each requirement, without the template's hash."""
    return tuple(
        (key, operator, values)
        for key, operator, values in selector.requirements
        if key != HASH_LABEL
    )


def _list_mounts(pod: Pod) -> Iterator[str]:
    """Yield the objects that a Pod mounts as volumes."""
    for volume in pod.spec.volumes:
        if volume.persistent_volume_claim is not None:
            claim_name = volume.persistent_volume_claim.claim_name
            yield f"PersistentVolumeClaim/{pod.namespace}/{claim_name}"
        for kind, source, name_field in (
            ("ConfigMap", volume.config_map, "name"),
            ("Secret", volume.secret, "secretName"),
        ):
            if source:
                yield f"{kind}/{pod.namespace}/{source[name_field]}"


def _summarize_replica_set(replica_set: ReplicaSet, _: int) -> Frozen:
    status = replica_set.status
    revision = replica_set.metadata.annotations.get(REVISION, "")
    template_hash = replica_set.labels.get(HASH_LABEL, "")
    is_observed = status.observed_generation == replica_set.metadata.generation
    return Frozen(
        owner=_owner_key(replica_set),
        replicas=replica_set.spec.replicas or 0,
        there=status.replicas,
        ready=status.ready_replicas,
        available=status.available_replicas,
        revision=revision,
        hash=template_hash,
        images=images_of(replica_set.spec.template.spec),
        is_observed=is_observed,
        uid=replica_set.metadata.uid,
        selector=_describe_selector(selector_of(replica_set)),
    )


def _summarize_replication_controller(controller: ReplicationController) -> Frozen:
    template = controller.spec.template
    return Frozen(
        replicas=controller.spec.replicas or 0,
        images=images_of(template.spec) if template else (),
        selector=_describe_selector(selector_of(controller)),
    )


def _summarize_autoscaler(autoscaler: HorizontalPodAutoscaler) -> Frozen:
    spec = autoscaler.spec
    return Frozen(min_replicas=spec.min_replicas, max_replicas=spec.max_replicas)


def _summarize_cron_job(cron_job: CronJob) -> Frozen:
    spec = cron_job.spec
    return Frozen(
        schedule=spec.schedule, is_suspended=bool(spec.suspend), policy=spec.concurrency_policy
    )


def _summarize_deployment(deployment: Deployment, _: int) -> Frozen:
    replicas = desired_replicas_of(deployment)
    bounds = bounds_for(deployment)
    status = deployment.status
    progress = next(
        (condition for condition in status.conditions if condition.type == "Progressing"), None
    )
    is_rolling = deployment.spec.strategy.type != "Recreate"
    max_pods = replicas + bounds.surge if is_rolling else replicas
    min_available = replicas - bounds.unavailable if is_rolling else 0
    revision = deployment.metadata.annotations.get(REVISION, "")
    images = images_of(deployment.spec.template.spec)
    return Frozen(
        replicas=replicas,
        updated=status.updated_replicas,
        ready=status.ready_replicas,
        available=status.available_replicas,
        most=max_pods,
        least=min_available,
        revision=revision,
        paused=deployment.spec.paused,
        images=images,
        condition=progress.reason if progress else "",
        observed=status.observed_generation,
    )


def _summarize_service(service: Service, _: int) -> Frozen:
    return Frozen(selector=Frozen(service.spec.selector), ip=service.spec.cluster_ip, endpoints=())


def _summarize_daemon_set(daemon_set: DaemonSet, _: int) -> Frozen:
    status = daemon_set.status
    return Frozen(
        replicas=status.desired_number_scheduled,
        ready=status.number_ready,
        updated=status.updated_number_scheduled,
        available=status.number_available,
        images=images_of(daemon_set.spec.template.spec),
        selector=_describe_selector(selectors.of(daemon_set.spec.selector)),
        node_rule=format_node_rule(daemon_set.spec.template.spec),
        node_labels=list_tested_labels(daemon_set.spec.template.spec),
    )


def _summarize_job(job: Job, _: int) -> Frozen:
    spec = job.spec
    status = job.status
    scheduled_time = job.metadata.annotations.get(SCHEDULED, "")
    outcome = next(
        (
            condition
            for condition in status.conditions
            if condition.type in {COMPLETE, FAILED} and condition.status == "True"
        ),
        None,
    )
    completions = 1 if spec.completions is None else spec.completions
    scheduled_us = 1_000 * to_ms(scheduled_time) if scheduled_time else None
    return Frozen(
        owner=_owner_key(job),
        completions=completions,
        active=status.active,
        succeeded=status.succeeded,
        failed=status.failed,
        end=outcome.type if outcome else "",
        reason=outcome.reason if outcome else "",
        planned_us=scheduled_us,
        is_suspended=bool(spec.suspend),
    )


def _summarize_node(node: Node, _: int) -> Frozen:
    ready = next(
        (condition.status for condition in node.status.conditions if condition.type == "Ready"),
        "Unknown",
    )
    taints = tuple(f"{taint.key}:{taint.effect}" for taint in node.spec.taints)
    pressure = tuple(
        condition.type
        for condition in node.status.conditions
        if condition.type.endswith("Pressure") and condition.status == "True"
    )
    return Frozen(
        ready=ready,
        unschedulable=node.spec.unschedulable,
        taints=taints,
        full_taints=tuple(taint.format_as_argument() for taint in node.spec.taints),
        pressure=pressure,
        labels=Frozen(node.labels),
    )


def _summarize_stateful_set(stateful_set: StatefulSet, _: int) -> Frozen:
    status = stateful_set.status
    claims = tuple(template.name for template in stateful_set.spec.volume_claim_templates)
    return Frozen(
        replicas=size_of(stateful_set),
        start=ordinals_of(stateful_set).start,
        service=stateful_set.spec.service_name,
        ready=status.ready_replicas,
        updated=status.updated_replicas,
        current=status.current_revision,
        update=status.update_revision,
        images=images_of(stateful_set.spec.template.spec),
        claims=claims,
        selector=_describe_selector(selectors.of(stateful_set.spec.selector)),
    )


def _add_machine_state(
    node: Frozen,
    machine: Frozen,
    proxy: bool,  # noqa: FBT001 (the values of `Shared.get`)
    slots: tuple[str, ...],
) -> Frozen:
    """Return a node as the API server stores it, with the actual state of its machine."""
    return node.evolve(
        has_power=machine.has_power,
        is_reachable=machine.is_reachable,
        runs=machine.runs,
        findings=machine.get("findings", Frozen()),
        kubelet=machine.works,
        proxy=proxy,
        slots=slots,
    )


def _add_traffic(service: Frozen, ready: tuple[str, ...], requests: tuple[int, int]) -> Frozen:
    """Return a Service with its ready Pods, and the numbers of answered and lost requests."""
    answered, lost = requests
    return service.evolve(endpoints=ready, answered=answered, lost=lost)


MAX_CUSTOM_FIELDS = 4
"""The maximum number of fields in the picture of a custom resource."""
SOON_MS = 0
LATE_MS = 10**9
"""A column that differs between these two times shows an age."""


def _service_key(endpoint_slice: EndpointSlice) -> str:
    return f"{endpoint_slice.namespace}/{endpoint_slice.labels.get(SERVICE_NAME, '')}"


def _summarize_custom_resource(resource: ApiObject) -> Frozen:
    """Return the columns of a custom resource, or its first plain fields if it has none. Ages are
    left out, because they change all the time.
    """
    fields = {}
    for column in resource.COLUMNS:
        if column.title != "NAME" and column.cell(resource, SOON_MS) == column.cell(
            resource, LATE_MS
        ):
            fields[column.title.lower()] = str(column.cell(resource, SOON_MS))
    if not resource.COLUMNS:
        document = resource.document()
        sections = [document.get("spec"), document.get("status")]
        items = [
            item for section in sections if isinstance(section, dict) for item in section.items()
        ]
        fields = {name: str(value) for name, value in items if not isinstance(value, dict | list)}
    first_fields = tuple((name, value) for name, value in fields.items() if value)[
        :MAX_CUSTOM_FIELDS
    ]
    return Frozen(fields=first_fields, is_leaving=bool(resource.metadata.deletion_timestamp))


def _add_generation(picture: Frozen, owner: ApiObject) -> Frozen:
    """Add what shows whether a controller's decision about an object is still up to date."""
    picture = picture.evolve(generation=read_generation(owner))
    return picture.evolve(is_leaving=True) if owner.metadata.deletion_timestamp else picture


PICTURES: dict[type[ApiObject], Callable[[Any, int], Frozen]] = {
    Node: _summarize_node,
    Deployment: _summarize_deployment,
    ReplicaSet: _summarize_replica_set,
    Pod: _summarize_pod,
    Service: _summarize_service,
    DaemonSet: _summarize_daemon_set,
    Job: _summarize_job,
    StatefulSet: _summarize_stateful_set,
}
"""Kind → the function that creates the picture of an object. A frame contains the picture in the
group of this kind.
"""
MORE_OWNERS: dict[type[ApiObject], Callable[[Any], Frozen]] = {
    ReplicationController: _summarize_replication_controller,
    HorizontalPodAutoscaler: _summarize_autoscaler,
    CronJob: _summarize_cron_job,
}
"""The same for the kinds that share the group `more_owners`."""


class Pictures:
    """The current pictures of all objects."""

    def __init__(self) -> None:
        self.groups: dict[str, dict[str, Frozen]] = {GROUPS[kind.KIND]: {} for kind in PICTURES}
        """Group, such as "pods" → the key of an object → its picture."""
        self.others: dict[tuple[str, str], None] = {}
        """An ordered set of the kinds and keys of the objects that belong to no group."""
        self.custom = Frozen()
        """Custom resource, such as `Shop/default/web` → its picture."""
        self.more_owners = Frozen()
        self.budgets = Frozen()
        self.slots: dict[str, tuple[str, ...]] = {}
        """Node → the Pods on this node, each in a fixed slot. A free slot is an empty string."""
        self._endpoints: dict[str, dict[str, tuple[str, ...]]] = {}
        """Service → slice → its ready Pods."""
        self.disks = DiskPictures()
        self.scaled: dict[str, str] = {}
        """Autoscaler → the object that it scales."""
        self._frozen_groups: dict[str, Frozen] = {}
        """Immutable copies of `groups`, which frames share. A change drops its group's copy."""
        # `Shared` reuses the previous result of its function while the arguments are unchanged.
        self._nodes = Shared(_add_machine_state)
        self._services = Shared(_add_traffic)
        self._all_nodes = Shared(self._build_nodes)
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
            picture = PICTURES[type(found)](found, now_us)
            previous = self.groups[name].get(found.key)
            if isinstance(found, Pod):
                picture = picture.evolve(created_us=previous.created_us) if previous else picture
                self._assign_slot(found)
            elif not isinstance(found, Node | Service):
                picture = _add_generation(picture, found)
            if picture != previous:  # otherwise the next frame shares the whole group
                self.groups[name][found.key] = picture
                self._frozen_groups.pop(name, None)
        elif (found.KIND or found.kind) not in HIDDEN:
            self._put_other(found)

    def _put_other(self, api_object: ApiObject) -> None:
        """Add or update an object whose kind has no group."""
        self.others[api_object.KIND or api_object.kind, api_object.key] = None
        if api_object.IS_CUSTOM:
            name = f"{api_object.KIND}/{api_object.key}"
            self.custom = Frozen({**self.custom, name: _summarize_custom_resource(api_object)})
        if type(api_object) in MORE_OWNERS:
            picture = _add_generation(MORE_OWNERS[type(api_object)](api_object), api_object)
            self._put_owner(f"{api_object.KIND}/{api_object.key}", picture)
        if isinstance(api_object, PodDisruptionBudget):
            self.budgets = Frozen({**self.budgets, api_object.key: summarize_budget(api_object)})
        self.disks.put(api_object)
        if isinstance(api_object, HorizontalPodAutoscaler):
            target = api_object.spec.scale_target_ref
            self.scaled[f"{api_object.KIND}/{api_object.key}"] = (
                f"{target.kind}/{api_object.namespace}/{target.name}"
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
            picture = self.groups[name].pop(found.key, None)
            if isinstance(found, Node) and picture is not None:
                self._deleted[found.key] = picture.evolve(is_deleted=True)
            self._frozen_groups.pop(name, None)
            if isinstance(found, Pod):
                self._free_slot(found)
            elif isinstance(found, Service):
                self._services.forget(found.key)
        else:
            self.others.pop((found.KIND or found.kind, found.key), None)
            removed_name = f"{found.KIND}/{found.key}"
            if removed_name in self.custom:
                remaining = {
                    name: item for name, item in self.custom.items() if name != removed_name
                }
                self.custom = Frozen(remaining)
            if removed_name in self.more_owners:
                self.more_owners = self.more_owners.without(removed_name)
            if isinstance(found, PodDisruptionBudget):
                self.budgets = self.budgets.without(found.key)
            self.disks.drop(found)
            self.scaled.pop(f"{found.KIND}/{found.key}", None)

    def _put_owner(self, name: str, picture: Frozen) -> None:
        if self.more_owners.get(name) != picture:
            self.more_owners = Frozen({**self.more_owners, name: picture})

    def _assign_slot(self, pod: Pod) -> None:
        """Assign a Pod permanently to the first free slot on its node."""
        if not pod.spec.node_name:
            return
        slots = self.slots.get(pod.spec.node_name, ())
        if pod.key not in slots:
            index = slots.index("") if "" in slots else len(slots)
            new_slots = {pod.spec.node_name: (*slots[:index], pod.key, *slots[index + 1 :])}
            self.slots = self.slots | new_slots

    def _free_slot(self, pod: Pod) -> None:
        """Free the slot of a Pod."""
        self.slots = {
            node: tuple(["" if key == pod.key else key for key in slots])
            for node, slots in self.slots.items()
        }

    def group(self, name: str) -> Frozen:
        """Return the pictures of all objects in a group."""
        group = self._frozen_groups.get(name)
        if group is None:
            group = self._frozen_groups[name] = Frozen(self.groups[name])
        return group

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
        other_groups = {
            name: self.group(name) for name in self.groups if name not in {"nodes", "services"}
        }
        nodes = self._all_nodes.get("", self.group("nodes"), kubelets, proxies, self.slots)
        groups: dict[str, Any] = {
            "nodes": nodes,
            "services": Frozen(services),
            **other_groups,
            "others": tuple(self.others),
            "disks": self.disks.frame(),
            "more_owners": self.more_owners,
            "scaled": tuple(self.scaled.items()),
        }
        if self.custom:
            groups["custom"] = self.custom
        if self.budgets:
            groups["budgets"] = self.budgets
        return groups

    def _build_nodes(
        self,
        api_nodes: Mapping[str, Frozen],
        kubelets: Mapping[str, Frozen],
        proxies: Mapping[str, Frozen],
        slots: Mapping[str, tuple[str, ...]],
    ) -> Frozen:
        """Return all nodes, including deleted ones that still run Pods."""
        deleted_nodes = {
            name: node for name, node in self._deleted.items() if any(slots.get(name, ()))
        }
        nodes = {}
        for name, node in {**deleted_nodes, **api_nodes}.items():
            if name in kubelets:
                has_proxy = proxies[name].works if name in proxies else True
                pod_slots = slots.get(name, ())
                nodes[name] = self._nodes.get(name, node, kubelets[name], has_proxy, pod_slots)
        return Frozen(nodes)

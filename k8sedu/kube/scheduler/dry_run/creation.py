"""The steps before scheduling: the API server admits objects, and controllers create Pods and
claims for them.

`kubectl apply` sends the objects one by one, and the API server stores or rejects each one. Objects
created by a controller go through the same admission. If one is rejected, the controller only
records an event. So a Deployment that exceeds its quota is created without an error, and some of
its Pods are missing.

Objects in the output of `kubectl get` already exist (they are *stored*), and are not created again.

Source: kubernetes, pkg/controller/controller_utils.go (FailedCreate),
pkg/controller/statefulset/stateful_pod_control.go (its events),
pkg/controller/podgc/gc_controller.go (gcOrphaned).
Left out: time. A quota or limit range applies to all objects in the files, whatever their order.
"""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.kube.api.errors import ApiError, InvalidError, Problem
from k8sedu.kube.api.objects import (
    ApiObject,
    CSINode,
    LimitRange,
    Namespace,
    Node,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PriorityClass,
    ReplicaSet,
    ResourceQuota,
    RuntimeClass,
    ServiceAccount,
    StatefulSet,
    StorageClass,
)
from k8sedu.kube.api.replicas import check_replicas
from k8sedu.kube.apiserver import admission
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.controllers.resourcequota import recount_quota
from k8sedu.kube.controllers.runtime.ownership import Dependents
from k8sedu.kube.controllers.storage.volumes import ephemeral_claims
from k8sedu.kube.scheduler.dry_run.expansion import (
    SYSTEM_CLASSES,
    create_dependents,
    list_replaced_pods,
    ordinal_names,
)
from k8sedu.kube.scheduler.dry_run.idle import Idle, why_idle
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of, problems_of_update
from k8sedu.language import Words

type Key = tuple[type[ApiObject], str, str]
ADMISSION_KINDS = (
    Namespace,
    LimitRange,
    ResourceQuota,
    ServiceAccount,
    PriorityClass,
    RuntimeClass,
    StorageClass,
)
"""Kinds that admission reads. Objects of these kinds are created first."""
LOOKUP_KINDS = (*ADMISSION_KINDS, PersistentVolume, CSINode)
"""Kinds that admission or the volume controllers read."""
IMMUTABLE_KINDS = (Pod, PersistentVolumeClaim, PersistentVolume, StorageClass)
"""Kinds that are almost immutable. An object of such a kind that is already in the cluster stays
unchanged.
"""


class Refusal(NamedTuple):
    """An object that was rejected."""

    found: ApiObject
    """The object, or the controller whose Pod was rejected."""
    reason: str
    """Forbidden, Invalid or NotFound for an error of the API server; FailedCreate for an event of a
    controller.
    """
    message: str
    pods: int
    """The number of Pods that are missing because of the rejection."""
    missing_kind: type[ApiObject] | None = None
    """The kind of an object that the rejected one refers to, if that object does not exist."""
    remark: Words | None = None
    """A possible cause of the message."""


class Creation:
    """Creates objects in a cluster, as the API server and the controllers do.

    >>> quota = ResourceQuota.of({"metadata": {"name": "few"}, "spec": {"hard": {"pods": "1"}}})
    >>> pods = [
    ...     Pod.of(
    ...         {
    ...             "metadata": {"name": name, "namespace": "default"},
    ...             "spec": {"containers": [{"name": "c", "image": "x"}]},
    ...         }
    ...     )
    ...     for name in "ab"
    ... ]
    >>> made = Creation([quota], pods)
    >>> [pod.name for pod in made.pods], made.refused[0].message
    (['a'], 'pods "b" is forbidden: exceeded quota: few, requested: pods=1, used: pods=1, limited:
    pods=1')

    Creating one more Pod from the same template costs O(1).

    Args:
        there: the objects of the cluster.
        wanted: the objects to create, with defaults and already validated.
    """

    def __init__(self, there: Iterable[ApiObject], wanted: Iterable[ApiObject]) -> None:
        self.there = [with_defaults(item) if _is_handwritten(item) else item for item in there]
        """The objects of the cluster that the new objects do not replace."""
        self.pods: list[Pod] = []
        """The Pods in `wanted`, and those created by controllers."""
        self.others: list[ApiObject] = []
        """All created objects except Pods."""
        self.refused: list[Refusal] = []
        self.idle: list[Idle] = []
        """Workloads without Pods."""
        to_create = self._deduplicate(wanted)
        check_replicas(
            [*(item for item in self.there if isinstance(item, StatefulSet)), *to_create]
        )
        self.known = Objects(
            with_defaults(item) for item in self.there if isinstance(item, LOOKUP_KINDS)
        )
        """The objects that admission and the volume controllers look up."""
        self._nodes = tuple(item for item in (*self.there, *to_create) if isinstance(item, Node))
        self._dependents = Dependents([*self.there, *to_create])
        if remaining := self._drop_orphaned_pods(to_create):
            to_create = remaining
            self._dependents = Dependents([*self.there, *to_create])
        self._stored_objects = [*self.there, *filter(is_stored, to_create)]
        self._existing_immutable = {
            _object_key(item): item for item in self.there if isinstance(item, IMMUTABLE_KINDS)
        }
        self._lists_namespaces = self.known.get(Namespace, "", "default") is not None
        """Whether the dump includes the Namespaces; every cluster has one called `default`."""
        self._reapplied_pods: set[Key] = set()
        """Pods that exist in the cluster and are also in `wanted`."""
        self._replaced_pods: set[Key] = set()
        """Old Pods that a rolling update deletes."""
        self._last_admission: tuple[Pod, Pod] | None = None
        """The last admitted Pod: as sent, and as stored."""
        self._bootstrap_cluster(
            item for item in (*self.there, *to_create) if isinstance(item, StatefulSet)
        )
        # The objects that admission reads come first.
        for item in sorted(to_create, key=lambda item: not isinstance(item, ADMISSION_KINDS)):
            self._create_object(item)
        self.there = [
            item
            for item in self.there
            if _object_key(item) not in self._reapplied_pods | self._replaced_pods
        ]
        self.pods = [item for item in self.pods if _object_key(item) not in self._replaced_pods]

    def _deduplicate(self, objects: Iterable[ApiObject]) -> list[ApiObject]:
        """Return the last version of each object, in the order in which the objects first appear.
        For a Pod, return the first version, since Pods are almost immutable.
        """
        by_key: dict[Key, ApiObject] = {}
        for item in objects:
            earlier = by_key.get(_object_key(item))
            if not isinstance(earlier, Pod):
                by_key[_object_key(item)] = item
            elif problems := problems_of_update(item, earlier):
                self._record_refusal(item, InvalidError.of(Pod, item.name, problems))
        return list(by_key.values())

    def _drop_orphaned_pods(self, objects: list[ApiObject]) -> list[ApiObject]:
        """Return the objects without Pods whose nodes are missing here, since such Pods come from
        another cluster; empty if there is nothing to remove.

        The Pod garbage collector deletes such Pods, and their controllers replace them.
        """
        node_names = {"", *(node.name for node in self._nodes)}
        orphans = {
            _object_key(item)
            for item in objects
            if isinstance(item, Pod)
            and item.spec.node_name not in node_names
            and is_stored(item)
            and self._dependents.is_replaced(item)
        }
        return (
            [item for item in objects if _object_key(item) not in orphans]
            if orphans and self._nodes
            else []
        )

    def _bootstrap_cluster(self, stateful_sets: Iterable[StatefulSet]) -> None:
        """Add the objects that every cluster has, and the values that its controllers compute."""
        for name, value in SYSTEM_CLASSES.items():
            if self.known.get(PriorityClass, "", name) is None:
                self.known.put(PriorityClass.of({"metadata": {"name": name}, "value": value}))
        for quota in self.known.all(ResourceQuota):
            self.known.put(self._fill_in_usage(quota))
        for stateful_set in stateful_sets:
            for name in ordinal_names(stateful_set):
                self._dependents.reserve(Pod, stateful_set.namespace, name)

    def _fill_in_usage(self, quota: ResourceQuota) -> ResourceQuota:
        if quota.status.hard:
            return quota
        namespace = quota.namespace or "default"
        return recount_quota(
            quota,
            (item for item in self._stored_objects if (item.namespace or "default") == namespace),
        )

    # -- one object --------------------------------------------------------------------------------

    def _create_object(self, api_object: ApiObject) -> None:
        """Create an object and everything that controllers create for it, unless it exists."""
        existing = self._existing_immutable.get(_object_key(api_object))
        if existing is not None:
            if isinstance(existing, Pod):
                self.pods.append(existing)
                self._reapplied_pods.add(_object_key(existing))
            return
        try:
            stored = api_object if is_stored(api_object) else self._run_admission(api_object)
        except ApiError as error:
            self._record_refusal(api_object, error)
            return
        self._store_object(stored)
        if isinstance(stored, ReplicaSet) and self._dependents.is_managed(stored):
            return  # its Pods are created when its Deployment is expanded
        old_pods = list_replaced_pods(stored, self._dependents)
        self._replaced_pods |= {_object_key(pod) for pod in old_pods}
        self._create_dependents(stored)

    def _record_refusal(self, api_object: ApiObject, error: ApiError) -> None:
        not_created = (api_object, *create_dependents(api_object, self._nodes, self._dependents))
        missing_pods = sum(isinstance(item, Pod) for item in not_created)
        self.refused.append(
            Refusal(
                api_object, error.reason, str(error), missing_pods, missing_kind=error.missing_kind
            )
        )

    def _store_object(self, api_object: ApiObject) -> None:
        if isinstance(api_object, LOOKUP_KINDS):
            self.known.put(
                self._fill_in_usage(api_object)
                if isinstance(api_object, ResourceQuota)
                else api_object
            )
        if not isinstance(api_object, Pod):
            self.others.append(api_object)
            return
        self.pods.append(api_object)
        self._dependents.reserve(Pod, api_object.namespace, api_object.name)
        for claim in ephemeral_claims(api_object):
            if not self._dependents.has(PersistentVolumeClaim, claim.namespace, claim.name):
                self._create_object(claim)

    def _create_dependents(self, owner: ApiObject) -> None:
        """Create the objects that controllers create for this one. Stop when one is rejected."""
        dependents = create_dependents(owner, self._nodes, self._dependents)
        controller = owner
        is_idle = True
        for item in dependents:
            is_idle = is_idle and not isinstance(item, Pod)
            exists = isinstance(item, ReplicaSet) and self._dependents.has(
                ReplicaSet, item.namespace, item.name
            )
            try:
                if exists:
                    self._store_object(item)
                else:
                    self._store_object(
                        self._run_admission(item, is_validated=not isinstance(owner, StatefulSet))
                    )
            except ApiError as error:
                # `dependents` is an iterator, so it yields only the objects after the rejected one.
                missing_pods = sum(isinstance(other, Pod) for other in (item, *dependents))
                event = _format_failed_create(controller, item, error)
                self.refused.append(
                    Refusal(
                        controller,
                        "FailedCreate",
                        event,
                        missing_pods,
                        missing_kind=error.missing_kind,
                    )
                )
                return
            if isinstance(item, ReplicaSet):
                # A Deployment's Pods are created by its ReplicaSet, which also gets their events.
                controller = item
        if is_idle and (why := why_idle(owner, self._dependents)):
            self.idle.append(Idle(owner, why))

    # -- admission ---------------------------------------------------------------------------------

    def _run_admission(self, api_object: ApiObject, *, is_validated: bool = True) -> ApiObject:
        """Return the object as the API server stores it. Pods from the same template are identical,
        so the later ones are only checked against quotas.

        Args:
            api_object: the object.
            is_validated: whether the object or its template is already validated. It is
                then validated again only if admission changes it.

        Raises:
            ApiError: the object is rejected.
        """
        if not api_object.KIND or isinstance(api_object, Node):  # no KIND: a kind without a model
            return api_object
        admitted: ApiObject | None = (
            self._reuse_last_admission(api_object) if isinstance(api_object, Pod) else None
        )
        if admitted is None:
            self._ensure_namespace(api_object.namespace)
            admitted = admission.run_mutating_plugins(self.known, api_object)
            problems = (
                []
                if is_validated and not _is_changed(api_object, admitted)
                else _find_problems(admitted)
            )
            if problems:
                raise InvalidError.of(type(admitted), admitted.name, problems)
        elif not self.known.all(ResourceQuota, api_object.namespace):
            return admitted
        # The plugins return the quotas with their new usage.
        for quota in admission.run_validating_plugins(self.known, admitted):
            self.known.put(quota)
        if isinstance(api_object, Pod) and isinstance(admitted, Pod):
            self._last_admission = api_object, admitted
        return admitted

    def _reuse_last_admission(self, pod: Pod) -> Pod | None:
        """Return the Pod as admitted if it has the same template as the last one, else None."""
        if self._last_admission is None:
            return None
        last_sent, last_stored = self._last_admission
        has_same_template = (
            pod.spec is last_sent.spec
            and pod.namespace == last_sent.namespace
            and pod.metadata.annotations is last_sent.metadata.annotations
        )
        if not has_same_template:
            return None
        metadata = pod.metadata.evolve(annotations=last_stored.metadata.annotations)
        return pod.evolve(spec=last_stored.spec, metadata=metadata)

    def _ensure_namespace(self, namespace: str) -> None:
        """Treat every namespace as existing if the files list none."""
        if not self._lists_namespaces and self.known.get(Namespace, "", namespace) is None:
            self.known.put(Namespace.of({"metadata": {"name": namespace}}))


def is_stored(api_object: ApiObject) -> bool:
    """Return whether the object comes from a cluster: a Pod then has a phase, any other object a
    creation time.
    """
    return bool(
        api_object.metadata.creation_timestamp
        or (isinstance(api_object, Pod) and api_object.status.phase)
    )


def _is_handwritten(api_object: ApiObject) -> bool:
    """Return whether the object was written by hand, such as a node with only a capacity, or a Pod
    without a namespace.
    """
    if isinstance(api_object, Node):
        return bool(api_object.status.capacity) and not api_object.status.allocatable
    return isinstance(api_object, Pod) and not api_object.namespace


def _object_key(api_object: ApiObject) -> Key:
    """Return an object's identity. Objects without a name differ by their contents."""
    return type(api_object), api_object.namespace or "default", api_object.name or repr(api_object)


def _find_problems(api_object: ApiObject) -> list[Problem]:
    """Validate an object, except for its owner references: an owner in a file has no UID."""
    return problems_of(api_object.evolve(metadata=api_object.metadata.without("owner_references")))


def _is_changed(original: ApiObject, mutated: ApiObject) -> bool:
    """Return whether admission has changed something that needs validation, such as container
    resources.
    """
    if isinstance(original, Pod) and isinstance(mutated, Pod):
        return (
            mutated.spec.containers is not original.spec.containers
            or mutated.spec.init_containers is not original.spec.init_containers
        )
    return mutated is not original


def _format_failed_create(controller: ApiObject, rejected: ApiObject, error: ApiError) -> str:
    """Return the event that a controller records for a rejected object."""
    if isinstance(controller, StatefulSet):
        if isinstance(rejected, Pod):
            return (
                f"create Pod {rejected.name} in StatefulSet {controller.name} failed error: {error}"
            )
        return (
            f"create Claim {rejected.name} in StatefulSet {controller.name} failed error: {error}"
        )
    if isinstance(rejected, ReplicaSet):
        return f'Failed to create new replica set "{rejected.name}": {error}'
    return f"Error creating: {error}"

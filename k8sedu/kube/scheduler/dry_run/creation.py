"""The steps before scheduling: the API server admits objects, and controllers create Pods and
claims for them.

`kubectl apply` sends the objects one by one, and the API server stores or rejects each one. Objects
created by a controller go through the same admission. If one is rejected, the controller only
records an event. So a Deployment that exceeds its quota is created without an error, and some of
its Pods are missing.

Objects in the output of `kubectl get` already exist, and are not created again.

Source: kubernetes, pkg/controller/controller_utils.go (FailedCreate),
pkg/controller/statefulset/stateful_pod_control.go (its events),
pkg/controller/podgc/gc_controller.go (gcOrphaned).
Left out: time. A quota or limit range applies to all objects in the files, whatever their order.
"""

from __future__ import annotations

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
from k8sedu.kube.controllers.resourcequota import counted
from k8sedu.kube.controllers.runtime.ownership import Dependents
from k8sedu.kube.controllers.storage.volumes import ephemeral_claims
from k8sedu.kube.scheduler.dry_run.expansion import SYSTEM_CLASSES, leaving, made_of, ordinal_names
from k8sedu.kube.scheduler.dry_run.idle import Idle, why_idle
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of, problems_of_update
from k8sedu.language import Words

Key = tuple[type[ApiObject], str, str]
RULES = (
    Namespace,
    LimitRange,
    ResourceQuota,
    ServiceAccount,
    PriorityClass,
    RuntimeClass,
    StorageClass,
)
"""Kinds that admission reads. Objects of these kinds are created first."""
LOOKED_UP = (*RULES, PersistentVolume, CSINode)
KEPT = (Pod, PersistentVolumeClaim, PersistentVolume, StorageClass)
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
        self.there = [with_defaults(item) if _is_bare(item) else item for item in there]
        """The objects of the cluster that the new objects do not replace."""
        self.pods: list[Pod] = []
        """The Pods in `wanted`, and those created by controllers."""
        self.others: list[ApiObject] = []
        """All created objects except Pods."""
        self.refused: list[Refusal] = []
        self.idle: list[Idle] = []
        """Workloads without Pods."""
        asked = self._once_each(wanted)
        check_replicas([*(item for item in self.there if isinstance(item, StatefulSet)), *asked])
        self.known = Objects(
            with_defaults(item) for item in self.there if isinstance(item, LOOKED_UP)
        )
        """The objects that admission and the volume controllers look up."""
        self._nodes = tuple(item for item in (*self.there, *asked) if isinstance(item, Node))
        self._dependents = Dependents([*self.there, *asked])
        if remaining := self._without_orphans(asked):
            asked = remaining
            self._dependents = Dependents([*self.there, *asked])
        self._stored_objects = [*self.there, *filter(is_stored, asked)]
        self._existing_immutable = {
            _key(item): item for item in self.there if isinstance(item, KEPT)
        }
        self._lists_namespaces = self.known.get(Namespace, "", "default") is not None
        self._reapplied_pods: set[Key] = set()
        """Pods that exist in the cluster and are also in `wanted`."""
        self._replaced_pods: set[Key] = set()
        """Old Pods that a rolling update deletes."""
        self._last_admission: tuple[Pod, Pod] | None = None
        """The last admitted Pod: as sent, and as stored."""
        self._begin(item for item in (*self.there, *asked) if isinstance(item, StatefulSet))
        # The objects that admission reads come first.
        for item in sorted(asked, key=lambda found: not isinstance(found, RULES)):
            self._take(item)
        self.there = [
            item
            for item in self.there
            if _key(item) not in self._reapplied_pods | self._replaced_pods
        ]
        self.pods = [item for item in self.pods if _key(item) not in self._replaced_pods]

    def _once_each(self, wanted: Iterable[ApiObject]) -> list[ApiObject]:
        """Return the last version of each object, in the order in which the objects first appear.
        For a Pod, return the first version, since Pods are almost immutable.
        """
        by_key: dict[Key, ApiObject] = {}
        for item in wanted:
            before = by_key.get(_key(item))
            if not isinstance(before, Pod):
                by_key[_key(item)] = item
            elif problems := problems_of_update(item, before):
                self._refuse(item, InvalidError.of(Pod, item.name, problems))
        return list(by_key.values())

    def _without_orphans(self, asked: list[ApiObject]) -> list[ApiObject]:
        """Return the objects without Pods whose nodes are missing here, since such Pods come from
        another cluster; empty if there is nothing to remove.

        The Pod garbage collector deletes such Pods, and their controllers replace them.
        """
        nodes = {"", *(node.name for node in self._nodes)}
        lost = {
            _key(item)
            for item in asked
            if isinstance(item, Pod)
            and item.spec.node_name not in nodes
            and is_stored(item)
            and self._dependents.is_replaced(item)
        }
        return [item for item in asked if _key(item) not in lost] if lost and self._nodes else []

    def _begin(self, sets: Iterable[StatefulSet]) -> None:
        """Add the objects that every cluster has, and the values that its controllers compute."""
        for name, value in SYSTEM_CLASSES.items():
            if self.known.get(PriorityClass, "", name) is None:
                self.known.put(PriorityClass.of({"metadata": {"name": name}, "value": value}))
        for quota in self.known.all(ResourceQuota):
            self.known.put(self._counted(quota))
        for stateful_set in sets:
            for name in ordinal_names(stateful_set):
                self._dependents.reserve(Pod, stateful_set.namespace, name)

    def _counted(self, quota: ResourceQuota) -> ResourceQuota:
        if quota.status.hard:
            return quota
        namespace = quota.namespace or "default"
        return counted(
            quota,
            (item for item in self._stored_objects if (item.namespace or "default") == namespace),
        )

    # -- one object --------------------------------------------------------------------------------

    def _take(self, found: ApiObject) -> None:
        """Create an object and everything that controllers create for it, unless it exists."""
        own = self._existing_immutable.get(_key(found))
        if own is not None:
            if isinstance(own, Pod):
                self.pods.append(own)
                self._reapplied_pods.add(_key(own))
            return
        try:
            stored = found if is_stored(found) else self._admitted(found)
        except ApiError as error:
            self._refuse(found, error)
            return
        self._keep(stored)
        if not (isinstance(stored, ReplicaSet) and self._dependents.is_managed(stored)):
            self._replaced_pods |= {_key(pod) for pod in leaving(stored, self._dependents)}
            self._follow(stored)

    def _refuse(self, found: ApiObject, error: ApiError) -> None:
        made = (found, *made_of(found, self._nodes, self._dependents))
        pods = sum(isinstance(item, Pod) for item in made)
        self.refused.append(
            Refusal(found, error.reason, str(error), pods, missing_kind=error.missing_kind)
        )

    def _keep(self, found: ApiObject) -> None:
        if isinstance(found, LOOKED_UP):
            self.known.put(self._counted(found) if isinstance(found, ResourceQuota) else found)
        if not isinstance(found, Pod):
            self.others.append(found)
            return
        self.pods.append(found)
        self._dependents.reserve(Pod, found.namespace, found.name)
        for claim in ephemeral_claims(found):
            if not self._dependents.has(PersistentVolumeClaim, claim.namespace, claim.name):
                self._take(claim)

    def _follow(self, owner: ApiObject) -> None:
        """Create the objects that controllers create for this one. Stop when one is rejected."""
        made = made_of(owner, self._nodes, self._dependents)
        maker = owner
        is_idle = True
        for item in made:
            is_idle = is_idle and not isinstance(item, Pod)
            is_there = isinstance(item, ReplicaSet) and self._dependents.has(
                ReplicaSet, item.namespace, item.name
            )
            try:
                if is_there:
                    self._keep(item)
                else:
                    self._keep(
                        self._admitted(item, is_validated=not isinstance(owner, StatefulSet))
                    )
            except ApiError as error:
                # `made` is an iterator, so it now holds only the objects after the rejected one.
                missing = sum(isinstance(other, Pod) for other in (item, *made))
                event = _event(maker, item, error)
                self.refused.append(
                    Refusal(maker, "FailedCreate", event, missing, missing_kind=error.missing_kind)
                )
                return
            if isinstance(item, ReplicaSet):
                maker = item
        if is_idle and (why := why_idle(owner, self._dependents)):
            self.idle.append(Idle(owner, why))

    # -- admission ---------------------------------------------------------------------------------

    def _admitted(self, found: ApiObject, *, is_validated: bool = True) -> ApiObject:
        """Return the object as the API server stores it. Pods from the same template are identical,
        so the later ones are only checked against quotas.

        Args:
            found: the object.
            is_validated: whether the object or its template is already validated. It is then
                validated again only if admission changes it.

        Raises:
            ApiError: the object is rejected.
        """
        if not found.KIND or isinstance(found, Node):
            return found
        new: ApiObject | None = self._as_last(found) if isinstance(found, Pod) else None
        if new is None:
            self._open(found.namespace)
            new = admission.mutate(self.known, found)
            problems = [] if is_validated and not _is_changed(found, new) else _problems(new)
            if problems:
                raise InvalidError.of(type(new), new.name, problems)
        elif not self.known.all(ResourceQuota, found.namespace):
            return new
        for quota in admission.validate(self.known, new):
            self.known.put(quota)
        if isinstance(found, Pod) and isinstance(new, Pod):
            self._last_admission = found, new
        return new

    def _as_last(self, pod: Pod) -> Pod | None:
        """Return the Pod as admitted if it has the same template as the last one, else None."""
        if self._last_admission is None:
            return None
        before, after = self._last_admission
        same = (
            pod.spec is before.spec
            and pod.namespace == before.namespace
            and pod.metadata.annotations is before.metadata.annotations
        )
        if not same:
            return None
        metadata = pod.metadata.evolve(annotations=after.metadata.annotations)
        return pod.evolve(spec=after.spec, metadata=metadata)

    def _open(self, namespace: str) -> None:
        """Treat every namespace as existing if the files list none."""
        if not self._lists_namespaces and self.known.get(Namespace, "", namespace) is None:
            self.known.put(Namespace.of({"metadata": {"name": namespace}}))


def is_stored(found: ApiObject) -> bool:
    """Return whether the object comes from a cluster: a Pod then has a phase, any other object a
    creation time.
    """
    return bool(
        found.metadata.creation_timestamp or (isinstance(found, Pod) and found.status.phase)
    )


def _is_bare(found: ApiObject) -> bool:
    """Return whether the object was written by hand, such as a node with only a capacity, or a Pod
    without a namespace.
    """
    if isinstance(found, Node):
        return bool(found.status.capacity) and not found.status.allocatable
    return isinstance(found, Pod) and not found.namespace


def _key(found: ApiObject) -> Key:
    return type(found), found.namespace or "default", found.name or repr(found)


def _problems(found: ApiObject) -> list[Problem]:
    """Validate an object, except for its owner references: an owner in a file has no UID."""
    return problems_of(found.evolve(metadata=found.metadata.without("owner_references")))


def _is_changed(found: ApiObject, new: ApiObject) -> bool:
    """Return whether admission has changed something that needs validation, such as container
    resources.
    """
    if isinstance(found, Pod) and isinstance(new, Pod):
        return (
            new.spec.containers is not found.spec.containers
            or new.spec.init_containers is not found.spec.init_containers
        )
    return new is not found


def _event(maker: ApiObject, found: ApiObject, error: ApiError) -> str:
    """Return the event that a controller records for a rejected object."""
    if isinstance(maker, StatefulSet):
        if isinstance(found, Pod):
            return f"create Pod {found.name} in StatefulSet {maker.name} failed error: {error}"
        return f"create Claim {found.name} in StatefulSet {maker.name} failed error: {error}"
    if isinstance(found, ReplicaSet):
        return f'Failed to create new replica set "{found.name}": {error}'
    return f"Error creating: {error}"

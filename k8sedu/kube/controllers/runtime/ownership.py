"""The objects that each controller manages, such as the Pods of a ReplicaSet and the ReplicaSets of
a Deployment.

A controller finds its objects by their owner references, not by their names. `kubectl get all`
prints a Deployment together with everything created for it. If you count each of these objects as a
separate workload, you count every Pod three times.

Source: kubernetes, pkg/controller/controller_ref_manager.go, pkg/controller/controller_utils.go
(FilterActivePods).
Left out: adoption of objects without a controller.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject, LabelSelector, ObjectMeta, OwnerReference
from k8sedu.kube.api.objects.pod import Pod, PodTemplateSpec
from k8sedu.kube.api.objects.workloads import Deployment, ReplicaSet, ReplicaSetSpec
from k8sedu.kube.validation.defaults import with_defaults

type Key = tuple[str, str, str]
"""The kind, namespace and name of an object."""
HASH_LABEL = "pod-template-hash"
FINISHED = ("Succeeded", "Failed")


class Dependents:
    """Objects, indexed by the controller that manages them.

    >>> owner = {"kind": "ReplicaSet", "name": "web-1", "controller": True}
    >>> pod = Pod.of({"metadata": {"name": "web-1-x", "ownerReferences": [owner]}})
    >>> dependents = Dependents([pod])
    >>> replica_set = ReplicaSet.of({"metadata": {"name": "web-1"}})
    >>> [owned.name for owned in dependents.of(replica_set, Pod)], dependents.is_managed(pod)
    (['web-1-x'], False)

    Building it costs O(objects), a lookup O(results).
    """

    def __init__(self, objects: Iterable[ApiObject] = ()) -> None:
        self._managed: dict[Key, list[ApiObject]] = {}
        """Controller → the objects that it manages."""
        self._existing: set[Key] = set()
        self._pods_of_missing_sets: dict[Key, dict[str, list[Pod]]] = {}
        """Deployment → name of a ReplicaSet that is not among the objects → its Pods."""
        items = list(objects)
        for item in items:
            self._existing.add(_object_key(item.kind or item.KIND, item.namespace, item.name))
            if item.controller is not None:
                self._managed.setdefault(_owner_key(item, item.controller), []).append(item)
        for item in items:
            if (
                isinstance(item, Pod)
                and item.controller is not None
                and _owner_key(item, item.controller) not in self._existing
            ):
                self._record_pod_of_missing_set(item, item.controller)

    def _record_pod_of_missing_set(self, pod: Pod, owner: OwnerReference) -> None:
        key = _deployment_key(pod, owner)
        if key is not None:
            self._pods_of_missing_sets.setdefault(key, {}).setdefault(owner.name, []).append(pod)

    def of[ObjectT: ApiObject](self, owner: ApiObject, kind: type[ObjectT]) -> tuple[ObjectT, ...]:
        """Return the objects of a kind that an owner manages. An owner with the same name and a
        different UID manages none of them.
        """
        items = self._managed.get(_object_key(owner.KIND, owner.namespace, owner.name), ())
        return tuple(
            item
            for item in items
            if isinstance(item, kind) and _has_matching_uid(item.controller, owner)
        )

    def has(self, kind: type[ApiObject], namespace: str, name: str) -> bool:
        """Return whether an object with this name exists."""
        return _object_key(kind.KIND, namespace, name) in self._existing

    def reserve(self, kind: type[ApiObject], namespace: str, name: str) -> None:
        """Reserve a name for an object that will be created later."""
        self._existing.add(_object_key(kind.KIND, namespace, name))

    def is_managed(self, api_object: ApiObject) -> bool:
        """Return whether the object's controller is also among the objects."""
        return (
            api_object.controller is not None
            and _owner_key(api_object, api_object.controller) in self._existing
        )

    def is_replaced(self, pod: Pod) -> bool:
        """Return whether a controller would replace this Pod if it were deleted. A Deployment does,
        even if its ReplicaSet is not among the objects.
        """
        return self.is_managed(pod) or (
            pod.controller is not None and _deployment_key(pod, pod.controller) in self._existing
        )

    def active_pods(self, owner: ApiObject) -> tuple[Pod, ...]:
        """Return the active Pods of an owner, which are neither finished nor being deleted."""
        return tuple(
            pod
            for pod in self.of(owner, Pod)
            if pod.status.phase not in FINISHED and not pod.metadata.deletion_timestamp
        )

    def replica_sets(self, deployment: Deployment) -> tuple[ReplicaSet, ...]:
        """Return the ReplicaSets of a Deployment; missing ones are reconstructed from their
        Pods.
        """
        missing_sets = self._pods_of_missing_sets.get(
            _object_key("Deployment", deployment.namespace, deployment.name), {}
        )
        return (
            *self.of(deployment, ReplicaSet),
            *(
                _reconstruct_replica_set(name, pods, deployment)
                for name, pods in missing_sets.items()
            ),
        )


def _object_key(kind: str, namespace: str, name: str) -> Key:
    return kind, namespace or "default", name


def _owner_key(api_object: ApiObject, owner: OwnerReference) -> Key:
    return _object_key(owner.kind, api_object.namespace, owner.name)


def manager_key(kind: type[ApiObject], item: ApiObject) -> str:
    """Return the key of the object of this kind that manages `item`, or an empty string."""
    owner = item.controller
    return f"{item.namespace}/{owner.name}" if owner and owner.kind == kind.KIND else ""


def owner_index(api_object: ApiObject) -> Iterator[str]:
    """Index an informer's objects by the UID of their controller."""
    if api_object.controller is not None:
        yield api_object.controller.uid


def orphan_index(api_object: ApiObject) -> Iterator[str]:
    """Index the objects without a controller by their namespace, where one may adopt them."""
    if api_object.controller is None:
        yield api_object.namespace


def _deployment_key(pod: Pod, owner: OwnerReference) -> Key | None:
    """Return the key of a Pod's Deployment, from the name of its ReplicaSet: `web-5d9c7b` belongs
    to `web`. Return None if the owner has no such name.
    """
    digest = pod.labels.get(HASH_LABEL)
    if owner.kind != "ReplicaSet" or not digest or not owner.name.endswith(f"-{digest}"):
        return None
    return _object_key("Deployment", pod.namespace, owner.name.removesuffix(f"-{digest}"))


def _has_matching_uid(reference: OwnerReference | None, owner: ApiObject) -> bool:
    """Return whether a reference may refer to this owner. A missing UID matches any other."""
    return reference is not None and (
        not reference.uid or not owner.metadata.uid or reference.uid == owner.metadata.uid
    )


def _reconstruct_replica_set(name: str, pods: list[Pod], deployment: Deployment) -> ReplicaSet:
    """Return a ReplicaSet reconstructed from its Pods."""
    first = pods[0]
    owner = OwnerReference(
        api_version=deployment.API_VERSION, kind="Deployment", name=deployment.name, controller=True
    )
    metadata = ObjectMeta(
        name=name, namespace=first.namespace, labels=first.labels, owner_references=(owner,)
    )
    template = PodTemplateSpec(
        metadata=ObjectMeta(labels=first.labels, annotations=first.metadata.annotations),
        spec=first.spec,
    )
    selector = (deployment.spec.selector or LabelSelector()).evolve(match_labels=first.labels)
    return ReplicaSet(
        metadata=metadata,
        spec=ReplicaSetSpec(replicas=len(pods), selector=selector, template=template),
    )


def has_template(replica_set: ReplicaSet, template: PodTemplateSpec) -> bool:
    """Return whether a ReplicaSet has this Pod template. Fields that the API server has added are
    ignored.
    """
    return _includes_fields(plain(with_defaults(replica_set).spec.template), plain(template))


def _includes_fields(document: Any, part: Any) -> bool:
    """Return whether a document includes all fields of another one. Empty values are ignored."""
    if isinstance(part, Mapping):
        nonempty = {name: value for name, value in part.items() if value not in ({}, [], "")}
        return isinstance(document, Mapping) and all(
            _includes_fields(document.get(name), value) for name, value in nonempty.items()
        )
    if isinstance(part, list):
        return isinstance(document, list) and all(
            any(_includes_fields(element, required) for element in document) for required in part
        )
    return bool(document == part)

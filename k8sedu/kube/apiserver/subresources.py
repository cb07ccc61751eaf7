"""Subresources that change parts of a stored Pod: the resources of its containers, and its
ephemeral containers for debugging.

Apart from the images, nothing else in the containers of a stored Pod can change. Separate
subresources make the change explicit, and a cluster can allow one without the other.

Source: kubernetes 1.35, pkg/registry/core/pod/strategy.go (podResizeStrategy,
podEphemeralContainersStrategy).
"""

from typing import Literal

from k8sedu.kube.api.errors import InvalidError, NotFoundError, Problem
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod, PodSpec
from k8sedu.kube.api.pod_resources import qos_class

type Subresource = Literal[
    "", "status", "resize", "ephemeralcontainers", "scale", "approval", "finalize"
]
QOS = "Pod QOS Class may not change as a result of resizing"


def apply_allowed_changes(new: ApiObject, old: ApiObject, subresource: Subresource) -> ApiObject:
    """Return the stored object with the new values of the fields that this request may change. Any
    remaining difference from the new object is a forbidden change.

    >>> sizes = ({"requests": {"cpu": cpu}} for cpu in ("1", "2"))
    >>> one, two = (
    ...     Pod.of({"spec": {"containers": [{"name": "a", "resources": size}]}}) for size in sizes
    ... )
    >>> [
    ...     str(
    ...         apply_allowed_changes(two, one, subresource)
    ...         .spec.containers[0]
    ...         .resources.requests["cpu"]
    ...     )
    ...     for subresource in ("resize", "")
    ... ]
    ['2', '1']

    Raises:
        NotFoundError: the kind does not have this subresource.
        InvalidError: the new resources would change the QoS class of the Pod.
    """
    if subresource not in {"resize", "ephemeralcontainers"}:
        return old
    if not isinstance(new, Pod) or not isinstance(old, Pod):
        raise NotFoundError("the server could not find the requested resource")
    if subresource == "ephemeralcontainers":
        return old.evolve(spec=old.spec.evolve(ephemeral_containers=new.spec.ephemeral_containers))
    if qos_class(new.spec) != qos_class(old.spec):
        raise InvalidError.of(
            Pod, new.name, [Problem("spec", f'Invalid value: "{qos_class(old.spec)}": {QOS}')]
        )
    return old.evolve(spec=_copy_resources(old.spec, new.spec))


def _copy_resources(old: PodSpec, new: PodSpec) -> PodSpec:
    resources = {
        container.name: container.resources for container in (*new.containers, *new.init_containers)
    }
    changes = {
        field: tuple(
            container.evolve(resources=resources.get(container.name, container.resources))
            for container in getattr(old, field)
        )
        for field in ("containers", "init_containers")
    }
    return old.evolve(**changes)

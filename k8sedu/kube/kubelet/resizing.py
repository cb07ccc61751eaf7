"""In-place resizing: you change the CPU and memory of a Pod while its containers are running.

    kubectl patch pod web --subresource resize -p \
        '{"spec": {"containers": [{"name": "app", "resources": {"limits": {"cpu": "2"}}}]}}'

The kubelet first checks whether the node has room. If the node is too small, the resize is
*infeasible*; if other Pods use the resources, it is *deferred*. Otherwise the new limits apply at
once, and a container is restarted only if its `resizePolicy` requires it. Before Kubernetes 1.27 a
Pod's resources could not change at all. Resizing is enabled by default since 1.33 and stable since
1.35.

Source: KEP-1287; kubernetes 1.35, pkg/kubelet/allocation, pkg/kubelet/events/pod_resize.go.
Left out: lowering a memory limit below what a container already uses.
"""

import json
from collections.abc import Mapping
from typing import Literal, NamedTuple

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Container, ContainerStatus, Pod, PodStatus
from k8sedu.kube.kubelet.admission import InsufficientResource
from k8sedu.kube.kubelet.observed import ContainerRecord, Observed
from k8sedu.kube.kubelet.records import ContainerEvent
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.trace.frozen import freeze

TYPES = ("PodResizePending", "PodResizeInProgress")
RESIZED = "resize requires restart"


class Refused(NamedTuple):
    """The reason why a Pod cannot be resized."""

    reason: Literal["Infeasible", "Deferred"]
    message: str

    @classmethod
    def of(cls, lack: InsufficientResource) -> Refused:
        """Create the reason from the resource that the node does not have enough of.

        >>> Refused.of(InsufficientResource("cpu", 9_000, 100, 4_000))
        Refused(reason='Infeasible', message="Node didn't have enough capacity: cpu, requested:
        9000, capacity: 4000")
        """
        if lack.requested <= lack.capacity:
            return cls("Deferred", lack.message)
        numbers = f"requested: {lack.requested}, capacity: {lack.capacity}"
        return cls("Infeasible", f"Node didn't have enough capacity: {lack.resource}, {numbers}")

    @property
    def condition(self) -> Condition:
        """The condition in the Pod's status."""
        return Condition(type=TYPES[0], status="True", reason=self.reason, message=self.message)


IN_PROGRESS = Condition(type=TYPES[1], status="True")


def differs(container: Container, record: ContainerRecord) -> bool:
    """Return whether a container is running with resources that differ from its spec."""
    return (
        record.state == "running"
        and record.resources is not container.resources
        and record.resources != container.resources
    )


def needs_restart(container: Container, record: ContainerRecord) -> bool:
    """Return whether a container has to be restarted for the change to take effect.

    >>> policy = [{"resourceName": "memory", "restartPolicy": "RestartContainer"}]
    >>> old = Container.of({"name": "app", "resources": {"limits": {"memory": "1Gi"}}})
    >>> new = Container.of(
    ...     {"name": "app", "resources": {"limits": {"memory": "2Gi"}}, "resizePolicy": policy}
    ... )
    >>> needs_restart(new, ContainerRecord("1", "app", state="running", resources=old.resources))
    True
    """
    if not differs(container, record):
        return False
    policies = container.document().get("resizePolicy") or ()
    names = [
        policy["resourceName"]
        for policy in policies
        if policy.get("restartPolicy") == "RestartContainer"
    ]
    before, after = (
        [(resources.limits.get(name), resources.requests.get(name)) for name in names]
        for resources in (record.resources, container.resources)
    )
    return before != after


def resize(
    pod: Pod, seen: Observed, runtime: ContainerRuntime, *, is_begun: bool
) -> ContainerEvent | None:
    """Resize running containers to their desired resources. Return one event when this begins, and
    another when it is done.
    """
    pairs = [(container, seen.find(container.name)) for container in pod.spec.containers]
    changed = [
        (container, record)
        for container, record in pairs
        if record is not None and differs(container, record)
    ]
    for container, record in changed:
        if not needs_restart(container, record):
            runtime.resize(container)
    if changed and not is_begun:
        return resize_event(pod, "started")
    if is_begun and not changed:
        return resize_event(pod, "completed")
    return None


def set_resize_condition(status: PodStatus, resizing: Condition | None) -> PodStatus:
    """Return the status with the condition that shows the progress of a resize, if there is one."""
    others = tuple(condition for condition in status.conditions if condition.type not in TYPES)
    if resizing is None:
        return status if len(others) == len(status.conditions) else status.evolve(conditions=others)
    return status.evolve(conditions=(resizing, *others))


def undo_resize(pod: Pod, old: Pod) -> Pod:
    """Undo a refused resize. Other changes, such as a new image, still apply."""
    spec = pod.spec.evolve(
        resources=old.spec.resources,
        containers=_restore_resources(pod.spec.containers, old.spec.containers),
        init_containers=_restore_resources(pod.spec.init_containers, old.spec.init_containers),
    )
    return pod.evolve(spec=spec)


def _restore_resources(
    containers: tuple[Container, ...], old_containers: tuple[Container, ...]
) -> tuple[Container, ...]:
    pairs = zip(containers, old_containers, strict=True)
    return tuple(container.evolve(resources=old.resources) for container, old in pairs)


def add_actual_resources(status: PodStatus, observed: Observed) -> PodStatus:
    """Add the resources with which the containers run. They show whether a resize has happened."""

    def add_resources(container: ContainerStatus) -> ContainerStatus:
        record = observed.find(container.name)
        if record is None or not record.resources.requests:
            return container
        resources = _keep_limits_and_requests(plain(record.resources))
        fields = {"allocatedResources": resources["requests"], "resources": resources}
        return container.evolve(extra=freeze(fields))

    return status.evolve(
        container_statuses=tuple(map(add_resources, status.container_statuses)),
        init_container_statuses=tuple(map(add_resources, status.init_container_statuses)),
    )


def resize_event(pod: Pod, what: str, *, error: str = "") -> ContainerEvent:
    """Return an event about a resize, with all requested resources.

    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"generation": 2},
    ...         "spec": {"containers": [{"name": "a", "resources": {"limits": {"cpu": "2"}}}]},
    ...     }
    ... )
    >>> resize_event(pod, "started").message
    'Pod resize started:
    {"containers":[{"name":"a","resources":{"limits":{"cpu":"2"}}}],"generation":2}'
    """
    containers = [
        {"name": container.name, "resources": _keep_limits_and_requests(plain(container.resources))}
        for container in pod.spec.containers
    ]
    details = {
        "containers": containers,
        "generation": pod.metadata.generation or 1,
        **({"error": error} if error else {}),
    }
    reason = f"Resize{what.capitalize()}"
    return ContainerEvent(
        "Warning" if error else "Normal",
        reason,
        "",
        f"Pod resize {what}: {json.dumps(details, separators=(',', ':'))}",
    )


def _keep_limits_and_requests(resources: Mapping[str, object]) -> dict[str, object]:
    return {name: resources[name] for name in ("limits", "requests") if resources.get(name)}

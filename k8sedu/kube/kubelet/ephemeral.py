"""Ephemeral containers, with which you inspect a running Pod using tools that its own images do not
have.

    kubectl debug web --image=busybox --target=app
    kubectl exec web -c debugger-2xz9k -- ps

You add them to an existing Pod. They are never restarted, have no probes, ports or resources, and
cannot be removed: they stay in the Pod's spec after they have terminated.

Source: Kubernetes documentation, "Ephemeral Containers"; KEP-277. Alpha in 1.16, stable since 1.25.
"""

from functools import lru_cache
from typing import Any

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.kubelet.observed import Observed


def images_of(pod: Pod) -> tuple[str, ...]:
    """Return the images of all containers."""
    return tuple(container.image for container in all_containers(pod))


def debuggers(pod: Pod) -> tuple[Container, ...]:
    """Return the ephemeral containers of a Pod.

    >>> [
    ...     each.name
    ...     for each in debuggers(
    ...         Pod.of(
    ...             {"spec": {"ephemeralContainers": [{"name": "d", "targetContainerName": "app"}]}}
    ...         )
    ...     )
    ... ]
    ['d']
    """
    return _parse_containers(pod.spec.ephemeral_containers) if pod.spec.ephemeral_containers else ()


@lru_cache(maxsize=100)
def _parse_containers(entries: tuple[Any, ...]) -> tuple[Container, ...]:
    return tuple(
        Container.of(
            {key: value for key, value in plain(entry).items() if key != "targetContainerName"}
        )
        for entry in entries
    )


def target_of(pod: Pod, name: str) -> str:
    """Return the container whose processes an ephemeral container sees, or an empty string."""
    for container in pod.spec.ephemeral_containers:
        if container["name"] == name:
            return str(container.get("targetContainerName", ""))
    return ""


def all_containers(pod: Pod) -> tuple[Container, ...]:
    """Return all containers of a Pod, including init containers and ephemeral ones."""
    return (*pod.spec.init_containers, *pod.spec.containers, *debuggers(pod))


def to_start(pod: Pod, seen: Observed) -> tuple[Container, ...]:
    """Return the ephemeral containers that have never run. Each one is started only once."""
    return tuple(container for container in debuggers(pod) if seen.find(container.name) is None)

"""A Pod as the scheduler sees it: its requests and constraints, computed once.

Each resource has two numbers. *Filters* use the requests. *Scores* count a container without a
request as 100m cpu and 200 MB memory; otherwise a hundred Pods without requests would all go to the
same apparently empty node.

Pod-level requests count in every release here. Before 1.34 a real cluster needs a feature gate for
them. Without the gate, the API server drops the field before the scheduler sees the Pod.

Source: kubernetes 1.35, pkg/scheduler/framework/types.go (PodInfo, CalculateResource),
pkg/scheduler/util/pod_resources.go, staging/src/k8s.io/component-helpers/resource/helpers.go
(PodRequests).
"""

from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.pod import Container, Pod, PodSpec
from k8sedu.kube.api.pod_resources import is_sidecar, pod_requests, whole
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.terms import NO_TERMS, Terms, terms_of
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.releases import KUBERNETES
from k8sedu.trace.frozen import Frozen

DEFAULT_MEMORY = 200 * 1024 * 1024
MISSING = {"cpu": Quantity("100m"), "memory": Quantity(str(DEFAULT_MEMORY))}
"""The amounts that scores assume for a container without requests."""


class HostPort(NamedTuple):
    """A port of the node that a Pod uses."""

    ip: str
    protocol: str
    port: int


ANY_IP = "0.0.0.0"


class Amounts(NamedTuple):
    """The requests of a Pod: cpu in millicores, memory in bytes, devices as counts."""

    requests: Mapping[str, int]
    nonzero: Mapping[str, int]
    """The requests, with defaults for containers without cpu or memory requests. Scores use them
    for Pods on a node.
    """
    scored: Mapping[str, int]
    """Like `nonzero`, but without Pod-level requests. NodeResourcesFit uses them to score the new
    Pod, even in 1.35.
    """
    ports: tuple[HostPort, ...]
    images: tuple[str, ...]
    """The images of the Pod's containers, with their tags."""


class PodGroup(NamedTuple):
    """Pods that no selector can tell apart. This is unrelated to the groups of gang scheduling."""

    namespace: str
    labels: Mapping[str, str]
    terminating: bool


class PodInfo:
    """A Pod with the values that the scheduler computes from it.

    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "250m"}}}]},
    ...     }
    ... )
    >>> info = PodInfo(pod)
    >>> dict(info.requests), dict(info.nonzero), info.key
    ({'cpu': 250}, {'cpu': 250, 'memory': 209715200}, 'default/web')

    Args:
        pod: the Pod.
        release: the release of Kubernetes.
    """

    __slots__ = (
        "amounts",
        "group",
        "key",
        "labels",
        "namespace",
        "pod",
        "release",
        "terminating",
        "terms",
    )

    def __init__(self, pod: Pod, release: str = KUBERNETES) -> None:
        self.pod = pod
        self.release = release
        metadata = pod.metadata
        spec = pod.spec
        self.namespace = metadata.namespace or "default"
        self.labels: Mapping[str, str] = metadata.labels
        self.key = f"{self.namespace}/{metadata.name}"
        self.terminating = metadata.deletion_timestamp is not None
        self.amounts = amounts_of(spec, release)
        with_keys = has(release, "affinity_label_keys")
        affinity = spec.affinity
        self.terms: Terms = (
            NO_TERMS
            if affinity is None
            else terms_of(affinity, self.namespace, self.labels, with_label_keys=with_keys)
        )
        self.group = PodGroup(
            namespace=self.namespace,
            labels=self.labels if isinstance(self.labels, Frozen) else Frozen(self.labels),
            terminating=self.terminating,
        )

    def on(self, node_name: str) -> PodInfo:
        """Return the same Pod on a node, with its computed values."""
        placed = object.__new__(PodInfo)
        for name in PodInfo.__slots__:
            setattr(placed, name, getattr(self, name))
        placed.pod = self.pod.evolve(spec=self.pod.spec.evolve(node_name=node_name))
        return placed

    @property
    def spec(self) -> PodSpec:
        """The Pod's spec."""
        return self.pod.spec

    @property
    def name(self) -> str:
        """The Pod's name, without its namespace."""
        return self.pod.metadata.name

    @property
    def priority(self) -> int:
        """The Pod's priority; 0 by default."""
        return self.pod.spec.priority or 0

    @property
    def requests(self) -> Mapping[str, int]:
        """The requests: cpu in millicores, memory in bytes, devices as counts."""
        return self.amounts.requests

    @property
    def nonzero(self) -> Mapping[str, int]:
        """The requests, with defaults for missing cpu and memory requests."""
        return self.amounts.nonzero

    def __repr__(self) -> str:
        return f"PodInfo({self.key})"


def info_of(pod: Pod | PodInfo, release: str) -> PodInfo:
    """Return the `PodInfo` of a Pod."""
    return pod if isinstance(pod, PodInfo) else PodInfo(pod, release)


def amounts_of(spec: PodSpec, release: str = KUBERNETES) -> Amounts:
    """Return the requests of a Pod with this spec. They are cached for Pods of the same
    template, on any node.
    """
    return _spec_amounts(spec, release)


@memoized
def _spec_amounts(spec: PodSpec, release: str) -> Amounts:
    """Store the result with the spec, because hashing a spec is slow."""
    return _template_amounts(spec.without("node_name"), release)


@lru_cache(maxsize=1024)
def _template_amounts(spec: PodSpec, release: str) -> Amounts:
    spec = _default_requests_to_limits(spec)
    requests = whole(pod_requests(spec))
    nonzero = _nonzero_requests(spec, requests)
    scored = (
        nonzero
        if spec.resources is None
        else _nonzero_requests(spec.without("resources"), requests)
    )
    return Amounts(
        requests=Frozen(requests),
        nonzero=Frozen(nonzero),
        scored=Frozen(scored),
        ports=tuple(_host_ports(spec)),
        images=tuple(_list_images(spec, release)),
    )


def _nonzero_requests(spec: PodSpec, requests: Mapping[str, int]) -> dict[str, int]:
    defaulted = whole(pod_requests(_add_default_requests(spec)))
    return {**requests, "cpu": defaulted.get("cpu", 0), "memory": defaulted.get("memory", 0)}


def _default_requests_to_limits(spec: PodSpec) -> PodSpec:
    """Return the spec with missing requests set to the limits, as the API server does. Specs from
    the API server do not change.
    """
    parts = [container.resources for container in (*spec.containers, *spec.init_containers)]
    is_lacking = any(name not in part.requests for part in parts for name in part.limits)
    is_limited = spec.resources is not None and bool(spec.resources.limits)
    return with_defaults(Pod(spec=spec)).spec if is_lacking or is_limited else spec


def _add_default_requests(spec: PodSpec) -> PodSpec:
    changed = {
        "containers": tuple(map(_fill_missing_requests, spec.containers)),
        "init_containers": tuple(map(_fill_missing_requests, spec.init_containers)),
    }
    return spec.evolve(**changed)


def _fill_missing_requests(container: Container) -> Container:
    requests = container.resources.requests
    lacking = {name: amount for name, amount in MISSING.items() if name not in requests}
    return (
        container.evolve(resources=container.resources.evolve(requests={**requests, **lacking}))
        if lacking
        else container
    )


def _host_ports(spec: PodSpec) -> Iterator[HostPort]:
    # Other init containers exit before the Pod runs, so they do not keep a port.
    running = [*spec.containers, *filter(is_sidecar, spec.init_containers)]
    for container in running:
        for port in container.ports:
            # With hostNetwork, a container's ports are ports of the node.
            number = port.host_port or (port.container_port if spec.host_network else 0)
            if number > 0:
                yield HostPort(port.host_ip or ANY_IP, port.protocol, number)


def _list_images(spec: PodSpec, release: str) -> Iterator[str]:
    init_containers = spec.init_containers if has(release, "images_of_init_containers") else ()
    return (normalized_image(container.image) for container in (*init_containers, *spec.containers))


def normalized_image(name: str) -> str:
    """Return the name of an image with its tag; the default is `latest`.

    >>> normalized_image("registry.local:5000/web"), normalized_image("web:1")
    ('registry.local:5000/web:latest', 'web:1')
    """
    # A colon before the last slash belongs to the registry's port, not to a tag.
    return name if name.rfind(":") > name.rfind("/") else f"{name}:latest"

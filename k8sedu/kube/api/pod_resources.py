"""The requests of a Pod, which are not just the sum of its containers' requests.

Init containers run one after the other before the app containers start, so only the largest of them
counts. But a sidecar (an init container with `restartPolicy: Always`) keeps running alongside all
later containers. So a Pod needs the larger of two amounts: the sum of all containers that keep
running, or the peak during initialization. A request at Pod level replaces this sum. The overhead
of the sandbox is added at the end.

Source: kubernetes 1.35, staging/src/k8s.io/component-helpers/resource/helpers.go (PodRequests,
AggregateContainerRequests).
Left out: requests that differ from what a resize has allocated so far.
"""

from collections.abc import Iterable, Mapping
from typing import Literal

from k8sedu.kube.api.objects.pod import Container, Pod, PodSpec, ResourceRequirements
from k8sedu.kube.api.quantity import Quantity

type Amounts = dict[str, Quantity]
ZERO = Quantity("0")


def pod_requests(pod: Pod | PodSpec) -> Amounts:
    """Return the requests of a Pod by resource: cpu in cores, memory in bytes, extended resources
    in units.

    >>> from k8sedu.kube.api.objects import Container, PodSpec, ResourceRequirements
    >>> def asks(cpu):
    ...     return Container(resources=ResourceRequirements(requests={"cpu": Quantity(cpu)}))
    >>> pod_requests(PodSpec(init_containers=(asks("2"),), containers=(asks("1"), asks("500m"))))
    {'cpu': Quantity('2')}
    """
    spec = pod.spec if isinstance(pod, Pod) else pod
    requests = container_requests(spec)
    if spec.resources is not None:
        requests.update(
            {name: amount for name, amount in spec.resources.requests.items() if is_pod_level(name)}
        )
    return _add_amounts(requests, spec.overhead)


def pod_limits(spec: PodSpec) -> Amounts:
    """Return the limits of a Pod, computed like its requests. The overhead is added only for
    resources that have a limit.

    >>> from k8sedu.kube.api.objects import Container, PodSpec, ResourceRequirements
    >>> part = Container(resources=ResourceRequirements(limits={"cpu": Quantity("1")}))
    >>> pod_limits(
    ...     PodSpec(
    ...         containers=(part, part),
    ...         overhead={"cpu": Quantity("250m"), "memory": Quantity("1Gi")},
    ...     )
    ... )
    {'cpu': Quantity('2250m')}
    """
    limits = container_limits(spec)
    if spec.resources is not None:
        limits.update(
            {name: amount for name, amount in spec.resources.limits.items() if is_pod_level(name)}
        )
    return _add_amounts(
        limits, {name: amount for name, amount in spec.overhead.items() if name in limits}
    )


def container_requests(spec: PodSpec) -> Amounts:
    """Return the requests of all containers together, without pod-level requests and overhead."""
    return _aggregate_containers(spec, "requests")


def container_limits(spec: PodSpec) -> Amounts:
    """Return the limits of all containers together, without pod-level limits and overhead."""
    return _aggregate_containers(spec, "limits")


def _aggregate_containers(spec: PodSpec, part: Literal["requests", "limits"]) -> Amounts:
    running = total(getattr(container.resources, part) for container in spec.containers)
    sidecars: Amounts = {}
    init_peak: Amounts = {}
    for container in spec.init_containers:
        amounts = getattr(container.resources, part)
        if is_sidecar(container):
            running = _add_amounts(running, amounts)
            sidecars = _add_amounts(sidecars, amounts)
            concurrent: Mapping[str, Quantity] = sidecars
        else:
            concurrent = _add_amounts(sidecars, amounts)
        init_peak = _take_maxima(init_peak, concurrent)
    return _take_maxima(running, init_peak)


def is_sidecar(container: Container) -> bool:
    """Return whether this init container is a sidecar."""
    return container.restart_policy == "Always"


def is_pod_level(name: str) -> bool:
    """Return whether this resource can be requested at Pod level."""
    return name in {"cpu", "memory"} or name.startswith("hugepages-")


def whole(amounts: Mapping[str, Quantity]) -> dict[str, int]:
    """Return amounts as the integers that the scheduler and the kubelet compare: cpu in millicores,
    rounded up; everything else in its unit.

    >>> whole({"cpu": Quantity("1500m"), "memory": Quantity("1Ki")})
    {'cpu': 1500, 'memory': 1024}
    """
    return {
        name: amount.milli_value if name == "cpu" else amount.value
        for name, amount in amounts.items()
    }


def total(parts: Iterable[Mapping[str, Quantity]]) -> Amounts:
    """Return the sum of the amounts for each resource."""
    sums: Amounts = {}
    for part in parts:
        sums = _add_amounts(sums, part)
    return sums


def _add_amounts(first: Mapping[str, Quantity], second: Mapping[str, Quantity]) -> Amounts:
    return {**first, **{name: first.get(name, ZERO) + amount for name, amount in second.items()}}


def _take_maxima(first: Mapping[str, Quantity], second: Mapping[str, Quantity]) -> Amounts:
    maxima = dict(first)
    for name, amount in second.items():
        maxima[name] = max(first[name], amount) if name in first else amount
    return maxima


def qos_class(spec: PodSpec) -> Literal["Guaranteed", "Burstable", "BestEffort"]:
    """Return the QoS class of a Pod, which affects the order of evictions when a node runs short of
    resources: Guaranteed if requests equal limits, BestEffort if there are none.

    >>> qos_class(PodSpec.of({"resources": {"limits": {"cpu": "200m", "memory": "60Mi"}}}))
    'Guaranteed'

    Source: kubernetes, pkg/apis/core/helper/qos/qos.go; only cpu and memory count.
    """
    containers = [container.resources for container in (*spec.containers, *spec.init_containers)]
    if spec.resources is not None and (spec.resources.requests or spec.resources.limits):
        containers = [spec.resources]
    specified = {
        (part, name)
        for container in containers
        for part in ("requests", "limits")
        for name, amount in getattr(container, part).items()
        if name in {"cpu", "memory"} and amount
    }
    if not specified:
        return "BestEffort"
    return (
        "Guaranteed" if all(_is_guaranteed(container) for container in containers) else "Burstable"
    )


def _is_guaranteed(resources: ResourceRequirements) -> bool:
    return all(
        resources.limits.get(name)
        and resources.requests.get(name, resources.limits[name]) == resources.limits[name]
        for name in ("cpu", "memory")
    )

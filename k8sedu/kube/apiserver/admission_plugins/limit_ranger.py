"""LimitRanger: default requests and limits for containers, and bounds for containers, Pods and
claims.

Source: kubernetes 1.35, plugin/pkg/admission/limitranger/admission.go; its messages are exact.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.errors import Culprit, ForbiddenError
from k8sedu.kube.api.objects.limits import LimitRange, LimitRangeItem
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.pod_resources import container_limits, container_requests, is_pod_level
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.lookup import Lookup

type Amounts = Mapping[str, Quantity]
ANNOTATION = "kubernetes.io/limit-ranger"
PARTS = (("containers", "container"), ("init_containers", "init container"))


def set_default_limits[LimitedT: (Pod, PersistentVolumeClaim)](
    lookup: Lookup, api_object: LimitedT
) -> LimitedT:
    """Return a Pod whose containers have the namespace's default requests and limits where they are
    missing. An annotation lists the defaults that were set.
    """
    for limit_range in lookup.all(LimitRange, api_object.namespace):
        if isinstance(api_object, Pod):
            api_object = _apply_pod_defaults(api_object, limit_range)
    return api_object


def _apply_pod_defaults(pod: Pod, limit_range: LimitRange) -> Pod:
    items = [item for item in limit_range.spec.limits if item.type == "Container"]
    default_limits = {name: amount for item in items for name, amount in item.default.items()}
    default_requests = {
        name: amount for item in items for name, amount in item.default_request.items()
    }
    messages: list[str] = []
    changes = {
        field: tuple(
            _apply_container_defaults(container, default_limits, default_requests, noun, messages)
            for container in getattr(pod.spec, field)
        )
        for field, noun in PARTS
        if getattr(pod.spec, field)
    }
    if not messages:
        return pod
    annotations = {
        **pod.metadata.annotations,
        ANNOTATION: f"LimitRanger plugin set: {'; '.join(messages)}",
    }
    return pod.evolve(
        metadata=pod.metadata.evolve(annotations=annotations), spec=pod.spec.evolve(**changes)
    )


def _apply_container_defaults(
    container: Container,
    default_limits: Amounts,
    default_requests: Amounts,
    noun: str,
    messages: list[str],
) -> Container:
    """Add the missing requests and limits to a container, and describe them in `messages`."""
    resources = container.resources
    for field, amounts in (("requests", default_requests), ("limits", default_limits)):
        values = getattr(resources, field)
        missing = {name: amount for name, amount in amounts.items() if name not in values}
        if missing:
            singular = field.removesuffix("s")
            messages.append(f"{', '.join(sorted(missing))} {singular} for {noun} {container.name}")
            resources = resources.evolve(**{field: {**values, **missing}})
    return container if resources is container.resources else container.evolve(resources=resources)


# -- bounds ----------------------------------------------------------------------------------------


class _Breach(NamedTuple):
    message: str
    amount: str
    """The field below `resources`."""
    bound: str
    """The field of the LimitRange's item."""


def check_limit_ranges(lookup: Lookup, api_object: Pod | PersistentVolumeClaim) -> None:
    """Check that requests and limits are within the bounds of the namespace.

    Raises:
        ForbiddenError: a LimitRange is violated; the message lists all its violations.
    """
    for limit_range in lookup.all(LimitRange, api_object.namespace):
        problems: dict[str, tuple[Culprit, Culprit]] = {}
        for index, item in enumerate(limit_range.spec.limits):
            for path, breaches in _find_breaches(api_object, item):
                for breach in breaches:
                    amount = Culprit(api_object, f"{path}.resources.{breach.amount}")
                    bound = Culprit(limit_range, f"spec.limits[{index}].{breach.bound}")
                    problems[breach.message] = amount, bound
        if problems:
            first = next(iter(problems))
            reason = first if len(problems) == 1 else f"[{', '.join(problems)}]"
            raise ForbiddenError.of(type(api_object), api_object.name, reason, *problems[first])


def _find_breaches(
    api_object: Pod | PersistentVolumeClaim, item: LimitRangeItem
) -> Iterator[tuple[str, Iterator[_Breach]]]:
    """Yield the path of each part that has resources, with its breaches."""
    if isinstance(api_object, PersistentVolumeClaim):
        if item.type == "PersistentVolumeClaim":
            requests = api_object.spec.resources.requests
            yield "spec", _check_minimum(item, requests, {})
            # A claim has no limits, so the maximum applies to its requests.
            yield "spec", _check_maximum(item, {}, requests, noun="request")
    elif item.type == "Container":
        groups = {
            "containers": api_object.spec.containers,
            "initContainers": api_object.spec.init_containers,
        }
        for group, containers in groups.items():
            for index, container in enumerate(containers):
                resources = container.resources
                yield (
                    f"spec.{group}[{index}]",
                    _check_bounds(item, resources.requests, resources.limits),
                )
    elif item.type == "Pod":
        yield "spec", _check_bounds(item, *_sum_pod_resources(api_object))


def _sum_pod_resources(pod: Pod) -> tuple[Amounts, Amounts]:
    """Return the requests and limits of a whole Pod, without the overhead of its runtime."""
    spec = pod.spec
    pod_level = pod.spec.resources
    requests = container_requests(spec)
    limits = container_limits(spec)
    if pod_level is not None:
        requests |= {
            name: amount for name, amount in pod_level.requests.items() if is_pod_level(name)
        }
        limits |= {name: amount for name, amount in pod_level.limits.items() if is_pod_level(name)}
    return requests, limits


def _check_bounds(item: LimitRangeItem, requests: Amounts, limits: Amounts) -> Iterator[_Breach]:
    yield from _check_minimum(item, requests, limits)
    yield from _check_maximum(item, requests, limits)
    for name, max_ratio in item.max_limit_request_ratio.items():
        rule = f"{name} max limit to request ratio per {item.type} is {max_ratio}"
        for message in _check_ratio(rule, max_ratio, requests.get(name), limits.get(name)):
            yield _Breach(message, f"limits.{name}", f"maxLimitRequestRatio.{name}")


def _check_minimum(item: LimitRangeItem, requests: Amounts, limits: Amounts) -> Iterator[_Breach]:
    for name, minimum in item.min.items():
        rule = f"minimum {name} usage per {item.type} is {minimum}"
        if name not in requests:
            yield _Breach(f"{rule}.  No request is specified", f"requests.{name}", f"min.{name}")
        elif requests[name] < minimum:
            yield _Breach(
                f"{rule}, but request is {requests[name]}", f"requests.{name}", f"min.{name}"
            )
        elif name in limits and limits[name] < minimum:
            yield _Breach(f"{rule}, but limit is {limits[name]}", f"limits.{name}", f"min.{name}")


def _check_maximum(
    item: LimitRangeItem, requests: Amounts, limits: Amounts, *, noun: str = "limit"
) -> Iterator[_Breach]:
    for name, maximum in item.max.items():
        rule = f"maximum {name} usage per {item.type} is {maximum}"
        if name not in limits:
            yield _Breach(f"{rule}.  No {noun} is specified", f"{noun}s.{name}", f"max.{name}")
        elif limits[name] > maximum:
            yield _Breach(f"{rule}, but {noun} is {limits[name]}", f"{noun}s.{name}", f"max.{name}")
        elif name in requests and requests[name] > maximum:
            yield _Breach(
                f"{rule}, but request is {requests[name]}", f"requests.{name}", f"max.{name}"
            )


def _check_ratio(
    rule: str, max_ratio: Quantity, request: Quantity | None, limit: Quantity | None
) -> Iterator[str]:
    for noun, amount in (("request", request), ("limit", limit)):
        if not amount:
            yield f"{rule}, but no {noun} is specified or {noun} is 0"
            return
    # This is `limit / request > max_ratio` in exact integers, which count billionths.
    if request and limit and limit.nano * 10**9 > request.nano * max_ratio.nano:
        yield f"{rule}, but provided ratio is {limit.nano / request.nano:f}"

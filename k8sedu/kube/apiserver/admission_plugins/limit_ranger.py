"""LimitRanger: default requests and limits for containers, and bounds for containers, Pods and
claims.

Source: kubernetes 1.35, plugin/pkg/admission/limitranger/admission.go; its messages are exact.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple, TypeVar

from k8sedu.kube.api.errors import Culprit, ForbiddenError
from k8sedu.kube.api.objects.limits import LimitRange, LimitRangeItem
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.pod_resources import container_limits, container_requests, is_pod_level
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.lookup import Lookup

Amounts = Mapping[str, Quantity]
LimitedT = TypeVar("LimitedT", Pod, PersistentVolumeClaim)
ANNOTATION = "kubernetes.io/limit-ranger"
PARTS = (("containers", "container"), ("init_containers", "init container"))


def with_default_limits(known: Lookup, found: LimitedT) -> LimitedT:
    """Return a Pod whose containers have the namespace's default requests and limits where they are
    missing. An annotation lists the defaults that were set.
    """
    for limits in known.all(LimitRange, found.namespace):
        if isinstance(found, Pod):
            found = _with_defaults(found, limits)
    return found


def _with_defaults(pod: Pod, limit_range: LimitRange) -> Pod:
    items = [item for item in limit_range.spec.limits if item.type == "Container"]
    default = {name: amount for item in items for name, amount in item.default.items()}
    request = {name: amount for item in items for name, amount in item.default_request.items()}
    messages: list[str] = []
    parts = {
        part: tuple(
            _completed(container, default, request, word, messages)
            for container in getattr(pod.spec, part)
        )
        for part, word in PARTS
        if getattr(pod.spec, part)
    }
    if not messages:
        return pod
    annotations = {
        **pod.metadata.annotations,
        ANNOTATION: f"LimitRanger plugin set: {'; '.join(messages)}",
    }
    return pod.evolve(
        metadata=pod.metadata.evolve(annotations=annotations), spec=pod.spec.evolve(**parts)
    )


def _completed(
    container: Container, default: Amounts, default_requests: Amounts, noun: str, told: list[str]
) -> Container:
    """Add the missing requests and limits to a container, and describe them in `messages`."""
    resources = container.resources
    for part, amounts in (("requests", default_requests), ("limits", default)):
        values = getattr(resources, part)
        lacking = {name: amount for name, amount in amounts.items() if name not in values}
        if lacking:
            singular = part.removesuffix("s")
            told.append(f"{', '.join(sorted(lacking))} {singular} for {noun} {container.name}")
            resources = resources.evolve(**{part: {**values, **lacking}})
    return container if resources is container.resources else container.evolve(resources=resources)


# -- bounds ----------------------------------------------------------------------------------------


class _Breach(NamedTuple):
    message: str
    amount: str
    """The field below `resources`."""
    bound: str
    """The field of the LimitRange's item."""


def within_limits(known: Lookup, found: Pod | PersistentVolumeClaim) -> None:
    """Check that requests and limits are within the bounds of the namespace.

    Raises:
        ForbiddenError: a LimitRange is violated; the message lists all its violations.
    """
    for limits in known.all(LimitRange, found.namespace):
        problems: dict[str, tuple[Culprit, Culprit]] = {}
        for index, item in enumerate(limits.spec.limits):
            for path, breaches in _problems(found, item):
                for breach in breaches:
                    amount = Culprit(found, f"{path}.resources.{breach.amount}")
                    bound = Culprit(limits, f"spec.limits[{index}].{breach.bound}")
                    problems[breach.message] = amount, bound
        if problems:
            first = next(iter(problems))
            why = first if len(problems) == 1 else f"[{', '.join(problems)}]"
            raise ForbiddenError.of(type(found), found.name, why, *problems[first])


def _problems(
    found: Pod | PersistentVolumeClaim, item: LimitRangeItem
) -> Iterator[tuple[str, Iterator[_Breach]]]:
    """Yield the path of each part that has resources, with its breaches."""
    if isinstance(found, PersistentVolumeClaim):
        if item.type == "PersistentVolumeClaim":
            requests = found.spec.resources.requests
            yield "spec", _too_small(item, requests, {})
            # A claim has no limits, so the maximum applies to its requests.
            yield "spec", _too_large(item, {}, requests, noun="request")
    elif item.type == "Container":
        groups = {"containers": found.spec.containers, "initContainers": found.spec.init_containers}
        for group, containers in groups.items():
            for index, container in enumerate(containers):
                own = container.resources
                yield f"spec.{group}[{index}]", _of_pair(item, own.requests, own.limits)
    elif item.type == "Pod":
        yield "spec", _of_pair(item, *_of_whole(found))


def _of_whole(pod: Pod) -> tuple[Amounts, Amounts]:
    """Return the requests and limits of a whole Pod, without the overhead of its runtime."""
    spec = pod.spec
    whole = pod.spec.resources
    requests = container_requests(spec)
    limits = container_limits(spec)
    if whole is not None:
        requests |= {name: amount for name, amount in whole.requests.items() if is_pod_level(name)}
        limits |= {name: amount for name, amount in whole.limits.items() if is_pod_level(name)}
    return requests, limits


def _of_pair(item: LimitRangeItem, requests: Amounts, limits: Amounts) -> Iterator[_Breach]:
    yield from _too_small(item, requests, limits)
    yield from _too_large(item, requests, limits)
    for name, most in item.max_limit_request_ratio.items():
        says = f"{name} max limit to request ratio per {item.type} is {most}"
        for message in _too_far_apart(says, most, requests.get(name), limits.get(name)):
            yield _Breach(message, f"limits.{name}", f"maxLimitRequestRatio.{name}")


def _too_small(item: LimitRangeItem, requests: Amounts, limits: Amounts) -> Iterator[_Breach]:
    for name, least in item.min.items():
        says = f"minimum {name} usage per {item.type} is {least}"
        if name not in requests:
            yield _Breach(f"{says}.  No request is specified", f"requests.{name}", f"min.{name}")
        elif requests[name] < least:
            yield _Breach(
                f"{says}, but request is {requests[name]}", f"requests.{name}", f"min.{name}"
            )
        elif name in limits and limits[name] < least:
            yield _Breach(f"{says}, but limit is {limits[name]}", f"limits.{name}", f"min.{name}")


def _too_large(
    item: LimitRangeItem, requests: Amounts, limits: Amounts, *, noun: str = "limit"
) -> Iterator[_Breach]:
    for name, most in item.max.items():
        says = f"maximum {name} usage per {item.type} is {most}"
        if name not in limits:
            yield _Breach(f"{says}.  No {noun} is specified", f"{noun}s.{name}", f"max.{name}")
        elif limits[name] > most:
            yield _Breach(f"{says}, but {noun} is {limits[name]}", f"{noun}s.{name}", f"max.{name}")
        elif name in requests and requests[name] > most:
            yield _Breach(
                f"{says}, but request is {requests[name]}", f"requests.{name}", f"max.{name}"
            )


def _too_far_apart(
    says: str, most: Quantity, request: Quantity | None, limit: Quantity | None
) -> Iterator[str]:
    for word, amount in (("request", request), ("limit", limit)):
        if not amount:
            yield f"{says}, but no {word} is specified or {word} is 0"
            return
    # This is `limit / request > max_ratio` in exact integers, which count billionths.
    if request and limit and limit.nano * 10**9 > request.nano * most.nano:
        yield f"{says}, but provided ratio is {limit.nano / request.nano:f}"

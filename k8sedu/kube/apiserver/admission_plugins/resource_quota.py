"""ResourceQuota: a limit for the total of all objects in a namespace, first come, first served.

The quota's status holds the current usage. The API server adds the usage of each new object. The
quota controller (`kube.controllers.resourcequota`) later subtracts what is no longer used. Until
that controller has processed a new quota, the status is empty, and the quota limits nothing.

Source: kubernetes 1.35,
staging/src/k8s.io/apiserver/pkg/admission/plugin/resourcequota/controller.go (CheckRequest).
"""

from collections.abc import Iterator, Mapping

from k8sedu.kube.api.culprits import blame_largest
from k8sedu.kube.api.errors import Culprit, ForbiddenError
from k8sedu.kube.api.objects.limits import ResourceQuota
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import Amounts
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.lookup import Lookup
from k8sedu.kube.validation.quotas import (
    find_unspecified_resources,
    quota_applies_to,
    select_limited_resources,
    usage_of,
)


def check_quotas(lookup: Lookup, api_object: ApiObject) -> None:
    """Check that a new object does not exceed the quotas of its namespace.

    Raises:
        ForbiddenError: a quota is exceeded; the message has the requested, used and allowed amounts
            of the first one.
    """
    quotas = list(_find_matching_quotas(lookup, api_object))
    for quota, names in quotas:
        _check_usage_known(quota, api_object, names)
    for quota, names in quotas:
        _check_room(quota, api_object, usage_of(api_object), names)


def check_quotas_on_update(lookup: Lookup, new: ApiObject, old: ApiObject) -> None:
    """Check what an update adds to the usage, such as a node port or more storage.

    Raises:
        ForbiddenError: a quota is exceeded.
    """
    for quota, names in _find_matching_quotas(lookup, new):
        old_usage = usage_of(old)
        added: dict[str, Quantity] = {}
        for name, amount in usage_of(new).items():
            if name not in quota.status.used:
                continue
            if name not in old_usage:
                added[name] = amount
            elif amount > old_usage[name]:
                added[name] = amount - old_usage[name]
        _check_room(quota, new, added, names)


def charge_quotas(lookup: Lookup, api_object: ApiObject) -> Iterator[ResourceQuota]:
    """Yield the quotas whose usage a new object increases. Their status already contains the new
    usage.
    """
    for quota, names in _find_matching_quotas(lookup, api_object):
        usage = usage_of(api_object)
        used = quota.status.used
        new_totals = {name: used[name] + usage[name] for name in names if usage.get(name)}
        if new_totals:
            yield quota.evolve(status=quota.status.evolve(used={**used, **new_totals}))


def _find_matching_quotas(
    lookup: Lookup, api_object: ApiObject
) -> Iterator[tuple[ResourceQuota, tuple[str, ...]]]:
    """Yield the quotas that apply to an object, and the resources that they limit for its kind."""
    if not api_object.NAMESPACED:
        return
    for quota in lookup.all(ResourceQuota, api_object.namespace):
        names = (
            select_limited_resources(api_object, quota.status.hard)
            if quota_applies_to(quota, api_object)
            else ()
        )
        if names:
            yield quota, names


def _check_usage_known(quota: ResourceQuota, api_object: ApiObject, names: tuple[str, ...]) -> None:
    """Check that the server can decide whether the quota is exceeded."""
    unspecified = (
        find_unspecified_resources(api_object, names) if isinstance(api_object, Pod) else {}
    )
    if unspecified:
        missing = "; ".join(
            f"{name} for: {','.join(containers)}" for name, containers in unspecified.items()
        )
        reason = f"failed quota: {quota.name}: must specify {missing}"
        culprit = Culprit(quota, f"spec.hard.{next(iter(unspecified))}")
        raise ForbiddenError.of(type(api_object), api_object.name, reason, culprit)
    if any(name not in quota.status.used for name in names):
        reason = f"status unknown for quota: {quota.name}, resources: {','.join(sorted(names))}"
        raise ForbiddenError.of(type(api_object), api_object.name, reason)


def _check_room(
    quota: ResourceQuota, api_object: ApiObject, usage: Amounts, names: tuple[str, ...]
) -> None:
    hard = quota.status.hard
    used = quota.status.used
    exceeded = [name for name in names if usage.get(name) and used[name] + usage[name] > hard[name]]
    if not exceeded:
        return
    parts = (("requested", usage), ("used", used), ("limited", hard))
    reason = f"exceeded quota: {quota.name}, " + ", ".join(
        f"{label}: {_format_amounts(amounts, exceeded)}" for label, amounts in parts
    )
    field = "limits" if exceeded[0].startswith("limits.") else "requests"
    resource = exceeded[0].removeprefix(f"{field}.")
    culprit = Culprit(api_object, f"spec.resources.{field}.{resource}")
    if isinstance(api_object, Pod):
        culprit = blame_largest(api_object, field, resource)
    raise ForbiddenError.of(
        type(api_object),
        api_object.name,
        reason,
        culprit,
        Culprit(quota, f"spec.hard.{exceeded[0]}"),
    )


def _format_amounts(amounts: Mapping[str, Quantity], names: list[str]) -> str:
    return ",".join(f"{name}={amounts[name]}" for name in sorted(names))

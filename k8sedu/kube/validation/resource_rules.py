"""Validation of resources: known names (`cpus` is not one), and requests within their limits.

A name without a domain must be a standard resource (`cpu`, `memory`, `ephemeral-storage`,
`hugepages-2Mi`). A device has the domain of its vendor (`nvidia.com/gpu`). Only the first three can
have a request below the limit; devices and huge pages cannot be overcommitted. A quota has more
names, because it also counts objects.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go
(ValidateContainerResourceRequirements, ValidateResourceQuotaSpec, ValidateLimitRange),
pkg/apis/core/helper/helpers.go.
Left out: ResourceClaims for devices (DRA).
"""

from collections.abc import Collection, Iterable, Iterator, Mapping

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, forbidden, invalid, required
from k8sedu.kube.api.objects.limits import LimitRangeItem, ScopeSelector
from k8sedu.kube.api.objects.pod import ResourceRequirements
from k8sedu.kube.api.quantity import NANO, Quantity

type Problems = Iterator[Problem]

OVERCOMMITTED = ("cpu", "memory", "ephemeral-storage")
"""Resources whose request may be lower than the limit."""
COUNTED = (
    "pods",
    "resourcequotas",
    "services",
    "replicationcontrollers",
    "secrets",
    "configmaps",
    "persistentvolumeclaims",
    "services.nodeports",
    "services.loadbalancers",
)
"""Kinds that a quota counts under a short name; all others are `count/<resource>.<group>`.
"""
AMOUNTS = (*OVERCOMMITTED, "storage")
QUOTA_NAMES = {
    *AMOUNTS,
    *COUNTED,
    *(f"requests.{name}" for name in AMOUNTS),
    *(f"limits.{name}" for name in OVERCOMMITTED),
}
HUGE_PAGES = "hugepages-"
HUGE_PAGES_OF_QUOTA = (HUGE_PAGES, f"requests.{HUGE_PAGES}")
NATIVE = "kubernetes.io/"

NOT_QUALIFIED = "must be a standard resource type or fully qualified"
NOT_STANDARD = "must be a standard resource for containers"
NOT_FOR_QUOTA = "must be a standard resource for quota"


def is_native(name: str) -> bool:
    """Return whether this is the name of a standard resource of Kubernetes.

    >>> is_native("cpu"), is_native("nvidia.com/gpu")
    (True, False)
    """
    return "/" not in name or NATIVE in name


def is_extended(name: str) -> bool:
    """Return whether this is the name of an extended resource, such as a device."""
    return (
        not is_native(name)
        and not name.startswith("requests.")
        and not names.qualified_name_problem(f"requests.{name}")
    )


def container_problems(resources: ResourceRequirements, field: str) -> Problems:
    """Yield the errors in the requests and limits of a container.

    >>> asked = ResourceRequirements.of({"requests": {"cpu": "700m"}, "limits": {"cpu": "10m"}})
    >>> [problem.sentence for problem in container_problems(asked, "resources")]
    ['resources.requests: Invalid value: "700m": must be less than or equal to cpu limit of 10m']
    """
    for part, amounts in (("limits", resources.limits), ("requests", resources.requests)):
        for name, amount in amounts.items():
            yield from _validate_container_resource_name(name, f"{field}.{part}[{name}]")
            yield from _validate_amount(name, amount, f"{field}.{part}[{name}]")
            if part == "requests":
                yield from _validate_request_within_limit(name, amount, resources.limits, field)
    resource_names = {*resources.limits, *resources.requests}
    has_huge_pages = any(name.startswith(HUGE_PAGES) for name in resource_names)
    if has_huge_pages and not resource_names & {"cpu", "memory"}:
        yield forbidden(field, "HugePages require cpu or memory")


def _validate_container_resource_name(name: str, field: str) -> Problems:
    yield from _validate_resource_name(name, field)
    if "/" not in name:
        if name not in OVERCOMMITTED and not name.startswith(HUGE_PAGES):
            yield invalid(field, name, NOT_STANDARD)
    elif not is_native(name) and not is_extended(name):
        yield invalid(field, name, "doesn't follow extended resource name standard")


def _validate_resource_name(name: str, field: str) -> Problems:
    problem = names.qualified_name_problem(name)
    if problem:
        yield invalid(field, name, problem)
    elif "/" not in name and name not in QUOTA_NAMES and not name.startswith(HUGE_PAGES_OF_QUOTA):
        yield invalid(field, name, NOT_QUALIFIED)


def _validate_amount(name: str, amount: Quantity, field: str) -> Problems:
    if amount.nano < 0:
        yield invalid(field, str(amount), "must be greater than or equal to 0")
    if (name in COUNTED or is_extended(name)) and amount.nano % NANO:
        yield invalid(field, str(amount), "must be an integer")


def _validate_request_within_limit(
    name: str, amount: Quantity, limits: Mapping[str, Quantity], field: str
) -> Problems:
    limit = limits.get(name)
    may_be_less = is_native(name) and not name.startswith(HUGE_PAGES)
    if limit is None:
        if not may_be_less:
            yield required(
                f"{field}.limits", f"Limit must be set for non overcommitable resources: {name}"
            )
    elif amount != limit and not may_be_less:
        yield invalid(f"{field}.requests", str(amount), f"must be equal to {name} limit of {limit}")
    elif amount > limit:
        yield invalid(
            f"{field}.requests",
            str(amount),
            f"must be less than or equal to {name} limit of {limit}",
        )


# -- namespaces ------------------------------------------------------------------------------------


def quota_problems(hard: Mapping[str, Quantity], field: str) -> Problems:
    """Yield the errors in the amounts of a quota.

    >>> [problem.sentence for problem in quota_problems({"cpus": Quantity("1")}, "spec.hard")][1]
    'spec.hard[cpus]: Invalid value: "cpus": must be a standard resource for quota'
    """
    for name, amount in hard.items():
        path = f"{field}[{name}]"
        yield from _validate_resource_name(name, path)
        if "/" not in name and name not in QUOTA_NAMES and not name.startswith(HUGE_PAGES_OF_QUOTA):
            yield invalid(path, name, NOT_FOR_QUOTA)
        yield from _validate_amount(name, amount, path)


OF_PODS = frozenset(
    (
        "pods",
        *(f"{start}{name}" for start in ("", "requests.", "limits.") for name in ("cpu", "memory")),
    )
)
"""The resources in a quota that are used by Pods."""
SCOPES: Mapping[str, frozenset[str]] = {
    **dict.fromkeys(
        (
            "Terminating",
            "NotTerminating",
            "NotBestEffort",
            "PriorityClass",
            "CrossNamespacePodAffinity",
        ),
        OF_PODS,
    ),
    "BestEffort": frozenset(("pods",)),
    "VolumeAttributesClass": frozenset(("persistentvolumeclaims", "requests.storage")),
}
"""Scope → the resources that a quota with this scope can limit."""
OPPOSITES = (("BestEffort", "NotBestEffort"), ("Terminating", "NotTerminating"))


def scope_problems(scopes: Collection[str], hard: Iterable[str], field: str) -> Problems:
    """Yield the errors in the scopes of a quota.

    >>> [each.sentence for each in scope_problems(("BestEffort",), ("cpu", "pods"), "spec.scopes")]
    ['spec.scopes: Invalid value: ["BestEffort"]: unsupported scope applied to resource']
    """
    for scope in scopes:
        if scope not in SCOPES:
            yield invalid(field, list(scopes), "unsupported scope")
        for name in sorted(set(hard) & QUOTA_NAMES):
            if name not in SCOPES.get(scope, QUOTA_NAMES):
                yield invalid(field, list(scopes), "unsupported scope applied to resource")
    if any(set(pair) <= set(scopes) for pair in OPPOSITES):
        yield invalid(field, list(scopes), "conflicting scopes")


def scope_selector_problems(selector: ScopeSelector, hard: Iterable[str]) -> Problems:
    """Yield the errors in the scope selector of a quota."""
    field = "spec.scopeSelector.matchExpressions"
    for term in selector.match_expressions:
        unsupported_names = QUOTA_NAMES - SCOPES[term.scope_name]
        if set(hard) & unsupported_names:
            yield invalid(field, selector.document(), "unsupported scope applied to resource")
        # Only PriorityClass and VolumeAttributesClass have a value to compare with.
        if not term.scope_name.endswith("Class") and term.operator != "Exists":
            yield invalid(f"{field}.operator", term.operator, ONLY_EXISTS)
        if term.operator in {"In", "NotIn"} and not term.values:
            detail = (
                "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"
            )
            yield required(f"{field}.values", detail)


ONLY_EXISTS = (
    "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating,"
    " ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort,"
    " ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity"
)
ORDER = (
    ("min", "max", "min", "min value {} is greater than max value {}"),
    (
        "min",
        "default_request",
        "default_request",
        "min value {} is greater than default request value {}",
    ),
    (
        "default_request",
        "max",
        "default_request",
        "default request value {} is greater than max value {}",
    ),
    (
        "default_request",
        "default",
        "default_request",
        "default request value {} is greater than default limit value {}",
    ),
    ("min", "default", "default", "min value {} is greater than default value {}"),
    ("default", "max", "default", "default value {} is greater than max value {}"),
)
"""The field that must have the smaller value, the field that must have the greater value, the field
that the error names, and the error message.
"""
ON_THE_WIRE = {"default_request": "defaultRequest"}
"""Attribute → its name in JSON, if that differs."""


def limit_problems(item: LimitRangeItem, field: str) -> Problems:
    """Yield the errors in one item of a LimitRange. For each resource, the minimum, the defaults
    and the maximum must be in ascending order.
    """
    if not item.type:
        yield required(f"{field}.type")
    yield from _validate_limited_resources(item, field)
    if item.type == "Pod":
        for field_name, amounts in (
            ("default", item.default),
            ("defaultRequest", item.default_request),
        ):
            if amounts:
                yield forbidden(
                    f"{field}.{field_name}", "may not be specified when `type` is 'Pod'"
                )
        item = item.without("default", "default_request")
    for name in dict.fromkeys([*item.max, *item.min, *item.default, *item.default_request]):
        for lower_field, upper_field, field_name, message in ORDER:
            small = getattr(item, lower_field).get(name)
            large = getattr(item, upper_field).get(name)
            if small is not None and large is not None and small > large:
                # Like the real server, quote the maximum if the default exceeds it.
                value = (
                    large
                    if (lower_field, upper_field) == ("default", "max")
                    else getattr(item, field_name)[name]
                )
                yield invalid(
                    f"{field}.{ON_THE_WIRE.get(field_name, field_name)}[{name}]",
                    str(value),
                    message.format(small, large),
                )


def _validate_limited_resources(item: LimitRangeItem, field: str) -> Problems:
    """Check that an item of a LimitRange names resources of its type, with possible ratios."""
    if item.type in {"Container", "Pod"}:
        for part in ("max", "min", "default", "default_request"):
            for name in getattr(item, part):
                yield from _validate_container_resource_name(
                    name, f"{field}.{ON_THE_WIRE.get(part, part)}[{name}]"
                )
    elif item.type not in {"", "PersistentVolumeClaim"} and "/" not in item.type:
        yield invalid(
            f"{field}.type", item.type, "must be a standard limit type or fully qualified"
        )
    elif item.type == "PersistentVolumeClaim" and "storage" not in {*item.min, *item.max}:
        detail = "either minimum or maximum storage value is required, but neither was provided"
        yield required(f"{field}.limits", detail)
    for name, ratio in item.max_limit_request_ratio.items():
        if ratio.nano < NANO:
            path = f"{field}.maxLimitRequestRatio[{name}]"
            yield invalid(path, str(ratio), f"ratio {ratio} is less than 1")

"""The conditions that explain why a namespace is not deleted: which objects are left in it, and
which finalizers block them.

A namespace that hangs in `Terminating` is a classic problem. Usually an object in the namespace has
a finalizer whose controller no longer exists. These conditions name the finalizer.

Source: kubernetes 1.35, pkg/controller/namespace/deletion/status_condition_utils.go,
namespaced_resources_deleter.go.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence

from k8sedu.kube.api.kinds import qualified
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject, Condition
from k8sedu.kube.api.times import to_text

NO_FAILURE_CONDITIONS = (
    (
        "NamespaceDeletionDiscoveryFailure",
        "ResourcesDiscovered",
        "All resources successfully discovered",
    ),
    (
        "NamespaceDeletionGroupVersionParsingFailure",
        "ParsedGroupVersions",
        "All legacy kube types successfully parsed",
    ),
    (
        "NamespaceDeletionContentFailure",
        "ContentDeleted",
        "All content successfully deleted, may be waiting on finalization",
    ),
)


def with_deletion_conditions(
    namespace: Namespace, remaining: Iterable[ApiObject], *, now_ms: int
) -> Namespace:
    """Return the namespace with conditions about its remaining content, or the same object if
    nothing has changed.

    >>> from k8sedu.kube.api.objects import ConfigMap
    >>> held = ConfigMap.of({"metadata": {"name": "a", "finalizers": ["example.com/hold"]}})
    >>> with_deletion_conditions(Namespace(), [held], now_ms=0).status.conditions[-1].message
    'Some content in the namespace has finalizers remaining: example.com/hold in 1 resource
    instances'
    >>> with_deletion_conditions(Namespace(), [], now_ms=0).status.conditions[-1].message
    'All content-preserving finalizers finished'
    """
    old_conditions = {condition.type: condition for condition in namespace.status.conditions}
    updated = [
        *((name, "False", reason, message) for name, reason, message in NO_FAILURE_CONDITIONS),
        *_describe_remaining_content(list(remaining)),
    ]
    if all(
        name in old_conditions
        and (old_conditions[name].status, old_conditions[name].message) == (status, message)
        for name, status, _, message in updated
    ):
        return namespace
    now = to_text(now_ms)
    conditions = []
    for name, status, reason, message in updated:
        has_same_status = name in old_conditions and old_conditions[name].status == status
        document = {
            "type": name,
            "status": status,
            "reason": reason,
            "message": message,
            "lastTransitionTime": old_conditions[name].last_transition_time
            if has_same_status
            else now,
        }
        conditions.append(Condition.of(document))
    return namespace.evolve(status=namespace.status.evolve(conditions=tuple(conditions)))


def _describe_remaining_content(
    remaining: Sequence[ApiObject],
) -> Iterator[tuple[str, str, str, str]]:
    """Yield type, status, reason and message of the two conditions about remaining content."""
    kinds = Counter(qualified(type(item)) for item in remaining)
    resources = _format_counts({f"{name}.": number for name, number in kinds.items()}, "has")
    if remaining:
        yield (
            "NamespaceContentRemaining",
            "True",
            "SomeResourcesRemain",
            f"Some resources are remaining: {resources}",
        )
    else:
        yield (
            "NamespaceContentRemaining",
            "False",
            "ContentRemoved",
            "All content successfully removed",
        )
    if finalizers := Counter(name for item in remaining for name in item.metadata.finalizers):
        message = f"Some content in the namespace has finalizers remaining: {_format_counts(finalizers, 'in')}"
        yield "NamespaceFinalizersRemaining", "True", "SomeFinalizersRemain", message
    else:
        yield (
            "NamespaceFinalizersRemaining",
            "False",
            "ContentHasNoFinalizers",
            "All content-preserving finalizers finished",
        )


def _format_counts(counts: Mapping[str, int], connective: str) -> str:
    return ", ".join(
        f"{name} {connective} {counts[name]} resource instances" for name in sorted(counts)
    )

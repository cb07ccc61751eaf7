"""The conditions that explain why a namespace is not deleted: which objects are left in it, and
which finalizers block them.

A namespace that hangs in `Terminating` is a classic problem. Usually an object in the namespace has
a finalizer whose controller no longer exists. These conditions name the finalizer.

Source: kubernetes 1.35, pkg/controller/namespace/deletion/status_condition_utils.go,
namespaced_resources_deleter.go.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence

from k8sedu.kube.api.kinds import qualified
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject, Condition
from k8sedu.kube.api.times import to_text

FINE = (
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


def with_rest(namespace: Namespace, left: Iterable[ApiObject], *, now_ms: int) -> Namespace:
    """Return the namespace with conditions about its remaining content, or the same object if
    nothing has changed.

    >>> from k8sedu.kube.api.objects import ConfigMap
    >>> held = ConfigMap.of({"metadata": {"name": "a", "finalizers": ["example.com/hold"]}})
    >>> with_rest(Namespace(), [held], now_ms=0).status.conditions[-1].message
    'Some content in the namespace has finalizers remaining: example.com/hold in 1 resource
    instances'
    >>> with_rest(Namespace(), [], now_ms=0).status.conditions[-1].message
    'All content-preserving finalizers finished'
    """
    known = {condition.type: condition for condition in namespace.status.conditions}
    updated = [
        *((name, "False", reason, message) for name, reason, message in FINE),
        *_rest(list(left)),
    ]
    if all(
        name in known and (known[name].status, known[name].message) == (status, message)
        for name, status, _, message in updated
    ):
        return namespace
    now = to_text(now_ms)
    conditions = []
    for name, status, reason, message in updated:
        has_same_status = name in known and known[name].status == status
        document = {
            "type": name,
            "status": status,
            "reason": reason,
            "message": message,
            "lastTransitionTime": known[name].last_transition_time if has_same_status else now,
        }
        conditions.append(Condition.of(document))
    return namespace.evolve(status=namespace.status.evolve(conditions=tuple(conditions)))


def _rest(left: Sequence[ApiObject]) -> Iterator[tuple[str, str, str, str]]:
    """Yield type, status, reason and message of the two conditions about remaining content."""
    kinds = Counter(qualified(type(item)) for item in left)
    resources = _listed({f"{name}.": number for name, number in kinds.items()}, "has")
    if left:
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
    if holders := Counter(name for item in left for name in item.metadata.finalizers):
        held = f"Some content in the namespace has finalizers remaining: {_listed(holders, 'in')}"
        yield "NamespaceFinalizersRemaining", "True", "SomeFinalizersRemain", held
    else:
        yield (
            "NamespaceFinalizersRemaining",
            "False",
            "ContentHasNoFinalizers",
            "All content-preserving finalizers finished",
        )


def _listed(counted: Mapping[str, int], word: str) -> str:
    return ", ".join(
        f"{name} {word} {counted[name]} resource instances" for name in sorted(counted)
    )

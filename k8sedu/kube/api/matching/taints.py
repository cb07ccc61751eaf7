"""Taints and tolerations: a taint keeps Pods away from a node, unless they tolerate it.

The scheduler checks this before it places a Pod on a node, and the taint eviction controller while
the Pod runs there.

Source: kubernetes 1.35, staging/src/k8s.io/api/core/v1/toleration.go (ToleratesTaint).
Left out: the operators Lt and Gt of tolerations, which are alpha in 1.35 and disabled by default.
"""

from collections.abc import Iterable, Sequence

from k8sedu.kube.api.objects.affinity import Taint, Toleration

NOT_READY = "node.kubernetes.io/not-ready"
UNREACHABLE = "node.kubernetes.io/unreachable"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"
"""The taint that you set when a machine is permanently lost: its Pods are deleted without waiting
for the kubelet.
"""


def tolerates_taint(toleration: Toleration, taint: Taint) -> bool:
    """Return whether this toleration matches the taint.

    >>> tolerates_taint(
    ...     Toleration(key="gpu", operator="Exists"),
    ...     Taint(key="gpu", value="a100", effect="NoExecute"),
    ... )
    True
    """
    if toleration.effect and toleration.effect != taint.effect:
        return False
    if toleration.key and toleration.key != taint.key:
        return False
    if toleration.operator == "Exists":
        return True
    return toleration.operator in {"", "Equal"} and toleration.value == taint.value


def tolerates(tolerations: Iterable[Toleration], taint: Taint) -> bool:
    """Return whether any toleration matches the taint.

    >>> tolerates([Toleration(operator="Exists")], Taint(key="gpu", effect="NoSchedule"))
    True
    """
    return any(tolerates_taint(toleration, taint) for toleration in tolerations)


def first_untolerated(tolerations: Sequence[Toleration], taints: Iterable[Taint]) -> Taint | None:
    """Return the first taint that keeps a Pod away from the node: the Pod does not tolerate it, and
    its effect is not just a preference.
    """
    return next(
        (
            taint
            for taint in taints
            if taint.effect in {"NoSchedule", "NoExecute"} and not tolerates(tolerations, taint)
        ),
        None,
    )

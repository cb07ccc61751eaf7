"""The taints that controllers set on a node because of its conditions.

`NoSchedule` taints are updated as soon as a condition changes. The scheduler checks taints, not
conditions, so a Pod can tolerate a condition that does not affect it. The node lifecycle controller
adds `NoExecute`, which evicts Pods, later.

Source: kubernetes 1.35, pkg/controller/nodelifecycle/node_lifecycle_controller.go
(doNoScheduleTaintingPass, reconcileNodeLabels); pkg/controller/controller_utils.go
(AddOrUpdateTaintOnNode, RemoveTaintOffNode).
"""

from collections.abc import Iterable

from k8sedu.kube.api.matching.taints import NOT_READY, UNREACHABLE
from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.server import ApiServer

CORDONED = "node.kubernetes.io/unschedulable"
KEYS = {
    ("Ready", "False"): NOT_READY,
    ("Ready", "Unknown"): UNREACHABLE,
    ("MemoryPressure", "True"): "node.kubernetes.io/memory-pressure",
    ("DiskPressure", "True"): "node.kubernetes.io/disk-pressure",
    ("PIDPressure", "True"): "node.kubernetes.io/pid-pressure",
    ("NetworkUnavailable", "True"): "node.kubernetes.io/network-unavailable",
}
"""Condition and status → key of the taint."""
MANAGED_TAINT_KEYS = {*KEYS.values(), CORDONED}
OLD_LABELS = {
    "kubernetes.io/os": "beta.kubernetes.io/os",
    "kubernetes.io/arch": "beta.kubernetes.io/arch",
}


def condition_taints(node: Node) -> tuple[list[Taint], list[Taint]]:
    """Return the missing NoSchedule taints of a node, and those whose condition no longer holds.

    >>> spec = {"unschedulable": True, "taints": [{"key": UNREACHABLE, "effect": "NoSchedule"}]}
    >>> node = Node.of({"metadata": {"name": "n1"}, "spec": spec})
    >>> [[taint.key for taint in taints] for taints in condition_taints(node)]
    [['node.kubernetes.io/unschedulable'], ['node.kubernetes.io/unreachable']]
    """
    keys = [
        KEYS[condition.type, condition.status]
        for condition in node.status.conditions
        if (condition.type, condition.status) in KEYS
    ]
    if node.spec.unschedulable:
        keys.append(CORDONED)
    existing = [
        taint
        for taint in node.spec.taints
        if taint.effect == "NoSchedule" and taint.key in MANAGED_TAINT_KEYS
    ]
    missing = [
        Taint(key=key, effect="NoSchedule")
        for key in keys
        if all(taint.key != key for taint in existing)
    ]
    return missing, [taint for taint in existing if taint.key not in keys]


def has_taint(node: Node, taint: Taint) -> bool:
    """Return whether the node has a taint with the same key and effect."""
    return any(is_same(node_taint, taint) for node_taint in node.spec.taints)


def is_same(one: Taint, other: Taint) -> bool:
    """Return whether two taints have the same key and effect. Their values may differ."""
    return (one.key, one.effect) == (other.key, other.effect)


def swap_taints(
    server: ApiServer, node: Node, add: Iterable[Taint], remove: Iterable[Taint], *, now_ms: int
) -> None:
    """Add taints, then remove others, in two writes, so that the node is never without a taint in
    between.

    Raises:
        ApiError: the API server refuses a write.
    """
    added = [taint.evolve(time_added=to_text(now_ms)) for taint in add]
    if added:
        stored = server.get(Node, node.name)
        # A new taint takes the place of an existing one with the same key and effect.
        updated = [
            next((new for new in added if is_same(new, old)), old) for old in stored.spec.taints
        ]
        _write_taints(
            server, stored, [*updated, *(new for new in added if not has_taint(stored, new))]
        )
    removed = [taint for taint in remove if has_taint(node, taint)]
    if removed:
        stored = server.get(Node, node.name)
        remaining = [
            old for old in stored.spec.taints if not any(is_same(old, taint) for taint in removed)
        ]
        _write_taints(server, stored, remaining)


def _write_taints(server: ApiServer, stored: Node, taints: list[Taint]) -> None:
    server.update(stored.evolve(spec=stored.spec.evolve(taints=tuple(taints))))


def old_labels(node: Node) -> dict[str, str]:
    """Return the missing deprecated copies of a node's labels.

    >>> old_labels(Node.of({"metadata": {"name": "n1", "labels": {"kubernetes.io/os": "linux"}}}))
    {'beta.kubernetes.io/os': 'linux'}
    """
    return {
        old: node.labels[new]
        for new, old in OLD_LABELS.items()
        if new in node.labels and node.labels.get(old) != node.labels[new]
    }

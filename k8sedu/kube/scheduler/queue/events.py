"""Cluster events for the scheduling queue: a node was added, a Pod was deleted, a taint was
removed.

An unschedulable Pod is not retried continuously. It waits for an event that may make it
schedulable. So every change becomes an event with a resource and an action, and each plugin
registers the events that may resolve its rejections (`hints`).

Source: kubernetes, staging/src/k8s.io/kube-scheduler/framework/types.go (ClusterEvent, ActionType),
pkg/scheduler/framework/events.go.
Left out: events for ResourceClaims, and for storage objects other than PersistentVolumeClaims.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import pod_requests

ANYTHING = "*"


class ClusterEvent(NamedTuple):
    """A kind of change: resource and action."""

    resource: str
    action: str

    @property
    def label(self) -> str:
        """The name of the event in metrics and traces.

        >>> NODE_ADD.label, WILDCARD.label
        ('NodeAdd', 'UnschedulableTimeout')
        """
        return self.action if self.resource == ANYTHING else self.resource + self.action


POD_UPDATE = ClusterEvent("UnscheduledPod", "Update")
POD_LABEL = ClusterEvent("UnscheduledPod", "UpdatePodLabel")
POD_TOLERATION = ClusterEvent("UnscheduledPod", "UpdatePodToleration")
POD_SCALE_DOWN = ClusterEvent("UnscheduledPod", "UpdatePodScaleDown")
POD_GATES_ELIMINATED = ClusterEvent("UnscheduledPod", "UpdatePodSchedulingGatesEliminated")
ASSIGNED_POD_ADD = ClusterEvent("AssignedPod", "Add")
ASSIGNED_POD_LABEL = ClusterEvent("AssignedPod", "UpdatePodLabel")
ASSIGNED_POD_SCALE_DOWN = ClusterEvent("AssignedPod", "UpdatePodScaleDown")
ASSIGNED_POD_UPDATE = ClusterEvent("AssignedPod", "Update")
ASSIGNED_POD_DELETE = ClusterEvent("AssignedPod", "Delete")
NODE_ADD = ClusterEvent("Node", "Add")
NODE_DELETE = ClusterEvent("Node", "Delete")
NODE_ALLOCATABLE = ClusterEvent("Node", "UpdateNodeAllocatable")
NODE_LABEL = ClusterEvent("Node", "UpdateNodeLabel")
NODE_TAINT = ClusterEvent("Node", "UpdateNodeTaint")
NODE_CONDITION = ClusterEvent("Node", "UpdateNodeCondition")
CLAIM_ADD = ClusterEvent("PersistentVolumeClaim", "Add")
CLAIM_UPDATE = ClusterEvent("PersistentVolumeClaim", "Update")
WILDCARD = ClusterEvent(ANYTHING, "UnschedulableTimeout")
"""A Pod is retried after waiting for five minutes without an event."""
FORCE_ACTIVATE = ClusterEvent(ANYTHING, "ForceActivate")
"""A plugin requests an immediate retry of this Pod."""

BACKOFF_COMPLETE = "BackoffComplete"
"""A reason to move a Pod between queues that is not a cluster event."""


def node_changes(old: Node, new: Node) -> Iterator[ClusterEvent]:
    """Yield the events that a changed node causes.

    >>> old = Node.of({"metadata": {"name": "n1"}, "spec": {"unschedulable": True}})
    >>> [
    ...     event.label
    ...     for event in node_changes(old, old.evolve(spec=old.spec.evolve(unschedulable=False)))
    ... ]
    ['NodeUpdateNodeTaint']
    """
    if old.status.allocatable != new.status.allocatable:
        yield NODE_ALLOCATABLE
    if old.labels != new.labels:
        yield NODE_LABEL
    # A cordon counts as a taint: a Pod can tolerate it as node.kubernetes.io/unschedulable.
    if (old.spec.taints, old.spec.unschedulable) != (new.spec.taints, new.spec.unschedulable):
        yield NODE_TAINT
    if _condition_statuses(old) != _condition_statuses(new):
        yield NODE_CONDITION


def _condition_statuses(node: Node) -> list[tuple[str, str]]:
    # The timestamps are left out, or every heartbeat would be an event.
    return [(condition.type, condition.status) for condition in node.status.conditions]


def pod_changes(old: Pod, new: Pod) -> Iterator[ClusterEvent]:
    """Yield the events that a changed Pod causes. For a pending Pod, they concern only the Pod
    itself; for a bound Pod, they may help others.
    """
    changed = False
    if old.labels != new.labels:
        changed = True
        yield ASSIGNED_POD_LABEL if new.spec.node_name else POD_LABEL
    if old.spec.tolerations != new.spec.tolerations:
        changed = True
        yield ASSIGNED_POD_UPDATE if new.spec.node_name else POD_TOLERATION
    # A Pod stays gated until its last gate is removed.
    if old.spec.scheduling_gates and not new.spec.scheduling_gates:
        changed = True
        yield POD_GATES_ELIMINATED
    if _is_scaled_down(old, new):
        changed = True
        yield ASSIGNED_POD_SCALE_DOWN if new.spec.node_name else POD_SCALE_DOWN
    if not changed:
        yield ASSIGNED_POD_UPDATE if new.spec.node_name else POD_UPDATE


def _is_scaled_down(old: Pod, new: Pod) -> bool:
    if old.spec == new.spec:
        return False
    before = pod_requests(old)
    after = pod_requests(new)
    return any(name not in after or after[name] < amount for name, amount in before.items())

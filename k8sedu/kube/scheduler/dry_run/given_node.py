"""Pods with `spec.nodeName`: the scheduler ignores them, and the kubelet of the node accepts or
rejects them.

So `spec.nodeName` bypasses every rule of the scheduler. The kubelet rejects a Pod that does not fit
on its node, and no other node is tried. If the node does not exist, the Pod stays Pending until it
is deleted.

Source: kubernetes, pkg/kubelet/lifecycle/predicate.go, pkg/kubelet/volumemanager (the messages);
"Assigning Pods to Nodes", section nodeName.
Left out: affinity, taints and ports, which the kubelet also checks.
"""

from k8sedu.kube.api.matching.volume_claims import is_bound
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.state.volumes import uses_of
from k8sedu.language import Words

SET_BY_NODE_NAME = Words(
    "set by spec.nodeName; the scheduler is not involved", "由 spec.nodeName 指定，不经过调度器"
)
ALREADY_ON_NODE = Words("the Pod is already on this node", "已在该节点上")


def missing_node(name: str) -> Words:
    """Return why a Pod stays Pending if its node does not exist."""
    return Words(
        f'spec.nodeName is "{name}", but no such node exists: the scheduler ignores'
        " the Pod, and no kubelet starts it",
        f"spec.nodeName 为 {name}，但没有这个节点：调度器不理会已指定节点的 Pod，也没有"
        " kubelet 启动它",
    )


def lacking_volume(cluster: Cluster, pod: Pod) -> str:
    """Return the kubelet's message for a Pod whose claim has no volume; "" if all claims are bound.

    A claim with WaitForFirstConsumer waits for the scheduler, which never handles such a Pod.
    """
    if not pod.spec.volumes:
        return ""
    for use in uses_of(cluster, PodInfo(pod, cluster.release)):
        key = f"{pod.namespace or 'default'}/{use.claim_name}"
        if use.claim is None:
            return (
                f"error processing PVC {key}: failed to fetch PVC from API server:"
                f' persistentvolumeclaims "{use.claim_name}" not found'
            )
        if not is_bound(use.claim):
            return f"error processing PVC {key}: PVC is not bound"
    return ""


def kubelet_refusal(table: NodeTable, pod: Pod) -> str:
    """Return the kubelet's message for a Pod that does not fit on its node; "" if it fits.

    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> kubelet_refusal(NodeTable([node("n1", cpu="1")]), pod("big", cpu="2", node="n1"))
    "OutOfcpu: Pod was rejected: Node didn't have enough resource: cpu, requested: 2000, used: 0,
    capacity: 1000"
    """
    row = table.row(pod.spec.node_name)
    requests = {"pods": 1, **PodInfo(pod, table.release).requests}
    for name, amount in requests.items():
        used = int(table.pod_count[row]) if name == "pods" else int(table.requested(name)[row])
        capacity = int(table.allocatable(name)[row])
        if amount and used + amount > capacity:
            reason = f"requested: {amount}, used: {used}, capacity: {capacity}"
            return (
                f"OutOf{name}: Pod was rejected: Node didn't have enough resource: {name}, {reason}"
            )
    return ""
